// SPDX-License-Identifier: MIT
// Decides who may send which request, and reads and edits the access list.
#include "base/spans.h"
#include "node/access/audit.h"
#include "node/access/list.h"
#include "node/access/principal.h"
#include "node/access/writers.h"
#include "node/basics/json.h"
#include "node/cluster/members.h"
#include "node/cluster/spread.h"
#include "node/requests/request.h"
#include "node/rooms/room.h"

// ------------------------------------------------------------------------------------------ rights

struct grant request_watch_needs(const struct request_params *params)
{
    // The agent of an initial text is its hash, so asking about an agent would confirm a guess.
    return (struct grant){params->document, params->agent ? RIGHT_READ : RIGHT_VIEW};
}

struct grant request_grant_needs(const struct request_params *params)
{
    bool operate = params->right == RIGHT_OPERATE;
    return (struct grant){params->prefix, operate ? RIGHT_OPERATE : RIGHT_MANAGE};
}

struct grant request_revoke_needs(const struct request_params *params)
{
    bool of_links = params->grantee.size == 0;
    return (struct grant){of_links ? params->prefix : (struct span){0}, RIGHT_MANAGE};
}

static bool is_allowed(const struct node *node, const struct request_params *params)
{
    const struct endpoint *endpoint = params->endpoint;
    if (endpoint->flags & ENDPOINT_ANY_DOCUMENT) {
        return endpoint->right == RIGHT_NONE ||
               (params->who && !principal_revoked_ms(node, params->who, (struct span){0})) ||
               access_list_admits_anyone(&node->access, endpoint->right);
    }
    struct grant needed = {params->document, endpoint->right};
    if (endpoint->needs)
        needed = endpoint->needs(params);
    if (needed.right == RIGHT_OPERATE)
        return principal_operates(node, params->who);
    if (needed.pattern.size == 0)
        needed.pattern = span_of_text("*");
    return needed.right > RIGHT_NONE &&
           principal_right(node, params->who, needed.pattern) >= needed.right;
}

bool request_authorize(struct node *node, struct request_id id, struct request_params *params)
{
    const struct endpoint *endpoint = params->endpoint;
    enum verdict verdict = VERDICT_INVALID;
    if (!spread_ready(node) && !params->trusted) {
        request_refuse(node, id, WIRE_AUTH_UNAVAILABLE, NULL);
        return false;
    }
    if (params->trusted)
        params->who = principal_trusted();
    else if (params->credential.size > 0)
        verdict = principal_verify(node, &params->who, &params->credential, 1);
    if (is_allowed(node, params)) {
        if (endpoint->right == RIGHT_WRITE)
            writers_note(node, params->who, params->document);
        if (endpoint->kind == ENDPOINT_READ) {
            audit_record_once(node, params->who,
                              (struct audit_event){.event = "opened",
                                                   .document = params->document,
                                                   .request = id,
                                                   .result = "done"},
                              AUDIT_OPENED_MS);
        }
        return true;
    }
    uint32_t code = params->who                ? WIRE_FORBIDDEN
                    : verdict == VERDICT_LATER ? WIRE_AUTH_UNAVAILABLE
                                               : WIRE_UNAUTHORIZED;
    struct audit_event event = {
        .event = "refused",
        .document = params->document,
        .detail = span_of_text(params->endpoint->audit ? params->endpoint->audit : ""),
        .request = id,
        .result = wire_code_reason(code)};
    audit_record_once(node, params->who, event, AUDIT_REFUSED_MS);
    request_refuse(node, id, code, verdict == VERDICT_EXPIRED ? "expired" : NULL);
    principal_release(node, params->who);
    return false;
}

enum right node_right(struct node *node, struct span credential, struct span document)
{
    struct principal *principal = NULL;
    if (!spread_ready(node))
        return RIGHT_NONE;
    if (node->guard && credential.size > 0)
        (void)principal_verify(node, &principal, &credential, 1);
    enum right right = principal_right(node, principal, document);
    principal_release(node, principal);
    return right;
}

uint64_t node_links_revoked_ms(const struct node *node, struct span pattern)
{
    return principal_links_revoked_ms(node, pattern);
}

void request_audit(struct node *node, const struct request_params *params, struct request_id id,
                   const struct weft_epoch *epoch, bool created)
{
    struct audit_event event = {.event = created ? "document_created" : params->endpoint->audit,
                                .document =
                                    request_edits_list(params) ? params->prefix : params->document,
                                .epoch = epoch,
                                .request = id,
                                .result = "done",
                                .detail = params->grantee};
    if (params->target.size > 0)
        event.detail = params->target;
    if (params->endpoint == &endpoint_grant)
        event.right = access_list_right_name(params->right);
    if (event.event)
        audit_record(node, params->who, event);
}

// ---------------------------------------------------------------------------------------- the list

bool request_edits_list(const struct request_params *params)
{
    return (params->endpoint->flags & ENDPOINT_ACCESS_LIST) &&
           params->endpoint->kind == ENDPOINT_EDIT;
}

/// The greatest size of the access list, including deleted lines. Beyond it, only people who manage
/// all documents may change the list. Otherwise somebody who manages a single document could fill
/// it permanently.
#define LIST_SHARED_ATOMS (4U << 20)
/// The same for adding lines, without deleted ones: half of what the list can hold.
#define LIST_SHARED_BYTES (512U << 10)

static enum weft_status edit_list(struct node *node, const struct request_params *params,
                                  struct room *room, uint64_t agent, bool revokes)
{
    struct access_change change = {.revokes = revokes,
                                   .who = params->grantee,
                                   .right = params->right,
                                   .pattern = params->prefix};
    bool adds = revokes || params->right != RIGHT_NONE;
    bool reserved = weft_doc_stats(room->doc).atoms > LIST_SHARED_ATOMS ||
                    (adds && weft_doc_length(room->doc, WEFT_UTF8) > LIST_SHARED_BYTES);
    if (reserved && principal_right(node, params->who, span_of_text("*")) < RIGHT_MANAGE)
        return WEFT_LIMIT;
    return access_list_edit(node, room, &change, agent);
}

enum weft_status handle_grant(struct node *node, const struct request_params *params,
                              struct room *room, uint64_t agent)
{
    return edit_list(node, params, room, agent, false);
}

enum weft_status handle_revoke(struct node *node, const struct request_params *params,
                               struct room *room, uint64_t agent)
{
    if (params->grantee.size > 0 && params->prefix.size > 0)
        return WEFT_MALFORMED;
    return edit_list(node, params, room, agent, true);
}

void handle_list_access(struct node *node, struct request_id id,
                        const struct request_params *params)
{
    (void)params;
    struct weft_buffer body;
    struct weft_buffer lines; // not access.text, where names are already decoded
    weft_buffer_init(&body, &node->allocator);
    weft_buffer_init(&lines, &node->allocator);
    struct json json = {&body, false};
    json.failed = node->access.readable && (room_load(node, node->access.list) ||
                                            weft_doc_text(&lines, node->access.list->doc));
    struct span text = span_of_buffer(&lines);
    json_raw(&json, "{\"lines\":[");
    for (const char *before = "\n"; text.size > 0; before = ",\n") {
        json_raw(&json, before);
        json_put_string(&json, span_split(&text, '\n'));
    }
    json_raw(&json, "]}");
    weft_buffer_finish(&lines);
    request_respond_json(node, id, 200, &json, NULL, NULL);
}

void request_spread(struct node *node, struct request *request)
{
    request->list_edits = node->access.edits;
    access_list_refresh(node);
    spread_changed(node);
}

bool request_respond_spread(struct node *node, struct request *request)
{
    if (spread_waits(node, request->list_edits) && node->now_ms < request->deadline_ms &&
        !request->gone)
        return false;
    struct weft_buffer body;
    weft_buffer_init(&body, &node->allocator);
    struct json json = {&body, false};
    json_raw(&json, "{");
    json_add_u64(&json, "in_force", spread_count(node, request->list_edits));
    json_add_u64(&json, "of", members_count(node) + 1);
    json_raw(&json, "}");
    if (request->gone)
        weft_buffer_finish(&body);
    else
        request_respond_json(node, request->id, 200, &json, NULL, "durable");
    request_destroy(node, request);
    return true;
}
