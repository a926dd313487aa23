// SPDX-License-Identifier: MIT
// Adds the texts of small plain documents to a list. Private to node/.
#ifndef WEFT_NODE_LIST_TEXT_H
#define WEFT_NODE_LIST_TEXT_H

#include "node/basics/json.h"
#include "node/state.h"

#define LIST_TEXT_BYTES_MAX (64U << 10)

/// Adds the members "version" and "text" to a JSON object, as a GET would return them. Adds nothing
/// if the document is rich or large.
void list_text_put(struct json *json, struct node *node, struct span name,
                   const struct weft_doc *doc);

#endif
