// SPDX-License-Identifier: MIT
// An edge: holds connections for a node on the same machine, so that the node can use more than one
// core and more connections than a process may have descriptors. It accepts clients, handles TLS
// and WebSocket, and leaves everything else to the node (io/edge/edges_node_side.h).
//
//   clients --> io/clients --> NODE_CLIENT_* events --> edge --> DATA/edge-2 --> node
//
// While there is no node, it answers 503 and tries to connect every LOOP_TICK_MS. When it loses its
// node, it closes its clients, which then reconnect.
// May include: io/clients/clients_server.h, io/edge/, io/loop.h, io/unix_socket.h.
#ifndef WEFT_IO_EDGE_EDGE_PROCESS_H
#define WEFT_IO_EDGE_EDGE_PROCESS_H

#include <stddef.h>

#include <weft/status.h>

#include "io/clients/clients_server.h"
#include "io/loop.h"

#define EDGE_DRAIN_TICKS 20U // over which its clients are closed when it shuts down

struct edge_config {
    const char *data_path;         // of the node; borrowed
    struct clients_config clients; // `http`, `pass`, `origins` and frame_bytes_max are set here
    bool exposed;                  // other machines can reach it
};

struct edge;

/// Opens the port.
/// @param error Receives one line about a failure.
/// @return as clients_open().
WEFT_MUST_USE enum weft_status edge_open(struct edge **edge_out, const struct edge_config *config,
                                         char *error, size_t error_size);
/// Handles an event of the loop; a loop_receiver.
/// @param context The edge. NULL is allowed.
void edge_step(void *context, const struct node_event *event);
/// Closes the port and, little by little, all clients.
void edge_drain(struct edge *edge);
/// Returns whether no client is left.
bool edge_drained(const struct edge *edge);
/// Drops all connections. NULL is allowed. The memory is freed in the loop's next iterations.
void edge_close(struct edge *edge);

/// Returns whether it refuses to work for its node, which has no access control although other
/// machines can reach this edge.
bool edge_refuses(const struct edge *edge);
const struct address *edge_address(const struct edge *edge);

#endif
