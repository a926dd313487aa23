// SPDX-License-Identifier: MIT
// The targets of weft copy. A node gets only the new operations. An archive is written anew: first
// the documents that are copied, then all other records of the old one.
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sodium.h>

#include "base/hex.h"
#include "base/spans.h"
#include "codec/forks.h"
#include "codec/format_level.h"
#include "codec/version_vector.h"
#include "node/basics/epoch_hex.h"
#include "node/storage/attachment.h"
#include "programs/cli/commands/copy.h"
#include "programs/cli/temporary.h"

#define OCTETS "Content-Type: application/octet-stream"

// ---------------------------------------------------------------------------------------- archives

/// Writes bytes to the new archive, and finishes their buffer.
/// @param status Of filling the buffer.
static int write_bytes(struct copy_target *target, struct weft_buffer *bytes,
                       enum weft_status status)
{
    int code = print_status_error(status);
    if (code == EXIT_OK && fwrite(bytes->data, 1, bytes->size, target->file) != bytes->size)
        code = print_error(EXIT_REFUSED, "cannot write %s: %s", target->text, strerror(errno));
    target->offset += bytes->size;
    target->has_failed |= code != EXIT_OK;
    weft_buffer_finish(bytes);
    return code;
}

static int write_record(struct copy_target *target, const struct archive_record *record)
{
    struct weft_buffer bytes;
    weft_buffer_init(&bytes, NULL);
    enum weft_status status = archive_put_record(&bytes, target->offset, target->marker, record);
    if (record->name.size > 0 &&
        json_object_setn_new_nocheck(target->written, (const char *)record->name.data,
                                     record->name.size, json_true()) != 0)
        status = WEFT_NO_MEMORY;
    return write_bytes(target, &bytes, status);
}

static int write_document(struct copy_target *target, const struct copy_state *state)
{
    uint8_t epoch[WIRE_EPOCH_SIZE];
    struct weft_buffer delta;
    struct weft_buffer body;
    if (weft_doc_stats(state->doc).payload_kinds & ~format_level_kinds(FORMAT_LEVEL_FIRST))
        return print_error(EXIT_REFUSED, "%s: a newer version of weft has edited it", state->name);
    weft_buffer_init(&delta, NULL);
    weft_buffer_init(&body, NULL);
    wire_epoch_encode(epoch, &state->epoch);
    enum weft_status status = weft_doc_delta_since(&delta, state->doc, NULL, 0);
    if (status == WEFT_OK)
        status = weft_buffer_append(&body, epoch, sizeof(epoch));
    if (status == WEFT_OK)
        status = archive_put_history(&body, &state->times, span_of_buffer(&delta));
    weft_buffer_finish(&delta);
    struct archive_record record = {
        .kind = ARCHIVE_DOCUMENT, .name = span_of_text(state->name), .body = span_of_buffer(&body)};
    int code = status ? print_status_error(status) : write_record(target, &record);
    weft_buffer_finish(&body);
    return code;
}

/// Damaged bytes might still be of use to somebody, so this does not replace them.
static int refuse_damaged(const struct copy_target *target)
{
    return print_error(EXIT_DAMAGED, "%s is damaged; copy what is intact into a new archive",
                       target->text);
}

static int open_archive(struct copy_target *target, bool exists)
{
    struct weft_buffer header;
    int code = exists ? source_open(&target->source, target->text) : EXIT_OK;
    if (code == EXIT_OK && exists && target->source.kind != &source_archive)
        return print_error(EXIT_USAGE, "%s is not an archive", target->text);
    if (code == EXIT_OK && target->source.has_gaps)
        return refuse_damaged(target);
    if (code != EXIT_OK || target->is_dry_run)
        return code;
    FILE *file;
    code = temporary_file_open(&file, target->text);
    if (code != EXIT_OK)
        return code;
    target->file = file;
    target->marker = randombytes_random();
    target->written = json_object();
    weft_buffer_init(&header, NULL);
    return write_bytes(target, &header, archive_put_header(&header, FORMAT_LEVEL_FIRST));
}

static int complete_archive(struct copy_target *target)
{
    size_t count;
    const struct archive_record *records = source_archive_records(&count, &target->source);
    int code = EXIT_OK;
    for (size_t i = 0; code == EXIT_OK && i < count; i++)
        if (!json_object_getn(target->written, (const char *)records[i].name.data,
                              records[i].name.size))
            code = archive_is_intact(&records[i]) ? write_record(target, &records[i])
                                                  : refuse_damaged(target);
    return code ? code : write_record(target, &(struct archive_record){.kind = ARCHIVE_END});
}

/// Puts the new archive in place of the old one, unless another command has replaced that already.
static int replace_archive(struct copy_target *target)
{
    char path[PATH_MAX];
    struct stat info;
    int code = complete_archive(target);
    if (target->file == stdout)
        return code;
    snprintf(path, sizeof(path), "%s", target->text);
    int folder = open(dirname(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder >= 0)
        flock(folder, LOCK_EX); // some file systems have no locks, which leaves a short race
    if (code == EXIT_OK && (stat(target->text, &info) ? 0 : info.st_ino) != target->replaces)
        code = print_error(EXIT_REFUSED,
                           "another command has changed %s, so nothing was copied; try again",
                           target->text);
    code = temporary_file_close(target->file, target->text, code);
    if (folder >= 0)
        close(folder);
    return code;
}

// ------------------------------------------------------------------------------------------- nodes

static int deliver(struct copy_target *target, const struct remote_request *request)
{
    int code = remote_expect(&target->source.remote, request);
    target->has_failed |= target->source.remote.status == 507;
    return code;
}

/// Reads a version as the HTTP API writes it: hex digits, perhaps followed by @EPOCH.
static bool read_version(struct weft_buffer *out, const char *text)
{
    size_t size = text ? strcspn(text, "@") / 2 : 0;
    if (size == 0 || weft_buffer_reserve(out, size) || !hex_decode(out->data, text, size))
        return false;
    out->size = size;
    return version_check(span_of_buffer(out)) == WEFT_OK;
}

int copy_state_fetch(struct copy_state *state, struct remote *remote)
{
    struct remote_request request = {.path = {"/v1/docs/", state->name, "/digest"}};
    int code = remote_call(remote, &request);
    if (code != EXIT_OK)
        return code;
    if (remote_is(remote, 404, "no_document")) {
        if (!epoch_from_hex(&state->epoch, span_of_text(remote->epoch)))
            state->epoch = (struct weft_epoch){0}; // the name has never been used
        return EXIT_OK;
    }
    if (remote->status != 200)
        return remote_refusal(remote, &request);
    json_t *json = json_loadb((const char *)remote->body.data, remote->body.size, 0, NULL);
    const char *epoch = json_string_value(json_object_get(json, "epoch"));
    const char *digest = json_string_value(json_object_get(json, "digest"));
    if (digest && epoch && epoch_from_hex(&state->epoch, span_of_text(epoch)) &&
        read_version(&state->version, json_string_value(json_object_get(json, "version"))))
        snprintf(state->digest, sizeof(state->digest), "%s", digest);
    else
        code =
            print_error(EXIT_REFUSED, "%s: unexpected answer; is this a weft node?", remote->where);
    json_decref(json);
    return code;
}

/// Sends operations. In a dry run, the node only checks whether it would accept them.
static int import(struct copy_target *target, const struct copy_state *state, struct span delta,
                  const struct times *times)
{
    char path[HEX_EPOCH_BYTES + 32];
    char *end = stpcpy(path, target->is_dry_run ? "/import?dry_run=1" : "/import");
    struct weft_buffer body;
    weft_buffer_init(&body, NULL);
    if (state->version.size > 0 || state->epoch.counter > 0)
        epoch_hex(stpcpy(end, target->is_dry_run ? "&epoch=" : "?epoch="), &state->epoch);
    int code = print_status_error(archive_put_history(&body, times, delta));
    if (code == EXIT_OK)
        code = deliver(target, &(struct remote_request){.method = "POST",
                                                        .path = {"/v1/docs/", state->name, path},
                                                        .fields = {OCTETS},
                                                        .body = span_of_buffer(&body),
                                                        .slow = true});
    // The size of the operations says little about the memory that they need.
    if (code != EXIT_OK && target->source.remote.status == 413 &&
        !remote_has_cause(&target->source.remote, MEMORY_REFUSED_SHARE))
        print_notice("%s: the operations to copy have %zu bytes, including deleted text; raise the "
                     "target's limit",
                     state->name, body.size);
    weft_buffer_finish(&body);
    return code;
}

// -------------------------------------------------------------------------------------- both kinds

int copy_target_open(struct copy_target *target, const char *text,
                     const struct arguments *arguments)
{
    struct stat info;
    const char *token = arguments_value(arguments, "target-token");
    bool is_stdout = strcmp(text, "-") == 0;
    bool exists = !is_stdout && stat(text, &info) == 0;
    *target = (struct copy_target){.text = text, .is_dry_run = arguments_has(arguments, "dry-run")};
    target->is_archive =
        exists ? !S_ISDIR(info.st_mode)
               : is_stdout ||
                     (!source_is_url(text) && span_ends(span_of_text(text), span_of_text(".weft")));
    if (exists && target->is_archive && !S_ISREG(info.st_mode))
        return print_error(EXIT_USAGE, "%s is not a regular file; - is standard output", text);
    target->replaces = exists ? info.st_ino : 0;
    if (exists && target->is_archive && lstat(text, &info) == 0 && S_ISLNK(info.st_mode) &&
        realpath(text, target->linked))
        target->text = target->linked; // so that the archive is replaced, and not the link
    if (target->is_archive)
        return open_archive(target, exists);
    if (!exists && !source_is_url(text))
        return print_error(EXIT_USAGE,
                           "the target \"%s\" is not a URL, a data directory or a file that ends "
                           "in .weft; a new NAME comes after the target",
                           text);
    target->source = (struct source){.text = text, .kind = &source_url};
    weft_buffer_init(&target->source.records, NULL);
    int code = remote_init(&target->source.remote, text);
    if (code != EXIT_OK || !token)
        return code;
    target->source.remote.token = target->token;
    return credential_read_into(target->token, token);
}

int copy_target_close(struct copy_target *target, bool discards)
{
    int code = EXIT_OK;
    if (target->file && discards)
        temporary_file_close(target->file, target->text, EXIT_REFUSED);
    else if (target->file)
        code = replace_archive(target);
    if (target->source.text)
        source_close(&target->source);
    json_decref(target->written);
    return code;
}

void copy_state_init(struct copy_state *state, const char *name)
{
    *state = (struct copy_state){.name = name};
    weft_buffer_init(&state->version, NULL);
    times_init(&state->times, NULL);
}

enum weft_status copy_state_describe(struct copy_state *state)
{
    struct source_document row = {0};
    enum weft_status status = source_describe(&row, state->doc);
    memcpy(state->digest, row.digest, sizeof(state->digest));
    state->epoch = weft_doc_epoch(state->doc);
    state->version.size = 0;
    return status ? status : weft_doc_version(&state->version, state->doc);
}

int copy_state_load(struct copy_state *state, struct source *source)
{
    int code = source_doc_times(source, state->name, &state->doc, &state->times);
    return code != EXIT_OK ? code : print_status_error(copy_state_describe(state));
}

int copy_target_find(struct copy_state *state, struct copy_target *target)
{
    int code = source_check_name(state->name);
    if (code == EXIT_OK && !target->is_archive)
        code = copy_state_fetch(state, &target->source.remote);
    bool loads = target->is_archive ? source_archive_find(&target->source, state->name) != NULL
                                    : target->is_dry_run && state->version.size > 0;
    return code == EXIT_OK && loads ? copy_state_load(state, &target->source) : code;
}

void copy_state_finish(struct copy_state *state)
{
    weft_buffer_finish(&state->version);
    weft_doc_destroy(state->doc);
    times_finish(&state->times);
}

/// Does to `state->doc` what a node does to its document.
static enum weft_status apply(struct copy_state *state, struct span delta,
                              const struct times *times)
{
    struct weft_apply_result result;
    struct weft_id at;
    enum weft_status status =
        times_add_since(&state->times, times, span_of_buffer(&state->version));
    if (status)
        return status;
    if (!state->doc)
        return source_decode(&state->doc, span_of_text(state->name), &state->epoch, delta);
    status = weft_doc_check_delta(&at, state->doc, NULL, 0, delta.data, delta.size);
    if (status == WEFT_OK)
        status = weft_doc_apply(&result, state->doc, WEFT_APPLY_STRICT, delta.data, delta.size);
    return status == WEFT_OK && result.runs_missing + result.runs_invalid > 0 ? WEFT_CONFLICT
                                                                              : status;
}

int copy_target_merge(struct copy_target *target, struct copy_state *state, struct span delta,
                      const struct times *times)
{
    bool applies = delta.size > 0 && (target->is_archive || state->doc);
    enum weft_status status = applies ? apply(state, delta, times) : WEFT_OK;
    if (status == WEFT_CONFLICT)
        return print_error(EXIT_REFUSED, "%s: " DOC_STORE_FORKED, state->name);
    if (status)
        return print_status_error(status);
    if (target->is_archive)
        return target->file ? write_document(target, state) : EXIT_OK;
    return delta.size > 0 ? import(target, state, delta, times) : EXIT_OK;
}

int copy_target_lacks_file(bool *lacks_out, struct copy_target *target, const char *name,
                           const char *hash)
{
    char text[RECORD_KEY_BYTES_MAX + 1];
    struct remote *remote = &target->source.remote;
    if (target->is_archive) {
        snprintf(text, sizeof(text), "%s" RECORD_FILE_SEPARATOR "%s", name, hash);
        *lacks_out = !source_archive_find(&target->source, text);
        return EXIT_OK;
    }
    snprintf(text, sizeof(text), "If-None-Match: \"%.*s\"", HEX_DIGEST_BYTES - 1, hash);
    struct remote_request request = {.path = {"/v1/docs/", name, "/files/", hash},
                                     .fields = {text}};
    int code = remote_call(remote, &request);
    remote_problem(text, remote, "detail");
    *lacks_out = remote->status != 304 && strcmp(text, FILE_DELETED) != 0;
    return code;
}

int copy_target_put_file(struct copy_target *target, const char *name, const char *hash,
                         struct span bytes)
{
    if (!target->is_archive)
        return deliver(target,
                       &(struct remote_request){.method = "PUT",
                                                .path = {"/v1/docs/", name, "/files/", hash},
                                                .fields = {OCTETS},
                                                .body = bytes});
    struct record_key key = record_key_file(span_of_text(name), span_of_text(hash));
    if (key.size > RECORD_NAME_BYTES_MAX)
        return print_error(EXIT_REFUSED, "%s: the name is too long for a document with files",
                           name);
    return write_record(target, &(struct archive_record){.kind = ARCHIVE_FILE,
                                                         .name = record_key_span(&key),
                                                         .body = bytes});
}
