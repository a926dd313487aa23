// SPDX-License-Identifier: MIT
// Writes the marks that text lacks, and removes those that it should not have, with one note for
// each unbroken run. May include: base, weft/.
#ifndef WEFT_RICH_SET_MARKS_H
#define WEFT_RICH_SET_MARKS_H

#include <weft/rich.h>

struct rich_paint {
    const struct weft_doc *doc;
    struct weft_rich_writer *writer;
    struct weft_buffer open;    // the runs that may still grow
    struct weft_buffer scratch; // working memory
    uint64_t work;              // of the marks that it has begun to write; see rich/rich_work.h
};

/// Starts to paint. Allocates nothing.
void rich_paint_init(struct rich_paint *paint, const struct weft_doc *doc,
                     struct weft_rich_writer *writer, const struct weft_allocator *allocator);
void rich_paint_finish(struct rich_paint *paint);

/// Gives bytes [start, end) of the text the marks `wanted`. Ranges must ascend. Text between two of
/// them may get any marks.
/// @param have, wanted Sorted. Their keys and JSON are borrowed until rich_paint_flush().
/// @return As weft_rich_mark().
enum weft_status rich_paint_range(struct rich_paint *paint, uint64_t start, uint64_t end,
                                  struct weft_rich_values have, struct weft_rich_values wanted);
/// Writes the runs that are still open.
/// @return As weft_rich_mark().
enum weft_status rich_paint_flush(struct rich_paint *paint);

#endif
