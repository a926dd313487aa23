// SPDX-License-Identifier: MIT
// The state of the cluster layer: the other nodes, and what this node still has to fetch from them.
// Only the files of cluster/ write `struct cluster`.
//
// Private to node/. May include: base/, codec/, weft/, node/.
#ifndef WEFT_NODE_CLUSTER_H
#define WEFT_NODE_CLUSTER_H

#include <weft/doc.h>

#include "base/bytes.h"
#include "codec/peer.h"
#include "node/limits.h"
#include "node/ports.h"
#include "node/storage/storage.h"

enum member_state { MEMBER_HERE, MEMBER_LEFT, MEMBER_FORGOTTEN };

/// Another node, for one life of its process.
struct member {
    uint64_t incarnation;
    enum member_state state;
    char name[PEER_NAME_BYTES_MAX + 1];
    char gossip_address[PEER_NAME_BYTES_MAX + 1];
    char pull_address[PEER_NAME_BYTES_MAX + 1];
    char client_address[PEER_NAME_BYTES_MAX + 1];
    char build[PEER_NAME_BYTES_MAX + 1]; // the version it last announced
    struct cluster_ids cluster;          // the ids it last announced; none: it did not announce any
    uint32_t flags;                      // enum peer_heartbeat_flag, from its last heartbeat
    uint64_t last_seen_ms; // last message that it sent itself; 0: only known from others
    bool met;              // it has sent a heartbeat itself
    bool near;             // it is heard at present, so people connected there are shown
    uint32_t pipe_count;
    bool dialed;
    uint64_t lone_ms;                // since when it is known without a pipe
    uint64_t own_synced;             // of this node's feed, as it last reported
    uint64_t next_life;              // a later incarnation on the same disk; 0: none known
    bool behind;                     // it reported entries that this node lacks
    uint64_t lag;                    // how many
    uint64_t lag_ms;                 // since when each of its lists has named such entries; 0: not
    bool pulling;                    // a range pull is in progress
    uint32_t fetches;                // temporary: documents being fetched from it
    uint64_t pull_after_ms;          // wait until then, after a failure
    uint32_t stalls;                 // replies in a row without a usable entry
    bool must_compare;               // it answered GONE, or lost part of its history
    bool unsure;                     // in the last comparison it did not say what it holds
    uint64_t checkpoint_incarnation; // from the last comparison with it
    uint64_t checkpoint;
    bool access_synced;                // both nodes have each other's access list
    bool access_inflight;              // a request for that is in progress
    bool access_partial;               // that request carries only a part of what the member lacks
    bool access_old;                   // the member runs weft 0.9, which does not send its version
    struct weft_buffer access_version; // of its list, as of its last response; empty: not known
    uint64_t access_sent_ms;           // when the last request was sent
    uint64_t clock_skew_ms;   // how much its clock differs at least; 0: too little to matter
    uint64_t access_retry_ms; // wait until then, after a failure
    uint64_t access_edits;    // how many edits of the access list it has confirmed
};

/// Whether the cluster uses operations that weft 0.9 does not understand (upgrade.h).
struct cluster_upgrade {
    bool in_use;
    bool due;            // the format number must be staged
    struct batch *batch; // the batch with the staged number, until it is on disk
};

/// The cluster that this node belongs to (cluster_id.h).
struct cluster_identity {
    struct cluster_ids ids; // none: not known yet
    bool ready;             // clients may be told
    bool joining;           // two clusters are joining; some members may not know both ids yet
    bool seeking;           // `ids` are unknown, and some members have not been heard yet
    bool renewing;       // --new-cluster takes effect now: the stored id belongs to another cluster
    bool renewed;        // --new-cluster took effect, now or in an earlier run
    bool due;            // `ids` must be staged
    struct batch *batch; // the batch with the staged ids, until it is on disk
    uint64_t changed_ms; // when `ids` last changed, or when the node started
};

/// An address that this node was told to dial.
struct seed {
    char *address; // owned
    bool dialing;
};

/// A connection to a peer.
struct pipe {
    struct pipe_id id;
    uint64_t last_seen_ms;
    uint64_t incarnation; // 0: not known yet
};

// ------------------------------------------------------------------------------------- catching up

enum pull_kind { PULL_RANGE, PULL_CHANGED, PULL_FETCH, PULL_ACCESS };

struct pull {
    uint64_t ticket; // 0: free
    enum pull_kind kind;
    uint64_t incarnation; // of the member that was asked
    struct fetch *fetch;  // PULL_FETCH
    uint64_t edits;       // PULL_ACCESS: how many edits of the list it will confirm
};
#define PULLS_MAX 48U // the transport carries 64

enum fetch_reason { FETCH_COMPARE, FETCH_DIGEST, FETCH_BEHIND, FETCH_DAMAGED, FETCH_CHAINS };

/// A document whose missing operations this node fetches.
struct fetch {
    struct fetch *next;
    enum fetch_reason reason;
    uint64_t incarnation;  // the member to ask; 0: any
    bool inflight;         // a pull is in progress
    uint64_t requested_ms; // since when
    uint32_t failures;
    uint32_t missing; // answers that lacked something that the own journal depends on
    uint64_t not_before_ms;
    struct weft_digest digest; // FETCH_COMPARE, FETCH_DIGEST: the other node's digest
    struct weft_buffer forks;  // FETCH_CHAINS: struct fork_search each
    uint64_t after;            // the same: agents up to this one have been compared
    bool send_cuts;            // the same: cuts were found that the other node must hear of
    struct weft_doc *doc;      // FETCH_DAMAGED: what has arrived so far
    uint32_t name_size;
    uint8_t name[];
};

/// Searches for the point where two histories of an agent part. They are equal over `low` atoms,
/// and different over `high`.
struct fork_search {
    uint64_t agent;
    uint64_t low;
    uint64_t high;
    uint64_t middle;   // where to compare next; 0: the first different atom is `low`
    uint8_t chain[32]; // the other node's chain over `high` atoms
};

/// A comparison with another node: document by document, finds what it has and this node lacks.
struct comparison {
    uint64_t incarnation; // of the member; 0: unused
    bool inflight;        // a page was requested
    bool first_page;
    bool pages_done;
    uint32_t failures;
    uint64_t retry_ms;
    uint64_t started_ms;
    uint64_t checkpoint_incarnation; // where the next comparison can start
    uint64_t checkpoint;
    struct weft_buffer cursor;
    uint32_t fetches; // documents of it that are waiting or being fetched
    // The other node's list of feeds when the comparison began, still encoded.
    struct weft_buffer feeds;
    uint32_t feed_count;
};

/// Everything that was held here at one moment. An ack that waits for it needs other nodes that
/// have all of that.
struct barrier {
    uint64_t id; // 0: free
    struct batch_feed *feeds;
    uint32_t feed_count;
    uint64_t covered_by[CLIENT_REPLICAS_MAX]; // incarnations of members
    uint32_t covered;
};

// --------------------------------------------------------------------------------------- the layer

struct cluster {
    struct cluster_identity identity;
    struct cluster_upgrade upgrade;
    uint64_t spread_ms; // when the access list was last changed here; 0: never
    bool access_ready;  // the list was compared with a member, or none is needed
    struct member *members[MEMBERS_MAX];
    uint32_t member_count;
    bool members_dirty;           // must be stored
    uint64_t parted[MEMBERS_MAX]; // members that are not heard any more, for presence
    uint32_t parted_count;
    uint64_t met_ms; // when a member was last heard for the first time, or again
    struct pipe pipes[MEMBERS_MAX];
    uint32_t pipe_count;
    struct seed *seeds; // addresses to dial, as told
    uint32_t seed_count;
    uint32_t seed_capacity;
    uint64_t seeds_ms; // when they were last dialed

    struct weft_buffer own_entries; // own entries to broadcast: u32 size, journal value, ...
    uint64_t entries_sent_ms;       // when some were last sent
    uint64_t beat_ms;               // last heartbeat sent
    bool beat_soon;
    bool synced_due;      // somebody waits to hear what is on this disk
    uint64_t synced_ms;   // last SYNCED sent
    uint32_t recent_sent; // position in storage.recent

    bool caught_up; // since the start, this node has completed a comparison or needed none
    // The journal had a damaged entry, and no comparison with a member that is sure of its data is
    // complete. Until then, this node does not say in comparisons what it holds.
    bool unsure;
    uint64_t unsure_ms; // when the first such comparison ended; 0: none yet
    struct pull pulls[PULLS_MAX];
    bool pull_due;        // another node is known to have more
    uint64_t range_ms;    // when the last range pull began
    uint32_t range_pulls; // in progress
    uint64_t next_ticket;
    struct fetch *fetches; // waiting and in progress, oldest first
    struct fetch *fetches_last;
    uint32_t fetch_count;
    struct comparison comparisons[COMPARISONS_MAX];

    struct barrier barriers[BARRIERS_MAX];
    uint64_t next_barrier;
    uint64_t turn_barrier; // the barrier of this turn; 0: none yet
};

#endif
