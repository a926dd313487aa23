// SPDX-License-Identifier: MIT
// Epochs as people and URLs write them: the hex digits of their 24 bytes. May include: base/,
// codec/, weft/.
#ifndef WEFT_NODE_EPOCH_HEX_H
#define WEFT_NODE_EPOCH_HEX_H

#include "base/bytes.h"
#include "codec/wire.h"

/// Writes an epoch in lower case, with a terminating NUL.
void epoch_hex(char hex_out[2 * WIRE_EPOCH_SIZE + 1], const struct weft_epoch *epoch);
/// Parses the hex digits of an epoch.
/// @return false unless `hex` is exactly 2 * WIRE_EPOCH_SIZE of them.
bool epoch_from_hex(struct weft_epoch *epoch_out, struct span hex);

#endif
