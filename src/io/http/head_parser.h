// SPDX-License-Identifier: MIT
// Parses the head of an HTTP/1 request, strictly according to RFC 9112.
//
//   PATCH /v1/docs/a%2Fb?x=1 HTTP/1.1\r\n      method, path and query, still encoded
//   Host: localhost:9338\r\n                   the fields in enum http_field; others are ignored
//   \r\n
//
// Any input gives a head, "incomplete", or the status to refuse it with. Nothing is allocated;
// spans point into the input. Anything that two parsers could interpret differently is refused: two
// lengths, two hosts, folded lines, bare line ends. May include: base/.
#ifndef WEFT_IO_HTTP_HEAD_PARSER_H
#define WEFT_IO_HTTP_HEAD_PARSER_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

#define HTTP_HEAD_BYTES_MAX 16384U // request line and fields; company logins set large cookies
#define HTTP_FIELDS_MAX 100U       // lines

enum http_method {
    HTTP_GET,
    HTTP_HEAD,
    HTTP_PUT,
    HTTP_PATCH,
    HTTP_POST,
    HTTP_DELETE,
    HTTP_OPTIONS,
    HTTP_OTHER, // a method that weft does not use
};

/// Returns whether a method changes nothing (RFC 9110, 9.2.1).
static inline bool http_is_safe(enum http_method method)
{
    return method == HTTP_GET || method == HTTP_HEAD;
}

enum http_field {
    HTTP_ACCEPT,
    HTTP_ACCEPT_ENCODING,
    HTTP_AUTHORIZATION,
    HTTP_CONNECTION,
    HTTP_CONTENT_LENGTH,
    HTTP_CONTENT_TYPE,
    HTTP_COOKIE,
    HTTP_EXPECT,
    HTTP_FETCH_SITE,
    HTTP_FORWARDED,
    HTTP_FORWARDED_FOR, // its last line, which comes from the nearest proxy
    HTTP_HOST,
    HTTP_IF_MATCH,
    HTTP_IF_NONE_MATCH,
    HTTP_LAST_EVENT_ID,
    HTTP_ORIGIN,
    HTTP_PREFER,
    HTTP_TRANSFER_ENCODING,
    HTTP_UPGRADE,
    HTTP_USER_AGENT,
    HTTP_VIA,
    HTTP_WEFT_AUTHOR,
    HTTP_WEFT_ID,
    HTTP_WEBSOCKET_KEY,
    HTTP_WEBSOCKET_PROTOCOL,
    HTTP_WEBSOCKET_VERSION,
    HTTP_FIELD_COUNT
};

struct http_head {
    size_t size; // size of the head, including the blank line
    enum http_method method;
    bool keep_alive;         // the connection can be used for another request
    bool old;                // HTTP/1.0: no chunks, no 100 Continue
    bool chunked;            // the body is chunked
    bool expects;            // the client waits for 100 Continue
    bool websocket;          // requests WebSocket
    uint64_t content_length; // 0 if chunked
    struct span path;        // still encoded, without the query
    struct span shard;       // the NAME, if the server has removed /shard/NAME from the path
    struct span query;       // without the question mark; may be empty
    struct span fields[HTTP_FIELD_COUNT]; // trimmed; `data` NULL: missing
};

#define HTTP_HEAD_PARTIAL 0 // more bytes are needed
#define HTTP_HEAD_WHOLE 200 // `head_out` is complete

/// Parses a head.
/// @return HTTP_HEAD_PARTIAL, HTTP_HEAD_WHOLE, or the HTTP status to refuse it with: 400, 414, 431,
/// 501 (an unknown transfer coding) or 505. After a refusal, `head_out` may be partly filled.
int http_head_parse(struct http_head *head_out, struct span bytes);

/// Returns whether a comma-separated field contains `token`. Ignores case and parameters.
bool http_field_has(struct span field, const char *token);

/// Returns a text without the spaces and tabs around it.
struct span http_trim(struct span text);
/// Reads 1 to 18 decimal digits.
/// @return false if `digits` is anything else.
bool http_parse_number(uint64_t *number_out, struct span digits);
/// Returns the name of a method other than HTTP_OTHER. Static.
const char *http_method_name(enum http_method method);

/// Returns the value of a query parameter, still encoded. `data` is NULL if it is missing.
struct span http_query_get(struct span query, const char *name);

#endif
