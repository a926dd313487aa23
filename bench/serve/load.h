// SPDX-License-Identifier: MIT
// The load generator: many clients in one thread, kept cheap so that the server is what we measure.
//
//   connect() -> upgrade -> greet -> has the document        load_connect()
//   types edits, each with a number in its text -> others have it, it is on a disk    load_type()
//
// Sockets and epoll, and frames written by hand: a library's clients would cost more than the
// server does. There are no replicas: numbers are found in messages, nothing is applied.
#ifndef WEFT_BENCH_SERVE_LOAD_H
#define WEFT_BENCH_SERVE_LOAD_H

#include <stdint.h>

#include <netinet/in.h>
#include <openssl/types.h>

#include "bench/client/url.h"
#include "bench/latency.h"
#include "bench/serve/protocol.h"

enum {
    LOAD_ERROR_BYTES = 160,
    LOAD_TARGETS_MAX = 255,
    LOAD_SOURCE_PORTS = 10000, // of one loopback address: the kernel searches long for more
};

/// A node that is known by its URL.
struct load_target {
    struct url url;
    struct sockaddr_in address;
};

struct load_options {
    const struct protocol *protocol;
    const struct url *url; // of the two addresses; borrowed; NULL: they have no name or prefix
    struct sockaddr_in writers_to; // the first `writers` connections go here
    struct sockaddr_in readers_to; // and all others here
    uint64_t name;                 // documents are named bench-NAME-0, -1 ...; 0: a random one
    uint32_t connections;          // connection i joins document i mod documents
    uint32_t documents;
    uint32_t writers;
    uint32_t source; // number of the first loopback address that they come from
};

/// How to type: a fixed rate, which shows latencies, or as fast as the server allows.
struct pace {
    double rate;        // edits a second by all writers; 0: as fast as it goes
    uint32_t in_flight; // then: edits that not everybody has yet
    double seconds;
};

struct load_connection {
    int fd; // -1: closed
    uint8_t state;
    uint8_t shard; // 1 + its index in `shards`; 0: it was not redirected
    uint32_t document;
    uint32_t unacked;   // its first edit that is not on a disk, as an index into `edits`
    uint32_t last;      // its last edit
    uint32_t rest_size; // of a frame that is not complete
    SSL *ssl;           // owned; NULL: without TLS
    uint8_t *rest;      // owned
    uint64_t began_ns;  // first connect()
    uint64_t retry_ns;  // when to connect again, if the server asked for that
    struct protocol_state protocol_state;
};

struct load_edit {
    uint64_t due_ns;  // when it was to be sent
    uint32_t author;  // a connection
    uint32_t number;  // the author's number for it
    uint32_t missing; // connections that do not have it yet; its ack counts as one
    uint32_t next;    // the author's next edit
};

struct load {
    struct load_options options;
    int epoll;
    SSL_CTX *tls; // owned; NULL until a connection needs it
    struct load_connection *connections;
    uint32_t *joined_of;        // connections of each document that have it
    struct load_target *shards; // that nodes have named; owned
    uint32_t shard_count;
    uint32_t opened;
    uint32_t joined;
    uint32_t failed;
    uint32_t waiting; // that the server asked to come back later
    uint32_t next_writer;
    uint32_t pinged;  // the next connection to send a ping
    uint32_t pace_ms; // how often each has to do so; 0: never
    uint64_t chores_ns;
    uint64_t connecting_ns; // how long load_connect() took
    // Of the last load_type():
    struct load_edit *edits;
    uint32_t edit_count, edit_capacity;
    uint32_t first_number; // of edits[0]; earlier ones do not count any more
    uint32_t acks;         // messages that said that something is on a disk
    uint32_t open;         // edits that not everybody has
    uint64_t deliveries, expected;
    uint64_t last_ns;             // of the last delivery
    double seconds;               // until then
    struct latency joining;       // from connect() until the client has the document
    struct latency delivering;    // from when an edit was due until another client has it
    struct latency acking;        // and until it is on a disk
    char error[LOAD_ERROR_BYTES]; // of the first connection that failed
};

/// Sets the token that clients send when they connect.
/// @param credential Borrowed for as long as there are clients; empty: none.
void load_set_credential(struct span credential);

uint64_t load_now_ns(void);

/// Writes the name of a document.
/// @param name As in struct load_options.
void load_document_name(char out[PROTOCOL_NAME_BYTES], uint64_t name, uint32_t document);

/// Looks up the address of `target->url`.
/// @return NULL, or what went wrong.
const char *load_resolve(struct load_target *target);

/// @return NULL, or what went wrong; call load_finish() in both cases.
const char *load_init(struct load *load, const struct load_options *options);
/// Closes all connections. Counts and times remain.
void load_finish(struct load *load);

/// Connects all clients, `at_once` at a time, and waits until each has its document or the time is
/// over.
void load_connect(struct load *load, uint32_t at_once, double seconds);
/// Writers take turns. Waits at the end until everybody has everything, 10 seconds at most.
/// @return whether there was memory for all edits.
bool load_type(struct load *load, const struct pace *pace);
/// Has one client of weft send a delta of any size.
/// @return whether there was memory for it.
bool load_send_delta(struct load *load, uint32_t connection, struct span delta);
/// Handles what arrives for so long.
void load_listen(struct load *load, double seconds);

#endif
