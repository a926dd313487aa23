// SPDX-License-Identifier: MIT
// Finds the places where the two sides of a merge have changed the same words. It only reads.
//
//     base     Pay 120 euros    what both versions have
//     ours     Pay 150 euros
//     theirs   Pay 125 euros
//     merged   Pay 155 euros    nobody wrote this word
//
// The sequence is cut into *hunks*: at the spaces that both sides have kept, and at the line breaks
// of the base. There is a conflict if the merged text is that of neither side
//
// 1. in one hunk, unless each side has only contributed whole lines of its own;
// 2. in hunks that deleted line breaks have joined, with the same exception; or
// 3. in two neighbouring hunks in which the sides agree, so that one change was applied twice.
//
// Plain text does not record moves. There it is a conflict too if one side has deleted in a passage
// that the other has deleted and inserted again, because the copy lacks that deletion.
//
// In rich text, new text in a block that the other side has deleted is a conflict too.
// rich/rich_conflicts.h adds the conflicts of moves.
// See docs/decisions/merging.md#conflicts. May include: base, weft/.
#ifndef WEFT_DOC_HISTORY_CONFLICTS_H
#define WEFT_DOC_HISTORY_CONFLICTS_H

#include <weft/doc.h>

#include "base/bytes.h"

enum conflict_side { CONFLICT_OURS, CONFLICT_THEIRS, CONFLICT_SIDES };

/// [start, end) of the current text, in the unit of the search.
struct conflict_range {
    uint64_t start;
    uint64_t end;
};

/// A hunk that at least one side has changed. Its pointers are borrowed until the visitor returns.
struct conflict_hunk {
    bool is_conflict;
    struct conflict_range range; // may be empty
    struct weft_id first;        // its first element, or the line break right before that
    struct weft_id last;
    struct {
        struct span text; // what this side had there, as UTF-8
        bool has_changed;
        bool has_deleted;
        bool has_moved;
    } sides[CONFLICT_SIDES];
    const struct conflict_range *copies; // where the moved text is now, in the order of the text
    size_t copy_count;
};

struct conflict_search {
    const struct weft_doc *doc; // has both versions, and perhaps more
    enum weft_unit unit;
    struct span versions[CONFLICT_SIDES]; // untrusted
    /// Any status other than WEFT_OK ends the search. It must not change the document.
    enum weft_status (*visit)(void *context, const struct conflict_hunk *hunk);
    /// NULL for plain text. Returns whether a side has deleted the table cell of a line break.
    bool (*has_deleted_cell)(void *context, enum conflict_side side, struct weft_id line);
    void *context;
};

/// Visits the changed hunks in document order, whether or not they are conflicts. A conflict that
/// spans several hunks follows them.
/// @return WEFT_OK, WEFT_MALFORMED, WEFT_BEHIND, WEFT_NO_MEMORY, or the status of the visitor.
/// Cost: about three times that of weft_doc_text_at().
WEFT_MUST_USE enum weft_status conflicts_visit(const struct conflict_search *search);

/// Finds where the elements from `first` to `last` are in the current text.
/// @return false if they are not elements in document order.
bool conflicts_find_range(struct conflict_range *range_out, const struct conflict_search *search,
                          struct weft_id first, struct weft_id last);

#endif
