// SPDX-License-Identifier: MIT
// weft copy: copies one document with its history, comments and files, for example from a backup.
#include <stdio.h>
#include <string.h>

#include "base/endian.h"
#include "codec/times.h"
#include "node/basics/epoch_hex.h"
#include "node/storage/file.h"
#include "programs/cli/source/source.h"

#define OCTETS "Content-Type: application/octet-stream"

struct copying {
    struct source source;
    struct remote target;
    const char *name;          // at the source
    const char *new_name;      // at the target
    struct weft_buffer hashes; // of the document's files, each with a NUL
    enum weft_status status;   // of collecting them
    size_t files_copied;
};

// ------------------------------------------------------------------------------------------- files

static void add_hash(void *context, const struct source_document *file)
{
    struct copying *copying = context;
    const char *hash = strchr(file->name, RECORD_FILE_SEPARATOR[0]) + 1;
    if (weft_buffer_append(&copying->hashes, hash, RECORD_HASH_DIGITS + 1) != WEFT_OK)
        copying->status = WEFT_NO_MEMORY;
}

/// Reads a file of the source.
/// @param bytes_out Empty at first.
/// @return EXIT_DIFFERENT, without a message, if the document cannot read the file: its upload
/// never finished, or it belongs to an earlier document of this name.
static int read_file(struct weft_buffer *bytes_out, struct copying *copying, const char *hash)
{
    struct source *source = &copying->source;
    if (source->is_url) {
        struct remote_request request = {.path = {"/v1/docs/", copying->name, "/files/", hash}};
        int code = remote_call(&source->remote, &request);
        if (code != EXIT_FINE)
            return code;
        if (source->remote.status == 404)
            return EXIT_DIFFERENT;
        if (source->remote.status != 200)
            return remote_refusal(&source->remote, &request);
        return print_status_error(
            weft_buffer_append(bytes_out, source->remote.body.data, source->remote.body.size));
    }
    char name[RECORD_KEY_BYTES_MAX + 1];
    struct weft_buffer text;
    weft_buffer_init(&text, NULL);
    snprintf(name, sizeof(name), "%s" RECORD_FILE_SEPARATOR "%s", copying->name, hash);
    int code = source_dir_text(source, name, &text);
    if (code == EXIT_FINE) {
        enum weft_status status = file_decode(bytes_out, span_of_buffer(&text));
        code = status == WEFT_BEHIND ? EXIT_DIFFERENT : print_status_error(status);
    }
    weft_buffer_finish(&text);
    return code;
}

static int copy_file(struct copying *copying, const char *hash)
{
    struct weft_buffer bytes;
    char rest[RECORD_HASH_DIGITS + 32];
    snprintf(rest, sizeof(rest), "/files/%s?importing=1", hash);
    weft_buffer_init(&bytes, NULL);
    int code = read_file(&bytes, copying, hash);
    if (code == EXIT_FINE) {
        struct remote_request request = {.method = "PUT",
                                         .path = {"/v1/docs/", copying->new_name, rest},
                                         .fields = {OCTETS},
                                         .body = span_of_buffer(&bytes)};
        code = remote_expect(&copying->target, &request);
        copying->files_copied++;
    } else if (code == EXIT_DIFFERENT) {
        remark("skipped the file %s: it is incomplete, or not this document's", hash);
        code = EXIT_FINE;
    }
    weft_buffer_finish(&bytes);
    return code;
}

static int copy_files(struct copying *copying)
{
    char prefix[RECORD_KEY_BYTES_MAX];
    snprintf(prefix, sizeof(prefix), "%s" RECORD_FILE_SEPARATOR, copying->name);
    int code = source_files(&copying->source, prefix, add_hash, copying);
    if (code == EXIT_FINE)
        code = print_status_error(copying->status);
    for (size_t at = 0; code == EXIT_FINE && at < copying->hashes.size;
         at += RECORD_HASH_DIGITS + 1)
        code = copy_file(copying, (const char *)copying->hashes.data + at);
    return code;
}

// ----------------------------------------------------------------------------------------- history

/// Writes the body of an import; see docs/reference/http-api.md.
static enum weft_status encode_history(struct weft_buffer *out, const struct weft_doc *doc,
                                       const struct times *times)
{
    static const uint8_t size_to_come[sizeof(uint32_t)];
    if (weft_buffer_append(out, size_to_come, sizeof(size_to_come)) || times_encode(out, times))
        return WEFT_NO_MEMORY;
    endian_put_u32(out->data, (uint32_t)(out->size - sizeof(size_to_come)));
    return weft_doc_delta_since(out, doc, NULL, 0);
}

/// Sends an import. With an empty body, the node only checks whether it would accept one.
static int import(struct copying *copying, const struct weft_doc *doc, struct span body)
{
    char epoch_text[HEX_EPOCH_BYTES];
    char query[HEX_EPOCH_BYTES + 32];
    struct weft_epoch epoch = weft_doc_epoch(doc);
    epoch_hex(epoch_text, &epoch);
    snprintf(query, sizeof(query), "/import?epoch=%s&from=", epoch_text);
    struct remote_request request = {.method = "POST",
                                     .path = {"/v1/docs/", copying->new_name, query, copying->name},
                                     .fields = {OCTETS},
                                     .body = body};
    return remote_expect(&copying->target, &request);
}

/// The history goes last. So the document never appears without its images, and a copy that was
/// interrupted can be repeated.
static int copy_document(struct copying *copying)
{
    struct weft_doc *doc = NULL;
    struct weft_buffer history;
    struct times times;
    weft_buffer_init(&history, NULL);
    times_init(&times, NULL);
    int code = source_doc_times(&copying->source, copying->name, &doc, &times);
    if (code == EXIT_FINE)
        code = print_status_error(encode_history(&history, doc, &times));
    if (code == EXIT_FINE)
        code = import(copying, doc, (struct span){NULL, 0});
    if (code == EXIT_FINE)
        code = copy_files(copying);
    if (code == EXIT_FINE)
        code = import(copying, doc, span_of_buffer(&history));
    weft_doc_destroy(doc);
    times_finish(&times);
    weft_buffer_finish(&history);
    return code;
}

static int run_copy(const struct arguments *arguments)
{
    const char *name = arguments_word(arguments, 1);
    const char *new_name = arguments_word(arguments, 3);
    struct copying copying = {.name = name, .new_name = new_name ? new_name : name};
    weft_buffer_init(&copying.hashes, NULL);
    int code = source_open(&copying.source, arguments_word(arguments, 0));
    if (code == EXIT_FINE) {
        code = remote_init(&copying.target, arguments_word(arguments, 2));
        if (code == EXIT_FINE)
            code = copy_document(&copying);
        remote_finish(&copying.target);
    }
    if (code == EXIT_FINE)
        remark("%s: copied with its history and %zu file%s", copying.new_name, copying.files_copied,
               copying.files_copied == 1 ? "" : "s");
    source_close(&copying.source);
    weft_buffer_finish(&copying.hashes);
    return code;
}

const struct command copy_command = {
    .name = "copy",
    .arguments = "URL|DIR DOC URL|DIR [NAME]",
    .summary = "Copy a document with its history, comments and files, from a backup or a node.",
    .details = "The target is a running node that has no document of that name. Rights and links "
               "are not copied.",
    .examples = {"weft copy /backup/monday notes ./data notes-of-monday",
                 "weft copy https://old.example.org notes ./data"},
    .positional_min = 3,
    .positional_max = 4,
    .run = run_copy,
};
