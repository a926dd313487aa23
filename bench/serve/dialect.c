// SPDX-License-Identifier: MIT
// Implements dialect.h for weft and for the bare server.
#include "dialect.h"

#include <stdio.h>
#include <string.h>

#include "base/varint.h"
#include "codec/wire.h"

void say(struct said *said, enum opcode opcode, const void *bytes, size_t size)
{
    if (size > DIALECT_SAID_BYTES - FRAME_HEAD_MAX - said->size)
        return; // the client will not join, and the report says so
    uint8_t *at = said->bytes + said->size;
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
    said->size = (size_t)(at + 4 - said->bytes) + size;
}

// -------------------------------------------------------------------------------------------- weft

static void say_message(struct said *said, const struct wire_message *message)
{
    static struct weft_buffer buffer; // kept for the next message
    if (buffer.data == NULL)
        weft_buffer_init(&buffer, NULL);
    buffer.size = 0;
    if (wire_encode(&buffer, message) == WEFT_OK)
        say(said, OPCODE_BINARY, buffer.data, buffer.size);
}

static struct span weft_credential;

void dialect_set_credential(struct span credential)
{
    weft_credential = credential;
}

static void weft_greet(struct said *said, const struct talker *talker)
{
    struct wire_message hello = {.type = WIRE_HELLO, .name = span_of_text("weft bench")};
    struct wire_message join = {.type = WIRE_JOIN,
                                .ref = 1,
                                .flags = WIRE_JOIN_INFLATES | WIRE_JOIN_UNSAVED,
                                .name = span_of_text(talker->document)};
    hello.credentials[0] = weft_credential;
    hello.credential_count = weft_credential.size > 0;
    say_message(said, &hello);
    say_message(said, &join);
}

static struct answer refusal_of(const struct wire_message *message)
{
    static char why[128];
    snprintf(why, sizeof(why), "error %u %.*s", message->code, (int)message->reason.size,
             (const char *)message->reason.data);
    return (struct answer){.heard = HEARD_REFUSAL, .why = why};
}

static struct answer weft_hear(struct said *said, struct talker *talker, struct span bytes)
{
    static struct wire_message message;
    (void)said;
    if (wire_decode(&message, bytes) != WEFT_OK)
        return (struct answer){.heard = HEARD_REFUSAL, .why = "the node sent an invalid message"};
    switch (message.type) {
    case WIRE_NODE_HELLO:
        return (struct answer){.heard = HEARD_PACE, .number = message.heartbeat_ms};
    case WIRE_JOINED:
        talker->room = message.room;
        return (struct answer){.heard = HEARD_NOTHING};
    case WIRE_SYNC_POINT:
        return (struct answer){.heard = HEARD_READY};
    case WIRE_NODE_DELTA:
        return (struct answer){.heard = HEARD_EDITS};
    case WIRE_ACK:
        return (struct answer){.heard = message.level > 0 ? HEARD_ACK : HEARD_NOTHING,
                               .number = message.number};
    case WIRE_RESYNC:
        return (struct answer){.heard = HEARD_REFUSAL, .why = "this program reads too slowly"};
    case WIRE_ERROR:
        if (message.code == WIRE_MOVED)
            return (struct answer){.heard = HEARD_MOVED, .url = message.detail};
        return refusal_of(&message);
    default:
        return (struct answer){.heard = HEARD_NOTHING};
    }
}

/// The short form of an insert (docs/reference/delta-format.md): the client sees nobody else's
/// text, so its Lamport times follow its own edits.
static void weft_type(struct said *said, struct talker *talker,
                      const char text[DIALECT_TYPED_BYTES])
{
    static struct wire_message message;
    uint64_t seq = (uint64_t)talker->number * DIALECT_TYPED_BYTES;
    uint8_t delta[64] = {(uint8_t)(0x80 | 4 | (seq == 0 ? 0x10 : 0))};
    size_t size = 1;
    for (int i = 0; i < 8; i++)
        delta[size++] = (uint8_t)(talker->agent >> 8 * i);
    size += varint_put(delta + size, seq);
    size += varint_put(delta + size, DIALECT_TYPED_BYTES);
    memcpy(delta + size, text, DIALECT_TYPED_BYTES);
    message.type = WIRE_DELTA;
    message.room = talker->room;
    message.number = ++talker->number;
    message.deltas[0] = (struct span){delta, size + DIALECT_TYPED_BYTES};
    message.delta_count = 1;
    say_message(said, &message);
}

static void weft_ping(struct said *said)
{
    say_message(said, &(struct wire_message){.type = WIRE_PING, .n = 1});
}

const struct dialect dialect_weft = {
    .path = "/",
    .subprotocol = WIRE_SUBPROTOCOL,
    .acks = true,
    .greet = weft_greet,
    .hear = weft_hear,
    .type = weft_type,
    .ping = weft_ping,
};

// ---------------------------------------------------------------------------------------- the echo

static struct answer echo_hear(struct said *said, struct talker *talker, struct span message)
{
    (void)said;
    (void)talker;
    (void)message;
    return (struct answer){.heard = HEARD_EDITS};
}

/// As many bytes as weft needs for the same edit.
static void echo_type(struct said *said, struct talker *talker,
                      const char text[DIALECT_TYPED_BYTES])
{
    uint8_t bytes[26] = {0};
    talker->number++;
    memcpy(bytes + sizeof(bytes) - DIALECT_TYPED_BYTES, text, DIALECT_TYPED_BYTES);
    say(said, OPCODE_BINARY, bytes, sizeof(bytes));
}

const struct dialect dialect_echo = {
    .path = "/", .names_path = true, .hear = echo_hear, .type = echo_type};
