// SPDX-License-Identifier: MIT
// msgpack as weft uses it: a reader with bounds checks, and a writer that appends to a buffer.
//
// The reader decodes the bytes itself. It allocates nothing, and accepts a count or size only if
// that many bytes are there. Integers must be unsigned; any width is accepted. The writer uses
// msgpack-c. May include: base/, weft/, msgpack.
#ifndef WEFT_CODEC_PACK_H
#define WEFT_CODEC_PACK_H

#include <stddef.h>
#include <stdint.h>

#include <weft/memory.h>
#include <weft/status.h>

#include "base/bytes.h"

#define PACK_DEPTH_MAX 16 // greatest nesting for pack_skip()

/// A position in bytes. A failed read does not move it and sets `failed`. All further reads fail
/// too, so it is enough to check once after several reads.
struct pack_reader {
    const uint8_t *at;
    const uint8_t *end;
    bool failed;
};

static inline struct pack_reader pack_reader_of(struct span bytes)
{
    return (struct pack_reader){bytes.data, bytes.data ? bytes.data + bytes.size : NULL, false};
}
static inline size_t pack_left(const struct pack_reader *reader)
{
    return (size_t)(reader->end - reader->at);
}

/// Reads an array's head.
/// @return its number of elements; 0 on failure. A count greater than the remaining bytes is a
/// failure.
uint32_t pack_read_array(struct pack_reader *reader);
/// Reads a map's head.
/// @return its number of pairs, with the same limit.
uint32_t pack_read_map(struct pack_reader *reader);
uint64_t pack_read_u64(struct pack_reader *reader);
/// Fails for values above 32 bits.
uint32_t pack_read_u32(struct pack_reader *reader);
/// Borrows the text. Fails if it is not UTF-8.
struct span pack_read_str(struct pack_reader *reader);
/// Borrows the bytes.
struct span pack_read_bin(struct pack_reader *reader);
/// Reads a bin or a str. Borrows the bytes.
struct span pack_read_bytes(struct pack_reader *reader);
/// Reads a bin of exactly `size` bytes.
/// @return NULL on failure.
const uint8_t *pack_read_fixed(struct pack_reader *reader, size_t size);
/// Skips a nil if it comes next.
/// @return whether it did.
bool pack_take_nil(struct pack_reader *reader);
/// For a nil, `data` is NULL.
struct span pack_read_bin_or_nil(struct pack_reader *reader);
/// Reads the next element if it has this type. Otherwise skips it and returns 0 or an empty span.
struct span pack_take_bin(struct pack_reader *reader);
struct span pack_read_str_or_nil(struct pack_reader *reader);
/// Returns `nil` for a nil.
uint32_t pack_read_u32_or_nil(struct pack_reader *reader, uint32_t nil);
/// Skips `count` values of any kind. Cost: O(bytes).
void pack_skip(struct pack_reader *reader, uint32_t count);

/// Appends to a buffer. After an error, everything fails until pack_writer_end().
struct pack_writer {
    struct weft_buffer *out;
    size_t start; // size of `out` at the beginning; restored on failure
    bool failed;
};

struct pack_writer pack_writer_begin(struct weft_buffer *out);
/// Ends writing.
/// @return WEFT_OK, or WEFT_NO_MEMORY; then the buffer is unchanged.
WEFT_MUST_USE enum weft_status pack_writer_end(struct pack_writer *writer);

void pack_array(struct pack_writer *writer, uint32_t count);
void pack_map(struct pack_writer *writer, uint32_t count);
void pack_u64(struct pack_writer *writer, uint64_t value);
void pack_nil(struct pack_writer *writer);
void pack_str(struct pack_writer *writer, struct span text);
void pack_literal(struct pack_writer *writer, const char *text);
void pack_bin(struct pack_writer *writer, struct span bytes);
/// Writes a nil if `data` is NULL.
void pack_bin_or_nil(struct pack_writer *writer, struct span bytes);
void pack_str_or_nil(struct pack_writer *writer, struct span text);
/// Writes a nil if `value` equals `nil`.
void pack_u32_or_nil(struct pack_writer *writer, uint32_t value, uint32_t nil);

// ------------------------------------------------------------------------------------------ fields

/// How to read and write one type of value. `value` points to a field of a struct.
struct pack_kind {
    void (*read)(struct pack_reader *reader, void *value);
    void (*write)(struct pack_writer *writer, const void *value);
};

// The functions above as pairs, for fields of these types.
extern const struct pack_kind pack_kind_u64;
extern const struct pack_kind pack_kind_u32;
extern const struct pack_kind pack_kind_bool;
extern const struct pack_kind pack_kind_str;
extern const struct pack_kind pack_kind_bin;
extern const struct pack_kind pack_kind_later_u32;  // 0 if the element is of another type
extern const struct pack_kind pack_kind_later_u64;  // the same
extern const struct pack_kind pack_kind_later_bool; // the same
extern const struct pack_kind pack_kind_later_str;  // the same
extern const struct pack_kind pack_kind_later_bin;  // the same

/// An element of an array and the position of its value in a struct. So the order of elements is
/// defined once, for reading and writing.
struct pack_field {
    const struct pack_kind *kind; // NULL at the end of a list of fields
    size_t offset;
};
#define PACK_FIELD(type, member, kind) {&(kind), offsetof(struct type, member)}

/// Reads `elements` elements into a struct. Skips elements that `fields` does not know.
void pack_read_fields(struct pack_reader *reader, void *value, const struct pack_field *fields,
                      uint32_t elements);
/// Writes the first `count` fields, without the array's head.
void pack_fields(struct pack_writer *writer, const void *value, const struct pack_field *fields,
                 uint32_t count);
/// Reads an array with at least `least` elements. Fields that it lacks keep their values.
void pack_read_struct(struct pack_reader *reader, void *value, const struct pack_field *fields,
                      uint32_t least);
/// Writes an array of the first `count` fields.
void pack_struct(struct pack_writer *writer, const void *value, const struct pack_field *fields,
                 uint32_t count);

// The same for bytes that contain only one struct. @return WEFT_OK, WEFT_MALFORMED or
// WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status pack_decode_struct(void *value, struct span bytes,
                                                  const struct pack_field *fields, uint32_t least);
WEFT_MUST_USE enum weft_status pack_encode_struct(struct weft_buffer *out, const void *value,
                                                  const struct pack_field *fields, uint32_t count);

#endif
