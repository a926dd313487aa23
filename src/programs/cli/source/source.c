// SPDX-License-Identifier: MIT
#include "programs/cli/source/source.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "node/basics/epoch_hex.h"

bool source_is_url(const char *text)
{
    return strstr(text, "://") != NULL;
}

int source_open(struct source *source, const char *text)
{
    struct stat info;
    memset(source, 0, sizeof(*source));
    source->text = text;
    source->is_url = source_is_url(text);
    if (source->is_url)
        return remote_init(&source->remote, text);
    if (stat(text, &info) != 0)
        return print_error(EXIT_REFUSED, "%s: %s; a node's URL begins with http://", text,
                           strerror(errno));
    const char *extension = strrchr(text, '.');
    if (extension && strcmp(extension, ".gz") == 0 && S_ISREG(info.st_mode))
        return print_error(EXIT_USAGE, "%s is not a directory; unpack it with weft backup restore",
                           text);
    return source_dir_open(source);
}

void source_close(struct source *source)
{
    if (source->is_url)
        remote_finish(&source->remote);
    if (source->store)
        source->doc_store.store->release(source->doc_store.store);
    store_lmdb_close(source->store);
    free(source->map);
}

enum exit_code source_code(enum weft_status status)
{
    switch (status) {
    case WEFT_OK:
        return EXIT_FINE;
    case WEFT_NOT_FOUND:
        return EXIT_DIFFERENT;
    case WEFT_MALFORMED:
    case WEFT_UNSUPPORTED:
        return EXIT_DAMAGED;
    default:
        return EXIT_REFUSED;
    }
}

int source_list(struct source *source, const char *prefix,
                void (*visit)(void *context, const struct source_document *document), void *context)
{
    return source->is_url ? source_url_list(source, prefix, visit, context)
                          : source_dir_list(source, prefix, false, visit, context);
}

int source_files(struct source *source, const char *prefix,
                 void (*visit)(void *context, const struct source_document *file), void *context)
{
    return source->is_url ? source_url_files(source, prefix, visit, context)
                          : source_dir_list(source, prefix, true, visit, context);
}

/// Rejects names that no document can have. They are not valid keys of a store either.
static int check_name(const char *name)
{
    if (record_name_valid(span_of_text(name)))
        return EXIT_FINE;
    return print_error(
        EXIT_USAGE, "a document's name must have 1 to %d bytes of UTF-8 without control characters",
        RECORD_NAME_BYTES_MAX);
}

int source_text(struct source *source, const char *name, struct weft_buffer *text_out)
{
    int code = check_name(name);
    if (code != EXIT_FINE)
        return code;
    return source->is_url ? source_url_text(source, name, text_out)
                          : source_dir_text(source, name, text_out);
}

int source_doc_times(struct source *source, const char *name, struct weft_doc **doc_out,
                     struct times *times)
{
    int code = check_name(name);
    if (code != EXIT_FINE)
        return code;
    if (!source->is_url)
        return source_dir_doc(source, name, doc_out, times);
    code = source_url_doc(source, name, doc_out);
    if (code != EXIT_FINE || !times)
        return code;
    code = source_url_times(source, name, times);
    if (code != EXIT_FINE) {
        weft_doc_destroy(*doc_out);
        *doc_out = NULL;
    }
    return code;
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
    if (code == EXIT_FINE)
        code = source_doc_times(&source, arguments_word(arguments, 1), doc_out, times);
    source_close(&source);
    return code;
}

int source_fetch(struct weft_doc **doc_out, const struct arguments *arguments)
{
    return source_fetch_times(doc_out, NULL, arguments);
}

int source_recoveries(struct source *source, const char *document,
                      void (*visit)(void *context, const struct source_recovery *recovery),
                      void *context)
{
    int code = document ? check_name(document) : EXIT_FINE;
    if (code != EXIT_FINE)
        return code;
    return source->is_url ? source_url_recoveries(source, document, visit, context)
                          : source_dir_recoveries(source, document, visit, context);
}

int source_check_epoch(const char *epoch)
{
    struct weft_epoch parsed;
    if (epoch_from_hex(&parsed, span_of_text(epoch)))
        return EXIT_FINE;
    return print_error(EXIT_USAGE, "\"%.60s\" is not an epoch, which has 48 hex digits", epoch);
}

int source_recovery_text(struct source *source, const char *document, const char *epoch,
                         struct weft_buffer *text_out)
{
    int code = check_name(document);
    code = code != EXIT_FINE ? code : source_check_epoch(epoch);
    if (code != EXIT_FINE)
        return code;
    return source->is_url ? source_url_recovery_text(source, document, epoch, text_out)
                          : source_dir_recovery_text(source, document, epoch, text_out);
}

int source_format(enum doc_format *format_out, const struct arguments *arguments)
{
    const char *name = arguments_value(arguments, "format");
    for (*format_out = DOC_FORMAT_TEXT; name && *format_out < DOC_FORMAT_COUNT; (*format_out)++)
        if (strcmp(name, format_names[*format_out].name) == 0)
            return EXIT_FINE;
    return name ? print_error(EXIT_USAGE, "--format must be text, markdown, html or json")
                : EXIT_FINE;
}

int source_print(const struct weft_doc *doc, enum doc_format format)
{
    struct weft_buffer out;
    weft_buffer_init(&out, NULL);
    int code = print_status_error(format_write(&out, doc, format, SIZE_MAX));
    if (code == EXIT_FINE)
        print_text(&out);
    weft_buffer_finish(&out);
    return code;
}
