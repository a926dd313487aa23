// SPDX-License-Identifier: MIT
// weft put: writes a file into a document.
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/json_scan.h"
#include "base/spans.h"
#include "base/utf8.h"
#include "programs/cli/arguments.h"
#include "programs/cli/encoding.h"
#include "programs/cli/source/remote_http.h"
#include "programs/cli/source/source.h"

#define UPLOAD_BYTES_MAX (1ULL << 30) // of a text to upload; a node's own limit is lower

static int read_file(struct weft_buffer *text, const char *path)
{
    bool standard = !path || strcmp(path, "-") == 0;
    FILE *file = standard ? stdin : fopen(path, "rb");
    char piece[1 << 16];
    size_t size;
    if (!file)
        return print_error(EXIT_USAGE, "%s: %s", path, strerror(errno));
    int code = EXIT_OK;
    while (code == EXIT_OK && (size = fread(piece, 1, sizeof(piece), file)) > 0)
        if (text->size + size > UPLOAD_BYTES_MAX ||
            weft_buffer_append(text, piece, size) != WEFT_OK)
            code = print_error(EXIT_REFUSED, "%s: too large", standard ? "stdin" : path);
    if (code == EXIT_OK && ferror(file))
        code = print_error(EXIT_REFUSED, "%s: %s", standard ? "stdin" : path, strerror(errno));
    if (!standard)
        fclose(file);
    return code;
}

/// Converts UTF-16 to UTF-8, and refuses any other encoding.
static int decode(struct weft_buffer *text, const char *path)
{
    struct span file = span_of_buffer(text);
    bool is_text = utf8_is_valid(file) && !encoding_is_unmarked(file);
    if (encoding_of(file) != ENCODING_UTF8) {
        struct weft_buffer decoded;
        weft_buffer_init(&decoded, nullptr);
        is_text = encoding_decode(&decoded, file);
        weft_buffer_finish(text);
        *text = decoded;
    }
    return is_text ? EXIT_OK
                   : print_error(EXIT_REFUSED, "%.200s is not UTF-8 text; " ENCODING_HELP,
                                 path && strcmp(path, "-") != 0 ? path : "the input");
}

/// Returns how many bytes two texts have in common at their start and their end.
static size_t count_common(struct span a, struct span b)
{
    size_t shorter = a.size < b.size ? a.size : b.size;
    size_t head = 0;
    size_t tail = 0;
    while (head < shorter && a.data[head] == b.data[head])
        head++;
    while (head + tail < shorter && a.data[a.size - 1 - tail] == b.data[b.size - 1 - tail])
        tail++;
    return head + tail;
}

/// Chooses the format of a file for which none was given. A rich document may have been saved in
/// any format, so this takes the one that the file resembles most, unless its name says Markdown.
static int guess_format(enum doc_format *format_out, struct remote *remote, const char *name,
                        const char *path, struct span file)
{
    const char *ending = path ? strrchr(path, '.') : NULL;
    size_t most = 0;
    if (ending && (strcasecmp(ending, ".md") == 0 || strcasecmp(ending, ".markdown") == 0)) {
        *format_out = DOC_FORMAT_MARKDOWN; // for a plain document, that is its text
        return EXIT_OK;
    }
    for (enum doc_format format = DOC_FORMAT_TEXT; format < DOC_FORMAT_COUNT; format++) {
        struct remote_request request = {.path = {"/v1/docs/", name},
                                         .accept = format_names[format].media_type};
        int code = remote_call(remote, &request);
        struct span saved = span_of_buffer(&remote->body);
        // The text of a rich document begins with a line break, and no other format of it does.
        bool begins_with_break = span_begins(saved, span_of_text("\n"));
        if (code == EXIT_OK && remote_node_status(remote) == 0)
            return remote_refusal(remote, &request);
        if (code != EXIT_OK || remote->status != 200 ||
            begins_with_break != (format == DOC_FORMAT_TEXT))
            return code;
        // Tools such as jq lay JSON out anew, so it may resemble nothing.
        bool is_json = format == DOC_FORMAT_RICH_JSON && span_begins(file, span_of_text("{")) &&
                       json_scan_is_valid(file, JSON_SCAN_DEPTH_MAX);
        size_t common = is_json ? SIZE_MAX : count_common(file, saved);
        if (format == DOC_FORMAT_TEXT ||
            (common > most && !span_begins(file, span_of_text("\n")))) {
            most = common;
            *format_out = format;
        }
    }
    return EXIT_OK;
}

static bool is_blank(struct span text)
{
    if (span_begins(text, span_of_text("\xef\xbb\xbf"))) // a byte order mark
        text = (struct span){text.data + 3, text.size - 3};
    return json_scan_trim(text).size == 0;
}

/// Refuses to empty a document. Input is mostly empty by accident: under cron, or because the
/// command before it in a pipe has failed.
static int check_emptying(struct remote *remote, const char *name)
{
    struct remote_request request = {.path = {"/v1/docs/", name}, .accept = "text/plain"};
    int code = remote_call(remote, &request);
    if (code != EXIT_OK || remote_node_status(remote) == 404)
        return code;
    if (remote_node_status(remote) != 200)
        return remote_refusal(remote, &request);
    if (is_blank(span_of_buffer(&remote->body)))
        return EXIT_OK;
    return print_error(
        EXIT_USAGE,
        "the input is empty, so \"%.200s\" was not changed; to empty it, add --allow-empty", name);
}

static int put(const struct arguments *arguments, struct remote *remote,
               const struct weft_buffer *text, uint64_t replicas)
{
    const char *name = arguments_word(arguments, 1);
    const char *match = arguments_value(arguments, "if-match");
    char match_field[120];
    char type_field[80];
    enum doc_format format;
    int code = source_format(&format, arguments);
    bool converts = format != DOC_FORMAT_TEXT;
    if (!arguments_has(arguments, "format"))
        code =
            guess_format(&format, remote, name, arguments_word(arguments, 2), span_of_buffer(text));
    if (code != EXIT_OK)
        return code;
    snprintf(type_field, sizeof(type_field), "Content-Type: %s", format_names[format].content_type);
    struct remote_request request = {.method = "PUT",
                                     .path = {"/v1/docs/", name, converts ? "?rich=1" : NULL},
                                     .author = arguments_value(arguments, "author"),
                                     .replicas = replicas,
                                     .hides_suggestions = true,
                                     .fields = {type_field},
                                     .body = span_of_buffer(text)};
    snprintf(match_field, sizeof(match_field), "If-Match: \"%.80s\"", match ? match : "");
    if (match)
        request.fields[1] = match_field;
    else if (arguments_has(arguments, "create"))
        request.fields[1] = "If-None-Match: *";
    code = remote_expect(remote, &request);
    if (code == EXIT_OK)
        code = remote_print_state(remote, name, replicas);
    return code;
}

static int run_put(const struct arguments *arguments)
{
    struct remote remote;
    struct weft_buffer text;
    uint64_t replicas = 1;
    int code = arguments_number(&replicas, arguments, "replicas", CONFIG_COUNT, 1, 64);
    if (code != EXIT_OK)
        return code;
    if (arguments_has(arguments, "create") && arguments_has(arguments, "if-match"))
        return print_error(EXIT_USAGE, "--create and --if-match cannot be used together");
    if (arguments_word(arguments, 1)[0] == '\0')
        return print_error(EXIT_USAGE, "a document's name cannot be empty");
    weft_buffer_init(&text, NULL);
    code = remote_init(&remote, arguments_word(arguments, 0));
    if (code == EXIT_OK)
        code = read_file(&text, arguments_word(arguments, 2));
    if (code == EXIT_OK)
        code = decode(&text, arguments_word(arguments, 2));
    if (code == EXIT_OK && is_blank(span_of_buffer(&text)) &&
        !arguments_has(arguments, "allow-empty") && !arguments_has(arguments, "create"))
        code = check_emptying(&remote, arguments_word(arguments, 1));
    if (code == EXIT_OK)
        code = put(arguments, &remote, &text, replicas);
    remote_finish(&remote);
    weft_buffer_finish(&text);
    return code;
}

static const struct command_option put_options[] = {
    {"format", 'f', "FORMAT", "text, markdown or json; the last two make it a rich document"},
    {"create", '\0', NULL, "only if the document does not exist; safe to repeat"},
    {"if-match", '\0', "DIGEST", "only if the document still has this digest"},
    {"allow-empty", '\0', NULL, "let empty input delete all of the document's text"},
    {"author", 'a', "NAME", "who makes the edit, as shown by weft blame and weft log"},
    {"replicas", 'r', "N", "wait until N disks have it; exit code 1 if that takes over 10 s"},
    {.name = NULL},
};

const struct command put_command = {
    .name = "put",
    .arguments = "URL|DIR DOC [FILE|-]",
    .summary = "Write a file into a document. Only what differs is edited.",
    .options = put_options,
    .examples = {"weft put http://127.0.0.1:9338 notes notes.txt",
                 "echo hello | weft put http://127.0.0.1:9338 hello --create"},
    .positional_min = 2,
    .positional_max = 3,
    .run = run_put,
};
