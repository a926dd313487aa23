// SPDX-License-Identifier: MIT
// Tells the user about the conflicts of one file. They are collected when it is merged, and printed
// once it has the result, because only then are their lines known.
// May include: base/, rich/merge/merge_check.h, programs/sync/.
#ifndef WEFT_PROGRAMS_SYNC_CONFLICTS_H
#define WEFT_PROGRAMS_SYNC_CONFLICTS_H

#include "programs/sync/sync_job.h"
#include "rich/merge/merge_check.h"

/// Collects the conflicts in the response to a PUT. Nodes before 1.4.0 send only their number.
void sync_conflicts_read(struct sync_job *job);
/// Collects the conflicts of a merge that the command has made itself.
void sync_conflicts_add(struct sync_job *job, const struct merge_report *report);
/// Prints what has been collected, as FILE:LINE: conflict: ..., and adds it to the pass's count.
void sync_conflicts_print(const struct sync_job *job);

#endif
