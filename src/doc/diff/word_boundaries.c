// SPDX-License-Identifier: MIT
// Implements doc/diff/word_boundaries.h.
#include "doc/diff/word_boundaries.h"

#include <string.h>

#include "base/utf8.h"

enum kind {
    OTHER,
    LETTER,    // also a digit, an accent, an emoji or katakana
    IDEOGRAPH, // a word by itself
    JOINER,    // belongs to a word between two letters
};

/// The characters beyond ASCII that are no letters, in ascending order.
static const struct {
    uint32_t first, last;
    enum kind kind;
} ranges[] = {
    {0x80, 0xa9, OTHER},           {0xab, 0xb1, OTHER},         {0xbb, 0xbb, OTHER},
    {0xbf, 0xbf, OTHER},           {0x2000, 0x200b, OTHER},     {0x2010, 0x2011, JOINER},
    {0x2012, 0x2018, OTHER},       {0x2019, 0x2019, JOINER},    {0x201a, 0x206f, OTHER},
    {0x2e80, 0x2fff, IDEOGRAPH},   {0x3000, 0x303f, OTHER},     {0x3040, 0x309f, IDEOGRAPH},
    {0x30fb, 0x30fb, OTHER},       {0x3100, 0x9fff, IDEOGRAPH}, {0xf900, 0xfaff, IDEOGRAPH},
    {0xfeff, 0xff0f, OTHER},       {0xff1a, 0xff20, OTHER},     {0xfff9, 0xfffc, OTHER},
    {0x20000, 0x3ffff, IDEOGRAPH},
};

// Ideographs that are digits, and those that belong to the number before them in a date or a time.
#define NUMERALS "〇零一二两三四五六七八九十百千万萬亿億"
#define UNITS "年月日时時点分"
// Spaces that group the digits of a number: U+00A0, U+2009 and U+202F.
#define GROUP_SPACES "\u00a0\u2009\u202f"

/// Returns whether the character at a position is one of several.
static bool is_among(struct span text, size_t at, const char *characters)
{
    char character[5] = "";
    memcpy(character, text.data + at, utf8_lead_size(text.data[at]));
    return text.data[at] >= 0x80 && strstr(characters, character);
}

static bool is_ascii_letter(uint32_t c)
{
    return ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || words_is_digit((uint8_t)c);
}

static enum kind kind_at(struct span text, size_t at)
{
    if (at >= text.size)
        return OTHER;
    uint32_t c = utf8_decode(text.data + at);
    if (c < 0x80) {
        if (is_ascii_letter(c))
            return LETTER;
        return c > ' ' && memchr("-./:'_@", (int)c, 7) ? JOINER : OTHER;
    }
    if (c >= 0x3007 && c <= 0x9fff && is_among(text, at, NUMERALS))
        return LETTER;
    for (size_t i = 0; i < sizeof(ranges) / sizeof(ranges[0]) && ranges[i].first <= c; i++)
        if (c <= ranges[i].last)
            return ranges[i].kind;
    return LETTER;
}

static size_t previous(struct span text, size_t at)
{
    do
        at--;
    while ((text.data[at] & 0xc0) == 0x80);
    return at;
}

/// Returns whether the character at a position forms a word with its neighbours of this sort.
static bool connects(struct span text, size_t at)
{
    enum kind kind = kind_at(text, at);
    if (kind == LETTER || at >= text.size)
        return kind == LETTER;
    uint8_t byte = text.data[at];
    size_t next = at + utf8_lead_size(byte);
    bool follows_digit = at > 0 && words_is_digit(text.data[at - 1]);
    if (kind == IDEOGRAPH)
        return follows_digit && is_among(text, at, UNITS);
    if (next < text.size && words_is_digit(text.data[next]) &&
        (byte == '-' || byte == '+' ||
         (follows_digit && (byte == ',' || is_among(text, at, GROUP_SPACES)))))
        return true;
    return kind == JOINER && at > 0 && kind_at(text, previous(text, at)) == LETTER &&
           kind_at(text, next) == LETTER;
}

bool words_is_at(struct span text, size_t at)
{
    return connects(text, at) || kind_at(text, at) == IDEOGRAPH;
}

bool words_is_inside(struct span text, size_t at)
{
    if (at == 0 || at >= text.size)
        return false;
    return (text.data[at] & 0xc0) == 0x80 ||
           (connects(text, at) && connects(text, previous(text, at)));
}

size_t words_next(struct span text, size_t at)
{
    bool is_word = connects(text, at);
    do
        at += utf8_lead_size(text.data[at]);
    while (is_word && connects(text, at));
    return at;
}

bool words_any(struct span text)
{
    size_t at = 0;
    // Other ASCII characters are part of a word only beside one of these.
    while (at < text.size &&
           !(text.data[at] < 0x80 ? is_ascii_letter(text.data[at]) : words_is_at(text, at)))
        at += utf8_lead_size(text.data[at]);
    return at < text.size;
}
