// SPDX-License-Identifier: MIT
// Loads a stored document into an empty sequence: first the agents, then the rows of the log in
// order, without their text, and then the slots in document order, with their text. Checks
// everything except the order (invariant O1). After a failure, the sequence can only be freed.
//
// The decoder writes rows and slots directly to their final place, where they are checked and
// completed.
//
//   rga_load_init()
//   rga_load_next()         rga_load_set_row() ...  rga_load_rows()  } again and again
//   rga_load_rows_end()
//   rga_load_slots_begin()
//   rga_load_leaf()         rga_load_set_slot() ... rga_load_slots() } again and again
//   rga_load_slots_end()
//   rga_load_finish()
//
// May include: crdt/rga.h.
#ifndef WEFT_CRDT_RGA_LOAD_SNAPSHOT_H
#define WEFT_CRDT_RGA_LOAD_SNAPSHOT_H

#include "crdt/rga.h"

enum {
    RGA_LOAD_ROWS = 64,   // at a time, so that what they refer to is fetched together
    RGA_LOAD_NEAR = 8192, // rows that fit into the processor's cache, and need no prefetching
};

/// The part of an insert row that is left for later slots.
struct rga_load_part {
    uint32_t next; // iv at which the next slot begins
    uint32_t end;
    uint32_t leaf; // leaf of the first one; BTREE_NONE: none yet
};

/// A row whose targets are in several rows.
struct rga_load_late {
    uint32_t row;
    uint32_t target; // row of the first target
};

/// The rest of the visible text and of the deleted text.
struct rga_load_texts {
    const uint8_t *at[2];
    size_t plain[2]; // size up to the first character with more than one byte
    size_t more[2];  // size after that point
};

/// Where the elements of a row continue in another leaf.
struct rga_load_place {
    uint32_t iv;
    uint32_t leaf;
    uint32_t before; // where they continued before that; OP_NONE: nowhere
};

/// Like struct btree_minima, with each key as its `order`. That works because agents are sorted by
/// id here.
struct rga_load_minima {
    uint64_t right;
    uint64_t left;
};

struct rga_load {
    struct rga *rga;
    struct op *rows; // the log's rows, which are one array because they were reserved together
    uint32_t row_count;
    struct agent *agent;   // of the last row
    uint32_t elements;     // in the rows so far
    uint32_t elements_max; // exactly how many will be loaded
    bool undeletes;        // some rows are undeletes
    bool reserved;         // some rows belong to a reserved agent
    uint8_t *scratch;      // memory for `deleted`, `stretches`, `parts` and `inserts`
    size_t scratch_size;
    uint64_t *deleted;           // one bit per element, set if some atom deletes it
    uint32_t *stretches;         // per agent: how many stretches of consecutive rows
    struct rga_load_part *parts; // by row
    uint32_t *inserts;           // rows that are inserts
    uint32_t insert_count;
    struct rga_load_late *late; // rows whose targets are in several rows
    uint32_t late_count;
    uint32_t late_capacity;
    // Used after rga_load_slots_begin().
    struct rga_load_texts texts;
    uint32_t last_row;              // of the last slot
    uint32_t last_state;            // BTREE_TOMBSTONE, or 0
    struct rga_load_minima *minima; // by leaf
    size_t minima_size;
    struct rga_load_place *ranges; // where rows continue in other leaves
    uint32_t range_count;
    uint32_t ranges_capacity;
    // By iv, unless all text is ASCII: characters with more than one byte, and the others.
    uint8_t (*wide)[4];
    uint8_t *bytes;
    size_t wide_size; // of both
};

/// Starts to load.
/// @param need Exactly what will be loaded: runs (rows), elements, bytes, agents.
/// @return false if memory runs out. Call rga_load_finish() in both cases.
bool rga_load_init(struct rga_load *load, struct rga *rga, const struct rga_need *need);
void rga_load_finish(struct rga_load *load);
void rga_load_finish_slots(struct rga_load *load);

/// Returns the first of the rows that rga_load_rows() takes next, so that the caller can write
/// them.
static inline struct op *rga_load_next(const struct rga_load *load)
{
    return &load->rows[load->row_count];
}

/// Writes a row as it was stored. Its seqs follow the last ones of its agent.
/// @param bits op_bits(), for 1 to OP_LENGTH_MAX atoms; an insert must be in one page of text.
/// @param target Row of the parent (OP_NONE: the root) or of the first target.
/// @param from Atoms between that and the most likely end of its row. That is the last atom for
/// inserts to the right and for decreasing deletes, otherwise the first.
static inline void rga_load_set_row(struct op *op, uint32_t bits, uint32_t agent, uint32_t lamport,
                                    uint32_t target, uint32_t from)
{
    op->agent = agent;
    op->lamport = lamport;
    op->bits = bits;
    op->target_agent = target; // until rga_load_rows() finds the atom
    op->target_seq = from;
}
/// Completes a row of an unknown kind.
/// @return WEFT_OK, WEFT_MALFORMED or WEFT_NO_MEMORY.
enum weft_status rga_load_payload(struct rga_load *load, struct op *op, struct span payload);
/// Takes the next `count` rows. Their agents must be in the table.
/// @return WEFT_OK, WEFT_MALFORMED (a row is not valid here) or WEFT_NO_MEMORY.
enum weft_status rga_load_rows(struct rga_load *load, uint32_t count);
enum weft_status rga_load_rows_end(struct rga_load *load);

/// Starts to load slots.
/// @param text, deleted_text Valid UTF-8 of the visible and of the deleted slots, in order.
/// @return WEFT_OK, WEFT_MALFORMED or WEFT_NO_MEMORY.
enum weft_status rga_load_slots_begin(struct rga_load *load, uint32_t slots, struct span text,
                                      struct span deleted_text);
/// Returns a leaf for the next slots, in document order. Each leaf has BTREE_LOAD_SLOTS slots,
/// except the last one.
static inline struct btree_leaf *rga_load_leaf(const struct rga_load *load, uint32_t count)
{
    struct btree *tree = &load->rga->tree;
    return btree_leaf(tree, btree_load_leaf(tree, count));
}
/// Writes a slot as it was stored. It begins where the last slot of its row ended.
/// @param length 0: everything that is left of the row.
static inline void rga_load_set_slot(struct btree_leaf *leaf, uint32_t index, uint32_t row,
                                     uint32_t length, bool deleted)
{
    leaf->op[index] = row;
    leaf->len[index] = (uint16_t)(length | (deleted ? BTREE_TOMBSTONE : 0));
}
/// Takes the slots of the last leaf.
/// @return WEFT_OK, WEFT_MALFORMED (the slots are not exactly all elements in their states) or
/// WEFT_NO_MEMORY.
enum weft_status rga_load_slots(struct rga_load *load, struct btree_leaf *leaf);
enum weft_status rga_load_slots_end(struct rga_load *load);

#endif
