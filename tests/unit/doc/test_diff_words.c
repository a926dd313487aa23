// SPDX-License-Identifier: MIT
// Unit tests of doc/diff/diff_words.h: diffs are correct and look natural to people.
#include <criterion/criterion.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "doc/diff/diff_words.h"

enum { TEXT_MAX = 4096 };

static struct span between(const void *start, const void *end)
{
    return (struct span){start, (size_t)((const char *)end - (const char *)start)};
}

static void put(char *out, size_t *size, struct span text)
{
    cr_assert_lt(*size + text.size, TEXT_MAX);
    memcpy(out + *size, text.data, text.size);
    *size += text.size;
    out[*size] = '\0';
}

/// Writes the old text with each edit in it as [deleted|inserted], or, without marks, the new text.
static void apply(char out[TEXT_MAX], const char *old_text, const char *new_text, bool marks)
{
    struct weft_buffer edits;
    struct span from = between(old_text, strchr(old_text, '\0'));
    struct span to = between(new_text, strchr(new_text, '\0'));
    size_t size = 0;
    weft_buffer_init(&edits, NULL);
    cr_assert_eq(diff_words(&edits, from, to), WEFT_OK);
    const uint8_t *at = from.data;
    for (size_t i = edits.size / sizeof(struct diff_words_edit); i-- > 0;) {
        const struct diff_words_edit *edit = (const struct diff_words_edit *)edits.data + i;
        cr_assert(edit->old_start > at || at == from.data, "two edits touch");
        cr_assert(edit->old_end > edit->old_start || edit->new_end > edit->new_start);
        put(out, &size, between(at, edit->old_start));
        if (marks) {
            put(out, &size, span_of_text("["));
            put(out, &size, between(edit->old_start, edit->old_end));
            put(out, &size, span_of_text("|"));
        }
        put(out, &size, between(edit->new_start, edit->new_end));
        put(out, &size, span_of_text(marks ? "]" : ""));
        at = edit->old_end;
    }
    put(out, &size, between(at, from.data + from.size));
    weft_buffer_finish(&edits);
}

Test(diff_words, changes_follow_word_boundaries_and_keep_unchanged_words)
{
    static const struct {
        const char *old_text, *new_text, *marked;
    } cases[] = {
        {"The meeting is on Monday at ten.", "Our lunch was moved to Friday noon.",
         "[The meeting is on Monday at ten|Our lunch was moved to Friday noon]."},
        {"it is here", "it was here", "it [is|was] here"},
        {"the lazy fox", "the lazy dog", "the lazy [fox|dog]"},
        {"a tall tree", "a thin tall tree", "a [|thin ]tall tree"},
        {"tea and milk", "green tea and some cold milk", "[|green ]tea and[| some cold] milk"},
        {"have tea now", "have <b>tea</b> now", "have [|<b>]tea[|</b>] now"},
        {"one two three four", "one 2 three 4", "one [two|2] three [four|4]"},
        // What is typed into a word, or taken from it, is no other word.
        {"hel", "hello", "hel[|lo]"},
        {"a", "apple", "a[|pple]"},
        {"the colour of flavour", "the color of flavor", "the colo[u|]r of flavo[u|]r"},
        {"on Monday", "on Friday", "on [Mon|Fri]day"},
        // Characters are whole.
        {"\xC3\xBC ber", "\xC3\xA4 ber", "[\xC3\xBC|\xC3\xA4] ber"},
        {"\xE4\xBD\xA0\xE5\xA5\xBD\xE3\x80\x82", "\xE6\x82\xA8\xE5\xA5\xBD\xE3\x80\x82",
         "[\xE4\xBD\xA0|\xE6\x82\xA8]\xE5\xA5\xBD\xE3\x80\x82"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char marked[TEXT_MAX] = "";
        apply(marked, cases[i].old_text, cases[i].new_text, true);
        cr_expect_str_eq(marked, cases[i].marked);
    }
}

/// Puts some words together, each of which may be cut short.
static void write_text(char text[TEXT_MAX], unsigned *seed, int word_count)
{
    static const char *const words[] = {
        "tea ",         "a",     "\n", "\xC3\xA4h ",      "aaaa", "teapot, ", "then ",
        "\xE4\xBD\xA0", "the\n", "--", "\xF0\x9F\x98\x80"};
    text[0] = '\0';
    for (int i = 0; i < word_count; i++)
        strcat(text, words[(size_t)rand_r(seed) % (sizeof words / sizeof words[0])]);
}

Test(diff_words, the_edits_turn_any_text_into_any_other)
{
    unsigned seed = 7;
    for (int round = 0; round < 20000; round++) {
        char old_text[TEXT_MAX];
        char new_text[TEXT_MAX];
        char made[TEXT_MAX] = "";
        write_text(old_text, &seed, rand_r(&seed) % 40);
        write_text(new_text, &seed, rand_r(&seed) % 40);
        apply(made, old_text, new_text, false);
        cr_assert_str_eq(made, new_text, "round %d", round);
    }
}

/// Returns whether edits from the end to the start turn one text into the other.
static bool is_correct(const struct weft_buffer *edits, struct span from, struct span to)
{
    const uint8_t *new_at = to.data;
    const uint8_t *at = from.data;
    for (size_t i = edits->size / sizeof(struct diff_words_edit); i-- > 0;) {
        const struct diff_words_edit *edit = (const struct diff_words_edit *)edits->data + i;
        if (edit->old_start < at || edit->new_start < new_at ||
            !span_equal(between(at, edit->old_start), between(new_at, edit->new_start)))
            return false;
        at = edit->old_end;
        new_at = edit->new_end;
    }
    return span_equal(between(at, from.data + from.size), between(new_at, to.data + to.size));
}

Test(diff_words, by_lines_is_correct_for_all_short_texts)
{
    enum { TEXTS = 1 + 3 + 9 + 27 + 81 }; // of up to four characters
    char texts[TEXTS][5] = {""};
    for (size_t i = 1; i < TEXTS; i++) {
        size_t length = strlen(texts[(i - 1) / 3]);
        memcpy(texts[i], texts[(i - 1) / 3], length);
        texts[i][length] = "ab\n"[i % 3];
    }
    struct weft_buffer edits;
    weft_buffer_init(&edits, NULL);
    for (size_t i = 0; i < TEXTS * TEXTS; i++) {
        struct span from = span_of_text(texts[i % TEXTS]);
        struct span to = span_of_text(texts[i / TEXTS]);
        edits.size = 0;
        if (diff_words_rich(&edits, from, to) || !is_correct(&edits, from, to))
            cr_assert_fail("pair %zu", i);
    }
    weft_buffer_finish(&edits);
}
