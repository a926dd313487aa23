// SPDX-License-Identifier: MIT
// Implements the part of node/clients/presence.h for clients.
#include "node/clients/presence.h"

#include <string.h>

#include <weft/labels.h>

#include "base/endian.h"
#include "base/hash.h"
#include "base/utf8.h"
#include "node/access/principal.h"
#include "node/basics/basics.h"
#include "node/basics/json.h"
#include "node/basics/shared_frame.h"
#include "node/clients/client.h"
#include "node/clients/presence_people.h"
#include "node/clients/presence_summary.h"
#include "node/clients/subscription.h"
#include "node/rooms/memory_budget.h"
#include "node/rooms/room.h"

#define MESSAGE_OVERHEAD 32U // of a PRESENCE message
#define PERSON_OVERHEAD 16U  // of each entry in it
#define SHOWN_UTF16_MAX 40U  // of a name in the editor
#define CHOSEN_BYTES_MAX (4U * SHOWN_UTF16_MAX)

uint64_t presence_number(struct node *node, struct span secret)
{
    uint8_t bytes[16];
    struct hash hash;
    if (!secret.data)
        return node_random(node);
    hash_init(&hash, sizeof(bytes));
    hash_update(&hash, secret.data, secret.size);
    hash_finish(&hash, bytes, sizeof(bytes));
    return endian_get_u64(bytes);
}

// ----------------------------------------------------------------------------------------- clients

void presence_enter(struct node *node, struct subscription *subscription)
{
    const struct presence *presence = &subscription->room->presence;
    subscription->presence_sent = list_is_empty(&presence->people) ? presence->changes : 0;
    presence_open_room(node, subscription->room);
}

void presence_leave(struct node *node, struct subscription *subscription)
{
    if (subscription->person)
        people_mark_gone(node, subscription->room, subscription->person);
}

void presence_close(struct node *node, struct room *room)
{
    if (list_has(&node->clients.subscribed_rooms, &room->subscribed_rooms) ||
        !list_is_empty(&room->presence.people))
        people_schedule(node, room);
}

/// Finds or adds the person that a subscription represents.
/// @param problem_out The reason if there is none; NULL if a later connection represents the
/// person.
static struct person *person_of(struct node *node, const struct subscription *subscription,
                                const char **problem_out)
{
    const struct client *client = &node->clients.table[subscription->slot];
    struct presence *presence = &subscription->room->presence;
    struct person *person =
        subscription->person ? subscription->person : people_find(presence, client->who);
    *problem_out = NULL;
    if (person)
        return person->speaker.connection > client->connection ? NULL : person;
    if (presence->count >= PRESENCE_PEOPLE_MAX) {
        node->metrics.limit_hits++;
        *problem_out = "too many people are in this document";
        return NULL;
    }
    person = people_add(node, presence, client->who);
    *problem_out = person ? NULL : "out of memory";
    return person;
}

/// Returns the position of an object's closing brace; 0: `state` is not an object.
static size_t end_of_object(struct span state)
{
    size_t end = state.size;
    while (end > 0 && memchr(" \t\r\n", state.data[end - 1], 4))
        end--;
    return end > 1 && state.data[end - 1] == '}' ? end - 1 : 0;
}

/// Names a guest: the name that they chose and a mark, short enough that editors show both. JSON
/// has many ways to write a text, and others may read a name where none is found here. So every
/// other guest is called "Guest".
static struct span name_guest(uint8_t out[CHOSEN_BYTES_MAX], struct span state)
{
    static const char nameless[] = "Guest";
    static const char mark[] = " (guest)";
    size_t size = json_find(out, CHOSEN_BYTES_MAX, state, span_of_text("name"));
    size_t end = 0, units = strlen(mark);
    if (!utf8_is_valid((struct span){out, size}))
        size = 0;
    while (end < size) {
        uint32_t step = utf8_lead_size(out[end]);
        units += step == 4 ? 2 : 1;
        if (units > SHOWN_UTF16_MAX || end + step + strlen(mark) > WEFT_NAME_BYTES_MAX)
            break;
        end += step;
    }
    while (end > 0 && out[end - 1] == ' ')
        end--;
    if (!weft_name_is_valid(out, end) ||
        span_equal((struct span){out, end}, span_of_text(nameless)))
        return span_of_text(nameless);
    memcpy(out + end, mark, strlen(mark));
    return (struct span){out, end + strlen(mark)};
}

/// Nobody may pass for someone else: in the state of `weft-client`, whoever is signed in has the
/// name that their credential gives them, and all others are guests. What is added counts, since it
/// comes last.
/// @param state Updated; in node->scratch if it was changed.
/// @return NULL, or the reason why it is refused.
static const char *put_name(struct node *node, const struct subscription *subscription,
                            struct span *state)
{
    uint8_t chosen[CHOSEN_BYTES_MAX];
    uint8_t listed[WEFT_NAME_BYTES_MAX];
    const struct principal *who = node->clients.table[subscription->slot].principal;
    if (!node->guard || (who && who->all))
        return NULL;
    struct span name = who ? principal_name(node, who) : (struct span){0};
    if (name.size == 0)
        name = name_guest(chosen, *state);
    size_t end = end_of_object(*state);
    if (end > 0) {
        node->scratch.size = 0;
        struct json json = {.out = &node->scratch};
        json.failed = weft_buffer_append(&node->scratch, state->data, end) != WEFT_OK;
        json_add_string(&json, "name", name);
        json_raw(&json, "}");
        if (json.failed)
            return "out of memory";
        *state = span_of_buffer(&node->scratch);
    }
    // Lists of documents find a name even in broken JSON, where the added one may not count.
    size_t size = json_find(listed, sizeof(listed), *state, span_of_text("name"));
    return size == 0 || span_equal((struct span){listed, size}, name)
               ? NULL
               : "the state is not valid JSON";
}

/// Takes a client's state.
/// @return NULL, or the reason why it was refused. Static.
static const char *take(struct node *node, struct subscription *subscription, struct span state)
{
    if (!state.data)
        return "the state must be a byte string";
    const char *problem = put_name(node, subscription, &state);
    if (problem)
        return problem;
    if (state.size > PRESENCE_BYTES_MAX)
        return "the state is too large";
    if (memory_budget_admit(node, &(struct memory_work){.size = state.size}))
        return MEMORY_SHORT_TEXT;
    struct person *person = person_of(node, subscription, &problem);
    if (!person)
        return problem;
    struct speaker speaker = {.subscription = subscription,
                              .connection = node->clients.table[subscription->slot].connection};
    return people_set_state(node, subscription->room, person, &speaker, state) ? NULL
                                                                               : "out of memory";
}

void presence_from_client(struct node *node, struct client_id id,
                          const struct wire_message *message)
{
    struct subscription *subscription = subscription_find(client_find(node, id), message->room);
    if (!subscription)
        return; // it left, or an EPOCH is on its way
    if (!message->has_state) {
        presence_leave(node, subscription);
        return;
    }
    const char *problem = take(node, subscription, message->state);
    if (problem && !subscription->presence_refused)
        client_refuse(node, id, message->room, WIRE_NONE, WIRE_PRESENCE_REFUSED, problem);
    subscription->presence_refused = problem != NULL;
}

// ----------------------------------------------------------------------------------------- sending

/// Adds the people who changed after `from` to a message, as many as fit.
/// @return The last change it includes.
static uint64_t gather(const struct node *node, const struct presence *presence, uint64_t from,
                       struct wire_message *message)
{
    size_t left = node->limits.frame_bytes_max - MESSAGE_OVERHEAD;
    const struct person *person = NULL;
    uint64_t to = from;
    for (struct person *each = person_at(presence->people.last); each && each->changed > from;) {
        person = each;
        each = person_at(each->link.previous);
    }
    for (; person; person = person_at(person->link.next)) {
        size_t size = person->state.size + PERSON_OVERHEAD;
        if (size > left || message->people_count == WIRE_PEOPLE_MAX)
            return to;
        to = person->changed;
        if (!person->gone || from > 0) {
            left -= size;
            message->people[message->people_count++] = (struct wire_person){
                person->who, person->gone ? (struct span){0} : span_of_buffer(&person->state)};
        }
    }
    return presence->changes;
}

/// Returns the message with all changes after `from`. It is created once for everybody who needs
/// the same.
static const struct presence_frame *frame_since(struct node *node, const struct room *room,
                                                uint64_t from)
{
    struct presence_frame *made = &node->clients.presence_frame;
    struct wire_message message;
    if (made->frame && made->room_number == room->number && made->from == from &&
        made->changes == room->presence.changes)
        return made;
    frame_release(made->frame);
    memset(&message, 0, offsetof(struct wire_message, deltas));
    message.type = WIRE_NODE_PRESENCE;
    message.room = room->number;
    message.all = from == 0;
    *made = (struct presence_frame){
        .room_number = room->number, .from = from, .changes = room->presence.changes};
    made->to = gather(node, &room->presence, from, &message);
    made->frame = frame_of(node, &message);
    return made->frame ? made : NULL;
}

void presence_flush(struct node *node, struct subscription *subscription)
{
    const struct client *client = &node->clients.table[subscription->slot];
    struct room *room = subscription->room;
    while (subscription->presence_sent != room->presence.changes && !client->blocked &&
           client->state == CLIENT_READY && !room->renewal.pending) {
        if (subscription->presence_sent < room->presence.forgotten)
            subscription->presence_sent = 0;
        const struct presence_frame *made = frame_since(node, room, subscription->presence_sent);
        if (!made) {
            people_schedule(node, room); // no memory now, try again
            return;
        }
        subscription->presence_sent = made->to;
        node->clients.presence_sent += made->frame->size + PRESENCE_SEND_BYTES;
        client_push(node, subscription->slot, made->frame);
    }
}

/// Frees people who left, once all readers have been told.
static void forget_gone(struct node *node, struct presence *presence)
{
    for (struct person *person = person_at(presence->people.first), *next; person; person = next) {
        next = person_at(person->link.next);
        if (person->gone) {
            presence->forgotten = person->changed;
            people_remove(node, presence, person);
        }
    }
}

static void send_changes(struct node *node, struct room *room)
{
    uint64_t before = node->clients.presence_sent;
    for (uint32_t i = 0; i < room->subscription_count; i++)
        presence_flush(node, room->subscriptions[i]);
    room->presence.sent = room->presence.changes;
    room->presence.throttled_until_ms =
        node->now_ms + PRESENCE_MS + (node->clients.presence_sent - before) / PRESENCE_SENT_PER_MS;
    if (!presence_broadcast(node, room))
        people_schedule(node, room); // later
    else if (room->subscription_count > 0)
        forget_gone(node, &room->presence);
    else
        presence_drop_room(node, room);
}

/// Takes the first room with presence changes.
/// @return NULL if there is none.
static struct room *next_room(struct node *node)
{
    struct room *room = node->clients.presence_first;
    if (room) {
        node->clients.presence_first = room->presence_next;
        node->clients.presence_last =
            node->clients.presence_first ? node->clients.presence_last : NULL;
        room->lists &= (uint8_t)~ROOM_IN_PRESENCE;
    }
    return room;
}

void presence_turn(struct node *node)
{
    struct room *last = node->clients.presence_last;
    if (last && node->now_ms - node->clients.presence_ms >= PRESENCE_MS) {
        node->clients.presence_ms = node->now_ms;
        node->clients.presence_broadcast_bytes = 0;
        for (struct room *room = NULL; room != last;) {
            room = next_room(node);
            if (node->now_ms >= room->presence.throttled_until_ms) {
                send_changes(node, room);
                room_update_idle(node, room);
            } else {
                people_schedule(node, room);
            }
        }
    }
    frame_release(node->clients.presence_frame.frame);
    node->clients.presence_frame.frame = NULL;
}

void presence_finish(struct node *node)
{
    for (struct room *room = next_room(node); room; room = next_room(node)) {
        presence_drop_room(node, room);
        room_update_idle(node, room);
    }
    frame_release(node->clients.presence_frame.frame);
    node->clients.presence_frame.frame = NULL;
    presence_summary_finish(node);
}
