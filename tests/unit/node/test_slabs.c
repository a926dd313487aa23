// SPDX-License-Identifier: MIT
// The slab allocator of node/basics/slabs.h.
#include <criterion/criterion.h>
#include <stdint.h>
#include <string.h>

#include "base/memory.h"
#include "node/basics/slabs.h"

enum { COUNT = 3000, SIZE_MAX_TESTED = 1200 };

static struct memory counted;
static struct slabs slabs;
static struct weft_allocator allocator;
static uint8_t *objects[COUNT];
static size_t sizes[COUNT];

static void start(void)
{
    memory_init(&counted, NULL);
    struct weft_allocator parent = memory_allocator(&counted);
    allocator = slabs_init(&slabs, &parent);
}

TestSuite(slabs, .init = start);

/// Resizes an object, checks that it has kept its bytes, and fills it with its number.
static void resize(size_t i, size_t size)
{
    if (!objects[i] && size == 0)
        return;
    objects[i] = allocator.resize(allocator.context, objects[i], sizes[i], size);
    bool is_sound = (objects[i] != NULL) == (size > 0) && (uintptr_t)objects[i] % 8 == 0;
    for (size_t at = 0; is_sound && at < sizes[i] && at < size; at++)
        is_sound = objects[i][at] == (uint8_t)i;
    if (!is_sound)
        cr_assert_fail("object %zu, from %zu to %zu bytes", i, sizes[i], size);
    sizes[i] = size;
    if (objects[i])
        memset(objects[i], (uint8_t)i, size);
}

Test(slabs, objects_of_all_sizes_keep_their_bytes_and_everything_is_given_back)
{
    for (size_t round = 1; round < 6; round++)
        for (size_t i = 0; i < COUNT; i++)
            resize(i, i % 7 == round ? 0 : (i * round * round + round) % SIZE_MAX_TESTED);
    for (size_t i = 0; i < COUNT; i++)
        resize(i * 7 % COUNT, 0);
    cr_assert_eq(counted.used, 0);
}

Test(slabs, freed_places_are_used_again)
{
    for (size_t i = 0; i < COUNT; i++)
        resize(i, 100);
    size_t used = counted.used;
    cr_assert_lt(used, COUNT * 200);
    for (size_t i = 0; i < COUNT; i += 2)
        resize(i, 0);
    for (size_t i = 0; i < COUNT; i += 2)
        resize(i, 110);
    cr_assert_eq(counted.used, used);
    for (size_t i = 0; i < COUNT; i++)
        resize(i, 0);
}
