// SPDX-License-Identifier: MIT
// Reads values and single notes, and reports what notes have changed.
#include "rich/rich_index.h"
#include "rich/rich_run_notes.h"
#include "rich/rich_values.h"

enum weft_status weft_rich_is_rich(bool *rich_out, const struct weft_doc *doc)
{
    struct rich_index *index;
    if ((doc_rga(doc)->log.payload_kinds & 1u << WEFT_RUN_NOTES) == 0) {
        *rich_out = false;
        return WEFT_OK;
    }
    enum weft_status status = rich_index_open(&index, doc);
    if (status == WEFT_OK)
        *rich_out = index->formatting > 0;
    return status;
}

enum weft_status weft_rich_get(struct weft_buffer *out, const struct weft_doc *doc,
                               struct weft_id subject)
{
    struct rich_index *index;
    enum weft_status status = rich_index_open(&index, doc);
    if (status != WEFT_OK)
        return status;
    return rich_index_values(out, NULL, index, rich_index_atom(index->rga, subject));
}

// ----------------------------------------------------------------------------------------- changes

static void set_range(struct weft_rich_change *change, const struct weft_doc *doc,
                      enum weft_unit unit, struct weft_cursor from, struct weft_cursor to)
{
    uint64_t end;
    if (weft_doc_cursor_index(&change->index, doc, unit, from) == WEFT_OK &&
        weft_doc_cursor_index(&end, doc, unit, to) == WEFT_OK && end > change->index)
        change->length = end - change->index;
}

// Returns what a NEW, a MARK or a SET of anything but the root has changed.
static struct weft_rich_change change_of(const struct weft_doc *doc, enum weft_unit unit,
                                         uint32_t at)
{
    const struct rich_index *index = doc->rich->index;
    const struct rich_note *note = rich_note_at(index, at);
    uint64_t subject = note->form == WEFT_NOTE_SET ? note->refs[0] : note->atom;
    struct weft_rich_change change = {.id = rich_index_id(index, subject)};
    if (note->comment) {
        change.kind = WEFT_CHANGED_COMMENT;
    } else if (note->form == WEFT_NOTE_MARK) {
        change.kind = rich_index_note_pair(index, at, NOTES_MOVED, WEFT_RICH_REF)
                          ? WEFT_CHANGED_MOVE
                          : WEFT_CHANGED_MARKS;
        set_range(&change, doc, unit, rich_marks_cursor(index, at, 0),
                  rich_marks_cursor(index, at, 1));
    } else if (rich_index_box(index, subject, false) != RICH_NONE) {
        change.kind = WEFT_CHANGED_BOX;
    } else {
        change.kind = WEFT_CHANGED_ELEMENT;
        set_range(&change, doc, unit, (struct weft_cursor){change.id, WEFT_BEFORE},
                  (struct weft_cursor){change.id, WEFT_AFTER});
    }
    return change;
}

enum weft_status weft_rich_changes(struct weft_doc *doc, enum weft_unit unit,
                                   void (*visit)(void *context,
                                                 const struct weft_rich_change *change),
                                   void *context)
{
    struct rich_index *index;
    enum weft_status status = rich_index_open(&index, doc);
    if (status != WEFT_OK)
        return status;
    uint32_t first =
        index->first_toggled < index->reported ? index->first_toggled : index->reported;
    for (uint32_t at = first; at < index->notes.count; at++) {
        struct rich_note *note = rich_note_at(index, at);
        bool changed = note->toggled || at >= index->reported;
        note->toggled = false;
        if (!changed || note->form > WEFT_NOTE_MARK)
            continue;
        if (note->form == WEFT_NOTE_SET && note->refs[0] == RICH_ROOT) {
            struct weft_rich_change change = {.kind = WEFT_CHANGED_ROOT, .id = WEFT_ID_ROOT};
            for (uint32_t i = 0; i < note->pair_count; i++)
                if (rich_index_take_change(&change.value, index, note->first_pair + i) && visit)
                    visit(context, &change);
        } else if (visit) {
            struct weft_rich_change change = change_of(doc, unit, at);
            visit(context, &change);
        }
    }
    index->reported = index->notes.count;
    index->first_toggled = RICH_NONE;
    return WEFT_OK;
}

// ------------------------------------------------------------------------------------------- notes

// Describes a note. Its values are stored in `values`.
static enum weft_status describe(struct weft_rich_note *note_out, struct weft_buffer *values,
                                 const struct rich_index *index, uint32_t at)
{
    const struct rich_note *note = rich_note_at(index, at);
    values->size = 0;
    for (uint32_t i = 0; note->form != WEFT_NOTE_CANCEL && i < note->pair_count; i++) {
        struct weft_rich_value value = rich_index_value(index, note->first_pair + i);
        if (weft_buffer_append(values, &value, sizeof(value)) != WEFT_OK)
            return WEFT_NO_MEMORY;
    }
    *note_out = (struct weft_rich_note){
        .id = rich_index_id(index, note->atom),
        .lamport = note->lamport,
        .kind = note->comment ? WEFT_RUN_COMMENTS : WEFT_RUN_NOTES,
        .form = note->form,
        .in_force = !note->cancelled && note->form != WEFT_NOTE_VOID,
        .from = rich_marks_cursor(index, at, 0),
        .to = rich_marks_cursor(index, at, 1),
        .values = rich_values_of(values),
    };
    return WEFT_OK;
}

enum weft_status weft_rich_notes(const struct weft_doc *doc,
                                 bool (*visit)(void *context, const struct weft_rich_note *note),
                                 void *context)
{
    struct rich_index *index;
    struct weft_buffer values;
    enum weft_status status = rich_index_open(&index, doc);
    if (status != WEFT_OK)
        return status;
    weft_buffer_init(&values, &index->rga->allocator);
    for (uint32_t at = 0; at < index->notes.count; at++) {
        struct weft_rich_note note;
        status = describe(&note, &values, index, at);
        if (status != WEFT_OK || !visit(context, &note))
            break;
    }
    weft_buffer_finish(&values);
    return status;
}

enum weft_status
rich_run_notes_visit(const struct weft_doc *doc, struct weft_id first, uint64_t length,
                     bool (*visit)(void *context, const struct weft_rich_note *note), void *context)
{
    struct rich_index *index;
    struct weft_buffer values;
    enum weft_status status = rich_index_open(&index, doc);
    if (status != WEFT_OK)
        return status;
    weft_buffer_init(&values, &index->rga->allocator);
    for (struct weft_id id = first; id.seq - first.seq < length; id.seq++) {
        struct weft_rich_note note;
        uint32_t at = ordmap_find(&index->by_atom, rich_index_atom(index->rga, id));
        if (at == ORDMAP_NONE)
            break;
        status = describe(&note, &values, index, at);
        if (status != WEFT_OK || !visit(context, &note))
            break;
    }
    weft_buffer_finish(&values);
    return status;
}
