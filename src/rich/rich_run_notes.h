// SPDX-License-Identifier: MIT
// Reads the notes of one run, however many others there are.
// May include: weft/.
#ifndef WEFT_RICH_RUN_NOTES_H
#define WEFT_RICH_RUN_NOTES_H

#include <weft/rich.h>

/// Like weft_rich_notes(), for `length` consecutive ids. It ends at the first id that is no note.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(log notes) for each.
WEFT_MUST_USE enum weft_status
rich_run_notes_visit(const struct weft_doc *doc, struct weft_id first, uint64_t length,
                     bool (*visit)(void *context, const struct weft_rich_note *note),
                     void *context);

#endif
