// SPDX-License-Identifier: MIT
// One connection through the relay: an end to nng, an end to the peer, the bytes passed between
// them, and a safe end (io/peers/loopback_relay.h).
//
// Threads: the relay's, except for fields protected by its lock.
#ifndef WEFT_IO_PEERS_LOOPBACK_RELAY_CONN_H
#define WEFT_IO_PEERS_LOOPBACK_RELAY_CONN_H

#include <pthread.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include <uv.h>

#include "io/peers/address.h"
#include "io/peers/thread_mailbox.h"

#define RELAY_SCRATCH_BYTES (256U << 10)
#define RELAY_FRAME_HEADER_BYTES 8 // the greeting, and the length before each message
#define RELAY_SERVICE_BYTES 8
#define RELAY_HOST_BYTES 256 // a name and its NUL

struct relay_conn;

/// A listening port, and where its connections lead.
struct relay_listener {
    struct mail opening, closing;
    struct peers_relay *relay;
    struct relay_listener *next; // protected by the relay's lock
    bool inward;                 // peers connect here; otherwise nng connects to peers
    uint16_t port;
    uint16_t bus_port, pull_port; // if `inward`: where nng listens on `host`
    int fd;
    char host[RELAY_HOST_BYTES], service[RELAY_SERVICE_BYTES];
    int error;     // of libuv, from the last attempt to connect; protected by the lock
    unsigned turn; // the next address of `host` to use; relay's thread
    // The relay's thread changes the next four, with the lock.
    struct addrinfo *addresses; // owned: the last answer of the name servers; may be NULL
    bool is_resolving;          // a lookup is in progress
    bool was_looked_up;         // one has ended, with or without an answer
    bool was_slow;              // the last one took long
    uv_tcp_t tcp;
};

struct relay_end {
    struct relay_conn *conn;
    bool open;   // `tcp` is open and not closing; set to false under the relay's lock
    bool ending; // `shutdown` is in progress
    uv_tcp_t tcp;
    uv_shutdown_t shutdown;
};

/// The position in what nng writes: a greeting, then messages, each preceded by its length.
struct relay_frames {
    bool greeted;
    uint8_t header[RELAY_FRAME_HEADER_BYTES];
    size_t header_size;
    uint64_t body_left;
    bool large;        // the current or the last message
    uint64_t large_ms; // when a part of a large message last arrived; 0: never
};

/// A connection between nng and a peer. Relay's thread; freed when the loop has nothing left of it.
struct relay_conn {
    struct peers_relay *relay;
    struct relay_conn *next, **self; // protected by the relay's lock, as the next three
    bool inward;                     // the peer connected to us
    // Port of the inner end: ours if the peer connected to us, otherwise nng's. 0: not yet.
    uint16_t inner_port;
    char remote[PEERS_ADDRESS_BYTES_MAX]; // set if the peer connected to us
    const struct relay_listener
        *waits_at; // until the peer has greeted; invalid once the relay ends
    char greeting[RELAY_FRAME_HEADER_BYTES];
    unsigned greeting_size, greeting_ticks;
    struct relay_end inner, outer;
    uv_connect_t connect;
    uv_getaddrinfo_t resolve;
    uint64_t resolve_ms;             // when the lookup began
    struct relay_listener *listener; // that nng dialed; NULL once it is closed
    unsigned turn;                   // the listener's turn at that time
    uint32_t holds;                  // open handles, and a lookup in progress
    bool over;                       // nothing is passed on any more
    bool deaf;                       // nothing more is read from the peer
    struct relay_frames sent;        // what nng wrote
    uv_timer_t shutdown_timer;
    bool is_shutting_down; // `shutdown_timer` is or was running
    uint32_t shutdown_ticks;
};

struct peers_relay {
    uv_loop_t loop;
    pthread_t thread;
    struct mailbox mailbox;
    struct mail ending;
    bool ends; // no connection may remain for long
    uv_timer_t timeout;
    pthread_mutex_t lock;
    struct relay_listener *listeners; // protected by the lock, as the next two
    struct relay_conn *conns;
    uint32_t conn_count;
    atomic_uint refused_count; // not logged yet
    char scratch[RELAY_SCRATCH_BYTES];
};

void relay_end_open(struct relay_end *end, struct relay_conn *conn);
void relay_end_close(struct relay_end *end);
/// Starts or continues to read.
void relay_end_read(struct relay_end *end);
/// Gives up one end. The inner one remains until nng has closed its side, the outer one until the
/// peer has everything that nng sent.
void relay_end_lose(struct relay_end *end);

/// Ends what nng reads, as soon as that is safe.
void relay_conn_shutdown_inner(struct relay_conn *conn);
/// Removes a hold. The last one frees the connection.
void relay_conn_release(struct relay_conn *conn);

/// Closes the handles that keep the relay's loop running without connections.
void relay_finish_loop(struct peers_relay *relay);

#endif
