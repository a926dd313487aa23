// SPDX-License-Identifier: MIT
// Shows a difference to people: the changed lines, with three lines around them. Deleted text is
// marked [-...-] and inserted text {+...+}. A deleted or inserted line break is written as \n in
// its mark.
//
//   @@ line 12, now 14 @@
//   a line as it was
//   the [-old-]{+new+} word
//
// Deleted text comes before the text that replaces it, whatever their order in the document. By
// words, a changed word is shown as a whole, and adjacent changed words as one. Otherwise each
// character is marked by itself. May include: base/bytes.h, weft/.
#ifndef WEFT_PROGRAMS_CLI_DIFF_TEXT_H
#define WEFT_PROGRAMS_CLI_DIFF_TEXT_H

#include <weft/history.h>

/// How to show a difference.
struct diff_style {
    bool words;  // by words
    bool colour; // instead of marks
};

/// By words: the part of a line that has not been written yet, as it was before and after.
struct diff_word {
    struct weft_buffer before;
    struct weft_buffer after;
    bool changed;
};

enum { DIFF_CONTEXT = 3 }; // lines before and after a changed one

struct diff_line {
    struct weft_buffer text; // including marks
    uint64_t before;         // its line number in the old text, from 1
    uint64_t after;
    bool changed;
};

struct diff_text {
    struct diff_style style;
    struct weft_buffer came;                  // inserted since the last text that is in both
    struct diff_word group;                   // adjacent changed words
    struct weft_buffer gap;                   // the space after them
    struct diff_word word;                    // the incomplete word
    struct diff_line lines[DIFF_CONTEXT + 1]; // the last lines not shown, then the incomplete one
    uint32_t count;                           // lines before the incomplete one
    uint32_t more;                            // unchanged lines still to show
    uint64_t before;                          // number of the current line in the old text
    uint64_t after;
    enum weft_diff_kind mark; // the open mark in the incomplete line
    bool skipped;             // lines were skipped since the last shown one
    bool any;                 // a line has been shown
    bool failed;              // memory ran out
};

void diff_text_init(struct diff_text *diff, struct diff_style style);
/// Prints as much as possible on stdout.
/// @return false if memory ran out.
bool diff_text_span(struct diff_text *diff, const struct weft_diff_span *span);
/// Prints the last line if necessary.
/// @return false if memory ran out earlier.
bool diff_text_finish(struct diff_text *diff);

#endif
