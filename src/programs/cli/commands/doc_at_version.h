// SPDX-License-Identifier: MIT
// Opens a document at a version, for weft cat, blame and diff. The whole document is fetched and
// evaluated here, so all sources give the same results.
#ifndef WEFT_PROGRAMS_CLI_DOC_AT_VERSION_H
#define WEFT_PROGRAMS_CLI_DOC_AT_VERSION_H

#include "programs/cli/arguments.h"
#include "programs/cli/versions.h"

/// The parts of a document that a command reads.
struct doc_at_version {
    const struct arguments *arguments;
    const char *name;
    struct weft_doc *doc;
    struct times times; // empty unless they were needed
    struct weft_buffer version;
};

/// Opens a document at a version. Always call doc_at_version_close() afterwards.
/// @param option Names the version.
/// @param end Which moment a day or a minute stands for.
/// @param needs_times Whether the caller reads `times`. Fetching them takes another request.
/// @return an exit code; errors have been printed.
int doc_at_version_open(struct doc_at_version *view, const struct arguments *arguments,
                        const char *option, enum time_end end, bool needs_times);
void doc_at_version_close(struct doc_at_version *view);
/// Reads the text at a version, by default the current one.
/// @return the same as doc_at_version_open().
int doc_at_version_read(struct doc_at_version *view, struct weft_buffer *text,
                        const struct arguments *arguments, bool needs_times);

#endif
