// SPDX-License-Identifier: MIT
// Builds the tree after a lot was applied without it.
//
// Rows are attached to elements of other rows. Document order is the in-order walk of the tree of
// elements (rga.h), where the rest of a run is the right child of the element before it. So
// everything attached to the elements e0 e1 ... en of a row is in this order:
//
//   left of e0 | e0 | right of e0, greater than e1 | left of e1 | e1 | ... | en | right of en |
//   right of e(n-1), less than en | ... | right of e0, less than e1
//
// Right children come in descending order, left children in ascending order. So the walk emits a
// row piece by piece, and between the pieces whatever is attached there.
#include "crdt/rga_bulk_apply.h"

#include <string.h>

#include "base/bits.h"
#include "crdt/btree_impl.h"
#include "crdt/rga_impl.h"

enum {
#ifdef WEFT_SMALL_NODES // for tests: as often as possible
    BUILD_RUNS_MIN = 2,
#else
    BUILD_RUNS_MIN = 64, // fewer are not worth the memory
#endif
    SORT_BINS = 32, // enough for 2^32 rows
};

bool rga_build_fits(const struct rga *rga, const struct rga_need *need)
{
    return rga->log.ops.count == 0 && !rga->observer.call && need->runs >= BUILD_RUNS_MIN;
}

static void finish(struct rga *rga, struct rga_build *build)
{
    rga->build = NULL;
    memory_free(&rga->allocator, build->links,
                build->links ? (size_t)build->rows_max * sizeof(build->links[0]) : 0);
    memory_free(&rga->allocator, build->deleted, build->deleted ? build->deleted_size : 0);
}

bool rga_build_begin(struct rga *rga, struct rga_build *build, const struct rga_need *need,
                     uint64_t atoms)
{
    // Counts like rga_reserve(). A row of inserts cuts one other row. A delete cuts at its start
    // and at its end, and so does each part of a delete that an undelete leaves.
    uint64_t rows = need->runs + need->elements / TEXT_PAGE_ELEMENTS + 1;
    uint64_t slots = 2 * rows;
    *build = (struct rga_build){
        .root = OP_NONE,
        .rows_max = rows,
        .deleted_size = bits_size(need->elements),
    };
    rga->build = build;
    if (rows <= SIZE_MAX / sizeof(build->links[0]) && rga_reserve(rga, need) &&
        btree_load_reserve(&rga->tree, slots) && ordmap_reserve(&rga->tree.ranges, slots)) {
        build->links = memory_alloc(&rga->allocator, (size_t)rows * sizeof(build->links[0]));
        build->deleted = memory_alloc(&rga->allocator, build->deleted_size);
    }
    if (!build->links || !build->deleted || !oplog_hints_begin(&rga->log, rows, atoms)) {
        finish(rga, build);
        return false;
    }
    memset(build->deleted, 0, build->deleted_size);
    return true;
}

static uint32_t *first_of(struct rga_build *build, uint32_t row)
{
    return row == OP_NONE ? &build->root : &build->links[row].child;
}

void rga_build_hang(struct rga_build *build, uint32_t row, uint32_t parent)
{
    uint32_t *first = first_of(build, parent);
    build->links[row].child = OP_NONE;
    build->links[row].next = *first;
    *first = row; // the latest row is usually the greatest
}

void rga_build_fetch(struct rga *rga, const struct weft_run *runs, uint32_t count)
{
    const uint32_t *hints[RGA_BUILD_FETCHED];
    for (uint32_t i = 0; i < count; i++) {
        uint32_t agent = agents_find(&rga->agents, runs[i].target.agent);
        hints[i] = oplog_hint(&rga->log, agent, (uint32_t)runs[i].target.seq);
        __builtin_prefetch(hints[i]);
    }
    for (uint32_t i = 0; i < count; i++) {
        if (*hints[i] >= rga->log.ops.count)
            continue;
        __builtin_prefetch(oplog_at(&rga->log, *hints[i]));
        __builtin_prefetch(&rga->build->links[*hints[i]], 1);
    }
}

// ----------------------------------------------------------------------------- children of one row

// Where a row is attached to another one, or to the root.
struct spot {
    uint32_t before; // the piece of the parent row before this element comes first
    uint32_t offset; // of the element that it is attached to
    bool left;
    uint32_t lamport; // of the row itself
    struct op_key key;
};

static struct spot spot_of(const struct rga *rga, uint32_t parent, uint32_t row)
{
    const struct op *op = oplog_at(&rga->log, row);
    struct spot spot = {
        .left = op_flag(op),
        .lamport = op->lamport,
        .key = op_flag(op) ? op->keys.left : op->keys.right,
    };
    if (parent == OP_NONE)
        return spot;
    const struct op *on = oplog_at(&rga->log, parent);
    uint32_t length = op_length(on);
    spot.offset = op->target_seq - on->seq;
    spot.before = spot.left ? spot.offset : spot.offset + 1;
    if (!spot.left && spot.before < length) {
        struct op_key rest = op_key(on->lamport + spot.before, on->agent);
        if (op_key_greater(&rga->agents, rest, spot.key))
            spot.before = length;
    }
    return spot;
}

// Returns whether a row comes before another one attached to the same row.
static bool precedes(const struct rga *rga, const struct spot *a, const struct spot *b)
{
    if (a->before != b->before)
        return a->before < b->before;
    if (a->left != b->left)
        return b->left;
    if (a->offset != b->offset) // right children, past the end of the row
        return a->offset > b->offset;
    if (op_key_greater(&rga->agents, a->key, b->key))
        return !a->left;
    if (op_key_greater(&rga->agents, b->key, a->key))
        return a->left;
    return (a->lamport > b->lamport) != a->left; // outer children of one agent
}

// Merges two sorted lists of rows attached to `parent`.
static uint32_t merge(const struct rga *rga, uint32_t parent, uint32_t a, uint32_t b)
{
    struct rga_build *build = rga->build;
    struct spot spot_a = spot_of(rga, parent, a);
    struct spot spot_b = spot_of(rga, parent, b);
    uint32_t first;
    uint32_t *end = &first;
    for (;;) {
        if (precedes(rga, &spot_a, &spot_b)) {
            *end = a;
            end = &build->links[a].next;
            a = *end;
            if (a == OP_NONE)
                break;
            spot_a = spot_of(rga, parent, a);
        } else {
            *end = b;
            end = &build->links[b].next;
            b = *end;
            if (b == OP_NONE)
                break;
            spot_b = spot_of(rga, parent, b);
        }
    }
    *end = a != OP_NONE ? a : b;
    return first;
}

// Returns whether a list of rows is sorted.
static bool are_sorted(const struct rga *rga, uint32_t parent, uint32_t row)
{
    struct spot spot = spot_of(rga, parent, row);
    for (uint32_t next = rga->build->links[row].next; next != OP_NONE;
         next = rga->build->links[next].next) {
        struct spot after = spot_of(rga, parent, next);
        if (!precedes(rga, &spot, &after))
            return false;
        spot = after;
    }
    return true;
}

// Prefetches the children of the rows in a list: the walk needs them next.
static void fetch_below(const struct rga *rga, uint32_t row)
{
    const struct rga_build_link *links = rga->build->links;
    for (; row != OP_NONE; row = links[row].next) {
        uint32_t below = links[row].child;
        if (below == OP_NONE)
            continue;
        __builtin_prefetch(&links[below], 1);
        __builtin_prefetch(oplog_at(&rga->log, below));
    }
}

// Sorts the children of a row into document order. This uses merge sort, so that no input can make
// it slow.
static void sort_children(const struct rga *rga, uint32_t parent)
{
    struct rga_build *build = rga->build;
    uint32_t *first = first_of(build, parent);
    fetch_below(rga, *first);
    if (*first == OP_NONE || build->links[*first].next == OP_NONE ||
        are_sorted(rga, parent, *first))
        return;
    uint32_t bins[SORT_BINS]; // bin i: empty, or 2^i sorted rows
    uint32_t used = 0;
    for (uint32_t row = *first, after; row != OP_NONE; row = after) {
        after = build->links[row].next;
        build->links[row].next = OP_NONE;
        uint32_t bin = 0;
        for (; bin < used && bins[bin] != OP_NONE; bin++) {
            row = merge(rga, parent, bins[bin], row);
            bins[bin] = OP_NONE;
        }
        used += bin == used;
        bins[bin] = row;
    }
    uint32_t all = OP_NONE;
    for (uint32_t bin = 0; bin < used; bin++)
        if (bins[bin] != OP_NONE)
            all = all == OP_NONE ? bins[bin] : merge(rga, parent, bins[bin], all);
    *first = all;
}

// ---------------------------------------------------------------------------------------- the walk

// Slots collected until they fill a leaf.
struct filling {
    struct rga *rga;
    uint32_t count;
    uint32_t row[BTREE_LOAD_SLOTS];
    uint32_t iv[BTREE_LOAD_SLOTS];
    uint16_t len[BTREE_LOAD_SLOTS]; // with BTREE_TOMBSTONE
};

static void flush(struct filling *filling)
{
    struct btree *tree = &filling->rga->tree;
    uint32_t index = btree_load_leaf(tree, filling->count);
    struct btree_leaf *leaf = btree_leaf(tree, index);
    size_t size = filling->count * sizeof(leaf->op[0]);
    memcpy(leaf->op, filling->row, size);
    memcpy(leaf->iv, filling->iv, size);
    memcpy(leaf->len, filling->len, filling->count * sizeof(leaf->len[0]));
    for (uint32_t i = 0; i < filling->count; i++)
        btree_assign_leaf(tree, oplog_at(tree->log, leaf->op[i]), leaf->iv[i], index);
    btree_load_minima(tree, index, leaf_minima(tree, leaf, 0, leaf->count));
    filling->count = 0;
}

// Emits elements [first, end) of a row, with one slot for each piece that is all visible or all
// deleted.
static void emit(struct filling *filling, uint32_t row, uint32_t first, uint32_t end)
{
    const struct rga *rga = filling->rga;
    const uint64_t *deleted = rga->build->deleted;
    uint32_t iv = oplog_at(&rga->log, row)->iv + first;
    uint32_t iv_end = iv + (end - first);
    while (iv < iv_end) {
        uint32_t length = bits_alike(deleted, iv, iv_end);
        uint32_t slot = filling->count++;
        filling->row[slot] = row;
        filling->iv[slot] = iv;
        filling->len[slot] = (uint16_t)(length | (bits_at(deleted, iv) ? BTREE_TOMBSTONE : 0));
        iv += length;
        if (filling->count == BTREE_LOAD_SLOTS)
            flush(filling);
    }
}

// Walks through all rows in document order. `next` of each row that the walk is inside leads back
// to its parent.
static void walk(struct rga *rga)
{
    struct rga_build *build = rga->build;
    struct filling filling = {.rga = rga};
    uint32_t row = OP_NONE;
    uint32_t done = 0; // elements of the row that were emitted
    sort_children(rga, row);
    for (;;) {
        uint32_t *first = first_of(build, row);
        uint32_t child = *first;
        if (child != OP_NONE) {
            if (row != OP_NONE)
                emit(&filling, row, done, spot_of(rga, row, child).before);
            *first = build->links[child].next;
            build->links[child].next = row;
            sort_children(rga, child);
            row = child;
            done = 0;
            continue;
        }
        if (row == OP_NONE)
            break;
        emit(&filling, row, done, op_length(oplog_at(&rga->log, row)));
        child = row;
        row = build->links[child].next;
        done = spot_of(rga, row, child).before;
    }
    if (filling.count > 0)
        flush(&filling);
}

void rga_build_end(struct rga *rga)
{
    struct rga_build *build = rga->build;
    if (rga->text.length > 0) {
        if (rga->delete_counts.kept) { // some deletes may be cancelled
            memset(build->deleted, 0, build->deleted_size);
            rga_mark_deleted(rga, build->deleted);
        }
        walk(rga);
        btree_load_finish(&rga->tree);
    }
    oplog_hints_end(&rga->log);
    finish(rga, build);
    const struct op *last = oplog_last(&rga->log);
    // The last run may continue.
    if (last && op_kind(last) == WEFT_RUN_INSERT)
        rga->tree.recent = rga_locate(rga, rga->log.ops.count - 1, op_seq_end(last) - 1);
}
