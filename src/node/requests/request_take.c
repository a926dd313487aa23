// SPDX-License-Identifier: MIT
// Receives requests, checks them, and then answers them, queues them until a commit, or passes them
// to the file that handles their verb.
#include "node/requests/request.h"

#include <string.h>

#include "node/access/principal.h"
#include "node/basics/basics.h"
#include "node/basics/idmap.h"
#include "node/requests/changes.h"
#include "node/requests/download.h"
#include "node/requests/watch.h"
#include "node/storage/journal.h"

static bool is_edit(const struct request_params *params)
{
    return params->verb == NODE_ASK_PUT || params->verb == NODE_ASK_PATCH ||
           params->verb == NODE_ASK_CREATE || params->verb == NODE_ASK_DELETE ||
           params->verb == NODE_ASK_ERASE || params->verb == NODE_ASK_RENEW ||
           params->verb == NODE_ASK_RESTORE || params->verb == NODE_ASK_LABEL ||
           params->verb == NODE_ASK_UNLABEL || params->verb == NODE_ASK_RECOVERY_RESTORE ||
           params->verb == NODE_ASK_RECOVERY_REMOVE || request_edits_list(params);
}

/// Returns whether a request is accepted although the disk is full, because it frees space,
/// or locks out whoever filled it.
static bool makes_room(const struct request_params *params)
{
    return params->verb == NODE_ASK_DELETE || params->verb == NODE_ASK_ERASE ||
           params->verb == NODE_ASK_RECOVERY_REMOVE || params->verb == NODE_ASK_REVOKE;
}

static bool names_document(const struct request_params *params)
{
    return (is_edit(params) && !request_edits_list(params)) || params->verb == NODE_ASK_TEXT ||
           params->verb == NODE_ASK_PAST || params->verb == NODE_ASK_DELTA ||
           params->verb == NODE_ASK_DIGEST || params->verb == NODE_ASK_WATCH ||
           params->verb == NODE_ASK_LABELS || params->verb == NODE_ASK_TIMES ||
           params->verb == NODE_ASK_RECOVERY_TEXT;
}

static void take_edit(struct node *node, struct request *request)
{
    uint32_t code;
    if (node->draining) {
        code = WIRE_DRAINING;
    } else if (journal_writable(node, &code) ||
               (code == WIRE_STORAGE_FULL && makes_room(&request->params))) {
        if (journal_accepts(node)) {
            if (makes_room(&request->params))
                node->store->frees(node->store);
            request_edit(node, request);
        } else {
            request_enqueue(node, request, true);
        }
        return;
    }
    request_fail(node, request, code, NULL);
}

static void take(struct node *node, struct request_id id, const struct request_params *params)
{
    struct request *request;
    if (is_edit(params)) {
        request = request_create(node, id, params);
        if (request && journal_accepts(node)) {
            request->params.body = params->body; // may be a whole document, so it is not copied
            take_edit(node, request);
        } else if (request && request_keep_body(node, request, params->body)) {
            take_edit(node, request);
        }
    } else if (request_concerns_nodes(params)) {
        request_cluster(node, id, params);
    } else if (!node->opened || !request_read(node, id, params)) {
        request = request_create(node, id, params);
        if (request)
            request_enqueue(node, request, false);
    }
}

/// With access control: finds out who sent the request, and continues if they are allowed to.
static void take_allowed(struct node *node, struct request_id id,
                         const struct request_params *params)
{
    struct request_params copy = *params;
    if (!request_authorize(node, id, &copy))
        return;
    if (request_edits_list(params)) {
        copy.document = span_of_text(ACCESS_LIST);
        copy.agent = node_agent(node); // a new agent, so that no fork can remove the line
        copy.author = copy.who->all ? (struct span){0} : principal_claims(copy.who).name;
    }
    take(node, id, &copy);
    principal_release(node, copy.who);
}

void request_received(struct node *node, struct request_id id, const struct request_params *params)
{
    bool about_access = request_edits_list(params) || params->verb == NODE_ASK_ACCESS;
    if (about_access && !node->guard) {
        request_refuse(node, id, WIRE_BAD_REQUEST, "this node has no access control");
    } else if (names_document(params) && !record_name_valid(params->document)) {
        request_refuse(
            node, id, WIRE_BAD_REQUEST,
            "a document's name must be valid UTF-8 without control characters, and not empty");
    } else if (names_document(params) &&
               params->document.size > node->limits.document_name_bytes_max) {
        request_refuse(node, id, WIRE_TOO_LARGE, "the name is longer than max_name_bytes");
    } else if (params->body.size > node->limits.document_bytes_max) {
        request_refuse(node, id, WIRE_TOO_LARGE, "the body is larger than max_document_bytes");
    } else if (node->guard) {
        take_allowed(node, id, params);
    } else if (is_edit(params) && principal_right(node, NULL, params->document) < RIGHT_WRITE) {
        // Rules written there now would take effect once the node has access control.
        request_refuse(node, id, WIRE_FORBIDDEN,
                       "names that begin with .weft/ are for weft itself");
    } else {
        take(node, id, params);
    }
}

void request_deferred(struct node *node, struct request *request)
{
    if (request->gone) {
        request_destroy(node, request);
    } else if (is_edit(&request->params)) {
        take_edit(node, request);
    } else if (request_read(node, request->id, &request->params)) {
        // A watch or a download has created a request of its own with the same id.
        if (request_find(node, request->id) == request) {
            request_destroy(node, request);
        } else {
            node->metrics.requests--;
            principal_release(node, request->params.who);
            node_free(node, request, sizeof(*request) + request->bytes_size);
        }
    } else {
        request_enqueue(node, request, false);
    }
}

void request_writable(struct node *node, struct request_id id)
{
    struct request *request = request_find(node, id);
    if (!request)
        return;
    request->blocked = false; // one that follows all documents gets its news at the next tick
    if (request->state == REQUEST_WATCHING)
        watch_writable(node, request);
    else if (request->state == REQUEST_DOWNLOADING)
        download_continue(node, request);
}

/// Ends a request if its response is a stream.
/// @return false if it is not.
static bool end_stream(struct node *node, struct request *request)
{
    if (request->state == REQUEST_WATCHING)
        watch_end(node, request);
    else if (request->state == REQUEST_FOLLOWING)
        changes_end(node, request);
    else if (request->state == REQUEST_DOWNLOADING)
        download_end(node, request);
    else
        return false;
    return true;
}

void request_closed(struct node *node, struct request_id id)
{
    struct request *request = request_find(node, id);
    if (request && !end_stream(node, request))
        request->gone = true; // a queue, a batch or a list refers to it
}

void request_review(struct node *node)
{
    node->requests.reviewed_ms = node->now_ms;
    for (uint32_t i = 0; i < node->requests.table.capacity;) {
        struct request *request = node->requests.table.slots[i].value;
        if (request &&
            (request->state == REQUEST_WATCHING || request->state == REQUEST_DOWNLOADING) &&
            principal_right(node, request->params.who, request->params.document) < RIGHT_VIEW) {
            node->transport->stream_end(node->transport, request->id);
            end_stream(node, request); // another request may take its place in the list
        } else {
            i++;
        }
    }
}

void request_finish_all(struct node *node)
{
    for (uint32_t i = 0; i < node->requests.table.capacity; i++) {
        while (node->requests.table.slots[i].value) {
            struct request *request = node->requests.table.slots[i].value;
            if (!end_stream(node, request))
                request_destroy(node, request);
        }
    }
    idmap_finish(&node->requests.table);
    node_free(node, node->requests.pending.items,
              node->requests.pending.capacity * sizeof(struct request *));
    node_free(node, node->requests.inflight.items,
              node->requests.inflight.capacity * sizeof(struct request *));
}
