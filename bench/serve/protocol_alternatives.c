// SPDX-License-Identifier: MIT
// Implements protocol.h for the servers that weft is compared with. Each is spoken to as its own
// client does: Socket.IO 4, y-websocket 3 and Hocuspocus 4.
#include "protocol.h"

#include <stdio.h>
#include <string.h>

#include "base/utf8.h"
#include "base/varint.h"

// --------------------------------------------------------------------------------------- Socket.IO

static void append_text(struct outgoing *outgoing, const char *text)
{
    append_frame(outgoing, OPCODE_TEXT, text, strlen(text));
}

static bool begins(struct span message, const char *text)
{
    return message.size >= strlen(text) && memcmp(message.data, text, strlen(text)) == 0;
}

static struct answer socketio_receive(struct outgoing *outgoing, struct protocol_state *state,
                                      struct span message)
{
    char join[PROTOCOL_NAME_BYTES + 32];
    if (begins(message, "42[\"edit\""))
        return (struct answer){.kind = MESSAGE_EDITS};
    if (begins(message, "42[\"document-state\""))
        return (struct answer){.kind = MESSAGE_READY};
    if (begins(message, "0{")) {
        append_text(outgoing, "40");
    } else if (begins(message, "40{")) {
        snprintf(join, sizeof(join), "42[\"join-document\",\"%s\"]", state->document);
        append_text(outgoing, join);
    } else if (begins(message, "2")) {
        append_text(outgoing, "3");
    }
    return (struct answer){.kind = MESSAGE_OTHER};
}

static void socketio_type(struct outgoing *outgoing, struct protocol_state *state, struct span text)
{
    char edit[512];
    state->number++;
    snprintf(edit, sizeof(edit),
             "42[\"edit\",{\"documentId\":\"%s\",\"userId\":\"user-17\",\"operation\":{\"type\":"
             "\"insert\",\"position\":120,\"text\":\"%.*s\"},\"version\":17}]",
             state->document, (int)text.size, (const char *)text.data);
    append_text(outgoing, edit);
}

const struct protocol protocol_socketio = {.path = "/socket.io/?EIO=4&transport=websocket",
                                           .receive = socketio_receive,
                                           .type = socketio_type};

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
static size_t put_update(uint8_t *out, struct protocol_state *state, struct span text)
{
    uint64_t client = state->agent & YJS_CLIENT_MASK;
    uint64_t clock = state->typed;
    struct utf8_counts counts = {0};
    (void)utf8_count(&counts, text);
    state->typed += (uint32_t)counts.utf16;
    state->number++;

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
static struct answer yjs_receive(struct span message, size_t before)
{
    const uint8_t *at = message.data + before;
    if (message.size < before + 2 || at[0] != YJS_SYNC)
        return (struct answer){.kind = MESSAGE_OTHER};
    if (at[1] == YJS_REPLY)
        return (struct answer){.kind = MESSAGE_READY};
    return (struct answer){.kind = at[1] == YJS_UPDATE ? MESSAGE_EDITS : MESSAGE_OTHER};
}

static const uint8_t yjs_ask[] = {YJS_SYNC, YJS_ASK, 1, 0};
static const uint8_t yjs_nothing[] = {YJS_SYNC, YJS_REPLY, 2, 0, 0};

static void ywebsocket_greet(struct outgoing *outgoing, const struct protocol_state *state,
                             const struct greeting *greeting)
{
    (void)state;
    (void)greeting;
    append_frame(outgoing, OPCODE_BINARY, yjs_ask, sizeof(yjs_ask));
    append_frame(outgoing, OPCODE_BINARY, yjs_nothing, sizeof(yjs_nothing));
}

static struct answer ywebsocket_receive(struct outgoing *outgoing, struct protocol_state *state,
                                        struct span message)
{
    (void)outgoing;
    (void)state;
    return yjs_receive(message, 0);
}

/// @param out Has `before` bytes, the document's name for Hocuspocus.
static void append_update(struct outgoing *outgoing, struct protocol_state *state, uint8_t *out,
                          size_t before, struct span text)
{
    uint8_t update[128];
    size_t size = put_update(update, state, text);
    out[before] = YJS_SYNC;
    out[before + 1] = YJS_UPDATE;
    before += 2 + varint_put(out + before + 2, size);
    memcpy(out + before, update, size);
    append_frame(outgoing, OPCODE_BINARY, out, before + size);
}

static void ywebsocket_type(struct outgoing *outgoing, struct protocol_state *state,
                            struct span text)
{
    uint8_t out[256];
    append_update(outgoing, state, out, 0, text);
}

const struct protocol protocol_ywebsocket = {.path = "/",
                                             .names_path = true,
                                             .greet = ywebsocket_greet,
                                             .receive = ywebsocket_receive,
                                             .type = ywebsocket_type};

static void append_named(struct outgoing *outgoing, const struct protocol_state *state,
                         const void *bytes, size_t size)
{
    uint8_t out[PROTOCOL_OUTGOING_BYTES];
    size_t head = put_text(out, state->document, strlen(state->document));
    memcpy(out + head, bytes, size);
    append_frame(outgoing, OPCODE_BINARY, out, head + size);
}

static void hocuspocus_greet(struct outgoing *outgoing, const struct protocol_state *state,
                             const struct greeting *greeting)
{
    struct span token =
        greeting->credential.size > 0 ? greeting->credential : span_of_text("token");
    uint8_t sign_in[HOCUSPOCUS_TOKEN_BYTES_MAX + 16] = {HOCUSPOCUS_AUTH, HOCUSPOCUS_TOKEN};
    if (token.size > HOCUSPOCUS_TOKEN_BYTES_MAX)
        return; // the client will not join, and the report says so
    size_t size = 2 + put_text(sign_in + 2, token.data, token.size);
    size += put_text(sign_in + size, "4.7.0", 5);
    append_named(outgoing, state, sign_in, size);
    append_named(outgoing, state, yjs_ask, sizeof(yjs_ask));
}

static struct answer hocuspocus_receive(struct outgoing *outgoing, struct protocol_state *state,
                                        struct span message)
{
    size_t before = 1 + strlen(state->document);
    if (message.size >= before + 2 && message.data[before] == HOCUSPOCUS_AUTH &&
        message.data[before + 1] == HOCUSPOCUS_DENIED)
        return (struct answer){.kind = MESSAGE_REFUSAL, .why = "forbidden"};
    struct answer answer = yjs_receive(message, before);
    if (answer.kind == MESSAGE_READY)
        append_named(outgoing, state, yjs_nothing, sizeof(yjs_nothing));
    return answer;
}

static void hocuspocus_type(struct outgoing *outgoing, struct protocol_state *state,
                            struct span text)
{
    uint8_t out[256];
    size_t head = put_text(out, state->document, strlen(state->document));
    append_update(outgoing, state, out, head, text);
}

static void hocuspocus_presence(struct outgoing *outgoing, struct protocol_state *state,
                                struct span json)
{
    uint8_t update[PROTOCOL_PRESENCE_BYTES + 32] = {1}; // clients
    size_t size = 1 + varint_put(update + 1, state->agent & YJS_CLIENT_MASK);
    size += varint_put(update + size, ++state->presences);
    size += put_text(update + size, json.data, json.size);

    uint8_t message[sizeof(update) + 16] = {YJS_AWARENESS};
    append_named(outgoing, state, message, 1 + put_text(message + 1, update, size));
}

const struct protocol protocol_hocuspocus = {.path = "/",
                                             .greet = hocuspocus_greet,
                                             .receive = hocuspocus_receive,
                                             .type = hocuspocus_type,
                                             .presence = hocuspocus_presence};
