// SPDX-License-Identifier: MIT
// Hash slots: every document belongs to one of 1,024, and every slot to one shard. The slot is the
// CRC-32 (zlib's) of the document's name, modulo 1,024, which HAProxy can compute too. See
// docs/decisions/cluster.md#shards. May include: base/bytes.h.
#ifndef WEFT_BASE_HASH_SLOTS_H
#define WEFT_BASE_HASH_SLOTS_H

#include "base/bytes.h"

#define SLOT_COUNT 1024U
#define SLOT_SET_WORDS (SLOT_COUNT / 64)
#define SLOT_SET_TEXT_BYTES 3072U // enough for any set as text, with its NUL
#define SHARD_NAME_BYTES_MAX 32U
#define SHARD_FIRST "a" // has all slots at first, and all nodes that were given no shard

/// All zero: no slots.
struct slot_set {
    uint64_t words[SLOT_SET_WORDS];
};

/// Returns the slot of a document. A file has the slot of its document.
uint32_t slot_of(struct span name);
/// Returns whether a document belongs to every shard, like the access list.
bool slot_is_shared(struct span name);
/// Returns whether a name has 1 to SHARD_NAME_BYTES_MAX small letters, digits and hyphens.
bool shard_name_valid(struct span name);

static inline bool slot_set_has(const struct slot_set *set, uint32_t slot)
{
    return set->words[slot / 64] >> (slot % 64) & 1;
}

static inline void slot_set_add(struct slot_set *set, uint32_t slot)
{
    set->words[slot / 64] |= UINT64_C(1) << (slot % 64);
}

struct slot_set slot_set_all(void);
struct slot_set slot_set_union(struct slot_set a, struct slot_set b);
struct slot_set slot_set_intersection(struct slot_set a, struct slot_set b);
/// Returns the slots of `a` that are not in `b`.
struct slot_set slot_set_difference(struct slot_set a, struct slot_set b);
/// Returns those slots of a set that have the same value as its first one. It must not be empty.
/// @param values One for each slot.
struct slot_set slot_set_alike(uint64_t *value_out, struct slot_set set,
                               const uint64_t values[SLOT_COUNT]);
uint32_t slot_set_count(struct slot_set set);
bool slot_set_is_empty(struct slot_set set);
/// Returns whether `set` has all slots of `part`.
bool slot_set_includes(struct slot_set set, struct slot_set part);
bool slot_set_equal(struct slot_set a, struct slot_set b);

/// Reads slots and ranges such as "0-99,512". An empty text is the empty set.
/// @return false if it is anything else. `*set_out` is then unchanged.
bool slot_set_parse(struct slot_set *set_out, struct span text);
/// Writes a set as slot_set_parse() reads it.
/// @return `out`.
const char *slot_set_format(char out[SLOT_SET_TEXT_BYTES], struct slot_set set);

#endif
