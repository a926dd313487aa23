// SPDX-License-Identifier: MIT
// Implements node/rooms/memory_budget.h.
#include "node/rooms/memory_budget.h"

#include <inttypes.h>
#include <stdio.h>

#include "codec/delta.h"
#include "codec/rich_notes.h"
#include "doc/history/history_size.h"
#include "node/basics/basics.h"
#include "node/rooms/worker_task.h"
#include "node/storage/documents_in_memory.h"

// Every node of a shard may accept this much at once, without counting the others.
#define UNCOUNTED_EDIT_BYTES (8U << 20)
#define EMPTY_DOCUMENT_BYTES (64U << 10) // at most
// The search index needs memory for each different word of a document, but not for its repetitions.
#define INDEX_WORDS_MAX 300000U
#define INDEX_WORD_BYTES 400U
// Converting even a small rich text can take this much, besides the memory beyond 7/8.
#define CONVERSION_BYTES (128U << 20)
#define RECLAIM_MS 2000U // longer than the pause before a client tries again

static uint64_t lesser(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/// Returns so many 32nds of the node's memory, in bytes.
static uint64_t part(const struct node *node, unsigned count)
{
    return node->rooms.budget.limit_bytes / 32 * count;
}

static void warn_if_larger(struct node *node, const char *setting, uint64_t bytes, uint64_t most)
{
    if (bytes > most)
        node_log(node, NODE_LOG_WARNING, "setting_exceeds_memory",
                 "%s=%" PRIu64 " usable=%" PRIu64 " memory=%" PRIu64
                 " help=\"lower this setting to the usable size, or add memory\"",
                 setting, bytes, most, node->rooms.budget.limit_bytes);
}

void memory_budget_init(struct node *node, struct memory_gauge *gauge)
{
    struct node_limits *limits = &node->limits;
    node->rooms.budget = (struct memory_budget){
        .gauge = gauge,
        .limit_bytes = gauge ? gauge->limit_bytes : UINT64_MAX,
        .work_bytes_max = UINT64_MAX,
    };
    if (limits->documents_bytes_max == LIMIT_DOCUMENTS_BYTES)
        limits->documents_bytes_max = lesser(LIMIT_DOCUMENTS_BYTES, part(node, 8));
    warn_if_larger(node, "max_documents_bytes", limits->documents_bytes_max, part(node, 16));
    if (limits->document_bytes_max != LIMIT_DOCUMENT_BYTES)
        warn_if_larger(node, "max_document_bytes", limits->document_bytes_max, part(node, 3));
}

// ------------------------------------------------------------------------------------ one document

uint64_t memory_budget_share(const struct node *node)
{
    uint64_t share = lesser(part(node, 3), node->limits.documents_bytes_max / 4 * 3);
    return share > MEMORY_SMALL_BYTES ? share : MEMORY_SMALL_BYTES;
}

static uint64_t renewed_bytes(const struct room *room)
{
    uint64_t text_bytes = weft_doc_length(room->doc, WEFT_UTF8);
    return lesser(text_bytes + text_bytes / 8 + EMPTY_DOCUMENT_BYTES, memory_budget_used(room));
}

bool memory_budget_fits_renewed(const struct node *node, const struct room *room,
                                uint64_t added_bytes)
{
    return renewed_bytes(room) + added_bytes < memory_budget_share(node);
}

const char *memory_budget_remedy(const struct node *node)
{
    return node->limits.documents_bytes_max < part(node, 4) ? "raise max_documents_bytes"
                                                            : "give the nodes more memory";
}

/// Returns whether an edit stays within one and a half times a limit if all nodes take one.
static bool fits_at_all_nodes(const struct node *node, uint64_t used, uint64_t added,
                              uint64_t limit)
{
    return added <= UNCOUNTED_EDIT_BYTES ||
           used + added * (node->metrics.members + 1) <= limit + limit / 2;
}

static bool fits(const struct node *node, uint64_t used, uint64_t added, uint64_t limit)
{
    return used + added <= limit && fits_at_all_nodes(node, used, added, limit);
}

void memory_budget_count_growth(struct node *node, const struct room *room, uint64_t used_before)
{
    struct own_growth *newer = &node->rooms.budget.unreplicated[1];
    uint64_t used = memory_budget_used(room);
    newer->bytes[room->document->hash % MEMORY_GROWTH_BUCKETS] += used - lesser(used_before, used);
    newer->end = node->storage.journal_next;
}

void memory_budget_replicated(struct node *node, uint64_t number)
{
    struct own_growth *growth = node->rooms.budget.unreplicated;
    for (int i = 0; i < 2 && growth[0].end <= number; i++) {
        growth[0] = growth[1];
        growth[1] = (struct own_growth){0};
    }
}

/// Returns whether an edit must wait until the members have this node's earlier ones. They may have
/// accepted as much meanwhile, so all of those count as one edit.
static bool outruns_peers(const struct node *node, const struct room *room, uint64_t added,
                          uint64_t limit)
{
    const struct own_growth *growth = node->rooms.budget.unreplicated;
    size_t bucket = room->document->hash % MEMORY_GROWTH_BUCKETS;
    uint64_t used = memory_budget_used(room);
    uint64_t own = lesser(growth[0].bytes[bucket] + growth[1].bytes[bucket], used);
    return node->metrics.members > 0 && !fits_at_all_nodes(node, used - own, own + added, limit);
}

bool memory_budget_outruns_peers(const struct node *node, const struct room *room)
{
    return room->memory > MEMORY_SMALL_BYTES &&
           outruns_peers(node, room, 0, memory_budget_share(node));
}

enum weft_status memory_budget_check_edit(const char **problem_out, struct node *node,
                                          const struct room *room, enum large_edit kind,
                                          uint64_t added_bytes)
{
    uint64_t used = memory_budget_used(room);
    uint64_t limit = memory_budget_share(node);
    if (kind == LARGE_EDIT_UNDO || kind == LARGE_EDIT_RECOVERY)
        limit = lesser(2 * limit, node->limits.documents_bytes_max);
    if (added_bytes <= MEMORY_SMALL_BYTES)
        return WEFT_OK;
    if (fits(node, used, added_bytes, limit))
        return outruns_peers(node, room, added_bytes, limit) ? WEFT_NO_MEMORY : WEFT_OK;

    const char *advice = "split the document";
    if (kind == LARGE_EDIT_UNDO)
        advice = "go back less far";
    else if (kind == LARGE_EDIT_IMPORT || kind == LARGE_EDIT_RECOVERY)
        advice = "copy only the content and not its history";
    else if (fits(node, renewed_bytes(room), added_bytes, limit))
        advice = "drop its history with weft renew";
    else if (used + added_bytes <= limit)
        advice = "send the edit in smaller parts";
    char *problem = node->rooms.budget.problem;
    snprintf(problem, sizeof(node->rooms.budget.problem),
             "this edit may need more memory than one document can have; %s, or %s", advice,
             memory_budget_remedy(node));
    *problem_out = problem;
    return WEFT_LIMIT;
}

// The memory that each part of a history takes, besides its text. Each figure is less than twice
// the least that such a part can take, so a document that uses half of its share always fits.
enum {
    RUN_BYTES = 76,    // a row of the log, and its slots in the tree
    AGENT_BYTES = 256, // with its hash chain and its times
    NOTE_BYTES = 120,  // in the index of the notes, with its node in the tree of marks
    PAIR_BYTES = 60,   // with its key and its register
    TIMES_FACTOR = 12, // for each byte of encoded times
};

uint64_t memory_budget_estimate_runs(uint64_t runs, uint64_t text_bytes)
{
    return runs * RUN_BYTES + text_bytes;
}

uint64_t memory_budget_estimate_edits(const struct weft_doc *doc, struct edits_extent edits)
{
    // A delete needs a row of the log for each span that it covers, but no slot in the tree.
    uint64_t spans = lesser(edits.deleted, weft_doc_stats(doc).spans);
    return memory_budget_estimate_runs(2 * edits.count + spans / 2, edits.inserted_bytes);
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

uint64_t memory_budget_estimate_delta(const struct node *node, const struct room *room,
                                      struct span delta, size_t times_size)
{
    struct delta_reader reader;
    struct weft_run run;
    uint64_t share = memory_budget_share(node);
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
            added += memory_budget_estimate_runs(1, run.text_size) + estimate_notes(&run) +
                     (run.seq == 0 ? AGENT_BYTES : 0);
    }
    delta_reader_finish(&reader);
    return reserved > share && reserved > added ? reserved : added;
}

// ----------------------------------------------------------------------------------- all documents

static bool are_documents_over_limit(const struct node *node)
{
    uint64_t most = node->limits.documents_bytes_max;
    return node->metrics.documents_bytes > most + most / 4;
}

bool memory_budget_allows_growth(const struct node *node, const struct room *room)
{
    return !are_documents_over_limit(node) || room->memory <= MEMORY_SMALL_BYTES ||
           room->memory <= node->limits.documents_bytes_max / node->rooms.count;
}

bool memory_budget_must_shed(const struct node *node)
{
    return are_documents_over_limit(node) && (node->rooms.budget.used_bytes > part(node, 24) ||
                                              node->now_ms < node->rooms.budget.shed_until_ms);
}

uint64_t memory_budget_document_bytes(struct node *node, struct span name)
{
    const struct document *document = documents_find(node, name);
    struct doc_store_head head;
    if (document && document->room)
        return document->room->memory;
    if (doc_store_head(&head, &node->storage.doc_store, name))
        return 0;

    // The size of the structure includes deleted text, each character of which has two atoms.
    uint64_t deleted = lesser((head.atoms - head.length) / 2, head.structure_size);
    uint64_t bytes = head.text_size + deleted + (head.structure_size - deleted) * TASK_WEIGHT +
                     documents_estimate_tail(node, document, head.through);
    return lesser(bytes + ROOM_OVERHEAD_BYTES, part(node, 6)); // the weight is often too high
}

// ---------------------------------------------------------------------------------- the whole node

static uint64_t work_bytes_max(const struct node *node, uint64_t used)
{
    if (used <= part(node, 16))
        return UINT64_MAX;
    if (used <= part(node, 24))
        return MEMORY_SMALL_BYTES + 1;
    uint64_t left = used < part(node, 28) ? part(node, 28) - used : 0;
    return MEMORY_SMALL_BYTES * left / part(node, 4);
}

void memory_budget_measure(struct node *node)
{
    struct memory_budget *budget = &node->rooms.budget;
    budget->unmeasured_bytes = 0;
    if (!budget->gauge)
        return;
    uint64_t trim_bytes = memory_budget_is_reclaiming(node) ? 0 : part(node, 16);
    // The store copies what is staged once more when it commits it.
    budget->used_bytes =
        budget->gauge->read(budget->gauge, trim_bytes) + node->store->staged(node->store);
    budget->work_bytes_max = work_bytes_max(node, budget->used_bytes);

    bool is_short = memory_budget_is_short(node);
    if (is_short)
        budget->reclaim_until_ms = node->now_ms + RECLAIM_MS;
    if (is_short == node->metrics.memory_short)
        return;
    node->metrics.memory_short = is_short;
    node->metrics.memory_shortages += is_short;
    node_log(node, is_short ? NODE_LOG_WARNING : NODE_LOG_NOTICE,
             is_short ? "memory_short" : "memory_recovered",
             "used=%" PRIu64 " memory=%" PRIu64 "%s", budget->used_bytes, budget->limit_bytes,
             is_short ? " help=\"work on large documents is refused for now\"" : "");
}

bool memory_budget_admits_document(struct node *node, struct span name)
{
    memory_budget_measure(node);
    return !memory_budget_is_short(node) ||
           memory_budget_document_bytes(node, name) < node->rooms.budget.work_bytes_max;
}

static uint64_t measure_space(struct node *node)
{
    memory_budget_measure(node);
    const struct task *task = node->rooms.task;
    uint64_t taken = node->rooms.budget.used_bytes + (task ? task->needed_bytes : 0);
    return part(node, 28) - lesser(taken, part(node, 28));
}

uint64_t memory_budget_space(struct node *node, uint64_t wanted_bytes)
{
    if (wanted_bytes <= measure_space(node))
        return wanted_bytes;
    node->rooms.budget.reclaim_until_ms = node->now_ms + RECLAIM_MS;
    return lesser(wanted_bytes, measure_space(node));
}

bool memory_budget_has_space(struct node *node, uint64_t bytes)
{
    return bytes <= MEMORY_SMALL_BYTES || memory_budget_space(node, bytes) == bytes;
}

bool memory_budget_has_space_to_save(struct node *node, uint64_t bytes)
{
    if (memory_budget_has_space(node, bytes))
        return true;
    node->rooms.budget.shed_until_ms = node->now_ms + RECLAIM_MS;
    return false;
}

bool memory_budget_admits_conversion(struct node *node)
{
    memory_budget_measure(node);
    return node->rooms.budget.used_bytes <=
           part(node, 28) - lesser(CONVERSION_BYTES, part(node, 8));
}

bool memory_budget_defers_peers(struct node *node, struct span name)
{
    const struct batch *inflight = node->storage.inflight;
    uint64_t unsaved = node->store->staged(node->store) + (inflight ? inflight->staged_bytes : 0);
    if (unsaved >= part(node, 1) && measure_space(node) < part(node, 20))
        return true;
    if (node->rooms.loaded_bytes < PULL_LOAD_BYTES)
        return false;
    const struct document *document = documents_find(node, name);
    return (!document || !document->room) &&
           (node->metrics.documents_bytes > node->limits.documents_bytes_max ||
            measure_space(node) < part(node, 12));
}

uint64_t memory_budget_snapshot_bytes(const struct room *room)
{
    return 2 * history_size_stored(room->doc);
}

uint64_t memory_budget_history_bytes(const struct room *room)
{
    return 2 * (history_size_stored(room->doc) + room->usage.undeleted_bytes);
}

uint64_t memory_budget_json_bytes(const struct node *node)
{
    return lesser(HELD_BODIES * node->limits.document_bytes_max, part(node, 4));
}

uint64_t memory_budget_conversion_bytes(const struct node *node)
{
    return part(node, 8);
}

uint64_t memory_budget_list_bytes(const struct node *node, enum list_growth growth)
{
    return growth == LIST_GROWTH_ERASURE ? UINT64_MAX : part(node, 8 + 2 * growth);
}

uint32_t memory_budget_index_words(const struct node *node)
{
    return (uint32_t)lesser(INDEX_WORDS_MAX, part(node, 8) / INDEX_WORD_BYTES);
}

uint64_t memory_budget_index_bytes(const struct node *node, uint64_t text_bytes)
{
    // The text is copied for the index and by it, and the index reads the earlier text again.
    return 4 * lesser(text_bytes, memory_budget_share(node)) +
           INDEX_WORD_BYTES * lesser(text_bytes / 3, memory_budget_index_words(node));
}
