// SPDX-License-Identifier: MIT
// Ids and versions as text: AGENT:SEQ for an operation, AGENT:NEXT,AGENT:NEXT for a version, with
// agents in hexadecimal. Commands accept exactly what they print. May include: weft/.
#ifndef WEFT_PROGRAMS_CLI_IDS_H
#define WEFT_PROGRAMS_CLI_IDS_H

#include <weft/doc.h>

#define ID_BYTES 48 // a formatted id and its NUL

/// Writes AGENT:SEQ, or "root".
void id_format(char *text_out, struct weft_id id);

/// Reads AGENT:SEQ.
/// @return whether `text` has this form.
bool id_parse(struct weft_id *id_out, const char *text);

/// Appends a version vector. The entries may be in any order, separated by commas or spaces. No
/// entries mean the empty version.
/// @return WEFT_OK, WEFT_MALFORMED or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status version_parse(struct weft_buffer *version_out, const char *text);

#endif
