// SPDX-License-Identifier: MIT
// Used by all files of a node: memory, the log, random numbers, and messages as frames. Private to
// node/. May include: node/state.h.
#ifndef WEFT_NODE_BASICS_H
#define WEFT_NODE_BASICS_H

#include "node/state.h"

/// Allocates zeroed memory.
/// @return NULL if memory runs out.
void *node_alloc(struct node *node, size_t size);
/// Frees memory. NULL is allowed.
void node_free(struct node *node, void *memory, size_t size);
/// Makes room for one more item after `count`.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status node_grow(struct node *node, void *items_pointer, uint32_t *capacity,
                                         uint32_t count, size_t item_size);

/// Logs one line: an event's stable name and `key=value` details.
__attribute__((format(printf, 4, 5))) void node_log(struct node *node, enum node_log_level level,
                                                    const char *event, const char *details, ...);
/// Logs an event of a document. The line starts with `doc="NAME"`.
/// @param details More details, or NULL.
__attribute__((format(printf, 5, 6))) void node_log_document(struct node *node,
                                                             enum node_log_level level,
                                                             const char *event, struct span name,
                                                             const char *details, ...);
uint64_t node_random(struct node *node);
/// Returns a new agent id for edits that are made here.
uint64_t node_agent(struct node *node);

/// Encodes a message as a frame, which the caller owns.
/// @return NULL if memory runs out.
struct frame *frame_of(struct node *node, const struct wire_message *message);
/// Starts a message to a peer in node->message, replacing what was there.
struct pack_writer node_begin_message(struct node *node, const struct peer_message *message);

#endif
