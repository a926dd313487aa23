// SPDX-License-Identifier: MIT
// Implements rich/merge/merge_blocks.h.
#include "rich/merge/merge_blocks.h"

#include "doc/diff/diff_tokens.h"
#include "rich/rich_targets.h"
#include "rich/rich_values.h"

// Tags are unassigned ideographs. Their second byte tells the two kinds apart, and each has 4,096
// for each value of that byte.
enum { TAG_LEAD = 0xf0, TAG_BYTES = 4, ADDRESS_BYTE = 0xb4, COLUMN_BYTE = 0xba, TAGS = 6 << 12 };

// An empty line has a control character for its depth, so that an empty item is no empty paragraph.
enum { EMPTY_BYTE = 0x0e, EMPTY_BYTES = 16 };

/// The upper half of a key of `known`.
enum key : uint64_t {
    KEY_ADDRESS, // to the number of its tag
    KEY_COLUMN,  // the same, for the hash of a column's header
    KEY_HEADER,  // from the current position of a header of the base to that hash
    KEY_RENAMED, // the hash of such a position and of the header that a side has put there
    KEY_ROWS,    // the hash of the columns of two rows that follow each other
};

struct writer {
    struct merge_versions *versions;
    size_t text;
    struct merge_blocks *blocks;
    struct merge_segment next;
    struct weft_buffer columns; // uint32_t each: the names of those of the current table
    bool failed;                // memory ran out
};

static struct merge_segment *segment_at(const struct merge_blocks *blocks, int32_t index)
{
    return (struct merge_segment *)(void *)blocks->segments.data + index;
}

static int32_t count_segments(const struct merge_blocks *blocks)
{
    return (int32_t)(blocks->segments.size / sizeof(struct merge_segment));
}

static uint32_t find(const struct merge_versions *versions, enum key kind, uint32_t hash)
{
    return ordmap_find(&versions->known, kind << 32 | hash);
}

static void remember(struct writer *writer, enum key kind, uint32_t hash, uint32_t value)
{
    writer->failed |= !ordmap_reserve(&writer->versions->known, 1);
    if (!writer->failed)
        ordmap_put(&writer->versions->known, kind << 32 | hash, value);
}

static void put(struct writer *writer, enum merge_segment_kind kind, struct span text)
{
    struct merge_blocks *blocks = writer->blocks;
    writer->next.at = (int32_t)blocks->text.size;
    writer->next.kind = kind;
    if (kind == MERGE_BREAK && writer->next.line >= 0 && !writer->failed) {
        struct merge_segment *last = segment_at(blocks, writer->next.line);
        const struct rich_tree_node *above = rich_tree_at(blocks->tree, last->node);
        const struct rich_tree_node *node = rich_tree_at(blocks->tree, writer->next.node);
        last->closed =
            (uint8_t)(above->depth - (above->kind == WEFT_NODE_TEXT) + writer->next.opened -
                      (node->depth - (node->kind == WEFT_NODE_TEXT)));
    }
    writer->failed |= weft_buffer_append(&blocks->segments, &writer->next, sizeof(writer->next)) ||
                      weft_buffer_append(&blocks->text, text.data, text.size);
    if (kind == MERGE_BREAK)
        writer->next.line = count_segments(blocks) - 1;
    writer->next.opened = 0;
    writer->next.closed = UINT8_MAX;
}

static void put_tag(struct writer *writer, enum merge_segment_kind kind, enum key key,
                    uint32_t hash)
{
    uint32_t number = find(writer->versions, key, hash);
    if (number == ORDMAP_NONE)
        remember(writer, key, hash, number = writer->versions->tag_count++ % TAGS);
    uint8_t tag[] = {TAG_LEAD,
                     (uint8_t)((key == KEY_COLUMN ? COLUMN_BYTE : ADDRESS_BYTE) + (number >> 12)),
                     0x80 | (number >> 6 & 0x3f), 0x80 | (number & 0x3f)};
    put(writer, kind, (struct span){tag, sizeof(tag)});
}

/// Names the columns of a table after their headers. One that a side has renamed keeps its name,
/// unless another column has the new one. A renaming that both have made counts alike for both.
static void name_columns(struct writer *writer, uint32_t table)
{
    const struct weft_rich_tree *tree = writer->blocks->tree;
    struct merge_versions *versions = writer->versions;
    uint32_t end =
        table + 1 < rich_tree_at(tree, table)->end ? rich_tree_at(tree, table + 1)->end : 0;
    uint32_t name = 0;
    writer->columns.size = 0;
    for (uint32_t cell = table + 2; cell < end; cell = rich_tree_at(tree, cell)->end) {
        const struct rich_tree_node *line = rich_tree_at(tree, cell + 1);
        struct span header = tokens_part(span_of_buffer(&tree->text), (int32_t)line->start,
                                         (int32_t)rich_tree_text_end(tree, cell));
        int32_t at;
        bool is_there = line->index > 0 && versions->find(&at, versions->context, writer->text,
                                                          (int32_t)line->index - 1);
        name = span_hash(header.size > 1 ? SPAN_HASH_START : name, header) >> 1;
        if (is_there && writer->text == MERGE_BASE) {
            remember(writer, KEY_HEADER, (uint32_t)at, name);
        } else if (is_there && find(versions, KEY_HEADER, (uint32_t)at) != ORDMAP_NONE) {
            uint32_t renaming = 31 * name + (uint32_t)at;
            if (find(versions, KEY_COLUMN, name) == ORDMAP_NONE)
                remember(writer, KEY_RENAMED, renaming, 0);
            if (find(versions, KEY_RENAMED, renaming) != ORDMAP_NONE)
                name = find(versions, KEY_HEADER, (uint32_t)at);
        }
        writer->failed |= weft_buffer_append(&writer->columns, &name, sizeof(name)) != WEFT_OK;
    }
}

/// Begins a line of the tree, or a row without cells.
/// @param cell Whether it is the first in its cell, of which that row has had `x`.
static void put_line(struct writer *writer, const struct rich_tree_node *node, bool row, bool cell,
                     uint32_t x)
{
    const uint32_t *columns = (const void *)writer->columns.data;
    if (row || !cell)
        put(writer, MERGE_BREAK, span_of_text(row || !writer->next.is_in_table ? "\n" : "\v"));
    if (cell)
        put_tag(writer, row ? MERGE_LABEL : MERGE_BREAK, KEY_COLUMN,
                x < writer->columns.size / sizeof(*columns) ? columns[x] : x);
    if (node->shape != WEFT_SHAPE_LEAF && node->end == writer->next.node + 1 &&
        !writer->next.is_in_table)
        put(writer, MERGE_LABEL,
            (struct span){&(uint8_t){EMPTY_BYTE + node->depth % EMPTY_BYTES}, 1});
    if (node->shape == WEFT_SHAPE_LEAF)
        put_tag(writer, MERGE_LABEL, KEY_ADDRESS,
                span_hash(rich_node_address(node), rich_values_get(node->values, NOTES_TYPE)));
}

/// Suggested text may be rejected, so it is no copy of the same words from the other side.
static void put_suggestion_tag(struct writer *writer, const struct rich_tree_node *node)
{
    if (node->marks.count > 0 && rich_values_find_mark(node->marks, "insertion"))
        put_tag(writer, MERGE_LABEL, KEY_ADDRESS, 0);
}

static void put_inline(struct writer *writer, const struct rich_tree_node *node)
{
    struct span rest = {writer->blocks->tree->text.data + node->start, node->size};
    uint32_t address = rich_node_address(node);
    if (node->kind == WEFT_NODE_EMBED && address != 0) {
        put_tag(writer, MERGE_EMBED, KEY_ADDRESS, address);
        return;
    }
    if (address != 0 && address != rich_node_address(node - 1))
        put_tag(writer, MERGE_LABEL, KEY_ADDRESS, address);
    while (rest.size > 0) {
        const uint8_t *end = memchr(rest.data, '\n', rest.size);
        size_t size = !end ? rest.size : end == rest.data ? 1 : (size_t)(end - rest.data);
        if (end == rest.data)
            put(writer, MERGE_BREAK, span_of_text(writer->next.is_in_table ? "\v" : "\n"));
        else
            put(writer, node->kind == WEFT_NODE_EMBED ? MERGE_EMBED : MERGE_WORDS,
                (struct span){rest.data, size});
        rest = (struct span){rest.data + size, rest.size - size};
        writer->next.position += (uint32_t)size;
    }
}

/// Removes a line from a text, and returns a hash of its columns; 0 if it has none.
static uint32_t take_columns(struct span *text)
{
    struct span line = span_split(text, '\n');
    uint32_t hash = 0;
    for (const uint8_t *at; line.size > 0 && (at = memchr(line.data, TAG_LEAD, line.size));) {
        hash = at[1] >= COLUMN_BYTE ? span_hash(hash, (struct span){at, TAG_BYTES}) : hash;
        line = (struct span){at + 1, line.size - (size_t)(at + 1 - line.data)};
    }
    return hash;
}

static void write_version(struct writer *writer)
{
    const struct weft_rich_tree *tree = writer->blocks->tree;
    const struct rich_tree_node *table = NULL; // the outermost one
    uint32_t x = 0;
    for (uint32_t i = 1; i < rich_tree_count(tree) && !writer->failed; i++) {
        const struct rich_tree_node *node = rich_tree_at(tree, i);
        if (table && i >= table->end)
            table = NULL;
        if (!table && node->shape == WEFT_SHAPE_TABLE) {
            table = node;
            name_columns(writer, i);
        }
        writer->next.node = i;
        writer->next.position = node->start;
        writer->next.is_in_table = table != NULL;
        if (node->kind <= WEFT_NODE_LINE)
            writer->next.opened++;
        if (node->kind > WEFT_NODE_LINE) {
            put_suggestion_tag(writer, node);
            put_inline(writer, node);
            put_suggestion_tag(writer, node);
        } else if (node->kind == WEFT_NODE_LINE || node->end == i + 1) {
            uint32_t shared = node->depth - writer->next.opened; // boxes that were open already
            bool row = table && shared <= table->depth;
            bool cell = table && shared <= table->depth + 1 && node->kind == WEFT_NODE_LINE;
            x = row ? 0 : x + cell;
            put_line(writer, node, row, cell, x);
        }
    }
    writer->next.position = (uint32_t)tree->text.size;
    put(writer, MERGE_LABEL, span_of_text(""));

    struct span rest = span_of_buffer(&writer->blocks->text);
    for (uint32_t above = 0, columns; rest.size > 0 && !writer->failed; above = columns) {
        if ((columns = take_columns(&rest)) == 0 || columns == above)
            continue;
        remember(writer, KEY_ROWS, columns, 0);
        remember(writer, KEY_ROWS, 31 * above + columns, 0);
    }
}

enum weft_status merge_blocks_init(struct merge_versions *versions,
                                   const struct weft_allocator *allocator)
{
    static const size_t texts[] = {MERGE_BASE, MERGE_REMOTE, MERGE_LOCAL};
    bool failed = false;
    ordmap_init(&versions->known, allocator);
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        struct writer writer = {versions, texts[i], &versions->of[texts[i]],
                                .next = {.line = -1, .closed = UINT8_MAX}, .failed = failed};
        weft_buffer_init(&writer.blocks->text, allocator);
        weft_buffer_init(&writer.blocks->segments, allocator);
        weft_buffer_init(&writer.columns, allocator);
        write_version(&writer);
        weft_buffer_finish(&writer.columns);
        failed = writer.failed;
    }
    return failed ? WEFT_NO_MEMORY : WEFT_OK;
}

void merge_blocks_finish(struct merge_versions *versions)
{
    ordmap_finish(&versions->known);
    for (struct merge_blocks *blocks = versions->of; blocks < versions->of + MERGE_TEXTS;
         blocks++) {
        if (!blocks->tree)
            continue;
        weft_buffer_finish(&blocks->text);
        weft_buffer_finish(&blocks->segments);
    }
}

const struct merge_segment *merge_blocks_find(const struct merge_blocks *blocks, int32_t at)
{
    int32_t low = 0;
    for (int32_t high = count_segments(blocks); high - low > 1;) {
        int32_t middle = low + (high - low) / 2;
        *(segment_at(blocks, middle)->at <= at ? &low : &high) = middle;
    }
    return segment_at(blocks, low);
}

int32_t merge_blocks_position(const struct merge_blocks *blocks, int32_t at, bool in_document)
{
    const struct merge_segment *segment = merge_blocks_find(blocks, at);
    const struct rich_tree_node *node = rich_tree_at(blocks->tree, segment->node);
    int32_t position =
        (int32_t)segment->position + (segment->kind == MERGE_WORDS ? at - segment->at : 0);
    if (in_document) // the `index` of a line is after its "\n"
        position += (int32_t)node->index - (int32_t)node->start - (node->kind == WEFT_NODE_LINE);
    return position;
}

uint32_t merge_blocks_rank(const struct merge_blocks *blocks, int32_t at)
{
    const struct merge_segment *line = merge_blocks_find(blocks, at);
    line = line->kind == MERGE_BREAK ? line : segment_at(blocks, line->line);
    const struct rich_tree_node *node = rich_tree_at(blocks->tree, line->node);
    node = node->kind == WEFT_NODE_TEXT ? rich_tree_at(blocks->tree, node->parent) : node;
    if (node->depth > 1 || node->shape == WEFT_SHAPE_PRE)
        return MERGE_RANK_ITEM + 2 * node->depth;
    if (!span_is(rich_values_get(node->values, NOTES_TYPE), "\"heading\""))
        return MERGE_RANK_TEXT;
    const struct weft_rich_value *value = weft_rich_values_find(node->values, "level");
    uint32_t level = value ? rich_tree_span(rich_values_json(value)) : 1;
    return level < MERGE_RANK_TEXT ? level : MERGE_RANK_TEXT;
}

bool merge_blocks_fit(const struct merge_versions *versions, struct span text)
{
    for (uint32_t above = 0, columns; text.size > 0; above = columns)
        if ((columns = take_columns(&text)) != 0 && columns != above &&
            find(versions, KEY_ROWS, 31 * above + columns) == ORDMAP_NONE)
            return false;
    return true;
}
