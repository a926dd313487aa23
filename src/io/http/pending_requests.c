// SPDX-License-Identifier: MIT
// Implements io/http/pending_requests.h.
#include "io/http/pending_requests.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "codec/wire.h"
#include "io/http/assets.h"
#include "io/http/gzip.h"
#include "io/http/problem.h"

#define ETAG_BYTES_MAX (HTTP_REQUESTS_DIGEST_DIGITS + 16) // with the name of a format
#define GENERATION_BITS 0x7fffffffU
#define GZIP_BYTES_MIN 4096U      // a smaller body takes hardly longer without compression
#define GZIP_BYTES_MAX (1U << 20) // a larger one would hold up the node, unless it comes in pieces

// ------------------------------------------------------------------------------------------- slots

static struct request_id id_of(const struct http_requests *requests,
                               const struct http_requests_slot *slot)
{
    uint64_t generation = slot->generation & GENERATION_BITS;
    return (struct request_id){generation << 32 | (uint64_t)(slot - requests->slots + 1)};
}

static struct http_requests_slot *find(struct http_requests *requests, struct request_id id)
{
    uint32_t number = (uint32_t)id.value - 1;
    if (number >= requests->count)
        return NULL;
    struct http_requests_slot *slot = &requests->slots[number];
    return slot->connection && id_of(requests, slot).value == id.value ? slot : NULL;
}

struct http_connection *http_requests_find(struct http_requests *requests, struct request_id id)
{
    struct http_requests_slot *slot = find(requests, id);
    return slot ? slot->connection : NULL;
}

/// Takes a free slot. A closed connection keeps its own until libuv has released it, so the
/// connection that displaced it may find none.
/// @return NULL in that case; the request has been refused then.
static struct http_requests_slot *take_slot(struct http_requests *requests,
                                            struct http_connection *connection)
{
    if (requests->first_free == requests->count) {
        http_problem(connection, 503, WIRE_TOO_MANY, "this node is busy; try again", NULL);
        return NULL;
    }
    struct http_requests_slot *slot = &requests->slots[requests->first_free];
    requests->first_free = slot->next_free;
    *slot =
        (struct http_requests_slot){.connection = connection, .generation = slot->generation + 1};
    http_set_tag(connection, id_of(requests, slot).value);
    return slot;
}

static void give_back(struct http_requests *requests, struct http_requests_slot *slot)
{
    http_set_tag(slot->connection, 0);
    slot->connection = NULL;
    slot->next_free = requests->first_free;
    requests->first_free = (uint32_t)(slot - requests->slots);
}

bool http_requests_init(struct http_requests *requests, struct loop *loop, uint32_t count)
{
    *requests =
        (struct http_requests){.loop = loop, .slots = calloc(count, sizeof(*requests->slots))};
    if (!requests->slots)
        return false;
    requests->count = count;
    for (uint32_t i = 0; i < count; i++)
        requests->slots[i].next_free = i + 1;
    return true;
}

void http_requests_finish(struct http_requests *requests)
{
    free(requests->slots);
    requests->slots = NULL;
    requests->count = 0;
}

// ------------------------------------------------------------------------------------------ events

static void submit(struct http_requests *requests, const struct http_requests_slot *slot,
                   const struct request_params *params)
{
    loop_step(requests->loop, &(struct node_event){.kind = NODE_REQUEST,
                                                   .request = id_of(requests, slot),
                                                   .params = params});
}

void http_requests_submit(struct http_requests *requests, struct http_connection *connection,
                          const struct request_params *params)
{
    http_requests_submit_with(requests, connection, params, NULL, NULL);
}

void http_requests_submit_with(struct http_requests *requests, struct http_connection *connection,
                               const struct request_params *params,
                               http_requests_callback *callback, void *context)
{
    struct http_requests_slot *slot = take_slot(requests, connection);
    if (!slot)
        return;
    slot->callback = callback;
    slot->context = context;
    submit(requests, slot, params);
}

bool http_requests_check(struct http_requests *requests, struct http_connection *connection,
                         const struct request_params *params)
{
    assert(params->check != CHECK_AND_RUN);
    struct http_requests_slot *slot = take_slot(requests, connection);
    if (!slot)
        return false;
    submit(requests, slot, params);
    bool passed = slot->connection != NULL; // a response gives the slot back
    if (passed)
        give_back(requests, slot);
    return passed;
}

void http_requests_left(struct http_requests *requests, struct http_connection *connection)
{
    struct request_id id = {http_tag(connection)};
    struct http_requests_slot *slot = find(requests, id);
    if (slot) {
        give_back(requests, slot);
        loop_step(requests->loop, &(struct node_event){.kind = NODE_REQUEST_CLOSED, .request = id});
    }
}

void http_requests_writable(struct http_requests *requests, struct http_connection *connection)
{
    struct request_id id = {http_tag(connection)};
    if (find(requests, id)) {
        loop_step(requests->loop,
                  &(struct node_event){.kind = NODE_REQUEST_WRITABLE, .request = id});
    }
}

// ---------------------------------------------------------------------------------------- the port

static bool is_image(const struct node_response *response)
{
    return strncmp(response->content_type, "image/", strlen("image/")) == 0;
}

static void write_fields(char fields[HTTP_FIELDS_BYTES_MAX], const struct node_response *response,
                         bool secret)
{
    size_t left = HTTP_FIELDS_BYTES_MAX;
    bool events = response->stream && response->length == 0;
    int size = snprintf(fields, left, "Cache-Control: %s\r\n",
                        events   ? "no-store\r\nX-Accel-Buffering: no"
                        : secret ? "no-store"
                                 : "no-cache");
    if (response->etag.size > 0 && response->etag.size <= ETAG_BYTES_MAX) {
        size += snprintf(fields + size, left - (size_t)size, "ETag: \"%.*s\"\r\nVary: Accept\r\n",
                         (int)response->etag.size, (const char *)response->etag.data);
    }
    if (response->epoch.size > 0 && response->epoch.size <= HTTP_REQUESTS_EPOCH_DIGITS) {
        size += snprintf(fields + size, left - (size_t)size, "X-Weft-Epoch: %.*s\r\n",
                         (int)response->epoch.size, (const char *)response->epoch.data);
    }
    if (response->version.size > 0 && response->version.size <= NODE_VERSION_BYTES_MAX) {
        size += snprintf(fields + size, left - (size_t)size, "X-Weft-Version: %.*s\r\n",
                         (int)response->version.size, (const char *)response->version.data);
    }
    if (response->conflicts > 0) {
        size += snprintf(fields + size, left - (size_t)size, "X-Weft-Conflicts: %u\r\n",
                         (unsigned)response->conflicts);
    }
    if (response->durability) {
        size += snprintf(fields + size, left - (size_t)size, "X-Weft-Durability: %.40s\r\n",
                         response->durability);
    }
    if (response->file) {
        size += snprintf(fields + size, left - (size_t)size,
                         "Content-Security-Policy: sandbox; default-src 'none'\r\n"
                         "Content-Disposition: %s\r\n",
                         is_image(response) ? "inline" : "attachment");
    }
    if (response->slots) {
        char slots[SLOT_SET_TEXT_BYTES];
        size += snprintf(fields + size, left - (size_t)size, "Weft-Slots: %s\r\n",
                         slot_set_format(slots, *response->slots));
        assert((size_t)size < left); // 0-1,3-4,... is the longest set, and has under 2,700 bytes
    }
    if (response->status == 503)
        snprintf(fields + size, left - (size_t)size, "Retry-After: 1\r\n");
    else if (response->status == 401)
        snprintf(fields + size, left - (size_t)size, "WWW-Authenticate: Bearer\r\n");
}

static bool is_worth_compressing(const struct node_response *response)
{
    if (response->status != 200 || !response->content_type || is_image(response))
        return false;
    if (response->stream)
        return response->length > 0;
    return response->body.size >= GZIP_BYTES_MIN && response->body.size <= GZIP_BYTES_MAX;
}

/// Compresses a response if the client accepts that. The ETag stays the document's digest.
/// @param compressed Receives the body, unless that is a download.
static void encode(struct http_response *response, char fields[HTTP_FIELDS_BYTES_MAX],
                   struct weft_buffer *compressed, const struct http_head *head)
{
    bool gzip = head->method != HTTP_HEAD && !head->old &&
                http_takes_gzip(head->fields[HTTP_ACCEPT_ENCODING]);
    if (gzip && !response->stream) {
        gzip = gzip_put(compressed, &(struct gzip){0}, response->body, true) &&
               compressed->size < response->body.size;
        if (gzip) {
            response->body = span_of_buffer(compressed);
            response->buffer = compressed;
        }
    }
    response->gzip = gzip && response->stream;
    size_t size = strlen(fields);
    snprintf(fields + size, HTTP_FIELDS_BYTES_MAX - size, "Vary: Accept-Encoding\r\n%s",
             gzip ? "Content-Encoding: gzip\r\n" : "");
}

bool http_requests_locate(char fields[HTTP_FIELDS_BYTES_MAX], struct http_connection *connection,
                          struct span start, struct span rest)
{
    struct span query = http_request_head(connection)->query;
    size_t used = strlen(fields);
    int size = snprintf(fields + used, HTTP_FIELDS_BYTES_MAX - used, "Location: %.*s%.*s%s%.*s\r\n",
                        (int)start.size, (const char *)start.data, (int)rest.size,
                        (const char *)rest.data, query.size > 0 ? "?" : "", (int)query.size,
                        query.size > 0 ? (const char *)query.data : "");
    if (used + (size_t)size < HTTP_FIELDS_BYTES_MAX)
        return true;
    http_problem(connection, 400, WIRE_BAD_REQUEST, "the address is too long to redirect", NULL);
    return false;
}

void http_requests_respond(struct http_requests *requests, struct request_id id,
                           const struct node_response *response)
{
    struct http_requests_slot *slot = find(requests, id);
    if (!slot)
        return; // the client has left
    struct http_connection *connection = slot->connection;
    if (!response->stream)
        give_back(requests, slot);
    if (slot->callback)
        slot->callback(slot->context, connection, response);
    else
        http_requests_forward(requests, connection, response);
}

void http_requests_forward(const struct http_requests *requests, struct http_connection *connection,
                           const struct node_response *response)
{
    char fields[HTTP_FIELDS_BYTES_MAX];
    struct span path = http_request_head(connection)->path;
    write_fields(fields, response, requests->secret);
    if (response->location &&
        !http_requests_locate(fields, connection, span_of_text(response->location),
                              (struct span){path.data + 1, path.size - 1}))
        return;
    if (response->status >= 400 && response->body.size == 0) {
        http_problem(connection, response->status, http_problem_code(response->status), "", fields);
        return;
    }
    struct http_response out = {.status = response->status,
                                .content_type = response->content_type,
                                .body = response->body,
                                .buffer = response->buffer,
                                .fields = fields,
                                .stream = response->stream,
                                .length = response->length,
                                .held_bytes = response->held_bytes};
    struct weft_buffer compressed;
    weft_buffer_init(&compressed, NULL);
    if (is_worth_compressing(response))
        encode(&out, fields, &compressed, http_request_head(connection));
    http_respond(connection, &out);
    weft_buffer_finish(&compressed);
}

bool http_requests_stream(struct http_requests *requests, struct request_id id, struct span piece)
{
    struct http_requests_slot *slot = find(requests, id);
    return slot && http_stream(slot->connection, piece);
}

void http_requests_stream_end(struct http_requests *requests, struct request_id id)
{
    struct http_requests_slot *slot = find(requests, id);
    if (slot) {
        struct http_connection *connection = slot->connection;
        give_back(requests, slot);
        http_stream_end(connection);
    }
}
