// SPDX-License-Identifier: MIT
// The keys of a login, kept up to date by a thread of its own. They come from a file, a URL, or an
// OpenID issuer.
//
//   every hour, and after a bad signature  ->  fetched  ->  jwks_take()
//                                                       `-> cache_path, for the next start
//
// So a node can start while the login is down, and known keys still work. Call all functions from
// one thread. May include: base/, io/access/jwk.h, libcurl.
#ifndef WEFT_IO_ACCESS_JWKS_H
#define WEFT_IO_ACCESS_JWKS_H

#include <stddef.h>
#include <stdint.h>

#include "io/access/jwk.h"

#define JWKS_REFRESH_MS 3600000U
#define JWKS_RETRY_MS 30000U // after a fetch that failed
#define JWKS_MISS_MS 5000U   // between two fetches for tokens with unknown keys
#define JWKS_URL_BYTES 1024
#define JWKS_FETCH_S 10L // for one answer

struct jwks;
struct log;

/// Texts are borrowed until jwks_close().
struct jwks_config {
    const char *source; // file or URL of a key set; NULL: the one that the issuer names
    const char *issuer; // URL of an OpenID issuer, or NULL
    bool for_pages; // people sign in at the issuer, so its endpoints are needed even with a source
    const char *cache_path; // where the last set is stored; NULL: nowhere
    uint32_t retry_ms;      // 0: JWKS_RETRY_MS and JWKS_MISS_MS
    struct log *log;        // may be NULL
};

/// Starts to fetch the keys.
/// @return NULL if there is no memory or no thread.
struct jwks *jwks_open(const struct jwks_config *config);
/// Stops; waits at most a second for a fetch in progress. NULL is allowed.
void jwks_close(struct jwks *jwks);

/// Returns the keys if they have changed since the last call. Owned by the caller:
/// jwk_set_finish().
bool jwks_take(struct jwks *jwks, struct jwk_set *set_out);

/// Reports that a credential may have an unknown key, and fetches the set within a rate limit.
/// @param urgent The key may be brand new, so it is fetched even if the set was just refreshed.
/// @return Whether to check the credential again soon; if not, there is no such key.
bool jwks_miss(struct jwks *jwks, bool urgent);

/// Writes the address at which pages get tokens from the issuer; empty if it is not known yet.
void jwks_token_endpoint(struct jwks *jwks, char url_out[JWKS_URL_BYTES]);

#endif
