// SPDX-License-Identifier: MIT
// Closes the journal's pending batch and handles the result. At most one batch is being written.
#include "node/storage/journal.h"

#include "node/storage/disk.h"
#include "node/storage/documents.h"
#include "node/storage/feeds.h"

static void stage_incarnation(struct node *node)
{
    if (node->storage.incarnation_due) {
        feeds_touch(node, feeds_own(node));
        if (journal_put_meta(node, RECORD_META_INCARNATION, node->storage.incarnation))
            journal_fail(node);
    }
}

bool journal_is_empty(const struct node *node)
{
    return node->store->staged(node->store) == 0 && node->storage.dirty_feed_count == 0 &&
           !node->storage.pending->failed;
}

void journal_note_foreign(struct node *node, size_t before)
{
    struct batch *batch = node->storage.pending;
    if (batch->foreign == before)
        batch->foreign = node->store->staged(node->store);
}

bool journal_may_gather(const struct node *node)
{
    const struct storage *storage = &node->storage;
    const struct batch *last = &storage->batches[storage->pending == &storage->batches[0]];
    return storage->pending->foreign > 0 && storage->pending->foreign < FOREIGN_BYTES_MAX &&
           storage->pending->foreign == node->store->staged(node->store) &&
           !storage->pending->failed && node->now_ms - last->started_ms < FOREIGN_MS;
}

/// Passes the pending batch to the store and opens the other one.
static void hand_over(struct node *node)
{
    struct storage *storage = &node->storage;
    storage->inflight = storage->pending;
    storage->inflight->number = node->store->commit(node->store);
    storage->inflight->started_ms = node->now_ms;
    storage->pending =
        storage->inflight == &storage->batches[0] ? &storage->batches[1] : &storage->batches[0];
    storage->pending->journal_low = storage->journal_low;
}

void journal_close(struct node *node)
{
    struct batch *batch = node->storage.pending;
    stage_incarnation(node);
    feeds_stage(node, batch);
    size_t bytes = node->store->staged(node->store);
    if (batch->failed)
        node->store->doom(node->store); // changes that are undone in memory must not reach the disk
    hand_over(node);
    node->metrics.commits++;
    node->metrics.committed_entries += batch->entries;
    node->metrics.committed_bytes += bytes;
}

void journal_on_disk(struct node *node)
{
    const struct batch *batch = node->storage.inflight;
    metrics_observe(&node->metrics.commit_ms, node->now_ms - batch->started_ms);
    disk_note_commit(node, node->now_ms - batch->started_ms);
    feeds_committed(batch);
    node->storage.incarnation_due = false; // every batch includes it until one is on disk
    for (uint32_t i = 0; i < batch->pruned_count; i++)
        if (!batch->pruned[i]->retained) // otherwise the entries that stay are still needed
            document_shift(batch->pruned[i], node->storage.pending->journal_low);
}

static void clear(struct node *node, struct batch *batch)
{
    for (uint32_t i = 0; i < batch->pruned_count; i++) {
        batch->pruned[i]->pruned[batch - node->storage.batches] = false;
        documents_settle(node, batch->pruned[i]);
    }
    batch->number = 0;
    batch->bytes = 0;
    batch->foreign = 0;
    batch->entries = 0;
    batch->feed_count = 0;
    batch->pruned_count = 0;
    batch->pruned_bytes = 0;
    batch->pruned_entries = 0;
    batch->own_entries.size = 0;
    batch->failed = false;
    batch->fenced = false;
}

void journal_end(struct node *node)
{
    clear(node, node->storage.inflight);
    node->storage.inflight = NULL;
}

uint64_t journal_take_back(struct node *node)
{
    struct storage *storage = &node->storage;
    const struct batch *inflight = storage->inflight;
    const struct batch *pending = storage->pending;
    uint64_t first = inflight->entries  ? inflight->first_number
                     : pending->entries ? pending->first_number
                                        : storage->journal_next;
    feeds_failed(node, inflight);
    storage->journal_low = inflight->journal_low;
    storage->journal_bytes +=
        inflight->pruned_bytes + pending->pruned_bytes - inflight->bytes - pending->bytes;
    storage->journal_entries +=
        inflight->pruned_entries + pending->pruned_entries - inflight->entries - pending->entries;
    return first;
}

void journal_end_both(struct node *node)
{
    journal_end(node);
    clear(node, node->storage.pending);
    node->storage.pending->journal_low = node->storage.journal_low;
    if (node->store->staged(node->store) > 0)
        hand_over(node); // fails as well, and nothing may be added to it
}

void journal_fence(struct node *node)
{
    node->storage.batches[0].fenced = true;
    node->storage.batches[1].fenced = true;
}
