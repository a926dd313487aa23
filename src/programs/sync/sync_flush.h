// SPDX-License-Identifier: MIT
// Flushes the files of many threads together (group commit). A thread that needs a flush waits a
// moment for the others, and one of them then calls syncfs() for all. May include: POSIX.
#ifndef WEFT_PROGRAMS_SYNC_FLUSH_H
#define WEFT_PROGRAMS_SYNC_FLUSH_H

#include <stddef.h>
#include <sys/stat.h>

struct sync_flush;

/// Returns whether syncfs() reaches the disk of a descriptor's file system. With FUSE it may not.
bool sync_flush_is_supported(int fd);
/// Creates a group for the file system of a descriptor, which is borrowed.
/// @return NULL if that is not supported.
struct sync_flush *sync_flush_create(int fd, size_t threads);
void sync_flush_destroy(struct sync_flush *group);
/// Says that a thread will flush nothing more. The group may be NULL.
void sync_flush_leave(struct sync_flush *group);

/// Waits until all that was written to a file system is on its disk.
/// @param group May be NULL.
/// @param fd Any file or folder there.
/// @return false if the caller must flush its files by itself.
bool sync_flush_together(struct sync_flush *group, int fd);
/// Returns whether a file is on the disk already, because it has not changed since long before one
/// of the group's flushes. The group may be NULL.
bool sync_flush_covers(struct sync_flush *group, const struct stat *status);

#endif
