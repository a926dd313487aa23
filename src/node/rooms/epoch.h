// SPDX-License-Identifier: MIT
// Epochs: the lives of a document name, and the copies of those that ended. Private to node/. May
// include: node/state.h.
#ifndef WEFT_NODE_EPOCH_H
#define WEFT_NODE_EPOCH_H

#include "node/state.h"

#define EPOCH_JUMP_MAX (UINT64_C(1) << 32)

/// Returns whether an epoch can be real. Each epoch adds one to the counter, so an epoch that
/// is EPOCH_JUMP_MAX ahead is made up. If it were accepted, no other could follow it.
bool epoch_is_credible(const struct room *room, const struct weft_epoch *epoch);
/// Starts an epoch greater than the room's: moves the document's content to a recovery copy, leaves
/// the document empty and notifies its subscribers. With `own`, an entry of the own feed is staged,
/// and everything is published when it is on disk. Otherwise, subscribers are notified at the end
/// of the turn, or a moment later if the document was renewed.
/// @param from The version whose text the epoch starts with; empty: none, or one with too many
/// agents.
WEFT_MUST_USE enum weft_status epoch_begin(struct node *node, struct room *room,
                                           const struct weft_epoch *epoch, bool own,
                                           struct span from);
/// Starts the next epoch with the content of `source`, and leaves it to the caller to stage that
/// content. If there is none, the document has no operations afterwards.
/// @param source Borrowed; usually the room's document, which this call replaces.
/// @param left_out As `kinds_out` of weft_rich_copy_trimmed().
WEFT_MUST_USE enum weft_status epoch_renew(uint32_t *left_out, struct node *node, struct room *room,
                                           const struct weft_doc *source);
/// Names the kinds of notes that a renewal has left out. The string is static.
const char *epoch_left_out_text(uint32_t kinds);
/// Works like epoch_begin(), for an epoch that began earlier at another node.
/// @param wall_ms The date of the recovery copy, in Unix time.
WEFT_MUST_USE enum weft_status epoch_begin_at(struct node *node, struct room *room,
                                              const struct weft_epoch *epoch, bool own,
                                              struct span from, uint64_t wall_ms);
/// Returns the epoch that follows the room's current one.
struct weft_epoch epoch_next(struct node *node, const struct room *room, bool erases);
/// Reads the current epoch of a document without loading it, even if that is not on disk yet.
/// @return As doc_store_epoch().
WEFT_MUST_USE enum weft_status epoch_find(struct weft_epoch *epoch_out, struct node *node,
                                          struct span name);
/// Returns the counter below which nothing of the room's document may be kept; 0: there is none.
uint64_t epoch_erased_before(const struct room *room);
/// Erases a file if its document was erased after the file was added.
void epoch_erase_file(struct node *node, struct span name);
/// Removes the recovery copies and files that the room's epoch erases. The room must have its
/// document.
void epoch_erase_copies(struct node *node, struct room *room);
/// Stores edits of an epoch that ended in its recovery copy. The same edits are stored once.
void epoch_save_to_recovery(struct node *node, struct room *room, const struct weft_epoch *epoch,
                            struct span delta);
/// Stores edits as a late part of a copy. The same edits are stored once.
void epoch_save_part(struct node *node, struct room *room, const struct doc_store_copy *copy,
                     struct span delta);
/// Begins and stages another node's epoch outside any feed, unless the room is in it already. It
/// must not be older than the room's.
/// @return false if it is not credible, or nothing can be stored now.
bool epoch_adopt(struct node *node, struct room *room, const struct weft_epoch *epoch);

#endif
