// SPDX-License-Identifier: MIT
// Handles messages of clients: HELLO, JOIN, LEAVE, SYNC, PING. client_edit.c handles their edits.
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "codec/forks.h"
#include "codec/format_level.h"
#include "codec/version_vector.h"
#include "node/access/access_list.h"
#include "node/access/audit.h"
#include "node/access/principal.h"
#include "node/access/shard_map.h"
#include "node/basics/basics.h"
#include "node/basics/commit_wait_queue.h"
#include "node/basics/epoch_hex.h"
#include "node/clients/client.h"
#include "node/clients/client_edit.h"
#include "node/clients/client_recovery_copies.h"
#include "node/clients/fanout.h"
#include "node/clients/presence.h"
#include "node/clients/rights.h"
#include "node/clients/subscription.h"
#include "node/rooms/epoch.h"
#include "node/rooms/epoch_renewal_grace.h"
#include "node/rooms/memory_budget.h"
#include "node/rooms/room.h"
#include "node/rooms/worker_task.h"
#include "node/storage/doc_store.h"
#include "node/storage/journal.h"
#include "node/sync/access_sync.h"
#include "node/sync/catch_up.h"
#include "node/sync/fetch_document.h"

static void refuse_join(struct node *node, struct client_id id, uint32_t ref, uint32_t code,
                        const char *detail)
{
    client_error(
        node, id,
        &(struct client_error){
            .room = WIRE_NONE, .ref = ref, .number = WIRE_NONE, .code = code, .detail = detail});
}

/// Keeps a message until the batch in flight is on disk, or the worker has finished.
static void defer(struct node *node, struct client_id id, struct span bytes)
{
    struct client *client = client_find(node, id);
    struct queue_item item = {
        .kind = QUEUE_CLIENT, .client = id, .room_number = WIRE_NONE, .arrived_ms = node->now_ms};
    if (client->gather_bytes + bytes.size > node->limits.client_gather_bytes_max ||
        journal_defer(node, &item, bytes)) {
        node->metrics.limit_hits++;
        client_close(node, id, WIRE_TOO_MANY);
        return;
    }
    client->gather_bytes += (uint32_t)bytes.size;
}

// ------------------------------------------------------------------------------------------- HELLO

/// Verifies a client's credentials.
/// @return Whether it may stay. If not, it was closed.
static bool sign_in(struct node *node, struct client_id id, const struct wire_message *message)
{
    struct client *client = client_find(node, id);
    struct audit_event event = {.event = "signed_in", .client = id, .result = "done"};
    if (!node->guard || client->principal)
        return true; // from the control socket
    enum verdict verdict =
        principal_verify(node, &client->principal, message->credentials, message->credential_count);
    if (verdict == VERDICT_VALID) {
        audit_record_once(node, client->principal, event, AUDIT_REFUSED_MS);
        return true;
    }
    // A client whose token is refused must get a new one, instead of silently losing its rights.
    if (message->credential_count == 0 && access_list_admits_anyone(node, RIGHT_READ))
        return true;
    event.event = "refused";
    event.result = verdict == VERDICT_LATER     ? "later"
                   : verdict == VERDICT_EXPIRED ? "expired"
                                                : "unauthorized";
    audit_record_once(node, NULL, event, AUDIT_REFUSED_MS);
    if (verdict == VERDICT_EXPIRED)
        rights_notify_expired(node, id);
    client_close(node, id, verdict == VERDICT_LATER ? WIRE_AUTH_UNAVAILABLE : WIRE_UNAUTHORIZED);
    return false;
}

static void hello(struct node *node, struct client_id id, const struct wire_message *message)
{
    struct client *client = client_find(node, id);
    if (client->state != CLIENT_GREETING) {
        client_close(node, id, WIRE_BAD_REQUEST);
        return;
    }
    if (message->version != WIRE_VERSION) {
        client_close(node, id, WIRE_UPGRADE_REQUIRED);
        return;
    }
    if (!sign_in(node, id, message))
        return;
    client_ready(node, id.slot);
    client->who = presence_number(node, message->secret);
    client->connection = message->connection;
    client->format_level = (uint8_t)format_level_shared(message->format_level);
    if (node->clients.moving && message->connection > 1) // was told before, but found no other node
        client->move_s = (uint32_t)((node->now_ms - node->started_ms) / 1000) + MOVE_AGAIN_S;
    client->replicas = message->replicas < 2                     ? 0
                       : message->replicas > CLIENT_REPLICAS_MAX ? CLIENT_REPLICAS_MAX
                                                                 : (uint8_t)message->replicas;
    struct wire_message response = {
        .type = WIRE_NODE_HELLO,
        .version = WIRE_VERSION,
        .name = span_of_text(node->name),
        .incarnation = node->storage.incarnation,
        .heartbeat_ms = client_choose_heartbeat_ms(node),
        .limits = {.frame_bytes = node->limits.frame_bytes_max,
                   .document_bytes = node->limits.document_bytes_max,
                   .document_atoms = node->limits.document_atoms_max,
                   .name_bytes = node->limits.document_name_bytes_max,
                   .rooms = node->limits.rooms_per_client_max,
                   .gather_bytes = node->limits.client_gather_bytes_max,
                   .presence_bytes = PRESENCE_BYTES_MAX,
                   .version_bytes = CLIENT_VERSION_BYTES,
                   .kinds = format_level_kinds(node->cluster.level),
                   .level = node->cluster.level},
        .cluster = node->cluster.identity.ids,
    };
    if (client->principal && !client->principal->all) {
        response.person = (struct span){client->principal->person, PERSON_BYTES};
        response.person_name = principal_claims(client->principal).name;
    }
    client_send(node, id, &response);
}

// -------------------------------------------------------------------------------------------- JOIN

/// Refuses a JOIN whose epoch or branch has ended, and says what a renewal has left out of it.
static void refuse_ended(struct node *node, struct client_id id, const struct room *room,
                         const struct wire_message *join)
{
    char hex[2 * WIRE_EPOCH_SIZE + 1];
    struct client_error error = {.room = WIRE_NONE,
                                 .ref = join->ref,
                                 .number = WIRE_NONE,
                                 .code = WIRE_EPOCH_MISMATCH,
                                 .detail = hex};
    struct span kept;
    epoch_hex(hex, &room->head.epoch);
    node->version.size = 0;
    if (doc_store_was_renewed(&kept, &node->storage.doc_store, document_name(room->document),
                              &join->epoch, &room->head.epoch) &&
        kept.size > 0 && version_exceeded(&node->version, join->vector, kept) == WEFT_OK &&
        node->version.size + 128 <= node->limits.frame_bytes_max)
        error.left_out = span_of_buffer(&node->version);
    client_error(node, id, &error);
}

/// Returns whether the client has the room's epoch. If not, tells it.
static bool check_epoch(struct node *node, struct client_id id, struct room *room,
                        const struct wire_message *message)
{
    int order = message->has_epoch ? weft_epoch_compare(&message->epoch, &room->head.epoch) : 0;
    if (order > 0 && !epoch_is_credible(room, &message->epoch))
        order = -1; // no node has this epoch, so do not wait for it
    // A client with edits of a removed branch starts over, like one whose epoch ended.
    if (order == 0 && message->has_epoch && room->cuts.size > 0 &&
        weft_cuts_check_version(room->cuts.data, room->cuts.size, message->vector.data,
                                message->vector.size) == WEFT_CONFLICT)
        order = -1;
    if (order < 0) {
        refuse_ended(node, id, room, message);
    } else if (order > 0) {
        fetch_behind(node, document_name(room->document));
        refuse_join(node, id, message->ref, WIRE_BEHIND, NULL);
    }
    return order == 0;
}

/// Answers a client whose token is current. It knows the version already, so the answer has none.
static void welcome_back(struct node *node, struct client_id id,
                         const struct subscription *subscription, uint32_t ref,
                         const struct weft_digest *digest)
{
    uint8_t token[TOKEN_BYTES];
    room_token(node, subscription->room, digest, token);
    client_send(
        node, id,
        &(struct wire_message){.type = WIRE_JOINED,
                               .ref = ref,
                               .room = subscription->room_number,
                               .epoch = subscription->room->head.epoch,
                               .token = {token, sizeof(token)},
                               .flags = fanout_state_flags(subscription->room),
                               .presence = client_find(node, id)->who,
                               .right = node->guard ? right_number(subscription->right) : 0});
    client_send(node, id,
                &(struct wire_message){.type = WIRE_SYNC_POINT,
                                       .room = subscription->room_number,
                                       .digest = *digest,
                                       .flags = fanout_state_flags(subscription->room),
                                       .token = {token, sizeof(token)}});
}

/// Sends JOINED with what the room has beyond `base`.
static void send_joined(struct node *node, struct client_id id,
                        const struct subscription *subscription, uint32_t ref, struct span base)
{
    const struct room *room = subscription->room;
    struct wire_message joined = {.type = WIRE_JOINED,
                                  .ref = ref,
                                  .room = subscription->room_number,
                                  .epoch = room->head.epoch,
                                  .flags = fanout_state_flags(room),
                                  .presence = client_find(node, id)->who,
                                  .right = node->guard ? right_number(subscription->right) : 0};
    node->version.size = 0;
    node->scratch.size = 0;
    if (weft_doc_version(&node->scratch, room->doc) ||
        version_beyond(&node->version, span_of_buffer(&node->scratch), base)) {
        client_close(node, id, WIRE_INTERNAL);
        return;
    }
    // Leave out a version that does not fit into a frame. The client then sends more than
    // necessary.
    if (node->version.size + 128 <= node->limits.frame_bytes_max)
        joined.vector = span_of_buffer(&node->version);
    client_send(node, id, &joined);
}

/// Returns whether a client with this token has exactly what the room has now.
static bool token_is_current(struct weft_digest *digest_out, const struct room *room,
                             struct span token)
{
    return token.size == TOKEN_BYTES && room_is_publishable(room) &&
           !weft_doc_digest(digest_out, room->doc) &&
           memcmp(token.data + 16, digest_out->bytes, sizeof(digest_out->bytes)) == 0;
}

/// Returns whether a JOIN comes from a client that already has some of the document.
static bool has_replica(const struct wire_message *join)
{
    return join->has_epoch || join->vector.size > 1;
}

static void enter(struct node *node, struct client_id id, struct room *room,
                  const struct wire_message *message, enum right right, struct span base)
{
    struct client *client = client_find(node, id);
    struct subscription *subscription = subscription_find(client, room->number);
    if (!subscription && client->rooms >= node->limits.rooms_per_client_max) {
        node->metrics.limit_hits++;
        refuse_join(node, id, message->ref, WIRE_TOO_MANY, "rooms");
        return;
    }
    if (weft_version_compare(&(enum weft_order){0}, message->vector.data, message->vector.size,
                             NULL, 0)) {
        refuse_join(node, id, message->ref, WIRE_BAD_REQUEST, "version");
        return;
    }
    if (!subscription)
        subscription = subscription_create(node, id.slot, room);
    if (!subscription) {
        refuse_join(node, id, message->ref, WIRE_INTERNAL, NULL);
        return;
    }
    subscription->right = (uint8_t)right;
    subscription->inflates = message->flags & WIRE_JOIN_INFLATES;
    subscription->knows_unsaved = message->flags & WIRE_JOIN_UNSAVED;
    subscription->has_edits |= has_replica(message);
    presence_enter(node, subscription);
    struct weft_digest digest;
    if (message->has_epoch && token_is_current(&digest, room, message->token)) {
        welcome_back(node, id, subscription, message->ref, &digest);
        subscription->cursor = room->ring_end;
        subscription->mode = SUBSCRIPTION_LIVE;
        presence_flush(node, subscription);
        return;
    }
    send_joined(node, id, subscription, message->ref, base);
    if (subscription_sync(node, subscription, message->vector,
                          message->flags & WIRE_JOIN_RELATIVE)) {
        subscription_destroy(node, subscription);
        refuse_join(node, id, message->ref, WIRE_INTERNAL, NULL);
    }
}

/// Handles a JOIN that lists only what the client has beyond a base version. The room knows that
/// version if it once held exactly those atoms, which the hash confirms.
static void enter_relative(struct node *node, struct client_id id, struct room *room,
                           const struct wire_message *message, enum right right)
{
    struct weft_buffer base;
    struct weft_buffer version;
    weft_buffer_init(&base, &node->allocator);
    weft_buffer_init(&version, &node->allocator);
    enum weft_status status = weft_doc_version_after(&base, room->doc, message->base_atoms);
    if (status || wire_version_hash(span_of_buffer(&base)) != message->base_hash) {
        refuse_join(node, id, message->ref, WIRE_MISSING, "base");
        goto out;
    }
    status = weft_version_merge(&version, base.data, base.size, message->vector.data,
                                message->vector.size);
    if (status) {
        refuse_join(node, id, message->ref,
                    status == WEFT_MALFORMED ? WIRE_BAD_REQUEST : WIRE_INTERNAL, "version");
        goto out;
    }
    struct wire_message whole = *message;
    whole.vector = span_of_buffer(&version);
    if (check_epoch(node, id, room, &whole)) // the base may contain a removed branch
        enter(node, id, room, &whole, right, span_of_buffer(&base));
out:
    weft_buffer_finish(&version);
    weft_buffer_finish(&base);
}

/// Returns whether this node can serve the document of a JOIN now. If not, tells the client.
static bool check_served(struct node *node, struct client_id id, const struct wire_message *message)
{
    const struct shard *shard = shard_map_redirect(node, message->name);
    if (shard) {
        refuse_join(node, id, message->ref, WIRE_MOVED, shard->url);
    } else if (!catch_up_knows(node, message->name)) {
        refuse_join(node, id, message->ref, WIRE_BEHIND, catch_up_detail(node));
    } else if (memory_budget_admit(node, &(struct memory_work){.document = message->name})) {
        node->metrics.limit_hits++;
        refuse_join(node, id, message->ref, WIRE_TOO_MANY, MEMORY_SHORT_TEXT);
    } else {
        return true;
    }
    return false;
}

static void join(struct node *node, struct client_id id, const struct wire_message *message,
                 struct span bytes)
{
    struct room *room;
    enum right right = principal_right(node, NULL, message->name); // without a guard
    if (!record_name_valid(message->name)) {
        refuse_join(node, id, message->ref, WIRE_BAD_REQUEST, "document name");
        return;
    }
    if (message->name.size > node->limits.document_name_bytes_max) {
        refuse_join(node, id, message->ref, WIRE_TOO_LARGE, "document name");
        return;
    }
    if (node->draining) {
        refuse_join(node, id, message->ref, WIRE_DRAINING, NULL);
        return;
    }

    if (node->guard && !rights_allow(node, id, message->name, RIGHT_READ, &right)) {
        // Check this before anything is looked up. A client that is not allowed to read deletes its
        // copy, which must not happen just because the access list is damaged.
        refuse_join(node, id, message->ref,
                    node->access.readable ? WIRE_FORBIDDEN : WIRE_AUTH_UNAVAILABLE, NULL);
        return;
    }

    if (!check_served(node, id, message))
        return;
    if (task_must_load(node, message->name)) {
        defer(node, id, bytes);
        return;
    }
    switch (room_open(node, message->name, &room)) {
    case WEFT_OK:
        break;
    case WEFT_MALFORMED:
        refuse_join(node, id, message->ref, room_damage_code(room), NULL);
        return;
    default:
        refuse_join(node, id, message->ref, WIRE_INTERNAL, NULL);
        return;
    }

    // A client that does not understand WIRE_UNSAVED would take its edits in the room for saved.
    bool needs_saved = has_replica(message) && !(message->flags & WIRE_JOIN_UNSAVED);
    if (needs_saved ? !room_is_saved(room) : !room_is_publishable(room)) {
        defer(node, id, bytes);
        return;
    }
    if (room->renewal.pending && !renewal_is_due(node, room)) {
        defer(node, id, bytes); // the clients in the room would be told too early
        return;
    }

    if (room->renewal.pending)
        fanout_end_epoch(node, room); // before a client joins that is already in the new epoch
    if (!check_epoch(node, id, room, message))
        return;

    if (message->flags & WIRE_JOIN_RELATIVE)
        enter_relative(node, id, room, message, right);
    else
        enter(node, id, room, message, right, (struct span){0});
}

// ---------------------------------------------------------------------------------- short messages

static void leave(struct node *node, struct client_id id, const struct wire_message *message)
{
    struct client *client = client_find(node, id);
    struct subscription *subscription = subscription_find(client, message->room);
    if (subscription)
        subscription_destroy(node, subscription);
}

static void sync_room(struct node *node, struct client_id id, const struct wire_message *message)
{
    struct client *client = client_find(node, id);
    struct subscription *subscription = subscription_find(client, message->room);
    if (!subscription)
        return; // it left, or an EPOCH is on its way
    const struct weft_doc *doc = subscription->room->doc;
    // A reader of the history needs a number for each agent.
    if (doc && memory_budget_admit(node, &(struct memory_work){.size = weft_doc_stats(doc).agents *
                                                                       sizeof(uint32_t)})) {
        client_close(node, id, WIRE_TOO_MANY);
        return;
    }
    enum weft_status status = subscription_sync(node, subscription, message->vector, false);
    if (status) {
        uint32_t code = status == WEFT_MALFORMED && subscription->room->health != ROOM_DAMAGED
                            ? WIRE_BAD_REQUEST
                        : subscription->room->health == ROOM_DAMAGED
                            ? room_damage_code(subscription->room)
                            : WIRE_INTERNAL;
        client_refuse(node, id, message->room, WIRE_NONE, code, NULL);
    }
}

static void pong(struct node *node, struct client_id id, const struct wire_message *message)
{
    struct wire_message response = {.type = WIRE_PONG, .n = message->n};
    const struct client *client = client_find(node, id);
    if (!client->blocked)
        client_send(node, id, &response); // a client that reads nothing needs no answer
}

// ------------------------------------------------------------------------------------------ frames

static void dispatch(struct node *node, struct client_id id, const struct wire_message *message,
                     struct span bytes)
{
    switch (message->type) {
    case WIRE_HELLO:
        hello(node, id, message);
        break;
    case WIRE_JOIN:
        join(node, id, message, bytes);
        break;
    case WIRE_LEAVE:
        leave(node, id, message);
        break;
    case WIRE_DELTA:
        client_edit_arrived(node, id, message);
        break;
    case WIRE_SYNC:
        sync_room(node, id, message);
        break;
    case WIRE_ORPHANS:
        client_recovery_orphans(node, id, message);
        break;
    case WIRE_PRESENCE:
        presence_from_client(node, id, message);
        break;
    case WIRE_PING:
        pong(node, id, message);
        break;
    case WIRE_AUTH:
        rights_renew(node, id, message);
        break;
    default:
        client_close(node, id, WIRE_BAD_REQUEST); // only nodes send this
        break;
    }
}

static void take_frame(struct node *node, struct client_id id, struct span bytes)
{
    const struct client *client = client_find(node, id);
    struct wire_message message;
    if (!client || client->state == CLIENT_CLOSING)
        return;

    if (client->state == CLIENT_GREETING &&
        (!node->cluster.identity.ready || !access_sync_is_ready(node))) {
        // HELLO needs the cluster's id, and nobody may use a right that was revoked.
        if (node->metrics.alone && !catch_up_is_done(node))
            client_close(node, id, WIRE_BEHIND); // the wait may be long, so it tries another node
        else
            defer(node, id, bytes);
        return;
    }

    enum weft_status status = wire_decode(&message, bytes);
    if (status == WEFT_UNSUPPORTED && client->state == CLIENT_READY) {
        if (!client->blocked) // a client that reads nothing needs no answer
            client_refuse(node, id, WIRE_NONE, WIRE_NONE, WIRE_BAD_REQUEST, "unknown message");
        return;
    }
    if (status) {
        client_close(node, id, WIRE_BAD_REQUEST);
        return;
    }

    if (client->state == CLIENT_GREETING && message.type != WIRE_HELLO) {
        client_close(node, id, WIRE_BAD_REQUEST);
        return;
    }
    if (client->expired && message.type != WIRE_AUTH && message.type != WIRE_PING)
        return;
    dispatch(node, id, &message, bytes);
}

void client_frame(struct node *node, struct client_id id, struct span bytes)
{
    const struct client *client = client_find(node, id);
    if (!client || client->state == CLIENT_CLOSING)
        return;
    node->metrics.frames_received++;
    client_touch(node, id.slot);
    bool is_greeting = node->guard && client->state == CLIENT_GREETING;
    if (bytes.size > (is_greeting ? CLIENT_GREETING_BYTES : node->limits.frame_bytes_max))
        client_close(node, id, WIRE_TOO_LARGE);
    // Sends nothing before the incarnation is on disk, and keeps the order of messages.
    else if (!node->opened || (client->state == CLIENT_GREETING && client->gather_bytes > 0))
        defer(node, id, bytes);
    else
        take_frame(node, id, bytes);
}

void client_deferred(struct node *node, struct client_id id, struct span bytes)
{
    struct client *client = client_find(node, id);
    if (client) {
        client->gather_bytes -= (uint32_t)bytes.size;
        take_frame(node, id, bytes);
    }
}

// ---------------------------------------------------------------------------------- the connection

void client_closed(struct node *node, struct client_id id)
{
    const struct client *client = client_find(node, id);
    if (client) {
        while (client->subscriptions)
            subscription_destroy(node, client->subscriptions);
        client_free(node, id.slot);
    }
}

void client_writable(struct node *node, struct client_id id)
{
    const struct client *client = client_find(node, id);
    if (!client || client->state == CLIENT_CLOSING)
        return;
    client_resume(node, id.slot);
    struct subscription *subscription = client->subscriptions;
    while (subscription && !client->blocked) {
        subscription_flush(node, subscription);
        subscription = subscription->client_next;
    }
}

void client_finish_all(struct node *node)
{
    for (uint32_t slot = 0; slot < node->clients.capacity; slot++)
        client_closed(node, (struct client_id){slot, node->clients.table[slot].generation});
    node_free(node, node->clients.table, node->clients.capacity * sizeof(*node->clients.table));
    node->clients.table = NULL;
    node->clients.capacity = 0;
}
