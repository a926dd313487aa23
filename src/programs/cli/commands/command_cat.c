// SPDX-License-Identifier: MIT
// weft cat: prints a document, as it is or as it was.
#include <stdio.h>

#include <weft/history.h>

#include "base/utf8.h"
#include "node/basics/epoch_hex.h"
#include "programs/cli/arguments.h"
#include "programs/cli/commands/doc_at_version.h"
#include "programs/cli/output.h"
#include "programs/cli/source/remote_http.h"
#include "programs/cli/source/source.h"
#include "programs/cli/versions.h"

static int cat_text(const struct arguments *arguments)
{
    struct source source;
    struct weft_buffer text;
    weft_buffer_init(&text, NULL);
    int code = source_open(&source, arguments_word(arguments, 0));
    if (code == EXIT_OK)
        code = source_text(&source, arguments_word(arguments, 1), &text);
    if (code == EXIT_OK)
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
        if (code != EXIT_OK)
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
    if (code == EXIT_OK)
        code = remote_expect(&remote, &request);
    if (code == EXIT_OK)
        print_text(&remote.body);
    remote_finish(&remote);
    return code;
}

static json_t *text_json(const struct doc_at_version *view, const struct weft_buffer *text)
{
    struct utf8_counts counts = {0};
    struct weft_epoch epoch = weft_doc_epoch(view->doc);
    char epoch_text[HEX_EPOCH_BYTES];
    epoch_hex(epoch_text, &epoch);
    json_t *version = version_json(span_of_buffer(&view->version));
    if (text->size > 0)
        (void)utf8_count(&counts, span_of_buffer(text)); // a document's text is valid
    return json_pack("{s:s, s:s, s:o, s:I, s:o}", "document", view->name, "epoch", epoch_text,
                     "version", version, "length", (json_int_t)counts.scalars, "text",
                     output_text(span_of_buffer(text)));
}

/// Replaces the whole text of a version with what a format makes of it.
static int convert(struct weft_buffer *text, const struct doc_at_version *view,
                   enum doc_format format)
{
    struct weft_doc *past = NULL;
    if (format == DOC_FORMAT_TEXT && !weft_rich_may_have_key(view->doc, "insertion"))
        return EXIT_OK;
    text->size = 0;
    enum weft_status status = version_checkout(&past, view->doc, &view->version);
    if (status == WEFT_OK)
        status = format_write(text, past ? past : view->doc, format, SIZE_MAX);
    weft_doc_destroy(past);
    return print_status_error(status);
}

static int run_cat(const struct arguments *arguments)
{
    enum doc_format format;
    if (source_format(&format, arguments) != EXIT_OK)
        return EXIT_USAGE;
    if (format != DOC_FORMAT_TEXT && arguments->format != FORMAT_TABLE)
        return print_error(EXIT_USAGE, "--format and --output cannot be used together");
    if (!arguments_has(arguments, "at") && arguments->format == FORMAT_TABLE)
        return format == DOC_FORMAT_TEXT ? cat_text(arguments) : cat_format(arguments, format);
    struct doc_at_version view;
    struct weft_buffer text;
    weft_buffer_init(&text, NULL);
    int code = doc_at_version_read(&view, &text, arguments, false);
    if (code == EXIT_OK)
        code = convert(&text, &view, format);
    if (code == EXIT_OK && arguments->format == FORMAT_TABLE)
        print_text(&text);
    else if (code == EXIT_OK)
        code = output_object(arguments, text_json(&view, &text));
    weft_buffer_finish(&text);
    doc_at_version_close(&view);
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
    .details = "Except in JSON format, open suggestions count as rejected.\n" VERSION_HELP
               "\nNEXT is the number of operations that the version has of an AGENT.",
    .options = cat_options,
    .examples = {"weft cat http://127.0.0.1:9338 notes --at 2026-11-25T10:00Z",
                 "weft cat ./data notes --format markdown > notes.md"},
    .positional_min = 2,
    .positional_max = 2,
    .formatted = true,
    .run = run_cat,
};
