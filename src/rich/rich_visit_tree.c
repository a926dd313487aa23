// SPDX-License-Identifier: MIT
// Turns lines and boxes into a tree. docs/internals/rich-text.md has the rules. They need no schema
// and give a tree for every state, whatever was written.
//
//   1. Place each line under the boxes of its path. Neighbours share boxes; a table and a cell
//      collect their lines from anywhere. At this point a table has its cells as children.
//   2. Arrange the cells of each table in a grid, and drop what has no lines.
//   3. Visit the result, with the text, marks and embeds of each line.
#include "base/json_scan.h"
#include "rich/rich_index.h"
#include "rich/rich_tree.h"
#include "rich/rich_values.h"
#include "rich/rich_work.h"

enum {
    BUDGET_NODE_BYTES = 16, // charged for each node
    BUDGET_STEP_BYTES = 32, // charged for each box in the path of a line
    EDIT_WORK_FACTOR = 64,  // what each byte of the text and the notes adds to an edit's limit
    ROOT_BLOCK = 0,
};

#define SLOT_COVERED (RICH_NONE - 1) // a place in a grid that another cell spans

// The root, a box or a line.
struct block {
    uint64_t subject; // the atom that has its values, or RICH_NOTHING
    uint64_t start;   // line: its text, in bytes
    uint64_t size;
    struct weft_id id;
    uint32_t parent;
    uint32_t first_child;
    uint32_t last_child;
    uint32_t next;
    uint32_t box; // its note; RICH_NONE for lines and holes
    uint32_t row; // cell: the notes of its row and its column
    uint32_t column;
    uint32_t spans[2]; // cell: columns and rows
    uint32_t depth;
    enum weft_rich_node_kind kind;
    enum weft_rich_shape shape;
    bool shown;
    bool full;      // it has text or a leaf
    bool touches;   // the requested range
    bool unwrapped; // only its content is shown
};

// Marks of the text up to `end`, as a part of `pairs`.
struct marked {
    uint64_t end;
    size_t first;
    size_t count;
};

struct visit {
    const struct weft_doc *doc;
    struct rich_index *index;
    enum weft_unit unit;
    uint64_t first; // the requested range, in bytes
    uint64_t last;
    const struct weft_rich_visitor *visitor;
    enum weft_status status;      // of placing lines
    uint64_t budget;              // what is left of rich_index_budget(), which binds every reader
    uint64_t work;                // what is left of the caller's limit
    struct weft_buffer blocks;    // struct block each
    struct weft_buffer placed;    // uint32_t for each note: see placed_at()
    struct weft_buffer text;      // of the document
    struct weft_buffer lines;     // for rich_marks_visit()
    struct weft_buffer stretches; // struct marked each
    struct weft_buffer pairs;     // uint32_t each
    struct weft_buffer values;    // of the node that is being visited
    struct weft_buffer marks;
    struct weft_buffer numbers; // the JSON of a cell's spans
    uint32_t path[WEFT_RICH_DEPTH_MAX];
    uint32_t last_box;   // the parent of the last line that was placed, or RICH_NONE
    uint32_t last_block; // the block that this line went into
    bool has_embed;      // the line that is being visited
};

static struct block *block_at(const struct visit *visit, uint32_t at)
{
    return (struct block *)(void *)visit->blocks.data + at;
}

// For a table or a cell this is its block. For a row or a column it is its place in the grid.
static uint32_t *placed_at(const struct visit *visit, uint32_t box)
{
    return (uint32_t *)(void *)visit->placed.data + box;
}

static uint64_t atom_of(const struct visit *visit, uint32_t box)
{
    return rich_note_at(visit->index, box)->atom;
}

static bool spend(uint64_t *left, uint64_t cost)
{
    if (cost > *left)
        return false;
    *left -= cost;
    return true;
}

static bool charge(struct visit *visit, uint64_t bytes)
{
    return spend(&visit->budget, bytes) && spend(&visit->work, bytes);
}

static void adopt(const struct visit *visit, uint32_t parent, uint32_t child)
{
    struct block *above = block_at(visit, parent);
    if (above->first_child == RICH_NONE)
        above->first_child = child;
    else
        block_at(visit, above->last_child)->next = child;
    above->last_child = child;
    block_at(visit, child)->parent = parent;
    block_at(visit, child)->next = RICH_NONE;
}

// Appends a block to its parent. Returns RICH_NONE after an error, which is left in `status`.
static uint32_t add_block(struct visit *visit, uint32_t parent, uint32_t box)
{
    uint32_t at = (uint32_t)(visit->blocks.size / sizeof(struct block));
    struct block block = {
        .subject = box == RICH_NONE ? RICH_NOTHING : atom_of(visit, box),
        .id = box == RICH_NONE ? WEFT_ID_ROOT : rich_index_id(visit->index, atom_of(visit, box)),
        .first_child = RICH_NONE,
        .next = RICH_NONE,
        .box = box,
        .depth = parent == RICH_NONE ? 0 : block_at(visit, parent)->depth + 1,
        .kind = WEFT_NODE_BOX,
    };
    visit->status = WEFT_LIMIT;
    if (box == RICH_NONE || charge(visit, sizeof(block)))
        visit->status = weft_buffer_append(&visit->blocks, &block, sizeof(block));
    if (visit->status != WEFT_OK)
        return RICH_NONE;
    if (parent != RICH_NONE)
        adopt(visit, parent, at);
    return at;
}

// ----------------------------------------------------------------------------------- placing lines

// Returns the column of the cell that follows a table and a row in a path, or RICH_NONE if the path
// does not continue like that.
static uint32_t find_column(struct visit *visit, const uint32_t *path, uint32_t count)
{
    struct rich_index *index = visit->index;
    if (count < 3 || rich_lines_box_shape(index, path[1]) != WEFT_SHAPE_ROW ||
        rich_lines_box_shape(index, path[2]) != WEFT_SHAPE_CELL)
        return RICH_NONE;
    uint32_t column =
        rich_index_box(index, rich_index_ref(index, atom_of(visit, path[2]), NOTES_COLUMN), false);
    if (column == RICH_NONE || rich_lines_box_shape(index, column) != WEFT_SHAPE_COLUMN ||
        rich_lines_parent(index, atom_of(visit, column)) != path[0])
        return RICH_NONE;
    return column;
}

// Enters the table at the start of a path, and then its cell. Returns the block in which the path
// continues; if it does not lead to a cell, that is the block around the table.
static uint32_t enter_table(struct visit *visit, uint32_t at, const uint32_t *path, uint32_t count)
{
    uint32_t *table = placed_at(visit, path[0]);
    if (*table == RICH_NONE) {
        if (block_at(visit, at)->depth + 3 > WEFT_RICH_DEPTH_MAX)
            return at;
        *table = add_block(visit, at, path[0]);
        if (*table == RICH_NONE)
            return RICH_NONE;
        block_at(visit, *table)->shape = WEFT_SHAPE_TABLE;
    }
    uint32_t column = find_column(visit, path, count);
    if (column == RICH_NONE)
        return block_at(visit, *table)->parent;
    uint32_t *placed = placed_at(visit, path[2]);
    if (*placed != RICH_NONE)
        return *placed;
    *placed = add_block(visit, *table, path[2]);
    if (*placed != RICH_NONE) {
        struct block *cell = block_at(visit, *placed);
        cell->shape = WEFT_SHAPE_CELL;
        cell->depth++; // its row comes later
        cell->row = path[1];
        cell->column = column;
    }
    return *placed;
}

// Finds or creates the blocks of a path. Returns the innermost one, or RICH_NONE after an error.
static uint32_t enter_path(struct visit *visit, uint32_t box)
{
    uint32_t *path = visit->path;
    uint32_t count = rich_lines_path(path, visit->index, box);
    if (!charge(visit, count * BUDGET_STEP_BYTES)) {
        visit->status = WEFT_LIMIT;
        return RICH_NONE;
    }
    uint32_t first = count;
    uint32_t at = ROOT_BLOCK;
    // A table that has its place already makes the boxes around it irrelevant.
    while (first > 0 &&
           (*placed_at(visit, path[--first]) == RICH_NONE ||
            block_at(visit, *placed_at(visit, path[first]))->shape != WEFT_SHAPE_TABLE))
        continue;
    for (uint32_t i = first; i < count && at != RICH_NONE; i++) {
        enum weft_rich_shape shape = rich_lines_box_shape(visit->index, path[i]);
        const struct block *block = block_at(visit, at);
        if (shape == WEFT_SHAPE_TABLE)
            at = enter_table(visit, at, path + i, count - i);
        else if (shape != WEFT_SHAPE_PLAIN || block->depth == WEFT_RICH_DEPTH_MAX)
            continue;
        else if (block->first_child != RICH_NONE &&
                 block_at(visit, block->last_child)->box == path[i])
            at = block->last_child;
        else
            at = add_block(visit, at, path[i]);
    }
    return at;
}

static bool place_line(void *context, const struct weft_rich_line *line)
{
    struct visit *visit = context;
    struct rga *rga = visit->index->rga;
    uint32_t box = rich_index_box(visit->index, rich_index_atom(rga, line->parent), false);
    uint32_t at = box == visit->last_box ? visit->last_block : enter_path(visit, box);
    visit->last_box = box;
    visit->last_block = at;
    if (at != RICH_NONE)
        at = add_block(visit, at, RICH_NONE);
    if (at != RICH_NONE && !rich_marks_add_line(&visit->lines, rga, line))
        visit->status = WEFT_NO_MEMORY;
    if (visit->status != WEFT_OK)
        return false;
    struct block *block = block_at(visit, at);
    block->kind = WEFT_NODE_LINE;
    block->shape = line->shape;
    block->start = line->index;
    block->size = line->length;
    block->shown = true;
    block->full = line->length > 0 || line->shape == WEFT_SHAPE_LEAF;
    block->touches = line->index + line->length >= visit->first && line->index <= visit->last;
    if (line->start != WEFT_LINE_HEADLESS)
        block->id = line->id;
    if (line->start == WEFT_LINE_TYPED)
        block->subject = rich_index_atom(rga, line->id);
    return true;
}

// ------------------------------------------------------------------------------------------- grids

struct grid {
    uint32_t table;
    struct weft_buffer rows;    // uint32_t each: the notes of those that are shown
    struct weft_buffer columns; // the same
    struct weft_buffer slots;   // uint32_t each, row by row: a cell's block, or RICH_NONE
    uint32_t height;
    uint32_t width;
    uint32_t last_cell;
};

static uint32_t *slot_at(const struct grid *grid, uint32_t y, uint32_t x)
{
    return (uint32_t *)(void *)grid->slots.data + (size_t)y * grid->width + x;
}

// Lists the rows or columns that are shown, and records their places. Those with content have been
// given a place already.
static enum weft_status number_lanes(uint32_t *count_out, struct weft_buffer *lanes,
                                     struct visit *visit, uint32_t table,
                                     enum weft_rich_shape shape)
{
    enum weft_status status = rich_lines_axis(lanes, visit->index, table, shape);
    uint32_t *boxes = (void *)lanes->data;
    *count_out = 0;
    for (size_t i = 0; i < lanes->size / sizeof(*boxes); i++) {
        uint32_t *place = placed_at(visit, boxes[i]);
        if (*place == RICH_NONE &&
            !rich_index_flag(visit->index, atom_of(visit, boxes[i]), NOTES_SHOWN))
            continue;
        *place = (*count_out)++;
        boxes[*place] = boxes[i];
    }
    return status;
}

// Puts the cells with content, or those without, into their slots. Two cells in one slot become
// one.
static void fill_slots(struct visit *visit, struct grid *grid, bool full)
{
    uint32_t at = block_at(visit, grid->table)->first_child;
    for (; at != RICH_NONE; at = block_at(visit, at)->next) {
        struct block *cell = block_at(visit, at);
        uint32_t y = *placed_at(visit, cell->row);
        uint32_t x = *placed_at(visit, cell->column);
        if (cell->full != full || y == RICH_NONE || x == RICH_NONE)
            continue;
        uint32_t *slot = slot_at(grid, y, x);
        if (*slot == RICH_NONE) {
            *slot = grid->last_cell = at;
        } else if (full) {
            struct block *first = block_at(visit, *slot);
            block_at(visit, first->last_child)->next = cell->first_child;
            first->last_child = cell->last_child;
        }
    }
}

static bool slots_are_free(const struct grid *grid, uint32_t y, uint32_t x, uint32_t count)
{
    if (y >= grid->height || count > grid->width - x)
        return false;
    for (uint32_t i = 0; i < count; i++)
        if (*slot_at(grid, y, x + i) != RICH_NONE)
            return false;
    return true;
}

// Extends a cell as far as it says and as there is space.
static void span_cell(struct visit *visit, struct grid *grid, struct block *cell, uint32_t y,
                      uint32_t x)
{
    uint32_t width = rich_tree_span(rich_index_json(visit->index, cell->subject, NOTES_COLSPAN));
    uint32_t height = rich_tree_span(rich_index_json(visit->index, cell->subject, NOTES_ROWSPAN));
    cell->spans[0] = cell->spans[1] = 1;
    while (cell->spans[0] < width && slots_are_free(grid, y, x + cell->spans[0], 1))
        cell->spans[0]++;
    while (cell->spans[1] < height && slots_are_free(grid, y + cell->spans[1], x, cell->spans[0]))
        cell->spans[1]++;
    for (uint32_t down = 0; down < cell->spans[1]; down++)
        for (uint32_t right = 0; right < cell->spans[0]; right++)
            *slot_at(grid, y + down, x + right) = SLOT_COVERED;
}

// Creates a row with its cells and holes.
static enum weft_status add_row(struct visit *visit, struct grid *grid, uint32_t y)
{
    uint32_t row = add_block(visit, grid->table, ((const uint32_t *)(void *)grid->rows.data)[y]);
    uint32_t model = grid->last_cell; // holes take its $type
    if (row == RICH_NONE)
        return visit->status;
    block_at(visit, row)->shape = WEFT_SHAPE_ROW;
    block_at(visit, row)->shown = true;
    for (uint32_t x = 0; x < grid->width; x++)
        if (*slot_at(grid, y, x) < SLOT_COVERED)
            model = *slot_at(grid, y, x);
    for (uint32_t x = 0; x < grid->width; x++) {
        uint32_t at = *slot_at(grid, y, x);
        if (at < SLOT_COVERED) {
            adopt(visit, row, at);
            span_cell(visit, grid, block_at(visit, at), y, x);
        } else if (at == RICH_NONE) {
            if (!charge(visit, sizeof(struct block)))
                return WEFT_LIMIT;
            at = add_block(visit, row, RICH_NONE);
            if (at == RICH_NONE)
                return visit->status;
            struct block *hole = block_at(visit, at);
            hole->subject = block_at(visit, model)->subject;
            hole->column = ((const uint32_t *)(void *)grid->columns.data)[x];
            hole->shape = WEFT_SHAPE_CELL;
            hole->spans[0] = hole->spans[1] = 1;
        }
        if (at != SLOT_COVERED)
            block_at(visit, at)->shown = true;
    }
    return WEFT_OK;
}

// Shows only the content of a table's cells.
static void unwrap(const struct visit *visit, struct block *table)
{
    table->unwrapped = true;
    table->shown = table->full;
    for (uint32_t at = table->first_child; at != RICH_NONE; at = block_at(visit, at)->next) {
        block_at(visit, at)->unwrapped = true;
        block_at(visit, at)->shown = block_at(visit, at)->full;
    }
}

static enum weft_status fill_grid(struct visit *visit, struct grid *grid)
{
    struct block *table = block_at(visit, grid->table);
    uint64_t cells = 0;
    for (uint32_t at = table->first_child; at != RICH_NONE; at = block_at(visit, at)->next, cells++)
        if (block_at(visit, at)->full)
            *placed_at(visit, block_at(visit, at)->row) =
                *placed_at(visit, block_at(visit, at)->column) = 0;
    if (number_lanes(&grid->height, &grid->rows, visit, table->box, WEFT_SHAPE_ROW) != WEFT_OK ||
        number_lanes(&grid->width, &grid->columns, visit, table->box, WEFT_SHAPE_COLUMN) != WEFT_OK)
        return WEFT_NO_MEMORY;
    uint64_t slots = (uint64_t)grid->height * grid->width;
    table->shown = false;
    if (slots > rich_tree_slots_max(cells))
        unwrap(visit, table);
    if (slots == 0 || table->unwrapped)
        return WEFT_OK;
    if (weft_buffer_reserve(&grid->slots, (size_t)slots * sizeof(uint32_t)) != WEFT_OK)
        return WEFT_NO_MEMORY;
    memset(grid->slots.data, 0xff, (size_t)slots * sizeof(uint32_t));
    fill_slots(visit, grid, true);
    fill_slots(visit, grid, false);
    if (grid->last_cell == RICH_NONE)
        return WEFT_OK;
    table->shown = true;
    table->first_child = RICH_NONE;
    enum weft_status status = WEFT_OK;
    for (uint32_t y = 0; y < grid->height && status == WEFT_OK; y++)
        status = add_row(visit, grid, y);
    return status;
}

// Replaces the cells of a table with rows of cells.
static enum weft_status arrange(struct visit *visit, uint32_t table)
{
    struct grid grid = {.table = table, .last_cell = RICH_NONE};
    weft_buffer_init(&grid.rows, &visit->blocks.allocator);
    weft_buffer_init(&grid.columns, &visit->blocks.allocator);
    weft_buffer_init(&grid.slots, &visit->blocks.allocator);
    enum weft_status status = fill_grid(visit, &grid);
    weft_buffer_finish(&grid.slots);
    weft_buffer_finish(&grid.columns);
    weft_buffer_finish(&grid.rows);
    return status;
}

static enum weft_status build(struct visit *visit)
{
    size_t size = (size_t)visit->index->notes.count * sizeof(uint32_t);
    if (weft_buffer_reserve(&visit->placed, size + 1) != WEFT_OK ||
        add_block(visit, RICH_NONE, RICH_NONE) == RICH_NONE)
        return WEFT_NO_MEMORY;
    memset(visit->placed.data, 0xff, size);
    block_at(visit, ROOT_BLOCK)->kind = WEFT_NODE_ROOT;
    block_at(visit, ROOT_BLOCK)->subject = RICH_ROOT;
    visit->last_box = RICH_NONE;
    visit->last_block = ROOT_BLOCK;
    enum weft_status status =
        weft_rich_lines(visit->doc, WEFT_UTF8, 0, visit->text.size, place_line, visit);
    if (status == WEFT_OK)
        status = visit->status;
    // Children come after their parents, so this completes each block before its parent.
    for (uint32_t at = (uint32_t)(visit->blocks.size / sizeof(struct block)) - 1;
         at > ROOT_BLOCK && status == WEFT_OK; at--) {
        if (block_at(visit, at)->shape == WEFT_SHAPE_TABLE)
            status = arrange(visit, at);
        const struct block *block = block_at(visit, at);
        struct block *parent = block_at(visit, block->parent);
        parent->shown |= block->shown;
        parent->full |= block->full;
        parent->touches |= block->touches;
    }
    return status;
}

// ---------------------------------------------------------------------------------------- visiting

static enum weft_status save_stretch(void *context, const struct rich_stretch *stretch)
{
    struct visit *visit = context;
    struct marked marked = {stretch->end, visit->pairs.size / sizeof(uint32_t), stretch->count};
    size_t size = stretch->count * sizeof(uint32_t);
    if (weft_buffer_append(&visit->pairs, stretch->pairs, size) != WEFT_OK)
        return WEFT_NO_MEMORY;
    return weft_buffer_append(&visit->stretches, &marked, sizeof(marked));
}

// Returns the stretch that contains a byte of the text.
static const struct marked *find_stretch(const struct visit *visit, uint64_t position)
{
    const struct marked *all = (const void *)visit->stretches.data;
    size_t low = 0;
    for (size_t high = visit->stretches.size / sizeof(*all); low < high;) {
        size_t middle = low + (high - low) / 2;
        if (all[middle].end <= position)
            low = middle + 1;
        else
            high = middle;
    }
    return all + low;
}

static enum weft_status enter(struct visit *visit, const struct weft_rich_node *node)
{
    uint64_t cost = rich_values_cost(node->values) + rich_values_cost(node->marks);
    uint64_t work = node->kind == WEFT_NODE_ROOT ? 0 : cost; // see load_values()
    if (!spend(&visit->budget, BUDGET_NODE_BYTES + cost) ||
        !spend(&visit->work, RICH_WORK_NODE + work))
        return WEFT_LIMIT;
    return visit->visitor->enter(visit->visitor->context, node);
}

static enum weft_status load_values(struct visit *visit, uint64_t subject)
{
    uint64_t keys = 0;
    visit->values.size = 0;
    enum weft_status status = rich_index_values(&visit->values, &keys, visit->index, subject);
    // The root has the small data. That is there only once, and edits of the content skip it.
    uint64_t removed = keys - rich_values_of(&visit->values).count;
    uint64_t work = subject == RICH_ROOT ? RICH_WORK_DATA_KEY * keys : RICH_WORK_VALUE * removed;
    return status == WEFT_OK && !(charge(visit, keys) && spend(&visit->work, work)) ? WEFT_LIMIT
                                                                                    : status;
}

static uint64_t length_of(const struct visit *visit, uint64_t start, uint64_t size)
{
    struct utf8_counts counts;
    if (visit->unit == WEFT_UTF8 || size == 0 ||
        !utf8_count(&counts, (struct span){visit->text.data + start, (size_t)size}))
        return size;
    return visit->unit == WEFT_UTF16 ? counts.utf16 : counts.scalars;
}

// Finds the first embed in bytes [start, end). Returns its position, or `end`.
static uint64_t find_embed(uint64_t *atom_out, struct visit *visit, uint64_t start, uint64_t end)
{
    const uint8_t *text = visit->text.data;
    const uint8_t *found;
    for (; (found = memchr(text + start, 0xef, (size_t)(end - start))); start++) {
        struct weft_id id;
        start = (uint64_t)(found - text);
        if (memcmp(found, WEFT_RICH_EMBED, RICH_TREE_EMBED_BYTES) != 0 ||
            weft_doc_id_at(&id, visit->doc, WEFT_UTF8, start) != WEFT_OK)
            continue;
        *atom_out = rich_index_atom(visit->index->rga, id);
        if (rich_lines_is_typed(visit->index, *atom_out))
            return start;
    }
    return end;
}

static enum weft_status load_marks(struct visit *visit, const struct marked *marked)
{
    const uint32_t *pairs = (const void *)visit->pairs.data;
    visit->marks.size = 0;
    for (size_t i = 0; i < marked->count; i++) {
        struct weft_rich_value mark = rich_index_value(visit->index, pairs[marked->first + i]);
        if (weft_buffer_append(&visit->marks, &mark, sizeof(mark)) != WEFT_OK)
            return WEFT_NO_MEMORY;
    }
    return WEFT_OK;
}

// Visits the text and the embeds of a line.
static enum weft_status visit_inline(struct visit *visit, const struct block *line,
                                     const struct weft_rich_node *parent)
{
    uint64_t line_end = line->start + line->size;
    uint64_t index = parent->index;
    enum weft_status status = WEFT_OK;
    for (uint64_t start = line->start, end; start < line_end && status == WEFT_OK; start = end) {
        const struct marked *marked = find_stretch(visit, start);
        uint64_t atom = RICH_NOTHING;
        struct weft_rich_node node = {.depth = parent->depth + 1, .id = WEFT_ID_ROOT};
        end = find_embed(&atom, visit, start, marked->end < line_end ? marked->end : line_end);
        if (end > start) {
            node.kind = WEFT_NODE_TEXT;
            node.text = visit->text.data + start;
            node.text_size = (size_t)(end - start);
        } else {
            end = start + RICH_TREE_EMBED_BYTES;
            status = load_values(visit, atom);
            visit->has_embed = true;
            node.kind = WEFT_NODE_EMBED;
            node.values = rich_values_of(&visit->values);
            node.id = rich_index_id(visit->index, atom);
        }
        if (status == WEFT_OK)
            status = load_marks(visit, marked);
        node.marks = rich_values_of(&visit->marks);
        node.index = index;
        node.length = length_of(visit, start, end - start);
        index += node.length;
        if (status == WEFT_OK)
            status = enter(visit, &node);
    }
    return status;
}

// Gives a hole the values that describe it.
static enum weft_status load_hole(struct visit *visit, const struct block *hole)
{
    struct span type = rich_index_json(visit->index, hole->subject, NOTES_TYPE);
    struct span shape =
        notes_word(NOTES_SHAPE_FIRST + (uint32_t)(WEFT_SHAPE_CELL - WEFT_SHAPE_PRE));
    struct weft_id column = rich_index_id(visit->index, atom_of(visit, hole->column));
    struct weft_rich_value values[] = {
        rich_values_make_ref(NOTES_COLUMN, column),
        rich_values_make(NOTES_SHAPE, shape),
        rich_values_make(NOTES_COLSPAN, span_of_text("1")),
        rich_values_make(NOTES_ROWSPAN, span_of_text("1")),
        rich_values_make(NOTES_TYPE, type),
    };
    visit->values.size = 0;
    enum weft_status status = weft_buffer_append(
        &visit->values, values, sizeof(values) - (type.data ? 0 : sizeof(values[0])));
    rich_values_sort(&visit->values, 0);
    return status;
}

// Replaces a cell's colspan and rowspan with what it really spans.
static enum weft_status correct_spans(struct visit *visit, const struct block *cell)
{
    struct weft_rich_value *values = (void *)visit->values.data;
    visit->numbers.size = 0;
    enum weft_status status = weft_buffer_reserve(&visit->numbers, 2 * sizeof("4294967295"));
    for (uint32_t i = 0; i < 2 && status == WEFT_OK; i++) {
        const struct weft_rich_value *found =
            rich_values_search(rich_values_of(&visit->values), notes_word(NOTES_COLSPAN + i));
        size_t start = visit->numbers.size;
        if (!found)
            continue;
        struct weft_rich_value *value = &values[found - values];
        status = json_scan_put_scaled(&visit->numbers, cell->spans[i], 0);
        value->type = WEFT_RICH_JSON;
        value->json = visit->numbers.data + start;
        value->json_size = visit->numbers.size - start;
    }
    return status;
}

static enum weft_status load_block(struct weft_rich_node *node, struct visit *visit,
                                   const struct block *block)
{
    bool cell = block->shape == WEFT_SHAPE_CELL;
    enum weft_status status = cell && block->box == RICH_NONE ? load_hole(visit, block)
                                                              : load_values(visit, block->subject);
    if (status == WEFT_OK && cell)
        status = correct_spans(visit, block);
    node->values = rich_values_of(&visit->values);
    return status;
}

// Converts a position in bytes to the requested unit.
static uint64_t index_of(const struct visit *visit, uint64_t position)
{
    struct weft_cursor cursor;
    uint64_t index;
    if (weft_doc_length(visit->doc, visit->unit) == visit->text.size || // each unit is a byte
        weft_doc_cursor_at(&cursor, visit->doc, WEFT_UTF8, position, WEFT_AFTER) != WEFT_OK ||
        weft_doc_cursor_index(&index, visit->doc, visit->unit, cursor) != WEFT_OK)
        return position;
    return index;
}

static enum weft_status visit_block(struct visit *visit, const struct block *block, uint32_t depth);

static enum weft_status visit_children(struct visit *visit, const struct block *block,
                                       uint32_t depth)
{
    enum weft_status status = WEFT_OK;
    for (uint32_t at = block->first_child; at != RICH_NONE && status == WEFT_OK;) {
        const struct block *child = block_at(visit, at);
        if (child->shown && (child->touches || block->kind != WEFT_NODE_ROOT))
            status = child->unwrapped ? visit_children(visit, child, depth)
                                      : visit_block(visit, child, depth);
        at = child->next;
    }
    return status;
}

// The recursion is limited by WEFT_RICH_DEPTH_MAX.
static enum weft_status visit_block(struct visit *visit, const struct block *block, uint32_t depth)
{
    bool line = block->kind == WEFT_NODE_LINE;
    struct weft_rich_node node = {
        .kind = block->kind,
        .depth = depth,
        .shape = block->shape,
        .id = block->id,
        .index = line ? index_of(visit, block->start) : 0,
        .length = length_of(visit, block->start, block->size),
    };
    enum weft_status status = load_block(&node, visit, block);
    if (status != WEFT_OK)
        return status;
    status = enter(visit, &node);
    if (status != WEFT_OK)
        return status;
    visit->has_embed = false;
    status = line ? visit_inline(visit, block, &node) : visit_children(visit, block, depth + 1);
    if (status != WEFT_OK || !visit->visitor->leave)
        return status;
    if (!line || visit->has_embed) // otherwise nothing has replaced its values
        status = load_block(&node, visit, block);
    if (status != WEFT_OK)
        return status;
    return visit->visitor->leave(visit->visitor->context, &node);
}

// Converts a position in the requested unit to bytes. Returns false if there is no such position.
static bool find_position(uint64_t *position_out, const struct visit *visit, uint64_t index)
{
    struct weft_cursor cursor;
    return weft_doc_cursor_at(&cursor, visit->doc, visit->unit, index, WEFT_AFTER) == WEFT_OK &&
           weft_doc_cursor_index(position_out, visit->doc, WEFT_UTF8, cursor) == WEFT_OK;
}

static enum weft_status run(struct visit *visit)
{
    enum weft_status status = weft_doc_text(&visit->text, visit->doc);
    if (status != WEFT_OK)
        return status;
    visit->budget = rich_index_budget(visit->index, visit->text.size);
    status = build(visit);
    if (status != WEFT_OK)
        return status;
    struct rich_work_range all = {WEFT_UTF8, .length = visit->text.size};
    status =
        rich_marks_visit(&visit->work, visit->doc, all, &visit->lines, false, save_stretch, visit);
    if (status != WEFT_OK)
        return status;
    return visit_block(visit, block_at(visit, ROOT_BLOCK), 0);
}

static enum weft_status visit_range(uint64_t *work, const struct weft_doc *doc, enum weft_unit unit,
                                    uint64_t index, uint64_t length,
                                    const struct weft_rich_visitor *visitor)
{
    struct visit visit = {.doc = doc, .unit = unit, .last = UINT64_MAX, .visitor = visitor};
    struct weft_buffer *buffers[] = {&visit.blocks,    &visit.placed,  &visit.text,
                                     &visit.stretches, &visit.pairs,   &visit.values,
                                     &visit.marks,     &visit.numbers, &visit.lines};
    if (!find_position(&visit.first, &visit, index) ||
        (length != UINT64_MAX &&
         (length > UINT64_MAX - index || !find_position(&visit.last, &visit, index + length))))
        return WEFT_RANGE;
    enum weft_status status = rich_index_open(&visit.index, doc);
    if (status != WEFT_OK)
        return status;
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_init(buffers[i], &visit.index->rga->allocator);
    visit.work = *work;
    status = run(&visit);
    *work = visit.work;
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_finish(buffers[i]);
    return status;
}

enum weft_status weft_rich_visit(const struct weft_doc *doc, enum weft_unit unit, uint64_t index,
                                 uint64_t length, const struct weft_rich_visitor *visitor)
{
    return visit_range(&(uint64_t){UINT64_MAX}, doc, unit, index, length, visitor);
}

enum weft_status rich_work_visit(uint64_t *work, const struct weft_doc *doc,
                                 const struct weft_rich_visitor *visitor)
{
    return visit_range(work, doc, WEFT_UTF8, 0, UINT64_MAX, visitor);
}

uint64_t rich_work_edit_max(const struct weft_doc *doc)
{
    uint64_t size = weft_doc_length(doc, WEFT_UTF8) + doc_rga(doc)->log.payload_bytes.size;
    uint64_t work = RICH_WORK_SMALL + EDIT_WORK_FACTOR * size;
    return work < RICH_WORK_EDIT_MAX ? work : RICH_WORK_EDIT_MAX;
}
