// SPDX-License-Identifier: MIT
// Where documents are: a node, given by URL, or a data directory, which is only read and may be in
// use.
//
//   place_open -> place_list, place_text, place_doc, place_recoveries, place_recovery ->
//   place_close
//
// Every function returns an exit code, and has printed the reason unless that is EXIT_FINE. May
// include: io/store/store_lmdb.h, node/storage/doc_store.h, programs/cli.
#ifndef WEFT_PROGRAMS_CLI_PLACE_H
#define WEFT_PROGRAMS_CLI_PLACE_H

#include <stdbool.h>
#include <stdint.h>

#include <weft/doc.h>

#include "io/store/store_lmdb.h"
#include "node/storage/doc_store.h"
#include "programs/cli/command.h"
#include "programs/cli/output.h"
#include "programs/cli/remote.h"

struct place {
    const char *text; // as given; borrowed
    bool is_url;
    struct remote remote;
    struct store_lmdb *store;
    struct doc_store doc_store;
};

/// A row in a list of documents.
struct place_document {
    char name[512];
    char epoch[HEX_EPOCH_BYTES];
    char digest[HEX_DIGEST_BYTES]; // empty if damaged
    uint64_t length;
    uint64_t changed_ms; // 0: unknown
    bool damaged;
    // In a directory: the document's journal entries, for doc_store_load(); borrowed.
    const uint64_t *numbers;
    size_t number_count;
};

struct place_recovery {
    char document[512];
    char epoch[HEX_EPOCH_BYTES];
    uint64_t parts;
    uint64_t bytes;
    uint64_t wall_ms;
};

/// Returns whether a word is a URL and not a directory.
bool place_is_url(const char *text);

/// Opens a place. Always call place_close() afterwards.
int place_open(struct place *place, const char *text);
void place_close(struct place *place);

/// Visits documents whose names begin with `prefix`, sorted by name.
int place_list(struct place *place, const char *prefix,
               void (*visit)(void *context, const struct place_document *document), void *context);
/// Appends the visible text.
int place_text(struct place *place, const char *name, struct weft_buffer *text_out);
/// Reads a whole document. The caller owns it.
int place_doc(struct place *place, const char *name, struct weft_doc **doc_out);

/// Reads the document named by a command's first two words, a place and a name. The caller owns it.
int place_fetch(struct weft_doc **doc_out, const struct arguments *arguments);
/// Also reads when its operations arrived, as far as the place knows.
/// @param times Initialized by the caller.
int place_fetch_times(struct weft_doc **doc_out, struct times *times,
                      const struct arguments *arguments);

/// Visits recovery copies.
/// @param document NULL: those of all documents.
int place_recoveries(struct place *place, const char *document,
                     void (*visit)(void *context, const struct place_recovery *recovery),
                     void *context);
/// Prints an error if `epoch` cannot name a recovery copy.
int place_check_epoch(const char *epoch);
int place_recovery_text(struct place *place, const char *document, const char *epoch,
                        struct weft_buffer *text_out);

/// Returns the exit code for a status of the store or the document store.
enum exit_code place_code(enum weft_status status);

// The two kinds of places; place.c chooses between them.
int place_url_list(struct place *place, const char *prefix,
                   void (*visit)(void *context, const struct place_document *document),
                   void *context);
int place_url_text(struct place *place, const char *name, struct weft_buffer *text_out);
int place_url_doc(struct place *place, const char *name, struct weft_doc **doc_out);
int place_url_recoveries(struct place *place, const char *document,
                         void (*visit)(void *context, const struct place_recovery *recovery),
                         void *context);
int place_url_recovery_text(struct place *place, const char *document, const char *epoch,
                            struct weft_buffer *text_out);
int place_dir_open(struct place *place);
int place_dir_list(struct place *place, const char *prefix,
                   void (*visit)(void *context, const struct place_document *document),
                   void *context);
int place_dir_text(struct place *place, const char *name, struct weft_buffer *text_out);
int place_dir_doc(struct place *place, const char *name, struct weft_doc **doc_out,
                  struct times *times);
int place_url_times(struct place *place, const char *name, struct times *times);
int place_dir_recoveries(struct place *place, const char *document,
                         void (*visit)(void *context, const struct place_recovery *recovery),
                         void *context);
int place_dir_recovery_text(struct place *place, const char *document, const char *epoch,
                            struct weft_buffer *text_out);

#endif
