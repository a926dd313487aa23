// SPDX-License-Identifier: MIT
// Feeds, and lists of feeds.
#include "node/storage/replication_feeds.h"

#include <assert.h>

#include "node/basics/basics.h"
#include "node/basics/idmap.h"

struct feed *feeds_find(struct node *node, uint64_t incarnation)
{
    return idmap_find(&node->storage.feed_index, incarnation);
}

bool feeds_retired(struct node *node, uint64_t incarnation, uint64_t *prefix_out)
{
    struct record_key key = record_key_u64(incarnation);
    struct record_feed record;
    struct span value;
    if (feeds_find(node, incarnation) ||
        node->store->get(node->store, &value, STORE_FEEDS, record_key_span(&key)) ||
        record_feed_decode(&record, value))
        return false;
    *prefix_out = record.prefix;
    return true;
}

uint64_t feeds_prefix(struct node *node, uint64_t incarnation)
{
    const struct feed *feed = feeds_find(node, incarnation);
    uint64_t prefix = feed ? feed->prefix : 0;
    if (!feed && incarnation && !feeds_retired(node, incarnation, &prefix))
        return 0;
    return prefix;
}

struct feed *feeds_own(struct node *node)
{
    return node->storage.feeds[0];
}

static struct feed *feed_add(struct node *node, uint64_t incarnation)
{
    assert(!feeds_find(node, incarnation));
    if (node->storage.feed_count >= FEEDS_MAX && node->opened) {
        node->metrics.limit_hits++;
        return NULL;
    }
    if (node_grow(node, &node->storage.feeds, &node->storage.feed_capacity,
                  node->storage.feed_count, sizeof(struct feed *)))
        return NULL;
    struct feed *feed = node_alloc(node, sizeof(*feed));
    if (!feed)
        return NULL;
    feed->incarnation = incarnation;
    feed->continued_to = FEED_ORIGIN_UNKNOWN;
    if (idmap_set(&node->storage.feed_index, feed->incarnation, feed)) {
        node_free(node, feed, sizeof(*feed));
        return NULL;
    }
    node->storage.feeds[node->storage.feed_count++] = feed;
    return feed;
}

/// Finds a feed or creates it. A retired feed is created again only if it has new entries.
/// @param held_out Whether it is retired and has none.
static struct feed *find_or_add(struct node *node, uint64_t incarnation, uint64_t prefix,
                                bool *held_out)
{
    struct feed *feed = feeds_find(node, incarnation);
    uint64_t held = 0;
    bool retired = !feed && feeds_retired(node, incarnation, &held);
    *held_out = retired && held >= prefix;
    if (feed || *held_out)
        return feed;
    feed = feed_add(node, incarnation);
    if (feed && retired) {
        feed->prefix = feed->synced = held;
        feed->continued_to = 0; // everything that it continues is applied
        feeds_touch(node, feed);
    }
    return feed;
}

struct feed *feeds_load(struct node *node, uint64_t incarnation, const struct record_feed *record)
{
    struct feed *feed = feeds_find(node, incarnation);
    feed = feed ? feed : feed_add(node, incarnation);
    if (!feed || (record->continues && !feeds_find(node, record->continues) &&
                  !feed_add(node, record->continues)))
        return NULL;
    feed->prefix = feed->synced = record->prefix;
    feed->continues = record->continues;
    feed->continued_to = record->continued_to;
    feed->own = record->own;
    feed->journal_start = record->journal_start;
    return feed;
}

struct feed *feeds_get(struct node *node, const struct peer_feed *declared)
{
    bool held;
    struct feed *feed = find_or_add(node, declared->incarnation, declared->prefix, &held);
    if (!feed)
        return NULL;
    if (declared->prefix > feed->announced)
        feed->announced = declared->prefix;
    bool origin_known = declared->continues != 0 || declared->continued_to != FEED_ORIGIN_UNKNOWN;
    if (origin_known && !feed_origin_is_known(feed)) {
        feed->continues = declared->continues;
        feed->continued_to = declared->continued_to;
        if (feed->prefix > 0 && node->opened)
            feeds_touch(node, feed);
    }
    // Naming a feed in a list implies that the feed it continues is applied as well. That one is
    // not applied here yet, so it must be known, to be named with its true prefix.
    if (feed->continues && !find_or_add(node, feed->continues, feed->continued_to, &held))
        return held ? feed : NULL;
    return feed;
}

void feeds_declare(struct node *node, struct peer_list list)
{
    struct peer_feed item;
    while (peer_next_feed(&item, &list))
        feeds_get(node, &item);
}

void feeds_free(struct node *node, struct feed *feed)
{
    node_free(node, feed->index, feed->index_capacity * sizeof(*feed->index));
    node_free(node, feed, sizeof(*feed));
}

void feeds_finish(struct node *node)
{
    for (uint32_t i = 0; i < node->storage.feed_count; i++)
        feeds_free(node, node->storage.feeds[i]);
    node_free(node, node->storage.feeds, node->storage.feed_capacity * sizeof(struct feed *));
    node_free(node, node->storage.dirty_feeds,
              node->storage.dirty_feed_capacity * sizeof(struct feed *));
    idmap_finish(&node->storage.feed_index);
}

void feeds_set_own(struct node *node, struct feed *feed)
{
    for (uint32_t i = 0; i < node->storage.feed_count; i++) {
        if (node->storage.feeds[i] == feed) {
            node->storage.feeds[i] = node->storage.feeds[0];
            node->storage.feeds[0] = feed;
        }
    }
}

// ---------------------------------------------------------------------------------- in the journal

/// Remembers the journal number of every JOURNAL_INDEX_STEPth entry. If memory runs out, searches
/// just start earlier.
static void add_to_index(struct node *node, struct feed *feed, uint64_t sequence, uint64_t number)
{
    assert(feed->index || feed->index_count == 0);
    const struct feed_index_entry *last =
        feed->index_count > 0 ? &feed->index[feed->index_first + feed->index_count - 1] : NULL;
    if (last && sequence - last->sequence < JOURNAL_INDEX_STEP &&
        number - last->number < JOURNAL_INDEX_NUMBERS)
        return;
    uint32_t end = feed->index_first + feed->index_count;
    if (end == feed->index_capacity && feed->index_first > feed->index_count) {
        for (uint32_t i = 0; i < feed->index_count; i++)
            feed->index[i] = feed->index[feed->index_first + i];
        feed->index_first = 0;
        end = feed->index_count;
    }
    if (node_grow(node, &feed->index, &feed->index_capacity, end, sizeof(*feed->index)))
        return;
    feed->index[end] = (struct feed_index_entry){sequence, number};
    feed->index_count++;
}

/// Adds a feed to those that change with the pending batch.
static void add_dirty(struct node *node, struct feed *feed)
{
    if (feed->dirty)
        return;
    if (node_grow(node, &node->storage.dirty_feeds, &node->storage.dirty_feed_capacity,
                  node->storage.dirty_feed_count, sizeof(struct feed *))) {
        node->storage.pending->failed = true;
        return;
    }
    feed->dirty = true;
    node->storage.dirty_feeds[node->storage.dirty_feed_count++] = feed;
}

void feeds_advance(struct node *node, struct feed *feed, uint64_t number)
{
    assert(feed->synced <= feed->prefix);
    feed->prefix++;
    if (feed->first == 0) {
        feed->first = feed->prefix;
        feed->index_first = 0;
        feed->index_count = 0;
    }
    add_to_index(node, feed, feed->prefix, number);
    feed->record_behind = true;
    // The first entry needs the feed's record: a restart ignores entries of unknown feeds.
    feed->record_due |= feed->prefix == 1;
    add_dirty(node, feed);
}

void feeds_adopt(struct node *node, struct feed *feed, uint64_t prefix)
{
    if (prefix > feed->prefix) {
        feed->prefix = prefix;
        feed->first = 0;
        feeds_touch(node, feed);
        node->storage.pending->adopts = true;
    }
}

uint64_t feeds_count_adoptions(const struct node *node)
{
    return node->storage.adoptions + 1; // earlier processes may have adopted some
}

bool feeds_adopted_since(const struct node *node, uint64_t adoptions)
{
    const struct storage *storage = &node->storage;
    return feeds_count_adoptions(node) > adoptions || storage->pending->adopts ||
           (storage->inflight && storage->inflight->adopts);
}

void feeds_replay(struct node *node, uint64_t incarnation, uint64_t sequence, uint64_t number)
{
    struct feed *feed = feeds_find(node, incarnation);
    if (!feed)
        return;
    if (sequence > feed->prefix) {
        feed->prefix = feed->synced = sequence;
        feeds_touch(node, feed);
    }
    // After a comparison the feed may be ahead of the journal. Its entries in the journal then
    // start here.
    bool follows = feed->first != 0 && sequence == feed->replayed + 1;
    if (!follows) {
        feed->first = sequence;
        feed->index_first = 0;
        feed->index_count = 0;
    }
    feed->replayed = sequence;
    add_to_index(node, feed, sequence, number);
}

uint64_t feeds_locate(const struct feed *feed, uint64_t sequence)
{
    uint64_t number = 0;
    for (uint32_t low = 0, high = feed->index_count; low < high;) {
        uint32_t middle = low + (high - low) / 2;
        const struct feed_index_entry *found = &feed->index[feed->index_first + middle];
        if (found->sequence <= sequence) {
            number = found->number;
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return number;
}

void feeds_shift(struct node *node, uint64_t number)
{
    for (uint32_t i = 0; i < node->storage.feed_count; i++) {
        struct feed *feed = node->storage.feeds[i];
        if (feed->record_behind)
            feeds_touch(node, feed);
        // The rest begins at the first remaining index entry; entries before it count as gone.
        while (feed->index_count > 0 && feed->index[feed->index_first].number < number) {
            feed->index_first++;
            feed->index_count--;
            feed->first = feed->index_count > 0 ? feed->index[feed->index_first].sequence : 0;
        }
    }
}

// ----------------------------------------------------------------------------------------- staging

void feeds_touch(struct node *node, struct feed *feed)
{
    feed->record_due = true;
    add_dirty(node, feed);
}

enum weft_status feeds_stage_one(struct node *node, const struct feed *feed)
{
    struct record_feed record = {feed->prefix, feed->continues,     feed->continued_to,
                                 feed->own,    feed->journal_start, feed->retired};
    struct record_key key = record_key_u64(feed->incarnation);
    node->scratch.size = 0;
    enum weft_status status = record_feed_encode(&node->scratch, &record);
    return status ? status
                  : node->store->put(node->store, STORE_FEEDS, record_key_span(&key),
                                     span_of_buffer(&node->scratch));
}

void feeds_stage(struct node *node, struct batch *batch)
{
    for (uint32_t i = 0; i < node->storage.dirty_feed_count; i++) {
        struct feed *feed = node->storage.dirty_feeds[i];
        assert(feed->dirty);
        feed->dirty = false;
        enum weft_status status = feed->record_due ? feeds_stage_one(node, feed) : WEFT_OK;
        if (feed->record_due)
            feed->record_due = feed->record_behind = false;
        if (status || node_grow(node, &batch->feeds, &batch->feed_capacity, batch->feed_count,
                                sizeof(*batch->feeds))) {
            batch->failed = true;
            continue;
        }
        batch->feeds[batch->feed_count++] = (struct batch_feed){feed, feed->prefix};
    }
    node->storage.dirty_feed_count = 0;
}

void feeds_committed(struct node *node, const struct batch *batch)
{
    node->storage.adoptions += batch->adopts;
    for (uint32_t i = 0; i < batch->feed_count; i++) {
        struct feed *feed = batch->feeds[i].feed;
        assert(feed->synced <= batch->feeds[i].prefix && batch->feeds[i].prefix <= feed->prefix);
        feed->synced = batch->feeds[i].prefix;
    }
}

static void reset_to_synced(struct feed *feed)
{
    feed->prefix = feed->synced;
    feed->dirty = false;
    feed->record_due = feed->record_behind = true; // its record may have been in the lost batch
    while (feed->index_count > 0 &&
           feed->index[feed->index_first + feed->index_count - 1].sequence > feed->prefix)
        feed->index_count--;
    if (feed->index_count == 0)
        feed->first = 0;
}

void feeds_failed(struct node *node, const struct batch *batch)
{
    for (uint32_t i = 0; i < batch->feed_count; i++)
        reset_to_synced(batch->feeds[i].feed);
    for (uint32_t i = 0; i < node->storage.dirty_feed_count; i++)
        reset_to_synced(node->storage.dirty_feeds[i]);
    node->storage.dirty_feed_count = 0;
}

// ------------------------------------------------------------------------------------------- lists

/// Sets `implied_prefix` of each feed to where its successors start; UINT64_MAX if it has none.
static void find_implied_prefixes(struct node *node)
{
    for (uint32_t i = 0; i < node->storage.feed_count; i++)
        node->storage.feeds[i]->implied_prefix = UINT64_MAX;
    for (uint32_t i = 0; i < node->storage.feed_count; i++) {
        struct feed *before = node->storage.feeds[i]->continues
                                  ? feeds_find(node, node->storage.feeds[i]->continues)
                                  : NULL;
        uint64_t to = node->storage.feeds[i]->continued_to;
        if (before && (before->implied_prefix == UINT64_MAX || before->implied_prefix < to))
            before->implied_prefix = to;
    }
}

static bool must_be_named(const struct feed *feed, bool synced, enum feeds_named named)
{
    return feed->implied_prefix != (synced ? feed->synced : feed->prefix) ||
           !feed_origin_is_known(feed) || named == FEEDS_ALL ||
           (named == FEEDS_REQUESTED && feed->listed);
}

uint64_t feeds_count_lag(struct node *node, struct peer_list list)
{
    uint64_t lag = 0;
    feeds_read_list(node, list, &lag);
    for (uint32_t i = 0; i < node->storage.feed_count; i++) {
        const struct feed *feed = node->storage.feeds[i];
        lag += feed->peer_prefix > feed->prefix ? feed->peer_prefix - feed->prefix : 0;
    }
    return lag;
}

bool feed_list_save(struct feed_list *saved, struct peer_list list)
{
    const uint8_t *from = list.reader.at;
    struct peer_feed item;
    saved->bytes.size = 0;
    saved->count = list.count;
    while (peer_next_feed(&item, &list)) {
    }
    return weft_buffer_append(&saved->bytes, from, (size_t)(list.reader.at - from)) == WEFT_OK;
}

struct peer_list feed_list_read(const struct feed_list *saved)
{
    return (struct peer_list){pack_reader_of(span_of_buffer(&saved->bytes)), saved->count};
}

void feeds_put_list(struct node *node, struct pack_writer *writer, bool synced,
                    enum feeds_named named)
{
    uint32_t count = 0;
    find_implied_prefixes(node);
    for (uint32_t i = 0; i < node->storage.feed_count; i++) {
        const struct feed *feed = node->storage.feeds[i];
        count += must_be_named(feed, synced, named);
    }
    pack_array(writer, count);
    for (uint32_t i = 0; i < node->storage.feed_count; i++) {
        const struct feed *feed = node->storage.feeds[i];
        uint64_t prefix = synced ? feed->synced : feed->prefix;
        if (must_be_named(feed, synced, named)) {
            struct peer_feed item = {feed->incarnation, prefix, feed->continues,
                                     feed->continued_to};
            peer_put_feed(writer, &item);
        }
    }
}

/// Follows the chain down from a listed feed: every feed in it that is not listed itself is applied
/// up to where the next one continues it.
/// @return 1 if this node does not know how the chain goes on, else 0.
static uint64_t imply_peer_prefixes(struct node *node, uint64_t incarnation, uint64_t to)
{
    for (uint32_t depth = 0; depth < FEEDS_MAX && incarnation; depth++) {
        struct feed *feed = feeds_find(node, incarnation);
        if (!feed || feed->listed || (feed->peer_prefix >= to && feed->peer_prefix > 0))
            return 0;
        feed->peer_prefix = to;
        if (!feed_origin_is_known(feed))
            return 1;
        incarnation = feed->continues;
        to = feed->continued_to;
    }
    return 0;
}

/// Returns how many entries up to `to` are missing of a feed that is not in memory: none if it is
/// retired and applied that far.
static uint64_t count_missing(struct node *node, uint64_t incarnation, uint64_t to)
{
    return incarnation == 0 || feeds_find(node, incarnation) ||
                   feeds_prefix(node, incarnation) >= to
               ? 0
               : to;
}

void feeds_read_list(struct node *node, struct peer_list list, uint64_t *unknown_out)
{
    struct peer_list again = list;
    struct peer_feed item;
    uint64_t unknown = 0;
    for (uint32_t i = 0; i < node->storage.feed_count; i++) {
        node->storage.feeds[i]->peer_prefix = 0;
        node->storage.feeds[i]->listed = false;
        node->storage.feeds[i]->served = 0;
    }
    while (peer_next_feed(&item, &list)) {
        struct feed *feed = feeds_find(node, item.incarnation);
        if (feed) {
            feed->peer_prefix = item.prefix;
            feed->listed = true;
        } else {
            unknown += count_missing(node, item.incarnation, item.prefix);
        }
    }
    while (peer_next_feed(&item, &again)) {
        const struct feed *feed = feeds_find(node, item.incarnation);
        bool origin_known = item.continues != 0 || item.continued_to != FEED_ORIGIN_UNKNOWN;
        if (origin_known && feed && feed->continues) { // the other node may have retired that one
            item.continues = feed->continues;
            item.continued_to = feed->continued_to;
        }
        unknown += imply_peer_prefixes(node, item.continues, item.continued_to);
        unknown += count_missing(node, item.continues, item.continued_to);
    }
    if (unknown_out)
        *unknown_out = unknown;
}

// ---------------------------------------------------------------------------------------- retiring

bool feeds_crowded(const struct node *node)
{
    return node->storage.feed_count > FEEDS_RETAINED &&
           node->storage.feed_count >= node->storage.retire_at_count;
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
static bool is_complete(struct node *node, const struct feed *feed)
{
    const struct feed *next = feed->successor;
    return next && feed != feeds_own(node) && next != feeds_own(node) && !feed->branched &&
           feed_origin_is_known(feed) && !feed->dirty && feed->prefix == feed->synced &&
           next->continued_to == feed->prefix;
}

/// Removes `feed` from its chain. Its successor then continues the rest of the chain.
static void unlink_feed(struct node *node, struct feed *feed, uint64_t continues,
                        uint64_t continued_to)
{
    struct feed *next = feed->successor;
    struct feed *before = feeds_find(node, continues);
    next->continues = continues;
    next->continued_to = continues ? continued_to : 0;
    next->journal_start = feed->journal_start; // where comparison checkpoints of older feeds end
    if (before)
        before->successor = next;
    idmap_remove(&node->storage.feed_index, feed->incarnation);
    feed->retired = true;
}

static void unlink_empty_feeds(struct node *node)
{
    for (uint32_t i = 0; i < node->storage.feed_count; i++) {
        struct feed *feed = node->storage.feeds[i];
        struct record_key key = record_key_u64(feed->incarnation);
        if (feed->prefix > 0 || !is_complete(node, feed))
            continue;
        if (node->store->remove(node->store, STORE_FEEDS, record_key_span(&key)))
            node->storage.pending->failed = true;
        unlink_feed(node, feed, feed->continues, feed->continued_to);
        if (feed->successor->own || feed->successor->prefix > 0)
            feeds_touch(node, feed->successor);
    }
}

/// Returns whether a feed's first entry is on disk, but not in the journal. A peer that lacks it
/// then gets GONE and compares documents, which also brings the edits of retired feeds before it.
static bool forces_comparison(const struct feed *feed)
{
    return feed->synced > 0 && feed->first != 1;
}

static void retire_from(struct node *node, struct feed *oldest, uint32_t *left)
{
    struct feed *feed = oldest;
    while (*left > FEEDS_RETAINED / 2 && !feed->retired && feed->continues == 0 &&
           feed->prefix > 0 && is_complete(node, feed) && feed->first == 0) {
        struct feed *next = feed->successor;
        if (!forces_comparison(next))
            break;
        unlink_feed(node, feed, 0, 0);
        if (feeds_stage_one(node, feed))
            node->storage.pending->failed = true;
        --*left;
        feed = next;
    }
    if (feed != oldest)
        feeds_touch(node, feed);
}

static uint32_t free_retired(struct node *node)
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
    unlink_empty_feeds(node);
    uint32_t left = 0;
    for (uint32_t i = 0; i < node->storage.feed_count; i++)
        left += !node->storage.feeds[i]->retired;
    for (uint32_t i = 0; i < node->storage.feed_count; i++)
        retire_from(node, node->storage.feeds[i], &left);
    uint32_t before = node->storage.feed_count;
    node->storage.feed_count = free_retired(node);
    node->storage.retire_at_count =
        node->storage.feed_count + FEEDS_RETAINED / 8; // when to look again
    node->pending_flags |= NODE_FEEDS_RETIRED;
    node_log(node, NODE_LOG_INFO, "feeds_retired", "retired=%u kept=%u",
             before - node->storage.feed_count, node->storage.feed_count);
}
