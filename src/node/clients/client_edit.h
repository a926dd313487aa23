// SPDX-License-Identifier: MIT
// Handles edits of clients. They are applied at once, or gathered if they must wait.
// Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_CLIENT_EDIT_H
#define WEFT_NODE_CLIENT_EDIT_H

#include "node/state.h"

/// Handles a client's DELTA: applies it now, or keeps it until the current batch is on disk.
void client_edit_arrived(struct node *node, struct client_id id,
                         const struct wire_message *message);
/// Handles a gathered edit and unpins its room.
void client_edit_gathered(struct node *node, const struct queue_item *item, struct span delta);

#endif
