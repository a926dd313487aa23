// SPDX-License-Identifier: MIT
#include "programs/cli/sibling_program.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool find_next_to(char path_out[PATH_MAX], const char *program, const char *name)
{
    if (!strchr(program, '/') || !realpath(program, path_out))
        return false;
    char *file = strrchr(path_out, '/') + 1;
    size_t room = PATH_MAX - (size_t)(file - path_out);
    return (size_t)snprintf(file, room, "%s", name) < room && access(path_out, X_OK) == 0;
}

void sibling_find(char path_out[PATH_MAX], const char *name)
{
    // argv[0] comes first: in the tarball it names the start script, and /proc/self/exe the loader.
    if (!find_next_to(path_out, program_invocation_name, name) &&
        !find_next_to(path_out, "/proc/self/exe", name))
        snprintf(path_out, PATH_MAX, "%s", name);
}
