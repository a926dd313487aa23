// SPDX-License-Identifier: MIT
// Merges two texts that were made from the same base (docs/decisions/merging.md#two-steps).
//
//   base     Leave on Friday.     Price: 120      - boots
//   local    Leave on Saturday.   Price: 150      - red boots
//   remote   Leave on Saturday.   Price: 125      - boots and a map
//   merged   Leave on Saturday.   Price: 125 150  - red boots and a map
//
// First each side's moves are repeated in the other texts (rich/merge/merge_moves.h). Where the
// texts then change different lines, the result is that of diff3 and git. Elsewhere:
//
//   1. A word of the base stays if both texts have kept it.
//   2. Everything that either text has added is there, whole. What both have added is there once.
//      Beside a rewritten line, a new one may be there twice: see rich/merge/merge_check.h.
//      Additions that begin with different headings are different sections, so each keeps its
//      copy of a line, unless one has all lines of the other.
//   3. A space or a line break separates what would otherwise become a word that nobody wrote.
//
// There are no conflict markers. May include: base, weft/.
#ifndef WEFT_RICH_MERGE_H
#define WEFT_RICH_MERGE_H

#include <weft/memory.h>
#include <weft/status.h>

#include "base/bytes.h"

enum merge_side { MERGE_LOCAL, MERGE_REMOTE, MERGE_SIDES };
/// Indexes of the other texts of a merge.
enum { MERGE_RESULT = MERGE_SIDES, MERGE_BASE, MERGE_TEXTS };

/// The rank of a line says what it belongs to: the nearest line above it with a lower rank.
/// Headings have their levels, 1 to 6. Each step of indentation adds 2.
enum { MERGE_RANK_TEXT = 8, MERGE_RANK_ITEM, MERGE_RANK_BLANK = INT32_MAX - 1 };

static inline bool merge_rank_is_item(uint32_t rank)
{
    return rank >= MERGE_RANK_ITEM && rank % 2 == MERGE_RANK_ITEM % 2;
}

/// The texts to merge: borrowed, and valid UTF-8.
struct merge_input {
    struct span base;
    struct span texts[MERGE_SIDES];
    bool is_rich; // a line begins with its "\n"
    /// Returns the position in the remote text at which a byte of the local one already stands.
    /// That decides the order where nothing else does. NULL: the remote text comes first.
    /// Both positions are in the `texts` of the merge.
    int32_t (*locate)(void *context, int32_t local_at);
    /// Returns the rank of the line at a byte of a text. It is for lines with more than their text,
    /// any of which may have changed. NULL: the lines are read as Markdown.
    uint32_t (*rank)(void *context, size_t text, int32_t at);
    void *context;
};

/// Where a part of the result comes from. Positions are in bytes.
struct merge_piece {
    int32_t at; // in the result
    int32_t size;
    enum merge_side side;
    int32_t from; // in that side's text, as the merge has it
    int32_t twin; // in the other text, if both have added this; otherwise -1
};

/// A place that both sides have changed in different ways.
struct merge_overlap {
    int32_t at[MERGE_BASE]; // bytes into each side's input and the result; -1: it has no new words
    bool adds_lines;        // each side has inserted lines here, and has replaced no word
};

/// The result of a merge. It owns its buffers.
struct merge {
    bool has_moves;
    struct span texts[MERGE_TEXTS]; // the base and the sides, with all moves; else the input's
    struct weft_buffer reordered[MERGE_TEXTS], origins[MERGE_TEXTS]; // for those texts
    struct weft_buffer
        lines[MERGE_SIDES]; // struct diff_box each: the edits of lines in those texts
    struct weft_buffer text;
    /// struct merge_piece each, in order. Separators have none, nor has plain text with moves.
    struct weft_buffer pieces;
    struct weft_buffer overlaps; // struct merge_overlap each, in order
    uint32_t conflicts;          // one or more for each overlap
    bool has_shared_lines;       // both have changed the same lines or neighbours
    int64_t work;                // what may still be spent on comparing
};

/// @param allocator Copied; NULL means libc.
void merge_init(struct merge *merge, const struct weft_allocator *allocator);
void merge_finish(struct merge *merge);

/// Replaces the content of `merge`.
/// @return WEFT_OK, WEFT_LIMIT (a text has 512 MiB or more) or WEFT_NO_MEMORY.
/// Cost: O(size), and at most about 40 ms for comparing. Beyond that, edits get coarser. If
/// lines may have moved, it also costs as merge_lines_pair().
WEFT_MUST_USE enum weft_status merge_texts(struct merge *merge, const struct merge_input *input);

/// Converts a position in one of the `texts` of a merge to the one in its input. -1 stays.
/// @param size Lowered to the number of bytes that follow in both. May be NULL.
int32_t merge_origin(const struct merge *merge, size_t text, int32_t at, int32_t *size);

#define MERGE_TEXT_BYTES_MAX ((1U << 29) - 1)

#endif
