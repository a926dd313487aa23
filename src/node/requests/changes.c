// SPDX-License-Identifier: MIT
// Implements node/requests/changes.h.
#include "node/requests/changes.h"

#include <assert.h>
#include <string.h>

#include "base/hex.h"
#include "base/spans.h"
#include "node/access/principal.h"
#include "node/basics/basics.h"
#include "node/basics/json.h"
#include "node/cluster/compare.h"
#include "node/cluster/pull.h"
#include "node/requests/request.h"
#include "node/storage/feeds.h"
#include "node/storage/journal.h"

/// How far a follower has got: a checkpoint of this node's journal.
struct changes_place {
    uint64_t incarnation; // 0: nothing yet
    uint64_t number;
    uint64_t next_ms;          // when the next round may start
    uint64_t round_end;        // the checkpoint at which this round ends
    struct weft_buffer cursor; // where its next page starts; empty: no round is in progress
    bool sent;                 // at least one round has ended
};

// ------------------------------------------------------------------------------------------ places

/// Writes a place as text: the page of a comparison without documents, in hex.
static void put_place(struct node *node, struct json *json, uint64_t number)
{
    struct peer_message place = {.type = PEER_CHANGED,
                                 .response = PEER_STATUS_OK,
                                 .checkpoint_incarnation = node->storage.incarnation,
                                 .checkpoint = number};
    struct pack_writer writer = node_begin_message(node, &place);
    pack_array(&writer, 0);
    feeds_put_list(node, &writer, true, FEEDS_NEEDED);
    json->failed |= pack_writer_end(&writer) != WEFT_OK;
    json_raw_hex(json, node->message.data, node->message.size);
}

/// Translates a place of another node, or one that this node does not recognize, to a journal
/// number here.
static uint64_t number_of_feeds(struct node *node, struct peer_list feeds)
{
    uint64_t start;
    feeds_read_list(node, feeds, NULL);
    if (!pull_range_start(node, feeds, &start))
        return 0;
    return start == UINT64_MAX ? journal_synced(node) : start - 1;
}

/// @return false if it is not a place.
static bool read_place(struct changes_place *place, struct node *node, struct span words)
{
    struct peer_message message;
    if (words.size == 0)
        return true;
    place->incarnation = node->storage.incarnation;
    place->number = journal_synced(node);
    if (span_is(words, "now"))
        return true;
    node->message.size = 0;
    if (words.size % 2 != 0 || weft_buffer_reserve(&node->message, words.size / 2) ||
        !hex_decode(node->message.data, words.data, words.size / 2) ||
        peer_decode(&message, (struct span){node->message.data, words.size / 2}) ||
        message.type != PEER_CHANGED)
        return false;
    if (compare_knows(node, message.checkpoint_incarnation, message.checkpoint)) {
        place->incarnation = message.checkpoint_incarnation;
        place->number = message.checkpoint;
    } else {
        place->number = number_of_feeds(node, message.feeds);
        place->incarnation = place->number ? node->storage.incarnation : 0;
    }
    return true;
}

// ----------------------------------------------------------------------------------------- sending

/// Adds the names in a page that the follower asked for and may see.
/// @return How many.
static uint32_t put_names(const struct node *node, struct json *json, const struct request *request,
                          const struct weft_buffer *names)
{
    uint32_t count = 0;
    for (size_t at = 0; at < names->size;) {
        struct span name = span_next(names, &at);
        if (!span_begins(name, request->params.prefix))
            continue;
        if (principal_right(node, request->params.who, name) < RIGHT_VIEW)
            continue;
        json_raw(json, count++ ? "," : "");
        json_put_string(json, name);
    }
    return count;
}

/// Sends a page. The last one of a round includes the follower's new place.
static void send_page(struct node *node, struct request *request, const struct weft_buffer *names)
{
    struct changes_place *place = request->place;
    struct weft_buffer event;
    weft_buffer_init(&event, &node->allocator);
    struct json json = {&event, false};
    bool last = place->cursor.size == 0;
    json_raw(&json, "event: changes\ndata: {\"documents\":[");
    uint32_t count = put_names(node, &json, request, names);
    json_raw(&json, "]}\n");
    if (last) {
        json_raw(&json, "id: ");
        put_place(node, &json, place->round_end);
        json_raw(&json, "\n");
    }
    json_raw(&json, "\n");
    if (!json.failed && (count > 0 || (last && !place->sent)))
        request->blocked =
            !node->transport->stream(node->transport, request->id, span_of_buffer(&event));
    weft_buffer_finish(&event);
}

/// Sends the next page of a round.
/// @return Whether there are more.
static bool send_next_page(struct node *node, struct request *request)
{
    struct changes_place *place = request->place;
    struct peer_message copy = {.checkpoint_incarnation = place->incarnation,
                                .checkpoint = place->number,
                                .cursor = span_of_buffer(&place->cursor)};
    struct weft_buffer names;
    struct weft_buffer cursor;
    weft_buffer_init(&names, &node->allocator);
    weft_buffer_init(&cursor, &node->allocator);
    bool done = compare_names(node, &copy, &names, &cursor) == WEFT_OK;
    if (done) {
        weft_buffer_finish(&place->cursor);
        place->cursor = cursor;
        send_page(node, request, &names);
    } else {
        weft_buffer_finish(&cursor);
    }
    if (done && place->cursor.size == 0) {
        place->incarnation = node->storage.incarnation;
        place->number = place->round_end;
        place->sent = true;
    }
    weft_buffer_finish(&names);
    return done && place->cursor.size > 0;
}

/// @param pages How many may still be sent in this tick; updated.
/// @param end_ms None after this.
static void send_due(struct node *node, struct request *request, uint32_t *pages, uint64_t end_ms)
{
    struct changes_place *place = request->place;
    if (place->cursor.size == 0) {
        uint64_t end = journal_synced(node);
        bool news = !place->sent || end != place->number;
        if (!news || node->now_ms < place->next_ms)
            return;
        place->round_end = end;
        place->next_ms = node->now_ms + CHANGES_MS;
    }
    for (bool more = true; more && *pages > 0 && !request->blocked;) {
        more = send_next_page(node, request);
        *pages = node->clock->now_ms(node->clock) < end_ms ? *pages - 1 : 0;
    }
}

void changes_tick(struct node *node)
{
    struct list *followers = &node->requests.followers;
    const struct list_node *last = followers->last;
    uint32_t pages = CHANGES_PAGES;
    uint64_t end_ms = node->clock->now_ms(node->clock) + CHANGES_TICK_MS;
    for (struct list_node *link = NULL; link != last && pages > 0;) {
        link = list_pop(followers);
        list_append(followers, link); // the next tick begins with those who got nothing
        struct request *request = LIST_ITEM(link, struct request, stream);
        if (!request->blocked)
            send_due(node, request, &pages, end_ms);
    }
}

// ----------------------------------------------------------------------------------------- streams

/// Starts a stream after `params->after`: a place, "now", or nothing, which means all documents.
void handle_watch_changes(struct node *node, struct request_id id,
                          const struct request_params *params)
{
    static const char hello[] = ": the documents that change\n\n";
    struct changes_place place = {0};
    if (!read_place(&place, node, params->after)) {
        request_refuse(node, id, WIRE_BAD_REQUEST,
                       "since must be the id of an event of this stream, or now");
        return;
    }
    struct request *request = request_create(node, id, params);
    if (!request)
        return;
    request->place = node_alloc(node, sizeof(place));
    if (!request->place) {
        request_fail_memory(node, request);
        return;
    }
    *request->place = place;
    weft_buffer_init(&request->place->cursor, &node->allocator);
    request->state = REQUEST_FOLLOWING;
    list_prepend(&node->requests.followers, &request->stream);
    node->metrics.watchers++;
    struct node_response response = {.status = 200,
                                     .content_type = "text/event-stream",
                                     .stream = true,
                                     .body = span_of_text(hello)};
    node->transport->respond(node->transport, id, &response);
}

void changes_end(struct node *node, struct request *request)
{
    assert(request->state == REQUEST_FOLLOWING && node->metrics.watchers > 0);
    list_remove(&node->requests.followers, &request->stream);
    node->metrics.watchers--;
    weft_buffer_finish(&request->place->cursor);
    node_free(node, request->place, sizeof(*request->place));
    request_destroy(node, request);
}
