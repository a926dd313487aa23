// SPDX-License-Identifier: MIT
// A rich document as a tree in memory. Its nodes are in one array, each before its children. Its
// text is stored as a document would store it: a "\n" for each line and a U+FFFC for each embed.
// Values are sorted and canonical, so equal content gives equal trees.
// May include: base, doc/diff/diff_words.h, weft/.
#ifndef WEFT_RICH_TREE_H
#define WEFT_RICH_TREE_H

#include <weft/rich.h>

#include "doc/diff/diff_words.h"

enum { RICH_TREE_EMBED_BYTES = sizeof(WEFT_RICH_EMBED) - 1 };

/// The index for "no node".
#define RICH_TREE_NONE UINT32_MAX

struct rich_tree_node {
    enum weft_rich_node_kind kind;
    enum weft_rich_shape shape;
    uint32_t depth;
    uint32_t parent;
    uint32_t end;                   // the node after its last descendant
    uint32_t start;                 // in the tree's text
    uint32_t size;                  // of its own text: 0 for the root and boxes, 1 for a line
    uint64_t index;                 // where weft_rich_visit() found its text, in bytes
    struct weft_rich_values values; // without those that follow from the tree, and without $shape
    struct weft_rich_values marks;
};

struct weft_rich_tree {
    struct weft_buffer nodes; // struct rich_tree_node each
    struct weft_buffer text;
    struct weft_buffer chunks;  // struct weft_buffer each: they hold the values, and never move
    struct weft_buffer sorted;  // working memory: values
    struct weft_buffer written; // working memory: JSON
    size_t stored_bytes;        // in all chunks
    bool filler;                // the last node is the paragraph of a box that has no children yet
    bool takes_canonical;       // new values come from other trees, so they are canonical already
};

static inline uint32_t rich_tree_count(const struct weft_rich_tree *tree)
{
    return (uint32_t)(tree->nodes.size / sizeof(struct rich_tree_node));
}

static inline struct rich_tree_node *rich_tree_at(const struct weft_rich_tree *tree, uint32_t node)
{
    return (struct rich_tree_node *)(void *)tree->nodes.data + node;
}

/// Returns where a node's text ends, with that of its descendants.
static inline uint32_t rich_tree_text_end(const struct weft_rich_tree *tree, uint32_t node)
{
    uint32_t next = rich_tree_at(tree, node)->end;
    return next < rich_tree_count(tree) ? rich_tree_at(tree, next)->start
                                        : (uint32_t)tree->text.size;
}

/// Returns how many slots the grids of tables with this many cells may have. A few notes could
/// describe millions of holes.
static inline uint64_t rich_tree_slots_max(uint64_t cells)
{
    return 16 * cells + 1024;
}

/// Returns whether valid UTF-8 begins with a "\n" or a U+FFFC.
static inline bool rich_tree_can_have_type(const uint8_t *text)
{
    return *text == '\n' ||
           (*text == 0xef && memcmp(text, WEFT_RICH_EMBED, RICH_TREE_EMBED_BYTES) == 0);
}

/// Returns the number that a value of colspan or rowspan stands for, at least 1.
uint32_t rich_tree_span(struct span json);

/// Returns the JSON of a shape; `data` is NULL for WEFT_SHAPE_PLAIN.
struct span rich_tree_shape_json(enum weft_rich_shape shape);

/// Returns whether two types are the same name in camelCase or snake_case.
bool rich_tree_same_type(struct span a, struct span b);

/// Like weft_rich_tree_add(), but takes the shape from `node->shape` instead of its values.
enum weft_status rich_tree_add_shaped(struct weft_rich_tree *tree,
                                      const struct weft_rich_node *node);

/// Creates the tree of a document, without the values of its root. The caller owns it.
/// @param work_max See rich/rich_work.h.
/// @return As rich_work_visit() and weft_rich_tree_add().
enum weft_status rich_tree_read(struct weft_rich_tree **tree_out, const struct weft_doc *doc,
                                uint64_t work_max, const struct weft_allocator *allocator);

/// Returns whether two trees have the same content. The values of their roots do not count.
bool rich_tree_equal(const struct weft_rich_tree *a, const struct weft_rich_tree *b);

/// Returns the line, text or embed that contains a byte of the tree's text.
uint32_t rich_tree_find(const struct weft_rich_tree *tree, size_t position);

/// Like diff_words_rich(), but whole lines that are inserted or deleted take their own "\n" along.
enum weft_status rich_tree_diff(struct weft_buffer *edits, struct span old_text,
                                struct span new_text);

/// Finds the lines of `old` that are still there in `tree`.
/// @param lines_out Has an entry for each node of `tree`: its line in `old`, or RICH_TREE_NONE.
/// @param edits From rich_tree_diff() with the texts of both trees.
void rich_tree_pair_lines(uint32_t *lines_out, const struct weft_rich_tree *tree,
                          const struct weft_rich_tree *old, const struct weft_buffer *edits);

/// Creates the tree that results if the changes from `base` to `wanted` are made in `current`. The
/// caller owns it. See struct weft_rich_replace_options.
/// @return WEFT_OK, WEFT_LIMIT or WEFT_NO_MEMORY.
enum weft_status rich_merge(struct weft_rich_tree **tree_out, const struct weft_rich_tree *current,
                            const struct weft_rich_tree *base, const struct weft_rich_tree *wanted);

#endif
