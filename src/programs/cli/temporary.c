// SPDX-License-Identifier: MIT
// Implements programs/cli/temporary.h.
#include "programs/cli/temporary.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "io/store/store_lmdb.h"
#include "programs/cli/command.h"

// These are static because a signal handler needs them. Empty: there is none.
static char partial[PATH_MAX + 16];
static char directory[PATH_MAX];

/// Removes a directory and all that is in it, with functions that a signal handler may call.
static void remove_tree(int parent, const char *name)
{
    alignas(struct dirent64) char entries[2048];
    int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return;
    // NOLINTNEXTLINE(bugprone-signal-handler): it is a bare system call, though not one of POSIX
    ssize_t size = getdents64(fd, entries, sizeof(entries)); // a store has only a few files
    for (ssize_t at = 0; at < size;) {
        const struct dirent64 *entry = (const void *)(entries + at);
        if (entry->d_name[0] != '.' && unlinkat(fd, entry->d_name, 0) != 0)
            remove_tree(fd, entry->d_name);
        at += entry->d_reclen;
    }
    close(fd);
    unlinkat(parent, name, AT_REMOVEDIR);
}

void temporary_directory_remove(void)
{
    remove_tree(AT_FDCWD, directory);
    directory[0] = '\0';
}

static void remove_all(int number)
{
    unlink(partial);
    temporary_directory_remove();
    signal(number, SIG_DFL);
    raise(number);
}

/// Makes signals clean up, unless they are ignored, as with nohup(1).
static void catch_signals(void)
{
    static const int numbers[] = {SIGHUP, SIGINT, SIGTERM};
    for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++)
        if (signal(numbers[i], remove_all) == SIG_IGN)
            signal(numbers[i], SIG_IGN);
}

static const char *get_tmpdir(void)
{
    const char *path = getenv("TMPDIR");
    return path && path[0] != '\0' ? path : "/tmp";
}

FILE *temporary_unnamed_open(void)
{
    char name[PATH_MAX];
    snprintf(name, sizeof(name), "%s/weft-XXXXXX", get_tmpdir());
    int fd = mkostemp(name, O_CLOEXEC);
    if (fd < 0)
        return NULL;
    unlink(name);
    FILE *file = fdopen(fd, "w+");
    if (!file)
        close(fd);
    return file;
}

int temporary_directory_create(const char **path_out)
{
    const char *parent = get_tmpdir();
    char name[PATH_MAX]; // the handler must not see a name that mkdtemp() is only trying
    snprintf(name, sizeof(name), "%s/weft-XXXXXX", parent);
    catch_signals();
    if (!mkdtemp(name))
        return print_error(EXIT_REFUSED, "cannot write to %s: %s; set TMPDIR", parent,
                           strerror(errno));
    *path_out = memcpy(directory, name, sizeof(name));
    return EXIT_OK;
}

int temporary_file_open(FILE **file_out, const char *name)
{
    if (strcmp(name, "-") == 0) {
        *file_out = stdout;
        if (!isatty(STDOUT_FILENO))
            return EXIT_OK;
        return print_error(EXIT_USAGE, "a terminal would damage the data; redirect the output, and "
                                       "run docker or kubectl without -t");
    }
    snprintf(partial, sizeof(partial), "%s.partial-XXXXXX", name);
    catch_signals();
    int fd = mkostemp(partial, O_CLOEXEC);
    *file_out = fd < 0 ? NULL : fdopen(fd, "w");
    return *file_out ? EXIT_OK
                     : print_error(EXIT_REFUSED, "cannot write %s: %s", name, strerror(errno));
}

/// Makes a file's name survive a power loss. That is impossible in an unreadable directory.
static bool sync_name(const char *name)
{
    char copy[PATH_MAX];
    snprintf(copy, sizeof(copy), "%s", name);
    errno = store_lmdb_dir_sync(dirname(copy));
    return errno == 0 || errno == EACCES;
}

int temporary_file_close(FILE *file, const char *name, int code)
{
    if (file == stdout)
        return code;
    if (code == EXIT_OK && (fflush(file) != 0 || fsync(fileno(file)) != 0 ||
                            rename(partial, name) != 0 || !sync_name(name)))
        code = print_error(EXIT_REFUSED, "cannot write %s: %s", name, strerror(errno));
    fclose(file);
    if (code != EXIT_OK)
        unlink(partial);
    partial[0] = '\0';
    return code;
}
