// SPDX-License-Identifier: MIT
// Edits the text of a rich document so that concurrent edits keep their meaning.
// May include: base, rich/rich_align_lines.h.
#ifndef WEFT_RICH_EDIT_H
#define WEFT_RICH_EDIT_H

#include "rich/rich_align_lines.h"

/// Returns the work that reading a document may take, to make it equal to `wanted`. A large tree
/// is worth as much as it has cost itself.
uint64_t rich_edit_work_max(const struct weft_doc *doc, const struct weft_rich_tree *wanted);

/// Makes the text of a document equal to that of `wanted`. Gives `writer` the notes that say which
/// lines were removed, joined and moved; the caller commits them.
/// @param writer Has no notes yet.
/// @param current The tree of the document if it is rich and can be read, otherwise NULL.
/// @return As weft_rich_replace().
enum weft_status rich_edit_text(struct weft_doc *doc, struct weft_rich_writer *writer,
                                const struct weft_rich_tree *current, struct rich_side wanted);

/// Call this when the lines have their values. Text can have ended up right behind a line that was
/// removed earlier, which would be shown again. This joins such text to the line before.
/// @param writer Gets the notes; the caller commits them.
/// @return WEFT_OK, WEFT_LIMIT or WEFT_NO_MEMORY.
enum weft_status rich_edit_join_gone(struct weft_doc *doc, struct weft_rich_writer *writer);

/// Call this after restoring a version. Whether a deleted "\n" begins a line also depends on later
/// operations, even if they are undone. So this gives each line of the version its "\n", and joins
/// all other lines that lack one.
/// @param version From weft_doc_checkout().
/// @return WEFT_OK, WEFT_LIMIT or WEFT_NO_MEMORY.
enum weft_status rich_edit_restored(struct weft_doc *doc, const struct weft_doc *version);

#endif
