// SPDX-License-Identifier: MIT
// The version that an option names, in the form that the document's node expects. May include:
// weft/, programs/cli.
#ifndef WEFT_PROGRAMS_CLI_VERSION_OPTION_H
#define WEFT_PROGRAMS_CLI_VERSION_OPTION_H

#include <weft/memory.h>

#include "programs/cli/arguments.h"
#include "programs/cli/output.h"

// A restored copy keeps the times of its edits, so its history does not show that it was deleted.
// `weft restore --all` therefore labels the version before. The time of the deletion follows this.
#define VERSION_UNDELETED_LABEL "Before undoing the deletion of "

struct version_option {
    struct weft_buffer version; // in the form of the HTTP API
    struct weft_buffer present; // the document's current version, in the same form
    struct weft_buffer now;     // the same in the form of command lines
    // A header line, so that the request fails if the document has changed since.
    char if_match[HEX_DIGEST_BYTES + 16];
    bool begun;       // the document existed in that version
    bool was_deleted; // it did not, and has been restored since
};

/// Fetches the document named by a command's first two words, and finds the version in it. Always
/// call version_option_finish() afterwards.
/// @return an exit code; errors have been printed.
int version_option_init(struct version_option *version_option, const struct arguments *arguments,
                        const char *option);
/// The same, but a version before the document's first edit is no error; see `begun`. At a time,
/// the version lacks what was deleted then, as far as VERSION_UNDELETED_LABEL tells.
int version_option_find(struct version_option *version_option, const struct arguments *arguments,
                        const char *option);
void version_option_finish(struct version_option *version_option);

#endif
