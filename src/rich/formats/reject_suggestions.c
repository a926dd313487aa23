// SPDX-License-Identifier: MIT
// Reads a document as if all open suggestions were rejected: as a copy, or only its text.
//
// Suggested text has the mark `insertion` or `deletion`. A line has a value with one of these names
// if the break before it is suggested. Deleting that break joins the line to the one before.
#include <stdlib.h>

#include <weft/history.h>

#include "base/spans.h"
#include "rich/formats/format.h"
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

static bool find_suggested(void *context, const struct weft_rich_stretch *stretch)
{
    bool *found = context;
    *found = weft_rich_values_find(stretch->marks, "insertion") != NULL;
    return !*found;
}

bool format_has_suggested_text(const struct weft_doc *doc)
{
    struct rich_work_range all = {WEFT_SCALARS, 0, weft_doc_length(doc, WEFT_SCALARS), "insertion"};
    bool found = false;
    return may_have_suggested_text(doc) &&
           (rich_work_marks(&(uint64_t){RICH_WORK_EDIT_MAX}, doc, all, find_suggested, &found) ||
            found);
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
    return format_write_accepted_range(out, doc, 0, length, &work_max);
}
