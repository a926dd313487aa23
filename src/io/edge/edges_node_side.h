// SPDX-License-Identifier: MIT
// The node's side of its edges: processes that hold connections for it (io/edge/edge_process.h).
//
//   client --- edge ---- OPENED, FRAME, WRITABLE, CLOSED ----> edges --> NODE_CLIENT_* events
//                   <--- SETTINGS, SEND, CLOSE --------------- edges <-- transport.send/close
//   browser --- edge --- HTTP: the connection itself --------> http_api
//
// To the node, a client behind an edge is like any other. While an edge does not take what the node
// sends, nothing is read from it. A client that gets a large message, or that reads slowly, counts
// as blocked until its edge has sent it everything. Messages of an address that costs the node much
// wait here, and its clients are not read from meanwhile (throttle.c). If an edge dies or hangs,
// its clients are closed.
//
// A client takes 160 bytes here. May include: node/, io/clients/, io/edge/, io/http/, io/loop.h,
// io/unix_socket.h.
#ifndef WEFT_IO_EDGE_EDGES_NODE_SIDE_H
#define WEFT_IO_EDGE_EDGES_NODE_SIDE_H

#include <stddef.h>
#include <stdint.h>

#include <weft/status.h>

#include "io/clients/client_ip.h"
#include "io/http/api.h"
#include "io/http/origin.h"
#include "io/loop.h"
#include "node/basics/shared_frame.h"
#include "node/ports.h"

struct log;

struct edges_config {
    struct loop *loop;
    const char *data_path;       // borrowed; the socket is DATA/edge-2
    struct http_api *http;       // borrowed; handles everything that is not WebSocket
    struct http_origins origins; // as for the node's own port
    uint32_t first_slot;         // of the clients here; the node's own port uses those before it
    uint32_t clients_max;
    uint32_t frame_bytes_max; // of a message from a client
    struct log *log;          // may be NULL
};

struct edges_counts {
    uint32_t edges;
    uint32_t clients;
};

struct edges;

/// Starts to listen.
/// @param error Receives one line about a failure.
/// @return WEFT_OK, WEFT_STORAGE (the directory allows no sockets) or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status edges_open(struct edges **edges_out,
                                          const struct edges_config *config, char *error,
                                          size_t error_size);
/// Drops all edges; no event follows. NULL is allowed. The memory is freed in the loop's next
/// iterations.
void edges_close(struct edges *edges);
/// Lets only HTTP answer new connections from now on.
void edges_drain(struct edges *edges);
/// Handles what edges have sent, without waiting for the loop; see loop_yield(). NULL is allowed.
void edges_poll(struct edges *edges);
/// Sends what was put into the links. Call it at the end of each turn. NULL is allowed.
void edges_flush(struct edges *edges);

/// Returns whether a client is behind an edge. `edges` may be NULL.
bool edges_have(const struct edges *edges, struct client_id client);
/// Like clients_peer().
struct client_ip edges_peer(const struct edges *edges, struct client_id client);
struct edges_counts edges_count(const struct edges *edges);

// The clients' part of struct transport, see node/ports.h.
bool edges_send(struct edges *edges, struct client_id client, struct frame *frame);
void edges_hang_up(struct edges *edges, struct client_id client, uint16_t code, const char *reason);

#endif
