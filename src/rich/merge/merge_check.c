// SPDX-License-Identifier: MIT
// Implements rich/merge/merge_check.h, whose clauses the comments here refer to. It counts all
// lines first. It counts words only when it needs them, and only in lines that have changed.
#include "rich/merge/merge_check.h"

#include <assert.h>
#include <string.h>

#include "base/case_fold.h"
#include "base/ordmap.h"
#include "base/spans.h"
#include "base/utf8.h"
#include "doc/diff/word_boundaries.h"
#include "rich/merge/merge_task.h"

enum {
    /// A unit is one lookup, or about 50 ns. This is enough for four texts of 1 MB in 20,000 lines.
    /// Once it is spent, all further counts read as zero, so that nothing more is found.
    WORK_MAX = 400000,
    LINE_BYTES_PER_WORK = 32, // that are hashed
    WORD_BYTES_PER_WORK = 8,  // that are split into words
    /// Nobody can read a change that is nearer than this to where a quote was cut.
    CONTEXT_BYTES = 16,
    FOLDED_BYTES_MAX = 64, // a longer word is probably data, in which case matters
};

enum unit { LINE, LETTERS, WORD, PAIR, ROW };

/// A line with words, in one of the texts.
struct line {
    struct span text; // after remove_prefix()
    uint32_t tally;
    bool is_dropped;  // a dropped change has been reported here
    bool has_overlap; // so has an overlap
    bool is_added;    // it is among lines that are reported as added
};

/// How often each text has a line, a row, a word, or a pair of neighbouring words.
struct tally {
    int32_t counts[MERGE_TEXTS];
    uint32_t lines[MERGE_BASE]; // the index of a line that has this word or pair, in each text
    uint32_t run;   // the last run of new lines in the result that has this line, or its last table
    uint32_t visit; // the last of visit_words() that has met this word
    // The last missing line in whose counterpart in the result...
    const struct line *stays_in;        // this word or pair occurs
    const struct line *begins_old_in;   // this word begins an old pair that is back
    const struct line *precedes_old_in; // the second word of that pair is back too
};

struct checker {
    const struct merge_check_input *input;
    const struct span *texts; // the input's Markdown, or else its texts
    struct merge_report *report;
    struct weft_buffer lines[MERGE_TEXTS]; // struct line each, in order
    struct weft_buffer tallies;            // struct tally each; the first one stays zero
    struct ordmap indexes;                 // from a hash to the index of its tally
    int64_t work;                          // what is left of WORK_MAX
    uint32_t visits;                       // by visit_words()
    bool lacks_line[MERGE_SIDES];          // the result lacks some line that this side has added
    bool has_words;                        // they have been counted
    bool failed;                           // memory ran out
    // What the quotes of each listed dropped change show of a side's text and of the result.
    struct span shown[MERGE_PLACES_MAX][MERGE_BASE];
};

static bool has_markdown(const struct checker *checker)
{
    return checker->input->markdown != NULL;
}

// ---------------------------------------------------------------------------------------- counting

/// Returns whether the result has less of something than a side has added and the other has left.
static bool is_missing(const struct tally *tally, enum merge_side side)
{
    const int32_t *n = tally->counts;
    return n[side] > n[MERGE_BASE] && n[MERGE_RESULT] < n[side] &&
           n[MERGE_RESULT] < n[side] + n[!side] - n[MERGE_BASE];
}

/// Returns whether the result has more of something than a side has left and the other has added.
static bool is_back(const struct tally *tally, enum merge_side side)
{
    const int32_t *n = tally->counts;
    return n[side] < n[MERGE_BASE] && n[MERGE_RESULT] > n[side] &&
           n[MERGE_RESULT] > n[side] + n[!side] - n[MERGE_BASE];
}

/// Returns whether both sides have added something, and the result has more of it than either.
static bool is_doubled(const struct tally *tally)
{
    const int32_t *n = tally->counts;
    return n[MERGE_BASE] < n[MERGE_LOCAL] && n[MERGE_LOCAL] < n[MERGE_RESULT] &&
           n[MERGE_BASE] < n[MERGE_REMOTE] && n[MERGE_REMOTE] < n[MERGE_RESULT];
}

/// Returns whether the result has more of something than either side, and than both account for.
static bool is_surplus(const struct tally *tally)
{
    const int32_t *n = tally->counts;
    return n[MERGE_RESULT] > n[MERGE_LOCAL] && n[MERGE_RESULT] > n[MERGE_REMOTE] &&
           n[MERGE_RESULT] > n[MERGE_LOCAL] + n[MERGE_REMOTE] - n[MERGE_BASE];
}

static bool is_changed(const struct tally *tally)
{
    const int32_t *n = tally->counts;
    return n[MERGE_LOCAL] != n[MERGE_BASE] || n[MERGE_REMOTE] != n[MERGE_BASE] ||
           n[MERGE_RESULT] != n[MERGE_BASE];
}

static struct tally *tally_at(const struct checker *checker, uint32_t index)
{
    return (struct tally *)(void *)checker->tallies.data + index;
}

static struct line *line_at(const struct checker *checker, size_t text, size_t index)
{
    return (struct line *)(void *)checker->lines[text].data + index;
}

static uint32_t count_lines(const struct checker *checker, size_t text)
{
    return (uint32_t)(checker->lines[text].size / sizeof(struct line));
}

/// Returns whether the check may go on after some more work.
static bool spend(struct checker *checker, size_t work)
{
    checker->work -= (int64_t)work;
    return checker->work >= 0 && !checker->failed;
}

/// Returns the index of a tally, which it adds if needed; 0 if the check cannot go on.
static uint32_t find_tally(struct checker *checker, enum unit unit, uint32_t first, uint32_t second)
{
    uint64_t key = (first * (UINT64_C(1) << 32) + second) << 3 | unit;
    if (!spend(checker, 1))
        return 0;
    uint32_t index = ordmap_find(&checker->indexes, key);
    if (index != ORDMAP_NONE)
        return index;
    index = (uint32_t)(checker->tallies.size / sizeof(struct tally));
    checker->failed =
        !ordmap_reserve(&checker->indexes, 1) ||
        weft_buffer_append(&checker->tallies, &(struct tally){0}, sizeof(struct tally));
    if (checker->failed)
        return 0;
    ordmap_put(&checker->indexes, key, index);
    return index;
}

/// Removes a line's indentation, its quote marks and its list marker, whose spelling depends on
/// other lines.
/// @return A byte that tells whether the line has any of these, and which comes first.
static uint8_t remove_prefix(struct span *line)
{
    const uint8_t *text = line->data;
    size_t start = 0;
    while (start < line->size && (text[start] <= ' ' || text[start] == '>'))
        start++;
    size_t end = start;
    while (end < line->size && words_is_digit(text[end]))
        end++;
    bool has_marker = end + 1 < line->size && text[end + 1] == ' ' &&
                      (end > start ? memchr(".)", text[end], 2) : memchr("-*+", text[end], 3));
    size_t size = has_marker ? end + 2 : start;
    *line = (struct span){text + size, line->size - size};
    return start > 0 ? text[0] : !has_marker ? 'a' : end > 0 ? '1' : '-';
}

static bool is_letter(uint8_t byte)
{
    return byte >= 0x80 || words_is_digit(byte) || ((byte | 0x20) >= 'a' && (byte | 0x20) <= 'z');
}

static bool has_letter(struct span text)
{
    while (text.size > 0 && !is_letter(text.data[text.size - 1]))
        text.size--;
    return text.size > 0;
}

static void read_lines(struct checker *checker, size_t text)
{
    for (struct span rest = checker->texts[text]; rest.size > 0;) {
        struct line line = {.text = span_split(&rest, '\n')};
        if (!spend(checker, 1 + line.text.size / LINE_BYTES_PER_WORK))
            return;
        line.text.size -= span_ends(line.text, span_of_text("\r"));
        size_t indentation = 0; // in Markdown, it depends on the numbers of lists
        while (!has_markdown(checker) && indentation < line.text.size &&
               line.text.data[indentation] <= ' ')
            indentation++;
        uint8_t prefix = (uint8_t)(remove_prefix(&line.text) + indentation);
        if (!has_letter(line.text))
            continue;
        line.tally = find_tally(checker, LINE, (uint32_t)line.text.size << 8 | prefix,
                                span_hash(SPAN_HASH_START, line.text));
        if (line.tally == 0)
            return;
        tally_at(checker, line.tally)->counts[text]++;
        checker->failed = weft_buffer_append(&checker->lines[text], &line, sizeof(line)) != WEFT_OK;
    }
}

/// Counts all lines again, by their letters alone. Two copies of a line may differ in their markup.
static void recount_by_letters(struct checker *checker)
{
    for (size_t text = 0; text < MERGE_TEXTS; text++) {
        for (uint32_t index = 0; index < count_lines(checker, text); index++) {
            struct line *line = line_at(checker, text, index);
            uint32_t hash = SPAN_HASH_START;
            if (span_begins(line->text, span_of_text("```"))) {
                line->tally = 0; // different blocks of code have equal fences
                continue;
            }
            for (const uint8_t *at = line->text.data; at < line->text.data + line->text.size; at++)
                hash = span_hash(hash, (struct span){at, is_letter(*at)});
            line->tally = find_tally(checker, LETTERS, 0, hash);
            tally_at(checker, line->tally)->counts[text] += line->tally != 0;
        }
    }
}

/// Returns whether a line is the one below the header of a table, such as "| --- | :-: |".
static bool is_delimiter_row(struct span line)
{
    remove_prefix(&line);
    for (size_t i = 0; i < line.size; i++)
        if (line.data[i] > ' ' && !memchr("|-:", line.data[i], 3))
            return false;
    return memchr(line.data, '|', line.size) && memchr(line.data, '-', line.size);
}

/// Removes the spaces around a text, and each `mark` at its start.
static struct span trim(struct span text, uint8_t mark)
{
    while (text.size > 0 && (text.data[0] <= ' ' || text.data[0] == mark))
        text = (struct span){text.data + 1, text.size - 1};
    while (text.size > 0 && text.data[text.size - 1] <= ' ')
        text.size--;
    return text;
}

/// Returns the tally of a row. The padding of cells does not count, because people align tables.
static struct tally *find_row(struct checker *checker, struct span row)
{
    uint32_t hash = SPAN_HASH_START;
    bool is_closed = span_ends(row, span_of_text("|"));
    while (row.size > 0)
        hash = span_hash(span_hash(hash, trim(span_split(&row, '|'), ' ')), span_of_text("|"));
    return tally_at(checker, find_tally(checker, ROW, is_closed, hash));
}

/// Walks over the words of a line. Its end counts as one more, so that "b" is missed in "a b".
struct walk {
    struct span line;
    size_t start, end;             // of the current word
    uint32_t hash;                 // of that word
    uint32_t word, previous, pair; // the tallies of that word, the one before it, and both
};

static struct walk walk_begin(struct checker *checker, struct span line)
{
    spend(checker, line.size / WORD_BYTES_PER_WORK);
    return (struct walk){.line = line, .word = find_tally(checker, WORD, 0, 0)};
}

static bool walk_next(struct checker *checker, struct walk *walk)
{
    struct span line = walk->line;
    if (walk->start == line.size || !spend(checker, 0))
        return false;
    for (walk->start = walk->end; walk->start < line.size && line.data[walk->start] <= ' ';)
        walk->start++;
    walk->end = walk->start < line.size ? words_next(line, walk->start) : line.size;
    uint32_t before = walk->hash;
    walk->hash =
        span_hash(SPAN_HASH_START, (struct span){line.data + walk->start, walk->end - walk->start});
    walk->previous = walk->word;
    walk->word = find_tally(checker, WORD, 0, walk->hash);
    walk->pair = find_tally(checker, PAIR, before, walk->hash);
    return walk->pair != 0;
}

/// Counts the words and pairs in the changed lines of all texts, unless that has been done.
static void count_words(struct checker *checker)
{
    if (checker->has_words)
        return;
    checker->has_words = true;
    for (size_t text = 0; text < MERGE_TEXTS; text++) {
        for (uint32_t index = 0; index < count_lines(checker, text); index++) {
            const struct line *line = line_at(checker, text, index);
            if (!is_changed(tally_at(checker, line->tally)))
                continue;
            for (struct walk walk = walk_begin(checker, line->text); walk_next(checker, &walk);) {
                struct tally *word = tally_at(checker, walk.word);
                struct tally *pair = tally_at(checker, walk.pair);
                word->counts[text]++;
                pair->counts[text]++;
                if (text != MERGE_BASE)
                    word->lines[text] = pair->lines[text] = index;
            }
        }
    }
}

// ----------------------------------------------------------------------------------- finding lines

/// Finds the changed line of a text that has most of the telling words and pairs of another line.
/// These are the ones that the source has once, and the text at most once. The vote is that of
/// Boyer and Moore (MJRTY, 1981): the first round finds a candidate, and the second checks it.
/// @param source MERGE_BASE to find what has become of a line; `text` to find its Markdown.
static struct line *find_similar(struct checker *checker, struct span line, size_t source,
                                 size_t text)
{
    uint32_t candidate = ORDMAP_NONE;
    int32_t lead = 0;
    count_words(checker);
    for (int round = 0; round < 2; round++) {
        lead = 0;
        for (struct walk walk = walk_begin(checker, line); walk_next(checker, &walk);) {
            for (int i = 0; i < 2 && words_is_at(line, walk.start); i++) {
                const struct tally *tally = tally_at(checker, i == 0 ? walk.word : walk.pair);
                if (tally->counts[source] != 1 || tally->counts[text] > 1)
                    continue;
                uint32_t vote = tally->counts[text] == 1 ? tally->lines[text] : ORDMAP_NONE;
                candidate = round == 0 && lead == 0 ? vote : candidate;
                lead += vote == candidate ? 1 : -1;
            }
        }
    }
    bool is_found = candidate != ORDMAP_NONE && lead > 0 && spend(checker, 0);
    return is_found ? line_at(checker, text, candidate) : NULL;
}

/// Finds the first line with words that ends after a byte of a text.
static struct line *find_line(const struct checker *checker, size_t text, const uint8_t *at)
{
    uint32_t low = 0;
    for (uint32_t high = count_lines(checker, text); low < high;) {
        uint32_t middle = low + (high - low) / 2;
        struct span line = line_at(checker, text, middle)->text;
        if (line.data + line.size <= at)
            low = middle + 1;
        else
            high = middle;
    }
    return low < count_lines(checker, text) ? line_at(checker, text, low) : NULL;
}

/// How many different words a line has. Case, punctuation and a task's tick do not count.
struct vocabulary {
    uint32_t count;
    uint32_t shared;           // with the line that was visited before
    bool has_new[MERGE_SIDES]; // it has a word that this side has added
};

/// Returns the tally of a walk's current word in small letters.
static struct tally *find_folded(struct checker *checker, const struct walk *walk)
{
    uint8_t folded[FOLDED_BYTES_MAX];
    struct span word = {walk->line.data + walk->start, walk->end - walk->start};
    if (word.size > sizeof(folded))
        return tally_at(checker, walk->word);
    fold_text(folded, word);
    uint32_t hash = span_hash(SPAN_HASH_START, (struct span){folded, word.size});
    return tally_at(checker, hash == walk->hash ? walk->word : find_tally(checker, WORD, 0, hash));
}

static struct vocabulary visit_words(struct checker *checker, const struct line *line)
{
    struct vocabulary words = {};
    struct span text = line->text;
    if (merge_task_tick(text) == MERGE_TICKED)
        text = (struct span){text.data + MERGE_TICK_BYTES, text.size - MERGE_TICK_BYTES};
    checker->visits++;
    for (struct walk walk = walk_begin(checker, text); walk_next(checker, &walk);) {
        if (!words_is_at(text, walk.start))
            continue;
        const int32_t *counts = tally_at(checker, walk.word)->counts;
        for (enum merge_side side = 0; side < MERGE_SIDES; side++)
            words.has_new[side] |= counts[side] > counts[MERGE_BASE];

        struct tally *word = find_folded(checker, &walk);
        if (word->visit == checker->visits)
            continue;
        words.count++;
        words.shared += word->visit > 0 && word->visit == checker->visits - 1;
        word->visit = checker->visits;
    }
    return words;
}

/// Returns whether the shorter of two lines shares at least half of its words with the other.
static bool are_alike(struct vocabulary first, struct vocabulary second)
{
    return second.shared > 0 &&
           (2 * second.shared >= first.count || 2 * second.shared >= second.count);
}

/// Returns whether a side has made a line from one of the base. A line without new words may have
/// been wrapped anew, so there one common word is enough.
static bool comes_from(struct checker *checker, const struct line *line, enum merge_side side,
                       const struct line *old)
{
    struct vocabulary words = visit_words(checker, line);
    struct vocabulary old_words = visit_words(checker, old);
    if (!words.has_new[side])
        return old_words.shared > 0;
    if (!are_alike(words, old_words))
        return false;
    const struct line *successor = find_similar(checker, old->text, MERGE_BASE, side);
    return !successor || successor == line;
}

// --------------------------------------------------------------------------------------- reporting

/// Returns the line around a byte of a text, or as much of it as fits into a quote.
static struct span excerpt(struct span text, const uint8_t *at)
{
    const uint8_t *start = at;
    const uint8_t *end = at;
    for (ptrdiff_t size = -1; size < end - start && end - start < MERGE_QUOTE_BYTES_MAX - 1;) {
        size = end - start;
        start -= start > text.data && start[-1] != '\n';
        end += end < text.data + text.size && *end != '\n';
    }
    while (start < end && (*start & 0xc0) == 0x80)
        start++;
    while (end > start && end < text.data + text.size && (*end & 0xc0) == 0x80)
        end--;
    return (struct span){start, (size_t)(end - start)};
}

/// Returns the part of a quote around a byte in which a change can be read.
static struct span readable_part(struct span text, const uint8_t *at)
{
    struct span part = excerpt(text, at);
    const uint8_t *end = part.data + part.size;
    size_t before = part.data > text.data && part.data[-1] != '\n' ? CONTEXT_BYTES : 0;
    size_t after = end < text.data + text.size && *end != '\n' ? CONTEXT_BYTES : 0;
    return (struct span){part.data + before, part.size - before - after};
}

static bool shows(struct span part, const uint8_t *start, const uint8_t *end)
{
    return part.data && part.data <= start && end <= part.data + part.size;
}

static void append(struct merge_quote *quote, struct span text)
{
    memcpy(quote->bytes + quote->size, text.data, text.size);
    quote->size += text.size;
}

static void quote_line(struct merge_quote *quote, struct span text, const uint8_t *at)
{
    struct span part = excerpt(text, at);
    const uint8_t *end = part.data + part.size;
    quote->size = 0;
    if (part.data > text.data && part.data[-1] != '\n')
        append(quote, span_of_text("…"));
    part.size -= span_ends(part, span_of_text("\r"));
    append(quote, part);
    if (end < text.data + text.size && *end != '\n')
        append(quote, span_of_text("…"));
}

/// Returns the number of the line with a byte of the checked result; 0 if that has no numbers.
static uint32_t line_number(const struct checker *checker, const uint8_t *at)
{
    uint32_t number = 1;
    if (checker->input->is_rich && !has_markdown(checker))
        return 0;
    while (at > checker->texts[MERGE_RESULT].data)
        number += *--at == '\n';
    return number;
}

/// Counts a place, and lists it if the report has room, or has a place of a later kind to give up.
/// @param at A byte of the checked result; NULL if it is not known.
/// @return The listed place, or NULL.
static struct merge_place *add_place(struct checker *checker, enum merge_place_kind kind,
                                     enum merge_side side, const uint8_t *at)
{
    struct merge_report *report = checker->report;
    struct merge_place place = {.kind = kind, .side = side};
    size_t index = merge_report_length(report);
    while (index > 0 && merge_report_at(report, index - 1)->kind > kind)
        index--;
    if (report->count++ < MERGE_PLACES_MAX && !checker->failed)
        checker->failed = weft_buffer_append(&report->places, &place, sizeof(place)) != WEFT_OK;
    if (index == MERGE_PLACES_MAX || checker->failed)
        return NULL;

    if (at) {
        place.line = line_number(checker, at);
        quote_line(&place.text, checker->texts[MERGE_RESULT], at);
    }
    struct merge_place *listed = (struct merge_place *)(void *)report->places.data + index;
    memmove(listed + 1, listed, (merge_report_length(report) - 1 - index) * sizeof(place));
    *listed = place;
    return listed;
}

/// Reports a dropped change.
/// @param at, written A byte of the result and one of the side's text; NULL if it is not known.
static void add_dropped(struct checker *checker, enum merge_side side, const uint8_t *at,
                        const uint8_t *written)
{
    struct merge_place *place = add_place(checker, MERGE_DROPPED, side, at);
    if (!place)
        return;
    struct span *shown = checker->shown[merge_report_length(checker->report) - 1];
    if (at)
        shown[MERGE_RESULT] = readable_part(checker->texts[MERGE_RESULT], at);
    if (written) {
        shown[side] = readable_part(checker->texts[side], written);
        quote_line(&place->written, checker->texts[side], written);
    }
}

/// Returns whether a byte of a line is in the quote of a dropped change. Once the report is full,
/// there are no more quotes, so the whole line counts.
static bool is_in_dropped(const struct checker *checker, size_t text, const struct line *line,
                          const uint8_t *at)
{
    if (!line || !line->is_dropped)
        return false;
    at = at < line->text.data ? line->text.data : at;
    for (size_t i = 0; i < MERGE_PLACES_MAX; i++)
        if (shows(checker->shown[i][text], at, at))
            return true;
    return checker->report->count > MERGE_PLACES_MAX;
}

// ----------------------------------------------------------------------------------------- clauses

/// Clause 1.
static bool is_line_back(const struct checker *checker, const struct line *line,
                         enum merge_side side)
{
    const struct tally *tally = tally_at(checker, line->tally);
    return tally->counts[MERGE_BASE] == 1 && is_back(tally, side);
}

/// Notes which words and pairs are in what has become of a missing line.
static void read_counterpart(struct checker *checker, const struct line *line,
                             const struct line *now, enum merge_side side)
{
    for (struct walk walk = walk_begin(checker, now->text); walk_next(checker, &walk);) {
        struct tally *word = tally_at(checker, walk.word);
        struct tally *pair = tally_at(checker, walk.pair);
        pair->stays_in = line;
        if (words_is_at(walk.line, walk.start)) // a line may well have some "*" and lack others
            word->stays_in = line;
        if (is_back(pair, side))
            tally_at(checker, walk.previous)->begins_old_in = line;
        if (is_back(word, side) && is_back(pair, side))
            tally_at(checker, walk.previous)->precedes_old_in = line;
    }
}

/// Clauses 2 and 3: walks to the next word of a missing line at which a change is dropped. If its
/// counterpart has a word, another line must have lost it. Once the line is known to have lost a
/// change, an old pair that is back is enough. That finds new words that were left elsewhere.
static bool walk_to_dropped(struct checker *checker, struct walk *walk, const struct line *line,
                            enum merge_side side)
{
    while (walk_next(checker, walk)) {
        const struct tally *word = tally_at(checker, walk->word);
        const struct tally *pair = tally_at(checker, walk->pair);
        const struct tally *previous = tally_at(checker, walk->previous);
        if (!is_missing(pair, side) || pair->stays_in == line)
            continue;
        if ((walk->start < line->text.size && is_missing(word, side) && word->stays_in != line) ||
            (line->is_dropped ? previous->begins_old_in : previous->precedes_old_in) == line)
            return true;
    }
    return false;
}

/// Reports a dropped change in a missing line, with a quote around an offset.
/// @return What its quote shows of that line.
static struct span add_dropped_word(struct checker *checker, const struct line *line,
                                    const struct line *now, enum merge_side side, size_t offset)
{
    const uint8_t *at =
        now ? now->text.data + (offset < now->text.size ? offset : now->text.size) : NULL;
    add_dropped(checker, side, at, line->text.data + offset);
    return readable_part(checker->texts[side], line->text.data + offset);
}

/// Reports a line that a side has written and the result lacks, unless the other side's edits of
/// that line explain it. Each dropped change beyond the quotes so far is another place.
static void check_missing_line(struct checker *checker, struct line *line, enum merge_side side)
{
    struct line *now = find_similar(checker, line->text, MERGE_BASE, MERGE_RESULT);
    if (now)
        read_counterpart(checker, line, now, side);
    struct walk walk = walk_begin(checker, line->text);
    bool has_word = walk_to_dropped(checker, &walk, line, side);
    if (!has_word && !(now && is_line_back(checker, now, side)))
        return;

    line->is_dropped = true;
    if (now && now->is_dropped && tally_at(checker, line->tally)->counts[!side] > 0)
        return; // both have written this line, and it has been reported for the other
    if (now)
        now->is_dropped = true;
    size_t offset = has_word ? walk.start : utf8_common_size(line->text, now->text);
    struct span first = add_dropped_word(checker, line, now, side, offset);
    if (shows(first, line->text.data, line->text.data + line->text.size))
        return;

    struct span last = first;
    for (walk = walk_begin(checker, line->text); walk_to_dropped(checker, &walk, line, side);) {
        const uint8_t *start = line->text.data + walk.start;
        const uint8_t *end = line->text.data + walk.end;
        if (walk.start == offset || shows(first, start, end) || shows(last, start, end))
            continue;
        // This quote begins shortly before the change, so that it repeats little of the last one.
        size_t middle = walk.start + MERGE_QUOTE_BYTES_MAX / 2 - (size_t)2 * CONTEXT_BYTES;
        last = add_dropped_word(checker, line, now, side,
                                middle < line->text.size ? middle : line->text.size);
    }
}

static void report_dropped(struct checker *checker, enum merge_side side)
{
    for (uint32_t i = 0; i < count_lines(checker, side); i++) {
        const struct tally *tally = tally_at(checker, line_at(checker, side, i)->tally);
        checker->lacks_line[side] |= is_missing(tally, side);
        if (tally->counts[MERGE_BASE] == 0 && is_missing(tally, side))
            check_missing_line(checker, line_at(checker, side, i), side);
    }
    for (uint32_t i = 0; i < count_lines(checker, MERGE_RESULT); i++) {
        struct line *line = line_at(checker, MERGE_RESULT, i);
        if (line->is_dropped || !is_line_back(checker, line, side))
            continue;
        line->is_dropped = true;
        add_dropped(checker, side, line->text.data, NULL);
    }
}

/// Returns the first byte of an overlap in a text that is no space, or NULL.
static const uint8_t *overlap_start(const struct checker *checker,
                                    const struct merge_overlap *overlap, size_t text)
{
    struct span merged = checker->input->texts[text];
    size_t first = overlap->at[text] < 0 ? merged.size : (size_t)overlap->at[text];
    assert(first >= merged.size || (merged.data[first] & 0xc0) != 0x80);
    for (size_t at = first; at < merged.size && at < first + MERGE_QUOTE_BYTES_MAX; at++)
        if (merged.data[at] > ' ')
            return merged.data + at;
    return NULL;
}

/// Finds the checked line for a byte of a text that was merged.
/// @param at Moved to about the same place in the checked text; set to NULL if that is not found.
static struct line *locate(struct checker *checker, size_t text, const uint8_t **at)
{
    if (!has_markdown(checker))
        return find_line(checker, text, *at);
    struct span around = excerpt(checker->input->texts[text], *at);
    struct span next = {*at, (size_t)(around.data + around.size - *at)};
    struct line *line = find_similar(checker, around, text, text);
    if (!line) // what is left of a removed block may have a line of its own only in Markdown
        line = find_similar(checker, next, text, text);
    // Markup interrupts the words, so fewer and fewer of them are tried.
    for (*at = NULL; line && !*at; next.size /= 2)
        *at = spend(checker, line->text.size / WORD_BYTES_PER_WORK)
                  ? memmem(line->text.data, line->text.size, next.data, next.size)
                  : line->text.data;
    return line;
}

/// Returns whether the result is known to have the lines that a side has added at an overlap.
/// @param line One of them; NULL if it was not found. The changed lines around it count too.
static bool keeps_lines(struct checker *checker, const struct line *line, enum merge_side side)
{
    if (count_lines(checker, side) == 0 || (checker->input->is_rich && !has_markdown(checker)))
        return false; // nothing was counted, or the rows of tables cannot be seen
    if (!checker->lacks_line[side] || !line)
        return !checker->lacks_line[side];
    uint32_t index = (uint32_t)(line - line_at(checker, side, 0));
    while (index > 0 && spend(checker, 1) &&
           is_changed(tally_at(checker, line_at(checker, side, index - 1)->tally)))
        index--;
    for (; index < count_lines(checker, side) && spend(checker, 1); index++) {
        const struct tally *tally = tally_at(checker, line_at(checker, side, index)->tally);
        if (!is_changed(tally) && line_at(checker, side, index) > line)
            break;
        if (is_missing(tally, side))
            return false;
    }
    return spend(checker, 0);
}

/// If a line of the result has changed, marks it and the changed lines around it as added.
static void mark_added(struct checker *checker, struct line *line)
{
    const struct line *first = line_at(checker, MERGE_RESULT, 0);
    const struct line *end = first + count_lines(checker, MERGE_RESULT);
    if (line->is_added || !is_changed(tally_at(checker, line->tally)))
        return;
    while (line > first && is_changed(tally_at(checker, line[-1].tally)))
        line--;
    for (; line < end && is_changed(tally_at(checker, line->tally)); line++)
        line->is_added = true;
}

/// Like mark_added(), for a place whose line is not known: it may be any line that has its quote.
static void mark_quoted(struct checker *checker, struct span quote)
{
    for (uint32_t i = 0; i < count_lines(checker, MERGE_RESULT); i++) {
        struct line *line = line_at(checker, MERGE_RESULT, i);
        if (memmem(line->text.data, line->text.size, quote.data, quote.size))
            mark_added(checker, line);
    }
}

/// Reports the overlaps, except those in the quote of a dropped change or of the last overlap.
static void report_overlaps(struct checker *checker)
{
    const struct merge_overlap *all = (const void *)checker->input->overlaps.data;
    struct span result = checker->input->texts[MERGE_RESULT];
    const uint8_t *quoted_end = NULL;
    for (size_t i = 0; i < checker->input->overlaps.size / sizeof(*all); i++) {
        const uint8_t *at = overlap_start(checker, &all[i], MERGE_RESULT);
        bool is_known = at && quoted_end && at < quoted_end;
        bool is_added = all[i].adds_lines;
        struct line *line = NULL;
        const uint8_t *checked = NULL;
        for (size_t text = 0; text <= MERGE_RESULT && !is_known; text++) {
            checked = overlap_start(checker, &all[i], text);
            line = checked ? locate(checker, text, &checked) : NULL;
            is_known = is_in_dropped(checker, text, line, checked);
            is_added = is_added &&
                       (text == MERGE_RESULT || keeps_lines(checker, line, (enum merge_side)text));
        }
        if (is_known)
            continue;

        if (line && !is_added)
            line->has_overlap = true;
        else if (line)
            mark_added(checker, line);
        struct merge_place *place =
            add_place(checker, is_added ? MERGE_ADDED : MERGE_OVERLAP, MERGE_LOCAL, checked);
        if (place && at && !checked)
            quote_line(&place->text, result, at);
        if (place && at && !line && is_added)
            mark_quoted(checker, excerpt(result, at));
        if (at && !is_added) {
            struct span quoted = excerpt(result, at);
            quoted_end = quoted.data + quoted.size;
        }
    }
}

/// What a side has done to a line of the base that both sides have changed.
enum origin { ORIGIN_NONE, ORIGIN_OTHER_TASK, ORIGIN_EDITED };

/// Returns whether a side has made another task of a line, and has left its tick alone.
static bool is_other_task(struct checker *checker, struct span old, struct span line)
{
    enum merge_tick tick = merge_task_tick(line);
    return tick != MERGE_NO_TASK && tick == merge_task_tick(old) &&
           spend(checker, (old.size + line.size) / WORD_BYTES_PER_WORK) &&
           merge_task_is_another(old, line, &checker->work);
}

/// Finds out whether a side's line comes from a line of the base that both sides have changed.
/// @param next The index at which to begin. Lines mostly keep their order, so it follows each find.
static enum origin find_origin(struct checker *checker, const struct line *line,
                               enum merge_side side, uint32_t *next)
{
    enum origin origin = ORIGIN_NONE;
    uint32_t count = count_lines(checker, MERGE_BASE);
    for (uint32_t i = 0; i < count && spend(checker, 1); i++) {
        uint32_t index = (*next + i) % count;
        const struct line *old = line_at(checker, MERGE_BASE, index);
        const int32_t *n = tally_at(checker, old->tally)->counts;
        if (n[MERGE_LOCAL] >= n[MERGE_BASE] || n[MERGE_REMOTE] >= n[MERGE_BASE] ||
            !comes_from(checker, line, side, old))
            continue;
        if (!is_other_task(checker, old->text, line->text)) {
            *next = index;
            return ORIGIN_EDITED;
        }
        origin = ORIGIN_OTHER_TASK; // unless it is an edit of a similar one
    }
    return origin;
}

/// Finds the line of the result that nobody wrote and that is most like a side's line, or NULL.
static struct line *find_unwritten(struct checker *checker, const struct line *line)
{
    struct line *found = nullptr;
    uint32_t best = 0;
    for (uint32_t i = 0; i < count_lines(checker, MERGE_RESULT) && spend(checker, 1); i++) {
        struct line *now = line_at(checker, MERGE_RESULT, i);
        if (!is_surplus(tally_at(checker, now->tally)))
            continue;
        struct vocabulary words = visit_words(checker, line);
        struct vocabulary now_words = visit_words(checker, now);
        if (now_words.shared > best && are_alike(words, now_words)) {
            found = now;
            best = now_words.shared;
        }
    }
    return spend(checker, 0) ? found : nullptr;
}

/// Clauses 6 and 7, for the lines that a side has written.
static void report_strays(struct checker *checker, enum merge_side side)
{
    uint32_t next = 0;
    for (uint32_t i = 0; i < count_lines(checker, side); i++) {
        const struct line *line = line_at(checker, side, i);
        if (line->is_dropped || !is_missing(tally_at(checker, line->tally), side) ||
            line->text.data[0] == '|')
            continue;
        count_words(checker);
        enum origin origin = find_origin(checker, line, side, &next);
        if (origin == ORIGIN_EDITED)
            continue;
        struct line *now = find_unwritten(checker, line);
        if (!now || now->is_dropped || now->has_overlap || span_equal(now->text, line->text))
            continue;
        enum merge_tick tick = merge_task_tick(now->text);
        if (origin == ORIGIN_OTHER_TASK &&
            (tick == MERGE_NO_TASK || tick == merge_task_tick(line->text)))
            continue;
        now->has_overlap = true;
        add_place(checker, MERGE_OVERLAP, MERGE_LOCAL, now->text.data);
    }
}

/// Clause 4. Each run of new lines is one place, which may have been reported already.
static void report_doubled(struct checker *checker)
{
    uint32_t count = count_lines(checker, MERGE_RESULT);
    if (has_markdown(checker))
        recount_by_letters(checker);
    for (uint32_t first = 0, end; first < count; first = end + 1) {
        const uint8_t *doubled = NULL;
        bool is_known = false;
        for (end = first; end < count; end++) {
            const struct line *line = line_at(checker, MERGE_RESULT, end);
            struct tally *tally = tally_at(checker, line->tally);
            if (!is_doubled(tally) && tally->counts[MERGE_BASE] > 0)
                break;
            if (!doubled && !line->is_added && is_doubled(tally) && tally->run == first + 1)
                doubled = line->text.data;
            tally->run = first + 1;
            is_known |= line->is_dropped || line->has_overlap;
        }
        if (doubled && !is_known)
            add_place(checker, MERGE_DOUBLED, MERGE_LOCAL, doubled);
    }
}

/// Returns the first kind of place that is listed for a line; MERGE_ADDED if there is none.
static enum merge_place_kind listed_kind(const struct merge_report *report, uint32_t line)
{
    for (size_t i = 0; i < merge_report_length(report); i++)
        if (merge_report_at(report, i)->line == line)
            return merge_report_at(report, i)->kind;
    return MERGE_ADDED;
}

/// Clause 5. Counts the rows of a text, and reports those of the result, which must come last.
static void check_rows(struct checker *checker, size_t text)
{
    struct span rest = checker->texts[text];
    bool is_table = false;
    uint32_t table = 0;       // the number of its first line
    bool is_in_place = false; // the previous row is reported, and this one would belong to it
    for (uint32_t number = 1; rest.size > 0; number++) {
        struct span row = trim(span_split(&rest, '\n'), '>');
        is_table &= row.size > 0;
        is_in_place &= is_table;
        if (!memchr(row.data, '|', row.size))
            continue;
        struct span body = rest;
        bool is_header = !is_table && is_delimiter_row(span_split(&body, '\n'));
        is_table |= is_header;
        table = is_header ? number : table;

        struct tally *tally = find_row(checker, row);
        if (!spend(checker, row.size / LINE_BYTES_PER_WORK))
            return;
        tally->counts[text]++;
        if (text == MERGE_RESULT && is_table) {
            if (tally->run == table && tally->counts[MERGE_BASE] == 0 && is_doubled(tally) &&
                !is_surplus(tally) && has_letter(row) &&
                listed_kind(checker->report, number) == MERGE_ADDED)
                add_place(checker, MERGE_DOUBLED, MERGE_LOCAL, row.data);
            tally->run = table;
        }
        if (text != MERGE_RESULT || !is_table || !is_surplus(tally)) {
            is_in_place = false;
        } else if (!is_in_place) {
            enum merge_place_kind kind = listed_kind(checker->report, number);
            if (kind == MERGE_ADDED)
                add_place(checker, MERGE_OVERLAP, MERGE_LOCAL, row.data);
            is_in_place = kind != MERGE_DROPPED; // a lost value may have landed in the next row
        }
        if (is_header) {
            rest = body;
            number++;
        }
    }
}

enum weft_status merge_check(struct merge_report *report, const struct merge_check_input *input)
{
    const struct weft_allocator *allocator = &report->places.allocator;
    struct checker checker = {.input = input, .report = report, .work = WORK_MAX};
    checker.texts = input->markdown ? input->markdown : input->texts;
    if (input->overlaps.size == 0 &&
        span_equal(checker.texts[MERGE_BASE], checker.texts[MERGE_REMOTE]))
        return WEFT_OK; // nobody else has changed anything
    ordmap_init(&checker.indexes, allocator);
    weft_buffer_init(&checker.tallies, allocator);
    checker.failed = weft_buffer_append(&checker.tallies, &(struct tally){0}, sizeof(struct tally));
    for (size_t text = 0; text < MERGE_TEXTS; text++) {
        weft_buffer_init(&checker.lines[text], allocator);
        read_lines(&checker, text);
    }
    for (size_t text = 0; text < MERGE_TEXTS && !spend(&checker, 0); text++)
        checker.lines[text].size = 0; // their counts are incomplete

    for (enum merge_side side = 0; side < MERGE_SIDES; side++)
        report_dropped(&checker, side);
    report_overlaps(&checker);
    int64_t work = checker.work; // clause 6 compares pairs of lines, and must not starve clause 4
    for (enum merge_side side = 0; side < MERGE_SIDES; side++)
        report_strays(&checker, side);
    checker.work = work;
    if (input->may_double)
        report_doubled(&checker);
    checker.work = WORK_MAX; // a new column can use it all up, and that is when rows get mixed
    check_rows(&checker, MERGE_BASE);
    for (size_t text = 0; text <= MERGE_RESULT; text++)
        check_rows(&checker, text);

    for (size_t text = 0; text < MERGE_TEXTS; text++)
        weft_buffer_finish(&checker.lines[text]);
    weft_buffer_finish(&checker.tallies);
    ordmap_finish(&checker.indexes);
    return checker.failed ? WEFT_NO_MEMORY : WEFT_OK;
}
