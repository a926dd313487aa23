// SPDX-License-Identifier: MIT
// A node's memory gauge, and the fault that goes with it: for a while, the limit is lowered to
// little more than the node has allocated, as when a container is resized. So the node passes
// through all levels of node/rooms/memory_fractions.h. May include: node/ports.h.
#ifndef WEFT_SIM_MEMORY_H
#define WEFT_SIM_MEMORY_H

#include "node/ports.h"

struct cluster;
struct sim_node;

struct sim_memory {
    struct memory_gauge port; // must come first, because the port is cast to this struct
    const struct sim_node *node;
};

/// Gives a node plenty of memory.
void sim_memory_init(struct sim_memory *memory, const struct sim_node *node);
/// Changes the limits of the nodes again and again, until the cluster is quiet.
void sim_memory_start(struct cluster *cluster);

#endif
