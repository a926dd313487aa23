// SPDX-License-Identifier: MIT
// The three-way merge of rich documents (docs/decisions/merging.md#blocks):
//
//   1. Each tree is written as a text (rich/merge/merge_blocks.h).
//   2. merge_texts() repeats the moves, and merges lines and words.
//   3. Each piece of the result is found in the three trees. Its values and marks merge by key.
//      New words get the marks that the other side has given to the text around or below them.
//   4. A line is in the kinds of boxes that a side has changed it to. It shares as many of them
//      with the line above as it does where the two are neighbours.
//
// If both sides change one key, the local side wins. May include: base, rich/merge/merge_blocks.h.
#ifndef WEFT_RICH_MERGE_TREE_H
#define WEFT_RICH_MERGE_TREE_H

#include "rich/merge/merge_blocks.h"

/// Text that the result has once, and that each side has at a byte of its document.
struct merge_twins {
    int32_t at[MERGE_SIDES];
    int32_t size;
};

/// Fills a tree without nodes with the changes of both sides. Its root has no values.
/// @param merge Gets the conflicts. The positions of its overlaps are in the texts of the trees.
/// @param twins Empty. Gets a struct merge_twins for what both sides have added.
/// @param versions Not initialized yet.
/// @return WEFT_OK, WEFT_CONFLICT (the rows and the columns of a table do not fit together),
/// WEFT_LIMIT or WEFT_NO_MEMORY. Cost: O(nodes log nodes), and about twice merge_texts().
WEFT_MUST_USE enum weft_status merge_tree(struct weft_rich_tree *tree, struct merge *merge,
                                          struct weft_buffer *twins,
                                          struct merge_versions *versions);

#endif
