// SPDX-License-Identifier: MIT
// Merges a whole text into a document that others have edited since it was read, in two steps
// (docs/decisions/merging.md#two-steps):
//
//   1. The sender edits a copy of the base. These operations depend only on the base and the text.
//   2. They are applied to the document. Another agent then corrects the text to what
//      rich/merge/merge.h makes of the three versions. Usually there is nothing to correct.
//
// May include: base, rich/merge/merge_check.h, weft/.
#ifndef WEFT_RICH_MERGE_DOC_H
#define WEFT_RICH_MERGE_DOC_H

#include <weft/doc.h>

#include "base/bytes.h"
#include "rich/merge/merge_check.h"

/// Step 1 for plain text: like weft_doc_replace_text(), but a word is kept or replaced as a whole.
/// In a rich document, the new words get the blocks and marks of the old.
/// @return As weft_doc_insert(). After an error, a rich document may have some of the edits.
WEFT_MUST_USE enum weft_status merge_doc_replace_text(struct weft_doc *doc, struct span text);
/// Like weft_doc_replace_text(), for the plain text of a rich document, whose blocks it keeps
/// apart. It changes as little as possible, so it is for texts without a base.
/// @return As merge_doc_replace_text().
WEFT_MUST_USE enum weft_status merge_doc_correct_rich(struct weft_doc *doc, struct span text);

/// Finds the edits of merge_doc_replace_text() for rich text. Whole lines that are added or removed
/// are edits of their own, which begin with their "\n".
/// @param out Gets struct diff_box each, in the order of the text.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status merge_doc_diff_rich(struct weft_buffer *out, struct span old_text,
                                                   struct span new_text);

/// Stands in `old_text` for a "\n" that the sender has not seen. It is no byte of UTF-8.
enum { MERGE_DOC_HIDDEN_BREAK = 0xff };

/// Like merge_doc_apply(), but new words get the blocks and marks of the old. An edit behind a
/// MERGE_DOC_HIDDEN_BREAK leaves that break alone. The edits before a failure are not taken back.
WEFT_MUST_USE enum weft_status merge_doc_apply_rich(struct weft_doc *doc, struct span old_text,
                                                    struct span new_text,
                                                    const struct weft_buffer *edits);

/// Makes edits of the document's text without regard to notes, all or none.
/// @param edits struct diff_box each, from `old_text` to `new_text`, in the order of the text.
/// @return As weft_doc_insert().
WEFT_MUST_USE enum weft_status merge_doc_apply(struct weft_doc *doc, struct span old_text,
                                               struct span new_text,
                                               const struct weft_buffer *edits);

/// The Markdown of a rich document, in which merge_check() also sees marks, ticks and addresses.
struct merge_doc_markdown {
    struct span base, remote; // borrowed; these versions are gone when step 2 begins
    /// Writes a document into an empty buffer. Returns false if it cannot.
    bool (*write)(struct weft_buffer *out, const struct weft_doc *doc);
};

/// Version vectors, borrowed. The document consists of the operations of `local` and `remote`.
struct merge_doc_versions {
    struct span base;
    struct span local;  // the base and the sender's operations
    struct span remote; // the document before it got those
    /// Another replica may be merging the same two texts the other way round. Then neither copy of
    /// a change is the one that was there before, so both keep the one with the greater Lamport
    /// time.
    bool is_contested;
    const struct weft_doc *sent;               // the copy of step 1, which is at `local`
    const struct merge_doc_markdown *markdown; // NULL: only the plain text is checked
};

/// Returns whether a document may have notes, other than comments, that `sent` lacks.
/// @param doc Its notes have been read since it last changed.
bool merge_doc_others_format(const struct weft_doc *doc, const struct weft_doc *sent);

/// Step 2. Plain text becomes exactly the result of merge_texts(), and rich text that of
/// merge_tree(). Whatever is in its place already keeps its elements.
/// @param report Empty. Gets what merge_check() finds in the result.
/// @param agent Makes the corrections. Not the sender's.
/// @return As weft_doc_insert(); after an error, some corrections may have been made.
/// Cost: O(spans + runs), and as merge_texts(), merge_tree() and merge_check().
WEFT_MUST_USE enum weft_status merge_doc_correct(struct merge_report *report, struct weft_doc *doc,
                                                 uint64_t agent,
                                                 const struct merge_doc_versions *versions);

#endif
