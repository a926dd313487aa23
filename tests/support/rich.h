// SPDX-License-Identifier: MIT
// Rich text for tests: random notes, and documents as JSON.
#ifndef WEFT_TESTS_RICH_H
#define WEFT_TESTS_RICH_H

#include <weft/rich.h>

#include "tests/support/property.h"

/// Returns a value; `json` NULL removes the key. Both strings are borrowed.
struct weft_rich_value rich_json_value(const char *key, const char *json);
struct weft_rich_value rich_ref_value(const char *key, struct weft_id ref);

/// Makes a random edit or writes a few random notes, whether or not they make sense together.
void rich_edit(struct property *property, struct weft_doc *doc);

/// Returns a random, well-formed tree with few different words. The caller destroys it.
struct weft_rich_tree *rich_random_tree(struct property *property);

/// Returns the tree of a document. The caller destroys it.
struct weft_rich_tree *rich_document_tree(const struct property *property,
                                          const struct weft_doc *doc);

/// Returns the JSON of a document, followed by a NUL. The caller finishes the buffer.
struct weft_buffer rich_document_json(const struct property *property, const struct weft_doc *doc);

/// Returns the ranges and bodies of a document's comments in the same way.
struct weft_buffer rich_document_comments(const struct property *property,
                                          const struct weft_doc *doc);
/// The same, but only with the end of each range.
struct weft_buffer rich_document_comment_ends(const struct property *property,
                                              const struct weft_doc *doc);

/// Checks that two such buffers are equal, and finishes the first one.
void rich_check_same(const struct property *property, struct weft_buffer found,
                     const struct weft_buffer *wanted, const char *what);

#endif
