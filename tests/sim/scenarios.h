// SPDX-License-Identifier: MIT
// Scripted simulations: one short script for each situation that the guarantees mention.
#ifndef WEFT_SIM_SCENARIOS_H
#define WEFT_SIM_SCENARIOS_H

#include <stdint.h>

/// Runs one scenario, or all for "".
/// @return an exit code.
int scenarios_run(const char *name, uint64_t seed, bool verbose);

#endif
