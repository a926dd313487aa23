// SPDX-License-Identifier: MIT
// Attachments: a *file* that belongs to a document, such as an image. It is stored as a document of
// its own, so it is replicated, backed up and checked like any other
// (docs/decisions/storage.md#files).
//
//   name    the document's name, U+0001, and the BLAKE2b-256 of the bytes in hex (store_record.h)
//   text    the bytes in base64, and a line break. A text without it has not fully arrived.
//   epoch   the counter of the document's epoch when the file was added, 8 zero bytes, and
//           how often the file has been deleted since, big-endian
//
// The text is initial content, so all nodes create the same operations for the same file. Nothing
// here depends on struct node. May include: base/, codec/, weft/.
#ifndef WEFT_NODE_ATTACHMENT_H
#define WEFT_NODE_ATTACHMENT_H

#include <weft/doc.h>

#include "base/bytes.h"

/// The detail of a response about a deleted file. weft copy relies on it.
#define FILE_DELETED "this file was deleted"

/// Returns how often a file has been deleted since the epoch of its document began.
/// @param epoch The file's own.
uint64_t attachment_deletions(const struct weft_epoch *epoch);
/// Returns the epoch that deletes a file: its current `epoch`, with one more deletion counted.
struct weft_epoch attachment_deleting_epoch(const struct weft_epoch *epoch);

/// Returns the length of the text that stores a file of `size` bytes: base64 and a line break.
uint64_t attachment_text_length(size_t size);
/// Returns whether a file has fully arrived. `doc` is the document that stores it.
bool attachment_is_complete(const struct weft_doc *doc);
/// Returns whether `hash` is the hash of `bytes`, in lower-case hex. Cost: about 1 ms per MB.
bool attachment_has_hash(struct span bytes, struct span hash);

/// Returns whether a file's hash, in hex, occurs within one run of a document's history, even a
/// deleted one. Cost: O(its history).
bool attachment_is_mentioned(const struct weft_doc *doc, struct span hash);

/// Adds the next FILE_SLICE_BYTES of a file to its document, which must be incomplete.
/// @param bytes The whole file.
/// @param scratch Overwritten.
/// @return As weft_doc_append_initial(); WEFT_CONFLICT if the document has something else.
WEFT_MUST_USE enum weft_status attachment_append_slice(struct weft_doc *doc, struct span bytes,
                                                       struct weft_buffer *scratch);
/// Decodes the base64 text that stores a file, and appends the bytes to `out`.
/// @return WEFT_OK, WEFT_BEHIND (the text is incomplete), WEFT_MALFORMED or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status attachment_decode(struct weft_buffer *out, struct span text);

/// Returns the media type of a file by its first bytes: that of PNG, JPEG, GIF or WebP, or else
/// application/octet-stream. The string is static.
const char *attachment_media_type(struct span bytes);

#endif
