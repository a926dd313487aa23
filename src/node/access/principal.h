// SPDX-License-Identifier: MIT
// Principals: what a node remembers about verified credentials, and which rights they give. Private
// to node/. May include: node/state.h.
#ifndef WEFT_NODE_PRINCIPAL_H
#define WEFT_NODE_PRINCIPAL_H

#include "node/state.h"

#define PRINCIPAL_GRACE_MS 30000U // an expired credential remains valid for this long

/// What one credential has proved. Several credentials of one person form a chain; the first one
/// says who it is. Small, because each connection has one.
struct principal {
    struct principal *next;
    uint32_t references; // of the chain; stored in the first one
    uint32_t size;       // of `text`
    uint64_t issued_ms;  // Unix time
    uint64_t expires_ms; // in the node's time; UINT64_MAX: never
    uint8_t person[PERSON_BYTES];
    uint16_t group_count;
    uint16_t grant_count;
    bool operate;
    bool link;
    bool all;       // from the control socket
    uint8_t text[]; // subject, issuer, name, email, creator, groups, patterns: size, bytes;
                    // before each pattern its right
};

/// Verifies credentials.
/// @param out Owned by the caller; NULL if none is valid.
/// @return VERDICT_VALID if at least one is valid, otherwise why not.
enum verdict principal_verify(struct node *node, struct principal **out,
                              const struct span *credentials, uint32_t count);
/// Returns the principal for the control socket.
struct principal *principal_trusted(void);
/// Adds a reference. NULL is allowed.
struct principal *principal_retain(struct principal *principal);
void principal_release(struct node *node, struct principal *principal);

/// Returns somebody's current right to a document.
/// @param principal NULL: somebody without credentials.
/// @param document A name, or a pattern to ask for a right to all documents that match it.
enum right principal_right(const struct node *node, const struct principal *principal,
                           struct span document);
/// When what someone could do with a document was revoked; Unix time, 0: it was not.
uint64_t principal_revoked_ms(const struct node *node, const struct principal *principal,
                              struct span document);
/// Like node_links_revoked_ms().
uint64_t principal_links_revoked_ms(const struct node *node, struct span pattern);

/// Returns whether somebody has more than links: an account, or the control socket.
bool principal_signed_in(const struct principal *principal);
/// Returns the name under which others see somebody in a document. It is empty for guests, and if
/// the credential with the name has expired or was revoked. Borrowed from the principal.
struct span principal_name(const struct node *node, const struct principal *principal,
                           struct span document);

/// Returns whether somebody may operate nodes.
bool principal_operates(const struct node *node, const struct principal *principal);
/// Finds the pattern with the first names after `after` that somebody may see, so that a list can
/// skip all others.
/// @return false if there is none.
bool principal_next(const struct node *node, const struct principal *principal, struct span after,
                    struct span *pattern_out);
/// Returns whether all credentials expired more than PRINCIPAL_GRACE_MS ago.
bool principal_expired(const struct node *node, const struct principal *principal);
/// Returns who it is, for the audit log and HELLO. Spans are borrowed from the principal.
struct claims principal_claims(const struct principal *principal);

#endif
