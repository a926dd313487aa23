// SPDX-License-Identifier: MIT
// Makes each sync take 10 ms longer, as on a slow disk. Load it with LD_PRELOAD.
#include <sys/syscall.h>
#include <unistd.h>

enum { DELAY_US = 10000 };

int fdatasync(int fd)
{
    usleep(DELAY_US);
    return (int)syscall(SYS_fdatasync, fd);
}
