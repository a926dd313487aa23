// SPDX-License-Identifier: MIT
// The journal: what survives, what is merged while the node runs, what happens without space.
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/limits.h"
#include "node/state.h"
#include "node/storage/replication_feeds.h"
#include "node/sync/pull.h"
#include "rig.h"

TestSuite(journal, .fini = rig_finish_all);

Test(journal, edits_acked_as_durable_survive_a_kill)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    rig_put(rig, document, "kept");
    cr_assert_str_eq(rig->response.durability, "durable");
    rig_step(rig,
             &(struct node_event){.kind = NODE_REQUEST,
                                  .request = {++rig->next_request},
                                  .params = &(struct request_params){.endpoint = &endpoint_put_text,
                                                                     .document = rig_text("other"),
                                                                     .body = rig_text("not yet")}});
    rig_turn(rig); // killed before that batch reaches the disk
    rig_restart(rig);
    cr_assert(rig_shows(rig, document, "kept"));
    cr_assert_not(rig_shows(rig, "other", "not yet"));
}

Test(journal, merging_while_running_keeps_it_short_and_loses_nothing)
{
    struct rig *rig = rig_start("a", &(struct node_limits){.journal_bytes_max = 4096}, NULL);
    char name[16];
    char text[64];
    for (int round = 0; round < 40; round++) {
        for (int d = 0; d < 8; d++) {
            snprintf(name, sizeof(name), "doc%d", d);
            snprintf(text, sizeof(text), "document %d as of round %d", d, round);
            rig_put(rig, name, text);
        }
    }
    for (int i = 0; i < 10; i++)
        rig_wait(rig, 100);
    cr_assert_gt(node_metrics(rig->node)->checkpoints, 0);
    cr_assert_gt(node_metrics(rig->node)->journal_removed, 200);
    cr_assert_leq(node_metrics(rig->node)->journal_bytes, 4096);
    cr_assert_eq(sim_store_count(rig->store, STORE_JOURNAL),
                 node_metrics(rig->node)->journal_entries);
    for (int restarted = 0; restarted < 2; restarted++) {
        for (int d = 0; d < 8; d++) {
            snprintf(name, sizeof(name), "doc%d", d);
            snprintf(text, sizeof(text), "document %d as of round 39", d);
            cr_assert(rig_shows(rig, name, text), "%s after %d restarts", name, restarted);
        }
        rig_restart(rig);
    }
}

Test(journal, one_group_merges_only_one_large_document)
{
    enum { documents = 4, size = 1 << 20 };
    struct rig *rig = rig_start("a", NULL, NULL);
    char *text = calloc(1, size + 1);
    char name[] = "0";
    cr_assert_not_null(text);
    memset(text, 'a', size);
    for (name[0] = '0'; name[0] < '0' + documents; name[0]++) { // all in one turn
        struct request_params put = {
            .endpoint = &endpoint_put_text, .document = rig_text(name), .body = rig_text(text)};
        rig_step(rig, &(struct node_event){
                          .kind = NODE_REQUEST, .request = {++rig->next_request}, .params = &put});
    }
    rig_settle(rig);
    cr_expect_eq(rig->response.count, documents);
    cr_expect_eq(node_metrics(rig->node)->checkpoints, 1);
    text[0] = 'b';
    rig_put(rig, "3", text); // the others follow with their next edit
    cr_expect_eq(node_metrics(rig->node)->checkpoints, 2);
    free(text);
}

Test(journal, a_large_text_is_not_rewritten_for_every_small_change)
{
    enum { text_size = 1 << 20, edit_size = 40 << 10, edits = 24 };
    struct rig *rig = rig_start("a", NULL, NULL);
    char *text = malloc(text_size + 1);
    cr_assert_not_null(text);
    memset(text, 'a', text_size);
    text[text_size] = '\0';
    rig_put(rig, document, text);
    rig_settle(rig);
    uint64_t before = node_metrics(rig->node)->checkpoints;
    for (int i = 0; i < edits; i++) { // 960 KiB of edits in all
        memset(text + i * edit_size, 'b' + i, edit_size);
        rig_put(rig, document, text);
        rig_settle(rig);
    }
    cr_expect_gt(node_metrics(rig->node)->checkpoints, before);
    cr_expect_leq(node_metrics(rig->node)->checkpoints - before, 2);
    free(text);
    struct request_params params = {.endpoint = &endpoint_get_digest,
                                    .document = rig_text(document)};
    char digest[sizeof(rig->response.body)];
    rig_submit(rig, &params);
    memcpy(digest, rig->response.body, sizeof(digest));
    rig_restart(rig);
    rig_submit(rig, &params);
    cr_expect_str_eq(rig->response.body, digest);
}

Test(journal, a_full_disk_still_serves_reads_and_recovers_automatically)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    struct author author;
    author_init(&author, document, 7);
    rig_greet(rig, 0, 0);
    uint32_t room = rig_join(rig, 0, document);
    author_type(&author, rig, 0, room, "kept");
    rig_settle(rig);
    sim_store_set_full(rig->store, true);
    author_type(&author, rig, 0, room, " lost");
    rig_settle(rig);
    const struct wire_message *error = rig_find(rig, 0, WIRE_ERROR);
    cr_assert_not_null(error);
    cr_assert_eq(error->code, WIRE_STORAGE_FULL);
    cr_assert_eq(error->number, 2);
    cr_assert(node_unready(rig->node) & NODE_UNREADY_SPACE);
    cr_assert(rig_shows(rig, document, "kept"));
    rig_put(rig, document, "more");
    cr_assert_eq(rig->response.status, 507);
    // What makes room is taken all the same.
    struct request_params params = {.endpoint = &endpoint_delete_document,
                                    .document = rig_text(document)};
    rig_submit(rig, &params);
    cr_assert_eq(rig->response.status, 200);
    cr_assert(rig_keeps(rig, "kept"));
    params.endpoint = &endpoint_remove_copy;
    params.epoch = rig_text("000000000000000000000000000000000000000000000000");
    rig_submit(rig, &params);
    cr_assert_eq(rig->response.status, 200);
    cr_assert_not(rig_keeps(rig, "kept"));
    rig_wait(rig, SPACE_PROBE_MS);
    sim_store_set_full(rig->store, false);
    rig_wait(rig, SPACE_PROBE_MS);
    cr_assert_eq(node_unready(rig->node) & NODE_UNREADY_SPACE, 0);
    rig_put(rig, document, "more");
    cr_assert_eq(rig->response.status, 201);
    rig_restart(rig);
    cr_assert(rig_shows(rig, document, "more"));
    author_finish(&author);
}

Test(journal, a_hanging_disk_is_reported_until_the_next_fast_write)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    struct request_params put = {
        .endpoint = &endpoint_put_text, .document = rig_text(document), .body = rig_text("slow")};
    rig_step(rig, &(struct node_event){
                      .kind = NODE_REQUEST, .request = {++rig->next_request}, .params = &put});
    rig_turn(rig);
    rig->now_ms += COMMIT_LATE_MS;
    rig_step(rig, &(struct node_event){.kind = NODE_TICK});
    cr_expect_eq(node_unready(rig->node), 0, "the tick may have come before the news");
    rig->now_ms += 100;
    rig_step(rig, &(struct node_event){.kind = NODE_TICK});
    cr_expect_eq(node_unready(rig->node), NODE_UNREADY_HANGING);
    cr_expect_eq(node_metrics(rig->node)->commit_age_ms, COMMIT_LATE_MS + 100);
    rig_settle(rig);
    cr_expect_eq(rig->response.status, 201);
    cr_expect_eq(node_unready(rig->node), NODE_UNREADY_HANGING, "the last write was a slow one");
    rig_wait(rig, 100);
    cr_expect_eq(node_unready(rig->node), 0);
    cr_expect_eq(node_metrics(rig->node)->commit_age_ms, 0);
}

Test(journal, a_failed_commit_is_rolled_back_and_subscribers_resync)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    struct author author;
    author_init(&author, document, 7);
    rig_greet(rig, 0, 0);
    rig_greet(rig, 1, 0);
    uint32_t room = rig_join(rig, 0, document);
    rig_join(rig, 1, document);
    author_type(&author, rig, 0, room, "text");
    sim_store_fail_next(rig->store, WEFT_NO_MEMORY);
    rig_settle(rig);
    cr_assert_not_null(rig_find(rig, 0, WIRE_ERROR));
    cr_assert_eq(rig_take(rig, 1)->type, WIRE_NODE_DELTA);
    cr_assert_eq(rig_take(rig, 1)->type, WIRE_RESYNC);
    cr_assert_not(rig_shows(rig, document, "text"));
    cr_assert_eq(node_metrics(rig->node)->commits_failed, 1);
    author_finish(&author);
}

Test(journal, a_failed_commit_leaves_the_count_of_entries_as_it_was)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    rig_put(rig, document, "kept");
    uint64_t count = rig->node->storage.journal_entries;
    sim_store_fail_next(rig->store, WEFT_LIMIT);
    cr_assert_eq(rig_request(rig, &endpoint_put_text, document, "refused"), 507);
    cr_assert_leq(rig->node->storage.journal_entries, count);
}

Test(journal, a_failed_commit_that_merged_and_pruned_loses_nothing)
{
    struct rig *rig = rig_start("a", &(struct node_limits){.journal_bytes_max = 1}, NULL);
    struct node_event event = {.kind = NODE_COMMITTED};
    struct request_params put = {
        .endpoint = &endpoint_put_text, .document = rig_text(document), .body = rig_text("kept")};
    rig_step(rig, &(struct node_event){
                      .kind = NODE_REQUEST, .request = {++rig->next_request}, .params = &put});
    rig_turn(rig);
    cr_assert(sim_store_sync(rig->store));
    cr_assert(sim_store_next(rig->store, &event.batch, &event.status));
    rig_step(rig, &event);
    cr_assert_eq(rig->response.status, 201);
    sim_store_fail_next(rig->store, WEFT_NO_MEMORY);
    rig_turn(rig);
    cr_assert_gt(node_metrics(rig->node)->journal_removed, 0, "nothing was pruned");
    rig_settle(rig);
    cr_assert_eq(node_metrics(rig->node)->commits_failed, 1);
    cr_assert(rig_shows(rig, document, "kept"));
    rig_put(rig, document, "kept, and more");
    for (int i = 0; i < 5; i++)
        rig_wait(rig, 100);
    rig_restart(rig);
    cr_assert(rig_shows(rig, document, "kept, and more"));
}

Test(journal, each_edit_of_a_failed_commit_is_reported_before_a_later_one_is_acked)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    struct author authors[3]; // one connection carries the edits of all
    rig_greet(rig, 0, 0);
    uint32_t room = rig_join(rig, 0, document);
    for (int i = 0; i < 3; i++)
        author_init(&authors[i], document, 7 + (uint64_t)i);
    for (uint32_t i = 0; i < 3; i++) {
        authors[i].number = i;
        if (i == 2) {
            sim_store_fail_next(rig->store, WEFT_NO_MEMORY);
            rig_settle(rig);
        }
        author_type(&authors[i], rig, 0, room, "x");
    }
    rig_settle(rig);
    bool named[4] = {false};
    for (const struct wire_message *message; (message = rig_find(rig, 0, 0)) != NULL;) {
        if (message->type == WIRE_ERROR && message->number < 4)
            named[message->number] = true;
        if (message->type == WIRE_ACK && message->level == 1)
            cr_assert_eq(message->number, 3);
    }
    cr_assert(named[1]);
    cr_assert(named[2], "an ack of 3 is cumulative");
    cr_assert_not(named[3]);
    for (int i = 0; i < 3; i++)
        author_finish(&authors[i]);
}

Test(journal, after_a_failed_sync_nothing_is_written_any_more)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    rig_put(rig, document, "kept");
    sim_store_fail_next(rig->store, WEFT_STORAGE);
    rig_put(rig, document, "lost");
    cr_assert_eq(rig->response.status, 500);
    cr_assert(node_unready(rig->node) & NODE_UNREADY_STORAGE);
    rig_put(rig, document, "lost too");
    cr_assert_eq(rig->response.status, 500);
    cr_assert(rig_shows(rig, document, "kept"));
}

Test(journal, idle_documents_are_evicted_and_reloaded)
{
    struct rig *rig = rig_start("a", &(struct node_limits){.documents_bytes_max = 1}, NULL);
    rig_put(rig, document, "text");
    rig_wait(rig, 100);
    rig_wait(rig, 100);
    cr_assert_eq(node_metrics(rig->node)->documents_loaded, 0);
    cr_assert_eq(node_metrics(rig->node)->documents_bytes, 0);
    cr_assert(rig_shows(rig, document, "text"));
}

Test(journal, lookups_of_missing_documents_hold_no_memory)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    rig_put(rig, "kept", "text"); // idle before the others, and not to be evicted
    uint64_t before = node_metrics(rig->node)->documents_loaded;
    for (int i = 0; i < 20; i++) {
        char name[16];
        snprintf(name, sizeof(name), "none %d", i);
        rig_submit(rig, &(struct request_params){.endpoint = &endpoint_get_digest,
                                                 .document = rig_text(name)});
        cr_assert_eq(rig->response.status, 404);
    }
    rig_wait(rig, 100);
    cr_assert_eq(node_metrics(rig->node)->documents_loaded, before);
}

Test(journal, an_edit_is_atomic_when_memory_runs_out)
{
    for (uint64_t after = 1; after < 60; after++) {
        struct rig *rig = rig_start("a", NULL, NULL);
        rig_put(rig, document, "kept");
        uint32_t answered = rig->response.count;
        rig->memory.fail_from = rig->memory.calls + after;
        rig_put(rig, document, "other");
        rig->memory.fail_from = UINT64_MAX;
        bool accepted = rig->response.count > answered && rig->response.status == 200;
        rig_settle(rig);
        bool kept = rig_shows(rig, document, "kept");
        cr_assert(kept || rig_shows(rig, document, "other"), "allocation %d", (int)after);
        cr_assert_not(kept && accepted, "allocation %d", (int)after);
        rig_restart(rig);
        cr_assert(rig_shows(rig, document, kept ? "kept" : "other"), "allocation %d", (int)after);
        rig_finish_all();
    }
}

Test(journal, every_edit_is_answered_even_when_memory_runs_out)
{
    // More than a batch has place for: the list of those to be answered grows.
    enum { EDITS = 20 };
    for (uint64_t after = 1; after < 120; after++) {
        struct rig *rig = rig_start("a", NULL, NULL);
        rig_put(rig, document, "kept");
        uint32_t answered = rig->response.count;
        rig->memory.fail_from = rig->memory.calls + after;
        for (int i = 0; i < EDITS; i++) {
            char text[16];
            snprintf(text, sizeof(text), "edit %d", i);
            rig_step(rig, &(struct node_event){
                              .kind = NODE_REQUEST,
                              .request = {++rig->next_request},
                              .params = &(struct request_params){.endpoint = &endpoint_put_text,
                                                                 .document = rig_text(document),
                                                                 .body = rig_text(text)}});
        }
        rig->memory.fail_from = UINT64_MAX;
        rig_settle(rig);
        cr_assert_eq(rig->response.count, answered + EDITS, "allocation %d", (int)after);
        rig_finish_all();
    }
}

/// Starts a PUT without waiting for its response.
static void begin_put(struct rig *rig, int number, const char *text)
{
    char name[16];
    snprintf(name, sizeof(name), "note-%d", number);
    struct request_params put = {
        .endpoint = &endpoint_put_text, .document = rig_text(name), .body = rig_text(text)};
    rig_step(rig, &(struct node_event){
                      .kind = NODE_REQUEST, .request = {++rig->next_request}, .params = &put});
}

Test(journal, its_limit_holds_during_an_import_because_writers_wait)
{
    enum { limit = 64 << 10, writers = 32, documents = 4000 };
    struct rig *rig = rig_start("a", &(struct node_limits){.journal_bytes_max = limit}, NULL);
    for (int sent = 0, turns = 0; rig->response.count < documents; turns++) {
        while (sent < documents && sent < (int)rig->response.count + writers)
            begin_put(rig, sent++, "one of many notes that a script imports");
        rig_turn(rig);
        cr_assert_leq(node_metrics(rig->node)->journal_bytes, limit);
        cr_assert_lt(turns, documents);
        rig_commit(rig);
        cr_assert_lt(rig->response.status, 300);
    }
    rig_restart(rig);
    cr_expect(rig_shows(rig, "note-0", "one of many notes that a script imports"));
}

Test(journal, a_feed_keeps_its_length_across_restarts_with_and_without_pruning)
{
    for (uint64_t limit = 1; limit <= LIMIT_JOURNAL_BYTES; limit *= LIMIT_JOURNAL_BYTES) {
        struct rig *rig = rig_start(limit == 1 ? "a" : "b",
                                    &(struct node_limits){.journal_bytes_max = limit}, NULL);
        rig_put_many(rig, "n", 3, "text", "");
        rig_wait(rig, 100);
        uint64_t prefix = rig->node->storage.feeds[0]->prefix;
        cr_assert_geq(prefix, 3);
        cr_assert_eq(sim_store_count(rig->store, STORE_JOURNAL) == 0, limit == 1);
        rig_restart(rig);
        cr_expect_eq(rig->node->storage.feeds[0]->continued_to, prefix);
    }
}

/// Makes an edit every `gap_ms` for two seconds.
/// @param after_ack Whether each edit also waits until the one before it is on disk.
/// @return The number of edits.
static uint32_t edit_for_two_seconds(struct rig *rig, int gap_ms, bool after_ack)
{
    uint32_t sent = 0;
    rig->node->commit_interval_ms = PACE_INTERVAL_MS;
    for (int ms = 0; ms < 2000; ms++, rig->now_ms++) {
        if (ms % gap_ms == 0 && (!after_ack || rig->response.count == sent))
            begin_put(rig, (int)sent++, "x");
        rig_settle(rig);
        cr_assert_leq(sent - rig->response.count, PACE_INTERVAL_MS / (unsigned)gap_ms);
        cr_assert_eq(node_turn_delay_ms(rig->node) > 0, rig->response.count < sent);
    }
    return sent;
}

Test(journal, a_busy_node_lets_edits_share_commits)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    uint32_t edits = edit_for_two_seconds(rig, 1, false);
    cr_expect_lt(node_metrics(rig->node)->commits, edits * 3 / 10);
}

Test(journal, a_quiet_node_commits_at_once)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    uint32_t edits = edit_for_two_seconds(rig, 10, false);
    cr_expect_geq(node_metrics(rig->node)->commits, edits);
}

Test(journal, a_writer_that_waits_for_each_ack_is_hardly_slowed_down)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    cr_expect_gt(edit_for_two_seconds(rig, 1, true), 1900);
}

/// Replaces a document with "1" to "20" during one commit. Each edit then takes all of a turn.
static struct rig *start_backlog(uint32_t commit_ms)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    for (int i = 0; i <= 20; i++) {
        char text[16];
        snprintf(text, sizeof(text), "%d", i);
        rig_begin_put(rig, document, text);
        rig_turn(rig);
    }
    rig->now_ms += commit_ms;
    rig->reading_ms = GATHER_RUN_MS / 2;
    cr_assert(rig_commit(rig));
    cr_assert_eq(rig->node->storage.gather.count, 19);
    return rig;
}

Test(journal, queued_edits_continue_in_later_turns_and_keep_their_order)
{
    struct rig *rig = start_backlog(3000);
    rig_begin_put(rig, document, "newest");
    for (uint32_t left = 20; left > 0; left--) {
        cr_assert_eq(rig->node->storage.gather.count, left);
        rig_turn(rig);
        cr_assert_gt(node_turn_delay_ms(rig->node), 0);
    }
    rig_turn(rig);
    cr_assert(rig_commit(rig));
    cr_assert_eq(rig->response.count, 22, "they have shared one commit");
    cr_assert(rig_shows(rig, document, "newest"));
}

Test(journal, a_fast_disk_does_not_wait_for_queued_edits)
{
    struct rig *rig = start_backlog(1);
    rig_turn(rig);
    cr_assert(rig_commit(rig));
    cr_assert_eq(rig->response.count, 2);
}

Test(journal, an_incarnation_that_begins_during_a_commit_is_stored_with_the_next)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    rig_begin_put(rig, document, "text");
    rig_turn(rig);
    cr_assert_not_null(rig->node->storage.inflight);
    pull_fence(rig->node);
    uint64_t incarnation = rig->node->storage.incarnation;
    cr_assert(rig_commit(rig));
    cr_expect(rig->node->storage.incarnation_due, "that batch was closed before the fence");
    rig_settle(rig);
    cr_expect_not(rig->node->storage.incarnation_due, "or no edit is broadcast before its commit");
    rig_restart(rig);
    cr_expect_eq(feeds_own(rig->node)->continues, incarnation);
}
