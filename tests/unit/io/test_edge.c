// SPDX-License-Identifier: MIT
#include <stdlib.h>
#include <string.h>

#include <criterion/criterion.h>

#include "base/endian.h"
#include "io/edge/message.h"
#include "io/edge/settings.h"

#define LIST "\1\0\0\0\2\0\0\0\3\0\0\0\4\0\0\0"

static const struct edge_message messages[] = {
    {.kind = EDGE_OPENED, .client = {7, 9}, .ip = {{1, 2, 3, [15] = 4}}},
    {.kind = EDGE_FRAME, .client = {UINT32_MAX, 1}, .rest = {(const uint8_t *)"frame", 5}},
    {.kind = EDGE_FRAME, .client = {1, 1}},
    {.kind = EDGE_BLOCKED, .client = {1, 2}},
    {.kind = EDGE_WRITABLE, .client = {1, 2}},
    {.kind = EDGE_CLOSED, .client = {1, 2}},
    {.kind = EDGE_HTTP, .ip = {{[10] = 0xff, 0xff, 127, 0, 0, 1}}},
    {.kind = EDGE_SETTINGS, .rest = {(const uint8_t *)"settings", 8}},
    {.kind = EDGE_SEND,
     .number = 2,
     .clients = {(const uint8_t *)LIST, 16},
     .rest = {(const uint8_t *)"frame", 5}},
    {.kind = EDGE_WANTS_WRITABLE, .number = 1, .clients = {(const uint8_t *)LIST, 8}},
    {.kind = EDGE_CLOSE, .client = {3, 4}, .number = 4503, .rest = {(const uint8_t *)"why", 3}},
    {.kind = EDGE_PAUSE, .client = {3, 4}, .number = 1},
};
#define MESSAGES (sizeof(messages) / sizeof(messages[0]))

static bool same_bytes(struct span a, struct span b)
{
    return a.size == b.size && (a.size == 0 || memcmp(a.data, b.data, a.size) == 0);
}

static bool is_same(const struct edge_message *a, const struct edge_message *b)
{
    return a->kind == b->kind && a->client.slot == b->client.slot &&
           a->client.generation == b->client.generation &&
           memcmp(&a->ip, &b->ip, sizeof(a->ip)) == 0 && a->number == b->number &&
           same_bytes(a->clients, b->clients) && same_bytes(a->rest, b->rest);
}

static void encode_all(struct weft_buffer *out)
{
    weft_buffer_init(out, NULL);
    for (size_t i = 0; i < MESSAGES; i++)
        cr_assert_eq(edge_message_encode(out, &messages[i]), WEFT_OK);
}

Test(edge, messages_of_all_kinds_are_decoded_one_by_one_as_they_arrive)
{
    struct weft_buffer bytes;
    struct edge_message message;
    encode_all(&bytes);
    size_t at = 0;
    for (size_t i = 0; i < MESSAGES; i++) {
        size_t size = 0;
        int decoded;
        while ((decoded = edge_message_decode(&message, (struct span){bytes.data + at, size})) == 0)
            size++;
        cr_assert(decoded > 0 && (size_t)decoded == size, "message %zu: %d", i, decoded);
        cr_assert(is_same(&message, &messages[i]), "message %zu", i);
        at += size;
    }
    cr_assert_eq(at, bytes.size);
    cr_assert_eq(edge_client_at(messages[8].clients, 1).slot, 3);
    cr_assert_eq(edge_client_at(messages[8].clients, 1).generation, 4);
    weft_buffer_finish(&bytes);
}

/// Each byte of each message takes each value, and each message ends at each place.
Test(edge, arbitrary_bytes_decode_as_a_message_or_are_refused)
{
    struct weft_buffer bytes;
    struct edge_message message;
    encode_all(&bytes);
    for (size_t at = 0; at < bytes.size; at += endian_get_u32(bytes.data + at) + 4) {
        size_t size = endian_get_u32(bytes.data + at) + 4;
        uint8_t *copy = malloc(size);
        for (size_t i = 0; i < size * 256; i++) {
            memcpy(copy, bytes.data + at, size);
            copy[i / 256] = (uint8_t)i;
            int decoded = edge_message_decode(&message, (struct span){copy, size});
            cr_assert(decoded <= (int)size);
            cr_assert(decoded <= 0 || (message.clients.size < size && message.rest.size < size));
        }
        for (uint32_t shorter = 0; shorter < size - 4; shorter++) {
            memcpy(copy, bytes.data + at, size);
            endian_put_u32(copy, shorter);
            cr_assert(edge_message_decode(&message, (struct span){copy, shorter + 4}) != 0);
        }
        free(copy);
    }
    weft_buffer_finish(&bytes);
}

Test(edge, sizes_and_kinds_are_bounded)
{
    struct edge_message message;
    uint8_t bytes[] = {1, 0, 0, 0, EDGE_KINDS};
    struct span span = {bytes, sizeof(bytes)};
    cr_expect_eq(edge_message_decode(&message, span), -1);
    endian_put_u32(bytes, EDGE_MESSAGE_BYTES_MAX - 4);
    cr_expect_eq(edge_message_decode(&message, span), 0);
    endian_put_u32(bytes, EDGE_MESSAGE_BYTES_MAX - 3);
    cr_expect_eq(edge_message_decode(&message, span), -1);
}

static const char *page_of(void *context, uint32_t index)
{
    static const char *const pages[] = {"", "http://two", "http://three"};
    (void)context;
    return index < 3 ? pages[index] : NULL;
}

Test(edge, settings_survive_encoding)
{
    static const char *const allowed[] = {"*", "https://wiki.example.org"};
    static struct edge_settings settings;
    struct http_origins origins = {
        .allowed = allowed, .count = 2, .no_proxy = true, .page = page_of};
    struct weft_buffer bytes;
    weft_buffer_init(&bytes, NULL);
    cr_assert_eq(edge_settings_encode(&bytes, &origins, 65536, true), WEFT_OK);
    cr_assert(edge_settings_decode(&settings, span_of_buffer(&bytes)));
    cr_assert(settings.draining && settings.origins.no_proxy);
    cr_assert_eq(settings.frame_bytes_max, 65536);
    cr_assert_eq(settings.origins.count, 2);
    cr_assert_str_eq(settings.origins.allowed[1], allowed[1]);
    cr_assert_str_eq(settings.origins.page(settings.origins.context, 2), "http://three");
    cr_assert_null(settings.origins.page(settings.origins.context, 3));
    for (size_t size = 0; size < bytes.size; size++) // anything shorter is harmless
        if (edge_settings_decode(&settings, (struct span){bytes.data, size}))
            settings.origins.page(settings.origins.context, 9);
    weft_buffer_finish(&bytes);
}
