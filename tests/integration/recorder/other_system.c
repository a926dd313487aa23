// SPDX-License-Identifier: MIT
// A library to preload that makes this machine look like another one: its kernel has no IPv6 and
// is older than 5.11, its pages have 16 KB, and all its files are on NFS. Includes nothing of weft.
// Linux with glibc.
#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#define NFS_MAGIC 0x6969

int socket(int family, int type, int protocol)
{
    if (family != AF_INET6)
        return (int)syscall(SYS_socket, family, type, protocol);
    errno = EAFNOSUPPORT;
    return -1;
}

int statfs64(const char *path, struct statfs64 *system)
{
    int result = (int)syscall(SYS_statfs, path, system);
    system->f_type = NFS_MAGIC;
    return result;
}

int renameat2(int old_folder, const char *old, int new_folder, const char *new, unsigned flags)
{
    if (flags == 0)
        return renameat(old_folder, old, new_folder, new);
    errno = EINVAL; // NFS can neither exchange files nor refuse to replace one
    return -1;
}

long __sysconf(int name); // glibc's other name for it
long sysconf(int name)
{
    return name == _SC_PAGESIZE ? 16384 : __sysconf(name);
}

int epoll_pwait2(void); // it needs none of its arguments
int epoll_pwait2(void)
{
    errno = ENOSYS;
    return -1;
}
