// SPDX-License-Identifier: MIT
// Implements node/rooms/stage_edits.h.
#include "node/rooms/stage_edits.h"

#include <assert.h>
#include <string.h>

#include "node/basics/basics.h"
#include "node/rooms/catalog.h"
#include "node/rooms/room.h"
#include "node/storage/doc_store.h"
#include "node/storage/documents_in_memory.h"
#include "node/storage/journal.h"
#include "node/storage/replication_feeds.h"

enum weft_status stage_reserve(struct node *node, uint32_t count)
{
    struct staged_rooms *pending = &node->rooms.pending;
    struct staged_rooms *inflight = &node->rooms.inflight;
    enum weft_status status =
        node_grow(node, &pending->items, &pending->capacity, count, sizeof(struct room *));
    return status ? status
                  : node_grow(node, &inflight->items, &inflight->capacity, count,
                              sizeof(struct room *));
}

void stage_room(struct node *node, struct room *room)
{
    struct staged_rooms *pending = &node->rooms.pending;
    if (room->staged & BATCH_PENDING)
        return;
    assert(pending->count < pending->capacity);
    pending->items[pending->count++] = room;
    room->staged |= BATCH_PENDING;
    room_pin(node, room);
}

/// Counts a staged entry as the room's latest, and lists the room in the pending batch.
static void track_entry(struct node *node, struct room *room, size_t size, uint64_t number)
{
    assert(number == document_last(room->document));
    room->tail_bytes += size;
    room->changed_number = number;
    stage_room(node, room);
}

/// @param entry Its feed, epoch and document are filled in here.
static enum weft_status put_own(struct node *node, struct room *room, struct record_entry entry,
                                bool early)
{
    const struct feed *own = feeds_own(node);
    entry.incarnation = own->incarnation;
    entry.sequence = own->prefix + 1;
    entry.epoch = room->head.epoch;
    entry.document = document_name(room->document);
    uint64_t number;
    node->scratch.size = 0;
    if (record_entry_encode(&node->scratch, &entry))
        return WEFT_NO_MEMORY;
    if (journal_put_own(node, room->document, span_of_buffer(&node->scratch), early, &number))
        return WEFT_NO_MEMORY;
    track_entry(node, room, node->scratch.size, number);
    return WEFT_OK;
}

static enum weft_status put_new(struct node *node, struct room *room, struct record_entry entry,
                                bool early)
{
    entry.wall_ms = node->clock->wall_ms(node->clock);
    if (put_own(node, room, entry, early))
        return WEFT_NO_MEMORY;
    // Arrival times are optional. If memory runs out, this node does without them.
    if (entry.kind == RECORD_DELTA &&
        times_record_delta(&room->times, entry.delta, entry.wall_ms / 1000) != WEFT_OK)
        node->metrics.limit_hits++;
    room->withheld_batches |= early ? 0U : BATCH_PENDING;
    catalog_changed(node, room);
    return WEFT_OK;
}

enum weft_status stage_own(struct node *node, struct room *room, enum record_entry_kind kind,
                           struct span delta)
{
    return put_new(node, room, (struct record_entry){.kind = kind, .delta = delta}, false);
}

enum weft_status stage_epoch(struct node *node, struct room *room, struct span from,
                             struct span deleted_by)
{
    struct record_entry entry = {.kind = RECORD_EPOCH, .delta = from, .deleted_by = deleted_by};
    return put_new(node, room, entry, false);
}

enum weft_status stage_early(struct node *node, struct room *room, struct span delta)
{
    return put_new(node, room, (struct record_entry){.kind = RECORD_DELTA, .delta = delta}, true);
}

enum weft_status stage_again(struct node *node, struct room *room, enum record_entry_kind kind,
                             struct span delta)
{
    struct record_entry entry = {.kind = kind, .delta = delta}; // without a time: it is not new
    return put_own(node, room, entry, room_is_publishable(room));
}

enum weft_status stage_remote(struct node *node, struct room *room, struct feed *feed,
                              struct span value)
{
    assert(feed != feeds_own(node));
    uint64_t number;
    size_t before = node->store->staged(node->store);
    enum weft_status status = journal_put(node, room->document, value, &number);
    if (status == WEFT_OK) {
        track_entry(node, room, value.size, number);
        feeds_advance(node, feed, number);
        catalog_changed(node, room);
        journal_mark_remote(node, before);
    }
    return status;
}

enum weft_status stage_outside_feed(struct node *node, struct room *room,
                                    enum record_entry_kind kind, struct span delta)
{
    struct record_entry entry = {
        .kind = kind,
        .epoch = room->head.epoch,
        .document = document_name(room->document),
        .delta = delta,
    };
    uint64_t number;
    node->scratch.size = 0;
    enum weft_status status = record_entry_encode(&node->scratch, &entry);
    if (status)
        return status;
    status = journal_put(node, room->document, span_of_buffer(&node->scratch), &number);
    if (status)
        return status;
    track_entry(node, room, node->scratch.size, number);
    catalog_changed(node, room);
    room->is_in_feeds &= kind == RECORD_TIMES;
    return WEFT_OK;
}

// ----------------------------------------------------------------------------------------- batches

void stage_closed(struct node *node)
{
    assert(node->rooms.inflight.count == 0); // only one batch is written at a time
    node->rooms.checkpoint_bytes = 0;
    struct staged_rooms inflight = node->rooms.pending;
    node->rooms.pending = node->rooms.inflight;
    node->rooms.inflight = inflight;
    for (uint32_t i = 0; i < inflight.count; i++) {
        struct room *room = inflight.items[i];
        assert(room->staged == BATCH_PENDING && room->pins > 0);
        room->staged = BATCH_INFLIGHT;
        room->unsaved = room->unsaved & BATCH_PENDING ? BATCH_INFLIGHT : 0;
        room->withheld_batches = room->withheld_batches & BATCH_PENDING ? BATCH_INFLIGHT : 0;
    }
}

bool stage_on_disk(struct room *room)
{
    assert(room->staged & BATCH_INFLIGHT);
    bool has_withheld = room->withheld_batches & BATCH_INFLIGHT;
    if (room->unsaved == BATCH_INFLIGHT)
        room_drop_points(room); // they say that it is not saved
    room->unsaved &= ~(uint32_t)BATCH_INFLIGHT;
    room->withheld_batches &= ~(uint32_t)BATCH_INFLIGHT;
    return has_withheld;
}

void stage_rollback(struct node *node, struct room *room, uint64_t first_number)
{
    assert(room->staged);
    struct document *document = room->document;
    document_pop(document, first_number);
    document->through = UINT64_MAX; // checkpoints since then are lost
    document->retained |= document_begins_below(document, node->storage.journal_low);
    room->unsaved = room->withheld_batches = 0;
    room_unload(node, room);
}

static void clear(struct node *node, struct staged_rooms *staged, enum batch_side side)
{
    for (uint32_t i = 0; i < staged->count; i++) {
        struct room *room = staged->items[i];
        assert(room->staged & side);
        room->staged &= ~(uint32_t)side;
        if (room->unsupported && room->doc && !room->staged)
            room_set_flag(node, room, ROOM_UNREADABLE);
        room_unpin(node, room);
    }
    staged->count = 0;
    staged->copy_bytes = 0;
}

void stage_end(struct node *node)
{
    clear(node, &node->rooms.inflight, BATCH_INFLIGHT);
}

void stage_end_both(struct node *node)
{
    node->rooms.checkpoint_bytes = 0;
    stage_end(node);
    clear(node, &node->rooms.pending, BATCH_PENDING);
}

void stage_finish(struct node *node)
{
    node_free(node, node->rooms.pending.items,
              node->rooms.pending.capacity * sizeof(struct room *));
    node_free(node, node->rooms.inflight.items,
              node->rooms.inflight.capacity * sizeof(struct room *));
}
