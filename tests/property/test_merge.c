// SPDX-License-Identifier: MIT
// Merges of whole texts, in strings and in documents: examples, git as an oracle where the two
// sides change different lines, and the rules of rich/merge/merge.h where they do not.
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "rich/merge/merge.h"
#include "rich/merge/merge_doc.h"
#include "tests/support/allocator.h"
#include "tests/support/documents.h"

enum { TEXT_BYTES = 8192, TOKENS_MAX = 400, CORRECTOR = 500, COMMON_WORDS = 1000 };

struct texts {
    const char *base, *local, *remote;
};

struct result {
    char text[TEXT_BYTES];
    uint32_t conflicts;
    uint64_t corrections; // atoms
};

static struct merge_input input_of(struct texts texts)
{
    return (struct merge_input){.base = span_of_text(texts.base),
                                .texts = {span_of_text(texts.local), span_of_text(texts.remote)}};
}

static void copy_text(struct result *result, const struct weft_buffer *text)
{
    snprintf(result->text, TEXT_BYTES, "%.*s", (int)text->size,
             text->size > 0 ? (const char *)text->data : "");
}

static struct result merge_strings(const struct property *p, struct texts texts)
{
    struct merge merge;
    struct merge_input input = input_of(texts);
    merge_init(&merge, NULL);
    CHECK_OK(p, merge_texts(&merge, &input));
    struct result result = {.conflicts = merge.conflicts};
    copy_text(&result, &merge.text);
    merge_finish(&merge);
    return result;
}

static struct weft_doc *document_with(const struct property *p, const char *text, uint64_t agent)
{
    struct weft_doc *doc;
    CHECK_OK(p, weft_doc_create(&doc, NULL));
    CHECK_OK(p, weft_doc_insert_initial(doc, (const uint8_t *)text, strlen(text)));
    CHECK_OK(p, weft_doc_set_agent(doc, agent));
    return doc;
}

/// @return The number of conflicts.
static uint32_t correct(const struct property *p, struct weft_doc *doc, uint64_t corrector,
                        const struct merge_doc_versions *versions)
{
    struct merge_report report = {0};
    weft_buffer_init(&report.places, NULL);
    CHECK_OK(p, merge_doc_correct(&report, doc, corrector, versions));
    weft_buffer_finish(&report.places);
    return report.count;
}

/// Merges as a node does. The remote side has edited by letters or by words, and either agent may
/// be the greater one.
static struct result merge_documents(const struct property *p, struct texts texts, unsigned variant)
{
    struct weft_doc *doc = document_with(p, texts.base, 2);
    struct weft_doc *copy = document_with(p, texts.base, variant & 1 ? 1 : 3);
    struct weft_buffer base = document_version(p, doc);
    struct span remote_text = span_of_text(texts.remote);
    CHECK_OK(p, variant & 2 ? weft_doc_replace_text(doc, remote_text.data, remote_text.size)
                            : merge_doc_replace_text(doc, remote_text));
    CHECK_OK(p, merge_doc_replace_text(copy, span_of_text(texts.local)));
    struct weft_buffer local = document_version(p, copy);
    struct weft_buffer remote = document_version(p, doc);
    struct weft_buffer sent = document_text(p, copy);
    CHECK(p, span_equal(span_of_buffer(&sent), span_of_text(texts.local)), "%s", texts.local);
    replica_pull(p, doc, copy);
    struct merge_doc_versions versions = {span_of_buffer(&base),
                                          span_of_buffer(&local),
                                          span_of_buffer(&remote),
                                          variant & 4,
                                          copy,
                                          NULL};
    struct result result = {.conflicts = correct(p, doc, CORRECTOR, &versions)};
    result.corrections = weft_doc_next_seq(doc, CORRECTOR);
    struct weft_buffer text = document_text(p, doc);
    copy_text(&result, &text);
    struct weft_buffer *buffers[] = {&base, &local, &remote, &sent, &text};
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_finish(buffers[i]);
    weft_doc_destroy(doc);
    weft_doc_destroy(copy);
    return result;
}

// ---------------------------------------------------------------------------------------- examples

static const struct example {
    struct texts texts;
    const char *merged;
    uint32_t conflicts;
} examples[] = {
    // the same change
    {{"on Friday.\n", "on Saturday.\n", "on Saturday.\n"}, "on Saturday.\n", 0},
    {{"- [ ] a b\n", "- [x] a c\n", "- [x] a b\n"}, "- [x] a c\n", 0},
    {{"on Friday.\n", "on Sunday.\n", "on Sunday at noon.\n"}, "on Sunday at noon.\n", 0},
    {{"red boots\n", "blue shoes\n", "blue boots\n"}, "blue shoes\n", 0},
    {{"a\n", "a\nb\nc\nd\n", "a\nc\n"}, "a\nb\nc\nd\n", 0},
    {{"a\n", "a\n\nsame\n\nmine\n", "a\n\nsame\n\nyours\n"}, "a\n\nsame\n\nyours\n\nmine\n", 1},
    {{"a", "a\nb", "a\nb\nc"}, "a\nb\nc", 0},
    {{"x\nx\nx\n", "x\nx\n", "x\nx\n"}, "x\nx\n", 0},
    {{"a\n\nz\n", "a\n\nb\nc\nz\n", "a\nd\n\nb\nz\n"}, "a\nd\n\nb\nc\nz\n", 0},
    {{"a\nz\n", "a\nb\nc\ny z\n", "a\nc\ny z\n"}, "a\nb\nc\ny z\n", 0},
    {{"\nz\n", "b c\nz\n", "a\nb c\nz\n"}, "a\nb c\nz\n", 0},
    // equal words in different lines
    {{"a\nrent\n", "a\nnow rent\n", "a\nnow bank\nrent\n"}, "a\nnow bank\nnow rent\n", 0},
    {{"a\nrent", "a\nrent now", "a\nrent\nbank now"}, "a\nrent now\nbank now", 0},
    {{"rent", "rent now", "rent now\nbank now"}, "rent now\nbank now", 0},
    {{"the rent\n", "the milk\n", "the bill\nbuy milk\n"}, "the bill milk\nbuy milk\n", 1},
    // different words
    {{"red boots\n", "blue boots\n", "red shoes\n"}, "blue shoes\n", 0},
    {{"on Friday.\n", "on Sunday.\n", "on Friday at noon!\n"}, "on Sunday at noon!\n", 0},
    {{"Friday\n", "Sunday\n", "next Friday\n"}, "next Sunday\n", 0},
    {{"meet at", "meet at noon", "meet at\nBring cake"}, "meet at noon\nBring cake", 0},
    {{"a b\nc\n", "a b d\nc\n", "a b\r\nc\r\n"}, "a b d\r\nc\r\n", 0},
    {{"我们星期五出发\n", "他们星期五出发\n", "我们星期六出发\n"}, "他们星期六出发\n", 0},
    // the same words
    {{"Price: 120 euros", "Price: 150 euros", "Price: 125 euros"}, "Price: 125 150 euros", 1},
    {{"on 2027-03-01.", "on 2027-04-01.", "on 2027-03-09."}, "on 2027-03-09 2027-04-01.", 1},
    {{"at 10:30", "at 11:30", "at 10:45"}, "at 10:45 11:30", 1},
    {{"is 1,200.50", "is 2,200.50", "is 1,200.75"}, "is 1,200.75 2,200.50", 1},
    {{"is 1\u202f200", "is 2\u202f200", "is 1\u202f250"}, "is 1\u202f250 2\u202f200", 1},
    {{"共一百二十元", "共一百五十元", "共一百二十五元"}, "共一百二十五 一百五十元", 1},
    {{"于2027年3月1日", "于2027年4月1日", "于2027年3月9日"}, "于2027年3月9日 2027年4月1日", 1},
    {{"のコーヒー", "のコピー", "のコーラ"}, "のコーラ コピー", 1},
    {{"a\r\nb", "a\r\nb\r\nc", "a\r\nb\r\nd"}, "a\r\nb\r\nd\r\nc", 1},
    {{"is 5 now", "is -5 now", "is 6 now"}, "is 6 -5 now", 1},
    {{"on 3 May", "on 4 May", "on 3 June"}, "on 3 June 4 May", 1},
    {{"a Käse b", "a Kase b", "a Käsen b"}, "a Käsen Kase b", 1},
    {{"one\r\n", "two\r\n", "three\r\n"}, "three\r\ntwo\r\n", 1},
    {{"", "mine", "yours"}, "yours\nmine", 1},
    {{"Meet in the office.", "Meet at the station.", "Meet near the park."},
     "Meet near the park at the station.",
     1},
    {{"", "# Tea\nPrice: 4\n", "# Milk\nPrice: 4\n"}, "# Milk\nPrice: 4\n# Tea\nPrice: 4\n", 1},
    {{"a\non Mondy we go\nz\n", "a\non Monday we go\nz\n", "a\nz\n"}, "a\nMonday\nz\n", 1},
    {{"a\non Mondy we go", "a\non Monday we go", "a"}, "a\nMonday", 1},
};

Test(merge, examples_merge_as_people_expect)
{
    struct property p = property_start("examples", 1);
    for (size_t i = 0; i < sizeof(examples) / sizeof(examples[0]); i++) {
        const struct example *example = &examples[i];
        struct result result = merge_strings(&p, example->texts);
        cr_expect_str_eq(result.text, example->merged, "%zu: %s", i, result.text);
        cr_expect_eq(result.conflicts, example->conflicts, "%zu: %s", i, result.text);
        struct texts texts = example->texts;
        struct result swapped =
            merge_strings(&p, (struct texts){texts.base, texts.remote, texts.local});
        if (example->conflicts == 0)
            cr_expect_str_eq(swapped.text, example->merged, "%zu: %s", i, swapped.text);
        for (unsigned variant = 0; variant < 8; variant++) {
            struct result edited = merge_documents(&p, texts, variant);
            cr_expect(!strcmp(edited.text, result.text) || !strcmp(edited.text, swapped.text),
                      "%zu, variant %u: %s", i, variant, edited.text);
        }
    }
}

Test(merge, a_new_line_that_is_doubled_beside_a_rewritten_one_is_a_conflict)
{
    static const struct example doubled[] = {
        {{"eggs\nbread\n", "eggs\ntea\nrolls\n", "eggs\ntea\nbread\n"},
         "eggs\ntea\ntea\nrolls\n",
         1},
        {{"a b\n\nz\n", "c b\n\ntea\n\nz\n", "a b\n\ntea\n\nz\n"}, "c b\n\ntea\n\ntea\n\nz\n", 1},
        // Nothing is doubled if the lines are at different places, or one side has both.
        {{"a b\nz\n", "tea\nc b\nz\n", "a d\nz\ntea\n"}, "tea\nc d\nz\ntea\n", 0},
        {{"a b\n", "tea\ntea\nc b\n", "a d\n"}, "tea\ntea\nc d\n", 0},
    };
    struct property p = property_start("doubled lines", 1);
    for (size_t i = 0; i < 8 * sizeof(doubled) / sizeof(doubled[0]); i++) {
        struct result result = merge_documents(&p, doubled[i / 8].texts, i % 8);
        cr_expect_str_eq(result.text, doubled[i / 8].merged, "%zu: %s", i, result.text);
        cr_expect_eq(result.conflicts, doubled[i / 8].conflicts, "%zu: %s", i, result.text);
    }
}

Test(merge, lines_that_both_sides_add_at_one_place_need_no_correction)
{
    struct property p = property_start("no correction", 1);
    for (unsigned variant = 0; variant < 2; variant++) {
        struct texts texts = {"a\nz\n", "a\nmine\nz\n", "a\nyours\nz\n"};
        cr_expect_eq(merge_documents(&p, texts, variant).corrections, 0);
    }
}

Test(merge, running_out_of_memory_is_an_error_and_leaks_nothing)
{
    struct merge_input input =
        input_of((struct texts){"a 1\nb\n", "a 2\nb\nc\nd\n", "a 3\nb\nc\n"});
    enum weft_status status = WEFT_NO_MEMORY;
    for (uint64_t call = 0; status != WEFT_OK; call++) {
        struct test_allocator counter = test_allocator_make();
        struct weft_allocator allocator = test_allocator_use(&counter);
        struct merge merge;
        counter.fail_from = call;
        counter.fail_count = 1;
        merge_init(&merge, &allocator);
        status = merge_texts(&merge, &input);
        cr_assert(status == WEFT_NO_MEMORY ||
                  span_equal(span_of_buffer(&merge.text), span_of_text("a 3 2\nb\nc\nd\n")));
        merge_finish(&merge);
        cr_assert_eq(counter.used, 0);
    }
}

// ------------------------------------------------------------------------------------ random texts

/// A text as numbers: 0 is a line break, and each other one is a word that occurs once.
struct words {
    unsigned all[TOKENS_MAX];
    size_t count;
};

static void write_words(char text[TEXT_BYTES], const struct words *words)
{
    size_t size = 0;
    text[0] = '\0';
    for (size_t i = 0; i < words->count; i++) {
        const char *space = i > 0 && words->all[i - 1] != 0 ? " " : "";
        size += (size_t)(words->all[i] == 0 ? snprintf(text + size, TEXT_BYTES - size, "\n")
                                            : snprintf(text + size, TEXT_BYTES - size, "%sw%u",
                                                       space, words->all[i]));
    }
}

/// Makes some edits. Both sides draw from `shared`, so some of their edits are the same.
static struct words edit_words(struct random *own, struct random shared, const struct words *base,
                               unsigned *next_word, uint32_t permille)
{
    struct words words = {.count = 0};
    for (size_t i = 0; i <= base->count; i++) {
        struct random common = random_seeded(random_next(&shared));
        bool is_common = random_permille(&common, permille / 2);
        struct random *random = is_common ? &common : own;
        if (is_common || random_permille(own, permille)) {
            for (unsigned j = (unsigned)random_below(random, 4); j > 0; j--)
                words.all[words.count++] = random_permille(random, 250) ? 0
                                           : is_common ? COMMON_WORDS + 4 * (unsigned)i + j
                                                       : (*next_word)++;
            if (random_permille(random, 500))
                continue;
        }
        if (i < base->count)
            words.all[words.count++] = base->all[i];
    }
    return words;
}

struct round {
    struct words base, local, remote;
    char strings[3][TEXT_BYTES];
    struct texts texts;
};

static void make_round(struct round *round, struct property *p, uint32_t permille)
{
    unsigned next_word = 1;
    round->base.count = random_below(&p->random, random_permille(&p->random, 500) ? 16 : 80);
    for (size_t i = 0; i < round->base.count; i++)
        round->base.all[i] = random_permille(&p->random, 300) ? 0 : next_word++;
    struct random shared = random_seeded(random_next(&p->random));
    round->local = edit_words(&p->random, shared, &round->base, &next_word, permille);
    round->remote = edit_words(&p->random, shared, &round->base, &next_word, permille);
    write_words(round->strings[0], &round->base);
    write_words(round->strings[1], &round->local);
    write_words(round->strings[2], &round->remote);
    round->texts = (struct texts){round->strings[0], round->strings[1], round->strings[2]};
}

static const char *show(const struct round *round, const struct result *result)
{
    fprintf(stderr, "--- base\n%s\n--- local\n%s\n--- remote\n%s\n--- merged\n%s\n",
            round->texts.base, round->texts.local, round->texts.remote, result->text);
    return "see above";
}

/// Returns whether git merges the texts without a conflict.
static bool merge_with_git(char text_out[TEXT_BYTES], const struct round *round)
{
    char paths[3][32];
    char command[200];
    for (size_t i = 0; i < 3; i++) {
        strcpy(paths[i], "/tmp/weft-merge-XXXXXX");
        FILE *file = fdopen(mkstemp(paths[i]), "w");
        cr_assert(file && fputs(round->strings[i], file) >= 0 && fclose(file) == 0);
    }
    snprintf(command, sizeof(command), "cd /tmp && git merge-file -p %s %s %s", paths[1], paths[0],
             paths[2]);
    FILE *git = popen(command, "r");
    text_out[fread(text_out, 1, TEXT_BYTES - 1, git)] = '\0';
    int status = pclose(git);
    for (size_t i = 0; i < 3; i++)
        unlink(paths[i]);
    if (WEXITSTATUS(status) == 127)
        cr_skip_test("git is not installed");
    return status == 0;
}

static bool has_empty_line(const char *text)
{
    return text[0] == '\n' || strstr(text, "\n\n");
}

/// Removes the empty lines. Which of several equal lines has changed is open to interpretation.
static const char *without_empty_lines(char *text)
{
    char *to = text;
    for (const char *from = text; *from != '\0'; from++)
        if (*from != '\n' || (to > text && to[-1] != '\n'))
            *to++ = *from;
    *to = '\0';
    return text;
}

/// Returns whether a text has a word twice. If both sides add the same line among empty ones, git
/// may take that for two changes.
static bool repeats_a_word(const char *text)
{
    for (const char *word = strchr(text, 'w'); word; word = strchr(word + 1, 'w'))
        for (const char *other = strchr(word + 1, 'w'); other; other = strchr(other + 1, 'w'))
            if (strtoul(word + 1, NULL, 10) == strtoul(other + 1, NULL, 10))
                return true;
    return false;
}

Test(merge, what_git_merges_without_a_conflict_has_the_same_result)
{
    static struct round round;
    char wanted[TEXT_BYTES];
    for (struct property p = property_start("merges equal git's", 200); property_next(&p);) {
        make_round(&round, &p, 30);
        if (!merge_with_git(wanted, &round) || repeats_a_word(wanted))
            continue;
        struct result result = merge_documents(&p, round.texts, p.seed % 8);
        if (has_empty_line(round.texts.base)) {
            without_empty_lines(wanted);
            without_empty_lines(result.text);
        }
        CHECK(&p, strcmp(result.text, wanted) == 0, "%s", show(&round, &result));
    }
}

static bool has_word(const struct words *words, unsigned word)
{
    for (size_t i = 0; i < words->count; i++)
        if (words->all[i] == word)
            return true;
    return false;
}

/// Merges a sender's document into a node's, which does not know what other nodes have merged.
static void merge_contested(const struct property *p, struct weft_doc *doc, struct weft_doc *sent,
                            struct span base, uint64_t corrector)
{
    struct weft_buffer local = document_version(p, sent);
    struct weft_buffer remote = document_version(p, doc);
    struct merge_doc_versions versions = {
        base, span_of_buffer(&local), span_of_buffer(&remote), true, sent, NULL};
    replica_pull(p, doc, sent);
    correct(p, doc, corrector, &versions);
    weft_buffer_finish(&local);
    weft_buffer_finish(&remote);
}

Test(merge, nodes_that_merge_the_same_texts_in_different_orders_lose_no_new_word)
{
    static struct round round;
    for (struct property p = property_start("contested merges", 1000); property_next(&p);) {
        make_round(&round, &p, 150);
        bool by_letters = p.seed & 8; // as in rich text; then all send the same
        const char *texts[] = {round.texts.local,
                               by_letters ? round.texts.local : round.texts.remote,
                               round.texts.local};
        struct weft_doc *sent[3];
        struct weft_doc *nodes[3];
        size_t count = 2 + p.seed % 2;
        for (size_t i = 0; i < count; i++) {
            nodes[i] = document_with(&p, round.texts.base, CORRECTOR + i);
            sent[i] = document_with(&p, round.texts.base, 1 + (p.seed / 2 + i) % 3);
            struct span text = span_of_text(texts[i]);
            CHECK_OK(&p, by_letters ? weft_doc_replace_text(sent[i], text.data, text.size)
                                    : merge_doc_replace_text(sent[i], text));
        }
        struct weft_buffer base = document_version(&p, nodes[0]);
        for (size_t i = 0; i < count * count; i++)
            merge_contested(&p, nodes[i / count], sent[(i / count + i) % count],
                            span_of_buffer(&base), CORRECTOR + i / count);
        for (size_t i = 1; i < count; i++)
            replica_pull(&p, nodes[0], nodes[i]);
        struct result result;
        struct weft_buffer text = document_text(&p, nodes[0]);
        copy_text(&result, &text);
        for (size_t i = 0; i < round.local.count + (by_letters ? 0 : round.remote.count); i++) {
            unsigned word = i < round.local.count ? round.local.all[i]
                                                  : round.remote.all[i - round.local.count];
            char name[16];
            snprintf(name, sizeof(name), "w%u", word);
            CHECK(&p, word == 0 || has_word(&round.base, word) || strstr(result.text, name),
                  "%s: %s", name, show(&round, &result));
        }
        for (size_t i = 0; i < count; i++) {
            weft_doc_destroy(nodes[i]);
            weft_doc_destroy(sent[i]);
        }
        weft_buffer_finish(&base);
        weft_buffer_finish(&text);
    }
}

Test(merge, no_word_is_invented_or_lost)
{
    static struct round round;
    for (struct property p = property_start("words stay whole", 2000); property_next(&p);) {
        make_round(&round, &p, 150);
        struct result result = merge_documents(&p, round.texts, p.seed % 8);
        struct words merged = {.count = 0};
        // A phrase in conflict is kept twice, and an empty line can hide that a line has stayed.
        bool may_repeat = result.conflicts > 0 || has_empty_line(round.texts.base);
        bool is_right = true;
        for (char *at = result.text; *(at += strspn(at, " \n")) != '\0' && is_right;) {
            unsigned word = *at == 'w' ? (unsigned)strtoul(at + 1, &at, 10) : 0;
            is_right = word != 0 && strchr(" \n", *at) &&
                       (has_word(&round.local, word) || has_word(&round.remote, word)) &&
                       (may_repeat || word >= COMMON_WORDS || !has_word(&merged, word));
            merged.all[merged.count++] = word;
        }
        for (unsigned word = 1; word < 2 * COMMON_WORDS; word++) {
            int sides = has_word(&round.local, word) + has_word(&round.remote, word);
            bool stays = sides > has_word(&round.base, word);
            is_right &= stays == has_word(&merged, word) || (!stays && may_repeat);
        }
        CHECK(&p, is_right, "%s", show(&round, &result));
    }
}

Test(merge, any_texts_merge_and_a_text_that_only_one_side_has_changed_is_the_result)
{
    static const char *const pieces[] = {"a", "b", "1", " ", " ", "\n", "\n",          "\r\n",
                                         "-", ".", ",", "ä", "ö", "語", "\xef\xbf\xbc"};
    char strings[3][200];
    for (struct property p = property_start("any texts", 5000); property_next(&p);) {
        for (size_t i = 0; i < 3; i++) {
            strings[i][0] = '\0';
            for (uint64_t count = random_below(&p.random, 16); count > 0; count--)
                strcat(strings[i],
                       pieces[random_below(&p.random, sizeof(pieces) / sizeof(*pieces))]);
        }
        const char *base = strings[0];
        const char *text = strings[1];
        struct texts trivial[] = {{base, text, base}, {base, base, text}, {base, text, text}};
        struct result result = merge_documents(&p, trivial[p.seed % 3], p.seed % 8);
        CHECK(&p, strcmp(result.text, text) == 0 && result.conflicts == 0, "%s", result.text);
        merge_documents(&p, (struct texts){base, text, strings[2]}, p.seed % 8);
    }
}

// ---------------------------------------------------------------------- sections from one template

#define QUESTION "Was the backup finished on time?"
#define YES "\n" QUESTION "\nYes\n"
#define NO "\n" QUESTION "\nNo\n"

/// Appends to a string of TEXT_BYTES, and gives each line the end `line_end`.
static void append(char *text, const char *lines, const char *line_end)
{
    for (char *to = text + strlen(text); *lines != '\0'; lines++) {
        cr_assert_lt(to + 2, text + TEXT_BYTES);
        to += *lines == '\n' ? sprintf(to, "%s", line_end) : sprintf(to, "%c", *lines);
    }
}

/// Returns how often the question is there after both sides have added a text to `base`.
static size_t count_questions(const char *base, const char *local, const char *remote, bool is_rich)
{
    char strings[MERGE_SIDES][TEXT_BYTES];
    snprintf(strings[MERGE_LOCAL], TEXT_BYTES, "%s%s", base, local);
    snprintf(strings[MERGE_REMOTE], TEXT_BYTES, "%s%s", base, remote);
    struct merge_input input =
        input_of((struct texts){base, strings[MERGE_LOCAL], strings[MERGE_REMOTE]});
    struct merge merge;
    struct result result;
    input.is_rich = is_rich;
    merge_init(&merge, NULL);
    cr_assert_eq(merge_texts(&merge, &input), WEFT_OK);
    copy_text(&result, &merge.text);
    merge_finish(&merge);
    size_t count = 0;
    for (const char *at = result.text; (at = strstr(at, QUESTION)); at++)
        count++;
    return count;
}

Test(merge, only_different_headings_keep_a_long_line_in_both_additions)
{
    static const struct {
        struct texts added;
        size_t questions;
    } cases[] = {
        {{"", "# Mon" YES, "# Fri" NO}, 2},
        {{"Log\n", " \n\n   ######\tMon" YES, "#" NO}, 2},
        {{"Log\n", "## Mon" YES, "### Mon" NO}, 2},
        {{"Log\n", "## C" YES, "## C#" NO}, 2},
        {{"Log\n", "\nMon\n===" YES, "\n2027-01-08\n-" NO}, 2},
        {{"Log\n", "## Mon\n### Backup" YES, "### Backup" NO}, 2},
        {{"```\n~~~\n```\n", "# Mon" YES, "# Fri" NO}, 2},
        {{"1. ```sh\n   ls\n   ```\n", "# Mon" YES, "# Fri" NO}, 2},
        {{"```ls``` lists\n", "# Mon" YES, "# Fri" NO}, 2},
        // the same heading
        {{"Log\n", "## Mon" YES, "## Mon" NO}, 1},
        {{"Log\n", "## Mon" YES, " ##  Mon ## \r" NO}, 1},
        {{"Log\n", "## Mon" YES, "Mon\n---" NO}, 1},
        // no heading
        {{"Log\n", "## Mon" YES, "Fri" NO}, 1},
        {{"Log\n", "Backup\n## Mon" YES, "Backup\n## Fri" NO}, 1},
        {{"Log\n", "#include <a.h>" YES, "#include <b.h>" NO}, 1},
        {{"Log\n", "####### Mon" YES, "####### Fri" NO}, 1},
        {{"Log\n", "    # Mon" YES, "    # Fri" NO}, 1},
        {{"Log\n", "\t# Mon" YES, "\t# Fri" NO}, 1},
        {{"Log\n", "- Mon\n---" YES, "- Fri\n---" NO}, 1},
        {{"Log\n", "Mon\n-=-" YES, "Fri\n-=-" NO}, 1},
        {{"Log", " # Mon" YES, " # Fri" NO}, 1},
        {{"```sh\n", "# Mon" YES, "# Fri" NO}, 1},
        {{"~~~~\n~~~\n````\n~~~~ x\n", "# Mon" YES, "# Fri" NO}, 1},
        // One has all lines of the other.
        {{"Log\n", "## Mon\nOff\n## Fri" NO, "## Fri" NO}, 1},
        {{"Log\n", "## Mon\nOff\n## Fri" NO, "\n## Fri" NO "\n"}, 1},
        {{"Log\n", "## Mon\nOff\n## Fri" NO "More\n", "## Fri\n" QUESTION "\nNo"}, 1},
        // One ends as the other begins, so both are whole anyway.
        {{"Log\n", "## Mon\nOff\n## Fri" NO, "## Fri" NO "## Sat\nOff\n"}, 1},
        {{"Log\n", "\n## Mon\nOff\n\n## Fri" NO "\n", "\n## Fri" NO "\n## Sat\nOff\n\n"}, 1},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct texts added = cases[i].added;
        cr_expect_eq(count_questions(added.base, added.local, added.remote, false),
                     cases[i].questions, "%zu", i);
        cr_expect_eq(count_questions(added.base, added.remote, added.local, false),
                     cases[i].questions, "%zu, swapped", i);
    }
    // In rich text, a "#" is only a character.
    cr_expect_eq(count_questions("\nLog", "\n# Mon" YES "a", "\n# Fri" NO "b", true), 1);
}

/// The form of a log whose sections all come from one template.
struct log_form {
    uint64_t template_seed;
    const char *const *heading; // what comes before and after the section's number
    const char *line_end;
    bool is_spaced; // an empty line comes before each section and each part of it
};

/// Appends a section. Its fixed parts are those of the template, and the answers are its own.
static void append_section(char *text, const struct log_form *form, unsigned number,
                           struct random *own)
{
    static const char *const parts[] = {
        QUESTION "\n",
        "### What we have decided, and who will do it\n",
        "Present: Ada Lovelace, Ben Okri, Cy Twombly\n",
        "- [ ] Send the minutes to everybody who was absent\n- [ ] Book the room\n",
        "| Task | Owner | State of the work |\n| --- | --- | --- |\n| Backup | Ada | open |\n",
        "```sh\n# Check the disks before the backup\ndf --human-readable\n```\n",
    };
    static const char *const answers[] = {"Yes\n", "No\n", "| Backup | Ada | open |\n",
                                          "Nothing has changed since the last meeting.\n"};
    struct random template = random_seeded(form->template_seed);
    const char *space = form->is_spaced ? "\n" : "";
    char heading[64];
    snprintf(heading, sizeof(heading), "%s%u%s", form->heading[0], number, form->heading[1]);
    append(text, space, form->line_end);
    append(text, heading, form->line_end);
    for (uint64_t count = 1 + random_below(&template, 5); count > 0; count--) {
        append(text, space, form->line_end);
        append(text, parts[random_below(&template, sizeof(parts) / sizeof(*parts))],
               form->line_end);
        if (random_permille(&template, 600))
            append(text, answers[random_below(own, sizeof(answers) / sizeof(*answers))],
                   form->line_end);
    }
}

Test(merge, additions_that_begin_with_different_headings_both_stay_whole)
{
    static const char *const headings[][2] = {
        {"## Day ", "\n"}, {"   # ", " #\n"}, {"######\tDay ", "\n"}, {"Day ", "\n------\n"}};
    static struct round round;
    for (struct property p = property_start("sections stay whole", 3000); property_next(&p);) {
        struct log_form form = {.template_seed = random_next(&p.random)};
        form.is_spaced = random_permille(&p.random, 700);
        form.line_end = random_permille(&p.random, 300) ? "\r\n" : "\n";
        form.heading = headings[random_below(&p.random, form.is_spaced ? 4 : 3)];
        enum { BEFORE, LOCAL, REMOTE, AFTER, PARTS };
        char parts[PARTS][TEXT_BYTES] = {""};
        unsigned number = 1;
        append(parts[BEFORE], "# Log\n", form.line_end);
        for (size_t i = 0; i < PARTS; i++) {
            uint64_t count = (i == LOCAL || i == REMOTE) + random_below(&p.random, 2);
            for (; count > 0; count--)
                append_section(parts[i], &form, number++, &p.random);
        }

        // The base, both sides, and the two right results.
        static const char *const orders[] = {"03", "013", "023", "0123", "0213"};
        char texts[5][TEXT_BYTES] = {""};
        bool lacks_last_end = random_permille(&p.random, 300);
        for (size_t i = 0; i < 5; i++) {
            for (const char *part = orders[i]; *part != '\0'; part++)
                append(texts[i], parts[*part - '0'], "\n");
            if (lacks_last_end)
                texts[i][strlen(texts[i]) - strlen(form.line_end)] = '\0';
        }
        round.texts = (struct texts){texts[0], texts[1], texts[2]};
        struct result results[] = {merge_strings(&p, round.texts),
                                   merge_documents(&p, round.texts, p.seed % 8)};
        for (const struct result *result = results; result < results + 2; result++)
            CHECK(&p, !strcmp(result->text, texts[3]) || !strcmp(result->text, texts[4]), "%s",
                  show(&round, result));
    }
}
