// SPDX-License-Identifier: MIT
// Reads and writes jansson's values several times as fast as jansson, which handles one character
// at a time. A folder has a row and a record for each file. May include: base/, jansson.
#ifndef WEFT_PROGRAMS_SYNC_JSON_H
#define WEFT_PROGRAMS_SYNC_JSON_H

#include <jansson.h>

#include "base/bytes.h"

/// Parses a value that is trimmed, and that has passed json_scan_is_valid().
/// @return Owned by the caller.
json_t *sync_json_read(struct span json);
/// Appends a value. Its strings must be UTF-8.
void sync_json_write(struct weft_buffer *out, const json_t *value);

#endif
