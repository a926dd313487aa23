// SPDX-License-Identifier: MIT
// The clock port on the system's clocks. May include: node/ports.h, POSIX.
#ifndef WEFT_IO_SYSTEM_CLOCK_H
#define WEFT_IO_SYSTEM_CLOCK_H

#include <stdint.h>

#include "node/ports.h"

/// The port. Static; any thread.
struct clock *clock_system(void);

/// Returns the time in milliseconds from a clock that never jumps. Any thread.
uint64_t clock_monotonic_ms(void);
/// Returns the milliseconds since 1970. Any thread.
uint64_t clock_wall_ms(void);

#endif
