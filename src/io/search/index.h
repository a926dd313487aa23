// SPDX-License-Identifier: MIT
// The file of the search index: an SQLite database with a full-text table (FTS5).
//
//   documents  id, name, trashed, erased_before      id = changed_ms << 18 | a counter
//   texts      id, heading (title and name), text    and for each word, the ids that have it
//   tags       tag, id, detail, name                 see struct search_document
//   state      incarnation, through, erasing
//
// Ids grow with the time of the last change. So FTS5 returns the latest matches first, and a query
// scores only the latest 1,000 instead of all matches.
//
// All calls block, and only one thread may make them. They return SQLite's result codes. After an
// error, close the index and remove it. May include: base/, node/ports.h, SQLite.
#ifndef WEFT_IO_SEARCH_INDEX_H
#define WEFT_IO_SEARCH_INDEX_H

#include <sqlite3.h>

#include "node/ports.h"

struct index;

/// Opens the index of a data directory. Starts a new one if it is missing or damaged, or was not
/// made from this journal.
/// @param index_out Owned by the caller.
/// @param through_out The journal number up to which it has all changes.
int index_open(struct index **index_out, uint64_t *through_out, const char *directory,
               struct search_origin origin);
/// Discards what was not committed. NULL is allowed.
void index_close(struct index *index);
/// Deletes the files of a closed index, if there are any.
void index_remove(const char *directory);

/// Adds or replaces a document. Fails with SQLITE_FULL while the disk still has space for edits.
int index_put(struct index *index, const struct search_document *document);
int index_commit(struct index *index, uint64_t through);

/// Returns whether the file may still contain words of an erased document.
bool index_needs_wipe(const struct index *index);
/// Rewrites the index without the words of earlier texts. Cost: O(size of the index).
int index_wipe(struct index *index);
/// Makes the current call fail soon. Any thread may call this.
void index_interrupt(struct index *index);

/// Runs a query.
/// @param hits_out Gets what struct search_query describes, as a list for span_next().
/// @param is_truncated_out Whether the index lacks the end of a text that was searched.
/// @param next_out The `after` for the next page; 0 if there is none. For tags, it is 0 or 1.
int index_query(struct weft_buffer *hits_out, uint64_t *next_out, bool *is_truncated_out,
                struct index *index, const struct search_query *query);

#endif
