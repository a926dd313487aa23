// SPDX-License-Identifier: MIT
// Builds trees in memory, and compares them.
#include "rich/rich_tree.h"

#include <assert.h>
#include <stdalign.h>

#include "base/json_scan.h"
#include "base/memory.h"
#include "base/utf8.h"
#include "rich/rich_index.h"
#include "rich/rich_values.h"

enum { CHUNK_BYTES = 16384, TEXT_BYTES_MAX = INT32_MAX };

uint32_t rich_tree_span(struct span json)
{
    int64_t span = json_scan_scaled(json_scan_number(json), 0);
    return span < 1 ? 1 : span > INT32_MAX ? INT32_MAX : (uint32_t)span;
}

struct span rich_tree_shape_json(enum weft_rich_shape shape)
{
    if (shape == WEFT_SHAPE_PLAIN)
        return (struct span){NULL, 0};
    return notes_word(NOTES_SHAPE_FIRST + (uint32_t)(shape - WEFT_SHAPE_PRE));
}

// Returns the next character of a name in lower case, without underscores; -1 at its end.
static int next_letter(struct span name, size_t *at)
{
    while (*at < name.size && name.data[*at] == '_')
        ++*at;
    if (*at == name.size)
        return -1;
    uint8_t byte = name.data[(*at)++];
    return byte >= 'A' && byte <= 'Z' ? byte - 'A' + 'a' : byte;
}

bool rich_tree_same_type(struct span a, struct span b)
{
    for (size_t i = 0, j = 0;;) {
        int letter = next_letter(a, &i);
        if (letter != next_letter(b, &j))
            return false;
        if (letter < 0)
            return true;
    }
}

// ---------------------------------------------------------------------------------------- building

enum weft_status weft_rich_tree_create(struct weft_rich_tree **tree_out,
                                       const struct weft_allocator *allocator)
{
    struct weft_buffer empty;
    weft_buffer_init(&empty, allocator);
    struct weft_rich_tree *tree = memory_alloc(&empty.allocator, sizeof(*tree));
    if (!tree)
        return WEFT_NO_MEMORY;
    *tree = (struct weft_rich_tree){empty, empty, empty, empty, empty, 0, false, false};
    *tree_out = tree;
    return WEFT_OK;
}

void weft_rich_tree_destroy(struct weft_rich_tree *tree)
{
    if (!tree)
        return;
    struct weft_allocator allocator = tree->nodes.allocator;
    struct weft_buffer *chunks = (void *)tree->chunks.data;
    for (size_t i = 0; i < tree->chunks.size / sizeof(*chunks); i++)
        weft_buffer_finish(&chunks[i]);
    weft_buffer_finish(&tree->written);
    weft_buffer_finish(&tree->sorted);
    weft_buffer_finish(&tree->chunks);
    weft_buffer_finish(&tree->text);
    weft_buffer_finish(&tree->nodes);
    memory_free(&allocator, tree, sizeof(*tree));
}

// Copies bytes to a place that never moves, aligned for any type. Returns NULL if memory runs out.
static const void *store(struct weft_rich_tree *tree, const void *bytes, size_t size)
{
    struct weft_buffer *chunks = (void *)tree->chunks.data;
    size_t count = tree->chunks.size / sizeof(*chunks);
    size_t padded = (size / alignof(uint64_t) + 1) * alignof(uint64_t);
    if (count == 0 || chunks[count - 1].capacity - chunks[count - 1].size < padded) {
        struct weft_buffer chunk;
        weft_buffer_init(&chunk, &tree->chunks.allocator);
        if (weft_buffer_reserve(&chunk, padded > CHUNK_BYTES ? padded : CHUNK_BYTES) != WEFT_OK ||
            weft_buffer_append(&tree->chunks, &chunk, sizeof(chunk)) != WEFT_OK) {
            weft_buffer_finish(&chunk);
            return NULL;
        }
        chunks = (void *)tree->chunks.data;
        count++;
    }
    uint8_t *place = chunks[count - 1].data + chunks[count - 1].size;
    chunks[count - 1].size += padded;
    tree->stored_bytes += padded;
    return size > 0 ? memcpy(place, bytes, size) : place;
}

// Returns whether a tree holds a value. References only make sense within one document.
static bool is_content(const struct weft_rich_value *value, enum weft_rich_node_kind kind)
{
    if (value->type == WEFT_RICH_REF || (value->type == WEFT_RICH_NONE && kind != WEFT_NODE_ROOT))
        return false;
    if (kind == WEFT_NODE_TEXT || !rich_values_is_reserved(value))
        return true;
    uint32_t word = notes_find_word(rich_values_key(value));
    return word < NOTES_PARENT || (word > NOTES_COLUMN && word != NOTES_GONE);
}

static enum weft_status store_value(struct weft_rich_tree *tree, struct weft_rich_value *value)
{
    struct span json = value->type == WEFT_RICH_JSON ? rich_values_json(value) : (struct span){0};
    if (json.data && !tree->takes_canonical) {
        tree->written.size = 0;
        if (json_scan_canonical(&tree->written, json) != WEFT_OK)
            return WEFT_NO_MEMORY;
        json = span_of_buffer(&tree->written);
    }
    value->key = store(tree, value->key, value->key_size);
    value->json = store(tree, json.data, json.size);
    value->json_size = json.size;
    if (!value->key || !value->json)
        return WEFT_NO_MEMORY;
    return rich_values_fit((struct weft_rich_values){value, 1}) ? WEFT_OK : WEFT_LIMIT;
}

// Replaces the values of a node with a checked, sorted and canonical copy. Marks are passed with
// the kind WEFT_NODE_TEXT.
static enum weft_status store_values(struct weft_rich_tree *tree, struct weft_rich_values *values,
                                     enum weft_rich_node_kind kind)
{
    struct weft_rich_value paragraph = rich_values_make(NOTES_TYPE, notes_word(NOTES_PARAGRAPH));
    enum weft_status status = WEFT_OK;
    tree->sorted.size = 0;
    for (size_t i = 0; i < values->count && status == WEFT_OK; i++)
        if (is_content(&values->all[i], kind))
            status = weft_buffer_append(&tree->sorted, &values->all[i], sizeof(values->all[i]));
    if (status == WEFT_OK && kind == WEFT_NODE_LINE &&
        !weft_rich_values_find(rich_values_of(&tree->sorted), "$type"))
        status = weft_buffer_append(&tree->sorted, &paragraph, sizeof(paragraph));
    if (status != WEFT_OK)
        return status;
    rich_values_sort(&tree->sorted, 0);
    *values = rich_values_of(&tree->sorted);
    status = rich_values_check(*values);
    for (size_t i = 0; i < values->count && status == WEFT_OK; i++)
        status = store_value(tree, (struct weft_rich_value *)(void *)tree->sorted.data + i);
    if (status != WEFT_OK)
        return status;
    values->all = values->count > 0 ? store(tree, tree->sorted.data, tree->sorted.size) : NULL;
    if (values->count > 0 && !values->all)
        return WEFT_NO_MEMORY;
    struct span type = rich_values_get(*values, NOTES_TYPE);
    bool typed = type.data && type.data[0] == '"';
    return typed || (kind != WEFT_NODE_LINE && kind != WEFT_NODE_EMBED) ? WEFT_OK : WEFT_INVALID;
}

static bool can_contain(const struct rich_tree_node *parent, const struct rich_tree_node *node)
{
    bool box = node->kind == WEFT_NODE_BOX;
    if (parent->kind == WEFT_NODE_LINE)
        return parent->shape != WEFT_SHAPE_LEAF &&
               (node->kind == WEFT_NODE_TEXT || node->kind == WEFT_NODE_EMBED);
    if (parent->kind > WEFT_NODE_LINE)
        return false;
    if (parent->shape == WEFT_SHAPE_TABLE || parent->shape == WEFT_SHAPE_ROW)
        return box && node->shape ==
                          (parent->shape == WEFT_SHAPE_TABLE ? WEFT_SHAPE_ROW : WEFT_SHAPE_CELL);
    if (box)
        return node->shape == WEFT_SHAPE_PLAIN || node->shape == WEFT_SHAPE_TABLE;
    return node->kind == WEFT_NODE_LINE && node->shape <= WEFT_SHAPE_LEAF;
}

// Finds the parent of a new node, and checks that the node can be there.
static enum weft_status find_parent(const struct weft_rich_tree *tree, struct rich_tree_node *node)
{
    uint32_t count = rich_tree_count(tree) - tree->filler;
    node->parent = RICH_TREE_NONE;
    if (count == 0 || node->depth == 0)
        return count == 0 && node->depth == 0 && node->kind == WEFT_NODE_ROOT ? WEFT_OK
                                                                              : WEFT_INVALID;
    node->parent = count - 1;
    while (rich_tree_at(tree, node->parent)->depth >= node->depth)
        node->parent = rich_tree_at(tree, node->parent)->parent;
    const struct rich_tree_node *parent = rich_tree_at(tree, node->parent);
    if (parent->depth + 1 != node->depth || !can_contain(parent, node))
        return WEFT_INVALID;
    // A table needs two more levels for its rows and cells.
    uint32_t depth = node->depth + (node->shape == WEFT_SHAPE_TABLE ? 2 : 0);
    return node->kind == WEFT_NODE_BOX && depth > WEFT_RICH_DEPTH_MAX ? WEFT_LIMIT : WEFT_OK;
}

// Appends a node and its text. Memory must be reserved.
static void append(struct weft_rich_tree *tree, struct rich_tree_node node, struct span text)
{
    uint32_t count = rich_tree_count(tree);
    struct rich_tree_node *last = count > 0 ? rich_tree_at(tree, count - 1) : NULL;
    assert(count == 0 ? node.kind == WEFT_NODE_ROOT : node.parent < count); // parents come first
    assert(text.size <= tree->text.capacity - tree->text.size);
    node.start = (uint32_t)tree->text.size;
    node.size = (uint32_t)text.size;
    if (text.size > 0)
        memcpy(tree->text.data + tree->text.size, text.data, text.size);
    tree->text.size += text.size;
    if (node.kind == WEFT_NODE_TEXT && memchr(text.data, '\n', text.size))
        rich_tree_at(tree, node.parent)->shape = WEFT_SHAPE_PRE;
    if (node.kind == WEFT_NODE_TEXT && last->kind == WEFT_NODE_TEXT &&
        rich_values_equal(last->marks, node.marks)) {
        last->size += node.size;
        return;
    }
    *rich_tree_at(tree, count) = node;
    tree->nodes.size += sizeof(node);
    for (uint32_t at = count; at != RICH_TREE_NONE; at = rich_tree_at(tree, at)->parent)
        rich_tree_at(tree, at)->end = count + 1;
}

static struct span text_of(const struct weft_rich_node *node)
{
    if (node->kind == WEFT_NODE_TEXT)
        return (struct span){node->text, node->text_size};
    return span_of_text(node->kind == WEFT_NODE_LINE    ? "\n"
                        : node->kind == WEFT_NODE_EMBED ? WEFT_RICH_EMBED
                                                        : "");
}

// Appends a node that has been checked. A box gets a paragraph, which its first child replaces.
static enum weft_status add_checked(struct weft_rich_tree *tree, const struct rich_tree_node *node,
                                    struct span text)
{
    struct rich_tree_node filler = {.kind = WEFT_NODE_LINE, .depth = node->depth + 1};
    bool fills = node->kind == WEFT_NODE_BOX &&
                 (node->shape == WEFT_SHAPE_PLAIN || node->shape == WEFT_SHAPE_CELL);
    if (text.size + 1 > TEXT_BYTES_MAX - tree->text.size || rich_tree_count(tree) > INT32_MAX)
        return WEFT_LIMIT;
    if ((fills && store_values(tree, &filler.values, WEFT_NODE_LINE) != WEFT_OK) ||
        weft_buffer_reserve(&tree->nodes, 2 * sizeof(*node)) != WEFT_OK ||
        weft_buffer_reserve(&tree->text, text.size + 1) != WEFT_OK)
        return WEFT_NO_MEMORY;
    if (tree->filler && node->parent == rich_tree_count(tree) - 2) {
        assert(rich_tree_at(tree, node->parent + 1)->kind == WEFT_NODE_LINE);
        tree->nodes.size -= sizeof(*node);
        tree->text.size--;
    }
    append(tree, *node, text);
    tree->filler = fills;
    filler.parent = rich_tree_count(tree) - 1;
    if (fills)
        append(tree, filler, span_of_text("\n"));
    return WEFT_OK;
}

enum weft_status rich_tree_add_shaped(struct weft_rich_tree *tree,
                                      const struct weft_rich_node *node)
{
    bool block = node->kind == WEFT_NODE_BOX || node->kind == WEFT_NODE_LINE;
    bool marked = node->kind == WEFT_NODE_TEXT || node->kind == WEFT_NODE_EMBED;
    struct span text = text_of(node);
    struct rich_tree_node added = {
        .kind = node->kind,
        .shape = block ? node->shape : WEFT_SHAPE_PLAIN,
        .depth = node->depth,
        .index = node->index,
    };
    enum weft_status status = find_parent(tree, &added);
    if (status != WEFT_OK)
        return status;
    if (!utf8_is_valid(text))
        return WEFT_MALFORMED;
    if (node->kind == WEFT_NODE_TEXT && text.size == 0)
        return WEFT_OK;
    if (node->kind != WEFT_NODE_TEXT) {
        added.values = node->values;
        status = store_values(tree, &added.values, node->kind);
    }
    if (status == WEFT_OK && marked) {
        added.marks = node->marks;
        status = node->marks.count > WEFT_RICH_MARKS_MAX
                     ? WEFT_LIMIT
                     : store_values(tree, &added.marks, WEFT_NODE_TEXT);
    }
    if (status != WEFT_OK)
        return status;
    return add_checked(tree, &added, text);
}

enum weft_status weft_rich_tree_add(struct weft_rich_tree *tree, const struct weft_rich_node *node)
{
    const struct weft_rich_value *shape = weft_rich_values_find(node->values, "$shape");
    struct weft_rich_node shaped = *node;
    shaped.shape = WEFT_SHAPE_PLAIN;
    if (shape && shape->type == WEFT_RICH_JSON)
        shaped.shape = rich_lines_parse_shape(rich_values_json(shape));
    // As in a document, the shape of a box means nothing on a line, and the other way round.
    if ((shaped.shape >= WEFT_SHAPE_TABLE) != (node->kind == WEFT_NODE_BOX))
        shaped.shape = WEFT_SHAPE_PLAIN;
    return rich_tree_add_shaped(tree, &shaped);
}

struct weft_rich_tree_stats weft_rich_tree_stats(const struct weft_rich_tree *tree)
{
    return (struct weft_rich_tree_stats){
        .text_bytes = tree->text.size,
        .structure_bytes = tree->nodes.size + tree->stored_bytes,
    };
}

static enum weft_status add_visited(void *context, const struct weft_rich_node *node)
{
    struct weft_rich_node root = {.kind = WEFT_NODE_ROOT};
    return rich_tree_add_shaped(context, node->kind == WEFT_NODE_ROOT ? &root : node);
}

enum weft_status rich_tree_read(struct weft_rich_tree **tree_out, const struct weft_doc *doc,
                                uint64_t work_max, const struct weft_allocator *allocator)
{
    struct weft_rich_tree *tree;
    enum weft_status status = weft_rich_tree_create(&tree, allocator);
    if (status != WEFT_OK)
        return status;
    struct weft_rich_visitor visitor = {.enter = add_visited, .context = tree};
    status = rich_work_visit(&work_max, doc, &visitor);
    if (status != WEFT_OK) {
        weft_rich_tree_destroy(tree);
        return status;
    }
    *tree_out = tree;
    return WEFT_OK;
}

// --------------------------------------------------------------------------------------- comparing

bool rich_tree_equal(const struct weft_rich_tree *a, const struct weft_rich_tree *b)
{
    if (a->nodes.size != b->nodes.size ||
        !span_equal(span_of_buffer(&a->text), span_of_buffer(&b->text)))
        return false;
    for (uint32_t i = 1; i < rich_tree_count(a); i++) {
        const struct rich_tree_node *x = rich_tree_at(a, i);
        const struct rich_tree_node *y = rich_tree_at(b, i);
        if (x->kind != y->kind || x->shape != y->shape || x->depth != y->depth ||
            x->size != y->size || !rich_values_equal(x->values, y->values) ||
            !rich_values_equal(x->marks, y->marks))
            return false;
    }
    return true;
}

uint32_t rich_tree_find(const struct weft_rich_tree *tree, size_t position)
{
    uint32_t low = 0;
    assert(position < tree->text.size);
    for (uint32_t high = rich_tree_count(tree); high - low > 1;) {
        uint32_t middle = low + (high - low) / 2;
        if (rich_tree_at(tree, middle)->start <= position)
            low = middle;
        else
            high = middle;
    }
    assert(position - rich_tree_at(tree, low)->start < rich_tree_at(tree, low)->size); // no gaps
    return low;
}

// Returns how far an insertion or a deletion must move back to consist of whole lines, or 0.
// "\nT[om\nT]im" becomes "[\nTom]\nTim", so that the line of "Tim" keeps its values.
// @param floor, end The end of the edit before it, and of the old text.
static size_t measure_slide(const struct diff_words_edit *edit, const uint8_t *floor,
                            const uint8_t *end)
{
    bool inserts = edit->old_start == edit->old_end;
    bool deletes = edit->new_start == edit->new_end;
    const uint8_t *first = inserts ? edit->new_start : edit->old_start;
    const uint8_t *last = inserts ? edit->new_end : edit->old_end;
    if (inserts == deletes || (*first == '\n' && (edit->old_end == end || *edit->old_end == '\n')))
        return 0;
    for (const uint8_t *at = edit->old_start; at > floor && last > first && *--at == *--last;)
        if (*at == '\n')
            return (size_t)(edit->old_start - at);
    return 0;
}

enum weft_status rich_tree_diff(struct weft_buffer *edits, struct span old_text,
                                struct span new_text)
{
    enum weft_status status = diff_words_rich(edits, old_text, new_text);
    struct diff_words_edit *all = (void *)edits->data;
    const uint8_t *floor = old_text.data;
    for (size_t i = edits->size / sizeof(*all); status == WEFT_OK && i-- > 0;) {
        struct diff_words_edit *edit = &all[i];
        size_t size = measure_slide(edit, floor, old_text.data + old_text.size);
        *edit = (struct diff_words_edit){edit->old_start - size, edit->old_end - size,
                                         edit->new_start - size, edit->new_end - size};
        floor = edit->old_end;
    }
    return status;
}

void rich_tree_pair_lines(uint32_t *lines_out, const struct weft_rich_tree *tree,
                          const struct weft_rich_tree *old, const struct weft_buffer *edits)
{
    const struct diff_words_edit *all = (const void *)edits->data;
    size_t left = edits->size / sizeof(*all); // the next edit is all[left - 1]
    size_t old_end = 0;                       // of the last edit that has been passed
    size_t new_end = 0;
    for (uint32_t i = 0; i < rich_tree_count(tree); i++) {
        const struct rich_tree_node *node = rich_tree_at(tree, i);
        lines_out[i] = RICH_TREE_NONE;
        if (node->kind != WEFT_NODE_LINE)
            continue;
        const uint8_t *place = tree->text.data + node->start;
        for (; left > 0 && all[left - 1].new_end <= place; left--) {
            old_end = (size_t)(all[left - 1].old_end - old->text.data);
            new_end = (size_t)(all[left - 1].new_end - tree->text.data);
        }
        if (left > 0 && all[left - 1].new_start <= place)
            continue;
        uint32_t found = rich_tree_find(old, old_end + (node->start - new_end));
        if (rich_tree_at(old, found)->kind == WEFT_NODE_LINE)
            lines_out[i] = found;
    }
}
