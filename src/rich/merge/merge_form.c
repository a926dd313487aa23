// SPDX-License-Identifier: MIT
// Implements rich/merge/merge_form.h.
#include "rich/merge/merge_form.h"

#include "base/spans.h"

#define MARK "\xef\xbb\xbf"

enum line_ends { NO_ENDS, LF = 1, CRLF = 2, MIXED = LF | CRLF };

static enum line_ends find_line_ends(struct span text)
{
    unsigned found = 0;
    while (text.size > 0) {
        size_t size = text.size;
        struct span line = span_split(&text, '\n');
        if (line.size < size)
            found |= span_ends(line, span_of_text("\r")) ? CRLF : LF;
    }
    return (enum line_ends)found;
}

/// Returns the line ends that a side has given to all lines, unless all texts agree. If each has
/// chosen its own, LF wins, whichever is the local side.
static enum line_ends choose_line_ends(const struct merge_input *input)
{
    enum line_ends base = find_line_ends(input->base);
    enum line_ends local = find_line_ends(input->texts[MERGE_LOCAL]);
    enum line_ends remote = find_line_ends(input->texts[MERGE_REMOTE]);
    for (enum line_ends ends = LF; ends <= CRLF; ends++)
        if (ends != base && (local == ends || remote == ends) && (base | local | remote) == MIXED)
            return ends;
    return NO_ENDS;
}

/// Appends a text, with these line ends.
/// @param ends CRLF is only for a text with LF.
static enum weft_status convert(struct weft_buffer *out, struct span text, enum line_ends ends)
{
    const char *end = ends == CRLF ? "\r\n" : "\n";
    while (text.size > 0) {
        size_t size = text.size;
        struct span line = span_split(&text, '\n');
        bool has_end = line.size < size;
        line.size -= has_end && ends == LF && span_ends(line, span_of_text("\r"));
        if (weft_buffer_append(out, line.data, line.size) ||
            weft_buffer_append(out, end, has_end ? strlen(end) : 0))
            return WEFT_NO_MEMORY;
    }
    return WEFT_OK;
}

enum weft_status merge_form_init(struct merge_form *form, struct merge_input *input,
                                 const struct weft_allocator *allocator)
{
    struct span *texts[MERGE_TEXTS] = {[MERGE_LOCAL] = &input->texts[MERGE_LOCAL],
                                       [MERGE_REMOTE] = &input->texts[MERGE_REMOTE],
                                       [MERGE_BASE] = &input->base};
    bool marks[MERGE_TEXTS] = {};
    *form = (struct merge_form){};
    for (size_t i = 0; i < MERGE_TEXTS; i++) {
        weft_buffer_init(&form->texts[i], allocator);
        marks[i] = texts[i] && span_begins(*texts[i], span_of_text(MARK));
        form->has_mark |= marks[i];
    }
    bool is_needed = !input->is_rich && !span_equal(input->base, input->texts[MERGE_LOCAL]) &&
                     !span_equal(input->base, input->texts[MERGE_REMOTE]);
    enum line_ends ends = is_needed ? choose_line_ends(input) : NO_ENDS;
    form->is_removed = is_needed && (form->has_mark || ends != NO_ENDS);
    if (!form->is_removed)
        return WEFT_OK;

    form->has_mark = marks[marks[MERGE_LOCAL] != marks[MERGE_BASE] ? MERGE_LOCAL : MERGE_REMOTE];
    form->has_crlf = ends == CRLF;
    input->locate = nullptr;
    for (size_t i = 0; i < MERGE_TEXTS; i++) {
        if (!texts[i])
            continue;
        if (marks[i])
            *texts[i] = (struct span){texts[i]->data + strlen(MARK), texts[i]->size - strlen(MARK)};
        if (ends == NO_ENDS || texts[i]->size == 0)
            continue;
        if (convert(&form->texts[i], *texts[i], LF))
            return WEFT_NO_MEMORY;
        *texts[i] = span_of_buffer(&form->texts[i]);
    }
    return WEFT_OK;
}

void merge_form_finish(struct merge_form *form)
{
    for (size_t i = 0; i < MERGE_TEXTS; i++)
        weft_buffer_finish(&form->texts[i]);
}

enum weft_status merge_form_apply(struct merge_form *form, struct span *text)
{
    struct weft_buffer *out = &form->texts[MERGE_RESULT];
    if (!form->is_removed)
        return WEFT_OK;
    if (weft_buffer_append(out, MARK, form->has_mark ? strlen(MARK) : 0) ||
        convert(out, *text, form->has_crlf ? CRLF : NO_ENDS))
        return WEFT_NO_MEMORY;
    *text = span_of_buffer(out);
    return WEFT_OK;
}
