// SPDX-License-Identifier: MIT
// Decides who may send which request, and reads and edits the access list.
#include <assert.h>
#include <string.h>

#include "base/spans.h"
#include "node/access/audit.h"
#include "node/access/list.h"
#include "node/access/principal.h"
#include "node/access/writers.h"
#include "node/basics/json.h"
#include "node/members/members.h"
#include "node/requests/request.h"
#include "node/rooms/room.h"
#include "node/sync/catch_up.h"
#include "node/sync/spread.h"

// ------------------------------------------------------------------------------------------ rights

/// Checks the link that a request names by its key or its address.
/// @param link_out Borrowed until the next credential is checked.
static bool read_link(struct claims *link_out, struct node *node, struct span key)
{
    const uint8_t *at = memmem(key.data, key.size, "#k=", 3);
    if (at)
        key = (struct span){at + 3, key.size - (size_t)(at + 3 - key.data)};
    return node->guard->check(node->guard, link_out, key) == VERDICT_VALID && link_out->link &&
           link_out->grant_count == 1 && link_out->link_name.size > 0;
}

struct grant request_watch_needs(struct node *node, const struct request_params *params)
{
    (void)node;
    // The agent of an initial text is its hash, so asking about an agent would confirm a guess.
    return (struct grant){params->document, params->agent ? RIGHT_READ : RIGHT_VIEW};
}

struct grant request_grant_needs(struct node *node, const struct request_params *params)
{
    (void)node;
    bool operate = params->right == RIGHT_OPERATE;
    return (struct grant){params->prefix, operate ? RIGHT_OPERATE : RIGHT_MANAGE};
}

struct grant request_revoke_needs(struct node *node, const struct request_params *params)
{
    struct grant needed = {params->prefix, RIGHT_MANAGE};
    struct claims link;
    if (params->grantee.size > 0)
        needed.pattern = span_of_text("*");
    else if (params->link_key.size > 0)
        needed.pattern =
            read_link(&link, node, params->link_key) ? link.grants[0].pattern : span_of_text("*");
    return needed;
}

bool request_is_allowed(struct node *node, const struct request_params *params)
{
    const struct endpoint *endpoint = params->endpoint;
    if ((endpoint->flags & ENDPOINT_ANY_DOCUMENT) && params->who)
        return params->who->all || !principal_revoked_ms(node, params->who);
    if (endpoint->flags & ENDPOINT_ANY_DOCUMENT)
        return access_list_admits_anyone(node, endpoint->right);
    struct grant needed = {params->document, endpoint->right};
    if (endpoint->needs)
        needed = endpoint->needs(node, params);
    if (needed.right == RIGHT_OPERATE)
        return principal_operates(node, params->who);
    if (needed.pattern.size == 0)
        needed.pattern = span_of_text("*");
    return needed.right != RIGHT_NONE &&
           right_includes(principal_right(node, params->who, needed.pattern), needed.right);
}

static void refuse(struct node *node, struct request_id id, const struct request_params *params,
                   uint32_t code, const char *detail)
{
    const char *audit = params->endpoint->audit;
    struct audit_event event = {.event = "refused",
                                .document = params->document,
                                .detail = span_of_text(audit ? audit : ""),
                                .request = id,
                                .result = wire_code_reason(code)};
    audit_record_once(node, params->who, event, AUDIT_REFUSED_MS);
    request_refuse(node, id, code, detail);
}

bool request_authenticate(struct node *node, struct request_id id, struct request_params *params)
{
    assert(node->guard && !params->who);
    bool uses_list = (params->endpoint->flags & ENDPOINT_ACCESS_LIST) ||
                     params->endpoint == &endpoint_create_link;
    if (params->trusted && uses_list && !spread_ready(node)) {
        // A revocation would miss the lines that have not arrived, and a link would soon end.
        request_refuse(node, id, WIRE_BEHIND, catch_up_detail(node));
        return false;
    }
    if (params->trusted) {
        params->who = principal_trusted();
        return true;
    }
    // Without the list, a list of documents would be empty instead of unknown.
    if (!spread_ready(node) || !node->access.readable) {
        request_refuse(node, id, WIRE_AUTH_UNAVAILABLE,
                       catch_up_is_done(node) ? NULL : catch_up_detail(node));
        return false;
    }
    bool missing = params->credential.size == 0;
    enum verdict verdict =
        missing ? VERDICT_INVALID : principal_verify(node, &params->who, &params->credential, 1);
    if (params->who && params->cookie && principal_revoked_ms(node, params->who) &&
        access_list_admits_anyone(node, RIGHT_VIEW)) {
        principal_release(node, params->who);
        params->who = NULL; // a browser cannot leave its cookie out to see what is public
    }
    if (params->who) {
        params->who->only_views |= params->cookie; // weft 0.9 put the whole pass into its cookie
        return true;
    }
    if (verdict == VERDICT_LATER) {
        refuse(node, id, params, WIRE_AUTH_UNAVAILABLE, NULL);
        return false;
    }
    if ((missing || params->cookie) && access_list_admits_anyone(node, RIGHT_VIEW))
        return true;
    refuse(node, id, params, WIRE_UNAUTHORIZED, verdict == VERDICT_EXPIRED ? "expired" : NULL);
    return false;
}

bool request_authorize(struct node *node, struct request_id id, const struct request_params *params)
{
    const struct endpoint *endpoint = params->endpoint;
    if (!request_is_allowed(node, params)) {
        refuse(node, id, params, params->who ? WIRE_FORBIDDEN : WIRE_UNAUTHORIZED, NULL);
        return false;
    }
    if (params->check != CHECK_AND_RUN)
        return true;
    if (endpoint->kind == ENDPOINT_EDIT && endpoint->right <= RIGHT_WRITE)
        writers_note(node, params->who, params->document);
    if (endpoint->kind == ENDPOINT_READ) {
        struct audit_event event = {
            .event = "opened", .document = params->document, .request = id, .result = "done"};
        audit_record_once(node, params->who, event, AUDIT_OPENED_MS);
    }
    return true;
}

bool request_only_views(const struct node *node, const struct request_params *params)
{
    return principal_right(node, params->who, params->document) == RIGHT_VIEW;
}

/// Verifies a credential for a call from outside a step.
/// @return Owned by the caller; NULL if it is missing or not valid.
static struct principal *verify(struct node *node, struct span credential)
{
    struct principal *principal = NULL;
    if (node->guard && credential.size > 0)
        (void)principal_verify(node, &principal, &credential, 1);
    return principal;
}

enum right node_right(struct node *node, struct span credential, struct span document)
{
    if (!spread_ready(node))
        return RIGHT_NONE;
    struct principal *principal = verify(node, credential);
    enum right right = principal_right(node, principal, document);
    principal_release(node, principal);
    return right;
}

void node_writable(struct weft_buffer *out, struct node *node, struct span credential)
{
    if (!spread_ready(node))
        return;
    struct principal *principal = verify(node, credential);
    struct span pattern = principal_writable(node, principal);
    if (weft_buffer_append(out, pattern.data, pattern.size))
        out->size = 0;
    principal_release(node, principal);
}

uint64_t node_right_until(struct span *by_out, struct node *node, struct span credential,
                          struct grant needed)
{
    struct right_source source;
    *by_out = (struct span){0};
    if (!spread_ready(node))
        return 0;
    struct principal *principal = verify(node, credential);
    uint64_t until_ms = principal_own_right_until(&source, node, principal, needed);
    *by_out = source.by;
    principal_release(node, principal);
    return until_ms;
}

uint64_t node_link_stamp(const struct node *node, const struct claims *link)
{
    return principal_link_stamp(node, link);
}

bool node_knows_group(const struct node *node, struct span group)
{
    const struct rules *rules = &node->access.rules;
    struct rule_range grants = rules_find(rules, (struct rule_key){WHOM_GROUP, RULE_GRANT, group});
    struct rule_range operates =
        rules_find(rules, (struct rule_key){WHOM_GROUP, RULE_OPERATE, group});
    return grants.first < grants.end || operates.first < operates.end;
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
    if (params->endpoint == &endpoint_import_history)
        event.event = created ? params->endpoint->audit : NULL;
    if (params->endpoint == &endpoint_grant)
        event.right = right_name(params->right);
    struct claims link;
    if (params->link_key.size > 0 && read_link(&link, node, params->link_key)) {
        event.document = link.grants[0].pattern;
        event.detail = link.link_name;
    }
    if (event.event)
        audit_record(node, params->who, event);
}

// ---------------------------------------------------------------------------------------- the list

bool request_edits_list(const struct request_params *params)
{
    return (params->endpoint->flags & ENDPOINT_ACCESS_LIST) &&
           params->endpoint->kind == ENDPOINT_EDIT;
}

/// Returns whose allowance pays for a change. Links cost nothing to make, so their creator pays.
static struct span payer_of(const struct claims *by)
{
    struct span creators = by->creator;
    if (by->link && creators.size > 0)
        return span_split(&creators, '\n');
    return by->subject.size > 0 ? by->subject : by->link_name;
}

enum weft_status handle_grant(struct node *node, const struct request_params *params,
                              struct room *room, uint64_t agent)
{
    assert(room == node->access.list);
    struct access_change change = {.verb = ACCESS_GRANT,
                                   .who = params->grantee,
                                   .right = params->right,
                                   .pattern = params->prefix};
    access_list_refresh(node); // `source` may point into the rules
    struct right_source source;
    change.until_ms =
        principal_right_until(&source, node, params->who, request_grant_needs(node, params));
    if (change.until_ms == 0)
        return params->prefix.size > 0 ? WEFT_INVALID : WEFT_MALFORMED;
    struct claims by = params->who ? principal_claims(params->who) : (struct claims){0};
    change.by = &by;
    change.inherited = source.by;
    if (!span_is(source.scope, "*") && params->right != RIGHT_OPERATE) {
        change.scope = source.scope;
        change.payer = payer_of(&by);
    }
    return access_list_edit(node, &change, agent);
}

void request_refuse_grant(struct node *node, struct request_id id, enum weft_status status)
{
    if (status == WEFT_INVALID) // the right ended while the request waited
        request_refuse(node, id, WIRE_FORBIDDEN, NULL);
    else if (status == WEFT_CONFLICT)
        request_refuse(
            node, id, WIRE_FORBIDDEN,
            "only someone who manages all documents, with no end date, can admit a person "
            "who is locked out");
    else if (status == WEFT_LIMIT)
        request_refuse(node, id, WIRE_TOO_LARGE,
                       "the access list or your share of it is full, or you have changed it too "
                       "often; take back some grants, or use groups");
    else
        request_refuse_edit(node, id, status);
}

enum weft_status handle_revoke(struct node *node, const struct request_params *params,
                               struct room *room, uint64_t agent)
{
    assert(room == node->access.list);
    struct access_change change = {
        .verb = ACCESS_REVOKE, .who = params->grantee, .pattern = params->prefix};
    struct claims link;
    if (params->link_key.size > 0) {
        if (change.who.size > 0)
            return WEFT_MALFORMED;
        if (!read_link(&link, node, params->link_key))
            return WEFT_INVALID;
        change.who = link.link_name;
    }
    struct claims by = params->who ? principal_claims(params->who) : (struct claims){0};
    if (principal_right(node, params->who, span_of_text("*")) != RIGHT_MANAGE)
        change.payer = payer_of(&by);
    return access_list_edit(node, &change, agent);
}

void request_refuse_revoke(struct node *node, struct request_id id, enum weft_status status)
{
    if (status == WEFT_MALFORMED)
        request_refuse(
            node, id, WIRE_BAD_REQUEST,
            "the body must have exactly one of who, pattern and link, without control characters");
    else if (status == WEFT_INVALID)
        request_refuse(node, id, WIRE_BAD_REQUEST,
                       "this is not a link of this cluster, or it has expired");
    else if (status == WEFT_LIMIT)
        request_refuse(node, id, WIRE_TOO_MANY,
                       "you have changed the access list too often; retry in a few minutes, or ask "
                       "someone who manages all documents");
    else
        request_refuse_edit(node, id, status);
}

enum weft_status handle_admit(struct node *node, const struct request_params *params,
                              struct room *room, uint64_t agent)
{
    assert(room == node->access.list);
    struct grant needed = {span_of_text("*"), RIGHT_MANAGE};
    if (principal_right_until(NULL, node, params->who, needed) != RULE_FOREVER)
        return WEFT_CONFLICT; // the admission would outlive the right that made it
    struct access_change change = {.verb = ACCESS_ADMIT, .who = params->grantee};
    return access_list_edit(node, &change, agent);
}

void handle_list_access(struct node *node, struct request_id id,
                        const struct request_params *params)
{
    (void)params;
    const struct rules *rules = &node->access.rules;
    struct weft_buffer body;
    weft_buffer_init(&body, &node->allocator);
    access_list_refresh(node);
    struct json json = {&body, !node->access.readable};
    json_raw(&json, "{\"lines\":[");
    for (uint32_t i = 0, count = 0; i < rules->line_count; i++) {
        struct span line = rules->lines[i].rule->line;
        enum rule_kind kind = rules->lines[i].rule->key.kind;
        if (kind == RULE_INVITE || kind == RULE_SHARD)
            continue; // it is no rule
        json_raw(&json, count++ == 0 ? "\n" : ",\n");
        json_put_string(&json, span_split(&line, '\n'));
    }
    json_raw(&json, "]}");
    request_respond_json(node, id, 200, &json, NULL, NULL);
}

enum weft_status handle_record_invitation(struct node *node, const struct request_params *params,
                                          struct room *room, uint64_t agent)
{
    assert(room == node->access.list);
    struct claims link;
    if (!read_link(&link, node, params->link_key))
        return WEFT_INVALID;
    struct access_change change = {.verb = ACCESS_INVITE,
                                   .who = link.subject,
                                   .right = link.grants[0].right,
                                   .pattern = link.grants[0].pattern,
                                   .until_ms = link.expires_ms ? link.expires_ms : RULE_FOREVER,
                                   .by = &link};
    return access_list_edit(node, &change, agent);
}

void request_refuse_invitation(struct node *node, struct request_id id, enum weft_status status)
{
    if (status == WEFT_MALFORMED)
        request_refuse(node, id, WIRE_BAD_REQUEST,
                       "a person cannot be named anyone or group:..., and the document cannot have "
                       "control characters");
    else if (status == WEFT_INVALID)
        request_refuse(node, id, WIRE_BAD_REQUEST, "the link has expired already");
    else
        request_refuse_grant(node, id, status);
}

/// Responds to create_link, whose response came with the request; taken.
static void respond_invitation(struct node *node, struct request *request)
{
    if (!request->gone)
        request_respond(node, request->id, 200, "application/json", request->params.target, NULL,
                        NULL);
    request_destroy(node, request);
}

void handle_list_people(struct node *node, struct request_id id,
                        const struct request_params *params)
{
    (void)params;
    const struct rules *rules = &node->access.rules;
    struct weft_buffer body;
    weft_buffer_init(&body, &node->allocator);
    access_list_refresh(node);
    struct json json = {&body, !node->access.readable};
    json_raw(&json, "{\"people\":[");
    for (uint32_t i = 0, count = 0; i < rules->line_count; i++) {
        const struct rule *rule = rules->lines[i].rule;
        if (rule->key.kind != RULE_INVITE || access_list_invitation_ended(node, rule))
            continue;
        json_raw(&json, count++ == 0 ? "\n{" : ",\n{");
        json_add_string(&json, "name", rule->key.who);
        json_add_string(&json, "right", span_of_text(right_name(rule->right)));
        json_add_string(&json, "pattern", rule->pattern);
        if (rule->time_ms != RULE_FOREVER)
            json_add_u64(&json, "expires", rule->time_ms / 1000);
        json_raw(&json, "}");
    }
    json_raw(&json, "]}");
    request_respond_json(node, id, 200, &json, NULL, NULL);
}

void request_spread(struct node *node, struct request *request)
{
    request->list_edits = node->access.edits;
    access_list_refresh(node);
    // Tokens have whole seconds. One that is signed after the response must count as issued after
    // the revocation.
    struct rule_range range =
        rules_find(&node->access.rules, rule_key_of(request->params.grantee, RULE_REVOKE));
    uint64_t wall_ms = node->clock->wall_ms(node->clock);
    for (; request->params.endpoint == &endpoint_revoke && range.first < range.end; range.first++) {
        uint64_t over_ms = ((*range.first)->time_ms + 999) / 1000 * 1000;
        if (over_ms > wall_ms && over_ms - wall_ms < ACCESS_WAIT_MS)
            request->earliest_ms = node->now_ms + over_ms - wall_ms + 1;
    }
    spread_changed(node);
}

/// Returns when a request's grant ends: Unix time, or RULE_FOREVER, also for all other requests.
static uint64_t grant_end_ms(struct node *node, const struct request_params *params)
{
    if (params->endpoint != &endpoint_grant || params->right == RIGHT_NONE)
        return RULE_FOREVER;
    return principal_right_until(NULL, node, params->who, request_grant_needs(node, params));
}

static void put_unconfirmed_shards(struct json *json, const struct node *node, uint64_t edits)
{
    json_name(json, "unconfirmed_shards");
    json_raw(json, "[");
    for (uint32_t i = 0, count = 0; i < node->cluster.contact_count; i++) {
        const struct contact *contact = node->cluster.contacts[i];
        if (contact->member.access_edits >= edits)
            continue;
        json_raw(json, count++ > 0 ? "," : "");
        json_put_string(json, span_of_text(contact->shard));
    }
    json_raw(json, "]");
}

bool request_respond_spread(struct node *node, struct request *request)
{
    if (request->params.endpoint == &endpoint_record_invitation) {
        respond_invitation(node,
                           request); // it changes no right, so no other node has to confirm it
        return true;
    }
    bool waits = spread_waits(node, request->list_edits) || node->now_ms < request->earliest_ms;
    if (waits && node->now_ms < request->deadline_ms && !request->gone)
        return false;
    struct weft_buffer body;
    weft_buffer_init(&body, &node->allocator);
    struct json json = {&body, false};
    json_raw(&json, "{");
    json_add_u64(&json, "in_force", spread_count(node, request->list_edits));
    json_add_u64(&json, "of", members_count(node) + 1);
    if (node->cluster.contact_count > 0)
        put_unconfirmed_shards(&json, node, request->list_edits);
    uint64_t until_ms = grant_end_ms(node, &request->params);
    if (until_ms != 0 && until_ms != RULE_FOREVER)
        json_add_u64(&json, "expires", until_ms / 1000);
    json_raw(&json, "}");
    if (request->gone)
        weft_buffer_finish(&body);
    else
        request_respond_json(node, request->id, 200, &json, NULL, "durable");
    request_destroy(node, request);
    return true;
}
