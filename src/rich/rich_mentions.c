// SPDX-License-Identifier: MIT
// Implements rich/rich_mentions.h. It builds no tree, because a document may be too large for
// that.
#include "rich/rich_mentions.h"

#include "rich/rich_index.h"
#include "rich/rich_tree.h"
#include "rich/rich_values.h"

enum weft_status rich_mentions_visit(const struct weft_doc *doc,
                                     bool (*visit)(void *context, struct weft_rich_values values),
                                     void *context)
{
    struct rich_index *index;
    struct weft_buffer text;
    struct weft_buffer values;
    enum weft_status status = rich_index_open(&index, doc);
    if (status != WEFT_OK)
        return status;
    weft_buffer_init(&text, &index->rga->allocator);
    weft_buffer_init(&values, &index->rga->allocator);
    status = weft_doc_text(&text, doc);
    for (size_t at = 0, position = 0; at < text.size && status == WEFT_OK;
         at += utf8_lead_size(text.data[at]), position++) {
        struct weft_id id;
        if (text.data[at] == '\n' || !rich_tree_can_have_type(text.data + at) ||
            weft_doc_id_at(&id, doc, WEFT_SCALARS, position) != WEFT_OK)
            continue;
        uint64_t atom = rich_index_atom(index->rga, id);
        if (!span_is(rich_index_json(index, atom, NOTES_TYPE), "\"mention\""))
            continue;
        values.size = 0;
        status = rich_index_values(&values, NULL, index, atom);
        if (status == WEFT_OK && !visit(context, rich_values_of(&values)))
            break;
    }
    weft_buffer_finish(&values);
    weft_buffer_finish(&text);
    return status;
}
