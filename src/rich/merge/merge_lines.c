// SPDX-License-Identifier: MIT
// Implements rich/merge/merge_lines.h.
#include "rich/merge/merge_lines.h"

#include <stdlib.h>

#include "base/spans.h"
#include "doc/diff/diff_myers.h"
#include "doc/diff/diff_tokens.h"
#include "doc/diff/word_boundaries.h"
#include "rich/merge/merge_heading.h"

enum {
    /// In one text. A line takes about 60 bytes, and 200 ns to sort.
    LINES_MAX = 1 << 17,
    /// Work is counted in about 1 ns.
    WORD_WORK = 200,
    COMPARISON_WORK = 2000,
};

enum { OLD, NEW };

/// A line or a word in one of two texts.
struct entry {
    uint32_t hash;
    int32_t text; // OLD or NEW
    int32_t line;
    int32_t partner; // the other text's line, if each text has this hash once; otherwise 0
};

/// Pairs the base with one side.
struct pairing {
    struct merge_lines *texts[2];
    enum merge_side side;
    struct weft_buffer entries;
    struct weft_buffer indexes[2], symbols[2]; // uint32_t each: the lines to compare
    struct weft_buffer boxes;
    int64_t work;
    bool failed; // memory ran out
};

static struct span content_of(const struct merge_lines *lines, int32_t index)
{
    struct span text = tokens_part(lines->text, lines->all[index].start, lines->all[index].end);
    text.size -= span_ends(text, span_of_text("\r"));
    return text;
}

/// @return WEFT_OK, WEFT_LIMIT or WEFT_NO_MEMORY.
static enum weft_status split(struct merge_lines *lines, const struct merge_input *input,
                              size_t text)
{
    struct span all = lines->text = text == MERGE_BASE ? input->base : input->texts[text];
    struct merge_line end = {.rank = MERGE_RANK_BLANK};
    enum weft_status status =
        input->is_rich ? WEFT_OK : weft_buffer_append(&lines->buffer, &end, sizeof(end));
    struct span rest = all;
    for (size_t at = 0; at <= all.size && status == WEFT_OK;) {
        size_t size = span_split(&rest, '\n').size;
        struct merge_line line = {.start = (int32_t)at, .end = (int32_t)(at + size)};
        status = lines->buffer.size / sizeof(line) < LINES_MAX
                     ? weft_buffer_append(&lines->buffer, &line, sizeof(line))
                     : WEFT_LIMIT;
        at += size + 1;
    }
    if (status || weft_buffer_append(&lines->buffer, &end, sizeof(end)))
        return status ? status : WEFT_NO_MEMORY;

    struct merge_heading_finder finder = {0};
    lines->all = (void *)lines->buffer.data;
    lines->count = (int32_t)(lines->buffer.size / sizeof(end));
    for (int32_t i = 1; i < lines->count - 1; i++) {
        struct merge_line *line = &lines->all[i];
        line->hash = span_hash(SPAN_HASH_START, content_of(lines, i));
        line->rank = !words_any(content_of(lines, i)) ? MERGE_RANK_BLANK
                     : input->rank ? input->rank(input->context, text, line->start)
                                   : merge_heading_rank(&finder, all, (size_t)line->start);
    }
    return WEFT_OK;
}

static struct merge_line *line_at(const struct pairing *pairing, int text, int32_t index)
{
    return &pairing->texts[text]->all[index];
}

static enum merge_fate fate_of(const struct pairing *pairing, int text, int32_t index)
{
    return line_at(pairing, text, index)->fate[pairing->side];
}

static int32_t partner_of(const struct pairing *pairing, int text, int32_t index)
{
    return line_at(pairing, text, index)->partner[pairing->side];
}

static void set_pair(const struct pairing *pairing, int32_t old, int32_t new, enum merge_fate fate)
{
    line_at(pairing, OLD, old)->partner[pairing->side] = new;
    line_at(pairing, NEW, new)->partner[pairing->side] = old;
    line_at(pairing, OLD, old)->fate[pairing->side] = fate;
    line_at(pairing, NEW, new)->fate[pairing->side] = fate;
}

/// Pairs two lines if they are equal and unpaired. Returns whether it did.
static bool try_pair(const struct pairing *pairing, int32_t old, int32_t new, enum merge_fate fate)
{
    bool fits =
        !fate_of(pairing, OLD, old) && !fate_of(pairing, NEW, new) &&
        span_equal(content_of(pairing->texts[OLD], old), content_of(pairing->texts[NEW], new));
    if (fits)
        set_pair(pairing, old, new, fate);
    return fits;
}

static void append(struct pairing *pairing, struct weft_buffer *list, const void *item, size_t size)
{
    pairing->failed |= weft_buffer_append(list, item, size) != WEFT_OK;
}

// ----------------------------------------------------------------------------------------- anchors

static int compare_hashes(const void *a, const void *b)
{
    const struct entry *x = a;
    const struct entry *y = b;
    return x->hash != y->hash ? (x->hash > y->hash) - (x->hash < y->hash) : x->text - y->text;
}

static int compare_lines(const void *a, const void *b)
{
    const struct entry *x = a;
    const struct entry *y = b;
    return x->line != y->line ? x->line - y->line : x->partner - y->partner;
}

/// Leaves only the base's entries that have a partner, sorted by their lines, and counts them.
/// @param are_lines Whether to set `is_absent`.
static size_t find_unique(struct pairing *pairing, bool are_lines)
{
    struct entry *all = (void *)pairing->entries.data;
    size_t count = pairing->entries.size / sizeof(*all);
    size_t kept = 0;
    if (count == 0)
        return 0;
    qsort(all, count, sizeof(*all), compare_hashes);
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count && all[end].hash == all[first].hash)
            end++;
        bool is_in_both = all[first].text != all[end - 1].text;
        for (size_t i = first; i < end && are_lines; i++)
            line_at(pairing, all[i].text, all[i].line)->is_absent[pairing->side] = !is_in_both;
        if (is_in_both && end - first == 2)
            all[kept++] = (struct entry){.line = all[first].line, .partner = all[first + 1].line};
    }
    qsort(all, kept, sizeof(*all), compare_lines);
    pairing->entries.size = 0;
    return kept;
}

static void pair_equal(struct pairing *pairing)
{
    for (int text = OLD; text <= NEW; text++)
        for (int32_t i = 1; i < pairing->texts[text]->count - 1; i++)
            if (line_at(pairing, text, i)->rank != MERGE_RANK_BLANK)
                append(pairing, &pairing->entries,
                       &(struct entry){line_at(pairing, text, i)->hash, text, i, 0},
                       sizeof(struct entry));
    size_t count = find_unique(pairing, true);
    const struct entry *all = (const void *)pairing->entries.data;
    for (size_t i = 0; i < count; i++)
        line_at(pairing, OLD, all[i].line)->is_unique[pairing->side] =
            try_pair(pairing, all[i].line, all[i].partner, MERGE_MOVED);
}

static bool are_similar(struct pairing *pairing, int32_t old, int32_t new)
{
    struct tokens_texts texts = {content_of(pairing->texts[OLD], old),
                                 content_of(pairing->texts[NEW], new), .work = &pairing->work};
    struct diff_box whole = {0, (int32_t)texts.old_text.size, 0, (int32_t)texts.new_text.size};
    int64_t changed = 0;
    if ((pairing->work -= COMPARISON_WORK) < 0)
        return false;
    pairing->boxes.size = 0;
    pairing->failed |= tokens_diff_words(&pairing->boxes, &texts, whole) != WEFT_OK;
    for (size_t i = 0; i < tokens_count(&pairing->boxes); i++) {
        const struct diff_box *edit = tokens_box(&pairing->boxes, i);
        changed += edit->old_end - edit->old_start + edit->new_end - edit->new_start;
    }
    return 3 * changed <= whole.old_end + whole.new_end;
}

static void list_words(struct pairing *pairing, int text, int32_t index)
{
    struct span line = content_of(pairing->texts[text], index);
    for (size_t at = 0, end; at < line.size && pairing->work > 0; at = end) {
        end = words_next(line, at);
        if (!words_is_at(line, at))
            continue;
        struct entry word = {span_hash(SPAN_HASH_START, (struct span){line.data + at, end - at}),
                             text, index, 0};
        append(pairing, &pairing->entries, &word, sizeof(word));
        pairing->work -= WORD_WORK;
    }
}

/// Pairs a changed line with the one that has most of the words that no other changed line has.
static void pair_similar(struct pairing *pairing)
{
    for (int text = OLD; text <= NEW; text++)
        for (int32_t i = 1; i < pairing->texts[text]->count - 1; i++)
            if (line_at(pairing, text, i)->is_absent[pairing->side])
                list_words(pairing, text, i);
    size_t count = pairing->work > 0 ? find_unique(pairing, false) : 0;
    const struct entry *all = (const void *)pairing->entries.data;
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count && all[end].line == all[first].line)
            end++;
        struct entry median = all[first + (end - first) / 2]; // a majority always includes it
        if (!fate_of(pairing, NEW, median.partner) &&
            are_similar(pairing, median.line, median.partner))
            set_pair(pairing, median.line, median.partner, MERGE_MOVED);
    }
    pairing->work = TOKENS_WORK_MAX / 4;
}

/// Compares the listed lines, and gives those that match a fate.
/// @param are_anchors Whether they are paired already.
static void compare_listed(struct pairing *pairing, enum merge_fate fate, bool are_anchors)
{
    const int32_t *old = (const void *)pairing->indexes[OLD].data;
    const int32_t *new = (const void *)pairing->indexes[NEW].data;
    const uint32_t *symbols[] = {(const void *)pairing->symbols[OLD].data,
                                 (const void *)pairing->symbols[NEW].data};
    struct diff_box rest = {0, (int32_t)(pairing->indexes[OLD].size / sizeof(*old)), 0,
                            (int32_t)(pairing->indexes[NEW].size / sizeof(*new))};
    while (!pairing->failed && rest.old_start < rest.old_end && rest.new_start < rest.new_end &&
           symbols[OLD][rest.old_start] == symbols[NEW][rest.new_start])
        rest.old_start++, rest.new_start++; // of several equal lines, the first one stays
    pairing->boxes.size = 0;
    if (rest.old_start == rest.old_end || rest.new_start == rest.new_end)
        append(pairing, &pairing->boxes, &rest, sizeof(rest));
    else if (!pairing->failed)
        pairing->failed = diff_symbols(&pairing->boxes, &pairing->work, symbols[OLD], symbols[NEW],
                                       rest) != WEFT_OK;

    for (size_t i = 0; i <= tokens_count(&pairing->boxes) && !pairing->failed; i++) {
        struct diff_box gap = i < tokens_count(&pairing->boxes) ? *tokens_box(&pairing->boxes, i)
                                                                : (struct diff_box){0};
        for (int32_t a = gap.old_end, b = gap.new_end; a < rest.old_end; a++, b++)
            if (are_anchors)
                set_pair(pairing, old[a], partner_of(pairing, OLD, old[a]), fate);
            else
                try_pair(pairing, old[a], new[b], fate);
        rest.old_end = gap.old_start;
    }
    for (int text = OLD; text <= NEW; text++)
        pairing->indexes[text].size = pairing->symbols[text].size = 0;
}

static void list_line(struct pairing *pairing, int text, int32_t index, uint32_t symbol)
{
    append(pairing, &pairing->indexes[text], &index, sizeof(index));
    append(pairing, &pairing->symbols[text], &symbol, sizeof(symbol));
}

static void find_anchors(struct pairing *pairing)
{
    set_pair(pairing, 0, 0, MERGE_STAYS);
    set_pair(pairing, pairing->texts[OLD]->count - 1, pairing->texts[NEW]->count - 1, MERGE_STAYS);
    pair_equal(pairing);
    pair_similar(pairing);
    for (int text = OLD; text <= NEW; text++)
        for (int32_t i = 0; i < pairing->texts[text]->count; i++)
            if (fate_of(pairing, text, i) == MERGE_MOVED)
                list_line(pairing, text, i,
                          (uint32_t)(text == OLD ? i : partner_of(pairing, NEW, i)));
    compare_listed(pairing, MERGE_STAYS, true);
}

/// If one side has removed a line, a similar one elsewhere in the other side is a new line.
static void drop_doubtful_anchors(const struct pairing *pairing)
{
    for (int32_t i = 1; i < pairing->texts[OLD]->count - 1; i++) {
        const struct merge_line *line = line_at(pairing, OLD, i);
        if (line->fate[pairing->side] == MERGE_MOVED && line->is_absent[pairing->side] &&
            !line->fate[!pairing->side])
            set_pair(pairing, i, line->partner[pairing->side], MERGE_UNPAIRED);
    }
}

// ------------------------------------------------------------------------------------- other lines

/// Returns whether a line takes the unpaired lines below it along, if it can.
static bool leads(const struct pairing *pairing, int text, int32_t index)
{
    enum merge_fate fate = fate_of(pairing, text, index);
    int32_t old = text == OLD ? index : partner_of(pairing, NEW, index);
    return fate == MERGE_STAYS ||
           (fate == MERGE_MOVED && !merge_rank_is_item(line_at(pairing, OLD, old)->rank));
}

static void pair_children(const struct pairing *pairing)
{
    for (int32_t i = 1; i < pairing->texts[OLD]->count; i++) {
        if (!fate_of(pairing, OLD, i) || leads(pairing, OLD, i))
            continue;
        uint32_t rank = line_at(pairing, OLD, i)->rank;
        while (line_at(pairing, OLD, i + 1)->rank > rank &&
               line_at(pairing, OLD, i + 1)->rank != MERGE_RANK_BLANK &&
               try_pair(pairing, i + 1, partner_of(pairing, OLD, i) + 1, MERGE_MOVED))
            i++;
    }
}

static void pair_below_anchors(struct pairing *pairing)
{
    for (int32_t i = 0, next = 0; i < pairing->texts[OLD]->count - 1; i = next) {
        for (int text = NEW; text >= OLD; text--)
            for (next = (text == OLD ? i : partner_of(pairing, OLD, i)) + 1;
                 !leads(pairing, text, next); next++)
                if (!fate_of(pairing, text, next))
                    list_line(pairing, text, next, line_at(pairing, text, next)->hash);
        compare_listed(pairing, fate_of(pairing, OLD, i), false);
    }
}

static void pair_neighbours(const struct pairing *pairing)
{
    int32_t last = pairing->texts[OLD]->count - 1;
    for (int32_t i = 0; i < last; i++)
        if (fate_of(pairing, OLD, i))
            try_pair(pairing, i + 1, partner_of(pairing, OLD, i) + 1, fate_of(pairing, OLD, i));
    for (int32_t i = last; i > 0; i--)
        if (fate_of(pairing, OLD, i))
            try_pair(pairing, i - 1, partner_of(pairing, OLD, i) - 1, fate_of(pairing, OLD, i));
}

/// Ties the lines [first, end) of the base, which the side has removed or rewritten. Removed ones
/// are tied only to a heading or a parent above them: siblings can be removed wherever they are.
static void tie_lines(const struct pairing *pairing, int32_t first, int32_t end, bool is_rewritten)
{
    uint32_t rank = MERGE_RANK_BLANK; // the lowest so far
    while (end > first && line_at(pairing, OLD, end - 1)->rank == MERGE_RANK_BLANK)
        end--;
    for (struct merge_line *line = line_at(pairing, OLD, first); first++ < end; line++) {
        bool is_blank = line->rank == MERGE_RANK_BLANK;
        line->is_tied[pairing->side] =
            is_rewritten ? rank != MERGE_RANK_BLANK : !is_blank && line->rank > rank;
        rank = line->rank < rank ? line->rank : rank;
    }
}

/// Pairs the lines that have been replaced by as many others, and ties the rest.
static void pair_gaps(const struct pairing *pairing)
{
    for (int32_t i = 0, end; i < pairing->texts[OLD]->count - 1; i = end) {
        int32_t new = partner_of(pairing, OLD, i);
        int32_t new_end = new + 1;
        bool has_words = false;
        for (end = i + 1; !fate_of(pairing, OLD, end);)
            end++;
        for (; !fate_of(pairing, NEW, new_end); new_end++)
            has_words |= line_at(pairing, NEW, new_end)->rank != MERGE_RANK_BLANK;
        bool is_in_place = new_end == partner_of(pairing, OLD, end);
        if (is_in_place && new_end - new == end - i)
            for (int32_t k = 1; i + k < end; k++)
                set_pair(pairing, i + k, new + k, fate_of(pairing, OLD, i));
        else
            tie_lines(pairing, i + 1, end, is_in_place && has_words);
    }
}

enum weft_status merge_lines_pair(struct merge_lines lines[MERGE_TEXTS],
                                  const struct merge_input *input)
{
    enum weft_status status = split(&lines[MERGE_BASE], input, MERGE_BASE);
    for (enum merge_side side = 0; side < MERGE_SIDES && status == WEFT_OK; side++)
        status = split(&lines[side], input, side);
    if (status) {
        lines[MERGE_BASE].count = lines[MERGE_LOCAL].count = 0;
        return status == WEFT_LIMIT ? WEFT_OK : status;
    }

    struct pairing pairing = {.texts[OLD] = &lines[MERGE_BASE]};
    struct weft_buffer *buffers[] = {&pairing.entries,      &pairing.boxes,
                                     &pairing.indexes[OLD], &pairing.indexes[NEW],
                                     &pairing.symbols[OLD], &pairing.symbols[NEW]};
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_init(buffers[i], &lines[MERGE_BASE].buffer.allocator);
    for (int step = 0; step < 3 * MERGE_SIDES && !pairing.failed; step++) {
        pairing.side = (enum merge_side)(step % MERGE_SIDES);
        pairing.texts[NEW] = &lines[pairing.side];
        pairing.entries.size = 0;
        pairing.work = TOKENS_WORK_MAX / 4;
        if (step < MERGE_SIDES) {
            find_anchors(&pairing);
        } else if (step < 2 * MERGE_SIDES) {
            drop_doubtful_anchors(&pairing);
        } else {
            pair_children(&pairing);
            pair_below_anchors(&pairing);
            pair_neighbours(&pairing);
            pair_gaps(&pairing);
        }
    }
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        weft_buffer_finish(buffers[i]);
    return pairing.failed ? WEFT_NO_MEMORY : WEFT_OK;
}
