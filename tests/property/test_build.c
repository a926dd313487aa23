// SPDX-License-Identifier: MIT
// When many runs are applied to an empty document, its tree is built only at the end
// (crdt/rga_bulk_apply.h). An observer must see every change, so with an observer each run is
// placed immediately. Both paths must give the same document, row for row.
#include <criterion/criterion.h>
#include <string.h>

#include "tests/support/deltas.h"
#include "tests/support/documents.h"

enum {
    AUTHORS = 3,
    LENGTH_MAX = 5, // of the runs that are made here
};

/// The same delta in two documents: of `apart` the observer was told.
struct twins {
    struct weft_doc *built;
    struct replica apart;
};

static void twins_init(const struct property *property, struct twins *twins, uint64_t elements_max)
{
    struct weft_doc_options options = {.limits.elements_max = elements_max};
    twins->built = NULL;
    CHECK_OK(property, weft_doc_create(&twins->built, &options));
    replica_init(property, &twins->apart, 1, &options);
    CHECK_OK(property, weft_doc_set_agent(twins->built, 1));
}

static void twins_finish(struct twins *twins)
{
    weft_doc_destroy(twins->built);
    replica_finish(&twins->apart);
}

static void check_same_bytes(const struct property *property, const struct weft_buffer *a,
                             const struct weft_buffer *b, const char *what)
{
    CHECK(property, a->size == b->size && (a->size == 0 || memcmp(a->data, b->data, a->size) == 0),
          "%s differs", what);
}

/// Both documents are the same, in rows and in order, and sound.
static void check_twins(const struct property *property, struct twins *twins)
{
    struct weft_doc *docs[] = {twins->built, twins->apart.doc};
    struct weft_buffer parts[2][4];
    for (int i = 0; i < 2; i++) {
        document_check_sound(property, docs[i]);
        for (int j = 0; j < 4; j++)
            weft_buffer_init(&parts[i][j], NULL);
        CHECK_OK(property, weft_doc_delta_since(&parts[i][0], docs[i], NULL, 0));
        CHECK_OK(property, weft_doc_snapshot(&parts[i][1], &parts[i][2], &parts[i][3], docs[i]));
    }
    document_check_equal(property, docs[0], docs[1]);
    CHECK(property, weft_doc_stats(docs[0]).runs == weft_doc_stats(docs[1]).runs,
          "the logs have other rows");
    CHECK(property, weft_doc_parked(docs[0]) == weft_doc_parked(docs[1]), "others are parked");
    for (int j = 0; j < 4; j++) {
        check_same_bytes(property, &parts[0][j], &parts[1][j], j == 0 ? "the delta" : "a snapshot");
        weft_buffer_finish(&parts[0][j]);
        weft_buffer_finish(&parts[1][j]);
    }
}

static void apply_to_twins(const struct property *property, struct twins *twins,
                           enum weft_apply_mode mode, const struct weft_buffer *delta)
{
    struct weft_apply_result results[2] = {{.atoms_applied = 0}, {.atoms_applied = 0}};
    if (delta->size == 0)
        return;
    enum weft_status built =
        weft_doc_apply(&results[0], twins->built, mode, delta->data, delta->size);
    enum weft_status apart =
        weft_doc_apply(&results[1], twins->apart.doc, mode, delta->data, delta->size);
    CHECK(property, built == apart && (built == WEFT_OK || built == WEFT_LIMIT), "%s and %s",
          weft_status_text(built), weft_status_text(apart));
    CHECK(property,
          results[0].atoms_applied == results[1].atoms_applied &&
              results[0].runs_duplicate == results[1].runs_duplicate &&
              results[0].runs_parked == results[1].runs_parked &&
              results[0].runs_missing == results[1].runs_missing &&
              results[0].runs_invalid == results[1].runs_invalid &&
              results[0].reason == results[1].reason,
          "other fates of runs");
}

/// What `doc` holds and the twins lack.
static void bring(const struct property *property, struct twins *twins, const struct weft_doc *doc)
{
    struct weft_buffer version = document_version(property, twins->built);
    struct weft_buffer delta;
    weft_buffer_init(&delta, NULL);
    CHECK_OK(property, weft_doc_delta_since(&delta, doc, version.data, version.size));
    apply_to_twins(property, twins, WEFT_APPLY_STRICT, &delta);
    weft_buffer_finish(&delta);
    weft_buffer_finish(&version);
}

Test(build, applying_a_history_in_bulk_equals_applying_it_run_by_run)
{
    static const uint64_t ids[AUTHORS] = {7, 3, UINT64_C(1) << 40};
    for (struct property p = property_start("built as applied", 200); property_next(&p);) {
        struct replica authors[AUTHORS];
        struct twins twins;
        twins_init(&p, &twins, 0);
        for (int i = 0; i < AUTHORS; i++)
            replica_init(&p, &authors[i], ids[i], NULL);
        bool undeletes = random_permille(&p.random, 500);
        for (uint64_t left = random_between(&p.random, 1, 300); left > 0; left--) {
            struct replica *author = &authors[random_below(&p.random, AUTHORS)];
            if (random_permille(&p.random, 200))
                replica_pull(&p, author->doc, authors[random_below(&p.random, AUTHORS)].doc);
            if (undeletes && random_permille(&p.random, 100))
                replica_undelete(&p, author);
            else
                replica_edit(&p, author, TEXT_MIXED);
        }
        for (int i = 1; i < AUTHORS; i++)
            replica_pull(&p, authors[0].doc, authors[i].doc);
        bring(&p, &twins, authors[0].doc);
        check_twins(&p, &twins);
        for (int i = 0; i < 5; i++) {
            replica_edit(&p, &authors[0], TEXT_MIXED);
            bring(&p, &twins, authors[0].doc);
        }
        check_twins(&p, &twins);
        for (int i = 0; i < AUTHORS; i++)
            replica_finish(&authors[i]);
        twins_finish(&twins);
    }
}

/// Where an agent is.
struct maker {
    uint64_t next;
    uint64_t time; // Lamport
};

/// A run by one of a few agents that goes on where it was, mostly, and names anything. Their times
/// are near each other, so that many are equal.
static struct weft_run make_run(struct random *random, struct maker makers[AUTHORS],
                                const uint8_t text[LENGTH_MAX])
{
    uint64_t agent = random_below(random, AUTHORS);
    struct maker *maker = &makers[agent];
    uint32_t length = (uint32_t)random_between(random, 1, LENGTH_MAX);
    static const uint8_t kinds[] = {WEFT_RUN_INSERT, WEFT_RUN_INSERT, WEFT_RUN_INSERT,
                                    WEFT_RUN_DELETE, WEFT_RUN_DELETE, WEFT_RUN_UNDELETE,
                                    WEFT_RUN_NOTES};
    struct weft_run run = {
        .kind = kinds[random_below(random, sizeof(kinds) / sizeof(kinds[0]))],
        .agent = agent + 1,
        .seq = maker->next,
        .lamport = maker->time + random_between(random, 1, 3),
        .length = length,
    };
    if (random_permille(random, 100)) // known before, or not to be had
        run.seq += random_below(random, 5) - 2;
    if (run.seq > UINT32_MAX)
        run.seq = 0;
    uint64_t target = random_below(random, AUTHORS);
    run.target = (struct weft_id){target + 1, random_below(random, makers[target].next + 1)};
    if (run.kind == WEFT_RUN_INSERT && random_permille(random, 200))
        run.target = WEFT_ID_ROOT;
    run.left = run.kind == WEFT_RUN_INSERT && run.target.agent != 0 && random_permille(random, 400);
    run.behind = run.kind == WEFT_RUN_INSERT && random_permille(random, 300);
    run.backward = run.kind == WEFT_RUN_DELETE && random_permille(random, 400);
    if (run.kind != WEFT_RUN_DELETE) {
        run.text = text;
        run.text_size = length;
    }
    if (run.seq + length > maker->next)
        *maker = (struct maker){run.seq + length, run.lamport + length - 1};
    return run;
}

Test(build, invalid_duplicate_and_early_runs_are_handled_the_same_in_bulk)
{
    static const uint8_t text[] = "aaaaa"; // what undeletes bring back is right, too
    for (struct property p = property_start("built of anything", 2000); property_next(&p);) {
        struct weft_run runs[DELTA_RUNS_MAX];
        struct maker makers[AUTHORS] = {{0}};
        struct twins twins;
        struct weft_buffer delta;
        weft_buffer_init(&delta, NULL);
        twins_init(&p, &twins, random_below(&p.random, 200)); // 0: no limit
        for (size_t i = 0; i < DELTA_RUNS_MAX; i++)
            runs[i] = make_run(&p.random, makers, text);
        delta_of_runs(&delta, runs, DELTA_RUNS_MAX);
        enum weft_apply_mode mode =
            random_permille(&p.random, 500) ? WEFT_APPLY_PARK : WEFT_APPLY_STRICT;
        apply_to_twins(&p, &twins, mode, &delta);
        check_twins(&p, &twins);
        apply_to_twins(&p, &twins, mode, &delta);
        check_twins(&p, &twins);
        weft_buffer_finish(&delta);
        twins_finish(&twins);
    }
}

/// The first run of an agent.
static struct weft_run insert_of(uint64_t agent, uint64_t lamport, struct weft_id parent,
                                 const char *text)
{
    return (struct weft_run){
        .kind = WEFT_RUN_INSERT,
        .agent = agent,
        .lamport = lamport,
        .length = (uint32_t)strlen(text),
        .target = parent,
        .text = (const uint8_t *)text,
        .text_size = strlen(text),
    };
}

Test(build, a_lower_ranked_insert_goes_after_the_rest_of_its_parent_run)
{
    // 3 typed ABC; 1 and 2 saw A, and AB, and wrote behind that at the times of B and of C.
    struct weft_run runs[DELTA_RUNS_MAX] = {
        insert_of(3, 1, WEFT_ID_ROOT, "ABC"),
        insert_of(1, 2, (struct weft_id){3, 0}, "1"),
        insert_of(2, 3, (struct weft_id){3, 1}, "2"),
    };
    for (size_t i = 3; i < DELTA_RUNS_MAX; i++) { // to be enough
        runs[i] = (struct weft_run){.kind = WEFT_RUN_DELETE, .agent = 4, .length = 1};
        runs[i].seq = i - 3;
        runs[i].lamport = 2 * i;
        runs[i].target = (struct weft_id){3, 0};
    }
    for (struct property p = property_start("less than the rest", 1); property_next(&p);) {
        struct twins twins;
        struct weft_buffer delta;
        weft_buffer_init(&delta, NULL);
        twins_init(&p, &twins, 0);
        delta_of_runs(&delta, runs, DELTA_RUNS_MAX);
        apply_to_twins(&p, &twins, WEFT_APPLY_STRICT, &delta);
        check_twins(&p, &twins);
        struct weft_buffer text = document_text(&p, twins.built);
        CHECK(&p, text.size == 4 && memcmp(text.data, "BC21", 4) == 0, "the text is %.*s",
              (int)text.size, (const char *)text.data);
        weft_buffer_finish(&text);
        weft_buffer_finish(&delta);
        twins_finish(&twins);
    }
}
