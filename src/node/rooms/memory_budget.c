// SPDX-License-Identifier: MIT
// Implements node/rooms/memory_budget.h.
#include "node/rooms/memory_budget.h"

#include <assert.h>

void memory_budget_init(struct node *node, struct memory_gauge *gauge)
{
    node->rooms.budget = (struct memory_budget){
        .gauge = gauge,
        .sizes_documents = node->limits.documents_bytes_max == LIMIT_DOCUMENTS_BYTES,
        .work_bytes_max = UINT64_MAX,
    };
    memory_share_set_limit(node, gauge ? gauge->limit_bytes : UINT64_MAX);
}

static bool can_load(struct node *node, struct span name)
{
    memory_pressure_measure(node);
    return !memory_pressure_is_short(node) ||
           memory_estimate_document(node, name) < node->rooms.budget.work_bytes_max;
}

static bool is_small_enough(struct node *node, uint64_t size)
{
    node->rooms.budget.unmeasured_bytes += size;
    if (node->rooms.budget.unmeasured_bytes > MEMORY_UNMEASURED_BYTES)
        memory_pressure_measure(node);
    return size < node->rooms.budget.work_bytes_max;
}

enum memory_refusal memory_budget_admit(struct node *node, const struct memory_work *work)
{
    // The document's limits come first: waiting for memory would not help against them.
    enum memory_refusal refusal =
        work->grows ? memory_share_check_growth(node, work->grows) : MEMORY_ADMITTED;
    if (!refusal && work->edit.room)
        refusal =
            memory_share_check_edit(node, work->edit.room, work->edit.kind, work->edit.added_bytes);
    if (refusal)
        return refusal;

    bool fits = (work->document.size == 0 || can_load(node, work->document)) &&
                (!work->converts || memory_pressure_allows_conversion(node)) &&
                (work->size == 0 || is_small_enough(node, work->size)) &&
                memory_pressure_has_space(node, work->allocated_bytes);
    return fits ? MEMORY_ADMITTED : MEMORY_REFUSED_SHORT;
}

const char *memory_budget_detail(const struct node *node, enum memory_refusal refusal)
{
    assert(refusal != MEMORY_ADMITTED);
    switch (refusal) {
    case MEMORY_REFUSED_LAG:
        return "another node lacks earlier edits of this large document; try again in a few "
               "seconds";
    case MEMORY_REFUSED_DOCUMENTS:
        return "documents use too much memory; try again, or drop this one's history with weft "
               "renew";
    case MEMORY_REFUSED_SHARE:
        return node->rooms.budget.problem;
    default:
        return MEMORY_SHORT_TEXT;
    }
}
