// SPDX-License-Identifier: MIT
// Writes the receipts that say from whom a node got operations. authors.c reads them.
//
//   receipt  header of names | u8 form | 16 bytes: the sender's id | varint size of the sender's
//            name | that name | the name that the sender claims | 8 bytes: tag
//
// The tag is a keyed hash. It lets a node recognize the real receipts among those that a client
// passes on, so that it only has to cover the forged ones. Readers do not check it.
//
// docs/reference/delta-format.md is the normative text.
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/spans.h"
#include "base/varint.h"
#include "crdt/payload_refs.h"
#include "doc/history/authors.h"

// @param receipt Its payload ends before the tag.
static void compute_tag(uint8_t tag_out[HASH_SIZE], const struct weft_doc *doc,
                        const struct weft_recorder *recorder, const struct weft_run *receipt)
{
    struct weft_epoch epoch = weft_doc_epoch(doc);
    struct hash hash;
    hash_init(&hash, HASH_SIZE);
    hash_update(&hash, recorder->key, sizeof(recorder->key));
    hash_update_u64(&hash, recorder->document_size);
    if (recorder->document_size > 0)
        hash_update(&hash, recorder->document, recorder->document_size);
    hash_update_u64(&hash, epoch.counter);
    hash_update(&hash, epoch.random, sizeof(epoch.random));
    hash_update_u64(&hash, receipt->agent);
    hash_update_u64(&hash, receipt->seq);
    hash_update_u64(&hash, receipt->lamport);
    hash_update(&hash, receipt->text, receipt->text_size);
    hash_finish(&hash, tag_out, HASH_SIZE);
}

static bool is_genuine(const struct weft_doc *doc, const struct op *op,
                       const struct weft_recorder *recorder)
{
    const struct rga *rga = doc_rga(doc);
    uint8_t tag[HASH_SIZE];
    struct span payload = oplog_payload(&rga->log, op);
    if (payload.size < RECEIPT_TAG_BYTES || op_length(op) != 1)
        return false;
    struct weft_run run = {.agent = agents_id(&rga->agents, op->agent),
                           .seq = op->seq,
                           .lamport = op->lamport,
                           .text = payload.data,
                           .text_size = payload.size - RECEIPT_TAG_BYTES};
    compute_tag(tag, doc, recorder, &run);
    uint8_t difference = 0; // in constant time
    for (size_t i = 0; i < RECEIPT_TAG_BYTES; i++)
        difference |= tag[i] ^ payload.data[run.text_size + i];
    return difference == 0;
}

/// The atoms [first, end) of one agent.
struct stretch {
    uint64_t agent;
    uint64_t first;
    uint64_t end;
};

static enum weft_status append_receipt(struct weft_doc *doc, const struct weft_recorder *recorder,
                                       const struct receipt *receipt, struct stretch atoms)
{
    struct weft_id own = {recorder->agent, weft_doc_next_seq(doc, recorder->agent)};
    struct weft_id names[] = {{atoms.agent, atoms.first}, {atoms.agent, atoms.end - 1}};
    uint8_t form = (uint8_t)receipt->form;
    uint8_t size[VARINT_SIZE_MAX];
    uint8_t tag[HASH_SIZE];
    struct span parts[] = {{&form, 1},
                           receipt->person,
                           {size, varint_put(size, receipt->sender.size)},
                           receipt->sender,
                           receipt->claim};
    struct weft_buffer payload;
    enum weft_status status = weft_doc_set_agent(doc, recorder->agent);
    if (status != WEFT_OK)
        return status;
    weft_buffer_init(&payload, &doc_rga(doc)->allocator);
    status = payload_refs_encode(&payload, own, names, form == RECEIPT_RANGE ? 2 : 1);
    for (size_t i = 0; i < sizeof(parts) / sizeof(*parts) && status == WEFT_OK; i++)
        status = weft_buffer_append(&payload, parts[i].data, parts[i].size);
    if (status != WEFT_OK)
        goto out;
    compute_tag(tag, doc, recorder,
                &(struct weft_run){.agent = own.agent,
                                   .seq = own.seq,
                                   .lamport = (uint64_t)doc_rga(doc)->lamport + 1,
                                   .text = payload.data,
                                   .text_size = payload.size});
    status = weft_buffer_append(&payload, tag, RECEIPT_TAG_BYTES);
    if (status == WEFT_OK)
        status = labels_append(doc, WEFT_RUN_RECEIPT, &payload);
out:
    weft_buffer_finish(&payload);
    return status;
}

// ------------------------------------------------------------------------------ recording a sender

struct recording {
    struct weft_doc *doc;
    const struct weft_sender *sender;
    struct span person;
    struct weft_mark since;
    uint32_t end_row;             // the rows from here on are new receipts
    struct weft_buffer stretches; // struct stretch each: the atoms that need a receipt
    struct ordmap owners;         // agent -> the row of its first owner's receipt from elsewhere
    struct weft_recorded recorded;
};

static bool read_row(struct receipt *receipt_out, struct weft_id *first_out, const struct rga *rga,
                     uint32_t row)
{
    const struct op *op = oplog_at(&rga->log, row);
    struct span payload = oplog_payload(&rga->log, op);
    struct weft_run run = {.kind = WEFT_RUN_RECEIPT,
                           .agent = agents_id(&rga->agents, op->agent),
                           .seq = op->seq,
                           .lamport = op->lamport,
                           .text = payload.data,
                           .text_size = payload.size};
    return authors_read_receipt(receipt_out, first_out, &run);
}

// Looks at a receipt that no server of this cluster has written.
// @param covers_out Whether it must lose its effect.
static enum weft_status judge_foreign(bool *covers_out, struct recording *recording, uint32_t row)
{
    struct rga *rga = doc_rga(recording->doc);
    enum weft_sender_role role = recording->sender->role;
    struct receipt receipt;
    struct weft_id first;
    *covers_out = role != WEFT_SENDER_TRUSTED;
    if (role == WEFT_SENDER_EDITS || !read_row(&receipt, &first, rga, row) ||
        first.seq >= weft_doc_next_seq(recording->doc, first.agent))
        return WEFT_OK;
    uint32_t about =
        oplog_find(&rga->log, agents_find(&rga->agents, first.agent), (uint32_t)first.seq);
    *covers_out |= about < recording->since.rows;
    if (receipt.form == RECEIPT_RANGE ||
        ordmap_find(&recording->owners, first.agent) != ORDMAP_NONE)
        return WEFT_OK;
    if (!ordmap_reserve(&recording->owners, 1))
        return WEFT_NO_MEMORY;
    ordmap_put(&recording->owners, first.agent, row);
    return WEFT_OK;
}

// Returns the name that a new agent claims. In an import, that is the name it had where it came
// from.
static struct span claim_of(const struct recording *recording, struct authors_index *index,
                            uint64_t agent)
{
    uint32_t row = ordmap_find(&recording->owners, agent);
    struct receipt receipt;
    struct weft_id first;
    if (recording->sender->role == WEFT_SENDER_EDITS)
        return authors_own_claim(index, agent);
    if (row != ORDMAP_NONE && read_row(&receipt, &first, doc_rga(recording->doc), row))
        return receipt.claim.size > 0 ? receipt.claim : receipt.sender;
    return authors_identify(index, (struct weft_id){agent, 0}).claim;
}

// Makes the receipt of an owner.
// @param claim The name that the agent gave itself.
static void name_owner(struct receipt *receipt, const struct weft_sender *sender, struct span claim)
{
    receipt->form = RECEIPT_OWNER;
    if (sender->on_behalf_size > 0) {
        receipt->form = sender->name_size > 0 ? RECEIPT_DEPUTY : RECEIPT_OWNER;
        receipt->claim = (struct span){sender->on_behalf, sender->on_behalf_size};
    } else if (sender->name_size == 0 ||
               (!span_equal(claim, receipt->sender) && !author_text_is_nameless(claim))) {
        receipt->claim = claim; // it may be an honest copy of somebody else's edits
    }
}

// Returns whether a new agent stands for somebody else's words, which a merge has written again.
static bool is_carried(const struct recording *recording, struct authors_index *index,
                       uint64_t agent)
{
    return recording->sender->role == WEFT_SENDER_EDITS &&
           authors_own_claim(index, agent).size == 0 &&
           authors_identify(index, (struct weft_id){agent, 0}).claim.size > 0;
}

// @param index NULL: the atoms are forged receipts.
static enum weft_status record_stretch(struct recording *recording, struct authors_index *index,
                                       struct stretch atoms)
{
    const struct weft_sender *sender = recording->sender;
    struct receipt receipt = {.form = RECEIPT_RANGE,
                              .person = recording->person,
                              .sender = {sender->name, sender->name_size}};
    if (index && atoms.first == 0 && !rga_is_reserved(atoms.agent) &&
        !is_carried(recording, index, atoms.agent) &&
        authors_check_owner(index, atoms.agent, recording->person) == WEFT_NOT_FOUND)
        name_owner(&receipt, sender, claim_of(recording, index, atoms.agent));
    if (receipt.form != RECEIPT_RANGE || rga_is_reserved(atoms.agent))
        recording->recorded.owned = atoms.agent;
    else
        recording->recorded.passed_on = atoms.agent;
    return append_receipt(recording->doc, &sender->recorder, &receipt, atoms);
}

static int compare_stretches(const void *a, const void *b)
{
    const struct stretch *x = a;
    const struct stretch *y = b;
    if (x->agent != y->agent)
        return x->agent < y->agent ? -1 : 1;
    return (x->first > y->first) - (x->first < y->first);
}

// Writes receipts for the new rows that need one. No range may cover a genuine receipt.
// @param index NULL: look at the rows that are receipts. Otherwise look at all others.
static enum weft_status record_rows(struct recording *recording, struct authors_index *index)
{
    struct rga *rga = doc_rga(recording->doc);
    struct weft_mark since = recording->since;
    enum weft_status status = WEFT_OK;
    recording->stretches.size = 0;
    // The row before the mark may have grown.
    for (uint32_t row = since.rows - (since.rows > 0);
         row < recording->end_row && status == WEFT_OK; row++) {
        const struct op *op = oplog_at(&rga->log, row);
        struct stretch atoms = {agents_id(&rga->agents, op->agent),
                                op->seq + (row < since.rows ? since.length : 0), op_seq_end(op)};
        if (atoms.first == atoms.end || (op_kind(op) == WEFT_RUN_RECEIPT) == (index != NULL))
            continue;
        bool needs_receipt =
            index ? authors_check_owner(index, atoms.agent, recording->person) != WEFT_OK
                  : !is_genuine(recording->doc, op, &recording->sender->recorder);
        if (needs_receipt && !index)
            status = judge_foreign(&needs_receipt, recording, row);
        if (needs_receipt && status == WEFT_OK)
            status = weft_buffer_append(&recording->stretches, &atoms, sizeof(atoms));
    }
    struct stretch *all = (void *)recording->stretches.data;
    size_t count = recording->stretches.size / sizeof(*all);
    if (count > 1)
        qsort(all, count, sizeof(*all), compare_stretches);
    for (size_t i = 0; i < count && status == WEFT_OK; i++)
        if (i + 1 < count && all[i + 1].agent == all[i].agent && all[i + 1].first == all[i].end)
            all[i + 1].first = all[i].first;
        else
            status = record_stretch(recording, index, all[i]);
    return status;
}

struct weft_mark weft_doc_mark(const struct weft_doc *doc)
{
    const struct oplog *log = &doc_rga(doc)->log;
    const struct op *last = oplog_last(log);
    return (struct weft_mark){log->ops.count, last ? op_length(last) : 0};
}

enum weft_status weft_doc_record_sender(struct weft_recorded *recorded_out, struct weft_doc *doc,
                                        struct weft_mark since, const struct weft_sender *sender)
{
    struct rga *rga = doc_rga(doc);
    struct authors_index *index;
    struct recording recording = {.doc = doc,
                                  .sender = sender,
                                  .person = {sender->person, WEFT_PERSON_BYTES},
                                  .since = since,
                                  .end_row = rga->log.ops.count};
    if ((sender->name_size > 0 && !weft_name_is_valid(sender->name, sender->name_size)) ||
        (sender->on_behalf_size > 0 &&
         !weft_name_is_valid(sender->on_behalf, sender->on_behalf_size)))
        return WEFT_INVALID;
    weft_buffer_init(&recording.stretches, &rga->allocator);
    ordmap_init(&recording.owners, &rga->allocator);
    // Forged receipts come first, because they are trusted until they are covered.
    enum weft_status status = record_rows(&recording, NULL);
    if (status == WEFT_OK)
        status = authors_open(&index, doc);
    if (status == WEFT_OK && sender->role != WEFT_SENDER_TRUSTED)
        status = record_rows(&recording, index);
    if (status == WEFT_OK)
        *recorded_out = recording.recorded;
    ordmap_finish(&recording.owners);
    weft_buffer_finish(&recording.stretches);
    return status;
}

// ---------------------------------------------------------------------------- after healing a fork

struct carry {
    struct weft_doc *to;
    const struct weft_recorder *recorder;
    struct receipts_heir (*find_heir)(void *context, uint64_t agent);
    void *context;
};

// Writes a receipt again for those of its atoms that the rebuilt document has under one agent.
// @param part These atoms by their old seqs, and the agent whose first atoms they are now.
static enum weft_status carry_part(const struct carry *carry, const struct receipt_use *use,
                                   struct stretch part)
{
    uint64_t present = part.agent ? weft_doc_next_seq(carry->to, part.agent) : 0;
    uint64_t first = use->first > part.first ? use->first : part.first;
    uint64_t end = part.end - part.first < present ? part.end : part.first + present;
    end = (uint64_t)use->last + 1 < end ? (uint64_t)use->last + 1 : end;
    if (first >= end)
        return WEFT_OK;
    return append_receipt(carry->to, carry->recorder, &use->receipt,
                          (struct stretch){part.agent, first - part.first, end - part.first});
}

static enum weft_status carry_receipt(void *context, const struct receipt_use *use)
{
    const struct carry *carry = context;
    struct receipts_heir about = carry->find_heir(carry->context, use->agent);
    struct receipts_heir writer = carry->find_heir(carry->context, use->id.agent);
    bool survives = use->id.seq < writer.cut || use->id.seq - writer.cut < writer.count;
    if (survives && about.cut > use->last)
        return WEFT_OK;
    enum weft_status status = carry_part(carry, use, (struct stretch){use->agent, 0, about.cut});
    if (status != WEFT_OK || about.count == 0)
        return status;
    return carry_part(carry, use, (struct stretch){about.heir, about.cut, about.cut + about.count});
}

enum weft_status receipts_carry(struct weft_doc *to, const struct weft_doc *from,
                                const struct weft_recorder *recorder,
                                struct receipts_heir (*find_heir)(void *context, uint64_t agent),
                                void *context)
{
    struct authors_index *index;
    struct carry carry = {to, recorder, find_heir, context};
    enum weft_status status = authors_open(&index, from);
    return status != WEFT_OK ? status : authors_visit_receipts(index, carry_receipt, &carry);
}
