// SPDX-License-Identifier: MIT
// Reads documents of a node over HTTP.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/spans.h"
#include "node/basics/epoch_hex.h"
#include "programs/cli/source/shards.h"
#include "programs/cli/source/source.h"

static void copy_text(char *text_out, size_t room, const json_t *value)
{
    const char *text = json_string_value(value);
    snprintf(text_out, room, "%s", text ? text : "");
}

static uint64_t number_of(const json_t *object, const char *key)
{
    json_int_t number = json_integer_value(json_object_get(object, key));
    return number > 0 ? (uint64_t)number : 0;
}

// ------------------------------------------------------------------------------------------- lists

/// Fetches details that the node's list omits, because the node would have to load the document.
static int complete(struct source *source, struct source_document *document)
{
    json_t *state = NULL;
    struct remote_request request = {.path = {"/v1/docs/", document->name, "/digest"}};
    int code = remote_json(&source->remote, &state, &request);
    document->is_newer = remote_is(&source->remote, 503, "newer_format");
    document->damaged = code == EXIT_DAMAGED || document->is_newer;
    if (code != EXIT_OK)
        return document->damaged ? EXIT_OK : code; // the rest of the list is still of use
    copy_text(document->digest, sizeof(document->digest), json_object_get(state, "digest"));
    copy_text(document->epoch, sizeof(document->epoch), json_object_get(state, "epoch"));
    document->length = number_of(state, "length");
    json_decref(state);
    return EXIT_OK;
}

/// Turns the rows of a list into calls of one of the two functions.
struct visitor {
    struct source *source;
    source_visitor *document;
    source_recovery_visitor *recovery;
    void *context;
    const char *only; // the document whose recovery copies are wanted; NULL: all
};

static int visit_document(void *context, json_t *row)
{
    struct visitor *visitor = context;
    struct source_document document = {.length = number_of(row, "length"),
                                       .changed_ms = number_of(row, "changed_ms"),
                                       .trashed = json_is_true(json_object_get(row, "trashed")),
                                       .damaged = json_is_true(json_object_get(row, "damaged"))};
    copy_text(document.name, sizeof(document.name), json_object_get(row, "name"));
    copy_text(document.epoch, sizeof(document.epoch), json_object_get(row, "epoch"));
    copy_text(document.digest, sizeof(document.digest), json_object_get(row, "digest"));
    copy_text(document.title, sizeof(document.title), json_object_get(row, "title"));
    copy_text(document.path, sizeof(document.path), json_object_get(row, "path"));
    bool is_complete = document.digest[0] != '\0' || document.damaged;
    int code = is_complete ? EXIT_OK : complete(visitor->source, &document);
    if (code == EXIT_OK)
        visitor->document(visitor->context, &document);
    return code == EXIT_DIFFERENT ? EXIT_OK : code; // it was deleted in the meantime
}

static int list_documents(struct source *source, const char *prefix, source_visitor *visit,
                          void *context)
{
    struct visitor visitor = {.source = source, .document = visit, .context = context};
    struct shards_list list = {.path = "/v1/docs?limit=500&prefix=",
                               .value = prefix,
                               .subject = "list of documents",
                               .rows = "documents",
                               .name = "name",
                               .order = SHARDS_BY_CURSOR,
                               .visit = visit_document,
                               .context = &visitor};
    return shards_list(&list, &source->remote);
}

static int visit_file(void *context, json_t *row)
{
    struct visitor *visitor = context;
    struct source_document file = {.length = number_of(row, "stored_bytes"),
                                   .damaged = json_is_true(json_object_get(row, "damaged"))};
    char document[RECORD_NAME_BYTES_MAX + 1];
    char hash[RECORD_HASH_DIGITS + 1];
    copy_text(document, sizeof(document), json_object_get(row, "document"));
    copy_text(hash, sizeof(hash), json_object_get(row, "hash"));
    snprintf(file.name, sizeof(file.name), "%s" RECORD_FILE_SEPARATOR "%s", document, hash);
    if (record_is_file(span_of_text(file.name)))
        visitor->document(visitor->context, &file);
    return EXIT_OK;
}

static int list_files(struct source *source, const char *prefix, source_visitor *visit,
                      void *context)
{
    char document[RECORD_NAME_BYTES_MAX + 1];
    int size = (int)strcspn(prefix, RECORD_FILE_SEPARATOR);
    snprintf(document, sizeof(document), "%.*s", size, prefix);
    struct visitor visitor = {.document = visit, .context = context};
    struct shards_list list = {.path = "/v1/files?limit=500&prefix=",
                               .value = prefix,
                               .subject = "list of files",
                               .rows = "files",
                               .name = "document",
                               .only = prefix[size] != '\0' ? document : NULL,
                               .order = SHARDS_BY_NAME,
                               .visit = visit_file,
                               .context = &visitor};
    return shards_list(&list, &source->remote);
}

static int url_list(struct source *source, const char *prefix, bool files, source_visitor *visit,
                    void *context)
{
    return (files ? list_files : list_documents)(source, prefix, visit, context);
}

int source_url_file_hashes(struct source *source, const char *name, json_t *hashes)
{
    json_t *response = NULL;
    struct remote_request request = {.path = {"/v1/docs/", name, "/files"}};
    int code = remote_json(&source->remote, &response, &request);
    const json_t *files = json_object_get(response, "files");
    for (size_t i = 0; i < json_array_size(files); i++) {
        json_t *hash = json_object_get(json_array_get(files, i), "hash");
        if (json_is_string(hash) && record_hash_valid(span_of_text(json_string_value(hash))))
            json_array_append(hashes, hash);
    }
    json_decref(response);
    return code;
}

// --------------------------------------------------------------------------------------- documents

static int url_digest(struct source *source, const char *name, char digest_out[HEX_DIGEST_BYTES])
{
    struct remote *remote = &source->remote;
    struct remote_request request = {.path = {"/v1/docs/", name, "/digest"}, .subject = name};
    int code = remote_call(remote, &request);
    if (code != EXIT_OK || remote_node_status(remote) == 404)
        return code;
    if (remote_node_status(remote) != 200)
        return remote_refusal(remote, &request);
    json_t *state = json_loadb((const char *)remote->body.data, remote->body.size, 0, NULL);
    copy_text(digest_out, HEX_DIGEST_BYTES, json_object_get(state, "digest"));
    json_decref(state);
    return EXIT_OK;
}

static int append(struct weft_buffer *out, const struct weft_buffer *bytes)
{
    if (weft_buffer_append(out, bytes->data, bytes->size) != WEFT_OK)
        return print_error(EXIT_REFUSED, "out of memory");
    return EXIT_OK;
}

static int url_file(struct source *source, const char *name, const char *hash,
                    struct weft_buffer *bytes_out)
{
    struct remote *remote = &source->remote;
    struct remote_request request = {.path = {"/v1/docs/", name, "/files/", hash}};
    int code = remote_call(remote, &request);
    if (code != EXIT_OK)
        return code;
    if (remote_is(remote, 404, "no_document") || remote_is(remote, 503, "behind"))
        return EXIT_DIFFERENT;
    return remote->status == 200 ? append(bytes_out, &remote->body)
                                 : remote_refusal(remote, &request);
}

static int url_text(struct source *source, const char *name, struct weft_buffer *text_out)
{
    struct remote_request request = {
        .path = {"/v1/docs/", name}, .accept = "text/plain", .hides_suggestions = true};
    int code = remote_expect(&source->remote, &request);
    return code == EXIT_OK ? append(text_out, &source->remote.body) : code;
}

struct weft_doc *source_url_decode_doc(struct source *source, const char *name)
{
    struct weft_doc *doc = NULL;
    struct weft_epoch epoch;
    if (!epoch_from_hex(&epoch, span_of_text(source->remote.epoch))) {
        print_error(EXIT_REFUSED, "%s did not send the epoch of \"%s\"", source->text, name);
        return NULL;
    }
    enum weft_status status =
        source_decode(&doc, span_of_text(name), &epoch, span_of_buffer(&source->remote.body));
    if (status)
        print_error(EXIT_DAMAGED, "%s: the history of \"%s\" is incomplete: %s", source->text, name,
                    weft_status_text(status));
    return doc;
}

static int url_doc(struct source *source, const char *name, struct weft_doc **doc_out,
                   struct times *times)
{
    struct remote_request request = {.path = {"/v1/docs/", name},
                                     .accept = "application/octet-stream"};
    char digest[HEX_DIGEST_BYTES];
    struct weft_digest own;
    int code = remote_expect(&source->remote, &request);
    if (code != EXIT_OK)
        return code;
    struct weft_doc *doc = source_url_decode_doc(source, name);
    if (!doc)
        return EXIT_DAMAGED;
    code = print_status_error(weft_doc_digest(&own, doc));
    if (code == EXIT_OK)
        hex_format(digest, own.bytes, sizeof(own.bytes));
    if (code == EXIT_OK && source->remote.etag[0] != '\0' &&
        strcmp(digest, source->remote.etag) != 0)
        code = print_error(EXIT_DAMAGED, "%s: the history of \"%s\" does not match its digest",
                           source->text, name);
    if (code == EXIT_OK && times)
        code = source_url_times(source, name, times);
    if (code == EXIT_OK)
        *doc_out = doc;
    else
        weft_doc_destroy(doc);
    return code;
}

int source_url_delta(struct source *source, const char *name, const struct weft_epoch *epoch,
                     struct span version, struct weft_buffer *delta_out)
{
    char hex[HEX_EPOCH_BYTES];
    struct remote_request request = {.method = "POST",
                                     .path = {"/v1/docs/", name, "/delta"},
                                     .accept = "application/octet-stream",
                                     .fields = {"Content-Type: application/octet-stream"},
                                     .body = version};
    int code = remote_expect(&source->remote, &request);
    epoch_hex(hex, epoch);
    if (code == EXIT_OK && strcmp(hex, source->remote.epoch) != 0)
        return print_error(EXIT_REFUSED, "%s: \"%s\" has just been renewed; try again",
                           source->text, name);
    return code == EXIT_OK ? append(delta_out, &source->remote.body) : code;
}

/// Adds the steps of one agent from the answer to /times.
static enum weft_status note_steps(struct times *times, uint64_t agent, const json_t *steps)
{
    enum weft_status status = WEFT_OK;
    uint64_t from = 0;
    for (size_t i = 0; i < json_array_size(steps) && status == WEFT_OK; i++) {
        const json_t *step = json_array_get(steps, i);
        json_int_t next = json_integer_value(json_array_get(step, 0));
        json_int_t second = json_integer_value(json_array_get(step, 1));
        if (next <= (json_int_t)from || second < 0)
            break;
        status = times_record(times, agent, from, (uint64_t)next, (uint64_t)second);
        from = (uint64_t)next;
    }
    return status;
}

int source_url_times(struct source *source, const char *name, struct times *times)
{
    struct remote_request request = {.path = {"/v1/docs/", name, "/times"}};
    json_t *response = NULL;
    int code = remote_json(&source->remote, &response, &request);
    if (code != EXIT_OK)
        return code;
    const char *agent;
    json_t *steps;
    enum weft_status status = WEFT_OK;
    json_object_foreach(json_object_get(response, "times"), agent, steps)
    {
        if (status == WEFT_OK)
            status = note_steps(times, strtoull(agent, NULL, 16), steps);
    }
    json_decref(response);
    return status == WEFT_OK ? EXIT_OK : print_error(EXIT_REFUSED, "out of memory");
}

// -------------------------------------------------------------------------------------- recoveries

static int visit_recovery(void *context, json_t *row)
{
    struct visitor *visitor = context;
    struct source_recovery recovery = {.parts = number_of(row, "parts"),
                                       .bytes = number_of(row, "bytes"),
                                       .wall_ms = number_of(row, "wall_ms"),
                                       .first_ms = number_of(row, "first_ms")};
    const char *deleted_by = json_string_value(json_object_get(row, "deleted_by"));
    if (deleted_by)
        recovery.deleted_by = span_of_text(deleted_by);
    copy_text(recovery.document, sizeof(recovery.document), json_object_get(row, "document"));
    copy_text(recovery.epoch, sizeof(recovery.epoch), json_object_get(row, "epoch"));
    if (!visitor->only || strcmp(visitor->only, recovery.document) == 0)
        visitor->recovery(visitor->context, &recovery);
    return EXIT_OK;
}

static int url_recoveries(struct source *source, const char *document,
                          source_recovery_visitor *visit, void *context)
{
    struct visitor visitor = {.recovery = visit, .context = context, .only = document};
    struct shards_list list = {.path = "/v1/recovery?limit=500&prefix=",
                               .value = document ? document : "",
                               .subject = "list of recovery copies",
                               .rows = "recovery",
                               .name = "document",
                               .only = document,
                               .order = SHARDS_BY_NAME,
                               .visit = visit_recovery,
                               .context = &visitor};
    return shards_list(&list, &source->remote);
}

static int url_recovery_text(struct source *source, const char *document, const char *epoch,
                             struct weft_buffer *text_out)
{
    char subject[300];
    snprintf(subject, sizeof(subject), "recovery copy of \"%.200s\"", document);
    struct remote_request request = {.path = {"/v1/recovery/", document, "?epoch=", epoch},
                                     .subject = subject,
                                     .accept = "text/plain"};
    int code = remote_expect(&source->remote, &request);
    return code == EXIT_OK ? append(text_out, &source->remote.body) : code;
}

const struct source_kind source_url = {.list = url_list,
                                       .digest = url_digest,
                                       .doc = url_doc,
                                       .file = url_file,
                                       .text = url_text,
                                       .recoveries = url_recoveries,
                                       .recovery_text = url_recovery_text};
