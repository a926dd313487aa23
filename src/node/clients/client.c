// SPDX-License-Identifier: MIT
// Implements the table of clients, sending, closing and time-outs. client_messages.c handles
// messages of clients.
#include "node/clients/client.h"

#include <assert.h>
#include <string.h>

#include "node/access/principal.h"
#include "node/basics/basics.h"
#include "node/basics/shared_frame.h"
#include "node/rooms/memory_budget.h"
#include "node/rooms/room.h"

/// Returns the time for time-outs of clients. It stands still while this node is behind.
static uint64_t timeout_clock_ms(const struct node *node)
{
    return node->now_ms - node->clients.late_ms;
}

// ------------------------------------------------------------------------------------------- lists

static void clients_append(struct node *node, struct client_list *list, uint32_t slot)
{
    struct client *client = &node->clients.table[slot];
    client->next = NO_SLOT;
    client->previous = list->last;
    if (list->last != NO_SLOT)
        node->clients.table[list->last].next = slot;
    else
        list->first = slot;
    list->last = slot;
}

static void clients_remove(struct node *node, struct client_list *list, uint32_t slot)
{
    const struct client *client = &node->clients.table[slot];
    if (client->previous != NO_SLOT)
        node->clients.table[client->previous].next = client->next;
    else
        list->first = client->next;
    if (client->next != NO_SLOT)
        node->clients.table[client->next].previous = client->previous;
    else
        list->last = client->previous;
}

static void block(struct node *node, uint32_t slot)
{
    struct client *client = &node->clients.table[slot];
    struct client_list *list = &node->clients.blocked;
    if (client->blocked)
        return;
    client->blocked = true;
    client->blocked_ms = timeout_clock_ms(node);
    client->blocked_next = NO_SLOT;
    client->blocked_previous = list->last;
    if (list->last != NO_SLOT)
        node->clients.table[list->last].blocked_next = slot;
    else
        list->first = slot;
    list->last = slot;
    node->metrics.clients_blocked++;
}

static void unblock(struct node *node, uint32_t slot)
{
    struct client *client = &node->clients.table[slot];
    struct client_list *list = &node->clients.blocked;
    if (!client->blocked)
        return;
    client->blocked = false;
    if (client->blocked_previous != NO_SLOT)
        node->clients.table[client->blocked_previous].blocked_next = client->blocked_next;
    else
        list->first = client->blocked_next;
    if (client->blocked_next != NO_SLOT)
        node->clients.table[client->blocked_next].blocked_previous = client->blocked_previous;
    else
        list->last = client->blocked_previous;
    node->metrics.clients_blocked--;
}

static struct client_list *list_of(struct node *node, const struct client *client)
{
    return client->state == CLIENT_GREETING ? &node->clients.greeting : &node->clients.ready;
}

// ------------------------------------------------------------------------------------------- table

void client_init_all(struct node *node)
{
    struct client_list none = {NO_SLOT, NO_SLOT};
    node->clients.greeting = node->clients.ready = node->clients.blocked = none;
    idmap_init(&node->clients.remote_room, &node->allocator);
}

static bool grow_table(struct node *node, uint32_t slot)
{
    uint32_t capacity = node->clients.capacity ? node->clients.capacity : 64;
    while (capacity <= slot)
        capacity *= 2;
    if (capacity == node->clients.capacity)
        return true;
    size_t old = node->clients.capacity * sizeof(*node->clients.table);
    struct client *clients = node->allocator.resize(node->allocator.context, node->clients.table,
                                                    old, capacity * sizeof(*clients));
    if (!clients)
        return false;
    memset(clients + node->clients.capacity, 0,
           (capacity - node->clients.capacity) * sizeof(*clients));
    node->clients.table = clients;
    node->clients.capacity = capacity;
    if (node->clients.reviews > 0)
        node->clients.reviews = capacity; // otherwise the new slots would take the turns of others
    return true;
}

struct client *client_find(struct node *node, struct client_id id)
{
    if (id.slot >= node->clients.capacity)
        return NULL;
    struct client *client = &node->clients.table[id.slot];
    return client->state != CLIENT_FREE && client->generation == id.generation ? client : NULL;
}

void client_opened(struct node *node, struct client_id id, bool trusted)
{
    node->metrics.client_connects++;
    if (id.slot >= node->limits.clients_max ||
        (!trusted &&
         memory_budget_admit(node, &(struct memory_work){.size = MEMORY_SMALL_BYTES})) ||
        !grow_table(node, id.slot)) {
        node->metrics.limit_hits++;
        node->transport->close(node->transport, id, WIRE_TOO_MANY, wire_code_reason(WIRE_TOO_MANY));
        return;
    }
    struct client *client = &node->clients.table[id.slot];
    assert(client->state == CLIENT_FREE);
    *client = (struct client){
        .generation = id.generation, .state = CLIENT_GREETING, .seen_ms = timeout_clock_ms(node)};
    client->principal = trusted ? principal_trusted() : NULL;
    clients_append(node, &node->clients.greeting, id.slot);
    node->metrics.clients++;
    if (node->draining)
        client_close(node, id, WIRE_DRAINING);
}

void client_ready(struct node *node, uint32_t slot)
{
    clients_remove(node, &node->clients.greeting, slot);
    node->clients.table[slot].state = CLIENT_READY;
    clients_append(node, &node->clients.ready, slot);
}

void client_touch(struct node *node, uint32_t slot)
{
    struct client *client = &node->clients.table[slot];
    client->seen_ms = timeout_clock_ms(node);
    if (client->state == CLIENT_READY && node->clients.ready.last != slot) {
        clients_remove(node, &node->clients.ready, slot); // the list is sorted by last frame
        clients_append(node, &node->clients.ready, slot);
    }
}

/// Removes the first frame from a client's backlog. The caller owns it.
static struct frame *take_backlog(struct node *node, struct client *client)
{
    struct backlog *first = client->backlog;
    struct frame *frame = first->frame;
    client->backlog = first->next;
    client->backlog_last = first->next ? client->backlog_last : NULL;
    client->backlog_bytes -= frame->size;
    node_free(node, first, sizeof(*first));
    return frame;
}

static void drop_backlog(struct node *node, struct client *client)
{
    while (client->backlog)
        frame_release(take_backlog(node, client));
}

void client_free(struct node *node, uint32_t slot)
{
    struct client *client = &node->clients.table[slot];
    drop_backlog(node, client);
    unblock(node, slot);
    if (client->state != CLIENT_CLOSING)
        clients_remove(node, list_of(node, client), slot);
    client->state = CLIENT_FREE;
    principal_release(node, client->principal);
    client->principal = NULL;
    node->metrics.clients--;
}

void client_close(struct node *node, struct client_id id, uint32_t code)
{
    struct client *client = client_find(node, id);
    if (!client || client->state == CLIENT_CLOSING)
        return;
    clients_remove(node, list_of(node, client), id.slot);
    client->state = CLIENT_CLOSING;
    drop_backlog(node, client);
    if (code < 4500)
        node->metrics.client_closes_bad++;
    else
        node->metrics.client_closes++;
    node_log(node, code == WIRE_DRAINING ? NODE_LOG_DEBUG : NODE_LOG_INFO, "client_closed",
             "client=%u.%u code=%u reason=%s", id.slot, id.generation, code,
             wire_code_reason(code));
    node->transport->close(node->transport, id, (uint16_t)code, wire_code_reason(code));
}

// ----------------------------------------------------------------------------------------- sending

void client_push(struct node *node, uint32_t slot, struct frame *frame)
{
    struct client *client = &node->clients.table[slot];
    struct client_id id = {slot, client->generation};
    assert(!client->blocked);
    if (frame->size > MEMORY_UNMEASURED_BYTES &&
        memory_budget_admit(node, &(struct memory_work){.size = frame->size})) {
        client_close(node, id, WIRE_TOO_MANY); // the transport copies what the client does not read
        block(node, slot);
        return;
    }
    node->metrics.frames_sent++;
    if (!node->transport->send(node->transport, id, frame))
        block(node, slot);
}

/// Keeps a frame for later. Closes a client that requests much and reads nothing.
static void add_to_backlog(struct node *node, struct client_id id, struct client *client,
                           struct frame *frame)
{
    uint64_t bytes = (uint64_t)client->backlog_bytes + frame->size;
    if (bytes > CLIENT_BACKLOG_BYTES ||
        memory_budget_admit(node, &(struct memory_work){.size = bytes * CLIENT_BACKLOG_WEIGHT})) {
        node->metrics.limit_hits++;
        client_close(node, id, WIRE_SLOW_CONSUMER);
        return;
    }
    struct backlog *last = node_alloc(node, sizeof(*last));
    if (!last) {
        client_close(node, id, WIRE_INTERNAL);
        return;
    }
    last->frame = frame_retain(frame);
    client->backlog_bytes += frame->size;
    if (client->backlog_last)
        client->backlog_last->next = last;
    else
        client->backlog = last;
    client->backlog_last = last;
}

/// Like client_send(). The caller keeps its reference to the frame.
static void send_frame(struct node *node, struct client_id id, struct frame *frame)
{
    struct client *client = client_find(node, id);
    if (!client || client->state == CLIENT_CLOSING)
        return;
    if (client->blocked || client->backlog)
        add_to_backlog(node, id, client, frame);
    else
        client_push(node, id.slot, frame);
}

void client_send(struct node *node, struct client_id id, const struct wire_message *message)
{
    if (!client_find(node, id))
        return;
    struct frame *frame = frame_of(node, message);
    if (!frame) {
        client_close(node, id, WIRE_INTERNAL);
        return;
    }
    send_frame(node, id, frame);
    frame_release(frame);
}

void client_error(struct node *node, struct client_id id, const struct client_error *error)
{
    struct wire_message message;
    memset(&message, 0, offsetof(struct wire_message, deltas));
    message.type = WIRE_ERROR;
    message.room = error->room;
    message.ref = error->ref;
    message.number = error->number;
    message.code = error->code;
    message.reason = span_of_text(wire_code_reason(error->code));
    message.detail = span_of_text(error->detail ? error->detail : "");
    message.vector = error->left_out;
    node->metrics.client_errors++;
    client_send(node, id, &message);
}

void client_refuse(struct node *node, struct client_id id, uint32_t room, uint32_t number,
                   uint32_t code, const char *detail)
{
    client_error(node, id, &(struct client_error){room, WIRE_NONE, number, code, detail, {0}});
}

void client_resume(struct node *node, uint32_t slot)
{
    struct client *client = &node->clients.table[slot];
    unblock(node, slot);
    while (client->backlog && !client->blocked) {
        struct frame *frame = take_backlog(node, client);
        client_push(node, slot, frame);
        frame_release(frame);
    }
}

// --------------------------------------------------------------------------------------- time-outs

static void close_due(struct node *node, const struct client_list *list, uint64_t timeout_ms,
                      uint32_t code)
{
    while (list->first != NO_SLOT) {
        const struct client *client = &node->clients.table[list->first];
        if (timeout_ms > 0 && timeout_clock_ms(node) < client->seen_ms + timeout_ms)
            return;
        client_close(node, (struct client_id){list->first, client->generation}, code);
    }
}

uint32_t client_choose_heartbeat_ms(struct node *node)
{
    uint64_t ms = node->metrics.clients / CLIENT_HEARTBEATS_PER_MS;
    if (ms < CLIENT_HEARTBEAT_MS)
        ms = CLIENT_HEARTBEAT_MS;
    if (ms > CLIENT_HEARTBEAT_MS_MAX)
        ms = CLIENT_HEARTBEAT_MS_MAX;
    if (ms > node->clients.heartbeat_ms)
        node->clients.heartbeat_ms = (uint32_t)ms;
    return (uint32_t)ms;
}

void client_tick(struct node *node, uint64_t late_ms)
{
    node->clients.late_ms += late_ms;
    if (node->draining && node->now_ms - node->drained_ms >= DRAIN_CLOSE_MS)
        close_due(node, &node->clients.ready, 0, WIRE_DRAINING);
    close_due(node, &node->clients.greeting, CLIENT_HELLO_MS, WIRE_HELLO_TIMEOUT);
    close_due(node, &node->clients.ready, 3ULL * node->clients.heartbeat_ms, WIRE_SLOW_CONSUMER);
    uint64_t limit_ms =
        memory_pressure_is_short(node) ? CLIENT_BLOCKED_SHORT_MS : CLIENT_BLOCKED_MS;
    while (node->clients.blocked.first != NO_SLOT) {
        uint32_t slot = node->clients.blocked.first;
        const struct client *client = &node->clients.table[slot];
        if (timeout_clock_ms(node) < client->blocked_ms + limit_ms)
            return;
        unblock(node, slot); // it is closing and accepts nothing more
        client_close(node, (struct client_id){slot, client->generation}, WIRE_SLOW_CONSUMER);
    }
}

/// @param all Including clients that were told less than a minute ago.
static void send_move(struct node *node, bool all)
{
    struct wire_message move = {.type = WIRE_MOVE, .retry_after_ms = DRAIN_MOVE_RETRY_MS};
    struct frame *frame = frame_of(node, &move);
    uint32_t now_s = (uint32_t)((node->now_ms - node->started_ms) / 1000);
    for (uint32_t slot = node->clients.ready.first; slot != NO_SLOT && frame;) {
        struct client *client = &node->clients.table[slot];
        uint32_t next = client->next;
        if (all || client->move_s <= now_s) {
            client->move_s = now_s + MOVE_AGAIN_S;
            send_frame(node, (struct client_id){slot, client->generation}, frame);
        }
        slot = next;
    }
    frame_release(frame);
}

void client_move(struct node *node, bool moving)
{
    if (moving && (!node->clients.moving || node->now_ms - node->clients.moved_ms >= 1000)) {
        node->clients.moved_ms = node->now_ms;
        send_move(node, false);
    }
    node->clients.moving = moving;
}

void client_close_joined(struct node *node, uint32_t code)
{
    for (uint32_t slot = node->clients.ready.first, next; slot != NO_SLOT; slot = next) {
        const struct client *client = &node->clients.table[slot];
        next = client->next;
        if (client->rooms > 0)
            client_close(node, (struct client_id){slot, client->generation}, code);
    }
}

void client_move_all(struct node *node)
{
    send_move(node, true);
    while (node->clients.greeting.first != NO_SLOT) {
        uint32_t slot = node->clients.greeting.first;
        client_close(node, (struct client_id){slot, node->clients.table[slot].generation},
                     WIRE_DRAINING);
    }
}
