// SPDX-License-Identifier: MIT
// Implements node/rooms/heal_equivocation.h.
#include "node/rooms/heal_equivocation.h"

#include <string.h>

#include <weft/history.h>

#include <xxhash.h>

#include "codec/forks.h"
#include "node/basics/basics.h"
#include "node/basics/epoch_hex.h"
#include "node/rooms/edit_pipeline.h"
#include "node/rooms/epoch.h"
#include "node/rooms/memory_budget.h"
#include "node/rooms/node_agents.h"
#include "node/rooms/recovery_copy_quota.h"
#include "node/rooms/room.h"
#include "node/rooms/stage_edits.h"
#include "node/storage/doc_store.h"
#include "node/storage/documents_in_memory.h"
#include "node/storage/journal.h"

// ------------------------------------------------------------------------------------------ copies

/// Names a copy by the digest of its beginning, so that every branch of the document has its own.
static struct doc_store_copy copy_of(const struct room *room, const struct weft_digest *digest)
{
    struct doc_store_copy copy = {
        .name.counter = room->head.epoch.counter, .branch = true, .epoch = room->head.epoch};
    memcpy(copy.name.random, digest->bytes, sizeof(copy.name.random));
    return copy;
}

/// @param cuts Those that `doc` was rebuilt with. Restoring the copy needs to know its heirs.
static enum weft_status save_whole(struct node *node, struct room *room, struct weft_doc *doc,
                                   const struct weft_buffer *cuts,
                                   const struct doc_store_copy *copy)
{
    const struct doc_store *doc_store = &node->storage.doc_store;
    struct span name = document_name(room->document);
    uint64_t wall_ms = node->clock->wall_ms(node->clock);
    uint64_t parts = 0;
    enum weft_status status =
        doc_store_save_recovery_whole(&parts, doc_store, name, copy, doc, wall_ms);
    if (status == WEFT_OK && cuts->size > 0)
        status = doc_store_save_recovery_times(
            doc_store, name, &copy->name, &(struct times){0},
            &(struct doc_store_copy_details){.cuts = span_of_buffer(cuts)}, wall_ms);
    recovery_announce(node, name);
    node->metrics.recoveries += parts;
    stage_room(node, room);
    return status;
}

void heal_append_to_copy(struct node *node, struct room *room, const struct weft_epoch *name,
                         struct span delta)
{
    struct doc_store_copy copy = {.name = *name, .branch = true, .epoch = room->head.epoch};
    epoch_save_part(node, room, &copy, delta);
}

void heal_save_left_out(struct node *node, struct room *room, struct span delta)
{
    struct doc_store_copy copy = doc_store_left_out(&room->head.epoch);
    // The copy needs the document, because the delta may refer to it.
    if (!room->has_left_out_copy && save_whole(node, room, room->doc, &room->cuts, &copy)) {
        journal_fail(node);
        stage_room(node, room);
        return;
    }
    room->has_left_out_copy = true;
    epoch_save_part(node, room, &copy, delta);
}

uint32_t heal_save_orphan(struct node *node, struct room *room, struct client_id client,
                          struct span delta, bool is_partial)
{
    uint64_t who[] = {node->storage.incarnation, client.slot, client.generation,
                      room->document->hash};
    struct weft_digest digest;
    XXH128_canonical_t hash;
    XXH128_canonicalFromHash(&hash, XXH3_128bits(who, sizeof(who)));
    memcpy(digest.bytes, hash.digest, sizeof(digest.bytes));
    struct doc_store_copy copy = copy_of(room, &digest);
    struct span name = document_name(room->document);
    if (doc_store_has_part(&node->storage.doc_store, name, &copy, doc_store_late_part(delta)))
        return 0; // the client did not get the ack
    bool begins = is_partial && weft_epoch_compare(&room->orphan_copy, &copy.name) != 0 &&
                  !doc_store_has_part(&node->storage.doc_store, name, &copy, 0);
    if (begins && !recovery_may_begin(node, room))
        return WIRE_TOO_MANY;
    if (!recovery_charge(node, room, delta.size + (begins ? recovery_size(room) : 0)))
        return WIRE_STORAGE_FULL;
    if (begins && save_whole(node, room, room->doc, &room->cuts, &copy)) {
        journal_fail(node);
        return WIRE_INTERNAL;
    }
    room->orphan_copy = copy.name;
    heal_append_to_copy(node, room, &copy.name, delta);
    return 0;
}

struct doc_store_copy heal_branch_copy(const struct room *room, struct span delta)
{
    struct weft_digest digest;
    XXH128_canonical_t hash;
    XXH128_canonicalFromHash(&hash, XXH3_128bits(delta.data, delta.size));
    memcpy(digest.bytes, hash.digest, sizeof(digest.bytes));
    return copy_of(room, &digest);
}

void heal_save_branch(struct node *node, struct room *room, struct weft_id at, struct span delta)
{
    struct weft_cut cut = {at.agent, at.seq, 0};
    struct weft_rebuilt rebuilt;
    struct weft_doc *start = NULL; // what both branches have in common
    struct doc_store_copy copy = heal_branch_copy(room, delta);
    struct weft_buffer cuts;
    bool changed = false;
    weft_buffer_init(&cuts, &node->allocator);
    enum weft_status status = weft_cuts_add(&changed, &cuts, &cut);
    if (status == WEFT_OK)
        status = weft_doc_rebuild(&start, &rebuilt, &cuts, room->doc);
    if (status == WEFT_OK)
        status = save_whole(node, room, start ? start : room->doc, &cuts, &copy);
    weft_doc_destroy(start);
    weft_buffer_finish(&cuts);
    if (status) {
        journal_fail(node);
        stage_room(node, room);
    } else {
        heal_append_to_copy(node, room, &copy.name, delta);
    }
}

// ----------------------------------------------------------------------------------------- healing

static enum weft_status save_cuts(struct node *node, struct room *room, struct span cuts)
{
    stage_room(node, room);
    return doc_store_save_cuts(&node->storage.doc_store, document_name(room->document),
                               &room->head.epoch, cuts);
}

/// Stages a document that becomes the room's, together with its snapshot.
static enum weft_status stage(struct node *node, struct room *room, struct weft_doc *doc,
                              struct span cuts)
{
    struct span name = document_name(room->document);
    uint64_t wall_ms = node->clock->wall_ms(node->clock);
    enum weft_status status = save_cuts(node, room, cuts);
    // As in repair_corruption.c: the snapshot has the number of an entry that reaches the disk with
    // it.
    if (status == WEFT_OK)
        status = stage_outside_feed(node, room, RECORD_EPOCH, (struct span){NULL, 0});
    if (status)
        return status;
    return doc_store_save(&node->storage.doc_store, name, doc, &room->head, &room->times,
                          node->storage.journal_next - 1, wall_ms);
}

/// Gives the room another document and a new number.
static enum weft_status replace(struct node *node, struct room *room, struct weft_doc *doc)
{
    room_unload(node, room);
    enum weft_status status = room_adopt(node, room, doc);
    if (status)
        return status; // the batch fails, and then the document is loaded again
    room->document->through = room->head.through;
    room->tail_bytes = 0;
    room->renewal.epoch_before = room->head.epoch;
    room->renewal.number_before = room->number;
    room_replaced(node, room);
    room->digest_mismatches = 0;
    room_changed(node, room);
    // No feed has this state, and the document may be evicted before it is quiet.
    documents_remember(node, room->document);
    return WEFT_OK;
}

static void log_healed(struct node *node, const struct room *room,
                       const struct weft_rebuilt *rebuilt, const struct doc_store_copy *copy)
{
    struct span name = document_name(room->document);
    char hex[2 * WIRE_EPOCH_SIZE + 1] = "none";
    if (rebuilt->atoms_dropped > 0)
        epoch_hex(hex, &copy->name);
    node->metrics.forks_healed++;
    node_log_document(
        node, NODE_LOG_WARNING, "fork_healed", name, "kept_apart=%llu moved=%llu copy=%s",
        (unsigned long long)rebuilt->atoms_dropped, (unsigned long long)rebuilt->atoms_moved, hex);
}

/// Makes the rebuilt `doc` the room's document; taken. If it lacks atoms of the old one, that is
/// saved as a recovery copy.
static enum weft_status install_rebuilt(struct node *node, struct room *room,
                                        struct weft_buffer *cuts, struct weft_doc *doc,
                                        const struct weft_rebuilt *rebuilt)
{
    struct weft_digest digest = {{0}};
    enum weft_status status = weft_doc_digest(&digest, room->doc);
    struct doc_store_copy copy = copy_of(room, &digest);
    if (status == WEFT_OK && rebuilt->atoms_dropped > 0)
        status = save_whole(node, room, room->doc, &room->cuts, &copy);
    if (status == WEFT_OK)
        status = stage(node, room, doc, span_of_buffer(cuts));
    if (status) {
        weft_doc_destroy(doc);
        journal_fail(node);
        stage_room(node, room);
        return status;
    }
    log_healed(node, room, rebuilt, &copy);
    status = replace(node, room, doc);
    if (status)
        journal_fail(node);
    return status;
}

enum weft_status heal_rebuild(struct weft_doc **doc_out, struct weft_rebuilt *rebuilt_out,
                              struct node *node, struct room *room, struct weft_buffer *cuts,
                              struct weft_doc *doc)
{
    // The agent is new each time, so that nobody can have forked it already.
    bool has_receipts = weft_doc_stats(doc).payload_kinds & 1U << WEFT_RUN_RECEIPT;
    struct weft_recorder recorder = node_agents_recorder(node, document_name(room->document),
                                                         has_receipts ? node_agent(node) : 0);
    return weft_doc_rebuild_recorded(doc_out, rebuilt_out, cuts, doc,
                                     has_receipts ? &recorder : NULL);
}

static bool is_within(const struct room *room, struct weft_buffer *scratch,
                      const struct weft_buffer *cuts)
{
    scratch->size = 0;
    return weft_doc_version(scratch, room->doc) == WEFT_OK &&
           weft_cuts_check_version(cuts->data, cuts->size, scratch->data, scratch->size) == WEFT_OK;
}

/// Applies cuts to the room.
/// @param cuts All cuts of the room, including the new ones.
static enum weft_status install_cuts(struct node *node, struct room *room, struct weft_buffer *cuts,
                                     bool changed)
{
    struct weft_rebuilt rebuilt;
    struct weft_doc *doc = NULL;
    if (!changed && is_within(room, &node->version, cuts))
        return WEFT_OK;
    if (!room_on_disk(room) || room->renewal.pending || node->storage.pending->failed ||
        !journal_writable(node, NULL))
        return WEFT_BEHIND;
    // One batch gets a recovery copy of the document, and a snapshot of the rebuilt one.
    if (!memory_pressure_has_space_to_save(node, room->memory + memory_estimate_history(room) +
                                                     memory_estimate_snapshot(room) / 2))
        return WEFT_BEHIND;
    enum weft_status status = heal_rebuild(&doc, &rebuilt, node, room, cuts, room->doc);
    if (status)
        return status;
    if (doc) {
        status = install_rebuilt(node, room, cuts, doc, &rebuilt);
    } else if (save_cuts(node, room, span_of_buffer(cuts))) {
        journal_fail(node);
        status = WEFT_NO_MEMORY;
    }
    if (status == WEFT_OK) {
        struct weft_buffer before = room->cuts;
        room->cuts = *cuts;
        *cuts = before;
    }
    return status;
}

enum weft_status heal_merge_cuts(struct node *node, struct room *room, struct span new_cuts)
{
    struct weft_buffer cuts;
    bool changed = false;
    if (new_cuts.size == 0 && room->cuts.size == 0)
        return WEFT_OK;
    weft_buffer_init(&cuts, &node->allocator);
    enum weft_status status = weft_buffer_append(&cuts, room->cuts.data, room->cuts.size);
    if (status == WEFT_OK)
        status = weft_cuts_merge(&changed, &cuts, new_cuts.data, new_cuts.size);
    if (status == WEFT_OK)
        status = install_cuts(node, room, &cuts, changed);
    weft_buffer_finish(&cuts);
    return status;
}

enum weft_status heal_cut_forks(struct node *node, struct room *room, struct span delta,
                                bool may_cut)
{
    struct weft_id at;
    struct weft_buffer cuts;
    enum weft_status status = WEFT_OK;
    weft_buffer_init(&cuts, &node->allocator);
    // Each round cuts the fork of another author.
    while (status == WEFT_OK &&
           weft_doc_check_delta(&at, room->doc, NULL, 0, delta.data, delta.size) == WEFT_CONFLICT) {
        struct span name = document_name(room->document);
        struct weft_cut cut;
        bool changed = false;
        status =
            may_cut ? weft_doc_find_cut(&cut, room->doc, at, delta.data, delta.size) : WEFT_BEHIND;
        cuts.size = 0;
        if (status == WEFT_OK)
            status = weft_cuts_add(&changed, &cuts, &cut);
        if (status == WEFT_OK)
            status = heal_merge_cuts(node, room, span_of_buffer(&cuts));
        if (status == WEFT_OK) {
            node_log_document(node, NODE_LOG_WARNING, "fork_found", name, "agent=%016llx seq=%llu",
                              (unsigned long long)at.agent, (unsigned long long)at.seq);
        }
    }
    weft_buffer_finish(&cuts);
    // Comparing their chains will find the reason.
    return status && status != WEFT_BEHIND && status != WEFT_NO_MEMORY ? WEFT_CONFLICT : status;
}

/// Adds cuts for agents that refer, in a delta, to operations beyond an existing cut. Operations in
/// this document that depend on them go to a copy in the same batch, because the next start leaves
/// out everything beyond a cut.
/// @return As heal_merge_cuts(); WEFT_CONFLICT if that needs a rebuild, which is not allowed.
static enum weft_status cut_dependents(struct node *node, struct room *room, struct span delta,
                                       bool may_rebuild)
{
    struct weft_buffer cuts;
    bool changed = false;
    if (room->cuts.size == 0)
        return WEFT_OK;

    // Work on a copy, so that the room keeps its cuts if the new ones cannot be saved.
    weft_buffer_init(&cuts, &node->allocator);
    enum weft_status status = weft_buffer_append(&cuts, room->cuts.data, room->cuts.size);
    if (status == WEFT_OK)
        status = weft_cuts_follow(&changed, &cuts, delta.data, delta.size);

    bool within = status == WEFT_OK && (!changed || is_within(room, &node->version, &cuts));
    if (status == WEFT_OK && changed && within && save_cuts(node, room, span_of_buffer(&cuts))) {
        journal_fail(node);
        status = WEFT_NO_MEMORY;
    }

    if (status == WEFT_OK && changed && within) {
        struct weft_buffer before = room->cuts;
        room->cuts = cuts;
        cuts = before;
    } else if (status == WEFT_OK && changed) {
        status = may_rebuild ? install_cuts(node, room, &cuts, true) : WEFT_CONFLICT;
    }
    weft_buffer_finish(&cuts);
    return status;
}

enum weft_status heal_apply(struct node *node, struct room *room,
                            struct weft_apply_result *result_out, uint32_t *runs_cut_out,
                            struct span delta, bool may_rebuild)
{
    *runs_cut_out = 0;
    enum weft_status status = cut_dependents(node, room, delta, may_rebuild);
    if (status)
        return status;
    return weft_doc_apply_within(result_out, runs_cut_out, room->doc, &room->cuts, delta.data,
                                 delta.size);
}

bool heal_is_cut(const struct room *room, uint64_t agent)
{
    struct weft_cut cut;
    return weft_cuts_find(&cut, room->cuts.data, room->cuts.size, agent) == WEFT_OK;
}
