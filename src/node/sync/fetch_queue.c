// SPDX-License-Identifier: MIT
// The list of documents that this node has to fetch. fetch_document.c works through it.
#include "node/sync/fetch_document.h"

#include <assert.h>
#include <string.h>

#include "node/basics/basics.h"
#include "node/members/members.h"
#include "node/storage/documents_in_memory.h"
#include "node/sync/pull.h"

void fetch_init_all(struct node *node)
{
    idmap_init(&node->cluster.fetch_index, &node->allocator);
}

/// @param copy NULL, unless it is a FETCH_ONE_COPY.
static bool is_queued(struct node *node, enum fetch_reason reason, uint64_t incarnation,
                      struct span name, const struct weft_epoch *copy)
{
    const struct fetch *other = idmap_find(&node->cluster.fetch_index, documents_hash(node, name));
    for (; other; other = other->chain)
        if (other->reason == reason && other->incarnation == incarnation &&
            span_equal(fetch_name(other), name) &&
            (!copy || weft_epoch_compare(copy, &other->copy) == 0))
            return true;
    return false;
}

/// @return NULL if there is no space.
static struct fetch *enqueue(struct node *node, enum fetch_reason reason, uint64_t incarnation,
                             struct span name)
{
    uint64_t hash = documents_hash(node, name);
    struct fetch *first = idmap_find(&node->cluster.fetch_index, hash);
    if (node->cluster.fetch_count >= FETCHES_WAITING_MAX) {
        node->metrics.limit_hits++;
        return NULL;
    }
    struct fetch *fetch = node_alloc(node, sizeof(*fetch) + name.size);
    if (!fetch)
        return NULL;
    if (!first && idmap_set(&node->cluster.fetch_index, hash, fetch)) {
        node_free(node, fetch, sizeof(*fetch) + name.size);
        return NULL;
    }
    if (first) {
        fetch->chain = first->chain;
        first->chain = fetch;
    }
    fetch->hash = hash;
    fetch->reason = reason;
    fetch->incarnation = incarnation;
    fetch->requested_ms = node->now_ms;
    weft_buffer_init(&fetch->forks, &node->allocator);
    weft_buffer_init(&fetch->cursor, &node->allocator);
    fetch->name_size = (uint32_t)name.size;
    memcpy(fetch->name, name.data, name.size);
    list_append(&node->cluster.fetches, &fetch->link);
    node->cluster.fetch_count++;
    pull_soon(node);
    return fetch;
}

enum fetch_outcome fetch_add(struct node *node, enum fetch_reason reason, uint64_t incarnation,
                             struct span name, const struct weft_digest *digest)
{
    if (is_queued(node, reason, incarnation, name, NULL))
        return FETCH_THERE;
    struct fetch *fetch = enqueue(node, reason, incarnation, name);
    if (fetch && digest)
        fetch->digest = *digest;
    return fetch ? FETCH_ADDED : FETCH_FULL;
}

bool fetch_copy(struct node *node, struct span name, const struct weft_epoch *copy)
{
    struct record_key first = record_key_recovery(name, copy, 0);
    for (uint32_t i = 0; i < node->cluster.member_count; i++) {
        const struct member *member = node->cluster.members[i];
        if (!members_is_running(member) ||
            is_queued(node, FETCH_ONE_COPY, member->incarnation, name, copy))
            continue;
        struct fetch *fetch = enqueue(node, FETCH_ONE_COPY, member->incarnation, name);
        if (!fetch)
            return false;
        fetch->copy = *copy;
        if (weft_buffer_append(&fetch->cursor, first.bytes, first.size)) {
            fetch_remove(node, fetch);
            return false;
        }
    }
    return true;
}

bool fetch_awaits_copy(struct node *node, struct span name, const struct weft_epoch *copy)
{
    for (uint32_t i = 0; i < node->cluster.member_count; i++) {
        const struct member *member = node->cluster.members[i];
        if (members_is_running(member) &&
            is_queued(node, FETCH_ONE_COPY, member->incarnation, name, copy))
            return true;
    }
    return false;
}

static void unindex(struct node *node, const struct fetch *fetch)
{
    struct idmap *index = &node->cluster.fetch_index;
    struct fetch *before = idmap_find(index, fetch->hash);
    if (before != fetch) {
        while (before->chain != fetch)
            before = before->chain;
        before->chain = fetch->chain;
        return;
    }
    idmap_remove(index, fetch->hash);
    if (fetch->chain) {
        enum weft_status status = idmap_set(index, fetch->hash, fetch->chain);
        assert(status == WEFT_OK); // a slot has just become free
    }
}

void fetch_remove(struct node *node, struct fetch *fetch)
{
    assert(node->cluster.fetch_count > 0);
    unindex(node, fetch);
    list_remove(&node->cluster.fetches, &fetch->link);
    node->cluster.fetch_count--;
    weft_doc_destroy(fetch->doc);
    weft_buffer_finish(&fetch->forks);
    weft_buffer_finish(&fetch->cursor);
    node_free(node, fetch, sizeof(*fetch) + fetch->name_size);
}

void fetch_cancel(struct node *node, uint64_t incarnation)
{
    for (struct fetch *fetch = fetch_of(node->cluster.fetches.first), *next; fetch; fetch = next) {
        next = fetch_of(fetch->link.next);
        if (fetch->reason == FETCH_COMPARE && fetch->incarnation == incarnation)
            fetch_remove(node, fetch);
    }
}

bool fetch_searches_forks(const struct node *node, uint64_t incarnation, bool has_found)
{
    for (const struct fetch *fetch = fetch_of(node->cluster.fetches.first); fetch;
         fetch = fetch_of(fetch->link.next))
        if (fetch->reason == FETCH_CHAINS && fetch->incarnation == incarnation &&
            (!has_found || fetch->forks.size > 0))
            return true;
    return false;
}

void fetch_finish_all(struct node *node)
{
    while (!list_is_empty(&node->cluster.fetches))
        fetch_remove(node, fetch_of(node->cluster.fetches.first));
    idmap_finish(&node->cluster.fetch_index);
}

void fetch_behind(struct node *node, struct span name)
{
    // If the list is full, it is added when the client asks again.
    (void)fetch_add(node, FETCH_BEHIND, 0, name, NULL);
}

void fetch_damaged(struct node *node, struct room *room)
{
    (void)fetch_add(node, FETCH_DAMAGED, 0, document_name(room->document), NULL);
}
