// SPDX-License-Identifier: MIT
// A batch of staged edits; see batch.h.
#include "io/store/batch.h"

#include <assert.h>
#include <string.h>

#include "io/store/record.h"

struct edit_header {
    uint64_t value_size;
    uint16_t key_size;
    uint8_t table;
    uint8_t removes;
    uint8_t padding[4];
};

static_assert(sizeof(struct edit_header) == 16, "edits stay aligned to 8 bytes");

static const size_t arena_bytes_first = (size_t)64 << 10;

static size_t edit_size(size_t key_size, size_t value_size)
{
    size_t size = sizeof(struct edit_header) + key_size + STORE_LMDB_CHECKSUM_BYTES + value_size;
    return (size + 7) & ~(size_t)7;
}

void store_lmdb_batch_init(struct store_lmdb_batch *batch, const struct weft_allocator *allocator)
{
    *batch = (struct store_lmdb_batch){.allocator = *allocator};
}

static void arena_free(struct store_lmdb_batch *batch)
{
    if (batch->bytes)
        batch->allocator.resize(batch->allocator.context, batch->bytes, batch->capacity, 0);
    batch->bytes = NULL;
    batch->capacity = 0;
}

void store_lmdb_batch_finish(struct store_lmdb_batch *batch)
{
    arena_free(batch);
    *batch = (struct store_lmdb_batch){.allocator = batch->allocator};
}

void store_lmdb_batch_reset(struct store_lmdb_batch *batch)
{
    batch->number = 0;
    batch->frees = false;
    batch->erases = false;
    batch->size = 0;
    batch->payload = 0;
    batch->value_greatest = 0;
    batch->doomed = WEFT_OK;
    if (batch->capacity > STORE_LMDB_ARENA_BYTES_RETAINED)
        arena_free(batch);
}

static enum weft_status arena_reserve(struct store_lmdb_batch *batch, size_t extra)
{
    size_t needed = batch->size + extra;
    if (needed <= batch->capacity)
        return WEFT_OK;
    if (needed > STORE_LMDB_BATCH_BYTES_MAX)
        return WEFT_NO_MEMORY;
    size_t capacity = batch->capacity > 0 ? batch->capacity : arena_bytes_first;
    while (capacity < needed)
        capacity *= 2;
    void *bytes =
        batch->allocator.resize(batch->allocator.context, batch->bytes, batch->capacity, capacity);
    if (!bytes)
        return WEFT_NO_MEMORY;
    batch->bytes = bytes;
    batch->capacity = capacity;
    return WEFT_OK;
}

enum weft_status store_lmdb_batch_add(struct store_lmdb_batch *batch, enum store_table table,
                                      bool removes, struct span key, struct span value)
{
    assert(table < STORE_TABLE_COUNT);
    assert(key.size > 0 && key.size <= STORE_LMDB_KEY_BYTES_MAX);
    if (removes)
        value = (struct span){NULL, 0};
    if (value.size > STORE_LMDB_BATCH_BYTES_MAX)
        return WEFT_NO_MEMORY;
    size_t size = edit_size(key.size, value.size);
    enum weft_status status = arena_reserve(batch, size);
    if (status != WEFT_OK)
        return status;

    uint8_t *at = batch->bytes + batch->size;
    struct edit_header header = {value.size, (uint16_t)key.size, (uint8_t)table, removes, {0}};
    memcpy(at, &header, sizeof(header));
    at += sizeof(header);
    memcpy(at, key.data, key.size);
    at += key.size + STORE_LMDB_CHECKSUM_BYTES;
    if (value.size > 0)
        memcpy(at, value.data, value.size);
    batch->size += size;
    batch->payload += key.size + value.size;
    if (value.size > batch->value_greatest)
        batch->value_greatest = value.size;
    return WEFT_OK;
}

bool store_lmdb_batch_next(struct store_lmdb_batch *batch, size_t *cursor,
                           struct store_lmdb_edit *edit_out)
{
    assert(*cursor <= batch->size);
    if (*cursor == batch->size)
        return false;
    uint8_t *at = batch->bytes + *cursor;
    struct edit_header header;
    memcpy(&header, at, sizeof(header));
    uint8_t *key = at + sizeof(header);
    uint8_t *frame = key + header.key_size;
    *edit_out = (struct store_lmdb_edit){
        .table = (enum store_table)header.table,
        .removes = header.removes != 0,
        .key = {key, header.key_size},
        .frame = frame,
        .value = {frame + STORE_LMDB_CHECKSUM_BYTES, header.value_size},
    };
    *cursor += edit_size(header.key_size, header.value_size);
    return true;
}
