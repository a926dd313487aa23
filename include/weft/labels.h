// SPDX-License-Identifier: MIT
// Names for a document's versions (labels) and for its agents (authors).
//
// Labels and authors are operations like edits: deltas, snapshots and the digest include them, but
// they do not change the text. Nothing here proves who somebody is: whoever may edit can use any
// name. docs/reference/delta-format.md defines the payloads; replicas ignore malformed ones.
#ifndef WEFT_LABELS_H
#define WEFT_LABELS_H

#include <weft/doc.h>

#ifdef __cplusplus
extern "C" {
#endif

/// The greatest size of a label's or an author's name.
#define WEFT_NAME_BYTES_MAX 64

/// Checks a name: 1 to 64 bytes of UTF-8 without control characters (below U+0020, and U+007F to
/// U+009F) and without line and paragraph separators.
WEFT_API bool weft_name_is_valid(const uint8_t *name, size_t size);

// ----------------------------------------------------------------------------------------- labels

/// A version with a name. All pointers are borrowed until the next change of the document.
struct weft_label {
    const uint8_t *name;
    size_t name_size;
    const uint8_t *version; // a version vector (weft/version.h)
    size_t version_size;
    uint64_t wall_ms;  // when it was named, by that agent's clock: ms since 1970
    struct weft_id id; // of the operation; id.agent named the version
    uint64_t lamport;  // of the operation
};

/// Names a version. If the name exists already, it moves to this version.
/// @param version Untrusted. Size 0 removes the label; the empty version is the single byte 00.
/// @return WEFT_OK, or with the document unchanged: WEFT_INVALID (not a valid name, or no agent
/// set), WEFT_MALFORMED, WEFT_BEHIND (the document lacks operations of the version), WEFT_LIMIT
/// (the version exceeds 16 KiB, which is enough for about 1,700 agents) or WEFT_NO_MEMORY.
WEFT_API WEFT_MUST_USE enum weft_status weft_doc_set_label(struct weft_doc *doc,
                                                           const uint8_t *name, size_t name_size,
                                                           const uint8_t *version,
                                                           size_t version_size, uint64_t wall_ms);

/// Visits all labels in the order in which they were set, until `visit` returns false. If a name
/// was set twice at the same time, the operation with the greater (Lamport time, agent) wins.
/// `visit` must not change the document.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(r + l log l) for r runs and l labels.
WEFT_API WEFT_MUST_USE enum weft_status
weft_doc_visit_labels(const struct weft_doc *doc,
                      bool (*visit)(void *context, const struct weft_label *label), void *context);

// ---------------------------------------------------------------------------------------- authors

/// An agent's name. Borrowed until the next change.
struct weft_author {
    uint64_t agent;
    const uint8_t *name;
    size_t name_size;
    bool own; // set by the agent itself
};

/// Names an agent. Do this once, with the agent's first edit: the first name wins, but a name that
/// the agent gave itself takes precedence over one that others gave it.
/// @return WEFT_OK, or with the document unchanged: WEFT_INVALID (not a valid name, agent 0, or no
/// agent set), WEFT_LIMIT or WEFT_NO_MEMORY.
WEFT_API WEFT_MUST_USE enum weft_status weft_doc_set_author(struct weft_doc *doc, uint64_t agent,
                                                            const uint8_t *name, size_t name_size);

/// Visits all agents that have a name in ascending order, until `visit` returns false. `visit` must
/// not change the document.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: as weft_doc_visit_labels().
WEFT_API WEFT_MUST_USE enum weft_status
weft_doc_visit_authors(const struct weft_doc *doc,
                       bool (*visit)(void *context, const struct weft_author *author),
                       void *context);

#ifdef __cplusplus
}
#endif

#endif
