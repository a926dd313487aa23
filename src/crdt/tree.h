// SPDX-License-Identifier: MIT
// The sequence in document order: a B+tree with pieces of runs. Also finds the leaf of an element.
//
//             [ node: child | units visible | least right key | least left key ]
//                 |                         |                         |
//   [ leaf: len iv op | len iv op | ... ] <-> [ leaf ] <-> ... <-> [ leaf ]     64 slots each
//
// A slot is [iv, iv + len) of ONE row of the operation log, all visible or all deleted. So the
// keys, agent and seq of any element follow from its row and an offset in O(1). Adjacent tombstones
// of one row are joined if they are in the same leaf and consecutive by iv.
//
// The elements of a row are ascending in document order. So the leaves divide the row into ranges,
// one per leaf. The row itself has the leaf of the first range, and `ranges` has the iv at which
// each other one begins. Most rows are in one leaf and need no entry.
//
// The minima in the nodes make it possible to skip greater siblings in O(log n): they are the
// lowest keys (crdt/op.h) below each child. The counts of one leaf, the last one edited, are added
// to the nodes above it later: see tree_flush().
//
// Leaves are never freed. The index of a leaf remains valid, but a slot number only until the next
// change. May include: base, crdt/oplog.h, crdt/text.h.
#ifndef WEFT_CRDT_TREE_H
#define WEFT_CRDT_TREE_H

#include "crdt/oplog.h"
#include "crdt/text.h"

#define TREE_NONE UINT32_MAX
#define TREE_TOMBSTONE 0x8000u // in the length of a slot, which is at most a page of text

enum {
#ifdef WEFT_SMALL_NODES // for tests: deep trees with few elements
    TREE_LEAF_SLOTS = 8,
    TREE_FANOUT = 6,
#else
    TREE_LEAF_SLOTS = 64,
    TREE_FANOUT = 32,
#endif
    TREE_LEAF_PAGE_SHIFT = 2,
    TREE_NODE_PAGE_SHIFT = 0,
};

// After loading, 60 of 64 slots and 26 of 32 children are used, so that the next edit need not
// split anything.
enum {
    TREE_LOAD_SLOTS = TREE_LEAF_SLOTS * 15 / 16,
    TREE_LOAD_CHILDREN = TREE_FANOUT * 13 / 16,
};

struct tree_leaf {
    uint32_t iv[TREE_LEAF_SLOTS];
    uint32_t op[TREE_LEAF_SLOTS];  // row of the log
    uint16_t len[TREE_LEAF_SLOTS]; // elements; with TREE_TOMBSTONE if deleted
    uint32_t count;
    uint32_t next; // TREE_NONE at the end
    uint32_t prev;
    uint32_t parent; // a node; TREE_NONE: this is the root
    uint32_t place;  // probable position among the parent's children
};

struct tree_node {
    struct op_key right_min[TREE_FANOUT]; // lowest op_right_key() below the child
    struct op_key left_min[TREE_FANOUT];  // the same for op_left_key()
    uint32_t child[TREE_FANOUT];
    uint32_t units[3][TREE_FANOUT]; // visible, by enum weft_unit
    uint32_t count;
    uint32_t parent;
    uint32_t place;
};

/// The lowest keys below a leaf or node.
struct tree_minima {
    struct op_key right; // op_right_key()
    struct op_key left;  // op_left_key()
};

/// A place after `offset` elements of a slot. Valid until the next change.
struct tree_at {
    uint32_t leaf; // TREE_NONE: the document is empty
    uint32_t slot;
    size_t offset; // as wide as a register, because it is passed in one
};

struct tree {
    struct pool leaves;
    struct pool nodes;
    struct ordmap ranges; // iv -> leaf; see above
    const struct agents *agents;
    const struct oplog *log;
    const struct text *text;
    uint32_t root; // a leaf if height is 0; TREE_NONE: no leaf yet
    uint32_t height;
    uint32_t first; // leaf
    uint32_t last;
    // Memory for this much is reserved, as long as the number of leaves, nodes and nodes of
    // `ranges` is the same.
    uint64_t reserved_places;
    uint64_t reserved_slots;
    uint32_t reserved_count;
    uint64_t slots;
    struct weight total; // visible
    uint32_t late_leaf;  // the leaf whose counts in the nodes above are incomplete
    struct weight late;  // what they lack, modulo 2^32
    // The last local edit: slot `cursor.slot` begins at visible scalar `cursor_start`.
    struct tree_at cursor; // leaf TREE_NONE: nowhere
    uint32_t cursor_start;
    struct tree_at recent; // slot of the newest element; must be checked before use
    struct tree_at near;   // of the last tree_locate() or tree_delete(); the next may be near
};

/// Initializes an empty tree. Allocates nothing. The three stores must outlive the tree.
void tree_init(struct tree *tree, const struct weft_allocator *allocator,
               const struct agents *agents, const struct oplog *log, const struct text *text);
void tree_finish(struct tree *tree);

/// tree_reserve() for cases in which memory may be missing.
bool tree_grow(struct tree *tree, uint64_t places, uint64_t slots);

/// Reserves memory for `slots` new slots at `places` places.
/// @return false if memory runs out; nothing has changed then.
static inline bool tree_reserve(struct tree *tree, uint64_t places, uint64_t slots)
{
    uint32_t count = tree->leaves.count + tree->nodes.count + tree->ranges.nodes.count;
    return (places <= tree->reserved_places && slots <= tree->reserved_slots &&
            count == tree->reserved_count) ||
           tree_grow(tree, places, slots);
}

/// Frees what is left of large reservations.
void tree_trim(struct tree *tree);

/// Inserts the elements of row `op`, which must be the newest ones, at a place. Memory for 2 slots
/// must be reserved.
/// @return the new slot, with offset 0.
struct tree_at tree_insert(struct tree *tree, struct tree_at at, uint32_t op, struct weight weight);

/// Deletes `length` elements of a visible slot, from a place on. Memory for 2 slots must be
/// reserved.
/// @return the end of their tombstone.
struct tree_at tree_delete(struct tree *tree, struct tree_at at, uint32_t length);

/// Shows `length` elements of a tombstone, from a place on. Memory for 2 slots must be reserved.
void tree_undelete(struct tree *tree, struct tree_at at, uint32_t length);

/// Returns the place before element `iv` of a row.
struct tree_at tree_locate(struct tree *tree, const struct op *op, uint32_t iv);

/// Returns the visible element that contains visible `index`, which must be less than the total.
/// @param start_out Units before its slot.
struct tree_at tree_seek(struct tree *tree, uint32_t *start_out, enum weft_unit unit,
                         uint32_t index);

/// Returns the number of visible units before a place.
uint32_t tree_index(struct tree *tree, enum weft_unit unit, struct tree_at at);

/// Returns the first leaf after `leaf` with a right key not greater than `key`. With `leftward`,
/// searches backwards for a left key. TREE_NONE if there is none.
uint32_t tree_skip(const struct tree *tree, uint32_t leaf, struct op_key key, bool leftward);

/// Adds the delayed counts to all nodes up to the root.
void tree_flush(struct tree *tree);

// An empty tree is filled with slots in document order in three steps.

/// 1. Reserves memory.
/// @return false if memory runs out; nothing has changed then.
bool tree_load_reserve(struct tree *tree, uint64_t slots);
/// 2. For each leaf in order: creates it with `count` slots, which must be TREE_LOAD_SLOTS except
/// in the last leaf. The caller fills it in and makes its rows refer to it, with tree_assign_leaf()
/// or in another way. The former needs memory in `ranges`.
/// @return its index.
uint32_t tree_load_leaf(struct tree *tree, uint32_t count);
/// Notes the minima of each leaf. Call this once per leaf, in order.
void tree_load_minima(struct tree *tree, uint32_t leaf, struct tree_minima minima);
/// 3. When all text is there: counts it and creates the nodes above the leaves.
void tree_load_finish(struct tree *tree);

static inline struct tree_leaf *tree_leaf(const struct tree *tree, uint32_t index)
{
    return POOL_AT(&tree->leaves, struct tree_leaf, TREE_LEAF_PAGE_SHIFT, index);
}

static inline struct tree_node *tree_node(const struct tree *tree, uint32_t index)
{
    return POOL_AT(&tree->nodes, struct tree_node, TREE_NODE_PAGE_SHIFT, index);
}

/// Adds to the visible length of a leaf (modulo 2^32). The nodes above are updated only when
/// another leaf changes.
static inline void tree_count(struct tree *tree, uint32_t leaf, struct weight more)
{
    if (tree->late_leaf != leaf) {
        tree_flush(tree);
        tree->late_leaf = leaf;
    }
    for (int unit = 0; unit < 3; unit++) {
        tree->late.units[unit] += more.units[unit];
        tree->total.units[unit] += more.units[unit];
    }
}

/// Makes the slot with the newest element at its end `extra` elements longer.
static inline void tree_extend(struct tree *tree, struct tree_at slot, uint32_t extra,
                               struct weight weight)
{
    tree_leaf(tree, slot.leaf)->len[slot.slot] += extra;
    tree_count(tree, slot.leaf, weight);
}

static inline uint32_t leaf_length(const struct tree_leaf *leaf, uint32_t slot)
{
    return leaf->len[slot] & (TREE_TOMBSTONE - 1);
}

static inline bool leaf_visible(const struct tree_leaf *leaf, uint32_t slot)
{
    return (leaf->len[slot] & TREE_TOMBSTONE) == 0;
}

static inline uint32_t leaf_visible_length(const struct tree_leaf *leaf, uint32_t slot)
{
    // Without a branch, because it could not be predicted.
    return leaf->len[slot] & (leaf->len[slot] / TREE_TOMBSTONE - 1);
}

#endif
