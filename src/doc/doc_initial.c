// SPDX-License-Identifier: MIT
// Creates a document with an initial text. Everyone who does so gets the same operations.
#include "base/utf8.h"
#include "doc/doc_impl.h"

static_assert(RGA_INITIAL_SIZE_MAX == WEFT_INITIAL_RUN_BYTES, "the public header names it");

// Returns the longest start of `text` that fits into one run: whole characters, at most
// RGA_INITIAL_SIZE_MAX bytes.
static struct span first_block(struct span text)
{
    if (text.size <= RGA_INITIAL_SIZE_MAX)
        return text;
    size_t size = RGA_INITIAL_SIZE_MAX;
    while ((text.data[size] & 0xc0) == 0x80)
        size--;
    return (struct span){text.data, size};
}

static enum weft_status reserve(struct rga *rga, uint64_t atoms, struct span text)
{
    struct utf8_counts counts;
    if (!utf8_count(&counts, text))
        return WEFT_MALFORMED;
    if (rga->log.atoms != atoms)
        return WEFT_CONFLICT;
    uint64_t blocks = 0;
    for (struct span rest = text; rest.size > 0; blocks++) {
        size_t size = first_block(rest).size;
        rest = (struct span){rest.data + size, rest.size - size};
    }
    if (atoms + counts.scalars > rga->limits.elements_max ||
        blocks > rga->limits.agents_max - rga->agents.pool.count)
        return WEFT_LIMIT;
    struct rga_need need = {
        .runs = blocks,
        .elements = counts.scalars,
        .bytes = text.size,
        .agents = blocks,
        .stretches = blocks,
    };
    return rga_reserve(rga, &need) ? WEFT_OK : WEFT_NO_MEMORY;
}

// Adds initial text after the element `last`. The document must have exactly `length` operations.
static enum weft_status add(struct weft_doc *doc, struct weft_id last, uint64_t length,
                            struct span rest)
{
    struct rga *rga = doc_rga(doc);
    enum weft_status status = reserve(rga, length, rest);
    if (status != WEFT_OK)
        return status;
    struct weft_run run = {.kind = WEFT_RUN_INSERT, .lamport = length + 1, .target = last};
    while (rest.size > 0) {
        struct span block = first_block(rest);
        struct utf8_counts counts;
        uint32_t atoms;
        struct weft_id missing;
        if (!utf8_count(&counts, block))
            return WEFT_MALFORMED;
        run.agent = rga_initial_agent(rga, run.target, run.lamport, block);
        run.length = (uint32_t)counts.scalars;
        run.text = block.data;
        run.text_size = block.size;
        if (rga_apply(rga, &run, &atoms, &missing) != RGA_APPLIED)
            return WEFT_CONFLICT; // two blocks with one id: the hash collided
        parking_wake(&rga->parking, run.agent, run.length);
        run.target = (struct weft_id){run.agent, run.length - 1};
        run.lamport += run.length;
        rest = (struct span){rest.data + block.size, rest.size - block.size};
    }
    struct weft_apply_result result = {0};
    doc_unpark(doc, &result);
    text_trim(&rga->text);
    return WEFT_OK;
}

enum weft_status weft_doc_insert_initial(struct weft_doc *doc, const uint8_t *text,
                                         size_t text_size)
{
    return add(doc, WEFT_ID_ROOT, 0, (struct span){text, text_size});
}

enum weft_status weft_doc_append_initial(struct weft_doc *doc, const uint8_t *text,
                                         size_t text_size)
{
    uint64_t length = weft_doc_length(doc, WEFT_SCALARS);
    struct weft_id last = WEFT_ID_ROOT;
    if (length > 0 && (weft_doc_id_at(&last, doc, WEFT_SCALARS, length - 1) != WEFT_OK ||
                       !(last.agent & WEFT_AGENT_RESERVED_BIT)))
        return WEFT_CONFLICT;
    return add(doc, last, length, (struct span){text, text_size});
}
