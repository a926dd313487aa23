// SPDX-License-Identifier: MIT
// Sessions: connected clients and their messages. Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_CLIENT_H
#define WEFT_NODE_CLIENT_H

#include "node/state.h"

/// An ERROR message. Fields that do not apply are WIRE_NONE.
struct client_error {
    uint32_t room;
    uint32_t ref;
    uint32_t number;
    uint32_t code;
    const char *detail;   // NULL: none
    struct span left_out; // of a JOIN's version, by a renewal; empty: unknown
};

/// Adds a client.
/// @param trusted It came through the control socket.
void client_opened(struct node *node, struct client_id id, bool trusted);
void client_closed(struct node *node, struct client_id id);
void client_writable(struct node *node, struct client_id id);
void client_frame(struct node *node, struct client_id id, struct span bytes);
/// Handles a message that waited for a commit. Its client may be gone.
void client_deferred(struct node *node, struct client_id id, struct span bytes);

// The table of clients, in client.c. Their messages are handled in client_frame.c.

/// Notes that a client has sent HELLO.
void client_ready(struct node *node, uint32_t slot);
/// Notes that a client has sent a frame.
void client_touch(struct node *node, uint32_t slot);
/// Sends everything that had to wait until the client is writable, as far as it accepts it.
void client_resume(struct node *node, uint32_t slot);
/// Frees the slot of a closed connection. It must have no subscriptions any more.
void client_free(struct node *node, uint32_t slot);
/// Finds a client.
/// @return NULL if the connection is closed, or if another one uses the slot now.
struct client *client_find(struct node *node, struct client_id id);
/// Sends a message, or keeps it until the client is writable.
void client_send(struct node *node, struct client_id id, const struct wire_message *message);
/// Sends a frame to a client that is not blocked, and notes whether it is blocked afterwards.
void client_push(struct node *node, uint32_t slot, struct frame *frame);
void client_error(struct node *node, struct client_id id, const struct client_error *error);
/// Sends an error that is not about a JOIN. `room` and `number` may be WIRE_NONE, `detail` NULL.
void client_refuse(struct node *node, struct client_id id, uint32_t room, uint32_t number,
                   uint32_t code, const char *detail);
void client_close(struct node *node, struct client_id id, uint32_t code);
/// Returns how often a new client has to send something, in milliseconds.
uint32_t client_heartbeat(struct node *node);

/// Closes clients that did not greet in time, are silent, or have been blocked for too long. Cost:
/// O(number of these).
/// @param late_ms How late the tick is. This delay does not count against clients.
void client_tick(struct node *node, uint64_t late_ms);
/// Tells all clients to move to another node, because this one shuts down.
void client_move_all(struct node *node);
/// While `moving`, tells clients to move to another node, each at most once a minute. Called every
/// tick.
void client_move(struct node *node, bool moving);
/// Closes the connections of all clients that have joined a room.
void client_close_joined(struct node *node, uint32_t code);
void client_init_all(struct node *node);
void client_finish_all(struct node *node);

#endif
