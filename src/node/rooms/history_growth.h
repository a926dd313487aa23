// SPDX-License-Identifier: MIT
// Monitors the size of documents' histories, which only a renewal makes smaller. The log and the
// metrics name a document when its history has reached half of a limit
// (docs/decisions/limits.md#history). Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_HISTORY_GROWTH_H
#define WEFT_NODE_HISTORY_GROWTH_H

#include "node/state.h"

/// Updates room->usage.percent after a document was loaded or changed: what it has used of its
/// nearest limit of memory, operations or notes. From 100 on, edits are refused. It stays 0 for
/// attachments and the access list. Also updates the metric of the largest histories, and logs a
/// warning at 50 % and at 100 %. Cost: O(1).
void growth_report(struct node *node, struct room *room);
/// Returns the error text for an edit of a document that has reached a limit. Static.
const char *growth_problem(const struct node *node, const struct room *room);

#endif
