// SPDX-License-Identifier: MIT
// Reads a room's history or text in pieces. A reader ends when the room loses its document.
#include <assert.h>

#include "node/rooms/room.h"

static void add_reader(struct room *room, struct room_reader *reader, struct room_reader fresh)
{
    room_read_end(reader);
    *reader = fresh;
    reader->next = room->readers;
    reader->link = &room->readers;
    if (reader->next)
        reader->next->link = &reader->next;
    room->readers = reader;
}

enum weft_status room_read(struct room *room, struct room_reader *reader, struct span version)
{
    assert(room->doc);
    struct room_reader fresh = {0};
    enum weft_status status =
        weft_delta_reader_create(&fresh.deltas, room->doc, version.data, version.size);
    if (status == WEFT_OK)
        add_reader(room, reader, fresh);
    return status;
}

enum weft_status room_read_text(struct room *room, struct room_reader *reader)
{
    assert(room->doc);
    struct room_reader fresh = {0};
    enum weft_status status = weft_text_reader_create(&fresh.text, room->doc);
    if (status == WEFT_OK)
        add_reader(room, reader, fresh);
    return status;
}

void room_read_end(struct room_reader *reader)
{
    if (reader->link) {
        *reader->link = reader->next;
        if (reader->next)
            reader->next->link = reader->link;
        weft_delta_reader_destroy(reader->deltas);
        weft_text_reader_destroy(reader->text);
        *reader = (struct room_reader){0};
    }
}
