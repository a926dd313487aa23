// SPDX-License-Identifier: MIT
// Counts and removes old copies: what this node still stores of documents that have moved to
// another shard. Both scan the store in the background, a slice in each turn. Counting starts again
// whenever the map changes. Removing happens before a compaction, and only for slots that are
// finished (shards/handover.h). First the journal is emptied, so that every old copy is in a
// snapshot. Then each document or file is removed with all its records in one batch, and the
// recovery copies follow.
//
// A removal starts no epoch and is in no feed, so no other node hears of it. If the slot returns,
// this node must fetch the documents again even though they have not changed. So it forgets how far
// it has compared with its members. Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_OLD_COPIES_H
#define WEFT_NODE_OLD_COPIES_H

#include "node/state.h"

/// Starts to count, unless old copies are being removed. That ends with a count, too.
void old_copies_recount(struct node *node);
/// Starts to remove old copies, and responds to the request when that is on disk.
/// @return false, without responding, if the cluster has no shards, or the store is read-only.
bool old_copies_remove(struct node *node, struct request_id id,
                       const struct request_params *params);
/// Does the next slice. Called before each commit, after handover_run().
/// @return In how many milliseconds it needs another turn; 0: it needs none.
uint32_t old_copies_run(struct node *node);
/// Handles the result of the batch in flight.
void old_copies_committed(struct node *node, enum weft_status status);

#endif
