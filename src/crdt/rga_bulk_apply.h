// SPDX-License-Identifier: MIT
// Applies many runs to an empty sequence. It first handles the rows, their text and their deletes,
// and builds the tree once at the end. Finding the place of each run and splitting leaves is most
// of the cost of applying it. When all runs are known, a single traversal gives their order. May
// include: crdt/rga.h.
#ifndef WEFT_CRDT_RGA_BULK_APPLY_H
#define WEFT_CRDT_RGA_BULK_APPLY_H

#include "crdt/rga.h"

enum { RGA_BUILD_FETCHED = 32 }; // runs at a time

/// The relations of a row to its parent and its children.
struct rga_build_link {
    uint32_t child; // its first child row; during the traversal, the next one
    uint32_t next;  // its next sibling row; after the traversal has passed it: that one
};

/// Used instead of the tree while building. On the stack of the code that applies the runs.
struct rga_build {
    uint32_t root;                // the first child row of the root
    struct rga_build_link *links; // by row
    uint64_t *deleted;            // one bit per element
    uint64_t rows_max;            // number of `links`
    size_t deleted_size;
};

/// Returns whether building is worthwhile: enough runs, an empty sequence, and no observer.
bool rga_build_fits(const struct rga *rga, const struct rga_need *need);

/// Reserves memory in place of rga_reserve(), and makes rga_apply() leave out the tree from now on.
/// @param atoms Atoms of all runs.
/// @return false if memory runs out; nothing has changed then.
bool rga_build_begin(struct rga *rga, struct rga_build *build, const struct rga_need *need,
                     uint64_t atoms);

/// Prefetches what the next runs refer to, at most RGA_BUILD_FETCHED of them. It is spread over
/// memory, so loading it piece by piece would be slow.
void rga_build_fetch(struct rga *rga, const struct weft_run *runs, uint32_t count);

/// Builds the tree. Cannot fail.
void rga_build_end(struct rga *rga);

/// Notes a new row of inserts.
/// @param parent The parent's row; OP_NONE: the root.
void rga_build_hang(struct rga_build *build, uint32_t row, uint32_t parent);

#endif
