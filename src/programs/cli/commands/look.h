// SPDX-License-Identifier: MIT
// Opens a document at a version, for weft cat, blame and diff. The whole document is fetched and
// evaluated here, so all sources give the same results.
#ifndef WEFT_PROGRAMS_CLI_LOOK_H
#define WEFT_PROGRAMS_CLI_LOOK_H

#include "programs/cli/arguments.h"
#include "programs/cli/versions.h"

/// The parts of a document that a command reads.
struct look {
    const struct arguments *arguments;
    const char *name;
    struct weft_doc *doc;
    struct times times;
    struct weft_buffer version;
};

/// Opens a document at a version. Always call look_close() afterwards.
/// @param option Names the version.
/// @param end Which moment a day or a minute stands for.
/// @return an exit code; errors have been printed.
int look_open(struct look *look, const struct arguments *arguments, const char *option,
              enum time_end end);
void look_close(struct look *look);
/// Reads the text at a version, by default the current one.
/// @return the same as look_open().
int look_at(struct look *look, struct weft_buffer *text, const struct arguments *arguments);

#endif
