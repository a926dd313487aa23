// SPDX-License-Identifier: MIT
// Compares documents: the side that asks. compare_collect.c answers.
#include "node/cluster/compare.h"

#include "node/basics/basics.h"
#include "node/cluster/digests.h"
#include "node/cluster/fetch.h"
#include "node/cluster/members.h"
#include "node/cluster/pull.h"
#include "node/rooms/checkpoint.h"
#include "node/storage/feeds.h"

#define COMPARE_FAILURES_MAX 8U

static struct comparison *find(struct node *node, uint64_t incarnation)
{
    for (uint32_t i = 0; i < COMPARISONS_MAX; i++)
        if (node->cluster.comparisons[i].incarnation == incarnation)
            return &node->cluster.comparisons[i];
    return NULL;
}

void compare_init(struct node *node)
{
    for (uint32_t i = 0; i < COMPARISONS_MAX; i++) {
        weft_buffer_init(&node->cluster.comparisons[i].cursor, &node->allocator);
        weft_buffer_init(&node->cluster.comparisons[i].feeds, &node->allocator);
    }
}

void compare_finish(struct node *node)
{
    for (uint32_t i = 0; i < COMPARISONS_MAX; i++) {
        weft_buffer_finish(&node->cluster.comparisons[i].cursor);
        weft_buffer_finish(&node->cluster.comparisons[i].feeds);
    }
}

void compare_tick(struct node *node)
{
    if (!compare_any(node) && node->now_ms - node->started_ms >= CATCHING_UP_MS)
        node->cluster.caught_up = true; // alone or cut off: it serves the documents it has
}

bool compare_any(const struct node *node)
{
    bool any = false;
    for (uint32_t i = 0; i < COMPARISONS_MAX; i++)
        any |= node->cluster.comparisons[i].incarnation != 0;
    return any;
}

static void reset(struct node *node, struct comparison *comparison)
{
    comparison->inflight = false;
    comparison->cursor.size = 0;
    comparison->feeds.size = 0;
    for (uint32_t i = 0; i < PULLS_MAX; i++) {
        if (node->cluster.pulls[i].kind == PULL_CHANGED &&
            node->cluster.pulls[i].incarnation == comparison->incarnation) {
            // A late page must not be taken for one of the next comparison.
            node->cluster.pulls[i] = (struct pull){0};
        }
    }
    comparison->incarnation = 0;
}

/// Returns whether another comparison may start. It would fetch much the same documents, so it
/// starts only if the others take long.
static bool may_begin(const struct node *node)
{
    for (uint32_t i = 0; i < COMPARISONS_MAX; i++)
        if (node->cluster.comparisons[i].incarnation != 0 &&
            node->now_ms - node->cluster.comparisons[i].started_ms < COMPARISON_PATIENCE_MS)
            return false;
    return true;
}

void compare_begin(struct node *node, struct member *member)
{
    struct comparison *comparison = find(node, 0);
    if (!comparison || find(node, member->incarnation) || !may_begin(node))
        return;
    comparison->incarnation = member->incarnation;
    comparison->first_page = true;
    comparison->pages_done = false;
    comparison->failures = 0;
    comparison->retry_ms = node->now_ms;
    comparison->started_ms = node->now_ms;
    comparison->fetches = 0;
    comparison->feed_count = 0;
    node->metrics.comparisons++;
    node_log(node, NODE_LOG_INFO, "comparison_began", "peer=%s", member->name);
}

static void give_up(struct node *node, struct comparison *comparison)
{
    fetch_cancel(node, comparison->incarnation);
    reset(node, comparison);
}

static void request_page(struct node *node, struct comparison *comparison, struct member *member)
{
    struct peer_message request = {
        .type = PEER_PULL_CHANGED,
        .checkpoint_incarnation = member->checkpoint_incarnation,
        .checkpoint = member->checkpoint,
        .cursor = span_of_buffer(&comparison->cursor),
        .count_max = PULL_PAGE_DOCUMENTS,
    };
    request.self.incarnation = node->storage.incarnation;
    struct pack_writer writer = node_begin_message(node, &request);
    if (pack_writer_end(&writer) == WEFT_OK) {
        comparison->inflight =
            pull_send(node, PULL_CHANGED, member, NULL, span_of_buffer(&node->message));
    }
}

/// Returns whether there is no member worth waiting for: for a while, all connected members have
/// been unsure themselves.
static bool nobody_is_sure(struct node *node)
{
    if (node->cluster.unsure_ms == 0)
        node->cluster.unsure_ms = node->now_ms;
    if (node->now_ms - node->cluster.unsure_ms < UNSURE_PATIENCE_MS)
        return false;
    for (uint32_t i = 0; i < node->cluster.member_count; i++) {
        const struct member *member = node->cluster.members[i];
        if (member->state == MEMBER_HERE && member->pipe_count > 0 && !member->unsure)
            return false;
    }
    return true;
}

/// Ends a comparison. All differences have been fetched, so this node has what the other one had at
/// the beginning.
static void finish(struct node *node, struct comparison *comparison, struct member *member)
{
    struct peer_list list = {pack_reader_of(span_of_buffer(&comparison->feeds)),
                             comparison->feed_count};
    feeds_declare(node, list);
    feeds_read_list(node, list, NULL);
    for (uint32_t i = 0; i < node->storage.feed_count; i++)
        feeds_adopt(node, node->storage.feeds[i], node->storage.feeds[i]->peer_prefix);
    // A member that is sure names at least its own feed.
    member->unsure = comparison->feed_count == 0;
    if (node->cluster.unsure && (!member->unsure || nobody_is_sure(node))) {
        node->cluster.unsure = false;
        checkpoint_drop_damaged(node);
    }
    node->cluster.caught_up = true;
    if (!member->unsure) {
        member->checkpoint_incarnation = comparison->checkpoint_incarnation;
        member->checkpoint = comparison->checkpoint;
        member->must_compare = false;
        member->behind = true; // pull what has been added since
    } else {
        member->pull_after_ms = node->now_ms + 4 * PULL_RETRY_MS;
    }
    node->metrics.comparisons_done++;
    node_log(node, NODE_LOG_INFO, "comparison_done", "peer=%s ms=%llu", member->name,
             (unsigned long long)(node->now_ms - comparison->started_ms));
    reset(node, comparison);
    pull_soon(node);
}

static void go_on(struct node *node, struct comparison *comparison)
{
    struct member *member = members_find(node, comparison->incarnation);
    if (!member || member->state != MEMBER_HERE || comparison->failures > COMPARE_FAILURES_MAX) {
        if (member) {
            member->pull_after_ms = node->now_ms + 4 * PULL_RETRY_MS;
            member->checkpoint_incarnation = 0; // the member may not accept that one any more
        }
        give_up(node, comparison);
        return;
    }
    if (comparison->inflight || node->now_ms < comparison->retry_ms)
        return;
    if (!comparison->pages_done && comparison->fetches < PULL_PAGE_DOCUMENTS)
        request_page(node, comparison, member);
    else if (comparison->pages_done && comparison->fetches == 0)
        finish(node, comparison, member);
}

void compare_run(struct node *node)
{
    for (uint32_t i = 0; i < COMPARISONS_MAX; i++)
        if (node->cluster.comparisons[i].incarnation != 0)
            go_on(node, &node->cluster.comparisons[i]);
}

static void fail(struct node *node, struct comparison *comparison)
{
    comparison->inflight = false;
    comparison->failures++;
    comparison->retry_ms = node->now_ms + PULL_RETRY_MS;
}

/// Keeps the message's list of feeds as it is encoded.
static bool save_feeds(struct comparison *comparison, struct peer_list feeds)
{
    const uint8_t *from = feeds.reader.at;
    struct peer_list walk = feeds;
    struct peer_feed item;
    while (peer_next_feed(&item, &walk)) {
    }
    comparison->feeds.size = 0;
    comparison->feed_count = feeds.count;
    return weft_buffer_append(&comparison->feeds, from, (size_t)(walk.reader.at - from)) == WEFT_OK;
}

static bool take_items(struct node *node, struct comparison *comparison, struct peer_list items)
{
    struct peer_digest item;
    while (peer_next_digest(&item, &items)) {
        struct peer_digest own;
        bool known = digests_of(node, item.document, &own) == WEFT_OK;
        if (known && digests_equal(&own, &item))
            continue;
        switch (
            fetch_add(node, FETCH_COMPARE, comparison->incarnation, item.document, &item.digest)) {
        case FETCH_ADDED:
            comparison->fetches++;
            break;
        case FETCH_THERE:
            break;
        default:
            return false;
        }
    }
    return true;
}

void compare_failed(struct node *node, uint64_t incarnation)
{
    struct comparison *comparison = find(node, incarnation);
    if (comparison)
        fail(node, comparison);
}

void compare_page(struct node *node, uint64_t incarnation, const struct peer_message *message)
{
    struct comparison *comparison = find(node, incarnation);
    if (!comparison || !comparison->inflight || comparison->failures > COMPARE_FAILURES_MAX)
        return; // given up, or about to be
    comparison->inflight = false;
    if (message->response != PEER_STATUS_OK) {
        fail(node, comparison);
        return;
    }
    if (comparison->first_page) {
        if (!save_feeds(comparison, message->feeds)) {
            fail(node, comparison);
            return;
        }
        comparison->checkpoint_incarnation = message->checkpoint_incarnation;
        comparison->checkpoint = message->checkpoint;
        comparison->first_page = false;
    }
    // A page may be requested twice. Its documents are still fetched only once.
    if (!take_items(node, comparison, message->digests)) {
        fail(node, comparison);
        return;
    }
    comparison->failures = 0;
    comparison->cursor.size = 0;
    comparison->pages_done = !message->cursor.data;
    if (!comparison->pages_done &&
        weft_buffer_append(&comparison->cursor, message->cursor.data, message->cursor.size))
        comparison->failures = COMPARE_FAILURES_MAX + 1; // cannot continue without the cursor
}

void compare_fetched(struct node *node, uint64_t incarnation, bool done)
{
    struct comparison *comparison = find(node, incarnation);
    if (!comparison || comparison->fetches == 0)
        return;
    comparison->fetches--;
    if (!done) {
        // Documents that were not fetched must not count as held.
        comparison->failures = COMPARE_FAILURES_MAX + 1;
    }
}
