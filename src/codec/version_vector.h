// SPDX-License-Identifier: MIT
// Reads and writes encoded version vectors entry by entry. weft/version.h has the layout and the
// public functions. May include: base.
#ifndef WEFT_CODEC_VERSION_VECTOR_H
#define WEFT_CODEC_VERSION_VECTOR_H

#include <weft/version.h>

#include "base/bytes.h"

/// Reads the entries of an encoded vector in ascending order. The bytes are untrusted.
struct version_reader {
    struct span rest;
    uint64_t left;  // entries
    uint64_t agent; // of the previous entry; 0: none
};

struct version_entry {
    uint64_t agent;
    uint64_t next;
};

/// Starts to read.
/// @return WEFT_OK or WEFT_MALFORMED.
enum weft_status version_reader_init(struct version_reader *reader, struct span bytes);
/// Reads the next entry.
/// @return WEFT_OK, WEFT_NOT_FOUND after the last one, or WEFT_MALFORMED.
enum weft_status version_reader_next(struct version_reader *reader,
                                     struct version_entry *entry_out);
/// Checks a whole vector.
/// @return WEFT_OK or WEFT_MALFORMED.
enum weft_status version_check(struct span bytes);
/// Returns an agent's entry in an encoded version vector: the seq of its next operation; 0 if
/// absent.
uint64_t version_next_seq(struct span version, uint64_t agent);

/// Finds the agents of which `a` has more than `b`, and appends where `b` ends for each. Entries of
/// this vector may be 0. The bytes are untrusted.
/// @return WEFT_OK, WEFT_MALFORMED or WEFT_NO_MEMORY.
enum weft_status version_exceeded(struct weft_buffer *out, struct span a, struct span b);

/// Appends the entries of `a` that are greater than those of `b`. The bytes are untrusted.
/// @return WEFT_OK, WEFT_MALFORMED or WEFT_NO_MEMORY.
enum weft_status version_beyond(struct weft_buffer *out, struct span a, struct span b);

enum { VERSION_ENTRY_SIZE_MAX = 18 };

/// Appends the head, or an entry. The caller takes care of the order.
/// @return WEFT_OK or WEFT_NO_MEMORY.
enum weft_status version_put_count(struct weft_buffer *out, uint64_t count);
enum weft_status version_put(struct weft_buffer *out, struct version_entry entry);

#endif
