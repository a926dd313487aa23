// SPDX-License-Identifier: MIT
// Renewed documents: what connected clients are told, so that they can find their own edits in the
// new text.
#include <criterion/criterion.h>
#include <string.h>

#include "node/limits.h"
#include "node/rooms/epoch.h"
#include "node/rooms/room.h"
#include "rig.h"

TestSuite(renewal, .fini = rig_finish_all);

static bool holds(const struct weft_doc *doc, const char *text)
{
    struct weft_buffer bytes;
    weft_buffer_init(&bytes, NULL);
    cr_assert_eq(weft_doc_text(&bytes, doc), WEFT_OK);
    bool same = bytes.size == strlen(text) && memcmp(bytes.data, text, bytes.size) == 0;
    weft_buffer_finish(&bytes);
    return same;
}

/// The next EPOCH of a slot ends a room in which it was shown all of a text.
static void check_shown_before_epoch(struct rig *rig, uint32_t slot, const char *text)
{
    struct author reader;
    struct weft_apply_result result;
    const struct wire_message *message;
    author_init(&reader, document, 9);
    while ((message = rig_find(rig, slot, 0)) != NULL && message->type != WIRE_NEW_EPOCH) {
        for (uint32_t i = 0; message->type == WIRE_NODE_DELTA && i < message->delta_count; i++) {
            cr_assert_eq(weft_doc_apply(&result, reader.doc, WEFT_APPLY_STRICT,
                                        message->deltas[i].data, message->deltas[i].size),
                         WEFT_OK);
        }
    }
    cr_assert_not_null(message, "it was not told of the epoch");
    cr_assert(holds(reader.doc, text));
    author_finish(&reader);
}

static void renew(struct rig *rig)
{
    rig_step(rig, &(struct node_event){
                      .kind = NODE_REQUEST,
                      .request = {++rig->next_request},
                      .params = &(struct request_params){.endpoint = &endpoint_renew_document,
                                                         .document = rig_text(document)}});
}

Test(renewal, edits_that_arrive_just_before_an_epoch_ends_are_shown_in_it)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    struct author author;
    author_init(&author, document, 7);
    rig_mesh(2000);
    for (uint32_t slot = 0; slot < 2; slot++) {
        rig_greet(a, slot, 0);
        rig_greet(b, slot, 0);
    }
    uint32_t room = rig_join(a, 0, document);
    rig_join(a, 1, document);
    rig_join(b, 1, document);
    author_type(&author, a, 0, room, "The text");
    renew(a);
    rig_mesh(2000);
    cr_assert_eq(a->response.status, 200);
    check_shown_before_epoch(a, 1, "The text");
    check_shown_before_epoch(b, 1, "The text");
    author_finish(&author);
}

Test(renewal, a_remote_renewal_waits_for_all_the_edits_in_its_text)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    struct rig *c = rig_start("c", NULL, "a");
    struct author author;
    author_init(&author, document, 7);
    rig_mesh(3000);
    rig_greet(c, 0, 0);
    rig_greet(b, 1, 0);
    uint32_t room = rig_join(c, 0, document);
    rig_join(b, 1, document);
    rig_cut(b, c);
    author_type(&author, c, 0, room, "The text");
    while (!rig_shows(a, document, "The text"))
        rig_mesh(50);
    cr_assert_not(rig_shows(b, document, "The text"), "it has it already");
    renew(a);
    rig_mesh(5000);
    check_shown_before_epoch(b, 1, "The text");
    cr_assert(rig_shows(b, document, "The text"));
    author_finish(&author);
}

static void ask_digest(struct rig *rig)
{
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_get_digest,
                                             .document = rig_text(document)});
}

Test(renewal, clients_of_other_nodes_switch_when_the_whole_new_text_has_arrived)
{
    static char text[2 << 20]; // takes many messages between nodes
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    memset(text, 'x', sizeof text - 1);
    rig_mesh(2000);
    rig_put(a, document, text);
    rig_mesh(5000);
    rig_greet(b, 0, 0);
    rig_join(b, 0, document);
    renew(a);
    bool told = false;
    for (int i = 0; i < 100 && !told; i++) {
        rig_mesh(50);
        told = rig_find(b, 0, WIRE_NEW_EPOCH) != NULL;
    }
    cr_assert(told);
    ask_digest(b);
    char digest[sizeof b->response.body];
    strcpy(digest, b->response.body);
    ask_digest(a);
    cr_assert_str_eq(digest, a->response.body);
}

Test(renewal, a_waiting_read_does_not_take_a_renewal_without_its_text_for_a_deletion)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    struct request_params read = {.endpoint = &endpoint_get_text, .document = rig_text(document)};
    struct weft_epoch renewed;
    struct room *room;
    rig_put(a, document, "text");
    rig_mesh(3000);
    renew(a);
    cr_assert_eq(epoch_find(&renewed, a->node, read.document), WEFT_OK);

    uint32_t responses = b->response.count;
    rig_begin_put(b, document, "text, and more");
    rig_step(b, &(struct node_event){
                    .kind = NODE_REQUEST, .request = {++b->next_request}, .params = &read});
    cr_assert_eq(b->response.count, responses, "the read waits for the disk");
    cr_assert_eq(room_open(b->node, read.document, &room), WEFT_OK);
    cr_assert(epoch_adopt(b->node, room, &renewed));
    rig_settle(b);
    cr_assert_eq(b->response.count, responses + 2);
    cr_expect_eq(b->response.status, 503, "%s", b->response.body);
    rig_mesh(5000);
    cr_expect(rig_shows(b, document, "text"));
}

/// Renews the document at one node. The other one gets the new epoch, but not its text.
static void renew_without_text(struct rig *from, struct rig *to)
{
    struct weft_epoch renewed;
    struct room *room;
    renew(from);
    cr_assert_eq(epoch_find(&renewed, from->node, rig_text(document)), WEFT_OK);
    cr_assert_eq(room_open(to->node, rig_text(document), &room), WEFT_OK);
    cr_assert(epoch_adopt(to->node, room, &renewed));
    rig_settle(to);
}

Test(renewal, a_restarted_node_does_not_take_a_renewal_without_its_text_for_a_deletion)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    struct rig *c = rig_start("c", NULL, "a");
    rig_put(a, document, "text");
    rig_mesh(3000);
    renew_without_text(a, b);

    // b answers the first late edit by repeating the epoch. The second one then ends its journal,
    // where it looks like the new text.
    for (int i = 0; i < 2; i++) {
        rig_put(c, document, i == 0 ? "text, late" : "text, later");
        rig_wait(c, 100);
        rig_hear(b, c);
        rig_settle(b);
    }

    b->seed = "a";
    rig_restart(b);
    rig_submit(b, &(struct request_params){.endpoint = &endpoint_get_text,
                                           .document = rig_text(document),
                                           .trusted = true});
    cr_expect_eq(b->response.status, 503, "%s", b->response.body);
    rig_mesh(5000);
    cr_expect(rig_shows(b, document, "text"));
}

Test(renewal, a_node_still_waits_for_the_text_after_it_has_evicted_the_document)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", &(struct node_limits){.documents_bytes_max = 1}, "a");
    rig_mesh(5000);
    rig_put(a, document, "text");
    renew_without_text(a, b);
    for (int i = 0; i < 15; i++) {
        rig_wait(b, 100);
        rig_settle(b);
    }

    cr_expect_eq(rig_request(b, &endpoint_get_text, document, ""), 503, "%s", b->response.body);
    rig_mesh(5000);
    cr_expect(rig_shows(b, document, "text"));
}

Test(renewal, a_client_that_is_ahead_of_a_renewal_learns_which_edits_were_left_out)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    struct author author;
    struct author late;
    const uint8_t left_out[] = {2, 7, 0, 0, 0, 0, 0, 0, 0, 8, 8, 0, 0, 0, 0, 0, 0, 0, 0};
    author_init(&author, document, 7);
    author_init(&late, document, 8);
    rig_mesh(2000);
    rig_greet(b, 0, 0);
    uint32_t room = rig_join(b, 0, document);
    author_type(&author, b, 0, room, "The text");
    rig_mesh(2000);
    rig_cut(a, b);
    author_type(&author, b, 0, room, " and more");
    late.number = author.number;
    author_type(&late, b, 0, room, "late");
    rig_settle(b);
    renew(a);
    rig_settle(a);
    rig_mesh(5000);
    const struct wire_message *epoch = rig_find(b, 0, WIRE_NEW_EPOCH);
    cr_assert_not_null(epoch);
    cr_assert_eq(epoch->vector.size, sizeof left_out);
    cr_assert_arr_eq(epoch->vector.data, left_out, sizeof left_out);
    cr_assert(rig_shows(b, document, "The text"));
    author_finish(&author);
    author_finish(&late);
}

/// A version with one agent.
struct one {
    uint64_t agent;
    uint64_t next;
};

static struct one version_of_one(const struct wire_message *message)
{
    const uint8_t *bytes = message->vector.data;
    struct one one = {0, 0};
    cr_assert_eq(message->vector.size, 10, "%zu bytes", message->vector.size);
    cr_assert_eq(bytes[0], 1);
    for (int i = 8; i >= 1; i--)
        one.agent = one.agent << 8 | bytes[i];
    one.next = bytes[9];
    return one;
}

Test(renewal, rooms_are_told_the_winner_of_two_concurrent_renewals)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    struct author first;
    struct author second;
    author_init(&first, document, 7);
    author_init(&second, document, 8);
    rig_mesh(2000);
    for (uint32_t slot = 0; slot < 2; slot++) {
        rig_greet(a, slot, 0);
        rig_greet(b, slot, 0);
    }
    uint32_t room_a = rig_join(a, 0, document);
    uint32_t room_b = rig_join(b, 0, document);
    rig_join(a, 1, document);
    rig_join(b, 1, document);
    author_type(&first, a, 0, room_a, "text");
    rig_mesh(2000);
    author_type(&first, a, 0, room_a, "A");
    author_type(&second, b, 0, room_b, "B");
    rig_settle(a);
    rig_settle(b);
    renew(a);
    renew(b);
    rig_mesh(2000);
    bool a_stays = rig_shows(a, document, "textA");
    cr_assert(a_stays ? rig_shows(b, document, "textA") : rig_shows(b, document, "Btext"));
    struct rig *rigs[] = {a, b};
    for (int i = 0; i < 2; i++) {
        check_shown_before_epoch(rigs[i], 1, "BtextA");
        struct one left_out = version_of_one(rig_find(rigs[i], 0, WIRE_NEW_EPOCH));
        cr_assert_eq(left_out.agent, a_stays ? 8 : 7);
        cr_assert_eq(left_out.next, a_stays ? 0 : 4);
        cr_assert_null(rig_find(rigs[i], 0, WIRE_NEW_EPOCH), "told of both");
    }
    author_finish(&first);
    author_finish(&second);
}

Test(renewal, a_client_in_a_losing_renewal_learns_that_its_later_edits_were_left_out)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    struct rig *rigs[] = {a, b};
    struct author authors[2];
    author_init(&authors[0], document, 7);
    rig_mesh(2000);
    rig_put(a, document, "text");
    rig_mesh(2000);
    rig_cut(a, b);
    for (int i = 0; i < 2; i++) {
        renew(rigs[i]);
        rig_settle(rigs[i]);
        rig_greet(rigs[i], 0, 0);
    }
    author_finish(&authors[0]);
    for (uint32_t i = 0; i < 2; i++) {
        uint32_t room = rig_join(rigs[i], 0, document);
        author_init(&authors[i], document, 7 + i);
        author_type(&authors[i], rigs[i], 0, room, "more");
        rig_settle(rigs[i]);
    }
    rig_cut(a, b);
    rig_mesh(5000);
    uint32_t told = 0;
    for (uint32_t i = 0; i < 2; i++) {
        const struct wire_message *epoch = rig_find(rigs[i], 0, WIRE_NEW_EPOCH);
        if (!epoch)
            continue;
        struct one left_out = version_of_one(epoch);
        cr_assert_eq(left_out.agent, 7 + i);
        cr_assert_eq(left_out.next, 0);
        told++;
    }
    cr_assert_eq(told, 1);
    author_finish(&authors[0]);
    author_finish(&authors[1]);
}

Test(renewal, edits_are_not_reported_as_replicated_after_their_epoch_ends)
{
    for (int renewed = 0; renewed < 2; renewed++) {
        struct rig *a = rig_start("a", NULL, NULL);
        struct rig *b = rig_start("b", NULL, "a");
        struct author author;
        author_init(&author, document, 7);
        rig_mesh(2000);
        rig_greet(a, 0, 2);
        uint32_t room = rig_join(a, 0, document);
        author_type(&author, a, 0, room, "text");
        rig_settle(a); // on one disk
        if (renewed)
            renew(a);
        rig_settle(a);
        rig_mesh(ROOM_RIVAL_MS - 50);
        uint32_t level = 0;
        for (const struct wire_message *ack; (ack = rig_find(a, 0, WIRE_ACK)) != NULL;)
            level = ack->level;
        cr_assert_eq(level, renewed ? 1 : 2);
        cr_assert(rig_shows(b, document, "text"));
        author_finish(&author);
        rig_finish_all();
    }
}

Test(renewal, a_failed_second_renewal_leaves_nobody_in_the_old_epoch)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    struct author author;
    author_init(&author, document, 7);
    rig_greet(rig, 0, 0);
    uint32_t room = rig_join(rig, 0, document);
    author_type(&author, rig, 0, room, "text");
    rig_settle(rig);
    renew(rig);
    rig_settle(rig); // it is on disk, and the room not told of it yet
    cr_assert_null(rig_find(rig, 0, WIRE_NEW_EPOCH));
    sim_store_fail_next(rig->store, WEFT_NO_MEMORY);
    renew(rig);
    rig_settle(rig);
    const struct wire_message *error = rig_find(rig, 0, WIRE_ERROR);
    cr_assert_not_null(error, "it is still in a room of another epoch");
    cr_assert_eq(error->room, room);
    cr_assert(rig_shows(rig, document, "text"));
    author_finish(&author);
}

Test(renewal, a_client_rejoins_if_its_epoch_may_differ_from_the_one_on_disk)
{
    bool lacked = true;
    for (uint64_t after = 0; lacked; after++) {
        struct rig *rig = rig_start("a", NULL, NULL);
        struct author author;
        author_init(&author, document, 7);
        rig_greet(rig, 0, 0);
        uint32_t room = rig_join(rig, 0, document);
        rig_put(rig, document, "text");
        renew(rig);
        rig_settle(rig); // it is on disk, and the room not told of it yet
        sim_store_fail_next(rig->store, WEFT_NO_MEMORY);
        renew(rig);
        rig->memory.fail_from = rig->memory.calls + after;
        rig_settle(rig);
        lacked = rig->memory.calls > rig->memory.fail_from;
        rig->memory.fail_from = UINT64_MAX;
        cr_assert(rig_shows(rig, document, "text"));
        author_type(&author, rig, 0, room, "of the former document");
        rig_settle(rig);
        rig_wait(rig, ROOM_RIVAL_MS);
        rig_settle(rig);
        cr_assert(rig_shows(rig, document, "text"), "allocation %d", (int)after);
        author_finish(&author);
        rig_finish_all();
    }
}

Test(renewal, a_join_during_a_renewal_waits_until_the_room_is_notified)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    struct rig *c = rig_start("c", NULL, "a");
    struct author author;
    author_init(&author, document, 7);
    rig_mesh(3000);
    rig_greet(c, 0, 0);
    uint32_t room = rig_join(c, 0, document);
    rig_greet(b, 1, 0);
    rig_greet(b, 2, 0);
    rig_join(b, 1, document);
    rig_cut(b, c);
    author_type(&author, c, 0, room, "The text");
    while (!rig_shows(a, document, "The text"))
        rig_mesh(50);
    renew(a);
    rig_mesh(100);
    cr_assert_null(rig_find(b, 1, WIRE_NEW_EPOCH));
    rig_send(b, 2,
             &(struct wire_message){
                 .type = WIRE_JOIN, .ref = 1, .name = rig_text(document), .vector = rig_text("")});
    rig_mesh(5000);
    check_shown_before_epoch(b, 1, "The text");
    cr_assert_not_null(rig_find(b, 2, WIRE_JOINED));
    author_finish(&author);
}
