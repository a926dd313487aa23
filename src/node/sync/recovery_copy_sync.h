// SPDX-License-Identifier: MIT
// Replicates recovery copies, which keep the edits that could not stay in a document. They are in
// no feed, so a node fetches them in four situations:
//
//   it is new              all copies, after the documents (catch_up.h)
//   it missed an epoch     the copies of that document
//   a heartbeat says so    what a member has added to the copies of one document by itself, such as
//                          late edits from a client, or a branch that it removed
//   somebody restores one  that copy, from all members that are running
//
// Copies are never compared as a whole, because that would bring back those that an operator has
// removed from this node. Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_RECOVERY_COPY_SYNC_H
#define WEFT_NODE_RECOVERY_COPY_SYNC_H

#include "node/state.h"

/// Appends the encoded response to a PULL_COPIES: one page of stored recovery copies, or
/// PEER_STATUS_LATER if they cannot be read.
/// @param scanned_bytes Increased by the size of the records that were read.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status recovery_sync_serve(struct weft_buffer *out, struct node *node,
                                                   const struct peer_message *request,
                                                   uint64_t *scanned_bytes);
/// Computes a digest of all recovery copies of a document. Nodes that have the same parts get the
/// same one. It is all zero if there are none.
/// @return WEFT_OK or an error of the store.
WEFT_MUST_USE enum weft_status recovery_sync_digest(struct weft_digest *digest_out,
                                                    struct node *node, struct span name);
/// Stages the recovery copies in a COPIES response, except what is known, erased here or malformed.
/// @param only The epoch of the one copy that is wanted; NULL: all.
/// @return false if they must be sent again: the store is not writable, the pending batch has
/// failed or fails now, or a document's epoch cannot be read.
bool recovery_sync_receive(struct node *node, struct peer_list records,
                           const struct weft_epoch *only);

/// Appends to a heartbeat the names of the documents whose recovery copies grew on this disk in the
/// last 10 s. For 10 s after meeting a member, it also names the older ones that it remembers.
void recovery_sync_put_notices(struct node *node, struct pack_writer *writer);
/// Queues fetches for the new recovery copies that a member's heartbeat announces. Does nothing
/// while this node is catching up.
void recovery_sync_receive_notices(struct node *node, struct member *member,
                                   struct peer_list notices);

#endif
