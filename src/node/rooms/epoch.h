// SPDX-License-Identifier: MIT
// Epochs: the generations of a document. Deleting, erasing or renewing it begins the next one, and
// the greatest epoch wins everywhere. Unless it is erased, the content of an epoch that has ended
// stays in a *recovery copy*. Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_EPOCH_H
#define WEFT_NODE_EPOCH_H

#include "node/state.h"

#define EPOCH_JUMP_MAX (UINT64_C(1) << 32)

/// Returns whether an epoch can be real. Each epoch adds one to the counter, so an epoch that is
/// EPOCH_JUMP_MAX or more ahead of the room's is made up. If it were accepted, no other could
/// follow it.
bool epoch_is_credible(const struct room *room, const struct weft_epoch *epoch);
/// Starts an epoch greater than the room's: moves the document's content to a recovery copy, leaves
/// the document empty and notifies its subscribers. With `own`, an entry of the own feed is staged,
/// and everything is published when it is on disk. Otherwise, subscribers are notified at the end
/// of the turn, or a moment later if the document was renewed. An epoch that erases saves no copy,
/// and removes the older copies and attachments.
/// @param from The version whose text the epoch starts with; empty: none, or one with too many
/// agents.
/// @return WEFT_OK, or an error after which the pending batch fails.
WEFT_MUST_USE enum weft_status epoch_begin(struct node *node, struct room *room,
                                           const struct weft_epoch *epoch, bool own,
                                           struct span from);
/// Drops a document's history: calls epoch_begin() for a new own epoch, fills it with the content
/// of `source`, and leaves it to the caller to stage that content. If there is none, the document
/// has no operations afterwards.
/// @param source Borrowed; usually the room's document, which this call replaces.
/// @param left_out The kinds of notes that did not all fit, as `kinds_out` of
/// weft_rich_copy_trimmed().
/// @return WEFT_OK, or an error after which the room is unchanged or the pending batch fails.
WEFT_MUST_USE enum weft_status epoch_renew(uint32_t *left_out, struct node *node, struct room *room,
                                           const struct weft_doc *source);
/// Describes `left_out` of epoch_renew(), which must not be 0, as in "some comments". The string is
/// static.
const char *epoch_left_out_text(uint32_t kinds);
/// How an epoch has begun. Spans are borrowed.
struct epoch_origin {
    bool own;               // as for epoch_begin()
    struct span from;       // the same
    uint64_t wall_ms;       // the date of the recovery copy, in Unix time
    struct span deleted_by; // a name for the recovery copy; empty: unknown
};
/// Works like epoch_begin(), for a deletion or an epoch that began earlier at another node.
enum weft_status epoch_begin_at(struct node *node, struct room *room,
                                const struct weft_epoch *epoch, struct epoch_origin origin);
/// Returns a new random id for the epoch after the room's, without starting it.
/// @param erases Whether it erases all earlier epochs. If not, it inherits an earlier erasure.
struct weft_epoch epoch_next(struct node *node, const struct room *room, bool erases);
/// Reads the current epoch of a document without loading it, even if that is not on disk yet.
/// @return As doc_store_epoch().
WEFT_MUST_USE enum weft_status epoch_find(struct weft_epoch *epoch_out, struct node *node,
                                          struct span name);
/// Returns the epoch counter below which the room's document is erased; 0: nothing is.
uint64_t epoch_erased_before(const struct room *room);
/// Stages the erasure of the attachment `name`, if its document was erased after it was added. Does
/// nothing if the store cannot be read or written. If staging fails, so does the pending batch.
void epoch_erase_file(struct node *node, struct span name);
/// Stages the removal of the recovery copies and attachments that the room's epoch erases, if the
/// store accepts writes. The room must have its document. After an error, the pending batch fails.
void epoch_erase_copies(struct node *node, struct room *room);
/// Adds late edits of an epoch that has ended to its recovery copy, with epoch_save_part().
void epoch_save_to_recovery(struct node *node, struct room *room, const struct weft_epoch *epoch,
                            struct span delta);
/// Stages a delta in a recovery copy, and announces that to peers. The same delta is stored once.
/// Edits of attachments and erased epochs are dropped. If memory runs out, the pending batch fails.
void epoch_save_part(struct node *node, struct room *room, const struct doc_store_copy *copy,
                     struct span delta);
/// Begins another node's epoch with epoch_begin(), which empties the document, and stages it
/// outside any feed, unless the room is in it already. It must not be older than the room's.
/// @return false unless epoch_is_credible(), or if the store or the pending batch takes no writes.
/// If staging fails, so does that batch.
bool epoch_adopt(struct node *node, struct room *room, const struct weft_epoch *epoch);

#endif
