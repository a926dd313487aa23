// SPDX-License-Identifier: MIT
// Readiness (/readyz): whether people should be sent to this node. Implements node_unready() and
// node_readiness() of node/node.h. See docs/decisions/cluster.md#readiness.
//
// Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_READINESS_H
#define WEFT_NODE_READINESS_H

#include "node/state.h"

/// Logs a warning when node_readiness() changes to say that this node hears none of its members, or
/// that its clock is wrong. Called every tick.
void readiness_tick(struct node *node);

#endif
