// SPDX-License-Identifier: MIT
// Checks JSON (RFC 8259), takes it apart without copying it, and writes it in one canonical form.
// libweft stores values as JSON and also runs in browsers, so it cannot use the node's JSON
// library.
// May include: base.
#ifndef WEFT_BASE_JSON_SCAN_H
#define WEFT_BASE_JSON_SCAN_H

#include "base/bytes.h"

enum { JSON_SCAN_DEPTH_MAX = 512 };

/// Returns whether `json` is exactly one value, with at most `depth_max` arrays and objects around
/// each other. Spaces around it are allowed.
/// @param json Untrusted.
/// @param depth_max At most JSON_SCAN_DEPTH_MAX.
bool json_scan_is_valid(struct span json, uint32_t depth_max);

// All other functions need JSON that has passed this check.

/// Returns a value without the spaces around it.
struct span json_scan_trim(struct span json);

/// Reads the next item of an array or the next member of an object.
/// @param rest At first the trimmed array or object. It advances with each call.
/// @param key_out The member's key, as JSON. NULL for an array.
/// @return false after the last one.
bool json_scan_next(struct span *rest, struct span *key_out, struct span *value_out);

/// Returns the member of a trimmed object whose key is this JSON. `data` is NULL if there is none.
struct span json_scan_member(struct span json, const char *key);

/// Appends the text of a trimmed string as UTF-8. A lone surrogate becomes U+FFFD.
/// @return WEFT_OK or WEFT_NO_MEMORY.
enum weft_status json_scan_unquote(struct weft_buffer *out, struct span string);

/// Appends UTF-8 text as a string, with the escapes of JavaScript's JSON.stringify().
/// @return WEFT_OK or WEFT_NO_MEMORY.
enum weft_status json_scan_quote(struct weft_buffer *out, struct span text);

/// Appends a value in canonical form: without spaces, with sorted keys, with the escapes of
/// json_scan_quote(), and without zeros at the end of a fraction. What is nested more than 12 deep
/// is copied as it is, because each level scans its content again.
/// @return WEFT_OK or WEFT_NO_MEMORY.
enum weft_status json_scan_canonical(struct weft_buffer *out, struct span json);

/// A number, to 18 significant digits: sign x 0.digits x 10^exponent.
struct json_scan_number {
    int32_t sign; // -1, 0 or 1
    int32_t exponent;
    uint64_t digits; // 0, or at least 10^17
};

/// Reads a trimmed value as a number, with the same result on every platform. Anything else is 0.
struct json_scan_number json_scan_number(struct span json);

/// Compares two numbers like memcmp().
int json_scan_compare(struct json_scan_number a, struct json_scan_number b);

/// Returns a number times 10^scale, rounded towards zero and limited to 18 digits.
int64_t json_scan_scaled(struct json_scan_number number, int32_t scale);

/// Appends value / 10^scale in canonical form.
/// @param scale At most 18.
/// @return WEFT_OK or WEFT_NO_MEMORY.
enum weft_status json_scan_put_scaled(struct weft_buffer *out, uint64_t value, uint32_t scale);

#endif
