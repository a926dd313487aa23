// SPDX-License-Identifier: MIT
// Reads a document as if all open suggestions were rejected: as a copy, or only its text.
//
// Suggested text has the mark `insertion` or `deletion`. A line has a value with one of these names
// if the break before it is suggested. Deleting that break joins the line to the one before.
#include <stdlib.h>

#include <weft/history.h>

#include "base/spans.h"
#include "rich/formats/format.h"
#include "rich/rich_index.h"
#include "rich/rich_values.h"

#define SCRATCH_AGENT 1U // nobody ever sees the operations of the copy

/// Suggested text, or the "\n" of a line. In bytes.
struct suggested {
    uint64_t index;
    uint64_t length;
    bool inserted; // otherwise it is to be deleted
};

struct search {
    struct weft_buffer found; // struct suggested each
    uint64_t data_work;       // of the root's values, which a copy handles too
    bool can_join;            // the next line may be joined to the last one
};

/// JSON from ProseMirror has every attribute, and null for those that are not set.
static bool is_set(struct weft_rich_values values, const char *key)
{
    const struct weft_rich_value *value = weft_rich_values_find(values, key);
    return value && !span_is((struct span){value->json, value->json_size}, "null");
}

static enum weft_status enter(void *context, const struct weft_rich_node *node)
{
    struct search *search = context;
    bool is_line = node->kind == WEFT_NODE_LINE;
    struct weft_rich_values values = is_line ? node->values : node->marks;
    bool inserted = is_set(values, "insertion");
    struct suggested part = {node->index, node->length, inserted};
    if (node->kind == WEFT_NODE_ROOT) {
        search->data_work = rich_values_cost(node->values);
    } else if (is_line) {
        bool is_plain = node->shape == WEFT_SHAPE_PLAIN;
        part = (struct suggested){node->index - 1, 1, inserted && is_plain && search->can_join};
        search->can_join = is_plain;
    } else if (node->shape == WEFT_SHAPE_CELL) {
        search->can_join = false;
    }
    if (!inserted && !is_set(values, "deletion"))
        return WEFT_OK;
    return weft_buffer_append(&search->found, &part, sizeof(part));
}

static enum weft_status leave(void *context, const struct weft_rich_node *node)
{
    struct search *search = context;
    search->can_join &= node->shape != WEFT_SHAPE_CELL;
    return WEFT_OK;
}

static int compare_suggested(const void *a, const void *b)
{
    const struct suggested *x = a;
    const struct suggested *y = b;
    return (x->index > y->index) - (x->index < y->index);
}

/// Removes the marks and values of suggestions from the text that stays.
static enum weft_status unmark(struct weft_doc *doc, const struct suggested *parts, size_t count)
{
    static const struct weft_rich_value none[] = {
        {.key = (const uint8_t *)"deletion", .key_size = 8, .type = WEFT_RICH_NONE},
        {.key = (const uint8_t *)"insertion", .key_size = 9, .type = WEFT_RICH_NONE},
    };
    struct weft_rich_values values = {none, 2};
    struct weft_rich_writer *writer;
    struct weft_cursor from;
    struct weft_cursor to;
    enum weft_status status = weft_rich_writer_create(&writer, doc, WEFT_RUN_NOTES);
    if (status)
        return status;
    for (const struct suggested *part = parts; part < parts + count; part++) {
        if (part->inserted)
            continue;
        status = weft_doc_cursor_at(&from, doc, WEFT_UTF8, part->index, WEFT_BEFORE);
        if (status == WEFT_OK)
            status =
                weft_doc_cursor_at(&to, doc, WEFT_UTF8, part->index + part->length, WEFT_AFTER);
        if (status == WEFT_OK)
            status = weft_rich_mark(writer, from, to, values);
        if (status == WEFT_OK && part->length == 1) // it may be a "\n"
            status = weft_rich_set(writer, from.id, values);
        if (status)
            goto out;
    }
    status = weft_rich_commit(writer);
out:
    weft_rich_writer_destroy(writer);
    return status;
}

static enum weft_status find_all(struct search *search, const struct weft_doc *doc, uint64_t *work)
{
    search->found.size = 0;
    search->can_join = false;
    return rich_work_visit(work, doc, &(struct weft_rich_visitor){enter, leave, search});
}

/// Copies a document with its history, in which each mark is stored only once.
static enum weft_status copy_history(struct weft_doc **copy_out, const struct weft_doc *doc,
                                     const struct weft_allocator *allocator)
{
    struct weft_buffer version;
    weft_buffer_init(&version, allocator);
    enum weft_status status = weft_doc_version(&version, doc);
    if (status == WEFT_OK)
        status = weft_doc_checkout(copy_out, doc, version.data, version.size);
    weft_buffer_finish(&version);
    if (status == WEFT_OK)
        status = weft_doc_set_agent(*copy_out, SCRATCH_AGENT);
    return status ? status : weft_rich_mend(*copy_out);
}

/// Copies what a document shows now. The caller destroys the copy, also after an error.
static enum weft_status copy_content(struct weft_doc **copy_out, const struct weft_doc *doc,
                                     const struct weft_allocator *allocator)
{
    uint32_t left_out = 0;
    enum weft_status status =
        weft_doc_create(copy_out, &(struct weft_doc_options){.allocator = allocator});
    if (status == WEFT_OK)
        status = weft_rich_copy_trimmed(&left_out, *copy_out, doc);
    if (!(left_out & 1U << WEFT_RUN_NOTES))
        return status;

    weft_doc_destroy(*copy_out); // suggested text might have lost its mark
    *copy_out = NULL;
    return copy_history(copy_out, doc, allocator);
}

static enum weft_status reject(struct weft_doc *copy, const struct weft_doc *doc,
                               struct search *search)
{
    enum weft_status status = weft_doc_set_agent(copy, SCRATCH_AGENT);
    if (status)
        return status;
    if (weft_doc_length(copy, WEFT_UTF8) != weft_doc_length(doc, WEFT_UTF8))
        status = find_all(search, copy, &(uint64_t){UINT64_MAX}); // lines have got their "\n" back
    if (status)
        return status;
    struct suggested *parts = (void *)search->found.data;
    size_t count = search->found.size / sizeof(*parts);
    status = unmark(copy, parts, count);
    qsort(parts, count, sizeof(*parts), compare_suggested); // cells may be in any order in the text
    while (count-- > 0 && status == WEFT_OK)
        if (parts[count].inserted)
            status = weft_doc_delete(copy, WEFT_UTF8, parts[count].index, parts[count].length);
    return status;
}

enum weft_status format_reject_suggestions(struct weft_doc **copy_out, const struct weft_doc *doc,
                                           uint64_t work_max,
                                           const struct weft_allocator *allocator)
{
    struct search search = {.can_join = false};
    struct weft_doc *copy = NULL;
    bool rich;
    weft_buffer_init(&search.found, allocator);
    enum weft_status status = weft_rich_is_rich(&rich, doc);
    if (status == WEFT_OK && rich &&
        (weft_rich_may_have_key(doc, "insertion") || weft_rich_may_have_key(doc, "deletion")))
        status = find_all(&search, doc, &work_max);
    if (status || search.found.size == 0)
        goto out;
    status = search.data_work > work_max ? WEFT_LIMIT : copy_content(&copy, doc, allocator);
    if (status)
        goto out;
    status = reject(copy, doc, &search);
out:
    weft_buffer_finish(&search.found);
    if (status)
        weft_doc_destroy(copy);
    else
        *copy_out = copy;
    return status;
}

// -------------------------------------------------------------------------------------- plain text

/// Checked first, because most documents never had a suggestion, and reading all marks takes long.
static bool may_have_suggested_text(const struct weft_doc *doc)
{
    return weft_rich_may_have_key(doc, "insertion");
}

struct listing {
    struct rich_index *index;
    struct weft_buffer *out;
    struct weft_buffer marked; // struct format_range each: the suggested text
    size_t passed;             // how many of those are done with
    struct weft_buffer values;
    struct weft_rich_line previous; // the last line whose break is shown
    enum weft_status status;
};

static void add_range(struct listing *listing, struct weft_buffer *list, struct format_range range)
{
    struct format_range *last =
        list->size > 0 ? (void *)(list->data + list->size - sizeof(range)) : nullptr;
    if (last && last->index + last->length == range.index)
        last->length += range.length;
    else if (listing->status == WEFT_OK)
        listing->status = weft_buffer_append(list, &range, sizeof(range));
}

static bool list_stretch(void *context, const struct weft_rich_stretch *stretch)
{
    struct listing *listing = context;
    if (weft_rich_values_find(stretch->marks, "insertion"))
        add_range(listing, &listing->marked,
                  (struct format_range){stretch->index, stretch->length});
    return listing->status == WEFT_OK;
}

/// Takes the suggested text before an index off `marked`, and returns its next range, if any.
/// @param is_listed Whether that text goes into `out`.
static struct format_range pass_marked(struct listing *listing, uint64_t index, bool is_listed)
{
    struct format_range *marked = (void *)listing->marked.data;
    for (; listing->passed < listing->marked.size / sizeof(*marked); listing->passed++) {
        struct format_range *next = &marked[listing->passed];
        uint64_t end = next->index + next->length;
        if (next->index >= index)
            return *next;
        uint64_t cut = end < index ? end : index;
        if (is_listed)
            add_range(listing, listing->out, (struct format_range){next->index, cut - next->index});
        *next = (struct format_range){cut, end - cut};
        if (next->length > 0)
            return *next;
    }
    return (struct format_range){};
}

/// Returns the innermost cell around a line, or RICH_NONE.
static uint32_t find_cell(struct rich_index *index, const struct weft_rich_line *line)
{
    uint32_t path[WEFT_RICH_DEPTH_MAX];
    uint32_t box = rich_index_box(index, rich_index_atom(index->rga, line->parent), false);
    for (uint32_t count = rich_lines_path(path, index, box); count > 0; count--)
        if (rich_lines_box_shape(index, path[count - 1]) == WEFT_SHAPE_CELL)
            return path[count - 1];
    return RICH_NONE;
}

/// @param next The first suggested text from the start of the line on.
static bool hides_break(struct listing *listing, const struct weft_rich_line *line,
                        struct format_range next)
{
    struct rich_index *index = listing->index;
    if (line->start != WEFT_LINE_TYPED || line->gone || line->shape != WEFT_SHAPE_PLAIN)
        return false;
    listing->values.size = 0;
    listing->status =
        rich_index_values(&listing->values, nullptr, index, rich_index_atom(index->rga, line->id));
    if (listing->status || !is_set(rich_values_of(&listing->values), "insertion"))
        return false;

    return line->length == 0 || (next.index == line->index && next.length >= line->length) ||
           (listing->previous.shape == WEFT_SHAPE_PLAIN &&
            find_cell(index, line) == find_cell(index, &listing->previous));
}

static bool list_line(void *context, const struct weft_rich_line *line)
{
    struct listing *listing = context;
    bool has_break = line->start != WEFT_LINE_HEADLESS && !line->gone;
    pass_marked(listing, line->index - has_break, true);
    // A mark may reach over a break, but only the line's own value makes that a suggestion.
    struct format_range next = pass_marked(listing, line->index, false);
    if (listing->status == WEFT_OK && hides_break(listing, line, next))
        add_range(listing, listing->out, (struct format_range){line->index - 1, 1});
    else
        listing->previous = *line;
    return listing->status == WEFT_OK;
}

enum weft_status format_list_suggested(struct weft_buffer *out, const struct weft_doc *doc,
                                       enum weft_unit unit, uint64_t length, uint64_t work_max)
{
    if (!may_have_suggested_text(doc))
        return WEFT_OK;
    // The first line has nothing to join, like one behind a leaf.
    struct listing listing = {.out = out, .previous.shape = WEFT_SHAPE_LEAF};
    struct rich_work_range range = {unit, 0, length, "insertion"};
    weft_buffer_init(&listing.marked, &out->allocator);
    weft_buffer_init(&listing.values, &out->allocator);
    enum weft_status status = rich_work_marks(&work_max, doc, range, list_stretch, &listing);
    if (status == WEFT_OK)
        status = rich_index_open(&listing.index, doc);
    if (status == WEFT_OK && listing.status == WEFT_OK)
        status = weft_rich_lines(doc, unit, 0, length, list_line, &listing);
    pass_marked(&listing, length, true);
    weft_buffer_finish(&listing.marked);
    weft_buffer_finish(&listing.values);
    return status ? status : listing.status;
}

bool format_has_suggested_text(const struct weft_doc *doc)
{
    struct weft_buffer ranges;
    weft_buffer_init(&ranges, &doc_rga(doc)->allocator);
    bool found = format_list_suggested(&ranges, doc, WEFT_SCALARS,
                                       weft_doc_length(doc, WEFT_SCALARS), RICH_WORK_EDIT_MAX) ||
                 ranges.size > 0;
    weft_buffer_finish(&ranges);
    return found;
}

struct reading {
    const struct weft_doc *doc;
    struct weft_buffer *out;
    bool failed;
};

static void read_piece(void *context, const uint8_t *text, size_t size)
{
    struct reading *reading = context;
    reading->failed |= weft_buffer_append(reading->out, text, size) != WEFT_OK;
}

static bool read_stretch(void *context, const struct weft_rich_stretch *stretch)
{
    struct reading *reading = context;
    if (!weft_rich_values_find(stretch->marks, "insertion") &&
        weft_doc_read(reading->doc, WEFT_SCALARS, stretch->index, stretch->length, read_piece,
                      reading))
        reading->failed = true;
    return !reading->failed;
}

enum weft_status format_write_accepted_range(struct weft_buffer *out, const struct weft_doc *doc,
                                             uint64_t index, uint64_t length, uint64_t *work)
{
    struct reading reading = {doc, out, false};
    struct rich_work_range range = {WEFT_SCALARS, index, length, "insertion"};
    enum weft_status status =
        may_have_suggested_text(doc)
            ? rich_work_marks(work, doc, range, read_stretch, &reading)
            : weft_doc_read(doc, WEFT_SCALARS, index, length, read_piece, &reading);
    return reading.failed ? WEFT_NO_MEMORY : status;
}

enum weft_status format_write_accepted(struct weft_buffer *out, const struct weft_doc *doc,
                                       uint64_t length, uint64_t work_max)
{
    struct reading reading = {doc, out, false};
    struct weft_buffer list;
    weft_buffer_init(&list, &out->allocator);
    enum weft_status status = format_list_suggested(&list, doc, WEFT_SCALARS, length, work_max);
    const struct format_range *ranges = (const void *)list.data;
    size_t count = list.size / sizeof(*ranges);
    for (size_t i = 0; i <= count && status == WEFT_OK; i++) {
        uint64_t start = i > 0 ? ranges[i - 1].index + ranges[i - 1].length : 0;
        uint64_t end = i < count ? ranges[i].index : length;
        status = weft_doc_read(doc, WEFT_SCALARS, start, end - start, read_piece, &reading);
    }
    weft_buffer_finish(&list);
    return reading.failed ? WEFT_NO_MEMORY : status;
}
