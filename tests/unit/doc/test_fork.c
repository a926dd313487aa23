// SPDX-License-Identifier: MIT
// Forked agent ids: detecting them, and what remains of a document when a branch is dropped.
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include <weft/history.h>

#include "codec/forks.h"

enum { FORKED = 7, OTHER = 8, THIRD = 9 };

static struct weft_doc *make(uint64_t agent)
{
    struct weft_doc *doc;
    struct weft_doc_options options = {.name = (const uint8_t *)"d", .name_size = 1};
    cr_assert_eq(weft_doc_create(&doc, &options), WEFT_OK);
    cr_assert_eq(weft_doc_set_agent(doc, agent), WEFT_OK);
    return doc;
}

static void insert(struct weft_doc *doc, uint64_t agent, uint64_t index, const char *text)
{
    cr_assert_eq(weft_doc_set_agent(doc, agent), WEFT_OK);
    cr_assert_eq(weft_doc_insert(doc, WEFT_SCALARS, index, (const uint8_t *)text, strlen(text)),
                 WEFT_OK);
}

static void delete(struct weft_doc *doc, uint64_t agent, uint64_t index, uint64_t length)
{
    cr_assert_eq(weft_doc_set_agent(doc, agent), WEFT_OK);
    cr_assert_eq(weft_doc_delete(doc, WEFT_SCALARS, index, length), WEFT_OK);
}

static void pull(struct weft_doc *into, const struct weft_doc *from)
{
    struct weft_buffer version;
    struct weft_buffer delta;
    struct weft_apply_result result;
    weft_buffer_init(&version, NULL);
    weft_buffer_init(&delta, NULL);
    cr_assert_eq(weft_doc_version(&version, into), WEFT_OK);
    cr_assert_eq(weft_doc_delta_since(&delta, from, version.data, version.size), WEFT_OK);
    if (delta.size > 0)
        cr_assert_eq(weft_doc_apply(&result, into, WEFT_APPLY_STRICT, delta.data, delta.size),
                     WEFT_OK);
    weft_buffer_finish(&version);
    weft_buffer_finish(&delta);
}

#define assert_text(doc, expected)                                                                 \
    do {                                                                                           \
        struct weft_buffer text;                                                                   \
        weft_buffer_init(&text, NULL);                                                             \
        cr_assert_eq(weft_doc_text(&text, doc), WEFT_OK);                                          \
        cr_assert(text.size == strlen(expected) &&                                                 \
                      (text.size == 0 || memcmp(text.data, expected, text.size) == 0),             \
                  "the text is \"%.*s\"", (int)text.size, (const char *)text.data);                \
        weft_buffer_finish(&text);                                                                 \
    } while (0)

static uint64_t heir_in(struct weft_doc *doc, uint64_t seq)
{
    uint8_t chain[32];
    cr_assert_eq(weft_doc_chain_at(chain, doc, FORKED, seq + 1), WEFT_OK);
    return weft_fork_heir(doc, FORKED, seq, chain);
}

/// Two documents with the same start, and the cut of their fork at `seq`, by which `stays` stays.
static void choose(struct weft_buffer *cuts, struct weft_doc *stays, uint64_t seq)
{
    bool changed = false;
    struct weft_cut cut = {FORKED, seq, heir_in(stays, seq)};
    weft_buffer_init(cuts, NULL);
    cr_assert_eq(weft_cuts_add(&changed, cuts, &cut), WEFT_OK);
    cr_assert(changed);
}

static struct weft_rebuilt rebuild(struct weft_doc **doc, struct weft_buffer *cuts)
{
    struct weft_rebuilt rebuilt;
    struct weft_doc *next;
    cr_assert_eq(weft_doc_rebuild(&next, &rebuilt, cuts, *doc), WEFT_OK);
    cr_assert_not_null(next, "nothing was past the cut");
    cr_assert_null(weft_doc_check(next));
    weft_doc_destroy(*doc);
    *doc = next;
    return rebuilt;
}

static void assert_equal(struct weft_doc *a, struct weft_doc *b)
{
    struct weft_digest digests[2];
    cr_assert_eq(weft_doc_digest(&digests[0], a), WEFT_OK);
    cr_assert_eq(weft_doc_digest(&digests[1], b), WEFT_OK);
    cr_assert_arr_eq(digests[0].bytes, digests[1].bytes, sizeof(digests[0].bytes));
}

// ------------------------------------------------------------------------------------------ chains

Test(fork, the_chain_of_a_prefix_is_unaffected_by_later_edits)
{
    struct weft_doc *doc = make(FORKED);
    uint8_t then[32];
    uint8_t now[32];
    uint64_t next;
    char text[3001];
    memset(text, 'x', sizeof(text) - 1);
    text[sizeof(text) - 1] = '\0';
    insert(doc, FORKED, 0, text);
    delete(doc, FORKED, 10, 5);
    cr_assert_eq(weft_doc_chain(&next, then, doc, FORKED), WEFT_OK);
    insert(doc, OTHER, 4, "other");
    insert(doc, FORKED, 1, text);
    cr_assert_eq(next, 3005);
    cr_assert_eq(weft_doc_chain_at(now, doc, FORKED, next), WEFT_OK);
    cr_assert_arr_eq(now, then, sizeof(now));
    cr_assert_eq(weft_doc_chain(&next, then, doc, FORKED), WEFT_OK);
    cr_assert_eq(weft_doc_chain_at(now, doc, FORKED, next), WEFT_OK);
    cr_assert_arr_eq(now, then, sizeof(now));
    cr_assert_eq(weft_doc_chain_at(now, doc, FORKED, next + 1), WEFT_NOT_FOUND);
    cr_assert_eq(weft_doc_chain_at(now, doc, THIRD, 0), WEFT_NOT_FOUND);
    weft_doc_destroy(doc);
}

// -------------------------------------------------------------------------------------- rebuilding

Test(fork, one_branch_is_kept_and_the_other_dropped_along_with_their_dependents)
{
    struct weft_doc *a = make(FORKED);
    struct weft_doc *b = make(FORKED);
    insert(a, FORKED, 0, "one ");
    pull(b, a);
    insert(a, FORKED, 4, "alpha ");
    insert(b, FORKED, 4, "beta ");
    insert(a, OTHER, 10, "(to alpha) ");
    insert(a, THIRD, 0, "apart ");
    insert(b, THIRD + 1, 9, "(to beta) ");
    delete(b, THIRD + 1, 5, 1); // the e of beta
    assert_text(a, "apart one alpha (to alpha) ");
    assert_text(b, "one bta (to beta) ");
    struct weft_buffer cuts;
    choose(&cuts, b, 4);
    struct weft_rebuilt rebuilt = rebuild(&a, &cuts);
    assert_text(a, "apart one ");
    cr_assert_eq(rebuilt.atoms_dropped, 6 + 11);
    cr_assert_eq(rebuilt.atoms_moved, 0);
    struct weft_buffer cuts_b;
    bool changed = false;
    weft_buffer_init(&cuts_b, NULL);
    cr_assert_eq(weft_cuts_merge(&changed, &cuts_b, cuts.data, cuts.size), WEFT_OK);
    rebuilt = rebuild(&b, &cuts_b);
    assert_text(b, "one bta (to beta) ");
    cr_assert_eq(rebuilt.atoms_dropped, 0);
    cr_assert_eq(rebuilt.atoms_moved, 5 + 10 + 1);
    pull(a, b);
    pull(b, a);
    assert_equal(a, b);
    assert_text(a, "apart one bta (to beta) ");
    struct weft_cut cut;
    cr_assert_eq(weft_cuts_find(&cut, cuts.data, cuts.size, OTHER), WEFT_OK);
    cr_assert(cut.seq == 0 && cut.heir == 0);
    cr_assert_eq(weft_cuts_find(&cut, cuts_b.data, cuts_b.size, THIRD + 1), WEFT_OK);
    cr_assert(cut.seq == 0 && cut.heir != 0);
    weft_buffer_finish(&cuts);
    weft_buffer_finish(&cuts_b);
    weft_doc_destroy(a);
    weft_doc_destroy(b);
}

Test(fork, a_deletion_across_the_cut_still_applies_to_the_surviving_text)
{
    struct weft_doc *a = make(FORKED);
    struct weft_doc *b = make(FORKED);
    insert(a, FORKED, 0, "abcd");
    pull(b, a);
    insert(a, FORKED, 4, "efgh");
    insert(b, FORKED, 4, "xy");
    delete(a, OTHER, 2, 4); // c d of all, e f of the branch
    insert(a, OTHER, 0, "after ");
    struct weft_buffer cuts;
    choose(&cuts, b, 4);
    rebuild(&a, &cuts);
    assert_text(a, "ab"); // what OTHER did up to the first that hangs on the branch
    struct weft_cut cut;
    cr_assert_eq(weft_cuts_find(&cut, cuts.data, cuts.size, OTHER), WEFT_OK);
    cr_assert_eq(cut.seq, 2);
    weft_buffer_finish(&cuts);
    weft_doc_destroy(a);
    weft_doc_destroy(b);
}

Test(fork, backspacing_into_the_surviving_branch_moves_with_it)
{
    struct weft_doc *a = make(FORKED);
    insert(a, FORKED, 0, "abcd");
    insert(a, FORKED, 4, "efgh");
    for (uint64_t i = 8; i > 2; i--)
        delete(a, OTHER, i - 1, 1);
    assert_text(a, "ab");
    struct weft_buffer cuts;
    choose(&cuts, a, 4);
    struct weft_rebuilt rebuilt = rebuild(&a, &cuts);
    assert_text(a, "ab");
    cr_assert_eq(rebuilt.atoms_dropped, 0);
    cr_assert_eq(rebuilt.atoms_moved, 4 + 6);
    weft_buffer_finish(&cuts);
    weft_doc_destroy(a);
}

Test(fork, a_document_keeps_its_initial_text)
{
    struct weft_doc *a = make(FORKED);
    static uint8_t text[40000];
    memset(text, 'i', sizeof(text));
    cr_assert_eq(weft_doc_insert_initial(a, text, sizeof(text)), WEFT_OK);
    insert(a, FORKED, 3, "lost");
    struct weft_buffer cuts;
    bool changed = false;
    struct weft_cut cut = {FORKED, 0, 77};
    weft_buffer_init(&cuts, NULL);
    cr_assert_eq(weft_cuts_add(&changed, &cuts, &cut), WEFT_OK);
    rebuild(&a, &cuts);
    cr_assert_eq(weft_doc_length(a, WEFT_SCALARS), sizeof(text));
    weft_buffer_finish(&cuts);
    weft_doc_destroy(a);
}

Test(fork, a_prefix_of_the_other_branch_needs_no_rebuild)
{
    struct weft_doc *a = make(FORKED);
    struct weft_doc *b = make(FORKED);
    struct weft_rebuilt rebuilt;
    struct weft_doc *next;
    struct weft_buffer cuts;
    uint8_t chains[2][32];
    insert(a, FORKED, 0, "one ");
    pull(b, a);
    insert(a, FORKED, 4, "two ");
    cr_assert_eq(weft_doc_chain_at(chains[0], a, FORKED, 4), WEFT_OK);
    cr_assert_eq(weft_doc_chain_at(chains[1], b, FORKED, 4), WEFT_OK);
    cr_assert_arr_eq(chains[0], chains[1], sizeof(chains[0]));
    weft_buffer_init(&cuts, NULL);
    cr_assert_eq(weft_doc_rebuild(&next, &rebuilt, &cuts, b), WEFT_OK);
    cr_assert_null(next);
    weft_buffer_finish(&cuts);
    weft_doc_destroy(a);
    weft_doc_destroy(b);
}

// ---------------------------------------------------------------------------------------- applying

static enum weft_status check(struct weft_id *at, const struct weft_doc *doc,
                              const struct weft_buffer *cuts, struct weft_doc *from, uint64_t agent,
                              uint64_t seq)
{
    struct weft_buffer delta;
    weft_buffer_init(&delta, NULL);
    cr_assert_eq(weft_doc_delta_own(&delta, from, agent, seq), WEFT_OK);
    enum weft_status status = weft_doc_check_delta(at, doc, cuts ? cuts->data : NULL,
                                                   cuts ? cuts->size : 0, delta.data, delta.size);
    weft_buffer_finish(&delta);
    return status;
}

Test(fork, a_delta_from_another_branch_is_detected_at_its_first_differing_atom)
{
    struct weft_doc *a = make(FORKED);
    struct weft_doc *b = make(FORKED);
    struct weft_doc *empty = make(THIRD);
    struct weft_id at = {0, 0};
    insert(a, FORKED, 0, "abcd");
    pull(b, a);
    insert(a, FORKED, 4, "same xx");
    insert(b, FORKED, 4, "same yy and more");
    cr_assert_eq(check(&at, a, NULL, b, FORKED, 0), WEFT_CONFLICT);
    cr_assert(at.agent == FORKED && at.seq == 9);
    cr_assert_eq(check(&at, a, NULL, a, FORKED, 0), WEFT_OK);
    cr_assert_eq(check(&at, empty, NULL, b, FORKED, 0), WEFT_OK);
    weft_doc_destroy(empty);
    struct weft_doc *c = make(FORKED);
    pull(c, a);
    delete(a, FORKED, 1, 3); // forward
    for (uint64_t i = 4; i > 1; i--)
        delete(c, FORKED, i - 1, 1); // backward: the same elements, in another order
    cr_assert_eq(check(&at, a, NULL, c, FORKED, 0), WEFT_CONFLICT);
    cr_assert_eq(at.seq, 11);
    weft_doc_destroy(a);
    weft_doc_destroy(b);
    weft_doc_destroy(c);
}

Test(fork, late_edits_from_a_dropped_branch_are_rejected_with_their_dependents)
{
    struct weft_doc *a = make(FORKED);
    struct weft_doc *late = make(FORKED);
    struct weft_buffer cuts;
    struct weft_buffer followed; // what the same delta says of the set, and nothing is applied
    struct weft_buffer delta;
    struct weft_apply_result result;
    struct weft_id at;
    bool changed = false;
    uint32_t cut_runs;
    insert(a, FORKED, 0, "start");
    pull(late, a);
    insert(late, FORKED, 5, " lost");
    insert(late, THIRD, 0, "kept ");
    insert(late, OTHER, 15, " hangs");
    insert(late, OTHER, 0, "after that ");
    weft_buffer_init(&cuts, NULL);
    weft_buffer_init(&followed, NULL);
    weft_buffer_init(&delta, NULL);
    struct weft_cut cut = {FORKED, 5, 0};
    cr_assert_eq(weft_cuts_add(&changed, &cuts, &cut), WEFT_OK);
    cr_assert_eq(weft_cuts_add(&changed, &followed, &cut), WEFT_OK);
    cr_assert_eq(check(&at, a, &cuts, late, OTHER, 0), WEFT_CONFLICT);
    cr_assert_eq(weft_doc_delta_since(&delta, late, NULL, 0), WEFT_OK);
    changed = false;
    cr_assert_eq(weft_cuts_follow(&changed, &followed, delta.data, delta.size - 1), WEFT_MALFORMED);
    cr_assert_not(changed, "of what cannot be read, nothing is believed");
    cr_assert_eq(weft_cuts_follow(&changed, &followed, delta.data, delta.size), WEFT_OK);
    cr_assert(changed);
    cr_assert_eq(weft_doc_apply_within(&result, &cut_runs, a, &cuts, delta.data, delta.size),
                 WEFT_OK);
    assert_text(a, "kept start");
    cr_assert_eq(result.atoms_applied, 5);
    cr_assert(cut_runs > 0 && result.runs_missing == 0);
    cr_assert_eq(weft_cuts_find(&cut, cuts.data, cuts.size, OTHER), WEFT_OK);
    cr_assert_eq(cut.seq, 0);
    cr_assert(followed.size == cuts.size && memcmp(followed.data, cuts.data, cuts.size) == 0);
    weft_buffer_finish(&cuts);
    weft_buffer_finish(&followed);
    weft_buffer_finish(&delta);
    weft_doc_destroy(a);
    weft_doc_destroy(late);
}

static void note_text(void *context, struct weft_id id, const uint8_t *text, size_t size)
{
    struct weft_buffer *seen = context;
    char line[256];
    int length = snprintf(line, sizeof(line), "%llu.%llu %.*s\n", (unsigned long long)id.agent,
                          (unsigned long long)id.seq, (int)size, (const char *)text);
    cr_assert_eq(weft_buffer_append(seen, line, (size_t)length), WEFT_OK);
}

Test(fork, the_parts_of_a_delta_that_a_document_lacks_are_listed)
{
    struct weft_doc *a = make(FORKED);
    struct weft_doc *b = make(FORKED);
    struct weft_buffer delta;
    struct weft_buffer seen;
    char expected[100];
    insert(a, FORKED, 0, "start");
    pull(b, a);
    insert(a, FORKED, 5, " here");
    insert(b, FORKED, 5, " there");
    insert(b, OTHER, 0, "new ");
    weft_buffer_init(&delta, NULL);
    weft_buffer_init(&seen, NULL);
    cr_assert_eq(weft_doc_delta_since(&delta, b, NULL, 0), WEFT_OK);
    cr_assert_eq(weft_doc_visit_unlike(a, delta.data, delta.size, note_text, &seen), WEFT_OK);
    cr_assert_eq(weft_buffer_append(&seen, "", 1), WEFT_OK);
    snprintf(expected, sizeof(expected), "%llu.6 there\n%llu.0 new \n", (unsigned long long)FORKED,
             (unsigned long long)OTHER);
    cr_assert_str_eq((const char *)seen.data, expected);
    cr_assert_eq(weft_doc_visit_unlike(a, delta.data, 3, note_text, &seen), WEFT_MALFORMED);
    weft_buffer_finish(&delta);
    weft_buffer_finish(&seen);
    weft_doc_destroy(a);
    weft_doc_destroy(b);
}

Test(fork, a_delta_with_detached_text_is_refused)
{
    struct weft_doc *a = make(FORKED);
    struct weft_buffer delta;
    struct weft_buffer seen;
    struct weft_id at;
    insert(a, FORKED, 0, "start");
    insert(a, FORKED, 0, "before the ");
    weft_buffer_init(&delta, NULL);
    weft_buffer_init(&seen, NULL);
    cr_assert_eq(weft_doc_delta_since(&delta, a, NULL, 0), WEFT_OK);
    delta.data[1] |= 2; // docs/reference/delta-format.md: for snapshots only
    cr_assert_eq(weft_doc_check_delta(&at, a, NULL, 0, delta.data, delta.size), WEFT_MALFORMED);
    cr_assert_eq(weft_doc_visit_unlike(a, delta.data, delta.size, note_text, &seen),
                 WEFT_MALFORMED);
    cr_assert_eq(seen.size, 0);
    weft_buffer_finish(&delta);
    weft_buffer_finish(&seen);
    weft_doc_destroy(a);
}

Test(fork, malformed_cuts_are_refused)
{
    uint8_t two[2 * WEFT_CUT_SIZE] = {0};
    struct weft_buffer cuts;
    bool changed = false;
    weft_buffer_init(&cuts, NULL);
    cr_assert(weft_cuts_valid(NULL, 0));
    cr_assert_not(weft_cuts_valid(two, WEFT_CUT_SIZE), "of agent 0");
    two[0] = 1;
    cr_assert(weft_cuts_valid(two, WEFT_CUT_SIZE));
    cr_assert_not(weft_cuts_valid(two, WEFT_CUT_SIZE - 1));
    two[WEFT_CUT_SIZE] = 1;
    cr_assert_not(weft_cuts_valid(two, sizeof(two)), "one agent twice");
    cr_assert_eq(weft_cuts_merge(&changed, &cuts, two, sizeof(two)), WEFT_MALFORMED);
    cr_assert_not(changed);
    weft_buffer_finish(&cuts);
}
