// SPDX-License-Identifier: MIT
// What all edits share, and the handlers that edit the text or end an epoch.
//
// If a PUT or PATCH names an agent, a seq and the version of the text that it changes, it creates
// the same operations at every node. They depend only on the document's operations, the agent and
// the request. So the request can be repeated at any node (docs/decisions/0008).
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include <weft/rich.h>

#include "node/access/list.h"
#include "node/access/principal.h"
#include "node/access/sender.h"
#include "node/members/members.h"
#include "node/requests/base.h"
#include "node/requests/request.h"
#include "node/rooms/authors.h"
#include "node/rooms/edit.h"
#include "node/rooms/epoch.h"
#include "node/rooms/heal.h"
#include "node/rooms/room.h"
#include "node/storage/doc_store.h"
#include "node/storage/journal.h"
#include "node/sync/spread.h"

/// Creates an empty document. A document exists only if it has an operation, so this adds a
/// character and deletes it again.
static enum weft_status begin_empty(struct weft_doc *doc, uint64_t agent)
{
    enum weft_status status = weft_doc_set_agent(doc, agent);
    if (status)
        return status;
    status = weft_doc_insert(doc, WEFT_SCALARS, 0, (const uint8_t *)"\n", 1);
    if (status)
        return status;
    return weft_doc_delete(doc, WEFT_SCALARS, 0, 1);
}

enum weft_status request_change_text(struct node *node, const struct request_params *params,
                                     struct weft_doc *doc, uint64_t agent)
{
    if (request_has_rich_body(params, doc))
        return request_put_rich(node, params, doc, agent);
    enum weft_status status = weft_doc_set_agent(doc, agent);
    if (status)
        return status;
    if (params->json)
        status = request_apply_patch(node, params, doc);
    else if (params->base.size > 0)
        status = request_replace_lines(node, params->body, doc);
    else
        status = weft_doc_replace_text(doc, params->body.data, params->body.size);
    if (status)
        return status;
    return weft_doc_stats(doc).atoms > 0 ? WEFT_OK : begin_empty(doc, agent);
}

enum weft_status handle_put_text(struct node *node, const struct request_params *params,
                                 struct room *room, uint64_t agent)
{
    return request_change_text(node, params, room->doc, agent);
}

enum weft_status handle_patch_text(struct node *node, const struct request_params *params,
                                   struct room *room, uint64_t agent)
{
    return request_change_text(node, params, room->doc, agent);
}

// ------------------------------------------------------------------------------------------ CREATE

enum weft_status request_check_includes(struct node *node, const struct weft_doc *doc,
                                        const struct weft_doc *part)
{
    struct weft_buffer version;
    enum weft_order order;
    weft_buffer_init(&version, &node->allocator);
    enum weft_status status = weft_doc_version(&version, part);
    if (status)
        goto out;
    node->version.size = 0;
    status = weft_doc_version(&node->version, doc);
    if (status)
        goto out;
    status = weft_version_compare(&order, version.data, version.size, node->version.data,
                                  node->version.size);
    if (status == WEFT_OK && order != WEFT_ORDER_EQUAL && order != WEFT_ORDER_BEFORE)
        status = WEFT_CONFLICT;
out:
    weft_buffer_finish(&version);
    return status;
}

enum weft_status request_was_created_so(struct node *node, struct span name,
                                        const struct weft_doc *in, struct span text)
{
    struct weft_epoch epoch = weft_doc_epoch(in);
    struct weft_doc_options options = doc_store_options(&node->storage.doc_store, name, &epoch);
    struct weft_doc *doc;
    enum weft_status status = weft_doc_create(&doc, &options);
    if (status)
        return status;
    status = weft_doc_insert_initial(doc, text.data, text.size);
    if (status == WEFT_OK)
        status = request_check_includes(node, in, doc);
    weft_doc_destroy(doc);
    return status;
}

static enum weft_status create_text(struct node *node, struct room *room, struct span text,
                                    uint64_t agent)
{
    if (weft_doc_stats(room->doc).atoms > 0)
        return request_was_created_so(node, document_name(room->document), room->doc, text);
    if (text.size == 0)
        return begin_empty(room->doc, agent);
    return weft_doc_insert_initial(room->doc, text.data, text.size);
}

enum weft_status handle_create_document(struct node *node, const struct request_params *params,
                                        struct room *room, uint64_t agent)
{
    if (request_has_rich_body(params, room->doc))
        return request_create_rich(node, params, room);
    return create_text(node, room, params->body, agent);
}

// ----------------------------------------------------------------------------------- DELETE, RENEW

/// Revokes the links to a document, so that they do not open a later one with the same name. The
/// revocation comes before the deletion in this node's feed, and is in the same batch.
static enum weft_status revoke_links(struct node *node, struct span name)
{
    static const struct span none;
    struct room *list = node->access.list;
    if (!node->guard || pattern_is_open(name))
        return WEFT_OK; // in a link, such a name is a pattern for other documents
    if (!list || !list->doc)
        return WEFT_NO_MEMORY;
    if (heal_is_cut(list, authors_agent(node, list, none, none)))
        authors_forget(node);
    uint64_t before = weft_doc_stats(list->doc).atoms;
    struct access_change change = {.verb = ACCESS_REVOKE, .pattern = name};
    enum weft_status status =
        access_list_edit(node, &change, authors_agent(node, list, none, none));
    if (weft_doc_stats(list->doc).atoms == before)
        return status;
    if (status)
        journal_fail(node); // part of it was done: undo it with its batch
    edit_stage_new(node, list, EDIT_MADE_HERE, 0);
    spread_changed(node);
    return status;
}

/// Ends a document's links and its epoch.
static enum weft_status end_document(struct node *node, struct room *room, bool erases)
{
    struct weft_epoch next = epoch_next(node, room, erases);
    enum weft_status status = revoke_links(node, document_name(room->document));
    if (status)
        return status;
    return epoch_begin(node, room, &next, true, (struct span){0});
}

/// Starts the next epoch. The content moves to a recovery copy.
enum weft_status handle_delete_document(struct node *node, const struct request_params *params,
                                        struct room *room, uint64_t agent)
{
    (void)params;
    (void)agent;
    if (weft_doc_stats(room->doc).atoms == 0)
        return WEFT_NOT_FOUND;
    return end_document(node, room, false);
}

/// Also accepts a deleted document, which may have recovery copies.
enum weft_status handle_erase_document(struct node *node, const struct request_params *params,
                                       struct room *room, uint64_t agent)
{
    (void)params;
    (void)agent;
    return end_document(node, room, true);
}

/// Starts the next epoch with the same content.
enum weft_status handle_renew_document(struct node *node, const struct request_params *params,
                                       struct room *room, uint64_t agent)
{
    (void)agent; // belongs to the epoch that ends
    if (weft_doc_stats(room->doc).atoms == 0)
        return WEFT_NOT_FOUND;
    enum weft_status status = epoch_renew(node, room);
    if (status == WEFT_LIMIT)
        node->requests.outcome.problem = "the formatting or the comments are too large to renew";
    if (status || weft_doc_stats(room->doc).atoms > 0)
        return status;
    status = create_text(node, room, (struct span){0},
                         authors_agent(node, room, params->author, (struct span){0}));
    if (status)
        journal_fail(node); // otherwise the document would be deleted
    return status;
}

// --------------------------------------------------------------------------------------- all edits

static bool matches(struct room *room, struct span if_match)
{
    struct weft_digest digest;
    char etag[ETAG_BYTES];
    if (if_match.size == 0)
        return true;
    if (weft_doc_digest(&digest, room->doc))
        return false;
    request_etag(etag, &digest);
    return span_equal(if_match, (struct span){(const uint8_t *)etag, ETAG_BYTES - 1});
}

/// Returns whether the edit was already made, here or at another node. An agent's operations arrive
/// in order, so the edit is known if anything of the agent from `seq` on is here. This works only
/// for edits with an agent.
static bool is_known(const struct room *room, const struct request_params *params)
{
    return params->agent && weft_doc_next_seq(room->doc, params->agent) > params->seq;
}

/// Who makes an edit.
struct attribution {
    struct sender sender;
    struct span on_behalf; // the name in X-Weft-Author, if it counts
    bool has_receipt;      // if not, the document only gets a name for the agent
    struct span name;      // for the agent; may point into `sender`
};

/// With access control, the credential says who the author is. Only guests, whose names are marked,
/// and people who manage all documents may give another name.
static void attribute(struct attribution *out, struct node *node,
                      const struct request_params *params)
{
    const struct endpoint *endpoint = params->endpoint;
    struct sender *sender = &out->sender;
    char unnamed[PEER_NAME_BYTES_MAX + 16];
    *out = (struct attribution){.name = params->author};
    if (!request_edits_list(params) && !(endpoint->flags & ENDPOINT_ENDS_EPOCH))
        *sender = sender_of(node, params->who);
    if (!sender->recorded)
        return;
    bool is_guest = sender->name_size == 0;
    bool may_name =
        params->who &&
        right_includes(principal_right(node, params->who, span_of_text("*")), RIGHT_MANAGE);
    // A recovery copy has its receipts already, unless the requester adds edits to it.
    out->has_receipt = endpoint != &endpoint_restore_copy || params->body.size > 0;
    if ((may_name || (is_guest && out->has_receipt)) &&
        !span_equal(params->author, (struct span){sender->name, sender->name_size}))
        out->on_behalf = params->author;
    if (is_guest && out->on_behalf.size == 0) {
        snprintf(unnamed, sizeof(unnamed), "HTTP via %s", node->name);
        sender_set_name(sender, span_of_text(unnamed));
    } else if (is_guest && may_name) {
        sender_set_name(sender, principal_claims(params->who).subject);
    }
    out->name =
        out->on_behalf.size > 0 ? out->on_behalf : (struct span){sender->name, sender->name_size};
}

/// @param base The version to edit; empty: the current one.
static uint64_t agent_for(struct node *node, const struct room *room, const struct attribution *by,
                          struct span base)
{
    struct span owner = {by->sender.person, by->has_receipt ? PERSON_BYTES : 0};
    return base.size > 0 ? base_agent(node, room, base, by->name, owner)
                         : authors_agent(node, room, by->name, owner);
}

/// Records the name of an agent, with its first edit. The agent does this itself, unless the
/// requester counts its seqs.
static void introduce(struct node *node, struct room *room, const struct request_params *params,
                      uint64_t agent, struct span name)
{
    static const struct span none;
    if (weft_doc_next_seq(room->doc, agent) == 0 || (params->agent && name.size == 0))
        return;
    authors_introduce(node, room, agent,
                      params->agent ? authors_agent(node, room, none, none) : agent, name);
}

/// Waits a moment for the version in If-Match or ?base=. Behind a load balancer, the requester may
/// have received it from another node.
/// @return false if it has waited long enough.
static bool await_match(struct node *node, struct request *request)
{
    if (request->match_ms == 0)
        request->match_ms = node->now_ms + REQUEST_MATCH_MS;
    if (!members_any(node) || node->now_ms >= request->match_ms)
        return false;
    if (request->text || request_save_body(node, request, request->params.body))
        request_enqueue(node, request, false);
    return true;
}

static bool refuse_unfit(struct node *node, struct request *request, struct room *room)
{
    uint32_t code;
    bool grows = !(request->params.endpoint->flags & ENDPOINT_ENDS_EPOCH);
    // The access list has limits of its own, which always leave room to lock somebody out.
    if (grows && !request_edits_list(&request->params) &&
        !edit_fits(node, room, request->params.json ? request->params.body.size : 0, &code)) {
        request_fail(node, request, code, NULL);
        return true;
    }
    if (!matches(room, request->params.if_match)) {
        if (await_match(node, request))
            return true;
        request_refuse_condition(node, request->id, "changed_meanwhile",
                                 "the document has changed since");
        request_destroy(node, request);
        return true;
    }
    if (request->params.agent && heal_is_cut(room, request->params.agent)) {
        request_fail(node, request, WIRE_AGENT_CONFLICT,
                     "this X-Weft-Id was used for different edits; choose another");
        return true;
    }
    if (request->params.agent &&
        weft_doc_next_seq(room->doc, request->params.agent) != request->params.seq) {
        request_fail(node, request, WIRE_AGENT_CONFLICT,
                     "the earlier edits with this X-Weft-Id differ");
        return true;
    }
    return false;
}

void request_refuse_edit(struct node *node, struct request_id id, enum weft_status status)
{
    const char *problem = node->requests.outcome.problem;
    assert(status != WEFT_OK);
    if (status == WEFT_CONFLICT && problem)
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

/// Responds to an edit that failed, or lets it wait for its commit.
static void conclude(struct node *node, struct request *request, struct room *room,
                     enum weft_status status)
{
    const struct endpoint *endpoint = request->params.endpoint;
    if (status == WEFT_OK) {
        request_await(node, request, room);
        return;
    }
    if (endpoint->refuse)
        endpoint->refuse(node, request->id, status);
    else
        request_refuse_edit(node, request->id, status);
    request_destroy(node, request);
}

/// Writes the token of the version whose text the requester knows. After a PATCH without a base
/// there is none: the result may contain edits that the requester has never seen.
/// @param end The agent's next seq in that version, if there is a base.
static void write_token(struct request *request, const struct room *room, struct span base,
                        uint64_t agent, uint64_t end)
{
    const struct endpoint *endpoint = request->params.endpoint;
    if (base.size > 0)
        base_write_edited_token(&request->token, room, base, agent, end);
    else if (endpoint == &endpoint_put_text ||
             (endpoint == &endpoint_create_document && request->created))
        base_write_token(&request->token, room, (struct span){0});
}

/// Makes an edit and stages it.
/// @param base The version to edit; empty: the current one.
static void make_edit(struct node *node, struct request *request, struct room *room,
                      const struct attribution *by, struct span base)
{
    const struct request_params *params = &request->params;
    bool ends = params->endpoint->flags & ENDPOINT_ENDS_EPOCH;
    if (heal_is_cut(room, authors_agent(node, room, (struct span){0}, (struct span){0})) ||
        heal_is_cut(room, agent_for(node, room, by, (struct span){0})))
        authors_forget(node); // their edits depended on a removed branch
    uint64_t agent = params->agent ? params->agent : agent_for(node, room, by, base);
    uint64_t end = 0;
    struct sender_edit edit = {.since = weft_doc_mark(room->doc),
                               .on_behalf = by->on_behalf,
                               .write_receipts = by->has_receipt,
                               .request = request->id};
    uint64_t before = weft_doc_stats(room->doc).atoms;
    bool first = weft_doc_next_seq(room->doc, agent) == 0;
    request->created = before == 0 && !ends;
    request->status = request->created ? 201 : 200;
    node->metrics.deltas_received++;
    node->requests.outcome = (struct request_outcome){0};
    enum weft_status status = base.size > 0
                                  ? base_edit(&end, node, params, room, agent, base)
                                  : params->endpoint->handler.edit(node, params, room, agent);
    request->comment = node->requests.outcome.comment;
    if (status == WEFT_OK && ends) {
        before = 0; // all atoms of the next epoch are new
        agent = agent_for(node, room, by, base);
    }
    if (status == WEFT_OK && (first || ends) && !by->has_receipt)
        introduce(node, room, params, agent, by->name);
    if (status == WEFT_OK && weft_doc_stats(room->doc).atoms > before)
        sender_record(node, room, &by->sender, params->who, &edit);
    if (status == WEFT_OK) // the node's own agents have also introduced themselves by now
        write_token(request, room, base, agent,
                    params->agent ? end : weft_doc_next_seq(room->doc, agent));
    // Without a document, starting the next epoch has failed.
    uint64_t after = room->doc ? weft_doc_stats(room->doc).atoms : 0;
    request->repeated = !ends && after == before;
    if (request->repeated && params->endpoint == &endpoint_import_history) {
        request->created = false; // an empty body only checks whether the import would be accepted
        request->status = 200;
    }
    if (status && after > before)
        journal_fail(node); // part of it was done: undo it with its batch
    if (after > before) {
        node->metrics.atoms_from_clients += after - before;
        edit_stage_new(node, room, EDIT_MADE_HERE, 0);
    }
    conclude(node, request, room, status);
}

/// Handles an edit with ?base=; taken.
static void edit_base(struct node *node, struct request *request, struct room *room,
                      const struct attribution *by, struct span base)
{
    struct request_params *params = &request->params;
    uint64_t seq = base_next_seq(base, params->agent);
    if (params->agent && params->seq != REQUEST_SEQ_OF_BASE && params->seq != seq) {
        request_fail(node, request, WIRE_AGENT_CONFLICT,
                     "the number in X-Weft-Id does not follow the version in base");
        return;
    }
    params->seq = seq;
    // A retry is made again, because only that tells which version its response must name.
    if (is_known(room, params) || !refuse_unfit(node, request, room))
        make_edit(node, request, room, by, base);
}

/// Finds the version in ?base=, and edits it; taken.
static void find_and_edit_base(struct node *node, struct request *request, struct room *room,
                               const struct attribution *by)
{
    struct weft_buffer base;
    weft_buffer_init(&base, &node->allocator);
    enum weft_status status = base_find(&base, node, room, request->params.base);
    bool may_arrive = status == WEFT_BEHIND || status == WEFT_NOT_FOUND;
    if (status == WEFT_OK) {
        edit_base(node, request, room, by, span_of_buffer(&base));
    } else if (!may_arrive || !await_match(node, request)) {
        base_refuse(node, request->id, room, status);
        request_destroy(node, request);
    }
    weft_buffer_finish(&base);
}

void request_edit(struct node *node, struct request *request, struct room *room)
{
    assert(request->params.endpoint->kind == ENDPOINT_EDIT && room->doc);
    struct attribution by;
    attribute(&by, node, &request->params);
    if (request->params.agent && sender_is_other(&by.sender, room->doc, request->params.agent)) {
        request_fail(node, request, WIRE_AGENT_CONFLICT,
                     "this X-Weft-Id belongs to somebody else; choose another");
    } else if (request->params.base.size > 0) {
        find_and_edit_base(node, request, room, &by);
    } else if (is_known(room, &request->params)) {
        request->repeated = true;
        request_await(node, request, room);
    } else if (!refuse_unfit(node, request, room)) {
        make_edit(node, request, room, &by, (struct span){0});
    }
}
