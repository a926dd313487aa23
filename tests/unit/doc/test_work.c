// SPDX-License-Identifier: MIT
// A few bytes can name many rows, many times. The work must still be bounded by the size of the
// document. These tests count the rows that the core visits.
#include <criterion/criterion.h>

#include <weft/history.h>

#include "codec/forks.h"
#include "doc/doc_impl.h"
#include "tests/support/deltas.h"

enum {
    TYPIST = 1,
    OTHER = 2,
    ROWS = 1 << 16,
    TIMES = 256,
    // Each of the first RGA_FEW_DELETES atoms may be checked, found and located. Without any bound
    // there would be at least ROWS * TIMES visits.
    VISITS_MAX = 3 * RGA_FEW_DELETES + 8 * ROWS,
};

static struct weft_doc *doc;
static struct weft_buffer typed; // the version before the deletes
static struct weft_buffer bytes;

static uint64_t take_visits(struct weft_doc *of)
{
    uint64_t visits = doc_rga(of)->visited;
    doc_rga(of)->visited = 0;
    return visits;
}

/// Types ROWS characters backwards, so that each is a row.
static void setup(void)
{
    weft_buffer_init(&typed, NULL);
    weft_buffer_init(&bytes, NULL);
    cr_assert_eq(weft_doc_create(&doc, NULL), WEFT_OK);
    cr_assert_eq(weft_doc_set_agent(doc, TYPIST), WEFT_OK);
    for (int i = 0; i < ROWS; i++)
        cr_assert_eq(weft_doc_insert(doc, WEFT_SCALARS, 0, (const uint8_t *)"x", 1), WEFT_OK);
    cr_assert_eq(weft_doc_stats(doc).runs, ROWS);
    cr_assert_eq(weft_doc_version(&typed, doc), WEFT_OK);
}

static void teardown(void)
{
    weft_doc_destroy(doc);
    weft_buffer_finish(&typed);
    weft_buffer_finish(&bytes);
}

TestSuite(work, .init = setup, .fini = teardown);

static struct weft_apply_result apply(const struct weft_run *runs, size_t count)
{
    struct weft_apply_result result;
    bytes.size = 0;
    delta_of_runs(&bytes, runs, count);
    cr_assert_eq(weft_doc_apply(&result, doc, WEFT_APPLY_STRICT, bytes.data, bytes.size), WEFT_OK);
    return result;
}

/// Returns the n-th delete by OTHER of the typist's first `length` atoms.
static struct weft_run nth_delete(uint64_t n, uint32_t length)
{
    return (struct weft_run){.kind = WEFT_RUN_DELETE,
                             .backward = n % 2,
                             .length = length,
                             .agent = OTHER,
                             .seq = n * length,
                             .lamport = 4 * ROWS + n * length,
                             .target = {TYPIST, n % 2 ? length - 1 : 0}};
}

/// Deletes all but the last typed character TIMES times, with `at_once` deletes in each delta.
static void delete_often(uint32_t at_once)
{
    struct weft_run runs[DELTA_RUNS_MAX];
    for (uint32_t n = 0; n < TIMES; n += at_once) {
        for (uint32_t i = 0; i < at_once; i++)
            runs[i] = nth_delete(n + i, ROWS - 1);
        cr_assert_eq(apply(runs, at_once).atoms_applied, at_once * (ROWS - 1));
    }
    cr_assert_eq(weft_doc_length(doc, WEFT_SCALARS), 1);
}

Test(work, many_deletes_in_one_delta_visit_the_text_once)
{
    delete_often(DELTA_RUNS_MAX);
    cr_assert_leq(take_visits(doc), 3 * ROWS);
}

Test(work, deletes_that_arrive_one_by_one_are_bounded_together)
{
    delete_often(1);
    cr_assert_leq(take_visits(doc), VISITS_MAX);
}

Test(work, invalid_deletes_are_bounded_too)
{
    // The typist's atoms are now ROWS elements, a delete, and another element.
    cr_assert_eq(weft_doc_delete(doc, WEFT_SCALARS, 0, 1), WEFT_OK);
    cr_assert_eq(weft_doc_insert(doc, WEFT_SCALARS, 0, (const uint8_t *)"y", 1), WEFT_OK);
    struct weft_run run = nth_delete(0, ROWS + 2);
    for (int i = 0; i < TIMES; i++)
        cr_assert_eq(apply(&run, 1).runs_invalid, 1);
    cr_assert_leq(take_visits(doc), RGA_FEW_DELETES + 8 * ROWS);
    cr_assert_eq(weft_doc_length(doc, WEFT_SCALARS), ROWS);
}

Test(work, a_delete_that_is_older_than_its_last_target_is_invalid_however_it_is_checked)
{
    struct weft_run late = {.kind = WEFT_RUN_INSERT,
                            .length = 1,
                            .agent = TYPIST,
                            .seq = ROWS,
                            .lamport = 1 << 30,
                            .target = WEFT_ID_ROOT,
                            .text = (const uint8_t *)"z",
                            .text_size = 1};
    cr_assert_eq(apply(&late, 1).atoms_applied, 1);
    for (int i = 0; i < TIMES; i++) {
        struct weft_run run = nth_delete((uint64_t)i % 2, ROWS + 1);
        run.seq = 0;
        cr_assert_eq(apply(&run, 1).runs_invalid, 1);
    }
    cr_assert(doc_rga(doc)->delete_counts.kept, "both ways were used");
}

Test(work, loading_and_syncing_visit_the_text_once)
{
    struct weft_buffer parts[3];
    struct weft_doc *copies[2];
    struct weft_apply_result result;
    delete_often(DELTA_RUNS_MAX);
    for (int i = 0; i < 3; i++)
        weft_buffer_init(&parts[i], NULL);
    cr_assert_eq(weft_doc_snapshot(&parts[0], &parts[1], &parts[2], doc), WEFT_OK);
    struct weft_snapshot snapshot = {parts[0].data, parts[0].size, parts[1].data,
                                     parts[1].size, parts[2].data, parts[2].size};
    cr_assert_eq(weft_doc_load(&copies[0], &snapshot, NULL), WEFT_OK);
    bytes.size = 0;
    cr_assert_eq(weft_doc_delta_since(&bytes, doc, NULL, 0), WEFT_OK);
    cr_assert_eq(weft_doc_create(&copies[1], NULL), WEFT_OK);
    cr_assert_eq(weft_doc_apply(&result, copies[1], WEFT_APPLY_STRICT, bytes.data, bytes.size),
                 WEFT_OK);
    for (int i = 0; i < 2; i++) {
        cr_assert_leq(take_visits(copies[i]), 3 * ROWS);
        cr_assert_eq(weft_doc_length(copies[i], WEFT_SCALARS), 1);
        cr_assert_eq(weft_doc_stats(copies[i]).atoms, weft_doc_stats(doc).atoms);
        weft_doc_destroy(copies[i]);
    }
    for (int i = 0; i < 3; i++)
        weft_buffer_finish(&parts[i]);
}

Test(work, a_whole_history_with_ordinary_deletes_needs_no_covers)
{
    struct weft_run runs[] = {nth_delete(0, ROWS), nth_delete(1, ROWS)};
    struct weft_doc *copy;
    struct weft_apply_result result;
    apply(runs, 2);
    bytes.size = 0;
    cr_assert_eq(weft_doc_delta_since(&bytes, doc, NULL, 0), WEFT_OK);

    cr_assert_eq(weft_doc_create(&copy, NULL), WEFT_OK);
    cr_assert_eq(weft_doc_apply(&result, copy, WEFT_APPLY_STRICT, bytes.data, bytes.size), WEFT_OK);
    cr_assert_eq(weft_doc_stats(copy).tombstones, ROWS);
    cr_assert_not(doc_rga(copy)->delete_counts.kept);
    weft_doc_destroy(copy);
}

Test(work, reading_the_past_visits_the_text_once)
{
    struct weft_buffer deleted;
    uint64_t length;
    weft_buffer_init(&deleted, NULL);
    delete_often(DELTA_RUNS_MAX);
    cr_assert_eq(weft_doc_version(&deleted, doc), WEFT_OK);
    cr_assert_eq(weft_doc_insert(doc, WEFT_SCALARS, 0, (const uint8_t *)"y", 1), WEFT_OK);
    take_visits(doc);
    cr_assert_eq(weft_doc_length_at(&length, doc, WEFT_SCALARS, deleted.data, deleted.size),
                 WEFT_OK);
    cr_assert_eq(length, 1);
    cr_assert_leq(take_visits(doc), ROWS);
    weft_buffer_finish(&deleted);
}

Test(work, restoring_text_that_was_deleted_too_often_is_refused_and_changes_nothing)
{
    delete_often(DELTA_RUNS_MAX);
    uint64_t atoms = weft_doc_stats(doc).atoms;
    take_visits(doc);
    cr_assert_eq(weft_doc_restore(doc, typed.data, typed.size), WEFT_LIMIT);
    cr_assert_leq(take_visits(doc), 10 * ROWS);
    cr_assert_eq(weft_doc_stats(doc).atoms, atoms);
}

Test(work, text_that_a_few_people_deleted_can_be_restored)
{
    struct weft_run runs[] = {nth_delete(0, ROWS), nth_delete(1, ROWS), nth_delete(2, ROWS)};
    apply(runs, 3);
    cr_assert_eq(weft_doc_restore(doc, typed.data, typed.size), WEFT_OK);
    cr_assert_eq(weft_doc_length(doc, WEFT_SCALARS), ROWS);
}

Test(work, a_delta_that_repeats_known_rows_again_and_again_is_refused)
{
    // Two agents take turns, so that their deletes cannot be joined into one row.
    struct weft_run runs[DELTA_RUNS_MAX];
    struct weft_id at;
    for (uint32_t seq = 0; seq < ROWS; seq++) {
        for (uint32_t i = 0; i < 2; i++)
            runs[i] = (struct weft_run){.kind = WEFT_RUN_DELETE,
                                        .length = 1,
                                        .agent = OTHER + i,
                                        .seq = seq,
                                        .lamport = 4 * ROWS + seq,
                                        .target = {TYPIST, seq}};
        apply(runs, 2);
    }
    for (int i = 0; i < DELTA_RUNS_MAX; i++)
        runs[i] = nth_delete(0, ROWS);
    bytes.size = 0;
    delta_of_runs(&bytes, runs, 1);
    cr_assert_eq(weft_doc_check_delta(&at, doc, NULL, 0, bytes.data, bytes.size), WEFT_OK);
    bytes.size = 0;
    delta_of_runs(&bytes, runs, DELTA_RUNS_MAX);
    take_visits(doc);
    cr_assert_eq(weft_doc_check_delta(&at, doc, NULL, 0, bytes.data, bytes.size), WEFT_LIMIT);
    cr_assert_leq(take_visits(doc), 8 * ROWS);
}
