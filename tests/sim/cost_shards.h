// SPDX-License-Identifier: MIT
// What shards cost, for sim_cost. Each function prints one line, and returns whether all went well.
#ifndef WEFT_SIM_COST_SHARDS_H
#define WEFT_SIM_COST_SHARDS_H

#include <stdint.h>

/// Lets one person type at each node, each in a document of their own. Prints the edits a second,
/// the bytes between nodes for each edit, and the bytes a second that an idle node sends.
/// @param shard_count 0: the nodes know nothing of shards.
bool cost_of_shards(uint32_t shard_count, uint32_t node_count);
/// Prints how many seconds it takes to move documents of 1.3 KB to a shard 100 ms away.
bool cost_of_copying(uint32_t document_count);
/// Prints the longest wait for an ack, in milliseconds, while all slots move back and forth.
bool cost_of_moving(uint32_t move_count);

#endif
