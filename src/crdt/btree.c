// SPDX-License-Identifier: MIT
// Implements the sequence's B+tree: creating it, searching, counting.
#include "crdt/btree.h"

#include <assert.h>

#include "base/btree_splits.h"
#include "crdt/btree_impl.h"

enum {
    // Slots that a half-full leaf can take before it may have to be split again.
    HALF_LEAF = BTREE_LEAF_SLOTS / 2 - 2,
    RANGES_PER_SPLIT = BTREE_LEAF_SLOTS / 2, // rows that have slots in both halves
};

void btree_init(struct btree *tree, const struct weft_allocator *allocator,
                const struct agents *agents, const struct oplog *log, const struct text *text)
{
    *tree = (struct btree){
        .agents = agents,
        .log = log,
        .text = text,
        .root = BTREE_NONE,
        .first = BTREE_NONE,
        .last = BTREE_NONE,
        .late_leaf = BTREE_NONE,
        .cursor = {.leaf = BTREE_NONE},
        .recent = {.leaf = BTREE_NONE},
        .near = {.leaf = BTREE_NONE},
    };
    pool_init(&tree->leaves, allocator, sizeof(struct btree_leaf), BTREE_LEAF_PAGE_SHIFT);
    pool_init(&tree->nodes, allocator, sizeof(struct btree_node), BTREE_NODE_PAGE_SHIFT);
    ordmap_init(&tree->ranges, allocator);
}

void btree_finish(struct btree *tree)
{
    pool_finish(&tree->leaves);
    pool_finish(&tree->nodes);
    ordmap_finish(&tree->ranges);
}

bool btree_grow(struct btree *tree, uint64_t places, uint64_t slots)
{
    // A single leaf with space is not split. Most documents are no larger, and reserving for a
    // split would take more memory than their whole contents.
    if (tree->height == 0 && tree->slots + slots <= BTREE_LEAF_SLOTS - 2)
        return tree->root != BTREE_NONE || pool_reserve(&tree->leaves, 1);
    uint64_t leaf_splits;
    uint64_t node_splits =
        splits_max(&leaf_splits, places, slots, tree->leaves.count, tree->nodes.count,
                   tree->height + 1, HALF_LEAF, BTREE_FANOUT / 2 - 1);
    if (!pool_reserve(&tree->leaves, leaf_splits + 1) || !pool_reserve(&tree->nodes, node_splits) ||
        !ordmap_reserve(&tree->ranges, leaf_splits * RANGES_PER_SPLIT))
        return false;
    tree->reserved_places = places;
    tree->reserved_slots = slots;
    tree->reserved_count = tree->leaves.count + tree->nodes.count + tree->ranges.nodes.count;
    return true;
}

void btree_trim(struct btree *tree)
{
    pool_trim(&tree->leaves);
    pool_trim(&tree->nodes);
    ordmap_trim(&tree->ranges);
    tree->reserved_slots = 0;
}

uint32_t btree_create_leaf(struct btree *tree)
{
    assert(pool_has_space(&tree->leaves, 1));
    uint32_t index = tree->leaves.count++;
    struct btree_leaf *leaf = btree_leaf(tree, index);
    leaf->count = 0;
    leaf->next = BTREE_NONE;
    leaf->prev = BTREE_NONE;
    leaf->parent = BTREE_NONE;
    leaf->place = 0;
    return index;
}

uint32_t btree_create_node(struct btree *tree)
{
    assert(pool_has_space(&tree->nodes, 1));
    uint32_t index = tree->nodes.count++;
    struct btree_node *node = btree_node(tree, index);
    node->count = 0;
    node->parent = BTREE_NONE;
    node->place = 0;
    return index;
}

uint32_t node_slot(const struct btree_node *node, uint32_t child, uint32_t *place)
{
    if (*place < node->count && node->child[*place] == child)
        return *place;
    uint32_t slot = 0;
    while (node->child[slot] != child)
        slot++;
    *place = slot;
    return slot;
}

struct btree_minima leaf_minima(const struct btree *tree, const struct btree_leaf *leaf,
                                uint32_t first, uint32_t end)
{
    struct btree_minima minima = {OP_KEY_MAX, OP_KEY_MAX};
    for (uint32_t i = first; i < end; i++) {
        const struct op *op = oplog_at(tree->log, leaf->op[i]);
        struct op_key right = op_right_key(op, leaf->iv[i] - op->iv);
        minima.right = op_key_least(tree->agents, minima.right, right);
        minima.left = op_key_least(tree->agents, minima.left, op_left_key(op));
    }
    return minima;
}

struct weight leaf_weight(const struct btree *tree, const struct btree_leaf *leaf, uint32_t first,
                          uint32_t end)
{
    struct weight sum = {{0, 0, 0}};
    // All units are equal, so there is no text to look up.
    if (text_is_ascii(tree->text)) {
        uint32_t length = 0;
        for (uint32_t i = first; i < end; i++)
            length += leaf_visible_length(leaf, i);
        return (struct weight){{length, length, length}};
    }
    for (uint32_t i = first; i < end; i++) {
        if (!leaf_visible(leaf, i))
            continue;
        struct weight weight = text_weigh(tree->text, leaf->iv[i], leaf->len[i]);
        for (int unit = 0; unit < 3; unit++)
            sum.units[unit] += weight.units[unit];
    }
    return sum;
}

struct btree_minima node_minima(const struct btree *tree, const struct btree_node *node)
{
    struct btree_minima minima = {OP_KEY_MAX, OP_KEY_MAX};
    for (uint32_t i = 0; i < node->count; i++) {
        minima.right = op_key_least(tree->agents, minima.right, node->right_min[i]);
        minima.left = op_key_least(tree->agents, minima.left, node->left_min[i]);
    }
    return minima;
}

struct weight node_weight(const struct btree_node *node)
{
    struct weight sum = {{0, 0, 0}};
    for (int unit = 0; unit < 3; unit++)
        for (uint32_t i = 0; i < node->count; i++)
            sum.units[unit] += node->units[unit][i];
    return sum;
}

void btree_flush(struct btree *tree)
{
    if (tree->late_leaf == BTREE_NONE)
        return;
    uint32_t child = tree->late_leaf;
    uint32_t parent = btree_leaf(tree, child)->parent;
    uint32_t *place = &btree_leaf(tree, child)->place;
    while (parent != BTREE_NONE) {
        struct btree_node *node = btree_node(tree, parent);
        uint32_t slot = node_slot(node, child, place);
        for (int unit = 0; unit < 3; unit++)
            node->units[unit][slot] += tree->late.units[unit];
        child = parent;
        parent = node->parent;
        place = &node->place;
    }
    tree->late_leaf = BTREE_NONE;
    tree->late = (struct weight){{0, 0, 0}};
}

// Returns whether a slot exists and holds the element.
static bool slot_holds(const struct btree_leaf *leaf, uint32_t slot, uint32_t iv)
{
    return slot < leaf->count && iv - leaf->iv[slot] < leaf_length(leaf, slot);
}

// Returns the leaf of element `iv` of a row.
static uint32_t leaf_of(const struct btree *tree, const struct op *op, uint32_t iv)
{
    if (op_is_spread(op)) {
        struct ordmap_at range = ordmap_seek(&tree->ranges, iv);
        if (range.node != ORDMAP_NONE && ordmap_key(&tree->ranges, range) > op->iv)
            return ordmap_value(&tree->ranges, range);
    }
    return op->leaf;
}

void btree_assign_leaf(struct btree *tree, struct op *op, uint32_t iv, uint32_t leaf)
{
    if (iv == op->iv) {
        op->leaf = leaf;
        return;
    }
    if (leaf_of(tree, op, iv) == leaf)
        return;
    ordmap_put(&tree->ranges, iv, leaf);
    op->bits |= OP_MULTI_LEAF;
}

struct btree_at btree_locate(struct btree *tree, const struct op *op, uint32_t iv)
{
    struct btree_at near = tree->near;
    if (near.leaf != BTREE_NONE) {
        // Typing and deleting usually continue in the same slot or in one next to it.
        const struct btree_leaf *leaf = btree_leaf(tree, near.leaf);
        for (uint32_t slot = near.slot - 1; slot != near.slot + 2; slot++) {
            if (slot_holds(leaf, slot, iv)) {
                tree->near.slot = slot;
                return (struct btree_at){near.leaf, slot, iv - leaf->iv[slot]};
            }
        }
    }
    uint32_t index = leaf_of(tree, op, iv);
    const struct btree_leaf *leaf = btree_leaf(tree, index);
    uint32_t slot = 0;
    while (iv - leaf->iv[slot] >= leaf_length(leaf, slot))
        slot++;
    assert(slot < leaf->count);
    tree->near = (struct btree_at){.leaf = index, .slot = slot};
    return (struct btree_at){.leaf = index, .slot = slot, .offset = iv - leaf->iv[slot]};
}

// Returns the visible units of a slot.
static uint32_t slot_units(const struct btree *tree, const struct btree_leaf *leaf, uint32_t slot,
                           enum weft_unit unit)
{
    if (unit == WEFT_SCALARS || !leaf_visible(leaf, slot))
        return leaf_visible_length(leaf, slot);
    return text_weigh(tree->text, leaf->iv[slot], leaf->len[slot]).units[unit];
}

struct btree_at btree_seek(struct btree *tree, uint32_t *start_out, enum weft_unit unit,
                           uint32_t index)
{
    assert(index < tree->total.units[unit]);
    btree_flush(tree);
    uint32_t start = 0;
    uint32_t below = tree->root;
    for (uint32_t level = tree->height; level > 0; level--) {
        const struct btree_node *node = btree_node(tree, below);
        const uint32_t *units = node->units[unit];
        uint32_t slot = 0;
        while (index - start >= units[slot])
            start += units[slot++];
        below = node->child[slot];
    }
    const struct btree_leaf *leaf = btree_leaf(tree, below);
    uint32_t slot = 0;
    for (;; slot++) {
        assert(slot < leaf->count);
        uint32_t units = slot_units(tree, leaf, slot, unit);
        if (index - start < units)
            break;
        start += units;
    }
    bool exact;
    uint32_t offset =
        text_elements(tree->text, unit, leaf->iv[slot], leaf->len[slot], index - start, &exact);
    *start_out = start;
    return (struct btree_at){.leaf = below, .slot = slot, .offset = offset};
}

uint32_t btree_index(struct btree *tree, enum weft_unit unit, struct btree_at at)
{
    if (at.leaf == BTREE_NONE)
        return 0;
    if (tree->late_leaf != at.leaf)
        btree_flush(tree);
    const struct btree_leaf *leaf = btree_leaf(tree, at.leaf);
    uint32_t index = 0;
    for (uint32_t i = 0; i < at.slot; i++)
        index += slot_units(tree, leaf, i, unit);
    if (at.slot < leaf->count && leaf_visible(leaf, at.slot) && at.offset > 0)
        index += unit == WEFT_SCALARS
                     ? (uint32_t)at.offset
                     : text_weigh(tree->text, leaf->iv[at.slot], (uint32_t)at.offset).units[unit];
    uint32_t child = at.leaf;
    uint32_t parent = leaf->parent;
    while (parent != BTREE_NONE) {
        const struct btree_node *node = btree_node(tree, parent);
        for (uint32_t i = 0; node->child[i] != child; i++)
            index += node->units[unit][i];
        child = parent;
        parent = node->parent;
    }
    return index;
}

// Finds the slot next to `from` whose minimum is not greater than `key`, or returns -1. `from` is
// excluded; -1 or the count searches all slots.
static int node_skip(const struct btree *tree, const struct btree_node *node, int from,
                     struct op_key key, bool leftward)
{
    const struct op_key *minima = leftward ? node->left_min : node->right_min;
    int step = leftward ? -1 : 1;
    for (int i = from + step; i >= 0 && i < (int)node->count; i += step)
        if (!op_key_greater(tree->agents, minima[i], key))
            return i;
    return -1;
}

uint32_t btree_skip(const struct btree *tree, uint32_t leaf, struct op_key key, bool leftward)
{
    uint32_t child = leaf;
    uint32_t parent = btree_leaf(tree, leaf)->parent;
    uint32_t *place = &btree_leaf(tree, leaf)->place;
    uint32_t level = 0;
    int slot = -1;
    while (parent != BTREE_NONE) {
        struct btree_node *node = btree_node(tree, parent);
        level++;
        slot = node_skip(tree, node, (int)node_slot(node, child, place), key, leftward);
        if (slot >= 0)
            break;
        child = parent;
        parent = node->parent;
        place = &node->place;
    }
    if (slot < 0)
        return BTREE_NONE;
    uint32_t below = btree_node(tree, parent)->child[slot];
    while (--level > 0) {
        const struct btree_node *node = btree_node(tree, below);
        slot = node_skip(tree, node, leftward ? (int)node->count : -1, key, leftward);
        assert(slot >= 0);
        below = node->child[slot];
    }
    return below;
}
