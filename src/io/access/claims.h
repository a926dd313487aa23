// SPDX-License-Identifier: MIT
// Interprets the claims of a signed token, and checks whether they are valid here and now.
//
//   {"sub": "17", "name": "Ada", "aud": "weft", "iat": 1780000000, "exp": 1780000600,
//    "weft": {"notes/7": "write", "team/*": "read"}}                    ->  struct claims
//
// May include: base/, node/ports.h, jansson.
#ifndef WEFT_IO_ACCESS_CLAIMS_H
#define WEFT_IO_ACCESS_CLAIMS_H

#include <stdint.h>

#include <jansson.h>

#include "base/bytes.h"
#include "node/ports.h"

#define CLAIMS_AUDIENCE "weft"
#define CLAIMS_SKEW_S 60 // how far the signer's clock may be ahead

/// The lists of the last claims. They are reused for the next ones.
struct claims_lists {
    struct span *groups;
    struct grant *grants;
    char subject[24]; // of a token whose "sub" is a number
};

/// Where a login puts what. NULL: the usual claim. A name with dots may also be a path into
/// objects, such as realm_access.roles.
struct claims_names {
    const char *name;
    const char *email;
    const char *groups;
    bool trust_email; // addresses count as verified without "email_verified"
};

struct claims_rules {
    const char *issuer; // required "iss"; NULL: anything
    const char *client; // allowed as "aud" besides "weft", and required as "azp"; NULL: none
    struct claims_names names;
    uint64_t now_ms; // Unix time
};

/// Reads claims.
/// @param claims_out Borrows from `json` and `lists`.
/// @param why_out Static text, unless the claims are valid.
enum verdict claims_read(struct claims *claims_out, struct claims_lists *lists, const json_t *json,
                         const struct claims_rules *rules, const char **why_out);
/// Reserves memory for this many groups or grants, replacing the earlier ones. A list with 0 stays
/// unchanged.
/// @return false if memory runs out.
bool claims_lists_reserve(struct claims_lists *lists, size_t groups, size_t grants);
void claims_lists_finish(struct claims_lists *lists);

/// Sets the person's id from `issuer` and `subject`.
void claims_identify(struct claims *claims);

/// Finds a right by name.
/// @return false if there is none.
bool claims_right_of(enum right *right_out, const char *name);

#endif
