// SPDX-License-Identifier: MIT
// Asks questions on the pull ports of peers: one nng REQ socket per address in use, one context per
// question.
//
// nng never repeats a question by itself (no resend time). If a connection breaks, its questions
// fail at once, and the node asks again, here or elsewhere. A question may wait as long as anything
// arrives on its connection, or while a large question is being sent, because a reply may be large
// and the connection slow. If nothing has moved for pull_timeout_ms, all questions there end by
// closing their contexts. The address gets a new dialer, because the old connection may hang.
//
// If a peer forgot a question, it would wait as long as others are answered. So every question gets
// an answer, even if it is empty (io/peers/pull_answer.h).
#ifndef WEFT_IO_PEERS_PULL_ASK_H
#define WEFT_IO_PEERS_PULL_ASK_H

#include <stdint.h>

#include "io/peers/base.h"

#define PULL_TARGETS_MAX 128      // sockets
#define PULL_TARGET_IDLE_MS 60000 // then an unused socket is closed

struct pull_target;
struct pull_question;

/// Everything belongs to the loop's thread.
struct pull_ask {
    struct peers_base *base;
    struct pull_target *targets[PULL_TARGETS_MAX];
    uint32_t target_count;
    struct pull_question *questions[PEERS_PULLS_MAX];
    uint32_t question_count;
};

void pull_ask_init(struct pull_ask *ask, struct peers_base *base);
/// Stops everything that nng does here. Empty the mailbox afterwards.
void pull_ask_close(struct pull_ask *ask);
/// Frees the rest, after the mailbox was emptied.
void pull_ask_finish(struct pull_ask *ask);
/// Handles timeouts and closes idle sockets. Called every PEERS_TICK_MS.
void pull_ask_tick(struct pull_ask *ask);
/// See transport.pull in node/ports.h.
void pull_ask_send(struct pull_ask *ask, uint64_t ticket, struct span address,
                   struct span question);

#endif
