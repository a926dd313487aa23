// SPDX-License-Identifier: MIT
// Holds back a file from git that has the text of a document which is about to be downloaded, as in
// a clone that is ahead of a rename. As a new document, it would double the text, and might have
// other readers.
#include <stdio.h>
#include <string.h>

#include "base/spans.h"
#include "programs/sync/sync.h"
#include "programs/sync/sync_links.h"
#include "programs/sync/sync_merge.h"

static void hold(struct sync *sync, const char *path, const char *name)
{
    char message[SYNC_MESSAGE_BYTES];
    snprintf(message, sizeof(message),
             "not synced: it seems to be a copy of the document that belongs at %.256s; sync the "
             "folder in which it was renamed, remove it, or pass --confirm with this path to make "
             "a new document",
             sync_path_of(sync, name));
    sync_report(sync, EXIT_DIFFERENT, path, message);
    sync_hold(sync, path, name);
    // Once it had a file, nothing would show that this one is more than a duplicate.
    sync_set_entry(sync, name, nullptr);
}

/// Returns the set of the new files that this must look at.
static json_t *list_new_files(const struct sync *sync)
{
    json_t *paths = json_object();
    const char *path;
    json_t *value;
    json_object_foreach(sync->fresh, path, value)
    {
        if (sync_has_file(sync, path) && sync_is_new_text(sync, path) &&
            !sync_is_confirmed(sync, path) && !sync_keeps_both(sync, path) &&
            sync_git_may_have_written(sync, path))
            sync_mark(paths, path);
    }
    return paths;
}

/// The new files, by what they share with their documents.
struct files {
    json_t *paths;   // the set of all
    json_t *clues;   // the set of their lengths in characters, and of their paths' last parts
    json_t *by_hash; // of the text without the paths of links -> the path
    struct remote remote;
};

static const char *leaf_of(const char *path)
{
    return strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
}

static void hash_words(char hash_out[SYNC_FOLDER_HASH_SIZE], const json_t *text)
{
    json_t *words = sync_links_without_paths(text);
    sync_folder_hash(hash_out, words);
    json_decref(words);
}

static void read_files(struct files *files, struct sync *sync)
{
    const char *path;
    json_t *value;
    json_object_foreach(files->paths, path, value)
    {
        char key[SYNC_FOLDER_HASH_SIZE];
        json_t *text = sync_read_text(sync, path);
        struct span bytes = span_of_json(text);
        size_t length = 0;
        for (size_t i = 0; i < bytes.size; i++)
            length += (bytes.data[i] & 0xc0) != 0x80;
        if (length > 0) {
            snprintf(key, sizeof(key), "/%zu", length);
            sync_mark(files->clues, key);
            sync_mark(files->clues, leaf_of(path));
            hash_words(key, text);
            json_object_set_new(files->by_hash, key, json_string(path));
        }
        json_decref(text);
    }
}

/// Looks for the file of a document that is about to be downloaded.
static void check_arrival(struct sync *sync, struct files *files, const char *name)
{
    char key[SYNC_FOLDER_HASH_SIZE];
    const json_t *row = json_object_get(sync->rows, name);
    const json_t *length = json_object_get(row, "length");
    snprintf(key, sizeof(key), "/%" JSON_INTEGER_FORMAT, json_integer_value(length));
    if (length && !json_object_get(files->clues, key) &&
        !json_object_get(files->clues, leaf_of(sync_path_of(sync, name))))
        return;
    struct remote_request request = {.path = {"/v1/docs/", name}, .accept = "text/markdown"};
    if (!sync_call(sync, &files->remote, &request) || !sync_has_succeeded(&files->remote))
        return;
    json_t *text = json_of_span(span_of_buffer(&files->remote.body));
    hash_words(key, text);
    const char *path = sync_string(files->by_hash, key);
    if (json_object_get(files->paths, path)) {
        hold(sync, path, name);
        json_object_del(files->paths, path);
    }
    json_decref(text);
}

void sync_copies_hold(struct sync *sync)
{
    struct files files = {list_new_files(sync), .clues = json_object(), .by_hash = json_object()};
    json_t *arrivals = json_object();
    const char *name;
    json_t *value;
    json_object_foreach(json_object_size(files.paths) > 0 ? sync->entries : nullptr, name, value)
    {
        if (json_object_get(sync->rows, name) && !json_object_get(value, "hash") &&
            !sync_has_file(sync, sync_string(value, "path")))
            sync_mark(arrivals, name);
    }
    if (json_object_size(arrivals) > 0) {
        read_files(&files, sync);
        bool is_open = remote_init(&files.remote, sync->url) == EXIT_OK;
        json_object_foreach(is_open ? arrivals : nullptr, name, value)
        {
            if (!sync->stopped)
                check_arrival(sync, &files, name);
        }
        remote_finish(&files.remote);
    }
    json_decref(arrivals);
    json_decref(files.paths);
    json_decref(files.clues);
    json_decref(files.by_hash);
}
