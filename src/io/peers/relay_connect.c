// SPDX-License-Identifier: MIT
// Implements io/peers/relay_connect.h.
#include "io/peers/relay_connect.h"

#include <netdb.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>

#include "io/peers/relay.h"
#include "io/peers/relay_link.h"

uint16_t relay_port_of(const struct sockaddr_storage *address)
{
    return ntohs(((const struct sockaddr_in *)address)->sin_port);
}

/// Notes the addresses of a connection, whichever side opened it.
static void note_addresses(struct relay_link *link)
{
    struct sockaddr_storage inner, remote;
    int inner_size = sizeof(inner), remote_size = sizeof(remote);
    char host[INET6_ADDRSTRLEN] = "?";
    int failed = link->inward
                     ? uv_tcp_getsockname(&link->inner.tcp, (struct sockaddr *)&inner, &inner_size)
                     : uv_tcp_getpeername(&link->inner.tcp, (struct sockaddr *)&inner, &inner_size);
    bool known = link->inward && uv_tcp_getpeername(&link->outer.tcp, (struct sockaddr *)&remote,
                                                    &remote_size) == 0;
    pthread_mutex_lock(&link->relay->lock);
    link->inner_port = failed == 0 ? relay_port_of(&inner) : 0;
    if (known) {
        uv_ip_name((struct sockaddr *)&remote, host, sizeof(host));
        snprintf(link->remote, sizeof(link->remote),
                 remote.ss_family == AF_INET6 ? "[%s]:%u" : "%s:%u", host, relay_port_of(&remote));
    }
    pthread_mutex_unlock(&link->relay->lock);
}

static void watch_for_silence(struct relay_end *outer)
{
    uv_os_fd_t fd;
    unsigned silence_ms = PEERS_RELAY_SILENCE_MS;
    if (uv_fileno((uv_handle_t *)&outer->tcp, &fd) == 0)
        setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &silence_ms, sizeof(silence_ms));
    uv_tcp_nodelay(&outer->tcp, 1);
}

/// Called when nng is connected. The peer's data can be read now.
static void inner_is_connected(uv_connect_t *request, int status)
{
    struct relay_link *link = request->data;
    if (!link->inner.open)
        return;
    if (status != 0) {
        relay_end_lose(&link->inner);
        return;
    }
    uv_tcp_nodelay(&link->inner.tcp, 1);
    note_addresses(link);
    relay_end_read(&link->inner);
    relay_end_read(&link->outer);
}

/// Gives up an address. A name may have addresses at which nobody listens. nng dials again, and
/// then gets the next one.
static void give_up_address(struct relay_link *link)
{
    pthread_mutex_lock(&link->relay->lock);
    for (struct relay_gate *gate = link->relay->gates; gate; gate = gate->next)
        if (gate->port == link->gate_port && gate->turn == link->turn)
            gate->turn++;
    pthread_mutex_unlock(&link->relay->lock);
    relay_end_lose(&link->outer);
}

/// Called when the peer is connected.
static void outer_is_connected(uv_connect_t *request, int status)
{
    struct relay_link *link = request->data;
    if (!link->outer.open)
        return;
    if (status != 0) {
        give_up_address(link);
        return;
    }
    relay_end_read(&link->outer);
}

/// Connects to the peer. Data that nng sends in the meantime waits, but its end is noticed at once.
static void connect_outer(struct relay_link *link, const struct sockaddr *address)
{
    relay_end_open(&link->outer, link);
    if (uv_tcp_connect(&link->connect, &link->outer.tcp, address, outer_is_connected) != 0) {
        give_up_address(link);
        return;
    }
    watch_for_silence(&link->outer);
    relay_end_read(&link->inner);
}

/// Returns the address whose turn it is.
static const struct sockaddr *pick_address(const struct addrinfo *found, unsigned turn)
{
    unsigned count = 0;
    for (const struct addrinfo *at = found; at; at = at->ai_next)
        count++;
    for (turn %= count; turn > 0; turn--)
        found = found->ai_next;
    return found->ai_addr;
}

static void is_resolved(uv_getaddrinfo_t *request, int status, struct addrinfo *found)
{
    struct relay_link *link = request->data;
    link->outer.link = link;
    if (status != 0)
        relay_end_lose(&link->outer); // it was never opened
    else if (link->inner.open)
        connect_outer(link, pick_address(found, link->turn));
    uv_freeaddrinfo(found);
    relay_link_release(link);
}

static void resolve(struct relay_link *link, const struct relay_gate *gate)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM,
                             .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
    uv_loop_t *loop = &link->relay->loop;
    link->holds++;
    link->gate_port = gate->port;
    link->turn = gate->turn;
    link->resolve.data = link;
    int failed = uv_getaddrinfo(loop, &link->resolve, NULL, gate->host, gate->service, &hints);
    if (failed == 0) {
        is_resolved(&link->resolve, 0, link->resolve.addrinfo);
        return;
    }
    hints.ai_flags = AI_ADDRCONFIG | AI_NUMERICSERV;
    failed = uv_getaddrinfo(loop, &link->resolve, is_resolved, gate->host, gate->service, &hints);
    if (failed != 0)
        is_resolved(&link->resolve, failed, NULL);
}

static void connect_inner(struct relay_link *link, const struct relay_gate *gate)
{
    struct sockaddr_in address;
    uv_ip4_addr(gate->host, atoi(gate->service), &address);
    relay_end_open(&link->inner, link);
    watch_for_silence(&link->outer);
    if (uv_tcp_connect(&link->connect, &link->inner.tcp, (struct sockaddr *)&address,
                       inner_is_connected) != 0)
        relay_end_lose(&link->inner);
}

static struct relay_link *make_link(struct peers_relay *relay, bool inward)
{
    struct relay_link *link = calloc(1, sizeof(*link));
    if (!link)
        return NULL;
    link->relay = relay;
    link->inward = inward;
    link->inner.link = link->outer.link = link;
    link->connect.data = link;
    pthread_mutex_lock(&relay->lock);
    link->next = relay->links;
    link->self = &relay->links;
    if (link->next)
        link->next->self = &link->next;
    relay->links = link;
    pthread_mutex_unlock(&relay->lock);
    relay->link_count++;
    return link;
}

void relay_take(uv_stream_t *listener, int status)
{
    struct relay_gate *gate = listener->data;
    struct relay_link *link = status == 0 ? make_link(gate->relay, gate->inward) : NULL;
    if (!link)
        return;
    struct relay_end *near = gate->inward ? &link->outer : &link->inner;
    relay_end_open(near, link);
    if (uv_accept(listener, (uv_stream_t *)&near->tcp) != 0 ||
        gate->relay->link_count > PEERS_RELAY_LINKS_MAX) {
        relay_end_close(near);
    } else if (gate->inward) {
        connect_inner(link, gate);
    } else {
        uv_tcp_nodelay(&near->tcp, 1);
        note_addresses(link);
        resolve(link, gate);
    }
}
