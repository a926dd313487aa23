// SPDX-License-Identifier: MIT
// Implements lmdb_fixture.h.
#include "lmdb_fixture.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <time.h>
#include <unistd.h>

char store_error[STORE_LMDB_ERROR_BYTES];

struct store_lmdb *open_bounded(const char *path, uint64_t map_bytes_max)
{
    struct store_lmdb *store;
    struct store_lmdb_options options = {
        .path = path, .map_bytes_initial = 1, .map_bytes_max = map_bytes_max};
    cr_assert_eq(store_lmdb_open(&store, &options, store_error), WEFT_OK, "%s", store_error);
    return store;
}

enum weft_status settle(struct store_lmdb *store)
{
    uint64_t batch;
    enum weft_status status;
    cr_assert(store_lmdb_wait(store, 20000));
    cr_assert(store_lmdb_next(store, &batch, &status));
    return status;
}

enum weft_status commit(struct store_lmdb *store)
{
    struct store *port = store_lmdb_port(store);
    port->commit(port);
    return settle(store);
}

void wait_until_writable(struct store_lmdb *store)
{
    struct store *port = store_lmdb_port(store);
    struct timespec pause = {0, 10 * 1000000};
    for (unsigned i = 0; i < 1500 && port->health(port) != STORE_WRITABLE; i++)
        nanosleep(&pause, NULL);
    cr_assert_eq(port->health(port), STORE_WRITABLE);
}

void stage_numbered(struct store *port, uint64_t number, size_t size)
{
    uint8_t key[8];
    uint8_t *value = malloc(size);
    cr_assert_not_null(value);
    for (unsigned i = 0; i < 8; i++)
        key[i] = (uint8_t)(number >> (56 - 8 * i));
    memset(value, (int)(number % 251), size);
    cr_assert_eq(port->put(port, STORE_JOURNAL, (struct span){key, 8}, (struct span){value, size}),
                 WEFT_OK);
    free(value);
}

void unstage_numbered(struct store *port, uint64_t number)
{
    uint8_t key[8];
    for (unsigned i = 0; i < 8; i++)
        key[i] = (uint8_t)(number >> (56 - 8 * i));
    cr_assert_eq(port->remove(port, STORE_JOURNAL, (struct span){key, 8}), WEFT_OK);
}

bool has_numbered(struct store *port, uint64_t number, size_t size)
{
    uint8_t key[8];
    for (unsigned i = 0; i < 8; i++)
        key[i] = (uint8_t)(number >> (56 - 8 * i));
    struct span value;
    if (port->get(port, &value, STORE_JOURNAL, (struct span){key, 8}) != WEFT_OK)
        return false;
    for (size_t i = 0; i < value.size; i++)
        if (value.data[i] != number % 251)
            return false;
    return value.size == size;
}

void expect_sound(const char *path)
{
    struct store_lmdb_report report;
    cr_expect_eq(store_lmdb_verify(path, NULL, &report, store_error), WEFT_OK, "%s", store_error);
    cr_expect_eq(report.pages_lost, 0);
}

void write_filler(const char *name, size_t size)
{
    int fd = open(name, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    cr_assert_geq(fd, 0);
    cr_assert_eq(posix_fallocate(fd, 0, (off_t)size), 0);
    close(fd);
}

bool mount_small(const char *path, const char *options)
{
    int flags = CLONE_NEWNS | (geteuid() == 0 ? 0 : CLONE_NEWUSER);
    return unshare(flags) == 0 &&
           (mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0 || errno == EINVAL) &&
           mount("tmpfs", path, "tmpfs", 0, options) == 0;
}
