// SPDX-License-Identifier: MIT
// Recovery copies: the edits of epochs that ended and of removed branches, stored apart and
// readable.
#include "node/storage/doc_store.h"

#include <stdlib.h>
#include <string.h>

#include "base/utf8.h"
#include "codec/forks.h"

#include <xxhash.h>

#include "node/limits.h"
#include "rich/formats/format.h"
#include "rich/rich_work.h"

#define LATE_PART (UINT64_C(1) << 63) // parts that arrived after the epoch ended
// Not a delta: when the operations of the other parts arrived, which epoch continues the text of
// which version, and which agents have heirs.
#define TIMES_PART (LATE_PART - 1)

// Each node divides a document into parts 0, 1, ... by itself, so equal numbers may stand for
// different operations. A part from another node is stored as (number + 1) << 40 | hash, which
// preserves the order and replaces nothing.
#define IMPORT_SHIFT 40
#define IMPORT_NUMBER_MAX (UINT64_C(1) << 21)

static uint64_t imported_part(uint64_t number, struct span delta)
{
    return (number + 1) << IMPORT_SHIFT |
           XXH3_64bits(delta.data, delta.size) >> (64 - IMPORT_SHIFT);
}

uint64_t doc_store_late_part(struct span delta)
{
    return XXH3_64bits(delta.data, delta.size) | LATE_PART;
}

struct doc_store_copy doc_store_left_out(const struct weft_epoch *epoch)
{
    static const char random[sizeof(epoch->random)] = "weft: left out.";
    struct doc_store_copy copy = {.name.counter = epoch->counter, .branch = true, .epoch = *epoch};
    memcpy(copy.name.random, random, sizeof(copy.name.random));
    for (size_t i = 0; i < sizeof(copy.name.random); i++)
        copy.name.random[i] ^= epoch->random[i];
    return copy;
}

bool doc_store_has_part(const struct doc_store *doc_store, struct span name,
                        const struct doc_store_copy *copy, uint64_t part)
{
    struct record_key key = record_key_recovery(name, &copy->name, part);
    struct span value;
    return doc_store->store->get(doc_store->store, &value, STORE_RECOVERY, record_key_span(&key)) ==
           WEFT_OK;
}

bool doc_store_is_left_out(const struct doc_store *doc_store, struct span name,
                           const struct weft_epoch *epoch, struct span delta)
{
    struct doc_store_copy copy = doc_store_left_out(epoch);
    return doc_store_has_part(doc_store, name, &copy, doc_store_late_part(delta));
}

static enum weft_status put_part(const struct doc_store *doc_store, struct span name,
                                 const struct weft_epoch *copy, uint64_t part,
                                 const struct record_recovery *record)
{
    struct record_key key = record_key_recovery(name, copy, part);
    struct weft_buffer value;
    weft_buffer_init(&value, &doc_store->allocator);
    enum weft_status status = record_recovery_encode(&value, record);
    if (status == WEFT_OK) {
        status = doc_store->store->put(doc_store->store, STORE_RECOVERY, record_key_span(&key),
                                       (struct span){value.data, value.size});
    }
    weft_buffer_finish(&value);
    return status;
}

static bool find_part(struct record_recovery *record_out, const struct doc_store *doc_store,
                      struct span name, const struct weft_epoch *copy, uint64_t part)
{
    struct record_key key = record_key_recovery(name, copy, part);
    struct span value;
    return doc_store->store->get(doc_store->store, &value, STORE_RECOVERY, record_key_span(&key)) ==
               WEFT_OK &&
           record_recovery_decode(record_out, value) == WEFT_OK;
}

enum weft_status doc_store_save_recovery(const struct doc_store *doc_store, struct span name,
                                         const struct doc_store_copy *copy, uint64_t part,
                                         struct span delta, uint64_t wall_ms)
{
    struct record_recovery record = {
        .wall_ms = wall_ms, .delta = delta, .branch = copy->branch, .epoch = copy->epoch};
    return put_part(doc_store, name, &copy->name, part, &record);
}

enum weft_status doc_store_save_recovery_whole(uint64_t *parts_out,
                                               const struct doc_store *doc_store, struct span name,
                                               const struct doc_store_copy *copy,
                                               const struct weft_doc *doc, uint64_t wall_ms)
{
    struct doc_store_copy of_epoch = {.name = weft_doc_epoch(doc)};
    struct doc_store_copy left_out = doc_store_left_out(&of_epoch.name);
    // Nodes may begin that copy with different branches, and the first part decides which of them
    // gets a place in its text. So a node's own parts must not come first.
    bool is_shared = copy && weft_epoch_compare(&copy->name, &left_out.name) == 0;
    struct weft_delta_reader *reader = NULL;
    struct weft_buffer delta;
    uint64_t parts = 0;
    weft_buffer_init(&delta, &doc_store->allocator);
    enum weft_status status = weft_delta_reader_create(&reader, doc, NULL, 0);
    while (status == WEFT_OK) {
        delta.size = 0;
        status = weft_delta_reader_next(&delta, reader, RECOVERY_PART_BYTES);
        if (status || delta.size == 0)
            break;
        uint64_t part = is_shared ? imported_part(parts, span_of_buffer(&delta)) : parts;
        status = doc_store_save_recovery(doc_store, name, copy ? copy : &of_epoch, part,
                                         span_of_buffer(&delta), wall_ms);
        parts++;
    }
    weft_delta_reader_destroy(reader);
    weft_buffer_finish(&delta);
    if (status == WEFT_OK)
        *parts_out = parts;
    return status;
}

enum weft_status doc_store_save_recovery_times(const struct doc_store *doc_store, struct span name,
                                               const struct weft_epoch *epoch,
                                               const struct times *times,
                                               const struct doc_store_copy_details *details,
                                               uint64_t wall_ms)
{
    struct record_recovery record = {.wall_ms = wall_ms,
                                     .branch = details->renewed != NULL,
                                     .cuts = details->cuts,
                                     .kept = details->kept,
                                     .deleted_by = details->deleted_by};
    struct weft_buffer bytes;
    if (details->renewed)
        record.epoch = *details->renewed;
    weft_buffer_init(&bytes, &doc_store->allocator);
    enum weft_status status = times_encode(&bytes, times);
    record.delta = span_of_buffer(&bytes);
    if (status == WEFT_OK)
        status = put_part(doc_store, name, epoch, TIMES_PART, &record);
    weft_buffer_finish(&bytes);
    return status;
}

bool doc_store_was_renewed(struct span *kept_out, const struct doc_store *doc_store,
                           struct span name, const struct weft_epoch *epoch,
                           const struct weft_epoch *later)
{
    struct record_recovery record;
    struct weft_epoch at = *epoch;
    do {
        if (!find_part(&record, doc_store, name, &at, TIMES_PART) || !record.branch ||
            record.epoch.counter <= at.counter)
            return false;
        at = record.epoch;
    } while (weft_epoch_compare(&at, later) != 0);
    if (!find_part(&record, doc_store, name, epoch, TIMES_PART))
        return false;
    *kept_out = record.kept;
    return true;
}

enum weft_status doc_store_recovery_times(struct times *times, const struct doc_store *doc_store,
                                          struct span name, const struct weft_epoch *epoch)
{
    struct record_recovery record;
    if (!find_part(&record, doc_store, name, epoch, TIMES_PART))
        return WEFT_OK;
    return times_merge(times, record.delta) == WEFT_NO_MEMORY ? WEFT_NO_MEMORY : WEFT_OK;
}

enum weft_status doc_store_recovery_cuts(struct weft_buffer *out, const struct doc_store *doc_store,
                                         struct span name, const struct weft_epoch *epoch)
{
    struct record_recovery record;
    if (!find_part(&record, doc_store, name, epoch, TIMES_PART) || record.cuts.size == 0 ||
        !weft_cuts_valid(record.cuts.data, record.cuts.size))
        return WEFT_OK;
    return weft_buffer_append(out, record.cuts.data, record.cuts.size);
}

struct all_cuts {
    struct span name;
    struct weft_buffer *out;
    enum weft_status status;
};

static bool all_cuts_visit(void *context, struct span key, struct span value)
{
    struct all_cuts *all = context;
    struct record_recovery record;
    struct span document;
    struct weft_epoch epoch;
    uint64_t part;
    if (!record_key_recovery_decode(&document, &epoch, &part, key))
        return true;
    if (!span_equal(document, all->name))
        return false;
    if (part == TIMES_PART && value.data && record_recovery_decode(&record, value) == WEFT_OK &&
        record.cuts.size > 0 && weft_cuts_valid(record.cuts.data, record.cuts.size))
        all->status = weft_buffer_append(all->out, record.cuts.data, record.cuts.size);
    return all->status == WEFT_OK;
}

enum weft_status doc_store_all_recovery_cuts(struct weft_buffer *out,
                                             const struct doc_store *doc_store, struct span name)
{
    struct all_cuts all = {.name = name, .out = out};
    enum weft_status status =
        doc_store->store->scan(doc_store->store, STORE_RECOVERY, name, all_cuts_visit, &all);
    return status ? status : all.status;
}

struct removal {
    struct span name;
    const struct weft_epoch *copy;
    struct weft_buffer parts; // u64 each; one more than will be removed, if there is one
    enum weft_status status;
};

static bool removal_visit(void *context, struct span key, struct span value)
{
    struct removal *removal = context;
    struct span document;
    struct weft_epoch epoch;
    uint64_t part;
    (void)value;
    if (!record_key_recovery_decode(&document, &epoch, &part, key) ||
        !span_equal(document, removal->name) || weft_epoch_compare(&epoch, removal->copy) != 0)
        return false;
    removal->status = weft_buffer_append(&removal->parts, &part, sizeof(part));
    return removal->status == WEFT_OK && removal->parts.size <= RECOVERY_REMOVED_MAX * sizeof(part);
}

enum weft_status doc_store_remove_recovery(bool *more_out, const struct doc_store *doc_store,
                                           struct span name, const struct weft_epoch *copy)
{
    struct removal removal = {.name = name, .copy = copy};
    struct record_key key = record_key_recovery(name, copy, 0);
    weft_buffer_init(&removal.parts, &doc_store->allocator);
    enum weft_status status = doc_store->store->scan(
        doc_store->store, STORE_RECOVERY, record_key_span(&key), removal_visit, &removal);
    if (status == WEFT_OK)
        status = removal.status;
    size_t count = removal.parts.size / sizeof(uint64_t);
    *more_out = count > RECOVERY_REMOVED_MAX;
    for (size_t i = 0; i < count && i < RECOVERY_REMOVED_MAX && status == WEFT_OK; i++) {
        uint64_t part;
        memcpy(&part, removal.parts.data + i * sizeof(part), sizeof(part));
        key = record_key_recovery(name, copy, part);
        status = doc_store->store->remove(doc_store->store, STORE_RECOVERY, record_key_span(&key));
    }
    weft_buffer_finish(&removal.parts);
    return status == WEFT_OK && count == 0 ? WEFT_NOT_FOUND : status;
}

struct erasure {
    const struct doc_store *doc_store;
    struct span name;
    uint64_t before;
    bool any;
    enum weft_status status;
};

static bool erasure_visit(void *context, struct span key, struct span value)
{
    struct erasure *erasure = context;
    struct span document;
    struct weft_epoch epoch;
    uint64_t part;
    (void)value;
    if (!record_key_recovery_decode(&document, &epoch, &part, key))
        return true;
    if (!span_equal(document, erasure->name) || epoch.counter >= erasure->before)
        return false; // keys are sorted by document, then by epoch
    erasure->any = true;
    erasure->status =
        erasure->doc_store->store->remove(erasure->doc_store->store, STORE_RECOVERY, key);
    return erasure->status == WEFT_OK;
}

enum weft_status doc_store_erase_recoveries(bool *any_out, const struct doc_store *doc_store,
                                            struct span name, uint64_t before)
{
    struct erasure erasure = {.doc_store = doc_store, .name = name, .before = before};
    static const struct weft_epoch first;
    struct record_key from = record_key_recovery(name, &first, 0);
    enum weft_status status = doc_store->store->scan(
        doc_store->store, STORE_RECOVERY, record_key_span(&from), erasure_visit, &erasure);
    *any_out = erasure.any;
    return status ? status : erasure.status;
}

// ----------------------------------------------------------------------------------------- listing

struct recoveries {
    struct span name;
    bool (*visit)(void *context, const struct doc_store_recovery *copy);
    void *context;
    struct doc_store_recovery copy; // being added up
    uint8_t document[RECORD_NAME_BYTES_MAX];
    uint8_t deleted_by[WEFT_AUTHOR_BYTES_MAX];
    bool stopped;
};

/// Passes on the copy that was added up, if there is one.
static bool flush(struct recoveries *recoveries)
{
    bool more = true;
    if (recoveries->copy.parts > 0) {
        more = recoveries->visit(recoveries->context, &recoveries->copy);
        recoveries->copy.parts = 0;
    }
    recoveries->stopped = !more;
    return more;
}

static void keep_deleter(struct recoveries *recoveries, struct span name)
{
    if (name.size > 0 && name.size <= sizeof(recoveries->deleted_by) && utf8_is_valid(name))
        recoveries->copy.deleted_by =
            (struct span){memcpy(recoveries->deleted_by, name.data, name.size), name.size};
}

static bool recoveries_visit(void *context, struct span key, struct span value)
{
    struct recoveries *recoveries = context;
    struct doc_store_recovery *copy = &recoveries->copy;
    struct record_recovery record = {0};
    struct span document;
    struct weft_epoch epoch;
    uint64_t part;
    if (!record_key_recovery_decode(&document, &epoch, &part, key) ||
        document.size > sizeof(recoveries->document))
        return true;
    if (recoveries->name.size > 0 && !span_equal(document, recoveries->name))
        return false; // keys of this document come first: a zero follows its name
    bool continues = copy->parts > 0 && span_equal(document, copy->document) &&
                     weft_epoch_compare(&epoch, &copy->epoch) == 0;
    if (part == TIMES_PART) {
        if (continues && value.data && record_recovery_decode(&record, value) == WEFT_OK)
            keep_deleter(recoveries, record.deleted_by);
        return true;
    }
    if (!continues && !flush(recoveries))
        return false;
    if (copy->parts == 0) {
        memcpy(recoveries->document, document.data, document.size);
        *copy = (struct doc_store_recovery){.document = {recoveries->document, document.size},
                                            .epoch = epoch};
    }
    copy->parts++;
    copy->bytes += value.size;
    if (!value.data || record_recovery_decode(&record, value))
        return true;
    if (record.wall_ms > copy->wall_ms)
        copy->wall_ms = record.wall_ms;
    if (copy->first_ms == 0 || record.wall_ms < copy->first_ms)
        copy->first_ms = record.wall_ms;
    return true;
}

enum weft_status doc_store_recoveries(
    const struct doc_store *doc_store, struct span name, const struct doc_store_recovery *after,
    bool (*visit)(void *context, const struct doc_store_recovery *copy), void *context)
{
    struct recoveries recoveries = {.name = name, .visit = visit, .context = context};
    struct record_key behind;
    struct span from = name;
    if (after) {
        behind = record_key_recovery(after->document, &after->epoch, UINT64_MAX);
        from = record_key_span(&behind);
    }
    enum weft_status status = doc_store->store->scan(doc_store->store, STORE_RECOVERY, from,
                                                     recoveries_visit, &recoveries);
    if (status == WEFT_OK && !recoveries.stopped)
        flush(&recoveries);
    return status;
}

// ----------------------------------------------------------------------------------------- reading

/// Text that has no place in its copy.
struct piece {
    struct weft_id id; // of its first character
    size_t offset;     // in `unplaced`
    size_t size;
};

struct reading {
    const struct doc_store *doc_store;
    struct span name;
    struct weft_epoch epoch; // that the copy is listed under
    struct weft_doc *doc;    // NULL: no part was read yet
    uint64_t parts;
    uint64_t bytes;
    uint64_t atoms;
    uint64_t bytes_max;        // also limits the atoms
    struct times *times;       // NULL: not needed
    struct weft_mark whole;    // the end of the parts that are not late
    bool placed;               // all parts were applied, so what is missing now has no place
    struct weft_buffer cuts;   // where its authors have forked
    struct weft_buffer pieces; // struct piece
    struct weft_buffer unplaced;
    enum weft_status status;
};

static enum weft_status begin(struct reading *reading, const struct weft_epoch *epoch)
{
    struct weft_doc_options options = doc_store_options(reading->doc_store, reading->name, epoch);
    // Late parts come in any order. Only the copy itself can be parked.
    options.limits.parked_runs_max = UINT32_MAX;
    options.limits.parked_bytes_max = SIZE_MAX;
    return weft_doc_create(&reading->doc, &options);
}

static void add_unplaced(void *context, struct weft_id id, const uint8_t *text, size_t size)
{
    struct reading *reading = context;
    struct piece piece = {id, reading->unplaced.size, size};
    enum weft_status status = weft_buffer_append(&reading->unplaced, text, size);
    if (status == WEFT_OK)
        status = weft_buffer_append(&reading->pieces, &piece, sizeof(piece));
    if (status)
        reading->status = status;
}

enum weft_status doc_store_apply_part(struct weft_apply_result *result_out, struct weft_doc *doc,
                                      enum weft_apply_mode mode, struct span delta)
{
    struct weft_id at;
    if (weft_doc_check_delta(&at, doc, NULL, 0, delta.data, delta.size) != WEFT_CONFLICT)
        return weft_doc_apply(result_out, doc, mode, delta.data, delta.size);
    struct weft_buffer cuts;
    weft_buffer_init(&cuts, NULL);
    enum weft_status status =
        weft_cuts_add(&(bool){false}, &cuts, &(struct weft_cut){at.agent, at.seq, WEFT_HEIR_NONE});
    if (status == WEFT_OK)
        status =
            weft_doc_apply_within(result_out, &(uint32_t){0}, doc, &cuts, delta.data, delta.size);
    weft_buffer_finish(&cuts);
    return status;
}

static void read_part(struct reading *reading, const struct record_recovery *record)
{
    struct weft_apply_result result;
    enum weft_status status;
    if (!reading->doc)
        reading->status = begin(reading, record->branch ? &record->epoch : &reading->epoch);
    if (reading->status)
        return;
    // Nothing checked the parts when they were saved, and a few bytes can be millions of atoms.
    struct weft_delta_extent extent;
    if (!reading->placed &&
        weft_delta_measure(&extent, record->delta.data, record->delta.size) == WEFT_OK)
        reading->atoms += extent.atoms;
    if (reading->atoms > reading->bytes_max) {
        reading->status = WEFT_LIMIT;
        return;
    }
    status = reading->placed
                 ? weft_doc_visit_unlike(reading->doc, record->delta.data, record->delta.size,
                                         add_unplaced, reading)
                 : doc_store_apply_part(&result, reading->doc, WEFT_APPLY_PARK, record->delta);
    if (status == WEFT_NO_MEMORY)
        reading->status = status;
}

/// Returns the memory used so far. An operation of a few bytes may take some hundred in a document.
static uint64_t memory_of(const struct reading *reading)
{
    return (reading->doc ? weft_doc_stats(reading->doc).memory : 0) + reading->unplaced.capacity +
           reading->pieces.capacity;
}

static bool read_visit(void *context, struct span key, struct span value)
{
    struct reading *reading = context;
    struct record_recovery record;
    struct span document;
    struct weft_epoch epoch;
    uint64_t part;
    if (!record_key_recovery_decode(&document, &epoch, &part, key) ||
        !span_equal(document, reading->name) || weft_epoch_compare(&epoch, &reading->epoch) != 0)
        return false;
    bool readable = value.data && record_recovery_decode(&record, value) == WEFT_OK;
    if (part == TIMES_PART) {
        if (readable && reading->times &&
            times_merge(reading->times, record.delta) == WEFT_NO_MEMORY)
            reading->status = WEFT_NO_MEMORY;
        return reading->status == WEFT_OK;
    }
    reading->parts++;
    reading->bytes += value.size;
    if (readable)
        read_part(reading, &record);
    if (reading->doc && part < LATE_PART)
        reading->whole = weft_doc_mark(reading->doc);
    if (reading->status == WEFT_OK && reading->bytes + memory_of(reading) > reading->bytes_max)
        reading->status = WEFT_LIMIT;
    return reading->status == WEFT_OK;
}

static enum weft_status read_parts(struct reading *reading)
{
    reading->bytes = 0;
    struct store *store = reading->doc_store->store;
    struct record_key from = record_key_recovery(reading->name, &reading->epoch, 0);
    enum weft_status status =
        store->scan(store, STORE_RECOVERY, record_key_span(&from), read_visit, reading);
    return status ? status : reading->status;
}

/// Collects text that was deleted from a branch of a fork. The deletion may have been meant for the
/// other branch's character of the same number.
static bool add_deleted(void *context, const struct weft_span *span)
{
    struct reading *reading = context;
    struct weft_cut cut;
    if (!span->visible && span->text &&
        weft_cuts_find(&cut, reading->cuts.data, reading->cuts.size, span->id.agent) == WEFT_OK &&
        span->id.seq + span->length > cut.seq)
        add_unplaced(reading, span->id, span->text, span->text_size);
    return reading->status == WEFT_OK;
}

static enum weft_status read_deleted(struct reading *reading)
{
    struct weft_epoch of_copy = weft_doc_epoch(reading->doc);
    struct weft_epoch now;
    if (doc_store_epoch(&now, reading->doc_store, reading->name) ||
        weft_epoch_compare(&of_copy, &now) != 0 ||
        doc_store_cuts(&reading->cuts, reading->doc_store, reading->name)) {
        reading->cuts.size = 0;
        if (doc_store_recovery_cuts(&reading->cuts, reading->doc_store, reading->name, &of_copy))
            return WEFT_NO_MEMORY;
    }
    // If the epoch ended before a fork was found, there is no cut, but the copy has both branches.
    const struct piece *pieces = (const struct piece *)(const void *)reading->pieces.data;
    for (size_t i = 0; i < reading->pieces.size / sizeof(*pieces); i++) {
        struct weft_cut cut = {pieces[i].id.agent, pieces[i].id.seq, WEFT_HEIR_NONE};
        if (cut.seq < weft_doc_next_seq(reading->doc, cut.agent) &&
            weft_cuts_add(&(bool){false}, &reading->cuts, &cut) == WEFT_NO_MEMORY)
            return WEFT_NO_MEMORY;
    }
    if (reading->cuts.size > 0)
        weft_doc_visit_spans(reading->doc, add_deleted, reading);
    return reading->status;
}

/// Sorts by author and seq. If two pieces begin at the same character, the longer one comes first.
static int compare_pieces(const void *left, const void *right)
{
    const struct piece *a = left;
    const struct piece *b = right;
    if (a->id.agent != b->id.agent)
        return a->id.agent < b->id.agent ? -1 : 1;
    if (a->id.seq != b->id.seq)
        return a->id.seq < b->id.seq ? -1 : 1;
    return (a->size < b->size) - (a->size > b->size);
}

/// Appends the text that has no place. Pieces that arrived twice are included once.
static enum weft_status put_unplaced(struct weft_buffer *out, struct reading *reading)
{
    struct piece *pieces = (struct piece *)(void *)reading->pieces.data;
    size_t count = reading->pieces.size / sizeof(*pieces);
    const struct piece *last = NULL;
    enum weft_status status = WEFT_OK;
    if (count > 1)
        qsort(pieces, count, sizeof(*pieces), compare_pieces);
    for (size_t i = 0; i < count && status == WEFT_OK; i++) {
        const struct piece *piece = &pieces[i];
        const uint8_t *text = reading->unplaced.data + piece->offset;
        if (last && last->id.agent == piece->id.agent && last->id.seq == piece->id.seq &&
            memcmp(reading->unplaced.data + last->offset, text, piece->size) == 0)
            continue;
        if (!last || last->id.agent != piece->id.agent)
            status = weft_buffer_append(out, "\n\n", last ? 1 : 2);
        if (status)
            return status;
        status = weft_buffer_append(out, text, piece->size);
        last = piece;
    }
    return status;
}

/// Appends the text of a copy whose parts were all applied, and then the text that has no place.
static enum weft_status put_text(struct weft_buffer *out, struct reading *reading)
{
    reading->placed = true;
    enum weft_status status = read_parts(reading);
    if (status)
        return status;
    status = read_deleted(reading);
    if (status)
        return status;
    status = format_write_accepted(out, reading->doc, weft_doc_length(reading->doc, WEFT_SCALARS),
                                   RICH_WORK_EDIT_MAX);
    if (status == WEFT_LIMIT) // too many marks must not make a copy unreadable
        status = weft_doc_text(out, reading->doc);
    if (status)
        return status;
    return put_unplaced(out, reading);
}

enum weft_status doc_store_recovery_document(struct weft_doc **doc_out, struct weft_mark *late_out,
                                             struct times *times, const struct doc_store *doc_store,
                                             struct span name, const struct weft_epoch *epoch,
                                             uint64_t bytes_max)
{
    struct reading reading = {.doc_store = doc_store,
                              .name = name,
                              .epoch = *epoch,
                              .bytes_max = bytes_max,
                              .times = times};
    enum weft_status status = read_parts(&reading);
    if (status == WEFT_OK && !reading.doc)
        status = reading.parts == 0 ? WEFT_NOT_FOUND : WEFT_MALFORMED;
    if (status)
        weft_doc_destroy(reading.doc);
    else
        *doc_out = reading.doc;
    if (late_out)
        *late_out = reading.whole;
    return status;
}

enum weft_status doc_store_recovery_text(struct weft_buffer *text_out,
                                         const struct doc_store *doc_store, struct span name,
                                         const struct weft_epoch *epoch, uint64_t bytes_max)
{
    struct reading reading = {
        .doc_store = doc_store, .name = name, .epoch = *epoch, .bytes_max = bytes_max};
    size_t before = text_out->size;
    weft_buffer_init(&reading.pieces, &doc_store->allocator);
    weft_buffer_init(&reading.unplaced, &doc_store->allocator);
    weft_buffer_init(&reading.cuts, &doc_store->allocator);
    enum weft_status status = read_parts(&reading);
    if (status == WEFT_OK && reading.parts == 0)
        status = WEFT_NOT_FOUND;
    if (status == WEFT_OK && reading.doc) // otherwise all of its parts are damaged
        status = put_text(text_out, &reading);
    weft_buffer_finish(&reading.pieces);
    weft_buffer_finish(&reading.unplaced);
    weft_buffer_finish(&reading.cuts);
    weft_doc_destroy(reading.doc);
    if (status)
        text_out->size = before;
    return status;
}

// -------------------------------------------------------------------------------- from other nodes

#define IMPORT_CHECK_BYTES (16U << 20) // a larger copy is not loaded to look for duplicates

bool doc_store_is_local_part(uint64_t part, struct span value)
{
    struct record_recovery record;
    return part >= LATE_PART || (record_recovery_decode(&record, value) == WEFT_OK &&
                                 (part == TIMES_PART ? record.cuts.size > 0 : record.branch));
}

/// Returns whether a copy that this node made itself has all operations of a delta.
static bool own_copy_covers(const struct doc_store *doc_store, struct span name,
                            const struct weft_epoch *copy, uint64_t number, struct span delta)
{
    struct record_recovery own;
    struct weft_apply_result result = {0};
    struct weft_doc *doc;
    if (number < IMPORT_NUMBER_MAX && find_part(&own, doc_store, name, copy, number) &&
        span_equal(own.delta, delta))
        return true;
    if (!find_part(&own, doc_store, name, copy, 0) ||
        doc_store_recovery_document(&doc, NULL, NULL, doc_store, name, copy, IMPORT_CHECK_BYTES))
        return false;
    struct weft_id fork;
    bool covers =
        weft_doc_check_delta(&fork, doc, NULL, 0, delta.data, delta.size) == WEFT_OK &&
        weft_doc_apply(&result, doc, WEFT_APPLY_STRICT, delta.data, delta.size) == WEFT_OK &&
        result.atoms_applied == 0 && result.runs_missing == 0;
    weft_doc_destroy(doc);
    return covers;
}

bool doc_store_copy_covers(const struct doc_store *doc_store, struct span name,
                           const struct weft_epoch *copy, struct span delta)
{
    return own_copy_covers(doc_store, name, copy, 0, delta);
}

/// Adds what another node knows about a copy: more times, a renewal, or cuts.
static enum weft_status merge_times_part(const struct doc_store *doc_store, struct span name,
                                         const struct weft_epoch *copy,
                                         const struct record_recovery *own,
                                         const struct record_recovery *other)
{
    bool changed =
        other->branch == own->branch ? other->delta.size > own->delta.size : other->branch;
    struct record_recovery merged = changed ? *other : *own;
    if (merged.kept.size == 0 && weft_epoch_compare(&own->epoch, &other->epoch) == 0) {
        merged.kept = changed ? own->kept : other->kept;
        changed |= merged.kept.size > 0;
    }
    struct weft_buffer cuts;
    weft_buffer_init(&cuts, &doc_store->allocator);
    enum weft_status status =
        own->cuts.size > 0 ? weft_cuts_merge(&(bool){false}, &cuts, own->cuts.data, own->cuts.size)
                           : WEFT_OK;
    if (status == WEFT_OK && other->cuts.size > 0)
        status = weft_cuts_merge(&changed, &cuts, other->cuts.data, other->cuts.size);
    merged.cuts = span_of_buffer(&cuts);
    if (status == WEFT_OK && changed)
        status = put_part(doc_store, name, copy, TIMES_PART, &merged);
    weft_buffer_finish(&cuts);
    return status == WEFT_LIMIT ? WEFT_MALFORMED : status;
}

enum weft_status doc_store_import_recovery(const struct doc_store *doc_store, struct span name,
                                           const struct weft_epoch *copy, uint64_t part,
                                           struct span value)
{
    struct record_recovery record;
    struct record_recovery own;
    uint64_t number = part < IMPORT_NUMBER_MAX ? part : (part >> IMPORT_SHIFT) - 1;
    if (record_recovery_decode(&record, value))
        return WEFT_MALFORMED;
    if (part < IMPORT_NUMBER_MAX)
        part = imported_part(part, record.delta);
    if (find_part(&own, doc_store, name, copy, part))
        return part == TIMES_PART ? merge_times_part(doc_store, name, copy, &own, &record)
                                  : WEFT_OK;
    if (part < TIMES_PART && own_copy_covers(doc_store, name, copy, number, record.delta))
        return WEFT_OK;
    struct record_key key = record_key_recovery(name, copy, part);
    return doc_store->store->put(doc_store->store, STORE_RECOVERY, record_key_span(&key), value);
}

// ----------------------------------------------------------------------------------- carrying over

/// An agent whose id has changed.
struct renamed {
    uint64_t before;
    uint64_t now;
};

static int compare_renamed(const void *a, const void *b)
{
    const struct renamed *x = a;
    const struct renamed *y = b;
    return (x->now > y->now) - (x->now < y->now);
}

/// Translates the times of a copy to the new ids of its agents. Only reserved agents have new ones,
/// and all operations of such an agent arrived at once. The result is sorted, because there may be
/// very many.
static enum weft_status rename_times(struct times *times_out, const struct times *times,
                                     const struct weft_doc *doc, struct weft_buffer *renamed)
{
    struct renamed *pairs = (void *)renamed->data;
    size_t count = renamed->size / sizeof(*pairs);
    enum weft_status status = WEFT_OK;
    uint64_t from = 0;
    for (size_t i = 0; i < times_count(times) && status == WEFT_OK; i++) {
        const struct times_step *step = times_at(times, i);
        from = i > 0 && times_at(times, i - 1)->agent == step->agent ? from : 0;
        if (step->second && !(step->agent & WEFT_AGENT_RESERVED_BIT))
            status = times_record(times_out, step->agent, from, step->next, step->second);
        from = step->next;
    }
    if (count > 1)
        qsort(pairs, count, sizeof(*pairs), compare_renamed);
    for (size_t i = 0; i < count && status == WEFT_OK; i++) {
        uint64_t second = times_of(times, pairs[i].before, 0);
        if (second) {
            status = times_record(times_out, pairs[i].now, 0, weft_doc_next_seq(doc, pairs[i].now),
                                  second);
        }
    }
    return status;
}

enum weft_status doc_store_carry_over(struct weft_doc **doc_out, struct times *times_out,
                                      const struct weft_doc *doc, const struct times *times,
                                      const struct weft_doc_options *options)
{
    struct weft_buffer renamed;
    weft_buffer_init(&renamed, options->allocator);
    enum weft_status status = weft_doc_carry_over(doc_out, &renamed, doc, options);
    if (status == WEFT_OK)
        status = rename_times(times_out, times, *doc_out, &renamed);
    weft_buffer_finish(&renamed);
    return status;
}
