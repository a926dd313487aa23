// SPDX-License-Identifier: MIT
// A row of the operation log: a run of atoms of one kind by one agent, with consecutive seqs and
// Lamport times. May include: base, crdt/agents.h, weft/doc.h.
#ifndef WEFT_CRDT_OP_H
#define WEFT_CRDT_OP_H

#include <weft/doc.h>

#include "crdt/agents.h"

enum {
    OP_KIND_MASK = 0xf,
    OP_FLAG = 0x10, // insert: the first element is a left child; delete: the targets' seqs decrease
    OP_LEFT = OP_FLAG,    // the name of that bit in an insert
    OP_MULTI_LEAF = 0x20, // insert: the elements are in more than one leaf
    OP_BEHIND = 0x40,     // insert: the first element comes after all siblings without this flag
    OP_LENGTH_SHIFT = 7,
};

/// Greatest length of a run in atoms, both in a row and in a delta.
#define OP_LENGTH_MAX (1u << 24)

/// Greatest Lamport time. All replicas reject greater ones.
#define OP_LAMPORT_MAX (UINT32_MAX - 16)

/// The sort key of elements: Lamport time << 32 | local index of the agent. This is the id of an
/// element. An outer child has its parent's time, OP_KEY_OUTER and its own agent. That is greater
/// than the parent's id, and less than the ids of all inner children.
struct op_key {
    uint64_t order;
};

#define OP_KEY_OUTER 0x80000000u

/// Less than the key of every element.
#define OP_KEY_MIN ((struct op_key){0})
/// Greater than the key of every element.
#define OP_KEY_MAX ((struct op_key){UINT64_MAX})

static inline struct op_key op_key(uint32_t lamport, uint32_t agent)
{
    return (struct op_key){(uint64_t)lamport << 32 | agent};
}

/// The keys that determine an element's place; see rga_integrate.c.
struct op_keys {
    struct op_key right; // of the nearest right child among the element and its ancestors
    struct op_key left;  // of the nearest left child among them
};

struct op {
    uint32_t lamport;    // of the first atom
    uint32_t agent;      // local index
    struct op_keys keys; // insert: of the first element
    uint32_t seq;        // of the first atom
    uint32_t bits;       // kind, OP_FLAG, OP_MULTI_LEAF, OP_BEHIND, length << OP_LENGTH_SHIFT
    uint32_t iv;   // insert: first element in the text store; unknown kind: number of the payload
    uint32_t leaf; // insert: leaf of the first element, maintained by the tree (btree.h)
    // Insert: the parent; AGENT_NONE: the root. Otherwise the first target: for a delete an
    // element, for an undelete a delete atom.
    uint32_t target_agent;
    uint32_t target_seq;
};

static inline uint32_t op_kind(const struct op *op)
{
    return op->bits & OP_KIND_MASK;
}

/// Returns whether runs of a kind name atoms and can be divided anywhere. All others have a
/// payload.
static inline bool op_kind_has_target(uint32_t kind)
{
    return kind <= WEFT_RUN_UNDELETE;
}

static inline bool op_flag(const struct op *op)
{
    return (op->bits & OP_FLAG) != 0;
}

static inline bool op_is_spread(const struct op *op)
{
    return (op->bits & OP_MULTI_LEAF) != 0;
}

static inline uint32_t op_length(const struct op *op)
{
    return op->bits >> OP_LENGTH_SHIFT;
}

static inline uint32_t op_bits(uint32_t kind, bool flag, uint32_t length)
{
    return kind | (flag ? OP_FLAG : 0u) | length << OP_LENGTH_SHIFT;
}

static inline bool op_behind(const struct op *op)
{
    return (op->bits & OP_BEHIND) != 0;
}

/// Returns the seq after the last atom.
static inline uint32_t op_seq_end(const struct op *op)
{
    return op->seq + op_length(op);
}

/// Returns whether an atom belongs to this row.
static inline bool op_holds(const struct op *op, uint32_t agent, uint32_t seq)
{
    return op->agent == agent && seq - op->seq < op_length(op);
}

/// Returns the right key of the element at `offset`. All elements after the first are right
/// children themselves.
static inline struct op_key op_right_key(const struct op *op, uint32_t offset)
{
    return offset == 0 ? op->keys.right : op_key(op->lamport + offset, op->agent);
}

/// Returns the left key, which is the same for the whole run.
static inline struct op_key op_left_key(const struct op *op)
{
    return op->keys.left;
}

/// Returns whether a > b. Agents are compared by their ids, since local indexes differ between
/// replicas.
static inline bool op_key_greater(const struct agents *agents, struct op_key a, struct op_key b)
{
    uint64_t differing = a.order ^ b.order;
    if (differing >= OP_KEY_OUTER)
        return a.order > b.order;
    return differing != 0 && agents_id(agents, (uint32_t)a.order & ~OP_KEY_OUTER) >
                                 agents_id(agents, (uint32_t)b.order & ~OP_KEY_OUTER);
}

static inline struct op_key op_key_least(const struct agents *agents, struct op_key a,
                                         struct op_key b)
{
    return op_key_greater(agents, a, b) ? b : a;
}

#endif
