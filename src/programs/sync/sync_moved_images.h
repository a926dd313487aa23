// SPDX-License-Identifier: MIT
// Lets images move with the notes that use them. A note that has moved, or whose address of an
// image has changed, downloads that image again. This removes the old copy once it is unused.
// May include: jansson.
#ifndef WEFT_PROGRAMS_SYNC_MOVED_IMAGES_H
#define WEFT_PROGRAMS_SYNC_MOVED_IMAGES_H

#include <jansson.h>

struct sync;

/// Prepares a record for a move that somebody else has chosen. Its addresses will name other files,
/// which must not count as its own.
void sync_moved_images_disown(json_t *record, const char *to);
/// Prepares a record for the user's own move. An address that leaves its image behind, and will
/// name a different one, must not publish that.
void sync_moved_images_disown_others(const struct sync *sync, json_t *record, const char *to);
/// Returns whether the bytes of a file have a hash from a record's `images`.
bool sync_moved_images_has_hash(const struct sync *sync, const char *path, const char *hash);
/// Remembers where a document's synced images are, before its path or its text changes.
void sync_moved_images_note(struct sync *sync, const char *name);
/// Removes those of them that no document uses any more, if a download has just put the same bytes
/// at another path. Only for the main thread, after the others have ended.
void sync_moved_images_remove(struct sync *sync);

#endif
