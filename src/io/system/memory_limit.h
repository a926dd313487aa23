// SPDX-License-Identifier: MIT
// Finds out how much memory this process may use: the limit of its control group (a container's
// limit), or the memory of the machine. Measures how much it uses, and decides how much freed
// memory it keeps.
// May include: node/ports.h, POSIX, glibc's malloc, Linux's /proc and /sys.
#ifndef WEFT_IO_SYSTEM_MEMORY_LIMIT_H
#define WEFT_IO_SYSTEM_MEMORY_LIMIT_H

#include <stdint.h>

#include "node/ports.h"

/// The memory gauge of this process. Only one thread may use it.
struct memory_monitor {
    struct memory_gauge port; // must come first, because the port is cast to this struct
    int statm;                // the open file /proc/self/statm; -1: none
    int stat;                 // memory.stat of its control group of version 2; -1: none
    uint64_t heap_bytes;      // at the last reading
    uint64_t socket_bytes;    // in the kernel's buffers, at the last tick
    uint64_t read_ms;         // when that reading was
    uint64_t trimmed_bytes;   // the heap after the last trim
    uint64_t trim_ms;         // no trim comes earlier, unless the heap grows
    const char *proc;
    const char *sys;
    uint64_t bytes_max; // the setting
    const char *source; // of the limit; static
    uint64_t limit_ms;  // when the limit was read
};

/// Finds the limit. Supports versions 1 and 2 of control groups, including the limits of parent
/// groups. Cannot fail: what is unknown counts as 0.
/// @param proc, sys "/proc" and "/sys", except in tests. Borrowed until the monitor ends.
/// @param bytes_max The limit, unless a lower one is found.
void memory_monitor_init(struct memory_monitor *monitor, const char *proc, const char *sys,
                         uint64_t bytes_max);
void memory_monitor_finish(struct memory_monitor *monitor);

/// Gives freed memory back to the system if the heap has grown by 128 MiB and by a quarter since
/// the last time. Call it regularly. Each thread has an arena of its own, so the memory of a
/// document that the loop has built is of no use when the worker loads that document again.
/// Also reads the limit again, once a second.
void memory_monitor_tick(struct memory_monitor *monitor);

/// Makes malloc keep large blocks that were freed. Getting memory from the system takes far longer
/// than copying a large text into it.
void memory_retain(void);

#endif
