// SPDX-License-Identifier: MIT
// Implements protocol.h for weft and for the bare server.
#include "protocol.h"

#include <stdio.h>
#include <string.h>

#include "base/utf8.h"
#include "base/varint.h"
#include "codec/wire.h"
#include "programs/cli/source/remote_http.h"

void append_frame(struct outgoing *outgoing, enum opcode opcode, const void *bytes, size_t size)
{
    if (size > PROTOCOL_OUTGOING_BYTES - FRAME_HEAD_MAX - outgoing->size)
        return; // the client will not join, and the report says so
    uint8_t *at = outgoing->bytes + outgoing->size;
    *at++ = (uint8_t)(0x80 | opcode);
    if (size < 126) {
        *at++ = (uint8_t)(0x80 | size);
    } else {
        *at++ = 0x80 | 126;
        *at++ = (uint8_t)(size >> 8);
        *at++ = (uint8_t)size;
    }
    memset(at, 0, 4);
    memcpy(at + 4, bytes, size);
    outgoing->size = (size_t)(at + 4 - outgoing->bytes) + size;
}

size_t protocol_decode_frame(struct server_frame *frame_out, struct span bytes)
{
    size_t head = 2;
    uint64_t size = bytes.size > 1 ? bytes.data[1] & 127 : 0;
    if (size > 125)
        head = size == 126 ? 4 : 10;
    if (bytes.size < head)
        return 0;
    if (head > 2)
        size = 0;
    for (size_t i = 2; i < head; i++)
        size = size << 8 | bytes.data[i];
    if (size > bytes.size - head)
        return 0;
    *frame_out = (struct server_frame){bytes.data[0] & 15, {bytes.data + head, (size_t)size}};
    return head + (size_t)size;
}

void protocol_upgrade(struct outgoing *outgoing_out, const struct protocol *protocol,
                      const struct protocol_state *state, const char *host, uint16_t port,
                      const char *path)
{
    char *request = (char *)outgoing_out->bytes;
    snprintf(request, PROTOCOL_OUTGOING_BYTES,
             "GET %s%s HTTP/1.1\r\nHost: %s:%u\r\nUpgrade: websocket\r\n"
             "Connection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
             "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==%s%s\r\n\r\n",
             path, protocol->names_path ? state->document : "", host, port,
             protocol->subprotocol ? "\r\nSec-WebSocket-Protocol: " : "",
             protocol->subprotocol ? protocol->subprotocol : "");
    outgoing_out->size = strlen(request);
}

// -------------------------------------------------------------------------------------------- weft

static void append_message(struct outgoing *outgoing, const struct wire_message *message)
{
    static struct weft_buffer buffer; // kept for the next message
    if (buffer.data == NULL)
        weft_buffer_init(&buffer, NULL);
    buffer.size = 0;
    if (wire_encode(&buffer, message) == WEFT_OK)
        append_frame(outgoing, OPCODE_BINARY, buffer.data, buffer.size);
}

static void weft_greet(struct outgoing *outgoing, const struct protocol_state *state,
                       const struct greeting *greeting)
{
    struct wire_message hello = {.type = WIRE_HELLO, .name = span_of_text("weft bench")};
    struct wire_message join = {.type = WIRE_JOIN,
                                .ref = 1,
                                .flags = WIRE_JOIN_INFLATES | WIRE_JOIN_UNSAVED,
                                .name = span_of_text(state->document)};
    uint8_t secret[WIRE_SECRET_SIZE] = {0};
    hello.credentials[0] = greeting->credential;
    hello.credential_count = greeting->credential.size > 0;
    hello.replicas = greeting->disks;
    if (greeting->has_session) {
        memcpy(secret, &state->agent, sizeof(state->agent));
        hello.secret = (struct span){secret, sizeof(secret)};
        hello.connection = 1;
    }
    append_message(outgoing, &hello);
    append_message(outgoing, &join);
}

static struct answer refusal_of(const struct wire_message *message)
{
    static char why[128];
    bool needs_token = message->code == WIRE_UNAUTHORIZED || message->code == WIRE_FORBIDDEN;
    snprintf(why, sizeof(why), "error %u %.*s%s", message->code, (int)message->reason.size,
             (const char *)message->reason.data, needs_token ? "; " REMOTE_TOKEN_HELP : "");
    return (struct answer){.kind = MESSAGE_REFUSAL, .why = why};
}

static struct answer weft_receive(struct outgoing *outgoing, struct protocol_state *state,
                                  struct span bytes)
{
    static struct wire_message message;
    (void)outgoing;
    if (wire_decode(&message, bytes) != WEFT_OK)
        return (struct answer){.kind = MESSAGE_REFUSAL, .why = "the node sent an invalid message"};
    switch (message.type) {
    case WIRE_NODE_HELLO:
        return (struct answer){.kind = MESSAGE_HEARTBEAT_INTERVAL, .number = message.heartbeat_ms};
    case WIRE_JOINED:
        state->room = message.room;
        return (struct answer){.kind = MESSAGE_OTHER};
    case WIRE_SYNC_POINT:
        return (struct answer){.kind = MESSAGE_READY};
    case WIRE_NODE_DELTA:
        return (struct answer){.kind = MESSAGE_EDITS};
    case WIRE_ACK:
        return (struct answer){.kind = message.level > 0 ? MESSAGE_ACK : MESSAGE_OTHER,
                               .number = message.number,
                               .disks = message.level};
    case WIRE_RESYNC:
        return (struct answer){.kind = MESSAGE_REFUSAL, .why = "this program reads too slowly"};
    case WIRE_ERROR:
        if (message.code == WIRE_MOVED)
            return (struct answer){.kind = MESSAGE_MOVED, .url = message.detail};
        return refusal_of(&message);
    default:
        return (struct answer){.kind = MESSAGE_OTHER};
    }
}

/// The short form of an insert (docs/reference/delta-format.md): the client sees nobody else's
/// text, so its Lamport times follow its own edits.
static void weft_type(struct outgoing *outgoing, struct protocol_state *state, struct span text)
{
    static struct wire_message message;
    struct utf8_counts counts = {0};
    (void)utf8_count(&counts, text);
    uint8_t delta[64] = {
        (uint8_t)(0x80 | (counts.scalars > 1 ? 4 : 0) | (state->typed == 0 ? 0x10 : 0))};
    size_t size = 1;
    for (int i = 0; i < 8; i++)
        delta[size++] = (uint8_t)(state->agent >> 8 * i);
    size += varint_put(delta + size, state->typed);
    if (counts.scalars > 1)
        size += varint_put(delta + size, counts.scalars);
    memcpy(delta + size, text.data, text.size);
    state->typed += (uint32_t)counts.scalars;

    message.type = WIRE_DELTA;
    message.room = state->room;
    message.number = ++state->number;
    message.deltas[0] = (struct span){delta, size + text.size};
    message.delta_count = 1;
    append_message(outgoing, &message);
}

static void weft_presence(struct outgoing *outgoing, struct protocol_state *state, struct span json)
{
    struct wire_message message = {
        .type = WIRE_PRESENCE, .room = state->room, .has_state = true, .state = json};
    state->presences++;
    append_message(outgoing, &message);
}

static void weft_ping(struct outgoing *outgoing)
{
    append_message(outgoing, &(struct wire_message){.type = WIRE_PING, .n = 1});
}

const struct protocol protocol_weft = {
    .path = "/",
    .subprotocol = WIRE_SUBPROTOCOL,
    .acks = true,
    .greet = weft_greet,
    .receive = weft_receive,
    .type = weft_type,
    .presence = weft_presence,
    .ping = weft_ping,
};

// ---------------------------------------------------------------------------------------- the echo

static struct answer echo_receive(struct outgoing *outgoing, struct protocol_state *state,
                                  struct span message)
{
    (void)outgoing;
    (void)state;
    (void)message;
    return (struct answer){.kind = MESSAGE_EDITS};
}

/// As many bytes as weft needs for the same edit.
static void echo_type(struct outgoing *outgoing, struct protocol_state *state, struct span text)
{
    uint8_t bytes[26] = {0};
    state->number++;
    memcpy(bytes + sizeof(bytes) - text.size, text.data, text.size);
    append_frame(outgoing, OPCODE_BINARY, bytes, sizeof(bytes));
}

const struct protocol protocol_echo = {
    .path = "/", .names_path = true, .receive = echo_receive, .type = echo_type};
