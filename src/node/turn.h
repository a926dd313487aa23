// SPDX-License-Identifier: MIT
// node_step() of node.h: what happens in which order. Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_TURN_H
#define WEFT_NODE_TURN_H

#include "node/state.h"

/// Publishes the remaining news and discards pending flags, so that nothing holds a room any more.
/// Called when all clients are gone.
void turn_finish(struct node *node);

#endif
