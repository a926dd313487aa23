// SPDX-License-Identifier: MIT
// Requests that list, read, restore or delete a recovery copy.
//
// Restoring a copy is an edit: all its operations are applied to the current document, with the
// same ids as before. So if several people restore the same copy, at any node, the result is the
// same (docs/decisions/recovery.md#restoring). Importing operations from another replica works in a
// similar way.
#include <string.h>

#include <weft/rich.h>
#include <weft/version.h>

#include "base/endian.h"
#include "base/spans.h"
#include "codec/archive.h"
#include "codec/forks.h"
#include "codec/format_level.h"
#include "node/access/principal.h"
#include "node/access/sender_attribution.h"
#include "node/access/shard_map.h"
#include "node/basics/basics.h"
#include "node/basics/commit_wait_queue.h"
#include "node/basics/epoch_hex.h"
#include "node/basics/epoch_id.h"
#include "node/basics/json.h"
#include "node/clients/client_delta_check.h"
#include "node/limits.h"
#include "node/members/members.h"
#include "node/requests/request.h"
#include "node/rooms/edit_pipeline.h"
#include "node/rooms/heal_equivocation.h"
#include "node/rooms/memory_budget.h"
#include "node/rooms/recovery_copy_quota.h"
#include "node/rooms/stage_edits.h"
#include "node/storage/doc_store.h"
#include "node/sync/fetch_document.h"

// ----------------------------------------------------------------------------------------- reading

#define RECOVERY_EPOCH_DIGITS (2 * WIRE_EPOCH_SIZE)

struct listing {
    struct node *node;
    struct span prefix;
    struct json *json;
    uint32_t count;
    uint32_t limit;
    uint64_t bytes; // size of the copies so far
    bool more;
    uint8_t last[RECOVERY_EPOCH_DIGITS + RECORD_NAME_BYTES_MAX]; // where the next page continues
    size_t last_size;
};

static bool recovery_visit(void *context, const struct doc_store_recovery *copy)
{
    struct listing *listing = context;
    struct json *json = listing->json;
    if (span_begins(copy->document, listing->prefix) &&
        shard_map_serves(listing->node, copy->document)) {
        json_raw(json, listing->count++ ? ",\n{" : "\n{");
        json_add_string(json, "document", copy->document);
        json_add_epoch(json, "epoch", &copy->epoch);
        json_add_u64(json, "parts", copy->parts);
        json_add_u64(json, "bytes", copy->bytes);
        json_add_u64(json, "wall_ms", copy->wall_ms);
        json_add_u64(json, "first_ms", copy->first_ms);
        json_add_optional(json, "deleted_by", copy->deleted_by);
        json_raw(json, "}");
    }
    epoch_hex((char *)listing->last, &copy->epoch); // the name overwrites the NUL
    memcpy(listing->last + RECOVERY_EPOCH_DIGITS, copy->document.data, copy->document.size);
    listing->last_size = RECOVERY_EPOCH_DIGITS + copy->document.size;
    listing->bytes += copy->bytes;
    listing->more = listing->count == listing->limit || listing->bytes >= LIST_RECOVERY_BYTES;
    return !json->failed && !listing->more;
}

/// Reads where a page of recovery copies ended: the epoch's digits, then the document's name.
static bool read_after(struct doc_store_recovery *after_out, struct span text)
{
    after_out->document =
        (struct span){text.data + RECOVERY_EPOCH_DIGITS, text.size - RECOVERY_EPOCH_DIGITS};
    return epoch_from_hex(&after_out->epoch, (struct span){text.data, RECOVERY_EPOCH_DIGITS}) &&
           record_name_valid(after_out->document);
}

void handle_list_copies(struct node *node, struct request_id id,
                        const struct request_params *params)
{
    struct weft_buffer body;
    struct doc_store_recovery after;
    bool continues = params->after.size > 0;
    if (continues &&
        (params->after.size <= RECOVERY_EPOCH_DIGITS || !read_after(&after, params->after))) {
        request_refuse(node, id, WIRE_BAD_REQUEST, LIST_AFTER_WRONG);
        return;
    }
    weft_buffer_init(&body, &node->allocator);
    struct json json = {&body, false};
    struct listing listing = {
        .node = node, .prefix = params->prefix, .json = &json, .limit = request_list_limit(params)};
    json_raw(&json, "{\"recovery\":[");
    if (doc_store_recoveries(&node->storage.doc_store, params->document, continues ? &after : NULL,
                             recovery_visit, &listing))
        json.failed = true;
    request_put_next(&json, listing.more ? (struct span){listing.last, listing.last_size}
                                         : (struct span){0});
    request_respond_page(node, id, &json);
}

/// Returns the largest copy that the node has memory for now, counted like RECOVERY_READ_BYTES.
static uint64_t copy_bytes_max(struct node *node)
{
    // Restoring it needs further copies.
    uint64_t bytes = memory_pressure_space(node, 3 * RECOVERY_READ_BYTES) / 3;
    return memory_pressure_is_short(node) && bytes > MEMORY_SMALL_BYTES ? MEMORY_SMALL_BYTES
                                                                        : bytes;
}

void handle_get_copy(struct node *node, struct request_id id, const struct request_params *params)
{
    struct response_headers head = {0};
    struct weft_epoch epoch;
    struct weft_buffer body;
    if (!epoch_from_hex(&epoch, params->epoch)) {
        request_refuse(node, id, WIRE_BAD_REQUEST, "epoch must be the 48 hex digits of an epoch");
        return;
    }
    weft_buffer_init(&body, &node->allocator);
    uint64_t bytes_max = copy_bytes_max(node);
    enum weft_status status = doc_store_recovery_text(&body, &node->storage.doc_store,
                                                      params->document, &epoch, bytes_max);
    if (status == WEFT_LIMIT && bytes_max < RECOVERY_READ_BYTES) {
        request_refuse_memory(node, id);
    } else if (status) {
        request_refuse(node, id, request_code_of(status),
                       status == WEFT_NOT_FOUND ? "no such recovery copy"
                       : status == WEFT_LIMIT ? "read it from the directory: weft recovery cat DIR"
                                              : NULL);
    } else {
        epoch_hex(head.epoch, &epoch);
        request_audit(node, params, id, &epoch, false);
        request_respond(node, id, 200, "text/plain; charset=utf-8", span_of_buffer(&body), &head,
                        "durable");
    }
    weft_buffer_finish(&body);
}

// --------------------------------------------------------------------------------------- restoring

static bool manages(const struct node *node, const struct request_params *params)
{
    return principal_right(node, params->principal, params->document) >= RIGHT_MANAGE;
}

struct grant request_restore_needs(struct node *node, const struct request_params *params)
{
    (void)node;
    bool may_have_body = params->check != CHECK_AND_RUN || params->body.size > 0;
    return (struct grant){params->document, may_have_body ? RIGHT_WRITE : RIGHT_MANAGE};
}

bool request_await_copy(struct node *node, struct request *request)
{
    const struct request_params *params = &request->params;
    struct weft_epoch epoch;
    if (!epoch_from_hex(&epoch, params->epoch) || !manages(node, params) ||
        (request->fetch_ms == 0 && !members_any(node)))
        return false;
    if (request->fetch_ms == 0) {
        request->fetch_ms = node->now_ms + COPY_WAIT_MS;
        if (!fetch_copy(node, params->document, &epoch)) {
            request_fail(node, request, WIRE_TOO_MANY, NULL);
            return true;
        }
    }

    // What has arrived can be read only once it is on disk. No batch is being written now.
    if (request->fetch_commits == 0 && !fetch_awaits_copy(node, params->document, &epoch))
        request->fetch_commits = node->metrics.commits + (node->store->staged(node->store) > 0);
    if (request->fetch_commits > 0 && node->metrics.commits >= request->fetch_commits)
        return false;
    if (node->now_ms >= request->fetch_ms)
        request_fail(node, request, WIRE_BEHIND,
                     "this node is still fetching the copy from the others; try again");
    else if (request->text || request_save_body(node, request, params->body))
        request_enqueue(node, request, false);
    return true;
}

/// A copy, with its operations moved to the document's epoch.
struct copy {
    struct weft_doc *doc;
    struct times times; // when the operations arrived
    bool was_renewed;   // its epoch began with a renewal
};

/// Adds edits of the copy's epoch that the requester sent.
static enum weft_status add_from_requester(struct weft_apply_result *result_out, struct node *node,
                                           struct weft_doc *doc, struct span delta)
{
    struct weft_delta_extent extent;
    enum weft_status status = weft_delta_measure(&extent, delta.data, delta.size);
    if (status)
        return status;
    if (!edit_extent_fits(node, doc, &extent))
        return WEFT_LIMIT;
    return doc_store_apply_part(result_out, doc, WEFT_APPLY_STRICT, delta);
}

/// Collects everything of the copy, from this node and from the requester, in its own epoch. The
/// caller owns the document.
static enum weft_status gather(struct weft_doc **doc_out, struct times *times, struct node *node,
                               const struct weft_doc_options *options, struct span delta)
{
    struct span name = {options->name, options->name_size};
    struct weft_mark late;
    uint64_t bytes_max = copy_bytes_max(node);
    enum weft_status status = doc_store_recovery_document(
        doc_out, &late, times, &node->storage.doc_store, name, &options->epoch, bytes_max);
    if (status == WEFT_LIMIT && bytes_max < RECOVERY_READ_BYTES)
        return WEFT_NO_MEMORY;
    if (status == WEFT_OK && node->guard)
        status = sender_record_late(node, name, *doc_out, late);
    if (delta.size == 0)
        return status;
    if (status == WEFT_NOT_FOUND)
        status = weft_doc_create(doc_out, options);
    if (status)
        return status;
    struct weft_apply_result result;
    return add_from_requester(&result, node, *doc_out, delta);
}

/// Like gather(), for a writer, who gets nothing of this node's copy but its times.
static enum weft_status gather_own(struct weft_doc **doc_out, struct times *times,
                                   struct node *node, const struct weft_doc_options *options,
                                   struct span delta)
{
    struct span name = {options->name, options->name_size};
    struct weft_apply_result result;
    if (delta.size == 0)
        return WEFT_NOT_FOUND;
    enum weft_status status =
        doc_store_recovery_times(times, &node->storage.doc_store, name, &options->epoch);
    if (status == WEFT_OK)
        status = weft_doc_create(doc_out, options);
    return status ? status : add_from_requester(&result, node, *doc_out, delta);
}

/// Returns whether two documents together may have a branch twice: under its old id, and under
/// that of its heir. Branches that one of them has twice already do not count if `a` is not `b`.
static bool is_doubled(const struct weft_buffer *cuts, const struct weft_doc *a,
                       const struct weft_doc *b)
{
    for (size_t at = 0; at < cuts->size; at += WEFT_CUT_SIZE) {
        struct weft_cut cut;
        if (weft_cuts_find(&cut, cuts->data + at, WEFT_CUT_SIZE, endian_get_u64(cuts->data + at)))
            continue;
        bool has_old = weft_doc_next_seq(a, cut.agent) > cut.seq;
        bool has_heir = cut.heir == WEFT_HEIR_EACH || weft_doc_next_seq(a, cut.heir) > 0;
        if ((a == b || !(has_old && has_heir)) &&
            (has_old || weft_doc_next_seq(b, cut.agent) > cut.seq) &&
            (has_heir || weft_doc_next_seq(b, cut.heir) > 0))
            return true;
    }
    return false;
}

/// Heals a copy's forks as they were healed in its epoch, because clients hand in a branch under
/// its old id. A copy that has only the branch that has lost stays as it is.
static enum weft_status heal_copy(struct weft_doc **doc, struct node *node, struct room *room)
{
    struct weft_epoch epoch = weft_doc_epoch(*doc);
    struct weft_doc *healed = NULL;
    struct weft_rebuilt rebuilt;
    struct weft_buffer cuts;
    weft_buffer_init(&cuts, &node->allocator);
    enum weft_status status = doc_store_recovery_cuts(&cuts, &node->storage.doc_store,
                                                      document_name(room->document), &epoch);
    if (status == WEFT_OK && cuts.size > 0)
        status = heal_rebuild(&healed, &rebuilt, node, room, &cuts, *doc);
    bool is_better = healed && (rebuilt.atoms_dropped == 0 || is_doubled(&cuts, *doc, *doc));
    weft_buffer_finish(&cuts);
    weft_doc_destroy(is_better ? *doc : healed);
    if (is_better)
        *doc = healed;
    return status;
}

/// Reads a copy.
/// @param copy_out The caller must call copy_finish(), even after an error.
static enum weft_status read_copy(struct copy *copy_out, struct node *node, struct room *room,
                                  const struct weft_epoch *epoch,
                                  const struct request_params *params)
{
    struct span name = document_name(room->document);
    struct weft_doc_options options = doc_store_options(&node->storage.doc_store, name, epoch);
    struct weft_doc *kept = NULL;
    struct times times;
    copy_out->doc = NULL;
    copy_out->was_renewed = epoch_id_is_renewed(epoch);
    times_init(&copy_out->times, &node->allocator);
    times_init(&times, &node->allocator);
    // A requester may still have a copy that was erased. It must not bring that back.
    bool erased = epoch->counter < epoch_id_erased_before(&room->head.epoch);
    enum weft_status status = erased ? WEFT_NOT_FOUND
                                     : (manages(node, params) ? gather : gather_own)(
                                           &kept, &times, node, &options, params->body);
    if (status == WEFT_OK)
        status = heal_copy(&kept, node, room);
    options.epoch = room->head.epoch;
    if (status == WEFT_OK)
        status = doc_store_carry_over(&copy_out->doc, &copy_out->times, kept, &times, &options);
    times_finish(&times);
    weft_doc_destroy(kept);
    return status;
}

static void copy_finish(struct copy *copy)
{
    times_finish(&copy->times);
    weft_doc_destroy(copy->doc);
}

static enum weft_status stage_times_part(struct node *node, struct room *room,
                                         const struct times *times)
{
    struct weft_buffer bytes;
    weft_buffer_init(&bytes, &node->allocator);
    enum weft_status status = times_encode(&bytes, times);
    if (status)
        goto out;
    status = times_merge(&room->times, span_of_buffer(&bytes));
    if (status)
        goto out;
    status = stage_own(node, room, RECORD_TIMES, span_of_buffer(&bytes));
out:
    weft_buffer_finish(&bytes);
    return status;
}

/// Stages when the operations that the document has were made, in entries of limited size.
static enum weft_status stage_times(struct node *node, struct room *room, const struct times *times)
{
    struct times part;
    enum weft_status status = WEFT_OK;
    times_init(&part, &node->allocator);
    for (size_t i = 0; i < times_count(times) && status == WEFT_OK; i++) {
        const struct times_step *step = times_at(times, i);
        bool continues = i > 0 && times_at(times, i - 1)->agent == step->agent;
        uint64_t from = continues ? times_at(times, i - 1)->next : 0;
        uint64_t next = weft_doc_next_seq(room->doc, step->agent);
        if (from < next)
            status = times_record(&part, step->agent, from, step->next < next ? step->next : next,
                                  step->second);
        if (status == WEFT_OK && times_count(&part) > 0 &&
            (times_count(&part) >= TIMES_PER_ENTRY || i + 1 == times_count(times))) {
            status = stage_times_part(node, room, &part);
            times_clear(&part);
        }
    }
    times_finish(&part);
    return status;
}

/// Checks whether the document already contains the copy's text as a text of its own, because it
/// was created again with it, or renewed as far as this node knows. Restoring the copy would then
/// duplicate the text.
static enum weft_status check_text(struct node *node, struct room *room, const struct weft_doc *doc)
{
    struct span name = document_name(room->document);
    struct weft_buffer text;
    weft_buffer_init(&text, &node->allocator);
    enum weft_status status = weft_doc_text(&text, doc);
    if (status == WEFT_OK && text.size > 0) {
        status = request_check_created_from(node, name, room->doc, span_of_buffer(&text));
        status = status == WEFT_OK
                     ? request_check_created_from(node, name, doc, span_of_buffer(&text))
                     : WEFT_OK;
    }
    weft_buffer_finish(&text);
    return status == WEFT_CONFLICT ? WEFT_INVALID : status;
}

/// Finds the operations of a copy that the document lacks, and checks whether they may be applied.
/// @param delta_out Empty: the document has everything.
static enum weft_status find_missing(struct weft_buffer *delta_out, struct node *node,
                                     struct room *room, const struct weft_doc *doc)
{
    struct weft_id at;
    struct weft_buffer *here = &node->version;
    here->size = 0;
    enum weft_status status = weft_doc_delta_since(delta_out, doc, NULL, 0);
    if (status || weft_doc_stats(room->doc).atoms == 0)
        return status;
    if (delta_out->size > 0) {
        status = weft_doc_check_delta(&at, room->doc, room->cuts.data, room->cuts.size,
                                      delta_out->data, delta_out->size);
        if (status)
            return status;
    }
    delta_out->size = 0;
    status = weft_doc_version(here, room->doc);
    if (status)
        return status;
    status = weft_doc_delta_since(delta_out, doc, here->data, here->size);
    if (status || delta_out->size == 0)
        return status;
    return check_text(node, room, doc);
}

/// Checks that a copy brings no branch under a second id, whichever epoch had the fork.
static enum weft_status check_heirs(struct node *node, struct room *room,
                                    const struct weft_doc *doc)
{
    struct weft_buffer cuts;
    weft_buffer_init(&cuts, &node->allocator);
    enum weft_status status =
        doc_store_all_recovery_cuts(&cuts, &node->storage.doc_store, document_name(room->document));
    if (status == WEFT_OK && is_doubled(&cuts, room->doc, doc))
        status = WEFT_CONFLICT;
    weft_buffer_finish(&cuts);
    return status;
}

/// The search for text that a document has from an earlier epoch, and a copy lacks by its ids.
struct old_text {
    const struct doc_store *doc_store;
    const struct weft_doc *copy;
    struct times times; // of the operations of all earlier epochs
    bool was_renewed;
    enum weft_status status;
};

static bool collect_epoch(void *context, const struct doc_store_recovery *copy)
{
    struct old_text *old = context;
    old->was_renewed |= epoch_id_is_renewed(&copy->epoch);
    old->status =
        doc_store_recovery_times(&old->times, old->doc_store, copy->document, &copy->epoch);
    return old->status == WEFT_OK;
}

static bool check_span(void *context, const struct weft_span *span)
{
    struct old_text *old = context;
    bool is_blank = span->text_size == 1 && span->text[0] == '\n'; // as a new rich document is
    if (span->visible && !is_blank && weft_doc_next_seq(old->copy, span->id.agent) == 0 &&
        (span->id.agent & WEFT_AGENT_RESERVED_BIT ||
         times_of(&old->times, span->id.agent, span->id.seq)))
        old->status = WEFT_INVALID;
    return old->status == WEFT_OK;
}

/// Checks that the document cannot have a copy's text under other ids, which a renewal has given
/// it. Once a name was renewed, only newly typed text is sure to be different
/// (docs/decisions/recovery.md#no-guessing).
static enum weft_status check_old_text(struct node *node, struct room *room,
                                       const struct copy *copy)
{
    struct old_text old = {.doc_store = &node->storage.doc_store,
                           .copy = copy->doc,
                           .was_renewed =
                               copy->was_renewed || epoch_id_is_renewed(&room->head.epoch)};
    if (weft_doc_length(room->doc, WEFT_SCALARS) == 0)
        return WEFT_OK;
    times_init(&old.times, &node->allocator);
    enum weft_status status = doc_store_recoveries(old.doc_store, document_name(room->document),
                                                   NULL, collect_epoch, &old);
    if (status == WEFT_OK && old.status == WEFT_OK && old.was_renewed)
        weft_doc_visit_spans(room->doc, check_span, &old);
    times_finish(&old.times);
    return status ? status : old.status;
}

/// Checks whether the document may grow by this much.
static enum weft_status check_size(struct node *node, struct room *room, const struct weft_doc *doc,
                                   struct span missing)
{
    struct weft_delta_extent extent;
    uint64_t length = weft_doc_length(doc, WEFT_UTF8); // part of it may be here already
    size_t bytes = missing.size < length ? missing.size : (size_t)length;
    struct edit_refusal why;
    enum weft_status status = weft_delta_measure(&extent, missing.data, missing.size);
    if (status)
        return status;
    if (extent.kinds & ~format_level_kinds(node->cluster.level))
        return WEFT_UNSUPPORTED;
    bool fits = edit_fits(node, room, bytes, &why) && edit_extent_fits(node, room->doc, &extent);
    return fits ? WEFT_OK : WEFT_LIMIT;
}

static enum weft_status refuse_import(struct node *node, uint32_t code, const char *problem)
{
    node->requests.outcome.code = code;
    node->requests.outcome.problem = problem;
    return WEFT_INVALID;
}

/// Applies the rules for the edits of a client. Whoever creates a document can harm nobody's
/// comments, and counts as its manager.
static enum weft_status check_import(struct node *node, const struct request_params *params,
                                     struct room *room, struct span delta)
{
    struct weft_id at;
    bool may_manage = !node->guard || weft_doc_stats(room->doc).atoms == 0;
    struct queue_item item = {
        .room = room,
        .level = node->cluster.level,
        .sender = sender_of(node, params->principal),
        .right =
            may_manage ? RIGHT_MANAGE : principal_right(node, params->principal, params->document)};
    struct refusal refusal = client_delta_admit(node, &item, NULL, delta);
    if (refusal.code == WIRE_FORBIDDEN)
        refusal.detail = "these edits remove somebody's comment, which only a manager may do";
    if (refusal.code)
        return refuse_import(node, refusal.code, refusal.detail);
    enum weft_status status = weft_doc_check_delta(&at, room->doc, room->cuts.data, room->cuts.size,
                                                   delta.data, delta.size);
    return status == WEFT_CONFLICT ? refuse_import(node, WIRE_AGENT_CONFLICT, DOC_STORE_FORKED)
                                   : status;
}

static bool lacks_agent(void *context, uint64_t agent, uint64_t next)
{
    const struct weft_doc **doc = context;
    (void)next;
    if (weft_doc_next_seq(*doc, agent) > 0)
        *doc = NULL;
    return *doc != NULL;
}

/// Returns whether a document has a text that has no operation in common with a copy.
static bool has_other_text(struct node *node, const struct weft_doc *doc,
                           const struct weft_doc *copy)
{
    node->version.size = 0;
    return weft_doc_length(doc, WEFT_SCALARS) > 0 &&
           weft_doc_version(&node->version, copy) == WEFT_OK &&
           weft_version_visit(node->version.data, node->version.size, lacks_agent, &doc) ==
               WEFT_OK &&
           doc;
}

static bool is_line_end(uint8_t byte)
{
    return byte == '\n' || byte == '\r';
}

/// Reads a text without the line breaks at its ends, and puts one "\n" there instead.
static enum weft_status read_lines(struct weft_buffer *out, const struct weft_doc *doc)
{
    if (weft_doc_text(out, doc) || weft_buffer_reserve(out, 2))
        return WEFT_NO_MEMORY;
    struct span text = span_of_buffer(out);
    while (text.size > 0 && is_line_end(text.data[0]))
        text = (struct span){text.data + 1, text.size - 1};
    while (text.size > 0 && is_line_end(text.data[text.size - 1]))
        text.size--;
    memmove(out->data + 1, text.data, text.size);
    out->size = text.size + 2;
    out->data[0] = out->data[out->size - 1] = '\n';
    return WEFT_OK;
}

/// Checks that nobody has written a copy's whole text into the document again.
static enum weft_status check_retyped(struct node *node, const struct weft_doc *doc,
                                      const struct weft_doc *copy)
{
    struct weft_buffer here;
    struct weft_buffer kept;
    weft_buffer_init(&here, &node->allocator);
    weft_buffer_init(&kept, &node->allocator);
    enum weft_status status = read_lines(&here, doc);
    if (status == WEFT_OK)
        status = read_lines(&kept, copy);
    if (status == WEFT_OK && kept.size > 2 && memmem(here.data, here.size, kept.data, kept.size)) {
        node->requests.outcome.problem = "the document already has this text, so restoring would "
                                         "double it; to get its history back, delete it first";
        status = WEFT_INVALID;
    }
    weft_buffer_finish(&here);
    weft_buffer_finish(&kept);
    return status;
}

/// The search for places where a restored text and another one meet within a line.
struct seams {
    const struct weft_doc *copy;
    struct weft_buffer indexes; // uint64_t each, in scalars
    uint64_t index;
    bool was_restored; // the last visible span
    bool is_in_line;   // it did not end with a line break
    bool has_crlf;
    enum weft_status status;
};

static bool find_seam(void *context, const struct weft_span *span)
{
    struct seams *seams = context;
    if (!span->visible || span->text_size == 0)
        return true;
    bool is_restored = weft_doc_next_seq(seams->copy, span->id.agent) > 0;
    if (seams->is_in_line && is_restored != seams->was_restored && !is_line_end(span->text[0]))
        seams->status = weft_buffer_append(&seams->indexes, &seams->index, sizeof(seams->index));
    seams->index += span->length;
    seams->has_crlf |= memmem(span->text, span->text_size, "\r\n", 2) != NULL;
    seams->was_restored = is_restored;
    seams->is_in_line = !is_line_end(span->text[span->text_size - 1]);
    return seams->status == WEFT_OK;
}

/// Puts a restored text on other lines than the one that was there, so that no words run together.
/// A plain document gets an empty line, which also separates paragraphs of Markdown.
static enum weft_status set_apart(struct node *node, struct weft_doc *doc,
                                  const struct weft_doc *copy, uint64_t agent)
{
    struct seams seams = {.copy = copy};
    weft_buffer_init(&seams.indexes, &node->allocator);
    weft_doc_visit_spans(doc, find_seam, &seams);
    const uint64_t *indexes = (const void *)seams.indexes.data;
    bool is_rich = false;
    enum weft_status status = seams.status ? seams.status : weft_rich_is_rich(&is_rich, doc);
    if (status == WEFT_OK)
        status = weft_doc_set_agent(doc, agent);
    struct span gap = span_of_text(is_rich ? "\n" : seams.has_crlf ? "\r\n\r\n" : "\n\n");
    for (size_t i = seams.indexes.size / sizeof(*indexes); i-- > 0 && status == WEFT_OK;)
        status = weft_doc_insert(doc, WEFT_SCALARS, indexes[i], gap.data, gap.size);
    weft_buffer_finish(&seams.indexes);
    return status;
}

/// Applies the operations of a copy that the document lacks.
/// @param agent Writes the line breaks between two texts.
static enum weft_status apply_copy(struct node *node, struct room *room,
                                   const struct request_params *params, const struct copy *copy,
                                   uint64_t agent)
{
    struct span name = document_name(room->document);
    struct weft_apply_result result = {0};
    struct weft_buffer delta;
    bool meets_other = has_other_text(node, room->doc, copy->doc);
    weft_buffer_init(&delta, &node->allocator);
    enum weft_status status = find_missing(&delta, node, room, copy->doc);
    if (status || delta.size == 0)
        goto out;
    status = check_heirs(node, room, copy->doc);
    if (status)
        goto out;
    status = check_old_text(node, room, copy);
    if (status == WEFT_OK && meets_other && !params->force)
        status = check_retyped(node, room->doc, copy->doc);
    if (status == WEFT_OK && !manages(node, params))
        status = check_import(node, params, room, span_of_buffer(&delta));
    if (status)
        goto out;
    status = check_size(node, room, copy->doc, span_of_buffer(&delta));
    if (status)
        goto out;
    status = request_check_share(node, params, LARGE_EDIT_RECOVERY,
                                 memory_estimate_delta(node, room, span_of_buffer(&delta), 0));
    if (status)
        goto out;
    status = weft_doc_apply(&result, room->doc, WEFT_APPLY_STRICT, delta.data, delta.size);
    if (status == WEFT_OK && meets_other)
        status = set_apart(node, room->doc, copy->doc, agent);
out:
    weft_buffer_finish(&delta);
    if (status || result.atoms_applied == 0)
        return status;
    node_log_document(node, NODE_LOG_NOTICE, "recovery_restored", name,
                      "copy=%.*s atoms=%llu left_out=%u", (int)params->epoch.size,
                      (const char *)params->epoch.data, (unsigned long long)result.atoms_applied,
                      result.runs_invalid + result.runs_missing);
    return stage_times(node, room, &copy->times);
}

/// Returns whether the document continues with the text of an epoch, renewed once or several times.
/// The texts may still differ, since late edits are only in the copy.
static bool was_renewed(struct node *node, const struct room *room, struct weft_epoch epoch)
{
    // Not every epoch counts its renewals, so the copies also record which epoch followed them.
    return epoch_id_continues(&room->head.epoch, &epoch) ||
           doc_store_was_renewed(&(struct span){0}, &node->storage.doc_store,
                                 document_name(room->document), &epoch, &room->head.epoch);
}

/// @return WEFT_OK, even if the document had everything. Otherwise the document is unchanged:
/// WEFT_RANGE (no such copy), WEFT_INVALID (the document may already have the copy's text),
/// WEFT_CONFLICT (an author's history has two branches), WEFT_LIMIT, or another error.
enum weft_status handle_restore_copy(struct node *node, const struct request_params *params,
                                     struct room *room, uint64_t agent)
{
    struct weft_epoch epoch;
    struct copy copy;
    if (!epoch_from_hex(&epoch, params->epoch))
        return WEFT_RANGE;
    if (was_renewed(node, room, epoch))
        return WEFT_INVALID;
    enum weft_status status = request_check_share(
        node, params, LARGE_EDIT_IMPORT, memory_estimate_delta(node, room, params->body, 0));
    if (status)
        return status;
    status = read_copy(&copy, node, room, &epoch, params);
    if (status == WEFT_OK)
        status = apply_copy(node, room, params, &copy, agent);
    else if (status == WEFT_NOT_FOUND)
        status = WEFT_RANGE;
    copy_finish(&copy);
    return status;
}

void request_refuse_recovery(struct node *node, struct request_id id, enum weft_status status)
{
    const struct request_outcome *outcome = &node->requests.outcome;
    if (outcome->code) {
        request_refuse(node, id, outcome->code, outcome->problem);
        return;
    }
    switch (status) {
    case WEFT_RANGE:
        request_refuse(node, id, WIRE_NO_DOCUMENT, "no such recovery copy");
        break;
    case WEFT_INVALID:
        request_refuse_condition(
            node, id, "exists",
            outcome->problem ? outcome->problem
                             : "the document was renewed, and restoring could double its text; "
                               "read the copy, or delete the document first");
        break;
    case WEFT_CONFLICT:
        request_refuse(node, id, WIRE_AGENT_CONFLICT,
                       "the copy conflicts with edits in the document");
        break;
    case WEFT_UNSUPPORTED:
        request_refuse(node, id, WIRE_BAD_REQUEST,
                       "the body is not a delta in a format that this cluster writes");
        break;
    case WEFT_MALFORMED:
        request_refuse(node, id, WIRE_BAD_REQUEST,
                       "the body is not a valid delta, or the copy is damaged");
        break;
    case WEFT_LIMIT:
        request_refuse(node, id, WIRE_TOO_LARGE, node->requests.outcome.problem);
        break;
    case WEFT_NO_MEMORY:
        request_refuse_memory(node, id);
        break;
    default:
        request_refuse(node, id, WIRE_INTERNAL, NULL);
        break;
    }
}

// --------------------------------------------------------------------------------------- importing

/// Checks that the document is as the requester expects: in the given epoch, or never used. Only
/// somebody who names the epoch of a deletion can create it again.
static enum weft_status check_target(struct node *node, const struct room *room,
                                     const struct request_params *params)
{
    struct weft_epoch epoch = {0};
    bool has_epoch = params->epoch.size > 0;
    bool exists = weft_doc_stats(room->doc).atoms > 0;
    bool is_deleted = !exists && room->head.epoch.counter > 0;
    if (has_epoch && !epoch_from_hex(&epoch, params->epoch))
        return refuse_import(node, WIRE_BAD_REQUEST, "epoch must have 48 hex digits");
    if (is_deleted && !has_epoch)
        return refuse_import(node, WIRE_EPOCH_MISMATCH,
                             "a document of this name was deleted or erased here");
    if ((exists || is_deleted) != has_epoch || weft_epoch_compare(&epoch, &room->head.epoch) != 0)
        return refuse_import(node, WIRE_EPOCH_MISMATCH,
                             "the document has just been created, renewed or deleted; try again");
    return WEFT_OK;
}

/// Applies a delta. As with a client, what is valid stays even if the rest is refused.
/// @param times Those of operations that the document had already are ignored.
static enum weft_status apply_import(struct node *node, struct room *room, struct span delta,
                                     const struct times *times)
{
    struct weft_apply_result result = {0};
    struct times added;
    times_init(&added, &node->allocator);
    node->version.size = 0;
    enum weft_status status = weft_doc_version(&node->version, room->doc);
    if (status == WEFT_OK)
        status = times_add_since(&added, times, span_of_buffer(&node->version));
    if (status == WEFT_OK)
        status = weft_doc_apply(&result, room->doc, WEFT_APPLY_STRICT, delta.data, delta.size);
    struct refusal refusal = client_delta_refusal(status, &result);
    status = result.atoms_applied > 0 ? stage_times(node, room, &added) : WEFT_OK;
    times_finish(&added);
    if (status || !refusal.code)
        return status;
    node->requests.outcome.keeps_part = true;
    return refuse_import(node, refusal.code == WIRE_MISSING ? WIRE_INVALID_EDIT : refusal.code,
                         "some of the operations are invalid, exceed a limit, or depend on others "
                         "that this node lacks");
}

/// Returns whether the times in an import count. With a link for writing, they could hide edits
/// among old versions, and from undoing everything since some time.
static bool may_set_times(struct node *node, const struct request_params *params)
{
    return !node->guard || (params->principal && principal_signed_in(params->principal)) ||
           principal_right(node, params->principal, params->document) >= RIGHT_MANAGE;
}

enum weft_status handle_import_history(struct node *node, const struct request_params *params,
                                       struct room *room, uint64_t agent)
{
    (void)agent; // the operations keep their own
    struct span delta;
    struct times times;
    enum weft_status status = check_target(node, room, params);
    if (status)
        return status;
    if (archive_read_history(&delta, NULL, params->body) == WEFT_OK) {
        uint64_t bytes = memory_estimate_delta(node, room, delta, params->body.size - delta.size);
        status = request_check_share(node, params, LARGE_EDIT_IMPORT, bytes);
        if (status)
            return status;
        if (memory_budget_admit(node,
                                &(struct memory_work){.size = bytes, .allocated_bytes = 2 * bytes}))
            return WEFT_NO_MEMORY;
    }
    times_init(&times, &node->allocator);
    status = archive_read_history(&delta, &times, params->body);
    if (!may_set_times(node, params))
        times_clear(&times);
    if (status == WEFT_OK)
        status = check_import(node, params, room, delta);
    if (status == WEFT_OK && !params->dry_run)
        status = apply_import(node, room, delta, &times);
    times_finish(&times);
    if (status == WEFT_MALFORMED)
        return refuse_import(node, WIRE_BAD_REQUEST, "the body is not a history");
    return status;
}

// --------------------------------------------------------------------------------- removing copies

/// Deletes a part of a copy. The request is repeated until nothing is left.
void handle_remove_copy(struct node *node, struct request *request, struct room *room)
{
    struct weft_epoch copy;
    if (!epoch_from_hex(&copy, request->params.epoch)) {
        request_fail(node, request, WIRE_BAD_REQUEST, "no such epoch");
        return;
    }
    switch (recovery_remove(&request->unfinished, node, room, &copy)) {
    case WEFT_OK:
        request_await(node, request, room);
        break;
    case WEFT_NOT_FOUND:
        request_fail(node, request, WIRE_NO_DOCUMENT, "no such recovery copy");
        break;
    case WEFT_CONFLICT:
        request_fail(node, request, WIRE_AGENT_CONFLICT,
                     "the document still needs this copy; renew or delete the document first");
        break;
    default:
        request_fail(node, request, WIRE_INTERNAL, NULL);
        break;
    }
}
