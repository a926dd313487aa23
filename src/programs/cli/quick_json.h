// SPDX-License-Identifier: MIT
// Reads and writes jansson's values several times as fast as jansson, which handles one character
// at a time. A list has a row for each document, and a folder a record for each file.
// May include: base/, jansson.
#ifndef WEFT_PROGRAMS_CLI_QUICK_JSON_H
#define WEFT_PROGRAMS_CLI_QUICK_JSON_H

#include <jansson.h>

#include "base/bytes.h"

/// Parses a value that is trimmed, and that has passed json_scan_is_valid().
/// @return Owned by the caller.
json_t *quick_json_read(struct span json);
/// Parses any bytes.
/// @return Owned by the caller; NULL unless they are JSON in UTF-8.
json_t *quick_json_parse(struct span bytes);
/// Appends a value. Its strings must be UTF-8.
void quick_json_write(struct weft_buffer *out, const json_t *value);

#endif
