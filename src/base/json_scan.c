// SPDX-License-Identifier: MIT
// Checks, splits and writes JSON.
#include "base/json_scan.h"

#include <assert.h>
#include <stdlib.h>

#include "base/spans.h"
#include "base/utf8.h"

enum { NUMBER_DIGITS = 18, EXPONENT_MAX = 100000, CANONICAL_DEPTH_MAX = 12 };

// The characters after a backslash, and what they stand for.
static const char escapes[] = "\"\\bfnrt/";
static const char escaped[] = "\"\\\b\f\n\r\t/";

static int peek(struct span text)
{
    return text.size > 0 ? text.data[0] : -1;
}

static void skip(struct span *text, size_t size)
{
    text->data += size;
    text->size -= size;
}

static bool take_byte(struct span *text, int byte)
{
    if (peek(*text) != byte)
        return false;
    skip(text, 1);
    return true;
}

static bool is_space(int byte)
{
    return byte == ' ' || byte == '\n' || byte == '\r' || byte == '\t';
}

static bool is_digit(int byte)
{
    return byte >= '0' && byte <= '9';
}

static void skip_spaces(struct span *text)
{
    while (is_space(peek(*text)))
        skip(text, 1);
}

static bool needs_escape(uint8_t byte)
{
    return byte < ' ' || byte == '"' || byte == '\\';
}

// Counts the bytes before the first one that needs an escape, eight at a time. Subtracting sets the
// high bit of such a byte.
static size_t count_plain(const uint8_t *bytes, size_t size)
{
    const uint64_t ones = 0x0101010101010101;
    size_t count = 0;
    for (uint64_t word; count + sizeof(word) <= size; count += sizeof(word)) {
        memcpy(&word, bytes + count, sizeof(word));
        uint64_t below =
            (word - ' ' * ones) | ((word ^ '"' * ones) - ones) | ((word ^ '\\' * ones) - ones);
        if ((below & ~word & 0x80 * ones) != 0)
            break;
    }
    while (count < size && !needs_escape(bytes[count]))
        count++;
    return count;
}

// ---------------------------------------------------------------------------------------- checking

static bool take_digits(struct span *text)
{
    size_t size = text->size;
    while (is_digit(peek(*text)))
        skip(text, 1);
    return text->size < size;
}

static bool take_number(struct span *text)
{
    take_byte(text, '-');
    if (!take_byte(text, '0') && !take_digits(text))
        return false;
    if (take_byte(text, '.') && !take_digits(text))
        return false;
    if (!take_byte(text, 'e') && !take_byte(text, 'E'))
        return true;
    if (!take_byte(text, '+'))
        take_byte(text, '-');
    return take_digits(text);
}

// Takes the four hex digits of a \u escape.
static bool take_unit(uint32_t *unit_out, struct span *text)
{
    *unit_out = 0;
    for (int i = 0; i < 4; i++) {
        int byte = peek(*text);
        int letter = byte | 0x20;
        if (!is_digit(byte) && (letter < 'a' || letter > 'f'))
            return false;
        *unit_out = *unit_out << 4 | (uint32_t)(is_digit(byte) ? byte - '0' : letter - 'a' + 10);
        skip(text, 1);
    }
    return true;
}

static bool take_string(struct span *text)
{
    if (!take_byte(text, '"'))
        return false;
    for (;;) {
        uint32_t unit;
        skip(text, count_plain(text->data, text->size));
        if (!take_byte(text, '\\'))
            return take_byte(text, '"');
        int byte = peek(*text);
        if (byte < ' ')
            return false;
        skip(text, 1);
        if (!(byte == 'u' ? take_unit(&unit, text) : strchr(escapes, byte) != NULL))
            return false;
    }
}

static bool take_word(struct span *text, const char *word)
{
    size_t size = strlen(word);
    if (text->size < size || memcmp(text->data, word, size) != 0)
        return false;
    skip(text, size);
    return true;
}

static bool take_scalar(struct span *text)
{
    if (peek(*text) == '"')
        return take_string(text);
    return take_word(text, "true") || take_word(text, "false") || take_word(text, "null") ||
           take_number(text);
}

// Takes a key and its colon.
static bool take_key(struct span *text)
{
    skip_spaces(text);
    if (!take_string(text))
        return false;
    skip_spaces(text);
    return take_byte(text, ':');
}

// Takes one value, without recursion.
static bool take_value(struct span *text, uint32_t depth_max)
{
    uint8_t closers[JSON_SCAN_DEPTH_MAX];
    uint32_t depth = 0;
    for (;;) {
        if (depth > 0 && closers[depth - 1] == '}' && !take_key(text))
            return false;
        skip_spaces(text);
        int opener = peek(*text);
        if (opener == '[' || opener == '{') {
            if (depth == depth_max)
                return false;
            closers[depth++] = opener == '[' ? ']' : '}';
            skip(text, 1);
            skip_spaces(text);
            if (peek(*text) != closers[depth - 1])
                continue;
        } else if (!take_scalar(text)) {
            return false;
        }
        for (; depth > 0; depth--) {
            skip_spaces(text);
            if (!take_byte(text, closers[depth - 1]))
                break;
        }
        if (depth == 0)
            return true;
        if (!take_byte(text, ','))
            return false;
    }
}

bool json_scan_is_valid(struct span json, uint32_t depth_max)
{
    assert(depth_max <= JSON_SCAN_DEPTH_MAX);
    if (!utf8_is_valid(json) || !take_value(&json, depth_max))
        return false;
    skip_spaces(&json);
    return json.size == 0;
}

// --------------------------------------------------------------------------------------- splitting

struct span json_scan_trim(struct span json)
{
    skip_spaces(&json);
    while (json.size > 0 && is_space(json.data[json.size - 1]))
        json.size--;
    return json;
}

// Returns where a valid string ends, behind its quote. A quote after an odd number of backslashes
// is part of it.
static size_t find_string_end(struct span text, size_t at)
{
    for (const uint8_t *quote; (quote = memchr(text.data + at, '"', text.size - at));) {
        const uint8_t *first = quote;
        while (first[-1] == '\\')
            first--;
        at = (size_t)(quote - text.data) + 1;
        if ((quote - first) % 2 == 0)
            return at;
    }
    return text.size;
}

// Returns the size of the valid string, array or object with which a text begins. Only quotes and
// brackets matter for that, so it is several times as fast as take_value().
static size_t measure_enclosed(struct span text)
{
    size_t at = 0;
    size_t depth = 0;
    do {
        uint8_t byte = text.data[at++];
        if (byte == '"') {
            at = find_string_end(text, at);
        } else if (byte >= '[') {
            depth += byte == '[' || byte == '{';
            depth -= byte == ']' || byte == '}';
        }
    } while (depth > 0 && at < text.size);
    return at;
}

// Takes a value that is known to be valid, and the spaces around it.
static struct span take_valid(struct span *text)
{
    skip_spaces(text);
    const uint8_t *start = text->data;
    if (peek(*text) == '"' || peek(*text) == '[' || peek(*text) == '{')
        skip(text, measure_enclosed(*text));
    else
        take_scalar(text);
    struct span value = {start, (size_t)(text->data - start)};
    skip_spaces(text);
    return value;
}

bool json_scan_next(struct span *rest, struct span *key_out, struct span *value_out)
{
    if (rest->size <= 1)
        return false;
    skip(rest, 1); // the opening bracket or a comma
    skip_spaces(rest);
    if (rest->size == 1)
        return false;
    if (key_out) {
        *key_out = take_valid(rest);
        take_byte(rest, ':');
    }
    *value_out = take_valid(rest);
    return true;
}

// ----------------------------------------------------------------------------------------- strings

static size_t put_scalar(uint8_t *out, uint32_t scalar)
{
    static const uint8_t leads[] = {0, 0, 0xc0, 0xe0, 0xf0};
    size_t size = scalar < 0x80 ? 1 : scalar < 0x800 ? 2 : scalar < 0x10000 ? 3 : 4;
    for (size_t i = size - 1; i > 0; i--, scalar >>= 6)
        out[i] = 0x80 | (scalar & 0x3f);
    out[0] = (uint8_t)(leads[size] | scalar);
    return size;
}

// Takes what follows a backslash. Returns the character that it stands for.
static uint32_t take_escape(struct span *text)
{
    uint32_t high;
    uint32_t low;
    int byte = peek(*text);
    skip(text, 1);
    if (byte != 'u')
        return (uint8_t)escaped[strchr(escapes, byte) - escapes];
    take_unit(&high, text);
    if (high >> 11 != 0xd800 >> 11)
        return high;
    struct span after = *text;
    if (high >= 0xdc00 || !take_word(&after, "\\u") || !take_unit(&low, &after) ||
        low >> 10 != 0xdc00 >> 10)
        return 0xfffd;
    *text = after;
    return 0x10000 + ((high & 0x3ff) << 10 | (low & 0x3ff));
}

enum weft_status json_scan_unquote(struct weft_buffer *out, struct span string)
{
    enum weft_status status = weft_buffer_reserve(out, string.size);
    if (status != WEFT_OK)
        return status;
    struct span text = {string.data + 1, string.size - 2};
    while (text.size > 0) {
        const uint8_t *escape = memchr(text.data, '\\', text.size);
        size_t count = escape ? (size_t)(escape - text.data) : text.size;
        memcpy(out->data + out->size, text.data, count);
        out->size += count;
        skip(&text, count);
        if (take_byte(&text, '\\'))
            out->size += put_scalar(out->data + out->size, take_escape(&text));
    }
    return WEFT_OK;
}

enum weft_status json_scan_quote(struct weft_buffer *out, struct span text)
{
    size_t size = text.size + 2;
    for (size_t i = 0; i < text.size; i++)
        size += (i += count_plain(text.data + i, text.size - i)) < text.size ? 5 : 0;
    enum weft_status status = weft_buffer_reserve(out, size);
    if (status != WEFT_OK)
        return status;
    uint8_t *at = out->data + out->size;
    *at++ = '"';
    for (size_t i = 0; i < text.size; i++) {
        size_t count = count_plain(text.data + i, text.size - i);
        memcpy(at, text.data + i, count);
        at += count;
        if ((i += count) == text.size)
            break;
        uint8_t byte = text.data[i];
        const char *known = byte != 0 ? strchr(escaped, byte) : NULL;
        if (known) {
            *at++ = '\\';
            *at++ = (uint8_t)escapes[known - escaped];
        } else {
            memcpy(at, byte < 0x10 ? "\\u000" : "\\u001", 5);
            at[5] = (uint8_t)"0123456789abcdef"[byte & 0xf];
            at += 6;
        }
    }
    *at++ = '"';
    out->size = (size_t)(at - out->data);
    return WEFT_OK;
}

// ---------------------------------------------------------------------------------- canonical form

// A member of an object, or an item of an array.
struct member {
    struct span key;
    struct span value;
};

static int compare_members(const void *a, const void *b)
{
    struct span x = ((const struct member *)a)->key;
    struct span y = ((const struct member *)b)->key;
    // Without the closing quotes, a key comes before the longer keys that begin with it.
    int order = span_compare((struct span){x.data, x.size - 1}, (struct span){y.data, y.size - 1});
    return order != 0 ? order : (x.data > y.data) - (x.data < y.data);
}

static enum weft_status put_value(struct weft_buffer *out, struct span json, uint32_t depth);

static enum weft_status put_member(struct weft_buffer *out, struct member member, bool first,
                                   uint32_t depth)
{
    if (!first && weft_buffer_append(out, ",", 1) != WEFT_OK)
        return WEFT_NO_MEMORY;
    if (member.key.data && (put_value(out, member.key, depth) != WEFT_OK ||
                            weft_buffer_append(out, ":", 1) != WEFT_OK))
        return WEFT_NO_MEMORY;
    return put_value(out, member.value, depth);
}

static enum weft_status put_members(struct weft_buffer *out, struct span json, uint32_t depth)
{
    bool object = json.data[0] == '{';
    struct weft_buffer list;
    struct member member = {0};
    struct span rest = json;
    weft_buffer_init(&list, &out->allocator);
    enum weft_status status = weft_buffer_append(out, json.data, 1);
    while (status == WEFT_OK && json_scan_next(&rest, object ? &member.key : NULL, &member.value))
        status = weft_buffer_append(&list, &member, sizeof(member));
    struct member *members = (void *)list.data;
    size_t count = list.size / sizeof(member);
    if (object && count > 1)
        qsort(members, count, sizeof(member), compare_members);
    for (size_t i = 0; i < count && status == WEFT_OK; i++)
        status = put_member(out, members[i], i == 0, depth + 1);
    weft_buffer_finish(&list);
    if (status != WEFT_OK)
        return status;
    return weft_buffer_append(out, &json.data[json.size - 1], 1);
}

static enum weft_status put_string(struct weft_buffer *out, struct span string)
{
    struct weft_buffer text;
    weft_buffer_init(&text, &out->allocator);
    enum weft_status status = json_scan_unquote(&text, string);
    if (status == WEFT_OK)
        status = json_scan_quote(out, span_of_buffer(&text));
    weft_buffer_finish(&text);
    return status;
}

static bool contains(struct span text, int byte)
{
    return memchr(text.data, byte, text.size) != NULL;
}

static enum weft_status put_value(struct weft_buffer *out, struct span json, uint32_t depth)
{
    if (json.data[0] == '{' || json.data[0] == '[')
        return depth < CANONICAL_DEPTH_MAX ? put_members(out, json, depth)
                                           : weft_buffer_append(out, json.data, json.size);
    if (json.data[0] == '"' && contains(json, '\\'))
        return put_string(out, json);
    if (json.data[0] != '"' && contains(json, '.') && !contains(json, 'e') &&
        !contains(json, 'E')) {
        while (json.data[json.size - 1] == '0')
            json.size--;
        json.size -= json.data[json.size - 1] == '.';
    }
    return weft_buffer_append(out, json.data, json.size);
}

enum weft_status json_scan_canonical(struct weft_buffer *out, struct span json)
{
    return put_value(out, json_scan_trim(json), 0);
}

// ----------------------------------------------------------------------------------------- numbers

// Reads what follows the e of a number.
static int32_t read_exponent(struct span text)
{
    int32_t exponent = 0;
    bool negative = !take_byte(&text, '+') && take_byte(&text, '-');
    for (; is_digit(peek(text)) && exponent < EXPONENT_MAX; skip(&text, 1))
        exponent = exponent * 10 + (peek(text) - '0');
    return negative ? -exponent : exponent;
}

struct json_scan_number json_scan_number(struct span json)
{
    struct json_scan_number number = {.sign = take_byte(&json, '-') ? -1 : 1};
    bool fraction = false;
    int count = 0;
    for (; is_digit(peek(json)) || peek(json) == '.'; skip(&json, 1)) {
        if (peek(json) == '.') {
            fraction = true;
        } else if (count == 0 && peek(json) == '0') {
            number.exponent -= fraction && number.exponent > -EXPONENT_MAX;
        } else {
            number.exponent += !fraction && number.exponent < EXPONENT_MAX;
            if (count < NUMBER_DIGITS) {
                number.digits = number.digits * 10 + (uint64_t)(peek(json) - '0');
                count++;
            }
        }
    }
    if (count == 0)
        return (struct json_scan_number){0};
    for (; count < NUMBER_DIGITS; count++)
        number.digits *= 10;
    if (take_byte(&json, 'e') || take_byte(&json, 'E'))
        number.exponent += read_exponent(json);
    return number;
}

int json_scan_compare(struct json_scan_number a, struct json_scan_number b)
{
    if (a.sign != b.sign)
        return a.sign < b.sign ? -1 : 1;
    if (a.exponent != b.exponent)
        return a.exponent < b.exponent ? -a.sign : a.sign;
    return a.sign * ((a.digits > b.digits) - (a.digits < b.digits));
}

int64_t json_scan_scaled(struct json_scan_number number, int32_t scale)
{
    int32_t whole = number.exponent + scale; // digits before the point
    if (whole > NUMBER_DIGITS)
        return number.sign * INT64_C(999999999999999999);
    for (; whole < NUMBER_DIGITS && number.digits > 0; whole++)
        number.digits /= 10;
    return number.sign * (int64_t)number.digits;
}

enum weft_status json_scan_put_scaled(struct weft_buffer *out, uint64_t value, uint32_t scale)
{
    uint8_t text[24];
    size_t at = sizeof(text);
    for (; scale > 0 && value % 10 == 0; scale--)
        value /= 10;
    for (uint32_t place = 0; place <= scale || value > 0; place++, value /= 10) {
        if (place == scale && scale > 0)
            text[--at] = '.';
        text[--at] = (uint8_t)('0' + value % 10);
    }
    return weft_buffer_append(out, text + at, sizeof(text) - at);
}

struct span json_scan_member(struct span json, const char *key)
{
    if (json.size == 0 || json.data[0] != '{')
        return (struct span){0};
    for (struct span name, value; json_scan_next(&json, &name, &value);)
        if (span_equal(name, span_of_text(key)))
            return value;
    return (struct span){0};
}
