// SPDX-License-Identifier: MIT
// Streams: the changes of one document, which documents changed, and large texts.
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/limits.h"
#include "rig.h"

TestSuite(streams, .fini = rig_finish_all);

Test(streams, a_watcher_gets_changes_once_they_are_on_disk)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    rig_put(rig, document, "one");
    cr_assert_eq(rig_request(rig, &endpoint_watch_document, document, ""), 200);
    cr_assert_not_null(strstr(rig->response.body, "\"text\":\"one\""));
    struct request_id watch = {rig->next_request};
    rig_step(rig,
             &(struct node_event){.kind = NODE_REQUEST,
                                  .request = {++rig->next_request},
                                  .params = &(struct request_params){.endpoint = &endpoint_put_text,
                                                                     .document = rig_text(document),
                                                                     .body = rig_text("one two")}});
    rig_turn(rig);
    cr_assert_eq(rig->streamed.count, 0);
    rig_settle(rig);
    cr_assert_eq(rig->streamed.count, 1);
    rig->streamed.items[0].data[rig->streamed.items[0].size] = '\0';
    cr_assert_not_null(strstr((const char *)rig->streamed.items[0].data, "[3,0,\" two\"]"));
    rig_step(rig, &(struct node_event){.kind = NODE_REQUEST_CLOSED, .request = watch});
    cr_assert_eq(node_metrics(rig->node)->watchers, 0);
    rig_put(rig, document, "three");
    cr_assert_eq(rig->streamed.count, 1);
}

Test(streams, a_watcher_can_follow_the_edits_of_one_agent)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    rig_put(rig, document, "one");
    char etag[64];
    strcpy(etag, rig->response.etag);
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_watch_document,
                                             .document = rig_text(document),
                                             .agent = 7});
    cr_assert_not_null(strstr(rig->response.body, "\"text\":\"one\",\"next\":0}\n\n"));
    cr_assert_eq(rig_request(rig, &endpoint_watch_document, document, ""), 200);
    cr_assert_null(strstr(rig->response.body, "next"));
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_put_text,
                                             .document = rig_text(document),
                                             .body = rig_text("One"),
                                             .if_match = rig_text(etag),
                                             .agent = 7});
    cr_assert_eq(rig->response.status, 200);
    cr_assert_eq(rig->streamed.count, 2);
    int told = 0;
    for (int i = 0; i < 2; i++) {
        struct rig_bytes *piece = &rig->streamed.items[i];
        piece->data[piece->size] = '\0';
        cr_assert_not_null(strstr((const char *)piece->data, "}\n\n"));
        told += strstr((const char *)piece->data, "]],\"next\":2}\n\n") != NULL;
    }
    cr_assert_eq(told, 1, "only who asked");
}

/// Asks which documents changed. The place behind them is returned in `place_out`, if there is one.
static void expect_changes(struct rig *rig, const char *expected, char *place_out)
{
    char data[256];
    snprintf(data, sizeof data, "data: {\"documents\":[%s]}\n", expected);
    cr_assert_eq(rig->streamed.count, 1, "%u events for %s", rig->streamed.count, expected);
    char *event = (char *)rig->streamed.items[0].data;
    event[rig->streamed.items[0].size] = '\0';
    cr_assert_not_null(strstr(event, data), "%s instead of %s", event, data);
    if (place_out)
        cr_assert_eq(sscanf(strstr(event, "id: "), "id: %999s", place_out), 1);
    free(event);
    rig->streamed.count = 0;
}

static void follow(struct rig *rig, const char *since)
{
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_watch_changes,
                                             .since = rig_text(since)});
    cr_assert_eq(rig->response.status, 200, "%s", rig->response.body);
    rig_wait(rig, 100);
}

Test(streams, a_program_can_follow_changes_and_switch_nodes)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    char place[1000];
    rig_put(a, "zero", "0");
    rig_mesh(3000); // b has caught up
    rig_put(a, "one", "1");
    rig_put(a, "two", "2");
    follow(a, "");
    expect_changes(a, "\"one\",\"two\",\"zero\"", place);
    rig_put(a, "two", "22");
    rig_put(a, "two", "222");
    rig_wait(a, 300);
    cr_assert_eq(a->streamed.count, 0, "at most once a second");
    rig_wait(a, 800);
    expect_changes(a, "\"two\"", NULL);
    rig_wait(a, 3000);
    cr_assert_eq(a->streamed.count, 0, "nothing changed");

    rig_mesh(3000);
    follow(b, place); // which the other node gave; a little of what was told may come again
    expect_changes(b, "\"one\",\"two\",\"zero\"", place);
    rig_put(b, "three", "3");
    rig_restart(b);
    rig_wait(b, CATCHING_UP_MS);
    follow(b, place);
    expect_changes(b, "\"three\"", place);
    follow(b, "now");
    expect_changes(b, "", NULL);
    rig_submit(b, &(struct request_params){.endpoint = &endpoint_watch_changes,
                                           .since = rig_text("yesterday")});
    cr_assert_eq(b->response.status, 400);
}

/// What a follower has received.
struct received {
    uint32_t names;
    uint32_t resets;
    char id[1000];
};

/// Adds the events of one request to `received`.
static void count_events(struct received *received, const struct rig *rig, uint64_t request)
{
    for (uint32_t i = 0; i < rig->streamed.count; i++) {
        const struct rig_bytes *piece = &rig->streamed.items[i];
        char *event = (char *)piece->data;
        if (piece->tag != request)
            continue;
        event[piece->size] = '\0';
        for (const char *at = event; *at; at++)
            received->names += at[0] == '"' && at[1] == 'n';
        received->resets += strstr(event, "\"reset\":true") != NULL;
        if (strstr(event, "id: "))
            sscanf(strstr(event, "id: "), "id: %999s", received->id);
    }
}

Test(streams, all_followers_get_a_burst_of_changes_within_two_seconds)
{
    enum { followers = 150, documents = CHANGES_EVENT_NAMES + 50 };
    struct rig *rig = rig_start("a", NULL, NULL);
    uint64_t first = rig->next_request + 1;
    for (int i = 0; i < followers; i++)
        rig_submit(rig, &(struct request_params){.endpoint = &endpoint_watch_changes,
                                                 .since = rig_text("now")});
    rig_wait(rig, 100);
    rig_put_many(rig, "n", documents, "first", "");
    rig_put_many(rig, "n", documents, "second", "");
    for (int i = 0; i < 19; i++)
        rig_wait(rig, 100);
    for (uint64_t request = first; request < first + followers; request++) {
        struct received received = {0};
        count_events(&received, rig, request);
        cr_assert_eq(received.names, documents, "each one once, not %u", received.names);
    }
}

Test(streams, a_round_for_many_followers_is_spread_over_several_turns)
{
    enum { followers = 150 };
    struct rig *rig = rig_start("a", NULL, NULL);
    for (int i = 0; i < followers; i++)
        rig_submit(rig, &(struct request_params){.endpoint = &endpoint_watch_changes,
                                                 .since = rig_text("now")});
    for (int i = 0; i < 10; i++)
        rig_wait(rig, 100);
    rig_put_many(rig, "n", 1, "text", "");
    uint32_t end = rig->streamed.count + followers;
    for (uint32_t delay_ms = CHANGES_MS; rig->streamed.count < end;) {
        uint32_t before = rig->streamed.count;
        cr_assert_gt(delay_ms, 0, "the node asks for the next turn");
        rig_wait(rig, delay_ms);
        cr_assert_leq(rig->streamed.count - before, followers / 4);
        delay_ms = node_turn_delay_ms(rig->node);
    }
}

Test(streams, a_round_without_news_ends_even_if_it_takes_many_turns)
{
    enum { followers = 150 };
    struct rig *rig = rig_start("a", NULL, NULL);
    for (int i = 0; i < followers; i++)
        rig_submit(rig, &(struct request_params){.endpoint = &endpoint_watch_changes,
                                                 .since = rig_text("now")});
    for (int i = 0; i < 10; i++)
        rig_wait(rig, 100);
    rig->reading_ms = 1; // so a turn has time for only two followers
    rig_wait(rig, 100);
    cr_assert_gt(node_turn_delay_ms(rig->node), 0);
    for (int turns = 0; node_turn_delay_ms(rig->node) > 0; turns++) {
        cr_assert_leq(turns, followers, "each follower is looked at once");
        rig->now_ms += node_turn_delay_ms(rig->node);
        rig_step(rig, &(struct node_event){.kind = NODE_TURN});
    }
}

Test(streams, a_first_read_of_all_documents_can_be_resumed)
{
    enum { rest = 10 };
    struct rig *rig = rig_start("a", NULL, NULL);
    struct received first = {0};
    struct received second = {0};
    rig_put_many(rig, "n", CHANGES_EVENT_NAMES + rest, "text", "");
    rig->streams_full = true;
    follow(rig, "");
    count_events(&first, rig, rig->next_request);
    cr_assert_eq(first.names, CHANGES_EVENT_NAMES);
    rig_put(rig, "n0", "changed after it was named");
    rig->streams_full = false;
    rig_restart(rig);
    follow(rig, first.id);
    for (int i = 0; i < 15; i++)
        rig_wait(rig, 100);
    count_events(&second, rig, rig->next_request);
    cr_expect_eq(second.names, rest + 1);
    cr_expect_eq(second.resets, 0);
}

Test(streams, a_follower_misses_nothing_that_has_left_the_journal)
{
    enum { documents = CHANGES_SCAN_MAX + 100 };
    struct rig *rig = rig_start("a", &(struct node_limits){.journal_bytes_max = 8192}, NULL);
    struct received live = {0};
    struct received resumed = {0};
    rig_put(rig, "n-old", "text");
    follow(rig, "now");
    uint64_t request = rig->next_request;
    count_events(&resumed, rig, request);
    rig_put_many(rig, "n", documents, "text", "");
    for (int i = 0; i < 15; i++)
        rig_wait(rig, 100);
    count_events(&live, rig, request);
    cr_expect_eq(live.names, documents);
    rig_restart(rig);
    follow(rig, resumed.id);
    count_events(&resumed, rig, rig->next_request);
    cr_expect_eq(resumed.names, documents);
}

Test(streams, after_a_restore_followers_learn_that_documents_went_back)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    struct rig *backup = rig_start("b", NULL, NULL);
    struct received before = {0};
    struct received after = {0};
    rig_put(rig, "notes", "monday");
    rig_restart_on(backup, rig);
    rig_put(rig, "notes", "tuesday");
    rig_put(rig, "new", "tuesday");
    follow(rig, "");
    count_events(&before, rig, rig->next_request);
    follow(backup, before.id);
    count_events(&after, backup, backup->next_request);
    cr_expect_eq(after.resets, 1);
    cr_expect_eq(after.names, 1);
}

Test(streams, a_follower_waits_for_a_node_that_is_a_little_behind)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    struct received received = {0};
    rig_mesh(3000);
    rig_put(a, "notes", "text");
    follow(a, "");
    count_events(&received, a, a->next_request);
    follow(b, received.id);
    cr_expect_eq(b->streamed.count, 0);
    rig_mesh(7000);
    count_events(&received, b, b->next_request);
    cr_expect_gt(b->streamed.count, 0);
    cr_expect_eq(received.resets, 0);
}

// --------------------------------------------------------------------------------------- downloads

#define LARGE_BYTES (2U << 20)

/// Writes a large text, and asks for it with a reader that takes one piece at a time.
static struct request_id begin_download(struct rig *rig, const char *credential)
{
    static uint8_t text[LARGE_BYTES];
    struct request_params params = {.endpoint = &endpoint_put_text,
                                    .document = rig_text(document),
                                    .body = {text, sizeof text},
                                    .credential = rig_text(credential)};
    memset(text, 'x', sizeof text);
    rig_submit(rig, &params);
    rig->streams_full = true;
    params.endpoint = &endpoint_get_text;
    params.body = (struct span){0};
    rig_submit(rig, &params);
    cr_assert_eq(rig->response.status, 200);
    cr_assert_eq(rig->streamed.count, 1);
    return (struct request_id){rig->next_request};
}

/// Reads the rest.
/// @return the size of the whole answer, which must consist of the first text.
static size_t finish_download(struct rig *rig, struct request_id id)
{
    size_t size = 0;
    rig->streams_full = false;
    rig_step(rig, &(struct node_event){.kind = NODE_REQUEST_WRITABLE, .request = id});
    for (uint32_t i = 0; i < rig->streamed.count; i++) {
        const struct rig_bytes *piece = &rig->streamed.items[i];
        cr_assert_null(memchr(piece->data, 'y', piece->size));
        size += piece->size;
    }
    cr_assert_eq(rig->ended, id.value);
    cr_assert_eq(node_metrics(rig->node)->requests, 0);
    return size;
}

Test(streams, a_download_has_the_text_as_it_was_when_the_request_arrived)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    struct request_id id = begin_download(rig, "");
    rig_put(rig, document, "y");
    cr_assert_eq(finish_download(rig, id), LARGE_BYTES);
}

Test(streams, a_download_ends_early_if_its_document_is_erased)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    struct request_id id = begin_download(rig, "");
    cr_assert_lt(rig_request(rig, &endpoint_erase_document, document, ""), 300);
    cr_assert_eq(finish_download(rig, id), rig->streamed.items[0].size);
}

Test(streams, a_download_ends_early_if_its_reader_is_locked_out)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    struct request_id id = begin_download(rig, "17 write:*");
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_revoke,
                                             .who = rig_text("17"),
                                             .credential = rig_text("1 manage:*")});
    cr_assert_eq(rig->response.status, 200);
    cr_assert_eq(finish_download(rig, id), rig->streamed.items[0].size);
}

Test(streams, a_download_holds_nothing_once_its_reader_has_left)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    struct request_id id = begin_download(rig, "");
    rig_step(rig, &(struct node_event){.kind = NODE_REQUEST_CLOSED, .request = id});
    cr_assert_eq(node_metrics(rig->node)->requests, 0);
}
