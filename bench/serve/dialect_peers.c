// SPDX-License-Identifier: MIT
// Implements dialect.h for the servers that weft is compared with. Each is spoken to as its own
// client does: Socket.IO 4, y-websocket 2 and Hocuspocus 4.
#include "dialect.h"

#include <stdio.h>
#include <string.h>

#include "base/utf8.h"
#include "base/varint.h"

// --------------------------------------------------------------------------------------- Socket.IO

static void say_text(struct said *said, const char *text)
{
    say(said, OPCODE_TEXT, text, strlen(text));
}

static bool begins(struct span message, const char *text)
{
    return message.size >= strlen(text) && memcmp(message.data, text, strlen(text)) == 0;
}

static struct answer socketio_hear(struct said *said, struct talker *talker, struct span message)
{
    char join[DIALECT_NAME_BYTES + 32];
    if (begins(message, "42[\"edit\""))
        return (struct answer){.heard = HEARD_EDITS};
    if (begins(message, "42[\"document-state\""))
        return (struct answer){.heard = HEARD_READY};
    if (begins(message, "0{")) {
        say_text(said, "40");
    } else if (begins(message, "40{")) {
        snprintf(join, sizeof(join), "42[\"join-document\",\"%s\"]", talker->document);
        say_text(said, join);
    } else if (begins(message, "2")) {
        say_text(said, "3");
    }
    return (struct answer){.heard = HEARD_NOTHING};
}

static void socketio_type(struct said *said, struct talker *talker, struct span text)
{
    char edit[512];
    talker->number++;
    snprintf(edit, sizeof(edit),
             "42[\"edit\",{\"documentId\":\"%s\",\"userId\":\"user-17\",\"operation\":{\"type\":"
             "\"insert\",\"position\":120,\"text\":\"%.*s\"},\"version\":17}]",
             talker->document, (int)text.size, (const char *)text.data);
    say_text(said, edit);
}

const struct dialect dialect_socketio = {
    .path = "/socket.io/?EIO=4&transport=websocket", .hear = socketio_hear, .type = socketio_type};

// --------------------------------------------------------------------------------------------- Yjs

enum { YJS_SYNC = 0, YJS_ASK = 0, YJS_REPLY = 1, YJS_UPDATE = 2 };
enum { YJS_AWARENESS = 1, HOCUSPOCUS_AUTH = 2, HOCUSPOCUS_TOKEN = 0, HOCUSPOCUS_DENIED = 1 };
enum { YJS_CLIENT_MASK = 0x7fffffff, HOCUSPOCUS_TOKEN_BYTES_MAX = 4096 };

static size_t put_text(uint8_t *out, const void *text, size_t size)
{
    size_t head = varint_put(out, size);
    memcpy(out + head, text, size);
    return head + size;
}

/// An update (encoding 1) with one struct: text behind what the same client typed before.
static size_t put_update(uint8_t *out, struct talker *talker, struct span text)
{
    uint64_t client = talker->agent & YJS_CLIENT_MASK;
    uint64_t clock = talker->typed;
    struct utf8_counts counts = {0};
    (void)utf8_count(&counts, text);
    talker->typed += (uint32_t)counts.utf16;
    talker->number++;

    size_t size = 0;
    out[size++] = 1; // clients
    out[size++] = 1; // structs
    size += varint_put(out + size, client);
    size += varint_put(out + size, clock);
    if (clock == 0) {
        out[size++] = 4; // a string, at the start of a root type
        out[size++] = 1;
        size += put_text(out + size, "text", 4);
    } else {
        out[size++] = 4 | 0x80; // a string behind another element
        size += varint_put(out + size, client);
        size += varint_put(out + size, clock - 1);
    }
    size += put_text(out + size, text.data, text.size);
    out[size++] = 0; // nothing is deleted
    return size;
}

/// @param before Size of the document's name, which Hocuspocus puts before each message.
static struct answer yjs_hear(struct span message, size_t before)
{
    const uint8_t *at = message.data + before;
    if (message.size < before + 2 || at[0] != YJS_SYNC)
        return (struct answer){.heard = HEARD_NOTHING};
    if (at[1] == YJS_REPLY)
        return (struct answer){.heard = HEARD_READY};
    return (struct answer){.heard = at[1] == YJS_UPDATE ? HEARD_EDITS : HEARD_NOTHING};
}

static const uint8_t yjs_ask[] = {YJS_SYNC, YJS_ASK, 1, 0};
static const uint8_t yjs_nothing[] = {YJS_SYNC, YJS_REPLY, 2, 0, 0};

static void ywebsocket_greet(struct said *said, const struct talker *talker,
                             const struct greeting *greeting)
{
    (void)talker;
    (void)greeting;
    say(said, OPCODE_BINARY, yjs_ask, sizeof(yjs_ask));
    say(said, OPCODE_BINARY, yjs_nothing, sizeof(yjs_nothing));
}

static struct answer ywebsocket_hear(struct said *said, struct talker *talker, struct span message)
{
    (void)said;
    (void)talker;
    return yjs_hear(message, 0);
}

/// @param out Has `before` bytes, the document's name for Hocuspocus.
static void say_update(struct said *said, struct talker *talker, uint8_t *out, size_t before,
                       struct span text)
{
    uint8_t update[128];
    size_t size = put_update(update, talker, text);
    out[before] = YJS_SYNC;
    out[before + 1] = YJS_UPDATE;
    before += 2 + varint_put(out + before + 2, size);
    memcpy(out + before, update, size);
    say(said, OPCODE_BINARY, out, before + size);
}

static void ywebsocket_type(struct said *said, struct talker *talker, struct span text)
{
    uint8_t out[256];
    say_update(said, talker, out, 0, text);
}

const struct dialect dialect_ywebsocket = {.path = "/",
                                           .names_path = true,
                                           .greet = ywebsocket_greet,
                                           .hear = ywebsocket_hear,
                                           .type = ywebsocket_type};

static void say_named(struct said *said, const struct talker *talker, const void *bytes,
                      size_t size)
{
    uint8_t out[DIALECT_SAID_BYTES];
    size_t head = put_text(out, talker->document, strlen(talker->document));
    memcpy(out + head, bytes, size);
    say(said, OPCODE_BINARY, out, head + size);
}

static void hocuspocus_greet(struct said *said, const struct talker *talker,
                             const struct greeting *greeting)
{
    struct span token =
        greeting->credential.size > 0 ? greeting->credential : span_of_text("token");
    uint8_t sign_in[HOCUSPOCUS_TOKEN_BYTES_MAX + 16] = {HOCUSPOCUS_AUTH, HOCUSPOCUS_TOKEN};
    if (token.size > HOCUSPOCUS_TOKEN_BYTES_MAX)
        return; // the client will not join, and the report says so
    size_t size = 2 + put_text(sign_in + 2, token.data, token.size);
    size += put_text(sign_in + size, "4.7.0", 5);
    say_named(said, talker, sign_in, size);
    say_named(said, talker, yjs_ask, sizeof(yjs_ask));
}

static struct answer hocuspocus_hear(struct said *said, struct talker *talker, struct span message)
{
    size_t before = 1 + strlen(talker->document);
    if (message.size >= before + 2 && message.data[before] == HOCUSPOCUS_AUTH &&
        message.data[before + 1] == HOCUSPOCUS_DENIED)
        return (struct answer){.heard = HEARD_REFUSAL, .why = "forbidden"};
    struct answer answer = yjs_hear(message, before);
    if (answer.heard == HEARD_READY)
        say_named(said, talker, yjs_nothing, sizeof(yjs_nothing));
    return answer;
}

static void hocuspocus_type(struct said *said, struct talker *talker, struct span text)
{
    uint8_t out[256];
    size_t head = put_text(out, talker->document, strlen(talker->document));
    say_update(said, talker, out, head, text);
}

static void hocuspocus_presence(struct said *said, struct talker *talker, struct span json)
{
    uint8_t update[DIALECT_PRESENCE_BYTES + 32] = {1}; // clients
    size_t size = 1 + varint_put(update + 1, talker->agent & YJS_CLIENT_MASK);
    size += varint_put(update + size, ++talker->presences);
    size += put_text(update + size, json.data, json.size);

    uint8_t message[sizeof(update) + 16] = {YJS_AWARENESS};
    say_named(said, talker, message, 1 + put_text(message + 1, update, size));
}

const struct dialect dialect_hocuspocus = {.path = "/",
                                           .greet = hocuspocus_greet,
                                           .hear = hocuspocus_hear,
                                           .type = hocuspocus_type,
                                           .presence = hocuspocus_presence};
