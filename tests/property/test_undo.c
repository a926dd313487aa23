// SPDX-License-Identifier: MIT
// Concurrent undo: several authors delete overlapping parts of a text, and some undo, redo and undo
// again. In any delivery order, a character is deleted if and only if one of its deletes is still
// in effect.
#include <criterion/criterion.h>
#include <string.h>

#include <weft/undo.h>

#include "codec/delta.h"
#include "doc/history/history_size.h"
#include "doc/history/undo_steps.h"
#include "tests/support/documents.h"

enum { WRITERS_MAX = 5, TEXT_LENGTH = 26, MESSAGES_MAX = 64, TOLD_MAX = 6 };

static const char letters[] = "abcdefghijklmnopqrstuvwxyz";

struct writer {
    struct weft_doc *doc;
    struct weft_undo *undo;
    uint64_t agent;
    uint64_t first, end; // letters that it deleted
    bool stands;         // the delete is not undone
};

struct world {
    struct writer writers[WRITERS_MAX];
    size_t count;
    struct weft_buffer messages[MESSAGES_MAX];
    size_t message_count;
};

/// What a writer did since `seq`.
static void tell(const struct property *property, struct world *world, const struct writer *writer,
                 uint64_t seq)
{
    struct weft_buffer *message = &world->messages[world->message_count++];
    weft_buffer_init(message, NULL);
    CHECK_OK(property, weft_doc_delta_own(message, writer->doc, writer->agent, seq));
}

static void toggle(struct property *property, struct writer *writer)
{
    struct weft_buffer delta;
    weft_buffer_init(&delta, NULL);
    if (writer->stands)
        CHECK_OK(property, weft_undo_undo(&delta, writer->undo, writer->doc));
    else
        CHECK_OK(property, weft_undo_redo(&delta, writer->undo, writer->doc));
    writer->stands = !writer->stands;
    weft_buffer_finish(&delta);
}

/// Deletes somewhere; undoes and redoes some times, each a message.
static void write_apart(struct property *property, struct world *world, struct writer *writer)
{
    CHECK_OK(property, weft_doc_set_agent(writer->doc, writer->agent));
    CHECK_OK(property, weft_undo_create(&writer->undo, writer->doc, writer->agent, NULL));
    writer->first = random_below(&property->random, TEXT_LENGTH);
    writer->end = random_between(&property->random, writer->first + 1, TEXT_LENGTH);
    CHECK_OK(property, weft_doc_delete(writer->doc, WEFT_SCALARS, writer->first,
                                       writer->end - writer->first));
    CHECK_OK(property, weft_undo_note(writer->undo, writer->doc, 0));
    writer->stands = true;
    tell(property, world, writer, 0);
    for (uint64_t left = random_below(&property->random, TOLD_MAX); left > 0; left--) {
        uint64_t seq = weft_doc_next_seq(writer->doc, writer->agent);
        toggle(property, writer);
        tell(property, world, writer, seq);
    }
}

static void check_standing(const struct property *property, const struct world *world,
                           const struct weft_doc *doc)
{
    char expected[TEXT_LENGTH + 1];
    size_t size = 0;
    for (uint64_t i = 0; i < TEXT_LENGTH; i++) {
        bool gone = false;
        for (size_t j = 0; j < world->count; j++)
            gone = gone || (world->writers[j].stands && world->writers[j].first <= i &&
                            i < world->writers[j].end);
        if (!gone)
            expected[size++] = letters[i];
    }
    struct weft_buffer text = document_text(property, doc);
    CHECK(property, text.size == size && (size == 0 || memcmp(text.data, expected, size) == 0),
          "'%.*s' is not '%.*s'", (int)text.size, (const char *)text.data, (int)size, expected);
    weft_buffer_finish(&text);
}

/// All messages, shuffled.
static void deliver_all(struct property *property, const struct world *world, struct weft_doc *doc)
{
    size_t order[MESSAGES_MAX];
    for (size_t i = 0; i < world->message_count; i++) {
        size_t at = random_below(&property->random, i + 1);
        order[i] = order[at];
        order[at] = i;
    }
    for (size_t i = 0; i < world->message_count; i++) {
        const struct weft_buffer *message = &world->messages[order[i]];
        if (message->size > 0)
            replica_apply(property, doc, WEFT_APPLY_PARK, message->data, message->size);
    }
}

Test(undo, a_character_stays_deleted_until_all_its_deletes_are_undone)
{
    for (struct property p = property_start("undo among others", 1500); property_next(&p);) {
        struct world world = {.count = random_between(&p.random, 1, WRITERS_MAX)};
        struct weft_doc *origin = NULL;
        CHECK_OK(&p, weft_doc_create(&origin, NULL));
        CHECK_OK(&p, weft_doc_set_agent(origin, 1));
        CHECK_OK(&p,
                 weft_doc_insert(origin, WEFT_SCALARS, 0, (const uint8_t *)letters, TEXT_LENGTH));
        for (size_t i = 0; i < world.count; i++) {
            world.writers[i].agent = random_next(&p.random) >> 1 | 2;
            CHECK_OK(&p, weft_doc_create(&world.writers[i].doc, NULL));
            replica_pull(&p, world.writers[i].doc, origin);
            write_apart(&p, &world, &world.writers[i]);
        }
        for (size_t i = 0; i < world.count; i++) {
            deliver_all(&p, &world, world.writers[i].doc);
            document_check_sound(&p, world.writers[i].doc);
            document_check_equal(&p, world.writers[0].doc, world.writers[i].doc);
            check_standing(&p, &world, world.writers[i].doc);
        }
        // Among those who have all: what is still undone by each gives the whole text.
        for (size_t i = 0; i < world.count; i++) {
            if (i > 0)
                replica_pull(&p, world.writers[i].doc, world.writers[i - 1].doc);
            if (world.writers[i].stands)
                toggle(&p, &world.writers[i]);
            check_standing(&p, &world, world.writers[i].doc);
        }
        for (size_t i = 0; i < world.count; i++) {
            weft_undo_destroy(world.writers[i].undo);
            weft_doc_destroy(world.writers[i].doc);
        }
        for (size_t i = 0; i < world.message_count; i++)
            weft_buffer_finish(&world.messages[i]);
        weft_doc_destroy(origin);
    }
}

Test(undo, with_one_author_undo_and_redo_restore_the_exact_text)
{
    for (struct property p = property_start("undo and redo", 200); property_next(&p);) {
        enum { STEPS_MAX = 12 };
        struct weft_undo *undo = NULL;
        struct replica replica;
        struct weft_buffer texts[STEPS_MAX + 1];
        struct weft_buffer delta;
        weft_buffer_init(&delta, NULL);
        replica_init(&p, &replica, 5, NULL);
        CHECK_OK(&p, weft_undo_create(&undo, replica.doc, 5, NULL));
        uint64_t now_ms = 0;
        size_t count = 0;
        texts[0] = document_text(&p, replica.doc);
        for (uint64_t edits = random_between(&p.random, 1, STEPS_MAX); edits > 0; edits--) {
            replica_edit(&p, &replica, TEXT_MIXED);
            CHECK_OK(&p, weft_undo_note(undo, replica.doc, now_ms += 1000));
            struct weft_buffer text = document_text(&p, replica.doc);
            // An edit that shows nothing is passed over.
            bool same = text.size == texts[count].size &&
                        (text.size == 0 || memcmp(text.data, texts[count].data, text.size) == 0);
            if (same)
                weft_buffer_finish(&text);
            else
                texts[++count] = text;
        }
        for (int again = 0; again < 2; again++) {
            for (size_t i = count; i > 0; i--) {
                CHECK_OK(&p, weft_undo_undo(&delta, undo, replica.doc));
                struct weft_buffer text = document_text(&p, replica.doc);
                CHECK(&p, text.size == texts[i - 1].size, "undone to another text");
                CHECK(&p, text.size == 0 || memcmp(text.data, texts[i - 1].data, text.size) == 0,
                      "undone to another text");
                weft_buffer_finish(&text);
            }
            for (size_t i = 0; i < count; i++) {
                CHECK_OK(&p, weft_undo_redo(&delta, undo, replica.doc));
                struct weft_buffer text = document_text(&p, replica.doc);
                CHECK(&p, text.size == texts[i + 1].size, "redone to another text");
                CHECK(&p, text.size == 0 || memcmp(text.data, texts[i + 1].data, text.size) == 0,
                      "redone to another text");
                weft_buffer_finish(&text);
            }
        }
        document_check_sound(&p, replica.doc);
        for (size_t i = 0; i <= count; i++)
            weft_buffer_finish(&texts[i]);
        weft_buffer_finish(&delta);
        weft_undo_destroy(undo);
        replica_finish(&replica);
    }
}

Test(undo, many_steps_at_once_write_the_same_as_one_after_the_other)
{
    for (struct property p = property_start("many steps", 200); property_next(&p);) {
        struct replica replicas[3]; // the steps of the first two are undone
        struct weft_buffer steps;
        struct weft_buffer delta;
        weft_buffer_init(&steps, NULL);
        weft_buffer_init(&delta, NULL);
        for (uint64_t i = 0; i < 3; i++)
            replica_init(&p, &replicas[i], i + 1, NULL);
        for (uint64_t edits = random_between(&p.random, 1, 40); edits > 0; edits--) {
            uint64_t who = random_below(&p.random, 3);
            struct weft_doc *doc = replicas[who].doc;
            replica_pull(&p, doc, replicas[(who + random_between(&p.random, 1, 2)) % 3].doc);
            struct weft_undo_step step = {who + 1, weft_doc_next_seq(doc, who + 1), 0};
            replica_edit(&p, &replicas[who], TEXT_MIXED);
            step.end = weft_doc_next_seq(doc, who + 1);
            if (who < 2 && step.first < step.end)
                CHECK_OK(&p, weft_buffer_append(&steps, &step, sizeof(step)));
        }
        for (size_t i = 1; i < 5; i++)
            replica_pull(&p, replicas[i % 3].doc, replicas[(i - 1) % 3].doc);

        struct weft_undo *undo = NULL;
        size_t count = steps.size / sizeof(struct weft_undo_step);
        struct weft_undo_options options = {.steps = {(const void *)steps.data, count, count}};
        CHECK_OK(&p, weft_undo_create(&undo, replicas[0].doc, 9, &options));
        while (weft_undo_undo(&delta, undo, replicas[0].doc) == WEFT_OK)
            continue;
        struct undo_steps_extent extent;
        CHECK(&p, undo_steps_measure(&extent, replicas[1].doc, &steps), "over the budget");
        CHECK_OK(&p, undo_steps_apply(replicas[1].doc, 9, &steps));
        document_check_sound(&p, replicas[1].doc);
        document_check_equal(&p, replicas[0].doc, replicas[1].doc);

        weft_undo_destroy(undo);
        weft_buffer_finish(&delta);
        weft_buffer_finish(&steps);
        for (size_t i = 0; i < 3; i++)
            replica_finish(&replicas[i]);
    }
}

/// Returns the bytes of text that the undeletes in a delta of the whole history carry.
static uint64_t count_carried(const struct property *property, const struct weft_doc *doc)
{
    struct weft_buffer delta;
    struct delta_reader reader;
    struct weft_run run;
    uint64_t bytes = 0;
    weft_buffer_init(&delta, NULL);
    CHECK_OK(property, weft_doc_delta_since(&delta, doc, NULL, 0));
    CHECK_OK(property, delta_reader_init(&reader, &delta.allocator, span_of_buffer(&delta)));
    while (delta_reader_next(&reader, &run) == WEFT_OK)
        bytes += run.kind == WEFT_RUN_UNDELETE ? run.text_size : 0;
    delta_reader_finish(&reader);
    weft_buffer_finish(&delta);
    return bytes;
}

Test(undo, the_undeleted_size_is_what_a_delta_of_the_history_carries)
{
    static const char text[] = "plain, ümlaut, 会议室 and 😀😀 plain, ümlaut, 会议室";
    for (struct property p = property_start("undeleted size", 500); property_next(&p);) {
        struct weft_doc *doc;
        struct weft_doc *replica;
        struct weft_undo *undo;
        struct weft_buffer delta;
        weft_buffer_init(&delta, NULL);
        CHECK_OK(&p, weft_doc_create(&doc, NULL));
        CHECK_OK(&p, weft_doc_create(&replica, NULL));
        CHECK_OK(&p, weft_doc_set_agent(doc, 1));
        CHECK_OK(&p, weft_doc_insert(doc, WEFT_SCALARS, 0, (const uint8_t *)text, strlen(text)));
        CHECK_OK(&p, weft_undo_create(&undo, doc, 1, NULL));
        for (uint64_t step = 0, undoable = 0; step < 30; step++) {
            uint64_t length = weft_doc_length(doc, WEFT_SCALARS);
            if (undoable > 0 && (length < 4 || random_below(&p.random, 2))) {
                CHECK_OK(&p, weft_undo_undo(&delta, undo, doc));
                undoable--;
            } else {
                CHECK_OK(&p, weft_doc_delete(doc, WEFT_SCALARS, random_below(&p.random, length - 3),
                                             random_between(&p.random, 1, 3)));
                CHECK_OK(&p, weft_undo_note(undo, doc, 10000 * step));
                undoable++;
            }
            CHECK(&p, history_size_undeleted(doc) == count_carried(&p, doc), "as it grows");
        }
        replica_pull(&p, replica, doc);
        CHECK(&p, history_size_undeleted(replica) == count_carried(&p, doc), "at once");
        weft_buffer_finish(&delta);
        weft_undo_destroy(undo);
        weft_doc_destroy(replica);
        weft_doc_destroy(doc);
    }
}
