// SPDX-License-Identifier: MIT
// Writes the words that follow a move at their new place. Elements cannot move, so it copies them.
//
// Each insertion gets an agent whose id is a hash of its parent and its text, and a Lamport time
// that depends only on that parent. So if a request is retried at another node, both make the same
// operation, and the words are there once. That agent gets the name of whoever wrote the words.
// May include: base, weft/.
#ifndef WEFT_RICH_MERGE_CARRY_H
#define WEFT_RICH_MERGE_CARRY_H

#include <weft/doc.h>

#include "base/bytes.h"

/// Makes the insertions that lead to `result`, and leaves all other differences to the caller.
/// @param base A version. Text that is newer, and in the wrong place, shows who wrote an insertion.
/// @param doc Its agent deletes the words that are replaced, and gives the names.
/// @param has_blocks Whether lines begin with their "\n". None of those is deleted then.
/// @param is_contested As in struct merge_doc_versions.
/// @return As weft_doc_insert(). Cost: as tokens_diff().
WEFT_MUST_USE enum weft_status merge_carry(struct weft_doc *doc, struct span base,
                                           struct span result, bool has_blocks, bool is_contested);

#endif
