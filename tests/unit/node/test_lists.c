// SPDX-License-Identifier: MIT
// Lists of documents: their order, their pages, and what they say about each document.
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "codec/store_record.h"
#include "node/limits.h"
#include "node/state.h"
#include "rig_access.h"

TestSuite(lists, .fini = rig_finish_all);

static void put_as(struct rig *rig, const char *name, const char *text, const char *author)
{
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_put_text,
                                             .document = rig_text(name),
                                             .body = rig_text(text),
                                             .display_name = rig_text(author)});
    cr_assert_lt(rig->response.status, 300);
}

/// The names that a list has, page after page, and whether each page is as long as it may be.
static const char *names(struct rig *rig, struct request_params params)
{
    static char found[512];
    char after[128] = "";
    found[0] = '\0';
    params.endpoint = &endpoint_list_documents;
    params.sort = SORT_BY_CHANGE;
    for (int page = 0; page < 100; page++) {
        params.after = rig_text(after);
        rig_submit(rig, &params);
        cr_assert_eq(rig->response.status, 200, "%s", rig->response.body);
        for (const char *at = rig->response.body; (at = strstr(at, "{\"name\":\"")); at++)
            sscanf(at + 9, "%63[^\"]", strcat(found, " ") + strlen(found));
        const char *next = strstr(rig->response.body, "\"next\":\"");
        if (!next)
            return found;
        sscanf(next + 8, "%127[^\"]", after);
    }
    return "too many pages";
}

static bool says(struct rig *rig, const char *name, const char *what)
{
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_list_documents,
                                             .prefix = rig_text(name),
                                             .limit = 1});
    return strstr(rig->response.body, what) != NULL;
}

static struct rig *start_with_three(void)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    put_as(rig, "Plan", "# Plan\r\n\r\n  Freeze on the 4th.\r\nThen wait.", "Ben");
    rig_wait(rig, 2000);
    put_as(rig, "Minutes", "Übung macht den Meister", "Ada");
    rig_wait(rig, 2000);
    put_as(rig, "Old", "x", "Eve");
    rig_wait(rig, 2000);
    return rig;
}

Test(lists, recently_changed_documents_come_first_with_author_and_first_line)
{
    struct rig *rig = start_with_three();
    const struct request_params all = {.limit = 2};
    cr_expect_str_eq(names(rig, all), " Old Minutes Plan");
    for (int life = 0; life < 2; life++) {
        put_as(rig, "Plan", life ? "Freeze later." : "Freeze on the 5th.", "Ada");
        cr_expect_str_eq(names(rig, all), " Plan Old Minutes");
        cr_expect(says(rig, "Plan", ",\"changed_by\":\"Ada\",\"first_line\":\"Freeze "));
        cr_expect(says(rig, "Old", ",\"changed_by\":\"Eve\",\"first_line\":\"x\"}"));
        rig_submit(rig, &(struct request_params){.endpoint = &endpoint_delete_document,
                                                 .document = rig_text("Old")});
        rig_wait(rig, 2000);
        cr_expect_str_eq(names(rig, all), " Plan Minutes");
        rig_restart(rig);
        cr_expect_str_eq(names(rig, all), " Plan Minutes");
        put_as(rig, "Old", "x", "Eve");
        rig_wait(rig, 2000);
    }
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_list_documents,
                                             .sort = SORT_BY_CHANGE,
                                             .after = rig_text("Plan")});
    cr_expect_eq(rig->response.status, 400);
}

Test(lists, documents_that_changed_in_the_same_second_are_in_order)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    put_as(rig, "a", "x", "Ada");
    rig_wait(rig, 10);
    put_as(rig, "b", "x", "Ada");
    cr_expect_str_eq(names(rig, (struct request_params){0}), " b a");
    rig_wait(rig, 10);
    put_as(rig, "a", "y", "Ada");
    rig_wait(rig, 5000);
    cr_expect_str_eq(names(rig, (struct request_params){0}), " a b");
}

Test(lists, the_first_line_shown_does_not_just_repeat_the_name)
{
    struct rig *rig = start_with_three();
    cr_expect(says(rig, "Plan", "\"first_line\":\"Freeze on the 4th.\""));
    char text[SUMMARY_LINE_CHARACTERS + 2] = "";
    memset(text, 'a', sizeof text - 1);
    put_as(rig, "Plan", text, "Ben");
    text[SUMMARY_LINE_CHARACTERS] = '"';
    cr_expect(says(rig, "Plan", text));
    put_as(rig, "Plan", "\n---\ntags: a\n---\n# Plan\nBoots", "Ben");
    cr_expect(says(rig, "Plan", "\"first_line\":\"Boots\""));
    put_as(rig, "Plan", "\n \n# Plan", "Ben");
    cr_expect_not(says(rig, "Plan", "first_line"));
}

Test(lists, searching_names_and_first_lines_ignores_case)
{
    static const struct {
        const char *search, *names;
    } searches[] = {{"pLAN", " Plan"}, {"üBUNG", " Minutes"},  {"4TH", " Plan"},
                    {"nothing", ""},   {"N", " Minutes Plan"}, {"", " Old Minutes Plan"},
                    {"then wait", ""}};
    struct rig *rig = start_with_three();
    for (size_t i = 0; i < sizeof searches / sizeof *searches; i++)
        cr_expect_str_eq(
            names(rig, (struct request_params){.search = rig_text(searches[i].search)}),
            searches[i].names, "%s", searches[i].search);
    cr_expect_str_eq(names(rig, (struct request_params){.prefix = rig_text("M")}), " Minutes");
}

Test(lists, titles_trash_kinds_and_open_comments_come_from_the_catalog)
{
    struct rig *rig = start_with_three();
    const char *comment = "{\"from\":0,\"to\":1,\"body\":\"Why?\"}";
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_put_text,
                                             .document = rig_text("Rich"),
                                             .body = rig_text("**bold**"),
                                             .format = DOC_FORMAT_MARKDOWN,
                                             .rich = true});
    cr_assert_eq(rig_request(rig, &endpoint_patch_data, "Minutes", "{\"title\":7}"), 200);
    rig_wait(rig, 10);
    cr_assert_eq(rig_request(rig, &endpoint_add_comment, "Plan", comment), 201);
    cr_assert_eq(rig_request(rig, &endpoint_add_comment, "Plan", comment), 201);
    cr_assert_eq(rig_request(rig, &endpoint_patch_data, "Plan",
                             "{\"title\":\" A \\\"Budget\\\"\",\"trashed\":true}"),
                 200);
    for (int life = 0; life < 2; life++) { // first from the rooms, then from the catalog
        cr_expect(says(rig, "Plan",
                       "\"kind\":\"plain\",\"title\":\"A \\\"Budget\\\"\",\"trashed\":true,"
                       "\"comments\":2,"),
                  "%s", rig->response.body);
        cr_expect(says(rig, "Rich", "\"kind\":\"rich\""));
        cr_expect_not(says(rig, "Minutes", "title"));
        cr_expect_str_eq(names(rig, (struct request_params){.trashed = FILTER_WITH}), " Plan");
        cr_expect_str_eq(names(rig, (struct request_params){.trashed = FILTER_WITHOUT}),
                         " Minutes Rich Old");
        cr_expect_str_eq(names(rig, (struct request_params){.search = rig_text("budg")}), " Plan");
        rig_wait(rig, 2000);
        rig_restart(rig);
    }
    cr_expect_eq(rig->node->rooms.count, 0, "no document was loaded");
}

Test(lists, a_document_stays_in_the_trash_while_the_catalog_is_written)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    rig_put(rig, "Plan", "text");
    cr_assert_eq(rig_request(rig, &endpoint_patch_data, "Plan", "{\"trashed\":true}"), 200);

    rig->now_ms += ROOM_QUIET_MS + 1;
    rig_step(rig, &(struct node_event){.kind = NODE_TICK});
    rig_turn(rig); // its batch has not reached the disk yet
    cr_expect(says(rig, "Plan", "\"trashed\":true"), "%s", rig->response.body);
}

/// Makes a directory what version 0.1 would have left.
static bool make_old(void *context, struct span name, struct span value)
{
    struct store *store = context;
    struct record_document record;
    struct weft_buffer old;
    weft_buffer_init(&old, NULL);
    cr_assert_eq(record_document_decode(&record, value), WEFT_OK);
    struct record_key place = record_key_recent(record.wall_ms, name);
    record.listed = false;
    cr_assert_eq(record_document_encode(&old, &record), WEFT_OK);
    cr_assert_eq(store->put(store, STORE_DOCUMENTS, name, span_of_buffer(&old)), WEFT_OK);
    cr_assert_eq(store->remove(store, STORE_RECENT, record_key_span(&place)), WEFT_OK);
    weft_buffer_finish(&old);
    return true;
}

Test(lists, documents_from_an_older_release_are_added_after_startup)
{
    struct rig *rig = start_with_three();
    struct store *store = sim_store_port(rig->store);
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_delete_document,
                                             .document = rig_text("Old")});
    rig_wait(rig, 2000);
    cr_assert_eq(store->scan(store, STORE_DOCUMENTS, (struct span){0}, make_old, store), WEFT_OK);
    store->commit(store);
    cr_assert(sim_store_sync(rig->store));
    rig_restart(rig);
    cr_assert_eq(sim_store_count(rig->store, STORE_RECENT), 0);
    for (int i = 0; i < 5; i++)
        rig_wait(rig, 100);
    cr_expect_str_eq(names(rig, (struct request_params){0}), " Minutes Plan");
    cr_expect(says(rig, "Plan", ",\"changed_by\":\"Ben\",\"first_line\":\"Freeze on the 4th.\""));
    cr_expect_eq(sim_store_count(rig->store, STORE_RECENT), 2);
}

Test(lists, entries_that_a_killed_node_had_not_saved_are_added_after_startup)
{
    struct rig *rig = start_with_three();
    for (int i = 0; i < 3; i++) { // nobody pauses for a second
        rig_wait(rig, 900);
        put_as(rig, "Plan", &"Freeze"[4 - 2 * i], "Eve");
    }
    rig_restart(rig);
    cr_expect_not(says(rig, "Plan", "first_line"), "it is not known");
    rig_wait(rig, 100);
    cr_expect(says(rig, "Plan", ",\"changed_by\":\"Eve\",\"first_line\":\"Freeze\""));
}

Test(lists, a_kill_hides_no_edit_that_has_the_same_time_as_the_catalog)
{
    struct rig *rig = start_with_three();
    rig_wait(rig, 2000);
    put_as(rig, "Plan", "Go", "Eve");
    put_as(rig, "Plan", "Stop", "Eve");
    rig_restart(rig);
    for (int i = 0; i < 5; i++)
        rig_wait(rig, 100);
    cr_expect(says(rig, "Plan", "\"first_line\":\"Stop\""));
    cr_expect(rig->node->rooms.catalog_whole);
    rig_restart(rig);
    rig_wait(rig, 100);
    cr_expect(rig->node->rooms.catalog_whole, "the next start has nothing to add");
}

Test(lists, large_documents_are_loaded_once_after_a_kill_even_if_memory_is_short)
{
    struct rig *rig = start_with_three();
    rig_wait(rig, 2000);
    for (int i = 0; i < 4; i++)
        put_as(rig, i % 2 ? "Plan" : "Old", i < 2 ? "Go" : "Stop", "Eve");
    rig_restart(rig);
    rig->node->task_bytes_min = 1;
    rig->node->limits.documents_bytes_max = 1;
    rig->reading_ms = CATALOG_LOADS_MS; // so that a round takes several ticks
    for (int i = 0; i < 20; i++)
        rig_wait(rig, 100);
    cr_expect(rig->node->rooms.catalog_whole);
    cr_expect_eq(rig->task_count, 2);
    cr_expect(says(rig, "Plan", "\"first_line\":\"Stop\""));
    cr_expect(says(rig, "Old", "\"first_line\":\"Stop\""));
}

Test(lists, a_renewed_document_stays_among_the_recent_ones)
{
    struct rig *rig = start_with_three();
    rig_wait(rig, 2000);
    cr_assert_lt(rig_request(rig, &endpoint_renew_document, "Plan", ""), 300);
    cr_expect_str_eq(names(rig, (struct request_params){0}), " Plan Old Minutes");
}

Test(lists, a_page_that_ends_with_a_damaged_document_is_not_the_last_one)
{
    struct rig *rig = start_with_three();
    struct store *store = sim_store_port(rig->store);
    cr_assert_eq(store->put(store, STORE_DOCUMENTS, rig_text("Minutes"), rig_text("damaged")),
                 WEFT_OK);
    store->commit(store);
    cr_assert(sim_store_sync(rig->store));
    cr_expect_str_eq(names(rig, (struct request_params){.limit = 2}), " Old Minutes Minutes Plan");
}

Test(lists, lists_are_paginated)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    rig_put(rig, "a/1", "x");
    rig_put(rig, "a/2", "x");
    rig_put(rig, "b/1", "x");
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_list_documents,
                                             .prefix = rig_text("a/"),
                                             .limit = 1});
    cr_assert_not_null(strstr(rig->response.body, "\"a/1\""));
    cr_assert_not_null(strstr(rig->response.body, "\"next\":\"a/1\""));
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_list_documents,
                                             .prefix = rig_text("a/"),
                                             .limit = 1,
                                             .after = rig_text("a/1")});
    cr_assert_not_null(strstr(rig->response.body, "\"a/2\""));
    cr_assert_not_null(strstr(rig->response.body, "\"next\":null"));
    cr_assert_null(strstr(rig->response.body, "b/1"));
}

/// In seconds, as lists say it.
static unsigned long long changed(struct rig *rig, const char *name)
{
    unsigned long long ms = 0;
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_list_documents,
                                             .prefix = rig_text(name)});
    const char *said = strstr(rig->response.body, "\"changed_ms\":");
    cr_assert(said && sscanf(said, "\"changed_ms\":%llu", &ms) == 1, "%s", rig->response.body);
    return ms / 1000;
}

Test(lists, lists_show_the_time_of_the_last_edit_not_of_the_last_merge)
{
    struct rig *rig = rig_start("a", &(struct node_limits){.journal_bytes_max = 4096}, NULL);
    char text[64];
    rig_put(rig, "early", "x");
    rig_wait(rig, 5000);
    uint64_t early = rig->now_ms / 1000;
    rig_put(rig, "early", "xy");
    cr_assert_eq(changed(rig, "early"), early);
    for (int i = 0; i < 100; i++) {
        rig_wait(rig, 1000);
        snprintf(text, sizeof(text), "a text that is put for the time number %d", i);
        rig_put(rig, "late", text);
    }
    cr_assert_eq(changed(rig, "late"), rig->now_ms / 1000);
    for (int i = 0; i < 10; i++)
        rig_wait(rig, 1000);
    cr_assert_gt(node_metrics(rig->node)->checkpoints, 1);
    cr_assert_eq(changed(rig, "early"), early);
    rig_restart(rig);
    cr_assert_eq(changed(rig, "early"), early);
}

static bool is_listed(struct rig *rig, const char *name)
{
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_list_documents});
    cr_assert_eq(rig->response.status, 200);
    return strstr(rig->response.body, name) != NULL;
}

Test(lists, lists_omit_deleted_documents_even_after_a_restart)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    struct rig *both[] = {a, b};
    rig_mesh(2000);
    rig_put(a, "gone", "x");
    rig_put(a, "again", "x");
    rig_submit(a, &(struct request_params){.endpoint = &endpoint_delete_document,
                                           .document = rig_text("gone")});
    rig_submit(a, &(struct request_params){.endpoint = &endpoint_delete_document,
                                           .document = rig_text("again")});
    rig_put(a, "again", "anew");
    rig_mesh(2000);
    for (int i = 0; i < 2; i++) {
        cr_assert(!is_listed(both[i], "gone") && is_listed(both[i], "again"));
        rig_restart(both[i]);
        rig_wait(both[i], CATCHING_UP_MS);
        cr_assert(!is_listed(both[i], "gone") && is_listed(both[i], "again"));
        rig_put(both[i], "gone", "x");
        cr_assert(is_listed(both[i], "gone"));
        rig_submit(both[i], &(struct request_params){.endpoint = &endpoint_delete_document,
                                                     .document = rig_text("gone")});
    }
}

Test(lists, a_list_may_begin_after_something_longer_than_a_name)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    static char text[601];
    memset(text, 'm', sizeof(text) - 1);
    rig_put(rig, "last", "x");
    rig_put(rig, "next", "x");
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_list_documents,
                                             .after = rig_text(text)});
    cr_assert_eq(rig->response.status, 200);
    cr_assert_null(strstr(rig->response.body, "\"last\""));
    cr_assert_not_null(strstr(rig->response.body, "\"name\":\"next\""));
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_list_documents,
                                             .prefix = rig_text(text)});
    cr_assert_eq(rig->response.status, 200);
    cr_assert_null(strstr(rig->response.body, "name"));
}

/// Writes the catalog of many documents straight into the store, which is much faster than editing
/// them. The last one changed at `first_ms`, and each one before it a millisecond later.
static void catalog_with(struct rig *rig, const char *prefix, uint32_t count, uint64_t first_ms,
                         uint64_t atoms)
{
    static const uint8_t nil = 0xc0;
    struct store *store = sim_store_port(rig->store);
    struct weft_buffer value;
    char name[32];
    weft_buffer_init(&value, &rig->node->allocator);
    for (uint32_t i = count; i-- > 0;) {
        struct record_document record = {.atoms = atoms, .wall_ms = first_ms + i, .listed = true};
        snprintf(name, sizeof(name), "%s%05u", prefix, count - 1 - i);
        struct record_key recent = record_key_recent(record.wall_ms, rig_text(name));
        value.size = 0;
        if (record_document_encode(&value, &record) ||
            store->put(store, STORE_DOCUMENTS, rig_text(name), span_of_buffer(&value)) ||
            store->put(store, STORE_RECENT, record_key_span(&recent), (struct span){&nil, 1}))
            cr_assert_fail("out of memory");
    }
    weft_buffer_finish(&value);
    rig_settle(rig);
}

static void catalog_many(struct rig *rig, const char *prefix, uint32_t count, uint64_t first_ms)
{
    catalog_with(rig, prefix, count, first_ms, 1);
}

Test(lists, deleted_documents_do_not_split_a_list_and_the_limit_still_does)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    catalog_with(rig, "deleted/", 2 * LIST_SCAN_MAX + 1, 1000, 0);
    put_as(rig, "a", "x", "Ada");
    put_as(rig, "y", "x", "Ada");
    put_as(rig, "z", "x", "Ada");
    for (uint32_t limit = 2; limit <= 3; limit++) {
        uint32_t responses = rig->response.count;
        rig_submit(rig,
                   &(struct request_params){.endpoint = &endpoint_list_documents, .limit = limit});
        rig_wait(rig, 1000);
        const char *body = rig->response.body;
        cr_assert_eq(rig->response.count, responses + 1);
        cr_assert(strstr(body, "{\"documents\":[\n{\"name\":\"a\"") == body &&
                      strstr(body, "},\n{\"name\":\"y\""),
                  "%s", body);
        cr_assert_eq(strstr(body, "},\n{\"name\":\"z\"") != NULL, limit == 3, "%s", body);
        cr_assert(strstr(body, limit == 3 ? "\"next\":null" : "\"next\":\"y\""), "%s", body);
    }
}

/// Expects the first page of somebody's latest documents.
/// @return How many ticks it took.
static int expect_latest(struct rig *rig, const char *credential, const char *first,
                         const char *second)
{
    char expected[64];
    uint32_t responses = rig->response.count;
    int ticks = 0;
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_list_documents,
                                             .sort = SORT_BY_CHANGE,
                                             .limit = 2,
                                             .credential = rig_text(credential)});
    for (; rig->response.count == responses && ticks < 10; ticks++)
        rig_wait(rig, 100);
    snprintf(expected, sizeof(expected), "[\n{\"name\":\"%s\"", first);
    cr_expect_not_null(strstr(rig->response.body, expected), "%s", rig->response.body);
    snprintf(expected, sizeof(expected), ",\n{\"name\":\"%s\"", second);
    cr_expect_not_null(strstr(rig->response.body, expected), "%s", rig->response.body);
    cr_expect_null(strstr(rig->response.body, "other/"), "%s", rig->response.body);
    return ticks;
}

Test(lists, the_latest_documents_are_found_however_many_there_are_of_ones_own_and_of_others)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    catalog_many(rig, "few/", 2, 1000);
    catalog_many(rig, "many/", LIST_BUDGET_MAX + 1, 100000);
    catalog_many(rig, "zzz/", 1, 200000); // the newest has the last name
    cr_expect_eq(expect_latest(rig, "17 read:many/* read:zzz/*", "zzz/00000", "many/00000"), 0);
    catalog_many(rig, "other/", 3 * LIST_BUDGET_MAX, 300000);
    cr_expect_eq(expect_latest(rig, "17 read:few/*", "few/00000", "few/00001"), 0);
    cr_expect_gt(expect_latest(rig, "17 read:many/* read:zzz/*", "zzz/00000", "many/00000"), 0,
                 "so much work is spread over several turns");
}

Test(lists, a_page_that_fills_quickly_at_first_is_still_completed)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    catalog_many(rig, "old/", 1, 1000);
    catalog_many(rig, "other/", 16 * LIST_BUDGET_MIN, 100000);
    catalog_many(rig, "new/", 1, 200000);
    cr_expect_eq(expect_latest(rig, "17 read:new/* read:old/*", "new/00000", "old/00000"), 0);
}

Test(lists, a_viewer_neither_sees_nor_finds_a_first_line_that_was_deleted)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    struct request_params list = {.endpoint = &endpoint_list_documents};
    struct request_params search = {.endpoint = list.endpoint, .search = rig_text("secret")};
    struct request_params put = {
        .endpoint = &endpoint_put_text, .document = rig_text("Plan"), .body = rig_text("secret")};
    submit_as(rig, MANAGER, put);
    rig_wait(rig, 5000);
    submit_as(rig, "vera view:Plan", search);
    cr_assert(strstr(rig->response.body, "\"first_line\":\"secret\""));
    for (int i = 0; i < 2; i++) { // only the first edit after a pause is noted at once
        put.body = rig_text(i == 0 ? "secret!" : "public");
        submit_as(rig, MANAGER, put);
    }
    for (int life = 0; life < 2; life++) {
        cr_expect_eq(submit_as(rig, "vera view:Plan", search), 200);
        cr_expect_not(strstr(rig->response.body, "Plan"), "%s", rig->response.body);
        cr_expect_eq(submit_as(rig, "vera view:Plan", list), 200);
        cr_expect_not(strstr(rig->response.body, "secret"), "%s", rig->response.body);
        rig_restart(rig);
    }
    rig_wait(rig, 1000);
    submit_as(rig, "vera view:Plan", list);
    cr_expect(strstr(rig->response.body, "\"first_line\":\"public\""));
}
