// SPDX-License-Identifier: MIT
// What a merge keeps and what it reports, through the calls that a node makes for a PUT with a
// base. The notes here have few words and repeat them, as real ones do with tags, names and dates.
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "base/spans.h"
#include "base/utf8.h"
#include "doc/doc_impl.h"
#include "node/rooms/edit_from_version.h"
#include "rich/formats/format.h"
#include "rich/merge/merge_doc.h"
#include "tests/property/merge_reports.h"
#include "tests/support/allocator.h"
#include "tests/support/documents.h"

enum { LINE_BYTES = 80, SLOTS = 13 };

// ---------------------------------------------------------------------------------------- examples

#define REST "Lock the door at night.\n\nWater the plants on Mondays.\n"
#define TASKS "- [ ] Call the plumber\n- [ ] Book the train\n"

/// Returns the places of a merge in short.
static const char *describe(const struct merged *merged)
{
    static char text[TEXT_BYTES];
    int size = 0;
    text[0] = '\0';
    for (const struct merge_place *at = merged->places; at < merged->places + merged->length; at++)
        size +=
            snprintf(text + size, (size_t)(TEXT_BYTES - size), "%s %s %u|%.*s|%.*s",
                     merge_place_kind_name(at), merge_place_whose(at), at->line, (int)at->text.size,
                     at->text.bytes, (int)at->written.size, at->written.bytes);
    return text;
}

Test(merge_check,
     a_change_that_has_missed_a_move_is_reported_once_with_its_line_and_what_was_written)
{
    static const struct {
        struct texts texts;
        const char *result, *places;
    } examples[] = {
        {{"Do not pay.\n\n" REST, "Do pay.\n\n" REST, REST "\nDo not pay.\n"},
         REST "\nDo not pay.\n",
         "dropped yours 5|Do not pay.|Do pay."},
        {{"Do not pay.\n\n" REST, REST "\nDo not pay.\n", "Do pay.\n\n" REST},
         REST "\nDo not pay.\n",
         "dropped theirs 5|Do not pay.|Do pay."},
        {{"Do not pay.\n\n" REST, "Do pay.\n\n" REST, REST "\nDo not pay!\n"},
         REST "\nDo not pay!\n",
         "dropped yours 5|Do not pay!|Do pay."},
        {{"Do not pay.\n\n" REST, REST, REST "\nDo not pay.\n"},
         REST "\nDo not pay.\n",
         "dropped yours 5|Do not pay.|"},
        {{"- [ ] Pay\n" TASKS, "- [x] Pay\n" TASKS, TASKS "- [ ] Pay\n"},
         TASKS "- [ ] Pay\n",
         "dropped yours 3|- [ ] Pay|- [x] Pay"},
    };
    for (size_t i = 0; i < sizeof(examples) / sizeof(examples[0]); i++) {
        struct merged merged = check_result(examples[i].texts, examples[i].result);
        cr_expect_eq(merged.count, 1, "%zu: %s", i, describe(&merged));
        cr_expect_str_eq(describe(&merged), examples[i].places, "%zu: %s", i, describe(&merged));
    }
}

Test(merge_check, each_place_of_a_merge_is_reported_once)
{
    struct property p = property_start("examples", 1);
    for (unsigned variant = 0; variant < VARIANTS; variant++) {
        struct merged merged =
            merge(&p, (struct texts){"Pay the bill.\n\n" REST, "Pay **the** bill.\n\n" REST, REST},
                  variant);
        cr_expect_str_eq(describe(&merged), "dropped yours 0||Pay **the** bill.");
        merged =
            merge(&p, (struct texts){REST "\n## At 10\n", REST "\n## At 11\n", REST "\n## At 12\n"},
                  variant);
        cr_expect(merged.count == 1 && merged.places[0].line == 5, "%s", describe(&merged));
    }
}

Test(merge_check, a_second_address_and_a_doubled_line_are_reported)
{
    struct property p = property_start("examples", 1);
    struct merged link = merge(&p, (struct texts){"[Map](a)\n", "[Map](b)\n", "[Map](c)\n"}, RICH);
    cr_expect(!strcmp(describe(&link), "dropped yours 1|[Map](c)|[Map](b)") ||
                  !strcmp(describe(&link), "dropped theirs 1|[Map](b)|[Map](c)"),
              "%s", describe(&link));
    struct merged tea =
        merge(&p, (struct texts){"eggs\nbread\n", "eggs\ntea\nrolls\n", "eggs\ntea\nbread\n"}, 0);
    cr_expect_str_eq(describe(&tea), "doubled both 3|tea|");
}

Test(merge_check, a_tick_that_stays_is_not_blamed_for_one_that_is_dropped)
{
    struct property p = property_start("examples", 1);
    struct texts texts = {"- [ ] Pay\n- [ ] Call the bank\n", "- [x] Pay\n- [x] Call the bank\n",
                          "- [ ] Call the bank now\n"};
    struct merged merged = merge(&p, texts, RICH);
    cr_expect_str_eq(describe(&merged), "dropped yours 0||- [x] Pay");
}

/// Merges each example in both orders and all variants, between two other lines.
/// @param example The base, two changes, and the line to report; NULL if there is no conflict.
static void check_changes_of_a_line(const char *const example[static 4])
{
    struct property p = property_start("examples", 1);
    char texts[3][TEXT_BYTES];
    char wanted[TEXT_BYTES] = "";
    for (size_t i = 0; i < 3; i++)
        sprintf(texts[i], "# Notes\n\n%s\n\n" REST, example[i]);
    if (example[3])
        sprintf(wanted, "overlap both 3|%s|", example[3]);
    for (unsigned i = 0; i < 2 * VARIANTS; i++) {
        struct texts all = {texts[0], texts[1 + i / VARIANTS], texts[2 - i / VARIANTS]};
        struct merged merged = merge(&p, all, i % VARIANTS);
        cr_expect_str_eq(describe(&merged), wanted, "%u: %s: %s", i, describe(&merged),
                         strcmp(describe(&merged), wanted) ? show(all, &merged) : "");
    }
}

Test(merge_check, a_change_that_lands_in_the_line_that_replaces_its_own_is_reported)
{
    static const char *const examples[][4] = {
        {"- [ ] Buy milk", "- [x] Buy milk", "- [ ] Pay rent", "- [x] Pay rent"},
        {"- [x] Tea", "- [ ] Tea", "- [x] Jam", "- [ ] Jam"},
        {"- [ ] Feed the cat", "- [x] Feed the cat", "- [ ] Pay the rent", "- [x] Pay the rent"},
        {"- [ ] 买牛奶", "- [x] 买牛奶", "- [ ] 付房租", "- [x] 付房租"},
        {"Buy milk.", "Buy milk. Done!", "Pay rent.", "Pay rent. Done!"},
        {"Buy milk", "## Buy milk", "Pay rent", "## Pay rent"},
        // Another changed line has one of the new words.
        {"- [ ] Buy milk\n- [ ] Call Eve\n- [ ] Pay tax",
         "- [x] Buy milk\n- [ ] Call Eve\n- [ ] Pay tax",
         "- [ ] Pay rent\n- [ ] Call Eve\n- [ ] Pay tax now", "- [x] Pay rent"},
        {"- [ ] Buy milk\n- [ ] Call Eve\n- [ ] Pay tax",
         "- [x] Buy milk\n- [ ] Call Eve\n- [x] Pay tax",
         "- [ ] Pay rent\n- [ ] Call Eve\n- [ ] Pay tax now", "- [x] Pay rent"},
    };
    for (size_t i = 0; i < sizeof(examples) / sizeof(examples[0]); i++)
        check_changes_of_a_line(examples[i]);
}

Test(merge_check, a_tick_is_reported_if_the_other_side_replaces_a_word_of_its_task)
{
    static const char *const examples[][4] = {
        {"- [ ] Buy milk", "- [x] Buy milk", "- [ ] Buy bread", "- [x] Buy bread"},
        {"- [x] Buy milk", "- [ ] Buy milk", "- [x] Sell milk", "- [ ] Sell milk"},
        {"- [ ] Pay 1200 euros", "- [x] Pay 1200 euros", "- [ ] Pay 1300 euros",
         "- [x] Pay 1300 euros"},
        {"- [ ] Wash the cat today", "- [x] Wash the cat today (Ada)", "- [ ] Wash the car today",
         "- [x] Wash the car today (Ada)"},
        {"- [ ] 买牛奶", "- [x] 买牛奶", "- [ ] 买牛肉", "- [x] 买牛肉"},
    };
    for (size_t i = 0; i < sizeof(examples) / sizeof(examples[0]); i++)
        check_changes_of_a_line(examples[i]);
}

Test(merge_check, a_tick_is_no_conflict_if_the_other_side_only_tidies_its_task)
{
    static const char *const examples[][4] = {
        {"- [ ] buy milk", "- [x] buy milk", "- [ ] Buy Milk"},
        {"- [ ] купить молоко", "- [x] купить молоко", "- [ ] Купить Молоко"},
        {"- [ ] Buy teh milk", "- [x] Buy teh milk", "- [ ] Buy the milk."},
        {"- [ ] Read [this](a.pdf)", "- [x] Read [this](a.pdf)", "- [ ] Read [this](plans/b.pdf)"},
        {"- [ ] Call on Mondy", "- [x] Call on Mondy", "- [ ] Call on **Monday** at 9"},
        {"- [ ] Book the cafe", "- [x] Book the cafe", "- [ ] Book the café"},
        {"- [ ] Send the e mail", "- [x] Send the e mail", "- [ ] Send the e-mail"},
        {"- [ ] Today call Eve", "- [x] Today call Eve", "- [ ] Call Eve today"},
        {"- [ ] Buy milk", "- [x] Buy milk", "- [x] Buy bread"},
        {"- [ ] Buy red boots", "- [ ] Buy blue boots", "- [ ] Buy red shoes"},
        {"- [ ] Buy milk\n- [ ] Buy eggs", "- [x] Buy milk\n- [ ] Buy eggs",
         "- [ ] Buy milk\n- [ ] Buy bread"},
        {"- [ ] Buy red tea\n- [ ] Buy red jam\n- [ ] Buy old tea\n- [ ] Buy old jam",
         "- [x] Buy red tea\n- [x] Buy red jam\n- [x] Buy old tea\n- [x] Buy old jam",
         "- [ ] Buy red tea now\n- [ ] Buy red jam now\n- [ ] Buy old tea now\n- [ ] Buy old jam "
         "now"},
    };
    for (size_t i = 0; i < sizeof(examples) / sizeof(examples[0]); i++)
        check_changes_of_a_line(examples[i]);
}

Test(merge_check, words_at_either_end_of_a_deleted_line_are_reported)
{
    static const char *const changes[] = {"- Tea\n- Jam today\n- Ham\n",
                                          "- Tea\n- Buy Jam\n- Ham\n", "Tea\n\nJam today\n\nHam\n",
                                          "Tea\n\nBuy Jam\n\nHam\n"};
    struct property p = property_start("examples", 1);
    for (size_t i = 0; i < 4 * VARIANTS; i++) {
        const char *change = changes[i / VARIANTS];
        struct texts texts = *change == '-'
                                 ? (struct texts){"- Tea\n- Jam\n- Ham\n", change, "- Tea\n- Ham\n"}
                                 : (struct texts){"Tea\n\nJam\n\nHam\n", change, "Tea\n\nHam\n"};
        struct merged merged = merge(&p, texts, i % VARIANTS);
        cr_expect_eq(merged.count, 1, "%zu: %s", i, merged.text);
    }
}

Test(merge_check, a_line_that_is_edited_or_wrapped_anew_is_not_replaced)
{
    static const char *const examples[][4] = {
        {"red boots", "blue boots", "red shoes"},
        {"- [ ] Buy milk", "- [x] Buy milk", "- [ ] Buy milk for the cake on Friday"},
        {"- [ ] Ask Eve to buy some milk", "- [x] Ask Eve to buy some milk", "- [ ] Ask Eve"},
        {"- [ ] Buy milk", "- [x] Buy milk", "- [x] Pay rent"},
        {"[Map](a.pdf)", "[Old Map](a.pdf)", "[Map](plans/city.pdf)"},
        {"We walk along the old river\nand rest for a while",
         "We walk along the old canal\nand rest for a while",
         "We walk along the\nold river and rest for a while"},
        {"- Tea\n- Jam\n- Ham", "1. Tea\n2. Jam\n3. Ham", "- Tea\n- Rolls\n- Jam\n- Ham"},
    };
    for (size_t i = 0; i < sizeof(examples) / sizeof(examples[0]); i++)
        check_changes_of_a_line(examples[i]);
}

Test(merge_check, a_replaced_line_is_found_among_many_that_both_have_edited)
{
    enum { LINES = 400 };
    static char texts[MERGE_TEXTS][32 * LINES];
    for (unsigned text = 0; text < MERGE_TEXTS; text++) {
        char *end = texts[text];
        for (unsigned i = 1; i <= LINES; i++) {
            end = stpcpy(end, text & 1 ? "- [x] " : "- [ ] ");
            end += text & 2 && i == LINES ? sprintf(end, "Pay rent\n")
                                          : sprintf(end, "a%u b%u%s\n", i, i, text & 2 ? " c" : "");
        }
    }
    struct merged merged = check_result((struct texts){texts[0], texts[1], texts[2]}, texts[3]);
    cr_expect_str_eq(describe(&merged), "overlap both 400|- [x] Pay rent|");
}

Test(merge_check, the_fences_of_different_new_blocks_are_no_doubled_line)
{
    struct property p = property_start("examples", 1);
    struct texts texts = {"a b\n", "```c\nx\n```\n\na c\n", "d b\n\n```c\ny\n```\n"};
    struct merged merged = merge(&p, texts, RICH);
    cr_expect_eq(merged.count, 0, "%s", describe(&merged));
}

#define NOTES "Present: Ada, Ben\n\n### Notes\n\n"

Test(merge_check, a_line_of_two_new_sections_is_not_called_doubled)
{
    static const char *const examples[][3] = {
        {"# Minutes\n", "## Monday\n\n" NOTES "A hall.\n", "## Tuesday\n\n" NOTES "The date.\n"},
        {"# Minutes\n\n## Friday\n\n" NOTES "Nothing.\n", "## Monday\n\n" NOTES "A hall.\n",
         "## Tuesday\n\n" NOTES "The date.\n"},
        // The words of the headings are in other lines too, so their line is not found.
        {"# Minutes\n", "## Monday\n\n" NOTES "Monday it is.\n",
         "## Tuesday\n\n" NOTES "Tuesday then.\n"},
        // Only one of the sections has a line that the base has too.
        {"# Minutes\n\n### Guests\n\nNone.\n", "## Monday\n\n### Guests\n\n" NOTES "A hall.\n",
         "## Tuesday\n\n" NOTES "The date.\n"},
    };
    struct property p = property_start("examples", 1);
    for (size_t i = 0; i < VARIANTS * sizeof(examples) / sizeof(examples[0]); i++) {
        const char *const *example = examples[i / VARIANTS];
        char sides[MERGE_SIDES][TEXT_BYTES];
        for (size_t side = 0; side < MERGE_SIDES; side++)
            sprintf(sides[side], "%s\n%s", example[0], example[1 + side]);
        struct merged merged =
            merge(&p, (struct texts){example[0], sides[0], sides[1]}, i % VARIANTS);
        cr_expect(strstr(merged.text, example[1]) && strstr(merged.text, example[2]), "%zu: %s", i,
                  merged.text);
        cr_expect(merged.count == 1 && merged.places[0].kind == MERGE_ADDED, "%zu: %s", i,
                  describe(&merged));
    }
}

Test(merge_check, a_doubled_line_is_reported_even_if_both_add_lines_elsewhere)
{
    struct property p = property_start("examples", 1);
    struct texts texts = {"a\nz\neggs\nbread\n", "a\nb\nz\neggs\ntea\nrolls\n",
                          "a\nc\nz\neggs\ntea\nbread\n"};
    struct merged merged = merge(&p, texts, 0);
    cr_expect(merged.count == 2 && strstr(describe(&merged), "doubled both 7|tea|"), "%s",
              describe(&merged));
}

Test(merge_check, changes_that_are_all_there_are_no_conflict)
{
    static const struct texts examples[] = {
        {TASKS, "- [x] Call the plumber\n- [ ] Book the train\n",
         "- [ ] Call the plumber\n- [x] Book the train\n"},
        {"Do not pay the bill.\n", "Do pay the bill.\n", "Do not pay the rent.\n"},
        {"Do not pay.\n\n" REST, "Do pay.\n\n" REST, "Do pay.\n\n" REST},
        {"Do not pay.\n\n" REST, "Do pay.\n\n" REST, REST},
        {"one two three\nfour\n\n" REST, "one\ntwo three\nfour\n\n" REST, REST},
        {"- Call the bank\n", "- Call **the** bank\n- Visit the bank\n", "- Call the [bank](a)\n"},
        {"Pay the rent today.\n", "Pay **the rent** today.\n", "Pay the **rent today**.\n"},
        {"- a\n\ntext\n\n- b\n", "- a\n\n* b\n", "- a\n\ntext\n\n- b\n- c\n"},
        {"- open\n- late\n", "- done\n- late\n", "- open\n- done\n"},
        // The last item gets another number and indentation from each side.
        {"7. a\n8. b\n9. c\n   - d\n", "7. new\n8. a\n9. b\n10. c\n    - d\n",
         "7. a\n8. c\n   - d\n"},
    };
    struct property p = property_start("examples", 1);
    for (size_t i = 0; i < VARIANTS * sizeof(examples) / sizeof(examples[0]); i++) {
        struct texts texts = examples[i / VARIANTS];
        if (i / VARIANTS >= 6 && !(i & RICH)) // plain text cannot tell those apart
            continue;
        struct merged merged = merge(&p, texts, i % VARIANTS);
        cr_expect_eq(merged.count, 0, "%zu: %s", i, describe(&merged));
    }
}

Test(merge_check, a_long_line_is_quoted_around_its_conflict)
{
    char filler[700] = "";
    char texts[3][TEXT_BYTES];
    for (unsigned i = 0; i < 60; i++)
        sprintf(filler + strlen(filler), "*é%u*語 ", i);
    for (unsigned i = 0; i < 3; i++)
        sprintf(texts[i], "Top\n\n%scosts %u00 euros %send\n", filler, i + 1, filler);
    struct property p = property_start("long line", 1);
    for (unsigned variant = 0; variant < VARIANTS; variant++) {
        struct merged merged = merge(&p, (struct texts){texts[0], texts[1], texts[2]}, variant);
        const char *places = describe(&merged);
        cr_expect(strstr(places, "overlap both 3|…") && strstr(places, "00 euros") &&
                      strstr(places, "…|"),
                  "%s", places);
    }
}

#define WALK "Then we walk along the river, past the mill and over the bridge, and rest a while. "
#define LONG(start, end) "We meet at " start ". " WALK WALK WALK WALK "Children " end ".\n\n"
#define OTHERS "a " WALK WALK "\n\nb " WALK WALK "\n\nc " WALK WALK "\n\n"

Test(merge_check, a_conflict_beyond_the_quote_of_a_dropped_change_is_another_place)
{
    struct property p = property_start("long line", 1);
    struct texts moved = {LONG("the north gate", "must not swim") OTHERS,
                          LONG("the gate", "must swim") OTHERS,
                          OTHERS LONG("the north gate", "must not swim")};
    struct merged missed = check_result(moved, moved.remote);
    const char *places = describe(&missed);
    cr_expect(missed.count == 2 && strstr(places, "at the gate") && strstr(places, "must swim"),
              "%s", places);
    moved.local = LONG("gate", "must not swim") OTHERS;
    cr_expect_eq(check_result(moved, moved.remote).count, 1);

    struct texts texts = {LONG("[the gate](a)", "pay 10"), LONG("[the gate](b)", "pay 20"),
                          LONG("[the gate](c)", "pay 30")};
    struct merged merged = merge(&p, texts, RICH);
    cr_expect(merged.count == 2 && merged.places[1].kind == MERGE_OVERLAP, "%s", describe(&merged));
}

Test(merge_check, only_whole_new_lines_are_called_added)
{
    static const struct {
        struct texts texts;
        enum merge_place_kind kind;
    } examples[] = {
        {{TASKS, TASKS "- [ ] Wash up\n", TASKS "- [ ] Feed the cat\n"}, MERGE_ADDED},
        {{TASKS, "- [ ] Wash up\n" TASKS, "- [ ] Feed the cat\n" TASKS}, MERGE_ADDED},
        {{"1. a\n2. b\n", "1. a\n2. c\n3. b\n", "1. a\n2. d\n3. b\n"}, MERGE_ADDED},
        {{"- a", "- a\n- b", "- a\n- c"}, MERGE_ADDED},
        {{"- a\r\n", "- a\r\n- b\r\n", "- a\r\n- c\r\n"}, MERGE_ADDED},
        {{"- Buy milk\n", "- Buy milk today\n", "- Buy milk again\n"}, MERGE_OVERLAP},
        {{"- a\n- b\n", "- a\n- c\n", "- a\n- d\n"}, MERGE_OVERLAP},
        {{"- a\n", "- a b\n- c\n", "- a d\n- e\n"}, MERGE_OVERLAP},
        {{"a b\n", "a c\n\nd b\n", "a e\n\nf b\n"}, MERGE_OVERLAP},
        // To a rich document, a cell is a line.
        {{"| a | b |\n| - | - |\n| c | |\n", "| a | b |\n| - | - |\n| c | d |\n",
          "| a | b |\n| - | - |\n| c | e |\n"},
         MERGE_OVERLAP},
    };
    struct property p = property_start("examples", 1);
    for (size_t i = 0; i < VARIANTS * sizeof(examples) / sizeof(examples[0]); i++) {
        struct merged merged = merge(&p, examples[i / VARIANTS].texts, i % VARIANTS);
        cr_expect_gt(merged.length, 0, "%zu", i);
        for (size_t j = 0; j < merged.length; j++)
            cr_expect_eq(merged.places[j].kind, examples[i / VARIANTS].kind, "%zu: %s", i,
                         describe(&merged));
    }
}

Test(merge_check, added_lines_push_no_other_place_out_of_the_list)
{
    char texts[3][TEXT_BYTES];
    for (unsigned i = 0; i < 3; i++) {
        int size = 0;
        for (unsigned list = 0; list < MERGE_PLACES_MAX + 5; list++) {
            size += sprintf(texts[i] + size, "- old%u\n", list);
            size += i > 0 ? sprintf(texts[i] + size, "- new%ux%u\n", list, i) : 0;
        }
        sprintf(texts[i] + size, "\nThe end.\n\nPay %u0 now.\n", i + 1);
    }
    struct property p = property_start("many", 1);
    for (unsigned variant = 0; variant < VARIANTS; variant++) {
        struct merged merged = merge(&p, (struct texts){texts[0], texts[1], texts[2]}, variant);
        cr_expect_eq(merged.count, MERGE_PLACES_MAX + 6);
        cr_expect_eq(merged.length, MERGE_PLACES_MAX);
        cr_expect(merged.places[0].kind == MERGE_OVERLAP && merged.places[1].kind == MERGE_ADDED &&
                      merged.places[1].line <= 3,
                  "%s", describe(&merged));
    }
}

// ------------------------------------------------------------------------------------ random notes

/// The lines of the base are in the odd slots, so that each side can add one between any two.
struct note {
    char slots[SLOTS][LINE_BYTES];
};

struct generator {
    struct random *random;
    const struct layout *layout;
    unsigned next_name;
};

static const struct layout {
    const char *start, *end;
} layouts[] = {{"- [ ] ", "\n"}, {"- ", "\n"}, {"", "\n\n"}, {"", ".\n\n"}, {"## ", "\n\n"}};

static const char *any_tag(struct generator *generator)
{
    return (const char *[]){"today", "on Friday"}[random_below(generator->random, 2)];
}

/// Writes a line. Only its name tells it from the others.
static void write_line(char line[LINE_BYTES], struct generator *generator)
{
    static const char *const names[] = {"rent", "milk",  "tent", "train", "shed", "bank", "roof",
                                        "map",  "stove", "keys", "lamp",  "cake", "boots"};
    const char *first = random_permille(generator->random, 400) ? any_tag(generator) : "";
    const char *last = random_permille(generator->random, 500) ? any_tag(generator) : "";
    snprintf(line, LINE_BYTES, "%s%sPay the %s%s%s", first, *first ? " " : "",
             names[generator->next_name++], *last ? " " : "", last);
}

static struct note random_note(struct generator *generator, struct random *random)
{
    struct note note = {0};
    *generator = (struct generator){
        random, &layouts[random_below(random, sizeof(layouts) / sizeof(layouts[0]))], 0};
    for (size_t i = 1; i < SLOTS; i += 2)
        write_line(note.slots[i], generator);
    return note;
}

static const char *write_note(char text[TEXT_BYTES], const struct note *note,
                              const struct layout *layout)
{
    int size = sprintf(text, "# Notes\n\n");
    for (size_t i = 0; i < SLOTS; i++)
        if (note->slots[i][0] != '\0')
            size += sprintf(text + size, "%s%s%s", layout->start, note->slots[i], layout->end);
    sprintf(text + size, "%sThe end.\n", text[size - 2] == '\n' ? "" : "\n");
    return text;
}

static unsigned count_words(const char *text, const char *word)
{
    unsigned count = 0;
    for (; (text = strstr(text, word)); text++)
        count++;
    return count;
}

Test(merge_check, equal_words_in_different_lines_all_stay_and_raise_no_alarm)
{
    char strings[4][TEXT_BYTES];
    for (struct property p = property_start("equal words", 1500); property_next(&p);) {
        struct generator generator;
        struct note base = random_note(&generator, &p.random);
        struct note sides[] = {base, base};
        struct note both = base;
        for (size_t i = 0; i < SLOTS; i++) {
            uint64_t side = random_below(&p.random, 4);
            if (side >= MERGE_SIDES)
                continue;
            if (i % 2 == 0)
                write_line(both.slots[i], &generator);
            else if (random_permille(&p.random, 500))
                sprintf(both.slots[i], "%.60s %s", base.slots[i], any_tag(&generator));
            else
                sprintf(both.slots[i], "%s %.60s", any_tag(&generator), base.slots[i]);
            strcpy(sides[side].slots[i], both.slots[i]);
        }

        struct texts texts = {write_note(strings[0], &base, generator.layout),
                              write_note(strings[1], &sides[0], generator.layout),
                              write_note(strings[2], &sides[1], generator.layout)};
        const char *wanted = write_note(strings[3], &both, generator.layout);
        struct merged merged = merge(&p, texts, p.seed % VARIANTS);
        for (const char *const *word = (const char *[]){"today", "Friday", "Pay", NULL}; *word;
             word++)
            CHECK(&p, count_words(merged.text, *word) == count_words(wanted, *word), "%s: %s",
                  *word, show(texts, &merged));
        for (size_t i = 0; i < merged.length && strcmp(merged.text, wanted) == 0; i++)
            CHECK(&p,
                  merged.places[i].kind == MERGE_OVERLAP || merged.places[i].kind == MERGE_ADDED,
                  "%s", show(texts, &merged));
    }
}

Test(merge_check, a_deletion_follows_a_moved_line_and_would_be_reported_if_it_missed)
{
    char strings[3][TEXT_BYTES];
    for (struct property p = property_start("deletions", 1000); property_next(&p);) {
        struct generator generator;
        struct note base = random_note(&generator, &p.random);
        size_t from = 1 + 2 * random_below(&p.random, SLOTS / 2);
        size_t to = 2 * random_below(&p.random, SLOTS / 2 + 1);
        enum merge_side deleter = (enum merge_side)random_below(&p.random, MERGE_SIDES);
        struct note sides[] = {base, base};
        char *word = strstr(sides[deleter].slots[from], "the ");
        memmove(word, word + 4, strlen(word + 4) + 1);
        strcpy(sides[!deleter].slots[to], base.slots[from]);
        sides[!deleter].slots[from][0] = '\0';

        struct texts texts = {write_note(strings[0], &base, generator.layout),
                              write_note(strings[1], &sides[0], generator.layout),
                              write_note(strings[2], &sides[1], generator.layout)};
        struct merged merged = merge(&p, texts, p.seed % VARIANTS);
        CHECK(&p,
              merged.count == 0 && !strstr(merged.text, base.slots[from]) &&
                  strstr(merged.text, sides[deleter].slots[from]),
              "%s", show(texts, &merged));

        if (strcmp(strings[0], strings[1 + !deleter]) == 0)
            continue;
        merged = check_result(texts, strings[1 + !deleter]);
        const char *places = describe(&merged);
        CHECK(&p,
              merged.length > 0 && merged.places[0].kind == MERGE_DROPPED &&
                  merged.places[0].side == deleter && strstr(places, base.slots[from]) &&
                  strstr(places, sides[deleter].slots[from]),
              "%s: %s", places, show(texts, &merged));
    }
}

Test(merge_check, each_change_that_misses_a_long_moved_line_is_quoted)
{
    enum { SENTENCES = 12 };
    static const char *const changes[] = {"must", "must not ever", "must never", "must not today"};
    for (struct property p = property_start("long lines", 300); property_next(&p);) {
        char old[TEXT_BYTES] = "";
        char texts[3][TEXT_BYTES] = {""};
        char wanted[SENTENCES][LINE_BYTES];
        size_t count = 0;
        for (unsigned i = 0; i < SENTENCES; i++) {
            static const char sentence[] = "Guest%u %s swim today, or walk along the river. ";
            const char *words = "must not";
            sprintf(old + strlen(old), sentence, i, words);
            if (random_permille(&p.random, 200)) {
                words = changes[random_below(&p.random, 4)];
                sprintf(wanted[count++], "%s swim", words);
            }
            sprintf(texts[1] + strlen(texts[1]), sentence, i, words);
        }
        sprintf(texts[0], "%.999sBye.\n\n%s", old, OTHERS OTHERS);
        strcat(texts[1], "Bye.\n\n" OTHERS OTHERS);
        sprintf(texts[2], "%s%.999sBye.\n\n", OTHERS OTHERS, old);

        struct texts all = {texts[0], texts[1], texts[2]};
        struct merged merged = check_result(all, all.remote);
        const char *places = describe(&merged);
        for (size_t i = 0; i < count; i++)
            CHECK(&p, count_words(places, wanted[i]) >= count_words(texts[1], wanted[i]), "%s: %s",
                  places, show(all, &merged));
        CHECK(&p, merged.count <= count, "%s: %s", places, show(all, &merged));
    }
}

/// Returns how often a text has a whole line, which is not its first.
static unsigned count_lines(const char *text, const char *line)
{
    char whole[LINE_BYTES + 2];
    sprintf(whole, "\n%s\n", line);
    return count_words(text, whole);
}

Test(merge_check, lines_are_called_added_only_if_all_are_kept)
{
    static const char *const heads[] = {"List\n\n", "| Day | Who | What |\n| --- | --- | --- |\n"};
    static const char *const words[][3] = {
        {"Tue", "Wed", "Thu"}, {"Ada", "Ben", "Cy"}, {"door", "bins", "mail"}};
    enum { OLD = 3, LINES = OLD + 4 };
    for (struct property p = property_start("added lines", 1500); property_next(&p);) {
        char lines[LINES][LINE_BYTES];
        char texts[3][TEXT_BYTES];
        bool is_table = random_permille(&p.random, 500);
        bool has_equal = false;
        for (size_t i = 0; i < LINES; i++) {
            uint64_t n = random_below(&p.random, 27);
            sprintf(lines[i], is_table ? "| %s | %s | %s |" : "- %s %s %s", words[0][n % 3],
                    words[1][n / 3 % 3], words[2][n / 9]);
            for (size_t j = 0; j < i; j++)
                has_equal |= strcmp(lines[i], lines[j]) == 0;
        }
        size_t place = random_below(&p.random, OLD + 1);
        for (size_t text = 0; text < 3; text++) {
            int size = sprintf(texts[text], "%s", heads[is_table]);
            for (size_t i = 0; i <= OLD; i++) {
                for (size_t n = i == place && text > 0 ? 1 + random_below(&p.random, 2) : 0; n; n--)
                    size += sprintf(texts[text] + size, "%s\n", lines[OLD + 2 * text - n]);
                size += i < OLD ? sprintf(texts[text] + size, "%s\n", lines[i]) : 0;
            }
        }

        struct texts all = {texts[0], texts[1], texts[2]};
        struct merged merged = merge(&p, all, p.seed % VARIANTS);
        bool is_added = merged.length == 1 && merged.places[0].kind == MERGE_ADDED;
        for (size_t i = 0; i < 2 * LINES && is_added; i++) {
            const char *line = lines[i / 2];
            CHECK(&p, count_lines(merged.text, line) >= count_lines(texts[1 + i % 2], line), "%s",
                  show(all, &merged));
        }
        if (!has_equal && !(p.seed % VARIANTS & RICH))
            CHECK(&p, is_added, "%s: %s", describe(&merged), show(all, &merged));
    }
}

Test(merge_check, any_texts_give_valid_places)
{
    static const char *const pieces[] = {"a",  "b",   "1", " ",  " ",  "\n", "\n\n", "\r\n",
                                         "- ", "1. ", "ä", "語", "**", "> ", "|",    "![](c)"};
    char strings[3][TEXT_BYTES];
    for (struct property p = property_start("any texts", 3000); property_next(&p);) {
        uint64_t count = random_below(&p.random, p.seed % 5 ? 30 : 400);
        size_t kinds = sizeof(pieces) / sizeof(*pieces);
        for (size_t i = 0; i < 3; i++)
            strcpy(strings[i], "x");
        while (count-- > 0) {
            const char *piece = pieces[random_below(&p.random, kinds)];
            piece = p.seed % 10 == 0 && strchr(piece, '\n') ? "é" : piece; // long lines
            for (size_t i = 0; i < 3; i++)
                strcat(strings[i], random_permille(&p.random, 100)
                                       ? pieces[random_below(&p.random, kinds)]
                                       : piece);
        }
        merge(&p, (struct texts){strings[0], strings[1], strings[2]}, p.seed % VARIANTS);
    }
}

// -------------------------------------------------------------------------------------------- rows

#define HEAD "| Task | Status |\n| --- | --- |\n"

Test(merge_check, a_status_that_lands_on_a_new_row_is_reported)
{
    struct property p = property_start("examples", 1);
    const char *one = HEAD "| Tax | done |\n";
    const char *other = HEAD "| Tax | done |\n| Rent | open |\n";
    for (unsigned i = 0; i < 2 * VARIANTS; i++) {
        struct texts texts = {HEAD "| Tax | open |\n", i < VARIANTS ? one : other,
                              i < VARIANTS ? other : one};
        struct merged merged = merge(&p, texts, i % VARIANTS);
        cr_expect(!strcmp(merged.text, other) || strstr(describe(&merged), "4|| Rent |"), "%u: %s",
                  i, show(texts, &merged));
    }
}

Test(merge_check, two_changes_of_one_line_are_reported_only_in_a_table)
{
    static const struct {
        const char *start, *middle, *end; // around two words
        bool is_row;
    } examples[] = {
        {HEAD "| ", " | ", " |\n", true},
        {"| ", " | ", " |\n| --- | --- |\n", true},
        {"Task | Status\n:-- | --:\n", " | ", "", true},
        {"| Task | Status |\r\n|-|-|\r\n|", "|", "|\r\n", true},
        {"> | Task | Status |\n> | - | - |\n> | ", " | ", " |\n", true},
        {"1. | Task | Status |\n   | - | - |\n   | ", " | ", " |\n", true},
        {HEAD "| - | - |\n| ", " | ", " |\n", true},
        {HEAD "\n", " | ", "\n", false},
        {HEAD "- [ ] ", " and ", "\n", false},
        {"```sh\ncat list \\\n  | ", " | ", "\n```\n", false},
        {"steps:\n  - |-\n    ", " | ", "\n", false},
        {"", " | ", "\n---\n", false},
    };
    for (size_t i = 0; i < sizeof(examples) / sizeof(examples[0]); i++) {
        char texts[4][TEXT_BYTES];
        for (size_t j = 0; j < 4; j++)
            sprintf(texts[j], "%s%s%s%s%s", examples[i].start, j & 1 ? "Rent" : "Tax",
                    examples[i].middle, j & 2 ? "done" : "open", examples[i].end);
        struct merged merged = check_result((struct texts){texts[0], texts[1], texts[2]}, texts[3]);
        cr_expect_eq(merged.count, examples[i].is_row, "%zu: %s", i, describe(&merged));
    }
}

Test(merge_check, rows_are_counted_by_their_cells)
{
    static const struct {
        struct texts texts;
        const char *result, *places;
    } examples[] = {
        // One side aligns the table.
        {{HEAD "| Tax | open |\n", HEAD "| Tax  | open   |\n", HEAD "| Tax | done |\n"},
         HEAD "| Tax  | done   |\n",
         ""},
        // The new row has no words.
        {{HEAD "| Tax | open |\n", HEAD "| | open |\n", HEAD "| Tax | |\n"},
         HEAD "| | |\n",
         "overlap both 3|| | ||"},
        // It equals another row.
        {{HEAD "| b | 2 |\n| a | 1 |\n", HEAD "| b | 2 |\n| b | 1 |\n",
          HEAD "| b | 2 |\n| a | 2 |\n"},
         HEAD "| b | 2 |\n| b | 2 |\n",
         "overlap both 4|| b | 2 ||"},
        // Each side adds a copy of a row.
        {{HEAD "| a | 1 |\n| b | 2 |\n", HEAD "| a | 1 |\n| a | 1 |\n| b | 2 |\n",
          HEAD "| a | 1 |\n| b | 2 |\n| a | 1 |\n"},
         HEAD "| a | 1 |\n| a | 1 |\n| b | 2 |\n| a | 1 |\n",
         ""},
    };
    for (size_t i = 0; i < sizeof(examples) / sizeof(examples[0]); i++) {
        struct merged merged = check_result(examples[i].texts, examples[i].result);
        cr_expect_str_eq(describe(&merged), examples[i].places, "%zu: %s", i, describe(&merged));
    }
}

Test(merge_check, rows_that_follow_each_other_are_one_place_after_a_dropped_change)
{
    static const char *const ends[] = {"Do not pay.\n\n" REST, "Do **not** pay.\n\n" REST, REST};
    char texts[3][TEXT_BYTES];
    for (unsigned i = 0; i < 3; i++) {
        int size = sprintf(texts[i], HEAD);
        for (unsigned row = 0; row < 2 * MERGE_PLACES_MAX; row++)
            size += sprintf(texts[i] + size, "| %s%u | %s%u |\n", i == 1 ? "new" : "old", row,
                            i == 2 ? "done" : "open", row);
        sprintf(texts[i] + size, "\nThe rules:\n\n%s", ends[i]);
    }
    struct property p = property_start("many", 1);
    for (unsigned variant = 0; variant < VARIANTS; variant++) {
        struct merged merged = merge(&p, (struct texts){texts[0], texts[1], texts[2]}, variant);
        cr_expect(merged.count == 2 && merged.places[0].kind == MERGE_DROPPED &&
                      merged.places[1].line == 3,
                  "%s", describe(&merged));
    }
}

#define TITLE "# Tasks\n\n"

enum { COLUMNS = 3, ROWS_MAX = 9 };

struct table {
    const char *rows[ROWS_MAX][COLUMNS]; // the first one is the header
    size_t count;
};

static const char *any_cell(struct random *random, size_t column)
{
    static const char *const cells[COLUMNS][3] = {
        {"Tax", "Rent", ""}, {"Ada", "Ben", "-"}, {"open", "done", ""}};
    return cells[column][random_below(random, 3)];
}

/// Inserts a row, which is random unless `cells` are given.
static void insert_row(struct table *table, struct random *random, const char *const *cells)
{
    size_t at = random_between(random, 1, table->count);
    memmove(table->rows + at + 1, table->rows + at, (table->count++ - at) * sizeof(*table->rows));
    for (size_t x = 0; x < COLUMNS; x++)
        table->rows[at][x] = cells ? cells[x] : any_cell(random, x);
}

/// Changes a cell, swaps two columns, or adds, removes or moves a row.
static void edit_table(struct table *table, struct random *random)
{
    enum { CELL, SWAP = 4, ADD, REMOVE = 7, MOVE, KINDS };
    uint64_t kind = random_below(random, KINDS);
    size_t x = random_below(random, COLUMNS);
    size_t y = random_between(random, 1, table->count - 1);
    const char *cells[COLUMNS];
    memcpy(cells, table->rows[y], sizeof(cells));
    if (kind < SWAP)
        table->rows[y][x] = any_cell(random, x);
    for (size_t i = 0; i < table->count && kind == SWAP; i++) {
        const char *first = table->rows[i][0];
        table->rows[i][0] = table->rows[i][x];
        table->rows[i][x] = first;
    }
    if (kind >= REMOVE)
        memmove(table->rows + y, table->rows + y + 1, (--table->count - y) * sizeof(cells));
    if (kind >= ADD && kind != REMOVE)
        insert_row(table, random, kind == MOVE ? cells : NULL);
}

static const char *write_table(char text[TEXT_BYTES], const struct table *table, const char *prefix)
{
    int size = sprintf(text, TITLE);
    for (size_t y = 0; y < table->count; y++) {
        const char *const *row = table->rows[y];
        size += sprintf(text + size, "%s| %s | %s | %s |\n", prefix, row[0], row[1], row[2]);
        size += y == 0 ? sprintf(text + size, "%s| --- | --- | --- |\n", prefix) : 0;
    }
    return text;
}

/// Returns how often a text has a line, with any spaces and quote marks.
static int count_rows(struct span text, struct span row)
{
    int count = 0;
    while (text.size > 0) {
        struct span lines[] = {span_split(&text, '\n'), row};
        char squeezed[2][TEXT_BYTES] = {""};
        for (size_t i = 0; i < 2; i++)
            for (size_t at = 0, size = 0; at < lines[i].size; at++)
                if (lines[i].data[at] != ' ' && lines[i].data[at] != '>')
                    squeezed[i][size++] = (char)lines[i].data[at];
        count += strcmp(squeezed[0], squeezed[1]) == 0;
    }
    return count;
}

/// Checks that each row that the sides do not account for is a place, or follows such a row.
static void check_rows(const struct property *p, struct texts texts, const struct merged *merged)
{
    bool is_reported = false;
    struct span rest = span_of_text(merged->text + strlen(TITLE));
    for (uint32_t number = 3; rest.size > 0; number++) {
        struct span row = span_split(&rest, '\n');
        if (count_rows(span_of_text("\n"), row) > 0)
            break; // an empty line ends a table
        if (!memchr(row.data, '|', row.size) || memmem(row.data, row.size, "---", 3))
            continue;
        int base = count_rows(span_of_text(texts.base), row);
        int local = count_rows(span_of_text(texts.local), row);
        int remote = count_rows(span_of_text(texts.remote), row);
        int result = count_rows(span_of_text(merged->text), row) - count_rows(rest, row);
        bool is_written = result <= local || result <= remote || result <= local + remote - base;
        for (size_t i = 0; i < merged->length; i++)
            is_reported |=
                merged->places[i].line == number && merged->places[i].kind != MERGE_ADDED;
        CHECK(p, is_written || is_reported, "line %u, %s: %s", number, describe(merged),
              show(texts, merged));
        is_reported &= !is_written;
    }
}

Test(merge_check, each_row_is_one_that_somebody_wrote_or_is_reported)
{
    char strings[3][TEXT_BYTES];
    for (struct property p = property_start("rows", 3000); property_next(&p);) {
        struct table base = {{{"Task", "Owner", "Status"}}, .count = 1};
        for (uint64_t left = random_between(&p.random, 3, 5); left > 0; left--)
            insert_row(&base, &p.random, NULL);
        struct table shared = base;
        if (random_permille(&p.random, 300))
            edit_table(&shared, &p.random);
        struct table sides[] = {shared, shared};
        for (size_t side = 0; side < MERGE_SIDES; side++)
            for (uint64_t left = random_between(&p.random, 1, 2); left > 0; left--)
                edit_table(&sides[side], &p.random);

        const char *prefix = random_permille(&p.random, 200) ? "> " : "";
        struct texts texts = {write_table(strings[0], &base, prefix),
                              write_table(strings[1], &sides[0], prefix),
                              write_table(strings[2], &sides[1], prefix)};
        struct merged merged = merge(&p, texts, p.seed % VARIANTS);
        if (merged.count <= MERGE_PLACES_MAX)
            check_rows(&p, texts, &merged);
    }
}

// ------------------------------------------------------------------------------------------ limits

/// Checks texts in which a deletion is dropped, with other lines behind it.
static enum weft_status check_padded(struct merge_report *report, size_t lines)
{
    struct weft_buffer texts[2];
    for (size_t i = 0; i < 2; i++) {
        const char *first = i == 0 ? "Do not pay\n" : "Do pay\n";
        weft_buffer_init(&texts[i], NULL);
        cr_assert(!weft_buffer_append(&texts[i], first, strlen(first)));
        for (size_t j = 0; j <= lines; j++)
            cr_assert(!weft_buffer_append(&texts[i], "line\n", 5));
    }
    struct span old = span_of_buffer(&texts[0]);
    struct span shorter = {old.data, old.size - 5};
    struct merge_check_input input = {.texts = {span_of_buffer(&texts[1]), shorter, shorter, old}};
    enum weft_status status = merge_check(report, &input);
    weft_buffer_finish(&texts[0]);
    weft_buffer_finish(&texts[1]);
    return status;
}

Test(merge_check, too_many_lines_are_not_checked)
{
    for (size_t lines = 30000; lines <= 60000; lines += 30000) {
        struct merge_report report = {0};
        weft_buffer_init(&report.places, NULL);
        cr_assert_eq(check_padded(&report, lines), WEFT_OK);
        cr_expect_eq(report.count, lines == 30000);
        weft_buffer_finish(&report.places);
    }
}

Test(merge_check, a_large_rich_document_is_checked_as_plain_text_without_line_numbers)
{
    enum { LINES = 11000 };
    static const char *const starts[] = {REST "\nPay 10.\n", REST "\nPay 20.\n",
                                         REST "\nPay 30.\n"};
    static char texts[3][32 * LINES + TEXT_BYTES];
    for (int is_large = 0; is_large < 2; is_large++) { // 33 or 330 kB of Markdown
        for (size_t i = 0; i < 3; i++) {
            char *end = stpcpy(texts[i], starts[i]);
            for (size_t j = 0; j < LINES; j++)
                end = stpcpy(end, is_large ? "\nabcdefghijklmnopqrstuvwxyzab\n" : "\na\n");
        }
        struct property p = property_start("large", 1);
        struct merged merged = merge(&p, (struct texts){texts[0], texts[1], texts[2]}, RICH);
        cr_expect_str_eq(describe(&merged),
                         is_large ? "overlap both 0|Pay 20 30.|" : "overlap both 5|Pay 20 30.|");
    }
}

Test(merge_check, running_out_of_memory_is_an_error_and_leaks_nothing)
{
    enum weft_status status = WEFT_NO_MEMORY;
    for (uint64_t call = 0; status != WEFT_OK; call++) {
        struct test_allocator counter = test_allocator_make();
        struct weft_allocator allocator = test_allocator_use(&counter);
        struct merge_report report = {0};
        counter.fail_from = call;
        counter.fail_count = 1;
        weft_buffer_init(&report.places, &allocator);
        status = check_padded(&report, 3);
        cr_assert(status == WEFT_NO_MEMORY || merge_report_length(&report) == 1);
        weft_buffer_finish(&report.places);
        cr_assert_eq(counter.used, 0);
    }
}
