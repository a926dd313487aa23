// SPDX-License-Identifier: MIT
// Asks the Markdown parser which addresses of a text its readers get as an image or a link. Those
// in code, in comments and in unused definitions are only text.
// May include: base/, programs/sync/, jansson.
#ifndef WEFT_PROGRAMS_SYNC_SHOWN_H
#define WEFT_PROGRAMS_SYNC_SHOWN_H

#include "programs/sync/sync_address.h"

/// Finds those addresses.
/// @param path Of the file, whose ending says which syntax it has; "" for a rich document.
/// @return Owned by the caller, and only for sync_shown_has().
json_t *sync_shown_find(const json_t *text, const char *path);
/// Returns whether the current address of a reader of the same text is one of them.
bool sync_shown_has(const json_t *shown, const struct sync_address_reader *reader);

#endif
