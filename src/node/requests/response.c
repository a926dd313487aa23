// SPDX-License-Identifier: MIT
// Answers requests: with a body, with the state of a document, or with a problem.
#include "node/requests/request.h"
#include "node/sync/catch_up.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/hex.h"
#include "base/spans.h"
#include "node/access/shard_map.h"
#include "node/basics/epoch_hex.h"
#include "node/basics/json.h"
#include "node/rooms/memory_budget.h"
#include "node/rooms/room.h"

void request_etag(char etag_out[ETAG_BYTES], const struct weft_digest *digest)
{
    hex_encode(etag_out, digest->bytes, sizeof(digest->bytes));
    etag_out[2 * sizeof(digest->bytes)] = '\0';
}

static void respond(struct node *node, struct request_id id, struct node_response response,
                    const struct response_headers *head)
{
    if (head) {
        response.etag = span_of_text(head->etag);
        response.epoch = span_of_text(head->epoch);
        response.version = head->version;
        response.conflicts = head->conflicts;
        response.location = head->location;
        response.slots = head->slots;
    }
    node->transport->respond(node->transport, id, &response);
}

void request_respond(struct node *node, struct request_id id, uint16_t status,
                     const char *content_type, struct span body,
                     const struct response_headers *head, const char *durability)
{
    struct node_response response = {
        .status = status, .content_type = content_type, .body = body, .durability = durability};
    respond(node, id, response, head);
}

void request_respond_large(struct node *node, struct request_id id, const char *content_type,
                           struct weft_buffer *body, const struct response_headers *head,
                           const char *durability)
{
    struct node_response response = {.status = 200,
                                     .content_type = content_type,
                                     .body = span_of_buffer(body),
                                     .buffer = body,
                                     .durability = durability};
    respond(node, id, response, head);
}

static const struct {
    uint32_t code;
    uint16_t status;
    const char *title;
    const char *detail; // used if nothing more is known
} problems[] = {
    {WIRE_BAD_REQUEST, 400, "Bad Request", "the request is invalid"},
    {WIRE_UNAUTHORIZED, 401, "Unauthorized", "sign in, or open a link to this document"},
    {WIRE_FORBIDDEN, 403, "Forbidden", "you may not do this"},
    {WIRE_NO_DOCUMENT, 404, "Not Found", "no such document"},
    {WIRE_EPOCH_MISMATCH, 412, "Precondition Failed", "the document is in another epoch"},
    {WIRE_AGENT_CONFLICT, 409, "Conflict", "the earlier edits with this X-Weft-Id differ"},
    {WIRE_INVALID_EDIT, 422, "Unprocessable Content", "a position is past the end of the text"},
    {WIRE_TOO_LARGE, 413, "Content Too Large",
     "the document would exceed max_document_bytes or max_document_atoms"},
    {WIRE_NEWER_FORMAT, 423, "Locked",
     "a newer version of weft has edited this document; upgrade this node to edit it"},
    {WIRE_NEWER_RECORD, 503, "Service Unavailable",
     "another version of weft wrote this document, and this node cannot read it"},
    {WIRE_STORAGE_FULL, 507, "Insufficient Storage",
     "this node is read-only: its disk is full, or max_data_bytes is reached"},
    {WIRE_AUTH_UNAVAILABLE, 503, "Service Unavailable",
     "your credential can't be checked now; try again"},
    {WIRE_DRAINING, 503, "Service Unavailable",
     "this node is shutting down; retry on another node"},
    {WIRE_BEHIND, 503, "Service Unavailable", CATCH_UP_DETAIL},
    {WIRE_QUARANTINED, 503, "Service Unavailable",
     "the document is damaged on this node; retry on another node, or see weft check"},
    {WIRE_TOO_MANY, 503, "Service Unavailable", "this node is busy; try again"},
    // for all codes that are not listed
    {WIRE_INTERNAL, 500, "Internal Server Error", "internal error; see the log of this node"},
};

static void respond_problem(struct node *node, struct request_id id, uint16_t status,
                            const char *title, uint32_t code, const char *cause, const char *detail,
                            const struct response_headers *head)
{
    char body[448];
    int size = snprintf(
        body, sizeof(body),
        "{\"title\":\"%s\",\"status\":%u,\"code\":%u,\"reason\":\"%s%s%s\",\"detail\":\"%s\"}\n",
        title, status, code, wire_code_reason(code), cause ? "\",\"cause\":\"" : "",
        cause ? cause : "", detail);
    request_respond(node, id, status, "application/problem+json",
                    (struct span){(const uint8_t *)body, (size_t)size}, head, NULL);
}

void request_refuse_for(struct node *node, struct request_id id, uint32_t code,
                        enum memory_refusal cause, const char *detail)
{
    size_t at = 0;
    while (problems[at].code != code && problems[at].code != WIRE_INTERNAL)
        at++;
    respond_problem(node, id, problems[at].status, problems[at].title, code,
                    memory_refusal_name(cause), detail ? detail : problems[at].detail, NULL);
}

void request_refuse(struct node *node, struct request_id id, uint32_t code, const char *detail)
{
    request_refuse_for(node, id, code, MEMORY_ADMITTED, detail);
}

void request_refuse_deleted(struct node *node, struct request_id id, const struct weft_epoch *epoch,
                            const char *detail)
{
    struct response_headers head = {0};
    epoch_hex(head.epoch, epoch);
    respond_problem(node, id, 404, "Not Found", WIRE_NO_DOCUMENT, NULL, detail, &head);
}

void request_refuse_type(struct node *node, struct request_id id, const char *detail)
{
    respond_problem(node, id, 415, "Unsupported Media Type", WIRE_BAD_REQUEST, NULL, detail, NULL);
}

void request_refuse_by_budget(struct node *node, struct request_id id, enum memory_refusal cause)
{
    bool is_final = cause == MEMORY_REFUSED_SHARE;
    node->metrics.limit_hits += !is_final;
    request_refuse_for(node, id, is_final ? WIRE_TOO_LARGE : WIRE_TOO_MANY, cause,
                       memory_budget_detail(node, cause));
}

void request_refuse_memory(struct node *node, struct request_id id)
{
    request_refuse_by_budget(node, id, MEMORY_REFUSED_SHORT);
}

/// Sends a problem that only HTTP has, and that therefore has no code.
static void respond_reason(struct node *node, struct request_id id, uint16_t status,
                           const char *title, const char *reason, const char *detail)
{
    char body[256];
    int size = snprintf(body, sizeof(body),
                        "{\"title\":\"%s\",\"status\":%u,\"reason\":\"%s\",\"detail\":\"%s\"}\n",
                        title, status, reason, detail);
    request_respond(node, id, status, "application/problem+json",
                    (struct span){(const uint8_t *)body, (size_t)size}, NULL, NULL);
}

void request_refuse_condition(struct node *node, struct request_id id, const char *reason,
                              const char *detail)
{
    respond_reason(node, id, 412, "Precondition Failed", reason, detail);
}

void request_refuse_gone(struct node *node, struct request_id id, const char *reason,
                         const char *detail)
{
    respond_reason(node, id, 410, "Gone", reason, detail);
}

uint32_t request_code_of(enum weft_status status)
{
    switch (status) {
    case WEFT_MALFORMED:
        return WIRE_BAD_REQUEST;
    case WEFT_RANGE:
    case WEFT_INVALID:
        return WIRE_INVALID_EDIT;
    case WEFT_LIMIT:
        return WIRE_TOO_LARGE;
    case WEFT_NOT_FOUND:
        return WIRE_NO_DOCUMENT;
    default:
        return WIRE_INTERNAL;
    }
}

struct response_headers response_headers_of(const struct weft_epoch *epoch,
                                            const struct weft_digest *digest)
{
    struct response_headers head = {0};
    request_etag(head.etag, digest);
    epoch_hex(head.epoch, epoch);
    return head;
}

void request_respond_json(struct node *node, struct request_id id, uint16_t status,
                          struct json *json, const struct response_headers *head,
                          const char *durability)
{
    json_raw(json, "\n");
    if (json->failed) {
        request_refuse(node, id, WIRE_INTERNAL, NULL);
    } else {
        request_respond(node, id, status,
                        status < 300 ? "application/json" : "application/problem+json",
                        span_of_buffer(json->out), head, durability);
    }
    weft_buffer_finish(json->out);
}

void request_respond_page(struct node *node, struct request_id id, struct json *json)
{
    struct response_headers head = {
        .slots = shard_map_is_active(node) ? &node->cluster.handover.complete : NULL};
    request_respond_json(node, id, 200, json, &head, NULL);
}

void request_put_next(struct json *json, struct span next)
{
    json_raw(json, "],\"next\":");
    if (next.size > 0)
        json_put_string(json, next);
    else
        json_raw(json, "null");
    json_raw(json, "}");
}

void request_put_version(struct json *json, const struct weft_epoch *epoch, struct span vector)
{
    static const struct weft_epoch first = {0};
    char hex[2 * WIRE_EPOCH_SIZE + 1];
    json_raw(json, "\"");
    json_raw_hex(json, vector.data, vector.size);
    if (weft_epoch_compare(epoch, &first) != 0) {
        epoch_hex(hex, epoch);
        json_raw(json, "@");
        json_raw(json, hex);
    }
    json_raw(json, "\"");
}

void request_add_conflicts(struct json *json, const struct merge_report *report)
{
    if (report->count == 0)
        return;
    json_name(json, "conflicts");
    json_raw(json, "[");
    for (size_t i = 0; i < merge_report_length(report); i++) {
        const struct merge_place *place = merge_report_at(report, i);
        json_raw(json, i > 0 ? ",{" : "{");
        json_add_string(json, "kind", span_of_text(merge_place_kind_name(place)));
        json_add_string(json, "whose", span_of_text(merge_place_whose(place)));
        if (place->line > 0)
            json_add_u64(json, "line", place->line);
        json_add_optional(json, "text", merge_quote_span(&place->text));
        json_add_optional(json, "written", merge_quote_span(&place->written));
        json_raw(json, "}");
    }
    json_raw(json, "]");
}

static bool put_state(struct node *node, struct json *json, struct room *room, uint32_t agents_max,
                      const struct request *edit, struct weft_digest *digest_out)
{
    struct weft_doc_stats stats = weft_doc_stats(room->doc);
    bool version = stats.agents <= agents_max;
    node->version.size = 0;
    if (weft_doc_digest(digest_out, room->doc) ||
        (version && weft_doc_version(&node->version, room->doc)))
        return false;
    json_raw(json, "{");
    json_add_string(json, "document", document_name(room->document));
    json_add_epoch(json, "epoch", &room->head.epoch);
    json_add_hex(json, "digest", digest_out->bytes, sizeof(digest_out->bytes));
    json_name(json, "version");
    if (version)
        request_put_version(json, &room->head.epoch, span_of_buffer(&node->version));
    else
        json_raw(json, "null");
    json_add_u64(json, "length", stats.length);
    json_add_u64(json, "bytes", weft_doc_length(room->doc, WEFT_UTF8));
    json_add_u64(json, "atoms", stats.atoms);
    json_add_u64(json, "tombstones", stats.tombstones);
    json_add_u64(json, "agents", stats.agents);
    if (edit)
        request_add_conflicts(json, &edit->conflicts);
    json_raw(json, "}");
    return true;
}

void request_respond_state(struct node *node, struct request_id id, uint16_t status,
                           struct room *room, uint32_t agents_max, const struct request *edit,
                           const char *durability)
{
    struct weft_buffer body;
    struct weft_digest digest;
    weft_buffer_init(&body, &node->allocator);
    struct json json = {&body, false};
    if (room_load(node, room) || !put_state(node, &json, room, agents_max, edit, &digest)) {
        request_refuse(node, id, WIRE_INTERNAL, NULL);
        weft_buffer_finish(&body);
        return;
    }
    struct response_headers head = response_headers_of(&room->head.epoch, &digest);
    if (edit) {
        head.version = span_of_buffer(&edit->token);
        head.conflicts = edit->conflicts.count;
    }
    request_respond_json(node, id, status, &json, &head, durability);
}

void request_refuse_edit(struct node *node, struct request_id id, enum weft_status status)
{
    const char *problem = node->requests.outcome.problem;
    assert(status != WEFT_OK);
    if (node->requests.outcome.code)
        request_refuse(node, id, node->requests.outcome.code, problem);
    else if (status == WEFT_CONFLICT && problem)
        request_refuse(node, id, WIRE_AGENT_CONFLICT, problem);
    else if (status == WEFT_CONFLICT)
        request_refuse_condition(node, id, "exists",
                                 "the document exists already, with another text");
    else if (status == WEFT_NO_MEMORY)
        request_refuse_memory(node, id);
    else if (status == WEFT_UNSUPPORTED && problem)
        request_refuse_type(node, id, problem);
    else
        request_refuse(node, id, request_code_of(status), problem);
}

void request_put_comment_id(struct json *json, struct weft_id id)
{
    char text[40];
    snprintf(text, sizeof(text), "%" PRIx64 ".%" PRIu64, id.agent, id.seq);
    json_add_string(json, "id", span_of_text(text));
}

void request_put_author(struct json *json, const struct weft_author *author)
{
    static const char *const statuses[] = {"unverified", "verified",  "guest",
                                           "on_behalf",  "passed_on", "initial"};
    static const uint8_t anonymous[WEFT_PERSON_BYTES];
    uint8_t text[WEFT_AUTHOR_BYTES_MAX];
    size_t size = weft_author_format(text, author);
    json_name(json, "author");
    if (size > 0)
        json_put_string(json, (struct span){text, size});
    else
        json_raw(json, "null");
    json_raw(json, ",\"by\":{");
    json_add_string(json, "name", (struct span){author->name, author->name_size});
    json_add_string(json, "status", span_of_text(statuses[author->status]));
    json_add_optional(json, "via", (struct span){author->via, author->via_size});
    if (memcmp(author->person, anonymous, sizeof(anonymous)) != 0)
        json_add_hex(json, "id", author->person, sizeof(author->person));
    json_raw(json, "}");
}
