// SPDX-License-Identifier: MIT
// Reads what a node's ports do not show. This needs a file of its own, because the node and the
// simulator use the same names for their structs. May include: node/.
#ifndef WEFT_SIM_PEEK_H
#define WEFT_SIM_PEEK_H

#include "node/node.h"

/// Returns whether a request that the node is answering has created its document, and if so, in
/// which epoch.
bool sim_peek_creation(struct weft_epoch *epoch_out, struct node *node, struct request_id id);
/// Returns whether the node has a document, and if so, in which epoch. Unlike a request, this also
/// works while the node waits for the text of that epoch.
bool sim_peek_epoch(struct weft_epoch *epoch_out, struct node *node, struct span name);
/// Checks the invariants that the node's headers state for subscriptions, feeds and fetches.
/// @return The one that is broken, as a static string; NULL if all hold.
const char *sim_peek_broken_invariant(const struct node *node);
/// Counts the journal in the store again, unless a batch would change it. Call it after a turn.
/// @return Whether the node's own counts agree.
bool sim_peek_journal_is_counted(struct node *node, bool may_be_damaged);

#endif
