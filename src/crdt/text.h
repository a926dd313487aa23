// SPDX-License-Identifier: MIT
// The text store: every element that was ever inserted, as UTF-8, in order of arrival. The position
// of an element here is its *iv*, a number that is only used by this replica.
//
//   page 0: iv 0..16383        page 1: iv 16384..        A page holds a fixed count of elements, so
//   [ 16 KiB when ASCII ]      [ grows as needed ]       one that is all ASCII needs no index; any
//     samples: NULL              samples: at iv 0, 64,   other has the byte offset and the count of
//                                128, ... of the page    characters past U+FFFF at every 64th
//
// Text that is appended in one call stays in one page (text_room() returns how much fits), so the
// text of a run is contiguous.
//
// Text can be dropped (text_gone.c): its elements keep their positions, but have no bytes. Such a
// page has one bit per element, and samples. In `text.bytes`, a dropped element counts as one byte,
// so that this equals `text.length` exactly if all remaining text is ASCII. May include: base.
#ifndef WEFT_CRDT_TEXT_H
#define WEFT_CRDT_TEXT_H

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
    uint64_t *gone;              // one bit per element without text; NULL: all have text
    uint32_t size;               // used bytes
    uint32_t capacity;
    uint32_t elements;
    uint32_t astral;
};

/// The length of text in each unit, indexed by enum weft_unit. Aligned, so that it is passed in
/// registers.
struct weight {
    _Alignas(void *) uint32_t units[3];
};

struct text {
    struct text_page *pages;
    uint32_t page_count;
    uint32_t pages_capacity;
    uint32_t length; // elements
    uint32_t bytes;
    uint32_t astral; // characters beyond U+FFFF
    uint32_t gone;   // elements without text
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
    return page->size == page->elements && !page->gone;
}

/// Returns whether all text is here and ASCII.
static inline bool text_is_ascii(const struct text *text)
{
    return text->bytes == text->length && text->gone == 0;
}

/// Returns how many elements still fit into the page that text_append() writes to.
static inline uint32_t text_room(const struct text *text)
{
    return TEXT_PAGE_ELEMENTS - (text->length & (TEXT_PAGE_ELEMENTS - 1));
}

/// Reserves memory for more text.
/// @return false if memory runs out; nothing has changed then.
static inline bool text_reserve(struct text *text, uint64_t elements, uint64_t bytes)
{
    if (bytes == elements && elements <= text_room(text) &&
        text->length >> TEXT_PAGE_SHIFT < text->page_count) {
        const struct text_page *page = text_page(text, text->length);
        if (bytes <= page->capacity - page->size)
            return true;
    }
    return text_grow(text, elements, bytes);
}

/// Counts text that was written after the last element: valid UTF-8 with `elements` characters, at
/// least one and at most text_room().
static inline void text_take(struct text *text, uint32_t elements, uint32_t size)
{
    struct text_page *page = text_page(text, text->length);
    assert(elements > 0 && elements <= text_room(text));
    assert(size <= page->capacity - page->size);
    if (page->samples)
        text_index(text, elements, size);
    page->size += size;
    page->elements += elements;
    text->bytes += size;
    text->length += elements;
}

/// Appends valid UTF-8 with `elements` characters, at least one and at most text_room(). Memory
/// must be reserved. The text may already be in place there.
static inline void text_append(struct text *text, struct span utf8, uint32_t elements)
{
    struct text_page *page = text_page(text, text->length);
    assert(utf8.size <= page->capacity - page->size);
    if (utf8.size == 1)
        page->data[page->size] = utf8.data[0];
    else if (utf8.data != page->data + page->size)
        memcpy(page->data + page->size, utf8.data, utf8.size);
    text_take(text, elements, (uint32_t)utf8.size);
}

// ------------------------------------------------------------------------------------ dropped text

/// Returns how many of `length` elements in one page, from `iv` on, are like the first one.
/// @param gone_out Whether that one has no text.
uint32_t text_alike(const struct text *text, uint32_t iv, uint32_t length, bool *gone_out);
/// Returns whether any of these elements in one page has no text.
static inline bool text_lacks(const struct text *text, uint32_t iv, uint32_t length)
{
    bool gone;
    return text->gone > 0 && (text_alike(text, iv, length, &gone) < length || gone);
}

/// Drops the text of all elements whose bit is set.
/// @return false if memory runs out; nothing has changed then.
bool text_drop(struct text *text, const uint64_t *bits);

/// Reserves what text_append_gone() needs in addition to text_reserve(), for this many elements in
/// total.
bool text_reserve_gone(struct text *text, uint64_t elements);
/// Appends elements without text, at least one and at most text_room(). Memory must be reserved,
/// with one byte for each.
void text_append_gone(struct text *text, uint32_t elements);

/// Reserves memory for `bytes` of restored text at any position, in addition to `appended` bytes
/// after the last element.
/// @return false if memory runs out.
bool text_reserve_fill(struct text *text, uint64_t bytes, uint64_t appended);
/// Restores the text of dropped elements in one page: `length` characters.
void text_fill(struct text *text, uint32_t iv, uint32_t length, struct span utf8);

/// Frees what reservations left in pages with dropped text.
void text_trim(struct text *text);

/// Returns the byte offset of an element in its page, and the number of astral characters before
/// it.
struct text_sample text_seek_gone(const struct text_page *page, uint32_t element,
                                  uint32_t *offset_out);
/// Returns how many of some elements have no text. The page must have such elements.
uint32_t text_count_gone(const struct text_page *page, uint32_t first, uint32_t length);
/// Reserves a total of `bytes` in a page.
bool text_page_reserve(struct text *text, struct text_page *page, uint32_t bytes);
/// Adds samples to a page, unless it has them. Its text so far must be ASCII then.
bool text_page_add_samples(struct text *text, struct text_page *page);

/// Returns the bytes of [iv, iv + length), which must be in one page; only elements with text
/// count. Borrowed until the next append.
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
    if (!SIZE_FIRST && size == length) // ASCII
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
