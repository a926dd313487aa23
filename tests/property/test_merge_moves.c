// SPDX-License-Identifier: MIT
// An edit follows text that was moved, in plain and in rich documents. The notes here have sections
// from one template, so most of their lines repeat.
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include <weft/history.h>
#include <weft/labels.h>

#include "base/spans.h"
#include "doc/doc_impl.h"
#include "rich/formats/format.h"
#include "rich/merge/merge_doc.h"
#include "rich/merge/merge_tree.h"
#include "tests/property/senders.h"
#include "tests/support/allocator.h"
#include "tests/support/documents.h"
#include "tests/support/rich.h"

enum { ADA = 2, BEN = 3, CORRECTOR = 500 };

// ----------------------------------------------------------------------------------------- merging

static struct weft_doc *sent_by(const struct property *p, const struct weft_doc *base,
                                uint64_t agent, const struct markdown *text, bool is_rich)
{
    struct weft_doc *doc = copy_for(p, base, agent);
    if (is_rich)
        put_markdown(p, doc, text);
    else
        CHECK_OK(p, merge_doc_replace_text(doc, span_of_text(text->bytes)));
    return doc;
}

static struct weft_doc *created(const struct property *p, const struct markdown *text, bool is_rich)
{
    struct weft_doc *empty;
    CHECK_OK(p, weft_doc_create(&empty, NULL));
    struct weft_doc *doc = sent_by(p, empty, 100, text, is_rich);
    weft_doc_destroy(empty);
    return doc;
}

static struct markdown read_back(const struct property *p, const struct weft_doc *doc)
{
    struct weft_buffer out;
    struct markdown text;
    weft_buffer_init(&out, NULL);
    CHECK_OK(p, format_write(&out, doc, DOC_FORMAT_MARKDOWN, TEXT_BYTES - 1));
    span_copy_text(text.bytes, TEXT_BYTES, span_of_buffer(&out));
    weft_buffer_finish(&out);
    return text;
}

struct outcome {
    struct markdown text;
    uint32_t conflicts;
};

/// @param texts The base, and what the two people send.
static struct outcome merged(const struct property *p, const struct markdown texts[3], bool is_rich,
                             size_t first)
{
    struct weft_doc *base = created(p, &texts[0], is_rich);
    struct weft_doc *doc = sent_by(p, base, ADA, &texts[first], is_rich);
    struct weft_doc *sent = sent_by(p, base, p->seed & 4 ? 1 : BEN, &texts[3 - first], is_rich);
    struct outcome outcome = {.conflicts = merge(p, doc, base, sent, CORRECTOR, false)};
    outcome.text = read_back(p, doc);
    weft_doc_destroy(sent);
    weft_doc_destroy(doc);
    weft_doc_destroy(base);
    return outcome;
}

/// @param texts The base, what the two people send, and the right result.
static void check_merges(const struct property *p, const struct markdown texts[4], bool is_conflict)
{
    for (size_t variant = 0; variant < 4; variant++) {
        struct outcome came = merged(p, texts, variant & 1, 1 + variant / 2);
        bool is_right =
            !strcmp(came.text.bytes, texts[3].bytes) && (came.conflicts > 0) == is_conflict;
        if (!is_right)
            fprintf(stderr, "--- base\n%s--- one\n%s--- other\n%s--- came\n%s", texts[0].bytes,
                    texts[1].bytes, texts[2].bytes, came.text.bytes);
        CHECK(p, is_right, "variant %zu, %u conflicts; see above", variant, came.conflicts);
    }
}

// ---------------------------------------------------------------------------------------- examples

#define KEYS "## Keys\n\nYou must not share the key.\n\n"
#define YARD                                                                                       \
    "## Yard\n\nThe yard has six places.\n\nVans wait in the street.\n\nBicycles go in the "       \
    "shed.\n\n"
#define END "Checked in May.\n"
#define LIST "- Book the ferry\n- Buy gas\n- Call the farm\n"
#define TODO "\nPay the rent.\n\nRead the meter.\n\n- [ ] Tell the team\n"
#define DONE "\nPay the rent.\n\nRead the meter.\n\n- [x] Tell the team\n"
#define HEAD "| Day | Job |\n| --- | --- |\n"
#define MON "| Mon | bins |\n"
#define TUE "| Tue | door |\n"
#define WED "| Wed | mail |\n"

Test(merge_moves, examples_merge_as_people_expect)
{
    static const struct markdown examples[][4] = {
        // The mover has changed the line too.
        {{"You must not share the key with any guests.\n\n" YARD END},
         {"You must share the key with any guests.\n\n" YARD END},
         {YARD "You must not share the key with any visitors.\n\n" END},
         {YARD "You must share the key with any visitors.\n\n" END}},
        // A new paragraph goes with its section, but a new section stays.
        {{KEYS YARD END},
         {KEYS "Ask the porter.\n\n" YARD END},
         {YARD KEYS END},
         {YARD KEYS "Ask the porter.\n\n" END}},
        {{KEYS YARD END},
         {KEYS "## Post\n\n" YARD END},
         {YARD KEYS END},
         {"## Post\n\n" YARD KEYS END}},
        // A new item stays in its list, but a child goes with its parent.
        {{"- Pack\n" LIST},
         {"- Pack\n- Wash\n" LIST},
         {LIST "- Pack\n"},
         {"- Wash\n" LIST "- Pack\n"}},
        {{"- Pack\n" LIST},
         {"- Pack\n  - the tent\n" LIST},
         {LIST "- Pack\n"},
         {LIST "- Pack\n  - the tent\n"}},
        // One moves a paragraph into a section that the other moves.
        {{KEYS YARD "Lock up.\n\n" END},
         {"## Keys\n\nLock up.\n\nYou must not share the key.\n\n" YARD END},
         {YARD "Lock up.\n\n" KEYS END},
         {YARD "## Keys\n\nLock up.\n\nYou must not share the key.\n\n" END}},
        // A line moves past lines that repeat.
        {{"Do not pay.\n\nNo.\n\nNo.\n"},
         {"Do pay.\n\nNo.\n\nNo.\n"},
         {"No.\n\nNo.\n\nDo not pay.\n"},
         {"No.\n\nNo.\n\nDo pay.\n"}},
        // One removes the first section, and adds a last one from the same template.
        {{"## May\n" TODO "\n## June\n" TODO},
         {"## May\n" TODO "\n## June\n" DONE},
         {"## June\n" TODO "\n## July\n" TODO},
         {"## June\n" DONE "\n## July\n" TODO}},
        // One puts a list and the next paragraph into two quotes, and the other sorts the list.
        {{"- Pack\n" LIST "\n" END},
         {"> - Pack\n> - Book the ferry\n> - Buy gas\n> - Call the farm\n\n> " END},
         {LIST "- Pack\n\n" END},
         {"> - Book the ferry\n> - Buy gas\n> - Call the farm\n> - Pack\n\n> " END}},
        // Both add the same row, but to different tables.
        {{HEAD MON "\n" END "\n" HEAD TUE},
         {HEAD MON WED "\n" END "\n" HEAD TUE},
         {HEAD MON "\n" END "\n" HEAD TUE WED},
         {HEAD MON WED "\n" END "\n" HEAD TUE WED}},
        // Both make the same move.
        {{"- Pack\n" LIST}, {LIST "- Pack\n"}, {LIST "- Pack\n- Go\n"}, {LIST "- Pack\n- Go\n"}},
        {{HEAD "| Mon | bins |\n| Tue | door |\n| Wed | mail |\n"},
         {HEAD "| Mon | car |\n| Tue | door |\n| Wed | mail |\n"},
         {HEAD "| Tue | door |\n| Wed | mail |\n| Mon | bins |\n"},
         {HEAD "| Tue | door |\n| Wed | mail |\n| Mon | car |\n"}},
        {{"![Map](old.png)\n\n" YARD END},
         {"![Map](new.png)\n\n" YARD END},
         {YARD "![Map](old.png)\n\n" END},
         {YARD "![Map](new.png)\n\n" END}},
    };
    struct property p = property_start("examples", 1);
    for (size_t i = 0; i < sizeof(examples) / sizeof(examples[0]); i++)
        check_merges(&p, examples[i], false);
}

Test(merge_moves, what_nobody_can_know_is_kept_and_reported)
{
    static const struct markdown examples[][4] = {
        // Both move one item.
        {{"- Pack\n" LIST},
         {"- Book the ferry\n- Buy gas\n- Pack\n- Call the farm\n"},
         {LIST "- Pack\n"},
         {LIST "- Pack\n"}},
        // Both add the same row, at different places of one table.
        {{HEAD MON TUE}, {HEAD WED MON TUE}, {HEAD MON TUE WED}, {HEAD WED MON TUE WED}},
        // One removes a section, and the other takes a paragraph out of it.
        {{KEYS YARD END},
         {YARD END},
         {"## Keys\n\n" YARD "You must not share the key.\n\n" END},
         {YARD "You must not share the key.\n\n" END}},
    };
    struct property p = property_start("conflicts", 1);
    for (size_t i = 0; i < sizeof(examples) / sizeof(examples[0]); i++)
        check_merges(&p, examples[i], true);
}

// ------------------------------------------------------------------------------------ random notes

enum { SECTIONS = 8, TASKS = 3 };
enum edit {
    NO_EDIT,
    DELETES_WORD,
    ADDS_WORDS,
    CHANGES_STATUS,
    TICKS,
    FORMATS,
    DELETES_TASK,
    ADDS_TASK,
    EDITS
};

struct note {
    unsigned order[SECTIONS];
    enum edit edits[SECTIONS];
};

static void append_section(struct markdown *text, unsigned number, enum edit edit)
{
    static const char *const topics[SECTIONS] = {"Billing", "Hiring", "Roadmap", "Support",
                                                 "Travel",  "Office", "Website", "Payroll"};
    static const char *const verbs[TASKS] = {"Order", "Count", "Label"};
    char line[256];
    snprintf(line, sizeof(line),
             "\n## %s\n\nOwner: Ada. Status: %s.\n\nWe must %sclose %s%s before %s.\n\n",
             topics[number], edit == CHANGES_STATUS ? "done" : "open",
             edit == DELETES_WORD ? "" : "not ", topics[number],
             edit == ADDS_WORDS ? " or its annex" : "", edit == FORMATS ? "**Friday**" : "Friday");
    append(text, line);
    for (unsigned i = edit == DELETES_TASK; i < TASKS; i++) {
        snprintf(line, sizeof(line), "- [ ] %s the %s keys\n", verbs[i], topics[number]);
        append(text, line);
    }
    append(text, edit == TICKS ? "- [x] Tell the team\n" : "- [ ] Tell the team\n");
    append(text, edit == ADDS_TASK ? "- [ ] Sweep up\n" : "");
}

static struct markdown markdown_of(const struct note *note)
{
    struct markdown text = {"# Plan\n"};
    for (unsigned i = 0; i < SECTIONS; i++)
        append_section(&text, note->order[i], note->edits[note->order[i]]);
    return text;
}

/// Moves one of the sections [first, end) to another place among them.
static void move_section(struct note *note, struct random *random, unsigned first, unsigned end)
{
    unsigned from = (unsigned)random_between(random, first, end - 1);
    unsigned to = first + (from - first + (unsigned)random_between(random, 1, end - first - 1)) %
                              (end - first);
    for (; from != to; from += from < to ? 1U : -1U) {
        unsigned *next = &note->order[from < to ? from + 1 : from - 1];
        unsigned moved = note->order[from];
        note->order[from] = *next;
        *next = moved;
    }
}

/// Writes a base, two changes and the right result. Each section is edited by one side at most.
/// @param do_both_move Then each moves a section in its own half. Otherwise one shuffles them all.
static void random_scene(struct markdown texts[4], struct random *random, bool do_both_move)
{
    struct note notes[4] = {{{0, 1, 2, 3, 4, 5, 6, 7}, {0}}};
    notes[1] = notes[2] = notes[3] = notes[0];
    for (uint64_t left = do_both_move ? 1 : random_between(random, 1, 6); left > 0; left--)
        move_section(&notes[1], random, 0, do_both_move ? SECTIONS / 2 : SECTIONS);
    if (do_both_move)
        move_section(&notes[2], random, SECTIONS / 2 + 1, SECTIONS);
    for (unsigned i = 0; i < SECTIONS; i++) {
        notes[3].order[i] = notes[do_both_move && i >= SECTIONS / 2 ? 2 : 1].order[i];
        notes[3].edits[i] =
            random_permille(random, 400) ? (enum edit)random_below(random, EDITS) : NO_EDIT;
        notes[random_permille(random, 300) ? 1 : 2].edits[i] = notes[3].edits[i];
    }
    for (size_t i = 0; i < 4; i++)
        texts[i] = markdown_of(&notes[i]);
}

Test(merge_moves, edits_follow_sections_that_one_side_or_both_have_moved)
{
    static struct markdown texts[4];
    for (struct property p = property_start("edits follow", 150); property_next(&p);) {
        random_scene(texts, &p.random, random_permille(&p.random, 500));
        check_merges(&p, texts, false);
    }
}

static unsigned count_of(const char *text, const char *part)
{
    unsigned count = 0;
    for (; (text = strstr(text, part)); text++)
        count++;
    return count;
}

Test(merge_moves, if_both_shuffle_a_list_each_item_is_there_once_in_one_order_whoever_is_first)
{
    enum { ITEMS = 9 };
    for (struct property p = property_start("shuffles", 400); property_next(&p);) {
        struct markdown texts[3] = {{""}, {""}, {""}};
        char items[ITEMS][16];
        for (size_t text = 0; text < 3; text++) {
            unsigned order[ITEMS] = {0, 1, 2, 3, 4, 5, 6, 7, 8};
            for (uint64_t left = text > 0 ? random_between(&p.random, 1, 4) : 0; left > 0; left--) {
                unsigned *a = &order[random_below(&p.random, ITEMS)];
                unsigned *b = &order[random_below(&p.random, ITEMS)];
                unsigned swapped = *a;
                *a = *b;
                *b = swapped;
            }
            for (unsigned i = 0; i < ITEMS; i++) {
                snprintf(items[order[i]], sizeof(items[0]), "- item%u\n", order[i]);
                append(&texts[text], items[order[i]]);
            }
        }
        struct outcome came[] = {merged(&p, texts, p.seed & 1, 1),
                                 merged(&p, texts, p.seed & 1, 2)};
        CHECK(&p, !strcmp(came[0].text.bytes, came[1].text.bytes), "%s", came[0].text.bytes);
        for (unsigned i = 0; i < ITEMS; i++)
            CHECK(&p, count_of(came[0].text.bytes, items[i]) == 1, "%s", came[0].text.bytes);
    }
}

enum { BLOCKS = 6 };

/// Writes blocks with an empty line between them, after moving some of them.
/// @param left_out The block that is deleted; BLOCKS: none.
static struct markdown with_moved_blocks(char blocks[BLOCKS][32], struct random *random,
                                         uint64_t moves, unsigned left_out)
{
    struct note note = {{0, 1, 2, 3, 4, 5}, {0}};
    struct markdown text = {""};
    for (; moves > 0; moves--)
        move_section(&note, random, 0, BLOCKS);
    for (unsigned i = 0; i < BLOCKS; i++) {
        if (note.order[i] == left_out)
            continue;
        append(&text, text.bytes[0] ? "\n" : "");
        append(&text, blocks[note.order[i]]);
    }
    return text;
}

Test(merge_moves, if_both_move_blocks_of_a_plain_text_one_empty_line_stays_between_them)
{
    static const char *const leads[] = {"- ", "- ", "- ", ""};
    for (struct property p = property_start("gaps", 1500); property_next(&p);) {
        char blocks[BLOCKS][32];
        for (unsigned i = 0; i < BLOCKS; i++) {
            const char *lead = leads[random_below(&p.random, 4)];
            snprintf(blocks[i], sizeof(blocks[i]), "%sfirst%u\n%slast%u\n", lead, i, lead, i);
        }
        unsigned left_out = p.seed & 1 ? BLOCKS : (unsigned)random_below(&p.random, BLOCKS);
        struct markdown texts[3];
        for (size_t i = 0; i < 3; i++)
            texts[i] = with_moved_blocks(blocks, &p.random, i, i == 1 ? left_out : BLOCKS);
        struct outcome came = merged(&p, texts, false, 1 + (p.seed >> 1 & 1));
        const char *text = came.text.bytes;
        CHECK(&p, text[0] != '\n' && !strstr(text, "\n\n\n"), "%s", text);
        for (const char *at = text; (at = strstr(at, "last")); at++)
            CHECK(&p, !strcmp(at + 5, "\n") || (!strncmp(at + 5, "\n\n", 2) && at[7]), "%s", text);
    }
}

Test(merge_moves, a_new_empty_line_stays_between_lines_that_a_mover_has_edited)
{
    static const struct markdown texts[] = {
        {KEYS YARD "Lock the front door.\nFeed the old cat.\n"},
        {KEYS YARD "Lock the front door.\n\nFeed the old cat.\n"},
        {YARD KEYS "Lock the back door.\nFeed the new cat.\n"},
        {YARD KEYS "Lock the back door.\n\nFeed the new cat.\n"}};
    struct property p = property_start("new gap", 1);
    for (size_t first = 1; first <= 2; first++) {
        struct outcome came = merged(&p, texts, false, first);
        cr_assert_str_eq(came.text.bytes, texts[3].bytes);
    }
}

// ----------------------------------------------------------------------------- retries and authors

Test(merge_moves, two_nodes_that_merge_the_same_texts_carry_the_words_once)
{
    static struct markdown texts[4];
    for (struct property p = property_start("retries", 150); property_next(&p);) {
        bool is_rich = p.seed & 1;
        bool is_crosswise = p.seed & 2;
        random_scene(texts, &p.random, random_permille(&p.random, 500));
        struct weft_doc *base = created(&p, &texts[0], is_rich);
        struct weft_doc *sent[] = {sent_by(&p, base, ADA, &texts[1], is_rich),
                                   sent_by(&p, base, BEN, &texts[2], is_rich)};
        struct weft_doc *nodes[2];
        for (size_t i = 0; i < 2; i++) {
            size_t first = (p.seed >> 2 ^ (is_crosswise & i)) & 1;
            nodes[i] = copy_for(&p, sent[first], 50 + i);
            if (i == 1) // somebody types at the second node meanwhile
                CHECK_OK(&p, weft_doc_insert(nodes[i], WEFT_UTF8, is_rich ? 5 : 6,
                                             (const uint8_t *)" B", 2));
            merge(&p, nodes[i], base, sent[!first], CORRECTOR + i, true);
        }
        replica_pull(&p, nodes[0], nodes[1]);
        struct markdown came = read_back(&p, nodes[0]);
        if (strcmp(came.bytes + strlen("# Plan B"), texts[3].bytes + strlen("# Plan")) != 0)
            fprintf(stderr, "--- one\n%s--- other\n%s--- wanted\n%s--- came\n%s", texts[1].bytes,
                    texts[2].bytes, texts[3].bytes, came.bytes);
        CHECK(&p, !strcmp(came.bytes + strlen("# Plan B"), texts[3].bytes + strlen("# Plan")),
              "see above");
        for (size_t i = 0; i < 2; i++) {
            weft_doc_destroy(nodes[i]);
            weft_doc_destroy(sent[i]);
        }
        weft_doc_destroy(base);
    }
}

static struct weft_id element_of(const struct property *p, const struct weft_doc *doc,
                                 const char *word)
{
    struct weft_id id;
    struct weft_buffer text = document_text(p, doc);
    const uint8_t *found = memmem(text.data, text.size, word, strlen(word));
    CHECK(p, found, "%s", word);
    CHECK_OK(p, weft_doc_id_at(&id, doc, WEFT_UTF8, (uint64_t)(found - text.data)));
    weft_buffer_finish(&text);
    return id;
}

Test(merge_moves, carried_words_keep_their_writers_name_and_text_that_stays_its_elements)
{
    static const struct markdown texts[] = {
        {KEYS YARD END},
        {"## Keys\n\nYou must not share the key with guests.\n\n" YARD "Checked in May by Eve.\n"},
        {YARD KEYS END}};
    struct property p = property_start("authors", 1);
    for (unsigned variant = 0; variant < 4; variant++) {
        struct weft_doc *base = created(&p, &texts[0], variant & 1);
        struct weft_doc *doc = sent_by(&p, base, ADA, &texts[1], variant & 1);
        struct weft_doc *sent = sent_by(&p, base, BEN, &texts[2], variant & 1);
        struct weft_id stays[] = {element_of(&p, doc, "Vans"), element_of(&p, doc, "Eve")};
        CHECK_OK(&p, weft_doc_set_author(doc, ADA, (const uint8_t *)"Ada", 3));
        struct weft_mark since = weft_doc_mark(doc);
        merge(&p, doc, base, sent, CORRECTOR, false);
        struct weft_sender ben = {{1}, (const uint8_t *)"Ben", 3, .recorder.agent = 900};
        if (variant & 2)
            CHECK_OK(&p, weft_doc_record_sender(&(struct weft_recorded){0}, doc, since, &ben));

        struct weft_author author;
        char name[WEFT_AUTHOR_BYTES_MAX + 1] = "";
        CHECK_OK(&p, weft_doc_find_author(&author, doc, element_of(&p, doc, "guests")));
        weft_author_format((uint8_t *)name, &author);
        cr_expect_str_eq(name, variant & 2 ? "Ada, passed on by Ben" : "Ada");
        struct weft_id found[] = {element_of(&p, doc, "Vans"), element_of(&p, doc, "Eve")};
        cr_expect_arr_eq(found, stays, sizeof(found));
        weft_doc_destroy(sent);
        weft_doc_destroy(doc);
        weft_doc_destroy(base);
    }
}

static bool find_nothing(int32_t *out, void *context, size_t text, int32_t at)
{
    (void)context, (void)text;
    *out = at;
    return false;
}

Test(merge_moves, running_out_of_memory_is_an_error_and_leaks_nothing)
{
    static const struct markdown texts[MERGE_TEXTS] = {
        [MERGE_BASE] = {KEYS YARD HEAD "| Mon | ![](a) |\n"},
        [MERGE_LOCAL] = {"## Keys\n\nYou must [share](b) the key.\n\n" YARD HEAD
                         "| Mon | ![](a) |\n\nNew\n"},
        [MERGE_REMOTE] = {YARD KEYS HEAD "| Mon | ![](a) |\n\nNew\n"}};
    struct property p = property_start("memory", 1);
    struct weft_rich_tree *trees[MERGE_TEXTS];
    for (size_t i = 0; i < MERGE_TEXTS; i++) {
        struct weft_doc *doc = created(&p, &texts[i], true);
        trees[i] = rich_document_tree(&p, doc);
        weft_doc_destroy(doc);
    }
    enum weft_status status = WEFT_NO_MEMORY;
    for (uint64_t call = 0; status != WEFT_OK; call++) {
        struct test_allocator counter = test_allocator_make();
        struct weft_allocator allocator = test_allocator_use(&counter);
        struct merge_versions versions = {.find = find_nothing};
        struct weft_rich_tree *tree = NULL;
        struct weft_buffer twins;
        struct merge result;
        counter.fail_from = call;
        counter.fail_count = 1;
        for (size_t i = 0; i < MERGE_TEXTS; i++)
            versions.of[i].tree = i == MERGE_RESULT ? NULL : trees[i];
        weft_buffer_init(&twins, &allocator);
        merge_init(&result, &allocator);
        status = weft_rich_tree_create(&tree, &allocator);
        status = status ? status : merge_tree(tree, &result, &twins, &versions);
        cr_assert(status == WEFT_NO_MEMORY || (status == WEFT_OK && result.has_moves));
        merge_finish(&result);
        weft_buffer_finish(&twins);
        weft_rich_tree_destroy(tree);
        cr_assert_eq(counter.used, 0);
    }
    for (size_t i = 0; i < MERGE_TEXTS; i++)
        weft_rich_tree_destroy(trees[i]);
}
