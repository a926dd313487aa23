// SPDX-License-Identifier: MIT
// Actions of clients, programs and authors on a node with in-memory ports.
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "rig.h"

static struct client_id client_of(const struct rig *rig, uint32_t slot)
{
    return (struct client_id){slot, rig->generation[slot]};
}

void rig_open(struct rig *rig, uint32_t slot)
{
    if (rig->generation[slot] > 0) // the node may know already
        rig_step(rig,
                 &(struct node_event){.kind = NODE_CLIENT_CLOSED, .client = client_of(rig, slot)});
    rig->generation[slot]++;
    rig->closed[slot] = 0;
    rig->full[slot] = false;
    rig->blocked[slot] = false;
    rig_step(rig, &(struct node_event){.kind = NODE_CLIENT_OPENED, .client = client_of(rig, slot)});
}

void rig_unblock(struct rig *rig, uint32_t slot)
{
    rig->full[slot] = false;
    rig->blocked[slot] = false;
    rig_step(rig,
             &(struct node_event){.kind = NODE_CLIENT_WRITABLE, .client = client_of(rig, slot)});
}

void rig_send(struct rig *rig, uint32_t slot, const struct wire_message *message)
{
    struct weft_buffer bytes;
    weft_buffer_init(&bytes, NULL);
    cr_assert_eq(wire_encode(&bytes, message), WEFT_OK);
    rig_step(rig, &(struct node_event){.kind = NODE_CLIENT_FRAME,
                                       .client = client_of(rig, slot),
                                       .bytes = {bytes.data, bytes.size}});
    weft_buffer_finish(&bytes);
}

const struct wire_message *rig_sign_in(struct rig *rig, uint32_t slot, const char *credential)
{
    struct wire_message hello = {
        .type = WIRE_HELLO, .version = WIRE_VERSION, .name = rig_text("rig")};
    hello.credential_count = credential != NULL;
    hello.credentials[0] = rig_text(credential ? credential : "");
    rig_open(rig, slot);
    rig_send(rig, slot, &hello);
    return rig_find(rig, slot, 0);
}

void rig_greet(struct rig *rig, uint32_t slot, uint32_t replicas)
{
    rig_open(rig, slot);
    rig_send(rig, slot,
             &(struct wire_message){.type = WIRE_HELLO,
                                    .version = WIRE_VERSION,
                                    .name = rig_text("rig"),
                                    .replicas = replicas});
    cr_assert_eq(rig_take(rig, slot)->type, WIRE_NODE_HELLO);
}

const struct wire_message *rig_find(struct rig *rig, uint32_t slot, enum wire_type type)
{
    for (uint32_t i = 0; i < rig->frames.count; i++) {
        struct rig_bytes *frame = &rig->frames.items[i];
        if (frame->taken || frame->tag != slot)
            continue;
        frame->taken = true;
        cr_assert_eq(wire_decode(&rig->message, (struct span){frame->data, frame->size}), WEFT_OK);
        if (type == 0 || rig->message.type == type)
            return &rig->message;
    }
    return NULL;
}

const struct wire_message *rig_take(struct rig *rig, uint32_t slot)
{
    const struct wire_message *message = rig_find(rig, slot, 0);
    cr_assert_not_null(message, "client %u got nothing", slot);
    return message;
}

uint32_t rig_join(struct rig *rig, uint32_t slot, const char *name)
{
    rig_send(rig, slot,
             &(struct wire_message){
                 .type = WIRE_JOIN, .ref = 1, .name = rig_text(name), .vector = rig_text("")});
    rig_settle(rig);
    const struct wire_message *joined = rig_find(rig, slot, WIRE_JOINED);
    cr_assert_not_null(joined);
    uint32_t room = joined->room;
    cr_assert_not_null(rig_find(rig, slot, WIRE_SYNC_POINT));
    return room;
}

void rig_submit(struct rig *rig, const struct request_params *params)
{
    uint32_t count = rig->response.count;
    rig_step(rig, &(struct node_event){
                      .kind = NODE_REQUEST, .request = {++rig->next_request}, .params = params});
    rig_settle(rig);
    cr_assert_leq(rig->response.count, count + 1, "one answer to each request");
}

uint16_t rig_request(struct rig *rig, const struct endpoint *endpoint, const char *name,
                     const char *body)
{
    rig_submit(rig, &(struct request_params){
                        .endpoint = endpoint, .document = rig_text(name), .body = rig_text(body)});
    return rig->response.status;
}

void rig_put(struct rig *rig, const char *name, const char *text)
{
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_put_text,
                                             .document = rig_text(name),
                                             .body = rig_text(text)});
}

void rig_begin_put(struct rig *rig, const char *name, const char *text)
{
    struct request_params params = {
        .endpoint = &endpoint_put_text, .document = rig_text(name), .body = rig_text(text)};
    rig_step(rig, &(struct node_event){
                      .kind = NODE_REQUEST, .request = {++rig->next_request}, .params = &params});
}

void rig_put_many(struct rig *rig, const char *prefix, uint32_t count, const char *text,
                  const char *credential)
{
    char name[64];
    for (uint32_t i = 0; i < count; i++) {
        snprintf(name, sizeof(name), "%s%u", prefix, i);
        struct request_params put = {.endpoint = &endpoint_put_text,
                                     .document = rig_text(name),
                                     .body = rig_text(text),
                                     .credential = rig_text(credential)};
        rig_step(rig, &(struct node_event){
                          .kind = NODE_REQUEST, .request = {++rig->next_request}, .params = &put});
        if (i % 1000 == 999 || i == count - 1) {
            rig_settle(rig);
            cr_assert_lt(rig->response.status, 300, "%s", rig->response.body);
        }
    }
}

bool rig_shows(struct rig *rig, const char *name, const char *text)
{
    rig_submit(
        rig, &(struct request_params){.endpoint = &endpoint_get_text, .document = rig_text(name)});
    return rig->response.status == 200 && strcmp(rig->response.body, text) == 0;
}

bool rig_keeps(struct rig *rig, const char *text)
{
    char names[8192];
    rig_submit(rig, &(struct request_params){.endpoint = &endpoint_list_copies,
                                             .document = rig_text(document),
                                             .limit = 100});
    memcpy(names, rig->response.body, sizeof(names));
    for (const char *at = names; (at = strstr(at, "\"epoch\":\"")) != NULL;) {
        at += strlen("\"epoch\":\"");
        rig_submit(rig, &(struct request_params){.endpoint = &endpoint_get_copy,
                                                 .document = rig_text(document),
                                                 .epoch = {(const uint8_t *)at, 48}});
        cr_assert_eq(rig->response.status, 200);
        if (strstr(rig->response.body, text))
            return true;
    }
    return false;
}

void author_init(struct author *author, const char *name, uint64_t agent)
{
    *author = (struct author){.agent = agent};
    cr_assert_eq(
        weft_doc_create(&author->doc, &(struct weft_doc_options){.name = (const uint8_t *)name,
                                                                 .name_size = strlen(name)}),
        WEFT_OK);
    cr_assert_eq(weft_doc_set_agent(author->doc, agent), WEFT_OK);
    weft_buffer_init(&author->delta, NULL);
}

void author_finish(struct author *author)
{
    weft_doc_destroy(author->doc);
    weft_buffer_finish(&author->delta);
}

void author_type(struct author *author, struct rig *rig, uint32_t slot, uint32_t room,
                 const char *text)
{
    uint64_t from = weft_doc_next_seq(author->doc, author->agent);
    author->delta.size = 0;
    cr_assert_eq(weft_doc_insert(author->doc, WEFT_SCALARS,
                                 weft_doc_length(author->doc, WEFT_SCALARS), (const uint8_t *)text,
                                 strlen(text)),
                 WEFT_OK);
    cr_assert_eq(weft_doc_delta_own(&author->delta, author->doc, author->agent, from), WEFT_OK);
    rig_send(rig, slot,
             &(struct wire_message){.type = WIRE_DELTA,
                                    .room = room,
                                    .number = ++author->number,
                                    .deltas[0] = {author->delta.data, author->delta.size},
                                    .delta_count = 1});
}

bool rig_agree(struct rig *a, struct rig *b, const char *name)
{
    char etag[64];
    struct request_params params = {.endpoint = &endpoint_get_digest, .document = rig_text(name)};
    rig_submit(a, &params);
    strcpy(etag, a->response.etag);
    rig_submit(b, &params);
    return etag[0] != '\0' && strcmp(etag, b->response.etag) == 0;
}
