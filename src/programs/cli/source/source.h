// SPDX-License-Identifier: MIT
// Where documents are: a node, given by URL, or a data directory, which is only read and may be in
// use.
//
//   source_open -> source_list, source_text, source_doc, source_recoveries, source_recovery ->
//   source_close
//
// Every function returns an exit code, and has printed the reason unless that is EXIT_FINE. May
// include: io/store/store_lmdb.h, node/formats/format.h, node/storage/, programs/cli.
#ifndef WEFT_PROGRAMS_CLI_SOURCE_H
#define WEFT_PROGRAMS_CLI_SOURCE_H

#include <stdbool.h>
#include <stdint.h>

#include <weft/doc.h>

#include "io/store/store_lmdb.h"
#include "node/formats/format.h"
#include "node/storage/doc_store.h"
#include "node/storage/summary.h"
#include "programs/cli/command.h"
#include "programs/cli/output.h"
#include "programs/cli/source/remote.h"

struct source {
    const char *text; // as given; borrowed
    bool is_url;
    struct remote remote;
    struct store_lmdb *store;
    struct doc_store doc_store;
    // A directory of a cluster with shards may have old copies of documents that have moved.
    struct shard_map *map; // owned; NULL: no shards
    char shard[SHARD_NAME_BYTES_MAX + 1];
    bool is_partial;        // other shards serve some of the slots
    bool has_damaged_entry; // in its journal; this has been reported
    bool shows_old;         // set by the caller; otherwise such copies are neither listed nor read
};

/// A row in a list of documents.
struct source_document {
    char name[512];
    char title[4 * SUMMARY_TITLE_CHARACTERS + 1]; // empty: it has none
    char epoch[HEX_EPOCH_BYTES];
    char digest[HEX_DIGEST_BYTES]; // empty if damaged
    uint64_t length;
    uint64_t changed_ms; // 0: unknown
    bool damaged;
    bool trashed;
    // In a directory: the document's journal entries, for doc_store_load(); borrowed.
    const uint64_t *numbers;
    size_t number_count;
};

struct source_recovery {
    char document[512];
    char epoch[HEX_EPOCH_BYTES];
    uint64_t parts;
    uint64_t bytes;
    uint64_t wall_ms;
};

/// Returns whether a word is a URL and not a directory.
bool source_is_url(const char *text);

/// Opens a source. Always call source_close() afterwards.
int source_open(struct source *source, const char *text);
void source_close(struct source *source);

/// Visits documents whose names begin with `prefix`, sorted by name.
int source_list(struct source *source, const char *prefix,
                void (*visit)(void *context, const struct source_document *document),
                void *context);
/// Does the same for files (node/storage/file.h). Over HTTP, only `name`, `length` and `damaged`
/// are set.
int source_files(struct source *source, const char *prefix,
                 void (*visit)(void *context, const struct source_document *file), void *context);
/// Appends the visible text. Of a damaged document in a directory, it appends what is intact.
int source_text(struct source *source, const char *name, struct weft_buffer *text_out);
/// Reads a whole document. The caller owns it.
int source_doc(struct source *source, const char *name, struct weft_doc **doc_out);
/// Also reads when its operations arrived.
/// @param times Initialized by the caller; NULL: not needed.
int source_doc_times(struct source *source, const char *name, struct weft_doc **doc_out,
                     struct times *times);

/// Reads the document named by a command's first two words, a source and a name. The caller owns
/// it.
int source_fetch(struct weft_doc **doc_out, const struct arguments *arguments);
/// Also reads when its operations arrived, as far as the source knows.
/// @param times Initialized by the caller.
int source_fetch_times(struct weft_doc **doc_out, struct times *times,
                       const struct arguments *arguments);

/// Visits recovery copies, sorted by document and epoch.
/// @param document NULL: those of all documents.
int source_recoveries(struct source *source, const char *document,
                      void (*visit)(void *context, const struct source_recovery *recovery),
                      void *context);
/// Prints an error if `epoch` cannot name a recovery copy.
int source_check_epoch(const char *epoch);
int source_recovery_text(struct source *source, const char *document, const char *epoch,
                         struct weft_buffer *text_out);

/// Reads the option --format; the default is text.
int source_format(enum doc_format *format_out, const struct arguments *arguments);
/// Prints a document in a format.
int source_print(const struct weft_doc *doc, enum doc_format format);

/// Returns the exit code for a status of the store or the document store.
enum exit_code source_code(enum weft_status status);

// The two kinds of sources; source.c chooses between them.
int source_url_list(struct source *source, const char *prefix,
                    void (*visit)(void *context, const struct source_document *document),
                    void *context);
int source_url_text(struct source *source, const char *name, struct weft_buffer *text_out);
int source_url_doc(struct source *source, const char *name, struct weft_doc **doc_out);
/// Creates a document from the delta in the last response. The caller owns it.
/// @return NULL after printing the error.
struct weft_doc *source_url_decode_doc(struct source *source, const char *name);
int source_url_recoveries(struct source *source, const char *document,
                          void (*visit)(void *context, const struct source_recovery *recovery),
                          void *context);
int source_url_recovery_text(struct source *source, const char *document, const char *epoch,
                             struct weft_buffer *text_out);
int source_dir_open(struct source *source);
int source_url_files(struct source *source, const char *prefix,
                     void (*visit)(void *context, const struct source_document *file),
                     void *context);
int source_dir_list(struct source *source, const char *prefix, bool files,
                    void (*visit)(void *context, const struct source_document *document),
                    void *context);
int source_dir_text(struct source *source, const char *name, struct weft_buffer *text_out);
/// Finds the digest of a document; empty if it does not exist or is damaged.
int source_dir_digest(struct source *source, const char *name, char digest_out[HEX_DIGEST_BYTES]);
int source_dir_doc(struct source *source, const char *name, struct weft_doc **doc_out,
                   struct times *times);
int source_url_times(struct source *source, const char *name, struct times *times);
int source_dir_recoveries(struct source *source, const char *document,
                          void (*visit)(void *context, const struct source_recovery *recovery),
                          void *context);
int source_dir_recovery_text(struct source *source, const char *document, const char *epoch,
                             struct weft_buffer *text_out);

#endif
