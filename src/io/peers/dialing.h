// SPDX-License-Identifier: MIT
// The addresses that the bus keeps dialing, and when it tries each again. Loop's thread.
#ifndef WEFT_IO_PEERS_DIALING_H
#define WEFT_IO_PEERS_DIALING_H

#include <stdint.h>

#include <nng/nng.h>

#include "io/peers/base_state.h"

/// An address that is dialed until dialings_remove().
struct dialing {
    struct peers_address address;
    uint16_t listener; // the relay's listener for this address; 0: none yet
    nng_dialer dialer;
    bool dialed;       // `dialer` is valid
    bool doubtful;     // it came when many others did not answer, and has never connected
    bool logged;       // that it cannot connect
    uint32_t live;     // open pipes of this dialer
    uint64_t since_ms; // when the dialer was created or ended, or its last pipe closed
    uint64_t lost_ms;  // since when no pipe is open
};

struct peers_bus;

struct dialings {
    struct peers_bus *bus; // whose socket dials
    uint32_t count;
    uint32_t next;           // the next address to dial again
    uint64_t lost_dialed_ms; // when an address that was lost long ago was last dialed
    struct dialing items[PEERS_ADDRESSES_MAX];
};

/// Dials an address until it is removed.
void dialings_add(struct dialings *dialings, struct span address);
void dialings_remove(struct dialings *dialings, struct span address);
/// Count the pipes of a dialer; -1, the dialer of an accepted pipe, is ignored.
void dialings_pipe_up(struct dialings *dialings, int dialer);
void dialings_pipe_down(struct dialings *dialings, int dialer);
/// Replaces dialers that have not connected. Called every PEERS_TICK_MS.
void dialings_tick(struct dialings *dialings);

#endif
