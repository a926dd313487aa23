// SPDX-License-Identifier: MIT
// Sends Markdown to rich documents and merges it, as a node does for a PUT.
#ifndef WEFT_TESTS_SENDERS_H
#define WEFT_TESTS_SENDERS_H

#include <weft/doc.h>

#include "tests/support/property.h"

enum { TEXT_BYTES = 8192 };

struct markdown {
    char bytes[TEXT_BYTES];
};

void append(struct markdown *text, const char *more);

void put_markdown(const struct property *p, struct weft_doc *doc, const struct markdown *text);

/// Returns a copy of a document that an agent can edit. The caller destroys it.
struct weft_doc *copy_for(const struct property *p, const struct weft_doc *doc, uint64_t agent);

/// Returns a copy of a document in which an agent has put a text. The caller destroys it.
struct weft_doc *edited(const struct property *p, const struct weft_doc *base, uint64_t agent,
                        const struct markdown *text);

/// Merges `sent`, which was made from `base`.
/// @return The number of conflicts.
uint32_t merge(const struct property *p, struct weft_doc *doc, const struct weft_doc *base,
               const struct weft_doc *sent, uint64_t corrector, bool is_contested);

#endif
