// SPDX-License-Identifier: MIT
// Implements the table of requests, and waiting for commits and replicas.
#include "node/requests/request.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "node/access/principal.h"
#include "node/basics/basics.h"
#include "node/basics/epoch_hex.h"
#include "node/basics/idmap.h"
#include "node/basics/queue.h"
#include "node/cluster/replicas.h"
#include "node/requests/changes.h"
#include "node/rooms/room.h"
#include "node/storage/journal.h"

// ------------------------------------------------------------------------------------------- table

static size_t bytes_of(const struct request_params *params)
{
    return params->document.size + params->prefix.size + params->after.size +
           params->if_match.size + params->has.size + params->label.size + params->author.size +
           params->grantee.size;
}

static struct span copy_span(struct request *request, size_t *at, struct span from)
{
    struct span copy = {request->bytes + *at, from.size};
    if (from.size)
        memcpy(request->bytes + *at, from.data, from.size);
    *at += from.size;
    return copy;
}

void request_init_all(struct node *node)
{
    idmap_init(&node->requests.table, &node->allocator);
}

struct request *request_find(struct node *node, struct request_id id)
{
    return idmap_find(&node->requests.table, id.value);
}

struct request *request_create(struct node *node, struct request_id id,
                               const struct request_params *params)
{
    size_t size = bytes_of(params);
    size_t at = 0;
    struct request *request = NULL;
    if (node->metrics.requests >= node->limits.requests_max) {
        node->metrics.limit_hits++;
        request_refuse(node, id, WIRE_TOO_MANY,
                       "this node has as many open requests as max_requests allows");
        return NULL;
    }
    request = node_alloc(node, sizeof(*request) + size);
    if (!request || idmap_set(&node->requests.table, id.value, request)) {
        node_free(node, request, sizeof(*request) + size);
        request_refuse_memory(node, id);
        return NULL;
    }
    request->id = id;
    request->bytes_size = size;
    request->deadline_ms = params->wait_ms ? node->now_ms + params->wait_ms : UINT64_MAX;
    request->params = *params;
    request->params.document = copy_span(request, &at, params->document);
    request->params.body = (struct span){0};
    request->params.prefix = copy_span(request, &at, params->prefix);
    request->params.after = copy_span(request, &at, params->after);
    request->params.if_match = copy_span(request, &at, params->if_match);
    request->params.has = copy_span(request, &at, params->has);
    request->params.label = copy_span(request, &at, params->label);
    request->params.author = copy_span(request, &at, params->author);
    request->params.grantee = copy_span(request, &at, params->grantee);
    request->params.credential = (struct span){0}; // its claims are known already
    principal_retain(params->who);
    node->metrics.requests++;
    return request;
}

bool request_keep_body(struct node *node, struct request *request, struct span body)
{
    size_t waiting = journal_waiting_bytes(node);
    if (waiting > 0 && waiting + body.size > GATHER_BYTES_MAX) {
        node->metrics.limit_hits++;
        request_fail(node, request, WIRE_TOO_MANY, NULL);
        return false;
    }
    if (body.size == 0)
        return true;
    request->text = node_alloc(node, body.size);
    if (!request->text) {
        request_fail_memory(node, request);
        return false;
    }
    memcpy(request->text, body.data, body.size);
    request->text_size = body.size;
    request->params.body = (struct span){request->text, body.size};
    journal_note_body(node, body.size, 0);
    return true;
}

/// Frees the copy of a body that is not needed any more.
static void request_drop_body(struct node *node, struct request *request)
{
    journal_note_body(node, 0, request->text_size);
    node_free(node, request->text, request->text_size);
    request->text = NULL;
    request->text_size = 0;
    request->params.body = (struct span){0};
}

void request_destroy(struct node *node, struct request *request)
{
    request_drop_body(node, request);
    idmap_remove(&node->requests.table, request->id.value);
    principal_release(node, request->params.who);
    node->metrics.requests--;
    if (request->room)
        room_unpin(node, request->room);
    node_free(node, request, sizeof(*request) + request->bytes_size);
}

/// Queues a request until the commit; taken.
void request_enqueue(struct node *node, struct request *request, bool edits)
{
    struct queue_item item = {
        .kind = QUEUE_REQUEST, .request = request, .arrived_ms = node->now_ms};
    request->state = REQUEST_QUEUED;
    if (edits ? journal_gather(node, &item, (struct span){0})
              : journal_defer(node, &item, (struct span){0}))
        request_fail_memory(node, request);
}

// ----------------------------------------------------------------------------------------- waiting

static void finish(struct node *node, struct request *request, const char *durability)
{
    request_audit(node, &request->params, request->id, &request->epoch, request->created);
    if (!request->gone && room_clean(request->room)) {
        request_respond_state(node, request->id, request->status, request->room,
                              EDIT_RESPONSE_AGENTS_MAX, durability);
    } else if (!request->gone) {
        // Later edits are being written, so its present state must not be shown yet.
        struct request_head head = {0};
        epoch_hex(head.epoch, &request->epoch);
        request_respond(node, request->id, request->status, "application/json",
                        span_of_text("{}\n"), &head, durability);
    }
    request_destroy(node, request);
}

/// Answers a request if enough disks have its edit, or if nobody waits any more. After its epoch
/// has ended, no member is counted: members that compare documents count as having the edit, but
/// lack this node's recovery copy.
/// @return Whether it was answered.
static bool respond_if_due(struct node *node, struct request *request)
{
    char durability[32];
    if (request_edits_list(&request->params))
        return request_respond_spread(node, request);
    bool ended = weft_epoch_compare(&request->epoch, &request->room->head.epoch) != 0;
    replicas_retain(node, &request->barrier);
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
    bool spreads = request_edits_list(&request->params);
    bool waits = request->params.wait_level >= 2 && !request->gone;
    if (request->unfinished) {
        request->unfinished = false;
        room_unpin(node, request->room);
        request->room = NULL;
        request_enqueue(node, request, true);
        return;
    }
    if (waits && request->repeated) {
        request->barrier = replicas_barrier(node); // no entry of its own shows which disks have it
        waits = request->barrier != 0;
    }
    if (!waits && !spreads) {
        finish(node, request, "durable");
        return;
    }
    if (spreads) {
        request_audit(node, &request->params, request->id, &request->epoch, false);
        request_spread(node, request);
    }
    request->state = REQUEST_AWAITING;
    request->sequence = sequence;
    request->deadline_ms = node->now_ms + (spreads ? ACCESS_WAIT_MS : REPLICATED_WAIT_MS);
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
    struct request_batch inflight = node->requests.pending;
    node->requests.pending = node->requests.inflight; // is empty
    node->requests.inflight = inflight;
}

void request_batch_committed(struct node *node, uint64_t sequence, bool fenced)
{
    struct request_batch *inflight = &node->requests.inflight;
    for (uint32_t i = 0; i < inflight->count; i++) {
        inflight->items[i]->repeated |= fenced;
        committed(node, inflight->items[i], sequence);
    }
    inflight->count = 0;
}

static void refuse_all(struct node *node, struct request_batch *staged, uint32_t code)
{
    for (uint32_t i = 0; i < staged->count; i++)
        request_fail(node, staged->items[i], code, NULL);
    staged->count = 0;
}

void request_batch_failed(struct node *node, uint32_t code)
{
    refuse_all(node, &node->requests.inflight, code);
    refuse_all(node, &node->requests.pending, code);
}

void request_fail(struct node *node, struct request *request, uint32_t code, const char *detail)
{
    if (!request->gone)
        request_refuse(node, request->id, code, detail);
    request_destroy(node, request);
}

void request_fail_memory(struct node *node, struct request *request)
{
    request_refuse_memory(node, request->id);
    request_destroy(node, request);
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

void request_refeed(struct node *node, uint64_t sequence, uint64_t barrier)
{
    for (struct request *request = node->requests.awaiting; request;
         request = request->await_next) {
        request->sequence = sequence;
        request->barrier = barrier;
    }
}

/// Filters what waits for a commit. Refuses reads that have waited as long as their requester
/// allows.
static bool keep_awaited(void *context, const struct queue_item *item)
{
    struct node *node = context;
    struct request *request = item->request;
    if (item->kind != QUEUE_REQUEST || (!request->gone && node->now_ms < request->deadline_ms))
        return true;
    request_fail(node, request, WIRE_TOO_MANY, "its edits are not on the disk yet");
    return false;
}

void request_tick(struct node *node)
{
    changes_tick(node);
    journal_filter_deferred(node, keep_awaited);
    if (node->requests.awaiting)
        request_check_replicas(node);
}

void request_await(struct node *node, struct request *request, struct room *room)
{
    request_drop_body(node, request);
    request->room = room;
    request->epoch = room->head.epoch;
    room_pin(node, room);
    if (room_on_disk(room)) {
        committed(node, request, 0); // it changed nothing
        return;
    }
    request->state = REQUEST_COMMITTING;
    struct request_batch *pending = &node->requests.pending;
    assert(pending->count < pending->capacity);
    pending->items[pending->count++] = request;
}

enum weft_status request_was_created_so(struct node *node, struct span name,
                                        const struct weft_doc *in, struct span text)
{
    struct weft_epoch epoch = weft_doc_epoch(in);
    struct weft_doc_options options = doc_store_options(&node->storage.doc_store, name, &epoch);
    struct weft_buffer version;
    struct weft_doc *doc;
    enum weft_order order = WEFT_ORDER_CONCURRENT;
    enum weft_status status = weft_doc_create(&doc, &options);
    if (status)
        return status;
    weft_buffer_init(&version, &node->allocator);
    node->version.size = 0;
    status = weft_doc_insert_initial(doc, text.data, text.size);
    status = status ? status : weft_doc_version(&version, doc);
    status = status ? status : weft_doc_version(&node->version, in);
    status = status ? status
                    : weft_version_compare(&order, version.data, version.size, node->version.data,
                                           node->version.size);
    weft_buffer_finish(&version);
    weft_doc_destroy(doc);
    if (status)
        return status;
    return order == WEFT_ORDER_EQUAL || order == WEFT_ORDER_BEFORE ? WEFT_OK : WEFT_CONFLICT;
}
