// SPDX-License-Identifier: MIT
// Sends the access list to the other members. This uses pulls, since messages on the bus
// may get lost.
//
//   this node  -- ACCESS: its version, what the member lacks -->  member: applies it
//              <-- its version and clock, what this node lacks --
//
// After a change, every connected member is asked; after a start or when a member returns, that
// one. The contacts in other shards are asked like members, and every 10 s. Private to node/. May
// include: node/state.h.
#ifndef WEFT_NODE_SPREAD_H
#define WEFT_NODE_SPREAD_H

#include "node/state.h"

/// Returns whether a member may still answer. After a change, this is assumed even of a member that
/// is not heard, because the bus may have lost its heartbeats.
bool spread_reaches(const struct node *node, const struct member *member);
/// Asks the members that need to be told. Called every turn.
void spread_run(struct node *node);
/// Notes that the list was changed here, so that all members must be told.
void spread_changed(struct node *node);
/// Returns whether this node knows who lost which rights while it was away, as far as it can find
/// out. A node that has never had the list waits for it without a timeout.
bool spread_ready(const struct node *node);
/// Returns how many members, including this node, have confirmed this many edits of the list.
uint32_t spread_count(const struct node *node, uint64_t edits);
/// Returns whether a reachable member has not confirmed them yet.
bool spread_waits(const struct node *node, uint64_t edits);

/// Adopts a member's edits of the list.
/// @param is_member False for another shard's node: its edits are passed on to the members.
/// @return false: not now.
bool spread_take(struct node *node, const struct weft_epoch *epoch, struct peer_list deltas,
                 bool is_member);
/// Handles a reply.
/// @param member NULL if it is not known any more.
void spread_reply(struct node *node, struct member *member, const struct peer_message *message,
                  uint64_t edits);
void spread_failed(struct node *node, struct member *member);

#endif
