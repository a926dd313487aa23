// SPDX-License-Identifier: MIT
// Implements base/fold.h.
#include "base/fold.h"

#include <stdint.h>

#include "base/utf8.h"

/// Returns the small letter of a character of two bytes.
static uint32_t fold_two(uint32_t c)
{
    if ((c >= 0xc0 && c <= 0xde && c != 0xd7) || (c >= 0x391 && c <= 0x3ab) ||
        (c >= 0x410 && c <= 0x42f))
        return c + 0x20;
    if (c >= 0x400 && c <= 0x40f)
        return c + 0x50;
    if ((c >= 0x100 && c <= 0x137) || (c >= 0x14a && c <= 0x177))
        return c | 1; // in pairs, the capital letter first
    if ((c >= 0x139 && c <= 0x148) || (c >= 0x179 && c <= 0x17e))
        return c + (c & 1);
    return c;
}

void fold_text(uint8_t *out, struct span text)
{
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        out[i] = c >= 'A' && c <= 'Z' ? c + 0x20 : c;
        if (c < 0xc0 || c >= 0xe0 || i + 1 == text.size)
            continue; // longer characters have no small letters here
        uint32_t folded = fold_two((c & 0x1fU) << 6 | (text.data[i + 1] & 0x3fU));
        out[i++] = (uint8_t)(0xc0 | folded >> 6);
        out[i] = (uint8_t)(0x80 | (folded & 0x3f));
    }
}

// The Latin letters of two ranges without their accents; '.' for other characters.
static const char latin_from_c0[] =
    "aaaaaa.ceeeeiiiidnooooo.ouuuuy..aaaaaa.ceeeeiiiidnooooo.ouuuuy.yaaaaaaccccccccddddeeeeee"
    "eeeegggggggghhhhiiiiiiiiii..jjkk.llllllllllnnnnnn...oooooo..rrrrrrssssssssttttttuuuuuuuu"
    "uuuuwwyyyzzzzzzs................................oo.............uu......................."
    ".....aaiioouuuuuuuuuu.aaaa....ggkkoooo..j...gg..nnaa....aaaaeeeeiiiioooorrrruuuusstt";
static const char latin_from_1e00[] =
    "aabbbbbbccddddddddddeeeeeeeeeeffgghhhhhhhhhhiiiikkkkkkllllllllmmmmmmnnnnnnnnoooooooopppp"
    "rrrrrrrrssssssssssttttttttuuuuuuuuuuvvvvwwwwwwwwwwxxxxyyzzzzzzhtwy......aaaaaaaaaaaaaaaa"
    "aaaaaaaaeeeeeeeeeeeeeeeeiiiioooooooooooooooooooooooouuuuuuuuuuuuuuyyyyyyyy";

/// Returns the letter that a search does not distinguish from `c`; 0 for a mark that it ignores.
static uint32_t plain_letter(uint32_t c)
{
    static const uint16_t pairs[][2] = {
        {0x386, 0x3b1}, {0x388, 0x3b5}, {0x389, 0x3b7}, {0x38a, 0x3b9}, {0x38c, 0x3bf},
        {0x38e, 0x3c5}, {0x38f, 0x3c9}, {0x390, 0x3b9}, {0x3ac, 0x3b1}, {0x3ad, 0x3b5},
        {0x3ae, 0x3b7}, {0x3af, 0x3b9}, {0x3b0, 0x3c5}, {0x3c2, 0x3c3}, {0x3ca, 0x3b9},
        {0x3cb, 0x3c5}, {0x3cc, 0x3bf}, {0x3cd, 0x3c5}, {0x3ce, 0x3c9}, {0x451, 0x435}};
    char latin = '.';
    if (c >= 0xc0 && c - 0xc0 < sizeof(latin_from_c0) - 1)
        latin = latin_from_c0[c - 0xc0];
    else if (c >= 0x1e00 && c - 0x1e00 < sizeof(latin_from_1e00) - 1)
        latin = latin_from_1e00[c - 0x1e00];
    if (latin != '.')
        return (uint32_t)latin;
    // Combining accents, Hebrew points and Arabic vowel signs.
    if ((c >= 0x300 && c <= 0x36f) || (c >= 0x591 && c <= 0x5c7 && c != 0x5be) ||
        (c >= 0x64b && c <= 0x652))
        return 0;
    if (c >= 0xff01 && c <= 0xff5e) // ASCII at full width
        c -= 0xff00 - 0x20;
    c = c >= 'A' && c <= 'Z' ? c + 0x20 : fold_two(c);
    for (size_t i = 0; c >= pairs[0][0] && i < sizeof(pairs) / sizeof(pairs[0]); i++)
        if (pairs[i][0] == c)
            return pairs[i][1];
    return c;
}

size_t fold_for_search(uint8_t *out, struct span text)
{
    size_t size = 0;
    for (size_t at = 0, step; at < text.size; at += step) {
        step = utf8_lead_size(text.data[at]);
        if (step > text.size - at)
            break;
        uint32_t c = plain_letter(utf8_decode(text.data + at));
        if (c == 0xdf && step == 2) { // the sharp s
            out[size++] = 's';
            out[size++] = 's';
        } else if (c >= 0x800 || (c >= 0x80 && step == 1)) {
            memcpy(out + size, text.data + at, step);
            size += step;
        } else if (c >= 0x80) {
            out[size++] = (uint8_t)(0xc0 | c >> 6);
            out[size++] = (uint8_t)(0x80 | (c & 0x3f));
        } else if (c > 0) {
            out[size++] = (uint8_t)c;
        }
    }
    return size;
}
