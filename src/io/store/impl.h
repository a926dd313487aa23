// SPDX-License-Identifier: MIT
// The state of the LMDB store, shared by its files. Private to io/store.
//
// Threads: the loop thread owns the pending batch and the read view. The store thread owns the
// batch that it is writing, and its own read transaction. Fields under `mutex` belong to both.
//
// To enlarge the map, no transaction of this process may be open. Between two of its own
// transactions, the store thread waits for a backup and the reader, sets `growing`, which blocks
// new views, and waits for the open ones. The loop waits for it only as long as an munmap and an
// mmap take. A compaction replaces the environment in the same way.
//
// When a batch fails, those that the loop built on it are not written, and inherit its error:
//
//   a batch fails --> UNREPORTED --store_lmdb_next()--> REPORTED --newer batches--> are written
//                     every batch inherits              those submitted by now (`inherits_through`)
//                     `unreported_error`                inherit `reported_error`
//
// If the open batch has edits when the failure is reported, it gets the error as its own.
#ifndef WEFT_IO_STORE_IMPL_H
#define WEFT_IO_STORE_IMPL_H

#include <limits.h>
#include <lmdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>

#include "io/store/batch.h"
#include "io/store/record.h"
#include "io/store/store_lmdb.h"

enum {
    BATCH_SLOTS = STORE_BATCHES_MAX + 1, // submitted batches and the open one
    PROBE_INTERVAL_MS = 1000,            // how often to check whether there is space again
    LINKS_INTERVAL_MS = 1000,            // how often to check whether the file was deleted
    STATS_INTERVAL_MS = 1000,            // how often to count free pages, at most
    READER_INTERVAL_MS = 60 * 1000,      // how often to free the slots of dead readers
    SPACE_RESERVED_BYTES = 1 << 20,      // free pages that edits must leave when the disk is full
};

struct store_lmdb_completion {
    uint64_t batch;
    enum weft_status status;
    bool is_cause; // failed itself, not because of an earlier one
};

/// The subdirectory in which a backup's data.mdb is written.
#define STORE_LMDB_PARTIAL "weft.partial"

/// A directory that receives a data file, from a backup or a restore.
struct store_lmdb_target {
    char path[PATH_MAX];
    char partial[PATH_MAX]; // the path of its STORE_LMDB_PARTIAL
    int partial_fd;         // that directory, locked
    int fd;                 // the file in it
    bool created;           // `path` did not exist before
};

struct store_lmdb_backup {
    pthread_t thread;
    bool started;  // loop thread: must be joined
    bool running;  // protected by the store's mutex
    int stream_fd; // owned; -1 if the backup goes to `target`
    struct store_lmdb_target target;
    store_lmdb_backup_done *done;
    void *context;
};

/// The state of compact_file.c.
struct store_lmdb_compaction {
    // Used by the store thread.
    MDB_env *env; // of the new file; NULL: no compaction is in progress
    MDB_dbi tables[STORE_TABLE_COUNT];
    MDB_dbi format_table;
    // Earlier tables are copied, and this one up to and including `key`.
    unsigned table;
    uint8_t key[STORE_LMDB_KEY_BYTES_MAX];
    size_t key_size;   // 0: nothing of this table
    bool erased_again; // since the copy began, so the new file may contain erased bytes too
    uint64_t began_ms;
    uint64_t due_ms; // the earliest time at which an erasure starts the next one

    // Protected by the store's mutex.
    bool requested; // by store_lmdb_compact()
    bool woken;     // the store thread has not seen the request yet
    bool replacing; // the files are being replaced, so a new backup waits
    bool has_result;
    struct store_lmdb_compacted result;
};

struct store_lmdb {
    struct store port; // must come first, so that a pointer to it also points to the store

    // Constant while open, except that a compaction replaces the environment and `sync_error_fd`.
    MDB_env *env;
    MDB_dbi tables[STORE_TABLE_COUNT];
    uint8_t level; // the value of STORE_META_LEVEL that was last read
    MDB_dbi format_table;
    bool table_there[STORE_TABLE_COUNT]; // false only in a read-only store
    bool read_only;
    bool copy; // there was a store here, but nobody has written to it in this place
    bool thread_started;
    int lock_fd; // weft.lock, locked; -1 if read-only
    // Descriptor of data.mdb that is never written to. The kernel reports on it what a sync of the
    // file has lost.
    int sync_error_fd;
    char *path; // owned
    uint64_t map_bytes_max;
    // The part that edits may use; the rest is for batches that free space.
    uint64_t map_bytes_edits;
    void (*completed)(void *context);
    void *context;
    struct weft_allocator allocator;
    pthread_t thread;

    // Used by the loop thread.
    struct store_lmdb_batch *pending; // the batch that is being staged
    MDB_txn *view;                    // kept between turns; reset while no view is open
    bool view_open;
    uint64_t batch_last;     // number of the last committed batch
    uint64_t batch_reported; // number of the last batch whose completion was taken
    struct store_lmdb_backup backup;

    // Used by the thread that has store_lmdb_reader_port().
    struct store reader;
    MDB_txn *reader_view; // NULL: none is open

    // Used by the store thread.
    MDB_txn *probe;         // its own read transaction, reset between uses
    uint64_t stats_at_ms;   // when free pages were last counted
    uint64_t readers_at_ms; // when dead readers were last looked for
    uint64_t probed_at_ms;  // when space was last looked for
    uint64_t links_at_ms;   // when the data file's hard links were last counted
    bool had_links;         // at that time; some file systems always report none
    int reserve_fd;         // reserves disk space for batches that free space; -1: none reserved
    bool tight;             // the disk is full, and edits use free pages inside the file
    size_t space_needed;    // by the last batch that found no space
    size_t space_piece;     // by its greatest value
    uint64_t oldest_transaction; // of the oldest reader, when last checked
    uint64_t oldest_since_ms;

    // Used by both, protected by `mutex`.
    pthread_mutex_t mutex;
    pthread_cond_t wake;   // store thread: there is a batch, or it must stop
    pthread_cond_t turned; // views, growing or a backup ended, or a batch completed
    struct store_lmdb_batch batches[BATCH_SLOTS];
    struct store_lmdb_batch *idle[BATCH_SLOTS];
    unsigned idle_count;
    struct store_lmdb_batch *queue[STORE_BATCHES_MAX];
    unsigned queue_count;
    struct store_lmdb_completion completions[STORE_BATCHES_MAX];
    unsigned completion_count;
    enum weft_status unreported_error; // a batch has failed, and the loop does not know it yet
    uint64_t inherits_through; // batches up to this number fail, because an earlier one failed
    enum weft_status reported_error;
    unsigned views; // read transactions of the loop thread and of a backup
    bool reading;   // the reader has a view
    bool growing;
    bool stopping;
    bool stopped; // the store thread has ended
    struct store_lmdb_stats stats;

    // Used by both.
    struct store_lmdb_compaction compaction;
    _Atomic int health; // enum store_health
};

// store_lmdb.c
void store_lmdb_port_init(struct store_lmdb *store);
/// Enters a view, which prevents the map from growing. Waits while the map grows.
void store_lmdb_view_enter(struct store_lmdb *store);
void store_lmdb_view_leave(struct store_lmdb *store);
/// Waits for a backup, the reader and the open views, and blocks new ones until
/// store_lmdb_views_allow().
void store_lmdb_views_block(struct store_lmdb *store);
void store_lmdb_views_allow(struct store_lmdb *store);

// env.c: LMDB's environments, which processes in other containers may use too.
/// Opens an environment in a directory.
/// @param flags For mdb_env_open().
/// @param map_bytes 0: LMDB's default.
/// @return 0, or an error of LMDB or the system; nothing is open then.
int store_lmdb_env_open(MDB_env **env_out, const char *path, unsigned flags, uint64_t map_bytes);
/// Closes an environment. NULL is allowed.
void store_lmdb_env_close(MDB_env *env);
/// Returns the process id of a reader in LMDB's table, as its own container sees it.
int64_t store_lmdb_env_pid(int64_t number);

// writer.c: the store thread. `context` is the store.
void *store_lmdb_writer_run(void *context);
/// Writes one edit to a table.
/// @return 0, or an error of LMDB or the system.
int store_lmdb_edit_write(MDB_txn *txn, MDB_dbi dbi, struct store_lmdb_edit *edit);
/// Refuses all further batches, because of an error of LMDB or the system.
void store_lmdb_set_broken(struct store_lmdb *store, int code);

// compact_file.c: rewriting the file. Called on the store thread, or before it starts.
/// Removes what an interrupted compaction left, and finds out whether one is due.
void store_lmdb_compact_init(struct store_lmdb *store);
/// Does one slice of work, if there is any.
/// @return when to call it again; UINT64_MAX: after the next batch or request.
uint64_t store_lmdb_compact_step(struct store_lmdb *store);
/// Notes a batch that was written to the data file.
void store_lmdb_compact_record_batch(struct store_lmdb *store, struct store_lmdb_batch *batch);
/// Closes and removes the new file, if there is one.
void store_lmdb_compact_abandon(struct store_lmdb *store);

// space.c: free space. Called on the store thread, or before it starts.
/// Updates the statistics. Counts free pages only with `count_free`.
void store_lmdb_space_refresh(struct store_lmdb *store, bool count_free);
/// Frees slots of dead readers and finds the oldest live one.
void store_lmdb_space_check_readers(struct store_lmdb *store);
/// Starts or renews a read transaction. If a writer in another process has enlarged its map, this
/// map is enlarged too; no other transaction of this process may be open then.
/// @return 0, or an error; ENOMEM: no address space.
int store_lmdb_space_read(MDB_env *env, MDB_txn **txn);
/// Doubles the map, or more if `needed` bytes require it, up to `bound`.
/// @return whether it has grown.
bool store_lmdb_space_grow(struct store_lmdb *store, uint64_t needed, uint64_t bound);
/// Shrinks a map that has grown beyond `map_bytes_edits`, as far as the space is unused.
void store_lmdb_space_shrink(struct store_lmdb *store);
/// Reserves disk space, unless that is done: some MiB, or half of what is left. It is freed when
/// the process ends, however that happens.
void store_lmdb_space_reserve(struct store_lmdb *store);
/// Frees the reserved space.
void store_lmdb_space_release(struct store_lmdb *store);
/// Returns the size of the free pages inside the file, as last counted.
uint64_t store_lmdb_space_inside(struct store_lmdb *store);
/// Checks whether the disk has space for `bytes` more.
/// @return 0, or an errno with the reason.
int store_lmdb_space_probe_disk(struct store_lmdb *store, uint64_t bytes);
/// Removes the file that a process leaves behind if it dies during this check.
void store_lmdb_space_clear_probe(struct store_lmdb *store);
/// Returns whether a transaction would find pages in the map for `bytes` more, in values of `piece`
/// bytes.
bool store_lmdb_space_probe_map(struct store_lmdb *store, uint64_t bytes, size_t piece);
/// Commits a transaction without changes. LMDB reuses pages only in the second transaction after
/// the one that freed them.
/// @return 0, or an error of LMDB or the system.
int store_lmdb_space_turn_over(struct store_lmdb *store);

// dir.c: the directory.
/// Refuses a directory if one of the store's files is a symbolic link, a pipe or the like. LMDB
/// opens files by name, and would write to whatever is behind it.
WEFT_MUST_USE enum weft_status store_lmdb_dir_check_files(const char *path, char *error);
/// If this process is root, gives a file that belongs to root to the owner of its directory.
/// Otherwise, a command that root runs in a service's directory would lock the service out.
void store_lmdb_dir_inherit_owner(const char *path, const char *entry);
/// Locks weft.lock for this process, or finds out which process has locked it.
WEFT_MUST_USE enum weft_status store_lmdb_dir_lock(int *lock_fd_out, const char *path, char *error);
/// Keeps a compaction from replacing the files until the returned descriptor is closed. Waits while
/// one is replacing them.
/// @return -1 if the directory cannot be opened.
int store_lmdb_dir_share(const char *path);
/// Creates the directory if necessary.
WEFT_MUST_USE enum weft_status store_lmdb_dir_create(const char *path, char *error);
/// Creates weft.used, once, and removes weft.new. From then on, a missing or empty data file counts
/// as damage and not as a new store.
/// @return 0 or an errno.
int store_lmdb_dir_mark(const char *path);
bool store_lmdb_dir_is_marked(const char *path);
/// Returns why it is an error that a directory has no usable data file. Static.
/// @return NULL if a new store may be created there.
const char *store_lmdb_dir_why_not_new(const char *path);
/// Like store_lmdb_dir_sync(), for the directory above `path`.
int store_lmdb_dir_sync_parent(const char *path);
/// Checks everything that can be checked before data.mdb is mapped.
/// @param fresh_out Whether there is no data file yet.
WEFT_MUST_USE enum weft_status store_lmdb_dir_check(bool *fresh_out, uint64_t *map_bytes_out,
                                                    const char *path, bool read_only, char *error);

/// Prepares for a new store: creates weft.new, and removes the remains of an interrupted creation.
/// The directory must be locked.
WEFT_MUST_USE enum weft_status store_lmdb_dir_clear(const char *path, char *error);

// format_record.c: the format record.
#define STORE_LMDB_FORMAT_FRAME_BYTES (STORE_LMDB_CHECKSUM_BYTES + 4)
struct span store_lmdb_format_key(void);
/// Returns whether a key of the port stands for the format record.
static inline bool store_lmdb_is_level(enum store_table table, struct span key)
{
    return table == STORE_META && span_equal(key, span_of_text(STORE_META_LEVEL));
}
void store_lmdb_format_encode(uint8_t frame[STORE_LMDB_FORMAT_FRAME_BYTES], uint32_t level);
/// Reads the number from the record's frame.
/// @return WEFT_OK, WEFT_MALFORMED or WEFT_UNSUPPORTED.
WEFT_MUST_USE enum weft_status store_lmdb_format_decode(uint64_t *level_out, struct span frame,
                                                        const char *path, char *error);

// verify.c
/// Like store_lmdb_verify(), for the process that writes, which must not open the environment a
/// second time. If it is open, the caller must have a read transaction.
WEFT_MUST_USE enum weft_status
store_lmdb_verify_own(const char *path, const struct store_lmdb_verify_visitor *visitor,
                      struct store_lmdb_report *report_out, char *error);

// backup.c
/// Waits for a backup in progress.
void store_lmdb_backup_join(struct store_lmdb *store);

#endif
