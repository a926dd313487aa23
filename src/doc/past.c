// SPDX-License-Identifier: MIT
// Implements doc/past.h.
#include "doc/past.h"

#include <weft/history.h>
#include <weft/labels.h>

#include "crdt/names.h"

/// What had arrived by a certain moment, for each agent. Later without anything that builds on
/// missing operations.
struct moment {
    struct weft_buffer bytes; // the entries
    struct version_entry *entries;
    size_t count;
    bool changed;
};

struct version_entry *past_entry_of(struct version_entry *entries, size_t count, uint64_t agent)
{
    for (size_t low = 0, high = count; low < high;) {
        size_t middle = low + (high - low) / 2;
        if (entries[middle].agent == agent)
            return &entries[middle];
        if (entries[middle].agent < agent)
            low = middle + 1;
        else
            high = middle;
    }
    return NULL;
}

/// Keeps what had arrived from each agent by a given second. Operations without a known time count
/// as older than all others.
static void filter_arrived(struct moment *moment, const struct times *times, uint64_t second)
{
    size_t at = 0;
    for (size_t i = 0; i < moment->count; i++) {
        struct version_entry *entry = &moment->entries[i];
        uint64_t next = 0;
        while (at < times_count(times) && times_at(times, at)->agent < entry->agent)
            at++;
        for (; at < times_count(times) && times_at(times, at)->agent == entry->agent; at++) {
            const struct times_step *step = times_at(times, at);
            if (step->second > second) {
                entry->next = next < entry->next ? next : entry->next;
                break;
            }
            next = step->next;
        }
    }
}

/// Returns whether the version has all atoms that the header of a run names.
static bool has_names(const struct moment *moment, const struct weft_run *run)
{
    struct names_reader names;
    names_reader_init(&names, run);
    for (struct weft_id name; names_reader_next(&names, &name);) {
        const struct version_entry *entry =
            past_entry_of(moment->entries, moment->count, name.agent);
        if (name.agent != 0 && (!entry || name.seq >= entry->next))
            return false;
    }
    return true;
}

/// Cuts a run off where it names something outside the version.
static bool cut_run(void *context, const struct weft_run *run)
{
    struct moment *moment = context;
    struct version_entry *own = past_entry_of(moment->entries, moment->count, run->agent);
    bool root = run->kind == WEFT_RUN_INSERT && run->target.agent == 0;
    if (!own || own->next <= run->seq || root)
        return true;
    if (run->kind > WEFT_RUN_UNDELETE) {
        if (!has_names(moment, run)) {
            own->next = run->seq;
            moment->changed = true;
        }
        return true;
    }
    const struct version_entry *target =
        past_entry_of(moment->entries, moment->count, run->target.agent);
    uint64_t have = target ? target->next : 0;
    uint64_t count = own->next - run->seq < run->length ? own->next - run->seq : run->length;
    uint64_t good = count;
    if (run->kind == WEFT_RUN_INSERT || run->backward)
        good = run->target.seq < have ? count : 0;
    else if (run->target.seq + count > have)
        good = have > run->target.seq ? have - run->target.seq : 0;
    if (good < count) {
        own->next = run->seq + good;
        moment->changed = true;
    }
    return true;
}

static enum weft_status put_moment(struct weft_buffer *out, const struct moment *moment)
{
    size_t count = 0;
    for (size_t i = 0; i < moment->count; i++)
        count += moment->entries[i].next > 0;
    enum weft_status status = version_put_count(out, count);
    for (size_t i = 0; i < moment->count && status == WEFT_OK; i++)
        if (moment->entries[i].next > 0)
            status = version_put(out, moment->entries[i]);
    return status;
}

static enum weft_status read_entries(struct moment *moment, struct span version)
{
    struct version_reader reader;
    struct version_entry entry;
    enum weft_status status = version_reader_init(&reader, version);
    while (status == WEFT_OK && (status = version_reader_next(&reader, &entry)) == WEFT_OK)
        status = weft_buffer_append(&moment->bytes, &entry, sizeof(entry));
    moment->entries = (struct version_entry *)(void *)moment->bytes.data;
    moment->count = moment->bytes.size / sizeof(entry);
    return status == WEFT_NOT_FOUND ? WEFT_OK : status;
}

enum weft_status past_version(struct weft_buffer *out, const struct weft_doc *doc,
                              const struct times *times, uint64_t second)
{
    struct moment moment = {.count = 0};
    struct weft_buffer whole;
    weft_buffer_init(&whole, &out->allocator);
    weft_buffer_init(&moment.bytes, &out->allocator);
    enum weft_status status = weft_doc_version(&whole, doc);
    if (status)
        goto out;
    status = read_entries(&moment, span_of_buffer(&whole));
    if (status)
        goto out;
    filter_arrived(&moment, times, second);
    do {
        moment.changed = false;
        weft_doc_visit_runs(doc, cut_run, &moment);
    } while (moment.changed);
    status = put_moment(out, &moment);
out:
    weft_buffer_finish(&moment.bytes);
    weft_buffer_finish(&whole);
    return status;
}

struct wanted {
    struct span name;
    struct weft_buffer *version;
    enum weft_status status; // WEFT_NOT_FOUND until found
};

static bool take_label(void *context, const struct weft_label *label)
{
    struct wanted *wanted = context;
    if (!span_equal(wanted->name, (struct span){label->name, label->name_size}))
        return true;
    wanted->status = weft_buffer_append(wanted->version, label->version, label->version_size);
    return false;
}

enum weft_status past_label(struct weft_buffer *out, const struct weft_doc *doc, struct span name)
{
    struct wanted wanted = {name, out, WEFT_NOT_FOUND};
    enum weft_status status = weft_doc_visit_labels(doc, take_label, &wanted);
    return status ? status : wanted.status;
}
