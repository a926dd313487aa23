// SPDX-License-Identifier: MIT
// Implements node/rooms/memory_pressure.h.
#include "node/rooms/memory_pressure.h"

#include <inttypes.h>

#include "node/basics/basics.h"
#include "node/rooms/memory_shares.h"
#include "node/rooms/worker_task.h"
#include "node/storage/documents_in_memory.h"

// Converting even a small rich text can take this much, besides what is beyond MEMORY_LEVEL_FULL.
#define CONVERSION_BYTES (128U << 20)
#define RECLAIM_MS 2000U // longer than the pause before a client tries again

static uint64_t work_bytes_max(const struct node *node, uint64_t used)
{
    uint64_t critical = memory_fraction_bytes(node, MEMORY_LEVEL_CRITICAL);
    uint64_t full = memory_fraction_bytes(node, MEMORY_LEVEL_FULL);
    if (used <= memory_fraction_bytes(node, MEMORY_LEVEL_SHORT))
        return UINT64_MAX;
    if (used <= critical)
        return MEMORY_SMALL_BYTES + 1;
    return used < full ? MEMORY_SMALL_BYTES * (full - used) / (full - critical) : 0;
}

void memory_pressure_measure(struct node *node)
{
    struct memory_budget *budget = &node->rooms.budget;
    budget->unmeasured_bytes = 0;
    if (!budget->gauge)
        return;
    if (budget->gauge->limit_bytes != budget->limit_bytes)
        memory_share_set_limit(node, budget->gauge->limit_bytes);
    uint64_t trim_bytes =
        memory_pressure_is_reclaiming(node) ? 0 : memory_fraction_bytes(node, MEMORY_LEVEL_SHORT);
    // The store copies what is staged once more when it commits it.
    budget->used_bytes =
        budget->gauge->read(budget->gauge, trim_bytes) + node->store->staged(node->store);
    budget->work_bytes_max = work_bytes_max(node, budget->used_bytes);

    bool is_short = memory_pressure_is_short(node);
    if (is_short)
        budget->reclaim_until_ms = node->now_ms + RECLAIM_MS;
    if (is_short == node->metrics.memory_short)
        return;
    node->metrics.memory_short = is_short;
    node->metrics.memory_shortages += is_short;
    node_log(node, is_short ? NODE_LOG_WARNING : NODE_LOG_NOTICE,
             is_short ? "memory_short" : "memory_recovered",
             "used=%" PRIu64 " memory=%" PRIu64 "%s", budget->used_bytes, budget->limit_bytes,
             is_short ? " help=\"work on large documents is refused for now\"" : "");
}

bool memory_pressure_must_shed(const struct node *node)
{
    return memory_share_documents_are_over(node) &&
           (node->rooms.budget.used_bytes > memory_fraction_bytes(node, MEMORY_LEVEL_CRITICAL) ||
            node->now_ms < node->rooms.budget.shed_until_ms);
}

/// Returns what the process uses, with what the worker may still allocate.
static uint64_t measure_taken(struct node *node)
{
    memory_pressure_measure(node);
    const struct task *task = node->rooms.task;
    return node->rooms.budget.used_bytes + (task ? task->needed_bytes : 0);
}

static uint64_t measure_space(struct node *node)
{
    uint64_t taken = measure_taken(node);
    uint64_t full = memory_fraction_bytes(node, MEMORY_LEVEL_FULL);
    return full - memory_lesser(taken, full);
}

static bool is_beyond(struct node *node, enum memory_fraction level)
{
    uint64_t taken = measure_taken(node); // first, because the limit may change with it
    return taken > memory_fraction_bytes(node, level);
}

bool memory_pressure_defers_peers(struct node *node, struct span name)
{
    const struct batch *inflight = node->storage.inflight;
    uint64_t unsaved = node->store->staged(node->store) + (inflight ? inflight->staged_bytes : 0);
    if (unsaved >= memory_fraction_bytes(node, MEMORY_UNSAVED_MUCH) &&
        is_beyond(node, MEMORY_LEVEL_PEER_WRITES))
        return true;
    if (node->rooms.loaded_bytes < PULL_LOAD_BYTES)
        return false;
    const struct document *document = documents_find(node, name);
    return (!document || !document->room) &&
           (node->metrics.documents_bytes > node->limits.documents_bytes_max ||
            is_beyond(node, MEMORY_LEVEL_PEER_LOADS));
}

uint64_t memory_pressure_space(struct node *node, uint64_t wanted_bytes)
{
    if (wanted_bytes <= measure_space(node))
        return wanted_bytes;
    node->rooms.budget.reclaim_until_ms = node->now_ms + RECLAIM_MS;
    return memory_lesser(wanted_bytes, measure_space(node));
}

bool memory_pressure_has_space(struct node *node, uint64_t bytes)
{
    return bytes <= MEMORY_SMALL_BYTES || memory_pressure_space(node, bytes) == bytes;
}

bool memory_pressure_has_space_to_save(struct node *node, uint64_t bytes)
{
    if (memory_pressure_has_space(node, bytes))
        return true;
    node->rooms.budget.shed_until_ms = node->now_ms + RECLAIM_MS;
    return false;
}

bool memory_pressure_allows_conversion(struct node *node)
{
    memory_pressure_measure(node);
    return node->rooms.budget.used_bytes <=
           memory_fraction_bytes(node, MEMORY_LEVEL_FULL) -
               memory_lesser(CONVERSION_BYTES, memory_fraction_bytes(node, MEMORY_FOR_CONVERSION));
}
