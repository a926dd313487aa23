// SPDX-License-Identifier: MIT
// Clients that wait for the acknowledgement of a group commit (node/commit.h). They get acks when
// their batch is on disk, and errors if it fails. There is one list for the pending batch, and one
// for the batch in flight. Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_ACK_WAITERS_H
#define WEFT_NODE_ACK_WAITERS_H

#include "node/state.h"

/// Makes a subscription wait for the pending batch, unless it does already. If memory runs out, the
/// batch fails.
void ack_waiters_add(struct node *node, struct subscription *subscription);
/// Schedules the ACK of the ORPHANS message `ref` (client_recovery_copies.h) for when the pending
/// batch is on disk. If memory runs out, the batch fails.
void ack_waiters_add_orphan(struct node *node, struct client_id client, uint32_t ref);
/// Schedules the error WIRE_AGENT_CONFLICT for the delta `number`, which belongs to another branch
/// of a fork. It is sent once the pending batch, which has the delta's recovery copy, is on disk.
/// If memory runs out, the batch fails.
void ack_waiters_add_branch(struct node *node, struct client_id client, uint32_t room,
                            uint32_t number);
/// Stops a subscription from waiting for either batch, and sends nothing. Call it before freeing
/// one.
void ack_waiters_drop(struct node *node, struct subscription *subscription);

// What happens to them; commit.c has the order.

/// Returns whether no client waits for the pending batch. The batch in flight does not count.
bool ack_waiters_is_empty(const struct node *node);
/// Moves the waiters of the pending batch to the list for the batch in flight, which must be empty,
/// and records up to which edit each will be acked. Call it when the batch goes to the store.
void ack_waiters_batch_closed(struct node *node);
/// Empties the list of clients that wait for the batch in flight, which is on disk now. Schedules
/// their acks for acks_flush(), and answers at once for edits that went to recovery copies.
/// @param sequence The batch's last entry in this node's feed; 0 with `feed_ended`.
/// @param feed_ended Whether some entries may belong to a feed that has ended (pull_end_feed()).
/// Replicated acks then need a barrier, because members are only tracked in the current feed.
void ack_waiters_ack(struct node *node, uint64_t sequence, bool feed_ended);
/// After a failed commit, sends an ERROR with the wire code `code` for each edit in either batch,
/// and empties both lists. A client that has lost over 1,024 edits in a room is disconnected
/// instead.
void ack_waiters_refuse(struct node *node, uint32_t code);
/// Frees both lists without notifying anybody.
void ack_waiters_finish(struct node *node);

#endif
