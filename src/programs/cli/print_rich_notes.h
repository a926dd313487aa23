// SPDX-License-Identifier: MIT
// The notes of a document (weft/rich.h) as rows for the commands that inspect it.
// May include: weft/, jansson.
#ifndef WEFT_PROGRAMS_CLI_PRINT_RICH_NOTES_H
#define WEFT_PROGRAMS_CLI_PRINT_RICH_NOTES_H

#include <jansson.h>

#include <weft/rich.h>

#include "base/bytes.h"

/// Returns the notes of a run, as an array. A row has id, lamport, kind ("notes" or "comments"),
/// form ("new", "set", "mark", "cancel" or "void"), undone, target and values. The caller owns it.
/// @return NULL if memory runs out.
json_t *notes_rows(const struct weft_doc *doc, struct weft_id first, uint64_t length);

/// Counts every note that was ever written.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status notes_count(uint64_t *count_out, const struct weft_doc *doc);

/// Describes rows of notes_rows() in one line, such as `mark bold; set level=2`.
/// @return An owned string; NULL if memory runs out.
json_t *notes_summary(const json_t *rows);

/// A mark, or a type or an attribute of a block.
struct formatting_row {
    struct weft_id note;
    json_t *formatting; // a string, such as `level=2`
    json_t *text;       // the start of the text that it applies to; NULL if no line follows
    uint64_t index;     // of that text, in characters
    uint64_t length;
};

/// Lists the formatting that is visible at a version, in the order of the text. Plain paragraphs
/// are left out.
/// @param rows Gets struct formatting_row each. Always call notes_formatting_finish() afterwards.
/// @return WEFT_OK, or an error of weft_doc_checkout() or weft_rich_visit().
WEFT_MUST_USE enum weft_status notes_formatting(struct weft_buffer *rows,
                                                const struct weft_doc *doc,
                                                const struct weft_buffer *version);
void notes_formatting_finish(struct weft_buffer *rows);
/// Returns an owned object with id, formatting, index, length and text; NULL if memory runs out.
json_t *notes_formatting_json(const struct formatting_row *row);

/// Prints a rich document on stdout: an empty line, an indented tree, and its comments. Prints
/// nothing for a plain one.
/// @return As weft_rich_visit().
WEFT_MUST_USE enum weft_status notes_print_tree(const struct weft_doc *doc);

/// Prints the comments and replies that a version lacks, one on each line.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status notes_print_comments(const struct weft_doc *doc, struct span since);

/// Reads all notes and the tree that they form.
/// @param void_out The number of notes that are malformed, and therefore have no effect.
/// @return As weft_rich_visit().
WEFT_MUST_USE enum weft_status notes_check(uint64_t *void_out, const struct weft_doc *doc);

#endif
