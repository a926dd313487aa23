// SPDX-License-Identifier: MIT
// Implements io/access/jwk.h.
#include "io/access/jwk.h"
#include "base/endian.h"
#include "base/hash.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/param_build.h>
#include <sodium.h>

#define RSA_BITS_MIN 2048
#define RSA_BITS_MAX 8192 // checking a signature takes longer with longer keys
#define NUMBER_BYTES_MAX (RSA_BITS_MAX / 8)
#define ED25519_BYTES 32U

const struct jwk_algorithm *jwk_algorithm_find(const char *name)
{
    static const struct jwk_algorithm algorithms[] = {
        {"HS256", "SHA256", JWK_SECRET, false}, {"EdDSA", NULL, JWK_ED25519, false},
        {"RS256", "SHA256", JWK_RSA, false},    {"RS384", "SHA384", JWK_RSA, false},
        {"RS512", "SHA512", JWK_RSA, false},    {"PS256", "SHA256", JWK_RSA, true},
        {"PS384", "SHA384", JWK_RSA, true},     {"PS512", "SHA512", JWK_RSA, true},
        {"ES256", "SHA256", JWK_P256, false},   {"ES384", "SHA384", JWK_P384, false},
        {"ES512", "SHA512", JWK_P521, false},
    };
    if (name && strcmp(name, "Ed25519") == 0)
        name = "EdDSA"; // RFC 9864 has renamed it, and a key and its tokens may differ in that
    for (size_t i = 0; name && i < sizeof(algorithms) / sizeof(algorithms[0]); i++)
        if (strcmp(name, algorithms[i].name) == 0)
            return &algorithms[i];
    return NULL;
}

size_t jwk_coordinate_size(enum jwk_kind kind)
{
    return kind == JWK_P256 ? 32 : kind == JWK_P384 ? 48 : kind == JWK_P521 ? 66 : 0;
}

static const char *text_of(const json_t *jwk, const char *name)
{
    const char *text = json_string_value(json_object_get(jwk, name));
    return !text ? "" : text;
}

/// Decodes a base64url field.
/// @return its size; 0: missing, malformed or too long.
static size_t decode(uint8_t *out, size_t capacity, const json_t *jwk, const char *name)
{
    const char *text = text_of(jwk, name);
    size_t size = 0;
    int failed = sodium_base642bin(out, capacity, text, strlen(text), NULL, &size, NULL,
                                   sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    return failed ? 0 : size;
}

/// Creates an OpenSSL key from its numbers.
static EVP_PKEY *make_key(const char *type, OSSL_PARAM_BLD *build)
{
    EVP_PKEY *key = NULL;
    OSSL_PARAM *parameters = OSSL_PARAM_BLD_to_param(build);
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, type, NULL);
    if (!parameters || !context || EVP_PKEY_fromdata_init(context) != 1 ||
        EVP_PKEY_fromdata(context, &key, EVP_PKEY_PUBLIC_KEY, parameters) != 1)
        key = NULL;
    EVP_PKEY_CTX_free(context);
    OSSL_PARAM_free(parameters);
    return key;
}

static EVP_PKEY *read_rsa(const json_t *jwk)
{
    uint8_t modulus[NUMBER_BYTES_MAX];
    uint8_t exponent[8];
    EVP_PKEY *key = NULL;
    size_t modulus_size = decode(modulus, sizeof(modulus), jwk, "n");
    size_t exponent_size = decode(exponent, sizeof(exponent), jwk, "e");
    BIGNUM *n = BN_bin2bn(modulus, (int)modulus_size, NULL);
    BIGNUM *e = BN_bin2bn(exponent, (int)exponent_size, NULL);
    OSSL_PARAM_BLD *build = OSSL_PARAM_BLD_new();
    if (n && e && build && BN_num_bits(n) >= RSA_BITS_MIN && BN_is_odd(e) && !BN_is_one(e) &&
        OSSL_PARAM_BLD_push_BN(build, OSSL_PKEY_PARAM_RSA_N, n) &&
        OSSL_PARAM_BLD_push_BN(build, OSSL_PKEY_PARAM_RSA_E, e))
        key = make_key("RSA", build);
    OSSL_PARAM_BLD_free(build);
    BN_free(n);
    BN_free(e);
    return key;
}

static EVP_PKEY *read_curve(const json_t *jwk, size_t size)
{
    uint8_t point[1 + 2 * JWK_COORDINATE_BYTES_MAX] = {POINT_CONVERSION_UNCOMPRESSED};
    if (decode(point + 1, size, jwk, "x") != size ||
        decode(point + 1 + size, size, jwk, "y") != size)
        return NULL;
    EVP_PKEY *key = NULL;
    OSSL_PARAM_BLD *build = OSSL_PARAM_BLD_new();
    if (build &&
        OSSL_PARAM_BLD_push_utf8_string(build, OSSL_PKEY_PARAM_GROUP_NAME, text_of(jwk, "crv"),
                                        0) &&
        OSSL_PARAM_BLD_push_octet_string(build, OSSL_PKEY_PARAM_PUB_KEY, point, 1 + 2 * size))
        key = make_key("EC", build); // fails if the point is not on the curve
    OSSL_PARAM_BLD_free(build);
    return key;
}

static EVP_PKEY *read_ed25519(const json_t *jwk)
{
    uint8_t bytes[ED25519_BYTES];
    if (decode(bytes, sizeof(bytes), jwk, "x") != sizeof(bytes))
        return NULL;
    return EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, bytes, sizeof(bytes));
}

static uint64_t fingerprint_of(const struct span *parts, size_t count)
{
    static const char domain[] = "weft signer";
    uint8_t bytes[16];
    struct hash hash;
    hash_init(&hash, sizeof(bytes));
    hash_update(&hash, domain, sizeof(domain));
    for (size_t i = 0; i < count; i++)
        hash_update(&hash, parts[i].data, parts[i].size);
    hash_finish(&hash, bytes, sizeof(bytes));
    return endian_get_u64(bytes) | 1;
}

/// @return false if the key has another purpose, or is of a kind that weft does not use.
static bool read_key(struct jwk *key, const json_t *jwk)
{
    static const struct {
        const char *type;
        const char *curve;
        enum jwk_kind kind;
    } kinds[] = {{"RSA", "", JWK_RSA},
                 {"EC", "P-256", JWK_P256},
                 {"EC", "P-384", JWK_P384},
                 {"EC", "P-521", JWK_P521},
                 {"OKP", "Ed25519", JWK_ED25519}};
    const size_t count = sizeof(kinds) / sizeof(kinds[0]);
    const char *use = text_of(jwk, "use");
    const char *name = text_of(jwk, "alg");
    const char *id = text_of(jwk, "kid");
    size_t i = 0;
    while (i < count && (strcmp(text_of(jwk, "kty"), kinds[i].type) != 0 ||
                         strcmp(text_of(jwk, "crv"), kinds[i].curve) != 0))
        i++;
    if (i == count || (use[0] != '\0' && strcmp(use, "sig") != 0))
        return false;
    *key = (struct jwk){.kind = kinds[i].kind, .algorithm = jwk_algorithm_find(name)};
    if (name[0] != '\0' && (!key->algorithm || key->algorithm->kind != key->kind))
        return false;
    key->public = key->kind == JWK_RSA       ? read_rsa(jwk)
                  : key->kind == JWK_ED25519 ? read_ed25519(jwk)
                                             : read_curve(jwk, jwk_coordinate_size(key->kind));
    if (!key->public)
        return false;
    const struct span numbers[] = {span_of_text(text_of(jwk, "n")),
                                   span_of_text(text_of(jwk, "x"))};
    key->fingerprint = fingerprint_of(numbers, 2);
    key->id = id[0] == '\0' ? NULL : strdup(id);
    return true;
}

bool jwk_set_read(struct jwk_set *set_out, struct span json, const char **why_out)
{
    struct jwk_set set = {.keys = calloc(JWK_COUNT_MAX, sizeof(*set.keys))};
    json_t *root = json.size > JWK_SET_BYTES_MAX
                       ? NULL
                       : json_loadb((const char *)json.data, json.size, 0, NULL);
    const json_t *keys = json_object_get(root, "keys");
    for (size_t i = 0; set.keys && i < json_array_size(keys); i++)
        if (set.count < JWK_COUNT_MAX && read_key(&set.keys[set.count], json_array_get(keys, i)))
            set.count++;
    *why_out = !json_is_array(keys) ? "not a JSON Web Key set"
                                    : "no key in the set is for RS*, PS*, ES* or EdDSA";
    json_decref(root);
    ERR_clear_error(); // left by unusable keys
    if (set.count == 0) {
        jwk_set_finish(&set);
        return false;
    }
    *set_out = set;
    return true;
}

bool jwk_set_of_secret(struct jwk_set *set_out, struct span secret)
{
    assert(secret.size >= JWK_SECRET_BYTES_MIN && secret.size <= JWK_SECRET_BYTES_MAX);
    struct jwk *key = calloc(1, sizeof(*key));
    if (!key)
        return false;
    key->kind = JWK_SECRET;
    memcpy(key->secret, secret.data, secret.size);
    key->secret_size = secret.size;
    key->fingerprint = fingerprint_of(&secret, 1);
    *set_out = (struct jwk_set){key, 1};
    return true;
}

void jwk_set_finish(struct jwk_set *set)
{
    for (size_t i = 0; i < set->count; i++) {
        struct jwk *key = &set->keys[i];
        EVP_PKEY_free(key->public);
        free(key->id);
        sodium_memzero(key->secret, sizeof(key->secret));
    }
    free(set->keys);
    *set = (struct jwk_set){NULL, 0};
}
