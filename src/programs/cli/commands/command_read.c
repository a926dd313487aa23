// SPDX-License-Identifier: MIT
// weft ls, search, put and rm; weft recovery ls, cat and restore.
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/moment.h"
#include "base/spans.h"
#include "io/search/words.h"
#include "programs/cli/output.h"
#include "programs/cli/source/shards.h"
#include "programs/cli/source/source.h"

#define UPLOAD_BYTES_MAX (1ULL << 30) // of a text to upload; a node's own limit is lower

// ---------------------------------------------------------------------------------------------- ls

static void list_row(void *context, const struct source_document *document)
{
    json_t *row;
    if (document->damaged)
        row = json_pack("{s:s, s:b}", "document", document->name, "damaged", 1);
    else
        row = json_pack("{s:s, s:I, s:s, s:s}", "document", document->name, "length",
                        (json_int_t)document->length, "digest", document->digest, "epoch",
                        document->epoch);
    if (document->damaged)
        print_damage("document \"%s\" is damaged", document->name);
    if (document->title[0] != '\0')
        json_object_set_new(row, "title", json_string(document->title));
    if (document->trashed)
        json_object_set_new(row, "trashed", json_true());
    output_row(context, row);
}

static int run_ls(const struct arguments *arguments)
{
    static const char *const columns[] = {"document", "length", "digest", "title", NULL};
    const char *prefix = arguments_value(arguments, "prefix");
    struct source source;
    struct output output;
    int code = source_open(&source, arguments_word(arguments, 0));
    if (code == EXIT_FINE) {
        output_begin(&output, arguments, columns);
        code = source_list(&source, prefix ? prefix : "", list_row, &output);
        code = output_end(&output, code);
    }
    source_close(&source);
    return code;
}

static const struct command_option ls_options[] = {
    {"prefix", 'p', "TEXT", "only documents whose names start with this"},
    {.name = NULL},
};

const struct command ls_command = {
    .name = "ls",
    .arguments = "URL|DIR|FILE",
    .summary = "List documents with their length in characters, digest and title.",
    .options = ls_options,
    .examples = {"weft ls http://127.0.0.1:9338", "weft ls ./data -o ndjson"},
    .positional_min = 1,
    .positional_max = 1,
    .formatted = true,
    .run = run_ls,
};

// ------------------------------------------------------------------------------------------ search

static int search_row(void *context, json_t *row)
{
    output_row(context,
               json_pack("{s:O, s:O*, s:O*, s:O*}", "document", json_object_get(row, "name"),
                         "title", json_object_get(row, "title"), "trashed",
                         json_object_get(row, "trashed"), "excerpt",
                         json_object_get(row, "excerpt")));
    return EXIT_FINE;
}

static void add_name(void *context, const struct source_document *document)
{
    if (!slot_is_shared(span_of_text(document->name)))
        json_array_append_new(context, json_pack("[ss]", document->name, document->title));
}

/// Prints a row for a document that has all the words.
/// @return An SQLite result code.
static int match_text(struct output *output, struct words *words, const struct weft_buffer *wanted,
                      const json_t *document, struct span text)
{
    const char *title = json_string_value(json_array_get(document, 1));
    struct weft_buffer lists[3]; // not in the title; in neither; an excerpt
    for (size_t i = 0; i < 3; i++)
        weft_buffer_init(&lists[i], NULL);
    int result = words_missing(&lists[0], words, span_of_text(title), wanted);
    result = result ? result : words_missing(&lists[1], words, text, &lists[0]);
    if (result == SQLITE_OK && lists[1].size == 0) {
        result = words_excerpt(&lists[2], words, text, wanted);
        output_row(output,
                   json_pack("{s:O, s:s, s:o}", "document", json_array_get(document, 0), "title",
                             title, "excerpt", output_text(span_of_buffer(&lists[2]))));
    }
    for (size_t i = 0; i < 3; i++)
        weft_buffer_finish(&lists[i]);
    return result;
}

/// Searches without a node and its index, by reading every text.
static int search_texts(struct output *output, const char *place, const char *query)
{
    struct source source;
    struct words words = {0};
    struct weft_buffer wanted;
    struct weft_buffer text;
    sqlite3 *db = NULL;
    json_t *documents = json_array();
    weft_buffer_init(&wanted, NULL);
    weft_buffer_init(&text, NULL);
    int code = source_open(&source, place);
    code = code ? code : source_list(&source, "", add_name, documents);
    int result = sqlite3_open(":memory:", &db);
    result = result ? result : words_open(&words, db);
    result = result ? result : words_split(&wanted, &words, span_of_text(query));
    for (size_t i = 0; !result && wanted.size > 0 && i < json_array_size(documents); i++) {
        const json_t *document = json_array_get(documents, i);
        text.size = 0;
        int text_code = source_text(&source, json_string_value(json_array_get(document, 0)), &text);
        code = text_code ? text_code : code;
        result = match_text(output, &words, &wanted, document, span_of_buffer(&text));
    }
    words_close(&words);
    sqlite3_close(db);
    json_decref(documents);
    weft_buffer_finish(&wanted);
    weft_buffer_finish(&text);
    source_close(&source);
    return result ? print_error(EXIT_REFUSED, "cannot search: %s", sqlite3_errstr(result)) : code;
}

static int run_search(const struct arguments *arguments)
{
    static const char *const columns[] = {"document", "title", "excerpt", NULL};
    char words[LIST_SEARCH_BYTES_MAX + 2] = "";
    struct remote remote;
    struct output output;
    struct shards_list list = {.path = "/v1/docs?search=",
                               .value = words,
                               .subject = "search",
                               .rows = "documents",
                               .name = "name",
                               .order = SHARDS_BY_RANK,
                               .visit = search_row,
                               .context = &output};
    const char *gap = list.gap;
    size_t size = 0;
    for (int i = 1; arguments_word(arguments, i) && size <= LIST_SEARCH_BYTES_MAX; i++)
        size += (size_t)snprintf(words + size, sizeof(words) - size, "%s%s", i > 1 ? " " : "",
                                 arguments_word(arguments, i));
    if (size == 0 || size > LIST_SEARCH_BYTES_MAX)
        return print_error(EXIT_USAGE, "the words must have 1 to %u bytes", LIST_SEARCH_BYTES_MAX);
    if (!source_is_running(arguments_word(arguments, 0))) {
        output_begin(&output, arguments, columns);
        return output_end(&output, search_texts(&output, arguments_word(arguments, 0), words));
    }
    int code = remote_init(&remote, arguments_word(arguments, 0));
    if (code == EXIT_FINE) {
        output_begin(&output, arguments, columns);
        code = output_end(&output, shards_list(&list, &remote));
    }
    remote_finish(&remote);
    if (code != EXIT_FINE || gap[0] == '\0')
        return code;
    return print_error(EXIT_DIFFERENT, "there may be more, because %s",
                       strcmp(gap, "off") == 0      ? "this node runs with --search off"
                       : strcmp(gap, "failed") == 0 ? "the search index failed; see the node's log"
                                                    : "the node is still indexing; try again soon");
}

const struct command search_command = {
    .name = "search",
    .arguments = "URL|DIR|FILE WORD...",
    .summary = "Find the documents that have all these words in their title or text.",
    .details =
        "Case and accents do not matter, and the beginning of a word is enough. The exit code "
        "is 1 if the node could not search all texts. Without a running node, this reads every "
        "text, and "
        "neither ranks the results nor looks for phrases.",
    .examples = {"weft search http://127.0.0.1:9338 caterer muller",
                 "weft search ./data budget -o ndjson"},
    .positional_min = 2,
    .positional_max = 64,
    .formatted = true,
    .run = run_search,
};

// --------------------------------------------------------------------------------------------- put

static int read_file(struct weft_buffer *text, const char *path)
{
    bool standard = !path || strcmp(path, "-") == 0;
    FILE *file = standard ? stdin : fopen(path, "rb");
    char piece[1 << 16];
    size_t size;
    if (!file)
        return print_error(EXIT_USAGE, "%s: %s", path, strerror(errno));
    int code = EXIT_FINE;
    while (code == EXIT_FINE && (size = fread(piece, 1, sizeof(piece), file)) > 0)
        if (text->size + size > UPLOAD_BYTES_MAX ||
            weft_buffer_append(text, piece, size) != WEFT_OK)
            code = print_error(EXIT_REFUSED, "%s: too large", standard ? "stdin" : path);
    if (code == EXIT_FINE && ferror(file))
        code = print_error(EXIT_REFUSED, "%s: %s", standard ? "stdin" : path, strerror(errno));
    if (!standard)
        fclose(file);
    return code;
}

/// Returns on how many disks the node reports the edit to be.
static uint64_t disks_of(const struct remote *remote)
{
    uint64_t disks = 1;
    sscanf(remote->durability, "replicated:%" SCNu64, &disks);
    return disks;
}

/// Prints the node's answer.
/// @return EXIT_DIFFERENT when the text is on fewer disks than requested.
static int remark_state(const struct remote *remote, const char *name, uint64_t replicas)
{
    char where[80] = "on disk";
    uint64_t disks = disks_of(remote);
    json_t *state = json_loadb((const char *)remote->body.data, remote->body.size, 0, NULL);
    const char *digest = json_string_value(json_object_get(state, "digest"));
    if (disks < replicas)
        snprintf(where, sizeof(where), "on %" PRIu64 " of %" PRIu64 " disks so far", disks,
                 replicas);
    else if (replicas > 1)
        snprintf(where, sizeof(where), "on %" PRIu64 " disks", disks);
    remark("%s: %" JSON_INTEGER_FORMAT " characters, digest %s, %s", name,
           json_integer_value(json_object_get(state, "length")), digest ? digest : "-", where);
    json_decref(state);
    return disks < replicas ? EXIT_DIFFERENT : EXIT_FINE;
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
        return EXIT_FINE;
    }
    for (enum doc_format format = DOC_FORMAT_TEXT; format < DOC_FORMAT_COUNT; format++) {
        struct remote_request request = {.path = {"/v1/docs/", name},
                                         .accept = format_names[format].media_type};
        int code = remote_call(remote, &request);
        struct span saved = span_of_buffer(&remote->body);
        // The text of a rich document begins with a line break, and no other format of it does.
        bool begins_with_break = span_begins(saved, span_of_text("\n"));
        if (code != EXIT_FINE || remote->status != 200 ||
            begins_with_break != (format == DOC_FORMAT_TEXT))
            return code;
        size_t common = count_common(file, saved);
        if (format == DOC_FORMAT_TEXT ||
            (common > most && !span_begins(file, span_of_text("\n")))) {
            most = common;
            *format_out = format;
        }
    }
    return EXIT_FINE;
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
    if (code != EXIT_FINE)
        return code;
    snprintf(type_field, sizeof(type_field), "Content-Type: %s", format_names[format].content_type);
    struct remote_request request = {.method = "PUT",
                                     .path = {"/v1/docs/", name, converts ? "?rich=1" : NULL},
                                     .author = arguments_value(arguments, "author"),
                                     .replicas = replicas,
                                     .fields = {type_field},
                                     .body = span_of_buffer(text)};
    snprintf(match_field, sizeof(match_field), "If-Match: \"%.80s\"", match ? match : "");
    if (match)
        request.fields[1] = match_field;
    else if (arguments_has(arguments, "create"))
        request.fields[1] = "If-None-Match: *";
    code = remote_expect(remote, &request);
    if (code == EXIT_FINE)
        code = remark_state(remote, name, replicas);
    return code;
}

static int run_put(const struct arguments *arguments)
{
    struct remote remote;
    struct weft_buffer text;
    uint64_t replicas = 1;
    int code = arguments_number(&replicas, arguments, "replicas", CONFIG_COUNT, 1, 64);
    if (code != EXIT_FINE)
        return code;
    if (arguments_has(arguments, "create") && arguments_has(arguments, "if-match"))
        return print_error(EXIT_USAGE, "--create and --if-match cannot be used together");
    if (arguments_word(arguments, 1)[0] == '\0')
        return print_error(EXIT_USAGE, "a document's name cannot be empty");
    weft_buffer_init(&text, NULL);
    code = remote_init(&remote, arguments_word(arguments, 0));
    if (code == EXIT_FINE)
        code = read_file(&text, arguments_word(arguments, 2));
    if (code == EXIT_FINE)
        code = put(arguments, &remote, &text, replicas);
    remote_finish(&remote);
    weft_buffer_finish(&text);
    return code;
}

static const struct command_option put_options[] = {
    {"format", 'f', "FORMAT", "text, markdown or json; the last two make it a rich document"},
    {"create", '\0', NULL, "only if the document does not exist; safe to repeat"},
    {"if-match", '\0', "DIGEST", "only if the document still has this digest"},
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

// ---------------------------------------------------------------------------------------------- rm

static int run_rm(const struct arguments *arguments)
{
    const char *name = arguments_word(arguments, 1);
    struct remote_request request = {.method = "DELETE", .path = {"/v1/docs/", name}};
    if (name[0] == '\0')
        return print_error(EXIT_USAGE, "a document's name cannot be empty");
    int code = remote_once(arguments_word(arguments, 0), &request, NULL);
    if (code == EXIT_FINE)
        remark("%s: deleted; weft recovery ls lists the copy that was kept", name);
    return code;
}

const struct command rm_command = {
    .name = "rm",
    .arguments = "URL|DIR DOC",
    .summary = "Delete a document and its history on all nodes.",
    .details = "A recovery copy is kept: weft recovery restore brings the document back, weft "
               "recovery rm removes the copy for good.",
    .examples = {"weft rm http://127.0.0.1:9338 notes",
                 "weft ls http://127.0.0.1:9338 -p bench- | cut -f1 | xargs -n1 weft rm "
                 "http://127.0.0.1:9338"},
    .positional_min = 2,
    .positional_max = 2,
    .run = run_rm,
};

// ---------------------------------------------------------------------------------------- recovery

static void recovery_row(void *context, const struct source_recovery *recovery)
{
    char time[TIME_BYTES];
    time_format(time, recovery->wall_ms);
    output_row(context, json_pack("{s:s, s:s, s:s, s:I, s:I, s:I}", "document", recovery->document,
                                  "time", time, "epoch", recovery->epoch, "parts",
                                  (json_int_t)recovery->parts, "bytes", (json_int_t)recovery->bytes,
                                  "wall_ms", (json_int_t)recovery->wall_ms));
}

static int run_recovery_ls(const struct arguments *arguments)
{
    static const char *const columns[] = {"document", "time", "epoch", "parts", "bytes", NULL};
    struct source source;
    struct output output;
    int code = source_open(&source, arguments_word(arguments, 0));
    if (code == EXIT_FINE) {
        output_begin(&output, arguments, columns);
        code = source_recoveries(&source, arguments_word(arguments, 1), recovery_row, &output);
        code = output_end(&output, code);
    }
    source_close(&source);
    return code;
}

const struct command recovery_ls_command = {
    .name = "recovery ls",
    .arguments = "URL|DIR|FILE [DOC]",
    .summary =
        "List recovery copies: edits that were kept when their document was deleted or replaced.",
    .examples = {"weft recovery ls http://127.0.0.1:9338", "weft recovery ls ./data notes"},
    .positional_min = 1,
    .positional_max = 2,
    .formatted = true,
    .run = run_recovery_ls,
};

#define EPOCHS_MAX 256

/// The epochs that have recovery copies, or the first of them.
struct epochs {
    char epochs[EPOCHS_MAX][HEX_EPOCH_BYTES];
    size_t count;
};

static void add_epoch(void *context, const struct source_recovery *recovery)
{
    struct epochs *epochs = context;
    if (epochs->count < EPOCHS_MAX)
        memcpy(epochs->epochs[epochs->count++], recovery->epoch, HEX_EPOCH_BYTES);
}

static int cat_recovery(struct source *source, const char *name, const char *epoch)
{
    struct weft_buffer text;
    weft_buffer_init(&text, NULL);
    int code = source_recovery_text(source, name, epoch, &text);
    if (code == EXIT_FINE)
        print_text(&text);
    weft_buffer_finish(&text);
    return code;
}

static int run_recovery_cat(const struct arguments *arguments)
{
    const char *name = arguments_word(arguments, 1);
    const char *epoch = arguments_word(arguments, 2);
    struct epochs epochs = {.count = 0};
    struct source source;
    int code = source_open(&source, arguments_word(arguments, 0));
    if (code == EXIT_FINE && epoch) {
        code = cat_recovery(&source, name, epoch);
    } else if (code == EXIT_FINE) {
        code = source_recoveries(&source, name, add_epoch, &epochs);
        if (code == EXIT_FINE && epochs.count == 0)
            code =
                print_error(EXIT_DIFFERENT, "%s: \"%s\" has no recovery copy", source.text, name);
        if (epochs.count > 1)
            remark("these are %zu copies, one after the other; weft recovery ls lists them, add an "
                   "EPOCH to choose one",
                   epochs.count);
        for (size_t i = 0; code == EXIT_FINE && i < epochs.count; i++)
            code = cat_recovery(&source, name, epochs.epochs[i]);
    }
    source_close(&source);
    return code;
}

const struct command recovery_cat_command = {
    .name = "recovery cat",
    .arguments = "URL|DIR|FILE DOC [EPOCH]",
    .summary = "Print the text of one recovery copy, or of all copies of a document.",
    .details = EPOCH_HELP,
    .examples = {"weft recovery cat http://127.0.0.1:9338 notes",
                 "weft recovery cat ./data notes 0000000000000001"},
    .positional_min = 2,
    .positional_max = 3,
    .run = run_recovery_cat,
};

static int run_recovery_restore(const struct arguments *arguments)
{
    const char *name = arguments_word(arguments, 1);
    char epoch[HEX_EPOCH_BYTES];
    char subject[HEX_EPOCH_BYTES + 32];
    struct remote remote;
    uint64_t replicas = 1;
    int code = arguments_number(&replicas, arguments, "replicas", CONFIG_COUNT, 1, 64);
    if (code == EXIT_FINE)
        code = source_fetch_epoch(epoch, arguments);
    if (code != EXIT_FINE)
        return code;
    snprintf(subject, sizeof(subject), "recovery copy %s", epoch);
    struct remote_request request = {.method = "POST",
                                     .path = {"/v1/recovery/", name, "?epoch=", epoch},
                                     .subject = subject,
                                     .replicas = replicas};
    code = remote_init(&remote, arguments_word(arguments, 0));
    if (code == EXIT_FINE)
        code = remote_expect(&remote, &request);
    if (code == EXIT_FINE)
        code = remark_state(&remote, name, replicas);
    remote_finish(&remote);
    return code;
}

static const struct command_option recovery_restore_options[] = {
    {"replicas", 'r', "N", "wait until N disks have it; exit code 1 if that takes over 10 s"},
    {.name = NULL},
};

const struct command recovery_restore_command = {
    .name = "recovery restore",
    .arguments = "URL|DIR DOC EPOCH",
    .summary = "Restore a document from a recovery copy, on all nodes.",
    .details = "The text comes back with its authors, labels and history. Text that was written "
               "since the document was deleted stays beside it. Restoring twice changes nothing, "
               "and the copy is kept.\n" EPOCH_HELP,
    .options = recovery_restore_options,
    .examples = {"weft recovery restore http://127.0.0.1:9338 notes 0000000000000001",
                 "weft recovery restore http://127.0.0.1:9338 notes 0000000000000001 --replicas 2"},
    .positional_min = 3,
    .positional_max = 3,
    .run = run_recovery_restore,
};
