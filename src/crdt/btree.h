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
// to the nodes above it later: see btree_flush().
//
// Leaves are never freed. The index of a leaf remains valid, but a slot number only until the next
// change. May include: base, crdt/oplog.h, crdt/text_store.h.
#ifndef WEFT_CRDT_BTREE_H
#define WEFT_CRDT_BTREE_H

#include "crdt/oplog.h"
#include "crdt/text_store.h"

#define BTREE_NONE UINT32_MAX
#define BTREE_TOMBSTONE 0x8000u // in the length of a slot, which is at most a page of text

enum {
#ifdef WEFT_SMALL_NODES // for tests: deep trees with few elements
    BTREE_LEAF_SLOTS = 8,
    BTREE_FANOUT = 6,
#else
    BTREE_LEAF_SLOTS = 64,
    BTREE_FANOUT = 32,
#endif
    BTREE_LEAF_PAGE_SHIFT = 2,
    BTREE_NODE_PAGE_SHIFT = 0,
};

// After loading, 60 of 64 slots and 26 of 32 children are used, so that the next edit need not
// split anything.
enum {
    BTREE_LOAD_SLOTS = BTREE_LEAF_SLOTS * 15 / 16,
    BTREE_LOAD_CHILDREN = BTREE_FANOUT * 13 / 16,
};

struct btree_leaf {
    uint32_t iv[BTREE_LEAF_SLOTS];
    uint32_t op[BTREE_LEAF_SLOTS];  // row of the log
    uint16_t len[BTREE_LEAF_SLOTS]; // elements; with BTREE_TOMBSTONE if deleted
    uint32_t count;
    uint32_t next; // BTREE_NONE at the end
    uint32_t prev;
    uint32_t parent; // a node; BTREE_NONE: this is the root
    uint32_t place;  // probable position among the parent's children
};

struct btree_node {
    struct op_key right_min[BTREE_FANOUT]; // lowest op_right_key() below the child
    struct op_key left_min[BTREE_FANOUT];  // the same for op_left_key()
    uint32_t child[BTREE_FANOUT];
    uint32_t units[3][BTREE_FANOUT]; // visible, by enum weft_unit
    uint32_t count;
    uint32_t parent;
    uint32_t place;
};

/// The lowest keys below a leaf or node.
struct btree_minima {
    struct op_key right; // op_right_key()
    struct op_key left;  // op_left_key()
};

/// A place after `offset` elements of a slot. Valid until the next change.
struct btree_at {
    uint32_t leaf; // BTREE_NONE: the document is empty
    uint32_t slot;
    size_t offset; // as wide as a register, because it is passed in one
};

struct btree {
    struct pool leaves;
    struct pool nodes;
    struct ordmap ranges; // iv -> leaf; see above
    const struct agents *agents;
    const struct oplog *log;
    const struct text *text;
    uint32_t root; // a leaf if height is 0; BTREE_NONE: no leaf yet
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
    struct btree_at cursor; // leaf BTREE_NONE: nowhere
    uint32_t cursor_start;
    struct btree_at recent; // slot of the newest element; must be checked before use
    struct btree_at near;   // of the last btree_locate() or btree_delete(); the next may be near
};

/// Initializes an empty tree. Allocates nothing. The three stores must outlive the tree.
void btree_init(struct btree *tree, const struct weft_allocator *allocator,
                const struct agents *agents, const struct oplog *log, const struct text *text);
void btree_finish(struct btree *tree);

/// btree_reserve() for cases in which memory may be missing.
bool btree_grow(struct btree *tree, uint64_t places, uint64_t slots);

/// Reserves memory for `slots` new slots at `places` places.
/// @return false if memory runs out; nothing has changed then.
static inline bool btree_reserve(struct btree *tree, uint64_t places, uint64_t slots)
{
    uint32_t count = tree->leaves.count + tree->nodes.count + tree->ranges.nodes.count;
    return (places <= tree->reserved_places && slots <= tree->reserved_slots &&
            count == tree->reserved_count) ||
           btree_grow(tree, places, slots);
}

/// Frees what is left of large reservations.
void btree_trim(struct btree *tree);

/// Inserts the elements of row `op`, which must be the newest ones, at a place. Memory for 2 slots
/// must be reserved.
/// @return the new slot, with offset 0.
struct btree_at btree_insert(struct btree *tree, struct btree_at at, uint32_t op,
                             struct weight weight);

/// Deletes `length` elements of a visible slot, from a place on. Memory for 2 slots must be
/// reserved.
/// @return the end of their tombstone.
struct btree_at btree_delete(struct btree *tree, struct btree_at at, uint32_t length);

/// Shows `length` elements of a tombstone, from a place on. Memory for 2 slots must be reserved.
void btree_undelete(struct btree *tree, struct btree_at at, uint32_t length);

/// Returns the place before element `iv` of a row.
struct btree_at btree_locate(struct btree *tree, const struct op *op, uint32_t iv);

/// Returns the visible element that contains visible `index`, which must be less than the total.
/// @param start_out Units before its slot.
struct btree_at btree_seek(struct btree *tree, uint32_t *start_out, enum weft_unit unit,
                           uint32_t index);

/// Returns the number of visible units before a place.
uint32_t btree_index(struct btree *tree, enum weft_unit unit, struct btree_at at);

/// Returns the first leaf after `leaf` with a right key not greater than `key`. With `leftward`,
/// searches backwards for a left key. BTREE_NONE if there is none.
uint32_t btree_skip(const struct btree *tree, uint32_t leaf, struct op_key key, bool leftward);

/// Adds the delayed counts to all nodes up to the root.
void btree_flush(struct btree *tree);

// An empty tree is filled with slots in document order in three steps.

/// 1. Reserves memory.
/// @return false if memory runs out; nothing has changed then.
bool btree_load_reserve(struct btree *tree, uint64_t slots);
/// 2. For each leaf in order: creates it with `count` slots, which must be BTREE_LOAD_SLOTS except
/// in the last leaf. The caller fills it in and makes its rows refer to it, with
/// btree_assign_leaf() or in another way. The former needs memory in `ranges`.
/// @return its index.
uint32_t btree_load_leaf(struct btree *tree, uint32_t count);
/// Notes the minima of each leaf. Call this once per leaf, in order.
void btree_load_minima(struct btree *tree, uint32_t leaf, struct btree_minima minima);
/// 3. When all text is there: counts it and creates the nodes above the leaves.
void btree_load_finish(struct btree *tree);

static inline struct btree_leaf *btree_leaf(const struct btree *tree, uint32_t index)
{
    return POOL_AT(&tree->leaves, struct btree_leaf, BTREE_LEAF_PAGE_SHIFT, index);
}

static inline struct btree_node *btree_node(const struct btree *tree, uint32_t index)
{
    return POOL_AT(&tree->nodes, struct btree_node, BTREE_NODE_PAGE_SHIFT, index);
}

/// Adds to the visible length of a leaf (modulo 2^32). The nodes above are updated only when
/// another leaf changes.
static inline void btree_count(struct btree *tree, uint32_t leaf, struct weight more)
{
    if (tree->late_leaf != leaf) {
        btree_flush(tree);
        tree->late_leaf = leaf;
    }
    for (int unit = 0; unit < 3; unit++) {
        tree->late.units[unit] += more.units[unit];
        tree->total.units[unit] += more.units[unit];
    }
}

/// Makes the slot with the newest element at its end `extra` elements longer.
static inline void btree_extend(struct btree *tree, struct btree_at slot, uint32_t extra,
                                struct weight weight)
{
    btree_leaf(tree, slot.leaf)->len[slot.slot] += (uint16_t)extra;
    btree_count(tree, slot.leaf, weight);
}

static inline uint32_t leaf_length(const struct btree_leaf *leaf, uint32_t slot)
{
    return leaf->len[slot] & (BTREE_TOMBSTONE - 1);
}

static inline bool leaf_visible(const struct btree_leaf *leaf, uint32_t slot)
{
    return (leaf->len[slot] & BTREE_TOMBSTONE) == 0;
}

static inline uint32_t leaf_visible_length(const struct btree_leaf *leaf, uint32_t slot)
{
    // Without a branch, because it could not be predicted.
    return leaf->len[slot] & (leaf->len[slot] / BTREE_TOMBSTONE - 1);
}

#endif
