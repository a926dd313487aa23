// SPDX-License-Identifier: MIT
// A node that joins or returns: what it says meanwhile, and what it fetches.
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/endpoints.h"
#include "node/limits.h"
#include "node/state.h"
#include "rig.h"

TestSuite(catch_up, .fini = rig_finish_all);

static const struct node_limits no_journal = {.journal_bytes_max = 1};

/// Lets a node drop its journal, so that others have to compare documents.
static void prune(struct rig *rig)
{
    for (int i = 0; i < 1000 && node_metrics(rig->node)->journal_entries > 0; i++)
        rig_wait(rig, 0);
}

static void put_notes(struct rig *rig, int count, const char *text)
{
    for (int i = 0; i < count; i++) {
        char name[24];
        snprintf(name, sizeof(name), "note-%04d", i);
        rig_put(rig, name, text);
    }
}

static void mesh_until_copying(struct rig *rig)
{
    for (int i = 0; i < 100 && rig->node->cluster.catch_up.stage != CATCH_UP_COPYING; i++)
        rig_mesh(50);
    cr_assert_eq(rig->node->cluster.catch_up.stage, CATCH_UP_COPYING);
}

static void partition(struct rig *a, struct rig *b, bool parted)
{
    a->parted[b->index] = b->parted[a->index] = parted;
    a->linked[b->index] = b->linked[a->index] = !parted;
}

static void assert_says_not_yet(struct rig *rig, const char *name)
{
    cr_assert_eq(node_unready(rig->node), NODE_UNREADY_CATCHING_UP);
    cr_assert_eq(rig_request(rig, &endpoint_get_text, name, ""), 503);
    cr_assert_not_null(strstr(rig->response.body, "\"behind\""), "%s", rig->response.body);
    cr_assert_eq(rig_request(rig, &endpoint_create_document, name, "again"), 503);
    cr_assert_eq(rig_request(rig, &endpoint_watch_document, name, ""), 503);
    cr_assert_eq(rig_request(rig, &endpoint_list_documents, "", ""), 503);
    cr_assert_eq(rig_request(rig, &endpoint_watch_changes, "", ""), 503);
    cr_assert_eq(rig_request(rig, &endpoint_list_copies, "", ""), 503);
}

// ----------------------------------------------------------------------------------------- joining

Test(catch_up, a_new_node_says_not_yet_until_it_has_everything)
{
    struct rig *a = rig_start("a", &no_journal, NULL);
    rig_put(a, document, "text");
    prune(a);
    struct rig *b = rig_start("b", NULL, "a");
    assert_says_not_yet(b, document); // it has not heard anybody
    mesh_until_copying(b);
    assert_says_not_yet(b, document);
    rig_greet(b, 0, 0);
    rig_send(b, 0, &(struct wire_message){.type = WIRE_JOIN, .ref = 1, .name = rig_text(document)});
    cr_assert_eq(rig_find(b, 0, WIRE_ERROR)->code, WIRE_BEHIND);
    rig_request(b, &endpoint_list_members, "", "");
    cr_assert_not_null(strstr(b->response.body, "\"catching_up\":{\"documents\":0"), "%s",
                       b->response.body);
    rig_mesh(2000);
    cr_assert_eq(node_unready(b->node), 0);
    cr_assert(rig_shows(b, document, "text"));
    cr_assert_eq(rig_request(b, &endpoint_get_text, "unknown", ""), 404);
}

Test(catch_up, neither_a_partition_nor_a_restart_ends_the_copying)
{
    struct rig *a = rig_start("a", NULL, NULL);
    char *text = calloc(1, 3 * PULL_RANGE_BYTES + 1);
    rig_put(a, "first", "text");
    rig_put(a, "long", memset(text, 'x', 3 * PULL_RANGE_BYTES));
    rig_put(a, document, "text");
    struct rig *b = rig_start("b", NULL, "a");
    while (node_metrics(b->node)->entries_received == 0)
        rig_mesh(50);
    partition(a, b, true);
    rig_mesh(2 * CATCHING_UP_MS);
    assert_says_not_yet(b, document);
    rig_restart(b);
    rig_mesh(2 * CATCHING_UP_MS);
    assert_says_not_yet(b, document);
    assert_says_not_yet(b, "long"); // only its beginning has arrived
    partition(a, b, false);
    rig_mesh(3000);
    cr_assert_eq(node_unready(b->node), 0);
    cr_assert(rig_agree(a, b, "long"));

    partition(a, b, true);
    rig_restart(b);
    rig_mesh(CATCHING_UP_MS + 100);
    cr_assert_eq(node_unready(b->node), 0,
                 "a node that has caught up once serves without the others");
    free(text);
}

Test(catch_up, a_returning_node_is_not_ready_while_a_page_is_on_its_way)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    rig_put(a, document, "old");
    rig_mesh(2000);
    for (int fails = 0; fails < 2; fails++) {
        partition(a, b, true);
        rig_put(a, document, fails ? "newer" : "new");
        rig_mesh(100);
        rig_restart(b);
        partition(a, b, false);
        b->pulls_wait = true;
        rig_mesh(3 * CATCHING_UP_MS);
        cr_assert_eq(node_unready(b->node), NODE_UNREADY_CATCHING_UP);

        partition(a, b, fails);
        b->pulls_wait = false;
        rig_mesh(2000);
        cr_assert_eq(node_unready(b->node), 0);
        cr_assert(rig_shows(b, document, "new"));
    }
}

Test(catch_up, a_returning_node_waits_for_slow_name_servers_but_not_forever)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    rig_put(a, document, "text");
    rig_mesh(2000);
    partition(a, b, true);
    rig_restart(b);
    for (int seconds = 0; seconds < 36; seconds++) {
        if (seconds <= 30)
            cr_assert_eq(node_unready(b->node), NODE_UNREADY_CATCHING_UP, "after %d s", seconds);
        rig_step(b, &(struct node_event){.kind = NODE_RESOLVING});
        rig_mesh(1000);
    }
    cr_assert_eq(node_unready(b->node), 0);
}

Test(catch_up, a_node_does_not_catch_up_from_one_that_is_copying)
{
    struct rig *a = rig_start("a", &no_journal, NULL);
    rig_put(a, document, "text");
    prune(a);
    struct rig *b = rig_start("b", NULL, "a");
    mesh_until_copying(b);
    partition(a, b, true);
    rig_mesh(MEMBERS_LOST_MS + 1000); // b no longer mentions a
    struct rig *c = rig_start("c", NULL, "b");
    rig_mesh(2 * CATCHING_UP_MS);
    assert_says_not_yet(c, document);

    // The operator declares the only complete node lost.
    rig_submit(b,
               &(struct request_params){.endpoint = &endpoint_forget_node, .node = rig_text("a")});
    rig_mesh(5000);
    cr_assert_eq(node_unready(b->node), 0);
    cr_assert_eq(node_unready(c->node), 0);
}

Test(catch_up, the_only_complete_node_cannot_leave_while_another_copies_from_it)
{
    struct rig *a = rig_start("a", &no_journal, NULL);
    rig_put(a, document, "text");
    prune(a);
    struct rig *b = rig_start("b", NULL, "a");
    mesh_until_copying(b);
    rig_mesh(50);
    cr_assert_eq(rig_request(a, &endpoint_leave_cluster, "", ""), 503);
    rig_mesh(2000);
    cr_assert_eq(rig_request(a, &endpoint_leave_cluster, "", ""), 200);
}

Test(catch_up, new_nodes_wait_however_long_their_cluster_takes_to_answer)
{
    struct rig *a = rig_start("a", NULL, NULL);
    rig_put(a, document, "text");
    struct rig *b = rig_start("b", NULL, "a");
    struct rig *c = rig_start("c", NULL, "b"); // it reaches somebody, but only a node that waits
    partition(a, b, true);
    for (int life = 0; life < 2; life++) {
        rig_mesh(3 * CATCHING_UP_MS);
        for (struct rig *rig = b; rig; rig = rig == b ? c : NULL) {
            assert_says_not_yet(rig, document);
            cr_assert_not_null(strstr(rig->response.body, "--join"), "%s", rig->response.body);
            cr_assert(node_metrics(rig->node)->alone);
            rig_sign_in(rig, 0, NULL);
            cr_assert_eq(rig->closed[0], WIRE_BEHIND);
        }
        b->seed = "a";
        rig_cut(b, c);
        rig_restart(b);
    }
    partition(a, b, false);
    rig_mesh(8000);
    cr_assert(rig_shows(b, document, "text") && rig_shows(c, document, "text"));
    cr_assert(node_unready(c->node) == 0 && !node_metrics(c->node)->alone);
}

Test(catch_up, new_nodes_start_a_cluster_once_all_that_they_name_have_answered)
{
    struct rig *own = rig_start("own", NULL, "own");
    struct rig *a = rig_start("a", NULL, "b");
    rig_mesh(3 * CATCHING_UP_MS);
    cr_assert_eq(node_unready(own->node), 0);
    assert_says_not_yet(a, document);
    struct rig *b = rig_start("b", NULL, "a");
    rig_mesh(1000);
    cr_assert(node_unready(a->node) == 0 && node_unready(b->node) == 0);
}

Test(catch_up, a_waiting_node_starts_a_cluster_when_it_is_restarted_without_join)
{
    struct rig *a = rig_start("a", NULL, "gone");
    struct rig *b = rig_start("b", NULL, "a");
    rig_mesh(3 * CATCHING_UP_MS);
    rig_cut(a, b);
    rig_restart(a);
    rig_mesh(2 * CATCHING_UP_MS);
    cr_assert(node_unready(a->node) == 0 && node_unready(b->node) == 0);
}

static void restart_with_join(struct rig *rig, const char *seed)
{
    rig_mesh(200);
    rig->seed = seed;
    rig_restart(rig);
}

Test(catch_up, nodes_that_ran_before_they_got_join_wait_for_their_cluster)
{
    struct rig *a = rig_start("a", NULL, NULL);
    rig_put(a, document, "text");
    struct rig *b = rig_start("b", NULL, NULL);
    struct rig *c = rig_start("c", NULL, NULL);
    partition(a, b, true);
    restart_with_join(b, "a");
    restart_with_join(c, "b");
    rig_mesh(3 * CATCHING_UP_MS);
    assert_says_not_yet(b, document);
    assert_says_not_yet(c, document);
    cr_assert(node_store_is_incomplete(b->node->store));

    partition(a, b, false);
    rig_mesh(8000);
    cr_assert(rig_shows(b, document, "text") && rig_shows(c, document, "text"));
    cr_assert_not(node_store_is_incomplete(b->node->store));
}

Test(catch_up, an_access_list_does_not_make_a_cluster_of_two_waiting_nodes)
{
    struct rig *b = rig_start_guarded("b", NULL);
    rig_submit(b, &(struct request_params){
                      .endpoint = &endpoint_revoke, .who = rig_text("17"), .trusted = true});
    cr_assert_eq(b->response.status, 200);
    restart_with_join(b, "a");
    struct rig *c = rig_start_guarded("c", "b");
    rig_mesh(3 * CATCHING_UP_MS);
    cr_assert(node_unready(b->node) && node_unready(c->node));
    cr_assert(!node_knows_rights(b->node) && !node_knows_rights(c->node));

    struct rig *a = rig_start_guarded("a", "b");
    rig_mesh(8000);
    cr_assert(!node_unready(a->node) && !node_unready(b->node) && !node_unready(c->node));
}

Test(catch_up, a_single_node_with_documents_is_ready_as_soon_as_its_join_answers)
{
    struct rig *a = rig_start("a", NULL, NULL);
    rig_put(a, document, "text");
    restart_with_join(a, "b");
    rig_mesh(3 * CATCHING_UP_MS);
    assert_says_not_yet(a, "unknown");
    cr_assert_not(node_store_is_incomplete(a->node->store), "its documents need backups");

    struct rig *b = rig_start("b", NULL, "a");
    rig_mesh(2000);
    cr_assert_eq(node_unready(a->node), 0);
    cr_assert(rig_shows(b, document, "text"));
}

Test(catch_up, the_node_from_which_all_others_copy_waits_for_no_regular_heartbeat)
{
    struct rig *a = rig_start("a", NULL, NULL);
    rig_put(a, document, "text");
    restart_with_join(a, "b");
    struct rig *b = rig_start("b", NULL, "a");
    struct rig *c = rig_start("c", NULL, "b");
    partition(a, b, true);
    partition(a, c, true);
    rig_mesh(1000);
    b->pulls_wait = c->pulls_wait = true;
    partition(a, b, false);
    mesh_until_copying(b);
    partition(a, c, false);
    rig_mesh(200);
    cr_assert_eq(node_unready(a->node), NODE_UNREADY_CATCHING_UP);
    b->pulls_wait = c->pulls_wait = false;
    rig_mesh(a->node->heartbeat_ms / 2);
    cr_assert_eq(node_unready(a->node), 0, "two failed probes would make a proxy drop its clients");
}

Test(catch_up, many_restarts_of_a_member_do_not_delay_a_later_start)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    rig_put(a, document, "text");
    rig_mesh(2000);
    for (int i = 0; i < 40; i++)
        rig_restart(b);
    rig_mesh(2000);
    rig_cut(a, b);
    rig_restart(a);
    rig_mesh(2000);
    cr_assert_eq(node_metrics(a->node)->peers, 1);
    cr_assert_eq(node_metrics(a->node)->lag_entries, 0);
    cr_assert_eq(node_unready(a->node), 0);
}

Test(catch_up, a_node_that_began_alone_copies_when_it_meets_its_cluster)
{
    struct rig *a = rig_start("a", &no_journal, NULL);
    rig_put(a, document, "text");
    prune(a);
    struct rig *b = rig_start("b", NULL, NULL);
    rig_put(b, "own", "text");
    rig_greet(b, 0, 0);
    rig_join(b, 0, document);
    partition(a, b, false);
    mesh_until_copying(b);
    cr_assert_eq(b->closed[0], WIRE_BEHIND, "its empty document must not stay synced");
    cr_assert_eq(node_unready(a->node), 0, "the older cluster keeps serving");
    assert_says_not_yet(b, document);
    rig_mesh(3000);
    cr_assert(rig_shows(b, document, "text"));
    cr_assert(rig_shows(a, "own", "text"));
}

Test(catch_up, a_document_that_the_source_cannot_read_is_not_denied)
{
    struct rig *a = rig_start("a", &no_journal, NULL);
    rig_put(a, document, "damaged");
    put_notes(a, 3, "whole");
    prune(a);
    rig_restart(a);
    cr_assert(sim_store_damage(a->store, STORE_SNAPSHOTS, rig_text(document)));
    struct rig *b = rig_start("b", NULL, "a");
    rig_mesh(6000);
    cr_assert_eq(node_unready(b->node), 0);
    cr_assert(rig_shows(b, "note-0002", "whole"));
    cr_assert_eq(rig_request(b, &endpoint_get_text, document, ""), 503);
}

Test(catch_up, a_failed_commit_while_copying_loses_no_document)
{
    for (int step = 0; step < 12; step++) {
        struct rig *a = rig_start("a", &no_journal, NULL);
        put_notes(a, 3, "text");
        rig_request(a, &endpoint_delete_document, "note-0000", "");
        prune(a);
        struct rig *b = rig_start("b", NULL, "a");
        rig_mesh(50 * (uint64_t)step);
        sim_store_fail_next(b->store, WEFT_NO_MEMORY);
        rig_mesh(6000);
        cr_assert(rig_shows(b, "note-0002", "text"), "step %d", step);
        rig_request(b, &endpoint_list_copies, "", "");
        cr_assert_not_null(strstr(b->response.body, "note-0000"), "step %d", step);
        rig_finish_all();
    }
}

Test(catch_up, documents_come_in_batches_and_do_not_stay_in_the_memory_of_the_source)
{
    enum { NOTES = 600 };
    struct rig *a = rig_start("a", &no_journal, NULL);
    put_notes(a, NOTES, "text");
    prune(a);
    rig_restart(a);
    struct rig *b = rig_start("b", NULL, "a");
    rig_mesh(2000);
    cr_assert_eq(node_unready(b->node), 0);
    cr_assert_eq(node_metrics(b->node)->documents_fetched, NOTES);
    cr_assert_lt(node_metrics(b->node)->pulls_sent, 12);
    cr_assert_eq(node_metrics(a->node)->documents_loaded, 0);
}

Test(catch_up, documents_that_both_sides_have_changed_are_searched_for_forks_in_batches)
{
    enum { NOTES = 600 };
    struct rig *a = rig_start("a", &no_journal, NULL);
    struct rig *b = rig_start("b", &no_journal, "a");
    put_notes(a, NOTES, "one two");
    rig_mesh(5000);
    partition(a, b, true);
    put_notes(a, NOTES, "A one two");
    put_notes(b, NOTES, "one two B");
    rig_mesh(5000);
    prune(a);
    prune(b);
    uint64_t before = node_metrics(a->node)->pulls_sent + node_metrics(b->node)->pulls_sent;
    partition(a, b, false);
    rig_mesh(10000);
    cr_assert_gt(node_metrics(a->node)->documents_fetched, 0, "the journals had the edits");
    cr_assert(rig_shows(a, "note-0599", "A one two B") && rig_shows(b, "note-0000", "A one two B"));
    cr_assert_lt(node_metrics(a->node)->pulls_sent + node_metrics(b->node)->pulls_sent - before,
                 60);
}

Test(catch_up, the_memory_limit_counts_most_of_what_small_documents_take)
{
    struct rig *a = rig_start("a", &no_journal, NULL);
    put_notes(a, 2000, "text");
    prune(a);
    struct rig *b = rig_start("b", NULL, "a");
    size_t before = b->memory.used;
    rig_mesh(4000);
    cr_assert_eq(node_metrics(b->node)->documents_loaded, 2000);
    uint64_t counted = node_metrics(b->node)->documents_bytes;
    cr_assert_lt(b->memory.used - before, counted + counted / 5, "%zu bytes, %llu counted",
                 b->memory.used - before, (unsigned long long)counted);
}

// --------------------------------------------------------------------------------------- returning

Test(catch_up, a_returning_node_serves_what_it_has_and_denies_nothing)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    rig_put(a, "old", "text");
    rig_mesh(2000);
    partition(a, b, true);
    rig_put(a, document, "new");
    rig_mesh(100);
    rig_restart(b);
    cr_assert(rig_shows(b, "old", "text"));
    assert_says_not_yet(b, document);
    partition(a, b, false);
    rig_mesh(1000);
    cr_assert(rig_shows(b, document, "new"));
}

/// Returns how many documents the first page lists when a node next compares with another.
static uint32_t count_compared(struct rig *rig, struct rig *other)
{
    struct peer_message request;
    for (int i = 0; i < 100; i++) {
        rig_mesh(50);
        for (uint32_t k = 0; k < rig->pulls.count; k++) {
            struct span bytes = {rig->pulls.items[k].data, rig->pulls.items[k].size};
            if (peer_decode(&request, bytes) || request.type != PEER_PULL_CHANGED)
                continue;
            struct peer_message page = rig_page(other, request);
            uint32_t count = page.digests.count;
            if (page.cursor.size > 0) { // the changes that are still in the journal
                request.cursor = page.cursor;
                count += rig_page(other, request).digests.count;
            }
            return count;
        }
    }
    cr_assert_fail("no comparison began");
    return 0;
}

Test(catch_up, a_returning_node_compares_only_what_changed)
{
    struct rig *a = rig_start("a", &no_journal, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    rig_mesh(1000);
    for (int i = 0; i < 20; i++) { // they arrive on the bus, so b never compares
        put_notes(a, i + 1, "text");
        rig_mesh(50);
    }
    rig_mesh(4000);
    cr_assert_eq(node_metrics(b->node)->comparisons, 0);
    partition(a, b, true);
    rig_put(a, document, "new");
    rig_mesh(100);
    prune(a);
    rig_restart(a);
    rig_restart(b);
    partition(a, b, false);
    cr_assert_eq(count_compared(b, a), 1);
    rig_mesh(2000);
    cr_assert(rig_shows(b, document, "new"));
}

Test(catch_up, a_checkpoint_from_a_heartbeat_ends_when_the_member_adopts_feeds)
{
    struct rig *a = rig_start("a", &no_journal, NULL);
    put_notes(a, 3, "text");
    prune(a);
    struct rig *b = rig_start("b", NULL, "a");
    rig_mesh(2000);
    rig_restart(b);
    struct peer_message all = rig_page(b, (struct peer_message){0});
    struct peer_message request = {.followed_incarnation = all.checkpoint_incarnation,
                                   .followed = all.checkpoint};
    cr_assert_eq(rig_page(b, request).digests.count, 3, "no feed named them when they arrived");
    rig_put(b, "note-0000", "more text");
    request.followed = rig_page(b, (struct peer_message){0}).checkpoint;
    cr_assert_eq(rig_page(b, request).digests.count, 0);
}

// --------------------------------------------------------------------------------- recovery copies

static void hand_in_late_edit(struct rig *rig, const char *text)
{
    struct author author;
    author_init(&author, document, 77);
    cr_assert_eq(weft_doc_insert(author.doc, WEFT_SCALARS, 0, (const uint8_t *)text, strlen(text)),
                 WEFT_OK);
    cr_assert_eq(weft_doc_delta_own(&author.delta, author.doc, 77, 0), WEFT_OK);
    rig_greet(rig, 0, 0);
    rig_send(rig, 0,
             &(struct wire_message){.type = WIRE_ORPHANS,
                                    .ref = 1,
                                    .name = rig_text(document),
                                    .deltas[0] = span_of_buffer(&author.delta),
                                    .delta_count = 1});
    rig_settle(rig);
    author_finish(&author);
}

Test(catch_up, a_new_node_has_the_recovery_copies_when_it_is_ready)
{
    struct rig *a = rig_start("a", &no_journal, NULL);
    rig_put(a, document, "deleted by mistake");
    rig_request(a, &endpoint_delete_document, document, "");
    hand_in_late_edit(a, "written offline");
    prune(a);
    struct rig *b = rig_start("b", NULL, "a");
    for (int i = 0; i < 100 && node_unready(b->node); i++)
        rig_mesh(50);
    cr_assert(rig_keeps(b, "deleted by mistake"));
    cr_assert(rig_keeps(b, "written offline"));
}

Test(catch_up, a_copy_that_a_new_node_made_itself_is_not_stored_twice)
{
    struct rig *a = rig_start("a", NULL, NULL);
    rig_put(a, document, "deleted");
    rig_request(a, &endpoint_delete_document, document, "");
    struct rig *b = rig_start("b", NULL, "a");
    rig_mesh(2000);
    rig_request(b, &endpoint_list_copies, "", "");
    cr_assert_not_null(strstr(b->response.body, "\"parts\":1,"), "%s", b->response.body);
}

Test(catch_up, a_returning_node_gets_the_copy_of_what_was_deleted_meanwhile)
{
    struct rig *a = rig_start("a", &no_journal, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    rig_put(a, document, "old");
    rig_mesh(2000);
    partition(a, b, true);
    rig_put(a, document, "old and new");
    rig_request(a, &endpoint_delete_document, document, "");
    rig_mesh(100);
    prune(a);
    partition(a, b, false);
    rig_mesh(3000);
    cr_assert(rig_keeps(b, "old and new"));
}

Test(catch_up, a_copy_is_fetched_again_if_the_epoch_of_its_document_was_unreadable)
{
    struct rig *a = rig_start("a", &no_journal, NULL);
    struct rig *b = rig_start("b", &no_journal, "a");
    rig_put(a, document, "old");
    rig_request(a, &endpoint_delete_document, document, "");
    rig_put(a, document, "new");
    rig_mesh(2000);
    prune(b);
    rig_restart(b);
    rig_mesh(30000);
    cr_assert(sim_store_damage(b->store, STORE_EPOCHS, rig_text(document)));
    hand_in_late_edit(a, "written offline");
    rig_mesh(30000);
    cr_assert(rig_keeps(b, "written offline"));
}

Test(catch_up, late_edits_reach_the_copies_of_other_nodes_unless_they_were_erased)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    struct rig *c = rig_start("c", NULL, "a");
    rig_put(a, document, "text");
    rig_request(a, &endpoint_delete_document, document, "");
    rig_mesh(3000);
    partition(a, c, true);
    partition(b, c, true);
    hand_in_late_edit(a, "secret");
    rig_mesh(2000);
    cr_assert(rig_keeps(b, "secret"));

    // c erases the document, and cannot tell a, which offers its copy.
    rig_put(c, document, "again");
    cr_assert_lt(rig_request(c, &endpoint_erase_document, document, ""), 300);
    rig_mesh(100);
    partition(a, c, false);
    for (int i = 0; i < 60; i++) {
        rig_mesh(50);
        cr_assert_not(rig_keeps(c, "secret"));
    }
}

Test(catch_up, late_edits_to_many_documents_reach_a_node_that_was_cut_off)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    rig_put(a, document, "text");
    rig_request(a, &endpoint_delete_document, document, "");
    rig_mesh(3000);
    partition(a, b, true);
    hand_in_late_edit(a, "first");
    put_notes(a, RECOVERY_NOTICES_MAX, "text");
    for (unsigned i = 0; i < RECOVERY_NOTICES_MAX; i++) {
        char name[24];
        snprintf(name, sizeof(name), "note-%04u", i);
        rig_request(a, &endpoint_delete_document, name, "");
        rig_send(a, 0,
                 &(struct wire_message){
                     .type = WIRE_ORPHANS, .name = rig_text(name), .deltas = {rig_text("late")}});
        rig_settle(a);
    }
    rig_mesh(20000);
    partition(a, b, false);
    rig_mesh(5000);
    cr_assert(rig_keeps(b, "first"));
}

Test(catch_up, a_new_node_dates_a_recovery_copy_from_the_deletion)
{
    char listed[sizeof(((struct rig *)NULL)->response.body)];
    struct rig *a = rig_start("a", NULL, NULL);
    rig_put(a, document, "text");
    rig_request(a, &endpoint_delete_document, document, "");
    rig_request(a, &endpoint_list_copies, "", "");
    strcpy(listed, a->response.body);
    struct rig *b = rig_start("b", NULL, "a");
    partition(a, b, true);
    rig_mesh(20000);
    partition(a, b, false);
    rig_mesh(3000);
    cr_assert_eq(rig_request(b, &endpoint_list_copies, "", ""), 200);
    cr_assert_str_eq(b->response.body, listed);
}

// ----------------------------------------------------------------------------------------- members

Test(catch_up, a_member_that_was_reinstalled_elsewhere_is_forgotten)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *old = rig_start("b", NULL, "a");
    struct rig *c = rig_start("c", NULL, "a");
    rig_mesh(2000);
    struct rig *new = rig_start("d", NULL, "a");
    strcpy(new->name, "b");
    new->seed = "a";
    rig_restart_on(new, NULL);
    partition(old, a, true);
    partition(old, c, true);
    partition(old, new, true);
    rig_mesh(8000);
    struct rig *running[] = {a, c, new};
    for (size_t i = 0; i < 3; i++) {
        cr_assert_eq(node_metrics(running[i]->node)->members, 2);
        rig_request(running[i], &endpoint_list_members, "", "");
        cr_assert_null(strstr(running[i]->response.body, "tcp://b:"), "%s",
                       running[i]->response.body);
    }
}

Test(catch_up, namesakes_that_took_each_other_for_replaced_meet_again)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *twins[] = {rig_start("b", NULL, "a"), rig_start("c", NULL, "a"), NULL};
    strcpy(twins[1]->name, "b");
    twins[1]->seed = "a";
    rig_restart_on(twins[1], NULL);
    rig_mesh(8000);
    partition(twins[0], twins[1], true);
    rig_mesh(4000);
    // In the rig, only a new dial connects them again.
    twins[0]->parted[twins[1]->index] = twins[1]->parted[twins[0]->index] = false;
    twins[2] = rig_start("d", NULL, "a");
    strcpy(twins[2]->name, "b");
    twins[2]->seed = "a";
    rig_restart_on(twins[2], NULL);
    rig_mesh(12000);
    cr_assert_eq(node_metrics(a->node)->peers, 3);
    cr_assert_eq(node_metrics(twins[0]->node)->peers, 3);
    cr_assert_eq(node_metrics(twins[1]->node)->peers, 3);
}
