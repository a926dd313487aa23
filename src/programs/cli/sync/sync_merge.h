// SPDX-License-Identifier: MIT
// Merges two texts that have no history in common. The result has no conflict markers: where both
// texts changed the same place in different ways, it has both changes.
// May include: base/, weft/, doc/, jansson.
#ifndef WEFT_PROGRAMS_CLI_SYNC_MERGE_H
#define WEFT_PROGRAMS_CLI_SYNC_MERGE_H

#include <weft/memory.h>
#include <weft/status.h>

#include "base/bytes.h"

/// Appends the merged text. A change that both texts have made appears once.
/// @param base The text that both started from; NULL: unknown, so all lines of both are kept.
/// @param local, remote UTF-8, like `base`.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status sync_merge(struct weft_buffer *out, const struct span *base,
                                          struct span local, struct span remote);

/// Returns how many bytes must be deleted and inserted to turn one text into the other, in whole
/// words; SIZE_MAX if memory runs out.
size_t sync_merge_distance(struct span from, struct span to);

/// Returns whether a text has a word of three or more letters that two other texts both lack.
bool sync_merge_has_own_words(struct span text, struct span first, struct span second);

#endif
