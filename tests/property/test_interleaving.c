// SPDX-License-Identifier: MIT
// With the sided policy, blocks that different people write concurrently at one place never mix.
//
// Writers work independently at one position in a shared text. Each writes a block of letters and
// lines in some pattern. After merging, every block must be in one piece.
#include <criterion/criterion.h>
#include <string.h>

#include <weft/rich.h>

#include "tests/support/documents.h"

enum { WRITERS_MAX = 5 };

enum shape {
    SHAPE_FORWARD,  // typed in order
    SHAPE_BACKWARD, // each character before the last
    SHAPE_WORDS,    // words in order, each before the one written last
    SHAPE_PREFIX,   // a phrase, then another before it
    SHAPE_RANDOM,   // each character anywhere within the own block
    SHAPE_REVISED,  // anywhere, and some of it deleted again
    SHAPES,
};

/// Writes one more character of the block that stands at [start, start + length).
static uint64_t next_place(struct random *random, enum shape shape, uint64_t written,
                           uint64_t length)
{
    switch (shape) {
    case SHAPE_FORWARD:
        return length;
    case SHAPE_BACKWARD:
        return 0;
    case SHAPE_WORDS:
        return written % 5;
    case SHAPE_PREFIX:
        return written < 9 ? length : written - 9;
    default:
        return random_below(random, length + 1);
    }
}

/// @param lines So many of 1,000 keys are Enter.
static void write_block(struct property *property, struct weft_doc *doc, uint64_t start,
                        uint8_t letter, enum shape shape, uint32_t lines)
{
    uint64_t length = 0;
    uint64_t count = random_between(&property->random, 2, 18);
    for (uint64_t written = 0; written < count; written++) {
        uint64_t place = next_place(&property->random, shape, written, length);
        uint8_t key = random_permille(&property->random, lines) ? '\n' : letter;
        CHECK_OK(property, weft_doc_insert(doc, WEFT_SCALARS, start + place, &key, 1));
        length++;
        if (shape == SHAPE_REVISED && length > 1 && random_permille(&property->random, 300)) {
            uint64_t gone = random_below(&property->random, length);
            CHECK_OK(property, weft_doc_delete(doc, WEFT_SCALARS, start + gone, 1));
            length--;
        }
    }
}

struct pieces {
    uint64_t agent; // whose
    bool within;
    unsigned count;
};

static bool count_pieces(void *context, const struct weft_span *span)
{
    struct pieces *pieces = context;
    if (span->visible) {
        bool own = span->id.agent == pieces->agent;
        pieces->count += own && !pieces->within;
        pieces->within = own;
    }
    return true;
}

/// What a writer has written stands in one piece.
static void check_blocks(const struct property *property, const struct weft_doc *doc,
                         const struct replica *writers, size_t count, enum shape shape)
{
    for (size_t i = 0; i < count; i++) {
        struct pieces pieces = {.agent = writers[i].agent};
        struct weft_buffer text = document_text(property, doc);
        weft_doc_visit_spans(doc, count_pieces, &pieces);
        CHECK(property, pieces.count <= 1, "shape %d: the block of %c is in %u pieces: %.*s",
              (int)shape, (char)('A' + i), pieces.count, (int)text.size, (const char *)text.data);
        weft_buffer_finish(&text);
    }
}

/// A common text with tombstones around the place where all will write.
static uint64_t write_common(struct property *property, struct replica *first)
{
    for (uint64_t left = random_below(&property->random, 6); left > 0; left--)
        replica_edit(property, first, TEXT_CJK);
    uint64_t length = weft_doc_length(first->doc, WEFT_SCALARS);
    uint64_t place = random_below(&property->random, length + 1);
    if (place < length && random_permille(&property->random, 500)) {
        uint64_t room = length - place;
        CHECK_OK(property, weft_doc_delete(first->doc, WEFT_SCALARS, place,
                                           random_between(&property->random, 1, room)));
    }
    return place;
}

static void run_round(struct property *property)
{
    struct replica writers[WRITERS_MAX];
    size_t count = random_between(&property->random, 2, WRITERS_MAX);
    for (size_t i = 0; i < count; i++)
        replica_init(property, &writers[i], random_next(&property->random) >> 1 | 1, NULL);
    uint64_t place = write_common(property, &writers[0]);
    for (size_t i = 1; i < count; i++)
        if (weft_doc_stats(writers[0].doc).atoms > 0)
            replica_pull(property, writers[i].doc, writers[0].doc);
    bool mixed = random_permille(&property->random, 500);
    uint32_t lines = random_permille(&property->random, 500) ? 200 : 0;
    enum shape shape = (enum shape)random_below(&property->random, SHAPES);
    for (size_t i = 0; i < count; i++) {
        replica_set_agent(property, &writers[i], random_next(&property->random) >> 1 | 1);
        if (mixed)
            shape = (enum shape)random_below(&property->random, SHAPES);
        write_block(property, writers[i].doc, place, (uint8_t)('A' + i), shape, lines);
    }
    for (size_t i = 1; i < count; i++)
        replica_pull(property, writers[0].doc, writers[i].doc);
    check_blocks(property, writers[0].doc, writers, count, mixed ? SHAPES : shape);
    document_check_sound(property, writers[0].doc);
    for (size_t i = 0; i < count; i++)
        replica_finish(&writers[i]);
}

Test(interleaving, concurrent_blocks_at_one_position_do_not_interleave)
{
    for (struct property p = property_start("no interleaving", 6000); property_next(&p);)
        run_round(&p);
}

Test(interleaving, the_check_detects_interleaving_under_the_classic_policy)
{
    struct property p = property_start("classic interleaves", 1);
    property_next(&p);
    struct weft_doc_options classic = {.policy = WEFT_POLICY_CLASSIC};
    struct replica a;
    struct replica b;
    replica_init(&p, &a, 1, &classic);
    replica_init(&p, &b, 2, &classic);
    write_block(&p, a.doc, 0, 'A', SHAPE_BACKWARD, 0);
    write_block(&p, b.doc, 0, 'B', SHAPE_BACKWARD, 0);
    replica_pull(&p, a.doc, b.doc);
    struct weft_buffer text = document_text(&p, a.doc);
    unsigned changes = 0;
    for (size_t i = 1; i < text.size; i++)
        changes += text.data[i] != text.data[i - 1];
    cr_assert_gt(changes, 1, "%.*s", (int)text.size, (const char *)text.data);
    weft_buffer_finish(&text);
    replica_finish(&a);
    replica_finish(&b);
}

// --------------------------------------------------------------------------------------- rich text

static void insert_rich(struct property *property, struct weft_doc *doc, uint64_t index,
                        const char *text)
{
    CHECK_OK(property,
             weft_rich_insert(doc, WEFT_UTF8, index, (const uint8_t *)text, strlen(text)));
}

/// Returns the end of the line that has a random position from `first` to `last`.
static uint64_t pick_line_end(struct property *property, const struct weft_doc *doc, uint64_t first,
                              uint64_t last)
{
    struct weft_buffer text = document_text(property, doc);
    uint64_t index = random_between(&property->random, first, last);
    while (index < text.size && text.data[index] != '\n')
        index++;
    weft_buffer_finish(&text);
    return index;
}

/// Writes lines of dots that were typed, pasted, split and deleted. Returns the end of one.
static uint64_t write_common_lines(struct property *property, struct weft_doc *doc)
{
    static const char *const texts[] = {".", "..", "\n", "\n.", ".\n.\n."};
    struct weft_rich_value bold = {(const uint8_t *)"bold", 4, WEFT_RICH_JSON,
                                   .json = (const uint8_t *)"{}", .json_size = 2};
    struct weft_rich_writer *writer;
    insert_rich(property, doc, 0, "\n");
    CHECK_OK(property, weft_rich_writer_create(&writer, doc, WEFT_RUN_NOTES));
    CHECK_OK(property, weft_rich_mark(writer, WEFT_CURSOR_START, WEFT_CURSOR_END,
                                      (struct weft_rich_values){&bold, 1}));
    CHECK_OK(property, weft_rich_commit(writer));
    weft_rich_writer_destroy(writer);
    for (uint64_t left = random_below(&property->random, 10); left > 0; left--) {
        uint64_t length = weft_doc_length(doc, WEFT_UTF8);
        uint64_t index = random_between(&property->random, 1, length);
        if (index < length && random_permille(&property->random, 300))
            CHECK_OK(property, weft_doc_delete(doc, WEFT_UTF8, index, 1));
        else
            insert_rich(property, doc, index, texts[random_below(&property->random, 5)]);
    }
    return pick_line_end(property, doc, 1, weft_doc_length(doc, WEFT_UTF8));
}

/// Continues the line that ends at `start` with capitals, and adds lines of small letters behind
/// it, in any order.
/// @param added_out What the writer has added, as a string.
static void write_lines(char *added_out, struct property *property, struct weft_doc *doc,
                        uint64_t start, int writer)
{
    uint64_t size = 0;
    uint64_t capitals = 0;
    for (uint64_t left = random_between(&property->random, 1, 8); left > 0; left--) {
        uint64_t index = pick_line_end(property, doc, start, start + size);
        bool is_shared = index == start + capitals;
        char all[] = {(char)((is_shared ? 'A' : 'a') + writer), '\n', (char)('a' + writer), 0};
        uint64_t first = random_below(&property->random, 2);
        all[random_between(&property->random, first + 1, 3)] = 0;
        insert_rich(property, doc, index, all + first);
        capitals += is_shared && first == 0;
        size += strlen(all + first);
    }
    struct weft_buffer text = document_text(property, doc);
    memcpy(added_out, text.data + start, size);
    added_out[size] = 0;
    weft_buffer_finish(&text);
}

static void run_rich_round(struct property *property)
{
    struct replica writers[WRITERS_MAX];
    char added[WRITERS_MAX][32];
    int count = (int)random_between(&property->random, 2, WRITERS_MAX);
    for (int i = 0; i < count; i++)
        replica_init(property, &writers[i], random_next(&property->random) >> 1 | 1, NULL);
    uint64_t start = write_common_lines(property, writers[0].doc);
    for (int i = 1; i < count; i++)
        replica_pull(property, writers[i].doc, writers[0].doc);
    for (int i = 0; i < count; i++)
        write_lines(added[i], property, writers[i].doc, start, i);
    for (int i = 1; i < count; i++)
        replica_pull(property, writers[0].doc, writers[i].doc);
    struct weft_buffer text = document_text(property, writers[0].doc);
    CHECK_OK(property, weft_buffer_append(&text, "", 1));
    const char *merged = (const char *)text.data + start;
    for (int i = 0; i < count; i++) {
        char *lines = added[i] + strcspn(added[i], "\n");
        CHECK(property, strstr(merged, lines), "the lines of %c are mixed: %s", 'a' + i, merged);
        *lines = 0;
        const char *found = strstr(merged, added[i]);
        CHECK(property, found && found <= merged + strcspn(merged, "\n"),
              "the text of %c has left its line: %s", 'A' + i, merged);
    }
    document_check_sound(property, writers[0].doc);
    weft_buffer_finish(&text);
    for (int i = 0; i < count; i++)
        replica_finish(&writers[i]);
}

Test(interleaving, in_rich_text_a_line_keeps_its_end_and_new_lines_do_not_interleave)
{
    for (struct property p = property_start("lines of rich text", 3000); property_next(&p);)
        run_rich_round(&p);
}

static bool append_side(void *context, const struct weft_run *run)
{
    uint8_t side = (uint8_t)(run->left + 2 * run->behind);
    return weft_buffer_append(context, &side, 1) == WEFT_OK;
}

/// Lets two writers edit in turns. Returns how each run is attached to its parent.
static struct weft_buffer write_in_turns(struct property property, uint64_t first, uint64_t second)
{
    static const char *const texts[] = {".", "\n", "\n."};
    struct replica writers[2];
    struct weft_buffer sides;
    replica_init(&property, &writers[0], first, NULL);
    replica_init(&property, &writers[1], second, NULL);
    write_common_lines(&property, writers[0].doc);
    for (int turn = 1; turn <= 60; turn++) {
        struct weft_doc *doc = writers[turn % 2].doc;
        replica_pull(&property, doc, writers[1 - turn % 2].doc);
        uint64_t length = weft_doc_length(doc, WEFT_UTF8);
        uint64_t index = random_between(&property.random, 1, length);
        if (index < length && random_permille(&property.random, 650))
            CHECK_OK(&property, weft_doc_delete(doc, WEFT_UTF8, index, 1));
        else
            insert_rich(&property, doc, index, texts[random_below(&property.random, 3)]);
    }
    weft_buffer_init(&sides, NULL);
    weft_doc_visit_runs(writers[0].doc, append_side, &sides);
    replica_finish(&writers[0]);
    replica_finish(&writers[1]);
    return sides;
}

// Healing a fork gives agents new ids. That must not move what they wrote one after the other.
Test(interleaving, in_rich_text_edits_in_turns_do_not_depend_on_the_ids_of_agents)
{
    for (struct property p = property_start("rich text in turns", 3000); property_next(&p);) {
        struct weft_buffer one = write_in_turns(p, 2, 3);
        struct weft_buffer other = write_in_turns(p, 3, 2);
        CHECK(&p, one.size == other.size && memcmp(one.data, other.data, one.size) == 0,
              "an insert got another parent");
        weft_buffer_finish(&one);
        weft_buffer_finish(&other);
    }
}
