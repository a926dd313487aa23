// SPDX-License-Identifier: MIT
// Binds a folder to its git branch. The files of another branch would look like edits, and revert
// everybody's documents.
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "programs/sync/sync.h"

#define GIT_PATH_BYTES (PATH_MAX + 32)
#define PAUSE_US 100000
#define PAUSES_MAX 30 // while git changes files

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

/// Reads the name of the branch, or else the commit that is checked out; "" outside a repository.
/// git changes the files first and HEAD last, so this waits while git has locked its index.
static bool read_branch(char branch_out[SYNC_BRANCH_BYTES], struct sync *sync)
{
    char path[GIT_PATH_BYTES];
    char head[SYNC_BRANCH_BYTES];
    int pauses = 0;
    branch_out[0] = '\0';
    if (sync->scan.git[0] == '\0')
        return true;
    snprintf(path, sizeof(path), "%s/index.lock", sync->scan.git);
    for (; access(path, F_OK) == 0; usleep(PAUSE_US))
        if (pauses++ == PAUSES_MAX)
            return stop(sync, "not synced: git is working here, or has left its index.lock behind");
    if (pauses > 0)
        usleep(PAUSE_US); // HEAD changes just after the lock is gone
    snprintf(path, sizeof(path), "%s/HEAD", sync->scan.git);
    read_line(head, sizeof(head), path);
    const char *name = after(head, "ref: refs/heads/");
    snprintf(branch_out, SYNC_BRANCH_BYTES, "%s", name ? name : head);
    return true;
}

bool sync_git_check_branch(struct sync *sync)
{
    char branch[SYNC_BRANCH_BYTES];
    char message[300];
    if (!read_branch(branch, sync))
        return false;
    if (branch[0] == '\0' || sync->branch[0] == '\0' || strcmp(branch, sync->branch) == 0)
        return true;
    snprintf(message, sizeof(message),
             "not synced: this folder belongs to the git branch %.60s, but %.60s is checked out; "
             "switch back, or pass --new-branch to upload the differences as edits",
             sync->branch, branch);
    return stop(sync, message);
}

// git writes its index after the files.
bool sync_git_may_have_written(const struct sync *sync, const char *path)
{
    char index_path[GIT_PATH_BYTES];
    struct stat index;
    struct stat file;
    if (sync->scan.git[0] == '\0')
        return false;
    snprintf(index_path, sizeof(index_path), "%s/index", sync->scan.git);
    if (stat(index_path, &index) != 0 || fstatat(sync->folder.root, path, &file, 0) != 0)
        return false;
    return index.st_mtim.tv_sec == file.st_mtim.tv_sec
               ? index.st_mtim.tv_nsec >= file.st_mtim.tv_nsec
               : index.st_mtim.tv_sec > file.st_mtim.tv_sec;
}

bool sync_git_bind_branch(struct sync *sync)
{
    if (sync->branch[0] != '\0' && !sync->changes_branch)
        return sync_git_check_branch(sync);
    if (!read_branch(sync->branch, sync))
        return false;
    sync->changes_branch = false;
    if (sync->branch[0] == '\0')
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
