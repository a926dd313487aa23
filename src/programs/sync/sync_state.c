// SPDX-License-Identifier: MIT
// Looks up and updates what a pass knows about files, records and documents.
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "base/utf8.h"
#include "programs/cli/spelling.h"
#include "programs/sync/sync.h"
#include "programs/sync/sync_address.h"

#define WRITEBACK_S 60 // by then, the kernel has flushed a file by itself

const char *sync_path_of(const struct sync *sync, const char *name)
{
    return sync_string(json_object_get(sync->entries, name), "path");
}

bool sync_has_file(const struct sync *sync, const char *path)
{
    return json_object_get(sync->scan.files, path) != NULL;
}

bool sync_is_confirmed(const struct sync *sync, const char *path)
{
    return json_object_get(sync->confirmed, path) != NULL;
}

bool sync_keeps_both(const struct sync *sync, const char *path)
{
    return json_object_get(sync->kept, path) || json_object_get(sync->kept, ".");
}

bool sync_is_trashed(const json_t *row)
{
    return json_is_true(json_object_get(row, "trashed"));
}

bool sync_is_rich(const json_t *row)
{
    const char *kind = sync_string(row, "kind");
    return kind && strcmp(kind, "rich") == 0;
}

bool sync_is_unknown(const struct sync *sync, const char *name)
{
    return slot_set_has(&sync->unlisted, slot_of(span_of_text(name))) ||
           json_object_get(sync->failed, name);
}

void sync_set_entry(struct sync *sync, const char *name, json_t *entry)
{
    if (sync_path_of(sync, name))
        json_object_del(sync->owners, sync_path_of(sync, name));
    if (!entry) {
        json_object_del(sync->entries, name);
        return;
    }
    json_object_set_new(sync->owners, sync_string(entry, "path"), json_string(name));
    json_object_set_new(sync->entries, name, entry);
}

void sync_reload_entry(struct sync *sync, const char *name)
{
    sync_set_entry(sync, name, sync_folder_summarize(sync_folder_load(&sync->folder, name)));
}

bool sync_is_one_file(const struct sync *sync, const char *path, const char *other)
{
    struct stat a, b;
    return fstatat(sync->folder.root, path, &a, AT_SYMLINK_NOFOLLOW) == 0 &&
           fstatat(sync->folder.root, other, &b, AT_SYMLINK_NOFOLLOW) == 0 &&
           a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

json_t *sync_read_text(struct sync *sync, const char *path)
{
    json_t *text = NULL;
    sync_folder_read(&text, &sync->folder, path, NULL);
    return text;
}

bool sync_is_unchanged(struct sync *sync, const char *name)
{
    char hash[SYNC_FOLDER_HASH_SIZE] = "";
    json_t *text = sync_read_text(sync, sync_path_of(sync, name));
    if (text)
        sync_folder_hash(hash, text);
    json_decref(text);
    return strcmp(hash, sync_string(json_object_get(sync->entries, name), "hash")) == 0;
}

bool sync_check_place(struct sync *sync, struct sync_pair *pair, const char *path)
{
    pthread_mutex_lock(&sync->lock);
    bool is_in_place = sync_scan_check_place(&sync->scan, sync->folder.root, path);
    pthread_mutex_unlock(&sync->lock);
    if (!is_in_place)
        sync_report(sync, EXIT_DIFFERENT, path, "not synced yet: it has just been replaced");
    pair->has_failed |= !is_in_place;
    return is_in_place;
}

void sync_flush_rewritten(const struct sync *sync, const char *path)
{
    struct stat file;
    if (json_object_get(sync->touched, path) && fstatat(sync->folder.root, path, &file, 0) == 0 &&
        time(NULL) - file.st_ctime <= WRITEBACK_S)
        sync_folder_flush(&sync->folder, path);
}

bool sync_is_new_text(const struct sync *sync, const char *path)
{
    return !json_object_get(sync->owners, path) && utf8_is_valid(span_of_text(path)) &&
           !sync_address_is_image(span_of_text(path));
}

const char *sync_spell_path(char buffer[PATH_MAX], const struct sync *sync, const char *own)
{
    char name[SYNC_NAME_BYTES + PATH_MAX];
    snprintf(buffer, PATH_MAX, "%s", own);
    sync_scan_respell(buffer, &sync->scan);
    snprintf(name, sizeof(name), "%s%s", sync->prefix, buffer);
    return json_object_get(sync->owners, buffer) || json_object_get(sync->rows, name) ? own
                                                                                      : buffer;
}

/// Returns the length of the longest start of a path that is a folder in the name of some document.
static size_t measure_used_folder(const struct sync *sync, const char *path)
{
    size_t skipped = strlen(sync->prefix);
    size_t longest = 0;
    const char *name;
    json_t *row;
    json_object_foreach(sync->rows, name, row)
    {
        if (strncmp(name, sync->prefix, skipped) != 0)
            continue;
        for (size_t i = 0; path[i] != '\0' && path[i] == name[skipped + i]; i++)
            longest = path[i] == '/' && i >= longest ? i + 1 : longest;
    }
    return longest;
}

bool sync_compose(char path_out[PATH_MAX], const struct sync *sync, const char *path)
{
    char rest[PATH_MAX];
    const char *slash = strrchr(path, '/');
    if (!spelling_convert(path_out, path, SPELLING_COMPOSED))
        return false;
    if (!slash || strncmp(path, path_out, (size_t)(slash + 1 - path)) == 0)
        return true;
    size_t kept = measure_used_folder(sync, path);
    return spelling_convert(rest, path + kept, SPELLING_COMPOSED) &&
           snprintf(path_out, PATH_MAX, "%.*s%s", (int)kept, path, rest) < PATH_MAX;
}

void sync_spell_name(char name[SYNC_NAME_BYTES], const struct sync *sync)
{
    char path[PATH_MAX];
    char composed[SYNC_NAME_BYTES];
    if (!sync_compose(path, sync, name + strlen(sync->prefix)) ||
        snprintf(composed, sizeof(composed), "%s%s", sync->prefix, path) >= SYNC_NAME_BYTES)
        return;
    const json_t *row = json_object_get(sync->rows, composed);
    if (!json_object_get(sync->rows, name) && !sync_path_of(sync, name) &&
        !sync_is_unknown(sync, name) && (!row || sync_is_trashed(row)) &&
        !sync_path_of(sync, composed) && !sync_has_file(sync, path))
        memcpy(name, composed, strlen(composed) + 1);
}

bool sync_is_backup(const char *path, const char *original)
{
    const char *leaf = strrchr(original, '/') ? strrchr(original, '/') + 1 : original;
    const char *ending = strrchr(leaf, '.');
    size_t length = strlen(original);
    if (strncmp(path, original, length) == 0)
        return !strchr(path + length, '/') && (ending || path[length] == '.');
    size_t stem = ending ? (size_t)(ending - original) : length;
    return strncmp(path, original, stem) == 0 && strcmp(path + stem, ".bak") == 0;
}

bool sync_protect(struct sync *sync, json_t *record)
{
    const char *name = sync_string(record, "name");
    const char *path = sync_string(record, "path");
    json_object_del(record, "digest");
    json_object_del(json_object_get(sync->entries, name), "digest");
    int error = sync_folder_save(&sync->folder, record);
    if (error) {
        sync_report(sync, EXIT_REFUSED, path, strerror(error));
        json_object_set_new(sync->failed, name, json_string(path));
    }
    return !error;
}

void sync_hold(struct sync *sync, const char *path, const char *name)
{
    json_object_set_new_nocheck(sync->held, path, name ? json_string(name) : json_null());
    json_object_del(sync->fresh, path);
}

void sync_release_held(struct sync *sync)
{
    const char *path;
    json_t *name;
    json_object_foreach(sync->held, path, name)
    {
        const char *owner = sync_string(sync->owners, path);
        sync_mark(owner ? sync->due : sync->fresh, owner ? owner : path);
        if (json_is_string(name))
            sync_mark(sync->due, json_string_value(name));
    }
    json_object_clear(sync->held);
}
