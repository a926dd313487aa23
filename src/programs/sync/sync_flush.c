// SPDX-License-Identifier: MIT
// Implements programs/sync/sync_flush.h.
#include "programs/sync/sync_flush.h"

#include <errno.h>
#include <linux/magic.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#define PATIENCE_NS 20'000'000 // of the first thread, while the others wait for a node
#define WAITERS_MIN 4          // syncfs() also writes what other programs have left in the cache

struct waiter {
    struct waiter *next;
    sem_t done;
    bool is_flushed;
};

struct sync_flush {
    int fd;
    dev_t device;
    pthread_mutex_t lock;
    pthread_cond_t is_full; // the first waiter waits for this, and then flushes for all
    size_t threads;
    size_t count;
    struct waiter *waiters;
    _Atomic time_t flushed_s; // when the latest syncfs() that has ended began
};

bool sync_flush_is_supported(int fd)
{
    struct statfs system;
    unsigned type = fstatfs(fd, &system) == 0 ? (unsigned)system.f_type : 0;
    return type == EXT4_SUPER_MAGIC || type == XFS_SUPER_MAGIC || type == BTRFS_SUPER_MAGIC ||
           type == F2FS_SUPER_MAGIC || type == TMPFS_MAGIC;
}

struct sync_flush *sync_flush_create(int fd, size_t threads)
{
    struct stat status;
    if (!sync_flush_is_supported(fd) || fstat(fd, &status) != 0)
        return nullptr;

    struct sync_flush *group = malloc(sizeof(*group));
    *group = (struct sync_flush){fd, status.st_dev, PTHREAD_MUTEX_INITIALIZER,
                                 PTHREAD_COND_INITIALIZER, .threads = threads};
    return group;
}

void sync_flush_destroy(struct sync_flush *group)
{
    free(group);
}

void sync_flush_leave(struct sync_flush *group)
{
    if (!group)
        return;
    pthread_mutex_lock(&group->lock);
    if (group->count >= --group->threads)
        pthread_cond_signal(&group->is_full);
    pthread_mutex_unlock(&group->lock);
}

/// Waits for the other threads, and flushes for all that have come. Releases the lock.
static void lead(struct sync_flush *group)
{
    struct timespec end;
    clock_gettime(CLOCK_MONOTONIC, &end);
    end.tv_sec += (end.tv_nsec + PATIENCE_NS) / 1'000'000'000;
    end.tv_nsec = (end.tv_nsec + PATIENCE_NS) % 1'000'000'000;
    while (group->count < group->threads && group->threads >= WAITERS_MIN &&
           pthread_cond_clockwait(&group->is_full, &group->lock, CLOCK_MONOTONIC, &end) == 0)
        continue;
    struct waiter *waiter = group->waiters;
    bool is_worthwhile = group->count >= WAITERS_MIN;
    group->waiters = nullptr;
    group->count = 0;
    pthread_mutex_unlock(&group->lock);

    time_t now_s = time(nullptr);
    bool is_flushed = is_worthwhile && syncfs(group->fd) == 0;
    if (is_flushed)
        group->flushed_s = now_s;
    for (struct waiter *next; waiter; waiter = next) {
        next = waiter->next;
        waiter->is_flushed = is_flushed;
        sem_post(&waiter->done);
    }
}

bool sync_flush_together(struct sync_flush *group, int fd)
{
    struct stat status;
    if (!group || fstat(fd, &status) != 0 || status.st_dev != group->device)
        return false;
    struct waiter own = {};
    sem_init(&own.done, 0, 0);

    pthread_mutex_lock(&group->lock);
    own.next = group->waiters;
    group->waiters = &own;
    if (++group->count == 1) {
        lead(group);
    } else {
        if (group->count >= group->threads)
            pthread_cond_signal(&group->is_full);
        pthread_mutex_unlock(&group->lock);
    }

    while (sem_wait(&own.done) != 0 && errno == EINTR)
        continue;
    sem_destroy(&own.done);
    return own.is_flushed;
}

bool sync_flush_covers(struct sync_flush *group, const struct stat *status)
{
    // Some file systems keep only whole seconds.
    return group && status->st_dev == group->device && status->st_ctime + 1 < group->flushed_s;
}
