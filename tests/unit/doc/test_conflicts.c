// SPDX-License-Identifier: MIT
// Which concurrent changes of a text are conflicts.
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "doc/history/concurrent_edits.h"
#include "doc/history/conflicts.h"
#include "tests/support/allocator.h"

enum { OUR_AGENT = 1, THEIR_AGENT = 2 };

struct merge {
    struct test_allocator allocator;
    struct weft_doc *docs[CONFLICT_SIDES];
    struct weft_buffer versions[CONFLICT_SIDES];
    struct weft_buffer text;
    uint64_t since;  // atoms in our log before theirs arrived
    char found[256]; // "(ours|theirs|merged)" for each conflict
};

// Makes the edits in a text such as "1[2]{5}0", which deletes the 2 and inserts a 5.
static void edit(struct weft_doc *doc, const char *script)
{
    for (size_t at = 0; *script; script++) {
        size_t size = strcspn(script + 1, "]}");
        if (*script == '[')
            cr_assert_eq(weft_doc_delete(doc, WEFT_UTF8, at, size), WEFT_OK);
        else if (*script == '{')
            cr_assert_eq(weft_doc_insert(doc, WEFT_UTF8, at, (const uint8_t *)script + 1, size),
                         WEFT_OK);
        at += *script == '[' ? 0 : *script == '{' ? size : 1;
        script += strchr("[{", *script) ? size + 1 : 0;
    }
}

static void pull(struct weft_doc *into, const struct weft_doc *from)
{
    struct weft_buffer delta;
    struct weft_apply_result result;
    weft_buffer_init(&delta, NULL);
    cr_assert_eq(weft_doc_delta_since(&delta, from, NULL, 0), WEFT_OK);
    cr_assert_eq(weft_doc_apply(&result, into, WEFT_APPLY_STRICT, delta.data, delta.size), WEFT_OK);
    weft_buffer_finish(&delta);
}

static void merge_init(struct merge *merge, const char *base, const char *ours, const char *theirs)
{
    *merge = (struct merge){.allocator = test_allocator_make()};
    struct weft_allocator allocator = test_allocator_use(&merge->allocator);
    struct weft_doc_options options = {.allocator = &allocator};
    for (int side = 0; side < CONFLICT_SIDES; side++) {
        struct weft_doc **doc = &merge->docs[side];
        cr_assert_eq(weft_doc_create(doc, &options), WEFT_OK);
        cr_assert_eq(weft_doc_set_agent(*doc, 9), WEFT_OK);
        cr_assert_eq(weft_doc_insert(*doc, WEFT_UTF8, 0, (const uint8_t *)base, strlen(base)),
                     WEFT_OK);
        cr_assert_eq(weft_doc_set_agent(*doc, side ? THEIR_AGENT : OUR_AGENT), WEFT_OK);
        edit(*doc, side ? theirs : ours);
        weft_buffer_init(&merge->versions[side], NULL);
        cr_assert_eq(weft_doc_version(&merge->versions[side], *doc), WEFT_OK);
    }
    merge->since = weft_doc_stats(merge->docs[0]).atoms;
    pull(merge->docs[0], merge->docs[1]);
    weft_buffer_init(&merge->text, NULL);
    cr_assert_eq(weft_doc_text(&merge->text, merge->docs[0]), WEFT_OK);
}

static void merge_finish(struct merge *merge)
{
    for (int side = 0; side < CONFLICT_SIDES; side++) {
        weft_doc_destroy(merge->docs[side]);
        weft_buffer_finish(&merge->versions[side]);
    }
    weft_buffer_finish(&merge->text);
    cr_assert_eq(merge->allocator.used, 0);
}

static enum weft_status note(void *context, const struct conflict_hunk *hunk)
{
    struct merge *merge = context;
    struct span merged = {merge->text.data + hunk->range.start,
                          hunk->range.end - hunk->range.start};
    struct span texts[] = {hunk->sides[0].text, hunk->sides[1].text, merged};
    for (int i = 0; i < 3 && hunk->is_conflict; i++) {
        char *end = stpcpy(strchr(merge->found, '\0'), i == 0 ? "(" : "");
        if (texts[i].size > 0)
            end = mempcpy(end, texts[i].data, texts[i].size);
        strcpy(end, i < 2 ? "|" : ")");
    }
    return WEFT_OK;
}

static enum weft_status search(struct merge *merge)
{
    merge->found[0] = '\0';
    return conflicts_visit(&(struct conflict_search){
        .doc = merge->docs[0],
        .unit = WEFT_UTF8,
        .versions = {span_of_buffer(&merge->versions[0]), span_of_buffer(&merge->versions[1])},
        .visit = note,
        .context = merge,
    });
}

// Each allocation fails once before the search may finish.
static void expect(const char *base, const char *ours, const char *theirs, const char *wanted)
{
    struct merge merge;
    merge_init(&merge, base, ours, theirs);
    enum weft_status status = WEFT_NO_MEMORY;
    for (uint64_t calls = 0; status == WEFT_NO_MEMORY; calls++) {
        merge.allocator.fail_from = merge.allocator.calls + calls;
        status = search(&merge);
    }
    cr_assert_eq(status, WEFT_OK);
    cr_expect_str_eq(merge.found, wanted, "%s and %s give %s", ours, theirs, merge.found);
    merge_finish(&merge);
}

Test(conflicts, a_word_that_nobody_wrote_is_one)
{
    expect("Pay 120 now", "Pay 1[2]{5}", "Pay 12[0]{5}", "(150|125|155)");
    expect("1,200.50 ü", "[1]{2}", "1,200.[5]{7}0 ü", "(2,200.50|1,200.70|2,200.70)");
    expect("ab cd", "{x}ab {y}", "ab{1} cd{2}", "(xab|ab1|xab1)(ycd|cd2|ycd2)");
}

Test(conflicts, the_same_change_on_both_sides_is_one)
{
    expect("a cat", "a cat{s}", "a cat{s}", "(cats|cats|catss)");
    expect("a\nz", "a{\nnew}", "a{\nnew}", "(\nnew|\nnew|\nnew\nnew)");
    expect("the the end", "[the ]", "the [the ]", "(the end|the end|end)");
}

Test(conflicts, so_is_the_same_change_on_either_side_of_a_space)
{
    expect("do pay", "do{ not}", "do {not }", "(do not pay|do not pay|do not not pay)");
    expect("do no no pay", "do[ no]", "do no [no ]", "(do no pay|do no pay|do pay)");
}

Test(conflicts, lines_that_only_the_merge_has_joined_are_one)
{
    expect("a\n\nb", "a[\n]", "a\n[\n]", "(a\nb|a\nb|ab)");
    expect("a\nb\nc", "a\n[b\n]", "a\nb{\nx}", "(c|b\nx\nc|\nxc)");
}

Test(conflicts, typing_in_deleted_text_is_one_for_that_line_only)
{
    expect("a\nb c\nd e\nz", "a[\nb c\nd e]", "a\nb c\nd {x }", "(|d x e|x )");
}

Test(conflicts, two_replacements_of_a_line_are_one)
{
    expect("a\nold\nz", "a\n{x\n}[old\n]", "a\n[old\n]{y\n}", "(x\n|y\n|x\ny\n)");
}

Test(conflicts, changes_of_different_words_and_lines_are_none)
{
    expect("red big dog", "[red]{old}", "red [big]{small}", "");
    expect("a 120\nz", "a 1[2]{5}", "a 120{\nnew line}", "");
    expect("a\nz", "a{\nours}", "a{\ntheirs}", "");
    expect("a\nb\nc\nz", "a[\nb]", "a\nb[\nc]", "");
    expect("a\nb\n", "a\n[b\n]", "a\nb\n{c\n}", "");
    expect("今天下雨，明天晴", "[今]{昨}", "今天下雨，[明]{后}", "");
}

Test(conflicts, a_result_that_one_side_wanted_is_none)
{
    expect("a big dog", "a [big ]", "a [big ]", "");
    expect("a big dog", "a [big]{small}", "", "");
}

Test(conflicts, a_deletion_in_text_that_is_cut_and_pasted_is_one)
{
    const char *base = "a\nYou must not share it\nz";
    const char *move = "a[\nYou must not share it]\nz{\nYou must not share it}";
    expect(base, move, "a\nYou must [not ]", "(|You must share it|)");
    expect(base, "a[\nYou must not share it]", move, "(||)");
    expect(base, move, "{b}", "");
    expect(base, "a[\nYou must not share it]\nz{\nOther words instead}", "a\nYou must [not ]", "");
    expect(base, "a\nYou must [not ]share it\nz{ not}", "a\nYou must [not ]", "");
}

Test(conflicts, a_bad_version_is_refused)
{
    struct merge merge;
    merge_init(&merge, "a", "{b}", "{c}");
    merge.versions[1].data[merge.versions[1].size - 1]++;
    cr_assert_eq(search(&merge), WEFT_BEHIND);
    merge.versions[1].size--;
    cr_assert_eq(search(&merge), WEFT_MALFORMED);
    merge_finish(&merge);
}

Test(concurrency, only_edits_that_cross_near_each_other_cause_a_search)
{
    char base[1000] = {0};
    char far[sizeof(base) + 3];
    memset(base, ' ', sizeof(base) - 1);
    snprintf(far, sizeof(far), "%s{c}", base);
    for (int is_near = 0; is_near < 2; is_near++) {
        struct merge merge;
        merge_init(&merge, base, "{b}", is_near ? "{b}" : far);
        cr_assert_eq(concurrency_first_unseen(merge.docs[0], merge.since, OUR_AGENT), 0);
        merge.versions[0].size = merge.versions[1].size = 0;
        cr_assert_eq(concurrency_versions(&merge.versions[0], &merge.versions[1], merge.docs[0],
                                          merge.since, (struct weft_id){OUR_AGENT, 0}),
                     is_near ? WEFT_OK : WEFT_NOT_FOUND);
        cr_assert(!is_near || (search(&merge) == WEFT_OK && strcmp(merge.found, "(b|b|bb)") == 0));

        pull(merge.docs[1], merge.docs[0]);
        edit(merge.docs[1], "{d}");
        pull(merge.docs[0], merge.docs[1]);
        cr_assert_eq(concurrency_first_unseen(merge.docs[0], merge.since + 1, OUR_AGENT), 1);
        merge_finish(&merge);
    }
}
