// SPDX-License-Identifier: MIT
// Implements node/sync/fork_search.h.
#include "node/sync/fork_search.h"

#include <string.h>

#include <xxhash.h>

#include "base/spans.h"
#include "codec/forks.h"
#include "codec/version_vector.h"
#include "node/basics/basics.h"
#include "node/rooms/heal_equivocation.h"

#define PAGE_AGENTS 4096U // in one request; the response has 48 bytes for each

static uint32_t search_count(const struct fetch *fetch)
{
    return (uint32_t)(fetch->forks.size / sizeof(struct fork_search));
}

static struct fork_search *search_at(const struct fetch *fetch, uint32_t i)
{
    return (struct fork_search *)(void *)fetch->forks.data + i;
}

// ------------------------------------------------------------------------------------------ asking

struct page {
    struct weft_buffer entries;
    uint64_t after;
    uint64_t last;
    uint32_t count;
    enum weft_status status;
};

static bool add_entry(void *context, uint64_t agent, uint64_t next)
{
    struct page *page = context;
    if (agent <= page->after || (agent & WEFT_AGENT_RESERVED_BIT))
        return true; // reserved ids are hashes of their content
    if (page->count == PAGE_AGENTS)
        return false;
    page->status = version_put(&page->entries, (struct version_entry){agent, next});
    page->last = agent;
    page->count++;
    return page->status == WEFT_OK;
}

/// Reads the next agents of the document, each with the number of its atoms.
static enum weft_status read_page(struct node *node, const struct fetch *fetch,
                                  const struct room *room, struct page *page)
{
    page->after = fetch->after;
    node->version.size = 0;
    enum weft_status status = weft_doc_version(&node->version, room->doc);
    if (status == WEFT_OK)
        status = weft_version_visit(node->version.data, node->version.size, add_entry, page);
    if (status)
        return status;
    return page->status;
}

/// Reads the agents that differ, each with a position halfway between the last equal and the first
/// different one.
static enum weft_status read_middles(const struct fetch *fetch, struct page *page)
{
    for (uint32_t i = 0; i < search_count(fetch) && page->status == WEFT_OK; i++) {
        const struct fork_search *search = search_at(fetch, i);
        if (search->middle > 0) {
            page->status =
                version_put(&page->entries, (struct version_entry){search->agent, search->middle});
            page->count++;
        }
    }
    return page->status;
}

/// Writes the page to node->version.
static enum weft_status put_page(struct node *node, const struct page *page)
{
    node->version.size = 0;
    enum weft_status status = version_put_count(&node->version, page->count);
    if (status)
        return status;
    return weft_buffer_append(&node->version, page->entries.data, page->entries.size);
}

enum weft_status fork_search_request(struct node *node, struct fetch *fetch, struct room *room,
                                     struct peer_message *request)
{
    struct page page = {.count = 0};
    bool begins = fetch->after == 0 && fetch->forks.size == 0;
    enum weft_status status = heal_merge_cuts(node, room, (struct span){NULL, 0});
    if (status)
        return status;
    weft_buffer_init(&page.entries, &node->allocator);
    status = fetch->forks.size ? read_middles(fetch, &page) : read_page(node, fetch, room, &page);
    if (status == WEFT_OK)
        status = put_page(node, &page);
    weft_buffer_finish(&page.entries);
    if (status)
        return status;
    if (page.count == 0 && !begins && !fetch->send_cuts)
        return WEFT_NOT_FOUND;
    if (fetch->forks.size == 0) {
        // Text created by weft_doc_insert_initial() has no other agents.
        fetch->asked = page.count > 0 ? page.last : UINT64_MAX;
    }
    request->type = PEER_PULL_CHAINS;
    request->epoch = room->head.epoch;
    request->version = span_of_buffer(&node->version);
    request->cuts = span_of_buffer(&room->cuts);
    return WEFT_OK;
}

// --------------------------------------------------------------------------------------- answering

struct chains_response {
    struct room *room;
    struct pack_writer *writer; // NULL: only counting
    uint32_t count;
};

static bool put_chain(void *context, uint64_t agent, uint64_t next)
{
    struct chains_response *chains_response = context;
    uint64_t here = weft_doc_next_seq(chains_response->room->doc, agent);
    struct peer_chain item = {.agent = agent, .next = next < here ? next : here};
    if (item.next == 0 || chains_response->count == PAGE_AGENTS)
        return true;
    chains_response->count++;
    if (!chains_response->writer)
        return true;
    if (weft_doc_chain_at(item.chain, chains_response->room->doc, agent, item.next))
        item = (struct peer_chain){.agent = agent}; // says nothing
    item.keeps_each =
        weft_fork_keeps_each(chains_response->room->doc, (struct weft_id){agent, item.next - 1});
    peer_put_chain(chains_response->writer, &item);
    return true;
}

void fork_search_put(struct room *room, struct pack_writer *writer, struct span version)
{
    struct chains_response counting = {room, NULL, 0};
    struct chains_response chains_response = {room, writer, 0};
    if (!room || weft_version_visit(version.data, version.size, put_chain, &counting)) {
        pack_array(writer, 0);
        return;
    }
    pack_array(writer, counting.count);
    (void)!weft_version_visit(version.data, version.size, put_chain, &chains_response);
}

// --------------------------------------------------------------------------------------- responses

/// Finds where to compare next.
static void halve(struct fork_search *search)
{
    uint64_t width = search->high - search->low;
    search->middle = width > 1 ? search->low + width / 2 : 0;
}

/// Starts the search for the first difference in an agent's history.
static enum weft_status begin_search(struct fetch *fetch, const struct peer_chain *item)
{
    struct fork_search search = {
        .agent = item->agent, .low = 0, .high = item->next, .keeps_each = item->keeps_each};
    memcpy(search.chain, item->chain, sizeof(search.chain));
    halve(&search);
    return weft_buffer_append(&fetch->forks, &search, sizeof(search));
}

static enum weft_status narrow(struct fetch *fetch, const struct peer_chain *item, bool equal)
{
    for (uint32_t i = 0; i < search_count(fetch); i++) {
        struct fork_search *search = search_at(fetch, i);
        if (search->agent != item->agent)
            continue;
        if (item->next <= search->low || item->next >= search->high)
            return WEFT_CONFLICT; // not what was asked: the other document has changed
        if (equal) {
            search->low = item->next;
        } else {
            search->high = item->next;
            search->keeps_each = item->keeps_each;
            memcpy(search->chain, item->chain, sizeof(search->chain));
        }
        halve(search);
        return WEFT_OK;
    }
    return WEFT_CONFLICT;
}

static bool all_found(const struct fetch *fetch)
{
    for (uint32_t i = 0; i < search_count(fetch); i++)
        if (search_at(fetch, i)->middle > 0)
            return false;
    return fetch->forks.size > 0;
}

/// Adds the cut at the first atom that differs. One branch gets an heir, or each does.
static enum weft_status add_cut(struct weft_buffer *cuts, const struct fork_search *search,
                                struct room *room)
{
    uint8_t chain[32];
    bool changed = false;
    enum weft_status status = weft_doc_chain_at(chain, room->doc, search->agent, search->low + 1);
    if (status)
        return status;
    uint64_t here = weft_fork_heir(room->doc, search->agent, search->low, chain);
    uint64_t there = weft_fork_heir(room->doc, search->agent, search->low, search->chain);
    struct weft_cut cut = {search->agent, search->low, here < there ? here : there};
    if (search->keeps_each || weft_fork_keeps_each(room->doc, (struct weft_id){cut.agent, cut.seq}))
        cut.heir = WEFT_HEIR_EACH;
    return weft_cuts_add(&changed, cuts, &cut);
}

/// Cuts all forks that were found.
static enum weft_status conclude(struct node *node, struct fetch *fetch, struct room *room)
{
    struct span name = document_name(room->document);
    struct weft_buffer cuts;
    enum weft_status status = WEFT_OK;
    weft_buffer_init(&cuts, &node->allocator);
    for (uint32_t i = 0; i < search_count(fetch) && status == WEFT_OK; i++) {
        const struct fork_search *search = search_at(fetch, i);
        node_log_document(node, NODE_LOG_WARNING, "fork_found", name, "agent=%016llx seq=%llu",
                          (unsigned long long)search->agent, (unsigned long long)search->low);
        status = add_cut(&cuts, search, room);
    }
    if (status == WEFT_OK)
        status = heal_merge_cuts(node, room, span_of_buffer(&cuts));
    weft_buffer_finish(&cuts);
    fetch->forks.size = 0;
    fetch->after = status ? 0 : UINT64_MAX;
    fetch->send_cuts = status == WEFT_OK;
    return status;
}

/// Merges the cuts in a response, which also shows that the other node has those of the request.
/// Each node derives cuts for what builds on a fork, and they may name different heirs. Unless both
/// nodes get both, the text of those heirs is there twice, and no digest ever shows it.
static enum weft_status exchange_cuts(struct node *node, struct fetch *fetch, struct room *room,
                                      struct span cuts)
{
    uint64_t before = XXH3_64bits(room->cuts.data, room->cuts.size);
    enum weft_status status = cuts.size > 0 ? heal_merge_cuts(node, room, cuts) : WEFT_OK;
    fetch->send_cuts = XXH3_64bits(room->cuts.data, room->cuts.size) != before &&
                       !span_equal(span_of_buffer(&room->cuts), cuts);
    return status;
}

enum weft_status fork_search_handle_response(struct node *node, struct fetch *fetch,
                                             struct room *room, const struct peer_message *message)
{
    struct peer_list list = message->chains;
    struct peer_chain item;
    bool searching = fetch->forks.size > 0;
    enum weft_status status = WEFT_OK;
    if (weft_epoch_compare(&message->epoch, &room->head.epoch) != 0)
        return WEFT_NOT_FOUND; // the epochs differ, which is not repaired here

    fetch->after = fetch->asked;
    status = exchange_cuts(node, fetch, room, message->cuts);
    if (status == WEFT_OK && searching && list.count == 0)
        status = WEFT_CONFLICT; // it no longer has those agents; asking again would never end

    while (status == WEFT_OK && peer_next_chain(&item, &list)) {
        uint8_t chain[32];
        if (weft_doc_chain_at(chain, room->doc, item.agent, item.next)) {
            status = searching ? WEFT_CONFLICT : WEFT_OK; // it has more than was asked about
            continue;
        }
        bool equal = memcmp(chain, item.chain, sizeof(chain)) == 0;
        if (searching)
            status = narrow(fetch, &item, equal);
        else if (!equal && item.next > 0)
            status = begin_search(fetch, &item);
    }

    if (status == WEFT_OK && all_found(fetch))
        status = conclude(node, fetch, room);
    if (status) {
        fetch->forks.size = 0;
        fetch->after = 0;
    }
    return status;
}
