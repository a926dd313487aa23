// SPDX-License-Identifier: MIT
// Broadcasts on their way out of the bus: they wait here, and leave together at a limited rate.
//
// A bus message consists of several broadcasts, each preceded by its size (u32, little-endian).
// Everything here belongs to the loop's thread.
#ifndef WEFT_IO_PEERS_OUTBOX_H
#define WEFT_IO_PEERS_OUTBOX_H

#include <stdint.h>

#include <nng/nng.h>
#include <uv.h>

#include "io/peers/base_state.h"

#define OUTBOX_SIZE_BYTES 4                                                 // before each broadcast
#define OUTBOX_BODY_BYTES_MAX (PEERS_MESSAGE_BYTES_MAX + OUTBOX_SIZE_BYTES) // of one nng message
#define OUTBOX_ECHO_FLAG (1U << 31) // in the size field: this is what was heard, not a broadcast

struct peers_outbox {
    struct peers_base *base;
    nng_socket socket;
    nng_aio *aio;
    struct mail sent;
    bool sending;               // `aio` is in progress
    struct weft_buffer waiting; // broadcasts, each preceded by its size
    uint32_t count;
    uint32_t tokens; // nng messages that may be sent now
    uint64_t refilled_ms;
    uv_timer_t pace;
};

void outbox_init(struct peers_outbox *outbox, struct peers_base *base);
/// Starts to send on a socket.
/// @return 0 or an error of nng.
int outbox_open(struct peers_outbox *outbox, nng_socket socket);
/// Adds a broadcast, or drops it if too much waits.
/// @param flag OUTBOX_ECHO_FLAG or 0.
void outbox_put(struct peers_outbox *outbox, uint32_t flag, struct span message);
bool outbox_is_empty(const struct peers_outbox *outbox);
/// Frees what waits. The caller must still close `pace`.
void outbox_finish(struct peers_outbox *outbox);

#endif
