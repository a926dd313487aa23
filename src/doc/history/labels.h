// SPDX-License-Identifier: MIT
// What it costs to read the version of a label (weft/labels.h). May include: weft/.
#ifndef WEFT_DOC_HISTORY_LABELS_H
#define WEFT_DOC_HISTORY_LABELS_H

#include <weft/labels.h>

/// Returns whether a label's own operation has all of its version. Cost: O(log n).
bool labels_is_whole(const struct weft_doc *doc, struct weft_id label);
/// Returns how many bytes of other operations weft_doc_label_version() reads for a label.
uint64_t labels_linked_bytes(const struct weft_doc *doc, struct weft_id label);

#endif
