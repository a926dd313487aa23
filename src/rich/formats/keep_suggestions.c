// SPDX-License-Identifier: MIT
// Keeps open suggestions when somebody sends back a plain text that they have read without them.
//
//   the document     We pay [100]{250} euros.      {} is only suggested
//   they have read   We pay 100 euros.
//   they send        We will pay 100 euros.
//   it stands for    We will pay 100250 euros.
//
// The edits are found in the text that was read, and are then made around the suggested pieces. So
// no comparison can take a suggested line break or word for one of the sender's.
//
// Programs that use positions read the whole text. Unless a sender says which one it has read, it
// is the one from which the new text differs less.
#include <string.h>

#include "base/spans.h"
#include "base/utf8.h"
#include "doc/diff/diff_tokens.h"
#include "doc/diff/diff_words.h"
#include "doc/doc_impl.h"
#include "rich/formats/format.h"
#include "rich/merge/merge.h"
#include "rich/merge/merge_doc.h"
#include "rich/rich_index.h"
#include "rich/rich_values.h"
#include "rich/rich_work.h"

/// Suggested text, with its line breaks.
struct piece {
    struct span text; // in `whole`
    int32_t offset;   // in `accepted`
    bool is_dropped;
};

struct split {
    struct weft_doc *doc;
    struct span text; // the new one
    struct weft_buffer whole;
    struct weft_buffer accepted;
    struct piece *pieces; // in `list`, in order
    size_t count;
    struct weft_buffer list;
};

static uint64_t index_of(const struct split *split, const struct piece *piece)
{
    return (uint64_t)(piece->text.data - split->whole.data);
}

static bool ends_with_break(const struct piece *piece)
{
    return piece->text.data[piece->text.size - 1] == '\n';
}

static enum weft_status split_text(struct split *split, const struct weft_buffer *suggested)
{
    const struct format_range *ranges = (const void *)suggested->data;
    size_t at = 0;
    if (weft_doc_text(&split->whole, split->doc))
        return WEFT_NO_MEMORY;
    const uint8_t *whole = split->whole.data;
    for (size_t i = 0; i < suggested->size / sizeof(*ranges); i++) {
        if (weft_buffer_append(&split->accepted, whole + at, (size_t)ranges[i].index - at))
            return WEFT_NO_MEMORY;
        struct piece piece = {.text = {whole + ranges[i].index, (size_t)ranges[i].length},
                              .offset = (int32_t)split->accepted.size};
        if (weft_buffer_append(&split->list, &piece, sizeof(piece)))
            return WEFT_NO_MEMORY;
        at = (size_t)(ranges[i].index + ranges[i].length);
    }
    split->pieces = (void *)split->list.data;
    split->count = split->list.size / sizeof(*split->pieces);
    return weft_buffer_append(&split->accepted, whole + at, split->whole.size - at);
}

// ----------------------------------------------------------------------------- which text was read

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

static bool is_blank(struct span text)
{
    for (size_t i = 0; i < text.size; i++)
        if (text.data[i] > ' ')
            return false;
    return true;
}

/// Returns whether edits of the whole text leave some visible piece as it is. A suggested
/// paragraph that they fill or rewrite is rather a new line, so its break is added to `distance`.
/// @param edits From the end to the start.
static bool keeps_piece(struct distance *distance, const struct split *split,
                        const struct weft_buffer *edits)
{
    const struct diff_words_edit *all = (const void *)edits->data;
    const uint8_t *limit = split->whole.data + split->whole.size;
    size_t left = edits->size / sizeof(*all);
    bool keeps = false;
    for (const struct piece *piece = split->pieces; piece < split->pieces + split->count; piece++) {
        const uint8_t *start = piece->text.data;
        const uint8_t *end = start + piece->text.size;
        while (left > 0 && all[left - 1].old_end <= start)
            left--;
        const struct diff_words_edit *edit = left > 0 ? &all[left - 1] : nullptr;
        keeps |= !is_blank(piece->text) && (!edit || edit->old_start >= end);
        if (edit && *start == '\n' && edit->old_start == start + 1 && edit->old_end == end &&
            (end == limit || *end == '\n'))
            *distance = (struct distance){distance->deleted + 1, distance->inserted + 1};
    }
    return keeps;
}

/// Finds out whether the new text was made from the accepted one. If it is rather another text, all
/// pieces are dropped.
static enum weft_status compare(bool *is_accepted_out, struct split *split, bool is_declared)
{
    struct weft_buffer edits;
    weft_buffer_init(&edits, &split->whole.allocator);
    enum weft_status status = diff_words(&edits, span_of_buffer(&split->whole), split->text);
    struct distance whole = measure(&edits);
    bool has_piece = keeps_piece(&whole, split, &edits);
    edits.size = 0;
    if (status == WEFT_OK)
        status = diff_words(&edits, span_of_buffer(&split->accepted), split->text);
    struct distance accepted = measure(&edits);
    weft_buffer_finish(&edits);

    *is_accepted_out = (is_declared && !has_piece) ||
                       accepted.deleted + accepted.inserted < whole.deleted + whole.inserted;
    for (size_t i = 0; i < split->count; i++)
        split->pieces[i].is_dropped = !is_declared && accepted.deleted > split->accepted.size / 2;
    return status;
}

// ----------------------------------------------------------------------- editing around the pieces

/// Returns whether a piece has lines of its own that follow a line of the accepted text.
static bool follows_line(const struct split *split, const struct piece *piece)
{
    struct span accepted = span_of_buffer(&split->accepted);
    bool precedes = piece->text.data[0] != '\n' && ends_with_break(piece) &&
                    tokens_starts_line(accepted, piece->offset);
    return !precedes && memchr(piece->text.data, '\n', piece->text.size) &&
           tokens_ends_line(accepted, piece->offset);
}

/// Turns "\n{new\n}old" into "{\nnew}\nold", which has the same two texts. The suggested line then
/// no longer needs the break of the other, which the sender may be deleting.
static enum weft_status give_own_break(struct split *split, struct piece *piece)
{
    uint64_t start = index_of(split, piece) - 1;
    struct weft_id first;
    struct weft_id last;
    struct rich_index *index;
    if (weft_doc_id_at(&first, split->doc, WEFT_UTF8, start) ||
        weft_doc_id_at(&last, split->doc, WEFT_UTF8, start + piece->text.size) ||
        rich_index_open(&index, split->doc))
        return WEFT_NO_MEMORY;

    struct weft_buffer values;
    struct weft_rich_writer *writer = nullptr;
    weft_buffer_init(&values, &split->whole.allocator);
    enum weft_status status =
        rich_index_values(&values, nullptr, index, rich_index_atom(index->rga, last));
    const struct weft_rich_value *found =
        weft_rich_values_find(rich_values_of(&values), "insertion");
    if (status || !found || !rich_lines_is_typed(index, rich_index_atom(index->rga, first)))
        goto out;

    struct weft_rich_value none = {
        .key = found->key, .key_size = found->key_size, .type = WEFT_RICH_NONE};
    if ((status = weft_rich_writer_create(&writer, split->doc, WEFT_RUN_NOTES)) ||
        (status = weft_rich_set(writer, first, (struct weft_rich_values){found, 1})) ||
        (status = weft_rich_set(writer, last, (struct weft_rich_values){&none, 1})) ||
        (status = weft_rich_commit(writer)))
        goto out;
    piece->text.data--;
    piece->offset--;
out:
    weft_rich_writer_destroy(writer);
    weft_buffer_finish(&values);
    return status;
}

/// Returns the end of the line of an edit's new text that corresponds to a place in its old text.
static int32_t find_line_end(const struct split *split, struct diff_box edit, int32_t place)
{
    int32_t passed = 0;
    int32_t last = edit.new_end;
    for (int32_t at = edit.old_start; at < place; at++)
        passed += split->accepted.data[at] == '\n';
    for (int32_t at = edit.new_start; at < edit.new_end && passed >= 0; at++)
        if (split->text.data[at] == '\n') {
            last = at;
            passed--;
        }
    return passed >= 0 && tokens_ends_line(split->text, edit.new_end) ? edit.new_end : last;
}

/// Returns where in the new text a piece belongs that an edit touches, or -1 if the edit replaces
/// the text around it. Suggested lines always stay.
static int32_t find_place(const struct split *split, struct diff_box edit,
                          const struct piece *piece)
{
    int32_t place = piece->offset;
    if (follows_line(split, piece))
        return find_line_end(split, edit, place);
    struct diff_box changed = tokens_trim(edit, span_of_buffer(&split->accepted), split->text, 0);
    if (place <= changed.old_start)
        return changed.new_start - (changed.old_start - place);
    return place >= changed.old_end ? changed.new_end + (place - changed.old_end) : -1;
}

static enum weft_status add_edit(struct weft_buffer *out, struct diff_box edit, int32_t shift)
{
    edit.old_start += shift;
    edit.old_end += shift;
    return weft_buffer_append(out, &edit, sizeof(edit));
}

/// Cuts the edits of the accepted text at the pieces that stay, and counts their positions in a
/// text that has those pieces.
static enum weft_status cut_edits(struct weft_buffer *out, struct split *split,
                                  const struct weft_buffer *edits)
{
    struct piece *piece = split->pieces;
    int32_t shift = 0;
    enum weft_status status = WEFT_OK;
    for (size_t i = 0; i < tokens_count(edits) && status == WEFT_OK; i++) {
        struct diff_box edit = *tokens_box(edits, i);
        for (; piece < split->pieces + split->count && piece->offset <= edit.old_end; piece++) {
            if (!piece->is_dropped && piece->offset > edit.old_start && ends_with_break(piece) &&
                split->accepted.data[piece->offset - 1] == '\n' && !follows_line(split, piece) &&
                (status = give_own_break(split, piece)))
                return status;

            if (!piece->is_dropped && piece->offset >= edit.old_start) {
                struct diff_box before = {edit.old_start, piece->offset, edit.new_start,
                                          find_place(split, edit, piece)};
                piece->is_dropped = before.new_end < 0;
                if (piece->is_dropped)
                    continue;
                if ((status = add_edit(out, before, shift)))
                    return status;
                edit.old_start = before.old_end;
                edit.new_start = before.new_end;
            }
            shift += piece->is_dropped ? 0 : (int32_t)piece->text.size;
        }
        status = add_edit(out, edit, shift);
    }
    return status;
}

/// Deletes the pieces that are dropped, and appends the text that the document has then.
static enum weft_status drop_pieces(struct weft_buffer *out, const struct split *split)
{
    enum weft_status status = WEFT_OK;
    for (size_t i = split->count; i-- > 0 && status == WEFT_OK;)
        if (split->pieces[i].is_dropped)
            status = weft_doc_delete(split->doc, WEFT_UTF8, index_of(split, &split->pieces[i]),
                                     split->pieces[i].text.size);
    if (status || (status = weft_doc_text(out, split->doc)))
        return status;

    size_t shift = 0;
    for (const struct piece *piece = split->pieces; piece < split->pieces + split->count; piece++) {
        shift += piece->is_dropped ? 0 : piece->text.size;
        if (!piece->is_dropped && ends_with_break(piece))
            out->data[(size_t)piece->offset + shift - 1] = MERGE_DOC_HIDDEN_BREAK;
    }
    return WEFT_OK;
}

static enum weft_status edit_around(struct split *split)
{
    struct weft_buffer edits;
    struct weft_buffer parts;
    struct weft_buffer old;
    weft_buffer_init(&edits, &split->whole.allocator);
    weft_buffer_init(&parts, &split->whole.allocator);
    weft_buffer_init(&old, &split->whole.allocator);
    enum weft_status status =
        merge_doc_diff_rich(&edits, span_of_buffer(&split->accepted), split->text);
    if (status == WEFT_OK)
        status = cut_edits(&parts, split, &edits);
    if (status == WEFT_OK)
        status = drop_pieces(&old, split);
    if (status == WEFT_OK)
        status = merge_doc_apply_rich(split->doc, span_of_buffer(&old), split->text, &parts);
    weft_buffer_finish(&edits);
    weft_buffer_finish(&parts);
    weft_buffer_finish(&old);
    return status;
}

enum weft_status format_replace_accepted(bool *is_done_out, struct weft_doc *doc, struct span text,
                                         bool is_declared)
{
    uint64_t size = weft_doc_length(doc, WEFT_UTF8);
    struct split split = {.doc = doc, .text = text};
    struct weft_buffer suggested;
    struct weft_buffer *buffers[] = {&suggested, &split.whole, &split.accepted, &split.list};
    *is_done_out = false;
    if (text.size == 0 || text.size > MERGE_TEXT_BYTES_MAX || size > MERGE_TEXT_BYTES_MAX)
        return WEFT_OK;
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_init(buffers[i], &doc_rga(doc)->allocator);

    enum weft_status status =
        format_list_suggested(&suggested, doc, WEFT_UTF8, size, RICH_WORK_EDIT_MAX);
    if (status == WEFT_LIMIT) // a plain text can always replace a document
        status = WEFT_OK;
    else if (status == WEFT_OK && suggested.size > 0)
        status = utf8_is_valid(text) ? split_text(&split, &suggested) : WEFT_MALFORMED;
    if (status == WEFT_OK && split.accepted.size > 0)
        status = compare(is_done_out, &split, is_declared);
    if (status == WEFT_OK && *is_done_out)
        status = edit_around(&split);
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_finish(buffers[i]);
    return status;
}
