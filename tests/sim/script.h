// SPDX-License-Identifier: MIT
// The words in which scenarios are written. May include: node/, weft/.
#ifndef WEFT_SIM_SCRIPT_H
#define WEFT_SIM_SCRIPT_H

#include "sim_client.h"
#include "sim_node.h"
#include "sim_request.h"
#include "simulation.h"

#define STEP_US_MAX 30000000 // in which a step of a script must be done
#define SECOND_US 1000000

struct scenario {
    const char *name;
    const char *promise;
    uint32_t nodes;
    uint32_t clients; // client 0 holds document 0, and so do all others
    void (*script)(struct cluster *cluster);
    simulation_expect *expect; // may be NULL
};

/// A scenario whose nodes belong to the shards in turn: n0 to shard a, n1 to shard b, and so on.
struct shard_scenario {
    struct scenario scenario;
    uint32_t shards;
};

extern const struct shard_scenario shard_scenarios[];
extern const size_t shard_scenario_count;
extern const struct scenario unsaved_scenarios[];
extern const size_t unsaved_scenario_count;

static inline void run(struct cluster *cluster, uint64_t length_us)
{
    world_run_until(&cluster->world, cluster->world.now_us + length_us);
}

static inline struct sim_room *room_of(struct cluster *cluster, uint32_t client)
{
    return &cluster->clients[client]->rooms[0];
}

/// Until a client is joined, and all it wrote is acked at `level`.
static inline void settle(struct cluster *cluster, uint32_t client, uint32_t level)
{
    struct world *world = &cluster->world;
    struct sim_room *room = room_of(cluster, client);
    uint64_t until_us = world->now_us + STEP_US_MAX;
    while (world->now_us < until_us && !world->failed) {
        if (sim_client_is_settled(cluster->clients[client]) &&
            (level < 2 || room->acked_end[level] == room->next_seq))
            return;
        world_step(world);
    }
    world_fail(world, "client %u is not settled at level %u", client, level);
}

static inline void start_client(struct cluster *cluster, uint32_t client, uint32_t slot)
{
    sim_client_pin(cluster->clients[client], slot);
    sim_client_start(cluster->clients[client]);
    settle(cluster, client, 1);
}

static inline void type(struct cluster *cluster, uint32_t client, uint32_t count)
{
    struct sim_room *room = room_of(cluster, client);
    for (uint32_t i = 0; i < count; i++) {
        while (room->former.doc != NULL && !cluster->world.failed)
            run(cluster, 10000); // its page is between two epochs
        uint64_t length = sim_room_length(room);
        sim_room_insert(room, world_random(&cluster->world, length + 1), 1 + i % 7);
        if (i % 5 == 4)
            sim_room_delete(room, world_random(&cluster->world, length), 1);
        run(cluster, 10000);
    }
}

/// Cuts one node off from the others, both ways, until healing.
static inline void isolate(struct cluster *cluster, uint32_t slot)
{
    for (uint32_t other = 0; other < cluster->node_count; other++) {
        if (other == slot)
            continue;
        cluster->network.cut[slot][other] = true;
        cluster->network.cut[other][slot] = true;
    }
}

static inline void start_nodes(struct cluster *cluster)
{
    simulation_start_nodes(cluster);
    run(cluster, 5 * SECOND_US);
}

struct asked {
    bool done;
    uint16_t status;
};

static inline void note_status(void *context, uint64_t tag, const struct sim_request_result *result)
{
    struct asked *asked = context;
    (void)tag;
    *asked = (struct asked){true, result->status};
}

/// Asks a node and waits for its answer.
/// @return its status; 0: there was none.
static inline uint16_t submit(struct cluster *cluster, uint32_t slot,
                              const struct request_params *params)
{
    struct asked asked = {0};
    uint64_t until_us = cluster->world.now_us + STEP_US_MAX;
    sim_request_send(cluster->nodes[slot], params, note_status, &asked, 0);
    while (!asked.done && cluster->world.now_us < until_us && !cluster->world.failed)
        world_step(&cluster->world);
    if (!asked.done)
        world_fail(&cluster->world, "n%u does not answer", slot);
    return asked.status;
}

// ------------------------------------------------------------------------------------ expectations

static inline void expect_bound(struct cluster *cluster, const struct survey *survey)
{
    uint32_t bound;
    uint32_t void_count;
    (void)survey;
    ledger_count(&cluster->ledger, &bound, &void_count);
    if (bound == 0)
        world_fail(&cluster->world, "nothing was promised");
}

static inline void expect_recovery_copy(struct cluster *cluster, const struct survey *survey)
{
    struct world *world = &cluster->world;
    const struct marker_list *kept = &survey->recovered[0];
    uint32_t mine = 0;
    for (uint32_t i = 0; i < cluster->ledger.marker_count; i++) {
        const struct marker *marker = &cluster->ledger.markers[i];
        if (marker->author != 0 || marker->epoch.counter != 0 || marker->delete_issued)
            continue;
        bool found = false;
        for (uint32_t k = 0; k < kept->count && !found; k++)
            found = kept->items[k] == i;
        mine++;
        if (!found)
            world_fail(world, "marker %u of the lost epoch is in no recovery copy", i);
    }
    if (room_of(cluster, 0)->epochs_lost == 0 || mine == 0)
        world_fail(world, "the client was not told that its epoch lost");
    if (survey->views[1][0].epoch.counter != 1)
        world_fail(world, "the document is not in its second epoch");
}

#endif
