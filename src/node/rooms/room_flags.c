// SPDX-License-Identifier: MIT
// Notes changes of rooms for the turn to act on. Nothing here sends anything.
#include "node/rooms/room.h"

#include <string.h>

// ------------------------------------------------------------------------------------------- marks

void room_set_flag(struct node *node, struct room *room, enum room_flag flag)
{
    if (room->pending_flags == 0) {
        room->flagged_next = node->rooms.flagged;
        node->rooms.flagged = room;
    }
    room->pending_flags |= flag;
    room_settle(node, room);
}

void room_renumber(struct node *node, struct room *room)
{
    room->number = node->rooms.next_number++;
}

void room_replaced(struct node *node, struct room *room)
{
    room_renumber(node, room);
    room->epoch_notice = true;
    room_set_flag(node, room, ROOM_REPLACED);
}

struct room *room_pop_flagged(struct node *node, uint32_t *flags_out)
{
    struct room *room = node->rooms.flagged;
    if (room) {
        node->rooms.flagged = room->flagged_next;
        room->flagged_next = NULL;
        *flags_out = room->pending_flags;
        room->pending_flags = 0;
    }
    return room;
}

void room_turn(struct node *node, struct room *room)
{
    if (!(room->lists & ROOM_IN_TURN)) {
        room->lists |= ROOM_IN_TURN;
        room->turn_next = node->rooms.turn;
        node->rooms.turn = room;
        room_settle(node, room);
    }
}

struct room *room_take_turns(struct node *node)
{
    struct room *list = node->rooms.turn;
    node->rooms.turn = NULL;
    return list;
}

struct room *room_next_turn(struct room **list)
{
    struct room *room = *list;
    if (room) {
        *list = room->turn_next;
        room->turn_next = NULL;
        room->lists &= (uint8_t)~ROOM_IN_TURN;
    }
    return room;
}

// ------------------------------------------------------------------------------------------- published

static void queue_for_publishing(struct node *node, struct room *room, struct weft_buffer *deltas,
                                 struct span delta, uint64_t by)
{
    struct unpublished_head head = {by, (uint32_t)delta.size};
    if (weft_buffer_reserve(deltas, sizeof(head) + delta.size) ||
        weft_buffer_append(deltas, &head, sizeof(head)) ||
        weft_buffer_append(deltas, delta.data, delta.size))
        room_set_flag(node, room, ROOM_RESYNC);
}

void room_publish(struct node *node, struct room *room, struct span delta, bool now, uint64_t by)
{
    // Publish it after edits that wait for their batch, since it may refer to one that also arrived
    // another way.
    now = now && room->held.size == 0;
    // Subscribers are still in the old epoch.
    if (room->subscription_count > 0 && !room->epoch_notice)
        queue_for_publishing(node, room, now ? &room->unpublished : &room->held, delta, by);
    if (now)
        room_turn(node, room);
}

void room_publish_former(struct node *node, struct room *room, struct span delta)
{
    queue_for_publishing(node, room, &room->held, delta, 0); // sent before subscribers are notified
}
