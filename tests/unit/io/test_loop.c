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
    loop_run(&loop, NULL);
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
    loop_run(&loop, NULL);
    cr_assert_gt(ticks, 0);
    cr_assert_not(turn_is_open);
    loop_finish(&loop);
}

static unsigned polls;
static unsigned turns;

static void count_turns(void *context, const struct node_event *event)
{
    (void)context;
    turns += event->kind == NODE_TURN;
}

static void poll_edit(void *context)
{
    (void)context;
    polls++;
    loop_step(&loop, &(struct node_event){.kind = NODE_CLIENT_FRAME});
}

/// Does three long pieces of work in one iteration.
static void work(uv_idle_t *idle)
{
    for (unsigned piece = 1; piece <= 3; piece++) {
        for (uint64_t began_ns = uv_hrtime(); uv_hrtime() - began_ns < LOOP_YIELD_NS;) {
        }
        loop_yield(&loop);
        cr_expect_eq(polls, piece);
        cr_expect_eq(turns, piece);
    }
    uv_close((uv_handle_t *)idle, NULL);
    loop_stop(&loop);
}

Test(loop, edits_are_served_between_long_pieces_of_other_work)
{
    uv_idle_t idle;
    cr_assert(loop_init(&loop, count_turns, NULL));
    uv_idle_init(&loop.uv, &idle);
    uv_idle_start(&idle, work);
    loop_run(&loop, poll_edit);
    loop_finish(&loop);
    cr_assert_eq(polls, 3);
}
