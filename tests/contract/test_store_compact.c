// SPDX-License-Identifier: MIT
// Compacting the LMDB store while it is written to and read.
#include <criterion/criterion.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "io/system/clock.h"
#include "lmdb_fixture.h"

enum { MAP_BYTES = 1 << 28, RECORD_BYTES = 3000, RECORDS = 4000, WAIT_MS = 120000 };

static const char secret[] = "a diagnosis that must not stay";
static char path[64];
static struct store_lmdb *store;
static struct store *port;

static void open_store(void)
{
    store = open_bounded(path, MAP_BYTES);
    port = store_lmdb_port(store);
}

static void setup(void)
{
    temporary_directory(path);
    open_store();
}

static void teardown(void)
{
    port->release(port);
    store_lmdb_close(store);
    expect_sound(path);
    remove_directory(path);
}

TestSuite(store_compact, .init = setup, .fini = teardown);

static const char *file_name(const char *file)
{
    static char name[96];
    snprintf(name, sizeof(name), "%s/%s", path, file);
    return name;
}

static struct stat stat_of(const char *file)
{
    struct stat about;
    cr_assert_eq(stat(file_name(file), &about), 0);
    return about;
}

static bool file_has_secret(void)
{
    size_t size = (size_t)stat_of("data.mdb").st_size;
    char *bytes = malloc(size);
    FILE *file = fopen(file_name("data.mdb"), "rb");
    cr_assert(bytes && file);
    size = fread(bytes, 1, size, file);
    bool found = memmem(bytes, size, secret, strlen(secret)) != NULL;
    fclose(file);
    free(bytes);
    return found;
}

static struct store_lmdb_compacted wait_for_result(void)
{
    struct store_lmdb_compacted result;
    for (int waited_ms = 0; !store_lmdb_next_compacted(store, &result); waited_ms += 5) {
        cr_assert_lt(waited_ms, WAIT_MS);
        usleep(5000);
    }
    return result;
}

static struct store_lmdb_compacted wait_for_compaction(void)
{
    struct store_lmdb_compacted result = wait_for_result();
    cr_assert_eq(result.status, WEFT_OK, "%s", result.problem);
    return result;
}

static void fill_from(uint64_t first)
{
    for (uint64_t number = first; number < first + RECORDS; number++)
        stage_numbered(port, number, RECORD_BYTES);
    cr_assert_eq(commit(store), WEFT_OK);
}

static void fill(void)
{
    fill_from(1);
}

/// Writes the secret and removes it again. It stays readable in a free page.
static void erase_secret(void)
{
    store_put(port, STORE_TEXTS, "kept", "stays");
    store_put(port, STORE_TEXTS, "patients", secret);
    cr_assert_eq(commit(store), WEFT_OK);
    cr_assert(file_has_secret());
    cr_assert_eq(port->remove(port, STORE_TEXTS, text_span("patients")), WEFT_OK);
    store_put(port, STORE_META, STORE_META_ERASED, "1");
    cr_assert_eq(commit(store), WEFT_OK);
}

static bool is_erasure_pending(void)
{
    struct store_lmdb_stats stats;
    store_lmdb_stats(store, &stats);
    return stats.erasure_pending;
}

Test(store_compact, the_file_shrinks_and_keeps_its_records_and_permissions)
{
    fill();
    for (uint64_t number = 11; number <= RECORDS; number++)
        unstage_numbered(port, number);
    cr_assert_eq(commit(store), WEFT_OK);
    cr_assert_eq(chmod(file_name("data.mdb"), 0640), 0);
    store_lmdb_compact(store);
    struct store_lmdb_compacted result = wait_for_compaction();
    cr_assert_lt(result.bytes_after, result.bytes_before / 20);
    cr_assert_leq((uint64_t)stat_of("data.mdb").st_size, result.bytes_after);
    cr_assert_eq(stat_of("data.mdb").st_mode & 0777, 0640);
    for (uint64_t number = 1; number <= 11; number++)
        cr_assert_eq(has_numbered(port, number, RECORD_BYTES), number <= 10);
}

Test(store_compact, batches_during_the_copy_reach_the_new_file)
{
    struct store_lmdb_compacted result;
    uint64_t rounds = 0;
    fill();
    store_lmdb_compact(store);
    do { // each round changes both ends of the table, before the position and after it
        rounds++;
        unstage_numbered(port, rounds);
        stage_numbered(port, RECORDS + rounds, 100);
        stage_numbered(port, RECORDS / 2, rounds);
        cr_assert_eq(commit(store), WEFT_OK);
        cr_assert(has_numbered(port, RECORDS / 2, rounds));
        port->release(port);
    } while (!store_lmdb_next_compacted(store, &result));
    cr_assert_eq(result.status, WEFT_OK, "%s", result.problem);
    stage_numbered(port, RECORDS + rounds + 1, 100);
    cr_assert_eq(commit(store), WEFT_OK);
    store_lmdb_close(store);
    open_store();
    for (uint64_t number = 1; number <= RECORDS + rounds + 1; number++) {
        size_t size = number == RECORDS / 2 ? rounds : number > RECORDS ? 100 : RECORD_BYTES;
        cr_assert_eq(has_numbered(port, number, size), number > rounds, "%d", (int)number);
    }
}

Test(store_compact, erased_bytes_leave_the_file_even_after_a_restart)
{
    // Holding the directory's lock keeps the first process from finishing.
    int lock_fd = store_lmdb_dir_share(path);
    erase_secret();
    store_lmdb_close(store);
    open_store();
    cr_assert(is_erasure_pending() && file_has_secret());
    close(lock_fd);
    wait_for_compaction();
    cr_assert_not(is_erasure_pending() || file_has_secret());
    cr_assert(store_has(port, STORE_TEXTS, "kept", "stays"));
    port->release(port);
    store_lmdb_close(store);
    open_store();
    cr_assert_not(is_erasure_pending());
}

Test(store_compact, an_erasure_during_the_copy_needs_another_compaction)
{
    int lock_fd = store_lmdb_dir_share(path);
    store_lmdb_compact(store);
    while (access(file_name("compact.mdb"), F_OK) != 0)
        usleep(1000);
    erase_secret();
    close(lock_fd);
    wait_for_compaction();
    cr_assert(is_erasure_pending());
    store_lmdb_compact(store);
    wait_for_compaction();
    cr_assert_not(is_erasure_pending() || file_has_secret());
}

/// Reads the store in another process: once before a byte arrives, and completely afterwards.
static void read_beside(int ready_fd, int go_fd)
{
    struct store_lmdb *reader;
    char byte = 0;
    struct store_lmdb_options options = {.path = path, .read_only = true};
    bool good = store_lmdb_open(&reader, &options, store_error) == WEFT_OK;
    good = write(ready_fd, &byte, 1) == 1 && read(go_fd, &byte, 1) == 1 && good;
    for (uint64_t number = 1; number <= RECORDS && good; number++)
        good = has_numbered(store_lmdb_port(reader), number, RECORD_BYTES);
    _exit(good ? 0 : 1);
}

Test(store_compact, a_reader_in_another_process_keeps_the_old_state)
{
    int ready[2];
    int go[2];
    int code;
    char byte = 0;
    fill();
    cr_assert(pipe(ready) == 0 && pipe(go) == 0);
    pid_t child = fork();
    if (child == 0)
        read_beside(ready[1], go[0]);
    cr_assert_eq(read(ready[0], &byte, 1), 1);
    store_lmdb_compact(store);
    wait_for_compaction();
    for (size_t size = 1; size <= 3; size++) {
        for (uint64_t number = 1; number <= RECORDS; number++)
            stage_numbered(port, number, size);
        cr_assert_eq(commit(store), WEFT_OK);
    }
    cr_assert_eq(write(go[1], &byte, 1), 1);
    cr_assert_eq(waitpid(child, &code, 0), child);
    cr_assert_eq(code, 0);
}

Test(store_compact, the_pause_before_the_next_erasure_grows_with_the_file)
{
    fill();
    fill_from(RECORDS + 1);
    uint64_t began_ms = clock_monotonic_ms();
    store_lmdb_compact(store);
    wait_for_compaction();
    cr_assert_geq(store->compaction.due_ms - began_ms, 2 * RECORDS * RECORD_BYTES / 1000);
}

static void expect_all_records(void)
{
    for (uint64_t number = 1; number <= RECORDS; number++)
        cr_assert(has_numbered(port, number, RECORD_BYTES));
    port->release(port);
}

Test(store_compact, a_process_that_is_killed_while_it_copies_loses_nothing)
{
    fill();
    erase_secret();
    port->release(port);
    store_lmdb_close(store);
    for (int round = 0; round < 4; round++) {
        int lock_fd = store_lmdb_dir_share(path); // the child cannot finish
        pid_t child = fork();
        if (child == 0) {
            open_store();
            store_lmdb_compact(store);
            struct stat copy;
            while (stat(file_name("compact.mdb"), &copy) != 0 || copy.st_size < round * (3 << 20))
                usleep(100);
            raise(SIGKILL);
        }
        int state;
        cr_assert(waitpid(child, &state, 0) == child && WTERMSIG(state) == SIGKILL);
        close(lock_fd);
        expect_sound(path);
    }
    open_store();
    cr_assert_neq(access(file_name("compact.mdb"), F_OK), 0);
    cr_assert(is_erasure_pending());
    expect_all_records();
    store_lmdb_compact(store);
    wait_for_compaction();
    cr_assert_not(is_erasure_pending() || file_has_secret());
    expect_all_records();
}

Test(store_compact, without_room_for_the_copy_the_store_keeps_working_and_remembers_the_erasure)
{
    store_lmdb_close(store);
    bool mounted = mount_small(path, "size=64m");
    open_store();
    if (!mounted)
        cr_skip_test("no right to mount a small file system");
    fill();
    write_filler(file_name("filler"), 24 << 20);
    erase_secret();
    store_lmdb_compact(store);
    struct store_lmdb_compacted result = wait_for_result();
    cr_assert_not_null(strstr(result.problem, "no room"), "%s", result.problem);
    cr_assert_neq(access(file_name("compact.mdb"), F_OK), 0);
    cr_assert(is_erasure_pending());
    store_put(port, STORE_TEXTS, "later", "works");
    cr_assert_eq(commit(store), WEFT_OK);
    expect_all_records();

    cr_assert_eq(unlink(file_name("filler")), 0);
    store_lmdb_compact(store);
    wait_for_compaction();
    cr_assert_not(is_erasure_pending() || file_has_secret());
    expect_all_records();
    store_lmdb_close(store);
    cr_assert_eq(umount2(path, MNT_DETACH), 0);
    open_store();
}

Test(store_compact, the_readers_view_outlasts_batches_and_delays_a_compaction_but_not_the_loop)
{
    struct store *reader = store_lmdb_reader_port(store);
    struct store_lmdb_compacted result;
    struct span value;
    store_put(port, STORE_TEXTS, "plan", "old");
    cr_assert_eq(commit(store), WEFT_OK);
    cr_assert_eq(reader->get(reader, &value, STORE_TEXTS, text_span("plan")), WEFT_OK);
    store_put(port, STORE_TEXTS, "plan", "new");
    cr_assert_eq(commit(store), WEFT_OK);
    ino_t inode = stat_of("data.mdb").st_ino;
    store_lmdb_compact(store);
    for (int waited_ms = 0; stat_of("data.mdb").st_ino == inode; waited_ms++) {
        cr_assert_lt(waited_ms, WAIT_MS);
        usleep(1000);
    }
    for (int i = 0; i < 1000; i++) { // the store thread is about to switch to the new file
        cr_assert(store_has(port, STORE_TEXTS, "plan", "new"));
        port->release(port);
        sched_yield();
    }
    cr_assert_not(store_lmdb_next_compacted(store, &result));
    cr_assert(store_has(reader, STORE_TEXTS, "plan", "old"));
    reader->release(reader);
    wait_for_compaction();
    cr_assert(store_has(reader, STORE_TEXTS, "plan", "new"));
    reader->release(reader);
}

Test(store_compact, a_large_buffer_is_written_without_a_copy_and_survives_a_compaction)
{
    enum { SIZE = 8 << 20 };
    struct weft_buffer buffer;
    struct span value;
    weft_buffer_init(&buffer, NULL);
    cr_assert_eq(weft_buffer_reserve(&buffer, SIZE), WEFT_OK);
    memset(buffer.data, 'x', buffer.size = SIZE);
    store_put(port, STORE_TEXTS, "before", "small");
    cr_assert_eq(port->put_buffer(port, STORE_TEXTS, text_span("log"), &buffer), WEFT_OK);
    store_put(port, STORE_TEXTS, "after", "small");
    cr_assert(!buffer.data && port->staged(port) > SIZE);
    store_lmdb_compact(store);
    cr_assert_eq(commit(store), WEFT_OK);
    wait_for_compaction();
    cr_assert_eq(port->get(port, &value, STORE_TEXTS, text_span("log")), WEFT_OK);
    cr_assert(value.size == SIZE && value.data[SIZE - 1] == 'x');
    cr_assert(store_has(port, STORE_TEXTS, "after", "small"));
}
