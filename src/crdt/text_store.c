// SPDX-License-Identifier: MIT
// Implements the text store.
#include "crdt/text_store.h"

enum {
    ELEMENT_MASK = TEXT_PAGE_ELEMENTS - 1,
    PAGE_CAPACITY_MIN = 64, // bytes
    CHARACTER_SIZE_MAX = 4, // bytes
    SAMPLE_MASK = (1 << TEXT_SAMPLE_SHIFT) - 1,
    WALK_ELEMENTS_MAX = 32, // a search from a sample reads this many on average
};

void text_init(struct text *text, const struct weft_allocator *allocator)
{
    *text = (struct text){.allocator = *allocator};
}

static void page_finish(struct text *text, struct text_page *page)
{
    memory_free(&text->allocator, page->data, page->capacity);
    memory_free(&text->allocator, page->samples,
                page->samples ? TEXT_SAMPLES * sizeof(page->samples[0]) : 0);
}

void text_finish(struct text *text)
{
    for (uint32_t i = 0; i < text->page_count; i++)
        page_finish(text, &text->pages[i]);
    memory_free(&text->allocator, text->pages, text->pages_capacity * sizeof(text->pages[0]));
    text_init(text, &text->allocator);
}

static bool page_resize(struct text *text, struct text_page *page, uint32_t capacity)
{
    uint8_t *data =
        text->allocator.resize(text->allocator.context, page->data, page->capacity, capacity);
    if (!data)
        return false;
    page->data = data;
    page->capacity = capacity;
    return true;
}

// Reserves space for `bytes` in total. A page that is almost full gets only what it needs. Every
// page after the first gets its full size as soon as it grows: copying it again and again would
// make some edits of a large document many times slower than others.
static bool page_reserve(struct text *text, struct text_page *page, uint32_t bytes)
{
    if (bytes <= page->capacity)
        return true;
    uint32_t wanted = page->capacity + page->capacity / 2;
    if (wanted < PAGE_CAPACITY_MIN)
        wanted = PAGE_CAPACITY_MIN;
    bool later = page != text->pages && page->capacity > 0;
    if ((later && wanted < TEXT_PAGE_ELEMENTS) ||
        (text_page_is_ascii(page) && wanted > TEXT_PAGE_ELEMENTS))
        wanted = TEXT_PAGE_ELEMENTS;
    if (wanted < bytes)
        wanted = bytes;
    return page_resize(text, page, wanted);
}

// Adds samples to a page whose text so far is ASCII.
static bool page_add_samples(struct text *text, struct text_page *page)
{
    if (page->samples)
        return true;
    page->samples = memory_alloc(&text->allocator, TEXT_SAMPLES * sizeof(page->samples[0]));
    if (!page->samples)
        return false;
    for (uint32_t i = 0; i << TEXT_SAMPLE_SHIFT < page->elements; i++)
        page->samples[i] = (struct text_sample){.offset = (uint16_t)(i << TEXT_SAMPLE_SHIFT)};
    return true;
}

bool text_grow(struct text *text, uint64_t elements, uint64_t bytes)
{
    if (elements == 0)
        return true;
    if (bytes > UINT32_MAX - text->bytes)
        return false;
    uint64_t more = bytes - elements; // bytes beyond one per character
    uint32_t index = text->length >> TEXT_PAGE_SHIFT;
    uint64_t pages = ((text->length + elements + ELEMENT_MASK) >> TEXT_PAGE_SHIFT);
    if (!memory_grow(&text->allocator, (void **)&text->pages, &text->pages_capacity, pages,
                     sizeof(text->pages[0])))
        return false;
    while (text->page_count < pages)
        text->pages[text->page_count++] = (struct text_page){0};
    uint64_t room = text_space(text);
    for (uint64_t left = elements; left > 0; index++) {
        struct text_page *page = &text->pages[index];
        uint64_t here = left < room ? left : room;
        uint64_t size = here + more;
        if (size > here * CHARACTER_SIZE_MAX)
            size = here * CHARACTER_SIZE_MAX;
        if (!page_reserve(text, page, page->size + (uint32_t)size))
            return false;
        if (more > 0 && !page_add_samples(text, page))
            return false;
        left -= here;
        room = TEXT_PAGE_ELEMENTS;
    }
    return true;
}

void text_trim(struct text *text)
{
    for (uint32_t i = 0; i < text->length >> TEXT_PAGE_SHIFT; i++) {
        struct text_page *page = &text->pages[i];
        if (page->capacity > page->size)
            (void)page_resize(text, page, page->size); // a failure only wastes memory
    }
}

void text_take_ascii(struct text *text, uint32_t elements)
{
    assert(text->length == 0);
    for (uint32_t left = elements; left > 0;) {
        struct text_page *page = text_page(text, text->length);
        uint32_t here = left < TEXT_PAGE_ELEMENTS ? left : TEXT_PAGE_ELEMENTS;
        assert(here <= page->capacity && !page->samples);
        page->size = here;
        page->elements = here;
        text->length += here;
        left -= here;
    }
    text->bytes = elements;
}

static void page_set_sample(struct text_page *page, uint32_t element, uint32_t offset)
{
    page->samples[element >> TEXT_SAMPLE_SHIFT] = (struct text_sample){
        .offset = (uint16_t)offset,
        .astral = (uint16_t)page->astral,
    };
}

// Adds samples for new elements. Every 64th element begins a sample; characters past U+FFFF are
// counted.
void text_index(struct text *text, uint32_t elements, uint32_t size)
{
    struct text_page *page = text_page(text, text->length);
    uint32_t element = page->elements;
    uint32_t end = element + elements;
    uint32_t offset = page->size;
    if (size == elements) { // ASCII
        for (uint32_t i = (element + SAMPLE_MASK) & ~(uint32_t)SAMPLE_MASK; i < end;
             i += SAMPLE_MASK + 1)
            page_set_sample(page, i, offset + (i - element));
        return;
    }
    uint32_t astral = page->astral;
    while (element < end) {
        if ((element & SAMPLE_MASK) == 0)
            page_set_sample(page, element, offset);
        uint32_t next = (element | SAMPLE_MASK) + 1;
        uint32_t count = (next < end ? next : end) - element;
        struct utf8_extent extent = utf8_measure(page->data + offset, count);
        page->astral += (uint32_t)extent.astral;
        offset += (uint32_t)extent.size;
        element += count;
    }
    text->astral += page->astral - astral;
}

// Finds the byte offset of an element in its page, and the number of characters past U+FFFF before
// it.
static struct text_sample page_seek(const struct text_page *page, uint32_t element,
                                    uint32_t *offset_out)
{
    if (text_page_is_ascii(page)) {
        *offset_out = element;
        return (struct text_sample){0};
    }
    if (element == page->elements) {
        *offset_out = page->size;
        return (struct text_sample){.astral = (uint16_t)page->astral};
    }
    uint32_t sample = element >> TEXT_SAMPLE_SHIFT;
    struct text_sample at = page->samples[sample];
    uint32_t offset = at.offset;
    uint32_t first = sample << TEXT_SAMPLE_SHIFT;
    uint32_t next = first + SAMPLE_MASK + 1;
    bool last = next >= page->elements;
    uint32_t end = last ? page->size : page->samples[sample + 1].offset;
    uint32_t elements = last ? page->elements - first : SAMPLE_MASK + 1;
    if (end - offset == elements) { // only ASCII from this sample to the next
        *offset_out = offset + (element - first);
        return at;
    }
    struct utf8_extent before = utf8_measure(page->data + offset, element - first);
    *offset_out = offset + (uint32_t)before.size;
    at.astral += (uint16_t)before.astral;
    return at;
}

// Measures the elements [first, first + length) of a page, and finds their byte offset.
static struct utf8_extent page_measure(const struct text_page *page, uint32_t first,
                                       uint32_t length, uint32_t *offset_out)
{
    struct text_sample from = page_seek(page, first, offset_out);
    if (length <= WALK_ELEMENTS_MAX)
        return utf8_measure(page->data + *offset_out, length);
    uint32_t end;
    struct text_sample to = page_seek(page, first + length, &end);
    return (struct utf8_extent){end - *offset_out, (uint16_t)(to.astral - from.astral)};
}

struct span text_view(const struct text *text, uint32_t iv, uint32_t length)
{
    const struct text_page *page = text_page(text, iv);
    uint32_t first = iv & ELEMENT_MASK;
    if (text_page_is_ascii(page))
        return (struct span){.data = page->data + first, .size = length};
    uint32_t offset;
    size_t size = page_measure(page, first, length, &offset).size;
    return (struct span){.data = page->data + offset, .size = size};
}

// Returns whether the samples show that elements [first, first + length) are all ASCII.
static bool is_plainly_ascii(const struct text_page *page, uint32_t first, uint32_t length)
{
    uint32_t before = first >> TEXT_SAMPLE_SHIFT;
    uint32_t after = (first + length + SAMPLE_MASK) >> TEXT_SAMPLE_SHIFT;
    return after << TEXT_SAMPLE_SHIFT < page->elements &&
           (uint32_t)(page->samples[after].offset - page->samples[before].offset) ==
               (after - before) << TEXT_SAMPLE_SHIFT;
}

struct weight text_weigh_indexed(const struct text_page *page, uint32_t first, uint32_t length)
{
    if (is_plainly_ascii(page, first, length))
        return (struct weight){{length, length, length}};
    uint32_t offset;
    struct utf8_extent extent = page_measure(page, first, length, &offset);
    struct weight weight;
    weight.units[WEFT_SCALARS] = length;
    weight.units[WEFT_UTF8] = (uint32_t)extent.size;
    weight.units[WEFT_UTF16] = length + (uint32_t)extent.astral;
    return weight;
}

uint32_t text_elements(const struct text *text, enum weft_unit unit, uint32_t iv, uint32_t length,
                       uint32_t units, bool *exact_out)
{
    // Finds the greatest count whose weight is at most `units`, by bisection with text_weigh().
    uint32_t low = 0;
    uint32_t high = length;
    if (unit == WEFT_SCALARS) {
        *exact_out = true;
        return units;
    }
    while (low < high) {
        uint32_t middle = low + (high - low + 1) / 2;
        if (text_weigh(text, iv, middle).units[unit] <= units)
            low = middle;
        else
            high = middle - 1;
    }
    *exact_out = text_weigh(text, iv, low).units[unit] == units;
    return low;
}
