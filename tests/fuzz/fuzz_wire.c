// SPDX-License-Identifier: MIT
// Reads arbitrary bytes as a message between a client and a node.
#include "target.h"

#include "codec/wire.h"

static void check(struct span bytes)
{
    struct wire_message message;
    if (wire_decode(&message, bytes) == WEFT_OK)
        REQUIRE(wire_decode(&message, (struct span){bytes.data, bytes.size - 1}) != WEFT_OK,
                "a message that is cut short is accepted");
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    check((struct span){bytes, size});
    return 0;
}
