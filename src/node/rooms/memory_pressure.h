// SPDX-License-Identifier: MIT
// Memory pressure: how much the whole process uses, and what is left for work (memory_budget.h).
// Without a gauge, there is never any pressure.
// Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_MEMORY_PRESSURE_H
#define WEFT_NODE_MEMORY_PRESSURE_H

#include "node/state.h"

/// Reads the gauge, and updates the metrics and the log. Call it at each tick.
void memory_pressure_measure(struct node *node);
/// Returns whether memory was short at the last reading.
static inline bool memory_pressure_is_short(const struct node *node)
{
    return node->rooms.budget.work_bytes_max < UINT64_MAX;
}
/// Returns whether the cache of documents must shrink, and freed memory go back to the system.
static inline bool memory_pressure_is_reclaiming(const struct node *node)
{
    return node->now_ms < node->rooms.budget.reclaim_until_ms;
}
/// Load shedding: returns whether open documents must be closed, so that they can be evicted. That
/// is so if they are over their limit, and the process is at MEMORY_LEVEL_CRITICAL or cannot save
/// a document.
bool memory_pressure_must_shed(const struct node *node);
/// Backpressure: returns whether another node's work on a document must wait, because memory is
/// scarce and the next commit or tick frees much. A few small entries can name many large
/// documents, or delete them, which copies each one.
bool memory_pressure_defers_peers(struct node *node, struct span name);

/// Returns how many of the wanted bytes new work may allocate, besides what the worker and the next
/// commit need. If that is not all of them, the node reclaims memory for a while.
uint64_t memory_pressure_space(struct node *node, uint64_t wanted_bytes);
/// Returns whether work may allocate this much now. Up to 1 MiB, it always may.
bool memory_pressure_has_space(struct node *node, uint64_t bytes);
/// Does the same for the node's own work. If that lacks space, open documents may be closed.
bool memory_pressure_has_space_to_save(struct node *node, uint64_t bytes);
/// Returns whether there is memory for work whose size its request does not show: converting rich
/// text to or from a format, or searching texts.
bool memory_pressure_allows_conversion(struct node *node);

#endif
