// SPDX-License-Identifier: MIT
// weft hook: posts a signed webhook for each document that changes (www.standardwebhooks.com).
//
// It follows /v1/changes, and saves the id of an event once the target has accepted all of its
// webhooks. So after a restart, a webhook may come again, but none is missing. Each shard has its
// own feed and id.
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <sodium.h>

#include "io/system/clock.h"
#include "programs/cli/interrupt.h"
#include "programs/cli/output.h"
#include "programs/cli/source/follow.h"

#define SECRET_PREFIX "whsec_"
#define KEY_BYTES_MIN 24U
#define KEY_BYTES_MAX 64U
#define BASE64 sodium_base64_VARIANT_ORIGINAL
#define RESPONSE_MS 30000U // for the target to respond
#define RETRY_MS 1000U     // doubles
#define RETRY_MAX_MS 300000U

struct hook {
    const char *state_path;
    json_t *state;  // {"since": ID, "shards": {NAME: ID}, "secret": ..., "target": its hash}
    bool skips_old; // a shard without an id begins with its next change
    struct remote target;
    uint64_t deadline_ms; // of the current attempt
    uint8_t key[KEY_BYTES_MAX];
    size_t key_size;
};

// ------------------------------------------------------------------------------------------- state

static const char *state_text(const struct hook *hook, const char *name)
{
    return json_string_value(json_object_get(hook->state, name));
}

/// Sets a member of the state or of an object in it, and replaces the file in one step.
static int save(struct hook *hook, json_t *object, const char *name, const char *value)
{
    char temporary[PATH_MAX];
    if (json_object_set_new(object, name, json_string(value)))
        return print_error(EXIT_REFUSED, "out of memory");
    snprintf(temporary, sizeof(temporary), "%s.new", hook->state_path);
    int fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    bool saved = fd >= 0 && json_dumpfd(hook->state, fd, JSON_INDENT(2)) == 0 && fsync(fd) == 0 &&
                 rename(temporary, hook->state_path) == 0;
    int code =
        saved ? EXIT_FINE : print_error(EXIT_REFUSED, "%s: %s", hook->state_path, strerror(errno));
    if (fd >= 0)
        close(fd);
    return code;
}

/// Loads the state. Each target needs its own, or it would miss what another one has received.
static int load(struct hook *hook, const char *target)
{
    uint8_t hash[crypto_generichash_BYTES_MIN];
    char hex[2 * sizeof(hash) + 1];
    json_error_t error;
    crypto_generichash(hash, sizeof(hash), (const uint8_t *)target, strlen(target), NULL, 0);
    hex_format(hex, hash, sizeof(hash));
    if (access(hook->state_path, F_OK) != 0 && errno == ENOENT) {
        hook->state = json_object();
        return save(hook, hook->state, "target", hex);
    }
    hook->state = json_load_file(hook->state_path, 0, &error);
    if (!hook->state)
        return print_error(EXIT_DAMAGED, "%s: %s", hook->state_path, error.text);
    if (state_text(hook, "target") && strcmp(state_text(hook, "target"), hex) != 0)
        return print_error(EXIT_USAGE,
                           "%s belongs to another target; give --state another file, or remove its "
                           "line \"target\"",
                           hook->state_path);
    return save(hook, hook->state, "target", hex);
}

/// Reads the secret from a file, or else from the state, where it is created the first time.
static int load_key(struct hook *hook, const char *path)
{
    char text[256] = SECRET_PREFIX;
    char *digits = text + strlen(SECRET_PREFIX);
    if (path) {
        FILE *file = fopen(path, "re");
        if (!file)
            return print_error(EXIT_USAGE, "--secret: %s: %s", path, strerror(errno));
        text[fread(text, 1, sizeof(text) - 1, file)] = '\0';
        fclose(file);
    } else if (state_text(hook, "secret")) {
        snprintf(text, sizeof(text), "%s", state_text(hook, "secret"));
    } else {
        hook->key_size = 32;
        randombytes_buf(hook->key, hook->key_size);
        sodium_bin2base64(digits, sizeof(text) - strlen(SECRET_PREFIX), hook->key, hook->key_size,
                          BASE64);
        remark("the secret that signs the webhooks is in %s", hook->state_path);
        return save(hook, hook->state, "secret", text);
    }
    if (strncmp(text, SECRET_PREFIX, strlen(SECRET_PREFIX)) != 0)
        digits = text;
    if (sodium_base642bin(hook->key, sizeof(hook->key), digits, strlen(digits), "\r\n",
                          &hook->key_size, NULL, BASE64) != 0 ||
        hook->key_size < KEY_BYTES_MIN)
        return print_error(
            EXIT_USAGE,
            "%s: the secret must be 24 to 64 bytes in base64, as from: openssl rand -base64 32",
            path ? path : hook->state_path);
    return EXIT_FINE;
}

// -------------------------------------------------------------------------------------- delivering

static bool ignore_body(void *context, struct span bytes)
{
    (void)context;
    (void)bytes;
    return true;
}

static bool is_waiting(void *context)
{
    const struct hook *hook = context;
    return !interrupted() && clock_monotonic_ms() < hook->deadline_ms;
}

/// Signs a webhook with the current time, and posts it once. See `hook->target.status` afterwards.
static int attempt(struct hook *hook, const char *id, const char *body,
                   struct remote_stream *stream)
{
    char fields[3][96];
    char head[96];
    uint8_t mac[crypto_auth_hmacsha256_BYTES];
    char signature[sodium_base64_ENCODED_LEN(sizeof(mac), BASE64)];
    crypto_auth_hmacsha256_state state;
    long long now = (long long)time(NULL);
    snprintf(head, sizeof(head), "msg_%s.%lld.", id, now);
    crypto_auth_hmacsha256_init(&state, hook->key, hook->key_size);
    crypto_auth_hmacsha256_update(&state, (const uint8_t *)head, strlen(head));
    crypto_auth_hmacsha256_update(&state, (const uint8_t *)body, strlen(body));
    crypto_auth_hmacsha256_final(&state, mac);
    sodium_bin2base64(signature, sizeof(signature), mac, sizeof(mac), BASE64);
    snprintf(fields[0], sizeof(fields[0]), "webhook-id: msg_%s", id);
    snprintf(fields[1], sizeof(fields[1]), "webhook-timestamp: %lld", now);
    snprintf(fields[2], sizeof(fields[2]), "webhook-signature: v1,%s", signature);
    struct remote_request request = {
        .method = "POST",
        .body = span_of_text(body),
        .fields = {"Content-Type: application/json", fields[0], fields[1], fields[2]}};
    hook->deadline_ms = clock_monotonic_ms() + RESPONSE_MS;
    return remote_follow(&hook->target, &request, stream);
}

/// Posts a webhook until the target accepts it, or the program is interrupted.
static int post(struct hook *hook, const char *body)
{
    struct remote_stream stream = {.receive = ignore_body, .poll = is_waiting, .context = hook};
    uint8_t random[16];
    char id[2 * sizeof(random) + 1];
    randombytes_buf(random, sizeof(random));
    hex_format(id, random, sizeof(random));
    for (uint32_t ms = RETRY_MS; !interrupted();
         ms = 2 * ms < RETRY_MAX_MS ? 2 * ms : RETRY_MAX_MS) {
        int code = attempt(hook, id, body, &stream);
        long status = hook->target.status;
        if (code != EXIT_FINE || (status >= 200 && status < 300) || interrupted())
            return code;
        if (status == 410)
            return print_error(EXIT_REFUSED, "%s: 410, the target wants no more webhooks",
                               hook->target.base);
        if (status != 0)
            snprintf(stream.error, sizeof(stream.error), "status %ld", status);
        else if (!is_waiting(hook))
            snprintf(stream.error, sizeof(stream.error), "no response");
        remark("%s: %s; retrying in %u s", hook->target.base, stream.error, ms / 1000);
        hook->deadline_ms = clock_monotonic_ms() + ms + randombytes_uniform(ms / 8);
        while (is_waiting(hook))
            usleep(100 * 1000);
    }
    return EXIT_FINE;
}

/// Delivers an event of a type.
/// @param document Borrowed; NULL: none.
static int deliver(struct hook *hook, const char *type, json_t *document)
{
    char timestamp[32];
    struct tm parts;
    time_t now = time(NULL);
    strftime(timestamp, sizeof(timestamp), "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&now, &parts));
    json_t *event = json_pack("{s:s, s:s, s:{s:O*}}", "type", type, "timestamp", timestamp, "data",
                              "document", document);
    char *body = json_dumps(event, JSON_COMPACT);
    int code = body ? post(hook, body) : print_error(EXIT_REFUSED, "out of memory");
    free(body);
    json_decref(event);
    return code;
}

/// Returns the current shard; NULL for the first one, whose id is that of a cluster without shards.
static const char *other_shard(const struct follow *follow)
{
    const char *shard = follow->remote->shard;
    return shard[0] != '\0' && strcmp(shard, SHARD_FIRST) != 0 ? shard : NULL;
}

static void on_prepare(struct follow *follow, bool is_late)
{
    const struct hook *hook = follow->context;
    const json_t *others = json_object_get(hook->state, "shards");
    const char *id = other_shard(follow)
                         ? json_string_value(json_object_get(others, other_shard(follow)))
                         : state_text(hook, "since");
    follow->request.path[1] = id ? id : hook->skips_old && !is_late ? "now" : "";
}

static int on_event(struct follow *follow, const json_t *data, const char *id)
{
    struct hook *hook = follow->context;
    const json_t *documents = json_object_get(data, "documents");
    int code = EXIT_FINE;
    if (json_is_true(json_object_get(data, "reset"))) {
        // The target now expects all documents, so the other shards must start over too.
        code = deliver(hook, "documents.reset", NULL);
        json_object_del(hook->state, "shards");
        json_object_del(hook->state, "since");
        hook->skips_old = false;
        follow->restarts++;
    }
    for (size_t i = 0; i < json_array_size(documents) && code == EXIT_FINE; i++)
        code = deliver(hook, "document.changed", json_array_get(documents, i));
    if (code != EXIT_FINE || !id || interrupted())
        return code;
    if (!other_shard(follow))
        return save(hook, hook->state, "since", id);
    if (!json_is_object(json_object_get(hook->state, "shards")))
        json_object_set_new(hook->state, "shards", json_object());
    return save(hook, json_object_get(hook->state, "shards"), other_shard(follow), id);
}

static int run_hook(const struct arguments *arguments)
{
    const char *target = arguments_value(arguments, "to");
    const char *prefix = arguments_value(arguments, "prefix");
    const char *path = arguments_value(arguments, "state");
    struct hook hook = {.state_path = path ? path : "weft-hook.json"};
    struct follow follow = {
        .request = {.path = {"/v1/changes?since=", "", "&prefix=", prefix ? prefix : ""},
                    .subject = "the change feed"},
        .per_shard = true,
        .prepare = on_prepare,
        .receive = on_event,
        .context = &hook};
    if (!target)
        return print_error(EXIT_USAGE, "needs --to URL");
    if (sodium_init() < 0)
        return print_error(EXIT_REFUSED, "libsodium cannot start");
    int code = remote_init_other(&hook.target, target);
    if (code == EXIT_FINE)
        code = load(&hook, target);
    if (code == EXIT_FINE)
        code = load_key(&hook, arguments_value(arguments, "secret"));
    hook.skips_old = !arguments_has(arguments, "all") && !state_text(&hook, "since") &&
                     !json_object_get(hook.state, "shards");
    if (code == EXIT_FINE)
        code = follow_run(&follow, arguments);
    remote_finish(&hook.target);
    json_decref(hook.state);
    return code;
}

static const struct command_option hook_options[] = {
    {"to", '\0', "URL", "where to post the webhooks"},
    {"secret", '\0', "FILE", "sign with this secret, in base64; default: a new one"},
    {"state", '\0', "FILE", "remember the progress here; default: weft-hook.json"},
    {"prefix", '\0', "TEXT", "only documents whose names begin with this"},
    {"all", '\0', NULL, "the first time, begin with all existing documents"},
    {.name = NULL},
};

const struct command hook_command = {
    .name = "hook",
    .arguments = "URL[,URL...]",
    .summary = "Post a signed webhook for each document that changes.",
    .details =
        "Retries until the target accepts, and resumes after a restart. Press Ctrl-C to stop.",
    .options = hook_options,
    .examples = {"weft hook http://127.0.0.1:9338 --to http://127.0.0.1:8000/webhook",
                 "weft hook http://a:9338,http://b:9338 --to https://app/hook --all"},
    .positional_min = 1,
    .positional_max = 1,
    .run = run_hook,
};
