// SPDX-License-Identifier: MIT
// Finds earlier versions of a document: by time, by label, or from a part of their vector.
// May include: base/, codec/, weft/.
#ifndef WEFT_DOC_VERSION_LOOKUP_H
#define WEFT_DOC_VERSION_LOOKUP_H

#include <weft/doc.h>

#include "codec/arrival_times.h"
#include "codec/version_vector.h"

/// Appends the version that the document had at the end of a second, as far as `times` has the
/// arrival of its operations.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(runs + agents + steps of `times`).
WEFT_MUST_USE enum weft_status version_lookup_at(struct weft_buffer *out,
                                                 const struct weft_doc *doc,
                                                 const struct times *times, uint64_t second);

/// Appends the version with a label.
/// @return WEFT_OK, WEFT_NOT_FOUND (no such label), or as weft_doc_label_version().
WEFT_MUST_USE enum weft_status version_lookup_label(struct weft_buffer *out,
                                                    const struct weft_doc *doc, struct span name);

/// Checks that the document has all operations of a version.
/// @return WEFT_OK, WEFT_MALFORMED or WEFT_BEHIND. Cost: O(agents).
WEFT_MUST_USE enum weft_status version_lookup_check_covered(const struct weft_doc *doc,
                                                            struct span version);

/// Appends the version that covers all operations in a table of times.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status version_lookup_timed(struct weft_buffer *out,
                                                    const struct times *times);

/// Appends the entries of a version whose last operations arrived most recently.
/// @param count_max At least 1.
/// @param doc Has the version, and gives the order of arrival. NULL: `times` gives it.
/// @return WEFT_OK, WEFT_MALFORMED or WEFT_NO_MEMORY. Cost: O(agents).
WEFT_MUST_USE enum weft_status version_lookup_latest(struct weft_buffer *out, struct span version,
                                                     size_t count_max, const struct weft_doc *doc,
                                                     const struct times *times);

/// Guesses the version of which version_lookup_latest() has returned a part, at any replica. It
/// takes the other agents' operations in the order of their arrival here. The guess is right unless
/// one outside the version arrived before one inside it.
/// @param latest Untrusted.
/// @param atoms In the whole version.
/// @return WEFT_OK, WEFT_MALFORMED, WEFT_BEHIND (the document lacks operations) or WEFT_NO_MEMORY.
/// Cost: O(agents + runs since the version).
WEFT_MUST_USE enum weft_status version_lookup_complete(struct weft_buffer *out,
                                                       const struct weft_doc *doc,
                                                       struct span latest, uint64_t atoms);

/// Appends the steps that undo what an author has written since a version, oldest first, as an
/// array of struct weft_undo_step.
/// @param author As weft_author_format() writes it; "Ada" also matches "Ada, through notes-app".
/// @return WEFT_OK, WEFT_MALFORMED or WEFT_NO_MEMORY. Cost: O(runs log agents).
WEFT_MUST_USE enum weft_status version_lookup_steps(struct weft_buffer *out,
                                                    const struct weft_doc *doc, struct span author,
                                                    struct span since);

/// Returns an agent's entry in a sorted array, or NULL.
struct version_entry *version_lookup_entry(struct version_entry *entries, size_t count,
                                           uint64_t agent);

#endif
