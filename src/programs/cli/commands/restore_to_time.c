// SPDX-License-Identifier: MIT
// weft restore --all: restores every document to its state at a given time.
//
//   was edited or emptied since   its version of that time is restored
//   was deleted since             its recovery copy is restored first
//   was deleted then              it is deleted again if this command has restored it since
//   did not exist then            it stays unchanged
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/datetime.h"
#include "programs/cli/commands/restore.h"
#include "programs/cli/source/source.h"

struct copy {
    struct source_recovery recovery;
    bool exists; // a document of that name
};

struct restoring {
    const struct arguments *arguments;
    uint64_t at_ms;
    struct source source;
    struct remote remote;      // changes documents while `source` lists them
    struct weft_buffer copies; // struct copy, made since then; sorted by name and epoch
    struct output output;
    size_t changed, failed;
    int code; // exit code of the first failure
};

// ------------------------------------------------------------------------------------------ copies

static void note_copy(void *context, const struct source_recovery *recovery)
{
    struct restoring *all = context;
    const struct copy copy = {.recovery = *recovery};
    if (recovery->first_ms > all->at_ms &&
        weft_buffer_append(&all->copies, &copy, sizeof(copy)) != WEFT_OK)
        all->code = print_error(EXIT_REFUSED, "out of memory");
}

/// Returns the first copy of a document: the one whose epoch ended first. NULL: there is none.
static struct copy *find_copy(struct restoring *all, const char *name)
{
    struct copy *copies = (void *)all->copies.data;
    size_t from = 0, to = all->copies.size / sizeof(*copies);
    while (from < to) {
        size_t middle = from + (to - from) / 2;
        if (strcmp(copies[middle].recovery.document, name) < 0)
            from = middle + 1;
        else
            to = middle;
    }
    bool found = from < all->copies.size / sizeof(*copies) &&
                 strcmp(copies[from].recovery.document, name) == 0;
    return found ? &copies[from] : NULL;
}

/// Restores a copy, and labels the version before, so that this can be undone.
/// @param before That version; empty: the document did not exist.
static int restore_copy(struct restoring *all, const struct source_recovery *copy,
                        struct span before)
{
    struct remote_request request = {
        .method = "POST",
        .path = {"/v1/recovery/", copy->document, "?epoch=", copy->epoch},
        .subject = copy->document,
        .author = arguments_value(all->arguments, "author")};
    int code = remote_call(&all->remote, &request);
    if (code == EXIT_OK && all->remote.status == 412) {
        request.path[4] = "&force=1"; // a text that was written again will be removed
        code = remote_call(&all->remote, &request);
    }
    if (code != EXIT_OK || remote_node_status(&all->remote) / 100 != 2)
        return code != EXIT_OK ? code : remote_refusal(&all->remote, &request);

    char empty_version[3 + HEX_EPOCH_BYTES];
    snprintf(empty_version, sizeof(empty_version), "00@%.48s", all->remote.epoch);
    char label[sizeof(VERSION_UNDELETED_LABEL) + TIME_BYTES] = VERSION_UNDELETED_LABEL;
    time_format(label + strlen(label), copy->first_ms);
    struct remote_request labelling = {
        .method = "POST",
        .path = {"/v1/docs/", copy->document, "/versions?label=", label},
        .author = request.author,
        .fields = {"Content-Type: text/plain"},
        .body = before.size > 0 ? before : span_of_text(empty_version)};
    return remote_expect(&all->remote, &labelling);
}

/// Takes back restore_copy() for a document that was deleted.
/// @param after Found it after that.
static int delete_again(struct restoring *all, const char *name, const struct version_option *after)
{
    struct remote_request request = {.method = "DELETE",
                                     .path = {"/v1/docs/", name},
                                     .subject = name,
                                     .fields = {after->if_match}};
    return remote_expect(&all->remote, &request);
}

/// Takes back restore_copy() for a document that existed.
/// @param before Found it before that.
static int revert(struct restoring *all, const char *name, const struct version_option *before,
                  const struct version_option *after)
{
    struct remote_request request = {.method = "POST",
                                     .path = {"/v1/docs/", name, "/restore"},
                                     .subject = name,
                                     .body = span_of_buffer(&before->present),
                                     .fields = {"Content-Type: text/plain", after->if_match}};
    return remote_expect(&all->remote, &request);
}

// --------------------------------------------------------------------------------------- documents

/// Restores a document. Uses its recovery copy when the document itself has nothing from that time.
static void restore_named(struct restoring *all, const char *name, const struct copy *copy,
                          bool exists)
{
    struct arguments arguments = *all->arguments;
    struct version_option version_option = {.begun = false};
    const char *result = "restored", *digest = all->remote.etag;
    int code = EXIT_OK;
    arguments.positionals[1] = name;
    arguments.positional_count = 2;
    if (exists)
        code = restore_document(&all->remote, &version_option, &arguments);
    if (code == EXIT_OK && version_option.begun && digest[0] != '\0' &&
        strstr(version_option.if_match, digest)) {
        version_option_finish(&version_option);
        return; // nothing has changed since then
    }
    if (code == EXIT_OK && version_option.was_deleted) {
        result = "deleted";
        code = delete_again(all, name, &version_option);
    } else if (code == EXIT_OK && !version_option.begun && copy) {
        struct version_option before = version_option;
        bool existed = exists;
        result = "undeleted";
        code = restore_copy(all, &copy->recovery, span_of_buffer(&before.present));
        exists = code == EXIT_OK;
        code = exists ? restore_document(&all->remote, &version_option, &arguments) : code;
        if (code == EXIT_OK && !version_option.begun) {
            result = "new since then"; // which only the restored history could tell
            code = existed ? revert(all, name, &before, &version_option)
                           : delete_again(all, name, &version_option);
        }
        if (existed)
            version_option_finish(&before);
    } else if (code == EXIT_OK && !version_option.begun) {
        result = "new since then";
    }
    if (exists)
        version_option_finish(&version_option);
    if (code != EXIT_OK) {
        result = "failed";
        all->failed++;
        all->code = all->code != EXIT_OK ? all->code : code;
    } else if (version_option.begun || strcmp(result, "deleted") == 0) {
        all->changed++;
    }
    output_row(&all->output, json_pack("{s:s, s:s}", "document", name, "result", result));
}

static void visit(void *context, const struct source_document *document)
{
    struct restoring *all = context;
    struct copy *copy = find_copy(all, document->name);
    if (copy)
        copy->exists = true;
    bool unchanged = document->changed_ms != 0 && document->changed_ms <= all->at_ms;
    if (copy && strcmp(copy->recovery.epoch, document->epoch) >= 0)
        copy = NULL; // contains edits that this document could not take over
    if (slot_is_shared(span_of_text(document->name)))
        return; // rights and the map of shards change only through their own commands
    if (!unchanged && all->code != EXIT_UNREACHABLE)
        restore_named(all, document->name, copy, true);
}

static void restore_deleted(struct restoring *all)
{
    const struct copy *copies = (const void *)all->copies.data;
    const char *before = "";
    for (size_t i = 0; i < all->copies.size / sizeof(*copies); i++) {
        const char *name = copies[i].recovery.document;
        if (strcmp(name, before) != 0 && !copies[i].exists && all->code != EXIT_UNREACHABLE)
            restore_named(all, name, &copies[i], false);
        before = name;
    }
}

// ----------------------------------------------------------------------------------- all documents

/// Waits for the end of the current second and returns it. No later edit can belong to it.
static void end_second(char text_out[TIME_BYTES])
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    time_format(text_out, (uint64_t)now.tv_sec * 1000);
    nanosleep(&(struct timespec){.tv_nsec = 999999999 - now.tv_nsec}, NULL);
}

int restore_all(const struct arguments *arguments)
{
    static const char *const columns[] = {"document", "result", NULL};
    const char *source = arguments_word(arguments, 0), *at = arguments_value(arguments, "at");
    struct restoring all = {.arguments = arguments};
    char before[TIME_BYTES];
    if (!time_parse(&all.at_ms, at, TIME_LAST))
        return print_error(EXIT_USAGE, "--all needs a time, such as --at 2026-11-25T10:00Z");
    all.at_ms += 999 - all.at_ms % 1000; // histories have whole seconds
    weft_buffer_init(&all.copies, NULL);
    int code = source_open(&all.source, source);
    int other = remote_init(&all.remote, source);
    if (code == EXIT_OK)
        code = other == EXIT_OK ? source_recoveries(&all.source, NULL, note_copy, &all) : other;
    if (code == EXIT_OK)
        code = all.code;
    if (code == EXIT_OK) {
        end_second(before);
        output_begin(&all.output, arguments, columns);
        code = source_list(&all.source, "", visit, &all);
        if (code == EXIT_OK)
            restore_deleted(&all);
        code = output_end(&all.output, code != EXIT_OK ? code : all.code);
        print_notice("%zu document%s restored, %zu failed; to undo this, restore --all --at %s",
                     all.changed, all.changed == 1 ? "" : "s", all.failed, before);
    }
    remote_finish(&all.remote);
    source_close(&all.source);
    weft_buffer_finish(&all.copies);
    return code;
}
