// SPDX-License-Identifier: MIT
// Implements node/sync/heartbeat_digests.h.
#include "node/sync/heartbeat_digests.h"

#include <string.h>

#include "node/access/shard_map.h"
#include "node/basics/basics.h"
#include "node/rooms/checkpoint.h"
#include "node/rooms/room.h"
#include "node/storage/doc_store.h"
#include "node/storage/documents_in_memory.h"
#include "node/sync/fetch_document.h"

#define MISMATCHES_MAX 3U // differences in a row, each after a fetch, before an error is logged

bool digests_equal(const struct peer_digest *a, const struct peer_digest *b)
{
    return weft_epoch_compare(&a->epoch, &b->epoch) == 0 &&
           memcmp(a->digest.bytes, b->digest.bytes, sizeof(a->digest.bytes)) == 0;
}

static enum weft_status digest_of_room(struct room *room, struct peer_digest *item_out)
{
    item_out->document = document_name(room->document);
    item_out->epoch = room->head.epoch;
    return weft_doc_digest(&item_out->digest, room->doc);
}

enum weft_status digests_of(struct node *node, struct span name, struct peer_digest *item_out)
{
    struct document *document = documents_find(node, name);
    struct room *room = document ? document->room : NULL;
    struct doc_store_head head;
    if (room && room->doc)
        return digest_of_room(room, item_out);
    if (room && room->health == ROOM_DAMAGED)
        return WEFT_MALFORMED;
    enum weft_status status = doc_store_head(&head, &node->storage.doc_store, name);
    if (status)
        return status;
    bool fresh = document_last(document) > head.through;
    if (!fresh && head.current && head.structure_size > 0) {
        *item_out = (struct peer_digest){name, head.epoch, head.digest};
        return WEFT_OK;
    }
    if (!fresh && !head.recorded)
        return WEFT_NOT_FOUND;
    status = room_open(node, name, &room);
    if (status)
        return status;
    return digest_of_room(room, item_out);
}

enum weft_status digests_read(struct peer_digest *item_out, struct node *node, struct span name,
                              uint64_t *loaded_bytes)
{
    const struct document *document = documents_find(node, name);
    bool was_open = document && document->room;
    enum weft_status status = digests_of(node, name, item_out);
    document = documents_find(node, name);
    item_out->document = name;
    if (!was_open && document && document->room) {
        *loaded_bytes += document->room->memory;
        room_close(node, document->room);
    }
    return status;
}

// ----------------------------------------------------------------------------------------- sending

/// Returns the digest of a quiet document, if it is known without loading it.
static bool digest_to_send(struct node *node, struct span name, struct peer_digest *item_out)
{
    const struct document *document = documents_find(node, name);
    struct room *room = document ? document->room : NULL;
    struct doc_store_head head;
    if (room && room->doc) {
        return room_is_publishable(room) && node->now_ms - room->changed_ms >= DIGEST_QUIET_MS &&
               digest_of_room(room, item_out) == WEFT_OK;
    }
    if (room || doc_store_head(&head, &node->storage.doc_store, name) || !head.current ||
        head.structure_size == 0 || document_last(document) > head.through)
        return false;
    *item_out = (struct peer_digest){name, head.epoch, head.digest};
    return true;
}

/// Moves the sweep to the first name after its position.
static bool advance_sweep(void *context, struct span key, struct span value)
{
    struct digest_sweep *sweep = context;
    (void)value;
    if (key.size > sizeof(sweep->name) || span_equal(key, (struct span){sweep->name, sweep->size}))
        return true;
    memcpy(sweep->name, key.data, key.size);
    sweep->size = (uint32_t)key.size;
    sweep->moved = true;
    return false;
}

/// Returns the name of the next stored document, or an empty one before it starts over.
static struct span next_in_sweep(struct node *node)
{
    struct digest_sweep *sweep = &node->cluster.sweep;
    struct digest_sweep from = *sweep;
    sweep->moved = false;
    if (node->store->scan(node->store, STORE_DOCUMENTS, (struct span){from.name, from.size},
                          advance_sweep, sweep) ||
        !sweep->moved)
        sweep->size = 0;
    return (struct span){sweep->name, sweep->size};
}

void digests_put(struct node *node, struct pack_writer *writer)
{
    struct peer_digest items[DIGESTS_PER_HEARTBEAT];
    struct span swept = next_in_sweep(node);
    uint32_t count = swept.size > 0 && digest_to_send(node, swept, &items[0]);
    for (uint32_t i = 0; i < DIGEST_RECENT_MAX && count < DIGESTS_PER_HEARTBEAT; i++) {
        const struct document *document =
            node->storage.recent[node->cluster.recent_sent++ % DIGEST_RECENT_MAX].document;
        count += document && !span_equal(document_name(document), swept) &&
                 digest_to_send(node, document_name(document), &items[count]);
    }
    pack_array(writer, count);
    for (uint32_t i = 0; i < count; i++)
        peer_put_digest(writer, &items[i]);
}

// --------------------------------------------------------------------------------------- comparing

static bool nothing_is_missing(const struct node *node)
{
    for (uint32_t i = 0; i < node->storage.feed_count; i++) {
        const struct feed *feed = node->storage.feeds[i];
        if (feed->peer_prefix != feed->prefix || feed->prefix != feed->synced)
            return false;
    }
    return true;
}

static bool is_quiet(struct node *node, struct span name)
{
    const struct document *document = documents_find(node, name);
    const struct room *room = document ? document->room : NULL;
    return !room ||
           (room_is_publishable(room) && node->now_ms - room->changed_ms >= DIGEST_QUIET_MS);
}

void digests_check(struct node *node, struct member *member, struct peer_list digests)
{
    struct peer_digest item;
    if (!nothing_is_missing(node))
        return;
    while (peer_next_digest(&item, &digests)) {
        struct peer_digest own;
        // Other documents have been handed over, or their holder sends them if there is space.
        if (!is_quiet(node, item.document) || !shard_map_serves(node, item.document))
            continue;
        enum weft_status status = digests_of(node, item.document, &own);
        struct document *document = documents_find(node, item.document);
        if (status == WEFT_OK && digests_equal(&own, &item)) {
            node->metrics.digests_equal++;
            if (document && document->room)
                document->room->digest_mismatches = 0;
        } else if (status == WEFT_OK || status == WEFT_NOT_FOUND) {
            // If the list is full, a later heartbeat adds it.
            (void)fetch_add(node, FETCH_DIGEST, member->incarnation, item.document, &item.digest);
        }
    }
}

void digests_fetched(struct node *node, struct span name, const struct weft_digest *digest)
{
    struct document *document = documents_find(node, name);
    struct room *room = document ? document->room : NULL;
    struct weft_digest own;
    if (!room || !room->doc || weft_doc_digest(&own, room->doc))
        return;
    if (memcmp(own.bytes, digest->bytes, sizeof(own.bytes)) == 0) {
        node->metrics.digests_behind++;
        room->digest_mismatches = 0;
        node_log_document(node, NODE_LOG_WARNING, "digest_healed", name, NULL);
        return;
    }
    // Either the other node lacks something and fetches it from here, or an agent id has two
    // histories. For the former it must hear our digest. After eviction, only a snapshot has that.
    documents_remember(node, document);
    checkpoint_room(node, room, true);
    if (++room->digest_mismatches >= MISMATCHES_MAX) {
        room->digest_mismatches = 0;
        node->metrics.digests_diverged++;
        node_log_document(node, NODE_LOG_ERROR, "digest_diverged", name, NULL);
    }
}
