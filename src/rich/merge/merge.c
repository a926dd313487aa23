// SPDX-License-Identifier: MIT
// Implements rich/merge/merge.h. The edits of both sides are put into groups that do not affect
// each other: first the edits of lines, and then those of the words in each such group.
#include "rich/merge/merge.h"

#include <assert.h>
#include <stdlib.h>

#include <weft/rich.h>

#include "base/spans.h"
#include "doc/diff/diff_tokens.h"
#include "doc/diff/word_boundaries.h"
#include "rich/merge/merge_gaps.h"
#include "rich/merge/merge_heading.h"
#include "rich/merge/merge_moves.h"
#include "rich/merge/merge_slide.h"

enum {
    /// Two conflicts with at most this much text between them are one, so that each side's phrase
    /// can still be read.
    PHRASE_GAP_BYTES_MAX = 16,
    /// Lines of this size are not in two different insertions by chance.
    SHARED_LINES_BYTES_MIN = 32,
};

struct merger {
    const struct merge_input *input;
    struct merge *result;
    struct weft_buffer words[MERGE_SIDES]; // struct diff_box each, in the current group of lines
    struct weft_buffer gaps;               // between the lines that two insertions have in common
    struct weft_buffer moved;              // the conflicts of merge_moves_repeat()
    int32_t remote_at;                     // the result is complete up to here in the remote text
    bool failed;                           // memory ran out
    struct merge_heading_finder headings[MERGE_SIDES];
};

/// A range of one side's text.
struct part {
    enum merge_side side;
    int32_t start, end;
};

/// Edits that overlap or touch in the base.
struct group {
    int32_t start, end;             // in the base
    struct part parts[MERGE_SIDES]; // what the sides have made of that
    size_t first[MERGE_SIDES];      // the indexes of its edits
    size_t next[MERGE_SIDES];
    bool overlaps; // some of them do more than touch
};

static enum merge_side other(enum merge_side side)
{
    return side == MERGE_LOCAL ? MERGE_REMOTE : MERGE_LOCAL;
}

static struct span text_of(const struct merger *merger, struct part part)
{
    return tokens_part(merger->input->texts[part.side], part.start, part.end);
}

static struct part inserted_by(const struct diff_box *edit, enum merge_side side)
{
    return (struct part){side, edit->new_start, edit->new_end};
}

static bool is_insertion(const struct diff_box *edit)
{
    return edit->old_start == edit->old_end;
}

static bool has_edits(const struct group *group, enum merge_side side)
{
    return group->next[side] > group->first[side];
}

// ----------------------------------------------------------------------------------------- writing

static void put_separator(struct merger *merger, const char *text)
{
    merger->failed |= weft_buffer_append(&merger->result->text, text, strlen(text)) != WEFT_OK;
}

static void put_twin(struct merger *merger, struct part part, int32_t twin)
{
    struct merge *result = merger->result;
    struct span text = text_of(merger, part);
    assert(part.start <= part.end); // the result never goes back in a side's text
    struct merge_piece piece = {(int32_t)result->text.size, (int32_t)text.size, part.side,
                                part.start, twin};
    if (text.size > 0)
        merger->failed |= weft_buffer_append(&result->text, text.data, text.size) ||
                          weft_buffer_append(&result->pieces, &piece, sizeof(piece));
}

static void put(struct merger *merger, struct part part)
{
    put_twin(merger, part, -1);
}

/// Writes a part that the other side has added too, at `twin`. The remote copy is the one to keep,
/// because people may have commented on it already.
/// @param fits Whether that copy is at the right place. Rich text would lose its values in a move.
static void put_shared(struct merger *merger, struct part part, int32_t twin, bool fits)
{
    struct part copy = {other(part.side), twin, twin + part.end - part.start};
    enum merge_side kept = fits || !merger->input->is_rich ? MERGE_REMOTE : MERGE_LOCAL;
    if (part.side == kept)
        put_twin(merger, part, twin);
    else
        put_twin(merger, copy, part.start);
}

/// Writes what neither side, or only the remote one, has changed.
static void put_remote_until(struct merger *merger, int32_t end)
{
    put(merger, (struct part){MERGE_REMOTE, merger->remote_at, end});
    merger->remote_at = end;
}

/// Inserts a space wherever two pieces have become one word.
static enum weft_status separate_words(struct merge *result)
{
    struct weft_buffer text;
    struct merge_piece *pieces = (void *)result->pieces.data;
    size_t count = result->pieces.size / sizeof(*pieces);
    struct merge_overlap *overlaps = (void *)result->overlaps.data;
    size_t shifted = 0; // overlaps
    size_t copied = 0;
    weft_buffer_init(&text, &result->text.allocator);
    if (weft_buffer_reserve(&text, result->text.size + count))
        return WEFT_NO_MEMORY;
    for (size_t i = 0; i <= count && count > 0; i++) {
        size_t at = i < count ? (size_t)pieces[i].at : result->text.size;
        assert(copied <= at && at <= result->text.size); // pieces are in the order of the result
        for (; shifted < result->overlaps.size / sizeof(*overlaps) &&
               (size_t)overlaps[shifted].at[MERGE_RESULT] < at;
             shifted++)
            overlaps[shifted].at[MERGE_RESULT] += (int32_t)(text.size - copied);
        memcpy(text.data + text.size, result->text.data + copied, at - copied);
        text.size += at - copied;
        copied = at;
        if (words_is_inside(span_of_buffer(&result->text), at))
            text.data[text.size++] = ' ';
        if (i < count)
            pieces[i].at = (int32_t)text.size;
    }
    weft_buffer_finish(&result->text);
    result->text = text;
    return WEFT_OK;
}

// --------------------------------------------------------------------- two insertions at one place

static bool is_space(uint8_t byte)
{
    return byte <= ' ';
}

static bool is_whole_lines(const struct merger *merger, struct part part)
{
    struct span text = merger->input->texts[part.side];
    return tokens_starts_line(text, part.start) &&
           (tokens_starts_line(text, part.end) || tokens_ends_line(text, part.end));
}

static int32_t locate(const struct merger *merger, struct part local)
{
    const struct merge_input *input = merger->input;
    return input->locate ? input->locate(input->context, local.start) : INT32_MAX;
}

/// Returns -1 for new lines in front of a line, 1 for new lines behind one, and otherwise 0.
static int rank_of(const struct merger *merger, struct part part)
{
    struct span text = merger->input->texts[part.side];
    // In rich text a "\n" begins its line, so nothing is inserted in front of an empty one.
    if (tokens_starts_line(text, part.start) &&
        !(merger->input->is_rich && tokens_ends_line(text, part.end)))
        return -tokens_starts_line(text, part.end);
    return tokens_ends_line(text, part.start);
}

/// Returns which of two insertions comes first. Text stays on its line, as it does when typing.
static enum merge_side first_of(const struct merger *merger, const struct part parts[MERGE_SIDES])
{
    int order = rank_of(merger, parts[MERGE_LOCAL]) - rank_of(merger, parts[MERGE_REMOTE]);
    bool is_local =
        order != 0 ? order < 0 : locate(merger, parts[MERGE_LOCAL]) <= parts[MERGE_REMOTE].start;
    return is_local ? MERGE_LOCAL : MERGE_REMOTE;
}

/// Writes two different insertions, whole and apart.
static void put_both(struct merger *merger, struct part first, struct part second)
{
    assert(first.side != second.side);
    struct span a = text_of(merger, first);
    struct span b = text_of(merger, second);
    bool has_words = words_any(a) && words_any(b);
    merger->result->conflicts += has_words;
    bool is_rich = merger->input->is_rich;
    if (has_words && first.side == MERGE_REMOTE && (is_rich || b.data[b.size - 1] == '\n')) {
        // Others have added their lines one by one, and the local text stands between two of them.
        // In rich text, that is in front of a "\n".
        int32_t at = locate(merger, second);
        if (at > first.start && at < first.end &&
            ((is_rich && a.data[at - first.start] == '\n') ||
             (b.data[b.size - 1] == '\n' && a.data[at - first.start - 1] == '\n'))) {
            put(merger, (struct part){MERGE_REMOTE, first.start, at});
            put(merger, second);
            put(merger, (struct part){MERGE_REMOTE, at, first.end});
            return;
        }
    }
    put(merger, first);
    if (has_words && a.data[a.size - 1] != '\n' && !tokens_ends_line(b, 0)) {
        struct span text = merger->input->texts[first.side];
        bool has_return = (size_t)first.end < text.size
                              ? text.data[first.end] == '\r'
                              : span_ends(tokens_part(text, 0, first.start), span_of_text("\r\n"));
        if (!is_rich && is_whole_lines(merger, first) && is_whole_lines(merger, second))
            put_separator(merger, has_return ? "\r\n" : "\n");
        else if (!is_space(a.data[a.size - 1]) && !is_space(b.data[0]))
            put_separator(merger, " ");
    }
    put(merger, second);
}

static bool has_break(struct span text)
{
    return text.size > 0 && memchr(text.data, '\n', text.size);
}

static bool is_two_sided(const struct diff_box *gap)
{
    return gap->old_start < gap->old_end && gap->new_start < gap->new_end;
}

/// Joins the gaps around lines that two insertions may have in common by chance: empty lines, and
/// short ones that belong to the different lines before them.
static void drop_chance_lines(struct weft_buffer *gaps, const struct tokens_texts *texts)
{
    size_t kept = 0;
    struct diff_box end = {(int32_t)texts->old_text.size, (int32_t)texts->old_text.size,
                           (int32_t)texts->new_text.size, (int32_t)texts->new_text.size};
    bool has_old = false;
    bool has_new = false;
    for (size_t i = 0; i < tokens_count(gaps); i++) {
        has_old |= tokens_box(gaps, i)->old_start < tokens_box(gaps, i)->old_end;
        has_new |= tokens_box(gaps, i)->new_start < tokens_box(gaps, i)->new_end;
    }
    if (!has_old || !has_new)
        return; // one has all lines of the other
    for (size_t i = 0; i <= tokens_count(gaps); i++) {
        struct diff_box gap = i < tokens_count(gaps) ? *tokens_box(gaps, i) : end;
        struct diff_box *last = kept > 0 ? tokens_box(gaps, kept - 1) : NULL;
        int32_t start = last ? last->old_end : 0;
        const uint8_t *text = texts->old_text.data;
        while (is_two_sided(&gap) && gap.old_start > start && text[gap.old_start - 1] == '\n' &&
               (texts->breaks_lead || tokens_starts_line(texts->old_text, gap.old_start - 1)))
            gap.old_start--, gap.new_start--; // each side keeps its empty line
        struct span shared = tokens_part(texts->old_text, start, gap.old_start);
        if (last &&
            (!words_any(shared) || (is_two_sided(last) && shared.size < SHARED_LINES_BYTES_MIN))) {
            last->old_end = gap.old_end;
            last->new_end = gap.new_end;
        } else if (i < tokens_count(gaps)) {
            *tokens_box(gaps, kept++) = gap;
        }
    }
    gaps->size = kept * sizeof(end);
}

static struct merge_heading find_heading(struct merger *merger, struct part part)
{
    const struct merge_input *input = merger->input;
    struct span text = text_of(merger, part);
    if (!input->is_rich)
        return merge_heading_find(&merger->headings[part.side], input->texts[part.side],
                                  (size_t)part.start, (size_t)part.end);
    if (!input->rank || span_split(&text, '\n').size > 0)
        return (struct merge_heading){0};
    uint32_t rank = input->rank(input->context, part.side,
                                merge_origin(merger->result, part.side, part.start, NULL));
    return (struct merge_heading){rank < MERGE_RANK_TEXT ? rank : 0, span_split(&text, '\n')};
}

static bool have_different_headings(struct merger *merger, const struct part parts[MERGE_SIDES])
{
    struct merge_heading found[MERGE_SIDES];
    for (enum merge_side side = 0; side < MERGE_SIDES; side++) {
        found[side] = find_heading(merger, parts[side]);
        if (found[side].level == 0)
            return false;
    }
    return found[0].level != found[1].level || !span_equal(found[0].title, found[1].title);
}

/// Returns whether one side of a gap has more than empty lines and the other side's lines. Those
/// are in a gap if they end their text without a line break.
static bool has_own_lines(struct span own, struct span others)
{
    own = merge_heading_trim(own);
    others = merge_heading_trim(others);
    return own.size > 0 &&
           !(span_begins(others, own) && tokens_ends_line(others, (int32_t)own.size));
}

/// Returns whether an insertion would be torn apart if shared lines were written once. Neither is
/// if one has all lines of the other, or ends with the lines with which the other begins.
static bool would_mix(const struct weft_buffer *gaps, const struct tokens_texts *texts)
{
    size_t old_count = 0; // gaps with lines of its own
    size_t new_count = 0;
    bool has_both = false;
    int32_t tail = 0; // in the old text, after the last of those gaps
    for (size_t i = 0; i < tokens_count(gaps); i++) {
        const struct diff_box *gap = tokens_box(gaps, i);
        struct span old = tokens_part(texts->old_text, gap->old_start, gap->old_end);
        struct span new = tokens_part(texts->new_text, gap->new_start, gap->new_end);
        bool has_old = has_own_lines(old, new);
        bool has_new = has_own_lines(new, old);
        old_count += has_old;
        new_count += has_new;
        has_both |= has_old && has_new;
        tail = has_old || has_new ? gap->old_end : tail;
    }
    struct span rest = tokens_part(texts->old_text, tail, (int32_t)texts->old_text.size);
    return old_count > 0 && new_count > 0 &&
           (has_both || old_count + new_count > 2 || merge_heading_trim(rest).size > 0);
}

/// Writes two insertions for the same place. Lines that both have are written once, unless the
/// insertions are different sections, as from one template.
static void put_union(struct merger *merger, const struct part parts[MERGE_SIDES])
{
    const struct merge_input *input = merger->input;
    struct part first = parts[first_of(merger, parts)];
    struct part second = parts[other(first.side)];
    struct tokens_texts texts = {text_of(merger, first), text_of(merger, second), input->is_rich,
                                 &merger->result->work};
    if (!has_break(texts.old_text) && !has_break(texts.new_text) &&
        !span_equal(texts.old_text, texts.new_text)) {
        put_both(merger, first, second);
        return;
    }
    // Lines added at a line's end begin with their "\n" in plain text too. If the sides add "\nb"
    // and "\nb\nc", both have the line "\nb". Read as "b" and "b\n", it would be written twice.
    texts.breaks_lead |= span_begins(texts.old_text, span_of_text("\n")) &&
                         !tokens_starts_line(input->texts[first.side], first.start);
    merger->gaps.size = 0;
    merger->failed |= tokens_diff_lines(&merger->gaps, &texts) != WEFT_OK;
    if (would_mix(&merger->gaps, &texts) && have_different_headings(merger, parts)) {
        put_both(merger, first, second);
        return;
    }
    drop_chance_lines(&merger->gaps, &texts);
    struct part a = {first.side, first.start, first.start};
    struct part b = {second.side, second.start, second.start};
    enum merge_side current = first.side; // whose copy needs no move
    for (size_t i = 0; i < tokens_count(&merger->gaps); i++) {
        const struct diff_box *gap = tokens_box(&merger->gaps, i);
        a.start = first.start + gap->old_start;
        b.start = second.start + gap->new_start;
        put_shared(merger, (struct part){a.side, a.end, a.start}, b.end, current == MERGE_REMOTE);
        a.end = first.start + gap->old_end;
        b.end = second.start + gap->new_end;
        put_both(merger, a, b);
        current = b.start < b.end ? second.side : current;
    }
    bool fits = current == MERGE_REMOTE || tokens_count(&merger->gaps) == 0;
    put_shared(merger, (struct part){a.side, a.end, first.end}, b.end, fits);
}

// ------------------------------------------------------------------------------ one group of edits

/// The edits of one side in a group.
struct edits {
    enum merge_side side;
    const struct diff_box *all;
    size_t count;
};

/// Walks over the words and other characters that edits insert.
struct walk {
    struct edits edits;
    struct part word;
    struct part new_lines; // of the word's edit
};

/// Returns the whole lines in an insertion with line breaks. Of "a[ b\nc\nd ]e", that is "c".
static struct part find_new_lines(const struct merger *merger, struct part part)
{
    struct span text = merger->input->texts[part.side];
    if (!has_break(text_of(merger, part)))
        return (struct part){part.side, 0, 0};
    while (!tokens_starts_line(text, part.start))
        part.start++;
    while (part.end > part.start && !tokens_ends_line(text, part.end))
        part.end--;
    return part;
}

static bool walk_next(const struct merger *merger, struct walk *walk)
{
    for (; walk->edits.count > 0; walk->edits.all++, walk->edits.count--) {
        const struct diff_box *edit = walk->edits.all;
        int32_t at = walk->word.end > edit->new_start ? walk->word.end : edit->new_start;
        if (at == edit->new_start)
            walk->new_lines = find_new_lines(merger, inserted_by(edit, walk->edits.side));
        if (at < edit->new_end) {
            size_t end = words_next(merger->input->texts[walk->edits.side], (size_t)at);
            walk->word = (struct part){walk->edits.side, at, (int32_t)end};
            return true;
        }
    }
    return false;
}

static bool is_in_new_line(const struct walk *walk)
{
    return walk->word.start >= walk->new_lines.start && walk->word.start < walk->new_lines.end;
}

/// Returns whether the first edit of each side writes whole lines.
static bool both_write_lines(const struct merger *merger, struct edits a, struct edits b)
{
    return is_whole_lines(merger, inserted_by(a.all, a.side)) &&
           is_whole_lines(merger, inserted_by(b.all, b.side));
}

/// Returns whether `large` inserts everything that `small` does, in that order. Equal words are one
/// change only in the same line: "rent[ today]" is no part of "rent[\nCall the bank today]".
/// @param writes Whether to write what `large` inserts.
static bool match_words(struct merger *merger, struct edits large, struct edits small, bool writes)
{
    struct walk outer = {.edits = large};
    struct walk inner = {.edits = small};
    bool is_lines = both_write_lines(merger, large, small);
    bool is_left = walk_next(merger, &inner);
    if (!is_left)
        return false;
    while (walk_next(merger, &outer)) {
        struct span word = text_of(merger, outer.word);
        bool is_elsewhere = !is_lines && is_in_new_line(&outer) && !is_in_new_line(&inner) &&
                            !is_space(word.data[0]);
        bool is_shared = is_left && !is_elsewhere && span_equal(word, text_of(merger, inner.word));
        if (writes && is_shared)
            put_shared(merger, outer.word, inner.word.start, large.side == MERGE_REMOTE);
        else if (writes)
            put(merger, outer.word);
        if (is_shared)
            is_left = walk_next(merger, &inner);
    }
    return !is_left;
}

/// Returns whether one side has made the other side's change, and more.
static bool includes(struct merger *merger, struct edits large, struct edits small)
{
    struct span a = text_of(merger, inserted_by(large.all, large.side));
    struct span b = text_of(merger, inserted_by(small.all, small.side));
    bool is_lines = both_write_lines(merger, large, small);
    bool only_insert =
        large.count == 1 && small.count == 1 && is_insertion(large.all) && is_insertion(small.all);
    if (has_break(a) && has_break(b) && large.count == 1 && small.count == 1)
        return false;              // see put_union()
    if (only_insert || is_lines) { // a few words that are somewhere in other new text mean nothing
        bool begins = span_begins(a, b) && (!is_lines || tokens_ends_line(a, (int32_t)b.size));
        if (!words_any(b) || !(begins || (!is_lines && span_ends(a, b))))
            return false;
    }
    return match_words(merger, large, small, false);
}

/// Writes what both sides insert, in the order of the base.
/// @return Whether some words had no counterpart.
static bool put_insertions(struct merger *merger, struct edits edits[MERGE_SIDES])
{
    for (bool has_single = false;;) {
        const struct diff_box *next[MERGE_SIDES];
        for (struct edits *each = edits; each < edits + MERGE_SIDES; each++) {
            while (each->count > 0 && each->all->new_start == each->all->new_end)
                each->all++, each->count--;
            next[each->side] = each->count > 0 ? each->all : NULL;
        }
        const struct diff_box *local = next[MERGE_LOCAL];
        const struct diff_box *remote = next[MERGE_REMOTE];
        if (!local && !remote)
            return has_single;
        bool local_fits = local && (!remote || local->old_end <= remote->old_start);
        bool remote_fits = remote && (!local || remote->old_end <= local->old_start);
        if (local_fits == remote_fits) {
            assert(local && remote); // an edit without a counterpart always fits
            struct part parts[] = {inserted_by(local, MERGE_LOCAL),
                                   inserted_by(remote, MERGE_REMOTE)};
            uint32_t conflicts = merger->result->conflicts;
            put_union(merger, parts);
            if (local_fits && rank_of(merger, parts[0]) != rank_of(merger, parts[1]))
                merger->result->conflicts = conflicts; // one has added a line, the other words
        } else {
            enum merge_side side = local_fits ? MERGE_LOCAL : MERGE_REMOTE;
            put(merger, inserted_by(next[side], side));
            has_single |= words_any(text_of(merger, inserted_by(next[side], side)));
        }
        if (local_fits || !remote_fits)
            edits[MERGE_LOCAL].all++, edits[MERGE_LOCAL].count--;
        if (remote_fits || !local_fits)
            edits[MERGE_REMOTE].all++, edits[MERGE_REMOTE].count--;
    }
}

/// Returns whether an edit is inside a group. A line of rich text has no "\n" at its end, so
/// there its end counts too, except for new lines and embeds, which can stand alone.
static bool is_inside(const struct merger *merger, const struct group *group,
                      const struct diff_box *edit, struct span inserted)
{
    struct span base = merger->input->base;
    return edit->old_start > group->start &&
           ((group->overlaps && edit->old_end < group->end) ||
            (merger->input->is_rich && base.data[group->start] == '\n' &&
             tokens_ends_line(base, group->end) && !has_break(inserted) &&
             !memmem(inserted.data, inserted.size, WEFT_RICH_EMBED, strlen(WEFT_RICH_EMBED))));
}

/// Writes what one side has inserted into text that the other side has deleted. If whole lines were
/// deleted, it gets a line of its own.
static void put_rest(struct merger *merger, const struct group *group, struct edits edits)
{
    struct span base = merger->input->base;
    struct span whole = text_of(merger, group->parts[edits.side]);
    struct weft_buffer *text = &merger->result->text;
    size_t before = text->size;
    bool has_words = false;
    bool has_own_line = false; // it belonged to a line that is gone
    bool is_first_block = merger->input->is_rich && group->start == 0;
    for (const struct diff_box *edit = edits.all; edit < edits.all + edits.count; edit++) {
        struct part part = inserted_by(edit, edits.side);
        struct span inserted = text_of(merger, part);
        if (inserted.size == 0 ||
            (!words_any(inserted) && is_inside(merger, group, edit, inserted)))
            continue; // punctuation for words that are gone
        if (text->size == before && whole.data[0] == '\n' && inserted.data[0] != '\n' &&
            (is_first_block || !tokens_starts_line(base, group->start)) &&
            tokens_ends_line(base, group->end)) {
            put_separator(merger, "\n");
            has_own_line = true;
        }
        has_words |= words_any(inserted);
        put(merger, part);
    }
    if (text->size > before && text->data[text->size - 1] != '\n' &&
        whole.data[whole.size - 1] == '\n' && tokens_starts_line(base, group->start)) {
        put_separator(merger, whole.size > 1 && whole.data[whole.size - 2] == '\r' ? "\r\n" : "\n");
        has_own_line = true;
    }
    merger->result->conflicts += has_words && (group->overlaps || has_own_line);
}

/// Writes a group of words that both sides have changed, in different ways.
/// @param is_phrase Whether each side's text counts as one edit.
static void put_group(struct merger *merger, const struct group *group, bool is_phrase)
{
    struct diff_box phrases[MERGE_SIDES];
    struct edits edits[MERGE_SIDES];
    for (enum merge_side side = 0; side < MERGE_SIDES; side++) {
        struct part part = group->parts[side];
        phrases[side] = (struct diff_box){group->start, group->end, part.start, part.end};
        edits[side] =
            is_phrase ? (struct edits){side, &phrases[side], 1}
                      : (struct edits){side, tokens_box(&merger->words[side], group->first[side]),
                                       group->next[side] - group->first[side]};
    }
    for (enum merge_side side = 0; side < MERGE_SIDES; side++) {
        if (group->parts[side].start == group->parts[side].end) {
            put_rest(merger, group, edits[other(side)]);
            return;
        }
    }
    uint32_t conflicts = merger->result->conflicts;
    if (includes(merger, edits[MERGE_REMOTE], edits[MERGE_LOCAL]))
        match_words(merger, edits[MERGE_REMOTE], edits[MERGE_LOCAL], true);
    else if (includes(merger, edits[MERGE_LOCAL], edits[MERGE_REMOTE]))
        match_words(merger, edits[MERGE_LOCAL], edits[MERGE_REMOTE], true);
    else if (put_insertions(merger, edits) && group->overlaps)
        merger->result->conflicts = conflicts + 1; // they replace text that both have changed
}

// ---------------------------------------------------------------------------------------- grouping

/// Replaces a group with the next one.
/// @param are_lines Whether all edits that touch belong together. Of words, only insertions do.
/// @return false if there is none.
static bool next_group(struct group *group, const struct weft_buffer edits[MERGE_SIDES],
                       bool are_lines)
{
    int32_t shift[MERGE_SIDES];
    const struct diff_box *last = NULL; // the edit that ends the group
    for (enum merge_side side = 0; side < MERGE_SIDES; side++) {
        shift[side] = group->parts[side].end - group->end;
        group->first[side] = group->next[side];
    }
    group->overlaps = false;
    for (;;) {
        const struct diff_box *edit = NULL;
        enum merge_side side = MERGE_LOCAL;
        for (enum merge_side each = 0; each < MERGE_SIDES; each++) {
            if (group->next[each] == tokens_count(&edits[each]))
                continue;
            const struct diff_box *next = tokens_box(&edits[each], group->next[each]);
            if (!edit || next->old_start < edit->old_start ||
                (next->old_start == edit->old_start && next->old_end < edit->old_end))
                edit = next, side = each;
        }
        if (!edit || (last && edit->old_start > last->old_end) ||
            (last && edit->old_start == last->old_end && !are_lines && !is_insertion(edit) &&
             !is_insertion(last)))
            break;
        if (!last) {
            group->start = edit->old_start;
            for (enum merge_side each = 0; each < MERGE_SIDES; each++)
                group->parts[each] = (struct part){each, group->start + shift[each], 0};
        }
        group->overlaps |= last && edit->old_start < last->old_end;
        last = !last || edit->old_end >= last->old_end ? edit : last;
        shift[side] = edit->new_end - edit->old_end;
        group->next[side]++;
    }
    if (!last)
        return false;
    assert(has_edits(group, MERGE_LOCAL) || has_edits(group, MERGE_REMOTE)); // so grouping ends
    group->end = last->old_end;
    for (enum merge_side side = 0; side < MERGE_SIDES; side++)
        group->parts[side].end = group->end + shift[side];
    return true;
}

static void extend(struct group *group, const struct group *later)
{
    group->end = later->end;
    for (enum merge_side side = 0; side < MERGE_SIDES; side++) {
        group->parts[side].end = later->parts[side].end;
        group->next[side] = later->next[side];
    }
}

static bool replaces(const struct merger *merger, const struct group *group, enum merge_side side)
{
    return has_edits(group, side) && words_any(text_of(merger, group->parts[side])) &&
           words_any(tokens_part(merger->input->base, group->start, group->end));
}

static bool is_contested(const struct merger *merger, const struct group *group)
{
    struct span local = text_of(merger, group->parts[MERGE_LOCAL]);
    struct span remote = text_of(merger, group->parts[MERGE_REMOTE]);
    return group->overlaps && replaces(merger, group, MERGE_LOCAL) &&
           replaces(merger, group, MERGE_REMOTE) && !span_begins(local, remote) &&
           !span_begins(remote, local);
}

/// Returns whether two groups are parts of one phrase. They are if both are conflicts, or if one
/// side has replaced a number and the other the word beside it, as in "3 May" and "5 kg".
static bool is_one_phrase(const struct merger *merger, const struct group *a, const struct group *b)
{
    struct span base = merger->input->base;
    struct span gap = tokens_part(base, a->end, b->start);
    if (gap.size > PHRASE_GAP_BYTES_MAX || has_break(gap))
        return false;
    // A phrase repeats its gap: "red and big" becomes "blue and small green and tiny". In rich
    // text, the copy of "and" would lack its marks, so there the conflicts stay apart.
    if (is_contested(merger, a) && is_contested(merger, b))
        return !merger->input->is_rich;
    enum merge_side side = has_edits(a, MERGE_LOCAL) ? MERGE_LOCAL : MERGE_REMOTE;
    return span_is(gap, " ") && !has_edits(a, other(side)) && !has_edits(b, side) &&
           replaces(merger, a, side) && replaces(merger, b, other(side)) &&
           (words_is_digit(base.data[a->start]) || words_is_digit(base.data[b->start]));
}

/// Extends a group over the following ones that are parts of the same phrase.
static bool extend_to_phrase(const struct merger *merger, struct group *group)
{
    struct group last = *group;
    bool is_extended = false;
    for (struct group next = last;
         next_group(&next, merger->words, false) && is_one_phrase(merger, &last, &next);
         last = next) {
        is_extended = true;
        extend(group, &next);
    }
    return is_extended;
}

static bool is_same_change(const struct merger *merger, const struct group *group)
{
    return span_equal(text_of(merger, group->parts[MERGE_LOCAL]),
                      text_of(merger, group->parts[MERGE_REMOTE]));
}

static struct tokens_texts texts_of(const struct merger *merger, enum merge_side side)
{
    const struct merge_input *input = merger->input;
    return (struct tokens_texts){input->base, input->texts[side], input->is_rich,
                                 &merger->result->work};
}

static bool is_blank(const struct merger *merger, int32_t start, int32_t end)
{
    return !words_any(tokens_part(merger->input->base, start, end));
}

/// Finds one side's edits of words in a group of lines.
/// @param joins Whether to compare across empty lines, which may have matched by chance.
static void find_words(struct merger *merger, const struct group *lines, enum merge_side side,
                       bool joins)
{
    struct tokens_texts texts = texts_of(merger, side);
    merger->words[side].size = 0;
    for (size_t i = lines->first[side]; i < lines->next[side];) {
        struct diff_box box = *tokens_box(&merger->result->lines[side], i++);
        for (; joins && i < lines->next[side]; i++) {
            const struct diff_box *next = tokens_box(&merger->result->lines[side], i);
            // Insertions before and after an empty line have no old words to compare. Joining them
            // can shift one away from the other side's equal insertion, which is then doubled.
            if (is_blank(merger, box.old_start, next->old_end) ||
                !is_blank(merger, box.old_end, next->old_start))
                break;
            box.old_end = next->old_end;
            box.new_end = next->new_end;
        }
        merger->failed |= tokens_diff_words(&merger->words[side], &texts, box) != WEFT_OK;
    }
}

/// Returns where a side has the first new words of a group of words, or -1.
static int32_t find_new_words(const struct merger *merger, const struct group *group,
                              enum merge_side side)
{
    for (size_t i = group->first[side]; i < group->next[side]; i++) {
        struct part inserted = inserted_by(tokens_box(&merger->words[side], i), side);
        if (words_any(text_of(merger, inserted)))
            return inserted.start;
    }
    return -1;
}

/// Returns whether a side has more lines in a group of words, and has replaced no word there. Its
/// part need not begin a line: a new second item of a list is "2. [jam\n3. ]tea".
static bool adds_lines(const struct merger *merger, const struct group *group, enum merge_side side)
{
    struct part part = group->parts[side];
    return is_blank(merger, group->start, group->end) &&
           (has_break(text_of(merger, part)) || is_whole_lines(merger, part));
}

/// Gives the text from `start` on the line break that both sides have at its edge. If both remove a
/// line, and one rewrites the next, each may have removed another of the two breaks.
static void keep_break(struct merger *merger, const struct group *group, size_t start)
{
    struct merge *result = merger->result;
    struct span line_break = span_of_text("\n");
    bool (*has_edge)(struct span, struct span) = merger->input->is_rich ? span_begins : span_ends;
    struct span text =
        tokens_part(span_of_buffer(&result->text), (int32_t)start, (int32_t)result->text.size);
    if (!words_any(text) || has_edge(text, line_break) ||
        !has_edge(text_of(merger, group->parts[MERGE_LOCAL]), line_break) ||
        !has_edge(text_of(merger, group->parts[MERGE_REMOTE]), line_break))
        return;
    put_separator(merger,
                  span_ends(text_of(merger, group->parts[MERGE_REMOTE]), span_of_text("\r\n")) &&
                          !merger->input->is_rich
                      ? "\r\n"
                      : "\n");
    if (!merger->input->is_rich || merger->failed)
        return;
    memmove(result->text.data + start + 1, result->text.data + start, text.size);
    result->text.data[start] = '\n';
    struct merge_piece *pieces = (void *)result->pieces.data;
    for (size_t i = result->pieces.size / sizeof(*pieces);
         i-- > 0 && (size_t)pieces[i].at >= start;)
        pieces[i].at++;
}

/// Like put_group(), and lists the group if it has a conflict.
static void put_overlap(struct merger *merger, const struct group *group, bool is_phrase)
{
    struct merge *result = merger->result;
    uint32_t conflicts = result->conflicts;
    struct merge_overlap overlap = {.at[MERGE_RESULT] = (int32_t)result->text.size};
    put_group(merger, group, is_phrase);
    keep_break(merger, group, (size_t)overlap.at[MERGE_RESULT]);
    if (result->conflicts == conflicts)
        return;
    for (enum merge_side side = 0; side < MERGE_SIDES; side++)
        overlap.at[side] = find_new_words(merger, group, side);
    overlap.adds_lines =
        adds_lines(merger, group, MERGE_LOCAL) && adds_lines(merger, group, MERGE_REMOTE);
    merger->failed |= weft_buffer_append(&result->overlaps, &overlap, sizeof(overlap)) != WEFT_OK;
}

/// Merges a group of lines word by word.
/// @param is_shared Whether both sides have changed some of them, or their neighbours.
static void put_lines(struct merger *merger, const struct group *lines, bool is_shared)
{
    struct group group = {.end = lines->start};
    for (enum merge_side side = 0; side < MERGE_SIDES; side++) {
        group.parts[side].end = lines->parts[side].start;
        find_words(merger, lines, side, is_shared);
    }
    merge_slide_insertions(merger->words, merger->input, is_shared);
    while (!merger->failed && next_group(&group, merger->words, false)) {
        bool is_phrase = extend_to_phrase(merger, &group);
        if (!has_edits(&group, MERGE_LOCAL))
            continue;
        put_remote_until(merger, group.parts[MERGE_REMOTE].start);
        merger->remote_at = group.parts[MERGE_REMOTE].end;
        if (!has_edits(&group, MERGE_REMOTE))
            put(merger, group.parts[MERGE_LOCAL]);
        else if (is_same_change(merger, &group))
            put_twin(merger, group.parts[MERGE_REMOTE], group.parts[MERGE_LOCAL].start);
        else
            put_overlap(merger, &group, is_phrase);
    }
}

/// Returns whether both sides have made the same change to lines, and that is no coincidence.
/// One short edit on each side, such as a new line "b", may be a part of two different changes.
/// With more than two in all, the sides (0 and 1) have reached the same text by different edits.
static bool is_settled(const struct merger *merger, const struct group *lines)
{
    bool is_long = text_of(merger, lines->parts[MERGE_LOCAL]).size >= SHARED_LINES_BYTES_MIN;
    bool has_several = lines->next[0] - lines->first[0] + lines->next[1] - lines->first[1] > 2;
    return (is_long || has_several) && is_same_change(merger, lines);
}

static size_t count_breaks(struct span text)
{
    size_t count = 0;
    for (size_t i = 0; i < text.size; i++)
        count += text.data[i] == '\n';
    return count;
}

/// Returns whether both sides have changed a group of lines. In rich text, one must add some.
static bool may_double(const struct merger *merger, const struct group *lines)
{
    if (!has_edits(lines, MERGE_LOCAL) || !has_edits(lines, MERGE_REMOTE))
        return false;
    size_t old = count_breaks(tokens_part(merger->input->base, lines->start, lines->end));
    return !merger->input->is_rich ||
           count_breaks(text_of(merger, lines->parts[MERGE_LOCAL])) > old ||
           count_breaks(text_of(merger, lines->parts[MERGE_REMOTE])) > old;
}

static int compare_overlaps(const void *a, const void *b)
{
    return ((const struct merge_overlap *)a)->at[MERGE_RESULT] -
           ((const struct merge_overlap *)b)->at[MERGE_RESULT];
}

/// Adds the conflicts between moves to the overlaps, and gives all the positions of the input.
static enum weft_status add_moved_overlaps(struct merge *result, const struct weft_buffer *moved)
{
    const struct merge_piece *pieces = (const void *)result->pieces.data;
    if (weft_buffer_append(&result->overlaps, moved->data, moved->size))
        return WEFT_NO_MEMORY;
    struct merge_overlap *all = (void *)result->overlaps.data;
    size_t count = result->overlaps.size / sizeof(*all);
    result->conflicts += (uint32_t)(moved->size / sizeof(*all));
    for (struct merge_overlap *overlap = all; count > 0 && overlap < all + count; overlap++) {
        for (size_t i = 0; overlap->at[MERGE_RESULT] < 0 && --result->work > 0 &&
                           i < result->pieces.size / sizeof(*pieces);
             i++) {
            int32_t offset = overlap->at[pieces[i].side] - pieces[i].from;
            if (offset >= 0 && offset < pieces[i].size)
                overlap->at[MERGE_RESULT] = pieces[i].at + offset;
        }
        for (enum merge_side side = 0; side < MERGE_SIDES; side++)
            overlap->at[side] = merge_origin(result, side, overlap->at[side], NULL);
    }
    if (moved->size > 0)
        qsort(all, count, sizeof(*all), compare_overlaps);
    return WEFT_OK;
}

static void put_texts(struct merger *merger)
{
    for (struct group group = {0};
         !merger->failed && next_group(&group, merger->result->lines, true);) {
        if (is_settled(merger, &group)) {
            put_remote_until(merger, group.parts[MERGE_REMOTE].start);
            put_twin(merger, group.parts[MERGE_REMOTE], group.parts[MERGE_LOCAL].start);
            merger->remote_at = group.parts[MERGE_REMOTE].end;
            continue;
        }
        bool is_shared = false;
        struct group next = group;
        do {
            is_shared |= has_edits(&next, MERGE_LOCAL) && has_edits(&next, MERGE_REMOTE) &&
                         !is_same_change(merger, &next);
            extend(&group, &next);
        } while (next_group(&next, merger->result->lines, true) &&
                 is_blank(merger, group.end, next.start) && !is_settled(merger, &next));
        merger->result->has_shared_lines |= may_double(merger, &group);
        if (has_edits(&group, MERGE_LOCAL))
            put_lines(merger, &group, is_shared);
    }
    put_remote_until(merger, (int32_t)merger->input->texts[MERGE_REMOTE].size);
}

void merge_init(struct merge *merge, const struct weft_allocator *allocator)
{
    *merge = (struct merge){.work = TOKENS_WORK_MAX};
    for (enum merge_side side = 0; side < MERGE_SIDES; side++)
        weft_buffer_init(&merge->lines[side], allocator);
    for (size_t text = 0; text < MERGE_TEXTS; text++) {
        weft_buffer_init(&merge->reordered[text], allocator);
        weft_buffer_init(&merge->origins[text], allocator);
    }
    weft_buffer_init(&merge->text, allocator);
    weft_buffer_init(&merge->pieces, allocator);
    weft_buffer_init(&merge->overlaps, allocator);
}

void merge_finish(struct merge *merge)
{
    for (size_t text = 0; text < MERGE_TEXTS; text++) {
        weft_buffer_finish(&merge->reordered[text]);
        weft_buffer_finish(&merge->origins[text]);
    }
    for (enum merge_side side = 0; side < MERGE_SIDES; side++)
        weft_buffer_finish(&merge->lines[side]);
    weft_buffer_finish(&merge->text);
    weft_buffer_finish(&merge->pieces);
    weft_buffer_finish(&merge->overlaps);
}

enum weft_status merge_texts(struct merge *merge, const struct merge_input *input)
{
    size_t local_size = input->texts[MERGE_LOCAL].size;
    size_t remote_size = input->texts[MERGE_REMOTE].size;
    if (input->base.size > MERGE_TEXT_BYTES_MAX || local_size > MERGE_TEXT_BYTES_MAX ||
        remote_size > MERGE_TEXT_BYTES_MAX)
        return WEFT_LIMIT;
    struct weft_allocator allocator = merge->text.allocator;
    merge_finish(merge);
    merge_init(merge, &allocator);
    merge->texts[MERGE_BASE] = input->base;
    memcpy(merge->texts, input->texts, sizeof(input->texts));

    struct merge_input unmoved = *input;
    struct merger merger = {.input = &unmoved, .result = merge};
    struct weft_buffer *buffers[] = {&merger.words[0], &merger.words[1], &merger.gaps,
                                     &merger.moved};
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_init(buffers[i], &allocator);
    merger.failed = merge_moves_repeat(merge, &merger.moved, input) != WEFT_OK;
    unmoved.base = merge->texts[MERGE_BASE];
    memcpy(unmoved.texts, merge->texts, sizeof(unmoved.texts));
    put_texts(&merger);
    enum weft_status status = merger.failed ? WEFT_NO_MEMORY : separate_words(merge);
    if (status == WEFT_OK && merge->has_moves)
        status = add_moved_overlaps(merge, &merger.moved);
    if (status == WEFT_OK && merge->has_moves && !input->is_rich)
        status = merge_gaps_repair(merge, input);
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_finish(buffers[i]);
    return status;
}
