// SPDX-License-Identifier: MIT
// Earlier versions of a document: reading the text at a version, a time or a label, restoring
// it, and undoing one author's edits.
#include <string.h>

#include <weft/history.h>

#include "base/datetime.h"
#include "base/spans.h"
#include "codec/version_vector.h"
#include "doc/history/undo_steps.h"
#include "doc/history/version_lookup.h"
#include "node/basics/basics.h"
#include "node/basics/epoch_hex.h"
#include "node/requests/base_version.h"
#include "node/requests/export.h"
#include "node/requests/request.h"
#include "node/rooms/edit_from_version.h"
#include "node/rooms/line_quota.h"
#include "node/rooms/memory_budget.h"
#include "node/rooms/room.h"

// ----------------------------------------------------------------------------------------- parsing

enum weft_status request_read_version(struct weft_buffer *out, struct node *node,
                                      const struct room *room, struct span words)
{
    struct weft_epoch epoch;
    // Shell tools add a line end, which no version or label has.
    words.size -= span_ends(words, span_of_text("\n"));
    words.size -= span_ends(words, span_of_text("\r"));
    enum weft_status status = base_read_vector(out, &epoch, words);
    if (status == WEFT_OK)
        return weft_epoch_compare(&epoch, &room->head.epoch) == 0 ? WEFT_OK : WEFT_CONFLICT;
    status = base_find(out, node, room, words);
    if (status != WEFT_MALFORMED)
        return status == WEFT_INVALID     ? WEFT_CONFLICT
               : status == WEFT_NOT_FOUND ? WEFT_BEHIND
                                          : status;
    out->size = 0;
    status = version_lookup_label(out, room->doc, words);
    return status == WEFT_NOT_FOUND ? WEFT_MALFORMED : status;
}

void request_refuse_version(struct node *node, struct request_id id, enum weft_status status)
{
    switch (status) {
    case WEFT_MALFORMED:
        request_refuse(node, id, WIRE_BAD_REQUEST,
                       "the body must be a version, an X-Weft-Version or a label of this document");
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
        request_refuse(node, id, request_code_of(status), node->requests.outcome.problem);
        break;
    default:
        request_refuse_memory(node, id);
        break;
    }
}

// --------------------------------------------------------------------------------------- restoring

enum weft_status handle_restore_version(struct node *node, const struct request_params *params,
                                        struct room *room, uint64_t agent)
{
    struct weft_buffer *version = &node->version;
    if (weft_doc_stats(room->doc).atoms == 0)
        return WEFT_NOT_FOUND;
    enum weft_status status = request_read_version(version, node, room, params->body);
    if (status)
        return status;
    struct edit_from_version_options options = {.kind = EDIT_FROM_VERSION_RESTORE, .agent = agent};
    node->requests.outcome.past =
        edit_from_version_create(&node->allocator, room->doc, span_of_buffer(version), options);
    return node->requests.outcome.past ? WEFT_OK : WEFT_NO_MEMORY;
}

// ---------------------------------------------------------------------------------------- the past

#define TIME_TEXT_BYTES 40

static bool read_time(uint64_t *second_out, struct span text, enum time_end end)
{
    char word[TIME_TEXT_BYTES];
    uint64_t ms;
    if (text.size == 0 || text.size >= sizeof(word) || memchr(text.data, '\0', text.size))
        return false;
    memcpy(word, text.data, text.size);
    word[text.size] = '\0';
    bool valid = time_parse(&ms, word, end);
    *second_out = valid ? ms / 1000 : 0;
    return valid;
}

bool request_is_time_or_version(struct weft_buffer *scratch, struct span words)
{
    uint64_t second;
    struct weft_epoch epoch;
    return read_time(&second, words, TIME_LAST) ||
           base_read_vector(scratch, &epoch, words) == WEFT_OK;
}

/// @return WEFT_OK; WEFT_RANGE: no such label; otherwise as request_read_version().
static enum weft_status find_version(struct weft_buffer *out, struct node *node,
                                     const struct room *room, struct span at)
{
    uint64_t second;
    out->size = 0;
    if (read_time(&second, at, TIME_LAST))
        return version_lookup_at(out, room->doc, &room->times, second);
    enum weft_status status = request_read_version(out, node, room, at);
    return status == WEFT_MALFORMED ? WEFT_RANGE : status;
}

/// Checks that the document has a version, and that its text is no larger than a document may be.
static enum weft_status check_size_at(struct node *node, const struct request_params *params,
                                      const struct room *room, const struct weft_buffer *version)
{
    struct weft_doc_stats stats = weft_doc_stats(room->doc);
    uint64_t bytes = 4 * (stats.length + stats.tombstones); // at most; measuring reads the history
    if (request_allows_text(node, params, bytes))
        return version_lookup_check_covered(room->doc, span_of_buffer(version));
    enum weft_status status =
        weft_doc_length_at(&bytes, room->doc, WEFT_UTF8, version->data, version->size);
    if (status)
        return status;
    return request_allows_text(node, params, bytes) ? WEFT_OK : WEFT_LIMIT;
}

/// Responds with the document at the requested version, unless there is an error.
static enum weft_status respond_past(struct node *node, struct request_id id,
                                     const struct request_params *params, struct room *room)
{
    struct weft_buffer *version = &node->version;
    struct response_headers head = {0};
    enum weft_status status = find_version(version, node, room, params->at);
    if (status)
        return status;
    if (version->size <= 1)
        return WEFT_NOT_FOUND; // the document did not exist yet
    status = check_size_at(node, params, room, version);
    if (status)
        return status;
    epoch_hex(head.epoch, &room->head.epoch);
    struct export_options options = {.format = params->format, .version = span_of_buffer(version)};
    export_respond(node, id, params, room, &options, &head, room_on_disk(room) ? "durable" : NULL);
    return WEFT_OK;
}

void handle_get_past_text(struct node *node, struct request_id id,
                          const struct request_params *params, struct room *room)
{
    node->requests.outcome = (struct request_outcome){0};
    enum weft_status status = respond_past(node, id, params, room);
    if (status == WEFT_RANGE) {
        request_refuse(node, id, WIRE_NO_DOCUMENT,
                       "at is not a version, a time or a label of this document");
    } else if (status == WEFT_NOT_FOUND) {
        request_refuse(node, id, WIRE_NO_DOCUMENT, "this document did not exist at that time");
    } else if (status) {
        request_refuse_version(node, id, status);
    }
}

// ------------------------------------------------------------------------------- undoing an author

/// Finds the version before a moment.
/// @param since A time, which is included; or a version or a label, whose edits are not.
static enum weft_status find_version_before(struct weft_buffer *out, struct node *node,
                                            const struct room *room, struct span since)
{
    uint64_t last;
    uint64_t before;
    if (!read_time(&last, since, TIME_LAST) || !read_time(&before, since, TIME_BEFORE))
        return find_version(out, node, room, since);
    out->size = 0;
    // For a time with seconds, both are that second.
    return version_lookup_at(out, room->doc, &room->times, before - (before == last && before > 0));
}

struct undoing {
    uint64_t agent;
    const struct weft_buffer *steps;
};

static enum weft_status undo_steps(void *context, struct weft_doc *doc)
{
    const struct undoing *undoing = context;
    return undo_steps_apply(doc, undoing->agent, undoing->steps);
}

/// @return WEFT_OK; WEFT_LIMIT, with the problem set; WEFT_NO_MEMORY.
static enum weft_status check_undo(struct node *node, struct room *room, struct undoing *undoing)
{
    const char **problem = &node->requests.outcome.problem;
    struct undo_steps_extent extent;
    if (!undo_steps_measure(&extent, room->doc, undoing->steps)) {
        *problem = "the same text was deleted many times, so this undo would write over 16 MiB "
                   "more than the document has ever had; choose a later time";
        return WEFT_LIMIT;
    }
    uint64_t bytes = memory_estimate_runs(extent.runs, extent.bytes);
    enum weft_status status = request_check_edit(node, room, LARGE_EDIT_UNDO, bytes);
    if (status || !line_quota_limits_undeleting(node, room))
        return status;
    status = line_quota_try(node, room, undo_steps, undoing);
    if (status == WEFT_LIMIT)
        *problem = LINE_QUOTA_PROBLEM;
    return status;
}

enum weft_status handle_undo_author(struct node *node, const struct request_params *params,
                                    struct room *room, uint64_t agent)
{
    struct weft_buffer steps;
    if (weft_doc_stats(room->doc).atoms == 0)
        return WEFT_NOT_FOUND;
    enum weft_status status = find_version_before(&node->version, node, room, params->since);
    if (status == WEFT_NO_MEMORY)
        return status;
    if (status) {
        node->requests.outcome.problem =
            "since must be a time, or a version or a label of this document";
        return WEFT_MALFORMED;
    }
    weft_buffer_init(&steps, &node->allocator);
    status =
        version_lookup_steps(&steps, room->doc, params->author, span_of_buffer(&node->version));
    if (status == WEFT_OK && steps.size == 0) {
        node->requests.outcome.problem = "nobody with that name has edited the document since then";
        status = WEFT_RANGE;
    } else if (status == WEFT_OK) {
        struct undoing undoing = {agent, &steps};
        status = check_undo(node, room, &undoing);
        if (status == WEFT_OK)
            status = undo_steps(&undoing, room->doc);
    }
    weft_buffer_finish(&steps);
    return status;
}
