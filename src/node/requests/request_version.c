// SPDX-License-Identifier: MIT
// Requests that name a version of a document, and restoring such a version.
#include <string.h>

#include <weft/history.h>

#include "base/hex.h"
#include "node/basics/basics.h"
#include "node/basics/epoch_hex.h"
#include "node/requests/request.h"
#include "node/rooms/room.h"

#define EPOCH_DIGITS (2 * WIRE_EPOCH_SIZE)

// ----------------------------------------------------------------------------------- understanding

static enum weft_status read_hex(struct weft_buffer *out, struct span hex)
{
    out->size = 0;
    if (hex.size % 2 != 0)
        return WEFT_MALFORMED;
    if (weft_buffer_reserve(out, hex.size / 2))
        return WEFT_NO_MEMORY;
    if (!hex_decode(out->data, hex.data, hex.size / 2))
        return WEFT_MALFORMED;
    out->size = hex.size / 2;
    return WEFT_OK;
}

enum weft_status request_read_version(struct weft_buffer *out, const struct room *room,
                                      struct span words)
{
    struct weft_epoch epoch = {0};
    const uint8_t *at = words.size ? memchr(words.data, '@', words.size) : NULL;
    if (at) {
        struct span digits = {at + 1, words.size - (size_t)(at + 1 - words.data)};
        if (digits.size != EPOCH_DIGITS || !epoch_from_hex(&epoch, digits))
            return WEFT_MALFORMED;
        words.size = (size_t)(at - words.data);
    }
    enum weft_status status = words.size == 0 ? WEFT_MALFORMED : read_hex(out, words);
    if (status == WEFT_OK && weft_epoch_compare(&epoch, &room->head.epoch) != 0)
        return WEFT_CONFLICT;
    return status;
}

void request_refuse_version(struct node *node, struct request_id id, enum weft_status status)
{
    switch (status) {
    case WEFT_MALFORMED:
        request_refuse(
            node, id, WIRE_BAD_REQUEST,
            "the body must be a version as this API gives it: hex digits, @ and the epoch");
        break;
    case WEFT_CONFLICT:
        request_refuse(node, id, WIRE_EPOCH_MISMATCH,
                       "that version is from another epoch of the document");
        break;
    case WEFT_BEHIND:
        request_refuse(node, id, WIRE_INVALID_EDIT, "this node does not know that version");
        break;
    case WEFT_NOT_FOUND:
    case WEFT_LIMIT:
        request_refuse(node, id, request_code_of(status), NULL);
        break;
    default:
        request_refuse_memory(node, id);
        break;
    }
}

// --------------------------------------------------------------------------------------- restoring

enum weft_status request_apply_restore(struct node *node, struct room *room,
                                       const struct request_params *params, uint64_t agent)
{
    struct weft_buffer *version = &node->version;
    uint64_t bytes = 0;
    if (weft_doc_stats(room->doc).atoms == 0)
        return WEFT_NOT_FOUND;
    enum weft_status status = request_read_version(version, room, params->body);
    status = status
                 ? status
                 : weft_doc_length_at(&bytes, room->doc, WEFT_UTF8, version->data, version->size);
    if (status == WEFT_OK && bytes > node->limits.document_bytes_max)
        return WEFT_LIMIT;
    status = status ? status : weft_doc_set_agent(room->doc, agent);
    return status ? status : weft_doc_restore(room->doc, version->data, version->size);
}
