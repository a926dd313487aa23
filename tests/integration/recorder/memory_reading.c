// SPDX-License-Identifier: MIT
// A library to preload that lets a test decide how much memory a node seems to use: the file that
// STATM names stands for /proc/self/statm. Includes nothing of weft. Linux with glibc.
#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

int open64(const char *path, int flags, ...)
{
    va_list arguments;
    va_start(arguments, flags);
    bool has_mode = (flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE;
    mode_t mode = has_mode ? va_arg(arguments, mode_t) : 0;
    va_end(arguments);
    if (strcmp(path, "/proc/self/statm") == 0)
        path = getenv("STATM");
    return openat64(AT_FDCWD, path, flags, mode);
}

// With _FORTIFY_SOURCE, clang and a newer glibc call this for an open() without a mode.
int __open64_2(const char *path, int flags);
int __open64_2(const char *path, int flags)
{
    return open64(path, flags, 0);
}
