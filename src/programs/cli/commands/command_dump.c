// SPDX-License-Identifier: MIT
// weft dump: prints the contents of a document. All replicas with the same operations give the same
// result, over the network and from a directory.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/basics/epoch_hex.h"
#include "programs/cli/history.h"
#include "programs/cli/notes.h"
#include "programs/cli/runs.h"
#include "programs/cli/source/source.h"
#include "programs/cli/versions.h"

/// Returns the version, in the form that other commands take or as an object.
static json_t *version_of(const struct weft_doc *doc, bool words)
{
    struct weft_buffer vector;
    json_t *version = NULL;
    weft_buffer_init(&vector, NULL);
    if (weft_doc_version(&vector, doc) == WEFT_OK)
        version = words ? version_words(doc, span_of_buffer(&vector))
                        : version_json(span_of_buffer(&vector));
    weft_buffer_finish(&vector);
    return version;
}

/// Returns everything about a document that does not depend on how a replica stores it.
static json_t *head_of(const char *name, struct weft_doc *doc, const struct history *history,
                       bool words)
{
    struct weft_epoch epoch = weft_doc_epoch(doc);
    struct weft_doc_stats stats = weft_doc_stats(doc);
    struct weft_digest digest;
    char epoch_text[HEX_EPOCH_BYTES];
    char digest_text[HEX_DIGEST_BYTES];
    json_t *version = version_of(doc, words);
    if (!version || weft_doc_digest(&digest, doc) != WEFT_OK) {
        json_decref(version);
        return NULL;
    }
    epoch_hex(epoch_text, &epoch);
    hex_format(digest_text, digest.bytes, sizeof(digest.bytes));
    return json_pack("{s:s, s:s, s:s, s:I, s:I, s:I, s:I, s:I, s:I, s:o}", "document", name,
                     "epoch", epoch_text, "digest", digest_text, "length", (json_int_t)stats.length,
                     "bytes", (json_int_t)weft_doc_length(doc, WEFT_UTF8), "tombstones",
                     (json_int_t)stats.tombstones, "atoms", (json_int_t)stats.atoms, "runs",
                     (json_int_t)history->count, "agents", (json_int_t)stats.agents, "version",
                     version);
}

static json_t *runs_json(const struct history *history)
{
    json_t *rows = json_array();
    for (size_t i = 0; rows && i < history->count; i++)
        json_array_append_new(rows, run_json(history, &history->runs[i]));
    return rows;
}

static int print_runs(const struct arguments *arguments, const struct history *history)
{
    struct output output;
    printf("\n");
    output_begin(&output, arguments, run_columns);
    for (size_t i = 0; i < history->count; i++)
        output_row(&output, run_cells(history, &history->runs[i]));
    return output_end(&output, EXIT_FINE);
}

/// Returns all notes and comments, in the order of the history.
static json_t *notes_json(const struct history *history)
{
    json_t *rows = json_array();
    for (size_t i = 0; rows && i < history->count; i++) {
        json_t *notes =
            run_has_notes(&history->runs[i]) ? run_notes(history, &history->runs[i]) : NULL;
        json_array_extend(rows, notes);
        json_decref(notes);
    }
    return rows;
}

static int print_notes(const struct arguments *arguments, const struct history *history)
{
    static const char *const columns[] = {"lamport", "id",     "kind",   "form",
                                          "undone",  "target", "values", NULL};
    struct output output;
    json_t *rows = notes_json(history);
    printf("\n");
    output_begin(&output, arguments, columns);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_copy(json_array_get(rows, i));
        char *values = json_dumps(json_object_get(row, "values"), JSON_COMPACT);
        json_object_set_new(row, "values", json_string(values));
        free(values);
        output_row(&output, row);
    }
    json_decref(rows);
    return output_end(&output, EXIT_FINE);
}

static void print_file(void *context, const struct source_document *file)
{
    const char *hash = strchr(file->name, RECORD_FILE_SEPARATOR[0]) + 1;
    if (file->damaged)
        print_damage("the file %s is damaged", hash);
    output_row(context, json_pack("{s:s, s:I, s:b}", "hash", hash, "stored_bytes",
                                  (json_int_t)file->length, "damaged", (int)file->damaged));
}

static int print_files(const struct arguments *arguments, struct source *source)
{
    static const char *const columns[] = {"hash", "stored_bytes", "damaged", NULL};
    char prefix[RECORD_KEY_BYTES_MAX];
    struct output output;
    snprintf(prefix, sizeof(prefix), "%s" RECORD_FILE_SEPARATOR, arguments_word(arguments, 1));
    output_begin(&output, arguments, columns);
    return output_end(&output, source_files(source, prefix, print_file, &output));
}

static int dump(const struct arguments *arguments, struct weft_doc *doc)
{
    struct history history;
    bool table = arguments->format == FORMAT_TABLE;
    bool runs = arguments_has(arguments, "runs");
    bool notes = arguments_has(arguments, "notes");
    json_t *head = NULL;
    if (history_init(&history, doc) == WEFT_OK)
        head = head_of(arguments_word(arguments, 1), doc, &history, table);
    if (head && runs && !table)
        json_object_set_new(head, "runs", runs_json(&history));
    if (head && notes && !table)
        json_object_set_new(head, "notes", notes_json(&history));
    else if (head && json_object_size(history.notes) > 0)
        json_object_set_new(head, "notes",
                            json_integer((json_int_t)json_object_size(history.notes)));
    int code = output_object(arguments, head);
    if (code == EXIT_FINE && runs && table)
        code = print_runs(arguments, &history);
    if (code == EXIT_FINE && notes && table)
        code = print_notes(arguments, &history);
    if (code == EXIT_FINE && table && !runs && !notes)
        code = print_status_error(notes_print_tree(doc));
    history_finish(&history);
    return code;
}

/// Prints what a directory has recorded about the snapshot of a document that does not load.
static void dump_remains(const struct arguments *arguments, const struct source *source)
{
    const char *name = arguments_word(arguments, 1);
    struct doc_store_head head;
    char epoch[HEX_EPOCH_BYTES];
    char digest[HEX_DIGEST_BYTES];
    if (doc_store_head(&head, &source->doc_store, span_of_text(name)) || !head.current)
        return;
    epoch_hex(epoch, &head.epoch);
    hex_format(digest, head.digest.bytes, sizeof(head.digest.bytes));
    (void)output_object(
        arguments, json_pack("{s:s, s:b, s:s, s:s, s:I, s:I, s:I}", "document", name, "damaged", 1,
                             "epoch", epoch, "digest", digest, "length", (json_int_t)head.length,
                             "bytes", (json_int_t)head.text_size, "atoms", (json_int_t)head.atoms));
    remark("these are the figures of its snapshot; weft cat prints its text if that is intact");
}

static int run_dump(const struct arguments *arguments)
{
    struct weft_doc *doc = NULL;
    struct source source;
    int code = source_open(&source, arguments_word(arguments, 0));
    source.shows_old = true; // with a warning
    if (source.map)
        remark("%s belongs to shard %s", source.text, source.shard);
    if (code == EXIT_FINE)
        code = arguments_has(arguments, "files")
                   ? print_files(arguments, &source)
                   : source_doc(&source, arguments_word(arguments, 1), &doc);
    if (code == EXIT_DAMAGED && source.store)
        dump_remains(arguments, &source);
    source_close(&source);
    if (doc)
        code = dump(arguments, doc);
    weft_doc_destroy(doc);
    return code;
}

static const struct command_option dump_options[] = {
    {"runs", '\0', NULL, "list runs of operations: time, id, kind, length, target, text"},
    {"notes", '\0', NULL, "list the notes: formatting, structure, comments and small data"},
    {"files", 0, NULL, "list only its files, such as images"},
    {.name = NULL},
};

const struct command dump_command = {
    .name = "dump",
    .arguments = "URL|DIR|FILE DOC [--runs] [--notes] [--files]",
    .summary = "Show the internals of a document: epoch, digest, counts, version vector.",
    .details = "A rich document is also shown as a tree, with its comments. Ids have the form "
               "AGENT:SEQ, with the agent in hexadecimal.",
    .options = dump_options,
    .examples = {"weft dump http://127.0.0.1:9338 notes", "weft dump ./data notes --runs"},
    .positional_min = 2,
    .positional_max = 2,
    .formatted = true,
    .run = run_dump,
};
