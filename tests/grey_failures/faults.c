// SPDX-License-Identifier: MIT
// A library to preload that makes a machine's clock wrong and its disk slow. The file that
// FAULTS_FILE names holds a `struct faults`, and may change at any time. Includes nothing of weft.
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define STEP_MS 50

static const volatile struct faults {
    int32_t clock_offset_s;
    int32_t sync_ms;
} *faults;

__attribute__((constructor)) static void map_faults(void)
{
    int fd = open(getenv("FAULTS_FILE"), O_RDONLY);
    faults = mmap(NULL, sizeof(*faults), PROT_READ, MAP_SHARED, fd, 0);
    close(fd);
}

int clock_gettime(clockid_t clock, struct timespec *now)
{
    int result = (int)syscall(SYS_clock_gettime, clock, now);
    if (faults && clock == CLOCK_REALTIME)
        now->tv_sec += faults->clock_offset_s;
    return result;
}

int fdatasync(int fd)
{
    for (int32_t waited_ms = 0; waited_ms < faults->sync_ms; waited_ms += STEP_MS)
        usleep(STEP_MS * 1000);
    return (int)syscall(SYS_fdatasync, fd);
}
