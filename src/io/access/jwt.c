// SPDX-License-Identifier: MIT
// Implements io/access/jwt.h with OpenSSL, jansson and, for HMAC and base64, libsodium.
#include "io/access/jwt.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/ecdsa.h>
#include <openssl/err.h>
#include <openssl/rsa.h>
#include <sodium.h>

#include "base/spans.h"

#define BASE64 sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define ECDSA_DER_BYTES_MAX (2 * JWK_COORDINATE_BYTES_MAX + 12)

// ----------------------------------------------------------------------------------------- reading

static bool decode(uint8_t *out, size_t capacity, size_t *size_out, struct span part)
{
    return sodium_base642bin(out, capacity, (const char *)part.data, part.size, NULL, size_out,
                             NULL, BASE64) == 0;
}

/// Returns whether a word is an integer that jansson would refuse.
static bool is_huge_integer(const uint8_t *word, size_t size)
{
    size_t sign = word[0] == '-';
    const char *limit = sign ? "9223372036854775808" : "9223372036854775807";
    for (size_t i = sign; i < size; i++)
        if (word[i] < '0' || word[i] > '9')
            return false;
    size -= sign;
    return size > strlen(limit) || (size == strlen(limit) && memcmp(word + sign, limit, size) > 0);
}

/// Copies JSON, and puts quotes around the integers beyond 64 bits with a sign, such as some ids.
/// As floating-point numbers, two of them could become equal.
/// @param out Twice as large as `json`.
/// @return The size of the copy.
static size_t quote_huge_integers(uint8_t *out, struct span json)
{
    size_t size = 0;
    for (size_t at = 0, end; at < json.size; at = end) {
        const uint8_t *word = json.data + at;
        end = at + 1;
        if (*word == '"') {
            while (end < json.size && json.data[end] != '"')
                end += json.data[end] == '\\' ? 2 : 1;
            end = end < json.size ? end + 1 : json.size;
        } else if (*word == '-' || (*word >= '0' && *word <= '9')) {
            while (end < json.size && memchr("0123456789+-.eE", json.data[end], 15))
                end++;
        }
        bool is_quoted = is_huge_integer(word, end - at);
        if (is_quoted)
            out[size++] = '"';
        memcpy(out + size, word, end - at);
        size += end - at;
        if (is_quoted)
            out[size++] = '"';
    }
    return size;
}

/// Decodes a JSON object.
/// @return NULL if it is none, or if it has a key twice, because parsers would disagree about it.
static json_t *decode_object(struct span part)
{
    uint8_t bytes[JWT_BYTES_MAX];
    uint8_t text[2 * JWT_BYTES_MAX];
    size_t size;
    if (!decode(bytes, sizeof(bytes), &size, part))
        return NULL;
    size = quote_huge_integers(text, (struct span){bytes, size});
    json_t *json = json_loadb((const char *)text, size, JSON_REJECT_DUPLICATES, NULL);
    if (!json_is_object(json)) {
        json_decref(json);
        return NULL;
    }
    return json;
}

bool jwt_read(struct jwt *jwt_out, struct span token, const char **why_out)
{
    struct span rest = token;
    struct jwt jwt = {.header = NULL};
    if (token.size > JWT_BYTES_MAX) {
        *why_out = "the token is larger than 16 KiB";
        return false;
    }
    struct span header = span_split(&rest, '.');
    struct span claims = span_split(&rest, '.');
    struct span signature = rest;
    jwt.signed_part = (struct span){token.data, header.size + 1 + claims.size};
    jwt.header = decode_object(header);
    jwt.claims = decode_object(claims);
    *why_out = "not a signed JSON Web Token";
    bool valid = jwt.header && jwt.claims && signature.size > 0 &&
                 decode(jwt.signature, sizeof(jwt.signature), &jwt.signature_size, signature);
    if (valid && json_object_get(jwt.header, "crit")) {
        *why_out = "the token has a \"crit\" header, which weft does not support";
        valid = false;
    }
    jwt.algorithm = jwk_algorithm_find(json_string_value(json_object_get(jwt.header, "alg")));
    if (valid && !jwt.algorithm) {
        *why_out = "the token's \"alg\" must be HS256, Ed25519, EdDSA, or RS, PS or ES with 256, "
                   "384 or 512";
        valid = false;
    }
    if (!valid) {
        jwt_finish(&jwt);
        return false;
    }
    *jwt_out = jwt;
    return true;
}

void jwt_finish(struct jwt *jwt)
{
    json_decref(jwt->header);
    json_decref(jwt->claims);
    jwt->header = jwt->claims = NULL;
}

// ---------------------------------------------------------------------------------------- checking

static bool check_hmac(const struct jwk *key, const struct jwt *jwt)
{
    uint8_t expected[crypto_auth_hmacsha256_BYTES];
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init(&state, key->secret, key->secret_size);
    crypto_auth_hmacsha256_update(&state, jwt->signed_part.data, jwt->signed_part.size);
    crypto_auth_hmacsha256_final(&state, expected);
    return jwt->signature_size == sizeof(expected) &&
           sodium_memcmp(expected, jwt->signature, sizeof(expected)) == 0;
}

/// Converts an ECDSA signature. Tokens have both numbers one after the other, OpenSSL expects them
/// in DER.
static size_t encode_ecdsa(uint8_t der_out[ECDSA_DER_BYTES_MAX], const struct jwt *jwt, size_t half)
{
    if (jwt->signature_size != 2 * half)
        return 0;
    ECDSA_SIG *pair = ECDSA_SIG_new();
    BIGNUM *r = BN_bin2bn(jwt->signature, (int)half, NULL);
    BIGNUM *s = BN_bin2bn(jwt->signature + half, (int)half, NULL);
    int size = 0;
    if (pair && r && s && ECDSA_SIG_set0(pair, r, s) == 1) {
        size = i2d_ECDSA_SIG(pair, &der_out);
    } else {
        BN_free(r);
        BN_free(s);
    }
    ECDSA_SIG_free(pair);
    return size > 0 ? (size_t)size : 0;
}

static bool check_public(const struct jwk *key, const struct jwk_algorithm *algorithm,
                         const struct jwt *jwt)
{
    uint8_t der[ECDSA_DER_BYTES_MAX];
    const uint8_t *signature = jwt->signature;
    size_t size = jwt->signature_size;
    if (jwk_coordinate_size(key->kind) > 0) {
        size = encode_ecdsa(der, jwt, jwk_coordinate_size(key->kind));
        signature = der;
    }
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    EVP_PKEY_CTX *options;
    bool valid = context && size > 0 &&
                 EVP_DigestVerifyInit_ex(context, &options, algorithm->digest, NULL, NULL,
                                         key->public, NULL) == 1;
    if (valid && algorithm->pss) {
        valid = EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) == 1 &&
                EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) == 1;
    }
    valid = valid && EVP_DigestVerify(context, signature, size, jwt->signed_part.data,
                                      jwt->signed_part.size) == 1;
    EVP_MD_CTX_free(context);
    ERR_clear_error(); // otherwise TLS on this thread would take it for an error of its own
    return valid;
}

enum jwt_verdict jwt_check(struct jwt *jwt, const struct jwk_set *keys)
{
    const struct jwk_algorithm *algorithm = jwt->algorithm;
    const char *id = json_string_value(json_object_get(jwt->header, "kid"));
    bool known = false;
    for (size_t i = 0; i < keys->count; i++) {
        const struct jwk *key = &keys->keys[i];
        if (id && key->id && strcmp(id, key->id) != 0)
            continue;
        known = true;
        if (algorithm->kind != key->kind || (key->algorithm && key->algorithm != algorithm))
            continue;
        if (key->kind == JWK_SECRET ? check_hmac(key, jwt) : check_public(key, algorithm, jwt)) {
            jwt->signer = key->fingerprint;
            return JWT_SIGNED;
        }
    }
    return known || algorithm->kind == JWK_SECRET ? JWT_FORGED : JWT_KEY_UNKNOWN;
}

// ----------------------------------------------------------------------------------------- signing

char *jwt_make(const json_t *claims, const struct jwk *secret)
{
    static const char header[] = "{\"alg\":\"HS256\",\"typ\":\"JWT\"}";
    uint8_t signature[crypto_auth_hmacsha256_BYTES];
    char *json = json_dumps(claims, JSON_COMPACT);
    size_t json_size = !json ? 0 : strlen(json);
    size_t room = sodium_base64_encoded_len(sizeof(header), BASE64) +
                  sodium_base64_encoded_len(json_size, BASE64) +
                  sodium_base64_encoded_len(crypto_auth_hmacsha256_BYTES, BASE64);
    char *token = !json ? NULL : malloc(room);
    if (token) {
        sodium_bin2base64(token, room, (const uint8_t *)header, sizeof(header) - 1, BASE64);
        size_t size = strlen(token);
        token[size++] = '.';
        sodium_bin2base64(token + size, room - size, (const uint8_t *)json, json_size, BASE64);
        size += strlen(token + size);
        crypto_auth_hmacsha256_state state;
        crypto_auth_hmacsha256_init(&state, secret->secret, secret->secret_size);
        crypto_auth_hmacsha256_update(&state, (const uint8_t *)token, size);
        crypto_auth_hmacsha256_final(&state, signature);
        token[size++] = '.';
        sodium_bin2base64(token + size, room - size, signature, sizeof(signature), BASE64);
    }
    free(json);
    return token;
}
