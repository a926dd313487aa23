// SPDX-License-Identifier: MIT
// Undoes local operations by appending the inverse of each row.
#include "crdt/rga_impl.h"

void rga_append_inverse(struct rga *rga, uint32_t kind, struct atom_range targets)
{
    uint32_t length = targets.end - targets.first;
    struct op op = {
        .agent = rga->local,
        .seq = agents_at(&rga->agents, rga->local)->next,
        .lamport = rga->lamport + 1,
        .bits = op_bits(kind, false, length),
        .target_agent = targets.agent,
        .target_seq = targets.first,
    };
    rga_log_delete(rga, &op);
    rga_advance(rga, rga->local, op.seq + length, op.lamport + length - 1);
    if (kind == WEFT_RUN_UNDELETE)
        rga_undelete(rga, &op);
    else if (rga->delete_counts.kept)
        delete_counts_add(&rga->delete_counts, targets, NULL, NULL);
}

void rga_hide(struct rga *rga, struct atom_range elements)
{
    for (uint32_t seq = elements.first; seq < elements.end;) {
        struct rga_targets piece = rga_targets_at(rga, elements.agent, seq, elements.end);
        struct btree_at at =
            btree_locate(&rga->tree, piece.op, piece.op->iv + (seq - piece.op->seq));
        const struct btree_leaf *leaf = btree_leaf(&rga->tree, at.leaf);
        uint32_t here = leaf_length(leaf, at.slot) - (uint32_t)at.offset;
        here = here < piece.end - seq ? here : piece.end - seq;
        if (leaf_visible(leaf, at.slot)) {
            uint64_t index = 0;
            if (rga->observer.call)
                index = btree_index(&rga->tree, WEFT_SCALARS, at);
            rga_append_inverse(rga, WEFT_RUN_DELETE,
                               (struct atom_range){elements.agent, seq, seq + here});
            btree_delete(&rga->tree, at, here);
            rga_observe(rga, index, here, (struct span){NULL, 0});
        }
        seq += here;
    }
}

// Cancels those of the given delete atoms that are still in force.
static void revive(struct rga *rga, struct atom_range atoms)
{
    delete_counts_cut(&rga->delete_counts.cancelled, atoms);
    while (atoms.first < atoms.end) {
        uint32_t end;
        if (*delete_counts_step(&rga->delete_counts.cancelled, atoms, &end) == 0)
            rga_append_inverse(rga, WEFT_RUN_UNDELETE,
                               (struct atom_range){atoms.agent, atoms.first, end});
        atoms.first = end;
    }
}

// Deletes again what some undelete atoms had shown.
static void hide_again(struct rga *rga, struct atom_range atoms)
{
    while (atoms.first < atoms.end) {
        struct rga_targets piece = rga_targets_at(rga, atoms.agent, atoms.first, atoms.end);
        rga_hide(rga, rga_deleted_range(piece.op, piece.first, piece.end));
        atoms.first = piece.end;
    }
}

// Returns the delete atoms of a row to cancel when its atoms [first, end) are undone. @param start
// First atom of everything that is undone. Elements inserted since then disappear anyway, so their
// deletes stay.
static struct atom_range revived_atoms(const struct op *op, uint32_t first, uint32_t end,
                                       uint32_t start)
{
    struct atom_range elements = rga_deleted_range(op, first, end);
    uint32_t skipped = 0;
    if (op->target_agent == op->agent && elements.end > start)
        skipped = elements.end - (elements.first > start ? elements.first : start);
    if (op_flag(op))
        first += skipped;
    else
        end -= skipped;
    return (struct atom_range){op->agent, first, end};
}

// Appends the inverse of atoms [first, end) of a row.
static void invert(struct rga *rga, const struct op *row, uint32_t first, uint32_t end,
                   uint32_t start)
{
    struct op op = *row; // rows may move when the log grows
    if (op_kind(&op) == WEFT_RUN_INSERT)
        rga_hide(rga, (struct atom_range){op.agent, first, end});
    if (op_kind(&op) == WEFT_RUN_UNDELETE) {
        struct atom_range deletes = {op.target_agent, op.target_seq + (first - op.seq),
                                     op.target_seq + (end - op.seq)};
        if (deletes.agent == op.agent && deletes.end > start) // those are undone too
            deletes.end = start;
        hide_again(rga, deletes);
    }
    if (op_kind(&op) != WEFT_RUN_DELETE)
        return;
    struct atom_range atoms = revived_atoms(&op, first, end, start);
    if (atoms.first < atoms.end)
        revive(rga, atoms);
}

// Reserves the most that undoing can need, and finds out whether there are notes to undo.
static bool reserve_undo(bool *notes_out, struct rga *rga, uint32_t agent, uint32_t first,
                         uint32_t end)
{
    struct rga_need need = {.stretches = 1};
    uint64_t rows = 0;
    uint64_t hidden = 0; // at most
    for (uint32_t seq = first; seq < end; rows++) {
        const struct op *op = oplog_at(&rga->log, oplog_find(&rga->log, agent, seq));
        uint32_t stop = op_seq_end(op) < end ? op_seq_end(op) : end;
        if (op_kind(op) == WEFT_RUN_DELETE) {
            struct atom_range revived = revived_atoms(op, seq, stop, first);
            need.undeletes++;
            need.undeleted += revived.end - revived.first;
        } else {
            hidden += stop - seq;
        }
        *notes_out |= op_kind(op) == WEFT_RUN_NOTES;
        seq = op_seq_end(op);
    }
    if (need.undeletes > 0 && !rga_keep_delete_counts(rga))
        return false;
    uint64_t nodes =
        rga->delete_counts.deletes.nodes.count + rga->delete_counts.cancelled.nodes.count;
    uint64_t pieces = rga->tree.slots + nodes * ORDMAP_FANOUT + 4 * rows;
    uint64_t atoms = hidden + need.undeleted;
    need.runs = rows + pieces < atoms ? rows + pieces : atoms; // each run has an atom
    rga_need_cancels(&need, *notes_out);
    return rga_reserve(rga, &need);
}

enum weft_status rga_undo(struct rga *rga, uint32_t agent, uint32_t first, uint32_t end)
{
    bool notes = false;
    if (end - first > OP_LAMPORT_MAX - rga->lamport)
        return WEFT_LIMIT;
    if (!reserve_undo(&notes, rga, agent, first, end))
        return WEFT_NO_MEMORY;
    rga->tree.cursor.leaf = BTREE_NONE;
    rga->typing = RGA_NOT_TYPING;
    for (uint32_t seq = end; seq > first;) {
        const struct op *op = oplog_at(&rga->log, oplog_find(&rga->log, agent, seq - 1));
        uint32_t from = op->seq > first ? op->seq : first;
        invert(rga, op, from, seq, first);
        seq = from;
    }
    if (notes)
        rga_append_cancel(rga, (struct atom_range){agent, first, end});
    rga_trim(rga);
    return WEFT_OK;
}
