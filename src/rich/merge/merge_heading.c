// SPDX-License-Identifier: MIT
// Implements rich/merge/merge_heading.h.
#include "rich/merge/merge_heading.h"

#include <assert.h>

#include "base/spans.h"
#include "rich/merge/merge.h"

enum { INDENT_MAX = 3, LEVEL_MAX = 6, FENCE_BYTES_MIN = 3 };

static const char SPACES[] = " \t\r\n";

static bool is_one_of(uint8_t byte, const char *set)
{
    return byte != '\0' && strchr(set, byte);
}

static struct span skip(struct span text, const char *set)
{
    while (text.size > 0 && is_one_of(text.data[0], set))
        text.data++, text.size--;
    return text;
}

static struct span skip_back(struct span text, const char *set)
{
    while (text.size > 0 && is_one_of(text.data[text.size - 1], set))
        text.size--;
    return text;
}

struct span merge_heading_trim(struct span text)
{
    return skip_back(skip(text, SPACES), SPACES);
}

/// Returns a line without the spaces at its ends, or nothing if it is indented like code.
static struct span unindent(struct span line)
{
    struct span rest = skip(line, " ");
    bool is_code = line.size - rest.size > INDENT_MAX || span_begins(rest, span_of_text("\t"));
    return is_code ? (struct span){0} : skip_back(rest, SPACES);
}

/// Returns a line without its indentation and the marker of a list, such as "- " or "12. ".
static struct span skip_marker(struct span line)
{
    line = skip(line, SPACES);
    struct span rest = skip(line, "0123456789");
    if (rest.size < 2 || !is_one_of(rest.data[0], rest.size < line.size ? ".)" : "-+*") ||
        !is_one_of(rest.data[1], SPACES))
        return line;
    return skip((struct span){rest.data + 1, rest.size - 1}, SPACES);
}

/// Returns the fence with which a line opens code, or nothing.
static struct span find_fence(struct span line)
{
    line = skip_marker(line);
    bool has_tildes = span_begins(line, span_of_text("~"));
    struct span info = skip(line, has_tildes ? "~" : "`");
    struct span fence = {line.data, line.size - info.size};
    if (fence.size < FENCE_BYTES_MIN || (!has_tildes && memchr(info.data, '`', info.size)))
        return (struct span){0};
    return fence;
}

/// Reads the lines before `end`, which begins a line.
static bool is_in_code(struct merge_heading_finder *finder, struct span text, size_t end)
{
    while (finder->at < end) {
        struct span rest = {text.data + finder->at, end - finder->at};
        struct span line = merge_heading_trim(span_split(&rest, '\n'));
        finder->at = end - rest.size;
        if (finder->fence.size == 0)
            finder->fence = find_fence(line);
        else if (span_begins(line, finder->fence) && find_fence(line).size == line.size)
            finder->fence.size = 0;
    }
    return finder->fence.size > 0;
}

/// Reads an ATX heading, such as "## Monday".
static struct merge_heading read_atx(struct span line)
{
    struct span title = skip(line, "#");
    size_t level = line.size - title.size;
    if (level == 0 || level > LEVEL_MAX || (title.size > 0 && !is_one_of(title.data[0], SPACES)))
        return (struct merge_heading){0};
    struct span unclosed = skip_back(title, "#");
    if (unclosed.size > 0 && is_one_of(unclosed.data[unclosed.size - 1], SPACES))
        title = unclosed;
    return (struct merge_heading){level, merge_heading_trim(title)};
}

/// Reads a setext heading: a line of text that is underlined with "=" or "-".
static struct merge_heading read_setext(struct span line, struct span underline)
{
    if (line.size == 0 || underline.size == 0 || line.data[0] == '>' ||
        skip_marker(line).size < line.size || find_fence(line).size > 0)
        return (struct merge_heading){0};
    size_t level = skip(underline, "=").size == 0 ? 1 : skip(underline, "-").size == 0 ? 2 : 0;
    return (struct merge_heading){level, line};
}

struct merge_heading merge_heading_find(struct merge_heading_finder *finder, struct span text,
                                        size_t start, size_t end)
{
    assert(start < end && end <= text.size);
    struct span rest = {text.data + start, end - start};

    // If the text does not end with a line break, and the addition repeats its last line, the
    // comparison sees "[Yes\n## Friday\n]Yes". What was added is "Yes[\n## Friday\nYes]".
    struct span last_line = {text.data + end, text.size - end};
    struct span after = rest;
    if (last_line.size > 0 && span_equal(skip_back(span_split(&after, '\n'), "\r"), last_line))
        rest = after;

    while (rest.size > 0) {
        size_t at = (size_t)(rest.data - text.data);
        struct span line = span_split(&rest, '\n');
        if (skip(line, SPACES).size == 0)
            continue;
        if (at > 0 && text.data[at - 1] != '\n')
            break;
        struct merge_heading heading = read_atx(unindent(line));
        if (heading.level == 0)
            heading = read_setext(unindent(line), unindent(span_split(&rest, '\n')));
        if (heading.level == 0 || is_in_code(finder, text, at))
            break;
        return heading;
    }
    return (struct merge_heading){0};
}

uint32_t merge_heading_rank(struct merge_heading_finder *finder, struct span text, size_t start)
{
    size_t level = merge_heading_find(finder, text, start, text.size).level;
    struct span line = span_split(&(struct span){text.data + start, text.size - start}, '\n');
    struct span content = skip(line, SPACES);
    bool is_item = skip_marker(line).size < content.size || span_begins(content, span_of_text("|"));
    size_t rank = (is_item ? MERGE_RANK_ITEM : MERGE_RANK_TEXT) + 2 * (line.size - content.size);
    return (uint32_t)(level > 0 ? level : rank);
}
