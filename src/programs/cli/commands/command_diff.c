// SPDX-License-Identifier: MIT
// weft diff: shows what changed between two versions of a document.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <weft/history.h>

#include "programs/cli/arguments.h"
#include "programs/cli/commands/copy.h"
#include "programs/cli/commands/doc_at_version.h"
#include "programs/cli/diff_text.h"
#include "programs/cli/ids.h"
#include "programs/cli/output.h"
#include "programs/cli/print_rich_notes.h"
#include "programs/cli/versions.h"

struct diff {
    struct output output;
    struct diff_text text;
    bool table;
    bool different;
};

static json_t *span_json(const struct weft_diff_span *span)
{
    static const char *const kinds[] = {"kept", "inserted", "deleted"};
    char id[ID_BYTES];
    id_format(id, span->id);
    json_t *text = output_text((struct span){span->text, span->text_size});
    return json_pack("{s:s, s:s, s:I, s:I, s:I, s:o}", "kind", kinds[span->kind], "id", id,
                     "length", (json_int_t)span->length, "before", (json_int_t)span->index_before,
                     "after", (json_int_t)span->index_after, "text", text);
}

static bool show_span(void *context, const struct weft_diff_span *span)
{
    struct diff *diff = context;
    diff->different |= span->kind != WEFT_DIFF_KEPT;
    if (diff->table)
        return diff_text_span(&diff->text, span);
    output_row(&diff->output, span_json(span));
    return true;
}

/// Orders rows of formatting by what identifies them, wherever their text has moved.
static int compare_formatting(const void *a, const void *b)
{
    const struct formatting_row *x = a;
    const struct formatting_row *y = b;
    if (x->note.agent != y->note.agent)
        return x->note.agent < y->note.agent ? -1 : 1;
    if (x->note.seq != y->note.seq)
        return x->note.seq < y->note.seq ? -1 : 1;
    return strcmp(json_string_value(x->formatting), json_string_value(y->formatting));
}

static void show_row(struct diff *diff, const struct formatting_row *row, bool added)
{
    diff->different = true;
    if (!diff->table) {
        json_t *json = notes_formatting_json(row);
        json_object_set_new(json, "kind", json_string(added ? "formatted" : "unformatted"));
        output_row(&diff->output, json);
        return;
    }
    fputs(added ? "{+" : "[-", stdout);
    print_sanitized(json_string_value(row->formatting));
    fputs(added ? "+} \"" : "-] \"", stdout);
    print_sanitized(row->text ? json_string_value(row->text) : "");
    fputs("\"\n", stdout);
}

/// Shows the formatting in `rows` that `others` does not have.
static enum weft_status show_formatting(struct diff *diff, const struct weft_buffer *rows,
                                        const struct weft_buffer *others, bool added)
{
    const struct formatting_row *all = (const void *)rows->data;
    size_t count = others->size / sizeof(*all);
    struct weft_buffer sorted;
    weft_buffer_init(&sorted, NULL);
    if (weft_buffer_append(&sorted, others->data, others->size))
        return WEFT_NO_MEMORY;
    if (count > 0)
        qsort(sorted.data, count, sizeof(*all), compare_formatting);
    for (size_t i = 0; i < rows->size / sizeof(*all); i++)
        if (count == 0 || !bsearch(&all[i], sorted.data, count, sizeof(*all), compare_formatting))
            show_row(diff, &all[i], added);
    weft_buffer_finish(&sorted);
    return WEFT_OK;
}

static int diff_formatting(struct diff *diff, const struct doc_at_version *view,
                           const struct weft_buffer *after)
{
    struct weft_buffer old;
    struct weft_buffer new = {0};
    enum weft_status status = notes_formatting(&old, view->doc, &view->version);
    if (status == WEFT_OK)
        status = notes_formatting(&new, view->doc, after);
    if (status == WEFT_OK)
        status = show_formatting(diff, &old, &new, false);
    if (status == WEFT_OK)
        status = show_formatting(diff, &new, &old, true);
    notes_formatting_finish(&old);
    notes_formatting_finish(&new);
    return print_status_error(status);
}

static int diff(const struct doc_at_version *view, const struct weft_buffer *after)
{
    struct diff diff = {.table = view->arguments->format == FORMAT_TABLE};
    if (diff.table)
        diff_text_init(&diff.text,
                       (struct diff_style){.words = output_for_people(view->arguments),
                                           .colour = *output_colour(COLOUR_NONE) != '\0'});
    else
        output_begin(&diff.output, view->arguments, NULL);
    int code = print_status_error(weft_doc_visit_diff(view->doc, WEFT_SCALARS, view->version.data,
                                                      view->version.size, after->data, after->size,
                                                      show_span, &diff));
    if (diff.table && !diff_text_finish(&diff.text))
        code = print_error(EXIT_REFUSED, "out of memory");
    if (code == EXIT_OK)
        code = diff_formatting(&diff, view, after);
    if (!diff.table)
        code = output_end(&diff.output, code);
    return code == EXIT_OK && diff.different ? EXIT_DIFFERENT : code;
}

int copy_print_changes(const struct arguments *arguments, struct weft_doc *doc,
                       const struct weft_buffer *version)
{
    struct doc_at_version view = {.arguments = arguments, .doc = doc, .version = *version};
    struct weft_buffer now;
    weft_buffer_init(&now, NULL);
    int code = print_status_error(weft_doc_version(&now, doc));
    if (code == EXIT_OK)
        code = diff(&view, &now);
    weft_buffer_finish(&now);
    if (code != EXIT_OK && code != EXIT_DIFFERENT)
        return code;
    return print_status_error(notes_print_comments(doc, span_of_buffer(version)));
}

static int run_diff(const struct arguments *arguments)
{
    struct doc_at_version view;
    struct weft_buffer after;
    if (!arguments_has(arguments, "from"))
        return print_error(EXIT_USAGE, "--from is missing. " VERSION_HELP);
    weft_buffer_init(&after, NULL);
    int code = doc_at_version_open(&view, arguments, "from", TIME_BEFORE,
                                   version_is_time(arguments_value(arguments, "to")));
    if (code == EXIT_OK)
        code = version_read(&after, view.doc, &view.times, view.name, "to",
                            arguments_value(arguments, "to"), TIME_LAST);
    if (code == EXIT_OK)
        code = diff(&view, &after);
    weft_buffer_finish(&after);
    doc_at_version_close(&view);
    return code;
}

static const struct command_option diff_options[] = {
    {"from", '\0', "VERSION", "the earlier version"},
    {"to", '\0', "VERSION", "the later version; default: the latest"},
    {.name = NULL},
};

const struct command diff_command = {
    .name = "diff",
    .arguments = "URL|DIR|FILE DOC --from VERSION [--to VERSION]",
    .summary = "Compare two versions of a document.",
    .details = "Prints the changed lines, with [-deleted-] and {+inserted+} text, then the changes "
               "of formatting. Exit code 1 means that "
               "there are differences. Programs can use -o ndjson.\n" VERSION_HELP,
    .options = diff_options,
    .examples = {"weft diff http://127.0.0.1:9338 notes --from 4817eb1d899ef435:12",
                 "weft diff ./data notes --from '' -o ndjson"},
    .positional_min = 2,
    .positional_max = 2,
    .formatted = true,
    .run = run_diff,
};
