// SPDX-License-Identifier: MIT
// A fingerprint is a content hash of a document's history. Two documents with the same one have
// nothing to copy to each other. Unlike a digest, it includes the files, and ignores receipts, the
// name and the epoch (docs/decisions/recovery.md#fingerprints).
// May include: base/, weft/.
#ifndef WEFT_NODE_FINGERPRINT_H
#define WEFT_NODE_FINGERPRINT_H

#include <weft/doc.h>

#include "base/bytes.h"

/// Hashes a document's edits, without receipts, name or epoch. Add its attachments with
/// fingerprint_add_file(). Cost: at most as applying its history.
/// @param allocator For temporary memory; NULL: the C library's.
/// @return As weft_doc_carry_over().
WEFT_MUST_USE enum weft_status fingerprint_compute(struct weft_digest *fingerprint_out,
                                                   struct weft_doc *doc,
                                                   const struct weft_allocator *allocator);
/// Mixes an attachment into a fingerprint. Add them in the order of their hashes.
/// @param hash Its hex digits.
/// @param length Of its stored text, which is shorter while the file is incomplete.
void fingerprint_add_file(struct weft_digest *fingerprint, struct span hash, uint64_t length);

#endif
