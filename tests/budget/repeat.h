// SPDX-License-Identifier: MIT
// Messages that cost their sender almost nothing. budget.py counts what they cost the receiver.
#ifndef WEFT_TESTS_BUDGET_REPEAT_H
#define WEFT_TESTS_BUDGET_REPEAT_H

#include <stdint.h>

/// One author sends again what they typed while others did: time_known(). Then all delete the same
/// text, each without having heard of the others: time_deleted(). Ends the process on a failure.
void repeat_messages(uint64_t edits, uint64_t authors);

#endif
