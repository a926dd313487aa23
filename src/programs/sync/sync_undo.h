// SPDX-License-Identifier: MIT
// Recognises a file whose upload would undo edits although nobody has deleted them: a crash has
// emptied it, or it was edited after git had put back an older text (docs/decisions/sync.md#git).
// May include: base/, programs/sync/.
#ifndef WEFT_PROGRAMS_SYNC_UNDO_H
#define WEFT_PROGRAMS_SYNC_UNDO_H

#include "programs/sync/sync_job.h"

/// Adds a download to the record's `theirs`, if it has changed any word.
void sync_undo_note_download(struct sync_job *job, const json_t *before, const json_t *after);
/// Returns whether the file has no bytes or only zeros, though it had a text when it was synced.
bool sync_undo_is_emptied(const struct sync_job *job);
/// Returns whether git seems to have discarded the last download. If so, it sets the job's `fork`.
bool sync_undo_lacks_download(struct sync_job *job);

#endif
