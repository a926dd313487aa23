// SPDX-License-Identifier: MIT
// Implements programs/sync/sync_list.h.
#include "programs/sync/sync_list.h"

#include <stdio.h>
#include <string.h>

#include "base/json_scan.h"
#include "base/spans.h"
#include "programs/cli/quick_json.h"
#include "programs/cli/source/shards.h"
#include "programs/sync/sync_merge.h"

#define PAGE_PATH "/v1/docs?limit=1000&prefix="

enum { LIST_ENDED = -1 };

static struct shards_list describe_list(const char *path, const char *prefix)
{
    return (struct shards_list){.path = path,
                                .value = prefix,
                                .subject = "the list of documents",
                                .rows = "documents",
                                .name = "name",
                                .order = SHARDS_BY_CURSOR};
}

static json_t *json_of_bytes(struct span bytes)
{
    return json_stringn_nocheck((const char *)bytes.data, bytes.size);
}

/// Returns the page in the last response; NULL unless it is one of a cluster without shards.
static json_t *read_page(const struct remote *remote, json_t *known)
{
    struct span body = json_scan_trim(span_of_buffer(&remote->body));
    if (remote->status == 304)
        return json_incref(known);
    if (remote->status != 200 || remote->slots[0] != '\0' ||
        !json_scan_is_valid(body, JSON_SCAN_DEPTH_MAX))
        return nullptr;
    struct span rows = json_scan_member(body, "\"documents\"");
    struct span next = json_scan_member(body, "\"next\"");
    if (!span_begins(rows, span_of_text("[")) || !next.data)
        return nullptr;
    return json_pack("{ss so so}", "etag", remote->etag, "next", quick_json_read(next), "rows",
                     json_of_bytes(rows));
}

static int append_row(void *context, json_t *row)
{
    struct weft_buffer *rows = context;
    (void)!weft_buffer_append(rows, ",", rows->size > 1);
    quick_json_write(rows, row);
    return EXIT_OK;
}

/// Gathers the rows of all shards into one page. It also explains any refusal.
static int fetch_from_shards(json_t *pages, struct sync *sync, struct remote *remote)
{
    struct weft_buffer rows;
    struct shards_list list = describe_list(PAGE_PATH, sync->prefix);
    weft_buffer_init(&rows, nullptr);
    list.visit = append_row;
    list.context = &rows;
    (void)!weft_buffer_append(&rows, "[", 1);
    int code = shards_list(&list, remote);
    (void)!weft_buffer_append(&rows, "]", 1);
    json_object_clear(pages);
    json_object_set_new(pages, "", json_pack("{so}", "rows", json_of_bytes(span_of_buffer(&rows))));
    weft_buffer_finish(&rows);
    if (!list.is_partial)
        return code;
    sync->unlisted = list.missing;
    sync->code = code;
    return EXIT_OK;
}

int sync_list_fetch_pages(json_t *pages, struct sync *sync, struct remote *remote,
                          const json_t *known)
{
    for (const char *after = ""; after;) {
        char condition[sizeof(remote->etag) + 20];
        json_t *old = json_object_get(known, after);
        const char *etag = sync_string(old, "etag");
        snprintf(condition, sizeof(condition), "If-None-Match: \"%s\"", etag ? etag : "");
        struct remote_request request = {.path = {PAGE_PATH, sync->prefix, "&after=", after},
                                         .fields = {etag && etag[0] ? condition : nullptr}};
        int code = remote_call(remote, &request);
        if (code != EXIT_OK)
            return code;
        json_t *page = json_object_get(pages, after) ? nullptr : read_page(remote, old);
        if (!page)
            return fetch_from_shards(pages, sync, remote);
        json_object_set_new(pages, after, page);
        after = sync_string(page, "next");
    }
    return EXIT_OK;
}

struct lookup {
    struct sync *sync;
    const char *name;
};

static int add_row(void *context, json_t *row)
{
    const struct lookup *lookup = context;
    if (span_is(span_of_json(json_object_get(row, "name")), lookup->name))
        json_object_set(lookup->sync->rows, lookup->name, row);
    return LIST_ENDED;
}

int sync_list_fetch_row(struct sync *sync, struct remote *remote, const char *name)
{
    struct shards_list list = describe_list("/v1/docs?limit=1&prefix=", name);
    list.only = name;
    list.visit = add_row;
    list.context = &(struct lookup){sync, name};
    int code = shards_list(&list, remote);
    return code == LIST_ENDED ? EXIT_OK : code;
}
