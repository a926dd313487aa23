// SPDX-License-Identifier: MIT
// Compares two versions of a task in Markdown. A tick is about the whole task, so it may be wrong
// once somebody else has replaced a word, although the two changes do not touch:
//
//   [ ] Buy milk  ->  [ ] Buy bread           another task
//                     [ ] Buy milk for Eve    the same one, with more or fewer words
//                     [ ] buy Mlik!           the same one, in another spelling
//
// All lines are valid UTF-8, and begin after their list marker. May include: base.
#ifndef WEFT_RICH_MERGE_TASK_H
#define WEFT_RICH_MERGE_TASK_H

#include "base/bytes.h"

enum merge_tick { MERGE_NO_TASK, MERGE_OPEN, MERGE_TICKED };

enum {
    MERGE_TICK_BYTES = 4,       // "[x] "
    MERGE_TASK_BYTES_MAX = 512, // a longer task is a text, in which one word means little
};

enum merge_tick merge_task_tick(struct span line);

/// Returns whether a task has lost a word and gained another. Case, punctuation, addresses and the
/// order of words do not count, and neither does a single typo in a word without digits.
/// @param old, new Both are tasks.
/// @param work Reduced by the number of words that were compared.
/// Cost: O(size + MERGE_TASK_BYTES_MAX²).
bool merge_task_is_another(struct span old, struct span new, int64_t *work);

#endif
