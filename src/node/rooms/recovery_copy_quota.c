// SPDX-License-Identifier: MIT
// Limits the size of recovery copies, and deletes them.
#include "node/rooms/recovery_copy_quota.h"

#include <string.h>

#include "base/spans.h"
#include "codec/forks.h"
#include "node/basics/basics.h"
#include "node/basics/epoch_hex.h"
#include "node/limits.h"
#include "node/rooms/memory_budget.h"
#include "node/rooms/stage_edits.h"
#include "node/storage/doc_store.h"
#include "node/storage/journal.h"

uint64_t recovery_bytes(struct node *node)
{
    return node->store->taken(node->store, STORE_RECOVERY) + node->rooms.pending.copy_bytes +
           node->rooms.inflight.copy_bytes;
}

static void log_full(struct node *node, uint64_t taken)
{
    if (!node->rooms.recovery_full_logged) {
        node->rooms.recovery_full_logged = true;
        node_log(node, NODE_LOG_ERROR, "recovery_full", "bytes=%llu limit=%llu",
                 (unsigned long long)taken, (unsigned long long)node->limits.recovery_bytes_max);
    }
}

/// Takes space from the share of this document when the common space is used up.
static bool take_share(struct node *node, const struct room *room, uint64_t bytes)
{
    uint64_t *taken = &node->rooms.recovery_shares[room->document->hash % RECOVERY_SHARES];
    if (*taken + bytes > node->limits.recovery_bytes_max / RECOVERY_SHARES) {
        node->metrics.limit_hits++;
        return false;
    }
    *taken += bytes;
    return true;
}

bool recovery_charge(struct node *node, const struct room *room, uint64_t bytes)
{
    uint64_t taken = recovery_bytes(node);
    bytes += RECOVERY_RECORD_BYTES;
    if (taken + bytes > node->limits.recovery_bytes_max) {
        log_full(node, taken);
        if (!take_share(node, room, bytes))
            return false;
    }
    node->rooms.pending.copy_bytes += bytes;
    return true;
}

uint64_t recovery_size(const struct room *room)
{
    return memory_estimate_history(room) / 2 + room->cuts.size;
}

/// Returns whether clients have added so much to the pending batch that it takes no further copy.
static bool is_batch_full(struct node *node)
{
    return node->rooms.pending.copy_bytes >= MEMORY_SMALL_BYTES &&
           node->store->staged(node->store) > 0;
}

bool recovery_may_begin(struct node *node, const struct room *room)
{
    struct memory_work work = {.size = memory_estimate_used(room),
                               .allocated_bytes = room->memory + memory_estimate_history(room)};
    return !is_batch_full(node) && !memory_budget_admit(node, &work);
}

bool recovery_must_wait(struct node *node, struct room *room, struct span delta)
{
    struct weft_id at;
    if (is_batch_full(node) && room->doc &&
        (room->cuts.size > 0 ||
         weft_doc_check_delta(&at, room->doc, NULL, 0, delta.data, delta.size) == WEFT_CONFLICT))
        room->copy_commits = node->metrics.commits + 1;
    return node->metrics.commits < room->copy_commits;
}

void recovery_announce(struct node *node, struct span name)
{
    struct recovery_notice *notices = node->rooms.recovery_notices;
    uint32_t count = node->rooms.recovery_notice_count;
    uint64_t serial = count > 0 ? notices[count - 1].serial + 1 : 1;
    journal_mark_slot(node, name);
    // The new notice replaces one for the same document, or else the oldest if the list is full.
    uint32_t old = 0;
    while (old < count &&
           !span_equal((struct span){notices[old].name, notices[old].name_size}, name))
        old++;
    if (old == RECOVERY_NOTICES_MAX) {
        old = 0;
        notices[1].name_size = 0; // from now on it stands for all documents
    }
    if (old < count) {
        count--;
        memmove(&notices[old], &notices[old + 1], (count - old) * sizeof(*notices));
    }
    notices[count] = (struct recovery_notice){.serial = serial,
                                              .commits = node->metrics.commits,
                                              .added_ms = node->now_ms,
                                              .name_size = (uint32_t)name.size};
    memcpy(notices[count].name, name.data, name.size);
    node->rooms.recovery_notice_count = count + 1;
}

enum weft_status recovery_remove(bool *more_out, struct node *node, struct room *room,
                                 const struct weft_epoch *copy)
{
    struct doc_store_copy left_out = doc_store_left_out(&room->head.epoch);
    struct span name = document_name(room->document);
    char hex[2 * WIRE_EPOCH_SIZE + 1];
    if (weft_epoch_compare(copy, &left_out.name) == 0)
        return WEFT_CONFLICT; // without the copy, the document would look damaged
    enum weft_status status =
        doc_store_remove_recovery(more_out, &node->storage.doc_store, name, copy);
    if (status) {
        if (status != WEFT_NOT_FOUND)
            journal_fail(node);
        return status;
    }
    stage_room(node, room);
    node->rooms.recovery_full_logged = false;
    room->orphan_copy =
        (struct weft_epoch){0}; // a client's next copy starts with the document again
    epoch_hex(hex, copy);
    node_log_document(node, NODE_LOG_NOTICE, "recovery_removed", name, "copy=%s", hex);
    return WEFT_OK;
}
