// SPDX-License-Identifier: MIT
// Implements node/rooms/history_growth.h.
#include "node/rooms/history_growth.h"

#include <string.h>

#include "base/spans.h"
#include "codec/delta.h"
#include "codec/rich_notes.h"
#include "node/basics/basics.h"
#include "node/storage/documents_in_memory.h"
#include "rich/rich_index.h"

enum {
    WARNING_PERCENT = 50,
    CLEARED_PERCENT = 25, // a document takes less memory after it was loaded again
};

_Static_assert(METRICS_NAME_BYTES > RECORD_NAME_BYTES_MAX, "the metrics can name any document");

/// Returns the memory that one document may use. The last quarter is left to the others.
static uint64_t memory_max(const struct node *node)
{
    uint64_t share = node->limits.documents_bytes_max / 4 * 3;
    return share > ROOM_SHARE_BYTES_MIN ? share : ROOM_SHARE_BYTES_MIN;
}

uint64_t growth_percent(const struct node *node, const struct room *room)
{
    struct weft_doc_stats stats = weft_doc_stats(room->doc);
    if (room->is_file || room == node->access.list || stats.atoms <= 2 * stats.length)
        return 0;
    uint64_t memory = 100 * (uint64_t)room->memory / memory_max(node);
    uint64_t atoms = 100 * stats.atoms / (node->limits.document_atoms_max + 1);
    uint64_t notes = 100 * (stats.payload_bytes + room->usage.expansion_bytes) /
                     (node->limits.document_bytes_max + QUOTA_FREE_NOTE_BYTES + 1);
    uint64_t percent = memory > atoms ? memory : atoms;
    return percent > notes ? percent : notes;
}

void growth_report(struct node *node, const struct room *room)
{
    struct span name = document_name(room->document);
    uint64_t percent = growth_percent(node, room);
    struct metrics_history *all = node->metrics.histories;
    struct metrics_history *own = NULL;
    struct metrics_history *least = all;
    for (struct metrics_history *each = all; each < all + METRICS_HISTORIES; each++) {
        if (each->percent > 0 && span_is(name, each->document))
            own = each;
        if (each->percent < least->percent)
            least = each;
    }
    if (!own && (percent < WARNING_PERCENT || percent <= least->percent))
        return;
    if (!own || (percent >= 100 && own->percent < 100))
        node_log_document(node, NODE_LOG_WARNING, percent < 100 ? "history_large" : "history_full",
                          name, "percent=%llu advice=\"edits are refused at 100; run weft renew\"",
                          (unsigned long long)percent);
    if (!own) {
        own = least;
        memcpy(own->document, name.data, name.size);
        own->document[name.size] = '\0';
    }
    own->percent = percent < CLEARED_PERCENT ? 0 : percent;
}

// ---------------------------------------------------------------------------------- large requests

// The memory that each part of a history takes, besides its text. Each figure is less than twice
// the least that such a part can take, so a document that uses half of its share always fits.
enum {
    RUN_BYTES = 76,    // a row of the log, and its slots in the tree
    AGENT_BYTES = 256, // with its hash chain and its times
    NOTE_BYTES = 120,  // in the index of the notes, with its node in the tree of marks
    PAIR_BYTES = 60,   // with its key and its register
    TIMES_FACTOR = 12, // for each byte of encoded times
};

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

/// An edit of an ordinary size always fits: edit_fits() decides about those.
static bool fits(const struct room *room, uint64_t added_bytes, uint64_t bytes_max)
{
    // Notes take most of their memory only when they are first read, so read those that are here.
    (void)rich_index_open(&(struct rich_index *){NULL}, room->doc);
    uint64_t used = weft_doc_stats(room->doc).memory + room->times.steps.capacity;
    return added_bytes <= ROOM_SHARE_BYTES_MIN || used + added_bytes <= bytes_max;
}

bool growth_allows_delta(const struct node *node, const struct room *room, struct span delta,
                         size_t times_size)
{
    struct delta_reader reader;
    struct weft_run run;
    if (times_size > memory_max(node) / TIMES_FACTOR)
        return false;
    if (delta_reader_init(&reader, &node->allocator, delta))
        return true;

    // Applying a delta reserves memory for all of it, even for what the document has already.
    uint64_t reserved = (uint64_t)reader.agent_count * AGENT_BYTES;
    uint64_t added = 0;
    while (delta_reader_next(&reader, &run) == WEFT_OK) {
        reserved += RUN_BYTES;
        if (run.seq + run.length <= weft_doc_next_seq(room->doc, run.agent))
            continue;
        added += RUN_BYTES + (run.seq == 0 ? AGENT_BYTES : 0) + estimate_notes(&run);
        added += run.kind == WEFT_RUN_UNDELETE ? 0 : run.text_size; // that text is here already
    }
    delta_reader_finish(&reader);
    return reserved <= memory_max(node) && fits(room, added, memory_max(node));
}

bool growth_allows_undo(const struct node *node, const struct room *room, uint64_t runs,
                        uint64_t bytes)
{
    return fits(room, runs * RUN_BYTES + bytes, node->limits.documents_bytes_max);
}
