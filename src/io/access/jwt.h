// SPDX-License-Identifier: MIT
// Signed JSON Web Tokens (RFC 7519): checks the signature and returns the claims.
//
//   base64url(header) . base64url(claims) . base64url(signature)
//
// Any input gives a verdict. claims.h decides what the claims mean. May include: base/,
// io/access/jwk.h, jansson.
#ifndef WEFT_IO_ACCESS_JWT_H
#define WEFT_IO_ACCESS_JWT_H

#include <stddef.h>

#include <jansson.h>

#include "base/bytes.h"
#include "io/access/jwk.h"

#define JWT_BYTES_MAX (16U << 10)

/// A parsed token. `header` and `claims` are owned.
struct jwt {
    json_t *header;
    json_t *claims;
    const struct jwk_algorithm *algorithm;
    struct span signed_part; // borrowed from the token
    uint8_t signature[1024];
    size_t signature_size;
    uint64_t signer; // after JWT_SIGNED: the fingerprint of the key
};

enum jwt_verdict {
    JWT_SIGNED,
    JWT_FORGED,      // not signed with any matching key
    JWT_KEY_UNKNOWN, // names a key that is not in the set
};

/// Parses a token without trusting it.
/// @param why_out Static text, on failure.
/// @return false if it is not a token, or one that weft never accepts.
bool jwt_read(struct jwt *jwt_out, struct span token, const char **why_out);
/// Frees a parsed token.
void jwt_finish(struct jwt *jwt);

/// Checks the signature. Cost: up to 100 us for each matching key.
enum jwt_verdict jwt_check(struct jwt *jwt, const struct jwk_set *keys);

/// Creates a token with an HS256 signature.
/// @return owned text, or NULL if memory runs out.
char *jwt_make(const json_t *claims, const struct jwk *secret);

#endif
