// SPDX-License-Identifier: MIT
// Keeps the requests that cannot be answered at once. Handlers and streams build on this.
#include "node/requests/request.h"

#include <assert.h>
#include <string.h>

#include "node/access/principal.h"
#include "node/basics/basics.h"
#include "node/basics/commit_wait_queue.h"
#include "node/basics/idmap.h"
#include "node/rooms/edit_from_version.h"
#include "node/rooms/line_quota.h"
#include "node/rooms/memory_budget.h"
#include "node/rooms/quota.h"
#include "node/rooms/room.h"
#include "node/storage/documents_in_memory.h"
#include "node/storage/journal.h"
#include "rich/formats/export.h"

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
    size_t size = 0;
    size_t at = 0;
    struct request *request = NULL;
#define ADD_SIZE(name) size += params->name.size;
    REQUEST_TEXTS(ADD_SIZE)
#undef ADD_SIZE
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
    weft_buffer_init(&request->conflicts.places, &node->allocator);
    request->bytes_size = size;
    request->deadline_ms = params->wait_ms ? node->now_ms + params->wait_ms : UINT64_MAX;
    request->params = *params;
#define COPY(name) request->params.name = copy_span(request, &at, params->name);
    REQUEST_TEXTS(COPY)
#undef COPY
    assert(at == size);
    request->params.body = (struct span){0};
    request->params.credential = (struct span){0}; // its claims are known already
    principal_retain(params->principal);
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
    journal_count_body(node, body.size, 0);
    return true;
}

void request_drop_body(struct node *node, struct request *request)
{
    journal_count_body(node, 0, request->text_size);
    node_free(node, request->text, request->text_size);
    request->text = NULL;
    request->text_size = 0;
    request->params.body = (struct span){0};
}

void request_destroy(struct node *node, struct request *request)
{
    assert(node->metrics.requests > 0);
    request_drop_body(node, request);
    edit_from_version_destroy(request->past);
    weft_buffer_finish(&request->token);
    weft_buffer_finish(&request->conflicts.places);
    idmap_remove(&node->requests.table, request->id.value);
    principal_release(node, request->params.principal);
    node->metrics.requests--;
    if (request->room)
        room_unpin(node, request->room);
    node_free(node, request, sizeof(*request) + request->bytes_size);
}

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

struct room *request_open_document(struct node *node, struct request_id id, struct span name)
{
    struct room *room;
    enum weft_status status = room_open(node, name, &room);
    if (status) {
        if (status == WEFT_MALFORMED)
            request_refuse(node, id, room_damage_code(room), NULL);
        else
            request_refuse(node, id, WIRE_INTERNAL, NULL);
        return NULL;
    }
    return room;
}

bool request_edits_list(const struct request_params *params)
{
    return (params->endpoint->flags & ENDPOINT_ACCESS_LIST) &&
           params->endpoint->kind == ENDPOINT_EDIT;
}

uint32_t request_list_limit(const struct request_params *params)
{
    uint32_t limit = params->limit ? params->limit : LIST_DEFAULT;
    return limit < LIST_MAX ? limit : LIST_MAX;
}

bool request_allows_text(struct node *node, const struct request_params *params, uint64_t size)
{
    if (params->endpoint->kind == ENDPOINT_NODE) // it has not opened the document
        return size <= node->limits.document_bytes_max;
    struct room *room = documents_find(node, params->document)->room;
    return size <= weft_doc_length(room->doc, WEFT_UTF8) || quota_allows_text(node, room, size);
}

enum weft_status request_check_edit(struct node *node, const struct room *room,
                                    enum large_edit kind, uint64_t added_bytes)
{
    enum memory_refusal cause =
        memory_budget_admit(node, &(struct memory_work){.edit = {room, kind, added_bytes}});
    node->requests.outcome.cause = cause;
    return cause == MEMORY_REFUSED_SHARE ? WEFT_LIMIT : cause ? WEFT_NO_MEMORY : WEFT_OK;
}

enum weft_status request_check_share(struct node *node, const struct request_params *params,
                                     enum large_edit kind, uint64_t added_bytes)
{
    if (params->endpoint->kind == ENDPOINT_NODE) // it has not opened the document
        return WEFT_OK;
    return request_check_edit(node, documents_find(node, params->document)->room, kind,
                              added_bytes);
}

bool request_limits_lines(struct node *node, const struct request_params *params)
{
    return quota_is_rich(node, documents_find(node, params->document)->room);
}

enum weft_status request_check_lines(struct node *node, const struct request_params *params,
                                     uint64_t before, uint64_t after)
{
    // With a base, the lines that an edit deletes may be gone already.
    bool may_grow = after > before || params->base.size > 0;
    if (!may_grow || params->endpoint->kind == ENDPOINT_NODE)
        return WEFT_OK;
    struct room *room = documents_find(node, params->document)->room;
    bool is_retry = params->agent && weft_doc_next_seq(room->doc, params->agent) > params->seq;
    if (is_retry ? after <= EXPORT_LINES_MAX
                 : line_quota_allows(room, after > before ? after - before : 0))
        return WEFT_OK;
    node->requests.outcome.problem = LINE_QUOTA_PROBLEM;
    return WEFT_LIMIT;
}
