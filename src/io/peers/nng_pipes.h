// SPDX-License-Identifier: MIT
// The pipes of a REQ or REP socket: counted, limited, and closed safely
// (io/peers/loopback_relay.h).
#ifndef WEFT_IO_PEERS_NNG_PIPES_H
#define WEFT_IO_PEERS_NNG_PIPES_H

#include <pthread.h>
#include <stdint.h>

#include <nng/nng.h>

#include "io/peers/loopback_relay.h"
#include "io/peers/peers.h"

/// Pipes that have brought no authentic message yet. One more replaces the oldest.
#define PEERS_UNAUTHENTICATED_MAX 64

struct peers_pipes {
    pthread_mutex_t lock; // protects all other fields; nng's threads use them too
    pthread_cond_t emptied;
    uint32_t count;
    uint32_t leaving; // pipes that are gone, but whose dialers may still be closing
    bool closing;     // no new pipes are accepted
    struct peers_relay *relay;
    struct {
        nng_pipe pipe;
        bool ending;             // its dialer ends with it
        bool is_unauthenticated; // it counts towards PEERS_UNAUTHENTICATED_MAX
    } pipes[PEERS_PIPES_MAX];    // oldest first
};

/// Initializes the list.
/// @param relay Borrowed. Only pipes that come through it are accepted.
void peers_pipes_init(struct peers_pipes *pipes, struct peers_relay *relay);
/// Tracks the pipes of a socket that has no listener or dialer yet.
void peers_pipes_watch(struct peers_pipes *pipes, nng_socket socket);
/// Marks a pipe as authenticated, because it has brought an authentic message. Any thread.
void peers_pipes_trust(struct peers_pipes *pipes, nng_pipe pipe);
/// Closes all pipes.
/// @param ending Whether their dialers end too; otherwise they dial again.
/// @return how many there were.
uint32_t peers_pipes_cut(struct peers_pipes *pipes, bool ending);
/// Like peers_relay_progress(), for all pipes.
uint64_t peers_pipes_progress(struct peers_pipes *pipes);
/// Accepts no more pipes, closes all, and waits a moment until nng has released them and their
/// dialers. Then the socket can be closed: nng 1.10 aborts if another thread closes a dialer of it.
void peers_pipes_empty(struct peers_pipes *pipes);
/// Frees the list. The socket must be closed.
void peers_pipes_finish(struct peers_pipes *pipes);

#endif
