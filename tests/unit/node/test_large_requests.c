// SPDX-License-Identifier: MIT
// One import or undo cannot take a document far beyond its share of the memory, and honest ones
// are not refused.
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <weft/history.h>
#include <weft/labels.h>
#include <weft/rich.h>

#include "base/endian.h"
#include "base/varint.h"
#include "rig.h"

#define FIRST_EPOCH "000000000000000000000000000000000000000000000000"
#define OK(call) cr_assert_eq(call, WEFT_OK)

enum { SHARE = 3 << 20, LINE_LENGTH = 100 };

static struct rig *rig;
static struct author author;

static void restart(uint64_t share)
{
    rig_finish_all();
    rig = rig_start("a", &(struct node_limits){.documents_bytes_max = share / 3 * 4}, NULL);
}

static void start(void)
{
    restart(SHARE);
    author_init(&author, document, 7);
}

static void finish(void)
{
    author_finish(&author);
    rig_finish_all();
}

TestSuite(large_requests, .init = start, .fini = finish);

static uint16_t submit(const struct endpoint *endpoint, struct request_params params)
{
    params.endpoint = endpoint;
    params.document = rig_text(document);
    rig_submit(rig, &params);
    return rig->response.status;
}

/// Returns the start of the document's digest at the node; 0 if it does not exist.
static uint64_t digest(void)
{
    bool exists = submit(&endpoint_get_digest, (struct request_params){0}) == 200;
    return exists ? endian_get_u64((const uint8_t *)strstr(rig->response.body, "digest") + 9) : 0;
}

/// Imports author.delta. A dry run must agree with that, and a refusal must change nothing.
/// @return Whether it was accepted.
static bool import_body(void)
{
    uint64_t before = digest();
    struct request_params params = {.body = span_of_buffer(&author.delta),
                                    .epoch = rig_text(before > 0 ? FIRST_EPOCH : ""),
                                    .dry_run = true};
    bool fits = submit(&endpoint_import_history, params) == 200;
    params.dry_run = false;
    cr_assert_eq(submit(&endpoint_import_history, params) < 300, fits, "%s", rig->response.body);
    if (fits)
        return true;
    cr_assert_eq(rig->response.status, 413);
    cr_assert(strstr(rig->response.body, "max_documents_bytes"), "%s", rig->response.body);
    cr_assert_eq(digest(), before);
    return false;
}

static void append(const void *bytes, size_t size)
{
    OK(weft_buffer_append(&author.delta, bytes, size));
}

static void append_varint(uint64_t value)
{
    uint8_t bytes[VARINT_SIZE_MAX];
    append(bytes, varint_put(bytes, value));
}

/// Imports the author's whole history, without times.
static bool import(void)
{
    author.delta.size = 0;
    append("\0\0\0", 4);
    OK(weft_doc_delta_since(&author.delta, author.doc, NULL, 0));
    return import_body();
}

static void replace(uint64_t agent, uint64_t index, uint64_t deleted, char letter, size_t count)
{
    static uint8_t text[1 << 20];
    OK(weft_doc_set_agent(author.doc, agent));
    OK(weft_doc_delete(author.doc, WEFT_SCALARS, index, deleted));
    OK(weft_doc_insert(author.doc, WEFT_SCALARS, index, memset(text, letter, count), count));
}

// --------------------------------------------------------------------------------------- importing

enum kind {
    BACKWARDS,
    AGENTS,
    TURNS,
    DELETES,
    REWRITES,
    LABELS,
    MARKS,
    NEW_KEYS,
    SAME_KEY,
    SAME_KEYS,
    LONG_VALUES,
    KINDS,
};

static void add_note(struct weft_rich_writer *writer, enum kind kind, uint32_t number)
{
    static char json[2000];
    char keys[50][16];
    struct weft_rich_value all[50];
    struct weft_rich_values values = {all, kind == SAME_KEYS ? 50 : 1};
    snprintf(json, sizeof(json), "\"%0*u\"", kind == LONG_VALUES ? 1900 : 1, number);
    for (uint32_t i = 0; i < values.count; i++) {
        snprintf(keys[i], sizeof(keys[i]), "k%u", kind == NEW_KEYS ? number : 10 + i);
        all[i] = (struct weft_rich_value){.key = (const uint8_t *)keys[i],
                                          .key_size = strlen(keys[i]),
                                          .type = WEFT_RICH_JSON,
                                          .json = (const uint8_t *)json,
                                          .json_size = strlen(json)};
    }
    struct weft_cursor from = {{7, number % (LINE_LENGTH - 5)}, WEFT_BEFORE};
    struct weft_cursor to = {{7, from.id.seq + 4}, WEFT_AFTER};
    OK(kind == MARKS ? weft_rich_mark(writer, from, to, values)
                     : weft_rich_set(writer, WEFT_ID_ROOT, values));
}

static void add_part(struct weft_rich_writer *writer, enum kind kind, uint32_t number)
{
    char name[16];
    if (kind == BACKWARDS || kind == AGENTS || kind == TURNS) {
        replace(kind == AGENTS ? 10 + number : kind == TURNS ? 7 + number % 2 : 7, 0, 0, 'x', 1);
    } else if (kind == DELETES) {
        replace(7, 0, 0, 'x', 3);
        replace(7, 1, 1, 'x', 0);
    } else if (kind == REWRITES) {
        replace(7, 0, weft_doc_length(author.doc, WEFT_SCALARS), 'x', 1000);
    } else if (kind == LABELS) {
        snprintf(name, sizeof(name), "v%u", number);
        OK(weft_doc_set_label(author.doc, (const uint8_t *)name, strlen(name),
                              (const uint8_t *)"\1\7\0\0\0\0\0\0\0\1", 10, 1));
    } else {
        add_note(writer, kind, number);
    }
}

/// Returns the memory of the author's document, with what a node derives from it.
static size_t measure(void)
{
    OK(weft_rich_is_rich(&(bool){false}, author.doc));
    OK(weft_doc_digest(&(struct weft_digest){0}, author.doc));
    return weft_doc_stats(author.doc).memory;
}

/// Adds parts of one kind until the history takes this much memory.
static void grow(enum kind kind, size_t bytes)
{
    static uint32_t number;
    while (measure() < bytes) {
        struct weft_rich_writer *writer;
        OK(weft_rich_writer_create(&writer, author.doc, WEFT_RUN_NOTES));
        for (int i = 0; i < (kind == AGENTS ? 200 : 20); i++)
            add_part(writer, kind, number++);
        OK(weft_rich_commit(writer));
        weft_rich_writer_destroy(writer);
    }
}

static void begin_history(void)
{
    author_finish(&author);
    author_init(&author, document, 7);
    replace(7, 0, 0, 'a', LINE_LENGTH);
}

Test(large_requests, a_history_of_half_the_share_is_imported_twice_and_one_of_double_is_not)
{
    for (enum kind kind = 0; kind < KINDS; kind++) {
        begin_history();
        grow(kind, SHARE / 2);
        size_t share = 2 * measure();
        restart(share);
        cr_assert(import(), "kind %d", kind);
        cr_assert(import(), "kind %d", kind);

        grow(kind, 2 * share + (kind == LONG_VALUES ? 2 * share : 0)); // its buffer doubles
        cr_assert_not(import(), "kind %d", kind);
        restart(share);
        cr_assert_not(import(), "kind %d", kind);
    }
}

Test(large_requests, notes_count_before_anything_has_read_them)
{
    begin_history();
    cr_assert(import());
    grow(MARKS, SHARE * 6 / 10);
    cr_assert(import());
    grow(MARKS, SHARE * 12 / 10);
    cr_assert_not(import());
}

Test(large_requests, a_text_that_nearly_fills_the_share_still_takes_a_small_import)
{
    static uint8_t text[SHARE / 10 * 9];
    struct span body = {memset(text, 'a', sizeof(text)), sizeof(text)};
    cr_assert_eq(submit(&endpoint_put_text, (struct request_params){.body = body}), 201);
    begin_history();
    replace(7, 0, 0, 'b', SHARE / 5);
    cr_assert(import());
}

Test(large_requests, the_times_of_an_import_count)
{
    enum { STEPS = SHARE / 16 };
    begin_history();
    author.delta.size = 0;
    append("size\0\1\7\0\0\0\0\0\0\0", 14); // the format, and one agent
    append_varint(STEPS);
    for (int i = 0; i < STEPS; i++)
        append("\1\2", 2); // one atom, a second later
    endian_put_u32(author.delta.data, (uint32_t)author.delta.size - 4);
    OK(weft_doc_delta_since(&author.delta, author.doc, NULL, 0));
    cr_assert_not(import_body());
}

Test(large_requests, known_runs_count_if_they_could_not_fit_by_themselves)
{
    enum { RUNS = SHARE / 16 };
    replace(7, 0, 0, 'x', 1);
    cr_assert(import());
    author.delta.size = 0;
    append("\0\0\0\0\0\0\1\7\0\0\0\0\0\0\0", 15); // no times, and a delta of one agent
    append_varint(RUNS);
    append_varint(4 * RUNS - 2);
    append("\0", 2);
    append_varint(RUNS);
    append("\xa0\x08", 2); // one letter at the root
    for (int i = 1; i < RUNS; i++)
        append("\xa0\x0e\1\1", 4); // the same again
    for (int i = 0; i < RUNS; i++)
        append("x", 1);
    cr_assert_not(import_body());
}

Test(large_requests, the_edits_that_come_with_restoring_a_copy_count_like_an_import)
{
    rig_put(rig, document, "Hello");
    cr_assert_eq(submit(&endpoint_delete_document, (struct request_params){0}), 200);
    begin_history();
    grow(BACKWARDS, 2 * SHARE);
    author.delta.size = 0;
    OK(weft_doc_delta_since(&author.delta, author.doc, NULL, 0));
    struct request_params params = {.epoch = rig_text(FIRST_EPOCH)};
    params.body = span_of_buffer(&author.delta);
    cr_assert_eq(submit(&endpoint_restore_copy, params), 413);
    cr_assert(strstr(rig->response.body, "max_documents_bytes"));
    params.body.size = 0;
    cr_assert_lt(submit(&endpoint_restore_copy, params), 300);
    cr_assert(rig_shows(rig, document, "Hello"));
}

// ----------------------------------------------------------------------------------------- undoing

/// Begins a history in which the agents 1 and 2 are sessions of the program "bot".
static void begin_with_bot(size_t length)
{
    author_finish(&author);
    author_init(&author, document, 7);
    replace(7, 0, 0, 'a', length);
    for (uint64_t agent = 1; agent <= 2; agent++)
        OK(weft_doc_set_author(author.doc, agent, (const uint8_t *)"bot", 3));
}

/// @param limit What the answer must name if the undo is refused.
static bool undo_bot(const char *limit)
{
    uint64_t before = digest();
    struct request_params params = {.author = rig_text("bot"),
                                    .since = rig_text("1970-01-01T00:00:02Z")};
    if (submit(&endpoint_undo_author, params) == 200)
        return true;
    cr_assert_eq(rig->response.status, 413, "%s", rig->response.body);
    cr_assert(strstr(rig->response.body, limit), "%s", rig->response.body);
    cr_assert_eq(digest(), before);
    return false;
}

Test(large_requests, an_undo_does_not_write_one_text_very_many_times)
{
    static uint8_t text[100000];
    char base[sizeof(rig->response.version)];
    restart(1 << 30);
    struct span body = {memset(text, 'a', sizeof(text)), sizeof(text)};
    submit(&endpoint_put_text, (struct request_params){.body = body});
    strcpy(base, rig->response.version);
    for (uint64_t agent = 1; agent <= 200; agent++) {
        struct request_params params = {
            .base = rig_text(base), .agent = agent, .display_name = rig_text("bot"), .json = true};
        params.body = (struct span){(const uint8_t *)"\x91\x93\0\xce\0\1\x86\xa0\xa0", 9};
        cr_assert_eq(submit(&endpoint_patch_text, params), 200); // [[0, 100000, ""]]
        if (agent == 3)
            cr_assert(undo_bot(""));
    }
    cr_assert_not(undo_bot("16 MiB"));
}

Test(large_requests, an_undo_is_not_charged_for_deletes_that_are_cancelled_or_for_undeletes)
{
    enum { LENGTH = 1000000 };
    for (uint64_t restorer = 1; restorer <= 7; restorer += 6) { // the program itself, or a person
        struct weft_buffer version;
        restart(96 << 20);
        begin_with_bot(LENGTH);
        weft_buffer_init(&version, NULL);
        OK(weft_doc_version(&version, author.doc));
        for (int i = 0; i < 20; i++) {
            replace(1, 0, LENGTH, 'b', 0);
            OK(weft_doc_set_agent(author.doc, restorer));
            OK(weft_doc_restore(author.doc, version.data, version.size));
        }
        replace(1, 0, LENGTH, 'b', 0);
        weft_buffer_finish(&version);
        cr_assert(import());
        cr_assert(undo_bot(""));
        submit(&endpoint_get_digest, (struct request_params){0});
        cr_assert(strstr(rig->response.body, "\"length\":1000000,"), "%s", rig->response.body);
    }
}

Test(large_requests, a_program_that_has_filled_the_share_by_rewriting_can_be_undone)
{
    for (uint32_t sessions = 1; sessions <= 2; sessions++) {
        restart(SHARE);
        begin_with_bot(4000);
        for (uint32_t i = 0; i < 600; i++)
            replace(1 + i % sessions, 0, 4000, 'b', 4000);
        cr_assert(import());
        // With two sessions, undoing each step writes the text of the one before.
        cr_assert_eq(undo_bot("max_documents_bytes"), sessions == 1);
        rig->limits.documents_bytes_max *= 2;
        rig_restart(rig);
        cr_assert(undo_bot(""));
        submit(&endpoint_get_text, (struct request_params){0});
        cr_assert_eq(rig->response.body_size, 4000);
        cr_assert_not(memchr(rig->response.body, 'b', 4000));
    }
}

Test(large_requests, many_small_edits_of_a_short_text_can_be_undone_near_the_share)
{
    begin_with_bot(1000);
    for (uint32_t i = 0; weft_doc_stats(author.doc).memory < SHARE * 3 / 4; i++)
        replace(1, i * 7 % 1000, 1, 'b', 1);
    restart(2 * SHARE);
    cr_assert(import());
    rig->limits.documents_bytes_max /= 2;
    rig_restart(rig);
    cr_assert(undo_bot("max_documents_bytes"));
}

static void take_turns(uint32_t count)
{
    begin_with_bot(1);
    for (uint32_t i = 0; i < count; i++)
        replace(1 + i % 2, 0, 0, 'b', 1);
}

Test(large_requests, an_undo_does_not_double_a_large_history)
{
    take_turns(SHARE / 100);
    cr_assert(import());
    cr_assert_not(undo_bot("max_documents_bytes"));
    restart(2 * measure());
    cr_assert(import());
    cr_assert(undo_bot(""));
    cr_assert(rig_shows(rig, document, "a"));
}

Test(large_requests, an_undo_counts_the_pieces_into_which_others_have_cut_an_insert)
{
    enum { PIECES = SHARE / 90 };
    begin_with_bot(1);
    replace(1, 0, 0, 'b', 2 * PIECES);
    for (uint32_t i = 0; i < PIECES; i++)
        replace(7, i, 1, 'a', 0);
    cr_assert(import());
    cr_assert_not(undo_bot("max_documents_bytes"));
}

/// Returns the processor time for undoing steps, half of which somebody else has deleted.
static clock_t time_undo(uint32_t steps)
{
    restart(1 << 30);
    take_turns(steps);
    replace(7, steps / 2, steps / 2, 'a', 0);
    cr_assert(import());
    clock_t start = clock();
    cr_assert(undo_bot(""));
    return clock() - start;
}

Test(large_requests, the_work_of_an_undo_does_not_grow_with_the_square_of_its_steps)
{
    clock_t few = time_undo(4000);
    cr_assert_lt(time_undo(32 * 4000), 8 * 32 * few + CLOCKS_PER_SEC / 10);
}
