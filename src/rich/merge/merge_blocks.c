// SPDX-License-Identifier: MIT
// Implements rich/merge/merge_blocks.h.
#include "rich/merge/merge_blocks.h"

#include "base/endian.h"
#include "doc/doc_impl.h"
#include "rich/rich_tree.h"
#include "rich/rich_values.h"

enum { BASE = MERGE_SIDES, VERSIONS };

struct block {
    const struct weft_rich_tree *tree;
    uint32_t first, end; // its nodes; they are equal after the last block
    struct span text;
    uint64_t hash;   // of the text in its upper half, and of all else in the lower
    uint64_t header; // the hash of the last block that began a table
};

static uint32_t hash_node(uint32_t hash, const struct rich_tree_node *node)
{
    uint8_t head[7] = {(uint8_t)node->kind, (uint8_t)node->shape, (uint8_t)node->depth};
    endian_put_u32(head + 3, node->size);
    hash = span_hash(hash, (struct span){head, sizeof(head)});
    for (size_t i = 0, count = node->values.count; i < count + node->marks.count; i++) {
        const struct weft_rich_value *value =
            i < count ? &node->values.all[i] : &node->marks.all[i - count];
        hash = span_hash(span_hash(hash, rich_values_key(value)), rich_values_json(value));
    }
    return hash;
}

/// Moves on to the next block. Returns false if there is none.
static bool next_block(struct block *block)
{
    const struct weft_rich_tree *tree = block->tree;
    uint32_t inner = block->first = block->end; // the line or the row
    if (inner == rich_tree_count(tree))
        return false;
    while (rich_tree_at(tree, inner)->kind == WEFT_NODE_BOX &&
           rich_tree_at(tree, inner)->shape != WEFT_SHAPE_ROW)
        inner++;
    uint32_t start = rich_tree_at(tree, inner)->start;
    block->text = (struct span){tree->text.data + start, rich_tree_text_end(tree, inner) - start};
    block->end = rich_tree_at(tree, inner)->end;

    uint32_t format = SPAN_HASH_START;
    for (uint32_t i = block->first; i < block->end; i++)
        format = hash_node(format, rich_tree_at(tree, i));
    block->hash = (uint64_t)span_hash(SPAN_HASH_START, block->text) << 32 | format;
    if (rich_tree_at(tree, inner - 1)->shape == WEFT_SHAPE_TABLE)
        block->header = block->hash;
    return true;
}

/// Moves on to the next block that the other side has not removed.
static void next_kept(struct block *block, const struct ordmap *known, enum merge_side side)
{
    while (next_block(block) && ordmap_find(known, block->hash) == (1U << BASE | 1U << side))
        continue;
}

/// Appends a block, which must end up in the same kinds of boxes, and under the same columns.
/// @param header That of the last block in `tree`; updated.
static enum weft_status copy_block(struct weft_rich_tree *tree, uint64_t *header,
                                   const struct block *block)
{
    enum weft_status status = WEFT_OK;
    uint32_t copy = rich_tree_count(tree);
    for (uint32_t i = block->first; i < block->end && status == WEFT_OK; i++) {
        const struct rich_tree_node *node = rich_tree_at(block->tree, i);
        status = rich_tree_add_shaped(
            tree, &(struct weft_rich_node){node->kind, node->depth, node->values, node->marks,
                                           block->tree->text.data + node->start, node->size,
                                           .shape = node->shape});
    }
    if (rich_tree_at(block->tree, block->first)->shape == WEFT_SHAPE_ROW &&
        block->header != *header)
        status = WEFT_INVALID;
    *header = block->header;
    for (uint32_t i = block->first;
         status == WEFT_OK && (i = rich_tree_at(block->tree, i)->parent) > 0;) {
        copy = rich_tree_at(tree, copy)->parent;
        if (!span_equal(rich_values_get(rich_tree_at(tree, copy)->values, NOTES_TYPE),
                        rich_values_get(rich_tree_at(block->tree, i)->values, NOTES_TYPE)))
            status = WEFT_INVALID;
    }
    return status == WEFT_INVALID ? WEFT_CONFLICT : status;
}

static bool comes_next(const struct block *block, struct span text)
{
    return block->first < block->end && span_begins(text, block->text) &&
           (text.size == block->text.size || text.data[block->text.size] == '\n');
}

/// Returns whether a block with an embed is still to come on the other side, so that a different
/// one with the same text goes first. Blocks without one never wait, because no address tells them
/// apart later: a new paragraph "Notes" would take the comment of the list item "Notes" below it.
static bool waits(const struct block *block, const struct ordmap *known, enum merge_side other)
{
    return ordmap_find(known, block->hash) >> other & 1 && block->text.size > 0 &&
           memmem(block->text.data, block->text.size, WEFT_RICH_EMBED, RICH_TREE_EMBED_BYTES);
}

/// Adds the blocks of both sides to a tree, so that it gets the merged text.
static enum weft_status build(struct weft_rich_tree *tree, struct weft_rich_tree *const *trees,
                              const struct ordmap *known, struct span text)
{
    struct block local = {trees[MERGE_LOCAL], .end = 1};
    struct block remote = {trees[MERGE_REMOTE], .end = 1};
    uint64_t header = 0;
    next_kept(&local, known, MERGE_LOCAL);
    next_kept(&remote, known, MERGE_REMOTE);
    enum weft_status status =
        weft_rich_tree_add(tree, &(struct weft_rich_node){.kind = WEFT_NODE_ROOT});
    while (status == WEFT_OK && (local.first < local.end || remote.first < remote.end)) {
        bool local_waits = waits(&local, known, MERGE_REMOTE);
        bool remote_waits = waits(&remote, known, MERGE_LOCAL);
        bool both_fit = comes_next(&local, text) && comes_next(&remote, text);
        bool is_local_first = both_fit && remote_waits && !local_waits;
        struct block next = comes_next(&remote, text) && !is_local_first ? remote : local;
        if (!comes_next(&next, text) ||
            (both_fit && local.hash != remote.hash && local_waits == remote_waits))
            return WEFT_CONFLICT; // neither fits, or the text does not say which
        status = copy_block(tree, &header, &next);
        text = (struct span){text.data + next.text.size, text.size - next.text.size};
        if (local.hash == next.hash)
            next_kept(&local, known, MERGE_LOCAL);
        if (remote.hash == next.hash)
            next_kept(&remote, known, MERGE_REMOTE);
    }
    return status == WEFT_OK && text.size > 0 ? WEFT_CONFLICT : status;
}

static enum weft_status merge_trees(struct weft_rich_tree *tree, struct ordmap *known,
                                    struct weft_rich_tree *const *trees, struct merge_input texts,
                                    bool shares_change)
{
    for (uint32_t i = 0; i < VERSIONS; i++) {
        *(i == BASE ? &texts.base : &texts.texts[i]) = span_of_buffer(&trees[i]->text);
        for (struct block block = {trees[i], .end = 1}; next_block(&block);) {
            uint32_t versions = ordmap_find(known, block.hash);
            if (!ordmap_reserve(known, 1))
                return WEFT_NO_MEMORY;
            ordmap_put(known, block.hash, (versions == ORDMAP_NONE ? 0 : versions) | 1U << i);
        }
    }
    for (struct ordmap_at at = ordmap_first(known); at.node != ORDMAP_NONE;
         at = ordmap_next(known, at))
        shares_change |= ordmap_value(known, at) == (1U << MERGE_LOCAL | 1U << MERGE_REMOTE);
    // Without a copy to drop, the document is better as it is: its operations say which list or
    // quote each block is in, while these trees only show the order.
    if (!shares_change)
        return WEFT_CONFLICT;

    struct merge merge;
    merge_init(&merge, &tree->text.allocator);
    enum weft_status status = merge_texts(&merge, &texts);
    if (status == WEFT_OK)
        status = merge.conflicts > 0 ? WEFT_CONFLICT
                                     : build(tree, trees, known, span_of_buffer(&merge.text));
    merge_finish(&merge);
    return status;
}

enum weft_status merge_blocks(struct weft_rich_tree **tree_out, struct ordmap *known,
                              const struct weft_doc *doc, const struct merge_doc_versions *versions,
                              const struct merge_input *order, bool shares_change)
{
    struct weft_rich_tree *trees[VERSIONS] = {0};
    struct weft_rich_tree *tree = NULL;
    enum weft_status status = WEFT_OK;
    for (size_t i = 0; i < VERSIONS && status == WEFT_OK; i++) {
        struct weft_doc *past = NULL;
        struct span version = i == BASE ? versions->base : versions->remote;
        if (i != MERGE_LOCAL)
            status = weft_doc_checkout(&past, doc, version.data, version.size);
        if (status == WEFT_OK)
            status = rich_tree_read(&trees[i], past ? past : versions->sent,
                                    rich_work_edit_max(doc), &doc->memory->parent);
        weft_doc_destroy(past);
    }

    if (status == WEFT_OK && (rich_tree_equal(trees[MERGE_REMOTE], trees[MERGE_LOCAL]) ||
                              rich_tree_equal(trees[MERGE_REMOTE], trees[BASE]))) {
        tree = trees[MERGE_LOCAL]; // this also covers moved blocks, which build() refuses
        trees[MERGE_LOCAL] = NULL;
    } else if (status == WEFT_OK) {
        status = weft_rich_tree_create(&tree, &doc->memory->parent);
        status = status ? status : merge_trees(tree, known, trees, *order, shares_change);
    }
    for (size_t i = 0; i < VERSIONS; i++)
        weft_rich_tree_destroy(trees[i]);
    if (status)
        weft_rich_tree_destroy(tree);
    else
        *tree_out = tree;
    return status;
}

enum weft_status merge_blocks_check(const struct weft_doc *doc, const struct ordmap *known)
{
    struct weft_rich_tree *tree = NULL;
    enum weft_status status =
        rich_tree_read(&tree, doc, rich_work_edit_max(doc), &doc->memory->parent);
    for (struct block block = {tree, .end = 1}; status == WEFT_OK && next_block(&block);) {
        struct ordmap_at same_text = ordmap_seek_from(known, block.hash >> 32 << 32);
        if (same_text.node != ORDMAP_NONE &&
            ordmap_key(known, same_text) >> 32 == block.hash >> 32 &&
            ordmap_find(known, block.hash) == ORDMAP_NONE)
            status = WEFT_CONFLICT;
    }
    weft_rich_tree_destroy(tree);
    return status;
}
