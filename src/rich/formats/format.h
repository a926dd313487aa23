// SPDX-License-Identifier: MIT
// Reads and writes a document as Markdown, HTML or ProseMirror's JSON. Nothing here depends on
// struct node, so the command line uses it for data directories, too.
//
// The names of blocks and marks are Tiptap's; docs/reference/http-api.md lists them.
// May include: base/, codec/, weft/.
#ifndef WEFT_RICH_FORMAT_H
#define WEFT_RICH_FORMAT_H

#include <weft/rich.h>

#include "base/bytes.h"

enum doc_format {
    DOC_FORMAT_TEXT,
    DOC_FORMAT_MARKDOWN,
    DOC_FORMAT_HTML,
    DOC_FORMAT_RICH_JSON,
    DOC_FORMAT_COUNT
};

struct format_names {
    const char *name;         // on the command line, and at the end of an ETag
    const char *media_type;   // in Accept
    const char *content_type; // of a response
};
extern const struct format_names format_names[DOC_FORMAT_COUNT];

/// Appends a document in a format. The Markdown of a document that is not rich is its text.
/// Except in JSON, open suggestions count as rejected.
/// @param size_max The most bytes to append. Nesting can make the result much larger than the text.
/// @return WEFT_OK, WEFT_LIMIT or WEFT_NO_MEMORY; `out` may then end with a part of the result.
WEFT_MUST_USE enum weft_status format_write(struct weft_buffer *out, const struct weft_doc *doc,
                                            enum doc_format format, size_t size_max);

/// Appends HTML for the editor page's first frame: the title in an <h1>, which may be empty, and
/// about `length` characters of the text. It stops at anything that the editor draws otherwise.
/// @return As format_write().
WEFT_MUST_USE enum weft_status format_write_beginning(struct weft_buffer *out,
                                                      const struct weft_doc *doc, uint64_t length,
                                                      size_t size_max);

/// Like format_write(), for a response to GET /v1/docs/NAME. An image that is a file of the
/// document has the address files/HASH. It becomes NAME/files/HASH, relative to the request.
/// @param work_max See rich/rich_work.h. Beyond it, the result is WEFT_LIMIT.
WEFT_MUST_USE enum weft_status format_write_response(struct weft_buffer *out,
                                                     const struct weft_doc *doc, struct span name,
                                                     enum doc_format format, size_t size_max,
                                                     uint64_t work_max);

/// Appends Markdown as JSON that is meant to be read, not edited. A footnote or an admonition is a
/// quote, whose attribute `opening` has its first signs, such as "[^1]:".
/// @param markdown Untrusted UTF-8.
/// @return WEFT_OK, WEFT_LIMIT or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status format_write_reading(struct weft_buffer *out, struct span markdown);

/// Copies the content of a document, with its open suggestions rejected.
/// @param copy_out Owned by the caller; NULL if the document has no suggestions.
/// @param work_max For each pass over the document, of which the copy is one: see rich/rich_work.h.
/// @return WEFT_OK, WEFT_LIMIT or WEFT_NO_MEMORY. Cost: O(text + notes), if the document has ever
/// had a suggestion.
WEFT_MUST_USE enum weft_status format_reject_suggestions(struct weft_doc **copy_out,
                                                         const struct weft_doc *doc,
                                                         uint64_t work_max,
                                                         const struct weft_allocator *allocator);

/// A range of the text.
struct format_range {
    uint64_t index, length;
};

/// Lists what is only suggested in the first `length` units of the text. A line break counts if its
/// line can be joined to the one before, as in Markdown, or has only suggested text.
/// @param out Empty. Gets struct format_range each, in order. They do not touch.
/// @return As rich_work_marks(). Cost: as that and weft_rich_lines(), if there are suggestions.
WEFT_MUST_USE enum weft_status format_list_suggested(struct weft_buffer *out,
                                                     const struct weft_doc *doc,
                                                     enum weft_unit unit, uint64_t length,
                                                     uint64_t work_max);

/// Returns whether some text or line break is only suggested; also true if there are too many marks
/// to tell, or if memory runs out. Cost: as format_list_suggested().
bool format_has_suggested_text(const struct weft_doc *doc);
/// Appends the first `length` scalars of the text, without what format_list_suggested() lists.
/// @param work_max See rich/rich_work.h. Beyond it, nothing is appended.
/// @return WEFT_OK, WEFT_RANGE, WEFT_LIMIT or WEFT_NO_MEMORY. Cost: O(length + its marks x log n).
WEFT_MUST_USE enum weft_status format_write_accepted(struct weft_buffer *out,
                                                     const struct weft_doc *doc, uint64_t length,
                                                     uint64_t work_max);

/// Like format_write_accepted_range(), followed by the addresses of links to other sites. Each
/// begins with a form feed. They end after 1 MiB, and are left out if they exceed `work_max`.
WEFT_MUST_USE enum weft_status format_write_searched(struct weft_buffer *out,
                                                     const struct weft_doc *doc, uint64_t length,
                                                     uint64_t work_max);

/// Like format_write_accepted(), for any range of scalars. Suggested line breaks stay, and keep
/// words apart.
/// @param work See rich/rich_work.h. Reduced by what it took.
WEFT_MUST_USE enum weft_status format_write_accepted_range(struct weft_buffer *out,
                                                           const struct weft_doc *doc,
                                                           uint64_t index, uint64_t length,
                                                           uint64_t *work);
/// If a new plain text was made from the one without suggestions, edits the document so that
/// format_write_accepted() gives it, and keeps them. Otherwise it changes nothing.
/// @param is_done_out Whether it was such a text.
/// @param is_declared The sender says that it is. Only visible suggested text can then refute that.
/// @return As merge_doc_replace_text(). Cost: as that and two calls of diff_words().
WEFT_MUST_USE enum weft_status format_replace_accepted(bool *is_done_out, struct weft_doc *doc,
                                                       struct span text, bool is_declared);

/// New content for a document: the arguments of weft_rich_replace().
struct format_content {
    struct weft_rich_tree *tree; // owned
    struct weft_rich_tree *base; // owned; NULL: the format is exact, or the document is not rich
    const char *problem;         // a static sentence that says why the input was refused, or NULL
};

/// Parses Markdown or JSON that is to replace a document. Always call format_content_finish().
/// @param input Untrusted UTF-8.
/// @return WEFT_OK, WEFT_MALFORMED, WEFT_LIMIT or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status format_read(struct format_content *content_out,
                                           const struct weft_doc *doc, enum doc_format format,
                                           struct span input,
                                           const struct weft_allocator *allocator);
void format_content_finish(struct format_content *content);

#endif
