// SPDX-License-Identifier: MIT
// Tells images, mentions and links apart, although their text may be equal
// (docs/decisions/merging.md#targets). They are called targets here, and each is known by a hash of
// its address.
//
// Two images are the same if they have the same address, whatever their descriptions and widths:
// rich_node_address(). Markdown also compares their types, so that it takes no image for a mention.
// May include: base, rich/rich_tree.h.
#ifndef WEFT_RICH_TARGETS_H
#define WEFT_RICH_TARGETS_H

#include "base/ordmap.h"
#include "rich/rich_tree.h"

/// One of two rich texts that are compared. The first three fields are borrowed.
struct rich_side {
    const struct weft_rich_tree *tree; // without one, the text has no targets
    struct span text;
    const uint32_t *positions;    // by node; NULL if `text` is the tree's own, or its document's
    struct weft_buffer addresses; // uint32_t for each byte of the text, or 0; empty without targets
    struct ordmap nodes;          // from an address to the first node that has it
};

/// Returns where the text of the node at an index begins, or UINT32_MAX for a line without "\n".
uint32_t rich_side_position(const struct rich_side *side, uint32_t index);

/// Returns a hash of a node's `src` or `id` and its link's `href`, or 0 if it is no target.
/// In a struct rich_side, a link's address includes its label: [a](x) and [b](x) are two targets.
uint32_t rich_node_address(const struct rich_tree_node *node);

/// Finds the targets of each side. The last must have a tree. Always call rich_targets_finish().
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(nodes), and O(size) if there are targets.
enum weft_status rich_targets_find(struct rich_side *sides, int count);
void rich_targets_finish(struct rich_side *sides, int count);

/// Returns a hash of the addresses in a part of a side's text.
uint32_t rich_targets_hash(const struct rich_side *side, struct span part);

/// Finds the node of the second side that is the same image or mention as a node of the first.
/// @return RICH_TREE_NONE unless each side has exactly one embed or leaf with its address.
uint32_t rich_targets_match(const struct rich_side sides[2], uint32_t node);

/// Like rich_tree_diff(), for a part of each side's text, but a target stays with its address.
/// If the other side lacks that address, only its text counts, so an address can change in place.
enum weft_status rich_targets_diff(struct weft_buffer *edits, const struct rich_side sides[2],
                                   struct span old, struct span new);

#endif
