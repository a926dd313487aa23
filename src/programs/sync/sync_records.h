// SPDX-License-Identifier: MIT
// Keeps the folder's records in its log, and recovers what an interrupted run has left. Only for
// sync_folder.c. Functions that return an int return 0 or a value of errno.
// May include: base/, programs/cli/, programs/sync/.
#ifndef WEFT_PROGRAMS_SYNC_RECORDS_H
#define WEFT_PROGRAMS_SYNC_RECORDS_H

#include "programs/sync/sync_folder.h"
#include "programs/sync/sync_log.h"

#define SYNC_STAGED_ENDING ".new"

/// The hash of a document's name, or the name of a file in .weft that begins with one.
struct sync_key {
    char text[SYNC_LOG_KEY_DIGITS + sizeof(".0123456789abcdef" SYNC_STAGED_ENDING)];
};

struct sync_records *sync_records_create(void);
/// Takes NULL.
void sync_records_destroy(struct sync_records *records);
/// Returns whether the log has been read, and has had no error that would need a recovery.
bool sync_records_is_sound(const struct sync_records *records);
/// Opens the folder's log if this is its first use.
/// @param log_out Borrowed.
int sync_records_open(struct sync_log **log_out, const struct sync_folder *folder);

struct sync_key sync_records_key(const char *document);
/// Returns a name for the next text or image of a document. No earlier record has that name.
struct sync_key sync_records_name_staged(const char *document);
/// Saves a record with the `stat` of a file that waits in .weft. It counts once that file has left.
/// @param bytes The file's.
int sync_records_put_staged(const struct sync_folder *folder, struct sync_log *log, json_t *record,
                            const char *file, struct span bytes);
/// Takes that record back, and only then removes its file.
int sync_records_discard_staged(const struct sync_folder *folder, struct sync_log *log,
                                const char *file);

#endif
