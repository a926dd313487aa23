// SPDX-License-Identifier: MIT
// Makes a document equal to a tree, with as few edits and notes as it can find.
//
//   1. Lay out the tables, and decide in which order the lines go into the text.
//   2. Edit the text. What stays keeps its elements, and so its values, marks and comments.
//   3. Give each box of the tree a box that one of its lines was in, if there is a suitable one.
//   4. Write the values and marks that differ.
//
// Initial content takes the same steps, starting from an empty document.
#include <stdlib.h>

#include "base/json_scan.h"
#include "rich/rich_edit.h"
#include "rich/rich_index.h"
#include "rich/rich_set_marks.h"
#include "rich/rich_suggestion_decisions.h"
#include "rich/rich_tree.h"
#include "rich/rich_values.h"
#include "rich/rich_writer.h"

// Values of $order are computed as integers with this many decimal places.
enum { ORDER_SCALE = 6, ORDER_STEP = 1000000, ORDER_APPENDED_STEP = 16 };
#define ORDER_MAX INT64_C(100000000000000000)

// What has been decided about a node of the tree.
struct plan {
    struct weft_id id;     // of a box, once it is written
    struct weft_id column; // cell: the id of its column
    int64_t order;         // row: its new $order, or 0 if it keeps the one it has
    uint32_t position;     // of its text in the document, in bytes
    uint32_t anchor;       // box: the box that the first of its old lines was directly in
    uint32_t box;          // box: the existing box that it takes, or RICH_NONE
    uint32_t last_box;     // the existing box that its latest child has taken, or RICH_NONE
    uint32_t x;            // cell: its first column; table: the number of columns
};

// A row or a column of the table that is being written.
struct lane {
    uint32_t box;  // RICH_NONE: it is new
    uint32_t node; // of a row; of the first cell that begins in a column, or RICH_NONE
    int64_t order; // the stored $order at first; then the new one, or 0 if it needs none
    struct weft_id id;
};

struct replace {
    struct weft_doc *doc;
    const struct weft_rich_tree *tree;
    struct rich_index *index;
    struct weft_rich_writer *writer;
    struct rich_paint paint;
    struct weft_id first_new;    // the agent's first atom in this edit; 0 for initial content
    uint32_t painted;            // entries of `sequence` whose marks are complete
    struct weft_buffer plans;    // struct plan for each node
    struct weft_buffer sequence; // uint32_t: all nodes, in the order of their text
    struct weft_buffer text;
    struct weft_buffer taken; // uint32_t for each note: the node that has taken this box
    struct weft_buffer have;  // values
    struct weft_buffer wanted;
    struct weft_buffer changes;
    struct weft_buffer lanes;     // struct lane each
    struct weft_buffer scratch;   // uint32_t each, or JSON
    struct weft_buffer suggested; // from rich_decisions_find()
};

static struct plan *plan_at(const struct replace *replace, uint32_t node)
{
    return (struct plan *)(void *)replace->plans.data + node;
}

static uint32_t *number_at(const struct weft_buffer *numbers, size_t at)
{
    return (uint32_t *)(void *)numbers->data + at;
}

// Makes a buffer an array of `count` times RICH_NONE.
static enum weft_status reset_numbers(struct weft_buffer *numbers, size_t count)
{
    numbers->size = 0;
    if (weft_buffer_reserve(numbers, (count + 1) * sizeof(uint32_t)) != WEFT_OK)
        return WEFT_NO_MEMORY;
    numbers->size = count * sizeof(uint32_t);
    memset(numbers->data, 0xff, numbers->size);
    return WEFT_OK;
}

static const struct rich_tree_node *node_at(const struct replace *replace, uint32_t node)
{
    return rich_tree_at(replace->tree, node);
}

static uint64_t atom_of(const struct replace *replace, uint32_t box)
{
    return box == RICH_NONE ? RICH_NOTHING : rich_note_at(replace->index, box)->atom;
}

// Steps through the children of a node.
#define FOR_CHILDREN(child, replace, node)                                                         \
    for (uint32_t child = (node) + 1; child < node_at(replace, node)->end;                         \
         child = node_at(replace, child)->end)

// ------------------------------------------------------------------------------------------ layout

// Gives a cell the first free column from `*x` on. `scratch` has, for each column, the first row in
// which it is free again.
static enum weft_status place_cell(struct replace *replace, uint32_t cell, uint32_t y, uint32_t *x,
                                   uint64_t width_max)
{
    struct weft_buffer *until = &replace->scratch;
    struct weft_rich_values values = node_at(replace, cell)->values;
    uint32_t width = rich_tree_span(rich_values_get(values, NOTES_COLSPAN));
    uint32_t end = y + rich_tree_span(rich_values_get(values, NOTES_ROWSPAN));
    while (*x < until->size / sizeof(end) && *number_at(until, *x) > y)
        ++*x;
    if ((uint64_t)*x + width > width_max)
        return WEFT_LIMIT;
    plan_at(replace, cell)->x = *x;
    for (uint32_t i = 0; i < width; i++, ++*x)
        if (*x < until->size / sizeof(end))
            *number_at(until, *x) = end;
        else if (weft_buffer_append(until, &end, sizeof(end)) != WEFT_OK)
            return WEFT_NO_MEMORY;
    return WEFT_OK;
}

// Places the cells of a table, and takes its slots from `slots_left`. All tables share one supply,
// because otherwise each small table could claim a thousand columns.
static enum weft_status lay_out_table(struct replace *replace, uint32_t table, uint64_t *slots_left)
{
    uint64_t height = 0;
    uint64_t cells = 0;
    FOR_CHILDREN (row, replace, table) {
        height++;
        FOR_CHILDREN (cell, replace, row)
            cells++;
    }
    uint64_t slots_max = rich_tree_slots_max(cells);
    if (slots_max > *slots_left)
        slots_max = *slots_left;
    uint32_t y = 0;
    replace->scratch.size = 0;
    FOR_CHILDREN (row, replace, table) {
        uint32_t x = 0;
        FOR_CHILDREN (cell, replace, row) {
            enum weft_status status = place_cell(replace, cell, y, &x, slots_max / height);
            if (status != WEFT_OK)
                return status;
        }
        y++;
    }
    plan_at(replace, table)->x = (uint32_t)(replace->scratch.size / sizeof(uint32_t));
    *slots_left -= height * plan_at(replace, table)->x;
    return WEFT_OK;
}

static enum weft_status lay_out(struct replace *replace)
{
    uint32_t count = rich_tree_count(replace->tree);
    struct plan empty = {.anchor = RICH_NONE, .box = RICH_NONE, .last_box = RICH_NONE};
    for (uint32_t node = 0; node < count; node++)
        if (weft_buffer_append(&replace->plans, &empty, sizeof(empty)) != WEFT_OK ||
            weft_buffer_append(&replace->sequence, &node, sizeof(node)) != WEFT_OK)
            return WEFT_NO_MEMORY;
    uint64_t cells = 0;
    for (uint32_t node = 0; node < count; node++)
        cells += node_at(replace, node)->shape == WEFT_SHAPE_CELL;
    uint64_t slots_left = rich_tree_slots_max(cells);
    enum weft_status status = WEFT_OK;
    for (uint32_t node = 0; node < count && status == WEFT_OK; node++)
        if (node_at(replace, node)->shape == WEFT_SHAPE_TABLE)
            status = lay_out_table(replace, node, &slots_left);
    return status;
}

// A node of a table, with the place in the old text of the cell that it belongs to.
struct sorted_node {
    uint64_t place;
    uint32_t node;
};

static int compare_sorted(const void *a, const void *b)
{
    const struct sorted_node *x = a;
    const struct sorted_node *y = b;
    if (x->place != y->place)
        return x->place < y->place ? -1 : 1;
    return (x->node > y->node) - (x->node < y->node);
}

// Sorts the cells of a table by where their lines are in the document. A new cell follows the cell
// before it. `scratch` has the old line of each node.
static enum weft_status sort_cells(struct replace *replace, const struct weft_rich_tree *current,
                                   uint32_t table)
{
    struct weft_buffer *list = &replace->lanes;
    uint64_t place = 0;
    list->size = 0;
    for (uint32_t node = table; node < node_at(replace, table)->end; node++) {
        bool cell = node_at(replace, node)->depth == node_at(replace, table)->depth + 2;
        for (uint32_t line = node; cell && line < node_at(replace, node)->end; line++) {
            uint32_t old = *number_at(&replace->scratch, line);
            if (old != RICH_TREE_NONE && rich_tree_at(current, old)->index > 0) {
                place = rich_tree_at(current, old)->index;
                break;
            }
        }
        struct sorted_node entry = {place, node};
        if (weft_buffer_append(list, &entry, sizeof(entry)) != WEFT_OK)
            return WEFT_NO_MEMORY;
    }
    struct sorted_node *sorted = (void *)list->data;
    size_t count = list->size / sizeof(*sorted);
    qsort(sorted, count, sizeof(*sorted), compare_sorted);
    for (size_t i = 0; i < count; i++)
        *number_at(&replace->sequence, table + i) = sorted[i].node;
    return WEFT_OK;
}

// Returns whether the lines of a document's tree are in the order of its text.
static bool is_in_order(const struct weft_rich_tree *current)
{
    uint64_t last = 0;
    for (uint32_t i = 0; i < rich_tree_count(current); i++) {
        const struct rich_tree_node *node = rich_tree_at(current, i);
        if (node->kind != WEFT_NODE_LINE || node->index == 0)
            continue;
        if (node->index < last)
            return false;
        last = node->index;
    }
    return true;
}

// After concurrent changes, the cells of a table can be in any order in the text. This keeps that
// order, because moving text would lose its authors and comments.
static enum weft_status keep_order(struct replace *replace, const struct weft_rich_tree *current)
{
    const struct weft_rich_tree *tree = replace->tree;
    if (!current || is_in_order(current))
        return WEFT_OK;
    struct rich_side sides[] = {{current, .text = span_of_buffer(&current->text)},
                                {tree, .text = span_of_buffer(&tree->text)}};
    replace->changes.size = 0;
    bool failed = rich_targets_find(sides, 2) ||
                  reset_numbers(&replace->scratch, rich_tree_count(tree)) ||
                  rich_targets_diff(&replace->changes, sides, sides[0].text, sides[1].text) ||
                  (tree->text.size > 0 && rich_align(&replace->changes, sides));
    rich_targets_finish(sides, 2);
    if (failed)
        return WEFT_NO_MEMORY;
    rich_tree_pair_lines(number_at(&replace->scratch, 0), tree, current, &replace->changes);
    for (uint32_t node = 0; node < rich_tree_count(tree); node++) {
        if (node_at(replace, node)->shape != WEFT_SHAPE_TABLE)
            continue;
        if (sort_cells(replace, current, node) != WEFT_OK)
            return WEFT_NO_MEMORY;
        node = node_at(replace, node)->end - 1;
    }
    return WEFT_OK;
}

static enum weft_status join_text(struct replace *replace)
{
    for (uint32_t i = 0; i < rich_tree_count(replace->tree); i++) {
        uint32_t at = *number_at(&replace->sequence, i);
        const struct rich_tree_node *node = node_at(replace, at);
        plan_at(replace, at)->position = (uint32_t)replace->text.size;
        if (node->size > 0 &&
            weft_buffer_append(&replace->text, replace->tree->text.data + node->start,
                               node->size) != WEFT_OK)
            return WEFT_NO_MEMORY;
    }
    return WEFT_OK;
}

static enum weft_status edit_text(struct replace *replace, const struct weft_rich_tree *current)
{
    struct rga *rga = doc_rga(replace->doc);
    const struct agent *agent = agents_at(&rga->agents, rga->local);
    replace->first_new = (struct weft_id){agent->id, agent->next};
    if (reset_numbers(&replace->scratch, rich_tree_count(replace->tree)) != WEFT_OK)
        return WEFT_NO_MEMORY;
    for (uint32_t node = 0; node < rich_tree_count(replace->tree); node++)
        *number_at(&replace->scratch, node) = plan_at(replace, node)->position;
    struct rich_side wanted = {replace->tree, span_of_buffer(&replace->text),
                               .positions = number_at(&replace->scratch, 0)};
    enum weft_status status = rich_edit_text(replace->doc, replace->writer, current, wanted);
    return status == WEFT_OK ? weft_rich_commit(replace->writer) : status;
}

// ---------------------------------------------------------------------------------- choosing boxes

static struct weft_id element_at(const struct replace *replace, uint64_t position)
{
    struct weft_id id;
    enum weft_status status = weft_doc_id_at(&id, replace->doc, WEFT_UTF8, position);
    assert(status == WEFT_OK);
    (void)status;
    return id;
}

// Returns whether a node can take an existing box.
static bool suits(const struct replace *replace, uint32_t at, uint32_t box)
{
    const struct rich_tree_node *node = node_at(replace, at);
    const struct plan *parent = plan_at(replace, node->parent);
    uint64_t atom = atom_of(replace, box);
    uint32_t taker = *number_at(&replace->taken, box);
    if (rich_lines_box_shape(replace->index, box) != node->shape)
        return false;
    if (node->shape == WEFT_SHAPE_ROW &&
        (parent->box == RICH_NONE || rich_lines_parent(replace->index, atom) != parent->box))
        return false;
    if (node->shape != WEFT_SHAPE_PLAIN)
        return taker == RICH_NONE;
    if (taker == RICH_NONE)
        return span_equal(rich_index_json(replace->index, atom, NOTES_TYPE),
                          rich_values_get(node->values, NOTES_TYPE));
    // An interrupted box is shown twice. Both parts can keep it as long as they agree.
    const struct rich_tree_node *other = node_at(replace, taker);
    bool same_parent =
        other->parent == node->parent ||
        (parent->box != RICH_NONE && parent->box == plan_at(replace, other->parent)->box);
    return same_parent && parent->last_box != box && rich_values_equal(other->values, node->values);
}

static uint32_t choose_box(const struct replace *replace, uint32_t at)
{
    uint32_t path[WEFT_RICH_DEPTH_MAX];
    uint32_t count = rich_lines_path(path, replace->index, plan_at(replace, at)->anchor);
    uint32_t level = node_at(replace, at)->depth - 1;
    if (level < count && suits(replace, at, path[level]))
        return path[level];
    for (uint32_t i = 0; i < count; i++)
        if (suits(replace, at, path[i]))
            return path[i];
    return RICH_NONE;
}

static enum weft_status choose_boxes(struct replace *replace)
{
    uint32_t count = rich_tree_count(replace->tree);
    if (reset_numbers(&replace->taken, replace->index->notes.count) != WEFT_OK)
        return WEFT_NO_MEMORY;
    for (uint32_t at = count - 1; at > 0; at--) {
        struct plan *plan = plan_at(replace, at);
        if (node_at(replace, at)->kind == WEFT_NODE_LINE) {
            struct weft_id id = element_at(replace, plan->position);
            plan->anchor =
                rich_lines_parent(replace->index, rich_index_atom(replace->index->rga, id));
        }
        if (plan->anchor != RICH_NONE)
            plan_at(replace, node_at(replace, at)->parent)->anchor = plan->anchor;
    }
    for (uint32_t at = 1; at < count; at++) {
        struct plan *plan = plan_at(replace, at);
        if (node_at(replace, at)->kind == WEFT_NODE_BOX)
            plan->box = choose_box(replace, at);
        if (plan->box != RICH_NONE && *number_at(&replace->taken, plan->box) == RICH_NONE)
            *number_at(&replace->taken, plan->box) = at;
        plan_at(replace, node_at(replace, at)->parent)->last_box = plan->box;
    }
    return WEFT_OK;
}

// ------------------------------------------------------------------------------------------ values

// Returns whether a stored value stays although the tree does not mention it: the place of a row,
// and reserved keys that this version of weft does not know.
static bool is_retained(const struct weft_rich_value *value)
{
    uint32_t word = notes_find_word(rich_values_key(value));
    return rich_values_is_reserved(value) &&
           (word == NOTES_ORDER || word == NOTES_SHOWN || word > NOTES_CONTENT);
}

// Fills `changes` with what a subject needs to get the values in `wanted`.
static enum weft_status find_changes(struct replace *replace, uint64_t subject)
{
    replace->have.size = 0;
    replace->changes.size = 0;
    rich_values_sort(&replace->wanted, 0);
    struct weft_rich_values wanted = rich_values_of(&replace->wanted);
    if (rich_index_values(&replace->have, NULL, replace->index, subject) != WEFT_OK ||
        rich_values_changes(&replace->changes, rich_values_of(&replace->have), wanted) != WEFT_OK)
        return WEFT_NO_MEMORY;
    struct weft_rich_value *changes = (void *)replace->changes.data;
    size_t count = 0;
    for (size_t i = 0; i < replace->changes.size / sizeof(*changes); i++) {
        bool omitted = !rich_values_search(wanted, rich_values_key(&changes[i]));
        if (!omitted || (subject != RICH_ROOT && !is_retained(&changes[i])))
            changes[count++] = changes[i];
    }
    replace->changes.size = count * sizeof(*changes);
    return WEFT_OK;
}

// Returns whether a line was just added, as opposed to split off another one.
static bool is_new_block(const struct replace *replace, uint32_t line)
{
    uint32_t last = node_at(replace, line)->end - 1;
    uint32_t end = plan_at(replace, last)->position + node_at(replace, last)->size;
    struct weft_id first = element_at(replace, plan_at(replace, line)->position);
    struct weft_cursor cursor;
    return first.agent == replace->first_new.agent && first.seq >= replace->first_new.seq &&
           weft_doc_cursor_at(&cursor, replace->doc, WEFT_UTF8, end, WEFT_AFTER) == WEFT_OK &&
           cursor.id.agent == first.agent && cursor.id.seq >= replace->first_new.seq;
}

// Fills `wanted` with all values that a node must have.
static enum weft_status list_values(struct replace *replace, uint32_t at)
{
    const struct rich_tree_node *node = node_at(replace, at);
    struct weft_rich_value more[4];
    size_t count = 0;
    if (node->kind == WEFT_NODE_BOX || node->kind == WEFT_NODE_LINE) {
        more[count++] = rich_values_make(NOTES_SHAPE, rich_tree_shape_json(node->shape));
        more[count++] =
            node->parent == 0
                ? rich_values_make(NOTES_PARENT, (struct span){NULL, 0})
                : rich_values_make_ref(NOTES_PARENT, plan_at(replace, node->parent)->id);
    }
    if (node->kind == WEFT_NODE_LINE && is_new_block(replace, at))
        more[count++] = rich_values_make(NOTES_GONE, notes_word(NOTES_FALSE));
    if (node->shape == WEFT_SHAPE_CELL)
        more[count++] = rich_values_make_ref(NOTES_COLUMN, plan_at(replace, at)->column);
    replace->wanted.size = 0;
    if (weft_buffer_append(&replace->wanted, node->values.all,
                           node->values.count * sizeof(*more)) != WEFT_OK)
        return WEFT_NO_MEMORY;
    return weft_buffer_append(&replace->wanted, more, count * sizeof(*more));
}

// Gives a subject the values in `wanted`.
static enum weft_status write_values(struct replace *replace, struct weft_id subject)
{
    enum weft_status status = find_changes(replace, rich_index_atom(replace->index->rga, subject));
    if (status != WEFT_OK)
        return status;
    return rich_writer_set_all(replace->writer, subject, rich_values_of(&replace->changes));
}

// Removes the $type from each "\n" and U+FFFC in a text, so that they are only characters.
static enum weft_status write_text(struct replace *replace, uint32_t at)
{
    const struct rich_tree_node *node = node_at(replace, at);
    uint32_t start = plan_at(replace, at)->position;
    enum weft_status status = WEFT_OK;
    replace->wanted.size = 0;
    for (uint32_t i = start; i < start + node->size && status == WEFT_OK; i++)
        if (rich_tree_can_have_type(replace->text.data + i))
            status = write_values(replace, element_at(replace, i));
    return status;
}

// ------------------------------------------------------------------------------------------ tables

static struct lane *lane_at(const struct replace *replace, size_t at)
{
    return (struct lane *)(void *)replace->lanes.data + at;
}

static size_t lane_count(const struct replace *replace)
{
    return replace->lanes.size / sizeof(struct lane);
}

static bool is_shown(const struct replace *replace, uint32_t box)
{
    return rich_index_flag(replace->index, atom_of(replace, box), NOTES_SHOWN);
}

// Keeps the $order of each lane that is in the right place, and spreads the others between them.
static void order_lanes(const struct replace *replace)
{
    size_t count = lane_count(replace);
    int64_t last = 0;
    for (size_t i = 0; i < count; i++) {
        uint64_t atom = atom_of(replace, lane_at(replace, i)->box);
        struct span json = rich_index_json(replace->index, atom, NOTES_ORDER);
        int64_t order = json_scan_scaled(json_scan_number(json), ORDER_SCALE);
        lane_at(replace, i)->order = order < ORDER_MAX ? order : 0;
    }
    for (size_t first = 0, end; first < count; first = end + 1) {
        for (end = first;
             end < count && lane_at(replace, end)->order <= last + (int64_t)(end - first);)
            end++;
        int64_t next = end < count ? lane_at(replace, end)->order : 0;
        int64_t step = end < count ? (next - last) / (int64_t)(end - first + 1) : ORDER_STEP;
        if (end == count && first > 0) { // so that what two people append does not interleave
            last += (int64_t)(replace->first_new.agent % ORDER_STEP);
            step = ORDER_APPENDED_STEP;
        }
        for (size_t i = first; i < end; i++)
            lane_at(replace, i)->order = last += step;
        if (end < count)
            lane_at(replace, end)->order = 0;
        last = next;
    }
}

// Shows a row or a column. This is a SET even for a new one, so that undo can cancel it.
static enum weft_status write_lane(struct replace *replace, const struct lane *lane)
{
    struct weft_rich_value values[2];
    size_t count = 0;
    replace->scratch.size = 0;
    if (lane->order > 0) {
        if (json_scan_put_scaled(&replace->scratch, (uint64_t)lane->order, ORDER_SCALE) != WEFT_OK)
            return WEFT_NO_MEMORY;
        values[count++] = rich_values_make(NOTES_ORDER, span_of_buffer(&replace->scratch));
    }
    if (!is_shown(replace, lane->box))
        values[count++] = rich_values_make(NOTES_SHOWN, notes_word(NOTES_TRUE));
    return rich_writer_set_all(replace->writer, lane->id, (struct weft_rich_values){values, count});
}

// Fills `scratch` with the existing rows or columns of a table.
static enum weft_status list_old_lanes(struct replace *replace, uint32_t table,
                                       enum weft_rich_shape shape)
{
    replace->scratch.size = 0;
    return rich_lines_axis(&replace->scratch, replace->index, plan_at(replace, table)->box, shape);
}

// Deletes the lanes in `scratch` that nobody has taken.
static enum weft_status hide_lanes(struct replace *replace)
{
    struct weft_rich_value hidden = rich_values_make(NOTES_SHOWN, notes_word(NOTES_FALSE));
    enum weft_status status = WEFT_OK;
    for (size_t i = 0; i < replace->scratch.size / sizeof(uint32_t) && status == WEFT_OK; i++) {
        uint32_t box = *number_at(&replace->scratch, i);
        if (*number_at(&replace->taken, box) == RICH_NONE && is_shown(replace, box))
            status =
                weft_rich_set(replace->writer, rich_index_id(replace->index, atom_of(replace, box)),
                              (struct weft_rich_values){&hidden, 1});
    }
    return status;
}

// Lets a column keep the box that a cell which begins in it had as its $column.
static void choose_column(const struct replace *replace, uint32_t table, uint32_t cell)
{
    struct rich_index *index = replace->index;
    struct lane *lane = lane_at(replace, plan_at(replace, cell)->x);
    uint64_t atom =
        rich_index_ref(index, atom_of(replace, plan_at(replace, cell)->box), NOTES_COLUMN);
    uint32_t box = rich_index_box(index, atom, false);
    lane->node = cell;
    if (lane->box != RICH_NONE || box == RICH_NONE || plan_at(replace, table)->box == RICH_NONE ||
        *number_at(&replace->taken, box) != RICH_NONE ||
        rich_lines_box_shape(index, box) != WEFT_SHAPE_COLUMN ||
        rich_lines_parent(index, atom) != plan_at(replace, table)->box)
        return;
    lane->box = box;
    *number_at(&replace->taken, box) = cell;
}

// Fills `lanes` with the columns of a table, and `scratch` with those that it had.
static enum weft_status choose_columns(struct replace *replace, uint32_t table)
{
    struct lane empty = {.box = RICH_NONE, .node = RICH_NONE};
    replace->lanes.size = 0;
    for (uint32_t x = 0; x < plan_at(replace, table)->x; x++)
        if (weft_buffer_append(&replace->lanes, &empty, sizeof(empty)) != WEFT_OK)
            return WEFT_NO_MEMORY;
    FOR_CHILDREN (row, replace, table)
        FOR_CHILDREN (cell, replace, row)
            choose_column(replace, table, cell);
    enum weft_status status = list_old_lanes(replace, table, WEFT_SHAPE_COLUMN);
    // Columns in which no cell begins take the remaining ones.
    size_t x = 0;
    for (size_t i = 0; i < replace->scratch.size / sizeof(uint32_t); i++) {
        uint32_t box = *number_at(&replace->scratch, i);
        while (x < lane_count(replace) && lane_at(replace, x)->node != RICH_NONE)
            x++;
        if (x < lane_count(replace) && *number_at(&replace->taken, box) == RICH_NONE &&
            is_shown(replace, box)) {
            lane_at(replace, x++)->box = box;
            *number_at(&replace->taken, box) = table;
        }
    }
    return status;
}

static enum weft_status write_columns(struct replace *replace, uint32_t table)
{
    struct weft_rich_value values[] = {
        rich_values_make_ref(NOTES_PARENT, plan_at(replace, table)->id),
        rich_values_make(NOTES_SHAPE, rich_tree_shape_json(WEFT_SHAPE_COLUMN)),
    };
    enum weft_status status = choose_columns(replace, table);
    if (status != WEFT_OK)
        return status;
    status = hide_lanes(replace);
    order_lanes(replace);
    for (size_t x = 0; x < lane_count(replace) && status == WEFT_OK; x++) {
        struct lane *lane = lane_at(replace, x);
        lane->id = rich_index_id(replace->index, atom_of(replace, lane->box));
        if (lane->box == RICH_NONE)
            status =
                weft_rich_new(&lane->id, replace->writer, (struct weft_rich_values){values, 2});
        if (status == WEFT_OK)
            status = write_lane(replace, lane);
    }
    FOR_CHILDREN (row, replace, table)
        FOR_CHILDREN (cell, replace, row)
            plan_at(replace, cell)->column = lane_at(replace, plan_at(replace, cell)->x)->id;
    return status;
}

// Writes the columns of a table, deletes the rows that are gone, and orders the others.
static enum weft_status write_table(struct replace *replace, uint32_t table)
{
    enum weft_status status = write_columns(replace, table);
    if (status != WEFT_OK)
        return status;
    replace->lanes.size = 0;
    FOR_CHILDREN (row, replace, table) {
        struct lane lane = {.box = plan_at(replace, row)->box, .node = row};
        if (weft_buffer_append(&replace->lanes, &lane, sizeof(lane)) != WEFT_OK)
            return WEFT_NO_MEMORY;
    }
    order_lanes(replace);
    for (size_t y = 0; y < lane_count(replace); y++)
        plan_at(replace, lane_at(replace, y)->node)->order = lane_at(replace, y)->order;
    status = list_old_lanes(replace, table, WEFT_SHAPE_ROW);
    if (status != WEFT_OK)
        return status;
    return hide_lanes(replace);
}

// ------------------------------------------------------------------------------------------- nodes

static enum weft_status write_box(struct replace *replace, uint32_t at)
{
    struct plan *plan = plan_at(replace, at);
    enum weft_status status = WEFT_OK;
    if (plan->box == RICH_NONE) {
        status = find_changes(replace, RICH_NOTHING);
        if (status == WEFT_OK)
            status =
                rich_writer_new_all(&plan->id, replace->writer, rich_values_of(&replace->changes));
    } else {
        plan->id = rich_index_id(replace->index, atom_of(replace, plan->box));
        if (*number_at(&replace->taken, plan->box) == at)
            status = write_values(replace, plan->id);
    }
    if (status != WEFT_OK)
        return status;
    if (node_at(replace, at)->shape == WEFT_SHAPE_ROW)
        return write_lane(replace, &(struct lane){plan->box, at, plan->order, plan->id});
    return node_at(replace, at)->shape == WEFT_SHAPE_TABLE ? write_table(replace, at) : WEFT_OK;
}

static enum weft_status write_node(struct replace *replace, uint32_t at)
{
    enum weft_rich_node_kind kind = node_at(replace, at)->kind;
    if (kind == WEFT_NODE_TEXT)
        return write_text(replace, at);
    enum weft_status status = list_values(replace, at);
    if (status != WEFT_OK)
        return status;
    if (kind == WEFT_NODE_BOX)
        return write_box(replace, at);
    if (kind == WEFT_NODE_ROOT)
        return write_values(replace, WEFT_ID_ROOT);
    return write_values(replace, element_at(replace, plan_at(replace, at)->position));
}

// Paints the text and the embeds in a stretch of the document.
static enum weft_status paint_stretch(void *context, const struct rich_stretch *stretch)
{
    struct replace *replace = context;
    struct weft_rich_value have[WEFT_RICH_MARKS_MAX];
    for (uint32_t i = 0; i < stretch->count; i++)
        have[i] = rich_index_value(replace->index, stretch->pairs[i]);
    for (; replace->painted < rich_tree_count(replace->tree); replace->painted++) {
        uint32_t at = *number_at(&replace->sequence, replace->painted);
        const struct rich_tree_node *node = node_at(replace, at);
        uint64_t start = plan_at(replace, at)->position;
        uint64_t end = start + node->size;
        enum weft_status status = WEFT_OK;
        if (node->kind > WEFT_NODE_LINE && start < stretch->end)
            status =
                rich_paint_range(&replace->paint, start > stretch->start ? start : stretch->start,
                                 end < stretch->end ? end : stretch->end,
                                 (struct weft_rich_values){have, stretch->count}, node->marks);
        if (status != WEFT_OK || end > stretch->end)
            return status;
    }
    return WEFT_OK;
}

// This has no limit, because the text has changed already. weft_rich_replace() has checked before.
static enum weft_status visit_marks(const struct replace *replace,
                                    enum weft_status (*visit)(void *context,
                                                              const struct rich_stretch *stretch),
                                    void *context)
{
    struct rich_work_range all = {WEFT_UTF8, .length = replace->text.size};
    return rich_marks_visit(&(uint64_t){UINT64_MAX}, replace->doc, all, NULL, false, visit,
                            context);
}

struct mark_count {
    const struct rich_index *index;
    uint64_t work; // that is left
};

static enum weft_status count_marks(void *context, const struct rich_stretch *stretch)
{
    struct mark_count *count = context;
    for (uint32_t i = 0; i < stretch->count; i++) {
        struct weft_rich_value mark = rich_index_value(count->index, stretch->pairs[i]);
        rich_index_spend(&count->work, rich_values_cost((struct weft_rich_values){&mark, 1}));
    }
    return stretch->count < WEFT_RICH_MARKS_MAX && count->work > 0 ? WEFT_OK : WEFT_LIMIT;
}

// Returns false if count_marks() would reach no limit even if each stretch had the largest value of
// every key. `scratch` must have RICH_NONE for each key.
static bool may_have_excess_marks(const struct replace *replace, uint64_t work)
{
    const struct rich_index *index = replace->index;
    uint64_t stretches = 1;
    uint64_t cost = 0;
    uint32_t keys = 0;
    for (uint32_t i = 0; i < index->pairs.count && keys < WEFT_RICH_MARKS_MAX; i++) {
        const struct rich_pair *pair = rich_pair_at(index, i);
        if (pair->reg != RICH_NONE)
            continue; // it is not in a mark
        struct weft_rich_value mark = rich_index_value(index, i);
        uint32_t own = (uint32_t)rich_values_cost((struct weft_rich_values){&mark, 1});
        uint32_t *largest = number_at(&replace->scratch, pair->key);
        if (*largest == RICH_NONE) {
            *largest = 0;
            keys++;
        }
        if (own > *largest) {
            cost += own - *largest;
            *largest = own;
        }
        stretches += pair->key == NOTES_EXACT ? 2 * RICH_EXACT_LENGTH_MAX : 2;
    }
    return keys == WEFT_RICH_MARKS_MAX || cost >= work / stretches;
}

// Removes all marks if comparing them with the tree's is too expensive, or if some may be hidden
// behind the limit. Those would appear when the ones in front of them are removed.
static enum weft_status clear_excess_marks(struct replace *replace)
{
    const struct rich_index *index = replace->index;
    struct mark_count count = {index, rich_edit_work_max(replace->doc, replace->tree)};
    enum weft_status status =
        reset_numbers(&replace->scratch, NOTES_WORD_COUNT + index->keys.count);
    if (status == WEFT_OK && may_have_excess_marks(replace, count.work))
        status = visit_marks(replace, count_marks, &count);
    if (status != WEFT_LIMIT)
        return status;
    status = reset_numbers(&replace->scratch, NOTES_WORD_COUNT + index->keys.count);
    for (uint32_t i = 0; i < index->pairs.count && status == WEFT_OK; i++) {
        const struct rich_pair *pair = rich_pair_at(index, i);
        struct weft_rich_value removal = rich_index_value(index, i);
        uint32_t *seen = number_at(&replace->scratch, pair->key);
        if (rich_note_at(index, pair->note)->form != WEFT_NOTE_MARK || *seen != RICH_NONE ||
            rich_values_is_reserved(&removal))
            continue;
        *seen = i;
        removal.type = WEFT_RICH_NONE;
        status = weft_rich_mark(replace->writer, WEFT_CURSOR_START, WEFT_CURSOR_END,
                                (struct weft_rich_values){&removal, 1});
    }
    if (status != WEFT_OK)
        return status;
    status = weft_rich_commit(replace->writer);
    if (status != WEFT_OK)
        return status;
    return rich_index_open(&replace->index, replace->doc);
}

// Commits the values, so that the lines are final.
static enum weft_status settle_lines(struct replace *replace)
{
    enum weft_status status = weft_rich_commit(replace->writer);
    if (status == WEFT_OK)
        status = rich_edit_join_gone(replace->doc, replace->writer);
    return status == WEFT_OK ? weft_rich_commit(replace->writer) : status;
}

// Writes all notes. The document has the right text by now.
static enum weft_status write_notes(struct replace *replace)
{
    enum weft_status status = rich_index_open(&replace->index, replace->doc);
    if (status != WEFT_OK)
        return status;
    status = clear_excess_marks(replace);
    if (status != WEFT_OK)
        return status;
    status = choose_boxes(replace);
    for (uint32_t at = 0; at < rich_tree_count(replace->tree) && status == WEFT_OK; at++)
        status = write_node(replace, at);
    // How far a mark reaches depends on the lines. Initial content has no marks yet.
    if (status == WEFT_OK && replace->first_new.agent != 0)
        status = settle_lines(replace);
    if (status == WEFT_OK)
        status = rich_index_open(&replace->index, replace->doc);
    if (status != WEFT_OK)
        return status;
    status = visit_marks(replace, paint_stretch, replace);
    if (status != WEFT_OK)
        return status;
    return rich_paint_flush(&replace->paint);
}

// Writes only the values of the root.
static enum weft_status write_root(struct replace *replace)
{
    enum weft_status status = rich_index_open(&replace->index, replace->doc);
    if (status != WEFT_OK)
        return status;
    return write_node(replace, 0);
}

static enum weft_status write_all(struct replace *replace, const struct weft_rich_tree *current,
                                  bool initial)
{
    enum weft_status status = lay_out(replace);
    if (status != WEFT_OK)
        return status;
    if (keep_order(replace, current) != WEFT_OK || join_text(replace) != WEFT_OK)
        return WEFT_NO_MEMORY;
    bool decides = current;
    if (decides && rich_decisions_find(&replace->suggested, replace->doc) != WEFT_OK)
        return WEFT_NO_MEMORY;
    status = initial ? weft_doc_insert_initial(replace->doc, replace->text.data, replace->text.size)
                     : edit_text(replace, current);
    if (status == WEFT_OK)
        status = write_notes(replace);
    if (status == WEFT_OK && decides)
        status = weft_rich_commit(replace->writer);
    if (status == WEFT_OK && decides)
        status = rich_decisions_write(replace->writer, replace->doc, &replace->suggested);
    return status;
}

// @param current The tree of the document if it is rich and can be read, otherwise NULL.
static enum weft_status run(struct weft_doc *doc, const struct weft_rich_tree *tree,
                            const struct weft_rich_tree *current, bool initial)
{
    const struct weft_allocator *allocator = &doc_rga(doc)->allocator;
    struct replace replace = {.doc = doc, .tree = tree};
    struct weft_buffer *buffers[] = {
        &replace.plans,  &replace.sequence, &replace.text,  &replace.taken,   &replace.have,
        &replace.wanted, &replace.changes,  &replace.lanes, &replace.scratch, &replace.suggested,
    };
    enum weft_status status = initial
                                  ? rich_writer_create_initial(&replace.writer, doc, WEFT_RUN_NOTES)
                                  : weft_rich_writer_create(&replace.writer, doc, WEFT_RUN_NOTES);
    if (status != WEFT_OK)
        return status;
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_init(buffers[i], allocator);
    rich_paint_init(&replace.paint, doc, replace.writer, allocator);
    if (current && rich_tree_equal(current, tree))
        status = write_root(&replace);
    else
        status = write_all(&replace, current, initial);
    if (status == WEFT_OK)
        status = weft_rich_commit(replace.writer);
    rich_paint_finish(&replace.paint);
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_finish(buffers[i]);
    weft_rich_writer_destroy(replace.writer);
    return status;
}

static bool stop_visit(void *context, const struct weft_rich_stretch *stretch)
{
    (void)context;
    (void)stretch;
    return false;
}

// Returns WEFT_LIMIT if a document has stored so many marks that even removing them takes too long.
static enum weft_status check_mark_count(const struct weft_doc *doc, uint64_t work)
{
    struct rich_work_range all = {WEFT_UTF8, .length = weft_doc_length(doc, WEFT_UTF8)};
    return rich_work_marks(&work, doc, all, stop_visit, NULL);
}

// Returns whether the form has lost nothing, so that rich_merge() would only copy `wanted`.
static bool is_lossless(const struct weft_rich_tree *current, const struct weft_rich_tree *base,
                        const struct weft_rich_tree *wanted)
{
    return rich_tree_at(base, 0)->values.count == 0 && rich_tree_at(wanted, 0)->values.count == 0 &&
           rich_tree_equal(current, base);
}

enum weft_status weft_rich_replace(struct weft_doc *doc, const struct weft_rich_tree *tree,
                                   const struct weft_rich_replace_options *options)
{
    const struct weft_rich_tree *base = options ? options->base : NULL;
    struct weft_rich_tree *current = NULL;
    struct weft_rich_tree *merged = NULL;
    bool rich;
    if (doc_rga(doc)->local == AGENT_NONE || rich_tree_count(tree) == 0 ||
        (base && rich_tree_count(base) == 0))
        return WEFT_INVALID;
    enum weft_status status = weft_rich_is_rich(&rich, doc);
    if (status == WEFT_OK && rich && base && rich_tree_equal(base, tree) &&
        rich_values_equal(rich_tree_at(base, 0)->values, rich_tree_at(tree, 0)->values))
        return WEFT_OK;
    if (status == WEFT_OK && (rich || base))
        status =
            rich_tree_read(&current, doc, rich_edit_work_max(doc, tree), &doc_rga(doc)->allocator);
    if (status == WEFT_LIMIT && !base) // it is too expensive to read, but may still be replaced
        status = check_mark_count(doc, rich_edit_work_max(doc, tree));
    if (status == WEFT_OK && base && !is_lossless(current, base, tree))
        status = rich_merge(&merged, current, base, tree);
    if (status == WEFT_OK)
        status = run(doc, merged ? merged : tree, rich ? current : NULL, false);
    weft_rich_tree_destroy(merged);
    weft_rich_tree_destroy(current);
    return status;
}

enum weft_status weft_rich_insert_initial(struct weft_doc *doc, const struct weft_rich_tree *tree)
{
    return rich_tree_count(tree) == 0 ? WEFT_INVALID : run(doc, tree, NULL, true);
}
