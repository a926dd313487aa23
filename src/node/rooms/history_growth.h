// SPDX-License-Identifier: MIT
// Monitors the size of documents' histories, which only a renewal makes smaller. The log and the
// metrics name a document when its history has reached half of a limit (docs/decisions/0258).
// It also refuses single requests that would add far too much at once.
// Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_HISTORY_GROWTH_H
#define WEFT_NODE_HISTORY_GROWTH_H

#include "node/state.h"

/// The error text for an edit that is refused because the history has reached a limit.
#define GROWTH_FULL                                                                                \
    "the history of this document is too large; weft renew drops it and keeps the text"

/// Returns what percentage a loaded document has used of its nearest limit: memory, operations or
/// notes. From 100 on, edits are refused. 0 if a renewal would not help: for attachments, the
/// access list, and documents that are mostly their present content.
uint64_t growth_percent(const struct node *node, const struct room *room);
/// Updates the metric of the largest histories after a document was loaded or changed. Logs a
/// warning when it enters that list, from 50 % of a limit on, and at 100 %. Cost: O(1).
void growth_report(struct node *node, const struct room *room);

/// The error text for a delta that growth_allows_delta() refuses.
#define GROWTH_DELTA_TOO_LARGE                                                                     \
    "these operations need more memory than one document may use at this node; raise "             \
    "max_documents_bytes, or copy only the content and not its history"

/// Returns whether a loaded document can take a delta of any size without going far beyond its
/// share of the memory. It estimates that from the number of runs, agents, notes and pairs. A delta
/// that adds no more than an ordinary edit is left to edit_fits().
/// @param delta Untrusted. If it is malformed, the result is about the part before the error.
/// @param times_size Of the encoded times that come with it.
/// Cost: O(delta + notes that nothing has read yet).
bool growth_allows_delta(const struct node *node, const struct room *room, struct span delta,
                         size_t times_size);
/// Returns whether a loaded document can take an undo of so many runs and bytes of text. Undoing a
/// whole history doubles it, so this may exceed the document's share, up to max_documents_bytes.
/// The text counts because the journal and each export of the history repeat it.
bool growth_allows_undo(const struct node *node, const struct room *room, uint64_t runs,
                        uint64_t bytes);

#endif
