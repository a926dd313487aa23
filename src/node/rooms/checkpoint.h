// SPDX-License-Identifier: MIT
// Checkpointing: moves a document's journal entries into its snapshot, so that the journal can be
// pruned from its low end. Private to node/. May include: node/state.h.
//
//       | D's, kept | gone | gone | D's, kept | low ...
//
// Entries of a damaged document stay where they are. They belong to the document, but to no feed,
// and may be all that is left of some edits. A record in CHANGES makes comparisons look at the
// document; since it cannot be read, no other node assumes that it has these edits. Once the
// document is whole, its snapshot includes the entries and they are removed. See
// docs/internals/architecture.md.
#ifndef WEFT_NODE_CHECKPOINT_H
#define WEFT_NODE_CHECKPOINT_H

#include "node/state.h"

/// Checkpoints a document into its snapshot if that is due, or in any case with `now`. The room
/// must be clean. A large document is left to the worker, or for later if that is busy.
void checkpoint_room(struct node *node, struct room *room, bool now);
/// Stages the snapshot of a TASK_CHECKPOINT, if it still fits.
void checkpoint_finish(struct node *node, struct task *task);
/// Returns whether the pending batch has room for another checkpoint. Everybody who edits waits for
/// all checkpoints of a batch, so those that can wait are left for a later one.
bool checkpoint_has_time(const struct node *node);
/// Removes entries that were kept below the journal's beginning and are now in the document's
/// snapshot, which is on disk or staged.
void checkpoint_drop_retained(struct node *node, struct room *room);

/// Removes checkpointed entries from the low end if the journal is getting full.
/// @param checkpoints_max How many documents may be checkpointed for this.
void checkpoint_prune_journal(struct node *node, uint32_t checkpoints_max);
/// Removes damaged entries below the journal's beginning, which nothing else removes. Whatever they
/// contained has been fetched from other nodes.
void checkpoint_drop_damaged(struct node *node);

#endif
