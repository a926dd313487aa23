// SPDX-License-Identifier: MIT
#include "programs/cli/source/source.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/spans.h"
#include "node/basics/epoch_hex.h"
#include "programs/cli/temporary.h"

bool source_is_url(const char *text)
{
    return strstr(text, "://") != NULL;
}

bool source_is_running(const char *text)
{
    return source_is_url(text) || store_lmdb_dir_has_writer(text);
}

/// Copies a pipe into a temporary file without a name, because commands do not read in order.
/// @param file_out Owned by the caller, also after an error; NULL: none.
static int spool(FILE **file_out, int pipe, const char *name)
{
    char piece[1 << 16];
    *file_out = temporary_unnamed_open();
    if (!*file_out)
        return print_error(EXIT_REFUSED, "cannot create a temporary file: %s; set TMPDIR",
                           strerror(errno));
    int fd = fileno(*file_out);
    ssize_t size;
    errno = ENOSPC; // the reason for a short write
    while ((size = read(pipe, piece, sizeof(piece))) > 0 && write(fd, piece, (size_t)size) == size)
        continue;
    if (size == 0 && lseek(fd, 0, SEEK_SET) == 0)
        return EXIT_OK;
    return print_error(EXIT_REFUSED, "cannot copy %s to TMPDIR: %s", name, strerror(errno));
}

static int open_file(struct source *source, int fd)
{
    uint8_t magic[2] = {0};
    bool is_gzip = pread(fd, magic, sizeof(magic), 0) == 2 && magic[0] == 0x1f && magic[1] == 0x8b;
    if (store_lmdb_is_data_file(fd))
        return print_error(
            EXIT_USAGE,
            "%s is a node's data file; name the directory that contains data.mdb instead",
            source->text);
    source->is_file = true;
    return is_gzip ? source_backup_open(source, fd) : source_archive_open(source, fd);
}

int source_open(struct source *source, const char *text)
{
    struct stat info;
    bool is_stdin = strcmp(text, "-") == 0;
    *source = (struct source){.text = is_stdin ? "standard input" : text};
    weft_buffer_init(&source->records, NULL);
    if (source_is_url(text)) {
        source->kind = &source_url;
        return remote_init(&source->remote, text);
    }
    if (is_stdin ? fstat(STDIN_FILENO, &info) : stat(text, &info))
        return print_error(EXIT_REFUSED, "%s: %s; " REMOTE_URL_HELP, text, strerror(errno));
    if (S_ISDIR(info.st_mode))
        return source_dir_open(source);
    if (S_ISCHR(info.st_mode)) // such as a terminal
        return print_error(EXIT_USAGE, "%s is neither an archive nor a backup", source->text);
    int fd = is_stdin ? dup(STDIN_FILENO) : open(text, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return print_error(EXIT_REFUSED, "%s: %s", text, strerror(errno));
    FILE *copy = NULL;
    int code = S_ISREG(info.st_mode) ? EXIT_OK : spool(&copy, fd, source->text);
    if (code == EXIT_OK)
        code = open_file(source, copy ? fileno(copy) : fd);
    if (copy)
        fclose(copy);
    close(fd);
    return code;
}

int source_open_stopped(struct source *source, const char *text)
{
    int code = source_open(source, text);
    if (code == EXIT_OK && source->kind == &source_archive)
        return print_error(EXIT_USAGE, "%s is an archive, which has only documents", source->text);
    if (code == EXIT_OK && !source->is_file)
        print_notice("no node is running in %s, so this may be out of date", text);
    return code;
}

void source_close(struct source *source)
{
    if (source->kind == &source_url)
        remote_finish(&source->remote);
    if (source->store)
        source_dir_release(source);
    if (source->mapped.data)
        munmap((void *)(uintptr_t)source->mapped.data, source->mapped.size);
    store_lmdb_close(source->store);
    json_decref(source->journal);
    weft_buffer_finish(&source->records);
    free(source->map);
}

enum exit_code source_code(enum weft_status status)
{
    switch (status) {
    case WEFT_OK:
        return EXIT_OK;
    case WEFT_NOT_FOUND:
        return EXIT_DIFFERENT;
    case WEFT_MALFORMED:
        return EXIT_DAMAGED;
    default:
        return EXIT_REFUSED;
    }
}

enum exit_code source_open_code(enum weft_status status)
{
    return status == WEFT_MALFORMED ? EXIT_DAMAGED : EXIT_REFUSED;
}

enum weft_status source_decode(struct weft_doc **doc_out, struct span name,
                               const struct weft_epoch *epoch, struct span delta)
{
    struct weft_doc_options options = {.name = name.data, .name_size = name.size, .epoch = *epoch};
    struct weft_doc *doc = NULL;
    struct weft_apply_result result;
    enum weft_status status = weft_doc_create(&doc, &options);
    if (status == WEFT_OK)
        status = weft_doc_apply(&result, doc, WEFT_APPLY_STRICT, delta.data, delta.size);
    if (status == WEFT_OK &&
        (result.atoms_applied == 0 || result.runs_missing || result.runs_invalid))
        status = WEFT_MALFORMED;
    if (status)
        weft_doc_destroy(doc);
    else
        *doc_out = doc;
    return status;
}

enum weft_status source_describe(struct source_document *row, struct weft_doc *doc)
{
    struct weft_epoch epoch = weft_doc_epoch(doc);
    struct weft_digest digest;
    struct summary_heading heading;
    if (weft_doc_digest(&digest, doc))
        return WEFT_NO_MEMORY;
    epoch_hex(row->epoch, &epoch);
    hex_format(row->digest, digest.bytes, sizeof(digest.bytes));
    row->length = weft_doc_length(doc, WEFT_SCALARS);
    row->atoms = weft_doc_stats(doc).atoms;
    summary_read_heading(&heading, doc);
    memcpy(row->title, heading.title, heading.title_size);
    row->trashed = heading.trashed;
    return WEFT_OK;
}

int source_list(struct source *source, const char *prefix, source_visitor *visit, void *context)
{
    return source->kind->list(source, prefix, false, visit, context);
}

int source_files(struct source *source, const char *prefix, source_visitor *visit, void *context)
{
    return source->kind->list(source, prefix, true, visit, context);
}

int source_check_name(const char *name)
{
    if (record_name_valid(span_of_text(name)))
        return EXIT_OK;
    return print_error(
        EXIT_USAGE, "a document's name must have 1 to %d bytes of UTF-8 without control characters",
        RECORD_NAME_BYTES_MAX);
}

static void add_hash(void *context, const struct source_document *file)
{
    json_array_append_new(context, json_string(strchr(file->name, RECORD_FILE_SEPARATOR[0]) + 1));
}

int source_file_hashes(struct source *source, const char *name, json_t *hashes)
{
    char prefix[RECORD_KEY_BYTES_MAX];
    snprintf(prefix, sizeof(prefix), "%s" RECORD_FILE_SEPARATOR, name);
    return source->kind == &source_url ? source_url_file_hashes(source, name, hashes)
                                       : source_files(source, prefix, add_hash, hashes);
}

int source_file(struct source *source, const char *name, const char *hash,
                struct weft_buffer *bytes_out)
{
    return source->kind->file(source, name, hash, bytes_out);
}

int source_digest(struct source *source, const char *name, char digest_out[HEX_DIGEST_BYTES])
{
    digest_out[0] = '\0';
    int code = source_check_name(name);
    return code != EXIT_OK ? code : source->kind->digest(source, name, digest_out);
}

int source_text(struct source *source, const char *name, struct weft_buffer *text_out)
{
    struct weft_doc *doc = NULL;
    int code = source_check_name(name);
    if (code != EXIT_OK)
        return code;
    if (source->kind->text)
        return source->kind->text(source, name, text_out);
    code = source->kind->doc(source, name, &doc, NULL);
    if (code == EXIT_OK)
        code = print_status_error(format_write(text_out, doc, DOC_FORMAT_TEXT, SIZE_MAX));
    weft_doc_destroy(doc);
    return code;
}

int source_doc_times(struct source *source, const char *name, struct weft_doc **doc_out,
                     struct times *times)
{
    int code = source_check_name(name);
    return code != EXIT_OK ? code : source->kind->doc(source, name, doc_out, times);
}

int source_doc(struct source *source, const char *name, struct weft_doc **doc_out)
{
    return source_doc_times(source, name, doc_out, NULL);
}

int source_fetch_times(struct weft_doc **doc_out, struct times *times,
                       const struct arguments *arguments)
{
    struct source source;
    int code = source_open(&source, arguments_word(arguments, 0));
    if (code == EXIT_OK)
        code = source_doc_times(&source, arguments_word(arguments, 1), doc_out, times);
    source_close(&source);
    return code;
}

int source_fetch(struct weft_doc **doc_out, const struct arguments *arguments)
{
    return source_fetch_times(doc_out, NULL, arguments);
}

int source_recoveries(struct source *source, const char *document, source_recovery_visitor *visit,
                      void *context)
{
    int code = document ? source_check_name(document) : EXIT_OK;
    if (code != EXIT_OK || !source->kind->recoveries)
        return code;
    return source->kind->recoveries(source, document, visit, context);
}

struct epoch_search {
    const char *digits;
    char *found;
    size_t count;
};

static void match_epoch(void *context, const struct source_recovery *recovery)
{
    struct epoch_search *search = context;
    if (strncmp(recovery->epoch, search->digits, strlen(search->digits)) == 0 && !search->count++)
        memcpy(search->found, recovery->epoch, HEX_EPOCH_BYTES);
}

static int find_epoch(char epoch_out[HEX_EPOCH_BYTES], struct source *source, const char *document,
                      const char *digits)
{
    struct epoch_search search = {.digits = digits, .found = epoch_out};
    size_t size = strlen(digits);
    if (size == 0 || size >= HEX_EPOCH_BYTES || strspn(digits, "0123456789abcdef") != size)
        return print_error(EXIT_USAGE, "\"%.60s\" is not an epoch, which has 48 hex digits",
                           digits);
    if (size == HEX_EPOCH_BYTES - 1) { // whoever names it in full needs no right to list copies
        memcpy(epoch_out, digits, HEX_EPOCH_BYTES);
        return EXIT_OK;
    }
    int code = source_recoveries(source, document, match_epoch, &search);
    if (code != EXIT_OK || search.count == 1)
        return code;
    return print_error(search.count == 0 ? EXIT_DIFFERENT : EXIT_USAGE,
                       "%s: \"%s\" has %zu recovery copies whose epoch begins with %s; see weft "
                       "recovery ls",
                       source->text, document, search.count, digits);
}

int source_fetch_epoch(char epoch_out[HEX_EPOCH_BYTES], const struct arguments *arguments)
{
    struct source source;
    int code = source_open(&source, arguments_word(arguments, 0));
    if (code == EXIT_OK)
        code = find_epoch(epoch_out, &source, arguments_word(arguments, 1),
                          arguments_word(arguments, 2));
    source_close(&source);
    return code;
}

int source_recovery_text(struct source *source, const char *document, const char *epoch,
                         struct weft_buffer *text_out)
{
    char whole[HEX_EPOCH_BYTES];
    if (!source->kind->recovery_text)
        return print_error(EXIT_DIFFERENT, "%s: an archive has no recovery copies", source->text);
    int code = source_check_name(document);
    code = code != EXIT_OK ? code : find_epoch(whole, source, document, epoch);
    return code != EXIT_OK ? code : source->kind->recovery_text(source, document, whole, text_out);
}

int source_format(enum doc_format *format_out, const struct arguments *arguments)
{
    const char *name = arguments_value(arguments, "format");
    for (*format_out = DOC_FORMAT_TEXT; name && *format_out < DOC_FORMAT_COUNT; (*format_out)++)
        if (strcmp(name, format_names[*format_out].name) == 0)
            return EXIT_OK;
    return name ? print_error(EXIT_USAGE, "--format must be text, markdown, html or json")
                : EXIT_OK;
}

int source_print(const struct weft_doc *doc, enum doc_format format)
{
    struct weft_buffer out;
    weft_buffer_init(&out, NULL);
    int code = print_status_error(format_write(&out, doc, format, SIZE_MAX));
    if (code == EXIT_OK)
        print_text(&out);
    weft_buffer_finish(&out);
    return code;
}
