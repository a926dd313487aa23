// SPDX-License-Identifier: MIT
// Files that a node serves unchanged: its pages, and modules for pages on other servers.
//
//   GET /client.js                    ->  200, its text; compressed if the client accepts that
//   If-None-Match: "its hash"         ->  304
//   GET /client.js?v=its hash         ->  200, and browsers never ask again
//
// Nothing is computed for a request. The build creates all forms of a file and its hash. May
// include: io/http/http.h, io/http/head_parser.h.
#ifndef WEFT_IO_HTTP_ASSETS_H
#define WEFT_IO_HTTP_ASSETS_H

#include <stddef.h>

#include "base/bytes.h"
#include "io/http/head_parser.h"
#include "io/http/http.h"

#define HTTP_ASSET_HASH_DIGITS 32
#define HTTP_ASSET_SOURCES_MAX (HTTP_FIELDS_BYTES_MAX - 768U) // the rest is for all other fields

/// A file. Everything in it is static.
struct http_asset {
    const char *path;         // as requested: "/client.js"
    const char *content_type; // including the charset
    const char *hash;         // of the uncompressed bytes; HTTP_ASSET_HASH_DIGITS hex digits
    // Content-Security-Policy of a page, with connect-src at the end. NULL: not a page, but a
    // module for other pages.
    const char *policy;
    struct span plain;
    struct span gzip;    // the same, compressed; empty if that would not be shorter
    size_t text_at;      // where page_prerender.h inserts a document's text, in `plain`; 0: nowhere
    size_t gzip_text_at; // the same in `gzip`, between two blocks that do not depend on each other
    struct span brotli;  // smaller still; only the editor's large files have it
};

struct http_assets {
    const struct http_asset *items;
    size_t count;
};

/// The asset of a path, or NULL.
const struct http_asset *http_asset_find(const struct http_assets *assets, struct span path);

/// Answers a GET or HEAD.
/// @param head The request's.
/// @param sources Other addresses that a page may connect to, as written by http_origin_sources();
/// at most HTTP_ASSET_SOURCES_MAX including its NUL.
void http_asset_serve(const struct http_asset *asset, struct http_connection *connection,
                      const struct http_head *head, const char *sources);

/// Answers with a body that was made of the asset for this asker alone, whose browser keeps it for
/// who goes back to it while the node is away, unless it is `secret`.
void http_asset_serve_once(const struct http_asset *asset, struct http_connection *connection,
                           const char *sources, struct span body, bool gzip, bool secret);

/// Returns whether an Accept-Encoding field accepts gzip. `data` may be NULL.
bool http_takes_gzip(struct span accept_encoding);

#endif
