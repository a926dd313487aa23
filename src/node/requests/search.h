// SPDX-License-Identifier: MIT
// The node's side of searching: keeps the search index (node/ports.h) up to date, and sends queries
// to it. The index follows the journal, as a follower of /v1/changes does. A new index begins at
// number 0, so building one needs no code of its own.
//
//   journal -> change_log -> documents that are due -> index->put() ... index->commit()
//                            the others stay in the log until they are
//
// Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_SEARCH_H
#define WEFT_NODE_SEARCH_H

#include "node/state.h"

/// Starts to use the index, if the node has one. Call it once the journal is loaded.
void search_start(struct node *node, const struct node_config *config);
void search_finish(struct node *node);
/// Passes changed documents to the index when it is time. Call it every tick and after each commit.
void search_update(struct node *node);

/// Sends a request for a list of documents or tags to the index.
/// request_list_found() responds later.
/// @param after Where the previous page ended; 0 for the first page.
/// @return false if the index cannot answer it now. Nothing was done then.
bool search_submit(struct node *node, struct request_id id, const struct request_params *params,
                   uint64_t after);
/// Returns why a search may have missed something: "off", "failed" or "indexing".
const char *search_gap(const struct node *node);
/// Returns a name without the random part that the page gives new documents. Nobody searches for
/// that, and short words would match it by chance.
struct span search_name(struct span name);

/// Returns whether search_remove() has to wait.
bool search_is_busy(const struct node *node);
/// Erases a document from the index, although it has not changed. search_commit() must follow.
void search_remove(struct node *node, struct span name);
void search_commit(struct node *node);
/// Returns whether the index had all edits of a document when it answered a request.
bool search_was_current(struct node *node, const struct request *request, struct span name);

#endif
