// SPDX-License-Identifier: MIT
// The life of a request: it is checked and passed to its handler, and may then wait for a commit
// and for replicas, or stay open as a stream.
#include "node/requests/request.h"
#include "node/sync/catch_up.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "node/access/principal.h"
#include "node/access/shard_map.h"
#include "node/basics/basics.h"
#include "node/basics/epoch_hex.h"
#include "node/basics/idmap.h"
#include "node/basics/json.h"
#include "node/basics/queue.h"
#include "node/members/replicas.h"
#include "node/requests/changes.h"
#include "node/requests/download.h"
#include "node/requests/old_copies.h"
#include "node/requests/watch.h"
#include "node/rooms/room.h"
#include "node/storage/journal.h"

// ------------------------------------------------------------------------------------------- table

#define COPIED_SPANS                                                                               \
    ((offsetof(struct request_params, has) - offsetof(struct request_params, document)) /          \
         sizeof(struct span) +                                                                     \
     1)

/// Returns one of the spans that a waiting request copies. They follow each other in the struct.
static struct span *copied_span(struct request_params *params, size_t index)
{
    assert(index < COPIED_SPANS);
    size_t offset = offsetof(struct request_params, document) + index * sizeof(struct span);
    return (void *)((char *)params + offset);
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
    struct request_params copy = *params;
    size_t size = 0;
    size_t at = 0;
    struct request *request = NULL;
    for (size_t i = 0; i < COPIED_SPANS; i++)
        size += copied_span(&copy, i)->size;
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
    weft_buffer_init(&request->token, &node->allocator);
    request->bytes_size = size;
    request->deadline_ms = params->wait_ms ? node->now_ms + params->wait_ms : UINT64_MAX;
    for (size_t i = 0; i < COPIED_SPANS; i++)
        *copied_span(&copy, i) = copy_span(request, &at, *copied_span(&copy, i));
    assert(at == size);
    request->params = copy;
    request->params.body = (struct span){0};
    request->params.credential = (struct span){0}; // its claims are known already
    principal_retain(params->who);
    node->metrics.requests++;
    return request;
}

bool request_save_body(struct node *node, struct request *request, struct span body)
{
    assert(!request->text);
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
    assert(node->metrics.requests > 0);
    request_drop_body(node, request);
    weft_buffer_finish(&request->token);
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
    assert(!request->room); // a queued request pins nothing
    request->state = REQUEST_QUEUED;
    if (edits ? journal_gather(node, &item, (struct span){0})
              : journal_defer(node, &item, (struct span){0}))
        request_fail_memory(node, request);
}

// ----------------------------------------------------------------------------------------- waiting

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

static void finish(struct node *node, struct request *request, const char *durability)
{
    request_audit(node, &request->params, request->id, &request->epoch, request->created);
    if (!request->gone && request->comment.agent) {
        respond_comment(node, request, durability);
    } else if (!request->gone && request->params.file.size > 0) {
        request_respond(node, request->id, request->status, "application/json",
                        span_of_text("{}\n"), NULL, durability);
    } else if (!request->gone && room_clean(request->room)) {
        request_respond_state(node, request->id, request->status, request->room,
                              EDIT_RESPONSE_AGENTS_MAX, span_of_buffer(&request->token),
                              durability);
    } else if (!request->gone) {
        // Later edits are being written, so its present state must not be shown yet.
        struct request_head head = {.version = span_of_buffer(&request->token)};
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
    assert(request->state == REQUEST_AWAITING && request->room);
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

/// Reserves a place in the pending batch, so that adding a request after its edit cannot fail.
static enum weft_status reserve_in_batch(struct node *node)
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

void request_batch_committed(struct node *node, uint64_t sequence, bool fenced)
{
    struct request_batch *inflight = &node->requests.inflight;
    for (uint32_t i = 0; i < inflight->count; i++) {
        assert(inflight->items[i]->state == REQUEST_COMMITTING);
        inflight->items[i]->repeated |= fenced;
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
static bool is_still_awaited(void *context, const struct queue_item *item)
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

// --------------------------------------------------------------------------------------- receiving

static bool is_write(const struct endpoint *endpoint)
{
    return endpoint->kind == ENDPOINT_EDIT || endpoint->kind == ENDPOINT_WRITE;
}

/// Returns whether a request must have a valid name of a document.
static bool names_document(const struct request_params *params)
{
    const struct endpoint *endpoint = params->endpoint;
    if (endpoint->flags & ENDPOINT_ACCESS_LIST)
        return false; // the node sets the name
    return endpoint->kind == ENDPOINT_READ || is_write(endpoint) || params->document.size > 0 ||
           (endpoint->path && strchr(endpoint->path, '*'));
}

struct room *request_open_document(struct node *node, struct request_id id, struct span name)
{
    struct room *room;
    enum weft_status status = room_open(node, name, &room);
    if (status) {
        if (status == WEFT_MALFORMED)
            request_refuse(node, id, WIRE_QUARANTINED, room_damage_detail(room));
        else
            request_refuse(node, id, WIRE_INTERNAL, NULL);
        return NULL;
    }
    return room;
}

/// Calls the handler of a request that does not write.
/// @return false if some edits of its document are not on disk: try again after the commit.
static bool run_read(struct node *node, struct request_id id, const struct request_params *params)
{
    const struct endpoint *endpoint = params->endpoint;
    if (endpoint->kind == ENDPOINT_HTTP) {
        request_audit(node, params, id, NULL, false);
        if (endpoint != &endpoint_compact_store || !old_copies_remove(node, id, params))
            request_respond(node, id, 200, "application/json", span_of_text("{}\n"), NULL, NULL);
        return true;
    }
    if (endpoint->kind == ENDPOINT_NODE) {
        endpoint->handler.node(node, id, params);
        return true;
    }
    assert(endpoint->kind == ENDPOINT_READ);
    if (endpoint->shortcut && endpoint->shortcut(node, id, params))
        return true;
    struct room *room = request_open_document(node, id, params->document);
    if (!room)
        return true;
    if (!room_clean(room))
        return false;
    if (weft_doc_stats(room->doc).atoms == 0 && !(endpoint->flags & ENDPOINT_MAY_BE_MISSING))
        request_refuse(node, id, WIRE_NO_DOCUMENT, NULL);
    else
        endpoint->handler.read(node, id, params, room);
    room_settle(node, room);
    return true;
}

/// Calls the handler of a request that writes, or queues it until the journal has room; taken.
static void run_write(struct node *node, struct request *request)
{
    const struct endpoint *endpoint = request->params.endpoint;
    bool frees_space = endpoint->flags & ENDPOINT_FREES_SPACE;
    uint32_t code;
    assert(is_write(endpoint) && !request->gone && !request->room);
    if (node->draining) {
        request_fail(node, request, WIRE_DRAINING, NULL);
        return;
    }
    if (!journal_writable(node, &code) && !(code == WIRE_STORAGE_FULL && frees_space)) {
        request_fail(node, request, code, NULL);
        return;
    }
    if (!journal_accepts(node)) {
        request_enqueue(node, request, true);
        return;
    }
    if (frees_space)
        node->store->frees(node->store);
    if (reserve_in_batch(node)) {
        request_fail_memory(node, request);
        return;
    }
    struct room *room = request_open_document(node, request->id, request->params.document);
    request->status = 200;
    if (!room)
        request_destroy(node, request);
    else if (endpoint->kind == ENDPOINT_WRITE)
        endpoint->handler.write(node, request, room);
    else
        request_edit(node, request, room);
}

/// Returns whether this node may give a wrong answer, because it has not caught up yet.
static bool comes_too_early(struct node *node, const struct request_params *params)
{
    if (params->endpoint->flags & ENDPOINT_ALL_DOCUMENTS)
        return !catch_up_is_done(node);
    if (!names_document(params))
        return false;
    bool reads = params->endpoint->kind == ENDPOINT_READ;
    return !catch_up_knows(node, params->document) ||
           (reads && catch_up_expects(node, params->document));
}

/// Runs a request that has passed all checks, now or as soon as possible.
static void dispatch(struct node *node, struct request_id id, const struct request_params *params)
{
    bool writes = is_write(params->endpoint);
    bool ready = node->opened || (params->endpoint->flags & ENDPOINT_OPERATION);
    if (request_redirect(node, id, params, names_document(params)))
        return;
    if (comes_too_early(node, params)) {
        request_refuse(node, id, WIRE_BEHIND, catch_up_detail(node));
        return;
    }
    if (!writes && ready && run_read(node, id, params))
        return;
    struct request *request = request_create(node, id, params);
    if (!request)
        return;
    if (!writes) {
        request_enqueue(node, request, false);
        return;
    }
    if (request_edits_list(params))
        request->params.document = span_of_text(ACCESS_LIST);
    if (journal_accepts(node))
        request->params.body = params->body; // may be a whole document, so it is not copied
    else if (!request_save_body(node, request, params->body))
        return;
    run_write(node, request);
}

/// Checks the name and the size of a request.
/// @return false if it was refused.
static bool check_shape(struct node *node, struct request_id id,
                        const struct request_params *params)
{
    if (names_document(params) && !record_name_valid(params->document)) {
        request_refuse(
            node, id, WIRE_BAD_REQUEST,
            "a document's name must be valid UTF-8 without control characters, and not empty");
    } else if (params->document.size > node->limits.document_name_bytes_max) {
        request_refuse(node, id, WIRE_TOO_LARGE, "the name is longer than max_name_bytes");
    } else if ((params->endpoint->flags & ENDPOINT_FILE) && !record_hash_valid(params->file)) {
        request_refuse(node, id, WIRE_BAD_REQUEST, "HASH must be 64 lower-case hex digits");
    } else if (params->body.size > node->limits.document_bytes_max) {
        request_refuse(node, id, WIRE_TOO_LARGE, "the body is larger than max_document_bytes");
    } else {
        return true;
    }
    return false;
}

/// With access control: checks the credential, the name and the right, in this order.
static void receive_guarded(struct node *node, struct request_id id, struct request_params params)
{
    if (!request_authenticate(node, id, &params))
        return;
    if (params.check != CHECK_CREDENTIAL && check_shape(node, id, &params) &&
        request_authorize(node, id, &params) && params.check == CHECK_AND_RUN)
        dispatch(node, id, &params);
    principal_release(node, params.who);
}

void request_received(struct node *node, struct request_id id, const struct request_params *params)
{
    const struct endpoint *endpoint = params->endpoint;
    assert(endpoint && !params->who);
    if (node->guard) {
        receive_guarded(node, id, *params);
        return;
    }
    assert(params->check == CHECK_AND_RUN);
    if (!check_shape(node, id, params))
        return;
    if ((endpoint->flags & ENDPOINT_ACCESS_LIST) && !(endpoint->flags & ENDPOINT_OPERATION)) {
        request_refuse(node, id, WIRE_BAD_REQUEST, "this node has no access control");
    } else if (is_write(endpoint) && principal_right(node, NULL, params->document) < RIGHT_WRITE) {
        // Rules written there now would take effect once the node has access control.
        request_refuse(node, id, WIRE_FORBIDDEN,
                       "names that begin with .weft/ are for weft itself");
    } else {
        dispatch(node, id, params);
    }
}

void request_deferred(struct node *node, struct request *request)
{
    const struct request_params *params = &request->params;
    if (request->gone || request_redirect(node, request->id, params, names_document(params))) {
        request_destroy(node, request);
    } else if (is_write(request->params.endpoint)) {
        run_write(node, request);
    } else if (run_read(node, request->id, &request->params)) {
        // A watch or a download has created a request of its own with the same id.
        if (request_find(node, request->id) == request) {
            request_destroy(node, request);
        } else {
            node->metrics.requests--;
            principal_release(node, request->params.who);
            node_free(node, request, sizeof(*request) + request->bytes_size);
        }
    } else {
        request_enqueue(node, request, false);
    }
}

// ----------------------------------------------------------------------------------------- streams

void request_writable(struct node *node, struct request_id id)
{
    struct request *request = request_find(node, id);
    if (!request)
        return;
    request->blocked = false; // one that follows all documents gets its news at the next tick
    if (request->state == REQUEST_WATCHING)
        watch_writable(node, request);
    else if (request->state == REQUEST_DOWNLOADING)
        download_continue(node, request);
}

/// Ends a request if its response is a stream.
/// @return false if it is not.
static bool end_stream(struct node *node, struct request *request)
{
    if (request->state == REQUEST_WATCHING)
        watch_end(node, request);
    else if (request->state == REQUEST_FOLLOWING)
        changes_end(node, request);
    else if (request->state == REQUEST_DOWNLOADING)
        download_end(node, request);
    else
        return false;
    return true;
}

void request_closed(struct node *node, struct request_id id)
{
    struct request *request = request_find(node, id);
    if (request && !end_stream(node, request))
        request->gone = true; // a queue, a batch or a list refers to it
}

/// Returns whether a stream must end. It ends with its credential, even if anyone may view its
/// documents: otherwise it would silently leave out what only that credential may view.
static bool must_end(struct node *node, const struct request *request, bool changed)
{
    const struct request_params *params = &request->params;
    if (request->state != REQUEST_FOLLOWING && request->state != REQUEST_WATCHING &&
        request->state != REQUEST_DOWNLOADING)
        return false;
    if (request->state == REQUEST_FOLLOWING && changes_have_moved(node))
        return true;
    if (request->state == REQUEST_WATCHING && shard_map_redirect(node, params->document))
        return true;
    if (params->who && principal_lapsed(node, params->who))
        return true;
    return changed &&
           (principal_revoked_ms(node, params->who) || !request_is_allowed(node, params));
}

void request_review(struct node *node, bool changed)
{
    assert(node->guard || !changed);
    node->requests.reviewed_ms = node->now_ms;
    for (uint32_t i = 0; i < node->requests.table.capacity;) {
        struct request *request = node->requests.table.slots[i].value;
        if (request && must_end(node, request, changed)) {
            node->transport->stream_end(node->transport, request->id);
            end_stream(node, request); // another request may take its place in the table
        } else {
            i++;
        }
    }
}

void request_finish_all(struct node *node)
{
    for (uint32_t i = 0; i < node->requests.table.capacity; i++) {
        while (node->requests.table.slots[i].value) {
            struct request *request = node->requests.table.slots[i].value;
            if (!end_stream(node, request))
                request_destroy(node, request);
        }
    }
    idmap_finish(&node->requests.table);
    node_free(node, node->requests.pending.items,
              node->requests.pending.capacity * sizeof(struct request *));
    node_free(node, node->requests.inflight.items,
              node->requests.inflight.capacity * sizeof(struct request *));
}
