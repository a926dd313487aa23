// SPDX-License-Identifier: MIT
// Goes through the store in the background, a slice in each turn. A sweep finds out which slots
// have anything here, and deletes the documents of the foreign ones that their shard has confirmed
// (offers.h). First the journal is emptied, so that each of them is in a snapshot. Then each goes
// in one batch, with its recovery copies, and the store wipes its free pages.
//
// A deletion starts no epoch and is in no feed, so no other node hears of it. Private to node/. May
// include: node/state.h.
#ifndef WEFT_NODE_SWEEP_H
#define WEFT_NODE_SWEEP_H

#include "node/state.h"

/// Moves a cursor to the next name: those of all documents, and then those that have recovery
/// copies. A cursor that is all zero is at the beginning.
/// @param name_out Borrowed from the cursor.
/// @return WEFT_OK; WEFT_NOT_FOUND at the end of each of the two lists; WEFT_STORAGE.
WEFT_MUST_USE enum weft_status sweep_next_name(struct span *name_out, struct node *node,
                                               struct name_cursor *cursor);

/// Does the next slice. Called before each commit, after handover_run().
/// @param removed Called for each document whose deletion is staged. NULL: delete none now.
/// @return Whether there was any.
bool sweep_run(struct node *node, void (*removed)(struct node *node, struct span name));
/// Notes that something was staged in these slots.
void sweep_touch(struct node *node, struct slot_set slots);
/// Notes that the batch in flight has ended, in whichever way.
void sweep_committed(struct node *node);

#endif
