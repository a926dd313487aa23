// SPDX-License-Identifier: MIT
// Brings two insertions to one place if they are one change. Beside equal words or spaces, an
// insertion could be at several places, and what else a side has changed decides which one it gets:
//
//   one side     see [the red and ]the blue
//   the other    see the [red and the ]blue
//
// May include: base, doc/diff/diff_tokens.h, rich/merge/merge.h.
#ifndef WEFT_RICH_MERGE_SLIDE_H
#define WEFT_RICH_MERGE_SLIDE_H

#include "rich/merge/merge.h"

/// Moves insertions to the other side's edits. Each side's edits still give its text.
/// @param edits struct diff_box each, from the base to each side.
/// @param is_shared Whether both sides have made different changes to these lines.
/// Cost: O(edits + the size of the text between them).
void merge_slide_insertions(const struct weft_buffer edits[MERGE_SIDES],
                            const struct merge_input *input, bool is_shared);

#endif
