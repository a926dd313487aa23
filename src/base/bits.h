// SPDX-License-Identifier: MIT
// Bit sets stored in 64-bit words. Includes nothing of weft.
#ifndef WEFT_BASE_BITS_H
#define WEFT_BASE_BITS_H

#include <stddef.h>
#include <stdint.h>

/// Returns the size in bytes of the words for `count` bits, at least one word.
static inline size_t bits_size(uint64_t count)
{
    return ((size_t)(count / 64) + 1) * sizeof(uint64_t);
}

/// Returns a mask for bits [first, end), or for those of them in the first word. Moves `first` past
/// them.
static inline uint64_t bits_take(uint32_t *first, uint32_t end)
{
    uint32_t start = *first % 64;
    uint32_t count = end - *first < 64 - start ? end - *first : 64 - start;
    *first += count;
    return UINT64_MAX >> (64 - count) << start;
}

/// Sets the bits [first, end).
static inline void bits_set(uint64_t *words, uint32_t first, uint32_t end)
{
    while (first < end) {
        uint64_t *word = &words[first / 64];
        *word |= bits_take(&first, end);
    }
}

/// Returns whether all bits [first, end) are `value`. There must be at least one.
static inline bool bits_are(const uint64_t *words, uint32_t first, uint32_t end, bool value)
{
    uint64_t flip = 0 - (uint64_t)value;
    uint64_t others = (words[first / 64] ^ flip) >> first % 64;
    while (first % 64 + (end - first) > 64) { // continues in the next word
        if (others != 0)
            return false;
        first = (first / 64 + 1) * 64;
        others = words[first / 64] ^ flip;
    }
    return others << (64 - (end - first)) % 64 == 0;
}

static inline bool bits_at(const uint64_t *words, uint32_t index)
{
    return (words[index / 64] >> index % 64 & 1) != 0;
}

/// Returns how many bits from `first` on are equal, up to `end`, which must be greater.
static inline uint32_t bits_alike(const uint64_t *words, uint32_t first, uint32_t end)
{
    uint64_t flip = bits_at(words, first) ? UINT64_MAX : 0;
    uint32_t at = first;
    while (at < end) {
        uint64_t others = (words[at / 64] ^ flip) >> at % 64;
        if (others != 0) {
            at += (uint32_t)__builtin_ctzll(others);
            break;
        }
        at += 64 - at % 64;
    }
    return (at < end ? at : end) - first;
}

#endif
