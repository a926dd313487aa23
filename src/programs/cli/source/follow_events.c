// SPDX-License-Identifier: MIT
// Implements programs/cli/source/follow_events.h.
#include "programs/cli/source/follow_events.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/spans.h"
#include "io/system/clock.h"
#include "programs/cli/credential.h"
#include "programs/cli/interrupt.h"
#include "programs/cli/source/shards.h"

#define NODES_MAX 16
#define RETRY_MS 200
#define MAP_MS 1000                 // between two looks at the map
#define REACH_MS 10000              // for the first response from any node
#define SILENCE_MS 45000            // a node sends at least a comment more often than this
#define EVENT_BYTES_MAX (64U << 20) // far more than any event that a node sends

/// What all readers share. A thread holds `lock` unless it is waiting.
struct readers {
    struct follow *follow;
    const char *urls;       // of the nodes, with commas between them
    const char *token_path; // NULL: there is no file that can be read again
    pthread_mutex_t lock;
    uint64_t busy_ms; // the total time spent in callbacks
    int code;         // why the command cannot continue
};

/// Follows one shard, or the whole cluster.
struct reader {
    struct readers *all;
    char shard[SHARD_NAME_BYTES_MAX + 1]; // empty: the whole cluster
    pthread_t thread;                     // of a shard's reader
    struct remote *remote;                // the current node
    unsigned restarts;                    // of follow, when the connection began
    uint64_t received_ms;        // waiting_ms() when the last bytes came, or the attempt began
    bool is_late;                // see follow.prepare
    bool ended;                  // there is nothing left for this reader to follow
    bool reached;                // some node has responded
    bool streams;                // the current one has
    bool polled;                 // follow->poll was called for this connection
    struct weft_buffer event;    // the lines of the incomplete event
    char error[CURL_ERROR_SIZE]; // the last reported reason for a lost connection
};

/// Returns a clock that stands still during callbacks, since no reader can receive anything then.
static uint64_t waiting_ms(const struct readers *all)
{
    return clock_monotonic_ms() - all->busy_ms;
}

static void pause_ms(struct readers *all, unsigned ms)
{
    pthread_mutex_unlock(&all->lock);
    usleep(ms * 1000);
    pthread_mutex_lock(&all->lock);
}

static bool is_done(const struct reader *reader)
{
    const struct readers *all = reader->all;
    return interrupted() || all->follow->done || all->code != EXIT_OK || reader->ended;
}

static bool must_disconnect(const struct reader *reader)
{
    return is_done(reader) || reader->restarts != reader->all->follow->restarts;
}

/// Returns what to follow, ready for a callback about a reader's connection.
static struct follow *follow_of(const struct reader *reader)
{
    reader->all->follow->remote = reader->remote;
    return reader->all->follow;
}

// ---------------------------------------------------------------------------------- one connection

/// Handles a complete event. It has at most one line of data.
static int on_event(struct reader *reader)
{
    struct follow *follow = follow_of(reader);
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
                           reader->remote->where);
    reader->reached = reader->streams = true;
    reader->error[0] = '\0';
    int code = json || id ? follow->receive(follow, json, id) : EXIT_OK;
    reader->restarts = follow->restarts;
    json_decref(json);
    return code;
}

static bool on_bytes(void *context, struct span bytes)
{
    struct reader *reader = context;
    struct readers *all = reader->all;
    struct weft_buffer *event = &reader->event;
    pthread_mutex_lock(&all->lock);
    reader->received_ms = waiting_ms(all);
    while (bytes.size > 0 && !must_disconnect(reader)) {
        const uint8_t *end = memchr(bytes.data, '\n', bytes.size);
        size_t size = end ? (size_t)(end - bytes.data) + 1 : bytes.size;
        if (event->size + size > EVENT_BYTES_MAX || weft_buffer_append(event, bytes.data, size)) {
            all->code =
                print_error(EXIT_REFUSED, "%s: an event is too large", reader->remote->where);
        } else if (end && event->size > 1 && event->data[event->size - 2] == '\n') {
            all->code = on_event(reader);
            event->size = 0;
        }
        bytes = (struct span){bytes.data + size, bytes.size - size};
    }
    all->busy_ms = clock_monotonic_ms() - reader->received_ms;
    bool continues = !must_disconnect(reader);
    pthread_mutex_unlock(&all->lock);
    return continues;
}

static bool is_silent(const struct reader *reader)
{
    uint64_t timeout_ms = reader->reached ? SILENCE_MS : REACH_MS / 2;
    return waiting_ms(reader->all) - reader->received_ms >= timeout_ms;
}

static bool on_poll(void *context)
{
    struct reader *reader = context;
    struct readers *all = reader->all;
    pthread_mutex_lock(&all->lock);
    if (reader->streams && all->follow->poll && !is_done(reader)) {
        uint64_t start_ms = clock_monotonic_ms();
        all->follow->poll(follow_of(reader), !reader->polled);
        reader->polled = true;
        all->busy_ms += clock_monotonic_ms() - start_ms;
    }
    bool continues = !must_disconnect(reader) && !is_silent(reader);
    pthread_mutex_unlock(&all->lock);
    return continues;
}

/// Reads the file of the token again, and returns whether it has another one than `used`.
static bool has_new_token(const struct readers *all, const char *used)
{
    return all->token_path && credential_read(all->token_path) == EXIT_OK &&
           !span_is(credential(), used);
}

/// Follows one node until the connection ends.
/// @return EXIT_OK, or another code after printing why a retry cannot help.
static int follow_node(struct reader *reader, struct remote *remote)
{
    struct remote_stream stream = {.receive = on_bytes,
                                   .poll = on_poll,
                                   .context = reader,
                                   .was_reached = reader->reached || reader->shard[0] != '\0'};
    struct follow *follow = reader->all->follow;
    char token[CREDENTIAL_BYTES_MAX + 1];
    snprintf(token, sizeof(token), "%s", (const char *)credential().data);
    reader->remote = remote;
    reader->event.size = 0;
    reader->restarts = follow->restarts;
    reader->received_ms = waiting_ms(reader->all);
    if (follow->prepare)
        follow->prepare(follow_of(reader), reader->is_late);
    int code = remote_follow(remote, &follow->request, &stream);
    reader->streams = reader->polled = false;
    if (code != EXIT_OK)
        return code;
    long status = remote->status;
    reader->ended |= follow->per_shard && remote_is(remote, 409, "sharded");
    if (must_disconnect(reader) ||
        ((status == 401 || status == 403) && has_new_token(reader->all, token)))
        return EXIT_OK;
    // A shard may be unknown for a moment. Traefik answers 404 while a node's container restarts,
    // so a proxy's refusal counts only at the start, when the URL may be wrong.
    bool is_url_known = reader->reached || reader->shard[0] != '\0' || follow->is_patient;
    bool may_pass = status == 429 || remote_is(remote, 307, "moved") ||
                    (status == 404 && reader->shard[0] != '\0') ||
                    (is_url_known && remote_node_status(remote) == 0);
    if (status > 200 && status < 500 && !may_pass)
        return remote_refusal(remote, &follow->request);
    if (status > 200)
        snprintf(stream.error, sizeof(stream.error), "not available (%ld)", status);
    else if (is_silent(reader))
        snprintf(stream.error, sizeof(stream.error), "the node is silent");
    // Reports each reason once, not with every retry.
    if (strcmp(reader->error, stream.error) != 0)
        print_notice("%s: %s; retrying", remote->where, stream.error);
    memcpy(reader->error, stream.error, sizeof(reader->error));
    return EXIT_OK;
}

// --------------------------------------------------------------------------------------- all nodes

/// Calls `step` for one node after the other, until the reader is done.
static void take_turns(struct reader *reader, int (*step)(struct reader *, struct remote *))
{
    struct readers *all = reader->all;
    struct remote remotes[NODES_MAX];
    size_t count = 0;
    char *rest = NULL;
    char *urls = strdup(all->urls);
    int code = urls ? EXIT_OK : print_status_error(WEFT_NO_MEMORY);
    for (char *url = urls ? strtok_r(urls, ",", &rest) : NULL;
         url && count < NODES_MAX && code == EXIT_OK; url = strtok_r(NULL, ",", &rest)) {
        struct remote *remote = &remotes[count++];
        code = remote_init(remote, url);
        remote->lock = &all->lock;
        if (reader->shard[0] != '\0')
            memcpy(remote->shard, reader->shard, sizeof(remote->shard));
    }
    if (code == EXIT_OK && count == 0)
        code = print_error(EXIT_USAGE, "\"%s\" names no node", all->urls);
    uint64_t started_ms = waiting_ms(all);
    weft_buffer_init(&reader->event, NULL);
    for (size_t i = 0; code == EXIT_OK && !is_done(reader); i = i + 1 < count ? i + 1 : 0) {
        code = step(reader, &remotes[i]);
        if (code != EXIT_OK || is_done(reader))
            break;
        if (!reader->reached && !reader->is_late && !all->follow->is_patient &&
            waiting_ms(all) - started_ms > REACH_MS)
            code = print_error(EXIT_UNREACHABLE, "%s: no answer", remotes[i].where);
        else if (i + 1 == count)
            pause_ms(all, RETRY_MS);
    }
    if (code != EXIT_OK)
        all->code = code;
    if (all->follow->leave)
        all->follow->leave(all->follow, reader->shard);
    while (count > 0)
        remote_finish(&remotes[--count]);
    weft_buffer_finish(&reader->event);
    free(urls);
}

// -------------------------------------------------------------------------------------- all shards

/// Follows the map, and has a reader for each shard that serves slots.
struct supervisor {
    struct reader base;
    struct reader readers[SHARDS_MAX]; // one without a shard is unused
};

static void *run_reader(void *context)
{
    struct reader *reader = context;
    pthread_mutex_lock(&reader->all->lock);
    take_turns(reader, follow_node);
    pthread_mutex_unlock(&reader->all->lock);
    return NULL;
}

static int start_reader(struct supervisor *supervisor, const char *shard)
{
    struct reader *unused = NULL;
    for (struct reader *at = supervisor->readers; at < supervisor->readers + SHARDS_MAX; at++) {
        if (strcmp(at->shard, shard) == 0)
            return EXIT_OK;
        unused = at->shard[0] == '\0' ? at : unused;
    }
    *unused = (struct reader){.all = supervisor->base.all, .is_late = supervisor->base.reached};
    snprintf(unused->shard, sizeof(unused->shard), "%s", shard);
    if (pthread_create(&unused->thread, NULL, run_reader, unused) == 0)
        return EXIT_OK;
    unused->shard[0] = '\0';
    return print_error(EXIT_REFUSED, "cannot start a thread");
}

/// Stops the readers of all shards that have no slots in a map. Their documents are not missed,
/// because the next shard names them when they arrive.
static void stop_readers(struct supervisor *supervisor, const struct shards *shards)
{
    for (struct reader *at = supervisor->readers; at < supervisor->readers + SHARDS_MAX; at++) {
        const struct shard_info *shard = shards_find(shards, at->shard);
        if (at->shard[0] == '\0' || (shard && !slot_set_is_empty(shard->served)))
            continue;
        at->ended = true;
        pthread_mutex_unlock(&at->all->lock);
        pthread_join(at->thread, NULL);
        pthread_mutex_lock(&at->all->lock);
        at->shard[0] = '\0';
    }
}

static int follow_map(struct reader *reader, struct remote *remote)
{
    struct supervisor *supervisor = (struct supervisor *)reader;
    struct shards shards;
    int code = EXIT_OK;
    if (shards_fetch(&shards, remote, true) != EXIT_OK) {
        if (remote->status == 401 || remote->status == 403)
            (void)has_new_token(reader->all, ""); // the readers report it if that does not help
        return EXIT_OK;
    }
    if (shards.count > 0)
        stop_readers(supervisor, &shards);
    for (size_t i = 0; i < shards.count && code == EXIT_OK; i++)
        if (!slot_set_is_empty(shards.list[i].served))
            code = start_reader(supervisor, shards.list[i].name);
    reader->reached |= shards.count > 0;
    pause_ms(reader->all, MAP_MS - RETRY_MS);
    return code;
}

int follow_run(struct follow *follow, const struct arguments *arguments)
{
    const char *path = arguments->token_path;
    struct readers all = {.follow = follow,
                          .urls = arguments_word(arguments, 0),
                          .token_path = path && strcmp(path, "-") != 0 ? path : NULL,
                          .lock = PTHREAD_MUTEX_INITIALIZER};
    struct supervisor supervisor = {.base.all = &all};
    follow->request.accept = "text/event-stream";
    interrupt_watch();
    pthread_mutex_lock(&all.lock);
    take_turns(&supervisor.base, follow_node);
    if (supervisor.base.ended) { // the node has only a part of the documents
        supervisor.base.ended = false;
        take_turns(&supervisor.base, follow_map);
        stop_readers(&supervisor, &(struct shards){.count = 0});
    }
    pthread_mutex_unlock(&all.lock);
    return all.code;
}
