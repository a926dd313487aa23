// SPDX-License-Identifier: MIT
// The index of who wrote what. It is built from the log when somebody first asks, and reads only
// the new rows after that. May include: base, crdt, doc/doc_impl.h, weft/labels.h.
#ifndef WEFT_DOC_AUTHORS_H
#define WEFT_DOC_AUTHORS_H

#include <weft/labels.h>

#include "doc/doc_impl.h"

/// What is on record about the person behind one atom. Spans are borrowed until the next change.
struct authors_identity {
    struct span author; // the id of the person who wrote it; empty: unknown
    struct span sender; // the id of the person from whom a node got it; empty: there is no receipt
    struct span claim;  // the name that its agent was given; may be empty
    struct span name;   // the name in the receipt of its agent; may be empty
};

/// Brings the index of a document up to date.
/// @param index_out Owned by the document; valid as long as that is.
/// @return WEFT_OK or WEFT_NO_MEMORY.
enum weft_status authors_open(struct authors_index **index_out, const struct weft_doc *doc);

struct authors_identity authors_identify(const struct authors_index *index, struct weft_id atom);

/// Returns whether the id of a person stands for somebody who has no credential.
bool authors_is_anonymous(struct span person);

/// Atoms of an agent that another document has as the first atoms of `agent`.
struct authors_part {
    uint64_t agent; // 0: it does not have them
    uint64_t first; // their first seq in the original; UINT64_MAX if there are none
    uint64_t count;
};

/// Writes the receipts that a rebuilt document needs, so that its atoms have the same owners and
/// senders as in the original.
/// @param find_heir Returns what became of an agent's atoms from its cut on.
/// @return WEFT_OK, WEFT_LIMIT or WEFT_NO_MEMORY.
enum weft_status authors_carry(struct weft_doc *to, const struct weft_doc *from, uint64_t recorder,
                               struct authors_part (*find_heir)(void *context, uint64_t agent),
                               void *context);

#endif
