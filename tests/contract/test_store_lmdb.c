// SPDX-License-Identifier: MIT
// The store on LMDB: its map grows, its disk fills up or hangs, memory runs out.
#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "lmdb_fixture.h"

Test(store_lmdb, the_map_grows_during_commits_and_reads)
{
    enum { batches = 300, value_bytes = 100 * 1000 };
    char path[64];
    temporary_directory(path);
    struct store_lmdb *store = open_bounded(path, 256 << 20);
    struct store *port = store_lmdb_port(store);
    uint64_t told = 0;
    for (uint64_t n = 1; n <= batches; n++) {
        stage_numbered(port, n, value_bytes);
        port->commit(port);
        // The loop reads while the store thread may be waiting to grow.
        cr_assert(told == 0 || has_numbered(port, told, value_bytes), "record %llu",
                  (unsigned long long)told);
        port->release(port);
        while (n - told >= STORE_BATCHES_MAX || (n == batches && told < n)) {
            cr_assert_eq(settle(store), WEFT_OK);
            told++;
        }
    }
    struct store_lmdb_stats stats;
    store_lmdb_stats(store, &stats);
    cr_expect_geq(stats.map_growths, 6);
    cr_expect_eq(stats.batches_committed, batches);
    cr_expect_geq(stats.map_bytes, stats.file_bytes);
    cr_expect_geq(stats.file_bytes, (uint64_t)batches * value_bytes);
    for (uint64_t n = 1; n <= batches; n++)
        cr_assert(has_numbered(port, n, value_bytes));
    port->release(port);
    store_lmdb_close(store);
    expect_sound(path);
    // The next life begins with a map that is large enough, whatever was asked for.
    store = open_bounded(path, 256 << 20);
    cr_expect_geq(store_lmdb_port(store)->space(store_lmdb_port(store)).map_bytes,
                  stats.file_bytes);
    store_lmdb_close(store);
    remove_directory(path);
}

Test(store_lmdb, a_map_that_cannot_grow_stays_usable)
{
    char path[64];
    temporary_directory(path);
    struct store_lmdb *store =
        open_bounded(path, (uint64_t)1 << 48); // more than a process can have
    struct store *port = store_lmdb_port(store);
    stage_numbered(port, 1, 1000);
    cr_assert_eq(commit(store), WEFT_OK);
    uint64_t map_bytes = port->space(port).map_bytes;
    // The store thread is idle.
    cr_expect_not(store_lmdb_space_grow(store, (uint64_t)1 << 48, (uint64_t)1 << 48));
    cr_expect_eq(port->space(port).map_bytes, map_bytes);
    cr_expect(has_numbered(port, 1, 1000));
    port->release(port);
    stage_numbered(port, 2, 2 * map_bytes);
    cr_expect_eq(commit(store), WEFT_OK, "a lesser growth is still possible");
    cr_expect(has_numbered(port, 2, 2 * map_bytes));
    port->release(port);
    store_lmdb_close(store);
    expect_sound(path);
    remove_directory(path);
}

Test(store_lmdb, a_full_map_refuses_groups_until_there_is_room)
{
    enum { value_bytes = 40 * 1000, map_bytes_max = 4 << 20 };
    char path[64];
    temporary_directory(path);
    struct store_lmdb *store = open_bounded(path, map_bytes_max);
    struct store *port = store_lmdb_port(store);
    uint64_t last = 0;
    enum weft_status status = WEFT_OK;
    for (uint64_t n = 1; n <= 1000 && status == WEFT_OK; n++) {
        stage_numbered(port, n, value_bytes);
        status = commit(store);
        if (status == WEFT_OK)
            last = n;
    }
    cr_expect_eq(status, WEFT_LIMIT);
    cr_expect_eq(port->health(port), STORE_FULL);
    cr_expect_geq(last, 50);
    struct store_lmdb_stats stats;
    store_lmdb_stats(store, &stats);
    cr_expect_leq(stats.map_bytes, (uint64_t)map_bytes_max);
    cr_expect_not_null(strstr(stats.problem, "limit of 4 MiB"), "%s", stats.problem);
    cr_expect(stats.map_full);
    // What is there can be read; what makes room is taken.
    cr_expect(has_numbered(port, 1, value_bytes));
    port->release(port);
    for (uint64_t n = 1; n <= last / 2; n++)
        unstage_numbered(port, n);
    cr_expect_eq(commit(store), WEFT_OK);
    wait_until_writable(store);
    stage_numbered(port, last + 1, value_bytes);
    cr_expect_eq(commit(store), WEFT_OK);
    cr_expect(has_numbered(port, last + 1, value_bytes));
    port->release(port);
    store_lmdb_close(store);
    expect_sound(path);
    remove_directory(path);
}

/// Adds records, ever smaller ones, until not even the smallest finds room.
/// @return How many.
static uint64_t fill_up(struct store_lmdb *store)
{
    static const size_t sizes[] = {40000, 3000, 100};
    uint64_t count = 0;
    for (unsigned i = 0; i < 3; i++) {
        do
            stage_numbered(store_lmdb_port(store), ++count, sizes[i]);
        while (commit(store) == WEFT_OK);
        count--;
    }
    return count;
}

/// In batches that make room, until there is enough.
static void make_room(struct store_lmdb *store, uint64_t count)
{
    struct store *port = store_lmdb_port(store);
    for (uint64_t n = 1; n <= count / 2; n++) {
        port->frees(port);
        unstage_numbered(port, n);
        cr_assert_eq(commit(store), WEFT_OK, "record %llu", (unsigned long long)n);
    }
    wait_until_writable(store);
    stage_numbered(port, count + 1, 40000);
    cr_expect_eq(commit(store), WEFT_OK);
}

Test(store_lmdb, a_completely_full_map_still_accepts_deletions)
{
    char path[64];
    temporary_directory(path);
    struct store_lmdb *store = open_bounded(path, 4 << 20);
    make_room(store, fill_up(store));
    struct store_lmdb_stats stats;
    store_lmdb_stats(store, &stats);
    cr_expect_leq(stats.file_bytes, (uint64_t)4 << 20);
    store_lmdb_close(store);
    expect_sound(path);
    remove_directory(path);
}

Test(store_lmdb, a_full_disk_refuses_groups_until_there_is_room)
{
    enum { value_bytes = 50 * 1000 };
    char mount_path[64];
    char path[96];
    char filler[96];
    temporary_directory(mount_path);
    if (!mount_small(mount_path, "size=8m")) {
        rmdir(mount_path);
        cr_skip_test("no right to mount a small file system");
    }
    snprintf(path, sizeof(path), "%s/data", mount_path);
    snprintf(filler, sizeof(filler), "%s/filler", mount_path);
    write_filler(filler, 4 << 20);
    struct store_lmdb *store = open_bounded(path, 1 << 30);
    struct store *port = store_lmdb_port(store);
    uint64_t last = 0;
    for (unsigned round = 0; round < 2; round++) {
        enum weft_status status = WEFT_OK;
        for (uint64_t n = last + 1; n <= 1000 && status == WEFT_OK; n++) {
            stage_numbered(port, n, value_bytes);
            status = commit(store);
            if (status == WEFT_OK)
                last = n;
        }
        cr_expect_eq(status, WEFT_LIMIT);
        cr_expect_eq(port->health(port), STORE_FULL);
        struct store_lmdb_stats stats;
        store_lmdb_stats(store, &stats);
        cr_expect_not_null(strstr(stats.problem, "No space left"), "%s", stats.problem);
        cr_expect_not(stats.map_full);
        // Behind it nothing is lost, and a further try fails the same way.
        stage_numbered(port, last + 1, value_bytes);
        cr_expect_eq(commit(store), WEFT_LIMIT);
        for (uint64_t n = 1; n <= last; n++)
            cr_assert(has_numbered(port, n, value_bytes), "round %u: record %llu of %llu", round,
                      (unsigned long long)n, (unsigned long long)last);
        port->release(port);
        if (round == 1)
            break;
        cr_assert_eq(unlink(filler), 0);
        wait_until_writable(store);
    }
    store_lmdb_close(store);
    expect_sound(path);
    umount2(mount_path, MNT_DETACH);
    rmdir(mount_path);
}

Test(store_lmdb, a_full_disk_still_accepts_deletions)
{
    char mount_path[64];
    char path[96];
    temporary_directory(mount_path);
    if (!mount_small(mount_path, "size=8m")) {
        rmdir(mount_path);
        cr_skip_test("no right to mount a small file system");
    }
    snprintf(path, sizeof(path), "%s/data", mount_path);
    struct store_lmdb *store = open_bounded(path, 1 << 30);
    make_room(store, fill_up(store));
    store_lmdb_close(store);
    expect_sound(path);
    umount2(mount_path, MNT_DETACH);
    rmdir(mount_path);
}

/// LMDB's syncs go through this one: it waits as long as the disk hangs.
static _Atomic bool disk_hangs;

int fdatasync(int fd)
{
    struct timespec pause = {0, 1000000};
    while (disk_hangs)
        nanosleep(&pause, NULL);
    return (int)syscall(SYS_fdatasync, fd);
}

Test(store_lmdb, stopping_waits_for_a_hanging_disk_only_until_the_timeout)
{
    char path[64];
    temporary_directory(path);
    struct store_lmdb *store = open_bounded(path, 1 << 24);
    struct store *port = store_lmdb_port(store);
    stage_numbered(port, 1, 1000);
    disk_hangs = true;
    port->commit(port);
    cr_expect_not(store_lmdb_stop(store, 100));
    disk_hangs = false;
    cr_expect(store_lmdb_stop(store, 20000));
    cr_expect(has_numbered(port, 1, 1000), "what was committed is finished");
    port->release(port);
    store_lmdb_close(store);
    remove_directory(path);
}

struct failing {
    struct weft_allocator libc;
    bool fails;
};

static void *failing_resize(void *context, void *old, size_t old_size, size_t new_size)
{
    struct failing *failing = context;
    if (failing->fails && new_size > old_size)
        return NULL;
    return failing->libc.resize(failing->libc.context, old, old_size, new_size);
}

Test(store_lmdb, a_group_fails_as_a_whole_if_memory_runs_out)
{
    char path[64];
    temporary_directory(path);
    struct failing failing = {weft_allocator_libc(), false};
    struct weft_allocator allocator = {&failing, failing_resize};
    struct store_lmdb *store;
    struct store_lmdb_options options = {.path = path, .allocator = &allocator};
    cr_assert_eq(store_lmdb_open(&store, &options, store_error), WEFT_OK, "%s", store_error);
    struct store *port = store_lmdb_port(store);
    uint8_t *big = calloc(1, 1 << 20);
    store_put(port, STORE_META, "a", "1");
    failing.fails = true;
    cr_expect_eq(port->put(port, STORE_META, text_span("b"), (struct span){big, 1 << 20}),
                 WEFT_NO_MEMORY);
    failing.fails = false;
    cr_expect_eq(port->put(port, STORE_META, text_span("c"), text_span("3")), WEFT_NO_MEMORY);
    cr_expect_eq(commit(store), WEFT_NO_MEMORY);
    cr_expect_eq(port->health(port), STORE_WRITABLE);
    cr_expect(store_has(port, STORE_META, "a", NULL));
    port->release(port);
    store_put(port, STORE_META, "a", "2");
    cr_expect_eq(commit(store), WEFT_OK);
    cr_expect(store_has(port, STORE_META, "a", "2"));
    port->release(port);
    free(big);
    store_lmdb_close(store);
    remove_directory(path);
}

Test(store_lmdb, symbolic_links_in_the_directory_are_refused_and_not_followed)
{
    static const char *const names[] = {"data.mdb", "lock.mdb", "weft.lock", "weft.used",
                                        "weft.probe"};
    char path[64];
    char outside[64];
    char victim[96];
    char link_name[96];
    temporary_directory(path);
    temporary_directory(outside);
    snprintf(victim, sizeof(victim), "%s/precious", outside);
    write_filler(victim, 10000);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        struct store_lmdb *store;
        struct store_lmdb_options options = {.path = path};
        snprintf(link_name, sizeof(link_name), "%s/%s", path, names[i]);
        cr_assert_eq(symlink(victim, link_name), 0);
        cr_expect_eq(store_lmdb_open(&store, &options, store_error), WEFT_STORAGE, "%s", names[i]);
        cr_expect_not_null(strstr(store_error, "is a symbolic link"), "%s", store_error);
        cr_assert_eq(unlink(link_name), 0);
    }
    struct stat now;
    cr_assert_eq(stat(victim, &now), 0);
    cr_expect_eq(now.st_size, 10000);
    remove_directory(outside);
    remove_directory(path);
}

Test(store_lmdb, an_error_says_why_a_path_cannot_be_a_store)
{
    char path[64];
    char name[128];
    temporary_directory(path);
    struct store_lmdb *store;
    struct store_lmdb_options options = {.path = path, .read_only = true};
    cr_expect_eq(store_lmdb_open(&store, &options, store_error), WEFT_NOT_FOUND);
    cr_expect_not_null(strstr(store_error, "not a weft data directory"), "%s", store_error);

    snprintf(name, sizeof(name), "%s/file", path);
    write_filler(name, 10);
    options = (struct store_lmdb_options){.path = name};
    cr_expect_eq(store_lmdb_open(&store, &options, store_error), WEFT_STORAGE);
    cr_expect_not_null(strstr(store_error, "something else has this name"), "%s", store_error);

    snprintf(name, sizeof(name), "%s/no/such/parent", path);
    cr_expect_eq(store_lmdb_open(&store, &options, store_error), WEFT_STORAGE);
    cr_expect_not_null(strstr(store_error, "No such file"), "%s", store_error);
    remove_directory(path);
}
