// SPDX-License-Identifier: MIT
// Implements codec/archive.h.
#include "codec/archive.h"

#include <string.h>

#include "base/endian.h"
#include "base/hash.h"
#include "codec/format_level.h"
#include "codec/store_record.h"

#define MAGIC "\x89weft\r\n\x1a"

enum {
    MAGIC_BYTES = sizeof(MAGIC) - 1,
    MARKER_BYTES = sizeof(uint32_t),
    HEADER_BYTES = MAGIC_BYTES + 4,        // without its checksum
    HEAD_BYTES = MARKER_BYTES + 1 + 4 + 8, // of a record, up to its name
    CHECKSUM_BYTES = 16,
    END_BYTES = HEAD_BYTES + 2 * CHECKSUM_BYTES,
};

static void checksum(uint8_t out[CHECKSUM_BYTES], uint64_t offset, struct span part)
{
    struct hash hash;
    hash_init(&hash, CHECKSUM_BYTES);
    hash_update_u64(&hash, offset);
    if (part.size > 0)
        hash_update(&hash, part.data, part.size);
    hash_finish(&hash, out, CHECKSUM_BYTES);
}

// ----------------------------------------------------------------------------------------- reading

/// Returns whether a part of this size and its checksum fit between an offset and the end.
static bool fits(struct span bytes, size_t offset, uint64_t size)
{
    return bytes.size - offset >= CHECKSUM_BYTES && size <= bytes.size - offset - CHECKSUM_BYTES;
}

/// @param part Its checksum follows it.
static bool has_checksum(struct span part, uint64_t offset)
{
    uint8_t expected[CHECKSUM_BYTES];
    checksum(expected, offset, part);
    return memcmp(expected, part.data + part.size, CHECKSUM_BYTES) == 0;
}

enum weft_status archive_reader_init(struct archive_reader *reader, struct span bytes)
{
    *reader = (struct archive_reader){.bytes = bytes, .offset = bytes.size};
    if (!fits(bytes, 0, HEADER_BYTES))
        return WEFT_MALFORMED;
    reader->offset = HEADER_BYTES + CHECKSUM_BYTES;
    if (memcmp(bytes.data, MAGIC, MAGIC_BYTES) != 0 ||
        !has_checksum((struct span){bytes.data, HEADER_BYTES}, 0))
        return WEFT_MALFORMED;
    reader->level = endian_get_u32(bytes.data + MAGIC_BYTES);
    if (reader->level > format_level_known())
        return WEFT_UNSUPPORTED;
    return reader->level >= FORMAT_LEVEL_FIRST ? WEFT_OK : WEFT_MALFORMED;
}

/// Reads the record at the reader's offset, and moves behind it.
/// @return false, with the reader unchanged, if there is none.
static bool read_record(struct archive_reader *reader, struct archive_record *record_out)
{
    struct span bytes = reader->bytes;
    const uint8_t *head = bytes.data + reader->offset;
    if (!fits(bytes, reader->offset, HEAD_BYTES) ||
        (reader->has_marker && endian_get_u32(head) != reader->marker))
        return false;
    uint8_t kind = head[MARKER_BYTES];
    struct span name = {head + HEAD_BYTES, endian_get_u32(head + MARKER_BYTES + 1)};
    uint64_t size = endian_get_u64(head + MARKER_BYTES + 5);
    if (name.size > RECORD_NAME_BYTES_MAX || !fits(bytes, reader->offset, HEAD_BYTES + name.size) ||
        !has_checksum((struct span){head, HEAD_BYTES + name.size}, reader->offset))
        return false;
    struct span document;
    struct span hash;
    size_t at = reader->offset + HEAD_BYTES + name.size + CHECKSUM_BYTES;
    bool is_whole = fits(bytes, at, size);
    struct archive_record record = {
        kind, name, {is_whole ? bytes.data + at : NULL, is_whole ? (size_t)size : 0}, at};
    if (!(kind == ARCHIVE_DOCUMENT && record_name_valid(name)) &&
        !(kind == ARCHIVE_FILE && record_file_split(&document, &hash, name)) &&
        !(kind == ARCHIVE_END && name.size == 0 && size == 0 && archive_is_intact(&record)))
        return false;
    reader->offset = is_whole ? at + record.body.size + CHECKSUM_BYTES : bytes.size;
    reader->marker = endian_get_u32(head);
    reader->has_marker = true;
    *record_out = record;
    return true;
}

/// Moves to the next head after a damaged one. If that was the first, only the end record can tell
/// which marker the real heads have.
static void skip_damage(struct archive_reader *reader)
{
    struct archive_record record;
    struct archive_reader trial = *reader;
    size_t size = reader->bytes.size;
    trial.offset = size > END_BYTES ? size - END_BYTES : 0;
    if (!reader->has_marker && !(read_record(&trial, &record) && record.kind == ARCHIVE_END)) {
        reader->offset = size;
        return;
    }
    reader->marker = trial.marker;
    reader->has_marker = true;
    while (++reader->offset < size) {
        trial = *reader;
        if (read_record(&trial, &record))
            break;
    }
}

enum weft_status archive_reader_next(struct archive_reader *reader,
                                     struct archive_record *record_out)
{
    struct archive_record record;
    if (reader->offset == reader->bytes.size)
        return WEFT_NOT_FOUND;
    if (reader->has_ended) {
        reader->offset = reader->bytes.size;
        return WEFT_MALFORMED;
    }
    if (read_record(reader, &record)) {
        reader->has_ended = record.kind == ARCHIVE_END;
        if (reader->has_ended)
            return archive_reader_next(reader, record_out);
        *record_out = record;
        return WEFT_OK;
    }
    skip_damage(reader);
    return WEFT_MALFORMED;
}

bool archive_is_intact(const struct archive_record *record)
{
    return record->body.data && has_checksum(record->body, record->body_offset);
}

// ----------------------------------------------------------------------------------------- writing

/// Appends a part that consists of two pieces, and its checksum.
static enum weft_status put_part(struct weft_buffer *out, uint64_t offset, struct span first,
                                 struct span second)
{
    uint8_t sum[CHECKSUM_BYTES];
    size_t start = out->size;
    if (weft_buffer_reserve(out, first.size + second.size + sizeof(sum)) ||
        weft_buffer_append(out, first.data, first.size) ||
        weft_buffer_append(out, second.data, second.size))
        return WEFT_NO_MEMORY;
    checksum(sum, offset, (struct span){out->data + start, out->size - start});
    return weft_buffer_append(out, sum, sizeof(sum));
}

enum weft_status archive_put_header(struct weft_buffer *out, uint32_t level)
{
    uint8_t number[4];
    endian_put_u32(number, level);
    return put_part(out, 0, span_of_text(MAGIC), (struct span){number, sizeof(number)});
}

enum weft_status archive_put_record(struct weft_buffer *out, uint64_t offset, uint32_t marker,
                                    const struct archive_record *record)
{
    uint8_t head[HEAD_BYTES];
    endian_put_u32(head, marker);
    head[MARKER_BYTES] = (uint8_t)record->kind;
    endian_put_u32(head + MARKER_BYTES + 1, (uint32_t)record->name.size);
    endian_put_u64(head + MARKER_BYTES + 5, record->body.size);
    if (put_part(out, offset, (struct span){head, sizeof(head)}, record->name))
        return WEFT_NO_MEMORY;
    return put_part(out, offset + HEAD_BYTES + record->name.size + CHECKSUM_BYTES, record->body,
                    (struct span){0});
}

// --------------------------------------------------------------------------------------- histories

enum weft_status archive_put_history(struct weft_buffer *out, const struct times *times,
                                     struct span delta)
{
    size_t start = out->size;
    if (weft_buffer_append(out, &(uint32_t){0}, sizeof(uint32_t)) || times_encode(out, times))
        return WEFT_NO_MEMORY;
    size_t size = out->size - start - sizeof(uint32_t);
    endian_put_u32(out->data + start, (uint32_t)size);
    return size > UINT32_MAX ? WEFT_LIMIT : weft_buffer_append(out, delta.data, delta.size);
}

enum weft_status archive_read_history(struct span *delta_out, struct times *times,
                                      struct span history)
{
    if (history.size < sizeof(uint32_t) ||
        endian_get_u32(history.data) >= history.size - sizeof(uint32_t))
        return WEFT_MALFORMED;
    struct span encoded = {history.data + sizeof(uint32_t), endian_get_u32(history.data)};
    *delta_out =
        (struct span){encoded.data + encoded.size, history.size - sizeof(uint32_t) - encoded.size};
    return times ? times_merge(times, encoded) : WEFT_OK;
}
