// SPDX-License-Identifier: MIT
// How large a document's history is when it is encoded, which its memory does not tell.
// May include: weft/.
#ifndef WEFT_DOC_HISTORY_SIZE_H
#define WEFT_DOC_HISTORY_SIZE_H

#include <weft/doc.h>

/// Estimates the size of a snapshot in bytes. Cost: O(1).
uint64_t history_size_stored(const struct weft_doc *doc);

/// Returns the bytes that a delta of the whole history has beyond that, because each undelete
/// carries the text that it brings back. Cost: O(1), plus the runs and the undeleted pieces that
/// were added since the last call.
uint64_t history_size_undeleted(const struct weft_doc *doc);

#endif
