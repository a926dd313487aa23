// SPDX-License-Identifier: MIT
// Hexadecimal digits, two per byte, upper or lower case. Includes nothing of weft.
#ifndef WEFT_BASE_HEX_H
#define WEFT_BASE_HEX_H

#include <stddef.h>
#include <stdint.h>

/// Returns the value of a digit, or -1.
static inline int hex_digit(uint8_t c)
{
    return c >= '0' && c <= '9'   ? c - '0'
           : c >= 'a' && c <= 'f' ? c - 'a' + 10
           : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                  : -1;
}

/// Writes two lower-case digits for each byte, and no NUL.
static inline void hex_encode(void *digits_out, const void *bytes, size_t size)
{
    static const char digits[] = "0123456789abcdef";
    const uint8_t *from = bytes;
    char *to = digits_out;
    for (size_t i = 0; i < size; i++) {
        to[2 * i] = digits[from[i] >> 4];
        to[2 * i + 1] = digits[from[i] & 15];
    }
}

/// Reads `size` bytes from twice as many characters.
/// @return false if one of them is not a digit.
static inline bool hex_decode(uint8_t *bytes_out, const void *digits, size_t size)
{
    const uint8_t *at = digits;
    for (size_t i = 0; i < size; i++) {
        int high = hex_digit(at[2 * i]);
        int low = hex_digit(at[2 * i + 1]);
        if (high < 0 || low < 0)
            return false;
        bytes_out[i] = (uint8_t)(high << 4 | low);
    }
    return true;
}

#endif
