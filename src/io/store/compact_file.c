// SPDX-License-Identifier: MIT
// Rewrites the data file of a running store. The new file has no free pages, and so no trace of
// removed records. See docs/decisions/storage.md#erasing.
//
//   data.mdb     [ meta | journal | documents | ... ]      batches are written here as usual
//   compact.mdb  [ meta | journal | docu]                  and here, if their key was copied
//                                       ^ position
//
// The store thread copies one slice of records between two batches, so it needs no long-lived
// reader. When both files have the same records, the new one replaces the old one by a rename.
//
// A reader in another process keeps the old file, which nobody writes to any more. lock.mdb is
// replaced too, because it belongs to the old file. While such a reader opens the two files, it
// holds the directory's lock (store_lmdb_dir_share()), and the rename waits.
#include "io/store/store_lmdb.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/spans.h"
#include "io/store/impl.h"
#include "io/system/clock.h"

enum {
    SLICE_BYTES = 1 << 20,      // a batch waits for at most one slice, or one larger record
    RECORD_OVERHEAD_BYTES = 64, // makes a slice of tiny records take about as long
    SPARE_BYTES = 16 << 20,     // disk space that a compaction leaves for batches
    ERASURE_DELAY_MS = 3000,    // lets the node remove the journal's entries first
    PAUSE_FACTOR = 9,           // so compactions for erasures take at most a tenth of the time
    PAUSE_MS_MIN = 10 * 1000,
    PAUSE_BYTES_PER_MS = 1000, // so erasing again and again writes at most 1 MB a second
    RETRY_MS = 60 * 1000,
    BUSY_RETRY_MS = 200, // while a backup runs, or another process opens the files
    // The last process died while it was compacting. If a damaged page killed it, trying again at
    // once would keep the node down.
    AFTER_CRASH_MS = 5 * 60 * 1000,
};

static const char new_file[] = "compact.mdb";

/// Writes the path of a file in the data directory. Opening the store has checked that it fits.
static const char *name_of(char name[PATH_MAX], const struct store_lmdb *store, const char *file)
{
    snprintf(name, PATH_MAX, "%s/%s", store->path, file);
    return name;
}

static MDB_val erased_key(void)
{
    return (MDB_val){sizeof(STORE_META_ERASED) - 1, (void *)(uintptr_t)STORE_META_ERASED};
}

static int compare_keys(MDB_val a, MDB_val b)
{
    return span_compare((struct span){a.mv_data, a.mv_size}, (struct span){b.mv_data, b.mv_size});
}

// -------------------------------------------------------------------------------- starting, ending

bool store_lmdb_has_moved(const struct store_lmdb *store)
{
    char name[PATH_MAX];
    struct stat own;
    struct stat there;
    int fd;
    return mdb_env_get_fd(store->env, &fd) != 0 || fstat(fd, &own) != 0 ||
           stat(name_of(name, store, "data.mdb"), &there) != 0 || own.st_dev != there.st_dev ||
           own.st_ino != there.st_ino;
}

static int check_disk(const struct store_lmdb *store, uint64_t bytes)
{
    struct statvfs disk;
    if (statvfs(store->path, &disk) != 0)
        return errno;
    return (uint64_t)disk.f_bavail * disk.f_frsize < bytes + SPARE_BYTES ? ENOSPC : 0;
}

static uint64_t map_bytes_of(MDB_env *env)
{
    MDB_envinfo info;
    mdb_env_info(env, &info);
    return info.me_mapsize;
}

/// Opens or creates all tables of an environment.
static int open_tables(MDB_env *env, MDB_dbi tables[STORE_TABLE_COUNT], MDB_dbi *format_table)
{
    MDB_txn *txn;
    int code = mdb_txn_begin(env, NULL, 0, &txn);
    if (code != 0)
        return code;
    code = mdb_dbi_open(txn, STORE_LMDB_FORMAT_TABLE, MDB_CREATE, format_table);
    for (unsigned i = 0; i < STORE_TABLE_COUNT && code == 0; i++)
        code = mdb_dbi_open(txn, store_lmdb_tables[i].name, MDB_CREATE, &tables[i]);
    if (code == 0)
        return mdb_txn_commit(txn);
    mdb_txn_abort(txn);
    return code;
}

static int begin(struct store_lmdb *store)
{
    struct store_lmdb_compaction *compaction = &store->compaction;
    struct store_lmdb_stats stats;
    char name[PATH_MAX];
    compaction->began_ms = clock_monotonic_ms();
    compaction->erased_again = false;
    compaction->table = 0;
    compaction->key_size = 0;
    store_lmdb_space_refresh(store, true);
    store_lmdb_stats(store, &stats);
    int code = store_lmdb_has_moved(store) ? ESTALE : check_disk(store, stats.used_bytes);
    if (code != 0)
        return code;
    // No other process opens this file, and it is synced after each slice.
    code = store_lmdb_env_open(&compaction->env, name_of(name, store, new_file),
                               MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOSYNC, map_bytes_of(store->env));
    if (code != 0)
        return code;
    return open_tables(compaction->env, compaction->tables, &compaction->format_table);
}

void store_lmdb_compact_abandon(struct store_lmdb *store)
{
    char name[PATH_MAX];
    store_lmdb_env_close(store->compaction.env);
    store->compaction.env = NULL;
    if (!store_lmdb_has_moved(store))
        unlink(name_of(name, store, new_file));
}

/// Ends a compaction, and tells the loop how it went.
static void end(struct store_lmdb *store, int code, uint64_t bytes_before)
{
    struct store_lmdb_compaction *compaction = &store->compaction;
    store_lmdb_compact_abandon(store);
    uint64_t now = clock_monotonic_ms();
    uint64_t pause_ms = PAUSE_FACTOR * (now - compaction->began_ms);
    uint64_t least_ms = code == 0 ? PAUSE_MS_MIN : RETRY_MS;

    pthread_mutex_lock(&store->mutex);
    if (code == 0 && store->stats.used_bytes / PAUSE_BYTES_PER_MS > least_ms)
        least_ms = store->stats.used_bytes / PAUSE_BYTES_PER_MS;
    compaction->due_ms = now + (pause_ms > least_ms ? pause_ms : least_ms);
    struct store_lmdb_compacted *result = &compaction->result;
    *result = (struct store_lmdb_compacted){.status = code == 0 ? WEFT_OK : WEFT_STORAGE,
                                            .bytes_before = bytes_before,
                                            .bytes_after = store->stats.file_bytes};
    if (code != 0)
        snprintf(result->problem, sizeof(result->problem), "cannot compact %.300s/data.mdb: %s",
                 store->path,
                 code == ENOSPC   ? "the disk has no room for a second copy"
                 : code == ESTALE ? "it was moved; restart the node in its new directory"
                                  : mdb_strerror(code));
    if (code == 0)
        store->stats.erasure_pending = compaction->erased_again;
    compaction->replacing = false;
    pthread_cond_broadcast(&store->turned);
    compaction->requested = false;
    compaction->has_result = true;
    pthread_mutex_unlock(&store->mutex);
    if (store->completed)
        store->completed(store->context);
}

// ----------------------------------------------------------------------------------------- copying

/// Starts a transaction in the new file, whose map grows with that of the old one.
static int begin_write(struct store_lmdb *store, MDB_txn **txn_out)
{
    MDB_env *env = store->compaction.env;
    uint64_t bytes = map_bytes_of(store->env);
    int code = bytes > map_bytes_of(env) ? mdb_env_set_mapsize(env, bytes) : 0;
    return code != 0 ? code : mdb_txn_begin(env, NULL, 0, txn_out);
}

static int end_write(MDB_txn *txn, int code)
{
    if (code == 0)
        return mdb_txn_commit(txn);
    mdb_txn_abort(txn);
    return code;
}

/// Copies records of the current table after the position, until `*bytes` reaches a slice.
static int copy_records(struct store_lmdb *store, MDB_txn *from, MDB_txn *to, uint64_t *bytes)
{
    struct store_lmdb_compaction *compaction = &store->compaction;
    MDB_val position = {compaction->key_size, compaction->key};
    MDB_val key = position;
    MDB_val value;
    MDB_cursor *cursor;
    int code = mdb_cursor_open(from, store->tables[compaction->table], &cursor);
    if (code != 0)
        return code;
    code = mdb_cursor_get(cursor, &key, &value, key.mv_size > 0 ? MDB_SET_RANGE : MDB_FIRST);
    if (code == 0 && compare_keys(key, position) == 0)
        code = mdb_cursor_get(cursor, &key, &value, MDB_NEXT);
    while (code == 0 && *bytes < SLICE_BYTES) {
        if (key.mv_size > sizeof(compaction->key)) {
            code = MDB_CORRUPTED;
            break;
        }
        memcpy(compaction->key, key.mv_data, key.mv_size);
        compaction->key_size = key.mv_size;
        *bytes += key.mv_size + value.mv_size + RECORD_OVERHEAD_BYTES;
        code = mdb_put(to, compaction->tables[compaction->table], &key, &value, MDB_APPEND);
        if (code == 0)
            code = mdb_cursor_get(cursor, &key, &value, MDB_NEXT);
    }
    mdb_cursor_close(cursor);
    if (code != MDB_NOTFOUND)
        return code;
    compaction->table++;
    compaction->key_size = 0;
    return 0;
}

static int copy_slice(struct store_lmdb *store)
{
    MDB_txn *to;
    int code = check_disk(store, 0);
    if (code == 0)
        code = begin_write(store, &to);
    if (code != 0)
        return code;
    code = store_lmdb_space_read(store->env, &store->probe);
    if (code != 0)
        return end_write(to, code);
    uint64_t bytes = 0;
    while (code == 0 && bytes < SLICE_BYTES && store->compaction.table < STORE_TABLE_COUNT)
        code = copy_records(store, store->probe, to, &bytes);
    code = end_write(to, code);
    mdb_txn_reset(store->probe);
    return code != 0 ? code : mdb_env_sync(store->compaction.env, 1);
}

static bool is_copied(struct store_lmdb_compaction *compaction, const struct store_lmdb_edit *edit)
{
    if (edit->table != compaction->table)
        return edit->table < compaction->table;
    return span_compare(edit->key, (struct span){compaction->key, compaction->key_size}) <= 0;
}

/// Writes those edits of a batch to the new file that later slices will not find.
static int repeat_batch(struct store_lmdb *store, struct store_lmdb_batch *batch)
{
    MDB_txn *txn;
    struct store_lmdb_edit edit;
    int code = begin_write(store, &txn);
    if (code != 0)
        return code;
    for (size_t cursor = 0; code == 0 && store_lmdb_batch_next(batch, &cursor, &edit);)
        if (is_copied(&store->compaction, &edit) && !store_lmdb_is_level(edit.table, edit.key))
            code = store_lmdb_edit_write(txn, store->compaction.tables[edit.table], &edit);
    return end_write(txn, code);
}

/// Notes that the file contains erased bytes, and when to remove them.
static void note_erasure(struct store_lmdb *store, uint64_t delay_ms)
{
    struct store_lmdb_compaction *compaction = &store->compaction;
    uint64_t due_ms = clock_monotonic_ms() + delay_ms;
    compaction->erased_again = true;
    pthread_mutex_lock(&store->mutex);
    if (!store->stats.erasure_pending && due_ms > compaction->due_ms)
        compaction->due_ms = due_ms;
    store->stats.erasure_pending = true;
    pthread_mutex_unlock(&store->mutex);
}

void store_lmdb_compact_record_batch(struct store_lmdb *store, struct store_lmdb_batch *batch)
{
    if (batch->erases)
        note_erasure(store, ERASURE_DELAY_MS);
    int code = store->compaction.env ? repeat_batch(store, batch) : 0;
    if (code != 0)
        end(store, code, 0);
}

// --------------------------------------------------------------------------------------- replacing

/// Checks that no table has lost records, as a damaged page could make it, and copies the format.
static int check_copy(struct store_lmdb *store, MDB_txn *from, MDB_txn *to)
{
    const struct store_lmdb_compaction *compaction = &store->compaction;
    for (unsigned i = 0; i < STORE_TABLE_COUNT; i++) {
        MDB_stat before;
        MDB_stat after;
        if (mdb_stat(from, store->tables[i], &before) != 0 ||
            mdb_stat(to, compaction->tables[i], &after) != 0 ||
            before.ms_entries != after.ms_entries)
            return MDB_CORRUPTED;
    }
    struct span name = store_lmdb_format_key();
    MDB_val key = {name.size, (void *)(uintptr_t)name.data};
    MDB_val value;
    int code = mdb_get(from, store->format_table, &key, &value);
    return code != 0 ? code : mdb_put(to, compaction->format_table, &key, &value, 0);
}

/// Writes the last transaction of the new file, syncs it and closes it.
static int complete_copy(struct store_lmdb *store)
{
    struct store_lmdb_compaction *compaction = &store->compaction;
    MDB_txn *to;
    int code = begin_write(store, &to);
    if (code != 0)
        return code;
    code = store_lmdb_space_read(store->env, &store->probe);
    if (code != 0)
        return end_write(to, code);
    code = check_copy(store, store->probe, to);
    mdb_txn_reset(store->probe);
    if (code == 0 && !compaction->erased_again) {
        MDB_val key = erased_key();
        code = mdb_del(to, compaction->tables[STORE_META], &key, NULL);
        code = code == MDB_NOTFOUND ? 0 : code;
    }
    code = end_write(to, code);
    if (code == 0)
        code = mdb_env_sync(compaction->env, 1);
    store_lmdb_env_close(compaction->env);
    compaction->env = NULL;
    return code;
}

/// Gives a new file the owner and the permissions of the one that it replaces, as far as this
/// process may. An operator may have opened them up for a backup job.
static void inherit_access(const char *name, const struct stat *old)
{
    if (chown(name, old->st_uid, old->st_gid) != 0)
        (void)!chown(name, (uid_t)-1, old->st_gid);
    (void)chmod(name, old->st_mode & 0777);
}

/// Makes the loop and this thread use another environment.
/// @return the old one, which nothing refers to any more.
static MDB_env *switch_env(struct store_lmdb *store, MDB_env *env, const MDB_dbi *tables,
                           MDB_dbi format_table)
{
    MDB_env *old = store->env;
    store_lmdb_views_block(store);
    if (store->view)
        mdb_txn_abort(store->view);
    if (store->probe)
        mdb_txn_abort(store->probe);
    store->view = NULL;
    store->probe = NULL;
    store->env = env;
    memcpy(store->tables, tables, sizeof(store->tables));
    store->format_table = format_table;
    store_lmdb_views_allow(store);
    return old;
}

/// Opens the data file again after it was replaced.
static int reopen(struct store_lmdb *store)
{
    MDB_dbi tables[STORE_TABLE_COUNT];
    MDB_dbi format_table;
    MDB_env *env = NULL;
    char name[PATH_MAX];
    int sync_error_fd = open(name_of(name, store, "data.mdb"), O_RDWR | O_NOFOLLOW | O_CLOEXEC);
    if (sync_error_fd < 0)
        return errno;
    int code = store_lmdb_env_open(&env, store->path, 0, map_bytes_of(store->env));
    if (code == 0)
        code = open_tables(env, tables, &format_table);
    if (code != 0) {
        store_lmdb_env_close(env);
        close(sync_error_fd);
        return code;
    }
    store_lmdb_env_close(switch_env(store, env, tables, format_table));
    close(store->sync_error_fd);
    store->sync_error_fd = sync_error_fd;
    return 0;
}

/// Replaces the data file with its complete copy. After a crash, either of them is in place.
static int replace_file(struct store_lmdb *store)
{
    char copy[PATH_MAX];
    char data[PATH_MAX];
    char lock[PATH_MAX];
    struct stat old_data;
    struct stat old_lock;
    int code = complete_copy(store);
    if (code != 0)
        return code;
    if (store_lmdb_has_moved(store))
        return ESTALE;
    if (stat(name_of(data, store, "data.mdb"), &old_data) != 0)
        return errno;
    if (stat(name_of(lock, store, "lock.mdb"), &old_lock) != 0)
        old_lock = old_data;
    inherit_access(name_of(copy, store, new_file), &old_data);
    // The lock file goes first: after a crash, the old one must not be used with the new data.
    if (unlink(lock) != 0 && errno != ENOENT)
        return errno;
    // From here on, writing to the old file could lose batches or mislead new readers.
    code = rename(copy, data) == 0 ? store_lmdb_dir_sync(store->path) : errno;
    if (code == 0)
        code = reopen(store);
    if (code != 0) {
        store_lmdb_set_broken(store, code);
        return code;
    }
    inherit_access(lock, &old_lock);
    store_lmdb_space_refresh(store, true);
    store_lmdb_space_check_readers(store);
    return 0;
}

/// Replaces the data file, unless a backup is running or another process is opening the files.
/// @return false if it has to wait.
static bool try_to_finish(struct store_lmdb *store)
{
    int dir_fd = open(store->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir_fd < 0) {
        end(store, errno, 0);
        return true;
    }
    // Any other error means that the file system has no such locks, for readers either.
    bool busy = flock(dir_fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    pthread_mutex_lock(&store->mutex);
    busy |= store->backup.running;
    store->compaction.replacing = !busy;
    uint64_t bytes_before = store->stats.file_bytes;
    pthread_mutex_unlock(&store->mutex);
    int code = busy ? 0 : replace_file(store);
    close(dir_fd);
    if (!busy)
        end(store, code, bytes_before);
    return !busy;
}

// ------------------------------------------------------------------------------------------- steps

uint64_t store_lmdb_compact_step(struct store_lmdb *store)
{
    struct store_lmdb_compaction *compaction = &store->compaction;
    uint64_t now = clock_monotonic_ms();
    pthread_mutex_lock(&store->mutex);
    bool requested = compaction->requested;
    bool pending = store->stats.erasure_pending;
    compaction->woken = false;
    pthread_mutex_unlock(&store->mutex);
    if (!compaction->env && !requested && !(pending && now >= compaction->due_ms))
        return pending ? compaction->due_ms : UINT64_MAX;
    int code = atomic_load(&store->health) == STORE_BROKEN ? EIO : 0;
    if (code == 0 && !compaction->env)
        code = begin(store);
    if (code == 0 && compaction->table < STORE_TABLE_COUNT)
        code = copy_slice(store);
    if (code != 0) {
        end(store, code, 0);
        return now;
    }
    bool waits = compaction->table == STORE_TABLE_COUNT && !try_to_finish(store);
    return waits ? now + BUSY_RETRY_MS : now;
}

void store_lmdb_compact_init(struct store_lmdb *store)
{
    char name[PATH_MAX];
    bool crashed = unlink(name_of(name, store, new_file)) == 0;
    MDB_val key = erased_key();
    MDB_val value;
    if (store_lmdb_space_read(store->env, &store->probe) != 0)
        return;
    if (mdb_get(store->probe, store->tables[STORE_META], &key, &value) == 0)
        note_erasure(store, crashed ? AFTER_CRASH_MS : ERASURE_DELAY_MS);
    mdb_txn_reset(store->probe);
}

void store_lmdb_compact(struct store_lmdb *store)
{
    pthread_mutex_lock(&store->mutex);
    store->compaction.requested = true;
    store->compaction.woken = true;
    pthread_cond_signal(&store->wake);
    pthread_mutex_unlock(&store->mutex);
}

bool store_lmdb_next_compacted(struct store_lmdb *store, struct store_lmdb_compacted *result_out)
{
    pthread_mutex_lock(&store->mutex);
    bool there = store->compaction.has_result;
    if (there)
        *result_out = store->compaction.result;
    store->compaction.has_result = false;
    pthread_mutex_unlock(&store->mutex);
    return there;
}
