// SPDX-License-Identifier: MIT
// Implements node/clients/ack_waiters.h.
#include "node/clients/ack_waiters.h"

#include <assert.h>

#include "node/basics/basics.h"
#include "node/clients/acks.h"
#include "node/clients/client.h"
#include "node/clients/subscription.h"
#include "node/storage/journal.h"

// Edits that are refused one by one; beyond this, the client reconnects.
#define LOST_NAMED_MAX 1024U

void ack_waiters_add(struct node *node, struct subscription *subscription)
{
    struct ack_waiters *pending = &node->clients.pending;
    if (subscription->pending_index)
        return;
    if (node_grow(node, &pending->subscriptions, &pending->subscription_capacity,
                  pending->subscription_count, sizeof(struct subscription *))) {
        journal_fail(node);
        return;
    }
    pending->subscriptions[pending->subscription_count++] = subscription;
    subscription->pending_index = pending->subscription_count;
}

static void add_orphan(struct node *node, const struct waiting_orphan *orphan)
{
    struct ack_waiters *pending = &node->clients.pending;
    if (node_grow(node, &pending->orphans, &pending->orphan_capacity, pending->orphan_count,
                  sizeof(*pending->orphans))) {
        journal_fail(node);
        return;
    }
    pending->orphans[pending->orphan_count++] = *orphan;
}

void ack_waiters_add_orphan(struct node *node, struct client_id client, uint32_t ref)
{
    add_orphan(node, &(struct waiting_orphan){client, ref, WIRE_NONE, WIRE_NONE});
}

void ack_waiters_add_branch(struct node *node, struct client_id client, uint32_t room,
                            uint32_t number)
{
    add_orphan(node, &(struct waiting_orphan){client, WIRE_NONE, room, number});
}

void ack_waiters_drop(struct node *node, struct subscription *subscription)
{
    if (subscription->pending_index)
        node->clients.pending.subscriptions[subscription->pending_index - 1] = NULL;
    if (subscription->inflight_index)
        node->clients.inflight.subscriptions[subscription->inflight_index - 1] = NULL;
}

// ----------------------------------------------------------------------------------------- batches

bool ack_waiters_is_empty(const struct node *node)
{
    return node->clients.pending.subscription_count == 0 && node->clients.pending.orphan_count == 0;
}

void ack_waiters_batch_closed(struct node *node)
{
    assert(node->clients.inflight.subscription_count == 0); // only one batch is written at a time
    assert(node->clients.inflight.orphan_count == 0);
    struct ack_waiters inflight = node->clients.pending;
    node->clients.pending = node->clients.inflight;
    node->clients.inflight = inflight;
    for (uint32_t i = 0; i < inflight.subscription_count; i++) {
        struct subscription *subscription = inflight.subscriptions[i];
        if (subscription) {
            assert(subscription->pending_index == i + 1 && subscription->inflight_index == 0);
            subscription->inflight_index = subscription->pending_index;
            subscription->pending_index = 0;
            subscription->inflight = subscription->applied;
        }
    }
}

static void clear(struct ack_waiters *waiting)
{
    waiting->subscription_count = 0;
    waiting->orphan_count = 0;
}

/// Notifies a client that its orphaned or refused edits are saved in a recovery copy.
static void ack_orphan(struct node *node, const struct waiting_orphan *orphan)
{
    if (orphan->ref == WIRE_NONE) {
        client_refuse(node, orphan->client, orphan->room, orphan->number, WIRE_AGENT_CONFLICT,
                      NULL);
        return;
    }
    struct wire_message ack = {
        .type = WIRE_ACK, .room = WIRE_NONE, .level = WIRE_ACK_DURABLE, .number = orphan->ref};
    client_send(node, orphan->client, &ack);
}

void ack_waiters_ack(struct node *node, uint64_t sequence, bool feed_ended)
{
    struct ack_waiters *inflight = &node->clients.inflight;
    for (uint32_t i = 0; i < inflight->subscription_count; i++) {
        struct subscription *subscription = inflight->subscriptions[i];
        if (subscription) {
            assert(subscription->inflight_index == i + 1);
            subscription->inflight_index = 0;
            subscription->needs_barrier |= feed_ended;
            acks_durable(node, subscription, subscription->inflight, sequence);
        }
    }
    for (uint32_t i = 0; i < inflight->orphan_count; i++)
        ack_orphan(node, &inflight->orphans[i]);
    clear(inflight);
}

/// Refuses each lost edit by its number. Later acks are cumulative and must not seem to include
/// them.
static void refuse_lost(struct node *node, const struct subscription *subscription, uint32_t code)
{
    struct client_id client = subscription_client(node, subscription);
    uint32_t lost = subscription->applied - subscription->durable;
    if (lost > LOST_NAMED_MAX) {
        client_close(node, client, WIRE_INTERNAL);
        return;
    }
    for (uint32_t i = 1; i <= lost; i++) {
        client_refuse(node, client, subscription->room_number, subscription->durable + i, code,
                      NULL);
    }
}

static void refuse_orphan(struct node *node, const struct waiting_orphan *orphan, uint32_t code)
{
    struct client *client = client_find(node, orphan->client);
    struct subscription *subscription =
        client && orphan->ref == WIRE_NONE ? subscription_find(client, orphan->room) : NULL;
    if (subscription)
        subscription->recovery_copy = (struct weft_epoch){0}; // the copy was not written
    client_error(
        node, orphan->client,
        &(struct client_error){
            .room = orphan->room, .ref = orphan->ref, .number = orphan->number, .code = code});
}

static void refuse(struct node *node, struct ack_waiters *waiting, uint32_t code)
{
    for (uint32_t i = 0; i < waiting->subscription_count; i++) {
        struct subscription *subscription = waiting->subscriptions[i];
        if (subscription) {
            subscription->pending_index = 0;
            subscription->inflight_index = 0;
            refuse_lost(node, subscription, code);
            subscription->applied = subscription->durable;
            subscription->waiting_ms = 0;
        }
    }
    for (uint32_t i = 0; i < waiting->orphan_count; i++)
        refuse_orphan(node, &waiting->orphans[i], code);
    clear(waiting);
}

void ack_waiters_refuse(struct node *node, uint32_t code)
{
    refuse(node, &node->clients.inflight, code);
    refuse(node, &node->clients.pending, code);
}

static void release(struct node *node, struct ack_waiters *waiting)
{
    node_free(node, waiting->subscriptions,
              waiting->subscription_capacity * sizeof(struct subscription *));
    node_free(node, waiting->orphans, waiting->orphan_capacity * sizeof(*waiting->orphans));
}

void ack_waiters_finish(struct node *node)
{
    release(node, &node->clients.pending);
    release(node, &node->clients.inflight);
}
