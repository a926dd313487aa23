// SPDX-License-Identifier: MIT
// Implements rich/formats/parser_budget.h.
#include "rich/formats/parser_budget.h"

#include <stdalign.h>
#include <string.h>
#include <time.h>

#define ALLOCATED_BYTES_MAX (96U << 20) // in total; ordinary text needs 10 to 30 times its size
#define STEPS_PER_CLOCK_READ 16U        // reading the clock is a system call
#ifdef WEFT_SANITIZED
#define PROCESSOR_US_MAX 10000000U
#else
#define PROCESSOR_US_MAX 1000000U // 700 KB of ordinary text need less than a quarter of this
#endif

/// Precedes each allocation of the parser.
struct allocation {
    alignas(max_align_t) struct list_node link;
    size_t size; // including this header
};

// The library passes no context to its allocator.
static thread_local struct parser_budget *active_budget;

[[noreturn]] void parser_budget_stop(enum weft_status status, const char *problem)
{
    active_budget->status = status;
    active_budget->problem = problem;
    longjmp(active_budget->exit, 1);
}

/// Returns the processor time that this thread has used. Waiting for a busy machine adds none.
static uint64_t thread_time_us(void)
{
    struct timespec now = {0};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

void parser_budget_step(struct parser_budget *budget)
{
    if (++budget->steps % STEPS_PER_CLOCK_READ == 0 && thread_time_us() > budget->deadline_us)
        parser_budget_stop(WEFT_LIMIT, "this Markdown takes too long to read");
}

static void release(struct parser_budget *budget, struct allocation *allocation)
{
    list_remove(&budget->allocations, &allocation->link);
    budget->allocator->resize(budget->allocator->context, allocation, allocation->size, 0);
}

static void budget_free(void *bytes)
{
    if (bytes)
        release(active_budget, (struct allocation *)bytes - 1);
}

static void *budget_calloc(size_t count, size_t size)
{
    struct parser_budget *budget = active_budget;
    parser_budget_step(budget);
    if (size > 0 && count > (ALLOCATED_BYTES_MAX - budget->allocated_bytes) / size)
        parser_budget_stop(WEFT_LIMIT,
                           "this Markdown has too many elements, or a table with too many cells");
    budget->allocated_bytes += count * size;
    size_t total = sizeof(struct allocation) + count * size;
    struct allocation *allocation =
        budget->allocator->resize(budget->allocator->context, NULL, 0, total);
    if (!allocation)
        parser_budget_stop(WEFT_NO_MEMORY, NULL);
    memset(allocation, 0, total);
    allocation->size = total;
    list_append(&budget->allocations, &allocation->link);
    return allocation + 1;
}

static void *budget_realloc(void *old, size_t size)
{
    void *bytes = budget_calloc(1, size);
    if (old) {
        size_t old_size = ((struct allocation *)old)[-1].size - sizeof(struct allocation);
        memcpy(bytes, old, old_size < size ? old_size : size);
        budget_free(old);
    }
    return bytes;
}

cmark_mem parser_budget_memory = {budget_calloc, budget_realloc, budget_free};

void parser_budget_init(struct parser_budget *budget, const struct weft_allocator *allocator)
{
    *budget = (struct parser_budget){.allocator = allocator,
                                     .deadline_us = thread_time_us() + PROCESSOR_US_MAX};
    active_budget = budget;
}

void parser_budget_finish(struct parser_budget *budget)
{
    while (!list_is_empty(&budget->allocations))
        release(budget, LIST_ITEM(budget->allocations.first, struct allocation, link));
    active_budget = NULL;
}
