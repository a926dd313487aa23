// SPDX-License-Identifier: MIT
// Stages journal entries. journal_batch.c commits them.
#include "node/storage/journal.h"

#include <assert.h>
#include <string.h>

#include "node/basics/basics.h"
#include "node/basics/idmap.h"
#include "node/basics/queue.h"
#include "node/storage/documents.h"
#include "node/storage/feeds.h"

void journal_init(struct node *node)
{
    for (int i = 0; i < 2; i++)
        weft_buffer_init(&node->storage.batches[i].own_entries, &node->allocator);
    node->storage.pending = &node->storage.batches[0];
    queue_init(&node->storage.gather, &node->allocator);
    queue_init(&node->storage.deferred, &node->allocator);
    queue_init(&node->storage.working, &node->allocator);
    node->storage.doc_store =
        (struct doc_store){.store = node->store, .allocator = node->allocator};
    idmap_init(&node->storage.documents, &node->allocator);
    idmap_init(&node->storage.feed_index, &node->allocator);
    node->storage.hash_seed = node_random(node);
    node->storage.journal_next = 1;
    node->storage.journal_low = 1;
}

void journal_finish(struct node *node)
{
    for (int i = 0; i < 2; i++) {
        struct batch *batch = &node->storage.batches[i];
        node_free(node, batch->feeds, batch->feed_capacity * sizeof(*batch->feeds));
        node_free(node, batch->pruned, batch->pruned_capacity * sizeof(struct document *));
        weft_buffer_finish(&batch->own_entries);
    }
    queue_finish(&node->storage.gather);
    queue_finish(&node->storage.deferred);
    queue_finish(&node->storage.working);
}

bool journal_writable(const struct node *node, uint32_t *code_out)
{
    enum store_health health = node->store->health(node->store);
    if (health != STORE_WRITABLE && code_out)
        *code_out = health == STORE_FULL ? WIRE_STORAGE_FULL : WIRE_INTERNAL;
    return health == STORE_WRITABLE;
}

bool journal_accepts(const struct node *node)
{
    return node->opened && !node->storage.inflight;
}

size_t journal_waiting_bytes(const struct node *node)
{
    return node->storage.gather.items.size + node->storage.body_bytes;
}

void journal_note_body(struct node *node, size_t added, size_t removed)
{
    node->storage.body_bytes += added - removed;
}

enum weft_status journal_gather(struct node *node, const struct queue_item *item, struct span bytes)
{
    return queue_push(&node->storage.gather, item, bytes);
}

enum weft_status journal_defer(struct node *node, const struct queue_item *item, struct span bytes)
{
    return bytes.size > 0 && node->storage.deferred.items.size + bytes.size > DEFERRED_BYTES_MAX
               ? WEFT_LIMIT
               : queue_push(&node->storage.deferred, item, bytes);
}

void journal_filter_deferred(struct node *node,
                             bool (*retain)(void *node, const struct queue_item *item))
{
    queue_filter(&node->storage.deferred, node, retain);
}

const struct queue *journal_take_queue(struct node *node, bool gathered)
{
    struct queue *queue = gathered ? &node->storage.gather : &node->storage.deferred;
    struct queue empty = node->storage.working;
    node->storage.working = *queue; // items that must wait again are added to the empty queue
    *queue = empty;
    return &node->storage.working;
}

void journal_end_queue(struct node *node)
{
    queue_clear(&node->storage.working);
}

uint64_t journal_synced(const struct node *node)
{
    return (node->storage.inflight && node->storage.inflight->entries
                ? node->storage.inflight->first_number
            : node->storage.pending->entries ? node->storage.pending->first_number
                                             : node->storage.journal_next) -
           1;
}

enum weft_status journal_put_meta(struct node *node, const char *key, uint64_t value)
{
    node->scratch.size = 0;
    enum weft_status status = record_u64_encode(&node->scratch, value);
    return status ? status
                  : node->store->put(node->store, STORE_META, span_of_text(key),
                                     span_of_buffer(&node->scratch));
}

// ----------------------------------------------------------------------------------------- staging

enum weft_status journal_put(struct node *node, struct document *document, struct span value,
                             uint64_t *number_out)
{
    struct batch *batch = node->storage.pending;
    struct record_key key = record_key_u64(node->storage.journal_next);
    if (document_reserve(node, document))
        return WEFT_NO_MEMORY;
    if (batch->entries == 0)
        batch->first_number = node->storage.journal_next;
    if (node->store->put(node->store, STORE_JOURNAL, record_key_span(&key), value))
        batch->failed = true; // the store has lost the batch, and its commit will report that
    document_push(document, node->storage.journal_next);
    document->emptied = false;
    node->storage.journal_bytes += value.size;
    node->storage.journal_entries++;
    batch->bytes += value.size;
    batch->entries++;
    *number_out = node->storage.journal_next++;
    return WEFT_OK;
}

enum weft_status journal_put_own(struct node *node, struct document *document, struct span value,
                                 uint64_t *number_out)
{
    struct batch *batch = node->storage.pending;
    struct weft_buffer *own_entries = &batch->own_entries;
    struct feed *own = feeds_own(node);
    uint32_t size = (uint32_t)value.size;
    bool sent = own_entries->size < OWN_ENTRIES_BYTES_RETAINED; // the other nodes pull the rest
    if ((sent && weft_buffer_reserve(own_entries, sizeof(size) + size)) ||
        journal_put(node, document, value, number_out))
        return WEFT_NO_MEMORY;
    if (sent) {
        memcpy(own_entries->data + own_entries->size, &size, sizeof(size));
        memcpy(own_entries->data + own_entries->size + sizeof(size), value.data, size);
        own_entries->size += sizeof(size) + size;
    }
    feeds_advance(node, own, *number_out);
    batch->own_sequence = own->prefix;
    return WEFT_OK;
}

void journal_fail(struct node *node)
{
    node->storage.pending->failed = true;
}

void journal_erase(struct node *node)
{
    node->storage.journal_erase = node->storage.journal_next;
}

void journal_pruned(struct node *node, uint64_t low, uint64_t bytes, uint32_t entries)
{
    struct storage *storage = &node->storage;
    storage->journal_low = low;
    storage->journal_bytes -= bytes < storage->journal_bytes ? bytes : storage->journal_bytes;
    storage->journal_entries -= entries;
    storage->pending->pruned_bytes += bytes;
    storage->pending->pruned_entries += entries;
    feeds_shift(node, low);
}

enum weft_status journal_list_pruned(struct node *node, struct document *document)
{
    struct batch *batch = node->storage.pending;
    bool *listed = &document->pruned[batch - node->storage.batches];
    if (*listed)
        return WEFT_OK;
    enum weft_status status = node_grow(node, &batch->pruned, &batch->pruned_capacity,
                                        batch->pruned_count, sizeof(struct document *));
    if (status == WEFT_OK) {
        batch->pruned[batch->pruned_count++] = document;
        *listed = true;
    }
    return status;
}
