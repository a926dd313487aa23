// SPDX-License-Identifier: MIT
// The laws of merging whole texts into rich documents, on random documents with marks, lists,
// quotes, code and tables. Each law is checked in both orders of the agents, contested or not:
//
//   beside   somebody else has edited another block: both changes are there
//   twice    the same text is sent again from the same base: nothing changes
//   both     somebody else has made the same change, and edited another block: nothing changes
//
// If that other block is directly beside a change, the last law holds as far as it does for text,
// or a conflict is reported. Further laws are for images, mentions and links that look alike.
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "doc/doc_impl.h"
#include "rich/formats/format.h"
#include "rich/merge/merge.h"
#include "rich/merge/merge_doc.h"
#include "rich/rich_tree.h"
#include "rich/rich_values.h"
#include "tests/property/senders.h"
#include "tests/support/documents.h"
#include "tests/support/rich.h"

enum { LINES_MAX = 40, WORDS_MAX = 12, CORRECTOR = 500, VARIANTS = 4 };

// ---------------------------------------------------------------------------------- random content

enum kind { PARAGRAPH, HEADING, BULLET, NESTED, NUMBERED, QUOTE, CODE, ROW, KINDS };
enum mark { NO_MARK, BOLD, ITALIC, LINK, BREAK, MARKS };

struct word {
    unsigned number; // each word occurs once
    enum mark mark;
};

struct line {
    enum kind kind;
    bool is_other; // the other edit changes it, and nothing else does
    size_t count;
    struct word words[WORDS_MAX];
};

struct content {
    struct line lines[LINES_MAX];
    size_t count;
    size_t columns; // of all tables
    unsigned next_word;
};

static struct word new_word(struct random *random, struct content *content)
{
    enum mark mark =
        random_permille(random, 350) ? (enum mark)random_below(random, MARKS) : NO_MARK;
    return (struct word){content->next_word++, mark};
}

static void insert_line(struct content *content, size_t at, struct line line)
{
    struct line *lines = content->lines;
    memmove(&lines[at + 1], &lines[at], (content->count++ - at) * sizeof(line));
    lines[at] = line;
}

static struct line remove_line(struct content *content, size_t at)
{
    struct line line = content->lines[at];
    memmove(&content->lines[at], &content->lines[at + 1], (--content->count - at) * sizeof(line));
    return line;
}

static void insert_lines(struct random *random, struct content *content, size_t at, enum kind kind)
{
    for (uint64_t left = random_between(random, 1, 3); left > 0; left--) {
        struct line line = {kind, .count = random_between(random, 1, 5)};
        for (size_t i = 0; i < line.count; i++)
            line.words[i] = new_word(random, content);
        insert_line(content, at, line);
    }
}

static struct content random_content(struct random *random)
{
    struct content content = {.columns = random_between(random, 1, 3), .next_word = 1};
    for (uint64_t left = random_between(random, 1, 4); left > 0; left--)
        insert_lines(random, &content, 0, (enum kind)random_below(random, KINDS));
    insert_line(&content, random_below(random, content.count + 1),
                (struct line){PARAGRAPH, .is_other = true});
    return content;
}

static void change_words(struct random *random, struct content *content, struct line *line)
{
    size_t at = random_below(random, line->count);
    struct word *word = &line->words[at];
    switch (random_below(random, 4)) {
    case 0:
        word->mark = (enum mark)random_below(random, MARKS);
        break;
    case 1:
        memmove(word + 1, word, (line->count++ - at) * sizeof(*word));
        word[random_below(random, 2)] = new_word(random, content);
        break;
    case 2:
        if (line->count > 1)
            memmove(word, word + 1, (--line->count - at) * sizeof(*word));
        break;
    default:
        for (uint64_t left = random_between(random, 1, 3); left > 0 && at++ < line->count; left--)
            (word++)->number = content->next_word++;
    }
}

static struct content changed(struct random *random, struct content content)
{
    for (uint64_t left = random_between(random, 1, 3); left > 0; left--) {
        size_t at = random_below(random, content.count);
        struct line *line = &content.lines[at];
        enum kind kind = (enum kind)random_below(random, KINDS);
        uint64_t choice = line->is_other ? 0 : random_below(random, 10);
        if (choice == 0) {
            insert_lines(random, &content, at + random_below(random, 2), kind);
        } else if (choice == 1) {
            insert_lines(random, &content, at + random_below(random, 2), line->kind);
        } else if (choice == 2) {
            remove_line(&content, at);
        } else if (choice == 3) {
            struct line moved = remove_line(&content, at);
            for (uint64_t steps = random_between(random, 1, 3);
                 steps > 0 && at < content.count && !content.lines[at].is_other; steps--)
                at++;
            insert_line(&content, at, moved);
        } else if (choice == 4) {
            for (enum kind old = line->kind;
                 at++ < content.count && line->kind == old && !line->is_other; line++)
                line->kind = kind;
        } else if (choice == 5 && line->kind == ROW) {
            content.columns = random_between(random, 1, 3);
        } else {
            change_words(random, &content, line);
        }
    }
    return content;
}

/// Words differ in their letters, and share some by chance, as real ones do.
static void write_word(struct markdown *text, struct word word)
{
    static const char *const around[MARKS][2] = {
        {"", ""}, {"**", "**"}, {"*", "*"}, {"[", "](https://example.org)"}, {"", ""}};
    struct random random = random_seeded(word.number);
    char letters[16] = {0};
    size_t size = random_between(&random, 1, 5);
    for (size_t i = 0; i < size; i++)
        letters[i] = "etaoinsr"[random_below(&random, 8)];
    letters[size] = (char)('a' + word.number % 26);
    letters[size + 1] = (char)('a' + word.number / 26 % 26);
    append(text, around[word.mark][0]);
    append(text, letters);
    append(text, around[word.mark][1]);
}

static void write_words(struct markdown *text, const struct line *line, size_t columns)
{
    for (size_t i = 0; i < line->count; i++) {
        struct word word = line->words[i];
        if (i > 0 && line->kind == ROW && i < columns)
            append(text, " | ");
        else if (i > 0)
            append(text, word.mark == BREAK && line->kind == PARAGRAPH ? "\n"
                         : word.mark == BREAK && line->kind == QUOTE   ? "\n> "
                                                                       : " ");
        write_word(text, (struct word){word.number, line->kind == CODE ? NO_MARK : word.mark});
    }
}

/// @param other The text of the line that the other edit changes.
static struct markdown markdown_of(const struct content *content, const char *other)
{
    static const char *const starts[KINDS] = {"", "## ", "- ", "  - ", "1. ", "> ", "", "| "};
    struct markdown text = {""};
    enum kind last = KINDS;
    for (const struct line *line = content->lines; line < content->lines + content->count; line++) {
        bool is_nested = line->kind == NESTED && (last == BULLET || last == NESTED);
        enum kind kind = line->kind == NESTED && !is_nested ? BULLET : line->kind;
        bool continues = is_nested || (kind == last && kind > HEADING);
        append(&text, last == CODE && !continues ? "```\n" : "");
        append(&text, !continues ? "\n" : kind == QUOTE ? ">\n" : "");
        append(&text, kind == CODE && !continues ? "```\n" : starts[kind]);
        append(&text, line->is_other ? other : "");
        write_words(&text, line, content->columns);
        for (size_t i = line->count; kind == ROW && i < content->columns; i++)
            append(&text, " |");
        append(&text, kind == ROW ? " |\n" : "\n");
        for (size_t i = 0; kind == ROW && !continues && i < content->columns; i++)
            append(&text, i + 1 < content->columns ? "| - " : "| - |\n");
        last = kind == NESTED ? BULLET : kind;
    }
    append(&text, last == CODE ? "```\n" : "");
    return text;
}

/// Changes the last letter of most words.
static struct markdown misspelled(struct random *random, struct markdown text)
{
    for (char *at = text.bytes; *at != '\0'; at++)
        if (*at >= 'a' && *at <= 'z' && strchr(" *]\n", at[1]) && random_permille(random, 600))
            *at = 'Z';
    return text;
}

// ---------------------------------------------------------------------------------- what nodes do

/// Like edited(), but the agent puts only the plain text of that Markdown.
static struct weft_doc *edited_as_text(const struct property *p, const struct weft_doc *base,
                                       uint64_t agent, const struct markdown *text)
{
    struct weft_doc *source = edited(p, base, 1, text);
    struct weft_buffer plain = document_text(p, source);
    struct weft_doc *copy = copy_for(p, base, agent);
    CHECK_OK(p, merge_doc_replace_text(copy, span_of_buffer(&plain)));
    struct weft_buffer result = document_text(p, copy);
    CHECK(p, span_equal(span_of_buffer(&result), span_of_buffer(&plain)), "%s", text->bytes);
    weft_buffer_finish(&result);
    weft_buffer_finish(&plain);
    weft_doc_destroy(source);
    return copy;
}

// ------------------------------------------------------------------------------------------ rounds

/// A document, a change of it, and another edit.
struct round {
    struct property *p;
    struct content before, after;
    bool is_apart;     // unchanged paragraphs are around the other edit
    const char *stays; // the line of the other edit, without it
    struct markdown base, sent, other, both;
    struct weft_doc *doc; // with `base`
    uint64_t first_agent, second_agent;
    bool is_contested;
};

static void check_law(const char *name, void (*law)(const struct round *round))
{
    static const char *const lines[][2] = {
        {"This is OLD", "This is NEW"},
        {"Above\n\nThis is OLD\n\nBelow", "Above\n\nThis is NEW\n\nBelow"}};
    static struct round round;
    for (struct property p = property_start(name, 200); property_next(&p);) {
        round = (struct round){&p, random_content(&p.random), .first_agent = 2};
        round.after = changed(&p.random, round.before);
        round.is_apart = random_permille(&p.random, 500);
        round.stays = lines[round.is_apart][0];
        round.base = markdown_of(&round.before, round.stays);
        round.sent = markdown_of(&round.after, round.stays);
        round.other = markdown_of(&round.before, lines[round.is_apart][1]);
        round.both = markdown_of(&round.after, lines[round.is_apart][1]);
        CHECK_OK(&p, weft_doc_create(&round.doc, NULL));
        CHECK_OK(&p, weft_doc_set_agent(round.doc, 100));
        put_markdown(&p, round.doc, &round.base);
        for (unsigned variant = 0; variant < VARIANTS; variant++) {
            round.second_agent = variant & 1 ? 1 : 3;
            round.is_contested = variant & 2;
            law(&round);
        }
        weft_doc_destroy(round.doc);
    }
}

static uint32_t merge_sent(const struct round *round, struct weft_doc *doc, struct weft_doc *sent)
{
    uint32_t conflicts = merge(round->p, doc, round->doc, sent, CORRECTOR, round->is_contested);
    weft_doc_destroy(sent);
    return conflicts;
}

/// Checks that a document is what one PUT of `wanted` makes of the base, and destroys it.
static void check_content(const struct round *round, struct weft_doc *doc,
                          const struct markdown *wanted)
{
    struct weft_doc *model = edited(round->p, round->doc, 1, wanted);
    struct weft_buffer json[] = {rich_document_json(round->p, doc),
                                 rich_document_json(round->p, model)};
    bool is_equal = span_equal(span_of_buffer(&json[0]), span_of_buffer(&json[1]));
    if (!is_equal)
        fprintf(stderr, "--- base\n%s--- wanted\n%s--- merged\n%s\n", round->base.bytes,
                wanted->bytes, (const char *)json[0].data);
    CHECK(round->p, is_equal, "agent %d, contested %d; see above", (int)round->second_agent,
          round->is_contested);
    weft_buffer_finish(&json[0]);
    weft_buffer_finish(&json[1]);
    weft_doc_destroy(model);
    weft_doc_destroy(doc);
}

/// Returns whether the plain texts of the base and two documents merge to one of the two.
static bool texts_merge(const struct round *round, struct weft_doc *a, struct weft_doc *b)
{
    struct weft_buffer texts[] = {document_text(round->p, round->doc), document_text(round->p, a),
                                  document_text(round->p, b)};
    struct merge_input input = {span_of_buffer(&texts[0]),
                                {span_of_buffer(&texts[1]), span_of_buffer(&texts[2])},
                                .is_rich = true};
    struct merge result;
    merge_init(&result, NULL);
    CHECK_OK(round->p, merge_texts(&result, &input));
    struct span text = span_of_buffer(&result.text);
    bool merges = result.conflicts == 0 &&
                  (span_equal(text, input.texts[0]) || span_equal(text, input.texts[1]));
    merge_finish(&result);
    for (size_t i = 0; i < 3; i++)
        weft_buffer_finish(&texts[i]);
    return merges;
}

/// Sends two texts from the round's base. The result must be `wanted`, without a conflict.
/// @param may_touch Whether that is required only if the plain texts merge.
static void check_sent(const struct round *round, const struct markdown *first,
                       const struct markdown *second, const struct markdown *wanted, bool may_touch)
{
    struct weft_doc *doc = edited(round->p, round->doc, round->first_agent, first);
    struct weft_doc *sent = edited(round->p, round->doc, round->second_agent, second);
    bool holds = !may_touch || texts_merge(round, sent, doc);
    uint32_t conflicts = merge_sent(round, doc, sent);
    CHECK(round->p, conflicts == 0 || may_touch, "%s", second->bytes);
    if (holds && conflicts == 0)
        check_content(round, doc, wanted);
    else
        weft_doc_destroy(doc);
}

// -------------------------------------------------------------------------------------------- laws

static void beside(const struct round *round)
{
    check_sent(round, &round->other, &round->sent, &round->both, false);
}

Test(merge_rich, a_change_beside_another_edit_keeps_both)
{
    check_law("beside", beside);
}

static void twice(const struct round *round)
{
    check_sent(round, &round->sent, &round->sent, &round->sent, false);
}

Test(merge_rich, a_text_that_is_sent_twice_changes_nothing)
{
    check_law("twice", twice);
}

Test(merge_rich, columns_without_headers_that_are_sent_twice_are_there_once)
{
    static const struct markdown examples[][2] = {
        {{"| |\n|-|\n| cloud |\n"}, {"| | | |\n|-|-|-|\n| | cloud | |\n"}},
        {{"| plum | | green |\n|-|-|-|\n| bread | stone | maple |\n| tiger | | cloud |\n"},
         {"| plum | | | | |\n|-|-|-|-|-|\n| bread | | stone | maple | green |\n| tiger | | | cloud "
          "| |\n"}},
    };
    struct property p = property_start("examples", 1);
    for (size_t i = 0; i < VARIANTS * sizeof(examples) / sizeof(examples[0]); i++) {
        struct round round = {&p,
                              .base = examples[i / VARIANTS][0],
                              .sent = examples[i / VARIANTS][1],
                              .first_agent = 2,
                              .second_agent = i & 1 ? 1 : 3,
                              .is_contested = i & 2};
        CHECK_OK(&p, weft_doc_create(&round.doc, nullptr));
        CHECK_OK(&p, weft_doc_set_agent(round.doc, 100));
        put_markdown(&p, round.doc, &round.base);
        twice(&round);
        weft_doc_destroy(round.doc);
    }
}

static void both(const struct round *round)
{
    check_sent(round, &round->both, &round->sent, &round->both, !round->is_apart);
    check_sent(round, &round->sent, &round->both, &round->both, !round->is_apart);
}

Test(merge_rich, a_change_that_both_have_made_is_there_once_whoever_has_made_another)
{
    check_law("both", both);
}

/// Merges a change that a document has already, and checks that nothing changes. Destroys both.
static void check_comments(const struct round *round, struct weft_doc *doc, struct weft_doc *sent)
{
    struct property *p = round->p;
    struct weft_rich_value body = rich_json_value("body", "\"Why?\"");
    uint64_t length = weft_doc_length(doc, WEFT_SCALARS);
    for (uint64_t at = 0; at < length; at += random_between(&p->random, 1, 5))
        CHECK_OK(p, weft_rich_add_comment(&(struct weft_id){0}, doc, WEFT_SCALARS, at, 1,
                                          (struct weft_rich_values){&body, 1}));
    struct weft_buffer before[] = {rich_document_json(p, doc), rich_document_comments(p, doc)};
    merge_sent(round, doc, sent);
    rich_check_same(p, rich_document_json(p, doc), &before[0], "content");
    rich_check_same(p, rich_document_comments(p, doc), &before[1], "comments");
    weft_buffer_finish(&before[0]);
    weft_buffer_finish(&before[1]);
    weft_doc_destroy(doc);
}

static void comments_stay(const struct round *round)
{
    struct property *p = round->p;
    if (round->is_contested) // the newer copy stays then
        return;
    check_comments(round, edited(p, round->doc, round->first_agent, &round->sent),
                   edited(p, round->doc, round->second_agent, &round->sent));
    // Markdown keeps the letters that stay, and plain text replaces whole words.
    struct markdown text = misspelled(&p->random, round->base);
    check_comments(round, edited(p, round->doc, round->first_agent, &text),
                   edited_as_text(p, round->doc, round->second_agent, &text));
}

Test(merge_rich, a_change_that_is_dropped_leaves_the_comments_where_they_were)
{
    check_law("comments stay", comments_stay);
}

static void streams_on(const struct round *round)
{
    struct property *p = round->p;
    struct content content = round->before;
    struct weft_doc *doc = copy_for(p, round->doc, 1000);
    struct weft_doc *base = copy_for(p, round->doc, 1000);
    struct markdown text;
    for (unsigned step = 0; step < 3; step++) {
        enum kind last = content.lines[content.count - 1].kind;
        insert_lines(&p->random, &content, content.count,
                     random_permille(&p->random, 700) ? last
                                                      : (enum kind)random_below(&p->random, KINDS));
        text = markdown_of(&content, round->stays);
        struct weft_doc *sent = edited(p, base, round->second_agent, &text);
        if (step == 0) { // the answer to the first try was lost
            weft_doc_destroy(doc);
            doc = edited(p, base, round->first_agent, &text);
        }
        CHECK(p, merge(p, doc, base, sent, CORRECTOR, round->is_contested) == 0, "%s", text.bytes);
        weft_doc_destroy(base);
        base = sent;
    }
    weft_doc_destroy(base);
    check_content(round, doc, &text);
}

Test(merge_rich, a_stream_goes_on_from_a_text_that_was_sent_twice)
{
    check_law("streams on", streams_on);
}

static void crosswise(const struct round *round)
{
    struct property *p = round->p;
    if (!round->is_contested)
        return;
    struct weft_doc *sent[] = {edited(p, round->doc, round->first_agent, &round->sent),
                               edited(p, round->doc, round->second_agent, &round->both)};
    struct weft_doc *nodes[] = {copy_for(p, sent[0], 1), copy_for(p, sent[1], 1)};
    for (size_t i = 0; i < 2; i++)
        merge(p, nodes[i], round->doc, sent[!i], CORRECTOR + i, true);
    replica_pull(p, nodes[0], nodes[1]);

    // The nodes may disagree about a space or a line break, but no letter is lost.
    struct weft_buffer texts[] = {document_text(p, sent[1]), document_text(p, nodes[0])};
    size_t found = 0;
    for (size_t i = 0; i < texts[1].size && found < texts[0].size;)
        found += texts[0].data[found] <= ' ' || texts[1].data[i++] == texts[0].data[found];
    CHECK(p, found == texts[0].size, "%s%.*s", round->both.bytes, (int)texts[1].size,
          (const char *)texts[1].data);
    for (size_t i = 0; i < 2; i++) {
        weft_buffer_finish(&texts[i]);
        weft_doc_destroy(nodes[i]);
        weft_doc_destroy(sent[i]);
    }
}

Test(merge_rich, two_nodes_that_get_the_same_change_in_different_orders_lose_none_of_it)
{
    check_law("crosswise", crosswise);
}

Test(merge_rich, different_changes_of_neighbours_keep_each_block_in_its_box_and_place)
{
    static const struct markdown examples[][4] = {
        // the base, two changes, and the result
        {{"> a\n\nx\n"}, {"- a\n\nx y\n"}, {"> a\n>\n> b\n\nx y\n"}, {"- a\n\n> b\n\nx y\n"}},
        {{"> a\n"}, {"- a\n"}, {"> a\n>\n> b\n"}, {"- a\n\n> b\n"}},
        {{"a\n\nb\n\nc\n\nd\n"}, {"a\n\nx\n\nd\n"}, {"a\n\nc\n\nd\n"}, {"a\n\nx\n\nd\n"}},
        {{"- toad\n- green\n"}, {"- green\n- toad\n"}, {"- toad\n"}, {"- toad\n"}},
        // Both remove a word, and the space that stays gets no marks.
        {{"This is OLD\n\n> *is* **oega** *rna*\n"},
         {"This is OLD\n\n> *is* *rna*\n"},
         {"This is NEW\n\n> *is* *rna*\n"},
         {"This is NEW\n\n> *is* *rna*\n"}},
        // Each side deletes another of the first two line breaks.
        {{"airba\n\nThis is OLD\n"},
         {"This is OLD\n\n1. oega aseetha ssrntia\n1. isea ifa\n1. aca staada\n"},
         {"This is NEW\n\n1. oega aseetha ssrntia\n1. isea ifa\n1. aca staada\n"},
         {"This is NEW\n\n1. oega aseetha ssrntia\n1. isea ifa\n1. aca staada\n"}},
        // Both add a link before one to the same address.
        {{"OLD\n\n1. [a](x) [b](x) c\n"},
         {"NEW\n\n1. [new](x) [a](x) [b](x) c\n"},
         {"OLD\n\n1. [new](x) [a](x) [b](x) c\n"},
         {"NEW\n\n1. [new](x) [a](x) [b](x) c\n"}},
        // Punctuation goes with its block, wherever that is.
        {{"Keep the key.\n\nLock up\n"},
         {"Lock up\n"},
         {"Keep the key!\n\nLock up\n"},
         {"Lock up\n"}},
        {{"Go\n\nKeep the key.\n\nLock up\n"},
         {"Go\n\nLock up\n"},
         {"Go\n\nKeep the key!\n\nLock up\n"},
         {"Go\n\nLock up\n"}},
        {{"- Go\n- Keep it\n"}, {"- Go\n"}, {"- Go\n- Keep it!\n"}, {"- Go\n"}},
    };
    struct property p = property_start("examples", 1);
    for (size_t i = 0; i < 2 * sizeof(examples) / sizeof(examples[0]); i++) {
        const struct markdown *texts = examples[i / 2];
        struct round round = {&p, .base = texts[0]};
        CHECK_OK(&p, weft_doc_create(&round.doc, NULL));
        CHECK_OK(&p, weft_doc_set_agent(round.doc, 100));
        put_markdown(&p, round.doc, &round.base);
        struct weft_doc *doc = edited(&p, round.doc, 2, &texts[1]);
        merge_sent(&round, doc, edited(&p, round.doc, i % 2 ? 1 : 3, &texts[2]));
        check_content(&round, doc, &texts[3]);
        weft_doc_destroy(round.doc);
    }
}

Test(merge_rich, words_added_to_a_removed_first_block_stay_in_it_and_are_a_conflict)
{
    static const struct markdown texts[] = {{"# Trip\n\nGo early.\n"},
                                            {"# Trip to Rome\n\nGo early.\n"},
                                            {"Go early.\n"},
                                            {"# &#32;to Rome\n\nGo early.\n"}};
    struct property p = property_start("examples", 1);
    for (size_t first = 1; first <= 2; first++) {
        struct round round = {&p, .base = texts[0]};
        CHECK_OK(&p, weft_doc_create(&round.doc, nullptr));
        CHECK_OK(&p, weft_doc_set_agent(round.doc, 100));
        put_markdown(&p, round.doc, &round.base);
        struct weft_doc *doc = edited(&p, round.doc, 2, &texts[first]);
        uint32_t conflicts = merge_sent(&round, doc, edited(&p, round.doc, 3, &texts[3 - first]));
        CHECK(&p, conflicts > 0, "side %zu", first);
        check_content(&round, doc, &texts[3]);
        weft_doc_destroy(round.doc);
    }
}

// -------------------------------------------------------------------------- things that look alike

enum { ITEMS = 9, NEW_ITEM = 50 };

/// How a run of items is written. Each has a number in its address, and nothing else of its own.
static const struct layout {
    const char *before, *after; // the number
    const char *between;
} layouts[] = {
    {"![](", ".png)", "\n\n"},
    {"- ![](", ".png)", "\n"},
    {"![](", ".png) A photo of ours", "\n\n"},
    {"![](", ".png)\n\nA repeated line", "\n\n"},
    {"![](", ".png)\n\n![](rule.png)", "\n\n"},
    {"- [Download](", ".pdf)", "\n"},
    {"- <span data-weft='{\"mention\":{\"id\":\"", "\"}}'></span>", "\n"},
    {"![](", ".png)", "\n"},
    {"![](", ".png)", ""},
    {"[![](badge.png)](", ".html)", " "},
    {"[Download the report](", ".pdf)", ", "},
};

/// What becomes of the item at each place.
enum fate { STAYS, REMOVED, REPLACED, FOLLOWED, FATES };

static void append_item(struct markdown *text, const struct layout *layout, unsigned number)
{
    char item[128];
    snprintf(item, sizeof(item), "%s%s%u%s",
             strlen(text->bytes) > strlen("# Title\n\n") ? layout->between : "", layout->before,
             number, layout->after);
    append(text, item);
}

/// @param places A bit for each item whose fate counts.
static struct markdown run_of(const struct layout *layout, const enum fate *fates, unsigned places)
{
    struct markdown text = {"# Title\n\n"};
    for (unsigned i = 0; i < ITEMS; i++) {
        enum fate fate = places >> i & 1 ? fates[i] : STAYS;
        if (fate == STAYS || fate == FOLLOWED)
            append_item(&text, layout, i);
        if (fate == REPLACED || fate == FOLLOWED)
            append_item(&text, layout, NEW_ITEM + i);
    }
    append(&text, "\n\nThe end.\n");
    return text;
}

static struct round round_from(struct property *p, struct markdown base)
{
    struct round round = {p, .base = base, .first_agent = 2,
                          .second_agent = random_permille(&p->random, 500) ? 1 : 3};
    CHECK_OK(p, weft_doc_create(&round.doc, NULL));
    CHECK_OK(p, weft_doc_set_agent(round.doc, 100));
    put_markdown(p, round.doc, &round.base);
    return round;
}

Test(merge_rich, changes_at_different_places_of_a_run_of_images_mentions_or_links_all_count)
{
    for (struct property p = property_start("runs", 600); property_next(&p);) {
        const struct layout *layout =
            &layouts[random_below(&p.random, sizeof(layouts) / sizeof(*layouts))];
        enum fate fates[ITEMS];
        for (size_t i = 0; i < ITEMS; i++)
            fates[i] = (enum fate)random_between(&p.random, REMOVED, FATES - 1);
        unsigned first = (unsigned)random_below(&p.random, ITEMS);
        unsigned second = (first + (unsigned)random_between(&p.random, 2, ITEMS - 2)) % ITEMS;
        struct round round = round_from(&p, run_of(layout, fates, 0));
        struct markdown texts[] = {run_of(layout, fates, 1U << first),
                                   run_of(layout, fates, 1U << second),
                                   run_of(layout, fates, 1U << first | 1U << second)};
        struct weft_doc *doc = edited(&p, round.doc, round.first_agent, &texts[0]);
        merge_sent(&round, doc, edited(&p, round.doc, round.second_agent, &texts[1]));
        check_content(&round, doc, &texts[2]);
        weft_doc_destroy(round.doc);
    }
}

/// An image in a document.
struct image {
    struct weft_id id;
    uint64_t index; // in bytes
    char width[16];
};

/// Returns the image with a number in its address; its index is 0 if there is none.
static struct image find_image(const struct property *p, const struct weft_doc *doc,
                               unsigned number)
{
    struct weft_rich_tree *tree = rich_document_tree(p, doc);
    struct image image = {0};
    char src[16];
    snprintf(src, sizeof(src), "\"%u.png\"", number);
    for (uint32_t i = 0; i < rich_tree_count(tree); i++) {
        const struct rich_tree_node *node = rich_tree_at(tree, i);
        const struct weft_rich_value *value = weft_rich_values_find(node->values, "src");
        if (!value || !span_is(rich_values_json(value), src))
            continue;
        image.index = node->start;
        CHECK_OK(p, weft_doc_id_at(&image.id, doc, WEFT_UTF8, image.index));
        if ((value = weft_rich_values_find(node->values, "width")))
            snprintf(image.width, sizeof(image.width), "%.*s", (int)value->json_size,
                     (const char *)value->json);
    }
    weft_rich_tree_destroy(tree);
    return image;
}

/// Starts a round with a run of images, which all have different widths.
static struct round round_with_widths(struct property *p, const struct layout **layout_out)
{
    do
        *layout_out = &layouts[random_below(&p->random, sizeof(layouts) / sizeof(*layouts))];
    while (strncmp((*layout_out)->after, ".png", 4) != 0);
    struct round round = round_from(p, run_of(*layout_out, NULL, 0));
    struct weft_rich_writer *writer;
    CHECK_OK(p, weft_rich_writer_create(&writer, round.doc, WEFT_RUN_NOTES));
    for (unsigned i = 0; i < ITEMS; i++) {
        struct weft_rich_value width = rich_json_value("width", (char[]){'1', (char)('0' + i), 0});
        CHECK_OK(p, weft_rich_set(writer, find_image(p, round.doc, i).id,
                                  (struct weft_rich_values){&width, 1}));
        CHECK_OK(p, weft_rich_commit(writer));
    }
    weft_rich_writer_destroy(writer);
    return round;
}

Test(merge_rich, an_image_that_stays_or_is_replaced_in_place_keeps_its_element_and_width)
{
    for (struct property p = property_start("images stay", 200); property_next(&p);) {
        const struct layout *layout;
        struct round round = round_with_widths(&p, &layout);
        enum fate fates[ITEMS];
        for (size_t i = 0; i < ITEMS; i++)
            fates[i] = i % 3 == 0 ? (enum fate)random_below(&p.random, FATES) : STAYS;
        struct markdown text = run_of(layout, fates, ~0U);
        struct weft_doc *doc = edited(&p, round.doc, 1, &text);
        for (unsigned i = 0; i < ITEMS; i++) {
            struct image before = find_image(&p, round.doc, i);
            struct image after = find_image(&p, doc, fates[i] == REPLACED ? NEW_ITEM + i : i);
            CHECK(&p,
                  fates[i] == REMOVED ||
                      (after.id.agent == before.id.agent && after.id.seq == before.id.seq &&
                       strcmp(after.width, before.width) == 0),
                  "image %u in\n%s", i, text.bytes);
        }
        weft_doc_destroy(doc);
        weft_doc_destroy(round.doc);
    }
}

Test(merge_rich, swapped_images_keep_their_widths_and_never_take_each_others_elements)
{
    for (struct property p = property_start("images are swapped", 200); property_next(&p);) {
        const struct layout *layout;
        struct round round = round_with_widths(&p, &layout);
        unsigned a = (unsigned)random_below(&p.random, ITEMS);
        unsigned b = (unsigned)random_below(&p.random, ITEMS);
        struct markdown text = {"# Title\n\n"};
        for (unsigned i = 0; i < ITEMS; i++)
            append_item(&text, layout, i == a ? b : i == b ? a : i);
        append(&text, "\n\nThe end.\n");
        struct weft_doc *doc = edited(&p, round.doc, 1, &text);
        for (unsigned i = 0; i < ITEMS; i++) {
            struct image before = find_image(&p, round.doc, i);
            struct image after = find_image(&p, doc, i);
            bool is_own = after.id.agent != before.id.agent || after.id.seq == before.id.seq;
            CHECK(&p, is_own && strcmp(after.width, before.width) == 0, "image %u in\n%s", i,
                  text.bytes);
        }
        weft_doc_destroy(doc);
        weft_doc_destroy(round.doc);
    }
}

Test(merge_rich, removing_an_image_is_no_retry_of_removing_another_in_an_editor)
{
    static const enum fate fates[ITEMS] = {[6] = REMOVED, [7] = REMOVED, [8] = REMOVED};
    for (struct property p = property_start("two removals", 4); property_next(&p);) {
        struct round round = round_from(&p, run_of(layouts, fates, 0));
        for (unsigned i = 6; i < 8; i++) {
            struct weft_doc *doc = copy_for(&p, round.doc, round.first_agent);
            CHECK_OK(&p, weft_rich_delete(doc, WEFT_UTF8, find_image(&p, doc, i).index - 1, 4));
            struct markdown texts[] = {run_of(layouts, fates, 1U << 8),
                                       run_of(layouts, fates, 1U << 8 | 1U << i)};
            merge_sent(&round, doc, edited(&p, round.doc, round.second_agent, &texts[0]));
            check_content(&round, doc, &texts[1]);
        }
        weft_doc_destroy(round.doc);
    }
}

static size_t count_in_json(const struct property *p, const struct weft_doc *doc, const char *text)
{
    struct weft_buffer json = rich_document_json(p, doc);
    size_t count = 0;
    for (const char *at = (const char *)json.data; (at = strstr(at, text)); at++)
        count++;
    weft_buffer_finish(&json);
    return count;
}

Test(merge_rich, what_both_add_is_a_duplicate_only_if_it_has_the_same_address)
{
    static const struct markdown examples[][3] = {
        // the base, and two changes that add "/same" once, or "/one" and "/other"
        {{"- a\n"}, {"- a\n- [PDF](/one)\n"}, {"- a\n- [PDF](/other)\n"}},
        {{"See it\n"}, {"See [here](/one) it\n"}, {"See [here](/other) it\n"}},
        {{"# A\n\n![](a)\n"}, {"# B\n\n![](a)\n\n![](/one)\n"}, {"# B\n\n![](a)\n\n![](/other)\n"}},
        {{"- a\n"}, {"- a\n- [PDF](/same)\n"}, {"- a b\n- [PDF](/same)\n"}},
        {{"See it\n"}, {"See [here](/same) it\n"}, {"See [here](/same) it now\n"}},
        {{"| A |\n| - |\n| ![](a) |\n| ![](b) |\n| ![](c) |\n"},
         {"| A |\n| - |\n| ![](a) |\n| ![](/same) |\n| ![](b) |\n| ![](y) |\n"},
         {"| A |\n| - |\n| ![](x) |\n| ![](/same) |\n| ![](b) |\n| ![](c) |\n"}},
    };
    for (struct property p = property_start("duplicates", 4); property_next(&p);) {
        for (size_t i = 0; i < sizeof(examples) / sizeof(examples[0]); i++) {
            struct round round = round_from(&p, examples[i][0]);
            struct weft_doc *doc = edited(&p, round.doc, round.first_agent, &examples[i][1]);
            merge_sent(&round, doc, edited(&p, round.doc, round.second_agent, &examples[i][2]));
            bool is_same = strstr(examples[i][1].bytes, "/same");
            CHECK(&p,
                  count_in_json(&p, doc, is_same ? "/same" : "/one") == 1 &&
                      count_in_json(&p, doc, "/other") == !is_same,
                  "%s", examples[i][2].bytes);
            weft_doc_destroy(doc);
            weft_doc_destroy(round.doc);
        }
    }
}

Test(merge_rich, a_line_that_both_add_beside_a_rewritten_one_is_there_once_or_is_a_conflict)
{
    static const char *const starts[] = {"- ", "\n", "\n## "};
    for (struct property p = property_start("both add a line", 100); property_next(&p);) {
        const char *start = starts[random_below(&p.random, 3)];
        const char *before = random_permille(&p.random, 500) ? "ham" : "eggs";
        const char *after = *before == 'e' || random_permille(&p.random, 500) ? "rolls" : "bread";
        struct markdown texts[3];
        snprintf(texts[0].bytes, TEXT_BYTES, "%seggs\n%sbread\n", start, start);
        snprintf(texts[1].bytes, TEXT_BYTES, "%seggs\n%stea\n%sbread\n", start, start, start);
        snprintf(texts[2].bytes, TEXT_BYTES, "%s%s\n%stea\n%s%s\n", start, before, start, start,
                 after);
        struct round round = round_from(&p, texts[0]);
        size_t first = random_between(&p.random, 1, 2);
        struct weft_doc *doc = edited(&p, round.doc, round.first_agent, &texts[first]);
        struct weft_doc *sent = (random_permille(&p.random, 500) ? edited : edited_as_text)(
            &p, round.doc, round.second_agent, &texts[3 - first]);
        uint32_t conflicts = merge_sent(&round, doc, sent);
        CHECK(&p, count_in_json(&p, doc, "tea") == 1 + (conflicts > 0), "%s", texts[2].bytes);
        weft_doc_destroy(doc);
        weft_doc_destroy(round.doc);
    }
}

Test(merge_rich, addresses_that_shift_or_swap_drag_no_words_along)
{
    static const struct markdown examples[][4] = {
        // the base, two changes, and the result
        {{"![](1)\n\nOne\n\n![](2)\n\nTwo\n\n![](3)\n\nThree\n"},
         {"![](1)\n\nOne\n\n![](2)\n\nNew\n\n![](3)\n\nTwo\n\n![](4)\n\nThree\n"},
         {"![](1)\n\nOne\n\n![](2)\n\nTwo now\n\n![](3)\n\nThree\n"},
         {"![](1)\n\nOne\n\n![](2)\n\nNew\n\n![](3)\n\nTwo now\n\n![](4)\n\nThree\n"}},
        {{"- [ ] ![](a) milk\n- [ ] ![](b) tea\n- [ ] ![](c) eggs\n"},
         {"- [ ] ![](b) milk\n- [ ] ![](c) tea\n- [ ] ![](a) eggs\n"},
         {"- [ ] ![](a) milk\n- [x] ![](b) tea\n- [ ] ![](c) eggs\n"},
         {"- [ ] ![](b) milk\n- [x] ![](c) tea\n- [ ] ![](a) eggs\n"}},
        {{"- [Setup](#1)\n- [Usage](#2)\n- [Help](#3)\n"},
         {"- [News](#1)\n- [Setup](#2)\n- [Usage](#3)\n- [Help](#4)\n"},
         {"- [Setup](#1)\n- [Usage](#2) now\n- [Help](#3)\n"},
         {"- [News](#1)\n- [Setup](#2)\n- [Usage](#3) now\n- [Help](#4)\n"}},
    };
    for (struct property p = property_start("shifted addresses", 8); property_next(&p);) {
        for (size_t i = 0; i < sizeof(examples) / sizeof(examples[0]); i++) {
            struct round round = round_from(&p, examples[i][0]);
            size_t first = random_between(&p.random, 1, 2);
            check_sent(&round, &examples[i][first], &examples[i][3 - first], &examples[i][3],
                       false);
            weft_doc_destroy(round.doc);
        }
    }
}

/// Returns Markdown that has many equal images and links, in all kinds of blocks.
static struct markdown random_targets(struct random *random)
{
    static const char *const pieces[] = {"![](a)",
                                         "![](b)",
                                         "![](c)",
                                         "[x](a)",
                                         "[x](b)",
                                         "[ **é**x ](c)",
                                         "[![](a)](b)",
                                         "é",
                                         "word",
                                         " ",
                                         " ",
                                         "\n",
                                         "\n\n",
                                         "\n\n",
                                         "\n- ",
                                         "\\\n",
                                         "\n\n| A | B |\n| - | - |\n| ",
                                         " | ",
                                         " |\n| ",
                                         "\n\nA line that stays for a long time\n\n",
                                         "<span data-weft='{\"mention\":{\"id\":\"a\"}}'></span>"};
    struct markdown text = {"Start "};
    for (uint64_t left = random_below(random, 30); left > 0; left--)
        append(&text, pieces[random_below(random, sizeof(pieces) / sizeof(*pieces))]);
    return text;
}

Test(merge_rich, any_tree_with_images_and_links_becomes_the_document_also_after_a_merge)
{
    for (struct property p = property_start("any targets", 500); property_next(&p);) {
        struct round round = round_from(&p, random_targets(&p.random));
        struct markdown texts[] = {random_targets(&p.random), random_targets(&p.random)};
        struct weft_doc *doc = edited(&p, round.doc, round.first_agent, &texts[0]);
        merge_sent(&round, doc, edited(&p, round.doc, round.second_agent, &texts[1]));

        struct weft_rich_tree *wanted = rich_document_tree(&p, round.doc);
        CHECK_OK(&p, weft_rich_replace(doc, wanted, NULL));
        struct weft_rich_tree *found = rich_document_tree(&p, doc);
        CHECK(&p, rich_tree_equal(found, wanted), "%s", round.base.bytes);
        weft_rich_tree_destroy(found);
        weft_rich_tree_destroy(wanted);
        weft_doc_destroy(doc);
        weft_doc_destroy(round.doc);
    }
}

Test(merge_rich, a_link_whose_hash_is_zero_is_ordinary_text)
{
    struct property p = property_start("hash of zero", 1);
    struct round round = round_from(&p, (struct markdown){"So ![](a) ![](b)\n"});
    struct markdown text = {"So ![](b) ![](a) [abrsabrf](x)\n"};
    struct weft_doc *doc = edited(&p, round.doc, 1, &text);
    cr_expect_eq(count_in_json(&p, doc, "abrsabrf"), 1);
    weft_doc_destroy(doc);
    weft_doc_destroy(round.doc);
}

static bool count_move(void *context, const struct weft_rich_move *move)
{
    (void)move;
    return ++*(unsigned *)context;
}

Test(merge_rich, a_sentence_moves_even_if_its_link_changes_but_another_image_is_no_move)
{
#define OTHERS "The first long paragraph stays where it is.\n\nSo does the second one.\n\n"
    static const struct markdown examples[][2] = {
        {{OTHERS "![](a)\n"}, {"![](a)\n\n" OTHERS}},
        {{OTHERS "Read the [report](a) before Monday.\n"},
         {"Read the [report](b) before Monday.\n\n" OTHERS}},
        {{OTHERS "![](a)\n"}, {"![](b)\n\n" OTHERS}},
    };
#undef OTHERS
    struct property p = property_start("moves", 1);
    for (size_t i = 0; i < 3; i++) {
        struct round round = round_from(&p, examples[i][0]);
        struct weft_doc *doc = edited(&p, round.doc, 1, &examples[i][1]);
        unsigned moves = 0;
        CHECK_OK(&p, weft_rich_moves(doc, WEFT_UTF8, 0, weft_doc_length(doc, WEFT_UTF8), count_move,
                                     &moves));
        cr_expect_eq(moves > 0, i < 2, "%s", examples[i][1].bytes);
        weft_doc_destroy(doc);
        weft_doc_destroy(round.doc);
    }
}

Test(merge_rich, neighbouring_cells_that_get_the_same_word_keep_it_and_their_row_is_reported)
{
    static const struct markdown texts[] = {{"| Ada | Ben |\n| - | - |\n| open | none |\n"},
                                            {"| Ada | Ben |\n| - | - |\n| yes | none |\n"},
                                            {"| Ada | Ben |\n| - | - |\n| open | yes |\n"},
                                            {"| Ada | Ben |\n| - | - |\n| yes | yes |\n"}};
    for (struct property p = property_start("cells", 4); property_next(&p);) {
        struct round round = round_from(&p, texts[0]);
        struct weft_doc *doc = edited(&p, round.doc, round.first_agent, &texts[1]);
        struct weft_doc *sent = edited(&p, round.doc, round.second_agent, &texts[2]);
        CHECK(&p, merge_sent(&round, doc, sent) == 1, "nobody has written that row");
        check_content(&round, doc, &texts[3]);
        weft_doc_destroy(round.doc);
    }
}

// -------------------------------------------------------------------------------------- plain text

static void words_as_text(const struct round *round)
{
    struct property *p = round->p;
    struct markdown text = misspelled(&p->random, round->base);
    struct weft_doc *doc = edited_as_text(p, round->doc, round->first_agent, &text);
    check_content(round, copy_for(p, doc, 1), &text);
    merge_sent(round, doc, edited_as_text(p, round->doc, round->second_agent, &text));
    check_content(round, doc, &text);
}

Test(merge_rich, words_that_are_corrected_as_plain_text_keep_their_blocks_and_marks_also_twice)
{
    check_law("words as plain text", words_as_text);
}

static void any_text(const struct round *round)
{
    weft_doc_destroy(edited_as_text(round->p, round->doc, round->first_agent, &round->sent));
}

Test(merge_rich, any_plain_text_that_is_put_becomes_the_text)
{
    check_law("any plain text", any_text);
}

Test(merge_rich, plain_text_keeps_blocks_and_marks_where_it_also_adds_or_removes_lines)
{
    static const struct markdown examples[][2] = {
        {{"Note\n\n| 10 | 20 |\n| - | - |\n"}, {"| 11 | 21 |\n| - | - |\n"}},
        {{"Intro\n\n## Setpu\n\n- Frist\n"}, {"Intro\n\nNew\n\n## Setup\n\n- First\n"}},
        {{"## Setpu\n\n[contrcat](https://a.b)\n"},
         {"## Setup\n\n[contract](https://a.b)\n\nNew\n"}},
        {{"**un**believalbe H*2*Oh\n"}, {"**un**believable H*2*O\n"}},
        {{"请阅读[说明](https://a.b)和**周五**。\n"}, {"请阅读[说法](https://a.b)和**下五**。\n"}},
        {{"Say **one** [two](https://a.b) now\n"}, {"Say three other words now\n"}},
        {{"See [Ada](https://a.b) today.\n"}, {"Nothing to do.\n"}},
        {{"See $x$ and [[Pgae]]\n"}, {"See a\\*b\\*c and [[Page]]\n"}},
        {{"See **bold**$x$ now\n"}, {"See bolt\\*y now\n"}},
        {{"See [Ada](https://a.b)<kbd> now\n"}, {"See Adam\\*now\n"}},
        {{"By **Fridya** see $x$\n"}, {"By **Friday** see $y$\n"}},
        {{"By **Friday** or [here](https://a.b)\n"},
         {"By **Monday noon** or [there](https://a.b)\n"}},
    };
    struct property p = property_start("examples", 1);
    for (size_t i = 0; i < sizeof(examples) / sizeof(examples[0]); i++) {
        struct round round = {&p, .base = examples[i][0]};
        CHECK_OK(&p, weft_doc_create(&round.doc, NULL));
        CHECK_OK(&p, weft_doc_set_agent(round.doc, 100));
        put_markdown(&p, round.doc, &round.base);
        check_content(&round, edited_as_text(&p, round.doc, 1, &examples[i][1]), &examples[i][1]);
        weft_doc_destroy(round.doc);
    }
}
