// SPDX-License-Identifier: MIT
// Fork detection by binary search over hash chains. A *chain* is the hash of an agent's operations
// up to some seq. This compares a document's chains with a member whose digest differs although
// neither lacks any entry. Then an agent id has two different histories (codec/forks.h). Each
// request includes the cuts known here, each response those known there. Private to node/.
// May include: node/state.h.
//
//   all agents, as far as both have them     ->  which ones differ
//   those agents, by repeated halving        ->  the first atom that differs
//   the lesser heir                          ->  a cut: both nodes rebuild
#ifndef WEFT_NODE_FORK_SEARCH_H
#define WEFT_NODE_FORK_SEARCH_H

#include "node/state.h"

/// Fills in the next request of a FETCH_CHAINS, which may be repeated. The room must have its
/// document, which is rebuilt first if it has operations beyond a cut.
/// @return WEFT_OK: `request` borrows from node->version and the room; WEFT_NOT_FOUND: everything
/// was compared; or an error as from heal_merge_cuts().
WEFT_MUST_USE enum weft_status fork_search_request(struct node *node, struct fetch *fetch,
                                                   struct room *room, struct peer_message *request);
/// Merges a peer's cuts, and narrows the search for forks with its hashes. Once all forks are
/// located, it cuts them. Both may replace room->doc.
/// @return WEFT_OK: send the next request; WEFT_NOT_FOUND: the epochs differ, so stop. After other
/// errors the search starts over; WEFT_CONFLICT means that a document changed during it.
WEFT_MUST_USE enum weft_status fork_search_handle_response(struct node *node, struct fetch *fetch,
                                                           struct room *room,
                                                           const struct peer_message *message);
/// Appends to a response the hash chain of each agent in a peer's `version`, as far as both nodes
/// have its operations, for at most 4,096 agents. The list is empty if `room` is NULL or the
/// version is malformed.
void fork_search_put(struct room *room, struct pack_writer *writer, struct span version);

#endif
