// SPDX-License-Identifier: MIT
// Whom a node records as the author of edits over HTTP and of clients' edits.
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include <weft/weft.h>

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
                                             .author = rig_text(author),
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
    cr_expect(span_equal((struct span){author.name, author.name_size}, rig_text(name)),
              "%.*s instead of %s", (int)author.name_size, (const char *)author.name, name);
    author_finish(&reader);
}

Test(authorship, over_http_the_credential_names_the_author)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    const char *const cases[][3] = {
        {ADA, "", "Ada"},
        {EVE, "Ada", "Eve"},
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
    cr_expect_eq(rig->edited, 5, "Ada's second edit has the agent of her first");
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
