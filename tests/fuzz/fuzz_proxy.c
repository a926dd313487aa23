// SPDX-License-Identifier: MIT
// Reads arbitrary bytes as a header of the PROXY protocol.
#include "target.h"

#include "io/clients/client_ip.h"

static void check(struct span bytes)
{
    struct client_ip ip = {0};
    char text[CLIENT_IP_TEXT_BYTES];
    REQUIRE(client_ip_parse_header(&ip, bytes) <= (int)bytes.size, "more was read than given");
    client_ip_format(text, &ip);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    check((struct span){bytes, size});
    return 0;
}
