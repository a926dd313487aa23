// SPDX-License-Identifier: MIT
// Decides who may send which request, and implements ACCESS, GRANT and REVOKE.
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

/// The right that each verb needs, and the name of its event in the audit log. Verbs that are not
/// listed are refused, except those in is_allowed().
static const struct {
    enum right right;
    const char *event; // NULL: not logged
} verbs[NODE_ASK_COUNT] = {
    [NODE_ASK_TEXT] = {RIGHT_VIEW, NULL},
    [NODE_ASK_WATCH] = {RIGHT_VIEW, NULL},
    [NODE_ASK_PAST] = {RIGHT_READ, NULL},
    [NODE_ASK_DELTA] = {RIGHT_READ, NULL},
    [NODE_ASK_DIGEST] = {RIGHT_READ, NULL},
    [NODE_ASK_LABELS] = {RIGHT_READ, NULL},
    [NODE_ASK_TIMES] = {RIGHT_READ, NULL},
    [NODE_ASK_PUT] = {RIGHT_WRITE, NULL},
    [NODE_ASK_PATCH] = {RIGHT_WRITE, NULL},
    [NODE_ASK_CREATE] = {RIGHT_WRITE, NULL},
    [NODE_ASK_RESTORE] = {RIGHT_WRITE, "document_restored"},
    [NODE_ASK_LABEL] = {RIGHT_WRITE, NULL},
    [NODE_ASK_UNLABEL] = {RIGHT_WRITE, NULL},
    [NODE_ASK_DELETE] = {RIGHT_MANAGE, "document_deleted"},
    [NODE_ASK_ERASE] = {RIGHT_MANAGE, "document_erased"},
    [NODE_ASK_RENEW] = {RIGHT_MANAGE, "document_renewed"},
    [NODE_ASK_RECOVERY_LIST] = {RIGHT_MANAGE, NULL},
    [NODE_ASK_RECOVERY_TEXT] = {RIGHT_MANAGE, "copy_read"},
    [NODE_ASK_RECOVERY_RESTORE] = {RIGHT_MANAGE, "copy_restored"},
    [NODE_ASK_ACCESS] = {RIGHT_MANAGE, NULL},
    [NODE_ASK_GRANT] = {RIGHT_MANAGE, "granted"},
    [NODE_ASK_REVOKE] = {RIGHT_MANAGE, "revoked"},
    [NODE_ASK_RECOVERY_REMOVE] = {RIGHT_OPERATE, "copy_removed"},
    [NODE_ASK_STATUS] = {RIGHT_OPERATE, NULL},
    [NODE_ASK_LEAVE] = {RIGHT_OPERATE, "left"},
    [NODE_ASK_FORGET] = {RIGHT_OPERATE, "forgotten"},
    [NODE_ASK_BACKUP] = {RIGHT_OPERATE, "backup"},
};

/// Returns the document that needs the right, or a pattern: then the right is needed for all
/// documents that match.
static struct span subject_of(const struct request_params *params)
{
    bool all = params->verb == NODE_ASK_ACCESS ||
               (params->verb == NODE_ASK_REVOKE && params->grantee.size > 0) ||
               (params->verb == NODE_ASK_RECOVERY_LIST && params->document.size == 0);
    bool pattern = params->verb == NODE_ASK_GRANT || params->verb == NODE_ASK_REVOKE;
    return all ? span_of_text("*") : pattern ? params->prefix : params->document;
}

static bool is_allowed(const struct node *node, const struct request_params *params)
{
    enum right least = verbs[params->verb].right;
    struct span pattern;
    if (params->verb == NODE_ASK_LIST)
        return true; // names only documents that the requester may see
    if (params->verb == NODE_ASK_WATCH && params->agent)
        least = RIGHT_READ; // the agent of a first text is its hash, so this would confirm guesses
    bool welcome = params->who && !principal_revoked_ms(node, params->who, (struct span){0});
    // The same, but an open stream costs the node something.
    if (params->verb == NODE_ASK_CHANGES)
        return welcome || principal_next(node, NULL, (struct span){0}, &pattern);
    if (params->verb == NODE_ASK_MEMBERS)
        return welcome || access_list_admits_anyone(&node->access);
    if (least == RIGHT_OPERATE ||
        (params->verb == NODE_ASK_GRANT && params->right == RIGHT_OPERATE))
        return principal_operates(node, params->who);
    return least > RIGHT_NONE && principal_right(node, params->who, subject_of(params)) >= least;
}

bool request_authorize(struct node *node, struct request_id id, struct request_params *params)
{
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
        if (verbs[params->verb].right == RIGHT_WRITE)
            writers_note(node, params->who, params->document);
        if (verbs[params->verb].right == RIGHT_VIEW || verbs[params->verb].right == RIGHT_READ) {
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
        .document = request_concerns_nodes(params) ? (struct span){0} : params->document,
        .detail = span_of_text(verbs[params->verb].event ? verbs[params->verb].event : ""),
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
    struct audit_event event = {.event = created ? "document_created" : verbs[params->verb].event,
                                .document =
                                    request_edits_list(params) ? params->prefix : params->document,
                                .epoch = epoch,
                                .request = id,
                                .result = "done",
                                .detail = params->grantee};
    if (request_concerns_nodes(params)) {
        event.detail = params->document;
        event.document = (struct span){0};
    }
    if (params->verb == NODE_ASK_GRANT)
        event.right = access_list_right_name(params->right);
    if (event.event)
        audit_record(node, params->who, event);
}

// ---------------------------------------------------------------------------------------- the list

bool request_edits_list(const struct request_params *params)
{
    return params->verb == NODE_ASK_GRANT || params->verb == NODE_ASK_REVOKE;
}

void request_respond_access(struct node *node, struct request_id id)
{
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
