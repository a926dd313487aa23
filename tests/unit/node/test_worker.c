// SPDX-License-Identifier: MIT
// Large documents are loaded, exported and checkpointed by the worker, while anything may happen.
#include <stdio.h>
#include <string.h>

#include "codec/version_vector.h"
#include "node/requests/request.h"
#include "node/storage/documents_in_memory.h"
#include "rig_access.h"

#define READER "ben read:*"

TestSuite(worker, .fini = rig_finish_all);

static char text[2 * TASK_BYTES_MIN];

static uint16_t put_large(struct rig *rig, const char *beginning, size_t size)
{
    memset(text, 'x', size);
    text[size] = '\0';
    memcpy(text, beginning, strlen(beginning));
    return submit_as(rig, MANAGER,
                     (struct request_params){.endpoint = &endpoint_put_text,
                                             .document = rig_text(document),
                                             .body = rig_text(text)});
}

/// Starts a node with a large document, which is not loaded. Its worker is paused.
static struct rig *start(bool guarded)
{
    struct rig *rig = guarded ? rig_start_guarded("a", NULL) : rig_start("a", NULL, NULL);
    cr_assert_eq(put_large(rig, "first", TASK_BYTES_MIN), 201);
    rig_restart(rig);
    rig->worker_paused = true;
    rig->task_count = 0;
    return rig;
}

static void resume(struct rig *rig)
{
    rig->worker_paused = false;
    rig_settle(rig);
    rig->worker_paused = true;
}

/// Submits a request that must wait.
static struct request_id submit_waiting(struct rig *rig, const struct endpoint *endpoint,
                                        enum doc_format format)
{
    uint32_t responses = rig->response.count;
    submit_as(rig, READER,
              (struct request_params){
                  .endpoint = endpoint, .document = rig_text(document), .format = format});
    cr_assert_eq(rig->response.count, responses);
    return (struct request_id){rig->next_request};
}

/// The same node, with the document loaded and a request for Markdown at the worker.
static struct rig *start_export(bool guarded)
{
    struct rig *rig = start(guarded);
    submit_waiting(rig, &endpoint_get_digest, DOC_FORMAT_TEXT);
    resume(rig);
    submit_waiting(rig, &endpoint_get_text, DOC_FORMAT_MARKDOWN);
    cr_assert_not_null(rig->task);
    return rig;
}

static bool response_begins(const struct rig *rig, const char *beginning)
{
    return rig->response.status == 200 &&
           strncmp(rig->response.body, beginning, strlen(beginning)) == 0;
}

static bool text_begins(struct rig *rig, const char *beginning)
{
    rig->worker_paused = false;
    submit_as(rig, MANAGER,
              (struct request_params){
                  .endpoint = &endpoint_get_text, .document = rig_text(document), .limit = 100});
    return response_begins(rig, beginning);
}

// ----------------------------------------------------------------------------------------- loading

Test(worker, those_who_open_a_large_document_share_one_load_and_others_go_on)
{
    struct rig *rig = start(false);
    for (uint32_t slot = 0; slot < 3; slot++) {
        rig_greet(rig, slot, 0);
        join(rig, slot, document);
    }
    rig_step(rig,
             &(struct node_event){.kind = NODE_CLIENT_CLOSED, .client = {2, rig->generation[2]}});
    cr_assert_null(rig_find(rig, 0, WIRE_JOINED));
    rig_put(rig, "small", "text");
    cr_assert(rig_shows(rig, "small", "text"));
    resume(rig);
    cr_assert(rig_find(rig, 0, WIRE_JOINED) && rig_find(rig, 1, WIRE_JOINED));
    cr_assert_eq(rig->task_count, 1);
    cr_assert_eq(node_metrics(rig->node)->documents_loads, 2);
}

Test(worker, a_document_that_is_only_in_the_journal_is_loaded_by_the_worker_too)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    rig->worker_paused = true;
    put_large(rig, "first", TASK_BYTES_MIN + 100000);
    cr_assert_not_null(rig->task);
    rig_restart(rig);
    submit_waiting(rig, &endpoint_get_digest, DOC_FORMAT_TEXT);
    resume(rig);
    cr_assert(text_begins(rig, "first"));
}

Test(worker, an_edit_over_http_keeps_its_body_while_the_document_is_loaded)
{
    struct rig *rig = start(false);
    put_large(rig, "second", TASK_BYTES_MIN);
    cr_assert_not_null(rig->task);
    memset(text, '?', 100);
    resume(rig);
    cr_assert(text_begins(rig, "second"));
}

Test(worker, edits_over_http_keep_their_order_if_the_load_ends_during_a_commit)
{
    struct rig *rig = start(false);
    rig_begin_put(rig, document, "older");
    rig_begin_put(rig, "small", "text");
    rig_turn(rig);
    rig_begin_put(rig, document, "newer");
    rig_run_task(rig);
    rig->task = NULL;
    rig_step(rig, &(struct node_event){.kind = NODE_WORKED});
    resume(rig);
    cr_assert(text_begins(rig, "newer"));
}

Test(worker, a_load_is_dropped_if_the_document_has_changed_and_was_evicted_meanwhile)
{
    struct rig *a = start(false);
    a->worker_paused = false;
    struct rig *b = rig_start("b", NULL, "a");
    rig_mesh(3000);
    a->limits.documents_bytes_max = 1;
    rig_restart(a);
    rig_mesh(3000);
    a->worker_paused = true;
    submit_waiting(a, &endpoint_get_digest, DOC_FORMAT_TEXT);
    rig_run_task(a);
    put_large(b, "second", TASK_BYTES_MIN);
    rig_mesh(3000);
    cr_assert_eq(node_metrics(a->node)->documents_loaded, 0);
    resume(a);
    cr_assert(text_begins(a, "second"));
}

Test(worker, a_damaged_document_is_refused_as_usual)
{
    struct rig *rig = start(false);
    cr_assert(sim_store_damage(rig->store, STORE_TEXTS, rig_text(document)));
    submit_waiting(rig, &endpoint_get_digest, DOC_FORMAT_TEXT);
    resume(rig);
    cr_assert_eq(rig->response.status, 503);
    cr_assert_eq(node_metrics(rig->node)->documents_quarantined, 1);
}

// --------------------------------------------------------------------------------------- exporting

Test(worker, an_export_has_the_text_of_its_etag_although_edits_follow)
{
    struct rig *rig = start_export(false);
    char etag[64];
    call_as(rig, "", &endpoint_get_digest, document);
    strcpy(etag, rig->response.etag);
    cr_assert_eq(put_large(rig, "second", TASK_BYTES_MIN), 200);
    resume(rig);
    cr_assert(response_begins(rig, "first") && rig->response.body_size > 1000);
    cr_assert_eq(strncmp(rig->response.etag, etag, strlen(etag)), 0);
}

Test(worker, an_export_waits_for_edits_that_are_not_on_disk)
{
    struct rig *rig = start_export(false);
    struct author ada;
    resume(rig);
    rig_greet(rig, 0, 0);
    uint32_t room = rig_join(rig, 0, document);
    author_init(&ada, document, 7);
    author_type(&ada, rig, 0, room, "typed");
    submit_waiting(rig, &endpoint_get_text, DOC_FORMAT_MARKDOWN);
    uint32_t tasks = rig->task_count;
    resume(rig);
    cr_assert_eq(rig->response.status, 200);
    cr_assert_eq(rig->task_count, tasks);
    author_finish(&ada);
}

Test(worker, the_export_of_a_document_that_was_erased_meanwhile_is_not_sent)
{
    struct rig *rig = start_export(false);
    rig_run_task(rig);
    cr_assert_eq(call_as(rig, "", &endpoint_erase_document, document), 200);
    resume(rig);
    cr_assert_eq(rig->response.status, 404);
}

Test(worker, an_export_starts_over_at_the_worker_if_the_document_was_renewed_meanwhile)
{
    struct rig *rig = start_export(false);
    char epoch[64];
    cr_assert_eq(call_as(rig, "", &endpoint_renew_document, document), 200);
    strcpy(epoch, rig->response.epoch);
    uint32_t tasks = rig->task_count;
    resume(rig);
    cr_assert(response_begins(rig, "first") && rig->task_count > tasks);
    cr_assert_str_eq(rig->response.epoch, epoch);
}

Test(worker, someone_who_was_revoked_meanwhile_gets_no_export)
{
    struct rig *rig = start_export(true);
    rig_run_task(rig);
    revoke(rig, "ben");
    resume(rig);
    cr_assert_eq(rig->response.status, 403);
}

Test(worker, someone_who_was_revoked_during_a_load_gets_nothing)
{
    struct rig *rig = start(true);
    submit_waiting(rig, &endpoint_get_digest, DOC_FORMAT_TEXT);
    struct request_params revocation = {
        .endpoint = &endpoint_revoke, .credential = rig_text(MANAGER), .who = rig_text("ben")};
    rig_step(rig, &(struct node_event){.kind = NODE_REQUEST,
                                       .request = {++rig->next_request},
                                       .params = &revocation});
    resume(rig);
    cr_assert_eq(rig->response.status, 403);
}

Test(worker, requesters_may_leave_and_the_node_may_end_during_an_export)
{
    struct rig *rig = start_export(false);
    struct request_id running = {rig->next_request};
    struct request_id queued = submit_waiting(rig, &endpoint_get_delta, DOC_FORMAT_TEXT);
    uint32_t responses = rig->response.count;
    uint32_t tasks = rig->task_count;
    rig_step(rig, &(struct node_event){.kind = NODE_REQUEST_CLOSED, .request = running});
    rig_step(rig, &(struct node_event){.kind = NODE_REQUEST_CLOSED, .request = queued});
    resume(rig);
    cr_assert(rig->response.count == responses && rig->task_count == tasks);
    submit_waiting(rig, &endpoint_get_delta, DOC_FORMAT_TEXT);
    rig_run_task(rig);
    node_drain(rig->node);
    rig_settle(rig);
    cr_assert_not(node_drained(rig->node));
}

Test(worker, atoms_that_only_the_requester_has_do_not_make_a_delta_look_small)
{
    struct rig *rig = start_export(false);
    uint32_t responses = rig->response.count;
    struct weft_buffer version;
    weft_buffer_init(&version, NULL);
    cr_assert(!version_put_count(&version, 1) &&
              !version_put(&version, (struct version_entry){0xf0e1d2c3, TASK_BYTES_MIN}));
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_find_delta,
                                             .document = rig_text(document),
                                             .body = span_of_buffer(&version)});
    weft_buffer_finish(&version);
    cr_assert_eq(rig->response.count, responses, "it waits for the worker");
}

Test(worker, a_read_keeps_its_body_while_the_document_is_loaded)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    struct weft_buffer version;
    weft_buffer_init(&version, NULL);
    put_large(rig, "first", TASK_BYTES_MIN);
    cr_assert(
        !weft_doc_version(&version, documents_find(rig->node, rig_text(document))->room->doc));
    rig_restart(rig);
    rig->worker_paused = true;
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_find_delta,
                                             .document = rig_text(document),
                                             .body = span_of_buffer(&version)});
    weft_buffer_finish(&version);
    cr_assert_not_null(rig->task);
    resume(rig);
    cr_assert(rig->response.status == 200 && rig->response.body_size == 0, "nothing is missing");
}

Test(worker, a_page_does_not_wait_for_a_busy_worker)
{
    struct rig *rig = start_export(false);
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_get_delta,
                                             .document = rig_text(document),
                                             .wait_ms = 200});
    rig_wait(rig, 200);
    cr_assert_eq(rig->response.status, 503);
}

Test(worker, the_node_exports_from_memory_if_the_disk_is_damaged)
{
    struct rig *rig = start_export(false);
    cr_assert(sim_store_damage(rig->store, STORE_TEXTS, rig_text(document)));
    resume(rig);
    cr_assert(response_begins(rig, "first"));
}

// ----------------------------------------------------------------------------------- checkpointing

/// Starts a node whose worker has made a snapshot that the node does not have yet.
static struct rig *start_checkpoint(void)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    rig->worker_paused = true;
    put_large(rig, "first", TASK_BYTES_MIN);
    rig_run_task(rig);
    cr_assert_eq(node_metrics(rig->node)->checkpoints, 0);
    return rig;
}

Test(worker, edits_during_a_checkpoint_stay_in_the_journal)
{
    struct rig *rig = start_checkpoint();
    put_large(rig, "second", TASK_BYTES_MIN);
    resume(rig);
    cr_assert_eq(node_metrics(rig->node)->checkpoints, 1);
    rig_restart(rig);
    cr_assert(text_begins(rig, "second"));
}

Test(worker, a_snapshot_does_not_bring_back_an_erased_document)
{
    struct rig *rig = start_checkpoint();
    struct store *store = sim_store_port(rig->store);
    struct span stored = {0};
    cr_assert_eq(call_as(rig, "", &endpoint_erase_document, document), 200);
    resume(rig);
    (void)!store->get(store, &stored, STORE_TEXTS, rig_text(document));
    cr_assert_eq(stored.size, 0);
    rig_restart(rig);
    cr_assert_eq(call_as(rig, "", &endpoint_get_text, document), 404);
}

Test(worker, the_journal_keeps_its_limit_when_the_worker_falls_behind)
{
    enum { LIMIT = 4 * TASK_BYTES_MIN };
    struct rig *rig = rig_start("a", &(struct node_limits){.journal_bytes_max = LIMIT}, NULL);
    rig->worker_paused = true;
    memset(text, 'x', TASK_BYTES_MIN);
    for (char name[] = "a"; name[0] < 'm'; name[0]++)
        rig_put(rig, name, text);
    cr_assert_leq(node_metrics(rig->node)->journal_bytes, LIMIT);
}

Test(worker, guests_with_many_exports_do_not_keep_others_waiting)
{
    struct rig *rig = start_export(true);
    struct request_params params = {.endpoint = &endpoint_get_text,
                                    .document = rig_text(document),
                                    .format = DOC_FORMAT_MARKDOWN};
    for (uint32_t i = 0; i < 20; i++) {
        char guest[32];
        snprintf(guest, sizeof(guest), "-%u view:*", i);
        submit_as(rig, guest, params);
    }
    struct request_id id = submit_waiting(rig, &endpoint_get_text, DOC_FORMAT_MARKDOWN);
    for (uint32_t tasks = 0; tasks < 3; tasks++) { // the reader's first, a guest's, and this one
        rig_run_task(rig);
        rig->task = NULL;
        rig_step(rig, &(struct node_event){.kind = NODE_WORKED});
        rig_settle(rig);
    }
    cr_expect_null(request_find(rig->node, id));
}

// ------------------------------------------------------------------------------- edits of the past

/// Starts a node whose document was "one and two", and is now "one and 2". Its worker is paused.
static struct rig *start_edited(char base_out[NODE_VERSION_BYTES_MAX + 1])
{
    struct rig *rig = rig_start("a", NULL, NULL);
    put_large(rig, "", TASK_BYTES_MIN);
    rig_put(rig, document, "one and two");
    strcpy(base_out, rig->response.version);
    rig_put(rig, document, "one and 2");
    rig->worker_paused = true;
    return rig;
}

static void put_from(struct rig *rig, const char *base, const char *body)
{
    uint32_t responses = rig->response.count;
    submit_as(rig, "",
              (struct request_params){.endpoint = &endpoint_put_text,
                                      .document = rig_text(document),
                                      .base = rig_text(base),
                                      .body = rig_text(body)});
    cr_assert(rig->task && rig->response.count == responses);
}

Test(worker, merges_into_a_long_history_take_turns_while_people_type)
{
    char base[NODE_VERSION_BYTES_MAX + 1];
    struct rig *rig = start_edited(base);
    struct author ada;
    rig_greet(rig, 0, 0);
    uint32_t room = rig_join(rig, 0, document);
    put_from(rig, base, "1 and two");
    put_from(rig, base, "1 and two");
    author_init(&ada, document, 7);
    author_type(&ada, rig, 0, room, "!");
    rig_put(rig, "small", "text");
    cr_assert(rig_find(rig, 0, WIRE_ACK) && rig->response.status == 201);
    uint32_t responses = rig->response.count;
    resume(rig);
    cr_assert(rig->response.status == 200 && rig->response.count == responses + 2);
    cr_assert(rig_shows(rig, document, "1 and 2!") || rig_shows(rig, document, "!1 and 2"), "%s",
              rig->response.body);
    author_finish(&ada);
}

Test(worker, it_restores_a_version_of_a_long_history)
{
    char base[NODE_VERSION_BYTES_MAX + 1];
    struct rig *rig = start_edited(base);
    submit_as(rig, "",
              (struct request_params){.endpoint = &endpoint_restore_version,
                                      .document = rig_text(document),
                                      .body = rig_text(base)});
    cr_assert(rig->task && rig_shows(rig, document, "one and 2"));
    resume(rig);
    cr_assert(rig_shows(rig, document, "one and two"));
}

Test(worker, a_merge_is_refused_if_the_document_was_renewed_meanwhile)
{
    char base[NODE_VERSION_BYTES_MAX + 1];
    struct rig *rig = start_edited(base);
    put_from(rig, base, "1 and two");
    rig_run_task(rig);
    cr_assert_eq(call_as(rig, "", &endpoint_renew_document, document), 200);
    resume(rig);
    cr_assert_eq(rig->response.status, 410);
    cr_assert(rig_shows(rig, document, "one and 2"));
}

Test(worker, requesters_may_leave_and_the_node_may_end_during_a_merge)
{
    char base[NODE_VERSION_BYTES_MAX + 1];
    struct rig *rig = start_edited(base);
    put_from(rig, base, "1 and two");
    request_closed(rig->node, (struct request_id){rig->next_request});
    rig_put(rig, document, "one or 2");
    resume(rig);
    cr_assert(rig_shows(rig, document, "one or 2"));
    put_from(rig, base, "1 and two");
    rig_run_task(rig);
}

// --------------------------------------------------------------------------------------- rich text

/// Makes the document a link with this many bytes in its address, whose label has `count` pieces.
static void put_link(struct rig *rig, size_t size, size_t count)
{
    char *end = stpcpy(text, "Pay [");
    for (size_t i = 0; i < count; i += 2)
        end = stpcpy(end, "a`b`");
    end = stpcpy(end, "](");
    strcpy((char *)memset(end, 'x', size) + size, ")\n");
    struct request_params params = {.endpoint = &endpoint_put_text,
                                    .document = rig_text(document),
                                    .format = DOC_FORMAT_MARKDOWN,
                                    .rich = true,
                                    .body = rig_text(text)};
    cr_assert_lt(submit_as(rig, "", params), 300);
}

Test(worker, it_exports_a_small_document_only_if_that_repeats_large_marks)
{
    for (enum doc_format format = DOC_FORMAT_MARKDOWN; format < DOC_FORMAT_COUNT; format++) {
        struct request_params get = {
            .endpoint = &endpoint_get_text, .document = rig_text(document), .format = format};
        for (size_t count = 4; count <= 400; count *= 100) {
            struct rig *rig = rig_start("a", NULL, NULL);
            put_link(rig, 14000, count);
            rig->task_count = 0;
            cr_assert_eq(submit_as(rig, "", get), 200);
            cr_assert_eq(rig->task_count, count == 400);
            rig_finish_all();
        }
    }
}

Test(worker, it_merges_into_rich_text_that_it_would_export)
{
    char base[NODE_VERSION_BYTES_MAX + 1];
    struct rig *rig = rig_start("a", NULL, NULL);
    for (size_t size = 14000; size < 14003; size++) { // the notes grow, and the text does not
        put_link(rig, size, 2);
        strcpy(base, rig->response.version);
        rig_put(rig, document, "\nPay ab now");
        rig->task_count = 0;
        struct request_params params = {.endpoint = &endpoint_put_text,
                                        .document = rig_text(document),
                                        .base = rig_text(base),
                                        .body = rig_text("\nDo pay ab")};
        cr_assert_eq(submit_as(rig, "", params), 200);
        cr_assert_eq(rig->task_count > 0, size == 14002);
        cr_assert(rig_shows(rig, document, "\nDo pay ab now"), "%s", rig->response.body);
    }
}
