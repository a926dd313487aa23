// SPDX-License-Identifier: MIT
// Recovery copies: restoring them, and removing them to free space.
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "node/basics/epoch_hex.h"
#include "node/limits.h"
#include "node/rooms/recovery_copy_quota.h"
#include "node/state.h"
#include "node/storage/doc_store.h"
#include "rig_access.h"

TestSuite(recovery, .fini = rig_finish_all);

static uint16_t delete(struct rig *rig)
{
    return rig_request(rig, &endpoint_delete_document, document, "");
}

/// Of all copies the first one.
/// @return false: there is none.
static bool first_copy(struct rig *rig, char epoch_out[49])
{
    static const char field[] = "\"epoch\":\"";
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_list_copies});
    const char *epoch = strstr(rig->response.body, field);
    if (epoch) {
        memcpy(epoch_out, epoch + strlen(field), 48);
        epoch_out[48] = '\0';
    }
    return epoch != NULL;
}

static uint16_t remove_copy(struct rig *rig, const char *epoch)
{
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_remove_copy,
                                             .document = rig_text(document),
                                             .epoch = rig_text(epoch)});
    return rig->response.status;
}

/// Hands in edits of the document's first epoch, which ended.
/// @return Whether they are kept.
static bool hand_in(struct rig *rig, const char *name, struct span delta)
{
    rig_send(
        rig, 0,
        &(struct wire_message){
            .type = WIRE_ORPHANS, .name = rig_text(name), .deltas[0] = delta, .delta_count = 1});
    rig_settle(rig);
    return rig_take(rig, 0)->type == WIRE_ACK;
}

Test(recovery, removing_a_copy_frees_space)
{
    struct node_limits limits = {.recovery_bytes_max = 20000};
    struct rig *rig = rig_start("a", &limits, NULL);
    uint8_t late[3000] = {0};
    char epoch[49];
    uint32_t refused = 0;
    rig_put(rig, document, "text");
    cr_assert_eq(delete(rig), 200);
    rig_greet(rig, 0, 0);
    for (late[0] = 0; late[0] < 20; late[0]++) {
        while (!hand_in(rig, document, (struct span){late, sizeof late})) {
            cr_assert(first_copy(rig, epoch));
            cr_assert_eq(remove_copy(rig, epoch), 200);
            refused++;
        }
    }
    cr_assert_gt(refused, 1);
    while (first_copy(rig, epoch))
        cr_assert_eq(remove_copy(rig, epoch), 200);
    cr_assert_eq(recovery_bytes(rig->node), 0);
    cr_assert_eq(remove_copy(rig, epoch), 404);
    cr_assert_eq(remove_copy(rig, "none"), 400);
}

Test(recovery, late_edits_do_not_change_when_a_copy_was_made)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    char epoch[49];
    char wanted[80];
    rig_put(rig, document, "text");
    cr_assert_eq(delete(rig), 200);
    unsigned long long deleted_ms = rig->clock.wall_ms(&rig->clock);
    rig_wait(rig, 5000);
    rig_greet(rig, 0, 0);
    cr_assert(hand_in(rig, document, rig_text("late")) && first_copy(rig, epoch));
    snprintf(wanted, sizeof(wanted), "\"wall_ms\":%llu,\"first_ms\":%llu}", deleted_ms + 5000,
             deleted_ms);
    cr_assert(strstr(rig->response.body, wanted), "%s", rig->response.body);
}

Test(recovery, a_copy_with_many_parts_is_removed_in_steps)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    const struct doc_store_copy copy = {.name.counter = 0};
    char epoch[49];
    for (uint64_t i = 0; i < 2 * RECOVERY_REMOVED_MAX; i++)
        cr_assert_eq(doc_store_save_recovery(&rig->node->storage.doc_store, rig_text(document),
                                             &copy, i, rig_text("x"), 0),
                     WEFT_OK);
    rig_put(rig, document, "text"); // with the same batch
    cr_assert(first_copy(rig, epoch));
    cr_assert_eq(remove_copy(rig, epoch), 200);
    cr_assert_not(first_copy(rig, epoch));
    cr_assert_eq(recovery_bytes(rig->node), 0);
}

Test(recovery, a_copy_that_a_document_depends_on_is_kept_until_its_epoch_ends)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    char copy[2 * WIRE_EPOCH_SIZE + 1];
    rig_put(rig, document, "text");
    const struct doc_store_copy left_out = doc_store_left_out(&(struct weft_epoch){0});
    epoch_hex(copy, &left_out.name);
    cr_assert_eq(remove_copy(rig, copy), 409);
    delete(rig);
    cr_assert_eq(remove_copy(rig, copy), 404);
}

Test(recovery, a_copy_remains_if_its_removal_fails)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    char epoch[49];
    rig_put(rig, document, "text");
    delete(rig);
    cr_assert(first_copy(rig, epoch));
    sim_store_fail_next(rig->store, WEFT_LIMIT);
    cr_assert_eq(remove_copy(rig, epoch), 507);
    cr_assert(rig_keeps(rig, "text"));
    cr_assert_gt(recovery_bytes(rig->node), 0);
    cr_assert_eq(remove_copy(rig, epoch), 200);
    cr_assert_not(first_copy(rig, epoch));
}

Test(recovery, copies_left_by_others_do_not_block_renewing_or_deleting_a_document)
{
    struct node_limits limits = {.recovery_bytes_max = 1};
    struct rig *rig = rig_start("a", &limits, NULL);
    rig_put(rig, document, "text");
    cr_assert_eq(rig_request(rig, &endpoint_renew_document, document, ""), 200);
    cr_assert(rig_shows(rig, document, "text"));
    cr_assert_eq(delete(rig), 200);
    cr_assert(rig_keeps(rig, "text"));
}

Test(recovery, other_documents_still_get_a_share_when_one_has_used_all_the_space)
{
    struct node_limits limits = {.recovery_bytes_max = 2000 * RECOVERY_SHARES};
    struct rig *rig = rig_start("a", &limits, NULL);
    static uint8_t much[60000];
    const char *const names[] = {"loud", "quiet"};
    for (int i = 0; i < 2; i++) {
        rig_put(rig, names[i], "text");
        cr_assert_eq(rig_request(rig, &endpoint_delete_document, names[i], ""), 200);
    }
    rig_greet(rig, 0, 0);
    size_t size = sizeof much;
    for (int i = 0; size > 0; i++) {
        memcpy(much, &i, sizeof i);
        size = hand_in(rig, "loud", (struct span){much, size}) ? size : size / 2;
    }
    cr_assert(hand_in(rig, "quiet", rig_text("what was written on a journey")));
    cr_assert_not(hand_in(rig, "quiet", (struct span){much, 2000}));
    cr_assert_leq(recovery_bytes(rig->node), limits.recovery_bytes_max + 2 * 2000);
}

// ------------------------------------------------------------------------------------ putting back

static uint16_t restore_copy(struct rig *rig, const char *epoch)
{
    uint32_t count = rig->response.count;
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_restore_copy,
                                             .document = rig_text(document),
                                             .epoch = rig_text(epoch)});
    for (int i = 0; i < 400 && rig->response.count == count; i++)
        rig_mesh(50); // it asks the members for their parts of the copy
    return rig->response.status;
}

static uint16_t create(struct rig *rig, const char *text)
{
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_create_document,
                                             .document = rig_text(document),
                                             .body = rig_text(text)});
    return rig->response.status;
}

static bool labels_say(struct rig *rig, const char *text)
{
    cr_assert_eq(rig_request(rig, &endpoint_list_labels, document, ""), 200);
    return strstr(rig->response.body, text) != NULL;
}

/// When operations arrived, without the id of the text that the document was created with, which is
/// the greatest and of the epoch.
static void read_times(struct rig *rig, char *out)
{
    cr_assert_eq(rig_request(rig, &endpoint_get_times, document, ""), 200);
    strcpy(out, rig->response.body);
    char *last = strrchr(out, ':');
    cr_assert_neq(last, NULL);
    memset(last - 17, 'x', 16);
}

Test(recovery, a_deleted_document_is_restored_with_its_history)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    char epoch[49];
    char etag[64];
    char before[sizeof rig->response.body];
    char after[sizeof rig->response.body];
    cr_assert_eq(create(rig, "It was so.\n"), 201);
    rig_wait(rig, 5000);
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_set_label,
                                             .document = rig_text(document),
                                             .label = rig_text("first")});
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_put_text,
                                             .document = rig_text(document),
                                             .body = rig_text("It was so, and more.\n"),
                                             .display_name = rig_text("Ada")});
    read_times(rig, before);
    rig_wait(rig, 5000);
    cr_assert_eq(delete(rig), 200);
    rig_wait(rig, 5000);
    cr_assert(first_copy(rig, epoch));
    cr_assert_eq(restore_copy(rig, epoch), 201);
    read_times(rig, after);
    cr_assert_str_eq(after, before);
    cr_assert(rig_shows(rig, document, "It was so, and more.\n"));
    cr_assert(labels_say(rig, "\"label\":\"first\""));
    char version[1024];
    const char *field = strstr(rig->response.body, "\"version\":\"");
    cr_assert_eq(sscanf(field, "\"version\":\"%1000[^\"]", version), 1);

    strcpy(etag, rig->response.etag);
    cr_assert_eq(restore_copy(rig, epoch), 200, "twice is once");
    cr_assert(labels_say(rig, "\"label\":\"first\""));
    cr_assert_str_eq(rig->response.etag, etag);
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_restore_version,
                                             .document = rig_text(document),
                                             .body = rig_text(version)});
    cr_assert_eq(rig->response.status, 200);
    cr_assert(rig_shows(rig, document, "It was so.\n"), "the label names its version");
    rig_restart(rig);
    cr_assert(rig_shows(rig, document, "It was so.\n"));
    read_times(rig, after);
    cr_assert_neq(strstr(after, strrchr(before, ':')), NULL, "they are on the disk");
}

Test(recovery, text_written_after_a_deletion_is_kept_next_to_the_restored_text)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    char epoch[49];
    // By one author of one process, in both epochs.
    rig_put(rig, document, "What was there. ");
    cr_assert_eq(delete(rig), 200);
    cr_assert(first_copy(rig, epoch));
    rig_put(rig, document, "A fragment. ");
    cr_assert_eq(restore_copy(rig, epoch), 200);
    cr_assert(rig_shows(rig, document, "What was there. \n\nA fragment. ") ||
              rig_shows(rig, document, "A fragment. \n\nWhat was there. "));
    cr_assert_eq(restore_copy(rig, epoch), 200);
    cr_assert(rig_shows(rig, document, "What was there. \n\nA fragment. ") ||
              rig_shows(rig, document, "A fragment. \n\nWhat was there. "));
}

Test(recovery, texts_that_end_with_a_line_break_get_no_other_one)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    char epoch[49];
    rig_put(rig, document, "old\n");
    cr_assert_eq(delete(rig), 200);
    cr_assert(first_copy(rig, epoch));
    rig_put(rig, document, "older\n");
    cr_assert_eq(restore_copy(rig, epoch), 200);
    cr_assert(rig_shows(rig, document, "old\nolder\n") || rig_shows(rig, document, "older\nold\n"));
}

Test(recovery, a_text_that_somebody_has_written_again_is_not_doubled)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    char epoch[49];
    rig_put(rig, document, "The plan\n");
    cr_assert_eq(delete(rig), 200);
    cr_assert(first_copy(rig, epoch));
    rig_put(rig, document, "A note\nThe plan");
    cr_assert_eq(restore_copy(rig, epoch), 412);
    cr_assert(rig_shows(rig, document, "A note\nThe plan"));
}

Test(recovery, a_writer_restores_only_the_edits_that_they_have_and_a_manager_the_rest)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    const char *writer = "ben write:*";
    struct request_params read = {.endpoint = &endpoint_get_text, .document = rig_text(document)};
    struct request_params asked = {
        .endpoint = &endpoint_restore_copy,
        .document = rig_text(document),
        .epoch = rig_text("000000000000000000000000000000000000000000000000")};
    struct author author;
    struct weft_buffer own;
    rig_sign_in(rig, 0, writer);
    author_init(&author, document, 77);
    author_type(&author, rig, 0, rig_join(rig, 0, document), "Ben's ");
    rig_settle(rig);
    submit_as(rig, MANAGER,
              (struct request_params){.endpoint = &endpoint_put_text,
                                      .document = rig_text(document),
                                      .body = rig_text("Ben's and Anna's")});
    cr_assert_eq(call_as(rig, MANAGER, &endpoint_delete_document, document), 200);
    cr_assert_eq(submit_as(rig, writer, asked), 403);

    weft_buffer_init(&own, NULL);
    cr_assert_eq(weft_doc_delta_since(&own, author.doc, NULL, 0), WEFT_OK);
    asked.body = span_of_buffer(&own);
    cr_assert_eq(submit_as(rig, "eve comment:*", asked), 403);
    cr_assert_eq(submit_as(rig, writer, asked), 201, "%s", rig->response.body);
    submit_as(rig, writer, read);
    cr_assert_str_eq(rig->response.body, "Ben's ");
    asked.body = (struct span){0};
    cr_assert_eq(submit_as(rig, MANAGER, asked), 200, "%s", rig->response.body);
    submit_as(rig, writer, read);
    cr_assert_str_eq(rig->response.body, "Ben's and Anna's");
    weft_buffer_finish(&own);
    author_finish(&author);
}

Test(recovery, a_restore_fetches_its_copy_from_the_members_and_no_other_one)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    char epochs[2][49];
    rig_mesh(3000);
    for (int i = 0; i < 2; i++) {
        rig_put(a, document, i == 0 ? "wanted" : "removed");
        strcpy(epochs[i], a->response.epoch);
        cr_assert_eq(delete(a), 200);
    }
    rig_mesh(15000);
    cr_assert(remove_copy(b, epochs[0]) == 200 && remove_copy(b, epochs[1]) == 200);
    cr_assert_eq(restore_copy(b, epochs[0]), 201);
    rig_mesh(1000);
    cr_assert(rig_shows(a, document, "wanted"));
    cr_assert_not(rig_keeps(b, "removed"));
}

Test(recovery, a_copy_restored_on_both_sides_of_a_partition_appears_once)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    char epoch[49];
    rig_mesh(3000);
    cr_assert_eq(create(a, "It was so.\n"), 201);
    rig_put(a, document, "It was so, and more.\n");
    rig_mesh(1000);
    cr_assert_eq(delete(a), 200);
    rig_mesh(1000);
    rig_cut(a, b);
    cr_assert(first_copy(b, epoch));
    cr_assert_eq(restore_copy(a, epoch), 201);
    cr_assert_eq(restore_copy(b, epoch), 201);
    rig_put(a, document, "It was so, and more. A\n");
    rig_put(b, document, "B It was so, and more.\n");
    rig_mesh(20000);
    cr_assert(rig_shows(a, document, "B It was so, and more. A\n"));
    cr_assert(rig_shows(b, document, "B It was so, and more. A\n"));
}

Test(recovery, a_copy_is_restored_only_once_across_several_deletions)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    char first[49];
    cr_assert_eq(create(rig, "It was so.\n"), 201);
    cr_assert_eq(delete(rig), 200);
    cr_assert(first_copy(rig, first));
    cr_assert_eq(restore_copy(rig, first), 201);
    char second[64];
    strcpy(second, rig->response.epoch);
    rig_put(rig, document, "It was so, and more.\n");
    cr_assert_eq(delete(rig), 200);
    cr_assert_eq(restore_copy(rig, first), 201);
    cr_assert_eq(restore_copy(rig, second), 200);
    cr_assert(rig_shows(rig, document, "It was so, and more.\n"));
}

Test(recovery, an_impossible_restore_is_refused_and_changes_nothing)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    const char *none = "000000000000000000000000000000000000000000000000";
    char epoch[49];
    cr_assert_eq(restore_copy(rig, none), 404);
    cr_assert_eq(restore_copy(rig, "none"), 404);
    rig_put(rig, document, "text");
    cr_assert_eq(rig_request(rig, &endpoint_renew_document, document, ""), 200);
    cr_assert(first_copy(rig, epoch));
    cr_assert_eq(restore_copy(rig, epoch), 412, "the text is there");
    cr_assert_neq(strstr(rig->response.body, "\"exists\""), NULL);
    cr_assert(rig_shows(rig, document, "text"));
    cr_assert_eq(delete(rig), 200);

    // Someone uses an id in both epochs, against the rules.
    char etag[64] = "";
    for (int i = 0; i < 2; i++) {
        rig_put(rig, document, "");
        rig_request(rig, &endpoint_get_digest, document, "");
        strcpy(etag, rig->response.etag);
        rig_submit(rig, &(struct request_params){.endpoint = &endpoint_put_text,
                                                 .document = rig_text(document),
                                                 .body = rig_text(i == 0 ? "one" : "two"),
                                                 .if_match = rig_text(etag),
                                                 .agent = 77});
        cr_assert_eq(rig->response.status, 200);
        strcpy(i == 0 ? epoch : etag, rig->response.epoch);
        if (i == 0)
            cr_assert_eq(delete(rig), 200);
    }
    cr_assert_eq(restore_copy(rig, epoch), 409);
    cr_assert(rig_shows(rig, document, "two"));
}

Test(recovery, restoring_edits_that_missed_a_renewal_does_not_duplicate_the_text)
{
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    struct author author;
    char epoch[49];
    author_init(&author, document, 7);
    rig_mesh(2000);
    rig_greet(b, 0, 0);
    uint32_t room = rig_join(b, 0, document);
    author_type(&author, b, 0, room, "text");
    rig_mesh(2000);
    rig_cut(a, b);
    author_type(&author, b, 0, room, " and more");
    rig_settle(b);
    cr_assert_eq(rig_request(a, &endpoint_renew_document, document, ""), 200);
    rig_mesh(5000);
    for (int renewed = 0; renewed < 2; renewed++) {
        cr_assert(rig_keeps(a, "text and more"));
        cr_assert(first_copy(b, epoch));
        cr_assert_eq(restore_copy(a, epoch), 412);
        cr_assert_eq(restore_copy(b, epoch), 412);
        cr_assert(rig_shows(b, document, renewed ? "text, again" : "text"));
        rig_put(a, document, "text, again");
        cr_assert_eq(rig_request(a, &endpoint_renew_document, document, ""), 200);
        rig_mesh(5000);
    }
    cr_assert_eq(rig_request(a, &endpoint_delete_document, document, ""), 200);
    cr_assert_eq(restore_copy(a, epoch), 201, "it goes on with nothing any more");
    cr_assert(rig_shows(a, document, "text and more"));
    author_finish(&author);
}

Test(recovery, a_restore_includes_the_edits_that_only_the_requester_has)
{
    // Room for the text once, with what is added to it.
    struct node_limits limits = {.document_bytes_max = 120};
    struct rig *rig = rig_start("a", &limits, NULL);
    const char *whole = "What the node has, a text that is more than half a document, and more.";
    struct author author;
    struct weft_buffer all;
    rig_greet(rig, 0, 0);
    uint32_t room = rig_join(rig, 0, document);
    author_init(&author, document, 77);
    author_type(&author, rig, 0, room,
                "What the node has, a text that is more than half a document, ");
    rig_settle(rig);
    cr_assert_eq(delete(rig), 200);
    // Typed in the moment in which the document was deleted.
    weft_buffer_init(&all, NULL);
    cr_assert_eq(weft_doc_insert(author.doc, WEFT_SCALARS, 61, (const uint8_t *)"and more.", 9),
                 WEFT_OK);
    cr_assert_eq(weft_doc_delta_since(&all, author.doc, NULL, 0), WEFT_OK);
    struct request_params asked = {
        .endpoint = &endpoint_restore_copy,
        .document = rig_text(document),
        .body = rig_text("no delta"),
        .epoch = rig_text("000000000000000000000000000000000000000000000000")};
    rig_submit(rig, &asked);
    cr_assert_eq(rig->response.status, 400);
    cr_assert_eq(restore_copy(rig, (const char *)asked.epoch.data), 201);
    asked.body = span_of_buffer(&all);
    rig_submit(rig, &asked);
    cr_assert_eq(rig->response.status, 200);
    cr_assert(rig_shows(rig, document, whole));
    // A node that has no copy.
    struct rig *other = rig_start("b", NULL, NULL);
    rig_submit(other, &asked);
    cr_assert_eq(other->response.status, 201);
    cr_assert(rig_shows(other, document, whole));
    weft_buffer_finish(&all);
    author_finish(&author);
}

Test(recovery, a_restore_is_atomic_when_memory_runs_out)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    char epoch[49];
    uint16_t status = 0;
    cr_assert_eq(create(rig, "It was so.\n"), 201);
    rig_put(rig, document, "It was so, and more.\n");
    cr_assert_eq(delete(rig), 200);
    cr_assert(first_copy(rig, epoch));
    uint64_t after = 0;
    for (; status != 201; after++) {
        rig->memory.fail_from = rig->memory.calls + after;
        status = restore_copy(rig, epoch);
        rig->memory.fail_from = UINT64_MAX;
        bool there = rig_shows(rig, document, "It was so, and more.\n");
        cr_assert(there || rig_request(rig, &endpoint_get_text, document, "") == 404,
                  "allocation %d", (int)after);
        if (there)
            break; // its answer may have failed
    }
    cr_assert_gt(after, 20);
}

Test(recovery, a_copy_that_does_not_fit_is_refused)
{
    struct node_limits limits = {.document_bytes_max = 2000};
    struct rig *rig = rig_start("a", &limits, NULL);
    char text[1501];
    char epoch[49];
    memset(text, 'x', sizeof text - 1);
    text[sizeof text - 1] = '\0';
    rig_put(rig, document, text);
    cr_assert_eq(delete(rig), 200);
    cr_assert(first_copy(rig, epoch));
    text[0] = 'y';
    rig_put(rig, document, text);
    cr_assert_eq(restore_copy(rig, epoch), 413);
    cr_assert(rig_shows(rig, document, text));
}

Test(recovery, all_nodes_know_who_has_deleted_a_document_until_it_is_erased)
{
    struct rig *rigs[] = {rig_start("a", NULL, NULL), rig_start("b", NULL, "a")};
    char epoch[49];
    rig_mesh(2000);
    rig_put(rigs[0], "anonymous", "one");
    rig_put(rigs[0], document, "two");
    cr_assert_eq(rig_request(rigs[0], &endpoint_delete_document, "anonymous", ""), 200);
    rig_submit(rigs[0], &(struct request_params){.endpoint = &endpoint_delete_document,
                                                 .document = rig_text(document),
                                                 .display_name = rig_text("Zoë")});
    rig_mesh(500);
    rig_restart(rigs[1]);
    rig_mesh(2000);
    for (size_t i = 0; i < 2; i++) {
        cr_assert(first_copy(rigs[i], epoch));
        const char *body = rigs[i]->response.body;
        const char *name = strstr(body, ",\"deleted_by\":\"Zoë\"}");
        cr_assert(name && name + 2 == strstr(body, "deleted_by") && !strstr(name + 3, "deleted_by"),
                  "%s", body);
    }
    cr_assert_eq(rig_request(rigs[0], &endpoint_erase_document, document, ""), 200);
    cr_assert(first_copy(rigs[0], epoch) && !strstr(rigs[0]->response.body, "Zoë"));
}
