// SPDX-License-Identifier: MIT
// A quota of lines, which keeps a rich document within the limit of its formats
// (docs/decisions/limits.md#amplification). A line is one byte of text, but editing it can take a
// note, which needs over a hundred bytes of memory.
// All rooms must have their documents. Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_LINE_QUOTA_H
#define WEFT_NODE_LINE_QUOTA_H

#include "node/state.h"

#define LINE_QUOTA_PROBLEM "a document with formatting may have at most 200,000 lines"

/// Returns whether a document, rich or not, is within EXPORT_LINES_MAX with `added` more lines.
/// Cost: O(1), and O(text) once its edits since the last count could have reached the limit.
bool line_quota_allows(struct room *room, uint64_t added);

/// Checks whether a client's delta keeps a rich document within EXPORT_LINES_MAX, without changing
/// the document. One that adds no lines to a rich document always passes. A small delta that also
/// deletes may exceed the limit, but only once.
/// @param delta Untrusted; `extent` is its measure.
/// @return WEFT_OK, WEFT_LIMIT, or as weft_doc_apply().
WEFT_MUST_USE enum weft_status line_quota_check_delta(struct node *node, struct room *room,
                                                      struct span delta,
                                                      const struct weft_delta_extent *extent);

/// Returns whether a document is rich, and would have too many lines with all of its deleted text.
/// Cost: O(all text that it has had).
bool line_quota_limits_undeleting(struct node *node, struct room *room);

/// Checks an edit against EXPORT_LINES_MAX by making it in a temporary copy. Cost: O(history).
/// @return WEFT_LIMIT if it adds lines beyond the limit; WEFT_NO_MEMORY; or what `edit` returns.
WEFT_MUST_USE enum weft_status
line_quota_try(struct node *node, const struct room *room,
               enum weft_status (*edit)(void *context, struct weft_doc *copy), void *context);

#endif
