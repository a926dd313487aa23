// SPDX-License-Identifier: MIT
// Requests that read: text, history, digest, lists.
#include <stdio.h>
#include <string.h>

#include "base/utf8.h"
#include "node/basics/epoch_hex.h"
#include "node/basics/json.h"
#include "node/requests/changes.h"
#include "node/requests/download.h"
#include "node/requests/request.h"
#include "node/requests/watch.h"
#include "node/rooms/room.h"
#include "node/storage/doc_store.h"
#include "node/storage/documents.h"

// ------------------------------------------------------------------------------------ one document

/// Writes {"times":{"AGENT":[[NEXT,SECOND],...],...}}: when the operations before NEXT arrived,
/// starting at the last step.
static void put_times(struct json *json, const struct times *times)
{
    uint64_t agent = 0;
    json_raw(json, "{\"times\":{");
    for (size_t i = 0; i < times_count(times); i++) {
        const struct times_step *mark = times_at(times, i);
        char text[64];
        if (mark->agent != agent) {
            snprintf(text, sizeof(text), "%s\n\"%016llx\":[", agent ? "]," : "",
                     (unsigned long long)mark->agent);
            json_raw(json, text);
        }
        snprintf(text, sizeof(text), "%s[%llu,%llu]", mark->agent == agent ? "," : "",
                 (unsigned long long)mark->next, (unsigned long long)mark->second);
        json_raw(json, text);
        agent = mark->agent;
    }
    json_raw(json, agent ? "]}}" : "}}");
}

static void respond_times(struct node *node, struct request_id id, struct room *room)
{
    struct weft_buffer body;
    struct weft_digest digest;
    weft_buffer_init(&body, &node->allocator);
    struct json json = {&body, false};
    put_times(&json, &room->times);
    json.failed |= weft_doc_digest(&digest, room->doc) != WEFT_OK;
    struct request_head head = request_head_of(&room->head.epoch, &digest);
    head.etag[0] = '\0'; // times may become known later, without an edit
    request_respond_json(node, id, 200, &json, &head, NULL);
}

static void respond_labels(struct node *node, struct request_id id, struct room *room)
{
    struct weft_buffer body;
    struct weft_digest digest;
    weft_buffer_init(&body, &node->allocator);
    struct json json = {&body, false};
    json.failed = weft_doc_digest(&digest, room->doc) || !request_put_labels(node, &json, room);
    struct request_head head = request_head_of(&room->head.epoch, &digest);
    request_respond_json(node, id, 200, &json, &head, room_on_disk(room) ? "durable" : NULL);
}

static const char *type_of(const struct request_params *params)
{
    return params->verb == NODE_ASK_TEXT ? "text/plain; charset=utf-8" : "application/octet-stream";
}

/// Answers requests that need no body, because the requester has it already or asks only for its
/// size. Does not read the text.
static bool respond_without_body(struct node *node, struct request_id id,
                                 const struct request_params *params, uint64_t text_size,
                                 const struct request_head *head, const char *durability)
{
    bool same = params->has.size > 0 && span_equal(params->has, span_of_text(head->etag));
    if (!same && (!params->head || params->verb != NODE_ASK_TEXT))
        return false;
    struct span size = {NULL, same ? 0 : (size_t)text_size};
    request_respond(node, id, same ? 304 : 200, type_of(params), size, head, durability);
    return true;
}

/// Answers with the text record, if nothing was journaled since. Nothing has to be decoded then.
static bool read_cold_text(struct node *node, struct request_id id,
                           const struct request_params *params)
{
    const struct document *document = documents_find(node, params->document);
    struct doc_store_head head;
    struct span text;
    if (document && document->room)
        return false;
    if (doc_store_head(&head, &node->storage.doc_store, params->document) ||
        head.structure_size == 0 || document_last(document) > head.through)
        return false;
    struct request_head headers = request_head_of(&head.epoch, &head.digest);
    if (respond_without_body(node, id, params, head.text_size, &headers, "durable"))
        return true;
    if (doc_store_text(&text, &node->storage.doc_store, &head, params->document))
        return false;
    uint64_t size;
    if (params->limit > 0 && utf8_take(&size, text, params->limit))
        text.size = (size_t)size;
    request_respond(node, id, 200, type_of(params), text, &headers, "durable");
    return true;
}

struct reading {
    struct weft_buffer *out;
    enum weft_status status;
};

static void read_piece(void *context, const uint8_t *text, size_t size)
{
    struct reading *reading = context;
    if (reading->status == WEFT_OK)
        reading->status = weft_buffer_append(reading->out, text, size);
}

static enum weft_status read_text(struct weft_buffer *out, const struct weft_doc *doc,
                                  uint32_t limit)
{
    uint64_t length = weft_doc_length(doc, WEFT_SCALARS);
    if (limit == 0 || limit >= length)
        return weft_doc_text(out, doc);
    struct reading reading = {out, WEFT_OK};
    enum weft_status status = weft_doc_read(doc, WEFT_SCALARS, 0, limit, read_piece, &reading);
    return status ? status : reading.status;
}

static void respond_document(struct node *node, struct request_id id,
                             const struct request_params *params, struct room *room)
{
    struct weft_buffer body;
    struct weft_digest digest;
    if (weft_doc_digest(&digest, room->doc)) {
        request_refuse(node, id, WIRE_INTERNAL, NULL);
        return;
    }
    struct request_head head = request_head_of(&room->head.epoch, &digest);
    const char *durability = room_on_disk(room) ? "durable" : NULL;
    uint64_t text_size = weft_doc_length(room->doc, WEFT_UTF8);
    if (respond_without_body(node, id, params, text_size, &head, durability))
        return;
    if (download_suits(params, room->doc)) {
        download_begin(node, id, params, room, &head);
        return;
    }
    weft_buffer_init(&body, &node->allocator);
    if (params->verb == NODE_ASK_TEXT ? read_text(&body, room->doc, params->limit)
                                      : weft_doc_delta_since(&body, room->doc, NULL, 0))
        request_refuse(node, id, WIRE_INTERNAL, NULL);
    else
        request_respond_large(node, id, type_of(params), &body, &head, durability);
    weft_buffer_finish(&body);
}

static bool read_document(struct node *node, struct request_id id,
                          const struct request_params *params)
{
    struct room *room;
    if (params->verb == NODE_ASK_TEXT && read_cold_text(node, id, params))
        return true;
    enum weft_status status = room_open(node, params->document, &room);
    if (status) {
        request_refuse(node, id, status == WEFT_MALFORMED ? WIRE_QUARANTINED : WIRE_INTERNAL, NULL);
        return true;
    }
    if (!room_clean(room))
        return false;
    if (params->verb == NODE_ASK_WATCH) {
        watch_begin(node, id, params, room);
    } else if (weft_doc_stats(room->doc).atoms == 0) {
        request_refuse(node, id, WIRE_NO_DOCUMENT, NULL);
    } else if (params->verb == NODE_ASK_PAST) {
        request_past(node, id, params, room);
    } else if (params->verb == NODE_ASK_LABELS) {
        respond_labels(node, id, room);
    } else if (params->verb == NODE_ASK_TIMES) {
        respond_times(node, id, room);
    } else if (params->verb == NODE_ASK_DIGEST) {
        request_respond_state(node, id, 200, room, UINT32_MAX,
                              room_on_disk(room) ? "durable" : NULL);
    } else {
        respond_document(node, id, params, room);
    }
    room_settle(node, room);
    return true;
}

// --------------------------------------------------------------------------------- recovery copies

#define RECOVERY_EPOCH_DIGITS (2 * WIRE_EPOCH_SIZE)

struct listing {
    struct json *json;
    uint32_t count;
    uint32_t limit;
    uint64_t bytes; // size of the copies so far
    bool more;
    uint8_t last[RECOVERY_EPOCH_DIGITS + RECORD_NAME_BYTES_MAX]; // where the next page continues
    size_t last_size;
};

static bool recovery_visit(void *context, const struct doc_store_recovery *copy)
{
    struct listing *listing = context;
    struct json *json = listing->json;
    json_raw(json, listing->count++ ? ",\n{" : "\n{");
    json_add_string(json, "document", copy->document);
    json_add_epoch(json, "epoch", &copy->epoch);
    json_add_u64(json, "parts", copy->parts);
    json_add_u64(json, "bytes", copy->bytes);
    json_add_u64(json, "wall_ms", copy->wall_ms);
    json_raw(json, "}");
    epoch_hex((char *)listing->last, &copy->epoch); // the name overwrites the NUL
    memcpy(listing->last + RECOVERY_EPOCH_DIGITS, copy->document.data, copy->document.size);
    listing->last_size = RECOVERY_EPOCH_DIGITS + copy->document.size;
    listing->bytes += copy->bytes;
    listing->more = listing->count == listing->limit || listing->bytes >= LIST_RECOVERY_BYTES;
    return !json->failed && !listing->more;
}

/// Reads where a page of recovery copies ended: the epoch's digits, then the document's name.
static bool read_after(struct doc_store_recovery *after_out, struct span text)
{
    after_out->document =
        (struct span){text.data + RECOVERY_EPOCH_DIGITS, text.size - RECOVERY_EPOCH_DIGITS};
    return epoch_from_hex(&after_out->epoch, (struct span){text.data, RECOVERY_EPOCH_DIGITS}) &&
           record_name_valid(after_out->document);
}

static void read_recoveries(struct node *node, struct request_id id,
                            const struct request_params *params)
{
    struct weft_buffer body;
    struct doc_store_recovery after;
    bool goes_on = params->after.size > 0;
    if (goes_on &&
        (params->after.size <= RECOVERY_EPOCH_DIGITS || !read_after(&after, params->after))) {
        request_refuse(node, id, WIRE_BAD_REQUEST, LIST_AFTER_WRONG);
        return;
    }
    weft_buffer_init(&body, &node->allocator);
    struct json json = {&body, false};
    struct listing listing = {.json = &json, .limit = request_list_limit(params)};
    json_raw(&json, "{\"recovery\":[");
    if (doc_store_recoveries(&node->storage.doc_store, params->document, goes_on ? &after : NULL,
                             recovery_visit, &listing))
        json.failed = true;
    request_put_next(&json, listing.more ? (struct span){listing.last, listing.last_size}
                                         : (struct span){0});
    request_respond_json(node, id, 200, &json, NULL, NULL);
}

static void read_recovery(struct node *node, struct request_id id,
                          const struct request_params *params)
{
    struct request_head head = {0};
    struct weft_epoch epoch;
    struct weft_buffer body;
    if (!epoch_from_hex(&epoch, params->after)) {
        request_refuse(node, id, WIRE_BAD_REQUEST, "epoch must be the 48 hex digits of an epoch");
        return;
    }
    weft_buffer_init(&body, &node->allocator);
    enum weft_status status = doc_store_recovery_text(
        &body, &node->storage.doc_store, params->document, &epoch, RECOVERY_READ_BYTES);
    if (status) {
        request_refuse(node, id, request_code_of(status),
                       status == WEFT_NOT_FOUND ? "no such recovery copy"
                       : status == WEFT_LIMIT ? "read it from the directory: weft recovery cat DIR"
                                              : NULL);
    } else {
        epoch_hex(head.epoch, &epoch);
        request_audit(node, params, id, &epoch, false);
        request_respond(node, id, 200, "text/plain; charset=utf-8", span_of_buffer(&body), &head,
                        "durable");
    }
    weft_buffer_finish(&body);
}

bool request_read(struct node *node, struct request_id id, const struct request_params *params)
{
    switch (params->verb) {
    case NODE_ASK_LIST:
        request_list(node, id, params);
        return true;
    case NODE_ASK_CHANGES:
        changes_begin(node, id, params);
        return true;
    case NODE_ASK_RECOVERY_LIST:
        read_recoveries(node, id, params);
        return true;
    case NODE_ASK_RECOVERY_TEXT:
        read_recovery(node, id, params);
        return true;
    case NODE_ASK_ACCESS:
        request_respond_access(node, id);
        return true;
    case NODE_ASK_MEMBERS:
    case NODE_ASK_STATUS:
        request_members(node, id, params->who, params->verb == NODE_ASK_STATUS);
        return true;
    case NODE_ASK_TEXT:
    case NODE_ASK_PAST:
    case NODE_ASK_DELTA:
    case NODE_ASK_DIGEST:
    case NODE_ASK_LABELS:
    case NODE_ASK_TIMES:
    case NODE_ASK_WATCH:
        return read_document(node, id, params);
    default:
        request_refuse(node, id, WIRE_BAD_REQUEST, "verb");
        return true;
    }
}
