// SPDX-License-Identifier: MIT
// Turns differences between marks into MARK notes.
#include "rich/rich_set_marks.h"

#include "rich/rich_values.h"

// Bytes [start, end) need this mark, or its removal.
struct run {
    struct weft_rich_value mark;
    uint64_t start;
    uint64_t end;
};

void rich_paint_init(struct rich_paint *paint, const struct weft_doc *doc,
                     struct weft_rich_writer *writer, const struct weft_allocator *allocator)
{
    *paint = (struct rich_paint){.doc = doc, .writer = writer};
    weft_buffer_init(&paint->open, allocator);
    weft_buffer_init(&paint->scratch, allocator);
}

void rich_paint_finish(struct rich_paint *paint)
{
    weft_buffer_finish(&paint->scratch);
    weft_buffer_finish(&paint->open);
}

// A mark grows when somebody types at its end, except a link.
static enum weft_status write_run(const struct rich_paint *paint, const struct run *run)
{
    bool link = span_is(rich_values_key(&run->mark), "link");
    bool removes = run->mark.type == WEFT_RICH_NONE;
    bool tight = link && !removes;
    struct weft_cursor from;
    struct weft_cursor to;
    enum weft_status status = weft_doc_cursor_at(&from, paint->doc, WEFT_UTF8, run->start,
                                                 link && removes ? WEFT_AFTER : WEFT_BEFORE);
    if (status != WEFT_OK)
        return status;
    status =
        weft_doc_cursor_at(&to, paint->doc, WEFT_UTF8, run->end, tight ? WEFT_AFTER : WEFT_BEFORE);
    if (status != WEFT_OK)
        return status;
    return weft_rich_mark(paint->writer, from, to, (struct weft_rich_values){&run->mark, 1});
}

// Writes the runs that end before `end`.
static enum weft_status close_runs(struct rich_paint *paint, uint64_t end)
{
    struct run *runs = (void *)paint->open.data;
    size_t count = 0;
    for (size_t i = 0; i < paint->open.size / sizeof(*runs); i++) {
        enum weft_status status = runs[i].end < end ? write_run(paint, &runs[i]) : WEFT_OK;
        if (status != WEFT_OK)
            return status;
        if (runs[i].end >= end)
            runs[count++] = runs[i];
    }
    paint->open.size = count * sizeof(*runs);
    return WEFT_OK;
}

// Extends the open run with the same mark, or opens one.
// @param next Where the search begins: runs that continue come in the same order each time.
static enum weft_status add_run(struct rich_paint *paint, size_t *next, const struct run *run)
{
    struct run *runs = (void *)paint->open.data;
    size_t count = paint->open.size / sizeof(*runs);
    for (size_t tried = 0; tried < count; tried++) {
        size_t i = (*next + tried) % count;
        if (rich_values_same_key(&runs[i].mark, &run->mark) &&
            rich_values_same(&runs[i].mark, &run->mark)) {
            runs[i].end = run->end;
            *next = i + 1;
            return WEFT_OK;
        }
    }
    paint->work += rich_values_cost((struct weft_rich_values){&run->mark, 1});
    return weft_buffer_append(&paint->open, run, sizeof(*run));
}

enum weft_status rich_paint_range(struct rich_paint *paint, uint64_t start, uint64_t end,
                                  struct weft_rich_values have, struct weft_rich_values wanted)
{
    paint->scratch.size = 0;
    enum weft_status status = rich_values_changes(&paint->scratch, have, wanted);
    struct weft_rich_values changes = rich_values_of(&paint->scratch);
    for (size_t i = 0, next = 0; i < changes.count && status == WEFT_OK; i++)
        status = add_run(paint, &next, &(struct run){changes.all[i], start, end});
    if (status != WEFT_OK)
        return status;
    return close_runs(paint, end);
}

enum weft_status rich_paint_flush(struct rich_paint *paint)
{
    return close_runs(paint, UINT64_MAX);
}
