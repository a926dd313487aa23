// SPDX-License-Identifier: MIT
// Implements programs/sync/sync_images.h.
#include "programs/sync/sync_images.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/hex.h"
#include "base/spans.h"
#include "programs/sync/sync_job.h"
#include "programs/sync/sync_merge.h"

#define ADDRESS_BYTES 1024
#define KEY_BYTES (sizeof(SYNC_IMAGE_KEY) + ADDRESS_BYTES)
#define HASH_DIGITS (SYNC_FOLDER_HASH_SIZE - 1)

bool sync_images_is_image(struct span path)
{
    static const char *const endings[] = {".png", ".jpg", ".jpeg", ".gif", ".webp", ".avif"};
    for (size_t i = 0; i < sizeof(endings) / sizeof(endings[0]); i++) {
        size_t length = strlen(endings[i]);
        if (path.size > length &&
            strncasecmp((const char *)path.data + path.size - length, endings[i], length) == 0)
            return true;
    }
    return false;
}

// --------------------------------------------------------------------------------------- addresses

/// Finds the addresses in a text, one after the other.
struct reader {
    struct span text;
    size_t start, end; // of the current address
    char address[ADDRESS_BYTES];
    bool is_markdown; // and not HTML or a wiki link, which a rich document keeps as they are
    bool is_wiki;
};

static bool next_address(struct reader *reader)
{
    static const struct {
        const char *before, *ends;
    } forms[] = {{"](<", ">\r\n"},   {"]: <", ">\r\n"},    {"](", ") \t\r\n"},
                 {"]: ", " \t\r\n"}, {"src=\"", "\"\r\n"}, {"![[", "]|\r\n"}};
    struct span text = reader->text;
    for (size_t at = reader->end; at < text.size; at++) {
        for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
            if (text.data[at] != (uint8_t)forms[i].before[0] ||
                !span_begins((struct span){text.data + at, text.size - at},
                             span_of_text(forms[i].before)))
                continue;
            size_t start = at + strlen(forms[i].before);
            size_t end = start;
            while (end < text.size && end - start < ADDRESS_BYTES &&
                   !strchr(forms[i].ends, text.data[end]))
                end++;
            reader->start = start;
            reader->end = end;
            reader->is_markdown = forms[i].before[0] == ']';
            reader->is_wiki = forms[i].before[0] == '!';
            snprintf(reader->address, ADDRESS_BYTES, "%.*s",
                     end - start < ADDRESS_BYTES ? (int)(end - start) : 0, text.data + start);
            return true;
        }
    }
    return false;
}

/// Finds the path of an image.
/// @param from The path of the file that has the address.
/// @param address Relative to that file or, if it begins with a slash, to the folder.
/// @return false if the address is not that of an image in the folder.
static bool resolve(char path_out[PATH_MAX], const char *from, const char *address)
{
    const char *slash = strrchr(from, '/');
    size_t length = slash && address[0] != '/' ? (size_t)(slash - from) + 1 : 0;
    address += address[0] == '/';
    if (strchr(address, ':') || length + strlen(address) >= PATH_MAX)
        return false;
    memcpy(path_out, from, length);
    while (strncmp(address, "./", 2) == 0 || (length > 0 && strncmp(address, "../", 3) == 0)) {
        for (length -= address[1] == '.'; length > 0 && from[length - 1] != '/';)
            length--;
        address = strchr(address, '/') + 1;
    }
    for (; *address != '\0'; address++) {
        uint8_t byte = (uint8_t)*address;
        if (byte == '%' && address[1] != '\0' && hex_decode(&byte, address + 1, 1))
            address += 2;
        path_out[length++] = (char)byte;
    }
    path_out[length] = '\0';
    return sync_folder_allows(path_out) && sync_images_is_image(span_of_text(path_out));
}

static bool find_path(char path_out[PATH_MAX], const struct sync_job *job, const char *address)
{
    return resolve(path_out, job->pair->path, address) &&
           !sync_scan_ignores(&job->sync->scan, path_out);
}

bool sync_images_any_in(const json_t *paths, const json_t *record)
{
    char path[PATH_MAX];
    const char *address;
    json_t *hash;
    json_object_foreach(json_object_get(record, "images"), address, hash)
    {
        if (resolve(path, sync_string(record, "path"), address) && json_object_get(paths, path))
            return true;
    }
    return false;
}

static bool is_hash(const char *text)
{
    return text && strlen(text) == HASH_DIGITS && strspn(text, "0123456789abcdef") == HASH_DIGITS;
}

static json_t *images_of(const struct sync_job *job)
{
    return json_object_get(job->record, "images");
}

static void record_hash(struct sync_job *job, const char *address, const char *hash)
{
    json_object_set_new(images_of(job), address, json_string(hash));
    job->is_unsaved = true;
}

/// Returns the hash that the document's data has for an address, or NULL.
static const char *shared_hash(const struct sync_job *job, const char *address)
{
    char key[KEY_BYTES];
    snprintf(key, sizeof(key), SYNC_IMAGE_KEY "%s", address);
    const char *hash = sync_string(json_object_get(job->record, "data"), key);
    return is_hash(hash) ? hash : NULL;
}

/// Returns the shortest key of an object that is a prefix and then a path with these last parts.
static const char *find_path_ending(json_t *object, const char *prefix, const char *parts)
{
    const char *found = NULL;
    const char *key;
    json_t *value;
    json_object_foreach(object, key, value)
    {
        if (strncmp(key, prefix, strlen(prefix)) != 0 ||
            strlen(key) < strlen(prefix) + strlen(parts))
            continue;
        const char *path = key + strlen(prefix);
        const char *end = path + strlen(path) - strlen(parts);
        if (strcmp(end, parts) == 0 && (end == path || end[-1] == '/') &&
            (!found || strlen(path) < strlen(found)))
            found = path;
    }
    return found;
}

/// Like next_address(). A wiki names an image by the end of its path, so if it is not beside the
/// file, the address becomes that path, with a slash before it.
static bool next_image(struct reader *reader, const struct sync_job *job)
{
    char path[PATH_MAX];
    char *address = reader->address;
    if (!next_address(reader))
        return false;
    if (!reader->is_wiki || !find_path(path, job, address) ||
        json_object_get(job->sync->scan.files, path) || shared_hash(job, address))
        return true;
    const char *found =
        find_path_ending(json_object_get(job->record, "data"), SYNC_IMAGE_KEY "/", address);
    if (found || (found = find_path_ending(job->sync->scan.files, "", address)))
        snprintf(address, ADDRESS_BYTES, "/%s", found);
    return true;
}

void sync_images_collect(struct sync_job *job)
{
    json_t *before = images_of(job);
    json_t *images = job->file || !before ? json_object() : json_incref(before);
    json_t *received = json_object(); // addresses that may have come from other people
    char path[PATH_MAX];
    struct reader reader = {.text = span_of_json(json_object_get(job->record, "text"))};
    while (before && next_image(&reader, job))
        sync_mark(received, reader.address);
    for (reader = (struct reader){.text = span_of_json(job->file)}; next_image(&reader, job);) {
        json_t *hash = json_object_get(before, reader.address);
        if (hash)
            json_object_set(images, reader.address, hash);
        else if (!json_object_get(received, reader.address) && find_path(path, job, reader.address))
            json_object_set_new(images, reader.address, json_string(""));
    }
    job->is_unsaved |= json_object_get(job->record, "text") && !json_equal(before, images);
    json_object_set_new(job->record, "images", images);
    json_decref(received);
}

// --------------------------------------------------------------------------------------- uploading

/// Reports that the node has refused an image, unless the pass has stopped anyway.
static void report_refusal(struct sync_job *job, const char *path)
{
    if (job->sync->stopped)
        return;
    sync_report_refusal(job->sync, job->remote, path);
    job->pair->has_failed = true;
}

static void upload(struct sync_job *job, const char *address, const char *path, const json_t *bytes)
{
    char hash[SYNC_FOLDER_HASH_SIZE];
    char key[KEY_BYTES];
    const char *last = sync_string(images_of(job), address);
    const char *shared = shared_hash(job, address);
    sync_folder_hash(hash, bytes);
    if (strcmp(hash, last) == 0 && (shared || job->pair->is_rich))
        return;
    if (!shared || strcmp(hash, shared) != 0) {
        struct remote_request request = {.method = "PUT",
                                         .path = {"/v1/docs/", job->pair->name, "/files/", hash},
                                         .body = span_of_json(bytes)};
        if (!sync_call(job->sync, job->remote, &request) || job->remote->status / 100 != 2) {
            report_refusal(job, path);
            return;
        }
        bool is_conflict = shared && strcmp(shared, last) != 0;
        snprintf(key, sizeof(key), SYNC_IMAGE_KEY "%s", address);
        if (!sync_job_set_data(job, key, hash))
            return;
        if (is_conflict)
            sync_print(job->sync, path, "conflict: replaced somebody else's version of this image");
        job->sync->uploaded++;
    }
    record_hash(job, address, hash);
    if (job->pair->is_rich)
        json_object_set_new(job->record, "reupload", json_true());
}

void sync_images_upload(struct sync_job *job)
{
    char path[PATH_MAX];
    const char *address;
    json_t *hash;
    json_object_foreach(images_of(job), address, hash)
    {
        json_t *bytes = NULL;
        int error = json_is_string(hash) && find_path(path, job, address)
                        ? sync_folder_read_bytes(&bytes, &job->sync->folder, path)
                        : 0;
        job->pair->has_failed |= error == EAGAIN;
        if (bytes)
            upload(job, address, path, bytes);
        json_decref(bytes);
    }
}

// ------------------------------------------------------------------------------------- downloading

/// Returns the bytes of a document's file, which the caller owns; NULL after reporting why not.
static json_t *fetch(struct sync_job *job, const char *hash)
{
    struct remote *remote = job->remote;
    struct remote_request request = {.path = {"/v1/docs/", job->pair->name, "/files/", hash}};
    char found[SYNC_FOLDER_HASH_SIZE] = "";
    if (!sync_call(job->sync, remote, &request))
        return NULL;
    json_t *bytes = json_stringn_nocheck((const char *)remote->body.data, remote->body.size);
    sync_folder_hash(found, bytes);
    if (remote->status == 200 && strcmp(found, hash) == 0)
        return bytes;
    json_decref(bytes);
    if (remote->status == 404)
        sync_report(job->sync, EXIT_FINE, job->pair->path, "the node lacks one of its images");
    else
        report_refusal(job, job->pair->path);
    return NULL;
}

/// Makes the image at an address the one with a hash, unless that would overwrite somebody's work.
/// @param known Its bytes, or NULL.
static bool download(struct sync_job *job, const char *address, const char *hash, json_t *known)
{
    char path[PATH_MAX];
    char found[SYNC_FOLDER_HASH_SIZE];
    const char *last = sync_string(images_of(job), address);
    json_t *bytes = json_incref(known);
    int error = find_path(path, job, address) ? EAGAIN : EINVAL;
    for (int i = 0; i < 2 && error == EAGAIN; i++) { // another document may have it too
        json_t *old;
        error = sync_folder_read_bytes(&old, &job->sync->folder, path);
        sync_folder_hash(found, old);
        bool differs = !error && (!old || strcmp(found, hash) != 0);
        if (differs && old && (!last || strcmp(found, last) != 0))
            error = EEXIST;
        else if (differs && !bytes && !(bytes = fetch(job, hash)))
            error = ENOENT;
        else if (differs && !(error = sync_folder_write(&job->sync->folder, job->pair->name, path,
                                                        old, bytes)))
            job->sync->downloaded++;
        json_decref(old);
    }
    json_decref(bytes);
    if (!error)
        record_hash(job, address, hash);
    else if (error == EEXIST)
        sync_report(job->sync, EXIT_FINE, path,
                    "skipped: a document has another image of this name");
    else if (error != EINVAL && error != ENOENT)
        sync_report(job->sync, EXIT_REFUSED, path, strerror(error));
    return !error;
}

void sync_images_download(struct sync_job *job)
{
    struct reader reader = {.text = span_of_json(json_object_get(job->record, "text"))};
    char path[PATH_MAX];
    char wanted[SYNC_FOLDER_HASH_SIZE];
    while (next_image(&reader, job)) {
        const char *last = sync_string(images_of(job), reader.address);
        const char *shared = shared_hash(job, reader.address);
        snprintf(wanted, sizeof(wanted), "%s", shared ? shared : is_hash(last) ? last : "");
        if (wanted[0] != '\0' && find_path(path, job, reader.address) &&
            !(last && strcmp(last, wanted) == 0 && json_object_get(job->sync->scan.files, path)))
            download(job, reader.address, wanted, NULL);
    }
}

// ---------------------------------------------------------------------------------- rich documents

/// Returns the key of an object that begins with a prefix and has this value, without the prefix.
static const char *find_key(json_t *object, const char *prefix, const char *text)
{
    const char *key;
    json_t *value;
    json_object_foreach(object, key, value)
    {
        if (strncmp(key, prefix, strlen(prefix)) == 0 && strlen(key) < ADDRESS_BYTES &&
            span_is(span_of_json(value), text))
            return key + strlen(prefix);
    }
    return NULL;
}

static const char *ending_of(struct span bytes)
{
    static const char *const kinds[][2] = {
        {"\x89PNG", "png"}, {"\xff\xd8\xff", "jpg"}, {"GIF8", "gif"}, {"RIFF", "webp"}};
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
        if (span_begins(bytes, span_of_text(kinds[i][0])))
            return kinds[i][1];
    return NULL;
}

/// Changes NAME/files/HASH to the address of that image in the folder, if there can be one.
static bool to_file(char address[ADDRESS_BYTES], struct sync_job *job)
{
    char hash[SYNC_FOLDER_HASH_SIZE];
    const char *slash = strchr(address, '/');
    if (!slash || strncmp(slash, "/files/", 7) != 0 || !is_hash(slash + 7))
        return false;
    memcpy(hash, slash + 7, sizeof(hash));
    const char *known = find_key(images_of(job), "", hash);
    const char *shared = find_key(json_object_get(job->record, "data"), SYNC_IMAGE_KEY, hash);
    if (known || (shared && download(job, shared, hash, NULL))) {
        snprintf(address, ADDRESS_BYTES, "%s", known ? known : shared);
        return true;
    }
    json_t *bytes = fetch(job, hash);
    const char *ending = ending_of(span_of_json(bytes));
    snprintf(address, ADDRESS_BYTES, "images/%.16s.%s", hash, ending ? ending : "");
    bool is_there = ending && download(job, address, hash, bytes);
    json_decref(bytes);
    return is_there;
}

static bool to_document(char address[ADDRESS_BYTES], struct sync_job *job)
{
    const char *hash = sync_string(images_of(job), address);
    if (is_hash(hash))
        snprintf(address, ADDRESS_BYTES, "files/%s", hash);
    return is_hash(hash);
}

static json_t *convert(struct sync_job *job, const json_t *text,
                       bool (*change)(char address[ADDRESS_BYTES], struct sync_job *job))
{
    struct reader reader = {.text = span_of_json(text)};
    struct weft_buffer out;
    size_t copied = 0;
    bool failed = false;
    weft_buffer_init(&out, NULL);
    while (!failed && next_address(&reader)) {
        if (!reader.is_markdown || !change(reader.address, job))
            continue;
        size_t bracket =
            strpbrk(reader.address, " ()") && reader.text.data[reader.start - 1] != '<';
        failed = weft_buffer_append(&out, reader.text.data + copied, reader.start - copied) ||
                 weft_buffer_append(&out, "<", bracket) ||
                 weft_buffer_append(&out, reader.address, strlen(reader.address)) ||
                 weft_buffer_append(&out, ">", bracket);
        copied = reader.end;
    }
    failed =
        failed || weft_buffer_append(&out, reader.text.data + copied, reader.text.size - copied);
    json_t *result = failed ? NULL : json_of_span(span_of_buffer(&out));
    weft_buffer_finish(&out);
    return result;
}

json_t *sync_images_to_document(struct sync_job *job, const json_t *text)
{
    return convert(job, text, to_document);
}

json_t *sync_images_to_file(struct sync_job *job, const json_t *text)
{
    return convert(job, text, to_file);
}
