// SPDX-License-Identifier: MIT
// Implements node/clients/client_delta.h.

#include "node/clients/client_delta.h"
#include "base/endian.h"
#include "codec/delta.h"
#include "node/access/principal.h"
#include "node/access/sender.h"
#include "node/access/shard_map.h"
#include "node/basics/queue.h"
#include "node/clients/client.h"
#include "node/members/members.h"
#include "node/rooms/edit.h"
#include "node/rooms/room.h"
#include "node/storage/journal.h"
#include "node/sync/fetch.h"

#define PASSING_WAIT_MS 1000U // for the members to deliver what a client wants to pass on
#define PASSING_RESET_MS                                                                           \
    10000U // after that, a client passes on edits without waiting for this long

struct refusal client_delta_refusal(enum weft_status status, const struct weft_apply_result *result)
{
    switch (status) {
    case WEFT_OK:
        break;
    case WEFT_MALFORMED:
    case WEFT_UNSUPPORTED:
        return (struct refusal){.code = WIRE_BAD_REQUEST, .reason = METRICS_REJECT_MALFORMED};
    case WEFT_LIMIT:
        return (struct refusal){.code = WIRE_TOO_LARGE, .reason = METRICS_REJECT_LIMIT};
    default:
        return (struct refusal){.code = WIRE_INTERNAL, .reason = METRICS_REJECT_STORAGE};
    }
    if (result->runs_invalid > 0 && result->reason == WEFT_CONFLICT)
        return (struct refusal){.code = WIRE_AGENT_CONFLICT, .reason = METRICS_REJECT_CONFLICT};
    if (result->runs_invalid > 0 && result->reason == WEFT_LIMIT)
        return (struct refusal){.code = WIRE_TOO_LARGE, .reason = METRICS_REJECT_LIMIT};
    if (result->runs_invalid > 0)
        return (struct refusal){.code = WIRE_INVALID_EDIT, .reason = METRICS_REJECT_INVALID};
    if (result->runs_missing > 0)
        return (struct refusal){.code = WIRE_MISSING, .reason = METRICS_REJECT_MISSING};
    return (struct refusal){.code = 0};
}

struct refusal client_delta_admit(struct node *node, struct room *room, struct span delta)
{
    uint32_t code;
    const struct shard *shard = shard_map_redirect(node, document_name(room->document));
    if (shard)
        return (struct refusal){
            .code = WIRE_MOVED, .reason = METRICS_REJECT_MOVED, .detail = shard->url};
    if (!journal_writable(node, &code))
        return (struct refusal){.code = code, .reason = METRICS_REJECT_STORAGE};
    if (room_load(node, room)) {
        return (struct refusal){.code =
                                    room->health == ROOM_DAMAGED ? WIRE_QUARANTINED : WIRE_INTERNAL,
                                .reason = METRICS_REJECT_STORAGE};
    }
    struct weft_delta_extent extent;
    enum weft_status status = weft_delta_measure(&extent, delta.data, delta.size);
    if (status == WEFT_OK && !edit_fits(node, room, delta.size, &code))
        return (struct refusal){.code = code, .reason = METRICS_REJECT_LIMIT};
    if (status == WEFT_OK && !edit_extent_fits(node, room->doc, &extent))
        return (struct refusal){.code = WIRE_TOO_LARGE, .reason = METRICS_REJECT_LIMIT};
    return client_delta_refusal(status, &(struct weft_apply_result){0});
}

/// Returns whether a run is a comment, or the name that an agent gives itself.
static bool is_comment_or_own_name(const struct weft_run *run)
{
    if (run->agent & WEFT_AGENT_RESERVED_BIT)
        return false;
    if (run->kind == WEFT_RUN_AUTHOR)
        return run->text_size > sizeof(run->agent) && endian_get_u64(run->text) == run->agent;
    return run->kind == WEFT_RUN_COMMENTS;
}

/// What the operations of a delta are, if the document lacks them. Clients repeat some that it has.
struct news {
    bool passed_on;     // some are receipts, or belong to another person
    bool only_comments; // all are comments, or the names of their agents
};

static enum weft_status survey(struct news *news_out, struct node *node,
                               const struct queue_item *item, struct span delta)
{
    const struct weft_doc *doc = item->room->doc;
    struct delta_reader reader;
    struct weft_run run;
    uint64_t checked = 0;
    enum weft_status status = delta_reader_init(&reader, &node->allocator, delta);
    if (status)
        return status;
    *news_out = (struct news){.only_comments = true};
    while (!news_out->passed_on && delta_reader_next(&reader, &run) == WEFT_OK) {
        if (run.seq + run.length <= weft_doc_next_seq(doc, run.agent))
            continue;
        news_out->only_comments &= is_comment_or_own_name(&run);
        news_out->passed_on =
            run.kind == WEFT_RUN_RECEIPT ||
            (run.agent != checked && sender_is_other(&item->sender, doc, run.agent));
        checked = run.agent;
    }
    delta_reader_finish(&reader);
    return WEFT_OK;
}

/// Returns whether edits that a client passes on must wait. Usually this node is only a little
/// behind and gets them from a member in a moment, so that they need not be marked as passed on.
static bool await_members(struct node *node, struct subscription *subscription)
{
    if (!subscription || !members_any(node))
        return false;
    if (subscription->passing_ms == 0 ||
        node->now_ms > subscription->passing_ms + PASSING_RESET_MS) {
        subscription->passing_ms = node->now_ms + PASSING_WAIT_MS;
        fetch_behind(node, document_name(subscription->room->document));
    }
    return node->now_ms < subscription->passing_ms;
}

struct refusal client_delta_check_sender(struct node *node, const struct queue_item *item,
                                         struct subscription *subscription, struct span delta)
{
    static const struct refusal missing = {.code = WIRE_MISSING, .reason = METRICS_REJECT_MISSING};
    struct news news;
    if (!item->sender.recorded && !item->comments_only)
        return (struct refusal){0};
    if (item->comments_only && weft_doc_stats(item->room->doc).atoms == 0)
        return missing; // a name alone would create the document
    enum weft_status status = survey(&news, node, item, delta);
    if (status)
        return client_delta_refusal(status, &(struct weft_apply_result){0});
    if (item->comments_only && (news.passed_on || !news.only_comments))
        return (struct refusal){.code = WIRE_FORBIDDEN, .reason = METRICS_REJECT_FORBIDDEN};
    return news.passed_on && await_members(node, subscription) ? missing : (struct refusal){0};
}

void client_delta_stage(struct node *node, const struct queue_item *item, struct weft_mark since,
                        uint64_t by)
{
    struct room *room = item->room;
    if (item->sender.recorded) {
        const struct client *client = client_find(node, item->client);
        struct sender_edit edit = {.since = since, .write_receipts = true, .client = item->client};
        uint32_t rows = weft_doc_mark(room->doc).rows;
        sender_record(node, room, &item->sender, client ? client->principal : NULL, &edit);
        if (weft_doc_mark(room->doc).rows > rows)
            by = 0; // the sender needs the receipts too
    }
    // It may build on what the room has, so it must not be shown before that.
    edit_stage_new(node, room, room_clean(room) ? EDIT_OF_CLIENT : EDIT_MADE_HERE, by);
}
