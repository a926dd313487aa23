// SPDX-License-Identifier: MIT
// Implements io/edge/message.h.
#include "io/edge/message.h"

#include <string.h>

#include "base/endian.h"

enum { HAS_CLIENT = 1, HAS_IP = 2, HAS_NUMBER = 4, HAS_LIST = 8, HAS_REST = 16 };

static const uint8_t fields[EDGE_KINDS] = {
    [EDGE_OPENED] = HAS_CLIENT | HAS_IP,
    [EDGE_FRAME] = HAS_CLIENT | HAS_REST,
    [EDGE_BLOCKED] = HAS_CLIENT,
    [EDGE_WRITABLE] = HAS_CLIENT,
    [EDGE_CLOSED] = HAS_CLIENT,
    [EDGE_HTTP] = HAS_IP,
    [EDGE_SETTINGS] = HAS_REST,
    [EDGE_SEND] = HAS_NUMBER | HAS_LIST | HAS_REST,
    [EDGE_WANTS_WRITABLE] = HAS_NUMBER | HAS_LIST | HAS_REST,
    [EDGE_CLOSE] = HAS_CLIENT | HAS_NUMBER | HAS_REST,
    [EDGE_PAUSE] = HAS_CLIENT | HAS_NUMBER,
};

void edge_client_encode(uint8_t out[EDGE_CLIENT_BYTES], struct client_id client)
{
    endian_put_u32(out, client.slot);
    endian_put_u32(out + 4, client.generation);
}

struct client_id edge_client_at(struct span clients, uint32_t index)
{
    const uint8_t *at = clients.data + (size_t)index * EDGE_CLIENT_BYTES;
    return (struct client_id){endian_get_u32(at), endian_get_u32(at + 4)};
}

enum weft_status edge_message_encode(struct weft_buffer *out, const struct edge_message *message)
{
    uint8_t head[5 + EDGE_CLIENT_BYTES + sizeof(message->ip.bytes) + 4];
    size_t size = 5;
    uint8_t has = fields[message->kind];
    head[4] = (uint8_t)message->kind;
    if (has & HAS_CLIENT) {
        edge_client_encode(head + size, message->client);
        size += EDGE_CLIENT_BYTES;
    }
    if (has & HAS_IP) {
        memcpy(head + size, message->ip.bytes, sizeof(message->ip.bytes));
        size += sizeof(message->ip.bytes);
    }
    if (has & HAS_NUMBER) {
        endian_put_u32(head + size, message->number);
        size += 4;
    }
    size_t whole = size + message->clients.size + message->rest.size;
    endian_put_u32(head, (uint32_t)(whole - 4));
    if (weft_buffer_reserve(out, whole) != WEFT_OK)
        return WEFT_NO_MEMORY;
    const struct span parts[] = {{head, size}, message->clients, message->rest};
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        if (parts[i].size > 0)
            memcpy(out->data + out->size, parts[i].data, parts[i].size);
        out->size += parts[i].size;
    }
    return WEFT_OK;
}

/// Cuts bytes off the beginning.
/// @return NULL if there are fewer.
static const uint8_t *take(struct span *rest, size_t size)
{
    const uint8_t *at = rest->data;
    if (rest->size < size)
        return NULL;
    rest->data += size;
    rest->size -= size;
    return at;
}

int edge_message_decode(struct edge_message *message_out, struct span bytes)
{
    if (bytes.size < 4)
        return 0;
    uint32_t size = endian_get_u32(bytes.data);
    if (size == 0 || size > EDGE_MESSAGE_BYTES_MAX - 4)
        return -1;
    if (bytes.size < 4 + (size_t)size)
        return 0;
    const uint8_t *at;
    struct edge_message message = {.rest = {bytes.data + 5, size - 1}};
    if (bytes.data[4] == 0 || bytes.data[4] >= EDGE_KINDS)
        return -1;
    message.kind = bytes.data[4];
    uint8_t has = fields[message.kind];
    if (has & HAS_CLIENT) {
        if (!(at = take(&message.rest, EDGE_CLIENT_BYTES)))
            return -1;
        message.client = edge_client_at((struct span){at, EDGE_CLIENT_BYTES}, 0);
    }
    if (has & HAS_IP) {
        if (!(at = take(&message.rest, sizeof(message.ip.bytes))))
            return -1;
        memcpy(message.ip.bytes, at, sizeof(message.ip.bytes));
    }
    if (has & HAS_NUMBER) {
        if (!(at = take(&message.rest, 4)))
            return -1;
        message.number = endian_get_u32(at);
    }
    if (has & HAS_LIST) {
        message.clients.size = (size_t)message.number * EDGE_CLIENT_BYTES;
        if (!(message.clients.data = take(&message.rest, message.clients.size)))
            return -1;
    }
    if (!(has & HAS_REST) && message.rest.size > 0)
        return -1;
    *message_out = message;
    return (int)size + 4;
}
