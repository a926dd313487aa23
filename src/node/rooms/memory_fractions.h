// SPDX-License-Identifier: MIT
// How a node divides its memory (memory_budget.h). Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_MEMORY_FRACTIONS_H
#define WEFT_NODE_MEMORY_FRACTIONS_H

#include "node/state.h"

/// Parts of the node's memory, in 32nds.
enum memory_fraction {
    // What one thing may take. These are counted.
    MEMORY_FOR_DOCUMENT = 3,      // its *share*. Saving it takes three times as much again
    MEMORY_FOR_JSON = 4,          // one answer
    MEMORY_FOR_CONVERSION = 8,    // of a rich document to a format, besides its copy
    MEMORY_FOR_INDEX = 8,         // the words of one document in the search index
    MEMORY_FOR_ALL_DOCUMENTS = 8, // that are loaded, unless max_documents_bytes says otherwise
    MEMORY_FOR_GRANTS = 8,        // the access list with its rules; beyond it, grants are refused
    MEMORY_FOR_OWN_REVOCATIONS = 10, // then revocations by people who manage only some documents
    MEMORY_FOR_ANY_REVOCATIONS = 12, // then everything but erasing

    // Levels of all that the process uses. That is measured, because an estimate misses what nobody
    // has thought of.
    MEMORY_LEVEL_PEER_WRITES = 8, // beyond it, other nodes' work waits if much is unsaved
    MEMORY_LEVEL_SHORT = 16,      // beyond it, memory is *short*: work over 1 MiB is refused
    MEMORY_LEVEL_PEER_LOADS = 16, // beyond it, other nodes' work waits if it has loaded much
    // From here on, the size of admitted work falls, no new client gets in, and rich text is not
    // converted. If open documents are over their limit, the largest ones are closed.
    MEMORY_LEVEL_CRITICAL = 24,
    // No work is admitted. Checkpoints and other copies of a document wait rather than pass this.
    // The rest is for the kernel, and for what other nodes send, which is never refused.
    MEMORY_LEVEL_FULL = 28,

    MEMORY_UNSAVED_MUCH = 1, // see MEMORY_LEVEL_PEER_WRITES
};

/// Returns a part of the node's memory in bytes.
static inline uint64_t memory_fraction_bytes(const struct node *node, enum memory_fraction fraction)
{
    return node->rooms.budget.limit_bytes / 32 * fraction;
}

/// Returns the smaller of two sizes.
static inline uint64_t memory_lesser(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

#endif
