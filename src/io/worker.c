// SPDX-License-Identifier: MIT
// Implements io/worker.h.
#include "io/worker.h"

#include <assert.h>
#include <time.h>

#include "io/system/thread.h"

static void *run_thread(void *context)
{
    struct worker_thread *worker = context;
    pthread_setname_np(pthread_self(), "worker");
    worker->task->run(worker->task, worker->store);
    uv_async_send(&worker->finished);
    return NULL;
}

static void start(struct worker *self, struct worker_task *task)
{
    struct worker_thread *worker = (struct worker_thread *)self;
    assert(!worker->task);
    worker->task = task;
    worker->has_thread = thread_start(&worker->thread, run_thread, worker) == 0;
    if (!worker->has_thread)
        uv_async_send(&worker->finished);
}

static void deliver(uv_async_t *async)
{
    struct worker_thread *worker = async->data;
    if (worker->has_thread)
        pthread_join(worker->thread, NULL);
    else
        worker->task->run(worker->task, worker->store); // the system has refused a thread
    worker->has_thread = false;
    worker->task = NULL;
    loop_step(worker->loop, &(struct node_event){.kind = NODE_WORKED});
}

bool worker_init(struct worker_thread *worker, struct loop *loop, struct store *store)
{
    *worker = (struct worker_thread){.port = {start}, .store = store};
    if (uv_async_init(&loop->uv, &worker->finished, deliver) != 0)
        return false;
    worker->finished.data = worker;
    worker->loop = loop;
    return true;
}

bool worker_finish(struct worker_thread *worker, uint32_t timeout_s)
{
    struct timespec until;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += timeout_s;
    if (worker->has_thread && pthread_timedjoin_np(worker->thread, NULL, &until) != 0)
        return false;
    if (worker->loop)
        uv_close((uv_handle_t *)&worker->finished, NULL);
    return true;
}
