// SPDX-License-Identifier: MIT
// Implements node/sync/fetch_document.h.
#include "node/sync/fetch_document.h"

#include <assert.h>
#include <string.h>

#include "base/spans.h"
#include "codec/forks.h"
#include "node/access/shard_map.h"
#include "node/basics/basics.h"
#include "node/members/members.h"
#include "node/rooms/checkpoint.h"
#include "node/rooms/edit_pipeline.h"
#include "node/rooms/epoch.h"
#include "node/rooms/memory_budget.h"
#include "node/rooms/room.h"
#include "node/rooms/stage_edits.h"
#include "node/shards/contacts.h"
#include "node/storage/documents_in_memory.h"
#include "node/storage/journal.h"
#include "node/sync/catch_up.h"
#include "node/sync/compare.h"
#include "node/sync/fork_search.h"
#include "node/sync/heartbeat_digests.h"
#include "node/sync/pull.h"
#include "node/sync/recovery_copy_sync.h"
#include "node/sync/repair_corruption.h"

#define FETCH_FAILURES_MAX 6U
#define REPAIR_BACKOFF_MAX 7U // times PULL_RETRY_MS; low, because a repair can take many answers
#define BATCH_SIZE_MIN 4U

// ------------------------------------------------------------------------------------------ ending

static bool is_for_copies(const struct fetch *fetch)
{
    return fetch->reason == FETCH_COPIES || fetch->reason == FETCH_LOCAL_COPIES ||
           fetch->reason == FETCH_ONE_COPY;
}

/// Compares the chains of a document that still differs after everything was fetched. One of its
/// authors may have two histories.
static void compare_chains(struct node *node, const struct fetch *fetch)
{
    static const struct weft_digest none; // the other node cannot read it
    struct peer_digest own;
    if (memcmp(fetch->digest.bytes, none.bytes, sizeof(none.bytes)) != 0 &&
        digests_of(node, fetch_name(fetch), &own) == WEFT_OK &&
        memcmp(fetch->digest.bytes, own.digest.bytes, sizeof(own.digest.bytes)) != 0) {
        // If the list is full, it is added when digests are compared again.
        (void)fetch_add(node, FETCH_CHAINS, fetch->incarnation, fetch_name(fetch), NULL);
    }
}

/// Reports the result of a fetch that is done or was given up, and frees it.
static void end_fetch(struct node *node, struct fetch *fetch, bool done)
{
    if (done && fetch->reason == FETCH_DIGEST)
        digests_fetched(node, fetch_name(fetch), &fetch->digest);
    if (done && (fetch->reason == FETCH_DIGEST || fetch->reason == FETCH_COMPARE))
        compare_chains(node, fetch);
    if (fetch->reason == FETCH_COMPARE && !done && fetch->refused)
        compare_skipped(node, fetch->incarnation, fetch_name(fetch));
    else if (fetch->reason == FETCH_COMPARE)
        compare_fetched(node, fetch->incarnation, done);
    if (is_for_copies(fetch) && fetch->name_size == 0)
        catch_up_copies_fetched(node, !done && fetch->reason == FETCH_COPIES);
    node->metrics.documents_fetched +=
        done && fetch->reason != FETCH_CHAINS && !is_for_copies(fetch);
    fetch_remove(node, fetch);
}

/// Schedules a retry, or gives the fetch up and frees it.
static void retry_or_give_up(struct node *node, struct fetch *fetch)
{
    fetch->ticket = 0;
    fetch->failures++;
    uint64_t backoff = fetch->failures < REPAIR_BACKOFF_MAX ? fetch->failures : REPAIR_BACKOFF_MAX;
    fetch->not_before_ms = node->now_ms + PULL_RETRY_MS;
    if (fetch->reason == FETCH_DAMAGED)
        fetch->not_before_ms = node->now_ms + PULL_RETRY_MS * backoff;
    else if (fetch->failures >= FETCH_FAILURES_MAX)
        end_fetch(node, fetch, false);
}

// ---------------------------------------------------------------------------------------- requests

/// Chooses the member to ask: the requested one, or any connected one, and another one after each
/// failure.
static struct member *choose_member(struct node *node, const struct fetch *fetch)
{
    if (fetch->incarnation)
        return members_find(node, fetch->incarnation);
    // The members may have handed over a document that is damaged here.
    const struct shard *shard = shard_map_redirect(node, fetch_name(fetch));
    struct contact *contact = shard ? contacts_find(node, span_of_text(shard->name)) : NULL;
    if (contact && contact->member.met && (fetch->failures % 3 == 0 || members_count(node) == 0))
        return &contact->member;
    for (uint32_t i = 0; i < node->cluster.member_count; i++) {
        struct member *member =
            node->cluster.members[(i + fetch->failures) % node->cluster.member_count];
        if (member->state == MEMBER_CURRENT && member->pipe_count > 0 && member->met)
            return member;
    }
    return NULL;
}

/// Reads the epoch and version of what is already here. The version goes to node->version.
static enum weft_status read_version(struct node *node, struct fetch *fetch,
                                     struct weft_epoch *epoch_out)
{
    struct room *room;
    struct doc_store_head head;
    if (!documents_find(node, fetch_name(fetch)) &&
        doc_store_head(&head, &node->storage.doc_store, fetch_name(fetch)) == WEFT_OK &&
        !head.recorded) {
        node->version.size = 0;
        *epoch_out = head.epoch;
        return WEFT_OK; // there is nothing to load
    }
    enum weft_status status = room_open(node, fetch_name(fetch), &room);
    node->version.size = 0; // loading has used it
    if (status == WEFT_MALFORMED) {
        // This node's copy is quarantined, so only what the repair has fetched so far counts.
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
    enum weft_status status = room_open(node, fetch_name(fetch), &room);
    if (status)
        return status;
    status = fork_search_request(node, fetch, room, request);
    if (status == WEFT_NOT_FOUND) {
        // The histories agree, so the other node lacks something. It will hear of this digest.
        documents_remember(node, room->document);
    }
    if (status == WEFT_OK || status == WEFT_NOT_FOUND)
        room_update_idle(node, room);
    return status;
}

/// Encodes the next request of a fetch in node->message.
/// @return false if there is none. The fetch has then ended or failed, and may have been freed.
static bool encode_request(struct node *node, struct fetch *fetch)
{
    struct peer_message request = {.type = PEER_PULL_DOCUMENT, .bytes_max = PULL_BYTES};
    enum weft_status status = WEFT_OK;
    if (is_for_copies(fetch)) {
        request.type = PEER_PULL_COPIES;
        request.local_only = fetch->reason == FETCH_LOCAL_COPIES;
        request.cursor = span_of_buffer(&fetch->cursor);
    } else if (fetch->reason == FETCH_CHAINS) {
        status = request_chains(node, fetch, &request);
    } else {
        status = read_version(node, fetch, &request.epoch);
    }
    if (status == WEFT_OK) {
        request.self.incarnation = node->storage.incarnation;
        request.document = fetch_name(fetch);
        request.version = span_of_buffer(&node->version);
        struct pack_writer writer = node_begin_message(node, &request);
        status = pack_writer_end(&writer);
    }
    if (status == WEFT_NOT_FOUND)
        end_fetch(node, fetch, true);
    else if (status)
        retry_or_give_up(node, fetch);
    return status == WEFT_OK;
}

/// Counts the pulls for documents that are in progress with each member.
static void count_fetches(struct node *node)
{
    for (uint32_t i = 0; members_or_contact(node, i); i++)
        members_or_contact(node, i)->fetches = 0;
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
static bool is_being_fetched(const struct node *node, const struct fetch *fetch)
{
    if (fetch->reason != FETCH_COMPARE)
        return false;
    for (const struct fetch *other = idmap_find(&node->cluster.fetch_index, fetch->hash); other;
         other = other->chain)
        if (other->ticket != 0 && other->reason == FETCH_COMPARE &&
            node->now_ms - other->requested_ms < FETCH_TIMEOUT_MS &&
            span_equal(fetch_name(other), fetch_name(fetch)))
            return true;
    return false;
}

/// Returns whether the document has arrived in another way since it was compared.
static bool has_arrived(struct node *node, const struct fetch *fetch)
{
    struct peer_digest own;
    return fetch->reason == FETCH_COMPARE && digests_of(node, fetch_name(fetch), &own) == WEFT_OK &&
           memcmp(own.digest.bytes, fetch->digest.bytes, sizeof(own.digest.bytes)) == 0;
}

/// Returns whether a fetch of copies should wait for the document's batch. That batch may have
/// this node's own copy, and duplicates are only found on disk.
static bool waits_for_disk(struct node *node, const struct fetch *fetch)
{
    const struct document *document =
        is_for_copies(fetch) ? documents_find(node, fetch_name(fetch)) : NULL;
    return document && document->room && document->room->staged &&
           node->now_ms - fetch->requested_ms < FETCH_TIMEOUT_MS;
}

static bool is_due(const struct node *node, const struct fetch *fetch)
{
    return fetch->ticket == 0 && node->now_ms >= fetch->not_before_ms;
}

/// Encodes the request of a fetch that is due in node->message, unless the fetch has to wait.
/// @return Whether there is a request. If not, the fetch may have been freed.
static bool prepare(struct node *node, struct fetch *fetch)
{
    assert(fetch->ticket == 0);
    if (is_being_fetched(node, fetch) || waits_for_disk(node, fetch) ||
        memory_pressure_defers_peers(node, fetch_name(fetch)))
        return false;
    if (has_arrived(node, fetch)) {
        end_fetch(node, fetch, true);
        return false;
    }
    return encode_request(node, fetch);
}

/// Returns whether this node knows a member first hand, and not only from the lists of others.
static bool is_known(const struct member *member)
{
    return member->met || member->contact;
}

/// A node of 1.5.0 answers no batch of chains. So chains have batches of their own, and a search
/// that has failed goes on alone.
static bool goes_in_batch(const struct fetch *fetch, const struct member *member)
{
    bool may_share =
        fetch->reason == FETCH_COMPARE || (fetch->reason == FETCH_CHAINS && fetch->failures == 0);
    return is_for_copies(fetch) || (may_share && fetch->incarnation && is_known(member));
}

/// Returns whether this node can take another batch from a member. While memory is short, it takes
/// one at a time, because open documents may keep it short for ever. It does so with large
/// documents too: many unfinished ones would fill the journal, and be saved again and again.
static bool may_send_batch(const struct node *node, const struct member *member)
{
    bool is_single = pull_has_no_memory(node) || member->batch_size == BATCH_SIZE_MIN;
    return member->fetches < (is_single ? 1U : FETCHES_MAX) &&
           node->store->staged(node->store) < PULL_STAGED_BYTES;
}

/// Requests the next documents of a member with one pull.
/// @return Whether there were any.
static bool send_batch(struct node *node, struct member *member, bool has_chains)
{
    struct fetch *batch[PULL_BATCH_MAX];
    uint32_t count_max = member->batch_size > 0 ? member->batch_size : PULL_BATCH_MAX;
    uint32_t count = 0;
    uint64_t memory_max = node->metrics.documents_bytes + PULL_LOAD_BYTES;
    struct weft_buffer requests;
    weft_buffer_init(&requests, &node->allocator);
    for (struct fetch *fetch = fetch_of(node->cluster.fetches.first), *next;
         fetch && count < count_max && requests.size < PULL_BYTES &&
         node->metrics.documents_bytes < memory_max;
         fetch = next) {
        next = fetch_of(fetch->link.next);
        if (fetch->incarnation == member->incarnation && is_due(node, fetch) &&
            goes_in_batch(fetch, member) && (fetch->reason == FETCH_CHAINS) == has_chains &&
            prepare(node, fetch) && span_push(&requests, span_of_buffer(&node->message)) == WEFT_OK)
            batch[count++] = fetch;
    }
    struct peer_message request = {.type = PEER_PULL_BATCH, .bytes_max = PULL_BATCH_BYTES};
    request.self.incarnation = node->storage.incarnation;
    struct pack_writer writer = node_begin_message(node, &request);
    peer_put_entries(&writer, &requests, count);
    weft_buffer_finish(&requests);
    if (pack_writer_end(&writer) || count == 0)
        return false;
    uint64_t ticket = pull_send(node, PULL_FETCH, member, span_of_buffer(&node->message));
    for (uint32_t i = 0; i < count; i++) {
        batch[i]->ticket = ticket;
        batch[i]->position = i;
        batch[i]->requested_ms = node->now_ms;
    }
    return ticket != 0;
}

static void send_single(struct node *node, struct fetch *fetch, struct member *member)
{
    if (member->fetches >= FETCHES_MAX || !prepare(node, fetch))
        return;
    fetch->ticket = pull_send(node, PULL_FETCH, member, span_of_buffer(&node->message));
    fetch->requested_ms = node->now_ms;
    member->fetches += fetch->ticket != 0;
}

void fetch_run(struct node *node)
{
    if (list_is_empty(&node->cluster.fetches))
        return;

    count_fetches(node);
    for (struct fetch *fetch = fetch_of(node->cluster.fetches.first), *next; fetch; fetch = next) {
        next = fetch_of(fetch->link.next);
        if (!is_due(node, fetch))
            continue;
        struct member *member = choose_member(node, fetch);
        if (member && is_for_copies(fetch) && !is_known(member))
            member = NULL; // it was removed, and is now known only from others: no batch reaches it
        if (member && !goes_in_batch(fetch, member))
            send_single(node, fetch, member);
        else if (!member && (fetch->incarnation || fetch->reason == FETCH_BEHIND))
            end_fetch(node, fetch, false); // there is nobody to ask; a client tries again by itself
        else if (!member)
            fetch->not_before_ms = node->now_ms + PULL_RETRY_MS;
    }

    for (uint32_t i = 0; members_or_contact(node, i); i++) {
        struct member *member = members_or_contact(node, i);
        while (is_known(member) && may_send_batch(node, member) &&
               (send_batch(node, member, true) || send_batch(node, member, false)))
            member->fetches++;
    }
}

void fetch_failed(struct node *node, uint64_t ticket)
{
    for (struct fetch *fetch = fetch_of(node->cluster.fetches.first), *next; fetch; fetch = next) {
        next = fetch_of(fetch->link.next);
        if (fetch->ticket == ticket) {
            fetch->refused = false;
            retry_or_give_up(node, fetch);
        }
    }
}

// --------------------------------------------------------------------------------------- responses

/// Handles a delta with missing dependencies. A peer sends everything that a version lacks, so
/// nothing can be missing unless one agent id has two histories: an author's id was forked.
/// A first attempt is only retried. A later one marks the room as incomplete, and is retried too,
/// because a comparison saves the rest to a recovery copy only if the room was marked beforehand.
/// @return Whether the fetch may end, because the room was already marked.
static bool may_end_incomplete(struct node *node, struct fetch *fetch, struct room *room)
{
    if (fetch->failures == 0)
        return false; // perhaps a failed commit has removed them
    bool was_incomplete = room->health == ROOM_INCOMPLETE;
    edit_incomplete(node, room, "an author forked its own history");
    return was_incomplete;
}

/// Returns whether a delta belongs to another branch that may begin before the atoms it repeats.
/// A peer repeats this node's last WEFT_OVERLAP_ATOMS of an agent. If even the first of them
/// differs, earlier ones may differ too. A cut that is too late gives a part of a branch a second
/// heir, which can double its text.
static bool may_fork_earlier(const struct room *room, struct span delta)
{
    struct weft_id at;
    return weft_doc_check_delta(&at, room->doc, NULL, 0, delta.data, delta.size) == WEFT_CONFLICT &&
           at.seq > 0 && !(at.agent & WEFT_AGENT_RESERVED_BIT) &&
           at.seq + WEFT_OVERLAP_ATOMS <= weft_doc_next_seq(room->doc, at.agent);
}

/// Applies a reply to the room.
/// @return Whether everything that can ever be applied was applied.
/// @param more_out Whether there is more to ask for.
static bool apply_response(struct node *node, struct fetch *fetch, struct room *room,
                           const struct peer_message *message, bool *more_out)
{
    struct peer_list pieces = message->entries;
    struct span delta;
    int order = weft_epoch_compare(&message->epoch, &room->head.epoch);
    if (order < 0 && fetch->reason == FETCH_COMPARE) {
        if (!journal_writable(node, NULL) || node->storage.pending->failed)
            return false;
        edit_ensure_in_feeds(node, room); // this node skips edits; see members/replica_acks.h
    }
    if (order < 0)
        return true; // the peer is behind, and its epoch has ended
    if (!epoch_adopt(node, room, &message->epoch))
        return false;
    bool stalled = false;
    fetch->missed_epoch |= order > 0;
    *more_out = message->more;
    while (peer_next_bytes(&delta, &pieces)) {
        if (may_fork_earlier(room, delta)) {
            // The chains show where it begins. If the list is full, the next attempt adds this.
            (void)fetch_add(node, FETCH_CHAINS, fetch->incarnation, fetch_name(fetch), NULL);
            return false;
        }
        enum edit_admission admission =
            edit_admit_outside_feed(node, room, delta, fetch->reason == FETCH_COMPARE);
        if (admission == EDIT_REFUSED)
            return false;
        stalled |= admission == EDIT_STALLED;
        *more_out &= admission == EDIT_ADMITTED; // asking again would bring the same
    }
    if (message->times.size > 0 && (times_merge(&room->times, message->times) == WEFT_NO_MEMORY ||
                                    stage_outside_feed(node, room, RECORD_TIMES, message->times))) {
        journal_fail(node);
        stage_room(node, room);
        return false;
    }
    return !stalled || may_end_incomplete(node, fetch, room);
}

static void receive_chains(struct node *node, struct fetch *fetch,
                           const struct peer_message *message)
{
    struct room *room;
    enum weft_status status = room_open(node, fetch_name(fetch), &room);
    if (status == WEFT_OK)
        status = fork_search_handle_response(node, fetch, room, message);
    if (status == WEFT_NOT_FOUND)
        end_fetch(node, fetch, true);
    else if (status)
        retry_or_give_up(node, fetch);
}

static bool is_in_copy(struct span key, const struct weft_epoch *copy)
{
    struct span name;
    struct weft_epoch epoch;
    uint64_t part;
    return record_key_recovery_decode(&name, &epoch, &part, key) &&
           weft_epoch_compare(&epoch, copy) == 0;
}

static void receive_copies(struct node *node, struct fetch *fetch,
                           const struct peer_message *message)
{
    const struct weft_epoch *only = fetch->reason == FETCH_ONE_COPY ? &fetch->copy : NULL;
    if (!recovery_sync_receive(node, message->entries, only) ||
        weft_buffer_reserve(&fetch->cursor, message->cursor.size)) {
        retry_or_give_up(node, fetch);
    } else if (message->cursor.size == 0 || (only && !is_in_copy(message->cursor, only))) {
        end_fetch(node, fetch, true);
    } else {
        memcpy(fetch->cursor.data, message->cursor.data, message->cursor.size);
        fetch->cursor.size = message->cursor.size;
        fetch->failures = 0;
    }
}

static void receive_document(struct node *node, struct fetch *fetch, const struct member *member,
                             const struct peer_message *message)
{
    struct room *room;
    enum weft_status status = room_open(node, fetch_name(fetch), &room);
    bool is_quarantined = status == WEFT_MALFORMED; // this node's copy is damaged, or too new
    bool was_empty = status == WEFT_OK && weft_doc_stats(room->doc).atoms == 0;
    bool more = message->more;
    bool is_applied = status == WEFT_OK ? apply_response(node, fetch, room, message, &more)
                      : is_quarantined  ? repair_handle_response(node, fetch, message, &more)
                                        : false;
    if (is_applied && more) {
        fetch->failures = 0;
        return; // fetch_run() asks for the rest
    }

    if (!is_applied || (is_quarantined && !repair_install(node, fetch, room, member))) {
        // A document in an unsupported format may stay unreadable for good, so it must
        // not keep a comparison of all documents from finishing.
        if (is_quarantined && room->unsupported && fetch->reason == FETCH_COMPARE)
            end_fetch(node, fetch, true);
        else
            retry_or_give_up(node, fetch);
        return;
    }

    // A node that is copying would announce every document that was ever deleted.
    if (fetch->missed_epoch && fetch->reason == FETCH_COMPARE && !catch_up_is_copying(node))
        edit_ensure_in_feeds(node, room); // it has skipped the last edits of the earlier epoch
    // Otherwise pruning the journal would have to load each of the copied documents again.
    if (was_empty && fetch->reason == FETCH_COMPARE && !node->storage.pending->failed)
        checkpoint_room(node, room, true);
    room_update_idle(node, room);

    // A node that is copying fetches all recovery copies at the end.
    if (fetch->missed_epoch && !catch_up_is_copying(node) && member && is_known(member))
        (void)fetch_add(node, FETCH_COPIES, member->incarnation, fetch_name(fetch), NULL);
    end_fetch(node, fetch, true);
}

/// Handles the response for one fetch. Unless that ends it, the fetch is waiting again afterwards.
static void receive(struct node *node, struct fetch *fetch, const struct member *member,
                    const struct peer_message *message)
{
    enum peer_type expected = is_for_copies(fetch)            ? PEER_COPIES
                              : fetch->reason == FETCH_CHAINS ? PEER_CHAINS
                                                              : PEER_DOCUMENT;
    fetch->ticket = 0;
    fetch->refused = message->type == expected && message->response == PEER_STATUS_LATER;
    if (message->type != expected || message->response != PEER_STATUS_OK)
        retry_or_give_up(node, fetch);
    else if (memory_pressure_defers_peers(node, fetch_name(fetch)))
        fetch->not_before_ms = node->now_ms + PULL_MEMORY_MS;
    else if (expected == PEER_COPIES)
        receive_copies(node, fetch, message);
    else if (expected == PEER_CHAINS)
        receive_chains(node, fetch, message);
    else
        receive_document(node, fetch, member, message);
}

/// Handles the responses in a batch. They belong to its first requests; the others are repeated.
static void receive_batch(struct node *node, uint64_t ticket, struct member *member,
                          struct peer_list list)
{
    struct span responses[PULL_BATCH_MAX];
    uint32_t count = 0;
    bool was_cut = false;
    while (count < PULL_BATCH_MAX && peer_next_bytes(&responses[count], &list))
        count++;
    for (struct fetch *fetch = fetch_of(node->cluster.fetches.first), *next; fetch; fetch = next) {
        struct peer_message message;
        next = fetch_of(fetch->link.next);
        if (fetch->ticket != ticket)
            continue;
        if (fetch->position >= count && count > 0) {
            fetch->ticket = 0;
            was_cut = true;
        } else if (count == 0 || peer_decode(&message, responses[fetch->position])) {
            retry_or_give_up(node, fetch);
        } else {
            receive(node, fetch, member, &message);
        }
    }
    // With large documents, most requests of a full batch would be sent in vain.
    if (member && count > 0 && (was_cut || count == member->batch_size))
        member->batch_size = 2 * count >= PULL_BATCH_MAX  ? 0
                             : 2 * count < BATCH_SIZE_MIN ? BATCH_SIZE_MIN
                                                          : 2 * count;
}

void fetch_response(struct node *node, uint64_t ticket, struct member *member,
                    const struct peer_message *message)
{
    assert(ticket != 0);
    if (message->type == PEER_BATCH) {
        receive_batch(node, ticket, member, message->entries);
        return;
    }
    for (struct fetch *fetch = fetch_of(node->cluster.fetches.first); fetch;
         fetch = fetch_of(fetch->link.next)) {
        if (fetch->ticket == ticket) {
            receive(node, fetch, member, message);
            break;
        }
    }
    fetch_failed(node, ticket); // the rest of a batch that got a response of the wrong type
}
