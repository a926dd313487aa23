// SPDX-License-Identifier: MIT
// Implements programs/cli/follow.h.
#include "programs/cli/follow.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/spans.h"
#include "io/system/clock.h"
#include "programs/cli/credential.h"
#include "programs/cli/interrupt.h"

#define NODES_MAX 16
#define RETRY_MS 200
#define REACH_MS 10000              // for the first response from any node
#define SILENCE_MS 45000            // a node sends at least a comment more often than this
#define EVENT_BYTES_MAX (64U << 20) // far more than any event that a node sends

struct reader {
    struct follow *follow;
    const char *token_path;      // NULL: there is no file that can be read again
    uint64_t received_ms;        // when the last bytes were handled, or the attempt began
    bool reached;                // some node has responded
    bool streams;                // the current one has
    bool polled;                 // follow->poll was called for this connection
    struct weft_buffer event;    // the lines of the incomplete event
    int code;                    // why the command cannot continue
    char error[CURL_ERROR_SIZE]; // the last reported reason for a lost connection
};

static bool is_done(const struct reader *reader)
{
    return interrupted() || reader->follow->done || reader->code != EXIT_FINE;
}

/// Handles a complete event. It has at most one line of data.
static int on_event(struct reader *reader)
{
    struct follow *follow = reader->follow;
    struct span data = {0};
    const char *id = NULL;
    for (struct span rest = span_of_buffer(&reader->event); rest.size > 0;) {
        struct span value = span_split(&rest, '\n');
        struct span name = span_split(&value, ' ');
        if (span_is(name, "data:"))
            data = value;
        if (span_is(name, "id:") && value.size > 0) {
            reader->event.data[value.data + value.size - reader->event.data] = '\0'; // its line end
            id = (const char *)value.data;
        }
    }
    json_t *json =
        data.size > 0 ? json_loadb((const char *)data.data, data.size, JSON_ALLOW_NUL, NULL) : NULL;
    if (data.size > 0 && !json)
        return print_error(EXIT_REFUSED, "%s: an event is not JSON; is this a weft node?",
                           follow->url);
    reader->reached = reader->streams = true;
    reader->error[0] = '\0';
    int code = json || id ? follow->receive(follow, json, id) : EXIT_FINE;
    json_decref(json);
    return code;
}

static bool on_bytes(void *context, struct span bytes)
{
    struct reader *reader = context;
    struct weft_buffer *event = &reader->event;
    while (bytes.size > 0 && !is_done(reader)) {
        const uint8_t *end = memchr(bytes.data, '\n', bytes.size);
        size_t size = end ? (size_t)(end - bytes.data) + 1 : bytes.size;
        if (event->size + size > EVENT_BYTES_MAX || weft_buffer_append(event, bytes.data, size)) {
            reader->code =
                print_error(EXIT_REFUSED, "%s: an event is too large", reader->follow->url);
        } else if (end && event->size > 1 && event->data[event->size - 2] == '\n') {
            reader->code = on_event(reader);
            event->size = 0;
        }
        bytes = (struct span){bytes.data + size, bytes.size - size};
    }
    reader->received_ms = clock_monotonic_ms();
    return !is_done(reader);
}

static bool on_poll(void *context)
{
    struct reader *reader = context;
    if (reader->streams && reader->follow->poll && !is_done(reader)) {
        uint64_t start_ms = clock_monotonic_ms();
        reader->follow->poll(reader->follow, !reader->polled);
        reader->polled = true;
        reader->received_ms += clock_monotonic_ms() - start_ms; // that time was no silence
    }
    uint64_t patience_ms = reader->reached ? SILENCE_MS : REACH_MS / 2;
    return !is_done(reader) && clock_monotonic_ms() - reader->received_ms < patience_ms;
}

/// Reads the file of the token again, and returns whether it has another one.
static bool has_new_token(const struct reader *reader)
{
    char before[CREDENTIAL_BYTES_MAX + 1];
    snprintf(before, sizeof(before), "%s", (const char *)credential().data);
    return reader->token_path && credential_read(reader->token_path) == EXIT_FINE &&
           !span_is(credential(), before);
}

/// Follows one node until the connection ends.
/// @return EXIT_FINE, or another code after printing why a retry cannot help.
static int follow_node(struct reader *reader, struct remote *remote)
{
    struct remote_stream stream = {.receive = on_bytes, .poll = on_poll, .context = reader};
    struct follow *follow = reader->follow;
    follow->url = remote->base;
    reader->event.size = 0;
    reader->received_ms = clock_monotonic_ms();
    int code = remote_follow(remote, &follow->request, &stream);
    reader->streams = reader->polled = false;
    if (code != EXIT_FINE)
        return code;
    bool is_refused = remote->status == 401 || remote->status == 403;
    if (is_done(reader) || (is_refused && has_new_token(reader)))
        return reader->code;
    if (remote->status > 200 && remote->status < 500 && remote->status != 429)
        return remote_refusal(remote, &follow->request);
    if (remote->status > 200)
        snprintf(stream.error, sizeof(stream.error), "not available (%ld)", remote->status);
    else if (!on_poll(reader))
        snprintf(stream.error, sizeof(stream.error), "the node is silent");
    // Reports each reason once, not with every retry.
    if (strcmp(reader->error, stream.error) != 0)
        remark("%s: %s; retrying", follow->url, stream.error);
    memcpy(reader->error, stream.error, sizeof(reader->error));
    return EXIT_FINE;
}

static int follow_in_turn(struct reader *reader, struct remote *remotes, size_t count)
{
    uint64_t started_ms = clock_monotonic_ms();
    interrupt_watch();
    for (size_t i = 0; !is_done(reader); i = (i + 1) % count) {
        int code = follow_node(reader, &remotes[i]);
        if (code != EXIT_FINE || is_done(reader))
            return code;
        if (!reader->reached && clock_monotonic_ms() - started_ms > REACH_MS)
            return print_error(EXIT_UNREACHABLE, "%s: no answer", remotes[i].base);
        if (i + 1 == count)
            usleep(RETRY_MS * 1000);
    }
    return EXIT_FINE;
}

int follow_run(struct follow *follow, const struct arguments *arguments)
{
    const char *path = arguments->token_path;
    struct reader reader = {.follow = follow,
                            .token_path = path && strcmp(path, "-") != 0 ? path : NULL};
    struct remote remotes[NODES_MAX];
    size_t count = 0;
    char *rest = NULL;
    char *urls = strdup(arguments_word(arguments, 0));
    int code = EXIT_FINE;
    if (!urls)
        return print_error(EXIT_REFUSED, "out of memory");
    follow->request.accept = "text/event-stream";
    weft_buffer_init(&reader.event, NULL);
    for (char *url = strtok_r(urls, ",", &rest); url && count < NODES_MAX && code == EXIT_FINE;
         url = strtok_r(NULL, ",", &rest))
        code = remote_init(&remotes[count++], url);
    if (code == EXIT_FINE && count == 0)
        code = print_error(EXIT_USAGE, "\"%s\" names no node", arguments_word(arguments, 0));
    if (code == EXIT_FINE)
        code = follow_in_turn(&reader, remotes, count);
    follow->url = NULL;
    while (count > 0)
        remote_finish(&remotes[--count]);
    weft_buffer_finish(&reader.event);
    free(urls);
    return code;
}
