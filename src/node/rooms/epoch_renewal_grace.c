// SPDX-License-Identifier: MIT
// Keeps the old document of a room until its subscribers are notified of the new one.
#include "node/rooms/epoch_renewal_grace.h"

#include <assert.h>

#include "base/endian.h"
#include "codec/version_vector.h"
#include "doc/history/version_lookup.h"
#include "node/limits.h"
#include "node/rooms/room.h"
#include "node/storage/replication_feeds.h"

enum { SHORT_HEAD_SIZE = 1 + 8 };

enum weft_status renewal_describe(struct weft_buffer *out, const struct weft_doc *doc)
{
    enum weft_status status = weft_doc_version(out, doc);
    if (status || out->size <= ENTRY_DELTA_BYTES)
        return status;
    struct weft_buffer whole = *out;
    uint8_t head[SHORT_HEAD_SIZE] = {0};
    endian_put_u64(head + 1, weft_doc_stats(doc).atoms);
    weft_buffer_init(out, &whole.allocator);
    status = weft_buffer_append(out, head, sizeof(head));
    if (status == WEFT_OK)
        status = version_lookup_latest(out, span_of_buffer(&whole), ROOM_RENEWAL_AGENTS, doc, NULL);
    weft_buffer_finish(&whole);
    return status;
}

static bool is_short(const struct weft_buffer *from)
{
    return from->size > SHORT_HEAD_SIZE && from->data[0] == 0;
}

/// Replaces the short form of a version by its vector, if a document has all of it.
static void complete(struct weft_buffer *from, const struct weft_doc *doc)
{
    struct span latest = {from->data + SHORT_HEAD_SIZE, from->size - SHORT_HEAD_SIZE};
    struct weft_buffer whole;
    weft_buffer_init(&whole, &from->allocator);
    if (version_lookup_complete(&whole, doc, latest, endian_get_u64(from->data + 1))) {
        weft_buffer_finish(&whole);
        return;
    }
    weft_buffer_finish(from);
    *from = whole;
}

void renewal_expand(struct weft_buffer *out, struct span from, const struct weft_doc *doc)
{
    if (weft_buffer_append(out, from.data, from.size))
        return;
    if (is_short(out))
        complete(out, doc);
    if (is_short(out) || out->size > RECOVERY_PART_BYTES)
        out->size = 0;
}

/// Appends the part of a version that the document began with. Its agents never edit afterwards.
static enum weft_status append_beginning(struct weft_buffer *out, struct span version)
{
    struct version_reader reader;
    struct version_entry entry;
    uint64_t count = 0;
    enum weft_status status = version_reader_init(&reader, version);
    while (status == WEFT_OK && (status = version_reader_next(&reader, &entry)) == WEFT_OK)
        count += (entry.agent & WEFT_AGENT_RESERVED_BIT) != 0;
    status = status == WEFT_NOT_FOUND ? version_put_count(out, count) : status;
    (void)version_reader_init(&reader, version);
    while (status == WEFT_OK && version_reader_next(&reader, &entry) == WEFT_OK)
        status = entry.agent & WEFT_AGENT_RESERVED_BIT ? version_put(out, entry) : WEFT_OK;
    return status;
}

/// Returns whether a version includes everything in another one.
static bool covers(struct span version, struct span other)
{
    enum weft_order order;
    return weft_version_compare(&order, version.data, version.size, other.data, other.size) ==
               WEFT_OK &&
           (order == WEFT_ORDER_EQUAL || order == WEFT_ORDER_AFTER);
}

/// How the old document and the new text relate.
struct comparison_of_ends {
    struct weft_buffer *version;  // of the old document
    struct weft_buffer beginning; // the part of it that the old document began with
    // The new text does not continue the old document but the one before it: both were renewed.
    bool beside;
};

/// Compares them.
/// @param ends_out The caller frees it.
/// @return false if the relation is unknown.
static bool compare_ends(struct node *node, const struct room *room,
                         struct comparison_of_ends *ends_out)
{
    assert(room->renewal.former);
    ends_out->version = &node->version;
    ends_out->version->size = 0;
    weft_buffer_init(&ends_out->beginning, &node->allocator);
    if (room->renewal.next_from.size == 0 || is_short(&room->renewal.next_from) ||
        weft_doc_version(ends_out->version, room->renewal.former) ||
        append_beginning(&ends_out->beginning, span_of_buffer(ends_out->version)))
        return false;
    ends_out->beside =
        !covers(span_of_buffer(&room->renewal.next_from), span_of_buffer(&ends_out->beginning));
    return true;
}

/// Sets `former_state`: whether the room's clients have seen everything that the new text contains.
static void update_former_state(struct node *node, struct room *room)
{
    struct comparison_of_ends ends;
    if (is_short(&room->renewal.next_from))
        complete(&room->renewal.next_from, room->renewal.former);
    bool is_incomplete =
        compare_ends(node, room, &ends) && !ends.beside &&
        !covers(span_of_buffer(ends.version), span_of_buffer(&room->renewal.next_from));
    is_incomplete |= is_short(&room->renewal.next_from);
    room->renewal.former_state = is_incomplete ? FORMER_INCOMPLETE : FORMER_READY;
    weft_buffer_finish(&ends.beginning);
}

static void set_from(struct room *room, struct span from)
{
    room->renewal.next_from.size = 0;
    if (weft_buffer_append(&room->renewal.next_from, from.data, from.size))
        room->renewal.next_from.size = 0; // treat it as unknown
    room->renewal.former_state = FORMER_CHANGED;
}

void renewal_begin(struct node *node, struct room *room, struct weft_doc *former, struct span from)
{
    room_drop_former(room);
    if (!former || from.size == 0 || room->subscription_count == 0) {
        weft_doc_destroy(former);
        return;
    }
    weft_doc_observe(former, NULL, NULL);
    room->renewal.former = former;
    room->renewal.notice_ms = node->now_ms + ROOM_RIVAL_MS;
    set_from(room, from);
}

void renewal_replace(struct room *room, struct span from)
{
    // An epoch that follows the last one usually has its text.
    if (room->renewal.former &&
        room->head.epoch.counter == weft_doc_epoch(room->renewal.former).counter + 1)
        set_from(room, from);
}

void renewal_on_entry(struct node *node, struct room *room, const struct weft_epoch *epoch,
                      struct span delta)
{
    struct weft_apply_result result;
    if (!room->renewal.former)
        return;
    struct weft_epoch former = weft_doc_epoch(room->renewal.former);
    if (weft_epoch_compare(&former, epoch) != 0 ||
        weft_doc_apply(&result, room->renewal.former, WEFT_APPLY_STRICT, delta.data, delta.size) ||
        result.atoms_applied == 0)
        return;
    if (result.runs_missing == 0 && result.runs_invalid == 0)
        room_publish_former(node, room, delta);
    room->renewal.former_state = FORMER_CHANGED;
}

void renewal_expect_text(struct room *room, const struct feed *feed)
{
    room->renewal.text_feed = feed->incarnation;
    room->renewal.text_end = feed->announced; // a renewal and its text are announced together
}

bool renewal_is_due(struct node *node, struct room *room)
{
    if (feeds_prefix(node, room->renewal.text_feed) < room->renewal.text_end &&
        node->now_ms - room->changed_ms < ROOM_TEXT_MS)
        return false;
    if (!room->renewal.former || node->now_ms < room->renewal.notice_ms)
        return !room->renewal.former;
    if (room->renewal.former_state == FORMER_CHANGED)
        update_former_state(node, room); // takes longer if the document has many authors
    return room->renewal.former_state == FORMER_READY ||
           node->now_ms - room->renewal.notice_ms >= ROOM_REST_MS;
}

void renewal_left_out(struct node *node, const struct room *room, struct weft_buffer *out)
{
    struct comparison_of_ends ends;
    if (!room->renewal.former)
        return;
    // If both were renewed, the new text may be the one that the old document began with.
    if (compare_ends(node, room, &ends) &&
        version_exceeded(out, span_of_buffer(ends.version),
                         ends.beside ? span_of_buffer(&ends.beginning)
                                     : span_of_buffer(&room->renewal.next_from)))
        out->size = 0;
    weft_buffer_finish(&ends.beginning);
}
