// SPDX-License-Identifier: MIT
// Implements rich/merge/merge_gaps.h.
#include "rich/merge/merge_gaps.h"

#include <stdlib.h>

#include "base/spans.h"
#include "rich/merge/merge_heading.h"

enum { ABOVE, BELOW };
/// The hashes of two lines that stand for the ends of a text. Only they own the gaps there.
enum : uint32_t { START = 0, END = 1 };

/// A line of one side that has text.
struct line {
    uint32_t hash;
    uint32_t next; // the hash of the line below
    enum merge_side side;
    uint32_t heights[2]; // a bit for each; the first of several equal lines has those of all
    struct span gaps[2]; // NULL: it owns none there
};

/// Walks through the gaps of a text.
struct reader {
    struct span rest;
    struct span gap;
    struct span line;   // below the gap
    uint32_t hashes[2]; // of the lines above and below the gap
};

static void read_gap(struct reader *reader)
{
    struct span text = reader->rest;
    struct span line = {};
    for (struct span rest = text; rest.size > 0 && merge_heading_trim(line).size == 0;)
        line = span_split(&rest, '\n');
    if (merge_heading_trim(line).size == 0)
        line = (struct span){text.data + text.size, 0};
    line.size -= span_ends(line, span_of_text("\r"));

    reader->gap = (struct span){text.data, (size_t)(line.data - text.data)};
    reader->line = line;
    reader->rest = (struct span){line.data + line.size, text.size - reader->gap.size - line.size};
    reader->hashes[ABOVE] = reader->hashes[BELOW];
    reader->hashes[BELOW] = line.size > 0 ? span_hash(SPAN_HASH_START, line) | 2 : END;
}

/// Returns the bit for the number of line breaks in a gap.
static uint32_t height_of(struct span gap)
{
    unsigned breaks = 0;
    for (size_t i = 0; i < gap.size && breaks < 31; i++)
        breaks += gap.data[i] == '\n';
    return 1U << breaks;
}

static void set_gap(struct line *line, int where, struct span gap)
{
    line->gaps[where] = gap;
    line->heights[where] = height_of(gap);
}

static enum weft_status list_lines(struct weft_buffer *lines, struct span text,
                                   enum merge_side side)
{
    struct reader reader = {.rest = text};
    struct line upper = {START, .side = side};
    while (upper.hash != END) {
        read_gap(&reader);
        struct line lower = {reader.hashes[BELOW], .side = side};
        upper.next = lower.hash;
        if (lower.hash != END)
            set_gap(&upper, BELOW, reader.gap);
        if (upper.hash != START)
            set_gap(&lower, ABOVE, reader.gap);
        if (weft_buffer_append(lines, &upper, sizeof(upper)))
            return WEFT_NO_MEMORY;
        upper = lower;
    }
    return weft_buffer_append(lines, &upper, sizeof(upper));
}

static int compare_lines(const void *a, const void *b)
{
    const struct line *x = a;
    const struct line *y = b;
    return (x->hash > y->hash) - (x->hash < y->hash);
}

/// The lines of both sides, sorted by their hashes.
struct lines {
    struct line *all;
    size_t count;
};

static void sort_lines(struct lines lines)
{
    qsort(lines.all, lines.count, sizeof(*lines.all), compare_lines);
    for (struct line *line = lines.all + lines.count - 1; line > lines.all; line--)
        for (int where = ABOVE; where <= BELOW && line[-1].hash == line->hash; where++)
            line[-1].heights[where] |= line->heights[where];
}

/// Returns the first line with a hash, or NULL.
static const struct line *find_line(struct lines lines, uint32_t hash)
{
    size_t low = 0;
    for (size_t high = lines.count; low < high;) {
        size_t middle = low + (high - low) / 2;
        if (lines.all[middle].hash < hash)
            low = middle + 1;
        else
            high = middle;
    }
    return low < lines.count && lines.all[low].hash == hash ? &lines.all[low] : nullptr;
}

/// Returns whether each side has a line once. The other side's is then the next one.
static bool is_in_each_once(struct lines lines, const struct line *line)
{
    size_t left = line ? lines.count - (size_t)(line - lines.all) : 0;
    return left >= 2 && line[1].hash == line->hash && line[1].side != line->side &&
           (left == 2 || line[2].hash != line->hash);
}

/// What may be in a place.
struct choice {
    uint32_t heights;
    struct span gap; // the highest, which keeps paragraphs apart; NULL: none
};

static void offer(struct choice *choice, struct span gap)
{
    if (!gap.data)
        return;
    choice->heights |= height_of(gap);
    if (!choice->gap.data || span_compare(gap, choice->gap) > 0)
        choice->gap = gap;
}

/// Returns the gap that belongs where a reader is.
static struct span choose(struct lines lines, const struct reader *reader)
{
    const uint32_t *hashes = reader->hashes;
    const struct line *upper = hashes[BELOW] == END ? nullptr : find_line(lines, hashes[ABOVE]);
    const struct line *lower = hashes[ABOVE] == START ? nullptr : find_line(lines, hashes[BELOW]);
    bool knows_upper = is_in_each_once(lines, upper);
    bool knows_lower = is_in_each_once(lines, lower);
    struct choice choice = {};
    for (int i = 0; i < MERGE_SIDES && knows_upper && knows_lower; i++)
        if (upper[i].next == lower->hash)
            offer(&choice, upper[i].gaps[BELOW]);
    if (choice.heights == 0) {
        choice.heights = (upper ? upper->heights[BELOW] : 0) | (lower ? lower->heights[ABOVE] : 0);
        for (int i = 0; i < MERGE_SIDES; i++) {
            offer(&choice, knows_upper ? upper[i].gaps[BELOW] : (struct span){});
            offer(&choice, knows_lower ? lower[i].gaps[ABOVE] : (struct span){});
        }
    }
    return choice.gap.data && !(choice.heights & height_of(reader->gap)) ? choice.gap : reader->gap;
}

static enum weft_status write_repaired(struct weft_buffer *out, struct merge *merge,
                                       struct lines lines)
{
    struct merge_overlap *overlaps = (void *)merge->overlaps.data;
    size_t count = merge->overlaps.size / sizeof(*overlaps);
    struct reader reader = {.rest = span_of_buffer(&merge->text)};
    for (size_t i = 0; reader.hashes[BELOW] != END;) {
        read_gap(&reader);
        struct span gap = choose(lines, &reader);
        int32_t start = (int32_t)out->size;
        int32_t old_end = (int32_t)(merge->text.size - reader.rest.size);
        if (weft_buffer_append(out, gap.data, gap.size) ||
            weft_buffer_append(out, reader.line.data, reader.line.size))
            return WEFT_NO_MEMORY;
        for (; i < count && overlaps[i].at[MERGE_RESULT] <= old_end; i++) {
            int32_t *at = &overlaps[i].at[MERGE_RESULT];
            int32_t shifted = *at + (int32_t)out->size - old_end;
            if (*at >= 0)
                *at = shifted > start ? shifted : start;
        }
    }
    return WEFT_OK;
}

enum weft_status merge_gaps_repair(struct merge *merge, const struct merge_input *input)
{
    merge->pieces.size = 0;
    if (merge->text.size == 0 || input->texts[0].size == 0 || input->texts[1].size == 0)
        return WEFT_OK;
    struct weft_buffer listed;
    struct weft_buffer text;
    weft_buffer_init(&listed, &merge->text.allocator);
    weft_buffer_init(&text, &merge->text.allocator);
    enum weft_status status = WEFT_OK;
    for (enum merge_side side = 0; side < MERGE_SIDES && status == WEFT_OK; side++)
        status = list_lines(&listed, input->texts[side], side);
    if (status == WEFT_OK) {
        struct lines lines = {(void *)listed.data, listed.size / sizeof(struct line)};
        sort_lines(lines);
        status = write_repaired(&text, merge, lines);
    }
    weft_buffer_finish(&listed);
    weft_buffer_finish(&merge->text);
    merge->text = text;
    return status;
}
