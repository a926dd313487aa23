// SPDX-License-Identifier: MIT
// The work that servers are measured on.
#ifndef WEFT_BENCH_SERVE_SCENARIOS_H
#define WEFT_BENCH_SERVE_SCENARIOS_H

#include "bench/serve/figures.h"
#include "bench/serve/load.h"

enum { SCENARIOS_MAX = 16, SCENARIO_NOTE_BYTES = 256 };

struct scenarios {
    struct server_place place;
    double seconds; // of each measurement
    unsigned kinds; // servers to measure, a bit each
    // Of `people`, `store` and `hold`:
    struct load_target node; // a running one
    uint64_t connections;    // 0: as many as the scenario has otherwise
    uint64_t documents;      // the same
    double rate;             // edits a second in each document
    // The documents that `people` may have created at `node`, for load_document_name():
    uint64_t created_name;
    uint32_t created_count;

    struct figures figures[SERVER_KINDS];
    unsigned faults; // measurements that have failed, of any server
    /// Is told what is being measured, and what failed.
    void (*notify)(const char *format, ...);
};

struct scenario {
    const char *name;
    unsigned kinds; // servers that can do it, a bit each
    bool asked;     // whether it only runs if it is named
    /// @return NULL, or what went wrong.
    const char *(*run)(struct scenarios *scenarios, enum server_kind kind);
};

/// Ends with a NULL name.
extern const struct scenario scenarios_all[SCENARIOS_MAX];

/// Runs a scenario on the bare server, on weft, and on the others if they are there.
void scenario_run(struct scenarios *scenarios, const struct scenario *scenario);

#endif
