// SPDX-License-Identifier: MIT
// weft cat, weft blame, weft diff: show a document and its past. For the past, the command fetches
// the whole document and evaluates it here. So all sources give the same results.
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <weft/history.h>

#include "base/moment.h"
#include "base/utf8.h"
#include "node/basics/epoch_hex.h"
#include "programs/cli/commands/copy.h"
#include "programs/cli/diff_text.h"
#include "programs/cli/ids.h"
#include "programs/cli/notes.h"
#include "programs/cli/people.h"
#include "programs/cli/runs.h"
#include "programs/cli/source/source.h"
#include "programs/cli/versions.h"

/// The parts of a document that a command reads.
struct look {
    const struct arguments *arguments;
    const char *name;
    struct weft_doc *doc;
    struct times times;
    struct weft_buffer version;
};

/// Opens a document at a version. Always call look_close() afterwards.
/// @param option Names the version.
/// @param end Which moment a day or a minute stands for.
static int look_open(struct look *look, const struct arguments *arguments, const char *option,
                     enum time_end end)
{
    *look = (struct look){.arguments = arguments, .name = arguments_word(arguments, 1)};
    weft_buffer_init(&look->version, NULL);
    times_init(&look->times, NULL);
    int code = source_fetch_times(&look->doc, &look->times, arguments);
    return code == EXIT_FINE ? version_read(&look->version, look->doc, &look->times, look->name,
                                            option, arguments_value(arguments, option), end)
                             : code;
}

static void look_close(struct look *look)
{
    weft_doc_destroy(look->doc);
    times_finish(&look->times);
    weft_buffer_finish(&look->version);
}

// --------------------------------------------------------------------------------------------- cat

static int cat_text(const struct arguments *arguments)
{
    struct source source;
    struct weft_buffer text;
    weft_buffer_init(&text, NULL);
    int code = source_open(&source, arguments_word(arguments, 0));
    if (code == EXIT_FINE)
        code = source_text(&source, arguments_word(arguments, 1), &text);
    if (code == EXIT_FINE)
        print_text(&text);
    source_close(&source);
    weft_buffer_finish(&text);
    return code;
}

static int cat_format(const struct arguments *arguments, enum doc_format format)
{
    const char *name = arguments_word(arguments, 1);
    struct weft_doc *doc = NULL;
    if (!source_is_url(arguments_word(arguments, 0))) {
        int code = source_fetch(&doc, arguments);
        if (code != EXIT_FINE)
            return code;
        code = source_print(doc, format);
        weft_doc_destroy(doc);
        return code;
    }
    // The node converts it, so that the right to view is enough.
    struct remote remote;
    struct remote_request request = {.path = {"/v1/docs/", name},
                                     .accept = format_names[format].media_type};
    int code = remote_init(&remote, arguments_word(arguments, 0));
    if (code == EXIT_FINE)
        code = remote_expect(&remote, &request);
    if (code == EXIT_FINE)
        print_text(&remote.body);
    remote_finish(&remote);
    return code;
}

static json_t *text_json(const struct look *look, const struct weft_buffer *text)
{
    uint64_t length = 0;
    struct weft_epoch epoch = weft_doc_epoch(look->doc);
    char epoch_text[HEX_EPOCH_BYTES];
    epoch_hex(epoch_text, &epoch);
    json_t *version = version_json(span_of_buffer(&look->version));
    if (!version || weft_doc_length_at(&length, look->doc, WEFT_SCALARS, look->version.data,
                                       look->version.size) != WEFT_OK) {
        json_decref(version);
        return NULL;
    }
    return json_pack("{s:s, s:s, s:o, s:I, s:o}", "document", look->name, "epoch", epoch_text,
                     "version", version, "length", (json_int_t)length, "text",
                     output_text(span_of_buffer(text)));
}

/// Reads the text at a version, by default the current one.
/// @return the same as look_open().
static int look_at(struct look *look, struct weft_buffer *text, const struct arguments *arguments)
{
    int code = look_open(look, arguments, "at", TIME_LAST);
    if (code == EXIT_FINE)
        code = version_check_begun(look->doc, &look->version, look->name, "at",
                                   arguments_value(arguments, "at"));
    return code == EXIT_FINE ? print_status_error(weft_doc_text_at(
                                   text, look->doc, look->version.data, look->version.size))
                             : code;
}

static int show_format(const struct look *look, enum doc_format format)
{
    struct weft_doc *past = NULL;
    int code = print_status_error(
        weft_doc_checkout(&past, look->doc, look->version.data, look->version.size));
    if (code == EXIT_FINE)
        code = source_print(past, format);
    weft_doc_destroy(past);
    return code;
}

static int run_cat(const struct arguments *arguments)
{
    enum doc_format format;
    if (source_format(&format, arguments) != EXIT_FINE)
        return EXIT_USAGE;
    if (format != DOC_FORMAT_TEXT && arguments->format != FORMAT_TABLE)
        return print_error(EXIT_USAGE, "--format and --output cannot be used together");
    if (!arguments_has(arguments, "at") && arguments->format == FORMAT_TABLE)
        return format == DOC_FORMAT_TEXT ? cat_text(arguments) : cat_format(arguments, format);
    struct look look;
    struct weft_buffer text;
    weft_buffer_init(&text, NULL);
    int code = look_at(&look, &text, arguments);
    if (code == EXIT_FINE && format != DOC_FORMAT_TEXT)
        code = show_format(&look, format);
    else if (code == EXIT_FINE && arguments->format == FORMAT_TABLE)
        print_text(&text);
    else if (code == EXIT_FINE)
        code = output_object(arguments, text_json(&look, &text));
    weft_buffer_finish(&text);
    look_close(&look);
    return code;
}

static const struct command_option cat_options[] = {
    {"at", 't', "VERSION", "the version to show; default: the latest"},
    {"format", 'f', "FORMAT", "text (the default), markdown, html or json"},
    {.name = NULL},
};

const struct command cat_command = {
    .name = "cat",
    .alias = "show",
    .arguments = "URL|DIR|FILE DOC [--at VERSION]",
    .summary = "Print a document as it is or as it was, with or without formatting.",
    .details = VERSION_HELP "\nNEXT is the number of operations that the version has of an AGENT.",
    .options = cat_options,
    .examples = {"weft cat http://127.0.0.1:9338 notes --at 2026-11-25T10:00Z",
                 "weft cat ./data notes --format markdown > notes.md"},
    .positional_min = 2,
    .positional_max = 2,
    .formatted = true,
    .run = run_cat,
};

// ------------------------------------------------------------------------------------------- blame

struct blame {
    struct output output;
    const struct look *look;
    struct span text; // still to be shown
    uint64_t index;
};

/// Shows a run, in several rows if only a part of it was passed on.
static bool show_run(void *context, const struct weft_blame_run *run)
{
    struct blame *blame = context;
    struct weft_id first = run->id;
    for (uint64_t left = run->length, length; left > 0; left -= length, first.seq += length) {
        char id[ID_BYTES];
        char time[TIME_BYTES];
        json_t *author = json_object();
        length = people_add_author(author, blame->look->doc, first);
        length = length < left ? length : left;
        uint64_t size = 0;
        (void)utf8_take(&size, blame->text, length); // the text has all that is blamed
        struct span text = {blame->text.data, (size_t)size};
        id_format(id, first);
        time_format(time,
                    1000 * times_of(&blame->look->times, first.agent, first.seq + length - 1));
        json_t *row = json_pack("{s:I, s:I, s:s, s:s}", "index", (json_int_t)blame->index, "length",
                                (json_int_t)length, "time", time, "id", id);
        json_object_update_new(row, author);
        json_object_set_new(row, "text",
                            blame->output.format == FORMAT_TABLE
                                ? output_excerpt(text, EXCERPT_WIDTH)
                                : output_text(text));
        output_row(&blame->output, row);
        blame->index += length;
        blame->text.data += text.size;
        blame->text.size -= text.size;
    }
    return true;
}

static int blame(const struct look *look, const struct weft_buffer *text)
{
    static const char *const columns[] = {"index", "length", "time", "id", "author", "text", NULL};
    struct blame blame = {.look = look, .text = span_of_buffer(text)};
    output_begin(&blame.output, look->arguments, columns);
    enum weft_status status =
        weft_doc_visit_blame_at(look->doc, look->version.data, look->version.size, WEFT_UTF8, 0,
                                text->size, show_run, &blame);
    return output_end(&blame.output, print_status_error(status));
}

/// Lists the formatting, with the author of the note that decides it.
static int blame_formatting(const struct look *look)
{
    static const char *const columns[] = {"index",  "length",     "time", "id",
                                          "author", "formatting", "text", NULL};
    struct output output;
    struct people people;
    json_t *rows = NULL;
    enum weft_status status = people_init(&people, look->doc);
    if (status == WEFT_OK)
        status = notes_formatting(&rows, look->doc, &look->version);
    output_begin(&output, look->arguments, columns);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_incref(json_array_get(rows, i));
        struct weft_id id = {0};
        char time[TIME_BYTES];
        id_parse(&id, json_string_value(json_object_get(row, "id")));
        time_format(time, 1000 * times_of(&look->times, id.agent, id.seq));
        json_object_update_new(
            row, json_pack("{s:s, s:s?}", "time", time, "author", people_name(&people, id.agent)));
        output_row(&output, row);
    }
    json_decref(rows);
    people_finish(&people);
    return output_end(&output, print_status_error(status));
}

static int run_blame(const struct arguments *arguments)
{
    struct look look;
    struct weft_buffer text;
    weft_buffer_init(&text, NULL);
    int code = look_at(&look, &text, arguments);
    if (code == EXIT_FINE)
        code =
            arguments_has(arguments, "formatting") ? blame_formatting(&look) : blame(&look, &text);
    weft_buffer_finish(&text);
    look_close(&look);
    return code;
}

static const struct command_option blame_options[] = {
    {"at", 't', "VERSION", "the version to show; default: the latest"},
    {"formatting", '\0', NULL, "show who set each mark, block type and attribute instead"},
    {.name = NULL},
};

const struct command blame_command = {
    .name = "blame",
    .arguments = "URL|DIR|FILE DOC [--at VERSION]",
    .summary = "Show who wrote each part of a document.",
    .details = "Columns: index and length in characters, time of arrival, id, author, "
               "text.\n" VERSION_HELP,
    .options = blame_options,
    .examples = {"weft blame http://127.0.0.1:9338 notes", "weft blame ./data notes -o ndjson"},
    .positional_min = 2,
    .positional_max = 2,
    .formatted = true,
    .run = run_blame,
};

// -------------------------------------------------------------------------------------------- diff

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

/// Identifies a row of formatting, wherever its text has moved.
static json_t *formatting_key(const json_t *row)
{
    return json_sprintf("%s %s", json_string_value(json_object_get(row, "id")),
                        json_string_value(json_object_get(row, "formatting")));
}

static json_t *formatting_set(const json_t *rows)
{
    json_t *set = json_object();
    for (size_t i = 0; set && i < json_array_size(rows); i++) {
        json_t *key = formatting_key(json_array_get(rows, i));
        json_object_set_new(set, json_string_value(key), json_true());
        json_decref(key);
    }
    return set;
}

/// Shows the formatting in `rows` that `others` does not have.
static void show_formatting(struct diff *diff, const json_t *rows, const json_t *others, bool added)
{
    json_t *set = formatting_set(others);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        json_t *key = formatting_key(row);
        bool is_common = json_object_get(set, json_string_value(key)) != NULL;
        json_decref(key);
        if (is_common)
            continue;
        diff->different = true;
        if (!diff->table) {
            json_object_set_new(row, "kind", json_string(added ? "formatted" : "unformatted"));
            output_row(&diff->output, json_incref(row));
            continue;
        }
        printf("%s", added ? "{+" : "[-");
        print_tame(json_string_value(json_object_get(row, "formatting")));
        printf("%s \"", added ? "+}" : "-]");
        print_tame(json_string_value(json_object_get(row, "text")));
        printf("\"\n");
    }
    json_decref(set);
}

static int diff_formatting(struct diff *diff, const struct look *look,
                           const struct weft_buffer *after)
{
    json_t *old = NULL;
    json_t *new = NULL;
    enum weft_status status = notes_formatting(&old, look->doc, &look->version);
    if (status == WEFT_OK)
        status = notes_formatting(&new, look->doc, after);
    if (status == WEFT_OK) {
        show_formatting(diff, old, new, false);
        show_formatting(diff, new, old, true);
    }
    json_decref(old);
    json_decref(new);
    return print_status_error(status);
}

static int diff(const struct look *look, const struct weft_buffer *after)
{
    struct diff diff = {.table = look->arguments->format == FORMAT_TABLE};
    if (diff.table)
        diff_text_init(&diff.text,
                       (struct diff_style){.words = output_for_people(look->arguments),
                                           .colour = *output_colour(COLOUR_NONE) != '\0'});
    else
        output_begin(&diff.output, look->arguments, NULL);
    int code = print_status_error(weft_doc_visit_diff(look->doc, WEFT_SCALARS, look->version.data,
                                                      look->version.size, after->data, after->size,
                                                      show_span, &diff));
    if (diff.table && !diff_text_finish(&diff.text))
        code = print_error(EXIT_REFUSED, "out of memory");
    if (code == EXIT_FINE)
        code = diff_formatting(&diff, look, after);
    if (!diff.table)
        code = output_end(&diff.output, code);
    return code == EXIT_FINE && diff.different ? EXIT_DIFFERENT : code;
}

int copy_print_changes(const struct arguments *arguments, struct weft_doc *doc,
                       const struct weft_buffer *version)
{
    struct look look = {.arguments = arguments, .doc = doc, .version = *version};
    struct weft_buffer now;
    weft_buffer_init(&now, NULL);
    int code = print_status_error(weft_doc_version(&now, doc));
    if (code == EXIT_FINE)
        code = diff(&look, &now);
    weft_buffer_finish(&now);
    if (code != EXIT_FINE && code != EXIT_DIFFERENT)
        return code;
    return print_status_error(notes_print_comments(doc, span_of_buffer(version)));
}

static int run_diff(const struct arguments *arguments)
{
    struct look look;
    struct weft_buffer after;
    if (!arguments_has(arguments, "from"))
        return print_error(EXIT_USAGE, "--from is missing. " VERSION_HELP);
    weft_buffer_init(&after, NULL);
    int code = look_open(&look, arguments, "from", TIME_BEFORE);
    if (code == EXIT_FINE)
        code = version_read(&after, look.doc, &look.times, look.name, "to",
                            arguments_value(arguments, "to"), TIME_LAST);
    if (code == EXIT_FINE)
        code = diff(&look, &after);
    weft_buffer_finish(&after);
    look_close(&look);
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
