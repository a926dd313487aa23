// SPDX-License-Identifier: MIT
// DIR/.weft/index lets a run skip what has not changed. It has the node's list, the summary of each
// record, and a *stamp* of each file: a hash of its inode, size and times. A document is *settled*
// once a pass has found nothing to do for it. It is due again when its stamp or its row changes.
//
// The index is only a cache, so it is never flushed. It counts only while its checksum is right and
// .weft has the times that it notes. So a kill, a power loss or a version of weft that does not
// know it leads to a pass that reads every record and every file.
//
// A file can change again within a tick of its file system's clock, and keep its stamp (git's "racy
// timestamps"). So a stamp is kept only if the clock had moved on before the file was read.
//
// If a pass has only edits of plain documents to sync, `entries`, `owners` and `rows` have just the
// documents that are due or have images. Anything else *expands* them to all documents.
// May include: programs/sync/.
#ifndef WEFT_PROGRAMS_SYNC_INDEX_H
#define WEFT_PROGRAMS_SYNC_INDEX_H

#include "programs/sync/sync.h"

/// Opens the index as `sync->index`, or else reads all records into `entries`.
/// @return 0 or a value of errno.
int sync_index_open(struct sync *sync);
/// Fetches the list, and compares it and a complete scan with the index. What differs becomes
/// `due`, `fresh` or `changed`.
/// @return An exit code, after printing the reason.
int sync_index_compare(struct sync *sync, struct remote *remote);
/// Adds all documents to `entries`, `owners` and `rows`. Does nothing without an open index.
void sync_index_expand(struct sync *sync);
/// Returns whether the index is open, and anything differs from it.
bool sync_index_has_changes(const struct sync *sync);
/// Forgets what the index says, because the records are about to be removed.
void sync_index_discard(struct sync *sync);
/// Notes what sync_file() has found out about a pair.
void sync_index_note(struct sync *sync, const struct sync_pair *pair);
/// Ends a pass, whether it has opened the index or not. Saves the index, or empties it if it is out
/// of date: it has the first line of each document, which may have been erased.
void sync_index_close(struct sync *sync);

#endif
