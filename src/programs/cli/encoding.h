// SPDX-License-Identifier: MIT
// Reads and writes files in UTF-16, as Windows saves them. Only a byte order mark tells the
// encoding; nothing is guessed. glibc's iconv() would need modules that a small image lacks.
// May include: base/, utf8proc.
#ifndef WEFT_PROGRAMS_CLI_ENCODING_H
#define WEFT_PROGRAMS_CLI_ENCODING_H

#include "base/bytes.h"

#define ENCODING_HELP                                                                              \
    "save it as UTF-8, or convert it with \"iconv -f ENCODING -t UTF-8\", where ENCODING may be "  \
    "WINDOWS-1252 (for Latin-1) or UTF-16LE"

enum encoding { ENCODING_UTF8, ENCODING_UTF16_LE, ENCODING_UTF16_BE };

/// Returns the encoding that a file's byte order mark names; without one, UTF-8.
enum encoding encoding_of(struct span file);
/// Appends the text of a file in UTF-16 as UTF-8, without its mark.
/// @return false if it is malformed.
bool encoding_decode(struct weft_buffer *out, struct span file);
/// Appends a mark, and then a text in UTF-16.
/// @param text Valid UTF-8.
void encoding_encode(struct weft_buffer *out, struct span text, enum encoding encoding);
/// Returns whether bytes have the NULs of UTF-16 without a mark. They may be valid UTF-8 too, but
/// would be garbled. PowerShell's ">>" appends such lines even to a file in UTF-8.
bool encoding_is_unmarked(struct span file);

#endif
