// SPDX-License-Identifier: MIT
// crdt/text_store.h: counting and finding across pages and samples, compared with a naive count.
#include <string.h>

#include <criterion/criterion.h>

#include "base/bits.h"
#include "crdt/text_store.h"

enum { ELEMENTS = 3 * TEXT_PAGE_ELEMENTS + 500 };

/// Page 0 is ASCII, page 1 turns from ASCII at its 100th element, later ones mix all sizes.
static const char *character(uint32_t iv)
{
    static const char *const sizes[] = {"a", "\xc3\xa9", "\xe2\x82\xac", "\xf0\x9f\x98\x80"};
    return iv < TEXT_PAGE_ELEMENTS + 100 ? "b" : sizes[(iv * 7 + iv / 13) % 4];
}

static void fill(struct text *text)
{
    struct weft_allocator allocator = weft_allocator_libc();
    text_init(text, &allocator);
    for (uint32_t iv = 0, step = 1; iv < ELEMENTS; step = step % 97 + 1) {
        uint8_t bytes[4 * 97];
        uint32_t count = step < text_space(text) ? step : text_space(text);
        size_t size = 0;
        count = count < ELEMENTS - iv ? count : ELEMENTS - iv;
        for (uint32_t i = 0; i < count; i++) {
            size_t one = strlen(character(iv + i));
            memcpy(bytes + size, character(iv + i), one);
            size += one;
        }
        cr_assert(text_reserve(text, count, size));
        text_append(text, (struct span){bytes, size}, count);
        iv += count;
    }
}

/// What a character counts in a unit.
static uint32_t units_of(const char *one, enum weft_unit unit)
{
    return unit == WEFT_SCALARS ? 1
           : unit == WEFT_UTF16 ? 1U + (strlen(one) == 4)
                                : (uint32_t)strlen(one);
}

static void check(const struct text *text, uint32_t iv, uint32_t length)
{
    struct span view = text_view(text, iv, length);
    struct weight weight = text_weigh(text, iv, length);
    for (enum weft_unit unit = 0; unit < 3; unit++) {
        uint32_t units = 0;
        for (uint32_t i = 0; i < length; i++) {
            uint32_t own = units_of(character(iv + i), unit);
            bool exact;
            cr_assert_eq(text_elements(text, unit, iv, length, units, &exact), i);
            cr_assert(exact || i == 0);
            if (own > 1) { // in the middle of a character: what ends before counts
                cr_assert_eq(text_elements(text, unit, iv, length, units + 1, &exact), i);
                cr_assert_not(exact);
            }
            units += own;
        }
        cr_assert_eq(weight.units[unit], units, "unit %d of %u + %u", (int)unit, iv, length);
    }
    for (uint32_t i = 0; i < length; i++) {
        size_t size = strlen(character(iv + i));
        cr_assert(size <= view.size && memcmp(view.data, character(iv + i), size) == 0);
        view = (struct span){view.data + size, view.size - size};
    }
    cr_assert_eq(view.size, 0);
}

Test(text, counts_and_finds_in_every_unit_within_and_across_samples)
{
    struct text text;
    fill(&text);
    cr_assert_eq(text.length, ELEMENTS);
    static const uint32_t lengths[] = {1, 2, 63, 64, 65, 129, 1000};
    for (uint32_t page = 0; page < 4; page++) {
        static const uint32_t offsets[] = {0, 1, 63, 64, 98, 99, 100, 101, 127, 250};
        for (size_t o = 0; o < sizeof offsets / sizeof *offsets; o++) {
            for (size_t l = 0; l < sizeof lengths / sizeof *lengths; l++) {
                uint32_t iv = page * TEXT_PAGE_ELEMENTS + offsets[o];
                if (iv + lengths[l] <= ELEMENTS)
                    check(&text, iv, lengths[l]);
            }
        }
    }
    check(&text, TEXT_PAGE_ELEMENTS - 1, 1);
    check(&text, 2 * TEXT_PAGE_ELEMENTS - 70, 70);
    text_finish(&text);
}

Test(text, a_page_of_ascii_takes_no_more_than_a_page)
{
    enum { ALL = 2 * TEXT_PAGE_ELEMENTS, FIRST = ALL - TEXT_PAGE_ELEMENTS / 4 };
    static uint8_t bytes[TEXT_PAGE_ELEMENTS];
    struct weft_allocator allocator = weft_allocator_libc();
    struct text text;
    memset(bytes, 'a', sizeof(bytes));
    text_init(&text, &allocator);
    cr_assert(text_reserve(&text, FIRST, FIRST)); // as what a delta brings
    for (uint32_t count; text.length < ALL;) {
        count = text.length < FIRST ? FIRST - text.length : 1; // then it is typed on
        count = count < text_space(&text) ? count : text_space(&text);
        cr_assert(text_reserve(&text, count, count));
        text_append(&text, (struct span){bytes, count}, count);
    }
    for (uint32_t i = 0; i < text.page_count; i++)
        cr_assert_eq(text.pages[i].capacity, TEXT_PAGE_ELEMENTS, "page %u has %u", i,
                     text.pages[i].capacity);
    text_finish(&text);
}
