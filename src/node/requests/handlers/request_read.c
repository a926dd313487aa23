// SPDX-License-Identifier: MIT
// Requests that read a document: its text, history, digest and times.
#include <stdio.h>
#include <string.h>

#include "base/spans.h"
#include "base/utf8.h"
#include "codec/version_vector.h"
#include "node/access/principal.h"
#include "node/basics/json.h"
#include "node/requests/base_version.h"
#include "node/requests/export.h"
#include "node/requests/request.h"
#include "node/requests/text_download.h"
#include "node/rooms/room.h"
#include "node/storage/doc_store.h"
#include "node/storage/documents_in_memory.h"
#include "node/storage/listing_summary.h"

/// Writes {"times":{"AGENT":[[NEXT,SECOND],...],...}}: when the operations before NEXT arrived,
/// starting at the last step.
static void put_times(struct json *json, const struct times *times)
{
    uint64_t agent = 0;
    json_raw(json, "{\"times\":{");
    for (size_t i = 0; i < times_count(times); i++) {
        const struct times_step *step = times_at(times, i);
        char text[64];
        if (step->agent != agent) {
            snprintf(text, sizeof(text), "%s\n\"%016llx\":[", agent ? "]," : "",
                     (unsigned long long)step->agent);
            json_raw(json, text);
        }
        snprintf(text, sizeof(text), "%s[%llu,%llu]", step->agent == agent ? "," : "",
                 (unsigned long long)step->next, (unsigned long long)step->second);
        json_raw(json, text);
        agent = step->agent;
    }
    json_raw(json, agent ? "]}}" : "}}");
}

void handle_get_times(struct node *node, struct request_id id, const struct request_params *params,
                      struct room *room)
{
    (void)params;
    struct weft_buffer body;
    struct weft_digest digest;
    weft_buffer_init(&body, &node->allocator);
    struct json json = {&body, false};
    put_times(&json, &room->times);
    json.failed |= weft_doc_digest(&digest, room->doc) != WEFT_OK;
    struct response_headers headers = response_headers_of(&room->head.epoch, &digest);
    headers.etag[0] = '\0'; // times may become known later, without an edit
    request_respond_json(node, id, 200, &json, &headers, NULL);
}

#define TEXT_TYPE "text/plain; charset=utf-8"

/// Responds with 304 if the requester has this state already.
/// @return Whether it responded.
static bool respond_unchanged(struct node *node, struct request_id id,
                              const struct request_params *params, const char *type,
                              const struct response_headers *headers, const char *durability)
{
    if (params->has.size == 0 || !span_equal(params->has, span_of_text(headers->etag)))
        return false;
    request_respond(node, id, 304, type, (struct span){0}, headers, durability);
    return true;
}

/// Responds if the text is not needed, because the requester has it or only wants its size.
/// @return Whether it responded.
static bool respond_without_text(struct node *node, struct request_id id,
                                 const struct request_params *params, uint64_t text_size,
                                 const struct response_headers *headers, const char *durability)
{
    if (respond_unchanged(node, id, params, TEXT_TYPE, headers, durability))
        return true;
    if (params->is_head)
        request_respond(node, id, 200, TEXT_TYPE, (struct span){NULL, (size_t)text_size}, headers,
                        durability);
    return params->is_head;
}

/// Returns whether a response has X-Weft-Version. Its agents are part of the history, so it needs
/// the right to read that.
static bool has_token(const struct node *node, const struct request_params *params)
{
    return params->limit == 0 &&
           principal_right(node, params->principal, params->document) >= RIGHT_READ;
}

/// Returns whether the plain text in a response lacks what is only suggested. Otherwise it is the
/// text in which positions count.
static bool hides_suggestions(const struct node *node, const struct request_params *params)
{
    return params->hides_suggestions || request_only_views(node, params);
}

bool request_read_stored_text(struct node *node, struct request_id id,
                              const struct request_params *params)
{
    const struct document *document = documents_find(node, params->document);
    struct doc_store_head stored;
    struct span text;
    if ((document && document->room) || params->format != DOC_FORMAT_TEXT)
        return false;
    if (doc_store_head(&stored, &node->storage.doc_store, params->document) ||
        stored.structure_size == 0 || document_last(document) > stored.through ||
        (stored.trashed && request_only_views(node, params)) ||
        (stored.rich && hides_suggestions(node, params)))
        return false;

    struct response_headers headers = response_headers_of(&stored.epoch, &stored.digest);
    if (has_token(node, params)) {
        if (!base_write_stored_token(&node->version, node, params->document, &stored))
            return false;
        headers.version = span_of_buffer(&node->version);
    }
    if (respond_without_text(node, id, params, stored.text_size, &headers, "durable"))
        return true;

    if (stored.text_size > DOWNLOAD_STORED_BYTES_MAX ||
        doc_store_text(&text, &node->storage.doc_store, &stored, params->document))
        return false;
    if (params->limit > 0 && span_begins(text, span_of_text("\n")))
        return false; // it may be rich, and then its beginning needs the formatting

    uint64_t size;
    if (params->limit > 0 && utf8_take(&size, text, params->limit))
        text.size = (size_t)size;
    request_respond(node, id, 200, TEXT_TYPE, text, &headers, "durable");
    return true;
}

/// Responds with the first `length` scalars of the text, without what is only suggested.
static void respond_accepted(struct node *node, struct request_id id, const struct weft_doc *doc,
                             uint64_t length, const struct response_headers *headers,
                             const char *durability)
{
    struct weft_buffer body;
    weft_buffer_init(&body, &node->allocator);
    if (format_write_accepted(&body, doc, length, UINT64_MAX))
        request_refuse_memory(node, id);
    else
        request_respond_large(node, id, TEXT_TYPE, &body, headers, durability);
    weft_buffer_finish(&body);
}

static void respond_format(struct node *node, struct request_id id,
                           const struct request_params *params, struct room *room,
                           struct response_headers headers, const char *durability)
{
    const struct format_names *names = &format_names[params->format];
    struct export_options options = {
        .format = params->format,
        .is_for_viewer = request_only_views(node, params),
        .hides_folder = !principal_sees_folder(node, params->principal, params->document)};
    bool unchanged = span_equal(params->has, span_of_text(headers.etag));
    snprintf(headers.etag + ETAG_BYTES - 1, ETAG_SUFFIX_BYTES, "-%s", names->name);
    if (unchanged)
        request_respond(node, id, 304, names->content_type, (struct span){0}, &headers, durability);
    else
        export_respond(node, id, params, room, &options, &headers, durability);
}

void handle_get_text(struct node *node, struct request_id id, const struct request_params *params,
                     struct room *room)
{
    struct weft_buffer body;
    struct weft_digest digest;
    if (request_is_hidden(node, params, room->doc)) {
        request_refuse_deleted(node, id, &room->head.epoch, "this document is in the trash");
        return;
    }

    if (weft_doc_digest(&digest, room->doc)) {
        request_refuse(node, id, WIRE_INTERNAL, NULL);
        return;
    }
    struct response_headers headers = response_headers_of(&room->head.epoch, &digest);
    const char *durability = room_on_disk(room) ? "durable" : NULL;
    if (has_token(node, params)) {
        base_write_token(&node->version, room, (struct span){0});
        headers.version = span_of_buffer(&node->version);
    }

    if (params->format != DOC_FORMAT_TEXT) {
        respond_format(node, id, params, room, headers, durability);
        return;
    }

    if (params->limit > 0 && request_respond_beginning(node, id, params, room, &headers))
        return;
    uint64_t length = weft_doc_length(room->doc, WEFT_SCALARS);
    bool is_cut = params->limit > 0 && params->limit < length;
    if (is_cut || (hides_suggestions(node, params) && format_has_suggested_text(room->doc))) {
        if (!respond_unchanged(node, id, params, TEXT_TYPE, &headers, durability))
            respond_accepted(node, id, room->doc, is_cut ? params->limit : length, &headers,
                             durability);
        return;
    }

    uint64_t text_size = weft_doc_length(room->doc, WEFT_UTF8);
    if (respond_without_text(node, id, params, text_size, &headers, durability))
        return;
    if (download_suits(params, room->doc)) {
        download_begin(node, id, params, room, &headers);
        return;
    }

    weft_buffer_init(&body, &node->allocator);
    if (weft_doc_text(&body, room->doc))
        request_refuse(node, id, WIRE_INTERNAL, NULL);
    else
        request_respond_large(node, id, TEXT_TYPE, &body, &headers, durability);
    weft_buffer_finish(&body);
}

void handle_get_newer_text(struct node *node, struct request_id id,
                           const struct request_params *params, struct room *room)
{
    enum weft_status status = base_find(&node->version, node, room, params->base);
    if (status)
        base_refuse(node, id, room, status);
    else
        handle_get_text(node, id, params, room);
}

/// @param known The version vector of what the requester has, or empty.
static void respond_delta(struct node *node, struct request_id id,
                          const struct request_params *params, struct room *room, struct span known)
{
    struct export_options options = {.kind = EXPORT_HISTORY, .version = known};
    struct weft_digest digest;
    if (weft_doc_digest(&digest, room->doc)) {
        request_refuse(node, id, WIRE_INTERNAL, NULL);
        return;
    }
    struct response_headers headers = response_headers_of(&room->head.epoch, &digest);
    const char *durability = room_on_disk(room) ? "durable" : NULL;
    base_write_token(&node->version, room, (struct span){0});
    headers.version = span_of_buffer(&node->version);
    if (!respond_unchanged(node, id, params, export_content_type(&options), &headers, durability))
        export_respond(node, id, params, room, &options, &headers, durability);
}

void handle_get_delta(struct node *node, struct request_id id, const struct request_params *params,
                      struct room *room)
{
    struct weft_buffer known;
    weft_buffer_init(&known, &node->allocator);
    enum weft_status status =
        params->base.size > 0 ? base_find(&known, node, room, params->base) : WEFT_OK;
    if (status)
        base_refuse(node, id, room, status);
    else
        respond_delta(node, id, params, room, span_of_buffer(&known));
    weft_buffer_finish(&known);
}

void handle_find_delta(struct node *node, struct request_id id, const struct request_params *params,
                       struct room *room)
{
    if (version_check(params->body))
        request_refuse(node, id, WIRE_BAD_REQUEST, "the body is not a version vector");
    else
        respond_delta(node, id, params, room, params->body);
}

void handle_get_digest(struct node *node, struct request_id id, const struct request_params *params,
                       struct room *room)
{
    (void)params;
    request_respond_state(node, id, 200, room, UINT32_MAX, NULL,
                          room_on_disk(room) ? "durable" : NULL);
}
