// SPDX-License-Identifier: MIT
// Edits the text, and ends epochs.

#include <weft/rich.h>

#include "codec/format_level.h"
#include "doc/diff/diff_words.h"
#include "doc/doc_impl.h"
#include "node/access/access_list.h"
#include "node/access/principal.h"
#include "node/access/sender_attribution.h"
#include "node/requests/request.h"
#include "node/rooms/edit_pipeline.h"
#include "node/rooms/epoch.h"
#include "node/rooms/heal_equivocation.h"
#include "node/rooms/memory_budget.h"
#include "node/rooms/node_agents.h"
#include "node/rooms/room.h"
#include "node/storage/doc_store.h"
#include "node/storage/journal.h"
#include "node/sync/access_sync.h"
#include "rich/formats/export.h"
#include "rich/merge/merge_doc.h"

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

/// Returns whether a document stays within its share, however much a body differs from its text.
static bool fits_any_difference(struct node *node, const struct request_params *params,
                                const struct weft_doc *doc)
{
    uint64_t new_size = params->body.size;
    uint64_t old_size = weft_doc_length(doc, WEFT_UTF8);
    struct edits_extent worst = {(old_size < new_size ? old_size : new_size) / 2, old_size,
                                 new_size};
    if (!request_check_share(node, params, LARGE_EDIT_TEXT, memory_estimate_edits(doc, worst)))
        return true;
    node->requests.outcome.cause = MEMORY_ADMITTED;
    return false;
}

/// Compares a document's text with a body, and checks that the edits fit into its share.
/// @param applies Whether to make these edits then, as weft_doc_replace_text() would.
static enum weft_status check_difference(struct node *node, const struct request_params *params,
                                         struct weft_doc *doc, bool applies)
{
    struct weft_buffer old;
    struct weft_buffer edits;
    weft_buffer_init(&old, &node->allocator);
    weft_buffer_init(&edits, &node->allocator);
    enum weft_status status = weft_doc_text(&old, doc);
    if (status == WEFT_OK)
        status = diff_words(&edits, span_of_buffer(&old), params->body);
    const struct diff_words_edit *all = (const void *)edits.data;
    struct edits_extent extent = {.count = edits.size / sizeof(*all)};
    for (size_t i = 0; i < extent.count; i++) {
        extent.deleted += (uint64_t)(all[i].old_end - all[i].old_start);
        extent.inserted_bytes += (uint64_t)(all[i].new_end - all[i].new_start);
    }
    if (status == WEFT_OK)
        status =
            request_check_share(node, params, LARGE_EDIT_TEXT, memory_estimate_edits(doc, extent));
    if (status == WEFT_OK && applies)
        status = doc_edit_text(doc, old.data, &edits, NULL);
    weft_buffer_finish(&edits);
    weft_buffer_finish(&old);
    return status;
}

/// Replaces a document's text with a body, unless that exceeds its share.
static enum weft_status replace_text(struct node *node, const struct request_params *params,
                                     struct weft_doc *doc, bool writes_notes)
{
    bool has_base = params->base.size > 0;
    bool is_plain = !has_base && !writes_notes && !weft_rich_may_have_key(doc, "insertion");
    if (!fits_any_difference(node, params, doc)) {
        enum weft_status status = check_difference(node, params, doc, is_plain);
        if (status || is_plain)
            return status;
    }
    if (is_plain)
        return weft_doc_replace_text(doc, params->body.data, params->body.size);

    bool is_done = false;
    enum weft_status status =
        format_replace_accepted(&is_done, doc, params->body, params->hides_suggestions);
    if (status || is_done)
        return status;
    return has_base ? merge_doc_replace_text(doc, params->body)
                    : merge_doc_correct_rich(doc, params->body);
}

static enum weft_status change_plain_text(struct node *node, const struct request_params *params,
                                          struct weft_doc *doc, uint64_t agent)
{
    enum weft_status status = weft_doc_set_agent(doc, agent);
    bool rich = false;
    if (status || (status = weft_rich_is_rich(&rich, doc)))
        return status;
    if (rich && params->plain_only) {
        node->requests.outcome.problem =
            "this document has rich text; send its JSON as application/vnd.weft.rich+json";
        return WEFT_UNSUPPORTED;
    }

    uint64_t lines = 0;
    if (!params->json && request_limits_lines(node, params)) {
        lines = export_count_document_lines(doc);
        if (request_check_lines(node, params, lines, export_count_lines(params->body)))
            return WEFT_LIMIT;
    }

    bool writes_notes = rich && lines <= EXPORT_LINES_MAX; // or it would write too many
    status = params->json ? request_apply_patch(node, params, doc)
                          : replace_text(node, params, doc, writes_notes);
    if (status)
        return status;

    return weft_doc_stats(doc).atoms > 0 ? WEFT_OK : begin_empty(doc, agent);
}

enum weft_status request_change_text(struct node *node, const struct request_params *params,
                                     struct weft_doc *doc, uint64_t agent)
{
    if (request_has_rich_body(params, doc))
        return request_put_rich(node, params, doc, agent);
    return change_plain_text(node, params, doc, agent);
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

enum weft_status request_check_created_from(struct node *node, struct span name,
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
        return request_check_created_from(node, document_name(room->document), room->doc, text);
    if (text.size == 0)
        return begin_empty(room->doc, agent);
    return weft_doc_insert_initial(room->doc, text.data, text.size);
}

enum weft_status handle_create_document(struct node *node, const struct request_params *params,
                                        struct room *room, uint64_t agent)
{
    if (request_has_rich_body(params, room->doc))
        return request_create_rich(node, params, room);
    uint64_t added_bytes = weft_doc_stats(room->doc).atoms == 0 ? params->body.size : 0;
    enum weft_status status = request_check_share(node, params, LARGE_EDIT_TEXT, added_bytes);
    return status ? status : create_text(node, room, params->body, agent);
}

// ----------------------------------------------------------------------------------- DELETE, RENEW

/// Revokes the links to a document, so that they do not open a later one with the same name. The
/// revocation comes before the deletion in this node's feed, and is in the same batch.
static enum weft_status revoke_links(struct node *node, struct span name, enum list_growth growth)
{
    static const struct span none;
    struct room *list = node->access.list;
    if (!node->guard || pattern_is_open(name))
        return WEFT_OK; // in a link, such a name is a pattern for other documents
    if (!list || !list->doc)
        return WEFT_NO_MEMORY;
    if (heal_is_cut(list, node_agents_get(node, list, none, none)))
        node_agents_rotate(node);
    uint64_t before = weft_doc_stats(list->doc).atoms;
    struct access_change change = {.verb = ACCESS_REVOKE, .pattern = name, .growth = growth};
    enum weft_status status =
        access_list_edit(node, &change, node_agents_get(node, list, none, none));
    if (status == WEFT_RANGE) {
        node->requests.outcome.problem = ACCESS_LIST_TOO_LARGE;
        return WEFT_LIMIT;
    }
    if (weft_doc_stats(list->doc).atoms == before)
        return status;
    if (status)
        journal_fail(node); // part of it was done: undo it with its batch
    edit_stage_new(node, list, EDIT_MADE_HERE, 0);
    access_sync_list_changed(node);
    return status;
}

/// Ends a document's links and its epoch.
static enum weft_status end_document(struct node *node, const struct request_params *params,
                                     struct room *room, bool erases)
{
    enum list_growth growth = erases ? LIST_GROWTH_ERASURE : LIST_GROWTH_ANY_REVOCATION;
    if (node->guard && principal_right(node, params->principal, span_of_text("*")) != RIGHT_MANAGE)
        growth = LIST_GROWTH_OWN_REVOCATION;
    struct weft_epoch next = epoch_next(node, room, erases);
    enum weft_status status = revoke_links(node, document_name(room->document), growth);
    if (status)
        return status;
    // With access control, only the credential says who somebody is.
    struct sender sender = sender_of(node, params->principal);
    struct epoch_origin origin = {.own = true, .wall_ms = node->clock->wall_ms(node->clock)};
    if (!erases)
        origin.deleted_by =
            sender.recorded ? (struct span){sender.name, sender.name_size} : params->display_name;
    return epoch_begin_at(node, room, &next, origin);
}

/// Starts the next epoch. The content moves to a recovery copy.
enum weft_status handle_delete_document(struct node *node, const struct request_params *params,
                                        struct room *room, uint64_t agent)
{
    (void)agent;
    if (!room_has_content(room))
        return WEFT_NOT_FOUND;
    struct memory_work work = {.allocated_bytes = memory_estimate_history(room)};
    if (memory_budget_admit(node, &work))
        return WEFT_NO_MEMORY;
    return end_document(node, params, room, false);
}

static bool found_copy(void *context, const struct doc_store_recovery *copy)
{
    (void)copy;
    *(bool *)context = true;
    return false;
}

/// Also accepts a deleted document, which may have recovery copies.
/// @return WEFT_NOT_FOUND if the name was never used, which is probably a typing error.
enum weft_status handle_erase_document(struct node *node, const struct request_params *params,
                                       struct room *room, uint64_t agent)
{
    (void)agent;
    bool was_used = room_has_content(room) || room->head.epoch.counter > 0;
    if (!was_used &&
        doc_store_recoveries(&node->storage.doc_store, params->document, NULL, found_copy,
                             &was_used) == WEFT_OK &&
        !was_used)
        return WEFT_NOT_FOUND;
    return end_document(node, params, room, true);
}

/// Starts the next epoch with the same content.
enum weft_status handle_renew_document(struct node *node, const struct request_params *params,
                                       struct room *room, uint64_t agent)
{
    (void)agent; // belongs to the epoch that ends
    if (weft_doc_stats(room->doc).atoms == 0)
        return WEFT_NOT_FOUND;
    if (room_is_newer(room, format_level_known()) && !params->force) {
        node->requests.outcome.code = WIRE_NEWER_FORMAT;
        node->requests.outcome.problem =
            "a newer version of weft has edited this document, and renewing would drop those "
            "edits; upgrade this node, or force it";
        return WEFT_UNSUPPORTED;
    }
    // The text is in memory once more, and in the batch and the store.
    uint64_t bytes = memory_estimate_history(room) + 3 * weft_doc_length(room->doc, WEFT_UTF8);
    if (memory_budget_admit(node, &(struct memory_work){.allocated_bytes = bytes}))
        return WEFT_NO_MEMORY;
    enum weft_status status = epoch_renew(&node->requests.outcome.left_out, node, room, room->doc);
    if (status || weft_doc_stats(room->doc).atoms > 0)
        return status;
    status = create_text(node, room, (struct span){0},
                         node_agents_get(node, room, params->display_name, (struct span){0}));
    if (status)
        journal_fail(node); // otherwise the document would be deleted
    return status;
}
