// SPDX-License-Identifier: MIT
// Edits the text of a rich document so that concurrent edits keep their meaning.
// May include: base, weft/.
#ifndef WEFT_DOC_RICH_EDIT_H
#define WEFT_DOC_RICH_EDIT_H

#include <weft/rich.h>

#include "base/bytes.h"

/// Makes the text of a document equal to `text`. Gives `writer` the notes that say which lines were
/// removed, joined and moved; the caller commits them.
/// @param writer Has no notes yet.
/// @return As weft_rich_replace().
enum weft_status rich_edit_text(struct weft_doc *doc, struct weft_rich_writer *writer,
                                struct span text);

struct filter;
/// Call this after restoring a version. Undoing a later line can leave text of that version behind
/// its "\n", if both were inserted at one place at once. This joins such text again.
/// @return WEFT_OK, WEFT_LIMIT or WEFT_NO_MEMORY.
enum weft_status rich_edit_restored(struct weft_doc *doc, const struct filter *version);

#endif
