// SPDX-License-Identifier: MIT
// The `weft-bench` program. `weft bench`, `weft trace` and `weft replay` run it with their own
// command line, which keeps the tools for measuring out of the server's binary.
#include "bench/commands.h"

static const struct {
    const struct command *command;
    int (*run)(const struct arguments *arguments);
} implementations[] = {
    {&bench_core_command, run_bench_core},
    {&bench_serve_command, run_bench_serve},
    {&replay_command, run_replay},
    {&trace_generate_command, run_trace_generate},
};

int main(int argc, char **argv)
{
    for (size_t i = 0; i < sizeof(implementations) / sizeof(implementations[0]); i++) {
        struct command command = *implementations[i].command;
        command.run = implementations[i].run;
        int words = command_match(command.name, argc, argv);
        if (words > 0)
            return command_run(&command, argc - words, argv + words, nullptr);
    }
    return print_error(EXIT_USAGE, "weft-bench is a part of weft; run weft bench, weft trace or "
                                   "weft replay instead");
}
