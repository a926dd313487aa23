// SPDX-License-Identifier: MIT
// A document's operations in canonical order: the same however a replica stores or received them.
// Atoms are joined into the longest possible runs, sorted by (Lamport time, agent), which is a
// causal order.
// May include: weft/.
#ifndef WEFT_PROGRAMS_CLI_CANONICAL_ORDER_H
#define WEFT_PROGRAMS_CLI_CANONICAL_ORDER_H

#include <stddef.h>
#include <stdint.h>

#include <weft/doc.h>

/// A run. Like struct weft_run, but its text is in the history's pool.
struct canonical_order_run {
    uint8_t kind;
    bool left;
    bool behind;
    bool backward;
    uint64_t length;
    uint64_t agent;
    uint64_t seq;
    uint64_t lamport;
    struct weft_id target;
    size_t text_offset;
    size_t text_size;
};

struct canonical_order {
    const struct weft_doc *doc;       // borrowed
    struct canonical_order_run *runs; // in `list`
    size_t count;
    struct weft_buffer list;
    struct weft_buffer text;
    struct weft_buffer pieces; // where the inserted elements are in `text`, sorted by id
};

/// Builds the history of a document. Always call canonical_order_finish() afterwards.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(runs x log runs + text).
WEFT_MUST_USE enum weft_status canonical_order_init(struct canonical_order *history,
                                                    const struct weft_doc *doc);
void canonical_order_finish(struct canonical_order *history);

/// Appends the text that a run of deletes removed, as UTF-8 in the order in which it was written.
/// Text that has been collected is left out.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status canonical_order_deleted_text(struct weft_buffer *out,
                                                            const struct canonical_order *history,
                                                            const struct canonical_order_run *run);

/// One atom of a run. `text` belongs to an inserted element.
struct canonical_order_atom {
    uint8_t kind;
    bool left;
    bool behind;
    uint64_t lamport;
    struct weft_id id;
    struct weft_id target;
    const uint8_t *text;
    size_t text_size;
};

/// Finds the first difference between two histories, in causal order: an operation that differs, or
/// if there is none, one that only one of them has.
/// @param a_out, b_out What each has under that id; `kind` is UINT8_MAX if it has nothing. Texts
/// borrow from the histories.
/// @return false if the histories are equal.
bool canonical_order_difference(struct canonical_order_atom *a_out,
                                struct canonical_order_atom *b_out, const struct canonical_order *a,
                                const struct canonical_order *b);

/// Returns "insert", "delete", ... Static.
const char *canonical_order_kind(uint8_t kind);

#endif
