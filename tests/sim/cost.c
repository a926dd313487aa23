// SPDX-License-Identifier: MIT
// Counts the messages and bytes that clusters of different sizes send: while idle, while one person
// types alone, and while someone on another node watches. It prints the table in
// docs/benchmarks.md.
//
//   sim_cost [NODES]...
//   sim_cost --shards SHARDS NODES | --copy DOCUMENTS | --moves COUNT     see cost_shards.h
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/metrics.h"

#include "cluster.h"
#include "cost_shards.h"
#include "sim_client.h"
#include "sim_node.h"
#include "simulation.h"

#define SECOND_US 1000000ULL
#define SETTLE_US (30 * SECOND_US) // until all nodes know each other
#define MEASURE_US (20 * SECOND_US)
#define KEY_US 200000ULL // five keys a second

/// What all nodes have sent so far. Each broadcast counts once for each receiver.
struct traffic {
    double messages;
    double bytes;
    double heartbeats; // of the messages
    double edit_bytes; // of the bytes
};

static struct traffic sent(const struct cluster *cluster)
{
    struct traffic sum = {.messages = (double)cluster->network.bus_messages,
                          .bytes = (double)cluster->network.bus_bytes,
                          .edit_bytes = (double)cluster->network.edit_bytes};
    for (uint32_t i = 0; i < cluster->node_count; i++)
        sum.heartbeats += (double)node_metrics(cluster->nodes[i]->node)->gossip_heartbeats_sent *
                          (cluster->node_count - 1);
    return sum;
}

/// Runs the world for a while.
/// @param writer Types all the time; NULL: nobody does.
static struct traffic measure(struct cluster *cluster, struct sim_room *writer)
{
    struct world *world = &cluster->world;
    struct traffic before = sent(cluster);
    for (uint64_t at_us = 0; at_us < MEASURE_US; at_us += KEY_US) {
        if (writer != NULL)
            sim_room_insert(writer, sim_room_length(writer), 1);
        world_run_until(world, world->now_us + KEY_US);
    }
    struct traffic after = sent(cluster);
    return (struct traffic){.messages = after.messages - before.messages,
                            .bytes = after.bytes - before.bytes,
                            .heartbeats = after.heartbeats - before.heartbeats,
                            .edit_bytes = after.edit_bytes - before.edit_bytes};
}

static struct sim_room *join(struct cluster *cluster, uint32_t client, uint32_t slot)
{
    struct world *world = &cluster->world;
    sim_client_pin(cluster->clients[client], slot);
    sim_client_start(cluster->clients[client]);
    uint64_t until_us = world->now_us + SETTLE_US;
    while (!sim_client_is_settled(cluster->clients[client]) && world->now_us < until_us)
        world_step(world);
    world_run_until(world, world->now_us + SECOND_US);
    return &cluster->clients[client]->rooms[0];
}

/// Prints what an edit adds to the heartbeats.
static void print_edits(const struct traffic *with)
{
    double keys = (double)MEASURE_US / KEY_US;
    printf(" %.1f | %.0f |", (with->messages - with->heartbeats) / keys, with->edit_bytes / keys);
}

static bool run(uint32_t nodes)
{
    static struct cluster cluster; // large
    struct fault_plan plan = {.node_count = nodes, .client_count = 2, .document_count = 1};
    cluster_init(&cluster, 1, false, &plan);
    for (uint32_t i = 0; i < cluster.client_count; i++) {
        cluster.clients[i]->scripted = true;
        cluster.clients[i]->replicas = 0;
    }
    cluster.network.counts_edits = true;
    simulation_start_nodes(&cluster);
    world_run_until(&cluster.world, SETTLE_US);
    struct traffic idle = measure(&cluster, NULL);
    struct sim_room *writer = join(&cluster, 0, 0);
    struct traffic alone = measure(&cluster, writer);
    join(&cluster, 1, 1);
    struct traffic read = measure(&cluster, writer);
    double node_seconds = (double)nodes * MEASURE_US / SECOND_US;
    printf("| %u | %.1f | %.0f |", nodes, idle.messages / node_seconds, idle.bytes / node_seconds);
    print_edits(&alone);
    print_edits(&read);
    printf("\n");
    bool failed = cluster.world.failed;
    if (failed)
        simulation_print_failure(&cluster, "sim_cost");
    cluster_finish(&cluster);
    return !failed;
}

static bool run_shards(int argc, char **argv)
{
    uint32_t count = (uint32_t)strtoul(argv[2], NULL, 10);
    uint32_t nodes = argc == 4 ? (uint32_t)strtoul(argv[3], NULL, 10) : 0;
    if (strcmp(argv[1], "--shards") == 0 && nodes > 0 && nodes <= SIM_NODES_MAX && count <= nodes &&
        count <= SIM_SHARDS_MAX)
        return cost_of_shards(count, nodes);
    if (strcmp(argv[1], "--copy") == 0)
        return cost_of_copying(count);
    if (strcmp(argv[1], "--moves") == 0)
        return cost_of_moving(count);
    fprintf(stderr, "usage: sim_cost --shards SHARDS NODES | --copy DOCUMENTS | --moves COUNT\n");
    return false;
}

int main(int argc, char **argv)
{
    static const uint32_t usual[] = {2, 3, 5, 10, 20, 40};
    bool passed = true;
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (argc > 2 && argv[1][0] == '-')
        return run_shards(argc, argv) ? 0 : 1;
    printf("| nodes | idle: messages/s for each node | bytes/s | alone: messages for each edit | "
           "bytes | with a reader elsewhere: messages | bytes |\n"
           "| ---: | ---: | ---: | ---: | ---: | ---: | ---: |\n");
    for (int i = 1; i < argc; i++) {
        uint32_t nodes = (uint32_t)strtoul(argv[i], NULL, 10);
        if (nodes < 2 || nodes > SIM_NODES_MAX) {
            fprintf(stderr, "usage: sim_cost [NODES]...    from 2 to %d\n", SIM_NODES_MAX);
            return 2;
        }
        passed = run(nodes) && passed;
    }
    for (size_t i = 0; argc == 1 && i < sizeof usual / sizeof *usual; i++)
        passed = run(usual[i]) && passed;
    return passed ? 0 : 1;
}
