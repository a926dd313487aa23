// SPDX-License-Identifier: MIT
// The documents that a node keeps in memory, by name.
#include "node/storage/documents_in_memory.h"

#include <assert.h>
#include <string.h>

#include <xxhash.h>

#include "base/memory.h"
#include "node/basics/idmap.h"

#define TAIL_CAPACITY_MIN 3U // journal numbers; they fill the smallest place in a slab

uint64_t documents_hash(const struct node *node, struct span name)
{
    return XXH3_64bits_withSeed(name.data, name.size, node->storage.hash_seed);
}

static size_t size_of(const struct document *document)
{
    return sizeof(*document) + document->name_size;
}

struct document *documents_find(struct node *node, struct span name)
{
    struct document *document = idmap_find(&node->storage.documents, documents_hash(node, name));
    while (document && !span_equal(document_name(document), name))
        document = document->chain;
    return document;
}

struct document *documents_get(struct node *node, struct span name)
{
    struct document *document = documents_find(node, name);
    if (document)
        return document;
    node->storage.documents_created++;
    document = memory_alloc(&node->long_lived, sizeof(*document) + name.size);
    if (!document)
        return NULL;
    memset(document, 0, sizeof(*document));
    document->hash = documents_hash(node, name);
    document->through = UINT64_MAX;
    document->name_size = (uint32_t)name.size;
    memcpy(document->name, name.data, name.size);
    document->chain = idmap_find(&node->storage.documents, document->hash);
    if (idmap_set(&node->storage.documents, document->hash, document)) {
        memory_free(&node->long_lived, document, size_of(document));
        return NULL;
    }
    return document;
}

static void unlink_document(struct node *node, struct document *document)
{
    struct document *first = idmap_find(&node->storage.documents, document->hash);
    if (first != document) {
        while (first->chain != document)
            first = first->chain;
        first->chain = document->chain;
    } else if (document->chain) {
        // The key exists already, so this needs no memory and cannot fail.
        enum weft_status status =
            idmap_set(&node->storage.documents, document->hash, document->chain);
        assert(status == WEFT_OK);
    } else {
        idmap_remove(&node->storage.documents, document->hash);
    }
}

static void free_document(struct node *node, struct document *document)
{
    memory_free(&node->long_lived, document->tail,
                document->tail_capacity * sizeof(*document->tail));
    memory_free(&node->long_lived, document, size_of(document));
}

void documents_free_if_unused(struct node *node, struct document *document)
{
    if (document->room || document->tail_count > 0)
        return;
    for (uint32_t i = 0; i < DIGEST_RECENT_MAX; i++)
        if (node->storage.recent[i].document == document)
            node->storage.recent[i].document = NULL;
    unlink_document(node, document);
    free_document(node, document);
}

void documents_remember(struct node *node, struct document *document)
{
    for (uint32_t i = 0; i < DIGEST_RECENT_MAX; i++)
        if (node->storage.recent[i].document == document)
            return;
    node->storage.recent[node->storage.recent_at++ % DIGEST_RECENT_MAX] =
        (struct recent){document->hash, document};
}

void documents_finish(struct node *node)
{
    for (uint32_t i = 0; i < node->storage.documents.capacity; i++) {
        struct document *document = node->storage.documents.slots[i].value;
        while (document) {
            struct document *next = document->chain;
            free_document(node, document);
            document = next;
        }
    }
    idmap_finish(&node->storage.documents);
}

// ----------------------------------------------------------------------------------- entry numbers

enum weft_status document_reserve(struct node *node, struct document *document)
{
    if (document->tail_first + document->tail_count < document->tail_capacity)
        return WEFT_OK;
    if (document->tail_first > document->tail_count) {
        memmove(document->tail, document_numbers(document),
                document->tail_count * sizeof(*document->tail));
        document->tail_first = 0;
        return WEFT_OK;
    }
    void *tail = document->tail;
    if (!memory_grow(&node->long_lived, &tail, &document->tail_capacity,
                     document->tail_capacity > 0 ? document->tail_capacity + UINT64_C(1)
                                                 : TAIL_CAPACITY_MIN,
                     sizeof(*document->tail)))
        return WEFT_NO_MEMORY;
    document->tail = tail;
    return WEFT_OK;
}

void document_push(struct document *document, uint64_t number)
{
    assert(document->tail_first + document->tail_count < document->tail_capacity);
    assert(number > document_last(document));
    document->tail[document->tail_first + document->tail_count++] = number;
}

void document_pop(struct document *document, uint64_t number)
{
    while (document->tail_count > 0 && document_last(document) >= number)
        document->tail_count--;
}

void document_shift(struct document *document, uint64_t number)
{
    while (document->tail_count > 0 && document_numbers(document)[0] < number) {
        document->tail_first++;
        document->tail_count--;
    }
    if (document->tail_count == 0)
        document->tail_first = 0;
}

uint32_t document_count_through(const struct document *document, uint64_t number)
{
    uint32_t low = 0;
    uint32_t high = document->tail_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (document_numbers(document)[middle] <= number)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

uint64_t documents_estimate_tail(struct node *node, const struct document *document,
                                 uint64_t through)
{
    struct span entry;
    if (document_last(document) <= through)
        return 0;
    // Reading all entries would take too long, so the one in the middle stands for them.
    uint32_t first = document_count_through(document, through);
    uint32_t count = document->tail_count - first;
    struct record_key key = record_key_u64(document_numbers(document)[first + count / 2]);
    if (node->store->get(node->store, &entry, STORE_JOURNAL, record_key_span(&key)))
        return 0;
    return (uint64_t)count * entry.size;
}
