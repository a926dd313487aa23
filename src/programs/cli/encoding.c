// SPDX-License-Identifier: MIT
// Implements programs/cli/encoding.h. The program exits if an allocation fails.
#include "programs/cli/encoding.h"

#include <string.h>

#include <utf8proc.h>

#include "base/spans.h"

enum { MARK = 0xfeff, HIGH_FIRST = 0xd800, LOW_FIRST = 0xdc00, PAIR_FIRST = 0x10000, HALF = 0x400 };

enum encoding encoding_of(struct span file)
{
    bool is_utf32 = file.size >= 4 && file.data[2] == 0 && file.data[3] == 0;
    if (span_begins(file, span_of_text("\xff\xfe")) && !is_utf32)
        return ENCODING_UTF16_LE;
    return span_begins(file, span_of_text("\xfe\xff")) ? ENCODING_UTF16_BE : ENCODING_UTF8;
}

/// Returns -1 beyond the end.
static int32_t unit_at(struct span file, size_t at, bool is_big)
{
    return at + 2 > file.size ? -1 : file.data[at + !is_big] << 8 | file.data[at + is_big];
}

bool encoding_decode(struct weft_buffer *out, struct span file)
{
    bool is_big = encoding_of(file) == ENCODING_UTF16_BE;
    if (weft_buffer_reserve(out, file.size / 2 * 3))
        return false;
    for (size_t at = 2; at < file.size; at += 2) {
        int32_t c = unit_at(file, at, is_big), low = unit_at(file, at + 2, is_big);
        if (c / HALF == HIGH_FIRST / HALF && low / HALF == LOW_FIRST / HALF) {
            c = PAIR_FIRST + c % HALF * HALF + low % HALF;
            at += 2;
        }
        if (!utf8proc_codepoint_valid(c))
            return false;
        out->size += (size_t)utf8proc_encode_char(c, out->data + out->size);
    }
    return true;
}

static void put_unit(struct weft_buffer *out, int32_t unit, bool is_big)
{
    out->data[out->size + !is_big] = (uint8_t)(unit >> 8);
    out->data[out->size + is_big] = (uint8_t)unit;
    out->size += 2;
}

void encoding_encode(struct weft_buffer *out, struct span text, enum encoding encoding)
{
    bool is_big = encoding == ENCODING_UTF16_BE;
    if (weft_buffer_reserve(out, 2 * text.size + 2))
        return;
    put_unit(out, MARK, is_big);
    for (size_t at = 0; at < text.size;) {
        int32_t c;
        at += (size_t)utf8proc_iterate(text.data + at, (ptrdiff_t)(text.size - at), &c);
        if (c >= PAIR_FIRST)
            put_unit(out, HIGH_FIRST + (c - PAIR_FIRST) / HALF, is_big);
        put_unit(out, c >= PAIR_FIRST ? LOW_FIRST + c % HALF : c, is_big);
    }
}

bool encoding_is_unmarked(struct span file)
{
    size_t nuls[2] = {}; // at even and at odd offsets
    size_t breaks = 0, wide_breaks = 0;
    if (file.size == 0 || !memchr(file.data, 0, file.size))
        return false;
    if (memmem(file.data, file.size, "\r\0\n\0", 4))
        return true;
    for (size_t at = 0; at < file.size; at++) {
        nuls[at % 2] += file.data[at] == 0;
        breaks += file.data[at] == '\n';
        wide_breaks += file.data[at] == '\n' && (at ^ 1) < file.size && file.data[at ^ 1] == 0;
    }
    // In Greek or Russian, only spaces and line breaks have a NUL.
    return file.size % 2 == 0 && (nuls[0] == 0 || nuls[1] == 0) && nuls[0] + nuls[1] >= 2 &&
           (3 * (nuls[0] + nuls[1]) > file.size || (breaks > 0 && wide_breaks == breaks));
}
