// SPDX-License-Identifier: MIT
// Parses GitHub Flavored Markdown with cmark-gfm, and converts the result to a tree.
//
// cmark-gfm aborts if memory runs out, and needs quadratic time for some input. So it runs in a
// sandbox, which jumps out of the parser and frees its memory when one of three limits is reached:
//
//   bytes allocated    bounds memory, and the work on tables
//   depth of blocks    bounds the work for each line
//   inline work        the size of each paragraph times its delimiters; checked between the two
//                      passes, when the blocks are known but their text has not been parsed
#include <setjmp.h>
#include <stdalign.h>
#include <stdio.h>
#include <string.h>

#include <cmark-gfm-core-extensions.h>
#include <cmark-gfm.h>

#include "base/json_scan.h"
#include "base/list.h"
#include "base/spans.h"
#include "node/formats/impl.h"

#define ALLOCATED_BYTES_MAX (96U << 20) // in total; ordinary text needs 10 to 30 times its size
#define INLINE_WORK_MAX 400000000U      // a paragraph of 100 KB may have 4,000 delimiters
#define BLOCK_DEPTH_MAX (WEFT_RICH_DEPTH_MAX - 2) // leaves room for a table's row and cell

// ----------------------------------------------------------------------------------------- sandbox

/// Precedes each allocation of the parser.
struct allocation {
    alignas(max_align_t) struct list_node link;
    size_t size; // including this header
};

struct sandbox {
    const struct weft_allocator *allocator;
    struct list allocations;
    size_t allocated_bytes;
    cmark_node *root; // of the blocks that the first pass has found
    jmp_buf exit;
    enum weft_status status;
    const char *problem;
};

// The library passes no context to its allocator.
static _Thread_local struct sandbox *active_sandbox;

static _Noreturn void stop(enum weft_status status, const char *problem)
{
    active_sandbox->status = status;
    active_sandbox->problem = problem;
    longjmp(active_sandbox->exit, 1);
}

static void release(struct sandbox *sandbox, struct allocation *allocation)
{
    list_remove(&sandbox->allocations, &allocation->link);
    sandbox->allocator->resize(sandbox->allocator->context, allocation, allocation->size, 0);
}

static void sandbox_free(void *bytes)
{
    if (bytes)
        release(active_sandbox, (struct allocation *)bytes - 1);
}

static void *sandbox_calloc(size_t count, size_t size)
{
    struct sandbox *sandbox = active_sandbox;
    if (size > 0 && count > (ALLOCATED_BYTES_MAX - sandbox->allocated_bytes) / size)
        stop(WEFT_LIMIT, "this Markdown has too many elements, or a table with too many cells");
    sandbox->allocated_bytes += count * size;
    size_t total = sizeof(struct allocation) + count * size;
    struct allocation *allocation =
        sandbox->allocator->resize(sandbox->allocator->context, NULL, 0, total);
    if (!allocation)
        stop(WEFT_NO_MEMORY, NULL);
    memset(allocation, 0, total);
    allocation->size = total;
    list_append(&sandbox->allocations, &allocation->link);
    return allocation + 1;
}

static void *sandbox_realloc(void *old, size_t size)
{
    void *bytes = sandbox_calloc(1, size);
    if (old) {
        size_t old_size = ((struct allocation *)old)[-1].size - sizeof(struct allocation);
        memcpy(bytes, old, old_size < size ? old_size : size);
        sandbox_free(old);
    }
    return bytes;
}

/// An extension that opens no blocks. The parser calls it for each line, with the innermost block.
static cmark_node *watch_line(cmark_syntax_extension *self, int indented, cmark_parser *parser,
                              cmark_node *block, unsigned char *line, int size)
{
    (void)self, (void)indented, (void)parser, (void)line, (void)size;
    for (uint32_t depth = 0; cmark_node_parent(block); depth++) {
        if (depth == BLOCK_DEPTH_MAX)
            stop(WEFT_LIMIT, "lists and quotes are nested too deeply");
        block = cmark_node_parent(block);
    }
    active_sandbox->root = block;
    return NULL;
}

static void check_inline_work(cmark_node *root)
{
    static const bool is_delimiter[256] = {['['] = true, [']'] = true, ['<'] = true, ['*'] = true,
                                           ['_'] = true, ['~'] = true, ['`'] = true};
    uint64_t work = 0;
    cmark_iter *blocks = cmark_iter_new(root);
    for (cmark_event_type event; (event = cmark_iter_next(blocks)) != CMARK_EVENT_DONE;) {
        cmark_node *block = cmark_iter_get_node(blocks);
        if (event != CMARK_EVENT_ENTER || cmark_node_get_type(block) == CMARK_NODE_CODE_BLOCK)
            continue;
        const char *text = cmark_node_get_string_content(block);
        uint64_t delimiters = 0;
        for (const char *at = text; *at != '\0'; at++)
            if (*at == '\\' && at[1] != '\0')
                at++; // an escaped character
            else
                delimiters += is_delimiter[(uint8_t)*at];
        work += delimiters * strlen(text);
        if (work > INLINE_WORK_MAX)
            stop(WEFT_LIMIT, "a paragraph has too many brackets, asterisks or other delimiters");
    }
    cmark_iter_free(blocks);
}

/// @return The document, in the sandbox's memory; NULL if the sandbox stopped the parser.
static cmark_node *parse(struct sandbox *sandbox, cmark_syntax_extension *watcher,
                         struct span markdown)
{
    static const char *const extensions[] = {"table", "strikethrough"};
    static cmark_mem memory = {sandbox_calloc, sandbox_realloc, sandbox_free};
    if (setjmp(sandbox->exit))
        return NULL;
    cmark_parser *parser = cmark_parser_new_with_mem(CMARK_OPT_DEFAULT, &memory);
    cmark_parser_attach_syntax_extension(parser, watcher);
    for (size_t i = 0; i < sizeof(extensions) / sizeof(extensions[0]); i++)
        cmark_parser_attach_syntax_extension(parser, cmark_find_syntax_extension(extensions[i]));
    cmark_parser_feed(parser, "\n", 1); // so that watch_line() is called, and finds the root
    cmark_parser_feed(parser, (const char *)markdown.data, markdown.size);
    if (markdown.size > 0 && markdown.data[markdown.size - 1] != '\n')
        cmark_parser_feed(parser, "\n", 1);
    check_inline_work(sandbox->root);
    return cmark_parser_finish(parser);
}

// ------------------------------------------------------------------------------------------ values

#define VALUES_MAX 5 // on one node

/// The values of a node, or the marks of a text.
struct values {
    struct weft_rich_value all[VALUES_MAX];
    size_t ends[VALUES_MAX]; // of their JSON
    size_t count;
    struct weft_buffer json;
    bool failed;
};

struct converter {
    struct weft_rich_tree *tree;
    enum weft_status status;
    struct values values;
    struct values marks;
    struct weft_buffer text;         // a description of an image
    uint32_t open_marks[MARK_OTHER]; // how many nodes of each kind are around the current one
    cmark_node *link;                // the innermost of those, or NULL
    size_t skipped;                  // bytes of the next text that are a task's checkbox
};

static void add_json(struct values *values, struct span json)
{
    values->failed |= weft_buffer_append(&values->json, json.data, json.size) != WEFT_OK;
    values->ends[values->count - 1] = values->json.size;
}

static void add_string(struct values *values, struct span text)
{
    values->failed |= json_scan_quote(&values->json, text) != WEFT_OK;
    values->ends[values->count - 1] = values->json.size;
}

/// Adds a value. add_json() and add_string() continue its JSON.
static void set_json(struct values *values, const char *key, const char *json)
{
    values->all[values->count++] = (struct weft_rich_value){
        .key = (const uint8_t *)key, .key_size = strlen(key), .type = WEFT_RICH_JSON};
    add_json(values, span_of_text(json));
}

/// Adds a string, unless it is empty.
static void set_string(struct values *values, const char *key, struct span text)
{
    if (text.size > 0) {
        set_json(values, key, "");
        add_string(values, text);
    }
}

static void set_number(struct values *values, const char *key, int number)
{
    char json[16];
    snprintf(json, sizeof(json), "%d", number);
    set_json(values, key, json);
}

/// Returns the values and starts over. They are valid until the next one is added.
static struct weft_rich_values take(struct values *values)
{
    struct weft_rich_values result = {values->all, values->count};
    for (size_t i = 0, start = 0; i < values->count; start = values->ends[i++]) {
        values->all[i].json = values->json.data + start;
        values->all[i].json_size = values->ends[i] - start;
    }
    values->count = 0;
    values->json.size = 0;
    return result;
}

/// Adds a node with the values and marks that were set since the last one.
static void add(struct converter *converter, enum weft_rich_node_kind kind, uint32_t depth,
                struct span text)
{
    if (converter->values.failed || converter->marks.failed)
        converter->status = WEFT_NO_MEMORY;
    struct weft_rich_node node = {.kind = kind,
                                  .depth = depth,
                                  .values = take(&converter->values),
                                  .marks = take(&converter->marks),
                                  .text = text.data,
                                  .text_size = text.size};
    if (converter->status == WEFT_OK)
        converter->status = weft_rich_tree_add(converter->tree, &node);
    if (converter->status == WEFT_OK && tree_is_too_large(converter->tree))
        stop(WEFT_LIMIT, TREE_TOO_LARGE);
}

static void add_typed(struct converter *converter, enum weft_rich_node_kind kind, uint32_t depth,
                      enum node_type type)
{
    set_json(&converter->values, "$type", vocabulary_type_json(type));
    add(converter, kind, depth, (struct span){0});
}

// ------------------------------------------------------------------------------------------ inline

static bool is_a(cmark_node *node, const char *type)
{
    return strcmp(cmark_node_get_type_string(node), type) == 0;
}

static void set_marks(struct converter *converter)
{
    static const char *const names[MARK_OTHER] = {[MARK_BOLD] = "bold",
                                                  [MARK_ITALIC] = "italic",
                                                  [MARK_STRIKE] = "strike",
                                                  [MARK_UNDERLINE] = "underline",
                                                  [MARK_CODE] = "code"};
    struct values *marks = &converter->marks;
    for (enum mark_type type = MARK_BOLD; type < MARK_OTHER; type++)
        if (converter->open_marks[type] > 0)
            set_json(marks, names[type], "{}");
    if (!converter->link)
        return;
    struct span title = span_of_text(cmark_node_get_title(converter->link));
    set_json(marks, "link", "{\"href\":");
    add_string(marks, span_of_text(cmark_node_get_url(converter->link)));
    if (title.size > 0) {
        add_json(marks, span_of_text(",\"title\":"));
        add_string(marks, title);
    }
    add_json(marks, span_of_text("}"));
}

static void add_break(struct converter *converter, uint32_t depth)
{
    set_marks(converter);
    add_typed(converter, WEFT_NODE_EMBED, depth, TYPE_HARD_BREAK);
}

/// Adds text, with a hard break for each line end in it.
static void add_text(struct converter *converter, uint32_t depth, struct span text)
{
    while (text.size > 0 && converter->status == WEFT_OK) {
        size_t size = text.size;
        struct span line = span_split(&text, '\n');
        if (line.size > 0) {
            set_marks(converter);
            add(converter, WEFT_NODE_TEXT, depth, line);
        }
        if (line.size < size)
            add_break(converter, depth);
    }
}

/// Returns the next node below `root` in document order; NULL after the last one. cmark's iterator
/// would allocate memory, which needs the sandbox.
static cmark_node *next_below(cmark_node *root, cmark_node *node)
{
    if (cmark_node_first_child(node))
        return cmark_node_first_child(node);
    while (node != root && !cmark_node_next(node))
        node = cmark_node_parent(node);
    return node == root ? NULL : cmark_node_next(node);
}

static void add_image(struct converter *converter, uint32_t depth, cmark_node *image)
{
    converter->text.size = 0;
    for (cmark_node *node = image; (node = next_below(image, node));) {
        const char *text = is_a(node, "softbreak") ? " " : cmark_node_get_literal(node);
        if (text && weft_buffer_append(&converter->text, text, strlen(text)))
            converter->status = WEFT_NO_MEMORY;
    }
    set_string(&converter->values, "alt", span_of_buffer(&converter->text));
    set_string(&converter->values, "src",
               vocabulary_url_without_name(span_of_text(cmark_node_get_url(image))));
    set_string(&converter->values, "title", span_of_text(cmark_node_get_title(image)));
    set_marks(converter);
    add_typed(converter, WEFT_NODE_EMBED, depth, TYPE_IMAGE);
}

/// Notes that a node begins (`step` 1) or ends (-1), if it stands for a mark.
static void count_mark(struct converter *converter, cmark_node *node, int step)
{
    enum mark_type type = is_a(node, "strong")          ? MARK_BOLD
                          : is_a(node, "emph")          ? MARK_ITALIC
                          : is_a(node, "strikethrough") ? MARK_STRIKE
                          : is_a(node, "code")          ? MARK_CODE
                                                        : MARK_OTHER;
    if (type != MARK_OTHER)
        converter->open_marks[type] += (uint32_t)step;
    else if (is_a(node, "link") && (!converter->link || converter->link == node))
        converter->link = step > 0 ? node : NULL;
}

/// Adds what a node contributes by itself. A table cell or a heading is a single line of Markdown,
/// so a <br> in it is a hard break. Any other HTML is text.
static void add_leaf(struct converter *converter, uint32_t depth, cmark_node *node, bool one_line)
{
    const char *literal = cmark_node_get_literal(node);
    bool is_br = one_line && is_a(node, "html_inline") &&
                 (strcmp(literal, "<br>") == 0 || strcmp(literal, "<br/>") == 0 ||
                  strcmp(literal, "<br />") == 0);
    if (is_a(node, "html_inline") && strcmp(literal, MARKDOWN_SEPARATOR) == 0)
        return;
    if (is_a(node, "image"))
        add_image(converter, depth, node);
    else if (is_a(node, "linebreak") || is_br)
        add_break(converter, depth);
    else if (is_a(node, "softbreak"))
        add_text(converter, depth, span_of_text(" "));
    else if (literal)
        add_text(converter, depth, span_of_text(literal + converter->skipped));
    converter->skipped = 0;
}

/// Adds the inline content of a block. Emphasis can be nested without limit, so this is a loop.
static void add_inline(struct converter *converter, uint32_t depth, cmark_node *block)
{
    cmark_node *node = cmark_node_first_child(block);
    while (node && converter->status == WEFT_OK) {
        count_mark(converter, node, 1);
        add_leaf(converter, depth, node, !is_a(block, "paragraph"));
        if (cmark_node_first_child(node) && !is_a(node, "image")) {
            node = cmark_node_first_child(node);
            continue;
        }
        count_mark(converter, node, -1);
        while (!cmark_node_next(node) && cmark_node_parent(node) != block) {
            node = cmark_node_parent(node);
            count_mark(converter, node, -1);
        }
        node = cmark_node_next(node);
    }
}

// ------------------------------------------------------------------------------------------ blocks

static void add_blocks(struct converter *converter, uint32_t depth, cmark_node *parent);

static struct span without_line_end(const char *literal)
{
    struct span text = span_of_text(literal);
    text.size -= text.size > 0 && text.data[text.size - 1] == '\n';
    return text;
}

static void add_code_block(struct converter *converter, uint32_t depth, cmark_node *block)
{
    const char *info = cmark_node_get_fence_info(block);
    struct span code = without_line_end(cmark_node_get_literal(block));
    set_json(&converter->values, "$shape", "\"pre\"");
    set_string(&converter->values, "language",
               (struct span){(const uint8_t *)info, strcspn(info, " \t")});
    add_typed(converter, WEFT_NODE_LINE, depth, TYPE_CODE_BLOCK);
    if (code.size > 0)
        add(converter, WEFT_NODE_TEXT, depth + 1, code);
}

/// Returns the text of an item if it begins with a checkbox, otherwise NULL. cmark-gfm's extension
/// for this misses tasks in quotes, and checks an open task if its line contains "[x]" anywhere.
static const char *find_task(cmark_node *item)
{
    cmark_node *block = cmark_node_first_child(item);
    cmark_node *first = block && is_a(block, "paragraph") ? cmark_node_first_child(block) : NULL;
    if (!first || !is_a(first, "text"))
        return NULL;
    const char *source = cmark_node_get_string_content(block); // with its escapes
    const char *text = cmark_node_get_literal(first);
    bool is_task = strlen(text) >= 3 && strncmp(source, text, 3) == 0 && text[0] == '[' &&
                   strchr(" xX", text[1]) && text[2] == ']' && strchr(" \t\n", source[3]);
    return is_task ? text : NULL;
}

/// Returns the size of a checkbox with the spaces after it, except those written as references.
static size_t measure_checkbox(cmark_node *paragraph, const char *text)
{
    const char *source = cmark_node_get_string_content(paragraph);
    size_t size = 3;
    while (text[size] == source[size] && (text[size] == ' ' || text[size] == '\t'))
        size++;
    return size;
}

/// Adds a list. Editors have a list type for tasks, so a list with both kinds of items is split.
static void add_list(struct converter *converter, uint32_t depth, cmark_node *list)
{
    bool ordered = cmark_node_get_list_type(list) == CMARK_ORDERED_LIST;
    int number = cmark_node_get_list_start(list);
    enum node_type current = TYPE_OTHER;
    for (cmark_node *item = cmark_node_first_child(list); item; item = cmark_node_next(item)) {
        const char *task = find_task(item);
        enum node_type type = task      ? TYPE_TASK_LIST
                              : ordered ? TYPE_ORDERED_LIST
                                        : TYPE_BULLET_LIST;
        if (type != current && type == TYPE_ORDERED_LIST)
            set_number(&converter->values, "start", number);
        if (type != current)
            add_typed(converter, WEFT_NODE_BOX, depth, type);
        current = type;
        number++;
        if (task) {
            set_json(&converter->values, "checked", task[1] == ' ' ? "false" : "true");
            converter->skipped = measure_checkbox(cmark_node_first_child(item), task);
        }
        add_typed(converter, WEFT_NODE_BOX, depth + 1, task ? TYPE_TASK_ITEM : TYPE_LIST_ITEM);
        add_blocks(converter, depth + 2, item);
    }
}

static void add_table(struct converter *converter, uint32_t depth, cmark_node *table)
{
    const uint8_t *alignments = cmark_gfm_extensions_get_table_alignments(table);
    size_t columns = cmark_gfm_extensions_get_table_columns(table);
    set_json(&converter->values, "$shape", "\"table\"");
    add_typed(converter, WEFT_NODE_BOX, depth, TYPE_TABLE);
    for (cmark_node *row = cmark_node_first_child(table); row; row = cmark_node_next(row)) {
        bool header = cmark_gfm_extensions_get_table_row_is_header(row);
        set_json(&converter->values, "$shape", "\"row\"");
        add_typed(converter, WEFT_NODE_BOX, depth + 1, TYPE_ROW);
        cmark_node *cell = cmark_node_first_child(row);
        for (size_t i = 0; cell && i < columns; i++, cell = cmark_node_next(cell)) {
            set_json(&converter->values, "$shape", "\"cell\"");
            set_string(&converter->values, "align",
                       span_of_text(alignments[i] == 'l'   ? "left"
                                    : alignments[i] == 'c' ? "center"
                                    : alignments[i] == 'r' ? "right"
                                                           : ""));
            add_typed(converter, WEFT_NODE_BOX, depth + 2, header ? TYPE_HEADER_CELL : TYPE_CELL);
            add_typed(converter, WEFT_NODE_LINE, depth + 3, TYPE_PARAGRAPH);
            add_inline(converter, depth + 4, cell);
        }
    }
}

static void add_block(struct converter *converter, uint32_t depth, cmark_node *block)
{
    if (is_a(block, "block_quote")) {
        add_typed(converter, WEFT_NODE_BOX, depth, TYPE_QUOTE);
        add_blocks(converter, depth + 1, block);
    } else if (is_a(block, "list")) {
        add_list(converter, depth, block);
    } else if (is_a(block, "table")) {
        add_table(converter, depth, block);
    } else if (is_a(block, "code_block")) {
        add_code_block(converter, depth, block);
    } else if (is_a(block, "thematic_break")) {
        set_json(&converter->values, "$shape", "\"leaf\"");
        add_typed(converter, WEFT_NODE_LINE, depth, TYPE_RULE);
    } else if (is_a(block, "heading")) {
        set_number(&converter->values, "level", cmark_node_get_heading_level(block));
        add_typed(converter, WEFT_NODE_LINE, depth, TYPE_HEADING);
        add_inline(converter, depth + 1, block);
    } else if (is_a(block, "html_block")) {
        add_typed(converter, WEFT_NODE_LINE, depth, TYPE_PARAGRAPH);
        add_text(converter, depth + 1, without_line_end(cmark_node_get_literal(block)));
    } else {
        add_typed(converter, WEFT_NODE_LINE, depth, TYPE_PARAGRAPH);
        add_inline(converter, depth + 1, block);
    }
}

/// Adds the blocks in a block. The tree refuses boxes that are too deep, which ends the recursion.
static void add_blocks(struct converter *converter, uint32_t depth, cmark_node *parent)
{
    cmark_node *block = cmark_node_first_child(parent);
    if (!block)
        add_typed(converter, WEFT_NODE_LINE, depth, TYPE_PARAGRAPH);
    for (; block && converter->status == WEFT_OK; block = cmark_node_next(block))
        add_block(converter, depth, block);
}

static void convert(struct sandbox *sandbox, struct converter *converter, cmark_node *document)
{
    // Reading a node's text may allocate memory, so the sandbox can still jump.
    if (setjmp(sandbox->exit))
        return;
    add(converter, WEFT_NODE_ROOT, 0, (struct span){0});
    add_blocks(converter, 1, document);
    sandbox->status = converter->status;
    sandbox->problem = "blocks are nested too deeply, or a link is longer than 15,000 bytes";
}

enum weft_status markdown_read(const char **problem_out, struct weft_rich_tree *tree,
                               struct span markdown, const struct weft_allocator *allocator)
{
    if (markdown.size > MARKDOWN_BYTES_MAX) {
        *problem_out = "Markdown may have at most 2 MiB; JSON may have 8 MiB";
        return WEFT_LIMIT;
    }
    if (span_begins(markdown, span_of_text("\xef\xbb\xbf"))) // a byte order mark
        markdown = (struct span){markdown.data + 3, markdown.size - 3};
    struct sandbox sandbox = {.allocator = allocator};
    struct converter converter = {.tree = tree};
    struct weft_buffer *buffers[] = {&converter.values.json, &converter.marks.json,
                                     &converter.text};
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_init(buffers[i], allocator);
    cmark_gfm_core_extensions_ensure_registered();
    cmark_syntax_extension *watcher = cmark_syntax_extension_new("depth");
    cmark_syntax_extension_set_open_block_func(watcher, watch_line);

    active_sandbox = &sandbox;
    cmark_node *document = parse(&sandbox, watcher, markdown);
    if (document)
        convert(&sandbox, &converter, document);
    active_sandbox = NULL;

    while (!list_is_empty(&sandbox.allocations))
        release(&sandbox, LIST_ITEM(sandbox.allocations.first, struct allocation, link));
    cmark_syntax_extension_free(cmark_get_default_mem_allocator(), watcher);
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_finish(buffers[i]);
    if (sandbox.status == WEFT_LIMIT)
        *problem_out = sandbox.problem;
    return sandbox.status;
}
