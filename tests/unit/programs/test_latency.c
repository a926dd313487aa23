// SPDX-License-Identifier: MIT
// The histogram in which benchmarks record times.
#include <criterion/criterion.h>

#include "bench/latency.h"

Test(latency, quantiles_are_within_one_percent)
{
    static struct latency latency;
    static struct latency half;
    for (uint64_t us = 1; us <= 100000; us++)
        latency_add(us % 2 == 0 ? &latency : &half, us * 1000);
    latency_merge(&latency, &half);
    cr_expect(latency.count == 100000 && latency.max_ns == 100000000);
    static const double shares[] = {0, 0.5, 0.9, 0.99, 0.999};
    for (int i = 0; i < 5; i++) {
        double exact = shares[i] * 1e8 + 1000;
        double found = (double)latency_quantile(&latency, shares[i]);
        cr_expect(found <= exact && found > exact * 0.99, "%g: %g", shares[i], found);
    }
}

Test(latency, any_time_has_a_bucket)
{
    static struct latency latency;
    latency_add(&latency, 0);
    latency_add(&latency, 127);
    latency_add(&latency, UINT64_MAX);
    cr_expect(latency_quantile(&latency, 0) == 0 && latency_quantile(&latency, 0.5) == 127);
    cr_expect(latency.max_ns == UINT64_MAX && latency_quantile(&latency, 1) == UINT64_MAX);
}
