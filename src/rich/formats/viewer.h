// SPDX-License-Identifier: MIT
// What somebody who may only view a document gets besides its text. They get no history, so they
// get nothing that outlives the words which showed it:
//
//   "image/ADDRESS"   the hash of a synced image    while the text shows that image
//   "fileTitle"       the name of an imported file  while it is the title
//   "folder"          its path                      if their right covers other documents too
//   "weft/path"       where its file is             the same
//   a file                                          while the text, or data that they get, names it
//
// May include: base/, weft/.
#ifndef WEFT_RICH_FORMATS_VIEWER_H
#define WEFT_RICH_FORMATS_VIEWER_H

#include <weft/doc.h>

#include "base/bytes.h"

/// Returns whether a key of a document's data may be withheld from viewers.
bool viewer_may_lack_key(struct span key);
/// Removes what viewers do not get from a document's data.
/// @param data A JSON object without spaces around it, inside `json`.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(data), and O(text + notes) for each synced image.
WEFT_MUST_USE enum weft_status viewer_filter_data(struct weft_buffer *json, struct span data,
                                                  const struct weft_doc *doc, bool hides_folder);
/// Checks that a document shows a file now. A suggested one does not count.
/// @return WEFT_OK, WEFT_NOT_FOUND or WEFT_NO_MEMORY. Cost: O(text + notes).
WEFT_MUST_USE enum weft_status viewer_check_file(const struct weft_doc *doc, struct span hash,
                                                 const struct weft_allocator *allocator);

#endif
