// SPDX-License-Identifier: MIT
// Implements rich/merge/merge_task.h.
#include "rich/merge/merge_task.h"

#include <string.h>

#include "base/case_fold.h"
#include "base/spans.h"
#include "base/utf8.h"
#include "doc/diff/word_boundaries.h"

enum {
    /// In a shorter word, one other letter makes another word: "cat" and "car".
    TYPO_LETTERS_MIN = 4,
};

enum merge_tick merge_task_tick(struct span line)
{
    if (span_begins(line, span_of_text("[x] ")) || span_begins(line, span_of_text("[X] ")))
        return MERGE_TICKED;
    return span_begins(line, span_of_text("[ ] ")) ? MERGE_OPEN : MERGE_NO_TASK;
}

static struct span after(struct span text, size_t size)
{
    return (struct span){text.data + size, text.size - size};
}

static struct span after_letter(struct span text)
{
    return after(text, text.size > 0 ? utf8_lead_size(text.data[0]) : 0);
}

/// Removes a text's first word, and what is before it. The word is empty if there is none.
static struct span take_word(struct span *text)
{
    while (text->size > 0 && !words_is_at(*text, 0))
        *text = after_letter(*text);
    struct span word = {text->data, text->size > 0 ? words_next(*text, 0) : 0};
    *text = after(*text, word.size);
    return word;
}

/// Returns the number of characters in a word; 0 if it has a digit, since each of those matters.
static size_t count_letters(struct span word)
{
    size_t count = 0;
    for (; word.size > 0; word = after_letter(word), count++)
        if (words_is_digit(word.data[0]))
            return 0;
    return count;
}

/// Returns whether two words differ at most in one letter, or in the order of two neighbours.
static bool is_same_word(struct span a, struct span b)
{
    if (span_equal(a, b))
        return true;
    size_t counts[] = {count_letters(a), count_letters(b)};
    if (counts[0] == 0 || counts[1] == 0)
        return false;

    size_t common = utf8_common_size(a, b);
    a = after(a, common);
    b = after(b, common);
    struct span a_next = after_letter(a);
    struct span b_next = after_letter(b);
    if ((counts[0] >= TYPO_LETTERS_MIN || counts[1] >= TYPO_LETTERS_MIN) &&
        (span_equal(a_next, b_next) || span_equal(a_next, b) || span_equal(a, b_next)))
        return true;
    return a_next.size > 0 && b_next.size > 0 && utf8_decode(a.data) == utf8_decode(b_next.data) &&
           utf8_decode(b.data) == utf8_decode(a_next.data) &&
           span_equal(after_letter(a_next), after_letter(b_next));
}

static bool has_word(struct span text, struct span word, int64_t *work)
{
    for (struct span each; (each = take_word(&text)).size > 0; --*work)
        if (is_same_word(each, word))
            return true;
    return false;
}

static bool has_own_word(struct span text, struct span other, int64_t *work)
{
    for (struct span word; (word = take_word(&text)).size > 0;)
        if (!has_word(other, word, work))
            return true;
    return false;
}

/// Returns whether two texts differ only in spaces and hyphens, as "e mail" and "e-mail" do.
static bool have_same_letters(struct span a, struct span b)
{
    for (;; a = after(a, 1), b = after(b, 1)) {
        while (a.size > 0 && (a.data[0] == ' ' || a.data[0] == '-'))
            a = after(a, 1);
        while (b.size > 0 && (b.data[0] == ' ' || b.data[0] == '-'))
            b = after(b, 1);
        if (a.size == 0 || b.size == 0 || a.data[0] != b.data[0])
            return a.size == b.size && a.size == 0;
    }
}

/// Writes a task in small letters, without its tick and the addresses of its links and images.
/// @return The text in `out`; empty if it is too long.
static struct span normalize(uint8_t out[static MERGE_TASK_BYTES_MAX], struct span task)
{
    size_t size = 0;
    for (task = after(task, MERGE_TICK_BYTES); task.size > 0;) {
        const uint8_t *address = memmem(task.data, task.size, "](", 2);
        struct span text = {task.data, address ? (size_t)(address + 1 - task.data) : task.size};
        if (text.size > MERGE_TASK_BYTES_MAX - size)
            return (struct span){out, 0};
        fold_text(out + size, text);
        size += text.size;
        task = after(task, text.size);
        span_split(&task, ')');
    }
    return (struct span){out, size};
}

bool merge_task_is_another(struct span old, struct span new, int64_t *work)
{
    uint8_t bytes[2][MERGE_TASK_BYTES_MAX];
    old = normalize(bytes[0], old);
    new = normalize(bytes[1], new);
    return !have_same_letters(old, new) && has_own_word(old, new, work) &&
           has_own_word(new, old, work);
}
