// SPDX-License-Identifier: MIT
// The difference between two texts as people would describe it: by words.
//
// The smallest difference (diff_myers.h) keeps every letter that both texts have in common, even by
// chance. If "lunch" replaces "meeting", it keeps the n of the original author. So the edits are
// changed as follows:
//
//   1. If an edit ends inside a word, it takes the rest of it, if that is less than it changes.
//   2. Whole words that are then equal at one end of both sides stay.
//   3. A pure insertion or deletion may move to word limits, but never replaces anything.
//   4. Two edits become one if the equal text between them is short, compared with either.
//
//   a t{+hin t+}all tree  ->  a {+thin +}tall tree         it [-i-]{+wa+}s  ->  it [-is-]{+was+}
//
// The price: rewritten words become new elements. If somebody elsewhere deletes one of them at that
// moment, it reappears.
//
// May include: base, weft/memory.h.
#ifndef WEFT_DOC_DIFF_WORDS_H
#define WEFT_DOC_DIFF_WORDS_H

#include <weft/memory.h>
#include <weft/status.h>

#include "base/bytes.h"

/// Corresponding parts of both texts that differ. They contain whole characters.
struct diff_words_edit {
    const uint8_t *old_start, *old_end;
    const uint8_t *new_start, *new_end;
};

/// Appends the edits that turn one text into the other, from the end to the start.
/// @param edits Empty.
/// @param old_text, new_text Borrowed, also by the edits; valid UTF-8.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: as diff_texts().
WEFT_MUST_USE enum weft_status diff_words(struct weft_buffer *edits, struct span old_text,
                                          struct span new_text);

/// Like diff_words(), for rich text. A line that occurs once in both texts stays whole, even if an
/// edit that cuts through it would be smaller. A line end, an embed or a short word can have values
/// that would be lost with it, so it stays even if the text on both sides of it is replaced.
WEFT_MUST_USE enum weft_status diff_words_rich(struct weft_buffer *edits, struct span old_text,
                                               struct span new_text);

/// Returns whether a position is inside a word of rich text, where an embed is a word by itself.
bool diff_words_is_inside(struct span text, const uint8_t *at);

#endif
