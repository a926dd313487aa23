// SPDX-License-Identifier: MIT
// The gate: upgrades wait here for libwebsockets.
//
// Each turn of the loop completes GATE_BITE handshakes, in order of arrival, so that clients that
// are here already need not wait for a crowd of new ones. Once the first one in the queue has
// waited for `wait_ms_max`, new clients are told when to come back.
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include <sodium/randombytes.h>

#include "io/clients/impl.h"
#include "io/log.h"

#define GATE_BITE 128U
#define GATE_STORM_MS 1000U // if a client waits this long, it is logged

void clients_send_away(int fd, uint32_t seconds)
{
    static const char text[] = "This server is busy or restarting. Try again in a few seconds.\n";
    char bytes[HTTP_HEAD_BYTES_MAX];
    (void)recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT); // unread bytes would cut off the answer
    int size = snprintf(bytes, sizeof(bytes),
                        "HTTP/1.1 503 Service Unavailable\r\nRetry-After: %" PRIu32
                        "\r\nContent-Type: text/plain\r\nContent-Length: %zu\r\n"
                        "Connection: close\r\n\r\n%s",
                        seconds, sizeof(text) - 1, text);
    (void)send(fd, bytes, (size_t)size, MSG_DONTWAIT | MSG_NOSIGNAL);
    close(fd);
}

static bool has_left(int fd)
{
    struct pollfd poll_fd = {.fd = fd, .events = POLLRDHUP};
    return poll(&poll_fd, 1, 0) > 0;
}

static struct upgrade take_first(struct gate *gate)
{
    struct upgrade first = *gate->first;
    free(gate->first);
    gate->first = first.next;
    gate->waiting--;
    return first;
}

static void end_queue(struct clients *clients)
{
    struct gate *gate = &clients->gate;
    uv_idle_stop(&gate->idle);
    if (gate->storm) {
        log_printf(clients->config.log, NODE_LOG_NOTICE, "storm_over",
                   "let_in=%" PRIu64 " sent_away=%" PRIu64 " seconds=%.1f", gate->let_in,
                   clients->counts.sent_away - gate->sent_away_before,
                   (double)(uv_now(&clients->config.loop->uv) - gate->since_ms) / 1000);
    }
}

static void let_in(uv_idle_t *idle)
{
    struct clients *clients = idle->data;
    struct gate *gate = &clients->gate;
    uint64_t now_ms = uv_now(&clients->config.loop->uv);
    if (!gate->storm && now_ms - gate->first->since_ms >= GATE_STORM_MS) {
        gate->storm = true;
        log_printf(clients->config.log, NODE_LOG_WARNING, "storm", "waiting=%" PRIu32,
                   gate->waiting);
    }
    for (uint32_t i = 0; i < GATE_BITE && gate->first; i++) {
        struct upgrade first = take_first(gate);
        gate->let_in++;
        if (now_ms - first.since_ms >= GATE_STORM_MS && has_left(first.fd))
            close(first.fd);
        else if (clients->draining)
            clients_pass(clients, first.fd); // explains that to the client
        else
            clients_socket_adopt(clients, &first);
    }
    if (!gate->first)
        end_queue(clients);
}

void clients_gate_enter(struct clients *clients, const struct upgrade *upgrade)
{
    struct gate *gate = &clients->gate;
    uint64_t now_ms = uv_now(&clients->config.loop->uv);
    uint64_t wait_ms = !gate->first ? 0 : now_ms - gate->first->since_ms;
    struct upgrade *last = wait_ms >= clients->config.wait_ms_max ? NULL : malloc(sizeof(*last));
    if (!last) {
        // Spread the clients over the time that the queue needs, or they would all return at once.
        clients_send_away(upgrade->fd, 1 + randombytes_uniform(1 + (uint32_t)(wait_ms / 1000)));
        clients->counts.sent_away++;
        return;
    }
    *last = *upgrade;
    last->since_ms = now_ms;
    if (!gate->first) {
        gate->first = last;
        gate->since_ms = now_ms;
        gate->let_in = 0;
        gate->storm = false;
        gate->sent_away_before = clients->counts.sent_away;
        uv_idle_start(&gate->idle, let_in);
    } else {
        gate->last->next = last;
    }
    gate->last = last;
    gate->waiting++;
}

void clients_gate_open(struct clients *clients)
{
    uv_idle_init(&clients->config.loop->uv, &clients->gate.idle);
    clients->gate.idle.data = clients;
    clients->handles++;
}

void clients_gate_close(struct clients *clients)
{
    while (clients->gate.first)
        close(take_first(&clients->gate).fd);
    uv_close((uv_handle_t *)&clients->gate.idle, clients_handle_closed);
}
