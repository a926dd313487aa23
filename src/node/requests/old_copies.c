// SPDX-License-Identifier: MIT
// Implements node/requests/old_copies.h.
#include "node/requests/old_copies.h"

#include "node/access/shard_map.h"
#include "node/requests/request.h"
#include "node/requests/search.h"
#include "node/rooms/room.h"
#include "node/shards/handover.h"
#include "node/storage/doc_store.h"
#include "node/storage/documents.h"
#include "node/storage/journal.h"
#include "node/sync/compare.h"
#include "node/sync/compare_checkpoint.h"

#define SLICE_RECORDS 256U // to look at in one turn
#define COUNT_PAUSE_MS 10U // between two slices that only count

struct slice {
    struct node *node;
    struct slot_set finished; // whose old copies may be removed
    uint32_t visited;
    uint32_t removed;
};

static void begin_stage(struct old_copies *old, enum old_copies_stage stage)
{
    old->stage = stage;
    old->next.size = 0;
}

void old_copies_recount(struct node *node)
{
    struct old_copies *old = &node->requests.old_copies;
    if (old->request)
        return;
    old->count = 0;
    begin_stage(old, OLD_COPIES_COUNTING);
}

bool old_copies_remove(struct node *node, struct request_id id, const struct request_params *params)
{
    struct old_copies *old = &node->requests.old_copies;
    if (!shard_map_is_active(node) || !journal_writable(node, NULL))
        return false;
    if (old->request) {
        request_refuse(node, id, WIRE_TOO_MANY, "another compaction is running");
        return true;
    }
    old->request = request_create(node, id, params);
    if (!old->request)
        return true;
    if (old->stage != OLD_COPIES_COUNTED || old->count > 0)
        journal_prune_all(node);
    begin_stage(old, OLD_COPIES_DOCUMENTS);
    return true;
}

/// Responds to the request for a compaction.
/// @param code 0: it may begin.
static void end_removal(struct node *node, uint32_t code)
{
    struct request *request = node->requests.old_copies.request;
    node->requests.old_copies.request = NULL;
    node->requests.old_copies.has_removed &= code != 0;
    old_copies_recount(node);
    if (code || request->gone) {
        request_fail(node, request, code, NULL);
        return;
    }
    request_respond(node, request->id, 200, "application/json", span_of_text("{}\n"), NULL, NULL);
    request_destroy(node, request);
}

// ---------------------------------------------------------------------------------------- scanning

/// Returns whether an old copy may be removed now, and frees its room if so.
static bool take_unused(const struct slice *slice, struct span name)
{
    struct node *node = slice->node;
    if (!slot_set_has(&slice->finished, slot_of(name)) || !shard_map_redirect(node, name))
        return false;
    const struct document *document = documents_find(node, name);
    if (document && document->room && document->tail_count == 0)
        room_discard(node, document->room);
    return !documents_find(node, name);
}

static enum weft_status remove_document(struct slice *slice, struct span name)
{
    struct node *node = slice->node;
    struct doc_store_head head;
    if (!take_unused(slice, name) || doc_store_head(&head, &node->storage.doc_store, name))
        return WEFT_OK;
    slice->removed++;
    search_remove(node, name);
    return doc_store_remove(&node->storage.doc_store, name, &head);
}

static enum weft_status remove_recovery_part(struct slice *slice, struct span key)
{
    struct node *node = slice->node;
    struct doc_store_head head;
    struct weft_epoch epoch;
    struct span name;
    uint64_t part;
    if (!record_key_recovery_decode(&name, &epoch, &part, key) || !take_unused(slice, name) ||
        doc_store_head(&head, &node->storage.doc_store, name) || head.recorded)
        return WEFT_OK; // a document that stays may need its copies
    slice->removed++;
    return node->store->remove(node->store, STORE_RECOVERY, key);
}

static bool visit(void *context, struct span key, struct span value)
{
    struct slice *slice = context;
    struct old_copies *old = &slice->node->requests.old_copies;
    (void)value;
    if (++slice->visited > SLICE_RECORDS) {
        memcpy(old->next.bytes, key.data, key.size);
        old->next.size = key.size;
        return false;
    }
    if (old->stage == OLD_COPIES_COUNTING)
        old->count += shard_map_redirect(slice->node, key) != NULL;
    else if (old->stage == OLD_COPIES_DOCUMENTS ? remove_document(slice, key)
                                                : remove_recovery_part(slice, key))
        journal_fail(slice->node);
    return true;
}

/// Scans the next slice of the current stage.
/// @return WEFT_OK or WEFT_STORAGE.
static enum weft_status scan(struct slice *slice)
{
    struct store *store = slice->node->store;
    struct old_copies *old = &slice->node->requests.old_copies;
    struct record_key from = old->next;
    enum store_table table = old->stage == OLD_COPIES_RECOVERY ? STORE_RECOVERY : STORE_DOCUMENTS;
    enum weft_status status = store->scan(store, table, record_key_span(&from), visit, slice);
    if (status == WEFT_OK && slice->visited <= SLICE_RECORDS)
        begin_stage(old, old->stage == OLD_COPIES_COUNTING ? OLD_COPIES_COUNTED : old->stage + 1);
    return status;
}

static bool may_remove(const struct node *node)
{
    const struct storage *storage = &node->storage;
    uint64_t low = storage->pending->journal_low; // on disk
    bool is_pruned = low >= storage->journal_prune || low == storage->journal_next;
    return !storage->inflight && !storage->pending->failed && is_pruned && !compare_any(node) &&
           !search_is_busy(node);
}

static void remove_slice(struct node *node)
{
    struct old_copies *old = &node->requests.old_copies;
    struct slice slice = {.node = node, .finished = handover_finished(node)};
    enum weft_status status = scan(&slice);
    old->has_removed |= slice.removed > 0;
    // A compaction that is already running may keep removed text in its free pages.
    bool wipes = old->stage == OLD_COPIES_REMOVED && old->has_removed;
    if (wipes && journal_put_meta(node, STORE_META_ERASED, 1))
        journal_fail(node);
    if (slice.removed > 0 || wipes) {
        // Until this is on disk, nobody may build on the records that the store still shows.
        room_lock_slots(node, slice.finished);
        compare_checkpoint_clear(node);
        search_commit(node);
    }
    if (status)
        end_removal(node, WIRE_INTERNAL);
}

uint32_t old_copies_run(struct node *node)
{
    struct old_copies *old = &node->requests.old_copies;
    uint32_t code = WIRE_DRAINING;
    if (old->stage == OLD_COPIES_COUNTED || node->rooms.has_locked_slots)
        return 0;
    if (old->stage == OLD_COPIES_COUNTING) {
        if (node->now_ms < old->counted_ms + COUNT_PAUSE_MS)
            return COUNT_PAUSE_MS;
        old->counted_ms = node->now_ms;
        return scan(&(struct slice){.node = node}) ? 0 : COUNT_PAUSE_MS;
    }
    if (node->draining || !journal_writable(node, &code))
        end_removal(node, code);
    else if (old->stage == OLD_COPIES_REMOVED)
        end_removal(node, 0);
    else if (may_remove(node))
        remove_slice(node);
    return 1;
}

void old_copies_committed(struct node *node, enum weft_status status)
{
    if (!node->rooms.has_locked_slots)
        return;
    room_lock_slots(node, (struct slot_set){0});
    node->store->release(node->store);
    if (status && node->requests.old_copies.request)
        end_removal(node, WIRE_INTERNAL);
}
