// SPDX-License-Identifier: MIT
// Merges three trees, for forms such as Markdown that cannot express everything.
//
//   current  the document
//   base     the document after conversion to the form and back
//   wanted   what somebody made of that
//
// Differences between `base` and `current` are *losses* of the form. Differences between `base` and
// `wanted` are *edits*. The result has the edits, and everything that was lost and not edited. The
// texts are merged as in diff3; values and marks key by key. New text gets the lost marks of the
// text that it replaces or continues.
#include "base/utf8.h"
#include "rich/rich_targets.h"
#include "rich/rich_values.h"

#define NONE RICH_TREE_NONE

enum { CURRENT, BASE, WANTED, TREES };

// One thing as a node of each tree; NONE where a tree does not have it.
struct versions {
    uint32_t of[TREES];
};

// The boxes around a line of the result, outermost first.
struct path {
    uint32_t count;
    struct versions boxes[2 * WEFT_RICH_DEPTH_MAX];
};

// Pairs the boxes and lines of `base` with those of another tree.
struct pairing {
    struct weft_buffer edits; // from the text of `base` to the other text
    uint32_t *base_of;        // by node of the other tree
    uint32_t *other_of;       // by node of `base`
};

struct merge {
    const struct weft_rich_tree *trees[TREES];
    struct rich_side sides[TREES]; // of those trees
    struct weft_rich_tree *result;
    size_t result_bytes_max;   // of structure: each new piece of text can repeat a large lost mark
    struct pairing losses;     // with `current`
    struct pairing edits;      // with `wanted`
    uint32_t *wraps;           // by node of `wanted`: the lost box of `current` around it, or NONE
    struct weft_buffer memory; // holds the five arrays
    struct weft_buffer values;
    struct weft_buffer marks;
    struct weft_buffer changes;
    struct versions line; // the last line
    struct versions leaf; // stands for that line, if it has a current node
    bool line_waits;      // it is not in the result yet
    struct path open;     // of the last line in the result
    struct path next;
};

static const struct rich_tree_node *node_of(const struct merge *merge, int tree, uint32_t node)
{
    return rich_tree_at(merge->trees[tree], node);
}

// ----------------------------------------------------------------------------------- pairing boxes

static bool are_alike(const struct rich_tree_node *a, const struct rich_tree_node *b)
{
    return a->shape == b->shape && (a->shape != WEFT_SHAPE_PLAIN ||
                                    rich_tree_same_type(rich_values_get(a->values, NOTES_TYPE),
                                                        rich_values_get(b->values, NOTES_TYPE)));
}

// Pairs the boxes around two paired lines, from the inside outwards.
static void pair_boxes(struct pairing *pairing, const struct weft_rich_tree *base,
                       const struct weft_rich_tree *other, uint32_t line)
{
    uint32_t inner = pairing->base_of[line];
    for (uint32_t box = rich_tree_at(other, line)->parent; box != 0;
         box = rich_tree_at(other, box)->parent) {
        if (pairing->base_of[box] != NONE)
            return;
        for (uint32_t at = rich_tree_at(base, inner)->parent; at != 0;
             at = rich_tree_at(base, at)->parent) {
            if (pairing->other_of[at] == NONE &&
                are_alike(rich_tree_at(base, at), rich_tree_at(other, box))) {
                pairing->base_of[box] = inner = at;
                pairing->other_of[at] = box;
                break;
            }
        }
    }
}

static bool has_type(const struct rich_tree_node *node, const char *type)
{
    return rich_tree_same_type(rich_values_get(node->values, NOTES_TYPE), span_of_text(type));
}

// Returns whether a line has nothing but spaces and hard breaks.
static bool is_blank(const struct weft_rich_tree *tree, uint32_t line)
{
    for (uint32_t i = line + 1; i < rich_tree_at(tree, line)->end; i++) {
        const struct rich_tree_node *node = rich_tree_at(tree, i);
        for (uint32_t at = 0; at < node->size && !has_type(node, "\"hardBreak\""); at++)
            if (tree->text.data[node->start + at] != ' ')
                return false;
    }
    return true;
}

// Copies a tree's text, and gives different kinds of nodes different characters. Otherwise a
// comparison could take an image for a mention or a rule for a video, and delete the wrong one.
// @param empty Stands for the start of a blank line.
static enum weft_status copy_typed_text(struct weft_buffer *out, const struct weft_rich_tree *tree,
                                        uint8_t empty)
{
    if (weft_buffer_append(out, tree->text.data, tree->text.size) != WEFT_OK)
        return WEFT_NO_MEMORY;
    for (uint32_t i = 0; i < rich_tree_count(tree); i++) {
        const struct rich_tree_node *node = rich_tree_at(tree, i);
        uint8_t *text = out->data + node->start;
        if (node->kind == WEFT_NODE_TEXT) {
            for (uint32_t at = 0; at < node->size; at++)
                text[at] = text[at] == '\n' ? '\r' : text[at];
        } else if (node->kind == WEFT_NODE_EMBED) { // U+FFF9, U+FFFA or U+FFFC
            text[2] = has_type(node, "\"image\"")       ? 0xb9
                      : has_type(node, "\"hardBreak\"") ? 0xba
                                                        : 0xbc;
        } else if (node->shape == WEFT_SHAPE_LEAF && !has_type(node, "\"image\"")) {
            text[0] = has_type(node, "\"horizontalRule\"") ? '\v' : '\f';
        } else if (node->kind == WEFT_NODE_LINE && node->shape == WEFT_SHAPE_PLAIN &&
                   is_blank(tree, i)) {
            text[0] = empty;
        }
    }
    return WEFT_OK;
}

// Returns the size of the whole characters that two texts have in common at one end, in one line.
// @param step 1: `a` and `b` are their starts. -1: their ends.
static size_t count_common(const uint8_t *a, const uint8_t *b, size_t size_max, int step)
{
    size_t whole = 0;
    for (size_t size = 0; size < size_max; size++) {
        ptrdiff_t at = step > 0 ? (ptrdiff_t)size : -1 - (ptrdiff_t)size;
        if (a[at] != b[at] || a[at] < ' ')
            break;
        if (step > 0 ? size + 1 == whole + utf8_lead_size(a[whole]) : (a[at] & 0xc0) != 0x80)
            whole = size + 1;
    }
    return whole;
}

// Shrinks an edit from whole words to what really differs. The label of a mention forms one word
// with the letters beside it, and must not count as edited when only they are.
static struct diff_words_edit shrink(struct diff_words_edit edit)
{
    size_t old_size = (size_t)(edit.old_end - edit.old_start);
    size_t new_size = (size_t)(edit.new_end - edit.new_start);
    size_t size = old_size < new_size ? old_size : new_size;
    size_t start = count_common(edit.old_start, edit.new_start, size, 1);
    size_t end = count_common(edit.old_end, edit.new_end, size - start, -1);
    return (struct diff_words_edit){edit.old_start + start, edit.old_end - end,
                                    edit.new_start + start, edit.new_end - end};
}

// Finds the edits from the text of `base` to that of another tree.
static enum weft_status compare(struct weft_buffer *edits, const struct merge *merge, int tree,
                                uint8_t empty)
{
    const struct weft_rich_tree *base = merge->trees[BASE];
    const struct weft_rich_tree *other = merge->trees[tree];
    struct weft_buffer texts[2];
    weft_buffer_init(&texts[0], &edits->allocator);
    weft_buffer_init(&texts[1], &edits->allocator);
    enum weft_status status = WEFT_NO_MEMORY;
    if (copy_typed_text(&texts[0], base, empty) == WEFT_OK &&
        copy_typed_text(&texts[1], other, empty) == WEFT_OK) {
        struct rich_side sides[] = {merge->sides[BASE], merge->sides[tree]};
        sides[0].text = span_of_buffer(&texts[0]);
        sides[1].text = span_of_buffer(&texts[1]);
        status = rich_targets_diff(edits, sides, sides[0].text, sides[1].text);
    }
    struct diff_words_edit *all = (void *)edits->data;
    for (size_t i = 0; status == WEFT_OK && i < edits->size / sizeof(*all); i++) {
        all[i] = shrink(all[i]);
        all[i] = (struct diff_words_edit){base->text.data + (all[i].old_start - texts[0].data),
                                          base->text.data + (all[i].old_end - texts[0].data),
                                          other->text.data + (all[i].new_start - texts[1].data),
                                          other->text.data + (all[i].new_end - texts[1].data)};
    }
    weft_buffer_finish(&texts[1]);
    weft_buffer_finish(&texts[0]);
    return status;
}

static enum weft_status pair(struct pairing *pairing, const struct merge *merge, int tree,
                             uint8_t empty)
{
    const struct weft_rich_tree *base = merge->trees[BASE];
    const struct weft_rich_tree *other = merge->trees[tree];
    enum weft_status status = compare(&pairing->edits, merge, tree, empty);
    if (status != WEFT_OK)
        return status;
    rich_tree_pair_lines(pairing->base_of, other, base, &pairing->edits);
    for (uint32_t node = 0; node < rich_tree_count(other); node++) {
        if (rich_tree_at(other, node)->kind != WEFT_NODE_LINE || pairing->base_of[node] == NONE)
            continue;
        pairing->other_of[pairing->base_of[node]] = node;
        pair_boxes(pairing, base, other, node);
    }
    return WEFT_OK;
}

// Returns the versions of a box or a line of `wanted`.
static struct versions from_wanted(const struct merge *merge, uint32_t node)
{
    uint32_t base = merge->edits.base_of[node];
    return (struct versions){{base == NONE ? NONE : merge->losses.other_of[base], base, node}};
}

// Returns the versions of a box of `current`.
static struct versions from_current(const struct merge *merge, uint32_t node)
{
    uint32_t base = merge->losses.base_of[node];
    return (struct versions){{node, base, base == NONE ? NONE : merge->edits.other_of[base]}};
}

// Returns the parent of a node of `current` if the form has lost it, otherwise NONE.
static uint32_t lost_parent(const struct merge *merge, uint32_t node)
{
    uint32_t parent = node_of(merge, CURRENT, node)->parent;
    return parent != 0 && merge->losses.base_of[parent] == NONE ? parent : NONE;
}

// Finds the lost box around each child of a node of `wanted`. A new child is in one if its
// neighbours on both sides are.
static void find_wraps(struct merge *merge, uint32_t parent)
{
    uint32_t last = NONE; // the last child that the document has
    for (uint32_t at = parent + 1; at < node_of(merge, WANTED, parent)->end;
         at = node_of(merge, WANTED, at)->end) {
        uint32_t current = from_wanted(merge, at).of[CURRENT];
        if (current == NONE)
            continue;
        merge->wraps[at] = lost_parent(merge, current);
        for (; last != NONE && merge->wraps[last] == merge->wraps[at] && last < at;
             last = node_of(merge, WANTED, last)->end)
            merge->wraps[node_of(merge, WANTED, last)->end] = merge->wraps[at];
        last = at;
    }
}

// ------------------------------------------------------------------------------------------ values

// Returns whether two keys are names of the same mark.
static bool same_mark(struct span a, struct span b)
{
    static const char *const names[][2] = {{"bold", "strong"}, {"italic", "em"}};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (span_is(a, names[i][0]) && span_is(b, names[i][1]))
            return true;
    return span_equal(a, span_split(&b, '/'));
}

static bool is_replaced(struct weft_rich_values changes, struct span key, bool marks)
{
    for (size_t i = 0; i < changes.count && marks; i++)
        if (same_mark(rich_values_key(&changes.all[i]), key))
            return true;
    return rich_values_search(changes, key) != NULL;
}

// Fills `out` with the values or the marks of the current node, with the edits made to them.
static enum weft_status overlay(struct weft_buffer *out, struct merge *merge,
                                struct versions versions, bool marks)
{
    struct weft_rich_values all[TREES] = {{NULL, 0}};
    bool edited = versions.of[WANTED] != NONE;
    for (int tree = 0; tree < TREES; tree++) {
        const struct rich_tree_node *node =
            versions.of[tree] == NONE ? NULL : node_of(merge, tree, versions.of[tree]);
        if (node && (tree != BASE || (edited && versions.of[CURRENT] != NONE)))
            all[tree] = marks ? node->marks : node->values;
    }
    out->size = 0;
    merge->changes.size = 0;
    enum weft_status status = rich_values_changes(&merge->changes, all[BASE], all[WANTED]);
    rich_values_sort(&merge->changes, 0);
    struct weft_rich_values changes = rich_values_of(&merge->changes);
    for (size_t i = 0; i < all[CURRENT].count && status == WEFT_OK; i++)
        if (!is_replaced(changes, rich_values_key(&all[CURRENT].all[i]), marks))
            status = weft_buffer_append(out, &all[CURRENT].all[i], sizeof(*changes.all));
    if (status != WEFT_OK)
        return status;
    return weft_buffer_append(out, changes.all, merge->changes.size);
}

// Returns the node that decides the kind and the shape: the current one, unless the shape was
// edited.
static const struct rich_tree_node *model_of(const struct merge *merge, struct versions versions)
{
    if (versions.of[CURRENT] == NONE ||
        (versions.of[WANTED] != NONE && node_of(merge, BASE, versions.of[BASE])->shape !=
                                            node_of(merge, WANTED, versions.of[WANTED])->shape))
        return node_of(merge, WANTED, versions.of[WANTED]);
    return node_of(merge, CURRENT, versions.of[CURRENT]);
}

// Adds a node to the result. `marked` has the versions from which its marks come.
static enum weft_status add(struct merge *merge, struct versions versions, struct versions marked,
                            uint32_t depth, struct span text)
{
    if (overlay(&merge->values, merge, versions, false) != WEFT_OK ||
        overlay(&merge->marks, merge, marked, true) != WEFT_OK)
        return WEFT_NO_MEMORY;
    struct weft_rich_node node = {
        .kind = model_of(merge, versions)->kind,
        .shape = model_of(merge, versions)->shape,
        .depth = depth,
        .values = rich_values_of(&merge->values),
        .marks = rich_values_of(&merge->marks),
        .text = text.data,
        .text_size = text.size,
    };
    if (weft_rich_tree_stats(merge->result).structure_bytes > merge->result_bytes_max)
        return WEFT_LIMIT;
    return rich_tree_add_shaped(merge->result, &node);
}

static enum weft_status add_block(struct merge *merge, struct versions versions, uint32_t depth)
{
    return add(merge, versions, versions, depth, (struct span){NULL, 0});
}

// ------------------------------------------------------------------------------------------- lines

// Appends the lost boxes around a node of `wanted`, innermost first. Parts of a table are left out
// unless the whole table is lost.
static void push_wraps(struct merge *merge, uint32_t node)
{
    struct path *path = &merge->next;
    uint32_t count = path->count;
    if (node_of(merge, WANTED, node)->shape > WEFT_SHAPE_TABLE)
        return;
    for (uint32_t box = merge->wraps[node]; box != NONE && count < WEFT_RICH_DEPTH_MAX;
         box = lost_parent(merge, box)) {
        path->boxes[count++] = from_current(merge, box);
        if (node_of(merge, CURRENT, box)->shape <= WEFT_SHAPE_TABLE)
            path->count = count;
    }
}

// Returns whether a line of `wanted` is in the same boxes as in `base`.
static bool is_unmoved(const struct merge *merge, struct versions line)
{
    uint32_t base = node_of(merge, BASE, line.of[BASE])->parent;
    uint32_t wanted = node_of(merge, WANTED, line.of[WANTED])->parent;
    while (wanted != 0 && merge->edits.base_of[wanted] == base) {
        base = node_of(merge, BASE, base)->parent;
        wanted = node_of(merge, WANTED, wanted)->parent;
    }
    return wanted == 0 && base == 0;
}

// Fills `next` with the boxes around the last line, innermost first.
static void find_path(struct merge *merge)
{
    struct path *path = &merge->next;
    uint32_t at = merge->line.of[WANTED];
    path->count = 0;
    if (at == NONE || (merge->line.of[CURRENT] != NONE && is_unmoved(merge, merge->line))) {
        for (at = merge->line.of[CURRENT]; (at = node_of(merge, CURRENT, at)->parent) != 0;)
            path->boxes[path->count++] = from_current(merge, at);
        return;
    }
    push_wraps(merge, at);
    while ((at = node_of(merge, WANTED, at)->parent) != 0) {
        path->boxes[path->count++] = from_wanted(merge, at);
        push_wraps(merge, at);
    }
}

// Returns how many rows without cells follow a row. Cells from above span all of such a row.
static uint32_t count_empty_rows(const struct merge *merge, int tree, uint32_t row)
{
    if (row == NONE)
        return 0;
    uint32_t first = node_of(merge, tree, row)->end;
    uint32_t end = node_of(merge, tree, node_of(merge, tree, row)->parent)->end;
    uint32_t at = first;
    while (at < end && node_of(merge, tree, at)->end == at + 1)
        at++;
    return at - first;
}

// Ends the open boxes from a depth on. Rows without cells have no line to bring them along, so they
// are added behind the row before them.
static enum weft_status close_boxes(struct merge *merge, uint32_t depth)
{
    enum weft_status status = WEFT_OK;
    for (; merge->open.count > depth; merge->open.count--) {
        struct versions row = merge->open.boxes[merge->open.count - 1];
        if (model_of(merge, row)->shape != WEFT_SHAPE_ROW)
            continue;
        bool edited = row.of[WANTED] != NONE && count_empty_rows(merge, WANTED, row.of[WANTED]) !=
                                                    count_empty_rows(merge, BASE, row.of[BASE]);
        int tree = edited || row.of[CURRENT] == NONE ? WANTED : CURRENT;
        uint32_t count = count_empty_rows(merge, tree, row.of[tree]);
        for (uint32_t i = 0; i < count && status == WEFT_OK; i++) {
            struct versions empty = {{NONE, NONE, NONE}};
            empty.of[tree] = node_of(merge, tree, row.of[tree])->end + i;
            status = add_block(merge, empty, merge->open.count);
        }
    }
    return status;
}

// Adds the last line to the result, after the boxes that it does not share with the line before.
static enum weft_status flush_line(struct merge *merge)
{
    struct path *open = &merge->open;
    const struct path *next = &merge->next;
    if (!merge->line_waits)
        return WEFT_OK;
    merge->line_waits = false;
    find_path(merge);
    uint32_t shared = 0;
    while (shared < open->count && shared < next->count &&
           memcmp(&open->boxes[shared], &next->boxes[next->count - 1 - shared],
                  sizeof(struct versions)) == 0)
        shared++;
    enum weft_status status = close_boxes(merge, shared);
    for (; open->count < next->count && status == WEFT_OK; open->count++) {
        open->boxes[open->count] = next->boxes[next->count - 1 - open->count];
        status = add_block(merge, open->boxes[open->count], open->count + 1);
    }
    struct versions line = merge->leaf.of[CURRENT] != NONE ? merge->leaf : merge->line;
    return status == WEFT_OK ? add_block(merge, line, open->count + 1) : status;
}

// Ends the last line. An empty one that the form has lost disappears with the box around it.
static enum weft_status close_line(struct merge *merge)
{
    uint32_t at = merge->line.of[CURRENT];
    if (merge->line_waits && merge->line.of[WANTED] == NONE &&
        node_of(merge, CURRENT, at)->shape != WEFT_SHAPE_LEAF) {
        while (lost_parent(merge, at) != NONE)
            at = lost_parent(merge, at);
        at = node_of(merge, CURRENT, at)->parent;
        merge->line_waits = at == 0 || from_current(merge, at).of[WANTED] != NONE;
    }
    return flush_line(merge);
}

// Makes sure that the result ends with a line that can have text. A leaf can be in the way if the
// form shows it as a paragraph, as Markdown does with an image.
static enum weft_status open_line(struct merge *merge)
{
    struct weft_rich_node paragraph = {.kind = WEFT_NODE_LINE};
    struct versions *line = &merge->line;
    if (merge->line_waits && line->of[WANTED] != NONE &&
        model_of(merge, *line)->shape == WEFT_SHAPE_LEAF)
        line->of[CURRENT] = NONE;
    enum weft_status status = flush_line(merge);
    const struct rich_tree_node *last =
        rich_tree_at(merge->result, rich_tree_count(merge->result) - 1);
    if (status != WEFT_OK || (last->kind != WEFT_NODE_ROOT && last->shape != WEFT_SHAPE_LEAF))
        return status;
    paragraph.depth = merge->open.count + 1;
    return rich_tree_add_shaped(merge->result, &paragraph);
}

// -------------------------------------------------------------------------------------------- text

// Returns the versions of an embed by its address if it has moved, so that it keeps its width.
static struct versions follow_embed(const struct merge *merge, struct versions versions)
{
    const struct rich_tree_node *wanted = node_of(merge, WANTED, versions.of[WANTED]);
    uint32_t address = rich_node_address(wanted);
    if (versions.of[BASE] != NONE &&
        rich_node_address(node_of(merge, BASE, versions.of[BASE])) == address)
        return versions;
    struct versions found = versions;
    for (int tree = CURRENT; tree <= BASE; tree++) {
        found.of[tree] = ordmap_find(&merge->sides[tree].nodes, address);
        if (found.of[tree] == ORDMAP_NONE ||
            node_of(merge, tree, found.of[tree])->kind != WEFT_NODE_EMBED)
            return versions;
    }
    return found;
}

// Markdown shows a leaf, such as an image, as an embed that is alone in a paragraph. Returns the
// versions of the leaf that an embed of `wanted` stands for, or none. That is the leaf with its
// address, or else the one in its place, unless that has moved away.
static struct versions find_leaf(const struct merge *merge, uint32_t embed)
{
    static const struct versions none = {{NONE, NONE, NONE}};
    const struct rich_tree_node *wanted = node_of(merge, WANTED, embed);
    const struct rich_tree_node *line = node_of(merge, WANTED, wanted->parent);
    if (!merge->line_waits || line->end != wanted->parent + 2 || wanted->marks.count > 0)
        return none;
    uint32_t leaf = ordmap_find(&merge->sides[CURRENT].nodes, rich_node_address(wanted));
    if (leaf == ORDMAP_NONE) {
        leaf = merge->line.of[CURRENT];
        if (leaf == NONE ||
            ordmap_find(&merge->sides[WANTED].nodes,
                        rich_node_address(node_of(merge, CURRENT, leaf))) != ORDMAP_NONE)
            return none;
    }
    uint32_t base = merge->losses.base_of[leaf];
    if (node_of(merge, CURRENT, leaf)->shape != WEFT_SHAPE_LEAF || base == NONE ||
        node_of(merge, BASE, base)->end != base + 2 ||
        node_of(merge, BASE, base + 1)->kind != WEFT_NODE_EMBED ||
        !are_alike(node_of(merge, BASE, base + 1), wanted) ||
        !rich_values_equal(node_of(merge, BASE, base)->values, line->values))
        return none;
    return (struct versions){{leaf, base + 1, embed}};
}

// Adds what one node of each tree has in common. `marked` can have more trees than `versions`.
static enum weft_status add_piece(struct merge *merge, struct versions versions,
                                  struct versions marked, struct span text)
{
    if (versions.of[WANTED] != NONE &&
        node_of(merge, WANTED, versions.of[WANTED])->kind == WEFT_NODE_EMBED) {
        merge->leaf = find_leaf(merge, versions.of[WANTED]);
        if (merge->leaf.of[CURRENT] != NONE)
            return flush_line(merge);
        versions = follow_embed(merge, versions);
    }
    if (versions.of[CURRENT] != NONE && versions.of[WANTED] != NONE) {
        enum weft_rich_node_kind base = node_of(merge, BASE, versions.of[BASE])->kind;
        if (node_of(merge, WANTED, versions.of[WANTED])->kind != base)
            versions.of[CURRENT] = NONE;
        else if (node_of(merge, CURRENT, versions.of[CURRENT])->kind != base)
            versions.of[WANTED] = NONE;
    }
    bool line = model_of(merge, versions)->kind == WEFT_NODE_LINE;
    enum weft_status status = line ? close_line(merge) : open_line(merge);
    if (status != WEFT_OK)
        return status;
    if (!line)
        return add(merge, versions, marked, merge->open.count + 2, text);
    merge->line = versions;
    merge->leaf.of[CURRENT] = NONE;
    merge->line_waits = true;
    return WEFT_OK;
}

// Adds `size` bytes that begin at `starts` in each text. Where the start is NONE, that tree does
// not have them, and the marks come from `marked` instead.
static enum weft_status add_text(struct merge *merge, struct versions starts, uint32_t size,
                                 struct versions marked)
{
    enum weft_status status = WEFT_OK;
    for (uint32_t done = 0; done < size && status == WEFT_OK;) {
        struct versions versions = {{NONE, NONE, NONE}};
        struct span text = {NULL, size - done};
        for (int tree = 0; tree < TREES; tree++) {
            if (starts.of[tree] == NONE)
                continue;
            uint32_t position = starts.of[tree] + done;
            marked.of[tree] = versions.of[tree] = rich_tree_find(merge->trees[tree], position);
            const struct rich_tree_node *node = node_of(merge, tree, versions.of[tree]);
            text.data = merge->trees[tree]->text.data + position;
            if (node->start + node->size - position < text.size)
                text.size = node->start + node->size - position;
        }
        status = add_piece(merge, versions, marked, text);
        done += (uint32_t)text.size;
    }
    return status;
}

// Bytes [start, end) of the base text differ from bytes [other_start, other_end) of another text.
struct hunk {
    uint32_t start; // NONE after the last hunk
    uint32_t end;
    uint32_t other_start;
    uint32_t other_end;
};

// Reads the hunks of one pairing in order.
struct hunks {
    const struct diff_words_edit *all;
    size_t left;
    const uint8_t *base;
    const uint8_t *other;
    struct hunk next;
    uint32_t shift; // from a position in the base text to the other text, modulo 2^32
};

static void advance(struct hunks *hunks)
{
    hunks->shift = hunks->next.other_end - hunks->next.end;
    hunks->next = (struct hunk){NONE, NONE, NONE, NONE};
    if (hunks->left == 0)
        return;
    const struct diff_words_edit *edit = &hunks->all[--hunks->left];
    hunks->next = (struct hunk){
        (uint32_t)(edit->old_start - hunks->base), (uint32_t)(edit->old_end - hunks->base),
        (uint32_t)(edit->new_start - hunks->other), (uint32_t)(edit->new_end - hunks->other)};
    for (; hunks->left > 0 && edit[-1].old_start == edit->old_end; hunks->left--) {
        edit--; // it has moved up to the one before
        hunks->next.end = (uint32_t)(edit->old_end - hunks->base);
        hunks->next.other_end = (uint32_t)(edit->new_end - hunks->other);
    }
}

static struct hunks hunks_make(const struct merge *merge, const struct pairing *pairing, int tree)
{
    struct hunks hunks = {
        .all = (const void *)pairing->edits.data,
        .left = pairing->edits.size / sizeof(struct diff_words_edit),
        .base = merge->trees[BASE]->text.data,
        .other = merge->trees[tree]->text.data,
    };
    advance(&hunks);
    return hunks;
}

// Returns whether an embed that stands for a leaf is no longer alone in an unchanged line.
static bool leaf_was_edited(const struct merge *merge, const struct rich_tree_node *base,
                            const struct rich_tree_node *wanted)
{
    uint32_t leaf = merge->losses.other_of[base->parent];
    return leaf != NONE && node_of(merge, CURRENT, leaf)->shape == WEFT_SHAPE_LEAF &&
           (merge->edits.other_of[base->parent] != wanted->parent ||
            node_of(merge, WANTED, wanted->parent)->end != wanted->parent + 2 ||
            !rich_values_equal(node_of(merge, BASE, base->parent)->values,
                               node_of(merge, WANTED, wanted->parent)->values));
}

// Returns whether the values of an embed in a loss were edited. `shift` leads to the wanted text.
static bool embed_was_edited(const struct merge *merge, struct hunk loss, uint32_t shift)
{
    for (uint32_t at = loss.start; at < loss.end;) {
        const struct rich_tree_node *base =
            node_of(merge, BASE, rich_tree_find(merge->trees[BASE], at));
        const struct rich_tree_node *wanted =
            node_of(merge, WANTED, rich_tree_find(merge->trees[WANTED], at + shift));
        if (base->kind == WEFT_NODE_EMBED && (!rich_values_equal(base->values, wanted->values) ||
                                              leaf_was_edited(merge, base, wanted)))
            return true;
        at = base->start + base->size;
    }
    return false;
}

// Returns whether the next loss, which begins here, is undone before the next edit is made.
static bool loss_comes_first(const struct merge *merge, const struct hunks *losses,
                             const struct hunks *edits)
{
    struct hunk loss = losses->next;
    if (edits->next.start < loss.end || edits->next.end == loss.start)
        return false;
    return !embed_was_edited(merge, loss, edits->shift);
}

// Adds the current text of a loss. It gets the marks that were edited on its stand-in.
static enum weft_status restore_loss(struct merge *merge, struct hunk loss, uint32_t shift)
{
    struct versions marked = {{NONE, NONE, NONE}};
    if (loss.start < loss.end) {
        marked.of[BASE] = rich_tree_find(merge->trees[BASE], loss.end - 1);
        marked.of[WANTED] = rich_tree_find(merge->trees[WANTED], loss.end - 1 + shift);
    }
    return add_text(merge, (struct versions){{loss.other_start, NONE, NONE}},
                    loss.other_end - loss.other_start, marked);
}

// Returns the text nodes that `current` and `base` have at a position of the base text, or NONE if
// they differ there. A space does not count, because forms move marks past spaces.
// @param step Where to look instead of a space: 1 or -1.
static struct versions find_text(const struct merge *merge, uint32_t position, int step,
                                 uint32_t shift)
{
    struct span base = span_of_buffer(&merge->trees[BASE]->text);
    struct span current = span_of_buffer(&merge->trees[CURRENT]->text);
    struct versions none = {{NONE, NONE, NONE}};
    if (position < base.size && base.data[position] == ' ')
        position += (uint32_t)step;
    uint32_t shifted = position + shift;
    if (position >= base.size || shifted >= current.size || base.data[position] == ' ' ||
        base.data[position] != current.data[shifted])
        return none;
    struct versions found = {{rich_tree_find(merge->trees[CURRENT], shifted),
                              rich_tree_find(merge->trees[BASE], position), NONE}};
    bool is_text = node_of(merge, CURRENT, found.of[CURRENT])->kind == WEFT_NODE_TEXT &&
                   node_of(merge, BASE, found.of[BASE])->kind == WEFT_NODE_TEXT;
    return is_text ? found : none;
}

// Rates old text as the source of the lost marks for new text. It is best if it looks the same in
// the form, then if both are in one word, and then if it has few marks.
// @param border Where the new text meets it, in the wanted text.
static int rate_source(const struct merge *merge, struct versions source, uint32_t start,
                       uint32_t border)
{
    const struct weft_rich_tree *wanted = merge->trees[WANTED];
    if (source.of[BASE] == NONE)
        return 0;
    bool alike = rich_values_equal(node_of(merge, BASE, source.of[BASE])->marks,
                                   rich_tree_at(wanted, rich_tree_find(wanted, start))->marks);
    bool joined = diff_words_is_inside(span_of_buffer(&wanted->text), wanted->text.data + border);
    return (2 * alike + joined + 1) * (WEFT_RICH_MARKS_MAX + 1) -
           (int)node_of(merge, CURRENT, source.of[CURRENT])->marks.count;
}

// Adds new text within a line. It gets the lost marks of the text that it replaces, or of the
// text beside it: a corrected word keeps its colour.
// @param shifts From the base text to the current one, before and after the edit.
static enum weft_status add_words(struct merge *merge, struct hunk edit, const uint32_t shifts[2])
{
    uint32_t start = edit.other_start;
    if (start == edit.other_end)
        return WEFT_OK;
    bool inserts = edit.start == edit.end;
    struct versions first = find_text(merge, edit.start - inserts, inserts ? -1 : 1, shifts[0]);
    struct versions last = find_text(merge, edit.end - !inserts, inserts ? 1 : -1, shifts[1]);
    bool from_first =
        rate_source(merge, first, start, start) >= rate_source(merge, last, start, edit.other_end);
    return add_text(merge, (struct versions){{NONE, NONE, start}}, edit.other_end - start,
                    from_first ? first : last);
}

// Returns the size of a loss's tail: its first part, which ends the line before it and the boxes
// around that. Say a quote ends with "one " and an empty line, and Markdown shows only "> one".
// Before a new line in the quote, the tail is " ". Before one below the quote, it is " \n".
// @param next Where the edit's new lines begin in the wanted text. The loop climbs from the line,
// and stops at a box that goes on there. NONE: it stops at the first box.
static uint32_t measure_tail(const struct merge *merge, struct hunk loss, uint32_t next)
{
    const struct weft_rich_tree *current = merge->trees[CURRENT];
    uint32_t end = loss.other_start;
    for (uint32_t at = end > 0 ? rich_tree_find(current, end - 1) : 0;
         at != 0 && rich_tree_text_end(current, at) <= loss.other_end;
         at = rich_tree_at(current, at)->parent) {
        enum weft_rich_node_kind kind = rich_tree_at(current, at)->kind;
        uint32_t box = kind == WEFT_NODE_BOX ? from_current(merge, at).of[WANTED] : NONE;
        if (kind == WEFT_NODE_BOX &&
            (next == NONE || (box != NONE && rich_tree_text_end(merge->trees[WANTED], box) > next)))
            break;
        if (kind <= WEFT_NODE_LINE)
            end = rich_tree_text_end(current, at);
    }
    return end - loss.other_start;
}

// If the new line at a position of the wanted text is the first in a box that exists, returns the
// size of the part of a loss before that box. Returns at least `size`.
static uint32_t extend_to_box(const struct merge *merge, struct hunk loss, uint32_t size,
                              uint32_t position)
{
    uint32_t at = node_of(merge, WANTED, rich_tree_find(merge->trees[WANTED], position))->parent;
    for (; at != 0 && node_of(merge, WANTED, at)->start == position;
         at = node_of(merge, WANTED, at)->parent) {
        uint32_t box = from_wanted(merge, at).of[CURRENT];
        uint32_t start = box == NONE ? 0 : node_of(merge, CURRENT, box)->start;
        if (start > loss.other_start + size && start <= loss.other_end)
            return start - loss.other_start;
    }
    return size;
}

// Adds the text of an edit. If the form has lost something right after it, then new words come
// before that and new lines after it, so that a line keeps its end and a box stays in one piece.
// If Markdown hid the space of "one ", adding a line gives "one \ntwo". Deleting the line "one"
// drops that space too, but no lost line.
// @param loss The next one. Its tail is cut off, so that the caller restores only the rest.
static enum weft_status add_edit(struct merge *merge, struct hunk edit, const uint32_t shifts[2],
                                 struct hunk *loss)
{
    static const struct versions none = {{NONE, NONE, NONE}};
    const uint8_t *old_text = merge->trees[BASE]->text.data;
    uint32_t end = edit.other_end;
    edit.other_end = edit.other_start;
    while (edit.other_end < end) {
        const struct rich_tree_node *node =
            node_of(merge, WANTED, rich_tree_find(merge->trees[WANTED], edit.other_end));
        if (node->kind == WEFT_NODE_LINE)
            break;
        edit.other_end = node->start + node->size < end ? node->start + node->size : end;
    }
    enum weft_status status = add_words(merge, edit, shifts);
    if (status != WEFT_OK)
        return status;
    if (loss->start == edit.end && loss->end == edit.end) {
        bool deletes_line =
            edit.end > edit.start && memchr(old_text + edit.start, '\n', edit.end - edit.start);
        uint32_t tail_size = measure_tail(merge, *loss, deletes_line ? NONE : edit.other_end);
        if (!deletes_line && edit.other_end < end)
            tail_size = extend_to_box(merge, *loss, tail_size, edit.other_end);
        if (!deletes_line)
            status = add_text(merge, (struct versions){{loss->other_start, NONE, NONE}}, tail_size,
                              none);
        loss->other_start += tail_size;
    }
    if (status != WEFT_OK)
        return status;
    return add_text(merge, (struct versions){{NONE, NONE, edit.other_end}}, end - edit.other_end,
                    none);
}

static enum weft_status merge_texts(struct merge *merge)
{
    static const struct versions none = {{NONE, NONE, NONE}};
    struct hunks losses = hunks_make(merge, &merge->losses, CURRENT);
    struct hunks edits = hunks_make(merge, &merge->edits, WANTED);
    enum weft_status status = WEFT_OK;
    for (uint32_t at = 0; status == WEFT_OK;) {
        uint32_t next = losses.next.start < edits.next.start ? losses.next.start : edits.next.start;
        uint32_t end = next == NONE ? (uint32_t)merge->trees[BASE]->text.size : next;
        status = add_text(merge, (struct versions){{at + losses.shift, at, at + edits.shift}},
                          end - at, none);
        if (next == NONE || status != WEFT_OK)
            break;
        if (losses.next.start == next && loss_comes_first(merge, &losses, &edits)) {
            status = restore_loss(merge, losses.next, edits.shift);
            at = losses.next.end;
            advance(&losses);
            continue;
        }
        // An edit wins over all losses that overlap it.
        uint32_t start = next + edits.shift;
        uint32_t shift = losses.shift;
        struct hunks *hunks = edits.next.start == next ? &edits : &losses;
        for (at = next; hunks;) {
            at = hunks->next.end > at ? hunks->next.end : at;
            advance(hunks);
            hunks = edits.next.start < at ? &edits : losses.next.start < at ? &losses : NULL;
        }
        status = add_edit(merge, (struct hunk){next, at, start, at + edits.shift},
                          (uint32_t[]){shift, losses.shift}, &losses.next);
    }
    return status;
}

static enum weft_status run(struct merge *merge)
{
    size_t counts[TREES];
    for (int tree = 0; tree < TREES; tree++)
        counts[tree] = rich_tree_count(merge->trees[tree]);
    size_t size = (counts[CURRENT] + 2 * counts[BASE] + 2 * counts[WANTED]) * sizeof(uint32_t);
    if (weft_buffer_reserve(&merge->memory, size) != WEFT_OK)
        return WEFT_NO_MEMORY;
    merge->losses.base_of = memset(merge->memory.data, 0xff, size);
    merge->losses.other_of = merge->losses.base_of + counts[CURRENT];
    merge->edits.other_of = merge->losses.other_of + counts[BASE];
    merge->edits.base_of = merge->edits.other_of + counts[BASE];
    merge->wraps = merge->edits.base_of + counts[WANTED];
    // An edit can fill an empty paragraph, but a loss cannot.
    if (pair(&merge->losses, merge, CURRENT, '\b') != WEFT_OK ||
        pair(&merge->edits, merge, WANTED, '\n') != WEFT_OK)
        return WEFT_NO_MEMORY;
    for (uint32_t node = 0; node < counts[WANTED]; node++)
        if (node_of(merge, WANTED, node)->kind <= WEFT_NODE_BOX)
            find_wraps(merge, node);
    enum weft_status status = add_block(merge, (struct versions){{0, 0, 0}}, 0);
    if (status != WEFT_OK)
        return status;
    status = merge_texts(merge);
    if (status != WEFT_OK)
        return status;
    status = close_line(merge);
    return status == WEFT_OK ? close_boxes(merge, 0) : status;
}

enum weft_status rich_merge(struct weft_rich_tree **tree_out, const struct weft_rich_tree *current,
                            const struct weft_rich_tree *base, const struct weft_rich_tree *wanted)
{
    const struct weft_allocator *allocator = &current->nodes.allocator;
    struct merge merge = {.trees = {current, base, wanted}, .result_bytes_max = RICH_WORK_SMALL};
    struct weft_buffer *buffers[] = {&merge.losses.edits, &merge.edits.edits, &merge.memory,
                                     &merge.values,       &merge.marks,       &merge.changes};
    enum weft_status status = weft_rich_tree_create(&merge.result, allocator);
    if (status != WEFT_OK)
        return status;
    merge.result->takes_canonical = true;
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_init(buffers[i], allocator);
    for (int tree = 0; tree < TREES; tree++) {
        merge.sides[tree] =
            (struct rich_side){merge.trees[tree], .text = span_of_buffer(&merge.trees[tree]->text)};
        merge.result_bytes_max += weft_rich_tree_stats(merge.trees[tree]).structure_bytes;
    }
    status = rich_targets_find(merge.sides, TREES) ? WEFT_NO_MEMORY : run(&merge);
    rich_targets_finish(merge.sides, TREES);
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_finish(buffers[i]);
    if (status != WEFT_OK) {
        weft_rich_tree_destroy(merge.result);
        return status;
    }
    *tree_out = merge.result;
    return WEFT_OK;
}
