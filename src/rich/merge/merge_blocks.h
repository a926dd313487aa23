// SPDX-License-Identifier: MIT
// A three-way merge of rich documents by whole blocks (docs/decisions/0342). A block is a row of a
// table, or else a line with the boxes that begin there. Two blocks are the same if their text,
// marks and structure are.
//
//   base     Plan | Bring boots                    | Old
//   local    Plan | - Bring boots | - Bring a map  | Old     A block that both have is taken once.
//   remote   Plan | - Bring boots | - Bring a map  | New     One that either has removed is left
//   merged   Plan | - Bring boots | - Bring a map  | New     out. All others must be taken.
//
// The result must have exactly the text that merge_texts() gives, which also decides the order.
// May include: base, rich/merge/merge.h, rich/merge/merge_doc.h, weft/.
#ifndef WEFT_RICH_MERGE_BLOCKS_H
#define WEFT_RICH_MERGE_BLOCKS_H

#include <weft/rich.h>

#include "base/ordmap.h"
#include "rich/merge/merge.h"
#include "rich/merge/merge_doc.h"

/// Creates the tree that has the changes of both sides. Its root has no values. The caller owns it.
/// @param known Empty. Gets the hashes of blocks, each with a bit for the versions that have it.
/// @param doc, versions As for merge_doc_correct().
/// @param order How to merge the texts, which are taken from the trees.
/// @param shares_change Whether the sides are known to have made the same change before.
/// @return WEFT_OK, WEFT_CONFLICT (the sides share no change, or whole blocks cannot give that
/// text), WEFT_LIMIT (as weft_rich_visit()) or WEFT_NO_MEMORY.
/// Cost: twice weft_doc_checkout(), three times weft_rich_visit(), and merge_texts().
WEFT_MUST_USE enum weft_status merge_blocks(struct weft_rich_tree **tree_out, struct ordmap *known,
                                            const struct weft_doc *doc,
                                            const struct merge_doc_versions *versions,
                                            const struct merge_input *order, bool shares_change);

/// After WEFT_CONFLICT and another kind of merge, checks that no block has the text of a known one,
/// but marks or structure that nobody gave it.
/// @return WEFT_OK, WEFT_CONFLICT, WEFT_LIMIT or WEFT_NO_MEMORY. Cost: weft_rich_visit().
WEFT_MUST_USE enum weft_status merge_blocks_check(const struct weft_doc *doc,
                                                  const struct ordmap *known);

#endif
