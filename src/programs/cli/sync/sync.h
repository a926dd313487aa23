// SPDX-License-Identifier: MIT
// What the threads of `weft sync` share (docs/decisions/0111). command_sync.c pairs documents with
// files, and sync_file.c makes each pair equal. May include: programs/cli/, jansson, POSIX.
#ifndef WEFT_PROGRAMS_CLI_SYNC_H
#define WEFT_PROGRAMS_CLI_SYNC_H

#include <pthread.h>
#include <stdatomic.h>

#include "programs/cli/source/remote.h"
#include "programs/cli/sync/sync_folder.h"

/// A document and its file, of which one may be missing. Everything is borrowed.
struct sync_pair {
    const char *name;
    const char *path;
    const json_t *row; // in the node's list; NULL: not listed
    bool has_file;     // when the folder was scanned
    bool is_rich;
};

/// The options, and the state of a pass over all pairs.
struct sync {
    const char *url;
    const char *directory;
    const char *author; // or NULL
    bool deletes;
    struct sync_folder folder;
    atomic_uint_fast64_t session; // random; the agents of all edits are derived from it
    atomic_int retries;           // how many more requests of this pass may wait for a node
    atomic_uint uploaded;
    atomic_uint downloaded;
    atomic_uint deleted;
    atomic_int code;     // the exit code of the pass so far
    atomic_bool stopped; // no other pair can succeed either
    pthread_mutex_t lock;
    json_t *reported; // the keys are the lines printed so far; under `lock`
    bool has_bar;     // the last line on the terminal is a progress bar; under `lock`
};

/// Prints a line about a file or a document, unless it has been printed before.
/// @param code The exit code of the pass from now on, or EXIT_FINE for a warning.
void sync_report(struct sync *sync, enum exit_code code, const char *subject, const char *message);
/// Prints a warning each time.
void sync_print(struct sync *sync, const char *subject, const char *message);
/// Starts to use new agents.
void sync_new_session(struct sync *sync);
/// Makes a file and its document equal, or reports why it cannot.
void sync_file(struct sync *sync, struct remote *remote, const struct sync_pair *pair);

#endif
