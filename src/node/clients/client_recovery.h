// SPDX-License-Identifier: MIT
// The rare edits that do not fit the document: those of an epoch that has ended, and those of
// another branch of a fork. They go to recovery copies. Private to node/. May include: node/.
#ifndef WEFT_NODE_CLIENT_RECOVERY_H
#define WEFT_NODE_CLIENT_RECOVERY_H

#include "node/clients/client_delta.h"

/// Saves a delta of a client whose history belongs to another branch. It goes to a recovery copy,
/// like everything that the client sends until it joins again.
/// @param at The first operation that differs; agent 0 if the fork was found earlier.
struct refusal client_recovery_fork(struct node *node, const struct queue_item *item,
                                    struct subscription *subscription, struct weft_id at,
                                    struct span delta);
/// Handles an edit for a room whose epoch has ended or which was rebuilt. Saves it in a recovery
/// copy, or applies as much of it as possible. Its author has been told by EPOCH and may already be
/// in the next epoch.
void client_recovery_late(struct node *node, const struct queue_item *item, struct span delta);
/// Handles a client's ORPHANS: edits of an epoch that ended.
void client_recovery_orphans(struct node *node, struct client_id client,
                             const struct wire_message *message);

#endif
