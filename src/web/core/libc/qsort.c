// SPDX-License-Identifier: MIT
// qsort() as a heapsort. The one in wasi-libc is ten times as large, and brings memcpy() with it.
#include <stdint.h>
#include <stdlib.h>

static void swap(uint8_t *a, uint8_t *b, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        uint8_t byte = a[i];
        a[i] = b[i];
        b[i] = byte;
    }
}

void qsort(void *elements, size_t count, size_t size, int (*compare)(const void *, const void *))
{
    uint8_t *all = elements;
    size_t sorted = 1;
    while (sorted < count && compare(all + (sorted - 1) * size, all + sorted * size) <= 0)
        sorted++;
    if (sorted >= count)
        return; // as most lists here are
    // The heap is [first, count). It grows to the front, and then gives its greatest to the back.
    for (size_t first = count / 2; count > 1;) {
        if (first > 0)
            first--;
        else
            swap(all, all + --count * size, size);
        for (size_t parent = first, child; (child = 2 * parent + 1) < count; parent = child) {
            if (child + 1 < count && compare(all + child * size, all + (child + 1) * size) < 0)
                child++;
            if (compare(all + parent * size, all + child * size) >= 0)
                break;
            swap(all + parent * size, all + child * size, size);
        }
    }
}
