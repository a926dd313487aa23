// SPDX-License-Identifier: MIT
// Repairs a document whose record is damaged. Its new snapshot is made of a peer's copy and of
// everything that is still readable in the own journal. Private to node/. May include:
// node/state.h.
#ifndef WEFT_NODE_REBUILD_H
#define WEFT_NODE_REBUILD_H

#include "node/state.h"

/// Adds a reply to fetch->doc.
/// @param more_out Set to false if the document is full.
/// @return Whether everything that fits was applied.
bool rebuild_take(struct node *node, struct fetch *fetch, const struct peer_message *message,
                  bool *more_out);
/// Repairs the room once everything has arrived.
/// @return false if the peer had nothing: ask another one.
bool rebuild_install(struct node *node, struct fetch *fetch, struct room *room);

#endif
