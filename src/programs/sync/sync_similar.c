// SPDX-License-Identifier: MIT
// Implements programs/sync/sync_similar.h.
#include "programs/sync/sync_similar.h"

#include <stdlib.h>
#include <string.h>

#include <weft/memory.h>

#include "base/spans.h"
#include "programs/sync/sync.h"
#include "programs/sync/sync_address.h"
#include "programs/sync/sync_merge.h"
#include "programs/sync/sync_moved_images.h"

#define COMPARISONS_MAX 2000 // of files with different names, and as many again for equal names

int sync_similar_common_parts(const char *a, const char *b)
{
    int count = 0;
    for (size_t i = strlen(a), k = strlen(b); i > 0 && k > 0 && a[--i] == b[--k];)
        count += (i == 0 || a[i - 1] == '/') && (k == 0 || b[k - 1] == '/');
    return count;
}

bool sync_similar_is_renamed(const struct sync *sync, const char *name, const char *path)
{
    json_t *stat = sync_folder_stat(&sync->folder, path);
    bool is_same = sync_folder_is_same_file(
        stat, json_object_get(json_object_get(sync->entries, name), "stat"));
    json_decref(stat);
    return is_same;
}

/// Returns whether an address in a file at a new path means what an old one meant in the record.
static bool is_repaired(const struct sync *sync, const json_t *record, const char *old,
                        const char *path, const char *new)
{
    char from[PATH_MAX];
    char to[PATH_MAX];
    if (!sync_address_to_path(from, sync_string(record, "path"), old) ||
        !sync_address_to_path(to, path, new))
        return false;
    const char *hash = sync_string(json_object_get(record, "images"), old);
    if (strcmp(from, to) == 0 || !hash || !sync_has_file(sync, to))
        return strcmp(from, to) == 0;
    return sync_moved_images_has_hash(sync, to, hash);
}

/// Repairing somebody else's address does not make it our own.
static void adopt_address(json_t *record, const char *old, const char *new)
{
    json_t *hash = json_object_get(json_object_get(record, "images"), old);
    json_t *origin = json_object_get(json_object_get(record, "received"), old);
    if (hash)
        json_object_set(json_object_get(record, "images"), new, hash);
    if (origin || !hash)
        json_object_set_new(json_object_get(record, "received"), new,
                            origin ? json_incref(origin) : json_string(""));
}

json_t *sync_similar_adopt_repairs(struct sync *sync, const char *name, const char *path)
{
    json_t *record = sync_folder_load(&sync->folder, name);
    json_t *adopted = json_deep_copy(record);
    json_t *text = sync_read_text(sync, path);
    struct sync_address_reader old = {.text = span_of_json(json_object_get(record, "text"))};
    struct sync_address_reader new = {.text = span_of_json(text)};
    bool is_same = old.text.size > 0 && new.text.size > 0 &&
                   !json_equal(text, json_object_get(record, "text"));
    for (bool has_more = true; is_same && has_more;) {
        size_t old_start = old.end, new_start = new.end;
        has_more = sync_address_next(&old);
        is_same = has_more == sync_address_next(&new) &&
                  span_equal((struct span){old.text.data + old_start,
                                           (has_more ? old.start : old.text.size) - old_start},
                             (struct span){new.text.data + new_start,
                                           (has_more ? new.start : new.text.size) - new_start});
        if (!is_same || !has_more || strcmp(old.address, new.address) == 0)
            continue;
        is_same = is_repaired(sync, record, old.address, path, new.address);
        if (sync_address_is_image(span_of_text(new.address)))
            adopt_address(adopted, old.address, new.address);
    }
    json_decref(text);
    json_decref(record);
    if (!is_same)
        json_decref(adopted);
    return is_same ? adopted : nullptr;
}

/// A missing file and a new one that resembles it. The strings are borrowed.
struct match {
    double margin;
    const char *name;
    const char *path;
};

static int compare_matches(const void *a, const void *b)
{
    const struct match *x = a;
    const struct match *y = b;
    return (x->margin < y->margin) - (x->margin > y->margin);
}

/// Returns a number that is above 0 for similar texts. Less has to be the same if the file has kept
/// its name or its inode, or contains the whole old text.
static double measure(struct span old, struct span text, bool keeps_name)
{
    bool has_grown = old.size > 0 && memmem(text.data, text.size, old.data, old.size);
    double changed = (double)sync_merge_distance(old, text) / (double)(old.size + text.size + 1);
    return (has_grown ? 1 : keeps_name ? 0.7 : 0.5) - changed;
}

bool sync_similar_resembles(struct span old, struct span text)
{
    return measure(old, text, true) > 0;
}

struct search {
    json_t *texts;
    json_t *stats;              // path -> sync_folder_stat()
    struct weft_buffer matches; // struct match each
    size_t comparisons[2];      // by whether the names are equal
};

/// @return false if some files were not compared.
static bool add_matches(struct search *search, const char *name, const json_t *record)
{
    bool is_complete = true;
    const char *path;
    json_t *text;
    json_object_foreach(search->texts, path, text)
    {
        struct match match = {0, name, path};
        bool keeps_name = sync_similar_common_parts(path, sync_string(record, "path")) > 0;
        bool is_same = sync_folder_is_same_file(json_object_get(search->stats, path),
                                                json_object_get(record, "stat"));
        if (is_same || search->comparisons[keeps_name]++ < COMPARISONS_MAX)
            match.margin = measure(span_of_json(json_object_get(record, "text")),
                                   span_of_json(text), keeps_name || is_same);
        else
            is_complete = false;
        match.margin += is_same && match.margin > 0;
        if (match.margin > 0 && weft_buffer_append(&search->matches, &match, sizeof(match)))
            is_complete = false;
    }
    return is_complete;
}

json_t *sync_similar_find(const struct sync *sync, json_t *names, json_t *texts)
{
    struct search search = {texts, .stats = json_object()};
    json_t *found = json_object();
    const char *key;
    json_t *value;
    weft_buffer_init(&search.matches, NULL);
    json_object_foreach(texts, key, value)
    {
        json_object_set_new(search.stats, key, sync_folder_stat(&sync->folder, key));
    }
    json_object_foreach(names, key, value)
    {
        json_t *record = sync_folder_load(&sync->folder, key);
        if (json_object_get(record, "text") && !add_matches(&search, key, record))
            json_object_set_new(found, key, json_null());
        json_decref(record);
    }

    struct match *all = (void *)search.matches.data;
    size_t count = search.matches.size / sizeof(*all);
    json_t *taken = json_object();
    if (count > 0)
        qsort(all, count, sizeof(*all), compare_matches);
    for (size_t i = 0; i < count; i++) {
        if (sync_string(found, all[i].name))
            continue;
        bool is_taken = json_object_get(taken, all[i].path) != NULL;
        json_object_set_new(found, all[i].name, is_taken ? json_false() : json_string(all[i].path));
        sync_mark(taken, all[i].path);
    }
    json_decref(taken);
    json_decref(search.stats);
    weft_buffer_finish(&search.matches);
    return found;
}
