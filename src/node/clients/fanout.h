// SPDX-License-Identifier: MIT
// Sends changes of a room to its subscribers. Each frame is created once and kept in a ring, which
// every subscriber follows at its own pace. Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_FANOUT_H
#define WEFT_NODE_FANOUT_H

#include "node/state.h"

/// Packs deltas into frames and sends them.
void fanout_flush(struct node *node, struct room *room, struct weft_buffer *deltas);
/// Returns the SYNC_POINT of the current state, borrowed. The room must be clean.
/// @return NULL if memory runs out.
/// @param brief Leave out a version of more than CLIENT_VERSION_BYTES.
struct frame *fanout_sync_point(struct node *node, struct room *room, bool brief);
/// Sends a SYNC_POINT to the subscribers of rooms that have been quiet for a while.
void fanout_notify_quiet(struct node *node);

/// Tells the subscribers that the last epoch ended, and ends their subscriptions.
void fanout_end_epoch(struct node *node, struct room *room);
/// Tells the subscribers that their room is closed, and ends their subscriptions. They join again.
void fanout_close(struct node *node, struct room *room);
/// Makes all subscribers synchronize again. They may have more than the disk, or a frame could not
/// be created.
void fanout_resync(struct node *node, struct room *room);
/// Sends what has arrived in a room, unless the room is crowded and has just sent something.
/// @return In how many milliseconds to call this again; 0: nothing is left.
uint32_t fanout_publish(struct node *node, struct room *room);
/// Returns the flags of a JOINED or a SYNC_POINT for the room's present state.
uint32_t fanout_state_flags(const struct room *room);

#endif
