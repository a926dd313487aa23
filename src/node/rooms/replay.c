// SPDX-License-Identifier: MIT
// Implements node/rooms/replay.h.
#include "node/rooms/replay.h"

#include <assert.h>

#include <zlib.h>

#include "node/basics/basics.h"
#include "node/basics/frame.h"
#include "node/rooms/room.h"

enum {
    DELTA_OVERHEAD_BYTES = 64, // the part of a frame that is left for the message around a delta
    COMPRESS_BYTES_MIN = 2048, // a smaller delta needs about as many packets either way
    REPLAY_ATOMS_MIN = 2048,
    OUTGROWN_DIVISOR = 8, // the frames are renewed once the history has grown by an eighth
};

/// Replaces `delta` by its compressed form in `buffer`, unless that is not smaller.
static bool compress_delta(struct span *delta, struct weft_buffer *buffer)
{
    uLongf size = delta->size - 1;
    if (weft_buffer_reserve(buffer, size) ||
        compress2(buffer->data, &size, delta->data, delta->size, Z_DEFAULT_COMPRESSION) != Z_OK)
        return false;
    *delta = (struct span){buffer->data, size};
    return true;
}

enum weft_status replay_read(struct frame **frame_out, struct node *node, const struct room *room,
                             struct room_reader *reader, bool compress)
{
    node->scratch.size = 0;
    enum weft_status status = weft_delta_reader_next(
        &node->scratch, reader->deltas, node->limits.frame_bytes_max - DELTA_OVERHEAD_BYTES);
    if (status)
        return status;
    if (node->scratch.size == 0) {
        *frame_out = NULL;
        return WEFT_OK;
    }
    struct wire_message message = {.type = WIRE_NODE_DELTA,
                                   .room = room->number,
                                   .deltas[0] = span_of_buffer(&node->scratch),
                                   .delta_count = 1};
    struct weft_buffer compressed;
    weft_buffer_init(&compressed, &node->allocator);
    if (compress && node->scratch.size >= COMPRESS_BYTES_MIN &&
        compress_delta(&message.deltas[0], &compressed))
        message.type = WIRE_COMPRESSED_DELTA;
    struct frame *frame = frame_of(node, &message);
    weft_buffer_finish(&compressed);
    if (!frame)
        return WEFT_NO_MEMORY;
    *frame_out = frame;
    return WEFT_OK;
}

void replay_drop(struct node *node, struct room *room)
{
    struct replay *replay = &room->replay;
    room_read_end(&replay->reader);
    for (uint32_t i = 0; i < replay->count; i++)
        frame_release(replay->frames[i]);
    node_free(node, replay->frames, replay->capacity * sizeof(struct frame *));
    weft_buffer_finish(&replay->version);
    node->metrics.documents_bytes -= replay->bytes;
    *replay = (struct replay){.generation = replay->generation + 1};
    weft_buffer_init(&replay->version, &node->allocator);
}

bool replay_open(struct node *node, struct room *room)
{
    struct replay *replay = &room->replay;
    uint64_t atoms = weft_doc_stats(room->doc).atoms;
    bool outgrown =
        replay_is_complete(replay) && atoms - replay->atoms > replay->atoms / OUTGROWN_DIVISOR;
    if (outgrown || replay->room_number != room->number)
        replay_drop(node, room);
    if (replay_is_complete(replay) || replay->reader.deltas)
        return true;
    if (atoms < REPLAY_ATOMS_MIN ||
        node->metrics.documents_bytes >= node->limits.documents_bytes_max)
        return false;
    replay->room_number = room->number;
    return room_read(room, &replay->reader, (struct span){0}) == WEFT_OK;
}

enum weft_status replay_extend(struct node *node, struct room *room)
{
    struct replay *replay = &room->replay;
    struct frame *frame;
    assert(room_clean(room) && replay->reader.deltas && !replay_is_complete(replay));
    if (node_grow(node, &replay->frames, &replay->capacity, replay->count,
                  sizeof(struct frame *)) ||
        replay_read(&frame, node, room, &replay->reader, true))
        goto fail;
    if (frame) {
        replay->frames[replay->count++] = frame;
        replay->bytes += frame->size;
        node->metrics.documents_bytes += frame->size;
        return WEFT_OK;
    }
    if (weft_doc_version(&replay->version, room->doc))
        goto fail;
    replay->atoms = weft_doc_stats(room->doc).atoms;
    room_read_end(&replay->reader);
    return WEFT_OK;

fail:
    replay_drop(node, room);
    return WEFT_NO_MEMORY;
}
