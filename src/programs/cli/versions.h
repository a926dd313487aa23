// SPDX-License-Identifier: MIT
// Versions of a document as text, and which version a text means in a certain document.
//
//   AGENT:NEXT,AGENT:NEXT        as printed by weft dump, weft log --versions and weft cat
//   0104f43f90012f02e401         the version vector in hex, as in the HTTP API
//   ...@EPOCH                    either of them, from another epoch than the first (48 hex digits)
//   LABEL                        the name of a version (weft label)
//   2026-11-25T10:00:00Z         everything that a node of the cluster had by then
//
// Commands accept exactly what they print. A version is refused if it is from another epoch than
// the document, has operations that the document lacks, or contains edits without those that they
// depend on. May include: base/, codec/, weft/, jansson.
#ifndef WEFT_PROGRAMS_CLI_VERSIONS_H
#define WEFT_PROGRAMS_CLI_VERSIONS_H

#include <jansson.h>

#include <weft/doc.h>

#include "base/bytes.h"
#include "base/datetime.h"
#include "codec/arrival_times.h"

#define VERSION_HELP                                                                               \
    "VERSION is a label, a time such as 2026-11-25T10:00Z, or a version as printed by weft log "   \
    "--versions, weft dump or GET /v1/docs/DOC/digest. An X-Weft-Version does not work here."

/// Appends the version vector for a text.
/// @param times When the operations arrived.
/// @param option As the user knows it, for messages.
/// @param text NULL: the current version.
/// @param end How to interpret a day or a minute.
/// @return EXIT_OK, or another code after printing the reason.
int version_read(struct weft_buffer *out, const struct weft_doc *doc, const struct times *times,
                 const char *name, const char *option, const char *text, enum time_end end);

/// Refuses a version that contains no edit of the document. Usually this is a time in the wrong
/// time zone.
/// @param text As for version_read(), which created the vector.
int version_check_begun(const struct weft_doc *doc, const struct weft_buffer *vector,
                        const char *name, const char *option, const char *text);

/// Copies a document as it was at a version, unless that is the current one.
/// @param past_out Owned by the caller; NULL if the document itself is at that version.
/// @return As weft_doc_checkout().
WEFT_MUST_USE enum weft_status version_checkout(struct weft_doc **past_out,
                                                const struct weft_doc *doc,
                                                const struct weft_buffer *vector);

/// Returns whether version_read() needs the times of arrival for a text, which may be NULL.
bool version_is_time(const char *text);

/// Returns whether a text looks like a version and not like a label, whatever the document.
bool version_is_spelled(const char *text);

/// Appends AGENT:NEXT,AGENT:NEXT@EPOCH.
/// @param vector Valid.
WEFT_MUST_USE enum weft_status version_format(struct weft_buffer *out,
                                              const struct weft_epoch *epoch, struct span vector);
/// Appends '@' and 48 hex digits, or nothing for the first epoch.
WEFT_MUST_USE enum weft_status version_format_epoch(struct weft_buffer *out,
                                                    const struct weft_epoch *epoch);
/// Returns a valid vector as {"AGENT": NEXT, ...}, or NULL if memory runs out.
json_t *version_json(struct span vector);
/// Returns what version_format() appends, or NULL if memory runs out.
json_t *version_words(const struct weft_doc *doc, struct span vector);

#endif
