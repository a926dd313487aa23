// SPDX-License-Identifier: MIT
// What an edge must know to accept clients as its node would.
//
//   | flags u8 | frame_bytes_max u32 | allowed origins | "" | the cluster's pages |
//
// Origins and pages are texts that end with a NUL.
// May include: base/, weft/, io/http/origin.h.
#ifndef WEFT_IO_EDGE_SETTINGS_H
#define WEFT_IO_EDGE_SETTINGS_H

#include <stdint.h>

#include <weft/memory.h>
#include <weft/status.h>

#include "base/bytes.h"
#include "io/http/origin.h"

#define EDGE_ORIGINS_MAX 64U            // allowed ones
#define EDGE_SETTINGS_BYTES (64U << 10) // pages that no longer fit are left out

struct edge_settings {
    bool draining;    // only HTTP may answer new connections
    bool is_refusing; // the same, for those from a proxy
    uint32_t frame_bytes_max;
    struct http_origins origins; // borrows from this struct, so it must not move
    const char *allowed[EDGE_ORIGINS_MAX];
    const char *pages;
    char texts[EDGE_SETTINGS_BYTES];
};

/// Appends settings.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status edge_settings_encode(struct weft_buffer *out,
                                                    const struct http_origins *origins,
                                                    uint32_t frame_bytes_max, bool draining);
/// @return false if the bytes are no settings; `settings` is unchanged then.
bool edge_settings_decode(struct edge_settings *settings, struct span bytes);

#endif
