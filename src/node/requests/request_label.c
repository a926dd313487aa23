// SPDX-License-Identifier: MIT
// Requests about labels. Labels are names for versions of a document, and are stored as operations
// in it.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <weft/labels.h>

#include "node/basics/json.h"
#include "node/requests/request.h"

// ----------------------------------------------------------------------------------------- reading

/// The authors of a document, sorted by agent.
struct authors {
    struct weft_buffer found; // struct weft_author
    bool failed;
};

static bool gather_author(void *context, const struct weft_author *author)
{
    struct authors *authors = context;
    authors->failed = weft_buffer_append(&authors->found, author, sizeof(*author)) != WEFT_OK;
    return !authors->failed;
}

static int compare_agents(const void *key, const void *item)
{
    uint64_t agent = *(const uint64_t *)key;
    const struct weft_author *author = item;
    return (agent > author->agent) - (agent < author->agent);
}

struct label_list {
    struct json *json;
    const struct room *room;
    struct authors authors;
    uint32_t count;
};

static void put_author(struct label_list *list, uint64_t agent)
{
    const struct weft_buffer *found = &list->authors.found;
    const struct weft_author *author =
        found->size == 0 ? NULL
                         : bsearch(&agent, found->data, found->size / sizeof(struct weft_author),
                                   sizeof(struct weft_author), compare_agents);
    if (author)
        json_add_string(list->json, "author", (struct span){author->name, author->name_size});
}

static bool put_label(void *context, const struct weft_label *label)
{
    struct label_list *list = context;
    struct json *json = list->json;
    char agent[17];
    snprintf(agent, sizeof(agent), "%016llx", (unsigned long long)label->id.agent);
    json_raw(json, list->count++ ? ",\n{" : "\n{");
    json_add_string(json, "label", (struct span){label->name, label->name_size});
    json_name(json, "version");
    request_put_version(json, &list->room->head.epoch,
                        (struct span){label->version, label->version_size});
    json_add_u64(json, "wall_ms", label->wall_ms);
    json_add_string(json, "agent", span_of_text(agent));
    put_author(list, label->id.agent);
    json_raw(json, "}");
    return !json->failed;
}

bool request_put_labels(struct node *node, struct json *json, const struct room *room)
{
    struct label_list list = {.json = json, .room = room};
    weft_buffer_init(&list.authors.found, &node->allocator);
    enum weft_status status = weft_doc_visit_authors(room->doc, gather_author, &list.authors);
    json_raw(json, "{\"versions\":[");
    if (status == WEFT_OK && !list.authors.failed)
        status = weft_doc_visit_labels(room->doc, put_label, &list);
    json_raw(json, "]}");
    bool good = status == WEFT_OK && !list.authors.failed;
    weft_buffer_finish(&list.authors.found);
    return good;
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

enum weft_status request_apply_label(struct node *node, struct room *room,
                                     const struct request_params *params, uint64_t agent)
{
    enum weft_status status = WEFT_OK;
    node->version.size = 0;
    if (weft_doc_stats(room->doc).atoms == 0)
        return WEFT_NOT_FOUND;
    if (params->verb == NODE_ASK_LABEL && params->body.size == 0)
        status = weft_doc_version(&node->version, room->doc);
    else if (params->verb == NODE_ASK_LABEL)
        status = request_read_version(&node->version, room, params->body);
    else
        status = find_label(room, params->label);
    status = status ? status : weft_doc_set_agent(room->doc, agent);
    return status ? status
                  : weft_doc_set_label(room->doc, params->label.data, params->label.size,
                                       node->version.data, node->version.size,
                                       node->clock->wall_ms(node->clock));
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
                       "a label must have 1 to 64 bytes of UTF-8 without control characters");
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
