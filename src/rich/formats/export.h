// SPDX-License-Identifier: MIT
// What a request can ask a whole document to be written as. This depends only on the document, so
// the node and its worker get the same bytes.
// May include: base/, weft/, rich/formats/format.h.
#ifndef WEFT_RICH_FORMATS_EXPORT_H
#define WEFT_RICH_FORMATS_EXPORT_H

#include "rich/formats/format.h"

#define EXPORT_BYTES_MAX (32U << 20) // a few notes can repeat a long value many times
#define EXPORT_LINES_MAX 200000U     // lines and embeds
#define EXPORT_TOO_LARGE "formats are limited to 8 MiB of text and 200,000 lines; use text/plain"

enum export_kind {
    EXPORT_CONTENT,   // in a format
    EXPORT_BEGINNING, // as HTML, for the editor page's first frame; empty if that fails
    EXPORT_HISTORY,   // as one delta
};

struct export_options {
    enum export_kind kind;
    // One that the document has, or empty. EXPORT_CONTENT shows it instead of the latest, and
    // EXPORT_HISTORY has only what came after it.
    struct span version;
    enum doc_format format; // EXPORT_CONTENT, as the next three
    bool is_for_viewer;     // JSON has no suggestions either, and only the data of viewer.h
    bool hides_folder;      // from a viewer
    size_t json_bytes_max;  // if this is more than EXPORT_BYTES_MAX
    uint32_t length;        // EXPORT_BEGINNING: in characters
};

/// Counts what EXPORT_LINES_MAX limits, in valid UTF-8.
uint64_t export_count_lines(struct span text);
/// Does the same for a document's text.
uint64_t export_count_document_lines(const struct weft_doc *doc);

/// Returns whether a document is small enough for a node to read or write it in this format.
/// Cost: O(text).
bool export_fits(const struct weft_doc *doc, enum doc_format format);

/// Writes the response to GET /v1/docs/NAME into an empty buffer.
/// @param work_max For EXPORT_CONTENT, as in rich/rich_work.h; UINT64_MAX: as weft_rich_visit().
/// @return WEFT_OK; WEFT_RANGE: see export_fits(); WEFT_LIMIT: the result would be too large, or
/// take too much work; WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status export_write(struct weft_buffer *out, const struct weft_doc *doc,
                                            struct span name, const struct export_options *options,
                                            uint64_t work_max);

#endif
