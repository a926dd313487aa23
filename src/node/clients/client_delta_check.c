// SPDX-License-Identifier: MIT
// Implements node/clients/client_delta_check.h.

#include "node/clients/client_delta_check.h"

#include <string.h>

#include "base/endian.h"
#include "codec/delta.h"
#include "codec/format_level.h"
#include "codec/rich_notes.h"
#include "node/access/principal.h"
#include "node/access/sender_attribution.h"
#include "node/access/shard_map.h"
#include "node/basics/commit_wait_queue.h"
#include "node/clients/client.h"
#include "node/members/members.h"
#include "node/rooms/edit_pipeline.h"
#include "node/rooms/line_quota.h"
#include "node/rooms/memory_budget.h"
#include "node/rooms/room.h"
#include "node/storage/journal.h"
#include "node/sync/fetch_document.h"

#define PASSING_WAIT_MS 1000U // for the members to deliver what a client wants to pass on
#define PASSING_RESET_MS                                                                           \
    10000U // after that, a client passes on edits without waiting for this long

struct refusal client_delta_refusal(enum weft_status status, const struct weft_apply_result *result)
{
    switch (status) {
    case WEFT_OK:
        break;
    case WEFT_UNSUPPORTED:
        return (struct refusal){.code = WIRE_NEWER_FORMAT,
                                .reason = METRICS_REJECT_INVALID,
                                .detail = "another version of weft wrote this delta"};
    case WEFT_MALFORMED:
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

/// Returns why a delta may not be applied, whoever sent it.
/// @param kinds_out Of its runs.
static struct refusal check_room(uint32_t *kinds_out, struct node *node, struct room *room,
                                 struct span delta)
{
    uint32_t code;
    const struct shard *shard = shard_map_redirect(node, document_name(room->document));
    if (shard)
        return (struct refusal){
            .code = WIRE_MOVED, .reason = METRICS_REJECT_MOVED, .detail = shard->url};
    if (!journal_writable(node, &code))
        return (struct refusal){.code = code, .reason = METRICS_REJECT_STORAGE};
    if (room_load(node, room)) {
        return (struct refusal){.code = room->health == ROOM_DAMAGED ? room_damage_code(room)
                                                                     : WIRE_INTERNAL,
                                .reason = METRICS_REJECT_STORAGE};
    }
    if (memory_budget_admit(node, &(struct memory_work){.size = delta.size}))
        return (struct refusal){
            .code = WIRE_TOO_MANY, .reason = METRICS_REJECT_LIMIT, .detail = MEMORY_SHORT_TEXT};
    struct weft_delta_extent extent;
    enum weft_status status = weft_delta_measure(&extent, delta.data, delta.size);
    // A full document must let people delete. The name of their agent comes with that.
    bool shrinks =
        status == WEFT_OK && !(extent.kinds & ~(1U << WEFT_RUN_DELETE | 1U << WEFT_RUN_AUTHOR));
    struct edit_refusal why;
    if (status == WEFT_OK && !edit_fits(node, room, shrinks ? 0 : delta.size, &why))
        return (struct refusal){
            .code = why.code, .reason = METRICS_REJECT_LIMIT, .detail = why.detail};
    if (status == WEFT_OK && !edit_extent_fits(node, room->doc, &extent))
        return (struct refusal){.code = WIRE_TOO_LARGE,
                                .reason = METRICS_REJECT_LIMIT,
                                .detail = edit_too_large(node, room).detail};
    *kinds_out = status == WEFT_OK ? extent.kinds : 0;
    if (status == WEFT_OK)
        status = line_quota_check_delta(node, room, delta, &extent);
    if (status == WEFT_LIMIT)
        return (struct refusal){
            .code = WIRE_TOO_LARGE, .reason = METRICS_REJECT_LIMIT, .detail = LINE_QUOTA_PROBLEM};
    return client_delta_refusal(status, &(struct weft_apply_result){0});
}

/// Returns whether somebody who may only comment may write a run: a comment, or the name with which
/// an agent begins. The agent must be new, or belong to them.
static bool may_comment(const struct queue_item *item, const struct weft_run *run)
{
    const struct weft_doc *doc = item->room->doc;
    struct weft_author owner;
    if ((run->agent & WEFT_AGENT_RESERVED_BIT) ||
        (weft_doc_next_seq(doc, run->agent) > 0 &&
         (weft_doc_find_owner(&owner, doc, run->agent) != WEFT_OK ||
          memcmp(owner.person, item->sender.person, PERSON_BYTES) != 0)))
        return false;
    if (run->kind != WEFT_RUN_AUTHOR)
        return run->kind == WEFT_RUN_COMMENTS;
    return run->seq == 0 && run->text_size > sizeof(run->agent) &&
           endian_get_u64(run->text) == run->agent &&
           weft_name_is_valid(run->text + sizeof(run->agent), run->text_size - sizeof(run->agent));
}

/// What the operations of a delta are, if the document lacks them. Clients repeat some that it has.
struct news {
    bool passed_on; // some are receipts, or belong to another person
    bool creates_comments;
    struct comment_usage comments;
    uint64_t expansion_bytes; // of their notes
    uint64_t checked;         // the last agent whose owner was looked up
};

static struct refusal invalid(const char *detail)
{
    return (struct refusal){
        .code = WIRE_INVALID_EDIT, .reason = METRICS_REJECT_INVALID, .detail = detail};
}

static struct refusal newer(const char *detail)
{
    return (struct refusal){
        .code = WIRE_NEWER_FORMAT, .reason = METRICS_REJECT_INVALID, .detail = detail};
}

/// Returns whether a run leaves enough range for the Lamport times of later edits. They may be
/// ahead of the document's atoms by a fixed amount. So only those atoms count here that the
/// document is sure to have when the run is applied; the rest of its delta may be repeated or
/// invalid.
static bool is_timely(const struct node *node, const struct queue_item *item,
                      const struct weft_run *run)
{
    const struct weft_doc *doc = item->room->doc;
    uint64_t atoms = weft_doc_stats(doc).atoms + run->seq - weft_doc_next_seq(doc, run->agent);
    uint64_t lead = node->limits.document_atoms_max / (item->right < RIGHT_WRITE ? 2 : 1);
    return run->lamport <= atoms + 1 + lead;
}

/// Adds a run to the news, or says why it is refused.
static struct refusal survey_run(struct news *news, struct node *node,
                                 const struct queue_item *item, const struct weft_run *run)
{
    static const struct refusal forbidden = {.code = WIRE_FORBIDDEN,
                                             .reason = METRICS_REJECT_FORBIDDEN};
    struct notes_extent extent;

    if (item->right < RIGHT_WRITE && !may_comment(item, run))
        return forbidden;
    if (!(format_level_kinds(node->cluster.level) >> run->kind & 1))
        return newer("this cluster does not write that kind of operation");
    if (room_is_newer(item->room, item->level))
        return newer("a newer version of weft has edited this document; upgrade to edit it");
    if (!is_timely(node, item, run))
        return client_delta_refusal(WEFT_LIMIT, &(struct weft_apply_result){0});
    if (run->kind >= WEFT_RUN_LABEL && run->kind <= WEFT_RUN_RECEIPT && run->length != 1)
        return invalid("a label, a name or a receipt must be one operation");

    news->passed_on |= item->sender.recorded && run->kind == WEFT_RUN_RECEIPT;
    if (!news->passed_on && run->agent != news->checked)
        news->passed_on = sender_is_other(&item->sender, item->room->doc, run->agent);
    news->checked = run->agent;
    news->comments.agents += run->seq == 0 && item->right < RIGHT_WRITE;

    if (!(WEFT_RICH_KINDS >> run->kind & 1))
        return (struct refusal){0};
    enum weft_status status = notes_measure(&extent, run, &node->allocator);
    if (status == WEFT_MALFORMED)
        return invalid("a run of notes is malformed");
    if (status == WEFT_OK && run->kind == WEFT_RUN_NOTES)
        news->expansion_bytes += extent.expansion_bytes;
    if (status || run->kind != WEFT_RUN_COMMENTS)
        return client_delta_refusal(status, &(struct weft_apply_result){0});

    news->creates_comments |= extent.creates;
    news->comments.notes += run->length + extent.mentions;
    news->comments.value_bytes += extent.value_bytes;
    return extent.sets_shown && item->right < RIGHT_MANAGE ? forbidden : (struct refusal){0};
}

static struct refusal survey(struct news *news_out, struct node *node,
                             const struct queue_item *item, struct span delta)
{
    struct delta_reader reader;
    struct weft_run run;
    struct refusal refusal = {0};
    *news_out = (struct news){0};
    enum weft_status status = delta_reader_init(&reader, &node->allocator, delta);
    if (status)
        return client_delta_refusal(status, &(struct weft_apply_result){0});
    while (!refusal.code && delta_reader_next(&reader, &run) == WEFT_OK)
        if (run.seq + run.length > weft_doc_next_seq(item->room->doc, run.agent))
            refusal = survey_run(news_out, node, item, &run);
    delta_reader_finish(&reader);
    return refusal;
}

static struct refusal check_comments(struct node *node, const struct queue_item *item,
                                     const struct news *news)
{
    const char *problem = NULL;
    bool moderates = item->right >= RIGHT_MANAGE && !news->creates_comments;
    if (moderates || (news->comments.notes == 0 && news->comments.agents == 0))
        return (struct refusal){0};
    struct refusal refusal =
        client_delta_refusal(sender_check_comments(&problem, node, item->room, &item->sender,
                                                   item->right, news->comments),
                             &(struct weft_apply_result){0});
    refusal.detail = problem;
    return refusal;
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

struct refusal client_delta_admit(struct node *node, const struct queue_item *item,
                                  struct subscription *subscription, struct span delta)
{
    static const struct refusal missing = {.code = WIRE_MISSING, .reason = METRICS_REJECT_MISSING};
    struct news news;
    uint32_t kinds = 0;
    struct refusal refusal = check_room(&kinds, node, item->room, delta);
    bool only_text = kinds < 1U << WEFT_RUN_NOTES && !room_is_newer(item->room, item->level);
    if (refusal.code || (only_text && !item->sender.recorded && item->right >= RIGHT_WRITE))
        return refusal;
    if (item->right < RIGHT_WRITE && weft_doc_stats(item->room->doc).atoms == 0)
        return missing; // a name alone would create the document
    refusal = survey(&news, node, item, delta);
    struct edit_refusal why;
    if (!refusal.code && news.expansion_bytes > 0 &&
        !edit_fits(node, item->room, delta.size + news.expansion_bytes, &why))
        refusal = (struct refusal){
            .code = why.code, .reason = METRICS_REJECT_LIMIT, .detail = why.detail};
    if (!refusal.code)
        refusal = check_comments(node, item, &news);
    if (refusal.code)
        return refusal;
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
    edit_stage_new(node, room, room_is_publishable(room) ? EDIT_OF_CLIENT : EDIT_MADE_HERE, by);
}
