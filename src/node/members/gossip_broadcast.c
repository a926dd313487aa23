// SPDX-License-Identifier: MIT
// Implements node/members/gossip_broadcast.h. Messages are few and large. New entries in them are
// applied; missing ones are pulled.
#include "node/members/gossip_broadcast.h"

#include <string.h>

#include "base/spans.h"
#include "codec/format_level.h"
#include "node/access/shard_map.h"
#include "node/basics/basics.h"
#include "node/members/cluster_id.h"
#include "node/members/members.h"
#include "node/members/members_dial.h"
#include "node/members/replica_acks.h"
#include "node/rooms/edit_pipeline.h"
#include "node/shards/contacts.h"
#include "node/shards/held_slots.h"
#include "node/storage/disk_health.h"
#include "node/storage/journal.h"
#include "node/storage/replication_feeds.h"
#include "node/sync/catch_up.h"
#include "node/sync/compare.h"
#include "node/sync/compare_checkpoint.h"
#include "node/sync/heartbeat_digests.h"
#include "node/sync/pull.h"
#include "node/sync/recovery_copy_sync.h"

static struct peer_feed self_of(struct node *node)
{
    const struct feed *own = feeds_own(node);
    return (struct peer_feed){own->incarnation, own->synced, own->continues, own->continued_to};
}

static bool send(struct node *node, struct pack_writer *writer)
{
    if (pack_writer_end(writer))
        return false;
    node->transport->broadcast(node->transport, span_of_buffer(&node->message));
    return true;
}

// ----------------------------------------------------------------------------------------- sending

/// Finds the part of `entries` that fits into one message, from `at` on.
/// @return Its end.
static size_t measure(const struct weft_buffer *entries, size_t at, uint32_t *count_out)
{
    size_t bytes = 0;
    *count_out = 0;
    while (at < entries->size) {
        size_t next = at;
        size_t size = span_next(entries, &next).size;
        if (bytes + size > ENTRIES_MESSAGE_BYTES_MAX && *count_out > 0)
            break;
        bytes += size;
        ++*count_out;
        at = next;
        if (bytes > ENTRIES_MESSAGE_BYTES_MAX)
            break; // a single large entry
    }
    return at;
}

static bool send_entries(struct node *node, const struct weft_buffer *entries, size_t at,
                         uint32_t count, bool wants_synced)
{
    struct peer_message message = {
        .type = PEER_ENTRIES, .self = self_of(node), .wants_synced = wants_synced};
    if (!shard_map_is_first(node))
        message.shard = span_of_text(node->shard);
    struct pack_writer writer = node_begin_message(node, &message);
    pack_array(&writer, count);
    for (uint32_t i = 0; i < count; i++)
        pack_bin(&writer, span_next(entries, &at));
    peer_put_shard(&writer, &message);
    return send(node, &writer);
}

static void send_waiting(struct node *node, bool wants_synced)
{
    struct weft_buffer *entries = &node->cluster.own_entries;
    for (size_t at = 0; at < entries->size;) {
        uint32_t count;
        size_t end = measure(entries, at, &count);
        if (end - at <= ENTRIES_MESSAGE_BYTES_MAX + 4096 &&
            send_entries(node, entries, at, count, wants_synced))
            node->metrics.gossip_entries_sent++;
        at = end;
    }
    entries->size = 0;
    node->cluster.entries_sent_ms = node->now_ms;
}

void gossip_flush(struct node *node, bool now)
{
    if (node->cluster.own_entries.size > 0 &&
        (now || node->now_ms - node->cluster.entries_sent_ms >= REMOTE_MS))
        send_waiting(node, false);
}

void gossip_send_entries(struct node *node, struct span entries, bool urgent, bool wants_synced)
{
    struct weft_buffer *waiting = &node->cluster.own_entries;
    if (!members_any(node))
        return;
    if (waiting->size + entries.size > OWN_ENTRIES_BYTES_RETAINED)
        gossip_flush(node, true);
    if (weft_buffer_append(waiting, entries.data, entries.size))
        node->metrics.limit_hits++; // peers fetch them later
    if (wants_synced)
        send_waiting(node, true);
    else
        gossip_flush(node, urgent);
}

void gossip_init(struct node *node)
{
    weft_buffer_init(&node->cluster.own_entries, &node->allocator);
}

void gossip_finish(struct node *node)
{
    weft_buffer_finish(&node->cluster.own_entries);
}

static void put_members(struct node *node, struct pack_writer *writer)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < node->cluster.member_count; i++)
        count += !members_is_lost(node, node->cluster.members[i]);
    pack_array(writer, count);
    for (uint32_t i = 0; i < node->cluster.member_count; i++)
        if (!members_is_lost(node, node->cluster.members[i]))
            members_put(writer, node->cluster.members[i]);
}

static uint32_t flags_of(struct node *node)
{
    return (node->draining ? PEER_DRAINING : 0U) | catch_up_flags(node) |
           (disk_is_well(node) ? 0U : PEER_READ_ONLY) | (node->leaving ? PEER_LEAVING : 0U) |
           (node->cluster.identity.seeking ? PEER_SEEKING : 0U) |
           (node->guard ? PEER_GUARDED : 0U) |
           (node->metrics.fetch_problem[0] ? PEER_CANNOT_FETCH : 0U);
}

void gossip_beat(struct node *node, bool now)
{
    uint64_t since = node->now_ms - node->cluster.beat_ms;
    // Members refuse clients for as long as they believe that this one can save, or knows of more.
    bool has_news = node->cluster.beat_soon || flags_of(node) != node->cluster.beat_flags;
    bool due = now || since >= node->heartbeat_ms || (has_news && since >= HEARTBEAT_HASTE_MS);
    if (!due || !node->opened || !members_any(node))
        return;

    gossip_flush(node, true); // otherwise peers that learn the end of the feed would request them
    struct peer_message message = {
        .type = PEER_HEARTBEAT,
        .self = self_of(node),
        .name = span_of_text(node->name),
        .gossip_address = span_of_text(node->gossip_address),
        .pull_address = span_of_text(node->gossip_address),
        .client_address = span_of_text(node->client_address),
        .cluster = node->cluster.identity.ids,
        .build = span_of_text(node->build),
        .journal = node->cluster.unsure ? 0 : journal_synced(node),
        .documents_fetched = node->metrics.documents_fetched,
        .entries_received = node->metrics.entries_received,
        .adoptions = feeds_count_adoptions(node),
        .level = format_level_known(),
    };

    message.flags = flags_of(node);
    if (held_slots_is_sharded(node)) {
        message.shard = span_of_text(node->shard);
        message.stamp = node->cluster.handover.stamp;
        message.slots = node->cluster.handover.complete;
        message.foreign = held_slots_report(node);
    }

    struct pack_writer writer = node_begin_message(node, &message);
    put_members(node, &writer);
    feeds_put_list(node, &writer, true, FEEDS_NEEDED);
    digests_put(node, &writer);
    peer_put_heartbeat_end(&writer, &message);
    recovery_sync_put_notices(node, &writer);
    peer_put_shard(&writer, &message);

    if (send(node, &writer)) {
        node->cluster.beat_ms = node->now_ms;
        node->cluster.beat_flags = message.flags;
        node->cluster.beat_soon = false;
        node->metrics.gossip_heartbeats_sent++;
    }
}

void gossip_synced(struct node *node)
{
    if (!node->cluster.synced_due || node->storage.inflight || node->storage.dirty_feed_count > 0 ||
        node->now_ms - node->cluster.synced_ms < SYNCED_MS || !members_any(node))
        return;
    gossip_flush(node, true);
    struct peer_message message = {
        .type = PEER_SYNCED, .self = self_of(node), .adoptions = feeds_count_adoptions(node)};
    struct pack_writer writer = node_begin_message(node, &message);
    feeds_put_list(node, &writer, true, FEEDS_NEEDED);
    if (send(node, &writer)) {
        node->cluster.synced_due = false;
        node->cluster.synced_ms = node->now_ms;
        node->metrics.gossip_synced_sent++;
    }
}

// --------------------------------------------------------------------------------------- receiving

static void receive_entries(struct node *node, const struct peer_message *message)
{
    struct peer_list entries = message->entries;
    struct member *member = members_find(node, message->self.incarnation);
    struct span value;
    node->metrics.gossip_entries_received++;
    node->cluster.synced_due |= message->wants_synced;
    if (node->storage.journal_full && member) {
        member->behind = true; // the entries are pulled when the journal has space again
        return;
    }
    while (peer_next_bytes(&value, &entries)) {
        enum edit_admission admission = edit_admit(node, &message->self, value, false);
        if (admission == EDIT_ADMITTED || admission == EDIT_KNOWN)
            continue;
        node->metrics.gaps_detected += admission == EDIT_GAP;
        if (member && admission != EDIT_REFUSED) {
            member->behind = true;
            pull_soon(node);
        }
        break;
    }
}

/// Updates a member's lag and the counts of replicas from its list of feeds, and schedules a pull
/// if it has more. If it has more of this node's own feed, a new incarnation begins.
static void receive_feed_list(struct node *node, struct member *member,
                              const struct peer_message *message)
{
    struct peer_list list = message->feeds;
    feeds_declare(node, list);
    member->lag = feeds_count_lag(node, list);
    member->lag_ms = member->lag == 0 ? 0 : member->lag_ms > 0 ? member->lag_ms : node->now_ms;
    member->behind = member->lag > 0;
    members_update_lag_metric(node);
    if (feeds_own(node)->peer_prefix > feeds_own(node)->prefix) {
        pull_fence(node);
        return;
    }
    replicas_update_member(node, member, message->adoptions);
    node->pending_flags |= NODE_REPLICATED;
    if (member->behind)
        pull_soon(node);
}

static void receive_heartbeat(struct node *node, const struct peer_message *message)
{
    node->metrics.gossip_heartbeats_received++;
    const struct member *before = members_find(node, message->self.incarnation);
    bool met = before && before->met;
    bool joining = catch_up_is_joining(node, message);
    struct member *member = members_heartbeat(node, message);
    if (!member)
        return;
    if (!met) {
        // The member continues an incarnation of which this node knows more, so part of its history
        // was lost. And what other shards have handed over is in no feed.
        member->must_compare =
            node->storage.damaged || message->shard.size > 0 ||
            feeds_prefix(node, message->self.continues) > message->self.continued_to;
        node->cluster.beat_soon = true;
    }
    member->cluster = message->cluster;
    cluster_id_merge(node, &message->cluster);
    receive_feed_list(node, member, message);
    if (!pull_range_start(node, message->feeds, &member->lacks_from))
        member->lacks_from = 0;
    else if (member->lacks_from == UINT64_MAX)
        member->lacks_from = journal_synced(node) + 1;
    if (member->lag == 0 && !compare_any(node)) {
        member->settled_ms = node->now_ms;
        digests_check(node, member, message->digests);
    }
    if (member->lag == 0)
        compare_checkpoint_follow(node, member, message->journal);
    catch_up_heartbeat(node, member, message, joining);
    held_slots_heartbeat(node, member, message);
    recovery_sync_receive_notices(node, member, message->notices);
}

bool gossip_message(struct node *node, struct pipe_id pipe, struct span bytes,
                    struct peer_message *presence_out)
{
    struct peer_message message;
    if (peer_decode(&message, bytes) || message.type > PEER_PRESENCE) {
        node->metrics.gossip_malformed++;
        return false;
    }

    members_pipe_seen(node, pipe, message.self.incarnation);
    if (message.self.incarnation == node->storage.incarnation) {
        if (message.type != PEER_SYNCED && message.self.prefix > feeds_own(node)->prefix)
            pull_fence(node);
        return false; // a seed is this node's own address
    }

    switch (message.type) {
    case PEER_ENTRIES:
        if (!node->exposed && !contacts_is_foreign(node, &message))
            receive_entries(node, &message);
        break;
    case PEER_HEARTBEAT:
        if (node->may_expose && (message.flags & PEER_GUARDED)) {
            node->pending_flags |= NODE_EXPOSED;
            break;
        }
        if (!contacts_is_foreign(node, &message)) {
            receive_heartbeat(node, &message);
            break;
        }
        if (message.cluster.count > 0 && node->cluster.identity.ids.count == 0)
            held_slots_join(node);
        contacts_heartbeat(node, &message);
        break;
    case PEER_PRESENCE:
        *presence_out = message;
        return true;
    default: {
        struct member *member = members_find(node, message.self.incarnation);
        node->metrics.gossip_synced_received++;
        if (member)
            receive_feed_list(node, member, &message);
        break;
    }
    }
    return false;
}
