// SPDX-License-Identifier: MIT
// Event streams (server-sent events) with the changes of a document's text. Private to node/.
//
//   id: TOKEN            (node incarnation, journal number, digest) in hex
//   event: text          data: {"document","epoch","digest","length","text"}
//                        sent first, after missed changes, and when the document was deleted;
//                        "text" is null if it is too long, or if the requester's token is current
//   event: change        data: {"digest","patches":[[position,deleted,"inserted"],...],"keys"}
//                        in scalars; empty if the text is the same; "keys" lists the small data
//                        that changed, if any did
//
// May include: node/state.h.
#ifndef WEFT_NODE_WATCH_H
#define WEFT_NODE_WATCH_H

#include "node/state.h"

/// Ends a stream, because the requester disconnected or the node shuts down.
void watch_end(struct node *node, struct request *request);
void watch_writable(struct node *node, struct request *request);
/// Sends changes to the watchers once all of them may be shown.
void watch_flush(struct node *node, struct room *room);

#endif
