// SPDX-License-Identifier: MIT
// Keeps clients in the old document for a moment after a renewal. People go on typing at that
// moment, at all nodes. A client can move its own edits to the new text only after it has seen all
// edits that the new text contains, and if it knows which edits of others are missing there
// (docs/decisions/0016). So the room is notified a moment after the new epoch begins:
//
//      epoch begins         late edits of the old epoch             the room is notified
//   ------+--------------------------+-------------+--------------------------+------> time
//         | ROOM_RIVAL_MS: another node may renew too, and its text may win   |
//
// A node that hears of the epoch from another one also waits until it has the whole new text, which
// may take many messages. Nobody can open the document meanwhile.
//
// Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_RENEWAL_H
#define WEFT_NODE_RENEWAL_H

#include "node/state.h"

/// Writes the version of a document that is being renewed into an empty buffer, for the journal. If
/// the vector is too long, it writes `00 | u64 atoms | vector of the latest agents` instead.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status renewal_describe(struct weft_buffer *out,
                                                const struct weft_doc *doc);
/// Writes the whole vector of such a description into an empty buffer. Writes nothing if the old
/// document lacks some of a short one, or if the vector is too long for a recovery copy.
void renewal_expand(struct weft_buffer *out, struct span from, const struct weft_doc *doc);
/// Notes that an epoch began.
/// @param former The document before it (taken), for the clients that are still in it.
/// @param from From renewal_describe(), untrusted; empty: unknown.
void renewal_begin(struct node *node, struct room *room, struct weft_doc *former, struct span from);
/// Notes that another epoch began before the room was notified of the last one.
void renewal_replace(struct room *room, struct span from);
/// Notes that the text of the new epoch follows in a feed.
void renewal_expect_text(struct room *room, const struct feed *feed);
/// Publishes late edits of the old document to the clients that are still in it.
void renewal_on_entry(struct node *node, struct room *room, const struct weft_epoch *epoch,
                      struct span delta);
/// Returns whether to notify the room now that its epoch ended.
bool renewal_is_due(struct node *node, struct room *room);
/// Appends the version at which the new text leaves out edits of the old document, for their
/// authors. Appends nothing if that is unknown.
void renewal_left_out(struct node *node, const struct room *room, struct weft_buffer *out);

#endif
