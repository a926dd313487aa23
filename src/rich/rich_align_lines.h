// SPDX-License-Identifier: MIT
// Decides which of several equal lines an edit adds or removes. The text alone does not say which
// empty cell is new, but somebody else may be typing in one of them.
// May include: base, rich/rich_targets.h.
#ifndef WEFT_RICH_ALIGN_LINES_H
#define WEFT_RICH_ALIGN_LINES_H

#include "rich/rich_targets.h"

/// Improves the edits from the first text to the second, so that a line that stays is paired with
/// one that has the same targets, values, row and column. They then delete no more than before,
/// except to keep a row of a table that was left alone.
/// @param edits From rich_targets_diff().
/// @param sides Their texts are not empty.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: about as rich_tree_diff().
enum weft_status rich_align(struct weft_buffer *edits, const struct rich_side sides[2]);

/// Like rich_align(), but only where the edits change a row that was left alone.
/// It gives up sooner, so call rich_align() later too.
enum weft_status rich_align_rows(struct weft_buffer *edits, const struct rich_side sides[2]);

#endif
