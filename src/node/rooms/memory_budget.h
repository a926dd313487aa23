// SPDX-License-Identifier: MIT
// The memory budget: the rules by which a node refuses work instead of being killed
// (docs/decisions/0347). These parts of the node's memory go to these things:
//
//   3/32   one document: its *share*. Saving it takes three times as much again.
//   1/8    one answer in JSON
//   1/4    converting a rich document to a format, besides its copy
//   1/4    the words of one document in the search index, at most
//   1/4    all loaded documents, unless max_documents_bytes says otherwise
//   3/8    the access list, with its rules. Grants end at 1/4 already.
//   1/2    all that the process uses. Beyond it, memory is *short*: work over 1 MiB is refused.
//   3/4    From here on, that limit falls, no new client gets in, and rich text is not converted.
//          If open documents are over their limit, the largest ones are closed.
//   7/8    The limit is 0. Checkpoints and other copies of a document wait rather than pass this.
//   rest   the kernel, and what other nodes send, which may wait but is never refused
//
// The first six are counted. The others are measured (struct memory_gauge), because an estimate
// misses what nobody has thought of. Without a gauge, only max_documents_bytes applies.
// Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_MEMORY_BUDGET_H
#define WEFT_NODE_MEMORY_BUDGET_H

#include "node/state.h"

/// Fits node->limits to the node's memory, and warns of settings that ask for more.
/// @param gauge Borrowed; NULL: the memory has no limit.
void memory_budget_init(struct node *node, struct memory_gauge *gauge);

// ------------------------------------------------------------------------------------ one document

/// Returns the bytes that one document may take.
uint64_t memory_budget_share(const struct node *node);
/// Returns the bytes that a loaded document takes of its share, as of its last change: its memory,
/// and the text that its undeletes repeat in each copy of its history.
static inline uint64_t memory_budget_used(const struct room *room)
{
    return room->memory + room->usage.undeleted_bytes;
}
/// Returns whether a renewed document would be within its share, with `added_bytes` more.
bool memory_budget_fits_renewed(const struct node *node, const struct room *room,
                                uint64_t added_bytes);
/// Returns what an operator can do for a larger share, as a static phrase.
const char *memory_budget_remedy(const struct node *node);

/// Kinds of large edits, which differ in their limit and in the advice that a refusal gives.
enum large_edit {
    LARGE_EDIT_TEXT,
    LARGE_EDIT_IMPORT,
    LARGE_EDIT_UNDO,     // or a restore; it may double a history
    LARGE_EDIT_RECOVERY, // restoring a recovery copy, which has the same limit
};
/// Checks that a loaded document stays within its share after an edit, even if all nodes of the
/// shard accept such an edit at the same moment. Edits of up to 1 MiB are left to edit_fits().
/// @param problem_out For WEFT_LIMIT: an error text, which is valid until the next call.
/// @return WEFT_OK, WEFT_LIMIT, or WEFT_NO_MEMORY: it fits once the members have earlier edits.
WEFT_MUST_USE enum weft_status memory_budget_check_edit(const char **problem_out, struct node *node,
                                                        const struct room *room,
                                                        enum large_edit kind, uint64_t added_bytes);
/// Returns whether even a small edit must wait until the members have earlier ones.
bool memory_budget_outruns_peers(const struct node *node, const struct room *room);
/// Records that a client's edit, which has just been staged, has made a large document grow.
void memory_budget_count_growth(struct node *node, const struct room *room, uint64_t used_before);
/// Records that the members have this node's journal below a number. Call it at each tick.
void memory_budget_replicated(struct node *node, uint64_t number);
/// Estimates the bytes that operations add to a document's share.
uint64_t memory_budget_estimate_runs(uint64_t runs, uint64_t text_bytes);
/// The edits of one request, each of which deletes and inserts at one place.
struct edits_extent {
    uint64_t count;
    uint64_t deleted; // characters, or bytes as an upper bound
    uint64_t inserted_bytes;
};
/// Estimates the same for edits of a document's text.
uint64_t memory_budget_estimate_edits(const struct weft_doc *doc, struct edits_extent edits);
/// Estimates the same for a delta, from the runs, agents, notes and pairs that the document lacks.
/// @param delta Untrusted. If it is malformed, the result is about the part before the error.
/// @param times_size Of the encoded times that come with it.
/// Cost: O(delta).
uint64_t memory_budget_estimate_delta(const struct node *node, const struct room *room,
                                      struct span delta, size_t times_size);

// ----------------------------------------------------------------------------------- all documents

/// Returns whether a document may take more memory. If all together use a quarter more than
/// max_documents_bytes, those that use more than their part of that may not.
bool memory_budget_allows_growth(const struct node *node, const struct room *room);
/// Load shedding: returns whether open documents must be closed, so that they can be evicted. That
/// is so if they use that much, and the process has 3/4 of its memory or cannot save a document.
bool memory_budget_must_shed(const struct node *node);
/// Returns the memory of a document in bytes; an estimate if it is not loaded.
uint64_t memory_budget_document_bytes(struct node *node, struct span name);

// ---------------------------------------------------------------------------------- the whole node

/// Reads the gauge, and updates the metrics and the log. Call it at each tick.
void memory_budget_measure(struct node *node);
/// Returns whether memory was short at the last reading.
static inline bool memory_budget_is_short(const struct node *node)
{
    return node->rooms.budget.work_bytes_max < UINT64_MAX;
}
/// Admission control: returns whether a client may begin work of this size now. It reads the gauge
/// after every few kilobytes of work, so not for each keystroke.
static inline bool memory_budget_admits(struct node *node, uint64_t work_bytes)
{
    node->rooms.budget.unmeasured_bytes += work_bytes;
    if (node->rooms.budget.unmeasured_bytes > MEMORY_UNMEASURED_BYTES)
        memory_budget_measure(node);
    return work_bytes < node->rooms.budget.work_bytes_max;
}
/// Does the same for work on a document, which need not be loaded.
bool memory_budget_admits_document(struct node *node, struct span name);

/// Returns how many of the wanted bytes new work may allocate, besides what the worker and the next
/// commit need. If that is not all of them, the node reclaims memory for a while.
uint64_t memory_budget_space(struct node *node, uint64_t wanted_bytes);
/// Returns whether the cache of documents must shrink, and freed memory go back to the system.
static inline bool memory_budget_is_reclaiming(const struct node *node)
{
    return node->now_ms < node->rooms.budget.reclaim_until_ms;
}
/// Returns whether work may allocate this much now. Up to 1 MiB, it always may.
bool memory_budget_has_space(struct node *node, uint64_t bytes);
/// Does the same for the node's own work. If that lacks space, open documents may be closed.
bool memory_budget_has_space_to_save(struct node *node, uint64_t bytes);
/// Returns whether there is memory for work whose size its request does not show: converting rich
/// text to or from a format, or searching texts.
bool memory_budget_admits_conversion(struct node *node);
/// Backpressure: returns whether another node's work on a document must wait, because memory is
/// scarce and the next commit or tick frees much. A few small entries can name many large
/// documents, or delete them, which copies each one.
bool memory_budget_defers_peers(struct node *node, struct span name);
/// Estimates the bytes that saving a loaded document allocates: the snapshot, and the store's copy.
uint64_t memory_budget_snapshot_bytes(const struct room *room);
/// Estimates the same for its whole history, as an answer or as a recovery copy.
uint64_t memory_budget_history_bytes(const struct room *room);
/// Returns the most bytes that an answer in JSON may have.
uint64_t memory_budget_json_bytes(const struct node *node);
/// Returns the most bytes that converting a rich document may allocate, besides its copy.
uint64_t memory_budget_conversion_bytes(const struct node *node);
/// Changes of the access list. Each kind can go on when those before it no longer fit.
enum list_growth {
    LIST_GROWTH_GRANT,          // or an invitation, or the end of a lockout
    LIST_GROWTH_OWN_REVOCATION, // by somebody who manages only some documents
    LIST_GROWTH_ANY_REVOCATION, // by somebody who manages all of them
    LIST_GROWTH_ERASURE,        // the same, for a document that is erased; it has no limit
};
/// Returns the bytes that the access list may take, with its rules, before such a change.
uint64_t memory_budget_list_bytes(const struct node *node, enum list_growth growth);
/// Returns after how many different words the search index ends a document: 300,000, or fewer if
/// the node has under 512 MiB.
uint32_t memory_budget_index_words(const struct node *node);
/// Estimates the most bytes that indexing a text allocates.
uint64_t memory_budget_index_bytes(const struct node *node, uint64_t text_bytes);

#endif
