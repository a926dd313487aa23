// SPDX-License-Identifier: MIT
// A FIFO queue of work that waits for a commit: client messages, requests, and pulls of peers.
//
//   gather     edits that must wait for the batch being written; they become the next batch
//   deferred   reads of documents with edits that may not be shown yet
//              or that the worker must load
//
// Items and their bytes are stored one after the other in one buffer. It is reused, so waiting
// usually allocates nothing. May include: base/, weft/, node/ports.h.
#ifndef WEFT_NODE_COMMIT_WAIT_QUEUE_H
#define WEFT_NODE_COMMIT_WAIT_QUEUE_H

#include <stddef.h>
#include <stdint.h>

#include <weft/labels.h>
#include <weft/memory.h>
#include <weft/status.h>

#include "base/bytes.h"
#include "node/ports.h"

struct room;
struct request;

enum queue_kind { QUEUE_CLIENT, QUEUE_REQUEST, QUEUE_PULL };

/// Who sent an edit (access/sender_attribution.h). A copy, because they may leave while it waits.
struct sender {
    bool recorded; // false: names are only claims, and all other fields are empty
    uint8_t person[PERSON_BYTES];
    uint16_t name_size; // 0: a guest
    uint8_t name[WEFT_NAME_BYTES_MAX];
};

/// A client's message, a request or a peer's pull that waits. Its bytes follow it in the queue.
struct queue_item {
    enum queue_kind kind;
    struct client_id client; // QUEUE_CLIENT
    struct room *room;       // QUEUE_CLIENT, an edit: pinned
    uint32_t room_number;    // when the edit arrived; an epoch may have begun since
    uint32_t number;         // of the edit
    uint64_t subscription;   // serial of the subscription that sent it
    struct request *request; // QUEUE_REQUEST: taken
    struct pull_id pull;     // QUEUE_PULL
    uint32_t level;          // the format level of the sender of the edit
    enum right right;        // of the sender of the edit
    struct sender sender;    // of the edit
    uint64_t arrived_ms;
    size_t size; // bytes that follow
};

struct queue {
    struct weft_buffer items;
    uint32_t count;
};

void queue_init(struct queue *queue, const struct weft_allocator *allocator);
/// Frees the queue's memory. It does not release the rooms or requests of remaining items.
void queue_finish(struct queue *queue);
/// Appends an item and a copy of its bytes.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status queue_push(struct queue *queue, const struct queue_item *item,
                                          struct span bytes);
/// Reads the item at `*offset` and moves on to the next; start at 0. Bytes are borrowed until the
/// queue changes.
/// @return false at the end.
bool queue_next(const struct queue *queue, size_t *offset, struct queue_item *item_out,
                struct span *bytes_out);
/// Removes the items for which retain() returns false. retain() must release what those own.
void queue_filter(struct queue *queue, void *context,
                  bool (*retain)(void *context, const struct queue_item *item));
/// Removes all items without releasing their rooms or requests. Keeps the memory.
void queue_clear(struct queue *queue);

#endif
