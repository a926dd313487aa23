// SPDX-License-Identifier: MIT
// The shard map: which shard serves which hash slots. As in Redis Cluster, a name's CRC selects one
// of a fixed number of slots, and nodes redirect clients. Here there are 1,024 instead of 16,384,
// and the map is a part of the access list, so all shards have it.
//
//   shard b URL PULL GOSSIP 1798261100000      a node of shard b, with its addresses
//   slots 512-1023 at a to b 1798261200000     a serves these slots, and sends them to b
//   slots 512-1023 at b since 1798261200000 1798261200000      b serves them, since that move
//   slots 512-1023 from a 7410935528           a still has something of them
//
// Of the `at` lines for a slot, the latest one counts; at the same time, one without `to`. A slot
// without such a line is at shard a. `since` stays as long as the shard does, and is left out if it
// is 0. A `from` line ends in a random number, and counts until it is deleted. The map only decides
// where people are sent: shards/handover.h sees to it that edits follow. Private to node/. May
// include: node/state.h.
#ifndef WEFT_NODE_SHARD_MAP_H
#define WEFT_NODE_SHARD_MAP_H

#include <assert.h>

#include "node/state.h"

#define SHARD_PAGES_MAX (4 * SHARDS_MAX) // for larger clusters without a proxy, use --allow-origin

/// A group of nodes with the same documents, and its slots according to the map.
struct shard {
    char name[SHARD_NAME_BYTES_MAX + 1];
    char url[PEER_NAME_BYTES_MAX + 1]; // of one of its nodes; empty: none has registered
    struct slot_set served;
    struct slot_set incoming; // that it is getting from the shard that serves them
    struct slot_set draining; // of which it may have edits that their shard lacks
};

/// The parsed map. It changes whenever the lines do, so do not keep pointers into it.
struct shard_map {
    struct shard shards[SHARDS_MAX]; // sorted by name
    uint32_t count;
    struct slot_set served;                               // by this node's shard
    struct slot_set wanted;                               // `served`, and those it is getting
    char pages[SHARD_PAGES_MAX][PEER_NAME_BYTES_MAX + 1]; // the different URLs of all nodes
    uint32_t page_count;
    bool is_moving; // some shard is getting or draining slots
    uint64_t stamp; // a hash of the `at` lines that count; never 0
    uint8_t shard_of[SLOT_COUNT];
    uint64_t decided_ms[SLOT_COUNT]; // the time in the `at` line that counts
    uint64_t since_ms[SLOT_COUNT];   // and its `since`
};

/// A parsed line of the map. Its spans borrow from the rule.
struct shard_line {
    enum { SHARD_LINE_NODE, SHARD_LINE_AT, SHARD_LINE_FROM } kind;
    struct span shard;
    struct span to;        // AT; empty: the slots are not moving
    struct span url;       // NODE
    struct span gossip;    // NODE
    struct slot_set slots; // AT, FROM
    uint64_t since_ms;     // AT
    uint64_t number;       // the last word
    struct rule *rule;
};

/// Returns whether the cluster has shards. If so, node->access.map is the map.
static inline bool shard_map_is_active(const struct node *node)
{
    return node->access.map != NULL;
}

/// Returns whether a node belongs to the shard that has all slots while there is no map.
static inline bool shard_map_is_first(const struct node *node)
{
    static_assert(sizeof(SHARD_FIRST) == 2, "the name is one letter");
    return node->shard[0] == SHARD_FIRST[0] && node->shard[1] == '\0';
}

/// Finds a shard.
/// @return Borrowed until the map changes; NULL if there is no map, or no shard of that name.
const struct shard *shard_map_find(const struct node *node, struct span name);

/// Returns whether this node's shard serves a document, or the cluster has no shards.
bool shard_map_serves(const struct node *node, struct span document);
/// Returns whether a document belongs in this node's lists. Like shard_map_serves(), but without
/// access control it leaves out the access list, which then is only the map.
bool shard_map_lists(const struct node *node, struct span document);
/// Returns the other shard that serves a document, borrowed until the map changes.
/// @return NULL if there is no map, this node's shard serves it, or the other shard's URL is not
/// known yet.
const struct shard *shard_map_redirect(const struct node *node, struct span document);
/// Returns whether this node's shard serves a document, or is getting its slot in a move. Without a
/// map, it does.
bool shard_map_wants(const struct node *node, struct span document);

/// Returns the lines of the map, for shard_map_next_line(). Valid until the access list changes.
struct rule_range shard_map_lines(const struct node *node);
/// Parses the next valid line, and removes it from `lines`.
/// @return false after the last one.
bool shard_map_next_line(struct shard_line *line_out, struct rule_range *lines);
/// Reads a map from lines, of which only `pattern` is used. `served` and `wanted` stay empty.
void shard_map_read(struct shard_map *map_out, struct rule_range lines);
/// Reads node->access.map from the rules, and sets NODE_MAP_CHANGED. Does nothing if there is no
/// map yet, and no line of one.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status shard_map_load(struct node *node);
/// Frees node->access.map, if there is one.
void shard_map_finish(struct node *node);

// Edits of the map (shard_map_edit.c). Like access_list_edit(), they change the list's document as
// `agent`, and the caller stages that. Each may also fail as list_edit_end() does, and returns
// WEFT_NO_MEMORY if the list is unreadable.

/// Writes into the map, as `agent`, that slots are to move to a shard. For slots that it serves
/// already, this cancels any move.
/// @return WEFT_OK, even if nothing had to change; WEFT_NOT_FOUND: the map has no node of that
/// shard.
WEFT_MUST_USE enum weft_status shard_map_move(struct node *node, struct slot_set slots,
                                              struct span to, uint64_t agent);
/// Removes a shard from the map, as `agent`; the caller stages that. It reappears when one of its
/// nodes starts.
/// @return WEFT_OK; WEFT_NOT_FOUND; WEFT_CONFLICT: it serves, copies or drains slots; or an error
/// as from list_edit_end().
WEFT_MUST_USE enum weft_status shard_map_remove(struct node *node, struct span name,
                                                uint64_t agent);
/// Replaces this node's line in the map, or only deletes it if the node has no shard URL or
/// address. If its shard has SHARD_NODES_MAX other lines, the oldest is deleted.
/// @param alone Whether to delete the lines of all other nodes, which belong to another cluster.
/// @return WEFT_OK; WEFT_LIMIT: there are SHARDS_MAX other shards.
WEFT_MUST_USE enum weft_status shard_map_register(struct node *node, bool alone, uint64_t agent);
/// Deletes from the map, as `agent`, the lines of this shard's node at a gossip address.
/// @return WEFT_OK, even if there are none; or an error as from list_edit_end().
WEFT_MUST_USE enum weft_status shard_map_unregister(struct node *node, const char *gossip,
                                                    uint64_t agent);
/// Writes into the map, as `agent`, that shard `to` now serves slots, and that this shard still has
/// something of them (a `from` line). This shard must have served them so far.
/// @return As list_edit_end().
WEFT_MUST_USE enum weft_status shard_map_switch(struct node *node, struct slot_set slots,
                                                const char *to, uint64_t agent);
/// Rewrites a shard's `from` lines, as `agent`, so that they name exactly these slots: those of
/// which it still has something to hand over.
/// @return As list_edit_end().
WEFT_MUST_USE enum weft_status shard_map_drain(struct node *node, struct span shard,
                                               struct slot_set slots, uint64_t agent);

#endif
