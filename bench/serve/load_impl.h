// SPDX-License-Identifier: MIT
// What the files that implement load.h share.
#ifndef WEFT_BENCH_SERVE_LOAD_IMPL_H
#define WEFT_BENCH_SERVE_LOAD_IMPL_H

#include "load.h"

#define LOAD_SECOND_NS 1000000000ULL
#define NO_EDIT UINT32_MAX

enum state { CLOSED, WAITING, CONNECTING, SECURING, UPGRADING, JOINING, JOINED };

/// Closes the connection if the server does not take everything at once.
void load_send(struct load *load, struct load_connection *connection, const void *bytes,
               size_t size);
/// Handles what arrives, until then at the latest.
void load_listen_until(struct load *load, uint64_t until_ns);

/// Finds the numbers of edits, `~0000000000~`, wherever a server puts their text.
void load_take_edits(struct load *load, const struct load_connection *connection, struct span bytes,
                     uint64_t now);
/// All edits of the connection up to `number` are on a disk.
void load_take_ack(struct load *load, struct load_connection *connection, uint32_t number,
                   uint64_t now);

#endif
