// SPDX-License-Identifier: MIT
// Implements io/http/route.h.
#include "io/http/route.h"

#include <string.h>

#include "node/basics/spans.h"

#define BIT(method) (1U << (method))
#define READ (BIT(HTTP_GET) | BIT(HTTP_HEAD))

static const struct {
    unsigned methods;
    const char *allow;
} resources[] = {
    [HTTP_ROUTE_NONE] = {0, ""},
    [HTTP_ROUTE_ASSET] = {READ, "GET, HEAD"},
    [HTTP_ROUTE_DOCUMENTS] = {READ, "GET, HEAD"},
    [HTTP_ROUTE_DOCUMENT] = {READ | BIT(HTTP_PUT) | BIT(HTTP_PATCH) | BIT(HTTP_DELETE),
                             "GET, HEAD, PUT, PATCH, DELETE"},
    [HTTP_ROUTE_DIGEST] = {READ, "GET, HEAD"},
    [HTTP_ROUTE_CHANGES] = {BIT(HTTP_GET), "GET"},
    [HTTP_ROUTE_ALL_CHANGES] = {BIT(HTTP_GET), "GET"},
    [HTTP_ROUTE_TIMES] = {READ, "GET, HEAD"},
    [HTTP_ROUTE_RESTORE] = {BIT(HTTP_POST), "POST"},
    [HTTP_ROUTE_RENEW] = {BIT(HTTP_POST), "POST"},
    [HTTP_ROUTE_ERASE] = {BIT(HTTP_POST), "POST"},
    [HTTP_ROUTE_VERSIONS] = {READ | BIT(HTTP_POST) | BIT(HTTP_DELETE), "GET, HEAD, POST, DELETE"},
    [HTTP_ROUTE_RECOVERIES] = {READ, "GET, HEAD"},
    [HTTP_ROUTE_RECOVERY] = {READ | BIT(HTTP_POST), "GET, HEAD, POST"},
    [HTTP_ROUTE_MEMBERS] = {READ, "GET, HEAD"},
    [HTTP_ROUTE_STATUS] = {READ, "GET, HEAD"},
    [HTTP_ROUTE_ACCESSES] = {READ, "GET, HEAD"},
    [HTTP_ROUTE_ACCESS] = {READ | BIT(HTTP_POST), "GET, HEAD, POST"},
    [HTTP_ROUTE_LINKS] = {BIT(HTTP_POST), "POST"},
    [HTTP_ROUTE_LOGIN] = {READ, "GET, HEAD"},
    [HTTP_ROUTE_PASS] = {BIT(HTTP_POST) | BIT(HTTP_DELETE), "POST, DELETE"},
    [HTTP_ROUTE_READY] = {READ, "GET, HEAD"},
    [HTTP_ROUTE_LEAVE] = {BIT(HTTP_POST), "POST"},
    [HTTP_ROUTE_FORGET] = {BIT(HTTP_POST), "POST"},
    [HTTP_ROUTE_BACKUP] = {BIT(HTTP_POST), "POST"},
    [HTTP_ROUTE_COLLECT] = {BIT(HTTP_POST), "POST"},
    [HTTP_ROUTE_RECOVERIES_REMOVE] = {BIT(HTTP_POST), "POST"},
};

#define PARAMETERS_MAX 5

/// The query parameters of each resource.
static const char *const parameters[][PARAMETERS_MAX] = {
    [HTTP_ROUTE_DOCUMENTS] = {"after", "limit", "prefix", "search", "sort"},
    [HTTP_ROUTE_DOCUMENT] = {"at"},
    [HTTP_ROUTE_CHANGES] = {"agent", "pass", "since"},
    [HTTP_ROUTE_ALL_CHANGES] = {"pass", "prefix", "since"},
    [HTTP_ROUTE_VERSIONS] = {"label"},
    [HTTP_ROUTE_RECOVERIES] = {"after", "limit", "prefix"},
    [HTTP_ROUTE_RECOVERY] = {"epoch"},
    [HTTP_ROUTE_PASS] = {NULL},
    [HTTP_ROUTE_FORGET] = {"node"},
    [HTTP_ROUTE_BACKUP] = {"to"},
    [HTTP_ROUTE_COLLECT] = {"document"},
    [HTTP_ROUTE_RECOVERIES_REMOVE] = {NULL},
};

/// Removes `prefix` from the front. @return whether it was there.
static bool take_prefix(struct span *path, const char *prefix)
{
    size_t size = strlen(prefix);
    if (path->size < size || memcmp(path->data, prefix, size) != 0)
        return false;
    path->data += size;
    path->size -= size;
    return true;
}

static struct http_route find_document(struct span rest)
{
    const uint8_t *slash = rest.size == 0 ? NULL : memchr(rest.data, '/', rest.size);
    struct http_route route = {.kind = HTTP_ROUTE_DOCUMENT, .id = rest};
    if (slash != NULL) {
        route.id.size = (size_t)(slash - rest.data);
        struct span below = {slash + 1, rest.size - route.id.size - 1};
        route.kind = span_is(below, "digest")     ? HTTP_ROUTE_DIGEST
                     : span_is(below, "changes")  ? HTTP_ROUTE_CHANGES
                     : span_is(below, "versions") ? HTTP_ROUTE_VERSIONS
                     : span_is(below, "times")    ? HTTP_ROUTE_TIMES
                     : span_is(below, "restore")  ? HTTP_ROUTE_RESTORE
                     : span_is(below, "renew")    ? HTTP_ROUTE_RENEW
                     : span_is(below, "erase")    ? HTTP_ROUTE_ERASE
                                                  : HTTP_ROUTE_NONE;
    }
    if (route.id.size == 0)
        route.kind = HTTP_ROUTE_NONE;
    return route;
}

/// Returns a route whose path ends with one name.
static struct http_route find_named(enum http_route_kind kind, struct span name)
{
    bool valid = name.size > 0 && memchr(name.data, '/', name.size) == NULL;
    return (struct http_route){valid ? kind : HTTP_ROUTE_NONE, name};
}

/// Paths that contain no name.
static const struct {
    const char *path;
    enum http_route_kind kind;
} fixed[] = {
    {"/readyz", HTTP_ROUTE_READY},
    {"/v1/docs", HTTP_ROUTE_DOCUMENTS},
    {"/v1/changes", HTTP_ROUTE_ALL_CHANGES},
    {"/v1/recovery", HTTP_ROUTE_RECOVERIES},
    {"/v1/cluster/members", HTTP_ROUTE_MEMBERS},
    {"/v1/cluster/status", HTTP_ROUTE_STATUS},
    {"/v1/access", HTTP_ROUTE_ACCESSES},
    {"/v1/links", HTTP_ROUTE_LINKS},
    {"/v1/login", HTTP_ROUTE_LOGIN},
    {"/v1/pass", HTTP_ROUTE_PASS},
    {"/v1/cluster/leave", HTTP_ROUTE_LEAVE},
    {"/v1/cluster/forget", HTTP_ROUTE_FORGET},
    {"/v1/backup", HTTP_ROUTE_BACKUP},
    {"/v1/collect", HTTP_ROUTE_COLLECT},
    {"/v1/recoveries/remove", HTTP_ROUTE_RECOVERIES_REMOVE},
};

struct http_route http_route_find(struct span path)
{
    struct http_route route = {.kind = HTTP_ROUTE_NONE};
    struct span below = path;
    for (size_t i = 0; i < sizeof(fixed) / sizeof(fixed[0]); i++) {
        if (span_is(path, fixed[i].path)) {
            route.kind = fixed[i].kind;
            return route;
        }
    }
    if (!span_is(path, "/v1") && !take_prefix(&below, "/v1/"))
        route.kind = HTTP_ROUTE_ASSET;
    else if (take_prefix(&below, "docs/"))
        route = find_document(below);
    else if (take_prefix(&below, "recovery/"))
        route = find_named(HTTP_ROUTE_RECOVERY, below);
    else if (take_prefix(&below, "access/"))
        route = find_named(HTTP_ROUTE_ACCESS, below);
    return route;
}

const char *http_route_allow(enum http_route_kind kind)
{
    return resources[kind].allow;
}

bool http_route_has(enum http_route_kind kind, enum http_method method)
{
    return (resources[kind].methods & BIT(method)) != 0;
}

static bool has_parameter(enum http_route_kind kind, struct span name)
{
    for (size_t i = 0; i < PARAMETERS_MAX && parameters[kind][i] != NULL; i++)
        if (span_is(name, parameters[kind][i]))
            return true;
    return false;
}

struct span http_route_unknown(enum http_route_kind kind, struct span query)
{
    while (query.size > 0) {
        struct span value = span_split(&query, '&');
        struct span name = span_split(&value, '=');
        if (name.size > 0 && !has_parameter(kind, name))
            return name;
    }
    return (struct span){NULL, 0};
}
