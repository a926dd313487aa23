// SPDX-License-Identifier: MIT
// The measure of work on rich text, and passes over a document that stop at a limit.
//
// A mark is stored once, but every piece of text that it covers repeats it. So a document's size
// says little about what it costs: 40 marks of 15 kB on 2,400 pieces are 1.4 GB. *Work* counts what
// a pass handles: the bytes of each node's values and marks, and a few for each node, value and
// stored mark. See docs/decisions/limits.md#work.
//
// May include: weft/.
#ifndef WEFT_RICH_WORK_H
#define WEFT_RICH_WORK_H

#include <weft/rich.h>

enum {
    RICH_WORK_NODE = 64,
    RICH_WORK_VALUE = 16,      // for a value or a mark, besides its bytes
    RICH_WORK_SORTED = 48,     // for each key of a stored mark, which a search sorts
    RICH_WORK_DATA_KEY = 256,  // for each key of the root, whose values cost nothing else
    RICH_WORK_SMALL = 4 << 20, // a pass that takes about a tenth of a second at most
    // For one pass of an edit. The largest content that a PUT may have takes about half of it.
    RICH_WORK_EDIT_MAX = 20 << 20,
};

/// Returns the work that one pass of an edit may take in this document. It grows with the text and
/// the notes, because small documents are merged in the event loop, but only to RICH_WORK_EDIT_MAX.
uint64_t rich_work_edit_max(const struct weft_doc *doc);

/// Like weft_rich_visit() for the whole document, in bytes.
/// @param work What the visit may take; UINT64_MAX: as weft_rich_visit(). Reduced by what it took.
/// @return As weft_rich_visit(); also WEFT_LIMIT if `work` is not enough.
WEFT_MUST_USE enum weft_status rich_work_visit(uint64_t *work, const struct weft_doc *doc,
                                               const struct weft_rich_visitor *visitor);

/// Like weft_rich_json(), but with WEFT_LIMIT beyond `work_max`, or once `out` exceeds `size_max`.
WEFT_MUST_USE enum weft_status rich_work_write_json(struct weft_buffer *out,
                                                    const struct weft_doc *doc, uint64_t work_max,
                                                    size_t size_max);

/// A range of text whose marks are wanted.
struct rich_work_range {
    enum weft_unit unit;
    uint64_t index;
    uint64_t length;
    const char *key; // only the marks with this key; NULL: all
};

/// Like weft_rich_marks(). It handles every mark that touches the range, also those that newer
/// ones cover.
/// @param work As for rich_work_visit(). If it is not enough, nothing is visited.
WEFT_MUST_USE enum weft_status
rich_work_marks(uint64_t *work, const struct weft_doc *doc, struct rich_work_range range,
                bool (*visit)(void *context, const struct weft_rich_stretch *stretch),
                void *context);

#endif
