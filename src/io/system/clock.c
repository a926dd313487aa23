// SPDX-License-Identifier: MIT
// Implements io/system/clock.h.
#include "io/system/clock.h"

#include <time.h>

static uint64_t read_ms(clockid_t id)
{
    struct timespec now;
    clock_gettime(id, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

uint64_t clock_monotonic_ms(void)
{
    return read_ms(CLOCK_MONOTONIC);
}

uint64_t clock_wall_ms(void)
{
    return read_ms(CLOCK_REALTIME);
}

static uint64_t now_ms(struct clock *self)
{
    (void)self;
    return clock_monotonic_ms();
}

static uint64_t wall_ms(struct clock *self)
{
    (void)self;
    return clock_wall_ms();
}

struct clock *clock_system(void)
{
    static struct clock port = {.now_ms = now_ms, .wall_ms = wall_ms};
    return &port;
}
