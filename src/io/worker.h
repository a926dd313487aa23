// SPDX-License-Identifier: MIT
// The worker (node/ports.h) of a real node: a thread for each task, which reads the store in a
// transaction of its own. Starting a thread costs far less than the smallest task.
// May include: io/loop.h, node/ports.h, POSIX.
#ifndef WEFT_IO_WORKER_H
#define WEFT_IO_WORKER_H

#include <pthread.h>

#include "io/loop.h"
#include "node/ports.h"

/// All zero until worker_init(). Must not move afterwards.
struct worker_thread {
    struct worker port; // must come first
    struct loop *loop;
    struct store *store; // for the tasks
    struct worker_task *task;
    uv_async_t finished;
    pthread_t thread;
    bool has_thread; // that must be joined
};

/// @param store Borrowed. Another thread must be allowed to read it.
/// @return false if the system refuses.
WEFT_MUST_USE bool worker_init(struct worker_thread *worker, struct loop *loop,
                               struct store *store);
/// Waits for the task, without notifying the node. The loop must run once more afterwards.
/// @return false if the task is still running. Nothing that it uses may be freed then.
bool worker_finish(struct worker_thread *worker, uint32_t timeout_s);

#endif
