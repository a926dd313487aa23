// SPDX-License-Identifier: MIT
// The scenario `tls`: how long somebody who is connected waits while a crowd does its handshakes.
#ifndef WEFT_BENCH_SERVE_HANDSHAKES_H
#define WEFT_BENCH_SERVE_HANDSHAKES_H

#include "bench/serve/scenarios.h"

/// @return NULL, or what went wrong.
const char *handshakes_run(struct scenarios *scenarios, enum server_kind kind);

#endif
