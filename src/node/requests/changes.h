// SPDX-License-Identifier: MIT
// An event stream with the names of documents that changed, for programs that keep something for
// every document, such as a search index. Private to node/.
//
//   event: changes       data: {"documents":["notes","todo"]}       at most once a second
//   id: PLACE            after the last event of a round: everything up to here was sent
//
// A place is valid at every node. A node other than the one that created it may repeat some
// documents, or all of them if its journal does not go back that far. May include: node/state.h.
#ifndef WEFT_NODE_CHANGES_H
#define WEFT_NODE_CHANGES_H

#include "node/state.h"

/// Ends a stream, because the requester disconnected or the node shuts down.
void changes_end(struct node *node, struct request *request);
/// Sends everything that is due. Called every tick.
void changes_tick(struct node *node);

#endif
