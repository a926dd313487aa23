// SPDX-License-Identifier: MIT
// Rich text. The index is compared with a brute-force reading of docs/internals/rich-text.md while
// notes arrive late and repeatedly. The other laws compare whole documents as JSON.
#include <criterion/criterion.h>
#include <string.h>

#include <weft/weft.h>

#include "codec/forks.h"
#include "rich/rich_run_notes.h"
#include "rich/rich_tree.h"
#include "tests/support/documents.h"
#include "tests/support/rich.h"

enum { REPLICAS = 3, STEPS = 60, NOTES_MAX = 4096, ELEMENTS_MAX = 8192, VALUES_MAX = 12 };

static uint64_t below(struct property *p, uint64_t bound)
{
    return random_below(&p->random, bound);
}

static bool same_id(struct weft_id a, struct weft_id b)
{
    return a.agent == b.agent && a.seq == b.seq;
}

static bool same_key(const struct weft_rich_value *a, const struct weft_rich_value *b)
{
    return a->key_size == b->key_size && memcmp(a->key, b->key, a->key_size) == 0;
}

static bool same_value(const struct weft_rich_value *a, const struct weft_rich_value *b)
{
    if (a->type != b->type || a->type == WEFT_RICH_REF)
        return a->type == b->type && same_id(a->ref, b->ref);
    return a->json_size == b->json_size && memcmp(a->json, b->json, a->json_size) == 0;
}

// --------------------------------------------------------------------------------------- the model

struct element {
    struct weft_id id;
    bool visible;
    bool newline;
    bool begins_line; // set by model_lines()
    uint64_t lamport;
};

// The notes as they were written, newest first, and all elements in order.
static struct model {
    struct property *p;
    struct model_note {
        struct weft_rich_note note;
        struct weft_rich_value values[VALUES_MAX];
        bool in_force;
        long ends[2]; // of a mark: twice the place of its element, minus or plus one
    } notes[NOTES_MAX];
    size_t note_count;
    struct element elements[ELEMENTS_MAX];
    size_t element_count;
    size_t visible[ELEMENTS_MAX];
    size_t length;
} model;

static bool take_note(void *context, const struct weft_rich_note *note)
{
    (void)context;
    CHECK(model.p, model.note_count < NOTES_MAX && note->form != WEFT_NOTE_VOID, "a void note");
    struct model_note *kept = &model.notes[model.note_count++];
    *kept = (struct model_note){.note = *note, .in_force = true};
    for (size_t i = 0; i < note->values.count; i++)
        kept->values[i] = note->values.all[i];
    return true;
}

static bool take_span(void *context, const struct weft_span *span)
{
    (void)context;
    struct weft_id id = span->id;
    for (size_t i = 0; i < span->text_size; i++) {
        if ((span->text[i] & 0xc0) == 0x80)
            continue;
        CHECK(model.p, model.element_count < ELEMENTS_MAX, "too many elements");
        if (span->visible)
            model.visible[model.length++] = model.element_count;
        model.elements[model.element_count++] =
            (struct element){id, span->visible, span->text[i] == '\n', false, 0};
        id.seq++;
    }
    return true;
}

static int newest_first(const void *a, const void *b)
{
    const struct weft_rich_note *x = a;
    const struct weft_rich_note *y = b;
    if (x->lamport != y->lamport)
        return x->lamport > y->lamport ? -1 : 1;
    return (x->id.agent < y->id.agent) - (x->id.agent > y->id.agent);
}

static long place_of(struct weft_cursor cursor)
{
    for (size_t i = 0; i < model.element_count; i++)
        if (same_id(model.elements[i].id, cursor.id))
            return 2 * (long)i + (cursor.side == WEFT_AFTER ? 1 : -1);
    return cursor.side == WEFT_AFTER ? -2 : 2 * ELEMENTS_MAX;
}

static void read_model(struct property *p, const struct weft_doc *doc)
{
    model.p = p;
    model.note_count = model.element_count = model.length = 0;
    CHECK_OK(p, weft_rich_notes(doc, take_note, NULL));
    weft_doc_visit_spans(doc, take_span, NULL);
    qsort(model.notes, model.note_count, sizeof(model.notes[0]), newest_first);
    for (size_t i = 0; i < model.note_count; i++) {
        struct model_note *newer = &model.notes[i];
        const struct weft_rich_note *note = &newer->note;
        CHECK(p, newer->in_force == note->in_force, "note %zu is in force: %d", i, note->in_force);
        if (note->form == WEFT_NOTE_MARK) {
            newer->ends[0] = place_of(note->from);
            newer->ends[1] = place_of(note->to);
        }
        for (size_t j = i + 1; j < model.note_count; j++) {
            const struct weft_rich_note *older = &model.notes[j].note;
            if (note->form == WEFT_NOTE_CANCEL && newer->in_force && older->form != WEFT_NOTE_NEW &&
                older->kind == WEFT_RUN_NOTES && older->id.agent == note->from.id.agent &&
                older->id.seq >= note->from.id.seq && older->id.seq <= note->to.id.seq)
                model.notes[j].in_force = false;
        }
    }
}

static bool take_times(void *context, const struct weft_run *run)
{
    (void)context;
    for (size_t i = 0; i < model.element_count; i++) {
        struct element *element = &model.elements[i];
        if (element->id.agent == run->agent && element->id.seq - run->seq < run->length)
            element->lamport = run->lamport + (element->id.seq - run->seq);
    }
    return true;
}

static bool adds_block(const struct model_note *kept)
{
    struct weft_rich_values values = {kept->values, kept->note.values.count};
    const struct weft_rich_value *gone = weft_rich_values_find(values, "$gone");
    return gone && gone->type == WEFT_RICH_JSON && gone->json[0] == 'f';
}

struct winners {
    struct weft_rich_value all[VALUES_MAX];
    size_t count;
};

// Returns whether a mark covers the element at a place.
static bool covers(const struct model_note *kept, long place)
{
    struct weft_rich_values values = {kept->values, kept->note.values.count};
    const struct weft_rich_value *last = weft_rich_values_find(values, "$last");
    long own_end = last ? place_of((struct weft_cursor){last->ref, WEFT_AFTER}) : 2 * ELEMENTS_MAX;
    for (long i = (own_end + 1) / 2; i <= place; i++)
        if (model.elements[i].begins_line)
            return false;
    return kept->ends[0] < 2 * place && 2 * place < kept->ends[1];
}

// Returns the values of a subject or, if `place` is not negative, the marks of that element.
static struct winners model_values(struct weft_id subject, long place)
{
    struct winners seen = {.count = 0};
    struct winners winners = {.count = 0};
    for (size_t i = 0; i < model.note_count; i++) {
        const struct model_note *kept = &model.notes[i];
        const struct weft_rich_note *note = &kept->note;
        bool applies = place >= 0 ? note->form == WEFT_NOTE_MARK && covers(kept, place)
                       : note->form == WEFT_NOTE_NEW
                           ? same_id(note->id, subject)
                           : note->form == WEFT_NOTE_SET && same_id(note->from.id, subject);
        bool counts = kept->in_force || adds_block(kept);
        for (size_t j = 0; applies && counts && j < note->values.count; j++) {
            size_t k = 0;
            while (k < seen.count && !same_key(&seen.all[k], &kept->values[j]))
                k++;
            if (k < seen.count || (place >= 0 && kept->values[j].key[0] == '$'))
                continue;
            seen.all[seen.count++] = kept->values[j];
            if (kept->values[j].type != WEFT_RICH_NONE)
                winners.all[winners.count++] = kept->values[j];
        }
    }
    return winners;
}

static bool agrees(struct weft_rich_values found, const struct winners *wanted)
{
    size_t matches = 0;
    for (size_t i = 0; i < found.count; i++)
        for (size_t j = 0; j < wanted->count; j++)
            matches += same_key(&found.all[i], &wanted->all[j]) &&
                       same_value(&found.all[i], &wanted->all[j]);
    return matches == found.count && matches == wanted->count;
}

static void check_values(struct property *p, const struct weft_doc *doc)
{
    struct weft_buffer values;
    weft_buffer_init(&values, NULL);
    for (size_t i = 0; i < model.note_count; i++) {
        const struct weft_rich_note *note = &model.notes[i].note;
        struct weft_id subject = note->form == WEFT_NOTE_SET ? note->from.id : note->id;
        struct winners wanted = model_values(subject, -1);
        values.size = 0;
        CHECK_OK(p, weft_rich_get(&values, doc, subject));
        struct weft_rich_values found = {(void *)values.data, values.size / sizeof(*found.all)};
        CHECK(p, agrees(found, &wanted), "the subject of note %zu has other values", i);
    }
    weft_buffer_finish(&values);
}

struct stretches {
    uint64_t next;
    bool first;
};

static bool check_stretch(void *context, const struct weft_rich_stretch *stretch)
{
    struct stretches *state = context;
    CHECK(model.p, stretch->index == state->next && stretch->length > 0, "a gap at %d",
          (int)state->next);
    for (uint64_t i = stretch->index - !state->first; i < stretch->index + stretch->length; i++) {
        struct winners wanted = model_values(WEFT_ID_ROOT, (long)model.visible[i]);
        CHECK(model.p, agrees(stretch->marks, &wanted) == (i >= stretch->index), "marks at %d",
              (int)i);
    }
    *state = (struct stretches){stretch->index + stretch->length, false};
    return true;
}

struct lines {
    struct weft_rich_line all[ELEMENTS_MAX];
    size_t count;
};

static bool take_line(void *context, const struct weft_rich_line *line)
{
    struct lines *lines = context;
    lines->all[lines->count++] = *line;
    return true;
}

static bool has(const struct winners *values, const char *key, const char *json)
{
    const struct weft_rich_value *value =
        weft_rich_values_find((struct weft_rich_values){values->all, values->count}, key);
    struct weft_rich_value wanted = rich_json_value(key, json);
    return value && (!json || same_value(value, &wanted));
}

static const struct weft_rich_value *value_of(const struct winners *values, const char *key)
{
    return weft_rich_values_find((struct weft_rich_values){values->all, values->count}, key);
}

// Returns the note with this id, or else one that has added the line with this id as a block.
static const struct model_note *find_note(struct weft_id id)
{
    for (const struct model_note *kept = model.notes; kept < model.notes + model.note_count; kept++)
        if (same_id(kept->note.id, id) || (adds_block(kept) && same_id(kept->note.from.id, id)))
            return kept;
    return NULL;
}

// Returns whether any note has set an element's $type, even one that is not in force.
static bool was_typed(struct weft_id element)
{
    for (size_t i = 0; i < model.note_count; i++) {
        const struct model_note *kept = &model.notes[i];
        struct weft_rich_values values = {kept->values, kept->note.values.count};
        if (kept->note.form == WEFT_NOTE_SET && same_id(kept->note.from.id, element) &&
            weft_rich_values_find(values, "$type"))
            return true;
    }
    return false;
}

// Returns the deleted "\n" that begins a line at a visible element, or NULL.
static const struct element *model_gone(size_t place)
{
    const struct element *awaited = NULL;
    uint64_t oldest = model.elements[place].lamport;
    while (place-- > 0 && !model.elements[place].visible) {
        const struct element *element = &model.elements[place];
        if (element == awaited) {
            awaited = NULL;
            oldest = element[1].lamport; // as if the text were where the join has put it
        }
        bool is_before_older = oldest < element->lamport;
        oldest = is_before_older ? oldest : element->lamport;
        if (awaited || !element->newline)
            continue;
        struct winners values = model_values(element->id, -1);
        const struct weft_rich_value *gone = value_of(&values, "$gone");
        if (!has(&values, "$type", NULL) && was_typed(element->id))
            continue;
        if (!gone && has(&values, "$type", NULL))
            return NULL;
        if (gone && gone->type == WEFT_RICH_REF) {
            long head = (place_of((struct weft_cursor){gone->ref, WEFT_AFTER}) - 1) / 2;
            if (head < 0 || same_id(gone->ref, WEFT_ID_ROOT))
                return NULL;
            awaited = &model.elements[head];
            while (awaited[1].lamport >= find_note(gone->note)->note.lamport)
                awaited++;
        } else if (gone && !(find_note(element->id) && is_before_older)) {
            bool removed = has(&values, "$gone", "true") || !find_note(gone->note)->in_force;
            return removed && !has(&values, "$shape", "\"leaf\"") ? element : NULL;
        }
    }
    return NULL;
}

// Reads the lines character by character.
static void model_lines(struct lines *lines)
{
    struct weft_rich_line *last = NULL;
    lines->count = 0;
    for (size_t i = 0; i < model.length; i++) {
        struct element *own = &model.elements[model.visible[i]];
        const struct element *gone = own->newline ? NULL : model_gone(model.visible[i]);
        const struct element *element = gone ? gone : own;
        struct winners values = model_values(element->id, -1);
        const struct weft_rich_value *parent = value_of(&values, "$parent");
        bool typed = element->newline && has(&values, "$type", NULL);
        struct weft_rich_line line = {.start = WEFT_LINE_BARE,
                                      .id = element->id,
                                      .parent = last ? last->parent : WEFT_ID_ROOT,
                                      .index = i + !gone,
                                      .length = gone != NULL,
                                      .gone = gone != NULL};
        if (!typed && last &&
            (element->newline ? last->shape == WEFT_SHAPE_PRE : last->shape != WEFT_SHAPE_LEAF)) {
            last->length++;
            continue;
        }
        if (typed) {
            line.start = WEFT_LINE_TYPED;
            line.parent = parent ? parent->ref : WEFT_ID_ROOT;
            line.shape = has(&values, "$shape", "\"pre\"")    ? WEFT_SHAPE_PRE
                         : has(&values, "$shape", "\"leaf\"") ? WEFT_SHAPE_LEAF
                                                              : WEFT_SHAPE_PLAIN;
        } else if (!element->newline) {
            line.start = WEFT_LINE_HEADLESS;
            line.id = last ? last->id : WEFT_ID_ROOT;
            line.index = i;
            line.length = 1;
        }
        model.elements[element - model.elements].begins_line = last != NULL || element->newline;
        last = &lines->all[lines->count++];
        *last = line;
    }
}

static void check_lines(struct property *p, const struct weft_doc *doc, uint64_t index,
                        uint64_t length)
{
    static struct lines wanted;
    static struct lines found;
    size_t at = 0;
    found.count = 0;
    model_lines(&wanted);
    CHECK_OK(p, weft_rich_lines(doc, WEFT_SCALARS, index, length, take_line, &found));
    for (size_t i = 0; i < wanted.count; i++) {
        const struct weft_rich_line *a = &wanted.all[i];
        if (a->index > index + length || a->index + a->length < index)
            continue;
        const struct weft_rich_line *b = &found.all[at++];
        CHECK(p,
              at <= found.count && a->start == b->start && same_id(a->id, b->id) &&
                  same_id(a->parent, b->parent) && a->shape == b->shape && a->index == b->index &&
                  a->length == b->length && a->gone == b->gone,
              "line %zu of %d+%d", i, (int)index, (int)length);
    }
    CHECK(p, at == found.count, "%zu lines instead of %zu", found.count, at);
}

// Counts how often the tree shows each character.
static enum weft_status count_shown(void *context, const struct weft_rich_node *node)
{
    uint8_t *shown = context;
    CHECK(model.p, node->depth <= WEFT_RICH_DEPTH_MAX + 2, "depth %u", node->depth);
    for (uint64_t i = 0; node->kind > WEFT_NODE_LINE && i < node->length; i++)
        shown[node->index + i]++;
    return WEFT_OK;
}

static void check_model(struct property *p, const struct weft_doc *doc)
{
    uint8_t shown[ELEMENTS_MAX] = {0};
    struct weft_rich_visitor visitor = {.enter = count_shown, .context = shown};
    static struct lines lines;
    read_model(p, doc);
    weft_doc_visit_runs(doc, take_times, NULL);
    model_lines(&lines);
    check_values(p, doc);
    for (int round = 0; round < 3; round++) {
        uint64_t index = round == 0 ? 0 : below(p, model.length + 1);
        uint64_t length = round == 0 ? model.length : below(p, (model.length - index) / 2 + 1);
        struct stretches state = {index, true};
        CHECK_OK(p, weft_rich_marks(doc, WEFT_SCALARS, index, length, check_stretch, &state));
        CHECK(p, state.next == index + length, "the stretches end at %d", (int)state.next);
        check_lines(p, doc, index, length);
    }
    CHECK_OK(p, weft_rich_visit(doc, WEFT_SCALARS, 0, UINT64_MAX, &visitor));
    for (size_t i = 0; i < model.length; i++)
        CHECK(p, shown[i] == 1 || (shown[i] == 0 && model.elements[model.visible[i]].newline),
              "character %zu is shown %d times", i, shown[i]);
}

// ---------------------------------------------------------------------------------------- sessions

struct session {
    struct property *p;
    struct weft_doc *docs[REPLICAS];
    struct weft_undo *undos[REPLICAS];
    struct weft_buffer deltas[STEPS];
    struct weft_buffer versions[REPLICAS]; // an earlier one of each replica
    struct weft_buffer pasts[REPLICAS];    // its JSON
    size_t count;
};

static void save_past(struct session *session, size_t i)
{
    weft_buffer_finish(&session->versions[i]);
    weft_buffer_finish(&session->pasts[i]);
    session->versions[i] = document_version(session->p, session->docs[i]);
    session->pasts[i] = rich_document_json(session->p, session->docs[i]);
}

static void session_init(struct session *session, struct property *p)
{
    struct weft_rich_tree *tree = rich_random_tree(p);
    *session = (struct session){.p = p};
    for (size_t i = 0; i < REPLICAS; i++) {
        CHECK_OK(p, weft_doc_create(&session->docs[i], NULL));
        CHECK_OK(p, weft_rich_insert_initial(session->docs[i], tree));
        CHECK_OK(p, weft_doc_set_agent(session->docs[i], i + 1));
        CHECK_OK(p, weft_undo_create(&session->undos[i], session->docs[i], i + 1, NULL));
        save_past(session, i);
    }
    document_check_equal(p, session->docs[0], session->docs[1]);
    weft_rich_tree_destroy(tree);
}

static void session_finish(struct session *session)
{
    for (size_t i = 0; i < REPLICAS; i++) {
        weft_undo_destroy(session->undos[i]);
        weft_doc_destroy(session->docs[i]);
        weft_buffer_finish(&session->versions[i]);
        weft_buffer_finish(&session->pasts[i]);
    }
    for (size_t i = 0; i < session->count; i++)
        weft_buffer_finish(&session->deltas[i]);
}

static void act(struct session *session, size_t i, struct weft_buffer *scratch)
{
    struct property *p = session->p;
    struct weft_doc *doc = session->docs[i];
    uint64_t action = below(p, 24);
    if (action < 4) {
        enum weft_status status = action < 3 ? weft_undo_undo(scratch, session->undos[i], doc)
                                             : weft_undo_redo(scratch, session->undos[i], doc);
        CHECK(p, status == WEFT_OK || status == WEFT_NOT_FOUND, "undo: %d", status);
    } else if (action == 4) {
        CHECK_OK(p, weft_doc_restore(doc, session->versions[i].data, session->versions[i].size));
    } else if (action == 5 && weft_doc_stats(doc).parked_runs == 0) { // at the end of an edit
        save_past(session, i);
    } else if (action == 6) {
        struct weft_rich_tree *tree = rich_random_tree(p);
        CHECK_OK(p, weft_rich_replace(doc, tree, NULL));
        weft_rich_tree_destroy(tree);
    } else {
        rich_edit(p, doc);
    }
    CHECK_OK(p, weft_undo_note(session->undos[i], doc, session->count * 300));
}

static void deliver(struct session *session, size_t i, size_t delta)
{
    if (session->deltas[delta].size > 0)
        replica_apply(session->p, session->docs[i], WEFT_APPLY_PARK, session->deltas[delta].data,
                      session->deltas[delta].size);
}

// One replica acts, and then some earlier deltas arrive somewhere. Returns the replica.
static size_t session_step(struct session *session)
{
    struct property *p = session->p;
    size_t i = below(p, REPLICAS);
    uint64_t seq = weft_doc_next_seq(session->docs[i], i + 1);
    struct weft_buffer *delta = &session->deltas[session->count];
    weft_buffer_init(delta, NULL);
    act(session, i, delta);
    delta->size = 0;
    CHECK_OK(p, weft_doc_delta_own(delta, session->docs[i], i + 1, seq));
    session->count++;
    for (uint64_t left = below(p, 16); left > 0; left--) {
        size_t to = below(p, REPLICAS);
        deliver(session, to, session->count - 1 - below(p, below(p, session->count) + 1));
    }
    return i;
}

static void session_run(struct session *session, struct property *p)
{
    session_init(session, p);
    while (session->count < STEPS)
        session_step(session);
    for (size_t i = 0; i < REPLICAS; i++)
        for (size_t delta = STEPS; delta-- > 0;)
            deliver(session, i, delta);
}

// -------------------------------------------------------------------------------------------- laws

Test(rich, the_index_agrees_with_the_model)
{
    for (struct property p = property_start("the index is the model", 40); property_next(&p);) {
        struct session session;
        session_init(&session, &p);
        while (session.count < STEPS) {
            size_t i = session_step(&session);
            if (below(&p, 3) == 0)
                check_model(&p, session.docs[i]);
        }
        session_finish(&session);
    }
}

static void check_copy(struct property *p, struct weft_doc *copy, const struct weft_buffer *json,
                       const struct weft_buffer *comments, const char *what)
{
    CHECK(p, !weft_doc_check(copy), "%s: %s", what, weft_doc_check(copy));
    rich_check_same(p, rich_document_json(p, copy), json, what);
    rich_check_same(p, rich_document_comments(p, copy), comments, what);
    weft_doc_destroy(copy);
}

Test(rich, replicas_and_copies_show_the_same)
{
    for (struct property p = property_start("rich text converges", 100); property_next(&p);) {
        struct weft_doc_options options = {.epoch = {.counter = 1}};
        struct session session;
        struct weft_doc *copy;
        session_run(&session, &p);
        struct weft_buffer json = rich_document_json(&p, session.docs[0]);
        struct weft_buffer comments = rich_document_comments(&p, session.docs[0]);
        for (size_t i = 1; i < REPLICAS; i++) {
            document_check_equal(&p, session.docs[0], session.docs[i]);
            rich_check_same(&p, rich_document_json(&p, session.docs[i]), &json, "a replica");
            rich_check_same(&p, rich_document_comments(&p, session.docs[i]), &comments,
                            "a replica");
        }
        check_copy(&p, replica_reload(&p, session.docs[1], NULL), &json, &comments, "loaded");
        // Renewing gives each line its "\n", which shifts the comments.
        copy = replica_reload(&p, session.docs[0], NULL);
        CHECK_OK(&p, weft_doc_set_agent(copy, 1));
        CHECK_OK(&p, weft_rich_mend(copy));
        weft_buffer_finish(&comments);
        comments = rich_document_comments(&p, copy);
        check_copy(&p, copy, &json, &comments, "mended");
        struct weft_doc *renewed[2];
        for (size_t i = 0; i < 2; i++) {
            CHECK_OK(&p, weft_doc_create(&renewed[i], &options));
            CHECK_OK(&p, weft_rich_copy_initial(renewed[i], session.docs[i]));
        }
        document_check_equal(&p, renewed[0], renewed[1]);
        check_copy(&p, replica_reload(&p, renewed[0], &options), &json, &comments, "renewed");
        // Initial content that is carried over is what creating it in that epoch gives.
        options.epoch.counter++;
        weft_doc_destroy(renewed[1]);
        CHECK_OK(&p, weft_doc_create(&renewed[1], &options));
        CHECK_OK(&p, weft_rich_copy_initial(renewed[1], session.docs[0]));
        CHECK_OK(&p, weft_doc_carry_over(&copy, NULL, renewed[0], &options));
        document_check_equal(&p, copy, renewed[1]);
        check_copy(&p, copy, &json, &comments, "carried over");
        weft_doc_destroy(renewed[0]);
        weft_doc_destroy(renewed[1]);
        weft_buffer_finish(&comments);
        weft_buffer_finish(&json);
        session_finish(&session);
    }
}

Test(rich, a_version_can_be_read_restored_and_the_restore_undone)
{
    for (struct property p = property_start("versions of rich text", 100); property_next(&p);) {
        struct session session;
        struct weft_doc *past;
        struct weft_buffer delta;
        session_run(&session, &p);
        struct weft_doc *doc = session.docs[0];
        struct weft_buffer now = rich_document_json(&p, doc);
        const struct weft_buffer *version = &session.versions[1];
        CHECK_OK(&p, weft_doc_checkout(&past, doc, version->data, version->size));
        rich_check_same(&p, rich_document_json(&p, past), &session.pasts[1], "checked out");
        uint64_t seq = weft_doc_next_seq(doc, 1);
        CHECK_OK(&p, weft_doc_restore(doc, version->data, version->size));
        rich_check_same(&p, rich_document_json(&p, doc), &session.pasts[1], "restored");
        weft_buffer_init(&delta, NULL);
        if (weft_doc_next_seq(doc, 1) > seq)
            CHECK_OK(&p, weft_undo_undo(&delta, session.undos[0], doc));
        rich_check_same(&p, rich_document_json(&p, doc), &now, "undone");
        weft_buffer_finish(&delta);
        weft_buffer_finish(&now);
        weft_doc_destroy(past);
        session_finish(&session);
    }
}

// Returns the JSON of a tree, with the values of the root of `doc`.
static struct weft_buffer json_of_tree(struct property *p, const struct weft_rich_tree *tree,
                                       const struct weft_doc *doc)
{
    struct weft_doc *fresh;
    struct weft_rich_writer *writer;
    struct weft_buffer values;
    weft_buffer_init(&values, NULL);
    CHECK_OK(p, weft_doc_create(&fresh, NULL));
    CHECK_OK(p, weft_rich_insert_initial(fresh, tree));
    CHECK_OK(p, weft_doc_set_agent(fresh, 9));
    CHECK_OK(p, weft_rich_get(&values, doc, WEFT_ID_ROOT));
    CHECK_OK(p, weft_rich_writer_create(&writer, fresh, WEFT_RUN_NOTES));
    const struct weft_rich_value *all = (void *)values.data;
    for (size_t i = 0; i < values.size / sizeof(*all); i++)
        if (all[i].type == WEFT_RICH_JSON)
            CHECK_OK(p, weft_rich_set(writer, WEFT_ID_ROOT, (struct weft_rich_values){&all[i], 1}));
    CHECK_OK(p, weft_rich_commit(writer));
    struct weft_buffer json = rich_document_json(p, fresh);
    weft_rich_writer_destroy(writer);
    weft_buffer_finish(&values);
    weft_doc_destroy(fresh);
    return json;
}

Test(rich, replacing_gives_the_tree_and_an_equal_tree_writes_nothing)
{
    for (struct property p = property_start("replacing rich text", 150); property_next(&p);) {
        struct session session;
        bool rich;
        session_run(&session, &p);
        struct weft_doc *doc = session.docs[0];
        struct weft_rich_tree *own = rich_document_tree(&p, doc);
        struct weft_rich_tree *other = rich_random_tree(&p);
        uint64_t seq = weft_doc_next_seq(doc, 1);
        CHECK_OK(&p, weft_rich_is_rich(&rich, doc));
        CHECK_OK(&p, weft_rich_replace(doc, own, NULL));
        CHECK(&p, !rich || weft_doc_next_seq(doc, 1) == seq, "its own tree changed the document");
        if (below(&p, 2) == 0) { // a tree that is almost the same
            weft_rich_tree_destroy(other);
            for (int i = 0; i < 4; i++)
                rich_edit(&p, session.docs[1]);
            other = rich_document_tree(&p, session.docs[1]);
        }
        struct weft_rich_replace_options options = {.base = below(&p, 2) == 0 ? own : NULL};
        CHECK_OK(&p, weft_rich_replace(doc, other, &options));
        struct weft_buffer wanted = json_of_tree(&p, other, doc);
        rich_check_same(&p, rich_document_json(&p, doc), &wanted, "replaced");
        weft_buffer_finish(&wanted);
        weft_rich_tree_destroy(other);
        weft_rich_tree_destroy(own);
        session_finish(&session);
    }
}

// weft_rich_replace() relies on this when it skips the merge.
Test(rich, merging_without_losses_gives_the_wanted_tree)
{
    for (struct property p = property_start("lossless forms", 2000); property_next(&p);) {
        struct weft_rich_tree *first = rich_random_tree(&p);
        struct weft_rich_tree *merged;
        struct weft_doc *doc;
        CHECK_OK(&p, weft_doc_create(&doc, NULL));
        CHECK_OK(&p, weft_rich_insert_initial(doc, first));
        CHECK_OK(&p, weft_doc_set_agent(doc, 1));
        struct weft_rich_tree *base = rich_document_tree(&p, doc);
        for (uint64_t edits = below(&p, 6); edits > 0; edits--)
            rich_edit(&p, doc);
        struct weft_rich_tree *wanted =
            below(&p, 2) == 0 ? rich_document_tree(&p, doc) : rich_random_tree(&p);
        CHECK_OK(&p, rich_merge(&merged, base, base, wanted));
        CHECK(&p, rich_tree_equal(merged, wanted), "the merge has changed the wanted tree");
        weft_rich_tree_destroy(merged);
        weft_rich_tree_destroy(wanted);
        weft_rich_tree_destroy(base);
        weft_rich_tree_destroy(first);
        weft_doc_destroy(doc);
    }
}

struct run_notes {
    struct property *p;
    const struct weft_doc *doc;
    struct weft_buffer seen; // struct weft_rich_note each
};

static bool save_note(void *context, const struct weft_rich_note *note)
{
    return weft_buffer_append(context, note, sizeof(*note)) == WEFT_OK;
}

static bool save_run_notes(void *context, const struct weft_run *run)
{
    struct run_notes *notes = context;
    CHECK_OK(notes->p, rich_run_notes_visit(notes->doc, (struct weft_id){run->agent, run->seq},
                                            run->length, save_note, &notes->seen));
    return true;
}

Test(rich, the_notes_of_all_runs_are_all_notes)
{
    for (struct property p = property_start("notes by run", 40); property_next(&p);) {
        struct session session;
        struct weft_buffer all;
        session_run(&session, &p);
        struct run_notes notes = {&p, .doc = session.docs[0]};
        weft_buffer_init(&notes.seen, NULL);
        weft_buffer_init(&all, NULL);
        weft_doc_visit_runs(notes.doc, save_run_notes, &notes);
        CHECK_OK(&p, weft_rich_notes(notes.doc, save_note, &all));
        CHECK(&p, notes.seen.size == all.size, "the numbers of notes differ");
        const struct weft_rich_note *a = (const void *)all.data;
        const struct weft_rich_note *b = (const void *)notes.seen.data;
        for (size_t i = 0; i < all.size / sizeof(*a); i++)
            CHECK(&p,
                  same_id(a[i].id, b[i].id) && a[i].in_force == b[i].in_force &&
                      a[i].values.count == b[i].values.count,
                  "note %zu differs", i);
        weft_buffer_finish(&all);
        weft_buffer_finish(&notes.seen);
        session_finish(&session);
    }
}

Test(rich, a_form_may_lose_anything)
{
    for (struct property p = property_start("merging rich text", 1000); property_next(&p);) {
        struct weft_rich_tree *trees[3];
        struct weft_doc *doc;
        for (size_t i = 0; i < 3; i++)
            trees[i] = rich_random_tree(&p);
        struct weft_rich_replace_options options = {.base = trees[1]};
        CHECK_OK(&p, weft_doc_create(&doc, NULL));
        CHECK_OK(&p, weft_rich_insert_initial(doc, trees[0]));
        CHECK_OK(&p, weft_doc_set_agent(doc, 1));
        CHECK_OK(&p, weft_rich_replace(doc, trees[1], &options));
        CHECK(&p, weft_doc_next_seq(doc, 1) == 0, "an unchanged form changed the document");
        CHECK_OK(&p, weft_rich_replace(doc, trees[2], &options));
        check_model(&p, doc);
        for (size_t i = 0; i < 3; i++)
            weft_rich_tree_destroy(trees[i]);
        weft_doc_destroy(doc);
    }
}

Test(rich, json_can_be_read_back)
{
    for (struct property p = property_start("JSON of rich text", 500); property_next(&p);) {
        struct weft_rich_tree *tree = rich_random_tree(&p);
        struct weft_rich_tree *parsed;
        struct weft_doc *docs[2];
        CHECK_OK(&p, weft_doc_create(&docs[0], NULL));
        CHECK_OK(&p, weft_doc_create(&docs[1], NULL));
        CHECK_OK(&p, weft_rich_insert_initial(docs[0], tree));
        struct weft_buffer json = rich_document_json(&p, docs[0]);
        CHECK_OK(&p, weft_rich_tree_create(&parsed, NULL));
        CHECK_OK(&p, weft_rich_tree_parse(NULL, parsed, NULL, json.data, json.size - 1));
        CHECK_OK(&p, weft_rich_insert_initial(docs[1], parsed));
        document_check_equal(&p, docs[0], docs[1]);
        weft_buffer_finish(&json);
        weft_rich_tree_destroy(parsed);
        weft_rich_tree_destroy(tree);
        weft_doc_destroy(docs[0]);
        weft_doc_destroy(docs[1]);
    }
}

// Agents get new ids, which decide between concurrent edits. So here they take turns.
Test(rich, healing_a_fork_keeps_the_notes_of_the_branch_that_stays)
{
    for (struct property p = property_start("forks of rich text", 200); property_next(&p);) {
        struct session session;
        struct weft_doc *healed;
        struct weft_rebuilt rebuilt;
        struct weft_buffer bytes;
        struct weft_cut cut = {.agent = 2};
        uint8_t chain[32];
        bool changed = false;
        session_init(&session, &p);
        struct weft_doc *doc = session.docs[1];
        weft_buffer_init(&bytes, NULL);
        for (size_t step = 0; step < STEPS; step++) {
            size_t i = below(&p, REPLICAS);
            replica_pull(&p, session.docs[i], doc);
            act(&session, i, &bytes);
            replica_pull(&p, doc, session.docs[i]);
            cut.seq = step == STEPS / 3 ? weft_doc_next_seq(doc, 2) : cut.seq;
        }
        CHECK_OK(&p, weft_doc_insert(doc, WEFT_SCALARS, 0, (const uint8_t *)"\n", 1));
        struct weft_buffer json = rich_document_json(&p, doc);
        // A comment also covers what the deleter of its words typed next, and an heir is another
        // agent. So only its end is sure to stay.
        struct weft_buffer comments = rich_document_comment_ends(&p, doc);
        CHECK_OK(&p, weft_doc_chain_at(chain, doc, 2, cut.seq + 1));
        cut.heir = weft_fork_heir(doc, 2, cut.seq, chain);
        bytes.size = 0;
        CHECK_OK(&p, weft_cuts_add(&changed, &bytes, &cut));
        CHECK_OK(&p, weft_doc_rebuild(&healed, &rebuilt, &bytes, doc));
        CHECK(&p, rebuilt.atoms_dropped == 0, "%d atoms were dropped", (int)rebuilt.atoms_dropped);
        CHECK(&p, !weft_doc_check(healed), "healed: %s", weft_doc_check(healed));
        rich_check_same(&p, rich_document_json(&p, healed), &json, "healed");
        rich_check_same(&p, rich_document_comment_ends(&p, healed), &comments, "healed");
        weft_doc_destroy(healed);
        weft_buffer_finish(&bytes);
        weft_buffer_finish(&comments);
        weft_buffer_finish(&json);
        session_finish(&session);
    }
}
