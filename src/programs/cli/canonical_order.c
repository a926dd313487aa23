// SPDX-License-Identifier: MIT
#include "programs/cli/canonical_order.h"
#include "base/utf8.h"

#include <stdlib.h>
#include <string.h>

#define PIECE_LENGTH 256 // elements; limits the search for one of them

/// Inserted elements with consecutive ids.
struct piece {
    struct weft_id id; // of the first
    uint64_t length;
    size_t text_offset;
};

struct gathered {
    struct weft_buffer runs; // struct weft_run
    enum weft_status status;
};

static bool gather(void *context, const struct weft_run *run)
{
    struct gathered *gathered = context;
    gathered->status = weft_buffer_append(&gathered->runs, run, sizeof(*run));
    return gathered->status == WEFT_OK;
}

static int compare_ids(const void *a, const void *b)
{
    const struct weft_run *x = a;
    const struct weft_run *y = b;
    if (x->agent != y->agent)
        return x->agent < y->agent ? -1 : 1;
    return x->seq < y->seq ? -1 : x->seq > y->seq;
}

static int compare_times(const void *a, const void *b)
{
    const struct canonical_order_run *x = a;
    const struct canonical_order_run *y = b;
    if (x->lamport != y->lamport)
        return x->lamport < y->lamport ? -1 : 1;
    if (x->agent != y->agent)
        return x->agent < y->agent ? -1 : 1;
    return x->seq < y->seq ? -1 : x->seq > y->seq;
}

// ----------------------------------------------------------------------------------- joining atoms

/// Returns whether an atom continues the last run. Atoms of unknown kinds are never joined, because
/// only their sender understands the payload.
static bool continues(const struct canonical_order_run *last,
                      const struct canonical_order_atom *atom)
{
    if (last->kind != atom->kind || last->agent != atom->id.agent ||
        last->seq + last->length != atom->id.seq || last->lamport + last->length != atom->lamport)
        return false;
    if (atom->kind == WEFT_RUN_INSERT)
        return !atom->left && !atom->behind && atom->target.agent == last->agent &&
               atom->target.seq == atom->id.seq - 1;
    if ((atom->kind != WEFT_RUN_DELETE && atom->kind != WEFT_RUN_UNDELETE) ||
        atom->target.agent != last->target.agent)
        return false;
    bool forward = atom->target.seq == last->target.seq + last->length;
    bool backward = atom->target.seq + last->length == last->target.seq;
    if (atom->kind == WEFT_RUN_UNDELETE)
        return forward;
    return last->length == 1 ? forward || backward : last->backward ? backward : forward;
}

static bool add_run(struct canonical_order *history, const struct canonical_order_run *run)
{
    if (weft_buffer_append(&history->list, run, sizeof(*run)) != WEFT_OK)
        return false;
    history->runs = (void *)history->list.data;
    history->count++;
    return true;
}

static bool add_text(struct canonical_order *history, const uint8_t *text, size_t size)
{
    return weft_buffer_append(&history->text, text, size) == WEFT_OK;
}

static bool add_atom(struct canonical_order *history, const struct canonical_order_atom *atom)
{
    struct canonical_order_run *last =
        history->count > 0 ? &history->runs[history->count - 1] : NULL;
    if (last && continues(last, atom)) {
        if (atom->kind == WEFT_RUN_DELETE && last->length == 1)
            last->backward = atom->target.seq < last->target.seq;
        last->length++;
        last->text_size += atom->text_size;
    } else {
        struct canonical_order_run run = {.kind = atom->kind,
                                          .left = atom->left,
                                          .behind = atom->behind,
                                          .length = 1,
                                          .agent = atom->id.agent,
                                          .seq = atom->id.seq,
                                          .lamport = atom->lamport,
                                          .target = atom->target,
                                          .text_offset = history->text.size,
                                          .text_size = atom->text_size};
        if (!add_run(history, &run))
            return false;
    }
    return add_text(history, atom->text, atom->text_size);
}

/// Returns the atom with the given index. `text` must point to its text.
static struct canonical_order_atom atom_of(const struct canonical_order_run *run, uint64_t index,
                                           const uint8_t *text)
{
    struct canonical_order_atom atom = {.kind = run->kind,
                                        .left = run->left && index == 0,
                                        .behind = run->behind && index == 0,
                                        .lamport = run->lamport + index,
                                        .id = {run->agent, run->seq + index},
                                        .target = run->target};
    if (run->kind == WEFT_RUN_INSERT) {
        if (index > 0)
            atom.target = (struct weft_id){run->agent, run->seq + index - 1};
        atom.text = text;
        atom.text_size = utf8_lead_size(*text);
    } else if (run->kind == WEFT_RUN_DELETE || run->kind == WEFT_RUN_UNDELETE) {
        atom.target.seq += run->backward ? (uint64_t)0 - index : index;
    } else if (index == 0) {
        atom.text = text;
        atom.text_size = run->text_size;
    }
    return atom;
}

/// Records where the elements of an insert are. Its text comes next in the history.
static bool add_pieces(struct canonical_order *history, const struct weft_run *run)
{
    size_t offset = 0;
    for (uint64_t first = 0; first < run->length; first += PIECE_LENGTH) {
        for (int i = 0; first > 0 && i < PIECE_LENGTH; i++)
            offset += utf8_lead_size(run->text[offset]);
        uint64_t rest = run->length - first;
        struct piece piece = {{run->agent, run->seq + first},
                              rest < PIECE_LENGTH ? rest : PIECE_LENGTH,
                              history->text.size + offset};
        if (weft_buffer_append(&history->pieces, &piece, sizeof(piece)))
            return false;
    }
    return true;
}

static bool add_weft_run(struct canonical_order *history, const struct weft_run *run)
{
    struct canonical_order_run whole = {.kind = run->kind,
                                        .left = run->left,
                                        .behind = run->behind,
                                        .backward = run->backward,
                                        .length = run->length,
                                        .agent = run->agent,
                                        .seq = run->seq,
                                        .lamport = run->lamport,
                                        .target = run->target,
                                        .text_offset = history->text.size,
                                        .text_size = run->text_size};
    if (run->kind > WEFT_RUN_UNDELETE)
        return add_run(history, &whole) && add_text(history, run->text, run->text_size);
    if (run->kind == WEFT_RUN_INSERT && !add_pieces(history, run))
        return false;

    const uint8_t *text = run->text ? run->text : (const uint8_t *)""; // only inserts have text
    size_t text_size = run->text_size;
    for (uint64_t i = 0; i < run->length; i++) {
        struct canonical_order_atom atom = atom_of(&whole, i, text);
        if (!add_atom(history, &atom))
            return false;
        text += atom.text_size;
        text_size -= atom.text_size;
        // Once two atoms of this run are joined, all others follow in the same direction.
        struct canonical_order_run *last = &history->runs[history->count - 1];
        if (i > 0 && last->length > 1) {
            last->length += run->length - i - 1;
            last->text_size += text_size;
            return add_text(history, text, text_size);
        }
    }
    return true;
}

enum weft_status canonical_order_init(struct canonical_order *history, const struct weft_doc *doc)
{
    struct gathered gathered = {.status = WEFT_OK};
    *history = (struct canonical_order){.doc = doc};
    weft_buffer_init(&history->list, NULL);
    weft_buffer_init(&history->text, NULL);
    weft_buffer_init(&history->pieces, NULL);
    weft_buffer_init(&gathered.runs, NULL);
    weft_doc_visit_runs(doc, gather, &gathered);
    struct weft_run *runs = (void *)gathered.runs.data;
    size_t count = gathered.runs.size / sizeof(*runs);
    bool failed = gathered.status != WEFT_OK;
    if (!failed && count > 0)
        qsort(runs, count, sizeof(*runs), compare_ids);
    for (size_t i = 0; !failed && i < count; i++)
        failed = !add_weft_run(history, &runs[i]);
    weft_buffer_finish(&gathered.runs);
    if (failed)
        return WEFT_NO_MEMORY;
    if (history->count > 0)
        qsort(history->runs, history->count, sizeof(*history->runs), compare_times);
    return WEFT_OK;
}

void canonical_order_finish(struct canonical_order *history)
{
    weft_buffer_finish(&history->list);
    weft_buffer_finish(&history->text);
    weft_buffer_finish(&history->pieces);
}

// ------------------------------------------------------------------------------------ deleted text

static int compare_with_piece(const void *key, const void *item)
{
    const struct weft_id *id = key;
    const struct piece *piece = item;
    if (id->agent != piece->id.agent)
        return id->agent < piece->id.agent ? -1 : 1;
    return id->seq < piece->id.seq ? -1 : id->seq >= piece->id.seq + piece->length;
}

enum weft_status canonical_order_deleted_text(struct weft_buffer *out,
                                              const struct canonical_order *history,
                                              const struct canonical_order_run *run)
{
    size_t count = history->pieces.size / sizeof(struct piece);
    struct weft_id id = {run->target.agent,
                         run->target.seq - (run->backward ? run->length - 1 : 0)};
    for (uint64_t end = id.seq + run->length; count > 0 && id.seq < end;) {
        const struct piece *piece =
            bsearch(&id, history->pieces.data, count, sizeof(*piece), compare_with_piece);
        if (!piece) {
            id.seq++;
            continue;
        }
        const uint8_t *text = history->text.data + piece->text_offset;
        size_t size = 0;
        for (uint64_t seq = piece->id.seq; seq < id.seq; seq++)
            text += utf8_lead_size(*text);
        for (; id.seq < end && id.seq < piece->id.seq + piece->length; id.seq++)
            size += utf8_lead_size(text[size]);
        if (weft_buffer_append(out, text, size))
            return WEFT_NO_MEMORY;
    }
    return WEFT_OK;
}

// --------------------------------------------------------------------------------------- comparing

/// Walks through the atoms of a history by (agent, seq).
struct walk {
    const struct canonical_order *history;
    const struct canonical_order_run **runs; // sorted by id
    size_t run;
    uint64_t index; // in the run
    const uint8_t *text;
};

static int compare_run_ids(const void *a, const void *b)
{
    const struct canonical_order_run *x = *(const struct canonical_order_run *const *)a;
    const struct canonical_order_run *y = *(const struct canonical_order_run *const *)b;
    if (x->agent != y->agent)
        return x->agent < y->agent ? -1 : 1;
    return x->seq < y->seq ? -1 : x->seq > y->seq;
}

static void walk_to(struct walk *walk, size_t run)
{
    walk->run = run;
    walk->index = 0;
    if (run < walk->history->count)
        walk->text = walk->history->text.data + walk->runs[run]->text_offset;
}

static bool walk_init(struct walk *walk, const struct canonical_order *history)
{
    walk->history = history;
    walk->runs = malloc((history->count + 1) * sizeof(const struct canonical_order_run *));
    if (!walk->runs)
        return false;
    for (size_t i = 0; i < history->count; i++)
        walk->runs[i] = &history->runs[i];
    qsort(walk->runs, history->count, sizeof(const struct canonical_order_run *), compare_run_ids);
    walk_to(walk, 0);
    return true;
}

static bool walk_atom(const struct walk *walk, struct canonical_order_atom *atom_out)
{
    if (walk->run >= walk->history->count)
        return false;
    *atom_out = atom_of(walk->runs[walk->run], walk->index, walk->text);
    return true;
}

static void walk_next(struct walk *walk, const struct canonical_order_atom *atom)
{
    walk->text += atom->text_size;
    if (++walk->index >= walk->runs[walk->run]->length)
        walk_to(walk, walk->run + 1);
}

/// Skips everything of an agent.
static void walk_past(struct walk *walk, uint64_t agent)
{
    size_t run = walk->run;
    while (run < walk->history->count && walk->runs[run]->agent <= agent)
        run++;
    if (run != walk->run)
        walk_to(walk, run);
}

static bool same_id(struct weft_id a, struct weft_id b)
{
    return a.agent == b.agent && a.seq == b.seq;
}

static bool same_atom(const struct canonical_order_atom *a, const struct canonical_order_atom *b)
{
    return a->kind == b->kind && a->left == b->left && a->behind == b->behind &&
           a->lamport == b->lamport && same_id(a->target, b->target) &&
           a->text_size == b->text_size &&
           (a->text_size == 0 || memcmp(a->text, b->text, a->text_size) == 0);
}

/// Returns the earlier Lamport time of two atoms. An atom that one side lacks does not count.
static uint64_t time_of(const struct canonical_order_atom *a, const struct canonical_order_atom *b)
{
    uint64_t at_a = a->kind == UINT8_MAX ? UINT64_MAX : a->lamport;
    uint64_t at_b = b->kind == UINT8_MAX ? UINT64_MAX : b->lamport;
    return at_a < at_b ? at_a : at_b;
}

bool canonical_order_difference(struct canonical_order_atom *a_out,
                                struct canonical_order_atom *b_out, const struct canonical_order *a,
                                const struct canonical_order *b)
{
    struct walk walk_a = {0};
    struct walk walk_b = {0};
    bool found = false;
    bool found_fork = false;
    bool ready = walk_init(&walk_a, a) && walk_init(&walk_b, b);
    for (;;) {
        struct canonical_order_atom x = {.kind = UINT8_MAX};
        struct canonical_order_atom y = {.kind = UINT8_MAX};
        bool has_x = ready && walk_atom(&walk_a, &x);
        bool has_y = ready && walk_atom(&walk_b, &y);
        if (!has_x && !has_y)
            break;
        if (has_x && has_y && same_id(x.id, y.id) && same_atom(&x, &y)) {
            walk_next(&walk_a, &x);
            walk_next(&walk_b, &y);
            continue;
        }
        bool x_first = has_x && (!has_y || x.id.agent < y.id.agent ||
                                 (x.id.agent == y.id.agent && x.id.seq <= y.id.seq));
        bool y_first = has_y && (!x_first || same_id(x.id, y.id));
        uint64_t agent = x_first ? x.id.agent : y.id.agent;
        x.kind = x_first ? x.kind : UINT8_MAX;
        y.kind = y_first ? y.kind : UINT8_MAX;
        // The Lamport times of one agent ascend, so its first difference is also its earliest.
        bool fork = x_first && y_first;
        if (!found || fork > found_fork ||
            (fork == found_fork && time_of(&x, &y) < time_of(a_out, b_out))) {
            *a_out = x;
            *b_out = y;
            found_fork = fork;
        }
        found = true;
        walk_past(&walk_a, agent);
        walk_past(&walk_b, agent);
    }
    free(walk_a.runs);
    free(walk_b.runs);
    return found;
}

const char *canonical_order_kind(uint8_t kind)
{
    static const char *const names[] = {
        "insert",   "delete", "undelete", "notes",   "nop",     "label",   "author",  "receipt",
        "comments", "kind-9", "kind-10",  "kind-11", "kind-12", "kind-13", "kind-14", "kind-15"};
    return kind < sizeof(names) / sizeof(names[0]) ? names[kind] : "unknown";
}
