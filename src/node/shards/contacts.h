// SPDX-License-Identifier: MIT
// Contacts: one node of each other shard. A contact is no member. It has no pipe, and none of its
// feeds is followed here; this node only sends it pulls, for the access list and for its members.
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
/// @return NULL if there is none.
static inline struct contact *contacts_find(const struct node *node, struct span shard)
{
    for (uint32_t i = 0; i < node->cluster.contact_count; i++)
        if (span_is(shard, node->cluster.contacts[i]->shard))
            return node->cluster.contacts[i];
    return NULL;
}

/// Returns whether a line names a node of this shard that is neither this one nor a member.
bool contacts_is_stranger(const struct node *node, const struct shard_line *line);
/// Finds such a node in the map.
/// @return Its gossip address, borrowed from the map; empty if there is none.
struct span contacts_find_stranger(const struct node *node);
/// Returns whether a message on the bus comes from another shard.
bool contacts_is_foreign(const struct node *node, const struct peer_message *message);
/// Takes the cluster's id and a first contact from another shard's heartbeat, and hangs up.
void contacts_heartbeat(struct node *node, const struct peer_message *heartbeat);
/// Adds and removes contacts as the map says, and replaces those that have failed.
void contacts_run(struct node *node);
/// Gives each shard in the map the URL of a node that answers: its contact, or this node. Without a
/// proxy, the nodes of a shard have different URLs, and redirects must avoid those that are down.
void contacts_choose_urls(struct node *node);
/// Writes the response to a PULL_SHARD. Its members have their addresses for pulls.
void contacts_put_status(struct pack_writer *writer, struct node *node);
/// Handles that response.
void contacts_status(struct node *node, struct contact *contact,
                     const struct peer_message *message);
void contacts_finish(struct node *node);

#endif
