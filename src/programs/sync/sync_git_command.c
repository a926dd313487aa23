// SPDX-License-Identifier: MIT
// Implements programs/sync/sync_git_command.h.
#include "programs/sync/sync_git_command.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <weft/memory.h>

#include "base/spans.h"

#define WORDS_MAX 16
#define OWN_WORDS 5

// Other people name the folder's files, and could make them look like a repository with settings
// that start programs. So git must take no plain folder for one, run no monitor and fetch nothing.
static char own_words[OWN_WORDS][32] = {"git", "-c", "safe.bareRepository=explicit", "-c",
                                        "core.fsmonitor="};
static char no_protocols[] = "GIT_ALLOW_PROTOCOL=";

/// Returns the environment without the repository that a git hook inherits. The caller frees it.
static char **copy_environment(void)
{
    static const char *const dropped[] = {
        "GIT_DIR=", "GIT_WORK_TREE=", "GIT_COMMON_DIR=", "GIT_INDEX_FILE=", no_protocols};
    size_t count = 0;
    while (environ[count])
        count++;
    char **copy = calloc(count + 2, sizeof(*copy));
    copy[0] = no_protocols;
    for (size_t i = 0, kept = 1; i < count; i++) {
        bool is_dropped = false;
        for (size_t k = 0; k < sizeof(dropped) / sizeof(dropped[0]); k++)
            is_dropped |= span_begins(span_of_text(environ[i]), span_of_text(dropped[k]));
        if (!is_dropped)
            copy[kept++] = environ[i];
    }
    return copy;
}

/// @return 0 or a value of errno.
static int spawn(pid_t *pid_out, int output_fd, const char *const *words)
{
    char *argv[OWN_WORDS + WORDS_MAX + 1] = {0};
    for (size_t i = 0; i < OWN_WORDS; i++)
        argv[i] = own_words[i];
    for (size_t i = 0; words[i]; i++) {
        assert(i < WORDS_MAX);
        memcpy(&argv[OWN_WORDS + i], &words[i], sizeof(argv[0])); // they are not changed
    }
    char **environment = copy_environment();
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, output_fd, STDOUT_FILENO);
    posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    int error = posix_spawnp(pid_out, argv[0], &actions, NULL, argv, environment);
    posix_spawn_file_actions_destroy(&actions);
    free(environment);
    return error;
}

/// Returns all bytes up to the end; NULL after an error.
static json_t *read_all(int fd)
{
    char piece[16384];
    struct weft_buffer all;
    ssize_t count;
    weft_buffer_init(&all, NULL);
    while ((count = read(fd, piece, sizeof(piece))) != 0)
        if (count < 0 ? errno != EINTR : weft_buffer_append(&all, piece, (size_t)count) != WEFT_OK)
            break;
    const char *bytes = all.size > 0 ? (const char *)all.data : "";
    json_t *output = count == 0 ? json_stringn_nocheck(bytes, all.size) : NULL;
    weft_buffer_finish(&all);
    return output;
}

int sync_git_command_run(json_t **output_out, const char *const *words)
{
    int ends[2];
    pid_t pid;
    *output_out = NULL;
    if (pipe2(ends, O_CLOEXEC) != 0)
        return -1;
    int error = spawn(&pid, ends[1], words);
    close(ends[1]);
    json_t *output = error ? NULL : read_all(ends[0]);
    close(ends[0]);
    if (error) // EACCES: a folder in PATH is closed to this user, and no other one has git
        return error == ENOENT || error == EACCES ? SYNC_GIT_NOT_INSTALLED : -1;

    int status = -1;
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
        continue;
    int code = output && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    *output_out = code == 0 ? json_incref(output) : NULL;
    json_decref(output);
    return code;
}

int sync_git_command_read_line(char *line_out, size_t size, const char *const *words)
{
    json_t *output;
    int code = sync_git_command_run(&output, words);
    const char *text = output ? json_string_value(output) : "";
    snprintf(line_out, size, "%.*s", (int)strcspn(text, "\n"), text);
    json_decref(output);
    return code;
}
