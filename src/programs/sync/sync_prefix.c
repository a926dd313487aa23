// SPDX-License-Identifier: MIT
// Stops a folder that may have forgotten its prefix, such as a git clone. Its files would be
// uploaded under other names, which have other readers.
#include <stdio.h>
#include <string.h>

#include "programs/sync/sync.h"

/// Counts a vote for each prefix with which one of the files would be at a document's path.
/// @param most The length of the longest prefix that the document can have.
/// @return Whether such a file would become a new document without a prefix.
static bool add_votes(json_t *votes, const struct sync *sync, const char *path, size_t most)
{
    bool is_new = false;
    for (const char *rest = path; rest; rest = strchr(rest, '/') ? strchr(rest, '/') + 1 : NULL) {
        size_t length = (size_t)(rest - path);
        json_int_t count = json_integer_value(json_object_getn(votes, path, length));
        if (length > most || !sync_has_file(sync, rest))
            continue;
        json_object_setn_new(votes, path, length, json_integer(count + 1));
        is_new |= length > 0 && !json_object_get(sync->rows, rest);
    }
    return is_new;
}

/// Returns the prefix that fits most of the files, or NULL if none or several do. Following a
/// chance match, as of one README.md, would be no better than guessing.
static const char *find_winner(json_t *votes, size_t files)
{
    const char *winner = NULL;
    int winners = 0;
    const char *prefix;
    json_t *count;
    json_object_foreach(votes, prefix, count)
    {
        if (2 * (size_t)json_integer_value(count) > files)
            winner = prefix, winners++;
    }
    return winners == 1 ? winner : NULL;
}

static void report(struct sync *sync, const char *winner)
{
    const char *prefix = winner ? winner : "PREFIX/";
    json_t *command = json_copy(sync->command);
    json_array_append_new(command, json_string("--prefix"));
    json_array_append_new(command, json_stringn(prefix, strlen(prefix) - (prefix[0] != '\0')));
    sync_report_command(sync, EXIT_REFUSED, sync->directory,
                        winner ? "not synced: a new folder or a clone needs --prefix, which "
                                 "decides who can read its files; most of them fit this one:"
                               : "not synced: a new folder or a clone needs --prefix, which "
                                 "decides who can read its files; give it, or '' for none:",
                        command);
}

bool sync_prefix_check_none(struct sync *sync)
{
    char titled[PATH_MAX];
    json_t *votes = json_object();
    bool has_slash = false;
    bool fits_prefix = false;
    const char *key;
    json_t *value;
    json_object_foreach(sync->rows, key, value)
    {
        if (slot_is_shared(span_of_text(key)))
            continue;
        size_t most = strrchr(key, '/') ? (size_t)(strrchr(key, '/') + 1 - key) : 0;
        has_slash |= most > 0;
        const char *path = sync_string(value, "path");
        fits_prefix |= add_votes(votes, sync, path ? path : key, most);
        if (!path && sync_pairs_title_path(titled, key, value))
            fits_prefix |= add_votes(votes, sync, titled, most);
    }

    size_t files = 0;
    json_object_foreach(sync->scan.files, key, value)
    {
        files += sync_is_new_text(sync, key);
    }
    const char *winner = find_winner(votes, files);
    bool are_all_known = (size_t)json_integer_value(json_object_get(votes, "")) >= files;
    bool is_doubtful = are_all_known ? files > 0 && !winner
                                     : fits_prefix || (has_slash && sync->scan.git[0] != '\0');
    if (is_doubtful)
        report(sync, winner);
    json_decref(votes);
    return !is_doubtful;
}
