// SPDX-License-Identifier: MIT
#include "tests/support/rich.h"

#include <stdio.h>
#include <string.h>

#define PICK(property, array) (array)[below(property, sizeof(array) / sizeof((array)[0]))]

enum { BOXES_MAX = 512, TREE_DEPTH = 4 };

static uint64_t below(struct property *property, uint64_t bound)
{
    return random_below(&property->random, bound);
}

struct weft_rich_value rich_json_value(const char *key, const char *json)
{
    return (struct weft_rich_value){
        .key = (const uint8_t *)key,
        .key_size = strlen(key),
        .type = json ? WEFT_RICH_JSON : WEFT_RICH_NONE,
        .json = (const uint8_t *)json,
        .json_size = json ? strlen(json) : 0,
    };
}

struct weft_rich_value rich_ref_value(const char *key, struct weft_id ref)
{
    struct weft_rich_value value = rich_json_value(key, NULL);
    value.type = WEFT_RICH_REF;
    value.ref = ref;
    return value;
}

// ------------------------------------------------------------------------------------ random notes

struct boxes {
    enum weft_run_kind kind;
    struct weft_id all[BOXES_MAX];
    size_t count;
};

static bool add_box(void *context, const struct weft_rich_note *note)
{
    struct boxes *boxes = context;
    if (note->form == WEFT_NOTE_NEW && note->kind == boxes->kind)
        boxes->all[boxes->count++] = note->id;
    return boxes->count < BOXES_MAX - 1;
}

static struct weft_id random_box(struct property *property, const struct boxes *boxes)
{
    return boxes->count > 0 ? boxes->all[below(property, boxes->count)] : WEFT_ID_ROOT;
}

static struct weft_cursor random_cursor(struct property *property, const struct weft_doc *doc)
{
    struct weft_cursor cursor;
    uint64_t index = below(property, weft_doc_length(doc, WEFT_SCALARS) + 1);
    CHECK_OK(property, weft_doc_cursor_at(&cursor, doc, WEFT_SCALARS, index,
                                          (enum weft_side)below(property, 2)));
    return cursor;
}

// Returns the first "\n" or U+FFFC from a random place on, or the root.
static struct weft_id random_subject(struct property *property, const struct weft_doc *doc)
{
    struct weft_buffer text;
    struct weft_id id = WEFT_ID_ROOT;
    weft_buffer_init(&text, NULL);
    CHECK_OK(property, weft_doc_text(&text, doc));
    size_t at = below(property, text.size + 1);
    while (at < text.size && text.data[at] != '\n' && text.data[at] != 0xef)
        at++;
    if (at < text.size)
        CHECK_OK(property, weft_doc_id_at(&id, doc, WEFT_UTF8, at));
    weft_buffer_finish(&text);
    return id;
}

static size_t random_values(struct weft_rich_value *values, struct property *property,
                            const struct boxes *boxes)
{
    static const char *const choices[][6] = {
        {"$type", "\"paragraph\"", "\"heading\"", "\"listItem\"", "\"own\"", NULL},
        {"$shape", "\"pre\"", "\"leaf\"", "\"table\"", "\"row\"", "\"cell\""},
        {"$shown", "true", "true", "false", "false", NULL},
        {"$order", "1", "2", "1.5", "-3e1", "\"x\""},
        {"colspan", "1", "2", "3", "1e9", NULL},
        {"rowspan", "1", "2", "0", "null", NULL},
        {"größe", "[1,{\"a\":2}]", "\"ü\"", "7", "{}", NULL},
    };
    size_t count = 0;
    for (size_t i = 0; i < sizeof(choices) / sizeof(choices[0]); i++)
        if (below(property, i == 0 ? 2 : 5) == 0)
            values[count++] = rich_json_value(choices[i][0], choices[i][1 + below(property, 5)]);
    if (below(property, 2) == 0)
        values[count++] = rich_ref_value("$parent", random_box(property, boxes));
    if (below(property, 8) == 0)
        values[count++] = rich_ref_value("$column", random_box(property, boxes));
    return count;
}

static void write_note(struct property *property, struct weft_doc *doc,
                       struct weft_rich_writer *writer, struct boxes *boxes)
{
    static const char *const keys[] = {"bold", "link", "color", "note/1", "note/2"};
    static const char *const marks[] = {"{}", "{}", "{\"a\":1}", NULL};
    struct weft_rich_value all[9];
    struct weft_rich_values values = {all, random_values(all, property, boxes)};
    uint64_t form = below(property, 8);
    if (form == 0 && boxes->count < BOXES_MAX) {
        // A row that is shown from the start would stay after undo, since NEW always counts.
        for (size_t i = 0; i < values.count; i++)
            if (strcmp((const char *)all[i].key, "$shown") == 0)
                all[i] = rich_json_value("$shown", NULL);
        CHECK_OK(property, weft_rich_new(&boxes->all[boxes->count++], writer, values));
    } else if (form < 5) {
        struct weft_id id = form < 2 ? random_box(property, boxes) : random_subject(property, doc);
        CHECK_OK(property, weft_rich_set(writer, id, values));
    } else {
        const char *key = PICK(property, keys);
        all[0] = rich_json_value(key, PICK(property, marks));
        all[1] = rich_json_value("italic", PICK(property, marks));
        values.count = 1 + (below(property, 6) == 0);
        struct weft_cursor from = random_cursor(property, doc);
        CHECK_OK(property, weft_rich_mark(writer, from, random_cursor(property, doc), values));
    }
}

static void write_notes(struct property *property, struct weft_doc *doc)
{
    struct boxes boxes = {.kind = WEFT_RUN_NOTES};
    struct weft_rich_writer *writer;
    CHECK_OK(property, weft_rich_notes(doc, add_box, &boxes));
    CHECK_OK(property, weft_rich_writer_create(&writer, doc, WEFT_RUN_NOTES));
    for (uint64_t left = 1 + below(property, 4); left > 0; left--)
        write_note(property, doc, writer, &boxes);
    CHECK_OK(property, weft_rich_commit(writer));
    weft_rich_writer_destroy(writer);
}

static void write_comment(struct property *property, struct weft_doc *doc, uint64_t index,
                          uint64_t length)
{
    static const char *const keys[] = {"resolved", "removed", "body"};
    struct boxes boxes = {.kind = WEFT_RUN_COMMENTS};
    struct weft_rich_value value = rich_json_value("body", "\"why?\"");
    struct weft_rich_values values = {&value, 1};
    struct weft_rich_writer *writer;
    struct weft_id id;
    CHECK_OK(property, weft_rich_notes(doc, add_box, &boxes));
    uint64_t action = boxes.count > 0 ? below(property, 3) : 0;
    if (action == 0 && length > 0)
        CHECK_OK(property, weft_rich_add_comment(&id, doc, WEFT_SCALARS, index, length, values));
    if (action == 1) {
        enum weft_status status =
            weft_rich_add_reply(&id, doc, random_box(property, &boxes), values);
        CHECK(property, status == WEFT_OK || status == WEFT_NOT_FOUND, "a reply: %d", status);
    }
    if (action != 2)
        return;
    value = rich_json_value(PICK(property, keys), "true");
    CHECK_OK(property, weft_rich_writer_create(&writer, doc, WEFT_RUN_COMMENTS));
    CHECK_OK(property, weft_rich_set(writer, random_box(property, &boxes), values));
    CHECK_OK(property, weft_rich_commit(writer));
    weft_rich_writer_destroy(writer);
}

void rich_edit(struct property *property, struct weft_doc *doc)
{
    static const char *const texts[] = {"\n", "a", "\nbc ", "é😀", WEFT_RICH_EMBED, "d\n\ne"};
    uint64_t total = weft_doc_length(doc, WEFT_SCALARS);
    uint64_t index = below(property, total + 1);
    uint64_t length = below(property, (total - index < 5 ? total - index : 5) + 1);
    uint64_t action = below(property, 10);
    const char *text = PICK(property, texts);
    if (action < 3)
        CHECK_OK(property,
                 weft_doc_insert(doc, WEFT_SCALARS, index, (const uint8_t *)text, strlen(text)));
    else if (action < 4)
        CHECK_OK(property, weft_doc_delete(doc, WEFT_SCALARS, index, length));
    else if (action < 5)
        write_comment(property, doc, index, length);
    else
        write_notes(property, doc);
}

// ------------------------------------------------------------------------------------ random trees

struct growing {
    struct property *property;
    struct weft_rich_tree *tree;
};

static void add_node(const struct growing *growing, enum weft_rich_node_kind kind, uint32_t depth,
                     const char *type, const char *shape)
{
    static const char *const words[] = {"one", " two", "é😀 ", "three four"};
    static const char *const marks[] = {"{}", "{\"a\":1}"};
    struct property *property = growing->property;
    struct weft_rich_value values[3];
    struct weft_rich_value mark[2];
    const char *text = PICK(property, words);
    struct weft_rich_node node = {
        .kind = kind,
        .depth = depth,
        .values = {values, 0},
        .marks = {mark, 0},
        .text = (const uint8_t *)text,
        .text_size = strlen(text),
    };
    values[node.values.count++] = rich_json_value("$type", type);
    values[node.values.count++] = rich_json_value("$shape", shape);
    if (below(property, 4) == 0)
        values[node.values.count++] = rich_json_value("level", below(property, 2) ? "1" : "2");
    if (below(property, 3) == 0)
        mark[node.marks.count++] = rich_json_value("bold", "{}");
    if (below(property, 5) == 0)
        mark[node.marks.count++] = rich_json_value("link", PICK(property, marks));
    CHECK_OK(property, weft_rich_tree_add(growing->tree, &node));
}

static void add_blocks(const struct growing *growing, uint32_t depth, uint64_t count);

static void add_table(const struct growing *growing, uint32_t depth)
{
    uint64_t width = 1 + below(growing->property, 3);
    add_node(growing, WEFT_NODE_BOX, depth, "\"table\"", "\"table\"");
    for (uint64_t rows = 1 + below(growing->property, 3); rows > 0; rows--) {
        add_node(growing, WEFT_NODE_BOX, depth + 1, "\"tableRow\"", "\"row\"");
        for (uint64_t x = 0; x < width; x++) {
            add_node(growing, WEFT_NODE_BOX, depth + 2, "\"tableCell\"", "\"cell\"");
            add_blocks(growing, depth + 3, below(growing->property, 3));
        }
    }
}

static void add_blocks(const struct growing *growing, uint32_t depth, uint64_t count)
{
    static const char *const boxes[] = {"\"bulletList\"", "\"listItem\""};
    static const char *const lines[] = {"\"paragraph\"", "\"paragraph\"", "\"heading\""};
    struct property *property = growing->property;
    for (; count > 0; count--) {
        uint64_t choice = below(property, depth > TREE_DEPTH ? 6 : 9);
        if (choice == 8) {
            add_table(growing, depth);
        } else if (choice >= 6) {
            add_node(growing, WEFT_NODE_BOX, depth, PICK(property, boxes), NULL);
            add_blocks(growing, depth + 1, below(property, 3));
        } else if (choice == 5) {
            add_node(growing, WEFT_NODE_LINE, depth, "\"horizontalRule\"", "\"leaf\"");
        } else {
            add_node(growing, WEFT_NODE_LINE, depth, PICK(property, lines), NULL);
            for (uint64_t left = below(property, 4); left > 0; left--)
                add_node(growing, below(property, 6) == 0 ? WEFT_NODE_EMBED : WEFT_NODE_TEXT,
                         depth + 1, "\"hardBreak\"", NULL);
        }
    }
}

struct weft_rich_tree *rich_random_tree(struct property *property)
{
    struct growing growing = {.property = property};
    CHECK_OK(property, weft_rich_tree_create(&growing.tree, NULL));
    CHECK_OK(property,
             weft_rich_tree_add(growing.tree, &(struct weft_rich_node){.kind = WEFT_NODE_ROOT}));
    add_blocks(&growing, 1, 1 + below(property, 5));
    return growing.tree;
}

// ----------------------------------------------------------------------------------------- reading

static enum weft_status copy_node(void *context, const struct weft_rich_node *node)
{
    return weft_rich_tree_add(context, node);
}

struct weft_rich_tree *rich_document_tree(const struct property *property,
                                          const struct weft_doc *doc)
{
    struct weft_rich_tree *tree;
    CHECK_OK(property, weft_rich_tree_create(&tree, NULL));
    struct weft_rich_visitor visitor = {.enter = copy_node, .context = tree};
    CHECK_OK(property, weft_rich_visit(doc, WEFT_SCALARS, 0, UINT64_MAX, &visitor));
    return tree;
}

struct weft_buffer rich_document_json(const struct property *property, const struct weft_doc *doc)
{
    struct weft_buffer json;
    weft_buffer_init(&json, NULL);
    CHECK_OK(property, weft_rich_json(&json, doc));
    CHECK_OK(property, weft_buffer_append(&json, "", 1));
    return json;
}

static bool print_comment(void *context, const struct weft_rich_comment *comment)
{
    const struct weft_rich_value *body = weft_rich_values_find(comment->values, "body");
    char line[200];
    int size = snprintf(line, sizeof(line), "%s %d+%d%s %.*s\n",
                        comment->thread.agent == 0 ? "thread" : "reply", (int)comment->index,
                        (int)comment->length, comment->resolved ? " resolved" : "",
                        body ? (int)body->json_size : 0, body ? (const char *)body->json : "");
    return weft_buffer_append(context, line, (size_t)size) == WEFT_OK;
}

static bool print_comment_end(void *context, const struct weft_rich_comment *comment)
{
    struct weft_rich_comment end = *comment;
    end.index += end.length;
    end.length = 0;
    return print_comment(context, &end);
}

static struct weft_buffer print_comments(const struct property *property,
                                         const struct weft_doc *doc,
                                         bool (*print)(void *, const struct weft_rich_comment *))
{
    struct weft_buffer text;
    weft_buffer_init(&text, NULL);
    CHECK_OK(property, weft_rich_comments(doc, WEFT_SCALARS, print, &text));
    CHECK_OK(property, weft_buffer_append(&text, "", 1));
    return text;
}

struct weft_buffer rich_document_comments(const struct property *property,
                                          const struct weft_doc *doc)
{
    return print_comments(property, doc, print_comment);
}

struct weft_buffer rich_document_comment_ends(const struct property *property,
                                              const struct weft_doc *doc)
{
    return print_comments(property, doc, print_comment_end);
}

void rich_check_same(const struct property *property, struct weft_buffer found,
                     const struct weft_buffer *wanted, const char *what)
{
    size_t at = 0;
    while (found.data[at] != 0 && found.data[at] == wanted->data[at])
        at++;
    size_t start = at > 150 ? at - 150 : 0;
    CHECK(property, found.data[at] == wanted->data[at], "%s:\n%.300s\ninstead of\n%.300s", what,
          (const char *)found.data + start, (const char *)wanted->data + start);
    weft_buffer_finish(&found);
}
