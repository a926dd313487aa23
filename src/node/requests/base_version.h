// SPDX-License-Identifier: MIT
// Version tokens (X-Weft-Version), and edits that name one as their merge base with ?base=
// (docs/decisions/merging.md#the-base).
//
//   epoch | u64 atoms | 8 bytes hash of the version | version vector | 4 bytes check      in hex
//
// The vector has only the agents that edited last. A node finds the rest from the number of atoms,
// and confirms it with the hash. The check covers the document's name and the token. It detects
// mistakes, not forgery: a token only names a version, and gives no right and no agent.
//
// Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_BASE_VERSION_H
#define WEFT_NODE_BASE_VERSION_H

#include "node/state.h"

/// Writes the X-Weft-Version token, in hex, for a version of the room's loaded document.
/// @param out Replaced; empty if memory runs out.
/// @param version An encoded version vector; empty: the current one.
void base_write_token(struct weft_buffer *out, const struct room *room, struct span version);
/// Does the same for the current version of a document that has no room.
void base_write_doc_token(struct weft_buffer *out, struct span name, const struct weft_doc *doc);
/// Replaces `out` with the X-Weft-Version token of a document's snapshot, without loading it.
/// @return false if the stored times do not cover all its operations, or if memory runs out.
bool base_write_stored_token(struct weft_buffer *out, const struct node *node, struct span name,
                             const struct doc_store_head *head);

/// Parses HEX or HEX@EPOCH, as request_put_version() writes it, into an encoded version vector and
/// its epoch, which is zero if the text has none.
/// @param out Replaced.
/// @param text Untrusted.
/// @return WEFT_OK, WEFT_MALFORMED or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status base_read_vector(struct weft_buffer *out,
                                                struct weft_epoch *epoch_out, struct span text);
/// Finds the version vector that a token names. A missing version is remembered, so that a retry
/// gets WEFT_NOT_FOUND once it is clear that no member has it.
/// @param out Replaced.
/// @param hex The token, or a text for base_read_vector(). Untrusted.
/// @return WEFT_OK, WEFT_MALFORMED (not a token of this document), WEFT_BEHIND (the version may
/// still arrive), WEFT_CONFLICT (its epoch has ended), WEFT_INVALID (it was erased), WEFT_NOT_FOUND
/// (this node cannot find it) or WEFT_NO_MEMORY. Cost: as version_lookup_complete().
WEFT_MUST_USE enum weft_status base_find(struct weft_buffer *out, struct node *node,
                                         const struct room *room, struct span hex);
/// Responds to an error of base_find(): 400 for a malformed token, 410 for a version that is gone
/// or cannot be found, and 503 if it may still arrive or memory ran out.
void base_refuse(struct node *node, struct request_id id, const struct room *room,
                 enum weft_status status);

/// Returns an agent of this node that can edit a version, because the version has all of its
/// operations. It reuses one of the author's agents if it can, and otherwise makes a new one.
/// @param name, owner As for node_agents_get().
uint64_t base_agent(struct node *node, const struct room *room, struct span version,
                    struct span name, struct span owner);
/// Returns the id of this node's agent for the operations that correct the result of an author's
/// merge (rich/merge/merge_doc.h). It is none of those of base_agent(), because no token includes
/// its operations. It is a new one each time if the usual one was cut off by a healed fork.
/// @param name, owner The author, as for node_agents_get().
uint64_t base_corrector(struct node *node, const struct room *room, struct span name,
                        struct span owner);

/// Makes the edit of a PUT or PATCH on a version. Unless that is the current one, the document
/// stays unchanged, and the caller must take and run the edit in node->requests.outcome.past. A
/// PUT, and a PATCH that only finds and replaces, merge as rich/merge/merge_doc.h says. Others
/// merge like typed keys.
/// @param agent, corrector From base_agent() or the request, and from base_corrector().
/// @return As request_change_text().
WEFT_MUST_USE enum weft_status base_edit(struct node *node, const struct request_params *params,
                                         struct room *room, struct span version, uint64_t agent,
                                         uint64_t corrector);
/// Applies a PUT or PATCH to edit->past, the copy of the document at the base version, between
/// edit_from_version_begin() and edit_from_version_complete(). For a restore, it only checks
/// limits. Sets edit->status and edit->problem, and resets node->requests.outcome. Does nothing if
/// the edit has failed already.
void base_change_past(struct edit_from_version *edit, struct node *node,
                      const struct request_params *params, const struct room *room);
/// Writes the token of `version` plus an agent's operations before the seq `end`: the version that
/// a requester knows after its edit.
/// @param out As for base_write_token().
void base_write_edited_token(struct weft_buffer *out, const struct room *room, struct span version,
                             uint64_t agent, uint64_t end);

#endif
