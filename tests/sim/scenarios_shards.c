// SPDX-License-Identifier: MIT
// Scripted simulations with shards; see scenarios.c.
#include <stdio.h>
#include <string.h>

#include "base/hash_slots.h"
#include "codec/store_record.h"
#include "node/metrics.h"

#include "script.h"
#include "shards.h"
#include "sim_disk.h"
#include "sim_http_user.h"

static void start_with_a_document(struct cluster *cluster)
{
    start_nodes(cluster);
    sim_user_create_document(cluster, cluster->nodes[0], 0);
    run(cluster, 2 * SECOND_US);
}

static void move_all(struct cluster *cluster, uint32_t slot, uint32_t shard)
{
    shards_move(cluster->nodes[slot], 0, SLOT_COUNT - 1, shard);
    run(cluster, 25 * SECOND_US);
}

static void expect_status(struct cluster *cluster, uint32_t slot, uint16_t wanted)
{
    uint16_t status = submit(cluster, slot,
                             &(struct request_params){.endpoint = &endpoint_get_text,
                                                      .document = cluster_document_name(0)});
    if (status != wanted)
        world_fail(&cluster->world, "n%u answers %u instead of %u", slot, status, wanted);
}

static bool has_record(struct cluster *cluster, uint32_t slot)
{
    struct store *store = sim_disk_port(cluster->nodes[slot]->disk);
    enum weft_status status =
        store->get(store, &(struct span){0}, STORE_DOCUMENTS, cluster_document_name(0));
    store->release(store);
    return status == WEFT_OK;
}

/// Fails unless all nodes of one shard have the document on their disks, and no others.
static void expect_only_at(struct cluster *cluster, uint32_t shard)
{
    for (uint32_t i = 0; i < cluster->node_count; i++)
        if (has_record(cluster, i) != (cluster->nodes[i]->shard == shard))
            world_fail(&cluster->world, "n%u %s the document", i,
                       has_record(cluster, i) ? "still has" : "lacks");
}

static void expect_only_at_b(struct cluster *cluster, const struct survey *survey)
{
    (void)survey;
    expect_only_at(cluster, 1);
}

static void restore(struct cluster *cluster, uint32_t slot)
{
    sim_node_crash(cluster->nodes[slot]);
    sim_node_restore(cluster->nodes[slot]);
    sim_node_start(cluster->nodes[slot]);
    run(cluster, 20 * SECOND_US);
}

/// Only n0 has the late edits: it restarts before it can announce them.
static void moved_with_a_recovery_copy(struct cluster *cluster)
{
    start_nodes(cluster);
    start_client(cluster, 0, 0);
    type(cluster, 0, 20);
    settle(cluster, 0, 1);
    sim_client_go_offline(cluster->clients[0], cluster->world.now_us + 6 * SECOND_US);
    type(cluster, 0, 20);
    sim_user_delete_document(cluster, cluster->nodes[2], 0);
    run(cluster, SECOND_US);
    sim_user_create_document(cluster, cluster->nodes[2], 0);
    run(cluster, SECOND_US);
    isolate(cluster, 0);
    run(cluster, 6 * SECOND_US);
    settle(cluster, 0, 1);
    sim_node_crash(cluster->nodes[0]);
    sim_node_start(cluster->nodes[0]);
    sim_network_heal(&cluster->network);
    run(cluster, 5 * SECOND_US);
    move_all(cluster, 2, 1);
}

/// The only running node of shard b gets the document, and then loses its disk.
static void moved_while_a_member_is_down(struct cluster *cluster)
{
    start_with_a_document(cluster);
    sim_node_crash(cluster->nodes[3]);
    move_all(cluster, 0, 1);
    if (!has_record(cluster, 1))
        world_fail(&cluster->world, "n1 has got nothing");
    expect_status(cluster, 0, 200);
    sim_node_crash(cluster->nodes[1]);
    sim_node_empty(cluster->nodes[1]);
}

/// n3 gets no offers, as if it had no room. It must not fetch the document from n1 instead.
static void moved_past_a_member(struct cluster *cluster)
{
    start_with_a_document(cluster);
    cluster->network.cut[0][3] = cluster->network.cut[2][3] = true;
    move_all(cluster, 0, 1);
    if (!has_record(cluster, 1) || has_record(cluster, 3))
        world_fail(&cluster->world, "only n1 should have got the document");
}

/// After the switch, n0 gets late edits from n4 and n6. Its pass with the first one stalls for two
/// minutes, and the second one needs another pass.
static void moved_after_a_stall(struct cluster *cluster)
{
    start_with_a_document(cluster);
    cluster->network.cut[0][3] = true; // so n0 keeps the document
    for (uint32_t i = 4; i <= 6; i += 2) {
        isolate(cluster, i);
        sim_user_insert(cluster, cluster->nodes[i], 0, 0, 5, 1);
    }
    move_all(cluster, 2, 1);
    cluster->network.cut[0][1] = true;
    for (uint32_t i = 4; i <= 6; i += 2) {
        cluster->network.cut[0][i] = cluster->network.cut[i][0] = false;
        run(cluster, 60 * SECOND_US);
    }
    sim_network_heal(&cluster->network);
    run(cluster, 25 * SECOND_US);
    expect_only_at(cluster, 1);
}

static void restarted_without_seeds(struct cluster *cluster)
{
    start_with_a_document(cluster);
    for (uint32_t i = 0; i < cluster->node_count; i++) {
        sim_node_crash(cluster->nodes[i]);
        cluster->nodes[i]->seed_count = 0; // so only the map can help
    }
    start_nodes(cluster);
    run(cluster, 20 * SECOND_US);
    move_all(cluster, 0, 1);
    expect_only_at(cluster, 1);
}

static void moved_off_a_full_disk(struct cluster *cluster)
{
    start_with_a_document(cluster);
    sim_disk_set_full(cluster->nodes[0]->disk, true);
    sim_user_insert(cluster, cluster->nodes[0], 0, 0, 5, 1);
    run(cluster, SECOND_US);
    move_all(cluster, 1, 1);
    expect_only_at(cluster, 1);
}

/// n0 is cut off, and accepts an edit after its shard has given the document away.
static void edited_after_a_move(struct cluster *cluster)
{
    start_with_a_document(cluster);
    isolate(cluster, 0);
    move_all(cluster, 2, 1);
    expect_status(cluster, 1, 200);
    sim_user_renew(cluster, cluster->nodes[1], 0);
    sim_user_insert(cluster, cluster->nodes[0], 0, 0, 5, 1);
    run(cluster, SECOND_US);
}

/// Shard b is backed up after the switch, while n0 keeps the move from ending.
static void restored_during_a_move(struct cluster *cluster)
{
    start_with_a_document(cluster);
    isolate(cluster, 0);
    move_all(cluster, 2, 1);
    sim_node_take_backup(cluster->nodes[1]);
    sim_network_heal(&cluster->network);
    simulation_agree(cluster, "the move");
    restore(cluster, 1);
    expect_status(cluster, 1, 200);
}

static void restored_from_before_a_move(struct cluster *cluster)
{
    start_with_a_document(cluster);
    sim_node_take_backup(cluster->nodes[1]);
    move_all(cluster, 0, 1);
    restore(cluster, 1);
    expect_status(cluster, 1, 503);
}

/// The backup has the document, and says that its node holds the slot.
static void restored_from_before_a_return(struct cluster *cluster)
{
    start_with_a_document(cluster);
    sim_node_take_backup(cluster->nodes[0]);
    move_all(cluster, 0, 1);
    sim_user_insert(cluster, cluster->nodes[1], 0, 0, 5, 1);
    move_all(cluster, 0, 0);
    restore(cluster, 0);
    expect_status(cluster, 0, 503);
}

/// n1 goes back to a time when it had nothing. The document has reached n3 outside any feed.
static void member_restored_from_before_a_move(struct cluster *cluster)
{
    start_with_a_document(cluster);
    sim_node_take_backup(cluster->nodes[1]);
    move_all(cluster, 0, 1);
    restore(cluster, 1);
    expect_status(cluster, 1, 200);
}

/// Shard a loses its disks during a move. n1 has got the slots and is down, and n3 has not.
static void lost_while_the_holder_is_down(struct cluster *cluster)
{
    start_with_a_document(cluster);
    cluster->network.cut[0][3] = cluster->network.cut[2][3] = true;
    move_all(cluster, 0, 1);
    sim_node_crash(cluster->nodes[1]);
    for (uint32_t i = 0; i <= 2; i += 2) {
        sim_node_crash(cluster->nodes[i]);
        sim_node_empty(cluster->nodes[i]);
        cluster->nodes[i]->seeds[cluster->nodes[i]->seed_count++] = 3;
    }
    sim_network_heal(&cluster->network);
    for (uint32_t i = 0; i <= 2; i += 2)
        sim_node_start(cluster->nodes[i]);
    run(cluster, 40 * SECOND_US);
    expect_status(cluster, 0, 503);
    if (node_metrics(cluster->nodes[0]->node)->slots_lost > 0)
        world_fail(&cluster->world, "n0 reports a loss, although n1 has the slots");
}

/// n1 has a document, but not the cluster's id, and reaches nobody after a restart.
static void restarted_without_the_id(struct cluster *cluster)
{
    start_with_a_document(cluster);
    move_all(cluster, 0, 1);
    sim_node_crash(cluster->nodes[1]);
    if (!sim_disk_damage(cluster->nodes[1]->disk, STORE_META, span_of_text(RECORD_META_CLUSTER)))
        world_fail(&cluster->world, "n1 has no id");
    isolate(cluster, 1);
    sim_node_start(cluster->nodes[1]);
    run(cluster, 30 * SECOND_US);
    if (!node_unready(cluster->nodes[1]->node))
        world_fail(&cluster->world, "n1 has started a cluster of its own");
}

const struct shard_scenario shard_scenarios[] = {
    {{"moved-with-a-recovery-copy", "a move takes along what only one node has in a recovery copy",
      7, 1, moved_with_a_recovery_copy, expect_recovery_copy},
     2},
    {{"moved-while-a-member-is-down",
      "the old shard keeps a document until all of the new one have it", 4, 0,
      moved_while_a_member_is_down, expect_only_at_b},
     2},
    {{"moved-past-a-member", "only its holder sends an incoming document, so it fills no disk", 4,
      0, moved_past_a_member, expect_only_at_b},
     2},
    {{"moved-after-a-stall", "a move goes on at once, however long it had to wait", 7, 0,
      moved_after_a_stall, expect_only_at_b},
     2},
    {{"moved-off-a-full-disk", "a full node gives documents away, and deletes them", 2, 0,
      moved_off_a_full_disk, expect_bound},
     2},
    {{"restarted-without-seeds", "shards find each other through the map", 3, 0,
      restarted_without_seeds, NULL},
     3},
    {{"edited-after-a-move", "a late edit follows its document, even into a recovery copy", 3, 0,
      edited_after_a_move, expect_only_at_b},
     2},
    {{"lost-while-the-holder-is-down", "slots that a stopped node has are not lost", 4, 0,
      lost_while_the_holder_is_down, expect_only_at_b},
     2},
    {{"restarted-without-the-id", "only the first shard chooses the cluster's id", 2, 0,
      restarted_without_the_id, expect_only_at_b},
     2},
    {{"restored-during-a-move", "a backup made after the switch has the documents", 3, 0,
      restored_during_a_move, expect_only_at_b},
     2},
    {{"restored-from-before-a-move", "a shard does not deny documents that its backup lacks", 2, 0,
      restored_from_before_a_move, NULL},
     2},
    {{"restored-from-before-a-return",
      "a backup does not pass for slots that have left and returned", 2, 0,
      restored_from_before_a_return, NULL},
     2},
    {{"member-restored-from-before-a-move", "a restored node gets moved documents from its members",
      4, 0, member_restored_from_before_a_move, expect_only_at_b},
     2},
};
const size_t shard_scenario_count = sizeof(shard_scenarios) / sizeof(shard_scenarios[0]);
