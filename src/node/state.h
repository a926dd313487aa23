// SPDX-License-Identifier: MIT
// The state of a node: one struct for each layer, and what all layers share. A layer's struct is
// declared in its folder and written only there; the other layers read it.
//
// The node owns everything, and only one thread uses it. Take the time from node->now_ms and
// randomness from node->entropy. Private to node/. May include: base/, codec/, weft/, node/.
#ifndef WEFT_NODE_STATE_H
#define WEFT_NODE_STATE_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "codec/wire.h"
#include "node/access/access.h"
#include "node/basics/slabs.h"
#include "node/clients/clients.h"
#include "node/members/cluster.h"
#include "node/metrics.h"
#include "node/node.h"
#include "node/requests/requests.h"
#include "node/rooms/rooms.h"
#include "node/storage/storage.h"

/// News from lower layers for higher ones. The turn acts on them once the event has been handled.
/// Rooms have pending flags of their own.
enum node_flag {
    NODE_FEEDS_RETIRED = 1,   // feeds left memory: renew the barriers that name them
    NODE_FEED_ENDED = 2,      // the own feed ended: acks now wait for everything applied so far
    NODE_REPLICATED = 4,      // other disks hold more: acks may be due
    NODE_ACCESS_CHANGED = 8,  // rights may have changed
    NODE_EXPOSED = 16,        // a member has access control, and this node does not
    NODE_COPYING = 32,        // this node has joined a cluster: what its clients have is incomplete
    NODE_MAP_CHANGED = 64,    // slots may have moved
    NODE_SLOTS_CHANGED = 128, // this node answers for other slots than before
    NODE_DRAIN_DUE = 256,     // this node wants to leave, and must take no more edits
};

struct node {
    // The outside world.
    struct weft_allocator allocator;
    struct weft_allocator long_lived; // for small objects that outlive rooms; it uses `slabs`
    struct slabs slabs;
    struct clock *clock;
    struct entropy *entropy;
    struct store *store;
    struct transport *transport;
    struct worker *worker; // NULL: none
    void (*log)(void *context, int level, const char *event, const char *details);
    void *log_context;
    struct guard *guard; // NULL: everybody may do everything
    void (*audit)(void *context, const struct audit_event *event);
    void *audit_context;

    // Configuration.
    struct node_limits limits;
    uint32_t heartbeat_ms;
    uint32_t commit_interval_ms;
    uint32_t task_bytes_min;
    char name[PEER_NAME_BYTES_MAX + 1];
    char gossip_address[PEER_NAME_BYTES_MAX + 1];
    char client_address[PEER_NAME_BYTES_MAX + 1];
    char build[PEER_NAME_BYTES_MAX + 1];
    char shard[SHARD_NAME_BYTES_MAX + 1];
    char shard_url[PEER_NAME_BYTES_MAX + 1]; // empty: this node does not add itself to the map

    // Life cycle.
    uint64_t started_ms;
    bool opened; // the first commit has been tried, so the node may send messages
    bool draining;
    bool may_expose;     // it has no access control, but a key with which it can meet nodes that do
    bool exposed;        // shutting down because other members have access control
    bool leaving;        // it leaves the cluster for good, and drains after the current event
    uint64_t drained_ms; // when draining began

    // The step.
    uint64_t now_ms;
    uint32_t turn_delay_ms; // see node_turn_delay_ms()
    uint32_t pending_flags; // enum node_flag
    struct node_metrics metrics;
    struct weft_buffer scratch; // for one message at a time
    struct weft_buffer version; // for one version vector at a time
    struct weft_buffer message; // for the bus and pulls

    // The layers.
    struct storage storage;
    struct rooms rooms;
    struct access access;
    struct cluster cluster;
    struct clients clients;
    struct requests requests;
};

#endif
