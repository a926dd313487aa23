// SPDX-License-Identifier: MIT
// Implements programs/sync/sync_left.h.
#include "programs/sync/sync_left.h"

#include <stdio.h>
#include <string.h>

#include "programs/sync/sync.h"
#include "programs/sync/sync_merge.h"
#include "programs/sync/sync_similar.h"

#define PATHS_MAX 32 // for each record; --watch follows a title while it is being typed

void sync_left_add(json_t *record, const char *path, bool is_unawares)
{
    if (!json_object_get(record, "left"))
        json_object_set_new(record, "left", json_object());
    json_t *left = json_object_get(record, "left");
    json_object_set_new(left, path, json_boolean(is_unawares));
    if (json_object_size(left) > PATHS_MAX)
        json_object_del(left, json_object_iter_key(json_object_iter(left)));
}

bool sync_left_is_from_git(const struct sync *sync, const char *name, const char *path)
{
    const json_t *left = json_object_get(json_object_get(sync->entries, name), "left");
    return json_object_get(left, path) && sync_git_may_have_written(sync, path);
}

static void check_file(struct sync *sync, const char *name, const char *path)
{
    json_t *record = sync_folder_load(&sync->folder, name);
    json_t *text = sync_read_text(sync, path);
    struct span synced = span_of_json(json_object_get(record, "text"));
    if (text && synced.size > 0 && sync_similar_resembles(synced, span_of_json(text))) {
        char message[SYNC_MESSAGE_BYTES];
        snprintf(message, sizeof(message),
                 "not synced: its document has moved to %.256s; make any changes there, and remove "
                 "this file; to make it a new document, which may have other readers, pass "
                 "--confirm with this path",
                 sync_path_of(sync, name));
        sync_report(sync, EXIT_DIFFERENT, path, message);
        sync_hold(sync, path, nullptr);
    }
    json_decref(text);
    json_decref(record);
}

void sync_left_hold(struct sync *sync)
{
    const char *name, *path;
    json_t *entry, *value;
    json_object_foreach(json_object_size(sync->fresh) > 0 ? sync->entries : nullptr, name, entry)
    {
        json_object_foreach(json_object_get(entry, "left"), path, value)
        {
            if (json_object_get(sync->fresh, path) && sync_has_file(sync, path) &&
                sync_is_new_text(sync, path) && !sync_is_confirmed(sync, path) &&
                (json_is_true(value) || sync_git_may_have_written(sync, path)))
                check_file(sync, name, path);
        }
    }
}

void sync_left_forget_taken(struct sync *sync)
{
    const char *name, *path;
    json_t *entry, *value;
    void *next;
    json_object_foreach(sync->entries, name, entry)
    {
        json_t *left = json_object_get(entry, "left");
        size_t count = json_object_size(left);
        json_object_foreach_safe(left, next, path, value)
        {
            if (json_object_get(sync->owners, path))
                json_object_del(left, path);
        }
        json_t *record =
            json_object_size(left) < count ? sync_folder_load(&sync->folder, name) : nullptr;
        json_object_set(record, "left", left);
        int error = record ? sync_folder_save(&sync->folder, record) : 0;
        if (error)
            sync_report(sync, EXIT_REFUSED, sync_path_of(sync, name), strerror(error));
        json_decref(record);
    }
}
