// SPDX-License-Identifier: MIT
// Finds the conflicts of a merge, including those of moves and of deleted blocks.
//
// A move makes a copy of what the mover saw. If the other side has typed, deleted or formatted in
// the original, or has moved it too, the copy lacks that change.
// May include: doc/history/conflicts.h.
#ifndef WEFT_RICH_CONFLICTS_H
#define WEFT_RICH_CONFLICTS_H

#include "doc/history/conflicts.h"

/// Like conflicts_visit(), but a hunk is also a conflict if one side has moved a part of it and the
/// other has changed it. It then lists the copies. So is new text in a block, row or column that
/// the other side has deleted, which brings that back. This works for plain text too.
WEFT_MUST_USE enum weft_status rich_conflicts_visit(const struct conflict_search *search);

#endif
