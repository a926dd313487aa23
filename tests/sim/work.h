// SPDX-License-Identifier: MIT
// Counts what a node does in a turn, so that a seed always gives the same number, on any machine.
//
// The simulator's copy of the node has a call in each basic block: a loop over a document's rows or
// characters counts at least once for each of them. Copying and hashing of bytes don't count: 20 ms
// suffice for tens of megabytes.
#ifndef WEFT_SIM_WORK_H
#define WEFT_SIM_WORK_H

#include <stdint.h>

#define WORK_TURN_MAX 45000000U // take the released program 12 to 20 ms

/// Blocks since the program began. Always 0 in builds that don't count.
uint64_t work_done(void);

void work_begin_step(void);
/// @return The blocks of the step.
uint64_t work_end_step(void);
/// How long the current step would have taken so far; 0 between steps. Clocks add it, so that a
/// node's time budgets run out.
uint64_t work_step_ms(void);

#endif
