// SPDX-License-Identifier: MIT
// Follows a stream of server-sent events. If the connection ends, it continues at the next node.
// A stream that covers only one shard is followed at all shards, also at those that come later.
// May include: programs/cli/, jansson.
#ifndef WEFT_PROGRAMS_CLI_FOLLOW_EVENTS_H
#define WEFT_PROGRAMS_CLI_FOLLOW_EVENTS_H

#include "programs/cli/arguments.h"
#include "programs/cli/source/remote_http.h"

/// What to follow. The callbacks may change `request`, `done` and `restarts`. Each shard has its
/// own thread, but only one callback runs at a time.
struct follow {
    struct remote_request request; // for each connection
    bool per_shard;                // each shard streams only its own documents
    bool is_patient;               // wait for a node that does not answer at the start
    /// Prepares `request` for a connection to `remote`. May be NULL.
    /// @param is_late Whether the shard got its slots after the start.
    void (*prepare)(struct follow *follow, bool is_late);
    /// Handles an event. It may take as long as it needs.
    /// @param data Borrowed; NULL if the event has none.
    /// @param id Borrowed; NULL if the event has none.
    /// @return EXIT_OK, or another code after printing the reason.
    int (*receive)(struct follow *follow, const json_t *data, const char *id);
    /// Called at least once a second while a node is sending the stream. May be NULL.
    /// @param is_new Whether this is the first call for the connection.
    void (*poll)(struct follow *follow, bool is_new);
    /// Called when the stream of `shard` is no longer followed. May be NULL.
    void (*leave)(struct follow *follow, const char *shard);
    void *context;
    bool done;
    unsigned restarts;           // increment it to make the other shards' streams reconnect
    const struct remote *remote; // that the current callback is about; set by follow_run()
};

/// Follows the nodes in the first argument, which commas separate, until `done` is set or the
/// program is interrupted. Fails if no node, or no node of some shard, answers at the start, or if
/// one refuses. When the token is refused, its file is read again, since it may have been replaced.
/// @return EXIT_OK, or another code after printing the reason.
int follow_run(struct follow *follow, const struct arguments *arguments);

#endif
