// SPDX-License-Identifier: MIT
// Yjs logs: a node never writes into a line, and never adds one that nobody wrote.
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "codec/pack.h"
#include "node/limits.h"
#include "rig.h"

#define LOG "notes.yjs"

TestSuite(yjs_log, .fini = rig_finish_all);

/// Sends a PATCH that deletes the first characters, and then appends a text.
/// @return The status.
static uint16_t append(struct rig *rig, const char *name, uint64_t deleted, const char *text)
{
    struct weft_buffer body;
    weft_buffer_init(&body, NULL);
    struct pack_writer writer = pack_writer_begin(&body);
    pack_array(&writer, 2);
    pack_array(&writer, 3);
    pack_u64(&writer, 0);
    pack_u64(&writer, deleted);
    pack_literal(&writer, "");
    pack_array(&writer, 1);
    pack_str(&writer, rig_text(text));
    cr_assert_eq(pack_writer_end(&writer), WEFT_OK);
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_patch_text,
                                             .document = rig_text(name),
                                             .body = {body.data, body.size},
                                             .json = true});
    weft_buffer_finish(&body);
    return rig->response.status;
}

static void renew(struct rig *rig)
{
    cr_assert_eq(rig_request(rig, &endpoint_renew_document, LOG, ""), 200);
}

/// Types at the end in the first epoch, and hands that in as ORPHANS unless it gets lost.
static void type_late(struct author *author, struct rig *rig, const char *text, bool arrives)
{
    uint64_t from = weft_doc_next_seq(author->doc, author->agent);
    author->delta.size = 0;
    cr_assert_eq(
        weft_doc_insert(author->doc, WEFT_SCALARS, from, (const uint8_t *)text, strlen(text)),
        WEFT_OK);
    cr_assert_eq(weft_doc_delta_own(&author->delta, author->doc, author->agent, from), WEFT_OK);
    if (arrives)
        rig_send(rig, 0,
                 &(struct wire_message){.type = WIRE_ORPHANS,
                                        .ref = ++author->number,
                                        .name = rig_text(LOG),
                                        .deltas[0] = {author->delta.data, author->delta.size},
                                        .delta_count = 1});
    rig_settle(rig);
}

Test(yjs_log, an_appended_line_goes_in_front_of_an_unfinished_one)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    char text[2000];
    snprintf(text, sizeof(text), "(AAAA)ü(%0600d(%0400d", 0, 0);
    rig_put(rig, LOG, text);
    cr_assert_eq(append(rig, LOG, 0, "(BBBB)"), 200);
    cr_assert_eq(append(rig, LOG, 6, " [CCCC]\n"), 200);
    cr_assert_eq(append(rig, LOG, 0, "(DD"), 422);
    cr_assert_eq(append(rig, LOG, 0, "DD)"), 422);
    snprintf(text, sizeof(text), "ü(BBBB) [CCCC]\n(%0600d(%0400d", 0, 0);
    cr_assert(rig_shows(rig, LOG, text));
    cr_assert_eq(append(rig, LOG, 1013, "(DDDD)"), 200); // deletes most of the unfinished lines
    cr_assert(rig_shows(rig, LOG, "(DDDD)0000"));
}

Test(yjs_log, other_text_is_appended_at_the_end)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    rig_put(rig, LOG, "Notes (about Yjs");
    cr_assert_eq(append(rig, LOG, 0, "(see above)"), 200);
    cr_assert(rig_shows(rig, LOG, "Notes (about Yjs(see above)"));
    rig_put(rig, document, "(plain)(text");
    cr_assert_eq(append(rig, document, 0, "(BBBB)"), 200);
    cr_assert(rig_shows(rig, document, "(plain)(text(BBBB)"));
}

Test(yjs_log, late_lines_go_in_front_of_an_unfinished_one)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    struct author author;
    author_init(&author, LOG, 7);
    rig_greet(rig, 0, 0);
    rig_put(rig, LOG, "(AAAA)");
    renew(rig);
    type_late(&author, rig, "(late)", true);
    append(rig, LOG, 0, "(BB");
    rig_mesh(3 * YJS_DELAY_MS);
    cr_assert(rig_shows(rig, LOG, "(AAAA)(late)(BB"));
    author_finish(&author);
}

Test(yjs_log, late_pieces_make_a_line_only_if_they_fit_together)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    struct author author;
    author_init(&author, LOG, 7);
    rig_greet(rig, 0, 0);
    rig_put(rig, LOG, "(AAAA)");
    renew(rig);
    type_late(&author, rig, "(lost)", false);
    type_late(&author, rig, "(BB", true);
    type_late(&author, rig, "BB)(CC", true);
    type_late(&author, rig, "CC)(DD", false);
    type_late(&author, rig, "DD)(EEEE)", true);
    rig_mesh(3 * YJS_DELAY_MS);
    cr_assert(rig_shows(rig, LOG, "(AAAA)(BBBB)(EEEE)"), "%s", rig->response.body);
    author_finish(&author);
}

Test(yjs_log, a_renewal_deletes_unfinished_lines_and_keeps_other_text)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    const char *text = "(AA(BBBB)(ü remark) :((CC_C)(DD(EE";
    rig_put(rig, LOG, text);
    rig_put(rig, document, text);
    renew(rig);
    cr_assert_eq(rig_request(rig, &endpoint_renew_document, document, ""), 200);
    rig_restart(rig);
    rig_mesh(3 * YJS_DELAY_MS);
    cr_assert(rig_shows(rig, LOG, "(BBBB)(ü remark) :((CC_C)"));
    cr_assert(rig_shows(rig, document, text));
}
