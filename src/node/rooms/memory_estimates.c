// SPDX-License-Identifier: MIT
// Implements node/rooms/memory_estimates.h.
#include "node/rooms/memory_estimates.h"

#include "codec/delta.h"
#include "codec/rich_notes.h"
#include "doc/history/history_size.h"
#include "node/rooms/memory_shares.h"
#include "node/rooms/worker_task.h"
#include "node/storage/documents_in_memory.h"

// The memory that each part of a history takes, besides its text. Each figure is less than twice
// the least that such a part can take, so a document that uses half of its share always fits.
enum {
    RUN_BYTES = 76,    // a row of the log, and its slots in the tree
    AGENT_BYTES = 256, // with its hash chain and its times
    NOTE_BYTES = 120,  // in the index of the notes, with its node in the tree of marks
    PAIR_BYTES = 60,   // with its key and its register
    TIMES_FACTOR = 12, // for each byte of encoded times
};

uint64_t memory_estimate_runs(uint64_t runs, uint64_t text_bytes)
{
    return runs * RUN_BYTES + text_bytes;
}

uint64_t memory_estimate_edits(const struct weft_doc *doc, struct edits_extent edits)
{
    // A delete needs a row of the log for each span that it covers, but no slot in the tree.
    uint64_t spans = memory_lesser(edits.deleted, weft_doc_stats(doc).spans);
    return memory_estimate_runs(2 * edits.count + spans / 2, edits.inserted_bytes);
}

/// Unlike notes_measure(), this allocates nothing, however many strings the run has.
static uint64_t estimate_notes(const struct weft_run *run)
{
    struct payload_refs_reader names;
    struct notes_head head;
    struct notes_pair pair;
    uint64_t bytes = 0;
    if (!(WEFT_RICH_KINDS >> run->kind & 1) || !payload_refs_reader_init(&names, run))
        return 0;
    struct notes_reader reader = notes_reader_make(&names);
    for (uint32_t i = 0; i < run->length && notes_read_head(&head, &reader); i++) {
        bytes += NOTE_BYTES;
        for (uint64_t j = 0; j < head.pair_count; j++, bytes += PAIR_BYTES)
            if (!notes_read_pair(&pair, &reader))
                return bytes;
    }
    return bytes;
}

uint64_t memory_estimate_delta(const struct node *node, const struct room *room, struct span delta,
                               size_t times_size)
{
    struct delta_reader reader;
    struct weft_run run;
    uint64_t share = memory_share_of_document(node);
    if (times_size > share / TIMES_FACTOR)
        return (uint64_t)times_size * TIMES_FACTOR;
    if (delta_reader_init(&reader, &node->allocator, delta))
        return 0;

    // Applying a delta reserves memory for all of it, even for what the document has already.
    uint64_t reserved = (uint64_t)reader.agent_count * AGENT_BYTES;
    uint64_t added = 0;
    while (delta_reader_next(&reader, &run) == WEFT_OK) {
        reserved += RUN_BYTES;
        if (run.seq + run.length > weft_doc_next_seq(room->doc, run.agent))
            added += memory_estimate_runs(1, run.text_size) + estimate_notes(&run) +
                     (run.seq == 0 ? AGENT_BYTES : 0);
    }
    delta_reader_finish(&reader);
    return reserved > share && reserved > added ? reserved : added;
}

uint64_t memory_estimate_document(struct node *node, struct span name)
{
    const struct document *document = documents_find(node, name);
    struct doc_store_head head;
    if (document && document->room)
        return document->room->memory;
    if (doc_store_head(&head, &node->storage.doc_store, name))
        return 0;

    // The size of the structure includes deleted text, each character of which has two atoms.
    uint64_t deleted = memory_lesser((head.atoms - head.length) / 2, head.structure_size);
    uint64_t bytes = head.text_size + deleted + (head.structure_size - deleted) * TASK_WEIGHT +
                     documents_estimate_tail(node, document, head.through);
    // The weight is often too high.
    return memory_lesser(bytes + ROOM_OVERHEAD_BYTES,
                         2 * memory_fraction_bytes(node, MEMORY_FOR_DOCUMENT));
}

uint64_t memory_estimate_snapshot(const struct room *room)
{
    return 2 * history_size_stored(room->doc);
}

uint64_t memory_estimate_history(const struct room *room)
{
    return 2 * (history_size_stored(room->doc) + room->usage.undeleted_bytes);
}

uint64_t memory_estimate_index(const struct node *node, uint64_t text_bytes)
{
    // The text is copied for the index and by it, and the index reads the earlier text again.
    return 4 * memory_lesser(text_bytes, memory_share_of_document(node)) +
           MEMORY_INDEX_WORD_BYTES * memory_lesser(text_bytes / 3, memory_share_index_words(node));
}
