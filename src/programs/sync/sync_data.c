// SPDX-License-Identifier: MIT
// Implements programs/sync/sync_data.h.
#include "programs/sync/sync_data.h"

#include <string.h>

#include "base/json_scan.h"
#include "base/spans.h"
#include "programs/sync/sync_address.h"
#include "programs/sync/sync_images.h"
#include "programs/sync/sync_merge.h"

static bool lacks_data(const json_t *row)
{
    return row && !json_object_get(row, "data") && !sync_is_trashed(row);
}

bool sync_data_recall(struct sync *sync, const char *name)
{
    json_t *row = json_object_get(sync->rows, name);
    json_t *entry = json_object_get(sync->entries, name);
    json_t *data = json_object_get(entry, "data");
    if (lacks_data(row) &&
        json_equal(json_object_get(row, "digest"), json_object_get(entry, "data_digest")))
        json_object_set(row, "data", data);
    if (!entry) // it may be about to meet a file
        return lacks_data(row) && json_object_size(sync->scan.files) > 0;
    return lacks_data(row) &&
           json_object_size(data) + json_object_size(json_object_get(entry, "images")) > 0;
}

void sync_data_fetch(struct sync *sync, struct remote *remote, struct sync_pair *pair)
{
    struct remote_request request = {.path = {"/v1/docs/", pair->name, "/data"}};
    if (!sync_call(sync, remote, &request) || remote_is(remote, 404, "no_document"))
        return;
    // Apps may store JSON that jansson refuses, such as integers above 2^63.
    struct span rest = json_scan_trim(span_of_buffer(&remote->body));
    if (remote->status != 200 || !json_scan_is_valid(rest, JSON_SCAN_DEPTH_MAX) ||
        rest.data[0] != '{') {
        sync_report_refusal(sync, remote, pair->name);
        pair->has_failed = true;
        return;
    }
    json_t *data = json_object();
    for (struct span key, value; json_scan_next(&rest, &key, &value);) {
        if (!span_begins(key, span_of_text("\"" SYNC_IMAGE_KEY)) || value.data[0] != '"')
            continue;
        json_t *name = json_loadb((const char *)key.data, key.size, JSON_DECODE_ANY, NULL);
        json_t *hash = json_loadb((const char *)value.data, value.size, JSON_DECODE_ANY, NULL);
        json_object_set_new(data, json_string_value(name), hash); // skips it if one is NULL
        json_decref(name);
    }
    json_object_set_new(pair->row, "data", data);
    json_object_set_new(pair->row, "data_digest", json_string(remote->etag));
}

bool sync_data_is_needed(const json_t *text)
{
    char path[PATH_MAX];
    for (struct sync_address_reader reader = {.text = span_of_json(text)};
         sync_address_next(&reader);)
        if (sync_address_to_image(path, "", reader.address) || strstr(reader.address, "files/"))
            return true;
    return false;
}

bool sync_data_update(struct sync_job *job, const json_t *text)
{
    struct sync_pair *pair = job->pair;
    if (lacks_data(pair->row) && sync_data_is_needed(text)) {
        sync_data_fetch(job->sync, job->remote, pair);
        if (pair->has_failed || job->sync->stopped)
            return false;
    }
    json_t *digest = json_object_get(pair->row, "data_digest");
    if (digest && !json_equal(digest, json_object_get(job->record, "data_digest"))) {
        json_object_set(job->record, "data", json_object_get(pair->row, "data"));
        json_object_set(job->record, "data_digest", digest);
        job->is_unsaved |= json_object_get(job->record, "text") != nullptr;
    }
    return true;
}
