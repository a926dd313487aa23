// SPDX-License-Identifier: MIT
// Writes JSON (RFC 8259) to a buffer. After an error, `failed` stays set. May include: base/,
// weft/.
#ifndef WEFT_NODE_JSON_H
#define WEFT_NODE_JSON_H

#include <stdbool.h>
#include <stdint.h>

#include <weft/memory.h>

#include "base/bytes.h"

struct weft_epoch;

struct json {
    struct weft_buffer *out;
    bool failed;
};

void json_raw(struct json *json, const char *text);
/// Writes a string in quotes, escaped.
/// @param text UTF-8.
void json_put_string(struct json *json, struct span text);
void json_u64(struct json *json, uint64_t value);
/// Writes bytes as lower-case hex without quotes.
void json_raw_hex(struct json *json, const void *bytes, size_t size);
/// Writes bytes as lower-case hex in quotes.
void json_hex(struct json *json, const void *bytes, size_t size);
/// Writes `,"name":`, or `"name":` after an opening brace.
void json_name(struct json *json, const char *name);

// These add a member to an object: json_name() and a value.
void json_add_string(struct json *json, const char *name, struct span text);
/// Adds nothing if the text is empty.
void json_add_optional(struct json *json, const char *name, struct span text);
void json_add_u64(struct json *json, const char *name, uint64_t value);
void json_add_hex(struct json *json, const char *name, const void *bytes, size_t size);
void json_add_epoch(struct json *json, const char *name, const struct weft_epoch *epoch);

/// Copies a string member of an object, if it fits and has no escapes other than \" and \\. If
/// several have the same name, takes the last one.
/// @param object Untrusted.
/// @return its size; 0: there is none.
size_t json_find(uint8_t *out, size_t capacity, struct span object, struct span name);

#endif
