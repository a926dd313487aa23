// SPDX-License-Identifier: MIT
// An edit that starts from an earlier base version, and so takes time for the document's whole
// history.
//
//   edit_from_version_begin() --> the request edits and checks --> edit_from_version_complete()
//
// Both calls use nothing of the node. For a short history, the node makes them with the room's
// document. For a long one, the worker makes them with its copy, and the node applies the resulting
// delta like an edit from another node (docs/decisions/node.md#old-versions).
// May include: base/, node/memory_refusal.h, rich/merge/merge_check.h, weft/.
#ifndef WEFT_NODE_EDIT_FROM_VERSION_H
#define WEFT_NODE_EDIT_FROM_VERSION_H

#include <weft/doc.h>

#include "base/bytes.h"
#include "node/memory_refusal.h"
#include "rich/merge/merge_check.h"

enum edit_from_version_kind {
    EDIT_FROM_VERSION_APPLY,   // edits of the version are merged like typed keys
    EDIT_FROM_VERSION_MERGE,   // the same, and the result is corrected (rich/merge/merge_doc.h)
    EDIT_FROM_VERSION_RESTORE, // the document gets the content of the version
};

/// What kind of edit to make, and under which agent ids.
struct edit_from_version_options {
    enum edit_from_version_kind kind;
    uint64_t agent;
    uint64_t corrector; // EDIT_FROM_VERSION_MERGE: the agent of the corrections
    bool is_contested;  // EDIT_FROM_VERSION_MERGE: as in struct merge_doc_versions
};

/// An edit of an earlier version, from edit_from_version_create() to its result.
struct edit_from_version {
    struct edit_from_version_options options;
    struct weft_buffer version;
    uint64_t agent_seq;        // the agent's next seq in the document when the edit was created
    uint64_t corrector_seq;    // the same
    enum weft_status status;   // after an error, the remaining steps do nothing
    enum memory_refusal cause; // of the error, if the memory budget has refused the edit
    const char *problem;       // a static sentence about the error, or NULL

    // Set by edit_from_version_begin().
    struct weft_doc *past; // the document at the version, to be edited; NULL for a restore
    uint64_t text_bytes;   // at the version
    bool has_many_lines;   // more than a rich document may have
    uint64_t first;        // the agent's next seq there
    // For the check of a merge: the version and the document, if others have changed rich text.
    bool has_markdown;
    struct weft_buffer base_markdown, remote_markdown;

    // Set by edit_from_version_complete().
    bool is_complete;
    uint64_t end;                  // the agent's next seq after its edits of `past`
    struct merge_report conflicts; // a retry has none
    struct weft_buffer delta;      // from edit_from_version_complete_copy()
};

/// Creates an edit of `doc` at an earlier version. It reads only its agents' next seqs from `doc`;
/// edit_from_version_begin() does the work.
/// @param version Copied.
/// @return Owned by the caller; if memory runs out, NULL or an edit with that `status`.
struct edit_from_version *edit_from_version_create(const struct weft_allocator *allocator,
                                                   const struct weft_doc *doc, struct span version,
                                                   struct edit_from_version_options options);
/// Frees an edit, with its `past` and `delta`. NULL is allowed.
void edit_from_version_destroy(struct edit_from_version *edit);

/// Checks out the edit's version of `doc` into `past`, for the caller to edit, and sets `first`.
/// Stores that version's UTF-8 size in `text_bytes`, and sets `has_many_lines`;
/// EDIT_FROM_VERSION_RESTORE sets only these two. Sets `status` as weft_doc_checkout() does, and
/// does nothing after an earlier error. Cost: O(history).
void edit_from_version_begin(struct edit_from_version *edit, const struct weft_doc *doc);
/// Merges the changes of `past` into `doc`, or restores the version. A retry of changes that `doc`
/// has already adds nothing, nor does an edit that failed earlier. Frees `past` and sets `status`.
/// After an error, `doc` may have a part of the edit. The status WEFT_CONFLICT means that the agent
/// has made another edit of that version.
void edit_from_version_complete(struct edit_from_version *edit, struct weft_doc *doc);
/// Like edit_from_version_complete(), on the worker's copy of the document. Also writes the new
/// operations to `delta`, for edit_from_version_apply().
void edit_from_version_complete_copy(struct edit_from_version *edit, struct weft_doc *copy);

/// Returns whether the edit's two agents have made no operations in `doc` since
/// edit_from_version_create(), so that the ids of its new operations are still unused.
bool edit_from_version_fits(const struct edit_from_version *edit, const struct weft_doc *doc);
/// Applies the `delta` of edit_from_version_complete_copy() to a document for which
/// edit_from_version_fits(), and sets `status`. Does nothing after an earlier error.
void edit_from_version_apply(struct edit_from_version *edit, struct weft_doc *doc);

#endif
