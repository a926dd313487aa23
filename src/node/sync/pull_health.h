// SPDX-License-Identifier: MIT
// Notices when this node cannot fetch from a member that it hears, or from another shard
// (docs/decisions/0245). Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_PULL_HEALTH_H
#define WEFT_NODE_PULL_HEALTH_H

#include "node/state.h"

/// Notes that a member or a contact has responded to a pull.
void pull_health_succeeded(struct node *node, struct member *member);
/// Notes that a pull has failed, and logs a warning once pulls have been failing for some seconds.
/// @param reason Borrowed; may be empty.
void pull_health_failed(struct node *node, struct member *member, uint64_t sent_ms,
                        struct span reason);
/// Updates `fetch_problem` in the metrics. Called every tick.
void pull_health_tick(struct node *node);

#endif
