// SPDX-License-Identifier: MIT
// Runs git for what only git can say: its settings, its history, and a branch in a reftable.
// git is optional. May include: base/, weft/, jansson, POSIX.
#ifndef WEFT_PROGRAMS_SYNC_GIT_COMMAND_H
#define WEFT_PROGRAMS_SYNC_GIT_COMMAND_H

#include <jansson.h>

#define SYNC_GIT_NOT_INSTALLED 127 // as a shell reports it

/// Runs git without a shell, and waits for it. Its errors are not shown. For any thread.
/// @param output_out What it has printed, which may be any bytes; NULL unless it has succeeded.
/// Owned by the caller.
/// @param words What follows "git"; ends with NULL.
/// @return Its exit code, SYNC_GIT_NOT_INSTALLED, or -1 after any other failure.
int sync_git_command_run(json_t **output_out, const char *const *words);
/// Does the same, for the first line of its output. That is "" unless it has succeeded.
int sync_git_command_read_line(char *line_out, size_t size, const char *const *words);

#endif
