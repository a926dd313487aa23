// SPDX-License-Identifier: MIT
// Implements node/storage/commit_pace.h.
#include "node/storage/commit_pace.h"

/// Returns whether the pending batch would write much more than it contains.
static bool is_small(const struct node *node)
{
    const struct batch *batch = node->storage.pending;
    return batch->entries > 0 && batch->entries < PACE_ENTRIES_MAX && !batch->failed &&
           node->store->staged(node->store) < PACE_BYTES_MAX;
}

uint32_t pace_delay_ms(struct node *node)
{
    struct pace *pace = &node->storage.pace;
    if (pace->entries != node->storage.pending->entries) {
        pace->entries = node->storage.pending->entries;
        pace->grown_ms = node->now_ms;
    }
    if (pace_has_backlog(node) && node->now_ms < pace->due_ms)
        return (uint32_t)(pace->due_ms - node->now_ms);
    if (pace->used_ms <= node->now_ms + PACE_BURST_MS || pace->exempt > 0 || node->draining ||
        !is_small(node))
        return 0;
    if (!pace->waiting)
        pace->began_ms = node->now_ms;
    pace->waiting = true;
    return (uint32_t)(pace->used_ms - PACE_BURST_MS - node->now_ms);
}

/// Ends a wait. It was useful if edits still arrived in its second half.
static void end_wait(struct pace *pace, uint64_t now_ms)
{
    pace->waiting = false;
    if (2 * pace->grown_ms >= pace->began_ms + now_ms)
        pace->useless = 0;
    else if (pace->useless < PACE_USELESS_MAX)
        pace->useless++;
    else
        pace->exempt = PACE_EXEMPT_COMMITS;
}

void pace_commit(struct node *node)
{
    struct pace *pace = &node->storage.pace;
    uint64_t most_ms = node->now_ms + PACE_BURST_MS + node->commit_interval_ms;
    if (pace->exempt > 0)
        pace->exempt--;
    if (pace->waiting)
        end_wait(pace, node->now_ms);
    pace->entries = 0;
    if (pace->used_ms < node->now_ms)
        pace->used_ms = node->now_ms;
    pace->used_ms += node->commit_interval_ms;
    if (pace->used_ms > most_ms)
        pace->used_ms = most_ms; // so no batch waits longer than the interval
}

void pace_committed(struct node *node)
{
    uint64_t took_ms = node->now_ms - node->storage.inflight->started_ms;
    node->storage.pace.due_ms = node->now_ms + took_ms;
}

void pace_set_backlog(struct node *node, bool remains)
{
    node->storage.pace.backlog_ms =
        remains ? node->clock->now_ms(node->clock) + GATHER_PAUSE_MS : 0;
}

bool pace_has_backlog(const struct node *node)
{
    return node->storage.pace.backlog_ms != 0;
}

bool pace_is_busy(const struct node *node)
{
    const struct pace *pace = &node->storage.pace;
    return pace->exempt == 0 && pace->used_ms > node->now_ms + PACE_BURST_MS / 2;
}
