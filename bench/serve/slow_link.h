// SPDX-License-Identifier: MIT
// A proxy that behaves like a slow mobile network: 1.6 Mbit/s, and 150 ms for a round trip.
#ifndef WEFT_BENCH_SERVE_SLOW_LINK_H
#define WEFT_BENCH_SERVE_SLOW_LINK_H

#include <netinet/in.h>

/// Accepts connections one after the other, and forwards each to `target`. It delays the first
/// bytes by another round trip, for TCP's handshake. Returns only if the listener fails.
void slow_link_serve(int listener, struct sockaddr_in target);

#endif
