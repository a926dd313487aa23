// SPDX-License-Identifier: MIT
// A subscription is one client in one room, from JOIN to LEAVE. Private to node/.
//
//   JOINING --all sent--> JOINED --SYNC_POINT--> LIVE --too slow--> BEHIND --RESYNC--> LOST
//      ^                                                                               |
//      +------------------------------------- SYNC ------------------------------------+
//
// May include: node/state.h.
#ifndef WEFT_NODE_SUBSCRIPTION_H
#define WEFT_NODE_SUBSCRIPTION_H

#include "node/state.h"

/// Creates a subscription. It starts LIVE at the end of the ring; see subscription_sync().
/// @return NULL if memory runs out.
struct subscription *subscription_create(struct node *node, uint32_t slot, struct room *room);
/// Removes a subscription from its client, its room and all lists, and frees it.
void subscription_destroy(struct node *node, struct subscription *subscription);
struct subscription *subscription_find(const struct client *client, uint32_t room_number);
struct client_id subscription_client(const struct node *node,
                                     const struct subscription *subscription);

/// Starts to send everything that `version` lacks, followed by a SYNC_POINT.
/// @return WEFT_OK, WEFT_MALFORMED or WEFT_NO_MEMORY.
/// @param brief The client needs no version in that last message.
WEFT_MUST_USE enum weft_status subscription_sync(struct node *node,
                                                 struct subscription *subscription,
                                                 struct span version, bool brief);
/// Makes a subscriber synchronize again, because it fell out of the ring or may have more than the
/// disk.
void subscription_lose(struct node *node, struct subscription *subscription);
/// Sends everything that is due, as far as the client accepts it: RESYNC, acks, missing operations,
/// frames, SYNC_POINT.
void subscription_flush(struct node *node, struct subscription *subscription);
/// Sends the next frames of the ring to a subscriber that follows them.
void subscription_follow(struct node *node, struct subscription *subscription);
/// Continues with clients that had more to read than fits into one turn.
void subscription_pump_all(struct node *node);

#endif
