// SPDX-License-Identifier: MIT
// Writes the tree of a rich document as a text that merge_texts() can merge, and remembers where
// each part of that text comes from. A line is a paragraph, a line of code, or a row of a table.
// What looks alike in a document's own text gets a *tag*, a character that is a word by itself:
//
//   Markdown   ![](a.png) See [PDF](b.pdf)     | Thu | Ben |
//   text       \n<a.png> See <b.pdf>PDF        \n<Day>Thu<Who>Ben
//
// Other values and marks are not in the text.
// May include: base, rich/merge/merge.h, rich/rich_tree.h.
#ifndef WEFT_RICH_MERGE_BLOCKS_H
#define WEFT_RICH_MERGE_BLOCKS_H

#include "base/ordmap.h"
#include "rich/merge/merge.h"
#include "rich/rich_tree.h"

enum merge_segment_kind : uint8_t {
    MERGE_BREAK, // begins a line of the tree, a line of code, or a row without cells
    MERGE_WORDS,
    MERGE_EMBED,
    MERGE_LABEL, // a tag that stands for nothing in the tree's text
};

/// A part of the text that comes from one node. It ends where the next one begins.
struct merge_segment {
    int32_t at;
    uint32_t node;
    uint32_t position; // in the tree's text
    int32_t line;      // the index of the last break before this segment, or -1
    enum merge_segment_kind kind;
    bool is_in_table;
    uint8_t opened, closed; // a break: how many boxes and lines begin there, and end with its line
};

/// One version of a document. The tree is borrowed.
struct merge_blocks {
    const struct weft_rich_tree *tree;
    struct weft_buffer text;
    struct weft_buffer segments; // in order, and one more for the end of the text
};

/// The three versions of a merge. The caller sets the trees, `find` and `context`.
struct merge_versions {
    struct merge_blocks of[MERGE_TEXTS];
    /// Finds a byte of a version's document in the document that has the operations of both sides.
    /// Returns false if it is deleted there, and then finds the next one that is not.
    bool (*find)(int32_t *out, void *context, size_t text, int32_t at);
    void *context;
    struct ordmap known; // the tags, and the rows of columns
    uint32_t tag_count;
};

/// Writes the texts. Call merge_blocks_finish() whatever it returns.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(size + nodes).
WEFT_MUST_USE enum weft_status merge_blocks_init(struct merge_versions *versions,
                                                 const struct weft_allocator *allocator);
void merge_blocks_finish(struct merge_versions *versions);

/// Returns the segment that has a byte of the text.
const struct merge_segment *merge_blocks_find(const struct merge_blocks *blocks, int32_t at);
/// Returns where a byte of the text is in the tree's text, or else in its document.
int32_t merge_blocks_position(const struct merge_blocks *blocks, int32_t at, bool in_document);
/// Returns the rank of the line that has a byte of the text.
uint32_t merge_blocks_rank(const struct merge_blocks *blocks, int32_t at);

/// Returns whether each row in a merged text has the columns of the row above it, or differs from
/// that as it does in some version. It does not if one side adds a row, and the other a column.
bool merge_blocks_fit(const struct merge_versions *versions, struct span text);

#endif
