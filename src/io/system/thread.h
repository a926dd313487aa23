// SPDX-License-Identifier: MIT
// Starts threads that leave signals to the event loop. May include: POSIX.
#ifndef WEFT_IO_SYSTEM_THREAD_H
#define WEFT_IO_SYSTEM_THREAD_H

#include <pthread.h>

/// Like pthread_create(), but the thread blocks all signals except SIGBUS. Returns 0 or an errno.
int thread_start(pthread_t *thread_out, void *(*run)(void *), void *context);

#endif
