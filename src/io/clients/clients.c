// SPDX-License-Identifier: MIT
// Implements io/clients/clients.h: opening, closing, and everything that both kinds of connections
// share.
#include "io/clients/clients.h"

#include <stdio.h>
#include <stdlib.h>

#include "io/clients/impl.h"

#define SCAN_MS 500

static uint32_t count_connections(const struct clients *clients)
{
    uint32_t http = clients->config.http ? http_api_count(clients->config.http).connections : 0;
    return clients->wsis + clients->accept_queue.waiting + clients->counts.pending_conns + http;
}

static bool admit(void *context)
{
    struct clients *clients = context;
    return count_connections(clients) < clients->config.connections_max ||
           clients_front_make_room(clients);
}

/// Browsers keep their HTTP connections open after the page has loaded. When descriptors run short,
/// these must not keep newcomers waiting.
static void close_idle(struct clients *clients)
{
    uint32_t count = count_connections(clients);
    uint32_t most = clients->config.connections_max - clients->config.connections_max / 8;
    if (clients->config.http && count > most)
        http_api_close_idle(clients->config.http, count - most);
}

static void client_accepted(void *context, int fd)
{
    struct clients *clients = context;
    clients->counts.accepted++;
    clients_front_accept(clients, fd);
}

static void scan(uv_timer_t *timer)
{
    struct clients *clients = timer->data;
    uint64_t now_ms = loop_now_ms(clients->config.loop);
    clients_front_scan(clients, now_ms);
    clients_socket_scan(clients, now_ms);
    close_idle(clients);
    budget_forget(&clients->budget, &clients->places);
}

enum weft_status clients_open(struct clients **clients_out, const struct clients_config *config,
                              char *error, size_t error_size)
{
    struct clients *clients = calloc(1, sizeof(*clients));
    if (!clients) {
        snprintf(error, error_size, "out of memory");
        return WEFT_NO_MEMORY;
    }
    clients->config = *config;
    // HTTP needs some connections, too, unless others handle it.
    uint32_t most = config->connections_max - config->connections_max / (config->http ? 8 : 64);
    quota_init(&clients->places, config->clients_max < most ? config->clients_max : most);
    quota_init(&clients->partials, CLIENTS_PARTIAL_BYTES_MAX);
    struct listener_config listener = {.loop = config->loop,
                                       .listen = config->listen,
                                       .tls = config->tls,
                                       .defer = true,
                                       .shared = config->shared,
                                       .admit = admit,
                                       .accepted = client_accepted,
                                       .log = config->log,
                                       .context = clients};
    enum weft_status status = listener_open(&clients->listener, &listener, error, error_size);
    if (status != WEFT_OK) {
        free(clients);
        return status;
    }
    if (!clients_socket_open(clients)) {
        snprintf(error, error_size, "libwebsockets cannot start");
        listener_close(clients->listener);
        free(clients);
        return WEFT_STORAGE;
    }
    uv_timer_init(&config->loop->uv, &clients->scan);
    clients->scan.data = clients;
    clients->handles++;
    clients_accept_queue_open(clients);
    clients_share_open(clients);
    uv_timer_start(&clients->scan, scan, SCAN_MS, SCAN_MS);
    *clients_out = clients;
    return WEFT_OK;
}

void clients_start(struct clients *clients)
{
    listener_start(clients->listener);
}

void clients_drain(struct clients *clients, bool draining)
{
    clients->draining = draining;
}

void clients_settle(struct clients *clients, const struct http_origins *origins,
                    uint32_t frame_bytes_max)
{
    clients->config.origins = *origins;
    clients->config.frame_bytes_max = frame_bytes_max;
}

void clients_close_port(struct clients *clients)
{
    listener_close(clients->listener);
    clients->listener = NULL;
}

void clients_close(struct clients *clients)
{
    if (!clients)
        return;
    clients->closed = true;
    listener_close(clients->listener);
    clients_front_close(clients);
    clients_share_close(clients);
    clients_accept_queue_close(clients);
    clients_socket_close(clients);
    uv_close((uv_handle_t *)&clients->scan, clients_handle_closed);
}

const struct address *clients_address(const struct clients *clients)
{
    return listener_address(clients->listener);
}

struct clients_counts clients_count(const struct clients *clients)
{
    struct clients_counts counts = clients->counts;
    counts.partial_bytes = clients->partials.amount;
    counts.waiting = clients->accept_queue.waiting;
    return counts;
}
