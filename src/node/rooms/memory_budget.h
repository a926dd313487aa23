// SPDX-License-Identifier: MIT
// The memory budget: the rules by which a node refuses work instead of being killed
// (docs/decisions/limits.md#memory). Before a client's work begins, describe it to
// memory_budget_admit(). The node's own work is not refused; it waits until
// memory_pressure_has_space().
//
//   memory_fractions.h   the parts of the node's memory, by name
//   memory_estimates.h   what edits and other work take
//   memory_shares.h      what one document may take, or one answer: counted
//   memory_pressure.h    what the whole process uses: measured
//
// Private to node/. May include: node/rooms/memory_estimates.h, node/rooms/memory_pressure.h,
// node/rooms/memory_shares.h.
#ifndef WEFT_NODE_MEMORY_BUDGET_H
#define WEFT_NODE_MEMORY_BUDGET_H

#include "node/rooms/memory_estimates.h"
#include "node/rooms/memory_pressure.h"
#include "node/rooms/memory_shares.h"

/// Fits node->limits to the node's memory, and warns of settings that ask for more.
/// @param gauge Borrowed; NULL: the memory has no limit.
void memory_budget_init(struct node *node, struct memory_gauge *gauge);

/// Work that a client wants done. What does not apply stays zero.
struct memory_work {
    uint64_t size;            // in bytes: of a message or a body, or of a loaded document
    struct span document;     // that it needs, loaded or not; its memory counts like `size`
    uint64_t allocated_bytes; // at its peak, with all copies
    bool converts;            // rich text to or from a format, which no estimate covers
    const struct room *grows; // a loaded document that gets an edit of any size
    struct {
        const struct room *room;
        enum large_edit kind;
        uint64_t added_bytes;
    } edit; // whose effect on a loaded document has been estimated
};

/// Admission control: returns whether work may begin now, or why not. It reads the gauge after
/// every few kilobytes of work, so not for each keystroke.
[[nodiscard]] enum memory_refusal memory_budget_admit(struct node *node,
                                                      const struct memory_work *work);
/// Returns the error text for the latest refusal. It is valid until the next one.
const char *memory_budget_detail(const struct node *node, enum memory_refusal refusal);

#endif
