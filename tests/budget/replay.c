// SPDX-License-Identifier: MIT
// Replays a generated history like the benchmark does, a few times in each way. budget.py counts
// the instructions for each.
#include <stdio.h>
#include <stdlib.h>

#include "../../bench/core_measure.h"
#include "repeat.h"

int main(int argc, char **argv)
{
    char error[TRACE_ERROR_SIZE];
    struct trace trace;
    struct measurement measurement;
    if (argc != 3) {
        fprintf(stderr, "usage: %s EDITS AUTHORS\n", argv[0]);
        return 2;
    }
    if (trace_generate(&trace, strtoull(argv[1], NULL, 10), strtoull(argv[2], NULL, 10), 1,
                       error) != WEFT_OK) {
        fprintf(stderr, "%s: %s\n", argv[0], error);
        return 1;
    }
    bool ok = measure_trace(&measurement, &trace, 0) && measurement.text_ok;
    trace_finish(&trace);
    for (unsigned i = 0; ok && i < measurement.runs; i++)
        repeat_messages(strtoull(argv[1], NULL, 10), strtoull(argv[2], NULL, 10));
    if (ok)
        printf("%u\n", measurement.runs);
    return ok ? 0 : 1;
}
