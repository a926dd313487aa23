// SPDX-License-Identifier: MIT
// Repeats each side's moves in the base and in the other side, so that nothing has moved.
//
//   base   A B C       local   A' B C       remote   B C A
//   then   B C A               B C A'                B C A      which merge to B C A'
//
// - New lines between one that moves and one that stays go along only if they rank below it, as a
//   paragraph does below a heading. So do lines that the other side has moved there.
// - If both sides move a line, the shorter run decides: a task can leave a section that moves.
//   If both runs begin with it, or neither includes the other, that is a conflict.
// - A move that would tear the other side's edit apart is not repeated.
//
// Which side is the local one makes no difference, so all nodes choose the same order.
// May include: base, rich/merge/merge.h.
#ifndef WEFT_RICH_MERGE_MOVES_H
#define WEFT_RICH_MERGE_MOVES_H

#include "rich/merge/merge.h"

/// Finds the `lines` of a new merge. If some have moved, sets `has_moves`, `texts` and `origins`.
/// Those edits keep each line that both texts have once, even if keeping others would change less.
/// @param conflicts Gets a struct merge_overlap for each, with positions in the new texts.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: as tokens_diff_lines(), and if a line may have moved,
/// as merge_lines_pair().
WEFT_MUST_USE enum weft_status merge_moves_repeat(struct merge *merge,
                                                  struct weft_buffer *conflicts,
                                                  const struct merge_input *input);

#endif
