// SPDX-License-Identifier: MIT
// Implements programs/cli/quick_json.h. The program exits if an allocation fails.
#include "programs/cli/quick_json.h"

#include <stdio.h>
#include <string.h>

#include "base/json_scan.h"
#include "base/spans.h"

/// Returns the text of a string. It is in `scratch` if it has escapes.
static struct span unquote(struct weft_buffer *scratch, struct span string)
{
    if (!memchr(string.data, '\\', string.size))
        return (struct span){string.data + 1, string.size - 2};
    scratch->size = 0;
    (void)json_scan_unquote(scratch, string);
    return span_of_buffer(scratch);
}

static json_t *read_scalar(struct span json)
{
    uint64_t number = 0;
    size_t digits = 0;
    for (; digits < json.size && digits < 19 && json.data[digits] - (unsigned)'0' < 10; digits++)
        number = 10 * number + json.data[digits] - '0';
    if (digits == json.size && number <= INT64_MAX)
        return json_integer((json_int_t)number);
    json_t *value = json_loadb((const char *)json.data, json.size, JSON_DECODE_ANY, nullptr);
    return value ? value : json_null();
}

static json_t *read_value(struct weft_buffer *scratch, struct span json)
{
    struct span key, item;
    json_t *value;
    switch (json.data[0]) {
    case '"':
        item = unquote(scratch, json);
        return json_stringn_nocheck((const char *)item.data, item.size);
    case '[':
        for (value = json_array(); json_scan_next(&json, nullptr, &item);)
            json_array_append_new(value, read_value(scratch, item));
        return value;
    case '{':
        for (value = json_object(); json_scan_next(&json, &key, &item);) {
            json_t *member = read_value(scratch, item);
            key = unquote(scratch, key);
            json_object_setn_new_nocheck(value, (const char *)key.data, key.size, member);
        }
        return value;
    default:
        return read_scalar(json);
    }
}

json_t *quick_json_read(struct span json)
{
    struct weft_buffer scratch;
    weft_buffer_init(&scratch, nullptr);
    json_t *value = read_value(&scratch, json);
    weft_buffer_finish(&scratch);
    return value;
}

json_t *quick_json_parse(struct span bytes)
{
    struct span json = json_scan_trim(bytes);
    return json_scan_is_valid(json, JSON_SCAN_DEPTH_MAX) ? quick_json_read(json) : nullptr;
}

static void put(struct weft_buffer *out, const char *text)
{
    (void)!weft_buffer_append(out, text, strlen(text));
}

void quick_json_write(struct weft_buffer *out, const json_t *value)
{
    char text[40];
    const char *key;
    size_t count = 0, size;
    json_t *member;
    switch (json_typeof(value)) {
    case JSON_STRING:
        (void)json_scan_quote(out, (struct span){(const uint8_t *)json_string_value(value),
                                                 json_string_length(value)});
        break;
    case JSON_ARRAY:
        put(out, "[");
        json_array_foreach(value, count, member)
        {
            put(out, count > 0 ? "," : "");
            quick_json_write(out, member);
        }
        put(out, "]");
        break;
    case JSON_OBJECT:
        put(out, "{");
        json_object_keylen_foreach((json_t *)(uintptr_t)value, key, size, member)
        {
            put(out, count++ > 0 ? "," : "");
            (void)json_scan_quote(out, (struct span){(const uint8_t *)key, size});
            put(out, ":");
            quick_json_write(out, member);
        }
        put(out, "}");
        break;
    case JSON_INTEGER:
        snprintf(text, sizeof(text), "%" JSON_INTEGER_FORMAT, json_integer_value(value));
        put(out, text);
        break;
    default:
        text[json_dumpb(value, text, sizeof(text) - 1, JSON_ENCODE_ANY)] = '\0';
        put(out, text);
    }
}
