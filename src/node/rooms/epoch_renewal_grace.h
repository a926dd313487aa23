// SPDX-License-Identifier: MIT
// A grace period after a *renewal*, which drops a document's history and keeps its text: clients
// stay in the old document for a moment. People go on typing at that moment, at all nodes. A client
// can move its own edits to the new text only after it has seen all edits that the new text
// contains, and if it knows which edits of others are missing there
// (docs/decisions/recovery.md#reapplying). So the room is notified a moment after the new epoch
// begins:
//
//      epoch begins         late edits of the old epoch             the room is notified
//   ------+--------------------------+-------------+--------------------------+------> time
//         | ROOM_RIVAL_MS: another node may renew too, and its text may win   |
//
// A node that hears of the epoch from another one also waits until it has the whole new text, which
// may take many messages. Nobody can open the document meanwhile.
//
// Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_EPOCH_RENEWAL_GRACE_H
#define WEFT_NODE_EPOCH_RENEWAL_GRACE_H

#include "node/state.h"

/// Writes the version of a document that is being renewed into an empty buffer, for the journal. If
/// the vector is too long, it writes `00 | u64 atoms | vector of the latest agents` instead.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status renewal_describe(struct weft_buffer *out,
                                                const struct weft_doc *doc);
/// Writes the whole vector of `from`, a result of renewal_describe(), into an empty buffer. Writes
/// nothing if the old document `doc` lacks some of a shortened one, or if the vector is too long
/// for a recovery copy.
void renewal_expand(struct weft_buffer *out, struct span from, const struct weft_doc *doc);
/// Starts the grace period of a new epoch: subscribers stay in the old document for at least
/// ROOM_RIVAL_MS. Without subscribers or `from`, there is none, and `former` is freed at once.
/// @param former The document before it (taken), for the clients that are still in it.
/// @param from From renewal_describe(), untrusted; empty: unknown.
void renewal_begin(struct node *node, struct room *room, struct weft_doc *former, struct span from);
/// Replaces the version that the new text began with, if a concurrent renewal with the same counter
/// has won during the grace period. Otherwise does nothing.
/// @param from As for renewal_begin().
void renewal_replace(struct room *room, struct span from);
/// Makes renewal_is_due() wait for the new epoch's text: until `feed` is applied as far as it is
/// announced now, or the room has not changed for ROOM_TEXT_MS.
void renewal_expect_text(struct room *room, const struct feed *feed);
/// Applies a late delta of `epoch` to the old document, and publishes it to the clients that are
/// still in it. Does nothing outside the grace period, or for another epoch. Errors are ignored,
/// and a delta that is known already or applies only in part is not published.
void renewal_on_entry(struct node *node, struct room *room, const struct weft_epoch *epoch,
                      struct span delta);
/// Returns whether to tell subscribers now that their epoch has ended: the grace period is over,
/// and the new text and all old edits in it have arrived, or the wait for them has timed out.
bool renewal_is_due(struct node *node, struct room *room);
/// Writes a version vector into an empty buffer: for each agent whose last edits the renewed text
/// lacks, the seq at which those begin. Writes nothing if that is unknown, or outside the grace
/// period. Overwrites node->version.
void renewal_left_out(struct node *node, const struct room *room, struct weft_buffer *out);

#endif
