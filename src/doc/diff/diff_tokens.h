// SPDX-License-Identifier: MIT
// Compares two texts for a merge: first line by line, and then each changed part word by word.
//
// Unlike doc/diff/diff_words.h, this never keeps a part of a word, and it puts a change that could
// be at several places at the last of them, as git does. So two people who make the same change get
// the same edits.
//
// Differences are arrays of struct diff_box, in bytes and in the order of the text.
// May include: base, doc/diff/diff_lines.h, weft/memory.h.
#ifndef WEFT_DOC_DIFF_TOKENS_H
#define WEFT_DOC_DIFF_TOKENS_H

#include "base/bytes.h"
#include "doc/diff/diff_lines.h"

/// The work that all comparisons of one merge may take, in about 1 ns. Beyond it, a changed part is
/// replaced as a whole.
#define TOKENS_WORK_MAX (INT64_C(1) << 25)

struct tokens_texts {
    struct span old_text, new_text; // borrowed; valid UTF-8, below 2 GiB
    bool breaks_lead;               // a line begins with its "\n", as in rich text
    int64_t *work;                  // what is left of TOKENS_WORK_MAX
};

/// Appends the runs of whole lines that differ.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(size + work).
WEFT_MUST_USE enum weft_status tokens_diff_lines(struct weft_buffer *out,
                                                 const struct tokens_texts *texts);

/// Appends the edits of whole words for one result of tokens_diff_lines(). Changed words that only
/// spaces and punctuation separate are one edit.
/// @return As tokens_diff_lines().
WEFT_MUST_USE enum weft_status
tokens_diff_words(struct weft_buffer *out, const struct tokens_texts *texts, struct diff_box lines);

/// Like tokens_diff_words(), for all lines that differ.
WEFT_MUST_USE enum weft_status tokens_diff(struct weft_buffer *out,
                                           const struct tokens_texts *texts);

/// Returns an edit without the equal characters at each end, if they have more than `bytes_min`.
struct diff_box tokens_trim(struct diff_box edit, struct span old_text, struct span new_text,
                            int32_t bytes_min);

static inline size_t tokens_count(const struct weft_buffer *boxes)
{
    return boxes->size / sizeof(struct diff_box);
}

static inline struct diff_box *tokens_box(const struct weft_buffer *boxes, size_t index)
{
    return (struct diff_box *)(void *)boxes->data + index;
}

static inline struct span tokens_part(struct span text, int32_t start, int32_t end)
{
    return (struct span){start < end ? text.data + start : text.data, (size_t)(end - start)};
}

static inline bool tokens_starts_line(struct span text, int32_t at)
{
    return at == 0 || text.data[at - 1] == '\n';
}

static inline bool tokens_ends_line(struct span text, int32_t at)
{
    return (size_t)at == text.size || text.data[at] == '\n' || text.data[at] == '\r';
}

#endif
