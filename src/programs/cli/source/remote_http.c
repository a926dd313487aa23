// SPDX-License-Identifier: MIT
#include "programs/cli/source/remote_http.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/spans.h"
#include "io/curl_loader.h"
#include "io/system/clock.h"
#include "node/node.h"
#include "programs/cli/credential.h"

#define CONNECT_S 5L
#define REDIRECTS_MAX 12
#define REDIRECT_PAUSE_US 250000 // after two redirects in a row, until the shards' maps agree
#define SHORTAGE_WAIT_MS 60000U  // for a node that is short of memory
#define SHORTAGE_PAUSE_US 1000000
#define NOT_RUNNING "no node is running in %s; start it, or give another node's URL"
#define NO_CURL "libcurl.so.4 cannot be loaded; install it (libcurl4 on Debian)"

/// Finds the control socket of a data directory.
static int find_socket(struct remote *remote, const char *directory)
{
    snprintf(remote->base, sizeof(remote->base), "%.200s", directory);
    if (!unix_socket_path(remote->socket, &remote->directory_fd, directory, "control") ||
        access(directory, F_OK) != 0)
        return print_error(EXIT_REFUSED, "%s: %s; " REMOTE_URL_HELP, remote->base, strerror(errno));
    bool is_missing = access(remote->socket, F_OK) != 0;
    if (is_missing && errno == ENOTDIR)
        return print_error(EXIT_USAGE, "%s is a file, but this command needs a running node",
                           remote->base);
    if (is_missing)
        return print_error(EXIT_UNREACHABLE, NOT_RUNNING, remote->base);
    remote->curl = curl_easy_init();
    return remote->curl ? EXIT_OK : print_error(EXIT_REFUSED, NO_CURL);
}

int remote_init(struct remote *remote, const char *source)
{
    const char *url = source;
    memset(remote, 0, sizeof(*remote));
    remote->directory_fd = -1;
    weft_buffer_init(&remote->body, NULL);
    if (!strstr(source, "://"))
        return find_socket(remote, source);
    if (strncmp(url, "http://", 7) != 0 && strncmp(url, "https://", 8) != 0)
        return print_error(EXIT_USAGE, "%.200s: must look like http://HOST:PORT", url);
    size_t size = strlen(url);
    while (size > 0 && url[size - 1] == '/' && size > strlen("https://"))
        size--;
    if (size >= sizeof(remote->base))
        return print_error(EXIT_USAGE, "%.200s...: too long for a URL", url);
    memcpy(remote->base, url, size);
    char *host = strstr(remote->base, "://") + 3;
    if (*host == '\0' || *host == ':' || *host == '/' || strpbrk(host, "?#"))
        return print_error(EXIT_USAGE, "%s: must look like http://HOST:PORT", url);
    char *name = strrchr(host, '/');
    if (name && name - host > 6 && strncmp(name - 6, "/shard", 6) == 0 &&
        shard_name_valid(span_of_text(name + 1))) {
        snprintf(remote->shard, sizeof(remote->shard), "%s", name + 1);
        name[-6] = '\0';
    }
    remote->curl = curl_easy_init();
    return remote->curl ? EXIT_OK : print_error(EXIT_REFUSED, NO_CURL);
}

int remote_init_other(struct remote *remote, const char *url)
{
    *remote = (struct remote){.directory_fd = -1, .token = "", .other_url = url};
    weft_buffer_init(&remote->body, NULL);
    if (strncmp(url, "http://", 7) != 0 && strncmp(url, "https://", 8) != 0)
        return print_error(EXIT_USAGE, "%.200s: must begin with http:// or https://", url);
    // Messages show only the host, because the rest may be secret.
    const char *host = strstr(url, "://") + 3;
    const char *end = host + strcspn(host, "/?#");
    const char *at = memchr(host, '@', (size_t)(end - host));
    host = at ? at + 1 : host;
    snprintf(remote->base, sizeof(remote->base), "%.*s", (int)(end - host), host);
    remote->curl = curl_easy_init();
    return remote->curl ? EXIT_OK : print_error(EXIT_REFUSED, NO_CURL);
}

void remote_finish(struct remote *remote)
{
    if (remote->curl)
        curl_easy_cleanup(remote->curl);
    if (remote->directory_fd >= 0)
        close(remote->directory_fd);
    weft_buffer_finish(&remote->body);
}

/// Returns whether the body belongs into the request's file. A proxy's login page does not.
static bool is_download(const struct remote *remote)
{
    const char *type = NULL;
    if (!remote->file || remote->status != 200)
        return false;
    curl_easy_getinfo(remote->curl, CURLINFO_CONTENT_TYPE, &type);
    return type && span_begins(span_of_text(type), span_of_text(REMOTE_FILE_TYPE));
}

static size_t take_body(char *data, size_t size, size_t count, void *context)
{
    struct remote *remote = context;
    size_t bytes = size * count;
    curl_easy_getinfo(remote->curl, CURLINFO_RESPONSE_CODE, &remote->status);
    if (is_download(remote))
        return fwrite(data, 1, bytes, remote->file);
    if (remote->body.size + bytes > REMOTE_BODY_BYTES_MAX ||
        weft_buffer_append(&remote->body, data, bytes) != WEFT_OK)
        return 0;
    return bytes;
}

/// Copies the value of a header without its quotes, if the name matches and the value fits.
static void take_field(char *text_out, size_t room, const char *name, const char *line, size_t size)
{
    size_t length = strlen(name);
    if (size <= length || strncasecmp(line, name, length) != 0 || line[length] != ':')
        return;
    const char *at = line + length + 1;
    const char *end = line + size;
    const char *quote = memchr(at, '"', (size_t)(end - at));
    at = quote ? quote : at; // a cache that unpacks a response puts W/ before its ETag
    while (at < end && (*at == ' ' || *at == '"'))
        at++;
    while (end > at && (end[-1] == '\r' || end[-1] == '\n' || end[-1] == '"' || end[-1] == ' '))
        end--;
    if ((size_t)(end - at) >= room)
        return;
    memcpy(text_out, at, (size_t)(end - at));
    text_out[end - at] = '\0';
}

static size_t take_head(char *data, size_t size, size_t count, void *context)
{
    struct remote *remote = context;
    take_field(remote->etag, sizeof(remote->etag), "etag", data, size * count);
    take_field(remote->slots, sizeof(remote->slots), "weft-slots", data, size * count);
    take_field(remote->epoch, sizeof(remote->epoch), "x-weft-epoch", data, size * count);
    take_field(remote->version, sizeof(remote->version), "x-weft-version", data, size * count);
    take_field(remote->conflicts, sizeof(remote->conflicts), "x-weft-conflicts", data,
               size * count);
    take_field(remote->durability, sizeof(remote->durability), "x-weft-durability", data,
               size * count);
    return size * count;
}

/// Appends the URL and a NUL.
static enum weft_status put_url(struct weft_buffer *url, const struct remote *remote,
                                const struct remote_request *request)
{
    const char *base = remote->socket[0] != '\0' ? "http://localhost" : remote->base;
    if (remote->other_url)
        base = remote->other_url;
    enum weft_status status = weft_buffer_append(url, base, strlen(base));
    if (remote->shard[0] != '\0' &&
        (status || weft_buffer_append(url, "/shard/", strlen("/shard/")) ||
         weft_buffer_append(url, remote->shard, strlen(remote->shard))))
        return WEFT_NO_MEMORY;
    for (size_t i = 0; request->path[i] && status == WEFT_OK; i++) {
        char *escaped = i % 2 != 0 ? curl_easy_escape(NULL, request->path[i], 0) : NULL;
        const char *part = i % 2 != 0 ? escaped : request->path[i];
        status = part ? weft_buffer_append(url, part, strlen(part)) : WEFT_NO_MEMORY;
        curl_free(escaped);
    }
    return status == WEFT_OK ? weft_buffer_append(url, "", 1) : status;
}

static struct curl_slist *make_fields(const struct remote *remote,
                                      const struct remote_request *request)
{
    char line[CREDENTIAL_BYTES_MAX + 64];
    struct span token = remote->token ? span_of_text(remote->token) : credential();
    snprintf(line, sizeof(line), "Accept: %s",
             request->accept ? request->accept : "application/json");
    struct curl_slist *fields = curl_slist_append(NULL, line);
    if (token.size > 0) {
        snprintf(line, sizeof(line), "Authorization: Bearer %s", (const char *)token.data);
        fields = curl_slist_append(fields, line);
    }
    if (request->author) {
        char *escaped = curl_easy_escape(NULL, request->author, 0);
        snprintf(line, sizeof(line), "X-Weft-Author: %s", escaped ? escaped : "");
        fields = curl_slist_append(fields, line);
        curl_free(escaped);
    }
    if (request->replicas > 1) { // a node reads only the first Prefer
        snprintf(line, sizeof(line), "Prefer: wait=replicated:%" PRIu64 "%s", request->replicas,
                 request->hides_suggestions ? ", suggestions=hide" : "");
        fields = curl_slist_append(fields, line);
    } else if (request->hides_suggestions) {
        fields = curl_slist_append(fields, "Prefer: suggestions=hide");
    }
    for (size_t i = 0; request->fields[i]; i++)
        fields = curl_slist_append(fields, request->fields[i]);
    // Do not wait for "100 Continue".
    return curl_slist_append(fields, "Expect:");
}

static void set_options(struct remote *remote, const struct remote_request *request,
                        const char *url)
{
    CURL *curl = remote->curl;
    const char *method = request->method ? request->method : "GET";
    curl_easy_reset(curl);
    curl_easy_setopt(curl, CURLOPT_URL, url);
    curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L); // documents may be named . or ..
    curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, method);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, take_body);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, remote);
    curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, take_head);
    curl_easy_setopt(curl, CURLOPT_HEADERDATA, remote);
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, CONNECT_S);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT, request->optional ? CONNECT_S : 0L);
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, request->slow ? 0L : 1L);
    curl_easy_setopt(curl, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, REMOTE_STALL_S);
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_trust_environment(curl);
    if (!remote->other_url)
        curl_easy_setopt(curl, CURLOPT_PROXY, ""); // always connect to the node directly
    curl_easy_setopt(curl, CURLOPT_USERAGENT, "weft");
    if (remote->socket[0] != '\0')
        curl_easy_setopt(curl, CURLOPT_UNIX_SOCKET_PATH, remote->socket);
    if (method[0] == 'P') { // POST and PUT always have a body, even if it is empty
        curl_easy_setopt(curl, CURLOPT_POSTFIELDS,
                         request->body.size > 0 ? (const char *)request->body.data : "");
        curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)request->body.size);
    }
}

static size_t on_stream_data(char *data, size_t size, size_t count, void *context)
{
    struct remote *remote = context;
    struct span bytes = {(const uint8_t *)data, size * count};
    curl_easy_getinfo(remote->curl, CURLINFO_RESPONSE_CODE, &remote->status);
    if (remote->status != 200)
        return take_body(data, size, count, remote);
    return remote->stream->receive(remote->stream->context, bytes) ? bytes.size : 0;
}

static int on_stream_progress(void *context, curl_off_t expected, curl_off_t received,
                              curl_off_t to_send, curl_off_t sent)
{
    struct remote_stream *stream = context;
    (void)expected;
    (void)received;
    (void)to_send;
    (void)sent;
    return stream->poll(stream->context) ? 0 : 1;
}

/// Makes the handle's request, and receives the response.
static CURLcode transfer(struct remote *remote)
{
    remote->body.size = 0;
    remote->etag[0] = remote->epoch[0] = remote->version[0] = '\0';
    remote->conflicts[0] = remote->durability[0] = remote->slots[0] = '\0';
    if (remote->lock)
        pthread_mutex_unlock(remote->lock);
    CURLcode code = curl_easy_perform(remote->curl);
    if (remote->lock)
        pthread_mutex_lock(remote->lock);
    curl_easy_getinfo(remote->curl, CURLINFO_RESPONSE_CODE, &remote->status);
    return code;
}

/// Points the handle at the shard that the last response names. Other redirects are not followed,
/// because a proxy's login page must not get the credential.
/// @return false if there is no such shard, or if the request would lose its encryption.
static bool redirect(struct remote *remote)
{
    const char *url = NULL;
    if (remote->other_url || !remote_is(remote, 307, "moved"))
        return false;
    curl_easy_getinfo(remote->curl, CURLINFO_REDIRECT_URL, &url);
    bool is_encrypted = strncmp(remote->where, "https://", 8) == 0;
    const char *path = url ? strstr(url, "/v1/") : NULL;
    if (!path ||
        (strncmp(url, "https://", 8) != 0 && (is_encrypted || strncmp(url, "http://", 7) != 0)))
        return false;
    snprintf(remote->where, sizeof(remote->where), "%.*s", (int)(path - url), url);
    curl_easy_setopt(remote->curl, CURLOPT_URL, url);
    curl_easy_setopt(remote->curl, CURLOPT_UNIX_SOCKET_PATH, NULL);
    return true;
}

/// Sends a request and receives the response.
/// @param error_out Why that failed.
static CURLcode perform(struct remote *remote, const struct remote_request *request,
                        char error_out[CURL_ERROR_SIZE])
{
    struct weft_buffer url;
    weft_buffer_init(&url, NULL);
    remote->status = 0;
    snprintf(remote->where, sizeof(remote->where), "%s%s%s", remote->base,
             remote->shard[0] != '\0' ? "/shard/" : "", remote->shard);
    if (put_url(&url, remote, request) != WEFT_OK) {
        weft_buffer_finish(&url);
        return CURLE_OUT_OF_MEMORY;
    }
    struct curl_slist *fields = make_fields(remote, request);
    remote->file = request->file;
    error_out[0] = '\0';
    set_options(remote, request, (const char *)url.data);
    curl_easy_setopt(remote->curl, CURLOPT_HTTPHEADER, fields);
    curl_easy_setopt(remote->curl, CURLOPT_ERRORBUFFER, error_out);
    if (remote->stream) {
        curl_easy_setopt(remote->curl, CURLOPT_WRITEFUNCTION, on_stream_data);
        curl_easy_setopt(remote->curl, CURLOPT_XFERINFOFUNCTION, on_stream_progress);
        curl_easy_setopt(remote->curl, CURLOPT_XFERINFODATA, remote->stream);
        curl_easy_setopt(remote->curl, CURLOPT_NOPROGRESS, 0L);
        curl_easy_setopt(remote->curl, CURLOPT_LOW_SPEED_LIMIT, 0L); // a stream may be quiet
    }
    CURLcode code = transfer(remote);
    for (int i = 0; i < REDIRECTS_MAX && code == CURLE_OK && redirect(remote); i++) {
        if (i >= 2)
            usleep(REDIRECT_PAUSE_US);
        code = transfer(remote);
    }
    curl_slist_free_all(fields);
    weft_buffer_finish(&url);
    if (error_out[0] == '\0')
        snprintf(error_out, CURL_ERROR_SIZE, "%s", curl_easy_strerror(code));
    return code;
}

/// Prints why a request failed, and returns the exit code for it.
static int report_failure(const struct remote *remote, CURLcode code, const char *why)
{
    if (code == CURLE_OUT_OF_MEMORY)
        return print_error(EXIT_REFUSED, "out of memory");
    if (code == CURLE_URL_MALFORMAT)
        return print_error(EXIT_USAGE, "%s: must look like http://HOST:PORT (%s)", remote->where,
                           why);
    if (code == CURLE_WRITE_ERROR && remote->file)
        return print_error(EXIT_REFUSED, "cannot write the output; is its disk full?");
    if (code == CURLE_WRITE_ERROR)
        return print_error(EXIT_REFUSED,
                           "%s: the answer is too large for the memory of this machine",
                           remote->where);
    // A node that was killed leaves its control socket behind.
    if (code == CURLE_COULDNT_CONNECT && remote->socket[0] != '\0' && !strstr(remote->where, "://"))
        return print_error(EXIT_UNREACHABLE, NOT_RUNNING, remote->base);
    if (code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_WEIRD_SERVER_REPLY)
        return print_error(EXIT_UNREACHABLE,
                           "%s does not speak HTTP; is this a node's client port?", remote->where);
    if (code == CURLE_SSL_CONNECT_ERROR)
        return print_error(EXIT_UNREACHABLE, "%s does not speak TLS; use http:// for a node",
                           remote->where);
    if (code == CURLE_SSL_CACERT_BADFILE)
        return print_error(EXIT_UNREACHABLE,
                           "%s: no certificates to check it with (install ca-certificates); use "
                           "http:// for a node",
                           remote->where);
    return print_error(EXIT_UNREACHABLE, "%s: %s", remote->where, why);
}

bool remote_has_cause(const struct remote *remote, enum memory_refusal refusal)
{
    char text[REMOTE_DETAIL_BYTES];
    if (remote->status != 413 && remote->status != 503)
        return false;
    remote_problem(text, remote, "cause");
    if (text[0] != '\0')
        return strcmp(text, memory_refusal_name(refusal)) == 0;

    // During an upgrade, the node may still be of 1.5.0, which names no cause.
    remote_problem(text, remote, "detail");
    return (refusal == MEMORY_REFUSED_SHORT && strcmp(text, MEMORY_SHORT_TEXT) == 0) ||
           (refusal == MEMORY_REFUSED_SHARE && strstr(text, MEMORY_SHARE_WORDS));
}

/// Returns whether the node has done nothing, for one of the reasons that soon pass.
static bool must_wait(const struct remote *remote)
{
    return remote_has_cause(remote, MEMORY_REFUSED_SHORT) ||
           remote_has_cause(remote, MEMORY_REFUSED_LAG);
}

/// @return false if a signal has ended the pause.
static bool pause_unlocked(const struct remote *remote)
{
    if (remote->lock)
        pthread_mutex_unlock(remote->lock);
    int result = usleep(SHORTAGE_PAUSE_US);
    if (remote->lock)
        pthread_mutex_lock(remote->lock);
    return result == 0;
}

/// Repeats a request until a shortage is over. All requests of this process share the time for
/// that, so that a folder of large files does not wait a minute for each.
static CURLcode outlast_shortage(struct remote *remote, const struct remote_request *request,
                                 char error_out[CURL_ERROR_SIZE])
{
    static _Atomic uint64_t end_ms; // 0: no shortage
    CURLcode code = CURLE_OK;
    uint64_t deadline_ms = end_ms;
    if (deadline_ms == 0) {
        end_ms = deadline_ms = clock_monotonic_ms() + SHORTAGE_WAIT_MS;
        print_error(EXIT_OK, "%s %s; waiting for up to a minute", remote->where,
                    remote_has_cause(remote, MEMORY_REFUSED_LAG) ? "is ahead of another node"
                                                                 : "is short of memory");
    }
    while (code == CURLE_OK && must_wait(remote)) {
        if (clock_monotonic_ms() >= deadline_ms || !pause_unlocked(remote))
            return code;
        code = perform(remote, request, error_out);
    }
    end_ms = 0;
    return code;
}

int remote_call(struct remote *remote, const struct remote_request *request)
{
    char error[CURL_ERROR_SIZE];
    CURLcode code = perform(remote, request, error);
    while (code == CURLE_OK && clock_monotonic_ms() < remote->behind_until_ms &&
           remote_is(remote, 503, "behind") && pause_unlocked(remote))
        code = perform(remote, request, error);
    if (code == CURLE_OK && !request->optional && !remote->is_impatient && must_wait(remote))
        code = outlast_shortage(remote, request, error);
    if (code != CURLE_OK && request->optional)
        return EXIT_UNREACHABLE;
    return code == CURLE_OK ? EXIT_OK : report_failure(remote, code, error);
}

int remote_follow(struct remote *remote, const struct remote_request *request,
                  struct remote_stream *stream)
{
    remote->stream = stream;
    CURLcode code = perform(remote, request, stream->error);
    remote->stream = NULL;
    if (remote->other_url && code != CURLE_URL_MALFORMAT)
        return EXIT_OK; // its owner may repair anything else
    switch (code) {
    case CURLE_OK:
        snprintf(stream->error, sizeof(stream->error), "the node closed the connection");
        return EXIT_OK;
    case CURLE_COULDNT_CONNECT: // libcurl's own text differs with each attempt
        snprintf(stream->error, sizeof(stream->error), "cannot connect");
        return EXIT_OK;
    case CURLE_SSL_CONNECT_ERROR: // a server that is stopping may hang up during the handshake
        return stream->was_reached ? EXIT_OK : report_failure(remote, code, stream->error);
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_URL_MALFORMAT:
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY:
    case CURLE_OUT_OF_MEMORY:
        return report_failure(remote, code, stream->error);
    default:
        return EXIT_OK;
    }
}

void remote_problem(char text_out[REMOTE_DETAIL_BYTES], const struct remote *remote,
                    const char *key)
{
    json_t *problem = json_loadb((const char *)remote->body.data, remote->body.size, 0, NULL);
    const char *text = json_string_value(json_object_get(problem, key));
    snprintf(text_out, REMOTE_DETAIL_BYTES, "%s", text ? text : "");
    json_decref(problem);
}

bool remote_is(const struct remote *remote, long status, const char *reason)
{
    char given[REMOTE_DETAIL_BYTES];
    if (remote->status != status)
        return false;
    remote_problem(given, remote, "reason");
    return strcmp(given, reason) == 0;
}

long remote_node_status(const struct remote *remote)
{
    if (remote->epoch[0] != '\0')
        return remote->status;
    json_t *body =
        json_loadb((const char *)remote->body.data, remote->body.size, JSON_ALLOW_NUL, NULL);
    bool is_problem = json_is_string(json_object_get(body, "reason")) &&
                      json_integer_value(json_object_get(body, "status")) == remote->status;
    bool is_from_node = remote->status < 300 ? json_is_object(body) : is_problem;
    json_decref(body);
    return is_from_node ? remote->status : 0;
}

/// Returns whether the last response redirects from http:// to the same path with https://.
static bool needs_tls(const struct remote *remote)
{
    const char *from = NULL;
    const char *to = NULL;
    curl_easy_getinfo(remote->curl, CURLINFO_EFFECTIVE_URL, &from);
    curl_easy_getinfo(remote->curl, CURLINFO_REDIRECT_URL, &to);
    return from && to && strncmp(from, "http://", 7) == 0 && strncmp(to, "https://", 8) == 0 &&
           strcmp(from + 7 + strcspn(from + 7, "/"), to + 8 + strcspn(to + 8, "/")) == 0;
}

int remote_refusal(const struct remote *remote, const struct remote_request *request)
{
    char subject[300];
    char reason[REMOTE_DETAIL_BYTES];
    char detail[REMOTE_DETAIL_BYTES];
    const char *where = remote->where;
    long status = remote->status;
    remote_problem(reason, remote, "reason");
    remote_problem(detail, remote, "detail");
    if (remote_node_status(remote) == 0 && needs_tls(remote))
        return print_error(EXIT_REFUSED, "%s " REMOTE_TLS_HELP, where);
    if (remote_node_status(remote) == 0)
        snprintf(reason, sizeof(reason), "from something that is not a weft node");
    if (request->subject)
        snprintf(subject, sizeof(subject), "%s", request->subject);
    else
        snprintf(subject, sizeof(subject), "document \"%.200s\"", request->path[1]);
    if (status == 404 && strcmp(reason, "no_document") != 0)
        return print_error(EXIT_REFUSED,
                           "%s does not know this request; is this a node's client port?", where);
    if (status == 404 && (detail[0] == '\0' || strcmp(detail, "no such document") == 0))
        return print_error(EXIT_DIFFERENT, "%s: no %s", where, subject);
    if (status == 404)
        return print_error(EXIT_DIFFERENT, "%s: %s: %s", where, subject, detail);
    if (remote_is(remote, 307, "moved"))
        return print_error(EXIT_UNREACHABLE,
                           "%s: %s: not following the redirect to %s, which leads in a circle or "
                           "from https to http",
                           where, subject, detail);
    if ((status == 401 || status == 403) && remote->socket[0] != '\0' && strstr(where, "://") &&
        credential().size == 0)
        return print_error(
            EXIT_REFUSED,
            "%s: ask the shard at %s; use one of its data directories, WEFT_TOKEN or --token",
            subject, where);
    enum exit_code code = strcmp(reason, "quarantined") == 0    ? EXIT_DAMAGED
                          : strcmp(reason, "newer_format") == 0 ? EXIT_REFUSED
                          : status >= 502 && status <= 504      ? EXIT_UNREACHABLE
                                                                : EXIT_REFUSED;
    bool needs_token =
        status == 401 || (status == 403 && credential().size == 0 && remote->socket[0] == '\0');
    return print_error(code, "%s: %s: %ld %s%s%s%s", where, subject, status, reason,
                       detail[0] != '\0' ? ": " : "", detail,
                       needs_token ? "; " REMOTE_TOKEN_HELP : "");
}

int remote_expect(struct remote *remote, const struct remote_request *request)
{
    int code = remote_call(remote, request);
    if (code != EXIT_OK)
        return code;
    bool is_change = request->method && !request->accept;
    long status = is_change ? remote_node_status(remote) : remote->status;
    if (status < 200 || status >= 300)
        return remote_refusal(remote, request);
    // A document may look like anything, but a node always sends its epoch.
    if (request->accept && !request->file && remote->epoch[0] == '\0')
        return print_error(EXIT_REFUSED, "%s: the answer is from something that is not a weft node",
                           remote->where);
    if (request->file && !is_download(remote))
        return print_error(EXIT_REFUSED,
                           "%s%s: the answer is not a gzip file; is this a weft node?",
                           remote->where, request->path[0]);
    return EXIT_OK;
}

int remote_json(struct remote *remote, json_t **json_out, const struct remote_request *request)
{
    int code = remote_expect(remote, request);
    if (code != EXIT_OK)
        return code;
    // Texts may contain U+0000, and so may the titles and first lines in a list.
    json_t *json =
        json_loadb((const char *)remote->body.data, remote->body.size, JSON_ALLOW_NUL, NULL);
    if (!json)
        return print_error(EXIT_REFUSED, "%s%s: the answer is not JSON; is this a weft node?",
                           remote->where, request->path[0]);
    *json_out = json;
    return EXIT_OK;
}

int remote_once(const char *source, const struct remote_request *request, json_t **response_out)
{
    struct remote remote;
    int code = remote_init(&remote, source);
    if (code == EXIT_OK)
        code = response_out ? remote_json(&remote, response_out, request)
                            : remote_expect(&remote, request);
    remote_finish(&remote);
    return code;
}

int remote_post(const char *source, const char *path, const char *subject, json_t *body,
                json_t **response_out)
{
    char *text = json_dumps(body, JSON_COMPACT);
    json_decref(body);
    if (!text)
        return print_error(EXIT_USAGE, "names must be UTF-8");
    struct remote_request request = {
        .method = "POST", .path = {path}, .subject = subject, .body = span_of_text(text)};
    int code = remote_once(source, &request, response_out);
    free(text);
    return code;
}

/// Returns on how many disks the node reports the edit to be.
static uint64_t disks_of(const struct remote *remote)
{
    uint64_t disks = 1;
    sscanf(remote->durability, "replicated:%" SCNu64, &disks);
    return disks;
}

int remote_print_state(const struct remote *remote, const char *name, uint64_t replicas)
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
    print_notice("%s: %" JSON_INTEGER_FORMAT " characters, digest %s, %s", name,
                 json_integer_value(json_object_get(state, "length")), digest ? digest : "-",
                 where);
    json_decref(state);
    return disks < replicas ? EXIT_DIFFERENT : EXIT_OK;
}
