// SPDX-License-Identifier: MIT
// Reads notes from the operation log into the index, and finds out which of them are in force.
#include "rich/rich_index.h"

#include <assert.h>

#include "base/endian.h"
#include "base/hex.h"
#include "base/json_scan.h"
#include "doc/history/authors.h"
#include "rich/rich_data.h"
#include "rich/rich_values.h"

enum { UNHASHED_KEYS_MAX = 8 }; // the first keys are compared, which costs less than one hash

// --------------------------------------------------------------------------------- atoms and notes

static uint32_t agent_of(uint64_t atom)
{
    return (uint32_t)(atom >> 32);
}

static const struct op *row_of(struct rga *rga, uint64_t atom)
{
    assert(atom < RICH_NOTHING); // names that a document lacks were resolved to RICH_NOTHING
    return oplog_at(&rga->log, oplog_find(&rga->log, agent_of(atom), (uint32_t)atom));
}

static bool is_element(struct rga *rga, uint64_t atom)
{
    return atom < RICH_NOTHING && op_kind(row_of(rga, atom)) == WEFT_RUN_INSERT;
}

uint64_t rich_index_atom(struct rga *rga, struct weft_id id)
{
    if (id.agent == 0)
        return id.seq == UINT64_MAX ? RICH_ROOT : RICH_NOTHING;
    uint32_t agent = agents_find(&rga->agents, id.agent);
    if (agent == AGENT_NONE || id.seq >= agents_at(&rga->agents, agent)->next)
        return RICH_NOTHING;
    return (uint64_t)agent << 32 | id.seq;
}

struct weft_id rich_index_id(const struct rich_index *index, uint64_t atom)
{
    if (atom >= RICH_NOTHING)
        return atom == RICH_ROOT ? WEFT_ID_ROOT : PAYLOAD_REFS_NOTHING;
    return (struct weft_id){agents_id(&index->rga->agents, agent_of(atom)), (uint32_t)atom};
}

uint32_t rich_index_box(const struct rich_index *index, uint64_t atom, bool comment)
{
    uint32_t found = atom < RICH_NOTHING ? ordmap_find(&index->by_atom, atom) : ORDMAP_NONE;
    if (found == ORDMAP_NONE)
        return RICH_NONE;
    const struct rich_note *note = rich_note_at(index, found);
    return note->form == WEFT_NOTE_NEW && note->comment == comment ? found : RICH_NONE;
}

bool rich_index_is_newer(const struct rich_index *index, uint32_t a, uint32_t b)
{
    const struct rich_note *x = rich_note_at(index, a);
    const struct rich_note *y = rich_note_at(index, b);
    return op_key_greater(&index->rga->agents, op_key(x->lamport, agent_of(x->atom)),
                          op_key(y->lamport, agent_of(y->atom)));
}

bool rich_index_wins(const struct rich_index *index, uint32_t a, uint32_t b)
{
    uint32_t x = rich_pair_at(index, a)->note;
    uint32_t y = rich_pair_at(index, b)->note;
    return x == y ? a > b : rich_index_is_newer(index, x, y);
}

// Returns the last note of an atom's agent that is not after the atom, or RICH_NONE.
static uint32_t note_up_to(const struct rich_index *index, uint64_t atom)
{
    struct ordmap_at at = ordmap_seek(&index->by_atom, atom);
    if (at.node == ORDMAP_NONE || agent_of(ordmap_key(&index->by_atom, at)) != agent_of(atom))
        return RICH_NONE;
    return ordmap_value(&index->by_atom, at);
}

// ------------------------------------------------------------------------------------------ values

struct span rich_index_string(const struct rich_index *index, struct rich_string string)
{
    if (string.size == RICH_NONE)
        return notes_word(string.start);
    return (struct span){index->rga->log.payload_bytes.data + string.start, string.size};
}

struct span rich_index_key(const struct rich_index *index, uint32_t key)
{
    if (key < NOTES_WORD_COUNT)
        return notes_word(key);
    const struct rich_string *string = pool_at(&index->keys, key - NOTES_WORD_COUNT);
    return rich_index_string(index, *string);
}

struct weft_rich_value rich_index_value(const struct rich_index *index, uint32_t pair)
{
    const struct rich_pair *stored = rich_pair_at(index, pair);
    struct span key = rich_index_key(index, stored->key);
    struct span json = {NULL, 0};
    if (stored->type == WEFT_RICH_JSON)
        json = rich_index_string(index, stored->json);
    return (struct weft_rich_value){
        .key = key.data,
        .key_size = key.size,
        .type = stored->type,
        .json = json.data,
        .json_size = json.size,
        .ref = rich_index_id(index, stored->type == WEFT_RICH_REF ? stored->ref : RICH_NOTHING),
        .note = rich_index_id(index, rich_note_at(index, stored->note)->atom),
    };
}

// Returns whether JSON is a string with this text. Names escape only quotes and backslashes.
static bool is_string_of(struct span json, struct span text)
{
    size_t at = 1;
    for (size_t i = 0; i < text.size; i++, at++) {
        at += at < json.size && json.data[at] == '\\';
        if (at >= json.size || json.data[at] != text.data[i])
            return false;
    }
    return at + 1 == json.size && json.data[0] == '"';
}

// Returns whether a SET comes from the person who wrote its comment. Without a receipt, names
// decide: no node has the SET yet, or nodes have no access control.
static bool is_by_author(struct rich_index *index, const struct rich_note *set)
{
    uint64_t comment = set->refs[0];
    struct weft_id comment_id = rich_index_id(index, comment);
    struct authors_identity writer = authors_identify(index->authors, comment_id);
    struct authors_identity editor =
        authors_identify(index->authors, rich_index_id(index, set->atom));
    bool same_agent = agent_of(comment) == agent_of(set->atom);
    bool renewed = rga_is_reserved(comment_id.agent);
    char digits[2 * WEFT_PERSON_BYTES];
    if (editor.sender.size == 0 && renewed) {
        struct span name = rich_index_json(index, comment, NOTES_AUTHOR);
        return same_agent ||
               (name.size > 0 ? is_string_of(name, editor.claim) : !editor.claim.size);
    }
    if (editor.sender.size == 0)
        return same_agent || span_equal(editor.claim, writer.claim) ||
               (editor.claim.size > 0 && span_equal(editor.claim, writer.name));
    if (authors_is_anonymous(editor.sender) && !same_agent)
        return false;
    if (!renewed)
        return span_equal(editor.sender, writer.author);
    hex_encode(digits, editor.sender.data, WEFT_PERSON_BYTES);
    return is_string_of(rich_index_json(index, comment, NOTES_PERSON),
                        (struct span){(const uint8_t *)digits, sizeof(digits)});
}

static void offer(struct rich_index *index, struct rich_register *reg, uint32_t pair)
{
    const struct rich_note *note = rich_note_at(index, rich_pair_at(index, pair)->note);
    assert(note->form == WEFT_NOTE_NEW || note->form == WEFT_NOTE_SET);
    if ((!note->cancelled || note->permanent) &&
        (reg->winner == RICH_NONE || rich_index_wins(index, pair, reg->winner)) &&
        (!reg->personal || note->form == WEFT_NOTE_NEW || is_by_author(index, note)))
        reg->winner = pair;
}

// Returns the pair that gives a register its value, or RICH_NONE if it has no value.
static uint32_t winner_of(struct rich_index *index, uint32_t number)
{
    struct rich_register *reg = pool_at(&index->registers, number);
    if (reg->stale || (reg->personal && reg->judged != index->rows)) {
        reg->stale = false;
        reg->judged = index->rows;
        reg->winner = RICH_NONE;
        for (uint32_t at = reg->newest; at != RICH_NONE; at = rich_pair_at(index, at)->older)
            offer(index, reg, at);
    }
    if (reg->winner == RICH_NONE || rich_pair_at(index, reg->winner)->type == WEFT_RICH_NONE)
        return RICH_NONE;
    return reg->winner;
}

bool rich_index_take_change(struct weft_rich_value *value_out, struct rich_index *index,
                            uint32_t pair)
{
    uint32_t number = rich_pair_at(index, pair)->reg;
    struct rich_register *reg = pool_at(&index->registers, number);
    uint32_t winner = winner_of(index, number);
    if (winner == reg->reported)
        return false;
    reg->reported = winner;
    *value_out = rich_index_value(index, winner == RICH_NONE ? pair : winner);
    if (winner == RICH_NONE)
        value_out->type = WEFT_RICH_NONE;
    return true;
}

// Returns a subject's number, or ORDMAP_NONE. Several keys of one subject are mostly used in a row.
static uint32_t find_subject(struct rich_index *index, uint64_t subject)
{
    if (subject == index->last_subject)
        return index->last_number;
    uint32_t number = ordmap_find(&index->subjects, subject);
    if (number != ORDMAP_NONE) {
        index->last_subject = subject;
        index->last_number = number;
    }
    return number;
}

static struct rich_register *register_at(const struct rich_index *index, uint32_t at)
{
    return POOL_AT(&index->registers, struct rich_register, RICH_PAGE_SHIFT, at);
}

// Returns the register for a key of the subject with this number, or ORDMAP_NONE.
static uint32_t find_register(const struct rich_index *index, uint32_t number, uint32_t key)
{
    if (number == ORDMAP_NONE)
        return ORDMAP_NONE;
    if (key >= NOTES_WORD_COUNT)
        return ordmap_find(&index->by_key, (uint64_t)number << 32 | key);
    for (uint32_t at = number; at != RICH_NONE; at = register_at(index, at)->next)
        if (register_at(index, at)->word == key)
            return at;
    return ORDMAP_NONE;
}

uint32_t rich_index_register(struct rich_index *index, uint64_t subject, enum notes_word key)
{
    return find_register(index, find_subject(index, subject), key);
}

const struct rich_pair *rich_index_pair(struct rich_index *index, uint64_t subject,
                                        enum notes_word key)
{
    uint32_t reg = rich_index_register(index, subject, key);
    uint32_t pair = reg == ORDMAP_NONE ? RICH_NONE : winner_of(index, reg);
    return pair == RICH_NONE ? NULL : rich_pair_at(index, pair);
}

const struct rich_pair *rich_index_note_pair(const struct rich_index *index, uint32_t note,
                                             enum notes_word key, enum weft_rich_type type)
{
    const struct rich_note *found = rich_note_at(index, note);
    for (uint32_t i = 0; i < found->pair_count; i++) {
        const struct rich_pair *pair = rich_pair_at(index, found->first_pair + i);
        if (pair->key == key && pair->type == type)
            return pair;
    }
    return NULL;
}

struct span rich_index_json(struct rich_index *index, uint64_t subject, enum notes_word key)
{
    const struct rich_pair *pair = rich_index_pair(index, subject, key);
    if (!pair || pair->type != WEFT_RICH_JSON)
        return (struct span){NULL, 0};
    return rich_index_string(index, pair->json);
}

uint64_t rich_index_ref(struct rich_index *index, uint64_t subject, enum notes_word key)
{
    const struct rich_pair *pair = rich_index_pair(index, subject, key);
    return pair && pair->type == WEFT_RICH_REF ? pair->ref : RICH_NOTHING;
}

bool rich_index_flag(struct rich_index *index, uint64_t subject, enum notes_word key)
{
    return span_equal(rich_index_json(index, subject, key), notes_word(NOTES_TRUE));
}

// Appends the value of a register, if it has one. Returns false if memory runs out.
static bool append_value(struct weft_buffer *out, struct rich_index *index, uint32_t reg)
{
    uint32_t pair = winner_of(index, reg);
    if (pair == RICH_NONE)
        return true;
    struct weft_rich_value value = rich_index_value(index, pair);
    return weft_buffer_append(out, &value, sizeof(value)) == WEFT_OK;
}

enum weft_status rich_index_values(struct weft_buffer *out, uint64_t *keys_out,
                                   struct rich_index *index, uint64_t subject)
{
    const struct ordmap *map = &index->by_key;
    uint32_t number = find_subject(index, subject);
    size_t start = out->size;
    uint64_t keys = 0;
    bool ok = true;
    if (number == ORDMAP_NONE)
        return WEFT_OK;
    for (uint32_t at = number; ok && at != RICH_NONE; at = register_at(index, at)->next) {
        if (register_at(index, at)->word == NOTES_WORD_COUNT) // the first one may be in the map
            continue;
        ok = append_value(out, index, at);
        keys++;
    }
    for (struct ordmap_at at = ordmap_seek_from(map, (uint64_t)number << 32);
         ok && at.node != ORDMAP_NONE && ordmap_key(map, at) >> 32 == number;
         at = ordmap_next(map, at), keys++)
        ok = append_value(out, index, ordmap_value(map, at));
    if (keys_out)
        *keys_out += keys;
    if (!ok) {
        out->size = start;
        return WEFT_NO_MEMORY;
    }
    rich_values_sort(out, start);
    return WEFT_OK;
}

// Creates the register of a subject's key. Returns ORDMAP_NONE if memory runs out.
// @param number Of the subject; ORDMAP_NONE if this is its first register.
static uint32_t add_register(struct rich_index *index, uint64_t subject, uint32_t number,
                             uint32_t key)
{
    bool is_word = key < NOTES_WORD_COUNT;
    if (!ordmap_reserve(&index->subjects, 1) || (!is_word && !ordmap_reserve(&index->by_key, 1)) ||
        !pool_reserve(&index->registers, 1))
        return ORDMAP_NONE;
    uint32_t at = index->registers.count++;
    struct rich_register *reg = register_at(index, at);
    *reg = (struct rich_register){.next = RICH_NONE,
                                  .newest = RICH_NONE,
                                  .winner = RICH_NONE,
                                  .reported = RICH_NONE,
                                  .word = (uint8_t)(is_word ? key : NOTES_WORD_COUNT)};
    if (number == ORDMAP_NONE) {
        number = index->last_number = at;
        index->last_subject = subject;
        ordmap_put(&index->subjects, subject, number);
    } else if (is_word) {
        reg->next = register_at(index, number)->next;
        register_at(index, number)->next = at;
    }
    if (!is_word)
        ordmap_put(&index->by_key, (uint64_t)number << 32 | key, at);
    return at;
}

// Adds a pair to the register of its subject and key.
static bool link_pair(struct rich_index *index, uint64_t subject, uint32_t at)
{
    struct rich_pair *pair = rich_pair_at(index, at);
    uint32_t number = find_subject(index, subject);
    pair->reg = find_register(index, number, pair->key);
    if (pair->reg == ORDMAP_NONE)
        pair->reg = add_register(index, subject, number, pair->key);
    if (pair->reg == ORDMAP_NONE)
        return false;
    struct rich_register *reg = pool_at(&index->registers, pair->reg);
    assert(reg->newest == RICH_NONE || reg->newest < at); // so the list of older pairs ends
    pair->older = reg->newest;
    const struct rich_note *note = rich_note_at(index, pair->note);
    reg->newest = at;
    reg->personal |= note->comment && note->form == WEFT_NOTE_SET && pair->key != NOTES_RESOLVED &&
                     pair->key != NOTES_SHOWN;
    reg->permanent |= note->permanent;
    index->has_gone |= pair->key == NOTES_GONE;
    offer(index, reg, at);
    return true;
}

// Remembers that a box has had a parent, so that the rows and columns of a table can be found.
static bool link_child(struct rich_index *index, uint64_t subject, const struct rich_pair *pair)
{
    if (pair->key != NOTES_PARENT || pair->type != WEFT_RICH_REF)
        return true;
    uint32_t child = rich_index_box(index, subject, false);
    uint64_t parent = child == RICH_NONE ? RICH_NONE : rich_index_box(index, pair->ref, false);
    if (parent == RICH_NONE)
        return true;
    if (!ordmap_reserve(&index->children, 1))
        return false;
    ordmap_put(&index->children, parent << 32 | child, child);
    return true;
}

// ------------------------------------------------------------------------------------ CANCEL notes

// Returns whether a note makes the document rich while it is in force.
static bool is_formatting(const struct rich_index *index, const struct rich_note *note)
{
    return note->form == WEFT_NOTE_MARK ||
           (note->form == WEFT_NOTE_SET && is_element(index->rga, note->refs[0]));
}

// Returns the notes of one agent among its atoms [first, last].
static struct rich_range find_range(const struct rich_index *index, uint64_t first, uint64_t last)
{
    struct rich_range range = {RICH_NONE, note_up_to(index, last)};
    if (range.last == RICH_NONE || rich_note_at(index, range.last)->atom < first)
        return (struct rich_range){RICH_NONE, RICH_NONE};
    range.first = ordmap_value(&index->by_atom, ordmap_seek_from(&index->by_atom, first));
    return range;
}

static void lower_floor(struct rich_index *index, const struct rich_note *cancel)
{
    for (int i = 0; i < 2; i++)
        if (cancel->ranges[i].first < index->sweep_floor)
            index->sweep_floor = cancel->ranges[i].first;
}

// Records in the last note of a range that the range is covered in this sweep.
static void cover(struct rich_index *index, struct rich_range range)
{
    if (range.last == RICH_NONE || range.last < range.first)
        return;
    struct rich_note *note = rich_note_at(index, range.last);
    if (note->sweep != index->sweep || range.first < note->reach)
        note->reach = range.first;
    note->sweep = index->sweep;
}

static void toggle(struct rich_index *index, uint32_t at)
{
    struct rich_note *note = rich_note_at(index, at);
    assert(!note->comment && note->form != WEFT_NOTE_NEW); // no CANCEL affects these
    note->cancelled = !note->cancelled;
    if (note->form == WEFT_NOTE_CANCEL) {
        lower_floor(index, note);
        return;
    }
    assert(!note->cancelled || index->formatting > 0 || !is_formatting(index, note));
    note->toggled = true;
    if (at < index->first_toggled)
        index->first_toggled = at;
    if (is_formatting(index, note))
        index->formatting += note->cancelled ? UINT32_MAX : 1;
    for (uint32_t i = 0; note->form == WEFT_NOTE_SET && i < note->pair_count; i++) {
        uint32_t reg = rich_pair_at(index, note->first_pair + i)->reg;
        assert(reg != RICH_NONE); // only comments have pairs that do not count
        ((struct rich_register *)pool_at(&index->registers, reg))->stale = true;
    }
}

// Applies the new CANCEL notes. A CANCEL covers only notes that arrived before it, so one pass from
// the newest note backwards decides each note once, however many ranges overlap. It ends below the
// first note that can be affected.
static void sweep(struct rich_index *index)
{
    index->sweep++;
    for (uint32_t at = index->notes.count; at-- > index->sweep_floor;) {
        const struct rich_note *note = rich_note_at(index, at);
        bool covered = note->sweep == index->sweep;
        if (covered)
            cover(index, (struct rich_range){note->reach, note->previous});
        if (note->comment || note->form == WEFT_NOTE_NEW || note->form == WEFT_NOTE_VOID)
            continue;
        if (covered != note->cancelled)
            toggle(index, at);
        for (int i = 0; i < 2 && note->form == WEFT_NOTE_CANCEL && !covered; i++)
            cover(index, note->ranges[i]);
    }
    index->sweep_floor = RICH_NONE;
}

// ----------------------------------------------------------------------------------- reading a run

// A name of the run that is being read.
struct run_name {
    uint64_t atom;
    uint64_t end; // the last name of the same agent; RICH_NOTHING until it is needed
};

// A string of the run that is being read. Each is checked only once, however often it is used.
struct run_string {
    struct rich_string place;
    uint32_t key; // RICH_NONE until it is used as a key
    bool utf8;
    bool json_checked;
    bool json;
};

struct reading {
    struct rich_index *index;
    const struct op *op;
    struct notes_reader reader;
    struct weft_buffer names;   // struct run_name each
    struct weft_buffer strings; // struct run_string each
    uint64_t json_words;        // a bit for each word of the table that has proved to be JSON
    bool sound;                 // nothing is wrong with the current note so far
};

static_assert(NOTES_TABLE_COUNT <= 64, "json_words has a bit for each");

// Resolves the names of a run. Only atoms that are older than the run count.
static bool read_names(struct reading *reading, struct payload_refs_reader *names)
{
    struct rga *rga = reading->index->rga;
    reading->names.size = 0;
    for (struct weft_id id; payload_refs_reader_next(names, &id);) {
        struct run_name name = {rich_index_atom(rga, id), RICH_NOTHING};
        const struct op *row = name.atom < RICH_NOTHING ? row_of(rga, name.atom) : NULL;
        if (row && row->lamport + ((uint32_t)id.seq - row->seq) >= reading->op->lamport)
            name.atom = RICH_NOTHING;
        if (weft_buffer_append(&reading->names, &name, sizeof(name)) != WEFT_OK)
            return false;
    }
    return true;
}

static struct run_name *name_at(const struct reading *reading, size_t at)
{
    assert(at < reading->names.size / sizeof(struct run_name)); // the reader refuses others
    return (struct run_name *)(void *)reading->names.data + at;
}

static uint64_t resolve(const struct reading *reading, struct notes_ref ref)
{
    if (ref.note)
        return (uint64_t)reading->op->agent << 32 | (reading->op->seq + ref.index);
    return name_at(reading, ref.index)->atom;
}

static bool add_string(struct reading *reading, struct notes_string string)
{
    if (!string.fresh.data)
        return true;
    size_t start = (size_t)(string.fresh.data - reading->index->rga->log.payload_bytes.data);
    struct run_string entry = {
        .place = {(uint32_t)start, (uint32_t)string.fresh.size},
        .key = RICH_NONE,
        .utf8 = utf8_is_valid(string.fresh),
    };
    return (uint64_t)start + string.fresh.size < RICH_NONE &&
           weft_buffer_append(&reading->strings, &entry, sizeof(entry)) == WEFT_OK;
}

static struct run_string *string_at(const struct reading *reading, uint32_t at)
{
    assert(at - NOTES_TABLE_COUNT < reading->strings.size / sizeof(struct run_string));
    return (struct run_string *)(void *)reading->strings.data + (at - NOTES_TABLE_COUNT);
}

// Returns the number of a key. If no note has it, returns RICH_NONE and a free slot of `by_hash`.
// Outsiders choose the keys, so the hash is a cryptographic one.
static uint32_t find_key(uint64_t *slot_out, const struct rich_index *index, struct span text)
{
    uint32_t key = notes_find_word(text);
    if (key < NOTES_WORD_COUNT)
        return key;
    for (uint32_t i = 0; i < index->keys.count && i < UNHASHED_KEYS_MAX; i++)
        if (span_equal(text, rich_index_key(index, NOTES_WORD_COUNT + i)))
            return NOTES_WORD_COUNT + i;
    struct hash hash;
    uint8_t bytes[16];
    hash_init(&hash, sizeof(bytes));
    hash_update(&hash, text.data, text.size);
    hash_finish(&hash, bytes, sizeof(bytes));
    uint64_t slot = endian_get_u64(bytes);
    for (; (key = ordmap_find(&index->by_hash, slot)) != ORDMAP_NONE; slot++)
        if (span_equal(text, rich_index_key(index, key)))
            return key;
    *slot_out = slot;
    return RICH_NONE;
}

// Returns the number of a key, or RICH_NONE if memory runs out.
static uint32_t intern(struct rich_index *index, struct rich_string place)
{
    uint64_t slot = 0;
    uint32_t key = find_key(&slot, index, rich_index_string(index, place));
    if (key != RICH_NONE)
        return key;
    if (!pool_reserve(&index->keys, 1) || !ordmap_reserve(&index->by_hash, 1))
        return RICH_NONE;
    key = NOTES_WORD_COUNT + index->keys.count;
    *(struct rich_string *)pool_at(&index->keys, index->keys.count++) = place;
    ordmap_put(&index->by_hash, slot, key);
    return key;
}

static uint32_t read_key(struct reading *reading, uint32_t at)
{
    if (at < NOTES_TABLE_COUNT)
        return at;
    struct run_string *string = string_at(reading, at);
    reading->sound &= string->utf8;
    if (string->key == RICH_NONE)
        string->key = intern(reading->index, string->place);
    return string->key;
}

static struct rich_string read_json(struct reading *reading, uint32_t at)
{
    if (at < NOTES_TABLE_COUNT) {
        uint64_t bit = UINT64_C(1) << at;
        if (!(reading->json_words & bit) &&
            json_scan_is_valid(notes_word(at), NOTES_JSON_DEPTH_MAX))
            reading->json_words |= bit;
        reading->sound &= (reading->json_words & bit) != 0;
        return (struct rich_string){at, RICH_NONE};
    }
    struct run_string *string = string_at(reading, at);
    if (!string->json_checked) {
        struct span json = rich_index_string(reading->index, string->place);
        string->json = json_scan_is_valid(json, NOTES_JSON_DEPTH_MAX) &&
                       json_scan_trim(json).size == json.size;
        string->json_checked = true;
    }
    reading->sound &= string->json;
    return string->place;
}

// Appends the pairs of the next note. Returns WEFT_MALFORMED if the run ends here.
static enum weft_status read_pairs(struct reading *reading, uint64_t count)
{
    struct rich_index *index = reading->index;
    for (uint64_t i = 0; i < count; i++) {
        struct notes_pair read;
        if (!notes_read_pair(&read, &reading->reader))
            return WEFT_MALFORMED;
        if (!add_string(reading, read.key) || !add_string(reading, read.json) ||
            !pool_reserve(&index->pairs, 1))
            return WEFT_NO_MEMORY;
        struct rich_pair pair = {
            .note = index->notes.count,
            .key = read_key(reading, read.key.index),
            .reg = RICH_NONE,
            .type = read.type,
        };
        if (pair.key == RICH_NONE)
            return WEFT_NO_MEMORY;
        if (read.type == WEFT_RICH_JSON)
            pair.json = read_json(reading, read.json.index);
        if (read.type == WEFT_RICH_REF) {
            pair.ref = resolve(reading, read.ref);
            reading->sound &= pair.ref != RICH_NOTHING;
        }
        *rich_pair_at(index, index->pairs.count++) = pair;
    }
    return WEFT_OK;
}

// Returns whether a note refers to the kinds of things that its form needs.
static bool refs_are_sound(const struct rich_index *index, const struct rich_note *note)
{
    bool places[2];
    for (int i = 0; i < 2; i++)
        places[i] =
            !note->comment && (note->refs[i] == RICH_ROOT || is_element(index->rga, note->refs[i]));
    switch (note->form) {
    case WEFT_NOTE_SET:
        return places[0] || rich_index_box(index, note->refs[0], note->comment) != RICH_NONE;
    case WEFT_NOTE_MARK:
        return places[0] && places[1];
    case WEFT_NOTE_CANCEL:
        return !note->comment && note->refs[0] < RICH_NOTHING && note->refs[1] != RICH_ROOT;
    default:
        return true;
    }
}

// Returns the last name of the header that has the same agent as the name at `at`.
static uint64_t last_name_of_agent(const struct reading *reading, uint32_t at)
{
    struct run_name *name = name_at(reading, at);
    for (size_t i = reading->reader.names; name->end == RICH_NOTHING; i--)
        if (agent_of(name_at(reading, i - 1)->atom) == agent_of(name->atom))
            name->end = name_at(reading, i - 1)->atom;
    return name->end;
}

// Finds what a CANCEL covers. If healing a fork has cut its range in two, the header also names the
// last atom before the cut, and the rest belongs to an heir or to nobody.
static void read_ranges(struct reading *reading, struct rich_note *note, struct notes_ref first)
{
    struct rich_index *index = reading->index;
    uint64_t last = note->refs[1];
    note->ranges[0] = note->ranges[1] = (struct rich_range){RICH_NONE, RICH_NONE};
    if (agent_of(note->refs[0]) == agent_of(last)) {
        note->ranges[0] = find_range(index, note->refs[0], last);
    } else if (!first.note) {
        note->ranges[0] =
            find_range(index, note->refs[0], last_name_of_agent(reading, first.index));
        if (last != RICH_NOTHING)
            note->ranges[1] = find_range(index, last >> 32 << 32, last);
    }
    lower_floor(index, note);
}

// Returns whether a pair of a note about a comment counts.
static bool comment_accepts(struct rich_index *index, const struct rich_note *note, uint32_t key)
{
    uint64_t author = rich_index_id(index, note->atom).agent;
    // Only renewed comments say who wrote them. For all others, the agent does.
    if (key == NOTES_PERSON || key == NOTES_AUTHOR)
        return note->form == WEFT_NOTE_NEW && rga_is_reserved(author);
    return true;
}

// Makes the values of a NEW or a SET count.
static bool link_values(struct rich_index *index, uint32_t at)
{
    struct rich_note *note = rich_note_at(index, at);
    assert(note->form != WEFT_NOTE_CANCEL); // its ranges take the place of the pairs
    uint64_t subject = note->form == WEFT_NOTE_NEW ? note->atom : note->refs[0];
    const struct rich_pair *gone = rich_index_note_pair(index, at, NOTES_GONE, WEFT_RICH_JSON);
    note->permanent = gone && is_element(index->rga, subject) &&
                      span_equal(rich_index_string(index, gone->json), notes_word(NOTES_FALSE));
    for (uint32_t i = note->first_pair; i < note->first_pair + note->pair_count; i++) {
        const struct rich_pair *pair = rich_pair_at(index, i);
        if (note->comment && !comment_accepts(index, note, pair->key))
            continue;
        if (!link_pair(index, subject, i) || !link_child(index, subject, pair))
            return false;
    }
    if (!note->comment || note->form != WEFT_NOTE_NEW)
        return true;
    if (!pool_reserve(&index->comments, 1))
        return false;
    *(uint32_t *)pool_at(&index->comments, index->comments.count++) = at;
    return true;
}

static bool add_note(struct rich_index *index, const struct rich_note *note)
{
    uint32_t at = index->notes.count;
    if (!pool_reserve(&index->notes, 1) || !ordmap_reserve(&index->by_atom, 1))
        return false;
    *rich_note_at(index, index->notes.count++) = *note;
    bool follows = at > 0 && agent_of(rich_note_at(index, at - 1)->atom) == agent_of(note->atom);
    rich_note_at(index, at)->previous = follows ? at - 1 : note_up_to(index, note->atom);
    ordmap_put(&index->by_atom, note->atom, at);
    index->formatting += is_formatting(index, note);
    if (note->form == WEFT_NOTE_MARK)
        return rich_marks_add(index, at);
    return note->form > WEFT_NOTE_SET || link_values(index, at);
}

// Adds the note at `offset` of the run. Returns WEFT_MALFORMED if the run ends with it.
static enum weft_status read_note(struct reading *reading, uint32_t offset)
{
    struct rich_index *index = reading->index;
    struct notes_head head = {0};
    struct rich_note note = {
        .atom = resolve(reading, (struct notes_ref){true, offset}),
        .refs = {RICH_NOTHING, RICH_NOTHING},
        .first_pair = index->pairs.count,
        .lamport = reading->op->lamport + offset,
        .comment = op_kind(reading->op) == WEFT_RUN_COMMENTS,
    };
    enum weft_status status = WEFT_MALFORMED;
    reading->sound = true;
    if (notes_read_head(&head, &reading->reader))
        status = read_pairs(reading, head.pair_count);
    if (status == WEFT_NO_MEMORY)
        return status;
    note.form = (uint8_t)head.form;
    note.sides = head.sides;
    for (uint32_t i = 0; i < notes_ref_count(head.form); i++)
        note.refs[i] = resolve(reading, head.refs[i]);
    if (status != WEFT_OK || !reading->sound || !refs_are_sound(index, &note)) {
        note.form = WEFT_NOTE_VOID;
        index->pairs.count = note.first_pair;
    }
    note.pair_count = index->pairs.count - note.first_pair;
    if (note.form == WEFT_NOTE_CANCEL)
        read_ranges(reading, &note, head.refs[0]);
    return add_note(index, &note) ? status : WEFT_NO_MEMORY;
}

static bool read_run(struct reading *reading, const struct op *op)
{
    const struct rga *rga = reading->index->rga;
    struct span payload = oplog_payload(&rga->log, op);
    struct weft_run run = {
        .kind = (uint8_t)op_kind(op),
        .agent = agents_id(&rga->agents, op->agent),
        .seq = op->seq,
        .lamport = op->lamport,
        .text = payload.data,
        .text_size = payload.size,
    };
    struct payload_refs_reader names;
    payload_refs_reader_init(&names, &run); // after a bad header, the first note is malformed
    reading->op = op;
    reading->reader = notes_reader_make(&names);
    reading->strings.size = 0;
    enum weft_status status = read_names(reading, &names) ? WEFT_OK : WEFT_NO_MEMORY;
    for (uint32_t offset = 0; offset < op_length(op) && status == WEFT_OK; offset++)
        status = read_note(reading, offset);
    return status != WEFT_NO_MEMORY;
}

// --------------------------------------------------------------------------------------- the index

static bool read_new_rows(struct rich_index *index)
{
    const struct oplog *log = &index->rga->log;
    struct reading reading = {.index = index};
    bool ok = true;
    weft_buffer_init(&reading.names, &index->rga->allocator);
    weft_buffer_init(&reading.strings, &index->rga->allocator);
    if ((log->payload_kinds & WEFT_RICH_KINDS) == 0)
        index->rows = log->ops.count;
    for (; ok && index->rows < log->ops.count; index->rows++) {
        const struct op *op = oplog_at(log, index->rows);
        if (op_kind(op) == WEFT_RUN_NOTES || op_kind(op) == WEFT_RUN_COMMENTS)
            ok = read_run(&reading, op);
    }
    weft_buffer_finish(&reading.strings);
    weft_buffer_finish(&reading.names);
    return ok;
}

static void destroy(struct rich_index *index)
{
    ordmap_finish(&index->children);
    ordmap_finish(&index->by_key);
    ordmap_finish(&index->subjects);
    ordmap_finish(&index->by_hash);
    ordmap_finish(&index->by_atom);
    pool_finish(&index->comments);
    pool_finish(&index->marks);
    pool_finish(&index->registers);
    pool_finish(&index->keys);
    pool_finish(&index->pairs);
    pool_finish(&index->notes);
    memory_free(&index->rga->allocator, index, sizeof(*index));
}

static struct rich_index *create(struct rga *rga)
{
    const struct weft_allocator *allocator = &rga->allocator;
    struct rich_index *index = memory_alloc(allocator, sizeof(*index));
    if (!index)
        return NULL;
    *index = (struct rich_index){
        .rga = rga,
        .last_subject = RICH_NOTHING,
        .last_number = ORDMAP_NONE,
        .marks_root = RICH_NONE,
        .moves_root = RICH_NONE,
        .sweep_floor = RICH_NONE,
        .first_toggled = RICH_NONE,
    };
    pool_init(&index->notes, allocator, sizeof(struct rich_note), RICH_PAGE_SHIFT);
    pool_init(&index->pairs, allocator, sizeof(struct rich_pair), RICH_PAGE_SHIFT);
    pool_init(&index->keys, allocator, sizeof(struct rich_string), RICH_PAGE_SHIFT);
    pool_init(&index->registers, allocator, sizeof(struct rich_register), RICH_PAGE_SHIFT);
    pool_init(&index->marks, allocator, sizeof(struct rich_mark), RICH_PAGE_SHIFT);
    pool_init(&index->comments, allocator, sizeof(uint32_t), RICH_PAGE_SHIFT);
    ordmap_init(&index->by_atom, allocator);
    ordmap_init(&index->by_hash, allocator);
    ordmap_init(&index->subjects, allocator);
    ordmap_init(&index->by_key, allocator);
    ordmap_init(&index->children, allocator);
    return index;
}

enum weft_status rich_index_open(struct rich_index **index_out, const struct weft_doc *doc)
{
    struct rga *rga = doc_rga(doc);
    if (!doc->rich->index)
        *doc->rich = (struct doc_rich){create(rga), destroy};
    struct rich_index *index = doc->rich->index;
    if (!index)
        return WEFT_NO_MEMORY;
    if ((rga->log.payload_kinds & 1U << WEFT_RUN_COMMENTS) &&
        authors_open(&index->authors, doc) != WEFT_OK)
        return WEFT_NO_MEMORY;
    if (index->rows < rga->log.ops.count && !read_new_rows(index)) {
        destroy(index); // it holds a part of a run, so the next read starts over
        doc->rich->index = NULL;
        return WEFT_NO_MEMORY;
    }
    if (index->sweep_floor != RICH_NONE)
        sweep(index);
    *index_out = index;
    return WEFT_OK;
}

bool weft_rich_may_have_key(const struct weft_doc *doc, const char *key)
{
    struct rich_index *index;
    uint64_t slot;
    return doc_rga(doc)->log.payload_kinds & WEFT_RICH_KINDS &&
           (rich_index_open(&index, doc) != WEFT_OK ||
            find_key(&slot, index, span_of_text(key)) != RICH_NONE);
}

struct span rich_data_find(const struct weft_doc *doc, const char *key)
{
    struct rich_index *index;
    uint64_t slot;
    if (rich_index_open(&index, doc) != WEFT_OK)
        return (struct span){0};
    uint32_t found = find_key(&slot, index, span_of_text(key));
    return found == RICH_NONE
               ? (struct span){0}
               : json_scan_trim(rich_index_json(index, RICH_ROOT, (enum notes_word)found));
}
