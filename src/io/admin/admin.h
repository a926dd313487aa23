// SPDX-License-Identifier: MIT
// The admin port: health and metrics. It is read-only and never shows a document's name.
//
//   GET /healthz    200 while the event loop runs
//   GET /readyz     200, or 503 with the reasons: {"ready":false,"failing":["draining"]}
//   GET /metrics    Prometheus text 0.0.4; docs/reference/metrics.md lists the names
//
// May include: node/, io/.
#ifndef WEFT_IO_ADMIN_ADMIN_H
#define WEFT_IO_ADMIN_ADMIN_H

#include <stddef.h>
#include <stdint.h>

#include <weft/status.h>

#include "io/clients/clients_server.h"
#include "io/edge/edges_node_side.h"
#include "io/http/http.h"
#include "io/loop.h"
#include "io/peers/peers.h"
#include "io/store/store_lmdb.h"
#include "node/metrics.h"
#include "node/node.h"
#include "node/ports.h"

#define ADMIN_CONNECTIONS_MAX 64
#define ADMIN_LAG_MS_MAX 5000U // beyond this delay, the loop is not healthy

/// The data that the admin port shows; filled in for each request.
struct admin_sample {
    const struct node_metrics *node;
    uint32_t unready; // enum node_unready bits
    enum node_readiness readiness;
    struct store_lmdb_stats store;
    struct peers_counts peers;
    struct clients_counts clients;
    struct edges_counts edges;
    struct http_counts http;
    uint64_t log_dropped;
    uint64_t audit_lost;
    uint64_t certificate_end_s; // in seconds since 1970; 0 without TLS
    const char *data_path;
    const char *version;
};

struct log;

struct admin_config {
    struct loop *loop;
    const char *listen; // HOST:PORT
    void (*sample)(void *context, struct admin_sample *sample_out);
    void *context;
    struct log *log; // may be NULL
};

struct admin;

/// Opens the port.
/// @param error Receives one line about a failure.
/// @return as listener_open().
WEFT_MUST_USE enum weft_status admin_open(struct admin **admin_out,
                                          const struct admin_config *config, char *error,
                                          size_t error_size);
void admin_start(struct admin *admin);
/// Closes the port; no event follows. NULL is allowed.
void admin_close(struct admin *admin);
const struct address *admin_address(const struct admin *admin);

#endif
