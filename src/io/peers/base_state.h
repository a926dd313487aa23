// SPDX-License-Identifier: MIT
// Shared by the bus and both sides of a pull: configuration, encryption, mailbox, counters.
//
// Threads: `sealer` and `config` belong to the loop's thread, `keyed` never changes, and all
// threads may use the rest.
#ifndef WEFT_IO_PEERS_BASE_STATE_H
#define WEFT_IO_PEERS_BASE_STATE_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>

#include <nng/nng.h>

#include "io/peers/address.h"
#include "io/peers/loopback_relay.h"
#include "io/peers/peers.h"
#include "io/peers/seal.h"
#include "io/peers/thread_mailbox.h"

/// Pause before dialing again after a connection was lost. It grows, but stays short enough to
/// reconnect soon after a network failure.
#define PEERS_REDIAL_MS_MIN 250
#define PEERS_REDIAL_MS_MAX 4000
/// If a dialer has not connected for this long, it is replaced. After a network failure its connect
/// may hang for minutes.
#define PEERS_DIAL_TIMEOUT_MS 4000
/// Between attempts a dialer rests for a quarter of the time since the peer was lost, up to this. A
/// network failure may last for hours, and all nodes should be connected soon afterwards.
#define PEERS_BACKOFF_MS_MAX 5000
/// After this time a dialer tries only once before it rests, and all such dialers take turns. Even
/// with hundreds of nodes that are gone for good, each is tried every few minutes.
#define PEERS_LOST_MS 20000
#define PEERS_LOST_PAUSE_MS 1000
/// While this many addresses are dialed in vain, a new one counts as lost until it has connected.
/// A list of members that are all gone then costs one attempt each.
#define PEERS_EAGER_MAX 16
#define PEERS_TICK_MS 500
#define PEERS_CLOSE_SECONDS 1 // for connections to close at the end

struct peers_tally {
    atomic_uint_fast64_t bus_sent, bus_received, bus_coalesced, bus_dropped, bus_lost;
    atomic_uint_fast64_t bytes_sent, bytes_received, refused;
    atomic_uint_fast64_t pulls_sent, pulls_failed, pulls_served, redials;
    atomic_uint pipes;
};

/// Messages that were not authentic since the last log line. The first is logged at once, later
/// ones as one line every half minute, because a node with another key never stops trying.
struct peers_refusals {
    pthread_mutex_t lock;
    uint32_t counts[SEAL_VERDICT_COUNT];
    char from[SEAL_VERDICT_COUNT][64];  // sender of the last one
    uint32_t pause[SEAL_VERDICT_COUNT]; // ticks until the next line
    uint32_t full_pause;                // the same for connections beyond a limit
};

struct peers_base {
    struct peers_config config;    // without its strings
    struct peers_address loopback; // where nng meets the relay, with port 0
    bool keyed;                    // the cluster has keys
    pthread_mutex_t lock;          // protects the next field
    struct seal_keys keys;         // written by the loop's thread
    struct sealer sealer;
    struct mailbox mailbox;
    struct peers_relay *relay; // owned; all of nng's sockets connect through it
    struct peers_tally tally;
    struct peers_refusals refusals;
};

/// Counts a message that was not authentic, and closes its pipe. Any thread.
void peers_base_refuse(struct peers_base *base, nng_pipe pipe, enum seal_verdict verdict);
/// Logs what was refused since the last call.
void peers_base_log_refusals(struct peers_base *base);
/// Logs one line, with details in printf format.
void peers_base_log(struct peers_base *base, int level, const char *event, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/// Returns whether an address may be used: it must be valid, and a loopback address if there is no
/// key.
bool peers_base_admit(struct peers_base *base, struct peers_address *address_out, struct span text);
/// Makes a socket listen for peers.
/// @param port_out Its port on the loopback interface, for the relay.
/// @return 0 or an error of nng.
int peers_base_listen(struct peers_base *base, nng_socket socket, uint16_t *port_out);
/// Starts a dialer that reaches `address` through the relay's port `*listener`. If that is 0, a
/// listener is opened; it remains for the next dialer to the same address. nng dials again after
/// `redial_ms` or more, and then less and less often.
/// @return false if the system refuses.
bool peers_base_dial(struct peers_base *base, nng_dialer *dialer_out, uint16_t *listener,
                     nng_socket socket, const struct peers_address *address, int redial_ms);
/// Decrypts a message in place. If it is not authentic, refuses it and closes its pipe. Any thread.
bool peers_base_open(struct peers_base *base, struct seal_opened *opened_out, enum seal_kind kind,
                     struct span request, nng_msg *message);
/// Encrypts `body` as a message.
/// @return NULL if memory runs out.
nng_msg *peers_base_seal(struct peers_base *base, enum seal_kind kind, struct span request,
                         struct span body);

#endif
