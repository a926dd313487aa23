// SPDX-License-Identifier: MIT
// Presence: the states that clients publish, who receives them, and when.
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "node/limits.h"
#include "rig.h"

TestSuite(presence, .fini = rig_finish_all);

/// Whom a client takes to be here: what it was told, put together.
struct view {
    struct {
        uint64_t who;
        char state[64];
    } people[8];
    uint32_t count;
    uint32_t messages; // that told it, when it was looked at last
    uint32_t errors;   // likewise PRESENCE_REFUSED
    uint64_t own;      // its number
    uint32_t room;     // that it joined last
};

static struct view views[RIGS_MAX][RIG_SLOTS];

static void update_from_peer(struct view *view, const struct wire_person *person)
{
    uint32_t i = 0;
    while (i < view->count && view->people[i].who != person->who)
        i++;
    if (!person->state.data) {
        if (i < view->count)
            view->people[i] = view->people[--view->count];
        return;
    }
    cr_assert_lt(i, 8);
    view->people[i].who = person->who;
    snprintf(view->people[i].state, sizeof view->people[i].state, "%.*s", (int)person->state.size,
             (const char *)person->state.data);
    view->count += i == view->count;
}

/// Takes all that a client was sent.
static const struct view *look(struct rig *rig, uint32_t slot)
{
    struct view *view = &views[rig->index][slot];
    const struct wire_message *message;
    view->messages = 0;
    view->errors = 0;
    while ((message = rig_find(rig, slot, 0))) {
        if (message->type == WIRE_JOINED) {
            view->count = 0;
            view->own = message->presence;
            view->room = message->room;
        } else if (message->type == WIRE_ERROR) {
            cr_assert_eq(message->code, WIRE_PRESENCE_REFUSED);
            view->errors++;
        } else if (message->type == WIRE_NODE_PRESENCE) {
            view->messages++;
            view->count = message->all ? 0 : view->count;
            for (uint32_t i = 0; i < message->people_count; i++)
                update_from_peer(view, &message->people[i]);
        }
    }
    return view;
}

/// Whether a client takes exactly these to be here, in any order: "ann,bob".
static bool sees(struct rig *rig, uint32_t slot, const char *names)
{
    const struct view *view = look(rig, slot);
    uint32_t count = names[0] != '\0';
    for (const char *at = names; *at; at++)
        count += *at == ',';
    for (uint32_t i = 0; i < view->count; i++)
        if (!strstr(names, view->people[i].state))
            return false;
    return view->count == count;
}

static void join(struct rig *rig, uint32_t slot)
{
    rig_send(rig, slot,
             &(struct wire_message){
                 .type = WIRE_JOIN, .ref = 1, .name = rig_text(document), .vector = rig_text("")});
    rig_settle(rig);
}

/// Opens one of a person's connections and joins.
static void enter(struct rig *rig, uint32_t slot, const char *name, uint32_t connection)
{
    char secret[WIRE_SECRET_SIZE] = "";
    snprintf(secret, sizeof secret, "%s", name);
    rig_open(rig, slot);
    rig_send(rig, slot,
             &(struct wire_message){.type = WIRE_HELLO,
                                    .version = WIRE_VERSION,
                                    .name = rig_text("rig"),
                                    .secret = {(const uint8_t *)secret, sizeof secret},
                                    .connection = connection});
    join(rig, slot);
    rig_wait(rig, PRESENCE_MS);
    look(rig, slot);
}

/// Says a state, or with NULL that it is not here any more.
static void say(struct rig *rig, uint32_t slot, const char *state)
{
    rig_send(rig, slot,
             &(struct wire_message){.type = WIRE_PRESENCE,
                                    .room = views[rig->index][slot].room,
                                    .has_state = state != NULL,
                                    .state = state ? rig_text(state) : (struct span){0}});
}

/// Likewise, and time for the others to be told.
static void tell(struct rig *rig, uint32_t slot, const char *state)
{
    say(rig, slot, state);
    rig_wait(rig, PRESENCE_MS);
}

static void leave(struct rig *rig, uint32_t slot)
{
    rig_step(rig, &(struct node_event){.kind = NODE_CLIENT_CLOSED,
                                       .client = {slot, rig->generation[slot]}});
    rig_wait(rig, PRESENCE_MS);
}

Test(presence, presence_reaches_everyone_in_a_document_including_late_joiners)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    enter(rig, 0, "ann", 1);
    enter(rig, 1, "bob", 1);
    tell(rig, 0, "ann");
    cr_assert(sees(rig, 0, "ann") && sees(rig, 1, "ann"));
    cr_assert_eq(views[0][1].people[0].who, views[0][0].own, "under the number in its JOINED");
    say(rig, 1, "bob");
    enter(rig, 2, "eve", 1);
    cr_assert(sees(rig, 0, "ann,bob") && sees(rig, 2, "ann,bob"));
}

Test(presence, a_client_that_clears_its_state_leaves_or_disconnects_disappears_at_once)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    const char *names[] = {"ann", "bob", "joe", "eve"};
    for (uint32_t slot = 0; slot < 4; slot++)
        enter(rig, slot, names[slot], 1);
    for (uint32_t slot = 0; slot < 3; slot++)
        tell(rig, slot, names[slot]);
    cr_assert(sees(rig, 3, "ann,bob,joe"));
    tell(rig, 0, NULL);
    cr_assert(sees(rig, 3, "bob,joe"));
    rig_send(rig, 1, &(struct wire_message){.type = WIRE_LEAVE, .room = views[0][1].room});
    rig_wait(rig, PRESENCE_MS);
    cr_assert(sees(rig, 3, "joe"));
    leave(rig, 2);
    cr_assert(sees(rig, 3, ""));
    cr_assert_eq(node_metrics(rig->node)->presence_people, 0);
}

Test(presence, rapid_updates_are_sent_as_one_message_with_the_latest_state)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    char state[16];
    enter(rig, 0, "ann", 1);
    enter(rig, 1, "bob", 1);
    rig_wait(rig, PRESENCE_MS);
    say(rig, 0, "first");
    rig_turn(rig);
    cr_assert(sees(rig, 1, "first"), "the first one does not wait");
    for (int i = 0; i < 40; i++) {
        snprintf(state, sizeof state, "at %d", i);
        say(rig, 0, state);
        rig_turn(rig);
    }
    cr_assert_eq(look(rig, 1)->messages, 0);
    rig_wait(rig, PRESENCE_MS);
    cr_assert(sees(rig, 1, "at 39"));
    cr_assert_eq(views[0][1].messages, 1);
    cr_assert_eq(node_metrics(rig->node)->presence_updates, 41);
    cr_assert_eq(node_metrics(rig->node)->presence_coalesced, 39);
}

Test(presence, a_slow_reader_gets_the_current_state_and_skips_older_ones)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    enter(rig, 0, "ann", 1);
    enter(rig, 1, "bob", 1);
    enter(rig, 2, "joe", 1);
    tell(rig, 2, "joe");
    rig->full[1] = true; // takes one more message, then nothing
    for (int i = 0; i < 100; i++)
        tell(rig, 0, i % 2 ? "here" : "there");
    cr_assert(sees(rig, 1, "there,joe"));
    rig_unblock(rig, 1);
    cr_assert(sees(rig, 1, "here,joe"));
    cr_assert_eq(views[0][1].messages, 1);
    // Nobody remembers for it who went meanwhile: it is told all anew.
    rig->full[1] = true;
    tell(rig, 0, "ann");
    leave(rig, 2);
    cr_assert(sees(rig, 1, "ann,joe"));
    rig_unblock(rig, 1);
    cr_assert(sees(rig, 1, "ann"));
}

Test(presence, a_reconnecting_client_appears_once_with_the_same_number)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    enter(rig, 0, "ann", 1);
    enter(rig, 1, "bob", 1);
    tell(rig, 0, "ann");
    enter(rig, 2, "ann", 2); // nobody has noticed yet that the first connection is dead
    tell(rig, 2, "ann again");
    cr_assert_eq(views[0][2].own, views[0][0].own);
    cr_assert(sees(rig, 1, "ann again"));
    tell(rig, 0, "late");
    cr_assert(sees(rig, 1, "ann again"), "the last connection speaks");
    leave(rig, 0);
    cr_assert(sees(rig, 1, "ann again"));
}

Test(presence, a_client_without_a_secret_gets_a_new_number_each_time)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    for (uint32_t slot = 0; slot < 2; slot++) {
        rig_greet(rig, slot, 0);
        join(rig, slot);
    }
    cr_assert_neq(look(rig, 0)->own, look(rig, 1)->own);
}

Test(presence, an_invalid_state_causes_a_document_error)
{
    static char large[PRESENCE_BYTES_MAX + 2];
    static const uint8_t text[] = {0x93, WIRE_PRESENCE, 1, 0xa1, 'x'}; // a str, no bin
    struct rig *rig = rig_start("a", NULL, NULL);
    enter(rig, 0, "ann", 1);
    enter(rig, 1, "bob", 1);
    say(rig, 0, "ann");
    memset(large, 'x', PRESENCE_BYTES_MAX + 1);
    say(rig, 0, large);
    say(rig, 0, large);
    cr_assert_eq(look(rig, 0)->errors, 1, "told once");
    say(rig, 0, "ann");
    rig_step(rig, &(struct node_event){.kind = NODE_CLIENT_FRAME,
                                       .client = {0, rig->generation[0]},
                                       .bytes = {text, sizeof text}});
    cr_assert_eq(look(rig, 0)->errors, 1);
    cr_assert_eq(rig->closed[0], 0);
    rig_wait(rig, PRESENCE_MS);
    cr_assert(sees(rig, 1, "ann"), "what it said before stays");
}

Test(presence, presence_does_not_wait_for_the_disk)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    struct author ann;
    author_init(&ann, document, 7);
    enter(rig, 0, "ann", 1);
    enter(rig, 1, "bob", 1);
    rig->now_ms += PRESENCE_MS;
    author_type(&ann, rig, 0, views[0][0].room, "x");
    say(rig, 0, "ann");
    rig_turn(rig); // and no commit
    cr_assert(sees(rig, 1, "ann"));
    rig_settle(rig);
    author_finish(&ann);
}

Test(presence, everyone_rejoins_after_an_epoch_change)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    enter(rig, 0, "ann", 1);
    enter(rig, 1, "bob", 1);
    rig_put(rig, document, "text");
    tell(rig, 0, "ann");
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_delete_document,
                                             .document = rig_text(document)});
    cr_assert_not_null(rig_find(rig, 1, WIRE_NEW_EPOCH));
    say(rig, 0, "too late");
    join(rig, 0);
    join(rig, 1);
    rig_wait(rig, PRESENCE_MS);
    look(rig, 0);
    cr_assert(sees(rig, 1, ""));
    tell(rig, 0, "ann");
    cr_assert(sees(rig, 1, "ann"));
}

Test(presence, nobody_is_lost_or_duplicated_when_memory_runs_out)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    enter(rig, 0, "ann", 1);
    enter(rig, 1, "bob", 1);
    tell(rig, 1, "bob");
    for (uint32_t n = 1; n < 12; n++) {
        rig->memory.fail_from = rig->memory.calls + n;
        rig->memory.fail_count = 1;
        say(rig, 0, n % 2 ? "ann" : "ann, who says much more of herself than before");
        rig_turn(rig);
        rig->memory.fail_from = UINT64_MAX;
        tell(rig, 0, "ann");
        cr_assert(sees(rig, 1, "ann,bob"), "allocation %u", n);
        tell(rig, 0, NULL);
        cr_assert(sees(rig, 1, "bob"), "allocation %u", n);
    }
}

// ---------------------------------------------------------------------------------------- clusters

/// Three heartbeats and some.
#define SILENCE_MS ((HEARTBEATS_MISSED_MAX + 1) * HEARTBEAT_MS)

/// Ann at one node, Bob at another.
static void start_two(struct rig **a, struct rig **b)
{
    *a = rig_start("a", NULL, NULL);
    *b = rig_start("b", NULL, "a");
    rig_mesh(1000);
    enter(*a, 0, "ann", 1);
    enter(*b, 0, "bob", 1);
    say(*a, 0, "ann");
    say(*b, 0, "bob");
    rig_mesh(200);
}

/// What a node has to say now never arrives.
static void lose_bus(struct rig *rig)
{
    rig_wait(rig, PRESENCE_MS);
    for (uint32_t i = 0; i < rig->bus.count; i++)
        rig->bus.items[i].data[0] ^= 0xff; // nothing that anyone understands
}

Test(presence, clients_on_all_nodes_see_each_other)
{
    struct rig *a, *b;
    start_two(&a, &b);
    cr_assert(sees(a, 0, "ann,bob") && sees(b, 0, "ann,bob"));
    say(a, 0, "ann moved");
    rig_mesh(150);
    cr_assert(sees(a, 0, "ann moved,bob") && sees(b, 0, "ann moved,bob"));
    struct rig *c = rig_start("c", NULL, "a");
    rig_mesh(2000);
    enter(c, 0, "eve", 1); // the first one there: its node asks
    rig_mesh(200);
    cr_assert(sees(c, 0, "ann moved,bob"));
    leave(b, 0);
    rig_mesh(150);
    cr_assert(sees(c, 0, "ann moved"));
}

Test(presence, states_lost_on_the_bus_are_resent)
{
    struct rig *a, *b;
    start_two(&a, &b);
    say(a, 0, "ann moved");
    lose_bus(a);
    rig_mesh(200);
    cr_assert(sees(b, 0, "ann,bob"));
    rig_mesh(PRESENCE_REPEAT_MS);
    cr_assert(sees(b, 0, "ann moved,bob"));
    say(a, 0, NULL);
    lose_bus(a);
    rig_mesh(PRESENCE_REPEAT_MS + 200);
    cr_assert(sees(b, 0, "bob"));
    // Of a document without clients nothing is said again.
    say(a, 0, "ann");
    rig_mesh(200);
    cr_assert(sees(b, 0, "ann,bob"));
    leave(a, 0);
    lose_bus(a);
    rig_mesh(PRESENCE_REPEAT_MS);
    cr_assert(sees(b, 0, "ann,bob"));
    for (uint32_t i = 0; i < 4; i++) {
        rig_mesh(PRESENCE_REPEAT_MS);
        rig_send(b, 0, &(struct wire_message){.type = WIRE_PING, .n = i});
    }
    cr_assert(sees(b, 0, "bob"));
}

Test(presence, the_clients_of_a_silent_node_disappear)
{
    struct rig *a, *b;
    start_two(&a, &b);
    rig_cut(a, b);
    a->gossip[0] = b->gossip[0] = '-'; // nothing answers at their addresses
    rig_mesh(HEARTBEAT_MS);
    cr_assert(sees(a, 0, "ann,bob") && sees(b, 0, "ann,bob"), "not yet");
    rig_mesh(SILENCE_MS);
    cr_assert(sees(a, 0, "ann") && sees(b, 0, "bob"));
    a->linked[b->index] = b->linked[a->index] = true;
    rig_mesh(2 * HEARTBEAT_MS);
    cr_assert(sees(a, 0, "ann,bob") && sees(b, 0, "ann,bob"), "at once when they hear each other");
}

Test(presence, a_restarted_node_leaves_no_ghosts)
{
    struct rig *a, *b;
    start_two(&a, &b);
    rig_restart(a); // Ann's connection went with it
    rig_mesh(SILENCE_MS);
    cr_assert(sees(b, 0, "bob"));
    enter(a, 1, "ann", 2);
    say(a, 1, "ann");
    rig_mesh(200);
    cr_assert(sees(a, 1, "ann,bob") && sees(b, 0, "ann,bob"));
}

Test(presence, a_client_that_switches_nodes_appears_once_before_the_old_node_notices)
{
    struct rig *a, *b;
    start_two(&a, &b);
    enter(b, 1, "ann", 2);
    say(b, 1, "ann at b");
    rig_mesh(200);
    cr_assert(sees(b, 0, "ann at b,bob"));
    rig_mesh(2 * PRESENCE_REPEAT_MS);
    cr_assert(sees(b, 0, "ann at b,bob"), "whatever the other node repeats");
    leave(a, 0); // at last
    rig_mesh(200);
    cr_assert(sees(b, 0, "ann at b,bob"));
}

/// A peer says that `count` people are in a document.
static void crowd(struct rig *rig, const char *name, uint32_t count, uint64_t first)
{
    static uint8_t state[PRESENCE_BYTES_MAX];
    struct weft_buffer bytes;
    struct peer_message message = {
        .type = PEER_PRESENCE, .self = {.incarnation = 99}, .document = rig_text(name)};
    weft_buffer_init(&bytes, NULL);
    struct pack_writer writer = pack_writer_begin(&bytes);
    peer_begin(&writer, &message);
    pack_array(&writer, count);
    for (uint32_t i = 0; i < count; i++)
        peer_put_person(&writer, &(struct peer_person){first + i, 1, {state, sizeof state}});
    cr_assert_eq(pack_writer_end(&writer), WEFT_OK);
    rig_step(rig, &(struct node_event){
                      .kind = NODE_PEER_MESSAGE, .pipe = {1}, .bytes = {bytes.data, bytes.size}});
    weft_buffer_finish(&bytes);
}

Test(presence, a_crowd_gets_less_frequent_updates)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    for (uint32_t slot = 0; slot < 4; slot++)
        enter(rig, slot, "ann", slot);
    crowd(rig, document, PRESENCE_PEOPLE_MAX - 1, 1);
    rig_wait(rig, PRESENCE_MS); // four times 256 KiB leave
    for (uint32_t slot = 0; slot < 4; slot++)
        while (rig_find(rig, slot, 0))
            continue;
    tell(rig, 3, "ann");
    cr_assert_null(rig_find(rig, 0, 0));
    rig_wait(rig, 2 * PRESENCE_MS);
    cr_assert_not_null(rig_find(rig, 0, WIRE_NODE_PRESENCE));
}

Test(presence, only_part_of_a_crowd_is_reported_so_that_messages_fit)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    const struct wire_message *message;
    uint32_t people = 0;
    uint32_t errors = 0;
    enter(rig, 0, "ann", 1);
    crowd(rig, "where nobody is", PRESENCE_PEOPLE_MAX, 1);
    cr_assert_eq(node_metrics(rig->node)->presence_people, 0);
    crowd(rig, document, PRESENCE_PEOPLE_MAX - 1, 1);
    crowd(rig, document, PRESENCE_PEOPLE_MAX, 1000);
    cr_assert_eq(node_metrics(rig->node)->presence_people, PRESENCE_PEOPLE_MAX);
    tell(rig, 0, "ann");
    while ((message = rig_find(rig, 0, 0))) {
        people += message->type == WIRE_NODE_PRESENCE ? message->people_count : 0;
        errors += message->type == WIRE_ERROR && message->code == WIRE_PRESENCE_REFUSED;
    }
    cr_assert_eq(people, PRESENCE_PEOPLE_MAX);
    cr_assert_eq(errors, 1);
    rig_wait(rig, PRESENCE_EXPIRY_MS); // and nothing is heard of them any more
    rig_wait(rig, PRESENCE_MS);
    cr_assert_eq(node_metrics(rig->node)->presence_people, 0);
    tell(rig, 0, "ann");
    cr_assert(sees(rig, 0, "ann"));
}

/// Who has the document open, as a list says it.
static const char *here(struct rig *rig)
{
    static char said[256];
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_list_documents,
                                             .sort = SORT_BY_CHANGE});
    const char *at = strstr(rig->response.body, "\"here\":");
    said[0] = '\0';
    if (at)
        sscanf(at + 7, "%255[^]]", said);
    return said;
}

Test(presence, lists_on_every_node_show_who_has_a_document_open)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    rig_put(a, document, "text");
    rig_mesh(2000);
    enter(a, 0, "ann", 1);
    enter(a, 1, "bob", 1);
    say(a, 0, "{\"cursor\":{\"name\":\"no\"},\"name\":\"Ann \\\"A\\\"\",\"color\":\"teal\"}");
    say(a, 1, "{\"name\":\"");
    rig_mesh(200);
    struct rig *both[] = {a, b};
    for (int i = 0; i < 2; i++)
        cr_expect_str_eq(here(both[i]), "[{\"name\":\"Ann \\\"A\\\"\",\"color\":\"teal\"},{}", "%s",
                         here(both[i]));
    leave(a, 0);
    rig_mesh(200);
    for (int i = 0; i < 2; i++)
        cr_expect_str_eq(here(both[i]), "[{}", "%s", here(both[i]));
    lose_bus(a);
    leave(a, 1);
    lose_bus(a);
    rig_mesh(PRESENCE_EXPIRY_MS + PRESENCE_REPEAT_MS);
    for (int i = 0; i < 2; i++)
        cr_expect_str_eq(here(both[i]), "");
}
