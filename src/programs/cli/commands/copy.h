// SPDX-License-Identifier: MIT
// weft copy merges documents from a source into a target, which is a running node or an archive.
//
//   command_copy.c   decides what the target lacks, and whether the two histories may be merged
//   copy_target.c    reads and writes the two kinds of targets
//   copy_conflicts.c prints where both sides have changed the same words
//   copy_unchanged.c finds the documents that --prefix can skip
//
// Functions return an exit code, and have printed the reason (docs/decisions/recovery.md#copying).
#ifndef WEFT_PROGRAMS_CLI_COPY_H
#define WEFT_PROGRAMS_CLI_COPY_H

#include <limits.h>
#include <sys/types.h>

#include "programs/cli/credential.h"
#include "programs/cli/source/source.h"

struct copy_target {
    const char *text;      // as given and borrowed, or `linked`
    char linked[PATH_MAX]; // the archive that a symbolic link leads to
    bool is_archive;
    bool is_dry_run;      // nothing is written
    bool has_failed;      // it will accept nothing more, for example because its disk is full
    struct source source; // the node, or the archive as it was; without a kind if there was none
    char token[CREDENTIAL_BUFFER_SIZE];
    // Of the new archive:
    ino_t replaces; // the old file; 0: there was none
    FILE *file;
    uint64_t offset;
    uint32_t marker;
    json_t *written; // the names of its records, as keys
};

/// A document as one side has it.
struct copy_state {
    const char *name;           // borrowed
    struct weft_epoch epoch;    // a deleted document has one too
    struct weft_buffer version; // empty: the document does not exist
    char digest[HEX_DIGEST_BYTES];
    struct weft_doc *doc; // owned; NULL unless it was loaded
    struct times times;   // of `doc`
};

/// Opens the target that a command line names. Always call copy_target_close() afterwards.
int copy_target_open(struct copy_target *target, const char *text,
                     const struct arguments *arguments);
/// Completes an archive with the records that it had before, or discards the new one.
int copy_target_close(struct copy_target *target, bool discards);

void copy_state_init(struct copy_state *state, const char *name);
void copy_state_finish(struct copy_state *state);
/// Asks a node for the epoch, version and digest. A missing document is not an error.
int copy_state_fetch(struct copy_state *state, struct remote *remote);
/// Reads the whole history.
int copy_state_load(struct copy_state *state, struct source *source);
/// Takes the epoch, version and digest from `state->doc`.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status copy_state_describe(struct copy_state *state);

/// Finds out what the target has of a document. It is loaded for an archive or a dry run.
int copy_target_find(struct copy_state *state, struct copy_target *target);

/// Adds operations to a document at the target, and to `state->doc` if that is loaded.
/// @param delta In the name and epoch of `state`; empty: there is nothing new.
int copy_target_merge(struct copy_target *target, struct copy_state *state, struct span delta,
                      const struct times *times);

/// Finds out whether the target lacks a file. One that was deleted there is not missing.
int copy_target_lacks_file(bool *lacks_out, struct copy_target *target, const char *name,
                           const char *hash);
int copy_target_put_file(struct copy_target *target, const char *name, const char *hash,
                         struct span bytes);

/// Prints the conflicts of a merge on stdout, and adds their number to `count`.
/// @param target Its `doc` is merged, but its `version` is still the old one.
int copy_print_conflicts(size_t *count, const struct copy_state *target,
                         const struct weft_buffer *source_version);

/// One side of a copy with --prefix.
struct copy_side {
    struct source *source; // borrowed
    json_t *rows; // name -> its row in the list; owned. NULL: no node has sent a whole list
};

/// Lists the documents with a prefix, if the side is a node that has fingerprints.
int copy_side_list(struct copy_side *side, const char *prefix);
/// Finds out, without a request, whether a document and its files are the same on both sides.
int copy_is_unchanged(bool *is_unchanged_out, struct copy_side *here, const char *name,
                      struct copy_side *there, const char *new_name);

/// Prints how a document has changed since a version, like weft diff, and its new comments. It is
/// in command_diff.c.
int copy_print_changes(const struct arguments *arguments, struct weft_doc *doc,
                       const struct weft_buffer *version);

#endif
