// SPDX-License-Identifier: MIT
// Reads a text piece by piece while the document changes. An element never moves in the text store,
// so it is enough to note where the visible spans are.
#include "doc/doc_impl.h"

/// Elements in one page of the text store.
struct stretch {
    uint32_t iv;
    uint32_t length;
};

struct weft_text_reader {
    const struct weft_doc *doc;
    uint32_t capacity;
    uint32_t count;
    uint32_t next;
    struct stretch stretches[];
};

static size_t size_of(uint32_t capacity)
{
    return sizeof(struct weft_text_reader) + capacity * sizeof(struct stretch);
}

enum weft_status weft_text_reader_create(struct weft_text_reader **reader_out,
                                         const struct weft_doc *doc)
{
    const struct rga *rga = doc_rga(doc);
    const struct btree *tree = &rga->tree;
    uint32_t slots = (uint32_t)tree->slots;
    struct weft_text_reader *reader = memory_alloc(&doc->memory->parent, size_of(slots));
    if (!reader)
        return WEFT_NO_MEMORY;
    *reader = (struct weft_text_reader){.doc = doc, .capacity = slots};
    for (uint32_t i = tree->first; i != BTREE_NONE; i = btree_leaf(tree, i)->next) {
        const struct btree_leaf *leaf = btree_leaf(tree, i);
        for (uint32_t slot = 0; slot < leaf->count; slot++)
            if (leaf_visible(leaf, slot))
                reader->stretches[reader->count++] =
                    (struct stretch){leaf->iv[slot], leaf_length(leaf, slot)};
    }
    *reader_out = reader;
    return WEFT_OK;
}

enum weft_status weft_text_reader_next(struct weft_buffer *out, struct weft_text_reader *reader,
                                       size_t size_max)
{
    const struct text *text = &doc_rga(reader->doc)->text;
    size_t before = out->size;
    uint32_t next = reader->next;
    assert(size_max >= 4 * (size_t)TEXT_PAGE_ELEMENTS); // so every stretch fits
    for (; next < reader->count; next++) {
        struct stretch stretch = reader->stretches[next];
        struct span view = text_view(text, stretch.iv, stretch.length);
        if (out->size - before + view.size > size_max)
            break;
        enum weft_status status = weft_buffer_append(out, view.data, view.size);
        if (status != WEFT_OK) {
            out->size = before;
            return status;
        }
    }
    reader->next = next;
    return WEFT_OK;
}

void weft_text_reader_destroy(struct weft_text_reader *reader)
{
    if (reader)
        memory_free(&reader->doc->memory->parent, reader, size_of(reader->capacity));
}
