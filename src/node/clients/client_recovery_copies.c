// SPDX-License-Identifier: MIT
// Implements node/clients/client_recovery_copies.h.

#include "node/clients/client_recovery_copies.h"
#include "codec/forks.h"
#include "node/access/principal.h"
#include "node/access/sender_attribution.h"
#include "node/access/shard_map.h"
#include "node/basics/basics.h"
#include "node/basics/commit_wait_queue.h"
#include "node/clients/ack_waiters.h"
#include "node/clients/client.h"
#include "node/clients/rights.h"
#include "node/rooms/epoch.h"
#include "node/rooms/heal_equivocation.h"
#include "node/rooms/memory_budget.h"
#include "node/rooms/recovery_copy_quota.h"
#include "node/rooms/room.h"
#include "node/storage/doc_store.h"
#include "node/storage/journal.h"

struct refusal client_recovery_fork(struct node *node, const struct queue_item *item,
                                    struct subscription *subscription, struct weft_id at,
                                    struct span delta)
{
    struct room *room = item->room;
    if (item->right < RIGHT_WRITE)
        return (struct refusal){.code = WIRE_AGENT_CONFLICT, .reason = METRICS_REJECT_CONFLICT};

    struct refusal refusal = {
        .code = WIRE_AGENT_CONFLICT, .reason = METRICS_REJECT_CONFLICT, .saved = true};
    struct span name = document_name(room->document);
    static const struct weft_epoch none;
    struct doc_store_copy copy = doc_store_left_out(&room->head.epoch);
    bool continues = subscription && weft_epoch_compare(&subscription->recovery_copy, &none) != 0;
    bool begins = !continues && at.agent && !heal_is_cut(room, at.agent);
    if (begins)
        copy = heal_branch_copy(room, delta);
    else if (continues)
        copy.name = subscription->recovery_copy;

    bool copies = begins || (!continues && !room->has_left_out_copy);
    bool there =
        doc_store_has_part(&node->storage.doc_store, name, &copy, doc_store_late_part(delta));
    if (subscription)
        subscription->forked = true; // whether saved or not, later edits depend on it
    if (!there && copies && !recovery_may_begin(node, room)) {
        client_close(node, item->client, WIRE_TOO_MANY); // so that it sends all of its branch again
        return (struct refusal){.code = WIRE_TOO_MANY, .reason = METRICS_REJECT_LIMIT};
    }

    node->metrics.forks_refused++;
    node_log_document(node, NODE_LOG_NOTICE, "fork_refused", name, "agent=%016llx seq=%llu",
                      (unsigned long long)at.agent, (unsigned long long)at.seq);
    if (!there && !recovery_charge(node, room, delta.size + (copies ? recovery_size(room) : 0))) {
        refusal.saved = false;
        refusal.detail = "not kept: there is no room for more recovery copies";
        return refusal;
    }

    if (!there && begins)
        heal_save_branch(node, room, at, delta);
    else if (!there && continues)
        heal_append_to_copy(node, room, &copy.name, delta);
    else if (!there)
        heal_save_left_out(node, room, delta);
    if (subscription)
        subscription->recovery_copy = copy.name;
    return refusal;
}

static uint32_t apply_orphan(struct node *node, const struct queue_item *item, struct span delta)
{
    struct room *room = item->room;
    struct weft_apply_result result = {0};
    struct weft_id at;
    uint32_t runs_cut = 0;
    struct refusal refusal = client_delta_admit(node, item, NULL, delta);
    if (refusal.code)
        return refusal.code;
    // With an undiscovered fork, no part of the delta may count as known.
    enum weft_status status = weft_doc_check_delta(&at, room->doc, NULL, 0, delta.data, delta.size);
    struct weft_mark since = weft_doc_mark(room->doc);
    if (status == WEFT_OK)
        status = heal_apply(node, room, &result, &runs_cut, delta, false);
    if (result.atoms_applied > 0) {
        node->metrics.atoms_from_clients += result.atoms_applied;
        client_delta_stage(node, item, since, 0);
    }
    if (status || runs_cut > 0 || result.runs_missing > 0 || result.runs_invalid > 0)
        return heal_save_orphan(node, room, item->client, delta, true);
    return 0;
}

void client_recovery_late(struct node *node, const struct queue_item *item, struct span delta)
{
    struct room *room = item->room;
    bool healed = weft_epoch_compare(&room->renewal.epoch_before, &room->head.epoch) == 0;
    bool accepted = item->room_number == room->renewal.number_before &&
                    item->right >= RIGHT_WRITE &&
                    !shard_map_redirect(node, document_name(room->document));
    // If it is refused, the client hands it in again.
    if (accepted && healed)
        (void)apply_orphan(node, item, delta);
    else if (accepted)
        epoch_save_to_recovery(node, room, &room->renewal.epoch_before, delta);
    node->metrics.rejected[METRICS_REJECT_EPOCH]++;
}

static uint32_t take_orphans(struct node *node, struct client_id client,
                             const struct wire_message *message)
{
    struct room *room;
    uint32_t code;
    if (!record_name_valid(message->name))
        return WIRE_BAD_REQUEST;
    if (node->guard ? !rights_allow(node, client, message->name, RIGHT_WRITE, &(enum right){0})
                    : principal_right(node, NULL, message->name) < RIGHT_WRITE)
        return WIRE_FORBIDDEN;
    if (shard_map_redirect(node, message->name))
        return WIRE_MOVED;
    if (!journal_writable(node, &code))
        return code;
    if (memory_budget_admit(node, &(struct memory_work){.document = message->name}))
        return WIRE_TOO_MANY;
    enum weft_status status = room_open(node, message->name, &room);
    if (status)
        return status == WEFT_MALFORMED ? room_damage_code(room) : WIRE_INTERNAL;
    int order = weft_epoch_compare(&message->epoch, &room->head.epoch);
    if (order > 0)
        return WIRE_BAD_REQUEST;             // that epoch has not ended
    if (order == 0 && room->cuts.size > 0) { // its branch was removed
        struct queue_item item = {.client = client,
                                  .room = room,
                                  .right = RIGHT_WRITE,
                                  .level = client_find(node, client)->format_level,
                                  .sender = sender_of(node, client_find(node, client)->principal)};
        return apply_orphan(node, &item, message->deltas[0]);
    }
    // The client found out itself that its history is another branch.
    if (order == 0)
        return heal_save_orphan(node, room, client, message->deltas[0], false);
    struct doc_store_copy copy = {.name = message->epoch};
    if (doc_store_has_part(&node->storage.doc_store, message->name, &copy,
                           doc_store_late_part(message->deltas[0])))
        return 0; // the ack was lost, or another client had the same edits
    if (!recovery_charge(node, room, message->deltas[0].size))
        return WIRE_STORAGE_FULL;
    epoch_save_to_recovery(node, room, &message->epoch, message->deltas[0]);
    return 0;
}

void client_recovery_orphans(struct node *node, struct client_id client,
                             const struct wire_message *message)
{
    uint32_t code = take_orphans(node, client, message);
    if (code == 0) {
        ack_waiters_add_orphan(node, client, message->ref);
        return;
    }
    if (code == WIRE_TOO_MANY) {
        client_close(node, client, code); // clients repeat ORPHANS only on a new connection
        return;
    }
    struct client_error error = {
        .room = WIRE_NONE, .ref = message->ref, .number = WIRE_NONE, .code = code};
    if (code == WIRE_MOVED)
        error.detail = shard_map_redirect(node, message->name)->url;
    client_error(node, client, &error);
}
