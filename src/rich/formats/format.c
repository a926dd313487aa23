// SPDX-License-Identifier: MIT
// Implements rich/formats/format.h.
#include "rich/formats/format.h"

#include <assert.h>

#include "rich/formats/impl.h"
#include "rich/rich_work.h"

#define RICH_JSON_TYPE "application/vnd.weft.rich+json"
#define JSON_BYTES_MAX (8U << 20) // so that parsing takes a small fraction of a second

const struct format_names format_names[DOC_FORMAT_COUNT] = {
    [DOC_FORMAT_TEXT] = {"text", "text/plain", "text/plain; charset=utf-8"},
    [DOC_FORMAT_MARKDOWN] = {"markdown", "text/markdown", "text/markdown; charset=utf-8"},
    [DOC_FORMAT_HTML] = {"html", "text/html", "text/html; charset=utf-8"},
    [DOC_FORMAT_RICH_JSON] = {"json", RICH_JSON_TYPE, RICH_JSON_TYPE},
};

/// Writes Markdown or HTML, in which open suggestions count as rejected.
static enum weft_status write_markup(struct sink *sink, const struct weft_doc *doc,
                                     enum doc_format format, uint64_t work_max)
{
    struct weft_doc *copy;
    bool rich;
    enum weft_status status = weft_rich_is_rich(&rich, doc);
    if (status == WEFT_OK)
        status = format_reject_suggestions(&copy, doc, work_max, &sink->out->allocator);
    if (status)
        return status;
    // Plain text repeats no marks, and making a copy has checked the limit.
    status = (format == DOC_FORMAT_HTML ? html_write : markdown_write)(
        sink, copy ? copy : doc, rich && !copy ? work_max : UINT64_MAX);
    weft_doc_destroy(copy);
    return status;
}

enum weft_status format_write(struct weft_buffer *out, const struct weft_doc *doc,
                              enum doc_format format, size_t size_max)
{
    return format_write_response(out, doc, (struct span){0}, format, size_max, UINT64_MAX);
}

enum weft_status format_write_response(struct weft_buffer *out, const struct weft_doc *doc,
                                       struct span name, enum doc_format format, size_t size_max,
                                       uint64_t work_max)
{
    struct sink sink = {.out = out, .end = out->size + size_max, .document = name};
    bool rich = false;
    if (format == DOC_FORMAT_RICH_JSON)
        return schema_write_json(&sink, doc, work_max);
    if (format == DOC_FORMAT_MARKDOWN && weft_rich_is_rich(&rich, doc))
        return WEFT_NO_MEMORY;
    if (format == DOC_FORMAT_MARKDOWN && !rich)
        return weft_doc_text(out, doc);
    if (format == DOC_FORMAT_TEXT)
        return format_write_accepted(out, doc, weft_doc_length(doc, WEFT_SCALARS), work_max);
    return write_markup(&sink, doc, format, work_max);
}

enum weft_status format_write_beginning(struct weft_buffer *out, const struct weft_doc *doc,
                                        uint64_t length, size_t size_max)
{
    return html_write_beginning(&(struct sink){.out = out, .end = out->size + size_max}, doc,
                                length);
}

/// Returns what follows the start of the first placeholder; it is empty if there is none.
static struct span after_placeholder(struct span markdown)
{
    size_t size = strlen(PLACEHOLDER_START);
    const uint8_t *found =
        markdown.size > 0 ? memmem(markdown.data, markdown.size, PLACEHOLDER_START, size) : NULL;
    if (!found)
        return (struct span){0};
    return (struct span){found + size, markdown.size - (size_t)(found + size - markdown.data)};
}

/// Converts a rich document to Markdown and back. Comparing new Markdown with the result shows what
/// its author changed, as opposed to what Markdown cannot express.
/// @param input The new Markdown. If several placeholders have all vanished from it, a tool may
///              have stripped its HTML, so that deletes nothing.
static enum weft_status read_base(struct format_content *content, const struct weft_doc *doc,
                                  struct span input, const struct weft_allocator *allocator)
{
    struct weft_buffer markdown;
    const char *problem;
    struct sink sink = {.out = &markdown, .end = MARKDOWN_BYTES_MAX};
    weft_buffer_init(&markdown, allocator);
    enum weft_status status = weft_rich_tree_create(&content->base, allocator);
    if (status)
        goto out;
    status = write_markup(&sink, doc, DOC_FORMAT_MARKDOWN, rich_work_edit_max(doc));
    if (status == WEFT_OK && after_placeholder(input).size == 0 &&
        after_placeholder(after_placeholder(span_of_buffer(&markdown))).size > 0) {
        markdown.size = 0;
        sink.omits_placeholders = true;
        status = write_markup(&sink, doc, DOC_FORMAT_MARKDOWN, rich_work_edit_max(doc));
    }
    if (status)
        goto out;
    status = markdown_read(&problem, content->base, span_of_buffer(&markdown), false, allocator);
out:
    if (status == WEFT_LIMIT)
        content->problem = "this document is too large or too complex for Markdown; if it has a "
                           "long history, run weft renew, and otherwise send JSON";
    weft_buffer_finish(&markdown);
    return status;
}

static enum weft_status read_json(struct format_content *content, const struct weft_doc *doc,
                                  struct span json)
{
    if (json.size > JSON_BYTES_MAX) {
        content->problem = "JSON may have at most 8 MiB";
        return WEFT_LIMIT;
    }
    enum weft_status status =
        weft_rich_tree_parse(&content->problem, content->tree, doc, json.data, json.size);
    if (status || !tree_is_too_large(content->tree))
        return status;
    content->problem = TREE_TOO_LARGE;
    return WEFT_LIMIT;
}

enum weft_status format_read(struct format_content *content_out, const struct weft_doc *doc,
                             enum doc_format format, struct span input,
                             const struct weft_allocator *allocator)
{
    assert(format == DOC_FORMAT_MARKDOWN || format == DOC_FORMAT_RICH_JSON);
    *content_out = (struct format_content){0};
    bool rich = false;
    enum weft_status status = weft_rich_tree_create(&content_out->tree, allocator);
    if (status)
        return status;
    if (format == DOC_FORMAT_RICH_JSON)
        return read_json(content_out, doc, input);
    status = markdown_read(&content_out->problem, content_out->tree, input, false, allocator);
    if (status)
        return status;
    status = weft_rich_is_rich(&rich, doc);
    if (status || !rich)
        return status;
    return read_base(content_out, doc, input, allocator);
}

enum weft_status format_write_reading(struct weft_buffer *out, struct span markdown)
{
    struct weft_rich_tree *tree = NULL;
    struct weft_doc *doc = NULL;
    const char *problem;
    enum weft_status status = weft_rich_tree_create(&tree, &out->allocator);
    if (status == WEFT_OK)
        status = markdown_read(&problem, tree, markdown, true, &out->allocator);
    if (status == WEFT_OK)
        status = weft_doc_create(&doc, &(struct weft_doc_options){.allocator = &out->allocator});
    if (status == WEFT_OK)
        status = weft_rich_insert_initial(doc, tree);
    weft_rich_tree_destroy(tree);
    if (status == WEFT_OK)
        status = weft_rich_json(out, doc);
    weft_doc_destroy(doc);
    return status;
}

void format_content_finish(struct format_content *content)
{
    weft_rich_tree_destroy(content->tree);
    weft_rich_tree_destroy(content->base);
}
