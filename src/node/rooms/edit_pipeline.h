// SPDX-License-Identifier: MIT
// The write path: checks limits, journals edits and publishes them, whoever made them. Edits of
// peers are accepted here; those of clients and requests come from client_edit.h and request.h.
// Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_EDIT_PIPELINE_H
#define WEFT_NODE_EDIT_PIPELINE_H

#include "node/state.h"

/// Where an edit came from, which decides how it is journaled and when subscribers see it.
enum edit_source {
    EDIT_MADE_HERE, // staged in the own feed, published once on disk
    EDIT_OF_CLIENT, // in the own feed too, but published and broadcast at the end of this turn
    EDIT_OF_FEED,   // the caller stages the entry as it came; published at the end of this turn
    EDIT_FETCHED,   // staged outside of any feed; published at the end of this turn
};
/// Stages and publishes everything that was added to a document since the last call. If memory runs
/// out, the pending batch fails. Overwrites node->message and node->scratch.
/// @param by The subscription (its serial) that sent all of it and so needs no copy of it; 0:
/// none.
void edit_stage_new(struct node *node, struct room *room, enum edit_source source, uint64_t by);
/// Makes sure that a member which has applied all of this node's feeds has the room's epoch and
/// document. If some of that may be in no feed, this stages the last operation of each agent, which
/// a member cannot apply without the rest. Does nothing if the room has no document. If memory runs
/// out, the pending batch fails. Replicated acks rely on it in two cases (members/replica_acks.h):
/// an edit was resent, or this node has skipped a peer's edits of an ended epoch.
void edit_ensure_in_feeds(struct node *node, struct room *room);

/// Why a document takes no edit.
struct edit_refusal {
    uint32_t code;             // WIRE_TOO_LARGE: its quota or history; WIRE_TOO_MANY: for now
    enum memory_refusal cause; // MEMORY_ADMITTED: not memory
    const char *detail;        // static advice; NULL if the code's usual text will do
};
/// Returns whether a document may grow by this many bytes; with 0, whether it may be edited at
/// all, for example to make it smaller. It writes `refusal_out` only if not.
bool edit_fits(struct node *node, struct room *room, size_t more_bytes,
               struct edit_refusal *refusal_out);
/// Describes the refusal of an edit that exceeds one of the document's limits.
struct edit_refusal edit_too_large(const struct node *node, const struct room *room);

/// Returns whether a client's edit keeps the document within document_atoms_max, and has believable
/// Lamport times. Those may exceed the resulting number of atoms by at most that limit, since the
/// client may have seen operations that this node lacks.
bool edit_extent_fits(const struct node *node, const struct weft_doc *doc,
                      const struct weft_delta_extent *extent);

/// What became of an edit from a peer.
enum edit_admission {
    EDIT_ADMITTED,
    EDIT_KNOWN,    // already here
    EDIT_GAP,      // earlier entries are missing
    EDIT_STALLED,  // it depends on entries of other feeds that are missing
    EDIT_DEFERRED, // it waits for the memory that the next commit or tick frees
    EDIT_REFUSED,  // no memory, the store accepts no writes, or the entry is invalid
    EDIT_LEFT_OUT, // can never be applied: beyond the document's limits, or unknown to this build
};
/// Applies and stages the next entry of another node's feed, and advances that feed. It loads the
/// document, and may begin an epoch or heal a fork. Edits that the document cannot take go to a
/// recovery copy, and count as EDIT_ADMITTED. So does an entry for an unreadable document, which is
/// only journaled.
/// @param declared The feed, as the peer describes it.
/// @param value The encoded journal entry; untrusted.
/// @param is_pulled Whether it comes in the order of a journal. If not, an entry from another
/// branch of a fork stalls, because the beginning of that branch may be in another feed.
enum edit_admission edit_admit(struct node *node, const struct peer_feed *declared,
                               struct span value, bool is_pulled);
/// Applies, stages and publishes a delta that a peer sent in answer to a version vector. No feed
/// advances. It may heal a fork, which replaces room->doc.
/// @param held Whether the feeds that brought them will count as applied here, so that anything
/// left out must go to a recovery copy. If not, their entries arrive too.
/// @return EDIT_ADMITTED; EDIT_STALLED: some depend on missing ones; EDIT_REFUSED; EDIT_LEFT_OUT:
/// some are invalid, beyond a limit, or in a newer format, and the room is marked as incomplete or
/// unsupported. The rest may have been applied in each case.
enum edit_admission edit_admit_outside_feed(struct node *node, struct room *room, struct span delta,
                                            bool held);

/// Marks a room as ROOM_INCOMPLETE, and logs that once: a peer has edits of it that can never be
/// applied here. From then on, feeds do not wait for its missing operations.
void edit_incomplete(struct node *node, struct room *room, const char *reason);

#endif
