// SPDX-License-Identifier: MIT
// A slab allocator for small objects that outlive the rooms around them, such as the rules of the
// access list. From malloc, each would land between two rooms, and keep a whole page of the heap
// resident after those are evicted. Here, objects of similar size lie next to each other.
//
//   size class --> slabs that have space --> [ slab | owner, object | owner, object | ... ]
//
// An empty slab goes back to the parent at once, so there is nothing to finish.
// May include: base/.
#ifndef WEFT_NODE_SLABS_H
#define WEFT_NODE_SLABS_H

#include <weft/memory.h>

#include "base/list.h"

#define SLAB_STEP_BYTES 32U // between two size classes
#define SLAB_CLASSES 32U    // larger objects come from the parent

struct slabs {
    struct weft_allocator parent;
    struct list with_space[SLAB_CLASSES];
};

/// Initialises `slabs`, which must not move afterwards.
/// @return An allocator that borrows `slabs`. Its objects are aligned for pointers and for u64.
struct weft_allocator slabs_init(struct slabs *slabs, const struct weft_allocator *parent);

#endif
