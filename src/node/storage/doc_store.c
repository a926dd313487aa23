// SPDX-License-Identifier: MIT
// Loads, lists and saves documents. doc_store_recovery_copies.c does the same for recovery copies.
#include "node/storage/doc_store.h"

#include <string.h>

#include "base/spans.h"
#include "codec/forks.h"
#include "node/storage/listing_summary.h"

/// Reads a table's record of a document, for the caller to decode.
/// @return as store->get().
static enum weft_status get(struct span *value_out, const struct doc_store *doc_store,
                            enum store_table table, struct span name)
{
    return doc_store->store->get(doc_store->store, value_out, table, name);
}

/// Reads the epoch record. If there is none, it is the first epoch. The cuts are borrowed.
static enum weft_status get_epoch(struct record_epoch *record_out,
                                  const struct doc_store *doc_store, struct span name)
{
    struct span value;
    enum weft_status status = get(&value, doc_store, STORE_EPOCHS, name);
    if (status == WEFT_NOT_FOUND) {
        *record_out = (struct record_epoch){0};
        return WEFT_OK;
    }
    return status ? status : record_epoch_decode(record_out, value);
}

enum weft_status doc_store_epoch(struct weft_epoch *epoch_out, const struct doc_store *doc_store,
                                 struct span name)
{
    struct record_epoch record;
    enum weft_status status = get_epoch(&record, doc_store, name);
    if (status == WEFT_OK)
        *epoch_out = record.epoch;
    return status;
}

enum weft_status doc_store_cuts(struct weft_buffer *cuts_out, const struct doc_store *doc_store,
                                struct span name)
{
    struct record_epoch record;
    enum weft_status status = get_epoch(&record, doc_store, name);
    if (status)
        return status;
    cuts_out->size = 0;
    return record.cuts.size ? weft_buffer_append(cuts_out, record.cuts.data, record.cuts.size)
                            : WEFT_OK;
}

/// Fills `head` from its DOCUMENTS record. `head->epoch` must be set.
static void fill_head(struct doc_store_head *head, const struct record_document *record)
{
    head->recorded = true;
    head->change = record->change;
    head->wall_ms = record->wall_ms;
    head->listed = record->listed;
    head->trashed = record->trashed;
    head->current = weft_epoch_compare(&record->epoch, &head->epoch) == 0;
    if (head->current) {
        head->through = record->through;
        head->summarized = record->summarized;
        head->structure_size = record->structure_size;
        head->atoms = record->atoms;
        head->length = record->length;
        head->text_size = record->text_size;
        head->digest = record->digest;
    }
}

/// Checks that a name without a DOCUMENTS record has no snapshot either. If it has one, a damaged
/// key hides the record.
static enum weft_status check_unused(const struct doc_store *doc_store, struct span name)
{
    struct span value;
    enum weft_status status = get(&value, doc_store, STORE_SNAPSHOTS, name);
    if (status == WEFT_NOT_FOUND)
        status = get(&value, doc_store, STORE_TEXTS, name);
    if (status == WEFT_OK)
        return WEFT_MALFORMED;
    return status == WEFT_NOT_FOUND ? WEFT_OK : status;
}

enum weft_status doc_store_head(struct doc_store_head *head_out, const struct doc_store *doc_store,
                                struct span name)
{
    struct doc_store_head head = {0};
    struct record_document record;
    struct span value;
    enum weft_status status = doc_store_epoch(&head.epoch, doc_store, name);
    if (status)
        return status;
    status = get(&value, doc_store, STORE_DOCUMENTS, name);
    if (status == WEFT_OK)
        status = record_document_decode(&record, value);
    if (status == WEFT_OK && weft_epoch_compare(&record.epoch, &head.epoch) > 0)
        return WEFT_MALFORMED; // a damaged key hides the record of its epoch
    if (status == WEFT_OK)
        fill_head(&head, &record);
    else if (status == WEFT_NOT_FOUND)
        status = check_unused(doc_store, name);
    if (status == WEFT_OK)
        *head_out = head;
    return status;
}

// ----------------------------------------------------------------------------------------- loading

struct weft_doc_options doc_store_options(const struct doc_store *doc_store, struct span name,
                                          const struct weft_epoch *epoch)
{
    return (struct weft_doc_options){
        .allocator = &doc_store->allocator,
        .name = name.data,
        .name_size = name.size,
        .epoch = *epoch,
        .limits = doc_store->limits,
    };
}

/// Loads the snapshot, or creates an empty document if this epoch has none.
static enum weft_status load_snapshot(struct weft_doc **doc_out, const struct doc_store *doc_store,
                                      const struct doc_store_head *head, struct span name,
                                      struct times *times)
{
    struct weft_doc_options options = doc_store_options(doc_store, name, &head->epoch);
    struct record_snapshot record;
    struct span value;
    struct span text;
    if (!head->current || head->structure_size == 0)
        return weft_doc_create(doc_out, &options);
    enum weft_status status = get(&value, doc_store, STORE_SNAPSHOTS, name);
    if (status == WEFT_OK)
        status = record_snapshot_decode(&record, value);
    if (status == WEFT_OK)
        status = get(&text, doc_store, STORE_TEXTS, name);
    // The DOCUMENTS record says that there is one.
    if (status)
        return status == WEFT_NOT_FOUND ? WEFT_MALFORMED : status;
    struct weft_snapshot snapshot = {
        record.structure.data, record.structure.size, text.data, text.size,
        record.tombs.data,     record.tombs.size};
    if (times && times_merge(times, record.times) == WEFT_NO_MEMORY)
        return WEFT_NO_MEMORY;
    return weft_doc_load(doc_out, &snapshot, &options);
}

struct replay {
    const struct doc_store *doc_store;
    struct weft_doc *doc;
    struct weft_buffer cuts; // what to leave out
    struct doc_store_head *head;
    struct span name;
    struct times *times; // may be NULL
    enum weft_status status;
    bool again;    // all entries have been tried before
    bool missing;  // in this round, an operation depended on a missing one
    bool progress; // in this round, an operation was applied
};

/// Records when an entry arrived. Ignores malformed times, since they are only a help.
/// @return WEFT_OK or WEFT_NO_MEMORY.
static enum weft_status record_times(struct times *times, const struct record_entry *entry)
{
    enum weft_status status = WEFT_OK;
    if (entry->kind == RECORD_TIMES)
        status = times_merge(times, entry->delta);
    else if (entry->kind == RECORD_DELTA && entry->wall_ms)
        status = times_record_delta(times, entry->delta, entry->wall_ms / 1000);
    return status == WEFT_NO_MEMORY ? status : WEFT_OK;
}

/// Applies an entry just as it was applied when it arrived: anything left out then is left out now.
/// Entries that arrived while the document was damaged were not applied. They may be in any order,
/// and if they began an epoch, no record says so.
static void replay_entry(struct replay *replay, uint64_t number, const struct record_entry *entry,
                         size_t size)
{
    struct weft_apply_result result = {0};
    if (number <= replay->head->through)
        return;

    int order = weft_epoch_compare(&entry->epoch, &replay->head->epoch);
    if (order >= 0 && record_entry_is_newer(entry))
        replay->status = WEFT_UNSUPPORTED;
    else if (order > 0)
        replay->status = WEFT_MALFORMED;
    if (order == 0 && replay->times && !replay->again && record_times(replay->times, entry)) {
        replay->status = WEFT_NO_MEMORY;
        return;
    }
    if (order != 0 || entry->kind != RECORD_DELTA)
        return;

    uint32_t runs_cut;
    enum weft_status status = weft_doc_apply_within(&result, &runs_cut, replay->doc, &replay->cuts,
                                                    entry->delta.data, entry->delta.size);
    if (status == WEFT_NO_MEMORY || status == WEFT_UNSUPPORTED) {
        replay->status = status;
        return;
    }

    replay->missing |=
        result.runs_missing > 0 &&
        !doc_store_is_left_out(replay->doc_store, replay->name, &entry->epoch, entry->delta);
    replay->progress |= result.atoms_applied > 0;
    if (replay->again)
        return;
    replay->head->replayed_bytes += size;
}

static bool replay_visit(void *context, uint64_t number, const struct record_entry *entry,
                         struct span value)
{
    struct replay *replay = context;
    if (!entry)
        replay->head->damaged_entry = number;
    else if (span_equal(entry->document, replay->name))
        replay_entry(replay, number, entry, value.size);
    return replay->status == WEFT_OK;
}

uint64_t doc_store_entry_ms(const struct doc_store *doc_store, uint64_t number)
{
    struct record_entry entry;
    struct span value;
    struct record_key key = record_key_u64(number);
    return get(&value, doc_store, STORE_JOURNAL, record_key_span(&key)) ||
                   record_entry_decode(&entry, value)
               ? 0
               : entry.wall_ms;
}

/// Applies the entries with these numbers. If one is damaged, the document is damaged.
static enum weft_status replay_numbers(struct replay *replay, const uint64_t *numbers, size_t count)
{
    for (size_t i = 0; i < count && replay->status == WEFT_OK; i++) {
        struct record_entry entry;
        struct span value;
        if (numbers[i] <= replay->head->through)
            continue;
        struct record_key key = record_key_u64(numbers[i]);
        enum weft_status status =
            get(&value, replay->doc_store, STORE_JOURNAL, record_key_span(&key));
        if (status == WEFT_OK)
            status = record_entry_decode(&entry, value);
        if (status)
            return status == WEFT_STORAGE ? WEFT_STORAGE : WEFT_MALFORMED;
        replay_visit(replay, numbers[i], &entry, value);
    }
    return replay->status;
}

/// Applies the document's entries repeatedly until nothing more can be applied. Every entry was
/// journaled for one of three reasons: it was applied, the document could not be read at that time,
/// or it is in a recovery copy. So any other entry that cannot be applied depends on a damaged one
/// that is gone. The document then counts as damaged as well, so that it is fetched before its
/// entries are checkpointed and removed.
static enum weft_status replay_all(struct replay *replay, const uint64_t *numbers, size_t count)
{
    do {
        replay->missing = replay->progress = false;
        enum weft_status status =
            numbers ? replay_numbers(replay, numbers, count)
                    : doc_store_journal(replay->doc_store, replay->head->through + 1, replay_visit,
                                        replay);
        if (status)
            return status;
        if (replay->status)
            return replay->status;
        replay->again = true;
    } while (replay->missing && replay->progress);
    return replay->missing ? WEFT_MALFORMED : WEFT_OK;
}

enum weft_status doc_store_load(struct weft_doc **doc_out, struct doc_store_head *head_out,
                                const struct doc_store *doc_store, struct span name,
                                const uint64_t *numbers, size_t number_count,
                                struct times *times_out)
{
    struct doc_store_head head;
    struct weft_doc *doc = NULL;
    enum weft_status status = doc_store_head(&head, doc_store, name);
    if (times_out)
        times_clear(times_out);
    if (status == WEFT_OK)
        status = load_snapshot(&doc, doc_store, &head, name, times_out);
    if (status)
        return status;
    struct replay replay = {
        .doc_store = doc_store, .doc = doc, .head = &head, .name = name, .times = times_out};
    weft_buffer_init(&replay.cuts, &doc_store->allocator);
    status = doc_store_cuts(&replay.cuts, doc_store, name);
    if (status)
        goto out;
    status = replay_all(&replay, numbers, number_count);
out:
    weft_buffer_finish(&replay.cuts);
    if (status) {
        weft_doc_destroy(doc);
        return status;
    }
    *doc_out = doc;
    *head_out = head;
    return WEFT_OK;
}

bool doc_store_needs_entry(const struct doc_store *doc_store, const struct store_damage *damage)
{
    struct doc_store_head head;
    struct span name = span_of_text(damage->document);
    return name.size > 0 && doc_store_head(&head, doc_store, name) == WEFT_OK && head.recorded &&
           damage->entry > head.through && damage->epoch_counter >= head.epoch.counter;
}

enum weft_status doc_store_remains(struct weft_doc **doc_out, struct span *text_out,
                                   struct doc_store_head *head_out,
                                   const struct doc_store *doc_store, struct span name,
                                   struct times *times_out)
{
    struct record_document document;
    struct record_snapshot snapshot;
    struct span value;
    *doc_out = NULL;
    *head_out = (struct doc_store_head){0};
    if (!get(&value, doc_store, STORE_DOCUMENTS, name) &&
        !record_document_decode(&document, value)) {
        head_out->epoch = document.epoch;
        fill_head(head_out, &document);
    } else if (!get(&value, doc_store, STORE_SNAPSHOTS, name) &&
               !record_snapshot_decode(&snapshot, value)) {
        *head_out = (struct doc_store_head){
            .epoch = snapshot.epoch, .current = true, .structure_size = value.size};
    }
    if (get(text_out, doc_store, STORE_TEXTS, name))
        *text_out = (struct span){0};
    times_clear(times_out);
    enum weft_status status = head_out->structure_size > 0
                                  ? load_snapshot(doc_out, doc_store, head_out, name, times_out)
                                  : WEFT_OK;
    return status == WEFT_NO_MEMORY || status == WEFT_STORAGE ? status : WEFT_OK;
}

enum weft_status doc_store_text(struct span *text_out, const struct doc_store *doc_store,
                                const struct doc_store_head *head, struct span name)
{
    if (!head->current || head->atoms == 0)
        return WEFT_NOT_FOUND;
    return get(text_out, doc_store, STORE_TEXTS, name);
}

enum weft_status doc_store_times(struct times *times, const struct doc_store *doc_store,
                                 struct span name)
{
    struct record_snapshot record;
    struct span value;
    enum weft_status status = get(&value, doc_store, STORE_SNAPSHOTS, name);
    if (status)
        return status;
    return record_snapshot_decode(&record, value) ? WEFT_MALFORMED
                                                  : times_merge(times, record.times);
}

// ----------------------------------------------------------------------------------------- listing

struct listing {
    const struct doc_store *doc_store;
    struct span after;
    struct span prefix;
    bool (*visit)(void *context, struct span name, const struct doc_store_head *head);
    void *context;
    enum doc_store_choice (*choose)(void *context, uint64_t wall_ms, struct span name);
};

static bool visit_record(const struct listing *listing, struct span name,
                         const struct record_document *record)
{
    struct doc_store_head head = {.epoch = record->epoch, // rewritten with every epoch
                                  .changed_by = record->changed_by,
                                  .first_line = record->first_line,
                                  .title = record->title,
                                  .folder = record->folder,
                                  .path = record->path,
                                  .rich = record->rich,
                                  .comments = record->comments};
    fill_head(&head, record);
    return listing->visit(listing->context, name, &head);
}

/// A list in the order of names.
struct name_walk {
    struct listing listing;
    struct span last; // the last valid name that was passed, or where the list begins
    uint8_t last_bytes[RECORD_KEY_BYTES_MAX];
    bool is_stopped;
    enum weft_status status;
};

static void pass_name(struct name_walk *walk, struct span name)
{
    if (name.size <= sizeof(walk->last_bytes))
        walk->last = (struct span){memcpy(walk->last_bytes, name.data, name.size), name.size};
}

/// Visits the document of the next snapshot as damaged, if it has no record.
static bool visit_orphan(void *context, struct span key, struct span value)
{
    struct name_walk *walk = context;
    const struct listing *listing = &walk->listing;
    bool is_passed = walk->last.data == walk->last_bytes || span_equal(key, listing->after);
    if (is_passed && span_equal(key, walk->last))
        return true;
    if (record_stored_name_valid(key) && span_begins(key, listing->prefix) &&
        get(&value, listing->doc_store, STORE_DOCUMENTS, key) == WEFT_NOT_FOUND) {
        walk->is_stopped = !listing->visit(listing->context, key, nullptr);
        pass_name(walk, key);
    }
    return false;
}

static bool list_visit(void *context, struct span key, struct span value)
{
    struct name_walk *walk = context;
    const struct listing *listing = &walk->listing;
    struct record_document record;
    if (listing->after.size > 0 && span_equal(key, listing->after))
        return true;

    // A record whose key is no name any more still lies where its true name belongs, and the
    // snapshot there has that name. Otherwise the document would just be missing from all lists.
    if (!value.data && !record_stored_name_valid(key)) {
        struct store *store = listing->doc_store->store;
        walk->status = store->scan(store, STORE_SNAPSHOTS, walk->last, visit_orphan, walk);
        if (walk->status || walk->is_stopped)
            return false;
    } else {
        pass_name(walk, key);
    }

    if (!span_begins(key, listing->prefix))
        return false;
    if (!value.data || record_document_decode(&record, value))
        return listing->visit(listing->context, key, NULL);
    return visit_record(listing, key, &record);
}

enum weft_status
doc_store_list(const struct doc_store *doc_store, struct span after, struct span prefix,
               bool (*visit)(void *context, struct span name, const struct doc_store_head *head),
               void *context)
{
    struct span from = span_compare(after, prefix) < 0 ? prefix : after;
    if (from.size > RECORD_NAME_BYTES_MAX + 1)
        from.size = RECORD_NAME_BYTES_MAX + 1; // longer than any name, so nothing is skipped
    struct name_walk walk = {{doc_store, after, prefix, visit, context, nullptr}, .last = from};
    enum weft_status status =
        doc_store->store->scan(doc_store->store, STORE_DOCUMENTS, from, list_visit, &walk);
    return status ? status : walk.status;
}

struct span doc_store_skip_to(uint8_t out[RECORD_NAME_BYTES_MAX + 1], struct span after,
                              struct span name)
{
    if (span_compare(after, name) >= 0 || name.size > RECORD_NAME_BYTES_MAX ||
        name.data[name.size - 1] == 0)
        return after;
    memcpy(out, name.data, name.size);
    out[name.size - 1]--;
    out[name.size] = 0xff; // no name contains this byte
    return (struct span){out, name.size + 1};
}

/// Skips outdated index entries, whose documents have changed again since.
static bool recent_visit(void *context, struct span key, struct span value)
{
    struct listing *listing = context;
    struct record_document record;
    struct span name;
    uint64_t wall_ms;
    (void)value;
    if (!record_key_recent_decode(&wall_ms, &name, key))
        return true;
    enum doc_store_choice choice = listing->choose(listing->context, wall_ms, name);
    if (choice != DOC_STORE_VISIT)
        return choice == DOC_STORE_SKIP;
    enum weft_status status = get(&value, listing->doc_store, STORE_DOCUMENTS, name);
    if (status == WEFT_NOT_FOUND)
        return true;
    if (status || record_document_decode(&record, value))
        return listing->visit(listing->context, name, NULL);
    return !record.listed || record.wall_ms != wall_ms || visit_record(listing, name, &record);
}

enum weft_status
doc_store_recent(const struct doc_store *doc_store, uint64_t wall_ms, struct span after,
                 enum doc_store_choice (*choose)(void *context, uint64_t wall_ms, struct span name),
                 bool (*visit)(void *context, struct span name, const struct doc_store_head *head),
                 void *context)
{
    struct listing listing = {
        .doc_store = doc_store, .visit = visit, .context = context, .choose = choose};
    struct record_key from = record_key_recent(wall_ms, after);
    if (after.size > 0)
        from.bytes[from.size++] = 0; // the first key after it
    return doc_store->store->scan(doc_store->store, STORE_RECENT, record_key_span(&from),
                                  recent_visit, &listing);
}

struct journal_walk {
    bool (*visit)(void *context, uint64_t number, const struct record_entry *entry,
                  struct span value);
    void *context;
};

static bool journal_visit(void *context, struct span key, struct span value)
{
    struct journal_walk *walk = context;
    struct record_entry entry;
    uint64_t number;
    if (!record_key_u64_decode(&number, key))
        return true;
    bool good = value.data && record_entry_decode(&entry, value) == WEFT_OK;
    return walk->visit(walk->context, number, good ? &entry : NULL, value);
}

enum weft_status doc_store_journal(const struct doc_store *doc_store, uint64_t from,
                                   bool (*visit)(void *context, uint64_t number,
                                                 const struct record_entry *entry,
                                                 struct span value),
                                   void *context)
{
    struct journal_walk walk = {visit, context};
    struct record_key key = record_key_u64(from);
    return doc_store->store->scan(doc_store->store, STORE_JOURNAL, record_key_span(&key),
                                  journal_visit, &walk);
}

// ------------------------------------------------------------------------------------------ saving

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
        .summarized = head->summarized,
    };
    struct weft_buffer value;
    enum weft_status status = WEFT_OK;
    if (summary) {
        record.changed_by = summary_changed_by(summary);
        record.first_line = summary_first_line(summary);
        record.title = summary_title(&summary->heading);
        record.folder = summary_folder(&summary->heading);
        record.path = summary_path(&summary->heading);
        record.trashed = summary->heading.trashed;
        record.rich = summary->rich;
        record.comments = summary->comments;
    }
    weft_buffer_init(&value, &doc_store->allocator);
    if (before->listed && !(head->listed && head->wall_ms == before->wall_ms))
        status = doc_store->store->remove(doc_store->store, STORE_RECENT, record_key_span(&old));
    if (status)
        goto out;
    if (head->listed)
        status = put(doc_store, STORE_RECENT, record_key_span(&place), (struct span){&nil, 1});
    if (status)
        goto out;
    status = record_document_encode(&value, &record);
    if (status)
        goto out;
    status = put(doc_store, STORE_DOCUMENTS, name, span_of_buffer(&value));
out:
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

void doc_store_snapshot_init(struct doc_store_snapshot *snapshot,
                             const struct weft_allocator *allocator)
{
    *snapshot = (struct doc_store_snapshot){0};
    weft_buffer_init(&snapshot->record, allocator);
    weft_buffer_init(&snapshot->text, allocator);
}

void doc_store_snapshot_finish(struct doc_store_snapshot *snapshot)
{
    weft_buffer_finish(&snapshot->record);
    weft_buffer_finish(&snapshot->text);
}

enum weft_status doc_store_snapshot_encode(struct doc_store_snapshot *snapshot,
                                           struct weft_doc *doc, const struct times *times)
{
    struct weft_buffer structure;
    struct weft_buffer tombs;
    struct weft_buffer steps;
    weft_buffer_init(&structure, &snapshot->text.allocator);
    weft_buffer_init(&tombs, &snapshot->text.allocator);
    weft_buffer_init(&steps, &snapshot->text.allocator);
    enum weft_status status = times_count(times) ? times_encode(&steps, times) : WEFT_OK;
    if (status)
        goto out;
    status = weft_doc_snapshot(&structure, &snapshot->text, &tombs, doc);
    if (status)
        goto out;
    status = weft_doc_digest(&snapshot->digest, doc);
    if (status)
        goto out;
    struct weft_doc_stats stats = weft_doc_stats(doc);
    struct record_snapshot record = {weft_doc_epoch(doc), span_of_buffer(&structure),
                                     span_of_buffer(&tombs), span_of_buffer(&steps)};
    snapshot->atoms = stats.atoms;
    snapshot->length = stats.length;
    snapshot->structure_size = structure.size + tombs.size;
    status = record_snapshot_encode(&snapshot->record, &record);
out:
    weft_buffer_finish(&structure);
    weft_buffer_finish(&tombs);
    weft_buffer_finish(&steps);
    return status;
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
    // Times have whole seconds. Keep the milliseconds if they are known, so that documents that
    // changed in the same second are listed in the right order.
    if (newest == 0 || wall_ms / 1000 == newest)
        next->wall_ms = wall_ms;
    else if (next->wall_ms / 1000 != newest)
        next->wall_ms = newest * 1000;
    next->listed = weft_doc_stats(doc).atoms > 0 && !record_is_file(name);
    return put_head(doc_store, name, before, next, &summary);
}

enum weft_status doc_store_save_snapshot(const struct doc_store *doc_store, struct span name,
                                         struct doc_store_snapshot *snapshot,
                                         const struct weft_doc *doc, struct doc_store_head *head,
                                         const struct times *times, uint64_t through,
                                         uint64_t wall_ms)
{
    struct store *store = doc_store->store;
    struct doc_store_head next = *head;
    next.through = through;
    next.digest = snapshot->digest;
    next.atoms = snapshot->atoms;
    next.length = snapshot->length;
    next.text_size = snapshot->text.size;
    next.structure_size = snapshot->structure_size;
    enum weft_status status = store->put_buffer(store, STORE_SNAPSHOTS, name, &snapshot->record);
    if (status)
        return status;
    status = store->put_buffer(store, STORE_TEXTS, name, &snapshot->text);
    if (status)
        return status;
    status = put_change(doc_store, name, &next, through);
    if (status)
        return status;
    status = put_summary(doc_store, name, doc, head, &next, times, wall_ms);
    if (status == WEFT_OK)
        *head = next;
    return status;
}

enum weft_status doc_store_save(const struct doc_store *doc_store, struct span name,
                                struct weft_doc *doc, struct doc_store_head *head,
                                const struct times *times, uint64_t through, uint64_t wall_ms)
{
    struct doc_store_snapshot snapshot;
    doc_store_snapshot_init(&snapshot, &doc_store->allocator);
    enum weft_status status = doc_store_snapshot_encode(&snapshot, doc, times);
    if (status == WEFT_OK)
        status =
            doc_store_save_snapshot(doc_store, name, &snapshot, doc, head, times, through, wall_ms);
    doc_store_snapshot_finish(&snapshot);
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
    if (status)
        goto out;
    status = put(doc_store, STORE_EPOCHS, name, span_of_buffer(&value));
out:
    weft_buffer_finish(&value);
    return status;
}

enum weft_status doc_store_remove(const struct doc_store *doc_store, struct span name,
                                  const struct doc_store_head *head)
{
    static const enum store_table by_name[] = {STORE_DOCUMENTS, STORE_SNAPSHOTS, STORE_TEXTS,
                                               STORE_EPOCHS};
    struct store *store = doc_store->store;
    struct record_key change = record_key_change(head->change, name);
    struct record_key recent = record_key_recent(head->wall_ms, name);
    for (size_t i = 0; i < sizeof(by_name) / sizeof(*by_name); i++)
        if (store->remove(store, by_name[i], name))
            return WEFT_NO_MEMORY;
    if (store->remove(store, STORE_CHANGES, record_key_span(&change)))
        return WEFT_NO_MEMORY;
    return store->remove(store, STORE_RECENT, record_key_span(&recent));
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
    if (status)
        return status;
    status = store->remove(store, STORE_SNAPSHOTS, name);
    if (status)
        return status;
    status = store->remove(store, STORE_TEXTS, name);
    if (status)
        return status;
    status = put_head(doc_store, name, head, &next, NULL);
    if (status == WEFT_OK)
        *head = next;
    return status;
}
