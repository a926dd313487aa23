// SPDX-License-Identifier: MIT
// Delta synchronization of single documents: sends a document's version vector to a peer, and
// receives the missing operations, with a small overlap that reveals forks. Private to node/.
// May include: node/state.h.
//
//   COMPARE   a comparison found a difference
//   DIGEST    a heartbeat showed a difference although no entries are missing
//   BEHIND    a client knows a newer epoch, or a renewed document lacks its text
//   DAMAGED   a record on this disk is damaged: the document is repaired (repair_corruption.h)
//   CHAINS    fetching did not remove the difference: compare each agent's history (fork_search.h)
//   COPIES, LOCAL_COPIES   its recovery copies (recovery_copy_sync.h); without a name, all copies
//   ONE_COPY  a recovery copy that somebody is restoring
//
// Comparisons, chains and copies share pulls. A fetch is in flight exactly while it
// has the `ticket` of a pull in progress. Otherwise it waits, at least until `not_before_ms`.
//
//   fetch_add() --> WAITING --fetch_run()--> IN FLIGHT --nothing more to ask for--> DONE
//                     ^  ^                     |   |
//                     |  +--- there is more ---+   |
//                     +------- retry later ---- failure --too many, unless DAMAGED--> GIVEN UP
//
// fetch_run() also ends a waiting fetch that is no longer needed, or has nobody to ask.
#ifndef WEFT_NODE_FETCH_DOCUMENT_H
#define WEFT_NODE_FETCH_DOCUMENT_H

#include "node/state.h"

/// What fetch_add() did: it queued the fetch, found it queued already, or had no space for it.
enum fetch_outcome { FETCH_ADDED, FETCH_THERE, FETCH_FULL };

/// Returns the name of the document, borrowed from the fetch.
static inline struct span fetch_name(const struct fetch *fetch)
{
    return (struct span){fetch->name, fetch->name_size};
}

/// Returns the fetch of a link in the list, or NULL for NULL.
static inline struct fetch *fetch_of(struct list_node *link)
{
    return LIST_ITEM(link, struct fetch, link);
}

/// Queues a fetch of a document, for fetch_run(). Copies `name` and `digest`.
/// @param incarnation The member to ask; 0: any.
/// @param digest The one that the member has, or NULL.
/// @return FETCH_ADDED; FETCH_THERE if one with this reason, member and name is queued already;
/// FETCH_FULL if there are FETCHES_WAITING_MAX, or memory runs out.
enum fetch_outcome fetch_add(struct node *node, enum fetch_reason reason, uint64_t incarnation,
                             struct span name, const struct weft_digest *digest);
/// Queues a fetch from any member, for a document that is out of date here. Does nothing if the
/// queue is full.
void fetch_behind(struct node *node, struct span name);
/// Queues a fetch from any member to repair a damaged document; it is retried until it succeeds.
/// Does nothing if the queue is full.
void fetch_damaged(struct node *node, struct room *room);
/// Queues a fetch of one recovery copy from each running member.
/// @return false if there is no space for one of them.
bool fetch_copy(struct node *node, struct span name, const struct weft_epoch *copy);
/// Returns whether a running member has not answered fetch_copy() yet.
bool fetch_awaits_copy(struct node *node, struct span name, const struct weft_epoch *copy);
/// Removes a fetch from the queue, and frees it. It does not notify a comparison that waits for it.
void fetch_remove(struct node *node, struct fetch *fetch);
/// Sends the requests of the queued fetches that are due, which may load their documents. Frees
/// those that are no longer needed, or whose member is gone, and a FETCH_BEHIND with nobody to ask.
void fetch_run(struct node *node);
/// Applies and stages what the pull `ticket` has brought. Each of its fetches then ends and is
/// freed, or waits to request more, or is retried as by fetch_failed().
/// @param member The one that was asked, or NULL if it is gone.
void fetch_response(struct node *node, uint64_t ticket, struct member *member,
                    const struct peer_message *message);
/// Schedules a retry of each fetch in a pull that got no usable response. After several failures a
/// fetch is given up and freed, unless it is a FETCH_DAMAGED.
void fetch_failed(struct node *node, uint64_t ticket);
/// Frees the fetches of a comparison with that member. Late responses to them are ignored.
void fetch_cancel(struct node *node, uint64_t incarnation);
/// Returns whether a FETCH_CHAINS with that member is queued or in flight. Cost: O(queued fetches).
/// @param has_found Count only a search that knows of a fork, and is looking for its start.
bool fetch_searches_forks(const struct node *node, uint64_t incarnation, bool has_found);
/// Initializes the node's empty queue of fetches.
void fetch_init_all(struct node *node);
/// Frees the queue with all its fetches.
void fetch_finish_all(struct node *node);

#endif
