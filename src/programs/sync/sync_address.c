// SPDX-License-Identifier: MIT
// Implements programs/sync/sync_address.h.
#include "programs/sync/sync_address.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/hex.h"
#include "base/spans.h"
#include "programs/cli/output.h"
#include "programs/sync/sync_merge.h"

/// One way to write an address.
struct syntax {
    const char *opening;
    const char *ends; // the bytes that end the address
};

/// Returns the syntax whose opening begins at an offset, or NULL.
static const struct syntax *find_syntax(struct span text, size_t at)
{
    static const struct syntax all[] = {{"](", ") \t\r\n"},
                                        {"]: ", " \t\r\n"},
                                        {"src=\"", "\"\r\n"},
                                        {"src='", "'\r\n"},
                                        {"![[", "]|\r\n"}};
    struct span rest = {text.data + at, text.size - at};
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
        if (rest.data[0] == (uint8_t)all[i].opening[0] &&
            span_begins(rest, span_of_text(all[i].opening)))
            return &all[i];
    return NULL;
}

/// Returns where an address ends. It may have pairs of parentheses.
/// @param is_padded Whether it follows spaces. It may then be other text, such as a footnote, so
/// it must not hide the next address.
static size_t find_end(struct span text, size_t start, const char *ends, bool is_padded)
{
    size_t end = start;
    for (size_t depth = 0; end < text.size && end - start < SYNC_ADDRESS_BYTES; end++) {
        if (text.data[end] == ')' && depth > 0)
            depth--;
        else if (strchr(ends, text.data[end]) || (is_padded && find_syntax(text, end)))
            break;
        depth += text.data[end] == '(';
    }
    return end;
}

/// Returns the next offset at which an opening may begin. Every text is searched several times, so
/// this looks at blocks of bytes, which the compiler does with vector instructions.
static size_t skip_prose(struct span text, size_t at)
{
    enum { BLOCK = 32 };
    for (; at + BLOCK + strlen("src") <= text.size; at += BLOCK) {
        const uint8_t *block = text.data + at;
        uint8_t found = 0;
        for (size_t i = 0; i < BLOCK; i++)
            found |= (block[i] == ']') | (block[i] == '!') | (block[i + strlen("src")] == '=');
        if (found)
            break;
    }
    while (at < text.size && text.data[at] != ']' && text.data[at] != '!' &&
           (at + strlen("src") >= text.size || text.data[at + strlen("src")] != '='))
        at++;
    return at;
}

bool sync_address_next(struct sync_address_reader *reader)
{
    struct span text = reader->text;
    for (size_t at = reader->end; (at = skip_prose(text, at)) < text.size; at++) {
        const struct syntax *syntax = find_syntax(text, at);
        if (!syntax)
            continue;
        reader->is_markdown = syntax->opening[0] == ']';
        reader->is_wiki = syntax->opening[0] == '!';

        size_t start = at + strlen(syntax->opening);
        bool is_padded = false;
        for (; reader->is_markdown && start < text.size && isblank(text.data[start]); start++)
            is_padded = true;
        bool has_bracket = reader->is_markdown && start < text.size && text.data[start] == '<';
        start += has_bracket;
        size_t end = find_end(text, start, has_bracket ? ">\r\n" : syntax->ends, is_padded);

        reader->opening = at;
        reader->start = start;
        reader->end = end;
        snprintf(reader->address, SYNC_ADDRESS_BYTES, "%.*s",
                 end - start < SYNC_ADDRESS_BYTES ? (int)(end - start) : 0, text.data + start);
        return true;
    }
    return false;
}

json_t *sync_address_replace(const json_t *text, enum sync_brackets brackets,
                             bool (*change)(struct sync_address_reader *reader, void *context),
                             void *context)
{
    struct sync_address_reader reader = {.text = span_of_json(text)};
    struct weft_buffer out;
    size_t copied = 0;
    bool failed = false;
    weft_buffer_init(&out, NULL);
    while (!failed && sync_address_next(&reader)) {
        if (!reader.is_markdown || !change(&reader, context))
            continue;
        size_t bracket = brackets == SYNC_ADD_NEEDED_BRACKETS && strpbrk(reader.address, " ()") &&
                         reader.text.data[reader.start - 1] != '<';
        if (brackets == SYNC_DROP_BRACKETS && reader.text.data[reader.start - 1] == '<')
            reader.start--, reader.end += reader.end < reader.text.size;
        failed = weft_buffer_append(&out, reader.text.data + copied, reader.start - copied) ||
                 weft_buffer_append(&out, "<", bracket) ||
                 weft_buffer_append(&out, reader.address, strlen(reader.address)) ||
                 weft_buffer_append(&out, ">", bracket);
        copied = reader.end;
    }
    failed =
        failed || weft_buffer_append(&out, reader.text.data + copied, reader.text.size - copied);
    json_t *result = failed ? NULL : json_of_span(span_of_buffer(&out));
    weft_buffer_finish(&out);
    return result;
}

// ------------------------------------------------------------------------------------------- paths

void sync_address_decode(char *text_out, const char *address)
{
    for (; *address != '\0'; address++) {
        uint8_t byte = (uint8_t)*address;
        if (byte == '%' && address[1] != '\0' && hex_decode(&byte, address + 1, 1))
            address += 2;
        *text_out++ = (char)byte;
    }
    *text_out = '\0';
}

bool sync_address_to_path(char path_out[PATH_MAX], const char *from, const char *address)
{
    const char *slash = strrchr(from, '/');
    size_t length = slash && address[0] != '/' ? (size_t)(slash - from) + 1 : 0;
    address += address[0] == '/';
    if (memchr(address, ':', strcspn(address, "/ #?")) || length + strlen(address) >= PATH_MAX)
        return false;
    memcpy(path_out, from, length);
    while (strncmp(address, "./", 2) == 0 || (length > 0 && strncmp(address, "../", 3) == 0)) {
        for (length -= address[1] == '.'; length > 0 && from[length - 1] != '/';)
            length--;
        address = strchr(address, '/') + 1;
    }
    sync_address_decode(path_out + length, address);
    return true;
}

bool sync_address_of_path(char address_out[SYNC_ADDRESS_BYTES], const char *from, const char *to)
{
    size_t size = 0;
    for (size_t part; from[part = strcspn(from, "/")] == '/' && strncmp(from, to, part + 1) == 0;)
        from += part + 1, to += part + 1;
    for (; (from = strchr(from, '/')) && size + 4 <= SYNC_ADDRESS_BYTES; from++)
        size += (size_t)snprintf(address_out + size, 4, "../");
    for (; *to != '\0' && size + 4 <= SYNC_ADDRESS_BYTES; to++) {
        uint8_t byte = (uint8_t)*to;
        bool is_plain = byte >= 0x80 || isalnum(byte) || strchr("/-._~!',+=@", byte);
        size += (size_t)snprintf(address_out + size, 4, is_plain ? "%c" : "%%%02X", byte);
    }
    return *to == '\0';
}

// ------------------------------------------------------------------------------------------ images

bool sync_address_is_image(struct span path)
{
    static const char *const endings[] = {".png", ".jpg", ".jpeg", ".gif", ".webp", ".avif"};
    for (size_t i = 0; i < sizeof(endings) / sizeof(endings[0]); i++) {
        size_t length = strlen(endings[i]);
        if (path.size > length &&
            strncasecmp((const char *)path.data + path.size - length, endings[i], length) == 0)
            return true;
    }
    return false;
}

void sync_address_trim_image(char *address)
{
    for (size_t size = strlen(address); size > 0; size--) {
        if (strchr("#?\\ ", address[size]) &&
            sync_address_is_image((struct span){(const uint8_t *)address, size})) {
            address[size] = '\0';
            return;
        }
    }
}

bool sync_address_to_image(char path_out[PATH_MAX], const char *from, const char *address)
{
    if (!sync_address_to_path(path_out, from, address))
        return false;
    sync_address_trim_image(path_out);
    sanitize_text(path_out, '-');
    return sync_address_is_image(span_of_text(path_out));
}
