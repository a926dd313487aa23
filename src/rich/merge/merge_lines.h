// SPDX-License-Identifier: MIT
// Pairs the lines of a merge's base with those of each side, wherever they have gone. The method is
// that of P. Heckel, "A Technique for Isolating Differences Between Files", CACM 21(4), 1978:
//
//   base           side           1. A line that each text has once is an anchor. So is a changed
//   ## School --.  ## Bakery         one that has kept two thirds of its text.
//   Owner: Ada   \ Owner: Ada     2. As many anchors as possible stay. The others have moved.
//   ## Bakery     `## School      3. A line that repeats goes with the anchor above it, or else
//   Owner: Ada     Owner: Ada        with the one below. An item of a list takes only its children.
//
// May include: base, rich/merge/merge.h.
#ifndef WEFT_RICH_MERGE_LINES_H
#define WEFT_RICH_MERGE_LINES_H

#include "rich/merge/merge.h"

enum merge_fate : uint8_t { MERGE_UNPAIRED, MERGE_STAYS, MERGE_MOVED };

/// A line of one text. The arrays have an entry for each side; a side's own lines use only its own.
struct merge_line {
    int32_t start, end; // in bytes, without its "\n"
    uint32_t hash;
    uint32_t rank;                      // see MERGE_RANK_TEXT
    int32_t partner[MERGE_SIDES];       // the index of its line in the other text, if it is paired
    enum merge_fate fate[MERGE_SIDES];  // for the lines of both texts
    bool is_unique[MERGE_SIDES];        // base: each of the two texts has this line once
    bool is_absent[MERGE_SIDES];        // the other text has no equal line
    bool is_tied[MERGE_SIDES];          // base: one edit of that side has it and the line above
    int32_t run[MERGE_SIDES], position; // base: for rich/merge/merge_moves.c
};

/// The lines of a text. The first and the last one stand for its ends, and always stay. They are
/// empty, except that the first line of rich text has whatever precedes its first "\n".
struct merge_lines {
    struct span text;
    struct weft_buffer buffer;
    struct merge_line *all;
    int32_t count;
};

/// Splits and pairs the texts. If they have too many lines, all counts stay 0.
/// @param lines Indexed like the texts of a merge. Only their buffers are initialized.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(size), and at most about 60 ms more.
WEFT_MUST_USE enum weft_status merge_lines_pair(struct merge_lines lines[MERGE_TEXTS],
                                                const struct merge_input *input);

#endif
