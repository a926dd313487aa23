// SPDX-License-Identifier: MIT
// Requests that edit: PUT, PATCH, CREATE, DELETE, RENEW.
//
// If a PUT or PATCH names an agent, a seq and the digest of the text that it changes, it creates
// the same operations at every node. They depend only on the document's operations, the agent and
// the request. So the request can be repeated at any node (docs/decisions/0008).
#include <string.h>

#include "node/access/list.h"
#include "node/access/principal.h"
#include "node/cluster/members.h"
#include "node/requests/request.h"
#include "node/rooms/authors.h"
#include "node/rooms/edit.h"
#include "node/rooms/epoch.h"
#include "node/rooms/heal.h"
#include "node/rooms/room.h"
#include "node/storage/journal.h"

/// The greatest size of the access list, including deleted lines. Beyond it, only people who manage
/// all documents may change the list. Otherwise somebody who manages a single document could fill
/// it permanently.
#define LIST_SHARED_ATOMS (4U << 20)
/// The same for adding lines, without deleted ones: half of what the list can hold.
#define LIST_SHARED_BYTES (512U << 10)

static enum weft_status replace(struct room *room, uint64_t agent, struct span text)
{
    enum weft_status status = weft_doc_set_agent(room->doc, agent);
    return status ? status : weft_doc_replace_text(room->doc, text.data, text.size);
}

/// Creates an empty document. A document exists only if it has an operation, so this adds a
/// character and deletes it again.
static enum weft_status begin_empty(struct room *room, uint64_t agent)
{
    enum weft_status status = replace(room, agent, span_of_text("\n"));
    return status ? status : replace(room, agent, span_of_text(""));
}

// ------------------------------------------------------------------------------------------- PATCH

/// Reads the next [position, deleted, "inserted"] of a patch, in scalars.
static bool next_patch(struct pack_reader *reader, uint64_t *index, uint64_t *deleted,
                       struct span *text)
{
    uint32_t elements = pack_read_array(reader);
    *index = pack_read_u64(reader);
    *deleted = pack_read_u64(reader);
    *text = pack_read_str(reader);
    return !reader->failed && elements == 3;
}

static uint64_t count_scalars(struct span text)
{
    uint64_t count = 0;
    for (size_t i = 0; i < text.size; i++)
        count += (text.data[i] & 0xc0) != 0x80;
    return count;
}

/// Checks a whole patch before any of it is applied.
static enum weft_status check_patch(const struct room *room, struct span body)
{
    struct pack_reader reader = pack_reader_of(body);
    uint64_t length = weft_doc_length(room->doc, WEFT_SCALARS);
    uint32_t count = pack_read_array(&reader);
    for (uint32_t i = 0; i < count; i++) {
        uint64_t index;
        uint64_t deleted;
        struct span text;
        if (!next_patch(&reader, &index, &deleted, &text))
            return WEFT_MALFORMED;
        if (index > length || deleted > length - index)
            return WEFT_RANGE;
        length += count_scalars(text) - deleted;
    }
    return reader.failed || pack_left(&reader) > 0 ? WEFT_MALFORMED : WEFT_OK;
}

/// Applies a patch. Creates the document if necessary, even if the patch does nothing.
static enum weft_status patch(struct room *room, uint64_t agent, struct span body)
{
    struct pack_reader reader = pack_reader_of(body);
    enum weft_status status = check_patch(room, body);
    status = status ? status : weft_doc_set_agent(room->doc, agent);
    uint32_t count = pack_read_array(&reader);
    for (uint32_t i = 0; i < count && status == WEFT_OK; i++) {
        uint64_t index;
        uint64_t deleted;
        struct span text;
        if (!next_patch(&reader, &index, &deleted, &text))
            return WEFT_MALFORMED;
        status = weft_doc_delete(room->doc, WEFT_SCALARS, index, deleted);
        status =
            status ? status : weft_doc_insert(room->doc, WEFT_SCALARS, index, text.data, text.size);
    }
    return status || weft_doc_stats(room->doc).atoms > 0 ? status : begin_empty(room, agent);
}

// ------------------------------------------------------------------------------------------ CREATE

static enum weft_status create_text(struct node *node, struct room *room, struct span text,
                                    uint64_t agent)
{
    if (weft_doc_stats(room->doc).atoms > 0)
        return request_was_created_so(node, document_name(room->document), room->doc, text);
    if (text.size == 0)
        return begin_empty(room, agent);
    return weft_doc_insert_initial(room->doc, text.data, text.size);
}

// ----------------------------------------------------------------------------------- DELETE, RENEW

static bool ends_epoch(const struct request_params *params)
{
    return params->verb == NODE_ASK_DELETE || params->verb == NODE_ASK_RENEW ||
           params->verb == NODE_ASK_ERASE;
}

/// Ends the epoch: the document's content moves to a recovery copy. If the text stays, the next
/// epoch begins with it.
static enum weft_status end_epoch(struct node *node, struct room *room,
                                  const struct request_params *params)
{
    bool text_stays = params->verb == NODE_ASK_RENEW;
    bool erases = params->verb == NODE_ASK_ERASE; // a deleted document may have copies too
    struct weft_epoch next = epoch_next(node, room, erases);
    struct weft_buffer text;
    struct weft_buffer version;
    if (weft_doc_stats(room->doc).atoms == 0 && !erases)
        return WEFT_NOT_FOUND;
    weft_buffer_init(&text, &node->allocator);
    weft_buffer_init(&version, &node->allocator);
    enum weft_status status = text_stays ? weft_doc_text(&text, room->doc) : WEFT_OK;
    status = status || !text_stays ? status : weft_doc_version(&version, room->doc);
    if (version.size > ENTRY_DELTA_BYTES)
        version.size = 0;
    status = status ? status : epoch_begin(node, room, &next, true, span_of_buffer(&version));
    if (status == WEFT_OK && text_stays) {
        status = create_text(node, room, span_of_buffer(&text),
                             authors_agent(node, room, params->author));
        if (status)
            journal_fail(node); // otherwise the text would be lost
    }
    weft_buffer_finish(&text);
    weft_buffer_finish(&version);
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

static enum weft_status put(struct room *room, uint64_t agent, struct span text)
{
    if (text.size == 0 && weft_doc_stats(room->doc).atoms == 0)
        return begin_empty(room, agent);
    return replace(room, agent, text);
}

/// Returns whether only people who manage all documents may make this change of the access list.
static bool is_list_reserved(const struct room *room, const struct request_params *params)
{
    bool adds = params->verb == NODE_ASK_REVOKE || params->right != RIGHT_NONE;
    return weft_doc_stats(room->doc).atoms > LIST_SHARED_ATOMS ||
           (adds && weft_doc_length(room->doc, WEFT_UTF8) > LIST_SHARED_BYTES);
}

static enum weft_status apply_edit(struct node *node, struct request *request, struct room *room,
                                   uint64_t agent)
{
    const struct request_params *params = &request->params;
    switch (params->verb) {
    case NODE_ASK_PUT:
        return put(room, agent, params->body);
    case NODE_ASK_PATCH:
        return params->json ? patch(room, agent, params->body) : put(room, agent, params->body);
    case NODE_ASK_CREATE:
        return create_text(node, room, params->body, agent);
    case NODE_ASK_LABEL:
    case NODE_ASK_UNLABEL:
        return request_apply_label(node, room, params, agent);
    case NODE_ASK_RESTORE:
        return request_apply_restore(node, room, params, agent);
    case NODE_ASK_RECOVERY_RESTORE:
        return request_apply_recovery(node, room, params);
    case NODE_ASK_GRANT:
    case NODE_ASK_REVOKE:
        if (is_list_reserved(room, params) &&
            principal_right(node, params->who, span_of_text("*")) < RIGHT_MANAGE)
            return WEFT_LIMIT;
        return access_list_edit(node, room, params, agent);
    default:
        return end_epoch(node, room, params);
    }
}

/// Returns whether the edit was already made, here or at another node. An agent's operations arrive
/// in order, so the edit is known if anything of the agent from `seq` on is here. This works only
/// for edits with an agent.
static bool is_known(const struct room *room, const struct request_params *params)
{
    return params->agent && weft_doc_next_seq(room->doc, params->agent) > params->seq;
}

/// Records who an agent is, with its first edit. The agent does this itself, unless the requester
/// counts its seqs.
static void introduce(struct node *node, struct room *room, const struct request_params *params,
                      uint64_t agent)
{
    if (weft_doc_next_seq(room->doc, agent) == 0 || (params->agent && params->author.size == 0))
        return;
    authors_introduce(node, room, agent,
                      params->agent ? authors_agent(node, room, (struct span){0}) : agent,
                      params->author);
}

/// Waits a moment for the text that If-Match names. Behind a load balancer, the requester may have
/// received it from another node.
/// @return false if it has waited long enough.
static bool await_match(struct node *node, struct request *request)
{
    if (request->match_ms == 0)
        request->match_ms = node->now_ms + REQUEST_MATCH_MS;
    if (!members_any(node) || node->now_ms >= request->match_ms)
        return false;
    if (request->text || request_keep_body(node, request, request->params.body))
        request_enqueue(node, request, false);
    return true;
}

static bool refuse_unfit(struct node *node, struct request *request, struct room *room)
{
    uint32_t code;
    bool grows = !ends_epoch(&request->params);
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

/// Answers an edit that was tried, or lets it wait for its batch.
static void conclude(struct node *node, struct request *request, struct room *room,
                     enum weft_status status)
{
    bool label = request->params.verb == NODE_ASK_LABEL || request->params.verb == NODE_ASK_UNLABEL;
    if (status == WEFT_OK) {
        request_await(node, request, room);
        return;
    }
    if (label) {
        request_refuse_label(node, request->id, status);
    } else if (request->params.verb == NODE_ASK_RESTORE) {
        request_refuse_version(node, request->id, status);
    } else if (request->params.verb == NODE_ASK_RECOVERY_RESTORE) {
        request_refuse_recovery(node, request->id, status);
    } else if (status == WEFT_CONFLICT) {
        request_refuse_condition(node, request->id, "exists",
                                 "the document exists already, with another text");
    } else if (status == WEFT_NO_MEMORY) {
        request_refuse_memory(node, request->id);
    } else {
        request_refuse(node, request->id, request_code_of(status), NULL);
    }
    request_destroy(node, request);
}

/// Makes an edit and stages it.
static void make_edit(struct node *node, struct request *request, struct room *room)
{
    const struct request_params *params = &request->params;
    bool ends = ends_epoch(params);
    if (heal_is_cut(room, authors_agent(node, room, (struct span){0})) ||
        heal_is_cut(room, authors_agent(node, room, params->author)))
        authors_forget(node); // their edits depended on a removed branch
    uint64_t agent = params->agent ? params->agent : authors_agent(node, room, params->author);
    uint64_t before = weft_doc_stats(room->doc).atoms;
    bool first = weft_doc_next_seq(room->doc, agent) == 0;
    request->created = before == 0 && !ends;
    request->status = request->created ? 201 : 200;
    node->metrics.deltas_received++;
    enum weft_status status = apply_edit(node, request, room, agent);
    if (status == WEFT_OK && ends) {
        before = 0; // all atoms of the next epoch are new
        agent = authors_agent(node, room, params->author);
    }
    if (status == WEFT_OK && (first || ends))
        introduce(node, room, params, agent);
    // Without a document, starting the next epoch has failed.
    uint64_t after = room->doc ? weft_doc_stats(room->doc).atoms : 0;
    request->repeated = !ends && after == before;
    if (status && after > before)
        journal_fail(node); // part of it was done: undo it with its batch
    if (after > before) {
        node->metrics.atoms_from_clients += after - before;
        edit_stage_new(node, room, EDIT_MADE_HERE, 0);
    }
    conclude(node, request, room, status);
}

void request_edit(struct node *node, struct request *request)
{
    struct room *room;
    if (request->gone) {
        request_destroy(node, request);
        return;
    }
    if (request_reserve(node)) {
        request_fail_memory(node, request);
        return;
    }
    enum weft_status status = room_open(node, request->params.document, &room);
    if (status) {
        request_fail(node, request, status == WEFT_MALFORMED ? WIRE_QUARANTINED : WIRE_INTERNAL,
                     NULL);
        return;
    }
    request->status = 200;
    if (request->params.verb == NODE_ASK_RECOVERY_REMOVE) {
        request_remove_recovery(node, request, room);
    } else if (is_known(room, &request->params)) {
        request->repeated = true;
        request_await(node, request, room);
    } else if (!refuse_unfit(node, request, room)) {
        make_edit(node, request, room);
    }
}
