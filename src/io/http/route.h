// SPDX-License-Identifier: MIT
// Finds the resource for a path, and its methods. May include: io/http/head.h.
#ifndef WEFT_IO_HTTP_ROUTE_H
#define WEFT_IO_HTTP_ROUTE_H

#include "io/http/head.h"

enum http_route_kind {
    HTTP_ROUTE_NONE,
    HTTP_ROUTE_ASSET, // outside /v1: a file, if there is one with that path
    HTTP_ROUTE_DOCUMENTS,
    HTTP_ROUTE_DOCUMENT,
    HTTP_ROUTE_DIGEST,
    HTTP_ROUTE_CHANGES,
    HTTP_ROUTE_ALL_CHANGES,
    HTTP_ROUTE_VERSIONS,
    HTTP_ROUTE_TIMES,
    HTTP_ROUTE_RESTORE,
    HTTP_ROUTE_RENEW,
    HTTP_ROUTE_ERASE,
    HTTP_ROUTE_RECOVERIES,
    HTTP_ROUTE_RECOVERY,
    HTTP_ROUTE_MEMBERS,
    HTTP_ROUTE_STATUS,
    HTTP_ROUTE_ACCESSES,
    HTTP_ROUTE_ACCESS, // to a document; POST: grant or revoke
    HTTP_ROUTE_LINKS,
    HTTP_ROUTE_LOGIN,
    HTTP_ROUTE_PASS,
    HTTP_ROUTE_READY, // for load balancers
    // Operating the node:
    HTTP_ROUTE_LEAVE,
    HTTP_ROUTE_FORGET,
    HTTP_ROUTE_BACKUP,
    HTTP_ROUTE_RECOVERIES_REMOVE,
};

struct http_route {
    enum http_route_kind kind;
    struct span id; // of a document or recovery copy, still encoded
};

struct http_route http_route_find(struct span path);
/// Returns whether a route concerns the node instead of documents.
static inline bool http_route_operates(enum http_route_kind kind)
{
    return kind >= HTTP_ROUTE_LEAVE;
}
/// Returns the resource's methods for the Allow header. Static.
const char *http_route_allow(enum http_route_kind kind);
bool http_route_has(enum http_route_kind kind, enum http_method method);
/// Returns the first query parameter that the resource does not have, or an empty span.
struct span http_route_unknown(enum http_route_kind kind, struct span query);

#endif
