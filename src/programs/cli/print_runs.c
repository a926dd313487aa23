// SPDX-License-Identifier: MIT
#include "programs/cli/print_runs.h"

#include <stdio.h>

#include <weft/labels.h>

#include "base/varint.h"
#include "programs/cli/ids.h"
#include "programs/cli/print_rich_notes.h"

#define AGENT_BYTES 8

const char *const run_columns[] = {"lamport", "id", "kind", "length", "target", "text", NULL};

/// Returns what an operation other than an edit says: the name in a label or of an author,
/// otherwise nothing.
static struct span name_in(uint8_t kind, struct span payload)
{
    uint64_t number;
    uint64_t size;
    struct span rest = payload;
    if (kind == WEFT_RUN_AUTHOR && payload.size > AGENT_BYTES)
        rest = (struct span){payload.data + AGENT_BYTES, payload.size - AGENT_BYTES};
    else if (kind == WEFT_RUN_LABEL && varint_take(&number, &rest) && varint_take(&size, &rest) &&
             size <= rest.size)
        rest.size = (size_t)size;
    else
        return (struct span){NULL, 0};
    return weft_name_is_valid(rest.data, rest.size) ? rest : (struct span){NULL, 0};
}

bool run_has_notes(const struct canonical_order_run *run)
{
    return run->kind == WEFT_RUN_NOTES || run->kind == WEFT_RUN_COMMENTS;
}

json_t *run_notes(const struct canonical_order *history, const struct canonical_order_run *run)
{
    return notes_rows(history->doc, (struct weft_id){run->agent, run->seq}, run->length);
}

static json_t *deleted_text(const struct canonical_order *history,
                            const struct canonical_order_run *run, bool is_excerpt)
{
    struct weft_buffer text;
    json_t *json;
    weft_buffer_init(&text, NULL);
    if (canonical_order_deleted_text(&text, history, run))
        json = NULL;
    else if (text.size == 0)
        json = json_string("");
    else if (is_excerpt)
        json = output_excerpt(span_of_buffer(&text), EXCERPT_WIDTH);
    else
        json = output_text(span_of_buffer(&text));
    weft_buffer_finish(&text);
    return json;
}

static json_t *excerpt_of(const struct canonical_order *history,
                          const struct canonical_order_run *run)
{
    if (run->kind == WEFT_RUN_DELETE)
        return deleted_text(history, run, true);
    struct span text = {history->text.data + run->text_offset, run->text_size};
    if (!run_has_notes(run)) {
        text = run->kind == WEFT_RUN_INSERT ? text : name_in(run->kind, text);
        return text.size > 0 ? output_excerpt(text, EXCERPT_WIDTH) : json_string("");
    }
    json_t *rows = run_notes(history, run);
    json_t *summary = notes_summary(rows);
    json_decref(rows);
    return summary;
}

json_t *run_json(const struct canonical_order *history, const struct canonical_order_run *run)
{
    char id[ID_BYTES];
    char target[ID_BYTES];
    id_format(id, (struct weft_id){run->agent, run->seq});
    id_format(target, run->target);
    json_t *row = json_pack("{s:I, s:s, s:s, s:I, s:s}", "lamport", (json_int_t)run->lamport, "id",
                            id, "kind", canonical_order_kind(run->kind), "length",
                            (json_int_t)run->length, "target", target);
    if (row && run->kind == WEFT_RUN_INSERT) {
        struct span text = {history->text.data + run->text_offset, run->text_size};
        json_object_set_new(row, "left", json_boolean(run->left));
        json_object_set_new(row, "behind", json_boolean(run->behind));
        json_object_set_new(row, "text", output_text(text));
    } else if (row && run->kind == WEFT_RUN_DELETE) {
        json_object_set_new(row, "backward", json_boolean(run->backward));
        json_object_set_new(row, "text", deleted_text(history, run, false));
    } else if (row && run_has_notes(run)) {
        json_object_del(row, "target");
        json_object_set_new(row, "notes", run_notes(history, run));
    } else if (row && run->kind > WEFT_RUN_UNDELETE) {
        struct span name = name_in(
            run->kind, (struct span){history->text.data + run->text_offset, run->text_size});
        json_object_del(row, "target");
        json_object_set_new(row, "name", name.size > 0 ? output_text(name) : json_null());
    }
    return row;
}

/// Formats the target of a run, with its side or direction.
static void format_target(char text_out[16 + ID_BYTES], bool left, bool backward,
                          struct weft_id target)
{
    char id[ID_BYTES];
    id_format(id, target);
    snprintf(text_out, 16 + ID_BYTES, "%s%s", left ? "left of " : backward ? "back from " : "", id);
}

json_t *run_cells(const struct canonical_order *history, const struct canonical_order_run *run)
{
    char id[ID_BYTES];
    char target[16 + ID_BYTES] = "";
    id_format(id, (struct weft_id){run->agent, run->seq});
    if (run->kind <= WEFT_RUN_UNDELETE)
        format_target(target, run->left, run->backward, run->target);
    return json_pack("{s:I, s:s, s:s, s:I, s:s, s:o}", "lamport", (json_int_t)run->lamport, "id",
                     id, "kind", canonical_order_kind(run->kind), "length", (json_int_t)run->length,
                     "target", target, "text", excerpt_of(history, run));
}
