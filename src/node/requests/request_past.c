// SPDX-License-Identifier: MIT
// PAST: the text of a document as it was at a version, at a time, or when it got a label.
#include <string.h>

#include <weft/history.h>

#include "base/moment.h"
#include "codec/version.h"
#include "doc/past.h"
#include "node/basics/epoch_hex.h"
#include "node/requests/request.h"
#include "node/rooms/room.h"

#define TIME_TEXT_BYTES 40

static bool read_time(uint64_t *second_out, struct span text)
{
    char word[TIME_TEXT_BYTES];
    uint64_t ms;
    if (text.size == 0 || text.size >= sizeof(word) || memchr(text.data, '\0', text.size))
        return false;
    memcpy(word, text.data, text.size);
    word[text.size] = '\0';
    bool valid = time_parse(&ms, word, TIME_LAST);
    *second_out = valid ? ms / 1000 : 0;
    return valid;
}

/// @return WEFT_OK; WEFT_RANGE: no such label; otherwise as request_read_version().
static enum weft_status find_version(struct weft_buffer *out, const struct room *room,
                                     struct span at)
{
    uint64_t second;
    enum weft_status status = request_read_version(out, room, at);
    if (status == WEFT_OK)
        status = version_check(span_of_buffer(out));
    if (status != WEFT_MALFORMED)
        return status;
    out->size = 0;
    if (read_time(&second, at))
        return past_version(out, room->doc, &room->times, second);
    status = past_label(out, room->doc, at);
    return status == WEFT_NOT_FOUND ? WEFT_RANGE : status;
}

static enum weft_status read_past(struct weft_buffer *text, struct node *node,
                                  const struct room *room, struct span at)
{
    struct weft_buffer *version = &node->version;
    uint64_t bytes;
    enum weft_status status = find_version(version, room, at);
    if (status)
        return status;
    if (version->size <= 1)
        return WEFT_NOT_FOUND; // the document did not exist yet
    status = weft_doc_length_at(&bytes, room->doc, WEFT_UTF8, version->data, version->size);
    if (status == WEFT_OK && bytes > node->limits.document_bytes_max)
        return WEFT_LIMIT;
    return status ? status : weft_doc_text_at(text, room->doc, version->data, version->size);
}

void request_past(struct node *node, struct request_id id, const struct request_params *params,
                  const struct room *room)
{
    struct request_head head = {0};
    struct weft_buffer text;
    weft_buffer_init(&text, &node->allocator);
    enum weft_status status = read_past(&text, node, room, params->after);
    if (status == WEFT_OK) {
        epoch_hex(head.epoch, &room->head.epoch);
        request_respond(node, id, 200, "text/plain; charset=utf-8", span_of_buffer(&text), &head,
                        "durable");
    } else if (status == WEFT_RANGE) {
        request_refuse(node, id, WIRE_NO_DOCUMENT,
                       "at is not a version, a time or a label of this document");
    } else if (status == WEFT_NOT_FOUND) {
        request_refuse(node, id, WIRE_NO_DOCUMENT, "this document did not exist at that time");
    } else {
        request_refuse_version(node, id, status);
    }
    weft_buffer_finish(&text);
}
