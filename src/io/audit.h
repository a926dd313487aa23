// SPDX-License-Identifier: MIT
// The audit log: who did what. Each event is one JSON object on a line, written before the answer
// is sent.
//
//   {"time":"2026-12-20T15:00:05.120Z","node":"n1","event":"document_deleted",
//    "who":{"sub":"17","name":"Ada","issuer":"notes-app","id":"..."},"from":"10.0.0.7",
//    "document":"notes/7","epoch":"0000...","result":"done"}
//
// Texts and credentials never appear in it. If a line cannot be written, the node continues and
// counts it. A disk that hangs delays the node once, for a fifth of a second. Only the loop's
// thread may call this. May include: node/node.h, node/basics/json.h, POSIX.
#ifndef WEFT_IO_AUDIT_H
#define WEFT_IO_AUDIT_H

#include <stddef.h>
#include <stdint.h>

#include <weft/status.h>

#include "node/node.h"

struct audit;

/// Opens the log.
/// @param path Borrowed: a file to append to, or "stderr".
/// @param error Receives one line about a failure.
/// @return WEFT_OK, WEFT_STORAGE or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status audit_open(struct audit **audit_out, const char *path, char *error,
                                          size_t error_size);
/// Closes the log. NULL is allowed.
void audit_close(struct audit *audit);
/// Opens the file again after it was moved.
/// @return false if that fails; the old file stays in use.
bool audit_reopen(struct audit *audit);

/// Writes a line.
/// @param node This node's name.
/// @param from The client's address; "": unknown.
/// @return whether it was written.
bool audit_write(struct audit *audit, const char *node, const char *from,
                 const struct audit_event *event);
/// Returns how many lines could not be written. NULL is allowed.
uint64_t audit_lost(struct audit *audit);

#endif
