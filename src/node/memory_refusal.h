// SPDX-License-Identifier: MIT
// Why the memory budget refuses work. A problem in HTTP names it as its `cause`, so that programs
// need not read the `detail`. May include: nothing.
#ifndef WEFT_NODE_MEMORY_REFUSAL_H
#define WEFT_NODE_MEMORY_REFUSAL_H

enum memory_refusal {
    MEMORY_ADMITTED,
    MEMORY_REFUSED_SHORT,     // for now, the process uses too much
    MEMORY_REFUSED_LAG,       // the edit fits once the members have earlier ones
    MEMORY_REFUSED_DOCUMENTS, // all loaded documents use too much, and this is a large one
    MEMORY_REFUSED_SHARE,     // the document would exceed its share
};

/// Returns the stable name of a refusal; NULL for MEMORY_ADMITTED.
static inline const char *memory_refusal_name(enum memory_refusal refusal)
{
    static const char *const names[] = {
        [MEMORY_REFUSED_SHORT] = "memory_short",
        [MEMORY_REFUSED_LAG] = "member_lags",
        [MEMORY_REFUSED_DOCUMENTS] = "documents_memory",
        [MEMORY_REFUSED_SHARE] = "document_share",
    };
    return names[refusal];
}

// Commands of 1.5.0 recognise the first text, and the words of the second, which are part of each
// text for MEMORY_REFUSED_SHARE.
#define MEMORY_SHORT_TEXT "this node is short of memory; try again, or give it more memory"
#define MEMORY_SHARE_WORDS "more memory than"

#endif
