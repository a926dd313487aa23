// SPDX-License-Identifier: MIT
// Implements io/http/route.h.
#include "io/http/route.h"

#include <stdio.h>
#include <string.h>

#include "base/spans.h"

static bool matches(struct http_route *route_out, struct span path, const char *pattern)
{
    size_t at = 0;
    *route_out = (struct http_route){.kind = HTTP_ROUTE_API};
    for (; *pattern != '\0' && at < path.size; pattern++) {
        if ((*pattern == '*' || *pattern == '#') && path.data[at] != '/') {
            struct span *part = *pattern == '*' ? &route_out->name : &route_out->file;
            *part = span_split(&(struct span){path.data + at, path.size - at}, '/');
            at += part->size;
        } else if (path.data[at++] != (uint8_t)*pattern) {
            return false;
        }
    }
    return *pattern == '\0' && at == path.size;
}

static bool has_method(const struct endpoint *endpoint, enum http_method method)
{
    if (method == HTTP_HEAD && !(endpoint->flags & ENDPOINT_STREAM))
        method = HTTP_GET;
    return method != HTTP_OTHER && strcmp(endpoint->method, http_method_name(method)) == 0;
}

static bool condition_holds(const struct endpoint *endpoint, const struct http_head *head)
{
    switch (endpoint->when) {
    case WHEN_FIRST_PARAMETER:
        return http_query_get(head->query, endpoint->query[0].name).data != NULL;
    case WHEN_BINARY_ACCEPTED:
        return http_field_has(head->fields[HTTP_ACCEPT], "application/octet-stream");
    case WHEN_IF_NONE_MATCH:
        return head->fields[HTTP_IF_NONE_MATCH].data != NULL;
    case WHEN_ALWAYS:
        break;
    }
    return true;
}

struct http_route http_route_find(const struct http_head *head)
{
    bool api = span_is(head->path, "/v1") || span_begins(head->path, span_of_text("/v1/"));
    struct http_route route = {.kind = api ? HTTP_ROUTE_NONE : HTTP_ROUTE_ASSET};
    for (const struct endpoint *const *row = endpoints; *row && !route.endpoint; row++) {
        struct http_route found;
        if (!(*row)->path || !matches(&found, head->path, (*row)->path))
            continue;
        route = found;
        if (has_method(*row, head->method) && condition_holds(*row, head))
            route.endpoint = *row;
    }
    return route;
}

static bool path_has_method(struct span path, enum http_method method)
{
    struct http_route route;
    for (const struct endpoint *const *row = endpoints; *row; row++)
        if ((*row)->path && has_method(*row, method) && matches(&route, path, (*row)->path))
            return true;
    return false;
}

void http_route_allow(char allow_out[HTTP_ALLOW_BYTES], struct span path)
{
    size_t size = 0;
    for (enum http_method method = HTTP_GET; method < HTTP_OTHER; method++) {
        if (path_has_method(path, method)) {
            size += (size_t)snprintf(allow_out + size, HTTP_ALLOW_BYTES - size, "%s%s",
                                     size > 0 ? ", " : "", http_method_name(method));
        }
    }
    if (size == 0)
        snprintf(allow_out, HTTP_ALLOW_BYTES, "GET, HEAD"); // a file
}
