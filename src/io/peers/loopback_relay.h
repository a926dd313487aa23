// SPDX-License-Identifier: MIT
// Connects nng to the network in such a way that nng never sees a connection break.
//
//   nng socket <--- loopback ---> relay <--- network ---> relay <--- loopback ---> nng socket
//              inner end                 outer end
//
// nng 1.5.2 closes a pipe as soon as a write to it fails. If that happens between the arrival of a
// message's length and the request for its bytes, the read never ends, and nng's only reaper thread
// waits for it forever. From then on, the process reports no pipe as closed and dials none again
// (nng's issue 616, fixed after 1.5.2 by its pull request 1636). A peer that dies while messages go
// both ways can cause this.
//
// The same happens to a write if the pipe closes between two parts of a large message.
//
// So nng only talks to this relay, over the loopback interface. The relay always ends an inner
// connection in the same way. It continues to accept what nng writes and waits for the end of a
// message. Then it ends what nng reads, and accepts everything until nng has closed. So no write of
// nng fails, and nng closes without a read or an incomplete write in progress. Nothing else in the
// process closes pipes that read. The relay passes on bytes as they come, and only knows where
// messages end.
//
// Threads: call functions from the thread that owns the peers, unless stated otherwise. The relay
// has its own thread and libuv loop. May include: io/peers/address.h, nng, libuv, POSIX.
#ifndef WEFT_IO_PEERS_LOOPBACK_RELAY_H
#define WEFT_IO_PEERS_LOOPBACK_RELAY_H

#include <stddef.h>
#include <stdint.h>

#include <nng/nng.h>

#include "io/peers/address.h"

/// Connections at the same time, in both directions and including unauthenticated ones. Further
/// ones are closed at once. Each needs three of the 1,024 descriptors that clients do not get.
#define PEERS_RELAY_CONNS_MAX 320
/// How many bytes one end may be behind the other before its source has to wait.
#define PEERS_RELAY_AHEAD_BYTES (64U << 10)
/// A peer that has acknowledged nothing for this long is gone.
#define PEERS_RELAY_SILENCE_MS 20000
/// After this time without traffic, the kernel asks whether the peer is still there. A node that
/// answers pulls never sends first, so it would otherwise keep a dead peer's connection forever.
#define PEERS_RELAY_IDLE_S 12
/// A peer has between one and two times this long for its greeting.
#define PEERS_RELAY_GREETING_MS 5000

struct peers_relay;

/// Starts the relay.
/// @return NULL if there is no memory or no thread.
struct peers_relay *peers_relay_create(void);
/// Sends the last bytes and ends the relay. nng's sockets behind it must be closed. NULL is
/// allowed.
void peers_relay_destroy(struct peers_relay *relay);

/// Listens for peers, and connects each to the socket of nng that its greeting asks for. nng never
/// sees a connection without a valid greeting.
/// @param address In: where to listen; out: with the actual port.
/// @param inner Where the BUS socket listens, as a numeric address.
/// @param pull_port Where the REP socket listens, on the same host.
/// @return 0 or an error of nng.
int peers_relay_listen(struct peers_relay *relay, struct peers_address *address,
                       const struct peers_address *inner, uint16_t pull_port);
/// Opens a listener: a port on the loopback interface whose connections lead to a peer's address.
/// @param loopback A numeric address of that interface, with port 0.
/// @return the port, or 0 if the system refuses.
uint16_t peers_relay_open_listener(struct peers_relay *relay, const struct peers_address *loopback,
                                   const struct peers_address *to);
/// Closes a listener. Connections that came through it remain. 0 is allowed.
void peers_relay_close_listener(struct peers_relay *relay, uint16_t port);
/// Returns why nothing has come through a listener, as a static text: the system's error if the
/// last attempt to connect has failed.
const char *peers_relay_explain(struct peers_relay *relay, uint16_t port);
/// Returns whether the first lookup of any listener's host is in progress.
bool peers_relay_awaits_name(struct peers_relay *relay);
/// Returns how many connections were closed at PEERS_RELAY_CONNS_MAX or counted by the next
/// function, since the last call.
uint32_t peers_relay_take_refused(struct peers_relay *relay);
/// Counts a connection that one of nng's sockets refused because it had too many. Any thread.
void peers_relay_count_refused(struct peers_relay *relay);

/// Returns whether a pipe was dialed by us, or belongs to a peer that came through the relay.
/// Anything else on this machine can find nng's port too. Any thread.
bool peers_relay_brought(struct peers_relay *relay, nng_pipe pipe);
/// Ends the connection of a pipe. Bytes already received from the peer or sent by nng still arrive;
/// then nng closes the pipe and reports it. Any thread. Use this instead of nng_pipe_close(), and
/// before closing a dialer or a socket that has pipes.
void peers_relay_cut(struct peers_relay *relay, nng_pipe pipe);
/// Returns a number that changes as long as anything arrives from a pipe's peer, or much data
/// reaches it. Any thread.
uint64_t peers_relay_progress(struct peers_relay *relay, nng_pipe pipe);
/// Writes the HOST:PORT of the peer at the other end of a pipe, for logs. Any thread.
void peers_relay_show(struct peers_relay *relay, nng_pipe pipe, char *text, size_t size);

#endif
