// SPDX-License-Identifier: MIT
// Peer discovery and failover between shards. This node talks to one node of each other shard, its
// *contact*, which is not a member. It has no pipe, and none of its feeds is followed here; this
// node only sends it pulls, for the access list and for its members.
//
//   an address from the map --PULL_SHARD--> the right shard and cluster? --yes--> met
//        ^                                           | no                          | a pull fails
//        +---------------- the next address ---------+-----------------------------+
//
// A new shard has no map yet, and a restored one may have old addresses. So the node that --join
// led to is always one of the addresses. Private to node/. May include: base/spans.h, node/state.h.
#ifndef WEFT_NODE_CONTACTS_H
#define WEFT_NODE_CONTACTS_H

#include "base/spans.h"
#include "node/state.h"

struct shard_line;

/// Finds the contact for a shard.
/// @return Borrowed until the next contacts_run(); NULL if there is none.
static inline struct contact *contacts_find(const struct node *node, struct span shard)
{
    for (uint32_t i = 0; i < node->cluster.contact_count; i++)
        if (span_is(shard, node->cluster.contacts[i]->shard))
            return node->cluster.contacts[i];
    return NULL;
}

/// Returns whether a line of the map names a node of this shard that is neither this one nor a
/// member.
bool contacts_is_stranger(const struct node *node, const struct shard_line *line);
/// Finds a node that the map lists for this shard, but that is neither this one nor a member.
/// @return Its gossip address, borrowed from the map; empty if there is none.
struct span contacts_find_stranger(const struct node *node);
/// Returns whether a message on the bus comes from another shard.
bool contacts_is_foreign(const struct node *node, const struct peer_message *message);
/// Handles a heartbeat from another shard. Outside the first shard, one without cluster ids is
/// ignored. If its sender is a seed, this hangs up for good. If it is a seed or this node has no
/// cluster id, it also merges the sender's ids, and keeps its address for that shard's contact.
/// Otherwise it may remove all seeds outside this shard.
void contacts_heartbeat(struct node *node, const struct peer_message *heartbeat);
/// Adds and frees contacts as the map says, moves those that have failed to their shard's next
/// address, and sends the status requests (PULL_SHARD) that are due. Does nothing while
/// handover_has_foreign_map().
void contacts_run(struct node *node);
/// Gives each shard in the map the URL of a node that answers: its contact, or this node. If none
/// answers, the URL stays. Without a proxy, the nodes of a shard have different URLs, and redirects
/// must avoid those that are down.
void contacts_choose_urls(struct node *node);
/// Encodes the response to a PULL_SHARD: this shard's slots, nodes and format level. It says LATER
/// while this node catches up or drains.
void contacts_put_status(struct pack_writer *writer, struct node *node);
/// Records the slots and nodes in a contact's response to a PULL_SHARD, and merges its cluster ids.
/// Marks the contact as failed instead if it is not ready, or is of the wrong shard or cluster.
/// Sets NODE_EXPOSED if that shard has access control and node->may_expose is set.
void contacts_status(struct node *node, struct contact *contact,
                     const struct peer_message *message);
/// Frees all contacts, and cancels the offers to their shards.
void contacts_finish(struct node *node);

#endif
