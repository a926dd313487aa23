// SPDX-License-Identifier: MIT
// What one document, all documents, an answer and the access list may take of the node's memory
// (memory_budget.h). These limits are counted, so they hold whatever else the node does.
// Private to node/. May include: node/memory_refusal.h, node/rooms/memory_fractions.h.
#ifndef WEFT_NODE_MEMORY_SHARES_H
#define WEFT_NODE_MEMORY_SHARES_H

#include "node/memory_refusal.h"
#include "node/rooms/memory_fractions.h"

/// Fits node->limits to the node's memory, and warns of settings that ask for more.
void memory_share_set_limit(struct node *node, uint64_t limit_bytes);

// ------------------------------------------------------------------------------------ one document

/// Returns the bytes that one document may take.
uint64_t memory_share_of_document(const struct node *node);
/// Returns whether a renewed document would be within its share, with `added_bytes` more.
bool memory_share_fits_renewed(const struct node *node, const struct room *room,
                               uint64_t added_bytes);
/// Returns what an operator can do for a larger share, as a static phrase.
const char *memory_share_remedy(const struct node *node);

/// Kinds of large edits, which differ in their limit and in the advice that a refusal gives.
enum large_edit {
    LARGE_EDIT_TEXT,
    LARGE_EDIT_IMPORT,
    LARGE_EDIT_UNDO,     // or a restore; it may double a history
    LARGE_EDIT_RECOVERY, // restoring a recovery copy, which has the same limit
};
/// Checks that a loaded document stays within its share after an edit of over 1 MiB, even if all
/// nodes of the shard accept such an edit at the same moment. If it does not, the advice is in
/// node->rooms.budget.problem. Only for memory_budget_admit().
enum memory_refusal memory_share_check_edit(struct node *node, const struct room *room,
                                            enum large_edit kind, uint64_t added_bytes);
/// Checks that a loaded document may grow at all. If all together are over their limit, those that
/// use more than their part of it may not. Only for memory_budget_admit().
enum memory_refusal memory_share_check_growth(const struct node *node, const struct room *room);
/// Records that a client's edit, which has just been staged, has made a large document grow.
void memory_share_count_growth(struct node *node, const struct room *room, uint64_t used_before);
/// Records that the members have this node's journal below a number. Call it at each tick.
void memory_share_replicated(struct node *node, uint64_t number);

// --------------------------------------------------------------------------------- everything else

/// Returns whether the loaded documents use over a quarter more than max_documents_bytes.
bool memory_share_documents_are_over(const struct node *node);
/// Returns the most bytes that an answer in JSON may have.
uint64_t memory_share_of_json(const struct node *node);
/// Changes of the access list. Each kind can go on when those before it no longer fit.
enum list_growth {
    LIST_GROWTH_GRANT,          // or an invitation, or the end of a lockout
    LIST_GROWTH_OWN_REVOCATION, // by somebody who manages only some documents
    LIST_GROWTH_ANY_REVOCATION, // by somebody who manages all of them
    LIST_GROWTH_ERASURE,        // the same, for a document that is erased; it has no limit
};
/// Returns the bytes that the access list may take, with its rules, before such a change.
uint64_t memory_share_of_list(const struct node *node, enum list_growth growth);
/// The search index needs memory for each different word of a document, but not for repetitions.
#define MEMORY_INDEX_WORD_BYTES 400U
/// Returns after how many different words the search index ends a document: 300,000, or fewer if
/// the node has under 512 MiB.
uint32_t memory_share_index_words(const struct node *node);

#endif
