// SPDX-License-Identifier: MIT
// The complete module's exports for rich text: weft/rich.h, in UTF-16 units. rich.js calls them.
//
// What they read is answered as JSON: an array with one record for each thing. Engines parse that
// much faster than JavaScript can decode bytes, above all before it has been compiled.
//
//   id       "AGENT.SEQ" with the agent in hex, or "root"
//   values   an object; a value of the wrong type for its key is left out
//   entries  [[key, its JSON as a string, or null], ...]
//
// Notes and values to write arrive as bytes:
//
//   id       u32 0 | u64 agent | u64 seq, or u32 n + 1 for the box "new n" of this call
//   string   u32 size | UTF-8
//   values   u32 count | count x (string key | u32 enum weft_rich_type | nothing, id or string)
//   note     u32 FORM_SET | id | values, u32 FORM_MARK | 2 x (id | u32 enum weft_side) | values,
//            or u32 FORM_MOVE | id | id of the copy | u32 length
#include <stdarg.h>
#include <string.h>

#include <weft/history.h>
#include <weft/rich.h>

#include "base/json_scan.h"
#include "base/spans.h"
#include "crdt/payload_refs.h"
#include "rich/rich_conflicts.h"
#include "rich/rich_values.h"
#include "web/core/core.h"

// ------------------------------------------------------------------------------------------ output

// A few notes can repeat a large value or a long path very often, and JavaScript parses each copy.
#define OUTPUT_BYTES_MAX (48U << 20)

enum {
    NUMBER_BYTES_MAX = 20,
    ID_BYTES_MAX = 2 + 16 + 1 + NUMBER_BYTES_MAX,
};

// A visitor's output. An error ends the visit.
struct output {
    const struct weft_doc *doc;
    struct weft_buffer *buffer;
    enum weft_status status;
};

// Returns whether there is room for more bytes.
static bool reserve(struct output *out, size_t size)
{
    if (out->status == WEFT_OK && out->buffer->size > OUTPUT_BYTES_MAX)
        out->status = WEFT_LIMIT;
    if (out->status == WEFT_OK && size > out->buffer->capacity - out->buffer->size)
        out->status = weft_buffer_reserve(out->buffer, size);
    return out->status == WEFT_OK;
}

static void put_byte(struct output *out, uint8_t byte)
{
    if (reserve(out, 1))
        out->buffer->data[out->buffer->size++] = byte;
}

// Each element is followed by a comma. This replaces the last one with a bracket or a brace.
static void put_end(struct output *out, uint8_t end)
{
    if (out->status == WEFT_OK && out->buffer->data[out->buffer->size - 1] == ',')
        out->buffer->size--;
    put_byte(out, end);
    put_byte(out, ',');
}

static struct output output_begin(const struct weft_doc *doc)
{
    struct output out = {doc, core_part(0), WEFT_OK};
    put_byte(&out, '[');
    return out;
}

static enum weft_status output_end(struct output *out, enum weft_status status)
{
    put_end(out, ']');
    out->buffer->size -= out->status == WEFT_OK;
    return core_give(status == WEFT_OK ? out->status : status);
}

// Writes a number in decimal. Returns the place after it.
static uint8_t *format_number(uint8_t *at, uint64_t number)
{
    for (uint64_t rest = number; rest >= 10; rest /= 10)
        at++;
    uint8_t *end = at + 1;
    do
        *at-- = (uint8_t)('0' + number % 10);
    while (number /= 10);
    return end;
}

static void put_number(struct output *out, uint32_t number)
{
    if (!reserve(out, NUMBER_BYTES_MAX + 1))
        return;
    uint8_t *at = format_number(out->buffer->data + out->buffer->size, number);
    *at++ = ',';
    out->buffer->size = (size_t)(at - out->buffer->data);
}

static void put_json(struct output *out, struct span json)
{
    if (!reserve(out, json.size + 1))
        return;
    memcpy(out->buffer->data + out->buffer->size, json.data, json.size);
    out->buffer->size += json.size;
    out->buffer->data[out->buffer->size++] = ',';
}

static void put_id(struct output *out, struct weft_id id)
{
    if (payload_refs_equal(id, WEFT_ID_ROOT)) {
        put_json(out, span_of_text("\"root\""));
        return;
    }
    if (!reserve(out, ID_BYTES_MAX + 1))
        return;
    uint8_t *at = out->buffer->data + out->buffer->size;
    *at++ = '"';
    for (int shift = (63 - __builtin_clzll(id.agent | 1)) & ~3; shift >= 0; shift -= 4)
        *at++ = (uint8_t)"0123456789abcdef"[id.agent >> shift & 15];
    *at++ = '.';
    at = format_number(at, id.seq);
    *at++ = '"';
    *at++ = ',';
    out->buffer->size = (size_t)(at - out->buffer->data);
}

// @param next The byte that follows the string.
static void put_string(struct output *out, struct span text, uint8_t next)
{
    if (out->status == WEFT_OK)
        out->status = json_scan_quote(out->buffer, text);
    put_byte(out, next);
}

// Like span_is(), without measuring the literal each time.
#define KEY_IS(key, literal)                                                                       \
    ((key).size == sizeof(literal) - 1 && memcmp((key).data, literal, (key).size) == 0)

// Only the keys of REFERENCES in rich.js hold ids, and a $type is a string.
static bool has_right_type(const struct weft_rich_value *value)
{
    struct span key = rich_values_key(value);
    if (KEY_IS(key, "$parent") || KEY_IS(key, "$column") || KEY_IS(key, "$from") ||
        KEY_IS(key, "$to"))
        return value->type == WEFT_RICH_REF;
    return value->type == WEFT_RICH_JSON && (value->json[0] == '"' || !KEY_IS(key, "$type"));
}

static void put_values(struct output *out, struct weft_rich_values values)
{
    put_byte(out, '{');
    for (size_t i = 0; i < values.count; i++) {
        const struct weft_rich_value *value = &values.all[i];
        if (!has_right_type(value))
            continue;
        put_string(out, rich_values_key(value), ':');
        if (value->type == WEFT_RICH_REF)
            put_id(out, value->ref);
        else
            put_json(out, rich_values_json(value));
    }
    put_end(out, '}');
}

static void put_entries(struct output *out, struct weft_rich_values values)
{
    put_byte(out, '[');
    for (size_t i = 0; i < values.count; i++) {
        put_byte(out, '[');
        put_string(out, rich_values_key(&values.all[i]), ',');
        if (values.all[i].type == WEFT_RICH_JSON)
            put_string(out, rich_values_json(&values.all[i]), ',');
        else
            put_json(out, span_of_text("null"));
        put_end(out, ']');
    }
    put_end(out, ']');
}

// Appends a record, as an array. Returns whether the visit may go on.
// @param fields A letter for each further argument: n for a number below 2^32 as uint64_t, i for an
// id, v for values, and e for values that are wanted as entries. p is a pointer to a path.
static bool put_record(struct output *out, const char *fields, ...)
{
    va_list arguments;
    va_start(arguments, fields);
    put_byte(out, '[');
    for (; *fields; fields++) {
        if (*fields == 'n') {
            put_number(out, (uint32_t)va_arg(arguments, uint64_t));
        } else if (*fields == 'i') {
            put_id(out, va_arg(arguments, struct weft_id));
        } else if (*fields == 'v') {
            put_values(out, va_arg(arguments, struct weft_rich_values));
        } else if (*fields == 'e') {
            put_entries(out, va_arg(arguments, struct weft_rich_values));
        } else {
            const struct weft_rich_path *path = va_arg(arguments, struct weft_rich_path *);
            put_byte(out, '[');
            for (size_t i = 0; i < path->count; i++)
                put_id(out, path->boxes[i]);
            put_end(out, ']');
        }
    }
    put_end(out, ']');
    va_end(arguments);
    return out->status == WEFT_OK;
}

// ----------------------------------------------------------------------------------------- reading

/// Answer: 1 if the document is rich, otherwise 0, as a number.
enum weft_status CORE_EXPORT(rich_is_rich)(const struct weft_doc *doc);
enum weft_status rich_is_rich(const struct weft_doc *doc)
{
    bool rich = false;
    enum weft_status status = weft_rich_is_rich(&rich, doc);
    core_answer.numbers[0] = rich;
    return status;
}

/// Answer: the values of a subject, or its entries.
enum weft_status CORE_EXPORT(rich_get)(const struct weft_doc *doc, uint64_t agent, uint64_t seq,
                                       bool as_entries);
enum weft_status rich_get(const struct weft_doc *doc, uint64_t agent, uint64_t seq, bool as_entries)
{
    struct output out = output_begin(doc);
    struct weft_buffer *found = core_part(1);
    enum weft_status status = weft_rich_get(found, doc, (struct weft_id){agent, seq});
    (as_entries ? put_entries : put_values)(&out, rich_values_of(found));
    return output_end(&out, status);
}

static bool put_stretch(void *context, const struct weft_rich_stretch *stretch)
{
    return put_record(context, "nnv", stretch->index, stretch->length, stretch->marks);
}

/// Answer: for each stretch, [index, length, values].
enum weft_status CORE_EXPORT(rich_marks)(const struct weft_doc *doc, uint32_t index,
                                         uint32_t length);
enum weft_status rich_marks(const struct weft_doc *doc, uint32_t index, uint32_t length)
{
    struct output out = output_begin(doc);
    return output_end(&out, weft_rich_marks(doc, WEFT_UTF16, index, length, put_stretch, &out));
}

struct lines {
    struct output out;
    uint64_t last; // the visit ends with the first line that begins after this index
    bool with_values;
};

static bool put_line(void *context, const struct weft_rich_line *line)
{
    struct lines *lines = context;
    struct output *out = &lines->out;
    struct weft_buffer *found = core_part(1);
    struct weft_rich_path path;
    if (out->status == WEFT_OK)
        out->status = weft_rich_path(&path, out->doc, line->parent);
    if (out->status == WEFT_OK && lines->with_values && line->start == WEFT_LINE_TYPED)
        out->status = weft_rich_get(found, out->doc, line->id);
    return put_record(out, lines->with_values ? "nninnpv" : "nninnp", (uint64_t)line->start,
                      (uint64_t)line->gone, line->id, line->index, line->length, &path,
                      rich_values_of(found)) &&
           line->index <= lines->last;
}

/// Answer: for each line, [enum weft_rich_start, gone, id, index, length, path]. The range may end
/// inside a surrogate pair.
/// @param in_full Whether to add the values of each line, and the line that follows the range.
enum weft_status CORE_EXPORT(rich_lines)(const struct weft_doc *doc, uint32_t index,
                                         uint32_t length, bool in_full);
enum weft_status rich_lines(const struct weft_doc *doc, uint32_t index, uint32_t length,
                            bool in_full)
{
    struct lines lines = {output_begin(doc), (uint64_t)index + length, in_full};
    struct weft_cursor end;
    if (in_full)
        length = (uint32_t)weft_doc_length(doc, WEFT_UTF16) - index;
    else if (weft_doc_cursor_at(&end, doc, WEFT_UTF16, lines.last, WEFT_AFTER) != WEFT_OK)
        length++;
    return output_end(&lines.out,
                      weft_rich_lines(doc, WEFT_UTF16, index, length, put_line, &lines));
}

struct blocks {
    struct output out;
    size_t start; // of the values that were last written for a line
    size_t size;
};

// Most lines have the same values as the one before them. JavaScript then shares them.
static void put_line_values(struct blocks *blocks, struct weft_rich_values values)
{
    struct weft_buffer *buffer = blocks->out.buffer;
    size_t start = buffer->size;
    put_values(&blocks->out, values);
    size_t size = buffer->size - start;
    if (size == blocks->size &&
        memcmp(buffer->data + start, buffer->data + blocks->start, size) == 0) {
        buffer->size = start;
        put_number(&blocks->out, 0);
    } else {
        blocks->start = start;
        blocks->size = size;
    }
}

static enum weft_status put_block(void *context, const struct weft_rich_node *node)
{
    struct blocks *blocks = context;
    struct output *out = &blocks->out;
    if (node->kind == WEFT_NODE_BOX)
        put_record(out, "niv", (uint64_t)node->depth, node->id, node->values);
    if (node->kind != WEFT_NODE_LINE)
        return out->status;

    put_byte(out, '[');
    put_number(out, node->depth);
    put_id(out, node->id);
    put_line_values(blocks, node->values);
    put_number(out, (uint32_t)node->index);
    put_end(out, ']');
    return out->status;
}

/// Answer: for each box of the tree [depth, id, values], and for each line also its index. A line
/// has 0 in place of its values if they are those of the line before it.
enum weft_status CORE_EXPORT(rich_structure)(const struct weft_doc *doc);
enum weft_status rich_structure(const struct weft_doc *doc)
{
    struct blocks blocks = {.out = output_begin(doc)};
    struct weft_rich_visitor visitor = {.enter = put_block, .context = &blocks};
    return output_end(&blocks.out, weft_rich_visit(doc, WEFT_UTF16, 0, UINT64_MAX, &visitor));
}

/// Answer: the ids of a table's rows or columns.
enum weft_status CORE_EXPORT(rich_axis)(const struct weft_doc *doc, uint64_t agent, uint64_t seq,
                                        bool rows);
enum weft_status rich_axis(const struct weft_doc *doc, uint64_t agent, uint64_t seq, bool rows)
{
    struct output out = output_begin(doc);
    struct weft_buffer *found = core_part(1);
    enum weft_status status = weft_rich_axis(found, doc, (struct weft_id){agent, seq},
                                             rows ? WEFT_SHAPE_ROW : WEFT_SHAPE_COLUMN);
    const struct weft_id *ids = (const void *)found->data;
    for (size_t i = 0; i < found->size / sizeof(*ids); i++)
        put_id(&out, ids[i]);
    return output_end(&out, status);
}

// Changes of the text's notes that follow each other this closely are reported as one.
enum { CHANGES_GAP_MAX = 256 };

struct changes {
    struct output out;
    struct weft_rich_change open; // it may still grow; its length is 0 if there is none
};

static void put_change(struct output *out, const struct weft_rich_change *change)
{
    put_record(out, change->kind == WEFT_CHANGED_ROOT ? "ninne" : "ninn", (uint64_t)change->kind,
               change->id, change->index, change->length,
               (struct weft_rich_values){&change->value, 1});
}

static void add_change(void *context, const struct weft_rich_change *change)
{
    struct changes *changes = context;
    struct weft_rich_change *open = &changes->open;
    uint64_t end = open->index + open->length;
    if (change->length == 0) {
        put_change(&changes->out, change);
    } else if (open->length > 0 && open->kind == change->kind && change->index >= end &&
               change->index - end <= CHANGES_GAP_MAX) {
        open->length = change->index + change->length - open->index;
    } else {
        if (open->length > 0)
            put_change(&changes->out, open);
        *open = *change;
    }
}

/// Answer: for each change since the last call, [enum weft_rich_change_kind, id, index, length],
/// and for the root also its entry. One with a length may stand for several.
/// @param discard Whether to forget the changes instead.
enum weft_status CORE_EXPORT(rich_changes)(struct weft_doc *doc, bool discard);
enum weft_status rich_changes(struct weft_doc *doc, bool discard)
{
    struct changes changes = {.out = output_begin(doc)};
    enum weft_status status =
        weft_rich_changes(doc, WEFT_UTF16, discard ? NULL : add_change, &changes);
    if (changes.open.length > 0)
        put_change(&changes.out, &changes.open);
    return output_end(&changes.out, status);
}

/// Answer: the document as ProseMirror's JSON.
enum weft_status CORE_EXPORT(rich_json)(const struct weft_doc *doc);
enum weft_status rich_json(const struct weft_doc *doc)
{
    return core_give(weft_rich_json(core_part(0), doc));
}

/// The same at a version.
enum weft_status CORE_EXPORT(rich_json_at)(const struct weft_doc *doc, const uint8_t *version,
                                           size_t size);
enum weft_status rich_json_at(const struct weft_doc *doc, const uint8_t *version, size_t size)
{
    struct weft_doc *then = NULL;
    enum weft_status status = weft_doc_checkout(&then, doc, version, size);
    if (status != WEFT_OK)
        return status;
    status = rich_json(then);
    weft_doc_destroy(then);
    return status;
}

// The note that gave a key its value, or the root.
static struct weft_id note_of(struct weft_rich_values values, const char *key)
{
    const struct weft_rich_value *value = weft_rich_values_find(values, key);
    return value ? value->note : WEFT_ID_ROOT;
}

static bool put_suggesting_notes(void *context, const struct weft_rich_stretch *stretch)
{
    return put_record(context, "ii", note_of(stretch->marks, "insertion"),
                      note_of(stretch->marks, "deletion"));
}

/// Answer: for each stretch of a range, the ids of the notes that set `insertion` and `deletion`,
/// or the root.
/// @param of_line Whether to look at the values of the "\n" at `index` instead.
enum weft_status CORE_EXPORT(rich_suggesting_notes)(const struct weft_doc *doc, uint32_t index,
                                                    uint32_t length, bool of_line);
enum weft_status rich_suggesting_notes(const struct weft_doc *doc, uint32_t index, uint32_t length,
                                       bool of_line)
{
    struct output out = output_begin(doc);
    struct weft_buffer *found = core_part(1);
    struct weft_id id;
    if (!of_line)
        return output_end(
            &out, weft_rich_marks(doc, WEFT_UTF16, index, length, put_suggesting_notes, &out));
    enum weft_status status = weft_doc_id_at(&id, doc, WEFT_UTF16, index);
    if (status == WEFT_OK)
        status = weft_rich_get(found, doc, id);
    struct weft_rich_stretch line = {.marks = rich_values_of(found)};
    put_suggesting_notes(&out, &line);
    return output_end(&out, status);
}

static bool put_comment(void *context, const struct weft_rich_comment *comment)
{
    return put_record(context, "iinnnvii", comment->id, comment->thread, comment->index,
                      comment->length, (uint64_t)comment->resolved, comment->values,
                      note_of(comment->values, "body"), note_of(comment->values, "resolved"));
}

/// Answer: for each comment and reply, [id, id of its thread, index, length, resolved, values, ids
/// of the notes that set `body` and `resolved`].
enum weft_status CORE_EXPORT(rich_comments)(const struct weft_doc *doc);
enum weft_status rich_comments(const struct weft_doc *doc)
{
    struct output out = output_begin(doc);
    return output_end(&out, weft_rich_comments(doc, WEFT_UTF16, put_comment, &out));
}

// ----------------------------------------------------------------------------------------- merging

static enum weft_status give_id(enum weft_status status, const struct weft_id *id)
{
    core_answer.numbers[0] = id->agent;
    core_answer.numbers[1] = id->seq;
    return status;
}

enum weft_status core_insert(struct weft_doc *doc, uint32_t index, const uint8_t *text, size_t size)
{
    return weft_rich_insert(doc, WEFT_UTF16, index, text, size);
}

/// Answer: patches.
enum weft_status CORE_EXPORT(rich_mend)(struct weft_doc *doc);
enum weft_status rich_mend(struct weft_doc *doc)
{
    core_patches_begin(doc);
    return core_patches_end(doc, weft_rich_mend(doc));
}

/// Answer: the agent and seq of the element's latest copy, as numbers.
enum weft_status CORE_EXPORT(rich_follow)(const struct weft_doc *doc, uint64_t agent, uint64_t seq);
enum weft_status rich_follow(const struct weft_doc *doc, uint64_t agent, uint64_t seq)
{
    struct weft_id first = {agent, seq};
    struct weft_id last = first;
    return give_id(weft_rich_follow(&first, &last, doc), &first);
}

enum weft_status core_visit_conflicts(const struct conflict_search *search)
{
    return rich_conflicts_visit(search);
}

// A search for what names an agent's elements [first, end).
struct naming {
    struct output out;
    struct weft_id first;
    uint64_t end;
};

static bool put_note(void *context, const struct weft_rich_note *note)
{
    struct naming *naming = context;
    if (note->in_force && note->form == WEFT_NOTE_SET &&
        note->from.id.agent == naming->first.agent && note->from.id.seq == naming->first.seq)
        put_record(&naming->out, "iv", note->id, note->values);
    return true;
}

/// Answer: for each SET in force with this subject, [id, values].
enum weft_status CORE_EXPORT(rich_notes)(const struct weft_doc *doc, uint64_t agent, uint64_t seq);
enum weft_status rich_notes(const struct weft_doc *doc, uint64_t agent, uint64_t seq)
{
    struct naming naming = {output_begin(doc), {agent, seq}, seq + 1};
    return output_end(&naming.out, weft_rich_notes(doc, put_note, &naming));
}

static bool put_delete(void *context, const struct weft_run *run)
{
    struct naming *deletes = context;
    uint64_t first = run->target.seq - (run->backward ? run->length - 1 : 0);
    if (run->kind == WEFT_RUN_UNDELETE ||
        (run->kind == WEFT_RUN_DELETE && run->target.agent == deletes->first.agent &&
         first < deletes->end && first + run->length > deletes->first.seq)) {
        put_record(&deletes->out, "nnii", (uint64_t)(run->kind + run->backward * 2),
                   (uint64_t)run->length, (struct weft_id){run->agent, run->seq},
                   (struct weft_id){run->target.agent, first});
    }
    return true;
}

/// Answer: for all undeletes, and the deletes that touch an agent's elements [first, end): [1 for
/// a delete or 2 for an undelete or 3 for a delete backward, length, id, its least target].
enum weft_status CORE_EXPORT(rich_deletes)(const struct weft_doc *doc, uint64_t agent,
                                           uint64_t first, uint64_t end);
enum weft_status rich_deletes(const struct weft_doc *doc, uint64_t agent, uint64_t first,
                              uint64_t end)
{
    struct naming deletes = {output_begin(doc), {agent, first}, end};
    weft_doc_visit_runs(doc, put_delete, &deletes);
    return output_end(&deletes.out, WEFT_OK);
}

// ----------------------------------------------------------------------------------------- writing

enum { FORM_SET, FORM_MARK, FORM_MOVE };

// Bytes that rich.js has encoded.
struct input {
    const uint8_t *at;
    struct weft_buffer *boxes; // the id of each new box, by its number; zeros until it is created
};

static uint32_t take_number(struct input *in)
{
    uint32_t number;
    memcpy(&number, in->at, sizeof(number));
    in->at += sizeof(number);
    return number;
}

static const uint8_t *take_string(size_t *size_out, struct input *in)
{
    *size_out = take_number(in);
    in->at += *size_out;
    return in->at - *size_out;
}

// Takes the rest of an id. A box that was not created gets one that no document knows.
// @param number Its first word.
static struct weft_id take_id_after(struct input *in, uint32_t number)
{
    struct weft_id id = {0};
    if (number == 0) {
        memcpy(&id, in->at, sizeof(id));
        in->at += sizeof(id);
    } else if (in->boxes && number <= in->boxes->size / sizeof(id)) {
        memcpy(&id, in->boxes->data + (number - 1) * sizeof(id), sizeof(id));
    }
    return id;
}

static struct weft_id take_id(struct input *in)
{
    return take_id_after(in, take_number(in));
}

static struct weft_cursor take_cursor(struct input *in)
{
    struct weft_id id = take_id(in);
    return (struct weft_cursor){id, (enum weft_side)take_number(in)};
}

// The values point into the input, and are valid until the next call.
static enum weft_status take_values(struct weft_rich_values *values_out, struct input *in)
{
    struct weft_buffer *all = core_part(1);
    uint32_t count = take_number(in);
    if (weft_buffer_reserve(all, count * sizeof(struct weft_rich_value)) != WEFT_OK)
        return WEFT_NO_MEMORY;
    struct weft_rich_value *values = (void *)all->data;
    for (uint32_t i = 0; i < count; i++) {
        struct weft_rich_value *value = &values[i];
        *value = (struct weft_rich_value){0};
        value->key = take_string(&value->key_size, in);
        value->type = (enum weft_rich_type)take_number(in);
        if (value->type == WEFT_RICH_REF)
            value->ref = take_id(in);
        else if (value->type == WEFT_RICH_JSON)
            value->json = take_string(&value->json_size, in);
    }
    *values_out = (struct weft_rich_values){values, count};
    return WEFT_OK;
}

static enum weft_status write_set(struct weft_rich_writer *writer, struct input *in)
{
    uint32_t number = take_number(in);
    struct weft_id subject = take_id_after(in, number);
    struct weft_rich_values values;
    enum weft_status status = take_values(&values, in);
    if (status != WEFT_OK)
        return status;
    if (number == 0 || subject.agent != 0)
        return weft_rich_set(writer, subject, values);

    while (in->boxes->size < number * sizeof(subject))
        if (weft_buffer_append(in->boxes, &subject, sizeof(subject)) != WEFT_OK)
            return WEFT_NO_MEMORY;
    return weft_rich_new((struct weft_id *)(void *)in->boxes->data + number - 1, writer, values);
}

static enum weft_status write_note(struct weft_rich_writer *writer, struct input *in)
{
    uint32_t form = take_number(in);
    if (form == FORM_SET)
        return write_set(writer, in);
    if (form == FORM_MOVE) {
        struct weft_rich_move move = {.first = take_id(in)};
        move.copy = take_id(in);
        move.length = take_number(in);
        return weft_rich_move(writer, &move);
    }

    struct weft_cursor from = take_cursor(in);
    struct weft_cursor to = take_cursor(in);
    struct weft_rich_values marks;
    enum weft_status status = take_values(&marks, in);
    return status == WEFT_OK ? weft_rich_mark(writer, from, to, marks) : status;
}

/// Commits notes. If one is refused, the others are still written, unless memory has run out.
/// @return The status of the commit, or else that of the first note that was refused.
enum weft_status CORE_EXPORT(rich_write)(struct weft_doc *doc, const uint8_t *input, size_t size,
                                         bool comments);
enum weft_status rich_write(struct weft_doc *doc, const uint8_t *input, size_t size, bool comments)
{
    struct input in = {input, core_part(2)};
    struct weft_rich_writer *writer = NULL;
    enum weft_status refusal = WEFT_OK;
    enum weft_status status =
        weft_rich_writer_create(&writer, doc, comments ? WEFT_RUN_COMMENTS : WEFT_RUN_NOTES);
    if (status != WEFT_OK)
        return status;

    while (in.at < input + size && status != WEFT_NO_MEMORY) {
        status = write_note(writer, &in);
        refusal = refusal == WEFT_OK ? status : refusal;
    }

    status = weft_rich_commit(writer);
    weft_rich_writer_destroy(writer);
    return status == WEFT_OK ? refusal : status;
}

/// Answer: the comment's agent and seq, as numbers.
enum weft_status CORE_EXPORT(rich_add_comment)(struct weft_doc *doc, const uint8_t *input,
                                               uint32_t index, uint32_t length);
enum weft_status rich_add_comment(struct weft_doc *doc, const uint8_t *input, uint32_t index,
                                  uint32_t length)
{
    struct weft_rich_values values;
    struct weft_id id = {0};
    enum weft_status status = take_values(&values, &(struct input){.at = input});
    if (status != WEFT_OK)
        return status;
    return give_id(weft_rich_add_comment(&id, doc, WEFT_UTF16, index, length, values), &id);
}

/// Answer: the reply's agent and seq, as numbers.
enum weft_status CORE_EXPORT(rich_add_reply)(struct weft_doc *doc, const uint8_t *input,
                                             uint64_t agent, uint64_t seq);
enum weft_status rich_add_reply(struct weft_doc *doc, const uint8_t *input, uint64_t agent,
                                uint64_t seq)
{
    struct weft_rich_values values;
    struct weft_id id = {0};
    enum weft_status status = take_values(&values, &(struct input){.at = input});
    if (status != WEFT_OK)
        return status;
    return give_id(weft_rich_add_reply(&id, doc, (struct weft_id){agent, seq}, values), &id);
}

/// Makes a document equal to ProseMirror's JSON. Answer: patches, and the reason if it is refused.
/// @param initial Whether to write it as the initial content of an empty document.
enum weft_status CORE_EXPORT(rich_replace)(struct weft_doc *doc, const uint8_t *json, size_t size,
                                           bool initial);
enum weft_status rich_replace(struct weft_doc *doc, const uint8_t *json, size_t size, bool initial)
{
    struct weft_rich_tree *tree = NULL;
    const char *reason = "";
    core_patches_begin(doc);
    enum weft_status status = weft_rich_tree_create(&tree, NULL);
    if (status != WEFT_OK)
        goto out;
    status = weft_rich_tree_parse(&reason, tree, doc, json, size);
    if (status != WEFT_OK)
        goto out;
    status = initial ? weft_rich_insert_initial(doc, tree) : weft_rich_replace(doc, tree, NULL);
out:
    weft_rich_tree_destroy(tree);
    core_answer.parts[0] = (struct core_view){(uint32_t)(uintptr_t)reason, strlen(reason)};
    return core_patches_end(doc, status);
}
