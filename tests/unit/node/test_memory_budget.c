// SPDX-License-Identifier: MIT
// The rules of node/rooms/memory_budget.h, with a memory reading that the test controls.
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include <weft/labels.h>
#include <weft/rich.h>

#include "node/limits.h"
#include "node/state.h"
#include "rig.h"

#define MIB(count) ((uint64_t)(count) << 20)
#define OK(call) cr_assert_eq(call, WEFT_OK)

enum { MEMORY = 64 << 20, SHARE = MEMORY / 32 * 3, TEXT_BYTES_MAX = 13 << 20 };

static struct rig *rig;
static uint8_t letters[TEXT_BYTES_MAX];

static struct rig *start(const char *name, const char *seed, uint64_t memory)
{
    struct rig *started = rig_start(name, NULL, seed);
    started->gauge.limit_bytes = memory;
    started->seed = seed;
    rig_restart(started);
    return started;
}

static void start_alone(void)
{
    rig = start("a", NULL, MEMORY);
}

TestSuite(memory_budget, .init = start_alone, .fini = rig_finish_all);

static uint16_t submit(const struct endpoint *endpoint, const char *name, struct span body)
{
    rig_submit(rig, &(struct request_params){
                        .endpoint = endpoint, .document = rig_text(name), .body = body});
    return rig->response.status;
}

static struct span text_of(char letter, size_t size)
{
    return (struct span){memset(letters, letter, size), size};
}

static uint16_t put(const char *name, char letter, size_t size)
{
    return submit(&endpoint_put_text, name, text_of(letter, size));
}

static uint16_t call(const struct endpoint *endpoint, const char *name)
{
    return submit(endpoint, name, (struct span){0});
}

static bool says(const char *words)
{
    return strstr(rig->response.body, words);
}

/// Sets the reading to so many 32nds of the memory, and lets a tick pass.
static void use(unsigned parts)
{
    rig->used_bytes = rig->gauge.limit_bytes / 32 * parts;
    rig_wait(rig, 100);
}

/// Sends a JOIN as a client that lacks nothing but the text.
/// @return The code of the ERROR that answers it; 0: JOINED.
static uint32_t join(uint32_t slot, const char *name)
{
    rig_send(rig, slot,
             &(struct wire_message){
                 .type = WIRE_JOIN, .ref = 1, .name = rig_text(name), .vector = rig_text("")});
    rig_settle(rig);
    const struct wire_message *answer = rig_take(rig, slot);
    return answer->type == WIRE_ERROR ? answer->code : 0;
}

// ------------------------------------------------------------------------------------ one document

Test(memory_budget, no_series_of_texts_takes_a_document_beyond_its_share)
{
    for (size_t size = SHARE / 7; size < SHARE - SHARE / 8; size += SHARE / 7) {
        char letter = 'a';
        rig->warnings[0] = '\0';
        while (put(document, letter++, size) < 300)
            cr_assert_leq(node_metrics(rig->node)->documents_bytes, SHARE + MIB(1));
        cr_assert(rig->response.status == 413 && letter > 'b', "%s", rig->response.body);
        cr_assert(strstr(rig->warnings, "history_large"), "the warning comes first");

        // It advises a renewal if and only if that helps.
        bool advises = says("weft renew");
        cr_assert(advises || says("give the nodes more memory"), "%s", rig->response.body);
        cr_assert_eq(call(&endpoint_renew_document, document), 200);
        cr_assert_eq(put(document, letter, size) == 200, advises, "%zu bytes", size);
        cr_assert_eq(call(&endpoint_erase_document, document), 200);
    }
}

Test(memory_budget, a_large_text_is_charged_only_for_what_changes)
{
    enum { SIZE = SHARE / 4 * 3 };
    cr_assert_eq(put(document, 'a', SIZE), 201);
    for (size_t at = 0; at < SIZE / 2; at += SIZE / 7) {
        letters[at] = letters[SIZE - 1 - at] = 'b';
        cr_assert_eq(submit(&endpoint_put_text, document, (struct span){letters, SIZE}), 200);
    }
    cr_assert_eq(submit(&endpoint_put_text, document, (struct span){letters + 9, SIZE - 9}), 200);
    cr_assert_eq(put(document, 'c', SIZE), 413);
    cr_assert_eq(submit(&endpoint_create_document, "new", text_of('a', SHARE - 1)), 413);
    cr_assert(says("split the document"), "%s", rig->response.body);
}

Test(memory_budget, many_small_changes_in_one_request_count_by_their_number)
{
    enum { LINES = 40000, SIZE = 20 * LINES };
    for (int round = 0; round < 2; round++) {
        for (size_t i = 0; i < LINES; i++) // every other line changes
            sprintf((char *)letters + 20 * i, "%07zu is item %03zu\n", i, i % 2 * (size_t)round);
        cr_assert_lt(submit(&endpoint_put_text, document, (struct span){letters, SIZE}), 300);
    }
    for (size_t i = 1; i < LINES; i += 2)
        memcpy(letters + 20 * i + 8, "no", 2), letters[20 * i + 18] = '2';
    cr_assert_eq(submit(&endpoint_put_text, document, (struct span){letters, SIZE}), 413);

    struct request_params patch = {.endpoint = &endpoint_patch_text,
                                   .document = rig_text(document),
                                   .json = true,
                                   .body = rig_text("\x91\x94\xc0\x01\xa4item\xa4idem")};
    rig_submit(rig, &patch);
    cr_assert(rig->response.status == 413 && says("more memory"), "%s", rig->response.body);
    cr_assert_lt(node_metrics(rig->node)->documents_bytes, SHARE);
}

Test(memory_budget, restored_text_counts_each_time_and_a_restore_may_exceed_the_share)
{
    enum { SIZE = SHARE / 10 * 3 };
    char version[sizeof(rig->response.version)];
    int restores = 0;
    cr_assert_eq(put(document, 'a', SIZE), 201);
    strcpy(version, rig->response.version);
    for (; restores < 10 && put(document, 'a', 0) == 200; restores++)
        cr_assert_eq(submit(&endpoint_restore_version, document, rig_text(version)), 200);
    cr_assert(restores == 3 && says("weft renew"), "%d: %s", restores, rig->response.body);

    rig->warnings[0] = '\0';
    rig_restart(rig);
    cr_assert_eq(put(document, 'a', 0), 413);
    cr_assert(strstr(rig->warnings, "history_full"));
}

Test(memory_budget, a_large_edit_must_fit_if_all_nodes_take_one_at_once)
{
    enum { SIZE = 10 << 20 }; // of a share of 12 MiB
    rig_finish_all();
    rig = start("a", NULL, 2 * MEMORY);
    cr_assert_eq(put("alone", 'a', SIZE), 201);
    rig_finish_all();
    rig = start("a", NULL, 2 * MEMORY);
    start("b", "a", 2 * MEMORY);
    rig_mesh(2000);
    cr_assert_eq(put(document, 'a', SIZE), 413);
    cr_assert(says("smaller parts"), "%s", rig->response.body);
    cr_assert_eq(put(document, 'a', MIB(7)), 201);
    cr_assert_eq(put(document, 'a', MIB(8)), 200);

    // Edits that the other node lacks count as one, so these wait. That takes two heartbeats.
    cr_assert(put(document, 'a', SIZE) == 503 && says("try again"), "%s", rig->response.body);
    cr_assert(says("\"cause\":\"member_lags\"") && says("another node lacks") && !says("memory"),
              "%s", rig->response.body);
    rig_mesh(3000);
    cr_assert_eq(put(document, 'a', SIZE), 200);
}

Test(memory_budget, small_edits_wait_for_members_that_lag_but_not_for_one_that_is_gone)
{
    rig_finish_all();
    rig = start("a", NULL, 2 * MEMORY);
    start("b", "a", 2 * MEMORY);
    start("c", "a", 2 * MEMORY);
    rig_mesh(2000);
    size_t size = 0;
    while (put(document, 'a', size += MIB(1) / 2) < 300) {
    }
    cr_assert(rig->response.status == 503 && size > MIB(7) && size < MIB(10), "%zu", size);
    cr_assert(says("\"cause\":\"member_lags\"") && says("another node lacks") && !says("memory"),
              "%s", rig->response.body);
    cr_assert_eq(put("other", 'a', 10), 201);
    rig_wait(rig, MEMORY_MEMBER_MS + 100);
    cr_assert_eq(put(document, 'a', size), 200);
}

Test(memory_budget, edits_wait_for_a_member_that_is_cut_off_but_not_for_one_that_has_shut_down)
{
    for (int shuts_down = 0; shuts_down < 2; shuts_down++) {
        rig_finish_all();
        rig = start("a", NULL, 2 * MEMORY);
        struct rig *other = start("b", "a", 2 * MEMORY);
        rig_mesh(2000);
        if (shuts_down)
            node_drain(other->node);
        rig_mesh(1500);
        rig->parted[other->index] = other->parted[rig->index] = true;
        rig_cut(rig, other);
        rig_mesh(100);
        cr_assert_eq(put(document, 'a', MIB(7)), 201);
        rig_mesh(500);
        cr_assert_eq(put(document, 'a', MIB(10)), shuts_down ? 200 : 503, "%d: %s", shuts_down,
                     rig->response.body);
    }
}

Test(memory_budget, a_refused_large_edit_is_logged_and_an_accepted_one_is_not)
{
    cr_assert_eq(put("fits", 'a', SHARE / 2), 201);
    cr_assert_eq(put("fits", 'a', SHARE / 2 + 1), 200); // only its worst case would not fit
    static_assert(SHARE / 2 + 1 == 3145729);
    cr_assert(says("\"length\":3145729"), "%s", rig->response.body);
    cr_assert_not(strstr(rig->warnings, "edit_too_large"));
    cr_assert_eq(put("large", 'a', SHARE + MIB(1)), 413);
    cr_assert(strstr(rig->warnings, "edit_too_large"));
}

Test(memory_budget, only_a_refusal_of_the_budget_has_a_cause)
{
    cr_assert_eq(put(document, 'a', SHARE + MIB(1)), 413);
    cr_assert(says("\"cause\":\"document_share\"") && says("more memory than"), "%s",
              rig->response.body);
    cr_assert_eq(call(&endpoint_get_text, document), 404);
    cr_assert_not(says("cause"));
}

Test(memory_budget, the_budget_follows_a_limit_that_changes)
{
    cr_assert_eq(put("a", 'a', SHARE + MIB(1)), 413);
    rig->gauge.limit_bytes = 4 * MEMORY;
    rig_wait(rig, 100);
    cr_assert_eq(rig->node->limits.documents_bytes_max, MEMORY);
    cr_assert_eq(put("a", 'a', SHARE + MIB(1)), 201);
    rig->gauge.limit_bytes = MEMORY;
    rig_wait(rig, 100);
    cr_assert_eq(put("b", 'a', SHARE + MIB(1)), 413);
}

Test(memory_budget, a_document_over_its_share_can_be_read_renewed_deleted_and_erased)
{
    rig->gauge.limit_bytes = 4 * MEMORY;
    rig_restart(rig);
    const char *names[] = {"renewed", "deleted", "erased"};
    for (size_t i = 0; i < 3; i++)
        for (char letter = 'a'; letter <= 'c'; letter++)
            cr_assert_lt(put(names[i], letter, SHARE / 3 * 2), 300);
    rig->gauge.limit_bytes = MEMORY;
    rig_restart(rig);

    cr_assert(put("renewed", 'd', 1) == 413 && says("weft renew"));
    cr_assert_eq(call(&endpoint_get_delta, "renewed"), 200);
    cr_assert_eq(call(&endpoint_renew_document, "renewed"), 200);
    cr_assert_eq(put("renewed", 'd', 1), 200);
    cr_assert_eq(call(&endpoint_delete_document, "deleted"), 200);
    cr_assert_eq(call(&endpoint_erase_document, "erased"), 200);
}

Test(memory_budget, readers_take_nothing_of_a_share)
{
    struct author many;
    author_init(&many, document, 7);
    for (uint64_t agent = 10; agent < 5000; agent++) {
        OK(weft_doc_set_agent(many.doc, agent));
        OK(weft_doc_insert(many.doc, WEFT_SCALARS, 0, (const uint8_t *)"x", 1));
    }
    struct weft_delta_reader *deltas[100];
    struct weft_text_reader *texts[100];
    size_t before = weft_doc_stats(many.doc).memory;
    for (size_t i = 0; i < 100; i++) {
        OK(weft_delta_reader_create(&deltas[i], many.doc, NULL, 0));
        OK(weft_text_reader_create(&texts[i], many.doc));
    }
    cr_assert_lt(weft_doc_stats(many.doc).memory, before + before / 20);
    for (size_t i = 0; i < 100; i++) {
        weft_delta_reader_destroy(deltas[i]);
        weft_text_reader_destroy(texts[i]);
    }
    author_finish(&many);
}

Test(memory_budget, settings_beyond_the_memory_get_a_warning_with_both_figures)
{
    cr_assert_str_empty(rig->warnings);
    rig->limits.documents_bytes_max = 2 * MEMORY;
    rig->limits.document_bytes_max = MEMORY / 2;
    rig_restart(rig);
    cr_assert(
        strstr(rig->warnings, "max_documents_bytes=134217728 usable=33554432 memory=67108864"));
    cr_assert(strstr(rig->warnings, "max_document_bytes=33554432 usable=6291456 memory=67108864"));
    cr_assert_eq(put(document, 'a', SHARE + 1), 413);
}

// ----------------------------------------------------------------------------- answers and commits

Test(memory_budget, a_long_list_of_labels_keeps_the_newest_and_says_so)
{
    enum { COUNT = LIST_LABELS_BYTES_MAX / 256 };
    struct author author;
    char name[257];
    rig->gauge.limit_bytes = 0;
    rig_restart(rig);
    author_init(&author, document, 7);
    OK(weft_doc_insert(author.doc, WEFT_SCALARS, 0, (const uint8_t *)"x", 1));
    for (int i = 0; i < COUNT; i++) {
        snprintf(name, sizeof(name), "v%0255d", i);
        OK(weft_doc_set_label(author.doc, (const uint8_t *)name, 256,
                              (const uint8_t *)"\1\7\0\0\0\0\0\0\0\1", 10, 1));
    }
    OK(weft_buffer_append(&author.delta, "\0\0\0", 4));
    OK(weft_doc_delta_since(&author.delta, author.doc, NULL, 0));
    cr_assert_eq(submit(&endpoint_import_history, document, span_of_buffer(&author.delta)), 201);
    author_finish(&author);

    cr_assert_eq(call(&endpoint_list_labels, document), 200);
    cr_assert_lt(rig->response.body_size, LIST_LABELS_BYTES_MAX + 1000);
    cr_assert(strstr(rig->response.end, name), "%s", rig->response.end);
    cr_assert(strstr(rig->response.end, "}],\"incomplete\":true}"));
    rig_put(rig, "short", "text");
    cr_assert(call(&endpoint_list_labels, "short") == 200 && !says("incomplete"));
}

enum { BRANCHES = 4 };

/// Lets clients with one id type at once in a large text. The last slot is in another document.
static uint32_t begin_forks(struct author authors[BRANCHES + 1], uint32_t *other_room)
{
    uint32_t room = 0;
    for (uint32_t slot = 0; slot < BRANCHES; slot++) {
        author_init(&authors[slot], document, 7);
        rig_greet(rig, slot, 0);
        room = rig_join(rig, slot, document);
    }
    author_init(&authors[BRANCHES], "other", 8);
    rig_greet(rig, BRANCHES, 0);
    *other_room = rig_join(rig, BRANCHES, "other");
    author_type(&authors[0], rig, 0, room, "first");
    cr_assert_eq(put(document, 'a', MIB(1) + 1), 200);
    return room;
}

/// Imports lines that one long link covers, so that each of them repeats it in every format.
static void import_linked_lines(size_t count, size_t link_bytes)
{
    static char json[15000];
    struct author ann;
    struct weft_rich_writer *writer;
    author_init(&ann, "ann", 7);
    while (count-- > 0)
        OK(weft_doc_insert(ann.doc, WEFT_UTF8, 0, (const uint8_t *)"a\n", 2));
    snprintf(json, sizeof(json), "{\"href\":\"/%0*d\"}", (int)link_bytes, 0);
    struct weft_rich_value link = {.key = (const uint8_t *)"link",
                                   .key_size = 4,
                                   .type = WEFT_RICH_JSON,
                                   .json = (const uint8_t *)json,
                                   .json_size = strlen(json)};
    OK(weft_rich_writer_create(&writer, ann.doc, WEFT_RUN_NOTES));
    OK(weft_rich_mark(writer, WEFT_CURSOR_START, WEFT_CURSOR_END,
                      (struct weft_rich_values){&link, 1}));
    OK(weft_rich_commit(writer));
    weft_rich_writer_destroy(writer);
    OK(weft_buffer_append(&ann.delta, "\0\0\0", 4)); // it has no times
    OK(weft_doc_delta_since(&ann.delta, ann.doc, NULL, 0));
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_import_history,
                                             .document = rig_text(document),
                                             .epoch = rig_text(""),
                                             .body = span_of_buffer(&ann.delta)});
    cr_assert_eq(rig->response.status, 201);
    author_finish(&ann);
}

static uint16_t get_as(enum doc_format format)
{
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_get_text,
                                             .document = rig_text(document),
                                             .format = format});
    return rig->response.status;
}

Test(memory_budget, converting_rich_text_takes_at_most_a_quarter_of_the_memory)
{
    import_linked_lines(1500, 14000);
    for (enum doc_format format = DOC_FORMAT_MARKDOWN; format < DOC_FORMAT_COUNT; format++) {
        cr_assert_eq(get_as(format), 413);
        cr_assert(says("too large in this format"));
    }
    cr_assert_eq(get_as(DOC_FORMAT_TEXT), 200);
    rig->gauge.limit_bytes = 4 * MEMORY;
    rig_restart(rig);
    for (enum doc_format format = DOC_FORMAT_MARKDOWN; format < DOC_FORMAT_COUNT; format++)
        cr_assert(get_as(format) == 200 && rig->response.body_size > MEMORY / 4);
}

Test(memory_budget, a_conversion_that_lacks_memory_only_for_now_can_be_retried)
{
    rig->gauge.limit_bytes = 2 * MEMORY;
    rig_restart(rig);
    import_linked_lines(1000, 14000);
    cr_assert_eq(get_as(DOC_FORMAT_HTML), 200);
    rig->worker_paused = true;
    get_as(DOC_FORMAT_HTML);
    get_as(DOC_FORMAT_HTML);
    use(25);
    rig->worker_paused = false;
    rig_settle(rig);
    cr_assert_eq(rig->response.status, 503);
    use(0);
    cr_assert_eq(get_as(DOC_FORMAT_HTML), 200);
}

Test(memory_budget, each_large_copy_of_a_fork_has_its_own_commit_and_none_is_dropped)
{
    struct author authors[BRANCHES + 1];
    uint32_t other_room;
    uint32_t room = begin_forks(authors, &other_room);
    for (uint32_t slot = 1; slot < BRANCHES; slot++) {
        author_type(&authors[slot], rig, slot, room, (char[]){(char)('0' + slot), '\0'});
        author_type(&authors[slot], rig, slot, room, " and more than the first");
    }
    author_type(&authors[BRANCHES], rig, BRANCHES, other_room, "meanwhile");

    const struct node_metrics *metrics = node_metrics(rig->node);
    for (uint64_t commits = 0, bytes = metrics->committed_bytes;; commits++) {
        rig_turn(rig);
        cr_assert_lt(metrics->committed_bytes - bytes, MIB(2));
        bytes = metrics->committed_bytes;
        if (!rig_commit(rig))
            break;
        cr_assert(commits > 0 || rig_find(rig, BRANCHES, WIRE_ACK), "others do not wait");
    }
    for (uint32_t slot = 1; slot < BRANCHES; slot++)
        for (int edit = 0; edit < 2; edit++) {
            const struct wire_message *error = rig_find(rig, slot, WIRE_ERROR);
            cr_assert(error && error->code == WIRE_AGENT_CONFLICT && error->detail.size == 0);
        }
    cr_assert_eq(metrics->forks_refused, 2 * (BRANCHES - 1));
    for (uint32_t slot = 0; slot <= BRANCHES; slot++)
        author_finish(&authors[slot]);
}

Test(memory_budget, a_fork_of_a_large_text_is_sent_again_after_a_shortage)
{
    struct author authors[BRANCHES + 1];
    uint32_t other_room;
    uint32_t room = begin_forks(authors, &other_room);
    use(17);
    author_type(&authors[1], rig, 1, room, "second");
    rig_settle(rig);
    cr_assert(rig->closed[1] == WIRE_TOO_MANY && node_metrics(rig->node)->recoveries == 0);
    for (uint32_t slot = 0; slot <= BRANCHES; slot++)
        author_finish(&authors[slot]);
}

// -------------------------------------------------------------------------------------- a shortage

Test(memory_budget, a_shortage_refuses_large_work_and_lets_small_work_go_on)
{
    struct author ann;
    author_init(&ann, document, 7);
    rig_greet(rig, 0, 0);
    uint32_t room = rig_join(rig, 0, document);
    cr_assert_eq(put(document, 'a', MIB(2)), 201);
    cr_assert_eq(put("doomed", 'a', MIB(2)), 201);
    use(16);
    cr_assert_eq(call(&endpoint_get_digest, document), 200);

    rig->used_bytes++; // no tick has seen it
    cr_assert(call(&endpoint_get_text, document) == 503 && says("too_many") && says("try again"));
    cr_assert_eq(put("new", 'a', MIB(1) + 1), 503);
    cr_assert(says("\"cause\":\"memory_short\""), "%s", rig->response.body);
    rig_greet(rig, 1, 0);
    cr_assert_eq(join(1, document), WIRE_TOO_MANY);
    cr_assert(node_metrics(rig->node)->memory_short && strstr(rig->warnings, "memory_short"));

    cr_assert_eq(node_unready(rig->node), 0);
    cr_assert_eq(put("new", 'a', MIB(1) / 2), 201);
    cr_assert_eq(join(1, "new"), 0);
    author_type(&ann, rig, 0, room, "typed into the open editor");
    rig_settle(rig);
    cr_assert_not_null(rig_find(rig, 0, WIRE_ACK));
    use(32);
    cr_assert_eq(call(&endpoint_erase_document, "doomed"), 200);

    use(15);
    cr_assert_eq(put("new", 'b', MIB(2)), 200);
    cr_assert(!node_metrics(rig->node)->memory_short);
    cr_assert_eq(node_metrics(rig->node)->memory_shortages, 1);
    author_finish(&ann);
}

Test(memory_budget, a_stored_document_counts_as_large_by_its_size_and_not_by_its_deleted_text)
{
    rig->limits.journal_bytes_max = 1; // so that all are checkpointed
    rig_restart(rig);
    cr_assert_eq(put("large", 'a', MIB(2)), 201);
    cr_assert_eq(put("rewritten", 'a', 200000), 201);
    cr_assert_eq(put("rewritten", 'b', 200000), 200);
    rig_restart(rig);
    use(17);
    cr_assert_eq(call(&endpoint_get_digest, "large"), 503);
    cr_assert_eq(node_metrics(rig->node)->documents_loaded, 0);
    cr_assert_eq(call(&endpoint_get_digest, "rewritten"), 200);
}

Test(memory_budget, the_limit_falls_until_nothing_is_accepted_and_newcomers_go_first)
{
    struct author ann;
    author_init(&ann, document, 7);
    rig_greet(rig, 0, 0);
    uint32_t room = rig_join(rig, 0, document);
    cr_assert_eq(put("medium", 'a', 500000), 201);
    use(24);
    cr_assert_eq(call(&endpoint_get_digest, "medium"), 200);

    use(27);
    cr_assert_eq(call(&endpoint_get_digest, "medium"), 503);
    rig_open(rig, 1);
    cr_assert_eq(rig->closed[1], WIRE_TOO_MANY);
    cr_assert_eq(put("small", 'a', 10), 201);
    author_type(&ann, rig, 0, room, "a");
    rig_settle(rig);
    cr_assert_not_null(rig_find(rig, 0, WIRE_ACK));

    use(28);
    cr_assert_eq(put("small", 'b', 10), 503);
    author_type(&ann, rig, 0, room, "b");
    cr_assert_eq(rig_find(rig, 0, WIRE_ERROR)->code, WIRE_TOO_MANY);
    cr_assert_eq(rig->closed[0], 0);
    author_finish(&ann);
}

Test(memory_budget, a_burst_of_small_edits_is_measured_without_a_tick)
{
    struct author ann;
    author_init(&ann, document, 7);
    rig_greet(rig, 0, 0);
    uint32_t room = rig_join(rig, 0, document);
    rig->used_bytes = MEMORY / 32 * 28;
    for (int i = 0; i < 100; i++) {
        author_type(&ann, rig, 0, room, "A sentence of about the length that a person may paste.");
        rig_settle(rig);
    }
    cr_assert_eq(rig_find(rig, 0, WIRE_ERROR)->code, WIRE_TOO_MANY);
    author_finish(&ann);
}

Test(memory_budget, even_a_small_rich_text_is_converted_only_if_much_memory_is_free)
{
    struct request_params markdown = {.endpoint = &endpoint_put_text,
                                      .document = rig_text("rich"),
                                      .rich = true,
                                      .format = DOC_FORMAT_MARKDOWN,
                                      .body = rig_text("**Agenda**")};
    use(20);
    rig_submit(rig, &markdown);
    cr_assert_eq(rig->response.status, 201);
    use(21);
    cr_assert_eq(call(&endpoint_get_text, "rich"), 503);
    cr_assert_eq(submit(&endpoint_convert_markdown, "other", markdown.body), 503);
    cr_assert_eq(put("plain", 'a', 10), 201);
    cr_assert_eq(call(&endpoint_erase_document, "rich"), 200);
}

Test(memory_budget, a_shortage_closes_clients_that_do_not_read_and_keeps_slow_ones)
{
    for (uint32_t slot = 0; slot < 3; slot++) {
        rig_greet(rig, slot, 0);
        rig->full[slot] = true;
        rig_send(rig, slot, &(struct wire_message){.type = WIRE_PING});
    }
    rig_wait(rig, 2 * CLIENT_BLOCKED_SHORT_MS);
    rig_unblock(rig, 1);
    rig_unblock(rig, 2);
    rig->full[1] = rig->full[2] = true;
    cr_assert_eq(rig->closed[0], 0);

    use(17);
    cr_assert_eq(rig->closed[0], WIRE_SLOW_CONSUMER);
    for (int i = 0; i < 1000; i++) // 40 kB of errors
        for (uint32_t slot = 1; slot < (i < 10 ? 3U : 2U); slot++)
            rig_send(rig, slot,
                     &(struct wire_message){.type = WIRE_JOIN, .ref = 1, .vector = rig_text("")});
    rig_wait(rig, CLIENT_BLOCKED_SHORT_MS / 2);
    cr_assert(rig->closed[1] == WIRE_SLOW_CONSUMER && rig->closed[2] == 0);
}

Test(memory_budget, a_shortage_evicts_documents_that_nobody_uses)
{
    for (char name[] = "a"; name[0] <= 'c'; name[0]++)
        cr_assert_eq(put(name, 'a', MIB(4)), 201);
    rig_wait(rig, 2 * ROOM_QUIET_MS);
    cr_assert_eq(node_metrics(rig->node)->documents_loaded, 3);
    use(17);
    cr_assert_eq(node_metrics(rig->node)->documents_loaded, 0);
}

Test(memory_budget, an_export_that_has_waited_is_refused_during_a_shortage)
{
    cr_assert_eq(put(document, 'a', MIB(2)), 201);
    struct request_params params = {.endpoint = &endpoint_get_delta,
                                    .document = rig_text(document)};
    rig->worker_paused = true;
    rig_submit(rig, &params);
    rig_submit(rig, &params);
    uint32_t tasks = rig->task_count;
    use(17);
    rig->worker_paused = false;
    rig_settle(rig);
    cr_assert(rig->response.status == 503 && rig->task_count == tasks);
}

Test(memory_budget, what_other_nodes_send_is_accepted_and_its_checkpoint_waits_for_memory)
{
    struct rig *short_one = rig;
    use(28);
    rig = start("b", "a", 4 * MEMORY);
    rig_mesh(2000);
    cr_assert_eq(put(document, 'a', SHARE + MIB(1)), 201);
    rig_mesh(3000);
    cr_assert_eq(node_metrics(short_one->node)->atoms_from_peers,
                 node_metrics(rig->node)->atoms_from_clients);
    cr_assert_eq(node_metrics(short_one->node)->checkpoints, 0);

    struct rig *sender = rig;
    rig = short_one;
    rig->used_bytes = 0;
    rig->limits.journal_bytes_max = MIB(1);
    rig_restart(rig);
    rig_mesh(1000);
    cr_assert_gt(node_metrics(rig->node)->checkpoints, 0);
    cr_assert(rig_agree(rig, sender, document));
}

Test(memory_budget, small_edits_of_other_nodes_do_not_load_many_large_documents_at_once)
{
    enum { COUNT = 12, SIZE = 3 << 20 };
    struct rig *small = rig;
    rig = start("b", "a", 16 * MEMORY);
    rig_mesh(2000);
    for (char name[] = "a"; name[0] < 'a' + COUNT; name[0]++) {
        cr_assert_eq(put(name, 'a', SIZE), 201);
        rig_mesh(500);
    }
    for (char name[] = "a"; name[0] < 'a' + COUNT; name[0]++)
        cr_assert_eq(put(name, 'a', SIZE + 1), 200);
    rig_wait(rig, 200);
    rig_hear(small, rig);
    cr_assert_lt(node_metrics(small->node)->documents_bytes, MEMORY / 2);
    rig_mesh(5000);
    for (char name[] = "a"; name[0] < 'a' + COUNT; name[0]++)
        cr_assert(rig_agree(rig, small, name));
}

Test(memory_budget, deletions_at_other_nodes_do_not_copy_many_large_documents_in_one_commit)
{
    enum { COUNT = 4, SIZE = 3 << 20 };
    struct rig *small = rig;
    rig = start("b", "a", 16 * MEMORY);
    rig_mesh(2000);
    for (char name[] = "a"; name[0] < 'a' + COUNT; name[0]++) {
        cr_assert_eq(put(name, 'a', SIZE), 201);
        rig_mesh(500);
    }
    for (char name[] = "a"; name[0] < 'a' + COUNT; name[0]++)
        cr_assert_eq(call(&endpoint_delete_document, name), 200);
    rig_wait(rig, 200);
    small->used_bytes = MEMORY / 32 * 12;
    uint64_t before = node_metrics(small->node)->entries_received;
    rig_hear(small, rig);
    cr_assert_lt(node_metrics(small->node)->entries_received - before, COUNT);

    rig_mesh(5000);
    cr_assert_eq(node_metrics(small->node)->recoveries, node_metrics(rig->node)->recoveries);
    for (char name[] = "a"; name[0] < 'a' + COUNT; name[0]++)
        cr_assert_eq(rig_request(small, &endpoint_get_text, name, ""), 404);
}

Test(memory_budget, open_documents_that_other_nodes_fill_are_closed_and_small_ones_are_not)
{
    enum { COUNT = 7, SIZE = 5 << 20 }; // together over half of the memory
    struct rig *small = rig;
    rig_greet(small, 0, 0);
    rig_join(small, 0, document);
    for (char name[] = "a"; name[0] < 'a' + COUNT; name[0]++) {
        rig_put(small, name, "x");
        rig_greet(small, (uint32_t)(1 + name[0] - 'a'), 0);
        rig_join(small, (uint32_t)(1 + name[0] - 'a'), name);
        small->full[1 + name[0] - 'a'] = true; // so that the test need not keep their frames
        call(&endpoint_watch_document, name);
    }
    rig = start("b", "a", 16 * MEMORY);
    rig_mesh(2000);

    const struct node_metrics *metrics = node_metrics(small->node);
    small->used_bytes = MEMORY / 32 * 16;
    for (char name[] = "a"; name[0] < 'a' + COUNT; name[0]++) {
        cr_assert_eq(put(name, 'a', SIZE), 200);
        rig_mesh(1500);
    }
    cr_assert_eq(metrics->watchers, COUNT, "while there is memory, they stay open");

    small->used_bytes = MEMORY / 32 * 25;
    rig_mesh(300);
    cr_assert_leq(metrics->documents_bytes, MEMORY / 4);
    cr_assert(metrics->watchers >= 2 && metrics->subscriptions == metrics->watchers + 1);
    cr_assert_null(rig_find(small, 0, WIRE_ERROR));
    small->used_bytes = 0;
    for (char name[] = "a"; name[0] < 'a' + COUNT; name[0]++)
        cr_assert(rig_agree(rig, small, name));
}

Test(memory_budget, work_that_does_not_fit_makes_the_node_free_its_cache)
{
    cr_assert_eq(put("idle", 'a', MIB(5)), 201);
    rig_wait(rig, 2 * ROOM_QUIET_MS);
    use(16);
    cr_assert_eq(node_metrics(rig->node)->documents_loaded, 1);
    cr_assert_eq(put(document, 'a', MEMORY / 32 * 3 + 1), 503);
    use(16);
    cr_assert_eq(node_metrics(rig->node)->documents_loaded, 0);
}

Test(memory_budget, a_fork_between_nodes_is_healed_only_when_its_copies_fit)
{
    struct rig *nodes[] = {rig, start("b", "a", MEMORY)};
    struct author authors[2];
    rig_mesh(2000);
    cr_assert_eq(put(document, 'a', MIB(2)), 201);
    rig_mesh(1000);
    for (size_t i = 0; i < 2; i++) {
        author_init(&authors[i], document, 7);
        rig_greet(nodes[i], 0, 0);
        uint32_t room = rig_join(nodes[i], 0, document);
        nodes[i]->used_bytes = MEMORY / 32 * 26;
        author_type(&authors[i], nodes[i], 0, room, i == 0 ? "one" : "other");
        author_finish(&authors[i]);
    }
    rig_mesh(4000);
    for (size_t i = 0; i < 2; i++) {
        cr_assert_eq(node_metrics(nodes[i]->node)->forks_healed, 0);
        nodes[i]->used_bytes = 0;
    }
    rig_mesh(10000);
    cr_assert(rig_agree(nodes[0], nodes[1], document));
}
