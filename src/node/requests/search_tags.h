// SPDX-License-Identifier: MIT
// The tags of a document in the search index (node/ports.h). A tag is its kind and a value, and
// has a detail:
//
//   kind           value                                   detail
//   TAG_FOLDER     its folder, and each one around that
//   TAG_COLLEAGUE  the id of a verified author             their name
//   TAG_CONCERN    the id of a person who is mentioned,    thread \n author \n beginning of the
//                  or whose comment has a reply            comment; empty for a mention in the text
//
// Private to node/. May include: base/, weft/.
#ifndef WEFT_NODE_SEARCH_TAGS_H
#define WEFT_NODE_SEARCH_TAGS_H

#include <weft/doc.h>

#include "base/bytes.h"

#define TAG_FOLDER "f"
#define TAG_COLLEAGUE "c"
#define TAG_CONCERN "p"

/// Appends a document's tags to a list for span_next(), each followed by its detail. Of equal tags,
/// the last one counts. Tags that cannot be read, or are beyond SEARCH_TAGS_MAX, are left out.
/// @param text The document's text, which shows whether it has embeds.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(authors + comments), and O(text) if it has embeds.
WEFT_MUST_USE enum weft_status search_tags_of(struct weft_buffer *out, const struct weft_doc *doc,
                                              struct span folder, struct span text);

#endif
