// SPDX-License-Identifier: MIT
// Presence in the simulator. A state is a four-byte number.
#include "sim_presence.h"

#include <stdio.h>
#include <string.h>

#include "cluster.h"
#include "sim_client.h"
#include "sim_room.h"

#define AGAIN_US 1000000

static void say(struct sim_room *room)
{
    const uint32_t *state = &room->client->says;
    if (room->state == ROOM_IN)
        sim_client_send(
            room->client,
            &(struct wire_message){.type = WIRE_PRESENCE,
                                   .room = room->number_of_room,
                                   .state = {*state ? (const void *)state : NULL, sizeof *state}});
}

void sim_people_begin(struct sim_room *room, uint64_t own)
{
    room->people.count = 0;
    room->people.own = own;
    if (room->client->says != 0)
        say(room);
}

/// A node reports only the first of several refusals, so this goes on until memory is back.
static void say_again(void *context, uint64_t is_last, uint64_t, void *)
{
    struct sim_room *room = context;
    if (!room->client)
        return; // it has ended
    struct cluster *cluster = room->client->cluster;
    say(room);
    if (!is_last)
        world_after(&cluster->world, AGAIN_US, say_again, room, cluster->quiet, 0, NULL);
}

void sim_people_refused(struct sim_room *room)
{
    world_after(&room->client->cluster->world, AGAIN_US, say_again, room, false, 0, NULL);
}

void sim_people_hear(struct sim_room *room, const struct wire_message *message)
{
    struct sim_people *people = &room->people;
    people->count = message->all ? 0 : people->count;
    for (uint32_t i = 0; i < message->people_count; i++) {
        const struct wire_person *person = &message->people[i];
        uint32_t at = 0;
        while (at < people->count && people->items[at].who != person->who)
            at++;
        if (!person->state.data) {
            if (at < people->count)
                people->items[at] = people->items[--people->count];
            continue;
        }
        if (at == SIM_PEOPLE_MAX || person->state.size != sizeof people->items[at].state) {
            world_fail(&room->client->cluster->world, "client %u document %u: someone of %zu bytes",
                       room->client->index, room->document, person->state.size);
            return;
        }
        people->items[at].who = person->who;
        memcpy(&people->items[at].state, person->state.data, sizeof people->items[at].state);
        people->count += at == people->count;
    }
}

void sim_people_speak(struct sim_client *client)
{
    struct world *world = &client->cluster->world;
    if (!world_chance(world, 20))
        return;
    client->says = world_chance(world, 150) ? 0 : 1 + (uint32_t)world_random(world, 1000);
    for (uint32_t i = 0; i < client->room_count; i++)
        say(&client->rooms[i]);
}

static bool knows(const struct sim_people *people, uint64_t who, uint32_t state)
{
    for (uint32_t i = 0; i < people->count; i++)
        if (people->items[i].who == who)
            return people->items[i].state == state;
    return false;
}

bool sim_people_agree(const struct cluster *cluster, const struct sim_room *room, char *why,
                      size_t why_size)
{
    uint32_t here = 0;
    for (uint32_t c = 0; c < cluster->client_count; c++) {
        const struct sim_client *client = cluster->clients[c];
        for (uint32_t r = 0; r < client->room_count && client->says != 0; r++) {
            if (client->rooms[r].document != room->document)
                continue;
            here++;
            snprintf(why, why_size, "client %u does not know that client %u is in document %u",
                     room->client->index, c, room->document);
            if (!knows(&room->people, client->rooms[r].people.own, client->says))
                return false;
        }
    }
    snprintf(why, why_size, "client %u takes %u to be in document %u, where %u are",
             room->client->index, room->people.count, room->document, here);
    return room->people.count == here;
}
