// SPDX-License-Identifier: MIT
// Writes JSON (RFC 8259) to a buffer. After an error, `failed` stays set. May include: base/,
// weft/.
#ifndef WEFT_NODE_JSON_H
#define WEFT_NODE_JSON_H

#include <stdint.h>

#include <weft/memory.h>

#include "base/bytes.h"

struct weft_epoch;

/// A JSON writer that appends to `out`, which is borrowed. Once memory has run out, `failed` is set
/// and nothing more is written.
struct json {
    struct weft_buffer *out;
    bool failed;
};

/// Writes text as it is, without quotes or escapes.
void json_raw(struct json *json, const char *text);
/// Writes a string in quotes, escaped.
/// @param text UTF-8.
void json_put_string(struct json *json, struct span text);
/// Writes a number in decimal.
void json_u64(struct json *json, uint64_t value);
/// Writes bytes as lower-case hex without quotes.
void json_raw_hex(struct json *json, const void *bytes, size_t size);
/// Writes bytes as lower-case hex in quotes.
void json_hex(struct json *json, const void *bytes, size_t size);
/// Writes `,"name":`, or `"name":` at the start and after an opening brace. It is not escaped.
void json_name(struct json *json, const char *name);

// Members of an object: json_name() and a value.

/// Adds the member `"name":"text"`, with the text escaped.
void json_add_string(struct json *json, const char *name, struct span text);
/// Like json_add_string(), but adds nothing if the text is empty.
void json_add_optional(struct json *json, const char *name, struct span text);
/// Adds a member whose value is a decimal number.
void json_add_u64(struct json *json, const char *name, uint64_t value);
/// Adds a member whose value is a string of lower-case hex digits.
void json_add_hex(struct json *json, const char *name, const void *bytes, size_t size);
/// Adds a member whose value is an epoch, as a string of hex digits.
void json_add_epoch(struct json *json, const char *name, const struct weft_epoch *epoch);

/// Copies the unescaped value of a top-level string member of an object to `out`, if it fits and
/// has no escapes other than \" and \\. If several have the same name, takes the last one.
/// @param object Untrusted, and not validated. Only spaces may surround the member's colon.
/// @return The size of the value in bytes, without a NUL; 0 if it is missing or cannot be copied.
size_t json_find(uint8_t *out, size_t capacity, struct span object, struct span name);

#endif
