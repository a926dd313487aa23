// SPDX-License-Identifier: MIT
// Communication between nodes: gossip, pull, incarnations, epochs.
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/hex.h"
#include "codec/peer_message.h"
#include "node/limits.h"
#include "node/state.h"
#include "node/sync/compare.h"
#include "rig.h"

TestSuite(cluster, .fini = rig_finish_all);

Test(cluster, an_edit_reaches_other_nodes_over_the_bus)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    rig_mesh(1000);
    rig_put(a, document, "text");
    rig_mesh(100);
    cr_assert(rig_shows(b, document, "text"));
    cr_assert_eq(node_metrics(b->node)->entries_received, 1);
    cr_assert(rig_agree(a, b, document));
}

/// Starts to add a file to `document`, without settling.
static void begin_upload(struct rig *rig, int filling, size_t size)
{
    uint8_t *bytes = memset(malloc(size), filling, size);
    uint8_t sum[HASH_SIZE], hex[2 * HASH_SIZE];
    struct hash hash;
    hash_init(&hash, HASH_SIZE);
    hash_update(&hash, bytes, size);
    hash_finish(&hash, sum, HASH_SIZE);
    hex_encode(hex, sum, HASH_SIZE);
    struct request_params put = {.endpoint = &endpoint_put_file,
                                 .document = rig_text(document),
                                 .file = {hex, sizeof(hex)},
                                 .body = {bytes, size}};
    rig_step(rig, &(struct node_event){
                      .kind = NODE_REQUEST, .request = {++rig->next_request}, .params = &put});
    free(bytes);
}

Test(cluster, the_bus_carries_whole_files_so_that_later_edits_need_no_pull)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    rig_put(a, document, "text");
    rig_mesh(2000);
    for (int i = 0; i < 4; i++)
        begin_upload(a, i, 2 * FILE_SLICE_BYTES);
    rig_settle(a);
    cr_assert_eq(a->response.status, 201, "%s", a->response.body);
    rig_put(a, "other", "a key");
    rig_wait(a, REMOTE_MS);
    rig_hear(b, a);
    rig_settle(b);
    cr_assert_eq(node_metrics(b->node)->gaps_detected, 0);
    cr_assert(rig_shows(b, "other", "a key"));
}

Test(cluster, a_page_of_feeds_has_many_bytes_but_a_limited_number_of_entries)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    rig_put(a, document, "text");
    rig_mesh(2000);
    const struct node_metrics *metrics = node_metrics(b->node);
    uint64_t pulls = metrics->pulls_sent;
    b->bus_fails = true;
    begin_upload(a, 'x', 1400000);
    rig_mesh(100);
    b->bus_fails = false;
    rig_mesh(2000);
    cr_assert_eq(metrics->pulls_sent - pulls, 2);

    pulls = metrics->pulls_sent;
    b->bus_fails = true;
    rig_put_many(a, "", PULL_RANGE_ENTRIES + 1, "x", "");
    rig_mesh(100);
    b->bus_fails = false;
    rig_mesh(2000);
    cr_assert_eq(metrics->pulls_sent - pulls, 2);
}

Test(cluster, one_edit_sent_to_two_separated_nodes_is_applied_once)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    char etag[64];
    rig_mesh(1000);
    rig_put(a, document, "to share");
    rig_put(b, "other", "so that the nodes do not know the same in the same order");
    strcpy(etag, a->response.etag);
    rig_mesh(200);
    cr_assert(rig_agree(a, b, document));
    rig_cut(a, b);
    struct request_params edit = {.endpoint = &endpoint_put_text,
                                  .document = rig_text(document),
                                  .body = rig_text("to be shared once"),
                                  .if_match = rig_text(etag),
                                  .agent = 7};
    rig_submit(a, &edit);
    cr_assert_eq(a->response.status, 200);
    rig_submit(b, &edit);
    cr_assert_eq(b->response.status, 200);
    cr_assert_str_eq(a->response.etag, b->response.etag);
    rig_put(b, document, "to be shared once, then edited");
    rig_mesh(20000);
    cr_assert(rig_shows(a, document, "to be shared once, then edited"));
    cr_assert(rig_agree(a, b, document));
    rig_submit(a, &edit);
    cr_assert_eq(a->response.status, 200);
    cr_assert(rig_shows(a, document, "to be shared once, then edited"));
}

Test(cluster, a_change_that_two_senders_retry_across_a_partition_is_there_once)
{
    for (int round = 0; round < 8; round++) {
        struct rig *rigs[] = {rig_start("a", NULL, NULL), rig_start("b", NULL, "a")};
        char base[sizeof(rigs[0]->response.version)];
        struct request_params edit = {.endpoint = &endpoint_put_text,
                                      .document = rig_text(document),
                                      .format = DOC_FORMAT_MARKDOWN,
                                      .rich = round & 1,
                                      .body = rig_text("On Friday.\n")};
        rig_mesh(1000);
        rig_submit(rigs[0], &edit);
        edit.base = rig_text(strcpy(base, rigs[0]->response.version));
        const char *texts[] = {"On Saturday.\n", "On Saturday.\n\nBring a **map**\n"};
        rig_mesh(1000);
        rigs[0]->parted[rigs[1]->index] = rigs[1]->parted[rigs[0]->index] = true;
        rig_cut(rigs[0], rigs[1]);
        for (int i = 0; i < 4; i++) { // each node gets its own sender first
            edit.agent = i == 0 || i == 3 ? 7 : 8;
            edit.body = rig_text(texts[round < 4 || edit.agent == 7U + (unsigned)round / 6]);
            rig_submit(rigs[i % 2], &edit);
            cr_assert_eq(rigs[i % 2]->response.status, 200);
            rig_mesh(round & 2 ? 10000 : 0);
        }
        rigs[0]->parted[rigs[1]->index] = rigs[1]->parted[rigs[0]->index] = false;
        rig_mesh(20000);
        cr_expect(
            rig_shows(rigs[0], document, round & 1 ? "\nOn Saturday.\nBring a map" : texts[1]),
            "%d: %s", round, rigs[0]->response.body);
        cr_expect(rig_agree(rigs[0], rigs[1], document));
        rig_finish_all();
    }
}

Test(cluster, entries_lost_on_the_bus_are_pulled)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    rig_mesh(1000);
    rig_put(a, document, "lost");
    for (uint32_t i = 0; i < a->bus.count; i++)
        a->bus.items[i].data[0] ^= 0xff; // nothing that anyone understands
    rig_mesh(100);
    rig_put(a, document, "lost and more");
    rig_mesh(1000);
    cr_assert_gt(node_metrics(b->node)->gaps_detected, 0);
    cr_assert_gt(node_metrics(b->node)->pulls_sent, 0);
    cr_assert(rig_shows(b, document, "lost and more"));
}

Test(cluster, a_pull_that_cannot_be_deferred_gets_an_empty_answer)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct weft_buffer bytes;
    const size_t half = DEFERRED_BYTES_MAX / 2;
    uint8_t *version = calloc(1, half);
    rig_begin_put(a, document, "not on the disk yet");
    weft_buffer_init(&bytes, NULL);
    struct pack_writer writer = pack_writer_begin(&bytes);
    peer_begin(&writer, &(struct peer_message){.type = PEER_PULL_DOCUMENT,
                                               .self = {.incarnation = 9},
                                               .document = rig_text(document),
                                               .version = {version, half},
                                               .bytes_max = 1000});
    cr_assert_eq(pack_writer_end(&writer), WEFT_OK);
    struct node_event asked = {
        .kind = NODE_PULL_REQUEST, .pull = {1}, .bytes = {bytes.data, bytes.size}};
    rig_step(a, &asked);
    cr_assert_eq(a->answers.count, 0, "it waits for the commit");
    asked.pull.value = 2;
    rig_step(a, &asked);
    cr_assert_eq(a->answers.count, 1);
    cr_assert_eq(a->answers.items[0].tag, 2);
    cr_assert_eq(a->answers.items[0].size, 0);
    rig_settle(a);
    cr_assert_eq(a->answers.count, 2);
    free(version);
    weft_buffer_finish(&bytes);
}

Test(cluster, a_node_can_restart_any_number_of_times)
{
#if defined(__SANITIZE_ADDRESS__)
    enum { STARTS = FEEDS_RETAINED + 200 };
#else
    enum { STARTS = 3000 };
#endif
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    rig_put(a, "common", "text");
    rig_mesh(1000);
    rig_cut(a, b);
    for (int i = 0; i < STARTS; i++) {
        char name[16];
        snprintf(name, sizeof(name), "doc-%d", i % 50);
        if (i % 3 > 0) // else the life is empty
            rig_put(a, name, i % 2 ? "text" : "another text");
        if (i == 1000) { // b holds a part, and goes away
            a->linked[b->index] = b->linked[a->index] = true;
            rig_mesh(2000);
            rig_cut(a, b);
            rig_mesh(100);
        }
        rig_restart(a);
        rig_wait(a, CATCHING_UP_MS); // until then it waits for b, and creates no documents
        cr_assert_leq(node_metrics(a->node)->feeds, FEEDS_RETAINED + 1);
    }
    struct rig *c = rig_start("c", NULL, "a");
    a->linked[b->index] = b->linked[a->index] = true;
    rig_mesh(8000);
    for (int i = 0; i < 50; i++) {
        char name[16];
        snprintf(name, sizeof(name), "doc-%d", i);
        cr_assert(rig_agree(a, b, name), "%s", name);
        cr_assert(rig_agree(a, c, name), "%s", name);
    }
    cr_assert_eq(node_metrics(b->node)->lag_entries, 0);
    cr_assert_eq(node_metrics(c->node)->lag_entries, 0);
    cr_assert_leq(node_metrics(b->node)->comparisons, 10);
    cr_assert_leq(node_metrics(c->node)->comparisons, 10);
    rig_put(a, "common", "text goes on");
    rig_put(b, "doc-1", "from b");
    rig_mesh(1000);
    cr_assert(rig_shows(c, "common", "text goes on"));
    cr_assert(rig_shows(a, "doc-1", "from b"));
}

#if !defined(__SANITIZE_ADDRESS__) // the test above takes the same paths
Test(cluster, feeds_of_a_node_that_restarts_often_are_retired)
{
    enum { STARTS = FEEDS_RETAINED + 200 };
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", &(struct node_limits){.journal_bytes_max = 1}, "a");
    for (int i = 0; i < STARTS; i++) {
        char name[16];
        snprintf(name, sizeof(name), "doc-%d", i % 100);
        while (node_unready(a->node))
            rig_mesh(50);
        rig_put(a, name, i % 200 < 100 ? "text" : "another text");
        rig_mesh(300);
        rig_restart(a);
    }
    rig_mesh(5000);
    cr_assert(rig_agree(a, b, "doc-7"));
    cr_assert_lt(node_metrics(b->node)->feeds, FEEDS_RETAINED);
}
#endif

Test(cluster, two_halves_merge)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    rig_put(a, document, "middle");
    rig_mesh(1000);
    rig_cut(a, b);
    rig_mesh(100);
    rig_put(a, document, "left middle");
    rig_put(b, document, "middle right");
    rig_put(a, "only a", "x");
    rig_mesh(500);
    cr_assert_not(rig_agree(a, b, document));
    a->linked[b->index] = b->linked[a->index] = true;
    rig_mesh(5000);
    cr_assert(rig_shows(a, document, "left middle right"));
    cr_assert(rig_shows(b, document, "left middle right"));
    cr_assert(rig_shows(b, "only a", "x"));
}

Test(cluster, the_greater_epoch_wins_and_the_other_is_kept)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    rig_put(a, document, "common");
    rig_mesh(1000);
    rig_cut(a, b);
    rig_mesh(100);
    rig_submit(a, &(struct request_params){.endpoint = &endpoint_delete_document,
                                           .document = rig_text(document)});
    rig_put(a, document, "anew");
    rig_put(b, document, "common, and more");
    a->linked[b->index] = b->linked[a->index] = true;
    rig_mesh(5000);
    cr_assert(rig_shows(b, document, "anew"));
    cr_assert(rig_agree(a, b, document));
    rig_submit(b, &(struct request_params){
                      .endpoint = &endpoint_get_copy,
                      .document = rig_text(document),
                      .epoch = rig_text("000000000000000000000000000000000000000000000000")});
    cr_assert_str_eq(b->response.body, "common, and more");
}

Test(cluster, clients_are_not_moved_back_when_the_commit_of_a_new_epoch_fails)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    rig_put(a, document, "text");
    rig_mesh(1000);
    rig_submit(a, &(struct request_params){.endpoint = &endpoint_delete_document,
                                           .document = rig_text(document)});
    rig_hear(b, a);
    sim_store_fail_next(b->store, WEFT_NO_MEMORY);
    rig_turn(b); // shown, and on its way to the disk
    rig_greet(b, 0, 0);
    rig_send(b, 0,
             &(struct wire_message){
                 .type = WIRE_JOIN, .ref = 1, .name = rig_text(document), .vector = rig_text("")});
    const struct wire_message *joined = rig_find(b, 0, WIRE_JOINED);
    cr_assert_not_null(joined);
    cr_assert_eq(joined->epoch.counter, 1);
    rig_settle(b);
    cr_assert_gt(node_metrics(b->node)->commits_failed, 0);
    const struct wire_message *closed = rig_find(b, 0, WIRE_ERROR);
    cr_assert_not_null(closed);
    cr_assert_eq(closed->code, WIRE_INTERNAL);
    cr_assert_eq(closed->number, WIRE_NONE);
    cr_assert_null(rig_find(b, 0, WIRE_NEW_EPOCH));
    rig_mesh(2000);
    rig_submit(b, &(struct request_params){.endpoint = &endpoint_get_text,
                                           .document = rig_text(document)});
    cr_assert_eq(b->response.status, 404, "it was pulled again");
}

Test(cluster, an_entry_from_a_peer_is_shown_after_the_edits_it_refers_to)
{
    // `author` typed "a" at b, then came to a with it; b's "ab" arrives while a's disk is busy.
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    struct author author;
    struct weft_doc *reader;
    struct weft_apply_result result;
    author_init(&author, document, 7);
    cr_assert_eq(weft_doc_create(&reader, &(struct weft_doc_options){0}), WEFT_OK);
    rig_mesh(1000);
    rig_greet(a, 0, 0);
    rig_greet(a, 1, 0);
    rig_greet(b, 0, 0);
    uint32_t at_a = rig_join(a, 0, document);
    rig_join(a, 1, document);
    uint32_t at_b = rig_join(b, 0, document);
    author_type(&author, b, 0, at_b, "a");
    rig_settle(b);
    rig_put(b, document, "ab");
    rig_wait(b, REMOTE_MS);
    rig_send(a, 0,
             &(struct wire_message){.type = WIRE_DELTA,
                                    .room = at_a,
                                    .number = 1,
                                    .deltas[0] = {author.delta.data, author.delta.size},
                                    .delta_count = 1});
    rig_turn(a);
    rig_hear(a, b);
    rig_settle(a);
    for (const struct wire_message *message; (message = rig_find(a, 1, 0)) != NULL;) {
        for (uint32_t i = 0; message->type == WIRE_NODE_DELTA && i < message->delta_count; i++) {
            cr_assert_eq(weft_doc_apply(&result, reader, WEFT_APPLY_STRICT, message->deltas[i].data,
                                        message->deltas[i].size),
                         WEFT_OK);
            cr_assert_eq(result.runs_missing, 0, "a delta came before what it names");
        }
    }
    cr_assert_eq(weft_doc_length(reader, WEFT_SCALARS), 2);
    weft_doc_destroy(reader);
    author_finish(&author);
}
