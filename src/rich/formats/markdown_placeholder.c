// SPDX-License-Identifier: MIT
// Writes and reads the HTML that stands in Markdown for an inline node that would show nothing:
//
//   <span data-weft='{"inlineMath":{"latex":"x^2"}}'></span>
//
// It has the whole node, so an edit can move it anywhere
// (docs/decisions/rich-text.md#placeholders).
#include <stdio.h>

#include "base/json_scan.h"
#include "base/spans.h"
#include "rich/formats/impl.h"
#include "rich/rich_values.h"

#define TAG_END "'>"

bool placeholder_is_needed(const struct weft_rich_node *node)
{
    struct span label = vocabulary_attribute(node, "label");
    return node->kind == WEFT_NODE_EMBED && vocabulary_type(node) == TYPE_OTHER &&
           (label.size <= 2 || label.data[0] != '"') &&
           vocabulary_attribute(node, "$content").size == 0 &&
           !span_is(vocabulary_attribute(node, "$type"), WEFT_RICH_END_TYPE);
}

/// Writes JSON without characters that mean something in HTML or Markdown. Those occur only in its
/// strings, so JSON's own escapes can hide them.
static void put_json(struct sink *sink, struct span json)
{
    for (size_t i = 0; i < json.size; i++) {
        char escape[7];
        if (strchr("'&<>|$`", json.data[i])) {
            snprintf(escape, sizeof(escape), "\\u%04x", json.data[i]);
            sink_print(sink, escape);
        } else if (json.data[i] >= ' ') {
            sink_put(sink, (struct span){json.data + i, 1});
        }
    }
}

enum weft_status placeholder_write(struct weft_buffer *out, const struct weft_rich_node *node)
{
    struct sink sink = {.out = out, .end = SIZE_MAX};
    struct weft_buffer key;
    weft_buffer_init(&key, &out->allocator);
    sink_print(&sink, PLACEHOLDER_START "{");
    put_json(&sink, vocabulary_attribute(node, "$type"));
    sink_print(&sink, ":{");

    for (size_t i = 0, count = 0; i < node->values.count && sink.status == WEFT_OK; i++) {
        const struct weft_rich_value *value = &node->values.all[i];
        if (rich_values_is_reserved(value) || value->type != WEFT_RICH_JSON)
            continue;
        key.size = 0;
        sink.status = json_scan_quote(&key, rich_values_key(value));
        sink_print(&sink, count++ > 0 ? "," : "");
        put_json(&sink, span_of_buffer(&key));
        sink_print(&sink, ":");
        put_json(&sink, rich_values_json(value));
    }

    sink_print(&sink, "}}" TAG_END PLACEHOLDER_END);
    weft_buffer_finish(&key);
    return sink.status;
}

/// Finds the JSON of the type and of the attributes. Returns false if the tag is no placeholder's.
static bool parse_tag(struct span *type_out, struct span *attributes_out, struct span tag)
{
    if (!span_begins(tag, span_of_text(PLACEHOLDER_START "{")) ||
        !span_ends(tag, span_of_text("}" TAG_END)))
        return false;
    struct span json = {tag.data + strlen(PLACEHOLDER_START),
                        tag.size - strlen(PLACEHOLDER_START TAG_END)};
    struct span more;
    return json_scan_is_valid(json, JSON_SCAN_DEPTH_MAX) &&
           json_scan_next(&json, type_out, attributes_out) && attributes_out->data[0] == '{' &&
           !json_scan_next(&json, &more, &more);
}

/// Appends the members of an object, as struct weft_rich_value.
/// @param keys Holds their keys.
static enum weft_status read_attributes(struct weft_buffer *values, struct weft_buffer *keys,
                                        struct span object)
{
    struct span key;
    struct span json;
    if (weft_buffer_reserve(keys, object.size)) // so that the keys do not move
        return WEFT_NO_MEMORY;
    while (json_scan_next(&object, &key, &json)) {
        size_t start = keys->size;
        if (json_scan_unquote(keys, key))
            return WEFT_NO_MEMORY;
        struct weft_rich_value value = {.key = keys->data + start,
                                        .key_size = keys->size - start,
                                        .type = WEFT_RICH_JSON,
                                        .json = json.data,
                                        .json_size = json.size};
        if (rich_values_is_reserved(&value))
            return WEFT_INVALID;
        if (weft_buffer_append(values, &value, sizeof(value)))
            return WEFT_NO_MEMORY;
    }
    return WEFT_OK;
}

enum weft_status placeholder_read(struct weft_rich_tree *tree, struct weft_rich_node embed,
                                  struct span tag, const struct weft_allocator *allocator)
{
    struct span type;
    struct span attributes;
    // An escape in the type could hide one that has no placeholder.
    if (!parse_tag(&type, &attributes, tag) || memchr(type.data, '\\', type.size))
        return WEFT_INVALID;

    struct weft_buffer values;
    struct weft_buffer keys;
    weft_buffer_init(&values, allocator);
    weft_buffer_init(&keys, allocator);
    struct weft_rich_value first = rich_values_make(NOTES_TYPE, type);
    enum weft_status status = weft_buffer_append(&values, &first, sizeof(first));
    if (status == WEFT_OK)
        status = read_attributes(&values, &keys, attributes);

    if (status == WEFT_OK) {
        rich_values_sort(&values, 0);
        embed.values = rich_values_of(&values);
        status = placeholder_is_needed(&embed) ? weft_rich_tree_add(tree, &embed) : WEFT_INVALID;
    }
    weft_buffer_finish(&keys);
    weft_buffer_finish(&values);
    return status;
}
