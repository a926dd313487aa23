// SPDX-License-Identifier: MIT
// Flushes the files of many threads together (group commit). A thread that needs a flush waits a
// moment for the others, and one of them then calls syncfs() for all. May include: POSIX.
#ifndef WEFT_PROGRAMS_SYNC_FLUSH_H
#define WEFT_PROGRAMS_SYNC_FLUSH_H

#include <stddef.h>

struct sync_flush;

/// Creates a group for the file system of a descriptor, which is borrowed.
/// @return NULL if syncfs() may not reach its disk, as with FUSE.
struct sync_flush *sync_flush_create(int fd, size_t threads);
void sync_flush_destroy(struct sync_flush *group);
/// Says that a thread will flush nothing more. The group may be NULL.
void sync_flush_leave(struct sync_flush *group);

/// Waits until all that was written to a file system is on its disk.
/// @param group May be NULL.
/// @param fd Any file or folder there.
/// @return false if the caller must flush its files by itself.
bool sync_flush_together(struct sync_flush *group, int fd);

#endif
