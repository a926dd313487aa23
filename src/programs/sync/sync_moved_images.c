// SPDX-License-Identifier: MIT
// Implements programs/sync/sync_moved_images.h.
#include "programs/sync/sync_moved_images.h"

#include <stdio.h>
#include <string.h>

#include "programs/sync/sync.h"
#include "programs/sync/sync_address.h"
#include "programs/sync/sync_images.h"

bool sync_moved_images_has_hash(const struct sync *sync, const char *path, const char *hash)
{
    char found[SYNC_FOLDER_HASH_SIZE];
    json_t *bytes;
    sync_folder_read_bytes(&bytes, &sync->folder, path);
    sync_folder_hash(found, bytes);
    json_decref(bytes);
    return strcmp(found, hash) == 0;
}

static void disown(json_t *record, const char *address)
{
    if (!json_object_get(record, "received"))
        json_object_set_new(record, "received", json_object());
    json_object_set_new(json_object_get(record, "received"), address, json_string(""));
}

void sync_moved_images_disown(json_t *record, const char *to)
{
    char old[PATH_MAX];
    char new[PATH_MAX];
    const char *address;
    json_t *hash;
    json_object_foreach(json_object_get(record, "images"), address, hash)
    {
        if (sync_address_to_image(old, sync_string(record, "path"), address) &&
            sync_address_to_image(new, to, address) && strcmp(old, new) == 0)
            continue;
        disown(record, address);
    }
}

void sync_moved_images_disown_others(const struct sync *sync, json_t *record, const char *to)
{
    char old[PATH_MAX];
    char new[PATH_MAX];
    const char *address;
    json_t *hash;
    json_object_foreach(json_object_get(record, "images"), address, hash)
    {
        if (sync_address_to_image(old, sync_string(record, "path"), address) &&
            sync_address_to_image(new, to, address) && sync_has_file(sync, old) &&
            sync_has_file(sync, new) && !sync_is_one_file(sync, old, new) &&
            !sync_moved_images_has_hash(sync, new, json_string_value(hash)))
            disown(record, address);
    }
}

/// Adds path -> hash for the synced images of an entry that the scan has found, or has not.
static void add_images(json_t *images, const struct sync *sync, const json_t *entry, bool is_found)
{
    char path[PATH_MAX];
    const char *address;
    json_t *hash;
    json_object_foreach(json_object_get(entry, "images"), address, hash)
    {
        if (json_string_length(hash) > 0 &&
            sync_address_to_image(path, sync_string(entry, "path"), address) &&
            sync_folder_allows(path) && sync_has_file(sync, path) == is_found)
            json_object_set_nocheck(images, path, hash);
    }
}

void sync_moved_images_note(struct sync *sync, const char *name)
{
    add_images(sync->old_images, sync, json_object_get(sync->entries, name), true);
}

/// Returns the bytes of an image if they have this hash, or NULL. The caller owns them.
static json_t *read_image(const struct sync *sync, const char *path, const json_t *hash)
{
    char found[SYNC_FOLDER_HASH_SIZE];
    json_t *bytes;
    sync_folder_read_bytes(&bytes, &sync->folder, path);
    sync_folder_hash(found, bytes);
    if (strcmp(found, json_string_value(hash)) == 0)
        return bytes;
    json_decref(bytes);
    return NULL;
}

/// Returns hash -> path for the images that have been downloaded to new paths since the scan.
static json_t *find_arrived(const struct sync *sync)
{
    json_t *unscanned = json_object();
    json_t *arrived = json_object();
    const char *key;
    json_t *value;
    json_object_foreach(sync->entries, key, value)
    {
        add_images(unscanned, sync, value, false);
    }
    json_object_foreach(unscanned, key, value)
    {
        json_t *bytes = sync_scan_ignores(&sync->scan, key) ? NULL : read_image(sync, key, value);
        if (bytes)
            json_object_set_new(arrived, json_string_value(value), json_string_nocheck(key));
        json_decref(bytes);
    }
    json_decref(unscanned);
    return arrived;
}

static void forget_used(struct sync *sync)
{
    const char *name, *path;
    json_t *entry, *use;
    json_object_foreach(sync->entries, name, entry)
    {
        sync_images_note_uses(sync, name);
        json_object_foreach(json_object_get(sync->uses, name), path, use)
        {
            json_object_del(sync->old_images, path);
        }
    }
}

void sync_moved_images_remove(struct sync *sync)
{
    bool may_have_moved = json_object_size(sync->old_images) > 0 && sync->downloaded > 0;
    json_t *arrived = may_have_moved && !sync->is_dry ? find_arrived(sync) : NULL;
    bool has_looked = false;
    const char *path;
    json_t *hash;
    json_t *old = json_copy(sync->old_images);
    json_object_foreach(old, path, hash)
    {
        const char *new = sync_string(arrived, json_string_value(hash));
        if (new && !has_looked)
            forget_used(sync), has_looked = true;
        json_t *bytes =
            new && json_object_get(sync->old_images, path) && !sync_is_one_file(sync, path, new)
                ? read_image(sync, path, hash)
                : NULL;
        if (bytes && sync_folder_remove(&sync->folder, path, bytes) == 0) {
            char message[SYNC_MESSAGE_BYTES];
            snprintf(message, sizeof(message), "moved to %.300s, where it is used now", new);
            sync_print(sync, path, message);
            sync_folder_prune(&sync->folder, path);
        }
        json_decref(bytes);
    }
    if (json_object_size(sync->notices) == 0) // otherwise the next round may bring the new copy
        json_object_clear(sync->old_images);
    json_decref(old);
    json_decref(arrived);
}
