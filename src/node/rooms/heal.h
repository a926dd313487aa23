// SPDX-License-Identifier: MIT
// Heals forks: removes the operations beyond a document's cuts, and keeps them readable in recovery
// copies (codec/forks.h). A document's cuts are stored in its epoch record, merged whenever two
// nodes compare chains (chains.h), and end with the epoch. Private to node/. May include:
// codec/forks.h, node/state.h.
#ifndef WEFT_NODE_HEAL_H
#define WEFT_NODE_HEAL_H

#include "codec/forks.h"
#include "node/state.h"

/// Works like weft_doc_rebuild(), and keeps the record of who sent what.
WEFT_MUST_USE enum weft_status heal_rebuild(struct weft_doc **doc_out,
                                            struct weft_rebuilt *rebuilt_out, struct node *node,
                                            struct room *room, struct weft_buffer *cuts,
                                            struct weft_doc *doc);

/// Merges `more` cuts into the room's. If the document has operations beyond them, it is rebuilt
/// and its clients join again. The room must have its document.
/// @return WEFT_OK; WEFT_BEHIND: not now, because some of it is not on disk; WEFT_LIMIT or
/// WEFT_NO_MEMORY: the room is unchanged, or its batch fails.
WEFT_MUST_USE enum weft_status heal_learn(struct node *node, struct room *room, struct span more);

/// Checks whether a peer's delta belongs to the same branches as this document. If not, cuts both
/// and rebuilds this document.
/// @param may_cut false: the other branch may begin before this delta, so return WEFT_BEHIND. A cut
/// that is too late gives a part of a branch a second heir, which can double its text.
/// @return WEFT_OK: continue; WEFT_CONFLICT: the delta differs, but nothing here publishes why;
/// continue, and store the delta; WEFT_BEHIND: not now; WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status heal_compare(struct node *node, struct room *room, struct span delta,
                                            bool may_cut);

/// Calls weft_doc_apply_within() for a delta from a peer or from a client's old replica, and notes
/// new cuts that follow from it.
/// @param may_rebuild Whether these may also cut operations that are already here.
/// @return also WEFT_BEHIND: not now; WEFT_CONFLICT: they would, but may not, so nothing was
/// applied.
WEFT_MUST_USE enum weft_status heal_apply(struct node *node, struct room *room,
                                          struct weft_apply_result *result_out,
                                          uint32_t *runs_cut_out, struct span delta,
                                          bool may_rebuild);

/// Stores a delta that belongs to a removed branch, or that the document cannot take although its
/// feed has it.
void heal_save_late(struct node *node, struct room *room, struct span delta);
/// Stores edits of another branch that a client hands in. All edits of one client go to one copy.
/// @param part They are not the client's whole replica, so the copy also gets the document.
/// @return 0, or a WIRE_ code.
uint32_t heal_save_orphan(struct node *node, struct room *room, struct client_id client,
                          struct span delta, bool part);
/// Returns the copy of a branch that begins with this delta. The same delta always gives the same
/// copy.
struct doc_store_copy heal_copy_of(const struct room *room, struct span delta);
/// Stores a client's delta in the copy heal_copy_of(). From `at` on, the delta belongs to another
/// branch.
void heal_save_branch(struct node *node, struct room *room, struct weft_id at, struct span delta);
/// Stores more edits of such a branch.
/// @param name The name of the branch's copy.
void heal_save_more(struct node *node, struct room *room, const struct weft_epoch *name,
                    struct span delta);

/// Returns whether a cut has closed an agent, so that it may make no more edits.
bool heal_is_cut(const struct room *room, uint64_t agent);

#endif
