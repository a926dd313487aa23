// SPDX-License-Identifier: MIT
// The plans of `sim --swarm`: few nodes, clients and documents, so that faults meet often. The seed
// also chooses the features, such as access control, renewals and shards.
//
// To find out what a failure needs, name switches in $SIM_ON and $SIM_OFF, separated by spaces.
// Forcing a switch does not change what is drawn for the others.
#ifndef WEFT_SIM_SWARM_H
#define WEFT_SIM_SWARM_H

#include "faults.h"

/// Draws the plan of a seed.
void swarm_draw_plan(struct fault_plan *plan, uint64_t seed);

#endif
