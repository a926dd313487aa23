// SPDX-License-Identifier: MIT
// Keeps open suggestions when somebody sends back a plain text that they have read without them.
//
//   the document     We pay [100]{250} euros.      {} is only suggested
//   they have read   We pay 100 euros.
//   they send        We will pay 100 euros.
//   it stands for    We will pay 100250 euros.
//
// Programs that use positions read the whole text, and nothing tells which one a sender has read.
// So it is the one from which the new text differs less.
#include "doc/diff/diff_words.h"
#include "rich/formats/format.h"
#include "rich/rich_work.h"

/// Suggested text.
struct piece {
    struct span text;
    size_t offset; // in the text without all pieces
};

struct split {
    struct weft_buffer whole;
    struct weft_buffer accepted;
    struct weft_buffer pieces; // struct piece each, in order; they point into `whole`
    enum weft_status status;
};

static bool split_stretch(void *context, const struct weft_rich_stretch *stretch)
{
    struct split *split = context;
    struct piece piece = {{split->whole.data + stretch->index, (size_t)stretch->length},
                          split->accepted.size};
    split->status = weft_rich_values_find(stretch->marks, "insertion")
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
    for (size_t i = 0; i < split->pieces.size / sizeof(*pieces); i++) {
        const uint8_t *place = split->accepted.data + pieces[i].offset;
        for (; left > 0 && all[left - 1].old_start < place; left--) {
            old_at = all[left - 1].old_end;
            new_at = all[left - 1].new_end;
        }
        if (old_at > place)
            continue;
        const uint8_t *end = new_at + (place - old_at);
        if (weft_buffer_append(out, written, (size_t)(end - written)) ||
            weft_buffer_append(out, pieces[i].text.data, pieces[i].text.size))
            return WEFT_NO_MEMORY;
        written = end;
    }
    return weft_buffer_append(out, written, (size_t)(text.data + text.size - written));
}

static enum weft_status keep(struct weft_buffer *out, const struct split *split, struct span text)
{
    struct weft_buffer edits;
    weft_buffer_init(&edits, &out->allocator);
    enum weft_status status = diff_words(&edits, span_of_buffer(&split->whole), text);
    struct distance from_whole = measure(&edits);
    edits.size = 0;
    if (status == WEFT_OK)
        status = diff_words(&edits, span_of_buffer(&split->accepted), text);
    struct distance from_accepted = measure(&edits);
    if (status == WEFT_OK && from_accepted.deleted <= split->accepted.size / 2 &&
        from_accepted.deleted + from_accepted.inserted < from_whole.deleted + from_whole.inserted)
        status = put_back(out, split, text, &edits);
    weft_buffer_finish(&edits);
    return status;
}

enum weft_status format_keep_suggested(struct weft_buffer *out, const struct weft_doc *doc,
                                       struct span text)
{
    struct rich_work_range all = {WEFT_UTF8, 0, weft_doc_length(doc, WEFT_UTF8), "insertion"};
    struct split split = {.status = WEFT_OK};
    if (text.size == 0 || !weft_rich_may_have_key(doc, "insertion"))
        return WEFT_OK;
    weft_buffer_init(&split.whole, &out->allocator);
    weft_buffer_init(&split.accepted, &out->allocator);
    weft_buffer_init(&split.pieces, &out->allocator);
    enum weft_status status = weft_doc_text(&split.whole, doc);
    if (status == WEFT_OK)
        status = rich_work_marks(&(uint64_t){RICH_WORK_EDIT_MAX}, doc, all, split_stretch, &split);
    status = status ? status : split.status;
    if (status == WEFT_OK && split.pieces.size > 0 && split.accepted.size > 0)
        status = keep(out, &split, text);
    weft_buffer_finish(&split.whole);
    weft_buffer_finish(&split.accepted);
    weft_buffer_finish(&split.pieces);
    return status == WEFT_LIMIT ? WEFT_OK : status; // a plain text can always replace a document
}
