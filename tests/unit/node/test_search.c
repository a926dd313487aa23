// SPDX-License-Identifier: MIT
// When the node gives documents to the search index, which only counts them here.
#include <stdio.h>
#include <string.h>

#include <criterion/criterion.h>

#include "node/limits.h"
#include "rig_access.h"

#define NOTE_CHARACTERS 100000U

TestSuite(search, .fini = rig_finish_all);

static char text[NOTE_CHARACTERS + 100];
static uint64_t indexed_characters;
static struct request_id last_query;

static void open_index(struct search_index *self, struct search_origin origin)
{
    (void)self;
    (void)origin;
}

static struct search_status read_status(struct search_index *self)
{
    (void)self;
    return (struct search_status){SEARCH_READY, 1, 0};
}

static bool is_busy(struct search_index *self)
{
    (void)self;
    return false;
}

static enum weft_status put(struct search_index *self, const struct search_document *added)
{
    (void)self;
    indexed_characters += added->text.size;
    return WEFT_OK;
}

static void commit(struct search_index *self, uint64_t through)
{
    (void)self;
    (void)through;
}

static enum weft_status query(struct search_index *self, const struct search_query *wanted)
{
    (void)self;
    last_query = wanted->request;
    return WEFT_OK;
}

static struct search_index counter = {open_index, read_status, is_busy, put, commit, query};

/// Starts a node whose index has the long documents note0, note1 and so on.
static struct rig *start(uint32_t count)
{
    struct rig *rig = rig_start("a", NULL, NULL);
    rig->search = &counter;
    rig_restart(rig);
    memset(text, 'x', NOTE_CHARACTERS);
    rig_put_many(rig, "note", count, text, "");
    rig_wait(rig, 1000);
    cr_assert_eq(indexed_characters, count * NOTE_CHARACTERS);
    indexed_characters = 0;
    return rig;
}

/// Adds a character to each note, and lets a second pass.
static void type(struct rig *rig, uint32_t count)
{
    text[strlen(text)] = 'y';
    for (uint32_t i = 0; i < count; i++) {
        char name[16];
        snprintf(name, sizeof(name), "note%u", i);
        rig_put(rig, name, text);
    }
    rig_wait(rig, 1000);
}

static bool search_is_complete(struct rig *rig)
{
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_list_documents,
                                             .search = rig_text("word")});
    rig_step(rig, &(struct node_event){.kind = NODE_SEARCHED, .request = last_query});
    cr_assert_not_null(strstr(rig->response.body, "\"documents\""), "%s", rig->response.body);
    return !strstr(rig->response.body, "incomplete");
}

Test(search, a_long_document_is_indexed_when_its_typing_pauses)
{
    struct rig *rig = start(1);
    for (int second = 0; second < 40; second++)
        type(rig, 1);
    cr_assert_eq(indexed_characters, 0);
    rig_wait(rig, SEARCH_QUIET_MS);
    cr_assert_eq(indexed_characters, NOTE_CHARACTERS + 40);
    type(rig, 1);
    cr_assert(search_is_complete(rig), "a query does not wait for the pause");
    cr_assert_gt(indexed_characters, 2 * NOTE_CHARACTERS);
}

Test(search, many_long_documents_wait_for_their_share_and_searches_say_so)
{
    struct rig *rig = start(20);
    for (int round = 0; round < 5; round++) {
        type(rig, 20);
        rig_wait(rig, 3000);
        cr_assert_not(search_is_complete(rig));
    }
    cr_assert_leq(indexed_characters, 7 * NOTE_CHARACTERS, "of 100 notes that changed");
    rig_wait(rig, NOTE_CHARACTERS / SEARCH_CHARACTERS_PER_MS + 1000);
    cr_assert(search_is_complete(rig));
}

static void type_as(struct rig *rig, const char *credential, uint32_t count)
{
    text[strlen(text)] = 'y';
    rig_put_many(rig, "note", count, text, credential);
    rig_wait(rig, 1000);
}

static bool is_complete(struct rig *rig, const char *credential, struct request_params params)
{
    submit_as(rig, credential, params);
    rig_step(rig, &(struct node_event){.kind = NODE_SEARCHED, .request = last_query});
    cr_assert_not_null(strstr(rig->response.body, "\"next\""), "%s", rig->response.body);
    return !strstr(rig->response.body, "incomplete");
}

Test(search, typing_leaves_mentions_complete_and_new_tags_do_not_wait_for_it_to_end)
{
    const struct request_params for_me = {.endpoint = &endpoint_list_documents,
                                          .for_me = FILTER_WITH};
    const struct request_params colleagues = {.endpoint = &endpoint_list_colleagues};
    struct rig *rig = rig_start_guarded("a", NULL);
    rig->search = &counter;
    rig_restart(rig);
    memset(text, 'x', NOTE_CHARACTERS);
    type_as(rig, "ada write:*", 5);
    indexed_characters = 0;
    for (int second = 0; second < 10; second++) {
        type_as(rig, "ada write:*", 5);
        cr_assert(is_complete(rig, MANAGER, for_me) && is_complete(rig, MANAGER, colleagues));
    }
    cr_assert_eq(indexed_characters, 0);
    for (int second = 0; second < 5; second++)
        type_as(rig, "ben write:*", 5); // a new colleague
    cr_assert_eq(indexed_characters / NOTE_CHARACTERS, 5);
}

Test(search, a_query_indexes_no_documents_of_other_people)
{
    const struct request_params words = {.endpoint = &endpoint_list_documents,
                                         .search = rig_text("word")};
    struct rig *rig = rig_start_guarded("a", NULL);
    rig->search = &counter;
    rig_restart(rig);
    type_as(rig, MANAGER, 3);
    indexed_characters = 0;
    for (int second = 0; second < 5; second++)
        type_as(rig, MANAGER, 3);
    cr_assert(is_complete(rig, "ben read:note1", words));
    cr_assert_eq(indexed_characters, strlen(text));
}

/// Counts the allocations of Ben's query, while so many notes of others wait to be indexed.
static uint64_t count_allocations(const char *node, uint32_t count)
{
    const struct request_params words = {.endpoint = &endpoint_list_documents,
                                         .search = rig_text("word")};
    struct rig *rig = rig_start_guarded(node, NULL);
    rig->search = &counter;
    rig_restart(rig);
    for (int second = 0; second < 3; second++)
        type_as(rig, MANAGER, count);
    cr_assert(is_complete(rig, "ben read:plan", words));

    uint64_t before = rig->memory.calls;
    cr_assert(is_complete(rig, "ben read:plan", words));
    return rig->memory.calls - before;
}

Test(search, a_query_does_not_copy_the_list_of_changed_documents)
{
    cr_assert_eq(count_allocations("a", 200), count_allocations("b", 1));
}
