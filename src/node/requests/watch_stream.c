// SPDX-License-Identifier: MIT
// Implements node/requests/watch_stream.h.
#include "node/requests/watch_stream.h"

#include <assert.h>
#include <string.h>

#include <weft/rich.h>

#include "base/spans.h"
#include "base/utf8.h"
#include "node/basics/epoch_hex.h"
#include "node/basics/json.h"
#include "node/requests/request.h"
#include "node/rooms/room.h"
#include "node/storage/listing_summary.h"
#include "rich/formats/viewer.h"

// ------------------------------------------------------------------------------------------ events

static void put_head(struct node *node, struct json *json, const struct room *room,
                     const struct weft_digest *digest, const char *event)
{
    uint8_t token[TOKEN_BYTES];
    room_token(node, room, digest, token);
    json_raw(json, "id: ");
    json_raw_hex(json, token, sizeof(token));
    json_raw(json, "\nevent: ");
    json_raw(json, event);
    json_raw(json, "\ndata: {");
}

/// Returns whether people who may only view a document must not see all of its text.
static bool has_hidden_text(const struct weft_doc *doc)
{
    return summary_is_trashed(doc) || format_has_suggested_text(doc);
}

/// Writes the whole state, except what put_end() adds.
/// @param filtered Leaves out suggested text, or all text if the document is in the trash.
/// @return false if memory runs out.
static bool put_text(struct node *node, struct weft_buffer *out, struct room *room, bool with_text,
                     bool filtered)
{
    struct json json = {out, false};
    struct weft_digest digest;
    struct weft_buffer text;
    if (weft_doc_digest(&digest, room->doc))
        return false;
    put_head(node, &json, room, &digest, "text");
    json_add_string(&json, "document", document_name(room->document));
    json_add_epoch(&json, "epoch", &room->head.epoch);
    json_add_hex(&json, "digest", digest.bytes, sizeof(digest.bytes));
    weft_buffer_init(&text, &node->allocator);
    uint64_t length =
        filtered && summary_is_trashed(room->doc) ? 0 : weft_doc_length(room->doc, WEFT_SCALARS);
    with_text &= length == 0 || weft_doc_length(room->doc, WEFT_UTF8) <= WATCH_TEXT_BYTES_MAX;
    if (with_text && filtered) {
        struct utf8_counts counts = {0};
        json.failed |= format_write_accepted(&text, room->doc, length, UINT64_MAX) != WEFT_OK;
        if (text.size > 0)
            (void)utf8_count(&counts, span_of_buffer(&text));
        length = counts.scalars;
    } else if (with_text) {
        json.failed |= weft_doc_text(&text, room->doc) != WEFT_OK;
    }
    json_add_u64(&json, "length", length);
    json_name(&json, "text");
    if (!with_text)
        json_raw(&json, "null");
    else
        json_put_string(&json, span_of_buffer(&text));
    weft_buffer_finish(&text);
    return !json.failed;
}

/// Checked first, so that a document without notes gets no index of them.
static bool has_notes(const struct weft_doc *doc)
{
    return weft_doc_stats(doc).payload_kinds & 1U << WEFT_RUN_NOTES;
}

struct key_list {
    struct json *json;
    size_t count;
    size_t bytes;
    bool has_private; // a key that viewers may not get
};

static void put_key(void *context, const struct weft_rich_change *change)
{
    struct key_list *list = context;
    struct span key = {change->value.key, change->value.key_size};
    if (change->kind != WEFT_CHANGED_ROOT || span_begins(key, span_of_text("$")))
        return;
    list->has_private |= viewer_may_lack_key(key);
    list->bytes += key.size + 3;
    list->json->failed |= list->bytes > WATCH_TEXT_BYTES_MAX;
    if (list->json->failed)
        return;
    json_raw(list->json, list->count++ == 0 ? ",\"keys\":[" : ",");
    json_put_string(list->json, key);
}

/// @param is_private_out Whether the event names a key that viewers may not get.
/// @return false if memory runs out, or if too many keys have changed.
static bool put_change(struct weft_buffer *out, bool *is_private_out, struct node *node,
                       struct room *room)
{
    struct json json = {out, false};
    struct weft_digest digest;
    if (weft_doc_digest(&digest, room->doc))
        return false;
    put_head(node, &json, room, &digest, "change");
    json_add_hex(&json, "digest", digest.bytes, sizeof(digest.bytes));
    json_raw(&json, ",\"patches\":[");
    json.failed |= weft_buffer_append(out, room->patches.data, room->patches.size) != WEFT_OK;
    json_raw(&json, "]");
    struct key_list keys = {.json = &json};
    if (has_notes(room->doc) && weft_rich_changes(room->doc, WEFT_SCALARS, put_key, &keys))
        return false;
    *is_private_out = keys.has_private;
    if (keys.count > 0)
        json_raw(&json, "]");
    return !json.failed;
}

/// Ends an event. Adds the next seq of the agent that this watcher asked about.
static bool put_end(struct weft_buffer *event, const struct request *request)
{
    struct json json = {event, false};
    if (request->params.agent)
        json_add_u64(&json, "next", weft_doc_next_seq(request->room->doc, request->params.agent));
    json_raw(&json, "}\n\n");
    return !json.failed;
}

/// Sends an event with an end for this watcher.
static void send(struct node *node, struct request *request, struct weft_buffer *event)
{
    assert(request->state == REQUEST_WATCHING && !request->blocked);
    size_t size = event->size;
    request->behind = !put_end(event, request);
    if (!request->behind)
        request->blocked =
            !node->transport->stream(node->transport, request->id, span_of_buffer(event));
    event->size = size;
}

static void remember_sent(struct room *room)
{
    if (weft_doc_digest(&room->sent, room->doc) ||
        (has_notes(room->doc) && weft_rich_changes(room->doc, WEFT_SCALARS, NULL, NULL)))
        room->patches_lost = true; // no memory: send the whole text next time
}

/// Returns whether there is news. Some edits leave the text unchanged, for instance when two people
/// delete the same words. The new digest is sent nevertheless, because If-Match is compared with
/// it.
static bool has_news(struct room *room)
{
    struct weft_digest digest;
    if (room->patches_lost || room->patches.size > 0)
        return true;
    return weft_doc_digest(&digest, room->doc) == WEFT_OK &&
           memcmp(&digest, &room->sent, sizeof(digest)) != 0;
}

/// Sends the changes to everybody who is not blocked, and the whole text to those who missed
/// something or may not see all of it.
void watch_flush(struct node *node, struct room *room)
{
    struct weft_buffer change;
    struct weft_buffer texts[2]; // complete and filtered
    if (list_is_empty(&room->watchers) || !room_is_publishable(room) || room_load(node, room) ||
        !has_news(room))
        return;

    weft_buffer_init(&change, &node->allocator);
    weft_buffer_init(&texts[0], &node->allocator);
    weft_buffer_init(&texts[1], &node->allocator);
    bool is_private = false;
    bool lost = room->patches_lost || !put_change(&change, &is_private, node, room);
    bool hides = node->guard && has_hidden_text(room->doc);

    for (struct list_node *link = room->watchers.first; link; link = link->next) {
        struct request *request = LIST_ITEM(link, struct request, stream);
        bool filtered = hides && request_only_views(node, &request->params);
        struct weft_buffer *text = &texts[filtered];
        request->behind |= lost || request->blocked || filtered || request->filtered;
        request->behind |= is_private && request_only_views(node, &request->params);
        request->filtered = filtered;
        if (request->blocked)
            continue;
        if (!request->behind)
            send(node, request, &change);
        else if (text->size > 0 || put_text(node, text, room, true, filtered))
            send(node, request, text);
    }

    room->patches.size = 0;
    room->patches_lost = false;
    remember_sent(room);
    weft_buffer_finish(&change);
    weft_buffer_finish(&texts[0]);
    weft_buffer_finish(&texts[1]);
}

// ----------------------------------------------------------------------------------------- streams

static bool is_current(struct room *room, struct span token)
{
    struct weft_digest digest;
    char etag[ETAG_BYTES];
    if (token.size != 2 * (size_t)TOKEN_BYTES || weft_doc_digest(&digest, room->doc))
        return false;
    request_etag(etag, &digest);
    return span_equal((struct span){token.data + 2 * 16, ETAG_BYTES - 1},
                      (struct span){(const uint8_t *)etag, ETAG_BYTES - 1});
}

/// Starts a stream. If `params->since` is a current token, the text is left out.
void handle_watch_document(struct node *node, struct request_id id,
                           const struct request_params *params, struct room *room)
{
    assert(room_is_publishable(room) && room->doc);
    struct weft_buffer text;
    struct request *request = request_create(node, id, params);
    if (!request)
        return;
    weft_buffer_init(&text, &node->allocator);
    request->room = room;
    room_pin(node, room);
    request->filtered = request_only_views(node, params) && has_hidden_text(room->doc);
    if (!put_text(node, &text, room, !is_current(room, params->since), request->filtered) ||
        !put_end(&text, request)) {
        request_fail_memory(node, request);
        weft_buffer_finish(&text);
        return;
    }
    char epoch[2 * WIRE_EPOCH_SIZE + 1];
    struct node_response response = {
        .status = 200, .content_type = "text/event-stream", .stream = true};
    epoch_hex(epoch, &room->head.epoch);
    response.epoch = span_of_text(epoch);
    response.body = span_of_buffer(&text);
    watch_flush(node, room); // earlier changes are not for this watcher
    remember_sent(room);
    request->state = REQUEST_WATCHING;
    list_prepend(&room->watchers, &request->stream);
    node->metrics.watchers++;
    room_collect_patches(room);
    node->transport->respond(node->transport, id, &response);
    weft_buffer_finish(&text);
}

void watch_end(struct node *node, struct request *request)
{
    struct room *room = request->room;
    assert(request->state == REQUEST_WATCHING && node->metrics.watchers > 0);
    list_remove(&room->watchers, &request->stream);
    node->metrics.watchers--;
    if (list_is_empty(&room->watchers)) {
        weft_buffer_finish(&room->patches);
        room->patches_lost = false;
        room_collect_patches(room);
    }
    request_destroy(node, request);
}

void watch_writable(struct node *node, struct request *request)
{
    struct weft_buffer text;
    if (!request->behind || !room_is_publishable(request->room) || !request->room->doc ||
        request->room->patches.size > 0)
        return; // it gets the text with the next change
    weft_buffer_init(&text, &node->allocator);
    request->filtered =
        request_only_views(node, &request->params) && has_hidden_text(request->room->doc);
    if (put_text(node, &text, request->room, true, request->filtered))
        send(node, request, &text);
    weft_buffer_finish(&text);
}
