// SPDX-License-Identifier: MIT
// Implements doc/history/version_lookup.h.
#include "doc/history/version_lookup.h"

#include <string.h>

#include <weft/history.h>
#include <weft/labels.h>
#include <weft/undo.h>

#include "base/spans.h"
#include "crdt/payload_refs.h"
#include "doc/doc_impl.h"

/// What had arrived by a certain moment, for each agent. Later without anything that builds on
/// missing operations.
struct moment {
    struct weft_buffer bytes; // the entries
    struct version_entry *entries;
    size_t count;
    bool changed;
};

struct version_entry *version_lookup_entry(struct version_entry *entries, size_t count,
                                           uint64_t agent)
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
    struct payload_refs_reader names;
    payload_refs_reader_init(&names, run);
    for (struct weft_id name; payload_refs_reader_next(&names, &name);) {
        const struct version_entry *entry =
            version_lookup_entry(moment->entries, moment->count, name.agent);
        if (name.agent != 0 && (!entry || name.seq >= entry->next))
            return false;
    }
    return true;
}

/// Cuts a run off where it names something outside the version.
static bool cut_run(void *context, const struct weft_run *run)
{
    struct moment *moment = context;
    struct version_entry *own = version_lookup_entry(moment->entries, moment->count, run->agent);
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
        version_lookup_entry(moment->entries, moment->count, run->target.agent);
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

enum weft_status version_lookup_at(struct weft_buffer *out, const struct weft_doc *doc,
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
    const struct weft_doc *doc;
    struct span name;
    struct weft_buffer *version;
    enum weft_status status; // WEFT_NOT_FOUND until found
};

static bool take_label(void *context, const struct weft_label *label)
{
    struct wanted *wanted = context;
    if (!span_equal(wanted->name, (struct span){label->name, label->name_size}))
        return true;
    wanted->status = weft_doc_label_version(wanted->version, wanted->doc, label->id);
    return false;
}

enum weft_status version_lookup_label(struct weft_buffer *out, const struct weft_doc *doc,
                                      struct span name)
{
    struct wanted wanted = {doc, name, out, WEFT_NOT_FOUND};
    enum weft_status status = weft_doc_visit_labels(doc, take_label, &wanted);
    return status ? status : wanted.status;
}

// ------------------------------------------------------------------------------ parts of a version

enum weft_status version_lookup_check_covered(const struct weft_doc *doc, struct span version)
{
    struct version_reader reader;
    struct version_entry entry;
    enum weft_status status = version_reader_init(&reader, version);
    bool covered = true;
    while (status == WEFT_OK) {
        status = version_reader_next(&reader, &entry);
        if (status == WEFT_OK)
            covered &= weft_doc_next_seq(doc, entry.agent) >= entry.next;
    }
    if (status != WEFT_NOT_FOUND)
        return status;
    return covered ? WEFT_OK : WEFT_BEHIND;
}

enum weft_status version_lookup_timed(struct weft_buffer *out, const struct times *times)
{
    size_t count = times_count(times);
    size_t agents = 0;
    for (size_t i = 0; i < count; i++)
        agents += i + 1 == count || times_at(times, i + 1)->agent != times_at(times, i)->agent;
    enum weft_status status = version_put_count(out, agents);
    for (size_t i = 0; i < count && status == WEFT_OK; i++) {
        const struct times_step *step = times_at(times, i);
        if (i + 1 == count || step[1].agent != step->agent)
            status = version_put(out, (struct version_entry){step->agent, step->next});
    }
    return status;
}

/// When the last operation of an entry arrived: a row of the log, or a second.
struct arrival {
    uint64_t when;
    struct version_entry *entry;
};

/// Keeps the latest arrivals, earliest first. The entry of the one that drops out is emptied.
static void keep_latest(struct arrival *latest, size_t count, struct arrival arrival)
{
    if (arrival.when < latest[0].when) {
        arrival.entry->next = 0;
        return;
    }
    if (latest[0].entry)
        latest[0].entry->next = 0;
    size_t at = 0;
    for (; at + 1 < count && latest[at + 1].when <= arrival.when; at++)
        latest[at] = latest[at + 1];
    latest[at] = arrival;
}

static uint32_t last_row_of(const struct weft_doc *doc, const struct version_entry *entry)
{
    struct rga *rga = doc_rga(doc);
    uint32_t agent = agents_find(&rga->agents, entry->agent);
    return oplog_find(&rga->log, agent, (uint32_t)entry->next - 1);
}

enum weft_status version_lookup_latest(struct weft_buffer *out, struct span version,
                                       size_t count_max, const struct weft_doc *doc,
                                       const struct times *times)
{
    struct moment moment = {.count = 0};
    struct weft_buffer arrivals;
    weft_buffer_init(&arrivals, &out->allocator);
    weft_buffer_init(&moment.bytes, &out->allocator);
    enum weft_status status = read_entries(&moment, version);
    if (status)
        goto out;
    if (moment.count > count_max) {
        status = weft_buffer_reserve(&arrivals, count_max * sizeof(struct arrival));
        if (status)
            goto out;
        struct arrival *latest = memset(arrivals.data, 0, count_max * sizeof(*latest));
        size_t at = 0;
        for (size_t i = 0; i < moment.count; i++) {
            struct version_entry *entry = &moment.entries[i];
            struct arrival arrival = {doc ? last_row_of(doc, entry) : 0, entry};
            while (!doc && at < times_count(times) && times_at(times, at)->agent <= entry->agent)
                arrival.when = times_at(times, at++)->second;
            keep_latest(latest, count_max, arrival);
        }
    }
    status = put_moment(out, &moment);
out:
    weft_buffer_finish(&moment.bytes);
    weft_buffer_finish(&arrivals);
    return status;
}

/// Takes the atoms that arrived last out of a document's version, except those of some agents.
static void rewind_others(struct moment *all, const struct weft_doc *doc,
                          const struct moment *except, uint64_t atoms)
{
    const struct rga *rga = doc_rga(doc);
    for (uint32_t row = rga->log.ops.count; atoms > 0;) {
        const struct op *op = oplog_at(&rga->log, --row);
        uint64_t agent = agents_id(&rga->agents, op->agent);
        if (version_lookup_entry(except->entries, except->count, agent))
            continue;
        uint64_t taken = op_length(op) < atoms ? op_length(op) : atoms;
        version_lookup_entry(all->entries, all->count, agent)->next -= taken;
        atoms -= taken;
    }
}

enum weft_status version_lookup_complete(struct weft_buffer *out, const struct weft_doc *doc,
                                         struct span latest, uint64_t atoms)
{
    struct moment listed = {.count = 0};
    struct moment all = {.count = 0};
    struct weft_buffer current;
    uint64_t others = weft_doc_stats(doc).atoms; // of the agents that are not listed
    weft_buffer_init(&current, &out->allocator);
    weft_buffer_init(&all.bytes, &out->allocator);
    weft_buffer_init(&listed.bytes, &out->allocator);
    enum weft_status status = read_entries(&listed, latest);
    if (status)
        goto out;
    status = WEFT_NO_MEMORY;
    if (weft_doc_version(&current, doc) || read_entries(&all, span_of_buffer(&current)))
        goto out;
    for (size_t i = 0; i < listed.count; i++) {
        struct version_entry entry = listed.entries[i];
        uint64_t next = weft_doc_next_seq(doc, entry.agent);
        status = entry.next > atoms ? WEFT_MALFORMED : WEFT_BEHIND;
        if (entry.next > atoms || entry.next > next)
            goto out;
        *version_lookup_entry(all.entries, all.count, entry.agent) = entry;
        atoms -= entry.next;
        others -= next;
    }
    status = WEFT_BEHIND;
    if (atoms > others)
        goto out;
    if (atoms > 0)
        rewind_others(&all, doc, &listed, others - atoms);
    status = put_moment(out, atoms > 0 ? &all : &listed);
out:
    weft_buffer_finish(&listed.bytes);
    weft_buffer_finish(&all.bytes);
    weft_buffer_finish(&current);
    return status;
}

// ------------------------------------------------------------------------------ one author's edits

struct step_search {
    const struct weft_doc *doc;
    struct span author;
    struct moment since;
    struct weft_buffer *steps;
    enum weft_status status;
};

static bool is_named(const struct weft_author *author, struct span wanted)
{
    uint8_t text[WEFT_AUTHOR_BYTES_MAX];
    return span_equal((struct span){text, weft_author_format(text, author)}, wanted) ||
           (author->status != WEFT_AUTHOR_GUEST &&
            span_equal((struct span){author->name, author->name_size}, wanted));
}

static bool add_step(void *context, const struct weft_run *run)
{
    struct step_search *search = context;
    struct weft_author author;
    const struct version_entry *before =
        version_lookup_entry(search->since.entries, search->since.count, run->agent);
    struct weft_undo_step step = {run->agent, run->seq, run->seq + run->length};
    if (before && before->next > step.first)
        step.first = before->next;
    if (step.first >= step.end)
        return true;
    search->status =
        weft_doc_find_author(&author, search->doc, (struct weft_id){step.agent, step.first});
    if (search->status || !is_named(&author, search->author))
        return search->status == WEFT_OK;
    struct weft_undo_step *steps = (void *)search->steps->data;
    size_t count = search->steps->size / sizeof(step);
    if (count > 0 && steps[count - 1].agent == step.agent && steps[count - 1].end == step.first)
        steps[count - 1].end = step.end;
    else
        search->status = weft_buffer_append(search->steps, &step, sizeof(step));
    return search->status == WEFT_OK;
}

enum weft_status version_lookup_steps(struct weft_buffer *out, const struct weft_doc *doc,
                                      struct span author, struct span since)
{
    struct step_search search = {.doc = doc, .author = author, .steps = out};
    weft_buffer_init(&search.since.bytes, &out->allocator);
    search.status = read_entries(&search.since, since);
    if (search.status == WEFT_OK)
        weft_doc_visit_runs(doc, add_step, &search);
    weft_buffer_finish(&search.since.bytes);
    return search.status;
}
