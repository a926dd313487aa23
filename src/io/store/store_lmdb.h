// SPDX-License-Identifier: MIT
// Stores data on disk: implements the store port of node/ports.h with one LMDB environment in a
// data directory.
//
//   loop thread                                   store thread
//   put/remove -> pending batch (arena)
//   commit()   -> queue, at most STORE_BATCHES_MAX -> one write transaction, fdatasync, meta page
//   store_lmdb_next() <- completions <-------------- completed(): wakes the loop
//   get/scan/last: a read view, open from the first read of a turn to release()
//
// The directory contains data.mdb and lock.mdb, which belong to LMDB, and weft.lock, which the
// writing process locks. docs/reference/storage-format.md describes data.mdb. May include:
// node/ports.h, base/, weft/.
#ifndef WEFT_IO_STORE_STORE_LMDB_H
#define WEFT_IO_STORE_STORE_LMDB_H

#include <stddef.h>
#include <stdint.h>

#include <weft/memory.h>
#include <weft/status.h>

#include "base/bytes.h"
#include "node/ports.h"

struct store_lmdb;
struct store_lmdb_report;
struct store_lmdb_verify_visitor;

/// Enough for every error text of this module, including the terminating NUL.
#define STORE_LMDB_ERROR_BYTES STORE_PROBLEM_BYTES

struct store_lmdb_options {
    const char *path;           // the data directory; created (0700) unless read_only
    bool read_only;             // next to a running writer or without one; put() must not be called
    uint64_t map_bytes_initial; // initial address space; 0 means 256 MiB
    uint64_t map_bytes_max;     // how far it may grow; 0 means 1 TiB
    /// Called on the store thread when store_lmdb_next() or store_lmdb_next_compacted() has
    /// something. It must only wake the loop. May be NULL.
    void (*completed)(void *context);
    void *context;
    const struct weft_allocator *allocator; // for staging; copied; NULL means libc
    /// If set, a writer first checks the whole file like store_lmdb_verify(). Damaged pages make
    /// opening fail; damaged records are only reported.
    const struct store_lmdb_verify_visitor *check;
};

/// Opens a data directory and starts its store thread.
///
/// Problems with the directory are found before anything is mapped: a second writer, a truncated or
/// damaged data file, a newer format. Blocks while a few kilobytes are read. If the file is shorter
/// than its meta page says, all of its pages are checked.
///
/// @param store_out Owned by the caller: store_lmdb_close().
/// @param error At least STORE_LMDB_ERROR_BYTES; on failure one line that says what and why.
/// @return WEFT_OK, WEFT_CONFLICT (another process writes there), WEFT_UNSUPPORTED (other format),
/// WEFT_MALFORMED (damaged or truncated), WEFT_NOT_FOUND (read-only, and there is no store),
/// WEFT_STORAGE (the system refused something) or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status store_lmdb_open(struct store_lmdb **store_out,
                                               const struct store_lmdb_options *options,
                                               char *error);

/// Returns whether there was a store in the directory that nobody has written to in this place,
/// because somebody copied a backup there.
bool store_lmdb_is_copy(const struct store_lmdb *store);

/// Completes the committed batches and a backup in progress. Nothing may be committed afterwards.
/// NULL is allowed.
/// @return false if the disk has not finished after `timeout_ms`. store_lmdb_close() would go on
/// waiting. The process may end without calling it, and loses nothing that was reported as done.
WEFT_MUST_USE bool store_lmdb_stop(struct store_lmdb *store, uint32_t timeout_ms);

/// Waits like store_lmdb_stop(), however long it takes, and closes the store. Staged edits are
/// dropped. NULL is allowed. No view may be open.
void store_lmdb_close(struct store_lmdb *store);

/// Returns the port. Borrowed; valid as long as the store.
struct store *store_lmdb_port(struct store_lmdb *store);
/// Returns a second port, for one other thread at a time. It has only get() and release(), with a
/// view of its own. While that is open, a batch that needs a larger map waits, and so does the end
/// of a compaction. Borrowed; release it before the store is closed.
struct store *store_lmdb_reader_port(struct store_lmdb *store);

/// Takes the oldest completion; loop thread. If it is a failure, the node is told at this moment:
/// all batches committed before fail, and what is staged now fails with its batch.
/// @return false if there is none.
bool store_lmdb_next(struct store_lmdb *store, uint64_t *batch_out, enum weft_status *status_out);

/// Waits until store_lmdb_next() has something. For programs without a loop.
/// @return false after `timeout_ms`.
bool store_lmdb_wait(struct store_lmdb *store, uint32_t timeout_ms);

struct store_lmdb_stats {
    enum store_health health;
    uint64_t used_bytes;        // pages in use, without free ones inside the file
    uint64_t file_bytes;        // pages up to the last used one
    uint64_t map_bytes;         // current address space
    uint64_t limit_bytes;       // greatest address space
    uint64_t batches_committed; // since open
    uint64_t map_growths;       // since open
    uint32_t readers;           // slots in use, including this process's view
    uint64_t oldest_reader_lag; // transactions that the oldest reader keeps; 0: none
    uint64_t oldest_reader_ms;  // how long it has been the oldest, at least
    int64_t oldest_reader_pid;  // 0: none
    bool erasure_pending;       // the file may still contain erased bytes (STORE_META_ERASED)
    bool map_full;              // with STORE_FULL: the map has reached its limit, not the disk
    char problem[STORE_LMDB_ERROR_BYTES]; // why the store is not writable, or empty
};

/// Reads the statistics. Any thread. They are at most a second old while batches are being
/// committed.
void store_lmdb_stats(struct store_lmdb *store, struct store_lmdb_stats *stats_out);

/// What the file system knows about a data directory.
struct store_lmdb_disk {
    uint64_t free_bytes;  // that this process may use; 0 if unknown
    uint64_t total_bytes; // 0 if unknown
    uint64_t backup_s;    // the end of the last backup, in seconds since 1970; 0: never
    const char *network;  // the name of the file system if it is a network one, or NULL; static
};

/// Looks at a data directory's disk. Any thread.
struct store_lmdb_disk store_lmdb_disk(const char *path);

/// Called on the backup's thread with WEFT_OK, WEFT_MALFORMED (the store is damaged, and nothing
/// was written) or WEFT_STORAGE, and one line of text that is empty on success.
typedef void store_lmdb_backup_done(void *context, enum weft_status status, const char *text);

/// Copies the committed state, compacted, into a directory, and syncs it. Uses a thread of its own.
/// The directory has no data.mdb until the copy is complete. A writer checks its file first; a
/// reader must have called store_lmdb_verify() before it opened the store.
///
/// Commits continue in the meantime. Only a batch that needs a larger map waits for the end. One
/// backup at a time.
/// @param path Must not exist, or be an empty directory, such as a new volume. Copied.
/// @return WEFT_OK, WEFT_CONFLICT (a backup is in progress, or `path` is not empty) or
/// WEFT_STORAGE; in these cases `done` is not called, and `error` says why.
WEFT_MUST_USE enum weft_status store_lmdb_backup(struct store_lmdb *store, const char *path,
                                                 store_lmdb_backup_done *done, void *context,
                                                 char *error);

/// Like store_lmdb_backup(), but writes the copy as a gzip stream. Once the stream has reached its
/// destination, call store_lmdb_record_backup().
/// @param fd A blocking file or pipe; borrowed for this call only.
WEFT_MUST_USE enum weft_status store_lmdb_backup_stream(struct store_lmdb *store, int fd,
                                                        store_lmdb_backup_done *done, void *context,
                                                        char *error);

/// Opens a temporary file for a stream in the data directory, if the disk has space for it.
/// @param fd_out Owned by the caller. The file disappears when it is closed.
/// @return WEFT_OK or WEFT_STORAGE.
WEFT_MUST_USE enum weft_status store_lmdb_open_spool(int *fd_out, struct store_lmdb *store,
                                                     char *error);

/// Sets store_lmdb_disk.backup_s to the current time, if this process may write to the directory.
void store_lmdb_record_backup(struct store_lmdb *store);

/// What everybody who restores a backup needs to know.
#define STORE_LMDB_RESTORE_WARNING                                                                 \
    "access that was revoked and documents that were erased after this backup are back, unless "   \
    "this node joins one that knows about it; revoke and erase them again"

/// Reads a stream of store_lmdb_backup_stream() to its end, checks it, and makes a data directory
/// of it. After a failure, the directory has no data.mdb.
/// @param path As for store_lmdb_backup().
/// @param fd Taken.
/// @param allows_damaged Whether to accept a wrong checksum of records, or of the whole file.
/// @param report_out The result of checking the restored file.
/// @return WEFT_OK, WEFT_MALFORMED (incomplete, damaged or not a backup), WEFT_CONFLICT (`path` is
/// not empty), WEFT_UNSUPPORTED, WEFT_STORAGE or WEFT_NO_MEMORY; `error` says why.
WEFT_MUST_USE enum weft_status store_lmdb_restore(const char *path, int fd, bool allows_damaged,
                                                  struct store_lmdb_report *report_out,
                                                  char *error);

/// Starts to rewrite the data file without its free pages, unless that is in progress. Commits and
/// reads continue. The disk needs space for a second copy. The store also does this by itself after
/// a batch that writes STORE_META_ERASED. Closing the store abandons it.
void store_lmdb_compact(struct store_lmdb *store);
/// Returns whether the store's path no longer leads to its file: another process has compacted it,
/// or the directory was renamed. The files there may belong to another node then.
bool store_lmdb_has_moved(const struct store_lmdb *store);

/// How a compaction ended.
struct store_lmdb_compacted {
    enum weft_status status; // WEFT_OK or WEFT_STORAGE
    uint64_t bytes_before;   // size of the file, if WEFT_OK
    uint64_t bytes_after;
    char problem[STORE_LMDB_ERROR_BYTES]; // otherwise, one line that says why
};

/// Takes the result of the last compaction.
/// @return false if none has ended since the last call.
bool store_lmdb_next_compacted(struct store_lmdb *store, struct store_lmdb_compacted *result_out);

// ---------------------------------------------------------------------------------------- checking

struct store_lmdb_report {
    uint64_t level;
    uint64_t transaction; // of the checked state
    uint64_t pages;       // pages that this state uses
    uint64_t pages_free;
    uint64_t pages_lost; // neither used nor free; harmless, and not part of backups
    uint64_t records[STORE_TABLE_COUNT];
    uint64_t bytes[STORE_TABLE_COUNT];   // keys and values
    uint64_t records_bad;                // checksum does not match
    uint64_t damages;                    // problems in LMDB's own structure
    bool is_complete[STORE_TABLE_COUNT]; // all pages of that table are intact
    char first[256];                     // the text of the first problem; empty: none
};

struct store_lmdb_problem {
    const char *text;       // one line
    enum store_table table; // of a damaged record; STORE_TABLE_COUNT: the structure is damaged
    struct store_damage record;
};

struct store_lmdb_verify_visitor {
    /// Called for each problem, which is borrowed. May be NULL.
    void (*problem)(void *context, const struct store_lmdb_problem *problem);
    /// Called for each record, in order. `value.data` is NULL if its checksum does not match. May
    /// be NULL.
    void (*record)(void *context, enum store_table table, struct span key, struct span value);
    void *context;
};

/// Reads every page and every record of a data directory without mapping it. So damage of any kind
/// is reported and never causes a crash. Works while a node is running: one state is then pinned,
/// as for a reader.
/// @param error As for store_lmdb_open().
/// @return WEFT_OK (no problems), WEFT_MALFORMED (the report and the visitor have the problems),
/// WEFT_UNSUPPORTED, WEFT_NOT_FOUND, WEFT_STORAGE or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status store_lmdb_verify(const char *path,
                                                 const struct store_lmdb_verify_visitor *visitor,
                                                 struct store_lmdb_report *report_out, char *error);

/// Copies what is intact in a damaged data directory or backup into a new store. That store is only
/// good for reading, since nothing says which records are missing or out of date.
/// @param to An empty directory.
/// @param directory NULL: read the stream of store_lmdb_backup_stream() in the file `stream_fd`,
/// which is borrowed.
/// @return WEFT_OK, WEFT_MALFORMED (no record was found), or as store_lmdb_open().
WEFT_MUST_USE enum weft_status store_lmdb_salvage(const char *to, const char *directory,
                                                  int stream_fd);

/// Returns whether a process has the store in this directory open for writing.
bool store_lmdb_dir_has_writer(const char *path);
/// Returns whether an open file begins like a data.mdb.
bool store_lmdb_is_data_file(int fd);

/// Syncs a directory's entries to disk.
/// @return 0 or an errno.
int store_lmdb_dir_sync(const char *path);

/// Returns the name of a table in the file. Static.
const char *store_lmdb_table_name(enum store_table table);

#endif
