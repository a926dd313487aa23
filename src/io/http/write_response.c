// SPDX-License-Identifier: MIT
// Implements the outgoing part of io/http/http.h: answers, streams, and the end of a connection.
#include "io/http/http.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "codec/wire.h"
#include "io/http/connection.h"
#include "io/http/problem.h"
#include "node/memory_refusal.h"

#define ORIGIN_BYTES_MAX 300U // SCHEME://HOST:PORT
#define HEAD_BYTES_MAX (HTTP_FIELDS_BYTES_MAX + ORIGIN_BYTES_MAX + 700)
#define BUFFERS_MAX 3

/// Data that the kernel did not accept at once.
struct rest {
    uv_write_t write;
    struct http_connection *connection;
    size_t size;              // of the memory that it holds
    struct weft_buffer taken; // a body that was not copied
    uint8_t bytes[];
};

const char *http_status_text(uint16_t status)
{
    static const struct {
        uint16_t status;
        const char *text;
    } texts[] = {
        {200, "OK"},
        {201, "Created"},
        {202, "Accepted"},
        {204, "No Content"},
        {304, "Not Modified"},
        {307, "Temporary Redirect"},
        {400, "Bad Request"},
        {401, "Unauthorized"},
        {403, "Forbidden"},
        {404, "Not Found"},
        {405, "Method Not Allowed"},
        {406, "Not Acceptable"},
        {408, "Request Timeout"},
        {409, "Conflict"},
        {411, "Length Required"},
        {410, "Gone"},
        {412, "Precondition Failed"},
        {413, "Content Too Large"},
        {415, "Unsupported Media Type"},
        {421, "Misdirected Request"},
        {422, "Unprocessable Content"},
        {423, "Locked"},
        {426, "Upgrade Required"},
        {431, "Request Header Fields Too Large"},
        {500, "Internal Server Error"},
        {501, "Not Implemented"},
        {503, "Service Unavailable"},
        {504, "Gateway Timeout"},
        {505, "HTTP Version Not Supported"},
        {507, "Insufficient Storage"},
    };
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
        if (texts[i].status == status)
            return texts[i].text;
    return "Unknown";
}

// ----------------------------------------------------------------------------------------- writing

static void rest_destroy(struct rest *rest)
{
    http_uncharge(rest->connection, rest->size);
    weft_buffer_finish(&rest->taken);
    free(rest);
}

static void on_write(uv_write_t *write, int status)
{
    struct rest *rest = (struct rest *)write;
    struct http_connection *connection = rest->connection;
    rest_destroy(rest);
    if (connection->state == HTTP_CLOSING)
        return;
    if (status != 0) {
        http_close(connection);
        return;
    }
    if (uv_stream_get_write_queue_size((uv_stream_t *)&connection->tcp) > 0)
        return;
    if (connection->state == HTTP_WRITING) {
        http_complete_response(connection);
    } else if (connection->state == HTTP_DOWNLOADING) {
        http_enqueue(connection);
    } else if (connection->state == HTTP_STREAMING && connection->blocked) {
        connection->blocked = false;
        connection->http->config.writable(connection->http->config.context, connection);
    }
}

/// Copies the rest of the buffers and lets libuv write it.
/// @param body NULL, or the owner of the last buffer; its memory is taken instead of copied.
/// @return false if the connection may not hold that much.
static bool write_rest(struct http_connection *connection, const uv_buf_t *buffers, int count,
                       size_t skip, struct weft_buffer *body)
{
    int copied = body ? count - 1 : count;
    size_t size = 0;
    for (int i = 0; i < copied; i++)
        size += buffers[i].len;
    size -= skip < size ? skip : size;
    size_t held = size + (body ? body->size : 0);
    if (!http_charge(connection, held))
        return false;
    struct rest *rest = malloc(sizeof(*rest) + size);
    if (!rest) {
        http_uncharge(connection, held);
        return false;
    }
    *rest = (struct rest){.connection = connection, .size = held};
    weft_buffer_init(&rest->taken, NULL);
    size_t at = 0;
    for (int i = 0; i < copied; i++) {
        size_t skipped = skip < buffers[i].len ? skip : buffers[i].len;
        memcpy(rest->bytes + at, buffers[i].base + skipped, buffers[i].len - skipped);
        at += buffers[i].len - skipped;
        skip -= skipped;
    }
    uv_buf_t parts[2] = {uv_buf_init((char *)rest->bytes, (unsigned)size)};
    if (body) {
        parts[1] = uv_buf_init((char *)body->data + skip, (unsigned)(body->size - skip));
        rest->taken = *body;
        weft_buffer_init(body, &rest->taken.allocator);
    }
    uv_stream_t *stream = (uv_stream_t *)&connection->tcp;
    if (uv_write(&rest->write, stream, parts, body ? 2 : 1, on_write) != 0) {
        rest_destroy(rest);
        return false;
    }
    return true;
}

/// Writes as much as the kernel accepts now, and the rest later. Closes the connection on failure.
/// @param body As for write_rest().
static void write_all(struct http_connection *connection, const uv_buf_t *buffers, int count,
                      struct weft_buffer *body)
{
    uv_stream_t *stream = (uv_stream_t *)&connection->tcp;
    size_t size = 0;
    for (int i = 0; i < count; i++)
        size += buffers[i].len;
    if (size == 0)
        return;
    int written = uv_stream_get_write_queue_size(stream) > 0
                      ? 0
                      : uv_try_write(stream, buffers, (unsigned)count);
    if (written == UV_EAGAIN)
        written = 0;
    if (written < 0 ||
        ((size_t)written < size && !write_rest(connection, buffers, count, (size_t)written, body)))
        http_close(connection);
}

static bool is_drained(const struct http_connection *connection)
{
    return uv_stream_get_write_queue_size((const uv_stream_t *)&connection->tcp) == 0;
}

static uv_buf_t buffer_of(struct span bytes)
{
    union {
        const uint8_t *bytes;
        char *base; // libuv only reads it
    } cast = {.bytes = bytes.data};
    return uv_buf_init(cast.base, (unsigned)bytes.size);
}

// ----------------------------------------------------------------------------------------- after a
// response

static void on_shutdown(uv_shutdown_t *shutdown, int status)
{
    (void)shutdown;
    (void)status; // the connection ends when the peer closes it or the time is over
}

/// Ends our side, and waits a moment for the peer to close. If we closed first and the peer sent
/// more data, a response on its way would be lost.
static void linger(struct http_connection *connection)
{
    uint64_t now_ms = loop_now_ms(connection->http->config.loop);
    connection->state = HTTP_LINGERING;
    connection->deadline_ms = now_ms + HTTP_LINGER_MS;
    http_bytes_free(connection, &connection->body);
    if (connection->ended ||
        uv_shutdown(&connection->shutdown, (uv_stream_t *)&connection->tcp, on_shutdown) != 0) {
        http_close(connection);
        return;
    }
    http_read_on(connection);
}

void http_complete_response(struct http_connection *connection)
{
    if (connection->keep_alive && !connection->unread_body)
        http_next_request(connection);
    else
        linger(connection);
}

// --------------------------------------------------------------------------------------- responses

static const char *date(struct http *http)
{
    time_t now = time(NULL);
    if ((uint64_t)now != http->date_second) {
        struct tm utc;
        http->date_second = (uint64_t)now;
        gmtime_r(&now, &utc);
        strftime(http->date, sizeof(http->date), "%a, %d %b %Y %H:%M:%S GMT", &utc);
    }
    return http->date;
}

static bool may_have_body(uint16_t status)
{
    return status >= 200 && status != 204 && status != 304;
}

void http_allow_cors(struct http_connection *connection)
{
    connection->shared = connection->head.fields[HTTP_ORIGIN].size <= ORIGIN_BYTES_MAX;
}

/// Writes the fields that let a page of another origin read the response and some of its headers.
static void write_cors_headers(char *text, size_t size, const struct http_connection *connection)
{
    struct span origin = connection->head.fields[HTTP_ORIGIN];
    text[0] = '\0';
    if (connection->shared && origin.size > 0) {
        snprintf(text, size,
                 "Access-Control-Allow-Origin: %.*s\r\nVary: Origin\r\n"
                 "Access-Control-Expose-Headers: ETag, Retry-After, Weft-Slots, "
                 "X-Weft-Conflicts, X-Weft-Durability, X-Weft-Epoch, X-Weft-Version\r\n",
                 (int)origin.size, (const char *)origin.data);
    }
}

static size_t write_head(char *text, struct http_connection *connection,
                         const struct http_response *response)
{
    assert(!response->fields || strlen(response->fields) <= HTTP_FIELDS_BYTES_MAX);
    char length[64] = "";
    char sharing[ORIGIN_BYTES_MAX + 200];
    write_cors_headers(sharing, sizeof(sharing), connection);
    if (response->stream && connection->chunked)
        snprintf(length, sizeof(length), "Transfer-Encoding: chunked\r\n");
    else if (response->length > 0)
        snprintf(length, sizeof(length), "Content-Length: %zu\r\n", (size_t)response->length);
    else if (!response->stream && may_have_body(response->status))
        snprintf(length, sizeof(length), "Content-Length: %zu\r\n", response->body.size);
    int size =
        snprintf(text, HEAD_BYTES_MAX,
                 "HTTP/1.1 %u %s\r\nDate: %s\r\n%s%s%s%s%s%s%s%s"
                 "X-Content-Type-Options: nosniff\r\n\r\n",
                 response->status, http_status_text(response->status), date(connection->http),
                 !response->content_type ? "" : "Content-Type: ",
                 !response->content_type ? "" : response->content_type,
                 !response->content_type ? "" : "\r\n", length,
                 !response->fields ? "" : response->fields, sharing,
                 connection->http->config.https && !http_is_trusted(connection)
                     ? "Strict-Transport-Security: max-age=31536000\r\n"
                     : "",
                 connection->keep_alive ? (connection->head.old ? "Connection: keep-alive\r\n" : "")
                                        : "Connection: close\r\n");
    assert(size > 0 && (size_t)size < HEAD_BYTES_MAX);
    return (size_t)size;
}

static int write_chunk(uv_buf_t buffers[BUFFERS_MAX], char size_line[24], bool chunked,
                       struct span piece)
{
    static char line_end[] = "\r\n";
    if (!chunked) {
        buffers[0] = buffer_of(piece);
        return 1;
    }
    int size = snprintf(size_line, 24, "%zx\r\n", piece.size);
    buffers[0] = uv_buf_init(size_line, (unsigned)size);
    buffers[1] = buffer_of(piece);
    buffers[2] = uv_buf_init(line_end, 2);
    return 3;
}

static void begin_download(struct http_connection *connection, const struct http_response *response)
{
    char head[HEAD_BYTES_MAX];
    assert(response->stream && response->body.size == 0 && !connection->bodiless);
    connection->state = HTTP_DOWNLOADING;
    connection->chunked = response->gzip;
    connection->gzip = (struct gzip){0};
    connection->keep_alive &= !response->close && !connection->http->draining;
    connection->deadline_ms = loop_now_ms(connection->http->config.loop) + HTTP_STALL_MS;
    http_bytes_free(connection, &connection->body);
    if (!http_charge(connection, (size_t)response->held_bytes)) {
        http_close(connection);
        return;
    }
    connection->download_bytes = (size_t)response->held_bytes;
    connection->unsent = (size_t)response->length;
    uv_buf_t buffer = uv_buf_init(head, (unsigned)write_head(head, connection, response));
    write_all(connection, &buffer, 1, NULL);
}

void http_respond(struct http_connection *connection, const struct http_response *response)
{
    char head[HEAD_BYTES_MAX];
    char size_line[24];
    uv_buf_t buffers[1 + BUFFERS_MAX];
    int count = 1;
    if (connection->state == HTTP_CLOSING) {
        connection->responded = !response->stream; // the owner of a stream must still be told
        return;
    }
    assert(connection->state == HTTP_WAITING || connection->state == HTTP_BODY ||
           connection->state == HTTP_READING);
    http_uncount(connection);
    connection->responded = true;
    connection->queue_seen = 0;
    if (response->length > 0) {
        begin_download(connection, response);
        return;
    }
    connection->chunked = response->stream && !connection->head.old;
    bool stream = response->stream && !connection->bodiless;
    if (response->close || connection->unread_body || connection->http->draining ||
        (stream && !connection->chunked))
        connection->keep_alive = false;
    size_t head_size = write_head(head, connection, response);
    buffers[0] = uv_buf_init(head, (unsigned)head_size);
    if (!connection->bodiless && may_have_body(response->status) && response->body.size > 0)
        count += write_chunk(buffers + 1, size_line, stream && connection->chunked, response->body);
    uint64_t now_ms = loop_now_ms(connection->http->config.loop);
    connection->state = stream ? HTTP_STREAMING : HTTP_WRITING;
    connection->deadline_ms = now_ms + HTTP_STALL_MS;
    connection->comment_ms = now_ms + HTTP_COMMENT_MS;
    write_all(connection, buffers, count, count == 2 ? response->buffer : NULL);
    if (connection->state == HTTP_WRITING && is_drained(connection))
        http_complete_response(connection);
    else if (connection->state == HTTP_STREAMING && connection->ended)
        http_close(connection);
}

static void refuse(struct http_connection *connection, uint16_t status, const char *cause,
                   const char *why)
{
    connection->http->counts.refused++;
    connection->keep_alive = false;
    http_problem_for(connection, status, http_problem_code(status), cause, why, NULL);
}

void http_refuse(struct http_connection *connection, int status, const char *why)
{
    refuse(connection, (uint16_t)status, NULL, why);
}

void http_refuse_memory(struct http_connection *connection)
{
    refuse(connection, 503, memory_refusal_name(MEMORY_REFUSED_SHORT), MEMORY_SHORT_TEXT);
}

// ----------------------------------------------------------------------------------------- streams

static void write_last_chunk(struct http_connection *connection)
{
    static char last[] = "0\r\n\r\n";
    if (connection->chunked) {
        uv_buf_t buffer = uv_buf_init(last, sizeof(last) - 1);
        write_all(connection, &buffer, 1, NULL);
    }
}

static void continue_download(struct http_connection *connection, struct span piece)
{
    char size_line[24];
    uv_buf_t buffers[BUFFERS_MAX];
    struct weft_buffer compressed;
    assert(piece.size <= connection->unsent);
    connection->unsent -= piece.size;
    weft_buffer_init(&compressed, NULL);
    if (connection->chunked && piece.size > 0) {
        if (!gzip_put(&compressed, &connection->gzip, piece, connection->unsent == 0)) {
            http_close(connection);
            goto out;
        }
        piece = span_of_buffer(&compressed);
    }
    connection->queue_seen = 0; // it has read the last piece
    quota_renew(&connection->conn_usage);
    int count = write_chunk(buffers, size_line, connection->chunked && piece.size > 0, piece);
    write_all(connection, buffers, count, NULL);
    if (connection->state == HTTP_DOWNLOADING && is_drained(connection))
        http_enqueue(connection);
out:
    weft_buffer_finish(&compressed);
}

static void end_download(struct http_connection *connection)
{
    http_unqueue(connection);
    http_uncharge(connection, connection->download_bytes);
    connection->download_bytes = 0;
    connection->state = HTTP_WRITING;
    if (connection->unsent > 0)
        http_close(connection);
    else
        write_last_chunk(connection);
    if (connection->state == HTTP_WRITING && is_drained(connection))
        http_complete_response(connection);
}

bool http_stream(struct http_connection *connection, struct span piece)
{
    char size_line[24];
    uv_buf_t buffers[BUFFERS_MAX];
    if (connection->state == HTTP_DOWNLOADING)
        continue_download(connection, piece);
    if (connection->state != HTTP_STREAMING)
        return false;
    if (piece.size > 0) { // an empty chunk would end the stream
        int count = write_chunk(buffers, size_line, connection->chunked, piece);
        write_all(connection, buffers, count, NULL);
        connection->comment_ms = loop_now_ms(connection->http->config.loop) + HTTP_COMMENT_MS;
    }
    if (is_drained(connection))
        quota_renew(&connection->conn_usage); // it reads, so it is useful
    connection->blocked = connection->state != HTTP_STREAMING || !is_drained(connection);
    return !connection->blocked;
}

void http_stream_comment(struct http_connection *connection)
{
    static const char comment[] = ":\n\n";
    if (is_drained(connection)) {
        bool blocked = connection->blocked;
        http_stream(connection, (struct span){(const uint8_t *)comment, sizeof(comment) - 1});
        connection->blocked |= blocked;
    }
}

void http_stream_end(struct http_connection *connection)
{
    if (connection->state == HTTP_CLOSING) {
        connection->responded = true;
        return;
    }
    if (connection->state == HTTP_DOWNLOADING)
        end_download(connection);
    if (connection->state != HTTP_STREAMING)
        return;
    connection->state = HTTP_WRITING;
    write_last_chunk(connection);
    if (connection->state == HTTP_WRITING && is_drained(connection))
        http_complete_response(connection);
}

void http_stream_cut(struct http_connection *connection)
{
    write_last_chunk(connection);
    http_close(connection);
}
