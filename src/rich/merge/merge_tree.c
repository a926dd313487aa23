// SPDX-License-Identifier: MIT
// Implements rich/merge/merge_tree.h. Positions are in the `texts` of the merge.
#include "rich/merge/merge_tree.h"

#include "doc/diff/diff_tokens.h"
#include "rich/rich_values.h"

enum { DEPTH_MAX = WEFT_RICH_DEPTH_MAX + 1 }; // of a line

static const size_t inputs[] = {MERGE_LOCAL, MERGE_REMOTE, MERGE_BASE};
#define FOR_INPUTS(text) for (size_t i_ = 0, text; i_ < 3 && (text = inputs[i_], true); i_++)

/// One part of the result in each version; NULL where a version lacks it.
struct source {
    const struct merge_segment *of[MERGE_TEXTS];
    enum merge_side side; // whose piece it is
    bool is_new;          // then the base has what it replaces, or what is around it
    bool is_twin;         // otherwise the other side has that too
};

struct builder {
    struct merge_versions *versions;
    struct merge *merge;
    struct weft_rich_tree *tree;
    size_t tree_bytes_max; // of structure: each new piece of text can repeat a large mark
    struct weft_buffer *twins;
    struct weft_buffer edits[MERGE_SIDES]; // struct diff_box each, from the base
    struct weft_buffer values, marks;
    struct source line;    // of the last break
    uint32_t last;         // the last line of the tree, or the root
    struct span separator; // that the merge has put before the next words
    bool follows_words;    // directly, so that a space there separates something
    size_t overlaps_passed;
};

static const struct rich_tree_node *node_of(const struct builder *builder, size_t text,
                                            const struct merge_segment *segment)
{
    return segment ? rich_tree_at(builder->versions->of[text].tree, segment->node) : NULL;
}

// ------------------------------------------------------------------------------------------ values

static bool is_same(const struct weft_rich_value *a, const struct weft_rich_value *b)
{
    return a && b ? rich_values_same(a, b) : a == b;
}

/// Fills `out` with the values or the marks of some versions of a node.
/// @param source NULL for values. New text is suggested only if all who wrote it suggest it.
static enum weft_status merge_values(struct weft_buffer *out,
                                     const struct rich_tree_node *const nodes[MERGE_TEXTS],
                                     const struct source *source)
{
    struct weft_rich_values all[MERGE_TEXTS] = {0};
    FOR_INPUTS (text)
        if (nodes[text] && (text != MERGE_BASE || (nodes[MERGE_LOCAL] && nodes[MERGE_REMOTE])))
            all[text] = source ? nodes[text]->marks : nodes[text]->values;
    out->size = 0;
    for (enum merge_side side = 0; side < MERGE_SIDES; side++) {
        for (size_t i = 0; i < all[side].count; i++) {
            struct span key = rich_values_key(&all[side].all[i]);
            const struct weft_rich_value *of[MERGE_TEXTS];
            FOR_INPUTS (text)
                of[text] = rich_values_search(all[text], key);
            const struct weft_rich_value *value = of[is_same(of[MERGE_LOCAL], of[MERGE_BASE])];
            if (source && source->is_new && (span_is(key, "insertion") || span_is(key, "deletion")))
                value = source->is_twin && !of[!source->side] ? NULL : of[source->side];
            if (value && (side == MERGE_LOCAL || !of[MERGE_LOCAL]) &&
                weft_buffer_append(out, value, sizeof(*value)))
                return WEFT_NO_MEMORY;
        }
    }
    return WEFT_OK;
}

static bool are_alike(const struct rich_tree_node *a, const struct rich_tree_node *b)
{
    return a && b && a->kind == b->kind && a->shape == b->shape &&
           span_equal(rich_values_get(a->values, NOTES_TYPE),
                      rich_values_get(b->values, NOTES_TYPE));
}

/// Adds one side's node, with the other side's changes if that has the same type.
static enum weft_status add_node(struct builder *builder, const struct rich_tree_node **nodes,
                                 enum merge_side side, struct weft_rich_node node,
                                 const struct source *source)
{
    if (!are_alike(nodes[MERGE_LOCAL], nodes[MERGE_REMOTE]))
        nodes[!side] = NULL;
    builder->marks.size = 0;
    if (merge_values(&builder->values, nodes, NULL) ||
        (source && merge_values(&builder->marks, nodes, source)))
        return WEFT_NO_MEMORY;
    node.kind = nodes[side]->kind;
    node.shape = nodes[side]->shape;
    node.values = rich_values_of(&builder->values);
    node.marks = rich_values_of(&builder->marks);
    return weft_rich_tree_stats(builder->tree).structure_bytes > builder->tree_bytes_max
               ? WEFT_LIMIT
               : rich_tree_add_shaped(builder->tree, &node);
}

static enum weft_status add_plain(struct builder *builder, enum weft_rich_node_kind kind,
                                  struct span text)
{
    uint32_t depth = rich_tree_at(builder->tree, builder->last)->depth;
    depth += kind == WEFT_NODE_TEXT || depth == 0;
    return rich_tree_add_shaped(
        builder->tree,
        &(struct weft_rich_node){kind, depth, .text = text.data, .text_size = text.size});
}

// ------------------------------------------------------------------------------------------- lines

/// A line and the boxes around it, innermost first.
struct path {
    uint32_t depth;
    const struct rich_tree_node *nodes[DEPTH_MAX];
};

static void find_path(struct path *path, const struct weft_rich_tree *tree,
                      const struct rich_tree_node *node)
{
    for (path->depth = 0; node && node->depth > 0; node = rich_tree_at(tree, node->parent))
        if (node->kind != WEFT_NODE_TEXT)
            path->nodes[path->depth++] = node;
}

/// Counts the outermost nodes that are alike in two paths.
static uint32_t count_alike(const struct path *a, const struct path *b)
{
    uint32_t count = 0;
    while (count < a->depth && count < b->depth &&
           are_alike(a->nodes[a->depth - 1 - count], b->nodes[b->depth - 1 - count]))
        count++;
    return count;
}

/// Returns the side that has a line, and that has changed something about it if both have it.
static enum merge_side choose(const struct source *source, bool is_local_unchanged)
{
    return !source->of[MERGE_LOCAL] || (source->of[MERGE_REMOTE] && is_local_unchanged);
}

/// Returns whether each side has a line and the last one, but in no common box.
static bool are_apart(const struct builder *builder, const struct source *source)
{
    for (enum merge_side side = 0; side < MERGE_SIDES; side++) {
        struct path a;
        struct path b;
        const struct weft_rich_tree *tree = builder->versions->of[side].tree;
        find_path(&a, tree, node_of(builder, side, builder->line.of[side]));
        find_path(&b, tree, node_of(builder, side, source->of[side]));
        if (a.depth == 0 || b.depth == 0 || a.nodes[a.depth - 1] == b.nodes[b.depth - 1])
            return false;
    }
    return true;
}

/// Returns how many nodes of its path a line has in common with the last one.
static uint32_t count_shared(const struct builder *builder, struct source source,
                             const struct path *path)
{
    const struct merge_segment *const *above = builder->line.of;
    const struct merge_segment *base = source.of[MERGE_BASE];
    struct source next = source; // where it follows the last line
    struct path last;
    find_path(&last, builder->tree, rich_tree_at(builder->tree, builder->last));
    if (last.depth == 0)
        return 0;
    for (enum merge_side side = 0; side < MERGE_SIDES; side++) {
        const struct merge_segment *all = (const void *)builder->versions->of[side].segments.data;
        if (next.of[side] && (!above[side] || above[side] - all != next.of[side]->line))
            next.of[side] = NULL;
    }
    bool are_neighbours = next.of[MERGE_LOCAL] || next.of[MERGE_REMOTE];
    if (are_neighbours && are_apart(builder, &source))
        return 0; // `opened` may be from a side that lacks the boxes of `path`
    next = are_neighbours ? next : source;
    const struct merge_segment *local = next.of[MERGE_LOCAL];
    int shared = (int)path->depth -
                 next.of[choose(&next, base && local && base->opened == local->opened)]->opened;
    if (!are_neighbours) { // both have added a first item, and the list goes on after each
        bool is_unchanged = above[MERGE_BASE] && above[MERGE_LOCAL] &&
                            above[MERGE_BASE]->closed == above[MERGE_LOCAL]->closed;
        int open = (int)last.depth - above[choose(&builder->line, is_unchanged)]->closed;
        shared = open > shared ? open : shared;
        if (shared < 1 && path->depth > 2 &&
            path->nodes[path->depth - 1]->shape == WEFT_SHAPE_PLAIN)
            shared = 1; // two lists that meet become one, as in Markdown
    }
    uint32_t alike = count_alike(path, &last);
    if (alike == path->depth && path->nodes[0]->shape != WEFT_SHAPE_PRE)
        alike--;
    return shared < 0 ? 0 : (uint32_t)shared < alike ? (uint32_t)shared : alike;
}

static enum weft_status add_break(struct builder *builder, struct source source)
{
    struct path paths[MERGE_TEXTS];
    const struct rich_tree_node *nodes[MERGE_TEXTS];
    FOR_INPUTS (text) {
        nodes[text] = node_of(builder, text, source.of[text]);
        find_path(&paths[text], builder->versions->of[text].tree, nodes[text]);
    }
    const struct path *local = &paths[MERGE_LOCAL];
    const struct path *base = &paths[MERGE_BASE];
    bool is_old = local->depth > 0 && base->depth > 0; // otherwise the remote copy stays as it is
    enum merge_side boxes =
        choose(&source, !is_old || (local->depth == base->depth &&
                                    count_alike(local, base) + 1 >= base->depth));
    enum merge_side line = choose(&source, !is_old || are_alike(local->nodes[0], base->nodes[0]));
    struct path path = paths[boxes];
    path.nodes[0] = paths[line].nodes[0];

    uint32_t depth = count_shared(builder, source, &path);
    builder->line = source;
    if (depth == path.depth) { // the code goes on
        enum merge_side side = nodes[line]->kind == WEFT_NODE_TEXT || !nodes[!line] ? line : !line;
        struct weft_rich_node text = {
            .depth = depth + 1, .text = (const uint8_t *)"\n", .text_size = 1};
        return nodes[side]->kind == WEFT_NODE_TEXT
                   ? add_node(builder, nodes, side, text, &source)
                   : add_plain(builder, WEFT_NODE_TEXT, span_of_text("\n"));
    }
    enum weft_status status = WEFT_OK;
    while (++depth <= path.depth && status == WEFT_OK) {
        uint32_t level = path.depth - depth;
        FOR_INPUTS (text)
            nodes[text] = level < paths[text].depth ? paths[text].nodes[level] : NULL;
        status = add_node(builder, nodes, level == 0 ? line : boxes,
                          (struct weft_rich_node){.depth = depth}, NULL);
    }
    builder->last = rich_tree_count(builder->tree) - 1;
    return status;
}

/// Adds text or an embed, after the separator that waits for it.
static enum weft_status add_inline(struct builder *builder, struct source source, struct span text)
{
    const struct merge_segment *own = source.of[source.side];
    const struct merge_segment *all =
        (const void *)builder->versions->of[source.side].segments.data;
    enum weft_status status = WEFT_OK;
    if (span_begins(builder->separator, span_of_text("\n")) || builder->last == 0) {
        struct source line = {.side = source.side};
        line.of[source.side] = &all[own->line];
        status = own->is_in_table ? WEFT_CONFLICT : add_break(builder, line);
    } else if (own->is_in_table != builder->line.of[builder->line.side]->is_in_table) {
        status = WEFT_CONFLICT;
    } else if (builder->follows_words && text.data[0] != ' ') {
        status = add_plain(builder, WEFT_NODE_TEXT, builder->separator);
    }
    if (status == WEFT_OK && rich_tree_at(builder->tree, builder->last)->shape == WEFT_SHAPE_LEAF) {
        status = add_plain(builder, WEFT_NODE_LINE, (struct span){0});
        builder->last = rich_tree_count(builder->tree) - 1;
    }

    const struct rich_tree_node *nodes[MERGE_TEXTS];
    FOR_INPUTS (each)
        nodes[each] = node_of(builder, each, source.of[each]);
    struct weft_rich_node node = {.depth = rich_tree_at(builder->tree, builder->last)->depth + 1,
                                  .text = text.data,
                                  .text_size = text.size};
    return status ? status : add_node(builder, nodes, source.side, node, &source);
}

// ------------------------------------------------------------------------------------------ pieces

/// Converts a position from the base to a side's text, or the other way round.
/// @param size Lowered to the number of bytes for which the answer continues.
/// @param edit_out If the byte is changed, the result is -1, and this is set to its edit.
static int32_t follow(const struct weft_buffer *edits, int32_t at, bool is_base, int32_t *size,
                      struct diff_box *edit_out)
{
    size_t low = 0; // the first edit that ends after the position
    for (size_t high = tokens_count(edits); low < high;) {
        size_t middle = low + (high - low) / 2;
        if ((is_base ? tokens_box(edits, middle)->old_end : tokens_box(edits, middle)->new_end) <=
            at)
            low = middle + 1;
        else
            high = middle;
    }
    if (low < tokens_count(edits)) {
        struct diff_box next = *tokens_box(edits, low);
        int32_t start = is_base ? next.old_start : next.new_start;
        int32_t left = (at < start ? start : is_base ? next.old_end : next.new_end) - at;
        *size = left < *size ? left : *size;
        *edit_out = next;
        if (at >= start)
            return -1;
    }
    int32_t shift =
        low > 0 ? tokens_box(edits, low - 1)->new_end - tokens_box(edits, low - 1)->old_end : 0;
    return is_base ? at + shift : at - shift;
}

/// Returns the segment with a byte of a text; NULL for -1, or for the end of the text.
/// @param size Lowered to the number of bytes that follow in it.
static const struct merge_segment *find_segment(const struct builder *builder, size_t text,
                                                int32_t at, int32_t *size)
{
    const struct merge_blocks *blocks = &builder->versions->of[text];
    at = merge_origin(builder->merge, text, at, size);
    if (at < 0 || (size_t)at >= blocks->text.size)
        return NULL;
    const struct merge_segment *segment = merge_blocks_find(blocks, at);
    *size = segment[1].at - at < *size ? segment[1].at - at : *size;
    return segment;
}

/// Finds the old text that new text replaces or is inside of, if the other side has it whole.
static void find_context(const struct builder *builder, struct source *source, struct diff_box edit)
{
    bool inserts = edit.old_start == edit.old_end;
    int32_t ends[] = {edit.old_start - inserts, edit.old_end - !inserts};
    const struct merge_segment *others[2];
    enum merge_segment_kind kind = source->of[source->side]->kind;
    if (ends[0] < 0 || kind == MERGE_BREAK || (inserts && kind != MERGE_WORDS))
        return;
    source->of[MERGE_BASE] = find_segment(builder, MERGE_BASE, ends[0], &(int32_t){1});
    for (size_t i = 0; i < 2 && !source->is_twin; i++) {
        int32_t at = follow(&builder->edits[!source->side], ends[i], true, &(int32_t){1}, &edit);
        others[i] = find_segment(builder, !source->side, at, &(int32_t){1});
    }
    if (!source->is_twin && others[0] == others[1])
        source->of[!source->side] = others[0];
}

/// Finds a part of a piece in all versions.
/// @param size Lowered to the size of that part.
static struct source find_source(const struct builder *builder, const struct merge_piece *piece,
                                 int32_t offset, int32_t *size)
{
    enum merge_side side = piece->side;
    struct diff_box edit = {0};
    int32_t at[MERGE_TEXTS];
    at[side] = piece->from + offset;
    at[MERGE_BASE] = follow(&builder->edits[side], at[side], false, size, &edit);
    struct source source = {
        .side = side, .is_new = at[MERGE_BASE] < 0, .is_twin = piece->twin >= 0};
    at[!side] = source.is_twin  ? piece->twin + offset
                : source.is_new ? -1
                                : follow(&builder->edits[!side], at[MERGE_BASE], true, size, &edit);
    FOR_INPUTS (text)
        source.of[text] = find_segment(builder, text, at[text], size);
    if (source.is_new)
        find_context(builder, &source, edit);
    FOR_INPUTS (text)
        if (source.of[text] && source.of[text]->kind != source.of[side]->kind)
            source.of[text] = NULL;
    if (!source.of[MERGE_BASE] && !source.is_twin)
        source.of[!side] = NULL;
    return source;
}

static int32_t position_in_document(const struct builder *builder, size_t text, int32_t at)
{
    return merge_blocks_position(&builder->versions->of[text],
                                 merge_origin(builder->merge, text, at, NULL), true);
}

static enum weft_status add_twins(const struct builder *builder, const struct merge_piece *piece,
                                  int32_t offset, int32_t size)
{
    struct merge_twins twins = {.size = size};
    twins.at[piece->side] = position_in_document(builder, piece->side, piece->from + offset);
    twins.at[!piece->side] = position_in_document(builder, !piece->side, piece->twin + offset);
    return twins.at[0] < 0 || twins.at[1] < 0
               ? WEFT_OK
               : weft_buffer_append(builder->twins, &twins, sizeof(twins));
}

/// Gives the overlaps that begin before a byte of the merged text their positions in the trees.
static void pass_overlaps(struct builder *builder, int32_t end)
{
    struct merge_overlap *all = (void *)builder->merge->overlaps.data;
    size_t count = builder->merge->overlaps.size / sizeof(*all);
    for (; builder->overlaps_passed < count && all[builder->overlaps_passed].at[MERGE_RESULT] < end;
         builder->overlaps_passed++) {
        int32_t *at = all[builder->overlaps_passed].at;
        at[MERGE_RESULT] = at[MERGE_RESULT] < 0 ? -1 : (int32_t)builder->tree->text.size;
        for (enum merge_side side = 0; side < MERGE_SIDES; side++)
            if (at[side] >= 0)
                at[side] = merge_blocks_position(&builder->versions->of[side], at[side], false);
    }
}

static enum weft_status add_piece(struct builder *builder, const struct merge_piece *piece)
{
    enum weft_status status = WEFT_OK;
    for (int32_t done = 0, size; (size = piece->size - done) > 0 && !status; done += size) {
        struct source source = find_source(builder, piece, done, &size);
        enum merge_segment_kind kind = source.of[piece->side]->kind;
        pass_overlaps(builder, piece->at + done + size);
        builder->follows_words &= kind != MERGE_LABEL || builder->separator.size > 0;
        if (kind == MERGE_LABEL)
            continue;
        struct span text = {builder->merge->text.data + piece->at + done, (size_t)size};
        status =
            kind == MERGE_BREAK ? add_break(builder, source) : add_inline(builder, source, text);
        builder->separator.size = 0;
        builder->follows_words = kind != MERGE_BREAK && text.data[text.size - 1] != ' ';
        if (status == WEFT_OK && source.is_twin && source.of[!piece->side])
            status = add_twins(builder, piece, done,
                               kind == MERGE_WORDS   ? size
                               : kind == MERGE_BREAK ? 1
                                                     : RICH_TREE_EMBED_BYTES);
    }
    return status;
}

static int32_t current_position(const struct builder *builder, size_t text, int32_t at)
{
    builder->versions->find(&at, builder->versions->context, text,
                            position_in_document(builder, text, at));
    return at;
}

static int32_t locate(void *context, int32_t local_at)
{
    const struct builder *builder = context;
    int32_t at = current_position(builder, MERGE_LOCAL, local_at);
    int32_t low = 0;
    for (int32_t high = (int32_t)builder->merge->texts[MERGE_REMOTE].size; low < high;) {
        int32_t middle = low + (high - low) / 2;
        if (current_position(builder, MERGE_REMOTE, middle) < at)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static uint32_t rank(void *context, size_t text, int32_t at)
{
    return merge_blocks_rank(&((const struct builder *)context)->versions->of[text], at);
}

static enum weft_status build(struct builder *builder)
{
    const struct merge_blocks *of = builder->versions->of;
    struct merge *merge = builder->merge;
    struct merge_input input = {span_of_buffer(&of[MERGE_BASE].text),
                                {span_of_buffer(&of[0].text), span_of_buffer(&of[1].text)},
                                .is_rich = true,
                                locate,
                                rank,
                                builder};
    enum weft_status status = merge_texts(merge, &input);
    if (status || !merge_blocks_fit(builder->versions, span_of_buffer(&merge->text)))
        return status ? status : WEFT_CONFLICT;
    for (enum merge_side side = 0; side < MERGE_SIDES; side++) {
        struct tokens_texts texts = {merge->texts[MERGE_BASE], merge->texts[side], true,
                                     &(int64_t){TOKENS_WORK_MAX / 2}};
        for (size_t i = 0; i < tokens_count(&merge->lines[side]) && status == WEFT_OK; i++)
            status = tokens_diff_words(&builder->edits[side], &texts,
                                       *tokens_box(&merge->lines[side], i));
    }
    if (status == WEFT_OK)
        status =
            weft_rich_tree_add(builder->tree, &(struct weft_rich_node){.kind = WEFT_NODE_ROOT});

    const struct merge_piece *pieces = (const void *)merge->pieces.data;
    for (size_t i = 0; i < merge->pieces.size / sizeof(*pieces) && status == WEFT_OK; i++) {
        int32_t start = i > 0 ? pieces[i - 1].at + pieces[i - 1].size : 0;
        if (start < pieces[i].at && !span_begins(builder->separator, span_of_text("\n")))
            builder->separator = tokens_part(span_of_buffer(&merge->text), start, pieces[i].at);
        status = add_piece(builder, &pieces[i]);
    }
    pass_overlaps(builder, INT32_MAX);
    return status == WEFT_INVALID ? WEFT_CONFLICT : status;
}

enum weft_status merge_tree(struct weft_rich_tree *tree, struct merge *merge,
                            struct weft_buffer *twins, struct merge_versions *versions)
{
    struct builder builder = {versions, merge, tree, RICH_WORK_SMALL, .twins = twins};
    struct weft_buffer *buffers[] = {&builder.edits[0], &builder.edits[1], &builder.values,
                                     &builder.marks};
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_init(buffers[i], &twins->allocator);
    FOR_INPUTS (text)
        builder.tree_bytes_max += weft_rich_tree_stats(versions->of[text].tree).structure_bytes;
    tree->takes_canonical = true;
    enum weft_status status = merge_blocks_init(versions, &twins->allocator);
    if (status == WEFT_OK)
        status = build(&builder);
    merge_blocks_finish(versions);
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_finish(buffers[i]);
    return status;
}
