// SPDX-License-Identifier: MIT
// Finds where text was moved to.
//
// Moving deletes text and inserts a copy. A MARK with the key $moved goes over each run of deleted
// elements with consecutive ids, and refers to the copy of the first. The copies have consecutive
// ids too, so an element and its copy are equally far from the starts of their runs.
#include "rich/rich_index.h"

// The notes that are looked at to follow one range. A paragraph that was much edited has hundreds
// of runs when it is first moved, and only one after that.
enum { FOLLOW_NOTES_MAX = 16384 };
enum { RANK_COST = 4 }; // in the unit of RICH_MOVE_COST

// Returns the number of elements that a note has moved; 0 if healing a fork has torn its run.
static uint64_t length_of(const struct rich_note *note)
{
    bool whole = note->refs[1] < RICH_NOTHING && note->refs[0] <= note->refs[1] &&
                 note->refs[0] >> 32 == note->refs[1] >> 32;
    return whole ? note->refs[1] - note->refs[0] + 1 : 0;
}

static uint64_t copy_of(const struct rich_index *index, uint32_t note)
{
    return rich_index_note_pair(index, note, NOTES_MOVED, WEFT_RICH_REF)->ref;
}

static enum weft_rich_until until_of(const struct rich_index *index, uint32_t note)
{
    const struct rich_pair *until = rich_index_note_pair(index, note, NOTES_UNTIL, WEFT_RICH_JSON);
    uint32_t word = until ? notes_find_word(rich_index_string(index, until->json)) : 0;
    return word == NOTES_NEXT   ? WEFT_UNTIL_NEXT
           : word == NOTES_LINE ? WEFT_UNTIL_LINE
                                : WEFT_UNTIL_LAST;
}

// Returns how many of the elements that a note has moved lie before an element.
// @param inclusive Whether that element counts too.
static uint64_t count_before(struct rga *rga, const struct rich_note *note, uint64_t element,
                             bool inclusive, uint64_t *budget)
{
    uint64_t low = 0;
    uint64_t high = length_of(note);
    if (element - note->refs[0] < high)
        return element - note->refs[0] + inclusive;
    for (uint64_t rank = rich_marks_rank(rga, element); low < high;) {
        uint64_t middle = low + (high - low) / 2;
        rich_index_spend(budget, RANK_COST);
        if (rich_marks_rank(rga, note->refs[0] + middle) < rank)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct rich_moved rich_moves_clip(const struct rich_index *index, uint32_t note, uint64_t first,
                                  uint64_t last, uint64_t *budget)
{
    const struct rich_note *move = rich_note_at(index, note);
    uint64_t from = count_before(index->rga, move, first, false, budget);
    uint64_t end = count_before(index->rga, move, last, true, budget);
    return (struct rich_moved){move->refs[0] + from, copy_of(index, note) + from,
                               from < end ? end - from : 0};
}

// Some elements, from the first to the last.
struct range {
    uint64_t atoms[2];
    uint64_t count; // of a copy: how many elements were copied
};

// Finds the copy of a range. If several moves took a part, it is the one that took
// the first part. If several took that, it is the newest.
// @param notes From rich_marks_find_moves().
static struct range find_copy(const struct rich_index *index, const struct weft_buffer *notes,
                              const struct range *range, uint64_t *budget)
{
    const uint32_t *all = (const void *)notes->data;
    struct range copy = {.count = 0};
    uint64_t start = UINT64_MAX;
    uint32_t chosen = RICH_NONE;
    for (size_t i = 0; i < notes->size / sizeof(*all) && *budget > 0; i++) {
        const struct rich_note *note = rich_note_at(index, all[i]);
        struct rich_moved moved =
            rich_moves_clip(index, all[i], range->atoms[0], range->atoms[1], budget);
        if (moved.length == 0)
            continue;
        uint64_t rank = rich_marks_rank(index->rga, moved.first);
        if (chosen == RICH_NONE || rank < start ||
            (rank == start && rich_index_is_newer(index, all[i], chosen))) {
            start = rank;
            chosen = all[i];
            copy = (struct range){{moved.copy}, 0};
        }
        // The notes of one move have consecutive ids and Lamport times.
        const struct rich_note *model = rich_note_at(index, chosen);
        if (note->atom - model->atom == (uint64_t)note->lamport - model->lamport &&
            note->atom - model->atom == (uint64_t)all[i] - chosen) {
            copy.atoms[1] = moved.copy + moved.length - 1;
            copy.count += moved.length;
        }
    }
    return copy;
}

// Returns the number of visible elements from one to another.
static uint64_t count_visible(const struct weft_doc *doc, struct weft_id first, struct weft_id last)
{
    uint64_t start;
    uint64_t end;
    bool visible;
    if (weft_doc_index_of(&start, NULL, doc, WEFT_SCALARS, first) != WEFT_OK ||
        weft_doc_index_of(&end, &visible, doc, WEFT_SCALARS, last) != WEFT_OK)
        return UINT64_MAX;
    return end + visible - start;
}

enum weft_status rich_moves_follow(struct weft_id *first, struct weft_id *last, uint64_t *budget,
                                   const struct weft_doc *doc)
{
    struct rich_index *index = doc->rich->index;
    struct weft_buffer notes;
    enum weft_status status = WEFT_OK;
    struct rga *rga = index->rga;
    struct range range = {{rich_index_atom(rga, *first), rich_index_atom(rga, *last)}, 0};
    weft_buffer_init(&notes, &rga->allocator);
    uint64_t came_from = RICH_NOTHING; // undoing and redoing a move leaves notes in both directions
    for (; index->moves_root != RICH_NONE; notes.size = 0) {
        uint64_t start = range.atoms[0];
        uint64_t from = rich_marks_rank(rga, range.atoms[0]);
        uint64_t to = rich_marks_rank(rga, range.atoms[1]);
        if (from > to || to == UINT64_MAX)
            break;
        *first = rich_index_id(index, range.atoms[0]);
        *last = rich_index_id(index, range.atoms[1]);
        if (!rich_marks_find_moves(&notes, budget, index, from, to))
            status = WEFT_NO_MEMORY;
        range = find_copy(index, &notes, &range, budget);
        if (status != WEFT_OK || range.count <= count_visible(doc, *first, *last) ||
            range.atoms[0] == came_from)
            break;
        came_from = start;
    }
    weft_buffer_finish(&notes);
    return status;
}

enum weft_status weft_rich_follow(struct weft_id *first, struct weft_id *last,
                                  const struct weft_doc *doc)
{
    struct rich_index *index;
    uint64_t budget = FOLLOW_NOTES_MAX * RICH_MOVE_COST;
    enum weft_status status = rich_index_open(&index, doc);
    return status != WEFT_OK ? status : rich_moves_follow(first, last, &budget, doc);
}

// Returns the rank of the element at a cursor; `otherwise` at either end of the text.
static uint64_t rank_at(struct rga *rga, struct weft_cursor cursor, uint64_t otherwise)
{
    uint64_t atom = rich_index_atom(rga, cursor.id);
    return atom == RICH_ROOT ? otherwise : rich_marks_rank(rga, atom);
}

enum weft_status weft_rich_moves(const struct weft_doc *doc, enum weft_unit unit, uint64_t start,
                                 uint64_t length,
                                 bool (*visit)(void *context, const struct weft_rich_move *move),
                                 void *context)
{
    struct rich_index *index;
    struct weft_cursor from;
    struct weft_cursor to;
    struct weft_buffer notes;
    uint64_t budget = UINT64_MAX;
    if (length > UINT64_MAX - start ||
        weft_doc_cursor_at(&from, doc, unit, start, WEFT_AFTER) != WEFT_OK ||
        weft_doc_cursor_at(&to, doc, unit, start + length, WEFT_BEFORE) != WEFT_OK)
        return WEFT_RANGE;
    enum weft_status status = rich_index_open(&index, doc);
    if (status != WEFT_OK)
        return status;
    weft_buffer_init(&notes, &index->rga->allocator);
    if (!rich_marks_find_moves(&notes, &budget, index, rank_at(index->rga, from, 0),
                               rank_at(index->rga, to, UINT64_MAX)))
        status = WEFT_NO_MEMORY;
    const uint32_t *all = (const void *)notes.data;
    for (size_t i = 0; i < notes.size / sizeof(*all) && status == WEFT_OK; i++) {
        const struct rich_note *note = rich_note_at(index, all[i]);
        struct weft_rich_move move = {
            .note = rich_index_id(index, note->atom),
            .lamport = note->lamport,
            .first = rich_index_id(index, note->refs[0]),
            .length = length_of(note),
            .until = until_of(index, all[i]),
            .copy = rich_index_id(index, copy_of(index, all[i])),
        };
        if (move.length > 0 && !visit(context, &move))
            break;
    }
    weft_buffer_finish(&notes);
    return status;
}
