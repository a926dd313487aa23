// SPDX-License-Identifier: MIT
// Heals forks in a room. A *fork* is two different histories under one agent id (equivocation). A
// *cut* says from which seq on that id is void, and which branch survives under a new id, its
// *heir* (codec/forks.h). Healing rebuilds the document within its cuts, and saves what it drops
// in a recovery copy. Cuts are stored with the epoch, and nodes exchange them (sync/fork_search.h).
//
// The room must have its document. A rebuild replaces room->doc, and its clients join again.
// WEFT_BEHIND means "retry later": the room has records that are not on disk, its clients have yet
// to be notified of a new epoch, or nothing can be stored now.
//
// Private to node/. May include: codec/forks.h, node/state.h.
#ifndef WEFT_NODE_HEAL_EQUIVOCATION_H
#define WEFT_NODE_HEAL_EQUIVOCATION_H

#include "codec/forks.h"
#include "node/state.h"

/// Builds a new document from `doc` within `cuts`, like weft_doc_rebuild(). If `doc` has receipts,
/// it writes new ones, so that operations keep their senders. It uses only the name of the room,
/// which therefore needs no document.
WEFT_MUST_USE enum weft_status heal_rebuild(struct weft_doc **doc_out,
                                            struct weft_rebuilt *rebuilt_out, struct node *node,
                                            struct room *room, struct weft_buffer *cuts,
                                            struct weft_doc *doc);

/// Merges cuts into the room's, stages them, and rebuilds the document if it has operations beyond
/// any of them.
/// @param new_cuts Untrusted; may be empty.
/// @return WEFT_OK, WEFT_BEHIND, WEFT_MALFORMED, WEFT_LIMIT or WEFT_NO_MEMORY. After an error, the
/// room is unchanged or the pending batch fails.
WEFT_MUST_USE enum weft_status heal_merge_cuts(struct node *node, struct room *room,
                                               struct span new_cuts);

/// Cuts each fork between the document and a peer's delta, and rebuilds the document if there is
/// one. It does not apply the delta; call heal_apply() next.
/// @param may_cut False if the other branch may begin before this delta; a fork then gives
/// WEFT_BEHIND. A cut at too high a seq gives a branch a second heir, which can double its text.
/// @return WEFT_OK, WEFT_BEHIND or WEFT_NO_MEMORY; WEFT_CONFLICT if a fork could not be cut. The
/// caller then applies the delta anyway, and can keep it with heal_save_left_out().
WEFT_MUST_USE enum weft_status heal_cut_forks(struct node *node, struct room *room,
                                              struct span delta, bool may_cut);

/// Applies a delta without its operations beyond a cut, and cuts the agents that depend on those.
/// It stages new cuts; the caller stages the operations.
/// @param runs_cut_out Not 0 if cuts have left something out.
/// @param may_rebuild Whether the new cuts may remove operations that the document has.
/// @return As weft_doc_apply_within(); or, with nothing applied, WEFT_BEHIND, or WEFT_CONFLICT if
/// a rebuild is needed but not allowed.
WEFT_MUST_USE enum weft_status heal_apply(struct node *node, struct room *room,
                                          struct weft_apply_result *result_out,
                                          uint32_t *runs_cut_out, struct span delta,
                                          bool may_rebuild);

/// Returns whether an agent has a cut, so that it may make no more edits.
bool heal_is_cut(const struct room *room, uint64_t agent);

// Recovery copies. They are staged in the pending batch, which fails if memory runs out.

/// Saves a delta that the document cannot take, such as one of a removed branch, in the copy
/// doc_store_left_out(). That copy begins with the whole document.
void heal_save_left_out(struct node *node, struct room *room, struct span delta);
/// Saves a client's edits of another branch, in one recovery copy for each connection, and charges
/// the recovery quota. A delta that is on disk there already is skipped.
/// @param is_partial They are not the client's whole replica, so the copy begins with the document.
/// @return 0, WIRE_STORAGE_FULL (the limit of recovery_copy_quota.h), WIRE_TOO_MANY (see
/// recovery_may_begin()) or WIRE_INTERNAL.
uint32_t heal_save_orphan(struct node *node, struct room *room, struct client_id client,
                          struct span delta, bool is_partial);
/// Computes the identifier of the recovery copy for a branch that begins with this delta, from the
/// delta's hash and the room's epoch. Nothing is looked up or stored.
struct doc_store_copy heal_branch_copy(const struct room *room, struct span delta);
/// Stages a recovery copy, named by heal_branch_copy(), with the history that both branches share,
/// and the delta.
/// @param at The first atom at which the delta differs from the document.
void heal_save_branch(struct node *node, struct room *room, struct weft_id at, struct span delta);
/// Adds a delta to the recovery copy of a branch of the room's epoch, with epoch_save_part().
/// @param name As in struct doc_store_copy.
void heal_append_to_copy(struct node *node, struct room *room, const struct weft_epoch *name,
                         struct span delta);

#endif
