// SPDX-License-Identifier: MIT
// Helpers for memory allocators, and an allocator that counts the memory of its owner. May include:
// weft/memory.h.
#ifndef WEFT_BASE_MEMORY_H
#define WEFT_BASE_MEMORY_H

#include <weft/memory.h>

/// Counts the bytes that are allocated through it. Must not move while an allocator from
/// memory_allocator() is in use.
struct memory {
    struct weft_allocator parent;
    size_t used; // currently allocated bytes
};

/// Initializes the counter.
/// @param parent Copied; NULL means libc.
void memory_init(struct memory *memory, const struct weft_allocator *parent);

/// Returns an allocator that uses the parent and counts in `memory`.
struct weft_allocator memory_allocator(struct memory *memory);

/// Allocates memory. `size` must not be 0.
/// @return NULL if memory runs out.
static inline void *memory_alloc(const struct weft_allocator *allocator, size_t size)
{
    return allocator->resize(allocator->context, NULL, 0, size);
}

/// Frees memory. NULL is allowed, with a size of 0.
static inline void memory_free(const struct weft_allocator *allocator, void *old, size_t old_size)
{
    if (old)
        allocator->resize(allocator->context, old, old_size, 0);
}

/// Enlarges an array to at least `count_min` elements, by doubling it.
/// @return false if memory runs out or the number is too large; the array is unchanged then.
bool memory_grow(const struct weft_allocator *allocator, void **array, uint32_t *capacity,
                 uint64_t count_min, size_t element_size);

#endif
