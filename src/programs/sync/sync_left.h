// SPDX-License-Identifier: MIT
// Holds back a file that has come back to a path from which it was moved, as when an
// editor that still has it open saves it, or after "git restore". As a new document, it could have
// other readers. A record's `left` has those paths as keys. May include: jansson.
#ifndef WEFT_PROGRAMS_SYNC_LEFT_H
#define WEFT_PROGRAMS_SYNC_LEFT_H

#include <jansson.h>

struct sync;

/// Adds a path to a record's `left`, without saving it.
/// @param is_unawares Whether the command moves the file. After the user's own move, a similar file
/// is often the next one from a template, so it waits only if git may have written it.
void sync_left_add(json_t *record, const char *path, bool is_unawares);
/// Returns whether git seems to have written a file at a path that a document has left.
bool sync_left_is_from_git(const struct sync *sync, const char *name, const char *path);
/// Holds back the new files that resemble the one which has left their path, and reports them.
void sync_left_hold(struct sync *sync);
/// Forgets the paths that have a document again.
void sync_left_forget_taken(struct sync *sync);

#endif
