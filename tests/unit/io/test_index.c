// SPDX-License-Identifier: MIT
// io/search/index.h: lists of tags, and how many of SQLite's instructions they take. How much of a
// long text is indexed, and with how much memory. Long pages of matches, and skipped words.
#include "io/search/index.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <criterion/criterion.h>

#include "base/spans.h"
#include "io/search/words.h"

static char directory[] = "/tmp/weft-index-XXXXXX";
static struct index *opened;
static uint64_t steps;
static bool is_truncated; // by the last query

static int count_step(void *context)
{
    (void)context;
    steps++;
    return 0;
}

static int watch(sqlite3 *db, char **error, const sqlite3_api_routines *api)
{
    (void)error;
    (void)api;
    sqlite3_progress_handler(db, 1, count_step, NULL);
    return SQLITE_OK;
}

static void start(void)
{
    uint64_t through;
    cr_assert_not_null(mkdtemp(directory));
    sqlite3_auto_extension((void (*)(void))watch);
    cr_assert_eq(index_open(&opened, &through, directory, (struct search_origin){0}), SQLITE_OK);
}

static void finish(void)
{
    index_close(opened);
    index_remove(directory);
    rmdir(directory);
}

TestSuite(index, .init = start, .fini = finish);

/// Adds the documents PREFIX0, PREFIX1 and so on, with the tags f0, f1 and so on in turn. A tag's
/// detail is the name of its document.
static void fill(const char *prefix, uint32_t count, uint32_t tag_count, bool trashed)
{
    for (uint32_t i = 0; i < count; i++) {
        char name[32];
        char tag[32];
        struct weft_buffer tags;
        snprintf(name, sizeof(name), "%s%u", prefix, i);
        snprintf(tag, sizeof(tag), "f%u", i % tag_count);
        weft_buffer_init(&tags, NULL);
        cr_assert(!span_push(&tags, span_of_text(tag)) && !span_push(&tags, span_of_text(name)));
        struct search_document document = {.name = span_of_text(name),
                                           .label = span_of_text(name),
                                           .tags = span_of_buffer(&tags),
                                           .changed_ms = 1,
                                           .trashed = trashed};
        cr_assert_eq(index_put(opened, &document), SQLITE_OK);
        weft_buffer_finish(&tags);
    }
    cr_assert_eq(index_commit(opened, 1), SQLITE_OK);
}

/// Returns up to three tags with their details, and sets `steps`.
static const char *list(const char *pattern_words, const char *after)
{
    static char text[256];
    struct weft_buffer patterns;
    struct weft_buffer hits;
    uint64_t next;
    int size = 0;
    weft_buffer_init(&patterns, NULL);
    weft_buffer_init(&hits, NULL);
    for (struct span rest = span_of_text(pattern_words); rest.size > 0;)
        cr_assert_eq(span_push(&patterns, span_split(&rest, ' ')), WEFT_OK);
    struct search_query query = {.tag = span_of_text("f"),
                                 .after_tag = span_of_text(after),
                                 .patterns = &patterns,
                                 .with_others = true,
                                 .limit = 3};
    steps = 0;
    cr_assert_eq(index_query(&hits, &next, &is_truncated, opened, &query), SQLITE_OK);
    for (size_t at = 0; at < hits.size;) {
        struct span item = span_next(&hits, &at);
        size += snprintf(text + size, 32, "%.*s ", (int)item.size, (const char *)item.data);
    }
    snprintf(text + size, 32, "%s", next ? "more" : "end");
    weft_buffer_finish(&patterns);
    weft_buffer_finish(&hits);
    return text;
}

Test(index, the_documents_of_others_add_no_cost_to_a_list_of_tags)
{
    fill("a", 30, 3, false);
    fill("a-trash", 5, 5, true);
    cr_expect_str_eq(list("a*", "f"), "f0 a27 f1 a28 f2 a29 end");
    uint64_t alone = steps;
    fill("b", 500, 500, false);
    fill("c", 500, 1, false); // in a folder of the same name
    cr_expect_str_eq(list("a*", "f"), "f0 a27 f1 a28 f2 a29 end");
    cr_expect_lt(steps, 2 * alone);
    cr_expect_str_eq(list("a* b3 b40 x*", "f"), "f0 a27 f1 a28 f2 a29 more");
    cr_expect_str_eq(list("a* b3 b40 x*", "f2"), "f3 b3 f40 b40 end");
    cr_expect_lt(steps, 2 * alone);
}

Test(index, a_document_that_moves_to_the_trash_takes_its_tags_along)
{
    fill("a", 2, 2, false);
    fill("a", 1, 1, true);
    cr_expect_str_eq(list("a*", "f"), "f1 a1 end");
    fill("a", 1, 1, false);
    cr_expect_str_eq(list("a*", "f"), "f0 a0 f1 a1 end");
}

Test(index, many_documents_with_few_tags_are_listed_cheaply)
{
    fill("a", 60, 2, false);
    cr_expect_str_eq(list("a*", "f"), "f0 a58 f1 a59 end");
    uint64_t few = steps;
    fill("a", 1000, 2, false);
    cr_expect_str_eq(list("a*", "f"), "f0 a998 f1 a999 end");
    cr_expect_lt(steps, 2 * few);
}

// -------------------------------------------------------------------------------------- long texts

static bool finds_in(const char *pattern, const char *words)
{
    struct weft_buffer patterns;
    struct weft_buffer hits;
    uint64_t next;
    weft_buffer_init(&patterns, NULL);
    weft_buffer_init(&hits, NULL);
    cr_assert_eq(span_push(&patterns, span_of_text(pattern)), WEFT_OK);
    struct search_query query = {
        .words = span_of_text(words), .patterns = &patterns, .with_others = true, .limit = 1};
    cr_assert_eq(index_query(&hits, &next, &is_truncated, opened, &query), SQLITE_OK);
    bool is_found = hits.size > 0;
    weft_buffer_finish(&patterns);
    weft_buffer_finish(&hits);
    return is_found;
}

static bool finds(const char *words)
{
    return finds_in("*", words);
}

/// Indexes a text between the words "first" and "last".
/// @param write Writes the piece with this number, of up to 15 bytes, and returns its size.
static void put_long(uint32_t count, int (*write)(char *out, uint32_t number))
{
    char *text = malloc(16 * (size_t)count + 16);
    char *end = stpcpy(text, "first ");
    for (uint32_t i = 0; i < count; i++)
        end += write(end, i);
    strcpy(end, " last");
    struct search_document document = {.name = span_of_text("long"),
                                       .label = span_of_text("long"),
                                       .text = span_of_text(text),
                                       .words_max = 30000,
                                       .changed_ms = 1};
    cr_assert_eq(index_put(opened, &document), SQLITE_OK);
    cr_assert_eq(index_commit(opened, 1), SQLITE_OK);
    free(text);
}

static int write_new_word(char *out, uint32_t number)
{
    return sprintf(out, "w%06ux ", number);
}

static int write_repeated_word(char *out, uint32_t number)
{
    return write_new_word(out, number % 25000);
}

static int write_ideograph(char *out, uint32_t number)
{
    uint32_t c = 0x4e00 + (uint32_t)((uint64_t)number * number % 1000000007 % 20000);
    return sprintf(out, "%c%c%c", 0xe0 | c >> 12, 0x80 | (c >> 6 & 63), 0x80 | (c & 63));
}

Test(index, a_text_is_indexed_until_it_has_too_many_different_words)
{
    put_long(60000, write_repeated_word);
    cr_expect(finds("first") && finds("last") && !is_truncated);
    for (uint32_t i = 7270; i < 7290; i++) { // the tokenizer's first piece ends among these
        char word[16];
        write_new_word(word, i);
        cr_expect(finds(word), "%s", word);
    }
    put_long(40000, write_new_word);
    cr_expect(finds("w029900x") && !finds("w030500x") && !finds("last"));
    cr_expect(is_truncated);
}

static int write_word_with_comma(char *out, uint32_t number)
{
    return sprintf(out, "w%06ux,", number);
}

Test(index, a_long_text_without_spaces_loses_no_word)
{
    put_long(10000, write_word_with_comma);
    for (uint32_t i = 3600; i < 7300; i++) {
        char word[16];
        write_new_word(word, i);
        cr_assert(finds(word), "%s", word);
    }
}

static int write_ligatures(char *out, uint32_t number)
{
    return sprintf(out, "%06u\ufdfa\ufdfa ", number); // each folds to 33 bytes
}

Test(index, a_long_word_counts_as_several)
{
    put_long(20000, write_ligatures);
    cr_expect(finds("first") && finds("014000") && !finds("last"));
}

Test(index, ideographs_without_spaces_take_little_memory)
{
    put_long(1500000, write_ideograph);
    cr_expect(finds("first") && !finds("last"));
    cr_expect_lt(sqlite3_memory_highwater(0), 20 << 20);
}

Test(index, only_a_search_that_covers_a_truncated_text_is_incomplete)
{
    fill("a", 2, 1, false);
    put_long(40000, write_new_word);
    cr_expect(finds("a0") && is_truncated);
    cr_expect(finds_in("a*", "a0") && !is_truncated);
    put_long(10, write_new_word);
    cr_expect(finds("a0") && !is_truncated);
}

/// Adds documents that all have the same text.
static void put_copies(uint32_t count, const char *text)
{
    for (uint32_t i = 0; i < count; i++) {
        char name[32];
        snprintf(name, sizeof(name), "n%u", i);
        struct search_document document = {.name = span_of_text(name),
                                           .label = span_of_text(name),
                                           .text = span_of_text(text),
                                           .words_max = UINT32_MAX,
                                           .changed_ms = 1};
        cr_assert_eq(index_put(opened, &document), SQLITE_OK);
    }
    cr_assert_eq(index_commit(opened, 1), SQLITE_OK);
}

/// Asks for a page of up to 1,000 rows, and sets `steps`.
/// @param after Moved to the next page.
/// @return How many rows have an excerpt.
static uint32_t count_excerpts(const char *words, uint64_t *after)
{
    struct weft_buffer patterns;
    struct weft_buffer hits;
    uint32_t count = 0;
    weft_buffer_init(&patterns, NULL);
    weft_buffer_init(&hits, NULL);
    cr_assert_eq(span_push(&patterns, span_of_text("*")), WEFT_OK);
    struct search_query query = {.words = span_of_text(words),
                                 .patterns = &patterns,
                                 .with_others = true,
                                 .after = *after,
                                 .limit = 1000};
    steps = 0;
    cr_assert_eq(index_query(&hits, after, &is_truncated, opened, &query), SQLITE_OK);
    for (size_t at = 0, item = 0; at < hits.size; item++)
        count += span_next(&hits, &at).size > 0 && item % 4 == 1;
    weft_buffer_finish(&patterns);
    weft_buffer_finish(&hits);
    return count;
}

Test(index, a_page_after_the_ranked_matches_does_not_rank_them_again)
{
    uint64_t after = 0;
    put_copies(1010, "a needle");
    cr_assert_eq(count_excerpts("needle", &after), 1000);
    uint64_t first = steps;
    cr_expect_eq(count_excerpts("needle", &after), 10);
    cr_expect_eq(after, 0);
    cr_expect_lt(steps, first / 10);
}

Test(index, a_long_page_ends_before_its_rows_lose_their_excerpts)
{
    static char text[128 << 10];
    uint64_t after = 0;
    memset(stpcpy(text, "needle"), ' ', sizeof(text) - sizeof("needle"));
    put_copies(140, text);
    uint32_t count = count_excerpts("needle", &after);
    cr_assert_neq(after, 0);
    cr_expect_eq(count + count_excerpts("needle", &after), 140);
}

/// What a search learns from the words of a text.
struct tally {
    struct span wanted;
    uint64_t count;
    uint64_t matches; // a hash of their numbers and places
};

static int tally_word(void *context, int flags, const char *word, int size, int start, int end)
{
    struct tally *tally = context;
    tally->count += 1 + (uint64_t)flags;
    if (word_begins((struct span){(const uint8_t *)word, (size_t)size}, tally->wanted))
        tally->matches = (tally->matches * 1009 + tally->count) * 1009 + (uint64_t)(start + end);
    return SQLITE_OK;
}

Test(index, skipping_words_changes_neither_their_number_nor_the_matches)
{
    static const char *const common[] = {" ", " ", ". ", "the", "Fox", "7", "@", "`", "{"};
    static const char *const rare[] = {"ha", "HAT", "h", "Hä", "é", "会议", "\xff", "🔴"};
    static const char *const queries[] = {"ha", "h", "hat", "e", "会", "77"};
    struct words words;
    struct weft_buffer list;
    unsigned seed = 1;
    words_init(&words);
    weft_buffer_init(&list, NULL);
    for (size_t round = 0; round < 3000; round++) {
        char text[2000] = "";
        char *end = text;
        for (int i = rand_r(&seed) % 300; i > 0; i--)
            end = stpcpy(end,
                         rand_r(&seed) % 40 ? common[rand_r(&seed) % 9] : rare[rand_r(&seed) % 8]);
        struct tally all = {.wanted = span_of_text(queries[round % 6])};
        struct tally some = all;
        list.size = 0;
        cr_assert_eq(span_push(&list, all.wanted), WEFT_OK);
        cr_assert_eq(words_visit(&words, span_of_text(text), NULL, tally_word, &all), SQLITE_OK);
        cr_assert_eq(words_visit(&words, span_of_text(text), &list, tally_word, &some), SQLITE_OK);
        cr_assert(all.count == some.count && all.matches == some.matches, "%s", text);
    }
    weft_buffer_finish(&list);
    words_finish(&words);
}
