// SPDX-License-Identifier: MIT
// weft replay: replays an editing history into a cluster, as if its author were typing.
//
// The command has one replica. A new agent types a sequential trace into it, patch by patch. A
// concurrent trace is first merged locally, with its own agents; its transactions then enter the
// replica one by one in order. Every N edits the replica moves to the next node, like a laptop that
// changes networks. Editing continues meanwhile, and each new connection sends everything that the
// node lacks.
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "base/spans.h"
#include "base/utf8.h"
#include "bench/client/client.h"
#include "bench/commands.h"
#include "bench/trace/replay.h"
#include "bench/trace/trace.h"
#include "codec/wire.h"
#include "io/system/clock.h"
#include "programs/cli/credential.h"
#include "programs/cli/interrupt.h"
#include "programs/cli/output.h"
#include "programs/cli/source/remote_http.h"

#define BACKLOG_ATOMS 8192  // edits ahead of the acks; typing waits beyond that
#define PATCHES_PER_STEP 32 // between two checks of the network
#define JOIN_MS 20000       // for the first answer from any node
#define STALL_MS 60000      // without an ack: the node has stopped responding
#define PROGRESS_MS 200
#define WAIT_MS 100

struct playing {
    const struct arguments *arguments;
    struct trace trace;
    struct replay merged; // of a concurrent trace
    struct client *client;
    uint64_t agent;
    uint64_t switch_every; // edits; 0: never
    uint64_t rate;         // edits per second; 0: as fast as possible
    uint64_t edits;        // patches in the replica
    uint64_t edits_quiet;  // edits that were on a disk when everything had last been sent and acked
    uint64_t switched_at;
    uint64_t moves;
    uint64_t clamped;
    uint64_t begin_ms;
    uint64_t last_seen_ms; // time of the last ack
    uint64_t acked;
    uint64_t progress_ms; // when progress was last shown
    bool shows_progress;
    bool verbose;
};

/// Creates a client for the document `name` at the nodes in `urls`, which are separated by commas.
/// @return An exit code; errors have been printed.
static int create_client(struct client **client_out, struct client_options *options,
                         const char *urls, const char *name)
{
    const char *list[CLIENT_URLS_MAX];
    char error[CLIENT_ERROR_BYTES];
    char *copy = strdup(urls);
    char *rest = NULL;
    if (!copy)
        return print_error(EXIT_REFUSED, "out of memory");
    options->url_count = 0;
    for (char *url = strtok_r(copy, ",", &rest); url && options->url_count < CLIENT_URLS_MAX;
         url = strtok_r(NULL, ",", &rest))
        list[options->url_count++] = url;
    options->urls = list;
    options->credential = credential();
    options->document = span_of_text(name);
    if (options->url_count == 0) {
        free(copy);
        return print_error(EXIT_USAGE, "\"%s\" names no node", urls);
    }
    enum weft_status status = client_create(client_out, options, error);
    free(copy);
    if (status == WEFT_OK)
        return EXIT_OK;
    return print_error(status == WEFT_INVALID ? EXIT_USAGE : EXIT_REFUSED, "%s", error);
}

/// Prints why a client ended, and returns the exit code for it.
static int report_end(const struct client *client)
{
    uint32_t code = client_error_code(client);
    bool needs_token = code == WIRE_UNAUTHORIZED || code == WIRE_FORBIDDEN;
    return print_error(code == WIRE_NO_DOCUMENT ? EXIT_DIFFERENT : EXIT_REFUSED, "%s%s",
                       client_failure(client), needs_token ? "; " REMOTE_TOKEN_HELP : "");
}

// ---------------------------------------------------------------------------------------- progress

static void show_replayed(struct playing *playing, bool last)
{
    uint64_t at_ms = clock_monotonic_ms();
    if (!playing->shows_progress || (!last && at_ms - playing->progress_ms < PROGRESS_MS))
        return;
    struct client_stats stats = client_stats(playing->client);
    playing->progress_ms = at_ms;
    fprintf(stderr,
            "\r%" PRIu64 "/%" PRIu32 " edits  %" PRIu64 " deltas, %" PRIu64 " on disk  %s   %s",
            playing->edits, playing->trace.patch_count, stats.deltas_sent, stats.acked_durable,
            client_url(playing->client), last ? "\n" : "");
}

static void on_notice(void *context, const struct client_notice *notice)
{
    struct playing *playing = context;
    if (notice->kind == CLIENT_NOTICE_LOST && playing->verbose)
        print_notice("%s; moving on", notice->text);
    if (notice->kind == CLIENT_NOTICE_JOINED && playing->verbose)
        print_notice("joined at %s after %" PRIu64 " edits", notice->text, playing->edits);
}

// ----------------------------------------------------------------------------------------- network

/// Returns how many edits, from the first on, a node has confirmed to be on disk.
static uint64_t count_durable(const struct playing *playing)
{
    uint64_t acked = client_acked_seq(playing->client);
    uint64_t edits = 0;
    if (playing->trace.concurrent)
        return playing->edits_quiet; // other agents' edits are not acked by seq
    for (; edits < playing->edits; edits++) {
        const struct trace_patch *patch = &playing->trace.patches[edits];
        struct utf8_counts text;
        struct span bytes = {trace_patch_text(&playing->trace, patch), patch->text_size};
        if (!utf8_count(&text, bytes) || acked < patch->deleted + text.scalars)
            break;
        acked -= patch->deleted + text.scalars;
    }
    return edits;
}

/// Runs the client for a moment.
/// @return EXIT_OK, unless the connection has failed for good.
static int step(struct playing *playing, uint32_t timeout_ms)
{
    if (client_wait(playing->client, timeout_ms) == CLIENT_ENDED)
        return report_end(playing->client);
    struct client_stats stats = client_stats(playing->client);
    if (stats.acked_durable + stats.connections != playing->acked ||
        !client_sending(playing->client)) {
        playing->acked = stats.acked_durable + stats.connections;
        playing->last_seen_ms = clock_monotonic_ms();
    }
    if (!client_sending(playing->client))
        playing->edits_quiet = playing->edits;
    show_replayed(playing, false);
    if (interrupted())
        return print_error(EXIT_REFUSED,
                           "interrupted after %" PRIu64 " edits; %" PRIu64 " of them are on a disk",
                           playing->edits, count_durable(playing));
    if (clock_monotonic_ms() - playing->last_seen_ms > STALL_MS)
        return print_error(EXIT_UNREACHABLE, "no ack for %d s; last tried %s", STALL_MS / 1000,
                           client_url(playing->client));
    return EXIT_OK;
}

static int join(struct playing *playing)
{
    uint64_t until_ms = clock_monotonic_ms() + JOIN_MS;
    playing->last_seen_ms = clock_monotonic_ms();
    while (client_stats(playing->client).connections == 0) {
        int code = step(playing, WAIT_MS);
        if (code != EXIT_OK)
            return code;
        if (clock_monotonic_ms() > until_ms)
            return print_error(EXIT_UNREACHABLE, "%s: no answer", client_url(playing->client));
    }
    // The first sync point also means that the node's text, if any, has arrived.
    while (!client_synced(playing->client)) {
        int code = step(playing, WAIT_MS);
        if (code != EXIT_OK)
            return code;
    }
    if (!playing->trace.concurrent &&
        weft_doc_length(client_doc(playing->client), WEFT_SCALARS) > 0)
        return print_error(EXIT_REFUSED, "the document is not empty; replay needs a new one");
    return EXIT_OK;
}

/// Returns whether typing has to wait because too many edits lack an ack.
static bool too_far_ahead(const struct playing *playing)
{
    uint64_t next = weft_doc_next_seq(client_doc(playing->client), playing->agent);
    return next - client_acked_seq(playing->client) > BACKLOG_ATOMS;
}

/// Runs after some edits: sends them, switches nodes, keeps the rate, and waits for acks when
/// necessary.
static int breathe(struct playing *playing)
{
    if (playing->trace.concurrent)
        client_flush_all(playing->client);
    else
        client_flush(playing->client);
    int code = step(playing, 0);
    if (code == EXIT_OK && playing->switch_every > 0 &&
        playing->edits - playing->switched_at >= playing->switch_every) {
        playing->switched_at = playing->edits;
        playing->moves++;
        client_switch_node(playing->client);
    }
    while (code == EXIT_OK && playing->rate > 0) {
        uint64_t due_ms = playing->begin_ms + playing->edits * 1000 / playing->rate;
        uint64_t at_ms = clock_monotonic_ms();
        if (at_ms >= due_ms)
            break;
        uint64_t left_ms = due_ms - at_ms;
        code = step(playing, left_ms < WAIT_MS ? (uint32_t)left_ms : WAIT_MS);
    }
    while (code == EXIT_OK && too_far_ahead(playing))
        code = step(playing, WAIT_MS);
    // Merged transactions contain edits of many agents, which no single seq counts. So this waits
    // until all of them are sent.
    while (code == EXIT_OK && playing->trace.concurrent && client_sending(playing->client))
        code = step(playing, WAIT_MS);
    return code;
}

// ----------------------------------------------------------------------------------------- playing

static int play_txn(struct playing *playing, uint32_t index)
{
    const struct trace_txn *txn = &playing->trace.txns[index];
    struct weft_doc *doc = client_doc(playing->client);
    enum weft_status status;
    if (playing->trace.concurrent) {
        struct weft_apply_result result;
        size_t begin = index > 0 ? playing->merged.ends[index - 1] : 0;
        size_t size = playing->merged.ends[index] - begin; // 0 for a merge without edits
        status = size == 0 ? WEFT_OK
                           : weft_doc_apply(&result, doc, WEFT_APPLY_STRICT,
                                            playing->merged.messages.data + begin, size);
    } else {
        status = replay_txn(doc, &playing->trace, txn, &playing->clamped);
    }
    playing->edits += txn->patch_count;
    if (status != WEFT_OK)
        return print_error(EXIT_REFUSED, "edit %" PRIu64 ": %s", playing->edits,
                           weft_status_text(status));
    return EXIT_OK;
}

static int play(struct playing *playing)
{
    uint64_t breathed_at = 0;
    uint64_t per_step = PATCHES_PER_STEP;
    if (playing->rate > 0 && playing->rate < PATCHES_PER_STEP * 20)
        per_step = playing->rate / 20 + 1;
    playing->begin_ms = clock_monotonic_ms();
    for (uint32_t i = 0; i < playing->trace.txn_count; i++) {
        int code = play_txn(playing, i);
        if (code == EXIT_OK && playing->edits - breathed_at >= per_step) {
            breathed_at = playing->edits;
            code = breathe(playing);
        }
        if (code != EXIT_OK)
            return code;
    }
    int code = breathe(playing);
    while (code == EXIT_OK && !client_synced(playing->client))
        code = step(playing, WAIT_MS);
    return code;
}

// ------------------------------------------------------------------------------------------ result

static bool has_text(const struct weft_doc *doc, struct span wanted)
{
    struct weft_buffer text;
    weft_buffer_init(&text, NULL);
    bool is_equal =
        weft_doc_text(&text, doc) == WEFT_OK && span_equal(span_of_buffer(&text), wanted);
    weft_buffer_finish(&text);
    return is_equal;
}

/// Explains why the document does not have the trace's final text. That is no error if it has the
/// text of the local merge.
static int explain_difference(const struct playing *playing)
{
    struct weft_buffer merged;
    weft_buffer_init(&merged, NULL);
    bool is_merged = playing->trace.concurrent &&
                     weft_doc_text(&merged, playing->merged.doc) == WEFT_OK &&
                     has_text(client_doc(playing->client), span_of_buffer(&merged));
    weft_buffer_finish(&merged);
    fflush(stdout);
    if (!is_merged)
        return print_error(EXIT_DIFFERENT, "the text differs from the end of the trace: somebody "
                                           "else has edited this document, or this is a bug");
    print_notice(
        "All edits have arrived, but the text differs from the end of the trace. That is "
        "expected if its authors inserted at the same place at once: each CRDT puts such "
        "inserts in its own order, and the trace assumes the order of the one that made it.");
    return EXIT_OK;
}

static int conclude(struct playing *playing)
{
    struct weft_digest digest;
    char hex[HEX_DIGEST_BYTES];
    struct client_stats stats = client_stats(playing->client);
    uint64_t took_ms = clock_monotonic_ms() - playing->begin_ms;
    show_replayed(playing, true);
    if (weft_doc_digest(&digest, client_doc(playing->client)) != WEFT_OK)
        return print_error(EXIT_REFUSED, "out of memory");
    hex_format(hex, digest.bytes, sizeof(digest.bytes));
    bool right = has_text(client_doc(playing->client),
                          (struct span){playing->trace.end_text, playing->trace.end_size});
    uint64_t rate = playing->edits * 1000 / (took_ms > 0 ? took_ms : 1);
    json_t *result = json_pack(
        "{s:s, s:s, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:f, s:f, s:f, s:b, s:s}",
        "document", arguments_value(playing->arguments, "doc"), "trace", playing->trace.name,
        "edits", (json_int_t)playing->edits, "ms", (json_int_t)took_ms, "edits_per_s",
        (json_int_t)rate, "moves", (json_int_t)playing->moves, "connections",
        (json_int_t)stats.connections, "deltas", (json_int_t)stats.deltas_sent, "bytes",
        (json_int_t)stats.bytes_sent, "acked_durable", (json_int_t)stats.acked_durable, "resent",
        (json_int_t)stats.resent, "ack_ms_p50", (double)stats.ack_us_p50 / 1000, "ack_ms_p99",
        (double)stats.ack_us_p99 / 1000, "ack_ms_max", (double)stats.ack_us_max / 1000,
        "text_equal", (int)right, "digest", hex);
    int code = output_object(playing->arguments, result);
    return code != EXIT_OK || right ? code : explain_difference(playing);
}

// ----------------------------------------------------------------------------------------- command

static int load(struct playing *playing, const char *path)
{
    char error[TRACE_ERROR_SIZE];
    enum weft_status status = trace_load(&playing->trace, path, error);
    if (status != WEFT_OK)
        return print_error_about(status == WEFT_MALFORMED ? EXIT_DAMAGED : EXIT_USAGE, path, error);
    if (!playing->trace.concurrent)
        return EXIT_OK;
    status = replay_run(&playing->merged, &playing->trace, NULL);
    if (status != WEFT_OK)
        return print_error(EXIT_REFUSED, "%s: merging it: %s", path, weft_status_text(status));
    return EXIT_OK;
}

static int open_client(struct playing *playing, const char *urls, const char *name)
{
    struct client_options options = {
        .program = "weft replay", .notice = on_notice, .context = playing};
    if (getrandom(&playing->agent, sizeof(playing->agent), 0) != (ssize_t)sizeof(playing->agent))
        return print_error(EXIT_REFUSED, "the system provides no random numbers");
    playing->agent = (playing->agent & ~WEFT_AGENT_RESERVED_BIT) | 1; // never 0
    options.agent = playing->agent;
    return create_client(&playing->client, &options, urls, name);
}

int run_replay(const struct arguments *arguments)
{
    struct playing playing = {.arguments = arguments};
    const char *name = arguments_value(arguments, "doc");
    const char *urls = arguments_value(arguments, "to");
    playing.verbose = arguments_has(arguments, "verbose");
    playing.shows_progress = isatty(STDERR_FILENO) == 1 && !playing.verbose;
    if (!name || !urls)
        return print_error(EXIT_USAGE, "usage: weft replay %s", arguments->command->arguments);
    int code = arguments_number(&playing.switch_every, arguments, "switch-every", CONFIG_COUNT, 1,
                                UINT64_MAX);
    if (code == EXIT_OK)
        code = arguments_number(&playing.rate, arguments, "rate", CONFIG_COUNT, 1, 10000000);
    if (code == EXIT_OK)
        code = load(&playing, arguments_word(arguments, 0));
    if (code == EXIT_OK)
        code = open_client(&playing, urls, name);
    interrupt_watch();
    if (code == EXIT_OK)
        code = join(&playing);
    if (code == EXIT_OK)
        code = play(&playing);
    if (code == EXIT_OK)
        code = conclude(&playing);
    client_destroy(playing.client);
    replay_finish(&playing.merged);
    trace_finish(&playing.trace);
    return code;
}
