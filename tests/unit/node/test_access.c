// SPDX-License-Identifier: MIT
// Access rights: who may join, read, write and manage, and how changes affect connected clients.
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "node/access/access_list.h"
#include "node/state.h"
#include "rig_access.h"
#include "tests/support/guard.h"

static void reset(void)
{
    test_guard_now_ms = 0;
}

TestSuite(access, .init = reset, .fini = rig_finish_all);

Test(access, nothing_is_served_before_a_credential_is_verified)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    static const char *const bad[] = {NULL, "", "nonsense", "17 nonsense"};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        cr_expect_null(rig_sign_in(rig, 0, bad[i]));
        cr_expect_eq(rig->closed[0], WIRE_UNAUTHORIZED);
    }
    rig_sign_in(rig, 0, "later");
    cr_expect_eq(rig->closed[0], WIRE_AUTH_UNAVAILABLE);
    test_guard_now_ms = 10;
    cr_expect(span_equal(rig_sign_in(rig, 0, "17 expires:5")->detail, rig_text("expired")));
    cr_expect_eq(rig->closed[0], WIRE_UNAUTHORIZED);

    rig_open(rig, 0);
    join(rig, 0, document);
    cr_expect_eq(rig->closed[0], WIRE_BAD_REQUEST);
    static uint8_t large[60000]; // a client that is signed in may send that much
    rig_open(rig, 0);
    rig_step(rig, &(struct node_event){.kind = NODE_CLIENT_FRAME,
                                       .client = {0, rig->generation[0]},
                                       .bytes = {large, sizeof large}});
    cr_expect_eq(rig->closed[0], WIRE_TOO_LARGE);
    cr_expect_eq(node_metrics(rig->node)->documents_loaded, 1, "only the access list is open");
}

Test(access, hello_and_joined_report_identity_and_rights)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    const struct wire_message *hello = rig_sign_in(rig, 0, "ada write:notes");
    cr_assert_eq(hello->type, WIRE_NODE_HELLO);
    cr_expect_eq(hello->person.size, WIRE_PERSON_SIZE);
    cr_expect(span_equal(hello->person_name, rig_text("ada")));
    join(rig, 0, document);
    cr_expect_eq(rig_find(rig, 0, WIRE_JOINED)->right, right_number(RIGHT_WRITE));

    size_t used = rig->memory.used;
    rig_sign_in(rig, 1, "ada write:notes");
    cr_expect_leq(rig->memory.used - used, 92, "%zu bytes, and 8 of malloc's",
                  rig->memory.used - used);
}

Test(access, a_forbidden_document_looks_like_a_missing_one)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    cr_assert_eq(call_as(rig, MANAGER, &endpoint_put_text, document), 201);
    static const char *const names[] = {"notes", "nothing"};
    char body[2][8192];
    for (size_t i = 0; i < 2; i++) {
        rig_sign_in(rig, 0, "eve view:other");
        join(rig, 0, names[i]);
        expect_error(rig, 0, WIRE_FORBIDDEN);
        cr_expect_null(rig_find(rig, 0, 0), "and nothing more");
        cr_expect_eq(call_as(rig, "eve view:other", &endpoint_get_text, names[i]), 403);
        snprintf(body[i], sizeof body[i], "%s", rig->response.body);
        cr_expect_eq(call_as(rig, "", &endpoint_get_text, names[i]), 401);
    }
    cr_expect_str_eq(body[0], body[1]);
}

Test(access, a_correct_resume_token_does_not_open_a_forbidden_document)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    struct wire_message message = {
        .type = WIRE_JOIN, .ref = 1, .name = rig_text(document), .vector = rig_text("")};
    uint8_t token[64];
    cr_assert_eq(call_as(rig, MANAGER, &endpoint_put_text, document), 201);
    rig_sign_in(rig, 0, "ada read:notes");
    join(rig, 0, document);
    struct span given = rig_find(rig, 0, WIRE_SYNC_POINT)->token;
    cr_assert(given.size > 0 && given.size <= sizeof token);
    message.has_epoch = true;
    message.token = (struct span){memcpy(token, given.data, given.size), given.size};

    rig_sign_in(rig, 1, "eve view:notes"); // the change feed gives viewers this token, too
    rig_send(rig, 1, &message);
    rig_settle(rig);
    cr_expect_eq(rig_take(rig, 1)->code, WIRE_FORBIDDEN);
    cr_expect_null(rig_find(rig, 1, 0), "and nothing more");

    rig_sign_in(rig, 2, "bob read:notes");
    rig_send(rig, 2, &message);
    rig_settle(rig);
    cr_expect_eq(rig_take(rig, 2)->type, WIRE_JOINED);
    cr_expect_null(rig_find(rig, 2, WIRE_NODE_DELTA), "the token is correct");
}

Test(access, lists_show_only_viewable_documents_and_end_on_a_viewable_name)
{
    static const char *const names[] = {"a", "b/1", "b/2", "c", "secret", "team/x", "z"};
    struct rig *rig = rig_start_guarded("a", NULL);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        cr_assert_eq(call_as(rig, MANAGER, &endpoint_put_text, names[i]), 201);
    rig_wait(rig, 5000);
    cr_assert_eq(grant(rig, "anyone", RIGHT_VIEW, "c"), 200);
    for (int latest = 0; latest < 2; latest++) {
        char found[256] = "";
        char next[64] = "";
        for (int page = 0; page < 10; page++) {
            struct request_params params = {.endpoint = &endpoint_list_documents,
                                            .after = rig_text(next),
                                            .limit = 1,
                                            .sort = latest ? SORT_BY_CHANGE : SORT_BY_NAME};
            cr_assert_eq(submit_as(rig, "17 read:b/* view:b/2 write:team/x", params), 200);
            const char *name = strstr(rig->response.body, "\"name\":\"");
            if (name)
                sscanf(name + 8, "%63[^\"]", found + strlen(found));
            const char *more = strstr(rig->response.body, "\"next\":\"");
            cr_assert_null(strstr(rig->response.body, "secret"));
            if (!more)
                break;
            sscanf(more + 8, "%63[^\"]", next);
        }
        cr_expect_str_eq(found, "b/1b/2cteam/x");
    }
    struct request_params params = {.endpoint = &endpoint_list_documents, .sort = SORT_BY_CHANGE};
    cr_assert_eq(submit_as(rig, "17 view:z", params), 200);
    cr_expect_not_null(strstr(rig->response.body, "\"first_line\""));
    cr_expect_null(strstr(rig->response.body, "changed_by"), "who wrote is not for viewers");
    cr_assert_eq(submit_as(rig, "17 read:z", params), 200);
    cr_expect_not_null(strstr(rig->response.body, "changed_by"));
}

Test(access, a_very_long_pattern_does_not_cut_lists_short)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    char pattern[500] = "";
    memset(pattern, 'e', sizeof pattern - 1);
    cr_assert_eq(call_as(rig, MANAGER, &endpoint_put_text, document), 201);
    rig_wait(rig, 5000);
    struct request_params params = {.endpoint = &endpoint_grant,
                                    .who = rig_text("anyone"),
                                    .right = RIGHT_VIEW,
                                    .pattern = rig_text(pattern)};
    cr_assert_eq(submit_as(rig, "eve manage:e*", params), 200);
    cr_assert_eq(call_as(rig, "17 read:notes", &endpoint_list_documents, ""), 200);
    cr_expect_not_null(strstr(rig->response.body, "\"name\":\"notes\""));
}

Test(access, a_reader_cannot_write_but_stays_connected)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    struct author author;
    author_init(&author, document, 5);
    rig_sign_in(rig, 0, "17 read:notes");
    uint32_t room = rig_join(rig, 0, document);
    author_type(&author, rig, 0, room, "mine");
    expect_error(rig, 0, WIRE_FORBIDDEN);
    rig_send(rig, 0,
             &(struct wire_message){.type = WIRE_ORPHANS,
                                    .ref = 9,
                                    .name = rig_text(document),
                                    .deltas = {{author.delta.data, author.delta.size}}});
    rig_settle(rig);
    expect_error(rig, 0, WIRE_FORBIDDEN);
    cr_assert_eq(call_as(rig, MANAGER, &endpoint_put_text, document), 201);
    cr_expect_not_null(rig_find(rig, 0, WIRE_NODE_DELTA), "it still gets the edits of others");
    author_finish(&author);
}

Test(access, open_rooms_follow_the_access_list_at_once)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    struct author author;
    author_init(&author, document, 5);
    rig_sign_in(rig, 0, "17 view:other");
    join(rig, 0, document);
    expect_error(rig, 0, WIRE_FORBIDDEN);
    cr_assert_eq(grant(rig, "17", RIGHT_WRITE, "no*"), 200);
    cr_expect_str_eq(rig->response.body, "{\"in_force\":1,\"of\":1}\n");
    uint32_t room = rig_join(rig, 0, document);
    author_type(&author, rig, 0, room, "mine");
    rig_settle(rig);
    cr_assert_not_null(rig_find(rig, 0, WIRE_ACK));

    cr_assert_eq(grant(rig, "17", RIGHT_READ, "no*"), 200);
    const struct wire_message *rights = rig_find(rig, 0, WIRE_RIGHTS);
    cr_assert(rights && rights->room == room && rights->right == RIGHT_READ);
    author_type(&author, rig, 0, room, "more");
    expect_error(rig, 0, WIRE_FORBIDDEN);

    cr_assert_eq(revoke(rig, "17"), 200);
    rights = rig_find(rig, 0, WIRE_RIGHTS);
    cr_assert(rights && rights->room == room && rights->right == RIGHT_NONE);
    cr_assert_eq(call_as(rig, MANAGER, &endpoint_put_text, document), 200);
    cr_expect_null(rig_find(rig, 0, 0), "nothing more is sent");
    cr_expect_eq(call_as(rig, MANAGER, &endpoint_list_access, ""), 200);
    cr_expect_null(strstr(rig->response.body, "grant"), "%s", rig->response.body);
    author_finish(&author);
}

Test(access, a_revocation_cuts_off_a_document_that_is_still_being_sent)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    const struct wire_message *message;
    cr_assert_eq(call_as(rig, MANAGER, &endpoint_put_text, document), 201);
    for (uint32_t slot = 0; slot < 2; slot++) {
        rig_sign_in(rig, slot, slot == 0 ? "eve read:notes" : "bob read:notes");
        rig->full[slot] = true;
        join(rig, slot, document);
        cr_assert_eq(rig_take(rig, slot)->type, WIRE_JOINED);
        cr_assert_null(rig_find(rig, slot, 0), "the text is still to come");
    }
    cr_assert_eq(revoke(rig, "eve"), 200);
    rig_unblock(rig, 0);
    rig_unblock(rig, 1);
    rig_wait(rig, 1000);
    cr_expect_not_null(rig_find(rig, 1, WIRE_NODE_DELTA));
    while ((message = rig_find(rig, 0, 0)))
        cr_expect_eq(message->type, WIRE_RIGHTS);
}

/// Makes the node's table of clients at least this large.
static void visit_slot(struct rig *rig, uint32_t slot)
{
    rig_step(rig, &(struct node_event){.kind = NODE_CLIENT_OPENED, .client = {slot, 1}});
    rig_step(rig, &(struct node_event){.kind = NODE_CLIENT_CLOSED, .client = {slot, 1}});
}

Test(access, a_revocation_reaches_everyone_while_more_clients_connect)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    rig_sign_in(rig, 0, "eve write:notes");
    rig_join(rig, 0, document);
    visit_slot(rig, 70000); // checking so many clients takes several turns
    cr_assert_eq(revoke(rig, "eve"), 200);
    cr_assert_null(rig_find(rig, 0, WIRE_RIGHTS), "her turn is still to come");
    visit_slot(rig, 140000);
    for (int i = 0; i < 20; i++)
        rig_turn(rig);
    cr_expect_not_null(rig_find(rig, 0, WIRE_RIGHTS));
}

Test(access, a_revocation_voids_earlier_tokens_and_links_made_with_them)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    cr_assert_eq(call_as(rig, MANAGER, &endpoint_put_text, document), 201);
    rig_submit(rig,
               &(struct request_params){.endpoint = &endpoint_watch_document,
                                        .document = rig_text(document),
                                        .credential = rig_text("- view:notes by:17 issued:5")});
    cr_assert_eq(rig->response.status, 200);
    uint64_t stream = rig->next_request;
    cr_assert_eq(revoke(rig, "17"), 200);
    cr_expect_eq(rig->ended, stream);
    cr_expect_eq(call_as(rig, "17 write:notes issued:5", &endpoint_get_text, document), 403);
    cr_expect_eq(call_as(rig, "- read:notes by:17 issued:5", &endpoint_get_text, document), 403);
    cr_expect_eq(call_as(rig, "- read:notes by:18\n17 issued:5", &endpoint_get_text, document),
                 403);
    cr_expect_eq(call_as(rig, "- read:notes by:18\n1 issued:5", &endpoint_get_text, document), 200);
    cr_expect_eq(call_as(rig, "17 write:notes issued:5", &endpoint_list_members, ""), 403);
    cr_expect_eq(call_as(rig, "17 write:notes issued:5", &endpoint_watch_changes, ""), 403);
    cr_expect_eq(call_as(rig, "17 write:notes issued:99999999", &endpoint_list_members, ""), 200);
    cr_expect_eq(call_as(rig, "17 write:notes issued:99999999", &endpoint_get_text, document), 200);
    cr_expect_eq(call_as(rig, "- read:notes by:18 issued:5", &endpoint_get_text, document), 200);
    cr_assert_eq(submit_as(rig, MANAGER,
                           (struct request_params){.endpoint = &endpoint_revoke,
                                                   .pattern = rig_text("notes")}),
                 200);
    cr_expect_eq(call_as(rig, "- read:notes by:18 issued:5", &endpoint_get_text, document), 403);
    cr_expect_eq(call_as(rig, "18 read:notes issued:5", &endpoint_get_text, document), 200);
    cr_expect_eq(call_as(rig, "- manage:* by:18 issued:5", &endpoint_get_text, document), 200);
    cr_assert_eq(
        submit_as(rig, MANAGER,
                  (struct request_params){.endpoint = &endpoint_revoke, .pattern = rig_text("*")}),
        200);
    cr_expect_eq(call_as(rig, "- manage:* by:18 issued:5", &endpoint_get_text, document), 403);
}

static uint64_t slow_wall_start_ms;

// It begins at 7.1 s, and falls behind the clock for timeouts.
static uint64_t slow_wall_ms(struct clock *clock)
{
    return 7100 + (clock->now_ms(clock) - slow_wall_start_ms) / 2;
}

Test(access, a_revocation_is_confirmed_only_when_a_new_token_would_be_later)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    slow_wall_start_ms = rig->now_ms;
    rig->clock.wall_ms = slow_wall_ms;
    struct request_params params = {.endpoint = &endpoint_revoke, .who = rig_text("17")};
    submit_as(rig, MANAGER, params);
    rig_wait(rig, 1500);
    cr_assert_eq(rig->response.status, 0, "the second is not over yet");
    rig_wait(rig, 500);
    cr_assert_eq(rig->response.status, 200);
}

Test(access, names_that_imitate_list_entries_or_groups_gain_no_rights)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    cr_assert_eq(call_as(rig, MANAGER, &endpoint_put_text, document), 201);
    cr_assert_eq(grant(rig, "group:docs", RIGHT_READ, "notes"), 200);
    cr_assert_eq(grant(rig, "Anna Maria 100%25", RIGHT_READ, "notes"), 200);
    cr_expect_eq(grant(rig, "x\ngrant eve", RIGHT_MANAGE, "*"), 400);
    cr_expect_eq(call_as(rig, "group:docs operate", &endpoint_get_text, document), 403);
    cr_expect_eq(call_as(rig, "17 group:docs", &endpoint_get_text, document), 200);
    cr_expect_eq(call_as(rig, "17 email:group:docs", &endpoint_get_text, document), 403);
    cr_expect_eq(call_as(rig, "anyone group:other", &endpoint_get_text, document), 403);
    cr_expect_eq(call_as(rig, MANAGER, &endpoint_list_access, ""), 200);
    cr_expect_not_null(strstr(rig->response.body, "\"grant Anna%20Maria%20100%2525 read notes\""),
                       "%s", rig->response.body);
}

Test(access, locking_out_someone_called_before_does_not_revive_links)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    struct request_params unshare = {.endpoint = &endpoint_revoke, .pattern = rig_text(document)};
    cr_assert_eq(call_as(rig, MANAGER, &endpoint_put_text, document), 201);
    cr_assert_eq(submit_as(rig, MANAGER, unshare), 200);
    cr_assert_eq(revoke(rig, "before"), 200);
    cr_expect_eq(call_as(rig, "- read:notes by:18 issued:5", &endpoint_get_text, document), 403);
}

Test(access, a_pattern_with_two_stars_does_not_include_the_one_with_one)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    struct span eve = rig_text("eve manage:** manage:team/**");
    cr_expect_eq(node_right(rig->node, eve, rig_text("*")), RIGHT_NONE);
    cr_expect_eq(node_right(rig->node, eve, rig_text("team/*")), RIGHT_NONE);
    cr_expect_eq(node_right(rig->node, eve, rig_text("team/**")), RIGHT_MANAGE);
    cr_expect_eq(node_right(rig->node, eve, rig_text("team/*a")), RIGHT_MANAGE);
}

Test(access, a_link_issued_for_an_operator_grants_no_operator_rights)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    struct request_params params = {.endpoint = &endpoint_grant,
                                    .who = rig_text("ops"),
                                    .right = RIGHT_OPERATE,
                                    .pattern = rig_text("*")};
    cr_expect_eq(submit_as(rig, MANAGER, params), 403);
    cr_assert_eq(submit_as(rig, "17 operate", params), 200);
    cr_expect_eq(call_as(rig, "ops view:notes", &endpoint_get_status, ""), 200);
    cr_expect_eq(call_as(rig, "ops view:notes by:anna", &endpoint_get_status, ""), 403);
}

Test(access, a_viewer_receives_no_deleted_text)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    struct author author;
    author_init(&author, document, 5);
    rig_sign_in(rig, 0, "17 write:notes");
    uint32_t room = rig_join(rig, 0, document);
    author_type(&author, rig, 0, room, "plan");
    rig_settle(rig);
    cr_assert_eq(call_as(rig, "18 view:notes", &endpoint_watch_document, document), 200);
    // Written and deleted on a train, and sent at the station.
    cr_assert_eq(weft_doc_insert(author.doc, WEFT_SCALARS, 4, (const uint8_t *)" secret", 7), 0);
    cr_assert_eq(weft_doc_delete(author.doc, WEFT_SCALARS, 5, 6), 0);
    cr_assert_eq(weft_doc_insert(author.doc, WEFT_SCALARS, 5, (const uint8_t *)"B", 1), 0);
    author.delta.size = 0;
    cr_assert_eq(weft_doc_delta_own(&author.delta, author.doc, author.agent, 4), WEFT_OK);
    rig_send(rig, 0,
             &(struct wire_message){.type = WIRE_DELTA,
                                    .room = room,
                                    .number = ++author.number,
                                    .deltas[0] = {author.delta.data, author.delta.size},
                                    .delta_count = 1});
    rig_settle(rig);
    cr_assert_eq(rig->streamed.count, 1);
    const struct rig_bytes *event = &rig->streamed.items[0];
    cr_expect_null(memmem(event->data, event->size, "secret", 6));
    cr_expect_not_null(memmem(event->data, event->size, "\"text\":\"plan B\"", 15));
    author_finish(&author);
}

Test(access, who_may_only_view_cannot_ask_about_an_agent)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    struct request_params params = {
        .endpoint = &endpoint_watch_document, .document = rig_text(document), .agent = 5};
    cr_expect_eq(submit_as(rig, "18 view:notes", params), 403);
    cr_expect_eq(submit_as(rig, "18 read:notes", params), 200);
}

Test(access, the_limits_for_documents_do_not_keep_people_from_being_locked_out)
{
    static char name[400000];
    struct rig *a = rig_start_guarded("a", NULL);
    struct rig *b = rig_start_guarded("b", "a");
    struct request_params params = {.endpoint = &endpoint_grant,
                                    .who = {memset(name, 'x', sizeof name), sizeof name},
                                    .right = RIGHT_READ,
                                    .pattern = rig_text("eve")};
    a->node->limits.document_bytes_max = b->node->limits.document_bytes_max = 64 << 10;
    rig_mesh(8000);
    (void)submit_as(a, "eve manage:eve", params);
    rig_mesh(4000);
    cr_assert_eq(a->response.status, 200);
    (void)revoke(a, "eve");
    rig_mesh(4000);
    cr_expect_str_eq(a->response.body, "{\"in_force\":2,\"of\":2}\n");
}

/// Returns a long name that it has not returned before. Valid until the next call.
static const char *new_name(void)
{
    static char name[100000];
    static uint32_t count;
    cr_assert_lt(count, 100, "the list has no limit");
    snprintf(name, sizeof(name), "%0*u", (int)sizeof(name) - 1, count++);
    return name;
}

static bool is_refused_for_memory(struct rig *rig)
{
    rig_wait(rig, 1100); // a revocation is answered when its second is over
    if (rig->response.status == 200)
        return false;
    cr_assert(rig->response.status == 413 && strstr(rig->response.body, "more memory"));
    return true;
}

Test(access, the_list_stays_within_the_memory_and_lockouts_are_the_last_to_be_refused)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    uint32_t counts[3] = {0};
    rig->gauge.limit_bytes = 32 << 20;
    rig_restart(rig);
    cr_assert_eq(grant(rig, "eve", RIGHT_READ, "notes"), 200);
    cr_assert_eq(call_as(rig, MANAGER, &endpoint_put_text, "bob"), 201);
    while (grant(rig, new_name(), RIGHT_READ, "notes") == 200) {
        counts[0]++;
        access_list_refresh(rig->node);
        cr_assert_eq(strstr(rig->warnings, "access_list_large") != NULL,
                     node_metrics(rig->node)->access_list_percent >= 50);
    }
    cr_assert(is_refused_for_memory(rig));
    cr_assert_geq(node_metrics(rig->node)->access_list_percent, 100);
    cr_assert(strstr(rig->warnings, "access_list_large") &&
              strstr(rig->warnings, "access_list_full"));
    for (; revoke_links(rig, "bob manage:bob", "bob"), !is_refused_for_memory(rig); counts[1]++)
        cr_assert_eq(revoke(rig, new_name()), 200);
    // Deleting or erasing a document revokes its links.
    call_as(rig, "bob manage:bob", &endpoint_delete_document, "bob");
    cr_assert(is_refused_for_memory(rig));
    call_as(rig, "bob manage:bob", &endpoint_erase_document, "bob");
    cr_assert(is_refused_for_memory(rig));
    while (revoke(rig, new_name()) == 200)
        counts[2]++;
    cr_assert(is_refused_for_memory(rig));
    call_as(rig, MANAGER, &endpoint_delete_document, "bob");
    cr_assert(is_refused_for_memory(rig));
    cr_assert_eq(call_as(rig, MANAGER, &endpoint_get_text, "bob"), 200);
    call_as(rig, MANAGER, &endpoint_erase_document, "bob");
    cr_assert_not(is_refused_for_memory(rig));
    cr_assert_eq(call_as(rig, MANAGER, &endpoint_get_text, "bob"), 404);
    cr_assert(counts[0] > 20 && counts[1] > 4 && counts[2] > 4);
    cr_assert_eq(grant(rig, "eve", RIGHT_NONE, "notes"), 200);

    rig->gauge.limit_bytes *= 2;
    rig_restart(rig);
    cr_assert_eq(revoke(rig, "eve"), 200);
}

Test(access, a_full_list_takes_a_revocation_that_replaces_many_lines)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    char name[200];
    rig->gauge.limit_bytes = 4 << 20;
    rig_restart(rig);
    for (unsigned i = 0;; i++) {
        snprintf(name, sizeof(name), "tickets/2026/%0150u", i);
        cr_assert_eq(call_as(rig, MANAGER, &endpoint_put_text, name), 201);
        if (call_as(rig, MANAGER, &endpoint_delete_document, name) != 200)
            break;
    }
    cr_assert(is_refused_for_memory(rig));
    revoke_links(rig, MANAGER, "tickets/2025/*"); // it replaces nothing
    cr_assert(is_refused_for_memory(rig));

    revoke_links(rig, MANAGER, "tickets/2026/*");
    cr_assert_not(is_refused_for_memory(rig));
    cr_assert_eq(grant(rig, "eve", RIGHT_READ, "notes"), 200);
    cr_assert_lt(node_metrics(rig->node)->access_list_percent, 75); // half of the full list;
}

Test(access, a_deletion_has_the_name_in_the_credential_and_not_one_that_is_claimed)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    cr_assert_eq(call_as(rig, MANAGER, &endpoint_put_text, "bob"), 201);
    submit_as(rig, "bob manage:bob",
              (struct request_params){.endpoint = &endpoint_delete_document,
                                      .document = rig_text("bob"),
                                      .display_name = rig_text("Eve")});
    cr_assert_eq(
        submit_as(rig, MANAGER, (struct request_params){.endpoint = &endpoint_list_copies}), 200);
    cr_assert(strstr(rig->response.body, "\"deleted_by\":\"bob\""), "%s", rig->response.body);
}

Test(access, a_full_disk_still_locks_people_out)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    cr_assert_eq(call_as(rig, "17 write:*", &endpoint_put_text, document), 201);
    sim_store_set_full(rig->store, true);
    cr_assert_eq(call_as(rig, "17 write:*", &endpoint_put_text, "more"), 507);
    cr_expect_eq(revoke(rig, "17"), 200);
    cr_expect_eq(call_as(rig, "17 write:*", &endpoint_get_text, document), 403);
}

Test(access, the_change_feed_is_refused_without_any_view_right)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    cr_expect_eq(call_as(rig, "", &endpoint_watch_changes, ""), 401);
    cr_assert_eq(grant(rig, "anyone", RIGHT_VIEW, "public/*"), 200);
    cr_expect_eq(call_as(rig, "", &endpoint_watch_changes, ""), 200);
}

Test(access, the_list_cannot_be_written_on_a_node_without_access_control)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    struct author author;
    cr_expect_eq(call_as(rig, "", &endpoint_put_text, ".weft/access"), 403);
    author_init(&author, ".weft/access", 5);
    rig_greet(rig, 0, 0);
    uint32_t room = rig_join(rig, 0, ".weft/access");
    author_type(&author, rig, 0, room, "grant eve manage *\n");
    expect_error(rig, 0, WIRE_FORBIDDEN);
    author_finish(&author);
}

Test(access, while_the_list_is_damaged_only_the_control_socket_is_served)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    rig->limits.journal_bytes_max = 1;
    rig_restart(rig);
    cr_assert_eq(call_as(rig, MANAGER, &endpoint_put_text, document), 201);
    cr_assert_eq(revoke(rig, "17"), 200);
    for (int i = 0; i < 4; i++)
        rig_wait(rig, 100); // merged into snapshots
    cr_assert(sim_store_damage(rig->store, STORE_SNAPSHOTS, rig_text(".weft/access")));
    rig_restart(rig);
    cr_expect_eq(call_as(rig, "17 write:notes", &endpoint_get_text, document), 503);
    cr_expect_eq(call_as(rig, MANAGER, &endpoint_get_text, document), 503);
    rig_sign_in(rig, 0, MANAGER);
    join(rig, 0, document);
    expect_error(rig, 0, WIRE_AUTH_UNAVAILABLE); // FORBIDDEN would end their local copy
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_get_text,
                                             .document = rig_text(document),
                                             .trusted = true});
    cr_expect_eq(rig->response.status, 200);
}

/// The one in slot 1 is told `told` when the one in slot 0 says this.
static void expect_state(struct rig *rig, uint32_t room, const char *said, const char *told)
{
    const struct wire_message *message;
    rig_send(rig, 0,
             &(struct wire_message){
                 .type = WIRE_PRESENCE, .room = room, .has_state = true, .state = rig_text(said)});
    rig_wait(rig, 1000);
    cr_assert_not_null(message = rig_find(rig, 1, WIRE_NODE_PRESENCE));
    cr_assert_eq(message->people_count, 1);
    cr_expect(span_equal(message->people[0].state, rig_text(told)), "%.*s",
              (int)message->people[0].state.size, (const char *)message->people[0].state.data);
}

/// Another one comes in slot 0.
static uint32_t replace(struct rig *rig, const char *credential)
{
    rig_step(rig,
             &(struct node_event){.kind = NODE_CLIENT_CLOSED, .client = {0, rig->generation[0]}});
    rig_wait(rig, 1000);
    cr_assert_not_null(rig_find(rig, 1, WIRE_NODE_PRESENCE));
    rig_sign_in(rig, 0, credential);
    return rig_join(rig, 0, document);
}

Test(access, nobody_can_impersonate_someone_else)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    rig_sign_in(rig, 0, "Ada write:*");
    rig_sign_in(rig, 1, "Bob write:*");
    rig_join(rig, 1, document);
    uint32_t room = rig_join(rig, 0, document);
    expect_state(rig, room, "{\"name\":\"Bob\",\"x\":{}}",
                 "{\"name\":\"Bob\",\"x\":{},\"name\":\"Ada\"}");
    expect_state(rig, room, "{} \n", "{\"name\":\"Ada\"}");
    expect_state(rig, room, "no object", "no object");
    room = replace(rig, "- write:*");
    expect_state(rig, room, "{\"name\":\"Bob\"}", "{\"name\":\"Bob\",\"name\":\"Bob (guest)\"}");
    expect_state(rig, room, "{\"color\":\"red\"}", "{\"color\":\"red\",\"name\":\"Guest\"}");
    expect_state(rig, room, "{\"n\\u0061me\":\"Bob\"}",
                 "{\"n\\u0061me\":\"Bob\",\"name\":\"Guest\"}");
    expect_state(rig, room, "{\"name\":\"B\\u006fb\"}",
                 "{\"name\":\"B\\u006fb\",\"name\":\"Guest\"}");
    expect_state(rig, room, "{\"name\":\"Bob and a name of forty letters in all\"}",
                 "{\"name\":\"Bob and a name of forty letters in all\","
                 "\"name\":\"Bob and a name of forty letters (guest)\"}");
    cr_assert_eq(grant(rig, "anyone", RIGHT_WRITE, "*"), 200);
    room = replace(rig, NULL);
    expect_state(rig, room, "{\"name\":\"Bob\"}", "{\"name\":\"Bob\",\"name\":\"Bob (guest)\"}");
}

Test(access, nobody_passes_for_someone_else_with_broken_json)
{
    static const char *const states[] = {"{\"name\":\"Bob\"", "{\"name\":\"Bob\"}}",
                                         "{\"name\":\"Bob\",\"x\":{}",
                                         "{\"name\":\"Bob\",\"x\":\"}"};
    struct rig *rig = rig_start_guarded("a", NULL);
    for (uint32_t i = 0; i < sizeof states / sizeof *states; i++) {
        rig_sign_in(rig, i, "- read:*");
        uint32_t room = rig_join(rig, i, document);
        rig_send(rig, i,
                 &(struct wire_message){.type = WIRE_PRESENCE,
                                        .room = room,
                                        .has_state = true,
                                        .state = rig_text(states[i])});
        expect_error(rig, i, WIRE_PRESENCE_REFUSED);
    }
}

Test(access, a_revoked_credential_gives_no_name)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    struct wire_message hello = {
        .type = WIRE_HELLO,
        .version = WIRE_VERSION,
        .name = rig_text("rig"),
        .credential_count = 2,
        .credentials = {rig_text("Ada write:*"), rig_text("- read:* by:anna")}};
    cr_assert_eq(revoke(rig, "Ada"), 200);
    rig_sign_in(rig, 1, "Bob write:*");
    rig_join(rig, 1, document);
    rig_open(rig, 0);
    rig_send(rig, 0, &hello);
    cr_assert_not_null(rig_find(rig, 0, WIRE_NODE_HELLO));
    expect_state(rig, rig_join(rig, 0, document), "{}", "{\"name\":\"Guest\"}");
}

Test(access, credentials_are_renewed_on_the_open_socket_for_the_same_person)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    struct wire_message auth = {.type = WIRE_AUTH, .credential_count = 1};
    rig_sign_in(rig, 0, "17 write:notes expires:1060000");
    rig_join(rig, 0, document);
    auth.credentials[0] = rig_text("17 read:notes expires:1200000");
    rig_send(rig, 0, &auth);
    cr_expect_eq(rig_find(rig, 0, WIRE_RIGHTS)->right, RIGHT_READ);
    rig_wait(rig, 50000);
    rig_send(rig, 0, &(struct wire_message){.type = WIRE_PING});
    rig_wait(rig, 50000);
    cr_expect_not_null(rig_find(rig, 0, WIRE_PONG));
    cr_expect_null(rig_find(rig, 0, 0), "the second one counts");

    for (int i = 0; i < 3; i++) { // until more than 30 s after it expired
        rig_send(rig, 0, &(struct wire_message){.type = WIRE_PING});
        rig_wait(rig, 48000);
    }
    expect_error(rig, 0, WIRE_UNAUTHORIZED);
    join(rig, 0, document);
    cr_expect_null(rig_find(rig, 0, 0), "only AUTH and PING count now");
    auth.credentials[0] = rig_text("17 read:notes");
    rig_send(rig, 0, &auth);
    rig_join(rig, 0, document);
    auth.credentials[0] = rig_text("18 write:notes");
    rig_send(rig, 0, &auth);
    cr_expect_eq(rig->closed[0], WIRE_UNAUTHORIZED);
}

Test(access, a_token_plus_a_link_keeps_the_identity_and_gives_the_greater_right)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    struct wire_message hello = {.type = WIRE_HELLO,
                                 .version = WIRE_VERSION,
                                 .name = rig_text("rig"),
                                 .credential_count = 3,
                                 .credentials = {rig_text("- write:notes by:anna"),
                                                 rig_text("broken"), rig_text("17 read:notes")}};
    rig_open(rig, 0);
    rig_send(rig, 0, &hello);
    cr_expect(span_equal(rig_find(rig, 0, WIRE_NODE_HELLO)->person_name, rig_text("17")));
    join(rig, 0, document);
    cr_expect_eq(rig_find(rig, 0, WIRE_JOINED)->right, right_number(RIGHT_WRITE));
}
