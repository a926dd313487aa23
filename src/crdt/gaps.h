// SPDX-License-Identifier: MIT
// The encoding of text from which some parts were collected (docs/reference/delta-format.md,
// *Gaps*):
//
//   text with gaps = characters | ff varint n                      n elements without text
//                               | fe varint (block << 1 | chunk), 32 bytes
//
// The last form is the hash of all text that was inserted in a part of the agent's atoms: in block
// number `block`, or in the chunk that begins there. ff and fe never occur in UTF-8. May include:
// base, crdt/sums.h.
#ifndef WEFT_CRDT_GAPS_H
#define WEFT_CRDT_GAPS_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/varint.h"
#include "crdt/sums.h"

enum {
    GAPS_GONE = 0xff,
    GAPS_SUM = 0xfe,
    GAPS_GONE_SIZE_MAX = 1 + VARINT_SIZE_MAX,
    GAPS_SUM_SIZE_MAX = 1 + VARINT_SIZE_MAX + HASH_SIZE,
};

/// Greatest seq in a part.
#define GAPS_SEQ_MAX (UINT64_C(1) << 48)

/// False in builds without support for collected text, which then cannot occur.
extern const bool gaps_are_read;

/// Reads the text of a run. The bytes are untrusted.
struct gaps_reader {
    struct span rest;
    uint64_t seq;  // seq of the next element
    uint64_t end;  // seq after the last element
    uint64_t gone; // elements of a gap that have not been read yet
};

/// Elements with text, elements without text, or a hash.
struct gaps_token {
    uint8_t kind;      // 0: text, GAPS_GONE or GAPS_SUM
    uint32_t length;   // elements
    struct span text;  // the elements' text
    uint64_t first;    // hash: first seq of the part
    uint64_t part_end; // hash: end of the part
    const uint8_t *hash;
};

static inline struct gaps_reader gaps_reader_make(struct span text, uint64_t seq, uint64_t length)
{
    return (struct gaps_reader){.rest = text, .seq = seq, .end = seq + length};
}

/// Reads a token of at most `length` elements. When seq == end, all have been read.
/// @return false if the token is invalid. Do not call this at the end.
bool gaps_take(struct gaps_reader *reader, uint32_t length, struct gaps_token *token_out);

/// Writes the hash of a part.
/// @return the number of bytes.
size_t gaps_put_sum(uint8_t out[GAPS_SUM_SIZE_MAX], uint64_t first, bool chunk,
                    const uint8_t hash[HASH_SIZE]);

/// Appends elements [first, end) of a valid text, counted from the reader's position, with the
/// hashes that their gaps need.
/// @return WEFT_OK or WEFT_NO_MEMORY.
enum weft_status gaps_slice(struct weft_buffer *out, struct gaps_reader reader, uint32_t first,
                            uint32_t end);

/// The contents of a valid text with gaps.
struct gaps_totals {
    uint64_t bytes; // size of the characters
    uint64_t gaps;
    uint64_t gone; // elements in the gaps
    uint64_t sums; // number of hashes
};
struct gaps_totals gaps_count(struct gaps_reader reader);

/// Skips elements of a valid text, and the hashes before and between them.
/// @param sum Called for each hash; may be NULL.
void gaps_skip(struct gaps_reader *reader, uint32_t length,
               void (*sum)(void *context, const struct gaps_token *token), void *context);

#endif
