// SPDX-License-Identifier: MIT
// Whom a node records as the author of edits over HTTP and of clients' edits.
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include <weft/weft.h>

#include "codec/forks.h"
#include "node/rooms/room.h"
#include "rig_access.h"

TestSuite(authorship, .fini = rig_finish_all);

#define ADA "Ada write:notes"
#define EVE "Eve write:notes"

static uint16_t put_as(struct rig *rig, const char *credential, const char *author,
                       const char *text)
{
    return submit_as(rig, credential,
                     (struct request_params){.endpoint = &endpoint_put_text,
                                             .document = rig_text(document),
                                             .display_name = rig_text(author),
                                             .body = rig_text(text)});
}

static void download(struct rig *rig, struct weft_doc *doc)
{
    struct weft_apply_result result;
    cr_assert_eq(call_as(rig, MANAGER, &endpoint_get_delta, document), 200);
    cr_assert_eq(weft_doc_apply(&result, doc, WEFT_APPLY_STRICT,
                                (const uint8_t *)rig->response.body, rig->response.body_size),
                 WEFT_OK);
}

/// Checks the author of the text's last character.
static void expect_last(struct rig *rig, const char *name)
{
    struct author reader;
    struct weft_cursor last;
    struct weft_author author;
    author_init(&reader, document, 99);
    download(rig, reader.doc);
    cr_assert_eq(weft_doc_cursor_at(&last, reader.doc, WEFT_SCALARS,
                                    weft_doc_length(reader.doc, WEFT_SCALARS), WEFT_AFTER),
                 WEFT_OK);
    cr_assert_eq(weft_doc_find_author(&author, reader.doc, last.id), WEFT_OK);
    char text[WEFT_AUTHOR_BYTES_MAX + 1] = "";
    weft_author_format((uint8_t *)text, &author);
    cr_expect_str_eq(text, name);
    author_finish(&reader);
}

Test(authorship, over_http_the_credential_names_the_author)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    const char *const cases[][3] = {
        {ADA, "", "Ada"},
        {EVE, "Ada", "Eve"},
        {"Bo manage:notes write:*", "Ada", "Bo"},
        {"- write:notes", "Ada", "Ada (guest)"},
        {"- write:notes", "", "HTTP via a"},
        {"notes-app manage:*", "Ada", "Ada, through notes-app"},
        {ADA, "Ada", "Ada"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        char text[] = {(char)('a' + i), '\0'};
        cr_assert_lt(put_as(rig, cases[i][0], cases[i][1], text), 300);
        expect_last(rig, cases[i][2]);
    }
    cr_expect_eq(rig->edited, 6, "Ada's second edit has the agent of her first");
}

Test(authorship, the_x_weft_id_of_somebody_else_is_refused)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    struct request_params params = {.endpoint = &endpoint_put_text,
                                    .document = rig_text(document),
                                    .agent = 7,
                                    .body = rig_text("a")};
    cr_assert_eq(submit_as(rig, ADA, params), 201);
    cr_expect_eq(submit_as(rig, ADA, params), 200, "a retry");
    cr_expect_eq(submit_as(rig, EVE, params), 409);
    params.seq = 1;
    params.body = rig_text("a b");
    cr_expect_eq(submit_as(rig, EVE, params), 409);
    cr_expect_eq(submit_as(rig, ADA, params), 200);
    expect_last(rig, "Ada");
}

Test(authorship, a_client_gets_its_receipt_and_a_forgery_waits_for_the_members)
{
    struct rig *a = rig_start_guarded("a", NULL);
    struct author ada;
    struct author eve;
    rig_start_guarded("b", "a");
    rig_mesh(8000);
    author_init(&ada, document, 5);
    author_init(&eve, document, 5);
    rig_sign_in(a, 0, ADA);
    author_type(&ada, a, 0, rig_join(a, 0, document), "mine");
    rig_mesh(300);
    cr_expect_not_null(rig_find(a, 0, WIRE_NODE_DELTA));
    expect_last(a, "Ada");

    download(a, eve.doc);
    rig_sign_in(a, 1, EVE);
    struct wire_message delta = {.type = WIRE_DELTA, .room = rig_join(a, 1, document), .number = 2};
    author_type(&eve, a, 1, delta.room, " too");
    rig_settle(a);
    expect_error(a, 1, WIRE_MISSING);
    rig_mesh(1100);
    delta.deltas[0] = (struct span){eve.delta.data, eve.delta.size};
    rig_send(a, 1, &delta);
    rig_mesh(300);
    expect_last(a, "Ada, passed on by Eve");
    cr_expect(a->edited == 1 && a->passed_on == 1);
    author_finish(&ada);
    author_finish(&eve);
}

Test(authorship, a_commenter_cannot_continue_the_agent_of_somebody_else)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    struct author ada;
    author_init(&ada, document, 5);
    rig_sign_in(rig, 0, ADA);
    author_type(&ada, rig, 0, rig_join(rig, 0, document), "mine");
    rig_settle(rig);
    cr_assert_eq(weft_doc_set_author(ada.doc, 5, (const uint8_t *)"Ada", 3), WEFT_OK);
    ada.delta.size = 0;
    cr_assert_eq(weft_doc_delta_since(&ada.delta, ada.doc, NULL, 0), WEFT_OK);
    rig_sign_in(rig, 1, "Cleo comment:notes");
    rig_send(rig, 1,
             &(struct wire_message){.type = WIRE_DELTA,
                                    .room = rig_join(rig, 1, document),
                                    .number = 1,
                                    .deltas = {{ada.delta.data, ada.delta.size}}});
    rig_settle(rig);
    expect_error(rig, 1, WIRE_FORBIDDEN);
    author_finish(&ada);
}

// ----------------------------------------------------------------------------------------- attacks

static const char *const people[] = {"Ada", "Bob", "Eve"}; // each types only their initial

static struct weft_doc *doc_at(struct rig *rig)
{
    struct room *room;
    cr_assert_eq(room_open(rig->node, rig_text(document), &room), WEFT_OK);
    return room->doc;
}

/// Opens a session with a copy of what a node has.
static void begin(struct author *session, struct rig *rig, uint64_t agent)
{
    struct weft_apply_result result;
    author_init(session, document, agent);
    cr_assert_eq(weft_doc_delta_since(&session->delta, doc_at(rig), NULL, 0), WEFT_OK);
    if (session->delta.size > 0)
        cr_assert_eq(weft_doc_apply(&result, session->doc, WEFT_APPLY_STRICT, session->delta.data,
                                    session->delta.size),
                     WEFT_OK);
}

static void append(struct author *session, uint64_t agent, const char *person)
{
    cr_assert_eq(weft_doc_set_agent(session->doc, agent), WEFT_OK);
    cr_assert_eq(weft_doc_insert(session->doc, WEFT_SCALARS,
                                 weft_doc_length(session->doc, WEFT_SCALARS),
                                 (const uint8_t *)person, 1),
                 WEFT_OK);
}

static void claim(struct author *session, uint64_t agent, const char *name)
{
    cr_assert_eq(weft_doc_set_author(session->doc, agent, (const uint8_t *)name, strlen(name)),
                 WEFT_OK);
}

/// Sends everything in a session as a message of some type, and ends the session.
static void send_all(struct author *session, struct rig *rig, const char *person,
                     enum wire_type type)
{
    char credential[32];
    snprintf(credential, sizeof(credential), "%s write:notes", person);
    rig_sign_in(rig, 0, credential);
    session->delta.size = 0;
    cr_assert_eq(weft_doc_delta_since(&session->delta, session->doc, NULL, 0), WEFT_OK);
    struct wire_message message = {.type = type,
                                   .name = rig_text(document),
                                   .room = rig_join(rig, 0, document),
                                   .deltas = {span_of_buffer(&session->delta)},
                                   .delta_count = 1};
    for (message.number = 1; message.number <= 2; message.number++) {
        rig_send(rig, 0, &message); // edits that are passed on are accepted the second time
        rig_settle(rig);
        rig_mesh(1100);
    }
    rig_step(rig,
             &(struct node_event){.kind = NODE_CLIENT_CLOSED, .client = {0, rig->generation[0]}});
    while (rig_find(rig, 0, 0))
        continue;
    author_finish(session);
}

static void type_as(struct rig *rig, const char *person, uint64_t agent)
{
    struct author session;
    begin(&session, rig, agent);
    append(&session, agent, person);
    send_all(&session, rig, person, WIRE_DELTA);
}

/// Checks that every character has the name of whoever typed it, or says who passed it on.
static void expect_true_blame(struct rig *rig, uint64_t seed)
{
    struct weft_doc *doc = doc_at(rig);
    struct weft_buffer text;
    weft_buffer_init(&text, NULL);
    cr_assert_eq(weft_doc_text(&text, doc), WEFT_OK);
    for (size_t i = 0; i < text.size; i++) {
        struct weft_cursor cursor;
        struct weft_author author;
        cr_assert_eq(weft_doc_cursor_at(&cursor, doc, WEFT_SCALARS, i + 1, WEFT_AFTER), WEFT_OK);
        cr_assert_eq(weft_doc_find_author(&author, doc, cursor.id), WEFT_OK);
        bool is_marked = author.status == WEFT_AUTHOR_PASSED_ON;
        cr_assert(is_marked || (author.name_size == 3 && author.name[0] == text.data[i]),
                  "seed %llu: %c typed character %zu, but %s blames \"%.*s\"",
                  (unsigned long long)seed, text.data[i], i, rig->name, (int)author.name_size,
                  (const char *)author.name);
    }
    weft_buffer_finish(&text);
}

struct agents {
    uint64_t all[256];
    uint32_t count;
    uint64_t recorder; // of the last receipt
};

static bool note_agent(void *context, const struct weft_run *run)
{
    struct agents *agents = context;
    agents->all[agents->count++] = run->agent;
    if (run->kind == WEFT_RUN_RECEIPT)
        agents->recorder = run->agent;
    return agents->count < 256;
}

static struct agents agents_at(struct rig *rig)
{
    struct agents agents = {.count = 0};
    weft_doc_visit_runs(doc_at(rig), note_agent, &agents);
    return agents;
}

static bool agree(struct rig *a, struct rig *b)
{
    struct weft_digest digests[2];
    cr_assert_eq(weft_doc_digest(&digests[0], doc_at(a)), WEFT_OK);
    cr_assert_eq(weft_doc_digest(&digests[1], doc_at(b)), WEFT_OK);
    return memcmp(&digests[0], &digests[1], sizeof(digests[0])) == 0;
}

static void split(struct rig *a, struct rig *b, bool parted)
{
    a->parted[b->index] = b->parted[a->index] = parted;
    a->linked[b->index] = b->linked[a->index] = !parted;
    rig_mesh(parted ? 100 : 20000);
}

Test(authorship, writing_as_the_agent_of_the_node_does_not_discredit_its_receipts)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    struct author eve;
    type_as(rig, "Ada", 5);
    begin(&eve, rig, 5);
    append(&eve, 5, "Eve");
    append(&eve, agents_at(rig).recorder, "Eve");
    send_all(&eve, rig, "Eve", WIRE_DELTA);
    cr_assert(weft_doc_length(doc_at(rig), WEFT_SCALARS) == 3);
    expect_true_blame(rig, 0);
}

Test(authorship, a_forgery_stays_marked_when_its_receipt_is_forked)
{
    for (uint64_t round = 0; round < 8; round++) { // a hash decides which branch stays
        struct rig *a = rig_start_guarded("a", NULL);
        struct rig *b = rig_start_guarded("b", "a");
        rig_mesh(1000);
        type_as(a, "Ada", 5 + round);
        split(a, b, true);
        type_as(a, "Eve", 5 + round);
        type_as(b, "Eve", agents_at(b).recorder);
        split(a, b, false);
        cr_assert(agree(a, b));
        expect_true_blame(b, round);
        rig_finish_all();
    }
}

Test(authorship, the_heir_of_a_fork_keeps_its_person_and_cannot_be_given_another_name)
{
    for (uint64_t agent = 5; agent < 9; agent++) {
        struct rig *rigs[] = {rig_start_guarded("a", NULL), rig_start_guarded("b", "a")};
        rig_mesh(1000);
        type_as(rigs[0], "Eve", agent);
        split(rigs[0], rigs[1], true);
        for (size_t i = 0; i < 2; i++) {
            struct author eve;
            uint8_t chain[32];
            begin(&eve, rigs[i], agent);
            claim(&eve, 99, people[i]); // the branches differ here
            cr_assert_eq(weft_doc_chain_at(chain, eve.doc, agent, 2), WEFT_OK);
            claim(&eve, weft_fork_heir(eve.doc, agent, 1, chain), "Ada");
            append(&eve, agent, "Eve");
            send_all(&eve, rigs[i], "Eve", WIRE_DELTA);
        }
        split(rigs[0], rigs[1], false);
        cr_assert(weft_doc_length(doc_at(rigs[0]), WEFT_SCALARS) == 2 && agree(rigs[0], rigs[1]));
        expect_last(rigs[0], "Eve");
        rig_finish_all();
    }
}

Test(authorship, late_edits_in_a_restored_copy_are_marked)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    struct author eve;
    char first_epoch[49];
    type_as(rig, "Ada", 5);
    begin(&eve, rig, 5);
    append(&eve, 5, "Eve");
    append(&eve, 6, "Eve");
    claim(&eve, 6, "Ada");
    cr_assert_eq(call_as(rig, MANAGER, &endpoint_get_text, document), 200);
    strcpy(first_epoch, rig->response.epoch);
    cr_assert_eq(call_as(rig, MANAGER, &endpoint_delete_document, document), 200);
    send_all(&eve, rig, "Eve", WIRE_ORPHANS);
    struct request_params restore = {.endpoint = &endpoint_restore_copy,
                                     .document = rig_text(document),
                                     .epoch = rig_text(first_epoch),
                                     .trusted = true};
    cr_assert_lt(submit_as(rig, "", restore), 300);
    uint64_t atoms = weft_doc_stats(doc_at(rig)).atoms;
    cr_assert_eq(weft_doc_length(doc_at(rig), WEFT_SCALARS), 3);
    expect_true_blame(rig, 0);
    expect_last(rig, "Ada, passed on by a recovery copy");
    struct weft_author author;
    cr_assert_eq(weft_doc_find_author(&author, doc_at(rig), (struct weft_id){5, 0}), WEFT_OK);
    cr_expect(author.status == WEFT_AUTHOR_VERIFIED,
              "what the document had when it was deleted keeps its author");
    cr_assert_lt(submit_as(rig, "", restore), 300);
    cr_expect_eq(weft_doc_stats(doc_at(rig)).atoms, atoms, "restoring again adds nothing");
}

static uint32_t draw(uint64_t *state, uint32_t below)
{
    *state = *state * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(*state >> 33) % below;
}

/// Somebody writes as any agents of the document, including those of nodes and heirs. They may also
/// give false names and forge receipts.
static void attack(struct rig *rig, uint64_t *state, uint64_t fresh)
{
    struct agents agents = agents_at(rig);
    const char *person = people[draw(state, 3)];
    struct author session;
    begin(&session, rig, fresh);
    struct weft_mark since = weft_doc_mark(session.doc);
    for (uint32_t left = 1 + draw(state, 3); left > 0; left--)
        append(&session, draw(state, 3) ? agents.all[draw(state, agents.count)] : fresh, person);
    if (draw(state, 3) == 0)
        claim(&session, agents.all[draw(state, agents.count)], people[draw(state, 3)]);
    if (draw(state, 3) == 0) {
        struct weft_recorded recorded;
        struct weft_sender sender = {
            .name = (const uint8_t *)people[draw(state, 3)],
            .name_size = 3,
            .recorder = {agents.all[draw(state, agents.count)], .key = {66}}};
        cr_assert_eq(weft_doc_record_sender(&recorded, session.doc, since, &sender), WEFT_OK);
    }
    send_all(&session, rig, person, WIRE_DELTA);
}

Test(authorship, blame_stays_true_whatever_people_send_to_the_halves_of_a_cluster)
{
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct rig *rigs[] = {rig_start_guarded("a", NULL), rig_start_guarded("b", "a")};
        uint64_t state = seed;
        rig_mesh(1000);
        type_as(rigs[0], "Ada", 5);
        for (uint64_t round = 1; round <= 4; round++) {
            split(rigs[0], rigs[1], true);
            for (uint64_t i = 0; i < 4; i++)
                attack(rigs[draw(&state, 2)], &state, 10 * round + i);
            split(rigs[0], rigs[1], false);
            cr_assert(agree(rigs[0], rigs[1]), "seed %llu", (unsigned long long)seed);
            expect_true_blame(rigs[0], seed);
            expect_true_blame(rigs[1], seed);
        }
        rig_finish_all();
    }
}
