// SPDX-License-Identifier: MIT
// Implements node/basics/epoch_hex.h.
#include "node/basics/epoch_hex.h"

#include "base/hex.h"

void epoch_hex(char hex_out[2 * WIRE_EPOCH_SIZE + 1], const struct weft_epoch *epoch)
{
    uint8_t bytes[WIRE_EPOCH_SIZE];
    wire_epoch_encode(bytes, epoch);
    hex_encode(hex_out, bytes, sizeof(bytes));
    hex_out[2 * sizeof(bytes)] = '\0';
}

bool epoch_from_hex(struct weft_epoch *epoch_out, struct span hex)
{
    uint8_t bytes[WIRE_EPOCH_SIZE];
    if (hex.size != 2 * sizeof(bytes) || !hex_decode(bytes, hex.data, sizeof(bytes)))
        return false;
    *epoch_out = wire_epoch_decode(bytes);
    return true;
}
