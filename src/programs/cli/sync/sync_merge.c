// SPDX-License-Identifier: MIT
// Implements programs/cli/sync/sync_merge.h.
#include "programs/cli/sync/sync_merge.h"

#include <ctype.h>

#include <jansson.h>

#include "base/spans.h"
#include "doc/diff/diff_lines.h"
#include "doc/diff/diff_words.h"

struct writer {
    struct weft_buffer *out;
    bool failed; // memory ran out
};

static struct span between(const uint8_t *start, const uint8_t *end)
{
    return (struct span){start, (size_t)(end - start)};
}

static void put(struct writer *writer, struct span text)
{
    writer->failed |= weft_buffer_append(writer->out, text.data, text.size) != WEFT_OK;
}

// ------------------------------------------------------------------------------------- two texts

/// Returns whether a text begins with all lines of another one.
static bool begins_with_lines(struct span text, struct span lines)
{
    return span_begins(text, lines) &&
           (lines.size == 0 || lines.size == text.size || lines.data[lines.size - 1] == '\n');
}

static void put_both(struct writer *writer, struct span local, struct span remote)
{
    if (begins_with_lines(local, remote)) {
        put(writer, local);
        return;
    }
    put(writer, remote);
    if (!begins_with_lines(remote, local))
        put(writer, local);
}

/// Writes the lines of both texts, and those that they have in common only once.
static void put_union(struct writer *writer, struct span local, struct span remote)
{
    struct weft_allocator allocator = weft_allocator_libc();
    struct diff_box all = {0, (int32_t)local.size, 0, (int32_t)remote.size};
    struct diff_lines lines = {0};
    struct weft_buffer gaps;
    weft_buffer_init(&gaps, NULL);
    if (local.size > 0 && remote.size > 0)
        writer->failed |= !diff_lines_find(&lines, &allocator,
                                           (struct diff_pair){local.data, remote.data, 1}, all);
    for (struct diff_box gap; diff_lines_next(&lines, &gap);)
        writer->failed |= weft_buffer_append(&gaps, &gap, sizeof(gap)) != WEFT_OK;
    if (gaps.size == 0)
        put_both(writer, local, remote);
    const uint8_t *at = local.data;
    for (size_t i = gaps.size / sizeof(all); i-- > 0;) {
        const struct diff_box *gap = (const struct diff_box *)(const void *)gaps.data + i;
        put(writer, between(at, local.data + gap->old_start));
        at = local.data + gap->old_end;
        put_both(writer, between(local.data + gap->old_start, at),
                 between(remote.data + gap->new_start, remote.data + gap->new_end));
    }
    diff_lines_finish(&lines, &allocator);
    weft_buffer_finish(&gaps);
}

/// Like put_union(), for whole texts. Their last lines may lack a line break.
static void put_all_lines(struct writer *writer, struct span local, struct span remote)
{
    struct span texts[] = {local, remote};
    struct weft_buffer copies[2];
    for (size_t i = 0; i < 2; i++) {
        weft_buffer_init(&copies[i], NULL);
        if (texts[i].size == 0 || texts[i].data[texts[i].size - 1] == '\n')
            continue;
        writer->failed |= weft_buffer_append(&copies[i], texts[i].data, texts[i].size) ||
                          weft_buffer_append(&copies[i], "\n", 1);
        texts[i] = span_of_buffer(&copies[i]);
    }
    put_union(writer, texts[0], texts[1]);
    if (!writer->failed && copies[local.size > 0 ? 0 : 1].size > 0)
        writer->out->size--; // the result ends as the file does, unless that is empty
    weft_buffer_finish(&copies[0]);
    weft_buffer_finish(&copies[1]);
}

// --------------------------------------------------------------------------- two texts and a base

/// The edits that turned the base into one of the texts.
struct side {
    struct weft_buffer edits; // those not used yet; the last one comes first in the text
    const uint8_t *old_at;    // corresponding positions in the base and in the text
    const uint8_t *new_at;
};

static const struct diff_words_edit *peek(const struct side *side)
{
    const struct diff_words_edit *all = (const void *)side->edits.data;
    return side->edits.size > 0 ? &all[side->edits.size / sizeof(*all) - 1] : NULL;
}

/// Returns the position in the text for one in the base, before the next edit.
static const uint8_t *translate(const struct side *side, const uint8_t *at)
{
    return side->new_at + (at - side->old_at);
}

/// Uses the next edit if it overlaps [start, *end), and extends that range to include it. An empty
/// range overlaps only with insertions at that place.
static bool take(struct side *side, const uint8_t *start, const uint8_t **end)
{
    const struct diff_words_edit *edit = peek(side);
    if (!edit || !(edit->old_start < *end || edit->old_end == start))
        return false;
    *end = edit->old_end > *end ? edit->old_end : *end;
    side->old_at = edit->old_end;
    side->new_at = edit->new_end;
    side->edits.size -= sizeof(*edit);
    return true;
}

static const struct diff_words_edit *first_of(const struct diff_words_edit *a,
                                              const struct diff_words_edit *b)
{
    if (!a || !b)
        return a ? a : b;
    bool is_before =
        a->old_start != b->old_start ? a->old_start < b->old_start : a->old_end < b->old_end;
    return is_before ? a : b;
}

static void put_edited(struct writer *writer, struct span base, struct side *local,
                       struct side *remote)
{
    const uint8_t *end = base.data;
    for (const struct diff_words_edit *edit; (edit = first_of(peek(local), peek(remote)));) {
        const uint8_t *start = edit->old_start;
        const uint8_t *local_start = translate(local, start);
        const uint8_t *remote_start = translate(remote, start);
        put(writer, between(end, start));
        end = edit->old_end;
        while (take(local, start, &end) || take(remote, start, &end))
            continue;
        struct span ours = between(local_start, translate(local, end));
        struct span theirs = between(remote_start, translate(remote, end));
        if (span_equal(ours, between(start, end)))
            put(writer, theirs);
        else if (span_equal(theirs, between(start, end)))
            put(writer, ours);
        else
            put_union(writer, ours, theirs);
    }
    put(writer, between(end, base.data + base.size));
}

enum weft_status sync_merge(struct weft_buffer *out, const struct span *base, struct span local,
                            struct span remote)
{
    struct writer writer = {out, local.size >= INT32_MAX || remote.size >= INT32_MAX};
    if (writer.failed)
        return WEFT_NO_MEMORY;
    if (!base) {
        put_all_lines(&writer, local, remote);
        return writer.failed ? WEFT_NO_MEMORY : WEFT_OK;
    }
    struct side ours = {.old_at = base->data, .new_at = local.data};
    struct side theirs = {.old_at = base->data, .new_at = remote.data};
    weft_buffer_init(&ours.edits, NULL);
    weft_buffer_init(&theirs.edits, NULL);
    writer.failed = diff_words_by_lines(&ours.edits, *base, local) ||
                    diff_words_by_lines(&theirs.edits, *base, remote);
    if (!writer.failed)
        put_edited(&writer, *base, &ours, &theirs);
    weft_buffer_finish(&ours.edits);
    weft_buffer_finish(&theirs.edits);
    return writer.failed ? WEFT_NO_MEMORY : WEFT_OK;
}

size_t sync_merge_distance(struct span from, struct span to)
{
    struct side side;
    size_t bytes = 0;
    weft_buffer_init(&side.edits, NULL);
    bool failed =
        from.size >= INT32_MAX || to.size >= INT32_MAX || diff_words(&side.edits, from, to);
    for (const struct diff_words_edit *edit; (edit = peek(&side)); side.edits.size -= sizeof(*edit))
        bytes += (size_t)(edit->old_end - edit->old_start + (edit->new_end - edit->new_start));
    weft_buffer_finish(&side.edits);
    return failed ? SIZE_MAX : bytes;
}

// ------------------------------------------------------------------------------------------- words

/// Adds the words of a text to an object, as keys.
static void add_words(json_t *words, struct span text)
{
    for (size_t start = 0, end = 0; end <= text.size; end++) {
        if (end < text.size && (isalpha(text.data[end]) || text.data[end] >= 0x80))
            continue;
        if (end - start >= 3)
            json_object_setn_nocheck(words, (const char *)text.data + start, end - start,
                                     json_true());
        start = end + 1;
    }
}

bool sync_merge_has_own_words(struct span text, struct span first, struct span second)
{
    json_t *words = json_object();
    add_words(words, first);
    add_words(words, second);
    size_t count = json_object_size(words);
    if (span_begins(text, span_of_text("\xef\xbb\xbf"))) // a byte order mark
        text = between(text.data + 3, text.data + text.size);
    add_words(words, text);
    bool has_own = json_object_size(words) > count;
    json_decref(words);
    return has_own;
}
