// SPDX-License-Identifier: MIT
#include "doc/diff/diff_myers.h"

#include <assert.h>

#include "base/memory.h"

enum {
    /// Scalars that either text may have between the common start and end. Longer texts are
    /// replaced as a whole.
    DIFF_SCALARS_MAX = 1 << 24,
    /// The same limit for texts that are not all ASCII. They are unpacked into fresh memory first,
    /// which costs more than everything else.
    DIFF_UNPACKED_MAX = 1 << 22,
    /// Limits the work of one difference. One unit takes about 1 ns, so this is about 8 ms: the
    /// calling thread serves everyone. Each scalar of both texts counts as one unit, for following
    /// equal text.
    DIFF_WORK_MAX = 1 << 23,
    /// Units of one step on a diagonal: the processor predicts only half of its branches. An equal
    /// scalar counts as 1.
    DIFF_STEP_WORK = 8,
    /// A box is cut when either path has this many differences. Each such cut halves the number: a
    /// text that changed everywhere is compared in smaller boxes, which get further with the same
    /// work.
    DIFF_REACH_MAX = 512,
    DIFF_REACH_MIN = 16,
    DIFF_FRONTIER = 2 * DIFF_REACH_MAX + 3, // diagonals of one path
    /// Marks a diagonal that no path reaches. It is small enough to stay negative after any step.
    DIFF_UNREACHED = -4,
};

struct diff {
    const struct weft_allocator *allocator;
    const uint8_t *old_bytes; // borrowed; compared directly when both texts are ASCII
    const uint8_t *new_bytes;
    const uint32_t *old_scalars; // otherwise these
    const uint32_t *new_scalars;
    bool ascii;
    bool are_symbols; // the scalars are no characters
    int32_t *forward; // furthest old index by diagonal, DIFF_REACH_MAX + 1 in the middle
    int32_t *backward;
    int32_t reach;     // differences on a path before its box is cut
    int64_t work;      // left for the current gap
    int64_t kept_work; // left for all other gaps
    bool tried_lines;
    struct diff_lines lines;
    struct weft_buffer stack; // struct diff_box each: still to do, the last part of the text on top
    struct weft_buffer result; // the same: the edits, from the end to the start
};

static bool starts_scalar(uint8_t byte)
{
    return (byte & 0xC0) != 0x80;
}

/// Removes common bytes at both ends of the texts, at character boundaries.
/// @return the size of the common start.
static size_t cut_common(struct span *old_text, struct span *new_text)
{
    const uint8_t *a = old_text->data;
    const uint8_t *b = new_text->data;
    size_t shorter = old_text->size < new_text->size ? old_text->size : new_text->size;
    size_t start = 0;
    while (start < shorter && a[start] == b[start])
        start++;
    while (start > 0 && ((start < old_text->size && !starts_scalar(a[start])) ||
                         (start < new_text->size && !starts_scalar(b[start]))))
        start--;
    size_t tail = 0;
    while (tail < shorter - start && a[old_text->size - tail - 1] == b[new_text->size - tail - 1])
        tail++;
    while (tail > 0 && !starts_scalar(a[old_text->size - tail]))
        tail--;
    if (start > 0 || tail > 0) {
        *old_text = (struct span){a + start, old_text->size - start - tail};
        *new_text = (struct span){b + start, new_text->size - start - tail};
    }
    return start;
}

static size_t count_scalars(struct span text)
{
    size_t count = 0;
    for (size_t i = 0; i < text.size; i++)
        count += starts_scalar(text.data[i]);
    return count + (text.size > 0 && !starts_scalar(text.data[0]));
}

static bool is_ascii(struct span text)
{
    uint8_t all = 0;
    for (size_t i = 0; i < text.size; i++)
        all |= text.data[i];
    return all < 0x80;
}

/// Packs the bytes of each scalar into one number. That is enough to compare them.
static void pack_scalars(uint32_t *scalars, struct span text)
{
    for (size_t i = 0; i < text.size;) {
        uint32_t packed = text.data[i++];
        while (i < text.size && !starts_scalar(text.data[i]))
            packed = packed << 8 | text.data[i++];
        *scalars++ = packed;
    }
}

static bool is_equal(const struct diff *diff, int32_t old_index, int32_t new_index)
{
    return diff->ascii ? diff->old_bytes[old_index] == diff->new_bytes[new_index]
                       : diff->old_scalars[old_index] == diff->new_scalars[new_index];
}

static bool push(struct weft_buffer *boxes, struct diff_box box)
{
    return weft_buffer_append(boxes, &box, sizeof(box)) == WEFT_OK;
}

static struct diff_box *top(const struct weft_buffer *boxes)
{
    return (struct diff_box *)(void *)(boxes->data + boxes->size) - 1;
}

/// Adds an edit in front of the existing ones. An edit that touches the last one extends it.
static bool push_edit(struct diff *diff, struct diff_box box)
{
    if (diff->result.size > 0) {
        struct diff_box *last = top(&diff->result);
        if (last->old_start == box.old_end && last->new_start == box.new_end) {
            last->old_start = box.old_start;
            last->new_start = box.new_start;
            return true;
        }
    }
    return push(&diff->result, box);
}

/// Takes the d-th difference on every diagonal of the path from the start of the box, then follows
/// equal text. Diagonals are counted from the one where the path began.
/// @return true when it met the path from the end; *old_out and *new_out are the place to cut.
static bool step_forward(struct diff *diff, const struct diff_box *box, int32_t d, int32_t *old_out,
                         int32_t *new_out)
{
    int32_t first = box->old_start - box->new_start;
    int32_t between = box->old_end - box->new_end - first; // the other path's first diagonal
    int32_t *reached = &diff->forward[DIFF_REACH_MAX + 1];
    const int32_t *other = &diff->backward[DIFF_REACH_MAX + 1];
    reached[-d - 1] = reached[d + 1] = DIFF_UNREACHED;
    for (int32_t i = -d; i <= d && (i == -d || diff->work > 0); i += 2) {
        int32_t k = first + i;
        int32_t x = d == 0 ? box->old_start : DIFF_UNREACHED;
        if (reached[i - 1] >= 0 && reached[i - 1] < box->old_end)
            x = reached[i - 1] + 1;
        if (reached[i + 1] > x && reached[i + 1] - k <= box->new_end)
            x = reached[i + 1];
        int32_t from = x;
        while (x >= 0 && x < box->old_end && x - k < box->new_end && is_equal(diff, x, x - k))
            x++;
        diff->work -= DIFF_STEP_WORK + x - from;
        reached[i] = x;
        int32_t j = i - between;
        if ((between & 1) != 0 && x >= 0 && j > -d && j < d && other[j] >= 0 && other[j] <= x) {
            *old_out = x;
            *new_out = x - k;
            return true;
        }
    }
    return false;
}

/// Does the same from the end of the box, after step_forward() for the same d.
static bool step_backward(struct diff *diff, const struct diff_box *box, int32_t d,
                          int32_t *old_out, int32_t *new_out)
{
    int32_t first = box->old_end - box->new_end;
    int32_t between = box->old_start - box->new_start - first;
    int32_t *reached = &diff->backward[DIFF_REACH_MAX + 1];
    const int32_t *other = &diff->forward[DIFF_REACH_MAX + 1];
    reached[-d - 1] = reached[d + 1] = DIFF_UNREACHED;
    for (int32_t i = -d; i <= d && (i == -d || diff->work > 0); i += 2) {
        int32_t k = first + i;
        int32_t x = d == 0 ? box->old_end : DIFF_UNREACHED;
        if (reached[i + 1] > box->old_start)
            x = reached[i + 1] - 1;
        if (reached[i - 1] >= 0 && reached[i - 1] - k >= box->new_start &&
            (x < 0 || reached[i - 1] < x))
            x = reached[i - 1];
        int32_t from = x;
        while (x > box->old_start && x - k > box->new_start && is_equal(diff, x - 1, x - 1 - k))
            x--;
        diff->work -= DIFF_STEP_WORK + from - x;
        reached[i] = x;
        int32_t j = i - between;
        if ((between & 1) == 0 && x >= 0 && j >= -d && j <= d && other[j] >= x) {
            *old_out = x;
            *new_out = x - k;
            return true;
        }
    }
    return false;
}

/// Cuts a box with too many differences where the path that got furthest stands.
static void cut_at_furthest(const struct diff *diff, const struct diff_box *box, int32_t d,
                            int32_t *old_out, int32_t *new_out)
{
    int64_t best = 0;
    for (int32_t i = -d; i <= d; i += 2) {
        int32_t k = box->old_start - box->new_start + i;
        int32_t x = diff->forward[DIFF_REACH_MAX + 1 + i];
        int64_t covered = 2 * (int64_t)x - k - box->old_start - box->new_start;
        if (x >= 0 && covered > best) {
            best = covered;
            *old_out = x;
            *new_out = x - k;
        }
        k = box->old_end - box->new_end + i;
        x = diff->backward[DIFF_REACH_MAX + 1 + i];
        covered = (int64_t)box->old_end + box->new_end - (2 * (int64_t)x - k);
        if (x >= 0 && covered > best) {
            best = covered;
            *old_out = x;
            *new_out = x - k;
        }
    }
    assert(best > 0); // d > 0, and every step handles at least its first diagonal
}

/// Finds where to cut a box whose first and last scalars differ.
/// @return true when the paths met there: the cut lies on a minimal path.
static bool find_cut(struct diff *diff, const struct diff_box *box, int32_t *old_out,
                     int32_t *new_out)
{
    for (int32_t d = 0;; d++) {
        if (step_forward(diff, box, d, old_out, new_out) ||
            step_backward(diff, box, d, old_out, new_out))
            return true;
        if (d > 0 && (d >= diff->reach || diff->work <= 0)) {
            cut_at_furthest(diff, box, d, old_out, new_out);
            if (diff->reach > DIFF_REACH_MIN)
                diff->reach /= 2;
            return false;
        }
    }
}

/// Takes the next box. A gap gets a share of the remaining work that matches its size.
static bool take_box(struct diff *diff, struct diff_box *box)
{
    if (diff->stack.size > 0) {
        *box = *top(&diff->stack);
        diff->stack.size -= sizeof(*box);
        return true;
    }
    if (!diff_lines_next(&diff->lines, box))
        return false;
    int64_t scalars = (int64_t)box->old_end - box->old_start + box->new_end - box->new_start;
    diff->kept_work += diff->work;
    diff->work = 0;
    if (scalars > 0 && diff->kept_work > 0)
        diff->work = diff->kept_work * scalars / diff->lines.gap_scalars; // below 2^52
    diff->kept_work -= diff->work;
    diff->lines.gap_scalars -= scalars;
    diff->reach = DIFF_REACH_MAX;
    return true;
}

/// Runs after the first cut, which may use half of the work. Divides the box by lines when the cut
/// does not lie on a minimal path.
/// @return false when memory runs out.
static bool try_lines(struct diff *diff, struct diff_box box, bool met)
{
    diff->tried_lines = true;
    diff->work += diff->kept_work;
    diff->kept_work = 0;
    if (met)
        return true;
    struct diff_pair texts = {diff->old_bytes, diff->new_bytes, 1, false};
    if (!diff->ascii)
        texts = (struct diff_pair){(const uint8_t *)diff->old_scalars,
                                   (const uint8_t *)diff->new_scalars, sizeof(uint32_t),
                                   diff->are_symbols};
    if (!diff_lines_find(&diff->lines, diff->allocator, texts, box))
        return false;
    diff->work -= diff->lines.work;
    return true;
}

/// Cuts boxes until only edits are left.
static bool divide(struct diff *diff)
{
    struct diff_box box;
    while (take_box(diff, &box)) {
        while (box.old_start < box.old_end && box.new_start < box.new_end &&
               is_equal(diff, box.old_start, box.new_start))
            box.old_start++, box.new_start++;
        while (box.old_start < box.old_end && box.new_start < box.new_end &&
               is_equal(diff, box.old_end - 1, box.new_end - 1))
            box.old_end--, box.new_end--;
        if (box.old_start == box.old_end && box.new_start == box.new_end)
            continue;
        if (box.old_start == box.old_end || box.new_start == box.new_end || diff->work <= 0) {
            if (!push_edit(diff, box))
                return false;
            continue;
        }
        int32_t old_cut = 0;
        int32_t new_cut = 0;
        bool met = find_cut(diff, &box, &old_cut, &new_cut);
        if (!diff->tried_lines) {
            if (!try_lines(diff, box, met))
                return false;
            if (diff->lines.gap_scalars > 0)
                continue; // the gaps replace the box
        }
        if (!push(&diff->stack,
                  (struct diff_box){box.old_start, old_cut, box.new_start, new_cut}) ||
            !push(&diff->stack, (struct diff_box){old_cut, box.old_end, new_cut, box.new_end}))
            return false;
    }
    return true;
}

/// Walks back over `count` scalars.
/// @return the byte where they start.
static size_t walk_back(struct span text, size_t byte, int32_t count)
{
    for (; count > 0; count--)
        do
            byte--;
        while (byte > 0 && !starts_scalar(text.data[byte]));
    return byte;
}

static enum weft_status emit(const struct diff *diff, struct span new_text, int32_t new_count,
                             uint64_t before, diff_edit *edit, void *context)
{
    size_t byte = new_text.size;
    int32_t scalar = new_count;
    const struct diff_box *boxes = (const void *)diff->result.data;
    for (size_t i = 0; i < diff->result.size / sizeof(*boxes); i++) {
        struct diff_box box = boxes[i];
        size_t end = walk_back(new_text, byte, scalar - box.new_end);
        byte = walk_back(new_text, end, box.new_end - box.new_start);
        scalar = box.new_start;
        enum weft_status status =
            edit(context, before + (uint64_t)box.old_start, (uint64_t)(box.old_end - box.old_start),
                 new_text.data + byte, end - byte);
        if (status != WEFT_OK)
            return status;
    }
    return WEFT_OK;
}

/// Finds the edits of a box. The caller has set the texts and the work, and finishes `result`.
/// @return false if memory runs out.
static bool compare(struct diff *diff, struct diff_box all)
{
    int32_t frontiers[2][DIFF_FRONTIER];
    diff->forward = frontiers[0];
    diff->backward = frontiers[1];
    diff->reach = DIFF_REACH_MAX;
    weft_buffer_init(&diff->stack, diff->allocator);
    weft_buffer_init(&diff->result, diff->allocator);
    bool ok = push(&diff->stack, all) && divide(diff);
    diff_lines_finish(&diff->lines, diff->allocator);
    weft_buffer_finish(&diff->stack);
    diff->forward = diff->backward = NULL;
    return ok;
}

enum weft_status diff_texts(const struct weft_allocator *allocator, struct span old_text,
                            struct span new_text, diff_edit *edit, void *context)
{
    struct span start = old_text;
    start.size = cut_common(&old_text, &new_text);
    uint64_t before = start.size > 0 ? count_scalars(start) : 0;
    size_t old_count = count_scalars(old_text);
    size_t new_count = count_scalars(new_text);
    if (old_count == 0 && new_count == 0)
        return WEFT_OK;
    bool ascii = is_ascii(old_text) && is_ascii(new_text);
    size_t most = ascii ? DIFF_SCALARS_MAX : DIFF_UNPACKED_MAX;
    if (old_count == 0 || new_count == 0 || old_count > most || new_count > most)
        return edit(context, before, old_count, new_text.data, new_text.size);

    size_t size = ascii ? 0 : (old_count + new_count) * sizeof(uint32_t);
    uint32_t *packed = ascii ? NULL : memory_alloc(allocator, size);
    if (!ascii && !packed)
        return WEFT_NO_MEMORY;
    struct diff diff = {
        .allocator = allocator,
        .old_bytes = old_text.data,
        .new_bytes = new_text.data,
        .ascii = ascii,
        .work = DIFF_WORK_MAX / 2 + (int64_t)(old_count + new_count),
        .kept_work = DIFF_WORK_MAX / 2,
    };
    if (!ascii) {
        diff.old_scalars = packed;
        diff.new_scalars = packed + old_count;
        pack_scalars(packed, old_text);
        pack_scalars(packed + old_count, new_text);
    }
    enum weft_status status = WEFT_NO_MEMORY;
    if (compare(&diff, (struct diff_box){0, (int32_t)old_count, 0, (int32_t)new_count}))
        status = emit(&diff, new_text, (int32_t)new_count, before, edit, context);
    memory_free(allocator, packed, size);
    weft_buffer_finish(&diff.result);
    return status;
}

enum weft_status diff_symbols(struct weft_buffer *boxes, int64_t *work, const uint32_t *old_symbols,
                              const uint32_t *new_symbols, struct diff_box all)
{
    if (*work <= 0)
        return weft_buffer_append(boxes, &all, sizeof(all));
    int64_t share = (*work < DIFF_WORK_MAX ? *work : DIFF_WORK_MAX) / 2;
    struct diff diff = {
        .allocator = &boxes->allocator,
        .old_scalars = old_symbols,
        .new_scalars = new_symbols,
        .are_symbols = true,
        .work = share + all.old_end + all.new_end,
        .kept_work = share,
    };
    enum weft_status status = WEFT_NO_MEMORY;
    *work -= diff.work + diff.kept_work;
    if (compare(&diff, all))
        status = weft_buffer_append(boxes, diff.result.data, diff.result.size);
    *work += diff.work + diff.kept_work;
    weft_buffer_finish(&diff.result);
    return status;
}
