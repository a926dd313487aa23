// SPDX-License-Identifier: MIT
// The complete module's exports for rich text: weft/rich.h, in UTF-16 units. rich.js calls them.
//
//   id       u64 agent | u64 seq
//   string   u32 size | UTF-8
//   values   u32 count | count x (string key | u32 enum weft_rich_type | nothing, id or string)
#include <string.h>

#include <weft/history.h>
#include <weft/rich.h>

#include "rich/rich_conflicts.h"
#include "web/core/core.h"

// ------------------------------------------------------------------------------------------ output

// A few notes can repeat a large value or a long path very often, and JavaScript parses each copy.
#define OUTPUT_BYTES_MAX (48U << 20)

// A visitor's output. An error ends the visit.
struct output {
    const struct weft_doc *doc;
    struct weft_buffer *buffer;
    enum weft_status status;
};

static struct output output_begin(const struct weft_doc *doc)
{
    return (struct output){doc, core_part(0), WEFT_OK};
}

static enum weft_status output_end(const struct output *out, enum weft_status status)
{
    return core_give(status == WEFT_OK ? out->status : status);
}

static void put_bytes(struct output *out, const void *bytes, size_t size)
{
    if (out->status == WEFT_OK && out->buffer->size > OUTPUT_BYTES_MAX)
        out->status = WEFT_LIMIT;
    if (out->status == WEFT_OK)
        out->status = weft_buffer_append(out->buffer, bytes, size);
}

static void put_u32(struct output *out, uint64_t value)
{
    uint32_t number = (uint32_t)value;
    put_bytes(out, &number, sizeof(number));
}

static void put_id(struct output *out, struct weft_id id)
{
    put_bytes(out, &id, sizeof(id));
}

static void put_string(struct output *out, const uint8_t *text, size_t size)
{
    put_u32(out, size);
    put_bytes(out, text, size);
}

static void put_values(struct output *out, struct weft_rich_values values)
{
    put_u32(out, values.count);
    for (size_t i = 0; i < values.count; i++) {
        const struct weft_rich_value *value = &values.all[i];
        put_string(out, value->key, value->key_size);
        put_u32(out, value->type);
        if (value->type == WEFT_RICH_REF)
            put_id(out, value->ref);
        else if (value->type == WEFT_RICH_JSON)
            put_string(out, value->json, value->json_size);
    }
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

/// Answer: the values of a subject.
enum weft_status CORE_EXPORT(rich_get)(const struct weft_doc *doc, uint64_t agent, uint64_t seq);
enum weft_status rich_get(const struct weft_doc *doc, uint64_t agent, uint64_t seq)
{
    struct output out = output_begin(doc);
    struct weft_buffer *found = core_part(1);
    enum weft_status status = weft_rich_get(found, doc, (struct weft_id){agent, seq});
    put_values(&out, (struct weft_rich_values){(const void *)found->data,
                                               found->size / sizeof(struct weft_rich_value)});
    return output_end(&out, status);
}

static bool put_stretch(void *context, const struct weft_rich_stretch *stretch)
{
    struct output *out = context;
    put_u32(out, stretch->index);
    put_u32(out, stretch->length);
    put_values(out, stretch->marks);
    return out->status == WEFT_OK;
}

/// Answer: for each stretch, u32 index | u32 length | values.
enum weft_status CORE_EXPORT(rich_marks)(const struct weft_doc *doc, uint32_t index,
                                         uint32_t length);
enum weft_status rich_marks(const struct weft_doc *doc, uint32_t index, uint32_t length)
{
    struct output out = output_begin(doc);
    return output_end(&out, weft_rich_marks(doc, WEFT_UTF16, index, length, put_stretch, &out));
}

static bool put_line(void *context, const struct weft_rich_line *line)
{
    struct output *out = context;
    struct weft_rich_path path;
    out->status = weft_rich_path(&path, out->doc, line->parent);
    if (out->status != WEFT_OK)
        return false;
    put_u32(out, line->start);
    put_u32(out, line->gone);
    put_id(out, line->id);
    put_u32(out, line->index);
    put_u32(out, line->length);
    put_u32(out, path.count);
    put_bytes(out, path.boxes, path.count * sizeof(path.boxes[0]));
    return out->status == WEFT_OK;
}

/// Answer: for each line, u32 enum weft_rich_start, gone | id | u32 index, length, depth | its
/// path. The range may end inside a surrogate pair.
enum weft_status CORE_EXPORT(rich_lines)(const struct weft_doc *doc, uint32_t index,
                                         uint32_t length);
enum weft_status rich_lines(const struct weft_doc *doc, uint32_t index, uint32_t length)
{
    struct output out = output_begin(doc);
    struct weft_cursor end;
    if (weft_doc_cursor_at(&end, doc, WEFT_UTF16, (uint64_t)index + length, WEFT_AFTER) != WEFT_OK)
        length++;
    return output_end(&out, weft_rich_lines(doc, WEFT_UTF16, index, length, put_line, &out));
}

static enum weft_status put_block(void *context, const struct weft_rich_node *node)
{
    struct output *out = context;
    if (node->kind != WEFT_NODE_BOX && node->kind != WEFT_NODE_LINE)
        return WEFT_OK;
    put_u32(out, node->depth);
    put_u32(out, node->kind);
    put_id(out, node->id);
    if (node->kind == WEFT_NODE_LINE)
        put_u32(out, node->index);
    else
        put_values(out,
                   node->shape == WEFT_SHAPE_CELL ? node->values : (struct weft_rich_values){0});
    return out->status;
}

/// Answer: for each box and line of the tree, u32 depth | u32 enum weft_rich_node_kind | id, and
/// then u32 index for a line, or values for a box. Only cells come with their values.
enum weft_status CORE_EXPORT(rich_structure)(const struct weft_doc *doc);
enum weft_status rich_structure(const struct weft_doc *doc)
{
    struct output out = output_begin(doc);
    struct weft_rich_visitor visitor = {.enter = put_block, .context = &out};
    return output_end(&out, weft_rich_visit(doc, WEFT_UTF16, 0, UINT64_MAX, &visitor));
}

/// Answer: the ids of a table's rows or columns.
enum weft_status CORE_EXPORT(rich_axis)(const struct weft_doc *doc, uint64_t agent, uint64_t seq,
                                        bool rows);
enum weft_status rich_axis(const struct weft_doc *doc, uint64_t agent, uint64_t seq, bool rows)
{
    return core_give(weft_rich_axis(core_part(0), doc, (struct weft_id){agent, seq},
                                    rows ? WEFT_SHAPE_ROW : WEFT_SHAPE_COLUMN));
}

static void put_change(void *context, const struct weft_rich_change *change)
{
    struct output *out = context;
    put_u32(out, change->kind);
    put_id(out, change->id);
    put_u32(out, change->index);
    put_u32(out, change->length);
    put_values(out, (struct weft_rich_values){&change->value, change->kind == WEFT_CHANGED_ROOT});
}

/// Answer: for each change since the last call, u32 enum weft_rich_change_kind | id | u32 index,
/// length | values, which only the root has.
/// @param discard Whether to forget the changes instead.
enum weft_status CORE_EXPORT(rich_changes)(struct weft_doc *doc, bool discard);
enum weft_status rich_changes(struct weft_doc *doc, bool discard)
{
    struct output out = output_begin(doc);
    return output_end(&out, weft_rich_changes(doc, WEFT_UTF16, discard ? NULL : put_change, &out));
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
    struct output *out = context;
    put_id(out, note_of(stretch->marks, "insertion"));
    put_id(out, note_of(stretch->marks, "deletion"));
    return out->status == WEFT_OK;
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
    struct weft_rich_stretch line = {
        .marks = {(const void *)found->data, found->size / sizeof(struct weft_rich_value)}};
    put_suggesting_notes(&out, &line);
    return output_end(&out, status);
}

static bool put_comment(void *context, const struct weft_rich_comment *comment)
{
    struct output *out = context;
    put_id(out, comment->id);
    put_id(out, comment->thread);
    put_u32(out, comment->index);
    put_u32(out, comment->length);
    put_u32(out, comment->resolved);
    put_values(out, comment->values);
    put_id(out, note_of(comment->values, "body"));
    put_id(out, note_of(comment->values, "resolved"));
    return out->status == WEFT_OK;
}

/// Answer: for each comment and reply, id | id of its thread | u32 index, length, resolved |
/// values | ids of the notes that set `body` and `resolved`.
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
        note->from.id.agent == naming->first.agent && note->from.id.seq == naming->first.seq) {
        put_id(&naming->out, note->id);
        put_values(&naming->out, note->values);
    }
    return true;
}

/// Answer: for each SET in force with this subject: id | values.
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
        put_u32(&deletes->out, run->kind + run->backward * 2);
        put_u32(&deletes->out, run->length);
        put_id(&deletes->out, (struct weft_id){run->agent, run->seq});
        put_id(&deletes->out, (struct weft_id){run->target.agent, first});
    }
    return true;
}

/// Answer: for all undeletes, and the deletes that touch an agent's elements [first, end): u32 1
/// for a delete, 2 for an undelete, 3 for a delete backward | u32 length | id | its least target.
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

static void take_bytes(void *value_out, const uint8_t **input, size_t size)
{
    memcpy(value_out, *input, size);
    *input += size;
}

static const uint8_t *take_string(size_t *size_out, const uint8_t **input)
{
    take_bytes(size_out, input, sizeof(uint32_t));
    *input += *size_out;
    return *input - *size_out;
}

// Reads values that rich.js encoded. They point into `input`, and are valid until the next call.
static enum weft_status take_values(struct weft_rich_values *values_out, const uint8_t *input)
{
    struct weft_buffer *all = core_part(1);
    uint32_t count;
    take_bytes(&count, &input, sizeof(count));
    for (uint32_t i = 0; i < count; i++) {
        struct weft_rich_value value = {0};
        value.key = take_string(&value.key_size, &input);
        take_bytes(&value.type, &input, sizeof(uint32_t));
        if (value.type == WEFT_RICH_REF)
            take_bytes(&value.ref, &input, sizeof(value.ref));
        else if (value.type == WEFT_RICH_JSON)
            value.json = take_string(&value.json_size, &input);
        enum weft_status status = weft_buffer_append(all, &value, sizeof(value));
        if (status != WEFT_OK)
            return status;
    }
    *values_out = (struct weft_rich_values){(const void *)all->data, count};
    return WEFT_OK;
}

/// Answer: the handle of a writer, which rich_commit() destroys.
enum weft_status CORE_EXPORT(rich_begin)(struct weft_doc *doc, bool comments);
enum weft_status rich_begin(struct weft_doc *doc, bool comments)
{
    struct weft_rich_writer *writer = NULL;
    enum weft_status status =
        weft_rich_writer_create(&writer, doc, comments ? WEFT_RUN_COMMENTS : WEFT_RUN_NOTES);
    return core_give_handle(status, writer);
}

enum weft_status CORE_EXPORT(rich_commit)(struct weft_rich_writer *writer);
enum weft_status rich_commit(struct weft_rich_writer *writer)
{
    enum weft_status status = weft_rich_commit(writer);
    weft_rich_writer_destroy(writer);
    return status;
}

/// Answer: the box's agent and seq, as numbers.
enum weft_status CORE_EXPORT(rich_new)(struct weft_rich_writer *writer, const uint8_t *input);
enum weft_status rich_new(struct weft_rich_writer *writer, const uint8_t *input)
{
    struct weft_rich_values values;
    struct weft_id box = {0};
    enum weft_status status = take_values(&values, input);
    if (status != WEFT_OK)
        return status;
    return give_id(weft_rich_new(&box, writer, values), &box);
}

enum weft_status CORE_EXPORT(rich_set)(struct weft_rich_writer *writer, const uint8_t *input,
                                       uint64_t agent, uint64_t seq);
enum weft_status rich_set(struct weft_rich_writer *writer, const uint8_t *input, uint64_t agent,
                          uint64_t seq)
{
    struct weft_rich_values values;
    enum weft_status status = take_values(&values, input);
    if (status != WEFT_OK)
        return status;
    return weft_rich_set(writer, (struct weft_id){agent, seq}, values);
}

/// The sides are values of enum weft_side.
enum weft_status CORE_EXPORT(rich_mark)(struct weft_rich_writer *writer, const uint8_t *input,
                                        uint64_t from_agent, uint64_t from_seq, uint32_t from_side,
                                        uint64_t to_agent, uint64_t to_seq, uint32_t to_side);
enum weft_status rich_mark(struct weft_rich_writer *writer, const uint8_t *input,
                           uint64_t from_agent, uint64_t from_seq, uint32_t from_side,
                           uint64_t to_agent, uint64_t to_seq, uint32_t to_side)
{
    struct weft_rich_values marks;
    enum weft_status status = take_values(&marks, input);
    if (status != WEFT_OK)
        return status;
    struct weft_cursor from = {{from_agent, from_seq}, (enum weft_side)from_side};
    struct weft_cursor to = {{to_agent, to_seq}, (enum weft_side)to_side};
    return weft_rich_mark(writer, from, to, marks);
}

enum weft_status CORE_EXPORT(rich_move)(struct weft_rich_writer *writer,
                                        const struct weft_rich_move *move);
enum weft_status rich_move(struct weft_rich_writer *writer, const struct weft_rich_move *move)
{
    return weft_rich_move(writer, move);
}

/// Answer: the comment's agent and seq, as numbers.
enum weft_status CORE_EXPORT(rich_add_comment)(struct weft_doc *doc, const uint8_t *input,
                                               uint32_t index, uint32_t length);
enum weft_status rich_add_comment(struct weft_doc *doc, const uint8_t *input, uint32_t index,
                                  uint32_t length)
{
    struct weft_rich_values values;
    struct weft_id id = {0};
    enum weft_status status = take_values(&values, input);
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
    enum weft_status status = take_values(&values, input);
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
