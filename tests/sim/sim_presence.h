// SPDX-License-Identifier: MIT
// One client's view of who is in a document. May include: codec/wire.h.
#ifndef WEFT_SIM_PRESENCE_H
#define WEFT_SIM_PRESENCE_H

#include <stddef.h>
#include <stdint.h>

#include "codec/wire.h"

struct cluster;
struct sim_client;
struct sim_room;

#define SIM_PEOPLE_MAX 64

struct sim_people {
    uint64_t own; // the client's number
    uint32_t count;
    struct {
        uint64_t who;
        uint32_t state;
    } items[SIM_PEOPLE_MAX];
};

/// The client joined: it knows of nobody, and says what it is.
void sim_people_begin(struct sim_room *room, uint64_t own);
/// Takes a PRESENCE message.
void sim_people_hear(struct sim_room *room, const struct wire_message *message);
/// Now and then a client says something else of itself, or nothing more.
void sim_people_speak(struct sim_client *client);
/// Whether the client takes those to be here who are, and nobody else.
/// @param why What differs.
bool sim_people_agree(const struct cluster *cluster, const struct sim_room *room, char *why,
                      size_t why_size);
/// The node has refused the state. The client sends it again later, as after its next move.
void sim_people_refused(struct sim_room *room);

#endif
