// SPDX-License-Identifier: MIT
// Gives a document another path, and shows that in lists.
#include <weft/rich.h>

#include "base/spans.h"
#include "codec/store_record.h"
#include "node/access/document_path.h"
#include "node/access/principal.h"
#include "node/basics/json.h"
#include "node/requests/request.h"
#include "node/requests/search.h"
#include "node/rooms/catalog.h"
#include "node/rooms/room.h"
#include "node/storage/doc_store.h"
#include "node/storage/listing_summary.h"
#include "rich/rich_data.h"

static struct document_path_owner owner_of(struct span name, struct span title, struct span folder)
{
    return search_name(name).size < name.size ? (struct document_path_owner){name, title, folder}
                                              : (struct document_path_owner){.name = name};
}

void request_put_path(struct json *json, const struct node *node, struct span name,
                      const struct doc_store_head *head)
{
    if (head->path.size == 0)
        return;
    struct document_path found =
        document_path_open(node, owner_of(name, head->title, head->folder), head->path);
    if (found.path.size > 0) {
        json_add_string(json, "path", found.path);
        json_add_u64(json, "moved_ms", found.moved_ms);
    }
}

struct span request_listed_folder(const struct node *node, struct span name, struct span title,
                                  struct span folder, struct span value)
{
    struct span path = document_path_open(node, owner_of(name, title, folder), value).path;
    if (path.size > 0 && search_name(name).size < name.size)
        folder.size = 0; // the file was named after that folder, and has left it
    return summary_listed_folder(folder, path.size > 0 ? path : name);
}

static enum weft_status store_value(struct node *node, struct weft_doc *doc, struct span text)
{
    struct weft_rich_writer *writer;
    struct json json = {&node->scratch, false};
    node->scratch.size = 0;
    json_put_string(&json, text);
    if (json.failed)
        return WEFT_NO_MEMORY;
    struct weft_rich_value value = {.key = (const uint8_t *)RICH_DATA_PATH,
                                    .key_size = strlen(RICH_DATA_PATH),
                                    .type = WEFT_RICH_JSON,
                                    .json = node->scratch.data,
                                    .json_size = node->scratch.size};
    enum weft_status status = weft_rich_writer_create(&writer, doc, WEFT_RUN_NOTES);
    if (status)
        return status;
    status = weft_rich_set(writer, WEFT_ID_ROOT, (struct weft_rich_values){&value, 1});
    status = status ? status : weft_rich_commit(writer);
    weft_rich_writer_destroy(writer);
    return status;
}

enum weft_status handle_rename_document(struct node *node, const struct request_params *params,
                                        struct room *room, uint64_t agent)
{
    if (weft_doc_stats(room->doc).atoms == 0)
        return WEFT_NOT_FOUND;
    if (params->to.size > WEFT_NAME_BYTES_MAX || !record_name_valid(params->to) ||
        span_begins(params->to, span_of_text(ACCESS_SYSTEM))) {
        node->requests.outcome.problem = "to must be a name that a document can have";
        return WEFT_MALFORMED;
    }
    if (principal_right(node, params->principal, params->to) < RIGHT_WRITE) {
        node->requests.outcome.code = WIRE_FORBIDDEN;
        node->requests.outcome.problem = "you may not create a document at that path";
        return WEFT_INVALID;
    }

    struct summary_heading heading;
    summary_read_heading(&heading, room->doc);
    struct document_path_owner owner =
        owner_of(params->document, summary_title(&heading), summary_folder(&heading));
    struct document_path old = document_path_open(node, owner, summary_path(&heading));
    if (span_equal(old.path, params->to)) {
        room->catalog_due = true; // its entry lacks the path if a node of 1.5.0 has written it
        catalog_update(node, room);
        return WEFT_OK;
    }
    uint64_t now_ms = node->clock->wall_ms(node->clock);
    struct document_path new = {params->to, now_ms > old.moved_ms ? now_ms : old.moved_ms + 1};
    uint8_t value[SUMMARY_PATH_BYTES_MAX];
    enum weft_status status = weft_doc_set_agent(room->doc, agent);
    return status ? status
                  : store_value(node, room->doc, document_path_seal(value, node, owner, new));
}
