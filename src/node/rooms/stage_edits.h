// SPDX-License-Identifier: MIT
// Staging: new edits in a room become journal entries of the pending batch. The batch lists the
// room, so that withheld edits can be published when it is on disk. Deltas are copied. Functions
// that encode an entry overwrite node->scratch. Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_STAGE_EDITS_H
#define WEFT_NODE_STAGE_EDITS_H

#include "node/state.h"

/// Adds an entry of the own feed to the pending batch. Until that is on disk, the entry is not
/// broadcast, and the room is not publishable. Also records the arrival time of a delta, and calls
/// catalog_changed().
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status stage_own(struct node *node, struct room *room,
                                         enum record_entry_kind kind, struct span delta);
/// Like stage_own(), for the beginning of the room's epoch.
enum weft_status stage_epoch(struct node *node, struct room *room, struct span from,
                             struct span deleted_by);
/// Like stage_own(), for a delta that everybody may see at once. Only its ack waits for the disk.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status stage_early(struct node *node, struct room *room, struct span delta);
/// Stages an entry of the own feed with operations or an epoch that the document had already, so
/// that peers get them. Arrival times and the catalog stay as they are.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status stage_again(struct node *node, struct room *room,
                                           enum record_entry_kind kind, struct span delta);
/// Stages the next entry of another node's feed as it was received, and advances that feed. It
/// calls catalog_changed(), but does not apply the entry.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status stage_remote(struct node *node, struct room *room, struct feed *feed,
                                            struct span value);
/// Adds a journal entry to the pending batch that belongs to no feed, and so is not broadcast.
/// Calls catalog_changed(), and clears room->is_in_feeds unless `kind` is RECORD_TIMES.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status stage_outside_feed(struct node *node, struct room *room,
                                                  enum record_entry_kind kind, struct span delta);

/// Reserves space in both batches for one room more than `count`. Called whenever a room is
/// created, so that listing a room cannot fail: a room whose edits failed must be undone.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status stage_reserve(struct node *node, uint32_t count);
/// Lists a room in the pending batch, once, which pins it. If the batch fails, the room is loaded
/// from disk again.
void stage_room(struct node *node, struct room *room);

// What happens to the batches' rooms; commit.c has the order.

/// Moves the rooms of the pending batch to the inflight one, which must be empty, and resets the
/// budget for snapshots (`checkpoint_bytes`). Call it after journal_close().
void stage_closed(struct node *node);
/// Marks a room's edits in the inflight batch as saved, after its commit.
/// @return Whether some were withheld, so that the caller must publish them now.
bool stage_on_disk(struct room *room);
/// Unloads a room's document after a failed commit, and forgets its lost journal entries.
/// @param first_number Of the first lost entry.
void stage_rollback(struct node *node, struct room *room, uint64_t first_number);
/// Unpins the rooms of the inflight batch, and empties its list. Sets ROOM_UNREADABLE on those that
/// have stored an entry in a newer format.
void stage_end(struct node *node);
/// Unpins the rooms of both batches, as stage_end() does for the inflight one.
void stage_end_both(struct node *node);
/// Frees both batches' lists of rooms at shutdown. It does not unpin the rooms.
void stage_finish(struct node *node);

#endif
