// SPDX-License-Identifier: MIT
// The memory and the processor time that cmark-gfm may use for one text, and the jump out of the
// parser when they are used up. A thread has one budget at a time.
// May include: base/, weft/, cmark-gfm.
#ifndef WEFT_RICH_FORMATS_PARSER_BUDGET_H
#define WEFT_RICH_FORMATS_PARSER_BUDGET_H

#include <setjmp.h>

#include <cmark-gfm.h>

#include <weft/doc.h>

#include "base/list.h"

struct parser_budget {
    const struct weft_allocator *allocator;
    struct list allocations;
    size_t allocated_bytes;
    uint64_t steps;       // lines and allocations
    uint64_t deadline_us; // of the thread's processor time
    jmp_buf exit;         // the owner sets it before it calls the parser
    enum weft_status status;
    const char *problem;
};

/// Allocates from this thread's budget. It jumps to `exit` instead of returning NULL.
extern cmark_mem parser_budget_memory;

/// Starts this thread's budget.
/// @param allocator Borrowed.
void parser_budget_init(struct parser_budget *budget, const struct weft_allocator *allocator);
/// Frees everything that is still allocated. `status` and `problem` stay valid.
void parser_budget_finish(struct parser_budget *budget);
/// Counts a step of the parser, and jumps to `exit` if the time is up.
void parser_budget_step(struct parser_budget *budget);
/// Sets `status` and `problem` of this thread's budget, and jumps to its `exit`.
/// @param problem A static text, or NULL.
[[noreturn]] void parser_budget_stop(enum weft_status status, const char *problem);

#endif
