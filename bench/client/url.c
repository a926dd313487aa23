// SPDX-License-Identifier: MIT
// Implements url.h.
#include "url.h"

#include <stdio.h>
#include <string.h>

bool url_parse(struct url *url_out, struct span text, int port_default)
{
    struct url url = {0};
    if (text.size == 0 || text.size >= sizeof(url.text))
        return false;
    for (size_t i = 0; i < text.size; i++)
        if (text.data[i] <= ' ' || strchr("?#", text.data[i]))
            return false;
    memcpy(url.text, text.data, text.size);
    url.tls = strncmp(url.text, "https://", 8) == 0 || strncmp(url.text, "wss://", 6) == 0;
    if (!url.tls && strncmp(url.text, "http://", 7) != 0 && strncmp(url.text, "ws://", 5) != 0)
        return false;
    const char *host = strstr(url.text, "://") + 3;
    struct span authority = {(const uint8_t *)host, strcspn(host, "/")};
    if (!address_parse(&url.address, authority, url.tls ? 443 : port_default) ||
        url.address.port == 0)
        return false;
    snprintf(url.path, sizeof(url.path), "%.*s%s", URL_BYTES - 2, host + authority.size,
             url.text[text.size - 1] == '/' ? "" : "/");
    *url_out = url;
    return true;
}
