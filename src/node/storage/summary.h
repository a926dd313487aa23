// SPDX-License-Identifier: MIT
// Computes what a list shows about a document besides its name and time: who changed it last, and
// its first line. May include: base/, codec/, weft/, node/limits.h.
#ifndef WEFT_NODE_SUMMARY_H
#define WEFT_NODE_SUMMARY_H

#include <stddef.h>
#include <stdint.h>

#include <weft/doc.h>
#include <weft/labels.h>

#include "base/bytes.h"
#include "codec/times.h"
#include "node/limits.h"

struct summary {
    size_t changed_by_size; // 0: unknown
    size_t first_line_size;
    uint8_t changed_by[WEFT_AUTHOR_BYTES_MAX];
    uint8_t first_line[4 * SUMMARY_LINE_CHARACTERS];
};

/// Summarizes a document. Cost: O(r) for r runs; reads only the first lines of the text. If memory
/// runs out, some fields stay empty.
struct summary summary_of(struct span name, const struct weft_doc *doc, const struct times *times);

static inline struct span summary_changed_by(const struct summary *summary)
{
    return (struct span){summary->changed_by, summary->changed_by_size};
}

static inline struct span summary_first_line(const struct summary *summary)
{
    return (struct span){summary->first_line, summary->first_line_size};
}

#endif
