// SPDX-License-Identifier: MIT
// Compares, splits and copies spans, and reads lists of them. May include: base/bytes.h.
#ifndef WEFT_BASE_SPANS_H
#define WEFT_BASE_SPANS_H

#include "base/bytes.h"

/// Returns whether a span has exactly the bytes of a string.
static inline bool span_is(struct span span, const char *text)
{
    return span_equal(span, span_of_text(text));
}

/// Copies a span as a C string, cut off so that it fits into `size` bytes.
static inline void span_copy_text(char *out, size_t size, struct span span)
{
    size_t length = span.size < size ? span.size : size - 1;
    if (length > 0)
        memcpy(out, span.data, length);
    out[length] = '\0';
}

static inline bool span_begins(struct span span, struct span prefix)
{
    return span.size >= prefix.size && span_equal((struct span){span.data, prefix.size}, prefix);
}

static inline bool span_ends(struct span span, struct span suffix)
{
    return span.size >= suffix.size &&
           (suffix.size == 0 ||
            !memcmp(span.data + span.size - suffix.size, suffix.data, suffix.size));
}

#define SPAN_HASH_START 2166136261U

/// Continues a 32-bit FNV-1a hash. Anybody can make it collide.
static inline uint32_t span_hash(uint32_t hash, struct span span)
{
    for (size_t i = 0; i < span.size; i++)
        hash = (hash ^ span.data[i]) * 16777619U;
    return hash;
}

/// Compares like strcmp().
static inline int span_compare(struct span a, struct span b)
{
    size_t common = a.size < b.size ? a.size : b.size;
    int order = common ? memcmp(a.data, b.data, common) : 0;
    return order ? order : (a.size > b.size) - (a.size < b.size);
}

/// Removes everything up to and including the first separator from `rest`; all of it if there is
/// none.
/// @return the part before the separator.
static inline struct span span_split(struct span *rest, uint8_t separator)
{
    if (rest->size == 0)
        return *rest;
    const uint8_t *found = memchr(rest->data, separator, rest->size);
    struct span part = {rest->data, found ? (size_t)(found - rest->data) : rest->size};
    size_t taken = part.size + (found != NULL);
    *rest = (struct span){rest->data + taken, rest->size - taken};
    return part;
}

/// Reads an item of a list in which a uint32_t with the size precedes each item, and moves `*at` to
/// the next one. The list must be complete.
static inline struct span span_next(const struct weft_buffer *list, size_t *at)
{
    uint32_t size;
    memcpy(&size, list->data + *at, sizeof(size));
    struct span item = {list->data + *at + sizeof(size), size};
    *at += sizeof(size) + size;
    return item;
}

/// Does the same for a list in a span, and removes the item from it.
static inline struct span span_take(struct span *list)
{
    uint32_t size;
    memcpy(&size, list->data, sizeof(size));
    struct span item = {list->data + sizeof(size), size};
    *list = (struct span){item.data + size, list->size - sizeof(size) - size};
    return item;
}

/// Appends an element to a list that span_next() reads.
/// @return WEFT_OK, or WEFT_NO_MEMORY with the list unchanged.
static inline enum weft_status span_push(struct weft_buffer *list, struct span element)
{
    uint32_t size = (uint32_t)element.size;
    size_t before = list->size;
    if (weft_buffer_append(list, &size, sizeof(size)) ||
        weft_buffer_append(list, element.data, element.size)) {
        list->size = before;
        return WEFT_NO_MEMORY;
    }
    return WEFT_OK;
}

#endif
