// SPDX-License-Identifier: MIT
// Implements io/tls/link.h.
#include "io/tls/link.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <openssl/err.h>

#include "io/http/head.h"

#define PIECES 8         // in each direction, before others get their turn
#define PAIR_BYTES 65536 // buffered by the kernel for each direction of a pair
#define CLIENT_HELLO 22  // the first byte of a TLS connection
#define PROXY_HEADER_BYTES 52

/// The result of a step.
enum step { STEP_DONE, STEP_BLOCKED, STEP_FAILED };

// ------------------------------------------------------------------------------------------- bytes

static void drop_rest(struct tls_rest *rest)
{
    free(rest->data);
    *rest = (struct tls_rest){NULL, 0, 0};
}

/// Keeps the bytes that were not accepted.
/// @return false if memory runs out.
static bool keep_rest(struct tls_rest *rest, const uint8_t *bytes, size_t size)
{
    if (size > 0) {
        rest->data = malloc(size);
        if (!rest->data)
            return false;
        memcpy(rest->data, bytes, size);
        rest->at = 0;
        rest->size = size;
    }
    return true;
}

static void take_from_rest(struct tls_rest *rest, size_t size)
{
    rest->at += size;
    rest->size -= size;
    if (rest->size == 0)
        drop_rest(rest);
}

/// Interprets the failure of an OpenSSL call.
static enum step judge(const struct tls_link *link, int result)
{
    int error = SSL_get_error(link->ssl, result);
    ERR_clear_error();
    return error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE ? STEP_BLOCKED
                                                                         : STEP_FAILED;
}

// --------------------------------------------------------------------------------------- beginning

/// Answers plain HTTP, because somebody left out the s of https://. Tells browsers where to go.
static void answer_plain(const struct tls_link *link, struct tls_link_owner *owner)
{
    struct http_head head;
    char answer[2 * HTTP_HEAD_BYTES_MAX];
    ssize_t size = recv(link->outer, owner->scratch, HTTP_HEAD_BYTES_MAX, MSG_DONTWAIT);
    struct span bytes = {owner->scratch, size > 0 ? (size_t)size : 0};
    int length;
    if (http_head_parse(&head, bytes) == HTTP_HEAD_WHOLE && head.fields[HTTP_HOST].size > 0) {
        struct span host = head.fields[HTTP_HOST];
        length = snprintf(answer, sizeof(answer),
                          "HTTP/1.1 308 Permanent Redirect\r\nLocation: https://%.*s%.*s%s%.*s\r\n"
                          "Content-Length: 0\r\nConnection: close\r\n\r\n",
                          (int)host.size, (const char *)host.data, (int)head.path.size,
                          (const char *)head.path.data, head.query.size > 0 ? "?" : "",
                          (int)head.query.size, (const char *)head.query.data);
    } else {
        length = snprintf(answer, sizeof(answer),
                          "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\n"
                          "Connection: close\r\n\r\nThis address needs https://\n");
    }
    (void)send(link->outer, answer, (size_t)length, MSG_NOSIGNAL | MSG_DONTWAIT);
}

/// Reads the first bytes. A trusted proxy names its client, then TLS begins.
static enum step begin(struct tls_link *link, struct tls_link_owner *owner)
{
    ssize_t size = recv(link->outer, owner->scratch, TLS_PIECE_BYTES, MSG_PEEK | MSG_DONTWAIT);
    if (size <= 0)
        return size < 0 && errno == EAGAIN ? STEP_BLOCKED : STEP_FAILED;
    if (peer_is_trusted(&link->ip)) {
        struct span bytes = {owner->scratch, (size_t)size};
        int header = peer_parse_header(&link->ip, bytes);
        if (header < 0)
            return header == PEER_HEADER_PARTIAL ? STEP_BLOCKED : STEP_FAILED;
        if (header > 0) {
            (void)recv(link->outer, owner->scratch, (size_t)header, MSG_DONTWAIT);
            return begin(link, owner);
        }
    }
    if (owner->scratch[0] != CLIENT_HELLO) {
        answer_plain(link, owner);
        return STEP_FAILED;
    }
    link->ssl = SSL_new(owner->keys);
    if (!link->ssl || SSL_set_fd(link->ssl, link->outer) != 1)
        return STEP_FAILED;
    link->state = LINK_HANDSHAKE;
    return STEP_DONE;
}

/// Writes a PROXY header in front of what the node will read, and allocates space for a head after
/// it.
static bool begin_head(struct tls_link *link)
{
    static const uint8_t header[PROXY_HEADER_BYTES] = "\r\n\r\n\0\r\nQUIT\n\x21\x21\0\x24";
    link->up.data = malloc(PROXY_HEADER_BYTES + HTTP_HEAD_BYTES_MAX);
    if (!link->up.data)
        return false;
    memcpy(link->up.data, header, sizeof(header));
    memcpy(link->up.data + 16, link->ip.bytes, sizeof(link->ip.bytes));
    link->up.size = sizeof(header);
    link->state = LINK_HEAD;
    return true;
}

static enum step shake_hands(struct tls_link *link)
{
    int result = SSL_accept(link->ssl);
    if (result != 1)
        return judge(link, result);
    return begin_head(link) ? STEP_DONE : STEP_FAILED;
}

/// Creates the socket pair, and gives the node its end.
static enum step hand_over(struct tls_link *link, struct tls_link_owner *owner)
{
    int ends[2];
    int bytes = PAIR_BYTES / 2; // the kernel doubles it
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0)
        return STEP_FAILED;
    for (int i = 0; i < 2; i++)
        setsockopt(ends[i], SOL_SOCKET, SO_SNDBUF, &bytes, sizeof(bytes));
    link->inner = ends[0];
    link->state = LINK_OPEN;
    // Send the head first, because the node reads it as soon as it has its end.
    ssize_t sent = send(link->inner, link->up.data, link->up.size, MSG_NOSIGNAL);
    if (sent != (ssize_t)link->up.size) {
        close(ends[1]);
        return STEP_FAILED;
    }
    drop_rest(&link->up);
    return owner->hand_over(owner->context, link, ends[1]) ? STEP_DONE : STEP_FAILED;
}

/// Reads until the head of the first request is complete or too long.
static enum step read_head(struct tls_link *link, struct tls_link_owner *owner)
{
    struct tls_rest *up = &link->up;
    size_t most = PROXY_HEADER_BYTES + HTTP_HEAD_BYTES_MAX;
    int size = SSL_read(link->ssl, up->data + up->size, (int)(most - up->size));
    if (size <= 0)
        return judge(link, size);
    size_t looked = up->size > PROXY_HEADER_BYTES + 3 ? up->size - 3 : PROXY_HEADER_BYTES;
    up->size += (size_t)size;
    bool whole = memmem(up->data + looked, up->size - looked, "\r\n\r\n", 4) != NULL;
    return whole || up->size == most ? hand_over(link, owner) : STEP_DONE;
}

// ------------------------------------------------------------------------------------- to the node

/// @return how many bytes the node accepted, or were discarded.
static size_t give_node(struct tls_link *link, const uint8_t *bytes, size_t size)
{
    ssize_t sent = link->node_gone ? (ssize_t)size : send(link->inner, bytes, size, MSG_NOSIGNAL);
    if (sent < 0 && errno != EAGAIN) {
        link->node_gone = true;
        return size;
    }
    return sent < 0 ? 0 : (size_t)sent;
}

static enum step move_up(struct tls_link *link, struct tls_link_owner *owner)
{
    struct tls_rest *up = &link->up;
    if (up->size > 0) {
        take_from_rest(up, give_node(link, up->data + up->at, up->size));
        return up->size > 0 ? STEP_BLOCKED : STEP_DONE;
    }
    if (link->peer_ended)
        return STEP_BLOCKED;
    int size = SSL_read(link->ssl, owner->scratch, TLS_PIECE_BYTES);
    if (size <= 0 && SSL_get_error(link->ssl, size) == SSL_ERROR_ZERO_RETURN) {
        link->peer_ended = true; // it may still read
        shutdown(link->inner, SHUT_WR);
        return STEP_BLOCKED;
    }
    if (size <= 0)
        return judge(link, size);
    size_t taken = give_node(link, owner->scratch, (size_t)size);
    return keep_rest(up, owner->scratch + taken, (size_t)size - taken) ? STEP_DONE : STEP_FAILED;
}

// ------------------------------------------------------------------------------------- to the peer

/// Tells the peer that the node has sent its last byte.
static enum step say_end(struct tls_link *link, uint64_t now_ms)
{
    if (link->said_so)
        return STEP_BLOCKED;
    int result = SSL_shutdown(link->ssl);
    if (result < 0 && judge(link, result) == STEP_BLOCKED)
        return STEP_BLOCKED;
    link->said_so = true;
    link->end_ms = now_ms + TLS_LINGER_MS;
    shutdown(link->outer, SHUT_WR);
    return STEP_BLOCKED;
}

static enum step give_peer(struct tls_link *link, const uint8_t *bytes, size_t size, size_t *taken,
                           uint64_t now_ms)
{
    int sent = SSL_write(link->ssl, bytes, (int)size);
    *taken = sent > 0 ? (size_t)sent : 0;
    if (sent > 0 && link->end_ms != 0)
        link->end_ms = now_ms + TLS_STALL_MS; // the node has closed, and the peer still reads
    return sent > 0 ? STEP_DONE : judge(link, sent);
}

static enum step move_down(struct tls_link *link, struct tls_link_owner *owner, uint64_t now_ms)
{
    struct tls_rest *down = &link->down;
    size_t taken;
    if (down->size > 0) {
        enum step step = give_peer(link, down->data + down->at, down->size, &taken, now_ms);
        take_from_rest(down, taken);
        return step;
    }
    if (link->node_ended)
        return say_end(link, now_ms);
    ssize_t size = recv(link->inner, owner->scratch, TLS_PIECE_BYTES, MSG_DONTWAIT);
    if (size < 0 && errno == EAGAIN)
        return STEP_BLOCKED;
    if (size <= 0) {
        link->node_ended = true;
        return STEP_DONE;
    }
    enum step step = give_peer(link, owner->scratch, (size_t)size, &taken, now_ms);
    bool kept = keep_rest(down, owner->scratch + taken, (size_t)size - taken);
    return kept ? step : STEP_FAILED;
}

// -------------------------------------------------------------------------------------------- work

static enum step prepare(struct tls_link *link, struct tls_link_owner *owner)
{
    switch (link->state) {
    case LINK_HELLO:
        return begin(link, owner);
    case LINK_HANDSHAKE:
        return shake_hands(link);
    default:
        return read_head(link, owner);
    }
}

bool tls_link_work(struct tls_link *link, struct tls_link_owner *owner, uint64_t now_ms)
{
    enum step up = STEP_DONE;
    enum step down = STEP_DONE;
    while (link->state < LINK_OPEN && up == STEP_DONE)
        up = prepare(link, owner);
    for (int i = 0; i < PIECES && link->state == LINK_OPEN && up != STEP_FAILED &&
                    down != STEP_FAILED && (up == STEP_DONE || down == STEP_DONE);
         i++) {
        up = up == STEP_DONE ? move_up(link, owner) : up;
        down = down == STEP_DONE ? move_down(link, owner, now_ms) : down;
    }
    if (up == STEP_FAILED || down == STEP_FAILED || (link->peer_ended && link->said_so))
        link->state = LINK_GONE;
    return link->state == LINK_OPEN && (up == STEP_DONE || down == STEP_DONE);
}

void tls_link_finish(struct tls_link *link)
{
    drop_rest(&link->up);
    drop_rest(&link->down);
    SSL_free(link->ssl);
    close(link->outer);
    if (link->inner >= 0)
        close(link->inner);
}
