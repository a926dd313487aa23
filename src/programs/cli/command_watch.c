// SPDX-License-Identifier: MIT
// weft watch: prints the changes of a document as they happen.
//
// It reads the server-sent events of /v1/docs/ID/changes. After a reconnect the node sends the
// whole text instead of the patches that were missed, so the command keeps a copy of the text and
// prints the difference.
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/utf8.h"
#include "io/system/clock.h"
#include "programs/cli/interrupt.h"
#include "programs/cli/output.h"
#include "programs/cli/remote.h"

#define EXCERPT 120
#define NODES_MAX 16
#define RETRY_MS 200
#define REACH_MS 10000             // for the first response from any node
#define SILENCE_MS 45000           // a node sends at least a comment more often than this
#define LINE_BYTES_MAX (64U << 20) // far more than any event that a node sends

struct watch {
    const struct arguments *arguments;
    const char *url; // of the current node
    uint64_t changes_left;
    uint64_t received_ms; // when the last bytes arrived, or the attempt began
    uint64_t started_ms;
    struct weft_buffer line;     // the incomplete line of the stream
    struct weft_buffer text;     // the document, if `has_text`
    bool has_text;               // nodes do not send very long texts
    json_t *epoch;               // NULL until the first event
    json_t *digest;              // of the last event
    const char *failure;         // why the command cannot continue, or NULL
    char error[CURL_ERROR_SIZE]; // the last reported reason for a lost connection
};

// ----------------------------------------------------------------------------------------- changes

static void print_change(struct watch *watch, uint64_t index, uint64_t deleted, struct span text)
{
    if (watch->changes_left == 0 || (deleted == 0 && text.size == 0))
        return;
    watch->changes_left--;
    if (watch->arguments->format != FORMAT_TABLE) {
        json_t *row = json_pack("{s:I, s:I, s:o}", "index", (json_int_t)index, "deleted",
                                (json_int_t)deleted, "text", output_text(text));
        if (row)
            json_dumpf(row, stdout, JSON_COMPACT);
        printf("\n");
        json_decref(row);
        return;
    }
    printf("%" PRIu64 "\t", index);
    if (deleted > 0)
        printf("-%" PRIu64 "%s", deleted, text.size > 0 ? "\t" : "");
    if (text.size > 0) {
        printf("+");
        print_excerpt(text.data, text.size, EXCERPT);
    }
    printf("\n");
}

static struct span span_of_json(const json_t *string)
{
    return (struct span){(const uint8_t *)json_string_value(string), json_string_length(string)};
}

static bool is_continuation(struct span text, size_t at)
{
    return at < text.size && (text.data[at] & 0xc0) == 0x80;
}

static uint64_t count_scalars(struct span text, size_t from, size_t end)
{
    uint64_t count = 0;
    for (size_t at = from; at < end; at++)
        count += !is_continuation(text, at);
    return count;
}

/// Prints the one change that turns the old text into the new one.
static void print_difference(struct watch *watch, struct span old, struct span new)
{
    size_t shorter = old.size < new.size ? old.size : new.size;
    size_t head = 0;
    size_t tail = 0;
    while (head < shorter && old.data[head] == new.data[head])
        head++;
    while (head > 0 && is_continuation(new, head))
        head--;
    while (tail < shorter - head && old.data[old.size - 1 - tail] == new.data[new.size - 1 - tail])
        tail++;
    while (tail > 0 && is_continuation(new, new.size - tail))
        tail--;
    print_change(watch, count_scalars(old, 0, head), count_scalars(old, head, old.size - tail),
                 (struct span){new.data + head, new.size - tail - head});
}

/// Applies a patch to the copy of the text.
/// @return false if the patch does not fit, or memory runs out.
static bool patch_text(struct weft_buffer *text, uint64_t index, uint64_t deleted,
                       struct span added)
{
    uint64_t head;
    uint64_t end;
    size_t size = text->size;
    if (!utf8_take(&head, span_of_buffer(text), index) ||
        !utf8_take(&end, span_of_buffer(text), index + deleted) || end < head ||
        weft_buffer_append(text, added.data, added.size))
        return false;
    if (text->size > 0) {
        memmove(text->data + head + added.size, text->data + end, size - end);
        memcpy(text->data + head, added.data, added.size);
        text->size -= end - head;
    }
    return true;
}

// ------------------------------------------------------------------------------------------ events

static void on_patches(struct watch *watch, const json_t *patches)
{
    for (size_t i = 0; i < json_array_size(patches); i++) {
        const json_t *patch = json_array_get(patches, i);
        uint64_t index = (uint64_t)json_integer_value(json_array_get(patch, 0));
        uint64_t deleted = (uint64_t)json_integer_value(json_array_get(patch, 1));
        struct span added = span_of_json(json_array_get(patch, 2));
        if (!added.data)
            added = span_of_text("");
        print_change(watch, index, deleted, added);
        watch->has_text = watch->has_text && patch_text(&watch->text, index, deleted, added);
    }
}

static void on_text(struct watch *watch, const json_t *event)
{
    json_t *epoch = json_object_get(event, "epoch");
    struct span text = span_of_json(json_object_get(event, "text"));
    long long length = json_integer_value(json_object_get(event, "length"));
    if (watch->epoch && !json_equal(watch->epoch, epoch)) {
        remark("the document was deleted or replaced; starting over");
        watch->text.size = 0;
        watch->has_text = true;
    }
    if (!watch->epoch)
        remark("watching at %s: %lld characters", watch->url, length);
    else if (watch->has_text && text.data)
        print_difference(watch, span_of_buffer(&watch->text), text);
    else if (!json_equal(watch->digest, json_object_get(event, "digest")))
        remark("missed some changes, and the text is too long to compare: %lld characters", length);
    json_decref(watch->epoch);
    watch->epoch = json_incref(epoch);
    watch->text.size = 0;
    watch->has_text = text.data && !weft_buffer_append(&watch->text, text.data, text.size);
    watch->error[0] = '\0';
}

/// Handles a line of the stream. An event has one line of data, whose fields show its kind.
static void on_line(struct watch *watch, struct span line)
{
    static const char data[] = "data: ";
    if (line.size < strlen(data) || memcmp(line.data, data, strlen(data)) != 0)
        return;
    json_t *event = json_loadb((const char *)line.data + strlen(data), line.size - strlen(data),
                               JSON_ALLOW_NUL, NULL);
    if (!event)
        watch->failure = "an event is not JSON; is this a weft node?";
    else if (json_object_get(event, "patches"))
        on_patches(watch, json_object_get(event, "patches"));
    else if (json_object_get(event, "epoch"))
        on_text(watch, event);
    json_decref(watch->digest);
    watch->digest = json_incref(json_object_get(event, "digest"));
    json_decref(event);
}

// ------------------------------------------------------------------------------------- connections

static bool is_done(const struct watch *watch)
{
    return interrupted() || watch->changes_left == 0 || watch->failure || ferror(stdout);
}

static bool is_unreachable(const struct watch *watch)
{
    return !watch->epoch && clock_monotonic_ms() - watch->started_ms > REACH_MS;
}

static bool on_bytes(void *context, struct span bytes)
{
    struct watch *watch = context;
    watch->received_ms = clock_monotonic_ms();
    while (bytes.size > 0 && !watch->failure) {
        const uint8_t *end = memchr(bytes.data, '\n', bytes.size);
        size_t size = end ? (size_t)(end - bytes.data) + 1 : bytes.size;
        if (watch->line.size + size > LINE_BYTES_MAX ||
            weft_buffer_append(&watch->line, bytes.data, size)) {
            watch->failure = "an event is too large";
        } else if (end) {
            on_line(watch, span_of_buffer(&watch->line));
            watch->line.size = 0;
        }
        bytes = (struct span){bytes.data + size, bytes.size - size};
    }
    fflush(stdout);
    return !is_done(watch);
}

static bool on_poll(void *context)
{
    const struct watch *watch = context;
    uint64_t patience_ms = watch->epoch ? SILENCE_MS : REACH_MS / 2;
    return !is_done(watch) && clock_monotonic_ms() - watch->received_ms < patience_ms;
}

/// Follows the document at one node until the connection ends.
/// @return EXIT_FINE, or another code after printing why a retry cannot help.
static int follow(struct watch *watch, struct remote *remote)
{
    struct remote_stream stream = {.receive = on_bytes, .poll = on_poll, .context = watch};
    struct remote_request request = {
        .path = {"/v1/docs/", arguments_word(watch->arguments, 1), "/changes"},
        .accept = "text/event-stream"};
    watch->url = remote->base;
    watch->line.size = 0;
    watch->received_ms = clock_monotonic_ms();
    int code = remote_follow(remote, &request, &stream);
    if (code != EXIT_FINE || is_done(watch))
        return code;
    if (remote->status > 200 && remote->status < 500 && remote->status != 429)
        return remote_refusal(remote, &request);
    if (remote->status > 200)
        snprintf(stream.error, sizeof(stream.error), "not available (%ld)", remote->status);
    else if (!on_poll(watch))
        snprintf(stream.error, sizeof(stream.error), "the node is silent");
    // Reports each reason once, not with every retry.
    if (strcmp(watch->error, stream.error) != 0)
        remark("%s: %s; retrying", watch->url, stream.error);
    memcpy(watch->error, stream.error, sizeof(watch->error));
    return EXIT_FINE;
}

static int follow_in_turn(struct watch *watch, struct remote *remotes, size_t count)
{
    interrupt_watch();
    for (size_t i = 0; !is_done(watch); i = (i + 1) % count) {
        int code = follow(watch, &remotes[i]);
        if (code != EXIT_FINE)
            return code;
        if (!is_done(watch) && is_unreachable(watch))
            return print_error(EXIT_UNREACHABLE, "%s: no answer", watch->url);
        if (!is_done(watch) && i + 1 == count)
            usleep(RETRY_MS * 1000);
    }
    if (watch->failure)
        return print_error(EXIT_REFUSED, "%s: %s", watch->url, watch->failure);
    return ferror(stdout) ? EXIT_REFUSED : EXIT_FINE;
}

static int run_watch(const struct arguments *arguments)
{
    struct watch watch = {
        .arguments = arguments, .changes_left = UINT64_MAX, .started_ms = clock_monotonic_ms()};
    struct remote remotes[NODES_MAX];
    size_t count = 0;
    char *rest = NULL;
    char *urls = strdup(arguments_word(arguments, 0));
    if (!urls)
        return print_error(EXIT_REFUSED, "out of memory");
    weft_buffer_init(&watch.line, NULL);
    weft_buffer_init(&watch.text, NULL);
    int code =
        arguments_number(&watch.changes_left, arguments, "changes", CONFIG_COUNT, 1, UINT64_MAX);
    for (char *url = strtok_r(urls, ",", &rest); url && count < NODES_MAX && code == EXIT_FINE;
         url = strtok_r(NULL, ",", &rest))
        code = remote_init(&remotes[count++], url);
    if (code == EXIT_FINE && count == 0)
        code = print_error(EXIT_USAGE, "\"%s\" names no node", arguments_word(arguments, 0));
    if (code == EXIT_FINE && arguments_word(arguments, 1)[0] == '\0')
        code = print_error(EXIT_USAGE, "the name of the document is empty");
    if (code == EXIT_FINE)
        code = follow_in_turn(&watch, remotes, count);
    while (count > 0)
        remote_finish(&remotes[--count]);
    json_decref(watch.epoch);
    json_decref(watch.digest);
    weft_buffer_finish(&watch.line);
    weft_buffer_finish(&watch.text);
    free(urls);
    return code;
}

static const struct command_option watch_options[] = {
    {"changes", 'n', "N", "stop after N changes"},
    {.name = NULL},
};

const struct command watch_command = {
    .name = "watch",
    .arguments = "URL[,URL...] DOC",
    .summary = "Print the changes of a document as they happen.",
    .details = "If a node stops answering, this continues at the next one. Press Ctrl-C to stop.",
    .options = watch_options,
    .examples = {"weft watch http://127.0.0.1:9338 notes",
                 "weft watch http://a:9338,http://b:9338 notes -o ndjson"},
    .positional_min = 2,
    .positional_max = 2,
    .formatted = true,
    .run = run_watch,
};
