// SPDX-License-Identifier: MIT
// A hash map u64 -> u32 with open addressing, linear probing, and deletion by shifting entries
// back. Use it only for few keys, or for keys that no outsider chooses; ordmap.h has no such
// restriction. May include: base/memory.h.
#ifndef WEFT_BASE_MAP_H
#define WEFT_BASE_MAP_H

#include "base/memory.h"

/// The value for "none". It cannot be stored.
#define MAP_NONE UINT32_MAX

struct map_entry {
    uint64_t key;
    uint32_t value; // MAP_NONE: unused
};

struct map {
    struct map_entry *entries;
    uint32_t count;
    uint32_t capacity; // 0 or a power of two
    struct weft_allocator allocator;
};

/// Initializes an empty map. Allocates nothing.
void map_init(struct map *map, const struct weft_allocator *allocator);
void map_finish(struct map *map);
/// Removes all entries. Keeps the memory, unless most of it was unused. Cost: O(entries).
void map_clear(struct map *map);
/// Reserves memory for `extra` more entries.
/// @return false if memory runs out; nothing has changed then.
bool map_reserve(struct map *map, uint32_t extra);
/// Returns the value of a key, or MAP_NONE.
uint32_t map_find(const struct map *map, uint64_t key);
/// Adds or replaces an entry. Call map_reserve() first.
void map_set(struct map *map, uint64_t key, uint32_t value);
/// Removes an entry, if it exists.
void map_remove(struct map *map, uint64_t key);

#endif
