// SPDX-License-Identifier: MIT
// Copies what a document shows now into an empty one, as initial content. The text is the same, so
// an element's copy is the element at its position. Notes that no longer matter are left behind.
#include <stdlib.h>

#include <weft/labels.h>

#include "base/hex.h"
#include "base/json_scan.h"
#include "doc/history/authors.h"
#include "rich/rich_index.h"
#include "rich/rich_set_marks.h"
#include "rich/rich_tree.h"
#include "rich/rich_values.h"
#include "rich/rich_writer.h"

enum {
    // Comments have a budget of their own: twice what a node accepts, and what was spelled out.
    COMMENTS_BUDGET_BYTES = 8 << 20,
    SMALL_COMMENT_BYTES = 1024, // these need none, so that large ones cannot crowd them out
    SCRATCH_AGENT = 1,          // nobody ever sees its operations
};

// What becomes of a box.
struct copied_box {
    struct weft_id id; // of its copy; PAYLOAD_REFS_NOTHING until that is written
    uint32_t order;    // row or column: its place in the table, from 1
    bool needed;
    bool incomplete; // it refers to a box that comes after it
};

// A box that is copied.
struct needed {
    const struct rich_index *index;
    uint32_t note;
};

struct copy {
    struct weft_doc *doc;
    const struct weft_doc *from;
    struct rich_index *index; // of `from`
    struct weft_rich_writer *writer;
    struct rich_paint paint;
    struct weft_id thread;   // the copy of the last thread
    enum weft_status status; // of copying comments
    uint64_t budget;         // bytes of values that may still be copied
    enum weft_run_kind kind; // that is being copied
    uint32_t left_out;       // a bit for each kind
    struct weft_buffer text;
    struct weft_buffer subjects;      // uint64_t each: the root, and each visible "\n" and U+FFFC
    struct weft_buffer boxes;         // struct copied_box for each note
    struct weft_buffer needed;        // struct needed each
    struct weft_buffer person;        // the JSON of the $person that is being written
    struct weft_buffer signed_values; // struct weft_buffer each: JSON that sign() has made
    struct weft_buffer values;
    struct weft_buffer scratch;
};

static struct copied_box *box_at(const struct copy *copy, uint32_t note)
{
    return (struct copied_box *)(void *)copy->boxes.data + note;
}

static uint32_t find_box(const struct copy *copy, struct weft_id id)
{
    return rich_index_box(copy->index, rich_index_atom(copy->index->rga, id), false);
}

static enum weft_status load_values(struct copy *copy, uint64_t subject)
{
    copy->values.size = 0;
    return rich_index_values(&copy->values, NULL, copy->index, subject);
}

// Appends the JSON object of a suggestion with another `author`.
static bool put_signed(struct weft_buffer *out, struct span object, struct span author)
{
    bool ok = weft_buffer_append(out, "{\"author\":", 10) == WEFT_OK &&
              json_scan_quote(out, author) == WEFT_OK;
    for (struct span key, value; ok && json_scan_next(&object, &key, &value);)
        ok = span_is(key, "\"author\"") ||
             (weft_buffer_append(out, ",", 1) == WEFT_OK &&
              weft_buffer_append(out, key.data, key.size) == WEFT_OK &&
              weft_buffer_append(out, ":", 1) == WEFT_OK &&
              weft_buffer_append(out, value.data, value.size) == WEFT_OK);
    return ok && weft_buffer_append(out, "}", 1) == WEFT_OK;
}

// Makes a suggestion name the author in the receipt of its note, because its copy has no receipt.
static enum weft_status sign(struct copy *copy, struct weft_rich_value *value)
{
    struct span key = rich_values_key(value);
    struct weft_author author;
    struct weft_buffer json;
    uint8_t text[WEFT_AUTHOR_BYTES_MAX];
    if ((!span_is(key, "insertion") && !span_is(key, "deletion")) ||
        value->type != WEFT_RICH_JSON || value->json[0] != '{')
        return WEFT_OK;
    if (weft_doc_find_author(&author, copy->from, value->note) != WEFT_OK)
        return WEFT_NO_MEMORY;
    if (author.status == WEFT_AUTHOR_UNVERIFIED)
        return WEFT_OK;
    struct span name = author.status == WEFT_AUTHOR_INITIAL
                           ? (struct span){author.via, author.via_size}
                           : (struct span){text, weft_author_format(text, &author)};
    weft_buffer_init(&json, &copy->values.allocator);
    if (!put_signed(&json, (struct span){value->json, value->json_size}, name) ||
        weft_buffer_append(&copy->signed_values, &json, sizeof(json)) != WEFT_OK) {
        weft_buffer_finish(&json);
        return WEFT_NO_MEMORY;
    }
    copy->paint.work += json.size;
    value->json = json.data;
    value->json_size = json.size;
    return WEFT_OK;
}

// Takes `values` from the budget, signs them, and removes those that no note can hold. If they
// exceed the budget, it removes all of them and returns WEFT_LIMIT.
static enum weft_status charge(struct copy *copy)
{
    struct weft_rich_value *values = (void *)copy->values.data;
    size_t count = copy->values.size / sizeof(*values);
    size_t kept = 0;
    uint64_t cost = rich_values_cost(rich_values_of(&copy->values));
    if (copy->kind == WEFT_RUN_COMMENTS && cost <= SMALL_COMMENT_BYTES)
        cost = 0;
    bool fits = cost <= copy->budget;
    copy->budget -= fits ? cost : 0;
    for (size_t i = 0; i < count && fits; i++) {
        if (sign(copy, &values[i]) != WEFT_OK)
            return WEFT_NO_MEMORY;
        if (rich_values_fit((struct weft_rich_values){&values[i], 1}))
            values[kept++] = values[i];
    }
    copy->values.size = kept * sizeof(*values);
    copy->left_out |= (uint32_t)(kept < count) << copy->kind;
    return fits ? WEFT_OK : WEFT_LIMIT;
}

// Turns the refusal of a note into leaving it out. Readers accept more than the writer does.
static enum weft_status tolerate(struct copy *copy, enum weft_status status)
{
    if (status == WEFT_OK || status == WEFT_NO_MEMORY)
        return status;
    copy->left_out |= 1U << copy->kind;
    return WEFT_OK;
}

// ---------------------------------------------------------------------------- finding what matters

static enum weft_status need_box(struct copy *copy, uint32_t box)
{
    if (box == RICH_NONE || box_at(copy, box)->needed)
        return WEFT_OK;
    box_at(copy, box)->needed = true;
    return weft_buffer_append(&copy->needed, &(struct needed){copy->index, box},
                              sizeof(struct needed));
}

// Needs the boxes that a subject refers to.
static enum weft_status need_refs(struct copy *copy, uint64_t subject)
{
    enum weft_status status = load_values(copy, subject);
    struct weft_rich_values values = rich_values_of(&copy->values);
    for (size_t i = 0; i < values.count && status == WEFT_OK; i++)
        if (values.all[i].type == WEFT_RICH_REF)
            status = need_box(copy, find_box(copy, values.all[i].ref));
    return status;
}

// Needs the rows or columns of a table that are shown. They are numbered again, because equal
// values of $order are sorted by age, and copies may be written in another order.
static enum weft_status need_lanes(struct copy *copy, uint32_t table, enum weft_rich_shape shape)
{
    copy->scratch.size = 0;
    enum weft_status status = rich_lines_axis(&copy->scratch, copy->index, table, shape);
    const uint32_t *lanes = (const void *)copy->scratch.data;
    for (uint32_t i = 0; i < copy->scratch.size / sizeof(*lanes) && status == WEFT_OK; i++) {
        box_at(copy, lanes[i])->order = i + 1;
        if (rich_index_flag(copy->index, rich_note_at(copy->index, lanes[i])->atom, NOTES_SHOWN))
            status = need_box(copy, lanes[i]);
    }
    return status;
}

static enum weft_status add_subject(struct copy *copy, uint64_t subject)
{
    if (weft_buffer_append(&copy->subjects, &subject, sizeof(subject)) != WEFT_OK)
        return WEFT_NO_MEMORY;
    return need_refs(copy, subject);
}

static enum weft_status find_needed(struct copy *copy)
{
    struct copied_box unused = {.id = PAYLOAD_REFS_NOTHING};
    enum weft_status status = WEFT_OK;
    for (uint32_t i = 0; i < copy->index->notes.count && status == WEFT_OK; i++)
        status = weft_buffer_append(&copy->boxes, &unused, sizeof(unused));
    if (status == WEFT_OK)
        status = add_subject(copy, RICH_ROOT);
    for (size_t i = 0; i < copy->text.size && status == WEFT_OK; i++) {
        struct weft_id id;
        if (rich_tree_can_have_type(copy->text.data + i) &&
            weft_doc_id_at(&id, copy->from, WEFT_UTF8, i) == WEFT_OK)
            status = add_subject(copy, rich_index_atom(copy->index->rga, id));
    }
    for (size_t i = 0; i < copy->needed.size / sizeof(struct needed) && status == WEFT_OK; i++) {
        uint32_t box = ((const struct needed *)(void *)copy->needed.data)[i].note;
        status = need_refs(copy, rich_note_at(copy->index, box)->atom);
        if (rich_lines_box_shape(copy->index, box) != WEFT_SHAPE_TABLE)
            continue;
        if (status == WEFT_OK)
            status = need_lanes(copy, box, WEFT_SHAPE_ROW);
        if (status == WEFT_OK)
            status = need_lanes(copy, box, WEFT_SHAPE_COLUMN);
    }
    return status;
}

// ----------------------------------------------------------------------------------------- writing

// Returns the copy of the root, a box or a visible element; PAYLOAD_REFS_NOTHING if it has none
// (yet).
static struct weft_id copy_of(const struct copy *copy, struct weft_id id)
{
    uint32_t box = find_box(copy, id);
    uint64_t index;
    bool visible;
    if (box != RICH_NONE)
        return box_at(copy, box)->id;
    if (payload_refs_equal(id, WEFT_ID_ROOT))
        return id;
    if (weft_doc_index_of(&index, &visible, copy->from, WEFT_SCALARS, id) != WEFT_OK || !visible ||
        weft_doc_id_at(&id, copy->doc, WEFT_SCALARS, index) != WEFT_OK)
        return PAYLOAD_REFS_NOTHING;
    return id;
}

// Makes the references in `values` refer to the copies, and removes those that have none. $gone
// is about the past, so it is removed too. Returns whether it has removed any.
static bool translate_values(struct copy *copy)
{
    struct weft_rich_value *values = (void *)copy->values.data;
    size_t count = copy->values.size / sizeof(*values);
    size_t left = 0;
    for (size_t i = 0; i < count; i++) {
        if (span_equal(rich_values_key(&values[i]), notes_word(NOTES_GONE)))
            continue;
        if (values[i].type == WEFT_RICH_REF)
            values[i].ref = copy_of(copy, values[i].ref);
        if (values[i].type != WEFT_RICH_REF ||
            !payload_refs_equal(values[i].ref, PAYLOAD_REFS_NOTHING))
            values[left++] = values[i];
    }
    copy->values.size = left * sizeof(*values);
    return left < count;
}

// Sets a value in `values`, whether or not the key is there already.
static enum weft_status put_value(struct copy *copy, struct weft_rich_value value)
{
    struct weft_rich_value *values = (void *)copy->values.data;
    for (size_t i = 0; i < copy->values.size / sizeof(value); i++) {
        if (span_equal(rich_values_key(&values[i]), rich_values_key(&value))) {
            values[i] = value;
            return WEFT_OK;
        }
    }
    return weft_buffer_append(&copy->values, &value, sizeof(value));
}

// Creates the copy of a box, or completes it.
static enum weft_status write_box(struct copy *copy, uint32_t note)
{
    struct copied_box *box = box_at(copy, note);
    copy->scratch.size = 0;
    if (load_values(copy, rich_note_at(copy->index, note)->atom) != WEFT_OK ||
        json_scan_put_scaled(&copy->scratch, box->order, 0) != WEFT_OK ||
        (box->order > 0 &&
         put_value(copy, rich_values_make(NOTES_ORDER, span_of_buffer(&copy->scratch))) != WEFT_OK))
        return WEFT_NO_MEMORY;
    if (charge(copy) == WEFT_NO_MEMORY)
        return WEFT_NO_MEMORY;
    bool created = box->incomplete;
    box->incomplete = translate_values(copy);
    if (created)
        return rich_writer_set_all(copy->writer, box->id, rich_values_of(&copy->values));
    return rich_writer_new_all(&box->id, copy->writer, rich_values_of(&copy->values));
}

static enum weft_status write_subject(struct copy *copy, uint64_t subject)
{
    if (load_values(copy, subject) != WEFT_OK)
        return WEFT_NO_MEMORY;
    if (charge(copy) == WEFT_NO_MEMORY)
        return WEFT_NO_MEMORY;
    translate_values(copy);
    return rich_writer_set_all(copy->writer, copy_of(copy, rich_index_id(copy->index, subject)),
                               rich_values_of(&copy->values));
}

static enum weft_status write_stretch(void *context, const struct rich_stretch *stretch)
{
    struct copy *copy = context;
    // An interrupted mark is written once for each part, so the copy could outgrow its original.
    if (copy->paint.work > RICH_WORK_EDIT_MAX &&
        copy->paint.work > copy->index->rga->log.payload_bytes.size)
        copy->budget = 0;
    copy->values.size = 0;
    for (uint32_t i = 0; i < stretch->count; i++) {
        struct weft_rich_value mark = rich_index_value(copy->index, stretch->pairs[i]);
        if (weft_buffer_append(&copy->values, &mark, sizeof(mark)) != WEFT_OK)
            return WEFT_NO_MEMORY;
    }
    if (charge(copy) == WEFT_NO_MEMORY)
        return WEFT_NO_MEMORY;
    translate_values(copy);
    return rich_paint_range(&copy->paint, stretch->start, stretch->end,
                            (struct weft_rich_values){NULL, 0}, rich_values_of(&copy->values));
}

static int compare_needed(const void *a, const void *b)
{
    const struct needed *x = a;
    const struct needed *y = b;
    return rich_index_is_newer(x->index, x->note, y->note) -
           rich_index_is_newer(x->index, y->note, x->note);
}

static enum weft_status write_notes(struct copy *copy)
{
    enum weft_status status = find_needed(copy);
    const uint64_t *subjects = (const void *)copy->subjects.data;
    struct needed *needed = (void *)copy->needed.data;
    size_t count = copy->needed.size / sizeof(*needed);
    // Oldest first: that is the same on every replica, and a parent is usually older than its
    // child.
    if (count > 1)
        qsort(needed, count, sizeof(*needed), compare_needed);
    for (size_t i = 0; i < count && status == WEFT_OK; i++)
        status = tolerate(copy, write_box(copy, needed[i].note));
    for (size_t i = 0; i < count && status == WEFT_OK; i++)
        if (box_at(copy, needed[i].note)->incomplete)
            status = tolerate(copy, write_box(copy, needed[i].note));
    for (size_t i = 0; i < copy->subjects.size / sizeof(*subjects) && status == WEFT_OK; i++)
        status = tolerate(copy, write_subject(copy, subjects[i]));
    if (status != WEFT_OK)
        return status;
    status = rich_marks_visit(&(uint64_t){UINT64_MAX}, copy->from,
                              (struct rich_work_range){WEFT_UTF8, .length = copy->text.size}, NULL,
                              true, write_stretch, copy);
    if (status != WEFT_OK)
        return status;
    return rich_paint_flush(&copy->paint);
}

// ---------------------------------------------------------------------------------------- comments

// Anchors a thread at the copy of the element at `index`. An empty range at either end of the text
// has no such element, and the root takes its place.
static enum weft_status put_anchor(struct copy *copy, enum notes_word key, uint64_t index)
{
    struct weft_id id;
    if (weft_doc_id_at(&id, copy->doc, WEFT_SCALARS, index) != WEFT_OK)
        id = WEFT_ID_ROOT;
    return put_value(copy, rich_values_make_ref(key, id));
}

static enum weft_status put_string(struct copy *copy, enum notes_word key, struct weft_buffer *json,
                                   struct span text)
{
    json->size = 0;
    if (json_scan_quote(json, text) != WEFT_OK)
        return WEFT_NO_MEMORY;
    return put_value(copy, rich_values_make(key, span_of_buffer(json)));
}

// Records who wrote a comment, because its copy belongs to a reserved agent. A comment that was
// renewed before says so already.
static enum weft_status put_author(struct copy *copy, struct weft_id comment)
{
    struct weft_author author;
    uint8_t text[WEFT_AUTHOR_BYTES_MAX];
    char digits[2 * WEFT_PERSON_BYTES];
    if (weft_doc_find_author(&author, copy->from, comment) != WEFT_OK)
        return WEFT_NO_MEMORY;
    struct span name = {text, weft_author_format(text, &author)};
    if (name.size > 0 && put_string(copy, NOTES_AUTHOR, &copy->scratch, name) != WEFT_OK)
        return WEFT_NO_MEMORY;
    if (authors_is_anonymous((struct span){author.person, WEFT_PERSON_BYTES}))
        return WEFT_OK;
    hex_encode(digits, author.person, WEFT_PERSON_BYTES);
    return put_string(copy, NOTES_PERSON, &copy->person,
                      (struct span){(const uint8_t *)digits, sizeof(digits)});
}

static enum weft_status write_comment(struct copy *copy, const struct weft_rich_comment *comment)
{
    struct weft_id id;
    bool reply = !payload_refs_equal(comment->thread, WEFT_ID_ROOT);
    copy->values.size = 0;
    if (weft_buffer_append(&copy->values, comment->values.all,
                           comment->values.count * sizeof(*comment->values.all)) != WEFT_OK)
        return WEFT_NO_MEMORY;
    enum weft_status status =
        reply && payload_refs_equal(copy->thread, PAYLOAD_REFS_NOTHING) ? WEFT_LIMIT : charge(copy);
    if (status != WEFT_OK)
        return status;
    translate_values(copy);
    if (put_author(copy, comment->id) != WEFT_OK)
        return WEFT_NO_MEMORY;
    if (reply ? put_value(copy, rich_values_make_ref(NOTES_PARENT, copy->thread)) != WEFT_OK
              : put_anchor(copy, NOTES_FROM, comment->index) != WEFT_OK ||
                    put_anchor(copy, NOTES_TO, comment->index + comment->length - 1) != WEFT_OK)
        return WEFT_NO_MEMORY;
    status = rich_writer_new_all(&id, copy->writer, rich_values_of(&copy->values));
    if (status == WEFT_OK && !reply)
        copy->thread = id;
    return status;
}

static bool copy_comment(void *context, const struct weft_rich_comment *comment)
{
    struct copy *copy = context;
    if (payload_refs_equal(comment->thread, WEFT_ID_ROOT))
        copy->thread = PAYLOAD_REFS_NOTHING;
    copy->status = tolerate(copy, write_comment(copy, comment));
    return copy->status == WEFT_OK;
}

static enum weft_status write_comments(struct copy *copy)
{
    enum weft_status status = weft_rich_comments(copy->from, WEFT_SCALARS, copy_comment, copy);
    return status != WEFT_OK ? status : copy->status;
}

// Writes and commits all notes of one kind.
static enum weft_status write_kind(struct copy *copy, enum weft_run_kind kind)
{
    enum weft_status status = rich_writer_create_initial(&copy->writer, copy->doc, kind);
    if (status != WEFT_OK)
        return status;
    rich_paint_init(&copy->paint, copy->doc, copy->writer, &copy->text.allocator);
    copy->kind = kind;
    status = tolerate(copy, kind == WEFT_RUN_NOTES ? write_notes(copy) : write_comments(copy));
    if (status == WEFT_OK)
        status = weft_rich_commit(copy->writer);
    rich_paint_finish(&copy->paint);
    weft_rich_writer_destroy(copy->writer);
    // The provisional ids of boxes were only valid in that writer.
    for (size_t i = 0; i < copy->boxes.size / sizeof(struct copied_box); i++)
        box_at(copy, (uint32_t)i)->id = PAYLOAD_REFS_NOTHING;
    return status;
}

static enum weft_status run(struct copy *copy)
{
    if (weft_doc_text(&copy->text, copy->from) != WEFT_OK ||
        rich_index_open(&copy->index, copy->from) != WEFT_OK)
        return WEFT_NO_MEMORY;
    enum weft_status status = weft_doc_insert_initial(copy->doc, copy->text.data, copy->text.size);
    if (status != WEFT_OK || copy->index->notes.count == 0)
        return status;
    copy->budget = rich_index_budget(copy->index, copy->text.size);
    status = write_kind(copy, WEFT_RUN_NOTES);
    if (status != WEFT_OK)
        return status;
    copy->budget = COMMENTS_BUDGET_BYTES + copy->index->rga->log.payload_bytes.size;
    return write_kind(copy, WEFT_RUN_COMMENTS);
}

static enum weft_status copy_all(uint32_t *kinds_out, struct weft_doc *doc,
                                 const struct weft_doc *from)
{
    struct copy copy = {.doc = doc, .from = from};
    struct weft_buffer *buffers[] = {&copy.text,    &copy.subjects,     &copy.boxes,
                                     &copy.needed,  &copy.person,       &copy.values,
                                     &copy.scratch, &copy.signed_values};
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_init(buffers[i], &doc_rga(doc)->allocator);
    enum weft_status status = run(&copy);
    for (size_t i = 0; i < copy.signed_values.size / sizeof(struct weft_buffer); i++)
        weft_buffer_finish((struct weft_buffer *)(void *)copy.signed_values.data + i);
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_finish(buffers[i]);
    if (status == WEFT_OK)
        *kinds_out = copy.left_out;
    return status;
}

// Initial content has no deleted elements, so a line whose "\n" is gone needs it back first.
static enum weft_status copy_mended(uint32_t *kinds_out, struct weft_doc *doc,
                                    const struct weft_doc *from, struct weft_buffer *version)
{
    struct weft_doc *mended = NULL;
    enum weft_status status = weft_doc_version(version, from);
    if (status == WEFT_OK)
        status = weft_doc_checkout(&mended, from, version->data, version->size);
    if (status == WEFT_OK)
        status = weft_doc_set_agent(mended, SCRATCH_AGENT);
    if (status == WEFT_OK)
        status = weft_rich_mend(mended);
    if (status == WEFT_OK)
        status = copy_all(kinds_out, doc, mended);
    weft_doc_destroy(mended);
    return status;
}

enum weft_status weft_rich_copy_trimmed(uint32_t *kinds_out, struct weft_doc *doc,
                                        const struct weft_doc *from)
{
    struct weft_buffer scratch;
    weft_buffer_init(&scratch, &doc_rga(doc)->allocator);
    enum weft_status status = rich_lines_gone(&scratch, from);
    bool has_gone = scratch.size > 0;
    scratch.size = 0;
    if (status == WEFT_OK)
        status =
            has_gone ? copy_mended(kinds_out, doc, from, &scratch) : copy_all(kinds_out, doc, from);
    weft_buffer_finish(&scratch);
    return status;
}

enum weft_status weft_rich_copy_initial(struct weft_doc *doc, const struct weft_doc *from)
{
    uint32_t left_out = 0;
    enum weft_status status = weft_rich_copy_trimmed(&left_out, doc, from);
    return left_out ? WEFT_LIMIT : status;
}
