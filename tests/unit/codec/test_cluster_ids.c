// SPDX-License-Identifier: MIT
// Sets of cluster ids: all nodes get the same set, in whatever order the sets are merged.
#include <string.h>

#include <criterion/criterion.h>

#include "codec/cluster_ids.h"
#include "codec/pack.h"

/// The id that was made as the n-th one.
static void add(struct cluster_ids *ids, uint8_t n)
{
    cluster_ids_add(ids, (const uint8_t[CLUSTER_ID_SIZE]){1, n});
}

Test(cluster_ids, a_set_ignores_insertion_order_and_keeps_the_oldest_ids)
{
    struct cluster_ids up = {0}, down = {0}, halves[2] = {{0}, {0}};
    for (uint8_t n = 0; n < 100; n++) {
        add(&up, n);
        add(&down, 99 - n);
        add(&halves[n % 2], 99 - n);
        add(&halves[n % 2], 99 - n);
    }
    cr_assert_eq(up.count, CLUSTER_IDS_MAX);
    for (uint8_t n = 0; n < CLUSTER_IDS_MAX; n++)
        cr_assert_eq(up.items[n][1], n);
    cr_assert(cluster_ids_equal(&up, &down));
    cr_assert(cluster_ids_merge(&halves[0], &halves[1]));
    cr_assert(cluster_ids_equal(&up, &halves[0]));
    cr_assert_not(cluster_ids_merge(&up, &down));
}

static enum weft_status read(struct cluster_ids *ids_out, const void *bytes, size_t size)
{
    struct pack_reader reader = pack_reader_of((struct span){bytes, size});
    *ids_out = (struct cluster_ids){0};
    cluster_ids_read(&reader, ids_out);
    return reader.failed || pack_left(&reader) > 0 ? WEFT_MALFORMED : WEFT_OK;
}

Test(cluster_ids, a_received_list_may_have_any_length_and_order)
{
    uint8_t bytes[3 + 1000 * (2 + CLUSTER_ID_SIZE)] = {0xdc, 1000 >> 8, 1000 & 255};
    struct cluster_ids ids;
    for (size_t i = 0; i < 1000; i++) {
        uint8_t *item = bytes + 3 + i * (2 + CLUSTER_ID_SIZE);
        memcpy(item, (const uint8_t[]){0xc4, CLUSTER_ID_SIZE, (uint8_t)(255 - i)}, 3);
    }
    cr_assert_eq(read(&ids, bytes, sizeof bytes), WEFT_OK);
    cr_assert_eq(ids.count, CLUSTER_IDS_MAX);
    cr_assert_lt(memcmp(ids.items[0], ids.items[1], CLUSTER_ID_SIZE), 0);
    for (size_t size = 0; size < 100; size++)
        cr_assert_eq(read(&ids, bytes, size), WEFT_MALFORMED);
    bytes[4]--; // an id that is too short
    cr_assert_eq(read(&ids, bytes, sizeof bytes), WEFT_MALFORMED);
}
