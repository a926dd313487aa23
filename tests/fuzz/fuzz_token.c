// SPDX-License-Identifier: MIT
// Reads arbitrary bytes as a JSON Web Token and its keys.
#include "target.h"

#include <sodium.h>

#include "base/spans.h"
#include "io/access/claims.h"
#include "io/access/jwt.h"

/// Four lines: a key set, a header, claims, and a signature. The input is also tried as a token.
static void check(struct span bytes)
{
    static char text[2 * JWT_BYTES_MAX];
    struct jwt jwt;
    struct jwk_set keys;
    const char *why;
    if (jwt_read(&jwt, bytes, &why))
        jwt_finish(&jwt);
    if (bytes.size > JWT_BYTES_MAX)
        return;
    struct span set = span_split(&bytes, '\n');
    size_t size = 0;
    for (int i = 0; i < 3; i++) {
        struct span part = span_split(&bytes, '\n');
        size += strlen(sodium_bin2base64(text + size, part.size * 4 / 3 + 4, part.data, part.size,
                                         sodium_base64_VARIANT_URLSAFE_NO_PADDING));
        text[size++] = '.';
    }
    if (!jwt_read(&jwt, (struct span){(uint8_t *)text, size - 1}, &why))
        return;
    if (jwk_set_read(&keys, set, &why)) {
        jwt_check(&jwt, &keys);
        jwk_set_finish(&keys);
    }
    struct claims claims;
    struct claims_lists lists = {0};
    struct claims_rules rules = {.names.groups = "a.b", .now_ms = 1780000001000};
    claims_read(&claims, &lists, jwt.claims, &rules, &why);
    claims_lists_finish(&lists);
    jwt_finish(&jwt);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    check((struct span){bytes, size});
    return 0;
}
