// SPDX-License-Identifier: MIT
// A library to preload that makes a disk seem to ignore case: a relative path that does not exist
// is tried again in lower case. It covers only the calls with which weft sync looks for files.
// Includes nothing of weft. Linux with glibc.
#include <ctype.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/// Returns the path, or its lower case in `buffer` if only that exists.
static const char *resolve(char buffer[PATH_MAX], int folder, const char *path)
{
    snprintf(buffer, PATH_MAX, "%s", path);
    for (char *at = buffer; *at != '\0'; at++)
        *at = (char)tolower((unsigned char)*at);
    return faccessat(folder, path, F_OK, 0) != 0 && faccessat(folder, buffer, F_OK, 0) == 0 ? buffer
                                                                                            : path;
}

int openat64(int folder, const char *path, int flags, ...)
{
    char buffer[PATH_MAX];
    va_list arguments;
    va_start(arguments, flags);
    mode_t mode = flags & O_CREAT ? va_arg(arguments, mode_t) : 0;
    va_end(arguments);
    return (int)syscall(SYS_openat, folder, resolve(buffer, folder, path), flags, mode);
}

int fstatat64(int folder, const char *path, struct stat64 *status, int flags)
{
    char buffer[PATH_MAX];
    return (int)syscall(SYS_newfstatat, folder, resolve(buffer, folder, path), status, flags);
}

int mkdirat(int folder, const char *path, mode_t mode)
{
    char buffer[PATH_MAX];
    return (int)syscall(SYS_mkdirat, folder, resolve(buffer, folder, path), mode);
}
