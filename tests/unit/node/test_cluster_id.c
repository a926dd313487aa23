// SPDX-License-Identifier: MIT
// The cluster id that clients receive, whichever node joins which.
#include <criterion/criterion.h>
#include <string.h>

#include "node/limits.h"
#include "rig.h"

TestSuite(cluster_id, .fini = rig_finish_all);

/// Says HELLO as a new client.
/// @return What it is told now; no ids: it has to wait.
static struct cluster_ids ask(struct rig *rig)
{
    rig_step(rig,
             &(struct node_event){.kind = NODE_CLIENT_CLOSED, .client = {0, rig->generation[0]}});
    while (rig_find(rig, 0, 0)) // what that one was told
        continue;
    rig_open(rig, 0);
    rig_send(rig, 0,
             &(struct wire_message){
                 .type = WIRE_HELLO, .version = WIRE_VERSION, .name = rig_text("rig")});
    const struct wire_message *hello = rig_find(rig, 0, WIRE_NODE_HELLO);
    return hello ? hello->cluster : (struct cluster_ids){0};
}

static void expect(struct rig *rig, const struct cluster_ids *ids)
{
    struct cluster_ids told = ask(rig);
    cr_assert(cluster_ids_equal(&told, ids), "%s tells %u ids, not these %u", rig->name, told.count,
              ids->count);
}

Test(cluster_id, a_lone_node_reports_its_id_at_once_and_keeps_it)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, NULL);
    const struct cluster_ids ids = ask(a);
    const struct cluster_ids others = ask(b);
    cr_assert_eq(ids.count, 1);
    cr_assert_not(cluster_ids_equal(&ids, &others), "each cluster has its own");
    rig_restart(a);
    expect(a, &ids);
    rig_put(a, document, "text");
    rig_restart(a);
    expect(a, &ids);
    rig_submit(a, &(struct request_params){.endpoint = &endpoint_list_members});
    cr_assert_eq(strncmp(a->response.body, "{\"cluster\":\"0000000f4240", 24), 0,
                 "it begins with the time at which it was drawn: %s", a->response.body);
}

Test(cluster_id, a_node_that_joins_with_an_empty_disk_waits_for_the_id_from_a_member)
{
    struct rig *a = rig_start("a", NULL, NULL);
    const struct cluster_ids ids = ask(a);
    rig_put(a, document, "text");
    for (int life = 0; life < 2; life++) {
        struct rig *b = life == 0 ? rig_start("b", NULL, "a") : NULL;
        if (life == 1) { // it lost its disk
            b = rig_start("c", NULL, "a");
            rig_mesh(1000);
            b->seed = "a";
            rig_restart_on(b, NULL);
        }
        cr_assert_eq(ask(b).count, 0, "it does not know yet");
        rig_wait(b, 1000);
        cr_assert_null(rig_find(b, 0, WIRE_NODE_HELLO));
        rig_mesh(200);
        const struct wire_message *hello = rig_find(b, 0, WIRE_NODE_HELLO);
        cr_assert_not_null(hello, "it knows, and who waited is answered");
        cr_assert(cluster_ids_equal(&hello->cluster, &ids));
        rig_mesh(2000); // it copies the document
        rig_join(b, 0, document);
    }
    expect(a, &ids);
}

Test(cluster_id, a_new_node_that_reaches_nobody_does_not_make_up_an_id)
{
    struct rig *b = rig_start("b", NULL, "a");
    rig_wait(b, 2 * CLUSTER_WAIT_MS);
    cr_assert_eq(ask(b).count, 0);
    struct rig *a = rig_start("a", NULL, NULL);
    const struct cluster_ids ids = ask(a);
    cr_assert_eq(ids.count, 1);
    rig_mesh(8000);
    expect(a, &ids);
    expect(b, &ids);
}

Test(cluster_id, nodes_that_start_together_agree_on_an_id_at_once)
{
    struct rig *a = rig_start("a", NULL, "b");
    struct rig *b = rig_start("b", NULL, "c");
    struct rig *c = rig_start("c", NULL, "a");
    rig_mesh(500);
    const struct cluster_ids ids = ask(a);
    cr_assert_eq(ids.count, 1);
    expect(b, &ids);
    expect(c, &ids);
    rig_mesh(3000);
    expect(c, &ids);
    rig_restart(a); // without documents or anybody who answers
    memset(b->linked, 0, sizeof(b->linked));
    memset(c->linked, 0, sizeof(c->linked));
    rig_wait(a, CLUSTER_WAIT_MS);
    expect(a, &ids);
}

Test(cluster_id, a_node_that_joins_through_another_new_node_waits_for_the_cluster_id)
{
    struct rig *a = rig_start("a", NULL, NULL);
    const struct cluster_ids ids = ask(a);
    a->gossip[0] = '-'; // not reached yet
    struct rig *b = rig_start("b", NULL, "a");
    struct rig *c = rig_start("c", NULL, "b");
    rig_mesh(1000);
    cr_assert_eq(ask(b).count, 0);
    cr_assert_eq(ask(c).count, 0);
    a->gossip[0] = 't';
    rig_restart(a);
    b->linked[a->index] = a->linked[b->index] = true;
    rig_mesh(1500);
    expect(b, &ids);
    expect(c, &ids);
}

/// Two clusters, each with a document and a second node, of which the first ones meet.
static struct cluster_ids join_clusters(struct rig *all[4])
{
    all[0] = rig_start("a", NULL, NULL);
    all[1] = rig_start("b", NULL, "a");
    all[2] = rig_start("c", NULL, NULL);
    all[3] = rig_start("d", NULL, "c");
    rig_mesh(1000);
    rig_put(all[0], document, "one");
    rig_put(all[2], "other", "two");
    rig_mesh(1000);
    struct cluster_ids both = ask(all[0]);
    const struct cluster_ids other = ask(all[3]);
    cr_assert_eq(both.count, 1);
    cr_assert_eq(other.count, 1);
    cr_assert(cluster_ids_merge(&both, &other));
    all[2]->seed = "a";
    rig_restart(all[2]);
    return both;
}

Test(cluster_id, merged_clusters_keep_the_older_id_and_make_the_other_an_alias)
{
    struct rig *all[4];
    const struct cluster_ids both = join_clusters(all);
    rig_mesh(2000);
    for (int i = 0; i < 4; i++)
        expect(all[i], &both);
    for (int i = 0; i < 4; i++) {
        rig_restart(all[i]);
        expect(all[i], &both);
    }
}

Test(cluster_id, clients_get_the_id_once_all_members_know_it)
{
    struct rig *all[4];
    const struct cluster_ids both = join_clusters(all);
    for (int passed = 0, told = 0; told < 4; passed += 50) {
        rig_mesh(50);
        told = 0;
        for (int i = 0; i < 4; i++) {
            struct cluster_ids ids = ask(all[i]);
            told += cluster_ids_equal(&ids, &both);
        }
        for (int i = 0; i < 4 && told > 0; i++) {
            rig_submit(all[i], &(struct request_params){.endpoint = &endpoint_list_members});
            cr_assert_null(strstr(all[i]->response.body, "\"aliases\":[]"),
                           "%s does not know what another one told", all[i]->name);
        }
        cr_assert_lt(passed, 2000);
    }
}

Test(cluster_id, the_id_sent_to_clients_is_on_disk_even_after_a_failed_commit)
{
    struct rig *a = rig_start("a", NULL, NULL);
    rig_put(a, document, "text");
    struct rig *b = rig_start("b", NULL, "a");
    sim_store_fail_next(b->store, WEFT_NO_MEMORY);
    rig_mesh(1000);
    const struct cluster_ids ids = ask(a);
    expect(b, &ids);
    rig_restart(b);
    expect(b, &ids);
}

Test(cluster_id, a_copy_started_as_a_new_cluster_gets_a_new_id_only_once)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    rig_mesh(1000);
    rig_put(a, document, "text");
    const struct cluster_ids production = ask(a);
    struct rig *staging = rig_start("c", NULL, NULL);
    rig_restart_on(staging, a);
    expect(staging, &production);
    staging->new_cluster = true;
    rig_restart_on(staging, a);
    const struct cluster_ids own = ask(staging);
    cr_assert_eq(own.count, 1);
    cr_assert_not(cluster_ids_equal(&own, &production));
    rig_mesh(8000);
    cr_assert_not(staging->linked[a->index] || staging->linked[b->index], "it stays by itself");
    rig_restart(staging); // the option is still there
    expect(staging, &own);
    rig_restart_on(staging, staging); // a backup of it, elsewhere
    const struct cluster_ids next = ask(staging);
    cr_assert_eq(next.count, 1);
    cr_assert_not(cluster_ids_equal(&next, &own));
    cr_assert(rig_shows(staging, document, "text"));
}

Test(cluster_id, a_new_node_is_ready_only_when_it_would_get_ready_again_on_its_own)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    const struct cluster_ids ids = ask(a);
    for (int step = 0; node_unready(b->node); step++) {
        cr_assert_lt(step, 100, "it does not get ready");
        rig_mesh(50);
        rig_turn(b); // what this turn stores is not on the disk yet
    }
    rig_restart(b);
    for (int i = 0; i < 4; i++)
        rig_wait(b, CLUSTER_WAIT_MS);
    cr_assert_eq(node_unready(b->node), 0);
    expect(b, &ids);
}
