// SPDX-License-Identifier: MIT
// Drops the text of deleted elements. The elements and their ids stay. Each part of an agent's
// atoms that loses text keeps a hash of its text (crdt/sums.h). The functions first find
// everything, then reserve memory, and then make the changes.
#include <string.h>

#include "base/bits.h"
#include "crdt/chain.h"
#include "crdt/filter.h"
#include "crdt/rga_impl.h"

// Less text than this stays if it would need a hash of its own, because the hash takes as much
// room.
enum { PART_BYTES_MIN = 64 };

struct new_sum {
    struct sums_part part;
    uint8_t hash[HASH_SIZE];
};

struct collect {
    struct rga *rga;
    uint64_t *bits;          // per element: drop its text
    struct weft_buffer sums; // struct new_sum each
    struct rga_collected collected;
};

// ------------------------------------------------------------------------------------- hidden text

static void mark(struct rga *rga, uint64_t *bits, struct covers_range elements, bool value)
{
    while (elements.first < elements.end) {
        struct rga_targets piece =
            rga_targets_at(rga, elements.agent, elements.first, elements.end);
        uint32_t iv = piece.op->iv + (piece.first - piece.op->seq);
        if (value)
            bits_set(bits, iv, iv + (piece.end - piece.first));
        else
            bits_clear(bits, iv, iv + (piece.end - piece.first));
        elements.first = piece.end;
    }
}

static void mark_hidden(struct collect *collect)
{
    const struct tree *tree = &collect->rga->tree;
    for (uint32_t i = tree->first; i != TREE_NONE; i = tree_leaf(tree, i)->next) {
        const struct tree_leaf *leaf = tree_leaf(tree, i);
        for (uint32_t slot = 0; slot < leaf->count; slot++)
            if (!leaf_visible(leaf, slot))
                bits_set(collect->bits, leaf->iv[slot], leaf->iv[slot] + leaf_length(leaf, slot));
    }
}

// Keeps all text that was ever undeleted. Whoever has an undelete must be able to send its text to
// others that lack it.
static void spare_undeleted(struct collect *collect)
{
    struct rga *rga = collect->rga;
    for (uint32_t row = 0; row < rga->log.ops.count; row++) {
        const struct op *op = oplog_at(&rga->log, row);
        if (op_kind(op) != WEFT_RUN_UNDELETE)
            continue;
        uint32_t end = op->target_seq + op_length(op);
        for (uint32_t seq = op->target_seq; seq < end;) {
            struct rga_targets piece = rga_targets_at(rga, op->target_agent, seq, end);
            mark(rga, collect->bits, rga_deleted_range(piece.op, piece.first, piece.end), false);
            seq = piece.end;
        }
    }
}

// ------------------------------------------------------------------------------------------- parts

// Counts the elements of one row that have text to drop.
static void count_row(struct collect *collect, uint32_t iv, uint32_t length)
{
    const struct text *text = &collect->rga->text;
    for (uint32_t end = iv + length; iv < end;) {
        uint32_t here = bits_alike(collect->bits, iv, end);
        bool to_go = bits_at(collect->bits, iv);
        for (uint32_t piece; here > 0; iv += piece, here -= piece) {
            bool gone;
            piece = text_alike(text, iv, here, &gone);
            if (!to_go || gone)
                continue;
            collect->collected.elements += piece;
            collect->collected.bytes += text_weigh(text, iv, piece).units[WEFT_UTF8];
        }
    }
}

// Calls count_row() for the elements of a part, or keeps their text.
static void visit_part(struct collect *collect, uint32_t agent, uint32_t seq, uint32_t end,
                       bool count)
{
    struct rga *rga = collect->rga;
    while (seq < end) {
        struct rga_targets piece = rga_targets_at(rga, agent, seq, end);
        uint32_t iv = piece.op->iv + (seq - piece.op->seq);
        uint32_t length = piece.end - seq;
        seq = piece.end;
        if (op_kind(piece.op) != WEFT_RUN_INSERT)
            continue;
        if (count)
            count_row(collect, iv, length);
        else
            bits_clear(collect->bits, iv, iv + length);
    }
}

// Decides whether a part loses text. All of its atoms are here.
static bool take_part(struct collect *collect, struct sums_part part)
{
    struct rga_collected before = collect->collected;
    uint32_t end = sums_end(part);
    visit_part(collect, part.agent, part.first, end, true);
    bool lacks = rga_part_lacks(collect->rga, part);
    if (collect->collected.elements == before.elements ||
        (lacks && sums_find(&collect->rga->sums, part)))
        return true;
    struct new_sum sum = {.part = part};
    if (collect->collected.bytes - before.bytes < PART_BYTES_MIN ||
        !chain_text(sum.hash, collect->rga, part)) {
        visit_part(collect, part.agent, part.first, end, false);
        collect->collected = before;
        return true;
    }
    return weft_buffer_append(&collect->sums, &sum, sizeof(sum)) == WEFT_OK;
}

static bool take_agent(struct collect *collect, uint32_t agent)
{
    const struct agent *entry = agents_at(&collect->rga->agents, agent);
    uint32_t seq = 0;
    // The id of such an agent is a hash of its text.
    if (rga_is_reserved(entry->id)) {
        visit_part(collect, agent, 0, entry->next, false);
        return true;
    }
    for (; entry->next - seq >= SUMS_CHUNK_ATOMS; seq += SUMS_CHUNK_ATOMS)
        if (!take_part(collect, (struct sums_part){agent, seq, true}))
            return false;
    for (; entry->next - seq >= SUMS_BLOCK_ATOMS; seq += SUMS_BLOCK_ATOMS)
        if (!take_part(collect, (struct sums_part){agent, seq, false}))
            return false;
    visit_part(collect, agent, seq, entry->next, false);
    return true;
}

static bool find(struct collect *collect, const struct filter *filter)
{
    struct rga *rga = collect->rga;
    memset(collect->bits, 0, bits_size(rga->text.length));
    if (filter->now)
        mark_hidden(collect);
    else
        memcpy(collect->bits, filter->hidden, bits_size(rga->text.length));
    spare_undeleted(collect);
    for (uint32_t agent = 0; agent < rga->agents.pool.count; agent++)
        if (!take_agent(collect, agent))
            return false;
    return true;
}

static bool drop(struct collect *collect)
{
    const struct new_sum *sums = (const void *)collect->sums.data;
    size_t count = collect->sums.size / sizeof(*sums);
    if (collect->collected.elements == 0)
        return true;
    if (!sums_reserve(&collect->rga->sums, count) || !text_drop(&collect->rga->text, collect->bits))
        return false;
    for (size_t i = 0; i < count; i++)
        sums_set(&collect->rga->sums, sums[i].part, sums[i].hash);
    rga_trim(collect->rga);
    return true;
}

enum weft_status rga_collect(struct rga *rga, const struct filter *filter,
                             struct rga_collected *collected_out)
{
    struct collect collect = {.rga = rga};
    size_t size = bits_size(rga->text.length);
    collect.bits = memory_alloc(&rga->allocator, size);
    if (!collect.bits)
        return WEFT_NO_MEMORY;
    weft_buffer_init(&collect.sums, &rga->allocator);
    bool done = find(&collect, filter) && drop(&collect);
    if (done)
        *collected_out = collect.collected;
    weft_buffer_finish(&collect.sums);
    memory_free(&rga->allocator, collect.bits, size);
    return done ? WEFT_OK : WEFT_NO_MEMORY;
}

// ------------------------------------------------------------------------------------ missing text

// Visits ranges of elements that have neither text nor a mark.
static bool visit_unmarked(const struct text *text, const uint64_t *bits,
                           bool (*visit)(void *context, uint32_t iv, uint32_t length),
                           void *context)
{
    for (uint32_t iv = 0, piece; iv < text->length; iv += piece) {
        bool gone;
        uint32_t page_end = (iv | (TEXT_PAGE_ELEMENTS - 1)) + 1;
        uint32_t end = page_end < text->length ? page_end : text->length;
        piece = text_alike(text, iv, end - iv, &gone);
        for (uint32_t at = iv, here; gone && at < iv + piece; at += here) {
            here = bits_alike(bits, at, iv + piece);
            if (!bits_at(bits, at) && !visit(context, at, here))
                return false;
        }
    }
    return true;
}

bool rga_visit_lacking(struct rga *rga, bool (*visit)(void *context, uint32_t iv, uint32_t length),
                       void *context)
{
    if (rga->complete || rga->text.gone == 0)
        return true;
    size_t size = bits_size(rga->text.length);
    uint64_t *bits = memory_alloc(&rga->allocator, size);
    if (!bits)
        return false;
    memset(bits, 0, size);
    // No undelete can name elements without text, so one delete hides them for good.
    for (uint32_t row = 0; row < rga->log.ops.count; row++) {
        const struct op *op = oplog_at(&rga->log, row);
        if (op_kind(op) == WEFT_RUN_DELETE)
            mark(rga, bits, rga_deleted_range(op, op->seq, op_seq_end(op)), true);
    }
    bool all = visit_unmarked(&rga->text, bits, visit, context);
    memory_free(&rga->allocator, bits, size);
    return all;
}

static bool count_range(void *context, uint32_t iv, uint32_t length)
{
    uint64_t *count = context;
    (void)iv;
    *count += length;
    return true;
}

bool rga_count_lacking(struct rga *rga, uint64_t *count_out)
{
    *count_out = 0;
    if (!rga_visit_lacking(rga, count_range, count_out))
        return false;
    rga->complete = *count_out == 0;
    return true;
}

static bool keep_range(void *context, uint32_t iv, uint32_t length)
{
    struct rga_load_range range = {iv, length};
    return weft_buffer_append(context, &range, sizeof(range)) == WEFT_OK;
}

// Converts ascending ranges of iv to elements of their agents.
static bool name_elements(struct weft_buffer *elements, const struct rga *rga,
                          const struct weft_buffer *ranges)
{
    const struct rga_load_range *range = (const void *)ranges->data;
    const struct rga_load_range *end = range + ranges->size / sizeof(*range);
    for (uint32_t row = 0; range < end; row++) {
        const struct op *op = oplog_at(&rga->log, row);
        if (op_kind(op) != WEFT_RUN_INSERT)
            continue;
        uint32_t op_end = op->iv + op_length(op);
        while (range < end && range->iv < op_end) {
            uint32_t first = range->iv > op->iv ? range->iv : op->iv;
            uint32_t range_end = range->iv + range->length;
            uint32_t last = range_end < op_end ? range_end : op_end;
            struct covers_range piece = {op->agent, op->seq + (first - op->iv),
                                         op->seq + (last - op->iv)};
            if (weft_buffer_append(elements, &piece, sizeof(piece)) != WEFT_OK)
                return false;
            if (range_end > op_end)
                break;
            range++;
        }
    }
    return true;
}

enum weft_status rga_delete_lacking(struct rga *rga)
{
    struct weft_buffer ranges;
    struct weft_buffer elements;
    uint64_t atoms;
    if (rga->local == AGENT_NONE)
        return WEFT_INVALID;
    if (!rga_count_lacking(rga, &atoms))
        return WEFT_NO_MEMORY;
    if (atoms > OP_LAMPORT_MAX - rga->lamport)
        return WEFT_LIMIT;
    weft_buffer_init(&ranges, &rga->allocator);
    weft_buffer_init(&elements, &rga->allocator);
    bool found =
        rga_visit_lacking(rga, keep_range, &ranges) && name_elements(&elements, rga, &ranges);
    const struct covers_range *element = (const void *)elements.data;
    struct rga_need need = {.runs = elements.size / sizeof(*element), .stretches = 1};
    found = found && rga_reserve(rga, &need);
    for (uint64_t i = 0; found && i < need.runs; i++) // they are hidden already
        rga_append_inverse(rga, WEFT_RUN_DELETE, element[i]);
    rga->complete |= found;
    weft_buffer_finish(&ranges);
    weft_buffer_finish(&elements);
    return found ? WEFT_OK : WEFT_NO_MEMORY;
}

static bool undelete_has_text(struct rga *rga, const struct op *op)
{
    struct rga_named named = rga_named_make(op, 0, op_length(op));
    for (uint32_t iv, length; rga_named_next(rga, &named, &iv, &length);)
        if (text_lacks(&rga->text, iv, length))
            return false;
    return true;
}

bool rga_gone_is_sound(struct rga *rga)
{
    for (uint32_t row = 0; row < rga->log.ops.count; row++) {
        const struct op *op = oplog_at(&rga->log, row);
        if ((op_kind(op) == WEFT_RUN_INSERT && !rga_gone_is_hashed(rga, op)) ||
            (op_kind(op) == WEFT_RUN_UNDELETE && !undelete_has_text(rga, op)))
            return false;
    }
    for (size_t i = 0; i < rga->load_lacking_count; i++) {
        uint32_t iv = rga->load_lacking[i].iv;
        for (uint32_t end = iv + rga->load_lacking[i].length; iv < end; iv++)
            if (!text_lacks(&rga->text, iv, 1))
                return false;
    }
    return true;
}

bool rga_part_lacks(struct rga *rga, struct sums_part part)
{
    uint32_t next = agents_at(&rga->agents, part.agent)->next;
    uint32_t end = sums_end(part) < next ? sums_end(part) : next;
    for (uint32_t seq = part.first; seq < end && rga->text.gone > 0;) {
        struct rga_targets piece = rga_targets_at(rga, part.agent, seq, end);
        if (op_kind(piece.op) == WEFT_RUN_INSERT &&
            text_lacks(&rga->text, piece.op->iv + (seq - piece.op->seq), piece.end - seq))
            return true;
        seq = piece.end;
    }
    return false;
}

bool rga_has_text(struct rga *rga, struct covers_range elements)
{
    while (elements.first < elements.end && rga->text.gone > 0) {
        struct rga_targets piece =
            rga_targets_at(rga, elements.agent, elements.first, elements.end);
        if (text_lacks(&rga->text, piece.op->iv + (piece.first - piece.op->seq),
                       piece.end - piece.first))
            return false;
        elements.first = piece.end;
    }
    return true;
}
