// SPDX-License-Identifier: MIT
// Builds a sequence from a snapshot: the rows of the log.
#include "crdt/rga_load_snapshot.h"

#include <string.h>

#include "base/bits.h"
#include "crdt/rga_impl.h"

enum { LATE_STEPS = 8 }; // rows to check one by one before searching

bool rga_load_init(struct rga_load *load, struct rga *rga, const struct rga_need *need)
{
    *load = (struct rga_load){
        .rga = rga,
        .elements_max = (uint32_t)need->elements,
    };
    if (!oplog_reserve(&rga->log, need->runs, 0) ||
        !text_reserve(&rga->text, need->elements, need->bytes))
        return false;
    if (need->runs > 0)
        load->rows = oplog_at(&rga->log, 0);
    size_t bits = bits_size(need->elements);
    size_t zeros =
        bits + need->agents * sizeof(load->stretches[0]) + need->runs * sizeof(load->parts[0]);
    load->scratch_size = zeros + need->runs * sizeof(load->inserts[0]);
    load->scratch = memory_alloc(&rga->allocator, load->scratch_size);
    if (!load->scratch)
        return false;
    memset(load->scratch, 0, zeros);
    load->deleted = (uint64_t *)(void *)load->scratch;
    load->stretches = (uint32_t *)(void *)(load->scratch + bits);
    load->parts = (struct rga_load_part *)(void *)(load->stretches + need->agents);
    load->inserts = (uint32_t *)(void *)(load->parts + need->runs);
    return true;
}

void rga_load_finish(struct rga_load *load)
{
    const struct weft_allocator *allocator = &load->rga->allocator;
    memory_free(allocator, load->scratch, load->scratch_size);
    memory_free(allocator, load->late, load->late_capacity * sizeof(load->late[0]));
    rga_load_finish_slots(load);
    text_trim(&load->rga->text);
}

// -------------------------------------------------------------------------------------------- rows

enum weft_status rga_load_payload(struct rga_load *load, struct op *op, struct span payload)
{
    struct oplog *log = &load->rga->log;
    if (op_kind(op) == WEFT_RUN_NOP && payload.size > 0)
        return WEFT_MALFORMED;
    if (!oplog_reserve_payloads(log, 1, payload.size))
        return WEFT_NO_MEMORY;
    op->iv = oplog_add_payload(log, payload);
    log->payload_kinds |= 1u << op_kind(op);
    return WEFT_OK;
}

// Checks a row of an agent of the reserved class. It has a single run of inserts, which may have
// been cut at the ends of pages of text.
static bool reserved_is_valid(const struct agent *agent, const struct op *op)
{
    if (rga_is_initial_payload(op_kind(op)))
        return op->seq == 0;
    return op_kind(op) == WEFT_RUN_INSERT && !op_flag(op) && !op_behind(op) &&
           (op->seq == 0 || (op->target_agent == op->agent && op->target_seq == op->seq - 1 &&
                             op->lamport == agent->lamport + 1));
}

static bool load_insert(struct rga_load *load, struct op *op, uint32_t row)
{
    uint32_t length = op_length(op);
    uint32_t iv = load->elements;
    if (length > load->elements_max - iv ||
        (iv & (TEXT_PAGE_ELEMENTS - 1)) + length > TEXT_PAGE_ELEMENTS)
        return false;
    load->elements = iv + length;
    load->parts[row] = (struct rga_load_part){iv, iv + length, BTREE_NONE};
    load->inserts[load->insert_count++] = row;
    op->iv = iv;
    struct op_key id = op_key(op->lamport, op->agent);
    if (op->target_agent == OP_NONE) {
        if (op_flag(op))
            return false; // the root has no left children
        op->keys = rga_keys(id, op->bits, NULL, 0);
        return true;
    }
    const struct op *parent = &load->rows[op->target_agent];
    uint32_t from = op->target_seq;
    if (op->target_agent >= row || op_kind(parent) != WEFT_RUN_INSERT || from >= op_length(parent))
        return false;
    uint32_t offset = op_flag(op) ? from : op_length(parent) - 1 - from;
    op->target_agent = parent->agent;
    op->target_seq = parent->seq + offset;
    op->keys = rga_keys(id, op->bits, parent, offset);
    return parent->lamport + offset < op->lamport;
}

// Remembers a row. Its targets are checked when all rows are there.
static bool put_off(struct rga_load *load, uint32_t row, uint32_t target)
{
    if (!memory_grow(&load->rga->allocator, (void **)&load->late, &load->late_capacity,
                     load->late_count + UINT64_C(1), sizeof(load->late[0])))
        return false;
    load->late[load->late_count++] = (struct rga_load_late){row, target};
    return true;
}

// Loads a delete or an undelete. Usually all targets are in one row, and then this is all there is
// to do.
static enum weft_status load_targets(struct rga_load *load, struct op *op, uint32_t kind,
                                     uint32_t row)
{
    uint32_t target_row = op->target_agent;
    const struct op *target = &load->rows[target_row];
    uint32_t length = op_length(op);
    uint32_t from = op->target_seq;
    if (target_row >= row || op_kind(target) != kind || from >= op_length(target) ||
        (op_flag(op) && (kind != WEFT_RUN_INSERT || length == 1)))
        return WEFT_MALFORMED;

    uint32_t rest = op_length(target) - from; // atoms from there to the other end
    uint32_t offset = op_flag(op) ? rest - 1 : from;
    op->target_agent = target->agent;
    op->target_seq = target->seq + offset;

    // Compares Lamport times. Upwards, each atom is equally far from its target. Downwards, the
    // first is the nearest.
    if (target->lamport + offset >= op->lamport)
        return WEFT_MALFORMED;

    if (length > rest) {
        if (op_flag(op) && length - 1 > op->target_seq)
            return WEFT_MALFORMED;
        return put_off(load, row, target_row) ? WEFT_OK : WEFT_NO_MEMORY;
    }

    if (kind == WEFT_RUN_INSERT) {
        uint32_t first = target->iv + (op_flag(op) ? rest - length : from);
        bits_set(load->deleted, first, first + length);
    }
    return WEFT_OK;
}

enum weft_status rga_load_rows(struct rga_load *load, uint32_t count)
{
    struct rga *rga = load->rga;
    uint32_t row = load->row_count;
    uint32_t end = row + count;
    struct agent *agent = load->agent;

    // Targets may be anywhere in the log, so all of them are prefetched first.
    for (uint32_t i = row; row > RGA_LOAD_NEAR && i < end; i++)
        __builtin_prefetch(&load->rows[load->rows[i].target_agent]);

    for (struct op *op = &load->rows[row]; row < end; row++, op++) {
        if (row == 0 || op->agent != op[-1].agent) {
            agent = agents_at(&rga->agents, op->agent);
            load->stretches[op->agent]++;
        }

        uint32_t length = op_length(op);
        uint64_t last = (uint64_t)op->lamport + length - 1;
        // An agent's Lamport times ascend, so each is greater than its seq.
        if (op->lamport <= agent->lamport || last > OP_LAMPORT_MAX)
            return WEFT_MALFORMED;

        op->seq = agent->next;
        enum weft_status status = WEFT_OK;
        if (op_kind(op) == WEFT_RUN_INSERT) {
            if (!load_insert(load, op, row))
                return WEFT_MALFORMED;
        } else if (op_kind(op) == WEFT_RUN_DELETE) {
            status = load_targets(load, op, WEFT_RUN_INSERT, row);
        } else if (op_kind(op) == WEFT_RUN_UNDELETE) {
            status = load_targets(load, op, WEFT_RUN_DELETE, row);
            load->undeletes = true;
        }
        if (status != WEFT_OK)
            return status;

        if (rga_is_reserved(agent->id)) {
            if (!reserved_is_valid(agent, op))
                return WEFT_MALFORMED;
            load->reserved = true;
        }

        agent->next += length;
        agent->lamport = (uint32_t)last;
    }

    load->agent = agent;
    load->row_count = end;
    rga->log.ops.count = end;
    return WEFT_OK;
}

// ------------------------------------------------------------------------- when all rows are there

// Finds the row that holds an atom. It is usually `row` or a row near it.
static const struct op *find_near(struct rga_load *load, const struct op *row, uint32_t agent,
                                  uint32_t seq)
{
    int step = seq < row->seq ? -1 : 1;
    for (int i = 0; i < LATE_STEPS; i++) {
        if (op_holds(row, agent, seq))
            return row;
        if (row == load->rows || row == &load->rows[load->row_count - 1])
            break;
        row += step;
    }
    return oplog_at(&load->rga->log, oplog_find(&load->rga->log, agent, seq));
}

// Checks targets in several rows. All of them must stand before the row that names them. Marks the
// elements that it deletes, unless there are `many` deletes: then find_deleted() does that.
static bool load_late(struct rga_load *load, struct rga_load_late late, bool many)
{
    const struct op *op = &load->rows[late.row];
    const struct op *row = &load->rows[late.target];
    uint32_t agent = op->target_agent;
    uint32_t left = op_length(op);
    uint32_t seq = op->target_seq; // the next one, upwards or downwards
    if (!op_flag(op) && left > agents_at(&load->rga->agents, agent)->next - seq)
        return false;

    if (many && op_kind(op) == WEFT_RUN_DELETE) {
        uint32_t last = op_flag(op) ? seq : seq + left - 1;
        return oplog_find(&load->rga->log, agent, last) < late.row &&
               rga_delete_is_valid(load->rga, op);
    }

    while (left > 0) {
        load->rga->visited++;
        row = find_near(load, row, agent, seq);
        uint32_t count = op_flag(op) ? seq - row->seq + 1 : op_seq_end(row) - seq;
        if (count > left)
            count = left;
        uint32_t first = op_flag(op) ? seq - (count - 1) : seq;
        struct rga_targets piece = {row, first, first + count};
        if (row >= op || !rga_piece_is_valid(op, &piece))
            return false;

        if (op_kind(op) == WEFT_RUN_DELETE) {
            uint32_t iv = row->iv + (first - row->seq);
            bits_set(load->deleted, iv, iv + count);
        }
        seq = op_flag(op) ? first - 1 : first + count;
        left -= count;
    }
    return true;
}

// Marks elements [seq, end) of an agent as deleted.
static void mark_range(struct rga *rga, uint64_t *bits, uint32_t agent, uint32_t seq, uint32_t end)
{
    while (seq < end) {
        struct rga_targets piece = rga_targets_at(rga, agent, seq, end);
        uint32_t iv = piece.op->iv + (seq - piece.op->seq);
        bits_set(bits, iv, iv + (piece.end - seq));
        seq = piece.end;
    }
}

void rga_mark_deleted(struct rga *rga, uint64_t *bits)
{
    const struct ordmap *deletes = &rga->delete_counts.deletes;
    struct ordmap_at next;
    for (struct ordmap_at at = ordmap_first(deletes); at.node != ORDMAP_NONE; at = next) {
        next = ordmap_next(deletes, at);
        if (ordmap_value(deletes, at) == 0)
            continue;
        // Each delete has a step at its end.
        mark_range(rga, bits, (uint32_t)(ordmap_key(deletes, at) >> 32),
                   (uint32_t)ordmap_key(deletes, at), (uint32_t)ordmap_key(deletes, next));
    }
}

// Finds the deleted elements when some deletes are cancelled, or when there are many.
static bool find_deleted(struct rga_load *load)
{
    if (!rga_keep_delete_counts(load->rga))
        return false;
    memset(load->deleted, 0, bits_size(load->elements));
    rga_mark_deleted(load->rga, load->deleted);
    return true;
}

enum weft_status rga_load_rows_end(struct rga_load *load)
{
    struct rga *rga = load->rga;
    if (load->elements != load->elements_max)
        return WEFT_MALFORMED;
    rga->authors = rga->agents.pool.count;
    for (uint32_t i = 0; i < rga->authors; i++) {
        const struct agent *agent = agents_at(&rga->agents, i);
        if (agent->next == 0)
            return WEFT_MALFORMED;
        rga->log.atoms += agent->next;
        if (agent->lamport > rga->lamport)
            rga->lamport = agent->lamport;
    }
    if (!oplog_load_starts(&rga->log, load->stretches, rga->agents.pool.count))
        return WEFT_NO_MEMORY;
    bool many = load->late_count > 0 && rga_has_many_deletes(rga, load->elements, 0);
    if (many && !rga_index_others(rga, 0))
        return WEFT_NO_MEMORY;
    for (uint32_t i = 0; i < load->late_count; i++)
        if (!load_late(load, load->late[i], many))
            return WEFT_MALFORMED;
    if ((load->undeletes || many) && !find_deleted(load))
        return WEFT_NO_MEMORY;
    return WEFT_OK;
}
