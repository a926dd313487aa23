// SPDX-License-Identifier: MIT
// Implements node/sync/recovery_copy_sync.h.
#include "node/sync/recovery_copy_sync.h"

#include <xxhash.h>

#include "base/endian.h"
#include "base/spans.h"
#include "node/basics/epoch_id.h"
#include "node/rooms/room.h"
#include "node/storage/doc_store.h"
#include "node/storage/documents_in_memory.h"
#include "node/storage/journal.h"
#include "node/sync/catch_up.h"
#include "node/sync/fetch_document.h"

#define PAGE_RECORDS 4096U // read for one page
#define NOTICE_MS 10000U   // notices are repeated this long after a change, or after meeting a node

// ----------------------------------------------------------------------------------------- serving

struct page {
    const struct peer_message *request;
    struct weft_buffer records; // u32 size, key, u32 size, value, ...
    struct weft_buffer cursor;  // the first key of the next page
    uint32_t count;
    uint32_t scanned;
    uint64_t scanned_bytes;
    enum weft_status status;
};

static bool add_record(void *context, struct span key, struct span value)
{
    struct page *page = context;
    struct span document;
    struct weft_epoch epoch;
    uint64_t part;
    if (!record_key_recovery_decode(&document, &epoch, &part, key))
        return true;
    if (page->request->document.size > 0 && !span_equal(document, page->request->document))
        return false;
    if (page->scanned > 0 &&
        (page->records.size >= page->request->bytes_max || page->scanned == PAGE_RECORDS ||
         page->scanned_bytes >= PULL_LOAD_BYTES)) {
        page->status = weft_buffer_append(&page->cursor, key.data, key.size);
        return false;
    }
    page->scanned++;
    page->scanned_bytes += value.size;
    if (!value.data || (page->request->local_only && !doc_store_is_local_part(part, value)))
        return true;
    page->count += 2;
    if (span_push(&page->records, key) || span_push(&page->records, value))
        page->status = WEFT_NO_MEMORY;
    return page->status == WEFT_OK;
}

enum weft_status recovery_sync_serve(struct weft_buffer *out, struct node *node,
                                     const struct peer_message *request, uint64_t *scanned_bytes)
{
    struct page page = {.request = request};
    struct peer_message response = {.type = PEER_COPIES, .response = PEER_STATUS_OK};
    struct span from = request->cursor.size > 0 ? request->cursor : request->document;
    weft_buffer_init(&page.records, &node->allocator);
    weft_buffer_init(&page.cursor, &node->allocator);
    if (from.size > RECORD_KEY_BYTES_MAX ||
        node->store->scan(node->store, STORE_RECOVERY, from, add_record, &page) || page.status) {
        response.response = PEER_STATUS_LATER;
        page.count = 0;
    } else if (page.cursor.size > 0) {
        response.cursor = span_of_buffer(&page.cursor);
    }
    *scanned_bytes += page.scanned_bytes;
    struct pack_writer writer = pack_writer_begin(out);
    peer_begin(&writer, &response);
    peer_put_entries(&writer, &page.records, page.count);
    weft_buffer_finish(&page.records);
    weft_buffer_finish(&page.cursor);
    return pack_writer_end(&writer);
}

struct sum {
    struct span name;
    uint64_t halves[2];
};

static bool add_to_sum(void *context, struct span key, struct span value)
{
    struct sum *sum = context;
    struct record_recovery record;
    struct span document;
    struct weft_epoch epoch;
    uint64_t part;
    if (!record_key_recovery_decode(&document, &epoch, &part, key))
        return true;
    if (!span_equal(document, sum->name))
        return false;
    if (!value.data || record_recovery_decode(&record, value))
        return true;
    uint64_t seed =
        XXH3_64bits(key.data, key.size - sizeof(part)); // nodes number parts differently
    XXH128_hash_t hash = XXH3_128bits_withSeed(record.delta.data, record.delta.size, seed);
    sum->halves[0] += hash.low64;
    sum->halves[1] += hash.high64;
    return true;
}

enum weft_status recovery_sync_digest(struct weft_digest *digest_out, struct node *node,
                                      struct span name)
{
    struct sum sum = {.name = name};
    enum weft_status status =
        node->store->scan(node->store, STORE_RECOVERY, name, add_to_sum, &sum);
    endian_put_u64(digest_out->bytes, sum.halves[0]);
    endian_put_u64(digest_out->bytes + 8, sum.halves[1]);
    return status;
}

// --------------------------------------------------------------------------------------- receiving

/// Finds a document's epoch. If that is damaged on disk, opening its room starts the repair.
static bool find_epoch(struct weft_epoch *epoch_out, struct node *node, struct span name)
{
    const struct document *document = documents_find(node, name);
    struct room *room = document ? document->room : NULL;
    if (!room || !room->doc) {
        if (doc_store_epoch(epoch_out, &node->storage.doc_store, name) == WEFT_OK)
            return true;
        if (room_open(node, name, &room))
            return false;
    }
    *epoch_out = room->head.epoch;
    return true;
}

bool recovery_sync_receive(struct node *node, struct peer_list records,
                           const struct weft_epoch *only)
{
    struct span key;
    struct span value;
    if (!journal_writable(node, NULL) || node->storage.pending->failed)
        return false;
    while (peer_next_bytes(&key, &records) && peer_next_bytes(&value, &records)) {
        struct span name;
        struct weft_epoch copy;
        struct weft_epoch epoch;
        uint64_t part;
        if (!record_key_recovery_decode(&name, &copy, &part, key) || !record_name_valid(name)) {
            node->metrics.gossip_malformed++;
            continue;
        }
        if (only && weft_epoch_compare(&copy, only) != 0)
            continue;
        if (!find_epoch(&epoch, node, name))
            return false; // the copy may have been erased, or be the only one
        if (copy.counter < epoch_id_erased_before(&epoch))
            continue;
        size_t before = node->store->staged(node->store);
        enum weft_status status =
            doc_store_import_recovery(&node->storage.doc_store, name, &copy, part, value);
        if (node->store->staged(node->store) > before)
            journal_mark_slot(node, name);
        node->metrics.gossip_malformed += status == WEFT_MALFORMED;
        if (status && status != WEFT_MALFORMED) {
            journal_fail(node);
            return false;
        }
    }
    return true;
}

// ----------------------------------------------------------------------------------------- notices

void recovery_sync_put_notices(struct node *node, struct pack_writer *writer)
{
    const struct rooms *rooms = &node->rooms;
    uint64_t commits_done = node->metrics.commits - (node->storage.inflight ? 1U : 0U);
    bool has_met = node->now_ms - node->cluster.met_ms < NOTICE_MS;
    struct peer_notice notices[RECOVERY_NOTICES_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < rooms->recovery_notice_count; i++) {
        const struct recovery_notice *notice = &rooms->recovery_notices[i];
        if (notice->commits >= commits_done)
            break; // not on disk yet, like all later ones
        if (has_met || node->now_ms - notice->added_ms < NOTICE_MS)
            notices[count++] =
                (struct peer_notice){notice->serial, {notice->name, notice->name_size}};
    }
    pack_array(writer, count);
    for (uint32_t i = 0; i < count; i++)
        peer_put_notice(writer, &notices[i]);
}

void recovery_sync_receive_notices(struct node *node, struct member *member,
                                   struct peer_list notices)
{
    struct peer_notice notice;
    while (catch_up_is_serving(node) && peer_next_notice(&notice, &notices)) {
        if (notice.serial <= member->notice_serial)
            continue;
        // A fetch that is in progress may miss the new parts, so wait for the next heartbeat.
        if (fetch_add(node, FETCH_LOCAL_COPIES, member->incarnation, notice.document, NULL) !=
            FETCH_ADDED)
            return;
        member->notice_serial = notice.serial;
        if (notice.document.size == 0)
            catch_up_copies_requested(node);
    }
}
