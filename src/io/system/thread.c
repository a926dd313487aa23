// SPDX-License-Identifier: MIT
#include "io/system/thread.h"

#include <signal.h>

int thread_start(pthread_t *thread_out, void *(*run)(void *), void *context)
{
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    sigdelset(&all, SIGBUS); // if it were blocked, a full disk could end the process silently
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int code = pthread_create(thread_out, NULL, run, context);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return code;
}
