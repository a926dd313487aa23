// SPDX-License-Identifier: MIT
// io/loop.h: every event is followed by the end of its turn, in whichever phase the loop stops.
#include <criterion/criterion.h>

#include "io/loop.h"

static struct loop loop;
static unsigned ticks;
static bool turn_is_open;

static void receive(void *context, const struct node_event *event)
{
    (void)context;
    turn_is_open = event->kind != NODE_TURN;
    if (event->kind == NODE_TICK) {
        ticks++;
        loop_stop(&loop);
    }
}

Test(loop, the_last_turn_ends_when_a_timer_stops_the_loop)
{
    cr_assert(loop_init(&loop, receive, NULL));
    loop_run(&loop);
    cr_assert_gt(ticks, 0);
    cr_assert_not(turn_is_open);
    loop_finish(&loop);
}

static void step_when_closed(uv_handle_t *handle)
{
    (void)handle;
    loop_step(&loop, &(struct node_event){.kind = NODE_TICK});
}

Test(loop, the_last_turn_ends_when_a_closing_handle_stops_the_loop)
{
    uv_idle_t handle;
    cr_assert(loop_init(&loop, receive, NULL));
    uv_idle_init(&loop.uv, &handle);
    uv_close((uv_handle_t *)&handle, step_when_closed);
    loop_run(&loop);
    cr_assert_gt(ticks, 0);
    cr_assert_not(turn_is_open);
    loop_finish(&loop);
}
