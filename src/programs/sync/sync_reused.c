// SPDX-License-Identifier: MIT
// Holds back a new file that has taken the path of a renamed one, as after "mv a b" and a new "a".
// As an edit, its text would go to the old document's readers. But "cp a b" and rewriting "a" can
// give the same files, so the user decides (docs/decisions/sync.md#moves).
#include <stdio.h>
#include <string.h>

#include "programs/sync/sync.h"
#include "programs/sync/sync_links.h"
#include "programs/sync/sync_merge.h"

#define COMPARISONS_MAX 2000 // of rewritten files with new ones that are not the same

struct search {
    struct sync *sync;
    json_t *files; // path of a new file -> its `stat`, and its `words` once they were needed; owned
    json_t *missing; // an array of the words that the missing files had; owned
    size_t comparisons;
};

/// Returns a text without the paths of its links, which editors repair; or NULL.
/// @param text Taken.
static json_t *words_of(json_t *text)
{
    json_t *words = text ? sync_links_without_paths(text) : NULL;
    json_decref(text);
    return words;
}

/// Returns the words of a new file; null if it is no text. Borrowed.
static const json_t *get_words(const struct search *search, const char *path)
{
    json_t *file = json_object_get(search->files, path);
    if (!json_object_get(file, "words")) {
        json_t *words = words_of(sync_read_text(search->sync, path));
        json_object_set_new(file, "words", words ? words : json_null());
    }
    return json_object_get(file, "words");
}

/// Returns the new file that is the very one which was last synced, or NULL. Texts cannot show
/// that if the file at the old path comes from the same template.
static const char *find_renamed(const struct search *search, const json_t *record)
{
    const json_t *synced = json_object_get(record, "stat");
    const char *old_path = sync_string(record, "path");
    json_t *current = sync_folder_stat(&search->sync->folder, old_path);
    bool is_there = sync_folder_is_same_file(current, synced);
    json_decref(current);
    const char *path;
    json_t *file;
    json_object_foreach(is_there ? NULL : search->files, path, file)
    {
        if (sync_folder_is_same_file(json_object_get(file, "stat"), synced) &&
            !sync_is_backup(path, old_path))
            return path;
    }
    return NULL;
}

/// Returns whether a new file may just as well be one of the missing ones.
static bool is_moved(struct search *search, const json_t *words, bool is_exact)
{
    for (size_t i = 0; i < json_array_size(search->missing); i++) {
        const json_t *other = json_array_get(search->missing, i);
        if (json_equal(other, words) ||
            (!is_exact && search->comparisons++ < COMPARISONS_MAX &&
             sync_merge_keeps_most(span_of_json(other), span_of_json(words), SYNC_WORD_PAIRS)))
            return true;
    }
    return false;
}

/// Returns the new file that has the text which a synced one has lost, or NULL. Moving a part of a
/// note into a new file is harmless, so a text that is only similar counts only if the old path has
/// mostly new words.
static const char *find_copy(struct search *search, const char *old_path, const json_t *synced)
{
    json_t *words = words_of(sync_read_text(search->sync, old_path));
    struct span old = span_of_json(synced), new = span_of_json(words);
    bool is_lost = words && !sync_merge_keeps_most(old, new, SYNC_WORD_PAIRS);
    bool is_rewritten = is_lost && !sync_merge_keeps_most(new, old, SYNC_SINGLE_WORDS);
    const char *found = NULL;
    const char *path;
    json_t *file;
    json_object_foreach(is_lost ? search->files : NULL, path, file)
    {
        const json_t *other = get_words(search, path);
        if (json_equal(other, synced) && !is_moved(search, other, true) &&
            !(sync_is_backup(path, old_path) &&
              sync_merge_keeps_most(old, new, SYNC_SINGLE_WORDS))) {
            found = path;
            break;
        }
        if (is_rewritten && !found && !sync_is_backup(path, old_path) &&
            search->comparisons++ < COMPARISONS_MAX &&
            sync_merge_keeps_most(old, span_of_json(other), SYNC_WORD_PAIRS) &&
            !is_moved(search, other, false))
            found = path;
    }
    json_decref(words);
    return found;
}

/// Returns whether a file is a template that was filled in: it is still the file that was synced,
/// and another one had the same text. New files with that text may then come from the template.
static bool is_filled_in(const struct sync *sync, const char *name)
{
    const json_t *own = json_object_get(sync->entries, name);
    json_t *current = sync_folder_stat(&sync->folder, sync_path_of(sync, name));
    bool is_there = sync_folder_is_same_file(current, json_object_get(own, "stat"));
    json_decref(current);
    const char *other;
    json_t *entry;
    json_object_foreach(is_there ? sync->entries : NULL, other, entry)
    {
        if (entry != own && sync_has_file(sync, sync_path_of(sync, other)) &&
            json_equal(json_object_get(entry, "hash"), json_object_get(own, "hash")))
            return true;
    }
    return false;
}

/// @param is_exact Whether the renamed file has just the old text, so that it can keep the readers.
static void hold(struct sync *sync, const char *path, const char *renamed, bool is_exact)
{
    char message[SYNC_MESSAGE_BYTES];
    sync_hold(sync, path, NULL);
    sync_hold(sync, renamed, NULL);
    snprintf(message, sizeof(message),
             "not synced, nor is %.200s, which has its old text; this file's new text would go to "
             "the old one's readers; %s",
             renamed,
             is_exact ? "if it should, pass --confirm instead of --keep-both; to make it a new "
                        "document, run:"
                      : "if it should, pass --confirm with this path; otherwise rename this file");
    if (is_exact)
        sync_report_keep_both(sync, path, message);
    else
        sync_report(sync, EXIT_DIFFERENT, path, message);
}

static void check_document(json_t *moves, struct search *search, const char *name)
{
    struct sync *sync = search->sync;
    const char *path = sync_path_of(sync, name);
    json_t *record = sync_folder_load(&sync->folder, name);
    json_t *synced = words_of(json_incref(json_object_get(record, "text")));
    const char *renamed = synced ? find_renamed(search, record) : NULL;
    renamed = synced && !renamed ? find_copy(search, path, synced) : renamed;
    bool is_exact = renamed && json_equal(get_words(search, renamed), synced);
    if (is_exact && sync_keeps_both(sync, path)) {
        json_object_set_new(moves, name, json_string(renamed));
        json_object_del(search->files, renamed);
    } else if (renamed && !is_filled_in(sync, name)) {
        hold(sync, path, renamed, is_exact);
    }
    json_decref(synced);
    json_decref(record);
}

json_t *sync_reused_hold(struct sync *sync, json_t *changed)
{
    struct search search = {sync, .files = json_object(), .missing = json_array()};
    json_t *moves = json_object();
    const char *key;
    json_t *value;
    json_object_foreach(sync->fresh, key, value)
    {
        if (sync_is_new_text(sync, key) && sync_has_file(sync, key))
            json_object_set_new(search.files, key,
                                json_pack("{so*}", "stat", sync_folder_stat(&sync->folder, key)));
    }
    json_object_foreach(json_object_size(search.files) > 0 ? sync->missing : NULL, key, value)
    {
        json_t *record = sync_folder_load(&sync->folder, key);
        json_array_append_new(search.missing,
                              words_of(json_incref(json_object_get(record, "text"))));
        json_decref(record);
    }
    json_object_foreach(json_object_size(search.files) > 0 ? changed : NULL, key, value)
    {
        const char *path = sync_path_of(sync, key);
        if (sync_has_file(sync, path) && !json_object_get(sync->held, path) &&
            !sync_is_confirmed(sync, path))
            check_document(moves, &search, key);
    }
    json_decref(search.files);
    json_decref(search.missing);
    return moves;
}
