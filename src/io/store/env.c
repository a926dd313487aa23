// SPDX-License-Identifier: MIT
// Lets processes in several containers open an LMDB environment at the same time; see impl.h.
//
// LMDB identifies readers by their process ids: each locks the byte of lock.mdb at that offset. But
// containers may have the same ids (a node and a backup next to it are both process 1), and the
// second process gets no lock. So a process whose id is taken uses another number. LMDB has no
// function for this. It calls getpid() when an environment is created and when it is closed, so
// this file answers that call (docs/decisions/storage.md#containers).
#include "io/store/store_lmdb.h"

#include <errno.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "io/store/impl.h"
#include "io/store/page_reader.h"

enum {
    PID_BITS = 22,       // the greatest ids in Linux
    NUMBERS_TRIED = 500, // even with the greatest of these, an id is positive
};

/// The id that LMDB gets on this thread; 0: the real one.
static thread_local pid_t reported_number;

/// Replaces libc's function in the whole process.
__attribute__((visibility("default"))) pid_t getpid(void)
{
    return reported_number != 0 ? reported_number : (pid_t)syscall(SYS_getpid);
}

int64_t store_lmdb_env_pid(int64_t number)
{
    return number & (((int64_t)1 << PID_BITS) - 1);
}

/// Called by LMDB for damage. By default it would abort with a line about its own source code.
static void damaged(MDB_env *env, const char *text)
{
    const char *path = "the data directory";
    mdb_env_get_path(env, &path);
    fprintf(stderr, "weft: %s/data.mdb is damaged, see `weft check %s` (%s)\n", path, path, text);
}

static int env_create(MDB_env **env_out, pid_t number)
{
    reported_number = number;
    int code = mdb_env_create(env_out);
    reported_number = 0;
    if (code == 0)
        mdb_env_set_userctx(*env_out, (void *)(uintptr_t)number);
    return code;
}

/// Starts to read for a moment. This takes the lock, which is kept until the environment is closed.
static bool number_is_taken(MDB_env *env)
{
    MDB_txn *txn;
    int code = mdb_txn_begin(env, NULL, MDB_RDONLY, &txn);
    if (code == 0)
        mdb_txn_abort(txn);
    return code == EAGAIN || code == EACCES; // other errors will occur again when they matter
}

int store_lmdb_env_open(MDB_env **env_out, const char *path, unsigned flags, uint64_t map_bytes)
{
    for (pid_t i = 0; i < NUMBERS_TRIED; i++) {
        MDB_env *env;
        int code = env_create(&env, getpid() | i << PID_BITS);
        if (code != 0)
            return code;
        mdb_env_set_assert(env, damaged);
        mdb_env_set_maxdbs(env, STORE_LMDB_TREES_MAX);
        if (map_bytes > 0)
            code = mdb_env_set_mapsize(env, map_bytes);
        if (code == 0)
            code = mdb_env_open(env, path, flags | MDB_NOTLS, 0600);
        if (code == 0 && !number_is_taken(env)) {
            *env_out = env;
            return 0;
        }
        store_lmdb_env_close(env);
        if (code != 0)
            return code;
    }
    return MDB_READERS_FULL;
}

void store_lmdb_env_close(MDB_env *env)
{
    if (!env)
        return;
    reported_number = (pid_t)(uintptr_t)mdb_env_get_userctx(env);
    mdb_env_close(env); // frees this number's slots for readers
    reported_number = 0;
}
