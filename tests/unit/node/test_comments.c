// SPDX-License-Identifier: MIT
// What a node accepts from people who comment, and how comments are moderated.
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include <weft/weft.h>

#include "base/endian.h"
#include "base/varint.h"
#include "doc/doc_impl.h"
#include "node/requests/search_tags.h"
#include "node/rooms/comment_quota.h"
#include "node/rooms/room.h"
#include "node/state.h"
#include "rig_access.h"
#include "tests/support/deltas.h"

TestSuite(comments, .fini = rig_finish_all);

#define ADA "Ada write:notes"
#define CLEO "Cleo comment:notes"
#define BYTES(text) ((struct span){(const uint8_t *)text, sizeof(text) - 1})
#define COMMENT BYTES("\0\0\1\x25\2\6\"a\"") // no names; NEW with a body

static struct weft_doc *doc_at(struct rig *rig)
{
    struct room *room;
    cr_assert_eq(room_open(rig->node, rig_text(document), &room), WEFT_OK);
    return room->doc;
}

static uint16_t call(struct rig *rig, const char *credential, const struct endpoint *endpoint,
                     const char *comment, const char *body)
{
    return submit_as(rig, credential,
                     (struct request_params){.endpoint = endpoint,
                                             .document = rig_text(document),
                                             .comment = rig_text(comment),
                                             .body = rig_text(body)});
}

static struct rig *start(void)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    cr_assert_eq(call(rig, MANAGER, &endpoint_put_text, "", "Offer"), 201);
    return rig;
}

/// Completes a run as the next one of its agent, and makes a delta of it.
static void encode(struct weft_buffer *delta, const struct weft_doc *doc, struct weft_run run,
                   struct span payload)
{
    run.seq = weft_doc_next_seq(doc, run.agent);
    run.lamport = weft_doc_stats(doc).atoms + 1;
    run.target = WEFT_ID_ROOT;
    run.text = payload.data;
    run.text_size = payload.size;
    weft_buffer_init(delta, NULL);
    delta_of_runs(delta, &run, 1);
}

/// Sends a delta from a new client; taken. Returns the code of the error, or 0.
static uint32_t send_delta(struct rig *rig, const char *credential, struct weft_buffer delta)
{
    rig_sign_in(rig, 0, credential);
    uint32_t room = rig_join(rig, 0, document);
    rig_send(
        rig, 0,
        &(struct wire_message){
            .type = WIRE_DELTA, .room = room, .number = 1, .deltas = {span_of_buffer(&delta)}});
    rig_settle(rig);
    const struct wire_message *error = rig_find(rig, 0, WIRE_ERROR);
    uint32_t code = error ? error->code : 0;
    rig_step(rig,
             &(struct node_event){.kind = NODE_CLIENT_CLOSED, .client = {0, rig->generation[0]}});
    while (rig_find(rig, 0, 0))
        continue;
    weft_buffer_finish(&delta);
    return code;
}

static uint32_t send_run(struct rig *rig, const char *credential, uint64_t agent, uint8_t kind,
                         uint32_t length, struct span payload)
{
    struct weft_buffer delta;
    encode(&delta, doc_at(rig), (struct weft_run){.kind = kind, .length = length, .agent = agent},
           payload);
    return send_delta(rig, credential, delta);
}

/// Returns a run of comments that all share one body. Valid until the next call.
static struct span sharing(uint32_t count, size_t body_size)
{
    static uint8_t bytes[48 << 10];
    size_t size = 5;
    memcpy(bytes, "\0\0\1\x25\2", size);
    size += varint_put(bytes + size, body_size << 1);
    memset(bytes + size, '1', body_size);
    size += body_size;
    for (uint32_t i = 1; i < count; i++, size += 6)
        memcpy(bytes + size, "\0\1\x25\2\x81\1", 6);
    return (struct span){bytes, size};
}

static bool count_comment(void *context, const struct weft_rich_comment *comment)
{
    (void)comment;
    ++*(uint32_t *)context;
    return true;
}

static uint32_t comments_at(struct rig *rig)
{
    uint32_t count = 0;
    cr_assert_eq(weft_rich_comments(doc_at(rig), WEFT_SCALARS, count_comment, &count), WEFT_OK);
    return count;
}

Test(comments, malformed_notes_and_unknown_kinds_are_refused_from_everybody)
{
    struct rig *rig = start();
    const struct span bad[] = {BYTES(""),
                               BYTES("\0"),
                               BYTES("\0\0\0\0"),
                               BYTES("\0\0\1\x25\2\2x"),
                               BYTES("\0\0\1\2\xff\0"),
                               BYTES("\x09\0\0")};
    uint64_t atoms = weft_doc_stats(doc_at(rig)).atoms;
    for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++) {
        cr_expect_eq(send_run(rig, CLEO, 5, WEFT_RUN_COMMENTS, 1, bad[i]), WIRE_INVALID_EDIT, "%zu",
                     i);
        cr_expect_eq(send_run(rig, MANAGER, 5, WEFT_RUN_NOTES, 1, bad[i]), WIRE_INVALID_EDIT, "%zu",
                     i);
    }
    cr_expect_eq(send_run(rig, CLEO, 5, WEFT_RUN_COMMENTS, 1 << 24, COMMENT), WIRE_INVALID_EDIT);
    cr_expect_eq(send_run(rig, CLEO, 5, WEFT_RUN_AUTHOR, 1 << 24, BYTES("\5\0\0\0\0\0\0\0Cleo")),
                 WIRE_INVALID_EDIT);
    cr_expect_eq(send_run(rig, MANAGER, 5, 9, 1, BYTES("\0")), WIRE_NEWER_FORMAT);
    cr_expect_eq(weft_doc_stats(doc_at(rig)).atoms, atoms);
    cr_expect_eq(send_run(rig, CLEO, 5, WEFT_RUN_COMMENTS, 1, COMMENT), 0);
    cr_expect_eq(send_run(rig, CLEO, 5, WEFT_RUN_AUTHOR, 1, BYTES("\5\0\0\0\0\0\0\0Cleo")),
                 WIRE_FORBIDDEN, "a commenter names an agent only once");
}

Test(comments, neither_one_person_nor_all_guests_can_use_up_the_room_for_comments)
{
    struct rig *rig = start();
    uint32_t codes[] = {0, 0, WIRE_TOO_LARGE};
    cr_expect_eq(send_run(rig, CLEO, 5, WEFT_RUN_COMMENTS, 100, sharing(100, 14000)),
                 WIRE_TOO_LARGE);
    cr_expect_eq(send_run(rig, CLEO, 5, WEFT_RUN_COMMENTS, 5000, sharing(5000, 1)), 0);
    cr_expect_eq(send_run(rig, CLEO, 6, WEFT_RUN_COMMENTS, 1, COMMENT), WIRE_TOO_LARGE);
    cr_expect_eq(call(rig, CLEO, &endpoint_add_comment, "", "{\"from\":0,\"to\":1,\"body\":\"a\"}"),
                 413);
    for (uint32_t i = 0; i < 3; i++) {
        char guest[64];
        snprintf(guest, sizeof(guest), "-%u comment:notes", i);
        cr_expect_eq(send_run(rig, guest, 10 + i, WEFT_RUN_COMMENTS, 4000, sharing(4000, 1)),
                     codes[i], "%u", i);
    }
    cr_expect_eq(send_run(rig, ADA, 7, WEFT_RUN_COMMENTS, 5000, sharing(5000, 1)), 0);
    cr_expect_eq(send_run(rig, MANAGER, 8, WEFT_RUN_COMMENTS, 2000, sharing(2000, 1)), 0);
    cr_expect_eq(send_run(rig, MANAGER, 8, WEFT_RUN_COMMENTS, 1, COMMENT), WIRE_TOO_LARGE);
    cr_expect_eq(call(rig, MANAGER, &endpoint_remove_comment, "5.0", ""), 200);
    cr_expect_eq(call(rig, MANAGER, &endpoint_renew_document, "", ""), 200);
    cr_expect_eq(send_run(rig, CLEO, 6, WEFT_RUN_COMMENTS, 1, COMMENT), 0);
}

Test(comments, a_writer_uses_their_own_share_under_the_agent_of_another)
{
    struct rig *rig = start();
    cr_assert_eq(send_run(rig, CLEO, 5, WEFT_RUN_COMMENTS, 1, COMMENT), 0);
    cr_expect_eq(send_run(rig, ADA, 5, WEFT_RUN_COMMENTS, 4999, sharing(4999, 1)), 0);
    cr_expect_eq(send_run(rig, ADA, 5, WEFT_RUN_COMMENTS, 2, sharing(2, 1)), WIRE_TOO_LARGE);
    cr_expect_eq(send_run(rig, CLEO, 6, WEFT_RUN_COMMENTS, 2, sharing(2, 1)), 0);
}

/// Returns a delta with comments as a renewal writes them: under reserved agents.
static struct weft_buffer renewed_comments(uint32_t count, size_t body_size)
{
    struct span name = rig_text(document);
    struct weft_doc_options options = {.name = name.data, .name_size = name.size};
    struct weft_apply_result result;
    struct weft_buffer delta;
    struct weft_doc *from;
    struct weft_doc *copy;
    cr_assert(!weft_doc_create(&from, NULL) && !weft_doc_create(&copy, &options));
    encode(&delta, from, (struct weft_run){.kind = WEFT_RUN_COMMENTS, .length = count, .agent = 5},
           sharing(count, body_size));
    cr_assert_eq(weft_doc_apply(&result, from, WEFT_APPLY_STRICT, delta.data, delta.size), WEFT_OK);
    delta.size = 0;
    cr_assert(!weft_rich_copy_initial(copy, from) && !weft_doc_delta_since(&delta, copy, NULL, 0));
    weft_doc_destroy(copy);
    weft_doc_destroy(from);
    return delta;
}

Test(comments, a_writer_uses_their_own_share_under_reserved_agents)
{
    struct rig *rig = start();
    cr_expect_eq(send_delta(rig, ADA, renewed_comments(3000, 1)), 0);
    cr_expect_eq(send_delta(rig, ADA, renewed_comments(3000, 2)), WIRE_TOO_LARGE);
}

Test(comments, a_renewal_does_not_let_one_person_take_all_the_room_that_is_left)
{
    struct rig *rig = start();
    for (int i = 0; i < 4; i++)
        cr_assert_eq(send_run(rig, MANAGER, 8, WEFT_RUN_COMMENTS, 4000, sharing(4000, 1)), 0);
    cr_assert_eq(call(rig, MANAGER, &endpoint_renew_document, "", ""), 200);
    cr_expect_eq(send_run(rig, CLEO, 5, WEFT_RUN_COMMENTS, 1001, sharing(1001, 1)), WIRE_TOO_LARGE);
    cr_expect_eq(send_run(rig, CLEO, 5, WEFT_RUN_COMMENTS, 1000, sharing(1000, 1)), 0);
}

/// Returns a run of comments that share their data. It mentions people whose ids are numbers.
/// Valid until the next call.
static struct span mentioning(uint32_t count, uint32_t people)
{
    static uint8_t bytes[16 << 10];
    char json[4096] = "{\"mentions\":{";
    for (uint32_t i = 0; i < people; i++)
        sprintf(json + strlen(json), "\"%032u\":0%s", i, i + 1 < people ? "," : "}}");
    size_t size = 9;
    memcpy(bytes, "\0\0\1\10data\2", size);
    size += varint_put(bytes + size, strlen(json) << 1);
    size += (size_t)sprintf((char *)bytes + size, "%s", json);
    for (uint32_t i = 1; i < count; i++, size += 7)
        memcpy(bytes + size, "\0\1\x81\1\2\x83\1", 7);
    return (struct span){bytes, size};
}

Test(comments, each_mention_counts_like_a_comment)
{
    struct rig *rig = start();
    cr_expect_eq(send_run(rig, CLEO, 5, WEFT_RUN_COMMENTS, 101, mentioning(101, 49)),
                 WIRE_TOO_LARGE);
    cr_expect_eq(send_run(rig, CLEO, 5, WEFT_RUN_COMMENTS, 100, mentioning(100, 49)), 0);
    cr_expect_eq(send_run(rig, CLEO, 5, WEFT_RUN_COMMENTS, 1, COMMENT), WIRE_TOO_LARGE);
}

Test(comments, the_mentions_of_guests_do_not_crowd_out_those_of_others)
{
    struct rig *rig = start();
    struct weft_buffer tags;
    char tag[64];
    cr_assert_eq(send_run(rig, "-1 comment:notes", 5, WEFT_RUN_COMMENTS, 150, mentioning(150, 30)),
                 0);
    cr_assert_eq(send_run(rig, CLEO, 6, WEFT_RUN_COMMENTS, 1, mentioning(1, 50)), 0);
    weft_buffer_init(&tags, NULL);
    cr_assert_eq(search_tags_of(&tags, doc_at(rig), BYTES(""), BYTES("Offer")), WEFT_OK);
    snprintf(tag, sizeof(tag), TAG_CONCERN "%032u", 49U);
    cr_expect_not_null(memmem(tags.data, tags.size, tag, strlen(tag)));
    weft_buffer_finish(&tags);
}

Test(comments, without_access_control_counting_comments_reads_no_receipts)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    struct weft_buffer delta = renewed_comments(1, 1);
    struct weft_apply_result result;
    struct comment_usage more = {.notes = 1};
    const char *problem;
    struct room *room;
    cr_assert_eq(room_open(rig->node, rig_text(document), &room), WEFT_OK);
    cr_assert_eq(weft_doc_apply(&result, room->doc, WEFT_APPLY_STRICT, delta.data, delta.size),
                 WEFT_OK);
    cr_assert_eq(result.atoms_applied, 1);
    cr_expect_eq(comment_quota_check(&problem, rig->node, room, NULL, false, more), WEFT_OK);
    cr_expect_null(room->doc->authors->index, "forged receipts can make each reading a full pass");
    weft_buffer_finish(&delta);
}

Test(comments, the_sessions_of_guests_who_type_leave_room_for_guests_who_comment)
{
    struct rig *rig = start();
    struct weft_run runs[50];
    uint8_t names[50][9];
    for (uint64_t agent = 100; agent < 100 + COMMENT_AGENTS_MAX / COMMENT_GUESTS_SHARE;) {
        struct weft_buffer delta;
        for (uint32_t i = 0; i < 50; i++) {
            bool types = i % 2 == 1;
            endian_put_u64(names[i], agent);
            names[i][8] = 'G';
            runs[i] = (struct weft_run){.kind = types ? WEFT_RUN_INSERT : WEFT_RUN_AUTHOR,
                                        .length = 1,
                                        .agent = agent,
                                        .seq = types,
                                        .lamport = 1 + types,
                                        .target = WEFT_ID_ROOT,
                                        .text = types ? &names[i][8] : names[i],
                                        .text_size = types ? 1 : sizeof(names[i])};
            agent += types;
        }
        weft_buffer_init(&delta, NULL);
        delta_of_runs(&delta, runs, 50);
        cr_assert_eq(send_delta(rig, "-1 write:notes", delta), 0);
    }
    cr_expect_eq(send_run(rig, "-2 comment:notes", 5, WEFT_RUN_COMMENTS, 1, COMMENT), 0);
}

static bool find_clock(void *context, const struct weft_run *run)
{
    uint64_t *clock = context;
    *clock = run->lamport + run->length > *clock ? run->lamport + run->length : *clock;
    return true;
}

/// Sends a comment with a Lamport time, behind a run that the document has already.
static uint32_t send_late(struct rig *rig, const char *credential, uint64_t agent, uint64_t lamport,
                          const struct weft_run *known)
{
    struct weft_buffer delta;
    struct weft_run runs[] = {known ? *known : (struct weft_run){0},
                              {.kind = WEFT_RUN_COMMENTS,
                               .length = 1,
                               .agent = agent,
                               .seq = weft_doc_next_seq(doc_at(rig), agent),
                               .lamport = lamport,
                               .target = WEFT_ID_ROOT,
                               .text = COMMENT.data,
                               .text_size = COMMENT.size}};
    weft_buffer_init(&delta, NULL);
    delta_of_runs(&delta, runs + !known, 2 - !known);
    return send_delta(rig, credential, delta);
}

Test(comments, nobody_can_advance_the_clock_so_far_that_later_edits_are_refused)
{
    const char *const attackers[] = {CLEO, "Eve write:notes"};
    for (size_t i = 0; i < 2; i++) {
        struct rig *rig = start();
        struct span payload = sharing(100, 1);
        struct weft_run known = {.kind = WEFT_RUN_COMMENTS,
                                 .length = 100,
                                 .agent = 5,
                                 .lamport = weft_doc_stats(doc_at(rig)).atoms + 1,
                                 .target = WEFT_ID_ROOT,
                                 .text = payload.data,
                                 .text_size = payload.size};
        cr_assert_eq(send_run(rig, attackers[i], 5, known.kind, known.length, payload), 0);
        // It finds the greatest time that is accepted.
        uint64_t lamport = 0;
        for (uint64_t step = 1U << 30; step > 0; step /= 2)
            lamport += send_late(rig, attackers[i], 5, lamport + step, &known) == 0 ? step : 0;
        for (uint64_t agent = 6; agent < 8; agent++) {
            uint64_t clock = 0;
            weft_doc_visit_runs(doc_at(rig), find_clock, &clock);
            cr_expect_gt(clock, 1000000);
            cr_expect_eq(send_late(rig, agent == 6 ? ADA : attackers[i], agent, clock, NULL), 0,
                         "%zu", i);
        }
        rig_finish_all();
    }
}

Test(comments, the_names_in_the_header_of_a_comment_count_against_its_author)
{
    struct rig *rig = start();
    static uint8_t bytes[2 + 2048 * 10 + 7] = {0x80, 0x10}; // 2,048 names
    cr_assert_eq(send_run(rig, CLEO, 5, WEFT_RUN_COMMENTS, 1, COMMENT), 0);
    for (size_t i = 0; i < 2048; i++)
        memcpy(bytes + 2 + 10 * i, "\2\5", 2); // 5.0
    memcpy(bytes + sizeof(bytes) - 7, "\0\1\x25\2\4{}", 7);
    rig->node->limits.document_bytes_max = 1 << 20; // 64 KiB for each person
    uint32_t accepted = 0;
    while (accepted < 10 &&
           send_run(rig, CLEO, 6, WEFT_RUN_COMMENTS, 1, (struct span){bytes, sizeof(bytes)}) == 0)
        accepted++;
    cr_expect_eq(accepted, 3);
}

Test(comments, guests_without_a_name_share_their_room_over_http_too)
{
    struct rig *rig = start();
    static char body[14100];
    snprintf(body, sizeof(body), "{\"from\":0,\"to\":1,\"body\":\"%014000d\"}", 0);
    uint32_t accepted = 0;
    for (uint32_t i = 0; i < 200; i++) {
        char guest[64];
        snprintf(guest, sizeof(guest), "-%u comment:notes link:a", i % 4);
        accepted += call(rig, guest, &endpoint_add_comment, "", body) == 201;
    }
    cr_expect_leq(accepted, COMMENT_BYTES_MAX / COMMENT_GUESTS_SHARE / 14000);
    cr_expect_eq(call(rig, CLEO, &endpoint_add_comment, "", body), 201);
}

Test(comments, guests_cannot_add_so_many_agents_that_a_version_cannot_be_labelled)
{
    struct rig *rig = start();
    for (uint32_t i = 0; i < 40; i++) {
        struct weft_run runs[50];
        struct weft_buffer delta;
        char guest[64];
        for (uint32_t j = 0; j < 50; j++)
            runs[j] = (struct weft_run){.kind = WEFT_RUN_COMMENTS,
                                        .length = 1,
                                        .agent = 100 + 50 * i + j,
                                        .lamport = 1,
                                        .target = WEFT_ID_ROOT,
                                        .text = COMMENT.data,
                                        .text_size = COMMENT.size};
        weft_buffer_init(&delta, NULL);
        delta_of_runs(&delta, runs, 50);
        snprintf(guest, sizeof(guest), "-%u comment:notes", i);
        send_delta(rig, guest, delta);
    }
    cr_expect_eq(comments_at(rig), COMMENT_AGENTS_MAX / COMMENT_GUESTS_SHARE);
    struct request_params label = {
        .endpoint = &endpoint_set_label, .document = rig_text(document), .label = rig_text("sent")};
    cr_expect_eq(submit_as(rig, MANAGER, label), 200);
}

Test(comments, authors_change_their_own_and_a_manager_removes_any)
{
    struct rig *rig = start();
    struct span hide = BYTES("\1\2\5\0\0\0\0\0\0\0\0\1\0\1\x09\2\x31"); // SET 5.0 $shown false
    cr_assert_eq(send_run(rig, CLEO, 5, WEFT_RUN_COMMENTS, 3, sharing(3, 1)), 0);
    cr_expect_eq(call(rig, ADA, &endpoint_edit_comment, "5.1", "{\"body\":\"Ada's\"}"), 403);
    cr_expect_eq(call(rig, MANAGER, &endpoint_edit_comment, "5.1", "{\"body\":\"Anna's\"}"), 403);
    cr_expect_eq(call(rig, ADA, &endpoint_remove_comment, "5.1", ""), 403);
    cr_expect_eq(send_run(rig, ADA, 6, WEFT_RUN_COMMENTS, 1, hide), WIRE_FORBIDDEN);
    cr_expect_eq(call(rig, CLEO, &endpoint_edit_comment, "5.1", "{\"body\":\"Cleo's\"}"), 200);
    cr_expect_eq(call(rig, CLEO, &endpoint_remove_comment, "5.2", ""), 200);
    cr_expect_eq(call(rig, CLEO, &endpoint_remove_comment, "5.2", ""), 404);
    cr_expect_eq(send_run(rig, MANAGER, 6, WEFT_RUN_COMMENTS, 1, hide), 0);
    cr_assert_eq(call(rig, MANAGER, &endpoint_renew_document, "", ""), 200);
    cr_assert_eq(comments_at(rig), 1);
    cr_assert_eq(call(rig, CLEO, &endpoint_list_comments, "", ""), 200);
    cr_expect_not_null(strstr(rig->response.body,
                              "\"body\":\"Cleo's\",\"author\":\"Cleo\",\"by\":{\"name\":"
                              "\"Cleo\",\"status\":\"verified\",\"id\":\""),
                       "%s", rig->response.body);
    char id[40];
    cr_assert_eq(sscanf(rig->response.body, "{\"comments\":[{\"id\":\"%39[^\"]", id), 1);
    cr_expect_eq(call(rig, ADA, &endpoint_remove_comment, id, ""), 403);
    cr_expect_eq(call(rig, CLEO, &endpoint_remove_comment, id, ""), 200);
    cr_expect_eq(comments_at(rig), 0);
}

Test(comments, renewing_leaves_out_what_is_too_large_and_says_so)
{
    struct rig *rig = start();
    const uint32_t counts[] = {4000, 1, 2};
    const size_t sizes[] = {14000, 20000, 1};
    for (size_t i = 0; i < 3; i++) { // as if another node had accepted them
        struct weft_buffer delta;
        struct weft_apply_result result;
        encode(&delta, doc_at(rig),
               (struct weft_run){.kind = WEFT_RUN_COMMENTS, .length = counts[i], .agent = 5},
               sharing(counts[i], sizes[i]));
        cr_assert_eq(
            weft_doc_apply(&result, doc_at(rig), WEFT_APPLY_STRICT, delta.data, delta.size),
            WEFT_OK);
        weft_buffer_finish(&delta);
    }
    cr_assert_eq(call(rig, MANAGER, &endpoint_renew_document, "", ""), 200);
    cr_expect_str_eq(rig->response.body, "{\"left_out\":\"some comments\"}\n");
    cr_expect(comments_at(rig) > 500 && comments_at(rig) < 700);
}

static void part(struct rig *a, struct rig *b, bool parted)
{
    a->parted[b->index] = b->parted[a->index] = parted;
    a->linked[b->index] = b->linked[a->index] = !parted;
    rig_mesh(parted ? 100 : 20000);
}

Test(comments, a_commenter_who_forks_an_agent_displaces_neither_text_nor_comments)
{
    for (uint64_t agent = 5; agent < 13; agent++) { // a hash used to decide
        struct rig *a = start();
        struct rig *b = rig_start_guarded("b", "a");
        uint8_t name[] = {(uint8_t)agent, 0, 0, 0, 0, 0, 0, 0, 'A'};
        rig_mesh(8000);
        part(a, b, true);
        cr_assert_eq(send_run(a, ADA, agent, WEFT_RUN_AUTHOR, 1, (struct span){name, 9}), 0);
        if (agent & 1)
            cr_assert_eq(send_run(a, ADA, agent, WEFT_RUN_INSERT, 1, BYTES("x")), 0);
        cr_assert_eq(send_run(a, ADA, agent, WEFT_RUN_COMMENTS, 1, COMMENT), 0);
        name[8] += agent & 2; // the branches differ in the name, or after it
        cr_assert_eq(send_run(b, CLEO, agent, WEFT_RUN_AUTHOR, 1, (struct span){name, 9}), 0);
        cr_assert_eq(send_run(b, CLEO, agent, WEFT_RUN_COMMENTS, 2, sharing(2, 1)), 0);
        part(a, b, false);
        for (size_t i = 0; i < 2; i++) {
            cr_expect_eq(weft_doc_length(doc_at(i ? a : b), WEFT_SCALARS), 5 + (agent & 1));
            cr_expect_eq(comments_at(i ? a : b), 3);
        }
        rig_finish_all();
    }
}
