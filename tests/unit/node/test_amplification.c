// SPDX-License-Identifier: MIT
// Small edits that would make a document very expensive, and large ones that are ordinary.
#include <criterion/criterion.h>
#include <string.h>

#include <weft/rich.h>

#include "rig.h"

#define FIRST_EPOCH "000000000000000000000000000000000000000000000000"

static struct rig *rig;
static struct author author;

static void start(void)
{
    rig = rig_start("a", NULL, NULL);
    author_init(&author, document, 7);
}

static void finish(void)
{
    author_finish(&author);
    rig_finish_all();
}

TestSuite(amplification, .init = start, .fini = finish);

/// The result is valid until the next call.
static struct span repeated(char character, size_t count)
{
    static uint8_t bytes[2 << 20];
    return (struct span){memset(bytes, character, count), count};
}

static uint16_t submit(const struct endpoint *endpoint, struct request_params params)
{
    params.endpoint = endpoint;
    params.document = rig_text(document);
    rig_submit(rig, &params);
    return rig->response.status;
}

static uint16_t put(enum doc_format format, struct span body)
{
    return submit(&endpoint_put_text,
                  (struct request_params){.body = body, .format = format, .rich = true});
}

/// Replaces every `find`; without one, `deleted` characters after the first two.
static uint16_t patch(struct request_params params, const char *find, uint64_t deleted,
                      struct span text)
{
    author.delta.size = 0;
    struct pack_writer writer = pack_writer_begin(&author.delta);
    pack_array(&writer, 1);
    pack_array(&writer, find ? 4 : 3);
    if (find) {
        pack_nil(&writer);
        pack_u64(&writer, true);
        pack_literal(&writer, find);
    } else {
        pack_u64(&writer, 2);
        pack_u64(&writer, deleted);
    }
    pack_str(&writer, text);
    cr_assert_eq(pack_writer_end(&writer), WEFT_OK);
    params.json = true;
    params.body = span_of_buffer(&author.delta);
    return submit(&endpoint_patch_text, params);
}

static uint16_t splice_as(const char *name, uint64_t deleted, struct span text)
{
    return patch((struct request_params){.display_name = rig_text(name)}, NULL, deleted, text);
}

/// Sends all of the author's edits, which get the same checks as those of a client.
static uint16_t import(void)
{
    bool exists = submit(&endpoint_get_digest, (struct request_params){0}) == 200;
    author.delta.size = 0;
    cr_assert_eq(weft_buffer_append(&author.delta, "\0\0\0", 4), WEFT_OK); // it has no times
    cr_assert_eq(weft_doc_delta_since(&author.delta, author.doc, NULL, 0), WEFT_OK);
    return submit(&endpoint_import_history,
                  (struct request_params){.body = span_of_buffer(&author.delta),
                                          .epoch = rig_text(exists ? FIRST_EPOCH : "")});
}

static void type(uint64_t deleted, struct span text)
{
    cr_assert_eq(weft_doc_delete(author.doc, WEFT_SCALARS, 0, deleted), WEFT_OK);
    cr_assert_eq(weft_doc_insert(author.doc, WEFT_SCALARS, 0, text.data, text.size), WEFT_OK);
}

/// Sets the same value in many notes, which share its string.
static void set_value(struct weft_id subject, struct span json, int count)
{
    struct weft_rich_value value = {.key = (const uint8_t *)"level",
                                    .key_size = 5,
                                    .type = WEFT_RICH_JSON,
                                    .json = json.data,
                                    .json_size = json.size};
    struct weft_rich_writer *writer;
    cr_assert_eq(weft_rich_writer_create(&writer, author.doc, WEFT_RUN_NOTES), WEFT_OK);
    while (count-- > 0)
        cr_assert_eq(weft_rich_set(writer, subject, (struct weft_rich_values){&value, 1}), WEFT_OK);
    cr_assert_eq(weft_rich_commit(writer), WEFT_OK);
    weft_rich_writer_destroy(writer);
}

Test(amplification, a_patch_inserts_little_more_than_its_size)
{
    put(DOC_FORMAT_TEXT, repeated('a', 1000));
    cr_assert_eq(patch((struct request_params){0}, "a", 0, repeated('b', 1100)), 413);
    cr_assert_eq(patch((struct request_params){0}, "a", 0, repeated('b', 1000)), 200);
    cr_assert_eq(splice_as("Ada", 0, repeated('\n', 2 << 20)), 200);
}

Test(amplification, no_request_gives_a_rich_document_too_many_lines)
{
    static char code[200010] = "```";
    char base[sizeof(rig->response.version)];
    memset(code + 3, '\n', 200005);
    cr_assert_eq(put(DOC_FORMAT_MARKDOWN, rig_text(code)), 413);
    cr_assert_eq(put(DOC_FORMAT_MARKDOWN, rig_text("a")), 201);
    strcpy(base, rig->response.version);
    cr_assert_eq(put(DOC_FORMAT_TEXT, repeated('\n', 200001)), 413);
    struct request_params repeatable = {.base = rig_text(base), .agent = 9};
    for (int tries = 0; tries < 2; tries++)
        cr_assert_eq(patch(repeatable, NULL, 0, repeated('\n', 199999)), 200);
    cr_assert_eq(splice_as("Ada", 0, rig_text("\n")), 413);
    cr_assert(strstr(rig->response.body, "200,000 lines"));
    cr_assert_eq(patch((struct request_params){.base = rig_text(base)}, NULL, 0, rig_text("\n")),
                 413);
    cr_assert_eq(splice_as("Ada", 1, rig_text("words\n")), 200);
}

Test(amplification, undoing_does_not_bring_back_too_many_lines)
{
    struct request_params undo = {.author = rig_text("Ben"),
                                  .since = rig_text("1970-01-01T00:00:02Z")};
    put(DOC_FORMAT_MARKDOWN, rig_text("a"));
    splice_as("Ada", 0, repeated('\n', 150000));
    splice_as("Ben", 150000, rig_text("b"));
    cr_assert_eq(splice_as("Ada", 0, repeated('\n', 150000)), 200);
    cr_assert_eq(submit(&endpoint_undo_author, undo), 413);
    splice_as("Ada", 150000, rig_text("c"));
    cr_assert_eq(submit(&endpoint_undo_author, undo), 200);
}

Test(amplification, restoring_does_not_bring_back_too_many_lines)
{
    type(0, repeated('\n', 200001));
    type(200000, rig_text("a"));
    set_value((struct weft_id){7, 200000}, rig_text("1"), 1);
    cr_assert_eq(import(), 201);
    // These versions have the first 200,001 and 200,000 operations.
    cr_assert_eq(rig_request(rig, &endpoint_restore_version, document, "010700000000000000c19a0c"),
                 413);
    cr_assert_eq(rig_request(rig, &endpoint_restore_version, document, "010700000000000000c09a0c"),
                 200);
}

Test(amplification, a_long_plain_document_takes_data_but_no_formatting)
{
    type(0, repeated('\n', 300000));
    set_value(WEFT_ID_ROOT, rig_text("1"), 1);
    cr_assert_eq(import(), 201);
    cr_assert_eq(splice_as("Ada", 0, rig_text("\n")), 200);
    cr_assert_eq(put(DOC_FORMAT_MARKDOWN, rig_text("a")), 413);
    set_value((struct weft_id){7, 0}, rig_text("1"), 1);
    cr_assert_eq(import(), 413);
}

Test(amplification, only_the_lines_that_are_left_of_a_history_count)
{
    type(0, repeated('\n', 150000));
    set_value((struct weft_id){7, 0}, rig_text("1"), 1);
    type(150000, repeated('\n', 200001));
    cr_assert_eq(import(), 413);
    type(1, rig_text("a"));
    cr_assert_eq(import(), 201);
    type(2, rig_text("b\n"));
    cr_assert_eq(import(), 200);
    type(0, rig_text("\n"));
    cr_assert_eq(import(), 413);
}

Test(amplification, a_document_that_has_too_many_lines_can_be_cut_down_cheaply)
{
    struct rig *other = rig_start("b", NULL, "a");
    rig_mesh(2000);
    put(DOC_FORMAT_MARKDOWN, rig_text("a"));
    rig_submit(other, &(struct request_params){.endpoint = &endpoint_put_text,
                                               .document = rig_text(document),
                                               .body = repeated('\n', 400000)});
    rig_mesh(3000);
    cr_assert(rig_agree(rig, other, document));
    cr_assert_eq(splice_as("Ada", 0, rig_text("\n")), 413);
    cr_assert_eq(splice_as("Ada", 0, rig_text("word")), 200);
    size_t before = rig->memory.used;
    cr_assert_eq(put(DOC_FORMAT_TEXT, rig_text("\nshort")), 200);
    cr_assert_lt(rig->memory.used, before + (4 << 20));
    cr_assert_eq(splice_as("Ada", 0, rig_text("\n")), 200);
}

Test(amplification, large_notes_count_by_their_expanded_size)
{
    rig->limits.document_bytes_max = 1 << 20;
    rig_restart(rig);
    type(0, rig_text("\nword"));
    set_value((struct weft_id){7, 0}, repeated('1', 10000), 70);
    cr_assert_eq(import(), 201);
    uint32_t tasks = rig->task_count;
    cr_assert_eq(submit(&endpoint_get_text, (struct request_params){.format = DOC_FORMAT_HTML}),
                 200);
    cr_assert_gt(rig->task_count, tasks, "the worker exports it");
    set_value((struct weft_id){7, 0}, repeated('1', 200), 10000);
    cr_assert_eq(import(), 200, "ordinary notes count as they are stored");
    rig_restart(rig);
    set_value((struct weft_id){7, 0}, repeated('1', 10000), 70);
    cr_assert_eq(import(), 413);
}
