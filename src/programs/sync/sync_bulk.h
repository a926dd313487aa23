// SPDX-License-Identifier: MIT
// Downloads many new documents together, as a folder's first run does. Their texts come with the
// pages of the list, and each page's files share their flushes. It takes only plain documents
// without images. All others, and any that it fails to write, are left to sync_file().
// May include: programs/cli/, programs/sync/.
#ifndef WEFT_PROGRAMS_SYNC_BULK_H
#define WEFT_PROGRAMS_SYNC_BULK_H

#include "programs/sync/sync.h"

/// Does nothing unless a good part of the folder's documents are such new ones. The pairs that it
/// has synced get the result SYNC_EQUAL and their entries, and move to the end of the array.
/// @return How many pairs are left.
size_t sync_bulk_download(struct sync *sync, struct remote *remote, struct sync_pair *pairs,
                          size_t count);

#endif
