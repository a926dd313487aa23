// SPDX-License-Identifier: MIT
// Decides when the kinds of operations that weft 0.9 does not understand may be written: notes,
// comments and everything else with a header of names. A cluster is upgraded one node at a time,
// and an old node would reject initial notes and lose formatting when it heals a fork.
//
// Each heartbeat says whether its sender understands these kinds, and whether they are in use. Once
// they are, every node raises the format number in its store, so that 0.9 refuses the directory
// instead of damaging it. Until then, going back works.
// Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_UPGRADE_H
#define WEFT_NODE_UPGRADE_H

#include "node/state.h"

/// The reason for WIRE_UPGRADING.
#define UPGRADE_DETAIL "this needs all nodes to run the new version; see weft cluster members"

/// Reads the stored format number at start. A new store gets the oldest one.
/// @return WEFT_OK, WEFT_UNSUPPORTED (a newer version wrote the store) or an error of the store.
WEFT_MUST_USE enum weft_status upgrade_load(struct node *node);

/// Returns whether the new kinds may be written: every member understands them. Cost: O(members).
bool upgrade_is_complete(const struct node *node);
/// Returns the kinds that clients may write, with one bit for each enum weft_run_kind.
uint32_t upgrade_kinds(const struct node *node);

/// Returns this node's part of the flags of a heartbeat.
uint32_t upgrade_flags(const struct node *node);
/// Notes the flags of a member's heartbeat.
/// @param met Whether an earlier one has arrived.
void upgrade_received(struct node *node, const struct member *member, bool met);

/// Stages the new format number if it is due. Called every turn, so it is in the same batch as the
/// first operation that needs it.
void upgrade_stage(struct node *node);
/// Notes that the current batch was committed, or failed.
void upgrade_committed(struct node *node, enum weft_status status);

#endif
