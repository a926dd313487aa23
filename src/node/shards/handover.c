// SPDX-License-Identifier: MIT
// Implements node/shards/handover.h.
#include "node/shards/handover.h"

#include <stdio.h>

#include "base/spans.h"
#include "node/access/list.h"
#include "node/access/shard_map.h"
#include "node/basics/basics.h"
#include "node/members/members_dial.h"
#include "node/rooms/authors.h"
#include "node/rooms/edit.h"
#include "node/rooms/recovery.h"
#include "node/rooms/room.h"
#include "node/shards/contacts.h"
#include "node/storage/feeds.h"
#include "node/storage/journal.h"
#include "node/sync/catch_up.h"
#include "node/sync/compare.h"
#include "node/sync/compare_checkpoint.h"
#include "node/sync/fetch.h"
#include "node/sync/spread.h"

#define MAP_PATIENCE_MS 10000U
#define JOB_PAUSE_MS 500U
#define JOB_FRESH_MS 2000U // a copy that took longer is brought up to date before the switch
#define JOB_ROUNDS_MAX 3U  // of that, so that busy documents cannot hold up the switch
#define MOVE_KEY_BYTES (sizeof(RECORD_META_MOVE) + SHARD_NAME_BYTES_MAX)
#define LOST_HELP "restore a backup; without one, restart a node with --accept-lost-slots"

// -------------------------------------------------------------------------------------- the record

void handover_load(struct node *node, const struct node_config *config)
{
    struct handover *handover = &node->cluster.handover;
    struct span value;
    enum weft_status status =
        node->store->get(node->store, &value, STORE_META, span_of_text(RECORD_META_SLOTS));
    handover->is_recorded = status != WEFT_NOT_FOUND;
    handover->is_copy = handover->is_recorded && node->cluster.identity.renewing;
    handover->accepts_loss = config->accept_lost_slots;
    if (handover->accepts_loss)
        node_log(node, NODE_LOG_WARNING, "accept_lost_slots_set",
                 "help=\"remove --accept-lost-slots once the shard is ready; with it, an empty "
                 "node does not wait for its shard's documents\"");
    handover->stored = (struct record_slots){.is_new = status == WEFT_NOT_FOUND};
    if (status == WEFT_NOT_FOUND && shard_map_is_first(node))
        handover->stored = (struct record_slots){.held = slot_set_all(), .wanted = slot_set_all()};
    else if (status != WEFT_NOT_FOUND && (status || record_slots_decode(&handover->stored, value)))
        handover->stored.wanted = slot_set_all(); // it may have edits for any slot
    handover->next = handover->stored;
}

/// Returns whether the record on disk is up to date.
static bool is_stored(const struct handover *handover)
{
    const struct record_slots *next = &handover->next;
    const struct record_slots *stored = &handover->stored;
    return handover->is_recorded && slot_set_equal(next->held, stored->held) &&
           slot_set_equal(next->wanted, stored->wanted) && next->is_new == stored->is_new;
}

static void stage_record(struct node *node)
{
    struct handover *handover = &node->cluster.handover;
    if (is_stored(handover))
        return;
    node->scratch.size = 0;
    if (record_slots_encode(&node->scratch, &handover->next) ||
        node->store->put(node->store, STORE_META, span_of_text(RECORD_META_SLOTS),
                         span_of_buffer(&node->scratch)))
        journal_fail(node);
    handover->staged = handover->next;
    handover->is_staged = true;
}

void handover_committed(struct node *node, enum weft_status status)
{
    struct handover *handover = &node->cluster.handover;
    if (status) {
        // Anything since the last commit may be lost: copied documents, lines and the record.
        handover->next = handover->stored;
        handover->is_registered &= !handover->is_registering;
        handover->recovering = (struct slot_set){0};
        handover->late = slot_set_union(handover->late, handover->late_staged);
        for (uint32_t i = 0; i < node->cluster.contact_count; i++) {
            node->cluster.contacts[i]->job = (struct job){0};
            node->cluster.contacts[i]->failed = true;
        }
    } else if (handover->is_staged) {
        handover->stored = handover->staged;
        handover->is_recorded = true;
        node->cluster.beat_soon = true;
        node->pending_flags |= NODE_MAP_CHANGED;
    }
    for (uint32_t i = handover->unfinished_count; i-- > 0;) {
        struct unfinished_move *move = &handover->unfinished[i];
        if (status)
            move->stage = MOVE_NEW;
        else if (move->stage == MOVE_ENDING)
            *move = handover->unfinished[--handover->unfinished_count];
    }
    handover->is_staged = handover->is_registering = false;
    if (shard_map_is_active(node))
        handover->late_staged = (struct slot_set){0};
}

// ----------------------------------------------------------------------------------------- members

void handover_join(struct node *node)
{
    struct handover *handover = &node->cluster.handover;
    if (!handover->is_recorded && !catch_up_was_complete(node))
        handover->stored = handover->next = (struct record_slots){.is_new = true};
}

bool handover_is_sharded(const struct node *node)
{
    const struct handover *handover = &node->cluster.handover;
    return shard_map_is_active(node) || !shard_map_is_first(node) || handover->is_recorded ||
           handover->stored.is_new;
}

/// Records that a new node holds no slots, in the batch that stores the cluster's id or the
/// map. After a restart, a node of the first shard without a record would hold them all.
static void record_join(struct node *node)
{
    const struct handover *handover = &node->cluster.handover;
    bool has_joined = shard_map_is_first(node) && slot_set_is_empty(handover->stored.held);
    if (handover->is_recorded || !(has_joined || shard_map_is_active(node)))
        return;
    handover_join(node);
    stage_record(node);
}

void handover_heartbeat(struct node *node, struct member *member,
                        const struct peer_message *heartbeat)
{
    struct handover *handover = &node->cluster.handover;
    bool is_sharded = heartbeat->flags & PEER_SHARDED;
    if (is_sharded)
        handover_join(node);
    struct slot_set held = is_sharded ? heartbeat->slots : slot_set_all();
    member->released = slot_set_difference(member->released, held);
    member->slots_ms = node->now_ms;
    if (member->lag > 0 || (!is_sharded && !handover->is_recorded))
        return;
    member->released = slot_set_difference(slot_set_all(), held);
    if (catch_up_is_serving(node) && !(heartbeat->flags & PEER_CATCHING_UP))
        handover->next.held = slot_set_union(handover->next.held, held);
}

struct slot_set handover_released(const struct node *node)
{
    struct slot_set released =
        slot_set_difference(slot_set_all(), node->cluster.handover.stored.held);
    for (uint32_t i = 0; i < node->cluster.member_count; i++)
        if (node->cluster.members[i]->state == MEMBER_HERE)
            released = slot_set_intersection(released, node->cluster.members[i]->released);
    // If the shard does not get these after all, each of its nodes writes a new `from` line.
    const struct shard_map *map = node->access.map;
    return map ? slot_set_union(released, slot_set_difference(map->wanted, map->served)) : released;
}

struct slot_set handover_finished(const struct node *node)
{
    const struct handover *handover = &node->cluster.handover;
    const struct shard *own = shard_map_find(node, span_of_text(node->shard));
    if (!shard_map_is_active(node) || !node->access.readable || !catch_up_was_complete(node))
        return (struct slot_set){0};
    // A slot leaves the record in the same batch in which its `from` line is written.
    struct slot_set needed = slot_set_union(handover->stored.wanted, node->access.map->wanted);
    needed = slot_set_union(needed, handover->late);
    return slot_set_difference(slot_set_all(),
                               own ? slot_set_union(needed, own->draining) : needed);
}

static bool is_running(const struct member *member)
{
    return member->state == MEMBER_HERE && member->near && member->pipe_count > 0;
}

/// Finds a node of this shard that is in the map, but that this node does not know as a member.
/// @param lines The lines that are left to search.
static bool next_stranger(struct shard_line *line_out, const struct node *node,
                          struct rule_range *lines)
{
    while (shard_map_next_line(line_out, lines)) {
        bool is_known = line_out->kind != SHARD_LINE_NODE ||
                        !span_is(line_out->shard, node->shard) ||
                        span_is(line_out->gossip, node->gossip_address);
        for (uint32_t i = 0; i < node->cluster.member_count && !is_known; i++)
            is_known = span_is(line_out->gossip, node->cluster.members[i]->gossip_address);
        if (!is_known)
            return true;
    }
    return false;
}

void handover_map_changed(struct node *node)
{
    struct shard_line line;
    contacts_choose_urls(node);
    if (handover_has_foreign_map(node))
        return;
    for (struct rule_range lines = shard_map_lines(node); next_stranger(&line, node, &lines);)
        if (members_add_seed(node, line.gossip) == WEFT_OK)
            node->cluster.seeds_ms = node->now_ms - 60000; // dialed in the next tick
}

/// Returns the member that copies for this shard, or NULL if this node does. If two nodes do so for
/// a while, they only repeat each other's work.
static const struct member *find_leader(const struct node *node)
{
    const uint32_t unfit =
        PEER_READ_ONLY | PEER_DRAINING | PEER_LEAVING | PEER_CATCHING_UP | PEER_AWAITS_SLOTS;
    const struct member *leader = NULL;
    for (uint32_t i = 0; i < node->cluster.member_count; i++) {
        const struct member *member = node->cluster.members[i];
        if (is_running(member) && (member->flags & (unfit | PEER_SHARDED)) == PEER_SHARDED &&
            member->incarnation < (leader ? leader->incarnation : node->storage.incarnation))
            leader = member;
    }
    return leader;
}

/// Returns a running member that lacks something that was copied, or NULL.
static const struct member *find_straggler(const struct node *node, const struct job *job)
{
    for (uint32_t i = 0; i < node->cluster.member_count; i++) {
        const struct member *member = node->cluster.members[i];
        if (is_running(member) &&
            (member->imports < node->cluster.handover.imports ||
             !slot_set_is_empty(slot_set_intersection(job->copied, member->released))))
            return member;
    }
    return NULL;
}

/// Makes the members compare with this node, because it has copied documents from another shard.
static bool announce_import(struct node *node)
{
    struct handover *handover = &node->cluster.handover;
    if (handover->feed == 0)
        handover->feed = node_random(node) | 1;
    struct feed *feed = feeds_get(node, &(struct peer_feed){.incarnation = handover->feed});
    if (!feed)
        return false;
    feeds_adopt(node, feed, ++handover->imports);
    compare_checkpoint_adopted(node);
    node->cluster.synced_due = true;
    return true;
}

// ----------------------------------------------------------------------------------- writing lines

static uint64_t list_agent(struct node *node)
{
    return authors_agent(node, node->access.list, (struct span){0}, (struct span){0});
}

/// Stages an edit of the map, and sends it to all nodes.
/// @param status What the edit returned.
/// @return Whether it has succeeded.
static bool publish(struct node *node, enum weft_status status)
{
    edit_stage_new(node, node->access.list, EDIT_MADE_HERE, 0);
    access_list_refresh(node);
    room_settle(node, node->access.list);
    spread_changed(node);
    return status == WEFT_OK;
}

/// Adds this node to the map, once after each start.
static void register_node(struct node *node)
{
    struct handover *handover = &node->cluster.handover;
    bool is_ready = node->shard_url[0] && node->pull_address[0] && node->cluster.identity.ready &&
                    (shard_map_is_active(node) || shard_map_is_first(node));
    // A copy deletes the other cluster's lines at once, before it receives any from its own.
    if (handover->is_registered || (!is_ready && !handover->is_copy))
        return;
    enum weft_status status = shard_map_register(node, handover->is_copy, list_agent(node));
    if (status == WEFT_LIMIT)
        node_log(node, NODE_LOG_ERROR, "too_many_shards", "limit=%u", SHARDS_MAX);
    handover->is_registered = handover->is_registering =
        publish(node, status) || status == WEFT_LIMIT;
}

/// Logs once why a node of a later shard does not get ready.
static void log_missing_map(struct node *node)
{
    struct handover *handover = &node->cluster.handover;
    if (handover->logged_map || node->now_ms - node->started_ms < MAP_PATIENCE_MS ||
        shard_map_is_first(node))
        return;
    handover->logged_map = true;
    node_log(node, NODE_LOG_WARNING, "shard_map_missing",
             "help=\"--join must lead to another shard, and the first one needs --shard a\"");
}

/// Stops holding the slots that the shard has lost, and asks their shards to fetch what is here.
static void release_slots(struct node *node)
{
    struct handover *handover = &node->cluster.handover;
    struct slot_set wanted = node->access.map->wanted;
    struct slot_set touched = slot_set_union(journal_take_slots(node), handover->next.wanted);
    handover->late = slot_set_difference(slot_set_union(handover->late, touched), wanted);
    if (!slot_set_is_empty(handover->late)) {
        if (!publish(node, shard_map_drain(node, span_of_text(node->shard), handover->late,
                                           list_agent(node))))
            journal_fail(node); // without the line, these edits would stay here
        handover->late_staged = slot_set_union(handover->late_staged, handover->late);
        handover->late = (struct slot_set){0};
    }
    handover->given_away = slot_set_union(handover->given_away, handover->next.held);
    handover->next.held = slot_set_intersection(handover->next.held, wanted);
    handover->given_away = slot_set_difference(handover->given_away, handover->next.held);
    handover->next.wanted = wanted;
    handover->next.is_new &= !slot_set_includes(handover->next.held, node->access.map->served);
    handover->recovering = slot_set_intersection(handover->recovering, node->access.map->served);
}

/// Returns the slots that this shard serves although no member holds them. A member may have copied
/// any slot since its last heartbeat, so that must be clearly newer than the arrival of the slots.
static struct slot_set find_lost_slots(const struct node *node)
{
    uint64_t fresh_ms = node->access.map->gained_ms + node->heartbeat_ms;
    for (uint32_t i = 0; i < node->cluster.member_count; i++) {
        const struct member *member = node->cluster.members[i];
        if (member->state == MEMBER_HERE && (!is_running(member) || member->slots_ms < fresh_ms))
            return (struct slot_set){0};
    }
    return slot_set_intersection(
        slot_set_difference(node->access.map->served, node->cluster.handover.next.held),
        handover_released(node));
}

/// Logs once why a new node does not get ready.
static void log_missing_slots(struct node *node)
{
    char status[HANDOVER_STATUS_BYTES];
    if (node->cluster.handover.logged_slots || node->now_ms - node->started_ms < MAP_PATIENCE_MS ||
        !handover_status(status, node)[0])
        return;
    node->cluster.handover.logged_slots = true;
    node_log(node, NODE_LOG_ERROR, "slots_awaited", "reason=\"%s\"", status);
}

/// Reports slots that no member holds. Those that this node has given away are not lost: a decision
/// made with an outdated map has overruled their move, and the other shard still has them.
static void report_lost_slots(struct node *node, struct slot_set slots)
{
    const struct handover *handover = &node->cluster.handover;
    uint32_t count = slot_set_count(slot_set_difference(slots, handover->given_away));
    if (count == 0) {
        node_log(node, NODE_LOG_NOTICE, "slots_returning", "slots=%u", slot_set_count(slots));
        return;
    }
    if (handover->next.is_new)
        node_log(node, NODE_LOG_WARNING, "loss_accepted",
                 "slots=%u reason=\"this node started empty, with --accept-lost-slots\"", count);
    node_log(node, NODE_LOG_ERROR, "slots_missing",
             "slots=%u reason=\"no member has them; fetching what other shards still have\"",
             count);
    node->metrics.slots_lost = slot_set_count(
        slot_set_difference(slot_set_union(handover->recovering, slots), handover->given_away));
}

/// Takes whatever the other shards still have of lost slots, as after this shard was restored from
/// a backup that is older than their move.
static void recover_slots(struct node *node)
{
    struct handover *handover = &node->cluster.handover;
    const struct shard_map *map = node->access.map;
    struct slot_set lost = find_lost_slots(node);
    if (slot_set_is_empty(lost))
        return;
    struct slot_set fresh = slot_set_difference(lost, handover->recovering);
    if (!slot_set_is_empty(fresh)) {
        report_lost_slots(node, fresh);
        for (uint32_t i = 0; i < node->cluster.contact_count; i++) {
            struct span shard = span_of_text(node->cluster.contacts[i]->shard);
            if (!publish(node, shard_map_drain(node, shard, fresh, list_agent(node))))
                return;
        }
        handover->recovering = slot_set_union(handover->recovering, fresh);
    }
    for (uint32_t i = 0; i < map->count; i++)
        lost = slot_set_difference(lost, map->shards[i].draining);
    handover->next.held = slot_set_union(handover->next.held, lost);
    handover->recovering = slot_set_difference(handover->recovering, lost);
}

// -------------------------------------------------------------------------------------------- jobs

/// Returns the slots that this shard is to copy from another one.
static struct slot_set incoming_from(const struct shard_map *map, const struct shard *source)
{
    return slot_set_intersection(map->wanted, source->served);
}

/// Returns the slots for which another shard may have edits that this one lacks.
static struct slot_set draining_from(const struct shard_map *map, const struct shard *source)
{
    return slot_set_intersection(map->served, source->draining);
}

/// Returns a number that changes with a shard's `from` lines for these slots.
static uint64_t drain_stamp(const struct node *node, const char *shard, struct slot_set slots)
{
    struct shard_line line;
    uint64_t stamp = 0;
    for (struct rule_range lines = shard_map_lines(node); shard_map_next_line(&line, &lines);)
        if (line.kind == SHARD_LINE_FROM && span_is(line.shard, shard) &&
            !slot_set_is_empty(slot_set_intersection(line.slots, slots)))
            stamp += line.number;
    return stamp;
}

static void begin_job(struct node *node, struct contact *contact, const struct shard *source)
{
    struct job *job = &contact->job;
    job->copied = incoming_from(node->access.map, source);
    job->drained = draining_from(node->access.map, source);
    struct slot_set slots = slot_set_union(job->copied, job->drained);
    if (slot_set_is_empty(slots))
        return;
    if (!slot_set_includes(job->slots, slots))
        job->checkpoint = (struct journal_position){0};
    uint64_t stamp = drain_stamp(node, contact->shard, slots);
    if (stamp != job->stamp)
        job->visits = 0;
    job->slots = slots;
    job->stamp = stamp;
    job->began_ms = node->now_ms;
    job->is_compared = job->is_ahead = false;
    job->stage = JOB_REQUESTING;
    contacts_request_status(node, contact);
}

/// Starts to fetch the recovery copies, unless this job only keeps an earlier one up to date.
static void begin_copies(struct node *node, struct contact *contact)
{
    struct job *job = &contact->job;
    if (job->is_ahead)
        job->drained = (struct slot_set){0};
    job->has_copies = !slot_set_is_empty(job->drained) ||
                      !slot_set_includes(node->cluster.handover.stored.held, job->copied);
    job->is_fetching = job->has_copies;
    job->stage = JOB_FETCHING_COPIES;
    if (job->has_copies && fetch_add(node, FETCH_COPIES, contact->member.incarnation,
                                     span_of_text(""), NULL) != FETCH_ADDED)
        contact->failed = true;
}

/// Passes on to the members what a job has fetched.
static void announce_job(struct node *node, struct contact *contact)
{
    struct handover *handover = &node->cluster.handover;
    struct job *job = &contact->job;
    bool has_news = !job->is_announced || job->has_copies;
    if (contact->process != job->process || (has_news && !announce_import(node))) {
        contact->failed = true; // a new process there may have answered with an empty disk
        return;
    }
    if (job->has_copies)
        recovery_announce(node, span_of_text(""));
    job->is_announced = true;
    job->checkpoint = job->reached;
    handover->next.held = slot_set_union(handover->next.held, job->copied);
    job->stage = JOB_REPLICATING;
}

/// Counts a job that has drained slots, and turns to the next node of their old shard. Those nodes
/// have the same documents, but a recovery copy has only the edits that its node had received.
/// @return Whether every node that answers has been visited.
static bool end_visit(struct node *node, struct contact *contact)
{
    struct job *job = &contact->job;
    bool is_repeated = job->visits > 0 && job->process == job->first_visited;
    if (job->visits++ == 0)
        job->first_visited = job->process;
    uint32_t count = contacts_count_addresses(node, contact);
    if (is_repeated && job->visits - 1 < count)
        node_log(node, NODE_LOG_WARNING, "nodes_skipped",
                 "shard=%s answered=%u listed=%u reason=\"a recovery copy that only another node "
                 "has stays there\"",
                 contact->shard, job->visits - 1, count);
    if (is_repeated || job->visits >= count)
        return true;
    job->next_ms = node->now_ms;
    contact->failed = true;
    return false;
}

/// Writes the next lines of the map, now that all running members have what a job has fetched.
static void end_job(struct node *node, struct contact *contact)
{
    struct job *job = &contact->job;
    struct span name = span_of_text(contact->shard);
    job->stage = JOB_IDLE;
    job->next_ms = node->now_ms + JOB_PAUSE_MS;
    contact->failures = 0;
    if (!slot_set_is_empty(job->drained) &&
        drain_stamp(node, contact->shard, job->slots) == job->stamp && end_visit(node, contact) &&
        publish(node, shard_map_drained(node, name, job->drained, list_agent(node))))
        node_log(node, NODE_LOG_NOTICE, "slots_drained", "slots=%u from=%s",
                 slot_set_count(job->drained), contact->shard);
    if (slot_set_is_empty(job->copied))
        return;
    job->next_ms = node->now_ms;
    if (node->now_ms - job->began_ms > JOB_FRESH_MS && ++job->rounds < JOB_ROUNDS_MAX)
        return;
    job->rounds = 0;
    if (publish(node, shard_map_switch(node, job->copied, list_agent(node))))
        node_log(node, NODE_LOG_NOTICE, "slots_arrived", "slots=%u from=%s",
                 slot_set_count(job->copied), contact->shard);
}

static bool is_on_disk(struct node *node, const struct job *job)
{
    const struct handover *handover = &node->cluster.handover;
    const struct feed *feed = feeds_find(node, handover->feed);
    return feed && feed->synced >= handover->imports &&
           slot_set_includes(handover->stored.held, job->copied);
}

static void advance_job(struct node *node, struct contact *contact, bool leads)
{
    const struct shard_map *map = node->access.map;
    const struct shard *source = shard_map_find(node, span_of_text(contact->shard));
    struct job *job = &contact->job;
    if (!slot_set_includes(map->wanted, job->slots))
        job->checkpoint = job->reached = (struct journal_position){0}; // they may be compacted away
    if (!source)
        return;
    job->copied = slot_set_intersection(job->copied, incoming_from(map, source));
    job->drained = slot_set_intersection(job->drained, draining_from(map, source));
    if (!contact->member.met || contact->inflight || contact->failed)
        return;
    switch (job->stage) {
    case JOB_IDLE:
        if (leads && node->now_ms >= job->next_ms)
            begin_job(node, contact, source);
        break;
    case JOB_REQUESTING:
        job->process = contact->process;
        job->copied = slot_set_intersection(job->copied, contact->held);
        job->drained = slot_set_intersection(job->drained, contact->released);
        if (compare_begin(node, &contact->member))
            job->stage = JOB_COMPARING;
        break;
    case JOB_COMPARING:
        if (job->is_compared)
            begin_copies(node, contact);
        break;
    case JOB_FETCHING_COPIES:
        if (!job->is_fetching) {
            job->stage = JOB_CONFIRMING;
            contacts_request_status(node, contact);
        }
        break;
    case JOB_CONFIRMING:
        announce_job(node, contact);
        break;
    case JOB_REPLICATING:
        if (is_on_disk(node, job) && !find_straggler(node, job))
            end_job(node, contact);
        break;
    }
}

// -------------------------------------------------------------------------------- unfinished moves

static struct span move_key(char out[MOVE_KEY_BYTES], const char *shard)
{
    snprintf(out, MOVE_KEY_BYTES, RECORD_META_MOVE "%s", shard);
    return span_of_text(out);
}

/// Returns the slots that an earlier process had yet to drain from a shard.
static struct slot_set load_move(struct node *node, const char *shard)
{
    char key[MOVE_KEY_BYTES];
    struct span value;
    struct slot_set slots;
    enum weft_status status =
        node->store->get(node->store, &value, STORE_META, move_key(key, shard));
    if (status == WEFT_NOT_FOUND)
        return (struct slot_set){0};
    return !status && !record_text_decode(&value, value) && slot_set_parse(&slots, value)
               ? slots
               : slot_set_all(); // it may have been any of them
}

static void stage_move(struct node *node, struct unfinished_move *move)
{
    char key[MOVE_KEY_BYTES];
    char text[SLOT_SET_TEXT_BYTES];
    node->scratch.size = 0;
    if (record_text_encode(&node->scratch, span_of_text(slot_set_format(text, move->slots))) ||
        node->store->put(node->store, STORE_META, move_key(key, move->shard),
                         span_of_buffer(&node->scratch)))
        journal_fail(node);
    move->stage = MOVE_RECORDED;
}

static void remove_move(struct node *node, const char *shard)
{
    char key[MOVE_KEY_BYTES];
    if (node->store->remove(node->store, STORE_META, move_key(key, shard)))
        journal_fail(node);
}

void handover_start(struct node *node)
{
    struct handover *handover = &node->cluster.handover;
    const struct shard_map *map = node->access.map;
    for (uint32_t i = 0; map && i < map->count; i++) {
        const struct shard *source = &map->shards[i];
        struct slot_set recorded = load_move(node, source->name);
        struct slot_set slots =
            slot_set_union(incoming_from(map, source), draining_from(map, source));
        slots = slot_set_intersection(slot_set_union(slots, recorded), handover->stored.held);
        if (slot_set_is_empty(slots) && !slot_set_is_empty(recorded))
            remove_move(node, source->name);
        if (slot_set_is_empty(slots) || strcmp(source->name, node->shard) == 0)
            continue;
        struct unfinished_move *move = &handover->unfinished[handover->unfinished_count++];
        memcpy(move->shard, source->name, sizeof(move->shard));
        move->slots = slots;
        stage_move(node, move); // a newer map may arrive, and the node may stop, before it resumes
    }
    handover_map_changed(node);
}

/// Drains once more what was moving here when this store was last used. It may be a backup, and
/// the map may say by now that the move has ended. The line is written only once the old shard
/// answers, because it would bring a removed one back into the map.
static void resume_move(struct node *node, struct unfinished_move *move)
{
    struct span shard = span_of_text(move->shard);
    const struct contact *contact = contacts_find(node, shard);
    if (move->stage == MOVE_NEW)
        stage_move(node, move);
    if (move->stage == MOVE_ENDING)
        return;
    if (!shard_map_find(node, shard))
        node_log(node, NODE_LOG_WARNING, "move_abandoned",
                 "slots=%u from=%s reason=\"that shard was removed; if this shard was restored "
                 "from a backup, it may lack the last edits before the move\"",
                 slot_set_count(move->slots), move->shard);
    else if (!contact || !contact->member.met ||
             !publish(node, shard_map_drain(node, shard, move->slots, list_agent(node))))
        return;
    remove_move(node, move->shard);
    move->stage = MOVE_ENDING;
}

/// @return The slots of all unfinished moves.
static struct slot_set resume_moves(struct node *node)
{
    struct handover *handover = &node->cluster.handover;
    struct slot_set slots = {0};
    for (uint32_t i = 0; i < handover->unfinished_count; i++) {
        resume_move(node, &handover->unfinished[i]);
        slots = slot_set_union(slots, handover->unfinished[i].slots);
    }
    return slots;
}

static bool awaits_resume(const struct node *node, const char *shard)
{
    for (uint32_t i = 0; i < node->cluster.handover.unfinished_count; i++)
        if (strcmp(node->cluster.handover.unfinished[i].shard, shard) == 0)
            return true;
    return false;
}

// ---------------------------------------------------------------------------------------- the turn

/// Returns whether there is nothing to do, which is so in almost every turn.
static bool is_settled(const struct node *node)
{
    const struct handover *handover = &node->cluster.handover;
    const struct shard_map *map = node->access.map;
    return !map->is_moving && is_stored(handover) && !handover->stored.is_new &&
           slot_set_is_empty(handover->late) &&
           slot_set_includes(map->wanted, node->storage.touched) &&
           slot_set_equal(handover->stored.held, map->wanted) &&
           slot_set_equal(handover->stored.wanted, map->wanted);
}

void handover_run(struct node *node)
{
    // Between two batches, so that lines and the record are written together with their cause.
    if (node->storage.inflight || node->storage.pending->failed || !journal_writable(node, NULL))
        return;
    if (!catch_up_was_complete(node)) {
        record_join(node);
        return;
    }
    if (!node->access.readable || !node->opened)
        return;
    register_node(node);
    const struct shard_map *map = node->access.map;
    if (!map) {
        log_missing_map(node);
        return;
    }
    if (node->access.changed)
        access_list_refresh(node);
    node->metrics.slots_moving = 0;
    struct slot_set unfinished = resume_moves(node);
    if (node->cluster.handover.unfinished_count > 0)
        node->metrics.slots_moving = slot_set_count(unfinished);
    if (is_settled(node))
        return;
    release_slots(node);
    if (handover_awaits_slots(node))
        log_missing_slots(node);
    bool leads = catch_up_is_serving(node) && !node->draining && !handover_awaits_slots(node) &&
                 !find_leader(node);
    for (uint32_t i = 0; i < node->cluster.contact_count; i++)
        advance_job(node, node->cluster.contacts[i], leads);
    const struct shard *own = shard_map_find(node, span_of_text(node->shard));
    if (own && leads) {
        struct slot_set returned = draining_from(map, own);
        if (!slot_set_is_empty(returned))
            publish(node,
                    shard_map_drained(node, span_of_text(node->shard), returned, list_agent(node)));
        recover_slots(node);
    }
    if (own)
        node->metrics.slots_moving = slot_set_count(
            slot_set_union(unfinished, slot_set_union(own->incoming, own->draining)));
    stage_record(node);
}

// ------------------------------------------------------------------------------------------ status

/// Returns a member that may still hold some of these slots, or NULL.
static const struct member *find_holder(const struct node *node, struct slot_set slots)
{
    for (uint32_t i = 0; i < node->cluster.member_count; i++) {
        const struct member *member = node->cluster.members[i];
        if (member->state == MEMBER_HERE && !is_running(member) &&
            !slot_set_includes(member->released, slots))
            return member;
    }
    return NULL;
}

/// Returns whether this node and all running members have started empty. Any other member recovers
/// missing slots without an operator.
static bool is_shard_empty(const struct node *node)
{
    for (uint32_t i = 0; i < node->cluster.member_count; i++) {
        const struct member *member = node->cluster.members[i];
        if (is_running(member) &&
            (member->flags & (PEER_SHARDED | PEER_AWAITS_SLOTS)) == PEER_SHARDED)
            return false;
    }
    return handover_awaits_slots(node);
}

static void describe_job(char *out, const struct node *node, const struct contact *contact)
{
    const struct member *leader = find_leader(node);
    const struct member *straggler = find_straggler(node, &contact->job);
    if (!contact->member.met)
        snprintf(out, HANDOVER_STATUS_BYTES, "shard %s does not answer at %s", contact->shard,
                 contact->member.pull_address);
    else if (contact->job.stage == JOB_REPLICATING && straggler)
        snprintf(out, HANDOVER_STATUS_BYTES, "node %s is copying from its shard (%llu documents)",
                 straggler->name, (unsigned long long)straggler->documents_fetched);
    else
        snprintf(out, HANDOVER_STATUS_BYTES, "node %s is copying from shard %s (%llu documents)",
                 leader ? leader->name : node->name, contact->shard,
                 (unsigned long long)(leader ? leader->documents_fetched
                                             : node->metrics.documents_fetched));
}

const char *handover_status(char out[HANDOVER_STATUS_BYTES], const struct node *node)
{
    const struct shard_map *map = node->access.map;
    const struct shard *own = shard_map_find(node, span_of_text(node->shard));
    out[0] = '\0';
    if (!own)
        return out;
    struct slot_set missing = slot_set_difference(own->served, node->cluster.handover.stored.held);
    const struct member *holder = find_holder(node, slot_set_union(own->draining, missing));
    if (holder) {
        snprintf(out, HANDOVER_STATUS_BYTES,
                 "node %s is down and may have edits; start it, or run weft cluster forget",
                 holder->name);
    }
    struct rule_range lines = shard_map_lines(node);
    struct shard_line line;
    if (!slot_set_is_empty(missing) && is_shard_empty(node)) {
        if (next_stranger(&line, node, &lines))
            snprintf(out, HANDOVER_STATUS_BYTES,
                     "the node at %.*s may have this shard's documents; start it, or " LOST_HELP,
                     (int)line.gossip.size, (const char *)line.gossip.data);
        else if (!slot_set_is_empty(find_lost_slots(node)))
            snprintf(out, HANDOVER_STATUS_BYTES, "no node has this shard's documents; " LOST_HELP);
    }
    for (uint32_t i = 0; i < node->cluster.contact_count && !out[0]; i++) {
        const struct contact *contact = node->cluster.contacts[i];
        const struct shard *source = shard_map_find(node, span_of_text(contact->shard));
        if (source && (awaits_resume(node, contact->shard) ||
                       !slot_set_is_empty(incoming_from(map, source)) ||
                       !slot_set_is_empty(draining_from(map, source))))
            describe_job(out, node, contact);
    }
    if (!out[0] && node->metrics.slots_lost > 0) {
        snprintf(out, HANDOVER_STATUS_BYTES,
                 "no node had %u of its slots, so documents may be missing; restore a newer backup",
                 (unsigned)node->metrics.slots_lost);
    }
    return out;
}
