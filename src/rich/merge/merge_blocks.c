// SPDX-License-Identifier: MIT
// Implements rich/merge/merge_blocks.h.
#include "rich/merge/merge_blocks.h"

#include "doc/doc_impl.h"
#include "rich/rich_tree.h"
#include "rich/rich_values.h"

enum { BASE = MERGE_SIDES, VERSIONS };

struct block {
    const struct weft_rich_tree *tree;
    uint32_t first, end; // its nodes; they are equal after the last block
    struct span text;
    uint64_t hash;
    uint64_t header; // the hash of the last block that began a table
};

static uint32_t hash_node(uint32_t hash, const struct rich_tree_node *node)
{
    uint32_t head[] = {node->kind, node->shape, node->depth, node->size};
    hash = span_hash(hash, (struct span){(const uint8_t *)head, sizeof(head)});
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
    block->hash = (uint64_t)format << 32 | span_hash(SPAN_HASH_START, block->text);
    if (rich_tree_at(tree, inner - 1)->shape == WEFT_SHAPE_TABLE)
        block->header = block->hash;
    return true;
}

/// Moves on to the next block that the other side has not removed.
/// @param hashes Of the blocks of each version.
static void next_kept(struct block *block, const struct ordmap *hashes, enum merge_side other)
{
    while (next_block(block) && ordmap_find(&hashes[BASE], block->hash) != ORDMAP_NONE &&
           ordmap_find(&hashes[other], block->hash) == ORDMAP_NONE)
        continue;
}

/// @param header That of the last block in `tree`; updated.
static enum weft_status copy_block(struct weft_rich_tree *tree, uint64_t *header,
                                   const struct block *block)
{
    if (rich_tree_at(block->tree, block->first)->shape == WEFT_SHAPE_ROW &&
        block->header != *header)
        return WEFT_CONFLICT; // its cells could end up in other columns
    *header = block->header;
    enum weft_status status = WEFT_OK;
    for (uint32_t i = block->first; i < block->end && status == WEFT_OK; i++) {
        const struct rich_tree_node *node = rich_tree_at(block->tree, i);
        status = rich_tree_add_shaped(
            tree, &(struct weft_rich_node){node->kind, node->depth, node->values, node->marks,
                                           block->tree->text.data + node->start, node->size,
                                           .shape = node->shape});
    }
    return status == WEFT_INVALID ? WEFT_CONFLICT : status; // the box that it was in is gone
}

static bool comes_next(const struct block *block, struct span text)
{
    return block->first < block->end && span_begins(text, block->text) &&
           (text.size == block->text.size || text.data[block->text.size] == '\n');
}

/// Adds the blocks of both sides to a tree, so that it gets the merged text.
static enum weft_status build(struct weft_rich_tree *tree, struct weft_rich_tree *const *trees,
                              const struct ordmap *hashes, struct span text)
{
    struct block local = {trees[MERGE_LOCAL], .end = 1};
    struct block remote = {trees[MERGE_REMOTE], .end = 1};
    uint64_t header = 0;
    next_kept(&local, hashes, MERGE_REMOTE);
    next_kept(&remote, hashes, MERGE_LOCAL);
    enum weft_status status =
        weft_rich_tree_add(tree, &(struct weft_rich_node){.kind = WEFT_NODE_ROOT});
    while (status == WEFT_OK && (local.first < local.end || remote.first < remote.end)) {
        struct block next = comes_next(&remote, text) ? remote : local;
        if (!comes_next(&next, text) || (comes_next(&local, text) && local.hash != next.hash))
            return WEFT_CONFLICT; // neither fits, or the text does not say which
        status = copy_block(tree, &header, &next);
        text = (struct span){text.data + next.text.size, text.size - next.text.size};
        if (local.hash == next.hash)
            next_kept(&local, hashes, MERGE_REMOTE);
        if (remote.hash == next.hash)
            next_kept(&remote, hashes, MERGE_LOCAL);
    }
    return status == WEFT_OK && text.size > 0 ? WEFT_CONFLICT : status;
}

static enum weft_status merge_trees(struct weft_rich_tree *tree,
                                    struct weft_rich_tree *const *trees, struct merge_input texts)
{
    texts.base = span_of_buffer(&trees[BASE]->text);
    for (size_t i = 0; i < MERGE_SIDES; i++)
        texts.texts[i] = span_of_buffer(&trees[i]->text);
    struct ordmap hashes[VERSIONS];
    struct merge merge;
    merge_init(&merge, &tree->text.allocator);
    enum weft_status status = merge_texts(&merge, &texts);
    for (size_t i = 0; i < VERSIONS; i++) {
        ordmap_init(&hashes[i], &tree->text.allocator);
        for (struct block block = {trees[i], .end = 1}; !status && next_block(&block);)
            if (ordmap_reserve(&hashes[i], 1))
                ordmap_put(&hashes[i], block.hash, 0);
            else
                status = WEFT_NO_MEMORY;
    }
    if (status == WEFT_OK)
        status = merge.conflicts > 0 ? WEFT_CONFLICT
                                     : build(tree, trees, hashes, span_of_buffer(&merge.text));
    for (size_t i = 0; i < VERSIONS; i++)
        ordmap_finish(&hashes[i]);
    merge_finish(&merge);
    return status;
}

enum weft_status merge_blocks(struct weft_rich_tree **tree_out, const struct weft_doc *doc,
                              const struct merge_doc_versions *versions, const struct merge_input *order)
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
            status = rich_tree_read(&trees[i], past ? past : versions->sent, &doc->memory->parent);
        weft_doc_destroy(past);
    }

    if (status == WEFT_OK && rich_tree_equal(trees[BASE], trees[MERGE_REMOTE])) {
        tree = trees[MERGE_LOCAL]; // this also covers moved blocks, which build() refuses
        trees[MERGE_LOCAL] = NULL;
        rich_tree_at(tree, 0)->values.count = 0;
    } else if (status == WEFT_OK) {
        status = weft_rich_tree_create(&tree, &doc->memory->parent);
        status = status ? status : merge_trees(tree, trees, *order);
    }
    for (size_t i = 0; i < VERSIONS; i++)
        weft_rich_tree_destroy(trees[i]);
    if (status)
        weft_rich_tree_destroy(tree);
    else
        *tree_out = tree;
    return status;
}
