// SPDX-License-Identifier: MIT
// A feed is the replication log of one origin: everything that entered the cluster at one node
// during one run of its process. Its `prefix` is the high-water mark of what was applied here, so a
// list of feeds is a version vector over incarnations.
//
//   own feed I3  --continues-->  I2 up to 87  --continues-->  I1 up to 40
//
// Lists of feeds are sent on the bus and in pulls. They omit a feed if a listed one continues it
// and it is applied exactly up to that point, so they do not grow with every restart.
//
// A feed ends when its node starts a new one, which continues it. A *retired* feed has left memory,
// and only its record on disk remains. feeds_retire() deletes an ended feed that has no entries.
//
//   GROWING --restart, or pull_end_feed()--> ENDED --out of the journal, feeds_retire()--> RETIRED
//                                              ^                                              |
//                                              +-------- a peer has more entries of it -------+
//
// An entry is applied (`prefix`), reaches the disk (`synced`), and is later pruned (`first`). So
// synced <= prefix, and first <= prefix. A failed commit resets `prefix` to `synced`.
//
// Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_REPLICATION_FEEDS_H
#define WEFT_NODE_REPLICATION_FEEDS_H

#include "node/state.h"

/// Looks up a feed in memory; borrowed until feeds_retire().
/// @return NULL if it is unknown or retired.
struct feed *feeds_find(struct node *node, uint64_t incarnation);
/// Finds or creates the feed that a peer has declared, and the one that it continues. Raises its
/// `announced` to the declared prefix. It may schedule their records for the pending batch. The
/// result is borrowed until feeds_retire().
/// @return NULL if memory runs out, if there are FEEDS_MAX, or if the feed is retired and applied
/// as far as declared.
struct feed *feeds_get(struct node *node, const struct peer_feed *declared);
/// Registers all feeds of a peer's list with feeds_get(). Those that it cannot create stay unknown.
void feeds_declare(struct node *node, struct peer_list list);
/// Restores a feed from its stored record at start, and creates the one that it continues. The node
/// owns both.
/// @return NULL if memory runs out.
struct feed *feeds_load(struct node *node, uint64_t incarnation, const struct record_feed *record);
/// Returns how many entries of a feed were applied here, even if it is retired; 0 if it is unknown.
uint64_t feeds_prefix(struct node *node, uint64_t incarnation);
/// Returns whether a feed is retired, which means that only its record on disk is left.
/// @param prefix_out If so, how many of its entries were applied here.
bool feeds_retired(struct node *node, uint64_t incarnation, uint64_t *prefix_out);
/// Returns whether so many feeds are in memory (over FEEDS_RETAINED) that feeds_retire() is due.
/// After each run of that, it is false until FEEDS_RETAINED / 8 more have been added.
bool feeds_crowded(const struct node *node);
/// Frees feeds that have ended and left the journal. For empty ones, it stages the deletion of
/// their records. Of the others, it stages the oldest as retired, down to half of FEEDS_RETAINED.
/// Relinks their successors, logs the counts, and sets NODE_FEEDS_RETIRED. If staging fails, so
/// does the pending batch, but the feeds stay freed. Does nothing while a batch is being written.
void feeds_retire(struct node *node);
/// Frees a feed. The caller removes it from the node's list and index.
void feeds_free(struct node *node, struct feed *feed);
/// Returns the feed to which this node appends the edits that enter the cluster here; borrowed.
struct feed *feeds_own(struct node *node);
/// Frees all feeds.
void feeds_finish(struct node *node);

/// Swaps a feed of the node's list into feeds[0], so that feeds_own() returns it. The caller sets
/// its `own` flag and the node's incarnation.
void feeds_set_own(struct node *node, struct feed *feed);
/// Adds one to a feed's prefix, after its next entry was staged as journal entry `number`. If
/// memory runs out, the pending batch fails.
void feeds_advance(struct node *node, struct feed *feed, uint64_t number);
/// Raises a feed's prefix without journal entries, because their edits have arrived another way,
/// such as a comparison. This node can then serve none of its entries up to there. The change is
/// saved with the pending batch. A lower prefix is ignored.
void feeds_adopt(struct node *node, struct feed *feed, uint64_t prefix);
/// Returns 1 plus the number of batches with a feeds_adopt() that have reached the disk since the
/// start. So it changes together with the list of feeds that are on disk (members/replica_acks.h).
uint64_t feeds_count_adoptions(const struct node *node);
/// Returns whether feeds_count_adoptions() has grown beyond `adoptions`, or is about to.
bool feeds_adopted_since(const struct node *node, uint64_t adoptions);
/// Schedules a feed's record to be written with the pending batch, which fails if memory runs out.
void feeds_touch(struct node *node, struct feed *feed);
/// Adds a feed's record to the pending batch now. Overwrites node->scratch.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status feeds_stage_one(struct node *node, const struct feed *feed);
/// Lists the changed feeds in the batch that is being closed, and stages those of their records
/// that are due. If memory runs out, the batch fails.
void feeds_stage(struct node *node, struct batch *batch);
/// Raises `synced` of the feeds in a batch that has reached the disk, and counts its adoption.
void feeds_committed(struct node *node, const struct batch *batch);
/// Resets the feeds to what is on disk, because the batch and everything staged after it are lost.
void feeds_failed(struct node *node, const struct batch *batch);
/// Drops the pruned journal entries below `number` from each feed's index, and schedules the feed
/// records that are out of date to be written with the pending batch.
void feeds_shift(struct node *node, uint64_t number);
/// Returns the journal number from which to search for entry `sequence` of a feed, which must be in
/// the journal.
uint64_t feeds_locate(const struct feed *feed, uint64_t sequence);
/// Indexes journal entry `number` as entry `sequence` of its feed at start, and raises the feed's
/// `prefix` and `synced` to it, with feeds_touch() if they were lower. Ignores unknown feeds.
void feeds_replay(struct node *node, uint64_t incarnation, uint64_t sequence, uint64_t number);

/// Which feeds a list names. A feed that is not named is applied exactly as far as the feed that
/// continues it says.
enum feeds_named {
    FEEDS_NEEDED, // only feeds for which that is not true
    // Also those in the list read last, whose sender may not know what they continue.
    FEEDS_REQUESTED,
    FEEDS_ALL, // all, for a receiver that may know none
};
/// Appends the list of feeds (array head and elements): how far each was applied, or with `synced`,
/// how far it is on disk.
void feeds_put_list(struct node *node, struct pack_writer *writer, bool synced,
                    enum feeds_named named);
/// Sets each feed's `peer_prefix` to how much a peer has of it by its list, even if the list only
/// implies that, and `listed` to whether the list names it. Resets `served`.
/// @param unknown_out Estimates what else is missing here: the entries of named or implied feeds
/// that are unknown, or retired with fewer entries, plus 1 for each implied feed whose predecessor
/// is unknown. May be NULL.
void feeds_read_list(struct node *node, struct peer_list list, uint64_t *unknown_out);

/// Returns the replication lag: how many entries a peer has, by its list of feeds, that this node
/// lacks. It includes the estimate for unknown feeds. Overwrites each feed's `peer_prefix` and
/// `listed`, as feeds_read_list() does.
uint64_t feeds_count_lag(struct node *node, struct peer_list list);

/// Copies a list of feeds out of a message, replacing what `saved` had.
/// @return false if memory runs out; the old list is lost then.
bool feed_list_save(struct feed_list *saved, struct peer_list list);
/// Returns a saved list for reading. It borrows from `saved`.
struct peer_list feed_list_read(const struct feed_list *saved);

#endif
