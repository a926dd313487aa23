// SPDX-License-Identifier: MIT
// The quota of recovery copies, which are also announced and deleted here. Clients can fill them
// only up to a limit: with edits that they hand in and with edits of another branch. Beyond the
// limit, documents get small shares.
// There is no limit for content moved by DELETE or RENEW, which took the same space before, nor for
// edits that nodes have acked but a document cannot take (docs/decisions/recovery.md#quota).
// Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_RECOVERY_COPY_QUOTA_H
#define WEFT_NODE_RECOVERY_COPY_QUOTA_H

#include "node/state.h"

/// Returns the estimated size in bytes of all recovery copies on disk, plus what recovery_charge()
/// has charged to the two uncommitted batches.
uint64_t recovery_bytes(struct node *node);
/// Charges the quota for bytes that a client adds to a recovery copy, plus RECOVERY_RECORD_BYTES.
/// Once the node's quota is used up, which is logged, they come from the document's small share.
/// @return false if that is used up too; nothing is charged then.
bool recovery_charge(struct node *node, const struct room *room, uint64_t bytes);
/// Estimates the size of a recovery copy of the whole document in bytes.
uint64_t recovery_size(const struct room *room);
/// Returns whether a client may begin a copy of the whole document now: there is memory for it, and
/// the pending batch has no large copy yet.
bool recovery_may_begin(struct node *node, const struct room *room);
/// Returns whether a client's edit must wait for the next batch, because it may begin a copy and
/// this batch has a large one. Later edits of the room then wait too, so that none overtakes it.
/// @param delta Untrusted.
bool recovery_must_wait(struct node *node, struct room *room, struct span delta);
/// Queues a notice to peers that a document's recovery copies grew, so that they fetch the new
/// parts. Also calls journal_mark_slot().
/// @param name Empty: of all documents.
void recovery_announce(struct node *node, struct span name);

/// Stages the deletion of up to RECOVERY_REMOVED_MAX parts of a recovery copy, and logs it.
/// @param more_out Whether parts remain.
/// @return WEFT_OK, WEFT_NOT_FOUND, WEFT_CONFLICT (the document's journal depends on the copy) or
/// another status, after which the pending batch fails.
WEFT_MUST_USE enum weft_status recovery_remove(bool *more_out, struct node *node, struct room *room,
                                               const struct weft_epoch *copy);

#endif
