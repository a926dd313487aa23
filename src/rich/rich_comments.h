// SPDX-License-Identifier: MIT
// Finds out who wrote a comment. May include: weft/.
#ifndef WEFT_RICH_COMMENTS_H
#define WEFT_RICH_COMMENTS_H

#include <weft/labels.h>
#include <weft/rich.h>

/// Like weft_doc_find_author(). A comment that a renewal has copied names its own author. That
/// counts only if the comment has no receipt, because any writer can send such a copy.
/// @param scratch Overwritten; the author may borrow from it.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status rich_comments_find_author(struct weft_author *author_out,
                                                         struct weft_buffer *scratch,
                                                         const struct weft_doc *doc,
                                                         const struct weft_rich_comment *comment);

/// Returns whether a node got a comment from a guest, whoever wrote it.
static inline bool rich_comments_is_from_guest(const struct weft_author *author)
{
    return author->status == WEFT_AUTHOR_GUEST ||
           (author->status >= WEFT_AUTHOR_ON_BEHALF && author->via_size == 0);
}

/// Finds the person from whom a node got a comment or a change of one.
/// @return WEFT_OK, WEFT_NOT_FOUND if it has no receipt, or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status rich_comments_find_sender(uint8_t person_out[WEFT_PERSON_BYTES],
                                                         const struct weft_doc *doc,
                                                         struct weft_id note);

#endif
