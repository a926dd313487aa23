// SPDX-License-Identifier: MIT
// Shows a version by filtering the history.
#include "crdt/version_filter.h"

#include <stdlib.h>
#include <string.h>

#include "base/bits.h"
#include "crdt/rga_impl.h"

void version_filter_init_now(struct version_filter *filter, struct rga *rga)
{
    *filter = (struct version_filter){.rga = rga, .now = true};
    ordmap_init(&filter->cancelled, &rga->allocator);
}

bool version_filter_init(struct version_filter *filter, struct rga *rga)
{
    struct version_filter made;
    version_filter_init_now(&made, rga);
    made.now = false;
    made.agents = rga->agents.pool.count;
    if (made.agents > 0) {
        size_t size = (size_t)made.agents * sizeof(made.next[0]);
        made.next = memory_alloc(&rga->allocator, size);
        if (!made.next)
            return false;
        memset(made.next, 0, size);
    }
    *filter = made;
    return true;
}

void version_filter_finish(struct version_filter *filter)
{
    const struct weft_allocator *allocator = &filter->rga->allocator;
    memory_free(allocator, filter->next, (size_t)filter->agents * sizeof(filter->next[0]));
    memory_free(allocator, filter->hidden, bits_size(filter->elements));
    ordmap_finish(&filter->cancelled);
}

bool version_filter_include(struct version_filter *filter, uint64_t agent, uint64_t next)
{
    struct agents *agents = &filter->rga->agents;
    uint32_t index = agents_find(agents, agent);
    if (index == AGENT_NONE || next > agents_at(agents, index)->next)
        return false;
    filter->next[index] = (uint32_t)next;
    return true;
}

uint32_t version_filter_end(const struct version_filter *filter, const struct op *op)
{
    uint32_t next = filter->next[op->agent];
    uint32_t end = op_seq_end(op);
    return next < op->seq ? op->seq : next < end ? next : end;
}

static bool is_now(const struct version_filter *filter)
{
    for (uint32_t i = 0; i < filter->agents; i++)
        if (filter->next[i] != agents_at(&filter->rga->agents, i)->next)
            return false;
    return true;
}

// Finds the deletes that the version's undeletes cancel.
static bool read_undeletes(struct version_filter *filter)
{
    const struct oplog *log = &filter->rga->log;
    struct ordmap *cancelled = &filter->cancelled;
    uint64_t runs = 0;
    for (uint32_t row = 0; row < log->ops.count; row++) {
        const struct op *op = oplog_at(log, row);
        runs += op_kind(op) == WEFT_RUN_UNDELETE && version_filter_end(filter, op) > op->seq;
    }
    if (runs == 0)
        return true;
    if (!ordmap_reserve(cancelled, 2 * runs))
        return false;
    for (uint32_t row = 0; row < log->ops.count; row++) {
        const struct op *op = oplog_at(log, row);
        if (op_kind(op) != WEFT_RUN_UNDELETE || version_filter_end(filter, op) == op->seq)
            continue;
        struct atom_range range = {op->target_agent, op->target_seq,
                                   op->target_seq + (version_filter_end(filter, op) - op->seq)};
        delete_counts_cut(cancelled, range);
        for (uint32_t end; range.first < range.end; range.first = end)
            *delete_counts_step(cancelled, range, &end) = 1;
    }
    return true;
}

static void hide(struct version_filter *filter, struct atom_range elements)
{
    while (elements.first < elements.end) {
        struct rga_targets piece =
            rga_targets_at(filter->rga, elements.agent, elements.first, elements.end);
        uint32_t iv = piece.op->iv + (piece.first - piece.op->seq);
        bits_set(filter->hidden, iv, iv + (piece.end - piece.first));
        elements.first = piece.end;
    }
}

static int compare_ranges(const void *left, const void *right)
{
    const struct atom_range *a = left;
    const struct atom_range *b = right;
    if (a->agent != b->agent)
        return a->agent < b->agent ? -1 : 1;
    return (a->first > b->first) - (a->first < b->first);
}

// Hides ranges that may overlap, and visits each element only once.
static void hide_union(struct version_filter *filter, struct atom_range *ranges, size_t count)
{
    struct atom_range done = {AGENT_NONE, 0, 0};
    qsort(ranges, count, sizeof(*ranges), compare_ranges);
    for (size_t i = 0; i < count; i++) {
        struct atom_range range = ranges[i];
        if (range.agent == done.agent && range.first < done.end)
            range.first = done.end;
        if (range.first < range.end) {
            hide(filter, range);
            done = range;
        }
    }
}

// Finds the elements that the version's deletes hide. Returns false if memory runs out.
static bool read_deletes(struct version_filter *filter)
{
    const struct rga *rga = filter->rga;
    bool any = filter->cancelled.nodes.count > 0;
    bool many = rga_has_many_deletes(rga, rga->text.length, 0);
    bool ok = true;
    struct weft_buffer ranges; // struct atom_range each; only used for many deletes
    weft_buffer_init(&ranges, &rga->allocator);
    for (uint32_t row = 0; row < rga->log.ops.count && ok; row++) {
        const struct op *op = oplog_at(&rga->log, row);
        if (op_kind(op) != WEFT_RUN_DELETE)
            continue;
        struct atom_range atoms = {op->agent, op->seq, version_filter_end(filter, op)};
        for (uint32_t end; atoms.first < atoms.end && ok; atoms.first = end) {
            end = atoms.end;
            if (any && delete_counts_value(&filter->cancelled, atoms, &end) != 0)
                continue;
            struct atom_range elements = rga_deleted_range(op, atoms.first, end);
            if (many && end - atoms.first > 1)
                ok = weft_buffer_append(&ranges, &elements, sizeof(elements)) == WEFT_OK;
            else
                hide(filter, elements);
        }
    }
    if (ok && ranges.size > 0)
        hide_union(filter, (void *)ranges.data, ranges.size / sizeof(struct atom_range));
    weft_buffer_finish(&ranges);
    return ok;
}

bool version_filter_build(struct version_filter *filter)
{
    struct rga *rga = filter->rga;
    filter->now = is_now(filter);
    if (filter->now)
        return true;
    size_t size = bits_size(rga->text.length);
    uint64_t *hidden = memory_alloc(&rga->allocator, size);
    if (!hidden)
        return false;
    memset(hidden, 0, size);
    filter->hidden = hidden;
    filter->elements = rga->text.length;
    return read_undeletes(filter) && read_deletes(filter);
}

uint32_t version_filter_visibility(const struct version_filter *filter, const struct op *op,
                                   uint32_t iv, uint32_t length, bool present, bool *visible_out)
{
    *visible_out = present;
    if (filter->now)
        return length;
    uint32_t seq = op->seq + (iv - op->iv);
    uint32_t next = filter->next[op->agent];
    *visible_out = false;
    if (seq >= next)
        return length;
    if (length > next - seq)
        length = next - seq;
    *visible_out = !bits_at(filter->hidden, iv);
    return bits_alike(filter->hidden, iv, iv + length);
}

struct version_filter_walk version_filter_walk_start(const struct version_filter *a,
                                                     const struct version_filter *b)
{
    return (struct version_filter_walk){.filters = {a, b}, .at = {.leaf = a->rga->tree.first}};
}

bool version_filter_walk_next(struct version_filter_walk *walk,
                              struct version_filter_piece *piece_out)
{
    const struct rga *rga = walk->filters[0]->rga;
    struct btree_at *at = &walk->at;
    if (at->leaf == BTREE_NONE)
        return false;
    const struct btree_leaf *leaf = btree_leaf(&rga->tree, at->leaf);
    struct version_filter_piece piece = {
        .op = oplog_at(&rga->log, leaf->op[at->slot]),
        .iv = leaf->iv[at->slot] + (uint32_t)at->offset,
        .length = leaf_length(leaf, at->slot) - (uint32_t)at->offset,
        .present = leaf_visible(leaf, at->slot),
    };
    for (int i = 0; i < 2 && walk->filters[i]; i++)
        piece.length = version_filter_visibility(walk->filters[i], piece.op, piece.iv, piece.length,
                                                 piece.present, &piece.visible[i]);
    at->offset += piece.length;
    if (at->offset == leaf_length(leaf, at->slot)) {
        at->offset = 0;
        at->slot++;
    }
    if (at->slot == leaf->count)
        *at = (struct btree_at){.leaf = leaf->next};
    *piece_out = piece;
    return true;
}
