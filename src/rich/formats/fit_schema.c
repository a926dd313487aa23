// SPDX-License-Identifier: MIT
// Fits a document's JSON to the schema of its editors, as they do to show it (fit_schema.js).
//
// Merged edits can give a list item without a paragraph, or bold text in a code block. An editor
// that has to adapt something stores its schema as the root's value $schema:
//
//   [marks, types, states]
//   mark    [name, [the marks that it excludes]]
//   type    [name, enum type_flag, its first state, [the marks that it allows]]; the top one first
//   state   [1 if the content may end here, then pairs of a type and the next state]
//
// Everything refers to the others by their indexes. Nodes and marks that the schema does not know
// stay as they are, and no text is ever dropped.
#include <string.h>

#include "base/json_scan.h"
#include "base/memory.h"
#include "base/spans.h"
#include "rich/formats/impl.h"
#include "rich/rich_work.h"

enum {
    MARKS_MAX = 64,
    TYPES_MAX = 128,
    STATES_MAX = 255,
    NONE = 255,
    DEPTH_MAX = 2 * WEFT_RICH_DEPTH_MAX,
    // Anybody who may write can store a schema. Bytes that may be scanned or written:
    BUDGET_BYTES = 1 << 20,
    BUDGET_FACTOR = 32, // plus this multiple of the JSON
    BUDGET_BYTES_MAX = 1 << 30,
};

enum type_flag {
    TYPE_IS_INLINE = 1,
    TYPE_HOLDS_TEXT = 2,
    TYPE_NEEDS_VALUES = 4, // so it cannot be made up
    TYPE_IS_IN_TABLE = 8,  // or is a table
};

struct schema {
    struct {
        struct span name;
        uint64_t excluded;
    } marks[MARKS_MAX];
    struct type {
        struct span name;
        uint64_t marks;
        uint8_t flags;
        uint8_t start;
    } types[TYPES_MAX];
    struct state {
        bool may_end;
        uint8_t count;
        uint8_t types[TYPES_MAX]; // that may come next, in the order of preference
        uint8_t next[TYPES_MAX];  // by type
    } states[STATES_MAX];
    uint8_t mark_count;
    uint8_t type_count;
};

// A node of the JSON, or some of a line's children as a line of their own.
struct source {
    struct span json;
    struct span attrs;
    struct span marks;
    struct span text;
    struct span content; // for json_scan_next()
    size_t count;        // the most children that it has
    uint8_t type;
};

// Types in a row: fillers, or wrappers from the outside in.
struct types {
    uint8_t count;
    uint8_t all[STATES_MAX];
};

struct fit {
    struct schema schema;
    struct sink sink;
    struct weft_buffer stack; // struct source each: those that still need a place, the next on top
    uint64_t budget;
    uint32_t depth;
};

// -------------------------------------------------------------------------------------- the schema

// Reads the next item of an array as an index. Returns NONE if there is none below `limit`.
static uint8_t next_index(struct span *array, int64_t limit)
{
    struct span item;
    int64_t index =
        json_scan_next(array, NULL, &item) ? json_scan_scaled(json_scan_number(item), 0) : -1;
    return index >= 0 && index < limit ? (uint8_t)index : NONE;
}

static bool next_array(struct span *array_out, struct span *array)
{
    return json_scan_next(array, NULL, array_out) && array_out->data[0] == '[';
}

static uint64_t next_marks(struct span *array)
{
    struct span indexes;
    uint64_t bits = 0;
    if (next_array(&indexes, array))
        for (uint8_t index; (index = next_index(&indexes, MARKS_MAX)) != NONE;)
            bits |= UINT64_C(1) << index;
    return bits;
}

// Whatever is malformed ends its list. States that are missing accept nothing.
static bool read_schema(struct schema *schema, struct span json)
{
    struct span marks;
    struct span types;
    struct span states;
    struct span item;
    if (json.data[0] != '[' || !next_array(&marks, &json) || !next_array(&types, &json) ||
        !next_array(&states, &json))
        return false;
    for (; schema->mark_count < MARKS_MAX && next_array(&item, &marks); schema->mark_count++)
        if (json_scan_next(&item, NULL, &schema->marks[schema->mark_count].name))
            schema->marks[schema->mark_count].excluded = next_marks(&item);
    for (; schema->type_count < TYPES_MAX && next_array(&item, &types); schema->type_count++) {
        struct type *type = &schema->types[schema->type_count];
        if (!json_scan_next(&item, NULL, &type->name) || type->name.data[0] != '"' ||
            (type->flags = next_index(&item, NONE)) == NONE ||
            (type->start = next_index(&item, STATES_MAX)) == NONE)
            return false;
        type->marks = next_marks(&item);
    }
    for (struct state *state = schema->states; state < schema->states + STATES_MAX; state++) {
        memset(state->next, NONE, sizeof(state->next));
        if (!next_array(&item, &states)) {
            states = span_of_text("[]");
            continue;
        }
        state->may_end = next_index(&item, 2) == 1;
        for (uint8_t type; (type = next_index(&item, schema->type_count)) != NONE &&
                           state->next[type] == NONE &&
                           (state->next[type] = next_index(&item, STATES_MAX)) != NONE;)
            state->types[state->count++] = type;
    }
    return schema->type_count > 0;
}

static uint8_t find_type(const struct schema *schema, struct span name)
{
    for (uint8_t type = 0; type < schema->type_count; type++)
        if (span_equal(schema->types[type].name, name))
            return type;
    return NONE;
}

static bool has_flag(const struct fit *fit, uint8_t type, enum type_flag flag)
{
    return type != NONE && (fit->schema.types[type].flags & flag) != 0;
}

static bool is_leaf(const struct fit *fit, uint8_t type)
{
    return type != NONE && fit->schema.states[fit->schema.types[type].start].count == 0;
}

static bool charge(struct fit *fit, uint64_t bytes)
{
    if (bytes > fit->budget && fit->sink.status == WEFT_OK)
        fit->sink.status = WEFT_LIMIT;
    fit->budget -= bytes < fit->budget ? bytes : fit->budget;
    return fit->sink.status == WEFT_OK;
}

// Finds the fillers after which a state accepts a type, or with NONE its end. Advances the state.
static bool find_fillers(struct types *fillers, bool seen[STATES_MAX], struct fit *fit, uint8_t *at,
                         uint8_t type)
{
    const struct state *state = &fit->schema.states[*at];
    if (type == NONE ? state->may_end : state->next[type] != NONE)
        return true;
    seen[*at] = true;
    for (uint8_t i = 0; i < state->count && charge(fit, 1); i++) {
        uint8_t next = state->next[state->types[i]];
        if (seen[next] || has_flag(fit, state->types[i], TYPE_NEEDS_VALUES))
            continue;
        fillers->all[fillers->count++] = state->types[i];
        if (find_fillers(fillers, seen, fit, &next, type)) {
            *at = next;
            return true;
        }
        fillers->count--;
    }
    return false;
}

// Finds the fewest wrappers in which a state accepts a type.
static bool find_wrappers(struct types *wrappers, struct fit *fit, uint8_t at, uint8_t wanted)
{
    const struct schema *schema = &fit->schema;
    struct types queue = {1, {NONE}};
    uint8_t outer[TYPES_MAX];
    bool seen[TYPES_MAX] = {false};
    for (uint8_t head = 0; head < queue.count; head++) {
        uint8_t type = queue.all[head];
        const struct state *state = &schema->states[type == NONE ? at : schema->types[type].start];
        if (state->next[wanted] != NONE) {
            for (; type != NONE; type = outer[type]) {
                memmove(wrappers->all + 1, wrappers->all, wrappers->count++);
                wrappers->all[0] = type;
            }
            return true;
        }
        for (uint8_t i = 0; i < state->count && charge(fit, 1); i++) {
            uint8_t inner = state->types[i];
            if (seen[inner] || has_flag(fit, inner, TYPE_NEEDS_VALUES | TYPE_IS_IN_TABLE) ||
                (type != NONE && !schema->states[state->next[inner]].may_end))
                continue;
            seen[inner] = true;
            outer[inner] = type;
            queue.all[queue.count++] = inner;
        }
    }
    return false;
}

// ----------------------------------------------------------------------------------------- sources

static struct source read_source(struct fit *fit, struct span json)
{
    struct source source = {.json = json, .count = SIZE_MAX, .type = NONE};
    if (json.data[0] != '{' || !charge(fit, json.size))
        return source;
    for (struct span key, value; json_scan_next(&json, &key, &value);)
        if (span_is(key, "\"type\""))
            source.type = find_type(&fit->schema, value);
        else if (span_is(key, "\"attrs\""))
            source.attrs = value;
        else if (span_is(key, "\"marks\"") && value.data[0] == '[')
            source.marks = value;
        else if (span_is(key, "\"text\"") && value.data[0] == '"')
            source.text = value;
        else if (span_is(key, "\"content\"") && value.data[0] == '[')
            source.content = value;
    return source;
}

static bool next_child(struct source *child_out, struct fit *fit, struct source *parent)
{
    struct span json;
    if (parent->count == 0 || !parent->content.data ||
        !json_scan_next(&parent->content, NULL, &json))
        return false;
    parent->count--;
    *child_out = read_source(fit, json);
    return true;
}

static void push(struct fit *fit, const struct source *source)
{
    if (fit->sink.status == WEFT_OK)
        fit->sink.status = weft_buffer_append(&fit->stack, source, sizeof(*source));
}

// Turns round what has been pushed since the stack had a size, so that the first is on top.
static void turn(struct fit *fit, size_t size)
{
    struct source *all = (void *)fit->stack.data;
    for (size_t low = size / sizeof(*all), end = fit->stack.size / sizeof(*all); low + 1 < end;
         low++) {
        struct source first = all[low];
        all[low] = all[--end];
        all[end] = first;
    }
}

// @param flattened Children of this type are replaced with their own children.
static void push_children(struct fit *fit, struct source parent, uint8_t flattened)
{
    size_t size = fit->stack.size;
    for (struct source child, inner; next_child(&child, fit, &parent);) {
        if (child.type != flattened || flattened == NONE)
            push(fit, &child);
        else
            while (next_child(&inner, fit, &child))
                push(fit, &inner);
    }
    turn(fit, size);
}

// Pushes the parts of a line that has blocks in it, such as images. Returns whether it has any.
static bool push_parts(struct fit *fit, struct source line)
{
    size_t size = fit->stack.size;
    struct source part = line;
    bool has_text = false;
    part.count = 0;
    for (struct source child; next_child(&child, fit, &line);) {
        if (!is_leaf(fit, child.type) || has_flag(fit, child.type, TYPE_IS_INLINE)) {
            part.count++;
            has_text |= child.text.size !=
                        strspn(child.text.data ? (const char *)child.text.data + 1 : "", " ") + 2;
            continue;
        }
        if (has_text)
            push(fit, &part);
        child.marks = (struct span){0};
        push(fit, &child);
        part = (struct source){.json = line.json,
                               .content = line.content,
                               .type = find_type(&fit->schema, span_of_text("\"paragraph\""))};
        part.type = part.type == NONE ? line.type : part.type;
        has_text = false;
    }
    if (fit->stack.size > size && has_text)
        push(fit, &part);
    turn(fit, size);
    return fit->stack.size > size;
}

// ----------------------------------------------------------------------------------------- writing

static uint8_t last_byte(const struct fit *fit)
{
    return fit->sink.status ? 0 : fit->sink.out->data[fit->sink.out->size - 1];
}

static void put_member(struct fit *fit, const char *key, struct span json)
{
    sink_print(&fit->sink, json.data ? key : "");
    sink_put(&fit->sink, json);
}

static void put_comma(struct fit *fit)
{
    sink_print(&fit->sink, last_byte(fit) == '[' ? "" : ",");
}

static void open_node(struct fit *fit, uint8_t type, struct span attrs)
{
    charge(fit, fit->schema.types[type].name.size + sizeof(struct source));
    sink_print(&fit->sink, fit->depth > 0 && last_byte(fit) != '[' ? "," : "");
    put_member(fit, "{\"type\":", fit->schema.types[type].name);
    put_member(fit, ",\"attrs\":", attrs);
}

#define CONTENT ",\"content\":["

static void close_content(struct fit *fit)
{
    if (last_byte(fit) == '[')
        fit->sink.out->size -= strlen(CONTENT);
    else
        sink_print(&fit->sink, "]");
    sink_print(&fit->sink, "}");
}

// Writes the marks that a parent allows. Of two that exclude each other, the later one stays.
static void put_marks(struct fit *fit, uint8_t parent, struct span marks)
{
    const struct schema *schema = &fit->schema;
    struct span kept[WEFT_RICH_MARKS_MAX];
    uint64_t bits[WEFT_RICH_MARKS_MAX];
    uint64_t excluded[WEFT_RICH_MARKS_MAX];
    size_t count = 0;
    for (struct span json;
         marks.data && count < WEFT_RICH_MARKS_MAX && json_scan_next(&marks, NULL, &json);) {
        struct span rest = json;
        struct span key;
        struct span name = {0};
        uint8_t mark = 0;
        if (json.data[0] == '{')
            (void)json_scan_next(&rest, &key, &name); // "type" comes first
        while (mark < schema->mark_count && !span_equal(schema->marks[mark].name, name))
            mark++;
        bits[count] = mark < schema->mark_count ? UINT64_C(1) << mark : 0;
        excluded[count] = bits[count] ? schema->marks[mark].excluded : 0;
        bool stays = (bits[count] & ~schema->types[parent].marks) == 0;
        for (size_t i = 0; i < count; i++)
            stays &= !kept[i].data || (excluded[count] & bits[i]) || !(excluded[i] & bits[count]);
        for (size_t i = 0; i < count && stays; i++)
            if (excluded[count] & bits[i])
                kept[i] = (struct span){0};
        kept[count] = json;
        count += stays;
    }
    const char *before = ",\"marks\":[";
    for (size_t i = 0; i < count; i++) {
        put_member(fit, before, kept[i]);
        before = kept[i].data ? "," : before;
    }
    sink_print(&fit->sink, before[1] ? "" : "]");
}

// The start of the last text node in the output, up to its text.
struct head {
    size_t start;
    size_t size; // 0: the last node is no text
};

// Writes text, as a part of the text before it if their marks have become equal.
static void put_text(struct fit *fit, struct head *last, uint8_t parent, struct span marks,
                     struct span text)
{
    struct weft_buffer *out = fit->sink.out;
    size_t end = out->size;
    put_comma(fit);
    struct head head = {.start = out->size};
    sink_print(&fit->sink, "{\"type\":\"text\"");
    put_marks(fit, parent, marks);
    head.size = out->size - head.start;
    if (fit->sink.status == WEFT_OK && head.size == last->size &&
        memcmp(out->data + head.start, out->data + last->start, head.size) == 0) {
        out->size = end - strlen("\"}");
        sink_put(&fit->sink, (struct span){text.data + 1, text.size - 1});
    } else {
        put_member(fit, ",\"text\":", text);
        *last = head;
    }
    sink_print(&fit->sink, "}");
}

// Writes the content of a line or an inline node. Returns whether it is valid.
static bool put_inline(struct fit *fit, uint8_t type, struct source parent)
{
    const struct schema *schema = &fit->schema;
    uint8_t text_type = find_type(schema, span_of_text("\"text\""));
    uint8_t at = schema->types[type].start;
    struct head last = {0};
    for (struct source child; at != NONE && next_child(&child, fit, &parent);) {
        if (child.type == NONE) {
            put_comma(fit);
            sink_put(&fit->sink, child.json);
            last.size = 0;
        } else if (child.text.data || schema->states[at].next[child.type] == NONE) {
            put_text(fit, &last, type, child.marks,
                     child.text.data ? child.text : span_of_text("\"" WEFT_RICH_EMBED "\""));
            at = text_type == NONE ? NONE : schema->states[at].next[text_type];
            if (child.content.data) // its text must not be lost
                return false;
        } else {
            open_node(fit, child.type, child.attrs);
            put_marks(fit, type, child.marks);
            sink_print(&fit->sink, CONTENT);
            if (fit->depth++ > DEPTH_MAX || !put_inline(fit, child.type, child))
                at = NONE;
            fit->depth--;
            close_content(fit);
            at = at == NONE ? NONE : schema->states[at].next[child.type];
            last.size = 0;
        }
    }
    return at != NONE && schema->states[at].may_end;
}

static bool put_node(struct fit *fit, uint8_t type, const struct source *source, uint8_t flattened);

// Writes the fillers that a state needs before a type, or with NONE before its end.
static bool put_fillers(struct fit *fit, uint8_t *at, uint8_t type)
{
    struct types fillers = {.count = 0};
    bool seen[STATES_MAX] = {false};
    bool ok = find_fillers(&fillers, seen, fit, at, type);
    for (uint8_t i = 0; i < fillers.count && ok; i++)
        ok = put_node(fit, fillers.all[i], &(struct source){.type = NONE}, NONE);
    return ok;
}

// Writes a source as a type, with the fillers or wrappers that it needs in a state. Advances that.
static bool put_as(struct fit *fit, uint8_t *state, uint8_t type, const struct source *source)
{
    struct types wrappers = {.count = 0};
    size_t size = fit->sink.out->size;
    size_t stack_size = fit->stack.size;
    uint8_t at = *state;
    bool ok =
        put_fillers(fit, &at, type) || (at == *state && find_wrappers(&wrappers, fit, at, type));
    for (uint8_t i = 0; i < wrappers.count; i++) {
        open_node(fit, wrappers.all[i], (struct span){0});
        sink_print(&fit->sink, CONTENT);
    }
    ok = ok && put_node(fit, type, source, NONE);
    for (; wrappers.count > 0 && ok; close_content(fit)) {
        uint8_t inner = type;
        type = wrappers.all[--wrappers.count];
        uint8_t end = fit->schema.states[fit->schema.types[type].start].next[inner];
        ok = put_fillers(fit, &end, NONE);
    }
    if (ok) {
        *state = fit->schema.states[at].next[type];
    } else {
        fit->sink.out->size = size;
        fit->stack.size = stack_size;
    }
    return ok;
}

// Writes a line as its own type, or else as a paragraph, or as any other that can show it.
static bool put_line(struct fit *fit, uint8_t *at, const struct source *line)
{
    if (put_as(fit, at, line->type, line))
        return true;
    uint8_t paragraph = find_type(&fit->schema, span_of_text("\"paragraph\""));
    if (has_flag(fit, paragraph, TYPE_HOLDS_TEXT) && put_as(fit, at, paragraph, line))
        return true;
    for (uint8_t type = 0; type < fit->schema.type_count; type++)
        if (has_flag(fit, type, TYPE_HOLDS_TEXT) &&
            !has_flag(fit, type, TYPE_IS_INLINE | TYPE_NEEDS_VALUES) && put_as(fit, at, type, line))
            return true;
    return false;
}

// Writes the blocks of a box. Those that have no place in it stay on the stack, for the box around
// it. Returns whether it is complete.
static bool put_blocks(struct fit *fit, uint8_t type, const struct source *parent,
                       uint8_t flattened)
{
    size_t floor = fit->stack.size;
    uint8_t at = fit->schema.types[type].start;
    bool has_unknown = false;
    push_children(fit, *parent, flattened);
    while (fit->stack.size > floor && fit->sink.status == WEFT_OK) {
        struct source source =
            *(struct source *)(void *)(fit->stack.data + (fit->stack.size -= sizeof(source)));
        bool is_line = has_flag(fit, source.type, TYPE_HOLDS_TEXT);
        if (source.type != NONE && (is_line ? push_parts(fit, source) || put_line(fit, &at, &source)
                                            : put_as(fit, &at, source.type, &source)))
            continue;
        if (source.type == NONE || (fit->depth == 1 && (is_line || !source.content.data))) {
            put_comma(fit);
            sink_put(&fit->sink, source.json);
            has_unknown = true;
        } else if (!is_line && source.content.data) {
            push_children(fit, source, NONE);
        } else {
            push(fit, &source);
            break;
        }
    }
    return has_unknown || put_fillers(fit, &at, NONE);
}

static bool put_node(struct fit *fit, uint8_t type, const struct source *source, uint8_t flattened)
{
    if (fit->depth >= DEPTH_MAX || fit->sink.status)
        return false;
    open_node(fit, type, source->attrs);
    put_member(fit, ",\"marks\":", source->marks);
    sink_print(&fit->sink, CONTENT);
    fit->depth++;
    bool ok = has_flag(fit, type, TYPE_HOLDS_TEXT) ? put_inline(fit, type, *source)
                                                   : put_blocks(fit, type, source, flattened);
    fit->depth--;
    close_content(fit);
    return ok && fit->sink.status == WEFT_OK;
}

// Writes the top node. Some schemas, such as BlockNote's, keep all blocks in one box.
static bool put_top(struct fit *fit, struct source top)
{
    const struct state *start = &fit->schema.states[fit->schema.types[0].start];
    uint8_t only = start->types[0];
    if (has_flag(fit, 0, TYPE_HOLDS_TEXT))
        return false;
    if (start->count != 1 || fit->schema.states[start->next[only]].count > 0 ||
        has_flag(fit, only, TYPE_HOLDS_TEXT) || is_leaf(fit, only))
        return put_node(fit, 0, &top, NONE);
    struct source first = {.type = NONE};
    for (struct source rest = top; first.type != only && next_child(&first, fit, &rest);)
        continue;
    open_node(fit, 0, top.attrs);
    sink_print(&fit->sink, CONTENT);
    top.attrs = first.type == only ? first.attrs : (struct span){0};
    bool ok = put_node(fit, only, &top, only);
    close_content(fit);
    return ok;
}

// Replaces the JSON from `start` on with its fitted form, unless that cannot be done.
static enum weft_status refit(struct weft_buffer *out, size_t start, struct span schema)
{
    struct weft_buffer fitted;
    struct span json = {out->data + start, out->size - start};
    struct fit *fit = memory_alloc(&out->allocator, sizeof(*fit));
    if (!fit)
        return WEFT_NO_MEMORY;
    memset(fit, 0, sizeof(*fit));
    weft_buffer_init(&fitted, &out->allocator);
    weft_buffer_init(&fit->stack, &out->allocator);
    fit->sink = (struct sink){.out = &fitted, .end = 2 * json.size + BUDGET_BYTES};
    fit->budget = BUDGET_BYTES + (uint64_t)BUDGET_FACTOR * json.size;
    fit->budget = fit->budget < BUDGET_BYTES_MAX ? fit->budget : BUDGET_BYTES_MAX;
    bool ok = read_schema(&fit->schema, schema) && put_top(fit, read_source(fit, json));
    enum weft_status status = fit->sink.status == WEFT_NO_MEMORY ? WEFT_NO_MEMORY : WEFT_OK;
    if (ok && fit->sink.status == WEFT_OK && fit->stack.size == 0) {
        out->size = start;
        status = weft_buffer_append(out, fitted.data, fitted.size);
    }
    weft_buffer_finish(&fit->stack);
    weft_buffer_finish(&fitted);
    memory_free(&out->allocator, fit, sizeof(*fit));
    return status;
}

enum weft_status schema_write_json(struct sink *sink, const struct weft_doc *doc, uint64_t work_max)
{
    struct weft_buffer *out = sink->out;
    struct weft_buffer found;
    size_t start = out->size;
    weft_buffer_init(&found, &out->allocator);
    enum weft_status status = rich_work_write_json(out, doc, work_max, sink->end);
    if (status == WEFT_OK)
        status = weft_rich_get(&found, doc, WEFT_ID_ROOT);
    struct weft_rich_values values = {(const void *)found.data, found.size / sizeof(*values.all)};
    const struct weft_rich_value *schema = weft_rich_values_find(values, "$schema");
    if (status == WEFT_OK && schema && schema->type == WEFT_RICH_JSON)
        status = refit(out, start, (struct span){schema->json, schema->json_size});
    weft_buffer_finish(&found);
    return status;
}
