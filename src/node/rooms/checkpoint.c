// SPDX-License-Identifier: MIT
// Writes documents' snapshots, and then removes their entries from the journal.
#include "node/rooms/checkpoint.h"

#include <assert.h>

#include "node/basics/basics.h"
#include "node/rooms/catalog.h"
#include "node/rooms/memory_budget.h"
#include "node/rooms/room.h"
#include "node/rooms/stage_edits.h"
#include "node/rooms/worker_task.h"
#include "node/storage/doc_store.h"
#include "node/storage/documents_in_memory.h"
#include "node/storage/journal.h"
#include "node/storage/replication_feeds.h"

/// Stages a snapshot that includes the journal up to `through`.
/// @param tail_bytes How much of the room's journal that is.
static void stage_snapshot(struct node *node, struct room *room,
                           struct doc_store_snapshot *snapshot, uint64_t through,
                           uint64_t tail_bytes)
{
    assert(through > room->head.through);
    if (room->unsupported)
        return; // the snapshot lacks an entry that this version cannot read
    // A partly staged record would be worse than none, so give up the batch.
    if (doc_store_save_snapshot(&node->storage.doc_store, document_name(room->document), snapshot,
                                room->doc, &room->head, &room->times, through,
                                catalog_edited_ms(node, room))) {
        journal_fail(node);
        return;
    }
    room->document->through = through;
    room->tail_bytes -= tail_bytes;
    checkpoint_drop_retained(node, room);
    stage_room(node, room);
    node->rooms.checkpoint_bytes += room->head.structure_size + room->head.text_size;
    node->metrics.checkpoints++;
}

/// Returns whether a checkpoint fits into memory now. If not, the journal keeps the entries.
static bool has_space(struct node *node, uint64_t bytes)
{
    if (memory_pressure_has_space_to_save(node, bytes))
        return true;
    node->rooms.load_after_ms = node->now_ms + MEMORY_RETRY_MS;
    return false;
}

/// Saves a snapshot of everything that the document has in memory, which is all on disk or staged.
static void save(struct node *node, struct room *room)
{
    assert(room->doc && room_is_publishable(room));
    struct doc_store_snapshot snapshot;
    if (!has_space(node, memory_estimate_snapshot(room)))
        return;
    doc_store_snapshot_init(&snapshot, &node->allocator);
    if (doc_store_snapshot_encode(&snapshot, room->doc, &room->times) == WEFT_OK)
        stage_snapshot(node, room, &snapshot, room->changed_number, room->tail_bytes);
    doc_store_snapshot_finish(&snapshot);
}

/// Returns whether the worker keeps up. If not, edits must wait for checkpoints, or the journal
/// would grow without limit. On a full disk, a snapshot can be staged only when space is freed.
static bool may_use_worker(const struct node *node)
{
    return node->storage.journal_bytes <= node->limits.journal_bytes_max &&
           node->store->health(node->store) == STORE_WRITABLE;
}

/// Leaves a checkpoint of a large document to the worker. That can read only what is on disk.
/// @return false if the node must do it itself.
static bool delegate(struct node *node, struct room *room, bool now)
{
    const struct document *document = room->document;
    uint64_t through = room->changed_number;
    if (room->is_file || !task_suits(node, room->memory) || !may_use_worker(node))
        return false;
    if (through > journal_synced(node)) {
        uint32_t count = document_count_through(document, journal_synced(node));
        through = count > 0 ? document_numbers(document)[count - 1] : 0;
    }
    if (through <= room->head.through)
        return !now; // otherwise its commit brings it here again
    uint64_t needed_bytes = room->memory + memory_estimate_snapshot(room);
    struct task *task = node->rooms.task || !has_space(node, needed_bytes)
                            ? NULL
                            : task_create(node, TASK_CHECKPOINT, document_name(document), through);
    if (task) {
        task->needed_bytes = needed_bytes;
        task->room = room;
        task->loads = room->loads;
        task->tail_bytes = room->tail_bytes;
        task_start(node, task);
    }
    return true;
}

void checkpoint_finish(struct node *node, struct task *task)
{
    struct room *room = task->room;
    if (!room->doc || room->loads != task->loads || room->head.through >= task->through ||
        !journal_writable(node, NULL))
        return;
    if (task->status == WEFT_OK) {
        // The room's epoch may not have been on disk yet.
        if (weft_epoch_compare(&task->head.epoch, &room->head.epoch) == 0)
            stage_snapshot(node, room, &task->snapshot, task->through, task->tail_bytes);
    } else if (room_is_publishable(room)) {
        save(node, room); // this also replaces records that are damaged
    }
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
    if (!room->doc || !room_is_publishable(room) || room->changed_number <= room->head.through ||
        (!now && (room->is_file || room->tail_bytes <= least || !checkpoint_has_time(node))) ||
        !journal_writable(node, NULL))
        return;
    if (!delegate(node, room, now))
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

// ----------------------------------------------------------------------------------------- pruning

struct prune {
    struct node *node;
    uint64_t end;   // everything below it can be removed
    uint64_t bytes; // size of the removable entries
    uint32_t entries;
    uint32_t retained; // of these, stay in the table
    uint32_t checkpoints;
    uint32_t checkpoints_max;
    uint64_t synced; // later entries are not on disk yet
    enum weft_status status;
};

/// What to do with an entry at the journal's low end.
enum fate {
    ENTRY_WAITS,    // its document must be checkpointed first
    ENTRY_REMOVED,  // it is in a snapshot
    ENTRY_RETAINED, // its document is damaged, and the entry may be all that is left of some edits
};

static bool may_load(struct node *node, struct span name)
{
    uint64_t bytes = memory_estimate_document(node, name);
    return bytes <= MEMORY_SMALL_BYTES ||
           (node->now_ms >= node->rooms.load_after_ms && memory_pressure_has_space(node, bytes));
}

static enum fate fate_of(struct prune *prune, struct document *document, uint64_t number)
{
    struct node *node = prune->node;
    struct span name = document_name(document);
    if (document->room && document->room->health == ROOM_DAMAGED)
        return ENTRY_RETAINED;

    if (document->through == UINT64_MAX && !document->room) {
        struct doc_store_head head;
        if (doc_store_head(&head, &node->storage.doc_store, name) == WEFT_OK)
            document->through = head.current ? head.through : 0;
    }
    // The journal kept entries of a damaged document. Load it to see whether it is still damaged.
    if (!document->retained && document->through != UINT64_MAX && document->through >= number)
        return ENTRY_REMOVED;

    struct room *room;
    if (prune->checkpoints >= prune->checkpoints_max ||
        (prune->checkpoints >= JOURNAL_PRUNE_CHECKPOINTS && !checkpoint_has_time(node)))
        return ENTRY_WAITS;
    if (!document->room && !may_load(node, name))
        return ENTRY_WAITS;
    if (may_use_worker(node) && task_must_load(node, name))
        return ENTRY_WAITS;

    prune->checkpoints++;
    enum weft_status status = room_open(node, name, &room);
    if (status)
        return status == WEFT_MALFORMED ? ENTRY_RETAINED : ENTRY_WAITS;
    if (room->changed_number < number)
        room->changed_number = number; // the entry's epoch lost, or it was left out
    checkpoint_room(node, room, true);
    room_update_idle(node, room);
    return document->through != UINT64_MAX && document->through >= number ? ENTRY_REMOVED
                                                                          : ENTRY_WAITS;
}

/// Keeps an entry of a damaged document where it is, below the journal's beginning. It belongs to
/// the document but to no feed. A record in CHANGES makes comparisons look at the document.
static enum weft_status retain(struct node *node, struct document *document, uint64_t number)
{
    static const uint8_t nil = 0xc0;
    struct record_key change = record_key_change(number, document_name(document));
    document->retained = true;
    node->metrics.journal_retained++;
    return node->store->put(node->store, STORE_CHANGES, record_key_span(&change),
                            (struct span){&nil, 1});
}

static bool prune_visit(void *context, uint64_t number, const struct record_entry *entry,
                        struct span value)
{
    struct prune *prune = context;
    struct node *node = prune->node;
    struct record_key key = record_key_u64(number);
    if (number > prune->synced || prune->entries >= JOURNAL_PRUNE_ENTRIES)
        return false;
    struct document *document =
        entry ? documents_find(node, entry->document) : journal_find_owner(node, number);
    enum fate fate = document ? fate_of(prune, document, number) : ENTRY_REMOVED;
    if (fate == ENTRY_WAITS ||
        (fate == ENTRY_REMOVED && document && journal_list_pruned(node, document)))
        return false;
    prune->status = fate == ENTRY_RETAINED
                        ? retain(node, document, number)
                        : node->store->remove(node->store, STORE_JOURNAL, record_key_span(&key));
    if (prune->status)
        return false;
    prune->retained += fate == ENTRY_RETAINED;
    prune->end = number + 1;
    prune->bytes += value.size;
    prune->entries++;
    return true;
}

void checkpoint_prune_journal(struct node *node, uint32_t checkpoints_max)
{
    bool crowded = feeds_crowded(node); // feeds in the journal cannot be retired
    bool erases = node->storage.journal_low < node->storage.journal_erase;
    bool is_due = crowded || erases || node->storage.journal_low < node->storage.journal_prune;
    if ((!journal_exceeds(node, JOURNAL_PRUNE_SHARE) && !is_due) || !journal_writable(node, NULL))
        return;

    struct prune prune = {.node = node,
                          .checkpoints_max = checkpoints_max,
                          .end = node->storage.journal_low,
                          .synced = journal_synced(node)};
    enum weft_status status =
        doc_store_journal(&node->storage.doc_store, node->storage.journal_low, prune_visit, &prune);
    if (status == WEFT_OK)
        status = prune.status;

    if (prune.end > node->storage.journal_low && status == WEFT_OK)
        status = journal_put_meta(node, RECORD_META_JOURNAL, prune.end);
    if (erases && prune.end >= node->storage.journal_erase && status == WEFT_OK)
        status = journal_put_meta(node, STORE_META_ERASED, 1);
    if (status) {
        if (status != WEFT_STORAGE || prune.entries > 0) // part of it is staged
            journal_fail(node);
        return;
    }

    if (prune.retained > 0)
        node_log(node, NODE_LOG_WARNING, "journal_kept", "entries=%u", prune.retained);
    journal_pruned(node, prune.end, prune.bytes, prune.entries);
    node->metrics.journal_removed += prune.entries - prune.retained;
    if (crowded && prune.entries < JOURNAL_PRUNE_ENTRIES)
        feeds_retire(node);
}

// --------------------------------------------------------------------------------- damaged entries

struct damaged {
    struct node *node;
    uint64_t low;
    enum weft_status status;
};

static bool damaged_visit(void *context, uint64_t number, const struct record_entry *entry,
                          struct span value)
{
    struct damaged *damaged = context;
    struct node *node = damaged->node;
    struct record_key key = record_key_u64(number);
    (void)value;
    if (number >= damaged->low)
        return false;
    if (!entry && !journal_find_owner(node, number))
        damaged->status = node->store->remove(node->store, STORE_JOURNAL, record_key_span(&key));
    return damaged->status == WEFT_OK;
}

void checkpoint_drop_damaged(struct node *node)
{
    struct damaged damaged = {node, 0, WEFT_OK};
    if (!journal_writable(node, NULL) || journal_read_low(node, &damaged.low))
        return; // try again after the next start
    if ((doc_store_journal(&node->storage.doc_store, 0, damaged_visit, &damaged) ||
         damaged.status) &&
        damaged.status == WEFT_NO_MEMORY)
        journal_fail(node);
}
