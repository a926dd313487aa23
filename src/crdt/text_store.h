// SPDX-License-Identifier: MIT
// The text store: every element that was ever inserted, as UTF-8, in order of arrival. The position
// of an element here is its *iv*, a number that is only used by this replica.
//
//   page 0: iv 0..16383        page 1: iv 16384..        A page holds a fixed count of elements, so
//   [ 16 KiB when ASCII ]      [ grows as needed ]       one that is all ASCII needs no index; any
//     samples: NULL              samples: at iv 0, 64,   other has the byte offset and the count of
//                                128, ... of the page    characters past U+FFFF at every 64th
//
// Text that is appended in one call stays in one page (text_space() returns how much fits), so the
// text of a run is contiguous.
//
// May include: base.
#ifndef WEFT_CRDT_TEXT_STORE_H
#define WEFT_CRDT_TEXT_STORE_H

#include <assert.h>
#include <string.h>

#include <weft/doc.h>

#include "base/bytes.h"
#include "base/memory.h"
#include "base/utf8.h"

enum {
#ifdef WEFT_SMALL_NODES // for tests: many pages
    TEXT_PAGE_SHIFT = 8,
#else
    TEXT_PAGE_SHIFT = 14,
#endif
    TEXT_PAGE_ELEMENTS = 1 << TEXT_PAGE_SHIFT,
    TEXT_SAMPLE_SHIFT = 6,
    TEXT_SAMPLES = TEXT_PAGE_ELEMENTS >> TEXT_SAMPLE_SHIFT,
};

/// The position of every 64th element of a page.
struct text_sample {
    uint16_t offset; // in bytes from the start of the page
    uint16_t astral; // characters beyond U+FFFF before it in the page
};

struct text_page {
    uint8_t *data;
    struct text_sample *samples; // TEXT_SAMPLES entries, or NULL while the page is all ASCII
    uint32_t size;               // used bytes
    uint32_t capacity;
    uint32_t elements;
    uint32_t astral;
};

/// The length of text in each unit, indexed by enum weft_unit. Aligned, so that it is passed in
/// registers.
struct weight {
    alignas(void *) uint32_t units[3];
};

struct text {
    struct text_page *pages;
    uint32_t page_count;
    uint32_t pages_capacity;
    uint32_t length; // elements
    uint32_t bytes;
    uint32_t astral; // characters beyond U+FFFF
    struct weft_allocator allocator;
};

/// Initializes an empty store. Allocates nothing.
void text_init(struct text *text, const struct weft_allocator *allocator);
void text_finish(struct text *text);

/// Counts the ASCII characters at the beginning of an empty store, before they are written. Memory
/// must be reserved.
void text_take_ascii(struct text *text, uint32_t elements);

/// text_reserve() for cases in which memory may be missing.
bool text_grow(struct text *text, uint64_t elements, uint64_t bytes);
/// Frees the unused ends of full pages. A reservation cannot know which pages get the characters
/// of several bytes, so it makes room for them in each.
void text_trim(struct text *text);
/// Notes the positions of elements that are being added to the last page.
void text_index(struct text *text, uint32_t elements, uint32_t size);
/// text_weigh() for a page that is not all ASCII.
struct weight text_weigh_indexed(const struct text_page *page, uint32_t first, uint32_t length);

static inline struct text_page *text_page(const struct text *text, uint32_t iv)
{
    return &text->pages[iv >> TEXT_PAGE_SHIFT];
}

static inline bool text_page_is_ascii(const struct text_page *page)
{
    return page->size == page->elements;
}

/// Returns whether all text is ASCII.
static inline bool text_is_ascii(const struct text *text)
{
    return text->bytes == text->length;
}

/// Returns how many elements still fit into the page that text_append() writes to.
static inline uint32_t text_space(const struct text *text)
{
    return TEXT_PAGE_ELEMENTS - (text->length & (TEXT_PAGE_ELEMENTS - 1));
}

/// Reserves memory for more text.
/// @return false if memory runs out; nothing has changed then.
static inline bool text_reserve(struct text *text, uint64_t elements, uint64_t bytes)
{
    if (bytes == elements && elements <= text_space(text) &&
        text->length >> TEXT_PAGE_SHIFT < text->page_count) {
        const struct text_page *page = text_page(text, text->length);
        if (bytes <= page->capacity - page->size)
            return true;
    }
    return text_grow(text, elements, bytes);
}

/// Counts text that was written after the last element: valid UTF-8 with `elements` characters, at
/// least one and at most text_space().
static inline void text_take(struct text *text, uint32_t elements, uint32_t size)
{
    struct text_page *page = text_page(text, text->length);
    assert(elements > 0 && elements <= text_space(text));
    assert(size <= page->capacity - page->size);
    if (page->samples)
        text_index(text, elements, size);
    page->size += size;
    page->elements += elements;
    text->bytes += size;
    text->length += elements;
}

/// Appends valid UTF-8 with `elements` characters, at least one and at most text_space(). Memory
/// must be reserved. The text may already be in place there.
static inline void text_append(struct text *text, struct span utf8, uint32_t elements)
{
    struct text_page *page = text_page(text, text->length);
    assert(utf8.size <= page->capacity - page->size);
    if (utf8.data != page->data + page->size)
        bytes_copy(page->data + page->size, utf8.data, utf8.size);
    text_take(text, elements, (uint32_t)utf8.size);
}

/// Returns the bytes of [iv, iv + length), which must be in one page. Borrowed until the next
/// append or trim.
struct span text_view(const struct text *text, uint32_t iv, uint32_t length);

/// Returns the length of [iv, iv + length) in all units. They must be in one page.
static inline struct weight text_weigh(const struct text *text, uint32_t iv, uint32_t length)
{
    const struct text_page *page = text_page(text, iv);
    if (text_page_is_ascii(page))
        return (struct weight){{length, length, length}};
    return text_weigh_indexed(page, iv & (TEXT_PAGE_ELEMENTS - 1), length);
}

/// text_weigh() for the last elements, whose size is known.
static inline struct weight text_weigh_last(const struct text *text, uint32_t length, size_t size)
{
    if (size == length) // ASCII
        return (struct weight){{length, length, length}};
    return text_weigh(text, text->length - length, length);
}

/// Returns how many of the elements [iv, iv + length) in one page end at or before `units`.
/// @param exact_out Whether one ends exactly there.
uint32_t text_elements(const struct text *text, enum weft_unit unit, uint32_t iv, uint32_t length,
                       uint32_t units, bool *exact_out);

/// Returns the last unit in which this text has the same length as in scalars. The same is true for
/// all units before it.
static inline enum weft_unit text_last_alike(const struct text *text)
{
    if (text->bytes == text->length)
        return WEFT_UTF8;
    return text->astral == 0 ? WEFT_UTF16 : WEFT_SCALARS;
}

/// Returns the cheapest unit that gives the same results as `unit` for this text.
static inline enum weft_unit text_unit(const struct text *text, enum weft_unit unit)
{
    return unit <= text_last_alike(text) ? WEFT_SCALARS : unit;
}

#endif
