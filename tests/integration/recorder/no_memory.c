// SPDX-License-Identifier: MIT
// A library to preload that lets one allocation of the main thread fail. The file that COUNTDOWN
// names holds a 64-bit number: 1 fails the next allocation, and 0 none. Linux with glibc.
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>

void *__libc_malloc(size_t size);

static thread_local int64_t *countdown __attribute__((tls_model("initial-exec")));

__attribute__((constructor)) static void map_countdown(void)
{
    int fd = open(getenv("COUNTDOWN"), O_RDWR | O_CLOEXEC);
    countdown = mmap(NULL, sizeof(*countdown), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
}

void *malloc(size_t size)
{
    return countdown && *countdown > 0 && --*countdown == 0 ? NULL : __libc_malloc(size);
}
