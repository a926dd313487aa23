// SPDX-License-Identifier: MIT
// Repairs the empty lines of a plain text after moves. They all look alike, so both sides may seem
// to have taken the same one along, and paragraphs would then run together.
//
// A gap is the line break between two lines with text, together with any empty lines. In the
// result, it must be as high as where a side has these two lines together. If neither has, it must
// be as high as one that a side has below the upper line, or above the lower one.
// Only lines that each side has once are evidence against a gap, because an edited or repeated line
// may be another one. May include: base, rich/merge/merge.h.
#ifndef WEFT_RICH_MERGE_GAPS_H
#define WEFT_RICH_MERGE_GAPS_H

#include "rich/merge/merge.h"

/// Replaces all other gaps in the `text` of a merge, shifts its `overlaps` and drops its `pieces`.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(size + lines log lines).
WEFT_MUST_USE enum weft_status merge_gaps_repair(struct merge *merge,
                                                 const struct merge_input *input);

#endif
