// SPDX-License-Identifier: MIT
// Attribution: records in the audit log, and with a *receipt* in the document, who sent an edit
// (docs/decisions/access.md#receipts). A node without access control records nothing. The control
// socket gets receipts only for imports, so that these cannot change the authors of earlier edits.
// Private to node/. May include: node/state.h, weft/labels.h.
#ifndef WEFT_NODE_SENDER_ATTRIBUTION_H
#define WEFT_NODE_SENDER_ATTRIBUTION_H

#include <weft/labels.h>

#include "node/state.h"

/// Returns the id and name under which somebody's edits are recorded. Its `recorded` is false
/// without access control, and for the control socket.
/// @param who NULL: somebody without credentials.
struct sender sender_of(const struct node *node, const struct principal *who);
/// Copies a name, cut to WEFT_NAME_BYTES_MAX and with spaces for ASCII control characters. A name
/// that is still invalid becomes empty, like a guest's.
void sender_set_name(struct sender *sender, struct span name);

/// Returns whether the document's receipts say that an agent belongs to somebody other than the
/// sender. False if the sender is not recorded.
bool sender_is_other(const struct sender *sender, const struct weft_doc *doc, uint64_t agent);

/// Checks whether a sender may add this much to a document's comments. For managers and unrecorded
/// senders, only the limit of the whole document applies.
/// @return WEFT_OK; WEFT_NO_MEMORY; WEFT_LIMIT, with a static sentence in `problem_out`.
WEFT_MUST_USE enum weft_status sender_check_comments(const char **problem_out, struct node *node,
                                                     struct room *room, const struct sender *sender,
                                                     enum right right, struct comment_usage more);

/// An edit that was just applied, and is not staged yet.
struct sender_edit {
    struct weft_mark since; // the document before it
    struct span on_behalf;  // the author that the sender names; may be empty
    bool write_receipts;    // false: it has them already, as a recovery copy does
    bool imports;           // it comes from another replica, with the receipts of that one
    struct client_id client;
    struct request_id request;
};

/// Adds to room->doc the receipts that say who sent an edit, and writes to the audit log, though
/// not for every edit. For an unrecorded sender it does nothing, except to add the receipts of an
/// import through the control socket. The caller stages them with the edit. It may change the
/// document's agent. An error fails the pending batch.
/// @param who For the audit log; may be NULL.
void sender_record(struct node *node, struct room *room, const struct sender *sender,
                   const struct principal *who, const struct sender_edit *edit);
/// Adds receipts to a recovery copy that name "a recovery copy" as the sender of its late edits.
/// Nobody has checked whose they are, because their document was gone when they arrived.
/// @param late Where those edits begin in `copy`, which gets the receipts.
/// @return As weft_doc_record_sender().
WEFT_MUST_USE enum weft_status sender_record_late(const struct node *node, struct span document,
                                                  struct weft_doc *copy, struct weft_mark late);

#endif
