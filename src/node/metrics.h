// SPDX-License-Identifier: MIT
// The node's metrics: counters, gauges and histograms. Counters only grow; gauges show the state
// after the last turn. Names follow docs/reference/metrics.md (weft_<name>). Includes nothing of
// weft.
#ifndef WEFT_NODE_METRICS_H
#define WEFT_NODE_METRICS_H

#include <stdint.h>

#define METRICS_BUCKETS 20 // upper bounds 1, 2, 4 ... 2^18 ms, then the rest

/// A histogram of durations. Bucket i counts (2^(i-1), 2^i] ms; the first is [0, 1], the last open.
struct metrics_histogram {
    uint64_t buckets[METRICS_BUCKETS];
    uint64_t count;
    uint64_t sum_ms;
};

enum metrics_ack { METRICS_DURABLE, METRICS_REPLICATED, METRICS_ACK_COUNT };

/// Why a client's delta was rejected.
enum metrics_reject {
    METRICS_REJECT_MALFORMED,
    METRICS_REJECT_INVALID,
    METRICS_REJECT_CONFLICT,
    METRICS_REJECT_MISSING,
    METRICS_REJECT_EPOCH,
    METRICS_REJECT_LIMIT,
    METRICS_REJECT_STORAGE,
    METRICS_REJECT_FORBIDDEN,
    METRICS_REJECT_MOVED,
    METRICS_REJECT_COUNT
};

#define METRICS_HISTORIES 8
#define METRICS_NAME_BYTES 512

/// A document whose history is close to a limit (node/rooms/history_growth.h). It need not be in
/// memory.
struct metrics_history {
    uint64_t percent; // 0: unused
    char document[METRICS_NAME_BYTES];
};

struct node_metrics {
    // gauges
    struct metrics_history histories[METRICS_HISTORIES]; // the largest ones
    uint64_t clients;
    uint64_t clients_blocked;
    uint64_t subscriptions;
    uint64_t documents_loaded;
    uint64_t documents_quarantined;
    uint64_t documents_newer; // in a format that this version cannot read
    uint64_t clock_skew_ms;   // the greatest difference to a member's clock; 0: none that matters
    uint64_t slots_moving;    // that this node's shard copies or drains
    uint64_t slots_lost;      // that its shard serves, although no node holds them
    uint64_t documents_incomplete; // found since the start
    uint64_t documents_bytes;      // memory of loaded documents
    uint32_t access_list_percent;  // of the size at which grants begin to be refused
    bool memory_short;             // see node/rooms/memory_budget.h
    uint64_t requests;             // active, including streams
    uint64_t watchers;
    uint64_t peers; // members with a connection
    uint64_t members;
    bool alone;           // it should join a cluster but has not reached it
    bool name_taken;      // another running member has the same name
    uint64_t feeds;       // in memory
    uint64_t lag_entries; // known to exist, but not here yet
    uint64_t gathered_bytes;
    uint64_t deferred_bytes;
    uint64_t journal_bytes;
    uint64_t journal_entries;
    uint64_t commit_age_ms;   // age of the batch that is being written; 0: none
    uint64_t presence_people; // people shown in this node's rooms
    char fetch_problem[640];  // whom this node cannot fetch from, and why; empty: nobody
    // counters
    uint64_t client_connects;
    uint64_t client_closes_bad; // closed by this node for a 44xx reason
    uint64_t client_closes;     // closed by this node for a 45xx reason
    uint64_t client_errors;     // ERROR messages
    uint64_t client_resyncs;
    uint64_t frames_received;
    uint64_t frames_sent;
    uint64_t presence_updates;   // states that changed
    uint64_t presence_coalesced; // replaced by a later state before they were sent
    uint64_t deltas_received;    // from clients and requests
    uint64_t entries_received;   // from peers, new ones
    uint64_t atoms_from_clients;
    uint64_t atoms_from_peers;
    uint64_t rejected[METRICS_REJECT_COUNT];
    uint64_t documents_loads;
    uint64_t documents_evictions;
    uint64_t checkpoints;
    uint64_t journal_retained; // entries of damaged documents, found at start or kept when pruning
    uint64_t journal_removed;
    uint64_t commits;
    uint64_t commits_failed;
    uint64_t committed_entries;
    uint64_t committed_bytes;
    uint64_t gossip_entries_sent;
    uint64_t gossip_entries_received;
    uint64_t gossip_heartbeats_sent;
    uint64_t gossip_heartbeats_received;
    uint64_t gossip_synced_sent;
    uint64_t gossip_synced_received;
    uint64_t gossip_presence_sent;
    uint64_t gossip_presence_received;
    uint64_t gossip_malformed;
    uint64_t gaps_detected;
    uint64_t stalls; // entries that had to wait for earlier ones
    uint64_t pulls_sent;
    uint64_t pulls_failed;
    uint64_t pulls_served;
    uint64_t comparisons; // of documents, started
    uint64_t comparisons_done;
    uint64_t documents_fetched;
    uint64_t digests_equal;
    uint64_t digests_behind;   // different, repaired by a pull
    uint64_t digests_diverged; // different although the versions are equal: needs a person
    uint64_t fences; // this process found another one with its incarnation and started a new one
    uint64_t forks_healed;   // documents rebuilt without one branch
    uint64_t forks_refused;  // client deltas that belong to another branch
    uint64_t recoveries;     // parts of recovery copies written
    uint64_t recovery_bytes; // size of all recovery copies
    uint64_t limit_hits;
    uint64_t memory_shortages;
    struct metrics_histogram ack_ms[METRICS_ACK_COUNT];
    struct metrics_histogram commit_ms;
};

/// Adds one duration to a histogram.
static inline void metrics_observe(struct metrics_histogram *histogram, uint64_t value_ms)
{
    unsigned bucket = 0;
    while (bucket < METRICS_BUCKETS - 1 && value_ms > (UINT64_C(1) << bucket))
        bucket++;
    histogram->buckets[bucket]++;
    histogram->count++;
    histogram->sum_ms += value_ms;
}

#endif
