// SPDX-License-Identifier: MIT
// A batch of staged edits. The loop thread fills its memory and the store thread reads it. Then it
// is reused, so that staging usually allocates nothing.
//
//   edit = header | key | value | padding to 8
//
// A large value stays in the buffer that it came in, and the edit has that buffer in its place. A
// batch belongs to one thread at a time. May include: node/ports.h, base/, weft/.
#ifndef WEFT_IO_STORE_BATCH_H
#define WEFT_IO_STORE_BATCH_H

#include <stddef.h>
#include <stdint.h>

#include <weft/memory.h>
#include <weft/status.h>

#include "base/bytes.h"
#include "node/ports.h"

/// A larger batch is refused as WEFT_NO_MEMORY, because no caller needs that much in one
/// transaction.
#define STORE_LMDB_BATCH_BYTES_MAX ((size_t)1 << 30)
/// How much memory a batch may keep for the next use. More is freed.
#define STORE_LMDB_ARENA_BYTES_RETAINED ((size_t)4 << 20)
/// A smaller value is copied rather than taken.
#define STORE_LMDB_TAKEN_BYTES_MIN ((size_t)256 << 10)

struct store_lmdb_batch {
    uint64_t number;               // given by commit()
    bool frees;                    // it frees space, and may use the space reserved for this
    bool erases;                   // it writes STORE_META_ERASED
    uint8_t *bytes;                // owned; the edits, one after the other
    size_t size;                   // size of the edits
    size_t taken;                  // size of the values that are in their own buffers
    size_t capacity;               // allocated bytes
    size_t payload;                // size of keys and values
    size_t value_greatest;         // size of the greatest value
    enum weft_status sticky_error; // not WEFT_OK: the batch will fail with this status
    struct weft_allocator allocator;
};

struct store_lmdb_edit {
    enum store_table table;
    bool removes;
    struct span key;
    struct span value;
};

void store_lmdb_batch_init(struct store_lmdb_batch *batch, const struct weft_allocator *allocator);
void store_lmdb_batch_finish(struct store_lmdb_batch *batch);

/// Empties the batch, so that it can be used again.
void store_lmdb_batch_reset(struct store_lmdb_batch *batch);

/// Copies an edit. With `removes`, ignores the value.
/// @return WEFT_OK or WEFT_NO_MEMORY; the batch is unchanged then.
WEFT_MUST_USE enum weft_status store_lmdb_batch_add(struct store_lmdb_batch *batch,
                                                    enum store_table table, bool removes,
                                                    struct span key, struct span value);

/// Adds a write whose value is not copied. The buffer is taken, and empty afterwards.
/// @return WEFT_OK or WEFT_NO_MEMORY; both are unchanged then.
WEFT_MUST_USE enum weft_status store_lmdb_batch_take(struct store_lmdb_batch *batch,
                                                     enum store_table table, struct span key,
                                                     struct weft_buffer *value);

/// Returns roughly how much the batch writes.
static inline size_t store_lmdb_batch_bytes(const struct store_lmdb_batch *batch)
{
    return batch->size + batch->taken;
}

/// Reads the next edit.
/// @param cursor Start with 0.
/// @return false at the end.
bool store_lmdb_batch_next(struct store_lmdb_batch *batch, size_t *cursor,
                           struct store_lmdb_edit *edit_out);

#endif
