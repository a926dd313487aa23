// SPDX-License-Identifier: MIT
// Merging: moves a document's journal entries into its snapshot, so that the journal can be pruned
// from its low end. Private to node/. May include: node/state.h.
//
//       | D's, kept | gone | gone | D's, kept | low ...
//
// Entries of a damaged document stay where they are. They belong to the document, but to no feed,
// and may be all that is left of some edits. A record in CHANGES makes comparisons look at the
// document; since it cannot be read, no other node assumes that it has these edits. Once the
// document is whole, its snapshot includes the entries and they are removed. See
// docs/internals/architecture.md.
#ifndef WEFT_NODE_MERGE_H
#define WEFT_NODE_MERGE_H

#include "node/state.h"

/// Merges a document into its snapshot if that is due, or in any case with `now`. The room must be
/// clean.
void merge_room(struct node *node, struct room *room, bool now);
/// Returns whether the pending batch has room for another merge. Everybody who edits waits for all
/// merges of a batch, so those that can wait are left for a later one.
bool merge_has_time(const struct node *node);
/// Removes entries that were kept below the journal's beginning and are now in the document's
/// snapshot, which is on disk or staged.
void merge_drop_kept(struct node *node, struct room *room);

/// Removes merged entries from the low end while the journal is larger than allowed.
void merge_prune_journal(struct node *node);
/// Removes damaged entries below the journal's beginning, which nothing else removes. Whatever they
/// contained has been fetched from other nodes.
void merge_drop_damaged(struct node *node);

#endif
