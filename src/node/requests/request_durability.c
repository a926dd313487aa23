// SPDX-License-Identifier: MIT
// Lets a request wait until its edit is on disk, and on as many other disks as it asks for.
#include <assert.h>
#include <stdio.h>

#include "node/access/shard_map.h"
#include "node/basics/basics.h"
#include "node/basics/commit_wait_queue.h"
#include "node/basics/epoch_hex.h"
#include "node/basics/json.h"
#include "node/members/replica_acks.h"
#include "node/requests/changes_feed.h"
#include "node/requests/export.h"
#include "node/requests/request.h"
#include "node/rooms/edit_pipeline.h"
#include "node/rooms/epoch.h"
#include "node/rooms/room.h"
#include "node/storage/documents_in_memory.h"
#include "node/storage/journal.h"
#include "node/storage/replication_feeds.h"

static void respond_comment(struct node *node, const struct request *request,
                            const char *durability)
{
    struct weft_buffer body;
    struct json json = {&body, false};
    weft_buffer_init(&body, &node->allocator);
    json_raw(&json, "{");
    request_put_comment_id(&json, request->comment);
    json_raw(&json, "}");
    request_respond_json(node, request->id, 201, &json, NULL, durability);
}

static void respond_without_state(struct node *node, const struct request *request,
                                  const char *durability)
{
    struct weft_buffer body;
    struct json json = {&body, false};
    weft_buffer_init(&body, &node->allocator);
    json_raw(&json, "{");
    if (request->left_out)
        json_add_string(&json, "left_out", span_of_text(epoch_left_out_text(request->left_out)));
    request_add_conflicts(&json, &request->conflicts);
    json_raw(&json, "}");
    struct response_headers head = {.version = span_of_buffer(&request->token),
                                    .conflicts = request->conflicts.count};
    epoch_hex(head.epoch, &request->epoch);
    request_respond_json(node, request->id, request->status, &json, &head, durability);
}

static void finish(struct node *node, struct request *request, const char *durability)
{
    if (!request->changed_nothing || !(request->params.endpoint->flags & ENDPOINT_IMPORTS))
        request_audit(node, &request->params, request->id, &request->epoch, request->created);
    if (!request->gone && request->comment.agent) {
        respond_comment(node, request, durability);
    } else if (!request->gone && request->params.file.size > 0) {
        request_respond(node, request->id, request->status, "application/json",
                        span_of_text("{}\n"), NULL, durability);
    } else if (!request->gone && room_is_publishable(request->room) && !request->left_out) {
        request_respond_state(node, request->id, request->status, request->room,
                              EDIT_RESPONSE_AGENTS_MAX, request, durability);
    } else if (!request->gone) {
        // Later edits may be being written, so its present state must not be shown yet.
        respond_without_state(node, request, durability);
    }
    request_destroy(node, request);
}

/// Returns whether this node may have missed a new epoch of the request's document for good. A
/// member that has handed the document over still passes on its feeds, but no longer that epoch.
static bool may_have_missed_epoch(const struct node *node, const struct request *request)
{
    return feeds_adopted_since(node, request->adoptions) &&
           !shard_map_serves(node, document_name(request->room->document));
}

/// Answers a request if enough disks have its edit, or if nobody waits any more. After a new epoch
/// or a healed fork has replaced the document, no member is counted: the edit may be only in this
/// node's recovery copy, which members that compare documents do not get.
/// @return Whether it was answered.
static bool respond_if_due(struct node *node, struct request *request)
{
    char durability[32];
    assert(request->state == REQUEST_AWAITING && request->room);
    if (request_edits_list(&request->params))
        return request_respond_if_confirmed(node, request);
    bool ended = request->loads != request->room->loads || may_have_missed_epoch(node, request);
    replicas_refresh_barrier(node, &request->barrier);
    uint32_t count = ended ? 1 : replicas_count(node, request->sequence, request->barrier);
    if (ended)
        request->params.wait_level = 1;
    if (count < request->params.wait_level && node->now_ms < request->deadline_ms && !request->gone)
        return false;
    if (count > 1)
        snprintf(durability, sizeof(durability), "replicated:%u", count);
    finish(node, request, count > 1 ? durability : "durable");
    return true;
}

/// Handles a request whose edit is on disk, in the own feed up to `sequence`.
static void committed(struct node *node, struct request *request, uint64_t sequence)
{
    bool edits_list = request_edits_list(&request->params);
    bool waits = request->params.wait_level >= 2 && !request->gone;
    if (request->unfinished) {
        request->unfinished = false;
        room_unpin(node, request->room);
        request->room = NULL;
        request_enqueue(node, request, true);
        return;
    }
    if (waits && request->needs_barrier) {
        request->barrier = replicas_barrier(node);
        waits = request->barrier != 0;
    }
    if (!waits && !edits_list) {
        finish(node, request, "durable");
        return;
    }
    if (edits_list) {
        request_audit(node, &request->params, request->id, &request->epoch, false);
        request_start_access_sync(node, request);
    }
    request->state = REQUEST_AWAITING;
    request->sequence = sequence;
    request->deadline_ms = node->now_ms + (edits_list ? ACCESS_WAIT_MS : REPLICATED_WAIT_MS);
    if (!respond_if_due(node, request)) {
        request->await_next = node->requests.awaiting;
        node->requests.awaiting = request;
    }
}

enum weft_status request_reserve(struct node *node)
{
    struct request_batch *pending = &node->requests.pending;
    return node_grow(node, &pending->items, &pending->capacity, pending->count,
                     sizeof(struct request *));
}

void request_batch_closed(struct node *node)
{
    assert(node->requests.inflight.count == 0); // only one batch is written at a time
    struct request_batch empty = node->requests.inflight;
    node->requests.inflight = node->requests.pending;
    node->requests.pending = empty;
}

void request_batch_committed(struct node *node, uint64_t sequence, bool feed_ended)
{
    struct request_batch *inflight = &node->requests.inflight;
    for (uint32_t i = 0; i < inflight->count; i++) {
        assert(inflight->items[i]->state == REQUEST_COMMITTING);
        inflight->items[i]->needs_barrier |= feed_ended;
        committed(node, inflight->items[i], sequence);
    }
    inflight->count = 0;
}

static void refuse_all(struct node *node, struct request_batch *batch, uint32_t code)
{
    for (uint32_t i = 0; i < batch->count; i++)
        request_fail(node, batch->items[i], code, NULL);
    batch->count = 0;
}

void request_batch_failed(struct node *node, uint32_t code)
{
    refuse_all(node, &node->requests.inflight, code);
    refuse_all(node, &node->requests.pending, code);
}

void request_check_replicas(struct node *node)
{
    struct request **link = &node->requests.awaiting;
    while (*link) {
        struct request *request = *link;
        struct request *next = request->await_next;
        if (respond_if_due(node, request))
            *link = next;
        else
            link = &request->await_next;
    }
}

void request_retarget(struct node *node, uint64_t sequence, uint64_t barrier)
{
    for (struct request *request = node->requests.awaiting; request;
         request = request->await_next) {
        request->sequence = sequence;
        request->barrier = barrier;
    }
}

/// Filters what waits for a commit or the worker. Refuses reads that have waited as long as their
/// requester allows.
static bool is_still_awaited(void *context, const struct queue_item *item)
{
    struct node *node = context;
    struct request *request = item->request;
    if (item->kind != QUEUE_REQUEST || (!request->gone && node->now_ms < request->deadline_ms))
        return true;
    request_fail(node, request, WIRE_TOO_MANY, NULL);
    return false;
}

void request_tick(struct node *node)
{
    changes_tick(node);
    export_tick(node);
    journal_filter_deferred(node, is_still_awaited);
    if (node->requests.awaiting)
        request_check_replicas(node);
}

void request_await(struct node *node, struct request *request, struct room *room)
{
    assert(!request->room);
    if (!request->unfinished)
        request_drop_body(node, request);
    request->room = room;
    request->epoch = room->head.epoch;
    request->loads = room->loads;
    request->adoptions = feeds_count_adoptions(node);
    room_pin(node, room);
    request->needs_barrier |= request->changed_nothing;
    if (request->needs_barrier && request->params.wait_level > 1)
        edit_ensure_in_feeds(node, room);
    if (room_on_disk(room)) {
        committed(node, request, 0); // it changed nothing
        return;
    }
    request->state = REQUEST_COMMITTING;
    struct request_batch *pending = &node->requests.pending;
    assert(pending->count < pending->capacity);
    pending->items[pending->count++] = request;
}
