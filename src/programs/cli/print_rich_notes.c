// SPDX-License-Identifier: MIT
// Implements programs/cli/print_rich_notes.h.
#include "programs/cli/print_rich_notes.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <weft/version.h>

#include "base/spans.h"
#include "programs/cli/agent_names.h"
#include "programs/cli/ids.h"
#include "programs/cli/output.h"
#include "programs/cli/versions.h"
#include "rich/rich_run_notes.h"

#define SUMMARY_BYTES 80U    // a longer summary is cut
#define QUOTE_LENGTH_MAX 40U // characters of the text that a row of formatting shows

static json_t *value_json(const struct weft_rich_value *value)
{
    char id[ID_BYTES];
    if (value->type == WEFT_RICH_NONE)
        return json_null();
    if (value->type == WEFT_RICH_REF) {
        id_format(id, value->ref);
        return json_string(id);
    }
    json_t *json = json_loadb((const char *)value->json, value->json_size,
                              JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    // jansson refuses some valid JSON, such as very large numbers.
    return json ? json : output_text((struct span){value->json, value->json_size});
}

/// Formats a value as `key=JSON`, or as `key` for a mark without attributes.
static json_t *describe_value(struct span key, const json_t *value)
{
    bool is_empty = json_is_object(value) && json_object_size(value) == 0;
    char *json = json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT);
    json_t *text = json ? json_sprintf("%.*s%s%s", (int)key.size, (const char *)key.data,
                                       is_empty ? "" : "=", is_empty ? "" : json)
                        : NULL;
    free(json);
    return text;
}

// --------------------------------------------------------------------------------------- all notes

static json_t *target_of(const struct weft_rich_note *note)
{
    char from[ID_BYTES];
    char to[ID_BYTES];
    id_format(from, note->from.id);
    id_format(to, note->to.id);
    if (note->form == WEFT_NOTE_MARK || note->form == WEFT_NOTE_CANCEL)
        return json_sprintf("%s..%s", from, to);
    return json_string(note->form == WEFT_NOTE_SET ? from : "");
}

static bool add_note(void *context, const struct weft_rich_note *note)
{
    static const char *const forms[] = {"new", "set", "mark", "cancel", "void"};
    json_t **notes = context;
    json_t *values = json_object();
    char id[ID_BYTES];
    bool failed = false;
    id_format(id, note->id);
    for (size_t i = 0; i < note->values.count; i++) {
        const struct weft_rich_value *value = &note->values.all[i];
        failed |= json_object_setn_new(values, value->key_size ? (const char *)value->key : "",
                                       value->key_size, value_json(value)) != 0;
    }
    json_t *row = json_pack(
        "{s:I, s:s, s:s, s:s, s:b, s:o, s:o}", "lamport", (json_int_t)note->lamport, "id", id,
        "kind", note->kind == WEFT_RUN_NOTES ? "notes" : "comments", "form", forms[note->form],
        "undone", !note->in_force, "target", target_of(note), "values", values);
    if (json_array_append_new(*notes, row) == 0 && !failed)
        return true;
    json_decref(*notes);
    *notes = NULL;
    return false;
}

json_t *notes_rows(const struct weft_doc *doc, struct weft_id first, uint64_t length)
{
    json_t *notes = json_array();
    if (notes && rich_run_notes_visit(doc, first, length, add_note, &notes) == WEFT_OK)
        return notes;
    json_decref(notes);
    return NULL;
}

static bool append(struct weft_buffer *out, const char *separator, const json_t *text)
{
    return text && weft_buffer_append(out, separator, strlen(separator)) == WEFT_OK &&
           weft_buffer_append(out, json_string_value(text), json_string_length(text)) == WEFT_OK;
}

json_t *notes_summary(const json_t *rows)
{
    struct weft_buffer line;
    bool written = true;
    weft_buffer_init(&line, NULL);
    for (size_t i = 0; i < json_array_size(rows) && line.size <= SUMMARY_BYTES; i++) {
        const json_t *row = json_array_get(rows, i);
        const char *key;
        json_t *value;
        written &= append(&line, i > 0 ? "; " : "", json_object_get(row, "form"));
        json_object_foreach(json_object_get(row, "values"), key, value)
        {
            if (strcmp(key, "$last") == 0 || strcmp(key, "$exact") == 0) // only about its range
                continue;
            json_t *text = describe_value(span_of_text(key), value);
            written &= append(&line, " ", text);
            json_decref(text);
        }
    }
    json_t *summary = NULL;
    if (written && line.size > SUMMARY_BYTES)
        summary = output_excerpt(span_of_buffer(&line), SUMMARY_BYTES);
    else if (written)
        summary = output_text(span_of_buffer(&line));
    weft_buffer_finish(&line);
    return summary;
}

// -------------------------------------------------------------------------------------- formatting

struct formatting {
    const struct weft_doc *doc;
    struct weft_buffer *rows;
    size_t placed;        // rows from here on are about boxes, and wait for their first line
    json_t *descriptions; // by key and JSON, because a few values make up most of a document
    struct weft_buffer scratch;
    enum weft_status status;
};

static void add_to_scratch(void *context, const uint8_t *text, size_t size)
{
    struct formatting *formatting = context;
    if (weft_buffer_append(&formatting->scratch, text, size))
        formatting->status = WEFT_NO_MEMORY;
}

static json_t *describe_formatting(const struct weft_rich_value *value)
{
    struct span key = {value->key, value->key_size};
    json_t *json = value_json(value);
    json_t *text = span_is(key, "$type") && json_is_string(json) ? json_incref(json)
                                                                 : describe_value(key, json);
    json_decref(json);
    return text;
}

/// Like describe_formatting(), but parses each value only once.
static json_t *get_description(struct formatting *formatting, const struct weft_rich_value *value)
{
    if (value->type != WEFT_RICH_JSON)
        return describe_formatting(value);
    formatting->scratch.size = 0;
    add_to_scratch(formatting, value->key, value->key_size);
    add_to_scratch(formatting, (const uint8_t *)"", 1); // valid JSON has no NUL
    add_to_scratch(formatting, value->json, value->json_size);
    const char *name = (const char *)formatting->scratch.data;
    json_t *text = json_object_getn(formatting->descriptions, name, formatting->scratch.size);
    if (text)
        return json_incref(text);
    text = describe_formatting(value);
    json_object_setn_nocheck(formatting->descriptions, name, formatting->scratch.size, text);
    return text;
}

static void add_rows(struct formatting *formatting, struct weft_rich_values values)
{
    for (size_t i = 0; i < values.count; i++) {
        const struct weft_rich_value *value = &values.all[i];
        struct span key = {value->key, value->key_size};
        bool is_type = span_is(key, "$type");
        if (value->note.agent == 0 || (span_begins(key, span_of_text("$")) && !is_type) ||
            (is_type && span_is((struct span){value->json, value->json_size}, "\"paragraph\"")))
            continue;
        struct formatting_row row = {value->note, .formatting = get_description(formatting, value)};
        if (!row.formatting || weft_buffer_append(formatting->rows, &row, sizeof(row))) {
            json_decref(row.formatting);
            formatting->status = WEFT_NO_MEMORY;
        }
    }
}

static enum weft_status add_node(void *context, const struct weft_rich_node *node)
{
    struct formatting *formatting = context;
    add_rows(formatting, node->values);
    add_rows(formatting, node->marks);
    struct formatting_row *rows = (void *)formatting->rows->data;
    size_t count = formatting->rows->size / sizeof(*rows);
    if (node->kind == WEFT_NODE_BOX || formatting->placed == count)
        return formatting->status;
    uint64_t length = node->kind == WEFT_NODE_ROOT ? 0 : node->length;
    formatting->scratch.size = 0;
    enum weft_status status = weft_doc_read(formatting->doc, WEFT_SCALARS, node->index,
                                            length < QUOTE_LENGTH_MAX ? length : QUOTE_LENGTH_MAX,
                                            add_to_scratch, formatting);
    if (status)
        return status;
    for (; formatting->placed < count; formatting->placed++) {
        struct formatting_row *row = &rows[formatting->placed];
        row->index = node->index;
        row->length = length;
        row->text = output_text(span_of_buffer(&formatting->scratch));
        if (!row->text)
            return WEFT_NO_MEMORY;
    }
    return formatting->status;
}

enum weft_status notes_formatting(struct weft_buffer *rows, const struct weft_doc *doc,
                                  const struct weft_buffer *version)
{
    struct weft_doc *past = NULL;
    weft_buffer_init(rows, NULL);
    if (!(weft_doc_stats(doc).payload_kinds & 1U << WEFT_RUN_NOTES))
        return WEFT_OK;
    enum weft_status status = version_checkout(&past, doc, version);
    if (status)
        return status;

    struct formatting formatting = {past ? past : doc, rows, .descriptions = json_object()};
    struct weft_rich_visitor visitor = {.enter = add_node, .context = &formatting};
    weft_buffer_init(&formatting.scratch, NULL);
    status = weft_rich_visit(formatting.doc, WEFT_SCALARS, 0, UINT64_MAX, &visitor);
    weft_buffer_finish(&formatting.scratch);
    json_decref(formatting.descriptions);
    weft_doc_destroy(past);
    if (status)
        notes_formatting_finish(rows);
    return status;
}

void notes_formatting_finish(struct weft_buffer *rows)
{
    const struct formatting_row *all = (const void *)rows->data;
    for (size_t i = 0; i < rows->size / sizeof(*all); i++) {
        json_decref(all[i].formatting);
        json_decref(all[i].text);
    }
    weft_buffer_finish(rows);
}

json_t *notes_formatting_json(const struct formatting_row *row)
{
    char id[ID_BYTES];
    id_format(id, row->note);
    if (!row->text)
        return json_pack("{s:s, s:O}", "id", id, "formatting", row->formatting);
    return json_pack("{s:s, s:O, s:I, s:I, s:O}", "id", id, "formatting", row->formatting, "index",
                     (json_int_t)row->index, "length", (json_int_t)row->length, "text", row->text);
}

// ---------------------------------------------------------------------------------------- checking

struct note_counts {
    uint64_t all;
    uint64_t void_notes;
};

static bool count_note(void *context, const struct weft_rich_note *note)
{
    struct note_counts *counts = context;
    counts->all++;
    counts->void_notes += note->form == WEFT_NOTE_VOID;
    return true;
}

static enum weft_status accept_node(void *context, const struct weft_rich_node *node)
{
    (void)context;
    (void)node;
    return WEFT_OK;
}

enum weft_status notes_count(uint64_t *count_out, const struct weft_doc *doc)
{
    struct note_counts counts = {0};
    enum weft_status status = weft_rich_notes(doc, count_note, &counts);
    *count_out = counts.all;
    return status;
}

enum weft_status notes_check(uint64_t *void_out, const struct weft_doc *doc)
{
    struct note_counts counts = {0};
    enum weft_status status = weft_rich_notes(doc, count_note, &counts);
    *void_out = counts.void_notes;
    if (status || counts.all == 0)
        return status;
    return weft_rich_visit(doc, WEFT_UTF8, 0, UINT64_MAX,
                           &(struct weft_rich_visitor){.enter = accept_node});
}

// -------------------------------------------------------------------------------------------- tree

/// Prints values, except those that only hold the tree together.
static void print_values(struct weft_rich_values values)
{
    for (size_t i = 0; i < values.count; i++) {
        struct span key = {values.all[i].key, values.all[i].key_size};
        if (span_begins(key, span_of_text("$")))
            continue;
        json_t *json = value_json(&values.all[i]);
        json_t *text = describe_value(key, json);
        putchar(' ');
        print_sanitized(text ? json_string_value(text) : "?");
        json_decref(text);
        json_decref(json);
    }
}

static enum weft_status print_node(void *context, const struct weft_rich_node *node)
{
    const struct weft_rich_value *type = weft_rich_values_find(node->values, "$type");
    json_t *name = type ? value_json(type) : NULL;
    (void)context;
    printf("%*s", (int)(2 * node->depth), "");
    if (node->kind == WEFT_NODE_TEXT)
        print_excerpt(node->text, node->text_size, SIZE_MAX);
    else if (node->kind == WEFT_NODE_ROOT)
        fputs("doc", stdout);
    else
        print_sanitized(json_is_string(name) ? json_string_value(name) : "paragraph");
    print_values(node->values);
    print_values(node->marks);
    putchar('\n');
    json_decref(name);
    return WEFT_OK;
}

struct comment_printer {
    struct agent_names people;
    struct span since; // a version
    struct weft_id id; // of the current comment
    bool is_in_version;
};

static bool find_comment(void *context, uint64_t agent, uint64_t next)
{
    struct comment_printer *printer = context;
    printer->is_in_version = agent == printer->id.agent && printer->id.seq < next;
    return agent < printer->id.agent;
}

static bool print_comment(void *context, const struct weft_rich_comment *comment)
{
    struct comment_printer *printer = context;
    const char *author = agent_names_find(&printer->people, comment->id.agent);
    printer->id = comment->id;
    if (weft_version_visit(printer->since.data, printer->since.size, find_comment, printer) ||
        printer->is_in_version)
        return true;
    if (comment->thread.agent == 0)
        printf("comment on characters %" PRIu64 " to %" PRIu64, comment->index,
               comment->index + comment->length);
    else
        fputs("  reply", stdout);
    fputs(author ? " by " : "", stdout);
    print_sanitized(author ? author : "");
    putchar(':');
    print_values(comment->values);
    putchar('\n');
    return true;
}

enum weft_status notes_print_comments(const struct weft_doc *doc, struct span since)
{
    struct comment_printer printer = {.since = since};
    enum weft_status status = agent_names_init(&printer.people, doc);
    if (status == WEFT_OK)
        status = weft_rich_comments(doc, WEFT_SCALARS, print_comment, &printer);
    agent_names_finish(&printer.people);
    return status;
}

enum weft_status notes_print_tree(const struct weft_doc *doc)
{
    bool is_rich = false;
    enum weft_status status = weft_rich_is_rich(&is_rich, doc);
    if (status || !is_rich)
        return status;
    putchar('\n');
    status = weft_rich_visit(doc, WEFT_SCALARS, 0, UINT64_MAX,
                             &(struct weft_rich_visitor){.enter = print_node});
    return status ? status : notes_print_comments(doc, (struct span){0});
}
