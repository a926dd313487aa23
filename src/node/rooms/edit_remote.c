// SPDX-License-Identifier: MIT
// Accepts edits of peers: entries of their feeds in order, and operations fetched for single
// documents.
//
// An entry that depends on missing operations is not applied. Its feed waits (STALLED) until a pull
// brings the entries of the other feeds in an order that works. So no operation is ever parked.
// There are two exceptions: after a fork the missing operations may never come, and operations
// beyond a document's limits can never be applied. Such a document (ROOM_INCOMPLETE) does not hold
// up the feeds, but stays different.
#include <assert.h>

#include "node/basics/basics.h"
#include "node/rooms/edit_pipeline.h"
#include "node/rooms/epoch.h"
#include "node/rooms/epoch_renewal_grace.h"
#include "node/rooms/heal_equivocation.h"
#include "node/rooms/memory_budget.h"
#include "node/rooms/room.h"
#include "node/rooms/stage_edits.h"
#include "node/storage/doc_store.h"
#include "node/storage/documents_in_memory.h"
#include "node/storage/journal.h"
#include "node/storage/replication_feeds.h"

void edit_incomplete(struct node *node, struct room *room, const char *reason)
{
    struct span name = document_name(room->document);
    if (room->health != ROOM_INCOMPLETE) {
        room->health = ROOM_INCOMPLETE;
        node->metrics.documents_incomplete++;
        node_log_document(node, NODE_LOG_ERROR, "document_incomplete", name, "reason=\"%s\"",
                          reason);
    }
}

/// Applies the operations of an entry.
/// @return EDIT_ADMITTED if its feed may advance.
static enum edit_admission apply_logged(struct node *node, struct room *room,
                                        const struct record_entry *entry, bool is_pulled)
{
    assert(room->doc && weft_epoch_compare(&entry->epoch, &room->head.epoch) == 0);
    struct weft_apply_result result = {0};
    uint32_t runs_cut = 0;
    enum weft_status status = heal_cut_forks(node, room, entry->delta, is_pulled);
    bool differs = status == WEFT_CONFLICT;
    if (status && !differs)
        return status == WEFT_BEHIND ? EDIT_STALLED : EDIT_REFUSED;

    status = heal_apply(node, room, &result, &runs_cut, entry->delta, true);
    node->metrics.atoms_from_peers += result.atoms_applied;
    if (status == WEFT_NO_MEMORY || status == WEFT_BEHIND)
        return status == WEFT_BEHIND ? EDIT_STALLED : EDIT_REFUSED;
    if (status == WEFT_UNSUPPORTED) {
        room->unsupported = true;
        return EDIT_ADMITTED;
    }

    if (status) {
        // The other node accepted it. So either two halves of this document exceed the limits
        // together, or the other node runs another build, or it lies. Keep the entry, so that the
        // feed can go on.
        node->metrics.rejected[METRICS_REJECT_MALFORMED]++;
        edit_incomplete(node, room, weft_status_text(status));
    }

    bool held = result.runs_missing == 0 || room->health == ROOM_INCOMPLETE;
    if (result.atoms_applied > 0)
        edit_stage_new(node, room, held ? EDIT_OF_FEED : EDIT_FETCHED, 0);
    if (differs || runs_cut > 0 || (held && (status || result.runs_missing > 0)))
        heal_save_left_out(node, room, entry->delta);
    return held ? EDIT_ADMITTED : EDIT_STALLED;
}

/// Journals an entry for a document that this node cannot read. The feed then holds it, and so will
/// the document once it can be read.
static enum edit_admission admit_to_unreadable(struct node *node, struct room *room,
                                               struct feed *feed, const struct record_entry *entry,
                                               struct span value)
{
    struct weft_epoch now;
    if (entry->kind == RECORD_DELTA &&
        doc_store_epoch(&now, &node->storage.doc_store, entry->document) == WEFT_OK &&
        weft_epoch_compare(&entry->epoch, &now) < 0)
        epoch_save_to_recovery(node, room, &entry->epoch, entry->delta);
    return stage_remote(node, room, feed, value) ? EDIT_REFUSED : EDIT_ADMITTED;
}

/// Journals an entry that has had its effect already.
/// @return false if that fails. The whole batch then fails, which undoes the effect.
static bool stage_applied(struct node *node, struct room *room, struct feed *feed,
                          struct span value)
{
    if (stage_remote(node, room, feed, value) == WEFT_OK)
        return true;
    journal_fail(node);
    stage_room(node, room);
    return false;
}

/// Puts the edits of an epoch that has ended here into its recovery copy.
static enum edit_admission admit_to_ended_epoch(struct node *node, struct room *room,
                                                struct feed *feed, const struct record_entry *entry,
                                                struct span value)
{
    if (entry->kind == RECORD_DELTA) {
        renewal_on_entry(node, room, &entry->epoch, entry->delta);
        epoch_save_to_recovery(node, room, &entry->epoch, entry->delta);
    }
    if (!stage_applied(node, room, feed, value))
        return EDIT_REFUSED;
    edit_ensure_in_feeds(node, room); // this node skipped the entry; see members/replica_acks.h
    // The feed needs the entry, even if its text was erased before it arrived.
    if (entry->kind == RECORD_DELTA && entry->epoch.counter < epoch_erased_before(room))
        journal_erase(node);
    return EDIT_ADMITTED;
}

/// Begins the later epoch that an entry belongs to.
static enum weft_status follow_epoch(struct node *node, struct room *room, const struct feed *feed,
                                     const struct record_entry *entry)
{
    struct span from = entry->kind == RECORD_EPOCH ? entry->delta : (struct span){0};
    uint64_t wall_ms = entry->wall_ms ? entry->wall_ms : node->clock->wall_ms(node->clock);
    struct epoch_origin origin = {.from = from, .wall_ms = wall_ms};
    if (entry->kind == RECORD_EPOCH && entry->epoch.counter == room->head.epoch.counter + 1)
        origin.deleted_by = entry->deleted_by; // otherwise, somebody else may have ended this epoch
    enum weft_status status = epoch_begin_at(node, room, &entry->epoch, origin);
    if (status == WEFT_OK && from.size > 0)
        renewal_expect_text(room, feed);
    return status;
}

/// Applies an entry of the room's epoch, or of a later one, which then becomes the room's.
static enum edit_admission admit_to_current_epoch(struct node *node, struct room *room,
                                                  struct feed *feed,
                                                  const struct record_entry *entry,
                                                  struct span value, bool is_pulled)
{
    bool is_later = weft_epoch_compare(&entry->epoch, &room->head.epoch) > 0;
    if (is_later && follow_epoch(node, room, feed, entry))
        return EDIT_REFUSED;
    if (entry->kind == RECORD_DELTA) {
        enum edit_admission admission = apply_logged(node, room, entry, is_pulled);
        if (admission != EDIT_ADMITTED) {
            room->is_in_feeds &= !is_later; // the epoch has begun without its entry
            return admission;
        }
    }
    if (!stage_applied(node, room, feed, value))
        return EDIT_REFUSED;
    if (entry->kind == RECORD_DELTA && entry->wall_ms &&
        times_record_delta(&room->times, entry->delta, entry->wall_ms / 1000) != WEFT_OK)
        node->metrics.limit_hits++;
    if (entry->kind == RECORD_TIMES && times_merge(&room->times, entry->delta) == WEFT_NO_MEMORY)
        node->metrics.limit_hits++;
    return EDIT_ADMITTED;
}

static enum edit_admission admit_to_room(struct node *node, struct room *room, struct feed *feed,
                                         const struct record_entry *entry, struct span value,
                                         bool is_pulled)
{
    assert(entry->sequence == feed->prefix + 1); // a feed has no gaps
    bool has_ended = weft_epoch_compare(&entry->epoch, &room->head.epoch) < 0;
    if (room->doc && record_entry_is_newer(entry) && !has_ended) {
        if (stage_remote(node, room, feed, value))
            return EDIT_REFUSED;
        room->unsupported = true;
        return EDIT_ADMITTED;
    }
    if (room->health == ROOM_DAMAGED || room->unsupported)
        return admit_to_unreadable(node, room, feed, entry, value);
    if (!epoch_is_credible(room, &entry->epoch)) {
        node->metrics.gossip_malformed++;
        return EDIT_REFUSED;
    }
    return has_ended ? admit_to_ended_epoch(node, room, feed, entry, value)
                     : admit_to_current_epoch(node, room, feed, entry, value, is_pulled);
}

enum edit_admission edit_admit(struct node *node, const struct peer_feed *declared,
                               struct span value, bool is_pulled)
{
    struct record_entry entry;
    enum weft_status status = record_entry_decode(&entry, value);
    if (status || entry.incarnation != declared->incarnation || !journal_writable(node, NULL) ||
        node->storage.pending->failed) {
        node->metrics.gossip_malformed += status == WEFT_MALFORMED;
        return EDIT_REFUSED;
    }
    struct peer_feed reaching = *declared;
    reaching.prefix = entry.sequence > declared->prefix ? entry.sequence : declared->prefix;
    struct feed *feed = feeds_get(node, &reaching);
    if (!feed)
        return entry.sequence <= feeds_prefix(node, entry.incarnation) ? EDIT_KNOWN : EDIT_REFUSED;
    if (entry.sequence <= feed->prefix)
        return EDIT_KNOWN;
    if (entry.sequence != feed->prefix + 1)
        return EDIT_GAP;
    if (feed == feeds_own(node))
        return EDIT_REFUSED; // another process writes this feed too; see pull_fence()
    if (memory_pressure_defers_peers(node, entry.document))
        return EDIT_DEFERRED;
    struct room *room;
    status = room_open(node, entry.document, &room);
    if (status && status != WEFT_MALFORMED)
        return EDIT_REFUSED;
    enum edit_admission admission = admit_to_room(node, room, feed, &entry, value, is_pulled);
    node->metrics.entries_received += admission == EDIT_ADMITTED;
    node->metrics.stalls += admission == EDIT_STALLED;
    room_update_idle(node, room);
    return admission;
}

enum edit_admission edit_admit_outside_feed(struct node *node, struct room *room, struct span delta,
                                            bool held)
{
    struct weft_apply_result result = {0};
    if (!journal_writable(node, NULL) || node->storage.pending->failed)
        return EDIT_REFUSED;

    uint32_t runs_cut = 0;
    enum weft_status status = heal_cut_forks(node, room, delta, true);
    bool differs = status == WEFT_CONFLICT;
    if (status && !differs)
        return EDIT_REFUSED;

    status = heal_apply(node, room, &result, &runs_cut, delta, true);
    node->metrics.atoms_from_peers += result.atoms_applied;
    if (result.atoms_applied > 0)
        edit_stage_new(node, room, EDIT_FETCHED, 0);

    if (status == WEFT_NO_MEMORY || status == WEFT_BEHIND)
        return EDIT_REFUSED;
    if (status == WEFT_UNSUPPORTED) {
        if (stage_outside_feed(node, room, RECORD_DELTA, delta))
            return EDIT_REFUSED;
        room->unsupported = true;
        return EDIT_LEFT_OUT;
    }

    if (held && (status || differs || runs_cut > 0 ||
                 (result.runs_missing > 0 && room->health == ROOM_INCOMPLETE)))
        heal_save_left_out(node, room, delta);
    if (status) {
        edit_incomplete(node, room, weft_status_text(status)); // as in apply_logged()
        return EDIT_LEFT_OUT;
    }
    return result.runs_missing > 0 ? EDIT_STALLED : EDIT_ADMITTED;
}
