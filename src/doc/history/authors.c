// SPDX-License-Identifier: MIT
// Finds out who wrote an operation, and writes the receipts that say so.
//
// An author (kind 6) is a claim: anybody may give any name. A receipt (kind 7) is written by a
// node, and says from whom it got operations:
//
//   receipt  header of names | u8 form | 16 bytes: the sender's id | a name
//   form 0   the sender owns the agent of the first name, from that atom on
//   form 1   the sender passed on the atoms from the first name to the second
//
// Clients can send receipts too, real or forged. A node answers each with a receipt of form 1,
// which makes it hearsay. So a receipt is trusted unless a trusted one covers it. That one is
// always later in the log, so one pass from the end decides them all.
//
// docs/reference/delta-format.md is the normative text, and docs/decisions/0071 has the reasons.
#include "doc/history/authors.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/endian.h"
#include "base/spans.h"
#include "base/utf8.h"
#include "crdt/names.h"

#define NONE UINT32_MAX
#define PASSED_ON ", passed on by "
#define GUEST_MARK " (guest)"

enum { FORM_OWNER, FORM_RANGE };

enum {
    PAGE_SHIFT = 5,
    AGENT_BYTES = 8,
    RECEIPT_HEAD_BYTES = 1 + WEFT_PERSON_BYTES,
    RECEIPT_NAME_BYTES_MAX = 144, // two names, and the words between them
};

_Static_assert(2 * RECEIPT_NAME_BYTES_MAX + sizeof(PASSED_ON) - 1 <= WEFT_AUTHOR_BYTES_MAX,
               "an author's name has room for the names of two receipts");

/// What a receipt says about one agent.
struct receipt {
    uint32_t row;    // in the log
    uint32_t body;   // the offset of its form in the payload
    uint32_t writer; // the record of the agent that wrote it
    uint32_t about;  // the record of the agent that it is about
    uint32_t first;  // the seqs that it covers
    uint32_t last;
    uint32_t next;   // in the list `ranges` or `untrusted` of that agent, or NONE
    uint32_t passer; // the range that covers this receipt; NONE: it is trusted
    uint8_t form;
};

/// What is known about one agent. The indexes may be NONE.
struct record {
    uint64_t agent;
    uint32_t claim;     // the row that names it
    uint32_t owner;     // the first trusted receipt of its owner
    uint32_t rival;     // that of another owner, if two nodes chose differently
    uint32_t hearsay;   // the first receipt of its owner that is not trusted
    uint32_t ranges;    // the head of the list of trusted ranges
    uint32_t untrusted; // the same for all receipts that are not trusted
    bool named_itself;
    bool wrote_receipts;
    bool initial_comments; // a reserved agent whose comments name their own authors
};

struct authors_index {
    struct rga *rga;
    uint32_t rows;          // of the log, that have been read
    bool stale;             // a range covers receipts, so all of them must be judged again
    struct pool receipts;   // struct receipt, in the order of the log
    struct pool records;    // struct record
    struct ordmap by_agent; // id -> record
};

static const uint8_t nobody[WEFT_PERSON_BYTES];
static const struct record no_record = {0, NONE, NONE, NONE, NONE, NONE, NONE, false, false, false};

static struct receipt *receipt_at(const struct authors_index *index, uint32_t at)
{
    return at == NONE ? NULL : pool_at(&index->receipts, at);
}

static struct record *record_at(const struct authors_index *index, uint32_t at)
{
    return pool_at(&index->records, at);
}

static const struct record *record_of(const struct authors_index *index, uint64_t agent)
{
    uint32_t at = ordmap_find(&index->by_agent, agent);
    return at == ORDMAP_NONE ? &no_record : record_at(index, at);
}

// Returns the payload of a row from an offset on.
static struct span payload_from(const struct authors_index *index, uint32_t row, size_t offset)
{
    struct span payload = oplog_payload(&index->rga->log, oplog_at(&index->rga->log, row));
    assert(payload.data); // read_receipt() and read_claim() skip rows that are too short
    return (struct span){payload.data + offset, payload.size - offset};
}

static struct span person_in(const struct authors_index *index, const struct receipt *receipt)
{
    if (!receipt)
        return (struct span){NULL, 0};
    return (struct span){payload_from(index, receipt->row, receipt->body + 1).data,
                         WEFT_PERSON_BYTES};
}

static struct span name_in(const struct authors_index *index, const struct receipt *receipt)
{
    if (!receipt)
        return (struct span){NULL, 0};
    return payload_from(index, receipt->row, receipt->body + RECEIPT_HEAD_BYTES);
}

static struct span claim_in(const struct authors_index *index, const struct record *record)
{
    if (record->claim == NONE || record->initial_comments)
        return (struct span){NULL, 0};
    return payload_from(index, record->claim, AGENT_BYTES);
}

static bool same_person(const struct authors_index *index, const struct receipt *a,
                        const struct receipt *b)
{
    return span_equal(person_in(index, a), person_in(index, b));
}

// Orders two rows in the same way at every replica.
static bool is_earlier(const struct authors_index *index, uint32_t row, uint32_t other_row)
{
    const struct op *a = oplog_at(&index->rga->log, row);
    const struct op *b = oplog_at(&index->rga->log, other_row);
    if (a->lamport != b->lamport)
        return a->lamport < b->lamport;
    return agents_id(&index->rga->agents, a->agent) < agents_id(&index->rga->agents, b->agent);
}

// Returns the earliest trusted range that covers an atom, or NONE.
static uint32_t find_range(const struct authors_index *index, const struct record *record,
                           uint64_t seq)
{
    uint32_t found = NONE;
    for (uint32_t at = record->ranges; at != NONE; at = receipt_at(index, at)->next) {
        const struct receipt *range = receipt_at(index, at);
        if (range->first <= seq && seq <= range->last &&
            (found == NONE || is_earlier(index, range->row, receipt_at(index, found)->row)))
            found = at;
    }
    return found;
}

// ------------------------------------------------------------------------------------ reading rows

// Returns whether a receipt of an owner takes precedence over another one, which may be NONE.
static bool precedes(const struct authors_index *index, uint32_t at, uint32_t other_at)
{
    const struct receipt *a = receipt_at(index, at);
    const struct receipt *b = receipt_at(index, other_at);
    return !b || (a->first != b->first ? a->first < b->first : is_earlier(index, a->row, b->row));
}

static void link_receipt(struct authors_index *index, uint32_t at)
{
    struct receipt *receipt = receipt_at(index, at);
    struct record *record = record_at(index, receipt->about);
    if (receipt->passer != NONE) {
        if (receipt->form == FORM_OWNER && precedes(index, at, record->hearsay))
            record->hearsay = at;
        receipt->next = record->untrusted;
        record->untrusted = at;
        return;
    }
    if (receipt->form == FORM_RANGE) {
        receipt->next = record->ranges;
        record->ranges = at;
        return;
    }
    bool differs = !same_person(index, receipt, receipt_at(index, record->owner));
    if (precedes(index, at, record->owner)) {
        record->rival = differs ? record->owner : record->rival;
        record->owner = at;
    } else if (differs && precedes(index, at, record->rival)) {
        record->rival = at;
    }
}

static void judge_receipts(struct authors_index *index)
{
    for (uint32_t i = 0; i < index->records.count; i++) {
        struct record *record = record_at(index, i);
        record->owner = record->rival = record->hearsay = record->ranges = record->untrusted = NONE;
    }
    for (uint32_t at = index->receipts.count; at-- > 0;) {
        struct receipt *receipt = receipt_at(index, at);
        receipt->passer = find_range(index, record_at(index, receipt->writer),
                                     oplog_at(&index->rga->log, receipt->row)->seq);
        link_receipt(index, at);
    }
    index->stale = false;
}

// Returns the index of an agent's record, and adds one if necessary. Memory must be reserved.
static uint32_t add_record(struct authors_index *index, uint64_t agent)
{
    uint32_t at = ordmap_find(&index->by_agent, agent);
    if (at != ORDMAP_NONE)
        return at;
    at = index->records.count++;
    *record_at(index, at) = no_record;
    record_at(index, at)->agent = agent;
    ordmap_put(&index->by_agent, agent, at);
    return at;
}

static void add_receipt(struct authors_index *index, struct receipt receipt, uint64_t agent,
                        uint64_t first, uint64_t last)
{
    receipt.about = add_record(index, agent);
    receipt.first = (uint32_t)first;
    receipt.last = (uint32_t)last;
    *receipt_at(index, index->receipts.count++) = receipt;
    link_receipt(index, index->receipts.count - 1);
    index->stale |= receipt.form == FORM_RANGE && record_at(index, receipt.about)->wrote_receipts;
}

static void read_receipt(struct authors_index *index, const struct weft_run *run)
{
    struct names_reader names;
    struct weft_id first;
    struct weft_id last;
    if (!names_reader_init(&names, run) || !names_reader_next(&names, &first) || first.agent == 0)
        return;
    struct span body = names.body;
    if (body.size < RECEIPT_HEAD_BYTES || body.size > RECEIPT_HEAD_BYTES + RECEIPT_NAME_BYTES_MAX ||
        !labels_is_printable(body.data + RECEIPT_HEAD_BYTES, body.size - RECEIPT_HEAD_BYTES))
        return;
    struct receipt receipt = {.row = index->rows,
                              .body = (uint32_t)(body.data - run->text),
                              .writer = add_record(index, run->agent),
                              .passer = NONE,
                              .form = body.data[0]};
    record_at(index, receipt.writer)->wrote_receipts = true;
    if (receipt.form == FORM_OWNER)
        add_receipt(index, receipt, first.agent, first.seq, NONE);
    if (receipt.form != FORM_RANGE || !names_reader_next(&names, &last))
        return;
    // Healing a fork may have cut the range in two. The second part then belongs to an heir.
    add_receipt(index, receipt, first.agent, first.seq,
                last.agent == first.agent ? last.seq : NONE);
    if (last.agent != first.agent && last.agent != 0)
        add_receipt(index, receipt, last.agent, 0, last.seq);
}

static void read_claim(struct authors_index *index, const struct weft_run *run)
{
    if (run->text_size <= AGENT_BYTES ||
        !weft_name_is_valid(run->text + AGENT_BYTES, run->text_size - AGENT_BYTES))
        return;
    uint64_t agent = endian_get_u64(run->text);
    struct record *record = record_at(index, add_record(index, agent));
    bool own = agent == run->agent;
    if (record->claim == NONE ||
        (own != record->named_itself ? own : is_earlier(index, index->rows, record->claim))) {
        record->claim = index->rows;
        record->named_itself = own;
    }
}

// Reads the row `index->rows`. Returns false if memory runs out; nothing has changed then.
static bool read_row(struct authors_index *index)
{
    const struct op *op = oplog_at(&index->rga->log, index->rows);
    uint32_t kind = op_kind(op);
    if (kind != WEFT_RUN_AUTHOR && kind != WEFT_RUN_RECEIPT && kind != WEFT_RUN_COMMENTS)
        return true;
    struct span payload = oplog_payload(&index->rga->log, op);
    struct weft_run run = {.kind = (uint8_t)kind,
                           .agent = agents_id(&index->rga->agents, op->agent),
                           .seq = op->seq,
                           .lamport = op->lamport,
                           .text = payload.data,
                           .text_size = payload.size};
    if (!pool_reserve(&index->receipts, 2) || !pool_reserve(&index->records, 3) ||
        !ordmap_reserve(&index->by_agent, 3))
        return false;
    if (kind == WEFT_RUN_AUTHOR)
        read_claim(index, &run);
    else if (kind == WEFT_RUN_RECEIPT)
        read_receipt(index, &run);
    else if (rga_is_reserved(run.agent))
        record_at(index, add_record(index, run.agent))->initial_comments = true;
    return true;
}

static void destroy(struct authors_index *index)
{
    ordmap_finish(&index->by_agent);
    pool_finish(&index->records);
    pool_finish(&index->receipts);
    memory_free(&index->rga->allocator, index, sizeof(*index));
}

enum weft_status authors_open(struct authors_index **index_out, const struct weft_doc *doc)
{
    struct rga *rga = doc_rga(doc);
    struct authors_index *index = doc->authors->index;
    if (!index) {
        index = memory_alloc(&rga->allocator, sizeof(*index));
        if (!index)
            return WEFT_NO_MEMORY;
        *index = (struct authors_index){.rga = rga};
        pool_init(&index->receipts, &rga->allocator, sizeof(struct receipt), PAGE_SHIFT);
        pool_init(&index->records, &rga->allocator, sizeof(struct record), PAGE_SHIFT);
        ordmap_init(&index->by_agent, &rga->allocator);
        *doc->authors = (struct doc_authors){index, destroy};
    }
    if (rga->log.payloads.count == 0)
        index->rows = rga->log.ops.count;
    for (; index->rows < rga->log.ops.count; index->rows++)
        if (!read_row(index))
            return WEFT_NO_MEMORY;
    if (index->stale)
        judge_receipts(index);
    *index_out = index;
    return WEFT_OK;
}

// ----------------------------------------------------------------------------------------- authors

// Returns the receipt of an owner if it covers an atom, otherwise NULL.
static const struct receipt *covering(const struct authors_index *index, uint32_t at, uint64_t seq)
{
    const struct receipt *receipt = receipt_at(index, at);
    return receipt && receipt->first <= seq ? receipt : NULL;
}

// Returns the receipt of whoever gave an atom to a node, or NULL.
// @param range The range that covers the atom, or NONE.
static const struct receipt *find_sender(const struct authors_index *index,
                                         const struct record *record, uint64_t seq, uint32_t range)
{
    const struct receipt *rival = covering(index, record->rival, seq);
    if (range != NONE)
        return receipt_at(index, range);
    return rival ? rival : covering(index, record->owner, seq);
}

// Returns whether a receipt that is not trusted came from the person in another receipt.
static bool came_from(const struct authors_index *index, const struct receipt *receipt,
                      const struct receipt *sender)
{
    uint32_t seq = oplog_at(&index->rga->log, receipt->row)->seq;
    for (uint32_t at = record_at(index, receipt->writer)->ranges; at != NONE;) {
        const struct receipt *range = receipt_at(index, at);
        if (range->first <= seq && seq <= range->last && same_person(index, range, sender))
            return true;
        at = range->next;
    }
    return false;
}

// Returns the earliest receipt with which the sender of an atom says that it came from somebody
// else, or NULL. Otherwise a forgery in Ada's name would become hers if she passed it on.
static const struct receipt *find_disclaimer(const struct authors_index *index,
                                             const struct record *record, uint64_t seq,
                                             const struct receipt *sender)
{
    const struct receipt *found = NULL;
    for (uint32_t at = record->untrusted; sender && at != NONE; at = receipt_at(index, at)->next) {
        const struct receipt *receipt = receipt_at(index, at);
        if (receipt->first <= seq && seq <= receipt->last && !same_person(index, receipt, sender) &&
            (!found || is_earlier(index, receipt->row, found->row)) &&
            came_from(index, receipt, sender))
            found = receipt;
    }
    return found;
}

// Returns the receipt of whoever gave a node the row that names an agent, or NULL.
static const struct receipt *find_claimant(const struct authors_index *index,
                                           const struct record *record)
{
    if (claim_in(index, record).size == 0)
        return NULL;
    const struct op *op = oplog_at(&index->rga->log, record->claim);
    const struct record *maker = record_of(index, agents_id(&index->rga->agents, op->agent));
    return find_sender(index, maker, op->seq, find_range(index, maker, op->seq));
}

static void append_name(struct weft_author *author, struct span text)
{
    if (text.size > 0)
        memcpy(author->name + author->name_size, text.data, text.size);
    author->name_size += text.size;
}

// Describes the author of an atom, except for `end`.
// @param range The range that covers the atom, or NONE.
static void describe(struct weft_author *author, const struct authors_index *index,
                     struct weft_id atom, uint32_t range)
{
    const struct record *record = record_of(index, atom.agent);
    const struct receipt *owner = covering(index, record->owner, atom.seq);
    const struct receipt *named = owner ? owner : covering(index, record->hearsay, atom.seq);
    const struct receipt *sender = find_sender(index, record, atom.seq, range);
    struct span name = named ? name_in(index, named) : claim_in(index, record);
    bool was_sent = sender != NULL;
    if (!was_sent) // then what matters is who gave the name
        sender = named ? receipt_at(index, named->passer) : find_claimant(index, record);
    struct span sender_name = name_in(index, sender);
    bool is_own = owner ? same_person(index, owner, sender)
                        : was_sent && sender_name.size > 0 && span_equal(name, sender_name);
    const struct receipt *disclaimer =
        is_own ? find_disclaimer(index, record, atom.seq, sender) : NULL;
    if (disclaimer) {
        sender_name = name_in(index, disclaimer);
        is_own = false;
    }
    bool is_initial = rga_is_reserved(atom.agent) && name.size == 0 && !record->initial_comments;
    *author = (struct weft_author){.agent = atom.agent,
                                   .end = UINT64_MAX,
                                   .verified = owner && is_own,
                                   .passed_on = sender && !is_own && !is_initial};
    if (named || sender)
        memcpy(author->person, person_in(index, named ? named : sender).data, WEFT_PERSON_BYTES);
    append_name(author, name);
    if (!author->passed_on)
        return;
    append_name(author, span_of_text(name.size > 0 ? PASSED_ON : "Somebody" PASSED_ON));
    append_name(author, sender_name.size > 0 ? sender_name : span_of_text("a guest"));
}

// Lowers `*end` to the first seq after `seq` at which a receipt begins or ends.
static void lower_end(uint64_t *end, const struct receipt *receipt, uint64_t seq)
{
    if (!receipt)
        return;
    uint64_t change = receipt->first > seq ? receipt->first : (uint64_t)receipt->last + 1;
    if (change > seq && change < *end)
        *end = change;
}

enum weft_status weft_doc_find_author(struct weft_author *author_out, const struct weft_doc *doc,
                                      struct weft_id atom)
{
    struct authors_index *index;
    if (authors_open(&index, doc) != WEFT_OK)
        return WEFT_NO_MEMORY;
    const struct record *record = record_of(index, atom.agent);
    describe(author_out, index, atom, find_range(index, record, atom.seq));
    lower_end(&author_out->end, receipt_at(index, record->owner), atom.seq);
    lower_end(&author_out->end, receipt_at(index, record->rival), atom.seq);
    for (uint32_t at = record->untrusted; at != NONE; at = receipt_at(index, at)->next)
        lower_end(&author_out->end, receipt_at(index, at), atom.seq);
    for (uint32_t at = record->ranges; at != NONE; at = receipt_at(index, at)->next)
        lower_end(&author_out->end, receipt_at(index, at), atom.seq);
    return WEFT_OK;
}

// Describes all atoms of an agent at once. If some were passed on, it describes the earliest.
static void describe_agent(struct weft_author *author, const struct authors_index *index,
                           uint64_t agent)
{
    struct weft_author part;
    const struct receipt *shown = NULL;
    describe(author, index, (struct weft_id){agent, NONE}, NONE);
    const struct record *record = record_of(index, agent);
    const uint32_t lists[] = {record->ranges, record->untrusted};
    for (size_t i = 0; i < 2; i++) {
        for (uint32_t at = lists[i]; at != NONE; at = receipt_at(index, at)->next) {
            const struct receipt *receipt = receipt_at(index, at);
            uint32_t range = i == 0 ? at : find_range(index, record, receipt->first);
            describe(&part, index, (struct weft_id){agent, receipt->first}, range);
            if (part.passed_on && (!shown || is_earlier(index, receipt->row, shown->row))) {
                *author = part;
                shown = receipt;
            }
        }
    }
}

enum weft_status weft_doc_visit_authors(const struct weft_doc *doc,
                                        bool (*visit)(void *context,
                                                      const struct weft_author *author),
                                        void *context)
{
    struct authors_index *index;
    struct weft_author author;
    if (doc_rga(doc)->log.payloads.count == 0)
        return WEFT_OK;
    if (authors_open(&index, doc) != WEFT_OK)
        return WEFT_NO_MEMORY;
    const struct ordmap *map = &index->by_agent;
    for (struct ordmap_at at = ordmap_first(map); at.node != ORDMAP_NONE;
         at = ordmap_next(map, at)) {
        describe_agent(&author, index, ordmap_key(map, at));
        if (author.name_size > 0 && !visit(context, &author))
            break;
    }
    return WEFT_OK;
}

struct authors_identity authors_identify(const struct authors_index *index, struct weft_id atom)
{
    const struct record *record = record_of(index, atom.agent);
    const struct receipt *owner = covering(index, record->owner, atom.seq);
    const struct receipt *named = owner ? owner : covering(index, record->hearsay, atom.seq);
    const struct receipt *sender =
        find_sender(index, record, atom.seq, find_range(index, record, atom.seq));
    if (!sender && named)
        sender = receipt_at(index, named->passer);
    bool disclaimed = find_disclaimer(index, record, atom.seq, sender);
    return (struct authors_identity){.author = person_in(index, named ? named : sender),
                                     .sender = disclaimed ? (struct span){nobody, sizeof(nobody)}
                                                          : person_in(index, sender),
                                     .claim = claim_in(index, record),
                                     .name = name_in(index, named)};
}

bool authors_is_anonymous(struct span person)
{
    return span_equal(person, (struct span){nobody, sizeof(nobody)});
}

// -------------------------------------------------------------------------------- writing receipts

// Appends a receipt to a document.
// @param names The first atom, and for a range also the last.
static enum weft_status append_receipt(struct weft_doc *doc, uint64_t recorder, uint8_t form,
                                       const struct weft_id names[2], struct span person,
                                       struct span name)
{
    struct weft_id own = {recorder, weft_doc_next_seq(doc, recorder)};
    struct weft_buffer payload;
    enum weft_status status = weft_doc_set_agent(doc, recorder);
    if (status != WEFT_OK)
        return status;
    weft_buffer_init(&payload, &doc_rga(doc)->allocator);
    bool failed = names_encode(&payload, own, names, form == FORM_OWNER ? 1 : 2) != WEFT_OK ||
                  weft_buffer_append(&payload, &form, 1) != WEFT_OK ||
                  weft_buffer_append(&payload, person.data, person.size) != WEFT_OK ||
                  weft_buffer_append(&payload, name.data, name.size) != WEFT_OK;
    status = failed ? WEFT_NO_MEMORY : labels_append(doc, WEFT_RUN_RECEIPT, &payload);
    weft_buffer_finish(&payload);
    return status;
}

// Returns whether a name only says that somebody is a guest, such as "Guest" or "Guest 12345".
static bool is_plain_guest(struct span name)
{
    size_t at = strlen("Guest ");
    if (!span_begins(name, span_of_text("Guest ")))
        return span_is(name, "Guest");
    while (at < name.size && name.data[at] >= '0' && name.data[at] <= '9')
        at++;
    return at == name.size;
}

// Finds the name for an agent that belongs to a sender.
static void name_owner(struct weft_author *author, const struct weft_sender *sender,
                       struct span claim)
{
    struct span name = {sender->name, sender->name_size};
    struct span on_behalf = {sender->on_behalf, sender->on_behalf_size};
    if (on_behalf.size > 0) {
        append_name(author, on_behalf);
        append_name(author, span_of_text(name.size > 0 ? ", through " : GUEST_MARK));
    } else if (name.size == 0 && claim.size > 0) {
        append_name(author, claim);
        append_name(author, span_of_text(is_plain_guest(claim) ? "" : GUEST_MARK));
    } else if (claim.size > 0 && !span_equal(claim, name) && !is_plain_guest(claim)) {
        append_name(author, claim); // it may be an honest copy of somebody else's edits
        append_name(author, span_of_text(PASSED_ON));
    }
    append_name(author, name);
}

struct recording {
    struct weft_doc *doc;
    struct authors_index *index;
    const struct weft_sender *sender;
    struct span person;
    struct weft_mark since;
    uint32_t end_row;          // the rows from here on are new receipts
    struct weft_buffer firsts; // struct weft_id each: the first atoms of rows that need a receipt
    uint64_t recorder_end;     // the recorder's atoms from here on are new receipts
    struct weft_recorded recorded;
};

// Returns whether a sender may become the owner of an agent. That is so for a new agent, and for
// one that reached the nodes only by being passed on, if what was passed on says that it is theirs.
static bool may_own(const struct recording *recording, struct weft_id first)
{
    const struct authors_index *index = recording->index;
    const struct record *record = record_of(index, first.agent);
    if (rga_is_reserved(first.agent) || record->wrote_receipts || record->owner != NONE)
        return false;
    if (record->hearsay == NONE)
        return first.seq == 0;
    return span_equal(person_in(index, receipt_at(index, record->hearsay)), recording->person) &&
           (first.seq == 0 || find_range(index, record, 0) != NONE);
}

static enum weft_status write_receipt(struct recording *recording, struct weft_id first,
                                      uint8_t form)
{
    struct weft_doc *doc = recording->doc;
    const struct weft_sender *sender = recording->sender;
    const struct record *record = record_of(recording->index, first.agent);
    // Somebody may have written as the recorder. Their range must not cover the new receipts.
    uint64_t end = first.agent == sender->recorder ? recording->recorder_end
                                                   : weft_doc_next_seq(doc, first.agent);
    struct weft_id names[] = {first, {first.agent, end - 1}};
    struct weft_author shown = {.name_size = 0};
    if (form == FORM_OWNER) {
        struct span none = {NULL, 0};
        name_owner(&shown, sender,
                   record->named_itself ? claim_in(recording->index, record) : none);
    } else {
        append_name(&shown, (struct span){sender->name, sender->name_size});
    }
    if (form == FORM_OWNER || rga_is_reserved(first.agent))
        recording->recorded.owned = first.agent;
    else
        recording->recorded.passed_on = first.agent;
    return append_receipt(doc, sender->recorder, form, names, recording->person,
                          (struct span){shown.name, shown.name_size});
}

static bool is_owned(const struct recording *recording, uint64_t agent)
{
    const struct authors_index *index = recording->index;
    const struct record *record = record_of(index, agent);
    return span_equal(person_in(index, receipt_at(index, record->owner)), recording->person) ||
           span_equal(person_in(index, receipt_at(index, record->rival)), recording->person);
}

static int compare_ids(const void *a, const void *b)
{
    const struct weft_id *x = a;
    const struct weft_id *y = b;
    if (x->agent != y->agent)
        return x->agent < y->agent ? -1 : 1;
    return (x->seq > y->seq) - (x->seq < y->seq);
}

// Writes one receipt for each agent with new rows that need one.
// @param of_receipts Whether to look at the rows that are receipts, or at all others.
static enum weft_status record_rows(struct recording *recording, bool of_receipts)
{
    struct rga *rga = doc_rga(recording->doc);
    struct weft_mark since = recording->since;
    enum weft_status status = authors_open(&recording->index, recording->doc);
    recording->firsts.size = 0;
    // The row before the mark may have grown.
    for (uint32_t row = since.rows - (since.rows > 0);
         row < recording->end_row && status == WEFT_OK; row++) {
        const struct op *op = oplog_at(&rga->log, row);
        uint32_t known = row < since.rows ? since.length : 0;
        struct weft_id first = {agents_id(&rga->agents, op->agent), op->seq + known};
        if (known < op_length(op) && (op_kind(op) == WEFT_RUN_RECEIPT) == of_receipts &&
            (of_receipts || !is_owned(recording, first.agent)))
            status = weft_buffer_append(&recording->firsts, &first, sizeof(first));
    }
    struct weft_id *firsts = (void *)recording->firsts.data;
    size_t count = recording->firsts.size / sizeof(*firsts);
    if (count > 1)
        qsort(firsts, count, sizeof(*firsts), compare_ids);
    for (size_t i = 0; i < count && status == WEFT_OK; i++) {
        if (i > 0 && firsts[i].agent == firsts[i - 1].agent)
            continue;
        bool owns = !of_receipts && may_own(recording, firsts[i]);
        status = write_receipt(recording, firsts[i], owns ? FORM_OWNER : FORM_RANGE);
    }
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
    struct recording recording = {.doc = doc,
                                  .sender = sender,
                                  .person = {sender->person, WEFT_PERSON_BYTES},
                                  .since = since,
                                  .end_row = rga->log.ops.count,
                                  .recorder_end = weft_doc_next_seq(doc, sender->recorder)};
    if ((sender->name_size > 0 && !weft_name_is_valid(sender->name, sender->name_size)) ||
        (sender->on_behalf_size > 0 &&
         !weft_name_is_valid(sender->on_behalf, sender->on_behalf_size)))
        return WEFT_INVALID;
    weft_buffer_init(&recording.firsts, &rga->allocator);
    // The sender's own receipts come first, because they are trusted until they are covered.
    enum weft_status status = record_rows(&recording, true);
    if (status == WEFT_OK)
        status = record_rows(&recording, false);
    if (status == WEFT_OK)
        *recorded_out = recording.recorded;
    weft_buffer_finish(&recording.firsts);
    return status;
}

// ---------------------------------------------------------------------------- after healing a fork

// Returns whether a trusted receipt of a document says about some atoms what another receipt does.
static bool has_receipt(const struct authors_index *index, uint8_t form,
                        const struct weft_id names[2], struct span person)
{
    const struct record *record = record_of(index, names[0].agent);
    if (form == FORM_OWNER)
        return span_equal(person_in(index, covering(index, record->owner, names[0].seq)), person) ||
               span_equal(person_in(index, covering(index, record->rival, names[0].seq)), person);
    for (uint32_t at = record->ranges; at != NONE; at = receipt_at(index, at)->next) {
        const struct receipt *range = receipt_at(index, at);
        if (range->first <= names[0].seq && names[1].seq <= range->last &&
            span_equal(person_in(index, range), person))
            return true;
    }
    return false;
}

// Writes a receipt again for those of its atoms that are in one part, unless that is not necessary.
static enum weft_status carry_receipt(struct weft_doc *to, uint64_t recorder,
                                      const struct authors_index *from,
                                      const struct receipt *receipt, struct authors_part part)
{
    struct authors_index *index;
    uint64_t present = part.agent ? weft_doc_next_seq(to, part.agent) : 0;
    uint64_t end = part.first + (part.count < present ? part.count : present);
    uint64_t first = receipt->first > part.first ? receipt->first : part.first;
    end = (uint64_t)receipt->last + 1 < end ? (uint64_t)receipt->last + 1 : end;
    if (first >= end)
        return WEFT_OK;
    struct weft_id names[] = {{part.agent, first - part.first}, {part.agent, end - 1 - part.first}};
    if (authors_open(&index, to) != WEFT_OK)
        return WEFT_NO_MEMORY;
    if (has_receipt(index, receipt->form, names, person_in(from, receipt)))
        return WEFT_OK;
    return append_receipt(to, recorder, receipt->form, names, person_in(from, receipt),
                          name_in(from, receipt));
}

enum weft_status authors_carry(struct weft_doc *to, const struct weft_doc *from, uint64_t recorder,
                               struct authors_part (*find_heir)(void *context, uint64_t agent),
                               void *context)
{
    struct authors_index *index;
    enum weft_status status = authors_open(&index, from);
    if (status != WEFT_OK)
        return status;
    // Later receipts come first, because they decide whether earlier ones are trusted.
    for (uint32_t at = index->receipts.count; at-- > 0 && status == WEFT_OK;) {
        const struct receipt *receipt = receipt_at(index, at);
        const struct record *about = record_at(index, receipt->about);
        if (receipt->passer != NONE ||
            (receipt->form == FORM_OWNER && at != about->owner && at != about->rival))
            continue;
        struct authors_part heir = find_heir(context, about->agent);
        struct authors_part uncut = {.agent = about->agent, .count = heir.first};
        status = carry_receipt(to, recorder, index, receipt, uncut);
        if (status == WEFT_OK)
            status = carry_receipt(to, recorder, index, receipt, heir);
    }
    return status;
}
