// SPDX-License-Identifier: MIT
// Reads the journal at start, and starts this process's incarnation.
#include <assert.h>
#include <string.h>

#include "node/basics/basics.h"
#include "node/basics/erasure.h"
#include "node/storage/doc_store.h"
#include "node/storage/documents.h"
#include "node/storage/feeds.h"
#include "node/storage/journal.h"

// ---------------------------------------------------------------------------------------- at start

static enum weft_status read_u64(struct node *node, const char *key, uint64_t *value_out)
{
    struct span value;
    enum weft_status status = node->store->get(node->store, &value, STORE_META, span_of_text(key));
    return status ? status : record_u64_decode(value_out, value);
}

enum weft_status journal_read_low(struct node *node, uint64_t *low_out)
{
    enum weft_status status = read_u64(node, RECORD_META_JOURNAL, low_out);
    if (status == WEFT_NOT_FOUND)
        *low_out = 1; // nothing has been pruned yet
    return status == WEFT_NOT_FOUND ? WEFT_OK : status;
}

struct load {
    struct node *node;
    enum weft_status status;
};

static bool load_feed(void *context, struct span key, struct span value)
{
    struct load *load = context;
    struct record_feed record;
    uint64_t incarnation = 0;
    if (!record_key_u64_decode(&incarnation, key) || !value.data ||
        record_feed_decode(&record, value)) {
        // Treat its prefix as 0: the entries are fetched again, and turn out to be known.
        node_log(load->node, NODE_LOG_ERROR, "feed_damaged", "feed=%016llx",
                 (unsigned long long)incarnation);
        return true;
    }
    if (!record.retired && !feeds_load(load->node, incarnation, &record)) {
        load->status = WEFT_NO_MEMORY;
        return false;
    }
    return true;
}

static bool load_entry(void *context, uint64_t number, const struct record_entry *entry,
                       struct span value)
{
    struct load *load = context;
    struct node *node = load->node;
    bool retained = number < node->storage.journal_low;
    if (!retained) {
        node->storage.journal_next = number + 1;
        node->storage.journal_bytes += value.size;
        node->storage.journal_entries++;
    }
    if (!entry) {
        node->storage.damaged = true; // nobody can tell whose entry it was
        node_log(node, NODE_LOG_ERROR, "entry_damaged", "number=%llu", (unsigned long long)number);
        return true;
    }
    struct document *document = documents_get(node, entry->document);
    if (!document || document_reserve(node, document)) {
        load->status = WEFT_NO_MEMORY;
        return false;
    }
    document_push(document, number);
    document->emptied = entry->kind == RECORD_EPOCH;
    uint64_t erased = document->emptied ? erasure_before(&entry->epoch) : 0;
    if (erased > 0 && erased == entry->epoch.counter)
        node->storage.journal_erase = number;
    // It has a new epoch, which other nodes may not know yet.
    if (document->emptied)
        documents_remember(node, document);
    document->retained |= retained;
    node->metrics.journal_retained += retained;
    if (entry->incarnation && !retained)
        feeds_replay(node, entry->incarnation, entry->sequence, number);
    return true;
}

enum weft_status journal_load(struct node *node)
{
    struct load load = {node, WEFT_OK};
    struct record_key first = record_key_u64(0);
    enum weft_status status = journal_read_low(node, &node->storage.journal_low);
    if (status)
        return status;
    node->storage.journal_next = node->storage.journal_low;
    node->storage.pending->journal_low = node->storage.journal_low;
    status = node->store->scan(node->store, STORE_FEEDS, record_key_span(&first), load_feed, &load);
    if (status || load.status)
        return status ? status : load.status;
    // Includes entries that were kept below the journal's beginning.
    status = doc_store_journal(&node->storage.doc_store, 0, load_entry, &load);
    return status ? status : load.status;
}

enum weft_status journal_mint(struct node *node)
{
    uint64_t before = node->storage.incarnation;
    struct peer_feed declared = {0};
    if (before == 0) {
        enum weft_status status = read_u64(node, RECORD_META_INCARNATION, &before);
        if (status && status != WEFT_NOT_FOUND)
            return status;
    }
    struct feed *last = before ? feeds_find(node, before) : NULL;
    do {
        declared.incarnation = node_random(node);
    } while (declared.incarnation == 0 || feeds_find(node, declared.incarnation));
    if (last) {
        declared.continues = last->incarnation;
        declared.continued_to = last->prefix;
    }
    struct feed *feed = feeds_get(node, &declared);
    if (!feed)
        return WEFT_NO_MEMORY;
    feed->own = true;
    feed->journal_start = node->storage.journal_next;
    feeds_set_own(node, feed);
    feeds_touch(node, feed);
    node->storage.incarnation = feed->incarnation;
    node->storage.pending->own_sequence = 0;
    node->storage.incarnation_due = true;
    return WEFT_OK;
}
