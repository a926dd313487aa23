// SPDX-License-Identifier: MIT
// Implements programs/sync/sync_shown.h. The parser's positions are unreliable within a paragraph.
// So each address gets a label of letters and digits before it, which changes no structure, and the
// tree is searched for those labels.
#include "programs/sync/sync_shown.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include <sodium/randombytes.h>

#include "base/spans.h"
#include "programs/sync/sync_merge.h"
#include "rich/formats/markdown_parts.h"

#define MARK_BYTES 10
#define OFFSET_BYTES 24

/// A label is the mark, the offset of its address, and then one of these letters.
enum syntax { MARKDOWN = 'm', OTHER = 'o' };

struct search {
    char mark[MARK_BYTES]; // random, so that no text has it
    json_t *shown;         // the set of offsets
};

/// @param out Ends with a NUL afterwards.
static bool add_labels(struct weft_buffer *out, struct span text, const char *mark)
{
    size_t copied = 0;
    for (struct sync_address_reader reader = {.text = text}; sync_address_next(&reader);) {
        char label[MARK_BYTES + OFFSET_BYTES];
        if (reader.is_wiki && reader.opening > 0 && text.data[reader.opening - 1] == '\\')
            continue;
        struct span rest = {text.data + reader.end, text.size - reader.end};
        bool has_size = span_begins(rest, span_of_text(" =")); // many tools read ![](a.png =100x)
        snprintf(label, sizeof(label), "%s%zu%c", mark, reader.start,
                 reader.is_markdown && !has_size ? MARKDOWN : OTHER);
        if (weft_buffer_append(out, text.data + copied, reader.start - copied) ||
            weft_buffer_append(out, label, strlen(label)))
            return false;
        copied = reader.start;
    }
    return !weft_buffer_append(out, text.data + copied, text.size - copied) &&
           !weft_buffer_append(out, "", 1);
}

/// Returns whether a line makes the indented ones below it ordinary text: in MkDocs, an admonition
/// or a tab, and in Markdown with HTML, a tag.
static bool opens_container(const char *line)
{
    static const char *const openings[] = {"!!! ", "??? ", "???+ ", "=== \"", "<"};
    for (size_t i = 0; i < sizeof(openings) / sizeof(openings[0]); i++)
        if (strncmp(line, openings[i], strlen(openings[i])) == 0)
            return true;
    return false;
}

/// Removes the indentation that does not mean code.
/// @param is_markdown Otherwise none does.
static void remove_indents(char *text, bool is_markdown)
{
    char *to = text;
    bool is_inside = false;
    for (const char *at = text; *at != '\0';) {
        size_t indent = strspn(at, " \t");
        if (indent == 0 && !strchr("\r\n", *at))
            is_inside = opens_container(at);
        at += is_inside || !is_markdown ? indent : 0;
        size_t size = strcspn(at, "\n");
        size += at[size] == '\n';
        to = (char *)memmove(to, at, size) + size;
        at += size;
    }
    *to = '\0';
}

static bool has_ending(const char *path, const char *ending)
{
    return strrchr(path, '.') && strcasecmp(strrchr(path, '.'), ending) == 0;
}

/// Adds the label at the start of a string, if there is one.
/// @param is_text Whether Markdown's syntax has had no effect there.
static void add_label(struct search *search, const char *at, bool is_text)
{
    if (strncmp(at, search->mark, strlen(search->mark)) != 0)
        return;
    const char *digits = at + strlen(search->mark);
    size_t length = strspn(digits, "0123456789");
    if (!is_text || digits[length] == OTHER)
        json_object_setn_new(search->shown, digits, length, json_true());
}

static void search_html(struct search *search, const char *html)
{
    static const char *const hidden[][2] = {
        {"<!--", "-->"}, {"<pre>", "</pre>"}, {"<pre ", "</pre>"}, {"<code", "</code>"}};
    for (const char *at = html; at && *at != '\0'; at += at != NULL) {
        add_label(search, at, false);
        for (size_t i = 0; at && *at == '<' && i < sizeof(hidden) / sizeof(hidden[0]); i++)
            if (strncasecmp(at, hidden[i][0], strlen(hidden[i][0])) == 0)
                at = strcasestr(at, hidden[i][1]);
    }
}

static void search_part(void *search, enum markdown_part part, const char *text)
{
    if (part == MARKDOWN_PART_ADDRESS)
        add_label(search, text, false);
    else if (part == MARKDOWN_PART_HTML)
        search_html(search, text);
    else // such as ![[a.png]], or a template's {{< img src="a.png" >}}
        for (; *text != '\0'; text++)
            add_label(search, text, true);
}

static void search_markdown(struct search *search, struct span markdown)
{
    pthread_mutex_lock(&sync_merge_parser_lock);
    markdown_parts_visit(markdown, search_part, search);
    pthread_mutex_unlock(&sync_merge_parser_lock);
}

json_t *sync_shown_find(const json_t *text, const char *path)
{
    struct search search = {.shown = json_object()};
    struct weft_buffer labelled;
    snprintf(search.mark, sizeof(search.mark), "w%08x", (unsigned)randombytes_random());
    weft_buffer_init(&labelled, NULL);
    if (json_string_length(text) > 0 && add_labels(&labelled, span_of_json(text), search.mark)) {
        char *all = (char *)labelled.data;
        if (path[0] != '\0')
            remove_indents(all, has_ending(path, ".md") || has_ending(path, ".markdown"));
        if (has_ending(path, ".html") || has_ending(path, ".htm"))
            search_html(&search, all);
        else
            search_markdown(&search, span_of_text(all));
    }
    weft_buffer_finish(&labelled);
    return search.shown;
}

bool sync_shown_has(const json_t *shown, const struct sync_address_reader *reader)
{
    char offset[OFFSET_BYTES];
    snprintf(offset, sizeof(offset), "%zu", reader->start);
    return json_object_get(shown, offset) != NULL;
}
