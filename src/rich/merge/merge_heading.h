// SPDX-License-Identifier: MIT
// Finds the Markdown heading with which an addition to a plain text begins. As in CommonMark:
//
//   headings      "## Monday"   "   # Monday #"   "Monday\n------"
//   no headings   "#include"    "#tag"            "    # indented"    "# comment" in fenced code
//
// This is no parser. It misses headings in quotes, and underlined ones of several lines.
// May include: base.
#ifndef WEFT_RICH_MERGE_HEADING_H
#define WEFT_RICH_MERGE_HEADING_H

#include "base/bytes.h"

struct merge_heading {
    size_t level;      // 1 to 6; 0: there is no heading
    struct span title; // borrowed from the text
};

/// Knows whether a place in one text is in fenced code. Zero it before its first use.
struct merge_heading_finder {
    size_t at;         // it has read the lines before this byte
    struct span fence; // that has opened the code there; empty: there is no code
};

/// Returns the heading with which the bytes [start, end) of a text begin, after any empty lines.
/// @param start Not less than in the finder's previous call.
/// Cost: O(end - start), and O(text) for all calls together.
struct merge_heading merge_heading_find(struct merge_heading_finder *finder, struct span text,
                                        size_t start, size_t end);

/// Returns the rank (rich/merge/merge.h) of the line that begins at `start`, which is not blank.
/// Cost, and the order of calls: as merge_heading_find().
uint32_t merge_heading_rank(struct merge_heading_finder *finder, struct span text, size_t start);

/// Returns a text without the spaces, tabs and line breaks at its ends.
struct span merge_heading_trim(struct span text);

#endif
