// SPDX-License-Identifier: MIT
// Implements rich/merge/merge_moves.h, and merge_origin(). It finds the runs of lines that each
// side has moved, puts the lines of the base in order, and then sorts each text like that.
#include "rich/merge/merge_moves.h"

#include <stdlib.h>

#include "base/spans.h"
#include "doc/diff/diff_tokens.h"
#include "doc/diff/word_boundaries.h"
#include "rich/merge/merge_lines.h"

enum {
    /// How many runs may have been moved into each other. More are taken for a cycle.
    NESTING_MAX = 16,
    FILTER_BITS = 1 << 14,
};

/// A slot is a place beside a line of the base: 3 times its index, plus one of these.
enum { BEFORE, AT, AFTER, SLOTS };

/// Lines of the base that a side has moved together. Run 0 is the whole base.
struct run {
    int32_t first, last;
    uint32_t rank; // the lowest of its lines
    enum merge_side side;
    int32_t above, below; // the nearest lines of the base that stay, around its new place
    int32_t slot;
    int32_t next; // in the same slot; 0: none
    bool is_conflict;
};

struct mover {
    const struct merge_input *input;
    struct merge_lines lines[MERGE_TEXTS];
    struct merge_line *base;
    struct weft_buffer runs;
    struct weft_buffer
        slots;      // int32_t each: the first run there, or 0; later struct sorted_line each
    int32_t placed; // lines of the base that have their position
};

/// A line of a text, and where it goes.
struct sorted_line {
    int32_t slot; // in the new order
    int32_t index;
};

/// A line in the order of the result.
struct origin {
    int32_t at;   // in the new text
    int32_t from; // in the input
};

/// Returns false if the edits of lines show that none can have met a move.
static bool may_have_moves(const struct merge_input *input,
                           const struct weft_buffer edits[MERGE_SIDES])
{
    for (enum merge_side side = 0; side < MERGE_SIDES; side++) {
        uint8_t removed[FILTER_BITS / 8] = {0}; // a bit for the hash of each line
        size_t count = tokens_count(&edits[side]);
        for (size_t i = 0; i < 2 * count && count > 1; i++) {
            const struct diff_box *edit = tokens_box(&edits[side], i % count);
            struct span rest =
                i < count ? tokens_part(input->base, edit->old_start, edit->old_end)
                          : tokens_part(input->texts[side], edit->new_start, edit->new_end);
            while (rest.size > 0) {
                struct span line = span_split(&rest, '\n');
                line.size -= span_ends(line, span_of_text("\r"));
                uint32_t bit = span_hash(SPAN_HASH_START, line) % FILTER_BITS;
                if (i < count)
                    removed[bit / 8] |= (uint8_t)(words_any(line) << bit % 8);
                else if (removed[bit / 8] >> bit % 8 & 1)
                    return true;
            }
        }
    }
    // A line that was moved and changed looks removed. That matters if both have changed it.
    for (size_t i = 0, j = 0; i < tokens_count(&edits[0]) && j < tokens_count(&edits[1]);) {
        const struct diff_box *a = tokens_box(&edits[0], i);
        const struct diff_box *b = tokens_box(&edits[1], j);
        if (a->old_start < b->old_end && b->old_start < a->old_end)
            return true;
        ++*(a->old_end <= b->old_end ? &i : &j);
    }
    return false;
}

// -------------------------------------------------------------------------------------------- runs

static struct run *run_at(const struct mover *mover, int32_t index)
{
    return (struct run *)(void *)mover->runs.data + index;
}

static int32_t count_runs(const struct mover *mover)
{
    return (int32_t)(mover->runs.size / sizeof(struct run));
}

static int32_t next_paired(const struct merge_line *lines, enum merge_side side, int32_t index)
{
    while (!lines[++index].fate[side])
        continue;
    return index;
}

/// Returns whether the next line with words, above or below one, is in only one of two texts.
static bool has_unpaired_neighbour(const struct merge_line *line, enum merge_side side, int step)
{
    line += line[step].rank == MERGE_RANK_BLANK && !line[step].fate[side] ? 2 * step : step;
    return line->rank != MERGE_RANK_BLANK && !line->fate[side];
}

/// Returns whether both sides have removed a run, and one has written the same lines as a part of
/// something new. That happens to a fence or a tag by chance.
static bool is_coincidence(const struct mover *mover, const struct run *run)
{
    const struct merge_line *first = &mover->base[run->first];
    const struct merge_line *last = &mover->base[run->last];
    const struct merge_line *lines = mover->lines[run->side].all;
    for (const struct merge_line *line = first; line <= last; line++)
        if (line->fate[!run->side] && line->rank != MERGE_RANK_BLANK)
            return false;
    return (has_unpaired_neighbour(first, run->side, -1) ||
            has_unpaired_neighbour(last, run->side, 1)) &&
           (has_unpaired_neighbour(&lines[first->partner[run->side]], run->side, -1) ||
            has_unpaired_neighbour(&lines[last->partner[run->side]], run->side, 1));
}

/// Lists a run, together with the removed lines that belong to it, unless it tears an edit apart.
static enum weft_status add_run(struct mover *mover, struct run run)
{
    struct merge_line *base = mover->base;
    bool tears = is_coincidence(mover, &run);
    for (int32_t i = run.first; i <= run.last; i++)
        run.rank = base[i].rank < run.rank ? base[i].rank : run.rank;
    while (!base[run.last + 1].fate[run.side] && base[run.last + 1].rank > run.rank)
        run.last++;
    tears |= base[run.first].is_tied[!run.side] || base[run.last + 1].is_tied[!run.side];
    for (struct merge_line *line = base + run.first; line <= base + run.last; line++) {
        if (tears && line->fate[run.side])
            line->fate[run.side] =
                mover->lines[run.side].all[line->partner[run.side]].fate[run.side] = MERGE_UNPAIRED;
        line->run[run.side] = tears ? 0 : count_runs(mover);
    }
    return tears ? WEFT_OK : weft_buffer_append(&mover->runs, &run, sizeof(run));
}

static enum weft_status find_runs(struct mover *mover, enum merge_side side)
{
    const struct merge_line *lines = mover->lines[side].all;
    enum weft_status status = WEFT_OK;
    int32_t above = 0;
    int32_t open = count_runs(mover); // the first run without `below`
    for (int32_t i = 0; i < mover->lines[side].count - 1 && status == WEFT_OK;) {
        i = next_paired(lines, side, i);
        int32_t old = lines[i].partner[side];
        if (lines[i].fate[side] == MERGE_STAYS) {
            for (above = old; open < count_runs(mover); open++)
                run_at(mover, open)->below = old;
            continue;
        }
        struct run run = {old, old, MERGE_RANK_BLANK, side, .above = above};
        for (int32_t next; lines[next = next_paired(lines, side, i)].fate[side] == MERGE_MOVED &&
                           lines[next].partner[side] == next_paired(mover->base, side, run.last);
             i = next)
            run.last = lines[next].partner[side];
        status = add_run(mover, run);
    }
    return status;
}

/// Returns the run that decides where a line of the base goes.
static int32_t owner_of(const struct mover *mover, int32_t line)
{
    int32_t a = mover->base[line].run[0];
    int32_t b = mover->base[line].run[1];
    if (a == 0 || b == 0)
        return a + b;
    int32_t order = (run_at(mover, a)->last - run_at(mover, a)->first) -
                    (run_at(mover, b)->last - run_at(mover, b)->first);
    return (order != 0 ? order < 0 : a < b) ? a : b;
}

/// Returns the slot for lines that a side has put between two lines of the base.
static int32_t find_slot(const struct mover *mover, enum merge_side side, int32_t above,
                         int32_t below, uint32_t rank)
{
    int32_t run = mover->base[above].run[!side];
    bool stays_behind = run != 0 && !mover->base[above].run[side] &&
                        !mover->base[below].run[!side] && rank <= run_at(mover, run)->rank;
    return stays_behind ? SLOTS * below + BEFORE : SLOTS * above + AFTER;
}

static void find_conflict(const struct mover *mover, struct run *run)
{
    int32_t index = mover->base[run->first].run[!run->side];
    const struct run *rival = run_at(mover, index);
    if (index != 0 && rival->first == run->first)
        run->is_conflict = rival > run && rival->above != run->above;
    else if (index != 0)
        run->is_conflict = rival->last < run->last;
}

/// Gives each run a slot from which the whole base can be reached.
static void place_runs(struct mover *mover)
{
    int32_t *slots = (void *)mover->slots.data;
    for (struct run *run = run_at(mover, 1); run < run_at(mover, count_runs(mover)); run++) {
        run->slot = find_slot(mover, run->side, run->above, run->below, run->rank);
        find_conflict(mover, run);
    }
    for (int32_t i = count_runs(mover) - 1; i > 0; i--) {
        struct run *run = run_at(mover, i);
        int32_t outer = i;
        for (int depth = 0; depth < NESTING_MAX && outer != 0; depth++)
            outer = owner_of(mover, run_at(mover, outer)->slot / SLOTS);
        if (outer != 0) { // each side has moved a run into the other's, so this one stays
            int32_t line = run->first;
            while ((outer = owner_of(mover, line)) != 0)
                line = run_at(mover, outer)->first - 1;
            run->slot = SLOTS * line + AFTER;
            run->is_conflict = true;
        }
        run->next = slots[run->slot];
        slots[run->slot] = i;
    }
}

/// Gives positions to the lines of a run, and to those that were moved into it.
static void number_lines(struct mover *mover, int32_t index)
{
    const int32_t *slots = (const void *)mover->slots.data;
    const struct run *run = run_at(mover, index);
    for (int32_t slot = SLOTS * run->first; slot < SLOTS * (run->last + 1); slot++) {
        if (owner_of(mover, slot / SLOTS) != index)
            continue;
        if (slot % SLOTS == AT)
            mover->base[slot / SLOTS].position = mover->placed++;
        for (int32_t inner = slots[slot]; inner != 0; inner = run_at(mover, inner)->next)
            number_lines(mover, inner);
    }
}

// ------------------------------------------------------------------------------------------- texts

static int compare_sorted(const void *a, const void *b)
{
    const struct sorted_line *x = a;
    const struct sorted_line *y = b;
    return x->slot != y->slot ? x->slot - y->slot : x->index - y->index;
}

/// Returns the slot of the unpaired lines of a side that begin at an index.
static int32_t find_new_slot(const struct mover *mover, enum merge_side side, int32_t index)
{
    const struct merge_line *lines = mover->lines[side].all;
    int32_t above = lines[index - 1].partner[side];
    int32_t below = lines[next_paired(lines, side, index)].partner[side];
    for (int32_t i = above + 1; i < below && next_paired(mover->base, side, above) == below; i++)
        if (mover->base[i].rank != MERGE_RANK_BLANK)
            return SLOTS * i + AT; // they replace this line
    while (lines[index].rank == MERGE_RANK_BLANK && !lines[index + 1].fate[side])
        index++;
    return find_slot(mover, side, above, below, lines[index].rank);
}

static void sort_lines(struct sorted_line *sorted, const struct mover *mover, size_t text)
{
    const struct merge_lines *lines = &mover->lines[text];
    for (int32_t i = 0, slot = 0; i < lines->count; i++) {
        if (text == MERGE_BASE)
            slot = SLOTS * i + AT;
        else if (lines->all[i].fate[text])
            slot = SLOTS * lines->all[i].partner[text] + AT;
        else if (lines->all[i - 1].fate[text])
            slot = find_new_slot(mover, (enum merge_side)text, i);
        sorted[i] =
            (struct sorted_line){SLOTS * mover->base[slot / SLOTS].position + slot % SLOTS, i};
    }
    qsort(sorted, (size_t)lines->count, sizeof(*sorted), compare_sorted);
}

/// Writes a text in the new order. The positions of its lines are then in that text, and
/// `slots` has their order.
static enum weft_status write_text(struct merge *merge, struct mover *mover, size_t text)
{
    struct merge_lines *lines = &mover->lines[text];
    struct weft_buffer *out = &merge->reordered[text];
    bool is_rich = mover->input->is_rich;
    mover->slots.size = 0;
    if (weft_buffer_reserve(&mover->slots, (size_t)lines->count * sizeof(struct sorted_line)) ||
        weft_buffer_reserve(out, lines->text.size + 1))
        return WEFT_NO_MEMORY;
    struct sorted_line *sorted = (void *)mover->slots.data;
    sort_lines(sorted, mover, text);
    for (int32_t i = !is_rich; i < lines->count - 1; i++) {
        struct merge_line *line = &lines->all[sorted[i].index];
        struct span content = tokens_part(lines->text, line->start, line->end);
        if (i > !is_rich)
            out->data[out->size++] = '\n';
        int32_t lead = is_rich && i > 0; // its "\n"
        struct origin origin = {(int32_t)out->size - lead, line->start - lead};
        line->start = (int32_t)out->size;
        line->end = line->start + (int32_t)content.size;
        if (weft_buffer_append(&merge->origins[text], &origin, sizeof(origin)) ||
            weft_buffer_append(out, content.data, content.size))
            return WEFT_NO_MEMORY;
    }
    merge->texts[text] = span_of_buffer(out);
    return WEFT_OK;
}

static enum weft_status reorder(struct merge *merge, struct weft_buffer *conflicts,
                                struct mover *mover)
{
    size_t size = SLOTS * (size_t)mover->lines[MERGE_BASE].count * sizeof(int32_t);
    if (weft_buffer_reserve(&mover->slots, size))
        return WEFT_NO_MEMORY;
    memset(mover->slots.data, 0, size);
    place_runs(mover);
    number_lines(mover, 0);
    if (write_text(merge, mover, MERGE_LOCAL) || write_text(merge, mover, MERGE_REMOTE) ||
        write_text(merge, mover, MERGE_BASE))
        return WEFT_NO_MEMORY;

    for (const struct run *run = run_at(mover, 1); run < run_at(mover, count_runs(mover)); run++) {
        const struct merge_line *line = &mover->base[run->first];
        struct merge_overlap overlap = {.at[MERGE_RESULT] = -1};
        for (enum merge_side side = 0; side < MERGE_SIDES; side++)
            overlap.at[side] =
                line->fate[side] ? mover->lines[side].all[line->partner[side]].start : -1;
        if (run->is_conflict && run->rank != MERGE_RANK_BLANK &&
            weft_buffer_append(conflicts, &overlap, sizeof(overlap)))
            return WEFT_NO_MEMORY;
    }
    return WEFT_OK;
}

// ------------------------------------------------------------------------------------------- edits

/// Appends the edits of lines in a part of the base and a side's text.
static enum weft_status diff_lines(struct merge *merge, enum merge_side side, bool is_rich,
                                   struct diff_box part)
{
    struct weft_buffer *edits = &merge->lines[side];
    struct tokens_texts texts = {
        tokens_part(merge->texts[MERGE_BASE], part.old_start, part.old_end),
        tokens_part(merge->texts[side], part.new_start, part.new_end), is_rich, &merge->work};
    size_t first = tokens_count(edits);
    if (span_equal(texts.old_text, texts.new_text))
        return WEFT_OK;
    enum weft_status status = tokens_diff_lines(edits, &texts);
    for (size_t i = first; i < tokens_count(edits); i++) {
        struct diff_box *edit = tokens_box(edits, i);
        *edit = (struct diff_box){edit->old_start + part.old_start, edit->old_end + part.old_start,
                                  edit->new_start + part.new_start, edit->new_end + part.new_start};
    }
    return status;
}

static struct diff_box whole_texts(const struct merge *merge, enum merge_side side)
{
    return (struct diff_box){0, (int32_t)merge->texts[MERGE_BASE].size, 0,
                             (int32_t)merge->texts[side].size};
}

/// Returns where a line is in the base and in a side, with its "\n", if both have just that once.
static bool find_anchor(struct diff_box *out, const struct merge *merge, const struct mover *mover,
                        const struct merge_line *line, enum merge_side side)
{
    if (!line->is_unique[side] || !line->fate[side])
        return false;
    const struct merge_line *partner = &mover->lines[side].all[line->partner[side]];
    int32_t lead = mover->input->is_rich;
    struct diff_box whole = whole_texts(merge, side);
    *out = (struct diff_box){line->start - lead, line->end + !lead, partner->start - lead,
                             partner->end + !lead};
    return out->old_end <= whole.old_end && out->new_end <= whole.new_end &&
           line->end - line->start == partner->end - partner->start;
}

/// Returns whether a side's edits change a line that it has kept. If it has removed one section and
/// added another from the same template, it takes fewer edits to shift all headings.
static bool shifts_lines(const struct merge *merge, const struct mover *mover, enum merge_side side)
{
    const struct weft_buffer *edits = &merge->lines[side];
    struct diff_box anchor;
    for (size_t i = 0, edit = 0; i < (size_t)mover->lines[MERGE_BASE].count; i++) {
        if (!find_anchor(&anchor, merge, mover, &mover->base[i], side))
            continue;
        while (edit < tokens_count(edits) && tokens_box(edits, edit)->old_end <= anchor.old_start)
            edit++;
        if (edit < tokens_count(edits) && tokens_box(edits, edit)->old_start < anchor.old_end)
            return true;
    }
    return false;
}

/// Finds a side's edits of lines again, between those that both texts have once.
static enum weft_status diff_between_anchors(struct merge *merge, const struct mover *mover,
                                             enum merge_side side)
{
    const struct sorted_line *sorted = (const void *)mover->slots.data;
    struct diff_box rest = whole_texts(merge, side);
    enum weft_status status = WEFT_OK;
    merge->lines[side].size = 0;
    merge->work += TOKENS_WORK_MAX / 2;
    for (int32_t i = 0; i < mover->lines[MERGE_BASE].count && status == WEFT_OK; i++) {
        struct diff_box anchor;
        if (!find_anchor(&anchor, merge, mover, &mover->base[sorted[i].index], side))
            continue;
        status = diff_lines(
            merge, side, mover->input->is_rich,
            (struct diff_box){rest.old_start, anchor.old_start, rest.new_start, anchor.new_start});
        rest.old_start = anchor.old_end;
        rest.new_start = anchor.new_end;
    }
    return status ? status : diff_lines(merge, side, mover->input->is_rich, rest);
}

static enum weft_status repeat(struct merge *merge, struct weft_buffer *conflicts,
                               struct mover *mover)
{
    enum weft_status status = merge_lines_pair(mover->lines, mover->input);
    struct run whole = {.last = mover->lines[MERGE_BASE].count - 1};
    if (status || whole.last < 0)
        return status;
    mover->base = mover->lines[MERGE_BASE].all;
    // The runs that are listed first win ties.
    enum merge_side first = span_compare(mover->input->texts[0], mover->input->texts[1]) > 0;
    if (weft_buffer_append(&mover->runs, &whole, sizeof(whole)) || find_runs(mover, first) ||
        find_runs(mover, !first))
        return WEFT_NO_MEMORY;
    merge->has_moves = count_runs(mover) > 1 || shifts_lines(merge, mover, MERGE_LOCAL) ||
                       shifts_lines(merge, mover, MERGE_REMOTE);
    if (merge->has_moves &&
        (reorder(merge, conflicts, mover) || diff_between_anchors(merge, mover, MERGE_LOCAL) ||
         diff_between_anchors(merge, mover, MERGE_REMOTE)))
        return WEFT_NO_MEMORY;
    return WEFT_OK;
}

enum weft_status merge_moves_repeat(struct merge *merge, struct weft_buffer *conflicts,
                                    const struct merge_input *input)
{
    for (enum merge_side side = 0; side < MERGE_SIDES; side++)
        if (diff_lines(merge, side, input->is_rich, whole_texts(merge, side)))
            return WEFT_NO_MEMORY;
    bool is_one_sided = merge->lines[MERGE_LOCAL].size == 0 || merge->lines[MERGE_REMOTE].size == 0;
    if (!input->rank && ((is_one_sided && !input->is_rich) || !may_have_moves(input, merge->lines)))
        return WEFT_OK;

    struct mover mover = {.input = input};
    struct weft_buffer *buffers[] = {&mover.runs, &mover.slots, &mover.lines[MERGE_BASE].buffer,
                                     &mover.lines[MERGE_LOCAL].buffer,
                                     &mover.lines[MERGE_REMOTE].buffer};
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_init(buffers[i], &conflicts->allocator);
    enum weft_status status = repeat(merge, conflicts, &mover);
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_finish(buffers[i]);
    return status;
}

int32_t merge_origin(const struct merge *merge, size_t text, int32_t at, int32_t *size)
{
    const struct origin *all = (const void *)merge->origins[text].data;
    size_t count = merge->origins[text].size / sizeof(*all);
    size_t low = 0;
    if (count == 0 || at < 0)
        return at;
    for (size_t high = count; high - low > 1;) {
        size_t middle = low + (high - low) / 2;
        *(all[middle].at <= at ? &low : &high) = middle;
    }
    if (size && low + 1 < count && all[low + 1].at - at < *size)
        *size = all[low + 1].at - at;
    return all[low].from + at - all[low].at;
}
