// SPDX-License-Identifier: MIT
// Several processes use one LMDB store: writers, readers, backups, checks, and kill -9.
#include <criterion/criterion.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "lmdb_fixture.h"

Test(store_processes, a_second_writer_is_refused_with_the_number_of_the_first)
{
    char path[64];
    char mine[64];
    temporary_directory(path);
    struct store_lmdb *store = open_bounded(path, 1 << 24);
    struct store_lmdb *second;
    struct store_lmdb_options options = {.path = path};
    snprintf(mine, sizeof(mine), "in use by process %ld", (long)getpid());
    cr_expect_eq(store_lmdb_open(&second, &options, store_error), WEFT_CONFLICT);
    cr_expect_not_null(strstr(store_error, mine), "%s", store_error);
    pid_t child = fork();
    if (child == 0) {
        bool good = store_lmdb_open(&second, &options, store_error) == WEFT_CONFLICT &&
                    strstr(store_error, mine) != NULL;
        _exit(good ? 0 : 1);
    }
    int code;
    cr_assert_eq(waitpid(child, &code, 0), child);
    cr_expect_eq(code, 0);
    // Those attempts left the holder's lock alone.
    cr_expect_eq(store_lmdb_open(&second, &options, store_error), WEFT_CONFLICT);
    store_lmdb_close(store);
    cr_assert_eq(store_lmdb_open(&second, &options, store_error), WEFT_OK, "%s", store_error);
    store_lmdb_close(second);
    remove_directory(path);
}

/// Stands in another container: a process that LMDB knows under the same number as this one.
static pid_t start_namesake(const char *path, int *end_out)
{
    char name[96];
    int ready[2];
    int end[2];
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = getpid(), .l_len = 1};
    snprintf(name, sizeof(name), "%s/lock.mdb", path);
    cr_assert_eq(pipe(ready), 0);
    cr_assert_eq(pipe(end), 0);
    pid_t child = fork();
    char byte = 0;
    if (child == 0) {
        close(end[1]);
        int fd = open(name, O_RDWR | O_CLOEXEC);
        bool held = fd >= 0 && fcntl(fd, F_SETLK, &lock) == 0;
        _exit(held && write(ready[1], &byte, 1) == 1 && read(end[0], &byte, 1) == 0 ? 0 : 1);
    }
    close(ready[1]);
    close(end[0]);
    cr_assert_eq(read(ready[0], &byte, 1), 1);
    close(ready[0]);
    *end_out = end[1];
    return child;
}

Test(store_processes, two_containers_with_the_same_process_id_can_share_a_directory)
{
    char path[64];
    temporary_directory(path);
    struct store_lmdb *store = open_bounded(path, 1 << 24);
    stage_numbered(store_lmdb_port(store), 1, 1000);
    cr_assert_eq(commit(store), WEFT_OK);
    store_lmdb_close(store);
    int end;
    pid_t namesake = start_namesake(path, &end);
    for (unsigned read_only = 0; read_only < 2; read_only++) {
        struct store_lmdb_options options = {.path = path, .read_only = read_only == 1};
        cr_assert_eq(store_lmdb_open(&store, &options, store_error), WEFT_OK, "%s", store_error);
        cr_expect(has_numbered(store_lmdb_port(store), 1, 1000), "read-only: %u", read_only);
        store_lmdb_space_check_readers(store); // the store thread is asleep, if there is one
        struct store_lmdb_stats stats;
        store_lmdb_stats(store, &stats);
        store_lmdb_port(store)->release(store_lmdb_port(store));
        cr_expect_eq(stats.oldest_reader_pid, getpid());
        store_lmdb_close(store);
    }
    close(end);
    int code;
    cr_assert_eq(waitpid(namesake, &code, 0), namesake);
    cr_expect_eq(code, 0);
    remove_directory(path);
}

/// Added to a number that is asked for: look without address space for a greater map.
static const uint64_t starved = (uint64_t)1 << 63;

static void allow_address_space(bool allowed)
{
    struct rlimit limit;
    getrlimit(RLIMIT_AS, &limit);
    limit.rlim_cur = allowed ? limit.rlim_max : 0;
    setrlimit(RLIMIT_AS, &limit);
}

/// Stands in another process: a reader that looks each time it is asked, and answers what it sees.
static void reader_run(const char *path, int questions, int answers)
{
    struct store_lmdb *store;
    // Its map is as small as the file is now.
    struct store_lmdb_options options = {.path = path, .read_only = true, .map_bytes_initial = 1};
    uint64_t number;
    if (store_lmdb_open(&store, &options, store_error) != WEFT_OK)
        _exit(2);
    struct store *port = store_lmdb_port(store);
    while (read(questions, &number, sizeof(number)) == (ssize_t)sizeof(number)) {
        allow_address_space((number & starved) == 0);
        number &= ~starved;
        uint8_t seen = has_numbered(port, number, 200000);
        allow_address_space(true);
        if (number != 1) // the first look stays open
            port->release(port);
        if (write(answers, &seen, 1) != 1)
            _exit(3);
    }
    port->release(port);
    store_lmdb_close(store);
    _exit(0);
}

struct reader {
    pid_t pid;
    int questions;
    int answers;
};

static struct reader reader_start(const char *path)
{
    int questions[2];
    int answers[2];
    cr_assert_eq(pipe(questions), 0);
    cr_assert_eq(pipe(answers), 0);
    struct reader reader = {fork(), questions[1], answers[0]};
    if (reader.pid == 0) {
        close(questions[1]);
        close(answers[0]);
        reader_run(path, questions[0], answers[1]);
    }
    close(questions[0]);
    close(answers[1]);
    return reader;
}

static bool reader_sees(const struct reader *reader, uint64_t number)
{
    uint8_t seen = 2;
    cr_assert_eq(write(reader->questions, &number, sizeof(number)), (ssize_t)sizeof(number));
    cr_assert_eq(read(reader->answers, &seen, 1), 1);
    return seen == 1;
}

Test(store_processes, a_reader_follows_a_writer_whose_map_grows)
{
    char path[64];
    temporary_directory(path);
    struct store_lmdb *store = open_bounded(path, 1 << 28);
    struct store *port = store_lmdb_port(store);
    stage_numbered(port, 1, 200000);
    cr_assert_eq(commit(store), WEFT_OK);
    struct reader reader = reader_start(path);
    cr_expect(reader_sees(&reader, 1));
    store_lmdb_space_check_readers(store); // its thread is asleep
    struct store_lmdb_stats stats;
    for (uint64_t n = 2; n <= 100; n++) {
        stage_numbered(port, n, 200000);
        cr_assert_eq(commit(store), WEFT_OK);
    }
    store_lmdb_space_check_readers(store);
    store_lmdb_stats(store, &stats);
    cr_expect_geq(stats.map_growths, 3);
    cr_expect_eq(stats.oldest_reader_pid, reader.pid);
    cr_expect_eq(stats.oldest_reader_lag, 99);

    cr_expect_not(reader_sees(&reader, 100), "a view that is open does not move");
    cr_expect(reader_sees(&reader, 100));
    cr_expect(reader_sees(&reader, 2));
    // One that dies with an open view does not pin pages for ever.
    cr_expect(reader_sees(&reader, 1));
    kill(reader.pid, SIGKILL);
    waitpid(reader.pid, NULL, 0);
    store_lmdb_space_check_readers(store);
    store_lmdb_stats(store, &stats);
    cr_expect_eq(stats.oldest_reader_pid, 0);
    close(reader.questions);
    close(reader.answers);
    store_lmdb_close(store);
    remove_directory(path);
}

Test(store_processes, a_reader_without_address_space_for_a_larger_map_retries)
{
    char path[64];
    temporary_directory(path);
    struct store_lmdb *store = open_bounded(path, 1 << 28);
    stage_numbered(store_lmdb_port(store), 1, 200000);
    cr_assert_eq(commit(store), WEFT_OK);
    struct reader reader = reader_start(path);
    cr_expect_not(reader_sees(&reader, 2));
    for (uint64_t n = 2; n <= 20; n++) {
        stage_numbered(store_lmdb_port(store), n, 200000);
        cr_assert_eq(commit(store), WEFT_OK);
    }
    cr_expect_not(reader_sees(&reader, 20 | starved));
    cr_expect_not(reader_sees(&reader, 20 | starved));
    cr_expect(reader_sees(&reader, 20));
    cr_expect(reader_sees(&reader, 2));
    kill(reader.pid, SIGKILL);
    waitpid(reader.pid, NULL, 0);
    close(reader.questions);
    close(reader.answers);
    store_lmdb_close(store);
    remove_directory(path);
}

Test(store_processes, an_unreadable_lock_file_is_named_in_the_error)
{
    char path[64];
    char name[96];
    temporary_directory(path);
    store_lmdb_close(open_bounded(path, 1 << 24));
    chmod(path, 0755);
    snprintf(name, sizeof(name), "%s/data.mdb", path);
    chmod(name, 0444);
    snprintf(name, sizeof(name), "%s/lock.mdb", path);
    chmod(name, 0444);
    pid_t child = fork();
    if (child == 0) {
        struct store_lmdb *store;
        struct store_lmdb_options options = {.path = path, .read_only = true};
        if (geteuid() == 0 && setuid(65534) != 0)
            _exit(2);
        bool good = store_lmdb_open(&store, &options, store_error) == WEFT_STORAGE &&
                    strstr(store_error, "lock.mdb") != NULL;
        _exit(good ? 0 : 1);
    }
    int code;
    cr_assert_eq(waitpid(child, &code, 0), child);
    cr_expect_eq(code, 0);
    remove_directory(path);
}

/// Stands in another process: commits one record after the other and tells each that is durable.
/// @param kept Older ones are removed, so that pages are used again.
static void committer_run(const char *path, uint64_t next, uint64_t kept, int acks)
{
    struct store_lmdb *store = open_bounded(path, 1 << 28);
    struct store *port = store_lmdb_port(store);
    for (;; next++) {
        stage_numbered(port, next, 3000);
        if (next > kept)
            unstage_numbered(port, next - kept);
        if (commit(store) != WEFT_OK || write(acks, &next, sizeof(next)) != (ssize_t)sizeof(next))
            _exit(1);
    }
}

Test(store_processes, acked_groups_survive_kill_9)
{
    enum { kills = 20 };
    char path[64];
    temporary_directory(path);
    uint64_t acked = 0;
    for (unsigned round = 0; round < kills; round++) {
        int acks[2];
        cr_assert_eq(pipe(acks), 0);
        pid_t child = fork();
        if (child == 0)
            committer_run(path, acked + 1, UINT64_MAX, acks[1]);
        close(acks[1]);
        // At least some acks, then at any moment.
        uint64_t number;
        for (unsigned i = 0; i < 3 + round; i++) {
            cr_assert_eq(read(acks[0], &number, sizeof(number)), (ssize_t)sizeof(number));
            acked = number;
        }
        struct timespec pause = {0, 37000 * (long)round};
        nanosleep(&pause, NULL); // real time: each kill hits another moment of the commit
        kill(child, SIGKILL);
        waitpid(child, NULL, 0);
        while (read(acks[0], &number, sizeof(number)) == (ssize_t)sizeof(number))
            acked = number;
        close(acks[0]);
        expect_sound(path);
        struct store_lmdb *store = open_bounded(path, 1 << 28);
        for (uint64_t n = 1; n <= acked; n++)
            cr_assert(has_numbered(store_lmdb_port(store), n, 3000), "round %u: record %llu", round,
                      (unsigned long long)n);
        store_lmdb_port(store)->release(store_lmdb_port(store));
        store_lmdb_close(store);
    }
    remove_directory(path);
}

struct backup_result {
    pthread_mutex_t mutex;
    pthread_cond_t turned;
    bool done;
    enum weft_status status;
};

static void backup_done(void *context, enum weft_status status, const char *text)
{
    struct backup_result *result = context;
    (void)text;
    pthread_mutex_lock(&result->mutex);
    result->done = true;
    result->status = status;
    pthread_cond_signal(&result->turned);
    pthread_mutex_unlock(&result->mutex);
}

static enum weft_status wait_for_backup(struct backup_result *result)
{
    pthread_mutex_lock(&result->mutex);
    while (!result->done)
        pthread_cond_wait(&result->turned, &result->mutex);
    pthread_mutex_unlock(&result->mutex);
    return result->status;
}

Test(store_processes, a_backup_of_a_live_store_can_be_opened)
{
    char path[64];
    char target[96];
    temporary_directory(path);
    struct store_lmdb *store = open_bounded(path, 1 << 28);
    struct store *port = store_lmdb_port(store);
    for (uint64_t n = 1; n <= 50; n++) {
        stage_numbered(port, n, 20000);
        cr_assert_eq(commit(store), WEFT_OK);
    }
    cr_expect_not(store_lmdb_is_copy(store));
    cr_expect_eq(store_lmdb_backup(store, path, backup_done, NULL, store_error), WEFT_CONFLICT);
    cr_expect_not_null(strstr(store_error, "not an empty directory"), "%s", store_error);

    snprintf(target, sizeof(target), "%s/backup", path);
    struct backup_result result = {.mutex = PTHREAD_MUTEX_INITIALIZER,
                                   .turned = PTHREAD_COND_INITIALIZER};
    cr_assert_eq(store_lmdb_backup(store, target, backup_done, &result, store_error), WEFT_OK, "%s",
                 store_error);
    for (uint64_t n = 51; n <= 100; n++) {
        stage_numbered(port, n, 20000);
        cr_assert_eq(commit(store), WEFT_OK);
    }
    cr_expect_eq(wait_for_backup(&result), WEFT_OK);
    store_lmdb_close(store);

    expect_sound(target);
    struct store_lmdb *copy = open_bounded(target, 1 << 28);
    for (uint64_t n = 1; n <= 50; n++)
        cr_expect(has_numbered(store_lmdb_port(copy), n, 20000));
    store_lmdb_port(copy)->release(store_lmdb_port(copy));
    cr_expect(store_lmdb_is_copy(copy));
    store_lmdb_close(copy);
    copy = open_bounded(target, 1 << 28);
    cr_expect_not(store_lmdb_is_copy(copy), "only its first writer is told");
    store_lmdb_close(copy);
    remove_directory(path);
}

Test(store_processes, another_process_can_back_up_a_store_whose_map_grew)
{
    char path[64];
    char target[96];
    int start[2];
    uint8_t byte = 0;
    temporary_directory(path);
    snprintf(target, sizeof(target), "%s/backup", path);
    struct store_lmdb *store = open_bounded(path, 1 << 28);
    stage_numbered(store_lmdb_port(store), 1, 200000);
    cr_assert_eq(commit(store), WEFT_OK);
    cr_assert_eq(pipe(start), 0);
    pid_t pid = fork();
    if (pid == 0) {
        struct store_lmdb_options options = {
            .path = path, .read_only = true, .map_bytes_initial = 1};
        struct backup_result result = {.mutex = PTHREAD_MUTEX_INITIALIZER,
                                       .turned = PTHREAD_COND_INITIALIZER};
        struct store_lmdb *other;
        if (store_lmdb_open(&other, &options, store_error) != WEFT_OK ||
            write(start[1], "o", 1) != 1)
            _exit(2);
        for (int i = 0; i < 60000 && access(target, F_OK) != 0; i++)
            usleep(1000); // the writer makes it when it has grown
        if (store_lmdb_backup(other, target, backup_done, &result, store_error) != WEFT_OK)
            _exit(3);
        _exit(wait_for_backup(&result) == WEFT_OK ? 0 : 4);
    }
    cr_assert_eq(read(start[0], &byte, 1), 1);
    for (uint64_t n = 2; n <= 20; n++) {
        stage_numbered(store_lmdb_port(store), n, 200000);
        cr_assert_eq(commit(store), WEFT_OK);
    }
    cr_assert_eq(mkdir(target, 0700), 0);
    int code;
    cr_assert_eq(waitpid(pid, &code, 0), pid);
    cr_expect_eq(code, 0, "%d", code >> 8);
    close(start[0]);
    close(start[1]);
    store_lmdb_close(store);
    expect_sound(target);
    remove_directory(path);
}

/// The quickest writer there is: where syncs cost nothing, if there is such a place.
Test(store_processes, a_backup_does_not_delay_groups_that_fit_into_the_map)
{
    char path[64];
    temporary_directory(path);
    struct store_lmdb *store = open_bounded(path, 1 << 28);
    struct store *port = store_lmdb_port(store);
    // As while a backup copies, for as long as the test likes.
    pthread_mutex_lock(&store->mutex);
    store->backup.running = true;
    pthread_mutex_unlock(&store->mutex);
    for (uint64_t n = 1, used = 0; used < 15; n++) { // sixteenths of the map
        stage_numbered(port, n, 3000);
        cr_assert_eq(commit(store), WEFT_OK);
        struct store_lmdb_stats stats;
        store_lmdb_stats(store, &stats);
        used = stats.file_bytes * 16 / stats.map_bytes;
    }
    pthread_mutex_lock(&store->mutex);
    store->backup.running = false;
    pthread_cond_broadcast(&store->turned);
    pthread_mutex_unlock(&store->mutex);
    store_lmdb_close(store);
    remove_directory(path);
}

static void quick_directory(char *path)
{
    snprintf(path, 64, "/dev/shm/weft-XXXXXX");
    if (mkdtemp(path) == NULL)
        temporary_directory(path);
}

Test(store_processes, checking_a_live_store_sees_one_state)
{
    enum { kept = 2000 };
    char path[64];
    quick_directory(path);
    struct store_lmdb *store = open_bounded(path, 1 << 28);
    for (uint64_t n = 1; n <= kept; n++)
        stage_numbered(store_lmdb_port(store), n, 3000);
    cr_assert_eq(commit(store), WEFT_OK);
    store_lmdb_close(store);
    int acks[2];
    cr_assert_eq(pipe(acks), 0);
    fcntl(acks[1], F_SETPIPE_SZ, 1 << 20);
    pid_t child = fork();
    if (child == 0)
        committer_run(path, kept + 1, kept, acks[1]);
    close(acks[1]);
    for (unsigned i = 0; i < 20; i++) {
        uint64_t acked; // however quick a check is, the writer commits between any two
        struct store_lmdb_report report;
        cr_assert_eq(read(acks[0], &acked, sizeof(acked)), (ssize_t)sizeof(acked));
        cr_assert_eq(store_lmdb_verify(path, NULL, &report, store_error), WEFT_OK, "%s",
                     store_error);
        cr_assert_eq(report.records[STORE_JOURNAL], kept);
    }
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
    close(acks[0]);
    remove_directory(path);
}
