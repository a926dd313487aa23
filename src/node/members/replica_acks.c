// SPDX-License-Identifier: MIT
// Implements node/members/replica_acks.h.
#include "node/members/replica_acks.h"

#include "node/basics/basics.h"
#include "node/members/members.h"
#include "node/storage/journal.h"
#include "node/storage/replication_feeds.h"

// ---------------------------------------------------------------------------------------- barriers

static struct barrier *find_barrier(const struct node *node, uint64_t id)
{
    const struct barrier *barrier = &node->cluster.barriers[id % BARRIERS_MAX];
    return barrier->id == id ? (struct barrier *)(uintptr_t)barrier : NULL;
}

static void clear_barrier(struct node *node, struct barrier *barrier)
{
    node_free(node, barrier->feeds, barrier->feed_count * sizeof(*barrier->feeds));
    *barrier = (struct barrier){0};
}

uint64_t replicas_barrier(struct node *node)
{
    if (node->cluster.turn_barrier)
        return node->cluster.turn_barrier;
    uint64_t id = node->cluster.next_barrier + 1;
    struct barrier *barrier = &node->cluster.barriers[id % BARRIERS_MAX];
    clear_barrier(node, barrier);
    barrier->feeds = node_alloc(node, node->storage.feed_count * sizeof(*barrier->feeds));
    if (!barrier->feeds)
        return 0;
    barrier->feed_count = node->storage.feed_count;
    for (uint32_t i = 0; i < node->storage.feed_count; i++) {
        barrier->feeds[i] =
            (struct batch_feed){node->storage.feeds[i], node->storage.feeds[i]->synced};
    }
    barrier->id = id;
    node->cluster.next_barrier = id;
    node->cluster.turn_barrier = id;
    return id;
}

static bool is_covered_by(const struct barrier *barrier, const struct member *member)
{
    for (uint32_t i = 0; i < barrier->covered; i++)
        if (barrier->covered_by[i] == member->incarnation)
            return true;
    return false;
}

static bool peer_has_all_of(const struct barrier *barrier)
{
    for (uint32_t i = 0; i < barrier->feed_count; i++)
        if (barrier->feeds[i].feed->peer_prefix < barrier->feeds[i].prefix)
            return false;
    return true;
}

void replicas_update_member(struct node *node, struct member *member, uint64_t adoptions)
{
    // A member that has adopted feeds counts again once this node has everything that it has.
    if (member->lag == 0)
        member->counted_adoptions = adoptions;
    if (member->counted_adoptions != adoptions)
        return;
    member->own_synced = feeds_own(node)->peer_prefix;
    for (uint32_t i = 0; i < BARRIERS_MAX; i++) {
        struct barrier *barrier = &node->cluster.barriers[i];
        bool needs_members = barrier->id != 0 && barrier->covered < CLIENT_REPLICAS_MAX;
        if (needs_members && !is_covered_by(barrier, member) && peer_has_all_of(barrier))
            barrier->covered_by[barrier->covered++] = member->incarnation;
    }
}

static bool holds(const struct member *member, uint64_t sequence, uint64_t barrier_id,
                  const struct barrier *barrier)
{
    bool covers = barrier_id == 0 || (barrier && is_covered_by(barrier, member));
    return covers && member->state == MEMBER_CURRENT && member->own_synced >= sequence &&
           member->last_seen_ms > 0;
}

uint32_t replicas_count(const struct node *node, uint64_t sequence, uint64_t barrier_id)
{
    const struct barrier *barrier = barrier_id ? find_barrier(node, barrier_id) : NULL;
    uint32_t count = 1; // this node's own disk
    for (uint32_t i = 0; i < node->cluster.member_count; i++) {
        const struct member *member = node->cluster.members[i];
        if (holds(member, sequence, barrier_id, barrier)) {
            const struct member *next =
                member->next_incarnation ? members_find(node, member->next_incarnation) : NULL;
            count += !next || !holds(next, sequence, barrier_id, barrier);
        }
    }
    return count;
}

void replicas_refresh_barrier(struct node *node, uint64_t *barrier)
{
    if (*barrier && !find_barrier(node, *barrier)) {
        uint64_t later = replicas_barrier(node); // the old one was evicted
        *barrier = later ? later : *barrier;
    }
}

void replicas_feed_ended(struct node *node)
{
    journal_feed_ended(node);
    for (uint32_t i = 0; i < node->cluster.member_count; i++)
        node->cluster.members[i]->own_synced = 0;
    node->pending_flags |= NODE_FEED_ENDED;
}

void replicas_renew(struct node *node)
{
    for (uint32_t i = 0; i < BARRIERS_MAX; i++)
        clear_barrier(node, &node->cluster.barriers[i]);
    node->cluster.turn_barrier = 0;
    node->pending_flags |= NODE_REPLICATED;
}

void replicas_end_turn(struct node *node)
{
    node->cluster.turn_barrier = 0;
}

void replicas_finish(struct node *node)
{
    for (uint32_t i = 0; i < BARRIERS_MAX; i++)
        clear_barrier(node, &node->cluster.barriers[i]);
}
