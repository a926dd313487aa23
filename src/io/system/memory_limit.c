// SPDX-License-Identifier: MIT
// Implements io/system/memory_limit.h.
#include "io/system/memory_limit.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "io/system/clock.h"

#define LIMIT_MS 1000U // between two readings; Kubernetes can resize a running container
#define RETAINED_BYTES (32 << 20)
#define TRIM_GROWTH_BYTES (128U << 20)
// While memory is short, trims are this far apart, and take at most a twentieth of the time.
#define TRIM_PAUSE_MS 200U
#define TRIM_PAUSE_FACTOR 20U

// --------------------------------------------------------------------------------------- the limit

/// The lowest limit so far.
struct search {
    uint64_t bytes;
    const char *source;
    bool has_failed; // a file that exists could not be opened, as when descriptors run out
};

static FILE *open_file(struct search *search, const char *name)
{
    FILE *file = fopen(name, "re");
    search->has_failed |= !file && (errno == EMFILE || errno == ENFILE || errno == ENOMEM);
    return file;
}

/// A file in a control group that may have a limit.
struct limit_file {
    int version;
    const char *name;
    const char *key; // at the start of its line
};

static const struct limit_file limit_files[] = {
    {2, "memory.max", ""},
    {2, "memory.high", ""}, // beyond it, the kernel all but stops a process
    {1, "memory.limit_in_bytes", ""},
    {1, "memory.stat", "hierarchical_memory_limit "}, // also of groups that a container cannot see
};

static void read_limit(struct search *search, const char *folder, const struct limit_file *from)
{
    char text[2 * PATH_MAX + 32];
    uint64_t bytes;
    snprintf(text, sizeof(text), "%s/%s", folder, from->name);
    FILE *file = open_file(search, text);
    while (file && fgets(text, sizeof(text), file)) {
        if (strncmp(text, from->key, strlen(from->key)) == 0 &&
            sscanf(text + strlen(from->key), "%" SCNu64, &bytes) == 1 && bytes > 0 &&
            bytes < search->bytes) {
            search->bytes = bytes;
            search->source = from->name;
        }
    }
    if (file)
        fclose(file);
}

/// Reads the limits of a group and all groups above it. In a container, part of the path may be
/// missing. The mounted top is then the container's own group.
static void read_groups(struct search *search, const char *sys, char *group, int version)
{
    char folder[2 * PATH_MAX];
    for (;;) {
        snprintf(folder, sizeof(folder), "%s/fs/cgroup%s%s", sys, version == 2 ? "" : "/memory",
                 group);
        for (size_t i = 0; i < sizeof(limit_files) / sizeof(*limit_files); i++)
            if (limit_files[i].version == version)
                read_limit(search, folder, &limit_files[i]);
        char *slash = strrchr(group, '/');
        if (!slash)
            return;
        *slash = '\0';
    }
}

/// Sets the limit, and opens memory.stat if the group has version 2.
static void find_limit(struct memory_monitor *monitor)
{
    char name[PATH_MAX];
    char line[PATH_MAX];
    struct search search = {.bytes =
                                (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE),
                            .source = "the machine"};
    if (monitor->bytes_max < search.bytes)
        search = (struct search){.bytes = monitor->bytes_max, .source = "max_memory_bytes"};
    snprintf(name, sizeof(name), "%s/self/cgroup", monitor->proc);
    FILE *file = open_file(&search, name);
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
        snprintf(name, sizeof(name), "%s/fs/cgroup%s/memory.stat", monitor->sys, group);
        if (second && monitor->stat < 0)
            monitor->stat = open(name, O_RDONLY | O_CLOEXEC);
        read_groups(&search, monitor->sys, group, second ? 2 : 1);
    }
    if (file)
        fclose(file);
    monitor->limit_ms = clock_monotonic_ms();
    if (search.has_failed && monitor->source)
        return;
    monitor->port.limit_bytes = search.bytes;
    monitor->source = search.source;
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

void memory_monitor_init(struct memory_monitor *monitor, const char *proc, const char *sys,
                         uint64_t bytes_max)
{
    char name[PATH_MAX];
    snprintf(name, sizeof(name), "%s/self/statm", proc);
    *monitor = (struct memory_monitor){.port.read = read_gauge,
                                       .statm = open(name, O_RDONLY | O_CLOEXEC),
                                       .stat = -1,
                                       .proc = proc,
                                       .sys = sys,
                                       .bytes_max = bytes_max};
    find_limit(monitor);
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
    if (clock_monotonic_ms() - monitor->limit_ms >= LIMIT_MS)
        find_limit(monitor);
    if (bytes >= base + TRIM_GROWTH_BYTES && bytes >= base + base / 4)
        trim(monitor, RETAINED_BYTES);
}

void memory_retain(void)
{
    mallopt(M_MMAP_THRESHOLD, RETAINED_BYTES);
    mallopt(M_TRIM_THRESHOLD, RETAINED_BYTES);
}
