// SPDX-License-Identifier: MIT
// Implements node/cluster/fetch.h.
#include "node/cluster/fetch.h"

#include <string.h>

#include "node/basics/basics.h"
#include "node/cluster/chains.h"
#include "node/cluster/compare.h"
#include "node/cluster/digests.h"
#include "node/cluster/members.h"
#include "node/cluster/pull.h"
#include "node/cluster/rebuild.h"
#include "node/rooms/edit.h"
#include "node/rooms/epoch.h"
#include "node/rooms/room.h"
#include "node/rooms/stage.h"
#include "node/storage/documents.h"
#include "node/storage/journal.h"

#define FETCH_FAILURES_MAX 6U

static struct span name_of(const struct fetch *fetch)
{
    return (struct span){fetch->name, fetch->name_size};
}

// -------------------------------------------------------------------------------------------- list

enum fetch_outcome fetch_add(struct node *node, enum fetch_reason reason, uint64_t incarnation,
                             struct span name, const struct weft_digest *digest)
{
    for (struct fetch *other = node->cluster.fetches; other; other = other->next)
        if (other->reason == reason && other->incarnation == incarnation &&
            span_equal(name_of(other), name))
            return FETCH_THERE;
    if (node->cluster.fetch_count >= FETCHES_WAITING_MAX) {
        node->metrics.limit_hits++;
        return FETCH_FULL;
    }
    struct fetch *fetch = node_alloc(node, sizeof(*fetch) + name.size);
    if (!fetch)
        return FETCH_FULL;
    fetch->reason = reason;
    fetch->incarnation = incarnation;
    weft_buffer_init(&fetch->forks, &node->allocator);
    fetch->name_size = (uint32_t)name.size;
    memcpy(fetch->name, name.data, name.size);
    if (digest)
        fetch->digest = *digest;
    if (node->cluster.fetches_last)
        node->cluster.fetches_last->next = fetch;
    else
        node->cluster.fetches = fetch;
    node->cluster.fetches_last = fetch;
    node->cluster.fetch_count++;
    pull_soon(node);
    return FETCH_ADDED;
}

static void remove_fetch(struct node *node, struct fetch *fetch)
{
    struct fetch *before = NULL;
    struct fetch *at = node->cluster.fetches;
    while (at != fetch) {
        before = at;
        at = at->next;
    }
    if (before)
        before->next = fetch->next;
    else
        node->cluster.fetches = fetch->next;
    if (node->cluster.fetches_last == fetch)
        node->cluster.fetches_last = before;
    for (uint32_t i = 0; i < PULLS_MAX; i++)
        if (node->cluster.pulls[i].fetch == fetch)
            node->cluster.pulls[i].fetch = NULL;
    node->cluster.fetch_count--;
    weft_doc_destroy(fetch->doc);
    weft_buffer_finish(&fetch->forks);
    node_free(node, fetch, sizeof(*fetch) + fetch->name_size);
}

void fetch_cancel(struct node *node, uint64_t incarnation)
{
    for (struct fetch *fetch = node->cluster.fetches; fetch;) {
        struct fetch *next = fetch->next;
        if (fetch->reason == FETCH_COMPARE && fetch->incarnation == incarnation)
            remove_fetch(node, fetch);
        fetch = next;
    }
}

void fetch_finish_all(struct node *node)
{
    while (node->cluster.fetches)
        remove_fetch(node, node->cluster.fetches);
}

void fetch_behind(struct node *node, struct span name)
{
    // If the list is full, it is added when the client asks again.
    (void)fetch_add(node, FETCH_BEHIND, 0, name, NULL);
}

void fetch_damaged(struct node *node, struct room *room)
{
    (void)fetch_add(node, FETCH_DAMAGED, 0, document_name(room->document), NULL);
}

/// Compares the chains of a document that still differs after everything was fetched. One of its
/// authors may have two histories.
static void compare_chains(struct node *node, const struct fetch *fetch)
{
    static const struct weft_digest none; // the other node cannot read it
    struct peer_digest own;
    if (memcmp(fetch->digest.bytes, none.bytes, sizeof(none.bytes)) != 0 &&
        digests_of(node, name_of(fetch), &own) == WEFT_OK &&
        memcmp(fetch->digest.bytes, own.digest.bytes, sizeof(own.digest.bytes)) != 0) {
        // If the list is full, it is added when digests are compared again.
        (void)fetch_add(node, FETCH_CHAINS, fetch->incarnation, name_of(fetch), NULL);
    }
}

/// Removes a fetch that is done or was given up.
static void end(struct node *node, struct fetch *fetch, bool done)
{
    enum fetch_reason reason = fetch->reason;
    uint64_t incarnation = fetch->incarnation;
    if (done && reason == FETCH_DIGEST)
        digests_fetched(node, name_of(fetch), &fetch->digest);
    if (done && (reason == FETCH_DIGEST || reason == FETCH_COMPARE))
        compare_chains(node, fetch);
    node->metrics.documents_fetched += done && reason != FETCH_CHAINS;
    remove_fetch(node, fetch);
    if (reason == FETCH_COMPARE)
        compare_fetched(node, incarnation, done);
}

// ------------------------------------------------------------------------------------------ asking

/// Chooses the member to ask: the requested one, or any connected one, and another one after each
/// failure.
static struct member *choose(struct node *node, const struct fetch *fetch)
{
    if (fetch->incarnation)
        return members_find(node, fetch->incarnation);
    for (uint32_t i = 0; i < node->cluster.member_count; i++) {
        struct member *member =
            node->cluster.members[(i + fetch->failures) % node->cluster.member_count];
        if (member->state == MEMBER_HERE && member->pipe_count > 0 && member->pull_address[0])
            return member;
    }
    return NULL;
}

/// Reads the epoch and version of what is already here. The version goes to node->version.
static enum weft_status read_version(struct node *node, struct fetch *fetch,
                                     struct weft_epoch *epoch_out)
{
    struct room *room;
    enum weft_status status = room_open(node, name_of(fetch), &room);
    node->version.size = 0; // loading has used it
    if (status == WEFT_MALFORMED) {
        *epoch_out = fetch->doc ? weft_doc_epoch(fetch->doc) : (struct weft_epoch){0};
        return fetch->doc ? weft_doc_version(&node->version, fetch->doc) : WEFT_OK;
    }
    if (status)
        return status;
    *epoch_out = room->head.epoch;
    return weft_doc_version(&node->version, room->doc);
}

static enum weft_status request_chains(struct node *node, struct fetch *fetch,
                                       struct peer_message *request)
{
    struct room *room;
    enum weft_status status = room_open(node, name_of(fetch), &room);
    status = status ? status : chains_request(node, fetch, room, request);
    if (status == WEFT_NOT_FOUND) {
        // The histories agree, so the other node lacks something. It will hear of this digest.
        documents_remember(node, room->document);
    }
    if (status == WEFT_OK || status == WEFT_NOT_FOUND)
        room_settle(node, room);
    return status;
}

static void send_request(struct node *node, struct fetch *fetch, struct member *member)
{
    struct peer_message request = {.type = PEER_PULL_DOCUMENT, .bytes_max = PULL_BYTES};
    enum weft_status status = fetch->reason == FETCH_CHAINS
                                  ? request_chains(node, fetch, &request)
                                  : read_version(node, fetch, &request.epoch);
    if (status == WEFT_NOT_FOUND) {
        end(node, fetch, true);
        return;
    }
    if (status) {
        fetch_failed(node, fetch);
        return;
    }
    request.self.incarnation = node->storage.incarnation;
    request.document = name_of(fetch);
    request.version = span_of_buffer(&node->version);
    struct pack_writer writer = node_begin_message(node, &request);
    if (pack_writer_end(&writer) == WEFT_OK) {
        fetch->inflight =
            pull_send(node, PULL_FETCH, member, fetch, span_of_buffer(&node->message));
        fetch->requested_ms = node->now_ms;
        member->fetches += fetch->inflight;
    }
}

/// Counts the documents that are being fetched from each member.
static void count_fetches(struct node *node)
{
    for (uint32_t i = 0; i < node->cluster.member_count; i++)
        node->cluster.members[i]->fetches = 0;
    for (uint32_t i = 0; i < PULLS_MAX; i++) {
        const struct pull *pull = &node->cluster.pulls[i];
        struct member *member =
            pull->ticket && pull->kind == PULL_FETCH ? members_find(node, pull->incarnation) : NULL;
        if (member)
            member->fetches++;
    }
}

/// Returns whether another comparison is fetching the document. Afterwards there will be less to
/// fetch, or nothing.
static bool is_coming(const struct node *node, const struct fetch *fetch)
{
    if (fetch->reason != FETCH_COMPARE)
        return false;
    for (const struct fetch *other = node->cluster.fetches; other; other = other->next)
        if (other->inflight && other->reason == FETCH_COMPARE &&
            node->now_ms - other->requested_ms < FETCH_PATIENCE_MS &&
            span_equal(name_of(other), name_of(fetch)))
            return true;
    return false;
}

/// Returns whether the document has arrived in another way since it was compared.
static bool has_come(struct node *node, const struct fetch *fetch)
{
    struct peer_digest own;
    return fetch->reason == FETCH_COMPARE && digests_of(node, name_of(fetch), &own) == WEFT_OK &&
           memcmp(own.digest.bytes, fetch->digest.bytes, sizeof(own.digest.bytes)) == 0;
}

/// Asks for a document unless it has to wait.
static void request_in_turn(struct node *node, struct fetch *fetch, struct member *member)
{
    if (member->fetches >= FETCHES_MAX || is_coming(node, fetch))
        return;
    if (has_come(node, fetch))
        end(node, fetch, true);
    else
        send_request(node, fetch, member);
}

void fetch_run(struct node *node)
{
    count_fetches(node);
    for (struct fetch *fetch = node->cluster.fetches; fetch;) {
        struct fetch *next = fetch->next;
        if (!fetch->inflight && node->now_ms >= fetch->not_before_ms) {
            struct member *member = choose(node, fetch);
            if (member)
                request_in_turn(node, fetch, member); // may remove the fetch
            else if (fetch->incarnation)
                end(node, fetch, false);
            else if (fetch->reason == FETCH_BEHIND)
                end(node, fetch, false); // nobody to ask; the client tries again
            else
                fetch->not_before_ms = node->now_ms + PULL_RETRY_MS;
        }
        fetch = next;
    }
}

void fetch_failed(struct node *node, struct fetch *fetch)
{
    if (!fetch)
        return;
    fetch->inflight = false;
    fetch->failures++;
    fetch->not_before_ms = node->now_ms + PULL_RETRY_MS;
    if (fetch->reason == FETCH_DAMAGED)
        fetch->not_before_ms = node->now_ms + PULL_RETRY_MS * (fetch->failures % 32);
    else if (fetch->failures >= FETCH_FAILURES_MAX)
        end(node, fetch, false);
}

// ----------------------------------------------------------------------------------------- replies

/// Handles a delta with missing dependencies. A peer sends everything that a version lacks, so
/// nothing can be missing unless one agent id has two histories: an author's id was forked.
static bool take_fork(struct node *node, struct fetch *fetch, struct room *room)
{
    if (fetch->failures == 0)
        return false; // perhaps a failed commit has removed them
    // If so, everything that cannot be applied has been kept in a copy, this time.
    bool known = room->health == ROOM_INCOMPLETE;
    edit_incomplete(node, room, "an author forked its own history");
    return known;
}

/// Applies a reply to the room.
/// @return Whether everything that can ever be applied was applied.
/// @param more_out Whether there is more to ask for.
static bool take_pieces(struct node *node, struct fetch *fetch, struct room *room,
                        const struct peer_message *message, bool *more_out)
{
    struct peer_list pieces = message->entries;
    struct span delta;
    int order = weft_epoch_compare(&message->epoch, &room->head.epoch);
    if (order < 0)
        return true; // the peer is behind, and its epoch has ended
    if (!epoch_is_credible(room, &message->epoch) || !journal_writable(node, NULL) ||
        node->storage.pending->failed)
        return false;
    if (order > 0 && (epoch_begin(node, room, &message->epoch, false, (struct span){0}) ||
                      stage_loose(node, room, RECORD_EPOCH, (struct span){0}))) {
        journal_fail(node);
        return false;
    }
    bool stalled = false;
    *more_out = message->more;
    while (peer_next_bytes(&delta, &pieces)) {
        enum edit_admission admission =
            edit_admit_loose(node, room, delta, fetch->reason == FETCH_COMPARE);
        if (admission == EDIT_REFUSED)
            return false;
        stalled |= admission == EDIT_STALLED;
        *more_out &= admission == EDIT_ADMITTED; // asking again would bring the same
    }
    if (message->times.size > 0 && (times_merge(&room->times, message->times) == WEFT_NO_MEMORY ||
                                    stage_loose(node, room, RECORD_TIMES, message->times))) {
        journal_fail(node);
        stage_room(node, room);
        return false;
    }
    return !stalled || take_fork(node, fetch, room);
}

static void take_chains(struct node *node, struct fetch *fetch, const struct peer_message *message)
{
    struct room *room;
    enum weft_status status = room_open(node, name_of(fetch), &room);
    status = status ? status : chains_take(node, fetch, room, message);
    if (status == WEFT_NOT_FOUND)
        end(node, fetch, true);
    else if (status)
        fetch_failed(node, fetch);
    else
        pull_soon(node); // asks the next request
}

/// Handles a reply that could not be used. A document with collected text may stay unreadable until
/// somebody renews it, so it must not keep a comparison of all documents from finishing.
static void reject_reply(struct node *node, struct fetch *fetch, bool collected)
{
    if (collected && fetch->reason == FETCH_COMPARE)
        end(node, fetch, true);
    else
        fetch_failed(node, fetch);
}

void fetch_reply(struct node *node, struct fetch *fetch, const struct peer_message *message)
{
    struct room *room;
    if (!fetch)
        return;
    fetch->inflight = false;
    if (message->response != PEER_STATUS_OK ||
        (message->type == PEER_CHAINS) != (fetch->reason == FETCH_CHAINS)) {
        fetch_failed(node, fetch);
        return;
    }
    if (message->type == PEER_CHAINS) {
        take_chains(node, fetch, message);
        return;
    }
    enum weft_status status = room_open(node, name_of(fetch), &room);
    bool more = message->more;
    bool good = status == WEFT_OK          ? take_pieces(node, fetch, room, message, &more)
                : status == WEFT_MALFORMED ? rebuild_take(node, fetch, message, &more)
                                           : false;
    if (!good) {
        reject_reply(node, fetch, status == WEFT_MALFORMED && room->collected);
        return;
    }
    if (more) {
        fetch->failures = 0;
        pull_soon(node);
        return;
    }
    if (status == WEFT_MALFORMED && !rebuild_install(node, fetch, room)) {
        reject_reply(node, fetch, room->collected);
        return;
    }
    room_settle(node, room);
    end(node, fetch, true);
}
