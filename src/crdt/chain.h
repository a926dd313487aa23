// SPDX-License-Identifier: MIT
// Computes a chain for each agent: a hash of its atoms that does not depend on how runs were
// divided. Also computes the digest of the document. docs/reference/delta-format.md, *Chains and
// the digest*, is normative.
//
//   atoms       0 ......... 1023 | 1024 ...... 2047 | 2048 .. next
//   chunk           chunk 0      |     chunk 1      |   the rest
//   chain      c0 = 0   ->  c1 = H(c0, h(chunk 0))  ->  c2  ->  H(c2, h(rest))
//
// Chains are computed on demand, starting after the last complete chunk.
//
// If text was collected, crdt/sums.h has its hash. If that is unknown too, each element without
// text counts as a byte ff, which no text contains. The chain then differs from all others, so that
// unknown text never counts as equal. May include: base, crdt.
#ifndef WEFT_CRDT_CHAIN_H
#define WEFT_CRDT_CHAIN_H

#include "crdt/rga.h"

enum {
    CHAIN_CHUNK_ATOMS = SUMS_CHUNK_ATOMS,
    CHAIN_BLOCK_ATOMS = SUMS_BLOCK_ATOMS,
    CHAIN_BLOCKS = SUMS_BLOCKS,
};

/// What has been computed for an agent.
struct chain {
    uint8_t whole[HASH_SIZE]; // over `chunks` complete chunks
    uint8_t value[HASH_SIZE]; // over `next` atoms
    uint32_t chunks;
    uint32_t next;
};

/// Returns the chain over all atoms of an agent, borrowed until the next call; NULL if memory runs
/// out.
const struct chain *chain_update(struct rga *rga, uint32_t agent);

/// Computes the chain over an agent's first `next` atoms, which must be here.
/// @return false if that is impossible, because `next` is inside a part with collected text. Cost:
/// O(next).
bool chain_over(struct rga *rga, uint32_t agent, uint32_t next, uint8_t chain_out[HASH_SIZE]);

/// Discards what was computed for an agent, because the hashes of its text have changed.
void chain_forget(struct rga *rga, uint32_t agent);

/// Computes the hash of all text inserted in a part. All its atoms must be here.
/// @return false if it is unknown.
bool chain_text(uint8_t out[HASH_SIZE], struct rga *rga, struct sums_part part);

/// Computes the digest of the document. It differs from all others as long as an element has no
/// text although no delete names it.
/// @return false if memory runs out.
bool chain_digest(struct weft_digest *digest_out, struct rga *rga);

#endif
