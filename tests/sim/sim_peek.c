// SPDX-License-Identifier: MIT
// Implements sim_peek.h.
#include "sim_peek.h"

#include "node/requests/request.h"
#include "node/rooms/epoch.h"
#include "node/sync/fetch_document.h"

bool sim_peek_creation(struct weft_epoch *epoch_out, struct node *node, struct request_id id)
{
    const struct request *request = request_find(node, id);
    if (request == NULL || !request->created)
        return false;
    *epoch_out = request->epoch;
    return true;
}

bool sim_peek_epoch(struct weft_epoch *epoch_out, struct node *node, struct span name)
{
    return epoch_find(epoch_out, node, name) == WEFT_OK;
}

static bool are_counters_in_order(const struct subscription *subscription)
{
    return subscription->replicated <= subscription->durable &&
           subscription->durable <= subscription->applied &&
           subscription->applied <= subscription->accepted &&
           subscription->accepted <= subscription->numbered;
}

static bool is_in_progress(const struct node *node, uint64_t ticket)
{
    for (uint32_t i = 0; i < PULLS_MAX; i++)
        if (node->cluster.pulls[i].ticket == ticket && node->cluster.pulls[i].kind == PULL_FETCH)
            return true;
    return false;
}

const char *sim_peek_broken_invariant(const struct node *node)
{
    for (uint32_t slot = node->clients.ready.first; slot != NO_SLOT;
         slot = node->clients.table[slot].next) {
        const struct subscription *subscription = node->clients.table[slot].subscriptions;
        for (; subscription; subscription = subscription->client_next)
            if (!are_counters_in_order(subscription))
                return "replicated <= durable <= applied <= accepted <= numbered";
    }

    for (uint32_t i = 0; i < node->storage.feed_count; i++) {
        const struct feed *feed = node->storage.feeds[i];
        if (feed->synced > feed->prefix || feed->first > feed->prefix)
            return "a feed has synced <= prefix, and first <= prefix";
    }

    for (const struct fetch *fetch = fetch_of(node->cluster.fetches.first); fetch;
         fetch = fetch_of(fetch->link.next))
        if (fetch->ticket != 0 && !is_in_progress(node, fetch->ticket))
            return "the ticket of a fetch belongs to a pull in progress";
    return NULL;
}

struct recount {
    uint64_t entries;
    uint64_t bytes;
};

static bool count_entry(void *context, struct span key, struct span value)
{
    struct recount *recount = context;
    (void)key;
    recount->entries++;
    recount->bytes += value.size;
    return true;
}

bool sim_peek_journal_is_counted(struct node *node, bool may_be_damaged)
{
    const struct storage *storage = &node->storage;
    struct recount recount = {};
    if (storage->inflight || node->store->staged(node->store) > 0)
        return true;
    struct record_key low = record_key_u64(storage->journal_low);
    enum weft_status status =
        node->store->scan(node->store, STORE_JOURNAL, record_key_span(&low), count_entry, &recount);
    node->store->release(node->store);
    // Nobody knows the size of a damaged entry, so pruning one leaves the bytes too high.
    return status == WEFT_OK && recount.entries == storage->journal_entries &&
           (recount.bytes == storage->journal_bytes ||
            (may_be_damaged && recount.bytes < storage->journal_bytes));
}
