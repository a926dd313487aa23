// SPDX-License-Identifier: MIT
// Integration: finds the position of a new element in the sequence. Elements inherit two keys along
// the tree of elements:
//
//   right key = key of the nearest ancestor-or-self that is a right child
//   left key  = key of the nearest ancestor-or-self that is a left child
//
// The children next to their parent are *inner*, the others *outer*. In the order of the text:
//
//   outer left   inner left            parent   inner right   outer right
//   OP_LEFT      OP_LEFT | OP_BEHIND            (no flag)     OP_BEHIND
//
// The key of a child is its id. The key of an outer child lies between its parent's id and those of
// all inner children (op.h). Then this rule skips exactly the greater siblings with everything
// attached to them:
//
//   insert e as right child of p:  go right from p, over every x whose right key is
//                                  greater than that of e
//   insert e as left child of n:   go left from n, over every x whose left key is
//                                  greater than that of e
//
// The elements of a run have ascending right keys and share one left key. So a slot is skipped as a
// whole or not at all, and the minima in the tree allow whole subtrees to be skipped.
#include <assert.h>

#include "crdt/rga_impl.h"

static struct op_key slot_right_key(const struct rga *rga, const struct btree_leaf *leaf,
                                    uint32_t slot)
{
    const struct op *op = oplog_at(&rga->log, leaf->op[slot]);
    return op_right_key(op, leaf->iv[slot] - op->iv);
}

static struct op_key slot_left_key(const struct rga *rga, const struct btree_leaf *leaf,
                                   uint32_t slot)
{
    return op_left_key(oplog_at(&rga->log, leaf->op[slot]));
}

// Goes right from slot `slot` of `leaf`. Returns the place before the first slot whose right key is
// not greater.
static struct btree_at skip_right(const struct rga *rga, uint32_t leaf, uint32_t slot,
                                  struct op_key key)
{
    for (;;) {
        const struct btree_leaf *slots = btree_leaf(&rga->tree, leaf);
        for (; slot < slots->count; slot++)
            if (!op_key_greater(&rga->agents, slot_right_key(rga, slots, slot), key))
                return (struct btree_at){.leaf = leaf, .slot = slot};
        uint32_t next = btree_skip(&rga->tree, leaf, key, false);
        if (next == BTREE_NONE) {
            // the end of the document
            leaf = rga->tree.last;
            return (struct btree_at){.leaf = leaf, .slot = btree_leaf(&rga->tree, leaf)->count};
        }
        leaf = next;
        slot = 0;
    }
}

// Goes left from slot `slot` of `leaf`, which is not included. Returns the place after the first
// slot whose left key is not greater.
static struct btree_at skip_left(const struct rga *rga, uint32_t leaf, uint32_t slot,
                                 struct op_key key)
{
    for (;;) {
        const struct btree_leaf *slots = btree_leaf(&rga->tree, leaf);
        for (; slot > 0; slot--)
            if (!op_key_greater(&rga->agents, slot_left_key(rga, slots, slot - 1), key))
                return (struct btree_at){.leaf = leaf, .slot = slot};
        uint32_t next = btree_skip(&rga->tree, leaf, key, true);
        if (next == BTREE_NONE)
            return (struct btree_at){.leaf = rga->tree.first, .slot = 0};
        leaf = next;
        slot = btree_leaf(&rga->tree, leaf)->count;
    }
}

static struct btree_at place_right(const struct rga *rga, struct btree_at parent, struct op_key key)
{
    const struct btree_leaf *leaf = btree_leaf(&rga->tree, parent.leaf);
    const struct op *op = oplog_at(&rga->log, leaf->op[parent.slot]);
    uint32_t next = (uint32_t)parent.offset + 1;
    if (next < leaf_length(leaf, parent.slot)) {
        // the parent's successor is in the same slot
        struct op_key successor = op_right_key(op, leaf->iv[parent.slot] + next - op->iv);
        if (!op_key_greater(&rga->agents, successor, key))
            return (struct btree_at){parent.leaf, parent.slot, next};
    }
    return skip_right(rga, parent.leaf, parent.slot + 1, key);
}

static struct btree_at place_left(const struct rga *rga, struct btree_at parent, struct op_key key)
{
    const struct btree_leaf *leaf = btree_leaf(&rga->tree, parent.leaf);
    if (parent.offset > 0 &&
        !op_key_greater(&rga->agents, slot_left_key(rga, leaf, parent.slot), key))
        return parent;
    return skip_left(rga, parent.leaf, parent.slot, key);
}

struct op_keys rga_keys(struct op_key id, uint32_t side, const struct op *parent, uint32_t offset)
{
    bool left = (side & OP_LEFT) != 0;
    assert(parent || !left); // the root has no left children
    bool outer = left != ((side & OP_BEHIND) != 0);
    if (outer)
        id = op_key(parent ? parent->lamport + offset : 0, (uint32_t)id.order | OP_KEY_OUTER);
    if (left)
        return (struct op_keys){.right = op_right_key(parent, offset), .left = id};
    return (struct op_keys){.right = id, .left = parent ? op_left_key(parent) : OP_KEY_MIN};
}

// Returns where an element is attached, without its place in the sequence.
// @param op Row of the parent; NULL for the root.
static struct rga_place hang(const struct op *op, uint32_t seq, uint32_t side, struct op_key id)
{
    return (struct rga_place){
        .parent_agent = op ? op->agent : AGENT_NONE,
        .parent_seq = seq,
        .side = side,
        .keys = rga_keys(id, side, op, op ? seq - op->seq : 0),
    };
}

struct rga_place rga_place_child(struct rga *rga, uint32_t row, uint32_t seq, uint32_t side,
                                 struct op_key id)
{
    const struct op *op = row != OP_NONE ? oplog_at(&rga->log, row) : NULL;
    struct rga_place place = hang(op, seq, side, id);
    place.at.leaf = row; // while building
    if (rga_is_building(rga))
        return place;
    if (!op) {
        if (rga->tree.root != BTREE_NONE)
            place.at = skip_right(rga, rga->tree.first, 0, place.keys.right);
    } else {
        struct btree_at parent = rga_locate(rga, row, seq);
        place.at = (side & OP_LEFT) != 0 ? place_left(rga, parent, place.keys.left)
                                         : place_right(rga, parent, place.keys.right);
    }
    return place;
}

// Finds the slot after a place, if there is one.
static bool successor(const struct rga *rga, struct btree_at at, struct btree_at *next_out)
{
    if (at.leaf == BTREE_NONE) {
        *next_out = (struct btree_at){.leaf = rga->tree.first};
        return rga->tree.first != BTREE_NONE;
    }
    const struct btree_leaf *leaf = btree_leaf(&rga->tree, at.leaf);
    *next_out = at;
    if (at.offset < leaf_length(leaf, at.slot))
        return true;
    *next_out = (struct btree_at){.leaf = at.leaf, .slot = at.slot + 1};
    if (next_out->slot == leaf->count)
        *next_out = (struct btree_at){.leaf = leaf->next};
    return next_out->leaf != BTREE_NONE;
}

// Returns the row of the element after a place.
static const struct op *row_at(const struct rga *rga, struct btree_at at, uint32_t *offset_out)
{
    const struct btree_leaf *leaf = btree_leaf(&rga->tree, at.leaf);
    const struct op *op = oplog_at(&rga->log, leaf->op[at.slot]);
    *offset_out = leaf->iv[at.slot] + (uint32_t)at.offset - op->iv;
    return op;
}

struct rga_place rga_place_after(struct rga *rga, struct btree_at at, bool behind)
{
    // Row of the element `a` before the place; NULL: that is the root.
    const struct op *parent = NULL;
    uint32_t offset = 0;
    uint32_t side = behind ? OP_BEHIND : 0;
    struct op_key a = OP_KEY_MIN;
    struct btree_at next;
    if (at.leaf != BTREE_NONE) {
        struct btree_at before = {at.leaf, at.slot, at.offset - 1};
        parent = row_at(rga, before, &offset);
        a = op_key(parent->lamport + offset, parent->agent);
    }
    if (successor(rga, at, &next)) {
        uint32_t next_offset;
        const struct op *op = row_at(rga, next, &next_offset);
        if (rga->policy != WEFT_POLICY_CLASSIC &&
            op_key_greater(&rga->agents, op_right_key(op, next_offset), a)) {
            // `a` already has a right child. So the new element becomes a left child of the next
            // element.
            parent = op;
            offset = next_offset;
            side |= OP_LEFT;
        }
        if (at.leaf == BTREE_NONE)
            at = next;
    }
    struct op_key id = op_key(rga->lamport + 1, rga->local);
    struct rga_place place = hang(parent, parent ? parent->seq + offset : 0, side, id);
    place.at = at;
    return place;
}

// ------------------------------------------------------------------ the end of a line in rich text

static bool is_newline(const struct rga *rga, struct btree_at at)
{
    uint32_t iv = btree_leaf(&rga->tree, at.leaf)->iv[at.slot] + (uint32_t)at.offset;
    return text_view(&rga->text, iv, 1).data[0] == '\n';
}

static struct rga_place place_below(struct rga *rga, struct btree_at parent, uint32_t side)
{
    uint32_t offset;
    uint32_t seq = row_at(rga, parent, &offset)->seq;
    return rga_place_child(rga, btree_leaf(&rga->tree, parent.leaf)->op[parent.slot], seq + offset,
                           side, op_key(rga->lamport + 1, rga->local));
}

struct rga_place rga_place_right_child(struct rga *rga, struct btree_at at)
{
    if (at.leaf == BTREE_NONE)
        return rga_place_after(rga, at, false);
    return place_below(rga, (struct btree_at){at.leaf, at.slot, at.offset - 1}, 0);
}

// Moves a place backwards until it is before a "\n", which may be deleted. Returns false if there
// is none.
static bool seek_line_start(const struct rga *rga, struct btree_at *at)
{
    while (at->leaf != BTREE_NONE) {
        const struct btree_leaf *leaf = btree_leaf(&rga->tree, at->leaf);
        if (at->offset > 0) {
            struct span text = text_view(&rga->text, leaf->iv[at->slot], (uint32_t)at->offset);
            while (text.size > 0) {
                uint8_t byte = text.data[--text.size];
                at->offset -= (byte & 0xc0) != 0x80;
                if (byte == '\n')
                    return true;
            }
        }
        if (at->slot == 0 && (at->leaf = leaf->prev) != BTREE_NONE)
            at->slot = (leaf = btree_leaf(&rga->tree, at->leaf))->count;
        if (at->slot > 0)
            at->offset = leaf_length(leaf, --at->slot);
    }
    return false;
}

// Returns a place at the end of the text that depends on as little of it as possible: as an outer
// child of the topmost ancestor of the last element that has none yet. This climbs from the last
// element. Wherever it comes from an inner child, the parent has no outer one, or that would be
// last. Within a run, each element is an inner child of the one before.
static struct rga_place place_last(struct rga *rga, struct btree_at end)
{
    uint32_t offset;
    const struct op *op =
        row_at(rga, (struct btree_at){end.leaf, end.slot, end.offset - 1}, &offset);
    uint32_t row = btree_leaf(&rga->tree, end.leaf)->op[end.slot];
    uint32_t seq = op->seq + offset;
    uint32_t top_row = row;
    uint32_t top_seq = seq;
    while (row != OP_NONE) {
        op = oplog_at(&rga->log, row);
        if (seq > op->seq) {
            top_row = row;
            top_seq = op->seq;
        }
        seq = op->target_seq;
        row =
            op->target_agent == AGENT_NONE ? OP_NONE : oplog_find(&rga->log, op->target_agent, seq);
        if (!op_behind(op)) {
            top_row = row;
            top_seq = seq;
        }
    }
    return rga_place_child(rga, top_row, top_seq, OP_BEHIND, op_key(rga->lamport + 1, rga->local));
}

// Returns whether the element before `end` is the one after `top`, or descends from an inner child
// of it through right children only. So this looks at nothing outside the text between them.
static bool is_in_inner_subtree(struct rga *rga, struct btree_at end, struct btree_at top)
{
    uint32_t top_offset;
    uint32_t offset;
    const struct op *top_op = row_at(rga, top, &top_offset);
    const struct op *op =
        row_at(rga, (struct btree_at){end.leaf, end.slot, end.offset - 1}, &offset);
    bool outer = false;
    while (op != top_op) {
        if ((op->bits & OP_LEFT) || op->lamport <= top_op->lamport + top_offset ||
            op->target_agent == AGENT_NONE)
            return false;
        uint32_t seq = op->target_seq;
        outer = op_behind(op);
        op = oplog_at(&rga->log, oplog_find(&rga->log, op->target_agent, seq));
        offset = seq - op->seq;
    }
    return offset > top_offset || (offset == top_offset && !outer);
}

// Returns whether the element after `at` descends from a right child of the one after `top`, given
// that all elements between them do.
static bool is_in_subtree(const struct rga *rga, struct btree_at at, struct btree_at top)
{
    uint32_t offset;
    const struct op *op = row_at(rga, top, &offset);
    struct op_key key = op_key(op->lamport + offset, op->agent);
    op = row_at(rga, at, &offset);
    return op_key_greater(&rga->agents, op_right_key(op, offset), key);
}

// Given is_in_inner_subtree(), returns the element that was inserted directly after `top` if that
// holds for it too, or else `top`. Any other inner child of `top` is newer and comes
// first. So an outer child of this element is behind the text of the line, but before the lines
// that are attached to `top` (docs/decisions/rich-text.md#streamed-lists).
static struct btree_at find_first_element(struct rga *rga, struct btree_at end, struct btree_at top)
{
    uint32_t offset;
    const struct op *top_op = row_at(rga, top, &offset);
    uint32_t top_seq = top_op->seq + offset;
    uint32_t row = btree_leaf(&rga->tree, end.leaf)->op[end.slot];
    const struct op *op =
        row_at(rga, (struct btree_at){end.leaf, end.slot, end.offset - 1}, &offset);
    if (op == top_op && op->seq + offset == top_seq)
        return top;

    while (op != top_op && (op->target_agent != top_op->agent || op->target_seq != top_seq))
        op = oplog_at(&rga->log, row = oplog_find(&rga->log, op->target_agent, op->target_seq));
    if (op != top_op && (op->agent != top_op->agent || op->seq != top_seq + 1))
        return top;

    struct btree_at child = rga_locate(rga, row, top_seq + 1);
    return is_in_inner_subtree(rga, end, child) ? child : top;
}

// A line must not be attached to the text before it: what others type at the end of that text could
// then follow the line. It becomes a child of one of the two "\n" around that text instead. The
// first is better, because then the lines that one person adds in a row form one subtree, and do
// not interleave with other people's. But it leads here only if its subtree ends with the line.
// And it must have no outer child yet. Those are sorted by agents' ids, which change when a fork is
// healed, so their order must not stand for anything that a person chose.
//
//   \n O n e \n T w o | \n     The new "\n" at | takes the first of these places that fits:
//            S  F       N      1. outer right child of S; with `continues`, preferably of F
//                              2. inner left child of N, the element that follows
//                              3. the end of the text, if there is no N: see place_last()
struct rga_place rga_place_line(struct rga *rga, struct btree_at at, bool continues)
{
    struct btree_at start = at;
    struct btree_at next;
    bool has_next;
    while ((has_next = successor(rga, at, &next)) && !is_newline(rga, next) &&
           leaf_visible_length(btree_leaf(&rga->tree, next.leaf), next.slot) == 0)
        at = (struct btree_at){next.leaf, next.slot, next.offset + 1};
    if (seek_line_start(rga, &start) && is_in_inner_subtree(rga, at, start) &&
        !(has_next && is_in_subtree(rga, next, start)))
        return place_below(rga, continues ? find_first_element(rga, at, start) : start, OP_BEHIND);
    if (has_next)
        return place_below(rga, next, OP_LEFT | OP_BEHIND);
    return at.leaf == BTREE_NONE ? rga_place_after(rga, at, true) : place_last(rga, at);
}
