// SPDX-License-Identifier: MIT
// Decides what becomes of a new or edited file whose document does not exist. An edit wins over a
// deletion, so that document is restored with its history. A new document would lack its authors,
// and restoring the old one later would double the text. An erased name is never reused unasked.
// May include: node/basics/epoch_hex.h, node/basics/epoch_id.h, programs/sync/.
#ifndef WEFT_PROGRAMS_SYNC_RESTORE_H
#define WEFT_PROGRAMS_SYNC_RESTORE_H

#include "programs/sync/sync_job.h"

enum sync_restore_result {
    SYNC_RESTORE_DONE,
    SYNC_RESTORE_CREATE, // the file becomes a new document
    SYNC_RESTORE_WAIT,   // the reason has been reported
};

/// Updates the job's `is_erased`. The last response must be the node's 404 for the document.
void sync_restore_note_erasure(struct sync_job *job);
/// Restores the document if necessary, after that.
enum sync_restore_result sync_restore(struct sync_job *job);

#endif
