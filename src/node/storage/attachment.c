// SPDX-License-Identifier: MIT
// Implements node/storage/attachment.h. libsodium has base64, too, but it works in constant time,
// and so takes ten times as long.
#include "node/storage/attachment.h"

#include <assert.h>
#include <string.h>

#include "base/endian.h"
#include "base/hash.h"
#include "base/hex.h"
#include "base/spans.h"
#include "node/limits.h"

#define END '\n'
#define NO_DIGIT 0x80U

static_assert(FILE_SLICE_BYTES % (WEFT_INITIAL_RUN_BYTES / 4 * 3) == 0, "slices are whole runs");

static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

uint64_t attachment_deletions(const struct weft_epoch *epoch)
{
    return endian_get_be64(epoch->random + 8);
}

struct weft_epoch attachment_deleting_epoch(const struct weft_epoch *epoch)
{
    struct weft_epoch next = *epoch;
    endian_put_be64(next.random + 8, attachment_deletions(epoch) + 1);
    return next;
}

uint64_t attachment_text_length(size_t size)
{
    return ((uint64_t)size + 2) / 3 * 4 + 1;
}

bool attachment_is_complete(const struct weft_doc *doc)
{
    return weft_doc_length(doc, WEFT_SCALARS) % 4 == 1; // an incomplete text has only whole runs
}

bool attachment_has_hash(struct span bytes, struct span hash)
{
    struct hash state;
    uint8_t result[HASH_SIZE];
    uint8_t hex[2 * HASH_SIZE];
    hash_init(&state, HASH_SIZE);
    hash_update(&state, bytes.data, bytes.size);
    hash_finish(&state, result, HASH_SIZE);
    hex_encode(hex, result, HASH_SIZE);
    return span_equal(hash, (struct span){hex, sizeof(hex)});
}

enum weft_status attachment_append_slice(struct weft_doc *doc, struct span bytes,
                                         struct weft_buffer *scratch)
{
    assert(!attachment_is_complete(doc));
    uint64_t from = weft_doc_length(doc, WEFT_SCALARS) / 4 * 3;
    if (from > bytes.size)
        return WEFT_CONFLICT;
    size_t end = bytes.size - from > FILE_SLICE_BYTES ? from + FILE_SLICE_BYTES : bytes.size;
    scratch->size = 0;
    if (weft_buffer_reserve(scratch, attachment_text_length(end - from)))
        return WEFT_NO_MEMORY;
    uint8_t *out = scratch->data;
    for (size_t i = from; i < end; i += 3) {
        size_t left = end - i;
        uint32_t group = (uint32_t)bytes.data[i] << 16 | (left > 1 ? bytes.data[i + 1] : 0U) << 8 |
                         (left > 2 ? bytes.data[i + 2] : 0U);
        *out++ = (uint8_t)digits[group >> 18];
        *out++ = (uint8_t)digits[group >> 12 & 63];
        *out++ = (uint8_t)(left > 1 ? digits[group >> 6 & 63] : '=');
        *out++ = (uint8_t)(left > 2 ? digits[group & 63] : '=');
    }
    if (end == bytes.size)
        *out++ = END;
    return weft_doc_append_initial(doc, scratch->data, (size_t)(out - scratch->data));
}

enum weft_status attachment_decode(struct weft_buffer *out, struct span text)
{
    uint8_t values[256];
    uint32_t seen = 0;
    if (text.size % 4 != 1 || text.data[text.size - 1] != END)
        return WEFT_BEHIND;
    if (text.size == 1)
        return WEFT_OK;
    if (weft_buffer_reserve(out, text.size / 4 * 3))
        return WEFT_NO_MEMORY;
    memset(values, NO_DIGIT, sizeof(values));
    for (uint8_t i = 0; i < 64; i++)
        values[(uint8_t)digits[i]] = i;
    values['='] = 0;
    const uint8_t *end = text.data + text.size - 1;
    uint8_t *to = out->data + out->size;
    for (const uint8_t *at = text.data; at < end; at += 4) {
        uint32_t a = values[at[0]], b = values[at[1]], c = values[at[2]], d = values[at[3]];
        seen |= a | b | c | d;
        *to++ = (uint8_t)(a << 2 | b >> 4);
        *to++ = (uint8_t)(b << 4 | c >> 2);
        *to++ = (uint8_t)(c << 6 | d);
    }
    if (seen & NO_DIGIT)
        return WEFT_MALFORMED;
    out->size = (size_t)(to - out->data) - (end[-1] == '=') - (end[-2] == '=');
    return WEFT_OK;
}

const char *attachment_media_type(struct span bytes)
{
    if (span_begins(bytes, span_of_text("\x89PNG\r\n\x1a\n")))
        return "image/png";
    if (span_begins(bytes, span_of_text("\xff\xd8\xff")))
        return "image/jpeg";
    if (span_begins(bytes, span_of_text("GIF87a")) || span_begins(bytes, span_of_text("GIF89a")))
        return "image/gif";
    if (bytes.size >= 12 && span_begins(bytes, span_of_text("RIFF")) &&
        memcmp(bytes.data + 8, "WEBP", 4) == 0)
        return "image/webp";
    return "application/octet-stream";
}

struct reference {
    struct span hash;
    bool found;
};

static bool find_reference(void *context, const struct weft_run *run)
{
    struct reference *reference = context;
    reference->found = run->text_size > 0 && memmem(run->text, run->text_size, reference->hash.data,
                                                    reference->hash.size) != NULL;
    return !reference->found;
}

bool attachment_is_mentioned(const struct weft_doc *doc, struct span hash)
{
    struct reference reference = {.hash = hash};
    weft_doc_visit_runs(doc, find_reference, &reference);
    return reference.found;
}
