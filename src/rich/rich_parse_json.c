// SPDX-License-Identifier: MIT
// Reads ProseMirror's JSON into a tree. JSON has no schema, so the role of a block follows from, in
// this order: its member "shape"; Tiptap's names; what it contains; and how the document and the
// rest of the JSON use its type. A block without content that none of these decides is a leaf.
//
// The JSON is first split into a list of items, each node before its children. A second pass
// learns about types and marks from it, and a third one builds the tree.
#include <assert.h>
#include <stdlib.h>

#include "base/json_scan.h"
#include "rich/rich_tree.h"
#include "rich/rich_values.h"

enum {
    // Boxes, then a line, and a few levels for the content of an inline node.
    ITEM_DEPTH_MAX = WEFT_RICH_DEPTH_MAX + 20,
    // Each level scans what is in it. This much may be scanned, plus a multiple of the JSON.
    SCAN_BYTES = 16 << 20,
    SCAN_FACTOR = 16,
};

enum role { ROLE_NONE, ROLE_LINE, ROLE_PRE, ROLE_LEAF, ROLE_BOX, ROLE_TABLE, ROLE_ROW, ROLE_CELL };

// The values of the member "shape", by role.
static const char *const role_names[] = {
    "", "\"line\"", "\"pre\"", "\"leaf\"", "\"box\"", "\"table\"", "\"row\"", "\"cell\"",
};

static const struct {
    const char *type;
    enum role role;
} known_types[] = {
    {"\"paragraph\"", ROLE_LINE},   {"\"heading\"", ROLE_LINE},
    {"\"codeBlock\"", ROLE_PRE},    {"\"blockquote\"", ROLE_BOX},
    {"\"bulletList\"", ROLE_BOX},   {"\"orderedList\"", ROLE_BOX},
    {"\"listItem\"", ROLE_BOX},     {"\"taskList\"", ROLE_BOX},
    {"\"taskItem\"", ROLE_BOX},     {"\"table\"", ROLE_TABLE},
    {"\"tableRow\"", ROLE_ROW},     {"\"tableCell\"", ROLE_CELL},
    {"\"tableHeader\"", ROLE_CELL}, {"\"horizontalRule\"", ROLE_LEAF},
};

// A node of the JSON. Its members are JSON, with `data` NULL if they are absent.
struct item {
    struct span type;
    struct span attrs;
    struct span content;
    struct span marks;
    struct span text;
    struct span shape;
    uint32_t end; // the item after its last descendant
};

// Something that the document or the JSON shows about a type or a mark.
enum fact_kind {
    FACT_ROLE,     // blocks of this type have `role`
    FACT_EMBED,    // nodes of this type are inline
    FACT_OVERLAPS, // several marks of this name may cover one character
};

struct fact {
    enum fact_kind kind;
    enum role role;
    struct span name; // a type as JSON, or the name of a mark without quotes
    size_t number;    // facts that were found earlier take precedence
};

struct parse {
    struct weft_rich_tree *tree;
    const char *reason;
    uint64_t budget;          // bytes that may still be scanned
    struct weft_buffer items; // struct item each
    struct weft_buffer facts; // struct fact each; sorted once all are known
    struct weft_buffer values;
    struct weft_buffer marks;
    struct weft_buffer strings; // the keys and JSON of both; reserved in advance for each node
    struct weft_buffer scratch;
};

static enum weft_status refuse(struct parse *parse, enum weft_status status, const char *reason)
{
    parse->reason = reason;
    return status;
}

static const struct item *item_at(const struct parse *parse, uint32_t at)
{
    return (const struct item *)(const void *)parse->items.data + at;
}

static bool begins(struct span json, uint8_t byte)
{
    return json.data && json.data[0] == byte;
}

static struct span unquoted(struct span string)
{
    return (struct span){string.data + 1, string.size - 2};
}

static bool is_text(const struct item *item)
{
    return span_is(item->type, "\"text\"");
}

static bool has_content(const struct parse *parse, const struct item *item)
{
    return item_at(parse, item->end - 1) != item;
}

// --------------------------------------------------------------------------------------- splitting

// Reads the members of a node or a mark.
static enum weft_status read_item(struct item *item_out, struct parse *parse, struct span json)
{
    struct item item = {0};
    const struct {
        const char *key;
        uint8_t first; // byte of the value
        struct span *value;
    } members[] = {
        {"\"type\"", '"', &item.type},   {"\"attrs\"", '{', &item.attrs},
        {"\"marks\"", '[', &item.marks}, {"\"content\"", '[', &item.content},
        {"\"text\"", '"', &item.text},   {"\"shape\"", '"', &item.shape},
    };
    if (!begins(json, '{'))
        return refuse(parse, WEFT_MALFORMED, "each node and each mark must be an object");
    for (struct span key, value; json_scan_next(&json, &key, &value);) {
        for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++) {
            if (!span_is(key, members[i].key) || span_is(value, "null"))
                continue;
            if (!begins(value, members[i].first))
                return refuse(parse, WEFT_MALFORMED,
                              "type and text must be strings, attrs an object, and content and "
                              "marks arrays");
            *members[i].value = value;
        }
    }
    if (item.type.size <= 2)
        return refuse(parse, WEFT_MALFORMED, "each node and each mark needs a type");
    *item_out = item;
    return WEFT_OK;
}

static enum weft_status split(struct parse *parse, struct span json, uint32_t depth)
{
    size_t at = parse->items.size / sizeof(struct item);
    struct item item;
    if (depth > ITEM_DEPTH_MAX)
        return refuse(parse, WEFT_LIMIT, "blocks may be nested at most 100 deep");
    if (json.size > parse->budget)
        return refuse(parse, WEFT_LIMIT, "too much of the content is deeply nested");
    parse->budget -= json.size;
    enum weft_status status = read_item(&item, parse, json);
    if (status != WEFT_OK)
        return status;
    if (is_text(&item) != (item.text.data != NULL) || (item.text.data && item.content.data))
        return refuse(
            parse, WEFT_MALFORMED,
            "a node of type text needs text and has no content; other nodes have no text");
    status = weft_buffer_append(&parse->items, &item, sizeof(item));
    while (status == WEFT_OK && json_scan_next(&item.content, NULL, &json))
        status = split(parse, json, depth + 1);
    if (status == WEFT_OK)
        ((struct item *)(void *)parse->items.data)[at].end =
            (uint32_t)(parse->items.size / sizeof(item));
    return status;
}

// ------------------------------------------------------------------------------------------- facts

static enum weft_status add_fact(struct parse *parse, enum fact_kind kind, struct span name,
                                 enum role role)
{
    struct fact fact = {kind, role, name, parse->facts.size / sizeof(fact)};
    if (!name.data)
        return WEFT_OK;
    return weft_buffer_append(&parse->facts, &fact, sizeof(fact));
}

static int compare_subjects(const void *a, const void *b)
{
    const struct fact *x = a;
    const struct fact *y = b;
    return x->kind != y->kind ? (int)x->kind - (int)y->kind : span_compare(x->name, y->name);
}

static int compare_facts(const void *a, const void *b)
{
    const struct fact *x = a;
    const struct fact *y = b;
    int order = compare_subjects(x, y);
    return order != 0 ? order : (x->number > y->number) - (x->number < y->number);
}

// Sorts the facts, and keeps the first one about each subject.
static void sort_facts(struct parse *parse)
{
    struct fact *facts = (void *)parse->facts.data;
    size_t count = parse->facts.size / sizeof(*facts);
    size_t left = 0;
    if (count > 1)
        qsort(facts, count, sizeof(*facts), compare_facts);
    for (size_t i = 0; i < count; i++)
        if (left == 0 || compare_subjects(&facts[left - 1], &facts[i]) != 0)
            facts[left++] = facts[i];
    parse->facts.size = left * sizeof(*facts);
}

static const struct fact *find_fact(const struct parse *parse, enum fact_kind kind,
                                    struct span name)
{
    struct fact wanted = {.kind = kind, .name = name};
    if (parse->facts.size == 0)
        return NULL;
    return bsearch(&wanted, parse->facts.data, parse->facts.size / sizeof(wanted), sizeof(wanted),
                   compare_subjects);
}

static enum weft_status learn_from_node(void *context, const struct weft_rich_node *node)
{
    static const enum role roles[] = {
        [WEFT_SHAPE_PLAIN] = ROLE_LINE,  [WEFT_SHAPE_PRE] = ROLE_PRE, [WEFT_SHAPE_LEAF] = ROLE_LEAF,
        [WEFT_SHAPE_TABLE] = ROLE_TABLE, [WEFT_SHAPE_ROW] = ROLE_ROW, [WEFT_SHAPE_CELL] = ROLE_CELL,
    };
    struct parse *parse = context;
    struct span type = rich_values_get(node->values, NOTES_TYPE);
    bool box = node->kind == WEFT_NODE_BOX && node->shape == WEFT_SHAPE_PLAIN;
    for (size_t i = 0; i < node->marks.count; i++) {
        struct span key = rich_values_key(&node->marks.all[i]);
        struct span name = span_split(&key, '/');
        if (key.size > 0 && add_fact(parse, FACT_OVERLAPS, name, ROLE_NONE) != WEFT_OK)
            return WEFT_NO_MEMORY;
    }
    return add_fact(parse, node->kind == WEFT_NODE_EMBED ? FACT_EMBED : FACT_ROLE, type,
                    box ? ROLE_BOX : roles[node->shape]);
}

// Reads the names of a node's marks.
static enum weft_status learn_from_marks(struct parse *parse, struct span marks)
{
    struct span types[WEFT_RICH_MARKS_MAX];
    size_t count = 0;
    for (struct span json; json_scan_next(&marks, NULL, &json);) {
        struct item mark;
        enum weft_status status = read_item(&mark, parse, json);
        if (status != WEFT_OK)
            return status;
        if (count == WEFT_RICH_MARKS_MAX)
            return refuse(parse, WEFT_LIMIT, "a node may have at most 64 marks");
        if (memchr(mark.type.data, '/', mark.type.size))
            return refuse(parse, WEFT_MALFORMED, "the type of a mark must not contain a slash");
        for (size_t i = 0; i < count; i++)
            if (span_equal(types[i], mark.type) &&
                add_fact(parse, FACT_OVERLAPS, unquoted(mark.type), ROLE_NONE) != WEFT_OK)
                return WEFT_NO_MEMORY;
        types[count++] = mark.type;
    }
    return WEFT_OK;
}

static bool has_text(const struct parse *parse, uint32_t at)
{
    for (uint32_t child = at + 1; child < item_at(parse, at)->end;
         child = item_at(parse, child)->end)
        if (is_text(item_at(parse, child)))
            return true;
    return false;
}

// A type with text in it is a line, and the types beside text are inline.
static enum weft_status learn_from_item(struct parse *parse, uint32_t at)
{
    const struct item *item = item_at(parse, at);
    enum weft_status status = learn_from_marks(parse, item->marks);
    if (status != WEFT_OK || !has_text(parse, at))
        return status;
    status = add_fact(parse, FACT_ROLE, item->type, ROLE_LINE);
    for (uint32_t child = at + 1; child < item->end && status == WEFT_OK;
         child = item_at(parse, child)->end)
        if (!is_text(item_at(parse, child)))
            status = add_fact(parse, FACT_EMBED, item_at(parse, child)->type, ROLE_NONE);
    return status;
}

// ------------------------------------------------------------------------------------------- roles

// Returns the role that a block's own members or Tiptap's names give it.
static enum role declared_role(const struct item *item)
{
    for (enum role role = ROLE_LINE; role <= ROLE_CELL; role++)
        if (span_is(item->shape, role_names[role]))
            return role;
    for (size_t i = 0; i < sizeof(known_types) / sizeof(known_types[0]); i++)
        if (rich_tree_same_type(item->type, span_of_text(known_types[i].type)))
            return known_types[i].role;
    return ROLE_NONE;
}

static enum role usual_role(const struct parse *parse, uint32_t at)
{
    const struct fact *fact = find_fact(parse, FACT_ROLE, item_at(parse, at)->type);
    enum role role = declared_role(item_at(parse, at));
    return role == ROLE_NONE && fact ? fact->role : role;
}

// Returns whether a table has only rows, and these only nodes with blocks in them. Other schemas
// use the same names for other things.
static bool is_grid(const struct parse *parse, uint32_t table)
{
    for (uint32_t row = table + 1; row < item_at(parse, table)->end;
         row = item_at(parse, row)->end) {
        if (usual_role(parse, row) != ROLE_ROW)
            return false;
        for (uint32_t cell = row + 1; cell < item_at(parse, row)->end;
             cell = item_at(parse, cell)->end)
            if (usual_role(parse, cell) != ROLE_CELL || has_text(parse, cell))
                return false;
    }
    return true;
}

static enum role role_of(const struct parse *parse, uint32_t at, enum role parent)
{
    const struct item *item = item_at(parse, at);
    enum role role = usual_role(parse, at);
    if (parent == ROLE_TABLE || parent == ROLE_ROW)
        return parent == ROLE_TABLE ? ROLE_ROW : ROLE_CELL;
    if (role == ROLE_LINE || role == ROLE_PRE || (role == ROLE_TABLE && is_grid(parse, at)))
        return role;
    if (has_text(parse, at))
        return ROLE_LINE;
    if (item->end == at + 1)
        return role == ROLE_BOX ? ROLE_BOX : ROLE_LEAF;
    if (role != ROLE_NONE && role != ROLE_LEAF)
        return ROLE_BOX;
    // A type can be both inline and a block, as an image is, so a known block beside it decides.
    for (uint32_t other = at + 1; other < item->end; other = item_at(parse, other)->end)
        if (declared_role(item_at(parse, other)) != ROLE_NONE)
            return ROLE_BOX;
    const struct item *child = item_at(parse, at + 1);
    bool inline_child = find_fact(parse, FACT_EMBED, child->type) ||
                        rich_tree_same_type(child->type, span_of_text("\"hardBreak\""));
    return inline_child ? ROLE_LINE : ROLE_BOX;
}

// ------------------------------------------------------------------------------------------ values

// Returns the bytes that have been appended to `strings` since `start`.
static struct span strings_since(const struct parse *parse, size_t start)
{
    return (struct span){parse->strings.data + start, parse->strings.size - start};
}

static enum weft_status add_value(struct weft_buffer *values, struct span key, struct span json)
{
    struct weft_rich_value value = {
        .key = key.data,
        .key_size = key.size,
        .type = WEFT_RICH_JSON,
        .json = json.data,
        .json_size = json.size,
    };
    return weft_buffer_append(values, &value, sizeof(value));
}

static enum weft_status read_attributes(struct parse *parse, struct span attrs)
{
    enum weft_status status = WEFT_OK;
    for (struct span key, json; status == WEFT_OK && json_scan_next(&attrs, &key, &json);) {
        size_t start = parse->strings.size;
        if (json_scan_unquote(&parse->strings, key) != WEFT_OK)
            return WEFT_NO_MEMORY;
        key = strings_since(parse, start);
        if (span_begins(key, span_of_text("$")))
            return refuse(parse, WEFT_MALFORMED, "the name of an attribute must not begin with $");
        status = add_value(&parse->values, key, json);
    }
    return status;
}

// Appends the attributes of a mark to `strings`, in canonical form.
static enum weft_status put_mark_value(struct parse *parse, struct span attrs)
{
    return json_scan_canonical(&parse->strings, attrs.data ? attrs : span_of_text("{}"));
}

// Appends what tells overlapping marks apart: "/" and the 32-bit FNV-1a hash of the value.
static enum weft_status put_suffix(struct weft_buffer *out, struct span value)
{
    uint8_t suffix[9] = {'/'};
    uint32_t hash = span_hash(SPAN_HASH_START, value);
    for (size_t i = sizeof(suffix) - 1; i > 0; i--, hash >>= 4)
        suffix[i] = (uint8_t)"0123456789abcdef"[hash & 0xf];
    return weft_buffer_append(out, suffix, sizeof(suffix));
}

static enum weft_status read_mark(struct parse *parse, struct span json)
{
    struct item mark;
    size_t start = parse->strings.size;
    enum weft_status status = read_item(&mark, parse, json);
    if (status != WEFT_OK)
        return status;
    status = put_mark_value(parse, mark.attrs);
    if (status != WEFT_OK)
        return status;
    struct span value = strings_since(parse, start);
    start = parse->strings.size;
    if (json_scan_unquote(&parse->strings, mark.type) != WEFT_OK ||
        (find_fact(parse, FACT_OVERLAPS, unquoted(mark.type)) &&
         put_suffix(&parse->strings, value) != WEFT_OK))
        return WEFT_NO_MEMORY;
    return add_value(&parse->marks, strings_since(parse, start), value);
}

// Turns the marks of a block into its value $marks, which is left in `scratch`.
static enum weft_status move_marks_to_value(struct parse *parse)
{
    struct weft_rich_values marks = rich_values_of(&parse->marks);
    struct weft_buffer *object = &parse->scratch;
    object->size = 0;
    parse->marks.size = 0;
    for (size_t i = 0; i < marks.count; i++)
        if (weft_buffer_append(object, i == 0 ? "{" : ",", 1) != WEFT_OK ||
            json_scan_quote(object, rich_values_key(&marks.all[i])) != WEFT_OK ||
            weft_buffer_append(object, ":", 1) != WEFT_OK ||
            weft_buffer_append(object, marks.all[i].json, marks.all[i].json_size) != WEFT_OK)
            return WEFT_NO_MEMORY;
    if (weft_buffer_append(object, "}", 1) != WEFT_OK)
        return WEFT_NO_MEMORY;
    return add_value(&parse->values, notes_word(NOTES_MARKS), span_of_buffer(object));
}

// Fills `values` and `marks` for a node.
static enum weft_status read_values(struct parse *parse, const struct item *item,
                                    enum weft_rich_node_kind kind)
{
    struct span marks = item->marks;
    parse->values.size = parse->marks.size = parse->strings.size = 0;
    // Values point into `strings`, so it must not move. The factor for marks covers their suffixes
    // and the space that quoting reserves for escapes.
    enum weft_status status = weft_buffer_reserve(
        &parse->strings, item->attrs.size + 4 * marks.size + item->text.size + 1);
    if (status == WEFT_OK)
        status = read_attributes(parse, item->attrs);
    for (struct span json; status == WEFT_OK && json_scan_next(&marks, NULL, &json);)
        status = read_mark(parse, json);
    struct weft_rich_value *values = (void *)parse->values.data;
    for (size_t i = 0; i < parse->values.size / sizeof(*values); i++)
        if (kind == WEFT_NODE_ROOT && span_is(rich_values_json(&values[i]), "null"))
            values[i].type = WEFT_RICH_NONE; // omitting it would keep it
    if (status != WEFT_OK || kind == WEFT_NODE_ROOT || kind == WEFT_NODE_TEXT)
        return status;
    if (kind != WEFT_NODE_EMBED && parse->marks.size > 0)
        status = move_marks_to_value(parse);
    if (status == WEFT_OK && kind == WEFT_NODE_EMBED && has_content(parse, item))
        status = add_value(&parse->values, notes_word(NOTES_CONTENT), notes_word(NOTES_TRUE));
    if (status != WEFT_OK)
        return status;
    return add_value(&parse->values, notes_word(NOTES_TYPE), item->type);
}

// ------------------------------------------------------------------------------------------- nodes

static enum weft_status add_node(struct parse *parse, uint32_t at, enum weft_rich_node_kind kind,
                                 enum weft_rich_shape shape, uint32_t depth)
{
    const struct item *item = item_at(parse, at);
    enum weft_status status = read_values(parse, item, kind);
    size_t start = parse->strings.size;
    if (status == WEFT_OK && kind == WEFT_NODE_TEXT)
        status = json_scan_unquote(&parse->strings, item->text);
    if (status != WEFT_OK)
        return status;
    struct weft_rich_node node = {
        .kind = kind,
        .depth = depth,
        .shape = shape,
        .values = rich_values_of(&parse->values),
        .marks = rich_values_of(&parse->marks),
        .text = strings_since(parse, start).data,
        .text_size = strings_since(parse, start).size,
    };
    status = rich_tree_add_shaped(parse->tree, &node);
    if (status == WEFT_LIMIT)
        return refuse(parse, status,
                      "blocks may be nested at most 100 deep, and an attribute or a mark may have "
                      "at most 15,000 bytes");
    if (status == WEFT_MALFORMED)
        return refuse(parse, WEFT_LIMIT, "attributes may be nested at most 100 deep");
    if (status == WEFT_INVALID)
        return refuse(parse, WEFT_MALFORMED, "a node has the same attribute or mark twice");
    return status;
}

// Adds the content of a line. That of an inline node goes between its embed and a closing one.
static enum weft_status add_inline(struct parse *parse, uint32_t parent, uint32_t depth,
                                   uint32_t nested)
{
    struct weft_rich_value type = rich_values_make(NOTES_TYPE, span_of_text(WEFT_RICH_END_TYPE));
    struct weft_rich_node end = {.kind = WEFT_NODE_EMBED, .depth = depth, .values = {&type, 1}};
    enum weft_status status = WEFT_OK;
    if (nested > WEFT_RICH_INLINE_DEPTH_MAX)
        return refuse(parse, WEFT_LIMIT, "inline nodes may be nested at most 16 deep");
    for (uint32_t at = parent + 1; at < item_at(parse, parent)->end && status == WEFT_OK;
         at = item_at(parse, at)->end) {
        status = add_node(parse, at, is_text(item_at(parse, at)) ? WEFT_NODE_TEXT : WEFT_NODE_EMBED,
                          WEFT_SHAPE_PLAIN, depth);
        if (status != WEFT_OK || !has_content(parse, item_at(parse, at)))
            continue;
        status = add_inline(parse, at, depth, nested + 1);
        if (status == WEFT_OK)
            status = rich_tree_add_shaped(parse->tree, &end);
    }
    return status;
}

static enum weft_status add_blocks(struct parse *parse, uint32_t parent, enum role outer,
                                   uint32_t depth)
{
    static const enum weft_rich_shape shapes[] = {
        [ROLE_PRE] = WEFT_SHAPE_PRE, [ROLE_LEAF] = WEFT_SHAPE_LEAF, [ROLE_TABLE] = WEFT_SHAPE_TABLE,
        [ROLE_ROW] = WEFT_SHAPE_ROW, [ROLE_CELL] = WEFT_SHAPE_CELL,
    };
    enum weft_status status = WEFT_OK;
    for (uint32_t at = parent + 1; at < item_at(parse, parent)->end && status == WEFT_OK;
         at = item_at(parse, at)->end) {
        enum role role = role_of(parse, at, outer);
        bool box = role >= ROLE_BOX;
        status = add_node(parse, at, box ? WEFT_NODE_BOX : WEFT_NODE_LINE, shapes[role], depth);
        if (status == WEFT_OK)
            status =
                box ? add_blocks(parse, at, role, depth + 1) : add_inline(parse, at, depth + 1, 0);
    }
    return status;
}

static enum weft_status add_root(struct parse *parse)
{
    struct weft_rich_node line = {.kind = WEFT_NODE_LINE, .depth = 1};
    enum weft_status status = add_node(parse, 0, WEFT_NODE_ROOT, WEFT_SHAPE_PLAIN, 0);
    if (status != WEFT_OK)
        return status;
    if (item_at(parse, 0)->end > 1 && !has_text(parse, 0))
        return add_blocks(parse, 0, ROLE_BOX, 1);
    // The top node is empty or holds text directly, as in a title field. That becomes one line.
    status = rich_tree_add_shaped(parse->tree, &line);
    if (status != WEFT_OK)
        return status;
    return add_inline(parse, 0, 2, 0);
}

static enum weft_status run(struct parse *parse, const struct weft_doc *doc, struct span json)
{
    struct weft_rich_visitor visitor = {.enter = learn_from_node, .context = parse};
    if (!json_scan_is_valid(json, JSON_SCAN_DEPTH_MAX))
        return refuse(parse, WEFT_MALFORMED, "this is not JSON, or it is nested too deeply");
    parse->budget = SCAN_BYTES + (uint64_t)SCAN_FACTOR * json.size;
    enum weft_status status = split(parse, json_scan_trim(json), 0);
    if (status != WEFT_OK)
        return status;
    if (is_text(item_at(parse, 0)) || declared_role(item_at(parse, 0)) != ROLE_NONE)
        return refuse(parse, WEFT_MALFORMED,
                      "the outermost node must be the document, such as doc");
    // A document that is too expensive to read can still be replaced.
    uint64_t work = RICH_WORK_EDIT_MAX + json.size;
    if (doc && rich_work_visit(&work, doc, &visitor) == WEFT_NO_MEMORY)
        return WEFT_NO_MEMORY;
    for (uint32_t at = 0; at < item_at(parse, 0)->end && status == WEFT_OK; at++)
        status = learn_from_item(parse, at);
    if (status != WEFT_OK)
        return status;
    sort_facts(parse);
    return add_root(parse);
}

enum weft_status weft_rich_tree_parse(const char **reason_out, struct weft_rich_tree *tree,
                                      const struct weft_doc *doc, const uint8_t *json, size_t size)
{
    struct parse parse = {.tree = tree, .reason = weft_status_text(WEFT_NO_MEMORY)};
    struct weft_buffer *buffers[] = {&parse.items, &parse.facts,   &parse.values,
                                     &parse.marks, &parse.strings, &parse.scratch};
    assert(rich_tree_count(tree) == 0);
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_init(buffers[i], &tree->nodes.allocator);
    enum weft_status status = run(&parse, doc, (struct span){json, size});
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_finish(buffers[i]);
    if (status != WEFT_OK && reason_out)
        *reason_out = parse.reason;
    return status;
}
