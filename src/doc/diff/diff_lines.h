// SPDX-License-Identifier: MIT
// Divides two texts at the lines that occur exactly once in each of them. This is for differences
// that are too large to be found character by character.
//
//        old ->                       A line that is unique in both texts is an anchor (the
//   new  +---+------+                 "patience diff" of B. Cohen). Of all anchors, the heaviest
//    |   |gap|      |                 chain in the same order in both texts is kept. Weight
//    v   +---\      |                 counts characters, not lines. The text between two of its
//        |    \-----+                 lines is a gap.
//        |    | gap |                 Lines are grouped by sorting their hashes. Different lines
//        +----+-----+                 with the same hash lose their anchors, but cost no time.
//
// May include: base, weft/memory.h.
#ifndef WEFT_DOC_DIFF_LINES_H
#define WEFT_DOC_DIFF_LINES_H

#include <stddef.h>
#include <stdint.h>

#include <weft/memory.h>

/// A part of the edit graph: old scalars [old_start, old_end) compared with new ones.
struct diff_box {
    int32_t old_start, old_end;
    int32_t new_start, new_end;
};

/// Two texts in scalars of `width` bytes each: 1, or 4 in the machine's byte order. Borrowed.
struct diff_pair {
    const uint8_t *old_scalars;
    const uint8_t *new_scalars;
    size_t width;
    bool are_lines; // each scalar stands for a whole line
};

/// The gaps that have not been returned yet. All zero means none.
struct diff_lines {
    void *memory; // holds everything below
    size_t memory_size;
    const int32_t *old_starts; // start of each line, and the end of the last one
    const int32_t *new_starts;
    const int32_t *partner;  // the new line that is equal to an old one, or -1
    const int32_t *previous; // the old line before this one in the chain, or -1
    int32_t anchor;          // the old line before the next gap, or -1
    struct diff_box rest;    // everything before the last returned gap
    int64_t gap_scalars;     // in all gaps of both texts
    int64_t work;            // their part of the total work; 1 is about 1 ns
};

/// Finds the gaps of a box. There are none if no line is an anchor, or if there are too many lines.
/// @param lines All zero; the caller calls diff_lines_finish().
/// @return false if memory runs out; `lines` is unchanged then. Cost: O(size + lines log lines).
bool diff_lines_find(struct diff_lines *lines, const struct weft_allocator *allocator,
                     struct diff_pair texts, struct diff_box box);
void diff_lines_finish(struct diff_lines *lines, const struct weft_allocator *allocator);

/// Returns the gaps from the end to the start. They may be empty.
/// @return false if none is left.
bool diff_lines_next(struct diff_lines *lines, struct diff_box *gap_out);

#endif
