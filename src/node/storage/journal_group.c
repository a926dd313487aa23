// SPDX-License-Identifier: MIT
// Closes the journal's open group and handles the result. At most one group is being written.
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
           !node->storage.open->failed;
}

void journal_note_foreign(struct node *node, size_t before)
{
    struct group *group = node->storage.open;
    if (group->foreign == before)
        group->foreign = node->store->staged(node->store);
}

bool journal_may_gather(const struct node *node)
{
    const struct storage *storage = &node->storage;
    const struct group *last = &storage->groups[storage->open == &storage->groups[0]];
    return storage->open->foreign > 0 && storage->open->foreign < FOREIGN_BYTES_MAX &&
           storage->open->foreign == node->store->staged(node->store) && !storage->open->failed &&
           node->now_ms - last->started_ms < FOREIGN_MS;
}

/// Passes the open group to the store and opens the other one.
static void hand_over(struct node *node)
{
    struct storage *storage = &node->storage;
    storage->away = storage->open;
    storage->away->number = node->store->commit(node->store);
    storage->away->started_ms = node->now_ms;
    storage->open =
        storage->away == &storage->groups[0] ? &storage->groups[1] : &storage->groups[0];
    storage->open->journal_low = storage->journal_low;
}

void journal_close(struct node *node)
{
    struct group *group = node->storage.open;
    stage_incarnation(node);
    feeds_stage(node, group);
    size_t bytes = node->store->staged(node->store);
    if (group->failed)
        node->store->doom(node->store); // changes that are undone in memory must not reach the disk
    hand_over(node);
    node->metrics.commits++;
    node->metrics.committed_entries += group->entries;
    node->metrics.committed_bytes += bytes;
}

void journal_on_disk(struct node *node)
{
    const struct group *group = node->storage.away;
    metrics_observe(&node->metrics.commit_ms, node->now_ms - group->started_ms);
    disk_note_commit(node, node->now_ms - group->started_ms);
    feeds_committed(group);
    node->storage.incarnation_due = false; // every group includes it until one is on disk
    for (uint32_t i = 0; i < group->pruned_count; i++)
        if (!group->pruned[i]->kept) // otherwise the entries that stay are still needed
            document_shift(group->pruned[i], node->storage.open->journal_low);
}

static void clear(struct node *node, struct group *group)
{
    for (uint32_t i = 0; i < group->pruned_count; i++) {
        group->pruned[i]->pruned[group - node->storage.groups] = false;
        documents_settle(node, group->pruned[i]);
    }
    group->number = 0;
    group->bytes = 0;
    group->foreign = 0;
    group->entries = 0;
    group->feed_count = 0;
    group->pruned_count = 0;
    group->pruned_bytes = 0;
    group->pruned_entries = 0;
    group->fresh.size = 0;
    group->failed = false;
    group->fenced = false;
}

void journal_end(struct node *node)
{
    clear(node, node->storage.away);
    node->storage.away = NULL;
}

uint64_t journal_take_back(struct node *node)
{
    struct storage *storage = &node->storage;
    const struct group *away = storage->away;
    const struct group *open = storage->open;
    uint64_t first = away->entries   ? away->first_number
                     : open->entries ? open->first_number
                                     : storage->journal_next;
    feeds_failed(node, away);
    storage->journal_low = away->journal_low;
    storage->journal_bytes += away->pruned_bytes + open->pruned_bytes - away->bytes - open->bytes;
    storage->journal_entries +=
        away->pruned_entries + open->pruned_entries - away->entries - open->entries;
    return first;
}

void journal_end_both(struct node *node)
{
    journal_end(node);
    clear(node, node->storage.open);
    node->storage.open->journal_low = node->storage.journal_low;
    if (node->store->staged(node->store) > 0)
        hand_over(node); // fails as well, and nothing may be added to it
}

void journal_fence(struct node *node)
{
    node->storage.groups[0].fenced = true;
    node->storage.groups[1].fenced = true;
}
