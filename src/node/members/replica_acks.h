// SPDX-License-Identifier: MIT
// Replication acknowledgements: counts the disks that have an edit, for replicated:n. As with WAIT
// in Redis, only the ack waits, and the edit stands even if too few replicas confirm it. Unlike
// there, a replica must have the edit on disk, and this node counts too. Private to node/.
//
// An edit is on a member's disk if the member has reported a synced prefix of this node's feed that
// includes the edit's entry. Two kinds of edit have no entry in the current feed. Their acks wait
// for a *barrier* instead: how far each feed was on this disk at that moment.
//
//   already known (a resend)        edit_ensure_in_feeds() makes sure that some feed has it
//   staged before pull_end_feed()   its entry is in the ended feed, which `own_synced` ignores
//
// A member that compares documents adopts feeds, and so reports entries that it has never seen. It
// has their edits, unless their epoch has ended there. Nothing is acked as replicated once its
// epoch has ended here. So after each adoption, a member counts again only when this node has had
// all feeds that the member has. They include the later epoch, because every node that skips edits
// of an ended epoch calls edit_ensure_in_feeds(), and its feeds are only ever adopted together.
// That fails once a member has handed the document over to another shard. So a WebSocket's ack
// counts no member once the document has moved (clients/acks.c), and an HTTP request counts no
// member if this node has adopted feeds since its edit.
//
// May include: node/state.h.
#ifndef WEFT_NODE_REPLICA_ACKS_H
#define WEFT_NODE_REPLICA_ACKS_H

#include "node/state.h"

/// Records how far each feed is on this disk. That record, a barrier, evicts the oldest of
/// BARRIERS_MAX. Later calls in the same turn return the same one.
/// @return Its id, for replicas_count(); 0 if memory runs out.
uint64_t replicas_barrier(struct node *node);
/// Replaces the id of a barrier that was evicted or discarded with replicas_barrier(). Leaves it as
/// it is if it is 0, or if memory runs out.
void replicas_refresh_barrier(struct node *node, uint64_t *barrier);
/// Counts the disks that have this node's feed up to `sequence` and everything in `barrier` (0:
/// none). This disk always counts, and no other one does if the barrier is gone. Two members count
/// as one disk if one continues the other.
uint32_t replicas_count(const struct node *node, uint64_t sequence, uint64_t barrier);
/// Records how much of this node's feed, and which barriers, a member has on disk. Does nothing if
/// it has adopted feeds since this node last had all of its entries. First set member->lag with
/// feeds_count_lag(), from the member's message. That also sets the `peer_prefix` that this reads.
/// @param adoptions From the same message.
void replicas_update_member(struct node *node, struct member *member, uint64_t adoptions);
/// Resets what members have confirmed of this node's feed, because a new incarnation has begun.
/// Calls journal_feed_ended(), and sets NODE_FEED_ENDED. pull_end_feed() lists all the steps.
void replicas_feed_ended(struct node *node);
/// Discards all barriers, because they may point to feeds that have left memory. Sets
/// NODE_REPLICATED, so that waiting acks get new ones.
void replicas_renew(struct node *node);
/// Makes the next replicas_barrier() create a new barrier. Call it at the end of each turn.
void replicas_end_turn(struct node *node);
/// Frees all barriers.
void replicas_finish(struct node *node);

#endif
