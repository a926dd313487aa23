// SPDX-License-Identifier: MIT
// Decides which web pages may use this node, by checking Host and Origin.
//
// A page of another site must neither edit over HTTP nor open a WebSocket. An attacker's domain
// name that points to this node must not count as the node itself (DNS rebinding). Pages of the
// cluster's nodes are allowed, because they continue here when their own node is gone
// (docs/decisions/access.md#origins). Requests without an Origin do not come from browsers and are
// allowed. May include: io/address.h, io/http/head_parser.h.
#ifndef WEFT_IO_HTTP_ORIGIN_H
#define WEFT_IO_HTTP_ORIGIN_H

#include <stddef.h>

#include "io/http/head_parser.h"

/// Borrowed texts of the form SCHEME://HOST[:PORT]; "*" stands for all.
struct http_origins {
    const char *const *allowed;
    size_t count;
    // Everybody on this machine may do everything, so nobody may come through a proxy.
    bool no_proxy;
    const char *login; // where pages let people sign in, SCHEME://HOST[:PORT]/...; NULL: nowhere
    /// Returns where pages get their tokens, which may be another origin; empty: not known.
    /// May be NULL.
    const char *(*token_endpoint)(void *context);
    /// Returns the addresses of the cluster's nodes for browsers, like node_page_url(): first this
    /// node, and NULL after the last one. Invalid ones are ignored. NULL: none are known.
    const char *(*page)(void *context, uint32_t index);
    /// Returns whether the node turns people away. NULL: it never does.
    bool (*is_refusing)(void *context);
    void *context;
};

/// Returns whether `text` is valid in http_origins.allowed.
bool http_origin_is_valid(const char *text);

/// Returns whether `url` can be a node's address for browsers: SCHEME://HOST[:PORT][/PATH].
bool http_url_is_valid(const char *url);

/// Returns the path of such a URL without a slash at the end, so "/weft" or "". It borrows from
/// `url`, and is the prefix of all paths that browsers request.
struct span http_url_prefix(const char *url);

/// Returns whether the requested host can be this node: a number, this machine's name, the host of
/// an allowed origin, or the address of this node for browsers. No other name is allowed. Its owner
/// could point it at this node, and one of their pages would then count as the node's own.
bool http_host_allowed(const struct http_origins *origins, const struct http_head *head);

/// Returns whether the request came through a proxy although everybody on this machine may do
/// everything. Its host is not allowed then.
bool http_is_proxied(const struct http_origins *origins, const struct http_head *head);
/// Returns whether a request comes through a proxy that should try another node. nginx never asks
/// for /readyz, so only a 503 tells it.
bool http_is_diverted(const struct http_origins *origins, const struct http_head *head);

/// Returns whether the page that sent the request may use this node. It may if it belongs to this
/// node or to the cluster, if it is allowed, if it and the node are both on this machine, or if the
/// request comes from no page.
bool http_origin_allowed(const struct http_origins *origins, const struct http_head *head);

/// Writes the other addresses that a page of this node may connect to, for connect-src 'self' in
/// its Content-Security-Policy: " http://HOST:PORT ws://HOST:PORT" for the login, and for as many
/// nodes of the cluster as fit.
/// @param size Of `out`, including its NUL.
void http_origin_sources(char *out, size_t size, const struct http_origins *origins);

#endif
