// SPDX-License-Identifier: MIT
// Implements node/basics/json.h.
#include "node/basics/json.h"

#include <stdio.h>
#include <string.h>

#include "base/hex.h"
#include "codec/wire.h"

#define BLOCK_BYTES 16U // of a string, that are checked at once

static void append(struct json *json, const void *bytes, size_t size)
{
    if (!json->failed && weft_buffer_append(json->out, bytes, size))
        json->failed = true;
}

void json_raw(struct json *json, const char *text)
{
    append(json, text, strlen(text));
}

/// Has no branches, so that compilers can vectorize a loop around it.
static uint8_t may_need_escape(uint8_t c)
{
    return (uint8_t)((c < 0x20) | (c == 0x7f) | (c == 0xc2) | (c == '"') | (c == '\\'));
}

/// Returns the index of the first byte from `at` on that may need an escape, or the text's size.
static size_t find_escape(struct span text, size_t at)
{
    for (; at + BLOCK_BYTES <= text.size; at += BLOCK_BYTES) {
        uint8_t found = 0;
#pragma GCC unroll 1 // GCC does not vectorize it once it is unrolled
        for (size_t i = 0; i < BLOCK_BYTES; i++)
            found |= may_need_escape(text.data[at + i]);
        if (found)
            break;
    }
    while (at < text.size && !may_need_escape(text.data[at]))
        at++;
    return at;
}

void json_put_string(struct json *json, struct span text)
{
    size_t from = 0;
    append(json, "\"", 1);
    for (size_t i = 0; (i = find_escape(text, i)) < text.size; i++) {
        uint8_t c = text.data[i];
        // U+0080 to U+009F are terminal controls too.
        bool late = c == 0xc2 && i + 1 < text.size && text.data[i + 1] < 0xa0;
        if (c == 0xc2 && !late)
            continue;
        char escape[8] = {'\\', c == '\n' ? 'n' : (char)c};
        if (c != '"' && c != '\\' && c != '\n')
            snprintf(escape, sizeof(escape), "\\u%04x", late ? text.data[i + 1] : c);
        append(json, text.data + from, i - from);
        append(json, escape, strlen(escape));
        i += late;
        from = i + 1;
    }
    if (text.size > from)
        append(json, text.data + from, text.size - from);
    append(json, "\"", 1);
}

void json_u64(struct json *json, uint64_t value)
{
    char digits[20];
    size_t start = sizeof(digits);
    do
        digits[--start] = (char)('0' + value % 10);
    while ((value /= 10) > 0);
    append(json, digits + start, sizeof(digits) - start);
}

void json_raw_hex(struct json *json, const void *bytes, size_t size)
{
    json->failed |= weft_buffer_reserve(json->out, 2 * size) != WEFT_OK;
    if (!json->failed) {
        hex_encode(json->out->data + json->out->size, bytes, size);
        json->out->size += 2 * size;
    }
}

void json_hex(struct json *json, const void *bytes, size_t size)
{
    append(json, "\"", 1);
    json_raw_hex(json, bytes, size);
    append(json, "\"", 1);
}

void json_name(struct json *json, const char *name)
{
    bool first = json->out->size == 0 || json->out->data[json->out->size - 1] == '{';
    append(json, first ? "\"" : ",\"", first ? 1 : 2);
    append(json, name, strlen(name));
    append(json, "\":", 2);
}

void json_add_string(struct json *json, const char *name, struct span text)
{
    json_name(json, name);
    json_put_string(json, text);
}

void json_add_optional(struct json *json, const char *name, struct span text)
{
    if (text.size > 0)
        json_add_string(json, name, text);
}

void json_add_u64(struct json *json, const char *name, uint64_t value)
{
    json_name(json, name);
    json_u64(json, value);
}

void json_add_hex(struct json *json, const char *name, const void *bytes, size_t size)
{
    json_name(json, name);
    json_hex(json, bytes, size);
}

void json_add_epoch(struct json *json, const char *name, const struct weft_epoch *epoch)
{
    uint8_t bytes[WIRE_EPOCH_SIZE];
    wire_epoch_encode(bytes, epoch);
    json_add_hex(json, name, bytes, sizeof(bytes));
}

// ----------------------------------------------------------------------------------------- reading

/// Finds the end of a string.
/// @param at After the opening quote.
/// @return the position of the closing quote, or past the end of the text.
static size_t end_of_string(struct span text, size_t at)
{
    while (at < text.size && text.data[at] != '"')
        at += text.data[at] == '\\' ? 2 : 1;
    return at;
}

static size_t pass(struct span text, size_t at, uint8_t c)
{
    while (at < text.size && (text.data[at] == ' ' || text.data[at] == c))
        at++;
    return at;
}

static size_t unescape(uint8_t *out, size_t capacity, struct span text)
{
    size_t size = 0;
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] == '\\' && text.data[++i] != '"' && text.data[i] != '\\')
            return 0;
        if (size == capacity)
            return 0;
        out[size++] = text.data[i];
    }
    return size;
}

size_t json_find(uint8_t *out, size_t capacity, struct span object, struct span name)
{
    uint32_t depth = 0;
    size_t size = 0;
    for (size_t at = 0; at < object.size; at++) {
        uint8_t c = object.data[at];
        depth += c == '{' || c == '[';
        depth -= c == '}' || c == ']';
        if (c != '"')
            continue;
        size_t end = end_of_string(object, at + 1);
        size_t value = pass(object, end + 1, ':');
        if (end >= object.size)
            break;
        bool found = depth == 1 && value > end + 1 && value < object.size &&
                     object.data[value] == '"' &&
                     span_equal((struct span){object.data + at + 1, end - at - 1}, name);
        if (found) {
            end = end_of_string(object, value + 1);
            size = end < object.size
                       ? unescape(out, capacity,
                                  (struct span){object.data + value + 1, end - value - 1})
                       : 0;
        }
        at = end;
    }
    return size;
}
