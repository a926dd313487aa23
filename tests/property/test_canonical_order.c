// SPDX-License-Identifier: MIT
// The runs that weft log shows, against the definition: atoms that are joined one by one.
#include <criterion/criterion.h>
#include <stdlib.h>

#include "base/spans.h"
#include "base/utf8.h"
#include "programs/cli/canonical_order.h"
#include "tests/support/documents.h"

/// Appends each atom of a run as a struct weft_run of its own.
static bool add_atoms(void *context, const struct weft_run *run)
{
    struct weft_run atom = *run;
    atom.length = 1;
    atom.backward = false;
    for (uint64_t i = 0; i < run->length; i++, atom.seq++, atom.lamport++) {
        atom.text_size = run->kind == WEFT_RUN_INSERT ? utf8_lead_size(*atom.text) : 0;
        cr_assert_eq(weft_buffer_append(context, &atom, sizeof(atom)), WEFT_OK);
        atom.target.seq += run->backward ? UINT64_MAX : 1;
        if (run->kind == WEFT_RUN_INSERT) {
            atom.target = (struct weft_id){atom.agent, atom.seq};
            atom.text += atom.text_size;
            atom.left = atom.behind = false;
        }
    }
    return true;
}

static int compare_atoms(const void *a, const void *b)
{
    const struct weft_run *x = a;
    const struct weft_run *y = b;
    if (x->agent != y->agent)
        return x->agent < y->agent ? -1 : 1;
    return (x->seq > y->seq) - (x->seq < y->seq);
}

static const struct weft_run *find_atom(const struct weft_buffer *atoms, uint64_t agent,
                                        uint64_t seq)
{
    struct weft_run key = {.agent = agent, .seq = seq};
    return bsearch(&key, atoms->data, atoms->size / sizeof(key), sizeof(key), compare_atoms);
}

/// Returns whether an atom can be at an index of a run, which is not 0.
static bool fits(const struct canonical_order_run *run, uint64_t index, const struct weft_run *atom)
{
    if (!atom || atom->kind != run->kind || atom->lamport != run->lamport + index)
        return false;
    if (run->kind == WEFT_RUN_INSERT)
        return !atom->left && !atom->behind && atom->target.agent == run->agent &&
               atom->target.seq == atom->seq - 1;
    bool may_turn = run->length == 1 && run->kind == WEFT_RUN_DELETE;
    return atom->target.agent == run->target.agent &&
           ((!run->backward && atom->target.seq == run->target.seq + index) ||
            ((run->backward || may_turn) && atom->target.seq == run->target.seq - index));
}

/// Checks that a text is that of consecutive atoms.
static void check_text(const struct property *p, struct span text, const struct weft_run *atoms,
                       uint64_t count)
{
    for (uint64_t i = 0; i < count; i++) {
        struct span part = {atoms[i].text, atoms[i].text_size};
        CHECK(p, span_begins(text, part), "the text differs at atom %d", (int)i);
        text = (struct span){text.data + part.size, text.size - part.size};
    }
    CHECK(p, text.size == 0, "the text is too long");
}

static void check_run(const struct property *p, const struct canonical_order *history,
                      const struct canonical_order_run *run, const struct weft_buffer *atoms)
{
    for (uint64_t i = 1; i <= run->length; i++)
        CHECK(p, fits(run, i, find_atom(atoms, run->agent, run->seq + i)) == (i < run->length),
              "a run of %d atoms is wrong at %d", (int)run->length, (int)i);
    if (run->kind == WEFT_RUN_INSERT)
        check_text(p, (struct span){history->text.data + run->text_offset, run->text_size},
                   find_atom(atoms, run->agent, run->seq), run->length);
    if (run->kind != WEFT_RUN_DELETE)
        return;

    struct weft_buffer text;
    uint64_t first = run->target.seq - (run->backward ? run->length - 1 : 0);
    weft_buffer_init(&text, nullptr);
    CHECK_OK(p, canonical_order_deleted_text(&text, history, run));
    check_text(p, span_of_buffer(&text), find_atom(atoms, run->target.agent, first), run->length);
    weft_buffer_finish(&text);
}

static void check_history(const struct property *p, const struct weft_doc *doc)
{
    struct canonical_order history;
    struct weft_buffer atoms;
    uint64_t count = 0;
    weft_buffer_init(&atoms, nullptr);
    weft_doc_visit_runs(doc, add_atoms, &atoms);
    qsort(atoms.data, atoms.size / sizeof(struct weft_run), sizeof(struct weft_run), compare_atoms);
    CHECK_OK(p, canonical_order_init(&history, doc));
    for (size_t i = 0; i < history.count; i++) {
        check_run(p, &history, &history.runs[i], &atoms);
        count += history.runs[i].length;
    }
    CHECK(p, count == atoms.size / sizeof(struct weft_run), "the runs have %d atoms", (int)count);
    canonical_order_finish(&history);
    weft_buffer_finish(&atoms);
}

Test(canonical_order, runs_are_as_long_as_possible_and_have_the_text_of_their_atoms)
{
    for (struct property p = property_start("canonical order", 100); property_next(&p);) {
        struct replica replicas[2];
        struct weft_buffer long_text; // several pieces, for canonical_order_deleted_text()
        replica_init(&p, &replicas[0], 1, nullptr);
        replica_init(&p, &replicas[1], 2, nullptr);
        weft_buffer_init(&long_text, nullptr);
        text_add_random(&long_text, &p.random, TEXT_MIXED, 1000);
        CHECK_OK(&p,
                 weft_doc_insert(replicas[0].doc, WEFT_UTF8, 0, long_text.data, long_text.size));
        for (int step = 0; step < 60; step++) {
            uint64_t who = random_below(&p.random, 2);
            replica_edit(&p, &replicas[who], TEXT_MIXED);
            if (random_below(&p.random, 8) == 0)
                replica_undelete(&p, &replicas[who]);
            if (random_below(&p.random, 4) == 0)
                replica_pull(&p, replicas[who].doc, replicas[!who].doc);
        }
        check_history(&p, replicas[0].doc);
        weft_buffer_finish(&long_text);
        replica_finish(&replicas[0]);
        replica_finish(&replicas[1]);
    }
}
