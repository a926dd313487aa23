// SPDX-License-Identifier: MIT
// The URL of a node, which may be below a path prefix.
// May include: base/, io/address.h.
#ifndef WEFT_BENCH_CLIENT_URL_H
#define WEFT_BENCH_CLIENT_URL_H

#include "base/bytes.h"
#include "io/address.h"

#define URL_BYTES 512

struct url {
    char text[URL_BYTES]; // as it was given
    bool tls;
    struct address address;
    char path[URL_BYTES]; // begins and ends with a slash
};

/// Reads http://HOST[:PORT][/PREFIX], or the same with https://, ws:// or wss://.
/// @param port_default Used if the URL has no port; with TLS, that is 443.
/// @return false if it is not such a URL.
bool url_parse(struct url *url_out, struct span text, int port_default);

#endif
