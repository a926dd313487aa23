// SPDX-License-Identifier: MIT
// Finds the new files that missing ones may have become, if they were edited too. Likeness never
// moves a document; it only makes files wait (docs/decisions/sync.md#moves). May include: base/,
// jansson.
#ifndef WEFT_PROGRAMS_SYNC_SIMILAR_H
#define WEFT_PROGRAMS_SYNC_SIMILAR_H

#include <jansson.h>

#include "base/bytes.h"

struct sync;

/// Returns how many parts at the ends of two paths are the same.
int sync_similar_common_parts(const char *a, const char *b);
/// Returns whether the file at a path is the very one that a document was last synced with.
bool sync_similar_is_renamed(const struct sync *sync, const char *name, const char *path);
/// Returns whether a text may be an edit of an old one that had the same path.
bool sync_similar_resembles(struct span old, struct span text);
/// Checks that a file differs from a document's last synced text only in addresses, and that each
/// of those still leads to the same file or image.
/// @return The record, which has what it knew of each image under the new address too; or NULL. The
/// caller owns it.
json_t *sync_similar_adopt_repairs(struct sync *sync, const char *name, const char *path);
/// Pairs missing files with new ones, the most similar first.
/// @param names The set of their documents.
/// @param texts Of the new files, by their paths.
/// @return name -> path; false if another missing file is more like that one, and null if there
/// were too many files to compare. The caller owns it.
json_t *sync_similar_find(const struct sync *sync, json_t *names, json_t *texts);

#endif
