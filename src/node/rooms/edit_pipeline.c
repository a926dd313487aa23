// SPDX-License-Identifier: MIT
// Stages edits, whoever made them, and queues them for publishing.
#include "node/rooms/edit_pipeline.h"

#include <assert.h>

#include "codec/version_vector.h"
#include "node/rooms/history_growth.h"
#include "node/rooms/memory_budget.h"
#include "node/rooms/quota.h"
#include "node/rooms/room.h"
#include "node/rooms/stage_edits.h"
#include "node/storage/journal.h"

static enum weft_status stage(struct node *node, struct room *room, enum edit_source source,
                              struct span piece)
{
    switch (source) {
    case EDIT_MADE_HERE:
        return stage_own(node, room, RECORD_DELTA, piece);
    case EDIT_OF_CLIENT:
        return stage_early(node, room, piece);
    case EDIT_FETCHED:
        return stage_outside_feed(node, room, RECORD_DELTA, piece);
    default:
        return WEFT_OK; // the caller stages its entry
    }
}

void edit_stage_new(struct node *node, struct room *room, enum edit_source source, uint64_t by)
{
    assert(room->doc && room->news);
    struct weft_buffer *delta = &node->message;
    bool is_withheld = source == EDIT_MADE_HERE;
    for (;;) {
        delta->size = 0;
        if (weft_delta_reader_next(delta, room->news, ENTRY_DELTA_BYTES)) {
            journal_fail(node);
            break;
        }
        if (delta->size == 0)
            break;
        room->unsaved |= BATCH_PENDING;
        if (stage(node, room, source, span_of_buffer(delta))) {
            journal_fail(node);
            break;
        }
        room->unhashed_bytes += delta->size;
        room_publish(node, room, span_of_buffer(delta), !is_withheld, by);
    }
    if (node->storage.pending->failed) {
        stage_room(node, room); // so that it is loaded from disk again
        room->unsaved |= BATCH_PENDING;
        room->withheld_batches |= is_withheld ? BATCH_PENDING : 0U;
    }
    if (room->unhashed_bytes >= ROOM_UNHASHED_BYTES &&
        weft_doc_digest(&(struct weft_digest){0}, room->doc) == WEFT_OK)
        room->unhashed_bytes = 0;
    uint64_t used_before = memory_estimate_used(room);
    room_changed(node, room);
    if (room->memory > MEMORY_SMALL_BYTES && (source == EDIT_MADE_HERE || source == EDIT_OF_CLIENT))
        memory_share_count_growth(node, room, used_before);
}

/// Appends a version without the last operation of each agent.
static enum weft_status append_shortened(struct weft_buffer *out, struct span version)
{
    struct version_reader reader;
    struct version_entry entry;
    uint64_t count = 0;
    (void)version_reader_init(&reader, version);
    struct version_reader again = reader;
    while (version_reader_next(&reader, &entry) == WEFT_OK)
        count += entry.next > 1;
    enum weft_status status = version_put_count(out, count);
    while (status == WEFT_OK && version_reader_next(&again, &entry) == WEFT_OK)
        if (--entry.next > 0)
            status = version_put(out, entry);
    return status;
}

void edit_ensure_in_feeds(struct node *node, struct room *room)
{
    if (!room->doc || room->is_in_feeds)
        return;
    struct weft_buffer *delta = &node->message;
    struct weft_buffer *shortened = &node->scratch;
    struct weft_delta_reader *reader = NULL;
    node->version.size = shortened->size = 0;
    enum weft_status status = weft_doc_version(&node->version, room->doc);
    if (status == WEFT_OK)
        status = append_shortened(shortened, span_of_buffer(&node->version));
    if (status == WEFT_OK)
        status = weft_delta_reader_create(&reader, room->doc, shortened->data, shortened->size);
    while (status == WEFT_OK) {
        delta->size = 0;
        status = weft_delta_reader_next(delta, reader, ENTRY_DELTA_BYTES);
        if (status || delta->size == 0)
            break;
        status = stage_again(node, room, RECORD_DELTA, span_of_buffer(delta));
    }
    weft_delta_reader_destroy(reader);
    // An empty document has no operation that would name its epoch, so stage the epoch itself.
    if (status == WEFT_OK && weft_doc_stats(room->doc).atoms == 0)
        status = stage_again(node, room, RECORD_EPOCH, (struct span){0});
    room->is_in_feeds = true;
    stage_room(node, room); // if the batch fails, the document is loaded again
    if (status)
        journal_fail(node);
}

bool edit_fits(struct node *node, struct room *room, size_t more_bytes,
               struct edit_refusal *refusal_out)
{
    assert(room->doc);
    uint64_t size = weft_doc_length(room->doc, WEFT_UTF8) + more_bytes;
    if ((more_bytes > 0 ? !quota_allows_text(node, room, size)
                        : quota_is_full_of_notes(node, room)) ||
        weft_doc_stats(room->doc).atoms > node->limits.document_atoms_max ||
        room->usage.percent >= 100) {
        *refusal_out = edit_too_large(node, room);
        return false;
    }
    enum memory_refusal cause = memory_budget_admit(node, &(struct memory_work){.grows = room});
    if (cause)
        *refusal_out =
            (struct edit_refusal){WIRE_TOO_MANY, cause, memory_budget_detail(node, cause)};
    return !cause;
}

struct edit_refusal edit_too_large(const struct node *node, const struct room *room)
{
    struct edit_refusal refusal = {.code = WIRE_TOO_LARGE};
    if (room->usage.percent < 90)
        return refusal; // otherwise the edit itself takes only the rest
    refusal.detail = growth_problem(node, room);
    if (!memory_share_fits_renewed(node, room, 0))
        refusal.cause = MEMORY_REFUSED_SHARE;
    return refusal;
}

bool edit_extent_fits(const struct node *node, const struct weft_doc *doc,
                      const struct weft_delta_extent *extent)
{
    uint64_t most = node->limits.document_atoms_max;
    uint64_t atoms = weft_doc_stats(doc).atoms;
    return atoms + extent->atoms <= most && extent->lamport <= atoms + extent->atoms + most;
}
