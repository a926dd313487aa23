// SPDX-License-Identifier: MIT
// A passive health check of replication. It reports when this node cannot fetch from a member that
// it hears, or from another shard (docs/decisions/cluster.md#one-port). Private to node/.
// May include: node/state.h.
#ifndef WEFT_NODE_PULL_HEALTH_H
#define WEFT_NODE_PULL_HEALTH_H

#include "node/state.h"

/// Clears the record of a peer's failed pulls, and logs the recovery if there was a warning.
void pull_health_succeeded(struct node *node, struct member *member);
/// Records a failed pull. Logs one warning when pulls from a running member have failed for 3 s.
/// @param sent_ms node->now_ms when the pull was sent.
/// @param reason Borrowed; may be empty.
void pull_health_failed(struct node *node, struct member *member, uint64_t sent_ms,
                        struct span reason);
/// Describes in metrics.fetch_problem the first peer from which pulls keep failing, or empties it.
/// Forgets old failures, and those of members that are down. Called every tick.
void pull_health_tick(struct node *node);

#endif
