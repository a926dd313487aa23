// SPDX-License-Identifier: MIT
// The memory that edits add to a document, and that work on it needs (memory_budget.h).
// Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_MEMORY_ESTIMATES_H
#define WEFT_NODE_MEMORY_ESTIMATES_H

#include "node/state.h"

/// Returns the bytes that a loaded document takes of its share, as of its last change: its memory,
/// and the text that its undeletes repeat in each copy of its history.
static inline uint64_t memory_estimate_used(const struct room *room)
{
    return room->memory + room->usage.undeleted_bytes;
}
/// Returns the memory of a document in bytes; an estimate if it is not loaded.
uint64_t memory_estimate_document(struct node *node, struct span name);

/// Estimates the bytes that operations add to a document's share.
uint64_t memory_estimate_runs(uint64_t runs, uint64_t text_bytes);
/// The edits of one request, each of which deletes and inserts at one place.
struct edits_extent {
    uint64_t count;
    uint64_t deleted; // characters, or bytes as an upper bound
    uint64_t inserted_bytes;
};
/// Estimates the same for edits of a document's text.
uint64_t memory_estimate_edits(const struct weft_doc *doc, struct edits_extent edits);
/// Estimates the same for a delta, from the runs, agents, notes and pairs that the document lacks.
/// @param delta Untrusted. If it is malformed, the result is about the part before the error.
/// @param times_size Of the encoded times that come with it.
/// Cost: O(delta).
uint64_t memory_estimate_delta(const struct node *node, const struct room *room, struct span delta,
                               size_t times_size);

/// Estimates the bytes that saving a loaded document allocates: the snapshot, and the store's copy.
uint64_t memory_estimate_snapshot(const struct room *room);
/// Estimates the same for its whole history, as an answer or as a recovery copy.
uint64_t memory_estimate_history(const struct room *room);
/// Estimates the most bytes that indexing a text allocates.
uint64_t memory_estimate_index(const struct node *node, uint64_t text_bytes);

#endif
