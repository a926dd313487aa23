// SPDX-License-Identifier: MIT
// A label names exactly the version that it was given, although it builds on other labels.
#include <criterion/criterion.h>
#include <string.h>

#include <weft/history.h>
#include <weft/labels.h>

#include "base/spans.h"
#include "codec/forks.h"
#include "doc/history/labels.h"
#include "doc/history/version_lookup.h"
#include "tests/support/documents.h"

enum { REPLICAS = 3, STEPS = 40, NAMES = 6, FORKED = 7, FIRST_VISITOR = 100 };

/// What was labelled. A label's time is the index of its step.
struct story {
    struct property *property;
    struct weft_doc *docs[REPLICAS];
    struct weft_buffer versions[STEPS];
    struct weft_buffer texts[STEPS];
    unsigned linked; // labels that were seen with more than one part
};

static void type(struct property *p, struct weft_doc *doc, uint64_t agent, const char *letter)
{
    CHECK_OK(p, weft_doc_set_agent(doc, agent));
    uint64_t index = random_below(&p->random, weft_doc_length(doc, WEFT_SCALARS) + 1);
    CHECK_OK(p, weft_doc_insert(doc, WEFT_SCALARS, index, (const uint8_t *)letter, 1));
}

static void visit(struct property *p, struct weft_doc *doc, uint64_t count)
{
    for (uint64_t i = 0; i < count; i++)
        type(p, doc, FIRST_VISITOR + (random_next(&p->random) >> 2), &"abcdefgh"[i % 8]);
}

struct check {
    struct story *story;
    const struct weft_doc *doc;
    bool is_copy;          // its initial text has another agent
    uint64_t steps[NAMES]; // of each label, plus 1
};

static bool check_label(void *context, const struct weft_label *label)
{
    struct check *check = context;
    struct property *p = check->story->property;
    struct span given = span_of_buffer(&check->story->versions[label->wall_ms]);
    struct weft_buffer version;
    struct weft_buffer text;
    weft_buffer_init(&version, NULL);
    weft_buffer_init(&text, NULL);
    check->steps[label->name[0] - 'a'] = label->wall_ms + 1;
    check->story->linked += !labels_is_whole(check->doc, label->id);
    enum weft_status status = weft_doc_label_version(&version, check->doc, label->id);
    CHECK(p, status || check->is_copy || span_equal(span_of_buffer(&version), given),
          "the version");
    if (check->is_copy || version_lookup_check_covered(check->doc, given) == WEFT_OK) {
        CHECK_OK(p, status);
        CHECK_OK(p, weft_doc_text_at(&text, check->doc, version.data, version.size));
        CHECK(
            p,
            span_equal(span_of_buffer(&text), span_of_buffer(&check->story->texts[label->wall_ms])),
            "the text");
    }
    weft_buffer_finish(&version);
    weft_buffer_finish(&text);
    return true;
}

static struct check check_labels(struct story *story, const struct weft_doc *doc, bool is_copy)
{
    struct check check = {.story = story, .doc = doc, .is_copy = is_copy};
    CHECK_OK(story->property, weft_doc_visit_labels(doc, check_label, &check));
    return check;
}

/// Edits, merges, and then sets, moves or removes a label.
static void play_step(struct story *story, uint64_t step)
{
    struct property *p = story->property;
    uint64_t who = random_below(&p->random, REPLICAS);
    struct weft_doc *doc = story->docs[who];
    struct weft_buffer *version = &story->versions[step];
    uint8_t name = (uint8_t)('a' + random_below(&p->random, NAMES));
    if (random_permille(&p->random, 400))
        replica_pull(p, doc, story->docs[(who + 1) % REPLICAS]);
    visit(p, doc, random_below(&p->random, 20));
    type(p, doc, FORKED + who, "x");
    uint64_t atoms = weft_doc_stats(doc).atoms;
    weft_buffer_init(version, NULL);
    weft_buffer_init(&story->texts[step], NULL);
    if (random_permille(&p->random, 800))
        CHECK_OK(p, weft_doc_version_after(version, doc,
                                           random_permille(&p->random, 600)
                                               ? atoms
                                               : atoms - random_below(&p->random, 150)));
    CHECK_OK(p, weft_doc_text_at(&story->texts[step], doc, version->data, version->size));
    CHECK_OK(p, weft_doc_set_label(doc, &name, 1, version->data, version->size, step));
    CHECK(p, check_labels(story, doc, false).steps[name - 'a'] == (version->size ? step + 1 : 0),
          "the latest label wins");
}

struct cut_choice {
    struct property *property;
    uint64_t seq;
};

static bool choose_cut(void *context, const struct weft_run *run)
{
    struct cut_choice *choice = context;
    if (run->agent != FORKED || run->kind != WEFT_RUN_INSERT)
        return true;
    choice->seq = run->seq;
    return random_permille(&choice->property->random, 800);
}

/// Cuts one author of labels. Its branch is dropped, or moves to an heir.
static void check_fork(struct story *story, uint64_t heir)
{
    struct cut_choice choice = {story->property, 0};
    struct weft_doc *healed;
    struct weft_buffer cuts;
    weft_buffer_init(&cuts, NULL);
    weft_doc_visit_runs(story->docs[0], choose_cut, &choice);
    CHECK_OK(story->property,
             weft_cuts_add(&(bool){false}, &cuts, &(struct weft_cut){FORKED, choice.seq, heir}));
    CHECK_OK(story->property,
             weft_doc_rebuild(&healed, &(struct weft_rebuilt){0}, &cuts, story->docs[0]));
    if (healed)
        check_labels(story, healed, false);
    weft_doc_destroy(healed);
    weft_buffer_finish(&cuts);
}

static void check_merged(struct story *story)
{
    struct property *p = story->property;
    struct weft_doc *copies[2];
    for (int i = 0; i < 2 * REPLICAS; i++)
        replica_pull(p, story->docs[(i + 1) % REPLICAS], story->docs[i % REPLICAS]);
    for (int i = 0; i < 2; i++)
        CHECK_OK(p, weft_doc_carry_over(&copies[i], NULL, story->docs[i],
                                        &(struct weft_doc_options){.epoch.counter = 1}));
    document_check_equal(p, copies[0], copies[1]);
    struct weft_doc *loaded = replica_reload(p, story->docs[2], NULL);
    struct check checks[] = {check_labels(story, story->docs[0], false),
                             check_labels(story, loaded, false),
                             check_labels(story, copies[1], true)};
    for (int i = 1; i < 3; i++)
        CHECK(p, memcmp(checks[0].steps, checks[i].steps, sizeof(checks[0].steps)) == 0,
              "the same labels");
    weft_doc_destroy(loaded);
    weft_doc_destroy(copies[0]);
    weft_doc_destroy(copies[1]);
}

Test(labels, a_label_keeps_its_version_through_merges_removals_copies_and_forks)
{
    for (struct property p = property_start("labels", 30); property_next(&p);) {
        struct story story = {.property = &p};
        for (int i = 0; i < REPLICAS; i++)
            CHECK_OK(&p, weft_doc_create(&story.docs[i], NULL));
        CHECK_OK(&p, weft_doc_insert_initial(story.docs[0], (const uint8_t *)"Minutes", 7));
        visit(&p, story.docs[0], random_permille(&p.random, 700) ? 200 : 2390);
        for (int i = 1; i < REPLICAS; i++)
            replica_pull(&p, story.docs[i], story.docs[0]);
        for (uint64_t step = 0; step < STEPS; step++)
            play_step(&story, step);
        CHECK(&p, story.linked > 0, "some labels build on others");
        check_merged(&story);
        for (int i = 0; i < 4; i++)
            check_fork(&story, i % 2 ? WEFT_HEIR_EACH : WEFT_HEIR_NONE);
        for (int i = 0; i < REPLICAS; i++)
            weft_doc_destroy(story.docs[i]);
        for (int i = 0; i < STEPS; i++) {
            weft_buffer_finish(&story.versions[i]);
            weft_buffer_finish(&story.texts[i]);
        }
    }
}

/// Labels a document after each visit, and returns the bytes of all labels but the first.
static uint64_t label_often(struct property *p, uint64_t agents, int count)
{
    struct weft_doc *doc;
    uint64_t first = 0;
    CHECK_OK(p, weft_doc_create(&doc, NULL));
    visit(p, doc, agents);
    for (int i = 0; i < count; i++) {
        struct weft_buffer version = document_version(p, doc);
        struct weft_buffer named;
        weft_buffer_init(&named, NULL);
        CHECK_OK(p,
                 weft_doc_set_label(doc, (const uint8_t *)"a", 1, version.data, version.size, 1));
        CHECK_OK(p, version_lookup_label(&named, doc, span_of_text("a")));
        CHECK(p, span_equal(span_of_buffer(&named), span_of_buffer(&version)), "label %d", i);
        first = first ? first : weft_doc_stats(doc).payload_bytes;
        weft_buffer_finish(&named);
        weft_buffer_finish(&version);
        visit(p, doc, 1);
    }
    uint64_t bytes = weft_doc_stats(doc).payload_bytes - first;
    weft_doc_destroy(doc);
    return bytes;
}

Test(labels, later_labels_cost_what_is_new_with_50000_agents_and_beyond_the_longest_chain)
{
    for (struct property p = property_start("cost of labels", 1); property_next(&p);) {
        CHECK(&p, label_often(&p, 50000, 3) < 100, "many agents");
        CHECK(&p, label_often(&p, 200, 1100) < 1100 * 100, "many labels");
    }
}
