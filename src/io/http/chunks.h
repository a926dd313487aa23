// SPDX-License-Identifier: MIT
// Decodes a chunked body (RFC 9112, 7.1).
//
//   5;ext=1\r\nhello\r\n 0\r\n trailer: x\r\n \r\n        extensions and trailers are ignored
//
// Incremental, and safe for any input. Needs only a few bytes of state. May include: base/.
#ifndef WEFT_IO_HTTP_CHUNKS_H
#define WEFT_IO_HTTP_CHUNKS_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

#define HTTP_CHUNK_LINE_BYTES_MAX 1024U    // a chunk size with its extensions
#define HTTP_CHUNK_TRAILER_BYTES_MAX 8192U // all trailers

enum http_chunks_state {
    HTTP_CHUNKS_SIZE,
    HTTP_CHUNKS_EXTENSION,
    HTTP_CHUNKS_SIZE_END, // expects the line's LF
    HTTP_CHUNKS_DATA,
    HTTP_CHUNKS_DATA_CR,
    HTTP_CHUNKS_DATA_LF,
    HTTP_CHUNKS_TRAILER,      // at the beginning of a line
    HTTP_CHUNKS_TRAILER_TEXT, // inside a line
    HTTP_CHUNKS_TRAILER_LF,
    HTTP_CHUNKS_LAST_LF,
    HTTP_CHUNKS_DONE,
    HTTP_CHUNKS_BAD,
};

/// All zero at the beginning.
struct http_chunks {
    enum http_chunks_state state;
    uint64_t left; // bytes left in the chunk
    uint32_t line; // bytes of the current line, or of the trailers
    bool digits;   // the chunk size has at least one digit
};

/// Consumes `bytes` until it has a piece of the body, needs more input, is done, or finds an error
/// (see `state`).
/// @return A piece of the body within `bytes`, possibly empty.
struct span http_chunks_take(struct http_chunks *chunks, struct span *bytes);

#endif
