// SPDX-License-Identifier: MIT
// How a client edits: like a person at a cursor, or like a fuzzer anywhere.
#include <weft/rich.h>

#include "cluster.h"
#include "sim_client.h"
#include "sim_room.h"

#define LENGTH_CALM 1500 // past this a client deletes more than it inserts
#define PASTE_MAX 3000   // markers of a large paste
#define FUZZ_INSERT_MAX 60
#define FUZZ_DELETE_MAX 80

static void edit_like_a_person(struct sim_room *room, struct world *world)
{
    uint64_t length = sim_room_length(room);
    if (room->cursor > length)
        room->cursor = length;
    uint64_t draw = world_random(world, 100);
    if (draw < 12) {
        room->cursor = world_random(world, length + 1);
    } else if (draw < 25 && room->cursor > 0) { // backspace, a key at a time
        uint64_t keys = world_between(world, 1, 4);
        for (uint64_t i = 0; i < keys && room->cursor > 0; i++)
            sim_room_delete(room, room->cursor - 1, 1);
    } else {
        uint32_t keys = (uint32_t)world_between(world, 1, 6);
        for (uint32_t i = 0; i < keys; i++)
            sim_room_insert(room, room->cursor, 1);
    }
}

static void edit_like_a_fuzzer(struct sim_room *room, struct world *world)
{
    uint64_t length = sim_room_length(room);
    uint64_t at = world_random(world, length + 1);
    uint64_t draw = world_random(world, 1000);
    if (draw < 3)
        sim_room_insert(room, at, (uint32_t)world_between(world, 100, PASTE_MAX));
    else if (draw < (length > LENGTH_CALM ? 350u : 550u))
        sim_room_insert(room, at, (uint32_t)world_between(world, 1, FUZZ_INSERT_MAX));
    else if (draw < 600)
        sim_room_insert(room, 0, 1); // at the very start, over and over
    else
        sim_room_delete(room, at, (uint32_t)world_between(world, 1, FUZZ_DELETE_MAX));
}

static enum weft_status write_mark(struct weft_doc *doc, uint64_t from, uint64_t to,
                                   struct weft_rich_values marks)
{
    struct weft_rich_writer *writer;
    struct weft_cursor ends[2];
    if (weft_doc_cursor_at(&ends[0], doc, WEFT_SCALARS, from, WEFT_BEFORE) ||
        weft_doc_cursor_at(&ends[1], doc, WEFT_SCALARS, to, WEFT_BEFORE))
        return WEFT_RANGE;
    enum weft_status status = weft_rich_writer_create(&writer, doc, WEFT_RUN_NOTES);
    if (status)
        return status;
    status = weft_rich_mark(writer, ends[0], ends[1], marks);
    if (status == WEFT_OK)
        status = weft_rich_commit(writer);
    weft_rich_writer_destroy(writer);
    return status;
}

void sim_room_annotate(struct sim_room *room, uint64_t from, uint64_t to, bool comment)
{
    struct world *world = &room->client->cluster->world;
    uint8_t digit = (uint8_t)('0' + world_random(world, 3));
    struct weft_rich_value value = {.key = (const uint8_t *)(comment ? "body" : "bold"),
                                    .key_size = 4,
                                    .type = WEFT_RICH_JSON,
                                    .json = &digit,
                                    .json_size = 1};
    struct weft_rich_values values = {&value, 1};
    struct weft_id id;
    // Reading keeps the index up to date step by step. The survey compares it with a new one.
    enum weft_status status = weft_rich_changes(room->doc, WEFT_SCALARS, NULL, NULL);
    if (status == WEFT_OK)
        status = comment
                     ? weft_rich_add_comment(&id, room->doc, WEFT_SCALARS, from, to - from, values)
                     : write_mark(room->doc, from, to, values);
    if (status)
        world_fail(world, "client %u cannot write a note: %s", room->client->index,
                   weft_status_text(status));
    room->next_seq++; // a note is an atom without markers
    sim_room_add_op(room, false, room->op_markers.count, 0);
    sim_room_check_seq(room);
}

/// Writes a mark or a comment on some text, if there is any.
static void annotate(struct sim_room *room, struct world *world)
{
    uint64_t length = sim_room_length(room);
    if (length == 0)
        return;
    uint64_t from = world_random(world, length);
    uint64_t to = from + 1 + world_random(world, length - from);
    sim_room_annotate(room, from, to, world_random(world, 5) == 0);
}

void sim_room_edit(struct sim_room *room)
{
    struct world *world = &room->client->cluster->world;
    if (room->client->cluster->plan.notes && world_random(world, 4) == 0)
        annotate(room, world);
    else if (room->client->typist)
        edit_like_a_person(room, world);
    else
        edit_like_a_fuzzer(room, world);
}
