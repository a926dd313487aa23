// SPDX-License-Identifier: MIT
// A library to preload that often pauses a thread after it has unlocked a mutex. ThreadSanitizer
// notices a missing lock only if another thread acts before this one locks again, which otherwise
// leaves it microseconds. Includes nothing of weft. Linux with glibc.
#include <dlfcn.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#define PAUSE_EVERY 4
#define PAUSE_US 1000

int pthread_mutex_unlock(pthread_mutex_t *mutex)
{
    static thread_local int (*unlock)(pthread_mutex_t *);
    static thread_local unsigned seed;
    if (!unlock)
        *(void **)&unlock = dlsym(RTLD_NEXT, "pthread_mutex_unlock");
    int code = unlock(mutex);
    // The program's own code lies below the heap. Libraries lock too often to be paused.
    bool is_program = (uintptr_t)__builtin_return_address(0) < (uintptr_t)sbrk(0);
    if (is_program && rand_r(&seed) % PAUSE_EVERY == 0)
        usleep(PAUSE_US);
    return code;
}
