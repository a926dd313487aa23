// SPDX-License-Identifier: MIT
// A histogram of times, as HdrHistogram keeps them: 128 buckets to a doubling, so within 1 %.
#ifndef WEFT_BENCH_LATENCY_H
#define WEFT_BENCH_LATENCY_H

#include <stdint.h>

enum {
    LATENCY_STEPS = 128,    // buckets to a doubling
    LATENCY_DOUBLINGS = 36, // the last bucket begins at an hour
};

struct latency {
    uint32_t buckets[LATENCY_STEPS * LATENCY_DOUBLINGS];
    uint64_t count;
    uint64_t max_ns;
};

void latency_add(struct latency *latency, uint64_t ns);
/// Adds all times of another histogram.
void latency_merge(struct latency *latency, const struct latency *other);
/// @param share 0 to 1.
/// @return ns; 0 if there are no times.
uint64_t latency_quantile(const struct latency *latency, double share);

#endif
