// SPDX-License-Identifier: MIT
#include "programs/cli/interrupt.h"

#include <signal.h>
#include <stdatomic.h>
#include <string.h>

static atomic_int requested; // other threads read it too; lock-free, so a handler may set it

static void on_signal(int number)
{
    requested = number;
}

void interrupt_watch(void)
{
    struct sigaction action;
    memset(&action, 0, sizeof(action));
    action.sa_handler = on_signal;
    action.sa_flags = (int)SA_RESETHAND; // a second signal ends the program at once
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
}

bool interrupted(void)
{
    return requested != 0;
}
