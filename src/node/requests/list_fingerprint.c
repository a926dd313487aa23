// SPDX-License-Identifier: MIT
// Implements node/requests/list_fingerprint.h.
#include "node/requests/list_fingerprint.h"

#include "node/basics/epoch_id.h"
#include "node/rooms/room.h"
#include "node/rooms/worker_task.h"
#include "node/storage/attachment.h"
#include "node/storage/doc_store.h"
#include "node/storage/documents_in_memory.h"
#include "node/storage/fingerprint.h"

#define FILE_COST_BYTES 64U // of reading the record of a file

struct fingerprinting {
    struct node *node;
    struct weft_doc *doc;
    struct weft_digest fingerprint;
    uint64_t doc_bytes; // the cost of reading the document once
    uint64_t spent_bytes;
    bool is_unknown;
};

/// Adds a file if the document can read it; see check_owner() in request_attachment.c.
static bool add_file(void *context, struct span name, const struct doc_store_head *head)
{
    struct fingerprinting *state = context;
    const struct document *file = documents_find(state->node, name);
    const struct room *room = file ? file->room : NULL;
    struct weft_epoch epoch = weft_doc_epoch(state->doc);
    struct span owner, hash;
    state->is_unknown = !head || (room ? !room->doc : document_last(file) > head->through) ||
                        state->spent_bytes >= LIST_FINGERPRINT_BYTES ||
                        !record_file_split(&owner, &hash, name);
    if (state->is_unknown)
        return false;
    uint64_t length = room ? weft_doc_length(room->doc, WEFT_SCALARS) : head->length;
    uint64_t counter = room ? room->head.epoch.counter : head->epoch.counter;
    bool is_older = counter < epoch_id_origin(&epoch);
    state->spent_bytes += FILE_COST_BYTES + (is_older ? state->doc_bytes : 0);
    if (length > 0 && counter >= epoch_id_erased_before(&epoch) &&
        (!is_older || attachment_is_mentioned(state->doc, hash)))
        fingerprint_add_file(&state->fingerprint, hash, length);
    return true;
}

uint64_t list_fingerprint_put(struct json *json, struct node *node, struct span name,
                              struct weft_doc *doc, uint64_t bytes)
{
    struct doc_store *doc_store = &node->storage.doc_store;
    struct fingerprinting state = {
        .node = node, .doc = doc, .doc_bytes = bytes, .spent_bytes = bytes};
    struct record_key files = record_key_file(name, (struct span){0});
    if (fingerprint_compute(&state.fingerprint, state.doc, &node->allocator) == WEFT_OK &&
        doc_store_list(doc_store, (struct span){0}, record_key_span(&files), add_file, &state) ==
            WEFT_OK &&
        !state.is_unknown)
        json_add_hex(json, "fingerprint", state.fingerprint.bytes, sizeof(state.fingerprint.bytes));
    return state.spent_bytes;
}
