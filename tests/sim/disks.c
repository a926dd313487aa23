// SPDX-License-Identifier: MIT
// Implements disks.h.
#include "disks.h"

#include <stdlib.h>

#include "base/spans.h"
#include "codec/forks.h"
#include "node/storage/doc_store.h"

#include "cluster.h"
#include "sim_disk.h"
#include "sim_node.h"

#define RECENT_ENTRIES 24 // of a journal; they are searched first, because that is cheap

struct search {
    struct doc_store doc_store;
    struct span name;
    struct span wanted;     // the marker as UTF-8
    struct weft_doc *empty; // lacks everything, so all text of a delta is unlike it
    bool is_found;
};

static void search_text(void *context, struct weft_id id, const uint8_t *text, size_t size)
{
    struct search *search = context;
    (void)id;
    for (size_t at = 0; at < size && !search->is_found; at++)
        search->is_found = span_begins((struct span){text + at, size - at}, search->wanted);
}

static bool search_delta(struct search *search, struct span delta)
{
    (void)!weft_doc_visit_unlike(search->empty, delta.data, delta.size, search_text, search);
    return !search->is_found;
}

static bool search_entry(void *context, uint64_t number, const struct record_entry *entry,
                         struct span value)
{
    struct search *search = context;
    (void)number;
    (void)value;
    return entry == NULL || entry->kind != RECORD_DELTA ||
           !span_equal(entry->document, search->name) || search_delta(search, entry->delta);
}

static bool search_span(void *context, const struct weft_span *span)
{
    search_text(context, span->id, span->text, span->text_size);
    return true;
}

static bool search_part(void *context, struct span key, struct span value)
{
    struct search *search = context;
    struct record_recovery record;
    return span_begins(key, search->name) &&
           (value.data == NULL || record_recovery_decode(&record, value) != WEFT_OK ||
            search_delta(search, record.delta));
}

/// @param everywhere Whether to search more than the end of the journal.
static bool has_marker(struct search *search, struct sim_node *node, bool everywhere)
{
    struct store *store = search->doc_store.store = sim_disk_port(node->disk);
    struct doc_store_head head;
    struct weft_doc *doc;
    struct span key;
    uint64_t last = 0;
    search->is_found = false;
    if (!everywhere && store->last(store, &key, STORE_JOURNAL) == WEFT_OK)
        record_key_u64_decode(&last, key);
    (void)!doc_store_journal(&search->doc_store, last > RECENT_ENTRIES ? last - RECENT_ENTRIES : 0,
                             search_entry, search);
    if (everywhere && !search->is_found &&
        doc_store_load(&doc, &head, &search->doc_store, search->name, NULL, 0, NULL) == WEFT_OK) {
        weft_doc_visit_spans(doc, search_span, search);
        weft_doc_destroy(doc);
    }
    if (everywhere && !search->is_found)
        (void)store->scan(store, STORE_RECOVERY, search->name, search_part, search);
    store->release(store);
    return search->is_found;
}

static bool was_lost(const struct ledger *ledger, uint32_t slot, uint64_t since_us)
{
    for (uint32_t i = 0; i < ledger->loss_count; i++)
        if (ledger->losses[i].store == slot && ledger->losses[i].at_us >= since_us)
            return true;
    return false;
}

void disks_check_ack(struct cluster *cluster, uint32_t slot, uint32_t marker, uint32_t level)
{
    const struct marker *inserted = &cluster->ledger.markers[marker];
    struct search search = {.name = cluster_document_name(inserted->document)};
    struct weft_buffer text;
    bool counts[SIM_NODES_MAX] = {false};
    uint32_t count = 0;
    uint32_t holders = ledger_count_holders(&cluster->ledger, &inserted->insert);
    level = holders < level ? holders : level; // it has moved to a smaller shard since the ack
    weft_buffer_init(&text, NULL);
    ledger_append_text(&text, marker);
    search.wanted = span_of_buffer(&text);
    search.doc_store.allocator = text.allocator;
    struct weft_doc_options options =
        doc_store_options(&search.doc_store, search.name, &(struct weft_epoch){0});
    if (weft_doc_create(&search.empty, &options) != WEFT_OK)
        abort(); // memory of the simulator itself
    for (int everywhere = 0; everywhere < 2; everywhere++) {
        for (uint32_t i = 0; i < cluster->node_count && count < level; i++) {
            uint32_t n = (slot + i) % cluster->node_count;
            if (counts[n])
                continue;
            counts[n] = was_lost(&cluster->ledger, n, inserted->insert.made_us) ||
                        has_marker(&search, cluster->nodes[n], everywhere);
            count += counts[n];
        }
    }
    if (count < level)
        world_fail(&cluster->world,
                   "n%u acks marker %u of document %u for %u disks, and %u have it", slot, marker,
                   inserted->document, level, count);
    weft_doc_destroy(search.empty);
    weft_buffer_finish(&text);
}
