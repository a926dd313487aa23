// SPDX-License-Identifier: MIT
// Whether this machine can hold many connections, both ends of each.
#ifndef WEFT_BENCH_SERVE_SYSTEM_LIMITS_H
#define WEFT_BENCH_SERVE_SYSTEM_LIMITS_H

#include <stdint.h>

/// Returns how many connections one process may hold.
uint32_t machine_connections_each(void);
/// Checks the system's limits.
/// @param tell Is told about each that is too low, and how to raise it.
/// @return whether there are none.
bool system_limits_allow(uint64_t connections, void (*tell)(const char *format, ...));

#endif
