// SPDX-License-Identifier: MIT
// What is measured of a server, and how that is shown.
#ifndef WEFT_BENCH_SERVE_FIGURES_H
#define WEFT_BENCH_SERVE_FIGURES_H

#include <jansson.h>

#include "bench/latency.h"
#include "bench/serve/server_process.h"

enum figure {
    READERS_DELIVERIES,
    READERS_CPU,
    READERS_LATENCY,
    STORM_SECONDS,
    STORM_JOIN,
    STORM_CPU,
    IDLE_BYTES,
    DOCUMENTS_LATENCY,
    DOCUMENTS_CPU,
    DOCUMENTS_EDITS,
    NODES_LATENCY,
    NODES_CPU,
    NODES_CPU_UNREAD,
    SHARDS_1_EDITS, // the three figures of each number of shards stay in this order
    SHARDS_1_CPU,
    SHARDS_1_CPU_ALL,
    SHARDS_2_EDITS,
    SHARDS_2_CPU,
    SHARDS_2_CPU_ALL,
    SHARDS_4_EDITS,
    SHARDS_4_CPU,
    SHARDS_4_CPU_ALL,
    OPENING_LATENCY,
    DURABLE_LATENCY,
    DURABLE_EDITS,
    STEADY_LATENCY,
    STEADY_DURABLE,
    STEADY_WRITTEN,
    SLOW_SECONDS,
    TLS_SECONDS,
    TLS_LATENCY,
    STORE_COUNT,
    STORE_IMPORT,
    STORE_LIST,
    STORE_FEED,
    STORE_COPY,
    HOLD_CONNECTIONS,
    HOLD_SECONDS,
    HOLD_BYTES,
    HOLD_LATENCY,
    HOLD_CPU,
    PEOPLE_EDITS,
    PEOPLE_THROUGHPUT,
    PEOPLE_JOIN,
    PEOPLE_LATENCY,
    PEOPLE_DURABLE,
    FIGURES,
};

enum { FIGURE_QUANTILES = 5 }; // p50, p90, p99, p99.9 and max

/// The figures of one server.
struct figures {
    char workload[64]; // describes the run against a URL, whose size the user chooses
    bool known[FIGURES];
    double values[FIGURES][FIGURE_QUANTILES]; // a number is the first; times are milliseconds
};

void figure_set(struct figures *figures, enum figure figure, double value);
void figure_set_latency(struct figures *figures, enum figure figure, const struct latency *latency);

/// Returns whether anything was measured of a server.
bool figures_any(const struct figures *figures);
/// All figures of a server by name.
/// @return NULL if memory ran out.
json_t *figures_object(const struct figures *figures, enum server_kind kind);
/// Prints a Markdown table: weft beside the bare server, and the best of the others if there are
/// any.
void figures_print(const struct figures *all);

#endif
