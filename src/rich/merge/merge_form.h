// SPDX-License-Identifier: MIT
// Keeps the *form* of plain texts out of a merge: their byte order mark, and whether their lines
// end with LF or CRLF. Editors change the form of a whole file at once, and that is no edit of its
// lines. So the texts are merged without it, and the result gets the form that a side has chosen.
// May include: base, rich/merge/merge.h.
#ifndef WEFT_RICH_MERGE_FORM_H
#define WEFT_RICH_MERGE_FORM_H

#include "rich/merge/merge.h"

/// It owns its buffers.
struct merge_form {
    bool is_removed; // so positions in the merge are not those of the original texts
    bool has_mark;   // of the result
    bool has_crlf;   // the same; false also if the line ends stay as they are
    struct weft_buffer texts[MERGE_TEXTS];
};

/// Removes the form from an input if both sides have changed the text, and if they differ in their
/// line ends or have a mark. Always call merge_form_finish() afterwards.
/// @param input Borrows its texts from `form` then, and loses its `locate`.
/// @return WEFT_OK or WEFT_NO_MEMORY.
enum weft_status merge_form_init(struct merge_form *form, struct merge_input *input,
                                 const struct weft_allocator *allocator);
void merge_form_finish(struct merge_form *form);

/// Gives the result of the merge its form. Its lines keep their numbers.
/// @param text May be borrowed from `form` afterwards.
/// @return WEFT_OK or WEFT_NO_MEMORY.
enum weft_status merge_form_apply(struct merge_form *form, struct span *text);

#endif
