// SPDX-License-Identifier: MIT
// Keeps open suggestions when somebody sends back a plain text that they have read without them.
//
//   the document     We pay [100]{250} euros.      {} is only suggested
//   they have read   We pay 100 euros.
//   they send        We will pay 100 euros.
//   it stands for    We will pay 100250 euros.
//
// Programs that use positions read the whole text, and nothing tells which one a sender has read.
// So it is the one from which the new text differs less, in words or else in lines.
//
// A suggested paragraph stands between two lines, although its place is the end of the first. So
// it stays if that line is deleted, and what is added to that line comes before it.
#include <string.h>

#include "base/spans.h"
#include "doc/diff/diff_tokens.h"
#include "doc/diff/diff_words.h"
#include "doc/diff/word_boundaries.h"
#include "rich/formats/format.h"
#include "rich/rich_work.h"

enum { SEARCHED_PIECES_MAX = 64 }; // each search reads the whole new text

/// Suggested text.
struct piece {
    struct span text;
    size_t offset; // in the text without all pieces
    bool is_line;  // it begins with a line break, or directly follows such a piece
};

struct split {
    struct weft_buffer whole;
    struct weft_buffer accepted;
    struct weft_buffer pieces; // struct piece each, in order; they point into `whole`
    bool is_in_line;           // the last part was a piece with `is_line`
    bool has_lines;            // some piece has it
    enum weft_status status;
};

static bool split_part(void *context, struct format_part part)
{
    struct split *split = context;
    struct piece piece = {.text = {split->whole.data + part.index, (size_t)part.length},
                          .offset = split->accepted.size};
    piece.is_line = part.is_suggested && (split->is_in_line || piece.text.data[0] == '\n');
    split->is_in_line = piece.is_line;
    split->has_lines |= piece.is_line;
    split->status = part.is_suggested
                        ? weft_buffer_append(&split->pieces, &piece, sizeof(piece))
                        : weft_buffer_append(&split->accepted, piece.text.data, piece.text.size);
    return split->status == WEFT_OK;
}

/// The size of a difference, in bytes.
struct distance {
    size_t deleted;
    size_t inserted;
};

static struct distance measure(const struct weft_buffer *edits)
{
    const struct diff_words_edit *all = (const void *)edits->data;
    struct distance distance = {0};
    for (size_t i = 0; i < edits->size / sizeof(*all); i++) {
        distance.deleted += (size_t)(all[i].old_end - all[i].old_start);
        distance.inserted += (size_t)(all[i].new_end - all[i].new_start);
    }
    return distance;
}

static bool ends_line(const struct weft_buffer *text, const uint8_t *at)
{
    return at == text->data + text->size || *at == '\n';
}

/// Returns whether a new text has a line that only a suggested paragraph has.
static bool has_suggested_line(const struct split *split, struct span text)
{
    const struct piece *pieces = (const void *)split->pieces.data;
    for (size_t i = 0; i < split->pieces.size / sizeof(*pieces) && i < SEARCHED_PIECES_MAX; i++) {
        struct span words = pieces[i].text;
        if (!pieces[i].is_line || !words_any(words) || words.data == split->whole.data ||
            words.data[-1] != '\n')
            continue;
        struct span line = {words.data - 1, words.size + 1};
        const uint8_t *found = memmem(text.data, text.size, line.data, line.size);
        if (found && (found + line.size == text.data + text.size || found[line.size] == '\n') &&
            !memmem(split->accepted.data, split->accepted.size, line.data, line.size))
            return true;
    }
    return false;
}

/// Returns whether the suggested breaks only add paragraphs, and a new text has no suggested word.
/// @param edits From the whole text to the new one, from the end to the start.
static bool lacks_only_lines(const struct split *split, const struct weft_buffer *edits)
{
    const struct piece *pieces = (const void *)split->pieces.data;
    const struct diff_words_edit *all = (const void *)edits->data;
    size_t left = edits->size / sizeof(*all);
    for (size_t i = 0; i < split->pieces.size / sizeof(*pieces); i++) {
        struct span text = pieces[i].text;
        if (pieces[i].is_line &&
            !ends_line(&split->accepted, split->accepted.data + pieces[i].offset))
            return false;
        for (const uint8_t *at = text.data; at < text.data + text.size; at++) {
            while (left > 0 && all[left - 1].old_end <= at)
                left--;
            if (*at > ' ' && (left == 0 || all[left - 1].old_start > at))
                return false;
        }
    }
    return split->has_lines;
}

/// Finds out whether a new text is closer to the accepted text than to the whole, by lines.
/// Words would mislead: a new line looks like text in a suggested paragraph, which saves a "\n".
static enum weft_status compare_lines(bool *is_accepted_out, const struct split *split,
                                      struct span text)
{
    const struct weft_buffer *texts[] = {&split->accepted, &split->whole};
    int64_t sizes[2] = {};
    struct weft_buffer lines;
    enum weft_status status = WEFT_OK;
    weft_buffer_init(&lines, &split->whole.allocator);
    for (size_t i = 0; i < 2 && status == WEFT_OK; i++) {
        lines.size = 0;
        status =
            tokens_diff_lines(&lines, &(struct tokens_texts){span_of_buffer(texts[i]), text, true,
                                                             &(int64_t){TOKENS_WORK_MAX}});
        for (size_t j = 0; j < tokens_count(&lines); j++) {
            const struct diff_box *box = tokens_box(&lines, j);
            sizes[i] += (int64_t)(box->old_end - box->old_start) + (box->new_end - box->new_start);
        }
    }
    weft_buffer_finish(&lines);
    *is_accepted_out = sizes[0] < sizes[1];
    return status;
}

/// Finds the end of a line in the new text for a suggested paragraph that an edit begins at or
/// reaches over.
/// @param piece Its first one, at the end of a line in the accepted text.
/// @return NULL if the lines on both sides of it are gone.
static const uint8_t *find_line_end(const struct split *split, struct span text,
                                    const struct diff_words_edit *edit, const struct piece *piece)
{
    const uint8_t *place = split->accepted.data + piece->offset;
    const uint8_t *found = memchr(edit->new_start, '\n', (size_t)(edit->new_end - edit->new_start));
    if (found)
        return found;

    bool begins_line = edit->new_start > text.data && edit->new_start[-1] == '\n';
    bool is_above_gone = edit->old_start < place && (begins_line || *edit->old_start == '\n');
    bool is_below_gone = edit->old_end > place + 1 &&
                         (ends_line(&split->accepted, edit->old_end) || edit->old_end[-1] == '\n');
    if (is_above_gone && is_below_gone)
        return nullptr;
    if (is_above_gone && begins_line)
        return edit->new_start - 1;

    // The paragraph goes behind the lines that are joined, but it cannot pass another piece.
    const struct piece *end = (const void *)(split->pieces.data + split->pieces.size);
    while (piece < end && split->accepted.data + piece->offset == place)
        piece++;
    const uint8_t *at = edit->old_end;
    for (; !ends_line(&split->accepted, at); at++)
        if (piece < end && split->accepted.data + piece->offset <= at + 1)
            return edit->new_start;
    struct span rest = {edit->new_end, (size_t)(text.data + text.size - edit->new_end)};
    return edit->new_end + span_split(&rest, '\n').size;
}

/// Appends the new text with each piece at its place, unless the text around it was replaced.
/// @param edits From the accepted text to the new one, from the end to the start.
static enum weft_status put_back(struct weft_buffer *out, const struct split *split,
                                 struct span text, const struct weft_buffer *edits)
{
    const struct piece *pieces = (const void *)split->pieces.data;
    const struct diff_words_edit *all = (const void *)edits->data;
    size_t left = edits->size / sizeof(*all);
    const uint8_t *old_at = split->accepted.data; // this place is `new_at` in the new text
    const uint8_t *new_at = text.data;
    const uint8_t *written = text.data;
    const uint8_t *end = nullptr; // where the current piece goes
    for (size_t i = 0; i < split->pieces.size / sizeof(*pieces); i++) {
        const uint8_t *place = split->accepted.data + pieces[i].offset;
        for (; left > 0 && all[left - 1].old_start < place; left--) {
            old_at = all[left - 1].old_end;
            new_at = all[left - 1].new_end;
        }
        bool is_continued =
            i > 0 && pieces[i - 1].is_line && pieces[i - 1].offset == pieces[i].offset;
        if (!is_continued)
            end = old_at > place ? nullptr : new_at + (place - old_at);
        if (!is_continued && pieces[i].is_line && ends_line(&split->accepted, place)) {
            if (!end)
                end = find_line_end(split, text, &all[left], &pieces[i]);
            else if (left > 0 && all[left - 1].old_start == place)
                end = find_line_end(split, text, &all[left - 1], &pieces[i]);
        }
        if (!end)
            continue;

        end = end < written ? written : end;
        if (weft_buffer_append(out, written, (size_t)(end - written)) ||
            weft_buffer_append(out, pieces[i].text.data, pieces[i].text.size))
            return WEFT_NO_MEMORY;
        written = end;
    }
    return weft_buffer_append(out, written, (size_t)(text.data + text.size - written));
}

static enum weft_status keep(struct weft_buffer *out, const struct split *split, struct span text)
{
    struct span accepted = span_of_buffer(&split->accepted);
    struct weft_buffer edits;
    weft_buffer_init(&edits, &out->allocator);
    enum weft_status status = diff_words(&edits, span_of_buffer(&split->whole), text);
    struct distance from_whole = measure(&edits);
    bool by_lines = status == WEFT_OK && text.size <= INT32_MAX && split->whole.size <= INT32_MAX &&
                    lacks_only_lines(split, &edits);

    edits.size = 0;
    if (status == WEFT_OK)
        status = diff_words(&edits, accepted, text);
    struct distance from_accepted = measure(&edits);
    bool has_read_accepted =
        from_accepted.deleted <= accepted.size / 2 &&
        from_accepted.deleted + from_accepted.inserted < from_whole.deleted + from_whole.inserted;
    if (status == WEFT_OK && by_lines)
        status = compare_lines(&has_read_accepted, split, text);

    if (status == WEFT_OK && has_read_accepted && split->has_lines) {
        edits.size = 0;
        status = diff_words_rich(&edits, accepted, text); // it does not cut through lines
    }
    if (status == WEFT_OK && has_read_accepted)
        status = put_back(out, split, text, &edits);
    weft_buffer_finish(&edits);
    return status;
}

enum weft_status format_keep_suggested(struct weft_buffer *out, const struct weft_doc *doc,
                                       struct span text)
{
    struct split split = {.status = WEFT_OK};
    if (text.size == 0 || !weft_rich_may_have_key(doc, "insertion"))
        return WEFT_OK;
    weft_buffer_init(&split.whole, &out->allocator);
    weft_buffer_init(&split.accepted, &out->allocator);
    weft_buffer_init(&split.pieces, &out->allocator);
    enum weft_status status = weft_doc_text(&split.whole, doc);
    if (status == WEFT_OK)
        status = format_visit_parts(doc, WEFT_UTF8, split.whole.size, RICH_WORK_EDIT_MAX,
                                    split_part, &split);
    status = status ? status : split.status;
    if (status == WEFT_OK && split.pieces.size > 0 && split.accepted.size > 0 &&
        !has_suggested_line(&split, text))
        status = keep(out, &split, text);
    weft_buffer_finish(&split.whole);
    weft_buffer_finish(&split.accepted);
    weft_buffer_finish(&split.pieces);
    return status == WEFT_LIMIT ? WEFT_OK : status; // a plain text can always replace a document
}
