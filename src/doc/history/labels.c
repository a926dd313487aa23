// SPDX-License-Identifier: MIT
// Stores labels for versions of a document and names for its agents. authors.c reads the latter.
//
//   label    varint wall ms | varint size of the name | name | link, if any | version vector
//   link     00 | u64 agent | varint seq; for the label's own agent also 0 | how many atoms back
//   author   u64 agent | name
//
// A label names the union of its own vector and the version of the operation that it links to:
//
//   (no name) <- (no name) <- "March" <- "April"      each has some of the agents
//
// Without a link and a vector, it removes its name. docs/reference/delta-format.md is the normative
// text, and docs/decisions/crdt.md#labels has the reasons.
#include "doc/history/labels.h"

#include <stdlib.h>
#include <string.h>

#include "base/endian.h"
#include "base/utf8.h"
#include "base/varint.h"
#include "codec/version_vector.h"
#include "doc/doc_impl.h"
#include "doc/history/version_lookup.h"

enum {
    PAYLOAD_BYTES_MAX = 16384, // limit per operation, on which readers of deltas rely
    AUTHOR_AGENT_BYTES = 8,
    CHAIN_LENGTH_MAX = 1024, // operations that make up one version; part of the format
    WHOLE_BYTES_MAX = 1024,  // a longer vector builds on an earlier label, if there is one
    PART_AGENTS_MAX = 1200,  // in one operation; each takes at most 13 bytes
    BASES_TRIED_MAX = 8,
};

bool labels_is_printable(const uint8_t *text, size_t size)
{
    if (!utf8_is_valid((struct span){text, size}))
        return false;
    for (size_t i = 0; i < size; i++) {
        bool c1 = text[i] == 0xc2 && text[i + 1] < 0xa0;
        bool separator = text[i] == 0xe2 && text[i + 1] == 0x80 && (text[i + 2] & 0xfe) == 0xa8;
        if (text[i] < 0x20 || text[i] == 0x7f || c1 || separator)
            return false;
    }
    return true;
}

bool weft_name_is_valid(const uint8_t *name, size_t size)
{
    return size > 0 && size <= WEFT_NAME_BYTES_MAX && labels_is_printable(name, size);
}

// ------------------------------------------------------------------------------------------ chains

// One operation of the kind WEFT_RUN_LABEL.
struct part {
    struct weft_label label; // comes first; without a name, it only holds agents for a later part
    struct weft_id link;     // agent 0: none
    struct span vector;      // not checked; empty: it removes the label
};

static bool read_link(struct weft_id *link_out, struct span *rest, struct weft_id own)
{
    if (rest->size < 1 + 8)
        return false;
    link_out->agent = endian_get_u64(rest->data + 1);
    *rest = (struct span){rest->data + 1 + 8, rest->size - 1 - 8};
    if (!varint_take(&link_out->seq, rest))
        return false;
    if (link_out->agent == 0)
        *link_out = (struct weft_id){own.agent, link_out->seq <= own.seq ? own.seq - link_out->seq
                                                                         : UINT64_MAX};
    return rest->size > 0;
}

// Reads a payload up to its vector.
static bool read_head(struct part *part_out, struct weft_id id, struct span rest)
{
    uint64_t size;
    *part_out = (struct part){.label.id = id};
    if (!varint_take(&part_out->label.wall_ms, &rest) || !varint_take(&size, &rest) ||
        size > rest.size || (size > 0 && !weft_name_is_valid(rest.data, (size_t)size)))
        return false;
    part_out->label.name = rest.data;
    part_out->label.name_size = (size_t)size;
    part_out->vector = (struct span){rest.data + size, rest.size - (size_t)size};
    bool has_link = part_out->vector.size > 1 && part_out->vector.data[0] == 0;
    return !has_link || read_link(&part_out->link, &part_out->vector, id);
}

static bool read_part(struct part *part_out, const struct weft_run *run)
{
    if (!read_head(part_out, (struct weft_id){run->agent, run->seq},
                   (struct span){run->text, run->text_size}))
        return false;
    part_out->label.lamport = run->lamport;
    return version_check(part_out->vector) == WEFT_OK;
}

// Finds the part that begins with an atom. A removal does not count.
static bool find_part(struct part *part_out, const struct weft_doc *doc, struct weft_id id)
{
    struct rga *rga = doc_rga(doc);
    if (id.agent == 0 || id.seq >= weft_doc_next_seq(doc, id.agent))
        return false;
    uint32_t agent = agents_find(&rga->agents, id.agent);
    const struct op *op = oplog_at(&rga->log, oplog_find(&rga->log, agent, (uint32_t)id.seq));
    return op_kind(op) == WEFT_RUN_LABEL && op->seq == id.seq &&
           read_head(part_out, id, oplog_payload(&rga->log, op)) && part_out->vector.size > 0;
}

// What following the links from a label has found.
struct chain_extent {
    size_t length;
    uint64_t linked_bytes; // of all parts but the first
    bool is_complete;      // no part is missing, and there are not too many
};

static struct chain_extent measure_chain(const struct weft_doc *doc, struct weft_id id)
{
    struct chain_extent extent = {0};
    for (struct part part; extent.length < CHAIN_LENGTH_MAX && find_part(&part, doc, id);
         id = part.link)
        if (extent.length++ > 0)
            extent.linked_bytes += (size_t)(part.vector.data - part.label.name) + part.vector.size;
    extent.is_complete = extent.length > 0 && id.agent == 0;
    return extent;
}

bool labels_is_whole(const struct weft_doc *doc, struct weft_id label)
{
    struct part part;
    return find_part(&part, doc, label) && part.link.agent == 0;
}

uint64_t labels_linked_bytes(const struct weft_doc *doc, struct weft_id label)
{
    return measure_chain(doc, label).linked_bytes;
}

// Appends the entries of a vector to an array of struct version_entry.
static enum weft_status append_entries(struct weft_buffer *entries, struct span vector)
{
    struct version_reader reader;
    struct version_entry entry;
    enum weft_status status = version_reader_init(&reader, vector);
    while (status == WEFT_OK && (status = version_reader_next(&reader, &entry)) == WEFT_OK)
        status = weft_buffer_append(entries, &entry, sizeof(entry));
    return status == WEFT_NOT_FOUND ? WEFT_OK : status;
}

static int compare_entries(const void *a, const void *b)
{
    const struct version_entry *x = a;
    const struct version_entry *y = b;
    return (x->agent > y->agent) - (x->agent < y->agent);
}

// Sorts such an array, and appends it as a vector with the greatest entry of each agent.
static enum weft_status append_union(struct weft_buffer *out, struct weft_buffer *entries)
{
    struct version_entry *all = (void *)entries->data;
    size_t count = entries->size / sizeof(*all);
    size_t kept = 0;
    if (count > 1)
        qsort(all, count, sizeof(*all), compare_entries);
    for (size_t i = 0; i < count; i++)
        if (kept == 0 || all[kept - 1].agent != all[i].agent)
            all[kept++] = all[i];
        else if (all[kept - 1].next < all[i].next)
            all[kept - 1] = all[i];
    enum weft_status status = version_put_count(out, kept);
    for (size_t i = 0; i < kept && status == WEFT_OK; i++)
        status = version_put(out, all[i]);
    return status;
}

enum weft_status weft_doc_label_version(struct weft_buffer *out, const struct weft_doc *doc,
                                        struct weft_id label)
{
    struct weft_buffer entries;
    size_t size = out->size;
    enum weft_status status = measure_chain(doc, label).is_complete ? WEFT_OK : WEFT_BEHIND;
    weft_buffer_init(&entries, &out->allocator);
    for (struct part part; status == WEFT_OK && find_part(&part, doc, label); label = part.link)
        status = append_entries(&entries, part.vector);
    if (status == WEFT_OK)
        status = append_union(out, &entries);
    weft_buffer_finish(&entries);
    if (status)
        out->size = size;
    return status == WEFT_MALFORMED ? WEFT_BEHIND : status;
}

// Collects all labels that were ever set or removed.
struct gathering {
    struct weft_buffer found; // struct part
    enum weft_status status;
};

static bool gather_label(void *context, const struct weft_run *run)
{
    struct gathering *gathering = context;
    struct part part;
    if (read_part(&part, run) && part.label.name_size > 0)
        gathering->status = weft_buffer_append(&gathering->found, &part, sizeof(part));
    return gathering->status == WEFT_OK;
}

// ----------------------------------------------------------------------------------------- writing

enum weft_status doc_apply_own(struct weft_doc *doc, const struct weft_run *run)
{
    struct rga *rga = doc_rga(doc);
    uint32_t atoms;
    struct weft_id missing;
    switch (rga_apply_alone(rga, run, &atoms, &missing)) {
    case RGA_APPLIED:
        break;
    case RGA_NO_MEMORY:
        return WEFT_NO_MEMORY;
    default:
        return WEFT_LIMIT;
    }
    struct weft_apply_result result = {0};
    parking_wake(&rga->parking, run->agent, run->seq + run->length);
    doc_unpark(doc, &result);
    return WEFT_OK;
}

enum weft_status labels_append(struct weft_doc *doc, uint8_t kind,
                               const struct weft_buffer *payload)
{
    struct rga *rga = doc_rga(doc);
    if (rga->local == AGENT_NONE)
        return WEFT_INVALID;
    if (payload->size > PAYLOAD_BYTES_MAX || rga->lamport >= OP_LAMPORT_MAX)
        return WEFT_LIMIT;
    const struct agent *agent = agents_at(&rga->agents, rga->local);
    struct weft_run run = {
        .kind = kind,
        .length = 1,
        .agent = agent->id,
        .seq = agent->next,
        .lamport = (uint64_t)rga->lamport + 1,
        .text = payload->data,
        .text_size = payload->size,
    };
    return doc_apply_own(doc, &run);
}

static enum weft_status append_varint(struct weft_buffer *out, uint64_t value)
{
    uint8_t bytes[VARINT_SIZE_MAX];
    return weft_buffer_append(out, bytes, varint_put(bytes, value));
}

// What a new label builds on.
struct base {
    struct weft_id id;       // agent 0: nothing
    struct weft_buffer rest; // the vector of what the label adds to it
};

// Returns how many parts a valid vector needs.
static uint64_t count_parts(struct span vector)
{
    struct version_reader reader;
    (void)version_reader_init(&reader, vector);
    return reader.left == 0 ? 1 : (reader.left + PART_AGENTS_MAX - 1) / PART_AGENTS_MAX;
}

// Makes a label the base for a version, if it can be one and leaves less to write.
static enum weft_status try_base(struct base *base, const struct weft_doc *doc,
                                 struct weft_id label, struct span version)
{
    struct weft_buffer named;
    struct weft_buffer rest;
    enum weft_order order = WEFT_ORDER_CONCURRENT;
    weft_buffer_init(&named, &base->rest.allocator);
    weft_buffer_init(&rest, &base->rest.allocator);
    enum weft_status status = weft_doc_label_version(&named, doc, label);
    if (status == WEFT_OK)
        status = weft_version_compare(&order, named.data, named.size, version.data, version.size);
    if (status == WEFT_OK)
        status = version_beyond(&rest, version, span_of_buffer(&named));
    if (status == WEFT_OK && order == WEFT_ORDER_BEFORE && rest.size < base->rest.size &&
        measure_chain(doc, label).length + count_parts(span_of_buffer(&rest)) <= CHAIN_LENGTH_MAX) {
        base->id = label;
        base->rest.size = 0;
        status = weft_buffer_append(&base->rest, rest.data, rest.size);
    }
    weft_buffer_finish(&named);
    weft_buffer_finish(&rest);
    return status == WEFT_BEHIND ? WEFT_OK : status;
}

// Looks for a base among the latest labels that are themselves operations of the version. So
// whoever has the version has the base, and a fork cannot remove one without the other.
static enum weft_status find_base(struct base *base, const struct weft_doc *doc,
                                  struct span version)
{
    struct gathering gathering = {.status = WEFT_OK};
    struct weft_buffer entries;
    weft_buffer_init(&gathering.found, &base->rest.allocator);
    weft_buffer_init(&entries, &base->rest.allocator);
    doc_visit_payloads(doc, WEFT_RUN_LABEL, gather_label, &gathering);
    enum weft_status status =
        gathering.status ? gathering.status : append_entries(&entries, version);
    const struct part *parts = (const void *)gathering.found.data;
    size_t left = gathering.found.size / sizeof(*parts);
    for (size_t tried = 0; status == WEFT_OK && left > 0 && tried < BASES_TRIED_MAX &&
                           base->rest.size > WHOLE_BYTES_MAX;) {
        const struct part *part = &parts[--left];
        const struct version_entry *entry = version_lookup_entry(
            (void *)entries.data, entries.size / sizeof(*entry), part->label.id.agent);
        if (part->vector.size == 0 || !entry || entry->next <= part->label.id.seq)
            continue;
        tried++;
        status = try_base(base, doc, part->label.id, version);
    }
    weft_buffer_finish(&entries);
    weft_buffer_finish(&gathering.found);
    return status;
}

// Appends one part with the next entries of a vector.
// @param link As it is encoded; zeros: none.
// @param reader NULL: the part removes the label.
static enum weft_status write_part(struct weft_doc *doc, uint64_t wall_ms, struct span name,
                                   struct weft_id link, struct version_reader *reader)
{
    struct weft_buffer payload;
    struct version_entry entry;
    uint8_t link_bytes[1 + 8 + VARINT_SIZE_MAX] = {0};
    endian_put_u64(link_bytes + 1, link.agent);
    size_t link_size =
        link.agent || link.seq ? 1 + 8 + varint_put(link_bytes + 1 + 8, link.seq) : 0;
    uint64_t count = !reader ? 0 : reader->left < PART_AGENTS_MAX ? reader->left : PART_AGENTS_MAX;
    weft_buffer_init(&payload, &doc_rga(doc)->allocator);
    bool failed = append_varint(&payload, wall_ms) || append_varint(&payload, name.size) ||
                  weft_buffer_append(&payload, name.data, name.size) ||
                  weft_buffer_append(&payload, link_bytes, link_size) ||
                  (reader && version_put_count(&payload, count));
    for (; count > 0 && !failed; count--)
        failed = version_reader_next(reader, &entry) || version_put(&payload, entry);
    enum weft_status status =
        failed ? WEFT_NO_MEMORY : labels_append(doc, WEFT_RUN_LABEL, &payload);
    weft_buffer_finish(&payload);
    return status;
}

// Only the last part has the name, so a label never shows with half of its version.
static enum weft_status write_parts(struct weft_doc *doc, uint64_t wall_ms, struct span name,
                                    const struct base *base)
{
    struct version_reader reader;
    struct weft_id link = base->id;
    uint64_t left = count_parts(span_of_buffer(&base->rest));
    if (left > CHAIN_LENGTH_MAX)
        return WEFT_LIMIT;
    enum weft_status status = version_reader_init(&reader, span_of_buffer(&base->rest));
    for (; left > 0 && status == WEFT_OK; left--) {
        status = write_part(doc, wall_ms, (struct span){name.data, left == 1 ? name.size : 0}, link,
                            &reader);
        link = (struct weft_id){0, 1}; // stays right if a fork moves the parts to an heir
    }
    return status;
}

enum weft_status weft_doc_set_label(struct weft_doc *doc, const uint8_t *name, size_t name_size,
                                    const uint8_t *version, size_t version_size, uint64_t wall_ms)
{
    struct base base = {.id = {0, 0}};
    if (!weft_name_is_valid(name, name_size))
        return WEFT_INVALID;
    if (version_size == 0)
        return write_part(doc, wall_ms, (struct span){name, name_size}, base.id, NULL);
    enum weft_status status =
        version_lookup_check_covered(doc, (struct span){version, version_size});
    if (status != WEFT_OK)
        return status;
    weft_buffer_init(&base.rest, &doc_rga(doc)->allocator);
    status = weft_buffer_append(&base.rest, version, version_size);
    if (status == WEFT_OK && version_size > WHOLE_BYTES_MAX)
        status = find_base(&base, doc, (struct span){version, version_size});
    if (status == WEFT_OK)
        status = write_parts(doc, wall_ms, (struct span){name, name_size}, &base);
    weft_buffer_finish(&base.rest);
    return status;
}

enum weft_status weft_doc_set_author(struct weft_doc *doc, uint64_t agent, const uint8_t *name,
                                     size_t name_size)
{
    struct weft_buffer payload;
    uint8_t bytes[AUTHOR_AGENT_BYTES];
    if (agent == 0 || !weft_name_is_valid(name, name_size))
        return WEFT_INVALID;
    endian_put_u64(bytes, agent);
    weft_buffer_init(&payload, &doc_rga(doc)->allocator);
    enum weft_status status = weft_buffer_append(&payload, bytes, sizeof(bytes));
    status = status != WEFT_OK ? status : weft_buffer_append(&payload, name, name_size);
    status = status != WEFT_OK ? status : labels_append(doc, WEFT_RUN_AUTHOR, &payload);
    weft_buffer_finish(&payload);
    return status;
}

// ---------------------------------------------------------------------------------------- renaming

static enum weft_status rename_version(struct weft_buffer *out, struct span version,
                                       uint64_t (*id_of)(void *context, uint64_t agent),
                                       void *context)
{
    struct weft_buffer entries;
    weft_buffer_init(&entries, &out->allocator);
    enum weft_status status = append_entries(&entries, version);
    struct version_entry *all = (void *)entries.data;
    for (size_t i = 0; i < entries.size / sizeof(*all); i++)
        all[i].agent = id_of(context, all[i].agent);
    if (status == WEFT_OK)
        status = append_union(out, &entries);
    weft_buffer_finish(&entries);
    return status;
}

enum weft_status labels_rename(struct weft_buffer *out, const struct weft_run *run,
                               uint64_t (*id_of)(void *context, uint64_t agent), void *context)
{
    struct part part;
    if (run->kind == WEFT_RUN_LABEL && read_part(&part, run) && part.vector.size > 0) {
        enum weft_status status =
            weft_buffer_append(out, run->text, run->text_size - part.vector.size);
        return status != WEFT_OK ? status : rename_version(out, part.vector, id_of, context);
    }
    if (run->kind == WEFT_RUN_AUTHOR && run->text_size > AUTHOR_AGENT_BYTES) {
        uint8_t bytes[AUTHOR_AGENT_BYTES];
        endian_put_u64(bytes, id_of(context, endian_get_u64(run->text)));
        enum weft_status status = weft_buffer_append(out, bytes, sizeof(bytes));
        return status != WEFT_OK ? status
                                 : weft_buffer_append(out, run->text + sizeof(bytes),
                                                      run->text_size - sizeof(bytes));
    }
    return weft_buffer_append(out, run->text, run->text_size);
}

// ----------------------------------------------------------------------------------------- reading

static int compare_names(const struct weft_label *a, const struct weft_label *b)
{
    size_t common = a->name_size < b->name_size ? a->name_size : b->name_size;
    int order = memcmp(a->name, b->name, common);
    return order != 0 ? order : (a->name_size > b->name_size) - (a->name_size < b->name_size);
}

static int compare_set(const void *a, const void *b)
{
    const struct weft_label *x = a;
    const struct weft_label *y = b;
    if (x->lamport != y->lamport)
        return x->lamport < y->lamport ? -1 : 1;
    return (x->id.agent > y->id.agent) - (x->id.agent < y->id.agent);
}

static int compare_labels(const void *a, const void *b)
{
    int order = compare_names(a, b);
    return order != 0 ? order : compare_set(a, b);
}

// Keeps the last label of each name, unless it removes the label. Returns how many are left.
static size_t filter_latest(struct part *labels, size_t count)
{
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        bool last = i + 1 == count || compare_names(&labels[i].label, &labels[i + 1].label) != 0;
        if (last && labels[i].vector.size > 0)
            labels[kept++] = labels[i];
    }
    return kept;
}

enum weft_status weft_doc_visit_labels(const struct weft_doc *doc,
                                       bool (*visit)(void *context, const struct weft_label *label),
                                       void *context)
{
    struct gathering gathering = {.status = WEFT_OK};
    weft_buffer_init(&gathering.found, &doc_rga(doc)->allocator);
    doc_visit_payloads(doc, WEFT_RUN_LABEL, gather_label, &gathering);
    struct part *labels = (void *)gathering.found.data;
    size_t count = gathering.found.size / sizeof(*labels);
    if (gathering.status == WEFT_OK && count > 0) {
        qsort(labels, count, sizeof(*labels), compare_labels);
        count = filter_latest(labels, count);
        qsort(labels, count, sizeof(*labels), compare_set);
        for (size_t i = 0; i < count && visit(context, &labels[i].label); i++)
            continue;
    }
    weft_buffer_finish(&gathering.found);
    return gathering.status;
}
