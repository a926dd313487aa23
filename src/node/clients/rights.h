// SPDX-License-Identifier: MIT
// The rights of connected clients. They are checked when a client joins, and again when the access
// list changes or its credentials expire. The same check sends clients after documents that have
// moved to another shard. Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_RIGHTS_H
#define WEFT_NODE_RIGHTS_H

#include "node/state.h"

/// Returns whether a client has a right to a document. If not, writes that to the audit log. The
/// node must have a guard.
bool rights_allow(struct node *node, struct client_id id, struct span document, enum right least,
                  enum right *right_out);
/// Handles AUTH: new credentials for the same person.
void rights_renew(struct node *node, struct client_id id, const struct wire_message *message);
/// Sends ERROR `unauthorized` with the detail `expired`.
void rights_notify_expired(struct node *node, struct client_id id);

/// Schedules a check of everybody's rights, because the access list or the map changed.
void rights_changed(struct node *node);
/// Checks the rights that are due, and a few more in case credentials have expired.
void rights_review(struct node *node);

#endif
