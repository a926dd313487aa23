// SPDX-License-Identifier: MIT
// Where documents are: a node, given by URL; a data directory, which is only read and may be in
// use; a backup, which is unpacked and then read like a directory; or an archive.
//
// Every function returns an exit code, and has printed the reason unless that is EXIT_OK. Damage
// that does not stop it goes to print_damage(). May include: codec/archive.h,
// io/store/store_lmdb.h, rich/formats/format.h, node/storage/, programs/cli.
#ifndef WEFT_PROGRAMS_CLI_SOURCE_H
#define WEFT_PROGRAMS_CLI_SOURCE_H

#include <stdint.h>

#include <weft/doc.h>

#include "codec/archive.h"
#include "io/store/store_lmdb.h"
#include "node/storage/doc_store.h"
#include "node/storage/listing_summary.h"
#include "programs/cli/command.h"
#include "programs/cli/output.h"
#include "programs/cli/source/remote_http.h"
#include "rich/formats/format.h"

struct source {
    const char *text; // as given; borrowed
    const struct source_kind *kind;
    bool is_file;         // a backup or an archive
    struct remote remote; // of a node
    // Of a directory:
    struct store_lmdb *store;
    struct doc_store doc_store;
    json_t *journal;        // name -> the numbers of its journal entries
    uint64_t journal_next;  // the first entry that has not been read into `journal`
    uint64_t damaged_entry; // the last one in the journal; 0: none
    bool has_reported_entry;
    struct store_lmdb_report report; // all zero if it was too large to check
    bool has_reported_records;
    bool is_salvaged; // its pages are damaged, and `store` has a copy of the intact records
    // A directory of a cluster with shards may have old copies of documents that have moved.
    struct shard_map *map; // owned; NULL: no shards
    char shard[SHARD_NAME_BYTES_MAX + 1];
    bool is_partial; // other shards serve some of the slots
    bool shows_old;  // set by the caller; otherwise such copies are neither listed nor read
    // Of an archive:
    struct span mapped;
    struct weft_buffer records; // struct archive_record, sorted by name
    bool has_gaps;              // some of its bytes are no record
};

/// A row in a list of documents.
struct source_document {
    char name[512];
    char title[4 * SUMMARY_TITLE_CHARACTERS + 1]; // empty: it has none
    char path[512]; // of its renamed file; only a running node can check one
    char epoch[HEX_EPOCH_BYTES];
    char digest[HEX_DIGEST_BYTES]; // empty if damaged
    uint64_t length;
    uint64_t atoms;      // of its history; 0: unknown, as in a node's list
    uint64_t changed_ms; // 0: unknown
    bool damaged;        // it cannot be read
    bool is_newer;       // only because a later version of weft has written to it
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
    uint64_t wall_ms;       // when it last grew
    uint64_t first_ms;      // when it was made
    struct span deleted_by; // borrowed for the visit; empty: unknown
};

typedef void source_visitor(void *context, const struct source_document *document);
typedef void source_recovery_visitor(void *context, const struct source_recovery *recovery);

/// Returns whether a word is a URL and not a path.
bool source_is_url(const char *text);

/// Returns whether a word is a URL, or the directory of a running node.
bool source_is_running(const char *text);
/// Rejects names that no document can have. They are not valid keys of a store either.
int source_check_name(const char *name);

/// Opens a directory or a backup to read its access list or its map, which archives don't have.
/// Always call source_close() afterwards.
int source_open_stopped(struct source *source, const char *text);
/// Opens a source; "-" is standard input. Always call source_close() afterwards.
int source_open(struct source *source, const char *text);
void source_close(struct source *source);

/// Visits documents whose names begin with `prefix`, sorted by name. If the source is a directory,
/// `visit` runs in a read transaction, and must not call the functions here; see output_defer().
int source_list(struct source *source, const char *prefix, source_visitor *visit, void *context);
/// Does the same for files (node/storage/attachment.h). Only `name`, `length` and `damaged` are
/// always set.
int source_files(struct source *source, const char *prefix, source_visitor *visit, void *context);
/// Appends the hashes of a document's files to an array. At a node, the right to read is enough.
int source_file_hashes(struct source *source, const char *name, json_t *hashes);
/// Appends the bytes of a file.
/// @return EXIT_DIFFERENT, without a message, if the document cannot read the file: its upload has
/// not finished, or it belongs to an earlier document of this name.
int source_file(struct source *source, const char *name, const char *hash,
                struct weft_buffer *bytes_out);
/// Finds the digest of a document; empty if it does not exist or is damaged.
int source_digest(struct source *source, const char *name, char digest_out[HEX_DIGEST_BYTES]);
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
int source_recoveries(struct source *source, const char *document, source_recovery_visitor *visit,
                      void *context);
#define SOURCE_NEWER "a newer version of weft has written to it, and this one cannot read it"
#define EPOCH_HELP "EPOCH is from weft recovery ls; its first digits are enough."
/// Finds the epoch of the recovery copy that a command's first three words name: a source, a
/// document, and an epoch or its first digits.
int source_fetch_epoch(char epoch_out[HEX_EPOCH_BYTES], const struct arguments *arguments);
/// @param epoch Its first digits are enough.
int source_recovery_text(struct source *source, const char *document, const char *epoch,
                         struct weft_buffer *text_out);

/// Reads the option --format; the default is text.
int source_format(enum doc_format *format_out, const struct arguments *arguments);
/// Prints a document in a format.
int source_print(const struct weft_doc *doc, enum doc_format format);

/// Returns the exit code for a status of the store or the document store.
enum exit_code source_code(enum weft_status status);
/// Returns the exit code for a store that cannot be opened. A newer format is not damage.
enum exit_code source_open_code(enum weft_status status);

// --------------------------------------------------------------------------- the kinds of sources

/// The functions above for one kind of source. They get valid names.
struct source_kind {
    int (*list)(struct source *source, const char *prefix, bool files, source_visitor *visit,
                void *context);
    int (*digest)(struct source *source, const char *name, char digest_out[HEX_DIGEST_BYTES]);
    int (*doc)(struct source *source, const char *name, struct weft_doc **doc_out,
               struct times *times);
    int (*file)(struct source *source, const char *name, const char *hash,
                struct weft_buffer *bytes_out);
    /// NULL: the text is taken from the whole document.
    int (*text)(struct source *source, const char *name, struct weft_buffer *text_out);
    /// These two are NULL if there are no recovery copies.
    int (*recoveries)(struct source *source, const char *document, source_recovery_visitor *visit,
                      void *context);
    int (*recovery_text)(struct source *source, const char *document, const char *epoch,
                         struct weft_buffer *text_out);
};
extern const struct source_kind source_url;
extern const struct source_kind source_dir;
extern const struct source_kind source_archive;

/// Creates a document from a delta with all its operations. The caller owns it.
/// @return WEFT_MALFORMED if operations are missing or invalid; otherwise as weft_doc_apply().
WEFT_MUST_USE enum weft_status source_decode(struct weft_doc **doc_out, struct span name,
                                             const struct weft_epoch *epoch, struct span delta);
/// Fills in all that a row says about the content of a document.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status source_describe(struct source_document *row, struct weft_doc *doc);

/// Creates a document from the delta in the last response. The caller owns it.
/// @return NULL after printing the error.
struct weft_doc *source_url_decode_doc(struct source *source, const char *name);
/// Appends the operations that a version vector lacks. Fails if the document is in another epoch.
int source_url_delta(struct source *source, const char *name, const struct weft_epoch *epoch,
                     struct span version, struct weft_buffer *delta_out);
int source_url_times(struct source *source, const char *name, struct times *times);
int source_url_file_hashes(struct source *source, const char *name, json_t *hashes);

int source_dir_open(struct source *source);
/// Ends the read transaction that a direct use of `doc_store` has begun. Call it before printing.
void source_dir_release(const struct source *source);
/// Makes later reads see the present state, also if a compaction has replaced the data file.
void source_dir_refresh(struct source *source);
/// Opens a directory whose pages store_lmdb_verify() has just found intact. Always call
/// source_close() afterwards.
int source_dir_open_checked(struct source *source, const char *path);
/// @param fd A backup; borrowed.
int source_backup_open(struct source *source, int fd);

/// @param fd A regular file; borrowed.
int source_archive_open(struct source *source, int fd);
/// Returns the records of an archive, sorted by name. Borrowed.
const struct archive_record *source_archive_records(size_t *count_out, const struct source *source);
/// Returns the record of a document or a file, or NULL. Borrowed.
const struct archive_record *source_archive_find(const struct source *source, const char *name);

#endif
