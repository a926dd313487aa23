// SPDX-License-Identifier: MIT
// Tests base/list.h against an array.
#include <string.h>

#include <criterion/criterion.h>

#include "base/list.h"

#define ITEMS 4

struct item {
    int number;
    struct list_node link;
};

static void expect(const struct list *list, const int *numbers, int count)
{
    struct list_node *forward = list->first;
    struct list_node *backward = list->last;
    for (int i = 0; i < count; i++, forward = forward->next, backward = backward->previous) {
        cr_assert_eq(LIST_ITEM(forward, struct item, link)->number, numbers[i]);
        cr_assert_eq(LIST_ITEM(backward, struct item, link)->number, numbers[count - 1 - i]);
    }
    cr_assert_null(LIST_ITEM(forward, struct item, link));
    cr_assert_null(backward);
    cr_assert_eq(list_is_empty(list), count == 0);
}

/// Takes six steps, one for each digit of `steps`. A step adds its item, or removes it.
/// @param fronts Bit n: step n adds at the front.
static void follow(int steps, int fronts)
{
    struct item items[ITEMS] = {{.number = 0}, {.number = 1}, {.number = 2}, {.number = 3}};
    struct list list = {0};
    int numbers[ITEMS + 1];
    int count = 0;
    for (int step = 0; step < 6; step++, steps /= ITEMS) {
        struct item *item = &items[steps % ITEMS];
        int at = 0;
        while (at < count && numbers[at] != item->number)
            at++;
        cr_assert_eq(list_has(&list, &item->link), at < count);
        list_remove(&list, &item->link);
        if (at < count) {
            memmove(&numbers[at], &numbers[at + 1], (size_t)(--count - at) * sizeof(numbers[0]));
        } else if (fronts >> step & 1) {
            list_prepend(&list, &item->link);
            memmove(&numbers[1], &numbers[0], (size_t)count++ * sizeof(numbers[0]));
            numbers[0] = item->number;
        } else {
            list_append(&list, &item->link);
            numbers[count++] = item->number;
        }
        expect(&list, numbers, count);
    }
    for (int i = 0; i < count; i++)
        cr_assert_eq(list_pop(&list), &items[numbers[i]].link);
    cr_assert_null(list_pop(&list));
}

Test(list, keeps_its_order_through_every_sequence_of_six_changes)
{
    for (int steps = 0; steps < ITEMS * ITEMS * ITEMS * ITEMS * ITEMS * ITEMS; steps++)
        follow(steps, 0);
}

Test(list, keeps_its_order_when_items_are_added_at_both_ends)
{
    for (int steps = 0; steps < ITEMS * ITEMS * ITEMS * ITEMS; steps++)
        for (int fronts = 1; fronts < 16; fronts++)
            follow(steps, fronts);
}
