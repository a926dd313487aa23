// SPDX-License-Identifier: MIT
// Binds a folder to its git branch. The files of another branch would look like edits, and revert
// everybody's documents. Also says what git has done to a file.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <xxhash.h>

#include "base/spans.h"
#include "programs/sync/sync.h"
#include "programs/sync/sync_git_command.h"
#include "programs/sync/sync_merge.h"

#define GIT_PATH_BYTES (PATH_MAX + 32)
#define PAUSE_US 100000
#define PAUSES_MAX 30              // while git changes files
#define REFTABLE_BRANCH ".invalid" // in HEAD, if the real one is in a reftable
#define COMMITS_MAX "32"

/// Reads the first line of a file; "" if it has none.
static void read_line(char *line_out, int size, const char *path)
{
    FILE *file = fopen(path, "re");
    if (!file || !fgets(line_out, size, file))
        line_out[0] = '\0';
    line_out[strcspn(line_out, "\r\n")] = '\0';
    if (file)
        fclose(file);
}

/// Returns what follows a prefix; NULL if the text does not begin with it.
static const char *after(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

static bool stop(struct sync *sync, const char *message)
{
    sync_report(sync, EXIT_REFUSED, sync->directory, message);
    sync->stopped = true;
    return false;
}

/// Returns a number that changes with each update of a reftable, which replaces its list.
static uint64_t read_reftable_stamp(const char *git)
{
    char path[GIT_PATH_BYTES];
    char line[PATH_MAX];
    uint64_t stamp = XXH3_64bits(git, strlen(git));
    snprintf(path, sizeof(path), "%s/reftable/tables.list", git);
    FILE *file = fopen(path, "re");
    while (file && fgets(line, sizeof(line), file))
        stamp = XXH3_64bits_withSeed(line, strlen(line), stamp);
    if (file)
        fclose(file);
    return stamp;
}

/// Asks git for what HEAD has in other repositories, but only if the reftable has changed.
static bool read_reftable(char branch_out[SYNC_BRANCH_BYTES], struct sync *sync, const char *git)
{
    char head[SYNC_BRANCH_BYTES];
    uint64_t stamp = read_reftable_stamp(git);
    int code = 0;
    pthread_mutex_lock(&sync->lock);
    if (stamp != sync->reftable_stamp) {
        code = sync_git_command_read_line(
            head, sizeof(head), (const char *[]){"--git-dir", git, "symbolic-ref", "HEAD", NULL});
        if (code != 0)
            code = sync_git_command_read_line(
                head, sizeof(head),
                (const char *[]){"--git-dir", git, "rev-parse", "--verify", "HEAD", NULL});
        const char *name = after(head, "refs/heads/");
        snprintf(sync->reftable_branch, SYNC_BRANCH_BYTES, "%s", name ? name : head);
        sync->reftable_stamp = code == 0 ? stamp : 0;
    }
    memcpy(branch_out, sync->reftable_branch, SYNC_BRANCH_BYTES);
    pthread_mutex_unlock(&sync->lock);
    return code == 0 || stop(sync, "not synced: cannot tell which branch is checked out; this "
                                   "repository has a reftable, so install git 2.45 or newer");
}

/// Returns whether the repository has so few branches that the folder can belong to only one.
static bool has_one_branch(const struct sync *sync)
{
    json_t *lines;
    sync_git_command_run(&lines, (const char *[]){"--git-dir", sync->scan.git, "for-each-ref",
                                                  "--count=2", "--format=x", "refs/heads", NULL});
    bool has_one = lines && json_string_length(lines) <= strlen("x\n");
    json_decref(lines);
    return has_one;
}

/// Reads the name of the branch, or else the commit that is checked out; "" outside a repository.
/// git changes the files first and HEAD last, so this waits while git has locked its index.
/// @param git The path of git's own folder, or "".
static bool read_branch(char branch_out[SYNC_BRANCH_BYTES], struct sync *sync, const char *git)
{
    char path[GIT_PATH_BYTES];
    char head[SYNC_BRANCH_BYTES];
    int pauses = 0;
    branch_out[0] = '\0';
    if (git[0] == '\0')
        return true;
    snprintf(path, sizeof(path), "%s/index.lock", git);
    for (; access(path, F_OK) == 0; usleep(PAUSE_US))
        if (pauses++ == PAUSES_MAX)
            return stop(sync, "not synced: git is working here, or has left its index.lock behind");
    if (pauses > 0)
        usleep(PAUSE_US); // HEAD changes just after the lock is gone
    snprintf(path, sizeof(path), "%s/HEAD", git);
    read_line(head, sizeof(head), path);
    const char *name = after(head, "ref: refs/heads/");
    snprintf(branch_out, SYNC_BRANCH_BYTES, "%s", name ? name : head);
    return strcmp(branch_out, REFTABLE_BRANCH) != 0 || read_reftable(branch_out, sync, git);
}

bool sync_git_check_branch(struct sync *sync)
{
    char branch[SYNC_BRANCH_BYTES];
    char message[300];
    if (!read_branch(branch, sync, sync->scan.git))
        return false;
    if (branch[0] == '\0' || sync->branch[0] == '\0' || strcmp(branch, sync->branch) == 0)
        return true;
    if (strcmp(sync->branch, REFTABLE_BRANCH) == 0)
        return stop(sync, "not synced: this folder has not recorded its git branch; check out the "
                          "one that it syncs, and pass --new-branch once");
    snprintf(message, sizeof(message),
             "not synced: this folder belongs to the git branch %.60s, but %.60s is checked out; "
             "switch back, or pass --new-branch to upload the differences as edits",
             sync->branch, branch);
    return stop(sync, message);
}

/// Returns the length of the path of the innermost repository around a file; 0 unless that is below
/// the folder.
static size_t find_inner(const struct sync *sync, const char *path)
{
    size_t length = 0;
    for (const char *end = path; (end = strchr(end, '/')); end++)
        if (json_object_getn(sync->scan.inner, path, (size_t)(end + 1 - path)))
            length = (size_t)(end + 1 - path);
    return length;
}

/// Returns git's folder for a file; "" if there is none.
static const char *find_repository(const struct sync *sync, const char *path)
{
    size_t length = find_inner(sync, path);
    return length > 0 ? json_string_value(json_object_getn(sync->scan.inner, path, length))
                      : sync->scan.git;
}

bool sync_git_covers(const struct sync *sync, const char *path)
{
    return find_repository(sync, path)[0] != '\0';
}

static bool stat_index(struct stat *index_out, const struct sync *sync, const char *path)
{
    char index_path[GIT_PATH_BYTES];
    snprintf(index_path, sizeof(index_path), "%s/index", find_repository(sync, path));
    return sync_git_covers(sync, path) && stat(index_path, index_out) == 0;
}

// git writes its index after the files.
bool sync_git_may_have_written(const struct sync *sync, const char *path)
{
    struct stat index;
    struct stat file;
    if (!stat_index(&index, sync, path) || fstatat(sync->folder.root, path, &file, 0) != 0)
        return false;
    return index.st_mtim.tv_sec == file.st_mtim.tv_sec
               ? index.st_mtim.tv_nsec >= file.st_mtim.tv_nsec
               : index.st_mtim.tv_sec > file.st_mtim.tv_sec;
}

/// Where git runs for a file. That is the top, because a folder with other people's files could
/// mislead it.
struct place {
    char top[2 * PATH_MAX];
    char from_top[2 * PATH_MAX];
};

static void find_place(struct place *place_out, const struct sync *sync, const char *path)
{
    int inner = (int)find_inner(sync, path);
    snprintf(place_out->top, sizeof(place_out->top), "%s/%.*s",
             inner ? sync->directory : sync->scan.top, inner, path);
    snprintf(place_out->from_top, sizeof(place_out->from_top), "%s%s",
             inner ? "" : sync->scan.above, path + inner);
}

/// Returns whether the index shows that git has neither written nor added a file since a time. It
/// notes the ctime of each such file, and "git status" leaves that of a changed one alone.
static bool is_untouched(const struct sync *sync, const char *path, json_int_t since_ns)
{
    struct place place;
    json_t *entry;
    find_place(&place, sync, path);
    sync_git_command_run(&entry,
                         (const char *[]){"-C", place.top, "--literal-pathspecs", "ls-files",
                                          "--debug", "--", place.from_top, NULL});
    const char *line = entry ? strchr(json_string_value(entry), '\n') : NULL;
    const char *time = line ? after(line, "\n  ctime: ") : NULL;
    char *end = NULL;
    json_int_t seconds = time ? (uint32_t)strtoul(time, &end, 10) : 0; // 0: git does not know
    json_int_t ns = seconds > 0 && *end == ':' ? (uint32_t)strtoul(end + 1, NULL, 10) : 0;
    bool is_untracked = entry && json_string_length(entry) == 0;
    json_decref(entry);
    // Some versions of git note only whole seconds.
    return is_untracked || (seconds > 0 && seconds * 1000000000 + (ns ? ns : 999999999) < since_ns);
}

bool sync_git_may_have_replaced(const struct sync *sync, const char *path, const json_t *synced)
{
    struct stat index;
    if (!stat_index(&index, sync, path))
        return false;
    json_t *current = sync_folder_stat(&sync->folder, path);
    bool is_same = sync_folder_is_same_file(current, synced); // git never writes into a file
    json_decref(current);
    json_int_t synced_ns = json_integer_value(json_object_get(synced, "changed"));
    return !is_same &&
           (json_int_t)index.st_ctim.tv_sec * 1000000000 + index.st_ctim.tv_nsec >= synced_ns &&
           !is_untouched(sync, path, synced_ns);
}

json_t *sync_git_read_commits(const struct sync *sync, const char *path)
{
    struct place place;
    find_place(&place, sync, path);
    const char *top = place.top, *from_top = place.from_top;
    json_t *commits = json_array();
    json_t *lines;
    sync_git_command_run(&lines, (const char *[]){"-C", top, "--literal-pathspecs", "rev-list",
                                                  "--timestamp", "-n", COMMITS_MAX, "HEAD", "--",
                                                  from_top, NULL});
    for (struct span rest = span_of_json(lines); rest.size > 0;) {
        char object[2 * PATH_MAX + 80];
        json_t *text;
        struct span id = span_split(&rest, '\n');
        json_int_t time = strtoll((const char *)span_split(&id, ' ').data, NULL, 10);
        snprintf(object, sizeof(object), "%.*s:%s", (int)id.size, id.data, from_top);
        sync_git_command_run(&text, (const char *[]){"-C", top, "cat-file", "blob", object, NULL});
        json_t *decoded = sync_merge_decode(text);
        if (decoded)
            json_array_append_new(commits, json_pack("{so sI}", "text", decoded, "time", time));
        json_decref(text);
    }
    json_decref(lines);
    return commits;
}

void sync_git_report_tracked(struct sync *sync)
{
    json_t *paths = NULL;
    if (sync->scan.git[0] != '\0' && sync->scan.has_ignored)
        sync_git_command_run(&paths,
                             (const char *[]){"-C", sync->scan.top, "ls-files", "-z", NULL});
    for (struct span rest = span_of_json(paths); rest.size > 0;) {
        const char *path = after((const char *)span_split(&rest, '\0').data, sync->scan.above);
        bool is_skipped = path && !sync_has_file(sync, path) && sync_folder_allows(path) &&
                          sync_is_new_text(sync, path) && sync_folder_has(&sync->folder, path) &&
                          sync_scan_ignores(&sync->scan, path) == SYNC_IGNORED_BY_RULE;
        if (is_skipped)
            sync_report_skip(
                sync, path,
                "skipped: git tracks it, but one of its rules ignores it; to sync it, name "
                "it in .gitignore after a \"!\"");
    }
    json_decref(paths);
}

/// Holds back the files of a repository below the folder.
static void hold_repository(struct sync *sync, const char *top, const char *bound)
{
    json_t *maps[] = {sync->owners, sync->scan.files};
    const char *path;
    json_t *value;
    for (size_t i = 0; i < sizeof(maps) / sizeof(maps[0]); i++) {
        json_object_foreach(maps[i], path, value)
        {
            if (after(path, top))
                sync_hold(sync, path, NULL);
        }
    }
    char message[SYNC_MESSAGE_BYTES];
    snprintf(message, sizeof(message),
             "not synced: this repository was synced on the git branch %.60s; switch back, or pass "
             "--new-branch to upload the differences as edits",
             bound);
    sync_report(sync, EXIT_REFUSED, top, message);
}

/// Binds the repositories below the folder. A submodule has no branch, and is not bound: it changes
/// with the repository around it.
static bool bind_inner_branches(struct sync *sync)
{
    json_t *binding = sync_folder_load_binding(&sync->folder);
    json_t *before = json_object_get(binding, "inner");
    json_t *branches = json_object();
    bool is_read = true;
    const char *top;
    json_t *git;
    json_object_foreach(sync->scan.inner, top, git)
    {
        char branch[SYNC_BRANCH_BYTES];
        const char *bound = sync->changes_branch ? NULL : sync_string(before, top);
        is_read = is_read && read_branch(branch, sync, json_string_value(git));
        if (!is_read)
            break;
        bool is_commit = strlen(branch) >= 40 && branch[strspn(branch, "0123456789abcdef")] == '\0';
        if (bound && strcmp(bound, branch) != 0)
            hold_repository(sync, top, bound);
        if (bound || (branch[0] != '\0' && !is_commit))
            json_object_set_new(branches, top, json_string(bound ? bound : branch));
    }
    int error = 0;
    if (is_read && !json_equal(before, branches) &&
        json_object_set(binding, "inner", branches) == 0)
        error = sync_folder_save_binding(&sync->folder, binding);
    json_decref(branches);
    json_decref(binding);
    return is_read && (!error || stop(sync, strerror(error)));
}

bool sync_git_bind_branch(struct sync *sync)
{
    if (json_object_size(sync->scan.inner) > 0 && !bind_inner_branches(sync))
        return false;
    if (strcmp(sync->branch, REFTABLE_BRANCH) == 0) // as 1.5.0 has recorded it
        sync->changes_branch |= has_one_branch(sync);
    if (sync->branch[0] != '\0' && !sync->changes_branch)
        return sync_git_check_branch(sync);
    if (!read_branch(sync->branch, sync, sync->scan.git))
        return false;
    sync->changes_branch = false;
    if (sync->branch[0] == '\0' || sync->is_dry)
        return true;
    json_t *binding = sync_folder_load_binding(&sync->folder);
    if (json_object_set_new(binding, "branch", json_string(sync->branch)) != 0) {
        json_decref(binding);
        return stop(sync, "not synced: the name of the git branch is not UTF-8");
    }
    int error = sync_folder_save_binding(&sync->folder, binding);
    json_decref(binding);
    return !error || stop(sync, strerror(error));
}
