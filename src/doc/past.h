// SPDX-License-Identifier: MIT
// Finds out which version a document had at a certain time. May include: base/, codec/, weft/.
#ifndef WEFT_DOC_PAST_H
#define WEFT_DOC_PAST_H

#include <weft/doc.h>

#include "codec/times.h"
#include "codec/version.h"

/// Appends the version that the document had at the end of a second, as far as `times` has the
/// arrival of its operations.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(runs + agents + marks).
WEFT_MUST_USE enum weft_status past_version(struct weft_buffer *out, const struct weft_doc *doc,
                                            const struct times *times, uint64_t second);

/// Appends the version with a label.
/// @return WEFT_OK, WEFT_NOT_FOUND (no such label) or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status past_label(struct weft_buffer *out, const struct weft_doc *doc,
                                          struct span name);

/// Returns an agent's entry in a sorted array, or NULL.
struct version_entry *past_entry_of(struct version_entry *entries, size_t count, uint64_t agent);

#endif
