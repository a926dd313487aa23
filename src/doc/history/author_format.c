// SPDX-License-Identifier: MIT
// Writes an author as one line of text, and reads such a line.
#include <assert.h>
#include <string.h>

#include "base/spans.h"
#include "doc/history/authors.h"

#define GUEST " (guest)"
#define THROUGH ", through "
#define PASSED_ON ", passed on by "

static_assert(2 * WEFT_NAME_BYTES_MAX + sizeof(PASSED_ON) - 1 <= WEFT_AUTHOR_BYTES_MAX,
              "the text has room for two names");

bool author_text_is_nameless(struct span name)
{
    size_t at = strlen("Guest ");
    if (!span_begins(name, span_of_text("Guest ")))
        return span_is(name, "Guest");
    while (at < name.size && name.data[at] >= '0' && name.data[at] <= '9')
        at++;
    return at == name.size;
}

static size_t append(uint8_t *out, size_t size, struct span text)
{
    assert(size + text.size <= WEFT_AUTHOR_BYTES_MAX);
    if (text.size > 0)
        memcpy(out + size, text.data, text.size);
    return size + text.size;
}

size_t weft_author_format(uint8_t out[WEFT_AUTHOR_BYTES_MAX], const struct weft_author *author)
{
    struct span name = {author->name, author->name_size};
    struct span via = {author->via, author->via_size};
    bool passed_on = author->status == WEFT_AUTHOR_PASSED_ON;
    size_t size = append(out, 0, passed_on && name.size == 0 ? span_of_text("Somebody") : name);
    if (author->status == WEFT_AUTHOR_GUEST && size > 0 && !author_text_is_nameless(name))
        return append(out, size, span_of_text(GUEST));
    if (!passed_on && author->status != WEFT_AUTHOR_ON_BEHALF)
        return size;
    size = append(out, size, span_of_text(passed_on ? PASSED_ON : THROUGH));
    return append(out, size, via.size > 0 ? via : span_of_text("a guest"));
}

// The last mark counts, because whoever chose the name may have put others into it.
void weft_author_parse(struct weft_author *author, const uint8_t *text, size_t size)
{
    static const struct {
        char text[sizeof(PASSED_ON)];
        uint8_t status;
    } marks[] = {{GUEST, WEFT_AUTHOR_GUEST},
                 {THROUGH, WEFT_AUTHOR_ON_BEHALF},
                 {PASSED_ON, WEFT_AUTHOR_PASSED_ON}};
    author->name = author->via = text;
    author->name_size = size;
    author->via_size = 0;
    for (size_t at = size; at-- > 0;) {
        for (size_t i = 0; i < sizeof(marks) / sizeof(*marks); i++) {
            struct span mark = span_of_text(marks[i].text);
            if (!span_begins((struct span){text + at, size - at}, mark))
                continue;
            author->status = marks[i].status;
            author->name_size = at;
            author->via = text + at + mark.size;
            author->via_size = i == 0 ? 0 : size - at - mark.size;
            return;
        }
    }
    if (size == 0 || author_text_is_nameless((struct span){text, size}))
        author->status = WEFT_AUTHOR_GUEST;
}
