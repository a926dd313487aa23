// SPDX-License-Identifier: MIT
// Writes gzip (RFC 1952) piece by piece. Pieces do not refer to each other, so a slow download
// holds none of zlib's memory between them.
//
//   | header | piece | piece | ... | an empty last block, CRC-32, size |
//
// May include: base/, weft/.
#ifndef WEFT_IO_HTTP_GZIP_H
#define WEFT_IO_HTTP_GZIP_H

#include <stdint.h>

#include <weft/memory.h>

#include "base/bytes.h"

/// A gzip stream in progress. It starts as zeros.
struct gzip {
    uint64_t size; // of the uncompressed bytes so far
    uint32_t crc;  // of the same
};

/// Appends deflate blocks that end at a whole byte, and can be placed between any two such blocks.
/// @return false if memory runs out.
WEFT_MUST_USE bool gzip_put_blocks(struct weft_buffer *out, struct span bytes);

/// Appends the next piece of a stream. The piece must not be empty.
/// @param last The stream ends with this piece.
/// @return false if memory runs out.
WEFT_MUST_USE bool gzip_put(struct weft_buffer *out, struct gzip *gzip, struct span piece,
                            bool last);

#endif
