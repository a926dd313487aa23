// SPDX-License-Identifier: MIT
// The in-memory index of documents by name. It has those with a room or journal entries, and lists
// the numbers of those entries. Their content is in the room or the store.
// May include: node/state.h.
#ifndef WEFT_NODE_DOCUMENTS_IN_MEMORY_H
#define WEFT_NODE_DOCUMENTS_IN_MEMORY_H

#include "node/state.h"

/// Looks up a document in memory; borrowed.
/// @return NULL if it has neither a room nor journal entries. It may still exist in the store.
struct document *documents_find(struct node *node, struct span name);
/// Returns the hash of a document's name. It stays the same while the node runs.
uint64_t documents_hash(const struct node *node, struct span name);
/// Finds or adds a document in the in-memory index, which owns it. Nothing is loaded or stored. If
/// it gets no room or entry, call documents_free_if_unused().
/// @return NULL if memory runs out.
struct document *documents_get(struct node *node, struct span name);
/// Removes a document from the index and frees it, unless it has a room or journal entries.
void documents_free_if_unused(struct node *node, struct document *document);
/// Adds a document to the ring of recently changed ones, so that heartbeats include its digest once
/// it is quiet. It replaces the oldest of DIGEST_RECENT_MAX. Does nothing if the document is there
/// already.
void documents_remember(struct node *node, struct document *document);
/// Frees the in-memory index and its documents. Their rooms must be gone.
void documents_finish(struct node *node);

/// Reserves memory for one document_push().
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status document_reserve(struct node *node, struct document *document);
/// Adds a journal number greater than all others. Call document_reserve() first.
void document_push(struct document *document, uint64_t number);
/// Drops the document's journal numbers >= `number`, whose entries were not committed.
void document_pop(struct document *document, uint64_t number);
/// Drops the document's journal numbers < `number`, whose entries left the journal.
void document_shift(struct document *document, uint64_t number);
/// Returns how many of the document's journal numbers are <= `number`.
uint32_t document_count_through(const struct document *document, uint64_t number);
/// Returns whether the document has journal entries below a number.
static inline bool document_begins_below(const struct document *document, uint64_t number)
{
    return document->tail_count > 0 && document->tail[document->tail_first] < number;
}
/// Returns the `tail_count` numbers of its journal entries, ascending; borrowed until they change.
static inline const uint64_t *document_numbers(const struct document *document)
{
    return document->tail + document->tail_first;
}
/// Returns the number of the document's last journal entry; 0 if it has none, or if it is NULL.
static inline uint64_t document_last(const struct document *document)
{
    return document && document->tail_count ? document_numbers(document)[document->tail_count - 1]
                                            : 0;
}

/// Estimates the bytes of a document's journal entries after the number `through`.
/// @param document May be NULL.
/// @return 0 if they cannot be read.
uint64_t documents_estimate_tail(struct node *node, const struct document *document,
                                 uint64_t through);

#endif
