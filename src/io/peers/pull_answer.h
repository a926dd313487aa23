// SPDX-License-Identifier: MIT
// Answers questions on the pull port: one nng REP socket with several contexts, each for one
// question at a time.
//
// Every question gets an answer, because the other node waits as long as anything arrives
// (io/peers/pull_ask.h). If the node does not answer within pull_timeout_ms, or its answer is too
// large, an empty one is sent. nng sends replies to a peer one after the other. So a peer with a
// slow connection occupies a context for each reply that waits. There are more contexts than a
// single such peer uses at once.
#ifndef WEFT_IO_PEERS_PULL_ANSWER_H
#define WEFT_IO_PEERS_PULL_ANSWER_H

#include <stdatomic.h>
#include <stdint.h>

#include "io/peers/base.h"
#include "io/peers/pipes.h"

struct pull_answer;

/// A context of the REP socket. It receives a question, hands it over, waits for the node, sends
/// the reply, and starts again.
struct pull_slot {
    struct mail mail;
    struct pull_answer *answer;
    nng_ctx context;
    bool opened; // `context` is valid
    nng_aio *aio;
    bool sending; // whether the aio sends; whoever holds the slot may use this and the next field
    size_t reply_bytes; // of the reply being sent
    nng_msg *question;  // while it is being delivered
    struct span body;
    uint8_t header[SEAL_HEADER_BYTES]; // of the question
    // The other fields belong to the loop's thread.
    bool asked;           // the node has the question
    uint64_t generation;  // distinguishes late answers
    uint64_t deadline_ms; // then an empty answer is sent
};

struct pull_answer {
    struct peers_base *base;
    nng_socket socket;
    bool opened;
    struct peers_pipes pipes;
    atomic_size_t waiting_bytes; // replies that nng has not started to send
    struct pull_slot slots[PEERS_ANSWERS_MAX];
};

/// Starts to listen.
/// @param address In: where to listen; out: with the actual port.
/// @return 0 or an error of nng. Call pull_answer_close() in both cases.
int pull_answer_open(struct pull_answer *answer, struct peers_base *base,
                     struct peers_address *address);
/// Stops everything that nng does here. Empty the mailbox afterwards.
void pull_answer_close(struct pull_answer *answer);
/// Sends empty answers to questions that the node did not answer in time. Called every
/// PEERS_TICK_MS.
void pull_answer_tick(struct pull_answer *answer);
/// See transport.answer in node/ports.h.
void pull_answer_send(struct pull_answer *answer, struct answer_id id, struct span reply);

#endif
