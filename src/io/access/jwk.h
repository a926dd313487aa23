// SPDX-License-Identifier: MIT
// Keys that sign tokens: a JSON Web Key set (RFC 7517), or one shared secret.
//
//   {"keys": [{"kty": "RSA", "kid": "a1", "n": "...", "e": "AQAB"}, ...]}  ->  struct jwk_set
//
// Each key works with only one algorithm, whatever a token says. So nobody can use a public RSA key
// to forge an HMAC. Keys of other kinds are ignored. May include: base/, OpenSSL.
#ifndef WEFT_IO_ACCESS_JWK_H
#define WEFT_IO_ACCESS_JWK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <openssl/evp.h>

#include "base/bytes.h"

#define JWK_SET_BYTES_MAX (256U << 10) // of a set in JSON
#define JWK_COUNT_MAX 16U              // a token without a key id is checked with each of them
#define JWK_SECRET_BYTES_MIN 32U
#define JWK_SECRET_BYTES_MAX 1024U

enum jwk_algorithm { JWK_HS256, JWK_RS256, JWK_ES256, JWK_EDDSA, JWK_ALGORITHM_COUNT };

struct jwk {
    enum jwk_algorithm algorithm;
    char *id;             // "kid"; NULL: none
    uint64_t fingerprint; // a hash of the key itself, which passes name; never 0
    EVP_PKEY *public;     // NULL for JWK_HS256
    uint8_t secret[JWK_SECRET_BYTES_MAX];
    size_t secret_size;
};

struct jwk_set {
    struct jwk *keys;
    size_t count;
};

/// Returns the name of an algorithm in tokens. Static.
const char *jwk_algorithm_name(enum jwk_algorithm algorithm);

/// Reads a set.
/// @param why_out Static text, on failure.
/// @return false if it is not a key set or has no usable key, or if memory runs out.
bool jwk_set_read(struct jwk_set *set_out, struct span json, const char **why_out);
/// Creates a set with one HS256 key.
/// @param secret JWK_SECRET_BYTES_MIN to _MAX.
/// @return false if memory runs out.
bool jwk_set_of_secret(struct jwk_set *set_out, struct span secret);
/// Frees a set, which may be empty.
void jwk_set_finish(struct jwk_set *set);

#endif
