// SPDX-License-Identifier: MIT
// The client's half of docs/reference/wire-protocol.md for one room, and the evidence that it
// yields.
#include "sim_room.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "codec/delta.h"

#include "cluster.h"
#include "sim_client.h"

#define JOIN_TIMEOUT_US 12000000

static struct world *world_of(const struct sim_room *room)
{
    return &room->client->cluster->world;
}

static struct ledger *ledger_of(const struct sim_room *room)
{
    return &room->client->cluster->ledger;
}

void sim_room_must(const struct sim_room *room, enum weft_status status, const char *what)
{
    if (status != WEFT_OK)
        world_fail(world_of(room), "client %u document %u: %s: %s", room->client->index,
                   room->document, what, weft_status_text(status));
}

// --------------------------------------------------------------------------------------- document

/// Keeps the mirror.
static void observe(void *context, uint64_t index, uint64_t deleted, const uint8_t *text,
                    size_t text_size)
{
    struct sim_room *room = context;
    struct ledger *ledger = ledger_of(room);
    struct marker_list *mirror = &room->mirror;
    struct marker_list new = {0};
    if (index + deleted > mirror->count ||
        !ledger_read_text(ledger, &new, (struct span){text, text_size})) {
        world_fail(world_of(room), "client %u document %u: observer told of %llu+%llu in %u",
                   room->client->index, room->document, (unsigned long long)index,
                   (unsigned long long)deleted, mirror->count);
        marker_list_finish(&new);
        return;
    }
    marker_list_splice(mirror, (uint32_t)index, (uint32_t)deleted, &new);
    marker_list_finish(&new);
}

void sim_room_create_document(struct sim_room *room, const struct weft_epoch *epoch)
{
    struct span name = cluster_document_name(room->document);
    struct weft_doc_options options = {.name = name.data, .name_size = name.size, .epoch = *epoch};
    weft_doc_destroy(room->doc);
    room->doc = NULL;
    sim_room_must(room, weft_doc_create(&room->doc, &options), "weft_doc_create");
    room->agent = sim_client_agent(room->client);
    sim_room_must(room, weft_doc_set_agent(room->doc, room->agent), "weft_doc_set_agent");
    weft_doc_observe(room->doc, observe, room);
    room->epoch = *epoch;
    room->next_seq = 0;
    room->cursor = 0;
    room->mirror.count = 0;
    room->op_count = 0;
    room->op_markers.count = 0;
    room->token.size = 0;
    room->saved.size = 0;
    room->synced = false;
}

static void drop_sents(struct sim_room *room)
{
    for (uint32_t i = 0; i < room->sent_count; i++)
        marker_list_finish(&room->sents[i].whole);
    room->sent_count = 0;
}

void sim_room_init(struct sim_room *room, struct sim_client *client, uint32_t document)
{
    *room = (struct sim_room){.client = client, .document = document};
    weft_buffer_init(&room->node_version, NULL);
    weft_buffer_init(&room->token, NULL);
    weft_buffer_init(&room->saved, NULL);
    weft_buffer_init(&room->overdue, NULL);
    weft_buffer_init(&room->token_version, NULL);
    sim_former_init(&room->former);
    sim_room_create_document(room, &(struct weft_epoch){0});
}

void sim_room_finish(struct sim_room *room)
{
    drop_sents(room);
    weft_doc_destroy(room->doc);
    free(room->ops);
    free(room->sents);
    marker_list_finish(&room->op_markers);
    marker_list_finish(&room->mirror);
    weft_buffer_finish(&room->node_version);
    weft_buffer_finish(&room->token);
    weft_buffer_finish(&room->saved);
    weft_buffer_finish(&room->overdue);
    weft_buffer_finish(&room->token_version);
    sim_former_finish(&room->former);
    *room = (struct sim_room){0};
}

void sim_room_move(struct sim_room *room, const struct sim_room *from, struct sim_client *client)
{
    *room = *from;
    room->client = client;
    weft_doc_observe(room->doc, observe, room);
}

void sim_room_adopt(struct sim_room *room)
{
    sim_former_finish(&room->former);
    room->agent = sim_client_agent(room->client);
    sim_room_must(room, weft_doc_set_agent(room->doc, room->agent), "weft_doc_set_agent");
    room->next_seq = 0;
    room->op_count = 0;
    room->op_markers.count = 0;
}

void sim_room_fork(struct sim_room *room, const struct sim_room *from)
{
    struct weft_buffer parts[3];
    struct weft_doc *doc = NULL;
    struct span name = cluster_document_name(room->document);
    struct weft_doc_options options = {.name = name.data, .name_size = name.size};
    if (room->client->state == CLIENT_ENDED || from->client->state == CLIENT_ENDED ||
        room->client->only_reads || from->next_seq == 0 || weft_doc_stats(from->doc).atoms == 0)
        return;
    for (int i = 0; i < 3; i++)
        weft_buffer_init(&parts[i], NULL);
    sim_room_must(room, weft_doc_snapshot(&parts[0], &parts[1], &parts[2], from->doc),
                  "weft_doc_snapshot");
    struct weft_snapshot snapshot = {parts[0].data, parts[0].size, parts[1].data,
                                     parts[1].size, parts[2].data, parts[2].size};
    sim_room_must(room, weft_doc_load(&doc, &snapshot, &options), "weft_doc_load");
    for (int i = 0; i < 3; i++)
        weft_buffer_finish(&parts[i]);
    if (doc == NULL)
        return;
    world_note(world_of(room), "client %u goes on as client %u in document %u", room->client->index,
               from->client->index, room->document);
    ledger_of(room)->forked[room->document] = true;
    sim_client_go_offline(room->client, world_of(room)->now_us + 50000);
    sim_room_create_document(room, &from->epoch);
    weft_doc_destroy(room->doc);
    room->doc = doc;
    room->agent = from->agent;
    sim_room_must(room, weft_doc_set_agent(doc, room->agent), "weft_doc_set_agent");
    weft_doc_observe(doc, observe, room);
    room->next_seq = from->next_seq;
    for (uint32_t i = 0; i < from->mirror.count; i++)
        marker_list_add(&room->mirror, from->mirror.items[i]);
}

uint64_t sim_room_length(const struct sim_room *room)
{
    return room->mirror.count;
}

bool sim_room_may_edit(const struct sim_room *room)
{
    return room->former.doc == NULL &&
           (room->state != ROOM_JOINING || weft_doc_stats(room->doc).atoms > 0);
}

bool sim_room_is_empty(const struct sim_room *room)
{
    return weft_doc_stats(room->doc).atoms == 0;
}

// ------------------------------------------------------------------------------------------ edits

void sim_room_add_op(struct sim_room *room, bool is_delete, uint32_t first, uint32_t count)
{
    if (room->op_count == room->op_capacity) {
        room->op_capacity = room->op_capacity == 0 ? 16 : room->op_capacity * 2;
        room->ops = world_resize(room->ops, room->op_capacity * sizeof(*room->ops));
    }
    room->next_seq += count;
    room->ops[room->op_count++] = (struct room_op){room->next_seq, is_delete, first, count};
    room->synced = false;
}

void sim_room_check_seq(struct sim_room *room)
{
    uint64_t next = weft_doc_next_seq(room->doc, room->agent);
    // An edit may release parked runs of the other branch. The client goes on until a node refuses.
    if (sim_room_is_forked(room) && next > room->next_seq)
        room->next_seq = next;
    if (next != room->next_seq)
        world_fail(world_of(room), "client %u document %u: next seq is %llu after %llu atoms",
                   room->client->index, room->document, (unsigned long long)next,
                   (unsigned long long)room->next_seq);
}

void sim_room_insert(struct sim_room *room, uint64_t index, uint32_t count)
{
    struct weft_buffer text;
    uint32_t first = room->op_markers.count;
    weft_buffer_init(&text, NULL);
    for (uint32_t i = 0; i < count; i++) {
        uint32_t marker =
            ledger_add(ledger_of(room), room->document, room->client->index, &room->epoch);
        ledger_of(room)->markers[marker].id = (struct weft_id){room->agent, room->next_seq + i};
        marker_list_add(&room->op_markers, marker);
        ledger_append_text(&text, marker);
    }
    if (index > room->mirror.count)
        index = room->mirror.count;
    sim_room_must(room, weft_doc_insert(room->doc, WEFT_SCALARS, index, text.data, text.size),
                  "weft_doc_insert");
    weft_buffer_finish(&text);
    room->cursor = index + count;
    sim_room_add_op(room, false, first, count);
    sim_room_check_seq(room);
}

void sim_room_delete(struct sim_room *room, uint64_t index, uint32_t count)
{
    uint32_t first = room->op_markers.count;
    if (index >= room->mirror.count)
        return;
    if (count > room->mirror.count - index)
        count = room->mirror.count - (uint32_t)index;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t marker = room->mirror.items[index + i];
        ledger_of(room)->markers[marker].delete_issued = true;
        marker_list_add(&room->op_markers, marker);
    }
    sim_room_must(room, weft_doc_delete(room->doc, WEFT_SCALARS, index, count), "weft_doc_delete");
    room->cursor = index;
    sim_room_add_op(room, true, first, count);
    sim_room_check_seq(room);
}

// ---------------------------------------------------------------------------------------- sending

void sim_room_version(struct sim_room *room, struct weft_buffer *out)
{
    out->size = 0;
    sim_room_must(room, weft_doc_version(out, room->doc), "weft_doc_version");
}

bool sim_room_is_forked(const struct sim_room *room)
{
    return ledger_of(room)->forked[room->document];
}

/// What a delta inserts.
static void read_inserted(struct sim_room *room, struct marker_list *out, struct span delta)
{
    struct memory memory;
    struct delta_reader reader;
    struct weft_run run;
    memory_init(&memory, NULL);
    struct weft_allocator allocator = memory_allocator(&memory);
    sim_room_must(room, delta_reader_init(&reader, &allocator, delta), "delta_reader_init");
    while (!world_of(room)->failed && delta_reader_next(&reader, &run) == WEFT_OK)
        if (run.kind == WEFT_RUN_INSERT &&
            !ledger_read_text(ledger_of(room), out, (struct span){run.text, run.text_size}))
            world_fail(world_of(room), "client %u sends text that nobody wrote",
                       room->client->index);
    delta_reader_finish(&reader);
}

/// @param whole NULL, or what an ack says to be there: all that the text shows. Where an author's
/// id was used twice, what was not sent may be another branch's at the node: then an ack is for
/// what the delta has.
static void send_delta(struct sim_room *room, struct span delta, const struct marker_list *whole)
{
    if (room->sent_count == room->sent_capacity) {
        room->sent_capacity = room->sent_capacity == 0 ? 8 : room->sent_capacity * 2;
        room->sents = world_resize(room->sents, room->sent_capacity * sizeof(*room->sents));
    }
    struct room_sent *sent = &room->sents[room->sent_count++];
    *sent = (struct room_sent){.number = ++room->number, .own_end = room->sent_end};
    if (sim_room_is_forked(room))
        read_inserted(room, &sent->whole, delta);
    for (uint32_t i = 0; whole != NULL && !sim_room_is_forked(room) && i < whole->count; i++)
        marker_list_add(&sent->whole, whole->items[i]);
    sim_client_send(room->client, &(struct wire_message){.type = WIRE_DELTA,
                                                         .room = room->number_of_room,
                                                         .number = room->number,
                                                         .deltas[0] = delta,
                                                         .delta_count = 1});
}

void sim_room_push(struct sim_room *room)
{
    struct weft_delta_reader *reader;
    struct weft_buffer piece;
    struct weft_buffer from;
    weft_buffer_init(&piece, NULL);
    weft_buffer_init(&from, NULL);
    sim_room_must(room,
                  weft_doc_overlap(&from, room->doc, room->agent, room->node_version.data,
                                   room->node_version.size),
                  "weft_doc_overlap");
    sim_room_must(room, weft_delta_reader_create(&reader, room->doc, from.data, from.size),
                  "weft_delta_reader_create");
    weft_buffer_finish(&from);
    if (world_of(room)->failed)
        return;
    struct weft_buffer next;
    weft_buffer_init(&next, NULL);
    sim_room_must(room, weft_delta_reader_next(&piece, reader, ROOM_PIECE_BYTES),
                  "weft_delta_reader_next");
    while (piece.size > 0) {
        next.size = 0;
        sim_room_must(room, weft_delta_reader_next(&next, reader, ROOM_PIECE_BYTES),
                      "weft_delta_reader_next");
        // Only with the last piece is all of it there.
        bool last = next.size == 0;
        if (last)
            room->sent_end = room->next_seq;
        send_delta(room, (struct span){piece.data, piece.size}, last ? &room->mirror : NULL);
        struct weft_buffer swapped = piece;
        piece = next;
        next = swapped;
    }
    room->sent_end = room->next_seq;
    weft_delta_reader_destroy(reader);
    weft_buffer_finish(&piece);
    weft_buffer_finish(&next);
}

static void send_own(struct sim_room *room)
{
    struct weft_buffer delta;
    weft_buffer_init(&delta, NULL);
    sim_room_must(room, weft_doc_delta_own(&delta, room->doc, room->agent, room->sent_end),
                  "weft_doc_delta_own");
    if (delta.size > ROOM_PIECE_BYTES) {
        sim_room_push(room); // more than needed, but in pieces
    } else if (delta.size > 0) {
        room->sent_end = room->next_seq;
        send_delta(room, (struct span){delta.data, delta.size}, NULL);
    }
    weft_buffer_finish(&delta);
}

void sim_room_sync(struct sim_room *room)
{
    struct weft_buffer version;
    weft_buffer_init(&version, NULL);
    sim_room_version(room, &version);
    sim_client_send(room->client, &(struct wire_message){.type = WIRE_SYNC,
                                                         .room = room->number_of_room,
                                                         .vector = {version.data, version.size}});
    weft_buffer_finish(&version);
}

static void send_join(struct sim_room *room)
{
    struct weft_buffer version;
    weft_buffer_init(&version, NULL);
    sim_room_version(room, &version);
    room->ref = ++room->client->next_ref;
    room->state = ROOM_JOINING;
    room->since_us = world_of(room)->now_us;
    struct wire_message join = {.type = WIRE_JOIN,
                                .ref = room->ref,
                                .name = cluster_document_name(room->document),
                                .has_epoch = !sim_room_is_empty(room),
                                .epoch = room->epoch,
                                .vector = {version.data, version.size},
                                .flags = sim_room_knows_unsaved(room) ? WIRE_JOIN_UNSAVED : 0};
    if (room->token.size > 0 && world_chance(world_of(room), 500))
        join.token = (struct span){room->token.data, room->token.size};
    sim_client_send(room->client, &join);
    weft_buffer_finish(&version);
}

void sim_room_disconnect(struct sim_room *room)
{
    room->state = ROOM_OUT;
    room->number = 0;
    room->sent_end = 0;
    room->refused = false;
    room->asked = false;
    room->resyncing = false;
    room->overdue_us = 0;
    room->synced = false;
    room->node_version.size = 0;
    memset(room->acked_end, 0, sizeof(room->acked_end));
    memset(room->acked_number, 0, sizeof(room->acked_number));
    drop_sents(room);
}

void sim_room_repeat(struct sim_room *room)
{
    room->sent_end = room->next_seq - 1;
    send_own(room);
}

void sim_room_work(struct sim_room *room)
{
    struct world *world = world_of(room);
    if (world->now_us < room->retry_us)
        return;
    if (room->state == ROOM_OUT) {
        send_join(room);
    } else if (room->state == ROOM_JOINING) {
        if (world->now_us - room->since_us > JOIN_TIMEOUT_US)
            sim_client_go_offline(room->client, world->now_us + 100000);
    } else if ((room->refused || (room->overdue_us > 0 && world->now_us >= room->overdue_us)) &&
               !room->asked) {
        room->asked = true;
        sim_room_sync(room);
    } else if (!room->refused && room->sent_end < room->next_seq) {
        send_own(room);
    }
}

bool sim_room_knows_unsaved(const struct sim_room *room)
{
    return room->client->only_reads || room->client->index % 3 != 0;
}

bool sim_room_is_settled(const struct sim_room *room)
{
    return room->state == ROOM_IN && room->former.doc == NULL && !room->refused &&
           room->acked_end[1] == room->next_seq && room->sent_end == room->next_seq;
}
