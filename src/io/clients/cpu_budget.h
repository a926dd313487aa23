// SPDX-License-Identifier: MIT
// Fair sharing of CPU time: throttles the client IP addresses that use the most of it. Addresses
// are grouped into buckets (ip_quota.h). It is not a rate limiter: no address has a fixed limit.
//
// Each message adds to two sums, which both shrink as time passes. While one is too high, the
// buckets that used the most recently (within a factor of two) are throttled, and everybody else
// goes on.
//
//   work     the processor time of messages. Keeps turns short, so that others get theirs.
//   burden   what short turns do not protect others from: large edits, which every node has to
//            apply, merge and write. Counts only while others are editing.
//
// So an address with many cheap messages, such as an office, gets all the time that others leave.
// See docs/decisions/node.md#fair-queueing. May include: io/loop.h,
// io/clients/ip_quota.h.
#ifndef WEFT_IO_CLIENTS_CPU_BUDGET_H
#define WEFT_IO_CLIENTS_CPU_BUDGET_H

#include "io/clients/ip_quota.h"
#include "io/loop.h"

struct http_api;

/// The recent load of one server. All zero at first.
struct budget {
    uint64_t turn_ns; // when the sums were last updated
    uint64_t work_ns;
    uint64_t burden_ns;
    uint64_t most_ns;         // the most that one bucket used recently
    uint64_t admitted_ns;     // the loop's CPU and idle time at the last admission
    uint64_t admitted_served; // HTTP's count of served requests at that time
    bool is_behind; // messages wait for lack of time; the caller clears it on resuming them
};

/// What handling one message took.
struct cost {
    uint64_t turn_ns;   // when this turn of the loop began
    uint64_t spent_ns;  // processor time
    size_t bytes;       // of the message
    size_t edit_bytes;  // 0: it is no edit
    uint64_t edit_runs; // in its first delta
    bool others_edit;   // another bucket or node has edited recently
};

/// Returns the cost of an HTTP request from `bucket` that was just handled, for budget_charge().
/// @param began_ns uv_hrtime() when its handling began.
/// @param edit_bytes The size of its body; 0 if it is no edit.
struct cost budget_measure_request(struct loop *loop, const struct ip_bucket *bucket,
                                   uint64_t began_ns, size_t edit_bytes);
/// Returns the cost of a WebSocket message from `bucket` that was just handled, for
/// budget_charge(). If it is an edit, it also records the bucket as a recent editor in the loop.
/// @param began_ns uv_hrtime() when its handling began.
/// @param bytes The message; empty to measure only the time.
struct cost budget_measure_message(struct loop *loop, const struct ip_bucket *bucket,
                                   uint64_t began_ns, struct span bytes);
/// Adds a cost to the budget and to the bucket. Sets `bucket->paused` if the budget is exceeded and
/// the bucket is among the heaviest users. The caller clears that when the time is over.
/// @param throttle_ms_out That time, from the start of this turn; 0: until the next turn. Set only
/// if the result is true.
/// @return whether this call paused the bucket; false if it was paused already.
bool budget_charge(struct budget *budget, struct ip_bucket *bucket, struct cost cost,
                   uint64_t *throttle_ms_out);
/// Starts `timer` to call `end` after `throttle_ms`, unless it is running already. `end` must
/// resume all paused buckets.
void budget_throttle(uv_timer_t *timer, uv_timer_cb end, uint64_t throttle_ms);
/// Stops the timer of budget_throttle() and calls `end` at once, if it is due. The loop runs timers
/// only between iterations, and a busy iteration has hundreds of turns.
void budget_poll(uv_timer_t *timer, uv_timer_cb end);
/// Returns whether a few queued connections may be admitted, and if so records that they were. They
/// may once in each iteration of the loop, unless messages or requests wait for their turn.
/// Otherwise they may after 40 ms of CPU or idle time, so that nobody can keep everybody out: that
/// leaves 100 connections a second. If HTTP is full, they are admitted only as fast as it serves
/// requests, because it would have to close some.
/// @param api May be NULL.
/// @param ends_iteration true for one call in each iteration.
bool budget_admits(struct budget *budget, const struct loop *loop, const struct http_api *api,
                   bool ends_iteration);
/// Halves the recent CPU time of each bucket, and budget->most_ns (exponential decay). Call it once
/// or twice a second.
void budget_forget(struct budget *budget, struct quota *quota);

#endif
