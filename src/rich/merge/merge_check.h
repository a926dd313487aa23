// SPDX-License-Identifier: MIT
// Checks the result of a merge, and lists the places that somebody must look at.
//
// The rule: the result should have each line and word as often as the base, plus what each side has
// added, minus what each has removed. What both have done counts once. The check only counts, so a
// move does not mislead it, and it knows nothing about how the texts were merged.
//
//                                      base         one side     the other    result
//   A change is dropped if
//   1. a line is back that one side    Lock up      (removes it) (moves it)   Lock up
//      has removed or changed;
//   2. a new line is missing, and so   [ ] Pay      [x] Pay      (removes it)
//      is one of its new words; or
//   3. a new line is missing, and an   do not pay   do pay       do not pay!  do not pay!
//      old word is back in its place.                            (and moves it)
//   A line is doubled if
//   4. both have added it, and it is   eggs         eggs         eggs         eggs
//      there more often than either    bread        tea          tea          tea, tea
//      has it, with no old line                     rolls        bread        rolls
//      between the copies. So is a
//      new row, within one table.
//   A row of a table is an overlap if
//   5. neither side has it, or it is   |Tax|open|   |Tax|done|   |Tax|done|   |Tax|done|
//      there more often than they                                |Rent|open|  |Rent|done|
//      account for.
//   Any other line is an overlap if
//   6. neither side has it, and it     [ ] Shop     [x] Shop     [ ] Pay      [x] Pay
//      comes from a new line that is
//      like no old one that both have
//      changed; or
//   7. it has one side's tick, and a   [ ] Buy tea  [x] Buy tea  [ ] Buy jam  [x] Buy jam
//      word that the other side has
//      replaced (merge_task.h).
//
// The merge adds the overlaps that it has met. If both sides have only added lines at one, and
// each of those is there, whole, its kind is MERGE_ADDED. Clause 4 skips the changed lines around
// such a place, because two new sections may well have equal lines. A place that fits several of
// these rules is listed once. It ends with its quote, so a long line can have several places.
//
// Punctuation counts as words, so Markdown shows marks, ticks and addresses to the check. It
// ignores lines without words, and what other items change in a list: markers, and the width of
// indentation. Clause 1 ignores lines that the base repeats, because nobody knows which is which.
//
// A value means nothing without its row, so clause 5 holds even if the result is right. A table
// reaches from the line above a delimiter row ("| --- |") to the next empty line, and its rows are
// the lines with a "|". They need no words, and their padding does not count. Of equal rows, the
// last ones are reported. Rows that follow each other are one place, which quotes the first.
//
// May include: base, rich/merge/merge.h, weft/.
#ifndef WEFT_RICH_MERGE_CHECK_H
#define WEFT_RICH_MERGE_CHECK_H

#include "rich/merge/merge.h"

enum {
    MERGE_PLACES_MAX = 20,       // in a report
    MERGE_QUOTE_BYTES_MAX = 240, // without the "…" at each end that was cut
};

/// A line, or a part of it: valid UTF-8, without a NUL at its end.
struct merge_quote {
    uint8_t bytes[MERGE_QUOTE_BYTES_MAX + 2 * sizeof("…")];
    size_t size; // 0: there is no such line, or it is not known
};

enum merge_place_kind { MERGE_DROPPED, MERGE_OVERLAP, MERGE_DOUBLED, MERGE_ADDED };

/// Where the result has a conflict.
struct merge_place {
    enum merge_place_kind kind;
    enum merge_side side;       // MERGE_DROPPED: whose change it was
    uint32_t line;              // in the result, from 1; 0: there is none, or it is not known
    struct merge_quote text;    // what the result has there
    struct merge_quote written; // MERGE_DROPPED: what that side has there
};

/// The conflicts of a merge. Initialize `places` with weft_buffer_init(), and finish it.
struct merge_report {
    uint32_t count;
    struct weft_buffer places; // struct merge_place each: the first ones, in the order of kinds
};

/// What to check. Everything is borrowed, and valid UTF-8.
struct merge_check_input {
    struct span texts[MERGE_TEXTS]; // that were merged, and the result
    const struct span *markdown;    // the same four of a rich document, to check instead; or NULL
    bool is_rich;                   // without `markdown`, the lines then have no numbers
    bool may_double;      // the sides have added lines beside each other, so clause 4 applies
    struct span overlaps; // struct merge_overlap each: positions in `texts`, not inside characters
};

/// Fills an empty report. If there is too much to count, it lists only overlaps: see WORK_MAX.
/// @return WEFT_OK or WEFT_NO_MEMORY.
/// Cost: O(size + overlaps), and at most about 30 ms more; as much again each for clauses 5 and 6.
WEFT_MUST_USE enum weft_status merge_check(struct merge_report *report,
                                           const struct merge_check_input *input);

static inline size_t merge_report_length(const struct merge_report *report)
{
    return report->places.size / sizeof(struct merge_place);
}

static inline const struct merge_place *merge_report_at(const struct merge_report *report,
                                                        size_t index)
{
    return (const struct merge_place *)(const void *)report->places.data + index;
}

static inline struct span merge_quote_span(const struct merge_quote *quote)
{
    return (struct span){quote->bytes, quote->size};
}

/// Returns the API's word for what has happened at a place.
static inline const char *merge_place_kind_name(const struct merge_place *place)
{
    static const char *const names[] = {"dropped", "overlap", "doubled", "added"};
    return names[place->kind];
}

/// Returns the API's word for whose change it was. The local side is the reader's.
static inline const char *merge_place_whose(const struct merge_place *place)
{
    return place->kind != MERGE_DROPPED ? "both" : place->side == MERGE_LOCAL ? "yours" : "theirs";
}

#endif
