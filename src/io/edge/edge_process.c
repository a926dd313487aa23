// SPDX-License-Identifier: MIT
// Implements io/edge/edge_process.h.
#include "io/edge/edge_process.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "codec/wire.h"
#include "io/edge/ipc_conn.h"
#include "io/edge/settings.h"
#include "io/log.h"
#include "io/unix_socket.h"

#define RETRY_SECONDS 1 // for clients that connect while there is no node

enum pause { PAUSE_CONN = 1, PAUSE_NODE = 2 }; // for clients_pause()

struct edge {
    struct edge_config config;
    struct clients *clients;
    struct edge_conn *conn; // NULL: no node
    uint32_t drain_ticks;   // since edge_drain()
    bool waits;             // for a node, and this was logged
    bool draining;
    bool settled; // the node has sent its settings, and they allow to work for it
    bool refuses;
    struct weft_buffer paused; // clients that sent something while the node was behind
    struct edge_settings settings;
};

static void edge_log(const struct edge *edge, int level, const char *event)
{
    log_printf(edge->config.clients.log, level, event, "data=\"%.200s\"", edge->config.data_path);
}

// -------------------------------------------------------------------------------------- to clients

/// Sends what waits for the node, and reads again from those who had to wait for that.
static void flush(struct edge *edge)
{
    edge_conn_flush(edge->conn);
    if (edge_conn_waiting(edge->conn) >= EDGE_BUSY_BYTES)
        return;
    const struct span paused = span_of_buffer(&edge->paused);
    for (uint32_t i = 0; i < paused.size / EDGE_CLIENT_BYTES; i++)
        clients_pause(edge->clients, edge_client_at(paused, i), PAUSE_CONN, false);
    edge->paused.size = 0;
}

/// Sends a message to everybody it is for, and tells the node who is slow.
static void send_all(struct edge *edge, const struct edge_message *message)
{
    struct weft_allocator libc = weft_allocator_libc();
    struct frame *frame = frame_create(&libc, (uint32_t)message->rest.size);
    for (uint32_t i = 0; i < message->number; i++) {
        struct client_id client = edge_client_at(message->clients, i);
        bool sent = false;
        if (!frame) {
            clients_hang_up(edge->clients, client, WIRE_INTERNAL, wire_code_reason(WIRE_INTERNAL));
            continue;
        }
        if (i == 0 && message->rest.size > 0)
            memcpy(frame_payload(frame), message->rest.data, message->rest.size);
        sent = clients_send(edge->clients, client, frame);
        if (!sent || message->kind == EDGE_WANTS_WRITABLE) {
            edge_conn_put(edge->conn,
                          &(struct edge_message){.kind = sent ? EDGE_WRITABLE : EDGE_BLOCKED,
                                                 .client = client});
        }
    }
    frame_release(frame);
}

static void settle(struct edge *edge, struct span bytes)
{
    if (!edge_settings_decode(&edge->settings, bytes))
        return;
    const struct http_origins *origins = &edge->settings.origins;
    edge->refuses = edge->config.exposed && origins->no_proxy;
    edge->settled = !edge->refuses;
    clients_configure(edge->clients, origins, edge->settings.frame_bytes_max);
    clients_drain(edge->clients, edge->settings.draining || edge->refuses);
}

static void on_node_message(void *context, const struct edge_message *message, int fd)
{
    struct edge *edge = context;
    char reason[124]; // of a close frame
    (void)fd;
    switch (message->kind) {
    case EDGE_SETTINGS:
        settle(edge, message->rest);
        break;
    case EDGE_SEND:
    case EDGE_WANTS_WRITABLE:
        send_all(edge, message);
        break;
    case EDGE_CLOSE:
        snprintf(reason, sizeof(reason), "%.*s", (int)message->rest.size,
                 (const char *)message->rest.data);
        clients_hang_up(edge->clients, message->client, (uint16_t)message->number, reason);
        break;
    case EDGE_PAUSE:
        clients_pause(edge->clients, message->client, PAUSE_NODE, message->number != 0);
        break;
    case EDGE_ADMIT:
        clients_admit(edge->clients);
        break;
    default:
        break;
    }
}

static void ready(void *context)
{
    flush(context);
}

// ------------------------------------------------------------------------------------- to the node

static void node_ended(void *context)
{
    struct edge *edge = context;
    edge_conn_close(edge->conn);
    edge->conn = NULL;
    edge->settled = false;
    edge_log(edge, NODE_LOG_WARNING, "node_lost");
    edge->paused.size = 0; // they are closed now
    clients_drain(edge->clients, true);
    clients_hang_up_part(edge->clients, 0, 1, WIRE_DRAINING, wire_code_reason(WIRE_DRAINING));
    clients_admit(edge->clients); // it may have asked
}

static void connect_node(struct edge *edge)
{
    char path[UNIX_SOCKET_PATH_BYTES];
    int directory_fd;
    int fd = unix_socket_path(path, &directory_fd, edge->config.data_path, EDGE_SOCKET)
                 ? unix_socket_connect(path)
                 : -1;
    if (directory_fd >= 0)
        close(directory_fd);
    if (fd < 0 && !edge->waits)
        edge_log(edge, NODE_LOG_WARNING, "no_node");
    edge->waits = fd < 0;
    if (fd < 0)
        return;
    edge->conn = edge_conn_open(&(struct edge_conn_config){.loop = edge->config.clients.loop,
                                                           .fd = fd,
                                                           .message = on_node_message,
                                                           .ready = ready,
                                                           .ended = node_ended,
                                                           .context = edge});
    if (edge->conn)
        edge_log(edge, NODE_LOG_NOTICE, "node_found");
}

/// For clients_config.pass.
static void pass(void *context, int fd)
{
    struct edge *edge = context;
    struct client_ip hop = client_ip_hop(fd);
    if (!edge->settled || !edge_conn_pass(edge->conn, &hop, fd))
        clients_reject(fd, RETRY_SECONDS);
    else
        edge_conn_flush(edge->conn);
}

/// For clients_config.request_admission.
static bool request_admission(void *context)
{
    struct edge *edge = context;
    if (edge->conn) {
        edge_conn_put(edge->conn, &(struct edge_message){.kind = EDGE_WANTS_ADMIT});
        edge_conn_flush(edge->conn);
    }
    return edge->conn != NULL;
}

static void ticked(struct edge *edge)
{
    if (!edge->conn)
        connect_node(edge);
    if (edge->draining) {
        clients_hang_up_part(edge->clients, edge->drain_ticks++ % EDGE_DRAIN_TICKS,
                             EDGE_DRAIN_TICKS, WIRE_DRAINING, wire_code_reason(WIRE_DRAINING));
    }
}

/// Stops reading from the sender of a message if the node is behind.
static void wait_for_node(struct edge *edge, struct client_id client)
{
    uint8_t bytes[EDGE_CLIENT_BYTES];
    edge_client_encode(bytes, client);
    if (edge_conn_waiting(edge->conn) >= EDGE_BUSY_BYTES &&
        weft_buffer_append(&edge->paused, bytes, sizeof(bytes)) == WEFT_OK)
        clients_pause(edge->clients, client, PAUSE_CONN, true);
}

void edge_step(void *context, const struct node_event *event)
{
    static const enum edge_kind kinds[] = {[NODE_CLIENT_OPENED] = EDGE_OPENED,
                                           [NODE_CLIENT_FRAME] = EDGE_FRAME,
                                           [NODE_CLIENT_WRITABLE] = EDGE_WRITABLE,
                                           [NODE_CLIENT_CLOSED] = EDGE_CLOSED};
    struct edge *edge = context;
    if (!edge) {
        return;
    } else if (event->kind == NODE_TICK) {
        ticked(edge);
    } else if (edge->conn && event->kind == NODE_TURN) {
        flush(edge);
    } else if (edge->conn) {
        struct edge_message message = {
            .kind = kinds[event->kind], .client = event->client, .rest = event->bytes};
        if (event->kind == NODE_CLIENT_OPENED)
            message.ip = clients_peer(edge->clients, event->client);
        edge_conn_put(edge->conn, &message);
        if (event->kind == NODE_CLIENT_FRAME)
            wait_for_node(edge, event->client);
    } else if (event->kind == NODE_CLIENT_OPENED) {
        clients_hang_up(edge->clients, event->client, WIRE_DRAINING,
                        wire_code_reason(WIRE_DRAINING));
    }
}

// -------------------------------------------------------------------------------------------- life

enum weft_status edge_open(struct edge **edge_out, const struct edge_config *config, char *error,
                           size_t error_size)
{
    struct edge *edge = calloc(1, sizeof(*edge));
    if (!edge) {
        snprintf(error, error_size, "out of memory");
        return WEFT_NO_MEMORY;
    }
    edge->config = *config;
    edge->config.clients.pass = pass;
    edge->config.clients.request_admission = request_admission;
    edge->config.clients.context = edge;
    weft_buffer_init(&edge->paused, NULL);
    enum weft_status status =
        clients_open(&edge->clients, &edge->config.clients, error, error_size);
    if (status != WEFT_OK) {
        free(edge);
        return status;
    }
    clients_drain(edge->clients, true); // until the settings arrive
    clients_start(edge->clients);
    *edge_out = edge;
    return WEFT_OK;
}

void edge_drain(struct edge *edge)
{
    edge->draining = true;
    clients_close_port(edge->clients);
}

bool edge_drained(const struct edge *edge)
{
    struct clients_counts counts = clients_count(edge->clients);
    return counts.clients == 0 && counts.waiting == 0;
}

void edge_close(struct edge *edge)
{
    if (!edge)
        return;
    clients_close(edge->clients);
    edge_conn_close(edge->conn);
    weft_buffer_finish(&edge->paused);
    free(edge);
}

bool edge_refuses(const struct edge *edge)
{
    return edge->refuses;
}

const struct address *edge_address(const struct edge *edge)
{
    return clients_address(edge->clients);
}
