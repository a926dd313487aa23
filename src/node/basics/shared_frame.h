// SPDX-License-Identifier: MIT
// A message for many receivers: encoded once, shared by reference count, never copied.
//
//   | headroom 10 | payload ... |
//        ^ io writes the WebSocket header in front of the payload, once for all receivers
//
// One thread owns all frames of a node, so the count is a plain integer.
#ifndef WEFT_NODE_SHARED_FRAME_H
#define WEFT_NODE_SHARED_FRAME_H

#include <stddef.h>
#include <stdint.h>

#include <weft/memory.h>
#include <weft/status.h>

#define FRAME_HEADROOM 10 // the longest header that a server sends (RFC 6455, 5.2)
// In `by`, this marks a SYNC_POINT. Any later frame makes it outdated.
#define FRAME_SYNC_POINT UINT64_MAX

struct frame {
    struct weft_allocator allocator;
    uint32_t references;
    uint64_t by;         // serial of the subscription that sent everything in it; 0: none
    uint32_t size;       // payload bytes
    uint8_t header_size; // size of the header in front of the payload; 0: io has not written it yet
    uint8_t bytes[];     // FRAME_HEADROOM, then the payload
};

/// Creates a frame with one reference and space for `size` bytes of payload.
/// @return NULL if memory runs out.
struct frame *frame_create(const struct weft_allocator *allocator, uint32_t size);
/// Adds a reference.
/// @return The frame.
struct frame *frame_retain(struct frame *frame);
/// Removes a reference, and frees the frame with the last one. NULL is allowed.
void frame_release(struct frame *frame);
static inline uint8_t *frame_payload(struct frame *frame)
{
    return frame->bytes + FRAME_HEADROOM;
}

#endif
