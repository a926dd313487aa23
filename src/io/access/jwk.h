// SPDX-License-Identifier: MIT
// Keys that sign tokens: a JSON Web Key set (RFC 7517), or one shared secret.
//
//   {"keys": [{"kty": "RSA", "kid": "a1", "n": "...", "e": "AQAB"}, ...]}  ->  struct jwk_set
//
// Each key works only with the algorithms of its kind, whatever a token says.
// So nobody can use a public RSA key
// to forge an HMAC. Keys of other kinds are ignored. May include: base/, OpenSSL.
#ifndef WEFT_IO_ACCESS_JWK_H
#define WEFT_IO_ACCESS_JWK_H

#include <stddef.h>
#include <stdint.h>

#include <openssl/evp.h>

#include "base/bytes.h"

#define JWK_SET_BYTES_MAX (256U << 10) // of a set in JSON
#define JWK_COUNT_MAX 16U              // a token without a key id is checked with each of them
#define JWK_COORDINATE_BYTES_MAX 66U
#define JWK_SECRET_BYTES_MIN 32U
#define JWK_SECRET_BYTES_MAX 1024U

enum jwk_kind { JWK_SECRET, JWK_RSA, JWK_P256, JWK_P384, JWK_P521, JWK_ED25519 };

/// A way to sign tokens (RFC 7518, 3.1).
struct jwk_algorithm {
    const char *name;
    const char *digest; // as OpenSSL calls it; NULL: none
    enum jwk_kind kind; // of its keys
    bool pss;           // RSA with PSS padding
};

struct jwk {
    enum jwk_kind kind;
    const struct jwk_algorithm *algorithm; // the only one that it may be used with; NULL: any
    char *id;                              // "kid"; NULL: none
    uint64_t fingerprint;                  // a hash of the key itself, which passes name; never 0
    EVP_PKEY *public;                      // NULL for JWK_SECRET
    uint8_t secret[JWK_SECRET_BYTES_MAX];
    size_t secret_size;
};

struct jwk_set {
    struct jwk *keys;
    size_t count;
};

/// Finds an algorithm by its name in tokens.
/// @return NULL if weft does not support it, or if `name` is NULL.
const struct jwk_algorithm *jwk_algorithm_find(const char *name);
/// Returns the size in bytes of a coordinate of a curve; 0 for other kinds of keys.
size_t jwk_coordinate_size(enum jwk_kind kind);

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
