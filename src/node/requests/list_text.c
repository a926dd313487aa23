// SPDX-License-Identifier: MIT
// Implements node/requests/list_text.h.
#include "node/requests/list_text.h"

#include <weft/rich.h>

#include "node/requests/base_version.h"

void list_text_put(struct json *json, struct node *node, struct span name,
                   const struct weft_doc *doc)
{
    bool is_rich;
    if (weft_doc_length(doc, WEFT_UTF8) > LIST_TEXT_BYTES_MAX || weft_rich_is_rich(&is_rich, doc) ||
        is_rich)
        return;
    struct weft_buffer text;
    weft_buffer_init(&text, &node->allocator);
    base_write_doc_token(&node->version, name, doc);
    if (node->version.size > 0 && weft_doc_text(&text, doc) == WEFT_OK) {
        json_add_string(json, "version", span_of_buffer(&node->version));
        json_add_string(json, "text", span_of_buffer(&text));
    }
    weft_buffer_finish(&text);
}
