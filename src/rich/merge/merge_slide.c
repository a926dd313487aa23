// SPDX-License-Identifier: MIT
// Implements rich/merge/merge_slide.h.
#include "rich/merge/merge_slide.h"

#include "base/spans.h"
#include "doc/diff/diff_tokens.h"
#include "doc/diff/word_boundaries.h"

/// One side's edit, and an edit of the other side that it may move to.
struct slide {
    struct span base, text, other_text;
    const struct weft_buffer *edits;
    size_t index;
    const struct diff_box *target;
};

/// Moves the insertion to a place in the base, unless that would reach another edit of its side.
static void move_to(const struct slide *slide, int32_t at)
{
    struct diff_box *edit = tokens_box(slide->edits, slide->index);
    int32_t step = at - edit->old_start;
    if ((slide->index == 0 || edit[-1].old_end < at) &&
        (slide->index + 1 == tokens_count(slide->edits) || edit[1].old_start > at))
        *edit = (struct diff_box){at, at, edit->new_start + step, edit->new_end + step};
}

/// Moves an insertion over a space or a line break, if the other side's edit there has its words
/// too: "a [new ]b" becomes "a[ new] b". They are then in one group.
static void slide_over_space(const struct slide *slide)
{
    const struct diff_box *edit = tokens_box(slide->edits, slide->index);
    const struct diff_box *target = slide->target;
    int32_t step = target->old_end < edit->old_start ? -1 : 1;
    int32_t at = edit->old_start + step;
    if (at != (step < 0 ? target->old_end : target->old_start))
        return;

    uint8_t gap = slide->base.data[step < 0 ? at : at - 1];
    struct span text = tokens_part(slide->text, edit->new_start, edit->new_end);
    struct span theirs = tokens_part(slide->other_text, target->new_start, target->new_end);
    if (gap > ' ' || text.data[step < 0 ? text.size - 1 : 0] != gap)
        return;
    text = (struct span){text.data + (step > 0), text.size - 1};
    if (words_any(text) && (step < 0 ? span_ends(theirs, text) : span_begins(theirs, text)))
        move_to(slide, at);
}

/// Returns whether the target is an insertion in the same line that gives the same text.
static bool is_same_insertion(const struct slide *slide)
{
    const struct diff_box *edit = tokens_box(slide->edits, slide->index);
    const struct diff_box *target = slide->target;
    int32_t size = edit->new_end - edit->new_start;
    int32_t step = target->old_start - edit->old_start;
    if (target->old_start != target->old_end || target->new_end - target->new_start != size)
        return false;

    // Both texts are compared from the first of the two places to the last.
    int32_t before = step < 0 ? -step : 0;
    int32_t after = step > 0 ? step : 0;
    struct span gap = tokens_part(slide->base, edit->old_start - before, edit->old_start + after);
    if (edit->new_start < before || (size_t)edit->new_end + (size_t)after > slide->text.size ||
        target->new_start < after ||
        (size_t)target->new_end + (size_t)before > slide->other_text.size)
        return false;
    struct span own = tokens_part(slide->text, edit->new_start - before, edit->new_end + after);
    return span_equal(own, tokens_part(slide->other_text, target->new_start - after,
                                       target->new_end + before)) &&
           span_begins(own, gap) && span_ends(own, gap) && words_any(own) &&
           !memchr(gap.data, '\n', gap.size);
}

static void slide_side(const struct weft_buffer edits[MERGE_SIDES], const struct merge_input *input,
                       enum merge_side side, bool is_shared)
{
    const struct weft_buffer *others = &edits[!side];
    struct slide slide = {input->base, input->texts[side], input->texts[!side],
                          .edits = &edits[side]};
    for (size_t next = 0; slide.index < tokens_count(slide.edits); slide.index++) {
        const struct diff_box *edit = tokens_box(slide.edits, slide.index);
        int32_t at = edit->old_start;
        while (next < tokens_count(others) && tokens_box(others, next)->old_end < at)
            next++;
        if (edit->old_end > at ||
            (next < tokens_count(others) && tokens_box(others, next)->old_start <= at))
            continue;

        for (size_t i = next - (next > 0);
             i <= next && i < tokens_count(others) && edit->old_start == at; i++) {
            slide.target = tokens_box(others, i);
            if (is_same_insertion(&slide))
                move_to(&slide, slide.target->old_start);
            else if (is_shared)
                slide_over_space(&slide);
        }
    }
}

void merge_slide_insertions(const struct weft_buffer edits[MERGE_SIDES],
                            const struct merge_input *input, bool is_shared)
{
    for (enum merge_side side = 0; side < MERGE_SIDES; side++)
        slide_side(edits, input, side, is_shared);
}
