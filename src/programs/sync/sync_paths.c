// SPDX-License-Identifier: MIT
// Keeps the path of a file equal to that of its document (docs/decisions/sync.md#renames). Like a
// text, a path has a base. That is the record's `placed`:
//
//   path     where the file was when both last agreed
//   target   where the document said that it belongs. The two differ if it cannot be there
//   home     where it would have belonged without a `path` in its row: at its name, or its title
//   ms       the row's `moved_ms`
//
// If the target has changed, the file follows. Otherwise, if the file has moved, the node is told.
// A record has no `placed` while all three paths are its name.
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "programs/cli/spelling.h"
#include "programs/sync/sync.h"
#include "programs/sync/sync_address.h"
#include "programs/sync/sync_left.h"
#include "programs/sync/sync_moved_images.h"

/// The paths of one document.
struct paths {
    const char *path; // of its file; borrowed from its entry
    char home[PATH_MAX];
    char target[PATH_MAX];
    json_int_t ms;
    bool is_titled; // the target comes from the title
    bool is_mine;   // the node lacks the path of the file
    bool is_theirs; // the file should follow the target
};

const char *sync_paths_of_row(const struct sync *sync, const json_t *row)
{
    const char *path = sync_string(row, "path");
    size_t length = strlen(sync->prefix);
    return path && strncmp(path, sync->prefix, length) == 0 ? path + length : NULL;
}

static void read_target(struct paths *paths, const struct sync *sync, const char *name)
{
    const json_t *row = json_object_get(sync->rows, name);
    const char *own = name + strlen(sync->prefix);
    const char *chosen = sync_paths_of_row(sync, row);
    bool has_title = (json_object_get(row, "title") || sync_is_rich(row)) &&
                     sync_pairs_title_path(paths->home, own, row);
    if (!has_title)
        snprintf(paths->home, sizeof(paths->home), "%s", own);
    snprintf(paths->target, sizeof(paths->target), "%s", chosen ? chosen : paths->home);
    paths->ms = json_integer_value(json_object_get(row, "moved_ms"));
    paths->is_titled = has_title && !chosen;
}

static json_t *placed_at(const struct paths *paths, const char *path)
{
    return json_pack("{ss ss ss sI}", "path", path, "target", paths->target, "home", paths->home,
                     "ms", paths->ms);
}

json_t *sync_paths_first(const struct sync *sync, const char *name, const char *path)
{
    struct paths paths;
    if (!json_object_get(sync->rows, name))
        return NULL;
    read_target(&paths, sync, name);
    return paths.ms > 0 || paths.is_titled ? placed_at(&paths, path) : NULL;
}

/// Returns whether a file of a titled document has a name that only the command would choose.
static bool seems_chosen_here(const char *path, const char *own)
{
    const char *leaf = strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
    return strcmp(leaf, "Untitled.md") == 0 || strstr(path, strrchr(own, '-') + 1);
}

/// Compares a document's paths with their base.
/// @return false if there is nothing to do, or if too little is known.
static bool compare(struct paths *paths, const struct sync *sync, const char *name,
                    const json_t *entry)
{
    const json_t *row = json_object_get(sync->rows, name);
    const json_t *placed = json_object_get(entry, "placed");
    if (!row || sync_is_trashed(row) || json_object_get(row, "damaged") ||
        !sync_string(entry, "hash") || strlen(name) < strlen(sync->prefix))
        return false;
    const char *own = name + strlen(sync->prefix);
    const char *path = paths->path = sync_string(entry, "path");
    const char *old_path = sync_string(placed, "path");
    const char *old_target = sync_string(placed, "target");
    const char *old_home = sync_string(placed, "home");
    read_target(paths, sync, name);
    if (!old_path || !old_target || !old_home) {
        // Without a base, an old title looks like a rename. Then neither side changes.
        bool is_renamed = !paths->is_titled || json_object_size(json_object_get(entry, "left")) > 0;
        paths->is_mine = is_renamed && !spelling_is_same(path, paths->home);
        paths->is_theirs =
            paths->ms > 0 || (paths->is_titled && !paths->is_mine && seems_chosen_here(path, own));
    } else {
        // Any writer can remove a path, or put back an older one. So can a new key of the cluster.
        json_int_t old_ms = json_integer_value(json_object_get(placed, "ms"));
        bool is_lost = paths->ms < old_ms && (paths->ms > 0 || strcmp(paths->home, old_home) == 0);
        bool is_new = strcmp(paths->target, old_target) != 0;
        paths->is_mine = strcmp(path, old_path) != 0 || (is_lost && strcmp(path, old_target) == 0);
        paths->is_theirs = !is_lost && is_new;
        paths->is_theirs |= paths->is_titled && !paths->is_mine && !is_lost &&
                            sync_pairs_may_drop_suffix(sync, name, paths->target);
        if (!paths->is_mine && !paths->is_theirs && paths->ms <= old_ms)
            return false;
    }
    if (sync_string(row, "path") && !sync_paths_of_row(sync, row))
        paths->is_theirs = false; // it has left the prefix, so its file stays
    return (placed || paths->is_titled || paths->is_mine || paths->is_theirs) &&
           !sync_is_unknown(sync, name) && !sync_scan_ignores(&sync->scan, path);
}

/// Records that a file may stay where it is.
static void settle(struct sync *sync, const char *name, const struct paths *paths)
{
    json_t *record = sync_folder_load(&sync->folder, name);
    json_t *placed = placed_at(paths, paths->path);
    json_object_set(record, "placed", placed);
    int error = record ? sync_folder_save(&sync->folder, record) : 0;
    if (error)
        sync_report(sync, EXIT_REFUSED, paths->path, strerror(error));
    json_object_set_new(json_object_get(sync->entries, name), "placed", placed);
    json_decref(record);
}

// --------------------------------------------------------------------------------------- following

/// Moves a document's file. If the command is killed in between, the next run finds it by its text.
/// @param is_final Otherwise the file only makes room, and has yet to follow.
static bool move_file(struct sync *sync, const char *name, const char *to, bool is_final)
{
    struct paths paths;
    char from[PATH_MAX];
    snprintf(from, sizeof(from), "%s", sync_path_of(sync, name));
    read_target(&paths, sync, name);
    if (!is_final)
        paths.target[0] = '\0', paths.ms = 0;
    json_t *record = sync_folder_load(&sync->folder, name);
    if (record) {
        sync_moved_images_disown(record, to);
        sync_left_add(record, from, true);
    }
    int error = record ? sync_folder_save(&sync->folder, record) : EIO;
    error = error ? error : sync_folder_rename(&sync->folder, from, to);
    if (error) {
        sync_report(sync, EXIT_REFUSED, from, strerror(error));
        json_decref(record);
        return false;
    }
    json_object_set_new(record, "placed", placed_at(&paths, to));
    json_object_set_new(record, "stat", sync_folder_stat(&sync->folder, to));
    bool is_recorded = sync_moves_record(sync, record, to);
    sync_folder_prune(&sync->folder, from);
    return is_recorded;
}

/// Returns whether a file is at a path or in the way of one there, and will not move.
/// @param moves name -> {to}
static bool stays(const struct sync *sync, const json_t *moves, const char *path)
{
    const char *owner = sync_string(sync->owners, path);
    return owner ? !json_object_get(moves, owner) : sync_has_file(sync, path);
}

/// Returns whether a file can be at a path once all of these have moved.
static bool will_be_free(const struct sync *sync, const json_t *moves, const char *name,
                         const char *to)
{
    char path[PATH_MAX + 1];
    for (const char *end = to; (end = strchr(end, '/')); end++) {
        snprintf(path, sizeof(path), "%.*s", (int)(end - to), to);
        if (stays(sync, moves, path))
            return false;
    }
    if (json_object_get(sync->owners, to) || !sync_folder_has(&sync->folder, to))
        return !stays(sync, moves, to);
    size_t length = (size_t)snprintf(path, sizeof(path), "%s/", to);
    if (!json_object_get(sync->scan.writable, path))
        return !sync_has_file(sync, to) && sync_is_one_file(sync, to, sync_path_of(sync, name));
    const char *other;
    json_t *value;
    json_object_foreach(sync->scan.files, other, value)
    {
        if (strncmp(other, path, length) == 0 && stays(sync, moves, other))
            return false;
    }
    return true;
}

/// Takes out the moves whose paths stay taken.
static void drop_blocked(struct sync *sync, json_t *moves)
{
    for (size_t count = 0; count != json_object_size(moves);) {
        const char *name;
        json_t *move;
        void *next;
        count = json_object_size(moves);
        json_object_foreach_safe(moves, next, name, move)
        {
            if (will_be_free(sync, moves, name, sync_string(move, "to")))
                continue;
            json_object_set(sync->blocked, name, json_object_get(move, "to"));
            json_object_del(moves, name);
        }
    }
}

static bool is_free(const struct sync *sync, const char *to)
{
    char folder[PATH_MAX];
    for (const char *end = to; (end = strchr(end, '/')); end++) {
        snprintf(folder, sizeof(folder), "%.*s", (int)(end - to), to);
        if (json_object_get(sync->owners, folder))
            return false;
    }
    return !json_object_get(sync->owners, to) && !sync_folder_has(&sync->folder, to);
}

static void report_move(struct sync *sync, const json_t *move)
{
    char message[SYNC_MESSAGE_BYTES];
    snprintf(message, sizeof(message), "%smoved to %.300s%s", sync->is_dry ? "would be " : "",
             sync_string(move, "to"),
             json_is_true(json_object_get(move, "mine"))
                 ? ", because somebody else has renamed it too, and was first"
                 : ", like its document");
    sync_print(sync, sync_string(move, "from"), message);
    sync->moved++;
}

/// Makes the moves whose paths are free, and takes them out.
static void make_free_moves(struct sync *sync, json_t *moves)
{
    for (size_t count = 0; count != json_object_size(moves);) {
        const char *name;
        json_t *move;
        void *next;
        count = json_object_size(moves);
        json_object_foreach_safe(moves, next, name, move)
        {
            const char *to = sync_string(move, "to");
            if (!is_free(sync, to))
                continue;
            if (!sync_pairs_make_folders(sync, to))
                json_object_set(sync->blocked, name, json_object_get(move, "to"));
            else if (move_file(sync, name, to, true))
                report_move(sync, move);
            json_object_del(moves, name);
        }
    }
}

/// Files that swap their names wait for each other, so these first step aside.
static void make_moves(struct sync *sync, json_t *moves)
{
    const char *name;
    json_t *move;
    unsigned number = 0;
    make_free_moves(sync, moves);
    json_object_foreach(moves, name, move)
    {
        char spare[64];
        do
            snprintf(spare, sizeof(spare), "weft is moving this file (%u)", ++number);
        while (!is_free(sync, spare));
        move_file(sync, name, spare, false);
    }
    make_free_moves(sync, moves);
    json_object_foreach(moves, name, move)
    {
        const char *from = sync_string(move, "from");
        json_object_set(sync->blocked, name, json_object_get(move, "to"));
        if (is_free(sync, from) && sync_pairs_make_folders(sync, from))
            move_file(sync, name, from, false);
    }
}

/// Adds the move of a file that should follow its document, unless it must stay or wait.
static void plan_move(json_t *moves, struct sync *sync, const char *name, const struct paths *paths)
{
    char to[PATH_MAX];
    char message[SYNC_MESSAGE_BYTES];
    if (!sync_has_file(sync, paths->path) || !(sync->is_dry || sync_is_unchanged(sync, name))) {
        json_object_set_new(sync->blocked, name, json_null());
        return; // its new links and images start from where it is, so it is uploaded first
    }
    if (paths->is_titled)
        sync_pairs_choose_titled(to, sync, name);
    else
        snprintf(to, sizeof(to), "%s", paths->target);
    if (strcmp(to, paths->path) == 0) {
        settle(sync, name, paths);
    } else if (sync_pairs_allows(sync, to) && !sync_address_is_image(span_of_text(to))) {
        json_object_set_new(
            moves, name,
            json_pack("{ss ss sb}", "from", paths->path, "to", to, "mine", paths->is_mine));
    } else {
        snprintf(message, sizeof(message),
                 "not moved to %.300s, which is hidden, ignored or unusable here", to);
        sync_report(sync, EXIT_OK, paths->path, message);
        settle(sync, name, paths);
    }
}

bool sync_paths_follow(struct sync *sync)
{
    json_t *moves = json_object(); // name -> {from, to, mine}
    struct paths paths;
    const char *name;
    json_t *value;
    json_object_clear(sync->blocked);
    json_object_foreach(sync->entries, name, value)
    {
        if (compare(&paths, sync, name, value) && paths.is_theirs &&
            strcmp(paths.path, paths.target) != 0)
            plan_move(moves, sync, name, &paths);
    }
    drop_blocked(sync, moves);
    json_object_foreach(sync->is_dry ? moves : NULL, name, value)
    {
        report_move(sync, value);
    }
    bool moves_any = !sync->is_dry && json_object_size(moves) > 0;
    if (moves_any)
        make_moves(sync, moves);
    json_decref(moves);
    return moves_any;
}

// ---------------------------------------------------------------------------------------- renaming

bool sync_paths_is_wanted(const struct sync *sync, const char *path)
{
    const char *name;
    json_t *wanted;
    json_object_foreach(sync->blocked, name, wanted)
    {
        if (json_is_string(wanted) && strcmp(json_string_value(wanted), path) == 0)
            return true;
    }
    return false;
}

/// Returns whether a file is at its target, but in a folder that this disk spells in another way.
static bool is_other_spelling(const struct sync *sync, const struct paths *paths)
{
    const char *leaf = strrchr(paths->path, '/');
    const char *wanted = strrchr(paths->target, '/');
    return leaf && wanted && strcmp(leaf, wanted) == 0 && !sync_has_file(sync, paths->target) &&
           sync_is_one_file(sync, paths->path, paths->target);
}

/// Gives a document the path of its file.
/// @return false if this node cannot do that for any document.
static bool rename_document(struct sync *sync, struct remote *remote, const char *name,
                            struct paths *paths)
{
    char composed[PATH_MAX]; // like the name of a new document
    if (!sync_compose(composed, sync, paths->path))
        snprintf(composed, sizeof(composed), "%s", paths->path);
    json_t *change = json_pack("{ss+}", "to", sync->prefix, composed);
    char *body = json_dumps(change, JSON_COMPACT);
    struct remote_request request = {.method = "POST",
                                     .path = {"/v1/docs/", name, "/rename"},
                                     .author = sync->author,
                                     .body = span_of_text(body ? body : "")};
    bool has_response = sync_call(sync, remote, &request);
    free(body);
    json_decref(change);
    long status = has_response ? remote_node_status(remote) : 0;
    if (!has_response || remote_is(remote, 404, "no_document"))
        return has_response;
    if (status == 404) {
        sync_report(sync, EXIT_OK, sync->directory,
                    "renames stay in this folder until the node is upgraded");
        return false;
    }
    if (sync_has_succeeded(remote)) {
        snprintf(paths->target, sizeof(paths->target), "%s", composed);
        paths->ms++;
        sync_mark(sync->notices, name); // its digest has changed
    } else if (status == 400 || status == 401 || status == 403) {
        sync_report(sync, EXIT_OK, paths->path,
                    status == 400
                        ? "renamed only in this folder: no document can have this path"
                        : "renamed only in this folder: you may not move its document there");
    } else {
        sync_report_refusal(sync, remote, paths->path);
        json_object_set_new(sync->failed, name, json_string(paths->path));
        return true;
    }
    settle(sync, name, paths);
    return true;
}

static void report_blocked(struct sync *sync, const char *name, const char *wanted)
{
    char message[SYNC_MESSAGE_BYTES];
    const char *path = sync_path_of(sync, name);
    snprintf(message, sizeof(message),
             "not moved to %.300s, where its document is now; rename what is in the way, and sync "
             "again",
             wanted);
    sync_report(
        sync, EXIT_DIFFERENT, path ? path : name,
        path ? message
        : json_object_get(sync->owners, wanted)
            ? "skipped: another document's file has this name; rename that file, and sync again"
            : "skipped: a folder, a link or another file is in the way; move that away");
    if (!path)
        json_object_set_new(sync->failed, name, json_string(wanted));
}

void sync_paths_finish(struct sync *sync, struct remote *remote, bool has_progress)
{
    struct paths paths;
    bool can_rename = !sync->is_dry;
    const char *name;
    json_t *value;
    json_object_foreach(sync->entries, name, value)
    {
        if (sync->stopped || !compare(&paths, sync, name, value))
            continue;
        sync_mark(sync->troubled, name); // the next run sees whether its paths agree
        if (strcmp(paths.path, paths.target) == 0 || (!paths.is_mine && !paths.is_theirs) ||
            is_other_spelling(sync, &paths))
            settle(sync, name, &paths);
        else if (paths.is_theirs && has_progress && !sync->is_dry)
            sync_mark(sync->notices, name);
        else if (!paths.is_theirs && can_rename && !sync_paths_is_wanted(sync, paths.path))
            can_rename = rename_document(sync, remote, name, &paths);
    }
    json_object_foreach(sync->blocked, name, value)
    {
        if (has_progress && !sync->is_dry)
            sync_mark(sync->notices, name);
        else if (json_is_string(value) && !has_progress)
            report_blocked(sync, name, json_string_value(value));
    }
}
