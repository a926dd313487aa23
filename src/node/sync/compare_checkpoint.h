// SPDX-License-Identifier: MIT
// Stores how far this node has followed each member's journal, so that a comparison after a long
// absence only looks at the documents that changed since. There are two kinds of checkpoint:
//
//   CHECKPOINT_COMPARED   a comparison has checked all documents up to this journal number
//   CHECKPOINT_FOLLOWED   this node had all of the member's feeds at this number of its journal
//
// The second kind is usually newer, but weaker. A journal also has operations that were fetched
// outside any feed, and a later comparison may make the member adopt the feeds that they belong to.
// So a member accepts that kind only if it has not adopted any feeds since.
//
// Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_COMPARE_CHECKPOINT_H
#define WEFT_NODE_COMPARE_CHECKPOINT_H

#include "node/state.h"

enum checkpoint_kind { CHECKPOINT_COMPARED = 'c', CHECKPOINT_FOLLOWED = 'f' };

/// Reads when this node last adopted feeds.
void compare_checkpoint_start(struct node *node);
/// Reads the checkpoint for a member, or for an earlier process on its disk.
/// @return A position with incarnation 0 if there is none.
struct journal_position compare_checkpoint_load(struct node *node, enum checkpoint_kind kind,
                                                uint64_t incarnation);
/// Stages a checkpoint. Everything that it covers must be on disk or staged.
void compare_checkpoint_save(struct node *node, enum checkpoint_kind kind,
                             struct journal_position position);
/// Stages the removal of all checkpoints, so that the next comparisons are complete.
void compare_checkpoint_clear(struct node *node);
/// Stages a checkpoint from a heartbeat that named nothing missing, unless the last one is recent.
void compare_checkpoint_follow(struct node *node, struct member *member, uint64_t number);
/// Notes that this node has adopted feeds, which ends the CHECKPOINT_FOLLOWED that others have.
void compare_checkpoint_adopted(struct node *node);

#endif
