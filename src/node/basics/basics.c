// SPDX-License-Identifier: MIT
// Implements node/basics/basics.h.
#include "node/basics/basics.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/log_quote.h"
#include "node/basics/shared_frame.h"

#define LOG_NAME_BYTES_MAX 700 // of a document's name in quotes; the whole line has 1,024

void *node_alloc(struct node *node, size_t size)
{
    void *memory = node->allocator.resize(node->allocator.context, NULL, 0, size);
    if (memory)
        memset(memory, 0, size);
    return memory;
}

void node_free(struct node *node, void *memory, size_t size)
{
    if (memory)
        node->allocator.resize(node->allocator.context, memory, size, 0);
}

enum weft_status node_grow(struct node *node, void *items_pointer, uint32_t *capacity,
                           uint32_t count, size_t item_size)
{
    void *items;
    if (count < *capacity)
        return WEFT_OK;
    uint32_t more = *capacity ? *capacity * 2 : 8;
    memcpy(&items, items_pointer, sizeof(items)); // a pointer of any type
    items = node->allocator.resize(node->allocator.context, items, *capacity * item_size,
                                   more * item_size);
    if (!items)
        return WEFT_NO_MEMORY;
    memcpy(items_pointer, &items, sizeof(items));
    *capacity = more;
    return WEFT_OK;
}

void node_log(struct node *node, enum node_log_level level, const char *event, const char *details,
              ...)
{
    char line[1024];
    va_list arguments;
    if (!node->log)
        return;
    va_start(arguments, details);
    vsnprintf(line, sizeof(line), details, arguments);
    va_end(arguments);
    node->log(node->log_context, (int)level, event, line);
}

void node_log_document(struct node *node, enum node_log_level level, const char *event,
                       struct span name, const char *details, ...)
{
    char quoted[LOG_NAME_BYTES_MAX];
    char rest[256] = "";
    va_list arguments;
    if (!node->log)
        return;
    if (details) {
        va_start(arguments, details);
        vsnprintf(rest, sizeof(rest), details, arguments);
        va_end(arguments);
    }
    quote_text(quoted, sizeof(quoted), name);
    node_log(node, level, event, "doc=%s%s%s", quoted, details ? " " : "", rest);
}

uint64_t node_random(struct node *node)
{
    uint64_t value;
    node->entropy->fill(node->entropy, &value, sizeof(value));
    return value;
}

uint64_t node_agent(struct node *node)
{
    uint64_t agent;
    do {
        agent = node_random(node) & ~WEFT_AGENT_RESERVED_BIT;
    } while (agent == 0);
    return agent;
}

struct frame *frame_of(struct node *node, const struct wire_message *message)
{
    node->message.size = 0;
    if (wire_encode(&node->message, message) || node->message.size > UINT32_MAX)
        return NULL;
    struct frame *frame = frame_create(&node->allocator, (uint32_t)node->message.size);
    if (frame)
        memcpy(frame_payload(frame), node->message.data, node->message.size);
    return frame;
}

struct pack_writer node_begin_message(struct node *node, const struct peer_message *message)
{
    node->message.size = 0;
    struct pack_writer writer = pack_writer_begin(&node->message);
    peer_begin(&writer, message);
    return writer;
}
