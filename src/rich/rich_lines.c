// SPDX-License-Identifier: MIT
// Finds the lines of a range of text, the boxes around them, and the rows and columns of a table.
// None of this reads more of the document than it returns, so an editor can follow a change
// cheaply.
#include <stdlib.h>

#include "base/json_scan.h"
#include "rich/rich_index.h"

enum { LATER_SLOTS_MAX = 1024 }; // see skip_joined()

enum weft_rich_shape rich_lines_parse_shape(struct span json)
{
    for (enum weft_rich_shape shape = WEFT_SHAPE_PRE; shape <= WEFT_SHAPE_CELL; shape++)
        if (span_equal(json, notes_word(NOTES_SHAPE_FIRST + (uint32_t)(shape - WEFT_SHAPE_PRE))))
            return shape;
    return WEFT_SHAPE_PLAIN;
}

enum weft_rich_shape rich_lines_box_shape(struct rich_index *index, uint32_t box)
{
    enum weft_rich_shape shape =
        rich_lines_parse_shape(rich_index_json(index, rich_note_at(index, box)->atom, NOTES_SHAPE));
    return shape >= WEFT_SHAPE_TABLE ? shape : WEFT_SHAPE_PLAIN;
}

bool rich_lines_is_typed(struct rich_index *index, uint64_t element)
{
    struct span type = rich_index_json(index, element, NOTES_TYPE);
    return type.data && type.data[0] == '"';
}

uint32_t rich_lines_parent(struct rich_index *index, uint64_t subject)
{
    return rich_index_box(index, rich_index_ref(index, subject, NOTES_PARENT), false);
}

// --------------------------------------------------------------------------------------- line ends

// Returns how many of the `length` elements of a text are before `end`.
static size_t count_elements(struct span text, size_t length, const uint8_t *end)
{
    size_t count = (size_t)(end - text.data);
    if (text.size > length) // it is not ASCII
        for (const uint8_t *byte = text.data; byte < end; byte++)
            count -= (*byte & 0xc0) == 0x80;
    return count;
}

// Moves a place forwards until it is before a visible "\n", or before other text that follows
// deleted text. Returns false at the end of the text.
// @param newline_out Whether it is the former.
static bool seek_forwards(bool *newline_out, const struct rich_index *index, struct btree_at *at)
{
    const struct rga *rga = index->rga;
    bool deleted = false;
    while (at->leaf != BTREE_NONE) {
        const struct btree_leaf *leaf = btree_leaf(&rga->tree, at->leaf);
        for (; at->slot < leaf->count; at->slot++, at->offset = 0) {
            uint32_t length = leaf_visible_length(leaf, at->slot);
            deleted |= length == 0 && index->has_gone;
            if (at->offset >= length)
                continue;
            uint32_t iv = leaf->iv[at->slot] + (uint32_t)at->offset;
            struct span text = text_view(&rga->text, iv, length - (uint32_t)at->offset);
            *newline_out = !deleted || text.data[0] == '\n';
            const uint8_t *found = deleted ? text.data : memchr(text.data, '\n', text.size);
            if (!found)
                continue;
            at->offset += count_elements(text, length - at->offset, found);
            return true;
        }
        *at = (struct btree_at){.leaf = leaf->next};
    }
    return false;
}

static uint32_t lamport_at(const struct rga *rga, struct btree_at at)
{
    const struct btree_leaf *leaf = btree_leaf(&rga->tree, at.leaf);
    const struct op *op = oplog_at(&rga->log, leaf->op[at.slot]);
    return op->lamport + (leaf->iv[at.slot] + (uint32_t)at.offset - op->iv);
}

// Moves a place backwards until it has passed a visible "\n". Returns false at the start of the
// text.
// @param oldest If not NULL, it looks for a deleted "\n" instead, and gives up at visible text.
// This is then lowered to the least Lamport time of the whole slots that it has passed.
static bool seek_backwards(const struct rga *rga, struct btree_at *at, uint32_t *oldest)
{
    for (;;) {
        const struct btree_leaf *leaf = btree_leaf(&rga->tree, at->leaf);
        if (at->offset > 0) {
            struct span text = text_view(&rga->text, leaf->iv[at->slot], (uint32_t)at->offset);
            const uint8_t *found = memrchr(text.data, '\n', text.size);
            at->offset = found ? count_elements(text, at->offset, found) : 0;
            if (found)
                return true;
        }
        if (oldest && lamport_at(rga, *at) < *oldest)
            *oldest = lamport_at(rga, *at);
        while (at->slot == 0) {
            if (leaf->prev == BTREE_NONE)
                return false;
            at->leaf = leaf->prev;
            leaf = btree_leaf(&rga->tree, at->leaf);
            at->slot = leaf->count;
        }
        at->offset = leaf_visible_length(leaf, --at->slot);
        if (oldest && at->offset > 0)
            return false;
        if (oldest)
            at->offset = leaf_length(leaf, at->slot);
    }
}

static uint64_t atom_at(const struct rga *rga, struct btree_at at)
{
    const struct btree_leaf *leaf = btree_leaf(&rga->tree, at.leaf);
    const struct op *op = oplog_at(&rga->log, leaf->op[at.slot]);
    return (uint64_t)op->agent << 32 | (op->seq + (leaf->iv[at.slot] + at.offset - op->iv));
}

static enum weft_rich_shape shape_of(struct rich_index *index, uint64_t line)
{
    enum weft_rich_shape shape = rich_lines_parse_shape(rich_index_json(index, line, NOTES_SHAPE));
    return shape <= WEFT_SHAPE_LEAF ? shape : WEFT_SHAPE_PLAIN;
}

// Moves a place back over what a join has deleted: to the element that it refers to, but behind
// what was inserted there later. Returns false unless there is only deleted text from there on.
static bool skip_joined(struct rich_index *index, struct btree_at *at, const struct rich_pair *gone)
{
    struct rga *rga = index->rga;
    uint64_t position = btree_index(&rga->tree, WEFT_SCALARS, *at);
    if (rich_marks_rank(rga, gone->ref) >= rich_marks_rank(rga, atom_at(rga, *at)))
        return false;
    uint32_t row = oplog_find(&rga->log, (uint32_t)(gone->ref >> 32), (uint32_t)gone->ref);
    *at = rga_locate(rga, row, (uint32_t)gone->ref);
    at->offset++;
    // The "\n" is older than the note about it, so this ends there at the latest.
    for (int slots = 0; slots < LATER_SLOTS_MAX; slots++) {
        const struct btree_leaf *leaf = btree_leaf(&rga->tree, at->leaf);
        if (at->offset < leaf_length(leaf, at->slot) &&
            lamport_at(rga, *at) < rich_note_at(index, gone->note)->lamport)
            return btree_index(&rga->tree, WEFT_SCALARS, *at) == position;
        *at = at->slot + 1 < leaf->count ? (struct btree_at){at->leaf, at->slot + 1, 0}
                                         : (struct btree_at){.leaf = leaf->next};
    }
    return false;
}

// Returns the "\n" of the removed block that the text at a place was typed into, or RICH_NOTHING.
// It looks at the deleted "\n" right before that text, from the last one backwards:
//
//   it has lost its $type, because splitting was undone                     pass it
//   it was added as a block, in front of older text that was deleted then   pass it
//   $gone is true, or false in a note that was undone                       this is the one
//   $gone refers to the element that it was joined to                       go on there
//   it has no $type, as in a code block                                     pass it
//   anything else was joined by a plain edit                                there is none
static uint64_t find_gone(struct rich_index *index, struct btree_at at)
{
    struct rga *rga = index->rga;
    uint32_t oldest = UINT32_MAX;
    while (seek_backwards(rga, &at, &oldest)) {
        uint64_t atom = atom_at(rga, at);
        const struct rich_pair *gone = rich_index_pair(index, atom, NOTES_GONE);
        if (!rich_lines_is_typed(index, atom) &&
            (!gone || rich_index_register(index, atom, NOTES_TYPE) != ORDMAP_NONE))
            continue;
        if (!gone)
            break;
        if (gone->type == WEFT_RICH_REF) {
            if (!skip_joined(index, &at, gone))
                break;
            oldest = UINT32_MAX;
        } else {
            const struct rich_register *reg = pool_at(&index->registers, gone->reg);
            if (reg->permanent && oldest < lamport_at(rga, at))
                continue;
            bool removed = rich_note_at(index, gone->note)->cancelled ||
                           rich_index_flag(index, atom, NOTES_GONE);
            return removed && shape_of(index, atom) != WEFT_SHAPE_LEAF ? atom : RICH_NOTHING;
        }
    }
    return RICH_NOTHING;
}

// ------------------------------------------------------------------------------------------- lines

struct scan {
    struct rich_index *index;
    enum weft_unit unit;
    uint64_t first; // the range of positions
    uint64_t last;
    struct weft_rich_line line; // the open line, without its length
    bool (*visit)(void *context, const struct weft_rich_line *line);
    void *context;
};

// Returns the place from which the lines around scalar `position` can be read: before the last
// "\n" that does not depend on an earlier one, or at the start of the text.
static struct btree_at find_start(struct rich_index *index, uint32_t position)
{
    struct rga *rga = index->rga;
    uint32_t start;
    if (position > 0) {
        struct btree_at at = btree_seek(&rga->tree, &start, WEFT_SCALARS, position - 1);
        at.offset++;
        while (seek_backwards(rga, &at, NULL))
            if ((index->formatting == 0 && !index->has_gone) ||
                rich_lines_is_typed(index, atom_at(rga, at)))
                return at;
    }
    return (struct btree_at){.leaf = rga->tree.first};
}

// Visits a line if it touches the range. Returns false if the visitor wants no more.
static bool publish(const struct scan *scan, struct weft_rich_line *line, uint64_t end)
{
    line->length = end - line->index;
    return end < scan->first || line->index > scan->last || scan->visit(scan->context, line);
}

// Ends the open line at `end`. Text after a leaf is a line of its own.
static bool close_line(struct scan *scan, uint64_t end)
{
    struct weft_rich_line line = scan->line;
    if (line.shape == WEFT_SHAPE_LEAF) {
        if (!publish(scan, &line, line.index))
            return false;
        line.start = WEFT_LINE_HEADLESS;
        line.shape = WEFT_SHAPE_PLAIN;
    }
    return (line.start == WEFT_LINE_HEADLESS && end == line.index) || publish(scan, &line, end);
}

static void open_line(struct scan *scan, uint64_t atom, bool typed, uint64_t start)
{
    struct rich_index *index = scan->index;
    struct weft_rich_line *line = &scan->line;
    line->start = typed ? WEFT_LINE_TYPED : WEFT_LINE_BARE;
    line->id = rich_index_id(index, atom);
    line->shape = WEFT_SHAPE_PLAIN;
    line->index = start;
    if (!typed)
        return;
    uint32_t parent = rich_lines_parent(index, atom);
    line->shape = shape_of(index, atom);
    line->parent = parent == RICH_NONE ? WEFT_ID_ROOT
                                       : rich_index_id(index, rich_note_at(index, parent)->atom);
}

static void scan_lines(struct scan *scan, struct btree_at at)
{
    struct rga *rga = scan->index->rga;
    scan->line = (struct weft_rich_line){
        .start = WEFT_LINE_HEADLESS,
        .id = WEFT_ID_ROOT,
        .parent = WEFT_ID_ROOT,
        .index = btree_index(&rga->tree, scan->unit, at),
    };
    for (bool newline; seek_forwards(&newline, scan->index, &at); at.offset++) {
        uint64_t atom = newline ? atom_at(rga, at) : find_gone(scan->index, at);
        bool typed = rich_lines_is_typed(scan->index, atom);
        if (atom == RICH_NOTHING || (!typed && scan->line.shape == WEFT_SHAPE_PRE))
            continue;
        uint64_t position = btree_index(&rga->tree, scan->unit, at);
        if (!close_line(scan, position) || position + newline > scan->last)
            return;
        open_line(scan, atom, typed, position + newline);
        scan->line.gone = !newline;
    }
    close_line(scan, rga->tree.total.units[scan->unit]);
}

enum weft_status weft_rich_lines(const struct weft_doc *doc, enum weft_unit unit, uint64_t index,
                                 uint64_t length,
                                 bool (*visit)(void *context, const struct weft_rich_line *line),
                                 void *context)
{
    struct rga *rga = doc_rga(doc);
    struct scan scan = {
        .unit = text_unit(&rga->text, unit),
        .first = index,
        .last = index + length,
        .visit = visit,
        .context = context,
    };
    uint64_t first;
    uint64_t end;
    if (!doc_find_range(rga, scan.unit, index, length, &first, &end))
        return WEFT_RANGE;
    enum weft_status status = rich_index_open(&scan.index, doc);
    if (status == WEFT_OK && rga->tree.total.units[WEFT_SCALARS] > 0)
        scan_lines(&scan, find_start(scan.index, (uint32_t)first));
    return status;
}

struct gone_lines {
    struct weft_buffer *out;
    struct rga *rga;
    enum weft_status status;
};

static bool add_gone(void *context, const struct weft_rich_line *line)
{
    struct gone_lines *gone = context;
    if (line->gone) {
        uint64_t atom = rich_index_atom(gone->rga, line->id);
        gone->status = weft_buffer_append(gone->out, &atom, sizeof(atom));
    }
    return gone->status == WEFT_OK;
}

enum weft_status rich_lines_gone(struct weft_buffer *out, const struct weft_doc *doc)
{
    struct rich_index *index;
    struct gone_lines gone = {out, doc_rga(doc), WEFT_OK};
    enum weft_status status = rich_index_open(&index, doc);
    if (status == WEFT_OK && index->has_gone)
        status = weft_rich_lines(doc, WEFT_SCALARS, 0, weft_doc_length(doc, WEFT_SCALARS), add_gone,
                                 &gone);
    return status == WEFT_OK ? gone.status : status;
}

// ------------------------------------------------------------------------------------------- boxes

uint32_t rich_lines_path(uint32_t path_out[WEFT_RICH_DEPTH_MAX], struct rich_index *index,
                         uint32_t box)
{
    uint32_t *end = path_out + WEFT_RICH_DEPTH_MAX;
    uint32_t *first = end;
    for (; box != RICH_NONE && first > path_out;
         box = rich_lines_parent(index, rich_note_at(index, box)->atom)) {
        const uint32_t *seen = first;
        while (seen < end && *seen != box)
            seen++;
        if (seen < end)
            break;
        *--first = box;
    }
    memmove(path_out, first, (size_t)(end - first) * sizeof(*first));
    return (uint32_t)(end - first);
}

enum weft_status weft_rich_path(struct weft_rich_path *path_out, const struct weft_doc *doc,
                                struct weft_id box)
{
    struct rich_index *index;
    uint32_t path[WEFT_RICH_DEPTH_MAX];
    enum weft_status status = rich_index_open(&index, doc);
    if (status != WEFT_OK)
        return status;
    uint32_t note = rich_index_box(index, rich_index_atom(index->rga, box), false);
    path_out->count = rich_lines_path(path, index, note);
    for (size_t i = 0; i < path_out->count; i++)
        path_out->boxes[i] = rich_index_id(index, rich_note_at(index, path[i])->atom);
    return WEFT_OK;
}

// A row or a column.
struct lane {
    struct json_scan_number order;
    const struct rich_index *index;
    uint32_t box;
};

static int compare_lanes(const void *a, const void *b)
{
    const struct lane *x = a;
    const struct lane *y = b;
    int order = json_scan_compare(x->order, y->order);
    if (order != 0)
        return order;
    // Age decides rather than the id, which changes when a fork is healed.
    return rich_index_is_newer(x->index, x->box, y->box) -
           rich_index_is_newer(x->index, y->box, x->box);
}

enum weft_status rich_lines_axis(struct weft_buffer *out, struct rich_index *index, uint32_t table,
                                 enum weft_rich_shape shape)
{
    const struct ordmap *map = &index->children;
    struct weft_buffer found;
    enum weft_status status = WEFT_OK;
    weft_buffer_init(&found, &index->rga->allocator);
    for (struct ordmap_at at = ordmap_seek_from(map, (uint64_t)table << 32);
         status == WEFT_OK && at.node != ORDMAP_NONE && ordmap_key(map, at) >> 32 == table;
         at = ordmap_next(map, at)) {
        struct lane lane = {.index = index, .box = ordmap_value(map, at)};
        uint64_t atom = rich_note_at(index, lane.box)->atom;
        if (rich_lines_box_shape(index, lane.box) != shape ||
            rich_lines_parent(index, atom) != table)
            continue;
        lane.order = json_scan_number(rich_index_json(index, atom, NOTES_ORDER));
        status = weft_buffer_append(&found, &lane, sizeof(lane));
    }
    struct lane *lanes = (void *)found.data;
    size_t count = found.size / sizeof(*lanes);
    if (count > 1)
        qsort(lanes, count, sizeof(*lanes), compare_lanes);
    for (size_t i = 0; i < count && status == WEFT_OK; i++)
        status = weft_buffer_append(out, &lanes[i].box, sizeof(lanes[i].box));
    weft_buffer_finish(&found);
    return status;
}

enum weft_status weft_rich_axis(struct weft_buffer *out, const struct weft_doc *doc,
                                struct weft_id table, enum weft_rich_shape shape)
{
    struct rich_index *index;
    struct weft_buffer boxes;
    enum weft_status status = rich_index_open(&index, doc);
    if (status != WEFT_OK)
        return status;
    weft_buffer_init(&boxes, &index->rga->allocator);
    uint32_t note = rich_index_box(index, rich_index_atom(index->rga, table), false);
    status = rich_lines_axis(&boxes, index, note, shape);
    const uint32_t *all = (const void *)boxes.data;
    size_t count = boxes.size / sizeof(*all);
    if (status == WEFT_OK)
        status = weft_buffer_reserve(out, count * sizeof(struct weft_id));
    for (size_t i = 0; i < count && status == WEFT_OK; i++) {
        struct weft_id id = rich_index_id(index, rich_note_at(index, all[i])->atom);
        status = weft_buffer_append(out, &id, sizeof(id));
    }
    weft_buffer_finish(&boxes);
    return status;
}
