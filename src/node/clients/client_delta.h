// SPDX-License-Identifier: MIT
// The steps before and after a client's delta is applied: checking it, and staging it.
// Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_CLIENT_DELTA_H
#define WEFT_NODE_CLIENT_DELTA_H

#include "node/state.h"

/// Why a delta is not accepted.
struct refusal {
    uint32_t code; // 0: none
    enum metrics_reject reason;
    bool saved; // in a recovery copy, in the pending batch; the client is told when that is on disk
    const char *detail; // NULL: none
};

/// Returns why this sender may not send a delta, or not yet. Loads the room's document if
/// necessary.
/// @param subscription NULL if the client has left.
struct refusal client_delta_admit(struct node *node, const struct queue_item *item,
                                  struct subscription *subscription, struct span delta);
/// Returns what to tell a client about a delta that was not applied completely.
struct refusal client_delta_refusal(enum weft_status status,
                                    const struct weft_apply_result *result);
/// Stages what a delta has added since a mark, together with its receipts.
/// @param by As in edit_stage_new().
void client_delta_stage(struct node *node, const struct queue_item *item, struct weft_mark since,
                        uint64_t by);

#endif
