// SPDX-License-Identifier: MIT
// Implements node/storage/listing_summary.h.
#include "node/storage/listing_summary.h"

#include <string.h>

#include <weft/rich.h>

#include "base/json_scan.h"
#include "base/spans.h"
#include "base/utf8.h"
#include "rich/formats/format.h"
#include "rich/rich_data.h"
#include "rich/rich_work.h"

// ------------------------------------------------------------------------------------------ author

#define LATEST_MAX 16U // agents checked for a name, all with operations in the latest second

/// The agents that made the latest operations.
struct latest {
    uint64_t agents[LATEST_MAX];
    uint32_t count;
    struct summary *summary;
};

static void find_latest(struct latest *latest, const struct times *times)
{
    uint64_t second = times_newest(times);
    for (size_t i = 0; second > 0 && i < times_count(times) && latest->count < LATEST_MAX; i++)
        if (times_at(times, i)->second == second)
            latest->agents[latest->count++] = times_at(times, i)->agent;
}

static bool visit_author(void *context, const struct weft_author *author)
{
    struct latest *latest = context;
    for (uint32_t i = 0; i < latest->count; i++) {
        if (latest->agents[i] == author->agent) {
            latest->summary->changed_by_size =
                weft_author_format(latest->summary->changed_by, author);
            return false;
        }
    }
    return true;
}

// -------------------------------------------------------------------------------------- first line

static struct span trim(struct span line)
{
    while (line.size > 0 && line.data[0] <= ' ')
        line = (struct span){line.data + 1, line.size - 1};
    while (line.size > 0 && line.data[line.size - 1] <= ' ')
        line.size--;
    return line;
}

/// Returns whether a line only repeats the document's name, perhaps as a heading.
static bool is_title(struct span line, struct span name)
{
    while (line.size > 0 && line.data[0] == '#')
        line = (struct span){line.data + 1, line.size - 1};
    return span_equal(trim(line), name);
}

/// Returns what follows a text's front matter; the whole text if it has none.
static struct span skip_front_matter(struct span text)
{
    struct span rest = trim(text);
    if (!span_is(trim(span_split(&rest, '\n')), "---"))
        return text;
    while (rest.size > 0)
        if (span_is(trim(span_split(&rest, '\n')), "---"))
            return rest;
    return text;
}

/// Returns the first line that says something new.
static struct span find_line(struct span text, struct span name)
{
    struct span line = {0};
    text = skip_front_matter(text);
    while (text.size > 0 && line.size == 0) {
        line = trim(span_split(&text, '\n'));
        if (is_title(line, name))
            line.size = 0;
    }
    return line;
}

/// Copies the first characters of a text.
/// @return The size of the copy.
static size_t copy_shortened(uint8_t *out, struct span text, uint64_t characters_max)
{
    if (text.size == 0)
        return 0;
    uint64_t size;
    if (utf8_take(&size, text, characters_max))
        text.size = (size_t)size;
    memcpy(out, text.data, text.size);
    return text.size;
}

static void read_line(struct summary *summary, struct span name, const struct weft_doc *doc)
{
    struct weft_buffer beginning;
    uint64_t length = weft_doc_length(doc, WEFT_SCALARS);
    if (length > SUMMARY_READ_CHARACTERS)
        length = SUMMARY_READ_CHARACTERS;
    weft_buffer_init(&beginning, NULL);
    if (format_write_accepted(&beginning, doc, length, RICH_WORK_SMALL) == WEFT_OK)
        summary->first_line_size =
            copy_shortened(summary->first_line, find_line(span_of_buffer(&beginning), name),
                           SUMMARY_LINE_CHARACTERS);
    weft_buffer_finish(&beginning);
}

// ------------------------------------------------------------------------------------------- notes

/// Checked first, so that a document without notes gets no index of them.
static bool has_notes(const struct weft_doc *doc)
{
    return weft_doc_stats(doc).payload_kinds & WEFT_RICH_KINDS;
}

/// Returns a value that is a string, without spaces around it; otherwise nothing.
/// @param text Holds the result.
static struct span find_string(struct weft_buffer *text, const struct weft_doc *doc,
                               const char *key)
{
    struct span json = rich_data_find(doc, key);
    text->size = 0;
    if (json.size == 0 || json.data[0] != '"' || json_scan_unquote(text, json))
        return (struct span){0};
    return trim(span_of_buffer(text));
}

/// A folder is one or more names, with a slash between each two.
static bool is_folder(struct span path)
{
    for (size_t i = 0; i < path.size; i++)
        if (path.data[i] < ' ' ||
            (path.data[i] == '/' && (i == 0 || i + 1 == path.size || path.data[i - 1] == '/')))
            return false;
    return path.size <= SUMMARY_FOLDER_BYTES_MAX;
}

struct span summary_listed_folder(struct span folder, struct span path)
{
    const uint8_t *slash = path.size > 0 ? memrchr(path.data, '/', path.size) : NULL;
    if (folder.size > 0 || !slash || span_begins(path, span_of_text(".")))
        return folder;
    struct span directory = {path.data, (size_t)(slash - path.data)};
    return memchr(slash, '.', path.size - directory.size) && is_folder(directory) ? directory
                                                                                  : folder;
}

void summary_read_heading(struct summary_heading *heading_out, const struct weft_doc *doc)
{
    struct weft_buffer text;
    heading_out->trashed = false;
    heading_out->title_size = 0;
    heading_out->folder_size = 0;
    heading_out->path_size = 0;
    weft_buffer_init(&text, NULL);
    if (has_notes(doc)) {
        heading_out->trashed = span_is(rich_data_find(doc, "trashed"), "true");
        heading_out->title_size = copy_shortened(
            heading_out->title, find_string(&text, doc, "title"), SUMMARY_TITLE_CHARACTERS);
        struct span folder = find_string(&text, doc, "folder");
        if (is_folder(folder))
            heading_out->folder_size = copy_shortened(heading_out->folder, folder, UINT64_MAX);
        struct span path = find_string(&text, doc, RICH_DATA_PATH);
        if (path.size <= SUMMARY_PATH_BYTES_MAX)
            heading_out->path_size = copy_shortened(heading_out->path, path, UINT64_MAX);
    }
    weft_buffer_finish(&text);
}

static bool count_open_thread(void *context, const struct weft_rich_comment *comment)
{
    uint32_t *count = context;
    *count += comment->thread.agent == 0 && !comment->resolved;
    return true;
}

static void read_notes(struct summary *summary, const struct weft_doc *doc)
{
    summary_read_heading(&summary->heading, doc);
    summary->comments = 0;
    if (!has_notes(doc) || weft_rich_is_rich(&summary->rich, doc))
        summary->rich = false;
    else if (weft_rich_comments(doc, WEFT_SCALARS, count_open_thread, &summary->comments))
        summary->comments = 0;
}

struct summary summary_of(struct span name, const struct weft_doc *doc, const struct times *times)
{
    struct summary summary;
    summary.changed_by_size = 0;
    summary.first_line_size = 0;
    struct latest latest = {.summary = &summary};
    find_latest(&latest, times);
    if (latest.count > 0 && weft_doc_visit_authors(doc, visit_author, &latest) != WEFT_OK)
        summary.changed_by_size = 0;
    read_line(&summary, name, doc);
    read_notes(&summary, doc);
    return summary;
}
