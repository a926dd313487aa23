// SPDX-License-Identifier: MIT
// Changes the sequence's B+tree: inserts and deletes slots, splits leaves and nodes.
#include <assert.h>
#include <string.h>

#include "crdt/btree_impl.h"

enum { HALF_FANOUT = BTREE_FANOUT / 2, HALF_LEAF = BTREE_LEAF_SLOTS / 2 };

// Lowers the minima above a new slot.
static void lower_minima(struct btree *tree, uint32_t leaf, struct btree_minima minima)
{
    uint32_t child = leaf;
    uint32_t parent = btree_leaf(tree, leaf)->parent;
    uint32_t *place = &btree_leaf(tree, leaf)->place;
    while (parent != BTREE_NONE) {
        struct btree_node *node = btree_node(tree, parent);
        uint32_t slot = node_slot(node, child, place);
        bool right = op_key_greater(tree->agents, node->right_min[slot], minima.right);
        bool left = op_key_greater(tree->agents, node->left_min[slot], minima.left);
        if (!right && !left)
            return;
        if (right)
            node->right_min[slot] = minima.right;
        if (left)
            node->left_min[slot] = minima.left;
        child = parent;
        parent = node->parent;
        place = &node->place;
    }
}

// Returns whether a slot has keys that are not greater. Then the minima above are already low
// enough.
static bool is_as_low(const struct btree *tree, const struct btree_leaf *leaf, uint32_t slot,
                      struct btree_minima minima)
{
    const struct op *op = oplog_at(tree->log, leaf->op[slot]);
    struct op_key right = op_right_key(op, leaf->iv[slot] - op->iv);
    return !op_key_greater(tree->agents, right, minima.right) &&
           !op_key_greater(tree->agents, op_left_key(op), minima.left);
}

// --------------------------------------------------------------------------------------- splitting

static void set_entry(struct btree_node *node, uint32_t slot, uint32_t child, struct weight weight,
                      struct btree_minima minima)
{
    node->child[slot] = child;
    node->right_min[slot] = minima.right;
    node->left_min[slot] = minima.left;
    for (int unit = 0; unit < 3; unit++)
        node->units[unit][slot] = weight.units[unit];
}

// Moves entries [from, count) of `source` to position `to` of `target`, which may be the same node.
static void move_entries(struct btree_node *target, uint32_t to, const struct btree_node *source,
                         uint32_t from)
{
    size_t moved = source->count - from;
    memmove(&target->child[to], &source->child[from], moved * sizeof(source->child[0]));
    memmove(&target->right_min[to], &source->right_min[from], moved * sizeof(source->right_min[0]));
    memmove(&target->left_min[to], &source->left_min[from], moved * sizeof(source->left_min[0]));
    for (int unit = 0; unit < 3; unit++)
        memmove(&target->units[unit][to], &source->units[unit][from],
                moved * sizeof(source->units[0][0]));
}

// Moves slots [from, count) of `source` to position `to` of `target`, which may be the same leaf.
static inline void move_slots(struct btree_leaf *target, uint32_t to,
                              const struct btree_leaf *source, uint32_t from)
{
    size_t moved = source->count - from;
    memmove(&target->iv[to], &source->iv[from], moved * sizeof(source->iv[0]));
    memmove(&target->op[to], &source->op[from], moved * sizeof(source->op[0]));
    memmove(&target->len[to], &source->len[from], moved * sizeof(source->len[0]));
}

static uint32_t *parent_of(struct btree *tree, uint32_t child, uint32_t level)
{
    return level == 0 ? &btree_leaf(tree, child)->parent : &btree_node(tree, child)->parent;
}

static uint32_t *place_of(struct btree *tree, uint32_t child, uint32_t level)
{
    return level == 0 ? &btree_leaf(tree, child)->place : &btree_node(tree, child)->place;
}

// One half of a subtree that was split, with its weight and minima.
struct half {
    uint32_t index;
    struct weight weight;
    struct btree_minima minima;
};

static void insert_entry(struct btree *tree, uint32_t index, uint32_t slot, const struct half *half,
                         uint32_t level)
{
    struct btree_node *node = btree_node(tree, index);
    move_entries(node, slot + 1, node, slot);
    set_entry(node, slot, half->index, half->weight, half->minima);
    node->count++;
    *parent_of(tree, half->index, level) = index;
}

// Moves the upper half of a node to a new one.
static uint32_t split_node(struct btree *tree, uint32_t index, uint32_t level)
{
    uint32_t right_index = btree_create_node(tree);
    struct btree_node *left = btree_node(tree, index);
    struct btree_node *right = btree_node(tree, right_index);
    move_entries(right, 0, left, HALF_FANOUT);
    right->count = left->count - HALF_FANOUT;
    left->count = HALF_FANOUT;
    for (uint32_t i = 0; i < right->count; i++)
        *parent_of(tree, right->child[i], level) = right_index;
    return right_index;
}

static void grow_root(struct btree *tree, const struct half *left, const struct half *right)
{
    uint32_t index = btree_create_node(tree);
    struct btree_node *root = btree_node(tree, index);
    struct weight weight = tree->total;
    for (int unit = 0; unit < 3; unit++)
        weight.units[unit] -= right->weight.units[unit];
    set_entry(root, 0, left->index, weight, left->minima);
    set_entry(root, 1, right->index, right->weight, right->minima);
    root->count = 2;
    *parent_of(tree, left->index, tree->height) = index;
    *parent_of(tree, right->index, tree->height) = index;
    tree->root = index;
    tree->height++;
}

// Adds `right`, which was split off from `left`, to the levels above. left.weight is not used,
// because the parent knows the sum.
static void insert_half(struct btree *tree, struct half left, struct half right)
{
    for (uint32_t level = 0;; level++) {
        uint32_t parent = *parent_of(tree, left.index, level);
        if (parent == BTREE_NONE) {
            grow_root(tree, &left, &right);
            return;
        }
        struct btree_node *node = btree_node(tree, parent);
        uint32_t slot = node_slot(node, left.index, place_of(tree, left.index, level));
        node->right_min[slot] = left.minima.right;
        node->left_min[slot] = left.minima.left;
        for (int unit = 0; unit < 3; unit++)
            node->units[unit][slot] -= right.weight.units[unit];
        if (node->count < BTREE_FANOUT) {
            insert_entry(tree, parent, slot + 1, &right, level);
            return;
        }
        uint32_t fresh = split_node(tree, parent, level);
        if (slot < HALF_FANOUT)
            insert_entry(tree, parent, slot + 1, &right, level);
        else
            insert_entry(tree, fresh, slot + 1 - HALF_FANOUT, &right, level);
        const struct btree_node *other = btree_node(tree, fresh);
        left = (struct half){.index = parent, .minima = node_minima(tree, node)};
        right = (struct half){fresh, node_weight(other), node_minima(tree, other)};
    }
}

// Returns the minima of a leaf after slots with the minima `gone` were removed. They stay the same
// unless a removed slot had them.
static struct btree_minima minima_left(const struct btree *tree, uint32_t index,
                                       struct btree_minima gone)
{
    struct btree_leaf *leaf = btree_leaf(tree, index);
    if (leaf->parent != BTREE_NONE) {
        const struct btree_node *node = btree_node(tree, leaf->parent);
        uint32_t slot = node_slot(node, index, &leaf->place);
        struct btree_minima whole = {node->right_min[slot], node->left_min[slot]};
        if (whole.right.order != gone.right.order && whole.left.order != gone.left.order)
            return whole;
    }
    return leaf_minima(tree, leaf, 0, leaf->count);
}

/// Moves the upper half of a leaf to a new one.
/// @return the new one.
static uint32_t tree_split_leaf(struct btree *tree, uint32_t index)
{
    btree_flush(tree);
    if (tree->cursor.leaf == index)
        tree->cursor.leaf = BTREE_NONE;
    uint32_t fresh = btree_create_leaf(tree);
    struct btree_leaf *left = btree_leaf(tree, index);
    struct btree_leaf *right = btree_leaf(tree, fresh);
    uint32_t moved = left->count - HALF_LEAF;
    move_slots(right, 0, left, HALF_LEAF);
    right->count = moved;
    left->count = HALF_LEAF;
    right->next = left->next;
    right->prev = index;
    left->next = fresh;
    if (right->next != BTREE_NONE)
        btree_leaf(tree, right->next)->prev = fresh;
    else
        tree->last = fresh;
    for (uint32_t i = 0; i < moved; i++)
        btree_assign_leaf(tree, oplog_at(tree->log, right->op[i]), right->iv[i], fresh);
    struct btree_minima minima = leaf_minima(tree, right, 0, moved);
    insert_half(tree, (struct half){.index = index, .minima = minima_left(tree, index, minima)},
                (struct half){fresh, leaf_weight(tree, right, 0, moved), minima});
    return fresh;
}

// Makes sure that `extra` more slots fit into the leaf of `at`. This may move `at` to another leaf.
static inline void make_space(struct btree *tree, struct btree_at *at, uint32_t extra)
{
    if (btree_leaf(tree, at->leaf)->count + extra <= BTREE_LEAF_SLOTS)
        return;
    uint32_t fresh = tree_split_leaf(tree, at->leaf);
    if (at->slot >= HALF_LEAF) {
        at->leaf = fresh;
        at->slot -= HALF_LEAF;
    }
}

static void open_slots(struct btree *tree, struct btree_leaf *leaf, uint32_t slot, uint32_t extra)
{
    move_slots(leaf, slot + extra, leaf, slot);
    leaf->count += extra;
    tree->slots += extra;
}

static void close_slots(struct btree *tree, struct btree_leaf *leaf, uint32_t slot, uint32_t fewer)
{
    move_slots(leaf, slot, leaf, slot + fewer);
    leaf->count -= fewer;
    tree->slots -= fewer;
}

static void set_slot(struct btree_leaf *leaf, uint32_t slot, uint32_t length_bits, uint32_t iv,
                     uint32_t op)
{
    leaf->len[slot] = (uint16_t)length_bits;
    leaf->iv[slot] = iv;
    leaf->op[slot] = op;
}

// ----------------------------------------------------------------------------------------- editing

struct btree_at btree_insert(struct btree *tree, struct btree_at at, uint32_t op,
                             struct weight weight)
{
    if (tree->root == BTREE_NONE) {
        tree->root = btree_create_leaf(tree);
        tree->first = tree->root;
        tree->last = tree->root;
        at = (struct btree_at){.leaf = tree->root};
    }
    make_space(tree, &at, 2);
    struct btree_leaf *leaf = btree_leaf(tree, at.leaf);
    uint32_t slot = at.slot;
    if (slot < leaf->count && at.offset > 0) {
        if (at.offset == leaf_length(leaf, slot)) {
            // at the end of a slot: insert after it
            open_slots(tree, leaf, ++slot, 1);
        } else {
            // inside a slot: [head] [new] [rest]
            uint32_t state = leaf->len[slot] & BTREE_TOMBSTONE;
            uint32_t rest = leaf_length(leaf, slot) - (uint32_t)at.offset;
            open_slots(tree, leaf, slot + 1, 2);
            set_slot(leaf, slot + 2, rest | state, leaf->iv[slot] + (uint32_t)at.offset,
                     leaf->op[slot]);
            leaf->len[slot] = (uint16_t)(at.offset | state);
            slot++;
        }
    } else {
        open_slots(tree, leaf, slot, 1);
    }
    struct op *row = oplog_at(tree->log, op);
    set_slot(leaf, slot, op_length(row), row->iv, op);
    row->leaf = at.leaf;
    struct btree_minima minima = {op_right_key(row, 0), op_left_key(row)};
    if (slot == 0 || !is_as_low(tree, leaf, slot - 1, minima))
        lower_minima(tree, at.leaf, minima);
    btree_count(tree, at.leaf, weight);
    struct btree_at inserted = {.leaf = at.leaf, .slot = slot};
    tree->recent = inserted;
    return inserted;
}

// Returns whether a slot can join its neighbour `tombstone`: both belong to one row, and their
// elements are adjacent.
static bool joins(const struct btree_leaf *leaf, uint32_t slot, uint32_t tombstone)
{
    uint32_t first = slot < tombstone ? slot : tombstone;
    return !leaf_visible(leaf, tombstone) && leaf->op[slot] == leaf->op[tombstone] &&
           leaf->iv[first] + leaf_length(leaf, first) == leaf->iv[first + 1];
}

// Turns a whole slot into a tombstone and joins it with adjacent ones. Returns the tombstone's
// slot.
static uint32_t delete_whole(struct btree *tree, struct btree_leaf *leaf, uint32_t slot)
{
    bool before = slot > 0 && joins(leaf, slot, slot - 1);
    bool after = slot + 1 < leaf->count && joins(leaf, slot, slot + 1);
    leaf->len[slot] |= BTREE_TOMBSTONE;
    if (after) {
        leaf->len[slot] += (uint16_t)leaf_length(leaf, slot + 1);
        close_slots(tree, leaf, slot + 1, 1);
    }
    if (before) {
        leaf->len[slot - 1] += (uint16_t)leaf_length(leaf, slot);
        close_slots(tree, leaf, slot, 1);
        slot--;
    }
    return slot;
}

// Deletes the first `length` elements of a slot. Extends the tombstone before it, or adds one.
static uint32_t delete_head(struct btree *tree, struct btree_leaf *leaf, uint32_t slot,
                            uint32_t length)
{
    if (slot > 0 && joins(leaf, slot, slot - 1)) {
        leaf->len[slot - 1] += (uint16_t)length;
        slot--;
    } else {
        open_slots(tree, leaf, slot, 1);
        set_slot(leaf, slot, length | BTREE_TOMBSTONE, leaf->iv[slot + 1], leaf->op[slot + 1]);
    }
    leaf->len[slot + 1] -= (uint16_t)length;
    leaf->iv[slot + 1] += length;
    return slot;
}

// Deletes the last `length` elements of a slot in the same way. This is what a backspace does.
static uint32_t delete_tail(struct btree *tree, struct btree_leaf *leaf, uint32_t slot,
                            uint32_t length)
{
    uint32_t kept = leaf->len[slot] - length;
    if (slot + 1 < leaf->count && joins(leaf, slot, slot + 1)) {
        leaf->len[slot + 1] += (uint16_t)length;
        leaf->iv[slot + 1] -= length;
    } else {
        open_slots(tree, leaf, slot + 1, 1);
        set_slot(leaf, slot + 1, length | BTREE_TOMBSTONE, leaf->iv[slot] + kept, leaf->op[slot]);
    }
    leaf->len[slot] = (uint16_t)kept;
    return slot + 1;
}

// Deletes elements in the middle of a slot: [kept] [tombstone] [rest].
static uint32_t delete_middle(struct btree *tree, struct btree_leaf *leaf, uint32_t slot,
                              uint32_t offset, uint32_t length)
{
    uint32_t rest = leaf->len[slot] - offset - length;
    uint32_t iv = leaf->iv[slot];
    uint32_t op = leaf->op[slot];
    open_slots(tree, leaf, slot + 1, 2);
    leaf->len[slot] = (uint16_t)offset;
    set_slot(leaf, slot + 1, length | BTREE_TOMBSTONE, iv + offset, op);
    set_slot(leaf, slot + 2, rest, iv + offset + length, op);
    return slot + 1;
}

struct btree_at btree_delete(struct btree *tree, struct btree_at at, uint32_t length)
{
    struct btree_leaf *leaf = btree_leaf(tree, at.leaf);
    bool head = at.offset == 0;
    bool tail = at.offset + length == leaf->len[at.slot];
    assert(leaf_visible(leaf, at.slot) && length <= leaf->len[at.slot] - at.offset);
    struct weight weight = text_weigh(tree->text, leaf->iv[at.slot] + (uint32_t)at.offset, length);
    if (!head || !tail) {
        make_space(tree, &at, 2);
        leaf = btree_leaf(tree, at.leaf);
    }
    uint32_t slot;
    if (head && tail)
        slot = delete_whole(tree, leaf, at.slot);
    else if (head)
        slot = delete_head(tree, leaf, at.slot, length);
    else if (tail)
        slot = delete_tail(tree, leaf, at.slot, length);
    else
        slot = delete_middle(tree, leaf, at.slot, (uint32_t)at.offset, length);
    for (int unit = 0; unit < 3; unit++)
        weight.units[unit] = 0 - weight.units[unit];
    btree_count(tree, at.leaf, weight);
    tree->near = (struct btree_at){.leaf = at.leaf, .slot = slot};
    return (struct btree_at){.leaf = at.leaf, .slot = slot, .offset = leaf_length(leaf, slot)};
}

// Returns whether the next slot continues the visible run of this one.
static bool goes_on(const struct btree_leaf *leaf, uint32_t slot)
{
    return slot + 1 < leaf->count && leaf_visible(leaf, slot) && leaf_visible(leaf, slot + 1) &&
           leaf->op[slot] == leaf->op[slot + 1] &&
           leaf->iv[slot] + leaf->len[slot] == leaf->iv[slot + 1];
}

static void join_next(struct btree *tree, struct btree_leaf *leaf, uint32_t slot)
{
    leaf->len[slot] += leaf->len[slot + 1];
    close_slots(tree, leaf, slot + 1, 1);
}

void btree_undelete(struct btree *tree, struct btree_at at, uint32_t length)
{
    make_space(tree, &at, 2);
    struct btree_leaf *leaf = btree_leaf(tree, at.leaf);
    uint32_t slot = at.slot;
    uint32_t iv = leaf->iv[slot];
    uint32_t op = leaf->op[slot];
    uint32_t rest = leaf_length(leaf, slot) - (uint32_t)at.offset - length;
    assert(!leaf_visible(leaf, slot) && at.offset + length <= leaf_length(leaf, slot));
    open_slots(tree, leaf, slot, (uint32_t)(at.offset > 0) + (rest > 0));
    if (at.offset > 0)
        set_slot(leaf, slot++, (uint32_t)at.offset | BTREE_TOMBSTONE, iv, op);
    set_slot(leaf, slot, length, iv + (uint32_t)at.offset, op);
    if (rest > 0)
        set_slot(leaf, slot + 1, rest | BTREE_TOMBSTONE, iv + (uint32_t)at.offset + length, op);
    btree_count(tree, at.leaf, text_weigh(tree->text, iv + (uint32_t)at.offset, length));
    if (goes_on(leaf, slot))
        join_next(tree, leaf, slot);
    if (slot > 0 && goes_on(leaf, slot - 1))
        join_next(tree, leaf, --slot);
    tree->near = (struct btree_at){.leaf = at.leaf, .slot = slot};
}
