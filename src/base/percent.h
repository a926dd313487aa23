// SPDX-License-Identifier: MIT
// Percent-encoding, as in URLs (RFC 3986, 2.1). May include: base/bytes.h, base/hex.h.
#ifndef WEFT_BASE_PERCENT_H
#define WEFT_BASE_PERCENT_H

#include "base/bytes.h"
#include "base/hex.h"

/// @param out At least `encoded.size` bytes.
/// @return false if a percent sign is not followed by two hex digits.
static inline bool percent_decode(uint8_t *out, size_t *size_out, struct span encoded)
{
    size_t size = 0;
    for (size_t i = 0; i < encoded.size; i++) {
        uint8_t c = encoded.data[i];
        if (c == '%') {
            if (encoded.size - i < 3 || !hex_decode(&c, encoded.data + i + 1, 1))
                return false;
            i += 2;
        }
        out[size++] = c;
    }
    *size_out = size;
    return true;
}

#endif
