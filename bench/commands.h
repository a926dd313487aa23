// SPDX-License-Identifier: MIT
// The commands of weft-bench. src/programs/cli/commands/command_bench.c has their options and
// help. Each function returns an exit code, and has printed any error.
#ifndef WEFT_BENCH_COMMANDS_H
#define WEFT_BENCH_COMMANDS_H

#include "programs/cli/arguments.h"

int run_bench_core(const struct arguments *arguments);
int run_bench_serve(const struct arguments *arguments);
int run_replay(const struct arguments *arguments);
int run_trace_generate(const struct arguments *arguments);

#endif
