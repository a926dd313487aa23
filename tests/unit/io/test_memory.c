// SPDX-License-Identifier: MIT
// How much memory a container leaves to a process, read from files as the kernel writes them.
// How much the process uses, and how much freed memory it keeps.
#include <criterion/criterion.h>
#include <ftw.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "io/system/memory_limit.h"

static char folder[] = "/tmp/weft-memory-XXXXXX";
static struct memory_monitor monitor;

/// Writes a file below the folder, and the folders above it.
static void put(const char *name, const char *text)
{
    char path[256];
    snprintf(path, sizeof(path), "%s/%s", folder, name);
    for (char *slash = strchr(path + strlen(folder) + 1, '/'); slash != NULL;
         slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        mkdir(path, 0700);
        *slash = '/';
    }
    FILE *file = fopen(path, "we");
    cr_assert_not_null(file);
    fputs(text, file);
    fclose(file);
}

static int remove_entry(const char *path, const struct stat *stat, int kind, struct FTW *where)
{
    (void)stat;
    (void)kind;
    (void)where;
    return remove(path);
}

/// What is found with these limits (NULL: no such file).
static uint64_t limit(const char *groups, const char *file_a, const char *limit_a,
                      const char *file_b, const char *limit_b)
{
    cr_assert_not_null(mkdtemp(folder));
    put("self/cgroup", groups);
    if (file_a != NULL)
        put(file_a, limit_a);
    if (file_b != NULL)
        put(file_b, limit_b);
    memory_monitor_init(&monitor, folder, folder, UINT64_MAX);
    uint64_t found = monitor.port.limit_bytes;
    memory_monitor_finish(&monitor);
    nftw(folder, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
    memcpy(folder + strlen(folder) - 6, "XXXXXX", 6);
    return found;
}

Test(memory, a_container_limit_is_found_wherever_it_is_mounted)
{
    static const char second[] = "0::/system.slice/weft.service\n";
    static const char first[] = "12:cpu,cpuacct:/x\n7:memory:/docker/abc\n";
    uint64_t machine = limit("", NULL, NULL, NULL, NULL);
    cr_expect_gt(machine, 64 << 20);
    cr_expect_eq(limit(second, "fs/cgroup/system.slice/weft.service/memory.max", "67108864\n",
                       "fs/cgroup/system.slice/memory.max", "max\n"),
                 64 << 20);
    cr_expect_eq(limit(second, "fs/cgroup/system.slice/weft.service/memory.max", "max\n",
                       "fs/cgroup/system.slice/memory.max", "33554432\n"),
                 32 << 20, "a group above");
    cr_expect_eq(limit("0::/\n", "fs/cgroup/memory.max", "67108864\n", NULL, NULL), 64 << 20);
    cr_expect_eq(
        limit(first, "fs/cgroup/memory/docker/abc/memory.limit_in_bytes", "67108864\n", NULL, NULL),
        64 << 20);
    cr_expect_eq(limit(first, "fs/cgroup/memory/memory.limit_in_bytes", "67108864\n", NULL, NULL),
                 64 << 20, "the container's group is mounted as the top");
    cr_expect_eq(
        limit(first, "fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n", NULL, NULL),
        machine, "no limit");
    cr_expect_eq(
        limit("0::/\n", "fs/cgroup/memory.max", "max\n", "fs/cgroup/memory.high", "67108864\n"),
        64 << 20);
    cr_expect_eq(
        limit(first, "fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n",
              "fs/cgroup/memory/memory.stat",
              "rss 4096\nhierarchical_memory_limit 67108864\nhierarchical_memsw_limit 1\n"),
        64 << 20, "a group above that is not mounted");
}

Test(memory, the_limit_follows_its_container_up_to_the_setting)
{
    cr_assert_not_null(mkdtemp(folder));
    put("self/cgroup", "0::/\n");
    put("fs/cgroup/memory.max", "33554432\n");
    memory_monitor_init(&monitor, folder, folder, 64 << 20);
    cr_expect_eq(monitor.port.limit_bytes, 32 << 20);
    cr_expect_str_eq(monitor.source, "memory.max");
    put("fs/cgroup/memory.max", "max\n");
    monitor.limit_ms -= 1000;
    memory_monitor_tick(&monitor);
    cr_expect_eq(monitor.port.limit_bytes, 64 << 20);
    cr_expect_str_eq(monitor.source, "max_memory_bytes");
    memory_monitor_finish(&monitor);
    nftw(folder, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
}

Test(memory, socket_buffers_count_in_a_control_group_of_version_2)
{
    cr_assert_not_null(mkdtemp(folder));
    put("self/cgroup", "0::/\n");
    put("self/statm", "9000 1500 500 100 0 2000 0\n");
    put("fs/cgroup/memory.stat", "anon 4096000\nfile 2048000\nkernel 901120\nkernel_stack 163840\n"
                                 "pagetables 81920\npercpu 960\nsock 7000000\nvmalloc 8192\n");
    memory_monitor_init(&monitor, folder, folder, UINT64_MAX);
    memory_monitor_tick(&monitor);
    cr_expect_eq(monitor.port.read(&monitor.port, UINT64_MAX),
                 1000 * (uint64_t)sysconf(_SC_PAGESIZE) + 7000000);
    memory_monitor_finish(&monitor);
    nftw(folder, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
}

enum { BLOCK_BYTES = 64 << 10, BLOCK_COUNT = 2400 }; // 150 MiB
static char *volatile blocks[BLOCK_COUNT];

/// Leaves freed memory between live blocks, where only a trim gives it back.
static void fragment(void)
{
    memory_retain();
    memory_monitor_init(&monitor, "/proc", "/none", UINT64_MAX);
    for (size_t i = 0; i < BLOCK_COUNT; i++) {
        blocks[i] = malloc(BLOCK_BYTES);
        cr_assert_not_null(blocks[i]);
        memset(blocks[i], 1, BLOCK_BYTES);
    }
    if (mallinfo2().uordblks < (size_t)BLOCK_COUNT * BLOCK_BYTES)
        cr_skip_test("a sanitizer has replaced malloc");
    for (size_t i = 0; i < BLOCK_COUNT; i++)
        if (i % 16 != 15)
            free(blocks[i]);
}

static uint64_t read_anew(uint64_t trim_bytes)
{
    monitor.read_ms = 0;
    return monitor.port.read(&monitor.port, trim_bytes);
}

Test(memory, freed_memory_between_live_blocks_is_given_back_after_much_growth)
{
    fragment();
    monitor.trimmed_bytes = 100 << 20;
    memory_monitor_tick(&monitor);
    cr_expect_gt(read_anew(UINT64_MAX), 150 << 20, "it has not grown enough");
    monitor.trimmed_bytes = 0;
    memory_monitor_tick(&monitor);
    cr_expect_lt(read_anew(UINT64_MAX), 50 << 20);
}

Test(memory, freed_memory_does_not_cause_a_shortage)
{
    fragment();
    cr_expect_gt(read_anew(200 << 20), 150 << 20);
    uint64_t bytes = read_anew(100 << 20);
    cr_expect(bytes > 9 << 20 && bytes < 50 << 20, "%zu bytes stay", (size_t)bytes);
}
