// SPDX-License-Identifier: MIT
// Offers documents: the recipient's side. See handover_offers.h.
#include "base/spans.h"
#include "node/access/shard_map.h"
#include "node/basics/basics.h"
#include "node/rooms/checkpoint.h"
#include "node/rooms/edit_pipeline.h"
#include "node/rooms/epoch.h"
#include "node/rooms/heal_equivocation.h"
#include "node/rooms/memory_budget.h"
#include "node/rooms/room.h"
#include "node/rooms/stage_edits.h"
#include "node/shards/contacts.h"
#include "node/shards/handover_offers.h"
#include "node/shards/held_slots.h"
#include "node/storage/doc_store.h"
#include "node/storage/documents_in_memory.h"
#include "node/storage/journal.h"
#include "node/sync/catch_up.h"
#include "node/sync/heartbeat_digests.h"
#include "node/sync/pull.h"
#include "node/sync/recovery_copy_sync.h"

// After contents from one holder, others wait this long. They would send much the same.
#define TURN_MS 300U
// A move leaves this much space, plus a share of what is stored, for the shard's own documents.
#define SPARE_BYTES (16U << 20)
#define SPARE_SHARE 32U

/// A response that waits until what it confirms is on disk.
struct offer_response {
    struct list_node link;
    struct pull_id id;
    uint64_t commits; // how many batches must have been written
    size_t size;
    uint8_t bytes[];
};

/// Returns a number that stands for the processes of this shard: this one, and its members.
static uint64_t make_roster(const struct node *node)
{
    uint64_t sum = node->storage.incarnation;
    for (uint32_t i = 0; i < node->cluster.member_count; i++)
        if (node->cluster.members[i]->state == MEMBER_CURRENT)
            sum += node->cluster.members[i]->incarnation;
    return sum;
}

// ---------------------------------------------------------------------------------------- contents

/// Stores operations of an epoch that has ended here in its recovery copy.
static bool take_late(struct node *node, struct room *room, const struct peer_message *part)
{
    if (part->delta.size == 0 ||
        doc_store_copy_covers(&node->storage.doc_store, part->document, &part->epoch, part->delta))
        return true;
    if (!journal_writable(node, NULL))
        return false;
    epoch_save_to_recovery(node, room, &part->epoch, part->delta);
    return true;
}

/// Stores the arrival times, which end a document.
static bool take_end(struct node *node, struct room *room, struct span times)
{
    size_t before = times_count(&room->times);
    if (times.size > 0 && (times_merge(&room->times, times) == WEFT_NO_MEMORY ||
                           (times_count(&room->times) != before &&
                            stage_outside_feed(node, room, RECORD_TIMES, times)))) {
        journal_fail(node);
        stage_room(node, room);
        return false;
    }
    // Otherwise pruning the journal would have to load each of the new documents again.
    if (room->head.structure_size == 0 && !node->storage.pending->failed)
        checkpoint_room(node, room, true);
    return true;
}

/// @return Whether this node has the whole part now: in the document, or in a recovery copy.
static bool take_part(struct node *node, struct room *room, const struct peer_message *part)
{
    if (weft_epoch_compare(&part->epoch, &room->head.epoch) < 0)
        return take_late(node, room, part);
    if (!epoch_adopt(node, room, &part->epoch) ||
        (part->cuts.size > 0 && heal_merge_cuts(node, room, part->cuts)))
        return false;
    if (part->delta.size == 0)
        return take_end(node, room, part->times);
    enum edit_admission admission = edit_admit_outside_feed(node, room, part->delta, true);
    if (admission == EDIT_STALLED)
        heal_save_left_out(node, room, part->delta); // it builds on another branch of a fork
    return admission != EDIT_REFUSED;
}

static bool has_space(struct node *node)
{
    struct store_space space = node->store->space(node->store);
    return journal_writable(node, NULL) &&
           space.free_bytes >= SPARE_BYTES + space.used_bytes / SPARE_SHARE;
}

/// Stores the contents in an offer.
/// @return WEFT_OK, WEFT_LIMIT (there is no space) or WEFT_BEHIND (the journal is full, or a part
/// was not accepted).
static enum weft_status take_parts(struct node *node, struct peer_list parts)
{
    // Late edits for the documents that this shard serves are stored like any others.
    bool is_getting = !slot_set_equal(node->access.map->wanted, node->access.map->served);
    struct peer_message part;
    struct span bytes;
    struct room *room;

    if (parts.count > 0 && (!journal_writable(node, NULL) || (is_getting && !has_space(node))))
        return WEFT_LIMIT;
    if (parts.count > 0 && node->storage.journal_full)
        return WEFT_BEHIND;

    while (peer_next_bytes(&bytes, &parts)) {
        if (peer_decode(&part, bytes))
            return WEFT_BEHIND;
        if (part.type == PEER_COPIES && recovery_sync_receive(node, part.entries, NULL))
            continue;
        if (part.type != PEER_PART || slot_is_shared(part.document) ||
            !shard_map_wants(node, part.document) ||
            memory_pressure_defers_peers(node, part.document) ||
            room_open(node, part.document, &room))
            return WEFT_BEHIND;

        bool is_taken = take_part(node, room, &part);
        room_update_idle(node, room);
        if (!is_taken)
            return WEFT_BEHIND;
    }
    return WEFT_OK;
}

/// Writes the list of the offered digests that differ from this node's.
/// @return Their number.
static uint32_t put_wanted(struct pack_writer *writer, struct node *node,
                           const struct peer_message *offer)
{
    static const struct weft_digest none;
    struct peer_list digests = offer->digests;
    struct weft_buffer items;
    struct peer_digest item;
    uint64_t loaded_bytes = 0;
    uint32_t count = 0;
    weft_buffer_init(&items, &node->allocator);
    struct pack_writer item_writer = pack_writer_begin(&items);
    while (peer_next_digest(&item, &digests)) {
        struct peer_digest own = {0};
        if (loaded_bytes < 2 * PULL_LOAD_BYTES) // the holder stops at half of that
            offers_digest(&own, node, item.document, offer->of_copies, &loaded_bytes);
        if (digests_equal(&own, &item) && memcmp(&own.digest, &none, sizeof(none)) != 0)
            continue;
        peer_put_digest(&item_writer, &item);
        count++;
    }
    writer->failed |= pack_writer_end(&item_writer) != WEFT_OK;
    peer_put_encoded(writer, &items, count);
    weft_buffer_finish(&items);
    return count;
}

// --------------------------------------------------------------------------------------- responses

/// Returns whether this node can confirm an offer now, and knows who else must.
static bool may_confirm(const struct node *node, const struct peer_message *offer)
{
    const struct handover *handover = &node->cluster.handover;
    const struct shard_map *map = node->access.map;
    if (!map || offer->stamp != map->stamp || offer->stamp != handover->stamp ||
        offer->recipient != node->storage.incarnation || !catch_up_is_serving(node) ||
        node->draining || node->storage.pending->failed)
        return false;
    if (node->rooms.has_locked_slots)
        return false; // the store still shows documents that are being deleted
    bool has_contents = offer->digests.count > 0 || offer->entries.count > 0;
    if (has_contents && offer->self.incarnation != handover->holder &&
        node->now_ms - handover->holder_ms < TURN_MS)
        return false;
    // A node in the map may be one that this node has yet to meet, or one that is long gone.
    bool must_meet = node->now_ms - node->started_ms < SHARD_TIMEOUT_MS ||
                     (!held_slots_is_ready(node) && !handover->accepts_loss);
    return !must_meet || contacts_find_stranger(node).size == 0;
}

/// Records the slots of a finished pass, and stages as held those that the holder held.
static void take_pass(struct node *node, const struct peer_message *offer)
{
    struct contact *contact = contacts_find(node, offer->shard);
    if (contact)
        contact->passed = slot_set_union(contact->passed, offer->passed);
    held_slots_add(node, slot_set_intersection(offer->slots, node->access.map->wanted));
    journal_reserve_begin(node);
    held_slots_stage(node);
    journal_reserve_end(node);
}

static void respond_on_disk(struct node *node, struct pull_id id, struct span bytes)
{
    struct offer_response *response = NULL;
    if (!node->storage.inflight && journal_is_empty(node)) {
        node->transport->respond_to_pull(node->transport, id, bytes);
    } else if ((response = node_alloc(node, sizeof(*response) + bytes.size))) {
        response->id = id;
        response->commits = node->metrics.commits + !journal_is_empty(node);
        response->size = bytes.size;
        memcpy(response->bytes, bytes.data, bytes.size);
        list_append(&node->cluster.handover.responses, &response->link);
    } else {
        node->transport->respond_to_pull(node->transport, id, (struct span){0});
    }
}

static void refuse(struct node *node, struct pull_id id, enum weft_status status)
{
    struct pack_writer writer = node_begin_message(
        node, &(struct peer_message){.type = PEER_OFFERED,
                                     .response = PEER_STATUS_LATER,
                                     .flags = status == WEFT_LIMIT ? PEER_READ_ONLY : 0U});
    pack_array(&writer, 0);
    if (pack_writer_end(&writer))
        node->message.size = 0; // an empty response is malformed, so the holder tries again
    node->transport->respond_to_pull(node->transport, id, span_of_buffer(&node->message));
}

void offers_serve(struct node *node, struct pull_id id, const struct peer_message *offer)
{
    struct handover *handover = &node->cluster.handover;
    struct weft_buffer response;
    node->metrics.pulls_served++;
    enum weft_status status =
        may_confirm(node, offer) ? take_parts(node, offer->entries) : WEFT_BEHIND;
    if (status == WEFT_OK && !slot_set_is_empty(offer->passed))
        take_pass(node, offer);
    if (status || handover->is_due) {
        refuse(node, id, status);
        return;
    }
    weft_buffer_init(&response, &node->allocator);
    struct pack_writer writer = pack_writer_begin(&response);
    peer_begin(&writer, &(struct peer_message){.type = PEER_OFFERED, .roster = make_roster(node)});
    if (put_wanted(&writer, node, offer) + offer->entries.count > 0) {
        handover->holder = offer->self.incarnation;
        handover->holder_ms = node->now_ms;
    }
    if (pack_writer_end(&writer))
        refuse(node, id, WEFT_NO_MEMORY);
    else
        respond_on_disk(node, id, span_of_buffer(&response));
    weft_buffer_finish(&response);
}

void offers_respond(struct node *node, enum weft_status status, bool may_send)
{
    struct list *responses = &node->cluster.handover.responses;
    while (!list_is_empty(responses)) {
        struct offer_response *response = LIST_ITEM(responses->first, struct offer_response, link);
        if (status == WEFT_OK && response->commits > node->metrics.commits)
            break;
        list_remove(responses, &response->link);
        if (may_send && status)
            refuse(node, response->id, status);
        else if (may_send)
            node->transport->respond_to_pull(node->transport, response->id,
                                             (struct span){response->bytes, response->size});
        node_free(node, response, sizeof(*response) + response->size);
    }
}
