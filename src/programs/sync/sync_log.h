// SPDX-License-Identifier: MIT
// DIR/.weft/records, the append-only log that holds the folder's records. Each line is
//
//   CHECKSUM KEY VALUE
//
// with 16 and 32 hex digits. The checksum is the XXH3 of the rest. A key's last line with the right
// checksum counts, and an empty value removes the key. So a kill or a power loss leaves each key
// with its new value or an older one. sync_log_settle() overwrites the other lines with zeros.
//
// Any thread may call get, put, revert and flush. Functions that return an int return 0 or a value
// of errno. May include: base/, programs/sync/sync_flush.h, jansson, POSIX.
#ifndef WEFT_PROGRAMS_SYNC_LOG_H
#define WEFT_PROGRAMS_SYNC_LOG_H

#include <jansson.h>

#include "base/bytes.h"
#include "programs/sync/sync_flush.h"

#define SYNC_LOG_FILE "records"
#define SYNC_LOG_KEY_DIGITS 32

struct sync_log;

/// Reads the log of a directory, and creates it if necessary.
/// @param log_out Owned by the caller, also after a failure.
/// @param directory Borrowed for this call. The caller must lock it whenever it uses the log.
/// @param is_dry Changes stay in memory.
int sync_log_open(struct sync_log **log_out, int directory, bool is_dry);
/// Takes NULL.
void sync_log_close(struct sync_log *log);
/// Gives a new file to the owner of its directory, who must still be able to use it after sudo.
void sync_log_give_away(int directory, const char *file);

/// Returns a key's value as a string that the caller owns; NULL if it has none that can be read.
json_t *sync_log_get(struct sync_log *log, const char *key);
/// Returns an object with all keys that have or had a value. Borrowed until the next change.
json_t *sync_log_keys(struct sync_log *log);
/// Gives a key a value, which must have no line break.
int sync_log_put(struct sync_log *log, const char *key, struct span value);
/// Takes back a key's latest value. That works only until sync_log_settle().
int sync_log_revert(struct sync_log *log, const char *key);
/// Waits until all changes are on the disk.
/// @param group May be NULL.
int sync_log_flush(struct sync_log *log, struct sync_flush *group);
/// Flushes the log, and removes all old values from the disk. It may rewrite the file to shrink it.
int sync_log_settle(struct sync_log *log);

#endif
