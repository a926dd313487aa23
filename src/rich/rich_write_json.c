// SPDX-License-Identifier: MIT
// Writes a document as ProseMirror's JSON.
#include "base/json_scan.h"
#include "rich/rich_values.h"

struct writing {
    struct weft_buffer *out;
    size_t size_max;       // of `out`
    bool failed;           // memory ran out
    bool empty;            // the node that was opened last has no content yet
    uint32_t inline_depth; // inline nodes that are open
};

static void put_span(struct writing *writing, struct span text)
{
    writing->failed |= weft_buffer_append(writing->out, text.data, text.size) != WEFT_OK;
}

static void put(struct writing *writing, const char *text)
{
    put_span(writing, span_of_text(text));
}

static void put_quoted(struct writing *writing, struct span text)
{
    writing->failed |= json_scan_quote(writing->out, text) != WEFT_OK;
}

// Writes one item of an array of marks. The key may have a suffix after "/".
static void put_mark(struct writing *writing, struct span key, struct span attributes, bool first)
{
    struct span name;
    struct span value;
    struct span rest = attributes;
    put(writing, first ? ",\"marks\":[{\"type\":" : ",{\"type\":");
    put_quoted(writing, span_split(&key, '/'));
    if (rest.size > 0 && rest.data[0] == '{' && json_scan_next(&rest, &name, &value)) {
        put(writing, ",\"attrs\":");
        put_span(writing, attributes);
    }
    put(writing, "}");
}

// Writes the marks of a block, which are the members of its $marks.
static void put_block_marks(struct writing *writing, struct span marks)
{
    struct weft_buffer name;
    struct span key;
    struct span value;
    size_t count = 0;
    if (!marks.data || marks.data[0] != '{')
        return;
    weft_buffer_init(&name, &writing->out->allocator);
    for (; json_scan_next(&marks, &key, &value); count++) {
        name.size = 0;
        writing->failed |= json_scan_unquote(&name, key) != WEFT_OK;
        put_mark(writing, span_of_buffer(&name), value, count == 0);
    }
    weft_buffer_finish(&name);
    put(writing, count > 0 ? "]" : "");
}

static void put_attributes(struct writing *writing, struct weft_rich_values values)
{
    size_t count = 0;
    for (size_t i = 0; i < values.count; i++) {
        const struct weft_rich_value *value = &values.all[i];
        if (rich_values_is_reserved(value) || value->type != WEFT_RICH_JSON)
            continue;
        put(writing, count++ == 0 ? ",\"attrs\":{" : ",");
        put_quoted(writing, rich_values_key(value));
        put(writing, ":");
        put_span(writing, rich_values_json(value));
    }
    put(writing, count > 0 ? "}" : "");
}

static struct span type_of(const struct weft_rich_node *node)
{
    struct span type = rich_values_get(node->values, NOTES_TYPE);
    if (node->kind == WEFT_NODE_ROOT || node->kind == WEFT_NODE_TEXT)
        return span_of_text(node->kind == WEFT_NODE_ROOT ? "\"doc\"" : "\"text\"");
    if (type.data && type.data[0] == '"')
        return type;
    if (node->kind == WEFT_NODE_LINE)
        return notes_word(NOTES_PARAGRAPH);
    return span_of_text(node->shape == WEFT_SHAPE_TABLE  ? "\"table\""
                        : node->shape == WEFT_SHAPE_ROW  ? "\"tableRow\""
                        : node->shape == WEFT_SHAPE_CELL ? "\"tableCell\""
                                                         : "\"blockquote\"");
}

static void close_node(struct writing *writing)
{
    put(writing, writing->empty ? "}" : "]}");
    writing->empty = false;
}

// Closes the inline nodes that are open beyond a depth.
static void close_inline(struct writing *writing, uint32_t depth)
{
    for (; writing->inline_depth > depth; writing->inline_depth--)
        close_node(writing);
}

static enum weft_status enter(void *context, const struct weft_rich_node *node)
{
    struct writing *writing = context;
    struct span content = rich_values_get(node->values, NOTES_CONTENT);
    bool embed = node->kind == WEFT_NODE_EMBED;
    if (writing->out->size > writing->size_max)
        return WEFT_LIMIT;
    if (embed && span_is(type_of(node), WEFT_RICH_END_TYPE)) {
        close_inline(writing, writing->inline_depth - 1);
        return WEFT_OK;
    }
    if (node->kind != WEFT_NODE_ROOT)
        put(writing, writing->empty ? ",\"content\":[" : ",");
    put(writing, "{\"type\":");
    put_span(writing, type_of(node));
    put_attributes(writing, node->values);
    for (size_t i = 0; i < node->marks.count; i++)
        put_mark(writing, rich_values_key(&node->marks.all[i]),
                 rich_values_json(&node->marks.all[i]), i == 0);
    put(writing, node->marks.count > 0 ? "]" : "");
    if (node->kind == WEFT_NODE_BOX || node->kind == WEFT_NODE_LINE)
        put_block_marks(writing, rich_values_get(node->values, NOTES_MARKS));
    if (node->kind == WEFT_NODE_TEXT) {
        put(writing, ",\"text\":");
        put_quoted(writing, (struct span){node->text, node->text_size});
    }
    if (embed && content.data && content.data[0] == '[') {
        put(writing, ",\"content\":");
        put_span(writing, content);
    }
    bool opens = embed && span_equal(content, notes_word(NOTES_TRUE)) &&
                 writing->inline_depth < WEFT_RICH_INLINE_DEPTH_MAX;
    writing->inline_depth += opens;
    writing->empty = node->kind <= WEFT_NODE_LINE || opens;
    put(writing, writing->empty ? "" : "}");
    return writing->failed ? WEFT_NO_MEMORY : WEFT_OK;
}

static enum weft_status leave(void *context, const struct weft_rich_node *node)
{
    struct writing *writing = context;
    close_inline(writing, 0);
    // Schemas require content in a document and in a cell.
    if (writing->empty && (node->kind == WEFT_NODE_ROOT || node->shape == WEFT_SHAPE_CELL))
        put(writing, ",\"content\":[{\"type\":\"paragraph\"}]");
    close_node(writing);
    return writing->failed ? WEFT_NO_MEMORY : WEFT_OK;
}

enum weft_status rich_work_write_json(struct weft_buffer *out, const struct weft_doc *doc,
                                      uint64_t work_max, size_t size_max)
{
    struct writing writing = {.out = out, .size_max = size_max};
    struct weft_rich_visitor visitor = {enter, leave, &writing};
    size_t size = out->size;
    enum weft_status status = rich_work_visit(&work_max, doc, &visitor);
    if (status != WEFT_OK)
        out->size = size;
    return status;
}

enum weft_status weft_rich_json(struct weft_buffer *out, const struct weft_doc *doc)
{
    return rich_work_write_json(out, doc, UINT64_MAX, SIZE_MAX);
}
