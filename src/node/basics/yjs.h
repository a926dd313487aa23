// SPDX-License-Identifier: MIT
// A document whose name ends in .yjs is a log of Yjs updates, and has no history
// . The last four bytes of its epoch are its lineage. Renewing keeps
// them, and deleting draws new ones. So anybody can tell from two epochs whether the later one
// continues the earlier one, however many lie between. May include: base/, weft/.
#ifndef WEFT_NODE_YJS_H
#define WEFT_NODE_YJS_H

#include <weft/doc.h>

#include "base/spans.h"

#define YJS_NO_HISTORY "a .yjs document has no history, so it can't be restored"
#define YJS_NO_NOTES "a .yjs document takes no comments, and no data but title and trashed"
#define YJS_LINEAGE_AT 12U // in the random bytes of an epoch, after those of an erasure
#define YJS_LINEAGE_BYTES 4U

static inline bool yjs_is_log(struct span name)
{
    return name.size >= 4 && span_is((struct span){name.data + name.size - 4, 4}, ".yjs");
}

static inline bool yjs_same_lineage(const struct weft_epoch *a, const struct weft_epoch *b)
{
    return memcmp(a->random + YJS_LINEAGE_AT, b->random + YJS_LINEAGE_AT, YJS_LINEAGE_BYTES) == 0;
}

/// Marks `next` as a continuation of `before`, if the document is a log.
static inline void yjs_continue(struct weft_epoch *next, struct span name,
                                const struct weft_epoch *before)
{
    if (yjs_is_log(name))
        memcpy(next->random + YJS_LINEAGE_AT, before->random + YJS_LINEAGE_AT, YJS_LINEAGE_BYTES);
}

#endif
