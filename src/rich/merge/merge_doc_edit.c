// SPDX-License-Identifier: MIT
// Implements step 1 of rich/merge/merge_doc.h: plain text is sent to a plain or a rich document.
// All positions are in bytes.
#include "rich/merge/merge_doc.h"

#include "base/spans.h"
#include "base/utf8.h"
#include "doc/diff/diff_tokens.h"
#include "doc/diff/word_boundaries.h"
#include "doc/doc_impl.h"
#include "rich/merge/merge.h"
#include "rich/rich_tree.h"
#include "rich/rich_values.h"

enum {
    /// A word with more equal bytes than this at one end is probably data. Those bytes stay.
    WORD_BYTES_MAX = 64,
    /// Replaced text whose marks change more often than this loses them.
    RUNS_MAX = 32,
};

enum weft_status merge_doc_apply(struct weft_doc *doc, struct span old_text, struct span new_text,
                                 const struct weft_buffer *edits)
{
    static const uint8_t nothing[1];
    const uint8_t *old = old_text.data ? old_text.data : nothing;
    const uint8_t *new = new_text.data ? new_text.data : nothing;
    struct weft_buffer list;
    enum weft_status status = WEFT_OK;
    weft_buffer_init(&list, &edits->allocator);
    for (size_t i = tokens_count(edits); i-- > 0 && status == WEFT_OK;) {
        const struct diff_box *box = tokens_box(edits, i);
        struct diff_words_edit edit = {old + box->old_start, old + box->old_end,
                                       new + box->new_start, new + box->new_end};
        status = weft_buffer_append(&list, &edit, sizeof(edit));
    }
    if (status == WEFT_OK && list.size > 0)
        status = doc_edit_text(doc, old, &list, NULL);
    weft_buffer_finish(&list);
    return status;
}

/// Makes one edit of rich text.
static enum weft_status edit_rich(struct weft_doc *doc, uint64_t index, uint64_t size,
                                  struct span text)
{
    if (text.size == 0)
        return size > 0 ? weft_rich_delete(doc, WEFT_UTF8, index, size) : WEFT_OK;
    enum weft_status status = weft_doc_delete(doc, WEFT_UTF8, index, size);
    return status ? status : weft_rich_insert(doc, WEFT_UTF8, index, text.data, text.size);
}

/// Text with equal marks, up to the next run.
struct mark_run {
    const uint8_t *start;
    bool is_verbatim; // it is exported as raw Markdown, such as a formula; new text must not be
};

/// A rich document that is being edited.
struct marked_text {
    struct weft_doc *doc;
    const uint8_t *text;     // as it was
    struct weft_buffer runs; // struct mark_run each: those of that text, in order
    enum weft_status status; // of listing them
};

static bool add_run(void *context, const struct weft_rich_stretch *stretch)
{
    struct marked_text *edit = context;
    struct mark_run run = {edit->text + stretch->index,
                           rich_values_find_mark(stretch->marks, "verbatim") != NULL};
    edit->status = weft_buffer_append(&edit->runs, &run, sizeof(run));
    return edit->status == WEFT_OK;
}

/// Returns the place in a new text that corresponds to `at` in the old, or SIZE_MAX. There is one
/// if the texts are equal before it or after it, or if each word begins or ends as it did before.
static size_t find_counterpart(struct span old, struct span new, size_t at)
{
    if (span_begins(new, (struct span){old.data, at}))
        return at;
    if (span_ends(new, (struct span){old.data + at, old.size - at}))
        return new.size - (old.size - at);
    size_t found = SIZE_MAX;
    size_t i = 0;
    size_t j = 0;
    for (size_t i_end, j_end; i < old.size && j < new.size; i = i_end, j = j_end) {
        i_end = words_next(old, i);
        j_end = words_next(new, j);
        bool is_respelled =
            old.data[i] == new.data[j] || old.data[i_end - 1] == new.data[j_end - 1];
        if (!is_respelled)
            return SIZE_MAX;
        if (i <= at && at < i_end &&
            span_begins((struct span){new.data + j, j_end - j},
                        (struct span){old.data + i, at - i}))
            found = j + at - i;
    }
    return i == old.size && j == new.size ? found : SIZE_MAX;
}

/// Replaces text within a line so that it keeps its marks. A mark begins at its first character, so
/// the new text goes behind that one, which is deleted last.
/// @param old A part of `edit->text`, which the document has at `index` by now.
static enum weft_status replace_marked(const struct marked_text *edit, uint64_t index,
                                       struct span old, struct span new)
{
    const struct mark_run *runs = (const void *)edit->runs.data;
    size_t first = 0;
    size_t total = edit->runs.size / sizeof(*runs);
    for (size_t end = total; first < end;)
        if (runs[first + (end - first) / 2].start < old.data)
            first += (end - first) / 2 + 1;
        else
            end = first + (end - first) / 2;

    size_t places[RUNS_MAX];
    size_t count = 0;
    for (; first + count < total && runs[first + count].start < old.data + old.size; count++) {
        const struct mark_run *run = &runs[first + count];
        size_t place = find_counterpart(old, new, (size_t)(run->start - old.data));
        if (new.size == 0 || count == RUNS_MAX || run->is_verbatim || place == SIZE_MAX ||
            (count > 0 && place < places[count - 1]))
            return edit_rich(edit->doc, index, old.size, new); // no marks rather than wrong ones
        places[count] = place;
    }

    enum weft_status status = WEFT_OK;
    while (count-- > 0 && status == WEFT_OK) {
        size_t at = (size_t)(runs[first + count].start - old.data);
        size_t size = utf8_lead_size(old.data[at]);
        status = edit_rich(edit->doc, index + at + size, old.size - at - size,
                           (struct span){new.data + places[count], new.size - places[count]});
        if (status == WEFT_OK)
            status = weft_doc_delete(edit->doc, WEFT_UTF8, index + at, size);
        old.size = at;
        new.size = places[count];
    }
    return status ? status : edit_rich(edit->doc, index, old.size, new);
}

/// Returns the position of the first "\n" or embed from `at` on, or the size of the text.
static size_t find_typed(struct span text, size_t at)
{
    while (at < text.size && !rich_tree_can_have_type(text.data + at))
        at++;
    return at;
}

/// Replaces rich text line by line. Each "\n" or embed that has a counterpart stays, with its type.
static enum weft_status replace_lines(const struct marked_text *edit, uint64_t index,
                                      struct span old, struct span new)
{
    enum weft_status status = WEFT_OK;
    while (status == WEFT_OK && old.size > 0 && new.size > 0) {
        size_t i = find_typed(old, 0);
        size_t j = find_typed(new, 0);
        // An embed pairs only with one in the same line.
        while (i < old.size && old.data[i] != '\n' && (j == new.size || new.data[j] == '\n'))
            i = find_typed(old, i + 1);
        while (j < new.size && new.data[j] != '\n' && (i == old.size || old.data[i] == '\n'))
            j = find_typed(new, j + 1);
        if (!span_equal((struct span){old.data, i}, (struct span){new.data, j}))
            status =
                replace_marked(edit, index, (struct span){old.data, i}, (struct span){new.data, j});
        size_t kept = i < old.size && j < new.size ? utf8_lead_size(old.data[i]) : 0;
        index += j + kept;
        old = (struct span){old.data + i + kept, old.size - i - kept};
        new = (struct span){new.data + j + kept, new.size - j - kept};
    }
    // weft_rich_delete() would take the break before "one\n" in place of its own.
    if (status == WEFT_OK && new.size == 0 && old.size > 0 && old.data > edit->text &&
        old.data[-1] == MERGE_DOC_HIDDEN_BREAK && old.data[old.size - 1] == '\n')
        return weft_doc_delete(edit->doc, WEFT_UTF8, index, old.size);
    return status ? status : edit_rich(edit->doc, index, old.size, new);
}

/// Removes the first line of two texts, and returns how many bytes those share at their ends.
static int32_t take_similarity(struct span texts[2])
{
    struct span a = span_split(&texts[0], '\n');
    struct span b = span_split(&texts[1], '\n');
    struct diff_box whole = {0, (int32_t)a.size, 0, (int32_t)b.size};
    struct diff_box rest = tokens_trim(whole, a, b, 0);
    return (int32_t)a.size - (rest.old_end - rest.old_start);
}

/// Finds the lines that an edit adds or removes, as opposed to those that it rewrites. They begin
/// where skipping them first gives a better pair: from "Setpu" to "New\nSetup", that is at "New".
/// @return An empty box if skipping never helps. The last lines are then the extra ones.
static struct diff_box find_extra_lines(struct span old_text, struct span new_text,
                                        struct diff_box edit)
{
    struct span direct[] = {tokens_part(old_text, edit.old_start, edit.old_end),
                            tokens_part(new_text, edit.new_start, edit.new_end)};
    struct span skipped[] = {direct[0], direct[1]};
    int32_t gained = 0;
    for (size_t side = 0; side < 2; side++)
        for (size_t i = 0; i < direct[side].size; i++)
            gained += direct[side].data[i] != '\n' ? 0 : side == 0 ? -1 : 1;
    for (int32_t left = gained < 0 ? -gained : gained; left > 0; left--)
        span_split(&skipped[gained > 0], '\n');

    while (gained != 0 && direct[0].size > 0 && direct[1].size > 0) {
        struct diff_box lines = {
            edit.old_end - (int32_t)direct[0].size, edit.old_end - (int32_t)skipped[0].size,
            edit.new_end - (int32_t)direct[1].size, edit.new_end - (int32_t)skipped[1].size};
        if (take_similarity(direct) < take_similarity(skipped))
            return lines;
    }
    return (struct diff_box){edit.old_start, edit.old_start, edit.new_start, edit.new_start};
}

/// Inserts "\nNew" before a line instead of "New\n" after its "\n", so that it keeps its type.
static struct diff_box lead_with_break(struct span old_text, struct span new_text,
                                       struct diff_box lines)
{
    if (lines.new_start == lines.new_end || lines.old_start == 0 || lines.new_start == 0 ||
        old_text.data[lines.old_start - 1] != '\n' || new_text.data[lines.new_start - 1] != '\n')
        return lines;
    return (struct diff_box){lines.old_start - 1, lines.old_end - 1, lines.new_start - 1,
                             lines.new_end - 1};
}

enum weft_status merge_doc_apply_rich(struct weft_doc *doc, struct span old_text,
                                      struct span new_text, const struct weft_buffer *edits)
{
    if (edits->size == 0)
        return WEFT_OK;
    struct marked_text rich = {.doc = doc, .text = old_text.data};
    int32_t start = tokens_box(edits, 0)->old_start;
    int32_t end = tokens_box(edits, tokens_count(edits) - 1)->old_end;
    while (start > 0 && old_text.data[--start] != '\n') // the marks may have begun before the edit
        continue;
    weft_buffer_init(&rich.runs, &edits->allocator);
    struct rich_work_range range = {WEFT_UTF8, (uint64_t)start, (uint64_t)(end - start), NULL};
    enum weft_status status =
        rich_work_marks(&(uint64_t){RICH_WORK_EDIT_MAX}, doc, range, add_run, &rich);
    status = status == WEFT_OK || status == WEFT_LIMIT ? rich.status : status; // too many to keep

    for (size_t i = tokens_count(edits); i-- > 0 && status == WEFT_OK;) {
        struct diff_box edit = *tokens_box(edits, i);
        struct diff_box extra = find_extra_lines(old_text, new_text, edit);
        const struct diff_box steps[] = {
            {extra.old_end, edit.old_end, extra.new_end, edit.new_end},
            lead_with_break(old_text, new_text, extra),
            {edit.old_start, extra.old_start, edit.new_start, extra.new_start}};
        for (const struct diff_box *step = steps; step < steps + 3 && status == WEFT_OK; step++)
            status = replace_lines(&rich, (uint64_t)step->old_start,
                                   tokens_part(old_text, step->old_start, step->old_end),
                                   tokens_part(new_text, step->new_start, step->new_end));
    }
    weft_buffer_finish(&rich.runs);
    return status;
}

enum weft_status merge_doc_correct_rich(struct weft_doc *doc, struct span text)
{
    struct weft_buffer old;
    struct weft_buffer list;
    if (!utf8_is_valid(text))
        return WEFT_MALFORMED;
    weft_buffer_init(&old, &doc_rga(doc)->allocator);
    weft_buffer_init(&list, &old.allocator);
    enum weft_status status = weft_doc_text(&old, doc);
    if (status == WEFT_OK)
        status = diff_words_rich(&list, span_of_buffer(&old), text);
    const struct diff_words_edit *edits = (const void *)list.data;
    for (size_t i = 0; i < list.size / sizeof(*edits) && status == WEFT_OK; i++) {
        const struct diff_words_edit *edit = &edits[i];
        status =
            edit_rich(doc, (uint64_t)(edit->old_start - old.data),
                      (uint64_t)(edit->old_end - edit->old_start),
                      (struct span){edit->new_start, (size_t)(edit->new_end - edit->new_start)});
    }
    weft_buffer_finish(&old);
    weft_buffer_finish(&list);
    return status;
}

static enum weft_status find_edits(struct weft_buffer *out, const struct tokens_texts *texts)
{
    enum weft_status status = tokens_diff(out, texts);
    for (size_t i = 0; i < tokens_count(out); i++)
        *tokens_box(out, i) =
            tokens_trim(*tokens_box(out, i), texts->old_text, texts->new_text, WORD_BYTES_MAX);
    return status;
}

static bool follows_break(struct span text, int32_t at)
{
    return at > 0 && text.data[at - 1] == '\n';
}

/// Moves an edit that only deletes or inserts to the start of its line, if it then has whole lines.
/// From "Call Ada\nCall Ben" to "Call Ben", that deletes "Call Ada\n" instead of "Ada\nCall ".
/// @param equal_size How many bytes before it are the same in both texts.
static struct diff_box slide_to_line(struct span old_text, struct span new_text,
                                     struct diff_box edit, int32_t equal_size)
{
    bool deletes = edit.new_start == edit.new_end;
    struct span changed = deletes ? tokens_part(old_text, edit.old_start, edit.old_end)
                                  : tokens_part(new_text, edit.new_start, edit.new_end);
    for (int32_t by = 0; by < equal_size && (size_t)by < changed.size; by++) {
        uint8_t before = old_text.data[edit.old_start - 1 - by];
        if (before != changed.data[changed.size - 1 - (size_t)by])
            break;
        if (before == '\n')
            return (struct diff_box){edit.old_start - by, edit.old_end - by, edit.new_start - by,
                                     edit.new_end - by};
    }
    return edit;
}

/// Extends an edit over the rest of its last line, if it replaces that line's break and most of its
/// text. The rest is then equal by chance, and not because the line was joined to another.
/// @param limit Where the next edit begins in the old text.
static struct diff_box finish_line(struct span old_text, struct diff_box edit, int32_t limit)
{
    for (int32_t at = edit.old_end, rest = 0; at > edit.old_start; at--) {
        if (old_text.data[at - 1] == '\n' && tokens_ends_line(old_text, edit.old_end + rest))
            return (struct diff_box){edit.old_start, edit.old_end + rest, edit.new_start,
                                     edit.new_end + rest};
        if (old_text.data[at - 1] == '\n')
            break;
        rest += edit.old_end + rest < limit && !tokens_ends_line(old_text, edit.old_end + rest);
    }
    return edit;
}

enum weft_status merge_doc_diff_rich(struct weft_buffer *out, struct span old_text,
                                     struct span new_text)
{
    struct weft_buffer edits;
    weft_buffer_init(&edits, &out->allocator);
    enum weft_status status = find_edits(
        &edits, &(struct tokens_texts){old_text, new_text, true, &(int64_t){TOKENS_WORK_MAX}});
    int32_t floor = 0; // where the edit before ends
    for (size_t i = 0; i < tokens_count(&edits) && status == WEFT_OK; i++) {
        struct diff_box edit = *tokens_box(&edits, i);
        bool replaces = edit.old_start < edit.old_end && edit.new_start < edit.new_end;
        int32_t limit = i + 1 < tokens_count(&edits) ? tokens_box(&edits, i + 1)->old_start
                                                     : (int32_t)old_text.size;
        edit = replaces ? finish_line(old_text, edit, limit)
                        : slide_to_line(old_text, new_text, edit, edit.old_start - floor);
        struct diff_box extra = replaces ? find_extra_lines(old_text, new_text, edit) : edit;
        int32_t lead = follows_break(old_text, extra.old_start) &&
                       follows_break(new_text, extra.new_start) &&
                       follows_break(old_text, extra.old_end) &&
                       follows_break(new_text, extra.new_end) && floor < extra.old_start;
        const struct diff_box steps[] = {
            {edit.old_start, extra.old_start - lead, edit.new_start, extra.new_start - lead},
            {extra.old_start - lead, extra.old_end - lead, extra.new_start - lead,
             extra.new_end - lead},
            {extra.old_end, edit.old_end, extra.new_end, edit.new_end}};
        for (const struct diff_box *step = steps; step < steps + 3 && status == WEFT_OK; step++)
            if (step->old_start < step->old_end || step->new_start < step->new_end)
                status = weft_buffer_append(out, step, sizeof(*step));
        floor = edit.old_end;
    }
    weft_buffer_finish(&edits);
    return status;
}

enum weft_status merge_doc_replace_text(struct weft_doc *doc, struct span text)
{
    struct weft_buffer old;
    struct weft_buffer edits;
    int64_t work = TOKENS_WORK_MAX;
    struct tokens_texts texts = {.new_text = text, .work = &work};
    if (!utf8_is_valid(text))
        return WEFT_MALFORMED;
    if (text.size > MERGE_TEXT_BYTES_MAX || weft_doc_length(doc, WEFT_UTF8) > MERGE_TEXT_BYTES_MAX)
        return WEFT_LIMIT;
    weft_buffer_init(&old, &doc_rga(doc)->allocator);
    weft_buffer_init(&edits, &old.allocator);
    enum weft_status status = weft_rich_is_rich(&texts.breaks_lead, doc);
    if (status == WEFT_OK)
        status = weft_doc_text(&old, doc);
    texts.old_text = span_of_buffer(&old);
    if (status == WEFT_OK)
        status = find_edits(&edits, &texts);
    if (status == WEFT_OK)
        status = texts.breaks_lead ? merge_doc_apply_rich(doc, texts.old_text, text, &edits)
                                   : merge_doc_apply(doc, texts.old_text, text, &edits);
    weft_buffer_finish(&old);
    weft_buffer_finish(&edits);
    return status;
}
