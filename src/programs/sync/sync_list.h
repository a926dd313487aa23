// SPDX-License-Identifier: MIT
// Fetches the node's list of documents. May include: programs/sync/.
#ifndef WEFT_PROGRAMS_SYNC_LIST_H
#define WEFT_PROGRAMS_SYNC_LIST_H

#include "programs/sync/sync.h"

/// Fetches the whole list, without parsing its rows. The node sends only the pages that have
/// changed. A shard that does not answer makes the pass fail, but not stop.
/// @param pages An empty map. For the `after` of each page, it gets the `etag`, the `next`, and the
/// `rows` as the text of a JSON array.
/// @param known Such a map from an earlier run.
/// @return An exit code, after printing the reason.
int sync_list_fetch_pages(json_t *pages, struct sync *sync, struct remote *remote,
                          const json_t *known);
/// Adds a document's row to `rows`, if it has one.
int sync_list_fetch_row(struct sync *sync, struct remote *remote, const char *name);

#endif
