// SPDX-License-Identifier: MIT
// Retires feeds of processes that ended long ago. They leave memory, so a node can be restarted any
// number of times.
//
//   own I9 --> ... --> I5 up to 87 --> I4 up to 12 --> I3 up to 40 --> ...
//                                  ^ the oldest that is kept     ^ retired
//
// A feed without entries is removed from its chain, because nobody needs anything of it. Of the
// others, the oldest of a chain is retired when everything that its successor says about it is here
// and none of it is in the journal. From then on, the successor stands for all feeds before it: its
// first entry is not in the journal, so a node that lacks it compares documents. The record of a
// retired feed stays on disk. It says how much of that feed is held here, and is read only when
// somebody names the feed.
#include "node/basics/basics.h"
#include "node/basics/idmap.h"
#include "node/storage/feeds.h"

bool feeds_crowded(const struct node *node)
{
    return node->storage.feed_count > FEEDS_RETAINED &&
           node->storage.feed_count >= node->storage.feeds_due;
}

static void find_successors(struct node *node)
{
    for (uint32_t i = 0; i < node->storage.feed_count; i++) {
        node->storage.feeds[i]->successor = NULL;
        node->storage.feeds[i]->branched = false;
    }
    for (uint32_t i = 0; i < node->storage.feed_count; i++) {
        struct feed *before = feeds_find(node, node->storage.feeds[i]->continues);
        if (before) {
            before->branched |= before->successor != NULL;
            before->successor = node->storage.feeds[i];
        }
    }
}

/// Returns whether the feed is complete: all that its only successor says is here and on disk. The
/// own feed stays, because a copy of this directory may continue it. The one before it stays too:
/// it tells other nodes which disk this is.
static bool is_ended(struct node *node, const struct feed *feed)
{
    const struct feed *next = feed->successor;
    return next && feed != feeds_own(node) && next != feeds_own(node) && !feed->branched &&
           feed_origin_is_known(feed) && !feed->dirty && feed->prefix == feed->synced &&
           next->continued_to == feed->prefix;
}

/// Removes `feed` from its chain. Its successor then continues the rest of the chain.
static void take_out(struct node *node, struct feed *feed, uint64_t continues,
                     uint64_t continued_to)
{
    struct feed *next = feed->successor;
    struct feed *before = feeds_find(node, continues);
    next->continues = continues;
    next->continued_to = continues ? continued_to : 0;
    next->journal_start = feed->journal_start; // a checkpoint of what it continues reaches this far
    if (before)
        before->successor = next;
    idmap_remove(&node->storage.feed_index, feed->incarnation);
    feed->retired = true;
}

static void take_out_empty(struct node *node)
{
    for (uint32_t i = 0; i < node->storage.feed_count; i++) {
        struct feed *feed = node->storage.feeds[i];
        struct record_key key = record_key_u64(feed->incarnation);
        if (feed->prefix > 0 || !is_ended(node, feed))
            continue;
        if (node->store->remove(node->store, STORE_FEEDS, record_key_span(&key)))
            node->storage.pending->failed = true;
        take_out(node, feed, feed->continues, feed->continued_to);
        if (feed->successor->own || feed->successor->prefix > 0)
            feeds_touch(node, feed->successor);
    }
}

static void retire_from(struct node *node, struct feed *oldest, uint32_t *left)
{
    struct feed *feed = oldest;
    while (*left > FEEDS_RETAINED / 2 && !feed->retired && feed->continues == 0 &&
           feed->prefix > 0 && is_ended(node, feed) && feed->first == 0) {
        struct feed *next = feed->successor;
        if (next->synced == 0 || next->first == 1)
            break; // could not stand for the feeds before it
        take_out(node, feed, 0, 0);
        if (feeds_stage_one(node, feed))
            node->storage.pending->failed = true;
        --*left;
        feed = next;
    }
    if (feed != oldest)
        feeds_touch(node, feed);
}

static uint32_t let_go(struct node *node)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < node->storage.feed_count; i++) {
        struct feed *feed = node->storage.feeds[i];
        if (feed->retired)
            feeds_free(node, feed);
        else
            node->storage.feeds[kept++] = feed;
    }
    return kept;
}

void feeds_retire(struct node *node)
{
    if (node->storage.inflight)
        return; // the batch refers to feeds
    find_successors(node);
    take_out_empty(node);
    uint32_t left = 0;
    for (uint32_t i = 0; i < node->storage.feed_count; i++)
        left += !node->storage.feeds[i]->retired;
    for (uint32_t i = 0; i < node->storage.feed_count; i++)
        retire_from(node, node->storage.feeds[i], &left);
    uint32_t before = node->storage.feed_count;
    node->storage.feed_count = let_go(node);
    node->storage.feeds_due = node->storage.feed_count + FEEDS_RETAINED / 8; // when to look again
    node->pending_flags |= NODE_FEEDS_RETIRED;
    node_log(node, NODE_LOG_INFO, "feeds_retired", "retired=%u kept=%u",
             before - node->storage.feed_count, node->storage.feed_count);
}
