// SPDX-License-Identifier: MIT
// Scripted simulations in which a node shows edits that are not on its disk; see scenarios.c.
// Each safeguard in docs/decisions/storage.md#show-first has one that fails without it.
#include "script.h"
#include "sim_disk.h"
#include "sim_http_user.h"

// Client 0 does not know WIRE_UNSAVED (sim_room_knows_unsaved()).
enum { OLD_WRITER, READER, WRITER };

static void set_stalled(struct cluster *cluster, uint32_t slot, bool stalled)
{
    sim_disk_set_stalled(cluster->nodes[slot]->disk, stalled);
}

/// Starts both writers at n0 and the reader at another node, with some text that is saved.
static void start_all(struct cluster *cluster, uint32_t reader_slot)
{
    start_nodes(cluster);
    cluster->clients[READER]->only_reads = true;
    start_client(cluster, OLD_WRITER, 0);
    start_client(cluster, READER, reader_slot);
    start_client(cluster, WRITER, 0);
    type(cluster, OLD_WRITER, 4);
    type(cluster, WRITER, 4);
    run(cluster, 3 * SECOND_US);
}

static void type_and_wait(struct cluster *cluster, uint32_t client)
{
    type(cluster, client, 4);
    run(cluster, SECOND_US / 2);
}

static void expect_same_text(struct cluster *cluster, uint32_t a, uint32_t b)
{
    if (sim_room_length(room_of(cluster, a)) != sim_room_length(room_of(cluster, b)))
        world_fail(&cluster->world, "client %u does not show the text of client %u", a, b);
}

static void reconnect(struct cluster *cluster, uint32_t client)
{
    sim_client_go_offline(cluster->clients[client], cluster->world.now_us);
    run(cluster, SECOND_US / 2);
}

/// Lets only the clients of n0 see some edits, and kills n0. Their author is gone for good.
static void show_and_crash(struct cluster *cluster)
{
    isolate(cluster, 0);
    set_stalled(cluster, 0, true);
    type_and_wait(cluster, WRITER);
    expect_same_text(cluster, READER, WRITER);
    reconnect(cluster, READER); // it gets a SYNC_POINT with the edits
    sim_node_crash(cluster->nodes[0]);
    sim_client_end(cluster->clients[WRITER]);
    sim_network_heal(&cluster->network);
    sim_node_start(cluster->nodes[0]);
}

static void expect_length(struct cluster *cluster, uint64_t length)
{
    simulation_agree(cluster, "the crash");
    if (sim_room_length(room_of(cluster, READER)) != length)
        world_fail(&cluster->world, "the text has %llu characters instead of %llu",
                   (unsigned long long)sim_room_length(room_of(cluster, READER)),
                   (unsigned long long)length);
}

static void shown_to_a_writer(struct cluster *cluster)
{
    start_all(cluster, 0);
    show_and_crash(cluster);
    expect_length(cluster, sim_room_length(room_of(cluster, READER)));
}

/// The commit fails instead, so the other writer stays connected and gets a RESYNC.
static void shown_before_a_failed_commit(struct cluster *cluster)
{
    struct sim_disk *disk = cluster->nodes[0]->disk;
    start_all(cluster, 0);
    set_stalled(cluster, 0, true);
    type_and_wait(cluster, WRITER);
    expect_same_text(cluster, READER, WRITER);
    uint64_t shown_length = sim_room_length(room_of(cluster, READER));
    sim_client_end(cluster->clients[WRITER]);
    sim_disk_set_full(disk, true);
    set_stalled(cluster, 0, false);
    run(cluster, SECOND_US / 10);
    sim_disk_set_full(disk, false);
    expect_length(cluster, shown_length);
}

static void shown_to_a_reader(struct cluster *cluster)
{
    start_all(cluster, 0);
    uint64_t saved_length = sim_room_length(room_of(cluster, READER));
    sim_client_end(cluster->clients[OLD_WRITER]);
    show_and_crash(cluster);
    expect_length(cluster, saved_length);
}

/// The reader moves to a node that is cut off, and lacks edits that are saved elsewhere.
static void reader_at_a_lagging_node(struct cluster *cluster)
{
    start_all(cluster, 0);
    isolate(cluster, 1);
    type(cluster, WRITER, 4);
    run(cluster, 3 * SECOND_US);
    sim_client_pin(cluster->clients[READER], 1);
    run(cluster, 3 * ROOM_LOST_US);
    expect_same_text(cluster, READER, WRITER);
}

/// Authors ask for the state, and join again, while their edits wait for the disk. Every other JOIN
/// or so has the token of that state.
static void rejoined_before_saving(struct cluster *cluster)
{
    start_all(cluster, 0);
    for (uint32_t round = 0; round < 8; round++) {
        uint32_t author = round % 2 ? WRITER : OLD_WRITER;
        set_stalled(cluster, 0, true);
        type_and_wait(cluster, author);
        sim_room_sync(room_of(cluster, author));
        run(cluster, SECOND_US / 2);
        for (uint32_t i = 0; i < 3; i++)
            reconnect(cluster, author);
        set_stalled(cluster, 0, false);
        run(cluster, 3 * SECOND_US);
        sim_room_sync(room_of(cluster, READER));
        run(cluster, SECOND_US / 2);
        if (!room_of(cluster, READER)->synced || room_of(cluster, READER)->node_unsaved)
            world_fail(&cluster->world, "the reader is not told that the edits are saved");
    }
}

/// One batch hangs, and more edits join the next one. The first one's ack must not cover them.
static void typed_during_a_commit(struct cluster *cluster)
{
    start_all(cluster, 0);
    isolate(cluster, 0);
    sim_disk_set_latency(cluster->nodes[0]->disk, SECOND_US / 2);
    type(cluster, WRITER, 100);
}

/// The other nodes get entries whose commit then fails. Later entries must not pass for those.
static void broadcast_but_not_saved(struct cluster *cluster)
{
    struct sim_disk *disk = cluster->nodes[0]->disk;
    cluster->clients[OLD_WRITER]->replicas = 3;
    start_all(cluster, 1);
    sim_client_go_offline(cluster->clients[OLD_WRITER], UINT64_MAX);
    set_stalled(cluster, 0, true);
    type_and_wait(cluster, WRITER);
    expect_same_text(cluster, READER, WRITER);
    sim_client_end(cluster->clients[WRITER]);
    isolate(cluster, 0);
    run(cluster, SECOND_US / 10);
    sim_disk_set_full(disk, true);
    set_stalled(cluster, 0, false);
    run(cluster, SECOND_US / 10);
    sim_disk_set_full(disk, false);
    reconnect(cluster, OLD_WRITER);
    for (uint32_t i = 0; i < 4; i++)
        type_and_wait(cluster, OLD_WRITER);
    sim_network_heal(&cluster->network);
    settle(cluster, OLD_WRITER, 3);
}

/// The other nodes miss a message, and must fetch its entries before these are on any disk.
static void missed_before_saving(struct cluster *cluster)
{
    start_all(cluster, 1);
    set_stalled(cluster, 0, true);
    cluster->network.weather.loss_per_mille = 1000;
    type_and_wait(cluster, WRITER);
    cluster->network.weather.loss_per_mille = 0;
    for (uint32_t i = 0; i < 4; i++)
        type_and_wait(cluster, WRITER);
    expect_same_text(cluster, READER, WRITER);
}

/// The other nodes show the edits, and cannot save them.
static void shown_by_other_nodes(struct cluster *cluster)
{
    cluster->clients[WRITER]->replicas = 2;
    start_all(cluster, 1);
    set_stalled(cluster, 1, true);
    set_stalled(cluster, 2, true);
    type_and_wait(cluster, WRITER);
    expect_same_text(cluster, READER, WRITER);
    run(cluster, 3 * SECOND_US);
}

/// The author sends its edits again to a node that has them from another one. No disk has them.
static void resent_before_saving(struct cluster *cluster)
{
    start_all(cluster, 1);
    for (uint32_t slot = 0; slot < cluster->node_count; slot++)
        set_stalled(cluster, slot, true);
    type_and_wait(cluster, WRITER);
    sim_client_pin(cluster->clients[WRITER], 1);
    run(cluster, 3 * SECOND_US);
}

/// A request may still fail, and then nothing must have happened.
static void requested_before_saving(struct cluster *cluster)
{
    start_all(cluster, 0);
    uint64_t saved_length = sim_room_length(room_of(cluster, READER));
    set_stalled(cluster, 0, true);
    sim_user_insert(cluster, cluster->nodes[0], 0, 0, 5, 1);
    run(cluster, 3 * SECOND_US);
    if (sim_room_length(room_of(cluster, READER)) != saved_length)
        world_fail(&cluster->world, "the edit of a request is shown before it is saved");
}

const struct scenario unsaved_scenarios[] = {
    {"shown-to-a-writer", "an edit that a node has lost returns from any writer who saw it", 3, 3,
     shown_to_a_writer, expect_bound},
    {"shown-before-a-failed-commit", "it also returns from a writer who stays connected", 1, 3,
     shown_before_a_failed_commit, expect_bound},
    {"shown-to-a-reader", "it disappears if only a reader has it", 3, 3, shown_to_a_reader,
     expect_bound},
    {"reader-at-a-lagging-node", "a reader never gives up edits that were saved", 3, 3,
     reader_at_a_lagging_node, expect_bound},
    {"rejoined-before-saving", "no client takes JOINED or SYNC_POINT for an ack too early", 1, 3,
     rejoined_before_saving, expect_bound},
    {"typed-during-a-commit", "an ack covers only the edits of its batch", 3, 3,
     typed_during_a_commit, expect_bound},
    {"broadcast-but-not-saved", "after a failed commit, no entry's number is used again", 3, 3,
     broadcast_but_not_saved, expect_bound},
    {"missed-before-saving", "a node that misses a message does not wait for the sender's disk", 3,
     3, missed_before_saving, expect_bound},
    {"shown-by-other-nodes", "a node that only shows an edit does not count as a copy", 3, 3,
     shown_by_other_nodes, expect_bound},
    {"resent-before-saving", "a node does not ack an edit because it has seen it", 3, 3,
     resent_before_saving, expect_bound},
    {"requested-before-saving", "an edit over HTTP waits for the disk", 3, 3,
     requested_before_saving, expect_bound},
};
const size_t unsaved_scenario_count = sizeof(unsaved_scenarios) / sizeof(unsaved_scenarios[0]);
