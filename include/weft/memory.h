// SPDX-License-Identifier: MIT
// Allocators, and the growable buffer through which libweft returns bytes.
#ifndef WEFT_MEMORY_H
#define WEFT_MEMORY_H

#include <stddef.h>
#include <stdint.h>

#include <weft/status.h>

#ifdef __cplusplus
extern "C" {
#endif

/// An allocator. Each object uses the one that it was created with; there is no global state.
///
/// `resize` allocates if `old` is NULL (`old_size` is then 0) and frees if `new_size` is 0.
/// `old_size` is always correct. If `resize` returns NULL for `new_size` > 0, the library reports
/// WEFT_NO_MEMORY.
struct weft_allocator {
    void *context;
    void *(*resize)(void *context, void *old, size_t old_size, size_t new_size);
};

/// Returns the allocator of the C library.
WEFT_API struct weft_allocator weft_allocator_libc(void);

/// A growable buffer. Reuse it across calls to avoid allocations.
///
/// The caller owns it: call weft_buffer_init() first and weft_buffer_finish() last. Functions that
/// take a buffer append to it; if they fail, its contents are unchanged.
struct weft_buffer {
    uint8_t *data;   // NULL while capacity is 0
    size_t size;     // bytes in use
    size_t capacity; // bytes allocated
    struct weft_allocator allocator;
};

/// Initialises an empty buffer without allocating anything.
/// @param allocator Copied; NULL means weft_allocator_libc().
WEFT_API void weft_buffer_init(struct weft_buffer *buffer, const struct weft_allocator *allocator);
/// Frees the contents. The buffer can be used again.
WEFT_API void weft_buffer_finish(struct weft_buffer *buffer);
/// Allocates enough memory for `extra` more bytes.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_API WEFT_MUST_USE enum weft_status weft_buffer_reserve(struct weft_buffer *buffer,
                                                            size_t extra);
/// Appends `size` bytes.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_API WEFT_MUST_USE enum weft_status weft_buffer_append(struct weft_buffer *buffer,
                                                           const void *bytes, size_t size);

#ifdef __cplusplus
}
#endif

#endif
