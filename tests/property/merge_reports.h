// SPDX-License-Identifier: MIT
// Merges three texts as a node does for a PUT with a base, and returns the result with its report.
#ifndef WEFT_TESTS_MERGE_REPORTS_H
#define WEFT_TESTS_MERGE_REPORTS_H

#include <weft/doc.h>

#include "rich/merge/merge_check.h"
#include "tests/support/property.h"

enum { TEXT_BYTES = 4096, CORRECTOR = 500 };
enum { RICH = 1, SENDER_IS_GREATER = 2, VARIANTS = 4 };

struct texts {
    const char *base, *local, *remote;
};

struct merged {
    char text[TEXT_BYTES];
    uint32_t count;
    size_t length;
    struct merge_place places[MERGE_PLACES_MAX];
};

struct merged merge(const struct property *p, struct texts texts, unsigned variant);
/// Checks a given result of plain texts, in which the merge has met no overlap.
struct merged check_result(struct texts texts, const char *result);
const char *show(struct texts texts, const struct merged *merged);

#endif
