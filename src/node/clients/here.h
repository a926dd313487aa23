// SPDX-License-Identifier: MIT
// Tells lists who has a document open: names and colours, as `weft-client` sends them. For
// documents that nobody has open at this node, it keeps for a while what the other nodes say.
// Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_HERE_H
#define WEFT_NODE_HERE_H

#include "node/state.h"

struct json;

/// Writes `,"here":[{"name":"Ada","color":"teal"},...]` with up to HERE_PEOPLE_MAX people. Writes
/// nothing when nobody is there.
void here_put(struct node *node, struct json *json, struct span name);
/// Handles a peer's PRESENCE message about a document that nobody has open at this node.
void here_received(struct node *node, const struct peer_message *message);
/// Forgets people who were not mentioned again. Call it every tick.
void here_tick(struct node *node);
void here_finish(struct node *node);

#endif
