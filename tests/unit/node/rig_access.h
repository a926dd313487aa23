// SPDX-License-Identifier: MIT
// Requests and joins with credentials, for tests of a rig with access control.
// May include: rig.h, node/state.h.
#ifndef WEFT_TESTS_RIG_ACCESS_H
#define WEFT_TESTS_RIG_ACCESS_H

#include <criterion/criterion.h>

#include "node/state.h"
#include "rig.h"

#define MANAGER "anna manage:*"

static inline uint16_t submit_as(struct rig *rig, const char *credential,
                                 struct request_params params)
{
    params.credential = rig_text(credential);
    rig_submit(rig, &params);
    return rig->response.status;
}

static inline uint16_t call_as(struct rig *rig, const char *credential,
                               const struct endpoint *endpoint, const char *name)
{
    return submit_as(rig, credential,
                     (struct request_params){.endpoint = endpoint,
                                             .document = rig_text(name),
                                             .body = rig_text("text"),
                                             .right = RIGHT_READ,
                                             .who = rig_text("eve")});
}

static inline uint16_t grant(struct rig *rig, const char *who, enum right right,
                             const char *pattern)
{
    return submit_as(rig, MANAGER,
                     (struct request_params){.endpoint = &endpoint_grant,
                                             .who = rig_text(who),
                                             .right = right,
                                             .pattern = rig_text(pattern)});
}

/// Locks somebody out, and waits until the second of the revocation is over.
static inline uint16_t revoke(struct rig *rig, const char *who)
{
    uint32_t responses = rig->response.count;
    submit_as(rig, MANAGER,
              (struct request_params){.endpoint = &endpoint_revoke, .who = rig_text(who)});
    uint64_t left_ms = 1000 - rig->node->clock->wall_ms(rig->node->clock) % 1000;
    if (rig->response.count == responses && rig->node->cluster.member_count == 0)
        rig_wait(rig, left_ms + 100);
    return rig->response.status;
}

static inline uint16_t revoke_links(struct rig *rig, const char *credential, const char *pattern)
{
    return submit_as(
        rig, credential,
        (struct request_params){.endpoint = &endpoint_revoke, .pattern = rig_text(pattern)});
}

static inline void join(struct rig *rig, uint32_t slot, const char *name)
{
    rig_send(rig, slot,
             &(struct wire_message){
                 .type = WIRE_JOIN, .ref = 1, .name = rig_text(name), .vector = rig_text("")});
    rig_settle(rig);
}

static inline void expect_error(struct rig *rig, uint32_t slot, uint32_t code)
{
    const struct wire_message *error = rig_find(rig, slot, WIRE_ERROR);
    cr_assert_not_null(error);
    cr_assert_eq(error->code, code, "%u", error->code);
}

#endif
