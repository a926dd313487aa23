// SPDX-License-Identifier: MIT
// Saves documents and their epochs.
#include "node/storage/doc_store.h"

#include <string.h>

#include "node/storage/summary.h"

static enum weft_status put(const struct doc_store *doc_store, enum store_table table,
                            struct span key, struct span value)
{
    return doc_store->store->put(doc_store->store, table, key, value);
}

/// Stages a document's record and moves its place among the recent documents.
/// @param before The record as staged so far.
/// @param summary NULL: the document is not listed.
static enum weft_status put_head(const struct doc_store *doc_store, struct span name,
                                 const struct doc_store_head *before,
                                 const struct doc_store_head *head, const struct summary *summary)
{
    static const uint8_t nil = 0xc0;
    struct record_key old = record_key_recent(before->wall_ms, name);
    struct record_key place = record_key_recent(head->wall_ms, name);
    struct record_document record = {
        .epoch = head->epoch,
        .through = head->through,
        .change = head->change,
        .atoms = head->atoms,
        .length = head->length,
        .text_size = head->text_size,
        .structure_size = head->structure_size,
        .digest = head->digest,
        .wall_ms = head->wall_ms,
        .listed = head->listed,
    };
    struct weft_buffer value;
    enum weft_status status = WEFT_OK;
    if (summary) {
        record.changed_by = summary_changed_by(summary);
        record.first_line = summary_first_line(summary);
    }
    weft_buffer_init(&value, &doc_store->allocator);
    if (before->listed && !(head->listed && head->wall_ms == before->wall_ms))
        status = doc_store->store->remove(doc_store->store, STORE_RECENT, record_key_span(&old));
    if (status == WEFT_OK && head->listed)
        status = put(doc_store, STORE_RECENT, record_key_span(&place), (struct span){&nil, 1});
    status = status ? status : record_document_encode(&value, &record);
    status = status ? status : put(doc_store, STORE_DOCUMENTS, name, span_of_buffer(&value));
    weft_buffer_finish(&value);
    return status;
}

/// Moves the document's change record to `number`.
static enum weft_status put_change(const struct doc_store *doc_store, struct span name,
                                   struct doc_store_head *head, uint64_t number)
{
    static const uint8_t nil = 0xc0;
    if (number == head->change)
        return WEFT_OK;
    if (head->change) {
        struct record_key old = record_key_change(head->change, name);
        enum weft_status status =
            doc_store->store->remove(doc_store->store, STORE_CHANGES, record_key_span(&old));
        if (status)
            return status;
    }
    struct record_key key = record_key_change(number, name);
    head->change = number;
    return put(doc_store, STORE_CHANGES, record_key_span(&key), (struct span){&nil, 1});
}

/// The parts of a snapshot and its version.
struct parts {
    struct weft_buffer structure;
    struct weft_buffer text;
    struct weft_buffer tombs;
    struct weft_buffer times;
    struct weft_buffer record;
};

static void parts_init(struct parts *parts, const struct weft_allocator *allocator)
{
    weft_buffer_init(&parts->structure, allocator);
    weft_buffer_init(&parts->text, allocator);
    weft_buffer_init(&parts->tombs, allocator);
    weft_buffer_init(&parts->times, allocator);
    weft_buffer_init(&parts->record, allocator);
}

static void parts_finish(struct parts *parts)
{
    weft_buffer_finish(&parts->structure);
    weft_buffer_finish(&parts->text);
    weft_buffer_finish(&parts->tombs);
    weft_buffer_finish(&parts->times);
    weft_buffer_finish(&parts->record);
}

static enum weft_status save_parts(const struct doc_store *doc_store, struct span name,
                                   struct weft_doc *doc, struct doc_store_head *head,
                                   struct parts *parts)
{
    enum weft_status status =
        weft_doc_snapshot(&parts->structure, &parts->text, &parts->tombs, doc);
    status = status ? status : weft_doc_digest(&head->digest, doc);
    if (status)
        return status;
    struct weft_doc_stats stats = weft_doc_stats(doc);
    struct record_snapshot record = {head->epoch, span_of_buffer(&parts->structure),
                                     span_of_buffer(&parts->tombs), span_of_buffer(&parts->times)};
    head->atoms = stats.atoms;
    head->length = stats.length;
    head->text_size = parts->text.size;
    head->structure_size = parts->structure.size + parts->tombs.size;
    status = record_snapshot_encode(&parts->record, &record);
    status =
        status ? status : put(doc_store, STORE_SNAPSHOTS, name, span_of_buffer(&parts->record));
    return status ? status : put(doc_store, STORE_TEXTS, name, span_of_buffer(&parts->text));
}

/// Stages the record of a document. `next` describes its snapshot, if it has one.
static enum weft_status put_summary(const struct doc_store *doc_store, struct span name,
                                    const struct weft_doc *doc, const struct doc_store_head *before,
                                    struct doc_store_head *next, const struct times *times,
                                    uint64_t wall_ms)
{
    struct summary summary = summary_of(name, doc, times);
    uint64_t newest = times_newest(times);
    next->recorded = true;
    next->current = true;
    next->wall_ms = newest ? newest * 1000 : wall_ms;
    next->listed = weft_doc_stats(doc).atoms > 0;
    return put_head(doc_store, name, before, next, &summary);
}

enum weft_status doc_store_save(const struct doc_store *doc_store, struct span name,
                                struct weft_doc *doc, struct doc_store_head *head,
                                const struct times *times, uint64_t through, uint64_t wall_ms)
{
    struct doc_store_head next = *head;
    struct parts parts;
    next.through = through;
    parts_init(&parts, &doc_store->allocator);
    enum weft_status status = times_count(times) ? times_encode(&parts.times, times) : WEFT_OK;
    status = status ? status : save_parts(doc_store, name, doc, &next, &parts);
    status = status ? status : put_change(doc_store, name, &next, through);
    status = status ? status : put_summary(doc_store, name, doc, head, &next, times, wall_ms);
    parts_finish(&parts);
    if (status == WEFT_OK)
        *head = next;
    return status;
}

enum weft_status doc_store_save_summary(const struct doc_store *doc_store, struct span name,
                                        const struct weft_doc *doc, struct doc_store_head *head,
                                        const struct times *times, uint64_t wall_ms)
{
    struct doc_store_head next = *head;
    enum weft_status status = put_summary(doc_store, name, doc, head, &next, times, wall_ms);
    if (status == WEFT_OK)
        *head = next;
    return status;
}

enum weft_status doc_store_save_cuts(const struct doc_store *doc_store, struct span name,
                                     const struct weft_epoch *epoch, struct span cuts)
{
    struct record_epoch record = {*epoch, cuts};
    struct weft_buffer value;
    weft_buffer_init(&value, &doc_store->allocator);
    enum weft_status status = record_epoch_encode(&value, &record);
    status = status ? status : put(doc_store, STORE_EPOCHS, name, span_of_buffer(&value));
    weft_buffer_finish(&value);
    return status;
}

enum weft_status doc_store_save_epoch(const struct doc_store *doc_store, struct span name,
                                      struct doc_store_head *head, const struct weft_epoch *epoch,
                                      uint64_t wall_ms)
{
    struct store *store = doc_store->store;
    struct doc_store_head next = {.epoch = *epoch, .recorded = true, .current = true};
    next.change = head->change;
    next.wall_ms = wall_ms;
    enum weft_status status = doc_store_save_cuts(doc_store, name, epoch, (struct span){0});
    status = status ? status : store->remove(store, STORE_SNAPSHOTS, name);
    status = status ? status : store->remove(store, STORE_TEXTS, name);
    status = status ? status : put_head(doc_store, name, head, &next, NULL);
    if (status == WEFT_OK)
        *head = next;
    return status;
}
