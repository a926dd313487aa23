// SPDX-License-Identifier: MIT
// Implements io/http/gzip.h.
#include "io/http/gzip.h"

#include <assert.h>

#define ZLIB_CONST
#include <zlib.h>

#include "base/endian.h"

// Compressing a short text mostly costs memory management: with zlib's default of 256 KB it takes
// 12 times as long.
#define WINDOW_BITS (-13) // 8 KB; negative: blocks alone
#define MEMORY_LEVEL 6    // 32 KB
#define FLUSH_BYTES 16U   // to end the blocks at a whole byte

bool gzip_put_blocks(struct weft_buffer *out, struct span bytes)
{
    z_stream stream = {.next_in = bytes.data, .avail_in = (uInt)bytes.size};
    if (deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, WINDOW_BITS, MEMORY_LEVEL,
                     Z_DEFAULT_STRATEGY) != Z_OK)
        return false;
    size_t bound = deflateBound(&stream, stream.avail_in) + FLUSH_BYTES;
    bool done = weft_buffer_reserve(out, bound) == WEFT_OK;
    if (done) {
        stream.next_out = out->data + out->size;
        stream.avail_out = (uInt)bound;
        done = deflate(&stream, Z_SYNC_FLUSH) == Z_OK && stream.avail_out > 0;
        out->size += stream.total_out;
    }
    deflateEnd(&stream);
    return done;
}

bool gzip_put(struct weft_buffer *out, struct gzip *gzip, struct span piece, bool last)
{
    static const uint8_t header[] = {0x1f, 0x8b, Z_DEFLATED, 0, 0, 0, 0, 0, 0, 0xff};
    uint8_t trailer[10] = {0x03, 0x00}; // an empty last block
    assert(piece.size > 0);
    if (gzip->size == 0 && weft_buffer_append(out, header, sizeof(header)))
        return false;
    if (!gzip_put_blocks(out, piece))
        return false;
    gzip->size += piece.size;
    gzip->crc = (uint32_t)crc32(gzip->crc, piece.data, (uInt)piece.size);
    if (!last)
        return true;
    endian_put_u32(trailer + 2, gzip->crc);
    endian_put_u32(trailer + 6, (uint32_t)gzip->size);
    return weft_buffer_append(out, trailer, sizeof(trailer)) == WEFT_OK;
}
