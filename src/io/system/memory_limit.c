// SPDX-License-Identifier: MIT
// Implements io/system/memory_limit.h.
#include "io/system/memory_limit.h"

#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "io/system/clock.h"

#define RETAINED_BYTES (32 << 20)
#define TRIM_GROWTH_BYTES (128U << 20)
// While memory is short, trims are this far apart, and take at most a twentieth of the time.
#define TRIM_PAUSE_MS 200U
#define TRIM_PAUSE_FACTOR 20U

// --------------------------------------------------------------------------------------- the limit

/// Reads a number from a file.
/// @return UINT64_MAX if there is none ("max", or no file).
static uint64_t read_number(const char *name)
{
    uint64_t number = UINT64_MAX;
    FILE *file = fopen(name, "re");
    if (!file)
        return UINT64_MAX;
    if (fscanf(file, "%" SCNu64, &number) != 1)
        number = UINT64_MAX;
    fclose(file);
    return number;
}

/// Returns the lowest limit of a group and all groups above it. In a container, part of the path
/// may be missing. The mounted top is then the container's own group.
static uint64_t least_of(const char *mount, char *group, const char *limit_name)
{
    char name[2 * PATH_MAX];
    uint64_t least = UINT64_MAX;
    for (;;) {
        snprintf(name, sizeof(name), "%s%s/%s", mount, group, limit_name);
        uint64_t limit = read_number(name);
        least = limit < least ? limit : least;
        char *slash = strrchr(group, '/');
        if (!slash)
            return least;
        *slash = '\0';
    }
}

/// @param stat_out The open file memory.stat, if the group has version 2.
static uint64_t find_limit(int *stat_out, const char *proc, const char *sys)
{
    char name[PATH_MAX];
    char line[PATH_MAX];
    uint64_t least = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
    snprintf(name, sizeof(name), "%s/self/cgroup", proc);
    FILE *file = fopen(name, "re");
    while (file && fgets(line, sizeof(line), file)) {
        // NUMBER:CONTROLLERS:/GROUP; version 2 has no controllers.
        char *controllers = strchr(line, ':');
        char *group = controllers ? strchr(controllers + 1, ':') : NULL;
        if (!group)
            continue;
        *group++ = '\0';
        group[strcspn(group, "\n")] = '\0';
        bool second = controllers[1] == '\0';
        if (!second && !strstr(controllers, "memory"))
            continue;
        snprintf(name, sizeof(name), "%s/fs/cgroup%s/memory.stat", sys, group);
        if (second && *stat_out < 0)
            *stat_out = open(name, O_RDONLY | O_CLOEXEC);
        snprintf(name, sizeof(name), "%s/fs/cgroup%s", sys, second ? "" : "/memory");
        uint64_t limit = least_of(name, group, second ? "memory.max" : "memory.limit_in_bytes");
        least = limit < least ? limit : least;
    }
    if (file)
        fclose(file);
    return least;
}

// ----------------------------------------------------------------------------------------- the use

/// Reads the beginning of an open file as a string, which is empty after an error.
static void read_text(char *text_out, size_t capacity, int fd)
{
    ssize_t size = fd < 0 ? 0 : pread(fd, text_out, capacity - 1, 0);
    text_out[size > 0 ? size : 0] = '\0';
}

/// Returns the resident memory without mapped files.
static uint64_t read_heap(const struct memory_monitor *monitor)
{
    char text[128];
    uint64_t resident;
    uint64_t mapped;
    read_text(text, sizeof(text), monitor->statm);
    if (sscanf(text, "%*u %" SCNu64 " %" SCNu64, &resident, &mapped) != 2)
        return 0;
    return (resident - mapped) * (uint64_t)sysconf(_SC_PAGESIZE);
}

/// Returns the memory of socket buffers, which only version 2 counts towards the limit.
static uint64_t read_sockets(const struct memory_monitor *monitor)
{
    static const char key[] = "\nsock ";
    char text[512];
    read_text(text, sizeof(text), monitor->stat);
    const char *line = strstr(text, key);
    return line ? strtoull(line + strlen(key), NULL, 10) : 0;
}

static void trim(struct memory_monitor *monitor, size_t retained_bytes)
{
    uint64_t began_ms = clock_monotonic_ms();
    malloc_trim(retained_bytes);
    uint64_t now_ms = clock_monotonic_ms();
    monitor->trim_ms = now_ms + TRIM_PAUSE_MS + TRIM_PAUSE_FACTOR * (now_ms - began_ms);
    monitor->heap_bytes = monitor->trimmed_bytes = read_heap(monitor);
}

static uint64_t read_gauge(struct memory_gauge *self, uint64_t trim_bytes)
{
    struct memory_monitor *monitor = (struct memory_monitor *)self;
    uint64_t now_ms = clock_monotonic_ms();
    if (now_ms != monitor->read_ms) { // a process cannot fill much memory in a millisecond
        monitor->read_ms = now_ms;
        monitor->heap_bytes = read_heap(monitor);
    }
    bool has_grown = monitor->heap_bytes > monitor->trimmed_bytes + self->limit_bytes / 16;
    if (monitor->heap_bytes + monitor->socket_bytes > trim_bytes &&
        (has_grown || now_ms >= monitor->trim_ms))
        trim(monitor, 0);
    return monitor->heap_bytes + monitor->socket_bytes;
}

void memory_monitor_init(struct memory_monitor *monitor, const char *proc, const char *sys)
{
    char name[PATH_MAX];
    snprintf(name, sizeof(name), "%s/self/statm", proc);
    *monitor = (struct memory_monitor){
        .port.read = read_gauge, .statm = open(name, O_RDONLY | O_CLOEXEC), .stat = -1};
    monitor->port.limit_bytes = find_limit(&monitor->stat, proc, sys);
}

void memory_monitor_finish(struct memory_monitor *monitor)
{
    if (monitor->statm >= 0)
        close(monitor->statm);
    if (monitor->stat >= 0)
        close(monitor->stat);
}

void memory_monitor_tick(struct memory_monitor *monitor)
{
    uint64_t bytes = read_heap(monitor);
    uint64_t base = monitor->trimmed_bytes;
    monitor->socket_bytes = read_sockets(monitor);
    if (bytes >= base + TRIM_GROWTH_BYTES && bytes >= base + base / 4)
        trim(monitor, RETAINED_BYTES);
}

void memory_retain(void)
{
    mallopt(M_MMAP_THRESHOLD, RETAINED_BYTES);
    mallopt(M_TRIM_THRESHOLD, RETAINED_BYTES);
}
