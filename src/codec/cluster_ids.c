// SPDX-License-Identifier: MIT
// Implements codec/cluster_ids.h.
#include "codec/cluster_ids.h"

#include <string.h>

#include "codec/pack.h"

void cluster_ids_add(struct cluster_ids *ids, const uint8_t id[CLUSTER_ID_SIZE])
{
    uint32_t at = 0;
    while (at < ids->count && memcmp(ids->items[at], id, CLUSTER_ID_SIZE) < 0)
        at++;
    bool known = at < ids->count && memcmp(ids->items[at], id, CLUSTER_ID_SIZE) == 0;
    if (known || at == CLUSTER_IDS_MAX)
        return;
    if (ids->count < CLUSTER_IDS_MAX)
        ids->count++;
    memmove(ids->items[at + 1], ids->items[at], (ids->count - 1 - at) * sizeof(*ids->items));
    memcpy(ids->items[at], id, CLUSTER_ID_SIZE);
}

bool cluster_ids_merge(struct cluster_ids *ids, const struct cluster_ids *others)
{
    const struct cluster_ids before = *ids;
    for (uint32_t i = 0; i < others->count; i++)
        cluster_ids_add(ids, others->items[i]);
    return !cluster_ids_equal(ids, &before);
}

bool cluster_ids_equal(const struct cluster_ids *a, const struct cluster_ids *b)
{
    return a->count == b->count && memcmp(a->items, b->items, a->count * sizeof(*a->items)) == 0;
}

void cluster_ids_put(struct pack_writer *writer, const struct cluster_ids *ids)
{
    pack_array(writer, ids->count);
    for (uint32_t i = 0; i < ids->count; i++)
        pack_bin(writer, (struct span){ids->items[i], CLUSTER_ID_SIZE});
}

void cluster_ids_read(struct pack_reader *reader, struct cluster_ids *ids)
{
    uint32_t count = pack_read_array(reader);
    for (uint32_t i = 0; i < count && !reader->failed; i++) {
        const uint8_t *id = pack_read_fixed(reader, CLUSTER_ID_SIZE);
        if (id && i < CLUSTER_IDS_MAX)
            cluster_ids_add(ids, id);
    }
}

static void read_ids(struct pack_reader *reader, void *value)
{
    cluster_ids_read(reader, value);
}

static void write_ids(struct pack_writer *writer, const void *value)
{
    cluster_ids_put(writer, value);
}

const struct pack_kind cluster_ids_kind = {read_ids, write_ids};
