// SPDX-License-Identifier: MIT
// A WebSocket to one node at a time, using libwebsockets' client with its poll loop. Private to
// client. May include: base/, url.h, libwebsockets.
#ifndef WEFT_BENCH_CLIENT_SOCKET_H
#define WEFT_BENCH_CLIENT_SOCKET_H

#include <stdint.h>

#include <weft/memory.h>

#include "base/bytes.h"
#include "bench/client/url.h"

#define SOCKET_REASON_BYTES 160

struct socket;

/// Called only inside socket_wait().
struct socket_handlers {
    void (*opened)(void *context);
    void (*message)(void *context, struct span bytes); // a complete binary message
    void (*writable)(void *context);                   // after socket_ask_write(): send one message
    /// The connection ended, or could not be opened.
    /// @param code The peer's close code, or 1006.
    void (*closed)(void *context, uint16_t code, const char *reason);
};

/// Creates a socket, which the caller owns.
/// @return NULL if the system refuses or memory runs out.
struct socket *socket_create(const struct socket_handlers *handlers, void *context);
void socket_destroy(struct socket *socket);

/// Starts to connect. closed() may be called as soon as the next socket_wait(). No connection may
/// be open.
void socket_connect(struct socket *socket, const struct url *url, uint32_t message_max);
/// Gives up the connection; no further events of it follow. It ends at the latest with the next
/// socket_connect() or socket_destroy(). Does nothing if there is none.
void socket_close(struct socket *socket);

void socket_ask_write(struct socket *socket);
/// Returns an empty buffer for a message to send. Valid in writable().
struct weft_buffer *socket_outgoing(struct socket *socket);
/// Sends the message in socket_outgoing().
/// @return false if the connection is broken; closed() follows.
bool socket_send(struct socket *socket);

/// Runs the loop until a handler was called, or until the time-out.
void socket_wait(struct socket *socket, uint32_t timeout_ms);

#endif
