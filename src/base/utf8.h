// SPDX-License-Identifier: MIT
// UTF-8 as in Unicode 15, section 3.9, table 3-7: no surrogates, no overlong forms, nothing above
// U+10FFFF. May include: base/bytes.h.
#ifndef WEFT_BASE_UTF8_H
#define WEFT_BASE_UTF8_H

#include "base/bytes.h"

/// The length of a text in the three units of the API.
struct utf8_counts {
    uint64_t scalars;
    uint64_t bytes;
    uint64_t utf16; // code units
};

/// Checks and counts `text`.
/// @return false if it is not UTF-8.
bool utf8_count(struct utf8_counts *counts_out, struct span text);

/// Only checks `text`.
bool utf8_is_valid(struct span text);

/// Finds the size of the first `scalars` characters. The bytes may be invalid.
/// @return false if they are not UTF-8, or if there are fewer characters.
bool utf8_take(uint64_t *size_out, struct span text, uint64_t scalars);

/// The space that some characters take.
struct utf8_extent {
    size_t size;   // bytes
    size_t astral; // characters beyond U+FFFF, which take two units in UTF-16
};

/// Measures the first `scalars` characters of valid UTF-8, which must have that many. Reads nothing
/// beyond them.
struct utf8_extent utf8_measure(const uint8_t *text, uint64_t scalars);

/// Returns only the size from utf8_measure().
static inline size_t utf8_size(const uint8_t *text, uint64_t scalars)
{
    return utf8_measure(text, scalars).size;
}

/// Returns the number of bytes before the first one that is not ASCII.
size_t utf8_ascii_size(struct span text);

/// Returns whether all bytes are ASCII.
static inline bool utf8_is_ascii(struct span text)
{
    return utf8_ascii_size(text) == text.size;
}

/// Returns the size of the character that begins with `lead` in valid UTF-8.
static inline uint32_t utf8_lead_size(uint8_t lead)
{
    return lead < 0x80 ? 1 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
}

/// Returns the size of the characters that two valid texts have in common at their start.
static inline size_t utf8_common_size(struct span a, struct span b)
{
    size_t size = 0;
    while (size < a.size && size < b.size && a.data[size] == b.data[size])
        size++;
    while (size < a.size && (a.data[size] & 0xc0) == 0x80)
        size--;
    return size;
}
/// Returns the character at the start of valid UTF-8.
static inline uint32_t utf8_decode(const uint8_t *text)
{
    uint32_t size = utf8_lead_size(text[0]);
    uint32_t c = size == 1 ? text[0] : text[0] & (0x7fU >> size);
    for (uint32_t i = 1; i < size; i++)
        c = c << 6 | (text[i] & 0x3fU);
    return c;
}

#endif
