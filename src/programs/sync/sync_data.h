// SPDX-License-Identifier: MIT
// Fetches the values of a document's data that are about images, as the `data` and `data_digest` of
// its row. Most documents have no images, so they need no such request.
// May include: programs/sync/.
#ifndef WEFT_PROGRAMS_SYNC_DATA_H
#define WEFT_PROGRAMS_SYNC_DATA_H

#include "programs/sync/sync_job.h"

/// Gives the row of a document that is due the data in its entry, if that is up to date.
/// @return Whether to fetch it before the pairs are made, because other documents may use the same
/// images.
bool sync_data_recall(struct sync *sync, const char *name);
/// Fetches it. Sets the pair's `has_failed` after reporting a refusal.
void sync_data_fetch(struct sync *sync, struct remote *remote, struct sync_pair *pair);
/// Copies the row's data into the record. Fetches it first if a text has an image.
/// @param text May be NULL.
/// @return false if the job must end.
bool sync_data_update(struct sync_job *job, const json_t *text);
/// Returns whether a text may have an image, and so needs its document's data.
bool sync_data_is_needed(const json_t *text);

#endif
