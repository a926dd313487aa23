// SPDX-License-Identifier: MIT
// Implements io/http/route.h.
#include "io/http/route.h"

#include "base/spans.h"

static const struct {
    const char *path;       // * stands for a name, which is not empty and has no slash
    const char *methods;    // as in the Allow header
    const char *parameters; // of the query
} resources[] = {
    [HTTP_ROUTE_NONE] = {NULL, "", ""},
    [HTTP_ROUTE_ASSET] = {NULL, "GET, HEAD", ""},
    [HTTP_ROUTE_READY] = {"/readyz", "GET, HEAD", ""},
    [HTTP_ROUTE_DOCUMENTS] = {"/v1/docs", "GET, HEAD", "after limit prefix search sort"},
    [HTTP_ROUTE_DOCUMENT] = {"/v1/docs/*", "GET, HEAD, PUT, PATCH, DELETE", "at"},
    [HTTP_ROUTE_DIGEST] = {"/v1/docs/*/digest", "GET, HEAD", ""},
    [HTTP_ROUTE_CHANGES] = {"/v1/docs/*/changes", "GET", "agent pass since"},
    [HTTP_ROUTE_VERSIONS] = {"/v1/docs/*/versions", "GET, HEAD, POST, DELETE", "label"},
    [HTTP_ROUTE_TIMES] = {"/v1/docs/*/times", "GET, HEAD", ""},
    [HTTP_ROUTE_RESTORE] = {"/v1/docs/*/restore", "POST", ""},
    [HTTP_ROUTE_RENEW] = {"/v1/docs/*/renew", "POST", ""},
    [HTTP_ROUTE_ERASE] = {"/v1/docs/*/erase", "POST", ""},
    [HTTP_ROUTE_ALL_CHANGES] = {"/v1/changes", "GET", "pass prefix since"},
    [HTTP_ROUTE_RECOVERIES] = {"/v1/recovery", "GET, HEAD", "after limit prefix"},
    [HTTP_ROUTE_RECOVERY] = {"/v1/recovery/*", "GET, HEAD, POST", "epoch"},
    [HTTP_ROUTE_RECOVERIES_REMOVE] = {"/v1/recoveries/remove", "POST", ""},
    [HTTP_ROUTE_ACCESSES] = {"/v1/access", "GET, HEAD", ""},
    [HTTP_ROUTE_ACCESS] = {"/v1/access/*", "GET, HEAD, POST", ""},
    [HTTP_ROUTE_LINKS] = {"/v1/links", "POST", ""},
    [HTTP_ROUTE_LOGIN] = {"/v1/login", "GET, HEAD", ""},
    [HTTP_ROUTE_PASS] = {"/v1/pass", "POST, DELETE", ""},
    [HTTP_ROUTE_MEMBERS] = {"/v1/cluster/members", "GET, HEAD", ""},
    [HTTP_ROUTE_STATUS] = {"/v1/cluster/status", "GET, HEAD", ""},
    [HTTP_ROUTE_LEAVE] = {"/v1/cluster/leave", "POST", ""},
    [HTTP_ROUTE_FORGET] = {"/v1/cluster/forget", "POST", "node"},
    [HTTP_ROUTE_BACKUP] = {"/v1/backup", "POST", "to"},
};

static bool matches(struct span *name_out, struct span path, const char *pattern)
{
    size_t at = 0;
    *name_out = (struct span){NULL, 0};
    for (; *pattern != '\0' && at < path.size; pattern++) {
        if (*pattern == '*' && path.data[at] != '/') {
            *name_out = span_split(&(struct span){path.data + at, path.size - at}, '/');
            at += name_out->size;
        } else if (path.data[at++] != (uint8_t)*pattern) {
            return false;
        }
    }
    return *pattern == '\0' && at == path.size;
}

struct http_route http_route_find(struct span path)
{
    struct span name;
    for (size_t i = 0; i < sizeof(resources) / sizeof(resources[0]); i++)
        if (resources[i].path && matches(&name, path, resources[i].path))
            return (struct http_route){(enum http_route_kind)i, name};
    bool api = span_is(path, "/v1") || span_begins(path, span_of_text("/v1/"));
    return (struct http_route){.kind = api ? HTTP_ROUTE_NONE : HTTP_ROUTE_ASSET};
}

const char *http_route_allow(enum http_route_kind kind)
{
    return resources[kind].methods;
}

bool http_route_has(enum http_route_kind kind, enum http_method method)
{
    return method != HTTP_OTHER &&
           http_field_has(span_of_text(resources[kind].methods), http_method_name(method));
}

static bool has_parameter(enum http_route_kind kind, struct span name)
{
    struct span known = span_of_text(resources[kind].parameters);
    while (known.size > 0)
        if (span_equal(name, span_split(&known, ' ')))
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
