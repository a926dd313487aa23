// SPDX-License-Identifier: MIT
// Receipts: what a document says about its authors, whatever the people who write to it try.
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include <weft/weft.h>

enum { ADA = 1, BOB, EVE, GUEST };
static const char *const names[] = {[ADA] = "Ada", [BOB] = "Bob", [EVE] = "Eve", [GUEST] = ""};

static struct weft_doc *docs[16];
static size_t doc_count;

static void destroy_docs(void)
{
    while (doc_count > 0)
        weft_doc_destroy(docs[--doc_count]);
}

TestSuite(authors, .fini = destroy_docs);

static struct weft_doc *make(void)
{
    cr_assert_eq(weft_doc_create(&docs[doc_count], NULL), WEFT_OK);
    return docs[doc_count++];
}

static void pull(struct weft_doc *into, const struct weft_doc *from)
{
    struct weft_buffer delta;
    struct weft_apply_result result;
    weft_buffer_init(&delta, NULL);
    cr_assert_eq(weft_doc_delta_since(&delta, from, NULL, 0), WEFT_OK);
    if (delta.size > 0)
        cr_assert_eq(weft_doc_apply(&result, into, WEFT_APPLY_STRICT, delta.data, delta.size),
                     WEFT_OK);
    weft_buffer_finish(&delta);
}

/// Nodes write receipts with the agents from 1000 to 1999. Forgers do not know their key.
static void record(struct weft_doc *doc, struct weft_mark since, int person, uint64_t recorder)
{
    struct weft_recorded recorded;
    struct weft_sender sender = {.person = {(uint8_t)person},
                                 .name = (const uint8_t *)names[person],
                                 .name_size = strlen(names[person]),
                                 .recorder = {recorder, .key = {recorder / 1000 == 1}}};
    cr_assert_eq(weft_doc_record_sender(&recorded, doc, since, &sender), WEFT_OK);
}

/// A person sends all that their device has to a node, and gets what the node has.
static void send_as(int person, struct weft_doc *device, struct weft_doc *node)
{
    struct weft_mark since = weft_doc_mark(node);
    uint64_t recorder = 1000;
    for (size_t i = 0; docs[i] != node; i++)
        recorder++;
    pull(node, device);
    record(node, since, person, recorder);
    pull(device, node);
}

/// Appends one character, and returns its id.
static struct weft_id type(struct weft_doc *doc, uint64_t agent)
{
    struct weft_id id = {agent, weft_doc_next_seq(doc, agent)};
    cr_assert_eq(weft_doc_set_agent(doc, agent), WEFT_OK);
    cr_assert_eq(weft_doc_insert(doc, WEFT_SCALARS, weft_doc_length(doc, WEFT_SCALARS),
                                 (const uint8_t *)"x", 1),
                 WEFT_OK);
    return id;
}

static void claim(struct weft_doc *doc, uint64_t by, uint64_t agent, const char *name)
{
    cr_assert_eq(weft_doc_set_agent(doc, by), WEFT_OK);
    cr_assert_eq(weft_doc_set_author(doc, agent, (const uint8_t *)name, strlen(name)), WEFT_OK);
}

static const char *shown(const struct weft_doc *doc, struct weft_id atom)
{
    static char name[WEFT_AUTHOR_BYTES_MAX + 1];
    struct weft_author author;
    cr_assert_eq(weft_doc_find_author(&author, doc, atom), WEFT_OK);
    name[weft_author_format((uint8_t *)name, &author)] = '\0';
    return name;
}

#define expect_shown(doc, atom, name)                                                              \
    cr_expect(strcmp(shown(doc, atom), name) == 0, "%s", shown(doc, atom))

Test(authors, an_agent_needs_only_one_receipt_for_its_owner)
{
    struct weft_doc *node = make(), *ada = make();
    struct weft_id last = {0, 0};
    for (int i = 0; i < 5; i++) {
        last = type(ada, 11);
        send_as(ADA, ada, node);
    }
    expect_shown(node, last, "Ada");
    cr_expect_eq(weft_doc_stats(node).atoms, 6);
}

Test(authors, a_name_that_is_not_the_senders_is_marked)
{
    struct weft_doc *node = make(), *device = make();
    claim(device, 11, 11, "Ada");
    struct weft_id by_eve = type(device, 11);
    send_as(EVE, device, node);
    claim(device, 12, 12, "Ada");
    struct weft_id by_guest = type(device, 12);
    claim(device, 13, 13, "Guest 12345");
    struct weft_id by_nameless = type(device, 13);
    send_as(GUEST, device, node);
    expect_shown(node, by_eve, "Ada, passed on by Eve");
    expect_shown(node, by_guest, "Ada (guest)");
    expect_shown(node, by_nameless, "Guest 12345");
}

Test(authors, whoever_continues_the_agent_of_somebody_else_passes_those_atoms_on)
{
    struct weft_doc *node = make(), *ada = make(), *eve = make();
    struct weft_author author;
    struct weft_id before = type(ada, 11);
    send_as(ADA, ada, node);
    pull(eve, node);
    struct weft_id forged = type(eve, 11);
    send_as(EVE, eve, node);
    pull(ada, node);
    struct weft_id after = type(ada, 11);
    send_as(ADA, ada, node);
    expect_shown(node, before, "Ada");
    expect_shown(node, forged, "Ada, passed on by Eve");
    expect_shown(node, after, "Ada");
    cr_assert_eq(weft_doc_find_author(&author, node, before), WEFT_OK);
    cr_expect(author.status == WEFT_AUTHOR_VERIFIED && author.end == forged.seq);
}

Test(authors, a_forged_receipt_has_no_effect)
{
    struct weft_doc *node = make(), *eve = make();
    struct weft_id forged = type(eve, 11);
    record(eve, (struct weft_mark){0, 0}, ADA, 66);
    expect_shown(eve, forged, "Ada");
    send_as(EVE, eve, node);
    expect_shown(node, forged, "Eve");
    expect_shown(eve, forged, "Eve");
}

Test(authors, passing_on_the_receipts_of_two_nodes_to_each_other_revives_no_forgery)
{
    struct weft_doc *one = make(), *two = make(), *ada = make(), *eve = make(), *copy = make();
    type(ada, 11);
    send_as(ADA, ada, one);
    pull(two, one);
    pull(eve, one);
    struct weft_id forged = type(eve, 11);
    pull(copy, eve);
    send_as(EVE, eve, one);
    send_as(EVE, copy, two);
    send_as(EVE, eve, two);
    send_as(EVE, copy, one);
    pull(one, two);
    expect_shown(one, forged, "Ada, passed on by Eve");
}

Test(authors, a_name_cannot_hide_or_imitate_a_status)
{
    struct weft_doc *node = make(), *device = make();
    struct weft_author author;
    char name[WEFT_NAME_BYTES_MAX + 1];
    snprintf(name, sizeof(name), "%-256s", "Ada, through notes-app");
    claim(device, 11, 11, name);
    struct weft_id atom = type(device, 11);
    send_as(GUEST, device, node);
    cr_assert_eq(weft_doc_find_author(&author, node, atom), WEFT_OK);
    for (int parsed = 0; parsed < 2; parsed++) {
        cr_expect_eq(author.status, WEFT_AUTHOR_GUEST);
        cr_expect(author.name_size == 256 && author.via_size == 0 && author.person[0] == GUEST);
        const char *text = shown(node, atom);
        author.status = WEFT_AUTHOR_VERIFIED;
        weft_author_parse(&author, (const uint8_t *)text, strlen(text));
    }
}

Test(authors, a_forged_receipt_cannot_discredit_real_ones)
{
    struct weft_doc *node = make(), *ada = make(), *eve = make();
    struct weft_id real = type(ada, 11);
    send_as(ADA, ada, node);
    pull(eve, node);
    record(eve, (struct weft_mark){0, 0}, BOB, 66);
    expect_shown(eve, real, "Bob");
    send_as(EVE, eve, node);
    expect_shown(node, real, "Ada");
}

Test(authors, edits_that_a_node_lost_keep_their_author_if_she_sends_them_again)
{
    struct weft_doc *lost = make(), *node = make(), *other = make(), *ada = make(), *bob = make();
    struct weft_id first = type(ada, 11);
    send_as(ADA, ada, lost);
    pull(bob, lost);
    send_as(BOB, bob, other);
    expect_shown(other, first, "Ada, passed on by Bob");
    struct weft_id second = type(ada, 11);
    send_as(ADA, ada, node);
    expect_shown(node, first, "Ada");
    expect_shown(node, second, "Ada");
}

Test(authors, a_forgery_stays_marked_if_its_victim_passes_it_on)
{
    struct weft_doc *lost = make(), *node = make(), *ada = make(), *eve = make();
    struct weft_id real = type(ada, 11);
    send_as(ADA, ada, lost);
    pull(eve, lost);
    struct weft_id forged = type(eve, 11);
    send_as(EVE, eve, lost);
    pull(ada, lost);
    send_as(ADA, ada, node);
    expect_shown(node, real, "Ada");
    expect_shown(node, forged, "Ada, passed on by Eve");
}

Test(authors, naming_an_agent_without_receipts_is_marked)
{
    struct weft_doc *node = make(), *eve = make();
    struct weft_id old = type(node, 11);
    pull(eve, node);
    claim(eve, 12, 11, "Ada");
    send_as(EVE, eve, node);
    expect_shown(node, old, "Ada, passed on by Eve");
    old = type(node, 13);
    pull(eve, node);
    claim(eve, 12, 13, "Eve");
    send_as(EVE, eve, node);
    expect_shown(node, old, "Eve, passed on by Eve");
}

Test(authors, two_nodes_that_chose_different_owners_show_both)
{
    struct weft_doc *one = make(), *two = make(), *ada = make(), *eve = make();
    type(ada, 11);
    pull(eve, ada);
    send_as(ADA, ada, one);
    send_as(EVE, eve, two);
    struct weft_id forged = type(eve, 11);
    send_as(EVE, eve, two);
    pull(one, two);
    pull(two, one);
    expect_shown(one, forged, "Ada, passed on by Eve");
    expect_shown(two, forged, "Ada, passed on by Eve");
}

// ---------------------------------------------------------------------------------------- comments

static struct weft_rich_value body_of(const char *json)
{
    return (struct weft_rich_value){.key = (const uint8_t *)"body",
                                    .key_size = 4,
                                    .type = WEFT_RICH_JSON,
                                    .json = (const uint8_t *)json,
                                    .json_size = strlen(json)};
}

struct found_comment {
    struct weft_id id;
    char body;
};

static bool find_comment(void *context, const struct weft_rich_comment *comment)
{
    const struct weft_rich_value *body = weft_rich_values_find(comment->values, "body");
    *(struct found_comment *)context = (struct found_comment){comment->id, (char)body->json[0]};
    return false;
}

static struct found_comment comment_in(const struct weft_doc *doc)
{
    struct found_comment found = {.body = 0};
    cr_assert_eq(weft_rich_comments(doc, WEFT_SCALARS, find_comment, &found), WEFT_OK);
    return found;
}

/// Edits the comment in a new session that calls itself Ada, and returns its body at the node.
static char edit_as(int person, struct weft_doc *node, uint64_t agent, const char *json)
{
    struct weft_doc *device = make();
    struct weft_rich_writer *writer;
    struct weft_rich_value body = body_of(json);
    pull(device, node);
    claim(device, agent, agent, "Ada");
    cr_assert_eq(weft_rich_writer_create(&writer, device, WEFT_RUN_COMMENTS), WEFT_OK);
    cr_assert_eq(weft_rich_set(writer, comment_in(device).id, (struct weft_rich_values){&body, 1}),
                 WEFT_OK);
    cr_assert_eq(weft_rich_commit(writer), WEFT_OK);
    weft_rich_writer_destroy(writer);
    cr_expect_eq(comment_in(device).body, json[0], "until a node has it, the name decides");
    send_as(person, device, node);
    cr_expect_eq(comment_in(device).body, comment_in(node).body);
    return comment_in(node).body;
}

Test(authors, only_the_same_person_edits_a_comment_also_after_a_renewal)
{
    struct weft_doc *node = make(), *ada = make(), *renewed = make();
    struct weft_rich_value body = body_of("1");
    struct weft_id id;
    type(ada, 11);
    cr_assert_eq(
        weft_rich_add_comment(&id, ada, WEFT_SCALARS, 0, 1, (struct weft_rich_values){&body, 1}),
        WEFT_OK);
    send_as(ADA, ada, node);
    cr_expect_eq(edit_as(EVE, node, 12, "2"), '1');
    cr_expect_eq(edit_as(EVE, node, 11, "3"), '1');
    cr_expect_eq(edit_as(ADA, node, 13, "4"), '4');
    cr_assert_eq(weft_rich_copy_initial(renewed, node), WEFT_OK);
    cr_expect_eq(edit_as(EVE, renewed, 14, "5"), '4');
    cr_expect_eq(edit_as(ADA, renewed, 15, "6"), '6');
}

// ---------------------------------------------------------------------------------- random attacks

enum { STEPS = 120, NODES = 2 };

static uint32_t draw(uint64_t *state, uint32_t below)
{
    *state = *state * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(*state >> 33) % below;
}

/// Three people type, continue agents that others have left, give false names, forge receipts, and
/// carry all of it from one node to the other.
static void attack(uint64_t seed)
{
    struct weft_doc *nodes[NODES] = {make(), make()};
    struct weft_id typed[STEPS];
    int typists[STEPS];
    uint64_t state = seed;
    for (uint32_t step = 0; step < STEPS; step++) {
        struct weft_doc *device = make();
        uint32_t at = draw(&state, NODES);
        uint64_t agent = draw(&state, 2) && step > 0 ? typed[draw(&state, step)].agent : 1 + step;
        typists[step] = ADA + (int)draw(&state, 3);
        pull(device, nodes[at]);
        if (agent != 1 + step || draw(&state, 4) == 0) // an agent must not fork
            pull(device, nodes[1 - at]);
        struct weft_mark since = weft_doc_mark(device);
        if (draw(&state, 3) == 0)
            claim(device, agent, 1 + draw(&state, step + 1), names[ADA + draw(&state, 3)]);
        typed[step] = type(device, agent);
        if (draw(&state, 3) == 0)
            record(device, draw(&state, 4) ? since : (struct weft_mark){0, 0},
                   ADA + (int)draw(&state, 3), 2000 + step);
        send_as(typists[step], device, nodes[at]);
        weft_doc_destroy(docs[--doc_count]);
        if (draw(&state, 3) == 0)
            pull(nodes[1 - at], nodes[at]);
    }
    pull(nodes[0], nodes[1]);
    pull(nodes[1], nodes[0]);
    for (uint32_t step = 0; step < STEPS; step++) {
        char name[WEFT_AUTHOR_BYTES_MAX + 1];
        snprintf(name, sizeof(name), "%s", shown(nodes[0], typed[step]));
        cr_assert(strcmp(name, names[typists[step]]) == 0 || strstr(name, ", passed on by "),
                  "seed %llu, step %u: %s typed, but it says %s", (unsigned long long)seed, step,
                  names[typists[step]], name);
        cr_assert_str_eq(shown(nodes[1], typed[step]), name, "seed %llu", (unsigned long long)seed);
    }
    destroy_docs();
}

Test(authors, nobody_is_named_alone_for_what_somebody_else_typed)
{
    for (uint64_t seed = 1; seed <= 20; seed++)
        attack(seed);
}
