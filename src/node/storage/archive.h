// SPDX-License-Identifier: MIT
// Loads and saves documents: which records make up a document in a store, for any struct store.
//
//   a document = its snapshot (SNAPSHOTS, TEXTS, as of DOCUMENTS.through)
//              + its journal entries with greater numbers, in the epoch of EPOCHS, in their order
//
// Does not depend on struct node, so the command line can read a stopped node's directory or that
// of another node. If somebody else writes to the store, call store->release() after reading;
// everything before that is read from one view. May include: base/, codec/, weft/, node/ports.h.
#ifndef WEFT_NODE_ARCHIVE_H
#define WEFT_NODE_ARCHIVE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <weft/doc.h>

#include "base/bytes.h"
#include "codec/record.h"
#include "codec/times.h"
#include "node/ports.h"

struct archive {
    struct store *store;             // borrowed
    struct weft_allocator allocator; // for documents and buffers
    struct weft_doc_limits limits;   // of loaded documents
};

/// What the store knows about a document, apart from its operations.
struct archive_head {
    struct weft_epoch epoch; // current epoch
    bool recorded;           // there is a DOCUMENTS record
    bool current;            // the snapshot is from `epoch`
    uint64_t through;        // journal entries up to this number are in the snapshot
    uint64_t change;         // number of its record in CHANGES, or 0
    uint64_t structure_size; // of the snapshot, including deleted text
    uint64_t atoms;          // of the snapshot, as the next two
    uint64_t length;
    uint64_t text_size;
    struct weft_digest digest;
    uint64_t wall_ms; // time of the last edit, as of the last pause
    bool listed;      // archive_recent() finds it under `wall_ms`
    // Who made it; this and the next are set only while listing, and borrowed.
    struct span changed_by;
    struct span first_line;
    uint64_t replayed_bytes; // archive_load(): journal entries it applied
};

/// Reads the current epoch; the first one if nothing is recorded.
/// @return WEFT_OK, WEFT_MALFORMED (the record is damaged) or WEFT_STORAGE.
WEFT_MUST_USE enum weft_status archive_epoch(struct weft_epoch *epoch_out,
                                             const struct archive *archive, struct span name);

/// Reads the cuts of a document: which operations are not part of it any more (weft/fork.h).
/// @param cuts_out Replaced.
/// @return as archive_epoch(), or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status archive_cuts(struct weft_buffer *cuts_out,
                                            const struct archive *archive, struct span name);

/// Reads what is known without loading the document. If it does not exist, the result is WEFT_OK
/// with `recorded` false.
/// @return as archive_epoch().
WEFT_MUST_USE enum weft_status archive_head(struct archive_head *head_out,
                                            const struct archive *archive, struct span name);

/// Returns the options for creating a document. They borrow from `archive` and `name`.
struct weft_doc_options archive_options(const struct archive *archive, struct span name,
                                        const struct weft_epoch *epoch);

/// Loads a document. One that does not exist is empty.
/// @param doc_out Owned by the caller.
/// @param numbers The document's journal entries in ascending order. Entries of other documents are
/// ignored. NULL: search the whole journal.
/// @param times_out Replaced by the times when operations arrived, as far as known; may be NULL.
/// @return WEFT_OK, WEFT_MALFORMED (a record of this document is damaged), WEFT_STORAGE, WEFT_LIMIT
/// or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status archive_load(struct weft_doc **doc_out,
                                            struct archive_head *head_out,
                                            const struct archive *archive, struct span name,
                                            const uint64_t *numbers, size_t number_count,
                                            struct times *times_out);

/// Returns the visible text of the snapshot, borrowed until release(). It is current only if
/// nothing was journaled since (`head`).
/// @return WEFT_OK, WEFT_NOT_FOUND, WEFT_MALFORMED or WEFT_STORAGE.
WEFT_MUST_USE enum weft_status archive_text(struct span *text_out, const struct archive *archive,
                                            const struct archive_head *head, struct span name);

/// Stages a document's snapshot, which includes journal entries up to `through`, and its change
/// record. Updates `head` as if they were committed.
/// @param times When operations arrived.
/// @param wall_ms The current time, used for operations without one.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status archive_save(const struct archive *archive, struct span name,
                                            struct weft_doc *doc, struct archive_head *head,
                                            const struct times *times, uint64_t through,
                                            uint64_t wall_ms);

/// Stages the start of a document's next epoch, and the deletion of its old snapshot. Updates
/// `head`.
WEFT_MUST_USE enum weft_status archive_save_epoch(const struct archive *archive, struct span name,
                                                  struct archive_head *head,
                                                  const struct weft_epoch *epoch, uint64_t wall_ms);

/// Stages the cuts of a document's current epoch.
WEFT_MUST_USE enum weft_status archive_save_cuts(const struct archive *archive, struct span name,
                                                 const struct weft_epoch *epoch, struct span cuts);

/// Stages what lists show about a document. Some of its edits may be only in the journal so far.
/// The parameters are those of archive_save().
WEFT_MUST_USE enum weft_status archive_save_summary(const struct archive *archive, struct span name,
                                                    const struct weft_doc *doc,
                                                    struct archive_head *head,
                                                    const struct times *times, uint64_t wall_ms);

/// Visits documents whose names are > `after` (empty: all) and begin with `prefix`, in ascending
/// order, until `visit` returns false. `head` is NULL if the record is damaged. Deleted documents
/// are included; they have no atoms.
/// @return WEFT_OK or WEFT_STORAGE.
WEFT_MUST_USE enum weft_status
archive_list(const struct archive *archive, struct span after, struct span prefix,
             bool (*visit)(void *context, struct span name, const struct archive_head *head),
             void *context);

/// Does the same for documents that have a text, with the latest change first. Begins with
/// documents that changed at `wall_ms` and have names > `after`; those that changed earlier follow.
WEFT_MUST_USE enum weft_status
archive_recent(const struct archive *archive, uint64_t wall_ms, struct span after,
               bool (*visit)(void *context, struct span name, const struct archive_head *head),
               void *context);

/// Visits journal entries with numbers >= `from` until `visit` returns false. `entry` is NULL if
/// the record is damaged or of an unknown kind. `value` is the raw record.
WEFT_MUST_USE enum weft_status archive_journal(const struct archive *archive, uint64_t from,
                                               bool (*visit)(void *context, uint64_t number,
                                                             const struct record_entry *entry,
                                                             struct span value),
                                               void *context);

/// Returns when a journal entry entered the cluster; 0 if unknown.
uint64_t archive_entry_ms(const struct archive *archive, uint64_t number);

/// Identifies a recovery copy: of an epoch that ended, or of a branch that was removed from a
/// document.
struct archive_copy {
    struct weft_epoch name; // the name it is listed under: its epoch, or a made-up one
    bool branch;
    struct weft_epoch epoch; // of a branch: the epoch of its edits
};

/// Stages one part of a recovery copy. The caller chooses the part's number; saving the same part
/// twice stores it once.
WEFT_MUST_USE enum weft_status archive_save_recovery(const struct archive *archive,
                                                     struct span name,
                                                     const struct archive_copy *copy, uint64_t part,
                                                     struct span delta, uint64_t wall_ms);

/// Stages a whole document as a recovery copy, in parts.
/// @param copy NULL: the copy of its epoch.
/// @param parts_out How many parts.
WEFT_MUST_USE enum weft_status
archive_save_recovery_whole(uint64_t *parts_out, const struct archive *archive, struct span name,
                            const struct archive_copy *copy, const struct weft_doc *doc,
                            uint64_t wall_ms);

/// Stages the times when the operations in an epoch's copy arrived.
/// @param renewed The epoch that continues with the copy's text; NULL: none.
WEFT_MUST_USE enum weft_status
archive_save_recovery_times(const struct archive *archive, struct span name,
                            const struct weft_epoch *epoch, const struct times *times,
                            const struct weft_epoch *renewed, uint64_t wall_ms);
/// Returns whether an epoch is known to continue with the text of this epoch's copy.
bool archive_was_renewed(struct weft_epoch *renewed_out, const struct archive *archive,
                         struct span name, const struct weft_epoch *epoch);

/// Stages the deletion of all recovery copies of a document whose epoch counters are below
/// `before`.
/// @return WEFT_OK; WEFT_STORAGE or WEFT_NO_MEMORY, after which some of it may be staged.
WEFT_MUST_USE enum weft_status archive_erase_recoveries(bool *any_out,
                                                        const struct archive *archive,
                                                        struct span name, uint64_t before);
/// Stages the deletion of a recovery copy: up to RECOVERY_REMOVED_MAX of the parts on disk.
/// @param more_out Whether parts remain.
/// @return WEFT_OK, WEFT_NOT_FOUND, or another status, after which some of it may be staged.
WEFT_MUST_USE enum weft_status archive_remove_recovery(bool *more_out,
                                                       const struct archive *archive,
                                                       struct span name,
                                                       const struct weft_epoch *copy);

/// Returns the number of a late part. It is a hash of the bytes, so the same edits are stored once.
uint64_t archive_late_part(struct span delta);

/// Returns whether a part of a copy is on disk.
bool archive_has_part(const struct archive *archive, struct span name,
                      const struct archive_copy *copy, uint64_t part);

/// Returns the copy for edits that a document of this epoch cannot take although its feed has them:
/// edits of removed branches, beyond the document's limits, or based on something missing.
struct archive_copy archive_left_out(const struct weft_epoch *epoch);
/// Returns whether that copy has a delta. If so, it is no sign of damage that the delta cannot be
/// applied.
bool archive_is_left_out(const struct archive *archive, struct span name,
                         const struct weft_epoch *epoch, struct span delta);

struct archive_recovery {
    struct span document;
    struct weft_epoch epoch;
    uint64_t parts;
    uint64_t bytes;
    uint64_t wall_ms; // of the latest part
};
/// Visits recovery copies of one document, or of all if `name` is empty, until `visit` returns
/// false.
/// @param after Continue after this copy; NULL: start with the first.
WEFT_MUST_USE enum weft_status archive_recoveries(
    const struct archive *archive, struct span name, const struct archive_recovery *after,
    bool (*visit)(void *context, const struct archive_recovery *copy), void *context);
/// Loads a recovery copy as a document of its epoch. Operations that depend on missing ones stay
/// parked in it. Damaged parts are skipped.
/// @param doc_out Owned by the caller.
/// @param times Receives the times when operations arrived, as far as known.
/// @param bytes_max Limits the copy and the memory that it needs.
/// @return as archive_recovery_text(); WEFT_MALFORMED if all parts are damaged.
WEFT_MUST_USE enum weft_status
archive_recovery_document(struct weft_doc **doc_out, struct times *times,
                          const struct archive *archive, struct span name,
                          const struct weft_epoch *epoch, uint64_t bytes_max);
/// Appends the text of a recovery copy. After an empty line come, one line per author, edits that
/// have no place in the text, because they depend on something missing or on another branch, and
/// text that was deleted from a removed branch. Damaged parts are skipped.
/// @param bytes_max Limits the copy and the memory that reading needs.
/// @return WEFT_OK, WEFT_NOT_FOUND, WEFT_LIMIT, WEFT_STORAGE or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status
archive_recovery_text(struct weft_buffer *text_out, const struct archive *archive, struct span name,
                      const struct weft_epoch *epoch, uint64_t bytes_max);

#endif
