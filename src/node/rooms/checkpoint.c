// SPDX-License-Identifier: MIT
// Checkpoints single documents. checkpoint_prune.c prunes the journal.
#include "node/rooms/checkpoint.h"

#include <assert.h>

#include "node/rooms/stage.h"
#include "node/storage/doc_store.h"
#include "node/storage/documents.h"
#include "node/storage/journal.h"

/// Saves a snapshot of everything that the document has in memory, which is all on disk or staged.
static void save(struct node *node, struct room *room)
{
    // A partly staged record would be worse than none, so give up the batch.
    if (doc_store_save(&node->storage.doc_store, document_name(room->document), room->doc,
                       &room->head, &room->times, room->changed_number,
                       node->clock->wall_ms(node->clock))) {
        journal_fail(node);
        return;
    }
    room->document->through = room->head.through;
    room->tail_bytes = 0;
    checkpoint_drop_retained(node, room);
    stage_room(node, room);
    node->rooms.checkpoint_bytes += room->head.structure_size + room->head.text_size;
    node->metrics.checkpoints++;
}

bool checkpoint_has_time(const struct node *node)
{
    return node->rooms.checkpoint_bytes < BATCH_CHECKPOINT_BYTES;
}

void checkpoint_room(struct node *node, struct room *room, bool now)
{
    uint64_t least = (room->head.structure_size + room->head.text_size) / ROOM_CHECKPOINT_SHARE;
    if (least < ROOM_CHECKPOINT_BYTES)
        least = ROOM_CHECKPOINT_BYTES;
    if (!room->doc || !room_clean(room) || room->changed_number <= room->head.through ||
        (!now && (room->tail_bytes <= least || !checkpoint_has_time(node))) ||
        !journal_writable(node, NULL))
        return;
    save(node, room);
}

void checkpoint_drop_retained(struct node *node, struct room *room)
{
    struct document *document = room->document;
    uint32_t count = 0;
    while (count < document->tail_count &&
           document_numbers(document)[count] < node->storage.journal_low)
        count++;
    if (!document->retained || document->through == UINT64_MAX || !journal_writable(node, NULL) ||
        (count > 0 && document_numbers(document)[count - 1] > document->through) ||
        journal_list_pruned(node, document))
        return; // including entries that the snapshot does not have yet
    for (uint32_t i = 0; i < count; i++) {
        uint64_t number = document_numbers(document)[i];
        struct record_key key = record_key_u64(number);
        struct record_key change = record_key_change(number, document_name(document));
        if (node->store->remove(node->store, STORE_JOURNAL, record_key_span(&key)) ||
            (number != room->head.change &&
             node->store->remove(node->store, STORE_CHANGES, record_key_span(&change))))
            journal_fail(node);
    }
    document->retained = false; // its numbers are dropped once this is on disk
}
