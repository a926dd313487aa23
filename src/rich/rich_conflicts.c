// SPDX-License-Identifier: MIT
// Implements rich/rich_conflicts.h.
#include "rich/rich_conflicts.h"

#include <stdlib.h>

#include "crdt/version_filter.h"
#include "rich/rich_index.h"

// A writer can record any number of moves over the same text. Further ones are not looked at.
enum { MOVES_MAX = 1 << 18 };

// What one side has done that the other has not seen. Both lists are joined by join_ranges().
struct side {
    struct version_filter version;
    struct weft_buffer elements; // struct conflict_range: the ranks that it has formatted
    struct weft_buffer boxes;    // the same for the notes that created boxes
};

struct scan {
    const struct conflict_search *search;
    struct rich_index *index;
    struct side sides[CONFLICT_SIDES];
    struct weft_buffer moves;  // scratch: uint32_t, the notes of the moves near a hunk
    struct weft_buffer copies; // scratch: struct conflict_range
    uint64_t budget;
};

// ---------------------------------------------------------------------------------- sets of ranges

static enum weft_status add_range(struct weft_buffer *set, uint64_t start, uint64_t end)
{
    struct conflict_range range = {start, end};
    return start < end ? weft_buffer_append(set, &range, sizeof(range)) : WEFT_OK;
}

static int compare_starts(const void *left, const void *right)
{
    const struct conflict_range *a = left;
    const struct conflict_range *b = right;
    return (a->start > b->start) - (a->start < b->start);
}

// Ranges that overlap count as equal.
static int compare_apart(const void *left, const void *right)
{
    const struct conflict_range *a = left;
    const struct conflict_range *b = right;
    return (a->start >= b->end) - (a->end <= b->start);
}

// Sorts ranges, and joins those that touch.
static void join_ranges(struct weft_buffer *set)
{
    struct conflict_range *ranges = (void *)set->data;
    size_t count = set->size / sizeof(*ranges);
    size_t last = 0;
    if (count == 0)
        return;
    qsort(ranges, count, sizeof(*ranges), compare_starts);
    for (size_t i = 1; i < count; i++)
        if (ranges[i].start > ranges[last].end)
            ranges[++last] = ranges[i];
        else if (ranges[i].end > ranges[last].end)
            ranges[last].end = ranges[i].end;
    set->size = (last + 1) * sizeof(*ranges);
}

static bool overlaps(const struct weft_buffer *set, uint64_t start, uint64_t end)
{
    struct conflict_range range = {start, end};
    return set->size > 0 &&
           bsearch(&range, set->data, set->size / sizeof(range), sizeof(range), compare_apart);
}

// -------------------------------------------------------------------------------------- formatting

static bool has_atom(const struct side *side, uint64_t atom)
{
    return (uint32_t)atom < side->version.next[atom >> 32];
}

// Returns the side that alone has a note, or CONFLICT_SIDES.
static enum conflict_side side_of(const struct scan *scan, uint32_t note)
{
    uint64_t atom = rich_note_at(scan->index, note)->atom;
    bool is_ours = has_atom(&scan->sides[CONFLICT_OURS], atom);
    if (is_ours == has_atom(&scan->sides[CONFLICT_THEIRS], atom))
        return CONFLICT_SIDES;
    return is_ours ? CONFLICT_OURS : CONFLICT_THEIRS;
}

// Returns whether a note changes how something looks. Others only record a delete or a move.
static bool is_formatting(const struct rich_index *index, const struct rich_note *note)
{
    if (note->comment || note->cancelled ||
        (note->form != WEFT_NOTE_SET && note->form != WEFT_NOTE_MARK))
        return false;
    for (uint32_t i = 0; i < note->pair_count; i++) {
        uint32_t key = rich_pair_at(index, note->first_pair + i)->key;
        if (key == NOTES_MOVED || key == NOTES_GONE)
            return false;
    }
    return true;
}

static enum weft_status add_formatting(struct side *side, struct rich_index *index, uint32_t number)
{
    const struct rich_note *note = rich_note_at(index, number);
    uint64_t start = rich_marks_rank(index->rga, note->refs[0]);
    if (note->form == WEFT_NOTE_MARK) {
        const struct rich_pair *last =
            rich_index_note_pair(index, number, NOTES_LAST, WEFT_RICH_REF);
        uint64_t end = rich_marks_rank(index->rga, last ? last->ref : note->refs[1]);
        end += last || rich_marks_cursor(index, number, 1).side == WEFT_AFTER;
        return add_range(&side->elements, start, end);
    }
    uint32_t box = rich_index_box(index, note->refs[0], false);
    return box == RICH_NONE ? add_range(&side->elements, start, start + 1)
                            : add_range(&side->boxes, box, box + 1);
}

// Checking off or indenting an item changes the box around its line, so that line counts as
// formatted. The other side may have taken it out of the box, so its current parent says nothing.
static enum weft_status add_lines_of_boxes(struct side *side, struct rich_index *index)
{
    for (uint32_t number = 0; side->boxes.size > 0 && number < index->notes.count; number++) {
        const struct rich_note *note = rich_note_at(index, number);
        if (note->form != WEFT_NOTE_SET || !has_atom(side, note->atom))
            continue;
        const struct rich_pair *parent =
            rich_index_note_pair(index, number, NOTES_PARENT, WEFT_RICH_REF);
        uint64_t box = parent ? rich_index_box(index, parent->ref, false) : RICH_NONE;
        if (!overlaps(&side->boxes, box, box + 1) ||
            rich_index_box(index, note->refs[0], false) != RICH_NONE)
            continue;
        uint64_t rank = rich_marks_rank(index->rga, note->refs[0]);
        if (add_range(&side->elements, rank, rank + 1))
            return WEFT_NO_MEMORY;
    }
    return WEFT_OK;
}

static enum weft_status read_sides(struct scan *scan)
{
    for (int i = 0; i < CONFLICT_SIDES; i++) {
        struct version_filter version;
        enum weft_status status =
            history_admit(&version, scan->search->doc, scan->search->versions[i]);
        if (status)
            return status;
        scan->sides[i].version = version;
    }
    if (scan->index->moves_root == RICH_NONE)
        return WEFT_OK; // formatting conflicts only with moves
    for (uint32_t note = 0; note < scan->index->notes.count; note++) {
        enum conflict_side side = side_of(scan, note);
        if (side != CONFLICT_SIDES && is_formatting(scan->index, rich_note_at(scan->index, note)) &&
            add_formatting(&scan->sides[side], scan->index, note))
            return WEFT_NO_MEMORY;
    }
    for (int i = 0; i < CONFLICT_SIDES; i++) {
        join_ranges(&scan->sides[i].boxes);
        if (add_lines_of_boxes(&scan->sides[i], scan->index))
            return WEFT_NO_MEMORY;
        join_ranges(&scan->sides[i].elements);
    }
    return WEFT_OK;
}

static bool has_formatted(const struct side *side, struct rich_index *index,
                          struct rich_moved moved)
{
    return overlaps(&side->elements, rich_marks_rank(index->rga, moved.first),
                    rich_marks_rank(index->rga, moved.first + moved.length - 1) + 1);
}

static void read_first_byte(void *byte_out, const uint8_t *text, size_t size)
{
    if (size > 0)
        *(uint8_t *)byte_out = text[0];
}

// Cutting all the text of a line leaves its line break, and so its box, out of the move.
static bool has_formatted_emptied_line(const struct scan *scan, const struct conflict_hunk *hunk,
                                       enum conflict_side mover)
{
    const struct conflict_search *search = scan->search;
    struct rich_moved line = {.first = rich_index_atom(scan->index->rga, hunk->first), .length = 1};
    if (hunk->sides[mover].text.size > 0 || !rich_lines_is_typed(scan->index, line.first))
        return false;
    uint8_t next = '\n';
    if (hunk->range.end < weft_doc_length(search->doc, search->unit) &&
        weft_doc_read(search->doc, search->unit, hunk->range.end, 1, read_first_byte, &next))
        return false;
    return next == '\n' && has_formatted(&scan->sides[!mover], scan->index, line);
}

// ------------------------------------------------------------------------------------------ tables

// Returns whether a side has deleted a row or a column. `box` may be any atom, or RICH_NOTHING.
static bool has_hidden(const struct scan *scan, enum conflict_side side, uint64_t box)
{
    const struct rich_pair *pair = rich_index_pair(scan->index, box, NOTES_SHOWN);
    return pair && side_of(scan, pair->note) == side &&
           !rich_index_flag(scan->index, box, NOTES_SHOWN);
}

static bool has_deleted_cell(void *context, enum conflict_side side, struct weft_id line)
{
    const struct scan *scan = context;
    struct rich_index *index = scan->index;
    uint64_t cell = rich_index_ref(index, rich_index_atom(index->rga, line), NOTES_PARENT);
    return has_hidden(scan, side, rich_index_ref(index, cell, NOTES_PARENT)) ||
           has_hidden(scan, side, rich_index_ref(index, cell, NOTES_COLUMN));
}

// ------------------------------------------------------------------------------------------- moves

// Adds the copy that one note has made of a part of a hunk, if the other side has the original.
static enum weft_status add_copy(struct conflict_hunk *hunk, struct scan *scan, uint32_t note)
{
    struct rich_index *index = scan->index;
    enum conflict_side mover = side_of(scan, note);
    if (mover == CONFLICT_SIDES || !hunk->sides[mover].has_deleted)
        return WEFT_OK;
    struct rich_moved moved =
        rich_moves_clip(index, note, rich_index_atom(index->rga, hunk->first),
                        rich_index_atom(index->rga, hunk->last), &scan->budget);
    const struct side *other = &scan->sides[!mover];
    if (moved.length == 0 || !has_atom(other, moved.first))
        return WEFT_OK;
    struct weft_id first = rich_index_id(index, moved.copy);
    struct weft_id last = {first.agent, first.seq + moved.length - 1};
    struct conflict_range copy;
    enum weft_status status = rich_moves_follow(&first, &last, &scan->budget, scan->search->doc);
    if (status || !conflicts_find_range(&copy, scan->search, first, last) || copy.start == copy.end)
        return status;
    hunk->sides[mover].has_moved = true;
    hunk->is_conflict |= hunk->sides[!mover].has_changed || has_formatted(other, index, moved) ||
                         has_formatted_emptied_line(scan, hunk, mover);
    return add_range(&scan->copies, copy.start, copy.end);
}

static enum weft_status visit_hunk(void *context, const struct conflict_hunk *plain)
{
    struct scan *scan = context;
    struct rga *rga = scan->index->rga;
    struct conflict_hunk hunk = *plain;
    scan->moves.size = scan->copies.size = 0;
    if (!rich_marks_find_moves(&scan->moves, &scan->budget, scan->index,
                               rich_marks_rank(rga, rich_index_atom(rga, hunk.first)),
                               rich_marks_rank(rga, rich_index_atom(rga, hunk.last))))
        return WEFT_NO_MEMORY;
    const uint32_t *notes = (const void *)scan->moves.data;
    for (size_t i = 0; i < scan->moves.size / sizeof(*notes); i++) {
        enum weft_status status = add_copy(&hunk, scan, notes[i]);
        if (status)
            return status;
    }
    join_ranges(&scan->copies);
    hunk.copies = (const void *)scan->copies.data;
    hunk.copy_count = scan->copies.size / sizeof(*hunk.copies);
    return scan->search->visit(scan->search->context, &hunk);
}

enum weft_status rich_conflicts_visit(const struct conflict_search *search)
{
    struct scan scan = {.search = search, .budget = MOVES_MAX * RICH_MOVE_COST};
    enum weft_status status = rich_index_open(&scan.index, search->doc);
    if (status)
        return status;
    if (scan.index->moves_root == RICH_NONE && scan.index->formatting == 0)
        return conflicts_visit(search);
    struct rga *rga = scan.index->rga;
    struct conflict_search rich = *search;
    rich.visit = visit_hunk;
    rich.has_deleted_cell = has_deleted_cell;
    rich.context = &scan;
    weft_buffer_init(&scan.moves, &rga->allocator);
    weft_buffer_init(&scan.copies, &rga->allocator);
    for (int i = 0; i < CONFLICT_SIDES; i++) {
        version_filter_init_now(&scan.sides[i].version, rga);
        weft_buffer_init(&scan.sides[i].elements, &rga->allocator);
        weft_buffer_init(&scan.sides[i].boxes, &rga->allocator);
    }
    status = read_sides(&scan);
    if (status == WEFT_OK)
        status = conflicts_visit(&rich);
    for (int i = 0; i < CONFLICT_SIDES; i++) {
        weft_buffer_finish(&scan.sides[i].boxes);
        weft_buffer_finish(&scan.sides[i].elements);
        version_filter_finish(&scan.sides[i].version);
    }
    weft_buffer_finish(&scan.copies);
    weft_buffer_finish(&scan.moves);
    return status;
}
