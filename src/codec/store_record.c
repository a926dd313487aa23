// SPDX-License-Identifier: MIT
// Reads and writes keys and values of the store's tables. store_record.h describes the layout;
// docs/reference/storage-format.md is normative.
#include "codec/store_record.h"

#include <assert.h>
#include <string.h>

#include "base/endian.h"
#include "base/utf8.h"
#include "codec/forks.h"
#include "codec/pack.h"
#include "codec/wire.h"

// -------------------------------------------------------------------------------------------- keys

bool record_name_valid(struct span name)
{
    if (name.size == 0 || name.size > RECORD_NAME_BYTES_MAX || !utf8_is_valid(name))
        return false;
    for (size_t i = 0; i < name.size; i++)
        if (name.data[i] < 0x20 || name.data[i] == 0x7f)
            return false;
    return true;
}

static void key_append(struct record_key *key, const void *bytes, size_t size)
{
    assert(size <= sizeof(key->bytes) - key->size);
    if (size)
        memcpy(key->bytes + key->size, bytes, size);
    key->size += size;
}

static void key_append_u64(struct record_key *key, uint64_t number)
{
    uint8_t bytes[8];
    endian_put_be64(bytes, number);
    key_append(key, bytes, sizeof(bytes));
}

bool record_hash_valid(struct span hash)
{
    for (size_t i = 0; i < hash.size; i++)
        if (!memchr("0123456789abcdef", hash.data[i], 16))
            return false;
    return hash.size == RECORD_HASH_DIGITS;
}

struct record_key record_key_file(struct span document, struct span hash)
{
    struct record_key key;
    key.size = 0;
    key_append(&key, document.data, document.size);
    key_append(&key, RECORD_FILE_SEPARATOR, 1);
    key_append(&key, hash.data, hash.size);
    return key;
}

bool record_file_split(struct span *document_out, struct span *hash_out, struct span name)
{
    if (name.size <= RECORD_HASH_DIGITS || name.size > RECORD_NAME_BYTES_MAX)
        return false;
    *document_out = (struct span){name.data, name.size - RECORD_HASH_DIGITS - 1};
    *hash_out = (struct span){name.data + document_out->size + 1, RECORD_HASH_DIGITS};
    return name.data[document_out->size] == RECORD_FILE_SEPARATOR[0] &&
           record_hash_valid(*hash_out) && record_name_valid(*document_out);
}

bool record_is_file(struct span name)
{
    struct span document;
    struct span hash;
    return record_file_split(&document, &hash, name);
}

bool record_stored_name_valid(struct span name)
{
    return record_name_valid(name) || record_is_file(name);
}

struct record_key record_key_u64(uint64_t number)
{
    struct record_key key;
    key.size = 0;
    key_append_u64(&key, number);
    return key;
}

struct record_key record_key_change(uint64_t number, struct span document)
{
    struct record_key key = record_key_u64(number);
    key_append(&key, document.data, document.size);
    return key;
}

struct record_key record_key_recovery(struct span document, const struct weft_epoch *epoch,
                                      uint64_t part)
{
    struct record_key key;
    uint8_t bytes[1 + WIRE_EPOCH_SIZE] = {0};
    key.size = 0;
    wire_epoch_encode(bytes + 1, epoch);
    key_append(&key, document.data, document.size);
    key_append(&key, bytes, sizeof(bytes));
    key_append_u64(&key, part);
    return key;
}

struct record_key record_key_recent(uint64_t wall_ms, struct span document)
{
    return record_key_change(~wall_ms, document);
}

bool record_key_u64_decode(uint64_t *number_out, struct span key)
{
    if (key.size != 8)
        return false;
    *number_out = endian_get_be64(key.data);
    return true;
}

bool record_key_change_decode(uint64_t *number_out, struct span *document_out, struct span key)
{
    if (key.size < 9)
        return false;
    *number_out = endian_get_be64(key.data);
    *document_out = (struct span){key.data + 8, key.size - 8};
    return true;
}

bool record_key_recovery_decode(struct span *document_out, struct weft_epoch *epoch_out,
                                uint64_t *part_out, struct span key)
{
    const size_t tail = 1 + WIRE_EPOCH_SIZE + 8;
    if (key.size <= tail || key.data[key.size - tail] != 0)
        return false;
    *document_out = (struct span){key.data, key.size - tail};
    *epoch_out = wire_epoch_decode(key.data + key.size - tail + 1);
    *part_out = endian_get_be64(key.data + key.size - 8);
    return true;
}

bool record_key_recent_decode(uint64_t *wall_ms_out, struct span *document_out, struct span key)
{
    bool valid = record_key_change_decode(wall_ms_out, document_out, key);
    if (valid)
        *wall_ms_out = ~*wall_ms_out;
    return valid;
}

// ------------------------------------------------------------------------------------------ values

static bool is_first_epoch(const struct weft_epoch *epoch)
{
    static const uint8_t zeros[sizeof(epoch->random)];
    return epoch->counter == 0 && memcmp(epoch->random, zeros, sizeof(zeros)) == 0;
}

/// Reads an epoch; nil stands for the first one.
static void read_later_epoch(struct pack_reader *reader, void *value)
{
    if (!pack_take_nil(reader))
        wire_read_epoch(reader, value);
}

static void write_later_epoch(struct pack_writer *writer, const void *value)
{
    if (is_first_epoch(value))
        pack_nil(writer);
    else
        wire_put_epoch(writer, value);
}

static const struct pack_kind later_epoch = {read_later_epoch, write_later_epoch};

static const struct pack_field entry_fields[] = {
    PACK_FIELD(record_entry, kind, pack_kind_u32),
    PACK_FIELD(record_entry, incarnation, pack_kind_u64),
    PACK_FIELD(record_entry, sequence, pack_kind_u64),
    PACK_FIELD(record_entry, document, pack_kind_str),
    PACK_FIELD(record_entry, epoch, later_epoch),
    PACK_FIELD(record_entry, delta, pack_kind_bin),
    PACK_FIELD(record_entry, wall_ms, pack_kind_later_u64),
    PACK_FIELD(record_entry, deleted_by, pack_kind_later_str),
    {NULL, 0}};

enum weft_status record_entry_encode(struct weft_buffer *out, const struct record_entry *entry)
{
    uint32_t count = entry->deleted_by.size > 0 ? 8 : entry->wall_ms ? 7 : 6;
    return pack_encode_struct(out, entry, entry_fields, count);
}

enum weft_status record_entry_decode(struct record_entry *entry_out, struct span value)
{
    struct record_entry entry = {0};
    if (pack_decode_struct(&entry, value, entry_fields, 6) || entry.kind < RECORD_DELTA ||
        !record_stored_name_valid(entry.document))
        return WEFT_MALFORMED;
    *entry_out = entry;
    return WEFT_OK;
}

static const struct pack_field document_fields[] = {
    PACK_FIELD(record_document, epoch, wire_kind_epoch),
    PACK_FIELD(record_document, through, pack_kind_u64),
    PACK_FIELD(record_document, change, pack_kind_u64),
    PACK_FIELD(record_document, atoms, pack_kind_u64),
    PACK_FIELD(record_document, length, pack_kind_u64),
    PACK_FIELD(record_document, text_size, pack_kind_u64),
    PACK_FIELD(record_document, structure_size, pack_kind_u64),
    PACK_FIELD(record_document, version, pack_kind_bin),
    PACK_FIELD(record_document, digest, wire_kind_digest),
    PACK_FIELD(record_document, wall_ms, pack_kind_u64),
    PACK_FIELD(record_document, listed, pack_kind_later_bool),
    PACK_FIELD(record_document, changed_by, pack_kind_str),
    PACK_FIELD(record_document, first_line, pack_kind_str),
    PACK_FIELD(record_document, title, pack_kind_later_str),
    PACK_FIELD(record_document, trashed, pack_kind_bool),
    PACK_FIELD(record_document, rich, pack_kind_bool),
    PACK_FIELD(record_document, comments, pack_kind_u32),
    PACK_FIELD(record_document, folder, pack_kind_later_str),
    PACK_FIELD(record_document, summarized, pack_kind_later_u64),
    PACK_FIELD(record_document, path, pack_kind_later_str),
    {NULL, 0}};

enum weft_status record_document_encode(struct weft_buffer *out,
                                        const struct record_document *document)
{
    bool has_notes =
        document->title.size > 0 || document->trashed || document->rich || document->comments > 0;
    uint32_t count = !document->listed                          ? 10
                     : document->path.size > 0                  ? 20
                     : document->summarized > document->through ? 19
                     : document->folder.size > 0                ? 18
                     : has_notes                                ? 17
                                                                : 13;
    return pack_encode_struct(out, document, document_fields, count);
}

enum weft_status record_document_decode(struct record_document *document_out, struct span value)
{
    struct record_document document = {0};
    if (pack_decode_struct(&document, value, document_fields, 10))
        return WEFT_MALFORMED;
    *document_out = document;
    return WEFT_OK;
}

static const struct pack_field snapshot_fields[] = {
    PACK_FIELD(record_snapshot, epoch, wire_kind_epoch),
    PACK_FIELD(record_snapshot, structure, pack_kind_bin),
    PACK_FIELD(record_snapshot, tombs, pack_kind_bin),
    PACK_FIELD(record_snapshot, times, pack_kind_later_bin),
    {NULL, 0}};

enum weft_status record_snapshot_encode(struct weft_buffer *out,
                                        const struct record_snapshot *snapshot)
{
    return pack_encode_struct(out, snapshot, snapshot_fields, snapshot->times.size ? 4 : 3);
}

enum weft_status record_snapshot_decode(struct record_snapshot *snapshot_out, struct span value)
{
    struct record_snapshot snapshot = {0};
    if (pack_decode_struct(&snapshot, value, snapshot_fields, 3))
        return WEFT_MALFORMED;
    *snapshot_out = snapshot;
    return WEFT_OK;
}

static const struct pack_field epoch_fields[] = {PACK_FIELD(record_epoch, epoch, wire_kind_epoch),
                                                 PACK_FIELD(record_epoch, cuts, pack_kind_bin),
                                                 {NULL, 0}};

enum weft_status record_epoch_encode(struct weft_buffer *out, const struct record_epoch *epoch)
{
    return pack_encode_struct(out, epoch, epoch_fields, 2);
}

enum weft_status record_epoch_decode(struct record_epoch *epoch_out, struct span value)
{
    struct record_epoch epoch = {0};
    if (pack_decode_struct(&epoch, value, epoch_fields, 1) ||
        !weft_cuts_valid(epoch.cuts.data, epoch.cuts.size))
        return WEFT_MALFORMED;
    *epoch_out = epoch;
    return WEFT_OK;
}

static const struct pack_field feed_fields[] = {
    PACK_FIELD(record_feed, prefix, pack_kind_u64),
    PACK_FIELD(record_feed, continues, pack_kind_u64),
    PACK_FIELD(record_feed, continued_to, pack_kind_u64),
    PACK_FIELD(record_feed, own, pack_kind_bool),
    PACK_FIELD(record_feed, journal_start, pack_kind_u64),
    PACK_FIELD(record_feed, retired, pack_kind_bool),
    {NULL, 0}};

enum weft_status record_feed_encode(struct weft_buffer *out, const struct record_feed *feed)
{
    return pack_encode_struct(out, feed, feed_fields, 6);
}

enum weft_status record_feed_decode(struct record_feed *feed_out, struct span value)
{
    struct record_feed feed = {0};
    if (pack_decode_struct(&feed, value, feed_fields, 5))
        return WEFT_MALFORMED;
    *feed_out = feed;
    return WEFT_OK;
}

static const struct pack_field cluster_fields[] = {
    PACK_FIELD(record_cluster, ids, cluster_ids_kind),
    PACK_FIELD(record_cluster, renewed, pack_kind_bool),
    {NULL, 0}};

enum weft_status record_cluster_encode(struct weft_buffer *out,
                                       const struct record_cluster *cluster)
{
    return pack_encode_struct(out, cluster, cluster_fields, 2);
}

enum weft_status record_cluster_decode(struct record_cluster *cluster_out, struct span value)
{
    struct record_cluster cluster = {0};
    if (pack_decode_struct(&cluster, value, cluster_fields, 2) || cluster.ids.count == 0)
        return WEFT_MALFORMED;
    *cluster_out = cluster;
    return WEFT_OK;
}

static void read_branch(struct pack_reader *reader, void *value)
{
    struct record_recovery *recovery = value;
    recovery->branch = !pack_take_nil(reader);
    if (recovery->branch)
        wire_read_epoch(reader, &recovery->epoch);
}

static void write_branch(struct pack_writer *writer, const void *value)
{
    const struct record_recovery *recovery = value;
    if (recovery->branch)
        wire_put_epoch(writer, &recovery->epoch);
    else
        pack_nil(writer);
}

static const struct pack_kind branch = {read_branch, write_branch};

static const struct pack_field recovery_fields[] = {
    PACK_FIELD(record_recovery, wall_ms, pack_kind_u64),
    PACK_FIELD(record_recovery, delta, pack_kind_bin),
    {&branch, 0},
    PACK_FIELD(record_recovery, cuts, pack_kind_bin),
    PACK_FIELD(record_recovery, kept, pack_kind_later_bin),
    PACK_FIELD(record_recovery, deleted_by, pack_kind_later_str),
    {NULL, 0}};

enum weft_status record_recovery_encode(struct weft_buffer *out,
                                        const struct record_recovery *recovery)
{
    uint32_t count = recovery->deleted_by.size > 0 ? 6
                     : recovery->kept.size > 0     ? 5
                     : recovery->cuts.size > 0     ? 4
                                                   : 3;
    return pack_encode_struct(out, recovery, recovery_fields, count);
}

enum weft_status record_recovery_decode(struct record_recovery *recovery_out, struct span value)
{
    struct record_recovery recovery = {0};
    if (pack_decode_struct(&recovery, value, recovery_fields, 2))
        return WEFT_MALFORMED;
    *recovery_out = recovery;
    return WEFT_OK;
}

enum weft_status record_u64_encode(struct weft_buffer *out, uint64_t value)
{
    struct pack_writer writer = pack_writer_begin(out);
    pack_u64(&writer, value);
    return pack_writer_end(&writer);
}

enum weft_status record_u64_decode(uint64_t *value_out, struct span value)
{
    struct pack_reader reader = pack_reader_of(value);
    uint64_t number = pack_read_u64(&reader);
    if (reader.failed || pack_left(&reader) > 0)
        return WEFT_MALFORMED;
    *value_out = number;
    return WEFT_OK;
}

enum weft_status record_text_encode(struct weft_buffer *out, struct span text)
{
    struct pack_writer writer = pack_writer_begin(out);
    pack_str(&writer, text);
    return pack_writer_end(&writer);
}

enum weft_status record_text_decode(struct span *text_out, struct span value)
{
    struct pack_reader reader = pack_reader_of(value);
    struct span text = pack_read_str(&reader);
    if (reader.failed || pack_left(&reader) > 0)
        return WEFT_MALFORMED;
    *text_out = text;
    return WEFT_OK;
}

// ------------------------------------------------------------------------------------------- slots

static void read_slots(struct pack_reader *reader, void *value)
{
    struct span text = pack_read_str(reader);
    reader->failed |= text.size >= SLOT_SET_TEXT_BYTES || !slot_set_parse(value, text);
}

static void write_slots(struct pack_writer *writer, const void *value)
{
    char text[SLOT_SET_TEXT_BYTES];
    pack_str(writer, span_of_text(slot_set_format(text, *(const struct slot_set *)value)));
}

const struct pack_kind record_kind_slots = {read_slots, write_slots};

/// Removes the first slot from `rest`, and all others with the same time.
static struct slot_set take_group(uint64_t *since_out, struct slot_set *rest,
                                  const struct record_slots *record)
{
    struct slot_set group = slot_set_alike(since_out, *rest, record->since_ms);
    *rest = slot_set_difference(*rest, group);
    return group;
}

enum weft_status record_slots_encode(struct weft_buffer *out, const struct record_slots *slots)
{
    struct pack_writer writer = pack_writer_begin(out);
    uint64_t since_ms;
    uint32_t count = 0;
    for (struct slot_set rest = slots->slots; !slot_set_is_empty(rest); count++)
        take_group(&since_ms, &rest, slots);
    pack_array(&writer, 2);
    write_slots(&writer, &slots->slots);
    pack_array(&writer, 2 * count);
    for (struct slot_set rest = slots->slots; !slot_set_is_empty(rest);) {
        struct slot_set group = take_group(&since_ms, &rest, slots);
        write_slots(&writer, &group);
        pack_u64(&writer, since_ms);
    }
    return pack_writer_end(&writer);
}

enum weft_status record_slots_decode(struct record_slots *slots_out, struct span value)
{
    struct pack_reader reader = pack_reader_of(value);
    struct record_slots slots = {0};
    uint32_t elements = pack_read_array(&reader);
    read_slots(&reader, &slots.slots);
    struct pack_reader times = reader;
    pack_skip(&reader, elements > 0 ? elements - 1 : 0);
    if (reader.failed || elements < 2 || pack_left(&reader) > 0)
        return WEFT_MALFORMED;
    uint32_t count = pack_read_array(&times); // anything else means that there are no times
    for (uint32_t i = 0; i < count / 2 && !times.failed; i++) {
        struct slot_set group = {0};
        read_slots(&times, &group);
        uint64_t since_ms = pack_read_u64(&times);
        for (uint32_t slot = 0; slot < SLOT_COUNT && !times.failed; slot++)
            slots.since_ms[slot] = slot_set_has(&group, slot) ? since_ms : slots.since_ms[slot];
    }
    *slots_out = slots;
    return WEFT_OK;
}
