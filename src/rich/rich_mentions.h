// SPDX-License-Identifier: MIT
// Finds the mentions in a text. May include: base, weft/.
#ifndef WEFT_RICH_MENTIONS_H
#define WEFT_RICH_MENTIONS_H

#include <weft/rich.h>

/// Visits the embeds of the type "mention" in the order of the text, until `visit` returns false.
/// The values are borrowed during the call, and any writer can put anything there.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(text + notes).
WEFT_MUST_USE enum weft_status
rich_mentions_visit(const struct weft_doc *doc,
                    bool (*visit)(void *context, struct weft_rich_values values), void *context);

#endif
