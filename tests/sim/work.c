// SPDX-License-Identifier: MIT
#include "work.h"

static uint64_t blocks;
static uint64_t step_began = UINT64_MAX;

#ifdef WEFT_SIM_COUNTS
/// The compiler calls it.
void __sanitizer_cov_trace_pc(void);
void __sanitizer_cov_trace_pc(void)
{
    blocks++;
}
#endif

uint64_t work_done(void)
{
    return blocks;
}

void work_begin_step(void)
{
    step_began = blocks;
}

uint64_t work_end_step(void)
{
    uint64_t done = blocks - step_began;
    step_began = UINT64_MAX;
    return done;
}

uint64_t work_step_ms(void)
{
    return blocks > step_began ? (blocks - step_began) / (WORK_TURN_MAX / 20) : 0;
}
