// SPDX-License-Identifier: MIT
// Hands documents over from one shard to another, so that edits follow the map
// (access/shard_map.h). See docs/decisions/0130-shards.md.
//
//   the map says     the node of shard b with the smallest incarnation ...
//   at a to b        compares these slots with a node of a. Once its running members have the
//                    result, it writes `at b` and `from a`.
//   from a           compares again, with each node of a in turn. Once no member of a holds the
//                    slots any more, and its own running members have the result, it deletes the
//                    line.
//
// Each node keeps two rules, which are all that safety needs:
//
//   - It answers only for slots that it *holds*: it has all of their documents.
//   - If it stores anything for a slot that its shard neither serves nor copies, or if its shard
//     loses a slot, it writes a new `from` line in the same batch.
//
// What a node copies from another shard is in none of its shard's feeds. So it counts up a feed
// without entries, and its members catch up with that one as with any other: they compare.
//
// Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_HANDOVER_H
#define WEFT_NODE_HANDOVER_H

#include "node/state.h"

/// Reads which slots this node holds.
void handover_load(struct node *node, const struct node_config *config);
/// Stages a record for each move that is unfinished according to the stored map. Called once that
/// has been read, before the first commit.
void handover_start(struct node *node);
/// Returns whether this node started empty, and waits for a member that has its shard's documents.
/// There is no timeout, because a node that is down, or a backup, may have them.
static inline bool handover_awaits_slots(const struct node *node)
{
    return node->cluster.handover.next.is_new && !node->cluster.handover.accepts_loss;
}

/// Returns whether the map still names the nodes of the cluster that this one was copied from.
static inline bool handover_has_foreign_map(const struct node *node)
{
    return node->cluster.handover.is_copy && !node->cluster.handover.is_registered;
}
/// Does the next steps of all moves, and stages their results. Called before each commit.
void handover_run(struct node *node);
/// Handles the result of the batch in flight, before the journal does.
void handover_committed(struct node *node, enum weft_status status);

/// Dials the nodes of this shard that are in the map, so that --join need not name them.
void handover_map_changed(struct node *node);
/// Notes that the cluster has shards already. If this node is new, it then holds no slots.
void handover_join(struct node *node);
/// Returns whether this node knows that the cluster has shards, even if it has no map yet. If not,
/// its members assume that it holds all slots.
bool handover_is_sharded(const struct node *node);
/// Notes which slots a member holds, after its lag has been updated.
void handover_heartbeat(struct node *node, struct member *member,
                        const struct peer_message *heartbeat);
/// Returns the slots that no member holds, as far as this node has everything that they stored.
/// Slots that are moving to this shard count too, or two shards could wait for each other.
struct slot_set handover_released(const struct node *node);
/// Returns the slots of which other shards have everything that this node has stored, so that it
/// may remove their documents. Call it right after handover_run().
struct slot_set handover_finished(const struct node *node);

#define HANDOVER_STATUS_BYTES 768
/// Describes what this node's moves are waiting for.
/// @return A sentence in `out`; empty if there is nothing to wait for.
const char *handover_status(char out[HANDOVER_STATUS_BYTES], const struct node *node);

#endif
