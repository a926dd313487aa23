// SPDX-License-Identifier: MIT
// Undoes many steps at once, whoever made them. Unlike weft/undo.h, it keeps nothing for redoing.
// May include: weft/.
#ifndef WEFT_DOC_UNDO_STEPS_H
#define WEFT_DOC_UNDO_STEPS_H

#include <weft/undo.h>

// For both functions, `steps` is an array of struct weft_undo_step, oldest first, and the document
// must have their operations. version_lookup_steps() writes such an array.

/// About how much an undo writes.
struct undo_steps_extent {
    uint64_t runs;
    uint64_t bytes; // of text: each undelete carries the text that it brings back
};

/// Measures what undoing the steps would write. Cost: O(their runs + the budget below) at most.
/// @return false if it is more than all text that the document has ever had, and 16 MiB. That takes
/// text that was deleted many times over.
bool undo_steps_measure(struct undo_steps_extent *extent_out, const struct weft_doc *doc,
                        const struct weft_buffer *steps);

/// Undoes the steps, newest first, with edits of `agent`, which becomes the document's agent.
/// @return WEFT_OK; or, with some steps undone: WEFT_INVALID (the agent), WEFT_LIMIT or
/// WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status undo_steps_apply(struct weft_doc *doc, uint64_t agent,
                                                const struct weft_buffer *steps);

#endif
