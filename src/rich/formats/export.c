// SPDX-License-Identifier: MIT
// Implements rich/formats/export.h.
#include "rich/formats/export.h"

#include <string.h>

#include <weft/history.h>

#include "base/json_scan.h"
#include "rich/formats/viewer.h"

// These limit the time and the memory that converting a document takes.
#define TEXT_BYTES_MAX (8U << 20)
#define BEGINNING_BYTES_MAX (256U << 10)

static void count_lines(void *context, const uint8_t *text, size_t size)
{
    uint64_t *count = context;
    const uint8_t *end = size > 0 ? text + size : text;
    for (const char *first = "\n\r\xef"; *first != '\0'; first++)
        for (const uint8_t *at = text; at < end && (at = memchr(at, *first, (size_t)(end - at)));
             at++)
            // In Markdown, a carriage return by itself also ends a line of code.
            *count += *at == '\n' || (*at == '\r' && (at + 1 == end || at[1] != '\n')) ||
                      (end - at >= 3 && memcmp(at, WEFT_RICH_EMBED, 3) == 0);
}

uint64_t export_count_lines(struct span text)
{
    uint64_t lines = 0;
    count_lines(&lines, text.data, text.size);
    return lines;
}

uint64_t export_count_document_lines(const struct weft_doc *doc)
{
    uint64_t lines = 0;
    uint64_t length = weft_doc_length(doc, WEFT_SCALARS);
    return weft_doc_read(doc, WEFT_SCALARS, 0, length, count_lines, &lines) ? length : lines;
}

bool export_fits(const struct weft_doc *doc, enum doc_format format)
{
    uint64_t size = weft_doc_length(doc, WEFT_UTF8);
    bool rich;
    if (format == DOC_FORMAT_MARKDOWN && weft_rich_is_rich(&rich, doc) == WEFT_OK && !rich)
        return true; // it is the text itself
    return size <= TEXT_BYTES_MAX && export_count_document_lines(doc) <= EXPORT_LINES_MAX;
}

static enum weft_status write_content(struct weft_buffer *out, const struct weft_doc *doc,
                                      struct span name, const struct export_options *options,
                                      uint64_t work_max)
{
    struct weft_doc *copy = NULL;
    if (!export_fits(doc, options->format))
        return WEFT_RANGE;
    bool is_json = options->format == DOC_FORMAT_RICH_JSON;
    size_t size_max = is_json && options->json_bytes_max > EXPORT_BYTES_MAX
                          ? options->json_bytes_max
                          : EXPORT_BYTES_MAX;
    enum weft_status status = WEFT_OK;
    if (is_json && options->is_for_viewer)
        status = format_reject_suggestions(&copy, doc, work_max, &out->allocator);
    if (status == WEFT_OK)
        status = format_write_response(out, copy ? copy : doc, name, options->format, size_max,
                                       work_max);
    struct span data = status == WEFT_OK && is_json && options->is_for_viewer
                           ? json_scan_member(span_of_buffer(out), "\"attrs\"")
                           : (struct span){0};
    if (data.data)
        status = viewer_filter_data(out, data, doc, options->hides_folder);
    weft_doc_destroy(copy);
    return status;
}

static enum weft_status write_past(struct weft_buffer *out, const struct weft_doc *doc,
                                   struct span name, const struct export_options *options,
                                   uint64_t work_max)
{
    struct span version = options->version;
    struct weft_doc *past = NULL;
    if (options->format == DOC_FORMAT_TEXT)
        return weft_doc_text_at(out, doc, version.data, version.size);
    enum weft_status status = weft_doc_checkout(&past, doc, version.data, version.size);
    if (status == WEFT_OK)
        status = write_content(out, past, name, options, work_max);
    weft_doc_destroy(past);
    return status;
}

enum weft_status export_write(struct weft_buffer *out, const struct weft_doc *doc, struct span name,
                              const struct export_options *options, uint64_t work_max)
{
    if (options->kind == EXPORT_HISTORY)
        return weft_doc_delta_since(out, doc, options->version.data, options->version.size);
    if (options->kind == EXPORT_CONTENT)
        return (options->version.size > 0 ? write_past : write_content)(out, doc, name, options,
                                                                        work_max);
    if (!export_fits(doc, DOC_FORMAT_HTML) ||
        format_write_beginning(out, doc, options->length, BEGINNING_BYTES_MAX))
        out->size = 0;
    return WEFT_OK;
}
