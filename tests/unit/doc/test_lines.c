// SPDX-License-Identifier: MIT
// Text keeps its line when someone else presses Enter there: docs/reference/text-model.md.
#include <criterion/criterion.h>
#include <string.h>

#include "tests/support/documents.h"

enum { FIRST = 9, LESSER = 10, GREATER = 20 };

static void insert(struct weft_doc *doc, uint64_t at, const char *text, size_t size)
{
    cr_assert_eq(weft_doc_insert(doc, WEFT_UTF8, at, (const uint8_t *)text, size), WEFT_OK);
}

/// Types what is in front of a `^` character by character, and pastes the rest.
static void type(struct weft_doc *doc, uint64_t at, const char *keys)
{
    for (; *keys != '\0' && *keys != '^'; at++) {
        size_t size = 1;
        while ((keys[size] & 0xC0) == 0x80)
            size++;
        insert(doc, at, keys, size);
        at += size - 1;
        keys += size;
    }
    if (*keys == '^')
        insert(doc, at, keys + 1, strlen(keys + 1));
}

static void pull(struct weft_doc *into, const struct weft_doc *from)
{
    struct weft_buffer delta;
    struct weft_apply_result result;
    weft_buffer_init(&delta, NULL);
    cr_assert_eq(weft_doc_delta_since(&delta, from, NULL, 0), WEFT_OK);
    if (delta.size > 0)
        cr_assert_eq(weft_doc_apply(&result, into, WEFT_APPLY_STRICT, delta.data, delta.size),
                     WEFT_OK);
    weft_buffer_finish(&delta);
}

static struct weft_doc *make(uint64_t agent, const struct weft_doc *from)
{
    struct weft_doc *doc = NULL;
    cr_assert_eq(weft_doc_create(&doc, NULL), WEFT_OK);
    if (from != NULL)
        pull(doc, from);
    cr_assert_eq(weft_doc_set_agent(doc, agent), WEFT_OK);
    return doc;
}

/// Two people at one place, `|` in the text. `~` is a letter that was deleted.
struct meeting {
    const char *text;
    const char *ada;
    const char *ben;
    const char *merged;
};

static const struct meeting meetings[] = {
    // the end of a line
    {"We meet at|\nAgenda\n", " noon.", "\nBring cake.", "We meet at noon.\nBring cake.\nAgenda\n"},
    {"We meet at|~\nAgenda\n", " noon.", "\nBring cake.",
     "We meet at noon.\nBring cake.\nAgenda\n"},
    {"We meet at|", " noon.", "\nBring cake.", "We meet at noon.\nBring cake."},
    {"We meet at|~", " noon.", "\nBring cake.", "We meet at noon.\nBring cake."},
    {"We meet at|\nAgenda\n", " noon.", "^\nBring cake.\nAnd tea.",
     "We meet at noon.\nBring cake.\nAnd tea.\nAgenda\n"},
    {"We meet at|\nAgenda\n", " noon.", "^, friends.\nBring cake.",
     "We meet at noon., friends.\nBring cake.\nAgenda\n"},
    {"We meet at|\r\nAgenda\r\n", " noon.", "^\r\nBring cake.",
     "We meet at noon.\r\nBring cake.\r\nAgenda\r\n"},
    {"Caf\xC3\xA9|\n", " \xE2\x98\x95 cr\xC3\xA8me", "\n\xF0\x9F\x8D\xB0",
     "Caf\xC3\xA9 \xE2\x98\x95 cr\xC3\xA8me\n\xF0\x9F\x8D\xB0\n"},
    // its start
    {"|Agenda\n", "Our ", "^Bring cake.\n", "Bring cake.\nOur Agenda\n"},
    {"Title\n|Agenda\n", "Our ", "\n", "Title\n\nOur Agenda\n"},
    {"Title\r\n|Agenda\r\n", "Our ", "^\r\n", "Title\r\n\r\nOur Agenda\r\n"},
    {"Title\n|~Agenda\n", "Our ", "\n", "Title\n\nOur Agenda\n"},
    // an empty one, and an empty document
    {"one\n|\ntwo\n", "word", "\nBring", "one\nword\nBring\ntwo\n"},
    {"one\n|", "word", "\nBring", "one\nword\nBring"},
    {"|", "word", "\nBring", "word\nBring"},
    // within one
    {"hello |world", "big ", "\n", "hello big \nworld"},
};

/// The text of a meeting, at which all begin, and the place in bytes.
static struct weft_doc *begin(const char *text, uint64_t *at_out, bool pasted)
{
    struct weft_doc *doc = make(FIRST, NULL);
    char whole[128] = "";
    size_t size = 0;
    const char *gone = strchr(text, '~');
    for (const char *at = text; *at != '\0'; at++)
        if (*at == '|')
            *at_out = size;
        else
            whole[size++] = *at;
    if (pasted && size > 0)
        insert(doc, 0, whole, size);
    else
        type(doc, 0, whole);
    if (gone != NULL)
        cr_assert_eq(weft_doc_delete(doc, WEFT_UTF8, *at_out, 1), WEFT_OK);
    return doc;
}

static void meet(const struct meeting *meeting, bool pasted, bool ada_is_greater)
{
    uint64_t at = 0;
    struct weft_doc *first = begin(meeting->text, &at, pasted);
    struct weft_doc *ada = make(ada_is_greater ? GREATER : LESSER, first);
    struct weft_doc *ben = make(ada_is_greater ? LESSER : GREATER, first);
    struct weft_buffer text;
    weft_buffer_init(&text, NULL);
    type(ada, at, meeting->ada);
    type(ben, at, meeting->ben);
    pull(ada, ben);
    cr_assert_eq(weft_doc_text(&text, ada), WEFT_OK);
    cr_expect(text.size == strlen(meeting->merged) &&
                  memcmp(text.data, meeting->merged, text.size) == 0,
              "at \"%s\"%s: \"%.*s\", not \"%s\"", meeting->text, pasted ? ", pasted" : "",
              (int)text.size, (const char *)text.data, meeting->merged);
    cr_assert_null(weft_doc_check(ada));
    weft_buffer_finish(&text);
    weft_doc_destroy(first);
    weft_doc_destroy(ada);
    weft_doc_destroy(ben);
}

Test(lines, a_sentence_stays_in_one_piece_when_someone_else_presses_enter_there)
{
    for (size_t i = 0; i < sizeof(meetings) / sizeof(*meetings); i++)
        for (int way = 0; way < 4; way++)
            meet(&meetings[i], (way & 1) != 0, (way & 2) != 0);
}

// Whoever wrote the line: what counts is the text.
Test(lines, the_author_of_a_line_is_no_exception)
{
    for (int greater = 0; greater < 2; greater++) {
        struct weft_doc *ben = make(greater ? GREATER : LESSER, NULL);
        type(ben, 0, "We meet");
        struct weft_doc *ada = make(greater ? LESSER : GREATER, ben);
        struct weft_buffer text;
        weft_buffer_init(&text, NULL);
        type(ada, 7, " at noon.");
        type(ben, 7, "\nBring cake.");
        pull(ada, ben);
        cr_assert_eq(weft_doc_text(&text, ada), WEFT_OK);
        cr_expect(text.size == 28 && memcmp(text.data, "We meet at noon.\nBring cake.", 28) == 0,
                  "%.*s", (int)text.size, (const char *)text.data);
        weft_buffer_finish(&text);
        weft_doc_destroy(ada);
        weft_doc_destroy(ben);
    }
}

static bool filter_latest(void *context, const struct weft_run *run)
{
    struct weft_run *last = context;
    *last = *run;
    return true;
}

// Nodes that apply one edit must make one operation of it (docs/decisions/merging.md#retries), also
// in another build.
Test(lines, an_edit_attaches_to_the_same_place_in_every_build)
{
    static const struct {
        const char *text;
        const char *typed;
        uint64_t parent;
        bool left;
        bool behind;
    } edits[] = {
        {"ab|", "x", 1, false, false},      {"ab|", "\n", 1, false, true},
        {"ab|\ncd", "x", 2, true, false},   {"ab|\ncd", "\n", 2, true, true},
        {"ab\n|cd", "x", 3, true, true},    {"ab\n|cd", "\n", 3, true, false},
        {"ab\n|\ncd", "x", 3, true, false}, {"ab\n|\ncd", "\n", 3, true, true},
        {"a|b", "x", 1, true, false},       {"a|b", "^x\r", 1, true, true},
    };
    for (size_t i = 0; i < sizeof(edits) / sizeof(*edits); i++) {
        uint64_t at = 0;
        struct weft_run run;
        struct weft_doc *doc = begin(edits[i].text, &at, true);
        cr_assert_eq(weft_doc_set_agent(doc, GREATER), WEFT_OK);
        type(doc, at, edits[i].typed);
        weft_doc_visit_runs(doc, filter_latest, &run);
        cr_expect(run.target.seq == edits[i].parent && run.left == edits[i].left &&
                      run.behind == edits[i].behind,
                  "edit %zu hangs %s of %llu%s", i, run.left ? "left" : "right",
                  (unsigned long long)run.target.seq, run.behind ? ", behind" : "");
        weft_doc_destroy(doc);
    }
}

static void ignore(void *context, uint64_t index, uint64_t deleted, const uint8_t *text,
                   size_t text_size)
{
    (void)context, (void)index, (void)deleted, (void)text, (void)text_size;
}

// Types six keys, each 'a' or a line end, at a place in "x\ny".
static void encode_typed(struct weft_buffer *delta, uint64_t at, uint32_t keys, bool observed)
{
    struct weft_doc *doc = make(FIRST, NULL);
    if (observed)
        weft_doc_observe(doc, ignore, NULL);
    insert(doc, 0, "x\ny", 3);
    for (int i = 0; i < 6; i++, keys /= 3)
        insert(doc, at++, &"a\n\r"[keys % 3], 1);
    weft_buffer_init(delta, NULL);
    cr_assert_eq(weft_doc_delta_since(delta, doc, NULL, 0), WEFT_OK);
    weft_doc_destroy(doc);
}

// Keys that nobody observes are applied together.
Test(lines, typing_gives_the_same_operations_whether_or_not_someone_observes)
{
    for (uint32_t keys = 0; keys < 3 * 3 * 3 * 3 * 3 * 3; keys++) {
        for (uint64_t at = 0; at <= 3; at++) {
            struct weft_buffer together;
            struct weft_buffer apart;
            encode_typed(&together, at, keys, false);
            encode_typed(&apart, at, keys, true);
            cr_assert(together.size == apart.size &&
                          memcmp(together.data, apart.data, apart.size) == 0,
                      "keys %u at %d", keys, (int)at);
            weft_buffer_finish(&together);
            weft_buffer_finish(&apart);
        }
    }
}
