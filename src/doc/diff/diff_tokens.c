// SPDX-License-Identifier: MIT
// Implements doc/diff/diff_tokens.h. A token is a line or a word.
#include "doc/diff/diff_tokens.h"

#include <assert.h>

#include "doc/diff/diff_myers.h"
#include "doc/diff/word_boundaries.h"

enum {
    /// Limits the tokens of one text in one comparison. Each needs about 24 bytes.
    TOKENS_MAX = 1 << 21,
    FILTER_BYTES_PER_TOKEN = 4,
};

struct token {
    int32_t start, end;
    uint32_t hash;
    bool has_words;
    bool is_changed;
};

/// The tokens of one text.
struct list {
    struct span text;
    struct weft_buffer buffer;
    struct token *all;
    int32_t count;
    struct weft_buffer filter;  // a bit for each hash, modulo its size
    struct weft_buffer symbols; // uint32_t each: the hashes that the other text may have too
};

// --------------------------------------------------------------------------------------- splitting

static uint32_t hash_of(struct span text)
{
    uint32_t hash = 2166136261U; // FNV-1a
    for (size_t i = 0; i < text.size; i++)
        hash = (hash ^ text.data[i]) * 16777619U;
    return hash ^ hash >> 15;
}

static int32_t next_line(struct span text, int32_t at, bool breaks_lead)
{
    size_t from = (size_t)at + breaks_lead;
    const uint8_t *found = memchr(text.data + from, '\n', text.size - from);
    return found ? (int32_t)(found - text.data) + !breaks_lead : (int32_t)text.size;
}

/// @return WEFT_OK, WEFT_LIMIT or WEFT_NO_MEMORY.
static enum weft_status split(struct list *list, const struct tokens_texts *texts, bool by_words,
                              int32_t start, int32_t end)
{
    for (int32_t at = start, next; at < end; at = next) {
        next = by_words ? (int32_t)words_next(list->text, (size_t)at)
                        : next_line(list->text, at, texts->breaks_lead);
        if (by_words && !words_is_at(list->text, (size_t)at))
            continue;
        assert(next > at);
        struct span text = tokens_part(list->text, at, next);
        struct token token = {at, next, hash_of(text), by_words || words_any(text), true};
        if (list->count++ == TOKENS_MAX)
            return WEFT_LIMIT;
        if (weft_buffer_append(&list->buffer, &token, sizeof(token)))
            return WEFT_NO_MEMORY;
    }
    list->all = (void *)list->buffer.data;
    size_t size = FILTER_BYTES_PER_TOKEN * ((size_t)list->count + 16);
    if (weft_buffer_reserve(&list->filter, size))
        return WEFT_NO_MEMORY;
    list->filter.size = size;
    memset(list->filter.data, 0, size);
    for (int32_t i = 0; i < list->count; i++)
        list->filter.data[list->all[i].hash / 8 % size] |= (uint8_t)(1 << list->all[i].hash % 8);
    return WEFT_OK;
}

// ---------------------------------------------------------------------------------------- matching

static bool is_same(const struct list *a, int32_t i, const struct list *b, int32_t j)
{
    return a->all[i].hash == b->all[j].hash &&
           span_equal(tokens_part(a->text, a->all[i].start, a->all[i].end),
                      tokens_part(b->text, b->all[j].start, b->all[j].end));
}

/// Lists the tokens in a range that may match, and marks the others as changed. Those that the
/// other text lacks are left out, so there is usually little to compare.
static enum weft_status list_symbols(struct list *list, const struct list *other, int32_t start,
                                     int32_t end, bool with_words)
{
    list->symbols.size = 0;
    for (struct token *token = list->all + start; start++ < end; token++) {
        uint32_t hash = token->hash;
        token->is_changed = token->has_words != with_words ||
                            !(other->filter.data[hash / 8 % other->filter.size] >> hash % 8 & 1);
        if (!token->is_changed && weft_buffer_append(&list->symbols, &hash, sizeof(hash)))
            return WEFT_NO_MEMORY;
    }
    return WEFT_OK;
}

/// Marks the tokens from `at` on whose symbols are in the boxes of diff_symbols().
static void mark_symbols(struct list *list, int32_t at, const struct weft_buffer *boxes,
                         bool is_old)
{
    size_t left = tokens_count(boxes);
    for (int32_t symbol = 0; at < list->count && left > 0;) {
        const struct diff_box *box = tokens_box(boxes, left - 1);
        if (symbol >= (is_old ? box->old_end : box->new_end))
            left--;
        else if (!list->all[at++].is_changed)
            list->all[at - 1].is_changed = symbol++ >= (is_old ? box->old_start : box->new_start);
    }
}

/// Matches the tokens of a box that have words, or those that have none.
static enum weft_status match_box(struct list *old, struct list *new, struct diff_box box,
                                  bool with_words, int64_t *work)
{
    if (box.old_start == box.old_end || box.new_start == box.new_end)
        return WEFT_OK;
    if (list_symbols(old, new, box.old_start, box.old_end, with_words) ||
        list_symbols(new, old, box.new_start, box.new_end, with_words))
        return WEFT_NO_MEMORY;
    if (span_equal(span_of_buffer(&old->symbols), span_of_buffer(&new->symbols)))
        return WEFT_OK;
    struct weft_buffer boxes;
    struct diff_box all = {0, (int32_t)(old->symbols.size / sizeof(uint32_t)), 0,
                           (int32_t)(new->symbols.size / sizeof(uint32_t))};
    weft_buffer_init(&boxes, &old->buffer.allocator);
    enum weft_status status = diff_symbols(&boxes, work, (const void *)old->symbols.data,
                                           (const void *)new->symbols.data, all);
    mark_symbols(old, box.old_start, &boxes, true);
    mark_symbols(new, box.new_start, &boxes, false);
    weft_buffer_finish(&boxes);
    return status;
}

static int32_t skip_changed(const struct list *list, int32_t at)
{
    while (at < list->count && list->all[at].is_changed)
        at++;
    return at;
}

static int32_t skip_changed_back(const struct list *list, int32_t at)
{
    while (at > 0 && list->all[at - 1].is_changed)
        at--;
    return at;
}

/// Finds the tokens that stay. Lines without words match only between those that have some.
/// Otherwise a paragraph could count as moved, so that the empty line beside it can stay.
static enum weft_status match(struct list *old, struct list *new, int64_t *work)
{
    struct diff_box gap = {0, old->count, 0, new->count};
    enum weft_status status = match_box(old, new, gap, true, work);
    while (status == WEFT_OK && gap.old_start < old->count) {
        gap.old_end = skip_changed(old, gap.old_start);
        gap.new_end = skip_changed(new, gap.new_start);
        status = match_box(old, new, gap, false, work);
        gap.old_start = gap.old_end + 1;
        gap.new_start = gap.new_end + 1;
    }
    for (int32_t i = 0, j = 0; status == WEFT_OK && (i = skip_changed(old, i)) < old->count;
         i++, j++) {
        j = skip_changed(new, j);
        assert(j < new->count); // both texts keep the same number of tokens
        old->all[i].is_changed = new->all[j].is_changed = !is_same(old, i, new, j);
    }
    return status;
}

// ----------------------------------------------------------------------------------------- sliding

/// A run of changed tokens, and the run at the same place of the other text, which may be empty.
struct run {
    struct list *list;
    const struct list *other;
    int32_t start, end;
    int32_t other_start, other_end;
};

static bool slide_up(struct run *run)
{
    if (run->start == 0 || !is_same(run->list, run->start - 1, run->list, run->end - 1))
        return false;
    run->list->all[--run->start].is_changed = true;
    run->list->all[--run->end].is_changed = false;
    run->start = skip_changed_back(run->list, run->start);
    run->other_end = run->other_start - 1;
    run->other_start = skip_changed_back(run->other, run->other_end);
    return true;
}

static bool slide_down(struct run *run)
{
    if (run->end == run->list->count || !is_same(run->list, run->start, run->list, run->end))
        return false;
    run->list->all[run->start++].is_changed = false;
    run->list->all[run->end++].is_changed = true;
    run->end = skip_changed(run->list, run->end);
    run->other_start = run->other_end + 1;
    run->other_end = skip_changed(run->other, run->other_start);
    return true;
}

/// Joins a run with all runs that it can reach. Leaves it at the last place where it replaces
/// something, or else at its last place.
static void settle(struct run *run, int64_t *work)
{
    int32_t length;
    bool can_replace;
    do {
        length = run->end - run->start;
        while (slide_up(run))
            --*work;
        can_replace = run->other_end > run->other_start;
        while (slide_down(run))
            can_replace |= run->other_end > run->other_start;
    } while (length != run->end - run->start && *work > 0);
    while (can_replace && run->other_end == run->other_start && slide_up(run))
        continue;
}

static void settle_all(struct list *list, const struct list *other, int64_t *work)
{
    struct run run = {list, other, .end = -1, .other_end = -1};
    while (*work > 0 && run.end < list->count) {
        run.start = run.end + 1;
        run.end = skip_changed(list, run.start);
        run.other_start = run.other_end + 1;
        run.other_end = skip_changed(other, run.other_start);
        if (run.end > run.start)
            settle(&run, work);
    }
}

// ------------------------------------------------------------------------------------------- edits

static bool cuts_word(const struct tokens_texts *texts, int32_t old_at, int32_t new_at)
{
    return words_is_inside(texts->old_text, (size_t)old_at) ||
           words_is_inside(texts->new_text, (size_t)new_at);
}

/// Removes what is equal at one end of a box, but no part of a word.
static void narrow(const struct tokens_texts *texts, struct diff_box *box, bool at_end)
{
    int32_t *old_at = at_end ? &box->old_end : &box->old_start;
    int32_t *new_at = at_end ? &box->new_end : &box->new_start;
    int32_t step = at_end ? -1 : 1;
    int32_t count = 0;
    for (; box->old_start < box->old_end && box->new_start < box->new_end &&
           texts->old_text.data[*old_at - at_end] == texts->new_text.data[*new_at - at_end];
         count++)
        *old_at += step, *new_at += step;
    for (; count > 0 && cuts_word(texts, *old_at, *new_at); count--)
        *old_at -= step, *new_at -= step;
}

static enum weft_status add_edit(struct weft_buffer *out, const struct tokens_texts *texts,
                                 struct diff_box box)
{
    narrow(texts, &box, texts->breaks_lead);
    narrow(texts, &box, !texts->breaks_lead);
    if (box.old_start == box.old_end && box.new_start == box.new_end)
        return WEFT_OK;
    return weft_buffer_append(out, &box, sizeof(box));
}

/// Returns the first end of a line in [start, end], or -1.
static int32_t first_line_end(struct span text, int32_t start, int32_t end)
{
    while (start <= end && !tokens_ends_line(text, start))
        start++;
    return start <= end ? start : -1;
}

/// Returns where the last line in [start, end] begins, or -1.
static int32_t last_line_start(struct span text, int32_t start, int32_t end, bool breaks_lead)
{
    while (end >= start && !tokens_starts_line(text, end))
        end--;
    end -= breaks_lead && end > 0;
    return end >= start ? end : -1;
}

/// Appends the edits for what is between two words that stay. The rest of the first word's line is
/// one edit, the start of the second word's line another, and the lines between them a third.
static enum weft_status add_edits(struct weft_buffer *out, const struct tokens_texts *texts,
                                  struct diff_box gap, bool follows_word, bool precedes_word)
{
    struct diff_box head = gap;
    head.old_end = first_line_end(texts->old_text, gap.old_start, gap.old_end);
    head.new_end = first_line_end(texts->new_text, gap.new_start, gap.new_end);
    if (follows_word && head.old_end >= 0 && head.new_end >= 0) {
        if (add_edit(out, texts, head))
            return WEFT_NO_MEMORY;
        gap.old_start = head.old_end;
        gap.new_start = head.new_end;
    }
    struct diff_box tail = gap;
    bool lead = texts->breaks_lead;
    tail.old_start = last_line_start(texts->old_text, gap.old_start, gap.old_end, lead);
    tail.new_start = last_line_start(texts->new_text, gap.new_start, gap.new_end, lead);
    if (!precedes_word || tail.old_start < 0 || tail.new_start < 0)
        return add_edit(out, texts, gap);
    gap.old_end = tail.old_start;
    gap.new_end = tail.new_start;
    return add_edit(out, texts, gap) ? WEFT_NO_MEMORY : add_edit(out, texts, tail);
}

/// Appends what differs between the tokens that stay.
static enum weft_status add_gaps(struct weft_buffer *out, const struct tokens_texts *texts,
                                 const struct list lists[2], bool by_words, struct diff_box all)
{
    enum weft_status status = WEFT_OK;
    struct diff_box gap = all;
    for (int32_t i = 0, j = 0; status == WEFT_OK; i++, j++) {
        i = skip_changed(&lists[0], i);
        j = skip_changed(&lists[1], j);
        bool is_last = i == lists[0].count;
        assert(is_last || j < lists[1].count); // sliding has not changed that number
        gap.old_end = is_last ? all.old_end : lists[0].all[i].start;
        gap.new_end = is_last ? all.new_end : lists[1].all[j].start;
        if (!span_equal(tokens_part(texts->old_text, gap.old_start, gap.old_end),
                        tokens_part(texts->new_text, gap.new_start, gap.new_end)))
            status = by_words ? add_edits(out, texts, gap, gap.old_start > all.old_start, !is_last)
                              : weft_buffer_append(out, &gap, sizeof(gap));
        if (is_last)
            break;
        gap.old_start = lists[0].all[i].end;
        gap.new_start = lists[1].all[j].end;
    }
    return status;
}

static enum weft_status compare(struct weft_buffer *out, const struct tokens_texts *texts,
                                bool by_words, struct diff_box all)
{
    struct list lists[2] = {{.text = texts->old_text}, {.text = texts->new_text}};
    for (struct list *list = lists; list < lists + 2; list++) {
        weft_buffer_init(&list->buffer, &out->allocator);
        weft_buffer_init(&list->filter, &out->allocator);
        weft_buffer_init(&list->symbols, &out->allocator);
    }
    enum weft_status status = split(&lists[0], texts, by_words, all.old_start, all.old_end);
    if (status == WEFT_OK)
        status = split(&lists[1], texts, by_words, all.new_start, all.new_end);
    if (status == WEFT_OK)
        status = match(&lists[0], &lists[1], texts->work);
    if (status == WEFT_OK) {
        settle_all(&lists[0], &lists[1], texts->work);
        settle_all(&lists[1], &lists[0], texts->work);
        status = add_gaps(out, texts, lists, by_words, all);
    }
    for (struct list *list = lists; list < lists + 2; list++) {
        weft_buffer_finish(&list->buffer);
        weft_buffer_finish(&list->filter);
        weft_buffer_finish(&list->symbols);
    }
    return status == WEFT_LIMIT ? add_edit(out, texts, all) : status;
}

enum weft_status tokens_diff_lines(struct weft_buffer *out, const struct tokens_texts *texts)
{
    struct diff_box all = {0, (int32_t)texts->old_text.size, 0, (int32_t)texts->new_text.size};
    return compare(out, texts, false, all);
}

enum weft_status tokens_diff_words(struct weft_buffer *out, const struct tokens_texts *texts,
                                   struct diff_box lines)
{
    if (lines.old_start == lines.old_end || lines.new_start == lines.new_end)
        return weft_buffer_append(out, &lines, sizeof(lines));
    return *texts->work > 0 ? compare(out, texts, true, lines) : add_edit(out, texts, lines);
}

enum weft_status tokens_diff(struct weft_buffer *out, const struct tokens_texts *texts)
{
    struct weft_buffer lines;
    weft_buffer_init(&lines, &out->allocator);
    enum weft_status status = tokens_diff_lines(&lines, texts);
    for (size_t i = 0; i < tokens_count(&lines) && status == WEFT_OK; i++)
        status = tokens_diff_words(out, texts, *tokens_box(&lines, i));
    weft_buffer_finish(&lines);
    return status;
}

struct diff_box tokens_trim(struct diff_box edit, struct span old_text, struct span new_text,
                            int32_t bytes_min)
{
    struct span a = tokens_part(old_text, edit.old_start, edit.old_end);
    struct span b = tokens_part(new_text, edit.new_start, edit.new_end);
    size_t shorter = a.size < b.size ? a.size : b.size;
    size_t head = 0;
    size_t tail = 0;
    while (head < shorter && a.data[head] == b.data[head])
        head++;
    while (head < shorter && (a.data[head] & 0xc0) == 0x80)
        head--;
    head = head > (size_t)bytes_min ? head : 0;
    while (tail < shorter - head && a.data[a.size - tail - 1] == b.data[b.size - tail - 1])
        tail++;
    while (tail > 0 && (a.data[a.size - tail] & 0xc0) == 0x80)
        tail--;
    tail = tail > (size_t)bytes_min ? tail : 0;
    return (struct diff_box){edit.old_start + (int32_t)head, edit.old_end - (int32_t)tail,
                             edit.new_start + (int32_t)head, edit.new_end - (int32_t)tail};
}
