// SPDX-License-Identifier: MIT
// Requests about labels. Labels are names for versions of a document, and are stored as operations
// in it.
#include <stdio.h>
#include <string.h>

#include <weft/labels.h>

#include "doc/history/labels.h"
#include "node/basics/json.h"
#include "node/requests/request.h"
#include "node/rooms/room.h"

// ----------------------------------------------------------------------------------------- reading

struct label_list {
    struct json *json;
    const struct room *room;
    uint32_t count;
    struct weft_buffer labels;   // struct weft_label each
    struct weft_buffer *version; // scratch
};

static void put_author(struct label_list *list, struct weft_id label)
{
    struct weft_author author;
    uint8_t text[WEFT_AUTHOR_BYTES_MAX];
    if (weft_doc_find_author(&author, list->room->doc, label))
        list->json->failed = true;
    else
        json_add_optional(list->json, "author",
                          (struct span){text, weft_author_format(text, &author)});
}

static void put_label(struct label_list *list, const struct weft_label *label, bool has_version)
{
    struct json *json = list->json;
    char agent[17];
    snprintf(agent, sizeof(agent), "%016llx", (unsigned long long)label->id.agent);
    json_raw(json, list->count++ ? ",\n{" : "\n{");
    json_add_string(json, "label", (struct span){label->name, label->name_size});
    json_name(json, "version");
    list->version->size = 0;
    if (has_version && weft_doc_label_version(list->version, list->room->doc, label->id) == WEFT_OK)
        request_put_version(json, &list->room->head.epoch, span_of_buffer(list->version));
    else
        json_raw(json, "null");
    json_add_u64(json, "wall_ms", label->wall_ms);
    json_add_string(json, "agent", span_of_text(agent));
    put_author(list, label->id);
    json_raw(json, "}");
}

static bool collect_label(void *context, const struct weft_label *label)
{
    struct label_list *list = context;
    list->json->failed |= weft_buffer_append(&list->labels, label, sizeof(*label)) != WEFT_OK;
    return !list->json->failed;
}

/// Lists the labels, oldest first. A label of a few bytes may stand for a long version, so only the
/// latest ones are spelled out.
/// @return Whether all were listed. If they do not fit, the oldest ones are left out.
static bool put_labels(struct label_list *list)
{
    const struct weft_doc *doc = list->room->doc;
    const struct weft_label *labels = (const void *)list->labels.data;
    struct weft_buffer *out = list->json->out;
    size_t count = list->labels.size / sizeof(*labels);
    size_t start = out->size;
    size_t spelled = count;
    for (uint64_t bytes = 0; spelled > 0 && bytes < LIST_LABEL_BYTES;)
        bytes += labels_linked_bytes(doc, labels[--spelled].id);

    // Only writing them shows how many fit.
    size_t first = count;
    while (first > 0 && out->size < LIST_LABELS_BYTES_MAX && !list->json->failed) {
        first--;
        put_label(list, &labels[first], first >= spelled || labels_is_whole(doc, labels[first].id));
    }

    out->size = start;
    list->count = 0;
    for (size_t i = first; i < count && !list->json->failed; i++)
        put_label(list, &labels[i], i >= spelled || labels_is_whole(doc, labels[i].id));
    return first == 0;
}

void handle_list_labels(struct node *node, struct request_id id,
                        const struct request_params *params, struct room *room)
{
    (void)params;
    struct weft_buffer body;
    struct weft_digest digest = {0};
    struct json json = {&body, false};
    struct label_list list = {.json = &json, .room = room, .version = &node->version};
    weft_buffer_init(&list.labels, &node->allocator);
    weft_buffer_init(&body, &node->allocator);
    json_raw(&json, "{\"versions\":[");
    if (weft_doc_digest(&digest, room->doc) ||
        weft_doc_visit_labels(room->doc, collect_label, &list))
        json.failed = true;
    bool is_whole = put_labels(&list);
    weft_buffer_finish(&list.labels);
    json_raw(&json, is_whole ? "]}" : "],\"incomplete\":true}");
    struct response_headers head = response_headers_of(&room->head.epoch, &digest);
    request_respond_json(node, id, 200, &json, &head, room_on_disk(room) ? "durable" : NULL);
}

// ----------------------------------------------------------------------------------------- setting

struct wanted {
    struct span name;
    bool found;
};

static bool look_for(void *context, const struct weft_label *label)
{
    struct wanted *wanted = context;
    wanted->found = span_equal(wanted->name, (struct span){label->name, label->name_size});
    return !wanted->found;
}

/// @return WEFT_OK, WEFT_RANGE (no such label) or WEFT_NO_MEMORY.
static enum weft_status find_label(const struct room *room, struct span name)
{
    struct wanted wanted = {.name = name};
    enum weft_status status = weft_doc_visit_labels(room->doc, look_for, &wanted);
    return status == WEFT_OK && !wanted.found ? WEFT_RANGE : status;
}

/// @param version Empty: removes the label.
static enum weft_status write_label(struct node *node, struct room *room, uint64_t agent,
                                    struct span name, struct span version)
{
    enum weft_status status = weft_doc_set_agent(room->doc, agent);
    if (status)
        return status;
    return weft_doc_set_label(room->doc, name.data, name.size, version.data, version.size,
                              node->clock->wall_ms(node->clock));
}

enum weft_status handle_set_label(struct node *node, const struct request_params *params,
                                  struct room *room, uint64_t agent)
{
    struct weft_buffer *version = &node->version;
    if (weft_doc_stats(room->doc).atoms == 0)
        return WEFT_NOT_FOUND;
    if (request_is_time_or_version(version, params->label))
        return WEFT_INVALID;
    version->size = 0;
    enum weft_status status = params->body.size == 0
                                  ? weft_doc_version(version, room->doc)
                                  : request_read_version(version, node, room, params->body);
    if (status)
        return status;
    return write_label(node, room, agent, params->label, span_of_buffer(version));
}

enum weft_status handle_remove_label(struct node *node, const struct request_params *params,
                                     struct room *room, uint64_t agent)
{
    if (weft_doc_stats(room->doc).atoms == 0)
        return WEFT_NOT_FOUND;
    enum weft_status status = find_label(room, params->label);
    if (status)
        return status;
    return write_label(node, room, agent, params->label, (struct span){0});
}

void request_refuse_label(struct node *node, struct request_id id, enum weft_status status)
{
    switch (status) {
    case WEFT_NOT_FOUND:
        request_refuse(node, id, WIRE_NO_DOCUMENT, "no such document");
        break;
    case WEFT_RANGE:
        request_refuse(node, id, WIRE_NO_DOCUMENT, "the document has no such label");
        break;
    case WEFT_INVALID:
        request_refuse(node, id, WIRE_BAD_REQUEST,
                       "a label must have 1 to 256 bytes of UTF-8 without control characters, "
                       "and must not look like a time or a version");
        break;
    case WEFT_LIMIT:
        request_refuse(node, id, WIRE_TOO_LARGE,
                       "too many people have written in this version for a label");
        break;
    default:
        request_refuse_version(node, id, status);
        break;
    }
}
